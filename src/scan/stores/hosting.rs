//! Reads where a provider's store runs, how callers address it, and which store it follows.

use std::collections::{BTreeMap, BTreeSet};

use crate::document::url::UrlParts;
use crate::scan::terraform::resource::{AttachedResources, ShownAttribute, ShownResource, ShownValue};

const NAMES: &str =
    "identifier cluster_identifier replication_group_id cluster_id instance_id cluster_name domain_name name";
const ADDRESSES: &str = "address endpoint endpoint.address reader_endpoint reader_endpoint.address \
    primary_endpoint_address reader_endpoint_address configuration_endpoint_address cache_nodes.address dns_name \
    private_ip_address public_ip_address first_ip_address host read_endpoint discovery_endpoints.address \
    psc_auto_connections.ip_address cluster_endpoint.address fqdn hostname bootstrap_brokers bootstrap_brokers_tls \
    bootstrap_brokers_sasl_iam bootstrap_brokers_sasl_scram";
const ZONES: &str = "availability_zone preferred_cache_cluster_azs settings.location_preference.zone \
    settings.location_preference.secondary_zone zone_distribution_config.zone";

/// The provider's name of a store, or else that of its resource.
pub(crate) fn provider_name(resource: &ShownResource) -> &str {
    let local = || {
        resource
            .address
            .rsplit(&format!("{}.", resource.kind))
            .next()
            .unwrap_or_default()
    };
    resource
        .texts(NAMES)
        .next()
        .and_then(|path| path.rsplit('/').next())
        .unwrap_or_else(local)
}

pub(crate) fn resource_region(resource: &ShownResource) -> Option<&str> {
    let in_arn = resource
        .texts("arn id")
        .filter_map(|arn| arn.strip_prefix("arn:")?.split(':').nth(2));
    let in_host = resource
        .texts(ADDRESSES)
        .filter_map(|host| host.split_once(".rds.amazonaws.")?.0.rsplit('.').next());
    let zones = resource
        .texts(ZONES)
        .chain(resource.texts("availability_zones location_id"));
    let in_zone = zones.filter_map(|zone| Some(zone.strip_suffix(char::is_alphabetic)?.trim_end_matches('-')));
    in_arn
        .chain(resource.texts("region location"))
        .chain(in_zone)
        .chain(in_host)
        .find(|region| !region.is_empty())
}

/// The ARN of the writer, by that of each member of a global database of Aurora.
pub(super) fn global_writers(resources: &[ShownResource]) -> BTreeMap<&str, &str> {
    let globals = resources
        .iter()
        .filter_map(|global| Some((global, global_writer(global)?)));
    globals
        .flat_map(|(global, writer)| {
            global
                .texts("global_cluster_members.db_cluster_arn")
                .map(move |it| (it, writer))
        })
        .collect()
}

fn global_writer(global: &ShownResource) -> Option<&str> {
    global
        .attributes
        .split(|own| own.value == ShownValue::Block)
        .find_map(|member| match member {
            [arn, flag] if flag.path == "global_cluster_members.is_writer" && flag.text() == Some("true") => arn.text(),
            _ => None,
        })
}

/// The references between stores and other resources, across all states.
pub(crate) struct HostingIndex<'a> {
    instances: AttachedResources<'a>,
    /// The resources by their type and the value of an attribute that names or refers.
    by_value: BTreeMap<(&'a str, &'a str), Vec<&'a ShownResource>>,
    writers: BTreeMap<&'a str, &'a str>,
}

impl<'a> HostingIndex<'a> {
    pub(crate) fn new(resources: &'a [ShownResource]) -> Self {
        const REFERENCES: &str = "arn source_db_instance_arn db_instance_identifier db_cluster_identifier records \
            global_replication_group_id global_cluster_identifier global_cluster_members.db_cluster_arn";
        let mut by_value: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for resource in resources {
            for value in resource
                .texts(NAMES)
                .chain(resource.texts(REFERENCES))
                .chain([resource.address.as_str()])
            {
                by_value
                    .entry((resource.kind.as_str(), value.trim_end_matches('.')))
                    .or_default()
                    .push(resource);
            }
        }
        let instances = AttachedResources::new(resources, "aws_rds_cluster_instance", "cluster_identifier");
        Self {
            instances,
            by_value,
            writers: global_writers(resources),
        }
    }

