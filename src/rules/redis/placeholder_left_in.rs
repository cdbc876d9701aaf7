//! A placeholder was never replaced.
//!
//! # What it finds
//! In any file that hagen reads: a value with `<name of something>`, with `xxx` as a word of its own, with CHANGE_ME, REPLACE_ME
//! or the like, a hosted zone such as Z123456 or an account such as 123456789012, whose digits only count up or down. Angle
//! brackets in expressions and messages of Prometheus, in named groups, in markup and in multi-line texts are not placeholders.
//! Descriptions and sections with `enabled: false` are skipped.
//! In objects of Kubernetes angle brackets count only where they are the whole value and contain two words
//! or more, and never in the data of a ConfigMap, which may be documentation. For an image that a Kustomization renames, only the
//! new name is checked. A Secret or ConfigMap that every overlay replaces by a generated one is not checked,
//! and neither is an object that argocd-vault-plugin fills in.
//! The finding is marked as uncertain if a patch sets the key, or if the placeholder is in a multi-line text.
//!
//! # Why it matters
//! The file looks complete, but the server does not start, the record points nowhere, or the password is publicly known.
//!
//! # Example
//! ```text
//! replicaof <address-of-the-primary> 6379
//! ```
//!
//! # Fix
//! Set the real value. For a secret, use a reference to its source.
//!
//! # Source
//! R-RD-03 (good practice).

use crate::document::{Node, NodeKind};
use crate::rules::kubernetes::objects::{Object, list_at, objects_of_kind, text_at};
use crate::rules::prelude::*;
use crate::scan::File;

pub(crate) static RULE: Rule = Rule {
    id: "RD003",
    name: "placeholder-left-in",
    group: Group::Redis,
    level: Level::Warning,
    security: false,
    fields: &[],
    check: Check::Files(find_placeholders),
};

/// Words that ask to be replaced.
const WORDS: [&str; 8] = [
    "changeme",
    "change_me",
    "change-me",
    "change_this",
    "replaceme",
    "replace_me",
    "replace-me",
    "your_password",
];

/// Keys whose values are free text.
const PROSE: [&str; 4] = ["description", "summary", "message", "comment"];

fn find_placeholders(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    // A script's usage text contains words such as `<file>`.
    let configures = |file: &File| !matches!(file.kind, Kind::Shell | Kind::Crontab);
    let images = objects_of_kind(files, "Kustomization").flat_map(|object| list_at(object.node, &["images"]));
    let renamed: Vec<(&str, &Node)> = images
        .filter_map(|image| text_at(image, &["name"]).zip(image.get("newName")))
        .collect();
    for file in files.files.iter().filter(|file| configures(file)) {
        for document in &file.documents {
            let brackets = match file.kind {
                Kind::PrometheusRules | Kind::Alertmanager => Brackets::Never,
                Kind::Kubernetes if text_at(document, &["kind"]) == Some("ConfigMap") => Brackets::Never,
                Kind::Kubernetes => Brackets::Whole,
                _ => Brackets::Anywhere,
            };
            let mut found = Vec::new();
            collect_placeholders(document, "", brackets, &mut found);
            // The Vault plugin of Argo CD fills in `<name>`.
            let is_filled = text_at(document, &["metadata", "annotations", "avp.kubernetes.io/path"]).is_some();
            if found.is_empty() || is_filled || is_generated_anew(files, document) {
                continue;
            }
            found.retain(|(_, node, _)| !is_replaced(node, &renamed));
            for (key, node, mut found) in found {
                if text_at(node, &[]).is_some_and(|text| text.trim().contains('\n')) {
                    files.mark_doubted(
                        &mut found,
                        "the word may be in a comment or an unused part of this text",
                    );
                } else if file.kind == Kind::Kubernetes
                    && files.workloads().patches.may_write(Object { node: document }, &[key])
                {
                    files.mark_doubted(&mut found, "a patch may replace the value");
                }
                findings.push(found);
            }
        }
    }
}

/// Whether every overlay puts a generated Secret or ConfigMap in place of this one.
fn is_generated_anew(view: &View<'_>, document: &Node) -> bool {
    let key = match text_at(document, &["kind"]) {
        Some("Secret") => "secretGenerator",
        Some("ConfigMap") => "configMapGenerator",
        _ => return false,
    };
    let name = text_at(document, &["metadata", "name"]);
    let files: Vec<u32> = objects_of_kind(view, "Kustomization")
        .flat_map(|object| list_at(object.node, &[key]))
        .filter(|made| text_at(made, &["name"]) == name && text_at(made, &["behavior"]) == Some("replace"))
        .map(|made| made.span.file)
        .collect();
    view.places().is_built_only_with(document.span.file, &files)
}

