//! The repository itself: architecture, documentation, releases and test tooling.

mod architecture;
mod docs;
mod flags;
mod links;
mod lints;
mod pages;
mod reference;
mod released;
mod rule_pages;
mod style;
mod transcripts;
mod tutorials;
mod versions;
