//! The page of a cluster's directory, and the script that prepares a host for its first boot.

use serde::Serialize;

use super::output::HostOutput;
use super::site::{PatroniHost, PatroniHostSite};
use super::units::{ETCD_ACCOUNT, HAPROXY_ACCOUNT};
use super::{addresses, backup, keepalived, procedures, router, small_site};
use crate::blueprint::raw::{BackupSource, CrossRegionMode, EtcdPorts, Replication, SecretRef, Watchdog};
use crate::blueprint::{PostgresRole, names};
use crate::plan::Unit;
use crate::render::ArtifactKind;
use crate::render::patroni::repository::PgbackrestRepository;
use crate::render::patroni::repository::needed_versions;
use crate::render::patroni::versions::{self, MinVersion};
use crate::render::patroni::{dcs, login};
use crate::render::runbooks::RunbookStore;

/// An environment variable of a host.
#[derive(Serialize)]
pub(super) struct HostEnvVariable {
    pub name: String,
    meaning: String,
    #[serde(flatten)]
    pub reference: SecretRef,
    /// Whether a provider issues the value.
    pub given: bool,
}

#[derive(Serialize)]
struct FirstBootDirectory {
    path: String,
    owner: String,
    mode: &'static str,
}

#[derive(Serialize)]
struct FirstBoot {
    cluster: String,
    host: String,
    account: String,
    config: String,
    directories: Vec<FirstBootDirectory>,
    /// The parent of the data directory, which holds test restores and old data.
    beside: Option<String>,
    programs: Vec<String>,
    versions: Vec<MinVersion>,
    /// The major version of PostgreSQL, and the program that says it.
    postgres: Option<PostgresBinary>,
    /// The standbys expected once the cluster runs.
    standbys: Option<Standbys>,
    files: Vec<String>,
    environment: String,
    variables: Vec<String>,
    is_member: bool,
    has_pool: bool,
    pool_environment: String,
    certificates: Option<String>,
    /// The common name that the host's certificate must have, where members read each other's files.
    common_name: Option<String>,
    address: String,
    data: String,
    port: u16,
    /// Whether the socket directory is the one that the distribution's packages use.
    shared_socket: bool,
    #[serde(rename = "shared")]
    shared_directories: Vec<String>,
    watchdog: bool,
    /// The subscription's password file.
    passfile: Option<String>,
    /// The kernel setting that a router with a virtual address needs.
    nonlocal_bind: Option<&'static str>,
}

/// The PostgreSQL of a member.
#[derive(Serialize)]
struct PostgresBinary {
    program: String,
    version: u32,
}

/// The required number of synchronous standbys, and their Patroni role.
#[derive(Serialize)]
struct Standbys {
    rest: String,
    role: &'static str,
    least: usize,
    replication: &'static str,
}

#[derive(Serialize)]
struct PatroniHostRow {
    name: String,
    address: String,
    config: String,
    units: Vec<String>,
    timers: Vec<String>,
}

/// A region that reads from this one, and the settings of Patroni that make its slot.
#[derive(Serialize)]
struct DownstreamRegion {
    region: String,
    slot: String,
}

#[derive(Serialize)]
struct FirewallRule {
    from: &'static str,
    ports: Vec<u16>,
}

