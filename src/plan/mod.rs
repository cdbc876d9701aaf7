//! What will exist, and why.

pub(crate) mod address;
pub(crate) mod alerts;
pub(crate) mod calls;
pub(crate) mod paging;
pub(crate) mod platform;
pub(crate) mod ports;
mod problems;
pub(crate) mod router;

pub use problems::problems;
