//! Finds the unknown values that decide what a chart renders.
//!
//! A placeholder counts as true in a condition. So the chart is rendered again with that value empty, and both outputs
//! are compared in the parts on which a verdict rests.

use std::collections::{BTreeMap, BTreeSet};

use super::job::BuildJob;
use super::printed::parse_objects;
use super::repository::BuildRepository;
use super::runner::BuildRunner;
use crate::document::{Node, Source};
use crate::kubernetes::tree::ObjectTree;

/// The most values of one release that are tried one by one. A further value is assumed to decide.
const MAX_TRIALS: usize = 16;
/// Parts of the keys, in lower case, whose presence or number decides a verdict.
const DECIDING_KEYS: &str = "affinity archiv backup clustersize instances members plugins replica schedule suspend \
    synchronous topology volumeclaim";
/// Parts of the kinds on which no verdict rests.
const INERT_KINDS: &str = "Certificate ConfigMap Ingress Monitor Role Route Secret";

/// The kind of each object, with its deciding fields.
type OutputShape = Vec<(String, BTreeSet<String>)>;

/// The first of the `unknown` values without which the chart of a job renders other replicas, backups or volumes.
pub(super) fn find_deciding_value<'a>(
    runner: &BuildRunner,
    repository: &BuildRepository,
    job: &BuildJob,
    unknown: &'a [Node],
) -> Option<&'a Node> {
    // A value with further text, as in `${NAME}.example.com`, is never empty.
    let is_whole = |value: &&Node| value.text("").chars().all(is_placeholder_character);
    let by_text = BTreeMap::from_iter(unknown.iter().filter(is_whole).map(|value| (value.text(""), value)));
    let chart = job.find_chart().filter(|_| !by_text.is_empty())?;

    let render_without = |placeholders: &[&str]| {
        let input = chart
            .input
            .with_values_edited(&|text| remove_placeholders(text, placeholders));
        let printed = runner.print_input(repository, &input, &chart.trace)?;
        Some(read_shape(&parse_objects(&Source::new("", printed), 0).ok()?))
    };
    let shape = render_without(&[])?;
    if render_without(&Vec::from_iter(by_text.keys().copied())).is_some_and(|other| other == shape) {
        return None;
    }
    // A chart that fails without a value requires it, so the real value is not empty either.
    let decides = |text: &str| render_without(&[text]).is_some_and(|other| other != shape);
    let mut trials = by_text.into_iter().enumerate();
    trials.find_map(|(count, (text, value))| (count >= MAX_TRIALS || decides(text)).then_some(value))
}

const fn is_placeholder_character(c: char) -> bool {
    c.is_ascii_alphanumeric() || c == '-'
}

fn remove_placeholders(text: &str, placeholders: &[&str]) -> String {
    let mut kept = String::with_capacity(text.len());
    for part in text.split_inclusive(|c| !is_placeholder_character(c)) {
        let word = part.trim_end_matches(|c| !is_placeholder_character(c));
        let start = if placeholders.contains(&word) { word.len() } else { 0 };
        kept.push_str(&part[start..]);
    }
    kept
}

fn has_part(text: &str, parts: &str) -> bool {
    parts.split(' ').any(|part| text.contains(part))
}

fn read_shape(objects: &[Node]) -> OutputShape {
    let mut shape = OutputShape::new();
    for object in objects.iter().filter(|it| !has_part(it.text("kind"), INERT_KINDS)) {
        let mut fields = BTreeSet::new();
        add_deciding_fields(object.child("spec"), &mut fields);
        shape.push((object.text("kind").to_owned(), fields));
    }
    shape.sort();
    shape
}

/// A field counts with its value if that is a number or a switch, because any other value may be the placeholder.
fn add_deciding_fields(node: &Node, fields: &mut BTreeSet<String>) {
    for item in node.items() {
        add_deciding_fields(item, fields);
    }
    for (key, value) in node.entries().filter(|(key, _)| *key != "metadata") {
        if has_part(&key.to_ascii_lowercase(), DECIDING_KEYS) {
            let text = value.text("");
            let is_setting = text.parse::<u32>().is_ok() || text.parse::<bool>().is_ok();
            fields.insert(format!("{key}={}", if is_setting { text } else { "" }));
        }
        add_deciding_fields(value, fields);
    }
}
