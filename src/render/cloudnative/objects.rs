//! The file of a cluster in a region: the Cluster, and the pool, load balancers, monitor and policies around it.

use std::collections::BTreeMap;

use serde::Serialize;
use serde_json::Value;

use super::{CnpgSite, archive, cluster, monitors, source};
use crate::blueprint::cloudnative::{self, CLUSTER_LABEL, POOL_LABEL, ROLE_LABEL};
use crate::blueprint::raw;
use crate::blueprint::raw::cluster_spec::KeptGroup;
use crate::blueprint::units::Duration;
use crate::path;
use crate::plan::Kind;
use crate::render::kubernetes::common::{self, ObjectLabels};
use crate::render::kubernetes::fence::{FenceObjects, GuardedDatabase, GuardedPool};
use crate::render::kubernetes::{flows, stores};
use crate::render::open_files;
use crate::render::patroni::versions::prepared_statements;
use crate::render::{ArtifactKind, Jobs};

#[derive(Serialize)]
struct CnpgObjectsContext {
    name: String,
    namespace: String,
    labels: ObjectLabels,
    page: String,
    member: cluster::CnpgMemberSpec,
    cluster: cluster::CnpgClusterSpec,
    archive: Option<archive::Archive>,
    pool: Option<CnpgPooler>,
    fence: Option<FenceObjects>,
    endpoints: Vec<CnpgEndpoint>,
    monitor: Option<monitors::CnpgMonitor>,
    /// The ConfigMap with the metric queries that the operator lacks.
    queries: Option<monitors::Queries>,
    policies: Vec<CnpgNetworkPolicy>,
    source_policies: Vec<source::SourcePolicy>,
}

#[derive(Serialize)]
struct CnpgPooler {
    name: String,
    labels: ObjectLabels,
    inherited: ObjectLabels,
    selector: ObjectLabels,
    replicas: u32,
    image: String,
    /// Empty if the operator's own command will do.
    command: Vec<String>,
    resources: Value,
    mode: raw::PoolMode,
    size: String,
    clients: String,
    prepared: Option<String>,
    encrypted: bool,
    traffic_distribution: Option<&'static str>,
    tolerations: Value,
    spread: Vec<Value>,
}

#[derive(Serialize)]
struct CnpgEndpoint {
    name: String,
    labels: ObjectLabels,
    annotations: BTreeMap<String, String>,
    selector: ObjectLabels,
}

#[derive(Serialize)]
struct CnpgNetworkPolicy {
    name: String,
    labels: ObjectLabels,
    selector: ObjectLabels,
    ingress: Vec<Value>,
    egress: Vec<Value>,
}

pub(super) fn render_file(site: &CnpgSite<'_>, jobs: &mut Jobs<'_>) {
    let blueprint = site.blueprint;
    let cluster = site.cluster;
    let labels = site.labels(common::DATABASE);
    let mut policies = Vec::new();
    if !site.merged.keeps(KeptGroup::Network) {
        policies.push(network_policy(site, Kind::Member));
    }
    policies.extend(cluster.has_pool().then(|| network_policy(site, Kind::Pool)));
    let guarded = guarded_database(site);
    let context = CnpgObjectsContext {
        name: cluster.object(),
        namespace: blueprint.namespace.clone(),
        page: cluster.operator_page(&site.region.name),
        member: cluster::serving_member(site),
        cluster: cluster::build_spec(site),
        archive: archive::build_context(site, jobs),
        pool: cluster.has_pool().then(|| build_pooler(site)),
        fence: cluster.has_pool().then(|| guarded.build_fence(jobs)).flatten(),
        endpoints: build_endpoints(site),
        monitor: monitors::build_monitor(site),
        queries: monitors::build_queries(site),
        policies,
        source_policies: source::build_policies(site),
        labels,
    };
    let path = format!("{}/kubernetes/{}.yaml", site.region.name, cluster.file_stem());
    jobs.push(
        site.file(path, ArtifactKind::Kubernetes, "cloudnative-pg/objects.yaml.tera"),
        &context,
    );
    for endpoint in &context.endpoints {
        stores::restrict_balancer(blueprint, site.region, &endpoint.name, jobs);
    }
    source::annotate_cluster(site, jobs);
    super::patches::patch_cluster(site, jobs);
    guarded.render_own_pods(site.plan, super::verify::USER, site.priority_class(), jobs);
}

