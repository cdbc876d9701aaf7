//! `hagen check --files`: hand-written files, without a blueprint.

use std::collections::{BTreeSet, HashSet};
use std::path::PathBuf;
use std::sync::Arc;

use super::changed::{find_unchecked_changes, keep_touched};
use super::checked::CheckedInput;
use super::collect::{CollectedFiles, collect_at_revision, collect_files};
use super::gaps::{drop_excluded, unread_gaps};
use super::known_findings::{self, PriorFindings, RunFindings};
use super::rego::RegoRules;
use super::since::InputHistory;
use crate::blueprint::load;
use crate::blueprint::raw::{Policy, PolicyLevel};
use crate::cli::args::Check;
use crate::cli::build::{
    BuildResults, add_undefined_variables, apply_overlays, build_all, has_edits, has_substitutions, take_known_failures,
};
use crate::cli::build_progress::ProgressLine;
use crate::cli::output::Console;
use crate::cli::{Failure, paths};
use crate::diagnostics::gap::{CoverageGap, GapReason};
use crate::diagnostics::{Diagnostic, Level, Place};
use crate::document::{Document, Source, Span, yaml};
use crate::manifest_build::BuildRunner;
use crate::report::coverage::{LocatedGap, list_gaps};
use crate::rules;
use crate::rules::about::{self, Trees};
use crate::rules::baseline;
use crate::rules::policy::{self, Flags};
use crate::rules::revision::{RevisionComparison, RevisionInventory};
use crate::rules::waiver;
use crate::scan::coverage::find_gaps;
use crate::scan::placeholders::has_placeholder;
use crate::scan::{FileSet, Kind, is_template_name};

/// Reads all files and runs every applicable rule.
pub(super) fn check_paths(
    args: &Check,
    flags: &Flags,
    rego: Option<&RegoRules>,
    output: &mut Console,
) -> Result<CheckedInput, Failure> {
    let collected = collect_files(args, output)?;
    let since = args
        .since
        .as_ref()
        .map(|revision| InputHistory::read(revision, &args.from))
        .transpose()?;
    let former = since.as_ref().map(|since| collect_at_revision(since, args, &collected));
    // `diff --files` rates a change to a chart, so a pull request goes on and lists the chart as not checked.
    let is_change_of_charts = since.is_some() && !args.require_coverage && !collected.charts.is_empty();
    let may_be_nothing = args.changed || is_change_of_charts || args.from.iter().all(|path| args.excluded.has(path));
    // Both revisions share the runner, so a build whose files did not change runs once.
    let runner = BuildRunner::new(args.build_timeout);
    let check = FileCheck {
        args,
        flags,
        rego,
        runner: &runner,
        since: since.as_ref(),
        checks_variables: true,
    };
    let mut results = run_rules(collected, None, check, ProgressLine::new(output), output)?;
    if results.is_empty && !may_be_nothing {
        let gaps = LocatedGap::locate_all(&results.gaps, &results.document);
        output.print_stderr(&list_gaps(&gaps, output.location_limit()));
        if results.gaps.iter().any(|gap| gap.reason == GapReason::Excluded) {
            let failure = Failure::new("hagen found no file of a supported kind outside the excluded directories");
            return Err(failure.hint(GapReason::Excluded.next_step()));
        }
        return Err(Failure::new("hagen found no file of a supported kind")
            .hint("`hagen check --help` lists the supported kinds; hagen recognises a file by its content"));
    }
    let revision = match former {
        None => None,
        Some(None) => Some(compare_results(args, &results, &results)),
        Some(Some(former)) => {
            let revision = args.since.as_deref();
            // The search reads the whole repository, and an old variable matters only if one is undefined now.
            let check = FileCheck {
                checks_variables: results.has_undefined_variables,
                ..check
            };
            let former = run_rules(
                former,
                revision,
                check,
                ProgressLine::new(output),
                &mut Console::silent(),
            )?;
            Some(compare_results(args, &former, &results))
        }
    };
    if let Some(revision) = &revision {
        let is_configured = |finding: &Diagnostic| args.path_levels.sets_level(&results.document, flags, finding);
        revision.excuse_improvements(&mut results.findings, is_configured);
        load::sort(&results.document, &mut results.findings);
    }
    let before = PriorFindings {
        revision,
        read: std::mem::take(&mut results.read),
    };
    let has_new_policy = before.has_new_waiver(&results.findings);
    let FileCheckResults {
        mut document,
        mut findings,
        mut gaps,
        summary,
        builds,
        ..
    } = results;
    let note = known_findings::mark_existing(
        args,
        &mut [RunFindings {
            document: &document,
            environment: None,
            findings: &mut findings,
        }],
        before,
        output,
    )?;
    if args.changed {
        let read: HashSet<PathBuf> = args.from.iter().map(|root| paths::normalize(root)).collect();
        for file in args.touched.iter().filter(|file| !paths::is_within(file, &read)) {
            output.note(&format!(
                "{}: not checked; `files` in the configuration does not include it",
                file.display()
            ));
        }
        let built = builds.take_touched(&args.touched, &mut findings);
        let build_gaps = builds.find_touched_gaps(&args.touched);
        keep_touched(&args.touched, &build_gaps, &document, &mut findings, &mut gaps);
        findings.extend(built);
        load::sort(&document, &mut findings);
    }
    builds.hide_secrets(&mut document, &mut findings, &mut gaps);
    let known_failures = take_known_failures(&mut findings);
    let fails = builds.failure_count() > known_failures.len() || policy::fails(&Policy::default(), flags, &findings);
    gaps.extend(known_failures);
    let mut notes = builds.describe_assumptions(output.location_limit());
    notes.push(summary);
    notes.extend(note);
    let gaps = LocatedGap::locate_with_changes(&gaps, &document, |gap| {
        Some(find_unchecked_changes(gap, since.as_ref()?, &builds, &document))
    });
    Ok(CheckedInput {
        environment: None,
        document,
        findings,
        gaps,
        fail_on: fail_on(flags.fail_on, None),
        fails,
        has_new_policy,
        notes,
    })
}

