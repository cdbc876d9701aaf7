//! The scripts that make or remove backups: those of containers, of ConfigMaps, of files, and the lines of cron.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::substring::has_text;
use crate::diagnostics::Place;
use crate::document::{Node, Span};
use crate::knowledge::image::ImageName;
use crate::kubernetes::tree::ObjectTree;
use crate::scan::containers::{WorkloadPod, command_line};
use crate::scan::objects::{Object, list_at, objects_of_kind, text_at};
use crate::scan::shell::expansion::{basename, expand_variables, is_shell};
use crate::scan::shell::{self, CommandList, Offsets, ScriptCommand, ShellOptions};
use crate::scan::{FileSet, Kind};

/// Only scripts that contain one of these words are parsed.
const BACKUP_WORDS: [&str; 12] = [
    "pg_dump",
    "pg_basebackup",
    "mysqldump",
    "mariadb-dump",
    "mongodump",
    "--rdb",
    "-mtime",
    "-mmin",
    "xargs",
    "get all",
    "bgsave",
    "BGSAVE",
];

/// The kinds that start pods from a template.
const POD_KINDS: [&str; 7] = [
    "CronJob",
    "Job",
    "Deployment",
    "StatefulSet",
    "DaemonSet",
    "ReplicaSet",
    "Pod",
];

/// The shell that runs a script, as far as the files show.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Shell {
    /// bash.
    Bash,
    /// That of busybox, which Alpine has.
    Busybox,
    /// dash without `pipefail`: the `sh` of Debian before 13.
    Dash,
    /// Some `sh`.
    Unknown,
}

/// The container that runs a script.
#[derive(Clone, Copy)]
pub(crate) struct Home<'a> {
    /// The workload.
    pub object: Object<'a>,
    /// The pod template.
    pub template: &'a Node,
    /// The container.
    pub container: &'a Node,
}

/// A script that has to do with backups.
pub(crate) struct Script<'a> {
    /// The source text.
    pub text: Cow<'a, str>,
    /// The interpreter.
    pub shell: Shell,
    /// The container that runs the script, if any.
    pub home: Option<Home<'a>>,
    /// Whether it is a line of cron.
    pub is_line: bool,
    list: Arc<CommandList>,
    options: ShellOptions,
    offsets: Offsets,
    pub(crate) file: u32,
    variables: BTreeMap<String, String>,
    /// The variables that get more than one value.
    changing: BTreeSet<String>,
}

/// All scripts of these files that have to do with backups.
pub(crate) fn backup_scripts(files: &FileSet) -> Vec<Script<'_>> {
    read_scripts(files, has_backup_word)
}

/// The scripts that may load a dump into PostgreSQL.
pub(crate) fn restore_scripts(files: &FileSet) -> Vec<Script<'_>> {
    read_scripts(files, |text| text.contains("pg_restore") || text.contains("psql"))
}

fn read_scripts(files: &FileSet, is_wanted: fn(&str) -> bool) -> Vec<Script<'_>> {
    let mut found = Vec::new();
    let homes = all_containers(files);
    for home in &homes {
        found.extend(inline_script(files, *home, is_wanted));
    }
    for file in files
        .files
        .iter()
        .filter(|file| matches!(file.kind, Kind::Shell | Kind::Crontab))
    {
        let Some(span) = file.documents.first().map(|document| document.span) else {
            continue;
        };
        let source = files
            .sources
            .get(span.file as usize)
            .map_or("", |source| source.text.as_str());
        let Some(text) = source.get(span.start as usize..span.end as usize) else {
            continue;
        };
        if file.kind == Kind::Crontab {
            let jobs = shell::parse_crontab(text)
                .into_iter()
                .filter(|job| is_wanted(job.command));
            found.extend(jobs.filter_map(|job| {
                let offsets = Offsets::Plain(span.start + job.start as u32);
                let script = Script::parse(Cow::Borrowed(job.command), offsets, span.file)?;
                Some(Script {
                    is_line: true,
                    ..script
                })
            }));
            continue;
        }
        if !is_wanted(text) {
            continue;
        }
        let parse = || shell::parse_script(text).map(Arc::new);
        let Some(list) = files.shared.scripts.get((span.file, span.start), parse) else {
            continue;
        };
        let mut script = Script::from_parsed(Cow::Borrowed(text), list, Offsets::Plain(span.start), span.file);
        let first = text.lines().next().unwrap_or_default();
        if let Some(line) = first.strip_prefix("#!") {
            script.shell = if line.contains("bash") {
                Shell::Bash
            } else {
                Shell::Unknown
            };
            script
                .options
                .apply_flags(line.split_whitespace().skip(1).filter(|word| word.starts_with('-')));
        }
        if let Some((home, options, shell)) = find_runner(files, &homes, span) {
            script.options = options;
            script.shell = shell.unwrap_or(script.shell);
            script.attach_container(home);
        }
        found.push(script);
    }
    found
}

