//! Decides from the listing of an archive what a restore starts from, or why it cannot work.
//!
//! The script of a restore lists the archive, and calls `hagen recover choose`. Nothing here runs a command.

pub(crate) mod choice;
pub(crate) mod listing;

mod history;
#[cfg(test)]
mod tests;
