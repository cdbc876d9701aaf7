//! `README.md` of a cluster on Kubernetes: what people type, with the names that are rendered.

use serde::Serialize;

use super::etcd::etcd_flags;
use super::members::member_name_region;
use super::site::{PatroniPart, PatroniPodSite, SOCKET_DIR, selector_string};
use super::switchover;
use crate::blueprint::placement::majority;
use crate::blueprint::postgres_settings::max_slot_wal_size;
use crate::blueprint::raw::{Replication, Scenario};
use crate::blueprint::{BackupType, PostgresRole, names};
use crate::plan::alerts::postgres_alert_names;
use crate::plan::platform;
use crate::render::patroni::{dcs, login};
use crate::render::runbooks::RunbookStore;
use crate::render::{ArtifactKind, File, Jobs};

#[derive(Serialize)]
struct PatroniPodsPage {
    cluster: String,
    region: String,
    role: &'static str,
    object: String,
    scope: String,
    database: String,
    members: usize,
    followers: usize,
    last: usize,
    suffixed: bool,
    example_member: String,
    no_context: bool,
    kubectl: String,
    apply: String,
    run: &'static str,
    port: u16,
    superuser: &'static str,
    selector: String,
    etcd_selector: String,
    leader_word: &'static str,
    sync_word: Option<&'static str>,
    sync_rule: &'static str,
    candidate_word: &'static str,
    alerts: Vec<AlertLink>,
    rpo: Option<RpoSetting>,
    scenarios: Vec<DataLossRow>,
    loss: String,
    region_losses: Vec<DataLossRow>,
    archive_timeout: String,
    loop_wait: String,
    slot_wal: String,
    etcd: Option<String>,
    etcd_members: usize,
    majority: usize,
    etcd_flags: String,
    etcd_peer: String,
    router: Option<String>,
    pool: Option<String>,
    application_secret: String,
    user: String,
    second: String,
    pool_selector: String,
    /// Whether switchover.sh is rendered next to the page.
    held: bool,
    deployments: Vec<String>,
    backup: bool,
    suspended: bool,
    full: String,
    /// Whether `hagen recover` can replace the cluster.
    guided: bool,
    look: String,
    verify: Option<String>,
    jobs: Vec<String>,
    pgbackrest: String,
    forget: String,
    primary_region: String,
    standbys: Vec<String>,
    /// The standby regions with the slots that they read by.
    followed: Vec<RegionSlot>,
    subscribers: Vec<RegionSlot>,
    old_list: String,
    old_endpoint: Option<String>,
}

/// A region that reads from this one.
#[derive(Serialize)]
struct RegionSlot {
    region: String,
    slot: String,
}

#[derive(Serialize)]
struct AlertLink {
    name: &'static str,
}

/// A target, and the field of the blueprint that it is written for.
#[derive(Serialize)]
struct RpoSetting {
    value: String,
    field: String,
}

#[derive(Serialize)]
struct DataLossRow {
    what: String,
    gone: String,
}

/// The page of a cluster in a region.
pub(super) fn render_readme(site: &PatroniPodSite<'_>, jobs: &mut Jobs) {
    let path = format!("{}/patroni/{}/README.md", site.region.name, site.cluster.name);
    let template = "patroni/kubernetes/README.md.tera";
    let file = File {
        path,
        kind: ArtifactKind::Markdown,
        region: Some(site.region),
        template,
        origins: site.origins(),
    };
    let page = build_page(site);
    jobs.push(file, &page);
    RunbookStore::for_postgres(site.cluster, site.region).render_runbooks(&page, jobs);
}

