//! Guards recall: a healthy hand-written system is quiet, and each fault that is planted in it is found.
//!
//! `system/` is the system. A fault in `faults/*.txt` begins with `== RULE LEVEL DESCRIPTION`, and each of its edits with
//! `@ FILE`. An edit has the lines of a unified diff. With only `+` lines it appends, and with none it deletes the file.
//! `HAGEN_FAULTS` selects the faults of one file or rule.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use hagen::diagnostics::{Diagnostic, Place};
use hagen::rules::{self, Check};
use hagen::scan::FileSet;

use crate::support::{RunResult, fixture, hagen_command, sample};

/// Texts by relative path.
pub type Files = BTreeMap<String, String>;

pub struct Fault {
    /// The file and line that define the fault.
    pub origin: String,
    pub rule: String,
    level: String,
    edits: Vec<Edit>,
}

#[derive(Default)]
struct Edit {
    file: String,
    old: String,
    new: String,
}

fn files_below(path: &Path) -> Vec<PathBuf> {
    if path.is_file() {
        fixture(path)
    } else {
        fixture(path).iter().flat_map(|entry| files_below(entry)).collect()
    }
}

fn read_directory(name: &str) -> Files {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/check").join(name);
    let relative = |path: &Path| path.strip_prefix(&root).unwrap().display().to_string();
    files_below(&root)
        .iter()
        .map(|path| (relative(path), std::fs::read_to_string(path).unwrap()))
        .collect()
}

pub fn healthy_system() -> Files {
    read_directory("system")
}

pub fn faults() -> Vec<Fault> {
    let mut faults: Vec<Fault> = Vec::new();
    for (name, text) in read_directory("faults").iter().filter(|(name, _)| !name.contains('/')) {
        for (line, number) in text
            .lines()
            .zip(1..)
            .filter(|(line, _)| !line.is_empty() && !line.starts_with('#'))
        {
            let origin = format!("{name}:{number}");
            if let ["==", rule, level, ..] = line.split(' ').collect::<Vec<_>>()[..] {
                faults.push(Fault {
                    origin,
                    rule: rule.to_owned(),
                    level: level.to_owned(),
                    edits: Vec::new(),
                });
                continue;
            }
            let edits = &mut faults.last_mut().expect(&origin).edits;
            if let Some(file) = line.strip_prefix("@ ") {
                edits.push(Edit {
                    file: file.to_owned(),
                    ..Edit::default()
                });
                continue;
            }
            let edit = edits.last_mut().expect(&origin);
            let text = line.strip_prefix(['-', '+', ' ']).expect(&origin);
            if !line.starts_with('+') {
                edit.old.extend([text, "\n"]);
            }
            if !line.starts_with('-') {
                edit.new.extend([text, "\n"]);
            }
        }
    }
    faults
}

impl Fault {
    /// Returns the system with this fault, or why an edit does not fit.
    pub fn plant(&self, system: &Files) -> Result<Files, String> {
        let mut files = system.clone();
        for Edit { file, old, new } in &self.edits {
            if old.is_empty() && new.is_empty() {
                files.remove(file).ok_or_else(|| format!("{file} does not exist"))?;
                continue;
            }
            let text = files.entry(file.clone()).or_default();
            if old.is_empty() {
                text.push_str(new);
                continue;
            }
            let starts: Vec<usize> = format!("\n{text}")
                .match_indices(&format!("\n{old}"))
                .map(|(at, _)| at)
                .collect();
            let [start] = starts[..] else {
                return Err(format!("{file} has {old:?} {} times", starts.len()));
            };
            text.replace_range(start..start + old.len(), new);
        }
        Ok(files)
    }

    fn verify(&self, system: &Files) -> Result<(), String> {
        let files = FileSet::read(self.plant(system)?);
        let findings = [files.problems.clone(), rules::check_files(&files)].concat();
        let own: Vec<&Diagnostic> = findings.iter().filter(|finding| finding.id == self.rule).collect();
        if own
            .iter()
            .map(|finding| finding.level)
            .min()
            .is_none_or(|level| level.name() != self.level)
        {
            let found: Vec<String> = findings
                .iter()
                .map(|it| format!("{} {}", it.id, it.level.name()))
                .collect();
            return Err(format!("expected {} {}, found {found:?}", self.rule, self.level));
        }
        match own
            .iter()
            .find(|finding| !matches!(finding.primary.place, Place::Span(_)))
        {
            Some(finding) => Err(format!("`{}` points at no line", finding.title)),
            None => Ok(()),
        }
    }
}

#[test]
fn the_healthy_system_is_quiet() {
    let line = "check --files system --format concise --fail-on info";
    let directory = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/check");
    RunResult::new(
        line,
        hagen_command(line.split(' ')).current_dir(directory).output().unwrap(),
    )
    .exits(0);
    // Waivers and exclusions do not apply here, as with the faults.
    let findings = rules::check_files(&FileSet::read(healthy_system()));
    assert!(findings.is_empty(), "{findings:#?}");
}

#[test]
fn each_planted_fault_is_found() {
    let system = healthy_system();
    let only = std::env::var("HAGEN_FAULTS").unwrap_or_default();
    let mut faults = faults();
    faults.retain(|fault| fault.origin.starts_with(&only) || fault.rule.starts_with(&only));
    assert!(!faults.is_empty(), "no fault matches `{only}`");
    if only.is_empty() {
        faults = sample(faults, 15);
    }
    let describe = |fault: &Fault| {
        fault
            .verify(&system)
            .err()
            .map(|problem| format!("{}: {problem}", fault.origin))
    };
    let missed: Vec<String> = faults.iter().filter_map(describe).collect();
    assert!(
        missed.is_empty(),
        "{} of {} faults:\n{}",
        missed.len(),
        faults.len(),
        missed.join("\n")
    );
}

#[test]
fn each_rule_has_a_fault_or_a_reason_to_read_only_blueprints() {
    let planted: BTreeSet<String> = faults().into_iter().map(|fault| fault.rule).collect();
    let tables = read_directory("faults/blueprint-only");
    let reasons: BTreeMap<&str, &str> = tables
        .values()
        .flat_map(|table| table.lines())
        .filter_map(|line| line.split_once('\t'))
        .collect();
    let wrong = rules::all().filter(|rule| {
        let reads_files = !matches!(rule.check, Check::Blueprint(_));
        planted.contains(rule.id) != reads_files || reasons.contains_key(rule.id) == reads_files
    });
    assert_eq!(wrong.map(|rule| rule.id).collect::<Vec<_>>(), [""; 0]);
}
