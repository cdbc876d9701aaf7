//! The page of a recovery: the steps that `hagen recover` runs, for people who read along or do them by hand.

use std::collections::BTreeMap;

use serde::Serialize;

use super::{ArtifactKind, Engine, File, Jobs, TemplateError};
use crate::blueprint::Blueprint;
use crate::blueprint::units::Duration;
use crate::diagnostics::facts::without_fact_ids;
use crate::path;
use crate::plan::Plan;
use crate::procedure::call::{CommandCall, StepCheck};
use crate::procedure::forecast::{ForecastFigure, StoreForecast};
use crate::procedure::intent::{Intent, NewRegion, RecoveryStage, RestoreTarget};
use crate::procedure::restore::restores_itself;
use crate::procedure::step::{BY_HAND, FailureCause, Mark, RecoveryStep, RepeatPolicy, StepAction, plan_again};
use crate::procedure::step_id::{StepId, StepKind};
use crate::procedure::{Inputs, Procedure};
use crate::verdict::assessed_procedure;

const TEMPLATE: &str = "runbooks/region.md.tera";
const RESTORE_TEMPLATE: &str = "runbooks/restore.md.tera";
const MIGRATION_TEMPLATE: &str = "runbooks/migration.md.tera";
const ROLLBACK_TEMPLATE: &str = "runbooks/rollback.md.tera";

/// So many known losses leave room for the steps on the first screen.
const MISSING_SHOWN: usize = 6;

#[derive(Serialize)]
pub(super) struct RecoveryPage {
    title: String,
    /// The commands that make the plan. The page inside a plan has none.
    plan: Vec<String>,
    directory: String,
    is_loss: bool,
    /// The region that the commands promote, if it has `traffic: 0%`.
    unready_survivor: Option<String>,
    /// Whether `sources.md` is rendered next to the page.
    has_sources: bool,
    /// The server that still has the data of the database to restore.
    migration_source: Option<String>,
    rto: Option<String>,
    rpo: Option<String>,
    expected: Option<String>,
    notice: String,
    /// The expected outage without the reasons why it is unknown.
    outage: String,
    misses_target: bool,
    /// The time of the steps, if it is not that of the outage.
    steps_time: Option<String>,
    data_loss: Option<String>,
    misses_rpo: bool,
    /// A line for each store, with its loss and its target.
    store_losses: Vec<String>,
    assumptions: Vec<String>,
    /// Whether a region is given up without asking people.
    is_automatic: bool,
    heals_itself: bool,
    /// Whether the steps apply rendered trees. Those of a system that providers run do not.
    has_stages: bool,
    missing: Vec<String>,
    more_missing: Vec<String>,
    /// The first step that cannot be undone.
    no_return: Option<String>,
    functions: Vec<String>,
    steps: Vec<RecoveryStepView>,
}

#[derive(Serialize)]
struct RecoveryStepView {
    id: String,
    title: String,
    /// The phase that begins with it.
    phase: Option<&'static str>,
    who: String,
    is_decision: bool,
    is_own: bool,
    expected: String,
    facts: String,
    notes: Vec<String>,
    blocks: Vec<CommandBlock>,
    causes: Vec<CommandBlock>,
}

/// A sentence with its commands.
#[derive(Serialize)]
struct CommandBlock {
    #[serde(rename = "says")]
    description: String,
    commands: Vec<String>,
}

