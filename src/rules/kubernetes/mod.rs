//! Rules for Kubernetes objects.

mod backends;
mod ingress_nginx;
mod names;
mod needs;
mod network;
mod probes;
mod references;
mod times;
mod traffic;
mod volumes;
mod workloads;

mod affinity_selects_nothing;
mod all_clients_share_one_limit;
mod annotation_that_nobody_reads;
mod api_version_is_gone;
mod apply_resets_the_autoscaler;
mod autoscaler_cannot_add_pods;
mod autoscaler_counts_foreign_pods;
mod autoscaler_leaves_no_room_for_a_zone;
mod autoscaler_metric_without_request;
mod autoscaler_range_is_empty;
mod backend_is_not_there;
mod bound_to_a_lost_node;
mod bound_to_one_node;
mod broken_pods_block_drains;
mod budget_blocks_drains;
mod budget_cannot_count_its_pods;
mod data_is_deleted_with_its_owner;
mod database_without_a_volume;
mod dead_pod_is_waited_for;
mod drain_takes_all_pods;
mod eviction_fails_the_job;
mod fields_contradict_each_other;
mod flux_empties_a_shell_variable;
mod image_has_no_digest;
mod image_is_not_pinned;
mod image_was_withdrawn;
mod ingress_nginx_is_retired;
mod ingress_of_no_class;
mod killed_before_requests_end;
mod killed_while_it_starts;
mod kind_is_unknown;
mod liveness_asks_dependencies;
mod lost_zone_is_not_replaced;
mod min_domains_cannot_be_met;
mod monitor_scrapes_nothing;
mod nothing_is_requested;
mod number_became_a_float;
mod object_breaks_its_schema;
mod old_pods_count_in_the_spread;
mod one_instance_on_the_way;
mod pod_needs_what_is_not_there;
mod pods_cannot_all_start;
mod pods_do_not_fit_the_nodes;
mod pods_share_a_node;
mod policy_cuts_what_is_needed;
mod port_that_no_container_has;
mod probe_answers_after_the_next_question;
mod readiness_asks_what_all_share;
mod requests_before_it_is_ready;
mod required_affinity_caps_replicas;
mod restarted_before_taken_out;
mod rollout_has_no_free_zone;
mod rollout_stops_all_pods;
mod scales_or_protects_nothing;
mod selector_misses_its_template;
mod service_selects_foreign_pods;
mod service_selects_nobody;
mod spread_waits_for_a_lost_zone;
mod stops_before_balancers_know;
mod two_autoscalers_one_workload;
mod version_in_the_selector;
mod volume_for_one_node;
mod volume_made_before_its_pod;
mod webhook_blocks_its_own_pods;
mod zone_loss_leaves_too_few_pods;
mod zones_left_out;

pub(crate) use flux_empties_a_shell_variable::report_undefined_variable;

use super::rule::{Check, PlanCheckFn, Rule};
use super::view::View;
use crate::diagnostics::Diagnostic;
pub(super) use crate::scan::{objects, services};
use crate::scan::{scalers, selector};

/// The rules of this family, in the order of their ids.
pub(crate) static RULES: &[&Rule] = &[
    &selector_misses_its_template::RULE,
    &image_is_not_pinned::RULE,
    &required_affinity_caps_replicas::RULE,
    &lost_zone_is_not_replaced::RULE,
    &rollout_has_no_free_zone::RULE,
    &affinity_selects_nothing::RULE,
    &drain_takes_all_pods::RULE,
    &budget_blocks_drains::RULE,
    &broken_pods_block_drains::RULE,
    &apply_resets_the_autoscaler::RULE,
    &autoscaler_metric_without_request::RULE,
    &autoscaler_leaves_no_room_for_a_zone::RULE,
    &zone_loss_leaves_too_few_pods::RULE,
    &pods_do_not_fit_the_nodes::RULE,
    &probe_answers_after_the_next_question::RULE,
    &restarted_before_taken_out::RULE,
    &killed_while_it_starts::RULE,
    &liveness_asks_dependencies::RULE,
    &readiness_asks_what_all_share::RULE,
    &stops_before_balancers_know::RULE,
    &killed_before_requests_end::RULE,
    &bound_to_a_lost_node::RULE,
    &one_instance_on_the_way::RULE,
    &pods_share_a_node::RULE,
    &min_domains_cannot_be_met::RULE,
    &ingress_of_no_class::RULE,
    &annotation_that_nobody_reads::RULE,
    &ingress_nginx_is_retired::RULE,
    &dead_pod_is_waited_for::RULE,
    &all_clients_share_one_limit::RULE,
    &zones_left_out::RULE,
    &spread_waits_for_a_lost_zone::RULE,
    &service_selects_nobody::RULE,
    &scales_or_protects_nothing::RULE,
    &policy_cuts_what_is_needed::RULE,
    &backend_is_not_there::RULE,
    &database_without_a_volume::RULE,
    &volume_for_one_node::RULE,
    &requests_before_it_is_ready::RULE,
    &nothing_is_requested::RULE,
    &bound_to_one_node::RULE,
    &autoscaler_counts_foreign_pods::RULE,
    &old_pods_count_in_the_spread::RULE,
    &volume_made_before_its_pod::RULE,
    &api_version_is_gone::RULE,
    &kind_is_unknown::RULE,
    &number_became_a_float::RULE,
    &autoscaler_range_is_empty::RULE,
    &object_breaks_its_schema::RULE,
    &monitor_scrapes_nothing::RULE,
    &port_that_no_container_has::RULE,
    &rollout_stops_all_pods::RULE,
    &two_autoscalers_one_workload::RULE,
    &data_is_deleted_with_its_owner::RULE,
    &eviction_fails_the_job::RULE,
    &version_in_the_selector::RULE,
    &pod_needs_what_is_not_there::RULE,
    &fields_contradict_each_other::RULE,
    &autoscaler_cannot_add_pods::RULE,
    &service_selects_foreign_pods::RULE,
    &image_has_no_digest::RULE,
    &pods_cannot_all_start::RULE,
    &webhook_blocks_its_own_pods::RULE,
    &image_was_withdrawn::RULE,
    &flux_empties_a_shell_variable::RULE,
    &budget_cannot_count_its_pods::RULE,
];

/// The form of a rule that takes a ready plan. Its [`Check`] would derive one of its own.
pub(super) fn plan_check(rule: &Rule) -> Option<PlanCheckFn> {
    (rule.id == one_instance_on_the_way::RULE.id).then_some(one_instance_on_the_way::find_single_points_of_failure)
}

/// Runs the rules on references between objects: selectors and named targets.
pub(super) fn check_references(
    blueprint: &crate::blueprint::Blueprint,
    view: &View<'_>,
    findings: &mut Vec<Diagnostic>,
) {
    let mut rules = vec![
        &selector_misses_its_template::RULE,
        &apply_resets_the_autoscaler::RULE,
        &service_selects_nobody::RULE,
        &scales_or_protects_nothing::RULE,
        &backend_is_not_there::RULE,
    ];
    // What the user wrote is no fault of a template. `hagen check` reports it.
    if blueprint.all_images().all(|(image, _)| image.contains('@')) {
        rules.push(&image_is_not_pinned::RULE);
    }
    if blueprint
        .services
        .iter()
        .chain(&blueprint.jobs)
        .all(|service| service.block.is_none())
    {
        rules.push(&affinity_selects_nothing::RULE);
    }
    for rule in rules {
        if let Check::Files(check) | Check::Both(_, check) = rule.check {
            check(view, findings);
        }
    }
    policy_cuts_what_is_needed::find_unmatched_policies(view, findings);
}
