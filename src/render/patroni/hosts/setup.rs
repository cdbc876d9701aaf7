//! The packages, secrets and certificates of a cluster's hosts, and how their units start and reload.

use super::pages;
use super::site::{PatroniHost, PatroniHostSite};
use super::units::ETCD_ACCOUNT;
use super::{backup, keepalived, member, procedures};
use crate::blueprint::raw::SecretRef;
use crate::blueprint::{BackupType, EtcdMember, Member, PostgresRole};
use crate::plan::address::host_port;
use crate::plan::versions::OutsideProgram;
use crate::plan::{Program, Unit};
use crate::render::Family;
use crate::render::patroni::repository::needed_versions;
use crate::render::patroni::{dcs, versions};
use crate::render::setup::{
    Content, HostCertificate, HostPackage, HostSetup, InstallStage, PackageSource, SecretFile, SecretLine,
    SecretLineFormat, SetupDirectory, StoreSetup, UnitAction, certificate_files, join_path,
};

/// The setup of a cluster in a region. The members come first, so that a machine is named after its member.
pub(crate) fn store_setup<'a>(site: &PatroniHostSite<'a>) -> StoreSetup<'a> {
    let mut hosts: Vec<&PatroniHost> = site.hosts.iter().collect();
    hosts.sort_by_key(|host| host.member.is_none());
    StoreSetup {
        section: "postgres",
        name: &site.cluster.name,
        region: site.region,
        family: Family::Patroni,
        directory: site.output_dir(),
        account: &site.cluster.spec.account,
        hosts: hosts.into_iter().map(|host| host_setup(site, host)).collect(),
        scripted: Vec::new(),
        shares: site
            .repositories("")
            .into_iter()
            .filter_map(|repository| repository.directory)
            .collect(),
        subscribes: site.role == PostgresRole::Subscriber,
    }
}

fn host_setup(site: &PatroniHostSite<'_>, host: &PatroniHost) -> HostSetup {
    // Restores and old data go beside the data directory, so the account must own its parent.
    let data_parent = host
        .member
        .as_ref()
        .and_then(|member| member.data.rsplit_once('/'))
        .map(|(parent, _)| parent);
    let directory = |path: &str, owner: &str| SetupDirectory {
        path: path.to_owned(),
        owner: owner.to_owned(),
        mode: "0755",
        enforced: false,
    };
    let data_parent = data_parent
        .filter(|path| !path.is_empty())
        .map(|path| directory(path, &site.cluster.spec.account));
    HostSetup {
        name: host.name.clone(),
        address: host.address.clone(),
        config: host.config.clone(),
        takes_scripts: false,
        packages: host
            .units
            .iter()
            .flat_map(|unit| required_packages(site, unit.program))
            .collect(),
        directories: data_parent
            .into_iter()
            .chain([directory(&host.config, "root")])
            .collect(),
        secrets: secret_files(site, host),
        certificate: host_certificate(site, host),
        sysctl: keepalived::nonlocal_bind_sysctl(site, host).map(|_| {
            (
                format!("{}/{}/sysctl.conf", site.output_dir(), host.name),
                format!("60-hagen-{}.conf", site.cluster.name),
            )
        }),
        guards: member_guards(site, host).into_iter().flatten().collect(),
        actions: host
            .units
            .iter()
            .flat_map(|unit| unit_actions(site, host, unit))
            .collect(),
    }
}

/// A running member must keep its data directory and its major version. Both actions read the old patroni.yml.
fn member_guards(site: &PatroniHostSite<'_>, host: &PatroniHost) -> Option<[UnitAction; 2]> {
    let member = host.member.as_ref()?;
    let unit = host.units.iter().find(|unit| unit.program == Program::Patroni)?;
    let arguments = [
        join_path(&host.config, "patroni.yml"),
        member.data.clone(),
        site.cluster.spec.version().to_string(),
    ];
    Some([
        UnitAction::new(InstallStage::Patroni, "same_data", unit).with_args(arguments),
        UnitAction::new(InstallStage::Settings, "keep_former_settings", unit).with_args([&host.config]),
    ])
}

