//! The image's publisher has withdrawn its tag.
//!
//! # What it finds
//! A container in a hand-written file or a built chart uses a versioned tag of `docker.io/bitnami`. The rule skips
//! other registries, images with a digest, Sealed Secrets and minideb, and images that a Kustomization lists
//! under `images` or that a patch may replace.
//!
//! # Why it matters
//! Bitnami removed these tags in 2025. A node that has the image in its cache still starts the pod, so the pull first
//! fails on a new node or in a rebuilt cluster.
//!
//! # Example
//! ```yaml
//! containers:
//!   - name: redis
//!     image: bitnami/redis:7.2.4
//! ```
//!
//! # Fix
//! Move to a maintained image. Until then, copy the same tag from `docker.io/bitnamilegacy`, which gets no updates, to
//! your own registry.
//!
//! # Source
//! F-K8-27: bitnami/containers, issue 83267.

use std::cell::LazyCell;

use super::image_is_not_pinned::replaced_images;
use super::workloads::object_label;
use crate::knowledge::image::ImageName;
use crate::kubernetes::tree::ObjectTree;
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "K8133",
    name: "image-was-withdrawn",
    group: Group::Kubernetes,
    level: Level::Warning,
    security: false,
    fields: &[],
    check: Check::Files(find_withdrawn_images),
};

const DOCKER_HUB: [&str; 4] = ["", "docker.io/", "index.docker.io/", "registry-1.docker.io/"];

fn find_withdrawn_images(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    if !files.is_hand_written() {
        return;
    }
    let replaced = LazyCell::new(|| replaced_images(files));
    for pods in files.cluster().all_pods() {
        for container in pods.all_containers() {
            let image = ImageName::parse(container.text("image"));
            let Some(name) = withdrawn_name(&image) else { continue };
            if container.text("imagePullPolicy") == "Never"
                || replaced.contains(&image.repository)
                || files.workloads().patches.may_write(pods.object, &["image"])
            {
                continue;
            }

            let name = name.escape_debug();
            let workload = object_label(pods.object);
            let title = format!("`{workload}` uses a tag of `bitnami/{name}` that Docker Hub no longer has");
            findings.push(
                RULE.finding(Place::Span(container.child("image").span), title)
                    .label("a new node cannot pull it")
                    .because("Bitnami removed its versioned tags in 2025, so only caches still have them (F-K8-27)")
                    .fix(format!(
                        "move to a maintained image; until then, copy the tag from `bitnamilegacy/{name}` to your own \
                         registry"
                    )),
            );
        }
    }
}

/// The name below `bitnami/`, if the tag is gone.
fn withdrawn_name<'a>(image: &ImageName<'a>) -> Option<&'a str> {
    let (registry, name) = image.repository.split_once("bitnami/")?;
    let is_continued = name.starts_with("sealed-secrets") || name == "minideb";
    let is_pulled_by_version = image.tag.starts_with(|c: char| c.is_ascii_digit()) && !image.has_digest;
    (DOCKER_HUB.contains(&registry) && is_pulled_by_version && !is_continued).then_some(name)
}
