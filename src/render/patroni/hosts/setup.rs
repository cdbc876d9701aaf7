//! What the hosts of a cluster need besides their files, and how their units start and take changes.

use super::pages;
use super::site::{Host, Site};
use super::units::ETCD_ACCOUNT;
use super::{backup, keepalived, member, procedures};
use crate::blueprint::raw::SecretRef;
use crate::blueprint::{BackupType, EtcdMember, Member, PostgresRole};
use crate::plan::address::host_port;
use crate::plan::{Program, Unit};
use crate::render::Family;
use crate::render::patroni::repository::needed_versions;
use crate::render::patroni::{dcs, versions};
use crate::render::setup::{
    Action, Certificate, Content, Directory, Form, HostSetup, Line, Package, SecretFile, Source, Stage, StoreSetup,
    certificate_files, within,
};

/// The setup of a cluster in a region. The members come first, so that a machine is named after its member.
pub fn of<'a>(site: &Site<'a>) -> StoreSetup<'a> {
    let mut hosts: Vec<&Host> = site.hosts.iter().collect();
    hosts.sort_by_key(|host| host.member.is_none());
    StoreSetup {
        section: "postgres",
        name: &site.cluster.name,
        region: site.region,
        family: Family::Patroni,
        directory: site.directory(),
        account: &site.cluster.spec.account,
        hosts: hosts.into_iter().map(|host| of_host(site, host)).collect(),
        scripted: Vec::new(),
        shares: site.repositories("").into_iter().filter_map(|repository| repository.directory).collect(),
        subscribes: site.role == PostgresRole::Subscriber,
    }
}

fn of_host(site: &Site<'_>, host: &Host) -> HostSetup {
    // Restores and old data go beside the data directory, so the account must own its parent.
    let beside = host.member.as_ref().and_then(|member| member.data.rsplit_once('/')).map(|(above, _)| above);
    let directory = |path: &str, owner: &str| Directory {
        path: path.to_owned(),
        owner: owner.to_owned(),
        mode: "0755",
        enforced: false,
    };
    let beside = beside.filter(|path| !path.is_empty()).map(|path| directory(path, &site.cluster.spec.account));
    HostSetup {
        name: host.name.clone(),
        address: host.address.clone(),
        config: host.config.clone(),
        takes_scripts: false,
        packages: host.units.iter().flat_map(|unit| packages(site, unit.program)).collect(),
        directories: beside.into_iter().chain([directory(&host.config, "root")]).collect(),
        secrets: secrets(site, host),
        certificate: certificate(site, host),
        sysctl: keepalived::setting(site, host).map(|_| {
            (format!("{}/{}/sysctl.conf", site.directory(), host.name), format!("60-hagen-{}.conf", site.cluster.name))
        }),
        guards: same_data(site, host).into_iter().collect(),
        actions: host.units.iter().flat_map(|unit| actions(site, host, unit)).collect(),
    }
}

/// A running member must keep its data directory and its major version.
fn same_data(site: &Site<'_>, host: &Host) -> Option<Action> {
    let (member, unit) = (host.member.as_ref()?, host.units.iter().find(|unit| unit.program == Program::Patroni)?);
    let arguments = [within(&host.config, "patroni.yml"), member.data.clone(), site.cluster.spec.version.to_string()];
    Some(Action::new(Stage::Patroni, "same_data", unit).with(arguments))
}

