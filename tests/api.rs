//! Keeps the library's promise: each module names every public item of a release, with its types and traits.
//!
//! A release without a module has the same record as the release before it.
//!
//! Compiling is the test. `api/compare` shows that each kind of break fails it.

#![cfg(all(feature = "live", feature = "promql", feature = "rego"))]
#![allow(
    unused,
    clippy::all,
    clippy::too_many_lines,
    reason = "generated code that never runs"
)]

// A record keeps the bytes of its release, even when the format of the other code changes.
#[rustfmt::skip]
mod v0_2_0;
#[rustfmt::skip]
mod v0_3_0;
