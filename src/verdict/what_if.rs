//! Answers `--lose` and `--load` from the effects that the table has for the same fault.

use super::judge::{case_rows, with_system};
use super::model::{Figure, Row, Verdict, WhatIf};
use super::references::find_unread_references;
use crate::assess::derivation::Actor;
use crate::assess::scenarios::{ChosenCase, Impact, System, chosen_cases, overload_cases, propagate_impacts};
use crate::assess::state::{Aftermath, Interruption, Load, Loss, Serving, Survival};
use crate::assess::time::Bound;
use crate::blueprint::raw::Scenario;
use crate::blueprint::{Blueprint, ItemRef};
use crate::plan::Plan;

impl Figure {
    /// Whether it has no upper end, and no condition under which its target holds.
    pub(crate) fn is_open(&self) -> bool {
        self.derivation.time.bound != Bound::Known && self.verdict != Verdict::Holds
    }
}

impl WhatIf {
    /// Whether everything was judged, and nothing stops, breaks or misses a target.
    pub(crate) fn passes(&self) -> bool {
        let mut figures = self.rows.iter().flat_map(Row::figures);
        self.state.outcome() == Survival::Holds
            && figures.all(|(_, figure)| !figure.is_open() && figure.verdict != Verdict::Fails)
    }
}

/// The error names a loss that the blueprint does not have.
pub(crate) fn answer_what_if(blueprint: &Blueprint, losses: &[Loss], load: Option<Load>) -> Result<WhatIf, String> {
    with_system(blueprint, |system| {
        system.with_plan(|plan| {
            losses.iter().try_for_each(|loss| loss.check(plan))?;
            Ok(derive_answer(system, plan, losses, load))
        })
    })
}

fn derive_answer(system: &System<'_>, plan: &Plan<'_>, losses: &[Loss], load: Option<Load>) -> WhatIf {
    // An external service counts through its callers, which may do without it.
    let is_own = |item: &String| ItemRef::external_name(item).is_none();
    let aftermath = Aftermath::new(plan, losses);
    let mut rows = Vec::new();
    let mut judged = Vec::new();
    for ChosenCase {
        region,
        scenario,
        case,
        is_total,
    } in chosen_cases(system, &aftermath, losses)
    {
        rows.extend(case_rows(system, scenario, &case));
        let impacts = propagate_impacts(system, &case)
            .into_iter()
            .filter(|(item, _)| is_own(item));
        judged.extend(impacts.map(|(item, impact)| (region, judge_impact(system, item, &impact, is_total))));
    }
    if !losses.is_empty() {
        for unread in find_unread_references(system.blueprint, system.call_graph()) {
            judged.push((
                system.blueprint.primary(),
                Serving::new(unread.item, Survival::Unknown, unread.reason),
            ));
        }
    }
    if losses.is_empty() && load == Some(Load::DOUBLE) {
        let cases = overload_cases(system).into_iter().filter(|case| !case.is_second);
        rows.extend(cases.flat_map(|case| case_rows(system, Scenario::Overload, &case)));
    }
    rows.retain(|row| row.items.iter().all(is_own));
    WhatIf {
        state: aftermath.to_state(system.call_graph(), load, &judged),
        rows,
    }
}

/// An item stops if the controllers cannot end its outage. Inside a region, an effect may be only a worst case.
fn judge_impact(system: &System<'_>, item: String, impact: &Impact<'_>, is_total: bool) -> Serving {
    let mut serving = Serving::new(item, Survival::Holds, "it needs no manual action");
    let mut causes = Vec::from_iter(&impact.causes);
    causes.sort_by_key(|cause| std::cmp::Reverse(cause.outage().time));
    for cause in causes {
        let outage = cause.outage();
        let (stops, interruption) = if is_total || cause.effect.is_certain {
            (Survival::Fails, Interruption::Certain)
        } else {
            (Survival::MayFail, Interruption::Possible)
        };
        if outage.time.bound == Bound::Known && !outage.time.is_none() && !cause.effect.is_partial {
            serving.interruption = serving.interruption.max(interruption);
        }
        let outcome = match outage.time.bound {
            _ if outage.needs_help() => stops,
            Bound::Known => continue,
            Bound::Unknown | Bound::Unbounded => Survival::Unknown,
        };
        let need = outage
            .requirements()
            .filter(|need| need.is_unmet())
            .max_by_key(|need| need.status);
        let is_manual = outage.counted_steps().any(|step| step.by == Actor::People);
        let because = match (need, outage.counted_steps().max_by_key(|step| step.time)) {
            _ if system.switches.contains_key(cause.item) => format!("{} must be turned on manually", cause.item),
            _ if cause.item != serving.name => format!("it needs {}", cause.item),
            (Some(need), _) => need.reason.clone(),
            _ if outcome == Survival::Unknown => "its recovery time is unknown".to_owned(),
            (_, Some(step)) if step.time.bound == Bound::Unbounded || !is_manual => step.what.clone(),
            _ => "it needs a manual recovery".to_owned(),
        };
        serving.degrade_to(outcome, because);
    }
    serving
}
