//! One object, rendered and deployed: what is different between the two, field by field.

use std::collections::BTreeSet;

use serde_json::{Map, Value};

use super::cloudnative::equivalence;
use super::equal::{is_empty, scalars_equal};
use super::keys::{ATOMIC, SETS, item_key, order_counts, value_at};
use super::owners::{CLIENT_SIDE, FieldOwner, Owners, is_tracking};
use super::subject::{ChangedField, ComparedObjects, RiskSubject, is_from_hagen};
use super::{addresses, cloudnative, config_maps, defaults, risk};
use crate::diff::path::{format_path, map_keys};
use crate::diff::{Change, ChangeKind, Risk, RiskRating, Step};
use crate::state::HAGEN;

/// The settings for comparing one object.
pub(crate) struct CompareSettings<'a> {
    /// The previously rendered version.
    pub former: Option<&'a Value>,
    /// Whether an autoscaler decides its replicas.
    pub scaled: bool,
    /// Whether the other side has an autoscaler for it.
    pub was_scaled: bool,
    /// Whether to show harmless fields of other managers.
    pub unmanaged: bool,
    /// Whether the other side comes from a server; otherwise it was rendered, and everything in it was hagen's.
    pub deployed: bool,
    /// The labels of namespaces that policies pick them by.
    pub selected: &'a BTreeSet<&'a str>,
    /// The field manager that applies what is rendered.
    pub manager: &'a str,
    pub region: ComparedObjects<'a>,
}

impl CompareSettings<'_> {
    /// Another rendered object, and nothing else.
    pub(crate) const RENDERED: CompareSettings<'static> = CompareSettings {
        former: None,
        scaled: false,
        was_scaled: false,
        unmanaged: false,
        deployed: false,
        selected: &BTreeSet::new(),
        manager: HAGEN,
        region: ComparedObjects { old: &[], new: &[] },
    };
}

/// The changes of an object.
pub(super) fn compare_object(
    subject: RiskSubject<'_>,
    rendered: &Value,
    live: &Value,
    against: &CompareSettings<'_>,
) -> Vec<Change> {
    let fields = compare_fields(subject, rendered, live, against);
    fields.into_iter().map(|field| field.change).collect()
}

/// A change with the path of its field. The settings of a file in a ConfigMap have the path of that file.
pub(in crate::diff) struct FieldChange {
    pub steps: Vec<Step>,
    pub change: Change,
}

/// The changes between two versions of an object that hagen did not render.
pub(in crate::diff) fn compare_handwritten(old: &Value, new: &Value, region: ComparedObjects<'_>) -> Vec<FieldChange> {
    let settings = CompareSettings {
        region,
        ..CompareSettings::RENDERED
    };
    compare_fields(RiskSubject::handwritten(new), new, old, &settings)
}

fn compare_fields(
    subject: RiskSubject<'_>,
    rendered: &Value,
    live: &Value,
    against: &CompareSettings<'_>,
) -> Vec<FieldChange> {
    let owners = Owners::from_object(live, against.manager);
    let mut wanted = defaults::strip_server_fields(rendered);
    let mut live_now = defaults::strip_server_fields(live);
    let version = rendered.get("apiVersion").and_then(Value::as_str).unwrap_or_default();
    // Fill both sides: the source may lack the server's defaults.
    for side in [&mut wanted, &mut live_now] {
        defaults::fill_defaults(subject.kind, side);
        if !defaults::is_built_in(subject.group) {
            crate::verify::fill_defaults(&format!("{version}/{}", subject.kind), side);
        }
    }
    let mut walk = ObjectDiffer {
        subject,
        owners,
        against,
        filled: (&live_now, &wanted),
        live,
        path: Vec::new(),
        changes: Vec::new(),
        rendered,
    };
    walk.compare_values(&wanted, &live_now);
    walk.changes
}

struct ObjectDiffer<'w> {
    subject: RiskSubject<'w>,
    owners: Owners<'w>,
    against: &'w CompareSettings<'w>,
    /// The old and the new object with their defaults.
    filled: (&'w Value, &'w Value),
    /// The old object as the source has it.
    live: &'w Value,
    /// The path, with the deployed item of each list on the way.
    path: Vec<(Step, Option<&'w Value>)>,
    changes: Vec<FieldChange>,
    /// The rendered object without defaults.
    rendered: &'w Value,
}

impl<'w> ObjectDiffer<'w> {
    fn steps(&self) -> Vec<Step> {
        self.path.iter().map(|(step, _)| step.clone()).collect()
    }

