//! Rates every change of a plan, whether or not hagen rendered the resource.

use std::collections::BTreeSet;

use serde_json::Value;

use super::drift::{is_loss, rate_lowered_protection};
use super::matching::RenderedIndex;
use super::matching::resource_subject;
use super::wording::{bare_change, is_within, short_list};
use crate::diff::terraform::{
    BucketHistory, TerraformBasis, TerraformResource, compare_attributes, rate_creation, rate_deletion,
    rate_forgetting, rate_replacement,
};
use crate::diff::{Change, ChangeKind, Comparison, Risk, RiskRating, SubjectKind};
use crate::state::terraform::{PlannedAction, ResourceChange, TerraformPlan, TerraformSource};

/// A change with both of its sides.
struct PlannedEdit<'a> {
    planned: &'a ResourceChange,
    before: TerraformResource,
    after: TerraformResource,
}

/// One difference for each changed resource. Adds the root modules that the plan covers to `shown`.
pub(super) fn rate_plan<'a>(
    index: &RenderedIndex<'a>,
    source: &'a TerraformSource,
    plan: &TerraformPlan,
    shown: &mut BTreeSet<&'a str>,
) -> Comparison {
    let file = source.source.as_str();
    let named = source.name.as_deref();
    let edits: Vec<PlannedEdit<'_>> = plan.changes.iter().map(PlannedEdit::new).collect();
    let history = BucketHistory::new(
        edits.iter().map(|edit| &edit.before),
        edits.iter().map(|edit| &edit.after),
    );
    let places = index.place_modules(named, edits.iter().map(|edit| (&edit.planned.address, edit.latest())));
    let seen_in = (file, named.or(places.get("").copied()));
    shown.extend(places.values().copied().chain(named));
    let difference = |edit: &PlannedEdit<'_>, subject_of: fn(String) -> (String, SubjectKind), changes: Vec<Change>| {
        let address = &edit.planned.address;
        let rendered = places
            .get(address.module.as_str())
            .and_then(|at| index.find_by_address(at, &address.local));
        (!changes.is_empty()).then(|| index.to_difference(subject_of(address.to_string()), rendered, seen_in, changes))
    };
    let mut result = Comparison::default();
    result.differences.extend(
        edits
            .iter()
            .filter_map(|edit| difference(edit, resource_subject, edit.rate(&history))),
    );
    result.same = edits.len() - result.differences.len();
    let drift = plan.drift.iter().map(PlannedEdit::new);
    result
        .differences
        .extend(drift.filter_map(|edit| difference(&edit, drift_subject, edit.rate_drift(&history))));
    for action in &plan.invocations {
        let change = bare_change(
            "",
            ChangeKind::Changed,
            RiskRating::unrated("the apply runs this action"),
        );
        result
            .differences
            .push(index.to_difference((action.clone(), SubjectKind::Other), None, seen_in, vec![change]));
    }
    if result.is_nothing() {
        // The plan itself is the evidence that an apply changes nothing.
        result.same = 1;
        result.notes.push(format!("{file}: this plan lists no resources"));
    }
    let gap = match plan.deferred {
        0 => plan
            .is_partial
            .then(|| "it leaves resources out, as `-target` does".to_owned()),
        count => Some(format!("Terraform has deferred {count} of its changes")),
    };
    result
        .unknown
        .extend(gap.map(|gap| format!("{file}: this plan is incomplete: {gap}; rate the next plan too")));
    result
}

fn drift_subject(address: String) -> (String, SubjectKind) {
    (format!("{address} (drift)"), SubjectKind::Drift(address))
}

impl<'a> PlannedEdit<'a> {
    fn new(planned: &'a ResourceChange) -> Self {
        let kind = &planned.address.kind;
        let address = &planned.address.local;
        let before = TerraformResource::from_json(kind, address, &planned.before);
        let after = TerraformResource::from_plan(kind, address, &planned.after, &planned.after_unknown);
        Self { planned, before, after }
    }

    fn latest(&self) -> &TerraformResource {
        if self.planned.after.is_null() {
            &self.before
        } else {
            &self.after
        }
    }

    fn rate(&self, history: &BucketHistory) -> Vec<Change> {
        let whole = |what, rating| vec![bare_change("", what, rating)];
        match self.planned.action {
            PlannedAction::Keep => Vec::new(),
            PlannedAction::Create => whole(ChangeKind::Missing, rate_creation(&self.after, history)),
            PlannedAction::Update => self.rate_update(history),
            PlannedAction::Replace => self.rate_replacement(history),
            PlannedAction::Delete => whole(ChangeKind::Left, rate_deletion(&self.before)),
            PlannedAction::Forget => whole(ChangeKind::Left, rate_forgetting()),
            PlannedAction::Unknown => whole(
                ChangeKind::Changed,
                RiskRating::unrated("hagen does not know the action that Terraform plans"),
            ),
        }
    }

