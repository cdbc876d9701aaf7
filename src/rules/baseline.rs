//! Baselines: the existing findings that a check compares with, and the file that stores them.
//!
//! Each line holds a file, a rule and a subject, but no values. Lines are sorted as by `sort` and are independent of
//! each other, so two branches merge by keeping the lines of both.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;

use super::policy;
use crate::diagnostics::{BaselineState, Diagnostic};

/// The format version; it increases when a line changes its meaning.
const VERSION: u32 = 1;

const VERSION_PREFIX: &str = "# hagen baseline ";

const HEADER: &str = "# Findings of `hagen check` that were there when this was written: file, rule, place. \
    `--baseline` fails on others only.\n";

/// The identity of a finding across runs.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Entry {
    /// The file, with `/` between its directories.
    pub file: String,
    /// The rule id.
    pub rule: String,
    /// The subject; empty for the file as a whole.
    pub about: String,
}

impl Entry {
    /// Creates the entry for a finding in `file`.
    pub(crate) fn of(finding: &Diagnostic, file: String) -> Self {
        Self {
            file,
            rule: finding.id.to_string(),
            about: finding.about.clone().unwrap_or_default(),
        }
    }
}

/// The findings recorded under one entry.
#[derive(Debug, Clone, Default)]
struct Occurrences {
    /// The number of findings without a recorded message.
    count: usize,
    /// The messages of the other findings.
    messages: Vec<String>,
}

/// The inputs of one run. Rules compare files with each other, so different inputs yield different findings.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Run {
    /// Whether it looked at hand-written files; otherwise at a blueprint.
    pub in_files: bool,
    /// The files and directories that it was given, with `/` between their parts.
    pub roots: BTreeSet<String>,
}

/// Prefixes of the lines that record a run's inputs, by `in_files`.
const RUN_PREFIXES: [(bool, &str); 2] = [(true, "# Looked at, files: "), (false, "# Looked at, blueprint: ")];

impl Run {
    fn parse(line: &str) -> Option<Self> {
        let (in_files, rest) = RUN_PREFIXES
            .iter()
            .find_map(|(in_files, mark)| Some((*in_files, line.strip_prefix(mark)?)))?;
        Some(Self {
            in_files,
            roots: split_words(rest)?.into_iter().collect(),
        })
    }

    fn to_line(&self) -> String {
        let mark = RUN_PREFIXES
            .iter()
            .find(|(in_files, _)| *in_files == self.in_files)
            .map_or("", |(_, mark)| mark);
        let roots: Vec<String> = self.roots.iter().map(|root| quote_if_needed(root)).collect();
        format!("{mark}{}\n", roots.join(" "))
    }
}

/// The findings that were there before.
#[derive(Debug, Clone, Default)]
pub(crate) struct Baseline {
    seen: BTreeMap<Entry, Occurrences>,
    /// The runs that produced the findings; empty if an older hagen wrote the file.
    pub runs: BTreeSet<Run>,
}

/// An error in parsing a baseline.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Broken {
    /// The file is empty.
    Empty,
    /// The file is not a baseline.
    Foreign,
    /// The file has a newer format version.
    Newer(String),
    /// This line has a merge conflict marker.
    Conflict(usize),
    /// This line cannot be read.
    Line(usize),
}

impl Baseline {
    /// Reads the text of a file.
    pub(crate) fn parse(text: &str) -> Result<Self, Broken> {
        Self::parse_lines(text, false)
    }

    /// Parses a file that is about to be rewritten, keeping both sides of merge conflicts. Fails if it is not a
    /// baseline, so that it is not overwritten.
    pub(crate) fn salvage(text: &str) -> Result<Self, Broken> {
        if text.trim().is_empty() {
            Ok(Self::default())
        } else {
            Self::parse_lines(text, true)
        }
    }

