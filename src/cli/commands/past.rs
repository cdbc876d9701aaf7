//! `hagen check --baseline` and `--since`: the findings that were there before, told apart from new ones.

use std::collections::{BTreeSet, HashSet};
use std::path::{Path, PathBuf};

use crate::blueprint::raw::PolicyLevel;
use crate::cli::args::Check;
use crate::cli::output::Output;
use crate::cli::paths::{beside, joined, plain};
use crate::cli::{Failure, inputs};
use crate::diagnostics::{Diagnostic, Level, Past};
use crate::document::{Document, text};
use crate::report::one_line;
use crate::rules::baseline::{self, Baseline, Broken, Entry, Held, Run};
use crate::rules::policy;

/// The size limit of a baseline. It holds about half a million findings.
const BYTES: u64 = 64 << 20;

/// What was found in one run, with the texts that it was found in.
pub(super) struct Part<'a> {
    /// The texts.
    pub document: &'a Document,
    /// What was found.
    pub findings: &'a mut [Diagnostic],
}

/// What a check is held against.
pub(super) struct Before {
    /// What was found at the revision of `--since`, by the names that files have now.
    pub revision: Option<Baseline>,
    /// The files of which every finding was looked for, by their names: what stands in the baseline of others is not judged.
    pub read: HashSet<String>,
}

