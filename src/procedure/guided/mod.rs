//! The guided restore of one database. Nothing is deleted before a copy has proved the target.
//!
//! The backup and the timeline of a restore are known only at run time. So the steps call a
//! script in the plan, which records its choices in the cluster.

pub(crate) mod callers;

mod builder;
mod copy;
mod replace;

use super::intent::RestoreTarget;
use super::script::ProcedureBuilder;
use super::site::SiteRole;
use crate::assess::guided::is_replaceable;
use builder::RestoreSteps;
pub(crate) use builder::SCRIPT;
#[cfg(feature = "live")]
pub(crate) use builder::script_command;

pub(super) fn add_steps(script: &mut ProcedureBuilder<'_>, target: &RestoreTarget) {
    let Some(cluster) = script.blueprint.postgres(&target.cluster) else {
        return;
    };
    let Some(site) = script.find_site(SiteRole::Primary) else {
        return;
    };
    let replaces = is_replaceable(script.blueprint, cluster);
    let mut steps = RestoreSteps {
        here: script.database(cluster, &site),
        script,
        replaces,
    };
    copy::add_steps(&mut steps);
    if replaces {
        replace::add_steps(&mut steps);
    }
}

/// A blueprint with one region rarely names its context, and a run never trusts the current one.
pub(super) fn context_warning(script: &ProcedureBuilder<'_>) -> Option<String> {
    let region = script.blueprint.primary();
    let name = &region.name;
    (script.intent.restore.is_some() && region.spec.kube_context.is_none()).then(|| {
        format!(
            "The run uses the kubeconfig context {name}. If yours has another name, set `regions.{name}.kubeContext`."
        )
    })
}
