//! Differences beyond an object's fields: pending deletion, outdated pods, foreign field managers, and dry-run results.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::cloudnative::archives::rate_expected_refusal;
use super::compare::{CompareSettings, compare_object};
use super::owners::{GITOPS, Owners};
use super::subject::{RiskSubject, StorePart};
use super::workloads::{restart_rating, roll_script};
use crate::diff::{Change, ChangeKind, RatingAdvice, Risk, RiskRating};
use crate::state::HAGEN;

/// An object that the API server refuses to apply.
pub(super) fn rejected_change(subject: RiskSubject<'_>, why: &str) -> Change {
    let advice = if subject.kind == "Cluster" {
        "fix the reported problem, which may be a field that another field manager keeps; do not delete the Cluster, \
         because that deletes its volumes"
            .into()
    } else if let Some(script) = roll_script(subject).filter(|_| subject.holds_data()) {
        let text = format!(
            "expect this for a larger volume, which `{script}` then grows, and fix any other problem; do not delete \
             the StatefulSet, because that stops all its pods"
        );
        RatingAdvice::script(script, text)
    } else {
        "fix the reported problem; if the field is immutable, delete the object and apply it again".into()
    };
    // Nothing running is affected, but the rollout will fail, so no gate may pass it.
    let rating = RiskRating::new(Risk::Recreate, format!("the API server refuses this object: {why}")).by(advice);
    Change {
        at: String::new(),
        what: ChangeKind::Changed,
        before: None,
        after: None,
        owner: None,
        graded: rate_expected_refusal(why).unwrap_or(rating),
    }
}

/// The restart of a datastore whose pods have only unrated changes. Accepting those does not spare the restart.
pub(super) fn unrated_restart(subject: RiskSubject<'_>, changes: &[Change]) -> Option<Change> {
    let in_template: Vec<&Change> = changes
        .iter()
        .filter(|change| change.at.starts_with("spec.template.") && !matches!(change.what, ChangeKind::Foreign(_)))
        .collect();
    let is_unrated = !in_template.is_empty() && in_template.iter().all(|change| !change.graded.is_rated());
    (is_unrated && subject.holds_data() && subject.on_delete).then(|| Change::of_pod_template(restart_rating(subject)))
}

/// Whether the object is a datastore's Job that has completed. Such a Job gets a new name with each change to its
/// script, and the former one has no further effect.
pub(super) fn is_completed_upkeep(live: &Value) -> bool {
    let subject = RiskSubject::of(live);
    subject.kind == "Job" && subject.part == Some(StorePart::Upkeep) && live["status"]["completionTime"].is_string()
}

/// Detects a terminating object, which looks unchanged while a finalizer holds it.
pub(crate) fn pending_deletion(live: &Value) -> Option<Change> {
    let since = live.pointer("/metadata/deletionTimestamp")?;
    let finalizers: Vec<&str> = ["/metadata/finalizers", "/spec/finalizers"]
        .iter()
        .filter_map(|at| live.pointer(at)?.as_array())
        .flatten()
        .filter_map(Value::as_str)
        .collect();
    let waits = if finalizers.is_empty() {
        String::new()
    } else {
        format!(" and waits for {}", finalizers.join(", "))
    };
    let rating = RiskRating::new(
        Risk::Recreate,
        format!("the object is being deleted{waits}; an apply does not stop the deletion"),
    )
    .by("find what blocks the deletion (`kubectl describe`), let it finish, then apply the object again");
    Some(Change {
        at: "metadata.deletionTimestamp".to_owned(),
        what: ChangeKind::Changed,
        before: Some(since.clone()),
        after: None,
        owner: None,
        graded: rating,
    })
}

/// Checks `OnDelete` pods on an older revision. Returns a change if they differ from the rendered template, and
/// otherwise a note: a requested restart or reordered ports also create a revision.
pub(super) fn outdated_pods(
    subject: RiskSubject<'_>,
    rendered: &Value,
    live: &Value,
    shown: &[&Value],
    is_live: bool,
) -> Option<Result<Change, String>> {
    let status = |key: &str| live.pointer(&format!("/status/{key}")).and_then(Value::as_i64);
    let pods = status("replicas")?;
    let updated = status("updatedReplicas").unwrap_or(0);
    if !subject.on_delete || updated >= pods {
        return None;
    }
    let text = |object: &'_ Value, pointer: &str| {
        object
            .pointer(pointer)
            .and_then(Value::as_str)
            .unwrap_or_default()
            .to_owned()
    };
    let namespace = text(live, "/metadata/namespace");
    let name = text(live, "/metadata/name");
    let revision = text(live, "/status/updateRevision");
    let is_old = |pod: &&&Value| {
        text(pod, "/kind") == "Pod"
            && text(pod, "/metadata/namespace") == namespace
            && text(pod, "/metadata/ownerReferences/0/name") == name
            && text(pod, "/metadata/labels/controller-revision-hash") != revision
    };
    let old: Vec<&&Value> = shown.iter().filter(is_old).collect();
    let owner = format!("{} {namespace}/{name}", subject.kind);
    let waits = match pods - updated {
        1 => format!("1 pod of {owner} waits for a restart"),
        count => format!("{count} of {pods} pods of {owner} wait for a restart"),
    };
    if old.is_empty() {
        return Some(Err(format!(
            "{waits}; no source shows the old pods, so hagen cannot tell whether a restart would change them"
        )));
    }
    let template = rendered.pointer("/spec/template").cloned().unwrap_or_default();
    let of_pod = RiskSubject { kind: "Pod", ..subject };
    let against = CompareSettings {
        deployed: true,
        ..CompareSettings::RENDERED
    };
    // Ignore fields that only the pod has, such as injected tokens and volumes.
    let differs = |pod: &&&Value| {
        compare_object(of_pod, &template, pod, &against)
            .iter()
            .any(|change| change.after.is_some())
    };
    // That comparison misses whatever an edit has removed, such as a sidecar. So the live pod of a datastore is
    // excused only if a requested restart explains the new revision.
    let is_unexplained = |pod: &&&Value| {
        const RESTART: &str = "/metadata/annotations/kubectl.kubernetes.io~1restartedAt";
        is_live && subject.holds_data() && pod.pointer(RESTART) == live["spec"]["template"].pointer(RESTART)
    };
    if !old.iter().any(|pod| differs(pod) || is_unexplained(pod)) {
        return Some(Err(format!("{waits}; a restart would not change what runs there")));
    }

    let names: Vec<String> = old.iter().map(|pod| text(pod, "/metadata/name")).collect();
    let mut rating = restart_rating(subject);
    rating.why = format!("an old revision runs in {}; {}", names.join(", "), rating.why).into();
    Some(Ok(Change {
        at: "status.updatedReplicas".to_owned(),
        what: ChangeKind::Changed,
        before: Some(updated.into()),
        after: Some(pods.into()),
        owner: None,
        graded: rating,
    }))
}

