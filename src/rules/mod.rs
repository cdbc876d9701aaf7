//! Rules that find valid but harmful configuration. Each has its own file in its family's directory.
//!
//! A rule sees the resolved blueprint, or hand-written or rendered files. It uses no clock or I/O. `policy` applies
//! configured levels and waivers afterwards.

pub(crate) mod about;
mod adopted;
pub(crate) mod baseline;
pub mod elsewhere;
mod evidence;
pub(crate) mod level;
mod measure;
mod merged_clusters;
pub(crate) mod policy;
pub(crate) mod refusals;
mod rego_ids;
pub mod rendered;
pub(crate) mod revision;
mod rule;
mod snapshot_advice;
mod spelling;
mod stores;
mod view;
pub(crate) mod waiver;

mod alerts;
mod backup;
mod dns;
mod edge;
mod kubernetes;
mod postgres;
mod redis;
mod resilience;
mod runbooks;
mod targets;

pub(crate) use kubernetes::report_undefined_variable;
pub use rule::{Check, Group, HEADINGS, Rule};
pub(crate) use view::View;

use std::collections::HashMap;

use rayon::prelude::*;

use crate::blueprint::Blueprint;
use crate::diagnostics::{Diagnostic, Level};
use crate::document::Document;
use crate::scan::FileSet;
use crate::verdict::Assessed;
use crate::verdict::model::{Figure, Verdict};

/// The rules of a family, by id.
const fn rules_in_group(group: Group) -> &'static [&'static Rule] {
    match group {
        Group::Kubernetes => kubernetes::RULES,
        Group::Postgres => postgres::RULES,
        Group::Backup => backup::RULES,
        Group::Redis => redis::RULES,
        Group::Dns => dns::RULES,
        Group::Edge => edge::RULES,
        Group::Resilience => resilience::RULES,
        Group::Alerts => alerts::RULES,
        Group::Targets => targets::RULES,
        Group::Runbooks => runbooks::RULES,
    }
}

/// All rules, by family and id.
pub fn all() -> impl Iterator<Item = &'static Rule> {
    Group::ALL
        .into_iter()
        .flat_map(|group| rules_in_group(group).iter().copied())
}

/// Finds a rule by name or by case-insensitive id.
pub fn find(id: &str) -> Option<&'static Rule> {
    all().find(|rule| rule.id.eq_ignore_ascii_case(id) || rule.name == id)
}

/// Checks a blueprint and returns the findings in rule order.
pub fn check(blueprint: &Blueprint) -> Vec<Diagnostic> {
    check_assessed(&Assessed::new(blueprint)).findings
}

const INCOMPLETE_SOURCES: &str = "the blueprint may lack a backup, a node or a setting of the imported system";

pub(crate) struct BlueprintFindings {
    pub findings: Vec<Diagnostic>,
    /// The findings that are not reported, such as advice that does not fit a workload. Their waivers still count as
    /// used.
    pub withheld: Vec<Diagnostic>,
}

impl BlueprintFindings {
    /// Finds the missed objectives again for the rules that are errors, leaving out the accepted risks. Only another
    /// error may stand in for such a miss: a warning about its cause would let the check pass although nobody has
    /// decided to live with the miss.
    pub(crate) fn enforce_objectives(&mut self, assessed: &Assessed<'_>, document: &Document, flags: &policy::Flags) {
        let blueprint = assessed.plan.blueprint;
        let policy = &blueprint.spec.policy;
        let mut enforced = targets::MISS_RULES.to_vec();
        enforced.retain(|rule| policy::is_error(rule, policy, flags));
        let has_miss = assessed.assessment().figures().any(|it| it.verdict == Verdict::Fails);
        if enforced.is_empty() || !has_miss {
            return;
        }

        let is_enforced = |finding: &Diagnostic| enforced.iter().any(|rule| finding.id == rule.id);
        // The waivers of a finding that is replaced still count as used.
        self.withheld
            .extend(self.findings.extract_if(.., |finding| is_enforced(finding)));
        let others = policy::leveled(policy, document, flags, self.findings.clone());
        let errors = others.iter().filter(|finding| finding.level == Level::Error);
        let assessment = assessed.with_accepted_risks(&flags.today);

        // A configured level also applies to a finding in doubt.
        let is_configured = enforced.iter().all(|rule| policy::configures(rule, policy, flags));
        let is_in_doubt = |figure: &Figure| !is_configured && targets::rests_on_import(blueprint, figure);
        let mut misses = targets::open_misses(blueprint, assessment.clone(), |it| !is_in_doubt(it), errors);
        for doubtful in targets::open_misses(blueprint, assessment, is_in_doubt, self.findings.iter()) {
            if misses.iter().all(|certain| certain.key() != doubtful.key()) {
                misses.push(stores::doubted(doubtful, INCOMPLETE_SOURCES));
            }
        }
        self.findings.extend(misses.into_iter().filter(is_enforced));
    }
}

