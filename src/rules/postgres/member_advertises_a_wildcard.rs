//! A Patroni member advertises a wildcard address.
//!
//! # What it finds
//! A patroni.yml whose `restapi.connect_address` or `postgresql.connect_address` has the host `0.0.0.0`, `[::]` or
//! `*`. A loopback address counts if another member or the router shows that the cluster has several hosts.
//!
//! # Why it matters
//! Patroni publishes this address, and the other members connect to it. A wildcard does not lead to another host. Replicas cannot
//! stream from the leader, and members cannot compare their positions before a failover.
//!
//! # Example
//! ```yaml
//! scope: orders
//! postgresql: {listen: "0.0.0.0:5432", connect_address: "0.0.0.0:5432"}
//! ```
//!
//! # Fix
//! Use the member's own host name or IP address. Keep the wildcard in `listen`.
//!
//! # Source
//! Patroni, docs/yaml_configuration.rst (`connect_address`).

use super::config_files::node_at;
use crate::rules::prelude::*;
use crate::scan::chain::address::{POSTGRES_PORT, WrittenAddress};

pub(crate) static RULE: Rule = Rule {
    id: "PG113",
    name: "member-advertises-a-wildcard",
    group: Group::Postgres,
    level: Level::Warning,
    security: false,
    fields: &[],
    check: Check::Files(find_wildcard_addresses),
};

fn find_wildcard_addresses(view: &View<'_>, findings: &mut Vec<Diagnostic>) {
    for (cluster, section) in view
        .chain()
        .patroni_clusters()
        .flat_map(|it| [(it, "restapi"), (it, "postgresql")])
    {
        let variable = format!("PATRONI_{}_CONNECT_ADDRESS", section.to_ascii_uppercase());
        let routed = view
            .chain()
            .backends_of(cluster)
            .flat_map(|backend| &backend.servers)
            .map(|it| it.address);
        let is_spread = cluster
            .members
            .iter()
            .map(|it| it.address)
            .chain(routed)
            .any(|it| it.remote_host().is_some())
            || view.chain().backends_of(cluster).any(|backend| !backend.is_complete);
        for address in cluster
            .members
            .iter()
            .filter_map(|it| node_at(it.config.tree, &[section, "connect_address"]))
        {
            let text = address.scalar().map_or("", |scalar| &scalar.text);
            let is_host = |host: &&str| {
                text.strip_prefix(*host)
                    .is_some_and(|port| port.is_empty() || port.starts_with(':'))
            };
            let label = match () {
                () if ["0.0.0.0", "[::]", "*"].iter().any(is_host) => "a wildcard address",
                () if is_spread && WrittenAddress::parse(text, POSTGRES_PORT).is_local() => "a loopback address",
                () => continue,
            };
            let mut finding = RULE
                .finding(
                    Place::Span(address.span),
                    format!("other hosts cannot reach `{section}.connect_address`"),
                )
                .label(label)
                .because("Patroni publishes this address, and the other members connect to it")
                .fix("use the member's own host name or IP address");
            if view.mentions(&[&variable]) {
                view.mark_doubted(
                    &mut finding,
                    &format!("a file names `{variable}`, which may replace it"),
                );
            }
            findings.push(finding);
        }
    }
}
