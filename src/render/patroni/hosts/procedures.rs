//! Scripts for manual procedures: point-in-time recovery, rebuilding a member, promoting a region.

use std::collections::BTreeSet;

use serde::Serialize;

use super::backup;
use super::member::log_file_prefix;
use super::output::HostOutput;
use super::site::{PatroniHost, PatroniHostSite};
use crate::assess::region::ARCHIVE_SILENCE;
use crate::blueprint::{BackupType, Member, PostgresRole, names};
use crate::plan::Program;
use crate::plan::address::host_port;
use crate::render::ArtifactKind;
use crate::render::patroni::dcs;
use crate::render::patroni::login::LoginScript;
use crate::render::patroni::settings::SettingsScript;

/// Template context shared by these scripts.
#[derive(Serialize)]
pub(super) struct MemberScriptBase {
    bin: String,
    data: String,
    run: String,
    port: u16,
    config: String,
    scope: String,
    own_rest: String,
    members: Vec<RestPeer>,
    ttl: String,
}

#[derive(Serialize)]
struct RestPeer {
    name: String,
    rest: String,
}

#[derive(Serialize)]
struct HostRecoverScript {
    #[serde(flatten)]
    common: MemberScriptBase,
    pgbackrest_config: String,
    stanza: String,
    look: String,
    look_socket: String,
    /// The path of PostgreSQL's log files, without the day of the week and the extension.
    log_prefix: String,
    superuser: &'static str,
    patroni_unit: String,
    backup_unit: String,
    /// Follow-up steps for downstream regions, which still hold the discarded history.
    others: Vec<String>,
    /// A subscriber's instructions for its subscription.
    disable: Option<String>,
}

#[derive(Serialize)]
struct Promote {
    #[serde(flatten)]
    common: MemberScriptBase,
    primary_region: String,
    other_rests: Vec<String>,
    slots: Vec<String>,
    patience: u64,
    steps: Vec<String>,
    archives: Option<PromoteArchives>,
}

/// What `promote.sh` needs to leave out an archive that does not answer.
#[derive(Serialize)]
struct PromoteArchives {
    /// The destinations, in the order of their repositories.
    names: Vec<String>,
    stanza: String,
    /// All members share the new `restore_command`, so it tries the directories of each.
    configs: BTreeSet<String>,
    spools: BTreeSet<String>,
    /// The seconds that a repository has to answer.
    limit: u64,
    /// The seconds until every member has written a new setting.
    reload: u64,
}

#[derive(Serialize)]
struct PendingRestartScript {
    #[serde(flatten)]
    base: MemberScriptBase,
    environment_file: String,
    /// The seconds until every member has finished one loop.
    settle: u64,
}

/// The scripts of a member.
pub(crate) fn render_files(out: &mut HostOutput<'_, '_, '_>, host: &PatroniHost, member: &Member) {
    let site = out.site;
    let context = base_context(site, member);
    out.push_host_file(
        host,
        "login.sh",
        ArtifactKind::Shell,
        LoginScript::TEMPLATE,
        &LoginScript::new(site.cluster, &member.bin, &member.run, member.ports.postgres),
    );
    let rests = context.members.iter().map(|peer| peer.rest.clone()).collect();
    out.push_host_file(
        host,
        SettingsScript::FILE,
        ArtifactKind::Shell,
        SettingsScript::TEMPLATE,
        &SettingsScript::new(&member.config, Some(site.env_file(host)), rests),
    );
    out.push_host_file(
        host,
        "start-over.sh",
        ArtifactKind::Shell,
        "patroni/hosts/start-over.sh.tera",
        &context,
    );
    let restart = PendingRestartScript {
        base: base_context(site, member),
        environment_file: site.env_file(host),
        settle: site.cluster.spec.failover.loop_wait.secs() + 2,
    };
    out.push_host_file(
        host,
        "restart.sh",
        ArtifactKind::Shell,
        "patroni/hosts/restart.sh.tera",
        &restart,
    );
    if site.role == PostgresRole::Standby {
        let context = promote_context(site, member);
        out.push_host_file(
            host,
            "promote.sh",
            ArtifactKind::Shell,
            "patroni/hosts/promote.sh.tera",
            &context,
        );
    }
    // A standby region goes back in time with the primary one, never by itself.
    if site.cluster.spec.backup.is_some() && site.role != PostgresRole::Standby {
        let context = recover_context(site, member);
        out.push_host_file(
            host,
            "recover.sh",
            ArtifactKind::Shell,
            "patroni/hosts/recover.sh.tera",
            &context,
        );
    }
}

pub(super) fn base_context(site: &PatroniHostSite<'_>, member: &Member) -> MemberScriptBase {
    MemberScriptBase {
        bin: member.bin.clone(),
        data: member.data.clone(),
        run: member.run.clone(),
        port: member.ports.postgres,
        config: member.config.clone(),
        scope: site.cluster.scope(),
        own_rest: rest_url(site, member),
        members: site
            .members
            .iter()
            .map(|m| RestPeer {
                name: m.name.clone(),
                rest: rest_url(site, m),
            })
            .collect(),
        ttl: site.cluster.spec.failover.ttl.to_string(),
    }
}

/// The base address of a member's Patroni.
pub(crate) fn rest_url(site: &PatroniHostSite<'_>, member: &Member) -> String {
    let scheme = if site.certificate_dir().is_some() {
        "https"
    } else {
        "http"
    };
    format!("{scheme}://{}", host_port(&member.address, member.ports.rest))
}

