//! A request depends on a single instance, or on a single zone.
//!
//! # What it finds
//! The rule checks everything on the request path: public services, the services that they call, and their datastores.
//! It includes datastores that no service needs, because their clients are elsewhere. It skips managed services,
//! `external` and services that no request reaches. In the primary region it reports:
//!
//! - a service with one pod, or with no topology spread constraint over zones;
//! - a PostgreSQL cluster, connection pooler or router with one instance, or with all hosts in one zone;
//! - a Redis without replicas, unless it is only a cache or a message channel;
//! - the region itself, if it has one zone and does not declare `singleSite: true`.
//!
//! In files: a Deployment or StatefulSet has a minimum of one pod (by `replicas` or its autoscaler) and is the only
//! backend of an Ingress, Gateway API route, VirtualService or LoadBalancer Service. If a route's Service is not in the
//! files, the rule uses the workload with the same name and namespace. It also reports a standalone database connection
//! pool with one pod, recognised by its image.
//!
//! Routes split across several Services are exempt. So are workloads that store data on a volume, because a second pod
//! would not have the same data. Admin consoles, recognised by their images (Kibana, pgAdmin), are exempt.
//!
//! For a workload with neither probes nor resources, the finding is an info: add those first (K8103, K8104).
//!
//! The Services that such a workload names in its environment are on the path too.
//!
//! An autoscaler with a minimum of zero is reported as well, and so is a missing topology spread constraint over zones
//! if another workload of the namespace has one. A single pod with a `ReadWriteMany` volume is not exempt.
//!
//! A workload whose number of pods a Kustomize patch sets is checked with `--build`.
//!
//! With `--since`, the only pod of an application that the change adds is an info, unless you set a level for this rule.
//!
//! # Why it matters
//! A single instance is down whenever its node, zone or process is down. Every rollout and node drain causes an outage.
//!
//! # Example
//! ```yaml
//! postgres:
//!   main:
//!     pool: {replicas: 1}   # every query of every service goes through it
//! ```
//!
//! # Fix
//! Run at least two instances in two zones. Use three zones if a quorum must survive. If the system runs at one site by
//! design, set `singleSite: true` in its region. A datastore needs replication and automatic failover: more pods of a
//! plain Redis or PostgreSQL would each have data of their own.
//!
//! # Source
//! R-K8-24 (walk over the single points of failure).

use std::collections::{BTreeMap, BTreeSet};

use super::needs::find_calls;
use super::services::Pods;
use super::traffic::TrafficIndex;
use super::volumes::{has_shared_claim, image_name, is_console, is_store, keeps_data};
use super::workloads::{ManifestWorkload, containers, object_label, workloads};
use crate::blueprint::raw::{SpreadMode, Usage};
use crate::blueprint::{ItemRef, NeedTarget, Postgres, Redis, Region, Service};
use crate::document::Path;
use crate::kubernetes::scheduling::PodDomain;
use crate::plan::{Component, Kind as Part, Plan, RegionPlan};
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "K8024",
    name: "one-instance-on-the-way",
    group: Group::Kubernetes,
    level: Level::Warning,
    security: false,
    fields: &[
        "regions.*.zones",
        "regions.*.singleSite",
        "services.*.replicas.min",
        "services.*.spread.zone",
        "postgres.*.members",
        "postgres.*.hosts",
        "postgres.*.pool.replicas",
        "postgres.*.router.hosts",
        "redis.*.replicasPerShard",
        "redis.*.topology",
    ],
    check: Check::Both(
        |blueprint, findings| find_single_points_of_failure(&Plan::new(blueprint), findings),
        find_single_points_of_failure_in_files,
    ),
};

pub(super) fn find_single_points_of_failure(plan: &Plan<'_>, findings: &mut Vec<Diagnostic>) {
    let blueprint = plan.blueprint;
    let region = blueprint.primary();
    let (services, stores) = request_path(blueprint);
    if services.is_empty() && stores.is_empty() {
        return;
    }
    // If an objective names the zone loss of a single site, the rules on objectives report the miss.
    if let [zone] = region.spec.zones.as_slice()
        && !blueprint.is_single_site(region)
    {
        findings.push(
            RULE.finding(
                Place::Value(path!["regions", region.name, "zones"].index(0)),
                format!("everything in {} is in one zone", region.name),
            )
            .label(format!("only `{zone}`"))
            .because(
                "losing that zone takes down the region, regardless of the number of pods and datastore instances \
                 (R-K8-24)",
            )
            .fix(if blueprint.has_zone_labels(region) {
                "list the zones of the region's nodes; use three if a quorum must survive. If you accept the loss of \
                 the site, set `singleSite: true` in the region instead"
            } else {
                "run in three labelled zones. If you accept the loss of the site, set `singleSite: true` in the \
                 region instead"
            }),
        );
    }
    for service in services {
        check_service(blueprint, service, region, findings);
    }
    for store in stores {
        match store {
            RequestPathStore::Postgres(cluster) => check_postgres(cluster, &plan.regions[0], findings),
            RequestPathStore::Redis(redis) => check_redis(redis, region, findings),
        }
    }
}

