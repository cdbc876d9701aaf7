//! Refuses the fields of `postgres.NAME.kubernetes` that would undo a guarantee, or that the operator would reject.
//!
//! hagen guarantees nothing about a group in `keep`, so only the operator's own limits apply there.

mod collisions;
mod metadata;
mod pods;
mod reserved;
mod review;
mod settings;

use crate::blueprint::Blueprint;
use crate::diagnostics::Diagnostic;
use review::ClusterReview;

/// The problems of all CloudNativePG clusters.
pub(crate) fn check_clusters(blueprint: &Blueprint) -> Vec<Diagnostic> {
    let mut problems = collisions::check_object_names(blueprint);
    problems.extend(collisions::check_source_names(blueprint));
    for cluster in blueprint.cnpg_clusters() {
        let mut review = ClusterReview::new(blueprint, cluster);
        // A field gets only its first problem, so the order goes from its form to its meaning.
        review.check_schemas();
        review.check_reserved_fields();
        review.check_metadata();
        review.check_pods();
        review.check_settings();
        problems.extend(review.problems);
    }
    problems
}
