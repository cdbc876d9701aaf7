//! What a restored copy takes from `postgres.NAME.kubernetes`, and the NetworkPolicy that isolates it.

use serde::Serialize;
use serde_json::{Value, json};

use super::patches::pod_placement;
use super::{CnpgSite, kept};
use crate::blueprint::cloudnative::STATUS_PORT;
use crate::blueprint::raw::cluster_spec::{KeptGroup, unbind_volumes};
use crate::plan::Traffic;
use crate::render::Jobs;
use crate::render::kubernetes::{common, flows};

/// The fields that no restored copy inherits.
const PRODUCTION_FIELDS: [&str; 15] = [
    // These would act on production's archive, Services, Secrets or metrics.
    "plugins",
    "backup",
    "managed",
    "certificates",
    "monitoring",
    "bootstrap",
    "externalClusters",
    "enableSuperuserAccess",
    "superuserSecret",
    // A single instance has no standby to wait for, and must neither block a drain nor preempt other pods.
    "minSyncReplicas",
    "maxSyncReplicas",
    "primaryUpdateStrategy",
    "enablePDB",
    "priorityClassName",
    // These constraints count production's pods, and could leave no node for a copy.
    "topologySpreadConstraints",
];

/// A test restore runs under the ServiceAccount of the instances, and stops quickly.
const TEST_RESTORE_FIELDS: [&str; 4] = [
    "serviceAccountTemplate",
    "imagePullSecrets",
    "smartShutdownTimeout",
    "stopDelay",
];

/// The inherited labels that configure a pod. Any other label may be in the selector of a user's Service.
const CONFIGURING_LABELS: [&str; 3] = [
    "azure.workload.identity/use",
    "sidecar.istio.io/inject",
    "istio.io/dataplane-mode",
];

#[derive(Serialize)]
pub(super) struct RestoreTrafficRules {
    ingress: Vec<Value>,
    egress: Vec<Value>,
}

impl RestoreTrafficRules {
    pub(super) fn new(site: &CnpgSite<'_>, traffic: &Traffic) -> Self {
        Self {
            ingress: flows::ingress_rules(site.blueprint, &traffic.inbound),
            egress: flows::operator_egress(site.blueprint, site.region, &traffic.outbound),
        }
    }

    /// With `keep: [network]`, production has never proved hagen's rules, so a copy's rules only keep clients out.
    pub(super) fn for_copy(site: &CnpgSite<'_>, traffic: &Traffic) -> Self {
        let mut rules = Self::new(site, traffic);
        if site.merged.keeps(KeptGroup::Network) {
            // The operator may run in any namespace, or on the network of its node.
            let mut peers = vec![json!({"namespaceSelector": {}})];
            peers.extend(common::any_address_peers());
            rules
                .ingress
                .push(json!({"from": peers, "ports": common::tcp_ports([STATUS_PORT])}));
            // The object store may be behind a proxy, or behind a Service that changes the port.
            rules.egress = vec![json!({"to": [], "ports": []})];
        }
        rules
    }
}

/// The copy in `restore.yaml`.
pub(super) fn patch_manual_copy(site: &CnpgSite<'_>, jobs: &mut Jobs<'_>) {
    patch_copy(site, jobs, &[]);
}

/// The copy of a test restore, and its job.
pub(super) fn patch_test_restore(site: &CnpgSite<'_>, jobs: &mut Jobs<'_>) {
    patch_copy(site, jobs, &TEST_RESTORE_FIELDS);
    if site.cluster.user == "postgres" {
        // The operator sets the owner's password last, which would replace the password that the job logs in with.
        let secret = json!({"name": format!("{}-superuser", site.cluster.verified_object())});
        jobs.patch(
            "Cluster",
            None,
            json!({"spec": {"bootstrap": {"recovery": {"secret": secret}}}}),
        );
    }
    if let Some(placement) = pod_placement(site) {
        let template = json!({"template": {"spec": placement}});
        jobs.patch("CronJob", None, json!({"spec": {"jobTemplate": {"spec": template}}}));
    }
}

/// A copy needs the volumes, extensions and environment of the original to replay its WAL.
fn patch_copy(site: &CnpgSite<'_>, jobs: &mut Jobs<'_>, own_fields: &[&str]) {
    let Some(block) = site.cluster.spec.kubernetes.as_ref() else {
        return;
    };
    kept::omit_instance_defaults(site, jobs);

    let mut spec = json!(block.spec);
    remove_keys(&mut spec, "", &PRODUCTION_FIELDS);
    remove_keys(&mut spec, "", own_fields);
    // Production's rules could refuse the login with which the copy is tested.
    remove_keys(&mut spec, "/postgresql", &["synchronous", "pg_hba", "ldap"]);
    remove_keys(
        &mut spec,
        "/affinity",
        &["additionalPodAffinity", "additionalPodAntiAffinity"],
    );

    unbind_volumes(&mut spec);

    if site.merged.is_existing() {
        retain_keys(&mut spec, "/inheritedMetadata/labels", |key| {
            CONFIGURING_LABELS.contains(&key)
        });
        // The copy's Services would claim production's DNS name.
        retain_keys(&mut spec, "/inheritedMetadata/annotations", |key| {
            !key.starts_with("external-dns.")
        });
    }
    jobs.patch("Cluster", None, json!({"spec": spec}));
}

fn remove_keys(object: &mut Value, pointer: &str, keys: &[&str]) {
    retain_keys(object, pointer, |key| !keys.contains(&key));
}

fn retain_keys(object: &mut Value, pointer: &str, stays: impl Fn(&str) -> bool) {
    if let Some(Value::Object(fields)) = object.pointer_mut(pointer) {
        fields.retain(|key, _| stays(key));
    }
}