    fn changed_attributes(&self, history: &BucketHistory) -> Vec<Change> {
        let mut changes = compare_attributes(&self.before, &self.after, TerraformBasis::Plan, history);
        // `Left` would say that hagen has rendered the value.
        changes
            .iter_mut()
            .filter(|it| it.what == ChangeKind::Left)
            .for_each(|it| it.what = ChangeKind::Changed);
        changes
    }

    fn rate_update(&self, history: &BucketHistory) -> Vec<Change> {
        let ResourceChange { before, after, .. } = self.planned;
        let mut changes = self.changed_attributes(history);
        let unrated = |name: &str| {
            let why = format!("hagen does not know the effect of this change to `{}`", self.after.kind);
            bare_change(name, ChangeKind::Changed, RiskRating::unrated(why))
        };
        let differing = || {
            after
                .as_object()
                .into_iter()
                .flatten()
                .filter(|(name, value)| before[*name] != **value)
        };
        for (name, value) in differing() {
            if switches_block(&before[name], value) && !changes.iter().any(|change| is_within(&change.at, name)) {
                changes.push(unrated(name));
            }
        }
        if changes.is_empty() {
            // The rules take `false` and `0` for no value, but this provider sees a reason to update.
            let is_plain = |value: &Value| !value.is_object() && !value.is_array();
            let unknown = differing().filter(|(name, value)| is_plain(value) && !self.after.is_listed(name));
            changes.extend(unknown.map(|(name, _)| unrated(name)));
        }
        if changes.is_empty() {
            let rating = RiskRating::new(
                Risk::Reload,
                "Terraform updates this resource, but only derived or equal values differ",
            );
            changes.push(bare_change("", ChangeKind::Changed, rating));
        }
        changes
    }

    fn rate_replacement(&self, history: &BucketHistory) -> Vec<Change> {
        let forced_by = &self.planned.forced_by;
        let mut rating = rate_replacement(&self.before);
        if !forced_by.is_empty() {
            rating.why = format!("{} (forced by {})", rating.why, short_list(forced_by)).into();
        }
        // A new resource gets its id, address and defaults anew. That is a part of the replacement.
        let unknown = self
            .after
            .attributes
            .iter()
            .filter(|(_, value)| value.literal().is_none());
        let renewed: Vec<&String> = unknown
            .map(|(path, _)| path)
            .filter(|path| !forced_by.contains(*path))
            .collect();
        let mut changes = self.changed_attributes(history);
        changes.retain(|change| !renewed.iter().any(|outer| is_within(&change.at, outer)));
        if is_loss(&rating) {
            changes.retain(|change| change.graded.is_rated());
        }
        changes.insert(0, bare_change("", ChangeKind::Changed, rating));
        changes
    }

    /// The drift that has cost data or protection. A refresh also finds times, sizes and defaults, which mean nothing.
    fn rate_drift(&self, history: &BucketHistory) -> Vec<Change> {
        if self.planned.action == PlannedAction::Delete {
            let rating = RiskRating::new(
                Risk::DataLoss,
                "this resource was deleted outside Terraform; an apply restores no data",
            )
            .by("restore it, or accept the loss with `terraform apply -refresh-only`");
            let change = bare_change("", ChangeKind::Changed, rating);
            return is_loss(&rate_deletion(&self.before))
                .then_some(change)
                .into_iter()
                .collect();
        }
        let mut changes = self.changed_attributes(history);
        changes.retain(|change| change.before.is_some() && is_loss(&change.graded));
        for change in &mut changes {
            change.graded = rate_lowered_protection();
        }
        changes
    }
}

/// Whether a block comes or goes. That can matter even if it has no attributes: `allow {}` becomes `block {}`.
fn switches_block(before: &Value, after: &Value) -> bool {
    match (before, after) {
        (Value::Object(old), Value::Object(_)) => old.iter().any(|(name, old)| switches_block(old, &after[name])),
        (Value::Array(old), Value::Array(new)) if old.is_empty() || new.is_empty() => {
            old.iter().chain(new).any(Value::is_object)
        }
        (Value::Array(old), Value::Array(new)) => old.iter().zip(new).any(|(old, new)| switches_block(old, new)),
        _ => false,
    }
}
