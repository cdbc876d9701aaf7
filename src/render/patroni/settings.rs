//! settings.sh, which merges `bootstrap.dcs` into a running cluster, on hosts and on Kubernetes.

use serde::Serialize;

use crate::blueprint::names::CLOSED_MARKER;

/// The key of the dynamic configuration that has the last merged `bootstrap.dcs`, as JSON in Base64.
pub(crate) const RECORD_KEY: &str = "hagen_last_applied";

#[derive(Serialize)]
pub(super) struct SettingsScript {
    config: String,
    /// The file with the password of the REST API. Empty in a pod, which has the password in a variable.
    environment: String,
    /// The URLs of the members' REST API.
    members: Vec<String>,
    record_key: &'static str,
    closed_marker: &'static str,
}

impl SettingsScript {
    pub(super) const FILE: &str = "settings.sh";
    pub(super) const TEMPLATE: &str = "patroni/settings.sh.tera";

    /// `directory` contains patroni.yml.
    pub(super) fn new(directory: &str, environment: Option<String>, members: Vec<String>) -> Self {
        Self {
            config: format!("{directory}/patroni.yml"),
            environment: environment.unwrap_or_default(),
            members,
            record_key: RECORD_KEY,
            closed_marker: CLOSED_MARKER,
        }
    }
}
