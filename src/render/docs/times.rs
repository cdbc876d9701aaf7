//! The recovery times, which `hagen diff` compares with those of an earlier tree.

use std::sync::OnceLock;

use crate::blueprint::Blueprint;
use crate::path;
use crate::render::{ArtifactKind, Family, File, Job, Jobs, Renderer};
use crate::verdict::first_failures;
use crate::verdict::model::Assessment;
use crate::verdict::times::{PATH, Times};

/// The file, if it is picked and something can fail.
pub fn times(blueprint: &Blueprint, renderer: Renderer<'_>, assessment: &OnceLock<Assessment>) -> Vec<Job> {
    if !renderer.selection.picks(Family::Docs, None) {
        return Vec::new();
    }
    let mut jobs = Jobs::new(Family::Docs, renderer);
    let times = Times::new(blueprint, assessment.get_or_init(|| first_failures(blueprint)));
    if !times.times.is_empty() {
        let (template, origins) = ("docs/recovery-times.json.tera", vec![path!["objectives"]]);
        jobs.push(File { path: PATH.to_owned(), kind: ArtifactKind::Json, region: None, template, origins }, &times);
    }
    jobs.done()
}
