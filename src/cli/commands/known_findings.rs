//! `hagen check --baseline` and `--since`: separates existing findings from new ones.

use std::collections::{BTreeSet, HashSet};
use std::path::{Path, PathBuf};

use crate::blueprint::raw::PolicyLevel;
use crate::cli::args::Check;
use crate::cli::build::is_build_failure;
use crate::cli::output::Console;
use crate::cli::paths::{normalize, relative_to, with_slashes};
use crate::cli::whole_file::write_whole;
use crate::cli::{Failure, inputs};
use crate::diagnostics::{BaselineState, Diagnostic, Level};
use crate::document::{Document, text};
use crate::report::one_line;
use crate::rules::baseline::{self, Baseline, Broken, Entry, Held, Run};
use crate::rules::policy;
use crate::rules::revision::{CurrentFinding, RevisionComparison};

/// The size limit of a baseline. It holds about half a million findings.
const MAX_BASELINE_BYTES: u64 = 64 << 20;

/// The findings of one run, with their document.
pub(super) struct RunFindings<'a> {
    pub document: &'a Document,
    pub environment: Option<&'a str>,
    pub findings: &'a mut [Diagnostic],
}

/// The inputs of the comparison with earlier findings.
pub(super) struct PriorFindings {
    /// The findings at the `--since` revision, under the current file names.
    pub revision: Option<RevisionComparison>,
    /// The fully checked files. Baseline entries of other files are left alone.
    pub read: HashSet<String>,
}

impl PriorFindings {
    /// Whether a waiver that the change adds covers one of the findings.
    pub(super) fn has_new_waiver(&self, findings: &[Diagnostic]) -> bool {
        let mut revisions = self.revision.iter();
        revisions.any(|revision| findings.iter().any(|finding| revision.has_new_waiver(finding)))
    }
}

/// The findings of the base revision that make a current finding an old one. A waived finding is among them only under
/// the base's policy, which ignores a reworded waiver. Otherwise the removal of a waiver would go unnoticed.
pub(super) fn old_findings<'a>(args: &Check, findings: &'a [Diagnostic]) -> impl Iterator<Item = &'a Diagnostic> {
    findings
        .iter()
        .filter(|finding| finding.waived.is_none() || args.base_policy.is_some())
}

