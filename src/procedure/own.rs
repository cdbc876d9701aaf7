//! The steps of `operations.recovery.steps`.

use std::collections::BTreeSet;

use super::builder::ProcedureBuilder;
use super::call::{CommandCall, Expect, StepCheck};
use super::site::{RecoverySite, SiteRole};
use super::step::{Mark, RecoveryStep, RepeatPolicy, StepAction};
use super::step_id::{StepId, StepKind};
use crate::assess::{Estimate, constants};
use crate::blueprint::Region;
use crate::blueprint::raw::{OwnPhase, OwnStep};
use crate::path;

/// The seconds that one run of a check may take. A check that hangs must not use up a long step's time.
const CHECK_LIMIT: u64 = 60;

/// The regions that the placeholders stand for.
#[derive(Clone)]
struct StepRegions {
    from: RecoverySite,
    to: RecoverySite,
    new: RecoverySite,
}

impl StepRegions {
    fn find(builder: &ProcedureBuilder<'_>) -> Option<Self> {
        // In a planned move, the former primary region is the first of the living ones.
        let from = builder
            .find_site(SiteRole::Lost)
            .or_else(|| builder.find_site(SiteRole::Secondary))?;
        let new = builder.find_site(SiteRole::New);
        let to = builder.find_site(SiteRole::Primary).or_else(|| new.clone())?;
        Some(Self {
            from,
            new: new.unwrap_or_else(|| to.clone()),
            to,
        })
    }

    /// One for each time that a step runs. A move to a reserve on Cloud Run leaves every running region.
    fn list(builder: &ProcedureBuilder<'_>, phase: OwnPhase) -> Vec<Self> {
        let blueprint = builder.blueprint;
        let Some(regions) = Self::find(builder) else {
            return Vec::new();
        };
        if !blueprint.spec.is_serverless() || builder.intent.to.is_some() {
            return vec![regions];
        }
        let is_left = |region: &&Region| region.is_primary() || matches!(phase, OwnPhase::Fence | OwnPhase::Dns);
        let leave = |region: &Region| Self {
            from: RecoverySite {
                region: region.name.clone(),
                context: region.name.clone(),
                ..regions.from.clone()
            },
            ..regions.clone()
        };
        blueprint.regions.iter().filter(is_left).map(leave).collect()
    }

    fn fill_placeholders(&self, word: &str) -> String {
        let values = [
            ("from}", &self.from.region),
            ("to}", &self.to.region),
            ("new}", &self.new.region),
            ("fromContext}", &self.from.context),
            ("toContext}", &self.to.context),
            ("newContext}", &self.new.context),
            ("namespace}", &self.to.namespace),
        ];
        let mut parts = word.split('{');
        let mut text = parts.next().unwrap_or_default().to_owned();
        for part in parts {
            match values
                .iter()
                .find_map(|(name, value)| Some((value.as_str(), part.strip_prefix(name)?)))
            {
                // `${to}` is a variable of the user's shell.
                Some((value, rest)) if !text.ends_with('$') => text.extend([value, rest]),
                _ => text.extend(["{", part]),
            }
        }
        text
    }

    fn command(&self, words: &[String], seconds: u64) -> Option<CommandCall> {
        let words: Vec<String> = words.iter().map(|word| self.fill_placeholders(word)).collect();
        (!words.is_empty()).then(|| CommandCall::of_user(&words).with_timeout(seconds))
    }
}

pub(super) fn has_steps(builder: &ProcedureBuilder<'_>, phase: OwnPhase) -> bool {
    builder
        .blueprint
        .spec
        .operations
        .recovery
        .steps
        .iter()
        .any(|step| step.phase == phase)
}

pub(super) fn fence_ids(builder: &ProcedureBuilder<'_>) -> Vec<StepId> {
    let fences = builder
        .blueprint
        .spec
        .operations
        .recovery
        .steps
        .iter()
        .filter(|step| step.phase == OwnPhase::Fence);
    fences.map(|step| StepKind::FenceOwn.qualified(&step.name)).collect()
}

/// Adds the steps of one phase, in the order of the blueprint.
pub(super) fn add_steps(builder: &mut ProcedureBuilder<'_>, phase: OwnPhase) {
    let blueprint = builder.blueprint;
    let all = StepRegions::list(builder, phase);
    for (index, own) in blueprint
        .spec
        .operations
        .recovery
        .steps
        .iter()
        .enumerate()
        .filter(|it| it.1.phase == phase)
    {
        let field = path!["operations", "recovery", "steps"].index(index).key("timeout");
        for regions in &all {
            let name = if all.len() > 1 {
                format!("{}.{}", own.name, regions.from.region)
            } else {
                own.name.to_string()
            };
            let step = own_step(builder, own, &name, regions);
            builder.add_step(step.with_estimate(Estimate::from_field(Some(own.timeout), &field)));
            // Other steps get twice their expected time. This limit is the user's.
            if let Some(step) = builder.steps.last_mut() {
                step.limit = own.timeout.secs();
            }
        }
    }
}

