//! Generates the reference of flags from clap, and checks the list of environment variables against the source.

use std::collections::BTreeSet;
use std::fmt::Write as _;

use clap::{Arg, Command, CommandFactory};
use regex_lite::Regex;

use super::links::anchor;
use super::pages::{files_below, read, root};
use super::reference::cell;
use crate::support::assert_snapshot;

const INTRODUCTION: &str = "\
# Flags

This page lists the arguments and flags of every command, as `hagen COMMAND --help` does. `just bless` generates it from
the program. [Commands](commands.md) has an overview and the exit codes. A flag overrides the same setting in
[`.hagen.yaml`](configuration.md). Credentials come from [environment variables](environment.md).
";

const EXAMPLES: &str = include_str!("../../src/cli/args/examples.txt");

/// The commands that can be run, such as `hagen recover plan`, but not the groups above them.
fn runnable_commands(command: &Command) -> Vec<&Command> {
    if !command.has_subcommands() {
        return vec![command];
    }
    command
        .get_subcommands()
        .filter(|subcommand| subcommand.get_name() != "help" && !subcommand.is_hide_set())
        .flat_map(runnable_commands)
        .collect()
}

fn is_common(argument: &Arg) -> bool {
    argument.is_global_set() || matches!(argument.get_id().as_str(), "help" | "version")
}

/// clap removes the full stop from a help text of one paragraph.
fn sentence(text: &impl ToString) -> String {
    format!("{}.", text.to_string().trim_end().trim_end_matches('.'))
}

fn meaning(argument: &Arg) -> String {
    let help = argument.get_long_help().or(argument.get_help());
    let mut text = cell(&sentence(help.unwrap_or_else(|| panic!("{argument} has no help"))));
    if !argument.get_action().takes_values() {
        return text;
    }

    let defaults: Vec<_> = argument
        .get_default_values()
        .iter()
        .map(|value| value.to_string_lossy())
        .collect();
    if !defaults.is_empty() && !argument.is_hide_default_value_set() {
        write!(text, " Default: `{}`.", defaults.join(",")).unwrap();
    }
    for value in argument
        .get_possible_values()
        .iter()
        .filter(|value| !value.is_hide_set())
    {
        write!(text, "<br>`{}`", value.get_name()).unwrap();
        if let Some(help) = value.get_help() {
            write!(text, ": {}", cell(&sentence(help))).unwrap();
        }
    }
    text
}

fn write_table(page: &mut String, arguments: &[&Arg]) {
    *page += "\n| Argument | Meaning |\n|---|---|\n";
    for argument in arguments {
        let short = argument.get_short().map(|letter| format!("`-{letter}`, "));
        let name = format!("{}`{argument}`", short.unwrap_or_default());
        writeln!(page, "| {} | {} |", cell(&name), meaning(argument)).unwrap();
    }
}

fn write_command(page: &mut String, command: &Command) {
    let name = command.get_bin_name().unwrap();
    let about = sentence(command.get_long_about().or(command.get_about()).unwrap());
    let usage = command.clone().render_usage();
    let examples: Vec<&str> = EXAMPLES.lines().filter(|line| line.starts_with(name)).collect();
    write!(page, "\n## {name}\n\n{about}\n\n```text\n{usage}\n```\n").unwrap();
    write!(page, "\nExamples:\n\n```sh\n{}\n```\n", examples.join("\n")).unwrap();

    let mut arguments: Vec<&Arg> = command.get_arguments().collect();
    arguments.retain(|argument| !argument.is_hide_set() && !is_common(argument));
    arguments.sort_by_key(|argument| (!argument.is_positional(), argument.get_help_heading().is_some()));

    // The flags of one heading may come from several structs, so they need not be adjacent.
    while let Some(first) = arguments.first() {
        let heading = first.get_help_heading();
        let group: Vec<&Arg> = arguments
            .extract_if(.., |argument| argument.get_help_heading() == heading)
            .collect();
        if let Some(heading) = heading {
            write!(page, "\n**{heading}**\n").unwrap();
        }
        write_table(page, &group);
    }
}

#[test]
fn the_flag_reference_matches_the_command_line() {
    let mut hagen = hagen::cli::Cli::command();
    hagen.build();
    let commands = runnable_commands(&hagen);

    let mut page = format!("{INTRODUCTION}\n");
    let links: Vec<String> = commands
        .iter()
        .map(|command| command.get_bin_name().unwrap())
        .map(|name| format!("[`{}`](#{})", name.trim_start_matches("hagen "), anchor(name)))
        .collect();
    page += &links.join(",\n");
    page += "\n\n## Flags of every command\n";
    write_table(&mut page, &Vec::from_iter(hagen.get_arguments()));
    for command in commands {
        write_command(&mut page, command);
    }
    assert_snapshot(&root().join("docs/flags.md"), &page);
}

/// A name is often passed to a helper, so every upper-case string counts in a file that reads the environment.
#[test]
fn the_manual_lists_every_environment_variable_that_the_source_reads() {
    const ONLY_SET: [&str; 3] = ["APPDATA", "KUBERNETES_EXEC_INFO", "TMP"];
    const OTHER_WORDS: [&str; 8] = ["AUTH", "CLUSTER", "CONFIG", "GET", "INFO", "NODES", "TLS", "WEBHOOK"];

    let upper_case = Regex::new(r#""([A-Z][A-Z_]+)""#).unwrap();
    let mut names = BTreeSet::new();
    for path in files_below(&root().join("src")) {
        let text = std::fs::read_to_string(&path).unwrap_or_default();
        let source = text.split("#[cfg(test)]\nmod tests {").next().unwrap();
        if source.contains("env::var") && !path.ends_with("tests.rs") {
            names.extend(upper_case.captures_iter(source).map(|found| found[1].to_owned()));
        }
    }
    assert!(names.contains("HAGEN_TLS_CA"), "{names:?}");

    let page = read("docs/environment.md");
    names.retain(|name| !ONLY_SET.contains(&name.as_str()) && !OTHER_WORDS.contains(&name.as_str()));
    names.retain(|name| !page.contains(&format!("`{name}`")));
    assert!(names.is_empty(), "docs/environment.md lacks {names:?}");
}