fn recover_context(site: &PatroniHostSite<'_>, member: &Member) -> HostRecoverScript {
    HostRecoverScript {
        common: base_context(site, member),
        pgbackrest_config: format!("{}/pgbackrest.conf", member.config),
        stanza: names::stanza(&site.cluster.name),
        look: backup::inspection_dir(member),
        look_socket: format!("{}/look-{}", member.run, site.cluster.name),
        log_prefix: format!("{}/{}", member.log, log_file_prefix(site)),
        superuser: dcs::SUPERUSER,
        patroni_unit: site.unit_name(Program::Patroni),
        backup_unit: site.unit_name(Program::Backup(BackupType::Full)),
        others: downstream_steps(site),
        disable: (site.role == PostgresRole::Subscriber).then(|| {
            format!(
                "the subscription would miss the rows between the target time and its last read position. After step \
                 1, run ALTER SUBSCRIPTION {0} DISABLE in {1}. Then copy the data again: DROP SUBSCRIPTION, DROP \
                 OWNED BY {2} CASCADE (this also drops local rows), subscribe.sh",
                dcs::PUBLICATION,
                site.cluster.database,
                site.cluster.user
            )
        }),
    }
}

/// The step that each downstream region needs after a point-in-time recovery.
fn downstream_steps(site: &PatroniHostSite<'_>) -> Vec<String> {
    let others = site.blueprint.regions.iter().filter(|r| r.name != site.region.name);
    let step = |region: &crate::blueprint::Region| match site.cluster.role(region)? {
        PostgresRole::Standby => Some(format!(
            "     5. in {}: run start-over.sh --forget-cluster on one member and start-over.sh on the others; that \
             region still holds the discarded data",
            region.name
        )),
        PostgresRole::Subscriber => Some(format!(
            "     5. in {}: drop the subscription and its data (DROP OWNED BY the services' role), then run \
             subscribe.sh; that region still holds discarded rows and would miss new ones",
            region.name
        )),
        PostgresRole::Primary => None,
    };
    if site.role == PostgresRole::Primary {
        others.filter_map(step).collect()
    } else {
        Vec::new()
    }
}

fn promote_context(site: &PatroniHostSite<'_>, member: &Member) -> Promote {
    let cluster = site.cluster;
    let old = &cluster.primary_region;
    let others = || {
        site.blueprint
            .regions
            .iter()
            .filter(|r| r.name != site.region.name && cluster.role(r).is_some())
    };
    let failover = &cluster.spec.failover;
    Promote {
        common: base_context(site, member),
        primary_region: old.clone(),
        other_rests: others()
            .flat_map(|r| cluster.members(r))
            .map(|m| rest_url(site, &m))
            .collect(),
        slots: others().map(|r| names::standby_slot(&r.name)).collect(),
        // Each member looks once in a loop; then the promotion, and as much again for a slow machine.
        patience: 2 * failover.loop_wait.secs() + 60,
        steps: post_promotion_steps(site),
        archives: cluster.spec.backup.as_ref().map(|spec| PromoteArchives {
            names: spec.to.iter().map(|to| format!("backup.{}", to.parts().1)).collect(),
            stanza: names::stanza(&cluster.name),
            configs: site.members.iter().map(|member| member.config.clone()).collect(),
            spools: site.members.iter().map(backup::spool_dir).collect(),
            limit: ARCHIVE_SILENCE,
            reload: 2 * failover.loop_wait.secs() + 2,
        }),
    }
}

/// The manual steps after a promotion, starting with those that restore writes. This region's pools already accept
/// writes.
fn post_promotion_steps(site: &PatroniHostSite<'_>) -> Vec<String> {
    let cluster = site.cluster;
    let region = &site.region.name;
    let old = &cluster.primary_region;
    let mut all = Vec::new();
    if let Some(from) = cluster.endpoint(old)
        && let Some(to) = cluster.endpoint(region)
    {
        let instruction = if cluster
            .virtual_address(old)
            .is_some_and(|address| address.to_string() == from)
        {
            format!("give the services {to} instead of {from}, which stays in {old}")
        } else {
            format!("point the name {from} at the address of {to}")
        };
        all.push(format!(
            "{instruction}: services that use it cannot write until then, or until step 2 reaches them"
        ));
    }
    all.push(format!(
        "in the blueprint, swap the roles of {old} and {region} and update crossRegion.to; then render, and deploy \
         the result to the services"
    ));
    if site
        .blueprint
        .spec
        .route53()
        .is_some_and(|dns| dns.records.values().any(|record| record.gate.is_some()))
    {
        all.push("open the DNS gate as the DNS page describes, so that clients follow".to_owned());
    }
    if cluster.spec.backup.is_some() {
        all.push(format!(
            "on the new primary: systemctl start {}; backups now run in this region",
            site.unit_name(Program::Backup(BackupType::Full))
        ));
    }
    all.push(format!(
        "keep the fence until {old} is a standby: see \"The old region comes back\" in README.md"
    ));
    let third = |r: &&crate::blueprint::Region| r.name != *old && r.name != *region && cluster.role(r).is_some();
    for other in site.blueprint.regions.iter().filter(third) {
        let other = &other.name;
        all.push(format!(
            "{other} still follows the old region: install the newly rendered files there, then run start-over.sh \
             --forget-cluster on one member and start-over.sh on the others"
        ));
    }
    let numbered = all
        .into_iter()
        .enumerate()
        .map(|(at, step)| format!("  {}. {step}", at + 1));
    numbered.collect()
}