    fn compare_values(&mut self, wanted: &'w Value, live: &'w Value) {
        if self.against.scaled && !self.is_written() && map_keys(&self.steps()) == ["spec", "replicas"] {
            self.check_scaled_replicas(live);
            return;
        }
        match (wanted, live) {
            (Value::Object(a), Value::Object(b)) => self.compare_maps(a, b),
            (Value::Array(a), Value::Array(b)) => self.compare_lists((wanted, a), (live, b)),
            _ => {
                let steps = self.steps();
                let is_equal = scalars_equal(&map_keys(&steps), wanted, live) || is_empty(wanted) && is_empty(live);
                if !is_equal && !self.is_written() {
                    // A default that somebody set to something else: applying leaves it.
                    self.report_extra(live);
                } else if !is_equal {
                    self.push_change(ChangeKind::Changed, Some(live), Some(wanted));
                }
            }
        }
    }

    fn compare_maps(&mut self, wanted: &'w Map<String, Value>, live: &'w Map<String, Value>) {
        for (key, value) in wanted {
            self.with_step(Step::Key(key.clone()), None, |walk| match live.get(key) {
                Some(other) => walk.compare_values(value, other),
                None => walk.report_missing(value),
            });
        }
        for (key, value) in live.iter().filter(|(key, _)| !wanted.contains_key(*key)) {
            self.with_step(Step::Key(key.clone()), None, |walk| walk.report_extra(value));
        }
    }

    fn compare_lists(&mut self, (after, wanted): (&'w Value, &'w [Value]), (before, live): (&'w Value, &'w [Value])) {
        let steps = self.steps();
        let keys = map_keys(&steps);
        let named = |items: &[Value]| -> Option<Vec<String>> {
            let names: Option<Vec<String>> = items.iter().map(|item| item_key(&keys, item)).collect();
            names.filter(|names| names.iter().collect::<BTreeSet<_>>().len() == names.len())
        };
        if let Some(a) = named(wanted)
            && let Some(b) = named(live)
        {
            for (name, item) in a.iter().zip(wanted) {
                let other = b.iter().position(|other| other == name).and_then(|at| live.get(at));
                self.with_step(
                    Step::Item(name.clone()),
                    Some(other.unwrap_or(item)),
                    |walk| match other {
                        Some(other) => walk.compare_values(item, other),
                        None => walk.report_missing(item),
                    },
                );
            }
            for (name, item) in b.iter().zip(live).filter(|(name, _)| !a.contains(name)) {
                self.with_step(Step::Item(name.clone()), Some(item), |walk| walk.report_extra(item));
            }
            let common = |names: &[String], others: &[String]| -> Vec<Value> {
                names
                    .iter()
                    .filter(|name| others.contains(name))
                    .map(|name| Value::from(name.as_str()))
                    .collect()
            };
            let before = common(&b, &a);
            let after = common(&a, &b);
            if before != after && order_counts(&keys, wanted, live) {
                self.push_change(
                    ChangeKind::Changed,
                    Some(&Value::from(before)),
                    Some(&Value::from(after)),
                );
            }
            return;
        }
        let of_maps = |items: &[Value]| items.iter().all(Value::is_object);
        if wanted.len() == live.len() && of_maps(wanted) && of_maps(live) {
            for (index, (item, other)) in wanted.iter().zip(live).enumerate() {
                self.with_step(Step::Index(index), Some(other), |walk| walk.compare_values(item, other));
            }
            return;
        }
        let sets = |items: &[Value]| {
            let mut texts: Vec<String> = items.iter().map(Value::to_string).collect();
            texts.sort();
            texts
        };
        let is_set = keys.last().is_some_and(|last| SETS.contains(last));
        if wanted == live || is_set && sets(wanted) == sets(live) {
            return;
        }
        if wanted.is_empty() {
            self.report_extra(before);
        } else {
            self.push_change(ChangeKind::Changed, Some(before), Some(after));
        }
    }

    /// Replicas belong to the autoscaler. Reports them only if hagen still sets the field.
    fn check_scaled_replicas(&mut self, live: &'w Value) {
        let is_released = match self.owners.owner_at(&self.path) {
            FieldOwner::Hagen => true,
            FieldOwner::Unknown => !self.against.was_scaled && has_path(Some(self.live), &self.steps()),
            FieldOwner::Other(_) | FieldOwner::Nobody => false,
        };
        if !is_released {
            return;
        }
        let steps = self.steps();
        let change = Change {
            at: format_path(&steps),
            what: ChangeKind::Changed,
            before: Some(live.clone()),
            after: None,
            owner: None,
            graded: rate_released_replicas(live),
        };
        self.changes.push(FieldChange { steps, change });
    }