/// Marks what was there before, and writes the baseline when that is asked for. What is to be said of it comes back, to stand below
/// the report.
pub(super) fn hold(
    args: &Check,
    parts: &mut [Part<'_>],
    before: Before,
    output: &mut Output,
) -> Result<Option<String>, Failure> {
    if args.baseline.is_none() && before.revision.is_none() {
        return Ok(None);
    }
    for finding in parts.iter_mut().flat_map(|part| part.findings.iter_mut()) {
        finding.past = Some(Past::New);
    }
    let note = match &args.baseline {
        Some(path) => of_file(args, &File::of(path), parts, &before.read, output)?,
        None => None,
    };
    if let Some(mut revision) = before.revision {
        let names: HashSet<&str> =
            parts.iter().flat_map(|part| &part.document.sources).map(|source| source.name.as_str()).collect();
        let mut held = held(args, parts, |name| name.to_owned(), said);
        baseline::compare(&mut revision, &mut held, Past::Unchanged, |file| !names.contains(file));
    }
    Ok(note)
}

/// Holds findings against a file, or writes it.
fn of_file(
    args: &Check,
    file: &File,
    parts: &mut [Part<'_>],
    read: &HashSet<String>,
    output: &mut Output,
) -> Result<Option<String>, Failure> {
    let read: BTreeSet<String> = read.iter().map(|name| file.name(name)).collect();
    let mut held = held(args, parts, |name| file.name(name), |_, _| String::new());
    held.retain(|one| !baseline::is_unreadable(&one.entry.rule));
    let mut known = if args.write_baseline { file.salvage()? } else { file.read(args)? };
    let looked = Looked { run: file.run(args), read, runs: known.runs.clone(), file };
    let reads_all = looked.reads_all(&known);
    // What another run looks at stays as it is: other files, and rules in Rego that were not given here.
    let is_judged = |entry: &Entry| {
        looked.is_judged(&entry.file, reads_all) && (!args.own.policies.is_empty() || !baseline::is_own(entry))
    };
    if args.write_baseline {
        // With a configuration one command may write both parts.
        let part = args
            .typed
            .as_ref()
            .map_or("", |_| if args.from.is_empty() { " (blueprint)" } else { " (hand-written files)" });
        output.note(&(write(file, known, held, looked.runs(), is_judged)? + part));
        return Ok(None);
    }
    baseline::compare(&mut known, &mut held, Past::Recorded, |name| !file.directory.join(name).exists());
    // Of one environment alone nobody knows what the others need.
    let over: Vec<&Entry> = known.entries().filter(|entry| args.environment.is_none() && is_judged(entry)).collect();
    for entry in &over {
        output.detail(&format!("{}: no longer found: {} {} {}", file.shown, entry.file, entry.rule, entry.about));
    }
    Ok(over.first().map(|first| {
        let count = if over.len() == 1 {
            "1 line no longer applies".to_owned()
        } else {
            format!("{} lines no longer apply", over.len())
        };
        let such = format!("{} {}", first.rule, first.file);
        format!(
            "{}: {count} ({such}{}); `{}` rewrites it",
            file.shown,
            if over.len() == 1 { "" } else { ", …" },
            command(args)
        )
    }))
}

/// Writes findings into the file, beside what it has of things that were not judged, and says what came of it: who only wants to
/// be rid of old lines shall see that new ones came.
fn write(
    file: &File,
    mut former: Baseline,
    mut held: Vec<Held<'_>>,
    runs: BTreeSet<Run>,
    is_judged: impl Fn(&Entry) -> bool,
) -> Result<String, Failure> {
    let mut new = Baseline::default();
    new.runs = runs;
    let is_first = former.is_empty();
    for one in &held {
        new.add(one.entry.clone());
    }
    let (count, files) = (new.len(), new.entries().map(|entry| &entry.file).collect::<BTreeSet<_>>().len());
    new.keep(former.clone(), |entry| !is_judged(entry) && !baseline::is_unreadable(&entry.rule));
    std::fs::write(&file.path, new.text()).map_err(|error| Failure::system("write", &file.path, &error))?;
    baseline::compare(&mut former, &mut held, Past::Recorded, |name| !file.directory.join(name).exists());
    let added = held.iter().filter(|one| !one.finding.is_known()).count();
    held.iter_mut().for_each(|one| one.finding.past = Some(Past::Recorded));
    let plural = |count: usize, word: &str| format!("{count} {word}{}", if count == 1 { "" } else { "s" });
    let said = format!("{}: {} in {} recorded", file.shown, plural(count, "finding"), plural(files, "file"));
    Ok(if is_first { said } else { format!("{said}, {added} of them new") })
}

/// What this run looks at, beside what was looked at when the baseline was written.
struct Looked<'a> {
    run: Run,
    /// The files of which every finding was looked for, as the baseline names them.
    read: BTreeSet<String>,
    runs: BTreeSet<Run>,
    file: &'a File,
}

impl Looked<'_> {
    /// Whether everything of the baseline that is still there is read now.
    fn reads_all(&self, baseline: &Baseline) -> bool {
        let files: BTreeSet<&String> = baseline.entries().map(|entry| &entry.file).collect();
        files.into_iter().all(|name| self.read.contains(name) || !self.file.has(name))
    }

    /// Whether a line of a file that is not found any more is over: the file was read, or is gone, and nothing that was looked at
    /// beside it is missing now. Where nobody wrote down what that was, everything in the baseline must have been read.
    fn is_judged(&self, name: &str, reads_all: bool) -> bool {
        let is_read = self.read.contains(name)
            || !self.read.is_empty() && self.file.is_below(name, &self.run) && !self.file.has(name);
        let same = |run: &&Run| run.in_files == self.run.in_files && self.file.is_below(name, run);
        let mut former = self.runs.iter().filter(same).peekable();
        is_read && if former.peek().is_none() { reads_all } else { former.all(|run| self.covers(&self.run, run)) }
    }

    /// Whether a run looks at all that another one looked at, as far as it is still there.
    fn covers(&self, run: &Run, other: &Run) -> bool {
        let is_seen = |root: &String| self.file.is_below(root, run) || !self.file.has(root);
        run.in_files == other.in_files && other.roots.iter().all(is_seen)
    }

    /// What the baseline will say that was looked at: a run over a part of what another one looked at adds nothing.
    fn runs(&self) -> BTreeSet<Run> {
        if self.read.is_empty() || self.runs.iter().any(|other| self.covers(other, &self.run)) {
            return self.runs.clone();
        }
        let others = self.runs.iter().filter(|other| !self.covers(&self.run, other)).cloned();
        others.chain([self.run.clone()]).collect()
    }
}

