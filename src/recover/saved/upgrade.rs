//! Gives the plans and journals of earlier releases today's form.

use crate::blueprint::names;
use crate::procedure::Procedure;
use crate::procedure::call::{Expect, Members, StepCheck};
use crate::procedure::changed::{CHANGING_STEPS, ChangedDatabase, ServerObject};
use crate::procedure::guided::migrate::check_sessions;
use crate::procedure::step::{RecoveryStep, StepAction};
use crate::procedure::step_id::StepKind;
use crate::procedure::watched::{DatabaseCopy, WatchedDatabase};

/// The position of the context in a command of `RecoverySite::kubectl`.
const CONTEXT: usize = 2;

/// Phrases in the plans and journals of 0.5.0 and earlier, each with the wording of today's checks.
const FORMER_PHRASES: [(&str, &str); 11] = [
    ("the cluster holds no", "the cluster has no"),
    ("every data check holds", "every data check passes"),
    ("holds the tree of", "contains the rendered output of"),
    ("the archive reaches the present", "the latest WAL is archived"),
    ("the archive can undo", "the archive has the WAL to roll back"),
    ("no member is writable", "no instance is writable"),
    ("no member that streams", "no instance that streams"),
    ("no ready member", "no ready instance"),
    ("on every member", "on every instance"),
    ("on any member", "on any instance"),
    ("the members run in", "the instances run in"),
];

/// Completes the procedure of a stored plan. A plan of this release stays as it is.
pub(super) fn upgrade_procedure(procedure: &mut Procedure, format: u32) {
    if format == 1 {
        procedure.databases = derive_watched(procedure);
    }
    if procedure.changed.is_empty() {
        procedure.changed = derive_changed(procedure);
    }
    guard_migration(&mut procedure.steps);

    for step in &mut procedure.steps {
        for check in step.before.iter_mut().chain(&mut step.after) {
            // Plans before 0.4.0 let a check pass although one of its programs had failed.
            check.ask = std::mem::take(&mut check.ask).with_strict_shell();
            check.description = reword_stored(&check.description);
        }
    }
}

/// A sentence of a stored plan or journal, as today's plans word it.
pub(in crate::recover) fn reword_stored(sentence: &str) -> String {
    let mut text = sentence.to_owned();
    for (former, current) in FORMER_PHRASES {
        text = text.replace(former, current);
    }
    text
}

/// Derives the watched databases for a plan of format 1, which has the same commands among the checks of its promotions.
fn derive_watched(procedure: &Procedure) -> Vec<WatchedDatabase> {
    let copy = |check: &StepCheck| {
        let site = procedure
            .sites
            .iter()
            .find(|site| check.ask.words.get(CONTEXT) == Some(&site.context))?;
        Some(DatabaseCopy {
            region: site.region.clone(),
            members: check.ask.clone(),
        })
    };
    let watch = |fence: &RecoveryStep| {
        let promotion = procedure.step(&fence.id.with_kind(StepKind::PgPromote));
        let checks = || promotion.iter().flat_map(|step| &step.before);
        let host = checks().find_map(|check| match &check.expect {
            Expect::Members(Members::CutOff(host)) => Some(host.clone()),
            _ => None,
        });
        let standbys = checks().filter(|check| matches!(check.expect, Expect::Members(Members::StandBy(_))));
        WatchedDatabase {
            name: fence
                .id
                .qualifier()
                .map_or_else(|| "PostgreSQL".to_owned(), |name| format!("PostgreSQL {name}")),
            fence: fence.id.clone(),
            old_members: None,
            old_host: host.unwrap_or_default(),
            primary: None,
            standbys: standbys.filter_map(copy).collect(),
            rpo: procedure.rpo,
            archive_delay: None,
        }
    };
    procedure
        .steps
        .iter()
        .filter(|step| step.id.kind() == Some(StepKind::FenceTry))
        .map(watch)
        .collect()
}

/// Derives the changed databases of a restore or a migration that 0.5.0 or earlier has planned. The plans for regions of
/// those releases do not name their only database, so their list stays empty.
fn derive_changed(procedure: &Procedure) -> Vec<ChangedDatabase> {
    let intent = &procedure.intent;
    let restored = intent.restore.as_ref().map(|target| &target.cluster);
    let Some(name) = restored.or(intent.migrate.as_ref()) else {
        return Vec::new();
    };
    let Some(step) = CHANGING_STEPS.into_iter().find_map(|kind| procedure.step_of_kind(kind)) else {
        return Vec::new();
    };
    vec![ChangedDatabase {
        name: name.clone(),
        step: step.id.clone(),
        object: derive_restored_object(procedure),
    }]
}

/// The step `restore.objects` selects the database's objects by its name. It follows the replacement under
/// CloudNativePG, and precedes it under Patroni.
fn derive_restored_object(procedure: &Procedure) -> Option<ServerObject> {
    let position = |kind| procedure.steps.iter().position(|step| step.id.kind() == Some(kind));
    let objects = position(StepKind::RestoreObjects)?;
    let name = selected_instance(&procedure.steps[objects])?.to_owned();
    if position(StepKind::RestoreReplace)? < objects {
        Some(ServerObject::Cluster(name))
    } else {
        Some(ServerObject::StatefulSet(name))
    }
}

fn selected_instance(step: &RecoveryStep) -> Option<&str> {
    let flag = format!("--selector={}=", names::INSTANCE);
    let call = step.actions.iter().find_map(StepAction::call)?;
    let labels = call.words.iter().find_map(|word| word.strip_prefix(&flag))?;
    labels.split(',').next()
}

/// The script of a plan before 0.6.0 does not notice a rollback by hand, but it can tell whether the source was used.
fn guard_migration(steps: &mut [RecoveryStep]) {
    for step in steps {
        if step.id.kind() == Some(StepKind::MigrateApply) && step.before.is_empty() {
            let statement = "no client has used the source since the verification, so the new cluster lacks no writes";
            step.before.push(check_sessions("strays", statement));
        }
    }
}
