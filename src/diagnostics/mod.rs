//! The one type of finding, whoever finds it: what is wrong, where, why, and what to change.
//!
//! A finding names its places as paths; only `document` turns them into offsets, and only `report` into text.

pub mod facts;
pub(crate) mod gap;
pub(crate) mod limit;
mod measure;
pub mod registry;

use std::borrow::Cow;

use crate::location::{Path, Span};
pub(crate) use measure::{Amount, Measure, NotableFault};

/// The severity of a finding.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Level {
    /// The blueprint does not pass.
    Error,
    /// Likely to hurt.
    Warning,
    /// Worth knowing.
    Info,
}

impl Level {
    /// All levels, the worst first.
    pub const ALL: [Self; 3] = [Self::Error, Self::Warning, Self::Info];

    /// The name used in all output formats.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Error => "error",
            Self::Warning => "warning",
            Self::Info => "info",
        }
    }
}

/// The location of a finding.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub enum Place {
    /// At the value at a path; at the nearest part that is written when it comes from a default.
    Value(Path),
    /// At the key of a path.
    Key(Path),
    /// At a place in a file.
    Span(Span),
}

/// A location with a message.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Label {
    /// The location.
    pub place: Place,
    /// The message, as a phrase; may be empty.
    pub text: String,
}

/// A finding.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Diagnostic {
    /// The stable id, such as `BP004`. A Rego rule's id comes from its name: `rego.main.deny_latest`.
    pub id: Cow<'static, str>,
    /// The severity.
    pub level: Level,
    /// The problem, as a phrase without a full stop.
    pub title: String,
    /// The place that causes it.
    pub primary: Label,
    /// Other places that take part, such as the other end of a conflict.
    pub related: Vec<Label>,
    /// The explanation.
    pub why: Option<String>,
    /// The suggested fix.
    pub fix: Option<String>,
    /// Other fields that the finding depends on. It is suppressed if one of them is invalid.
    pub rests_on: Vec<Path>,
    /// The one right value, where the finding knows it: what `hagen check --fix` writes.
    pub edit: Option<Edit>,
    /// What earlier releases assumed for a field that is missing: what `hagen upgrade` writes.
    pub(crate) former_default: Option<Box<FormerDefault>>,
    /// Values for the missing fields, with which `hagen check` can look for further errors.
    pub(crate) stand_ins: Vec<StandIn>,
    /// The source of the level, if it overrides the rule's own.
    pub decided: Option<String>,
    /// The waiver that it falls under: it is counted, and fails nothing.
    pub waived: Option<Waived>,
    /// The subject, independent of line numbers: `Deployment/shop/api:spec.replicas`. `None` until it is looked up.
    pub about: Option<String>,
    /// The state relative to a baseline or revision; `None` without a comparison.
    pub(crate) past: Option<BaselineState>,
    /// How bad the fault is. Findings of the same fault have the same measures in the same order.
    pub(crate) measures: Vec<Measure>,
    /// The names that tell the fault from others at its place. If there are none, the title does.
    pub(crate) identity: Vec<String>,
    /// The fault, if `check --since` treats it in a way of its own.
    pub(crate) notable: Option<NotableFault>,
    /// The kind of fault, if the text is not valid YAML.
    pub(crate) syntax: Option<SyntaxKind>,
    /// Whether the fix names the word that a misspelled key or value stands for.
    pub(crate) is_misspelling: bool,
    /// Whether the finding holds whatever a template makes of its line.
    pub(crate) is_literal: bool,
}

/// The YAML problems that callers treat differently from the rest.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum SyntaxKind {
    DuplicateKey {
        same_value: bool,
    },
    /// The parser stopped with this message.
    Malformed(String),
    /// The parser reached one of its limits.
    TooDeep,
}

/// The state of a finding relative to a baseline or revision.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum BaselineState {
    /// New or changed.
    New,
    /// Listed in the baseline: counted, but does not fail the check.
    Recorded,
    /// The revision that was compared with has it, too: it is counted, and fails nothing.
    Unchanged,
}

/// A value to be written into the blueprint.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Edit {
    /// The field to set.
    pub path: Path,
    /// The value as YAML: `60s`, `"1.33"`.
    pub value: String,
}

/// The value that earlier releases assumed for a field that is now required.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct FormerDefault {
    pub path: Path,
    pub value: serde_json::Value,
    /// The harm that the value can do, and the safe way to leave it.
    pub caveat: Option<&'static str>,
    /// Whether an environment that does not need the field can inherit it without any effect.
    pub is_harmless_elsewhere: bool,
}

/// The value that the fix of an error advises for a missing field, or a placeholder if only the user knows the value.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct StandIn {
    pub path: Path,
    pub value: serde_json::Value,
}

