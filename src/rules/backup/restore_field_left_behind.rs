//! A blueprint still names the archive of an earlier restore.
//!
//! # What it finds
//! `backup.restoreGeneration`, with or without `restoreRegion` and `restoreUntil`. These fields make a new cluster start
//! from the archive of an earlier generation.
//!
//! # Why it matters
//! A cluster that loses its volumes starts from that archive, which lacks every write since the restore. Depending on
//! the version that rendered it, the cluster serves the old data or refuses to start.
//!
//! # Example
//! ```yaml
//! postgres:
//!   main:
//!     backup: {generation: 1, restoreGeneration: 0}
//! ```
//!
//! # Fix
//! When the restored cluster has its first backup, remove the three fields and keep `generation`.
//!
//! # Source
//! docs/restore.md.

use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "BK106",
    name: "restore-field-left-behind",
    group: Group::Backup,
    level: Level::Warning,
    security: false,
    fields: &["postgres.*.backup.restoreGeneration"],
    check: Check::Blueprint(find_restore_fields),
};

fn find_restore_fields(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    for cluster in &blueprint.postgres {
        let Some(backup) = &cluster.spec.backup else { continue };
        let Some(former) = backup.restore_generation else {
            continue;
        };
        let mut fields = vec!["`restoreGeneration`"];
        fields.extend(backup.restore_region.as_ref().map(|_| "`restoreRegion`"));
        fields.extend(backup.restore_until.as_ref().map(|_| "`restoreUntil`"));
        findings.push(
            RULE.finding(
                Place::Key(crate::path!["postgres", cluster.name, "backup", "restoreGeneration"]),
                format!(
                    "`{}` is still set to start from the backups of generation {former}",
                    cluster.name
                ),
            )
            .because(format!(
                "they lack every write since that restore, which went to generation {}",
                backup.generation
            ))
            .fix(format!(
                "when the restored cluster has its first backup, remove {}",
                fields.join(" and ")
            )),
        );
    }
}