#[derive(Serialize)]
struct PatroniHostReadme {
    reach: addresses::ClientAddresses,
    small_site: Option<small_site::SmallSite>,
    cluster: String,
    region: String,
    scope: String,
    account: String,
    role: &'static str,
    machines: Vec<PatroniHostRow>,
    variables: Vec<HostEnvVariable>,
    key_files: Vec<HostEnvVariable>,
    names: Vec<String>,
    certificates: Option<String>,
    /// The prefix of the unit names.
    unit: String,
    /// The `etcdctl` command for use on an etcd host.
    etcdctl: String,
    #[serde(rename = "open")]
    firewall_rules: Vec<FirewallRule>,
    has_pool: bool,
    holds_clients: bool,
    version: u32,
    versions: Vec<MinVersion>,
    user: String,
    #[serde(rename = "second")]
    alternate_login: String,
    database: String,
    monitoring: &'static str,
    application_secret: SecretRef,
    monitoring_secret: SecretRef,
    backup: bool,
    #[serde(rename = "shared")]
    shared_directories: Vec<String>,
    needs: Vec<&'static str>,
    ttl: String,
    slot: String,
    old_slot: String,
    example_config: String,
    config_directory: String,
    environment_file: String,
    pool_port: u16,
    router_port: u16,
    replica_port: u16,
    sync_port: Option<u16>,
    /// Set if backups read from standbys.
    backup_port: Option<u16>,
    common_name: String,
    /// Whether the blueprint wants the primary to be read.
    asked_primary: bool,
    primary_region: String,
    #[serde(rename = "first")]
    first_member: String,
    synchronous: bool,
    subscriber_script: bool,
    standby_regions: Vec<String>,
    /// Whether alerts are rendered, whose names people know.
    alerted: bool,
    /// The same regions with what makes the slot of each.
    readers: Vec<DownstreamRegion>,
    /// Whether they hold everything, roles and their passwords too.
    streams: bool,
    /// The line of the file that a subscription logs in by.
    passfile: Option<String>,
}

/// The script that prepares a host.
pub(crate) fn render_first_boot(out: &mut HostOutput<'_, '_, '_>, host: &PatroniHost) {
    let site = out.site;
    let account = &site.cluster.spec.account;
    let context = FirstBoot {
        cluster: site.cluster.name.clone(),
        host: host.name.clone(),
        account: account.clone(),
        config: host.config.clone(),
        directories: required_directories(site, host),
        beside: host
            .member
            .as_ref()
            .and_then(|m| m.data.rsplit_once('/'))
            .map(|(parent, _)| parent.to_owned()),
        programs: required_programs(site, host),
        versions: required_versions(site, host),
        postgres: host.member.as_ref().map(|m| PostgresBinary {
            program: format!("{}/postgres", m.bin),
            version: site.cluster.spec.version(),
        }),
        standbys: expected_standbys(site, host),
        files: needed_files(site, host),
        environment: site.env_file(host),
        variables: if host.member.is_some() {
            env_variables(site).into_iter().map(|v| v.name).collect()
        } else {
            Vec::new()
        },
        is_member: host.member.is_some(),
        has_pool: host.router.is_some() && site.cluster.has_pool(),
        pool_environment: site.pool_env_file(host),
        certificates: site.certificate_dir(),
        common_name: (host.member.is_some() && backup::reads_standby(site)).then(|| site.cluster.object()),
        address: host.address.clone(),
        data: host.member.as_ref().map(|m| m.data.clone()).unwrap_or_default(),
        port: host.member.as_ref().map_or(0, |m| m.ports.postgres),
        shared_socket: matches!(
            host.run.trim_end_matches('/'),
            "/run/postgresql" | "/var/run/postgresql"
        ),
        passfile: host
            .member
            .as_ref()
            .filter(|_| site.role == PostgresRole::Subscriber)
            .map(super::member::passfile_path),
        shared_directories: host
            .member
            .as_ref()
            .map_or_else(Vec::new, |m| shared_directories(site, &m.config)),
        nonlocal_bind: keepalived::nonlocal_bind_sysctl(site, host),
        watchdog: host.member.is_some() && site.cluster.spec.failover.watchdog == Watchdog::Required,
    };
    out.push_host_file(
        host,
        "first-boot.sh",
        ArtifactKind::Shell,
        "patroni/hosts/first-boot.sh.tera",
        &context,
    );
}

/// The fields of a subscriber's password file that come before the password.
pub(super) fn subscription_fields(site: &PatroniHostSite<'_>) -> Option<String> {
    let endpoint = site
        .cluster
        .endpoint(&site.cluster.primary_region)
        .filter(|_| site.role == PostgresRole::Subscriber)?;
    let endpoint = endpoint.replace(':', "\\:");
    Some(format!(
        "{endpoint}:{}:*:{}",
        site.cluster.spec.router.port,
        dcs::REPLICATION
    ))
}

