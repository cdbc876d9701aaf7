//! The command line: parse the arguments, call one function, choose an exit status.

mod args;
mod build;
mod build_progress;
mod catalog;
mod chart_settings;
mod commands;
mod config;
mod config_name;
mod excluded;
pub(crate) mod exit;
mod expansion;
mod inputs;
mod output;
mod path_levels;
mod paths;
#[cfg(feature = "rego")]
mod policies;
mod starters;
mod whole_file;

use std::ffi::OsString;
use std::path::Path;

use clap::FromArgMatches;

pub use args::Cli;
pub use exit::ExitStatus;
use output::Console;

/// An error that keeps a command from doing its work: exit status 2.
#[derive(Debug, thiserror::Error)]
#[error("{message}")]
pub(crate) struct Failure {
    /// The error, with the name of the file or command.
    pub message: String,
    /// A suggested next step.
    pub hint: Option<String>,
}

impl From<crate::manifest_build::BuildError> for Failure {
    fn from(error: crate::manifest_build::BuildError) -> Self {
        Self::new(crate::report::one_line(&error.why)).hint(crate::report::one_line(&error.hint))
    }
}

impl Failure {
    fn new(message: impl ToString) -> Self {
        Self {
            message: message.to_string(),
            hint: None,
        }
    }

    /// Describes an I/O error, with a hint.
    fn from_io(doing: &str, path: &Path, error: &std::io::Error) -> Self {
        use std::io::ErrorKind;
        if doing == "write"
            && error.kind() == ErrorKind::NotFound
            && let Some(directory) = path
                .parent()
                .filter(|directory| !directory.exists() && *directory != Path::new(""))
        {
            let path = path.display();
            let directory = directory.display();
            return Self::new(format!("cannot write {path}: there is no directory {directory}"))
                .hint("create it first, or name another directory");
        }
        let (words, hint) = match error.kind() {
            ErrorKind::NotFound => ("it does not exist", "check the name"),
            ErrorKind::PermissionDenied => (
                "permission denied",
                "check the owner and the mode of the file and its directory",
            ),
            ErrorKind::AlreadyExists => (
                "it already exists",
                "hagen did not change it; name another directory, or move it away",
            ),
            ErrorKind::IsADirectory => ("it is a directory", "name a file in it"),
            ErrorKind::NotADirectory => ("a part of the path is a file", "name another directory"),
            ErrorKind::ReadOnlyFilesystem => (
                "the file system is read-only",
                "name a directory on a writable file system",
            ),
            ErrorKind::StorageFull | ErrorKind::QuotaExceeded => {
                ("no space is left", "free some space, and run the command again")
            }
            _ => return Self::new(format!("cannot {doing} {}: {error}", path.display())),
        };
        Self::new(format!("cannot {doing} {}: {words}", path.display())).hint(hint)
    }

    fn hint(mut self, hint: impl Into<String>) -> Self {
        self.hint = Some(hint.into());
        self
    }
}

/// Runs the command line.
pub fn run(args: impl IntoIterator<Item = OsString>) -> ExitStatus {
    let mut args: Vec<OsString> = args.into_iter().collect();
    // `hagen help --help` asks for help on nothing more than `hagen help`.
    if args.get(1).is_some_and(|arg| arg == "help") {
        args.retain(|arg| arg != "--help" && arg != "-h");
    }
    let matches = args::described_command().try_get_matches_from(args);
    let mut cli = match matches.and_then(|matches| Cli::from_arg_matches(&matches)) {
        Ok(cli) => cli,
        Err(error) => {
            // Help and version are not failures; clap prints them to stdout, usage errors to stderr.
            let status = if error.use_stderr() {
                ExitStatus::CouldNotRun
            } else {
                ExitStatus::Ok
            };
            return match error.print() {
                Err(failed) if failed.kind() != std::io::ErrorKind::BrokenPipe => ExitStatus::CouldNotRun,
                _ => status,
            };
        }
    };
    let mut output = Console::new(&cli.global);
    match commands::run(&mut cli, &mut output) {
        Ok(status) if output.has_failed() => status.max(ExitStatus::CouldNotRun),
        Ok(status) => status,
        Err(failure) => {
            output.print_failure(&failure);
            ExitStatus::CouldNotRun
        }
    }
}