fn required_packages(site: &PatroniHostSite<'_>, program: Program) -> Vec<HostPackage> {
    let cluster = site.cluster;
    let supported = |program: OutsideProgram| program.versions().requirement();
    let curl = HostPackage::new("curl", &["curl"], PackageSource::Distribution, "any");
    let optional = |program, project, versions| {
        vec![HostPackage::new(
            program,
            &[],
            PackageSource::Optional(project),
            versions,
        )]
    };
    match program {
        Program::Etcd => {
            let names = ["etcd-server", "etcd-client"];
            vec![
                HostPackage::new(
                    "etcd",
                    &names,
                    PackageSource::Distribution,
                    supported(OutsideProgram::Etcd),
                )
                .with_unit("etcd"),
            ]
        }
        Program::Patroni => {
            let version = cluster.spec.version();
            let server = format!("postgresql-{version}");
            let patroni = supported(OutsideProgram::Patroni);
            let mut all = vec![
                HostPackage::new("PostgreSQL", &[&server], PackageSource::Postgresql, version.to_string())
                    .with_unit("postgresql"),
                HostPackage::new(
                    "Patroni",
                    &["patroni", "python3-etcd"],
                    PackageSource::Postgresql,
                    patroni,
                )
                .with_unit("patroni"),
                curl,
            ];
            let pgbackrest = versions::min_pgbackrest(
                cluster,
                backup::reads_standby(site),
                needed_versions(site.repositories("")),
            );
            all.extend(pgbackrest.map(|required| {
                let range = OutsideProgram::Pgbackrest.versions().requirement_from(required.least);
                HostPackage::new("pgBackRest", &["pgbackrest"], PackageSource::Postgresql, range)
            }));
            all
        }
        Program::Haproxy => {
            let haproxy = HostPackage::new(
                "HAProxy",
                &["haproxy"],
                PackageSource::Distribution,
                supported(OutsideProgram::Haproxy),
            );
            vec![haproxy.with_unit("haproxy"), curl]
        }
        Program::Keepalived => {
            let names = ["keepalived", "iproute2"];
            vec![
                HostPackage::new(
                    "keepalived",
                    &names,
                    PackageSource::Distribution,
                    supported(OutsideProgram::Keepalived),
                )
                .with_unit("keepalived"),
            ]
        }
        Program::Pgbouncer => versions::min_pgbouncer(cluster)
            .map(|required| {
                let range = OutsideProgram::Pgbouncer.versions().requirement_from(required.least);
                HostPackage::new("PgBouncer", &["pgbouncer"], PackageSource::Postgresql, range).with_unit("pgbouncer")
            })
            .into_iter()
            .collect(),
        Program::PostgresExporter => {
            let range = format!("{}; not 0.20.0", supported(OutsideProgram::PostgresExporter));
            optional(POSTGRES_EXPORTER, "prometheus-community/postgres_exporter", range)
        }
        Program::BackupExporter => optional(
            BACKUP_EXPORTER,
            "woblerr/pgbackrest_exporter",
            supported(OutsideProgram::PgbackrestExporter),
        ),
        Program::PoolExporter => optional(
            POOL_EXPORTER,
            "prometheus-community/pgbouncer_exporter",
            supported(OutsideProgram::PgbouncerExporter),
        ),
        _ => Vec::new(),
    }
}

/// The names by which the units call the exporters.
const POSTGRES_EXPORTER: &str = "prometheus-postgres-exporter";
const BACKUP_EXPORTER: &str = "pgbackrest_exporter";
const POOL_EXPORTER: &str = "pgbouncer_exporter";

fn secret_files(site: &PatroniHostSite<'_>, host: &PatroniHost) -> Vec<SecretFile> {
    let account = site.cluster.spec.account.as_str();
    let credentials = &site.cluster.credentials;
    let line = |form, name: &str, reference: &SecretRef| SecretLine {
        form,
        name: name.to_owned(),
        reference: reference.clone(),
        given: false,
    };
    let mut all = Vec::new();
    let mut file = |destination: String, owner: &str, lines| {
        all.push(SecretFile {
            destination,
            owner: owner.to_owned(),
            content: Content::Lines(lines),
        });
    };
    if let Some(member) = &host.member {
        let variable = |entry: pages::HostEnvVariable| SecretLine {
            given: entry.given,
            ..line(SecretLineFormat::Variable, &entry.name, &entry.reference)
        };
        // systemd reads it, so the account needs no access.
        file(
            site.env_file(host),
            "root",
            pages::env_variables(site).into_iter().map(variable).collect(),
        );
        if let Some(fields) = pages::subscription_fields(site) {
            file(
                member::passfile_path(member),
                account,
                vec![line(SecretLineFormat::Passfile, &fields, &credentials.replication)],
            );
        }
        for key in pages::key_files(site) {
            let whole = SecretLine {
                given: true,
                ..line(SecretLineFormat::Whole, "", &key.reference)
            };
            file(join_path(&member.config, &key.name), account, vec![whole]);
        }
    }
    if host.router.is_some() && site.cluster.has_pool() {
        let logins = [
            (site.cluster.user.as_str(), &credentials.application),
            (dcs::MONITORING, &credentials.monitoring),
        ];
        file(
            userlist_path(host),
            account,
            logins
                .map(|(user, reference)| line(SecretLineFormat::Login, user, reference))
                .into(),
        );
        file(
            site.pool_env_file(host),
            "root",
            vec![line(SecretLineFormat::Variable, "PGPASSWORD", &credentials.monitoring)],
        );
    }
    all
}

fn userlist_path(host: &PatroniHost) -> String {
    join_path(&host.config, "userlist.txt")
}

