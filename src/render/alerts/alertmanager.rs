//! Alertmanager configuration: routes, receivers and inhibition rules.
//!
//! Each severity goes to the first escalation contact that can be notified automatically. The rest of the escalation
//! order is in the alert annotations and the runbooks. Secrets are referenced as files, never inlined.

use serde::Serialize;
use serde_json::{Map, Value, json};

use crate::blueprint::Blueprint;
use crate::blueprint::raw::{Monitoring, Operations, SecretRef, Severity};
use crate::blueprint::units::Duration;
use crate::plan::alerts::drills::IN_PROGRESS;
use crate::plan::alerts::global::{WATCHDOG, federated_regions};
use crate::plan::alerts::limits;
use crate::plan::alerts::time::{GROUP_INTERVAL, group_wait};
use crate::plan::paging;

/// The configuration, for the template.
#[derive(Serialize)]
pub(crate) struct AlertmanagerConfig {
    global: Value,
    has_global: bool,
    /// A sentence naming the recipients of critical alerts, or stating that there are none.
    critical: String,
    /// The same for a warning.
    warning: String,
    /// Setup instructions for the dead-man's switch, if there is one.
    dead_man: Option<String>,
    route: Value,
    inhibit: Vec<Inhibit>,
    receivers: Value,
}

#[derive(Serialize)]
struct Inhibit {
    comment: &'static str,
    rule: Value,
}

/// A receiver that discards notifications.
const NULL_RECEIVER: &str = "nobody";

/// A way to reach people: the integration and its settings.
#[derive(Clone)]
struct Channel {
    integration: &'static str,
    settings: Value,
    description: String,
}

/// Returns the channels for critical alerts and for warnings.
fn select_channels(operations: &Operations) -> (Vec<Channel>, Vec<Channel>) {
    let pager = pager_channel(operations);
    let mail = mail_channel(operations);
    let chat = chat_channel(operations);
    let warning = chat.iter().chain(&mail).cloned().collect();
    // Without a pager of its own a critical alert goes to whatever there is.
    let first = if pager.is_some() { &pager } else { &mail };
    (first.iter().chain(&chat).cloned().collect(), warning)
}

pub(crate) fn build_config(blueprint: &Blueprint, monitoring: &Monitoring) -> AlertmanagerConfig {
    let operations = &blueprint.spec.operations;
    let (critical, warning) = select_channels(operations);
    let mut receivers = vec![json!({"name": NULL_RECEIVER})];
    // A drill is announced in the chat, or by mail if there is none.
    let drill: Vec<Channel> = monitoring
        .exporters
        .pushgateway
        .as_ref()
        .and(warning.first())
        .cloned()
        .into_iter()
        .collect();
    for (name, channels) in [("critical", &critical), ("warning", &warning), ("drill", &drill)] {
        if !channels.is_empty() {
            receivers.push(build_receiver(name, channels));
        }
    }
    let switches = dead_man_switches(blueprint, monitoring);
    receivers.extend(switches.iter().map(|switch| {
        let file = &switch.file;
        if monitoring.alertmanager.minor() >= 26 {
            json!({"name": switch.receiver, "webhook_configs": [{"url_file": file, "send_resolved": false}]})
        } else {
            // Before 0.26, webhooks cannot read their URL from a file, but the Slack integration can. From 0.26 on,
            // Slack treats any plain-text response other than `ok` as a failure, so later versions cannot use it.
            json!({"name": switch.receiver, "slack_configs": [{"api_url_file": file, "send_resolved": false}]})
        }
    }));
    let dead_man = operations.dead_man.as_ref().map(|dead_man| {
        let each: Vec<String> = switches
            .iter()
            .map(|switch| format!("{} to the address in {}", switch.origin, switch.file))
            .collect();
        format!(
            "{WATCHDOG} is sent to an external monitor every {:#}, which raises an alarm when it stops: {}. Do not \
             share an address: one sender would hide the silence of another.",
            dead_man.interval,
            each.join(", ")
        )
    });
    let global = global_settings(operations, &receivers);
    AlertmanagerConfig {
        has_global: global.as_object().is_some_and(|map| !map.is_empty()),
        global,
        critical: describe_delivery("A critical alert", &critical, "page"),
        warning: describe_delivery("A warning", &warning, "notify"),
        dead_man,
        route: route_tree(
            operations,
            &switches,
            !critical.is_empty(),
            !warning.is_empty(),
            !drill.is_empty(),
        ),
        inhibit: inhibit_rules(),
        receivers: Value::Array(receivers),
    }
}