fn packages(site: &Site<'_>, program: Program) -> Vec<Package> {
    let cluster = site.cluster;
    let newer = |needed: versions::Needed| format!("{} or newer", needed.least);
    let curl = Package::new("curl", &["curl"], Source::Distribution, "any");
    let optional = |program, project, versions| vec![Package::new(program, &[], Source::Optional(project), versions)];
    match program {
        Program::Etcd => {
            let names = ["etcd-server", "etcd-client"];
            vec![Package::new("etcd", &names, Source::Distribution, newer(versions::etcd())).with_unit("etcd")]
        }
        Program::Patroni => {
            let version = cluster.spec.version;
            let (server, patroni) = (format!("postgresql-{version}"), newer(versions::patroni(cluster)));
            let mut all = vec![
                Package::new("PostgreSQL", &[&server], Source::Postgresql, version.to_string()).with_unit("postgresql"),
                Package::new("Patroni", &["patroni", "python3-etcd"], Source::Postgresql, patroni).with_unit("patroni"),
                curl,
            ];
            let pgbackrest =
                versions::pgbackrest(cluster, backup::reads_standby(site), needed_versions(site.repositories("")));
            all.extend(pgbackrest.map(|it| Package::new("pgBackRest", &["pgbackrest"], Source::Postgresql, newer(it))));
            all
        }
        Program::Haproxy => {
            let haproxy = Package::new("HAProxy", &["haproxy"], Source::Distribution, newer(versions::haproxy()));
            vec![haproxy.with_unit("haproxy"), curl]
        }
        Program::Keepalived => {
            let names = ["keepalived", "iproute2"];
            vec![Package::new("keepalived", &names, Source::Distribution, "2.2 or newer").with_unit("keepalived")]
        }
        Program::Pgbouncer => versions::pgbouncer(cluster)
            .map(|it| Package::new("PgBouncer", &["pgbouncer"], Source::Postgresql, newer(it)).with_unit("pgbouncer"))
            .into_iter()
            .collect(),
        Program::PostgresExporter => {
            optional(POSTGRES_EXPORTER, "prometheus-community/postgres_exporter", "0.16 or newer, but not 0.20.0")
        }
        Program::BackupExporter => optional(BACKUP_EXPORTER, "woblerr/pgbackrest_exporter", "0.23 or newer"),
        Program::PoolExporter => optional(POOL_EXPORTER, "prometheus-community/pgbouncer_exporter", "any"),
        _ => Vec::new(),
    }
}

/// The names by which the units call the exporters.
const POSTGRES_EXPORTER: &str = "prometheus-postgres-exporter";
const BACKUP_EXPORTER: &str = "pgbackrest_exporter";
const POOL_EXPORTER: &str = "pgbouncer_exporter";

fn secrets(site: &Site<'_>, host: &Host) -> Vec<SecretFile> {
    let (account, credentials) = (site.cluster.spec.account.as_str(), &site.cluster.credentials);
    let line = |form, name: &str, reference: &SecretRef| Line {
        form,
        name: name.to_owned(),
        reference: reference.clone(),
        given: false,
    };
    let mut all = Vec::new();
    let mut file = |destination: String, owner: &str, lines| {
        all.push(SecretFile { destination, owner: owner.to_owned(), content: Content::Lines(lines) });
    };
    if let Some(member) = &host.member {
        let variable = |it: pages::Variable| Line { given: it.given, ..line(Form::Variable, &it.name, &it.reference) };
        // systemd reads it, so the account needs no access.
        file(site.environment(host), "root", pages::variables(site).into_iter().map(variable).collect());
        if let Some(fields) = pages::subscription_fields(site) {
            file(member::passfile(member), account, vec![line(Form::Passfile, &fields, &credentials.replication)]);
        }
        for key in pages::key_files(site) {
            let whole = Line { given: true, ..line(Form::Whole, "", &key.reference) };
            file(within(&member.config, &key.name), account, vec![whole]);
        }
    }
    if host.router.is_some() && site.cluster.has_pool() {
        let logins =
            [(site.cluster.user.as_str(), &credentials.application), (dcs::MONITORING, &credentials.monitoring)];
        file(users(host), account, logins.map(|(user, reference)| line(Form::Login, user, reference)).into());
        file(site.pool_environment(host), "root", vec![line(Form::Variable, "PGPASSWORD", &credentials.monitoring)]);
    }
    all
}

fn users(host: &Host) -> String {
    within(&host.config, "userlist.txt")
}

