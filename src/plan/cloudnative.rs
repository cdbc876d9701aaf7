//! A PostgreSQL cluster under the CloudNativePG operator: its components, their traffic, and what people provide for
//! it.

use super::builder::PlanBuilder;
use super::component::{Component, Kind, Peer, Traffic};
use super::egress::{to_api_server, to_pushgateway, to_stores, to_url};
use super::traffic::{PostgresTraffic, build_traffic, flow};
use super::versions::OutsideProgram;
use super::{platform, pods};
use crate::blueprint::cloudnative::{METRICS_PORT, PORT, STATUS_PORT};
use crate::blueprint::raw::cluster_spec::KeptGroup;
use crate::blueprint::service::DEFAULT_TOLERATION;
use crate::blueprint::{Blueprint, Postgres, names};
use crate::document::Path;
use crate::path;

/// Adds members, pool, the load balancers for other regions, and the scheduled backup.
pub(super) fn add_postgres(plan: &mut PlanBuilder<'_>, cluster: &Postgres) {
    let at = path!["postgres", &cluster.name];
    let spec = &cluster.spec;
    let region = plan.region;
    let secrets = plan.secrets_of(&at);
    let source = plan.entry_points(&at.to_string(), Kind::Balancer, &cluster.primary_region);
    let stores = plan.backup_stores(spec.backup.iter().flat_map(|backup| &backup.to));
    let flows = PostgresTraffic {
        blueprint: plan.blueprint,
        region,
        cluster,
    };

    let set = plan.pod_component(Kind::Member, &cluster.object(), &at, cluster.member_count(region));
    let mut set = Component {
        ports: vec![PORT, STATUS_PORT, METRICS_PORT],
        traffic: member_traffic(&flows),
        needs: stores.clone(),
        ..set
    };
    for number in 1..=cluster.member_count(region) {
        let claim = plan.component(
            Kind::Volume,
            &format!("{}-{number}", cluster.object()),
            &at.key("storage"),
        );
        set.needs.push(plan.add(Component {
            zones: set.zones.clone(),
            maker: super::Maker::Controller,
            ..claim
        }));
    }
    let members = [plan.add_after(set, &[&secrets, &source])];
    plan.register_entry(&at, Kind::Member, &members);
    let mut ways = Vec::new();
    if let Some(address) = cluster.endpoint(&region.name) {
        let name = cluster.endpoint_object();
        ways.extend(pods::add_balancer(
            plan,
            cluster,
            ("endpoints", &name),
            &address,
            &members,
        ));
    }
    if cluster.has_pool() {
        let pods = plan.pod_component(
            Kind::Pool,
            &cluster.pool_object(),
            &at.key("pool"),
            spec.pool.replicas as usize,
        );
        let ports = [PORT, names::PORT_PGBOUNCER_EXPORTER]
            .into_iter()
            .chain(flows.fence_port())
            .collect();
        let pods = Component {
            ports,
            traffic: pool_traffic(&flows),
            ..pods
        };
        let pool = [plan.add_after(pods, &[&members])];
        plan.register_entry(&at, Kind::Pool, &pool);
        if let Some(address) = cluster.pool_endpoint(&region.name) {
            let name = cluster.pool_endpoint_object();
            ways.extend(pods::add_balancer(
                plan,
                cluster,
                ("poolEndpoints", &name),
                &address,
                &pool,
            ));
        }
    }
    plan.register_entry(&at, Kind::Balancer, &ways);
    pods::add_fence_pods(plan, &flows, &secrets);
    if spec.backup.is_some() {
        // The backup has no pods of its own: a member's sidecar takes it.
        let backup = plan.component(Kind::Job, &cluster.object(), &at.key("backup"));
        plan.add_after(backup, &[&members, &stores]);
    }
    if cluster.verify_schedule().is_some() {
        let name = plan.blueprint.test_restore_name(&cluster.name);
        let job = plan.pod_component(Kind::Job, &name, &at.key("backup").key("verify"), 0);
        let traffic = test_restore_job(plan.blueprint, cluster);
        plan.add_after(Component { traffic, ..job }, &[&secrets, &members, &stores]);
    }
}

