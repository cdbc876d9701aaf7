//! The values of charts that no release in the files shows to be about data.

use std::collections::BTreeSet;

use serde_json::Value;

use super::holders::{list_sketched_holders, read_values};
use super::sketch::{sketch_objects, split_actions};
use crate::diff::handwritten::chart_data::format_values_path;
use crate::diff::handwritten::chart_values::ValuesComparison;
use crate::diff::handwritten::environment::IndexedEnvironment;
use crate::diff::handwritten::harmless::{DataStake, ValueEdit};
use crate::diff::handwritten::index::object_name;
use crate::diff::handwritten::pods::read_lasting_pod;
use crate::diff::handwritten::review::DoubtfulEdit;
use crate::diff::handwritten::sides::{ChartTexts, ManifestSides, UnrenderedChart};
use crate::diff::handwritten::value_paths::{child_path, child_values, value_at};
use crate::diff::{Difference, Risk, Step};
use crate::kubernetes::deployers::DeployerType;
use crate::kubernetes::tree::ObjectTree;

/// The keys with which an entry in the values names its application, and the place of that.
const IDENTITY_KEYS: [&str; 5] = ["cluster", "destination", "name", "namespace", "path"];

/// Rates a file like the values of a release, although no release in the files names it.
///
/// Returns the line of the first value that would stop a gate, and a phrase that names it.
pub(super) fn find_doubtful_value(chart: &str, texts: [&str; 2]) -> Option<(usize, String)> {
    let [old, new] = texts.map(|text| read_values(chart, text));
    let mut changes = ValuesComparison::new(&old, &new, "").into_changes().into_iter();
    let located = changes.find(|it| it.change.graded.risk > Risk::RollingRestart)?;
    Some((located.line.line, format!("data through `{}`", located.change.at)))
}

/// Stops the changed values that a local chart turns into objects with data or into deployers, under any key.
pub(super) fn review_template_values(
    sides: &ManifestSides,
    environments: &[IndexedEnvironment<'_>],
    found: &[Difference],
) -> Vec<Difference> {
    // The usual keys have their own rules, and one request for each object is enough.
    let stopped = found.iter().filter(|it| it.risk() > Risk::RollingRestart);
    let stopped = BTreeSet::from_iter(stopped.map(|it| (&it.region, &it.subject)));

    let mut reviews = Vec::new();
    for (environment, written) in environments.iter().zip(&sides.environments) {
        for (id, new) in environment.new.objects.iter().filter(|(_, it)| !it.charts.is_empty()) {
            let subject = object_name(&new.value);
            let Some(old) = environment
                .old
                .objects
                .get(id)
                .filter(|_| !stopped.contains(&(&written.name, &subject)))
            else {
                continue;
            };
            let mut pairs = old.charts.iter().zip(&new.charts);
            let review = pairs.find_map(|(before, after)| review_release(sides, &subject, [before, after]));
            reviews.extend(review.map(|review| Difference {
                region: written.name.clone(),
                ..review
            }));
        }
    }
    reviews
}

fn review_release(sides: &ManifestSides, subject: &str, [old, new]: [&UnrenderedChart; 2]) -> Option<Difference> {
    let package = old.packages.first().filter(|_| old.values != new.values)?;
    let chart = sides.local_charts.get(&(package.locate)(&[]).file)?;
    let values = [&*old.values, &*new.values];
    let (path, effect) = match find_printed_edit(chart, values) {
        Some(path) => (path, "goes into an object that holds or protects data"),
        None => (
            find_dropped_application(chart, values)?,
            "decides which deployers exist, and where they deploy",
        ),
    };

    let side = if value_at(&new.values, &path).is_set() {
        new
    } else {
        old
    };
    let line = (side.locate)(&path);
    let why = format!(
        "`{}` {effect}, and the chart was not rendered",
        format_values_path(&path)
    );
    let difference = Difference::needing_review(&line.file, subject.to_owned(), &why);
    Some(Difference { line, ..difference })
}

/// The paths of the values that an action refers to, such as `backup.days`.
fn list_references(action: &str) -> impl Iterator<Item = &str> {
    let is_foreign = |c: char| !c.is_ascii_alphanumeric() && !"._".contains(c);
    let references = action.split(".Values.").skip(1);
    references.filter_map(move |reference| reference.split(is_foreign).next())
}

/// The first changed value that a volume, a datastore or a backup of the chart refers to, unless it is harmless.
fn find_printed_edit(chart: &ChartTexts, values: [&Value; 2]) -> Option<Vec<Step>> {
    let mut used = Vec::new();
    for (sketch, stake) in list_sketched_holders(chart.templates.iter().map(String::as_str)) {
        // Most values of an application that only mounts a volume have nothing to do with it.
        if stake == DataStake::Volume && read_lasting_pod(&sketch.object.value).is_some() {
            continue;
        }
        let paths = split_actions(sketch.text)
            .into_iter()
            .flat_map(|(_, body)| list_references(body));
        used.extend(paths.map(|path| (Vec::from_iter(path.split('.')), stake)));
    }

    let find_endangered = |edit: &ValueEdit<'_>| {
        let (_, stake) = used.iter().find(|(path, _)| edit.names.starts_with(path))?;
        (!edit.is_harmless(*stake)).then_some(*stake)
    };
    let doubts = DoubtfulEdit::find_all(&[], values, &find_endangered);
    doubts.into_iter().next().map(|doubt| doubt.path)
}

/// Takes a chart that makes a deployer for each entry of a list or a map. Nobody has read what those deploy.
fn find_dropped_application(chart: &ChartTexts, values: [&Value; 2]) -> Option<Vec<Step>> {
    let makes_deployer = |template: &&String| {
        let mut sketches = sketch_objects(template).into_iter();
        sketches.any(|sketch| DeployerType::of(&*sketch.object.value).is_some())
    };
    let actions = chart
        .templates
        .iter()
        .filter(makes_deployer)
        .flat_map(|it| split_actions(it));
    let loops = actions.filter(|(_, body)| body.trim_start_matches(['-', ' ']).starts_with("range"));
    let mut lists = loops.flat_map(|(_, body)| list_references(body));
    lists.find_map(|list| find_lost_entry(child_path(&[], list), values))
}

/// The first entry of a list or a map that is removed, turned off or sent elsewhere.
fn find_lost_entry(list: Vec<Step>, values: [&Value; 2]) -> Option<Vec<Step>> {
    let [before, after] = values.map(|side| value_at(side, &list));
    let remaining = child_values(after);
    for (step, old) in child_values(before).into_iter().filter(|(_, old)| !is_off(old)) {
        let is_successor = |new: &Value| !is_off(new) && IDENTITY_KEYS.iter().all(|key| old[key] == new[key]);
        // An entry without a name may have moved within its list.
        let mut namesakes = remaining
            .iter()
            .filter(|(other, _)| *other == step || matches!(step, Step::Index(_)));
        if !namesakes.any(|(_, new)| is_successor(new)) {
            return Some([list, vec![step]].concat());
        }
    }
    let mut names = before.items().iter().filter(|item| item.is_string());
    names.any(|name| !after.items().contains(name)).then_some(list)
}

fn is_off(entry: &Value) -> bool {
    *entry == false || entry["enabled"] == false
}
