//! Rates the settings of Redis, Valkey and Sentinel, and the declared layout of their nodes.

use serde_json::{Map, Value};

use super::settings::{SettingEdit, changed_login, is_listed, list_items, moved_address, plain_text};
use super::syntax::{code_lines, group_by_name, insert_setting, parse_json};
use crate::blueprint::credential::SettingOwner;
use crate::blueprint::names;
use crate::diff::redis_departures::departing_node;
use crate::diff::{RatingAdvice, Risk, RiskRating};
use crate::knowledge::quantities::redis_size;

/// Harmless settings that Redis 7.0 rejects in `CONFIG SET` as immutable.
const AT_START: &str = "always-show-logo aof_rewrite_cpulist bgsave_cpulist bio_cpulist disable-thp io-threads \
                        io-threads-do-reads logfile pidfile rdbchecksum server_cpulist set-proc-title socket-mark-id \
                        syslog-enabled syslog-facility syslog-ident tcp-backlog";
/// Settings that `CONFIG SET` changes, and that bear only on speed, logs, limits or the timing of a failover.
const TUNING: &str = "acllog-max-len active* aof-load-truncated aof-use-rdb-preamble auto-aof-rewrite-* \
                      client-output-buffer-limit cluster-allow-replica-migration cluster-node-timeout \
                      cluster-replica-validity-factor cluster-require-full-coverage hz latency-* lazyfree-* loglevel \
                      maxclients maxmemory-samples min-replicas-max-lag rdbcompression repl-backlog-* \
                      repl-diskless-sync* repl-timeout replica-lazy-flush slowlog-* tcp-keepalive timeout";
const ADDRESSES: &str = "bind bind-source-addr port tls-port cluster-port cluster-announce-* replica-announce-* \
                         cluster-preferred-endpoint-type";
const LOGINS: &str = "tls-* protected-mode aclfile masteruser primaryuser user";

/// Directives by name. Those of Sentinel form a group.
pub(crate) fn parse_config(text: &str) -> Option<Value> {
    let mut settings = Value::Object(Map::new());
    for line in code_lines(text) {
        let mut words = crate::verify::redis::split_words(line)?;
        words.first_mut()?.make_ascii_lowercase();
        let words: Vec<&str> = words.iter().map(String::as_str).collect();
        let (path, values) = words.split_at_checked(1 + usize::from(words[0] == "sentinel"))?;
        insert_setting(&mut settings, path, &values.join(" "))?;
    }
    Some(settings)
}

/// The settings that [`affects_protection`] knows.
pub(crate) const PROTECTIONS: [&str; 4] = [
    "cluster-replica-no-failover",
    "min-replicas-to-write",
    "replica-priority",
    "shutdown-on-sigterm",
];

/// Whether a running node's value must be shown although the setting is not rendered.
pub(crate) fn affects_protection(name: &str, value: &str) -> bool {
    match name {
        "replica-priority" => value == "0",
        "cluster-replica-no-failover" => value == "yes",
        "min-replicas-to-write" => value != "0",
        "shutdown-on-sigterm" => value.contains("nosave"),
        _ => false,
    }
}

/// A file takes effect at a restart, so no setting is rated lower, even against a running node.
fn restart() -> RiskRating {
    RiskRating::new(Risk::RollingRestart, "the server reads its file only at startup")
        .by("restart one node at a time, replicas before primaries")
}

