//! Message brokers. hagen renders none of them; it counts what their loss costs.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{Name, SecretRef, Tier};
use crate::blueprint::units::Duration;
use crate::document::url::UrlParts;

/// A URL without a login, or a list of hosts with their ports.
pub(crate) const BROKER_ADDRESS: &str = concat!(
    r"^([a-z]+://)?[A-Za-z0-9][-A-Za-z0-9.]*(:[0-9]{1,5})?(,[A-Za-z0-9][-A-Za-z0-9.]*(:[0-9]{1,5})?)*",
    r"(/[-A-Za-z0-9._/%]*)?$"
);

/// A message broker that a provider or another team runs.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("examples" = [{"kind": "kafka", "endpoints": {"us-east-1": "kafka.example.com:9092"}}]))]
#[non_exhaustive]
pub struct Broker {
    /// The product.
    pub kind: BrokerKind,
    /// The tier whose objectives apply (`objectives.tiers`).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = ["critical"]))]
    pub tier: Option<Name>,
    /// The address in each region that has the broker: the URL of an SQS queue, Kafka's bootstrap servers, or an AMQP URL.
    /// Services get it as `NAME_URL`. Required.
    #[serde(default)]
    #[schemars(
        extend(
            "minProperties" = 1,
            "additionalProperties" = {
                "type": "string",
                "pattern": BROKER_ADDRESS,
                "examples": ["kafka.example.com:9092"]
            }
        )
    )]
    #[schemars(extend("examples" = [{"us-east-1": "kafka.example.com:9092"}]))]
    pub endpoints: BTreeMap<String, String>,
    /// The mirror that copies the primary region's messages to the other regions in `endpoints`.
    /// With it, all services use the primary region's broker.
    /// Without it, each region uses its own.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) mirror: Option<Mirror>,
    /// The credential, passed as `NAME_CREDENTIAL` to the services that need the broker.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = [{"secret": "jobs", "key": "password"}]))]
    pub credential: Option<SecretRef>,
    /// Objectives that override the tier's and the global objectives.
    #[serde(default)]
    pub objectives: Tier,
}

/// The product.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum BrokerKind {
    /// Amazon SQS.
    Sqs,
    /// Apache Kafka.
    Kafka,
    /// RabbitMQ.
    Rabbitmq,
}

/// A mirror that copies messages to other regions.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("examples" = [{"by": "MirrorMaker 2", "lag": "30s"}]))]
#[non_exhaustive]
pub(crate) struct Mirror {
    /// The program that copies them, for the runbook.
    #[schemars(regex(pattern = super::prose::PROSE), extend("examples" = ["MirrorMaker 2"]))]
    #[serde(deserialize_with = "super::prose::joined")]
    pub by: String,
    /// The maximum lag that you allow the mirror. The loss of a region loses the messages of this period.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = ["30s"]))]
    pub lag: Option<Duration>,
}

impl Broker {
    /// The region whose broker the services of a region use, with its address.
    pub(crate) fn endpoint_for(&self, from: &str, primary: &str) -> Option<(&String, &String)> {
        let own = self.endpoints.get_key_value(from).filter(|_| self.mirror.is_none());
        own.or_else(|| self.endpoints.get_key_value(primary))
            .or_else(|| self.endpoints.iter().next())
    }

    /// The hosts and ports in one of its addresses. A port is `None` if TCP has no such number.
    pub(crate) fn parse_servers<'a>(&self, address: &'a str) -> Vec<(&'a str, Option<u16>)> {
        let url = UrlParts::split(address);
        let usual = match (self.kind, url.scheme.unwrap_or_default()) {
            (BrokerKind::Sqs, "http") => 80,
            (BrokerKind::Sqs, _) => 443,
            (BrokerKind::Kafka, _) => 9092,
            (BrokerKind::Rabbitmq, "amqps") => 5671,
            (BrokerKind::Rabbitmq, _) => 5672,
        };
        let server = |server: &'a str| match UrlParts::split(server).host_and_port() {
            (host, Some(port)) => (host, port.parse().ok().filter(|port| *port > 0)),
            (host, None) => (host, Some(usual)),
        };
        url.authority().split(',').map(server).collect()
    }
}