enum RequestPathStore<'a> {
    Postgres(&'a Postgres),
    Redis(&'a Redis),
}

/// Returns the services reachable from public ones, the stores that they need, and the stores that no service needs.
fn request_path(blueprint: &Blueprint) -> (Vec<&Service>, Vec<RequestPathStore<'_>>) {
    let mut seen: BTreeSet<&str> = BTreeSet::new();
    let mut ahead: Vec<&Service> = blueprint
        .services
        .iter()
        .filter(|service| service.is_public())
        .collect();
    let mut services = Vec::new();
    let mut needed: BTreeMap<&str, bool> = BTreeMap::new();
    for need in blueprint.services.iter().flat_map(|service| &service.needs) {
        needed.entry(&need.reference).or_insert(false);
    }
    while let Some(service) = ahead.pop() {
        if !seen.insert(&service.name) {
            continue;
        }
        services.push(service);
        for need in &service.needs {
            needed.insert(&need.reference, true);
            if need.target == NeedTarget::Service {
                ahead.extend(blueprint.service(&need.name));
            }
        }
    }
    services.sort_by(|a, b| a.name.cmp(&b.name));
    let counts = |reference: String| needed.get(reference.as_str()).copied().unwrap_or(true);
    let postgres = blueprint
        .postgres
        .iter()
        .filter(|store| counts(ItemRef::Postgres(&store.name).to_string()));
    let redis = blueprint
        .redis
        .iter()
        .filter(|store| counts(ItemRef::Redis(&store.name).to_string()));
    (
        services,
        postgres
            .map(RequestPathStore::Postgres)
            .chain(redis.map(RequestPathStore::Redis))
            .collect(),
    )
}

fn only_pod_title(who: &str, workload: &str) -> String {
    format!("{who} depend on the only pod of `{workload}`")
}

fn single_point_finding(at: Path, title: String, why: &str, fix: &str) -> Diagnostic {
    RULE.finding(Place::Value(at), title)
        .because(format!("{why} (R-K8-24)"))
        .fix(fix)
}

fn check_service(blueprint: &Blueprint, service: &Service, region: &Region, findings: &mut Vec<Diagnostic>) {
    let at = path!["services", service.name];
    if !service.on_kubernetes() {
        return;
    }
    if service.spec.replicas.min == 1 {
        let place = at.key("replicas").key("min");
        let is_datastore = blueprint.runs_datastore(service);
        let fix = if is_datastore {
            "migrate this datastore to a setup with replication and automatic failover; keep `min: 1` until then, \
             because each further pod would have data of its own"
        } else {
            "set `min: 3`, or at least 2"
        };
        let finding = single_point_finding(
            place.clone(),
            only_pod_title("requests", &service.name),
            "the service is down while the pod is replaced after a node loss, a node drain or a crash",
            fix,
        )
        .notable_as(NotableFault::OnlyPod(service.name.clone()));

        // `--fix` must not split the data of a datastore among three pods.
        let can_add_pods = !is_datastore && service.spec.replicas.max.is_none_or(|max| max >= 3);
        findings.push(if can_add_pods { finding.edit(place, 3) } else { finding });
    } else if service.spec.spread.zone == SpreadMode::None && region.spec.zones.len() > 1 {
        findings.push(
            single_point_finding(
                at.key("spread").key("zone"),
                format!("the pods of `{}` may all be in one zone", service.name),
                "nothing spreads them, and the scheduler prefers nodes that already have the image",
                "set `zone: hard`, or remove the field",
            )
            .edit(at.key("spread").key("zone"), "hard"),
        );
    }
}

fn check_postgres(cluster: &Postgres, plan: &RegionPlan<'_>, findings: &mut Vec<Diagnostic>) {
    let at = path!["postgres", cluster.name];
    let name = &cluster.name;
    let spec = &cluster.spec;
    if !spec.is_self_hosted() {
        return;
    }
    let has_zones = plan.region.spec.zones.len() > 1;
    let three = if has_zones {
        "run three instances in three zones"
    } else {
        "run three instances on three machines"
    };
    let parts = |kind| plan.components_of(&at).filter(move |part| part.id.kind == kind);
    let instances = |kind| parts(kind).map(Component::instances).sum::<usize>();
    let members = instances(Part::Member);
    if members == 1 {
        let place = if cluster.on_kubernetes() {
            at.key("members")
        } else {
            at.key("hosts")
        };
        findings.push(single_point_finding(
            place,
            format!("PostgreSQL `{name}` has one instance"),
            "no standby can take over",
            three,
        ));
    }
    if cluster.on_kubernetes() {
        if instances(Part::Pool) == 1 {
            let place = at.key("pool").key("replicas");
            let why = "if the pooler's node fails, clients cannot reach the healthy primary";
            findings.push(
                single_point_finding(
                    place.clone(),
                    format!("PostgreSQL `{name}` has one connection pooler"),
                    why,
                    if has_zones {
                        "run three, one per zone"
                    } else {
                        "run three, one per node"
                    },
                )
                .edit(place, 3),
            );
        }
        return;
    }
    let zones: BTreeSet<&String> = parts(Part::Member).flat_map(|member| &member.zones).collect();
    if members > 1 && zones.len() == 1 && has_zones {
        let why = "losing that zone takes down the cluster";
        findings.push(single_point_finding(
            at.key("hosts"),
            format!("all instances of PostgreSQL `{name}` are in one zone"),
            why,
            three,
        ));
    }
    if members > 1 && instances(Part::Router) == 1 {
        findings.push(single_point_finding(
            at.key("router").key("hosts"),
            format!("one host routes all clients to PostgreSQL `{name}`"),
            "if that host fails, clients cannot reach the healthy primary",
            "list two hosts in two zones, or remove `hosts` to run a router on every PostgreSQL host; \
             `virtualAddress` then gives them one address",
        ));
    }
}

fn check_redis(redis: &Redis, region: &Region, findings: &mut Vec<Diagnostic>) {
    let at = path!["redis", redis.name];
    let spec = &redis.spec;
    if !redis.is_self_hosted() || !redis.in_region(region) || matches!(spec.usage(), Usage::Cache | Usage::Pubsub) {
        return;
    }
    if spec.is_standalone() {
        findings.push(single_point_finding(
            at.key("topology"),
            format!("Redis `{}` has only one server", redis.name),
            "every node drain interrupts its clients, and the loss of its node or zone needs manual steps",
            "for automatic failover behind one address, set `topology: sentinel` and `router: {enabled: true}`",
        ));
    } else if spec.replicas_per_shard() == 0 {
        let place = at.key("replicasPerShard");
        findings.push(
            single_point_finding(
                place.clone(),
                format!("the shards of Redis `{}` have no replicas", redis.name),
                "if a node fails, its keys are unavailable until the same node returns",
                "set `replicasPerShard: 1`",
            )
            .edit(place, 1),
        );
    }
}

/// Images of pools of database connections, by the last part of their name.
const POOLS: [&str; 6] = ["pgbouncer", "pgcat", "odyssey", "pgpool", "pgpool2", "supavisor"];

fn find_single_points_of_failure_in_files(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let all = workloads(files);
    let mut reported: BTreeSet<(&str, &str, &str)> = BTreeSet::new();
    let mut report = |workload: &ManifestWorkload<'_>, who: &str, sender: Option<(Place, String)>| {
        let Some(least) = workload.min_replicas() else { return };
        let mut found = RULE
            .finding(least.place, only_pod_title(who, &object_label(workload.object)))
            .label(least.label);
        if let Some((place, label)) = sender {
            found = found
                .also(place, label)
                .notable_as(NotableFault::OnlyPod(object_label(workload.object)));
        }
        found.level = if workload.is_bare() {
            Level::Info
        } else {
            Level::Warning
        };
        findings.push(
            found
                .because(
                    "the service is down while the pod is replaced after a node loss, a node drain or a crash \
                     (R-K8-24)",
                )
                .fix("run at least two pods, in two zones"),
        );
    };
    let traffic = TrafficIndex::from_view(files);
    let mut entries = traffic.entry_points(all);
    let mut others = find_unspread_workloads(all, &traffic);
    let by_template: BTreeMap<_, _> = all.iter().map(|own| (std::ptr::from_ref(own.template), own)).collect();
    let workload_of = |pods: &Pods<'_>| by_template.get(&std::ptr::from_ref(pods.template)).copied();
    for call in find_calls(files, files.cluster()) {
        if workload_of(call.caller).is_some_and(|caller| traffic.outside_traffic(caller).is_some()) {
            let reached = call.callees.iter().filter_map(|(pods, _)| workload_of(pods)).collect();
            entries.push((
                call.caller.object.place(),
                "serves outside requests and calls it".to_owned(),
                reached,
            ));
        }
    }
    for (place, label, reached) in entries {
        // A standby has `replicas: 0` on purpose.
        if let [only] = reached[..]
            && only.scaler.is_some()
            && only.max_replicas().is_some_and(|most| most.count > 0)
            && let Some(least) = only.min_replicas().filter(|least| least.count == 0)
            && reported.insert((only.object.namespace(), only.object.kind(), only.object.name()))
        {
            let mut found = RULE
                .finding(
                    least.place,
                    format!("requests may find no pod of `{}`", object_label(only.object)),
                )
                .label(least.label)
                .also(place.clone(), label.clone())
                .because("a request does not start a pod, so it fails while there is none (R-K8-24)")
                .fix("run at least two pods, in two zones");
            files.mark_doubted(&mut found, "a trigger may keep a pod running whenever requests come");
            others.push(found);
        }
        // Skip routes that reach several pods or an unknown number.
        let counts: Option<Vec<i64>> = reached
            .iter()
            .map(|workload| Some(workload.min_replicas()?.count))
            .collect();
        let is_single =
            counts.is_some_and(|counts| counts.iter().fold(0i64, |sum, count| sum.saturating_add(*count)) == 1);
        let single = reached
            .iter()
            .filter(|_| is_single)
            .find(|workload| workload.min_replicas().is_some_and(|l| l.count == 1));
        let Some(workload) = single else { continue };
        let object = workload.object;
        if is_store(workload) || keeps_data(workload) && !has_shared_claim(files, workload) || is_console(workload) {
            continue;
        }
        if reported.insert((object.namespace(), object.kind(), object.name())) {
            report(workload, "requests", Some((place, label)));
        }
    }
    for workload in all.iter().filter(|workload| is_pool(workload)) {
        let object = workload.object;
        let is_single = workload.min_replicas().is_some_and(|least| least.count == 1);
        if is_single && reported.insert((object.namespace(), object.kind(), object.name())) {
            report(workload, "all client queries", None);
        }
    }
    findings.extend(others);
}