/// Marks existing findings and handles `--write-baseline`. Returns a note to print below the report.
pub(super) fn mark_existing(
    args: &Check,
    parts: &mut [RunFindings<'_>],
    before: PriorFindings,
    output: &mut Console,
) -> Result<Option<String>, Failure> {
    if args.baseline.is_none() && before.revision.is_none() {
        return Ok(None);
    }
    for finding in parts.iter_mut().flat_map(|part| part.findings.iter_mut()) {
        finding.past = Some(BaselineState::New);
        if args.base_policy.is_some() && before.has_new_waiver(std::slice::from_ref(finding)) {
            finding.waived = None;
        }
    }
    let note = match &args.baseline {
        Some(path) => apply_baseline(args, &BaselineFile::new(path), parts, &before.read, output)?,
        None => None,
    };
    if let Some(revision) = before.revision {
        revision.mark_unchanged(comparable_findings(args, parts));
    }
    Ok(note)
}

/// Compares findings with the baseline file, or writes it.
fn apply_baseline(
    args: &Check,
    file: &BaselineFile,
    parts: &mut [RunFindings<'_>],
    read: &HashSet<String>,
    output: &mut Console,
) -> Result<Option<String>, Failure> {
    let read: BTreeSet<String> = read.iter().map(|name| file.relative_name(name)).collect();
    let mut candidates = baseline_candidates(args, parts, file);
    candidates.retain(|candidate| !baseline::is_unreadable(&candidate.entry.rule));
    let mut known = if args.write_baseline {
        file.salvage_entries()?
    } else {
        file.read_baseline(args)?
    };
    let scope = BaselineScope {
        run: file.run_record(args),
        read,
        runs: known.runs.clone(),
        file,
    };
    let reads_all = scope.reads_all(&known);
    // Keep the entries of other runs: other files, and Rego rules not given here.
    let is_in_scope = |entry: &Entry| {
        scope.is_in_scope(&entry.file, reads_all) && (!args.own.policies.is_empty() || !baseline::is_rego(entry))
    };
    if args.write_baseline {
        // With a configuration one command may write both parts.
        let part = args.typed.as_ref().map_or("", |_| {
            if args.from.is_empty() {
                " (blueprint)"
            } else {
                " (hand-written files)"
            }
        });
        output.note(&(write_baseline(file, known, candidates, scope.merged_runs(), is_in_scope)? + part));
        return Ok(None);
    }
    baseline::compare(&mut known, &mut candidates, BaselineState::Recorded, |name| {
        !file.directory.join(name).exists()
    });
    // With `--environment`, another environment may still need the entry.
    let obsolete: Vec<&Entry> = known
        .entries()
        .filter(|entry| args.environment.is_none() && is_in_scope(entry))
        .collect();
    for entry in &obsolete {
        output.detail(&format!(
            "{}: no longer found: {} {} {}",
            file.display_name, entry.file, entry.rule, entry.about
        ));
    }
    Ok(obsolete.first().map(|first| {
        let count = if obsolete.len() == 1 {
            "1 line no longer applies".to_owned()
        } else {
            format!("{} lines no longer apply", obsolete.len())
        };
        let such = format!("{} {}", first.rule, first.file);
        format!(
            "{}: {count} ({such}{}); `{}` rewrites it",
            file.display_name,
            if obsolete.len() == 1 { "" } else { ", …" },
            rewrite_command(args)
        )
    }))
}

/// Writes the findings, keeping out-of-scope entries. The summary counts new ones, so that pruning accepts none
/// unnoticed.
fn write_baseline(
    file: &BaselineFile,
    mut former: Baseline,
    mut candidates: Vec<Held<'_>>,
    runs: BTreeSet<Run>,
    is_in_scope: impl Fn(&Entry) -> bool,
) -> Result<String, Failure> {
    let mut new = Baseline::default();
    new.runs = runs;
    let is_first = former.is_empty();
    for candidate in &candidates {
        new.add(candidate.entry.clone());
    }
    let count = new.len();
    let files = new.entries().map(|entry| &entry.file).collect::<BTreeSet<_>>().len();
    new.keep(former.clone(), |entry| {
        !is_in_scope(entry) && !baseline::is_unreadable(&entry.rule)
    });
    write_whole(&file.path, new.text())?;
    baseline::compare(&mut former, &mut candidates, BaselineState::Recorded, |name| {
        !file.directory.join(name).exists()
    });
    let added = candidates
        .iter()
        .filter(|candidate| !candidate.finding.is_known())
        .count();
    candidates
        .iter_mut()
        .for_each(|candidate| candidate.finding.past = Some(BaselineState::Recorded));
    let plural = |count: usize, word: &str| format!("{count} {word}{}", if count == 1 { "" } else { "s" });
    let summary = format!(
        "{}: {} in {} recorded",
        file.display_name,
        plural(count, "finding"),
        plural(files, "file")
    );
    Ok(if is_first {
        summary
    } else {
        format!("{summary}, {added} of them new")
    })
}

/// The scope of this run and of the runs that wrote the baseline.
struct BaselineScope<'a> {
    run: Run,
    /// The files of which every finding was looked for, as the baseline names them.
    read: BTreeSet<String>,
    runs: BTreeSet<Run>,
    file: &'a BaselineFile,
}

impl BaselineScope<'_> {
    /// Whether everything of the baseline that is still there is read now.
    fn reads_all(&self, baseline: &Baseline) -> bool {
        let files: BTreeSet<&String> = baseline.entries().map(|entry| &entry.file).collect();
        files
            .into_iter()
            .all(|name| self.read.contains(name) || !self.file.path_exists(name))
    }

    /// Whether this run can retire a file's entries: the file was read or deleted, and the recorded context was read
    /// too. Without a recorded context, every file of the baseline must have been read.
    fn is_in_scope(&self, name: &str, reads_all: bool) -> bool {
        let is_read = self.read.contains(name)
            || !self.read.is_empty() && self.file.is_below(name, &self.run) && !self.file.path_exists(name);
        let same = |run: &&Run| run.in_files == self.run.in_files && self.file.is_below(name, run);
        let mut former = self.runs.iter().filter(same).peekable();
        is_read
            && if former.peek().is_none() {
                reads_all
            } else {
                former.all(|run| self.covers(&self.run, run))
            }
    }

    /// Whether a run looks at all that another one looked at, as far as it is still there.
    fn covers(&self, run: &Run, other: &Run) -> bool {
        let is_seen = |root: &String| self.file.is_below(root, run) || !self.file.path_exists(root);
        run.in_files == other.in_files && other.roots.iter().all(is_seen)
    }

    /// The runs to record in the baseline. A run that another one covers adds nothing.
    fn merged_runs(&self) -> BTreeSet<Run> {
        if self.read.is_empty() || self.runs.iter().any(|other| self.covers(other, &self.run)) {
            return self.runs.clone();
        }
        let others = self.runs.iter().filter(|other| !self.covers(&self.run, other)).cloned();
        others.chain([self.run.clone()]).collect()
    }
}

