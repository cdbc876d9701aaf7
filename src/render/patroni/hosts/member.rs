//! patroni.yml of a member, and the script that runs once in the life of a cluster.

use serde::Serialize;
use serde_json::Value;

use super::output::HostOutput;
use super::site::{PatroniHost, PatroniHostSite};
use crate::blueprint::raw::{CrossRegionMode, Watchdog};
use crate::blueprint::{Member, PostgresRole, names};
use crate::plan::address::host_port;
use crate::render::ArtifactKind;
use crate::render::patroni::dcs;
use crate::render::patroni::fetch_wal::{self, FetchWalScript};
use crate::render::patroni::subscriber::{Subscriber, SubscriberInputs};

#[derive(Serialize)]
struct Patroni {
    name: String,
    zone: String,
    scope: String,
    namespace: String,
    environment: String,
    rest: String,
    rest_user: &'static str,
    postgres: String,
    etcd: Vec<String>,
    certificates: Option<String>,
    sslmode: &'static str,
    dcs: Value,
    superuser: &'static str,
    replication: &'static str,
    rewind: &'static str,
    config: String,
    data: String,
    bin: String,
    pgpass: String,
    parameters: Value,
    backup: bool,
    restore_command: String,
    pgbackrest: String,
    watchdog: &'static str,
}

#[derive(Serialize)]
struct PostInit {
    database: String,
    user: String,
    monitoring: &'static str,
    replication: &'static str,
    psql: String,
    publication: Option<&'static str>,
    pgbackrest: Option<String>,
    stanza: String,
}

/// The files of a member.
pub(crate) fn render_files(out: &mut HostOutput<'_, '_, '_>, host: &PatroniHost, member: &Member) {
    let site = out.site;
    out.push_host_file(
        host,
        "patroni.yml",
        ArtifactKind::Patroni,
        "patroni/hosts/patroni.yml.tera",
        &patroni_config(site, host, member),
    );
    let cross = site.cluster.spec.cross_region.as_ref();
    let logical = cross.is_some_and(|c| c.mode == CrossRegionMode::Logical);
    let context = PostInit {
        database: site.cluster.database.clone(),
        user: site.cluster.user.clone(),
        monitoring: dcs::MONITORING,
        replication: dcs::REPLICATION,
        psql: format!("{}/psql", member.bin),
        publication: (logical && site.role == PostgresRole::Primary).then_some(dcs::PUBLICATION),
        pgbackrest: site
            .cluster
            .spec
            .backup
            .as_ref()
            .map(|_| format!("{}/pgbackrest.conf", member.config)),
        stanza: names::stanza(&site.cluster.name),
    };
    out.push_host_file(
        host,
        "post-init.sh",
        ArtifactKind::Shell,
        "patroni/hosts/post-init.sh.tera",
        &context,
    );
    if site.cluster.spec.backup.is_some() {
        out.push_host_file(
            host,
            FetchWalScript::NAME,
            ArtifactKind::Shell,
            FetchWalScript::TEMPLATE,
            &FetchWalScript::new(),
        );
    }
    let place = SubscriberInputs {
        bin: member.bin.clone(),
        run: member.run.clone(),
        port: member.ports.postgres,
        endpoint_port: site.cluster.spec.router.port,
        passfile: passfile_path(member),
        password: "HAGEN_APPLICATION_PASSWORD",
        certificates: site.certificate_dir(),
        sslmode: "verify-full",
    };
    if let Some(context) = Subscriber::new(site.cluster, site.region, place) {
        out.push_host_file(
            host,
            "subscribe.sh",
            ArtifactKind::Shell,
            Subscriber::SUBSCRIBE,
            &context,
        );
        out.push_host_file(host, "subscriber.sh", ArtifactKind::Shell, Subscriber::STEPS, &context);
    }
}

fn patroni_config(site: &PatroniHostSite<'_>, host: &PatroniHost, member: &Member) -> Patroni {
    let spec = &site.cluster.spec;
    let pgbackrest = site.pgbackrest_command(&member.config);
    Patroni {
        name: member.name.clone(),
        zone: member.zone.clone(),
        scope: site.cluster.scope(),
        namespace: dcs::key_namespace(&site.blueprint.name),
        environment: site.env_file(host),
        rest: host_port(&member.address, member.ports.rest),
        rest_user: dcs::REST_USER,
        postgres: host_port(&member.address, member.ports.postgres),
        etcd: site
            .etcd
            .iter()
            .map(|m| host_port(&m.address, m.ports.client))
            .collect(),
        certificates: site.certificate_dir(),
        sslmode: site.sslmode(),
        dcs: dcs::bootstrap_section(&site.dcs_inputs()),
        superuser: dcs::SUPERUSER,
        replication: dcs::REPLICATION,
        rewind: dcs::REWIND,
        config: member.config.clone(),
        data: member.data.clone(),
        bin: member.bin.clone(),
        pgpass: format!("{}/patroni-{}.pgpass", member.run, site.cluster.name),
        parameters: local_parameters(site, member, &pgbackrest),
        backup: spec.backup.is_some(),
        restore_command: fetch_wal::restore_command(&member.config, &pgbackrest),
        pgbackrest,
        watchdog: match spec.failover.watchdog {
            Watchdog::Disabled => "off",
            Watchdog::Automatic => "automatic",
            Watchdog::Required => "required",
        },
    }
}

/// Per-member parameters, mostly directories. Patroni controls none of them.
fn local_parameters(site: &PatroniHostSite<'_>, member: &Member, pgbackrest: &str) -> Value {
    let mut own = serde_json::Map::new();
    let mut set = |name: &str, value: String| {
        // A parameter in the blueprint is cluster-wide and takes precedence.
        if !site.cluster.spec.parameters.contains_key(name) {
            own.insert(name.to_owned(), value.into());
        }
    };
    set("unix_socket_directories", member.run.clone());
    set("logging_collector", "on".to_owned());
    set("log_directory", member.log.clone());
    set("log_filename", format!("{}%a.log", log_file_prefix(site)));
    set("log_rotation_age", "1d".to_owned());
    set("log_rotation_size", "0".to_owned());
    set("log_truncate_on_rotation", "on".to_owned());
    set("log_line_prefix", "%m [%p] %q%u@%d ".to_owned());
    if site.cluster.spec.backup.is_some() {
        set("archive_command", dcs::archive_command(pgbackrest));
    }
    own.into()
}

/// The start of the names of PostgreSQL's log files. The day of the week follows it.
pub(super) fn log_file_prefix(site: &PatroniHostSite<'_>) -> String {
    format!("postgresql-{}-", site.cluster.name)
}

/// The password file with which a subscription logs in to the publisher.
pub(crate) fn passfile_path(member: &Member) -> String {
    format!("{}/subscription.pgpass", member.config)
}