/// Whether a value is an image that a Kustomization gives a new name, and not that new name itself.
fn is_replaced(node: &Node, renamed: &[(&str, &Node)]) -> bool {
    let text = text_at(node, &[]).unwrap_or_default();
    let is_of = |name: &str| {
        text.strip_prefix(name)
            .is_some_and(|rest| rest.is_empty() || rest.starts_with([':', '@']))
    };
    renamed.iter().any(|(name, _)| is_of(name)) && !renamed.iter().any(|(_, new)| std::ptr::eq(*new, node))
}

/// The positions in which angle brackets mark a placeholder.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Brackets {
    /// Anywhere in a value.
    Anywhere,
    /// Only around a whole value of several words.
    Whole,
    /// Nowhere.
    Never,
}

fn collect_placeholders<'a>(
    node: &'a Node,
    key: &'a str,
    brackets: Brackets,
    findings: &mut Vec<(&'a str, &'a Node, Diagnostic)>,
) {
    match &node.kind {
        NodeKind::Map(_) if text_at(node, &["enabled"]) == Some("false") => {}
        NodeKind::Map(entries) => {
            // Prose may show what a value looks like.
            for entry in entries
                .iter()
                .filter(|entry| !PROSE.iter().any(|prose| entry.key.eq_ignore_ascii_case(prose)))
            {
                collect_placeholders(&entry.value, &entry.key, brackets, findings);
            }
        }
        NodeKind::List(items) => items
            .iter()
            .for_each(|item| collect_placeholders(item, key, brackets, findings)),
        NodeKind::Scalar(scalar) => {
            let Some(found) = find_placeholder(&scalar.text, brackets) else {
                return;
            };
            findings.push((
                key,
                node,
                RULE.finding(
                    Place::Span(node.span),
                    format!("`{}` was never filled in", found.escape_debug()),
                )
                .label("a placeholder")
                .because("the file cannot work as it is, or works with a value that everybody knows (R-RD-03)")
                .fix("replace it with the real value"),
            ));
        }
    }
}

fn find_placeholder(text: &str, brackets: Brackets) -> Option<&str> {
    let markup = text.contains('\n') || text.contains("</");
    let counts_here = |found: &&str| match brackets {
        Brackets::Anywhere => !markup,
        Brackets::Whole => !markup && *found == text.trim() && found.contains([' ', '-', '_']),
        Brackets::Never => false,
    };
    if let Some(found) = find_bracketed(text).filter(counts_here) {
        return Some(found);
    }
    let words = text.split(|c: char| !(c.is_ascii_alphanumeric() || matches!(c, '_' | '-')));
    // No placeholder is shorter than `xxx`. Each blank of an indented text makes an empty word.
    words.filter(|word| word.len() >= 3).find(|word| {
        let x = word.bytes().all(|b| matches!(b, b'x' | b'X'));
        let zone = word
            .strip_prefix('Z')
            .is_some_and(|digits| digits.len() >= 5 && is_sequential(digits));
        x || zone || *word == "123456789012" || WORDS.iter().any(|known| word.eq_ignore_ascii_case(known))
    })
}

/// `<name of something>`.
fn find_bracketed(text: &str) -> Option<&str> {
    let mut from = 0;
    while let Some(start) = text[from..].find('<').map(|at| from + at) {
        let inside = &text[start + 1..];
        let end = inside.find(['<', '>'])?;
        let name = &inside[..end];
        let group = text[..start].ends_with(['?', 'P']);
        let letters = name.starts_with(|c: char| c.is_ascii_alphabetic())
            && name.ends_with(|c: char| c.is_ascii_alphanumeric())
            && name
                .chars()
                .all(|c| c.is_ascii_alphanumeric() || matches!(c, '-' | '_' | ' ' | '.'));
        if inside[end..].starts_with('>') && letters && !group {
            return Some(&text[start..start + end + 2]);
        }
        from = start + 1 + end;
    }
    None
}

/// Whether digits only count up or down: `123456`, `654321`.
fn is_sequential(digits: &str) -> bool {
    let by = |step: u8| {
        digits
            .as_bytes()
            .windows(2)
            .all(|pair| pair[0].is_ascii_digit() && pair[1] == advance_digit(pair[0], step))
    };
    by(1) || by(9)
}

/// Wraps from 9 to 0.
const fn advance_digit(from: u8, step: u8) -> u8 {
    b'0' + (from - b'0' + step) % 10
}