fn required_directories(site: &PatroniHostSite<'_>, host: &PatroniHost) -> Vec<FirstBootDirectory> {
    let account = &site.cluster.spec.account;
    let own = |path: &str, mode| FirstBootDirectory {
        path: path.to_owned(),
        owner: account.clone(),
        mode,
    };
    let mut all = Vec::new();
    if let Some(etcd) = &host.etcd {
        all.push(FirstBootDirectory {
            path: etcd.data.clone(),
            owner: ETCD_ACCOUNT.to_owned(),
            mode: "0700",
        });
    }
    if host.member.is_some() || (host.router.is_some() && site.cluster.has_pool()) {
        all.push(own(&host.run, "2775"));
        all.push(own(&host.log, "2750"));
    }
    if host.router.is_some() {
        all.push(FirstBootDirectory {
            path: router::socket_directory(site, host),
            owner: HAPROXY_ACCOUNT.to_owned(),
            mode: "0750",
        });
    }
    if let Some(member) = &host.member {
        all.push(own(&member.data, "0700"));
        if site.cluster.spec.backup.is_some() {
            all.push(own(&backup::spool_dir(member), "0700"));
            all.push(own(&backup::lock_path(site, member), "0770"));
        }
    }
    all
}

fn required_programs(site: &PatroniHostSite<'_>, host: &PatroniHost) -> Vec<String> {
    let mut all = Vec::new();
    if host.etcd.is_some() {
        all.push("etcd".to_owned());
    }
    if let Some(member) = &host.member {
        all.push("patroni".to_owned());
        all.push(format!("{}/postgres", member.bin));
        all.push(format!("{}/pg_rewind", member.bin));
        all.push(format!("{}/psql", member.bin));
        all.push("curl".to_owned());
        if site.cluster.spec.backup.is_some() {
            all.push("pgbackrest".to_owned());
        }
    }
    if host.router.is_some() {
        all.push("haproxy".to_owned());
        if host.member.is_none() {
            all.push("curl".to_owned());
        }
        if site.cluster.has_pool() {
            all.push("pgbouncer".to_owned());
        }
        if site.virtual_address().is_some() {
            all.extend(["keepalived", "ip"].map(str::to_owned));
        }
    }
    all
}

/// The minimum versions of a host's programs.
fn required_versions(site: &PatroniHostSite<'_>, host: &PatroniHost) -> Vec<MinVersion> {
    let mut all = Vec::new();
    all.extend(host.etcd.as_ref().map(|_| versions::min_etcd()));
    if host.member.is_some() {
        all.push(versions::min_patroni(site.cluster));
        all.extend(versions::min_pgbackrest(
            site.cluster,
            backup::reads_standby(site),
            needed_versions(site.repositories(&host.config)),
        ));
    }
    if host.router.is_some() {
        all.push(versions::min_haproxy());
        all.extend(versions::min_pgbouncer(site.cluster));
    }
    all
}

/// `None` if the cluster has no synchronous standbys (F-PT-17).
fn expected_standbys(site: &PatroniHostSite<'_>, host: &PatroniHost) -> Option<Standbys> {
    let spec = &site.cluster.spec;
    let (role, replication) = match spec.replication() {
        Replication::Asynchronous => return None,
        Replication::Synchronous => ("sync_standby", "synchronous"),
        Replication::SynchronousStrict => ("sync_standby", "synchronous-strict"),
        Replication::Quorum => ("quorum_standby", "quorum"),
    };
    let least = (spec.synchronous_nodes as usize).min(site.members.len().saturating_sub(1));
    let member = host
        .member
        .as_ref()
        .filter(|_| site.role != PostgresRole::Standby && least > 0)?;
    Some(Standbys {
        rest: procedures::rest_url(site, member),
        role,
        least,
        replication,
    })
}

