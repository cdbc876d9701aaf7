//! Whether a region can pull an image after the loss of others.

use super::LostRegions;
use super::control_plane::served_source_requirement;
use crate::assess::requirement::RecoveryResource::Images;
use crate::assess::requirement::{Requirement, RequirementStatus};
use crate::blueprint::images::{registry_host, strip_registry};
use crate::blueprint::raw::{Source, SourceContent};
use crate::blueprint::storage::{is_cloud_region, registry_region};
use crate::blueprint::{Blueprint, Region};
use crate::path;

/// Only a source that names one of these says anything about it.
const PUBLIC_REGISTRIES: [&str; 6] = [
    "docker.io",
    "gcr.io",
    "ghcr.io",
    "public.ecr.aws",
    "quay.io",
    "registry.k8s.io",
];

fn image_sources(blueprint: &Blueprint) -> impl Iterator<Item = (&str, &Source)> {
    let sources = blueprint
        .spec
        .sources
        .iter()
        .map(|(name, source)| (name.as_str(), source));
    sources.filter(|(_, source)| source.holds == SourceContent::Images)
}

fn source_address(source: &Source) -> &str {
    source
        .at
        .split_once("://")
        .map_or(source.at.as_str(), |(_, rest)| rest)
        .trim_end_matches('/')
}

/// The source with the longest address that an image starts with.
fn source_of<'a>(blueprint: &'a Blueprint, image: &str) -> Option<(&'a str, &'a Source)> {
    let holders =
        image_sources(blueprint).filter(|(_, source)| strip_registry(image, source_address(source)).is_some());
    holders.max_by_key(|(_, source)| source_address(source).len())
}

/// The running regions and the reserves.
pub(crate) fn pulling_regions(blueprint: &Blueprint) -> Vec<Region> {
    let reserves = blueprint.spec.reserve_regions.iter();
    let reserves = reserves.map(|(name, spec)| Region {
        name: name.clone(),
        spec: spec.clone(),
    });
    blueprint.regions.iter().cloned().chain(reserves).collect()
}

/// Whether a region pulls any image from the source with this name.
fn pulls_from(blueprint: &Blueprint, region: &Region, name: &str) -> bool {
    blueprint.all_images().any(|(image, _)| {
        source_of(blueprint, &blueprint.image_in(region, image)).is_some_and(|(source, _)| source == name)
    })
}

/// Whether a source is the registry of one region alone, because all others have their own.
pub(crate) fn serves_only(blueprint: &Blueprint, region: &Region, name: &str) -> bool {
    let all = pulling_regions(blueprint);
    all.len() > 1
        && all
            .iter()
            .all(|other| pulls_from(blueprint, other, name) == (other.name == region.name))
}

/// The region that the host of an image names. Replicas do not help, since they have other addresses (F-MS-172).
pub(crate) fn address_region<'a>(blueprint: &Blueprint, image: &'a str) -> Option<&'a str> {
    registry_region(image).or_else(|| {
        let mut labels = registry_host(image)
            .split('.')
            .map(|label| label.trim_end_matches("-docker"));
        let label = labels.find(|label| blueprint.regions.iter().any(|region| region.is_called(label)))?;
        // Another vendor's host name is only a hint, so a written region wins.
        source_of(blueprint, image)
            .is_none_or(|(_, source)| source.region.is_none())
            .then_some(label)
    })
}

/// The change that gives a region another registry than that of an image.
pub(crate) fn mirror_fix(target: Option<&Region>, written: &str) -> String {
    let host = registry_host(written);
    let Some(target) = target else {
        return format!("replicate the images, and add a region with `role: reserve` and `registries` for {host}");
    };
    let place = target.aws_region();
    // The regions of AWS and Google differ in their number of hyphens.
    let is_same_cloud = |home: &&str| is_cloud_region(place) && home.split('-').count() == place.split('-').count();
    let home = registry_region(written)
        .filter(is_same_cloud)
        .filter(|home| *home != place);
    let replica = home.map_or_else(|| "REPLICA".to_owned(), |home| host.replace(home, place));
    format!(
        "replicate the images, and set `registries: {{{host}: {replica}}}` under `regions.{}`",
        target.name
    )
}

/// The registries as the region that takes over sees them.
pub(crate) struct RegistryAccess<'a> {
    lost: LostRegions<'a>,
    target: Option<&'a Region>,
    /// The worst source whose `at` matches no image, such as `Harbor`. It may hold any private image.
    unmatched_source: Option<Requirement>,
}

impl<'a> RegistryAccess<'a> {
    pub(crate) fn new(lost: LostRegions<'a>, target: Option<&'a Region>) -> Self {
        let blueprint = lost.blueprint;
        let regions = pulling_regions(lost.blueprint);
        let unmatched = image_sources(blueprint)
            .filter(|(name, _)| !regions.iter().any(|region| pulls_from(blueprint, region, name)))
            .map(|(name, source)| (name, served_source_requirement(Images, lost, name, source)));
        let unmatched_source = unmatched
            .filter(|(_, need)| need.is_unmet())
            .max_by_key(|(_, need)| need.status);
        let unmatched_source = unmatched_source.map(|(name, need)| {
            let at = path!["sources", name, "at"];
            let fix = format!("set `{at}` to the prefix of its image names");
            Images.unknown(&at, format!("{}, and the images may come from it", need.reason), fix)
        });
        Self {
            lost,
            target,
            unmatched_source,
        }
    }

    /// The requirement for pulling an image.
    pub(crate) fn pull_requirement(&self, written: &str) -> Requirement {
        let blueprint = self.lost.blueprint;
        let image = self
            .target
            .map_or_else(|| written.to_owned(), |target| blueprint.image_in(target, written));
        let host = registry_host(&image);
        if let Some(place) = address_region(blueprint, &image) {
            let at = self.target.map_or_else(
                || path!["regions"],
                |target| path!["regions", target.name, "registries"],
            );
            let reason = format!("the registry {host} is in {place}");
            return match (self.lost.contains(place), is_cloud_region(place)) {
                (false, _) => Images.met(&at, reason),
                (true, true) => Images.lost(&at, reason, mirror_fix(self.target, written)),
                (true, false) => Images.unknown(
                    &path!["sources"],
                    format!("the name of the registry {host} suggests that it is in {place}"),
                    format!("add `{{holds: images, at: {host}, region: REGION}}` to `sources`"),
                ),
            };
        }
        if let Some((name, source)) = source_of(blueprint, &image) {
            let mut need = served_source_requirement(Images, self.lost, name, source);
            if need.status == RequirementStatus::Lost {
                let fix = mirror_fix(self.target, written);
                need.fix = Some(format!(
                    "{fix}; if the address stays the same, set `sources.{name}.replicateTo`"
                ));
            }
            return need;
        }
        match &self.unmatched_source {
            Some(need) if image == written && !PUBLIC_REGISTRIES.contains(&host) => need.clone(),
            _ => Images.assumed(
                &path!["sources"],
                "the registries of the images survive the lost region",
            ),
        }
    }
}
