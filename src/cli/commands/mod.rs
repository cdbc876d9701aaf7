//! The commands, one module each.

mod advice;
mod assess;
mod base_revision;
mod built;
mod causes;
mod changed;
mod charts;
mod check;
mod checked;
mod collect;
mod diff;
mod drafts;
mod explain;
mod file_edits;
mod files;
mod fix;
mod former_blueprint;
mod gaps;
mod graph;
mod hidden_findings;
mod import;
mod import_forecast;
mod init;
mod known_findings;
mod live;
mod loss_guard;
mod manifests;
mod overwrites;
mod page;
mod policy;
#[cfg(feature = "live")]
mod preflight;
mod recover;
#[cfg_attr(not(feature = "rego"), path = "rego_disabled.rs")]
mod rego;
mod render;
mod rendering;
mod rules;
mod running;
mod schema;
mod shell;
mod since;
mod source_error;
mod stale;
mod templates;
mod test_result;
mod upgrade;
mod validate;
mod wrong_input;

use super::args::{Cli, Command};
use super::output::Console;
use super::{ExitStatus, Failure, config, expansion};
use crate::blueprint::load::{Files, environment};

/// An unknown environment is a usage error, like an unknown region.
fn check_environment(files: &Files, name: Option<&str>) -> Result<(), Failure> {
    let Some(name) = name.filter(|_| files.is_readable() && files.bases() > 0) else {
        return Ok(());
    };
    let known: Vec<String> = (0..files.bases()).flat_map(|base| files.environments(base)).collect();
    if known.iter().any(|other| other == name) {
        return Ok(());
    }
    let names: Vec<&str> = known.iter().map(String::as_str).collect();
    Err(
        Failure::new(format!("there is no environment `{}`", name.escape_debug()))
            .hint(environment::instead(name, &names)),
    )
}

/// Runs the command that was given.
pub(crate) fn run(cli: &mut Cli, output: &mut Console) -> Result<ExitStatus, Failure> {
    if let Err(failure) = config::apply_defaults(cli, output) {
        drop_metrics(&cli.command);
        return Err(failure);
    }
    super::catalog::load_catalogs(&cli.command)?;
    if expansion::has_budget(&cli.command) {
        expansion::run_within_budget(|| run_command(cli, output), || drop_metrics(&cli.command))
    } else {
        run_command(cli, output)
    }
}

fn drop_metrics(command: &Command) {
    if let Command::Diff(args) = command {
        live::drop_metrics(args);
    }
}

fn run_command(cli: &Cli, output: &mut Console) -> Result<ExitStatus, Failure> {
    match &cli.command {
        Command::Init(args) => init::run(args, output),
        Command::Import(args) => import::run(args, output),
        Command::Graph(args) => graph::run(args, output),
        Command::Validate(args) => validate::run(args, output),
        Command::Upgrade(args) => upgrade::run(args, output),
        Command::Check(args) => check::run(args, output),
        Command::Assess(args) => assess::run(args, cli.global.verbose, output),
        Command::Charts(args) => charts::run(args, output),
        Command::Rules(args) => rules::run(args, output),
        Command::Policy(args) => policy::run(args, output),
        Command::Render(args) => render::run(args, output),
        #[cfg(feature = "live")]
        Command::Preflight(args) => preflight::run(args, output),
        #[cfg(not(feature = "live"))]
        Command::Preflight(_) => Err(live::missing_feature("preflight").hint("build it with `--features live`")),
        Command::Diff(args) if args.manifests.paths.is_some() => manifests::run(args, output),
        Command::Diff(args) => diff::run(args, output),
        Command::Recover(args) => recover::run(args, output),
        Command::Explain(args) => explain::run(args, output),
        Command::Schema(args) => schema::run(args, output),
        Command::Completions(args) => Ok(shell::print_completions(args, output)),
        Command::Man(args) => shell::print_man_page(args, output),
    }
}
