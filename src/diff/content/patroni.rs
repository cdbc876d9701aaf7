//! Rates the settings of patroni.yml, and of the dynamic configuration in it or in a running cluster.

use serde_json::Value;

use super::parameters::{is_off, is_read_at_start, rate_parameter};
use super::settings::{SettingEdit, changed_login, is_listed, items_beyond, list_items, moved_address};
use super::syntax::parse_yaml;
use crate::diff::finishing::PATRONI_ROLL;
use crate::diff::{RatingAdvice, Risk, RiskRating};

const TIMING: &str = "ttl loop_wait retry_timeout primary_start_timeout primary_stop_timeout master_start_timeout \
                      master_stop_timeout maximum_lag_on_syncnode max_timelines_history member_slots_ttl";

pub(crate) const MAJOR_UPGRADE: &str = "keep the major version, or follow \"Major versions\" in docs/patroni.md";

pub(crate) fn parse_config(text: &str) -> Option<Value> {
    parse_yaml(text).map(without_nulls)
}

/// Whether both commands call pgBackRest with the same options, whatever runs around it.
fn reads_same_archive(edit: &SettingEdit<'_>) -> bool {
    fn options(command: Option<&Value>) -> Option<&str> {
        let (_, call) = command?.as_str()?.split_once("pgbackrest --")?;
        Some(call.split_once(" archive-get")?.0)
    }
    options(edit.before).is_some_and(|before| options(edit.after) == Some(before))
}

/// Patroni takes a null for an absent setting.
pub(crate) fn without_nulls(config: Value) -> Value {
    let Value::Object(group) = config else { return config };
    group
        .into_iter()
        .filter(|(_, value)| !value.is_null())
        .map(|(key, value)| (key, without_nulls(value)))
        .collect()
}

pub(crate) fn rate_file_setting(edit: &SettingEdit<'_>) -> Option<RiskRating> {
    let reload =
        || RiskRating::new(Risk::Reload, "Patroni applies the change without a restart").by("run `patronictl reload`");
    Some(match edit.path {
        ["bootstrap", "dcs", path @ ..] => {
            let rating = rate_dynamic_setting(&SettingEdit { path, ..*edit })?;
            if rating.how.is_some() {
                return Some(rating);
            }
            rating.by(match path {
                ["standby_cluster", ..] => {
                    "the apply never changes `standby_cluster` in a running cluster: change roles with `hagen \
                     recover`, and an address with `patronictl edit-config`"
                        .into()
                }
                ["postgresql", "parameters", name] if is_read_at_start(name) => {
                    let text = format!("after the apply or the playbook, restart the members with `{PATRONI_ROLL}`");
                    RatingAdvice::script(PATRONI_ROLL, text)
                }
                _ => "the apply or the playbook brings this setting to the running cluster".into(),
            })
        }
        [
            "bootstrap",
            "method" | "initdb" | "pgbackrest" | "former_backups" | "post_init" | "post_bootstrap",
            ..,
        ] => RiskRating::new(
            Risk::Reload,
            "Patroni reads this setting only when it creates the cluster",
        ),
        ["scope" | "namespace" | "etcd3" | "kubernetes"]
        | ["kubernetes", "namespace" | "labels" | "scope_label", ..] => RiskRating::new(
            Risk::DataLoss,
            "the cluster gets another identity: members no longer see its leader, and a second leader can take writes",
        )
        .by(
            "keep the names of the blueprint and the datastore, and its `consensus`; or move the data to a new \
             datastore",
        ),
        ["postgresql", "data_dir"] => RiskRating::new(
            Risk::DataLoss,
            "the current data is in another directory: after an edit of `version`, a restarted member refuses to \
             start, and WAL archiving fails",
        )
        .by(
            "keep `version` and the directory; to upgrade, follow \"Major versions\" in docs/patroni.md, and to move \
             the data, stop the cluster first",
        ),
        ["postgresql", "bin_dir"] => RiskRating::new(
            Risk::Outage,
            "other PostgreSQL binaries will run, and those of another major version cannot read the data",
        )
        .by(MAJOR_UPGRADE),
        ["name"] => RiskRating::new(
            Risk::Failover,
            "the member rejoins under another name; a leader loses its lock",
        ),
        ["postgresql" | "restapi", "listen" | "connect_address"] => moved_address(),
        ["etcd3", "hosts"] if items_beyond(edit.before, edit.after).len() < list_items(edit.before).len() => reload(),
        ["etcd3", "hosts"] => RiskRating::new(
            Risk::DataLoss,
            "all etcd addresses change, and members that use another etcd cluster can elect a second leader",
        )
        .by("replace one etcd member at a time"),
        ["postgresql" | "restapi", "authentication", ..]
        | ["restapi", "certfile" | "keyfile" | "cafile"]
        | ["etcd3" | "ctl", "protocol" | "cacert" | "cert" | "key"] => changed_login(),
        ["watchdog", "mode"] if edit.after.is_some_and(is_off) => RiskRating::new(
            Risk::DataLoss,
            "without the watchdog, a primary whose Patroni hangs keeps taking writes",
        ),
        ["watchdog", "mode"] => RiskRating::new(
            Risk::Failover,
            "this setting decides whether a member without a working watchdog may lead",
        ),
        ["tags", "nofailover" | "nosync"] => {
            RiskRating::new(Risk::Failover, "this tag decides whether the member can take over")
        }
        ["log", ..] | ["tags", "zone" | "clonefrom" | "noloadbalance"] | ["postgresql", "pgpass"] => reload(),
        ["postgresql", ..] => return rate_dynamic_setting(edit),
        _ => return None,
    })
}

