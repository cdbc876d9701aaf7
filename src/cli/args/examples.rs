//! The examples in the help of each command.

use clap::Command;

const EXAMPLES: &str = include_str!("examples.txt");

/// `path` is the words that lead to the command, such as `hagen recover`.
pub(super) fn add_examples(command: Command, path: &str) -> Command {
    command.mut_subcommands(|subcommand| {
        let path = format!("{path} {}", subcommand.get_name());
        let lines = Vec::from_iter(EXAMPLES.lines().filter(|line| line.starts_with(&path)));
        add_examples(subcommand, &path).after_help(format!("Examples:\n  {}", lines.join("\n  ")))
    })
}