/// The findings that can count as existing. Errors that invalidate a blueprint are excluded.
fn comparable_findings<'a>(args: &Check, parts: &'a mut [RunFindings<'_>]) -> Vec<CurrentFinding<'a>> {
    let in_files = !args.from.is_empty();
    let mut all = Vec::new();
    for part in parts {
        for finding in part.findings.iter_mut() {
            let needs_build = args.require_coverage && is_build_failure(finding);
            if finding.waived.is_some() || needs_build || (!in_files && policy::is_fixed(finding)) {
                continue;
            }
            all.push(CurrentFinding {
                document: part.document,
                environment: part.environment,
                finding,
            });
        }
    }
    all
}

/// The findings that a baseline can hold, with their keys.
fn baseline_candidates<'a>(args: &Check, parts: &'a mut [RunFindings<'_>], file: &BaselineFile) -> Vec<Held<'a>> {
    let mut candidates = Vec::new();
    for CurrentFinding { document, finding, .. } in comparable_findings(args, parts) {
        candidates.push(Held {
            entry: Entry::of(finding, file.relative_name(finding_file(document, finding))),
            finding,
            said: String::new(),
        });
    }
    candidates
}

fn finding_file<'a>(document: &'a Document, finding: &Diagnostic) -> &'a str {
    let span = document.span(&finding.primary.place);
    document
        .sources
        .get(span.file as usize)
        .map_or("", |source| source.name.as_str())
}

struct BaselineFile {
    path: PathBuf,
    display_name: String,
    /// Names in the baseline are relative to this, so they do not depend on the working directory.
    directory: PathBuf,
}

impl BaselineFile {
    fn new(path: &Path) -> Self {
        let directory = normalize(path).parent().map_or_else(PathBuf::new, Path::to_path_buf);
        Self {
            path: path.to_path_buf(),
            display_name: one_line(&path.display().to_string()),
            directory,
        }
    }

    /// The name of a file as the baseline has it.
    fn relative_name(&self, file: &str) -> String {
        if file == "-" {
            return file.to_owned();
        }
        let path = normalize(Path::new(file));
        if let Ok(below) = path.strip_prefix(&self.directory) {
            return with_slashes(below);
        }
        // One of both may be named by way of a link.
        match (path.canonicalize(), self.directory.canonicalize()) {
            (Ok(path), Ok(directory)) => relative_to(&directory, &path),
            _ => relative_to(&self.directory, &path),
        }
    }

    /// The absolute path of a name in the baseline.
    fn resolve_name(&self, name: &str) -> PathBuf {
        normalize(&self.directory.join(name))
    }

    /// Whether a file or directory that the baseline names is there.
    fn path_exists(&self, name: &str) -> bool {
        self.resolve_name(name).exists()
    }

    /// Whether a name is one of those that a run was given, or lies below one.
    fn is_below(&self, name: &str, run: &Run) -> bool {
        let place = self.resolve_name(name);
        run.roots.iter().any(|root| place.starts_with(self.resolve_name(root)))
    }

    /// The inputs of a check, as the baseline records them.
    fn run_record(&self, args: &Check) -> Run {
        let named = args
            .blueprint
            .iter()
            .chain(&args.from)
            .map(|root| self.relative_name(&root.to_string_lossy()));
        let roots = named
            .map(|name| if name.is_empty() { ".".to_owned() } else { name })
            .collect();
        Run {
            in_files: !args.from.is_empty(),
            roots,
        }
    }

    fn read_text(&self) -> Result<String, Failure> {
        let bytes = inputs::read_limited(&self.path, MAX_BASELINE_BYTES + 1)
            .map_err(|error| Failure::from_io("read", &self.path, &error))?;
        if bytes.len() as u64 > MAX_BASELINE_BYTES {
            return Err(Failure::new(format!("{} is larger than 64 MiB", self.display_name))
                .hint("name the file that `--write-baseline` wrote"));
        }
        self.decode(&bytes)
    }

