//! Reads both sides of a change without a build. No program but git runs.
//!
//! 1. `roots` finds the `files` that nothing else leads to, and leaves out those that are not deployed.
//! 2. `deployers` and `overlays` follow each root, and apply its `patches` and `transformers`.
//! 3. `objects` adds the values of charts, and `environments` pairs the two sides.
//! 4. `gaps` accounts for everything else that has changed, and for the `removals` that are in doubt.

mod deployers;
mod environments;
mod files;
mod gaps;
mod model;
mod objects;
mod overlays;
mod patches;
mod removals;
mod roots;
mod transformers;

use std::collections::{BTreeMap, BTreeSet};

use super::charts;
use super::request::SidesRequest;
use crate::cli::Failure;
use crate::diff::handwritten::sides::ManifestSides;
use environments::GroupedManifests;
use files::{ChangedRepository, SideFiles};
use gaps::ChangeGaps;
use objects::{ManifestConverter, list_local_charts, list_values_files};
use roots::DeployedSide;

pub(super) fn read_sides(request: &SidesRequest<'_>) -> Result<ManifestSides, Failure> {
    let repository = ChangedRepository::read(request)?;
    let old_files = SideFiles::new(&repository, true);
    let new_files = SideFiles::new(&repository, false);
    let old = DeployedSide::read(&old_files, None)?;
    let new = DeployedSide::read(&new_files, Some(&old))?;
    let sides = [&old, &new];

    let mut converter = ManifestConverter::new(&repository);
    let mut objects = sides.map(|side| converter.list_objects(side));
    let used_by_releases = list_values_files(&objects);
    for (side, objects) in sides.iter().zip(&mut objects) {
        objects.extend(list_local_charts(side.files, &used_by_releases));
    }
    let values_files = list_values_files(&objects);

    let [old_patches, mut new_patches] = sides.map(|side| converter.list_lone_patches(side));
    let patches = old_patches
        .into_iter()
        .flat_map(|(key, old)| old.into_iter().zip(new_patches.remove(&key).unwrap_or_default()));

    let mut gaps = ChangeGaps::new(sides);
    gaps.add_broken(&objects);
    gaps.add_unread_files(&values_files);
    let mut grouped = GroupedManifests::new(objects);
    gaps.add_unevaluated(&grouped, &values_files);
    gaps.forget_uncertain_removals(&mut grouped);
    let environments = grouped.finish(&repository, patches.map(Into::into).collect());

    let changed: BTreeSet<String> = repository
        .former
        .keys()
        .map(|path| repository.shown_name(path))
        .collect();
    let chart_gaps = charts::list_uncompared(&environments, &|file| changed.contains(file));
    let by_file: BTreeMap<_, _> = gaps
        .list()
        .chain(chart_gaps)
        .map(|gap| (gap.file.clone(), gap))
        .collect();
    Ok(ManifestSides {
        environments,
        uncompared: by_file.into_values().collect(),
        broken: gaps.broken.into_iter().collect(),
        ..ManifestSides::default()
    })
}