    /// Handles a field that is rendered but not deployed.
    fn report_missing(&mut self, wanted: &'w Value) {
        if is_empty(wanted) && !matches!(self.path.last(), Some((Step::Item(_), _))) {
            return;
        }
        // A default that the source does not show is no change: not every program prints them.
        let steps = self.steps();
        let keys = map_keys(&steps);
        if !self.is_written() || defaults::is_omitted_zero(&keys, wanted) {
            return;
        }
        // Each entry of these maps is a setting with a risk of its own.
        let has_settings = match keys[..] {
            ["data"] | ["metadata", "annotations"] | [.., "parameters"] => true,
            ["spec", "infrastructure"] | ["spec", "infrastructure", "annotations"] => true,
            _ => self.subject.is_cnpg() && equivalence::has_separate_settings(&keys),
        };
        match wanted {
            Value::Object(map) if has_settings => {
                for (key, value) in map {
                    self.with_step(Step::Key(key.clone()), None, |walk| walk.report_missing(value));
                }
            }
            _ => self.push_change(ChangeKind::Missing, None, Some(wanted)),
        }
    }

    /// Whether the current field was rendered, not defaulted.
    fn is_written(&self) -> bool {
        has_path(Some(self.rendered), &self.steps())
    }

    /// Handles a field that is deployed but not rendered.
    fn report_extra(&mut self, live: &'w Value) {
        let steps = self.steps();
        let keys = map_keys(&steps);
        if is_empty(live) && !matches!(steps.last(), Some(Step::Item(_)))
            || defaults::is_omitted_zero(&keys, live)
            || !has_path(Some(self.live), &steps)
            // `clusterIP: None` is never assigned: it asks for a headless Service.
            || self.against.deployed && live != "None" && defaults::is_cluster_assigned(self.subject.kind, &keys)
        {
            return;
        }
        if self.against.scaled && keys == ["spec", "replicas"] {
            self.check_scaled_replicas(live);
            return;
        }
        let is_synced = self.against.manager != HAGEN;
        if is_synced && matches!(keys[..], ["metadata", "labels" | "annotations", name] if is_tracking(name)) {
            return;
        }
        // Recurse into maps, because their keys may have different owners. An archive is rated as a whole.
        if let Value::Object(map) = live
            && !matches!(steps.last(), Some(Step::Item(_) | Step::Index(_)))
            && !map.is_empty()
            && keys != ["spec", "backup", "barmanObjectStore"]
        {
            for (key, value) in map {
                self.with_step(Step::Key(key.clone()), None, |walk| walk.report_extra(value));
            }
            return;
        }
        // The previous render had this field.
        if !self.against.deployed || has_path(self.against.former, &steps) {
            self.push_change(ChangeKind::Left, Some(live), None);
            return;
        }
        // The server takes such a list or map as one value: applying writes all of it.
        let in_list = matches!(steps.last(), Some(Step::Item(_) | Step::Index(_)));
        let in_map = matches!(keys[..], [.., "matchLabels" | "nodeSelector", _])
            || self.subject.kind == "Service" && matches!(keys[..], ["spec", "selector", _]);
        if in_list && keys.last().is_some_and(|list| ATOMIC.contains(list))
            || in_map && !self.is_parent_unrendered(&steps)
        {
            self.push_change(ChangeKind::Changed, Some(live), None);
            return;
        }
        match self.owner_below(live) {
            // The first server-side apply transfers these fields to the new manager.
            FieldOwner::Other(name) if name == CLIENT_SIDE && !self.is_harmless(&keys) => {
                let first = self.changes.len();
                self.push_change(ChangeKind::Left, Some(live), None);
                self.changes[first..]
                    .iter_mut()
                    .for_each(|field| field.change.owner = Some(name.clone()));
            }
            FieldOwner::Hagen => self.push_change(ChangeKind::Left, Some(live), None),
            _ if !self.against.unmanaged && self.is_harmless(&keys) => {}
            // The rendered object replaces the manifest that had this field.
            FieldOwner::Unknown if self.subject.is_cnpg() && !is_from_hagen(self.live) && !self.is_harmless(&keys) => {
                self.push_change(ChangeKind::Changed, Some(live), None)
            }
            FieldOwner::Other(name) => self.push_change(ChangeKind::Foreign(Some(name)), Some(live), None),
            // The defaults of this group are known, so this is not one.
            FieldOwner::Unknown | FieldOwner::Nobody if defaults::is_built_in(self.subject.group) => {
                self.push_change(ChangeKind::Foreign(None), Some(live), None)
            }
            FieldOwner::Unknown if self.against.unmanaged || !self.may_be_default(&steps, live) => {
                self.push_change(ChangeKind::Foreign(None), Some(live), None)
            }
            FieldOwner::Unknown | FieldOwner::Nobody => {}
        }
    }

