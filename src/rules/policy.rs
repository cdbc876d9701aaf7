//! Applies rule levels and waivers to findings, records who set each level, and decides whether the check fails.

use std::collections::BTreeMap;

pub(crate) use super::rego_ids::OWN;
pub(crate) use super::rego_ids::is_rego;
use super::{Group, find, waiver};
use crate::blueprint::Blueprint;
use crate::blueprint::raw::{Policy, PolicyLevel};
use crate::diagnostics::{Diagnostic, Level, Place, limit, nearest, registry};
use crate::document::{Document, Path};
use crate::path;

/// The policy options from the command line.
#[derive(Debug, Clone, Default)]
pub(crate) struct Flags {
    /// The lowest level that fails; the blueprint's `policy.failOn` when it is not given.
    pub fail_on: Option<PolicyLevel>,
    /// Levels by rule id or group; the last one counts.
    pub levels: Vec<(String, PolicyLevel)>,
    /// The date to check waivers against, as `2027-06-30`.
    pub today: String,
    /// The ids of the rules in Rego that were given; `None` when there were none to run, so that nothing is known of
    /// them.
    pub own: Option<Vec<String>>,
}

/// The result of applying a policy.
#[derive(Debug, Clone)]
pub(crate) struct Verdict {
    /// The findings that are reported, with their levels; the waived ones among them.
    pub findings: Vec<Diagnostic>,
    /// Diagnostics for unused waivers, which another environment may still need.
    pub unused: Vec<Diagnostic>,
}

impl From<PolicyLevel> for Option<Level> {
    fn from(level: PolicyLevel) -> Self {
        match level {
            PolicyLevel::Off => None,
            PolicyLevel::Info => Some(Level::Info),
            PolicyLevel::Warning => Some(Level::Warning),
            PolicyLevel::Error => Some(Level::Error),
        }
    }
}

/// Validation warnings about output that lacks its database, or can expose or overwrite data as soon as it is applied.
/// A pipeline may never run `check`, so they are errors of `validate` and `render` too. Loading leaves them warnings,
/// because they must not stop a recovery or an assessment.
const RENDER_ERRORS: [&str; 5] = ["BP285", "BP288", "BP289", "BP710", "BP761"];

/// Validation warnings and gaps in coverage that only `check` raises to errors.
const CHECK_ERRORS: [&str; 6] = ["BP479", "BP590", "BP591", "BP592", "BP593", "BP594"];

pub(crate) fn stops_render(id: &str) -> bool {
    RENDER_ERRORS.contains(&id)
}

/// Whether a finding is an error by default, but can be waived or lowered.
fn is_waivable_error(finding: &Diagnostic) -> bool {
    stops_render(&finding.id) || CHECK_ERRORS.contains(&finding.id.as_ref())
}

/// Whether a finding means that the blueprint cannot be used: no waiver or rule level changes that.
pub(crate) fn is_fixed(finding: &Diagnostic) -> bool {
    finding.level == Level::Error && registry::find(&finding.id).is_some() && !is_waivable_error(finding)
}

/// The impact of a finding, worst first. Orders the findings within a level.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Cost {
    /// The file or blueprint is rejected.
    Refused,
    /// Data loss.
    Data,
    /// Failed requests.
    Answers,
    /// Slower detection or recovery.
    Time,
}

/// Estimates a finding's impact from its rule's family.
pub(crate) fn cost(finding: &Diagnostic) -> Cost {
    if is_fixed(finding) {
        return Cost::Refused;
    }
    match find(&finding.id).map(|rule| rule.group) {
        Some(Group::Postgres | Group::Backup | Group::Redis) => Cost::Data,
        Some(Group::Alerts | Group::Targets | Group::Runbooks) => Cost::Time,
        Some(Group::Kubernetes | Group::Dns | Group::Edge | Group::Resilience) | None => Cost::Answers,
    }
}

/// The ids of findings that no longer exist. Stored waivers and levels may still name them.
pub(crate) const RETIRED_IDS: [&str; 6] = ["BP193", "PG114", "PG194", "RD013", "RD152", "TG103"];

/// Whether a name is that of something whose level can be set: a rule, a group, or a check that only warns.
fn is_known(name: &str) -> bool {
    RETIRED_IDS.contains(&name)
        || find(name).is_some_and(|rule| rule.id.eq_ignore_ascii_case(name))
        || Group::ALL.iter().any(|group| group.name() == name)
        || name == SECURITY
        || is_rego(name)
        || registry::find(name).is_some()
}

/// The group of security rules from all families.
pub(crate) const SECURITY: &str = "security";

/// Whether a name is a Rego rule's id or one of its parent packages.
fn matches_rego_id(name: &str, id: &str) -> bool {
    is_rego(name)
        && id
            .strip_prefix(name)
            .is_some_and(|rest| rest.is_empty() || rest.starts_with('.'))
}

/// The nearest name to one that is not known, as a fix.
fn suggest_name(name: &str) -> String {
    let ids = super::all()
        .map(|rule| rule.id)
        .chain(registry::checks().map(|check| check.id));
    let groups = Group::ALL.iter().map(|group| group.name()).chain([SECURITY]);
    match nearest(name, ids.chain(groups)) {
        Some(near) => format!("did you mean `{near}`? `hagen rules` lists them all"),
        None => "`hagen rules` lists them all".to_owned(),
    }
}

