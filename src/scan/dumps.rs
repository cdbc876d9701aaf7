//! Finds the commands of a script that create, store and remove backups.

use crate::scan::scripts::Script;
use crate::scan::shell::expansion::basename;
use crate::scan::shell::{FailureHandling, PipelinePart, PipelinePartKind, Redirect, ScriptCommand, ScriptWord};

/// The programs that write a copy of a database.
const DUMP_TOOLS: [&str; 8] = [
    "pg_dump",
    "pg_dumpall",
    "pg_basebackup",
    "mysqldump",
    "mariadb-dump",
    "mongodump",
    "redis-cli",
    "valkey-cli",
];

/// Programs that run another one.
const WRAPPERS: [&str; 20] = [
    "chroot",
    "chpst",
    "command",
    "docker",
    "docker-compose",
    "env",
    "exec",
    "gosu",
    "ionice",
    "kubectl",
    "nice",
    "nohup",
    "oc",
    "podman",
    "runuser",
    "setpriv",
    "ssh",
    "su-exec",
    "sudo",
    "timeout",
];

/// Programs that fill another database with a dump.
const RESTORE_TOOLS: [&str; 5] = ["mariadb", "mongorestore", "mysql", "pg_restore", "psql"];

/// A command that dumps a database and stores the result.
pub(crate) struct DumpCommand<'r> {
    pub run: ScriptCommand<'r>,
    pub tool: &'static str,
    pub arguments: &'r [ScriptWord],
}

/// Finds one of `names` and its arguments, looking through wrappers: `sudo -u postgres pg_dump …`.
pub(crate) fn find_program<'r>(
    words: &'r [ScriptWord],
    names: &[&'static str],
) -> Option<(&'static str, &'r [ScriptWord])> {
    let first = basename(&words.first()?.text);
    let known = |word: &ScriptWord| names.iter().find(|name| **name == basename(&word.text)).copied();
    if let Some(name) = known(&words[0]) {
        return Some((name, &words[1..]));
    }
    if !WRAPPERS.contains(&first)
        || words
            .get(1)
            .is_some_and(|word| matches!(word.text.as_str(), "-v" | "-V"))
    {
        return None;
    }
    let at = words.iter().position(|word| known(word).is_some())?;
    Some((known(&words[at])?, &words[at + 1..]))
}

/// The words of a part of a pipeline, when it is a command.
pub(crate) fn command_words(part: &PipelinePart) -> &[ScriptWord] {
    match &part.kind {
        PipelinePartKind::Command { words, .. } => words,
        PipelinePartKind::Block(_) => &[],
    }
}

/// Whether a path is a regular file, not a standard stream or a device.
fn is_file(path: &str) -> bool {
    !path.starts_with("/dev/") && path != "-" && !path.is_empty()
}

/// The file that the output of a command goes to.
pub(crate) fn output_file(redirects: &[Redirect]) -> Option<&str> {
    let out = redirects.iter().filter(|redirect| {
        matches!(redirect.operator, ">" | ">>" | ">|" | "&>" | "&>>")
            && redirect.stream.is_none_or(|stream| stream == 1)
    });
    out.map(|redirect| redirect.target.text.as_str())
        .find(|path| is_file(path))
}

impl<'r> DumpCommand<'r> {
    /// The dump that a command makes, if it makes one that is kept.
    pub(crate) fn from_run(run: ScriptCommand<'r>) -> Option<Self> {
        Self::with_any_content(run).filter(|dump| !dump.is_schema_only())
    }

