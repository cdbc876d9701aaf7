//! Finds the new version of a chart that may bring a new major version of its database.

use serde_json::Value;

use super::chart_data::{ChartData, chart_engine};
use super::chart_values::locate_change;
use super::fields::LocatedChange;
use super::sides::{ChartPackage, UnrenderedChart};
use super::value_paths::{last_name, value_at};
use crate::diff::{RiskRating, Step};
use crate::kubernetes::tree::ObjectTree;

/// The values with which charts fix the image of their database. Other rules compare those.
const PINNING_PATHS: [&str; 5] = [
    "image.tag",
    "image.digest",
    "imageTag",
    "primary.image.tag",
    "postgresql.image.tag",
];

pub(super) fn compare_chart_versions(old: &UnrenderedChart, new: &UnrenderedChart) -> Option<LocatedChange> {
    let mut packages = old.packages.iter().zip(&new.packages);
    if packages.all(|(before, after)| before.version == after.version) {
        return None;
    }
    let data = ChartData::read(old);
    let mut databases = data.databases.iter().filter(|path| data.has_storage(path));
    databases.find_map(|path| compare_database(old, new, path))
}

/// `path` leads to the values of a subchart. It is empty if the chart itself is the database.
fn compare_database(old: &UnrenderedChart, new: &UnrenderedChart, path: &[Step]) -> Option<LocatedChange> {
    let name = if path.is_empty() { &old.name } else { last_name(path) };
    let engine = chart_engine(name).filter(|engine| engine.is_database)?;
    if [old, new].iter().all(|chart| pins_image(value_at(&chart.values, path))) {
        return None;
    }
    let before = find_package(old, path)?;
    let after = find_package(new, path)?;
    let old_major = major_version(&before.version)?;
    let opens_range = !allows_any_major(&before.version) && allows_any_major(&after.version);
    if !opens_range && old_major == major_version(&after.version)? {
        return None;
    }

    let why = format!(
        "the chart `{}` may get another major version, and with it another major version of {}; merge the running \
         image tag into the values first, then this change",
        after.name, engine.title
    );
    Some(locate_change(
        "version".to_owned(),
        &before.version.as_str().into(),
        &after.version.as_str().into(),
        RiskRating::unrated(why),
        (after.locate)(&[]),
    ))
}

fn pins_image(values: &Value) -> bool {
    values["image"].is_string() || PINNING_PATHS.iter().any(|path| !values.at(path).literal().is_empty())
}

/// The package whose version decides that of a subchart: a dependency of a local chart, or else the chart itself.
fn find_package<'a>(chart: &'a UnrenderedChart, path: &[Step]) -> Option<&'a ChartPackage> {
    let dependency = chart
        .packages
        .iter()
        .skip(1)
        .find(|it| it.name == last_name(&path[..path.len().min(1)]));
    dependency.or(chart.packages.first().filter(|package| !package.is_local))
}

/// Knows `*` and `>=15.5`.
fn allows_any_major(range: &str) -> bool {
    range == "*" || range.starts_with('>') && !range.contains('<')
}

/// Reads `15.5.20`, `v15`, `15.x` and `~15.5`.
fn major_version(version: &str) -> Option<u32> {
    let number = version
        .trim_start_matches(['v', '~', '^', '=', '>', ' '])
        .split('.')
        .next()?;
    number.parse().ok()
}