    fn decode(&self, bytes: &[u8]) -> Result<String, Failure> {
        text::decode(bytes).map_err(|_| {
            Failure::new(format!(
                "{}: this is not a baseline: it is not a text file",
                self.display_name
            ))
        })
    }

    fn read_baseline(&self, args: &Check) -> Result<Baseline, Failure> {
        if let Some(policy) = &args.base_policy {
            let Some(bytes) = &policy.baseline else {
                return Ok(Baseline::default());
            };
            return Baseline::parse(&self.decode(bytes)?).map_err(|broken| self.parse_failure(&broken, args));
        }
        if !self.path.exists() {
            return Err(
                Failure::new(format!("cannot read {}: it does not exist", self.display_name))
                    .hint(format!("`{}` writes it", rewrite_command(args))),
            );
        }
        Baseline::parse(&self.read_text()?).map_err(|broken| self.parse_failure(&broken, args))
    }

    /// Reads the entries that can be kept when the file is rewritten.
    fn salvage_entries(&self) -> Result<Baseline, Failure> {
        if !self.path.exists() {
            return Ok(Baseline::default());
        }
        Baseline::salvage(&self.read_text()?).map_err(|broken| {
            let what = match broken {
                Broken::Newer(version) => format!("a newer hagen wrote it (format {})", one_line(&version)),
                _ => "this is not a baseline, and it would be overwritten".to_owned(),
            };
            Failure::new(format!("{}: {what}", self.display_name)).hint("name another file, or remove this one first")
        })
    }

    fn parse_failure(&self, broken: &Broken, args: &Check) -> Failure {
        let (place, what) = match broken {
            Broken::Empty => (String::new(), "the file is empty".to_owned()),
            Broken::Foreign => (String::new(), "this is not a baseline of hagen".to_owned()),
            Broken::Newer(version) => {
                let what = format!("a newer hagen wrote it (format {})", one_line(version));
                return Failure::new(format!("{}: {what}", self.display_name)).hint("use that version here, too");
            }
            Broken::Conflict(line) => (format!(":{line}"), "the file has merge conflict markers".to_owned()),
            Broken::Line(line) => (
                format!(":{line}"),
                "this line does not have the baseline format `FILE RULE PLACE`".to_owned(),
            ),
        };
        let anew = format!("`{}` rewrites it", rewrite_command(args));
        let hint = match broken {
            Broken::Conflict(_) => {
                format!("keep the lines of both sides, and remove the markers; {anew} with all current findings")
            }
            Broken::Foreign => "name the file that `--write-baseline` wrote".to_owned(),
            _ => anew,
        };
        Failure::new(format!("{}{place}: {what}", self.display_name)).hint(hint)
    }
}

/// The command that writes the baseline of a check.
fn rewrite_command(args: &Check) -> String {
    // Use the arguments as typed; the configuration will add the rest again.
    let args = args.typed.as_deref().unwrap_or(args);
    let quoted = |text: &str| {
        let plain = !text.is_empty() && text.chars().all(|c| c.is_alphanumeric() || "-_./=,:+@\\".contains(c));
        if plain {
            text.to_owned()
        } else {
            format!("'{}'", one_line(text).replace('\'', "'\\''"))
        }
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
    add(
        "--exclude-directories",
        args.exclude_directories.iter().map(|names| names.join(",")).collect(),
    );
    add("--config", paths(args.config.config.as_slice()));
    let name = |level: PolicyLevel| Option::<Level>::from(level).map_or("off", Level::name);
    add(
        "--level",
        args.levels
            .iter()
            .map(|(rule, level)| format!("{rule}={}", name(*level)))
            .collect(),
    );
    add("--templates", paths(args.templates.as_slice()));
    add("--policy", paths(&args.own.policies));
    add("--namespace", args.own.namespaces.clone());
    add("--data", paths(&args.own.data));
    add("--entry", paths(&args.entries));
    add("--charts", paths(args.chart_directory.as_slice()));
    add("--baseline", paths(args.baseline.as_slice()));
    words.extend(args.build.then(|| "--build".to_owned()));
    words.extend(args.require_coverage.then(|| "--require-coverage".to_owned()));
    words.extend(args.config.no_config.then(|| "--no-config".to_owned()));
    words.push("--write-baseline".to_owned());
    words.join(" ")
}

/// Whether a file is the baseline itself, which is nothing to be checked.
pub(super) fn is_baseline(args: &Check, file: &Path) -> bool {
    let Some(baseline) = &args.baseline else { return false };
    baseline.file_name() == file.file_name() && normalize(baseline) == normalize(file)
}