/// The findings that can be known from before, with what they are known by. What keeps a blueprint from being used is not among them.
fn held<'a>(
    args: &Check,
    parts: &'a mut [Part<'_>],
    name: impl Fn(&str) -> String,
    said: impl Fn(&Document, &Diagnostic) -> String,
) -> Vec<Held<'a>> {
    let in_files = !args.from.is_empty();
    let mut all = Vec::new();
    for part in parts {
        let document = part.document;
        for finding in part.findings.iter_mut() {
            if !finding.counts() || (!in_files && policy::is_fixed(finding)) {
                continue;
            }
            let entry = Entry::of(finding, name(file_of(document, finding)));
            let said = said(document, finding);
            all.push(Held { finding, entry, said });
        }
    }
    all
}

/// The findings of a revision.
pub(super) fn found<'a>(parts: impl Iterator<Item = (&'a Document, &'a [Diagnostic])>) -> Baseline {
    let mut baseline = Baseline::default();
    for (document, findings) in parts {
        for finding in findings.iter().filter(|finding| finding.waived.is_none()) {
            baseline.add_said(Entry::of(finding, file_of(document, finding).to_owned()), said(document, finding));
        }
    }
    baseline
}

/// The name of the file that a finding stands in.
fn file_of<'a>(document: &'a Document, finding: &Diagnostic) -> &'a str {
    let span = document.span(&finding.primary.place);
    document.sources.get(span.file as usize).map_or("", |source| source.name.as_str())
}

/// What a finding says, with the lines that it shows: where one of them was changed, the change has touched it.
fn said(document: &Document, finding: &Diagnostic) -> String {
    let mut said = finding.title.clone();
    for label in std::iter::once(&finding.primary).chain(&finding.related) {
        let span = document.span(&label.place);
        let source = document.sources.get(span.file as usize);
        let marked = source.and_then(|source| source.text.get(span.start as usize..span.end as usize));
        said.push('\n');
        said.push_str(marked.and_then(|text| text.lines().next()).unwrap_or_default().trim());
        // What else a change brought into a file that cannot be read nobody sees: all of it is what the finding shows.
        if baseline::is_unreadable(&finding.id) {
            said.push_str(source.map_or("", |source| &source.text));
        }
    }
    said
}

/// The file of a baseline.
struct File {
    path: PathBuf,
    shown: String,
    /// Where it lies: names in it are told from there, so that they are the same wherever the command runs.
    directory: PathBuf,
}

impl File {
    fn of(path: &Path) -> Self {
        let directory = plain(path).parent().map_or_else(PathBuf::new, Path::to_path_buf);
        Self { path: path.to_path_buf(), shown: one_line(&path.display().to_string()), directory }
    }

    /// The name of a file as the baseline has it.
    fn name(&self, file: &str) -> String {
        if file == "-" {
            return file.to_owned();
        }
        let path = plain(Path::new(file));
        if let Ok(below) = path.strip_prefix(&self.directory) {
            return joined(below);
        }
        // One of both may be named by way of a link.
        match (path.canonicalize(), self.directory.canonicalize()) {
            (Ok(path), Ok(directory)) => beside(&directory, &path),
            _ => beside(&self.directory, &path),
        }
    }

    /// Where a file is that the baseline names.
    fn place(&self, name: &str) -> PathBuf {
        plain(&self.directory.join(name))
    }

    /// Whether a file or directory that the baseline names is there.
    fn has(&self, name: &str) -> bool {
        self.place(name).exists()
    }

    /// Whether a name is one of those that a run was given, or lies below one.
    fn is_below(&self, name: &str, run: &Run) -> bool {
        let place = self.place(name);
        run.roots.iter().any(|root| place.starts_with(self.place(root)))
    }

    /// What a check looks at, as the baseline names it.
    fn run(&self, args: &Check) -> Run {
        let named = args.blueprint.iter().chain(&args.from).map(|root| self.name(&root.to_string_lossy()));
        let roots = named.map(|name| if name.is_empty() { ".".to_owned() } else { name }).collect();
        Run { in_files: !args.from.is_empty(), roots }
    }

    fn text(&self) -> Result<String, Failure> {
        let bytes =
            inputs::at_most(&self.path, BYTES + 1).map_err(|error| Failure::system("read", &self.path, &error))?;
        if bytes.len() as u64 > BYTES {
            return Err(Failure::new(format!("{} is larger than 64 MiB", self.shown))
                .hint("name the file that `--write-baseline` wrote"));
        }
        text::decode(bytes)
            .map_err(|_| Failure::new(format!("{}: this is not a baseline: it is not a text file", self.shown)))
    }