/// The runbooks for the loss of each region, and for the move to each secondary.
pub(super) fn render_files(plan: &Plan<'_>, jobs: &mut Jobs<'_>) {
    let blueprint = plan.blueprint;
    // The pages of the providers take the place of these.
    if blueprint.is_run_by_providers() {
        return;
    }
    let environment: Vec<String> = blueprint
        .environment
        .iter()
        .map(|name| format!("--environment={name}"))
        .collect();
    let arguments = |stage: RecoveryStage| {
        [
            vec![
                "/PATH/TO/BLUEPRINT".to_owned(),
                format!("overlays/{}.yaml", stage.name()),
            ],
            environment.clone(),
        ]
        .concat()
    };
    let inputs = Inputs {
        arguments: &arguments,
        joining: None,
        guessed: &[],
    };
    render_restores(plan, &inputs, jobs);
    let command = |flags: &[&str]| plan_command(plan, flags);
    for region in &blueprint.regions {
        let name = &region.name;
        let mut push = |page: &str, intent: Intent, commands: Vec<String>| {
            let origins = vec![path!["regions", name]];
            let path = format!("runbooks/{page}-{name}.md");
            let file = File {
                path,
                kind: ArtifactKind::Markdown,
                region: None,
                template: TEMPLATE,
                origins,
            };
            jobs.push_derived(file, || RecoveryPage {
                plan: commands.clone(),
                has_sources: !blueprint.spec.sources.is_empty(),
                directory: format!("dr/{page}-{name}"),
                unready_survivor: unready_survivor(blueprint, &intent),
                ..self::build_page(&assessed_procedure(plan, &intent, &inputs))
            });
        };
        let to = Intent::choose_survivor(blueprint, name);
        let unready = Intent::unready_survivor(blueprint, name);
        let mut flags = loss_flags(name, unready.as_deref());
        let first = to.is_some().then(|| command(&flags));
        let new = NewRegion::default_for(blueprint, name);
        flags.extend(["--as", &new.name]);
        if new.zones.is_empty() && !region.spec.zones.is_empty() {
            flags.extend(["--zones", "ZONES"]);
        }
        let commands = first.into_iter().chain([command(&flags)]).collect();
        push(
            "region",
            Intent {
                lost: Some(name.clone()),
                to,
                new: Some(new),
                restore: None,
                migrate: None,
                rollback: None,
            },
            commands,
        );
        if !region.is_primary() {
            push(
                "move-to",
                Intent {
                    lost: None,
                    to: Some(name.clone()),
                    new: None,
                    restore: None,
                    migrate: None,
                    rollback: None,
                },
                vec![command(&["--planned", "--to", name])],
            );
        }
    }
}

/// The flags that plan the failover from a region.
fn loss_flags<'a>(lost: &'a str, unready_survivor: Option<&'a str>) -> Vec<&'a str> {
    let mut flags = vec!["--lost", lost];
    if let Some(survivor) = unready_survivor {
        flags.extend(["--to", survivor]);
    }
    flags
}

fn unready_survivor(blueprint: &Blueprint, intent: &Intent) -> Option<String> {
    Intent::unready_survivor(blueprint, intent.lost.as_ref()?).filter(|name| intent.to.as_ref() == Some(name))
}

fn render_restores(plan: &Plan<'_>, inputs: &Inputs<'_>, jobs: &mut Jobs<'_>) {
    for cluster in plan
        .blueprint
        .postgres
        .iter()
        .filter(|cluster| restores_itself(cluster))
    {
        let name = &cluster.name;
        let intent = Intent::for_restore(
            plan.blueprint,
            RestoreTarget {
                cluster: name.clone(),
                at: None,
            },
        );
        let derive_page = || RecoveryPage {
            title: format!("Restore PostgreSQL {name}"),
            plan: vec![plan_command(
                plan,
                &["--restore", &format!("postgres.{name}"), "--at", "TIME"],
            )],
            directory: format!("dr/restore-{name}"),
            migration_source: plan
                .blueprint
                .migration_source(name)
                .map(|source| source.address(cluster)),
            ..build_page(&assessed_procedure(plan, &intent, inputs))
        };
        let path = format!("runbooks/restore-postgres-{name}.md");
        let origins = vec![path!["postgres", name]];
        jobs.push_derived(
            File {
                path,
                kind: ArtifactKind::Markdown,
                region: None,
                template: RESTORE_TEMPLATE,
                origins,
            },
            derive_page,
        );
    }
}

fn plan_command(plan: &Plan<'_>, flags: &[&str]) -> String {
    let environment = plan
        .blueprint
        .environment
        .as_ref()
        .map(|name| format!("--environment={name}"));
    let call = CommandCall::new(&["hagen", "recover", "plan", "BLUEPRINT"]);
    call.with_args(environment.as_slice()).with_args(flags).shell_line()
}

/// The plan of a system that providers run, for the runbook of that name.
pub(super) fn outline_plan(plan: &Plan<'_>, page: &str, intent: &Intent, flags: &[&str]) -> RecoveryPage {
    let inputs = Inputs {
        arguments: &|_| Vec::new(),
        joining: None,
        guessed: &[],
    };
    RecoveryPage {
        plan: vec![plan_command(plan, flags)],
        directory: format!("dr/{page}"),
        unready_survivor: unready_survivor(plan.blueprint, intent),
        ..build_page(&assessed_procedure(plan, intent, &inputs))
    }
}

