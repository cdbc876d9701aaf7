//! The scheduled jobs that call pgBackRest or dump a database, directly or through a script among the files.

use std::collections::{BTreeMap, BTreeSet};

use super::index::CandidateIndex;
use super::pgbackrest::{BackrestCall, BackrestStanza};
use crate::document::{Node, Source, Span};
use crate::knowledge::image::image_program;
use crate::scan::objects::{Object, list_at, node_at, objects_of_kind, text_at};
use crate::scan::shell::expansion::basename;
use crate::scan::shell::parse_crontab;
use crate::scan::{FileSet, Kind};

/// Words of the other commands that make a backup.
pub(crate) const DUMP_WORDS: [&str; 7] = [
    "pg_dump",
    "pg_basebackup",
    "mysqldump",
    "mariadb-dump",
    "mongodump",
    "--rdb",
    "backup-push",
];

/// A line of cron, a CronJob, a unit of systemd or a `cron` task of Ansible.
pub(crate) struct RecurringBackup<'a> {
    /// The command, or the schedule of a CronJob.
    pub span: Span,
    /// A cron expression; `None` for a unit or a task.
    pub schedule: Option<&'a str>,
    /// `None` outside Kubernetes.
    pub namespace: Option<&'a str>,
    pub suspended: Option<Span>,
    /// The command line, or the `command` and `args` of the containers.
    pub commands: Vec<&'a str>,
    pub calls: Vec<BackrestCall<'a>>,
    pub makes_dump: bool,
    /// Whether the line has no user, although others in its crontab have one.
    pub lacks_user: bool,
}

/// The position of a job, and that of a call within it.
type CallPositions = Vec<(usize, usize)>;

pub(crate) struct BackupJobIndex<'a> {
    pub all: Vec<RecurringBackup<'a>>,
    /// The files of the scripts that jobs call.
    pub script_files: BTreeSet<u32>,
    /// The key is `None` if a variable gives the stanza.
    by_stanza: BTreeMap<Option<&'a str>, CallPositions>,
    /// The same for one of several stanzas with that name. A job belongs to the nearest.
    by_archive: BTreeMap<(&'a str, BTreeSet<String>), CallPositions>,
}

impl<'a> BackupJobIndex<'a> {
    pub(super) fn read(files: &'a FileSet, stanzas: &[BackrestStanza<'a>]) -> Self {
        let mut all: Vec<_> = objects_of_kind(files, "CronJob").filter_map(read_cron_job).collect();
        for span in files.of(Kind::Crontab).map(|table| table.span) {
            for line in parse_crontab(text_of(files, span)) {
                let job = RecurringBackup::from_line(span.file, span.start as usize + line.start, line.command);
                all.push(RecurringBackup {
                    schedule: Some(line.schedule),
                    lacks_user: line.lacks_user,
                    ..job
                });
            }
        }
        for (source, file) in files.search("units and cron tasks", |source| other_commands(source).next().is_some()) {
            let start = |command: &str| command.as_ptr() as usize - source.text.as_ptr() as usize;
            let active = other_commands(source).filter(|command| !is_in_disabled_task(&source.text, start(command)));
            all.extend(active.map(|command| RecurringBackup::from_line(file, start(command), command)));
        }
        let script_files = follow_commands(files, &mut all);
        all.retain(|job| job.makes_dump || !job.calls.is_empty());
        let mut by_stanza: BTreeMap<_, Vec<_>> = BTreeMap::new();
        let mut by_archive: BTreeMap<_, Vec<_>> = BTreeMap::new();
        let mut index = CandidateIndex::new(files);
        for (at, stanza) in stanzas.iter().enumerate() {
            index.insert(Some(stanza.name), stanza.span, at);
            // A variable matches every name, so nearness decides.
            index.insert(None, stanza.span, at);
        }
        for (at, job) in all.iter().enumerate() {
            for (position, call) in job.calls.iter().enumerate() {
                by_stanza.entry(call.stanza()).or_default().push((at, position));
                for stanza in index
                    .nearest(call.stanza(), job.span)
                    .into_iter()
                    .map(|own| &stanzas[own])
                {
                    by_archive
                        .entry((stanza.name, stanza.archive.clone()))
                        .or_default()
                        .push((at, position));
                }
            }
        }
        Self {
            all,
            script_files,
            by_stanza,
            by_archive,
        }
    }

    /// The calls of a command, such as `backup`, that may be for a stanza.
    pub(crate) fn calls(
        &self,
        stanza: &BackrestStanza<'a>,
        command: &'static str,
    ) -> impl Iterator<Item = (&RecurringBackup<'a>, &BackrestCall<'a>)> {
        // The jobs of a repository host are nearest to that host's file, which names the repositories differently.
        let own = if stanza
            .repositories
            .values()
            .any(|repository| repository.contains_key("host"))
        {
            [self.by_stanza.get(&Some(stanza.name)), self.by_stanza.get(&None)]
        } else {
            [self.by_archive.get(&(stanza.name, stanza.archive.clone())), None]
        };
        let found = own.into_iter().flatten().flatten();
        let calls = found.map(|(job, call)| (&self.all[*job], &self.all[*job].calls[*call]));
        calls.filter(move |(_, call)| call.has_word(command))
    }
}

impl<'a> RecurringBackup<'a> {
    fn from_line(file: u32, start: usize, command: &'a str) -> Self {
        let span = Span {
            file,
            start: start as u32,
            end: (start + command.len()) as u32,
        };
        Self {
            span,
            schedule: None,
            namespace: None,
            suspended: None,
            commands: vec![command],
            calls: Vec::new(),
            makes_dump: false,
            lacks_user: false,
        }
    }