    /// Whether a server or an operator may have filled in this field of a custom resource.
    fn may_be_default(&self, steps: &[Step], live: &Value) -> bool {
        // `push_change` knows the defaults of this operator.
        if self.subject.is_cnpg() && self.subject.kind != "Pooler" {
            return false;
        }
        // The embedded schemas leave out defaults that are zero.
        let is_zero = (live == false || live == 0) && !has_path(Some(self.filled.1), steps);
        is_zero
            || match self.subject.group {
                "postgresql.cnpg.io" | "gateway.networking.k8s.io" | "networking.istio.io" => false,
                // The defaults of other operators vary with their version. Only a server gives an object a uid.
                _ => self.live["metadata"]["uid"].is_string(),
            }
    }

    /// Whether what others wrote there changes nothing that runs, and nobody's rights.
    fn is_harmless(&self, keys: &[&str]) -> bool {
        match keys {
            // Some namespace labels control pod security, network access and mesh membership.
            ["metadata", "labels", name, ..] => {
                self.subject.kind != "Namespace"
                    || !risk::is_policy_label(name) && !self.against.selected.contains(name)
            }
            ["metadata", "annotations", name] if self.subject.is_cnpg() => !cloudnative::configures_instances(name),
            ["metadata", "annotations", name, ..] => {
                !addresses::configures_balancer(name) && !risk::grants_cloud_role(name)
            }
            ["metadata", "labels" | "annotations" | "finalizers", ..] => true,
            // `kubectl rollout restart`.
            [
                ..,
                "template",
                "metadata",
                "annotations",
                "kubectl.kubernetes.io/restartedAt",
            ] => true,
            _ => false,
        }
    }

    /// Whether nothing is rendered of the map that the last step is in: then it is not applied.
    fn is_parent_unrendered(&self, steps: &[Step]) -> bool {
        steps
            .split_last()
            .is_some_and(|(_, above)| !has_path(Some(self.rendered), above))
    }

    /// The owner of the current field, or else of one of its children.
    fn owner_below(&self, live: &Value) -> FieldOwner {
        let mut path = self.path.clone();
        let own = self.owners.owner_at(&path);
        match (own, live) {
            (FieldOwner::Nobody, Value::Object(map)) => {
                let mut found = FieldOwner::Nobody;
                for key in map.keys() {
                    path.push((Step::Key(key.clone()), None));
                    match self.owners.owner_at(&path) {
                        FieldOwner::Hagen => return FieldOwner::Hagen,
                        other @ FieldOwner::Other(_) => found = other,
                        FieldOwner::Nobody | FieldOwner::Unknown => {}
                    }
                    path.pop();
                }
                found
            }
            (own, _) => own,
        }
    }

    fn with_step(&mut self, step: Step, item: Option<&'w Value>, go: impl FnOnce(&mut Self)) {
        self.path.push((step, item));
        go(self);
        self.path.pop();
    }

    fn push_change(&mut self, kind: ChangeKind, before: Option<&Value>, after: Option<&Value>) {
        let steps = self.steps();
        let keys = map_keys(&steps);
        let (old, new) = self.filled;
        let field = ChangedField {
            subject: self.subject,
            steps: &steps,
            keys: &keys,
            before: before.unwrap_or(&Value::Null),
            // A field that is no longer written gets its default.
            after: after.or_else(|| value_at(new, &steps)).unwrap_or(&Value::Null),
            old,
            new,
            region: self.against.region,
        };
        if self.subject.is_cnpg() && equivalence::is_same_setting(&field) {
            return;
        }
        let owner = match self.owners.owner_at(&self.path) {
            FieldOwner::Other(name) if matches!(kind, ChangeKind::Changed) => Some(name),
            FieldOwner::Hagen if kind == ChangeKind::Left && self.against.manager != HAGEN => {
                Some(self.against.manager.to_owned())
            }
            _ => None,
        };
        let change = Change {
            at: format_path(&steps),
            what: kind,
            before: before.cloned(),
            after: after.cloned(),
            owner,
            graded: risk::rate_field(&field),
        };
        for change in config_maps::split_entry(&field, &change).unwrap_or_else(|| vec![change]) {
            let steps = steps.clone();
            self.changes.push(FieldChange { steps, change });
        }
    }
}

/// Rates the removal of `spec.replicas` in favour of an autoscaler.
pub(in crate::diff) fn rate_released_replicas(replicas: &Value) -> RiskRating {
    if replicas.as_u64() <= Some(1) {
        return RiskRating::new(Risk::Reload, "the autoscaler takes over, starting from one pod");
    }
    RiskRating::new(
        Risk::BriefOutage,
        "the apply releases ownership of this field, so the API server sets it to 1 until the autoscaler raises it \
         again",
    )
    .by(
        "transfer the field first: apply only `spec.replicas`, with its current value, as another field manager \
         (Kubernetes, \"Server-Side Apply\", transferring ownership)",
    )
}

fn has_path(value: Option<&Value>, steps: &[Step]) -> bool {
    value.and_then(|value| value_at(value, steps)).is_some()
}
