//! The steps of a recovery, as values. `hagen recover` runs them, and the runbooks print them.
//!
//! Every check and every action is a command that a person can paste, so the page and the run cannot differ.

pub(crate) mod apply;
pub(crate) mod call;
pub(crate) mod changed;
pub(crate) mod cloud_run;
pub(crate) mod declared;
pub(crate) mod drill;
pub(crate) mod forecast;
pub(crate) mod gitops;
pub(crate) mod guided;
pub(crate) mod hosted;
pub(crate) mod intent;
pub(crate) mod managed;
#[cfg(feature = "live")]
pub(crate) mod probes;
pub(crate) mod restore;
pub(crate) mod site;
pub(crate) mod step;
pub(crate) mod step_id;
pub(crate) mod taken_over;
pub(crate) mod watched;

mod archive;
mod briefing;
mod builder;
mod clients;
mod cnpg;
mod credentials;
mod database;
mod edge;
mod failover;
mod fencing;
mod hold;
mod own;
mod planned;
mod rebuild;
mod serverless;
mod takeover;
mod traffic;
mod volumes;
mod waves;
mod workloads;

use serde::{Deserialize, Serialize};

use crate::assess::derivation::Derivation;
use crate::assess::{self, Estimate};
use crate::blueprint::raw::GitOps;
use crate::plan::Plan;
pub(crate) use builder::Inputs;
use builder::ProcedureBuilder;
use call::StepCheck;
use guided::scope::MigrationScope;
use intent::Intent;
use site::RecoverySite;
use step::{Mark, Mode, RecoveryStep};
use step_id::StepKind;

/// A whole recovery.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Procedure {
    pub system: String,
    pub environment: Option<String>,
    /// The epoch of the blueprint that it starts from.
    pub epoch: u32,
    pub intent: Intent,
    /// The targets, in seconds.
    pub rto: Option<u64>,
    pub rpo: Option<u64>,
    /// The time before the first step.
    pub notice: Estimate,
    /// Whether clients are expected to be served without any step, so that the steps are only the fallback.
    #[serde(default)]
    pub heals_itself: bool,
    /// A sentence for each thing that is known to be lost with the region, or to depend on it.
    #[serde(default)]
    pub missing: Vec<String>,
    /// The assessment of the loss. A planned move has none.
    #[serde(default)]
    pub forecast: Option<forecast::RecoveryForecast>,
    pub gitops: Option<GitOps>,
    /// The Kubernetes clusters.
    pub sites: Vec<RecoverySite>,
    /// The checks with which a dry run verifies the credentials.
    pub credentials: Vec<StepCheck>,
    /// The databases whose copies are witnesses of the lost region.
    #[serde(default)]
    pub databases: Vec<watched::WatchedDatabase>,
    /// The databases that get another server.
    #[serde(default)]
    pub changed: Vec<changed::ChangedDatabase>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub migration: Option<MigrationScope>,
    pub steps: Vec<RecoveryStep>,
}

impl Procedure {
    /// Derives the steps from the plan of the system as it runs before the recovery.
    pub(crate) fn new(plan: &Plan<'_>, intent: &Intent, inputs: &Inputs<'_>) -> Self {
        let blueprint = plan.blueprint;
        let mut builder = ProcedureBuilder::new(plan, intent, inputs);
        let migrated = intent.migrate.as_deref();
        let migration = migrated.and_then(|name| MigrationScope::new(blueprint, name));
        if let Some(target) = &intent.restore {
            guided::add_steps(&mut builder, target);
        } else if let Some((name, scope)) = migrated.zip(migration.as_ref()) {
            guided::migrate::add_steps(&mut builder, name, scope);
        } else if let Some(target) = &intent.rollback {
            guided::rollback::add_steps(&mut builder, target);
        } else {
            add_region_steps(&mut builder);
        }
        let targets = assess::region::region_loss_targets(blueprint);
        let notice = match &intent.lost {
            Some(lost) => assess::region::notice_time(blueprint, lost, intent.to.is_some()),
            None if intent.is_guided() => Estimate::up_to(0, "the times count from the start of the run"),
            None => Estimate::up_to(0, "a planned move needs no alert"),
        };
        Self {
            system: blueprint.name.clone(),
            environment: blueprint.environment.clone(),
            epoch: blueprint.spec.metadata.epoch,
            intent: intent.clone(),
            rto: targets.rto.map(|time| time.secs()),
            rpo: targets.rpo.map(|time| time.secs()),
            notice,
            heals_itself: cloud_run::heals_itself(&builder) && !declared::awaits_people(&builder),
            missing: briefing::project_warning(&builder)
                .into_iter()
                .chain(guided::source_warnings(&builder))
                .chain(migration.as_ref().and_then(|scope| scope.wiring_warning.clone()))
                .chain(guided::context_warning(&builder))
                .chain(taken_over::list_warnings(&builder))
                .chain(waves::unrestored_redis_warnings(&builder))
                .collect(),
            forecast: None,
            gitops: blueprint.spec.operations.gitops.clone(),
            credentials: [credentials::credential_checks(&builder), own::program_checks(&builder)].concat(),
            sites: builder.kubernetes_sites(),
            databases: watched::list_databases(&builder),
            changed: changed::list_databases(&builder),
            migration,
            steps: builder.steps,
        }
    }