/// The same on the plan that the renderers read. The verdicts are judged last, because they leave out what the other
/// rules report.
pub(crate) fn check_assessed(assessed: &Assessed<'_>) -> BlueprintFindings {
    let blueprint = assessed.plan.blueprint;
    let rules: Vec<&Rule> = all().collect();
    let mut found: Vec<Vec<Diagnostic>> = rules
        .par_iter()
        .map(|rule| {
            let mut findings = Vec::new();
            if let Some(check) = kubernetes::plan_check(rule) {
                check(&assessed.plan, &mut findings);
            } else if let Check::Blueprint(check) | Check::Both(check, _) = rule.check
                && !targets::is_verdict(rule)
            {
                check(blueprint, &mut findings);
            }
            findings
        })
        .collect();
    let manifests = adopted::build_manifests(&assessed.plan);
    let manifests = View::hand_written(&manifests);
    let mut withheld = Vec::new();
    for (rule, findings) in rules.iter().zip(&mut found) {
        withheld.extend(adopted::judge_manifests(rule, blueprint, &manifests, findings));
    }
    // Without these, TG101 would ask for the timeouts that RT017 does not ask for.
    let ineffective = resilience::withheld_timeouts(blueprint);
    let reported = found.iter().flatten().chain(&ineffective);
    let verdicts = targets::verdict_findings(blueprint, assessed.assessment(), reported);
    withheld.extend(resilience::withheld_findings(blueprint));
    for verdict in verdicts {
        if let Some(at) = rules.iter().position(|rule| verdict.id == rule.id) {
            found[at].push(verdict);
        }
    }
    BlueprintFindings {
        findings: found.into_iter().flatten().collect(),
        withheld,
    }
}

/// Checks each cluster's files separately and returns the findings in rule order.
pub fn check_files(files: &FileSet) -> Vec<Diagnostic> {
    run_file_checks(
        [files.clusters()],
        |files| View::hand_written(files),
        |rule| match rule.check {
            Check::Files(check) | Check::Both(_, check) => Some(check),
            Check::Blueprint(_) => None,
        },
    )
}

/// Checks rendered files, skipping the rules that also check the blueprint, which has more information.
fn check_rendered(batches: impl IntoIterator<Item = Vec<FileSet>>) -> Vec<Diagnostic> {
    run_file_checks(
        batches,
        |files| View::new(files),
        |rule| match rule.check {
            Check::Files(check) => Some(check),
            Check::Blueprint(_) | Check::Both(..) => None,
        },
    )
}

/// Checks references between objects. Rendered output is complete, so a finding there is a template bug that must be
/// fixed before anything is applied.
pub(crate) fn check_references(blueprint: &Blueprint, view: &View<'_>) -> Vec<Diagnostic> {
    let mut findings = Vec::new();
    kubernetes::check_references(blueprint, view, &mut findings);
    findings
}

/// Runs rules on clusters. A batch of clusters is freed before the next one is taken, so a caller can read them on
/// demand.
fn run_file_checks(
    batches: impl IntoIterator<Item = Vec<FileSet>>,
    view: fn(&FileSet) -> View<'_>,
    select_check: impl Fn(&Rule) -> Option<rule::FileCheckFn>,
) -> Vec<Diagnostic> {
    let checks: Vec<rule::FileCheckFn> = all().filter_map(select_check).collect();
    let mut by_rule = vec![Vec::new(); checks.len()];
    let mut count = 0;
    for clusters in batches {
        count += clusters.len();
        let views: Vec<View<'_>> = clusters.iter().map(view).collect();
        // A few rules take most of the time, so each rule is a task of its own.
        by_rule
            .par_iter_mut()
            .zip(&checks)
            .with_max_len(1)
            .for_each(|(of_rule, check)| {
                of_rule.par_extend(views.par_iter().flat_map_iter(|view| {
                    let mut findings = Vec::new();
                    check(view, &mut findings);
                    evidence::apply_common_limits(view, &mut findings);
                    findings
                }));
            });
        drop(views);
        clusters
            .into_par_iter()
            .flat_map(|cluster| cluster.files)
            .for_each(drop);
    }
    let findings = by_rule.into_iter().flatten();
    if count > 1 {
        merge_repeats(findings)
    } else {
        findings.collect()
    }
}

/// Files that clusters share were checked once per cluster. The highest level counts, whatever their order.
fn merge_repeats(findings: impl Iterator<Item = Diagnostic>) -> Vec<Diagnostic> {
    let mut merged = Vec::<Diagnostic>::new();
    let mut positions = HashMap::new();
    for found in findings {
        let key = (
            found.id.clone(),
            format!("{:?}", found.primary.place),
            found.title.clone(),
        );
        let at = *positions.entry(key).or_insert(merged.len());
        if at == merged.len() {
            merged.push(found);
        } else if found.level < merged[at].level {
            merged[at] = found;
        }
    }
    merged
}

/// Common imports for rules.
mod prelude {
    pub(super) use super::evidence::{Premise, check_with};
    pub(super) use super::level::lower;
    pub(super) use super::measure::Measured;
    pub(super) use super::rule::{Check, Group, Rule};
    pub(super) use super::view::View;
    pub(super) use crate::blueprint::Blueprint;
    pub(super) use crate::diagnostics::{Amount, NotableFault};
    pub(super) use crate::diagnostics::{Diagnostic, Level, Place};
    pub(super) use crate::path;
    pub(super) use crate::scan::{FileSet, Kind};
}