fn has_backup_word(text: &str) -> bool {
    BACKUP_WORDS.iter().any(|word| has_text(text, word))
}

/// Includes init containers.
fn all_containers(files: &FileSet) -> Vec<Home<'_>> {
    let objects = POD_KINDS.into_iter().flat_map(|kind| objects_of_kind(files, kind));
    let templates = objects.filter_map(|object| Some((object, object.template()?)));
    templates
        .flat_map(|(object, template)| {
            let of = |key| list_at(template, &["spec", key]);
            let all = of("initContainers").chain(of("containers"));
            all.map(move |container| Home {
                object,
                template,
                container,
            })
        })
        .collect()
}

fn command_and_args<'a>(container: &'a Node) -> impl Iterator<Item = &'a Node> + use<'a> {
    ["command", "args"]
        .into_iter()
        .flat_map(|key| list_at(container, &[key]))
}

/// The script behind the `-c` of a shell.
fn inline_script<'a>(files: &'a FileSet, home: Home<'a>, is_wanted: fn(&str) -> bool) -> Option<Script<'a>> {
    let words: Vec<&Node> = command_and_args(home.container).collect();
    let program = words.iter().position(|word| is_shell(word.text("")))?;
    let script = words[program + 1..].iter().position(|word| {
        let flag = word.text("");
        flag.starts_with('-') && !flag.starts_with("--") && flag.contains('c')
    })?;
    // `-c` may have switches behind it.
    let script = words[program + script + 2..]
        .iter()
        .find(|word| !word.text("").starts_with('-') && word.text("") != "pipefail")?;
    let script_text = Some(script.text("")).filter(|text| is_wanted(text))?;
    let source = files.sources.get(script.span.file as usize)?;
    let mut read = Script::parse(
        Cow::Borrowed(script_text),
        Offsets::from_scalar(source, script),
        script.span.file,
    )?;
    let flags = words[program + 1..]
        .iter()
        .map(|word| word.text(""))
        .take_while(|word| *word != script_text);
    read.options.apply_flags(flags);
    read.shell = resolve_shell(words[program].text(""), home.container);
    read.attach_container(home);
    Some(read)
}

/// Resolves a shell name for the container's image.
fn resolve_shell(program: &str, container: &Node) -> Shell {
    let image = text_at(container, &["image"]).unwrap_or_default();
    let image = image.strip_prefix("docker.io/").unwrap_or(image);
    let image = image.strip_prefix("library/").unwrap_or(image);
    let ImageName {
        repository: name, tag, ..
    } = ImageName::parse(image);
    match basename(program) {
        "bash" => Shell::Bash,
        _ if image.contains("alpine") || name == "busybox" => Shell::Busybox,
        _ if has_old_dash(name, tag) => Shell::Dash,
        _ => Shell::Unknown,
    }
}

/// Whether an image of Docker's own library is built on Debian 12 or Ubuntu 24.04 at most. Later releases of dash know
/// `pipefail`, and the tag of a maintained version moves to them.
fn has_old_dash(name: &str, tag: &str) -> bool {
    const OLD: [&str; 7] = ["bookworm", "bullseye", "buster", "focal", "jammy", "noble", "stretch"];
    let mut numbers = tag.split(['.', '-']).map_while(|part| part.parse::<u32>().ok());
    let major = numbers.next();
    let minor = numbers.next();
    let is_old = match (name, major) {
        ("debian" | "postgres", Some(..=12)) | ("redis", Some(..=7)) | ("mariadb", Some(..=11)) => true,
        // The last releases before Debian 13.
        ("postgres", Some(major)) => {
            let last = [(13, 21), (14, 18), (15, 13), (16, 9), (17, 5)];
            minor.is_some_and(|minor| last.iter().any(|last| last.0 == major && minor <= last.1))
        }
        ("debian" | "mariadb" | "postgres" | "redis", _) => false,
        _ => return false,
    };
    is_old && !tag.contains("trixie") && !tag.contains("ubi") || tag.split('-').any(|word| OLD.contains(&word))
}

