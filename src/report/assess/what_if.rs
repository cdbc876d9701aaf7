//! The answer to `--lose` and `--load`: the verdict, each item with its figures, and then the counts behind them.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use super::blocks::ReportBlock;
use super::migrations::describe_migration;
use super::references::describe_uncalled_stores;
use super::state::{detail_blocks, format_factor, join_truncated, outcome_label, with_region};
use crate::assess::requirement::RequirementStatus;
use crate::assess::state::{Interruption, Serving, State, Survival};
use crate::assess::time::Bound;
use crate::verdict::model::{Assessment, Figure, Row, Verdict, WhatIf};

/// An item in the region where it fares worst.
struct ItemAnswer<'a> {
    /// With the region, if it stops only in a secondary one.
    label: String,
    serving: Option<&'a Serving>,
    rows: Vec<&'a Row>,
    /// Whether it surely loses all pods in a region that is left.
    is_interrupted: bool,
}

impl ItemAnswer<'_> {
    fn outcome(&self) -> Survival {
        self.serving.map_or(Survival::Holds, |serving| serving.outcome)
    }

    fn outage(&self) -> Option<&Figure> {
        self.rows
            .iter()
            .map(|row| &row.outage)
            .max_by_key(|figure| figure.derivation.time)
    }

    fn loss(&self) -> Option<&Figure> {
        self.rows
            .iter()
            .filter_map(|row| row.loss.as_ref())
            .max_by_key(|figure| figure.derivation.time)
    }

    fn figures(&self) -> impl Iterator<Item = &Figure> {
        self.outage().into_iter().chain(self.loss())
    }
}

/// The items that the question reaches, the worst first.
fn item_answers(answer: &WhatIf) -> Vec<ItemAnswer<'_>> {
    let mut all: BTreeMap<&String, ItemAnswer<'_>> = BTreeMap::new();
    let new = |name: &&String| ItemAnswer {
        label: (*name).clone(),
        serving: None,
        rows: Vec::new(),
        is_interrupted: false,
    };
    for (index, region) in answer.state.regions.iter().enumerate() {
        for item in region
            .items
            .iter()
            .filter(|item| region.damaged || item.outcome > Survival::Holds)
        {
            let known = all.entry(&item.name).or_insert_with_key(new);
            known.is_interrupted |= item.interruption == Interruption::Certain;
            if item.outcome > known.outcome() {
                known.label = with_region(&answer.state, &item.name, (index > 0).then_some(&region.name));
                known.serving = Some(item);
            }
        }
    }
    for row in &answer.rows {
        row.items
            .iter()
            .for_each(|item| all.entry(item).or_insert_with_key(new).rows.push(row));
    }
    let mut all: Vec<_> = all.into_values().collect();
    all.sort_by_key(|item| Reverse(item.outcome()));
    all
}

/// `is_verbose` adds the regions that the losses do not reach, and the formulas of all limits.
pub(crate) fn what_if_blocks(answer: &WhatIf, assessment: &Assessment, is_verbose: bool) -> Vec<ReportBlock> {
    let gaps = assessment
        .unread
        .iter()
        .cloned()
        .chain(describe_uncalled_stores(assessment));
    let unread = Vec::from_iter(gaps.map(|part| format!("Not checked: {part}")));
    let migrations = Vec::from_iter(assessment.pending_migrations.iter().map(describe_migration));
    let items = item_answers(answer);
    let line = |item: &ItemAnswer<'_>| {
        let state = match item.outcome() {
            Survival::Holds if answer.state.lost.is_empty() => "-".to_owned(),
            Survival::Holds if item.is_interrupted => "recovers".to_owned(),
            outcome => outcome_label(outcome, ["survives", "MAY STOP", "STOPS"]),
        };
        vec![
            item.label.clone(),
            state,
            format_figure(item.outage()),
            format_figure(item.loss()),
        ]
    };
    let mut blocks = vec![
        ReportBlock::Text(verdict_text(answer, &items)),
        ReportBlock::List([describe_reasons(&items), migrations, unread].concat()),
        ReportBlock::table(&["item", "state", "outage", "data loss"], items.iter().map(line)),
        ReportBlock::List(describe_caveats(answer)),
    ];
    blocks.extend(detail_blocks(&answer.state, is_verbose));
    blocks
}

fn format_figure(figure: Option<&Figure>) -> String {
    figure.map_or_else(|| "-".to_owned(), super::words::figure_time)
}

