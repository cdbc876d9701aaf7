//! Reports a change to hand-written manifests: the verdict, and the parts that all formats share.

mod formats;
mod regressions;

use super::gate::first_names;
use crate::diff::consequences::sort_worst_first;
use crate::diff::handwritten::sides::UncomparedFile;
use crate::diff::regression::ObjectiveComparison;
use crate::diff::{ChangeKind, Comparison, Difference, ManifestLine, Risk, RiskRating};

/// A masked comparison of hand-written manifests, with the gates that were asked for.
pub(crate) struct ManifestReport {
    pub comparison: Comparison,
    /// Sorted by file. A file can have several causes.
    pub uncompared: Vec<UncomparedFile>,
    /// A sentence for each file or build that the change makes unreadable.
    pub broken: Vec<String>,
    /// The named paths that have no manifest on either side.
    pub empty_paths: Vec<String>,
    pub max: Option<Risk>,
    pub requires_coverage: bool,
    /// `None` without `--fail-on-regression`.
    pub objectives: Option<ObjectiveComparison>,
}

impl ManifestReport {
    /// Without a gate, every difference fails.
    pub(crate) fn fails(&self) -> bool {
        !self.objections().is_empty() || !self.is_gated() && !self.differences().is_empty()
    }

    const fn is_gated(&self) -> bool {
        self.max.is_some() || self.objectives.is_some()
    }

    fn differences(&self) -> &[Difference] {
        &self.comparison.differences
    }

    fn stops(&self, difference: &Difference) -> bool {
        self.max.is_some_and(|max| difference.exceeds(max))
    }

    fn rows(&self) -> Vec<&Difference> {
        let mut rows = Vec::from_iter(self.differences());
        sort_worst_first(&mut rows, self.max.unwrap_or(Risk::RollingRestart));
        rows
    }

    /// Quotes the worst change with its object, field and line, if it is above this risk.
    fn quote_worst(&self, max: Risk) -> Option<String> {
        let mut rows = Vec::from_iter(self.differences());
        sort_worst_first(&mut rows, max);
        let worst = rows.first()?;
        let change = worst.worst_change(max)?;
        let why = &change.graded.why;

        let mut place = format!("`{}`{}", worst.subject, environment_suffix(worst));
        if !change.at.is_empty() && !why.contains(&format!("`{}", change.at)) {
            place += &format!(", `{}`", change.at);
        }
        let ManifestLine { file, line } = &worst.line;
        if *line > 0 {
            place += &format!(" at `{file}:{line}`");
        }
        Some(format!("{place} ({}): {why}", describe_risk(worst)))
    }

    /// The first objection of each kind.
    fn objections(&self) -> Vec<String> {
        let mut all = Vec::from_iter(self.broken.first().cloned());
        all.extend(self.max.and_then(|max| self.quote_worst(max)));
        all.extend(self.describe_regressions(1).next());
        if self.requires_coverage && !self.coverage_suffix().is_empty() {
            all.push("`--require-coverage` is set".to_owned());
        }
        all
    }

    /// The first line, up to its [`Self::coverage_suffix`]. `examples/ci/scripts/judge` reads the words before
    /// the colon.
    fn verdict(&self) -> String {
        let objections = self.objections();
        if !objections.is_empty() {
            return format!("do not merge: {}", objections.join("; "));
        }

        let danger = self.quote_worst(Risk::RollingRestart);
        if !self.is_gated() {
            return danger.unwrap_or_else(|| self.count_changes());
        }
        if self.differences().is_empty() {
            return format!("may merge: {}", self.count_changes());
        }

        let mut reasons = vec![match self.max {
            Some(max) => format!("no risk is above {}", max.name()),
            None => "risks are not gated".to_owned(),
        }];
        reasons.extend(danger.map(|quote| format!("the worst change is {quote}")));
        if self
            .differences()
            .iter()
            .flat_map(open_ratings)
            .any(RiskRating::is_accepted)
        {
            reasons.push("the unrated changes are accepted".to_owned());
        }
        if self
            .objectives
            .as_ref()
            .is_some_and(|it| it.has_results && it.gaps.is_empty())
        {
            reasons.push("no objective regresses".to_owned());
        }
        format!("may merge: {}", reasons.join("; "))
    }