/// Returns a message and a hint if a level flag names an unknown rule or group.
pub(crate) fn unknown(flags: &Flags) -> Option<(String, String)> {
    if let Some((name, _)) = flags.levels.iter().find(|(name, _)| !is_known(name)) {
        return Some((
            format!("there is no rule or group `{}`", name.escape_debug()),
            suggest_name(name),
        ));
    }
    // A rule in Rego is only known where it is given.
    let own = flags.own.as_ref()?;
    let absent = |name: &str| is_rego(name) && name != OWN && !own.iter().any(|id| matches_rego_id(name, id));
    let (name, _) = flags.levels.iter().find(|(name, _)| absent(name))?;
    let message = format!("the policies have no rule or package `{}`", name.escape_debug());
    Some((message, format!("they have: {}", own.join(", "))))
}

/// Returns an error if `name` is not a rule or group.
pub(crate) fn misnamed(place: Place, name: &str) -> Option<Diagnostic> {
    let title = format!("there is no rule or group `{}`", name.escape_debug());
    (!is_known(name)).then(|| Diagnostic::error("BP171", place, title).fix(suggest_name(name)))
}

/// Reports unknown rule names and invalid dates in a blueprint's policy.
pub(crate) fn problems(blueprint: &Blueprint) -> Vec<Diagnostic> {
    let policy = &blueprint.spec.policy;
    let mut problems = Vec::new();
    let mut name = |place: Place, name: &str| {
        if !limit::is_exceeded(&problems) {
            problems.extend(misnamed(place, name));
        }
    };
    for level in policy.levels.keys() {
        name(Place::Key(path!["policy", "levels", level]), level);
    }
    for (index, waiver) in policy.waive.iter().enumerate() {
        name(
            Place::Value(path!["policy", "waive"].index(index).key("rule")),
            &waiver.rule,
        );
    }
    let tolerated = policy.render_despite.iter().enumerate();
    for (index, id) in tolerated.filter(|(_, id)| !stops_render(id)) {
        let place = Place::Value(path!["policy", "renderDespite"].index(index));
        let title = format!("`renderDespite` cannot list `{}`", id.escape_debug());
        problems
            .push(Diagnostic::error("BP171", place, title).fix(format!("use one of: {}", RENDER_ERRORS.join(", "))));
    }
    for (index, written) in policy.waive.iter().enumerate() {
        if !waiver::is_date(&written.until) {
            problems.push(
                Diagnostic::error(
                    "BP172",
                    Place::Value(path!["policy", "waive"].index(index).key("until")),
                    format!("`{}` is not a valid date", written.until.escape_debug()),
                )
                .fix("set it to the last day on which the waiver applies: `2027-06-30`"),
            );
        }
    }
    problems
}

/// Ranks the names that match a rule: an id beats a group, a group beats `security`, and the longer Rego name wins.
pub(crate) fn precision(name: &str) -> impl Ord + use<> {
    (
        name != SECURITY,
        Group::ALL.iter().all(|group| group.name() != name),
        name.len(),
    )
}

/// Attributes a level set by the flag `name` to `place`, where that flag was configured.
pub(crate) fn credit(finding: &mut Diagnostic, name: &str, place: &str) {
    finding.decided = finding
        .decided
        .take()
        .map(|explanation| explanation.replace(&format_level_flag(name, finding.level), place));
}

fn format_level_flag(name: &str, level: Level) -> String {
    format!("`--level {name}={}`", level.name())
}

/// Whether a name is the id, the group or a Rego package of a finding's rule.
pub(crate) fn names_finding(name: &str, finding: &Diagnostic) -> bool {
    name.eq_ignore_ascii_case(&finding.id)
        || matches_rego_id(name, &finding.id)
        || find(&finding.id).is_some_and(|rule| rule.group.name() == name || (rule.security && name == SECURITY))
}

enum LevelSource<'a> {
    Blueprint(&'a str),
    Flag(&'a str),
}

/// Returns a finding's configured level and its source. The last matching flag wins, then the blueprint's most specific
/// name.
fn configured_level<'a>(
    finding: &Diagnostic,
    levels: &'a BTreeMap<String, PolicyLevel>,
    flags: &'a Flags,
) -> Option<(PolicyLevel, LevelSource<'a>)> {
    let applies = |name: &str| names_finding(name, finding);
    let written = levels.iter().filter(|(name, _)| applies(name));
    let written = written.max_by_key(|(name, _)| precision(name));
    let flag = flags.levels.iter().rev().find(|(name, _)| applies(name));
    match (flag, written) {
        (Some((name, level)), _) => Some((*level, LevelSource::Flag(name))),
        (None, Some((name, level))) => Some((*level, LevelSource::Blueprint(name))),
        (None, None) => None,
    }
}

