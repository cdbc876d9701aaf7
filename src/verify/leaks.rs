//! Finds placeholders (R-RD-03) and anything that looks like a credential (R-PG-22).
//!
//! Prose (descriptions, annotations, comments, pages) is checked only for real key material.

use super::tree::{Node, Value};
use super::{Fault, ParsedArtifact, haproxy, ini, redis};
use crate::blueprint::credential::SettingOwner;
use crate::blueprint::{credential, names};
use crate::render::{Artifact, ArtifactKind};

const PROSE_KEYS: [&str; 8] = [
    "annotations",
    "description",
    "summary",
    "title",
    "text",
    "html",
    "details",
    "Comment",
];

/// Looks through a file that was read.
pub(crate) fn find_leaks(artifact: &Artifact, read: &mut ParsedArtifact<'_>) {
    let text = artifact.text.as_str();
    for (line, kind) in credential::lines_with_key_material(text) {
        read.faults.push(Fault::at(
            line,
            format!("this line contains {kind}; refer to secrets by name"),
        ));
    }
    match artifact.syntax() {
        ArtifactKind::Markdown | ArtifactKind::Text | ArtifactKind::Shell => {}
        ArtifactKind::Haproxy | ArtifactKind::Redis | ArtifactKind::Systemd => check_lines(artifact, &mut read.faults),
        ArtifactKind::Pgbouncer | ArtifactKind::Pgbackrest => {
            for entry in ini::read_entries(text).0 {
                check_placeholder(entry.value, entry.line, &mut read.faults);
                if credential::is_credential_name(entry.key) && credential::is_literal(entry.value) {
                    read.faults.push(Fault::at(
                        entry.line,
                        format!("`{}` contains a credential; refer to secrets by name", entry.key),
                    ));
                }
            }
        }
        _ => {
            let mut faults = Vec::new();
            for document in &read.documents {
                // An adopted object is what runs, whatever its words look like.
                let is_adopted = document.at(&["metadata", "annotations", names::ADOPTED]).is_some();
                check_tree(document, "", (false, is_adopted), &mut faults);
                check_env(document, &mut faults);
                document
                    .get("receivers")
                    .into_iter()
                    .for_each(|receivers| check_receivers(receivers, &mut faults));
            }
            read.faults.extend(faults);
        }
    }
}

/// Checks every scalar outside prose. `last` is the nearest enclosing key.
fn check_tree(node: &Node<'_>, last: &str, (is_prose, is_adopted): (bool, bool), faults: &mut Vec<Fault>) {
    match &node.value {
        Value::Text(text) if !is_prose => check_scalar(text, last, (node.line, is_adopted), faults),
        Value::List(items) => items
            .iter()
            .for_each(|item| check_tree(item, last, (is_prose, is_adopted), faults)),
        Value::Map(entries) => {
            for (key, value) in entries {
                check_tree(
                    value,
                    &key.text,
                    (is_prose || PROSE_KEYS.contains(&key.text.as_ref()), is_adopted),
                    faults,
                );
            }
        }
        _ => {}
    }
}

fn check_scalar(text: &str, last: &str, (line, is_adopted): (u32, bool), faults: &mut Vec<Fault>) {
    let is_argument = matches!(last, "args" | "command") && credential::is_plain_word(text);
    if !text.contains('\n') && !is_adopted && !is_argument {
        check_placeholder(text, line, faults);
    }
    // An ExternalSecret's `secretKey` is the name of a key, not a key.
    let is_name = last == "secretKey" || credential::is_secret_name_field(last);
    if credential::is_credential_name(last) && !is_name && credential::is_literal(text) {
        faults.push(Fault::at(
            line,
            format!("`{last}` has a literal value; refer to secrets by name"),
        ));
    }
}

