//! The repository itself: architecture, documentation, releases and test tooling.

mod architecture;
mod docs;
mod links;
mod lints;
mod reference;
mod released;
mod style;
mod tutorials;
mod versions;