/// Finds the container that mounts a ConfigMap's script, with the shell and options if its command names them.
fn find_runner<'a>(
    files: &'a FileSet,
    homes: &[Home<'a>],
    script: Span,
) -> Option<(Home<'a>, ShellOptions, Option<Shell>)> {
    let entries = objects_of_kind(files, "ConfigMap")
        .filter(|map| map.node.span.file == script.file)
        .flat_map(|map| {
            let data = map.node.get("data").and_then(Node::map).unwrap_or_default();
            data.iter().map(move |entry| (map, entry))
        });
    let above = entries.filter(|(_, entry)| entry.key_span.start <= script.start);
    let (map, entry) = above.max_by_key(|(_, entry)| entry.key_span.start)?;
    let mounts = |home: &&Home<'a>| {
        let pod = WorkloadPod::new(home.object, home.template);
        let mut mounted = list_at(home.container, &["volumeMounts"]).flat_map(|mount| pod.mounted_objects(mount));
        mounted.any(|source| source.kind == "ConfigMap" && source.name == map.name())
    };
    let home = homes.iter().find(mounts)?;
    let words: Vec<&str> = command_line(home.container);
    let named = words.iter().position(|word| basename(word) == &*entry.key);
    let program = named.and_then(|named| words[..named].iter().rposition(|word| is_shell(word)));
    let mut options = ShellOptions::default();
    if let Some(program) = program
        && let Some(named) = named
    {
        options.apply_flags(words[program + 1..named].iter().copied());
    }
    Some((
        *home,
        options,
        program.map(|program| resolve_shell(words[program], home.container)),
    ))
}

impl<'a> Script<'a> {
    fn parse(text: Cow<'a, str>, offsets: Offsets, file: u32) -> Option<Self> {
        let list = Arc::new(shell::parse_script(&text)?);
        Some(Self::from_parsed(text, list, offsets, file))
    }

    /// A script whose commands are parsed already.
    fn from_parsed(text: Cow<'a, str>, list: Arc<CommandList>, offsets: Offsets, file: u32) -> Self {
        let mut variables = BTreeMap::new();
        let mut changing = BTreeSet::new();
        for run in shell::flatten_commands(&text, &list, ShellOptions::default()) {
            // `export NAME=value` sets one as well.
            for word in run.assigned.iter().chain(run.words) {
                if let Some((name, value)) = word.text.split_once('=')
                    && *variables.entry(name.to_owned()).or_insert_with(|| value.to_owned()) != *value
                {
                    changing.insert(name.to_owned());
                }
            }
        }
        let options = ShellOptions::default();
        Self {
            text,
            shell: Shell::Unknown,
            home: None,
            is_line: false,
            list,
            options,
            offsets,
            file,
            variables,
            changing,
        }
    }

    /// Records the container and adds its environment variables.
    fn attach_container(&mut self, home: Home<'a>) {
        for variable in list_at(home.container, &["env"]) {
            if let Some(name) = text_at(variable, &["name"])
                && let Some(value) = text_at(variable, &["value"])
            {
                self.variables
                    .entry(name.to_owned())
                    .or_insert_with(|| value.to_owned());
            }
        }
        self.home = Some(home);
    }

    /// The commands in source order.
    pub(crate) fn commands(&self) -> Vec<ScriptCommand<'_>> {
        shell::flatten_commands(&self.text, &self.list, self.options)
    }

    /// Whether a container or cron runs the script, or its name or text mentions backups.
    pub(crate) fn is_for_backups(&self, files: &FileSet) -> bool {
        let mentions_backup = |text: &str| text.to_ascii_lowercase().contains("backup");
        self.home.is_some() || self.is_line || mentions_backup(self.file_name(files)) || mentions_backup(&self.text)
    }

    /// The name of the containing file.
    pub(crate) fn file_name<'e>(&self, files: &'e FileSet) -> &'e str {
        files
            .sources
            .get(self.file as usize)
            .map_or("", |source| basename(&source.name))
    }

    /// A part of it as a place in its file.
    pub(crate) fn place(&self, start: usize, end: usize) -> Place {
        // Point only at the first line.
        let text = self.text.get(start..end).unwrap_or_default();
        let first = text
            .split('\n')
            .next()
            .unwrap_or_default()
            .trim_end_matches(['\\', ' ', '\t', '\r']);
        Place::Span(self.offsets.span(self.file, start, start + first.len()))
    }

    /// Expands the known variables and keeps the others.
    pub(crate) fn expand(&self, text: &str) -> String {
        expand_variables(text, |name, default| {
            self.variables
                .get(name)
                .map(String::as_str)
                .or(default)
                .map(str::to_owned)
        })
    }

    /// The same, but a variable also stays if it changes, or if the container may get it from a ConfigMap or Secret.
    pub(crate) fn expand_certain(&self, text: &str) -> String {
        let is_given = |name: &str| {
            self.home.is_some_and(|home| {
                home.container.get("envFrom").is_some()
                    || list_at(home.container, &["env"]).any(|variable| text_at(variable, &["name"]) == Some(name))
            })
        };
        expand_variables(text, |name, default| match self.variables.get(name) {
            Some(value) => (!self.changing.contains(name)).then(|| value.clone()),
            None => default.filter(|_| !is_given(name)).map(str::to_owned),
        })
    }
}
