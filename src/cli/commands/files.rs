//! `hagen check --files`: hand-written files, without a blueprint.

use std::collections::{BTreeSet, HashSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use super::checked::Checked;
use super::collect::{Collected, collect, former, name_of};
use super::mistaken;
use super::own::Rules;
use super::past::{self, Before, Part};
use super::since::Since;
use crate::blueprint::load;
use crate::blueprint::raw::{Policy, PolicyLevel};
use crate::cli::args::Check;
use crate::cli::output::Output;
use crate::cli::{Failure, paths};
use crate::diagnostics::{Diagnostic, Level, Place};
use crate::document::{Document, Source, Span, yaml};
use crate::estate::placeholders::has_placeholder;
use crate::estate::{Estate, Kind, is_pattern, meant_for};
use crate::rules;
use crate::rules::about::{self, Trees};
use crate::rules::baseline;
use crate::rules::policy::{self, Flags};
use crate::rules::waiver;

/// Reads all files, and runs every rule that what stands in them can decide.
pub(super) fn checked(
    args: &Check,
    flags: &Flags,
    own: Option<&Rules>,
    output: &mut Output,
) -> Result<Checked, Failure> {
    let mut collected = Collected::default();
    for path in &args.from {
        collect(path, args, &mut collected, output)?;
    }
    for (chart, count) in &collected.charts {
        let (files, chart) = (counted(*count, "file"), chart.display());
        output.note(&format!(
            "{files} of the Helm chart `{chart}` skipped: templates are not YAML; render it first: `helm \
             template {chart} > DIR/FILE.yaml`"
        ));
    }
    let since = args.since.as_ref().map(|revision| Since::read(revision, &args.from)).transpose()?;
    let former = since.as_ref().map(|since| former(since, args, &collected));
    let has_charts = !collected.charts.is_empty();
    let may_be_nothing = args.changed || args.from.iter().all(|path| args.excluded.has(path));
    let roots: Vec<String> = args.from.iter().map(|root| name_of(root)).collect();
    let mut judged = judge(collected, &roots, flags, own, output)?;
    if judged.is_nothing && !may_be_nothing {
        let failure = Failure::new("hagen found no file of a supported kind");
        return Err(if judged.templates == 0 && !has_charts {
            failure.hint("`hagen check --help` lists the supported kinds; hagen recognises a file by its content")
        } else {
            failure.hint("name the directory that the templates are rendered to")
        });
    }
    let revision = match former {
        None => None,
        Some(None) => Some(past::found(std::iter::once((&judged.document, judged.findings.as_slice())))),
        Some(Some(former)) => {
            let former = judge(former, &roots, flags, own, &mut Output::silent())?;
            Some(past::found(std::iter::once((&former.document, former.findings.as_slice()))))
        }
    };
    let before = Before { revision, read: std::mem::take(&mut judged.read) };
    let Judged { document, mut findings, said, .. } = judged;
    let note = past::hold(args, &mut [Part { document: &document, findings: &mut findings }], before, output)?;
    if args.changed {
        let read: HashSet<PathBuf> = args.from.iter().map(|root| paths::plain(root)).collect();
        for file in args.touched.iter().filter(|file| !paths::is_within(file, &read)) {
            output.note(&format!("{}: not checked; `files` in the configuration does not include it", file.display()));
        }
        keep_touched(&args.touched, &document, &mut findings);
    }
    let fails = policy::fails(&Policy::default(), flags, &findings);
    let notes = [said].into_iter().chain(note).collect();
    Ok(Checked { environment: None, document, findings, fail_on: fail_on(flags.fail_on, None), fails, notes })
}

/// Keeps the findings that show a line of one of these files.
fn keep_touched(touched: &[PathBuf], document: &Document, findings: &mut Vec<Diagnostic>) {
    let touched: HashSet<PathBuf> = touched.iter().map(|path| paths::plain(path)).collect();
    let is_touched = |source: &Source| paths::is_within(Path::new(&source.name), &touched);
    let files: Vec<bool> = document.sources.iter().map(is_touched).collect();
    findings.retain(|finding| {
        let mut labels = finding.related.iter().chain([&finding.primary]);
        labels.any(|label| files.get(document.span(&label.place).file as usize) == Some(&true))
    });
}

/// What came of files.
struct Judged {
    document: Document,
    findings: Vec<Diagnostic>,
    /// The files that findings are looked for in.
    read: HashSet<String>,
    /// How much was read, in words.
    said: String,
    /// How many files are templates.
    templates: usize,
    /// Whether nothing is known to read any of them.
    is_nothing: bool,
}

/// Runs every rule over files.
fn judge(
    collected: Collected,
    roots: &[String],
    flags: &Flags,
    own: Option<&Rules>,
    output: &mut Output,
) -> Result<Judged, Failure> {
    let mut estate =
        Estate::read(collected.texts).below(roots).deployed_by(collected.pipelines.into_values().collect());
    let marked = marked(&estate, &collected.marked);
    let (templates, mut found) = templates(&estate.sources, std::mem::take(&mut estate.problems));
    // The rules need to know which files are read only in part.
    estate.problems.clone_from(&found);
    if let Some(first) = templates.first() {
        let (files, name) = (counted(templates.len(), "file"), &estate.sources[*first as usize].name);
        let such = if templates.len() == 1 { name.clone() } else { format!("{name} and others") };
        output.note(&format!("{files} skipped: templates are not YAML ({such}); render them first"));
    }
    let is_nothing = estate.files.is_empty() && found.is_empty();
    // A note or test data that is not YAML hides no object of the system.
    let is_idle = |file: &u32| estate.unknown.binary_search(file).is_ok();
    let infos = found.iter().filter(|problem| problem.level == Level::Info).filter_map(span);
    let idle: BTreeSet<u32> = infos.map(|span| span.file).filter(is_idle).collect();
    // Of templates and of files with problems something is said already.
    let mut said = templates.clone();
    said.extend(found.iter().filter_map(span).map(|span| span.file));
    estate.unknown.retain(|index| !said.contains(index));
    for source in estate.unknown.iter().map(|index| &estate.sources[*index as usize]) {
        match meant_for(source) {
            Some(program) => output.note(&format!("{}: not read; it contains no {program} configuration", source.name)),
            None => output.detail(&format!("{}: not a supported kind of file", source.name)),
        }
    }
    let mut unreadable = found.iter().filter(|problem| baseline::is_unreadable(&problem.id));
    let is_readable = unreadable.all(|problem| span(problem).is_some_and(|span| idle.contains(&span.file)));
    found.extend(marked);
    let blueprints = mistaken::blueprints(&estate, output);
    let said = how_much(estate.sources.len() - templates.len(), estate.unknown.len(), blueprints);
    // The documents above the syntax error of a template are only a part of it.
    let is_skipped = |place: &Place| matches!(place, Place::Span(span) if templates.contains(&span.file));
    let shows_skipped =
        |found: &Diagnostic| found.related.iter().chain([&found.primary]).any(|label| is_skipped(&label.place));
    found.extend(rules::check_files(&estate).into_iter().filter(|found| !shows_skipped(found)));
    if let Some(own) = own {
        found.extend(own.check_files(&estate, output)?);
    }
    let policy = Policy::default();
    let mut sources = Arc::unwrap_or_clone(std::mem::take(&mut estate.sources));
    // A blueprint among them is checked by itself, and may have its findings in the same baseline. Beside a file that cannot be read
    // nobody knows what the others lack.
    let judged = |at: usize, source: &Source| {
        is_readable
            && !templates.contains(&(at as u32))
            && !idle.contains(&(at as u32))
            && !source.text.contains("hagen.dev/")
    };
    let read = sources.iter().enumerate().filter(|(at, source)| judged(*at, source));
    let read = read.map(|(_, source)| source.name.clone()).collect();
    // What looks like a waiver in a file that nobody reads, such as a page about waivers, is none.
    for index in estate.unknown.iter().chain(&templates) {
        let source = &mut sources[*index as usize];
        *source = Source::new(std::mem::take(&mut source.name), String::new());
    }
    let trees = estate.files.iter().filter(|file| file.kind.is_tree()).flat_map(|file| &file.documents);
    let root = waiver::texts(trees, &sources);
    let document = Document { sources, root };
    let verdict = policy::apply(&policy, &document, flags, found);
    let mut findings = verdict.findings;
    findings.extend(policy::leveled(&policy, &document, flags, verdict.unused));
    load::sort(&document, &mut findings);
    about::in_files(&Trees::of(estate.files.iter().flat_map(|file| &file.documents)), &mut findings);
    Ok(Judged { document, findings, read, said, templates: templates.len(), is_nothing })
}

/// The lowest level that fails: what the command line says, then the policy.
pub(super) fn fail_on(flag: Option<PolicyLevel>, policy: Option<PolicyLevel>) -> Option<Level> {
    flag.or(policy).unwrap_or_default().into()
}

fn counted(count: usize, word: &str) -> String {
    format!("{count} {word}{}", if count == 1 { "" } else { "s" })
}

/// What is wrong with files that begin with a byte-order mark. Readers of YAML know it; programs that read line by line take it
/// for a part of the first one.
fn marked(estate: &Estate, marked: &[usize]) -> Vec<Diagnostic> {
    let of = |trees: bool| -> BTreeSet<usize> {
        // A shell only complains of the first line, and goes on.
        let files = estate.files.iter().filter(|file| file.kind.is_tree() == trees && file.kind != Kind::Shell);
        files.map(|file| file.index as usize).collect()
    };
    // What stands in an entry of a ConfigMap begins with no mark of its own.
    let (by_lines, trees) = (of(false), of(true));
    let problem = |index: &usize| {
        let start = Place::Span(Span { file: *index as u32, start: 0, end: 0 });
        Diagnostic::error("BP300", start, "the file begins with a byte-order mark")
            .because("the program reads the mark as part of the first line and does not start")
            .fix("save it as UTF-8 without a byte-order mark")
    };
    marked.iter().filter(|index| by_lines.contains(index) && !trees.contains(index)).map(problem).collect()
}

/// How much was looked at.
fn how_much(read: usize, unknown: usize, blueprints: usize) -> String {
    let mut said = format!("{} read", counted(read, "file"));
    if blueprints > 0 {
        said += &format!("; {} not judged", counted(blueprints, "blueprint"));
    }
    if unknown > 0 {
        said += &format!("; {unknown} not judged: not a supported kind of file (`--verbose` names them)");
    }
    said
}

/// The files that are templates and therefore no YAML, and the problems of the others.
fn templates(sources: &[Source], problems: Vec<Diagnostic>) -> (BTreeSet<u32>, Vec<Diagnostic>) {
    let broken = problems.iter().filter(|problem| problem.id == "BP001").filter_map(span);
    let of_template = broken.filter(|span| {
        let source = sources.get(span.file as usize);
        source.is_some_and(|source| {
            is_pattern(&source.name) || is_template(&source.text, source.position(span.start).line)
        })
    });
    let files: BTreeSet<u32> = of_template.map(|span| span.file).collect();
    let kept = problems.into_iter().filter(|problem| span(problem).is_none_or(|span| !files.contains(&span.file)));
    let kept = kept.collect();
    (files, kept)
}

/// Where a problem of a file stands.
const fn span(problem: &Diagnostic) -> Option<Span> {
    match problem.primary.place {
        Place::Span(span) => Some(span),
        _ => None,
    }
}

/// Whether a text with a syntax error at a line is a template. A template has statements of Go, Jinja, ERB or Terraform, or a placeholder on that
/// line or the one above, where the parser may have been misled. Braces in Prometheus rules only lack their quotes.
fn is_template(text: &str, line: usize) -> bool {
    const WORDS: [&str; 6] = [".Values.", ".Release.", ".Chart.", "{{- include ", "{{ include ", "{{- template "];
    const PROMETHEUS: [&str; 4] = ["$labels", "$value", "$externalLabels", "$externalURL"];
    let holds =
        |line: &str| line.contains("{{") && !PROMETHEUS.iter().any(|word| line.contains(word)) || has_placeholder(line);
    let spoken = |line: &str| {
        // The text of an alert may have statements too, but it is indented.
        line.starts_with("{{")
            || ["{%", "{#", "<%", "%{"].iter().any(|mark| line.trim_start().starts_with(mark))
            || line.contains("{{") && WORDS.iter().any(|word| line.contains(word))
    };
    let above = line.checked_sub(2).and_then(|above| text.lines().nth(above));
    text.lines().any(spoken)
        || text.lines().nth(line.saturating_sub(1)).is_some_and(holds)
        || is_valid_when_filled(text)
        || above.is_some_and(|above| above.contains(": {{") && holds(above))
}

/// Whether a text is YAML once envsubst, Terraform or sed has replaced its variables.
fn is_valid_when_filled(text: &str) -> bool {
    let mut filled = String::new();
    for mut line in text.split_inclusive('\n').filter(|line| !is_variable(line)) {
        while let Some((before, (_, behind))) =
            line.split_once("${").and_then(|(before, rest)| Some((before, rest.split_once('}')?)))
        {
            filled.extend([before, "x"]);
            line = behind;
        }
        filled.push_str(line);
    }
    filled != text
        && yaml::parse_foreign(&Source::new("filled", filled), 0).1.iter().all(|problem| problem.id != "BP001")
}

/// Whether a line holds only a variable or a token, which a script replaces with further lines.
fn is_variable(line: &str) -> bool {
    let line = line.trim();
    line.starts_with("${") && line.ends_with('}')
        || ["$", "__", "%%", "@@"].iter().any(|start| line.starts_with(start)) && !line.contains([' ', ':'])
}