/// A dead-man's switch with an address of its own.
struct DeadManSwitch {
    receiver: String,
    file: String,
    /// Empty for the global Prometheus, which has no region label.
    region: String,
    origin: String,
}

/// One switch for the global Prometheus, which monitors the regional watchdogs (`RegionWatchdogMissing`), and one for
/// each region that it does not scrape.
fn dead_man_switches(blueprint: &Blueprint, monitoring: &Monitoring) -> Vec<DeadManSwitch> {
    let Some(dead_man) = &blueprint.spec.operations.dead_man else {
        return Vec::new();
    };
    let file = dead_man.url_file.as_str();
    let readable = federated_regions(blueprint, monitoring);
    // A recovery keeps the address: the successor of an only region has that region's, and a survivor its own.
    let replaced = blueprint
        .stopped
        .iter()
        .filter(|region| region.former.regions.len() == 1)
        .count();
    let alone = readable.is_empty() && blueprint.regions.len() == 1 && blueprint.spec.lost_regions.len() == replaced;
    let mut switches = Vec::new();
    if !readable.is_empty() {
        let receiver = "dead-man".to_owned();
        let origin = "from the global Prometheus".to_owned();
        switches.push(DeadManSwitch {
            receiver,
            file: file.to_owned(),
            region: String::new(),
            origin,
        });
    }
    for region in blueprint
        .regions
        .iter()
        .filter(|r| !readable.iter().any(|(known, _)| known.name == r.name))
    {
        let name = &region.name;
        switches.push(DeadManSwitch {
            receiver: if alone {
                "dead-man".to_owned()
            } else {
                format!("dead-man-{name}")
            },
            file: if alone {
                file.to_owned()
            } else {
                format!("{file}-{name}")
            },
            region: name.clone(),
            origin: format!("from {name}"),
        });
    }
    switches
}

fn describe_delivery(subject: &str, channels: &[Channel], verb: &str) -> String {
    if channels.is_empty() {
        return format!(
            "{subject} is NOT DELIVERED: operations.escalation names no contact that Alertmanager can {verb} (it \
             cannot call a phone number)."
        );
    }
    let descriptions: Vec<&str> = channels.iter().map(|channel| channel.description.as_str()).collect();
    format!("{subject} goes to {}.", descriptions.join(" and "))
}

fn secret_path(operations: &Operations, secret: &SecretRef) -> String {
    let directory = operations.secrets_directory.as_str().trim_end_matches('/');
    format!("{directory}/{}/{}", secret.secret, secret.key)
}

/// The first contact of the escalation that a machine can page.
fn pager_channel(operations: &Operations) -> Option<Channel> {
    paging::pager_contact(operations).map(|(name, key)| Channel {
        integration: "pagerduty_configs",
        settings: json!({
            "routing_key_file": secret_path(operations, key),
            "severity": "{{ if .CommonLabels.severity }}{{ .CommonLabels.severity }}{{ else }}error{{ end }}",
            "description": "{{ .CommonLabels.alertname }}: {{ .CommonAnnotations.summary }}",
            "details": {
                "escalation": "{{ .CommonAnnotations.escalation }}",
                "runbook": "{{ .CommonAnnotations.runbook_url }}",
            },
        }),
        description: format!("the pager of {name}"),
    })
}