/// The same for the loss of a region, as `--lost` alone plans it.
pub(super) fn outline_loss(plan: &Plan<'_>, lost: &str) -> RecoveryPage {
    let to = Intent::choose_survivor(plan.blueprint, lost);
    let unready = Intent::unready_survivor(plan.blueprint, lost);
    let name = plan.blueprint.first_reserve(lost).unwrap_or(lost);
    let new = to.is_none().then(|| NewRegion::from_name(plan.blueprint, name));
    outline_plan(
        plan,
        &format!("region-{lost}"),
        &Intent {
            lost: Some(lost.to_owned()),
            to,
            new,
            restore: None,
            migrate: None,
            rollback: None,
        },
        &loss_flags(lost, unready.as_deref()),
    )
}

/// The page inside a plan's directory.
pub(crate) fn render_readme(engine: &Engine, procedure: &Procedure) -> Result<String, TemplateError> {
    let template = if procedure.intent.restore.is_some() {
        RESTORE_TEMPLATE
    } else if procedure.migration.is_some() {
        MIGRATION_TEMPLATE
    } else if procedure.intent.rollback.is_some() {
        ROLLBACK_TEMPLATE
    } else {
        TEMPLATE
    };
    engine.render(template, &build_page(procedure))
}

fn build_page(procedure: &Procedure) -> RecoveryPage {
    let calls = procedure.steps_of(false).flat_map(RecoveryStep::calls);
    let named: BTreeMap<&String, &CommandCall> = calls.filter_map(|call| Some((call.name.as_ref()?, call))).collect();
    let time = |seconds: u64| Duration::from_secs(seconds).human();
    let mut phase = None;
    let steps = procedure.steps_of(false).map(|step| RecoveryStepView {
        phase: (phase.replace(step.phase) != Some(step.phase)).then(|| step.phase.name()),
        ..step_view(step)
    });
    let outage = procedure.expected_outage();
    let forecast = procedure.forecast.as_ref();
    let loss = forecast.and_then(|forecast| forecast.loss.as_ref());
    let steps_time = procedure.expected_time(&[Mark::Writes, Mark::Serves], false);
    let steps_time = steps_time.filter(|sum| outage.as_ref().is_some_and(|outage| outage.seconds != sum.seconds));
    // Markdown would show the backticks, because it escapes them.
    let missing = || procedure.missing.iter().map(|line| line.replace('`', ""));
    RecoveryPage {
        misses_target: outage.as_ref().is_some_and(|outage| outage.misses_target),
        outage: outage.as_ref().map(ForecastFigure::value).unwrap_or_default(),
        steps_time: steps_time.map(|sum| sum.to_string()),
        data_loss: loss.map(ForecastFigure::value),
        store_losses: forecast.iter().flat_map(|it| &it.stores).map(describe_store).collect(),
        misses_rpo: loss.is_some_and(|loss| loss.misses_target),
        assumptions: forecast
            .iter()
            .flat_map(|it| &it.assumptions)
            .map(|line| line.replace('`', ""))
            .collect(),
        is_automatic: procedure.intent.lost.is_some()
            && procedure
                .step(&StepId::from(StepKind::DecideLost))
                .is_none_or(|step| !step.approval),
        heals_itself: procedure.heals_itself,
        has_stages: procedure.step(&StepId::from(StepKind::GitMerge)).is_some(),
        missing: missing().take(MISSING_SHOWN).collect(),
        more_missing: missing().skip(MISSING_SHOWN).collect(),
        no_return: procedure
            .steps_of(false)
            .find(|step| step.irreversible)
            .map(|step| step.id.to_string()),
        title: procedure.title(),
        plan: Vec::new(),
        unready_survivor: None,
        has_sources: false,
        migration_source: None,
        directory: ".".to_owned(),
        is_loss: procedure.intent.lost.is_some(),
        rto: outage.as_ref().map_or(procedure.rto, |outage| outage.target).map(time),
        rpo: loss.map_or(procedure.rpo, |loss| loss.target).map(time),
        expected: outage.as_ref().map(|outage| match &outage.reason {
            Some(reason) => format!("{} ({})", outage.value(), reason.replace('`', "")),
            None => outage.value(),
        }),
        notice: format!("{} ({})", procedure.notice, without_fact_ids(&procedure.notice.source)),
        functions: named
            .iter()
            .map(|(name, call)| format!("{name}() {{ {}; }}", call.shell_line()))
            .collect(),
        steps: steps.collect(),
    }
}

