//! People: contacts, escalation, decisions, drills.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{AbsolutePath, GitOps, Name, Recovery, SecretRef, SmokeTest, Url};
use crate::blueprint::units::Duration;

/// Incident response: contacts, escalation, decision times and drills.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("examples" = [{"decision": {"regionFailover": "5m"}}]))]
pub struct Operations {
    /// The on-call engineer's decision time. This counts towards the RTO of every manual recovery (X-HU-1).
    #[serde(default)]
    pub decision: Decision,
    /// The longest time that corrupted or deleted data may go unnoticed. Backups must be kept for longer (X-PG-4).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub notice_corruption: Option<Duration>,
    /// The contacts, by name.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("examples" = [{"on-call": {"email": "on-call@example.com"}}]))]
    pub contacts: BTreeMap<Name, Contact>,
    /// The order in which contacts are called.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("examples" = [["on-call"]]))]
    pub escalation: Vec<Name>,
    /// The communication channels for incidents.
    #[serde(default)]
    pub(crate) channels: Channels,
    /// The audiences to keep informed during an incident, by name.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("examples" = [{"customers": {"via": "the status page", "every": "30m"}}]))]
    pub updates: BTreeMap<Name, Updates>,
    /// The interval of each drill: `weekly`, `monthly`, `quarterly`, `yearly`, `every 2 months`.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("examples" = [{"restore": "monthly"}]))]
    pub drills: BTreeMap<Name, DrillInterval>,
    /// Your smoke tests, by name. `hagen recover` runs them before it moves traffic to a region.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("examples" = [{"login": {"run": ["./smoke-test", "{region}"]}}]))]
    pub checks: BTreeMap<Name, SmokeTest>,
    /// Settings of `hagen recover`.
    #[serde(default)]
    pub recovery: Recovery,
    /// The tool that applies the rendered output from a repository.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub gitops: Option<GitOps>,
    /// Alertmanager's mail settings.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub smtp: Option<Smtp>,
    /// Alertmanager's Slack settings.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) slack: Option<Slack>,
    /// The dead man's switch: an external service that notices when the heartbeat alert stops.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) dead_man: Option<DeadMan>,
    /// The directory with Alertmanager's secrets, one file for each `SECRET/KEY`.
    #[serde(default = "default_secrets_directory")]
    pub secrets_directory: AbsolutePath,
}

fn default_secrets_directory() -> AbsolutePath {
    AbsolutePath::new("/etc/alertmanager/secrets")
}

impl Default for Operations {
    fn default() -> Self {
        Self {
            decision: Decision::default(),
            notice_corruption: None,
            contacts: BTreeMap::new(),
            escalation: Vec::new(),
            channels: Channels::default(),
            updates: BTreeMap::new(),
            drills: BTreeMap::new(),
            checks: BTreeMap::new(),
            recovery: Recovery::default(),
            gitops: None,
            smtp: None,
            slack: None,
            dead_man: None,
            secrets_directory: default_secrets_directory(),
        }
    }
}

/// The on-call engineer's decision time.
#[derive(Debug, Clone, Default, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("examples" = [{"regionFailover": "5m"}]))]
pub struct Decision {
    /// The time to decide on a region failover, or `automatic`.
    /// With `automatic`, `hagen recover run` fails over from an unreachable region without asking, if a standby on
    /// Kubernetes confirms the loss and no evidence speaks against a promotion.
    /// The time then counts as 0s.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Option<String>")]
    #[schemars(extend("pattern" = format!("^{AUTOMATIC}$|{}", crate::blueprint::units::duration_pattern())))]
    #[schemars(extend("examples" = ["5m"], "x-hagen-unit" = "duration", "x-hagen-word" = AUTOMATIC))]
    pub region_failover: Option<Duration>,
    /// The time to decide on a restore from backup.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = ["10m"]))]
    pub restore: Option<Duration>,
    /// Whether `regionFailover` is the word `automatic`.
    #[serde(skip)]
    pub automatic: bool,
}

const AUTOMATIC: &str = "automatic";

impl Decision {
    /// Whether a region is given up without a person. A written `0s` only says that the person is quick.
    pub(crate) const fn is_automatic(&self) -> bool {
        self.automatic
    }
}

/// A [`Decision`] as a file has it.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
struct WrittenDecision {
    #[serde(default, skip_serializing_if = "Option::is_none")]
    region_failover: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    restore: Option<Duration>,
}

impl Serialize for Decision {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let written = |time: Duration| {
            if self.automatic {
                AUTOMATIC.to_owned()
            } else {
                time.to_string()
            }
        };
        WrittenDecision {
            region_failover: self.region_failover.map(written),
            restore: self.restore,
        }
        .serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for Decision {
    fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let WrittenDecision {
            region_failover,
            restore,
        } = WrittenDecision::deserialize(deserializer)?;
        let automatic = region_failover.as_deref() == Some(AUTOMATIC);
        let time = region_failover.map(|text| {
            if automatic {
                Ok(Duration::from_secs(0))
            } else {
                text.parse()
            }
        });
        Ok(Self {
            region_failover: time.transpose().map_err(serde::de::Error::custom)?,
            restore,
            automatic,
        })
    }
}