fn verdict_text(answer: &WhatIf, items: &[ItemAnswer<'_>]) -> String {
    let list = |label: &str, selects: &dyn Fn(&ItemAnswer<'_>) -> bool| {
        let names = join_truncated(items.iter().filter(|item| selects(item)).map(|item| item.label.clone()));
        (!names.is_empty()).then(|| format!("{label}: {names}."))
    };
    let is_endless = |figure: &Figure| figure.derivation.time.bound == Bound::Unbounded;
    let is_unknown = |figure: &Figure| figure.is_open() && !is_endless(figure);
    let misses = |figure: &Figure| figure.verdict == Verdict::Fails && !is_endless(figure);
    let findings = [
        list("Stops", &|item| item.outcome() == Survival::Fails),
        list("May stop", &|item| item.outcome() == Survival::MayFail),
        list("Interrupted, recovers by itself", &|item| {
            item.outcome() == Survival::Holds && item.is_interrupted
        }),
        describe_limits(&answer.state),
        list("Does not recover", &|item| {
            item.outcome() == Survival::Holds && item.outage().is_some_and(is_endless)
        }),
        list("May lose any amount of data", &|item| {
            item.loss().is_some_and(is_endless)
        }),
        list("Misses an objective", &|item| item.figures().any(misses)),
        list("Unknown", &|item| {
            let is_open = match item.outcome() {
                Survival::Fails => item.loss().is_some_and(is_unknown),
                Survival::Holds | Survival::Unknown | Survival::MayFail => item.figures().any(is_unknown),
            };
            is_open || item.outcome() == Survival::Unknown
        }),
    ];
    let mut sentences: Vec<String> = findings.into_iter().flatten().collect();
    if !answer.state.lost.is_empty() && answer.passes() {
        let longest = answer
            .rows
            .iter()
            .map(|row| row.outage.derivation.time)
            .max()
            .filter(|time| !time.is_none());
        let verdict = if items.iter().any(|item| item.is_interrupted) {
            "Nothing stays down after the loss."
        } else {
            "Everything keeps running or fails over automatically."
        };
        sentences.insert(0, verdict.to_owned());
        sentences.extend(longest.map(|time| format!("Some requests fail for up to {}.", time.worst)));
        let loses = |item: &ItemAnswer<'_>| item.loss().is_some_and(|loss| !loss.derivation.time.is_none());
        sentences.extend(list("May lose its latest writes", &loses));
    }
    sentences.join(" ")
}

fn describe_limits(state: &State) -> Option<String> {
    if let Some(first) = state.deciding_limits().find(|limit| limit.outcome >= Survival::MayFail) {
        let name = with_region(state, &first.name, first.region.as_ref());
        let load = match first.factor.most {
            Some(0.0) => "at any load".to_owned(),
            _ => format!("above {} the declared load", format_factor(first)),
        };
        return Some(format!("First to break: {name}, {load} (`{}`).", first.field));
    }
    let load = state.load.as_ref()?;
    let all = state.limits.len();
    Some(
        match state
            .limits
            .iter()
            .filter(|limit| limit.outcome == Survival::Unknown)
            .count()
        {
            0 if all == 0 => "Unknown: hagen knows no capacity limits for these platforms.".to_owned(),
            0 => format!("No known limit breaks at {load}."),
            unknown => format!(
                "It is unknown whether the system can carry {load} the declared load. Unknown limits: \
                 {unknown} of {all}."
            ),
        },
    )
}

/// One item's problem, with its fix.
fn item_reasons(item: &ItemAnswer<'_>) -> Vec<String> {
    let needs: Vec<_> = item.figures().flat_map(Figure::unmet_needs).collect();
    let because = item.serving.map(|serving| serving.because.clone());
    let mut reasons =
        Vec::from_iter(because.filter(|because| needs.iter().all(|need| !because.starts_with(&need.reason))));
    for need in &needs {
        reasons.push(format!(
            "{}. Fix (`{}`): {}",
            need.reason,
            need.field,
            need.fix.as_deref().unwrap_or_default()
        ));
    }
    let endless = item
        .loss()
        .and_then(Figure::main_cause)
        .filter(|step| step.time.bound == Bound::Unbounded);
    reasons.extend(
        endless
            .filter(|step| !step.has_lost_need())
            .map(|step| step.what.clone()),
    );
    for (target_name, figure) in [("RTO", item.outage()), ("RPO", item.loss())] {
        let Some(figure) = figure.filter(|figure| figure.derivation.time.bound != Bound::Unbounded) else {
            continue;
        };
        let missed = figure.target.as_ref().filter(|_| figure.verdict == Verdict::Fails);
        reasons.extend(missed.map(|it| format!("the {target_name} of {} is missed (`{}`)", it.seconds, it.source)));
        reasons.extend(
            figure
                .condition
                .as_ref()
                .map(|condition| format!("the RPO is met only {condition}")),
        );
        let mut missing = figure.missing_fields();
        missing.retain(|field| figure.is_open() && needs.iter().all(|need| need.field != *field));
        reasons.extend(missing.iter().map(|field| format!("`{field}` is not set")));
    }
    reasons
}

/// Each reason once, with its items.
fn describe_reasons(items: &[ItemAnswer<'_>]) -> Vec<String> {
    let mut groups: BTreeMap<String, (usize, BTreeSet<String>)> = BTreeMap::new();
    for item in items {
        for reason in item_reasons(item) {
            let position = groups.len();
            groups
                .entry(reason)
                .or_insert((position, BTreeSet::new()))
                .1
                .insert(item.label.clone());
        }
    }
    let mut groups = Vec::from_iter(groups);
    groups.sort_by_key(|(_, (position, _))| *position);
    groups
        .into_iter()
        .map(|(reason, (_, names))| format!("{}: {reason}.", join_truncated(names)))
        .collect()
}

fn describe_caveats(answer: &WhatIf) -> Vec<String> {
    let figures = || answer.rows.iter().flat_map(Row::figures).map(|(_, figure)| figure);
    let needs = figures().flat_map(|figure| figure.derivation.requirements());
    let assumed: BTreeSet<_> = needs
        .filter(|need| need.status == RequirementStatus::Assumed)
        .map(|need| &need.reason)
        .collect();
    let faults: BTreeSet<_> = answer.rows.iter().map(|row| (&row.of, &row.fault)).collect();
    let notes = [
        (
            faults.len() > 1,
            "Each outage and data loss is computed for one failure at a time. Together, the failures can do more harm.",
        ),
        (
            figures().any(|figure| !figure.guesses.is_empty() || !figure.vendor_typical.is_empty()),
            "Some values are based on estimates or on typical times. `--explain SCENARIO` shows them.",
        ),
    ];
    let notes = notes
        .into_iter()
        .filter(|(applies, _)| *applies)
        .map(|(_, note)| note.to_owned());
    notes
        .chain(assumed.into_iter().map(|reason| format!("Assumed: {reason}.")))
        .collect()
}
