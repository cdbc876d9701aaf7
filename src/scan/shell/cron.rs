//! Recognizes shell scripts and crontabs, and parses crontab jobs.

use std::sync::LazyLock;

use regex_lite::Regex;

use crate::scan::Kind;

/// `name` must be lowercase.
pub(crate) fn detect_kind(name: &str, text: &str) -> Option<Kind> {
    const SHELLS: [&str; 5] = ["sh", "bash", "ash", "dash", "ksh"];
    let first = text.lines().next().unwrap_or_default();
    let interpreter = first.strip_prefix("#!").map(|line| {
        let mut words = line
            .split_whitespace()
            .map(|word| word.rsplit('/').next().unwrap_or(word));
        words
            .find(|word| *word != "env" && !word.starts_with('-'))
            .unwrap_or_default()
    });
    match interpreter {
        Some(program) => SHELLS.contains(&program).then_some(Kind::Shell),
        None if name.ends_with(".sh") || name.ends_with(".bash") => Some(Kind::Shell),
        None => is_crontab(text).then_some(Kind::Crontab),
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct CrontabEntry<'a> {
    /// The five fields, or a word such as `@daily`.
    pub schedule: &'a str,
    /// The command's byte offset.
    pub start: usize,
    /// The part of the command that cron passes to the shell.
    pub command: &'a str,
    /// The offset of a `%` that ends the command; the rest becomes its input.
    pub percent_offset: Option<usize>,
    /// Whether the line names a user, as the tables of the system do.
    pub has_user: bool,
    /// Whether a program stands where other lines of the table name a user.
    pub lacks_user: bool,
}

pub(crate) fn parse_crontab(text: &str) -> Vec<CrontabEntry<'_>> {
    let lines = text
        .split('\n')
        .map(str::trim_end)
        .filter(|line| !is_blank_or_comment(line) && !is_setting(line));
    let mut found: Vec<CrontabEntry<'_>> = Vec::new();
    for line in lines {
        let Some(command) = strip_schedule(line) else { continue };
        let start = command.as_ptr() as usize - text.as_ptr() as usize;
        let cut = find_percent(command);
        found.push(CrontabEntry {
            schedule: line[..line.len() - command.len()].trim(),
            start,
            command: &command[..cut.unwrap_or(command.len())],
            percent_offset: cut.map(|at| start + at),
            has_user: false,
            lacks_user: false,
        });
    }
    // If every command starts with a user name, this is a system crontab.
    let first = |job: &CrontabEntry<'_>| job.command.split_whitespace().next().is_some_and(is_user);
    if !found.is_empty() && found.iter().all(first) {
        for job in &mut found {
            let user = job.command.find(char::is_whitespace).unwrap_or(job.command.len());
            let rest = job.command[user..].trim_start();
            job.start += job.command.len() - rest.len();
            job.command = rest;
            job.has_user = true;
        }
    } else if found.iter().any(|job| {
        first(job)
            && job
                .command
                .split_whitespace()
                .nth(1)
                .is_some_and(|it| !it.starts_with('-'))
    }) {
        found
            .iter_mut()
            .for_each(|job| job.lacks_user = starts_with_program(job.command));
    }
    found
}

/// Finds a `%` that truncates a command, ignoring escapes, comments and template tags.
fn find_percent(command: &str) -> Option<usize> {
    static PERCENT_TOKEN: LazyLock<Option<Regex>> =
        LazyLock::new(|| Regex::new(r"\\%|<%.*?%>|\{%.*?%\}|%\{[ ~_][^}]*\}|%\(\w+\)s|%[A-Z]{2}[A-Z0-9_]+%|%").ok());
    let at = PERCENT_TOKEN
        .as_ref()?
        .find_iter(command)
        .find(|token| token.as_str() == "%")?
        .start();
    let is_unquoted = |code: &str| {
        ['"', '\'']
            .iter()
            .all(|quote| code.matches(*quote).count().is_multiple_of(2))
    };
    let is_comment = command[..at]
        .split_once(" #")
        .is_some_and(|(code, _)| is_unquoted(code));
    (!is_comment).then_some(at)
}

