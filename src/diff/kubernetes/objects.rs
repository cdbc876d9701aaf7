//! Compares the objects of one region. Trees, revisions, dumps and live clusters all take this path.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::balancers::RunningBalancers;
use super::compare::{CompareSettings, compare_object};
use super::defaults::strip_server_fields;
use super::existence::{self, RemainingObjects, scale_target};
use super::pods::{self, ClusterPods};
use super::stranded::RescheduledWorkload;
use super::subject::{ComparedObjects, RiskSubject, has_owner, string_at};
use super::{DeployedObject, RenderedDiffObject, cloudnative, lifecycle, protection, recovered, redirects};
use crate::blueprint::Blueprint;
use crate::diff::{Change, ChangeKind, Comparison, Difference, Risk, RiskRating, SubjectKind};
use crate::state::{DryRunResults, HAGEN, ObjectId as Id};

/// The evidence that a cluster adds to the objects that a tree would have.
pub(super) struct ClusterEvidence<'a> {
    /// The previously rendered objects.
    pub former: &'a BTreeMap<Id, Value>,
    pub queried: &'a [&'a DryRunResults],
    pub manager: &'a str,
    pub unmanaged: bool,
}

/// Both sides of a region.
pub(super) struct RegionSides<'a> {
    pub blueprint: &'a Blueprint,
    pub region: &'a str,
    pub rendered: &'a BTreeMap<Id, RenderedDiffObject>,
    pub old: &'a BTreeMap<Id, DeployedObject<'a>>,
    /// `None` if the old side is a tree.
    pub cluster: Option<ClusterEvidence<'a>>,
}

/// A field of others is rated by its removal, which an apply does not bring about. Without the condition, the reason
/// would read as the effect of the apply.
fn qualify_foreign_reason(change: &mut Change) {
    // These are rated together with the plugin that replaces them. Removing the archive by itself would discard WAL.
    if ["spec.backup.barmanObjectStore", "spec.backup.retentionPolicy"].contains(&change.at.as_str()) {
        return;
    }
    if matches!(change.what, ChangeKind::Foreign(_)) && change.graded.is_rated() {
        change.graded.why = format!("if this field is removed: {}", change.graded.why).into();
    }
}

