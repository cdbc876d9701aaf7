//! The Leases that keep two runs apart: one in each living region that answers.
//!
//! A Lease runs out, but a promotion that was sent may take effect at any later time. So before a promotion, a run also
//! writes a [`Claim`] into each Lease. It stays when the run is killed, and stops every recovery with another target.

use anyhow::anyhow;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::identity;
use super::journal_store::{JournalStore, OBJECT};
use crate::env::clock;
use crate::procedure::site::{RecoverySite, SiteRole};
use crate::procedure::step::{Phase, RecoveryStep};
use crate::recover::journal::JournalEvent;

/// The seconds without a heartbeat after which a lease is free.
const DURATION: u64 = 60;
const SEEN: &str = "hagen.dev/seen";
const CLAIM: &str = "hagen.dev/promotion";

/// The reason why this run does not hold the leases.
pub(crate) enum Denied {
    /// Another run holds one, or has begun to promote. The text says which, and what to do.
    Held(String),
    Unreachable(anyhow::Error),
}

/// The record that a recovery may have promoted a region.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
struct Claim {
    /// The epoch that the recovery started from. A plan of a later epoch knows its result.
    epoch: u32,
    lost: Option<String>,
    to: String,
    /// The holder whose journal tells whether a command was sent. There is none if several may have sent one.
    by: Option<String>,
}

impl Claim {
    fn of_run(store: &JournalStore<'_>) -> Self {
        let procedure = &store.saved.procedure;
        let lost = procedure.intent.lost.clone();
        let to = procedure.intent.to.clone().unwrap_or_default();
        Self {
            epoch: procedure.epoch,
            lost,
            to,
            by: Some(store.holder_identity().to_owned()),
        }
    }

    /// The claim of a lease, unless the plan is newer.
    fn read(store: &JournalStore<'_>, lease: &Value) -> Option<Self> {
        Self::parse(lease).filter(|claim| claim.epoch >= store.saved.procedure.epoch)
    }

    fn parse(lease: &Value) -> Option<Self> {
        serde_json::from_str(lease["metadata"]["annotations"][CLAIM].as_str()?).ok()
    }

