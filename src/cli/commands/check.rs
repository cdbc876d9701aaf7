//! `hagen check`: the gate before a merge. Reports the problems of `validate`, then the findings of the rules.

use std::collections::HashSet;
use std::path::Path;

use super::checked::{BlueprintRun, CheckedInput};
use super::known_findings::{self, PriorFindings, RunFindings};
use super::rego::RegoRules;
use super::since::InputHistory;
use super::{changed, drafts, files, fix, hidden_findings, overwrites, templates, wrong_input};
use crate::blueprint::load::Decoded;
use crate::blueprint::raw::Policy;
use crate::blueprint::{Blueprint, load};
use crate::cli::args::Check;
use crate::cli::config::FormerConfig;
use crate::cli::excluded::ExcludedNames;
use crate::cli::output::Console;
use crate::cli::whole_file::write_whole;
use crate::cli::{ExitStatus, Failure, inputs, paths};
use crate::diagnostics::gap::GapReason;
use crate::diagnostics::{Diagnostic, Level, Place};
use crate::document::Document;
use crate::env::clock;
use crate::render::{Engine, Selection, render_assessed};
use crate::report::coverage::LocatedGap;
use crate::report::{self, CheckFormat, Section};
use crate::rules::policy::{self, Flags};
use crate::rules::revision::{RevisionComparison, RevisionInventory};
use crate::rules::{about, rendered};
use crate::verdict::Assessed;
use crate::verify::verify;
use crate::{loading, rules};

/// Checks what was named, and reports.
pub(crate) fn run(args: &Check, output: &mut Console) -> Result<ExitStatus, Failure> {
    let mut checked = check_all(args, output)?;
    if let Some(revision) = args.since.as_ref().filter(|_| !args.accept_waivers) {
        hidden_findings::reveal(args, revision, &mut checked, |args| {
            check_all(args, &mut Console::silent())
        })?;
    }
    let blueprints = args.blueprint.iter().map(|path| paths::normalize(path)).collect();
    let mut gaps: Vec<LocatedGap> = checked
        .iter_mut()
        .flat_map(|part| std::mem::take(&mut part.gaps))
        .collect();
    gaps.retain(|gap| gap.reason != GapReason::Blueprint || !paths::is_within(Path::new(&gap.file), &blueprints));
    write_reports(
        args,
        &checked.iter().map(CheckedInput::to_section).collect::<Vec<_>>(),
        &gaps,
        output,
    )?;
    checked
        .iter()
        .flat_map(|part| &part.notes)
        .for_each(|note| output.note(note));
    Ok(if checked.iter().any(|part| part.fails) {
        ExitStatus::DoesNotPass
    } else {
        ExitStatus::Ok
    })
}

/// Checks the blueprint and the hand-written files.
fn check_all(args: &Check, output: &mut Console) -> Result<Vec<CheckedInput>, Failure> {
    let today = args.now.clone().unwrap_or_else(clock::today);
    let rules = RegoRules::read(&args.own)?;
    let rego_ids = rules.as_ref().map(RegoRules::ids);
    let flags = Flags {
        fail_on: args.fail_on,
        levels: args.levels.clone(),
        today,
        own: rego_ids,
    };
    if let Some((message, hint)) = policy::unknown(&flags) {
        return Err(Failure::new(message).hint(hint));
    }
    let mut checked = Vec::new();
    if !args.blueprint.is_empty() {
        checked = check_blueprints(
            &Check {
                from: Vec::new(),
                ..args.clone()
            },
            &flags,
            rules.as_ref(),
            output,
        )?;
    }
    if !args.from.is_empty() || args.changed {
        let from = if args.from.is_empty() {
            changed::context_paths(&args.touched)?
        } else {
            args.from.clone()
        };
        let excluded_names = ExcludedNames::new(args.exclude_directories.as_deref(), &args.from);
        let files = Check {
            blueprint: Vec::new(),
            templates: None,
            from,
            excluded_names,
            ..args.clone()
        };
        checked.push(files::check_paths(&files, &flags, rules.as_ref(), output)?);
    }
    for finding in checked.iter_mut().flat_map(|part| &mut part.findings) {
        args.configured
            .iter()
            .for_each(|(name, place)| policy::credit(finding, name, place));
    }
    Ok(checked)
}