pub(crate) fn rate_setting(edit: &SettingEdit<'_>) -> Option<RiskRating> {
    let [name] = *edit.path else { return None };
    let [before, after] = edit.texts();
    let loss = |why: &'static str| RiskRating::new(Risk::DataLoss, why);
    let settable = restart().by(format!(
        "restart one node at a time, replicas before primaries; or use `CONFIG SET {name}` on each node"
    ));
    let strength = |policy: &str| {
        ["no", "everysec", "always"]
            .iter()
            .position(|known| *known == policy)
            .unwrap_or(1)
    };
    Some(match name {
        "dir" | "dbfilename" | "appenddirname" | "appendfilename" | "cluster-config-file" => {
            loss("the node looks for its files elsewhere, and starts without its data or its identity")
                .by("keep the old value, or stop one node at a time and move its files")
        }
        "cluster-enabled" | "replicaof" | "slaveof" => loss("the node joins another topology, without its keys"),
        "appendonly" if after == "yes" => {
            loss("the append-only file is off now, and a node that restarts with it switched on starts empty")
                .by("run `CONFIG SET appendonly yes` on each node, and let the rewrite end before any restart")
        }
        "appendonly" => loss("without the append-only file, a restart loses all writes since the last snapshot"),
        "appendfsync" if strength(&after) < strength(&before) => loss("a crash loses more acknowledged writes"),
        "no-appendfsync-on-rewrite" if after == "yes" => loss("a crash during a rewrite loses more writes"),
        "save" if !keeps_snapshots(edit)? => {
            loss("snapshots become less frequent or stop, so a restart can lose more writes")
        }
        "shutdown-on-sigterm" if before.contains("nosave") || after.contains("nosave") => {
            loss("with `nosave`, a node that is stopped takes no last snapshot")
        }
        "stop-writes-on-bgsave-error" if after == "no" => loss("the node accepts writes that it cannot save"),
        "min-replicas-to-write" if edit.falls(0)? => loss("a primary that is cut off accepts writes, and loses them"),
        "maxmemory-policy" if after != "noeviction" => loss("after this change, keys are evicted when memory is full"),
        "maxmemory" if memory_limit(&after)? < memory_limit(&before)? => {
            let rating = if edit.new["maxmemory-policy"] == "noeviction" {
                RiskRating::new(
                    Risk::Outage,
                    "writes are refused if more memory is in use than the new limit",
                )
            } else {
                loss("keys are evicted if more memory is in use than the new limit")
            };
            rating.by("first compare the limit with `used_memory` in `INFO memory`")
        }
        "replica-priority" | "cluster-replica-no-failover" => RiskRating::new(
            Risk::Outage,
            "this setting can keep the replica from taking over when its primary fails",
        )
        .by(format!(
            "unless a restore is running, reset it with `CONFIG SET {name}`"
        )),
        "appendfsync"
        | "no-appendfsync-on-rewrite"
        | "save"
        | "shutdown-on-sigterm"
        | "stop-writes-on-bgsave-error"
        | "min-replicas-to-write"
        | "maxmemory-policy"
        | "maxmemory" => settable,
        _ if is_listed(ADDRESSES, name) => moved_address(),
        _ if is_listed(LOGINS, name) || SettingOwner::Redis.is_secret_setting(name) => changed_login(),
        _ if is_listed(AT_START, name) => restart(),
        _ if is_listed(TUNING, name) => settable,
        _ => return None,
    })
}

fn memory_limit(text: &str) -> Option<u64> {
    if matches!(text, "" | "0") {
        Some(u64::MAX)
    } else {
        redis_size(text)
    }
}

/// Whether each old pair of seconds and changes has a new one that takes a snapshot at least as early.
fn keeps_snapshots(edit: &SettingEdit<'_>) -> Option<bool> {
    let numbers = |side: Option<&Value>| -> Option<Vec<u64>> {
        let lines: Vec<String> = list_items(Some(side?)).iter().map(plain_text).collect();
        // `save ""` cancels the lines before it.
        let active = lines.rsplit(String::is_empty).next()?.join(" ");
        active.split_whitespace().map(|word| word.parse().ok()).collect()
    };
    let old = numbers(edit.before)?;
    let new = numbers(edit.after)?;
    let (old, _) = old.as_chunks::<2>();
    let (new, _) = new.as_chunks::<2>();
    Some(
        old.iter()
            .all(|old| new.iter().any(|new| new[0] <= old[0] && new[1] <= old[1])),
    )
}

pub(crate) fn rate_sentinel_setting(edit: &SettingEdit<'_>) -> Option<RiskRating> {
    let at_runtime = RiskRating::new(Risk::Reload, "this setting affects when the sentinels start a failover")
        .by("bootstrap.sh sets it on the running sentinels");
    let [before, after] = edit.texts();
    Some(match edit.path {
        // The last word is the quorum.
        ["sentinel", "monitor"] if before.rsplit_once(' ')?.0 == after.rsplit_once(' ')?.0 => at_runtime,
        ["sentinel", "monitor"] => RiskRating::new(Risk::Failover, "the sentinels are pointed to another primary"),
        ["sentinel", "down-after-milliseconds" | "failover-timeout"] => at_runtime,
        ["sentinel", "parallel-syncs"] => restart(),
        ["sentinel", "myid"] | ["dir"] => RiskRating::new(
            Risk::Failover,
            "the sentinel loses its identity or its record of the primary",
        )
        .by("change one sentinel at a time, then run `SENTINEL RESET` on the others"),
        [
            "sentinel",
            "announce-ip" | "announce-port" | "announce-hostnames" | "resolve-hostnames",
        ] => moved_address(),
        [
            "sentinel",
            "auth-user" | "sentinel-user" | "auth-pass" | "sentinel-pass",
        ] => changed_login(),
        _ => return rate_setting(edit),
    })
}

/// roles.json, with its shards by number and its nodes by name.
pub(super) fn parse_layout(text: &str) -> Option<Value> {
    let mut layout = parse_json(text)?;
    for (list, key) in [("shards", "shard"), ("nodes", "name"), ("sentinels", "name")] {
        if let Some(items) = layout.get_mut(list) {
            *items = group_by_name(items, |item| item.get(key).map(plain_text))?;
        }
    }
    Some(layout)
}