    pub(crate) fn makes_backup(&self) -> bool {
        self.makes_dump || self.calls.iter().any(|call| call.has_word("backup"))
    }
}

fn text_of(files: &FileSet, span: Span) -> &str {
    let source = files.sources.get(span.file as usize);
    source
        .and_then(|source| source.text.get(span.start as usize..span.end as usize))
        .unwrap_or_default()
}

/// The commands of units, of Ansible's cron tasks, and of templates of crontabs.
fn other_commands(source: &Source) -> impl Iterator<Item = &str> {
    let text = source.text.as_str();
    let is_read = !source.name.ends_with(".md") && !text.contains("apiVersion:");
    let is_template = is_read && text.contains("pgbackrest") && (text.contains("{{") || text.contains("{%"));
    let mut previous = ' ';
    let lines = text.split(move |c| std::mem::replace(&mut previous, c) != '\\' && c == '\n');
    let is_crontab = is_template && crate::scan::shell::detect_kind("", text).is_some();
    lines
        .take_while(move |_| is_read && !is_crontab)
        .map(str::trim)
        .filter_map(move |line| {
            let command = ["ExecStart=", "job:", "- job:"]
                .iter()
                .find_map(|key| line.strip_prefix(key));
            command
                .or_else(|| (is_template && line.contains("--stanza")).then_some(line))
                .map(str::trim)
        })
}

/// Whether a key beside the one at this offset tells Ansible to remove the cron line or to comment it out.
fn is_in_disabled_task(text: &str, offset: usize) -> bool {
    const MAX_KEYS: usize = 20;
    let (above, rest) = text.split_at(text[..offset].rfind('\n').map_or(0, |end| end + 1));
    let depth = |line: &str| line.len() - line.trim_start().len();
    let is_inside = |line: &&str| depth(line) >= depth(rest) && !line.trim_start().starts_with("- ");
    let before = above.lines().rev().take(MAX_KEYS).take_while(is_inside);
    let mut keys = before.chain(rest.lines().take(MAX_KEYS).take_while(is_inside));
    keys.any(|line| matches!(line.trim(), "state: absent" | "disabled: true" | "disabled: yes"))
}

fn read_cron_job(object: Object<'_>) -> Option<RecurringBackup<'_>> {
    let schedule = node_at(object.node, &["spec", "schedule"])?;
    let pod = object.template()?;
    let mut commands = Vec::new();
    let mut calls = Vec::new();
    for container in ["initContainers", "containers"]
        .into_iter()
        .flat_map(|key| list_at(pod, &["spec", key]))
    {
        let nodes = ["command", "args"]
            .into_iter()
            .flat_map(|key| list_at(container, &[key]));
        let words: Vec<&str> = nodes.filter_map(|node| text_at(node, &[])).collect();
        // Without `command`, an image that is named after the program runs it.
        let image = text_at(container, &["image"]).filter(|_| container.get("command").is_none());
        let program = image.map(image_program);
        calls.extend(BackrestCall::from_words(
            program.into_iter().chain(words.iter().copied()),
        ));
        commands.extend(words);
    }
    let suspended = node_at(object.node, &["spec", "suspend"]).filter(|node| text_at(node, &[]) == Some("true"));
    Some(RecurringBackup {
        span: schedule.span,
        schedule: text_at(schedule, &[]),
        namespace: Some(object.namespace()),
        suspended: suspended.map(|node| node.span),
        commands,
        calls,
        makes_dump: false,
        lacks_user: false,
    })
}

/// Adds what the commands of each job do, and the scripts that they name. Returns the files of those scripts.
fn follow_commands<'a>(files: &'a FileSet, jobs: &mut [RecurringBackup<'a>]) -> BTreeSet<u32> {
    let has_dump = |text: &str| {
        let mut code = text.lines().filter(|line| !line.trim_start().starts_with('#'));
        code.any(|line| DUMP_WORDS.iter().any(|word| line.contains(word)))
    };
    let whole = files
        .of(Kind::Shell)
        .filter(|script| script.span.start == 0)
        .filter_map(|script| {
            let source = files.sources.get(script.span.file as usize)?;
            Some((source.name.as_str(), script.span, source.text.as_str()))
        });
    let entries = files
        .objects("ConfigMap")
        .filter_map(|map| map.get("data").and_then(Node::map))
        .flatten();
    let embedded = entries.filter_map(|entry| Some((&*entry.key, entry.key_span, text_at(&entry.value, &[])?)));
    let embedded = embedded.filter(|(name, _, text)| name.ends_with(".sh") || text.starts_with("#!"));
    // Scripts are often installed without their `.sh` or `.j2`.
    let stem = |path: &'a str| {
        basename(path.trim_matches(['"', '\'', ';']))
            .split('.')
            .next()
            .unwrap_or_default()
    };
    let mut index = CandidateIndex::new(files);
    let mut scripts = Vec::new();
    for (name, span, text) in whole.chain(embedded).take_while(|_| !jobs.is_empty()) {
        index.insert(stem(name), span, scripts.len());
        scripts.push((BackrestCall::find_all(text), has_dump(text), span.file));
    }
    let mut called = BTreeSet::new();
    for job in jobs {
        for command in &job.commands {
            job.calls.extend(BackrestCall::find_all(command));
            job.makes_dump |= has_dump(command);
            let is_script = |word: &&str| {
                word.contains(".sh") || word.contains("bin/") || word.contains('/') && command.starts_with(*word)
            };
            for at in command
                .split_whitespace()
                .filter(is_script)
                .flat_map(|word| index.nearest(stem(word), job.span))
            {
                job.calls.extend(scripts[at].0.iter().cloned());
                job.makes_dump |= scripts[at].1;
                called.insert(scripts[at].2);
            }
        }
    }
    called
}
