//! Patroni's REST API has no TLS or no authentication.
//!
//! # What it finds
//! A cluster on hosts with `tls: {enabled: false}`, which `hagen upgrade` writes for an older system. The rule skips
//! members that all have loopback addresses.
//!
//! The rule reports nothing on Kubernetes, where NetworkPolicies let only the cluster's own pods in.
//!
//! In patroni.yml: a `restapi` that listens beyond loopback without `authentication`, which lets everybody in; or with it and
//! without `certfile`. Members that use Kubernetes as their consensus store need no TLS, as above. A required client certificate
//! (`verify_client: required`) is as good as a password.
//!
//! # Why it matters
//! The REST API fails over, restarts and reinitialises members; hagen always gives it a password. Without TLS anyone who can
//! capture traffic between the hosts can read the password and every row that clients and standbys exchange. The
//! rendered etcd then asks for no login either, so whoever reaches it can change the settings of PostgreSQL.
//!
//! # Example
//! ```yaml
//! postgres:
//!   main:
//!     platform: hosts
//!     tls: {enabled: false}
//!     hosts: {pg-1: {address: 10.0.1.11, zone: a}, pg-2: {address: 10.0.2.11, zone: b}}
//! ```
//!
//! # Fix
//! Set `tls: {certificates: /etc/hagen/tls}`. REST, replication and clients then use the certificates in that directory.
//!
//! # Source
//! Patroni, docs/security.rst (R-PG-21).

use super::config_files::{node_at, text_at};
use crate::document::Node;
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "PG021",
    name: "rest-password-in-clear-text",
    group: Group::Postgres,
    level: Level::Warning,
    security: true,
    fields: &["postgres.*.tls", "postgres.*.platform", "postgres.*.hosts.*.address"],
    check: Check::Both(find_unprotected_rest_apis, find_unprotected_rest_apis_in_files),
};

fn find_unprotected_rest_apis(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    for cluster in blueprint
        .postgres
        .iter()
        .filter(|cluster| cluster.uses_patroni() && !cluster.on_kubernetes())
    {
        let local = |address: &str| address.starts_with("127.") || address == "localhost" || address == "::1";
        let far = cluster
            .spec
            .hosts
            .iter()
            .find(|(_, host)| !local(host.address.as_str()));
        let Some((name, host)) = far.filter(|_| cluster.spec.tls().is_none()) else {
            continue;
        };
        let at = path!["postgres", cluster.name];
        findings.push(
            RULE.finding(
                Place::Value(at.key("tls").key("enabled")),
                format!(
                    "anyone who reaches the hosts of `{}` can reconfigure PostgreSQL",
                    cluster.name
                ),
            )
            .also(
                Place::Value(at.key("hosts").key(name).key("address")),
                format!("{} is reached over the network", host.address),
            )
            .because(
                "without TLS, etcd asks for no login. Patroni's password and all rows also cross the network in clear \
                 text",
            )
            .fix(
                "set `tls: {enabled: true, certificates: /etc/hagen/tls}`; for a running cluster, follow \"Turn TLS \
                 on\" in docs/upgrade.md",
            ),
        );
    }
}

fn find_unprotected_rest_apis_in_files(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    for tree in files.of(Kind::Patroni) {
        let Some(listen) = node_at(tree, &["restapi", "listen"]).filter(|node| is_reachable_remotely(node)) else {
            continue;
        };
        let has = |name: &str| node_at(tree, &["restapi", name]).is_some();
        let demands = text_at(tree, &["restapi", "verify_client"]).is_some_and(|verify| verify != "none");
        let finding = if !has("authentication") && !demands {
            RULE.finding(
                Place::Span(listen.span),
                "anyone who can reach Patroni can trigger a failover",
            )
            .label("no `authentication`")
            .because("its REST API restarts, reinitialises and fails over members without authentication (R-PG-21)")
            .fix(
                "set `restapi.authentication`, with the password in Patroni's environment, and `certfile` and \
                 `keyfile`",
            )
        } else if !has("certfile") && tree.get("kubernetes").is_none() {
            RULE.finding(
                Place::Span(listen.span),
                "the password of Patroni crosses the network in clear text",
            )
            .label("no `certfile`")
            .because("anyone who captures traffic between the hosts can read it and trigger a failover (R-PG-21)")
            .fix("set `certfile`, `keyfile` and `cafile` below `restapi`")
        } else {
            continue;
        };
        findings.push(finding);
    }
}

/// Whether others reach an address: `0.0.0.0:8008`.
fn is_reachable_remotely(listen: &Node) -> bool {
    let text = listen.scalar().map_or("", |scalar| scalar.text.trim());
    let host = text
        .rsplit_once(':')
        .map_or(text, |(host, _)| host)
        .trim_matches(['[', ']']);
    !host.is_empty() && host != "localhost" && host != "::1" && !host.starts_with("127.")
}
