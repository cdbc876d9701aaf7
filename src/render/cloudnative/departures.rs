//! Where a Cluster differs from hagen's defaults, so that its README and runbooks promise nothing that it lacks.

use serde::Serialize;
use serde_json::json;

use super::CnpgSite;
use crate::blueprint::raw::cluster_spec::KeptGroup;
use crate::kubernetes::tree::ObjectTree;

/// Every field is false or empty for a Cluster without a `kubernetes` block.
#[derive(Serialize)]
pub(super) struct ClusterDepartures<'a> {
    settings: bool,
    network: bool,
    replication: bool,
    unknown_operator: bool,
    generated_login: bool,
    generated_secrets: Vec<String>,
    service_account: bool,
    client_certificates: bool,
    no_standby_service: bool,
    /// Whether the operator's release chooses the image.
    default_image: bool,
    catalog: bool,
    restarts_primary: bool,
    supervised: bool,
    /// In seconds.
    failover_delay: Option<u64>,
    no_isolation_check: bool,
    /// What the names of the WAL and tablespace PVCs add to the pod's name.
    volumes: Vec<String>,
    /// Whether volume snapshots or another plugin may take backups that hagen does not know.
    other_backups: bool,
    schedule: Option<&'a str>,
    suspended: bool,
}

impl<'a> ClusterDepartures<'a> {
    pub(super) fn new(site: &CnpgSite<'a>) -> Self {
        let merged = site.merged;
        let spec = &merged.block.spec;
        let schedule = &merged.block.scheduled_backup.spec;
        let settings = merged.keeps(KeptGroup::Settings);
        Self {
            settings,
            network: merged.keeps(KeptGroup::Network),
            replication: merged.keeps_replication(),
            unknown_operator: site.blueprint.lacks_operator_namespace(site.cluster),
            generated_login: merged.has_generated_login(),
            generated_secrets: merged.generated_secrets(),
            service_account: spec.field("serviceAccountName").is_string(),
            client_certificates: spec.at("certificates.clientCASecret").is_string(),
            no_standby_service: spec
                .at("managed.services.disabledDefaultServices")
                .items()
                .contains(&json!("ro")),
            default_image: !merged.names_image(),
            catalog: spec.field("imageCatalogRef").is_object(),
            restarts_primary: settings && spec.field("primaryUpdateMethod") != "switchover",
            supervised: merged.has_supervised_updates(),
            failover_delay: spec.field("failoverDelay").as_u64(),
            no_isolation_check: spec.at("probes.liveness.isolationCheck.enabled") == false,
            volumes: merged.extra_volumes().into_iter().map(|(suffix, _)| suffix).collect(),
            other_backups: spec.field("backup").is_object() || !spec.field("plugins").items().is_empty(),
            schedule: schedule.field("schedule").as_str(),
            suspended: schedule.field("suspend") == true,
        }
    }
}