    /// The same, including a dump of the schema alone.
    pub(crate) fn with_any_content(run: ScriptCommand<'r>) -> Option<Self> {
        let (tool, arguments) = find_program(run.words, &DUMP_TOOLS)?;
        let tool = if tool == "valkey-cli" { "redis-cli" } else { tool };
        let dump = Self { run, tool, arguments };
        let shows = ["--help", "--version", "-V", "-?"]
            .iter()
            .any(|flag| dump.has_flag(flag, flag));
        let of_redis = tool != "redis-cli" || dump.has_flag("--rdb", "--rdb");
        let read = run.downstream.iter().map(command_words).any(|words| {
            // `docker exec -i db psql`, `sh -c "psql …"`
            find_program(words, &RESTORE_TOOLS).is_some() || words.iter().any(|word| word.script.is_some())
        });
        // Assume that it seeds a standby, unless the path mentions a backup.
        let seeds = tool == "pg_basebackup"
            && !dump
                .output_path()
                .is_some_and(|path| path.to_lowercase().contains("backup"));
        (of_redis && !shows && !read && !seeds && dump.is_kept()).then_some(dump)
    }

    pub(crate) fn is_schema_only(&self) -> bool {
        match self.tool {
            "mysqldump" | "mariadb-dump" => self.has_flag("-d", "--no-data"),
            "pg_dump" | "pg_dumpall" => self.has_flag("-s", "--schema-only") || self.has_flag("--no-data", "--no-data"),
            _ => false,
        }
    }

    /// Whether it has a switch, in its short or its long form.
    pub(crate) fn has_flag(&self, short: &str, long: &str) -> bool {
        self.arguments.iter().any(|word| {
            let text = word.text.as_str();
            // pg_dump's short flags can be combined: `-Ox`.
            let joined = text.strip_prefix('-').is_some_and(|letters| {
                short.len() == 2 && letters.contains(&short[1..]) && letters.bytes().all(|b| b"abcCOsvwWx".contains(&b))
            });
            text == short || text == long || joined
        })
    }

    /// The value of an option: `-f file`, `--file=file`.
    pub(crate) fn option_value(&self, short: &str, long: &str) -> Option<&'r str> {
        let mut words = self.arguments.iter().map(|word| word.text.as_str());
        while let Some(word) = words.next() {
            if word == short || word == long {
                return words.next();
            }
            let joined = word.strip_prefix(long).and_then(|rest| rest.strip_prefix('='));
            let glued = word
                .strip_prefix(short)
                .filter(|rest| !rest.is_empty() && !word.starts_with("--"));
            if joined.or(glued).is_some() {
                return joined.or(glued);
            }
        }
        None
    }

    /// The file or directory that it ends up in.
    pub(crate) fn output_path(&self) -> Option<&'r str> {
        let option_path = match self.tool {
            "pg_dump" | "pg_dumpall" => self.option_value("-f", "--file"),
            "pg_basebackup" => self.option_value("-D", "--pgdata"),
            "redis-cli" => self.option_value("--rdb", "--rdb"),
            "mongodump" => self
                .option_value("-o", "--out")
                .or_else(|| self.option_value("--archive", "--archive")),
            _ => self.option_value("-r", "--result-file"),
        };
        let parts = self.run.downstream.iter().map(|part| part.redirects.as_slice());
        let streams = parts.rev().chain([self.run.redirects]);
        let behind = || {
            // `tee file`, `openssl … -out file`
            let last = command_words(self.run.downstream.last()?);
            let named = last
                .iter()
                .position(|word| matches!(word.text.as_str(), "-out" | "-o" | "--output"));
            let of_tee = last.first().filter(|word| word.text == "tee").and(last.last());
            named
                .and_then(|at| last.get(at + 1))
                .or(of_tee)
                .map(|word| word.text.as_str())
        };
        option_path
            .filter(|path| is_file(path))
            .or_else(|| streams.filter_map(output_file).next())
            .or_else(behind)
    }

    fn is_kept(&self) -> bool {
        let sent = || self.run.downstream.iter().map(command_words).any(is_upload);
        self.output_path().is_some() || sent()
    }

    /// Whether nothing among the commands of its script notices its failure.
    pub(crate) fn hides_failure(&self, runs: &[ScriptCommand<'_>]) -> bool {
        self.is_unnoticed() && !is_verified(runs, self)
    }

    /// Whether its exit status is lost.
    pub(crate) const fn is_unnoticed(&self) -> bool {
        matches!(
            self.run.on_failure,
            FailureHandling::MaskedByPipe | FailureHandling::Ignored | FailureHandling::Suppressed
        )
    }
}

