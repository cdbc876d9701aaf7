//! The meaning that Kubernetes gives to the fields of its objects.

#[cfg(feature = "live")]
pub(crate) mod api;
pub(crate) mod backup_clues;
pub(crate) mod cloudnative_defaults;
pub(crate) mod cloudnative_instances;
pub(crate) mod config_references;
pub(crate) mod data_hints;
pub(crate) mod deployers;
pub(crate) mod external_dns;
pub(crate) mod fields;
pub(crate) mod id;
pub(crate) mod kinds;
pub(crate) mod lists;
pub(crate) mod node_selection;
pub(crate) mod operator_versions;
pub(crate) mod pod_group;
pub(crate) mod provisioners;
pub(crate) mod rendered_pods;
pub(crate) mod requests;
pub(crate) mod retention;
pub(crate) mod scheduling;
pub(crate) mod selector;
pub(crate) mod service_hosts;
pub(crate) mod tree;
pub(crate) mod versions;
