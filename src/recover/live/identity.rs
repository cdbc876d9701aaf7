//! Makes sure that a context leads to the cluster that the plan means, and that the plan is not older than the cluster.

use std::collections::BTreeSet;

use super::executor::CheckResult;
use super::journal_store::JournalStore;
use crate::procedure::call::Expect;
use crate::procedure::intent::RecoveryStage;
use crate::procedure::site::{RecoverySite, SiteRole};
use crate::recover::journal::RecoveryJournal;

/// The name under which the journal keeps the UID of a cluster.
pub(crate) fn journal_key(site: &RecoverySite) -> String {
    format!("cluster of {}", site.key())
}

/// The UID that the blueprint or the journal has for a cluster.
pub(crate) fn known_uid<'a>(site: &'a RecoverySite, journal: &'a RecoveryJournal) -> Option<&'a String> {
    site.cluster_id.as_ref().or_else(|| journal.0.iter().find_map(|entry| entry.values.get(&journal_key(site))))
}

/// The UID of a site's cluster, if it is the right one.
pub(crate) fn identify_cluster(store: &JournalStore<'_>, site: &RecoverySite) -> Result<String, CheckResult> {
    let query = |call| {
        store.executor.output(&call).map_err(|why| CheckResult::Unknown(format!("context {}: {why}", site.context)))
    };
    let wrong = |why: String| {
        let fix = format!("correct your kubeconfig, or regions.{}.kubeContext", site.region);
        Err(CheckResult::No(format!("the context {} leads to the wrong cluster: {why}; {fix}", site.context)))
    };
    let uid = query(
        site.kubectl(&["get", "namespace", "kube-system", "--output=jsonpath={.metadata.uid}"]).with_timeout(10),
    )?;
    let journal = store.read_journal();
    let mut others = store.saved.procedure.sites.iter().filter(|other| other.region != site.region);
    if let Some(other) = others.find(|other| known_uid(other, &journal) == Some(&uid)) {
        return wrong(format!("that is the cluster of {}", other.key()));
    }
    match known_uid(site, &journal) {
        Some(known) if *known == uid => return Ok(uid),
        Some(known) => return wrong(format!("its clusterId is {uid}, not {known}")),
        None => {}
    }
    let nodes = query(site.list_nodes())?;
    let zones: BTreeSet<&str> = nodes.lines().filter_map(|line| line.split_whitespace().nth(1)).collect();
    if site.zones.iter().any(|zone| zones.contains(zone.as_str())) {
        Ok(uid)
    } else if zones.is_empty() {
        let fix = format!("if it is the right cluster, write `clusterId: {uid}` into the region");
        Err(CheckResult::Unknown(format!("context {}: no node has a zone; {fix}", site.context)))
    } else {
        wrong(format!("its nodes are in {}", zones.into_iter().collect::<Vec<_>>().join(", ")))
    }
}

/// Whether the surviving region is at an epoch that this plan passes through.
pub(crate) fn check_epoch(store: &JournalStore<'_>) -> CheckResult {
    let procedure = &store.saved.procedure;
    let Some(site) = procedure.sites.iter().find(|site| site.part == SiteRole::Primary) else {
        return CheckResult::Yes;
    };
    let last = if procedure.intent.new.is_some() { RecoveryStage::Serving } else { RecoveryStage::Alone };
    // A namespace that was deleted has lost its epoch.
    let first = if procedure.intent.restore.is_some() { 0 } else { procedure.epoch };
    match store
        .executor
        .run_check(&site.epoch_query().into_check(Expect::Epoch(first, last.epoch(procedure.epoch)), ""))
    {
        CheckResult::No(seen) => CheckResult::No(format!(
            "the plan is stale: it starts from epoch {}, but in {} {seen}; plan again from the blueprint that is \
             deployed",
            procedure.epoch, site.region
        )),
        other => other,
    }
}