fn certificate(site: &Site<'_>, host: &Host) -> Option<Certificate> {
    let serves = host.member.is_some() || host.router.is_some();
    let pools = host.router.is_some() && site.cluster.has_pool();
    let account = (host.member.is_some() || pools).then(|| site.cluster.spec.account.clone());
    Some(Certificate {
        directory: site.certificates()?,
        // Whoever has this name may read the database through pgBackRest's server.
        common_name: (host.member.is_some() && backup::reads_standby(site)).then(|| site.cluster.object()),
        // A client reaches any member through any router.
        names: if serves { pages::certificate_names(site) } else { vec![host.address.clone()] },
        readers: account.into_iter().chain(host.etcd.as_ref().map(|_| ETCD_ACCOUNT.to_owned())).collect(),
    })
}

fn actions(site: &Site<'_>, host: &Host, unit: &Unit) -> Vec<Action> {
    let own = |file: &str| [within(&host.config, file)];
    let tls: Vec<String> = site.certificates().iter().flat_map(|directory| certificate_files(directory)).collect();
    let authority = tls.first().cloned();
    let environment = [site.environment(host)];
    let action = |stage, function| Action::new(stage, function, unit);
    let exporter = |program| action(Stage::Upkeep, "exporter").with([program]);
    let rest = |member: &Member| procedures::rest(site, member);
    let one = match (unit.program, &host.member) {
        (Program::Etcd, _) => {
            let Some(member) = &host.etcd else { return Vec::new() };
            let (tls, all) = (etcd_tls(site), site.etcd.iter().map(|it| etcd_url(site, it, it.ports.client)));
            let all = all.collect::<Vec<_>>().join(",");
            let [client, peer] = [member.ports.client, member.ports.peer].map(|port| etcd_url(site, member, port));
            return vec![
                action(Stage::Etcd, "etcd_member")
                    .with(own("etcd.yml"))
                    .with([member.data.clone(), member.name.clone(), peer, all.clone()])
                    .with(&tls),
                // It reads its certificate at every handshake, but the authority only at its start.
                action(Stage::Quorum, "etcd_quorum")
                    .restarts(own("etcd.yml"))
                    .restarts(authority)
                    .with([client, all])
                    .with(&tls),
            ];
        }
        (Program::Patroni, Some(member)) => action(Stage::Patroni, "patroni_member")
            .reloads(own("patroni.yml"))
            .reloads(tls)
            .restarts(environment)
            .with([rest(member), member.data.clone()]),
        (Program::BackupServer, _) => {
            action(Stage::Patroni, "harmless").reloads(own("pgbackrest.conf")).reloads(tls).restarts(environment)
        }
        (Program::Haproxy, _) => action(Stage::Routers, "serving").reloads(own("haproxy.cfg")).reloads(authority),
        (Program::Pgbouncer, _) => {
            action(Stage::Routers, "serving").reloads(own("pgbouncer.ini")).reloads([users(host)]).reloads(tls)
        }
        (Program::Keepalived, _) => action(Stage::Routers, "serving").reloads(own("keepalived.conf")),
        (Program::PostgresExporter, _) => exporter(POSTGRES_EXPORTER).restarts(environment),
        (Program::BackupExporter, _) => exporter(BACKUP_EXPORTER).restarts(environment),
        (Program::PoolExporter, _) => exporter(POOL_EXPORTER).restarts([site.pool_environment(host)]),
        (Program::Backup(BackupType::Full), Some(member)) if site.role != PostgresRole::Standby => {
            action(Stage::Upkeep, "backup_timer").with([rest(member)])
        }
        _ => action(Stage::Upkeep, "harmless"),
    };
    vec![one]
}

fn etcd_url(site: &Site<'_>, member: &EtcdMember, port: u16) -> String {
    let scheme = if site.certificates().is_some() { "https" } else { "http" };
    format!("{scheme}://{}", host_port(&member.address, port))
}

/// The options with which `etcdctl` logs in.
fn etcd_tls(site: &Site<'_>) -> Vec<String> {
    let files = site.certificates().into_iter().flat_map(|directory| certificate_files(&directory));
    ["cacert", "cert", "key"].into_iter().zip(files).map(|(option, file)| format!("--{option}={file}")).collect()
}
