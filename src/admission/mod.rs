//! Refuses the Kubernetes fields of a blueprint that the API server would reject, or that would undo a guarantee.
//!
//! It judges each pod as it will be rendered, and reports at the line that gives the value.

mod clusters;
mod containers;
mod metadata;
mod reserved;
mod review;
mod routes;
mod scheduling;
mod schema;
mod security;
mod services;

use std::collections::HashSet;

use crate::blueprint::{Blueprint, storage};
use crate::diagnostics::{Diagnostic, limit};
use crate::plan::calls::kubernetes_workloads;
use crate::render::blocks::{DerivedPod, PodMerge};
pub(crate) use clusters::check_clusters;
use review::BlockReview;
pub(crate) use schema::check_adopted;

/// The problems of the `kubernetes` blocks of all services.
pub(crate) fn check_blocks(blueprint: &Blueprint) -> Vec<Diagnostic> {
    let mut problems = Vec::new();
    if kubernetes_workloads(blueprint).all(|service| service.block.is_none()) {
        return problems;
    }
    // Many services and regions share a line.
    let mut seen = HashSet::new();
    for region in blueprint
        .regions
        .iter()
        .chain(&storage::reserve_regions(&blueprint.spec))
    {
        let routes = routes::RegionRoutes::new(blueprint, region);
        for merge in kubernetes_workloads(blueprint).filter_map(|service| PodMerge::new(blueprint, region, service)) {
            let found = review_block(merge, &routes);
            problems.extend(
                found
                    .into_iter()
                    .filter(|it| seen.insert(format!("{:?} {}", it.primary.place, it.title))),
            );
            if limit::count_errors(&problems) > limit::MAX_ERRORS {
                return problems;
            }
        }
    }
    problems
}

fn review_block(merge: PodMerge<'_>, routes: &routes::RegionRoutes) -> Vec<Diagnostic> {
    let mut review = BlockReview {
        merge,
        problems: schema::check_block(merge),
    };
    let is_well_formed = review.problems.is_empty();
    review.check_reserved_fields();
    review.check_scheduling();
    review.check_route(routes);
    if is_well_formed {
        let derived = DerivedPod::new(merge);
        let mut merged = derived.template.clone();
        merge.merge_template(&mut merged, 0);
        review.check_metadata(&derived);
        review.check_containers(&derived, &merged["spec"]);
        review.check_service(&merged);
        review.check_security(&merged["spec"]);
    }
    review.problems
}
