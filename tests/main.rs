//! The one integration test binary.

#![allow(
    missing_docs,
    unreachable_pub,
    clippy::unwrap_used,
    clippy::print_stderr,
    reason = "tests"
)]

mod agreement;
mod assess;
mod check;
mod cli;
mod diff;
mod import;
mod platforms;
mod project;
mod pull_requests;
mod recover;
mod render;
mod support;
mod validate;

/// The same allocator as in the program. The system's takes an eighth of the tests' time.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;
