//! Why a figure misses its target or has no upper end, and what to change.

use super::words;
use crate::assess::constants;
use crate::assess::derivation::Term;
use crate::assess::requirement::{Requirement, RequirementStatus};
use crate::assess::time::Bound;
use crate::diagnostics::Place;
use crate::document::{Document, Path};
use crate::verdict::model::{Change, Figure, Verdict};

/// One cause. Its text does not name the item, so that items with the same cause share it.
pub(super) struct FigureReason<'a> {
    pub item: &'a str,
    /// The cause, without a full stop.
    pub text: String,
    /// What to do about it, in full sentences.
    pub advice: Option<String>,
    /// The field that the advice changes. It is `None` if hagen has found nothing to change.
    pub at: Option<Path>,
    pub need: Option<&'a Requirement>,
}

/// The file and line of a field, or of the nearest mapping into which it belongs.
fn locate_field(document: &Document, at: &Path) -> Option<String> {
    let mut ancestors = std::iter::successors(Some(at.clone()), Path::parent);
    let written = ancestors.find(|path| !path.steps().is_empty() && document.root.locate(path).whole)?;
    let span = document.span(&Place::Key(written));
    let source = document.sources.get(span.file as usize)?;
    Some(format!("{}:{}", source.name, source.position(span.start).line))
}

fn describe_need(need: &Requirement, document: Option<&Document>) -> String {
    let place = document
        .and_then(|document| locate_field(document, &need.at))
        .map(|place| format!(", {place}"));
    let fix = need.fix.as_ref().map(|fix| format!(". Fix: {fix}"));
    format!(
        "{} (`{}`{}){}",
        need.reason,
        need.field,
        place.unwrap_or_default(),
        fix.unwrap_or_default()
    )
}

/// A need with its status, as the working of a step lists it.
pub(super) fn label_need(need: &Requirement) -> String {
    let status = match need.status {
        RequirementStatus::Met => "met",
        RequirementStatus::Assumed => "assumed",
        RequirementStatus::Unknown => "unknown",
        RequirementStatus::Lost => "lost",
    };
    format!("{status}: {} (`{}`)", need.reason, need.field)
}

impl FigureReason<'_> {
    pub(super) fn describe(&self, items: &str, document: Option<&Document>) -> String {
        match (self.need, &self.advice) {
            (Some(need), _) => format!("{items}: {}.", describe_need(need, document)),
            (None, Some(advice)) => format!("{items}: {}. {advice}", self.text),
            (None, None) => format!("{items}: {}.", self.text),
        }
    }

    /// Reasons with equal keys are reported once. The advice for a need names its item, so it is not part of the key.
    pub(super) fn likeness(&self) -> (String, Option<String>) {
        match self.need {
            Some(_) => (self.text.clone(), None),
            None => (self.text.clone(), self.advice.clone()),
        }
    }

    /// The field to change, with its file and line if there is a document.
    pub(super) fn locate(&self, document: Option<&Document>) -> Option<String> {
        let at = self.at.as_ref()?;
        match document.and_then(|document| locate_field(document, at)) {
            Some(place) => Some(format!("`{at}` ({place})")),
            None => Some(format!("`{at}`")),
        }
    }
}

/// The missing fields that no need explains and no condition stands in for, each with its step.
pub(super) fn missing_inputs(figure: &Figure) -> impl Iterator<Item = (&Term, &str)> {
    let steps = figure.derivation.counted_steps().filter(|_| figure.condition.is_none());
    let fields = steps.flat_map(|step| step.missing.iter().map(move |field| (step, field.as_str())));
    fields.filter(|(step, field)| !step.needs.iter().any(|need| need.is_unmet() && need.field == *field))
}

/// The request for some fields. Constants go by their keys, which are shorter.
pub(super) fn describe_missing<'a>(fields: impl Iterator<Item = &'a str>) -> Option<String> {
    let mut named = Vec::new();
    let mut keys = Vec::new();
    for field in words::unique(fields) {
        match constants::override_key(field) {
            Some(key) => keys.push(format!("`{key}`")),
            None => named.push(format!("`{field}`")),
        }
    }
    let mut parts = Vec::from_iter((!named.is_empty()).then(|| words::list_items(&named)));
    parts.extend(
        (!keys.is_empty()).then(|| format!("a time under `assessment.constants` for {}", words::list_items(&keys))),
    );
    (!parts.is_empty()).then(|| format!("To complete the calculation, set {}.", parts.join(", and ")))
}

fn describe_remediations(figure: &Figure) -> String {
    let Some(remediations) = &figure.remediations else {
        return "`--solve` searches for a fix.".to_owned();
    };
    let setting = |change: &Change| format!("Setting `{}: {}`", change.field, change.value);
    let smallest = remediations.smallest.as_ref().map_or_else(
        || "hagen found no single change that is enough.".to_owned(),
        |change| format!("{} {}.", setting(change), change.describe_effect()),
    );
    match remediations
        .gains_most
        .as_ref()
        .filter(|change| remediations.smallest.as_ref() != Some(*change))
    {
        Some(change) if change.time.bound == Bound::Unknown => {
            let open = "but another step still has no known duration";
            format!("{smallest} {} helps most, {open}.", setting(change))
        }
        Some(change) => format!("{smallest} {} helps most (result: {}).", setting(change), change.time),
        None => smallest,
    }
}

