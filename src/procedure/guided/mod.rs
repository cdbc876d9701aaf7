//! The guided restore of one database. Nothing is deleted before a copy has proved the target.
//!
//! The backup and the timeline of a restore are known only at run time. So the steps call a
//! script in the plan, which records its choices in the cluster.

pub(crate) mod callers;

mod copy;
mod replace;
mod steps;

use super::builder::ProcedureBuilder;
use super::intent::RestoreTarget;
use super::site::SiteRole;
use crate::assess::guided::is_replaceable;
use steps::RestoreSteps;
pub(crate) use steps::SCRIPT;
#[cfg(feature = "live")]
pub(crate) use steps::script_command;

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
    (builder.intent.restore.is_some() && region.spec.kube_context.is_none()).then(|| {
        format!(
            "The run uses the kubeconfig context {name}. If yours has another name, set `regions.{name}.kubeContext`."
        )
    })
}
