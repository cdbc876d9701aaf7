//! An image has no digest.
//!
//! # What it finds
//! A blueprint names an image without its digest. There is one finding for all such images. The rule skips adopted
//! workloads, which keep the images that they run, and exact releases of an image that hagen itself advises without a
//! digest. It also reports a CloudNativePG Cluster that keeps its pods and names neither an image nor a catalog.
//!
//! # Why it matters
//! A tag can move. A rollback, a new node or a rebuilt region may then start another image than the one that was tested.
//!
//! # Example
//! ```yaml
//! services:
//!   api: {image: registry.example.com/shop/api:1.8.2}
//! ```
//!
//! # Fix
//! Append the digest that `crane digest IMAGE` prints. If your registry's tags are immutable, turn the rule off. To
//! require digests, make it an error.
//!
//! # Source
//! R-K8-02.

use std::collections::BTreeSet;

use crate::blueprint::published_images::is_recommended;
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "K8130",
    name: "image-has-no-digest",
    group: Group::Kubernetes,
    level: Level::Warning,
    security: false,
    fields: &["services.*.image", "postgres.*.image", "redis.*.image"],
    check: Check::Blueprint(find_images_without_digest),
};

fn find_images_without_digest(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    find_clusters_without_image(blueprint, findings);

    let is_adopted = |at: &crate::document::Path| at.steps().get(2..3) == Some(path!["adopted"].steps());
    let mut loose = Vec::from_iter(
        blueprint
            .all_images()
            .filter(|(image, at)| !image.contains('@') && !is_adopted(at) && !is_recommended(image)),
    );
    // The operator chooses the image of a pool that names none.
    for cluster in blueprint
        .postgres
        .iter()
        .filter(|cluster| cluster.spec.pool.image.is_none())
    {
        loose.retain(|(_, at)| *at != path!["postgres", cluster.name, "pool", "image"]);
    }
    let Some((_, first)) = loose.first() else { return };
    let count = BTreeSet::from_iter(loose.iter().map(|(image, _)| image)).len();
    let label = if count == 1 {
        "only this image".to_owned()
    } else {
        format!("the first of {count} such images")
    };
    findings.push(
        RULE.finding(Place::Value(first.clone()), "an image has no digest")
            .notable_as(NotableFault::ImagesWithoutDigest)
            .label(label)
            .because("a tag can move, so a rollback or a recovery may start another image (R-K8-02)")
            .fix("append the digest that `crane digest IMAGE` prints, or turn K8130 off if your tags are immutable"),
    );
}

fn find_clusters_without_image(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    for cluster in blueprint.cnpg_clusters() {
        if blueprint.merged_cluster(cluster).names_image() {
            continue;
        }
        findings.push(
            RULE.finding(
                Place::Key(path!["postgres", cluster.name]),
                format!("the operator chooses the image of `{}`", cluster.name),
            )
            .because("its default moves to later major versions, which cannot restore this Cluster's backups")
            .fix("set `image` to the `status.image` of the running Cluster"),
        );
    }
}
