//! Checks the regions and addresses of message brokers.

use super::Resolver;
use crate::blueprint::is_aws_region;
use crate::blueprint::raw::{Broker, BrokerKind};
use crate::diagnostics::{Diagnostic, Place};
use crate::document::Path;
use crate::document::url::UrlParts;
use crate::path;

/// An address of the kind's form.
fn example_address(kind: BrokerKind, region: &str) -> String {
    match kind {
        BrokerKind::Sqs => {
            let region = if is_aws_region(region) { region } else { "us-east-1" };
            format!("https://sqs.{region}.amazonaws.com/123456789012/jobs")
        }
        BrokerKind::Kafka => "kafka-1.example.com:9092,kafka-2.example.com:9092".to_owned(),
        BrokerKind::Rabbitmq => "amqps://mq.example.com".to_owned(),
    }
}

impl Resolver<'_> {
    pub(super) fn check_brokers(&mut self) {
        let spec = self.spec;
        for (name, broker) in &spec.brokers {
            let at = path!["brokers", name];
            self.check_tier_exists(&at, broker.tier.as_ref());
            if broker.endpoints.is_empty() && spec.lost_regions.is_empty() {
                let region = self.regions.first().map_or("REGION", |region| region.name.as_str());
                let example = format!("{{{region}: \"{}\"}}", example_address(broker.kind, region));
                self.report_missing(
                    &at,
                    "endpoints",
                    &example,
                    "services need the broker's address",
                    at.key("kind"),
                );
                continue;
            }
            for (region, address) in &broker.endpoints {
                let here = at.key("endpoints").key(region);
                if self.check_region_exists(Place::Key(here.clone()), region) {
                    self.check_broker_address(here, broker, address, region);
                }
            }
            if broker.mirror.is_some() {
                self.check_mirror(&at, broker);
            }
        }
    }

    fn check_broker_address(&mut self, at: Path, broker: &Broker, address: &str, region: &str) {
        let scheme = UrlParts::split(address).scheme;
        let servers = broker.parse_servers(address);
        let (fits, what) = match broker.kind {
            BrokerKind::Sqs => (
                matches!(scheme, Some("https" | "http")) && servers.len() == 1,
                "the URL of an SQS queue",
            ),
            BrokerKind::Kafka => (
                scheme.is_none() && !address.contains('/'),
                "a list of Kafka's bootstrap servers",
            ),
            BrokerKind::Rabbitmq => (
                matches!(scheme, Some("amqp" | "amqps")) && servers.len() == 1,
                "an AMQP URL",
            ),
        };
        if !fits || servers.iter().any(|(_, port)| port.is_none()) {
            self.problems.push(
                Diagnostic::error("BP432", Place::Value(at), format!("this is not {what}"))
                    .because("services get it unchanged, and the NetworkPolicies open its ports")
                    .fix(format!("use something like `{}`", example_address(broker.kind, region))),
            );
        }
    }

    fn check_mirror(&mut self, at: &Path, broker: &Broker) {
        let Some(primary) = self.regions.first().map(|region| region.name.clone()) else {
            return;
        };
        let title = if !broker.endpoints.contains_key(&primary) {
            format!("the mirror has no source, because `{primary}` has no endpoint")
        } else if broker.endpoints.len() < 2 && self.spec.lost_regions.is_empty() {
            "the mirror has no other region to copy to".to_owned()
        } else {
            return;
        };
        self.problems.push(
            Diagnostic::error("BP433", Place::Key(at.key("mirror")), title)
                .rests_on(at.key("endpoints"))
                .because("a mirror copies from the primary region to the other regions in `endpoints`")
                .fix("add the missing region to `endpoints`, or leave `mirror` out"),
        );
    }
}