fn describe_store(store: &StoreForecast) -> String {
    format!(
        "{}: {}",
        store.item,
        ForecastFigure {
            reason: None,
            ..store.loss.clone()
        }
        .describe()
    )
}

fn step_view(step: &RecoveryStep) -> RecoveryStepView {
    let line = |call: &CommandCall| call.name.clone().unwrap_or_else(|| call.shell_line());
    // A run reads JSON where people read a table.
    let strip_json_flag = |line: String| {
        line.trim_end_matches(" --output=json")
            .trim_end_matches(" --format=json")
            .to_owned()
    };
    let check = |when: &str, check: &StepCheck| CommandBlock {
        description: format!("{when} {}:", check.description),
        commands: check
            .other
            .iter()
            .chain([&check.ask])
            .map(line)
            .map(strip_json_flag)
            .collect(),
    };
    let action = |action: &StepAction| match action {
        StepAction::NameBalancer(query) => Some(format!("{} \"$({})\"", plan_again().shell_line(), query.shell_line())),
        StepAction::Try(call) => Some(format!("{} || true", call.shell_line())),
        StepAction::Warn(call) => Some(format!("{} || true", line(call))),
        other => other.call().map(line),
    };
    let mut blocks: Vec<CommandBlock> = step
        .unless
        .iter()
        .map(|unless| check("Skip this step if", unless))
        .collect();
    blocks.extend(step.before.iter().map(|before| check("Continue only if", before)));
    blocks.push(CommandBlock {
        description: "Run:".to_owned(),
        commands: step.actions.iter().filter_map(action).collect(),
    });
    blocks.push(CommandBlock {
        description: BY_HAND.to_owned(),
        commands: step.by_hand.clone(),
    });
    let wait = match step.hold {
        0 => "Wait until".to_owned(),
        seconds => format!("Check for {:#} that", Duration::from_secs(seconds)),
    };
    blocks.extend(step.after.iter().map(|after| check(&wait, after)));
    blocks.push(CommandBlock {
        description: "Only if you need to roll back:".to_owned(),
        commands: step.undo_commands().map(line).collect(),
    });
    blocks.retain(|block| !block.commands.is_empty());
    let source = without_fact_ids(&step.expected.source);
    let mut facts = vec![format!("Expected time: {} ({source}).", step.expected)];
    let mut fact = |applies: bool, text: &str| facts.extend(applies.then(|| text.to_owned()));
    fact(
        !step.credentials.is_empty(),
        &format!("Credentials: {}.", step.credentials.join(", ")),
    );
    fact(step.irreversible, "You cannot undo this step.");
    fact(
        !step.actions.is_empty(),
        if step.repeat_policy == RepeatPolicy::Once {
            "Run this step only once."
        } else {
            "You can repeat this step."
        },
    );
    fact(
        !step.needs.is_empty(),
        &format!(
            "This step waits for {}.",
            Vec::from_iter(step.needs.iter().map(StepId::as_str)).join(", ")
        ),
    );
    fact(!step.blocks, "The next step can start before this step is done.");
    let cause = |cause: &FailureCause| CommandBlock {
        description: cause.description.clone(),
        commands: cause.look.iter().map(line).collect(),
    };
    RecoveryStepView {
        id: step.id.to_string(),
        title: step.title.clone(),
        phase: None,
        is_decision: step.is_manual()
            && step
                .id
                .kind()
                .is_some_and(|it| it.is_question() || it == StepKind::DecideGate),
        is_own: step.is_own(),
        who: step.assignee.clone().unwrap_or_else(|| "hagen".to_owned()),
        expected: step.expected.to_string(),
        facts: facts.join(" "),
        notes: step.notes.clone(),
        blocks,
        causes: step.causes.iter().map(cause).collect(),
    }
}