/// The findings of `hagen check` on a loaded blueprint, without flags or a configuration.
pub(super) fn default_findings(loaded: load::Loaded) -> Result<Vec<Diagnostic>, Failure> {
    let checker = BlueprintChecker {
        engine: templates::load_engine(None)?,
        has_custom_templates: false,
        rego: None,
    };
    let flags = Flags {
        today: clock::today(),
        ..Flags::default()
    };
    let runs = check_base(vec![loaded], &flags, &checker, &mut Console::silent())?;
    Ok(runs.into_iter().flat_map(|run| run.findings).collect())
}

/// Checks every base with its overlays, alone and in every environment.
fn check_blueprints(
    args: &Check,
    flags: &Flags,
    rules: Option<&RegoRules>,
    output: &mut Console,
) -> Result<Vec<CheckedInput>, Failure> {
    let checker = BlueprintChecker {
        engine: templates::load_engine(args.templates.as_deref())?,
        has_custom_templates: args.templates.is_some(),
        rego: rules,
    };
    let mut inputs = read_inputs(args)?;
    let mut former = check_former(args, &inputs, flags, &checker)?;
    let revision = match former.as_deref().filter(|_| args.base_policy.is_some()) {
        Some(former) => Revision::CurrentUnderPolicyOf(former),
        None => Revision::Current,
    };
    let mut runs = check_inputs(inputs.clone(), revision, args, flags, &checker, output)?;
    if args.fix {
        fix::run(&runs, args.diff, output)?;
        if !args.diff {
            // Report only the findings that remain after the fixes.
            inputs = self::read_inputs(args)?;
            former = check_former(args, &inputs, flags, &checker)?;
            runs = check_inputs(inputs.clone(), Revision::Current, args, flags, &checker, output)?;
        }
    }

    let before = compare_with_former(args, &inputs, former.as_deref(), &mut runs, flags, output);
    let has_new_policy = runs.iter().any(|run| before.has_new_waiver(&run.findings))
        || former.is_some_and(|former| runs.iter().any(|run| has_other_policy(&run.loaded, &former)));
    let mut note = mark_known_findings(args, &mut runs, before, output)?;
    let checked = |run: BlueprintRun| CheckedInput {
        fails: run.fails(flags),
        has_new_policy,
        notes: Vec::from_iter(note.take()),
        fail_on: files::fail_on(
            flags.fail_on,
            run.loaded.blueprint.map(|blueprint| blueprint.spec.policy.fail_on),
        ),
        environment: run.loaded.environment,
        document: run.loaded.document,
        findings: run.findings,
        gaps: Vec::new(),
    };
    Ok(runs.into_iter().map(checked).collect())
}

/// Reads the blueprint's files, skipping the baseline.
fn read_inputs(args: &Check) -> Result<Vec<Decoded>, Failure> {
    let mut inputs = inputs::read(&args.blueprint)?;
    inputs.retain(|decoded| !known_findings::is_baseline(args, Path::new(&decoded.input.name)));
    Ok(inputs)
}

/// Checks the blueprint of the revision of `--since`, with the overlays that its configuration lists. `None` if there
/// is no revision, or if its files are the same.
fn check_former(
    args: &Check,
    inputs: &[Decoded],
    flags: &Flags,
    checker: &BlueprintChecker<'_>,
) -> Result<Option<Vec<BlueprintRun>>, Failure> {
    let Some(since) = &args.since else { return Ok(None) };
    let history = InputHistory::read(since, &args.blueprint)?;
    // `hidden_findings` reports an invalid configuration.
    let config = FormerConfig::read(&args.config, &history).unwrap_or_default();
    let listed = config.check_arguments(args).blueprint;
    let mut former = history.former_blueprint(if listed.is_empty() { &args.blueprint } else { &listed });
    former.retain(|decoded| !known_findings::is_baseline(args, Path::new(&decoded.input.name)));

    let is_same = |(old, new): (&Decoded, &Decoded)| old.input.text == new.input.text;
    if former.len() == inputs.len() && former.iter().zip(inputs).all(is_same) {
        return Ok(None);
    }
    let runs = check_inputs(former, Revision::Earlier, args, flags, checker, &mut Console::silent());
    Ok(Some(runs.unwrap_or_default()))
}