fn guarded_database<'a>(site: &CnpgSite<'a>) -> GuardedDatabase<'a> {
    GuardedDatabase {
        blueprint: site.blueprint,
        cluster: site.cluster,
        region: site.region,
        pool: site.cluster.has_pool().then_some(GuardedPool {
            writer: &site.region.name,
            // The operator adds this volume to the pods.
            socket: ("scratch-data", "/run"),
            port: cloudnative::PORT,
        }),
    }
}

fn build_pooler(site: &CnpgSite<'_>) -> CnpgPooler {
    let spec = &site.cluster.spec;
    let selector = site.cluster.operator_selector(true);
    let mut command = open_files::raise_limit_for(&spec.pool);
    if !command.is_empty() {
        command.extend(open_files::POOLER_COMMAND.map(str::to_owned));
    }
    CnpgPooler {
        command,
        name: site.cluster.pool_object(),
        labels: site.labels(common::POOL),
        inherited: site.inherited_labels(),
        replicas: spec.pool.replicas,
        image: site.blueprint.image_in(site.region, cloudnative::pool_image(spec)),
        resources: stores::resource_requirements(&spec.pool.resources),
        mode: spec.pool.mode(),
        size: spec.pool.size().to_string(),
        clients: spec.pool.clients.to_string(),
        prepared: prepared_statements(site.cluster).map(|count| count.to_string()),
        encrypted: spec.tls().is_some(),
        traffic_distribution: common::pool_distribution(site.blueprint, site.region, site.cluster),
        tolerations: common::node_loss_tolerations(Duration::from_secs(30)),
        spread: common::proxy_spread(site.blueprint, site.region, &selector),
        selector,
    }
}

/// The load balancers through which other regions reach the primary and the pool.
fn build_endpoints(site: &CnpgSite<'_>) -> Vec<CnpgEndpoint> {
    let cluster = site.cluster;
    let region = site.region;
    let endpoint = |name, part, address: String, selector: &[(&str, String)]| CnpgEndpoint {
        name,
        labels: site.labels(part),
        annotations: stores::balancer_annotations(region, &address),
        selector: selector
            .iter()
            .map(|(key, value)| ((*key).to_owned(), value.clone()))
            .collect(),
    };
    let primary = cluster.endpoint(&region.name).map(|address| {
        let selector = [(CLUSTER_LABEL, cluster.object()), (ROLE_LABEL, "primary".to_owned())];
        endpoint(cluster.endpoint_object(), common::DATABASE, address, &selector)
    });
    let pool = cluster.pool_endpoint(&region.name).map(|address| {
        let selector = [(POOL_LABEL, cluster.pool_object())];
        endpoint(cluster.pool_endpoint_object(), common::POOL, address, &selector)
    });
    primary.into_iter().chain(pool).collect()
}

fn network_policy(site: &CnpgSite<'_>, kind: Kind) -> CnpgNetworkPolicy {
    let cluster = site.cluster;
    let is_pool = kind == Kind::Pool;
    let traffic = site.plan.traffic_of(&path!["postgres", &cluster.name], kind);
    CnpgNetworkPolicy {
        name: if is_pool {
            cluster.pool_object()
        } else {
            // A service's policy, or one of the user's, may have the name of an existing Cluster.
            cluster.file_stem()
        },
        labels: site.labels(if is_pool { common::POOL } else { common::DATABASE }),
        selector: cluster.operator_selector(is_pool),
        ingress: flows::ingress_rules(site.blueprint, &traffic.inbound),
        egress: flows::operator_egress(site.blueprint, site.region, &traffic.outbound),
    }
}