/// Reports serving workloads without a zone spread, where another one shows that the cluster has zones.
fn find_unspread_workloads(all: &[ManifestWorkload<'_>], traffic: &TrafficIndex<'_>) -> Vec<Diagnostic> {
    let is_spread = |workload: &&ManifestWorkload<'_>| {
        let mut rules = workload.separating_rules();
        rules.any(|rule| rule.domain() == Some(PodDomain::Zone))
    };
    let (spread, others): (Vec<_>, Vec<_>) = all.iter().partition(is_spread);
    let zonal: BTreeSet<&str> = spread.iter().map(|own| own.object.namespace()).collect();
    let exposed = others.into_iter().filter(|own| {
        zonal.contains(own.object.namespace())
            && own.min_replicas().is_some_and(|least| least.count >= 2)
            && (is_store(own) || traffic.outside_traffic(own).is_some())
    });
    exposed
        .map(|own| {
            RULE.finding(
                own.object.place(),
                format!("the pods of `{}` may all be in one zone", object_label(own.object)),
            )
            .label("not spread over zones, unlike other workloads of its namespace")
            .because("the scheduler's default is only a weak preference, and any constraint replaces it (R-K8-24)")
            .fix("add a topologySpreadConstraint over topology.kubernetes.io/zone with `maxSkew: 1`")
        })
        .collect()
}

/// Whether a workload runs only a connection pooler and exporters.
fn is_pool(workload: &ManifestWorkload<'_>) -> bool {
    let names = containers(workload.template).map(image_name);
    let names: Vec<&str> = names.filter(|name| !name.contains("exporter")).collect();
    !names.is_empty() && names.iter().all(|name| POOLS.contains(name))
}