/// The policy of the same environment at the base revision, or else that of its base blueprint.
fn former_policy(loaded: &load::Loaded, former: &[BlueprintRun]) -> Policy {
    let same = former.iter().find(|run| run.loaded.environment == loaded.environment);
    let blueprint = same.or(former.first()).and_then(|run| run.loaded.blueprint.as_ref());
    blueprint.map(|it| it.spec.policy.clone()).unwrap_or_default()
}

fn has_other_policy(loaded: &load::Loaded, former: &[BlueprintRun]) -> bool {
    let old = former_policy(loaded, former);
    let new = loaded.blueprint.as_ref().map(|blueprint| &blueprint.spec.policy);
    new.is_some_and(|new| new.levels != old.levels || new.fail_on != old.fail_on || new.accept != old.accept)
}

/// The waivers stay, because their places are those of the current files. `known_findings` revokes the new ones.
fn restore_policy(loaded: &mut load::Loaded, former: &[BlueprintRun]) {
    let old = former_policy(loaded, former);
    if let Some(blueprint) = &mut loaded.blueprint {
        let policy = &mut blueprint.spec.policy;
        policy.levels = old.levels;
        policy.fail_on = old.fail_on;
        policy.accept = old.accept;
    }
}

/// Collects what `--since` and `--baseline` compare the findings with, and lowers those that come with an improvement.
fn compare_with_former(
    args: &Check,
    inputs: &[Decoded],
    former_runs: Option<&[BlueprintRun]>,
    runs: &mut [BlueprintRun],
    flags: &Flags,
    output: &mut Console,
) -> PriorFindings {
    let mut revision = None;
    if let Some(since) = &args.since {
        if former_runs.is_some_and(|runs| runs.iter().all(|run| run.loaded.blueprint.is_none())) {
            output.note(&format!(
                "the merge base of `HEAD` and `{since}` has no valid blueprint: every finding is new"
            ));
        }
        let former_runs = former_runs.unwrap_or(runs);
        let mut comparison = RevisionComparison::new(take_inventory(former_runs), take_inventory(runs));
        for BlueprintRun { loaded, findings } in former_runs {
            let old_findings = known_findings::old_findings(args, findings);
            comparison.add_old(&loaded.document, loaded.environment.as_deref(), old_findings);
            if let Some(blueprint) = &loaded.blueprint {
                comparison.add_old_waivers(&blueprint.spec.policy, &loaded.document);
            }
        }
        // An invalid blueprint lists no services, so all of them would look new.
        if !former_runs.is_empty() && former_runs.iter().all(|run| run.loaded.blueprint.is_some()) {
            excuse_new_services(&comparison, runs, flags);
        }
        revision = Some(comparison);
    }
    // Rules do not run on an invalid blueprint, so its findings are incomplete.
    let whole = runs.iter().all(|run| run.loaded.blueprint.is_some());
    let read = inputs
        .iter()
        .filter(|_| whole)
        .map(|decoded| decoded.input.name.clone())
        .collect();
    PriorFindings { revision, read }
}

/// Compares the findings with `--baseline` and `--since`.
fn mark_known_findings(
    args: &Check,
    runs: &mut [BlueprintRun],
    before: PriorFindings,
    output: &mut Console,
) -> Result<Option<String>, Failure> {
    if args.write_baseline && runs.iter().any(|run| run.loaded.blueprint.is_none()) {
        return Ok(Some(
            "no baseline is written: the rules run only on a valid blueprint".to_owned(),
        ));
    }
    let mut parts: Vec<RunFindings<'_>> = runs
        .iter_mut()
        .map(|run| RunFindings {
            document: &run.loaded.document,
            environment: run.loaded.environment.as_deref(),
            findings: &mut run.findings,
        })
        .collect();
    known_findings::mark_existing(args, &mut parts, before, output)
}

fn take_inventory(runs: &[BlueprintRun]) -> RevisionInventory {
    let mut inventory = RevisionInventory::default();
    for run in runs {
        if let Some(blueprint) = &run.loaded.blueprint {
            inventory.add_blueprint(blueprint, run.loaded.environment.as_deref());
        }
    }
    inventory
}

