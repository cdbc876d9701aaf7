//! Warns of values that are probably credentials. Certain ones are errors of the schema walk (BP014).

use std::collections::HashSet;

use crate::blueprint::{credential, secrets};
use crate::diagnostics::{Diagnostic, Place};
use crate::document::Path;
use crate::document::node::{Node, NodeKind};

/// Who chose the name of a value.
#[derive(Clone, Copy)]
enum NameOrigin {
    /// The name says nothing: the language has no field for a credential.
    Language,
    Setting,
    Variable,
}

/// Skips values that already have one of these errors.
pub(super) fn find_warnings(root: &Node, errors: &[Diagnostic]) -> Vec<Diagnostic> {
    let mut found = Vec::new();
    visit_node(root, &Path::root(), "", NameOrigin::Language, &mut found);
    let span = |item: &Diagnostic| {
        if let Place::Span(span) = item.primary.place {
            Some(span)
        } else {
            None
        }
    };
    let mut reported: HashSet<_> = errors.iter().filter(|error| error.id == "BP014").map(span).collect();
    found.retain(|warning| reported.insert(span(warning)));
    found
}

fn visit_node(node: &Node, path: &Path, name: &str, origin: NameOrigin, found: &mut Vec<Diagnostic>) {
    match &node.kind {
        NodeKind::Map(entries) => {
            let variable = entries
                .iter()
                .find(|entry| &*entry.key == "name")
                .and_then(|entry| entry.value.scalar());
            for entry in entries {
                let (inner, origin) = match (name, &*entry.key, variable) {
                    (_, "value", Some(variable)) => (&*variable.text, NameOrigin::Variable),
                    ("env", key, _) => (key, NameOrigin::Variable),
                    ("parameters" | "annotations", key, _) => (key, NameOrigin::Setting),
                    (_, key, _) => (key, NameOrigin::Language),
                };
                visit_node(&entry.value, &path.key(&entry.key), inner, origin, found);
            }
        }
        NodeKind::List(items) if matches!(name, "args" | "command") => {
            let word = |item: &Node| item.scalar().map(|word| word.text.to_string()).unwrap_or_default();
            let ranges = secrets::find_in_args(&items.iter().map(word).collect::<Vec<_>>());
            let secret = items
                .iter()
                .enumerate()
                .zip(ranges)
                .filter(|(_, ranges)| !ranges.is_empty());
            found.extend(secret.map(|((index, item), _)| build_warning(item, &path.index(index))));
        }
        NodeKind::List(items) => {
            for (index, item) in items.iter().enumerate() {
                visit_node(item, &path.index(index), "", NameOrigin::Language, found);
            }
        }
        NodeKind::Scalar(scalar) => {
            let text = &*scalar.text;
            let has_part = || !secrets::find_in_text(text).is_empty();
            let is_credential = match origin {
                NameOrigin::Variable => credential::may_hold_credential_variable(name, text) || has_part(),
                NameOrigin::Setting => credential::may_hold_credential(name, text) || has_part(),
                // Prose may say "token: rotate it".
                NameOrigin::Language => {
                    !credential::find_tokens(text).is_empty()
                        || text.contains("://") && !text.contains(' ') && has_part()
                }
            };
            if is_credential {
                found.push(build_warning(node, path));
            }
        }
    }
}

fn build_warning(node: &Node, path: &Path) -> Diagnostic {
    Diagnostic::warning(
        "BP027",
        Place::Span(node.span),
        format!("`{path}` may contain a credential"),
    )
    .because("a secret in a blueprint would be copied into every clone and every rendered file (R-PG-22)")
    .fix(
        "put it into a Secret and refer to it: `{secret: NAME, key: KEY}` (for a service under `secrets`); if it \
         is public, waive BP027",
    )
}