    fn find(&self, kind: &'a str, value: Option<&'a str>) -> Vec<&'a ShownResource> {
        value
            .and_then(|value| self.by_value.get(&(kind, value)))
            .cloned()
            .unwrap_or_default()
    }

    fn cluster_instances(&self, store: &'a ShownResource) -> Vec<&'a ShownResource> {
        self.instances
            .of(store)
            .filter(|_| store.kind == "aws_rds_cluster")
            .unwrap_or_default()
    }

    /// The store that this one follows, if a state has it.
    pub(crate) fn source(&self, store: &'a ShownResource) -> Option<&'a ShownResource> {
        let reference = |path: &'static str| store.get(path).and_then(ShownAttribute::reference);
        let global = self.find(
            "aws_elasticache_global_replication_group",
            reference("global_replication_group_id"),
        );
        let is_secondary = store.get("source_region").is_some();
        let name = (store.text("arn").and_then(|arn| self.writers.get(arn).copied()))
            .or_else(|| reference("replicate_source_db"))
            .or_else(|| reference("replication_source_identifier"))
            .or_else(|| reference("master_instance_name")?.rsplit(':').next())
            .or_else(|| global.first()?.text("primary_replication_group_id"))
            .or_else(|| reference("global_cluster_identifier").filter(|_| is_secondary));
        // A name is unique only in its region. The primary's state has the global resource.
        let home = global.first().map_or(store.span.file, |global| global.span.file);
        let rank = |it: &&ShownResource| {
            (
                it.texts("replicate_source_db source_region").next().is_some(),
                it.span.file != home,
            )
        };
        self.find(&store.kind, name)
            .into_iter()
            .min_by_key(rank)
            .filter(|source| source.span != store.span)
    }

    /// The known zones of the members, the primary's first.
    pub(crate) fn member_zones(&self, store: &'a ShownResource) -> Vec<&'a str> {
        let mut instances = self.cluster_instances(store);
        instances.sort_by_key(|instance| instance.text("writer") != Some("true"));
        let of_instances = instances
            .into_iter()
            .map_while(|instance| instance.text("availability_zone"));
        let mut zones: Vec<&str> = of_instances
            .chain(store.texts(ZONES))
            .chain(store.texts("nodes.zone"))
            .collect();
        if zones.is_empty() {
            zones.extend(store.texts("location_id alternative_location_id"));
        }
        let current = store.text("current_location_id");
        zones.sort_by_key(|zone| Some(*zone) != current);
        if zones.is_empty() {
            Vec::from_iter(current)
        } else {
            zones
        }
    }

    /// The names and IP addresses that lead to a store, also through a proxy or a record of Route 53.
    pub(crate) fn hosts(&self, store: &'a ShownResource) -> BTreeSet<&'a str> {
        let name = store.texts("identifier cluster_identifier").next();
        let targets = self.find("aws_db_proxy_target", name).into_iter();
        let related = (targets.flat_map(|target| self.find("aws_db_proxy", target.text("db_proxy_name"))))
            .chain(self.find("aws_rds_cluster_endpoint", name))
            .chain(self.find("aws_rds_global_cluster", store.text("arn")))
            .chain(self.cluster_instances(store));
        let addresses = related
            .chain([store])
            .flat_map(|it| it.texts(ADDRESSES))
            .flat_map(|list| list.split(','));
        let own: Vec<&str> = addresses
            .map(|it| UrlParts::split(it).host_and_port().0.trim_end_matches('.'))
            .collect();
        let records = own.iter().flat_map(|host| self.find("aws_route53_record", Some(*host)));
        let aliases = records.filter_map(|record| record.texts("fqdn name").next());
        aliases
            .chain(own.iter().copied())
            .chain(store.text("connection_name"))
            .collect()
    }

    /// The resources that copy the backups of an RDS instance to other regions.
    pub(crate) fn backup_copies(&self, store: &'a ShownResource) -> Vec<&'a ShownResource> {
        self.find("aws_db_instance_automated_backups_replication", store.text("arn"))
    }
}
