//! A region pulls images from a registry in another region.
//!
//! # What it finds
//! The blueprint has several regions or a reserve region, and a part of a registry's host name is a running region
//! (`123456789012.dkr.ecr.us-east-1.amazonaws.com`, `us-east1-docker.pkg.dev`). Another region pulls from it, because its
//! `registries` name no replica. The rule skips registries whose name shows no region.
//!
//! # Why it matters
//! The failover region starts new pods on new nodes, which do not have the images yet. Without the registry, none of these pods
//! start. Running pods continue until their node is replaced.
//!
//! # Example
//! ```yaml
//! regions: {us-east-1: {role: primary}, eu-west-1: {role: secondary}}
//! services:
//!   api: {image: 123456789012.dkr.ecr.us-east-1.amazonaws.com/api:1.0@sha256:…}
//! ```
//!
//! # Fix
//! Replicate the images, and name each region's replica in `regions.*.registries`.
//!
//! # Source
//! R-RB-11.

use std::collections::{BTreeMap, BTreeSet};

use crate::assess::survival::images::{address_region, mirror_fix, pulling_regions};
use crate::blueprint::images::registry_host;
use crate::document::Path;
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "RB011",
    name: "images-lie-in-one-region",
    group: Group::Runbooks,
    level: Level::Warning,
    security: false,
    fields: &["services.*.image", "postgres.*.image", "redis.*.image", "regions"],
    check: Check::Blueprint(find_single_region_registries),
};

fn find_single_region_registries(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    let regions = pulling_regions(blueprint);
    let mut by_host = BTreeMap::new();
    for puller in &regions {
        for (written, at) in blueprint.images_in(puller) {
            let image = blueprint.image_in(puller, written);
            let Some(place) = address_region(blueprint, &image).filter(|place| !puller.is_called(place)) else {
                continue;
            };
            let Some(home) = blueprint.regions.iter().find(|region| region.is_called(place)) else {
                continue;
            };
            let first = || {
                (
                    home,
                    at.clone(),
                    mirror_fix(Some(puller), written),
                    BTreeSet::<Path>::new(),
                )
            };
            let (.., fields) = by_host.entry(registry_host(&image).to_owned()).or_insert_with(first);
            fields.insert(at.clone());
        }
    }
    for (host, (region, at, fix, fields)) in by_host {
        let count = fields.len();
        let which = if count == 1 {
            "an image is".to_owned()
        } else {
            format!("{count} images are")
        };
        findings.push(
            RULE.finding(
                Place::Value(at),
                format!("{which} unavailable if {} fails", region.name),
            )
            .worse_if_higher(count)
            .label(format!("`{host}` is in that region"))
            .also(
                Place::Key(path!["regions", region.name]),
                "if this region fails, the others cannot pull",
            )
            .because("new nodes do not have the images yet, so their pods cannot start without the registry (R-RB-11)")
            .fix(fix),
        );
    }
}