pub(crate) fn rate_dynamic_setting(edit: &SettingEdit<'_>) -> Option<RiskRating> {
    let [was_on, is_on] = [edit.before, edit.after].map(|side| side.is_some_and(|value| !is_off(value)));
    let reload = RiskRating::new(Risk::Reload, "members apply the change within one Patroni loop");
    let weaker = RiskRating::new(
        Risk::DataLoss,
        "a failover can lose commits that the old value protects",
    );
    Some(match edit.path {
        ["standby_cluster"] if edit.is_added() => RiskRating::demotion(),
        ["standby_cluster", ..] => RiskRating::new(
            Risk::Failover,
            "without `standby_cluster` the cluster is promoted; with it, the cluster follows another one, and its \
             data may be copied again",
        ),
        ["slots", _] if edit.is_added() => {
            RiskRating::new(Risk::Reload, "the primary creates the slot and then retains WAL for it")
        }
        ["slots", _, ..] => RiskRating::new(
            Risk::Recreate,
            "a removed slot is dropped: you may have to rebuild whatever streams from it",
        ),
        ["pause"] if was_on || is_on => RiskRating::new(
            Risk::Outage,
            "there is no automatic failover while the cluster is paused",
        )
        .by("run `patronictl resume` when the maintenance is over"),
        ["synchronous_mode" | "synchronous_mode_strict" | "check_timeline"] if was_on && !is_on => weaker,
        ["synchronous_node_count"] if edit.falls(1)? => weaker,
        ["maximum_lag_on_failover"] if !edit.falls(1 << 20)? => weaker,
        ["synchronous_node_count"] if edit.is_added() || edit.is_removed() => reload,
        ["synchronous_mode" | "synchronous_mode_strict" | "synchronous_node_count"] if is_on => RiskRating::new(
            Risk::BriefOutage,
            "the change makes synchronous replication stricter than it is now; after that, commits stall while a \
             standby is missing",
        ),
        ["failsafe_mode"] if was_on != is_on => RiskRating::new(
            Risk::Outage,
            "while this setting is off, the primary stops writing if the consensus store fails",
        ),
        ["check_timeline"] | ["postgresql", "use_slots" | "use_pg_rewind"] => RiskRating::new(
            Risk::Failover,
            "while this setting is off, members can fall behind or diverge after a failover",
        ),
        ["pause" | "failsafe_mode" | "maximum_lag_on_failover" | "synchronous_mode" | "synchronous_mode_strict"] => {
            reload
        }
        [name] if is_listed(TIMING, name) => reload,
        ["postgresql", "parameters", "max_wal_senders" | "max_replication_slots"] if adds_only_reserve(edit) => {
            RiskRating::new(
                Risk::Reload,
                "Patroni restarts nothing for this change, so the old limit applies until the next restart",
            )
        }
        ["postgresql", "parameters", name] => {
            let why = "PostgreSQL reads this parameter only at startup: members show `Pending restart`, and the \
                       primary must restart too";
            rate_parameter(name, edit.before, edit.after, RiskRating::new(Risk::BriefOutage, why))
        }
        ["postgresql", "pg_hba"] => return rate_host_rules(edit),
        ["postgresql", "recovery_conf", "restore_command"] | ["postgresql", "pgbackrest"] if edit.is_added() => reload,
        ["postgresql", "recovery_conf", "restore_command"] | ["postgresql", "pgbackrest"] if edit.is_removed() => {
            RiskRating::new(Risk::DataLoss, "members can no longer recover from the archive")
        }
        ["postgresql", "recovery_conf", "restore_command"] if reads_same_archive(edit) => RiskRating::new(
            Risk::Reload,
            "standbys read the same archive as before; Patroni restarts those of PostgreSQL 13, and reloads newer ones",
        ),
        ["postgresql", "create_replica_methods" | "basebackup"] => {
            RiskRating::new(Risk::Reload, "the change applies when the next replica is created")
        }
        _ => return None,
    })
}

/// hagen renders these limits at twice the need, so up to double the old value, new members fit without a restart.
fn adds_only_reserve(edit: &SettingEdit<'_>) -> bool {
    let [old, new] = edit.texts().map(|text| text.parse::<u64>().ok());
    old.zip(new).is_some_and(|(old, new)| old < new && new - old <= old)
}

fn rate_host_rules(edit: &SettingEdit<'_>) -> Option<RiskRating> {
    if !edit.keeps_items() {
        return Some(RiskRating::new(
            Risk::Outage,
            "clients that only a removed rule admits are refused",
        ));
    }
    // A new router gets a pair of rules, of which one keeps the replication accounts out.
    let is_ordinary = |line: &String| match line.split_whitespace().collect::<Vec<_>>()[..] {
        [.., "scram-sha-256"] => true,
        [_, _, user, from, "reject"] => user != "all" && from != "all",
        _ => false,
    };
    let added = items_beyond(edit.after, edit.before);
    // The first matching rule decides, so the old ones must keep their order.
    let mut new = list_items(edit.after).iter();
    let keeps_order = list_items(edit.before).iter().all(|old| new.any(|rule| rule == old));
    (keeps_order && added.iter().all(is_ordinary))
        .then(|| RiskRating::new(Risk::Reload, "more addresses may log in with a password"))
}
