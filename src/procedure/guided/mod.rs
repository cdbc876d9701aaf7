//! The guided restore or migration of one database. Nothing stops before a copy has shown that it works.
//!
//! The backup and the timeline of a restore are known only at run time. So the steps call a
//! script in the plan, which records its choices in the cluster.

pub(crate) mod callers;
pub(crate) mod migrate;
pub(crate) mod rollback;
pub(crate) mod scope;

mod copy;
mod replace;
mod script;
mod steps;

use super::builder::ProcedureBuilder;
use super::intent::RestoreTarget;
use super::site::SiteRole;
use crate::assess::guided::is_replaceable;
pub(crate) use script::{GuidedScript, MIGRATE_SCRIPT, ROLLBACK_SCRIPT, SCRIPT};
use steps::RestoreSteps;

pub(super) fn add_steps(builder: &mut ProcedureBuilder<'_>, target: &RestoreTarget) {
    let Some(cluster) = builder.blueprint.postgres(&target.cluster) else {
        return;
    };
    let Some(site) = builder.find_site(SiteRole::Primary) else {
        return;
    };
    let replaces = is_replaceable(builder.blueprint, cluster);
    let mut steps = RestoreSteps {
        here: builder.database(cluster, &site),
        builder,
        replaces,
    };
    copy::add_steps(&mut steps);
    if replaces {
        replace::add_steps(&mut steps);
    }
}

/// A blueprint with one region rarely names its context, and a run never trusts the current one.
pub(super) fn context_warning(builder: &ProcedureBuilder<'_>) -> Option<String> {
    let region = builder.blueprint.primary();
    let name = &region.name;
    (builder.intent.is_guided() && region.spec.kube_context.is_none()).then(|| {
        format!(
            "The run uses the kubeconfig context {name}. If yours has another name, set `regions.{name}.kubeContext`."
        )
    })
}

/// The loss of a region must stay recoverable during a migration, but its plan covers only the empty cluster.
pub(super) fn source_warnings(builder: &ProcedureBuilder<'_>) -> Vec<String> {
    let intent = builder.intent;
    let mut warnings = Vec::new();
    for (cluster, source) in builder.blueprint.migrations() {
        let is_restored = intent
            .restore
            .as_ref()
            .is_some_and(|target| target.cluster == cluster.name);
        if is_restored || !intent.is_guided() {
            warnings.push(format!(
                "`postgres.{}` still has `migrateFrom`, so this cluster and its backups are empty. Its clients use {}, \
                 which needs its own recovery.",
                cluster.name,
                source.address(cluster)
            ));
        }
    }
    warnings
}
