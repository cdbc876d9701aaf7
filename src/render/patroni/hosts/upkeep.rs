//! Planned work on a cluster on hosts: upgrades, and the trial of a failover.

use serde::Serialize;

use super::output::HostOutput;
use super::procedures::{MemberScriptBase, base_context};
use super::site::{PatroniHost, PatroniHostSite};
use crate::blueprint::raw::{Replication, Watchdog};
use crate::blueprint::{ItemRef, Member, PostgresRole, names};
use crate::plan::address::host_port;
use crate::render::expected::ExpectedImpact;
use crate::render::patroni::dcs;
use crate::render::{ArtifactKind, Jobs};
use crate::verdict::Assessed;

#[derive(Serialize)]
struct MajorUpgradeScript<'a> {
    #[serde(flatten)]
    common: MemberScriptBase,
    cluster: &'a str,
    version: u32,
    superuser: &'static str,
    stanza: Option<String>,
    /// Whether the blueprint names these directories. Otherwise they follow the version.
    fixed_data: bool,
    fixed_bin: bool,
}

/// Whether the blueprint names the data directory of a member, and that of its programs.
fn has_explicit_dirs(site: &PatroniHostSite<'_>, member: &Member) -> (bool, bool) {
    let spec = &site.cluster.spec;
    let host = spec.hosts.iter().find(|(name, _)| name.to_string() == member.name);
    let own = host
        .and_then(|(_, host)| host.directories.as_ref())
        .unwrap_or(&spec.directories);
    (own.data.is_some(), own.bin.is_some())
}

/// The script of a member. Other regions are copied anew after a major upgrade, so they need none.
pub(super) fn render_files(out: &mut HostOutput<'_, '_, '_>, host: &PatroniHost, member: &Member) {
    let site = out.site;
    if site.role != PostgresRole::Primary {
        return;
    }
    let (fixed_data, fixed_bin) = has_explicit_dirs(site, member);
    let context = MajorUpgradeScript {
        common: base_context(site, member),
        cluster: &site.cluster.name,
        version: site.cluster.spec.version(),
        superuser: dcs::SUPERUSER,
        stanza: site
            .cluster
            .spec
            .backup
            .as_ref()
            .map(|_| names::stanza(&site.cluster.name)),
        fixed_data,
        fixed_bin,
    };
    out.push_host_file(
        host,
        "upgrade-major.sh",
        ArtifactKind::Shell,
        "patroni/hosts/upgrade-major.sh.tera",
        &context,
    );
}

/// Template context of `upgrades.md` and `failover-trial.md`.
#[derive(Serialize)]
struct PatroniMaintenancePage<'a> {
    cluster: &'a str,
    region: &'a str,
    primary_region: &'a str,
    primary: bool,
    version: u32,
    account: &'a str,
    /// The prefix of the unit names.
    unit: String,
    hosts: Vec<MaintenanceHost<'a>>,
    members: Vec<&'a str>,
    etcd: Vec<&'a str>,
    routers: Vec<&'a str>,
    /// The other regions, by how they follow this one.
    standbys: Vec<&'a str>,
    subscribers: Vec<&'a str>,
    certificates: Option<String>,
    backup: bool,
    pool: bool,
    holds_clients: bool,
    strict: bool,
    watchdog: bool,
    fixed_data: bool,
    fixed_bin: bool,
    /// Seconds until a HAProxy that starts has checked every member.
    checked: u64,
    database: &'a str,
    user: &'a str,
    /// The routers, as a libpq host list.
    client_hosts: String,
    client_port: u16,
    host_lost: Option<ExpectedImpact>,
    crash: Option<ExpectedImpact>,
}

/// A host of the cluster.
#[derive(Serialize)]
struct MaintenanceHost<'a> {
    name: &'a str,
    config: &'a str,
    data: Option<&'a str>,
    /// The client address of the host's etcd member.
    etcd: Option<String>,
}

fn host_row(host: &PatroniHost) -> MaintenanceHost<'_> {
    MaintenanceHost {
        name: &host.name,
        config: &host.config,
        data: host.member.as_ref().map(|member| member.data.as_str()),
        etcd: host
            .etcd
            .as_ref()
            .map(|member| host_port(&member.address, member.ports.client)),
    }
}

fn build_page<'a>(site: &'a PatroniHostSite<'a>, assessed: &Assessed<'_>) -> PatroniMaintenancePage<'a> {
    let cluster = site.cluster;
    let spec = &site.cluster.spec;
    let with = |has: fn(&PatroniHost) -> bool| site.hosts.iter().filter(move |host| has(host));
    let named = |has: fn(&PatroniHost) -> bool| with(has).map(|host| host.name.as_str()).collect();
    let regions = |role: PostgresRole| {
        let all = site
            .blueprint
            .regions
            .iter()
            .filter(|region| cluster.role(region) == Some(role));
        all.map(|region| region.name.as_str()).collect()
    };
    let routers: Vec<&str> = with(|host| host.router.is_some())
        .map(|host| host.address.as_str())
        .collect();
    let store = ItemRef::Postgres(&cluster.name).to_string();
    PatroniMaintenancePage {
        cluster: &cluster.name,
        region: &site.region.name,
        primary_region: &cluster.primary_region,
        primary: site.role == PostgresRole::Primary,
        version: spec.version(),
        account: &spec.account,
        unit: names::postgres_unit(&cluster.name, ""),
        hosts: site.hosts.iter().map(host_row).collect(),
        members: named(|host| host.member.is_some()),
        etcd: named(|host| host.etcd.is_some()),
        routers: named(|host| host.router.is_some()),
        standbys: regions(PostgresRole::Standby),
        subscribers: regions(PostgresRole::Subscriber),
        certificates: site.certificate_dir(),
        backup: spec.backup.is_some(),
        pool: cluster.has_pool(),
        holds_clients: cluster.holds_clients(),
        strict: spec.replication() == Replication::SynchronousStrict,
        watchdog: !matches!(spec.failover.watchdog, Watchdog::Disabled),
        fixed_data: site.members.iter().any(|member| has_explicit_dirs(site, member).0),
        fixed_bin: site.members.iter().any(|member| has_explicit_dirs(site, member).1),
        checked: spec.router.interval.millis().div_ceil(1000) + 1,
        database: &cluster.database,
        user: &cluster.user,
        client_hosts: routers.join(","),
        client_port: if cluster.has_pool() {
            spec.pool.port
        } else {
            spec.router.port
        },
        host_lost: ExpectedImpact::for_store(assessed.assessment(), "postgres-host", &store),
        crash: ExpectedImpact::for_store(assessed.assessment(), "postgres-process", &store),
    }
}

/// The pages of every cluster on hosts, in each of its regions.
pub(in crate::render) fn render_pages(assessed: &Assessed<'_>, jobs: &mut Jobs<'_>) {
    let plan = &assessed.plan;
    for cluster in plan
        .blueprint
        .postgres
        .iter()
        .filter(|c| c.uses_patroni() && !c.on_kubernetes())
    {
        for region_plan in plan
            .regions
            .iter()
            .filter(|region_plan| cluster.role(region_plan.region).is_some())
        {
            let site = PatroniHostSite::new(plan.blueprint, cluster, region_plan);
            let context = build_page(&site, assessed);
            let mut out = HostOutput { site: &site, jobs };
            out.push(
                "upgrades.md",
                ArtifactKind::Markdown,
                "patroni/hosts/upgrades.md.tera",
                &context,
            );
            out.push(
                "failover-trial.md",
                ArtifactKind::Markdown,
                "patroni/hosts/failover-trial.md.tera",
                &context,
            );
        }
    }
}