/// Adds the promotions if another region becomes primary. Unless a step has stopped the former writers, people do.
pub(super) fn add_promotions(builder: &mut ProcedureBuilder<'_>) {
    if !builder.moves_primary() || !has_steps(builder, OwnPhase::Promote) {
        return;
    }
    let (stop, name) = match builder.intent.lost {
        Some(_) => (OwnPhase::Fence, "fence"),
        None => (OwnPhase::Demote, "demote"),
    };
    if !has_steps(builder, stop) {
        let title = format!(
            "Stop the writes to your own datastores in {}",
            builder.blueprint.primary().name
        );
        let step = builder
            .manual_step(StepKind::StoresStop, title)
            .note(
                "Your custom steps of the phase promote run next, and promote the replicas of these datastores. Two \
                 primaries that have both accepted writes cannot be merged.",
            )
            .note(format!(
                "To replace this manual step, add a step with the phase {name} to operations.recovery.steps."
            ));
        builder.add_step(step.with_estimate(builder.constant_time(constants::INTERVENTION)));
    }
    add_steps(builder, OwnPhase::Promote);
}

fn own_step(builder: &ProcedureBuilder<'_>, own: &OwnStep, name: &str, regions: &StepRegions) -> RecoveryStep {
    let from = &regions.from.region;
    let to = &regions.to.region;
    let seconds = own.timeout.secs();
    let (kind, mark, effect) = match own.phase {
        OwnPhase::Fence => (StepKind::FenceOwn, Some(Mark::Stops), format!("fence {from}")),
        OwnPhase::Demote => (StepKind::Own, Some(Mark::Stops), format!("stop the writes in {from}")),
        OwnPhase::Promote => (StepKind::Own, Some(Mark::Writes), format!("promote {to}")),
        OwnPhase::Dns => (StepKind::Own, Some(Mark::Serves), format!("route traffic to {to}")),
        OwnPhase::Rebuild => (
            StepKind::Own,
            Some(Mark::Redundant),
            format!("prepare {}", regions.new.region),
        ),
        OwnPhase::Finish => (StepKind::Own, None, "finish the recovery".to_owned()),
    };
    let id = kind.qualified(name);
    let title = format!("Run your step {} to {effect}", own.name);
    let mut step = match regions.command(&own.run, seconds) {
        Some(call) => RecoveryStep::new(id, title)
            .with_action(StepAction::Run(call.clone()))
            .cause_with_command(
                "The journal does not record the command's output. To see the full output, run the command yourself.",
                call,
            )
            .cause("If you do this step in another way, use hagen recover skip. You may then overrule the check."),
        None => builder
            .manual_step(id, title)
            .note("This step has no command, so do it by hand. hagen waits until its check passes."),
    };
    if let Some(call) = regions.command(&own.check, seconds.min(CHECK_LIMIT)) {
        let check = call
            .clone()
            .into_check(Expect::Passes, format!("the check of {name} ends with status 0"));
        // A run that is resumed must not promote behind a fence that was lifted in the meantime.
        let check = StepCheck {
            check_once: own.phase != OwnPhase::Fence,
            ..check.overrulable()
        };
        step = step
            .after([check])
            .cause_with_command("To see why the check fails, run it.", call);
    }
    let step = RecoveryStep {
        mark,
        undo: regions.command(&own.undo, seconds),
        ..step
    };
    match own.phase {
        OwnPhase::Fence => step.superseded_by([StepKind::PgClients, StepKind::NewName, StepKind::FenceEnd]),
        OwnPhase::Promote => RecoveryStep {
            repeat_policy: RepeatPolicy::Once,
            irreversible: true,
            ..step
        },
        OwnPhase::Finish => step.non_blocking(),
        OwnPhase::Demote | OwnPhase::Dns | OwnPhase::Rebuild => step,
    }
}

/// Says whether the program `$1` can start. A script also needs its interpreter.
const START_TEST: &str = concat!(
    r#"case $1 in */*) f=$1;; *) f=$(command -v -- "$1") || exec echo "not on the PATH";; esac; "#,
    r#"case $f in */*) ;; *) exec echo executable;; esac; "#,
    r#"[ -f "$f" ] && [ -x "$f" ] || exec echo "missing or not executable"; read -r line <"$f"; "#,
    r##"case $line in "#!"*) set -f -- ${line#??}; case $1:$2 in */env:[!-]*) shift;; esac; "##,
    r#"command -v -- "$1" >/dev/null || exec echo "its interpreter $1 is missing";; esac; echo executable"#,
);

/// The program of a command. For a shell's line, also its first word if that plainly names one.
fn started_programs(call: &CommandCall) -> impl Iterator<Item = &str> {
    let is_plain =
        |word: &&str| *word != "source" && word.chars().all(|c| c.is_ascii_alphanumeric() || "./_-".contains(c));
    let inner = match call.words.as_slice() {
        [shell, .., flag, line] if ["sh", "bash"].contains(&shell.as_str()) && flag == "-c" => {
            line.split_whitespace().next()
        }
        _ => None,
    };
    call.words
        .first()
        .map(String::as_str)
        .into_iter()
        .chain(inner.filter(is_plain))
}

/// A dry run cannot try the team's commands, so it makes sure that their programs exist.
pub(super) fn program_checks(builder: &ProcedureBuilder<'_>) -> Vec<StepCheck> {
    let calls = builder
        .steps
        .iter()
        .flat_map(RecoveryStep::calls)
        .filter(|call| call.beside_blueprint);
    let programs: BTreeSet<&str> = calls.flat_map(started_programs).collect();
    let check = |program: &str| {
        CommandCall::of_user(&["sh", "-c", START_TEST, "sh", program]).into_check(
            Expect::Prints("executable".to_owned()),
            format!("your program {program} can be started"),
        )
    };
    programs.into_iter().map(check).collect()
}
