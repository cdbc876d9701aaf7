//! Failures of a CloudNativePG Cluster with its `kubernetes` block.
//!
//! A Cluster that hagen has taken over is evaluated as the declared store that it was before. The result then names
//! the fields that it has under `postgres`.

use super::case::Effect;
use super::cloudnative::{self, CnpgPart};
use super::commits::{crash_loss, local_commit, no_loss};
use super::declared;
use super::lost_replicas::Hit;
use super::system::StorePart;
use crate::assess::constants as constant;
use crate::assess::derivation::Term;
use crate::assess::requirement::RecoveryResource::Standby;
use crate::assess::requirement::{Requirement, RequirementStatus};
use crate::assess::survival::node_pool::DatabaseNodes;
use crate::blueprint::merged_cluster::MergedCluster;
use crate::blueprint::raw::Replication;
use crate::blueprint::raw::cluster_spec::KeptGroup;
use crate::blueprint::raw::declared_stores::{DeclaredStore, ReplicationMode, SpreadRule};
use crate::document::{Path, Step};
use crate::kubernetes::node_selection::ZONE;

/// The loss of machines. The primary is taken to run on one of them.
pub(crate) fn loss_effect(cluster: &CnpgPart<'_>, hit: Hit<'_>) -> Effect {
    let merged = cluster.blueprint.merged_cluster(cluster);
    let mut effect = if merged.is_assessed_as_declared() {
        // For a declared store, `Primaries` is the loss of a process, and not of its machine.
        let machines = if let Hit::Primaries(count) = hit {
            Hit::Nodes(count)
        } else {
            hit
        };
        let mut effect = declared_effect(cluster, machines);
        effect.outage = cloudnative::with_pool_return(cluster, hit, effect.outage);
        effect
    } else {
        cloudnative::member_loss_effect(cluster, hit)
    };

    let region = cluster.blueprint.primary();
    let need = DatabaseNodes::new(cluster).map(|nodes| match hit {
        Hit::Primaries(_) => nodes.assumed_room(),
        Hit::Nodes(count) => nodes.after_loss(region, &[], count),
        Hit::Zones(zones) => nodes.after_loss(region, zones, 0),
    });
    effect.outage = effect.outage.requiring(need).requiring(maintenance_doubt(merged));
    effect
}

/// PostgreSQL dies on the primary while its node runs.
pub(crate) fn crash_effect(cluster: &CnpgPart<'_>) -> Effect {
    if cluster.blueprint.merged_cluster(cluster).is_assessed_as_declared() {
        declared_effect(cluster, Hit::Primaries(1))
    } else {
        cloudnative::crash_effect(cluster)
    }
}

/// The Kubernetes API is gone for some time. `and_member` says whether the primary is lost meanwhile.
pub(crate) fn without_api(cluster: &CnpgPart<'_>, and_member: bool) -> Effect {
    if !and_member {
        let goes_on = Term::zero_time(
            "the primary keeps serving as long as it reaches all other instances",
            "F-CN-127",
        );
        return Effect::new(goes_on)
            .with_loss(no_loss())
            .note("No failover is possible meanwhile.");
    }
    let back = cluster
        .constant_term(constant::PROVIDER_REPAIR)
        .with_description("the primary is lost or shuts down, and nothing fails over until the Kubernetes API returns");
    let failed = loss_effect(cluster, Hit::Primaries(1));
    Effect {
        outage: back.then(failed.outage.clone()),
        ..failed
    }
}

fn maintenance_doubt(merged: MergedCluster<'_>) -> Option<Requirement> {
    if merged.block.spec.at("nodeMaintenanceWindow.inProgress") != true {
        return None;
    }
    let at = merged.block_field("spec.nodeMaintenanceWindow.inProgress");
    let reason = "a maintenance window keeps the operator from replacing lost instances";
    Some(Standby.unknown(&at, reason, format!("remove `{at}`")))
}

fn declared_store(cluster: &CnpgPart<'_>) -> DeclaredStore {
    let mut store = cluster
        .blueprint
        .merged_cluster(cluster)
        .declared_instances(cluster.region);
    let spec = &cluster.spec;
    store.replication = Some(ReplicationMode::Async);
    if spec.replication().is_synchronous() && local_commit(cluster).is_none() {
        let standbys = store.members.unwrap_or(1) - 1;
        store.replication = Some(ReplicationMode::Sync);
        store.sync_standbys = Some(spec.synchronous_nodes.min(standbys));
        store.strict = spec.replication() == Replication::SynchronousStrict;
        store.stopped |= store.strict && standbys < spec.synchronous_nodes;
    }
    if spec.backup.is_some() && !store.helpers.contains_key("plugin-barman-cloud") {
        store
            .assumptions
            .push("a pod of the Barman Cloud plugin survives".to_owned());
    }
    store
}

