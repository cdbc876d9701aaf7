//! Keeps findings from resting on the placeholders that stand for unread variables and encrypted values.

use std::collections::BTreeSet;

use crate::diagnostics::Diagnostic;
use crate::diagnostics::gap::GapReason;
use crate::document::{Node, Source, Span};
use crate::knowledge::placeholders::{PREFIX, has_placeholder};
use crate::kubernetes::tree::ObjectTree;
use crate::manifest_build::field::encloses;
use crate::manifest_build::record::span_of;
use crate::manifest_build::secrets::all_texts;
use crate::manifest_build::{BuildGap, ExpandedEntry};
use crate::scan::{FileSet, Kind};

/// The form in which the rules recognise a value as unknown.
const VARIABLE: &str = "${UNKNOWN_VAR}";

// Equal lengths keep every span valid in both texts.
const _: () = assert!(VARIABLE.len() == PREFIX.len());

/// The endings of the keys of selectors and switches, in lower case. Rules compare such a value with a word, and often
/// report the result at another line of the object.
const DECIDING_KEYS: [&str; 13] = [
    "clusterip",
    "enabled",
    "fsbackup",
    "mode",
    "optional",
    "policy",
    "port",
    "protocol",
    "selector",
    "snapshotvolumes",
    "suspend",
    "topologykey",
    "type",
];

/// The text of an output for the rules, which would take a placeholder for a real name.
pub(super) fn with_variables(output: &Source) -> Source {
    Source::new(&output.name, output.text.replace(PREFIX, VARIABLE))
}

/// Removes the findings that show an unknown value, or an object with an unknown selector or switch.
pub(super) fn remove_unfounded(findings: &mut Vec<Diagnostic>, files: &FileSet) {
    let undecided = files
        .of(Kind::Kubernetes)
        .filter(|object| has_unknown_switch(object.child("spec")) || selects_unknown_label(object));
    let undecided: Vec<Span> = undecided.map(|object| object.span).collect();
    let is_undecided = |span: Span| undecided.iter().any(|object| encloses(*object, span));
    findings.retain(|finding| {
        let mut labels = finding.related.iter().chain([&finding.primary]);
        !labels.any(|label| is_undecided(span_of(&label.place))) && !shows_unknown_value(finding, &files.sources)
    });
}

/// Whether a workload selects its pods by a label with an unknown value. Other labels, such as a version, do not count.
fn selects_unknown_label(workload: &Node) -> bool {
    let labels = workload.at("spec.template.metadata.labels");
    let selector = workload.at("spec.selector");
    let exact = selector.child("matchLabels").entries().map(|(key, _)| key);
    let expressions = selector.child("matchExpressions").items().iter();
    let mut keys = exact.chain(expressions.map(|expression| expression.text("key")));
    keys.any(|key| labels.child(key).text("").contains(VARIABLE))
}

fn has_unknown_switch(node: &Node) -> bool {
    for (key, value) in node.entries() {
        let key = key.to_ascii_lowercase();
        let is_deciding = DECIDING_KEYS.iter().any(|end| key.ends_with(end));
        if is_deciding && all_texts(value).iter().any(|text| text.contains(VARIABLE)) || has_unknown_switch(value) {
            return true;
        }
    }
    node.items().iter().any(has_unknown_switch)
}

/// Whether a finding quotes an unknown value, or marks a line of `sources` that has one.
pub(super) fn shows_unknown_value(finding: &Diagnostic, sources: &[Source]) -> bool {
    let mut texts = vec![finding.title.as_str()];
    texts.extend(finding.why.as_deref());
    texts.extend(finding.fix.as_deref());
    for label in finding.related.iter().chain([&finding.primary]) {
        let span = span_of(&label.place);
        let source = sources.get(span.file as usize);
        let marked = source.and_then(|source| source.text.get(span.start as usize..));
        texts.extend(marked.and_then(|text| text.lines().next()));
        texts.push(&label.text);
    }
    texts
        .iter()
        .any(|text| text.contains(VARIABLE) || has_placeholder(text))
}

/// The anchors of the releases in which an unknown value may have changed any field.
pub(super) fn find_doubted_releases(read: &ExpandedEntry) -> BTreeSet<Span> {
    read.gaps.iter().filter_map(find_doubted_release).collect()
}

/// The files of a suspended deployer are read in full, so their findings are certain.
fn find_doubted_release(gap: &BuildGap) -> Option<Span> {
    let release = &gap.deployer.as_ref()?.object;
    let lacks_values = gap.reason == GapReason::Value && gap.span != release.at("spec.suspend").span;
    lacks_values.then_some(release.at("metadata.name").span)
}
