//! Rates a file by its content, setting by setting. Trees, ConfigMaps and dumps share these rules.

mod ansible;
pub(super) mod dns;
mod etcd;
mod format;
mod kustomization;
pub(super) mod parameters;
pub(super) mod patroni;
mod pgbackrest;
mod presence;
pub(super) mod redis;
mod redis_users;
mod routers;
mod script_values;
mod scripts;
mod secret_keys;
pub(super) mod settings;
mod syntax;
mod units;

use super::{Change, Risk, RiskRating};
use settings::{SettingRule, compare_settings, text_change};

pub(super) use format::FileFormat;
pub(super) use parameters::{parameter_drift, rate_parameter};
pub(super) use presence::TreePair;

/// The changes of a file in a ConfigMap; an absent side is empty. `None` if its name is of no format that hagen knows.
pub(super) fn compare_entry(name: &str, before: &str, after: &str) -> Option<Vec<Change>> {
    let format = FileFormat::of_entry(name)?;
    let rating = match (before, after) {
        _ if before == after => return Some(Vec::new()),
        ("", _) => {
            let rating = presence::rate_addition(format, after);
            let mut changes = vec![text_change("", before, after, rating)];
            changes.extend(redis_users::compare_rules(before, after));
            return Some(changes);
        }
        (_, "") => presence::rate_last_removal(format, before),
        _ => return Some(compare_file(format, before, after, &TreePair::default())),
    };
    Some(vec![text_change("", before, after, rating)])
}

/// The changes between two different texts of a file: at least one, and one for each setting.
pub(super) fn compare_file(format: FileFormat, before: &str, after: &str, trees: &TreePair<'_>) -> Vec<Change> {
    let whole = |rating| vec![text_change("", before, after, rating)];
    let by_setting = |parse: fn(&str) -> Option<serde_json::Value>, rule: SettingRule<'_>| {
        let Some((old, new)) = parse(before).zip(parse(after)) else {
            return whole(RiskRating::unrated("hagen cannot read one version of this file"));
        };
        let changes = compare_settings(&old, &new, rule);
        if !changes.is_empty() {
            changes
        } else if format.is_ordered() && syntax::code_lines(before).ne(syntax::code_lines(after)) {
            whole(RiskRating::unrated(
                "the settings are the same, but their order or notation differs, which can matter in this file",
            ))
        } else {
            whole(settings::comments_only())
        }
    };
    match format {
        FileFormat::Patroni => by_setting(patroni::parse_config, &patroni::rate_file_setting),
        FileFormat::Etcd => by_setting(syntax::parse_yaml, &etcd::rate_setting),
        FileFormat::Pgbackrest => by_setting(pgbackrest::parse_config, &pgbackrest::rate_setting),
        FileFormat::Redis => by_setting(redis::parse_config, &redis::rate_setting),
        FileFormat::Sentinel => by_setting(redis::parse_config, &redis::rate_sentinel_setting),
        FileFormat::RedisLayout => by_setting(redis::parse_layout, &redis::rate_layout),
        FileFormat::Haproxy => by_setting(routers::parse_haproxy, &routers::rate_haproxy),
        FileFormat::Pgbouncer => by_setting(syntax::parse_ini, &routers::rate_pgbouncer),
        FileFormat::Keepalived => by_setting(routers::parse_keepalived, &routers::rate_keepalived),
        FileFormat::Unit(role) => by_setting(syntax::parse_ini, &|edit| units::rate_unit(role, edit)),
        FileFormat::Workflow => by_setting(syntax::parse_yaml, &units::rate_workflow),
        FileFormat::Sysctl => by_setting(syntax::parse_ini, &|_| None),
        FileFormat::Ansible => by_setting(ansible::parse_file, &ansible::rate_setting),
        FileFormat::Kustomization => by_setting(kustomization::parse_file, &|edit| {
            kustomization::rate_context(edit).or_else(|| trees.rate_kustomization(edit))
        }),
        FileFormat::DnsBatch => by_setting(dns::parse_batch, &|edit| dns::rate_batch(edit, trees.answered())),
        FileFormat::DnsZone => by_setting(dns::parse_zone_file, &|edit| Some(dns::rate_zone_file(edit))),
        FileFormat::HealthCheck => by_setting(syntax::parse_json, &dns::rate_check),
        FileFormat::Script => scripts::compare_script(before, after),
        FileFormat::Monitoring => whole(RiskRating::new(
            Risk::Reload,
            "the program reloads this file without a restart",
        )),
        FileFormat::Dashboard => whole(RiskRating::new(
            Risk::Reload,
            "Grafana reloads the dashboard without a restart",
        )),
        FileFormat::Description => whole(RiskRating::new(
            Risk::Metadata,
            "this file configures no running program",
        )),
        FileFormat::Unknown => whole(RiskRating::unrated("hagen does not know what reads this file")),
    }
}