/// The rendered files that must have been copied to a host.
fn needed_files(site: &PatroniHostSite<'_>, host: &PatroniHost) -> Vec<String> {
    let mut all = Vec::new();
    let mut need = |wanted: bool, name: &str| {
        if wanted {
            all.push(format!("{}/{name}", host.config));
        }
    };
    let backs_up = host.member.is_some() && site.cluster.spec.backup.is_some();
    need(host.etcd.is_some(), "etcd.yml");
    need(host.etcd.is_some(), "rejoin-etcd.sh");
    need(host.member.is_some(), "patroni.yml");
    need(host.member.is_some(), "post-init.sh");
    need(backs_up, "pgbackrest.conf");
    need(backs_up, "fetch-wal.sh");
    need(backs_up, "backup.sh");
    need(host.member.is_some() && backup::reads_standby(site), "backup-server.sh");
    need(backs_up && site.role != PostgresRole::Standby, "recover.sh");
    need(host.member.is_some(), "start-over.sh");
    need(host.member.is_some(), "login.sh");
    need(host.member.is_some(), "restart.sh");
    need(host.member.is_some(), "settings.sh");
    need(
        host.member.is_some() && site.role == PostgresRole::Subscriber,
        "subscribe.sh",
    );
    need(
        host.member.is_some() && site.role == PostgresRole::Subscriber,
        "subscriber.sh",
    );
    need(
        host.member.is_some() && site.role == PostgresRole::Standby,
        "promote.sh",
    );
    need(host.router.is_some(), "haproxy.cfg");
    need(host.router.is_some(), "hold.sh");
    need(host.router.is_some() && site.cluster.has_pool(), "pgbouncer.ini");
    need(host.router.is_some() && site.cluster.holds_clients(), "hold-clients.sh");
    for file in keepalived::FILES {
        need(host.router.is_some() && site.virtual_address().is_some(), file);
    }
    all
}

/// The directories that are a repository: the same ones on all members.
fn shared_directories(site: &PatroniHostSite<'_>, config: &str) -> Vec<String> {
    site.repositories(config)
        .into_iter()
        .filter_map(|r| r.directory)
        .collect()
}

/// The variables that a member's environment file must set.
pub(super) fn env_variables(site: &PatroniHostSite<'_>) -> Vec<HostEnvVariable> {
    let credentials = &site.cluster.credentials;
    let variable = |name: &str, meaning: &str, reference: &SecretRef| HostEnvVariable {
        name: name.to_owned(),
        meaning: meaning.to_owned(),
        reference: reference.clone(),
        given: false,
    };
    let mut all = vec![
        variable(
            "PATRONI_SUPERUSER_PASSWORD",
            "of postgres, the superuser",
            &credentials.superuser,
        ),
        variable(
            "PATRONI_REPLICATION_PASSWORD",
            "of replicator, which standbys use for streaming",
            &credentials.replication,
        ),
        variable(
            "PATRONI_REWIND_PASSWORD",
            "of rewinder, which pg_rewind uses",
            &credentials.rewind,
        ),
        variable(
            "PATRONI_RESTAPI_PASSWORD",
            "of the REST API's user, patroni",
            &credentials.rest,
        ),
        variable(
            "HAGEN_APPLICATION_PASSWORD",
            "of the services' role",
            &credentials.application,
        ),
        variable(
            "DATA_SOURCE_PASS",
            "of monitor, the exporter's role",
            &credentials.monitoring,
        ),
    ];
    for repository in site.repositories("") {
        for secret in repository.secrets {
            let given = !secret.variable.ends_with("_CIPHER_PASS");
            all.push(HostEnvVariable {
                given,
                ..variable(&secret.variable, &secret.meaning, &secret.reference)
            });
        }
    }
    all
}