fn excuse_new_services(comparison: &RevisionComparison, runs: &mut [BlueprintRun], flags: &Flags) {
    // An environment does not repeat the findings of the base, so a level in any environment counts.
    let blueprints = runs.iter().filter_map(|run| run.loaded.blueprint.as_ref());
    let policies: Vec<_> = blueprints.map(|blueprint| blueprint.spec.policy.clone()).collect();
    let is_configured = |finding: &Diagnostic| policies.iter().any(|own| policy::sets_level(own, flags, finding));
    for run in runs {
        comparison.excuse_improvements(&mut run.findings, is_configured);
        load::sort(&run.loaded.document, &mut run.findings);
    }
}

/// The side of a comparison that some files are on.
#[derive(Clone, Copy)]
enum Revision<'a> {
    Current,
    /// The current files, with the levels and the accepted risks of these earlier runs.
    CurrentUnderPolicyOf(&'a [BlueprintRun]),
    /// It may be older than `hagen upgrade`.
    Earlier,
}

fn check_inputs(
    inputs: Vec<Decoded>,
    revision: Revision<'_>,
    args: &Check,
    flags: &Flags,
    checker: &BlueprintChecker<'_>,
    output: &mut Console,
) -> Result<Vec<BlueprintRun>, Failure> {
    if let Some(mut loaded) = wrong_input::reject_non_blueprint(args, &inputs) {
        let findings = std::mem::take(&mut loaded.problems);
        return Ok(vec![BlueprintRun { loaded, findings }]);
    }
    let files = match revision {
        Revision::Current | Revision::CurrentUnderPolicyOf(_) => load::parse_decoded(inputs),
        Revision::Earlier => load::parse_decoded(inputs).with_former_defaults(),
    };
    let environment = args.environment.as_deref();
    super::check_environment(&files, environment)?;
    let mut runs = Vec::new();
    for base in 0..files.bases().max(1) {
        let mut loaded = loading::load_all(&files, base, environment);
        if let Revision::CurrentUnderPolicyOf(former) = revision {
            for loaded in &mut loaded {
                restore_policy(loaded, former);
            }
        }
        let mut of_base = check_base(loaded, flags, checker, output)?;
        let check_completed = |rounds| {
            let completed = loading::load_all(&files.clone().with_stand_ins(rounds), base, environment);
            // The user has not written the stand-ins, so their failure must not hide the errors that are known.
            check_base(completed, flags, checker, &mut Console::silent()).unwrap_or_default()
        };
        drafts::add_hidden_errors(&mut of_base, check_completed, output);
        runs.extend(of_base);
    }
    for run in &mut runs {
        // A baseline knows a finding by its subject, which must not depend on where the finding is shown.
        about::in_blueprint(&run.loaded.document, &mut run.findings);
        load::point_at_written_lines(&run.loaded.document, &mut run.findings);
    }
    Ok(runs)
}

/// Checks a base and its environments. Findings of the base are not repeated; a waiver is unused only if it matches in
/// none.
fn check_base(
    loaded: Vec<load::Loaded>,
    flags: &Flags,
    checker: &BlueprintChecker<'_>,
    output: &mut Console,
) -> Result<Vec<BlueprintRun>, Failure> {
    let mut runs: Vec<BlueprintRun> = Vec::new();
    let mut unused: Option<Vec<Diagnostic>> = None;
    for mut loaded in loaded {
        let problems = std::mem::take(&mut loaded.problems);
        let Some(blueprint) = &loaded.blueprint else {
            // A waiver may apply to the invalid part.
            unused = Some(Vec::new());
            runs.push(BlueprintRun {
                loaded,
                findings: problems,
            });
            continue;
        };
        let found = checker.run_rules(blueprint, &loaded.document, flags, output)?;
        let judge = |findings| policy::apply(&blueprint.spec.policy, &loaded.document, flags, findings);
        let mut verdict = judge(problems.into_iter().chain(found.findings).collect());
        if !found.withheld.is_empty() {
            let unmatched = judge(found.withheld).unused;
            verdict.unused.retain(|waiver| unmatched.contains(waiver));
        }
        let mut findings = verdict.findings;
        match &mut unused {
            None => unused = Some(verdict.unused),
            Some(unused) => unused.retain(|waiver| verdict.unused.contains(waiver)),
        }
        if let Some(base) = runs.first() {
            let of_base: HashSet<_> = base.findings.iter().map(dedup_key).collect();
            findings.retain(|finding| !of_base.contains(&dedup_key(finding)));
        }
        load::sort(&loaded.document, &mut findings);
        runs.push(BlueprintRun { loaded, findings });
    }
    // With `--environment`, another environment may still need the waiver.
    if let Some(run) = runs.first_mut()
        && let Some(unused) = unused
        && run.loaded.environment.is_none()
        && let Some(blueprint) = &run.loaded.blueprint
    {
        run.findings.extend(policy::leveled(
            &blueprint.spec.policy,
            &run.loaded.document,
            flags,
            unused,
        ));
        load::sort(&run.loaded.document, &mut run.findings);
    }
    Ok(runs)
}