    fn parse_lines(text: &str, lenient: bool) -> Result<Self, Broken> {
        if text.trim().is_empty() {
            return Err(Broken::Empty);
        }
        // `sort` may have moved it.
        let version = text
            .lines()
            .find_map(|line| line.strip_prefix(VERSION_PREFIX))
            .ok_or(Broken::Foreign)?
            .trim();
        if version.parse() != Ok(VERSION) {
            return Err(Broken::Newer(version.to_owned()));
        }
        let mut baseline = Self::default();
        for (number, line) in text.lines().enumerate() {
            let line = line.trim();
            let is_mark = ["<<<<<<<", "|||||||", "=======", ">>>>>>>"]
                .iter()
                .any(|mark| line.starts_with(mark));
            match parse_entry(line) {
                _ if is_mark && lenient => {}
                _ if is_mark => return Err(Broken::Conflict(number + 1)),
                _ if line.is_empty() || line.starts_with('#') => baseline.runs.extend(Run::parse(line)),
                // Both sides of a merge may have the line; keep the larger count.
                Some((entry, count)) => {
                    let seen = baseline.seen.entry(entry).or_default();
                    seen.count = seen.count.max(count);
                }
                None if lenient => {}
                None => return Err(Broken::Line(number + 1)),
            }
        }
        Ok(baseline)
    }

    /// Serializes the baseline deterministically.
    pub(crate) fn text(&self) -> String {
        let line = |(entry, seen): (&Entry, &Occurrences)| {
            let about = if entry.about.is_empty() {
                "-".to_owned()
            } else {
                quote_if_needed(&entry.about)
            };
            let times = match seen.count + seen.messages.len() {
                1 => String::new(),
                count => format!(" x{count}"),
            };
            format!(
                "{} {} {about}{times}\n",
                quote_if_needed(&entry.file),
                quote_if_needed(&entry.rule)
            )
        };
        // By whole lines, as `sort` has them.
        let lines: BTreeSet<String> = self.seen.iter().map(line).collect();
        let mut out = format!("{VERSION_PREFIX}{VERSION}\n{HEADER}");
        self.runs.iter().for_each(|run| out.push_str(&run.to_line()));
        lines.iter().for_each(|line| out.push_str(line));
        out
    }

    /// Adds a finding.
    pub(crate) fn add(&mut self, entry: Entry) {
        self.seen.entry(entry).or_default().count += 1;
    }

    /// Merges the selected entries of `other`, keeping the larger count where both have one.
    pub(crate) fn keep(&mut self, other: Self, include: impl Fn(&Entry) -> bool) {
        for (entry, former) in other.seen.into_iter().filter(|(entry, _)| include(entry)) {
            let seen = self.seen.entry(entry).or_default();
            if former.count + former.messages.len() > seen.count + seen.messages.len() {
                *seen = former;
            }
        }
    }

    /// The number of findings.
    pub(crate) fn len(&self) -> usize {
        self.seen.values().map(|seen| seen.count + seen.messages.len()).sum()
    }

    /// Whether there are no findings.
    pub(crate) fn is_empty(&self) -> bool {
        self.seen.is_empty()
    }

    /// The entries that are left.
    pub(crate) fn entries(&self) -> impl Iterator<Item = &Entry> {
        self.seen.keys()
    }

    /// Takes one finding away, if it is there.
    fn take(&mut self, entry: &Entry, message: &str) -> bool {
        let Some(seen) = self.seen.get_mut(entry) else {
            return false;
        };
        match seen.messages.iter().position(|known| known == message) {
            Some(at) => drop(seen.messages.swap_remove(at)),
            None if seen.count > 0 => seen.count -= 1,
            None => return false,
        }
        if seen.count == 0 && seen.messages.is_empty() {
            self.seen.remove(entry);
        }
        true
    }
}

/// A finding to compare with a baseline.
pub(crate) struct Held<'a> {
    /// The finding.
    pub finding: &'a mut Diagnostic,
    /// The finding's identity.
    pub entry: Entry,
    /// The message, if messages are compared.
    pub said: String,
}

