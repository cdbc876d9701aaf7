//! Pairs the unrendered charts of a release, and says what uninstalling one of them endangers.

use std::rc::Rc;

use serde_json::Value;

use super::chart_data::ChartData;
use super::chart_values::{ValuesComparison, locate_change};
use super::chart_versions::compare_chart_versions;
use super::fields::LocatedChange;
use super::sides::{ManifestObject, UnrenderedChart};
use crate::diff::RiskRating;
use crate::knowledge::engines::lists_word;
use crate::kubernetes::tree::ObjectTree;

/// Whether [`compare_charts`] reports the changes of this field of an object.
pub(super) fn is_values_field(keys: &[&str]) -> bool {
    match keys {
        ["spec", "template", application @ ..] => is_values_field(application),
        ["spec", "source" | "sources", "helm", key, ..] => {
            lists_word("values valuesObject parameters releaseName", key)
        }
        ["spec", key, ..] => lists_word("values valuesContent valuesInline set releaseName", key),
        _ => false,
    }
}

/// Says why uninstalling the chart may delete data.
pub(super) fn find_owned_data(chart: &UnrenderedChart) -> Option<String> {
    ChartData::read(chart).describe_owned(&chart.name, &[])
}

/// Whether uninstalling the chart ends a backup that its values ask for.
pub(super) fn takes_backups(chart: &UnrenderedChart) -> bool {
    let nothing = without_values(chart);
    ValuesComparison::new(chart, &nothing, "").ends_any_backup()
}

fn without_values(chart: &UnrenderedChart) -> UnrenderedChart {
    UnrenderedChart {
        name: String::new(),
        packages: Vec::new(),
        values: Rc::default(),
        ..chart.clone()
    }
}

pub(super) fn compare_charts(old: &ManifestObject, new: &ManifestObject) -> Vec<LocatedChange> {
    let namespace = target_namespace(new).unwrap_or_default();
    let is_new = |chart: &UnrenderedChart| old.charts.iter().all(|known| known.name != chart.name);

    let mut unpaired: Vec<_> = new.charts.iter().collect();
    let mut changes = Vec::new();
    for before in &old.charts {
        let successor = unpaired
            .iter()
            .position(|after| after.name == before.name && after.release == before.release)
            .or_else(|| unpaired.iter().position(|after| after.name == before.name))
            .or_else(|| unpaired.iter().position(|after| is_new(after)));
        let after = successor.map(|index| unpaired.remove(index));
        changes.extend(compare_release_names(before, after));
        changes.extend(after.and_then(|after| compare_chart_names(before, after)));
        changes.extend(after.and_then(|after| compare_chart_versions(before, after)));
        if let Some(after) = after.filter(|after| after.values != before.values) {
            changes.extend(ValuesComparison::new(before, after, namespace).into_changes());
        }
    }
    for added in unpaired {
        let nothing = without_values(added);
        changes.extend(ValuesComparison::new(&nothing, added, namespace).into_changes());
    }
    changes
}

/// A name is empty or stands for another one if the files lack the source of the chart.
fn compare_chart_names(old: &UnrenderedChart, new: &UnrenderedChart) -> Option<LocatedChange> {
    let [before, after] = [old.packages.first()?, new.packages.first()?];
    let data = find_owned_data(old).filter(|_| before.name != after.name)?;
    let rating = RiskRating::unrated(format!("another chart may not take over the data: {data}"));
    let names = [before, after].map(|package| Value::from(package.name.as_str()));
    Some(locate_change(
        "chart".to_owned(),
        &names[0],
        &names[1],
        rating,
        (after.locate)(&[]),
    ))
}

fn compare_release_names(old: &UnrenderedChart, new: Option<&UnrenderedChart>) -> Option<LocatedChange> {
    let before = Value::from(old.release.as_str());
    let after = Value::from(new.map(|chart| chart.release.as_str()));
    if before == after {
        return None;
    }
    let rating = match find_owned_data(old) {
        Some(data) => RiskRating::unrated(format!("the old release is uninstalled, which may delete data: {data}")),
        None => RiskRating::routine("the old release is uninstalled; its values show no PVC"),
    };
    let line = (new.unwrap_or(old).locate)(&[]);
    Some(locate_change("releaseName".to_owned(), &before, &after, rating, line))
}

pub(super) fn target_namespace(release: &ManifestObject) -> Option<&str> {
    let paths = [
        "spec.targetNamespace",
        "spec.destination.namespace",
        "metadata.namespace",
    ];
    paths.iter().find_map(|path| release.value.at(path).as_str())
}