fn mail_channel(operations: &Operations) -> Option<Channel> {
    paging::email_contact(operations).map(|(name, address)| Channel {
        integration: "email_configs",
        settings: json!({"to": address, "send_resolved": true}),
        description: format!("the mailbox of {name}"),
    })
}

fn chat_channel(operations: &Operations) -> Option<Channel> {
    let slack = operations.slack.as_ref()?;
    let channel = operations.channels.incidents.as_ref()?;
    Some(Channel {
        integration: "slack_configs",
        settings: json!({
            "api_url_file": slack.url_file,
            "channel": channel,
            "send_resolved": true,
            "title": "{{ .Status | toUpper }} {{ .CommonLabels.alertname }} {{ .CommonLabels.region }}",
            "text": "{{ range .Alerts }}{{ .Annotations.summary }}\n{{ .Annotations.runbook_url }}\n{{ end }}",
        }),
        description: format!("the chat channel {channel}"),
    })
}

fn build_receiver(name: &str, channels: &[Channel]) -> Value {
    let mut map = Map::new();
    map.insert("name".to_owned(), json!(name));
    for channel in channels {
        map.insert(channel.integration.to_owned(), json!([channel.settings]));
    }
    Value::Object(map)
}

fn global_settings(operations: &Operations, receivers: &[Value]) -> Value {
    let mut map = Map::new();
    let mails = receivers.iter().any(|r| r.get("email_configs").is_some());
    if let Some(smtp) = operations.smtp.as_ref().filter(|_| mails) {
        map.insert("smtp_smarthost".to_owned(), json!(smtp.host));
        map.insert("smtp_from".to_owned(), json!(smtp.from));
        if let Some(username) = &smtp.username {
            map.insert("smtp_auth_username".to_owned(), json!(username));
        }
        if let Some(password) = &smtp.password {
            map.insert(
                "smtp_auth_password_file".to_owned(),
                json!(secret_path(operations, password)),
            );
        }
    }
    Value::Object(map)
}

fn route_tree(
    operations: &Operations,
    switches: &[DeadManSwitch],
    critical: bool,
    warning: bool,
    drill: bool,
) -> Value {
    let to = |enabled: bool, name: &str| {
        if enabled {
            name.to_owned()
        } else {
            NULL_RECEIVER.to_owned()
        }
    };
    let severity = |name: &str, receiver: String, wait: Severity, repeat: &str| {
        json!({
            "matchers": [format!("severity=\"{name}\"")],
            "receiver": receiver,
            "group_wait": group_wait(wait).go(),
            "repeat_interval": repeat,
        })
    };
    let mut routes = Vec::new();
    let watchdog = format!("alertname=\"{WATCHDOG}\"");
    if let Some(dead_man) = &operations.dead_man {
        routes.extend(switches.iter().map(|switch| {
            json!({
                "matchers": [watchdog, format!("region=\"{}\"", switch.region)],
                "receiver": switch.receiver,
                "group_wait": "0s",
                "group_interval": dead_man.interval.go(),
                // This is checked once per group interval. With equal intervals, every other notification is dropped as
                // a repeat (observed).
                "repeat_interval": Duration::from_millis(dead_man.interval.millis() * 9 / 10).go(),
            })
        }));
    }
    routes.push(json!({"matchers": [watchdog], "receiver": NULL_RECEIVER}));
    if drill {
        let matchers = [format!("alertname=\"{IN_PROGRESS}\"")];
        routes.push(json!({"matchers": matchers, "receiver": "drill", "group_wait": "0s", "group_interval": "1m"}));
    }
    routes.push(severity("critical", to(critical, "critical"), Severity::Critical, "1h"));
    routes.push(severity("warning", to(warning, "warning"), Severity::Warning, "12h"));
    json!({
        // The default for informational alerts and unknown severities.
        "receiver": NULL_RECEIVER,
        "group_by": ["alertname", "system", "region", "cluster", "service"],
        "group_wait": "30s",
        "group_interval": GROUP_INTERVAL.go(),
        "repeat_interval": "12h",
        "routes": routes,
    })
}

