//! A datastore has an RPO but no backup, or has no RPO.
//!
//! # What it finds
//! A PostgreSQL cluster under Patroni without `backup` that has a recovery point objective; a Redis without `backup` that
//! contains a queue or sessions. The rule also reports a database or a queue that has no objective while others have one.
//! For a CloudNativePG Cluster that keeps its `settings`, a missing backup is a warning, as it is in the Cluster's manifest.
//!
//! The rule skips caches, pub/sub and managed services. It also skips sessions if `policy.accept` accepts their loss in
//! `data-corruption`, because that only logs users out.
//! In files: a setting switches a datastore's backups off. It is a warning if an operator's database has no scheduled
//! backup among the files, and no backup script names one of its Services. A replica of another database is skipped.
//!
//! The rule also warns if a server has a stanza of pgBackRest, and no crontab, CronJob, unit or Ansible task backs it
//! up.
//!
//! # Why it matters
//! Replication carries a wrong `DELETE` to every standby within milliseconds. Only a backup can undo it. Without a backup you can
//! lose all data, regardless of the objective.
//!
//! # Example
//! ```yaml
//! objectives: {rpo: 5m}
//! postgres:
//!   main: {image: …, storage: {size: 100Gi}}   # and no `backup`
//! ```
//!
//! # Fix
//! Add `backup: {full: "0 2 * * *", to: [backup.store]}`, with a destination under `backup`.
//!
//! # Source
//! R-BK-25, F-PG-13.

use std::cell::LazyCell;
use std::collections::{BTreeMap, BTreeSet};

use crate::assess::scenarios::figures::{self, SystemPart};
use crate::blueprint::raw::cluster_spec::KeptGroup;
use crate::blueprint::raw::{Scenario, Target, Tier, Usage};
use crate::blueprint::{ItemRef, Redis};
use crate::document::Path;
use crate::plan::targets::{ObjectiveKind, ScenarioTarget, scenario_target};
use crate::rules::prelude::*;
use crate::rules::stores::{check_stores, doubted};
use crate::scan::stores::model::{StoreDuty, StoreEngine};
use crate::verdict;

pub(crate) static RULE: Rule = Rule {
    id: "BK025",
    name: "rpo-without-a-mechanism",
    group: Group::Backup,
    level: Level::Error,
    security: false,
    fields: &[
        "postgres.*.backup",
        "redis.*.backup",
        "redis.*.use",
        "objectives.rpo",
        "objectives.tiers",
    ],
    check: Check::Both(find_stores_without_backup_or_rpo, find_stores_without_backups),
};

const POSTGRES_FIX: &str = "add `backup: {full: \"0 2 * * *\", to: [backup.NAME]}`, with a destination under `backup`";
const WITH_DESTINATION: &str = "with a destination under `backup`";
const UNSEEN_BACKUPS: &str = "its backups may be configured elsewhere, or be copies of its volumes";

fn find_stores_without_backup_or_rpo(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    let has_any_rpo = declares_any_rpo(blueprint);
    // BK004 would follow a destination that is lost with the region.
    let place = if blueprint.regions.len() > 1 {
        " that is outside the primary region"
    } else {
        ""
    };
    for cluster in blueprint.postgres.iter().filter(|cluster| cluster.is_self_hosted()) {
        let at = path!["postgres", cluster.name];
        let target = scenario_target(blueprint, cluster, ObjectiveKind::Rpo, Scenario::DataCorruption);
        let merged = blueprint.merged_cluster(cluster);
        let has_backup = cluster.spec.backup.is_some() || merged.has_observed_backups();
        // Without a target, the finding is about the missing RPO, which is certain.
        let is_in_doubt = target.is_some() && merged.keeps(KeptGroup::Settings);

        let fix = format!("{POSTGRES_FIX}{place}");
        let mut finding = check_store(&at, &cluster.name, target, has_backup, has_any_rpo, &fix);
        if is_in_doubt {
            finding = finding.map(|found| doubted(found, UNSEEN_BACKUPS));
        }
        findings.extend(finding);
    }
    let system = figures::unplanned_system(blueprint);
    for redis in system.redis().filter(|redis| redis.is_self_hosted()) {
        let at = path!["redis", redis.name];
        let target = scenario_target(blueprint, &*redis, ObjectiveKind::Rpo, Scenario::DataCorruption);
        let kept = match redis.spec.usage() {
            Usage::Queue => true,
            Usage::Sessions => target.is_some() && !is_loss_accepted(blueprint, &redis),
            Usage::Cache | Usage::Pubsub => false,
        };
        if kept {
            let fix = redis_fix(&redis, target.as_ref(), place);
            let has_backup = redis.spec.backup.is_some();
            findings.extend(check_store(&at, &redis.name, target, has_backup, has_any_rpo, &fix));
        }
    }
}

/// TG001 reports the loss again when the acceptance expires.
fn is_loss_accepted(blueprint: &Blueprint, redis: &Redis) -> bool {
    let item = ItemRef::Redis(&redis.name).to_string();
    let mut risks = blueprint.spec.policy.accept.iter();
    risks.any(|risk| risk.at == item && risk.scenario == Scenario::DataCorruption.name())
}