    fn refusal(&self, site: &RecoverySite) -> Denied {
        let to = &self.to;
        let lost = self
            .lost
            .as_ref()
            .map(|lost| format!("--lost {lost} "))
            .unwrap_or_default();
        Denied::Held(format!(
            "another run has begun to promote {to}, which may already accept writes. Finish that recovery: plan with \
             `{lost}--to {to}` into a new directory, and run it. Only if the databases of {to} are permanently \
             stopped, remove the record of that promotion: {}",
            site.kubectl(&["delete", "lease", OBJECT]).shell_line()
        ))
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Change<'a> {
    /// Takes a lease that is free.
    Take,
    /// Takes a lease even if another run holds it.
    TakeOver,
    /// Keeps a lease, and tells others what this run last saw.
    Renew(&'a str),
    /// Records that this run is about to promote its target region.
    Claim,
}

fn format_timestamp(millis: u64) -> String {
    format!("{}.000000Z", clock::format_timestamp(millis))
}

/// The holder and acquisition time of an unexpired lease.
fn active_holder(store: &JournalStore<'_>, lease: &Value) -> Option<String> {
    let field = |name: &str| lease["spec"][name].as_str().filter(|text| !text.is_empty());
    let oldest = format_timestamp(store.host().now_millis().saturating_sub(DURATION * 1000));
    // Times of one form are ordered like their texts.
    field("renewTime").filter(|renewed| **renewed > *oldest)?;
    Some(format!(
        "{} since {}",
        field("holderIdentity")?,
        field("acquireTime")?.replace(".000000", "")
    ))
}

fn is_holder(store: &JournalStore<'_>, lease: &Value) -> bool {
    lease["spec"]["holderIdentity"] == store.holder_identity()
}

fn build_lease(spec: Value, seen: &str, claim: Option<Claim>) -> Value {
    let mut lease =
        json!({"apiVersion": "coordination.k8s.io/v1", "kind": "Lease", "metadata": {"annotations": {SEEN: seen}}});
    lease["spec"] = spec;
    if let Some(claim) = claim {
        lease["metadata"]["annotations"][CLAIM] = json!(claim).to_string().into();
    }
    lease
}

/// The Lease to write for a change, or the reason why this run may not make the change. `lease` is null if the region
/// has no Lease yet.
///
/// A [`Claim`] for another target region is checked first. It refuses every change, even with `--take-over` or after
/// the Lease has expired, because that region may already take writes and a second promotion would leave two primaries.
/// The current holder is checked next. Every change that is allowed makes this run the holder and renews the Lease.
fn changed_lease(
    store: &JournalStore<'_>,
    site: &RecoverySite,
    lease: &Value,
    change: Change<'_>,
) -> Result<Value, Denied> {
    let own_claim = Claim::of_run(store);
    let existing_claim = Claim::read(store, lease);
    if let Some(claim) = &existing_claim
        && claim.to != own_claim.to
    {
        return Err(claim.refusal(site));
    }

    let holds_lease = is_holder(store, lease);
    // A restore may start while the namespace is deleted, and can create its Lease only when the namespace is back.
    // So a missing Lease does not mean that the restore was taken over.
    let is_first_lease_of_restore = lease.is_null() && store.saved.procedure.intent.restore.is_some();
    if !holds_lease && !is_first_lease_of_restore {
        check_may_become_holder(site, change, active_holder(store, lease))?;
    }

    let claim = if change == Change::Claim {
        Some(merge_claims(own_claim, existing_claim))
    } else {
        // This also keeps a claim of an earlier epoch, which `Claim::read` ignores. It must still stop older plans.
        Claim::parse(lease)
    };

    let now = json!(format_timestamp(store.host().now_millis()));
    let spec = json!({
        "holderIdentity": store.holder_identity(),
        "leaseDurationSeconds": DURATION,
        "acquireTime": if holds_lease { &lease["spec"]["acquireTime"] } else { &now },
        "renewTime": now
    });
    let progress = if let Change::Renew(seen) = change { seen } else { "" };
    Ok(build_lease(spec, progress, claim))
}

/// Whether this run may change a Lease that does not name it as the holder. `holder` is `None` if the Lease is free.
fn check_may_become_holder(site: &RecoverySite, change: Change<'_>, holder: Option<String>) -> Result<(), Denied> {
    match (change, holder) {
        (Change::TakeOver, _) | (Change::Take, None) => Ok(()),
        // Only the Lease of the target region must be held without a break. Another region may have been unreachable
        // when this run tried to take its Lease.
        (Change::Claim, None) if site.role != SiteRole::Primary => Ok(()),
        (Change::Take, Some(holder)) => Err(Denied::Held(format!(
            "the recovery is being run by {holder}, who holds the Lease in {}; stop that run, follow it with \
             `status --watch`, or use `run --take-over`",
            site.region
        ))),
        // This run has lost the Lease. Even if the Lease is free again, another run may have acted in the meantime.
        (Change::Renew(_) | Change::Claim, holder) => Err(Denied::Held(format!(
            "the recovery was taken over by {}; follow it with `status --watch`, or run again when that run has ended",
            holder.as_deref().unwrap_or("another engineer")
        ))),
    }
}

/// The claim to write before a promotion, given the claim for the same target that the Lease may already have.
///
/// A run withdraws its own claim if it ends without having sent a command to promote. If two runs have made a claim,
/// neither can be sure that the other sent none. The claim then names no run, so that neither withdraws it.
fn merge_claims(own: Claim, existing: Option<Claim>) -> Claim {
    match existing {
        Some(existing) if existing != own => Claim { by: None, ..existing },
        _ => own,
    }
}

/// After its promotion, a run goes on although somebody holds another region's lease. That run stops at the claim.
fn is_dispensable(store: &JournalStore<'_>, site: &RecoverySite, lease: &Value, change: Change<'_>) -> bool {
    change == Change::Take
        && site.role != SiteRole::Primary
        && !is_holder(store, lease)
        && active_holder(store, lease).is_some()
        && Claim::read(store, lease).is_none()
        && may_have_promoted(store)
}

fn awaits_namespace(store: &JournalStore<'_>, site: &RecoverySite) -> bool {
    let phase = site.kubectl(&[
        "get",
        "namespace",
        &site.namespace,
        "--ignore-not-found",
        "--output=jsonpath={.status.phase}",
    ]);
    store.saved.procedure.intent.restore.is_some() && store.executor.output(&phase).is_ok_and(|phase| phase != "Active")
}

/// Replaces the version that was read, and returns it. The heartbeat or another run may come in between.
fn update_lease(store: &JournalStore<'_>, site: &RecoverySite, change: Change<'_>) -> Result<Value, Denied> {
    let mut retries = 2;
    loop {
        let lease = store.get_object(site, "lease").map_err(Denied::Unreachable)?;
        if is_dispensable(store, site, &lease, change) {
            return Ok(Value::Null);
        }
        match store.put_object(site, changed_lease(store, site, &lease, change)?, &lease) {
            Ok(()) => return Ok(lease),
            Err(_) if awaits_namespace(store, site) => return Ok(lease),
            Err(why) if retries == 0 => return Err(Denied::Unreachable(why)),
            Err(_) => retries -= 1,
        }
    }
}

/// The living regions that answer, and the lost one if `step` works there. All runs take their leases in the order of
/// the names, so one of two that start together gets them all.
fn find_sites<'a>(store: &JournalStore<'a>, step: Option<&RecoveryStep>) -> Vec<&'a RecoverySite> {
    let all = &store.saved.procedure.sites;
    let answers = store.executor.parallel_map(all, |site| match site.role {
        SiteRole::Primary => true,
        SiteRole::New => false,
        SiteRole::Lost if step.is_none_or(|step| step.site != Some(site.key())) => false,
        SiteRole::Secondary | SiteRole::Lost => identity::identify_cluster(store, site).is_ok(),
    });
    let mut sites: Vec<_> = all
        .iter()
        .zip(answers)
        .filter_map(|(site, answers)| answers.then_some(site))
        .collect();
    sites.sort_by_key(|site| &site.region);
    store
        .lock_state()
        .lease_sites
        .extend(sites.iter().map(|site| site.key()));
    sites
}