    pub(crate) fn step(&self, id: &str) -> Option<&RecoveryStep> {
        self.steps.iter().find(|step| step.id.as_str() == id)
    }

    pub(crate) fn step_of_kind(&self, kind: StepKind) -> Option<&RecoveryStep> {
        self.steps.iter().find(|step| step.id.kind() == Some(kind))
    }

    /// What messages call a run of this plan.
    #[cfg(feature = "live")]
    pub(crate) const fn noun(&self) -> &'static str {
        if self.migration.is_some() {
            "migration"
        } else if self.intent.rollback.is_some() {
            "rollback"
        } else {
            "recovery"
        }
    }

    /// The steps of a drill, or of a real run.
    pub(crate) fn steps_of(&self, is_drill: bool) -> impl DoubleEndedIterator<Item = &RecoveryStep> {
        let other = if is_drill { Mode::Incident } else { Mode::Drill };
        self.steps.iter().filter(move |step| step.mode != other)
    }

    /// The expected time from the start of the outage to the last step with one of these marks.
    pub(crate) fn expected_time(&self, marks: &[Mark], is_drill: bool) -> Option<Estimate> {
        let (before, steps) = self.steps_until(marks, is_drill)?;
        Some(steps.iter().fold(before, |sum, step| sum.then(step.expected.clone())))
    }

    /// The outage that the assessment derives. That of a planned move lasts from the stop to the last serving step.
    pub(crate) fn expected_outage(&self) -> Option<forecast::ForecastFigure> {
        if let Some(forecast) = &self.forecast {
            return Some(forecast.outage.clone());
        }
        let sum = self.expected_time(&[Mark::Writes, Mark::Serves], false)?;
        Some(forecast::ForecastFigure {
            bound: sum.derivation.time.bound,
            seconds: sum.seconds,
            reason: sum.seconds.is_none().then_some(sum.source),
            target: self.rto,
            misses_target: self.rto.is_some() && sum.seconds > self.rto,
            includes_lag: false,
        })
    }

    /// The expected time of an incident, step by step. A saved procedure has lost its derivations.
    pub(crate) fn derivation(&self, marks: &[Mark]) -> Option<Derivation> {
        let (before, steps) = self.steps_until(marks, false)?;
        Some(
            steps
                .iter()
                .fold(before.derivation, |sum, step| sum.then(step.to_term())),
        )
    }

    /// The time before the first step of the outage, and the steps up to the last one with one of these marks.
    fn steps_until(&self, marks: &[Mark], is_drill: bool) -> Option<(Estimate, Vec<&RecoveryStep>)> {
        let is_needed =
            |step: &RecoveryStep| step.is_manual() && self.steps.iter().any(|later| later.needs.contains(&step.id));
        let steps: Vec<&RecoveryStep> = self
            .steps_of(is_drill)
            .filter(|step| step.blocks || is_needed(step))
            .collect();
        let last = steps
            .iter()
            .rposition(|step| step.mark.is_some_and(|mark| marks.contains(&mark)))?;
        let stops = steps.iter().position(|step| step.mark == Some(Mark::Stops));
        let stops_itself = self.intent.restore.is_none() && (is_drill || self.intent.lost.is_none());
        let (first, before) = match stops.filter(|_| stops_itself) {
            Some(first) => (first, Estimate::up_to(0, "the run itself stops the writes")),
            None => (0, self.notice.clone()),
        };
        let mut steps = steps.get(first..=last)?.to_vec();

        // People restore the volumes side by side, so only the slowest one adds to the outage.
        let is_volume = |step: &RecoveryStep| step.id.kind() == Some(StepKind::VolumeRestore);
        let volumes = steps.iter().copied().filter(|step| is_volume(step));
        let slowest = volumes
            .max_by_key(|step| step.expected.seconds.unwrap_or(u64::MAX))
            .map(|step| &step.id);
        steps.retain(|step| !is_volume(step) || Some(&step.id) == slowest);
        Some((before, steps))
    }

    pub(crate) fn title(&self) -> String {
        if let Some(target) = &self.intent.restore {
            return format!("Restore PostgreSQL {} to {}", target.cluster, target.moment());
        }
        if let Some((name, scope)) = self.intent.migrate.as_ref().zip(self.migration.as_ref()) {
            return format!("Migrate {} to PostgreSQL {name}", scope.source);
        }
        if let Some(target) = &self.intent.rollback {
            return format!("Roll back the migration to PostgreSQL {}", target.cluster);
        }
        match (&self.intent.lost, &self.intent.to) {
            (Some(lost), _) => format!("{lost} is lost"),
            (None, to) => format!("Move the primary to {}", to.as_deref().unwrap_or_default()),
        }
    }
}

fn add_region_steps(builder: &mut ProcedureBuilder<'_>) {
    drill::add_announcement(builder);
    briefing::add_tell_step(builder);
    if builder.blueprint.spec.is_serverless() {
        serverless::add_steps(builder);
    } else if builder.blueprint.is_all_hosted() {
        hosted::add_steps(builder);
    } else {
        if builder.intent.lost.is_some() {
            failover::add_steps(builder);
        } else {
            planned::add_steps(builder);
        }
        drill::add_result(builder);
        rebuild::add_steps(builder);
        traffic::add_steps(builder);
    }
    drill::add_end(builder);
}