/// An alert that mutes its symptoms while it fires.
struct InhibitSource {
    comment: &'static str,
    name: &'static str,
    mutes: &'static [&'static str],
    /// The labels that cause and effect share.
    equal_labels: &'static [&'static str],
}

const IN_REGION: &[&str] = &["system", "region"];
const IN_CLUSTER: &[&str] = &["system", "region", "cluster"];
const IN_PART: &[&str] = &["system", "region", "component", "cluster"];
const IN_SERVICE: &[&str] = &["system", "region", "service"];

/// Inhibition is by alert name, never by severity. An overdue backup or snapshot must mute nothing, and a paging alert
/// is muted only if its cause already pages the same person.
const CAUSES: [InhibitSource; 19] = [
    InhibitSource {
        comment: "If a Prometheus cannot be scraped, its dead-man's switch is missing too.",
        name: "RegionMonitoringDown",
        mutes: &["RegionWatchdogMissing"],
        equal_labels: IN_REGION,
    },
    InhibitSource {
        comment: "If a region is down, mute the alerts of its services, but not those of its data stores.",
        name: "RegionEndpointDown",
        mutes: &[
            "ServiceDown",
            "ServiceReplicasMissing",
            "ServiceMetricsAbsent",
            "ErrorBudgetBurn14x",
            "ErrorBudgetBurn6x",
            "ErrorBudgetBurn3x",
            "ErrorBudgetBurn1x",
        ],
        equal_labels: IN_REGION,
    },
    InhibitSource {
        comment: "Without kube-state-metrics, the state of a region's services is unknown.",
        name: "KubeStateMetricsAbsent",
        mutes: &["ServiceDown", "NodeZonesUnknown"],
        equal_labels: IN_REGION,
    },
    InhibitSource {
        comment: "A lost zone explains missing nodes, pods and members. Unschedulable pods are still reported.",
        name: "ZoneLost",
        mutes: &[
            "NodeNotReady",
            "PodNotReady",
            "StatefulSetReplicasMissing",
            "ServiceReplicasMissing",
            "TargetDown",
            "PatroniMemberMissing",
            "PostgresServerDown",
            "PostgresStandbysMissing",
            "PgbouncerMissing",
            "EtcdMemberMissing",
            "RedisNodeDown",
            "RedisReplicaMissing",
            "RedisReplicaLinkDown",
            "StoreDiskUnknown",
        ],
        equal_labels: IN_REGION,
    },
    InhibitSource {
        comment: "If a volume is nearly full, mute the warning that it is filling up.",
        name: "StoreDiskNearlyFull",
        mutes: &["StoreDiskFilling"],
        equal_labels: IN_PART,
    },
    InhibitSource {
        comment: "The page about transaction ids mutes their warning.",
        name: limits::IDS_RUN_OUT,
        mutes: &[limits::IDS_HIGH],
        equal_labels: IN_CLUSTER,
    },
    InhibitSource {
        comment: "The page about a pool's clients mutes their warning.",
        name: limits::CLIENTS_RUN_OUT,
        mutes: &[limits::CLIENTS_HIGH],
        equal_labels: IN_CLUSTER,
    },
    InhibitSource {
        comment: "The page about the memory of a Redis mutes its warning.",
        name: "RedisMemoryRunsOut",
        mutes: &["RedisMemoryHigh"],
        equal_labels: IN_CLUSTER,
    },
    InhibitSource {
        comment: "If the leader is missing, members are missing too, and the routers find no primary.",
        name: "PostgresLeaderMissing",
        mutes: &[
            "PostgresServerDown",
            "PatroniMemberMissing",
            "PostgresStandbysMissing",
            "HaproxyPrimaryMissing",
        ],
        equal_labels: IN_CLUSTER,
    },
    InhibitSource {
        comment: "If all pools are down, mute the alert that some are missing.",
        name: "PgbouncerDown",
        mutes: &["PgbouncerMissing"],
        equal_labels: IN_CLUSTER,
    },
    InhibitSource {
        comment: "If the consensus store has no quorum, members are missing and Patroni runs in failsafe mode.",
        name: "EtcdQuorumLost",
        mutes: &[
            "EtcdMemberMissing",
            "EtcdMemberWithoutLeader",
            "EtcdLeaderChanges",
            "PatroniFailsafeActive",
        ],
        equal_labels: IN_CLUSTER,
    },
    InhibitSource {
        comment: "If a shard is lost, its nodes are down too.",
        name: "RedisSlotsNotServed",
        mutes: &[
            "RedisNodeDown",
            "RedisReplicaMissing",
            "RedisReplicaLinkDown",
            "RedisSlotsFailed",
        ],
        equal_labels: IN_CLUSTER,
    },
    InhibitSource {
        comment: "If a cluster refuses commands, some of its nodes are down too.",
        name: "RedisClusterDown",
        mutes: &["RedisNodeDown", "RedisReplicaMissing", "RedisReplicaLinkDown"],
        equal_labels: IN_CLUSTER,
    },
    InhibitSource {
        comment: "If a primary is missing, a node is down too.",
        name: "RedisPrimaryCount",
        mutes: &["RedisNodeDown", "RedisReplicaLinkDown"],
        equal_labels: IN_CLUSTER,
    },
    InhibitSource {
        comment: "A node that is down explains the missing replica of its primary.",
        name: "RedisNodeDown",
        mutes: &["RedisReplicaMissing"],
        equal_labels: IN_CLUSTER,
    },
    InhibitSource {
        comment: "A service without pods also has too few replicas and no request metrics.",
        name: "ServiceDown",
        mutes: &["ServiceReplicasMissing", "ServiceMetricsAbsent"],
        equal_labels: IN_SERVICE,
    },
    InhibitSource {
        comment: "The fastest burn rate mutes the slower ones.",
        name: "ErrorBudgetBurn14x",
        mutes: &["ErrorBudgetBurn6x", "ErrorBudgetBurn3x", "ErrorBudgetBurn1x"],
        equal_labels: IN_SERVICE,
    },
    InhibitSource {
        comment: "The second fastest burn rate mutes the slower ones.",
        name: "ErrorBudgetBurn6x",
        mutes: &["ErrorBudgetBurn3x", "ErrorBudgetBurn1x"],
        equal_labels: IN_SERVICE,
    },
    InhibitSource {
        comment: "The third fastest burn rate mutes the slowest.",
        name: "ErrorBudgetBurn3x",
        mutes: &["ErrorBudgetBurn1x"],
        equal_labels: IN_SERVICE,
    },
];

/// The names of all causes, and of what each explains.
#[cfg(test)]
pub(crate) fn inhibit_sources() -> Vec<(&'static str, &'static [&'static str], &'static [&'static str])> {
    CAUSES
        .iter()
        .map(|cause| (cause.name, cause.mutes, cause.equal_labels))
        .collect()
}

fn inhibit_rules() -> Vec<Inhibit> {
    let to_rule = |cause: &InhibitSource| {
        let source = format!("alertname=\"{}\"", cause.name);
        let target = format!("alertname=~\"{}\"", cause.mutes.join("|"));
        // A label missing on both sides counts as equal, so require the source to have its cluster or service label.
        let named = cause
            .equal_labels
            .iter()
            .filter(|label| matches!(**label, "cluster" | "service"));
        let named: Vec<String> = named.map(|label| format!("{label}!=\"\"")).collect();
        let sources: Vec<&String> = std::iter::once(&source).chain(&named).collect();
        Inhibit {
            comment: cause.comment,
            rule: json!({"source_matchers": sources, "target_matchers": [target], "equal": cause.equal_labels}),
        }
    };
    CAUSES.iter().map(to_rule).collect()
}
