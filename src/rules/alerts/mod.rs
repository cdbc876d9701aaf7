//! Rules for alerts.

mod alarm_dies_with_its_region;
mod alert_misses_its_route;
mod alert_never_fires;
mod annotation_in_another_unit;
mod backups_are_not_watched;
mod certificate_ends_unnoticed;
mod critical_alerts_page_nobody;
mod database_metrics_are_disabled;
mod error_rate_that_is_no_share;
mod exporter_gone_looks_healthy;
mod failover_is_not_watched;
mod field_that_alertmanager_does_not_know;
mod finished_pods_count_as_not_ready;
mod inhibition_mutes_too_much;
mod label_that_is_gone;
mod lag_grows_when_nothing_is_written;
mod lost_node_looks_well;
mod lost_shard_fires_nothing;
mod metric_that_no_exporter_has;
mod monitoring_dies_unnoticed;
mod nobody_asks_from_outside;
mod objective_without_burn_rate_alerts;
mod page_comes_after_the_objective;
mod page_for_one_instance;
mod page_is_held_back;
mod people_take_the_whole_objective;
mod quantile_since_the_start;
mod ratio_divides_a_series_by_itself;
mod routing_is_refused;
mod rule_file_is_refused;
mod rules_that_no_prometheus_loads;
mod series_that_nobody_records;
mod standby_cut_off_looks_in_step;
mod target_that_vanishes_is_not_missed;
mod warnings_reach_nobody;

use super::Rule;

/// The rules of this family, in the order of their ids.
pub(crate) static RULES: &[&Rule] = &[
    &target_that_vanishes_is_not_missed::RULE,
    &page_for_one_instance::RULE,
    &error_rate_that_is_no_share::RULE,
    &annotation_in_another_unit::RULE,
    &page_comes_after_the_objective::RULE,
    &lag_grows_when_nothing_is_written::RULE,
    &finished_pods_count_as_not_ready::RULE,
    &objective_without_burn_rate_alerts::RULE,
    &backups_are_not_watched::RULE,
    &failover_is_not_watched::RULE,
    &certificate_ends_unnoticed::RULE,
    &monitoring_dies_unnoticed::RULE,
    &alarm_dies_with_its_region::RULE,
    &people_take_the_whole_objective::RULE,
    &nobody_asks_from_outside::RULE,
    &label_that_is_gone::RULE,
    &critical_alerts_page_nobody::RULE,
    &metric_that_no_exporter_has::RULE,
    &standby_cut_off_looks_in_step::RULE,
    &exporter_gone_looks_healthy::RULE,
    &lost_node_looks_well::RULE,
    &lost_shard_fires_nothing::RULE,
    &rule_file_is_refused::RULE,
    &field_that_alertmanager_does_not_know::RULE,
    &quantile_since_the_start::RULE,
    &series_that_nobody_records::RULE,
    &rules_that_no_prometheus_loads::RULE,
    &routing_is_refused::RULE,
    &alert_misses_its_route::RULE,
    &inhibition_mutes_too_much::RULE,
    &page_is_held_back::RULE,
    &alert_never_fires::RULE,
    &warnings_reach_nobody::RULE,
    &database_metrics_are_disabled::RULE,
    &ratio_divides_a_series_by_itself::RULE,
];