/// A contact for incidents.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("examples" = [{"email": "on-call@example.com"}]))]
pub struct Contact {
    /// The PagerDuty routing key.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = [{"secret": "pagerduty", "key": "routing-key"}]))]
    pub pagerduty: Option<SecretRef>,
    /// An email address.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(regex(pattern = super::text::MAIL))]
    #[schemars(extend("examples" = ["on-call@example.com"]))]
    pub email: Option<String>,
    /// The Secret that contains a phone number, for runbooks only. It may be unreadable in an outage, so prefer `number`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = [{"secret": "contacts", "key": "on-call"}]))]
    pub phone: Option<SecretRef>,
    /// A phone number that the runbooks print. Everyone who can read the rendered output sees it. Alertmanager cannot make calls.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(regex(pattern = r"^[+(0-9][-0-9 ()./x]{1,38}[0-9]$"))]
    #[schemars(extend("examples" = ["+1 202 555 0100"]))]
    pub number: Option<String>,
    /// Whether this contact coordinates incidents and decides on steps that lose data. Default: the first who answers does.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = [true]))]
    pub coordinates: Option<bool>,
    /// The contact's role in an incident, for the runbooks.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(regex(pattern = super::prose::PROSE))]
    #[schemars(extend("examples" = ["rebuilds the infrastructure"]))]
    #[serde(deserialize_with = "super::prose::joined")]
    pub role: Option<String>,
    /// The contact's response time.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = ["5m"]))]
    pub respond_within: Option<Duration>,
}

/// The updates that one audience gets during an incident.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("examples" = [{"via": "the status page", "every": "30m"}]))]
#[non_exhaustive]
pub struct Updates {
    /// The destination of the updates: a channel, an address or a page.
    #[schemars(regex(pattern = super::prose::PROSE))]
    #[schemars(extend("examples" = ["the status page"]))]
    #[serde(deserialize_with = "super::prose::joined")]
    pub via: String,
    /// The longest time between two updates.
    #[schemars(extend("examples" = ["30m"]))]
    pub every: Duration,
    /// The information that this audience needs.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(regex(pattern = super::prose::PROSE))]
    #[schemars(extend("examples" = ["what does not work"]))]
    #[serde(deserialize_with = "super::prose::joined")]
    pub about: Option<String>,
}

/// The communication channels for incidents.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("examples" = [{"incidents": "#incidents"}]))]
pub(crate) struct Channels {
    /// The chat channel for incidents, including the `#`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(regex(pattern = r"^#[a-z0-9_-]{1,80}$"))]
    #[schemars(extend("examples" = ["#incidents"]))]
    pub incidents: Option<String>,
    /// The status page.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = ["https://status.example.com"]))]
    pub status: Option<Url>,
}

/// Alertmanager's mail settings.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("examples" = [{"host": "smtp.example.com:587", "from": "alertmanager@example.com"}]))]
pub struct Smtp {
    /// The mail server: `HOST:PORT`.
    #[schemars(regex(pattern = super::text::HOST_PORT))]
    #[schemars(extend("examples" = ["smtp.example.com:587"]))]
    pub host: String,
    /// The sender address.
    #[schemars(regex(pattern = super::text::MAIL))]
    #[schemars(extend("examples" = ["alertmanager@example.com"]))]
    pub from: String,
    /// The SMTP user name.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(regex(pattern = super::text::FOREIGN_NAME))]
    #[schemars(extend("examples" = ["alertmanager"]))]
    pub username: Option<String>,
    /// The SMTP password.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = [{"secret": "smtp", "key": "password"}]))]
    pub password: Option<SecretRef>,
}

/// Alertmanager's Slack settings.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("examples" = [{"urlFile": "/etc/alertmanager/secrets/slack/url"}]))]
pub(crate) struct Slack {
    /// The file that contains the webhook URL, which is a credential.
    #[schemars(extend("examples" = ["/etc/alertmanager/secrets/slack/url"]))]
    pub url_file: AbsolutePath,
}

/// The dead man's switch: an external service that notices when the heartbeat alert stops.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("examples" = [{"urlFile": "/etc/alertmanager/secrets/dead-man/url"}]))]
pub(crate) struct DeadMan {
    /// The file that contains the heartbeat URL, which is a credential.
    /// With several regions, each region that no global Prometheus scrapes has its own URL, in a file of this name with the suffix
    /// `-REGION`. With a shared URL, heartbeats from the other regions would hide an unreachable region.
    #[schemars(extend("examples" = ["/etc/alertmanager/secrets/dead-man/url"]))]
    pub url_file: AbsolutePath,
    /// The interval between heartbeats.
    #[serde(default = "one_minute")]
    pub interval: Duration,
}

fn one_minute() -> Duration {
    Duration::from_secs(60)
}

/// The interval of a drill.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(transparent)]
pub struct DrillInterval(
    #[schemars(regex(pattern = DRILL_INTERVAL))]
    #[serde(deserialize_with = "drill_interval")]
    pub String,
);

const DRILL_INTERVAL: &str =
    r"^(@?(daily|weekly|monthly|quarterly|yearly|annually)|every [1-9][0-9]? (day|week|month)s?)$";

/// Runbooks and alerts print the interval, so cron's words become plain ones.
fn drill_interval<'de, D: serde::Deserializer<'de>>(deserializer: D) -> Result<String, D::Error> {
    Ok(String::deserialize(deserializer)?
        .trim_start_matches('@')
        .replace("annually", "yearly"))
}

impl DrillInterval {
    /// The longest that may lie between two drills, in days; a month counts 31.
    pub(crate) fn days(&self) -> u64 {
        match self.0.as_str() {
            "daily" => 1,
            "weekly" => 7,
            "monthly" => 31,
            "quarterly" => 92,
            "yearly" => 366,
            other => {
                let mut words = other.split(' ').skip(1);
                let count: u64 = words.next().and_then(|n| n.parse().ok()).unwrap_or(1);
                count
                    * match words.next() {
                        Some("day" | "days") => 1,
                        Some("week" | "weeks") => 7,
                        _ => 31,
                    }
            }
        }
    }
}