fn declared_effect(cluster: &CnpgPart<'_>, hit: Hit<'_>) -> Effect {
    let store = declared_store(cluster);
    let mut effect = declared::loss_effect(&StorePart::for_cluster(cluster, &store), hit);
    let unflushed = crash_loss(cluster);
    if store.members == Some(1) && !unflushed.time.is_none() {
        effect.loss = effect.loss.map(|loss| loss.in_parallel(unflushed));
    }

    let counted_members = cluster.field_path("kubernetes.observed.members").to_string();
    let derivations = [&mut effect.outage].into_iter().chain(&mut effect.loss);
    for step in derivations.flat_map(|derivation| &mut derivation.steps) {
        for input in step.inputs.iter_mut().filter(|input| input.field == counted_members) {
            input.field = cluster.field_path("members").to_string();
            input.value = cluster.member_count(cluster.region).to_string();
        }
        for need in &mut step.needs {
            if let Some((at, fix)) = written_field(cluster, &store, need) {
                for field in step.missing.iter_mut().filter(|field| **field == need.field) {
                    *field = at.to_string();
                }
                *need = need.moved_to(&at, fix);
            }
        }
    }
    effect
}

/// The field that stands for a store's field which `observed` lacks, with the fix in its terms.
fn written_field(cluster: &CnpgPart<'_>, store: &DeclaredStore, need: &Requirement) -> Option<(Path, String)> {
    let merged = cluster.blueprint.merged_cluster(cluster);
    let observed = cluster.field_path("kubernetes.observed");
    let Step::Key(key) = need.at.steps().strip_prefix(observed.steps())?.first()? else {
        return None;
    };
    Some(match key.as_str() {
        "members" => (cluster.field_path("members"), placement_fix(cluster, store)),
        "spread" if need.status == RequirementStatus::Unknown && merged.keeps_listed_hosts() => {
            let at = cluster.field_path("kubernetes.eligibleNodes");
            let fix = format!(
                "name nodes of every zone in `spec.affinity`, and count them by zone in `{at}`; or list the zone of \
                 each instance in `{observed}.places`"
            );
            (at, fix)
        }
        "spread" => (
            cluster.field_path("kubernetes.spec.affinity"),
            placement_fix(cluster, store),
        ),
        "stopped" => {
            let fix =
                format!("get its instances and Poolers ready, and update `failing` and `unready` in `{observed}`");
            (observed, fix)
        }
        _ => return None,
    })
}

/// The changes that leave enough instances after the loss of a node or a zone.
fn placement_fix(cluster: &CnpgPart<'_>, store: &DeclaredStore) -> String {
    let merged = cluster.blueprint.merged_cluster(cluster);
    let affinity = merged.block_field("spec.affinity");
    let members = cluster.member_count(cluster.region) as u32;
    // After the loss of one instance, strict mode still needs a primary and its standbys.
    let wanted = if store.strict {
        cluster.spec.synchronous_nodes + 2
    } else {
        3
    };

    let mut changes = Vec::new();
    if store.members < Some(members) {
        changes.push("repair the instances that are not ready".to_owned());
    }
    if members < wanted {
        changes.push(format!("set `{}` to {wanted}", cluster.field_path("members")));
    }
    if [store.spread.nodes, store.spread.zones].contains(&Some(SpreadRule::Together)) {
        changes.push(format!(
            "change `{affinity}` so that the instances can run in several zones"
        ));
    } else if cluster.region.spec.zones.len() < wanted as usize {
        changes.push(format!("spread the instances over {wanted} zones"));
    } else if store.spread.zones.is_none() && merged.keeps_listed_hosts() {
        changes.push(format!("name one node in each zone in `{affinity}`"));
    } else if store.spread.zone_count.is_some_and(|count| count < wanted) {
        changes.push(format!("allow {wanted} zones in `{affinity}`"));
    } else if let Some(defect) = merged.zone_rule_defect() {
        let constraints = merged.block_field("spec.topologySpreadConstraints");
        changes.push(format!(
            "correct the rule for zones in `{constraints}`: {}",
            defect.advice()
        ));
    } else if merged.keeps(KeptGroup::Pods) && store.spread.zones != Some(SpreadRule::Required) {
        let is_off = merged.block.spec.at("affinity.enablePodAntiAffinity") == false;
        let switch = if is_off { "`enablePodAntiAffinity: true`, " } else { "" };
        changes.push(format!(
            "set {switch}`topologyKey: {ZONE}` and `podAntiAffinityType: required` in `{affinity}`"
        ));
    }
    if changes.is_empty() {
        return "run more instances, each in a zone of its own".to_owned();
    }
    changes.join(", and ")
}