/// The files with the service keys of Google Cloud Storage.
pub(super) fn key_files(site: &PatroniHostSite<'_>) -> Vec<HostEnvVariable> {
    let key_file = |repository: PgbackrestRepository| {
        repository.key_file.map(|reference| HostEnvVariable {
            name: format!("repo{}-gcs-key.json", repository.number),
            meaning: format!("the service key of {}", repository.name),
            reference,
            given: true,
        })
    };
    site.repositories("").into_iter().filter_map(key_file).collect()
}

/// The page of the cluster.
pub(crate) fn render_readme(out: &mut HostOutput<'_, '_, '_>) {
    let context = build_page(out.site);
    out.push(
        "README.md",
        ArtifactKind::Markdown,
        "patroni/hosts/README.md.tera",
        &context,
    );
    RunbookStore::for_postgres(out.site.cluster, out.site.region).render_runbooks(&context, out.jobs);
}

fn build_page(site: &PatroniHostSite<'_>) -> PatroniHostReadme {
    let spec = &site.cluster.spec;
    let config = site.members.first().map(|m| m.config.clone()).unwrap_or_default();
    let standby_regions = spec.cross_region.as_ref().filter(|_| site.region.is_primary());
    PatroniHostReadme {
        reach: addresses::client_addresses(site),
        small_site: small_site::small_site(site),
        cluster: site.cluster.name.clone(),
        region: site.region.name.clone(),
        scope: site.cluster.scope(),
        account: spec.account.clone(),
        role: site.role.word(),
        machines: site.hosts.iter().map(host_row).collect(),
        variables: env_variables(site),
        key_files: key_files(site),
        names: certificate_names(site),
        certificates: site.certificate_dir(),
        has_pool: site.cluster.has_pool(),
        holds_clients: site.cluster.holds_clients(),
        version: spec.version(),
        versions: site.hosts.iter().flat_map(|host| required_versions(site, host)).fold(
            Vec::new(),
            |mut all, needed| {
                if !all.contains(&needed) {
                    all.push(needed);
                }
                all
            },
        ),
        user: site.cluster.user.clone(),
        alternate_login: login::alternate_login(&site.cluster.user),
        database: site.cluster.database.clone(),
        monitoring: dcs::MONITORING,
        application_secret: site.cluster.credentials.application.clone(),
        monitoring_secret: site.cluster.credentials.monitoring.clone(),
        backup: spec.backup.is_some(),
        shared_directories: shared_directories(site, &config),
        needs: site
            .repositories(&config)
            .iter()
            .filter_map(|r| r.needs)
            .take(1)
            .collect(),
        ttl: spec.failover.ttl.to_string(),
        slot: names::standby_slot(&site.region.name),
        old_slot: names::standby_slot(&site.cluster.primary_region),
        unit: names::postgres_unit(&site.cluster.name, ""),
        etcdctl: etcdctl_command(site),
        firewall_rules: firewall_rules(site),
        example_config: format!("{config}/patroni.yml"),
        config_directory: config.clone(),
        environment_file: format!("{config}/{}.env", site.cluster.name),
        pool_port: spec.pool.port,
        router_port: spec.router.port,
        replica_port: spec.router.replica_port,
        sync_port: router::sync_check(site).map(|_| spec.router.sync_port),
        backup_port: backup::reads_standby(site).then_some(spec.ports.backup),
        common_name: site.cluster.object(),
        asked_primary: spec
            .backup
            .as_ref()
            .is_some_and(|b| b.from == Some(BackupSource::Primary)),
        primary_region: site.cluster.primary_region.clone(),
        first_member: site.members.first().map(|m| m.name.clone()).unwrap_or_default(),
        synchronous: spec.replication().is_synchronous(),
        subscriber_script: site.role == PostgresRole::Subscriber,
        passfile: subscription_fields(site).map(|fields| format!("{fields}:PASSWORD")),
        streams: standby_regions.is_some_and(|c| c.mode == CrossRegionMode::StreamingStandby),
        alerted: site.blueprint.spec.prometheus().is_some(),
        readers: standby_regions
            .iter()
            .flat_map(|c| &c.to)
            .map(|region| downstream_region(site, region))
            .collect(),
        standby_regions: standby_regions.map(|c| c.to.clone()).unwrap_or_default(),
    }
}