/// No user has a `/` in the name, and no command begins with an option.
fn starts_with_program(command: &str) -> bool {
    let mut words = command.split_whitespace();
    words
        .next()
        .is_some_and(|word| word.contains('/') || word.starts_with("pg_dump"))
        || words.next().is_none_or(|word| word.starts_with('-'))
}

/// Whether a word is a user that jobs commonly run as.
fn is_user(word: &str) -> bool {
    [
        "root", "postgres", "backup", "mysql", "redis", "www-data", "ubuntu", "admin", "deploy", "barman", "nobody",
    ]
    .contains(&word)
}

fn is_blank_or_comment(line: &str) -> bool {
    let line = line.trim_start();
    line.is_empty() || line.starts_with('#')
}

/// `MAILTO=ops@example.com`
fn is_setting(line: &str) -> bool {
    line.split_once('=').is_some_and(|(name, _)| {
        let name = name.trim();
        !name.is_empty()
            && name
                .bytes()
                .all(|b| b.is_ascii_uppercase() || b.is_ascii_digit() || b == b'_')
    })
}

fn strip_schedule(line: &str) -> Option<&str> {
    let mut rest = line.trim_start();
    if rest.starts_with('@') {
        let (word, command) = rest.split_once(char::is_whitespace)?;
        let known = [
            "@reboot",
            "@yearly",
            "@annually",
            "@monthly",
            "@weekly",
            "@daily",
            "@midnight",
            "@hourly",
        ];
        return known.contains(&word).then(|| command.trim_start());
    }
    for _ in 0..5 {
        let (field, behind) = rest.split_once(char::is_whitespace)?;
        let number = |part: &str| {
            let part = part.split('/').next().unwrap_or_default();
            let named = part.len() == 3 && part.bytes().all(|b| b.is_ascii_alphabetic());
            part == "*" || named || !part.is_empty() && part.bytes().all(|b| b.is_ascii_digit())
        };
        if !field.split([',', '-']).all(number) {
            return None;
        }
        rest = behind.trim_start();
    }
    (!rest.is_empty()).then_some(rest)
}

/// Every line must have a schedule, and one a `*` or `@`, which rules out tables of numbers.
fn is_crontab(text: &str) -> bool {
    let lines = || {
        text.lines()
            .filter(|line| !is_blank_or_comment(line) && !is_setting(line))
    };
    let open = |line: &str| {
        line.trim_start().starts_with('@') || line.split_whitespace().take(5).any(|field| field.starts_with('*'))
    };
    lines().any(open) && lines().all(|line| strip_schedule(line).is_some())
}

#[cfg(test)]
mod tests {
    use super::{detect_kind, parse_crontab};
    use crate::scan::Kind;

    #[test]
    fn crontabs_are_recognized_and_parsed() {
        let system = "SHELL=/bin/sh\n# nightly\n0 3 * * *  postgres  pg_dump app >/b/$(date +%F).sql\n@daily root b\n";
        assert_eq!(detect_kind("backup", system), Some(Kind::Crontab));
        let found = parse_crontab(system);
        assert_eq!(found[0].command, "pg_dump app >/b/$(date +");
        assert_eq!(&system[found[0].start..][..7], "pg_dump");
        assert_eq!(found[0].percent_offset.map(|at| &system[at..at + 2]), Some("%F"));
        assert!(found.iter().all(|job| job.has_user));
        let own = "*/5 * * * mon-fri /opt/a.sh \\%F\n";
        assert_eq!(parse_crontab(own)[0].command, "/opt/a.sh \\%F");
        assert!(parse_crontab(own)[0].percent_offset.is_none() && !parse_crontab(own)[0].has_user);
        assert_eq!(detect_kind("a", "1 2 3 4 5 6\n"), None);
        assert_eq!(detect_kind("a", ""), None);
        assert_eq!(detect_kind("a", "#!/usr/bin/env -S bash -e\n"), Some(Kind::Shell));
        assert_eq!(detect_kind("a.sh", "#!/usr/bin/python3\n"), None);
        assert_eq!(detect_kind("backup.sh", "pg_dump\n"), Some(Kind::Shell));
    }
}