pub(super) fn rate_layout(edit: &SettingEdit<'_>) -> Option<RiskRating> {
    let with_command = |rating: RiskRating| rating.by(resharding_advice(edit));
    Some(match edit.path {
        ["cluster" | "region" | "sentinels"] => RiskRating::new(
            Risk::DataLoss,
            "the datastore gets another identity or topology, and starts without its keys",
        ),
        ["shards", _] | ["shards", _, "first" | "last"] => with_command(moved_slots()),
        ["shards", _, "primary"] if starts_second_primary(edit) => second_primary(),
        ["nodes", name, "host"] if declared_primary(edit.new) == Some(*name) && starts_second_primary(edit) => {
            second_primary()
        }
        ["shards", _, "primary"] | ["nodes", _, "role"] => with_command(RiskRating::new(
            Risk::Failover,
            "the next failback makes another node the primary",
        )),
        ["shards", _, "replicas"] if list_items(edit.after).is_empty() => {
            RiskRating::new(Risk::DataLoss, "the shard loses its last replica")
        }
        ["shards", _, "replicas"] | ["nodes", _, "shard"] => {
            RiskRating::new(Risk::Reload, "other nodes replicate the shard")
        }
        ["nodes" | "sentinels", _] if edit.is_added() => {
            with_command(RiskRating::new(Risk::Reload, "a new node joins the running Redis"))
        }
        ["nodes" | "sentinels", _] => with_command(departing_node()),
        ["nodes" | "sentinels", _, "host" | "port" | "bus"] => moved_address(),
        ["nodes" | "sentinels", _, "zone"] | ["survivesAnyZone" | "zoneLosses"] => {
            RiskRating::new(Risk::Metadata, "only the description of the layout changes")
        }
        _ => return None,
    })
}

/// The name of the primary under Sentinel, where there is one shard.
fn declared_primary(layout: &Value) -> Option<&str> {
    layout["shards"]["0"]["primary"].as_str()
}

/// Whether the declared primary is on a new machine, and no sentinel stays that could tell it of the running primary.
///
/// The addresses decide, because a machine keeps its files under another name, and a name may pass to a new machine.
fn starts_second_primary(edit: &SettingEdit<'_>) -> bool {
    let Some(primary) = declared_primary(edit.new) else {
        return false;
    };
    let is_new_primary = !machines(&edit.old["nodes"]).contains(&&edit.new["nodes"][primary]["host"]);
    let old_sentinels = machines(&edit.old["sentinels"]);
    let new_sentinels = machines(&edit.new["sentinels"]);
    let keeps_sentinel = new_sentinels.iter().any(|machine| old_sentinels.contains(machine));
    is_new_primary && !new_sentinels.is_empty() && !keeps_sentinel
}

/// The addresses of a layout's nodes or sentinels, without their ports.
fn machines(servers: &Value) -> Vec<&Value> {
    let servers = servers.as_object().into_iter().flat_map(Map::values);
    servers.map(|server| &server["host"]).collect()
}

fn second_primary() -> RiskRating {
    RiskRating::new(
        Risk::DataLoss,
        "the declared primary and all sentinels are new, so that node starts as a second, empty primary",
    )
    .by("keep one of the running sentinels, and remove it in a later edit, after reshard.sh")
}

/// The one command that takes a running Redis from the old roles.json to the new one.
fn resharding_advice(edit: &SettingEdit<'_>) -> RatingAdvice {
    let cluster = plain_text(&edit.new["cluster"]);
    let directory = format!("{}/redis/{cluster}", plain_text(&edit.new["region"]));
    let declared = layout_addresses(edit.new);
    let pod_domain = format!("-0.{}.", names::redis_nodes(&cluster));
    if declared.iter().any(|address| address.contains(&pod_domain)) {
        return RatingAdvice::run(&format!("{directory}/roll.sh")).after("after the apply,");
    }

    let script = format!("{directory}/reshard.sh");
    let mut options = String::new();
    // Under Sentinel the script drains nothing, so it needs no confirmation.
    if edit.new.get("sentinels").is_none() {
        let deployed = layout_addresses(edit.old);
        let departing = deployed.iter().filter(|address| !declared.contains(address));
        options.extend(departing.map(|address| format!(" --remove {address}")));
    }
    let text = format!("install the files, then run `{script}{options}`");
    RatingAdvice::script_with(&script, options, text)
}

fn layout_addresses(layout: &Value) -> Vec<String> {
    let nodes = layout["nodes"].as_object().into_iter().flat_map(Map::values);
    nodes
        .map(|node| format!("{}:{}", plain_text(&node["host"]), node["port"]))
        .collect()
}

pub(crate) fn moved_slots() -> RiskRating {
    RiskRating::new(
        Risk::BriefOutage,
        "slots move: clients are redirected while their keys are copied",
    )
    .by("run roll.sh on Kubernetes, or reshard.sh on hosts")
}
