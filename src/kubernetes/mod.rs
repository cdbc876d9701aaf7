//! The meaning that Kubernetes gives to the fields of its objects.

pub(crate) mod external_dns;
pub(crate) mod fields;
pub(crate) mod kinds;
pub(crate) mod lists;
pub(crate) mod node_selection;
pub(crate) mod requests;
pub(crate) mod selector;
pub(crate) mod tree;
pub(crate) mod versions;
