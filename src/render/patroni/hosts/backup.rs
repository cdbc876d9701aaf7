//! pgbackrest.conf, the scripts that run backups and restore one for a test, and when they run.

use serde::Serialize;

use super::output::HostOutput;
use super::site::{PatroniHost, PatroniHostSite};
use crate::blueprint::raw::Cron;
use crate::blueprint::{Member, names};
use crate::plan::Program;
use crate::plan::address::host_port;
use crate::render::ArtifactKind;
use crate::render::calendar::on_calendar;
use crate::render::patroni::dcs;
use crate::render::patroni::drill::Drill;
use crate::render::patroni::repository::PgbackrestOption;

#[derive(Serialize)]
struct Pgbackrest {
    stanza: String,
    repositories: Vec<RepositorySection>,
    spool: String,
    lock: String,
    log: String,
    data: String,
    port: u16,
    run: String,
    superuser: &'static str,
    environment: String,
    server: Option<PgbackrestServer>,
}

/// pgBackRest's own server, where standbys are read through it.
#[derive(Serialize)]
struct PgbackrestServer {
    address: String,
    port: u16,
    certificates: String,
    common_name: String,
}

/// Another member, as the backup of the primary reads it.
#[derive(Serialize)]
struct PgbackrestPeer {
    name: String,
    address: String,
    backup_port: u16,
    config: String,
    data: String,
    port: u16,
    run: String,
}

#[derive(Serialize)]
struct ServerScript {
    config: String,
    common_name: String,
}

#[derive(Serialize)]
struct RepositorySection {
    name: String,
    needs: Option<&'static str>,
    settings: Vec<PgbackrestOption>,
}

#[derive(Serialize)]
struct HostBackupScript {
    stanza: String,
    config: String,
    primary_url: String,
    ca: Option<String>,
    repositories: Vec<usize>,
    data: String,
    bin: String,
    run: String,
    /// The socket directory of the member's PostgreSQL.
    socket: String,
    port: u16,
    superuser: &'static str,
    /// The members that may be read instead of the primary; empty if backups read the primary.
    peers: Vec<PgbackrestPeer>,
    certificates: Option<String>,
    push: Option<String>,
    metric_backup: &'static str,
    metric_standby: &'static str,
    metric_restore: &'static str,
    #[serde(flatten)]
    drill: Drill,
}

#[derive(Serialize)]
struct BackupServiceUnit {
    cluster: String,
    what: String,
    account: String,
    environment: String,
    command: String,
    patroni: String,
}

#[derive(Serialize)]
struct Timer {
    cluster: String,
    what: String,
    written: String,
    calendar: Vec<String>,
}

/// The archive queue is next to the data, on a persistent disk.
pub(crate) fn spool_dir(member: &Member) -> String {
    format!("{}-spool", member.data)
}

/// The target of test restores.
pub(crate) fn verify_dir(member: &Member) -> String {
    format!("{}-verify", member.data)
}

/// The target of a restore for inspecting a point in time.
pub(crate) fn inspection_dir(member: &Member) -> String {
    format!("{}-look", member.data)
}

/// The file with a member's locks.
pub(crate) fn lock_path(site: &PatroniHostSite<'_>, member: &Member) -> String {
    format!("{}/pgbackrest-{}", member.run, site.cluster.name)
}

/// The files of a member's backups.
pub(crate) fn render_files(out: &mut HostOutput<'_, '_, '_>, host: &PatroniHost, member: &Member) {
    let site = out.site;
    if site.cluster.spec.backup.is_none() {
        return;
    }
    let repositories = site.repositories(&member.config);
    let numbers = repositories.iter().map(|r| r.number).collect();
    let groups = repositories.into_iter().map(|r| RepositorySection {
        name: r.name,
        needs: r.needs,
        settings: r.settings,
    });
    let conf = Pgbackrest {
        stanza: names::stanza(&site.cluster.name),
        repositories: groups.collect(),
        spool: spool_dir(member),
        lock: lock_path(site, member),
        log: member.log.clone(),
        data: member.data.clone(),
        port: member.ports.postgres,
        run: member.run.clone(),
        superuser: dcs::SUPERUSER,
        environment: site.env_file(host),
        server: tls_server(site, member),
    };
    out.push_host_file(
        host,
        "pgbackrest.conf",
        ArtifactKind::Pgbackrest,
        "patroni/hosts/pgbackrest.conf.tera",
        &conf,
    );
    let certificates = site.certificate_dir();
    let scheme = if certificates.is_some() { "https" } else { "http" };
    let gateway = site
        .blueprint
        .spec
        .prometheus()
        .and_then(|m| m.exporters.pushgateway.as_ref());
    let script = HostBackupScript {
        stanza: names::stanza(&site.cluster.name),
        config: format!("{}/pgbackrest.conf", member.config),
        primary_url: format!("{scheme}://{}/primary", host_port(&member.address, member.ports.rest)),
        ca: certificates.as_ref().map(|c| format!("{c}/ca.crt")),
        repositories: numbers,
        data: verify_dir(member),
        bin: member.bin.clone(),
        run: format!("{}/verify-{}", member.run, site.cluster.name),
        socket: member.run.clone(),
        port: member.ports.postgres,
        superuser: dcs::SUPERUSER,
        peers: backup_peers(site, member),
        certificates,
        push: gateway.map(|address| {
            names::push_url(
                address,
                "postgres-backup",
                &site.blueprint.namespace,
                &site.cluster.name,
            )
        }),
        metric_backup: names::METRIC_BACKUP,
        metric_standby: names::METRIC_BACKUP_STANDBY,
        metric_restore: names::METRIC_RESTORE,
        drill: Drill::new(site.cluster),
    };
    out.push_host_file(
        host,
        "backup.sh",
        ArtifactKind::Shell,
        "patroni/hosts/backup.sh.tera",
        &script,
    );
    if reads_standby(site) {
        let script = ServerScript {
            config: format!("{}/pgbackrest.conf", member.config),
            common_name: site.cluster.object(),
        };
        out.push_host_file(
            host,
            "backup-server.sh",
            ArtifactKind::Shell,
            "patroni/hosts/backup-server.sh.tera",
            &script,
        );
    }
    if host.units.iter().any(|unit| unit.program == Program::VerifyBackup) {
        out.push_host_file(
            host,
            "verify-backup.sh",
            ArtifactKind::Shell,
            "patroni/hosts/verify-backup.sh.tera",
            &script,
        );
    }
    render_timers(out, host, member);
}

