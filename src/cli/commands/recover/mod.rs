//! `hagen recover`: plan, run and report the recovery of a region.

#[cfg(feature = "live")]
mod apply;
mod choose;
mod commit;
mod directory;
mod intent;
#[cfg(feature = "live")]
mod leftovers;
#[cfg_attr(not(feature = "live"), path = "live_absent.rs")]
mod live;
mod plan;
#[cfg(feature = "live")]
mod ready;
mod rollback;
mod show;
#[cfg(feature = "live")]
mod stale;
mod target;

use crate::cli::args::recover::Recover;
use crate::cli::output::Console;
use crate::cli::{ExitStatus, Failure};
use crate::recover::journal::JournalEvent;

pub(crate) fn run(command: &Recover, output: &mut Console) -> Result<ExitStatus, Failure> {
    match command {
        Recover::Plan(args) => plan::run(args, output),
        #[cfg(feature = "live")]
        Recover::Ready(args) => ready::run(args, output),
        #[cfg(not(feature = "live"))]
        Recover::Ready(_) => Err(live::absent()),
        Recover::Run(args) => live::run(args, output),
        Recover::Approve(args) => live::record_decision(args, JournalEvent::Approved, output),
        Recover::Skip(args) => live::record_decision(args, JournalEvent::Skipped, output),
        Recover::Abort(args) => live::abort(&args.directory, output),
        #[cfg(feature = "live")]
        Recover::Apply(args) => apply::run(args, output),
        #[cfg(not(feature = "live"))]
        Recover::Apply(_) => Err(live::absent()),
        Recover::Choose(args) => choose::run(args, output),
        #[cfg(feature = "live")]
        Recover::Leftovers(args) => leftovers::run(&args.directory, output),
        #[cfg(not(feature = "live"))]
        Recover::Leftovers(_) => Err(live::absent()),
        Recover::Commit(args) => commit::run(args, output),
        Recover::Status(args) => show::print_status(args, output),
        Recover::Report(args) => show::print_report(args, output),
    }
}