fn compare_results(args: &Check, former: &FileCheckResults, current: &FileCheckResults) -> RevisionComparison {
    let mut comparison = RevisionComparison::new(former.inventory.clone(), current.inventory.clone());
    let old_findings = known_findings::old_findings(args, &former.findings);
    comparison.add_old(&former.document, None, old_findings);
    comparison.add_old_waivers(&Policy::default(), &former.document);
    comparison
}

/// What the checks of both revisions have in common.
#[derive(Clone, Copy)]
struct FileCheck<'a> {
    args: &'a Check,
    flags: &'a Flags,
    rego: Option<&'a RegoRules>,
    runner: &'a BuildRunner,
    since: Option<&'a InputHistory>,
    /// Whether to search for the undefined variables of Flux.
    checks_variables: bool,
}

/// The findings in a set of files.
struct FileCheckResults {
    document: Document,
    findings: Vec<Diagnostic>,
    /// The files that findings are looked for in.
    read: HashSet<String>,
    /// A summary of the files read.
    summary: String,
    gaps: Vec<CoverageGap>,
    builds: BuildResults,
    /// Empty without `--since`.
    inventory: RevisionInventory,
    /// Whether no file is of a supported kind.
    is_empty: bool,
    has_undefined_variables: bool,
}

/// Runs every rule over files. They are those of an earlier `revision`, or else those of the checkout.
fn run_rules(
    collected: CollectedFiles,
    revision: Option<&str>,
    check: FileCheck<'_>,
    progress: ProgressLine,
    output: &mut Console,
) -> Result<FileCheckResults, Failure> {
    let FileCheck {
        args,
        flags,
        rego,
        runner,
        since,
        checks_variables,
    } = check;
    let mut file_set = FileSet::read(collected.texts).deployed_by(collected.pipelines.into_values().collect());
    let marked = check_byte_order_marks(&file_set, &collected.with_bom);
    let (templates, mut found) = split_templates(&file_set.sources, std::mem::take(&mut file_set.problems));
    // The rules need to know which files are read only in part.
    file_set.problems.clone_from(&found);
    let history = since.zip(revision);
    let read_former = || {
        history
            .map(|(since, revision)| since.former_files(revision))
            .transpose()
    };
    let mut builds = if args.build {
        build_all(
            args,
            &file_set,
            collected.charts.keys(),
            read_former()?,
            runner,
            progress,
        )?
    } else if has_edits(&file_set) {
        // An unchanged overlay has the same findings in both revisions.
        let is_relevant = |name: &str| since.is_none_or(|since| since.old_contents(name).is_some());
        apply_overlays(args, &file_set, read_former()?.unwrap_or_default(), &is_relevant)
    } else {
        BuildResults::default()
    };
    let has_input = !file_set.files.is_empty() || !file_set.terraform().read.is_empty();
    let is_empty = !has_input && found.is_empty() && builds.is_empty();
    // The file of another program that is not YAML hides no object of the system.
    let is_idle = |file: &u32| file_set.unknown.binary_search(file).is_ok();
    let doubted = found
        .iter()
        .filter(|problem| problem.level != Level::Error)
        .filter_map(problem_span);
    let idle: BTreeSet<u32> = doubted.map(|span| span.file).filter(is_idle).collect();
    // Templates and files with problems are already reported.
    let mut reported = templates.clone();
    reported.extend(found.iter().filter_map(problem_span).map(|span| span.file));
    file_set
        .unknown
        .retain(|index| !reported.contains(index) && !builds.needs_text(*index));
    for source in file_set.unknown.iter().map(|index| &file_set.sources[*index as usize]) {
        output.detail(&format!("{}: not a supported kind of file", source.name));
    }
    let mut gaps = find_gaps(&file_set);
    gaps.retain(|gap| !templates.contains(&gap.span.file));
    gaps.extend(
        templates
            .iter()
            .map(|file| CoverageGap::whole_file(GapReason::Template, *file, "")),
    );
    let mut unreadable = found.iter().filter(|problem| baseline::is_unreadable(&problem.id));
    let is_readable = unreadable.all(|problem| problem_span(problem).is_some_and(|span| idle.contains(&span.file)));
    found.extend(marked);
    found.append(&mut file_set.misread);
    let reported =
        read_summary(file_set.sources.len() - templates.len(), file_set.unknown.len()) + &builds.summarize(output);
    // The documents above the syntax error of a template are only a part of it.
    let is_skipped = |place: &Place| matches!(place, Place::Span(span) if templates.contains(&span.file));
    let shows_skipped = |found: &Diagnostic| {
        found
            .related
            .iter()
            .chain([&found.primary])
            .any(|label| is_skipped(&label.place))
    };
    let mut judged = rules::check_files(&file_set);
    let mut has_undefined_variables = false;
    if checks_variables && has_substitutions(&file_set) {
        let former = read_former()?.unwrap_or_default();
        has_undefined_variables = add_undefined_variables(&mut judged, args, &file_set, &builds, former, output);
    }
    judged.retain(|found| !shows_skipped(found));
    builds.revise_findings(&mut judged, &file_set);
    let mut run_policies = |files: &FileSet| rego.map_or(Ok(Vec::new()), |rego| rego.check_files(files, output));
    judged.extend(run_policies(&file_set)?);
    builds.replace_findings(&mut judged, &file_set, &args.excluded, run_policies)?;
    found.extend(judged);
    let mut inventory = RevisionInventory::default();
    if args.since.is_some() {
        inventory.add_files(&file_set, None);
        for (label, files) in builds.labelled_outputs() {
            inventory.add_files(files, Some(label));
        }
    }
    let policy = Policy::default();
    let mut sources = Arc::unwrap_or_clone(std::mem::take(&mut file_set.sources));
    builds.append_sources(&mut sources);
    gaps.extend(unread_gaps(&collected.charts, collected.unread, &mut sources));
    builds.replace_gaps(&mut gaps);
    found.extend(
        gaps.iter()
            .filter(|_| args.require_coverage)
            .filter_map(CoverageGap::to_error),
    );
    // A blueprint is checked separately and may share the baseline. If any file is unreadable, the findings of the
    // others are incomplete.
    let is_fully_checked = |at: usize, source: &Source| {
        is_readable
            && !builds.has_abandoned(at as u32)
            && (args.require_coverage || !templates.contains(&(at as u32)))
            && !idle.contains(&(at as u32))
            && !source.text.contains("hagen.dev/")
    };
    let read = sources
        .iter()
        .enumerate()
        .filter(|(at, source)| is_fully_checked(*at, source));
    let read = read.map(|(_, source)| source.name.clone()).collect();
    // Ignore waiver comments in unsupported files, such as documentation about waivers.
    for index in file_set
        .unknown
        .iter()
        .chain(&templates)
        .filter(|index| !builds.needs_text(**index))
    {
        let source = &mut sources[*index as usize];
        *source = Source::new(std::mem::take(&mut source.name), String::new());
    }
    let trees = file_set
        .files
        .iter()
        .filter(|file| file.kind.is_tree())
        .flat_map(|file| &file.documents);
    let root = waiver::texts(trees, &sources);
    let document = Document { sources, root };
    let set_levels = |found| args.path_levels.apply(&document, flags, found);
    let verdict = policy::apply_with_levels(&policy, &document, flags, found, set_levels);
    let mut findings = verdict.findings;
    findings.extend(set_levels(verdict.unused));
    drop_excluded(&args.excluded, &document, &mut findings, &mut gaps);
    load::sort(&document, &mut findings);
    about::in_files(
        &Trees::of(file_set.files.iter().flat_map(|file| &file.documents)),
        &mut findings,
    );
    file_set.terraform().name_subjects(&mut findings);
    Ok(FileCheckResults {
        has_undefined_variables,
        document,
        findings,
        read,
        summary: reported,
        gaps,
        builds,
        inventory,
        is_empty,
    })
}

