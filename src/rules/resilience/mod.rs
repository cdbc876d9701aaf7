//! Rules for retries, timeouts and circuit breakers.

pub(super) mod mesh;
mod tries;

mod breaker_counts_by_a_field_of_old;
mod circuit_breaker_stands_in_a_route;
mod external_call_unprotected;
mod fallback_without_time;
mod fault_injected_for_everybody;
mod guard_ends_before_the_tries;
mod inner_timeout_outlives_its_caller;
mod last_try_is_cut_off;
mod no_pod_may_be_left_out;
mod no_variable_reaches_the_datastore;
mod retries_multiply;
mod route_leads_nowhere;
mod serving_region_lacks_a_service;
mod single_pod_runs_in_every_region;
mod switch_lives_in_what_fails;
mod variable_names_a_blocked_address;
mod variable_names_a_replaced_service;
mod writes_are_tried_again;
mod zone_failover_without_ejection;

use super::Rule;
use crate::blueprint::{Blueprint, Need, Service};
use crate::diagnostics::Diagnostic;
use crate::plan::calls::applies_call_limits;

/// The rules of this family, in the order of their ids.
pub(crate) static RULES: &[&Rule] = &[
    &circuit_breaker_stands_in_a_route::RULE,
    &route_leads_nowhere::RULE,
    &breaker_counts_by_a_field_of_old::RULE,
    &last_try_is_cut_off::RULE,
    &retries_multiply::RULE,
    &writes_are_tried_again::RULE,
    &guard_ends_before_the_tries::RULE,
    &fallback_without_time::RULE,
    &inner_timeout_outlives_its_caller::RULE,
    &no_pod_may_be_left_out::RULE,
    &zone_failover_without_ejection::RULE,
    &external_call_unprotected::RULE,
    &switch_lives_in_what_fails::RULE,
    &serving_region_lacks_a_service::RULE,
    &no_variable_reaches_the_datastore::RULE,
    &variable_names_a_replaced_service::RULE,
    &variable_names_a_blocked_address::RULE,
    &single_pod_runs_in_every_region::RULE,
    &fault_injected_for_everybody::RULE,
];

/// The requests for timeouts and circuit breakers that are not made, because nothing would apply them.
pub(super) fn withheld_findings(blueprint: &Blueprint) -> Vec<Diagnostic> {
    request_limits(blueprint, is_ineffective)
}

/// The withheld findings for dependencies without a timeout. A stated timeout that misses the RTO is left to TG001.
pub(super) fn withheld_timeouts(blueprint: &Blueprint) -> Vec<Diagnostic> {
    request_limits(blueprint, |blueprint, service, need| {
        need.spec.timeout.is_none() && is_ineffective(blueprint, service, need)
    })
}

fn request_limits(blueprint: &Blueprint, wants_limits: fn(&Blueprint, &Service, &Need) -> bool) -> Vec<Diagnostic> {
    let mut findings = Vec::new();
    external_call_unprotected::check_calls(blueprint, &mut findings, wants_limits);
    fallback_without_time::check_fallbacks(blueprint, &mut findings, wants_limits);
    findings
}

fn is_ineffective(blueprint: &Blueprint, service: &Service, need: &Need) -> bool {
    !applies_call_limits(blueprint, service, need)
}
