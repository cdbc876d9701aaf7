//! `hagen recover apply`: makes, tries or checks the change between two trees in one cluster.

use crate::cli::args::recover::ApplyStage;
use crate::cli::output::Console;
use crate::cli::{ExitStatus, Failure};
use crate::recover::live::apply::{ApplyTarget, StageApply, StageTrees};
use crate::report::sanitize_message;

pub(crate) fn run(args: &ApplyStage, output: &mut Console) -> Result<ExitStatus, Failure> {
    let selector = args.selector.as_deref().unwrap_or_default();
    let trees = StageTrees {
        from: args.from.as_deref(),
        to: &args.to,
        selector,
        keeps_epoch: args.keep_epoch,
        only_kinds: &args.kind,
        skipped_kinds: &args.skip_kind,
        only_missing: args.missing,
    };
    let target = ApplyTarget {
        context: &args.context,
        namespace: &args.namespace,
        manager: &args.field_manager,
    };
    let failure = |why| Failure::new(why).hint("correct that, and run the same command in the directory of the plan");
    let mut print = |line: &str| output.print_result(&format!("{}\n", sanitize_message(line)));
    let mut stage = StageApply::read(&trees, target).map_err(failure)?;
    if args.check {
        let pending = stage.pending();
        pending.iter().for_each(|name| print(&format!("differs: {name}")));
        return Ok(if pending.is_empty() {
            ExitStatus::Ok
        } else {
            ExitStatus::DoesNotPass
        });
    }
    if args.hand_over {
        stage.hand_over().map_err(failure)?;
    } else {
        stage.warnings().iter().for_each(|line| print(line));
        if args.dry_run { stage.dry_run() } else { stage.apply() }.map_err(failure)?;
    }
    Ok(ExitStatus::Ok)
}