/// Whether a command is a transfer tool.
pub(crate) fn is_upload(words: &[ScriptWord]) -> bool {
    const TRANSFER_TOOLS: [&str; 25] = [
        "aws",
        "aws-cli",
        "az",
        "azcopy",
        "b2",
        "borg",
        "curl",
        "duplicity",
        "gcloud",
        "gsutil",
        "kopia",
        "lftp",
        "mc",
        "minio",
        "oci",
        "rclone",
        "restic",
        "rsync",
        "s3cmd",
        "s5cmd",
        "scp",
        "sftp",
        "ssh",
        "swift",
        "wget",
    ];
    find_program(words, &TRANSFER_TOOLS).is_some()
}

/// Whether a command copies files to or from another machine, and keeps no versions of them.
pub(crate) fn is_remote_copy(words: &[ScriptWord]) -> bool {
    find_program(words, &["aws", "gsutil", "mc", "rclone", "rsync", "scp"]).is_some_and(|(tool, words)| {
        matches!(tool, "rsync" | "scp") || words.iter().any(|word| matches!(&*word.text, "cp" | "copy" | "sync"))
    })
}

/// Commands that leave files where they are, and make none that anybody would restore.
const LOCAL: [&str; 48] = [
    ".", ":", "[", "[[", "awk", "basename", "break", "cat", "cd", "chmod", "chown", "continue", "cut", "date", "df",
    "dirname", "du", "echo", "exit", "export", "false", "find", "grep", "gzip", "head", "hostname", "ls", "mkdir",
    "printf", "pwd", "readonly", "return", "rm", "sed", "set", "sleep", "sort", "source", "stat", "tail", "test", "tr",
    "trap", "true", "umask", "unset", "wc", "xargs",
];

/// Whether a command is known to neither create nor upload a backup.
pub(crate) fn is_local(run: &ScriptCommand<'_>) -> bool {
    run.words
        .first()
        .is_none_or(|word| LOCAL.contains(&basename(&word.text)))
}

/// The dumps of a script that are kept.
pub(crate) fn find_dumps<'r>(runs: &[ScriptCommand<'r>]) -> Vec<DumpCommand<'r>> {
    runs.iter().filter_map(|run| DumpCommand::from_run(*run)).collect()
}

/// Whether a later command checks the dump's size, trailer or contents. `gzip -t` does not count: a truncated dump
/// still makes a valid archive.
pub(crate) fn is_verified(runs: &[ScriptCommand<'_>], dump: &DumpCommand<'_>) -> bool {
    const VERIFIERS: [(&str, &[&str]); 4] = [
        ("pg_restore", &["-l", "--list"]),
        ("pg_verifybackup", &[]),
        ("redis-check-rdb", &[]),
        ("valkey-check-rdb", &[]),
    ];
    runs.iter().filter(|run| run.start > dump.run.end).any(|run| {
        let Some(first) = run.words.first() else { return false };
        let has = |wanted: &str| run.words.iter().any(|word| word.text == wanted);
        let looks = VERIFIERS.iter().any(|(name, flags)| {
            find_program(run.words, &[name]).is_some() && (flags.is_empty() || flags.iter().any(|flag| has(flag)))
        });
        let tests = matches!(first.text.as_str(), "[" | "[[" | "test");
        let measures = (["-lt", "-le", "-gt", "-ge", "<", ">"]
            .iter()
            .any(|operator| has(operator))
            || has("-s") && dump.run.downstream.is_empty())
            && !run.words.iter().any(|word| word.text.contains("$?"));
        let reads_end = matches!(basename(&first.text), "grep" | "zgrep")
            && run.words.iter().any(|w| w.text.contains("ump complete"));
        let is_heeded = !matches!(run.on_failure, FailureHandling::Ignored | FailureHandling::Suppressed);
        is_heeded && (looks || tests && measures || reads_end)
    })
}

/// A command that removes old backups.
pub(crate) struct Removal<'r> {
    pub run: ScriptCommand<'r>,
    /// Whether only their age decides.
    pub by_age: bool,
    /// The directory that is searched.
    pub path: &'r str,
}

