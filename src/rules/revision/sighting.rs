//! A finding as `--since` compares it: which fault, in which object, and how bad.

use super::identity::identifying_words;
use super::inventory::RevisionInventory;
use crate::diagnostics::Measure;
use crate::diagnostics::{Diagnostic, Level};
use crate::document::Document;
use crate::rules::baseline;

/// The rules that report a fault of the whole system at its first example. That place changes when an application is
/// added or removed.
const SYSTEM_WIDE: [&str; 11] = [
    "AL009", "AL010", "AL011", "AL012", "AL015", "AL018", "AL021", "BK014", "K8130", "RB011", "TG004",
];

/// Two findings can be the same fault only if this key is equal.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct FaultKey {
    pub rule: String,
    words: String,
}

/// A finding at one revision.
pub(super) struct FindingSighting {
    pub key: FaultKey,
    pub level: Level,
    /// The first line of the marked text, without quotes.
    pub value: String,
    environment: Option<String>,
    file: String,
    subject: String,
    measures: Vec<Measure>,
}

impl FindingSighting {
    pub(super) fn new(document: &Document, environment: Option<&str>, finding: &Diagnostic) -> Self {
        let span = document.span(&finding.primary.place);
        let source = document.sources.get(span.file as usize);
        let text = source.map_or("", |source| &source.text);
        let marked = text.get(span.start as usize..span.end as usize).unwrap_or_default();
        let value = marked.lines().next().unwrap_or_default().trim_matches([' ', '"', '\'']);

        let is_top_level = text
            .get(..span.start as usize)
            .is_some_and(|above| above.ends_with('\n'));
        let words = match &*finding.id {
            // The subject of a failed build already says how it fails.
            "BP595" | "BP596" => String::new(),
            // Below the top level, hagen reads on after a duplicate key, so the other rules see every edit.
            "BP002" if !is_top_level => identifying_words(finding),
            // The unread part of a file may hide a new fault.
            rule if baseline::is_unreadable(rule) => strip_comment_lines(text),
            _ => identifying_words(finding),
        };
        Self {
            key: FaultKey {
                rule: finding.id.to_string(),
                words,
            },
            level: finding.level,
            value: value.to_owned(),
            environment: environment.map(str::to_owned),
            file: source.map(|source| source.name.clone()).unwrap_or_default(),
            subject: finding.about.clone().unwrap_or_default(),
            measures: finding.measures.clone(),
        }
    }

    pub(super) fn is_worse_than(&self, old: &Self) -> bool {
        // A finding of the base applies to every environment.
        let has_spread = old.environment.is_some() && old.environment != self.environment;
        let mut measures = self.measures.iter().zip(&old.measures);
        let has_worse_measure = measures.any(|(now, before)| now.is_worse_than(*before));
        // The more severe level sorts first.
        self.level < old.level || has_worse_measure || has_spread
    }

    pub(super) fn has_place_of(&self, old: &Self) -> bool {
        self.file == old.file && self.subject == old.subject
    }

    /// Whether this is the old finding at another place. A fault that is fixed in the file of one cluster and made in
    /// the file of another has not moved, although both objects have the same name.
    pub(super) fn has_moved_from(&self, old: &Self, before: &RevisionInventory, now: &RevisionInventory) -> bool {
        if SYSTEM_WIDE.contains(&self.key.rule.as_str()) {
            return true;
        }
        let subjects = ObjectSubject::parse(&self.subject).zip(ObjectSubject::parse(&old.subject));
        let Some((subject, old_subject)) = subjects else {
            let both_files_stay = before.has_file(&self.file) && now.has_file(&old.file);
            return !self.subject.is_empty() && self.subject == old.subject && !both_files_stay;
        };

        let is_in_place = self.file == old.file && subject.object == old_subject.object;
        let has_left = !now.has_object(&old.file, old_subject.object);
        let has_arrived = !before.has_object(&self.file, subject.object);
        subject.names_same_part(&old_subject) && (is_in_place || has_left && has_arrived)
    }
}

fn strip_comment_lines(text: &str) -> String {
    let has_content = |line: &&str| !line.trim().is_empty() && !line.trim_start().starts_with('#');
    text.lines().filter(has_content).collect::<Vec<_>>().join("\n")
}

/// The parts of a subject such as `Deployment/shop/api:spec.template.spec.containers[main].image`.
struct ObjectSubject<'a> {
    /// The kind, namespace and name together.
    object: &'a str,
    kind: &'a str,
    namespace: Option<&'a str>,
    name: &'a str,
    /// The containers and other list items on the way to the field.
    items: Vec<&'a str>,
}

impl<'a> ObjectSubject<'a> {
    fn parse(subject: &'a str) -> Option<Self> {
        let (object, field) = subject.split_once(':')?;
        let (kind, rest) = object.split_once('/')?;
        Some(Self {
            object,
            kind,
            namespace: rest.split_once('/').map(|(namespace, _)| namespace),
            name: rest.rsplit('/').next()?,
            items: field.split(['[', ']']).skip(1).step_by(2).collect(),
        })
    }

    /// The field does not count, because a finding about a default moves when the default is written out. For a
    /// similar reason, a namespace counts only if both revisions write it in the object.
    fn names_same_part(&self, other: &Self) -> bool {
        let shares_namespace = self
            .namespace
            .zip(other.namespace)
            .is_none_or(|(own, other)| own == other);
        self.kind == other.kind && self.name == other.name && shares_namespace && self.items == other.items
    }
}
