//! The real plans for each version of the user's files, without the steps and checks that do not concern the data.

use std::collections::BTreeMap;
use std::sync::Mutex;

use serde_json::json;

use super::system::FileVersion;
use crate::blueprint::Blueprint;
use crate::env::clock::format_timestamp;
use crate::plan::Plan;
use crate::procedure::call::StepCheck;
use crate::procedure::intent::{Intent, RestoreMoment, RestoreTarget, RollbackTarget};
use crate::procedure::step_id::StepKind;
use crate::procedure::{Inputs, Procedure};
use crate::recover::live::simulation::tests::parse_blueprint;
use crate::recover::saved::{FORMAT, SavedPlan};

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Operation {
    /// To a time, or to the end of the archive.
    Restore(Option<u64>),
    Migrate,
    Rollback,
}

pub(super) struct SimulatedPlan {
    pub directory: String,
    pub operation: Operation,
    pub before: FileVersion,
    /// The files after the plan's overlay is committed.
    pub after: FileVersion,
    pub saved: SavedPlan,
}

fn load_blueprint(files: FileVersion) -> Blueprint {
    let mut cluster = json!({
        "manager": "cloudnative-pg", "version": 18, "members": 1, "replication": "asynchronous",
        "database": "shop", "user": "shop", "storage": {"size": "10Gi"},
        "backup": {"full": "0 2 * * *", "to": ["backup.store"], "generation": files.generation}
    });
    if files.has_source {
        cluster["migrateFrom"] = json!({"host": "old", "password": {"secret": "source", "key": "password"}});
    }
    let blueprint = json!({
        "apiVersion": "hagen.dev/v1",
        "kind": "Blueprint",
        "metadata": {"name": "shop", "epoch": files.epoch},
        "regions": {"east": {"role": "primary", "zones": ["east-a", "east-b", "east-c"]}},
        "services": {"web": {
            "image": "registry.example.com/web:1.0.0", "port": 8080, "needs": {"postgres.main": {"via": "direct"}}
        }},
        "postgres": {"main": cluster},
        "backup": {"store": {"kind": "s3", "bucket": "backups", "region": "ca-central-1"}}
    });
    parse_blueprint(format!("{blueprint:#}"))
}

fn derive_procedure(files: FileVersion, operation: Operation) -> Procedure {
    let blueprint = load_blueprint(files);
    let cluster = "main".to_owned();
    let intent = match operation {
        Operation::Restore(_) => Intent::for_restore(&blueprint, RestoreTarget { cluster, at: None }),
        Operation::Migrate => Intent::for_migration(&blueprint, &cluster),
        Operation::Rollback => {
            let migrating = load_blueprint(FileVersion {
                has_source: true,
                ..files
            });
            let source = migrating.migration_source(&cluster).unwrap().clone();
            Intent::for_rollback(&blueprint, RollbackTarget { cluster, source })
        }
    };
    let inputs = Inputs {
        arguments: &|_| vec![],
        joining: None,
        guessed: &[],
    };
    let mut procedure = Procedure::new(&Plan::new(&blueprint), &intent, &inputs);

    let prerequisites = [StepKind::NewOperators, StepKind::NewSecrets, StepKind::NewBase].map(Some);
    procedure.steps.retain(|step| !prerequisites.contains(&step.id.kind()));
    let concerns_data = |check: &StepCheck| matches!(check.ask.words[0].as_str(), "bash" | "hagen");
    for step in &mut procedure.steps {
        step.before.retain(concerns_data);
        step.after.retain(concerns_data);
    }
    procedure
}

/// Loading a blueprint takes longer than a whole schedule, so each procedure is derived once.
fn cached_procedure(files: FileVersion, operation: Operation) -> Procedure {
    static PROCEDURES: Mutex<BTreeMap<(FileVersion, Operation), Procedure>> = Mutex::new(BTreeMap::new());
    let kind = match operation {
        Operation::Restore(_) => Operation::Restore(None),
        other => other,
    };
    let mut procedures = PROCEDURES.lock().unwrap();
    procedures
        .entry((files, kind))
        .or_insert_with(|| derive_procedure(files, kind))
        .clone()
}

impl SimulatedPlan {
    /// With `is_stored`, the plan lacks what 0.5.0 did not write.
    pub(super) fn new(directory: String, files: FileVersion, operation: Operation, is_stored: bool) -> Self {
        // A rollback starts from the outcome of its migration, even if nobody has committed that.
        let is_uncommitted = operation == Operation::Rollback && files.has_source;
        let before = FileVersion {
            epoch: files.epoch + u32::from(is_uncommitted),
            has_source: files.has_source && !is_uncommitted,
            ..files
        };
        let is_restore = matches!(operation, Operation::Restore(_));
        let after = FileVersion {
            epoch: before.epoch + 1,
            generation: before.generation + u32::from(is_restore),
            has_source: operation == Operation::Rollback,
        };

        let mut procedure = cached_procedure(before, operation);
        if let Operation::Restore(Some(seconds)) = operation
            && let Some(target) = &mut procedure.intent.restore
        {
            let text = format!("{}Z", format_timestamp(seconds * 1000));
            target.at = Some(RestoreMoment { text, seconds });
        }
        if is_stored && operation != Operation::Rollback {
            procedure.changed.clear();
        }
        let saved = json!({
            "format": FORMAT, "hagen": "", "sources": {}, "home": "", "inputs": [], "corrections": [], "parts": {},
            "allowsDrills": true, "drills": {}, "namespace": "shop", "procedure": procedure
        });
        Self {
            directory,
            operation,
            before,
            after,
            saved: SavedPlan::parse(saved.to_string().as_bytes()).unwrap(),
        }
    }
}