/// Whether backups here read a standby, so that every member has pgBackRest's server.
pub(crate) fn reads_standby(site: &PatroniHostSite<'_>) -> bool {
    site.cluster.backs_up_from_standby(site.region)
}

fn tls_server(site: &PatroniHostSite<'_>, member: &Member) -> Option<PgbackrestServer> {
    let certificates = site.certificate_dir().filter(|_| reads_standby(site))?;
    Some(PgbackrestServer {
        address: member.address.clone(),
        port: member.ports.backup,
        certificates,
        common_name: site.cluster.object(),
    })
}

/// The other members, where a backup may read them.
fn backup_peers(site: &PatroniHostSite<'_>, member: &Member) -> Vec<PgbackrestPeer> {
    let others = site
        .members
        .iter()
        .filter(|m| reads_standby(site) && m.name != member.name);
    let peer = |m: &Member| PgbackrestPeer {
        name: m.name.clone(),
        address: m.address.clone(),
        backup_port: m.ports.backup,
        config: format!("{}/pgbackrest.conf", m.config),
        data: m.data.clone(),
        port: m.ports.postgres,
        run: m.run.clone(),
    };
    others.map(peer).collect()
}

/// A timer.
struct ScheduledProgram<'a> {
    description: String,
    time: &'a Cron,
    /// The schedules that take precedence over this one.
    replaced_by: Vec<&'a Cron>,
    command: String,
}

/// The schedule and command of a program, if a timer starts it.
fn scheduled_program<'a>(
    site: &PatroniHostSite<'a>,
    member: &Member,
    program: Program,
) -> Option<ScheduledProgram<'a>> {
    let backup = site.cluster.spec.backup.as_ref()?;
    let (word, time, replaced_by, script) = match program {
        Program::Backup(kind) => (
            kind.word(),
            kind.schedule(backup)?,
            kind.larger(backup),
            format!("backup.sh {}", kind.word()),
        ),
        Program::VerifyBackup => (
            "verify",
            backup.verify.as_ref()?,
            Vec::new(),
            "verify-backup.sh".to_owned(),
        ),
        _ => return None,
    };
    Some(ScheduledProgram {
        description: format!("backup-{word}"),
        time,
        replaced_by,
        command: format!("{}/{script}", member.config),
    })
}

fn render_timers(out: &mut HostOutput<'_, '_, '_>, host: &PatroniHost, member: &Member) {
    let site = out.site;
    for planned in &host.units {
        let Some(ScheduledProgram {
            description,
            time,
            replaced_by,
            command,
        }) = scheduled_program(site, member, planned.program)
        else {
            continue;
        };
        let unit = &planned.name;
        let service = BackupServiceUnit {
            cluster: site.cluster.name.clone(),
            what: description.clone(),
            account: site.cluster.spec.account.clone(),
            environment: site.env_file(host),
            command,
            patroni: format!("{}.service", site.unit_name(Program::Patroni)),
        };
        out.push_host_file(
            host,
            &format!("{unit}.service"),
            ArtifactKind::Systemd,
            "patroni/hosts/backup.service.tera",
            &service,
        );
        let timer = Timer {
            cluster: site.cluster.name.clone(),
            what: description,
            written: time.to_string(),
            calendar: on_calendar(time, &replaced_by),
        };
        out.push_host_file(
            host,
            &format!("{unit}.timer"),
            ArtifactKind::Systemd,
            "patroni/hosts/backup.timer.tera",
            &timer,
        );
    }
}
