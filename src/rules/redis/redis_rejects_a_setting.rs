//! Redis or Sentinel rejects a setting.
//!
//! # What it finds
//! A size with a unit that Redis lacks (`2Gi`, `1.5gb`), a number with a unit (`5s`), or a word that the directive does
//! not take (`appendonly true`). The rule reads redis.conf, the settings of an operator's object, and `--maxmemory` of
//! a container. A misspelt directive is a warning.
//! On the command line of a container: an option that is joined to its value by `=`.
//! In sentinel.conf: an option for a primary that the file does not monitor, and a host name without `sentinel
//! resolve-hostnames yes`.
//!
//! # Why it matters
//! The running server does not read its file again, so the fault shows at the next restart, and then on every host.
//!
//! # Example
//! ```text
//! maxmemory 2Gi
//! ```
//!
//! # Fix
//! Write the value as Redis does: `2gb`, `yes`, or a number of milliseconds.
//!
//! # Source
//! Measured with Redis 7.0 (F-RD-24). The names are those that `CONFIG GET` lists in Redis 7.0 and Valkey 9.1.

use std::collections::BTreeSet;

use super::config_files::{directive_value, find_directive};
use super::servers::{redis_settings, sentinel_lines, sentinel_monitors};
use crate::document::node::Entry;
use crate::document::{Node, Span};
use crate::knowledge::image::image_program;
use crate::rules::prelude::*;
use crate::rules::stores::doubted;
use crate::scan::objects::{Object, all_objects, command_option, command_words, list_at, text_at};
use crate::scan::redis_values::{expected_value, is_literal};

pub(crate) static RULE: Rule = Rule {
    id: "RD130",
    name: "redis-rejects-a-setting",
    group: Group::Redis,
    level: Level::Error,
    security: false,
    fields: &[],
    check: Check::Files(find_rejected_settings),
};

const DIRECTIVES: &str = include_str!("directives.txt");
const OF_A_PRIMARY: [&str; 5] = [
    "auth-pass",
    "auth-user",
    "down-after-milliseconds",
    "failover-timeout",
    "parallel-syncs",
];

fn find_rejected_settings(view: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let known: BTreeSet<&str> = DIRECTIVES.lines().collect();
    // A provider has parameters of its own.
    let all = redis_settings(view)
        .into_iter()
        .filter(|it| it.store.is_none_or(|store| store.object.is_some()));
    for entry in all.flat_map(|settings| settings.file.map().unwrap_or_default()) {
        let value = check_value(
            &entry.key.to_ascii_lowercase(),
            directive_value(entry),
            entry.value.span,
        );
        findings.extend(value.or_else(|| check_name(entry, &known)));
    }
    for container in all_objects(view)
        .filter_map(Object::template)
        .flat_map(|it| list_at(it, &["spec", "containers"]))
    {
        findings.extend(check_joined_options(container, &known));
        let is_redis = text_at(container, &["image"]).is_some_and(|it| it.contains("redis") || it.contains("valkey"));
        let option = is_redis.then(|| command_option(container, "--maxmemory")).flatten();
        findings
            .extend(option.and_then(|(node, size)| check_value("maxmemory", size.trim_end_matches(';'), node.span)));
    }
    let lines = view
        .written_settings(Kind::Sentinel)
        .flat_map(sentinel_lines)
        .filter(|line| is_literal(line.primary));
    findings.extend(lines.filter_map(|line| check_value(line.option, line.value, line.entry.value.span)));
    findings.extend(view.of(Kind::Sentinel).filter_map(check_primary_names));
    for monitor in sentinel_monitors(view).filter(|it| is_literal(it.name) && is_literal(it.host)) {
        let resolves = sentinel_lines(monitor.file).any(|it| it.option == "resolve-hostnames" && it.primary != "no");
        if !resolves && monitor.host.contains(char::is_lowercase) && !monitor.host.contains(':') {
            let finding = RULE
                .finding(monitor.place(), "Sentinel does not resolve the name of the primary")
                .because("by default it takes only IP addresses, and does not start with a name")
                .fix("add `sentinel resolve-hostnames yes` and `sentinel announce-hostnames yes`");
            findings.push(doubted(
                finding,
                "releases before 6.2 resolve it once, and a script may replace it",
            ));
        }
    }
}

