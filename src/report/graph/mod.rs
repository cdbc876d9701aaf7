//! A diagram of a system: its regions, services, stores, backups and dependencies, and the routes of its clients.
//!
//! Each item appears once, with a line per region. A diagram per region would repeat every arrow.

mod backups;
mod clients;
mod declared;
mod layout;
mod svg;
mod text;

use std::collections::{BTreeMap, BTreeSet};

use crate::assess::members::count_replicas;
use crate::blueprint::vendor::ManagedStore;
use crate::blueprint::{Blueprint, ItemRef, PostgresRole, Region, Service, google, names, raw};
use crate::plan::calls;

const BACKUP_COLOR: &str = "#a16207";
const ROUTES_TITLE: &str = "Where DNS sends clients";

/// The formats of a picture.
#[derive(Debug, Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
#[non_exhaustive]
pub enum Format {
    /// For Markdown on GitHub and GitLab.
    Mermaid,
    /// An image that needs no other program.
    Svg,
    /// For Graphviz.
    Dot,
}

/// Draws a blueprint.
pub(crate) fn draw(blueprint: &Blueprint, format: Format) -> String {
    let graph = SystemDiagram::from_blueprint(blueprint);
    match format {
        Format::Mermaid => text::render_mermaid(&graph),
        Format::Dot => text::render_dot(&graph),
        Format::Svg => svg::render_svg(&graph),
    }
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum GraphNodeRole {
    Region,
    Entry,
    Service,
    Job,
    Store,
    External,
    Backup,
}

impl GraphNodeRole {
    /// The class name, fill colour and border colour.
    const fn style(self) -> (&'static str, &'static str, &'static str) {
        match self {
            Self::Region => ("region", "#f3f4f6", "#6b7280"),
            Self::Entry => ("entry", "#ede9fe", "#6d28d9"),
            Self::Service => ("service", "#dbeafe", "#1d4ed8"),
            Self::Job => ("job", "#cffafe", "#0e7490"),
            Self::Store => ("store", "#dcfce7", "#15803d"),
            Self::External => ("external", "#ffedd5", "#c2410c"),
            Self::Backup => ("backup", "#fef9c3", BACKUP_COLOR),
        }
    }
}

struct DiagramNode {
    role: GraphNodeRole,
    title: String,
    lines: Vec<String>,
}

struct DiagramEdge {
    from: usize,
    to: usize,
    kind: ArrowKind,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum ArrowKind {
    Need,
    /// The caller can work without it.
    SoftNeed,
    Backup,
}

struct SystemDiagram {
    title: String,
    regions: Vec<DiagramNode>,
    nodes: Vec<DiagramNode>,
    edges: Vec<DiagramEdge>,
    routes: Vec<clients::ClientRoute>,
    /// The places of the nodes, by reference.
    indexes: BTreeMap<String, usize>,
}

/// A value of the language, as it is written.
fn serialized_name(value: &impl serde::Serialize) -> String {
    serde_json::to_value(value)
        .ok()
        .and_then(|value| value.as_str().map(str::to_owned))
        .unwrap_or_default()
}

fn pluralize(number: usize, thing: &str) -> String {
    format!("{number} {thing}{}", if number == 1 { "" } else { "s" })
}

impl SystemDiagram {
    fn from_blueprint(blueprint: &Blueprint) -> Self {
        let spec = &blueprint.spec;
        let region = |name: &String, own: &raw::Region| {
            let zones = (!own.zones.is_empty()).then(|| format!(", {}", pluralize(own.zones.len(), "zone")));
            let is_left_out = blueprint
                .region(name)
                .is_some_and(|region| region.traffic_percent() == 0);
            let mut lines = vec![serialized_name(&own.role) + &zones.unwrap_or_default()];
            lines.extend(is_left_out.then(|| "gets no clients".to_owned()));
            DiagramNode {
                role: GraphNodeRole::Region,
                title: name.clone(),
                lines,
            }
        };
        let running = blueprint.regions.iter().map(|item| region(&item.name, &item.spec));
        let regions = running
            .chain(spec.reserve_regions.iter().map(|(name, own)| region(name, own)))
            .collect();
        let title = blueprint
            .environment
            .as_ref()
            .map_or_else(|| blueprint.name.clone(), |item| format!("{} ({item})", blueprint.name));
        let mut graph = Self {
            title,
            regions,
            nodes: Vec::new(),
            edges: Vec::new(),
            routes: clients::client_routes(blueprint),
            indexes: BTreeMap::new(),
        };
        for host in blueprint
            .services
            .iter()
            .filter_map(|service| service.host.as_ref())
            .collect::<BTreeSet<_>>()
        {
            graph.add_node(host.clone(), GraphNodeRole::Entry, host, Vec::new());
        }
        let has_own_box = |service: &&Service| blueprint.store_of_service(&service.name).is_none();
        for service in blueprint.services.iter().chain(&blueprint.jobs).filter(has_own_box) {
            let role = if service.spec.is_job() {
                GraphNodeRole::Job
            } else {
                GraphNodeRole::Service
            };
            graph.add_node(
                ItemRef::Service(&service.name).to_string(),
                role,
                &service.name,
                [
                    service_lines(blueprint, service),
                    declared::pod_lines(blueprint, service),
                ]
                .concat(),
            );
        }
        graph.add_stores(blueprint);
        graph.add_declared_stores(blueprint);
        for service in blueprint.services.iter().chain(&blueprint.jobs) {
            let own = ItemRef::Service(&service.name).to_string();
            service
                .host
                .iter()
                .for_each(|host| graph.add_edge(host, &own, ArrowKind::Need));
            for need in calls::needs_with_fallbacks(service) {
                let is_fallback = service.needs.iter().all(|item| item.reference != need.reference);
                let is_soft = is_fallback || blueprint.is_optional(&need) || !need.spec.is_hard();
                graph.add_edge(
                    &own,
                    &need.reference,
                    if is_soft { ArrowKind::SoftNeed } else { ArrowKind::Need },
                );
            }
        }
        graph.add_backups(blueprint);
        // The services of one store share a box.
        let mut drawn = BTreeSet::new();
        graph.edges.retain(|edge| drawn.insert((edge.from, edge.to, edge.kind)));
        graph
    }

    fn add_node(&mut self, reference: String, role: GraphNodeRole, title: &str, lines: Vec<String>) {
        self.indexes.insert(reference, self.nodes.len());
        self.nodes.push(DiagramNode {
            role,
            title: title.to_owned(),
            lines,
        });
    }

    fn add_edge(&mut self, from: &str, to: &str, kind: ArrowKind) {
        if let Some((&from, &to)) = self
            .indexes
            .get(from)
            .zip(self.indexes.get(to))
            .filter(|(from, to)| from != to)
        {
            self.edges.push(DiagramEdge { from, to, kind });
        }
    }

    fn add_stores(&mut self, blueprint: &Blueprint) {
        let spec = &blueprint.spec;
        let mut add = |section: &str, name: &str, role: GraphNodeRole, kind: String, places: Vec<String>| {
            let reference = format!("{section}.{name}");
            self.add_node(
                reference.clone(),
                role,
                &reference,
                std::iter::once(kind).chain(places).collect(),
            );
        };
        for cluster in &blueprint.postgres {
            let role = |region: &Region| {
                Some(match cluster.role(region)? {
                    PostgresRole::Primary => "primary".to_owned(),
                    PostgresRole::Standby => "standby".to_owned(),
                    PostgresRole::Subscriber => "subscriber".to_owned(),
                })
            };
            add(
                "postgres",
                &cluster.name,
                GraphNodeRole::Store,
                serialized_name(&cluster.spec.manager),
                region_lines(blueprint, role),
            );
        }
        for store in &blueprint.redis {
            let managed = ManagedStore::find_redis(spec, &store.name);
            let kind = if managed.is_some() {
                serialized_name(&store.spec.platform)
            } else {
                serialized_name(&store.spec.topology())
            };
            let role = |region: &Region| match managed.filter(ManagedStore::is_replicated) {
                Some(own) => own
                    .in_region(region)
                    .then(|| if own.writes_in(region) { "primary" } else { "replica" }.to_owned()),
                None => store.in_region(region).then(|| "its own data".to_owned()),
            };
            add(
                "redis",
                &store.name,
                GraphNodeRole::Store,
                kind,
                region_lines(blueprint, role),
            );
        }
        for (name, bucket) in &spec.storage {
            let replica = bucket.replicate_to.iter().map(|to| format!("{to}: replica"));
            let places = std::iter::once(format!("{}: bucket", bucket.home_region(blueprint)))
                .chain(replica)
                .collect();
            add(
                "storage",
                name.as_str(),
                GraphNodeRole::Store,
                serialized_name(&bucket.kind),
                places,
            );
        }
        for (name, broker) in &spec.brokers {
            let role = |region: &Region| {
                let is_mirror = broker.mirror.is_some() && !region.is_primary();
                broker
                    .endpoints
                    .contains_key(&region.name)
                    .then(|| if is_mirror { "mirror" } else { "broker" }.to_owned())
            };
            add(
                "brokers",
                name.as_str(),
                GraphNodeRole::Store,
                serialized_name(&broker.kind),
                region_lines(blueprint, role),
            );
        }
        for (name, external) in &spec.external {
            add(
                "external",
                name.as_str(),
                GraphNodeRole::External,
                names::host_and_port(external.url.as_str()).0.to_owned(),
                Vec::from_iter(blueprint.external_region(name.as_str()).map(str::to_owned)),
            );
        }
    }
}

/// A line for each region that has something to say.
fn region_lines(blueprint: &Blueprint, describe: impl Fn(&Region) -> Option<String>) -> Vec<String> {
    let line = |region: &Region| Some(format!("{}: {}", region.name, describe(region)?));
    blueprint.regions.iter().filter_map(line).collect()
}

fn service_lines(blueprint: &Blueprint, service: &Service) -> Vec<String> {
    let spec = &service.spec;
    let home = format!("in {}", blueprint.primary().name);
    if let Some(schedule) = &spec.schedule {
        return vec![format!("job at {schedule}"), home];
    }
    if let Some(job) = &spec.job {
        let waiting: Vec<&str> = job.before.iter().map(|item| item.parts().1).collect();
        return vec![
            if waiting.is_empty() {
                "job of each release".to_owned()
            } else {
                format!("job before {}", waiting.join(", "))
            },
            home,
        ];
    }
    if !service.on_kubernetes() {
        let runs = |region: &Region| {
            let is_deployed =
                blueprint.spec.creates_cloud_run(spec) && google::is_deployed_in(&blueprint.spec, service, region);
            is_deployed.then(|| {
                if google::serves_in(&blueprint.spec, service, region) {
                    "serves"
                } else {
                    "standby"
                }
                .to_owned()
            })
        };
        return [vec![serialized_name(&spec.platform)], region_lines(blueprint, runs)].concat();
    }
    let pods = |region: &Region| match service.replicas(region) {
        _ if count_replicas(service).is_none() => Some("unknown number of pods".to_owned()),
        (min, max) if service.autoscaled(region) => Some(format!("{min} to {max} pods")),
        (min, _) => Some(pluralize(min as usize, "pod")),
    };
    spec.has_no_port()
        .then(|| "worker".to_owned())
        .into_iter()
        .chain(region_lines(blueprint, pods))
        .collect()
}