/// The role that `patronictl list` shows for a synchronous standby, if there are any.
pub(super) fn sync_role_name(site: &PatroniPodSite<'_>) -> Option<&'static str> {
    let word = match site.cluster.spec.replication() {
        Replication::Asynchronous => return None,
        Replication::Synchronous | Replication::SynchronousStrict => "Sync Standby",
        Replication::Quorum => "Quorum Standby",
    };
    (site.role != PostgresRole::Standby && site.cluster.member_count(site.region) > 1).then_some(word)
}

/// Describes the writes that are lost with the primary.
fn describe_data_loss(site: &PatroniPodSite<'_>) -> String {
    let failover = &site.cluster.spec.failover;
    match site.cluster.spec.replication() {
        _ if site.role == PostgresRole::Standby => {
            "writes not yet streamed when this region was promoted; it accepts no writes before promotion".to_owned()
        }
        // See X-PT-10.
        Replication::Asynchronous => format!(
            "the writes of the last {:#}, plus up to {} that no replica had received",
            failover.ttl, failover.maximum_lag
        ),
        Replication::Synchronous => {
            // See X-PT-11, X-PT-14.
            "no write that was acknowledged while a synchronous standby was available".to_owned()
        }
        Replication::SynchronousStrict => {
            // See X-PT-12.
            "no acknowledged write; without a standby, writes are not acknowledged".to_owned()
        }
        // See X-PT-13.
        Replication::Quorum => "no write that was acknowledged while the quorum held".to_owned(),
    }
}

/// Without it, `kubectl` waits about four minutes for a lost region.
const REQUEST_TIMEOUT_FLAG: &str = "--request-timeout=10s";

fn build_page(site: &PatroniPodSite<'_>) -> PatroniPodsPage {
    let cluster = site.cluster;
    let spec = &site.cluster.spec;
    let region = site.region;
    let object = &site.object;
    let standby = site.role == PostgresRole::Standby;
    let members = cluster.member_count(region);
    let selector = |part| selector_string(site, part);
    let sync_word = sync_role_name(site);
    let router = site.cluster.has_router().then(|| names::postgres_router(&cluster.name));
    let pool = cluster.has_pool().then(|| names::postgres_pool(&cluster.name));
    let (etcd_flags, etcd_peer) = etcd_flags_and_peer_url(site);
    let apply = format!(
        "{} apply --server-side --field-manager=hagen",
        platform::kubectl_command(region)
    );
    let old = site.blueprint.region(&cluster.primary_region).unwrap_or(region);
    let old_k = platform::namespaced_kubectl(site.blueprint, old);
    let cross = spec
        .cross_region
        .as_ref()
        .filter(|_| site.role == PostgresRole::Primary);
    let reads = |other: &&String, role| site.blueprint.region(other).and_then(|r| cluster.role(r)) == Some(role);
    let others = |role| {
        cross
            .iter()
            .flat_map(|c| &c.to)
            .filter(move |other| reads(other, role))
            .cloned()
    };
    let has_restore_test = spec.backup.as_ref().is_some_and(|backup| backup.verify.is_some());
    PatroniPodsPage {
        cluster: cluster.name.clone(),
        region: region.name.clone(),
        role: site.role.word(),
        scope: cluster.scope(),
        database: cluster.database.clone(),
        members,
        followers: members.saturating_sub(1),
        last: members.saturating_sub(1),
        suffixed: member_name_region(site).is_some(),
        example_member: names::patroni_member(&names::pod(object, 0), member_name_region(site)),
        no_context: region.spec.kube_context.is_none(),
        kubectl: platform::namespaced_kubectl(site.blueprint, region),
        apply: format!("{apply} --validate=strict -k {}/kubernetes", region.name),
        run: SOCKET_DIR,
        port: spec.ports.postgres,
        superuser: dcs::SUPERUSER,
        selector: selector(PatroniPart::Database),
        etcd_selector: selector(PatroniPart::Consensus),
        leader_word: if standby { "Standby Leader" } else { "Leader" },
        sync_word,
        sync_rule: match spec.replication() {
            Replication::SynchronousStrict => "replication: synchronous-strict: they wait",
            _ => "they continue without a standby after a few seconds",
        },
        candidate_word: sync_word.unwrap_or("Replica"),
        alerts: postgres_alert_names(site.blueprint, region, &cluster.name)
            .into_iter()
            .map(|name| AlertLink { name })
            .collect(),
        rpo: cluster.targets.rpo.map(|rpo| RpoSetting {
            value: rpo.to_string(),
            field: rpo_field(site),
        }),
        scenarios: scenario_rpos(site),
        loss: describe_data_loss(site),
        region_losses: region_losses(site, &cluster.primary_region),
        archive_timeout: spec
            .backup
            .as_ref()
            .map(|b| b.archive_timeout().to_string())
            .unwrap_or_default(),
        loop_wait: spec.failover.loop_wait.to_string(),
        slot_wal: max_slot_wal_size(cluster).to_string(),
        etcd: site.has_etcd().then(|| names::postgres_etcd(&cluster.name)),
        etcd_members: cluster.etcd_count(region),
        majority: majority(cluster.etcd_count(region)),
        etcd_flags,
        etcd_peer,
        deployments: [&router, &pool].into_iter().flatten().cloned().collect(),
        router,
        pool,
        application_secret: cluster.credentials.application.secret.to_string(),
        user: cluster.user.clone(),
        second: login::alternate_login(&cluster.user),
        pool_selector: selector(PatroniPart::Pool),
        held: switchover::has_script(site),
        backup: spec.backup.is_some(),
        suspended: standby,
        full: names::postgres_backup(&cluster.name, BackupType::Full.field()),
        guided: crate::assess::guided::is_replaceable(site.blueprint, site.cluster),
        look: names::postgres_backup(&cluster.name, "look"),
        verify: has_restore_test.then(|| names::postgres_backup(&cluster.name, "verify")),
        jobs: cluster.backup_jobs(),
        pgbackrest: dcs::pgbackrest_command(cluster, None),
        forget: clear_dcs_command(site),
        primary_region: cluster.primary_region.clone(),
        standbys: others(PostgresRole::Standby).collect(),
        followed: others(PostgresRole::Standby).map(standby_region_slot).collect(),
        subscribers: others(PostgresRole::Subscriber)
            .map(|region| RegionSlot {
                slot: names::subscriber_slot(&region),
                region,
            })
            .collect(),
        old_list: format!(
            "{old_k} exec {} --container=patroni {REQUEST_TIMEOUT_FLAG} -- patronictl list",
            names::pod(object, 0)
        ),
        old_endpoint: cluster.endpoint(&cluster.primary_region),
        object: object.clone(),
    }
}

fn standby_region_slot(region: String) -> RegionSlot {
    RegionSlot {
        slot: names::standby_slot(&region),
        region,
    }
}

/// The scenarios whose RPO differs from the cluster's.
fn scenario_rpos(site: &PatroniPodSite<'_>) -> Vec<DataLossRow> {
    let spec = &site.cluster.spec;
    let all = [
        (Scenario::ZoneLoss, "when a zone is lost"),
        (Scenario::RegionLoss, "when the region is lost"),
        (Scenario::DataCorruption, "when data is wrong or deleted"),
    ];
    let other = |(scenario, what): (Scenario, &str)| {
        let rpo = site
            .blueprint
            .targets(&spec.objectives, spec.tier.as_ref(), Some(scenario))
            .rpo?;
        (Some(rpo) != site.cluster.targets.rpo).then(|| DataLossRow {
            what: what.to_owned(),
            gone: rpo.human(),
        })
    };
    all.into_iter().filter_map(other).collect()
}

/// The field that the RPO is written in: the first of those that count.
fn rpo_field(site: &PatroniPodSite<'_>) -> String {
    let spec = &site.cluster.spec;
    let objectives = &site.blueprint.spec.objectives;
    let tier = spec
        .tier
        .as_ref()
        .filter(|tier| objectives.tiers.get(*tier).is_some_and(|t| t.rpo.is_some()));
    match (spec.objectives.rpo, tier) {
        (Some(_), _) => format!("postgres.{}.objectives.rpo", site.cluster.name),
        (None, Some(tier)) => format!("objectives.tiers.{tier}.rpo"),
        (None, None) => "objectives.rpo".to_owned(),
    }
}

/// The data lost with the primary region, for each region that can take over.
fn region_losses(site: &PatroniPodSite<'_>, primary: &str) -> Vec<DataLossRow> {
    let to_row = |region: &crate::blueprint::Region| match site.cluster.role(region)? {
        PostgresRole::Standby => Some(DataLossRow {
            what: format!("the whole of {primary}, and {} is promoted", region.name),
            // See F-PT-17, R-PG-38.
            gone: "writes not yet streamed there (the last observed Lag); a standby region is always asynchronous"
                .to_owned(),
        }),
        PostgresRole::Subscriber => Some(DataLossRow {
            what: format!("the whole of {primary}, and {} is taken over", region.name),
            // See R-PG-28, F-PG-07.
            gone: "writes not yet received there, and everything that a subscription does not replicate".to_owned(),
        }),
        PostgresRole::Primary => None,
    };
    site.blueprint.regions.iter().filter_map(to_row).collect()
}

/// The etcdctl connection flags, and the peer URL with `POD` as a placeholder.
fn etcd_flags_and_peer_url(site: &PatroniPodSite<'_>) -> (String, String) {
    let ports = site.cluster.spec.consensus.ports;
    let Some((_, host)) = site.etcd_pods().into_iter().next().filter(|_| site.has_etcd()) else {
        return Default::default();
    };
    let scheme = site.scheme();
    let mut flags = vec![format!("--endpoints={scheme}://{host}:{}", ports.client)];
    flags.extend(etcd_flags(site));
    let service = names::postgres_etcd(&site.cluster.name);
    (
        flags.join(" "),
        format!("{scheme}://{}:{}", site.pod_host("POD", &service), ports.peer),
    )
}

/// The command that removes the cluster from the DCS while no member runs.
fn clear_dcs_command(site: &PatroniPodSite<'_>) -> String {
    let scope = site.cluster.scope();
    if site.has_etcd() {
        let etcd_pod = names::pod(&names::postgres_etcd(&site.cluster.name), 0);
        let (flags, _) = etcd_flags_and_peer_url(site);
        return format!(
            "k exec {etcd_pod} -- etcdctl {flags} del --prefix {}{scope}/",
            dcs::key_namespace(&site.blueprint.name)
        );
    }
    let keys = names::patroni_config_maps(&scope)
        .into_iter()
        .map(|key| format!("configmap/{key}"));
    format!("k delete {} --ignore-not-found", keys.collect::<Vec<_>>().join(" "))
}