fn member_traffic(flows: &PostgresTraffic<'_>) -> Traffic {
    let blueprint = flows.blueprint;
    let cluster = flows.cluster;
    let peers = flow(flows.part_peer(Kind::Member), &[PORT, STATUS_PORT]);
    let mut inbound = vec![peers.clone()];
    inbound.extend(flows.client_flows(&[PORT]));
    inbound.push(flows.scrape_flow(&[METRICS_PORT]));
    inbound.extend(
        cluster
            .verify_schedule()
            .map(|_| flow(flows.part_peer(Kind::Job), &[PORT])),
    );
    // A demoted primary follows another region at once, so the way there is always open.
    let others = blueprint
        .regions
        .iter()
        .filter(|region| region.name != flows.region.name);
    let others: Vec<String> = others.filter_map(|region| cluster.endpoint(&region.name)).collect();
    let mut outbound = vec![
        peers,
        flow((!others.is_empty()).then_some(Peer::Hosts(others)), &[PORT]),
    ];
    outbound.extend((flows.is_probed() && cluster.has_pool()).then(|| flow(flows.part_peer(Kind::Pool), &[PORT])));
    let old = blueprint.followed_cluster(cluster, flows.region);
    outbound.extend(old.map(|old| {
        flow(
            [Peer::Store(Kind::front_of(old), old.object())],
            &[old.spec.ports.postgres],
        )
    }));
    let base = base_traffic(blueprint, cluster);
    build_traffic([base.inbound, inbound].concat(), [base.outbound, outbound].concat())
}

/// The traffic of any member, even without clients: the operator, the Kubernetes API and the archive.
pub(crate) fn base_traffic(blueprint: &Blueprint, cluster: &Postgres) -> Traffic {
    let operator = flow(
        [Peer::Namespace(Some(blueprint.operator_namespace().to_owned()))],
        &[PORT, STATUS_PORT],
    );
    let mut outbound = vec![to_api_server()];
    outbound.extend(
        cluster
            .spec
            .backup
            .iter()
            .flat_map(|backup| to_stores(blueprint, &backup.to)),
    );
    let object_store = &blueprint.merged_cluster(cluster).block.object_store;
    let endpoint = object_store.spec.at("configuration.endpointURL").as_str();
    let written = endpoint
        .map(|url| to_url(blueprint, url))
        .filter(|flow| !outbound.contains(flow));
    outbound.extend(written);
    build_traffic(vec![operator], outbound)
}

fn pool_traffic(flows: &PostgresTraffic<'_>) -> Traffic {
    let regions = flows.cluster.pool_endpoint(&flows.region.name).map(|_| Peer::Private);
    let inbound = vec![
        flow(flows.caller_peers(true), &[PORT]),
        flow(regions, &[PORT]),
        flows.pool_scrape_flow(),
    ];
    let mut outbound = vec![flow(flows.part_peer(Kind::Member), &[PORT]), to_api_server()];
    outbound.extend(flows.to_witnesses());
    build_traffic(inbound, outbound)
}

/// The job of a test restore commits once on the primary, creates the copy through the API, reads it and reports.
pub(crate) fn test_restore_job(blueprint: &Blueprint, cluster: &Postgres) -> Traffic {
    let servers = [cluster.object(), cluster.verified_object()].map(|object| Peer::Store(Kind::Member, object));
    let mut outbound = vec![flow(servers, &[PORT]), to_api_server()];
    outbound.extend(to_pushgateway(blueprint));
    build_traffic(Vec::new(), outbound)
}

/// The job is the only client of the copy.
pub(crate) fn test_restore_copy(blueprint: &Blueprint, cluster: &Postgres) -> Traffic {
    let mut traffic = base_traffic(blueprint, cluster);
    traffic
        .inbound
        .push(flow([Peer::Store(Kind::Job, cluster.object())], &[PORT]));
    traffic
}

fn cnpg_regions(blueprint: &Blueprint, picks: impl Fn(&Postgres) -> bool) -> Vec<String> {
    let all = blueprint
        .regions
        .iter()
        .filter(|region| blueprint.cnpg_clusters_in(region).any(&picks));
    all.map(|region| region.name.clone()).collect()
}

/// No failover starts while the operator is bound to a lost node (F-CN-125).
fn toleration_requirement(blueprint: &Blueprint) -> String {
    const TAINTS: &str = "node.kubernetes.io/not-ready and node.kubernetes.io/unreachable";
    let toleration = blueprint.operator_toleration();
    if toleration == DEFAULT_TOLERATION {
        format!(
            "If its node is lost too, a failover waits {toleration:#} for it, as the recovery times assume. To shorten \
             that wait, give it tolerationSeconds: 10 for {TAINTS}, and set platform.cloudnativePg.toleration: 10s."
        )
    } else {
        format!(
            "No failover happens while the operator is down. Give it tolerationSeconds: {} for {TAINTS}, as the \
             recovery times assume.",
            toleration.secs()
        )
    }
}

