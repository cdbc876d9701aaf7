//! What lies between files: names, ports, selectors and references agree. Each region is judged by itself, because each
//! is applied to a cluster of its own.
//!
//! What can be wrong in hand-written objects as well, the rules find here, too; the rest is known only where all objects are.

mod files;
mod network;
mod references;
mod selectors;
mod world;

use std::collections::BTreeSet;
use std::sync::Arc;

use rayon::prelude::*;

use super::Fault;
use crate::blueprint::{Blueprint, Region};
use crate::diagnostics::{Diagnostic, Place};
use crate::estate::{self, Estate};
use crate::render::{Artifact, ArtifactKind};
use crate::rules::{self, View};

/// A file with what was read from it.
pub struct File<'a> {
    /// The file.
    pub artifact: &'a Artifact,
    /// Its documents; none for a file that has no tree. Its index is its place among all files.
    pub read: &'a Arc<estate::File>,
}

/// What does not agree, each with the file that it is to be mended in.
pub fn find_disagreements<'a>(blueprint: &Blueprint, files: &[File<'a>]) -> Vec<(&'a Artifact, Fault)> {
    let by_hand = certificates(blueprint);
    let of_region = |region: &Region| {
        let own = files.iter().filter(|file| {
            file.artifact.region.as_deref() == Some(region.name.as_str())
                && file.artifact.kind == ArtifactKind::Kubernetes
        });
        let estate = Estate::whole(own.map(|file| Arc::clone(file.read)).collect());
        let view = View::new(&estate);
        let world = world::World::new(&estate, view.cluster());
        let mut found = world.twice();
        found.extend(rules::check_references(&view).into_iter().filter_map(fault));
        found.extend(selectors::find_missing_targets(&world));
        found.extend(network::find_dead_ends(&world, blueprint.spec.platform.kubernetes.domain.as_str()));
        found.extend(references::find_missing_references(&world, &by_hand));
        found
    };
    let regions: Vec<Vec<_>> = blueprint.regions.par_iter().map(of_region).collect();
    let found = regions.into_iter().flatten().chain(files::verify_file_lists(files));
    found.filter_map(|(file, fault)| Some((files.get(file as usize)?.artifact, fault))).collect()
}

/// What a rule found, as a fault of the file.
fn fault(found: Diagnostic) -> Option<world::Found> {
    let Place::Span(span) = found.primary.place else { return None };
    Some((span.file, Fault::at(span.start, format!("{} ({})", found.title, found.id))))
}

/// The Secrets with certificates of data stores: people or their own tools make them, whatever makes the passwords.
fn certificates(blueprint: &Blueprint) -> BTreeSet<&str> {
    let postgres = blueprint.postgres.iter().filter_map(|cluster| cluster.spec.tls.as_ref());
    let redis = blueprint.redis.iter().filter_map(|cluster| cluster.spec.tls.as_ref());
    postgres.chain(redis).filter_map(|tls| Some(tls.secret.as_ref()?.as_str())).collect()
}