/// The field of the change that [`describe_remediations`] names first.
fn remediated_field(figure: &Figure) -> Option<Path> {
    let remediations = figure.remediations.as_ref()?;
    let change = remediations.smallest.as_ref().or(remediations.gains_most.as_ref())?;
    change.field.parse().ok()
}

/// The step that takes too long or has no limit, although it has all that it needs.
pub(super) fn time_reason(figure: &Figure) -> Option<FigureReason<'_>> {
    let fails = figure.verdict == Verdict::Fails;
    let mut advice = Vec::new();
    let mut constant = None;
    let (step, text) = if figure.derivation.time.bound == Bound::Unbounded {
        let is_open = |step: &&Term| step.time.bound == Bound::Unbounded && !step.has_lost_need();
        let step = figure.derivation.counted_steps().find(is_open)?;
        let mut fields = step.inputs.iter().map(|input| &input.field);
        if let Some(field) = fields.find(|field| constants::override_key(field).is_some()) {
            constant = field.parse().ok();
            advice.push(format!(
                "This step has no time limit; if you know its longest duration, set it in `{field}`."
            ));
        }
        (step, step.what.clone())
    } else {
        let step = figure.main_cause().filter(|_| fails)?;
        let text = if step.is_never_zero {
            format!("{}, and the objective leaves no time for this step", step.what)
        } else {
            format!("the longest step takes up to {}: {}", step.time.worst, step.what)
        };
        (step, text)
    };

    let mut at = remediated_field(figure).or(constant);
    // A shorter time does not help while a step lacks something that it needs.
    if fails && !figure.derivation.counted_steps().any(Term::has_lost_need) {
        let smallest = figure.remediations.as_ref().and_then(|found| found.smallest.as_ref());
        let is_main_cause = figure.main_cause().is_some_and(|cause| cause.item == step.item);
        if let Some(preferred) = figure.preferred_advice(smallest).filter(|_| is_main_cause) {
            advice.push(words::capitalize(&preferred.fix) + ".");
            at = preferred.field.parse().ok();
        } else if let Some(fix) = step.outside_fix.as_ref().filter(|_| smallest.is_none()) {
            advice.push(words::capitalize(fix) + ".");
            at = step.inputs.first().and_then(|input| input.field.parse().ok());
        } else {
            advice.push(describe_remediations(figure));
        }
    }
    Some(FigureReason {
        item: &step.item,
        text,
        advice: (!advice.is_empty()).then(|| advice.join(" ")),
        at,
        need: None,
    })
}

/// The needs with one status.
pub(super) fn need_reasons(figure: &Figure, status: RequirementStatus) -> impl Iterator<Item = FigureReason<'_>> {
    figure.derivation.counted_steps().flat_map(move |step| {
        let needs = step.needs.iter().filter(move |need| need.status == status);
        needs.map(|need| FigureReason {
            item: &step.item,
            text: need.reason.clone(),
            advice: need.fix.as_ref().map(|fix| words::capitalize(fix) + "."),
            at: Some(need.at.clone()),
            need: Some(need),
        })
    })
}

/// The condition and the vendors' typical times on which a target holds.
pub(super) fn caveat_reasons(figure: &Figure) -> impl Iterator<Item = FigureReason<'_>> {
    figure
        .derivation
        .counted_steps()
        .filter(|_| figure.verdict == Verdict::Holds)
        .filter_map(|step| {
            let text = match &figure.condition {
                Some(condition) if step.missing.contains(&condition.field) => format!(
                    "the RPO is met only {condition}. The alert {} pages before the lag gets that high, but \
                     nothing limits the lag. Measure it and set `{}`",
                    condition.alert, condition.field
                ),
                _ if step.is_vendor_typical => format!(
                    "{} is only the provider's typical time (step: {}). An incident may last much longer",
                    step.time.worst, step.what
                ),
                _ => return None,
            };
            Some(FigureReason {
                item: &step.item,
                text,
                advice: None,
                at: None,
                need: None,
            })
        })
}

/// The reasons that decide the verdict of a figure. A doubt does not decide it if there is a certain cause.
pub(super) fn deciding_reasons(figure: &Figure) -> Vec<FigureReason<'_>> {
    let mut reasons = Vec::from_iter(need_reasons(figure, RequirementStatus::Lost));
    reasons.extend(time_reason(figure));
    if !reasons.is_empty() {
        return reasons;
    }

    reasons.extend(need_reasons(figure, RequirementStatus::Unknown));
    if let Some((step, field)) = missing_inputs(figure).next() {
        reasons.push(FigureReason {
            item: &step.item,
            text: format!("a step has no known duration ({})", step.what),
            advice: describe_missing(missing_inputs(figure).map(|(_, field)| field)),
            at: field.parse().ok(),
            need: None,
        });
    }
    reasons
}

/// All reasons of one figure, the gravest first.
pub(super) fn explain_figure(figure: &Figure, document: Option<&Document>) -> Vec<String> {
    let reasons = need_reasons(figure, RequirementStatus::Lost)
        .chain(time_reason(figure))
        .chain(need_reasons(figure, RequirementStatus::Unknown))
        .chain(caveat_reasons(figure));
    let missing = describe_missing(missing_inputs(figure).map(|(_, field)| field));
    words::unique(
        reasons
            .map(|reason| reason.describe(reason.item, document))
            .chain(missing),
    )
}
