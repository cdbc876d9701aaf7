//! Compares the rendered objects with those of an earlier tree, whichever file of the region holds them.

use std::collections::{BTreeMap, BTreeSet};

use super::objects::RegionSides;
use super::{DeployedObject, parse_objects, rendered_objects};
use crate::blueprint::Blueprint;
use crate::diff::Comparison;
use crate::render::{ArtifactKind, ArtifactSet, Selection};
use crate::state::{ObjectId as Id, Tree};

/// The manifests of a region: their texts by path.
type ManifestTexts<'a> = BTreeMap<&'a str, &'a str>;

pub(crate) fn compare_manifests(
    blueprint: &Blueprint,
    set: &ArtifactSet,
    selection: &Selection,
    tree: &Tree,
) -> Result<Comparison, String> {
    let mut regions: BTreeMap<&str, (ManifestTexts<'_>, ManifestTexts<'_>)> = BTreeMap::new();
    for (path, (file, text)) in &tree.files {
        let region = file.region.as_deref();
        // Files outside the selection were not rendered, so their objects are not leftovers.
        let is_selected = set.contains_key(path) || file.family().is_none_or(|family| selection.picks(family, region));
        if file.kind == ArtifactKind::Kubernetes.name() && is_selected {
            regions
                .entry(region.unwrap_or_default())
                .or_default()
                .0
                .insert(path, text);
        }
    }
    for artifact in set
        .values()
        .filter(|artifact| artifact.kind == ArtifactKind::Kubernetes)
    {
        let region = artifact.region.as_deref().unwrap_or_default();
        regions
            .entry(region)
            .or_default()
            .1
            .insert(&artifact.path, &artifact.text);
    }
    let mut all = Comparison::default();
    for (region, (before, after)) in regions {
        let same: BTreeSet<&str> = after
            .keys()
            .copied()
            .filter(|path| before.get(path) == after.get(path))
            .collect();
        all.same += same.len();
        if before == after {
            continue;
        }
        let rendered = rendered_objects(set, region)?;
        let mut parsed = Vec::new();
        for (path, text) in before.into_iter().filter(|(path, _)| !same.contains(path)) {
            parsed.extend(parse_objects(path, text)?.into_iter().map(|object| (path, object)));
        }
        let unchanged = rendered
            .values()
            .map(|it| (&*it.artifact, &it.value))
            .filter(|(path, _)| same.contains(path));
        let old = unchanged
            .chain(parsed.iter().map(|(path, object)| (*path, object)))
            .filter_map(|(source, object)| Some((Id::of(object)?, DeployedObject { object, source })))
            .collect();
        let sides = RegionSides {
            blueprint,
            region,
            rendered: &rendered,
            old: &old,
            cluster: None,
        };
        all.add(sides.compare_rendered(|_, rendered| !same.contains(&*rendered.artifact)));
        all.differences.extend(sides.compare_unrendered(true));
    }
    Ok(all)
}