    /// What stands in it, for a check.
    fn read(&self, args: &Check) -> Result<Baseline, Failure> {
        if !self.path.exists() {
            return Err(Failure::new(format!("cannot read {}: it does not exist", self.shown))
                .hint(format!("`{}` writes it", command(args))));
        }
        Baseline::parse(&self.text()?).map_err(|broken| self.refused(&broken, args))
    }

    /// What can be kept of it when it is written anew.
    fn salvage(&self) -> Result<Baseline, Failure> {
        if !self.path.exists() {
            return Ok(Baseline::default());
        }
        Baseline::salvage(&self.text()?).map_err(|broken| {
            let what = match broken {
                Broken::Newer(version) => format!("a newer hagen wrote it (format {})", one_line(&version)),
                _ => "this is not a baseline, and it would be overwritten".to_owned(),
            };
            Failure::new(format!("{}: {what}", self.shown)).hint("name another file, or remove this one first")
        })
    }

    fn refused(&self, broken: &Broken, args: &Check) -> Failure {
        let (place, what) = match broken {
            Broken::Empty => (String::new(), "the file is empty".to_owned()),
            Broken::Foreign => (String::new(), "this is not a baseline of hagen".to_owned()),
            Broken::Newer(version) => {
                let what = format!("a newer hagen wrote it (format {})", one_line(version));
                return Failure::new(format!("{}: {what}", self.shown)).hint("use that version here, too");
            }
            Broken::Conflict(line) => (format!(":{line}"), "the file has merge conflict markers".to_owned()),
            Broken::Line(line) => {
                (format!(":{line}"), "this line does not have the baseline format `FILE RULE PLACE`".to_owned())
            }
        };
        let anew = format!("`{}` rewrites it", command(args));
        let hint = match broken {
            Broken::Conflict(_) => {
                format!("keep the lines of both sides, and remove the markers; {anew} with all current findings")
            }
            Broken::Foreign => "name the file that `--write-baseline` wrote".to_owned(),
            _ => anew,
        };
        Failure::new(format!("{}{place}: {what}", self.shown)).hint(hint)
    }
}

/// The command that writes the baseline of a check.
fn command(args: &Check) -> String {
    // What the configuration adds, it adds again.
    let args = args.typed.as_deref().unwrap_or(args);
    let quoted = |text: &str| {
        let plain = !text.is_empty() && text.chars().all(|c| c.is_alphanumeric() || "-_./=,:+@\\".contains(c));
        if plain { text.to_owned() } else { format!("'{}'", one_line(text).replace('\'', "'\\''")) }
    };
    let mut words = vec!["hagen".to_owned(), "check".to_owned()];
    let mut add = |option: &str, values: Vec<String>| {
        for value in values {
            words.extend((!option.is_empty()).then(|| option.to_owned()));
            words.push(quoted(&value));
        }
    };
    let paths = |paths: &[PathBuf]| paths.iter().map(|path| path.display().to_string()).collect::<Vec<_>>();
    add("", paths(&args.blueprint));
    add("--files", paths(&args.from));
    add("--exclude", args.exclude.clone());
    add("--config", paths(args.config.config.as_slice()));
    let name = |level: PolicyLevel| Option::<Level>::from(level).map_or("off", Level::name);
    add("--level", args.levels.iter().map(|(rule, level)| format!("{rule}={}", name(*level))).collect());
    add("--templates", paths(args.templates.as_slice()));
    add("--policy", paths(&args.own.policies));
    add("--namespace", args.own.namespaces.clone());
    add("--data", paths(&args.own.data));
    add("--baseline", paths(args.baseline.as_slice()));
    words.extend(args.config.no_config.then(|| "--no-config".to_owned()));
    words.push("--write-baseline".to_owned());
    words.join(" ")
}

/// Whether a file is the baseline itself, which is nothing to be checked.
pub(super) fn is_baseline(args: &Check, file: &Path) -> bool {
    let Some(baseline) = &args.baseline else { return false };
    baseline.file_name() == file.file_name() && plain(baseline) == plain(file)
}