/// Looks at the secret settings of Alertmanager that `check_tree` does not know by their names.
fn check_receivers(node: &Node<'_>, faults: &mut Vec<Fault>) {
    node.items().iter().for_each(|item| check_receivers(item, faults));
    for (key, value) in node.entries() {
        let is_secret =
            SettingOwner::Alertmanager.is_secret_setting(&key.text) && !credential::is_credential_name(&key.text);
        if is_secret && value.text().is_some_and(credential::is_literal) {
            faults.push(Fault::at(
                value.line,
                format!("`{}` has a literal value; refer to secrets by name", key.text),
            ));
        }
        check_receivers(value, faults);
    }
}

/// Looks at the variables of containers.
fn check_env(node: &Node<'_>, faults: &mut Vec<Fault>) {
    if let Some(value) = node.get("value")
        && let Some(name) = node.text_at(&["name"])
        && credential::is_credential_name(name)
        && value.text().is_some_and(credential::is_literal)
    {
        faults.push(Fault::at(
            value.line,
            format!("the variable `{name}` has a literal value; refer to secrets by name"),
        ));
    }
    node.items().iter().for_each(|item| check_env(item, faults));
    node.entries().iter().for_each(|(_, value)| check_env(value, faults));
}

/// Looks at the lines of a file without a tree.
fn check_lines(artifact: &Artifact, faults: &mut Vec<Fault>) {
    for (number, line) in artifact.text.lines().enumerate() {
        let number = number as u32 + 1;
        if line.trim_start().starts_with(['#', ';']) {
            continue;
        }
        let words = match artifact.kind {
            ArtifactKind::Redis => redis::split_words(line.trim()),
            ArtifactKind::Haproxy => haproxy::split_words(line),
            // A description is for people.
            _ if line.starts_with("Description=") => None,
            _ => Some(line.split(['=', ' ']).map(str::to_owned).collect()),
        };
        let words = words.unwrap_or_default();
        words.iter().for_each(|text| check_placeholder(text, number, faults));
        if artifact.kind == ArtifactKind::Haproxy
            && (words.iter().any(|w| w == "insecure-password")
                || words.windows(2).any(|pair| pair == ["stats", "auth"]))
        {
            faults.push(Fault::at(
                number,
                "this line contains a password; refer to secrets by name",
            ));
        }
    }
}

/// Reports a placeholder that was never filled in.
fn check_placeholder(text: &str, line: u32, faults: &mut Vec<Fault>) {
    if credential::is_placeholder(text) {
        faults.push(Fault::at(
            line,
            format!("a placeholder was never filled in: {text} (R-RD-03)"),
        ));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::verify::yaml;

    fn count_leaks(text: &str) -> usize {
        let mut faults = Vec::new();
        for document in &yaml::read(text).unwrap_or_default() {
            check_tree(document, "", (false, false), &mut faults);
            check_env(document, &mut faults);
        }
        faults.len()
            + text
                .lines()
                .filter(|line| credential::key_material(line).is_some())
                .count()
    }

    #[test]
    fn credentials_and_placeholders_are_seen_and_references_are_not() {
        for bad in [
            "password: hunter2",
            "data: {SESSIONS_PASSWORD: x}",
            "env: [{name: PGPASSWORD, value: hunter2}]",
            "host: <primary-ip>",
            "zone: Z1234567890",
            "dsn: postgres://a:b@c/d",
            "args: [CHANGE_ME]",
            "a: AKIAIOSFODNN7EXAMPLE",
        ] {
            assert_eq!(count_leaks(bad), 1, "{bad}");
        }
        for good in [
            "password_file: /etc/x",
            "password: /etc/x",
            "env: [{name: PGPASSWORD, value: '$(OTHER)'}]",
            "data: [{secretKey: api-key}]",
            "password_encryption: scram-sha-256",
            "initial-cluster-token: hagen-a",
            "annotations: {note: <region> is xxx}",
            "dsn: postgres://a:${PASSWORD}@c/d",
            "automountServiceAccountToken: false",
        ] {
            assert_eq!(count_leaks(good), 0, "{good}");
        }
    }
}