/// Identifies a finding across the base and its environments, whichever file it is in.
fn dedup_key(finding: &Diagnostic) -> ((&str, &str, &Place), Level, bool) {
    (finding.key(), finding.level, finding.waived.is_some())
}

/// The templates and Rego rules with which a blueprint is checked.
struct BlueprintChecker<'a> {
    engine: Engine,
    /// The output of user templates must be verified first.
    has_custom_templates: bool,
    rego: Option<&'a RegoRules>,
}

impl BlueprintChecker<'_> {
    /// Runs the rules on a blueprint and on its rendered files.
    fn run_rules(
        &self,
        blueprint: &Blueprint,
        document: &Document,
        flags: &Flags,
        output: &mut Console,
    ) -> Result<rules::BlueprintFindings, Failure> {
        let all = Selection::default();
        let assessed = Assessed::new(blueprint);
        let set =
            render_assessed(&assessed, &self.engine, &all).map_err(|errors| templates::render_failure(&errors))?;
        if self.has_custom_templates {
            let verified = verify(blueprint, &set, &all);
            if !verified.problems.is_empty() {
                return Err(templates::verify_failure(&verified.problems));
            }
        }
        let mut found = rules::check_assessed(&assessed);
        found.enforce_objectives(&assessed, document, flags);
        // Reading the rendered files needs most of the memory.
        drop(assessed);
        let of_policies = self
            .rego
            .map(|rego| rego.evaluate(blueprint, document, &set, output))
            .transpose()?;
        let shown = rendered::check(blueprint, document, set, &found.findings, self.has_custom_templates);
        found
            .findings
            .extend(shown.into_iter().chain(of_policies.into_iter().flatten()));
        Ok(found)
    }
}

/// The reports: to the terminal, for people to stderr and for programs to stdout, or to files.
fn write_reports(
    args: &Check,
    sections: &[Section<'_>],
    gaps: &[LocatedGap],
    output: &mut Console,
) -> Result<(), Failure> {
    let default = [(CheckFormat::Human, None)];
    let formats = if args.formats.is_empty() {
        &default[..]
    } else {
        &args.formats
    };
    if formats.iter().filter(|(_, file)| file.is_none()).count() > 1 {
        return Err(Failure::new("two reports cannot share the terminal").hint("give one of them a file: `json=FILE`"));
    }
    overwrites::check_report_paths(args, sections)?;
    let look = report::Look {
        color: false,
        ..output.report_style()
    };
    let places = output.location_limit();
    let forge_gaps = || -> Vec<LocatedGap> {
        gaps.iter()
            .map(|gap| LocatedGap {
                file: paths::in_repository(&gap.file),
                ..gap.clone()
            })
            .collect()
    };
    let text = |format: CheckFormat| match format {
        CheckFormat::Human | CheckFormat::Concise | CheckFormat::Json => {
            report::check_report(sections, gaps, format, look, places)
        }
        CheckFormat::Markdown => paths::for_forge(sections, |sections| {
            report::check_comment(sections, &forge_gaps(), places, args.limit)
        }),
        _ => paths::for_forge(sections, |sections| {
            report::check_report(sections, &forge_gaps(), format, look, places)
        }),
    };
    for (format, file) in formats {
        match file {
            Some(file) => write_whole(file, text(*format))?,
            None if *format == CheckFormat::Human => output.print_report(sections, gaps),
            None => {
                output.print_result(&text(*format));
                if *format == CheckFormat::Concise {
                    output.note(report::summary(sections, gaps).trim_end());
                }
            }
        }
    }
    if !formats
        .iter()
        .any(|format| matches!(format, (CheckFormat::Human | CheckFormat::Concise, None)))
    {
        output.print_gap_summary(gaps);
    }
    Ok(())
}