/// The lowest level that fails: what the command line says, then the policy.
pub(super) fn fail_on(flag: Option<PolicyLevel>, policy: Option<PolicyLevel>) -> Option<Level> {
    flag.or(policy).unwrap_or_default().into()
}

fn pluralize(count: usize, word: &str) -> String {
    format!("{count} {word}{}", if count == 1 { "" } else { "s" })
}

/// Reports byte-order marks. YAML parsers accept them; line-based programs read them as part of the first line.
fn check_byte_order_marks(file_set: &FileSet, marked: &[usize]) -> Vec<Diagnostic> {
    let indices = |trees: bool| -> BTreeSet<usize> {
        // A shell only complains of the first line, and goes on.
        let files = file_set
            .files
            .iter()
            .filter(|file| file.kind.is_tree() == trees && file.kind != Kind::Shell);
        files.map(|file| file.index as usize).collect()
    };
    // A file embedded in a ConfigMap has no mark of its own.
    let by_lines = indices(false);
    let trees = indices(true);
    let problem = |index: &usize| {
        let start = Place::Span(Span {
            file: *index as u32,
            start: 0,
            end: 0,
        });
        Diagnostic::error("BP300", start, "the file begins with a byte-order mark")
            .because("the program reads the mark as part of the first line and does not start")
            .fix("save it as UTF-8 without a byte-order mark")
    };
    marked
        .iter()
        .filter(|index| by_lines.contains(index) && !trees.contains(index))
        .map(problem)
        .collect()
}