impl<'r> Removal<'r> {
    /// Recognizes a command that removes backups by age or count.
    pub(crate) fn from_run(run: ScriptCommand<'r>, script: &Script<'_>, dumps: &[DumpCommand<'r>]) -> Option<Self> {
        let removes = |words: &[ScriptWord]| {
            let mut texts = words.iter().map(|word| basename(&word.text));
            texts.next() == Some("xargs") && texts.any(|text| matches!(text, "rm" | "unlink"))
        };
        let piped = run.downstream.iter().map(command_words).any(removes);
        let (name, arguments) = find_program(run.words, &["find", "ls"])?;
        let has = |wanted: &[&str]| arguments.iter().any(|word| wanted.contains(&word.text.as_str()));
        let executed = arguments.windows(2).any(|pair| {
            matches!(pair[0].text.as_str(), "-exec" | "-execdir" | "-ok")
                && matches!(basename(&pair[1].text), "rm" | "unlink")
        });
        let aged = name == "find" && has(&["-mtime", "-mmin", "-ctime", "-cmin"]);
        let counted = run.downstream.iter().map(command_words).any(|words| {
            words
                .first()
                .is_some_and(|word| matches!(word.text.as_str(), "tail" | "head" | "sed" | "awk"))
        });
        if !(piped || executed || name == "find" && has(&["-delete"])) || !(aged || piped && counted) {
            return None;
        }
        let path = arguments
            .iter()
            .map(|word| word.text.as_str())
            .find(|text| !text.starts_with('-'))
            .unwrap_or(".");
        let path = if name == "ls" {
            path.rsplit_once('/').map_or(".", |(directory, _)| directory)
        } else {
            path
        };
        let removal = Self {
            run,
            by_age: aged && !counted,
            path,
        };
        removal.targets_backups(script, arguments, dumps).then_some(removal)
    }

    fn targets_backups(&self, script: &Script<'_>, arguments: &[ScriptWord], dumps: &[DumpCommand<'_>]) -> bool {
        let named = arguments
            .windows(2)
            .filter(|pair| matches!(pair[0].text.as_str(), "-name" | "-iname" | "-path" | "-regex"));
        let names: Vec<String> = named.map(|pair| script.expand(&pair[1].text).to_lowercase()).collect();
        let path = script.expand(self.path).to_lowercase();
        let logs = |text: &String| text.contains("log") || text.contains("tmp") || text.contains("wal");
        if !names.is_empty() && names.iter().all(logs) {
            return false;
        }
        let mentions_backup = |text: &str| {
            ["backup", "dump", ".sql", ".rdb", ".bak"]
                .iter()
                .any(|word| text.contains(word))
        };
        let written = dumps.iter().filter_map(DumpCommand::output_path).any(|target| {
            let directory = target.rsplit_once('/').map_or(".", |(directory, _)| directory);
            directory == self.path.trim_end_matches('/')
        });
        written || mentions_backup(&path) || names.iter().any(|name| mentions_backup(name))
    }
}

pub(crate) fn find_removals<'r>(
    runs: &[ScriptCommand<'r>],
    script: &Script<'_>,
    dumps: &[DumpCommand<'r>],
) -> Vec<Removal<'r>> {
    runs.iter()
        .filter_map(|run| Removal::from_run(*run, script, dumps))
        .collect()
}