/// Merges the server's dry-run result into the local changes. The dry run decides missing and changed fields, including
/// defaults and webhooks; foreign fields come from the local comparison.
pub(super) fn merge_dry_run(
    changes: Vec<Change>,
    subject: RiskSubject<'_>,
    applied: &Value,
    live: &Value,
    against: &CompareSettings<'_>,
) -> Vec<Change> {
    let scaled = against.scaled;
    let rendered = CompareSettings {
        unmanaged: true,
        manager: against.manager,
        region: against.region,
        ..CompareSettings::RENDERED
    };
    let mut all = compare_object(subject, applied, live, &rendered);
    // An autoscaler may change the replicas between the two requests. The local comparison covers them.
    all.retain(|change| !(scaled && change.at == "spec.replicas"));
    // Applying removes another manager's field if it is in an atomic list.
    for change in all.iter_mut().filter(|change| change.what == ChangeKind::Left) {
        let foreign = changes
            .iter()
            .find(|known| known.at == change.at && known.what != ChangeKind::Left);
        if let Some(foreign) = foreign {
            change.what = ChangeKind::Changed;
            change.owner = match &foreign.what {
                ChangeKind::Foreign(owner) => owner.clone(),
                _ => foreign.owner.clone(),
            };
        }
    }
    for mut change in changes {
        let within = |known: &Change| {
            let rest = change.at.strip_prefix(&*known.at);
            rest.is_some_and(|rest| rest.is_empty() || rest.starts_with(['.', '[']))
        };
        let replicas = scaled && change.at == "spec.replicas";
        let own = matches!(change.what, ChangeKind::Missing | ChangeKind::Changed) && !replicas;
        if own || all.iter().any(within) {
            continue;
        }
        if change.what == ChangeKind::Left && change.owner.is_none() && !replicas {
            // Previously rendered, but applied by another manager, so the server keeps it.
            change.what = ChangeKind::Foreign(None);
            if change.graded.is_rated() {
                change.graded = change
                    .graded
                    .by("earlier rendered output had this field; remove it by hand if nothing else needs it");
            }
        }
        all.push(change);
    }
    all
}

/// Counts the objects that other field managers applied.
#[derive(Default)]
pub(crate) struct Adoption<'a> {
    existing: usize,
    objects: usize,
    managers: BTreeMap<&'a str, usize>,
}

impl<'a> Adoption<'a> {
    pub(crate) fn add(&mut self, live: &'a Value, manager: &'a str) {
        self.existing += 1;
        let owners = Owners::from_object(live, manager);
        if !owners.is_known() || owners.manager_names().any(|name| name == manager) {
            return;
        }
        self.objects += 1;
        for name in owners.manager_names().collect::<BTreeSet<_>>() {
            *self.managers.entry(name).or_default() += 1;
        }
    }

    /// Returns `None` if hagen manages every object, or the managers are unknown.
    pub(crate) fn describe_takeover(&self, region: &str, manager: &str) -> Option<String> {
        let whose: Vec<String> = self
            .managers
            .iter()
            .map(|(name, count)| format!("{name}: {count}"))
            .collect();
        (self.objects > 0).then(|| {
            let share = match self.existing {
                1 => "the only existing object".to_owned(),
                existing => format!("{} of {existing} existing objects", self.objects),
            };
            let syncing = self.managers.keys().find(|name| GITOPS.contains(name));
            if syncing.is_some() || manager != HAGEN {
                return format!(
                    "in {region}, {manager} did not apply {share} (field managers: {}). Name the field manager that \
                     applies the rendered output: `--field-manager {}`",
                    whose.join(", "),
                    syncing.unwrap_or(&"NAME")
                );
            }
            format!(
                "in {region}, hagen does not yet manage {share} (field managers: {}). The first apply, `kubectl apply \
                 --server-side --field-manager=hagen --force-conflicts`, takes over the rendered fields. It removes \
                 other fields that `kubectl apply` without `--server-side` wrote, and keeps fields that others added",
                whose.join(", ")
            )
        })
    }
}