/// Whether the policy or a flag sets the level of a finding, even if it is the default level.
pub(crate) fn sets_level(policy: &Policy, flags: &Flags, finding: &Diagnostic) -> bool {
    configured_level(finding, &policy.levels, flags).is_some()
}

/// The same for all findings of a rule.
pub(super) fn configures(rule: &super::Rule, policy: &Policy, flags: &Flags) -> bool {
    sets_level(policy, flags, &rule.finding(Place::Value(Path::root()), ""))
}

/// Whether a rule's findings are errors, by default or by a configured level.
pub(super) fn is_error(rule: &super::Rule, policy: &Policy, flags: &Flags) -> bool {
    let finding = rule.finding(Place::Value(Path::root()), "");
    let configured = configured_level(&finding, &policy.levels, flags);
    configured.map_or(rule.level == Level::Error, |(level, _)| level == PolicyLevel::Error)
}

/// The findings with their configured levels; without those that are turned off.
pub(crate) fn leveled(
    policy: &Policy,
    document: &Document,
    flags: &Flags,
    found: impl IntoIterator<Item = Diagnostic>,
) -> Vec<Diagnostic> {
    let levels = &policy.levels;
    let mut findings = Vec::new();
    for mut finding in found {
        if is_waivable_error(&finding) {
            finding.level = Level::Error;
        }
        if !is_fixed(&finding)
            && let Some((level, by)) = configured_level(&finding, levels, flags)
        {
            let Some(level) = Option::<Level>::from(level) else {
                continue;
            };
            if level != finding.level {
                let source = match by {
                    LevelSource::Flag(name) => format_level_flag(name, level),
                    LevelSource::Blueprint(name) => place(document, &path!["policy", "levels", name]),
                };
                finding.decided = Some(format!(
                    "{} by {source}; {} by default",
                    level.name(),
                    finding.level.name()
                ));
                finding.level = level;
            }
        }
        findings.push(finding);
    }
    findings
}

/// Applies the configured levels and waivers.
pub(crate) fn apply(policy: &Policy, document: &Document, flags: &Flags, found: Vec<Diagnostic>) -> Verdict {
    apply_with_levels(policy, document, flags, found, |found| {
        leveled(policy, document, flags, found)
    })
}

/// Applies the waivers, and the levels that a function sets.
pub(crate) fn apply_with_levels(
    policy: &Policy,
    document: &Document,
    flags: &Flags,
    found: Vec<Diagnostic>,
    set_levels: impl Fn(Vec<Diagnostic>) -> Vec<Diagnostic>,
) -> Verdict {
    let mut findings = set_levels(found);
    let (mut waivers, broken) = waiver::all(policy, document);
    // Whether a rule that did not run would have found something is not known.
    waivers.retain(|waiver| flags.own.is_some() || !is_rego(waiver.rule()));
    let outcome = waiver::apply(&mut waivers, document, &flags.today, is_fixed, &mut findings);
    findings.extend(set_levels(broken.into_iter().chain(outcome.ended).collect()));
    Verdict {
        findings,
        unused: outcome.unused,
    }
}

/// Gives the problems that stop a render their level under the blueprint's own policy, and removes those that a waiver
/// covers on `today`. Other problems stay as they are.
pub(crate) fn raise_render_errors(policy: &Policy, document: &Document, today: &str, problems: &mut Vec<Diagnostic>) {
    let is_tolerated = |id: &str| policy.render_despite.iter().any(|listed| listed == id);
    let found =
        Vec::from_iter(problems.extract_if(.., |problem| stops_render(&problem.id) && !is_tolerated(&problem.id)));
    if found.is_empty() {
        return;
    }

    let mut findings = leveled(policy, document, &Flags::default(), found);
    // Malformed and unused waivers are left to `check`, which knows all the findings that they may be meant for.
    let (mut waivers, _) = waiver::all(policy, document);
    let outcome = waiver::apply(&mut waivers, document, today, is_fixed, &mut findings);
    problems.extend(findings.into_iter().filter(Diagnostic::counts));
    problems.extend(outcome.ended);
}

/// Whether one of the findings fails the check.
pub(crate) fn fails(policy: &Policy, flags: &Flags, findings: &[Diagnostic]) -> bool {
    let fail_on = flags.fail_on.unwrap_or(policy.fail_on);
    findings
        .iter()
        .any(|finding| finding.counts() && (is_fixed(finding) || reaches(finding.level, fail_on)))
}

/// Whether a level is at or above the one that fails.
pub(crate) const fn reaches(level: Level, fail_on: PolicyLevel) -> bool {
    match fail_on {
        PolicyLevel::Off => false,
        PolicyLevel::Info => true,
        PolicyLevel::Warning => matches!(level, Level::Error | Level::Warning),
        PolicyLevel::Error => matches!(level, Level::Error),
    }
}

/// Formats a field with its location: `policy.levels.PG007 (blueprint.yaml:310)`.
pub(crate) fn place(document: &Document, path: &Path) -> String {
    let span = document.span(&Place::Key(path.clone()));
    document.sources.get(span.file as usize).map_or_else(
        || format!("`{path}`"),
        |source| format!("`{path}` ({}:{})", source.name, source.position(span.start).line),
    )
}
