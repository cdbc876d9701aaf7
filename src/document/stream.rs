//! Finds the YAML and the JSON in the output of kubectl and Helm, which also print messages.

use std::ops::Range;
use std::sync::LazyLock;

use regex_lite::Regex;
use serde::de::IgnoredAny;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum PartKind {
    Yaml,
    /// One valid value.
    Json,
    /// An error message, so objects may be missing.
    Failure,
    /// A message of several lines.
    Prose,
}

pub(crate) struct StreamPart {
    pub kind: PartKind,
    pub range: Range<usize>,
}

static MESSAGE: LazyLock<Option<Regex>> = LazyLock::new(|| {
    Regex::new(concat!(
        // Helm fetches charts.
        r"^(?:Pulled: |Digest: |Saving \d+ charts|Deleting outdated charts|Downloading ",
        r"|Already downloaded |Dependency ",
        r"|Getting updates |Hang tight |\.\.\.(?:Successfully|Unable)|Update Complete|Repository from local path",
        // Helm describes a release.
        r#"|Release "|".*" (?:has been added|already exists)|HOOKS:|MANIFEST:|==== END logs"#,
        // Warnings, and the forms of Go's logs.
        r"|(?:Warning|WARNING|warning): |[IWE]\d{4} \d|\w+\.go:\d+: |(?:time|level)=|\d{4}/\d\d/\d\d ",
        r"|No resources found",
        // A prompt, or the trace of a script.
        r"|(?:\S*[$%+] )(?:helm|kubectl|kustomize|oc|k) |Switched to context )"
    ))
    .ok()
});

fn begins_json_object(rest: &str) -> bool {
    rest.strip_prefix('{').is_some_and(|rest| {
        ["\"apiVersion\"", "\"kind\""]
            .iter()
            .any(|key| rest.trim_start().starts_with(key))
    })
}

/// kubectl writes no `---` before a list.
fn begins_list(rest: &str) -> bool {
    rest.strip_prefix("apiVersion: v1")
        .is_some_and(|rest| rest.trim_start().starts_with("items:"))
}

fn begins_prose(rest: &str) -> bool {
    rest.starts_with("NAME: ")
        && rest
            .lines()
            .nth(1)
            .is_some_and(|line| line.starts_with("LAST DEPLOYED: "))
        || rest.starts_with("NOTES:")
        || rest.starts_with("==== START logs")
}

/// In doubt the prose ends: a syntax error is better than an object that is skipped in silence.
fn ends_prose(rest: &str) -> bool {
    let document = rest.strip_prefix("---").map_or("", str::trim_start);
    ["#", "kind:"].iter().any(|start| document.starts_with(start))
        || ["apiVersion:", "HOOKS:", "MANIFEST:", "==== END logs"]
            .iter()
            .any(|start| rest.starts_with(start))
        || begins_json_object(rest)
}

fn json_length(rest: &str) -> Option<usize> {
    let mut values = serde_json::Deserializer::from_str(rest).into_iter::<IgnoredAny>();
    values.next()?.ok().map(|_| values.byte_offset())
}

/// Splits a text at messages, and where `>>` has appended another output. A text without objects is one part.
pub(crate) fn split_stream(text: &str) -> Vec<StreamPart> {
    if !text.contains("apiVersion") {
        return vec![StreamPart {
            kind: PartKind::Yaml,
            range: 0..text.len(),
        }];
    }
    let mut parts: Vec<StreamPart> = Vec::new();
    let mut at = 0;
    // Of the document so far.
    let mut has_version = false;
    // Another attempt after a failure could read the same text again.
    let mut may_be_json = true;
    while at < text.len() {
        let rest = &text[at..];
        let open = parts.last().filter(|part| part.range.end == at).map(|part| part.kind);
        let is_within = matches!(open, Some(PartKind::Yaml | PartKind::Prose));
        if may_be_json
            && (!is_within && rest.trim_start_matches(' ').starts_with(['{', '[']) || begins_json_object(rest))
        {
            if let Some(length) = json_length(rest) {
                parts.push(StreamPart {
                    kind: PartKind::Json,
                    range: at..at + length,
                });
                at += length;
                continue;
            }
            may_be_json = false;
        }
        let line = rest.split_inclusive('\n').next().unwrap_or(rest);
        at += line.len();
        let Some(kind) = classify_line(line, rest, open).filter(|_| is_within || !line.trim().is_empty()) else {
            continue;
        };
        let is_appended = has_version && begins_list(rest);
        has_version = line.starts_with("apiVersion:") || has_version && open == Some(kind) && !line.starts_with("---");
        match parts.last_mut() {
            Some(part) if open == Some(kind) && !is_appended => part.range.end = at,
            _ => parts.push(StreamPart {
                kind,
                range: at - line.len()..at,
            }),
        }
    }
    parts.retain(|part| part.kind != PartKind::Prose);
    parts
}

/// `None` for a message of one line. `rest` is the text from this line on.
fn classify_line(line: &str, rest: &str, open: Option<PartKind>) -> Option<PartKind> {
    // The expression is slow, and these begin nearly every line of a manifest.
    const USUAL: [&str; 7] = [" ", "-", "#", "apiVersion:", "kind:", "metadata:", "spec:"];
    if open == Some(PartKind::Prose) && !ends_prose(rest) {
        Some(PartKind::Prose)
    } else if USUAL.iter().any(|start| line.starts_with(start)) {
        Some(PartKind::Yaml)
    } else if begins_prose(rest) {
        Some(PartKind::Prose)
    } else if ["Error from server", "Error: ", "error: "]
        .iter()
        .any(|start| line.starts_with(start))
    {
        Some(PartKind::Failure)
    } else {
        MESSAGE
            .as_ref()
            .is_none_or(|message| !message.is_match(line))
            .then_some(PartKind::Yaml)
    }
}