/// The message quotes no value, because it may be a password.
fn check_joined_options(container: &Node, known: &BTreeSet<&str>) -> Option<Diagnostic> {
    let (node, name) = server_arguments(container).into_iter().find_map(|(node, word)| {
        let (name, _) = word.strip_prefix("--")?.split_once('=')?;
        known.contains(name).then_some((node, name))
    })?;
    Some(
        RULE.finding(
            Place::Span(node.span),
            format!("Redis rejects `--{name}` with an equals sign"),
        )
        .because("it takes the whole argument for the name of a directive, and does not start (F-RD-24)")
        .fix(format!("pass `--{name}` and its value as two arguments")),
    )
}

/// The words that the server itself gets. Exporters, Dragonfly and the other commands of a script do take `=`.
fn server_arguments(container: &Node) -> Vec<(&Node, &str)> {
    const SERVERS: [&str; 4] = ["redis-server", "redis-sentinel", "valkey-server", "valkey-sentinel"];
    let is_server = |word: &str| word.rsplit('/').next().is_some_and(|name| SERVERS.contains(&name));
    let words: Vec<_> = command_words(container).collect();
    let first = words.first().map_or("", |(_, word)| word);
    // The entry points of the official images pass leading options on to the server.
    let is_official = matches!(
        text_at(container, &["image"]).map(image_program),
        Some("redis" | "valkey")
    );
    if is_server(first) || is_official && first.starts_with("--") {
        return words;
    }

    let mut arguments = Vec::new();
    for script in list_at(container, &["command"]).chain(list_at(container, &["args"])) {
        let mut continues = false;
        for command in text_at(script, &[]).unwrap_or_default().split(['\n', ';', '&', '|']) {
            let words = command.split_whitespace().take_while(|word| !word.starts_with('#'));
            if continues || words.clone().find(|word| *word != "exec").is_some_and(is_server) {
                arguments.extend(words.map(|word| (script, word.trim_matches(['"', '\'']))));
                continues = command.ends_with('\\');
            }
        }
    }
    arguments
}

fn check_value(name: &str, text: &str, span: Span) -> Option<Diagnostic> {
    let expected = expected_value(name, text)?;
    let finding = RULE
        .finding(Place::Span(span), format!("Redis rejects the value of `{name}`"))
        .because("it neither starts with an invalid value nor accepts one while it runs")
        .fix(format!("use {expected}"));
    Some(finding)
}

fn check_name(entry: &Entry, known: &BTreeSet<&str>) -> Option<Diagnostic> {
    let name = Some(entry.key.to_ascii_lowercase()).filter(|name| !known.contains(name.as_str()) && name.len() > 5)?;
    let dashed = name.replace('_', "-");
    let mut near = known
        .iter()
        .filter(|directive| directive.len().abs_diff(dashed.len()) <= 1);
    let meant = near.find(|directive| strsim::osa_distance(directive, &dashed) <= 1)?;
    let finding = RULE
        .finding(
            Place::Span(entry.key_span),
            format!("Redis has no directive `{}`", name.escape_debug()),
        )
        .because("it does not start with an unknown directive")
        .fix(format!("rename it to `{meant}`"));
    Some(doubted(finding, "a fork or a later release may have it"))
}

fn check_primary_names(file: &Node) -> Option<Diagnostic> {
    let names: BTreeSet<&str> = sentinel_lines(file)
        .filter(|it| it.option == "monitor")
        .map(|it| it.primary)
        .collect();
    let first = names.first().filter(|_| names.iter().all(|name| is_literal(name)))?;
    let mut options = sentinel_lines(file).filter(|line| OF_A_PRIMARY.contains(&line.option) && !line.value.is_empty());
    let line = options.find(|line| !names.contains(line.primary) && is_literal(line.primary))?;
    let finding = RULE
        .finding(
            Place::Span(line.entry.value.span),
            format!("`{}` names a primary that is not monitored", line.option),
        )
        .because("Sentinel does not start with an option for an unknown primary")
        .fix(format!(
            "use the name from `sentinel monitor`: `{}`",
            first.escape_debug()
        ));
    let includes = find_directive(file, "include").is_some();
    Some(if includes {
        doubted(finding, "an included file may monitor it")
    } else {
        finding
    })
}