/// The regions that answered when this run last asked for their lease.
fn known_sites<'a>(store: &JournalStore<'a>) -> Vec<&'a RecoverySite> {
    let known = &store.lock_state().lease_sites;
    store
        .saved
        .procedure
        .sites
        .iter()
        .filter(|site| known.contains(&site.key()))
        .collect()
}

/// Updates a lease, and lets the run go on where it can do without that one.
fn update_if_needed(store: &JournalStore<'_>, site: &RecoverySite, change: Change<'_>) -> Result<Value, Denied> {
    match update_lease(store, site, change) {
        result if site.role == SiteRole::Primary => return result,
        Err(Denied::Unreachable(why)) if change == Change::Claim && !store.lock_state().takes_over => {
            return Err(Denied::Unreachable(anyhow!(
                "{} answered, but its Lease cannot be written: {why}. If nobody else is recovering this system, use \
                 `run --take-over`",
                site.region
            )));
        }
        Err(Denied::Unreachable(_)) => {}
        result => return result,
    }
    store.lock_state().lease_sites.remove(&site.key());
    Ok(Value::Null)
}

fn is_promotion(step: &RecoveryStep) -> bool {
    step.irreversible && step.phase == Phase::Failover
}

/// Whether a command to promote was sent, or people were asked to send one.
fn may_have_promoted(store: &JournalStore<'_>) -> bool {
    let journal = store.read_journal();
    store
        .saved
        .procedure
        .steps
        .iter()
        .filter(|step| is_promotion(step))
        .any(|step| {
            let sent = if step.is_manual() {
                JournalEvent::Waits
            } else {
                JournalEvent::Acts
            };
            journal
                .first_entry(&step.id, &[sent, JournalEvent::Done, JournalEvent::Found])
                .is_some()
        })
}