/// Advises a schedule that meets the target, so that BK003 does not follow.
fn redis_fix(redis: &SystemPart<'_, Redis>, target: Option<&ScenarioTarget>, place: &str) -> String {
    let room = target.map(|target| figures::room_between_snapshots(redis, target.time));
    match room.and_then(verdict::slowest_schedule_within) {
        Some(cron) => format!("add `backup: {{snapshot: {cron:?}, to: [backup.NAME]}}`, {WITH_DESTINATION}{place}"),
        None => format!(
            "add `backup: {{snapshot: \"*/30 * * * *\", to: [backup.NAME]}}` and `objectives: {{rpo: 1h}}`, \
             {WITH_DESTINATION}{place}; no snapshots can meet the current RPO"
        ),
    }
}

fn declares_any_rpo(blueprint: &Blueprint) -> bool {
    let tier = |tier: &Tier| tier.rpo.is_some() || has_scenario_rpo(&tier.scenarios);
    let all = &blueprint.spec.objectives;
    all.rpo.is_some()
        || has_scenario_rpo(&all.scenarios)
        || all.tiers.values().any(tier)
        || blueprint.postgres.iter().any(|cluster| tier(&cluster.spec.objectives))
        || blueprint.redis.iter().any(|redis| tier(&redis.spec.objectives))
}

fn has_scenario_rpo(targets: &BTreeMap<Scenario, Target>) -> bool {
    let mut targets = targets.iter();
    targets.any(|(scenario, target)| target.rpo.is_some() && !scenario.stands_apart())
}

fn check_store(
    at: &Path,
    name: &str,
    target: Option<ScenarioTarget>,
    backup: bool,
    has_any_rpo: bool,
    backup_fix: &str,
) -> Option<Diagnostic> {
    let place = Place::Key(at.clone());
    match target {
        Some(_) if backup => None,
        Some(target) => Some(
            RULE.finding(place, format!("deleted data of `{name}` cannot be restored"))
                .also(
                    Place::Value(target.at),
                    format!("no more than {:#} may be lost", target.time),
                )
                .because("only a backup keeps data after its deletion, and there is no backup (R-BK-25)")
                .fix(backup_fix),
        ),
        None if has_any_rpo => Some(
            RULE.finding(place, format!("`{name}` has no RPO"))
                .because(
                    "recovery point objectives are declared elsewhere, but none covers data corruption in this \
                     datastore (R-BK-25)",
                )
                .fix("set `objectives: {rpo: …}` here, or give it a `tier`"),
        ),
        None => None,
    }
}

fn find_stores_without_backups(view: &View<'_>, findings: &mut Vec<Diagnostic>) {
    find_stanzas_without_a_job(view, findings);
    let dumped = LazyCell::new(|| words_of_dump_scripts(view));
    check_stores(view, &["backup", "backups", "plugins", "env"], findings, |store| {
        const WHY: &str = "standbys delete what the primary deletes, so only a backup brings data back (R-BK-25)";
        if store.is_standby || store.is_restore_form {
            return None;
        }
        let name = store.name.escape_debug();
        if let Some(switch) = store.switch(StoreDuty::Backups) {
            let finding = RULE
                .finding(switch.place(), format!("the backups of `{name}` are switched off"))
                .because(WHY)
                .fix(format!("change `{}` so that backups are kept", switch.field));
            return Some(if store.engine == StoreEngine::Redis {
                doubted(finding, "it may be a cache")
            } else {
                finding
            });
        }
        let is_whole_database = store.engine == StoreEngine::Postgres && store.object.is_some() && !store.is_partial;
        // BK182 reports an archive without base backups.
        let lacks = is_whole_database && store.backups.is_empty() && store.archives.is_empty();
        (lacks && !store.services.iter().any(|service| dumped.contains(&service.name))).then(|| {
            let finding = RULE
                .finding(store.place(), format!("no backup of `{name}` was found"))
                .because(WHY)
                .fix("give it a WAL archive in an object store, and schedule base backups");
            doubted(finding, UNSEEN_BACKUPS)
        })
    });
}

fn words_of_dump_scripts(view: &View<'_>) -> BTreeSet<String> {
    let mut words = BTreeSet::new();
    for script in view.scripts().iter().filter(|script| script.text.contains("pg_dump")) {
        let text = script.expand(&format!("$PGHOST {}", script.text));
        words.extend(
            text.split(|c: char| !c.is_ascii_alphanumeric() && c != '-')
                .map(str::to_owned),
        );
    }
    words
}

fn find_stanzas_without_a_job(view: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let chain = view.chain();
    for cluster in chain.clusters.iter().filter(|cluster| !cluster.is_standby()) {
        let Some(link) = cluster
            .members
            .iter()
            .flat_map(|it| &it.stanzas)
            .find(|link| link.is_proven)
        else {
            continue;
        };
        let stanza = &chain.stanzas[link.to];
        if chain.jobs.calls(stanza, "backup").next().is_none() {
            let name = stanza.name.escape_debug();
            let mut finding = RULE
                .finding(Place::Span(stanza.span), format!("no job backs up `{name}`"))
                .because("pgBackRest has no scheduler, and archived WAL restores nothing without a backup (R-BK-25)")
                .fix(format!(
                    "run `pgbackrest --stanza={name} --type=full backup` from cron, a timer or a CronJob"
                ));
            view.mark_doubted(&mut finding, "the job may be outside these files");
            findings.push(finding);
        }
    }
}