fn read_summary(read: usize, unknown: usize) -> String {
    let mut summary = format!("{} read", pluralize(read, "file"));
    if unknown > 0 {
        summary += &format!(", {unknown} of no supported kind (`--verbose` names them)");
    }
    summary
}

/// Separates templates, which are not valid YAML, from the problems of the other files.
fn split_templates(sources: &[Source], problems: Vec<Diagnostic>) -> (BTreeSet<u32>, Vec<Diagnostic>) {
    let broken = problems
        .iter()
        .filter(|problem| problem.id == "BP001")
        .filter_map(problem_span);
    let of_template = broken.filter(|span| {
        let source = sources.get(span.file as usize);
        source.is_some_and(|source| {
            is_template_name(&source.name) || is_template(&source.text, source.position(span.start).line)
        })
    });
    let files: BTreeSet<u32> = of_template.map(|span| span.file).collect();
    let kept = problems
        .into_iter()
        .filter(|problem| problem_span(problem).is_none_or(|span| !files.contains(&span.file)));
    let kept = kept.collect();
    (files, kept)
}

const fn problem_span(problem: &Diagnostic) -> Option<Span> {
    match problem.primary.place {
        Place::Span(span) => Some(span),
        _ => None,
    }
}

/// Whether a text with a syntax error at a line is a template. A template has statements of Go, Jinja, ERB or
/// Terraform, or a placeholder on that line or the one above, where the parser may have been misled. Braces in
/// Prometheus rules only lack their quotes.
fn is_template(text: &str, line: usize) -> bool {
    const WORDS: [&str; 6] = [
        ".Values.",
        ".Release.",
        ".Chart.",
        "{{- include ",
        "{{ include ",
        "{{- template ",
    ];
    const PROMETHEUS: [&str; 4] = ["$labels", "$value", "$externalLabels", "$externalURL"];
    let holds =
        |line: &str| line.contains("{{") && !PROMETHEUS.iter().any(|word| line.contains(word)) || has_placeholder(line);
    let has_statement = |line: &str| {
        // The text of an alert may have statements too, but it is indented.
        line.starts_with("{{")
            || ["{%", "{#", "<%", "%{"]
                .iter()
                .any(|mark| line.trim_start().starts_with(mark))
            || line.contains("{{") && WORDS.iter().any(|word| line.contains(word))
    };
    let above = line.checked_sub(2).and_then(|above| text.lines().nth(above));
    text.lines().any(has_statement)
        || text.lines().nth(line.saturating_sub(1)).is_some_and(holds)
        || is_valid_when_filled(text)
        || above.is_some_and(|above| above.contains(": {{") && holds(above))
}

/// Whether a text is YAML once envsubst, Terraform or sed has replaced its variables.
fn is_valid_when_filled(text: &str) -> bool {
    let mut filled = String::new();
    for mut line in text.split_inclusive('\n').filter(|line| !is_variable(line)) {
        while let Some((before, (_, behind))) = line
            .split_once("${")
            .and_then(|(before, rest)| Some((before, rest.split_once('}')?)))
        {
            filled.extend([before, "x"]);
            line = behind;
        }
        filled.push_str(line);
    }
    filled != text
        && yaml::parse_foreign(&Source::new("filled", filled), 0)
            .problems
            .iter()
            .all(|problem| problem.id != "BP001")
}

/// Whether a line holds only a variable or a token, which a script replaces with further lines.
fn is_variable(line: &str) -> bool {
    let line = line.trim();
    line.starts_with("${") && line.ends_with('}')
        || ["$", "__", "%%", "@@"].iter().any(|start| line.starts_with(start)) && !line.contains([' ', ':'])
}