/// Takes the leases, and says whom they were taken from.
pub(crate) fn acquire_lease(store: &JournalStore<'_>, by_force: bool) -> Result<Option<String>, Denied> {
    store.lock_state().takes_over = by_force;
    let change = if by_force { Change::TakeOver } else { Change::Take };
    let mut former = None;
    for site in find_sites(store, None) {
        let lease = update_if_needed(store, site, change).inspect_err(|_| release_lease(store))?;
        former = former.or_else(|| active_holder(store, &lease).filter(|_| !is_holder(store, &lease)));
    }
    Ok(former)
}

/// Only the lease of the surviving region is held without a break. Another may have run out while its region was away.
fn keep_lease(store: &JournalStore<'_>, site: &RecoverySite, seen: &str) -> Result<(), Denied> {
    let change = if site.role == SiteRole::Primary {
        Change::Renew(seen)
    } else {
        Change::Take
    };
    update_if_needed(store, site, change).map(drop)
}

/// The heartbeat. It also tells others what this run last saw.
pub(crate) fn renew_lease(store: &JournalStore<'_>, seen: &str) -> Result<(), Denied> {
    let results = store
        .executor
        .parallel_map(&known_sites(store), |site| keep_lease(store, site, seen));
    let denials = results.into_iter().filter_map(Result::err);
    denials
        .min_by_key(|denied| matches!(denied, Denied::Unreachable(_)))
        .map_or(Ok(()), Err)
}

/// Makes sure that this run may take a step now. A promotion and a fence also ask the regions that were away.
pub(crate) fn confirm_lease(store: &JournalStore<'_>, step: &RecoveryStep) -> Result<(), Denied> {
    let is_fence = step.site.is_some() && step.site == store.saved.procedure.intent.lost;
    if !is_promotion(step) && !is_fence {
        return renew_lease(store, "");
    }
    let sites = find_sites(store, Some(step));
    for site in &sites {
        // A run that gives up the other side holds its lease there, and was out of reach at the start.
        if site.role == SiteRole::Lost && store.lock_state().takes_over {
            update_if_needed(store, site, Change::TakeOver)?;
        } else {
            keep_lease(store, site, "")?;
        }
    }
    // Only the holder of all leases claims, so two runs do not leave one claim each.
    let mut claimed = sites.iter().filter(|_| is_promotion(step));
    claimed.try_for_each(|site| update_if_needed(store, site, Change::Claim).map(drop))
}

/// Fails if a run on another computer may have promoted the survivor. Its journal need not have reached this one.
pub(crate) fn check_unclaimed(store: &JournalStore<'_>) -> Result<(), Denied> {
    let Some(site) = store.lease_site() else { return Ok(()) };
    let claim = Claim::read(store, &store.get_object(site, "lease").map_err(Denied::Unreachable)?);
    claim
        .filter(|claim| *claim != Claim::of_run(store))
        .map_or(Ok(()), |claim| Err(claim.refusal(site)))
}

/// Frees the leases, and withdraws a claim that no command followed. A lease that cannot be freed runs out.
pub(crate) fn release_lease(store: &JournalStore<'_>) {
    let unused = (!may_have_promoted(store)).then(|| Claim::of_run(store));
    store.executor.parallel_map(&known_sites(store), |site| {
        let Ok(lease) = store.get_object(site, "lease") else {
            return;
        };
        let mut spec = lease["spec"].clone();
        let mut claim = Claim::parse(&lease);
        let is_withdrawn = claim.take_if(|claim| Some(&*claim) == unused.as_ref()).is_some();
        if is_holder(store, &lease) {
            spec["holderIdentity"] = "".into();
        } else if !is_withdrawn {
            return;
        }
        let _ = store.put_object(site, build_lease(spec, "", claim), &lease);
    });
}

/// Describes the current holder and its last reported progress.
pub(crate) fn describe_runner(store: &JournalStore<'_>) -> Option<String> {
    let lease = store.get_object(store.lease_site()?, "lease").ok()?;
    let seen = lease["metadata"]["annotations"][SEEN].as_str().unwrap_or_default();
    let holder = active_holder(store, &lease);
    Some(holder.map_or_else(
        || format!("nobody is running this {} now", store.saved.procedure.noun()),
        |who| format!("run by {who}\n{seen}"),
    ))
}
