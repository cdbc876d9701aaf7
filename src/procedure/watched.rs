//! The databases that a run watches while it gives a region up, each with its copies in the other regions.

use serde::{Deserialize, Serialize};

use super::Procedure;
use super::builder::ProcedureBuilder;
use super::call::CommandCall;
use super::site::{RecoverySite, SiteRole};
use super::step::{Mark, RecoveryStep, StepAction};
use super::step_id::{StepId, StepKind};
use crate::blueprint::raw::Scenario;
use crate::blueprint::{Postgres, PostgresRole};

/// A PostgreSQL cluster that has pods in the lost region.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct WatchedDatabase {
    /// Such as "PostgreSQL main".
    pub name: String,
    /// The step that stops it in the lost region.
    pub fence: StepId,
    /// Asks its members in the lost region.
    pub old_members: Option<CommandCall>,
    /// The host from which its standbys stream.
    pub old_host: String,
    /// Its primary, where the lost region has only a copy.
    pub primary: Option<DatabaseCopy>,
    /// Its standbys, where the lost region has the primary.
    pub standbys: Vec<DatabaseCopy>,
    /// In seconds.
    pub rpo: Option<u64>,
    /// The seconds for which a primary may keep a commit out of the archive.
    pub archive_delay: Option<u64>,
}

/// A database in one living region.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct DatabaseCopy {
    pub region: String,
    pub members: CommandCall,
}

impl WatchedDatabase {
    /// Its step of this kind.
    pub(crate) fn step<'a>(&self, procedure: &'a Procedure, kind: StepKind) -> Option<&'a RecoveryStep> {
        procedure.step(&self.fence.with_kind(kind))
    }

    /// The command whose answer the step `pg.far` keeps under this name.
    #[cfg_attr(not(feature = "live"), allow(dead_code, reason = "only a run asks"))]
    pub(crate) fn noted_call<'a>(&self, procedure: &'a Procedure, wanted: &str) -> Option<&'a CommandCall> {
        let mut actions = self.step(procedure, StepKind::PgFar)?.actions.iter();
        actions
            .find(|action| matches!(action, StepAction::Note(name, _) if name == wanted))?
            .call()
    }
}

impl Procedure {
    /// The step that waits for the silence of the lost region.
    pub(crate) fn witness_step(&self) -> Option<&RecoveryStep> {
        self.steps.iter().find(|step| step.mark == Some(Mark::Witnesses))
    }
}

pub(super) fn list_databases(builder: &ProcedureBuilder<'_>) -> Vec<WatchedDatabase> {
    let Some(lost) = builder.find_site(SiteRole::Lost) else {
        return Vec::new();
    };
    let blueprint = builder.blueprint;
    let living = builder.sites_with_roles(&[SiteRole::Primary, SiteRole::Secondary]);
    let scenario = Some(Scenario::RegionLoss);
    let watch = |cluster: &Postgres| {
        let was_primary = builder.initial_role(cluster, &lost)? == PostgresRole::Primary;
        let copies = |role| {
            let sites = living
                .iter()
                .filter(|site| builder.initial_role(cluster, site) == Some(role));
            let copy = |site: &RecoverySite| DatabaseCopy {
                region: site.region.clone(),
                members: builder.database(cluster, site).member_status(),
            };
            sites.map(copy).collect::<Vec<_>>()
        };
        let old = builder.database(cluster, &lost);
        let spec = &cluster.spec;
        let rpo = blueprint.targets(&spec.objectives, spec.tier.as_ref(), scenario).rpo;
        // A logical subscriber takes writes in normal operation, so its members tell nothing.
        let is_physical = builder.initial_role(cluster, &lost) != Some(PostgresRole::Subscriber);
        Some(WatchedDatabase {
            name: format!("PostgreSQL {}", cluster.name),
            fence: old.step_id(StepKind::FenceTry),
            old_members: is_physical.then(|| old.member_status()),
            old_host: old.endpoint(),
            primary: copies(PostgresRole::Primary).pop(),
            standbys: if was_primary {
                copies(PostgresRole::Standby)
            } else {
                Vec::new()
            },
            rpo: rpo.map(|time| time.secs()),
            archive_delay: spec.backup.as_ref().map(|backup| backup.archive_timeout().secs()),
        })
    };
    blueprint.postgres_on_kubernetes().filter_map(watch).collect()
}