fn downstream_region(site: &PatroniHostSite<'_>, region: &str) -> DownstreamRegion {
    let logical = site
        .cluster
        .spec
        .cross_region
        .as_ref()
        .is_some_and(|c| c.mode == CrossRegionMode::Logical);
    let slot = if logical {
        let slot = names::subscriber_slot(region);
        let database = &site.cluster.database;
        format!(
            "--set slots.{slot}.type=logical --set slots.{slot}.database={database} --set slots.{slot}.plugin=pgoutput"
        )
    } else {
        format!("--set slots.{}.type=physical", names::standby_slot(region))
    };
    DownstreamRegion {
        region: region.to_owned(),
        slot,
    }
}

/// The names that certificates must cover: every host address, the region's endpoint and the virtual address.
pub(super) fn certificate_names(site: &PatroniHostSite<'_>) -> Vec<String> {
    let mut names: Vec<String> = site.hosts.iter().map(|h| h.address.clone()).collect();
    names.extend(site.cluster.endpoint(&site.region.name));
    names.extend(site.virtual_address().map(|address| address.to_string()));
    names.sort_unstable();
    names.dedup();
    names
}

/// The listening ports, grouped by client. Ports may differ between hosts, so all are listed.
fn firewall_rules(site: &PatroniHostSite<'_>) -> Vec<FirewallRule> {
    let spec = &site.cluster.spec;
    let members = site.members.iter().map(|m| m.ports);
    let etcd = site.etcd.iter().map(|m| m.ports);
    let mut between: Vec<u16> = members.clone().flat_map(|ports| [ports.postgres, ports.rest]).collect();
    between.extend(etcd.clone().flat_map(|ports| [ports.client, ports.peer]));
    between.extend(backup::reads_standby(site).then_some(spec.ports.backup));
    let mut services = vec![spec.router.port, spec.router.replica_port];
    services.extend(router::sync_check(site).map(|_| spec.router.sync_port));
    let mut watched: Vec<u16> = members.flat_map(|ports| [ports.rest, ports.exporter]).collect();
    watched.extend(etcd.map(EtcdPorts::metrics));
    watched.push(spec.router.metrics_port);
    watched.extend(spec.backup.as_ref().map(|_| names::PORT_PGBACKREST_EXPORTER));
    if site.cluster.has_pool() {
        services.push(spec.pool.port);
        watched.push(names::PORT_PGBOUNCER_EXPORTER);
    }
    let mut all = vec![("each other", between), ("the services", services)];
    if spec.cross_region.is_some() {
        all.push(("the hosts of the other regions", vec![spec.router.port]));
    }
    all.push(("Prometheus", watched));
    let sorted = |(from, mut ports): (&'static str, Vec<u16>)| {
        ports.sort_unstable();
        ports.dedup();
        FirewallRule { from, ports }
    };
    all.into_iter().map(sorted).collect()
}

/// etcd listens only on its host's address, and requires a client certificate with TLS.
fn etcdctl_command(site: &PatroniHostSite<'_>) -> String {
    let address = site
        .etcd
        .first()
        .map(|m| format!("{}:{}", m.address, m.ports.client))
        .unwrap_or_default();
    site.certificate_dir().map_or_else(
        || format!("etcdctl --endpoints=http://{address}"),
        |at| {
            format!("etcdctl --endpoints=https://{address} --cacert={at}/ca.crt --cert={at}/tls.crt --key={at}/tls.key")
        },
    )
}

fn host_row(host: &PatroniHost) -> PatroniHostRow {
    let files = |timed| {
        host.units
            .iter()
            .filter(|unit| unit.program.is_timed() == timed)
            .map(Unit::file)
            .collect()
    };
    let units = files(false);
    let timers = files(true);
    PatroniHostRow {
        name: host.name.clone(),
        address: host.address.clone(),
        config: host.config.clone(),
        units,
        timers,
    }
}