/// The operator and its plugin, each with the field that asks for it and the regions that need it.
pub(super) fn operator_prerequisites(blueprint: &Blueprint) -> Vec<(Path, Vec<String>, String)> {
    let mut namespace = blueprint.operator_namespace().to_owned();
    if blueprint
        .cnpg_clusters()
        .any(|cluster| blueprint.lacks_operator_namespace(cluster))
    {
        namespace.push_str(" (set platform.cloudnativePg.namespace if it runs elsewhere)");
    }
    let operator = blueprint.cnpg_clusters().next().map(|cluster| {
        let versions = OutsideProgram::CloudnativePg.versions().requirement();
        let text = format!(
            "The CloudNativePG operator ({versions}) in the namespace {namespace}. {}",
            toleration_requirement(blueprint)
        );
        (
            path!["postgres", &cluster.name, "manager"],
            cnpg_regions(blueprint, |_| true),
            text,
        )
    });
    let archives = |cluster: &Postgres| cluster.spec.backup.is_some();
    let plugin = blueprint
        .cnpg_clusters()
        .find(|cluster| archives(cluster))
        .map(|cluster| {
            let versions = OutsideProgram::BarmanPlugin.versions().requirement();
            // See F-CN-125.
            let text = format!(
                "The Barman Cloud plugin ({versions}) in the namespace {namespace}, and cert-manager for its \
                 certificates. No failover happens while its pod is down, so give it the tolerations of the operator."
            );
            (
                path!["postgres", &cluster.name, "backup"],
                cnpg_regions(blueprint, archives),
                text,
            )
        });
    operator.into_iter().chain(plugin).collect()
}

/// What the user must provide because the `kubernetes` block replaces a part that hagen would render.
pub(super) fn block_prerequisites(blueprint: &Blueprint, cluster: &Postgres) -> Vec<String> {
    let merged = blueprint.merged_cluster(cluster);
    let object = cluster.object();
    let is_monitored = blueprint.spec.prometheus().is_some();
    let mut all = Vec::new();
    if platform::has_operator(blueprint) && merged.has_operator_monitor() {
        all.push(format!(
            "A Prometheus that selects the PodMonitor {object}. CloudNativePG creates it without the labels and the \
             interval of the blueprint. Remove enablePodMonitor to get hagen's PodMonitor instead."
        ));
    } else if platform::has_operator(blueprint) && merged.is_existing() {
        all.push(format!(
            "If a PodMonitor of yours scrapes the Cluster {object}, delete it after the first apply. hagen's alerts \
             count each instance once, but your own queries would see every series twice."
        ));
    }
    if is_monitored && merged.block.spec.at("monitoring.disableDefaultQueries") == true {
        all.push(format!(
            "Remove disableDefaultQueries from the Cluster {object}, or provide the operator's queries backends, \
             pg_database, pg_replication, pg_replication_slots, pg_settings, pg_stat_archiver and pg_stat_replication \
             yourself. Otherwise PostgresLeaderMissing always fires, and no alert reports a failing archive."
        ));
    }

    let clients = [
        is_monitored.then_some("Prometheus on port 9187"),
        cluster.has_pool().then_some("hagen's pool on port 5432"),
        cluster
            .verify_schedule()
            .map(|_| "the job of the test restore on port 5432"),
        cluster
            .spec
            .cross_region
            .as_ref()
            .map(|_| "traffic from and to the other regions on port 5432"),
    ];
    let clients: Vec<_> = clients.into_iter().flatten().collect();
    if merged.keeps(KeptGroup::Network) && !clients.is_empty() {
        all.push(format!(
            "If your own NetworkPolicies select the Cluster {object}, they must allow {}.",
            clients.join(", and ")
        ));
    }

    if merged.is_existing() && cluster.spec.cross_region.is_some() {
        all.push(format!(
            "In every region of the Cluster {object}, the objects that its kubernetes block names, such as an image \
             catalog, Secrets and ObjectStores, and the Poolers of yours that its clients use. Every region must \
             reach the same object store."
        ));
    }

    let has_identity = merged
        .block
        .spec
        .at("serviceAccountTemplate.metadata.annotations")
        .is_object();
    if has_identity && cluster.spec.backup.is_some() {
        all.push(format!(
            "If the ServiceAccount {object} reaches the backups through a cloud identity, that identity must also \
             trust the ServiceAccount {} of a restored copy.",
            cluster.restored_object()
        ));
    }
    all
}

/// The server certificates that people provide.
pub(super) fn certificate_prerequisites(blueprint: &Blueprint) -> Vec<(Path, Vec<String>, String)> {
    let prerequisite = |cluster: &Postgres| {
        let secret = cluster.spec.tls()?.secret.as_ref()?;
        let mut hosts = vec![cluster.writer_service()];
        hosts.extend(cluster.has_pool().then(|| cluster.pool_object()));
        for region in &blueprint.regions {
            hosts.extend(
                cluster
                    .endpoint(&region.name)
                    .into_iter()
                    .chain(cluster.pool_endpoint(&region.name)),
            );
        }
        let text = format!(
            "In the Secret {secret} (type kubernetes.io/tls, with ca.crt) a server certificate from the same \
             authority in all regions, with the names {}. Label the Secret cnpg.io/reload, so that the instances \
             load a renewed certificate.",
            hosts.join(", ")
        );
        Some((
            path!["postgres", &cluster.name, "tls", "secret"],
            cnpg_regions(blueprint, |other| other.name == cluster.name),
            text,
        ))
    };
    blueprint.cnpg_clusters().filter_map(prerequisite).collect()
}