impl RegionSides<'_> {
    /// Compares the rendered objects that `is_compared` selects.
    pub(super) fn compare_rendered(&self, is_compared: impl Fn(&Id, &RenderedDiffObject) -> bool) -> Comparison {
        let mut all = Comparison::default();
        let cluster = self.cluster.as_ref();
        let shown: Vec<&Value> = self.old.values().map(|old| old.object).collect();
        let wanted: Vec<&Value> = self.rendered.values().map(|rendered| &rendered.value).collect();
        let region = ComparedObjects {
            old: &shown,
            new: &wanted,
        };
        let scaled: BTreeSet<Id> = self
            .rendered
            .values()
            .filter_map(|it| scale_target(&it.value))
            .collect();
        let was_scaled: BTreeSet<Id> = shown.iter().copied().filter_map(scale_target).collect();
        let pods = ClusterPods::new(&shown, self.rendered);
        let balancers = RunningBalancers::new(&shown);
        let selected = pods::namespace_selector_labels(&shown, self.rendered);
        for (id, rendered) in self.rendered.iter().filter(|(id, rendered)| is_compared(id, rendered)) {
            let new = &rendered.value;
            let old = self.old.get(id).map(|old| old.object);
            let settings = CompareSettings {
                former: cluster.and_then(|cluster| cluster.former.get(id)),
                scaled: scaled.contains(id),
                was_scaled: was_scaled.contains(id),
                unmanaged: cluster.is_some_and(|cluster| cluster.unmanaged),
                deployed: cluster.is_some(),
                selected: &selected,
                manager: cluster.map_or(HAGEN, |cluster| cluster.manager),
                region,
            };
            let dry_run = cluster.and_then(|cluster| cluster.queried.iter().find_map(|it| it.outcomes.get(id)));
            let mut changes = match old {
                Some(old) => compare_object(RiskSubject::of(new), new, old, &settings),
                None => {
                    let mut rating = balancers
                        .rate_successor(new)
                        .or_else(|| redirects::rate_other_manager(new, &shown))
                        .unwrap_or_else(|| existence::rate_creation(new, &shown, settings.former.is_some()));
                    // An unrated doubt must not replace a loss that a rule has found.
                    if let Some(second) = existence::rate_second_cluster(self.blueprint, new, region)
                        && (second.is_rated() || rating.risk < second.risk)
                    {
                        rating = second;
                    }
                    if !settings.deployed && rating.risk == Risk::None && self.may_exist_already(id) {
                        rating = RiskRating::unrated(format!(
                            "the takeover of {} is not checked, because rendered output does not show the existing \
                             Cluster; compare with its manifests, a dump or `--live`",
                            id.shown()
                        ));
                    }
                    vec![Change {
                        after: Some(new.clone()),
                        ..whole_change(ChangeKind::Missing, rating)
                    }]
                }
            };
            if let Some(Ok(applied)) = dry_run
                && let Some(old) = old
            {
                changes = lifecycle::merge_dry_run(changes, RiskSubject::of(new), applied, old, &settings);
            }
            changes.iter_mut().for_each(qualify_foreign_reason);
            all.notes
                .extend(pods.rate_changes(new, old, &mut changes).filter(|_| settings.deployed));
            changes.extend(
                dry_run
                    .and_then(|outcome| outcome.as_ref().err())
                    .map(|why| lifecycle::rejected_change(RiskSubject::of(new), why)),
            );
            if let Some(old) = old {
                cloudnative::add_split_advice(new, &mut changes);
                self.rate_stranded_pods(old, new, &shown, &mut changes);
                changes.extend(lifecycle::unrated_restart(RiskSubject::of(new), &changes));
                let sides = redirects::ClusterSides {
                    blueprint: self.blueprint,
                    old,
                    new,
                    shown: &shown,
                    is_deployed: settings.deployed,
                };
                sides.rate_source_change(&mut changes);
                recovered::rate_recovery_changes(self.blueprint, new, old, &mut changes);
                changes.extend(existence::rate_takeover(new, old).map(|it| whole_change(ChangeKind::Changed, it)));
            }
            if let Some(live) = old.filter(|_| settings.deployed) {
                protection::add_drift((new, settings.former), live, settings.manager, &mut changes);
                if self.may_idle(id, live) {
                    changes.retain(|change| change.at != "spec.replicas");
                }
                changes.extend(lifecycle::pending_deletion(live));
                if changes.is_empty() {
                    let is_live = cluster.is_some_and(|cluster| !cluster.queried.is_empty());
                    match lifecycle::outdated_pods(RiskSubject::of(new), new, live, &shown, is_live) {
                        Some(Ok(change)) => changes.push(change),
                        Some(Err(note)) => all.notes.push(format!("in {}, {note}", self.region)),
                        None => {}
                    }
                }
            }
            if changes.is_empty() {
                all.same += 1;
                continue;
            }
            let what = if old.is_some() {
                ChangeKind::Changed
            } else {
                ChangeKind::Missing
            };
            let difference = self.difference(id, &rendered.artifact, what, changes);
            all.differences.push(Difference {
                origin: rendered.origin.clone(),
                ..difference
            });
        }
        self.rate_redirects(&mut all);
        all
    }

    fn rate_stranded_pods(&self, old: &Value, new: &Value, shown: &[&Value], changes: &mut [Change]) {
        // The blueprint lacks a lost region, whose pods are stopped on purpose.
        if let Some(region) = self.blueprint.region(self.region) {
            let workload = RescheduledWorkload {
                blueprint: self.blueprint,
                region,
                old,
                new,
                shown,
            };
            workload.rate_changes(changes);
        }
    }

    /// Whether `instance.id` names this Cluster in its primary region, as it does for a takeover.
    fn may_exist_already(&self, id: &Id) -> bool {
        let mut clusters = self.blueprint.postgres.iter();
        id.kind == "Cluster"
            && clusters.any(|cluster| {
                cluster.spec.cluster_id() == Some(id.name.as_str()) && cluster.primary_region == self.region
            })
    }

    fn rate_redirects(&self, comparison: &mut Comparison) {
        let is_local = |(id, _): &(&Id, &Value)| id.namespace == self.blueprint.namespace;
        let old = self.old.iter().map(|(id, old)| (id, old.object));
        let rendered = self.rendered.iter().map(|(id, rendered)| (id, &rendered.value));
        redirects::rate_redirects(
            self.blueprint,
            &old.filter(is_local).collect(),
            &rendered.filter(is_local).collect(),
            comparison,
        );
    }

    /// Whether a workload has no pods because its rendered ScaledObject allows that.
    fn may_idle(&self, id: &Id, live: &Value) -> bool {
        live["spec"]["replicas"] == 0
            && self.rendered.values().map(|rendered| &rendered.value).any(|scaler| {
                scaler["kind"] == "ScaledObject"
                    && scaler["spec"]["minReplicaCount"].as_u64().unwrap_or(0) == 0
                    && scale_target(scaler).as_ref() == Some(id)
            })
    }

    /// Reports the old objects that are not rendered: hagen's leftovers if `with_leftovers`, and those of others that
    /// work against the tree.
    pub(super) fn compare_unrendered(&self, with_leftovers: bool) -> Vec<Difference> {
        let remaining = RemainingObjects::new(self.rendered);
        let mut differences = Vec::new();
        for (id, old) in self.old.iter().filter(|(id, _)| !self.rendered.contains_key(id)) {
            if lifecycle::is_completed_upkeep(old.object) {
                continue;
            }
            let is_own = self.cluster.is_none() || self.is_labelled(id, old.object);
            let (what, rating) = if is_own {
                (
                    ChangeKind::Left,
                    with_leftovers.then(|| remaining.rate_removal(old.object)),
                )
            } else {
                (ChangeKind::Foreign(None), remaining.rate_foreign(old.object))
            };
            let mut changes = Vec::from_iter(rating.map(|rating| Change {
                before: is_own.then(|| strip_server_fields(old.object)),
                ..whole_change(what.clone(), rating)
            }));
            if protection::syncs_region(self.blueprint, self.region, id) {
                protection::add_drift((&Value::Null, None), old.object, HAGEN, &mut changes);
            }
            if !changes.is_empty() {
                differences.push(self.difference(id, old.source, what, changes));
            }
        }
        differences
    }

    /// Whether the labels of a deployed object show that hagen rendered it for this region.
    fn is_labelled(&self, id: &Id, object: &Value) -> bool {
        // These kinds inherit hagen's labels from their parents.
        const MADE: [&str; 7] = [
            "ControllerRevision",
            "EndpointSlice",
            "Endpoints",
            "Event",
            "PersistentVolumeClaim",
            "Pod",
            "ReplicaSet",
        ];
        let labels = &object["metadata"]["labels"];
        labels["app.kubernetes.io/managed-by"] == "hagen"
            && labels["app.kubernetes.io/part-of"] == self.blueprint.name.as_str()
            && ["", self.region].contains(&string_at(labels, "/hagen.dev~1region"))
            && !has_owner(object)
            && !MADE.contains(&&*id.kind)
    }

    fn difference(&self, id: &Id, artifact: &str, what: ChangeKind, changes: Vec<Change>) -> Difference {
        Difference {
            region: Some(self.region.to_owned()),
            ..Difference::new(artifact, id.shown(), SubjectKind::Object(id.clone()), what, changes)
        }
    }
}

pub(in crate::diff) fn whole_change(what: ChangeKind, rating: RiskRating) -> Change {
    Change {
        at: String::new(),
        what,
        before: None,
        after: None,
        owner: None,
        graded: rating,
    }
}
