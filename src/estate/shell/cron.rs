//! What is a script and what is a table of cron, and the commands of such a table.

use std::sync::LazyLock;

use regex_lite::Regex;

use crate::estate::Kind;

/// What a file is, if a shell or cron reads it; its name is in small letters.
pub(crate) fn kind(name: &str, text: &str) -> Option<Kind> {
    const SHELLS: [&str; 5] = ["sh", "bash", "ash", "dash", "ksh"];
    let first = text.lines().next().unwrap_or_default();
    let interpreter = first.strip_prefix("#!").map(|line| {
        let mut words = line.split_whitespace().map(|word| word.rsplit('/').next().unwrap_or(word));
        words.find(|word| *word != "env" && !word.starts_with('-')).unwrap_or_default()
    });
    match interpreter {
        Some(program) => SHELLS.contains(&program).then_some(Kind::Shell),
        None if name.ends_with(".sh") || name.ends_with(".bash") => Some(Kind::Shell),
        None => is_table(text).then_some(Kind::Crontab),
    }
}

/// A line of a table of cron.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Job<'a> {
    /// Where its command begins in the text.
    pub start: usize,
    /// Its command, as far as cron hands it to the shell.
    pub command: &'a str,
    /// Where a `%` ends the command: what stands behind it is its input.
    pub cut: Option<usize>,
    /// Whether the line names a user, as the tables of the system do.
    pub of_system: bool,
}

/// The jobs of a table.
pub(crate) fn jobs(text: &str) -> Vec<Job<'_>> {
    let lines = text.split('\n').map(str::trim_end).filter(|line| !is_empty(line) && !is_setting(line));
    let mut found: Vec<Job<'_>> = Vec::new();
    for line in lines {
        let Some(command) = timed(line) else { continue };
        let start = command.as_ptr() as usize - text.as_ptr() as usize;
        let cut = cut(command);
        found.push(Job {
            start,
            command: &command[..cut.unwrap_or(command.len())],
            cut: cut.map(|at| start + at),
            of_system: false,
        });
    }
    // A word that every command begins with is no command: the user.
    let first = |job: &Job<'_>| job.command.split_whitespace().next().is_some_and(is_user);
    if !found.is_empty() && found.iter().all(first) {
        for job in &mut found {
            let user = job.command.find(char::is_whitespace).unwrap_or(job.command.len());
            let rest = job.command[user..].trim_start();
            job.start += job.command.len() - rest.len();
            job.command = rest;
            job.of_system = true;
        }
    }
    found
}

/// Where a `%` cuts off a part of a command. One in a comment cuts off nothing, and a template removes its own.
fn cut(command: &str) -> Option<usize> {
    static SIGN: LazyLock<Option<Regex>> =
        LazyLock::new(|| Regex::new(r"\\%|<%.*?%>|\{%.*?%\}|%\{[ ~_][^}]*\}|%\(\w+\)s|%[A-Z]{2}[A-Z0-9_]+%|%").ok());
    let at = SIGN.as_ref()?.find_iter(command).find(|sign| sign.as_str() == "%")?.start();
    let is_unquoted = |code: &str| ['"', '\''].iter().all(|quote| code.matches(*quote).count().is_multiple_of(2));
    let is_comment = command[..at].split_once(" #").is_some_and(|(code, _)| is_unquoted(code));
    (!is_comment).then_some(at)
}

/// Whether a word is a user that jobs commonly run as.
fn is_user(word: &str) -> bool {
    ["root", "postgres", "backup", "mysql", "redis", "www-data", "ubuntu", "admin", "deploy", "barman", "nobody"]
        .contains(&word)
}

fn is_empty(line: &str) -> bool {
    let line = line.trim_start();
    line.is_empty() || line.starts_with('#')
}

/// `MAILTO=ops@example.com`
fn is_setting(line: &str) -> bool {
    line.split_once('=').is_some_and(|(name, _)| {
        let name = name.trim();
        !name.is_empty() && name.bytes().all(|b| b.is_ascii_uppercase() || b == b'_')
    })
}

/// What stands behind the time of a line.
fn timed(line: &str) -> Option<&str> {
    let mut rest = line.trim_start();
    if rest.starts_with('@') {
        let (word, command) = rest.split_once(char::is_whitespace)?;
        let known = ["@reboot", "@yearly", "@annually", "@monthly", "@weekly", "@daily", "@midnight", "@hourly"];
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

/// Whether every line says when something runs, and one of them leaves a part of the time open, as tables of numbers do not.
fn is_table(text: &str) -> bool {
    let lines = || text.lines().filter(|line| !is_empty(line) && !is_setting(line));
    let open = |line: &str| {
        line.trim_start().starts_with('@') || line.split_whitespace().take(5).any(|field| field.starts_with('*'))
    };
    lines().any(open) && lines().all(|line| timed(line).is_some())
}

#[cfg(test)]
mod tests {
    use super::{jobs, kind};
    use crate::estate::Kind;

    #[test]
    fn a_table_of_cron_is_told_from_numbers_and_its_commands_are_read() {
        let system = "SHELL=/bin/sh\n# nightly\n0 3 * * *  postgres  pg_dump app >/b/$(date +%F).sql\n@daily root b\n";
        assert_eq!(kind("backup", system), Some(Kind::Crontab));
        let found = jobs(system);
        assert_eq!(found[0].command, "pg_dump app >/b/$(date +");
        assert_eq!(&system[found[0].start..][..7], "pg_dump");
        assert_eq!(found[0].cut.map(|at| &system[at..at + 2]), Some("%F"));
        assert!(found.iter().all(|job| job.of_system));
        let own = "*/5 * * * mon-fri /opt/a.sh \\%F\n";
        assert_eq!(jobs(own)[0].command, "/opt/a.sh \\%F");
        assert!(jobs(own)[0].cut.is_none() && !jobs(own)[0].of_system);
        assert_eq!(kind("a", "1 2 3 4 5 6\n"), None);
        assert_eq!(kind("a", ""), None);
        assert_eq!(kind("a", "#!/usr/bin/env -S bash -e\n"), Some(Kind::Shell));
        assert_eq!(kind("a.sh", "#!/usr/bin/python3\n"), None);
        assert_eq!(kind("backup.sh", "pg_dump\n"), Some(Kind::Shell));
    }
}