    /// The end of the first line, which says what was not compared. Empty if everything was.
    fn coverage_suffix(&self) -> String {
        let mut suffix = String::new();
        if !self.empty_paths.is_empty() {
            let paths = self.empty_paths.iter().cloned().collect();
            suffix += &format!("; git tracks no Kubernetes manifest in {}", first_names(&paths, 1));
        }
        if let Some(objectives) = self.objectives.as_ref().filter(|it| !it.gaps.is_empty()) {
            suffix += if objectives.has_results {
                "; some objectives were not compared"
            } else {
                "; no objectives were compared"
            };
        }

        match self.uncompared.chunk_by(|a, b| a.file == b.file).count() {
            0 => suffix,
            1 => suffix + "; 1 changed file was not compared",
            count => format!("{suffix}; {count} changed files were not compared"),
        }
    }

    fn count_changes(&self) -> String {
        let all = self.differences();
        if all.is_empty() {
            let is_complete = self.broken.is_empty() && self.coverage_suffix().is_empty();
            let objects = if is_complete { "object" } else { "compared object" };
            return format!("no {objects} changes");
        }

        let mut parts = Vec::new();
        for word in ["removed", "renamed", "changed", "added"] {
            let count = all.iter().filter(|it| describe_kind(it) == word).count();
            parts.extend((count > 0).then(|| format!("{count} {word}")));
        }
        parts.join(", ")
    }

    fn summary_line(&self) -> String {
        let mut line = format!("{}; {} unchanged", self.count_changes(), self.comparison.same);
        let above = self.differences().iter().filter(|it| self.stops(it)).count();
        if let Some(max) = self.max.filter(|_| above > 0) {
            line += &format!("; {above} above {}", max.name());
        }
        line
    }

    fn describe_regressions(&self, names: usize) -> impl Iterator<Item = String> {
        self.objectives
            .iter()
            .flat_map(move |it| regressions::describe_all(&it.regressions, names))
    }

    /// What was not compared, apart from changed files.
    fn unknowns(&self) -> Vec<String> {
        let describe = |path| format!("git tracks no Kubernetes manifest in `{path}`, before or after the change");
        let mut all = Vec::from_iter(self.empty_paths.iter().map(describe));
        all.extend(self.objectives.iter().flat_map(|it| it.gaps.clone()));
        all.extend_from_slice(&self.comparison.unknown);
        all
    }

    pub(crate) fn notes(&self) -> Vec<String> {
        [self.unknowns(), self.comparison.notes.clone()].concat()
    }
}

/// The unrated changes that are not routine.
fn open_ratings(difference: &Difference) -> impl Iterator<Item = &RiskRating> {
    let ratings = difference.changes.iter().map(|change| &change.graded);
    ratings.filter(|rating| !rating.is_rated() && rating.risk == Risk::DataLoss)
}

/// Tells a routine change without a rule from an unrated change that stops the merge.
fn describe_risk(difference: &Difference) -> String {
    let known = difference.rated_risk();
    if open_ratings(difference).next().is_none() {
        let risk = difference.risk();
        let doubt = if known == Some(risk) { "" } else { ", assumed" };
        return format!("{}{doubt}", risk.name());
    }

    let known = known
        .filter(|risk| *risk > Risk::None)
        .map(|risk| format!("{}, partly ", risk.name()));
    let state = if open_ratings(difference).all(RiskRating::is_accepted) {
        "accepted"
    } else {
        "needs review"
    };
    format!("{}not rated, {state}", known.unwrap_or_default())
}

const fn describe_kind(difference: &Difference) -> &'static str {
    if difference.moved_from.is_some() {
        return "renamed";
    }
    match difference.what {
        ChangeKind::Missing | ChangeKind::Foreign(_) => "added",
        ChangeKind::Left => "removed",
        ChangeKind::Changed => "changed",
    }
}

fn environment_suffix(difference: &Difference) -> String {
    let name = difference.region.as_ref();
    name.map(|name| format!(" in {name}")).unwrap_or_default()
}