/// The waiver that covers a finding.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Waived {
    /// The reason that was given.
    pub reason: String,
    /// The responsible person or team.
    pub owner: String,
    /// The last day on which it holds.
    pub until: String,
    /// Recognises the waiver in another revision, whatever its line number is there.
    pub(crate) key: String,
}

impl Diagnostic {
    /// The key for detecting duplicate findings.
    pub fn key(&self) -> (&str, &str, &Place) {
        (&self.id, &self.title, &self.primary.place)
    }

    /// An error at a place.
    pub fn error(id: impl Into<Cow<'static, str>>, place: Place, title: impl Into<String>) -> Self {
        Self::new(id, Level::Error, place, title)
    }

    /// A warning at a place.
    pub fn warning(id: impl Into<Cow<'static, str>>, place: Place, title: impl Into<String>) -> Self {
        Self::new(id, Level::Warning, place, title)
    }

    /// Something worth knowing, at a place.
    pub fn info(id: impl Into<Cow<'static, str>>, place: Place, title: impl Into<String>) -> Self {
        Self::new(id, Level::Info, place, title)
    }

    /// A finding at a place.
    pub fn new(id: impl Into<Cow<'static, str>>, level: Level, place: Place, title: impl Into<String>) -> Self {
        let primary = Label {
            place,
            text: String::new(),
        };
        Self {
            id: id.into(),
            level,
            title: title.into(),
            primary,
            related: Vec::new(),
            why: None,
            fix: None,
            rests_on: Vec::new(),
            edit: None,
            former_default: None,
            stand_ins: Vec::new(),
            decided: None,
            waived: None,
            about: None,
            past: None,
            measures: Vec::new(),
            identity: Vec::new(),
            notable: None,
            syntax: None,
            is_misspelling: false,
            is_literal: false,
        }
    }

    /// Whether it was there before, so that it fails nothing.
    pub const fn is_known(&self) -> bool {
        matches!(self.past, Some(BaselineState::Recorded | BaselineState::Unchanged))
    }

    /// Whether it counts: nobody accepted it, and it was not there before.
    pub const fn counts(&self) -> bool {
        self.waived.is_none() && !self.is_known()
    }

    /// Sets the text under the carets.
    #[must_use]
    pub fn label(mut self, text: impl Into<String>) -> Self {
        self.primary.text = text.into();
        self
    }

    /// Another place that takes part.
    #[must_use]
    pub(crate) fn also(mut self, place: Place, text: impl Into<String>) -> Self {
        self.related.push(Label {
            place,
            text: text.into(),
        });
        self
    }

    #[must_use]
    pub(crate) fn stand_in(mut self, path: Path, value: impl Into<serde_json::Value>) -> Self {
        let value = value.into();
        self.stand_ins.push(StandIn { path, value });
        self
    }

    /// A value that it follows from without showing it, such as one that is a default here.
    #[must_use]
    pub(crate) fn rests_on(mut self, path: Path) -> Self {
        self.rests_on.push(path);
        self
    }

    /// The one right value, for `hagen check --fix`.
    #[must_use]
    pub fn edit(mut self, path: Path, value: impl std::fmt::Display) -> Self {
        self.edit = Some(Edit {
            path,
            value: value.to_string(),
        });
        self
    }

    /// Sets the explanation.
    #[must_use]
    pub fn because(mut self, why: impl Into<String>) -> Self {
        self.why = Some(why.into());
        self
    }

    /// Sets the suggested fix.
    #[must_use]
    pub fn fix(mut self, fix: impl Into<String>) -> Self {
        self.fix = Some(fix.into());
        self
    }
}

/// The candidate that is nearest to a word that was not found: by edits, at most a third of its letters.
pub fn nearest<'a>(word: &str, candidates: impl IntoIterator<Item = &'a str>) -> Option<&'a str> {
    let limit = (word.chars().count() / 3).max(1);
    let folded: String = word.chars().flat_map(char::to_lowercase).take(MAX_CHARS).collect();
    let length = folded.chars().count();
    let mut other = String::with_capacity(MAX_CHARS);
    let scored = candidates.into_iter().filter_map(|candidate| {
        other.clear();
        other.extend(candidate.chars().flat_map(char::to_lowercase).take(MAX_CHARS));
        // A lower bound of the edit distance.
        let apart = length.abs_diff(other.chars().count());
        (apart <= limit).then(|| (strsim::osa_distance(&folded, &other), candidate))
    });
    scored.filter(|(d, _)| *d <= limit).min().map(|(_, c)| c)
}

/// Only this many characters of a word are compared.
const MAX_CHARS: usize = 64;

#[cfg(test)]
mod tests {
    use super::nearest;

    #[test]
    fn typos_get_the_nearest_word() {
        assert_eq!(nearest("replcias", ["replicas", "resources"]), Some("replicas"));
        assert_eq!(nearest("Replicas", ["replicas"]), Some("replicas"));
        assert_eq!(nearest("zzz", ["replicas"]), None);
    }
}