/// Marks known findings and leaves only stale entries in the baseline. A missing file counts as renamed if another has
/// the same findings on the same objects.
pub(crate) fn compare(
    baseline: &mut Baseline,
    held: &mut [Held<'_>],
    state: BaselineState,
    is_gone: impl Fn(&str) -> bool,
) {
    let mut unknown = Vec::new();
    for candidate in held {
        if baseline.take(&candidate.entry, &candidate.said) {
            candidate.finding.past = Some(state);
        } else {
            unknown.push(candidate);
        }
    }
    if unknown.is_empty() {
        return;
    }
    let files: BTreeSet<&str> = baseline.entries().map(|entry| entry.file.as_str()).collect();
    let gone: BTreeSet<&str> = files.into_iter().filter(|file| is_gone(file)).collect();
    let mut moved: BTreeMap<(String, String), Vec<Entry>> = BTreeMap::new();
    for entry in baseline
        .entries()
        .filter(|entry| gone.contains(entry.file.as_str()) && !entry.about.is_empty())
    {
        moved
            .entry((entry.rule.clone(), entry.about.clone()))
            .or_default()
            .push(entry.clone());
    }
    for candidate in unknown {
        let former = moved.get(&(candidate.entry.rule.clone(), candidate.entry.about.clone()));
        if former
            .into_iter()
            .flatten()
            .any(|entry| baseline.take(entry, &candidate.said))
        {
            candidate.finding.past = Some(state);
        }
    }
}

/// Whether an entry belongs to a Rego rule, which cannot be re-evaluated without its policy.
pub(crate) fn is_rego(entry: &Entry) -> bool {
    policy::is_rego(&entry.rule)
}

/// Whether an id reports an unreadable file. Such a finding hides all others in the file, so it is never recorded.
pub(crate) fn is_unreadable(rule: &str) -> bool {
    matches!(rule, "BP001" | "BP002" | crate::diagnostics::limit::STOPPED)
}

fn quote_if_needed(text: &str) -> String {
    let plain = !text.is_empty()
        && !text.starts_with(['#', '<', '>', '=', '|'])
        && text != "-"
        && text
            .chars()
            .all(|c| !c.is_whitespace() && !c.is_control() && c != '"' && c != '\\');
    if plain { text.to_owned() } else { quote_json(text) }
}

/// Quotes text as JSON, escaping control characters and all whitespace except spaces.
fn quote_json(text: &str) -> String {
    let mut out = String::from("\"");
    for c in text.chars() {
        match c {
            '"' | '\\' => {
                out.push('\\');
                out.push(c);
            }
            ' ' => out.push(' '),
            c if c.is_control() || c.is_whitespace() => {
                let _ = write!(out, "\\u{:04x}", u32::from(c));
            }
            c => out.push(c),
        }
    }
    out.push('"');
    out
}

/// The words of a line, without their quotes.
fn split_words(line: &str) -> Option<Vec<String>> {
    let mut rest = line;
    let mut words = Vec::new();
    while !rest.is_empty() {
        let (word, after) = if rest.starts_with('"') {
            let mut texts = serde_json::Deserializer::from_str(rest).into_iter::<String>();
            let word = texts.next()?.ok()?;
            (word, &rest[texts.byte_offset()..])
        } else {
            let (word, after) = rest.split_at(rest.find(char::is_whitespace).unwrap_or(rest.len()));
            (if word == "-" { String::new() } else { word.to_owned() }, after)
        };
        if !after.is_empty() && !after.starts_with(char::is_whitespace) {
            return None;
        }
        words.push(word);
        rest = after.trim_start();
    }
    Some(words)
}

/// Parses a line into an entry and its count.
fn parse_entry(line: &str) -> Option<(Entry, usize)> {
    let mut words = split_words(line)?.into_iter();
    let entry = Entry {
        file: words.next()?,
        rule: words.next()?,
        about: words.next()?,
    };
    let count = match words.next() {
        None => 1,
        Some(times) => times.strip_prefix('x')?.parse().ok().filter(|count| *count > 0)?,
    };
    // Accept unknown ids: a rule may have been removed or belong to a later release.
    let is_id = entry.rule.starts_with(|c: char| c.is_ascii_uppercase())
        && entry.rule.chars().all(|c| c.is_ascii_uppercase() || c.is_ascii_digit());
    let is_whole = words.next().is_none() && !entry.file.is_empty() && (is_id || is_rego(&entry));
    is_whole.then_some((entry, count))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::diagnostics::Place;
    use crate::document::Span;

    fn entry_of(file: &str, about: &str) -> Entry {
        Entry {
            file: file.to_owned(),
            rule: "K8015".to_owned(),
            about: about.to_owned(),
        }
    }

    #[test]
    fn special_names_round_trip() {
        let mut baseline = Baseline::default();
        let names = [
            "a.yaml",
            "with blank/ü.yaml",
            "#a",
            "-",
            "a\n\"b\\",
            "<<<<<<< x",
            "\u{2028}",
            "x3",
        ];
        for name in names {
            baseline.add(entry_of(name, name));
            baseline.add(entry_of(name, ""));
        }
        baseline.add(entry_of("a.yaml", "a.yaml"));
        let text = baseline.text();
        assert!(
            text.starts_with("# hagen baseline 1\n") && text.contains("\na.yaml K8015 a.yaml x2\n"),
            "{text}"
        );
        let read = Baseline::parse(&text.replace('\n', "\r\n")).unwrap();
        assert_eq!((read.text(), read.len()), (text.clone(), 2 * names.len() + 1));
        let mut sorted: Vec<&str> = text.lines().skip(2).collect();
        sorted.sort_unstable();
        assert!(text.lines().skip(2).eq(sorted));
    }

    #[test]
    fn invalid_baselines_are_rejected() {
        let head = "# hagen baseline 1\n";
        for (text, broken) in [
            (" \n", Broken::Empty),
            ("{\"version\": 1}", Broken::Foreign),
            ("# hagen baseline 2\nx", Broken::Newer("2".to_owned())),
            (&format!("{head}a K8015 b\n<<<<<<< HEAD\n"), Broken::Conflict(3)),
            (&format!("{head}a K8015\n"), Broken::Line(2)),
            (&format!("{head}a K8015 b x0\n"), Broken::Line(2)),
            (&format!("{head}\"a K8015 b\n"), Broken::Line(2)),
        ] {
            assert_eq!(Baseline::parse(text).unwrap_err(), broken, "{text}");
        }
        let both = format!("{head}<<<<<<< a\na K8015 b\n=======\na K8015 b\nc K8015 d\n>>>>>>> b\n");
        assert_eq!(
            Baseline::salvage(&both).unwrap().len(),
            2,
            "a line of both sides stands for one finding"
        );
    }

    #[test]
    fn compare_respects_counts_and_renames() {
        let place = || Place::Span(Span::default());
        let compared = |before: &[Entry], now: &[Entry]| {
            let mut baseline = Baseline::default();
            before.iter().for_each(|entry| baseline.add(entry.clone()));
            let mut findings: Vec<Diagnostic> = now.iter().map(|_| Diagnostic::error("K8015", place(), "")).collect();
            let held = findings.iter_mut().zip(now);
            let held = held.map(|(finding, entry)| Held {
                finding,
                entry: entry.clone(),
                said: String::new(),
            });
            compare(
                &mut baseline,
                &mut held.collect::<Vec<_>>(),
                BaselineState::Recorded,
                |file| file == "gone",
            );
            (
                findings.iter().filter(|finding| finding.is_known()).count(),
                baseline.len(),
            )
        };
        let of = entry_of;
        assert_eq!(
            compared(
                &[of("a", "x"), of("a", "x")],
                &[of("a", "x"), of("a", "x"), of("a", "x")]
            ),
            (2, 0)
        );
        assert_eq!(compared(&[of("a", "x")], &[of("a", "y")]), (0, 1));
        assert_eq!(compared(&[of("gone", "x")], &[of("new", "x")]), (1, 0));
        assert_eq!(
            compared(&[of("a", "x")], &[of("new", "x")]),
            (0, 1),
            "the old file is there: it is a copy"
        );
        assert_eq!(
            compared(&[of("gone", "")], &[of("new", "")]),
            (0, 1),
            "two files without a name in common"
        );
    }
}