fn host_certificate(site: &PatroniHostSite<'_>, host: &PatroniHost) -> Option<HostCertificate> {
    let serves = host.member.is_some() || host.router.is_some();
    let pools = host.router.is_some() && site.cluster.has_pool();
    let account = (host.member.is_some() || pools).then(|| site.cluster.spec.account.clone());
    Some(HostCertificate {
        directory: site.certificate_dir()?,
        // Whoever has this name may read the database through pgBackRest's server.
        common_name: (host.member.is_some() && backup::reads_standby(site)).then(|| site.cluster.object()),
        // A client reaches any member through any router.
        names: if serves {
            pages::certificate_names(site)
        } else {
            vec![host.address.clone()]
        },
        readers: account
            .into_iter()
            .chain(host.etcd.as_ref().map(|_| ETCD_ACCOUNT.to_owned()))
            .collect(),
    })
}

fn unit_actions(site: &PatroniHostSite<'_>, host: &PatroniHost, unit: &Unit) -> Vec<UnitAction> {
    let own = |file: &str| [join_path(&host.config, file)];
    let tls: Vec<String> = site
        .certificate_dir()
        .iter()
        .flat_map(|directory| certificate_files(directory))
        .collect();
    let authority = tls.first().cloned();
    let environment = [site.env_file(host)];
    let action = |stage, function| UnitAction::new(stage, function, unit);
    let exporter = |program| action(InstallStage::Upkeep, "exporter").with_args([program]);
    let rest = |member: &Member| procedures::rest_url(site, member);
    let single = match (unit.program, &host.member) {
        (Program::Etcd, _) => {
            let Some(member) = &host.etcd else { return Vec::new() };
            let tls = etcd_tls(site);
            let all = site.etcd.iter().map(|node| etcd_url(site, node, node.ports.client));
            let all = all.collect::<Vec<_>>().join(",");
            let [client, peer] = [member.ports.client, member.ports.peer].map(|port| etcd_url(site, member, port));
            return vec![
                action(InstallStage::Etcd, "etcd_member")
                    .with_args(own("etcd.yml"))
                    .with_args([member.data.clone(), member.name.clone(), peer, all.clone()])
                    .with_args(&tls),
                // etcd reads its certificate at every handshake, but the CA only at startup.
                action(InstallStage::Quorum, "etcd_quorum")
                    .restart_on(own("etcd.yml"))
                    .restart_on(authority)
                    .with_args([client, all])
                    .with_args(&tls),
            ];
        }
        (Program::Patroni, Some(member)) => {
            return vec![
                action(InstallStage::Settings, "early_settings").with_args([&host.config]),
                action(InstallStage::Patroni, "patroni_member")
                    .reload_on(own("patroni.yml"))
                    .reload_on(tls)
                    .restart_on(environment)
                    .with_args([rest(member), member.data.clone()]),
                action(InstallStage::Confirmation, "confirm_settings").with_args([&host.config]),
            ];
        }
        (Program::BackupServer, _) => action(InstallStage::Patroni, "harmless")
            .reload_on(own("pgbackrest.conf"))
            .reload_on(tls)
            .restart_on(environment),
        (Program::Haproxy, _) => action(InstallStage::Routers, "serving")
            .reload_on(own("haproxy.cfg"))
            .reload_on(authority),
        (Program::Pgbouncer, _) => action(InstallStage::Routers, "serving")
            .reload_on(own("pgbouncer.ini"))
            .reload_on([userlist_path(host)])
            .reload_on(tls),
        (Program::Keepalived, _) => action(InstallStage::Routers, "serving").reload_on(own("keepalived.conf")),
        (Program::PostgresExporter, _) => exporter(POSTGRES_EXPORTER).restart_on(environment),
        (Program::BackupExporter, _) => exporter(BACKUP_EXPORTER).restart_on(environment),
        (Program::PoolExporter, _) => exporter(POOL_EXPORTER).restart_on([site.pool_env_file(host)]),
        (Program::Backup(BackupType::Full), Some(member)) if site.role != PostgresRole::Standby => {
            action(InstallStage::Upkeep, "backup_timer").with_args([rest(member)])
        }
        _ => action(InstallStage::Upkeep, "harmless"),
    };
    vec![single]
}

fn etcd_url(site: &PatroniHostSite<'_>, member: &EtcdMember, port: u16) -> String {
    let scheme = if site.certificate_dir().is_some() {
        "https"
    } else {
        "http"
    };
    format!("{scheme}://{}", host_port(&member.address, port))
}

/// The options with which `etcdctl` logs in.
fn etcd_tls(site: &PatroniHostSite<'_>) -> Vec<String> {
    let files = site
        .certificate_dir()
        .into_iter()
        .flat_map(|directory| certificate_files(&directory));
    ["cacert", "cert", "key"]
        .into_iter()
        .zip(files)
        .map(|(option, file)| format!("--{option}={file}"))
        .collect()
}
