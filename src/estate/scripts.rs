//! The scripts that make or remove backups: those of containers, of ConfigMaps, of files, and the lines of cron.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use crate::diagnostics::Place;
use crate::document::{Node, Span};
use crate::estate::objects::{Object, list_at, of_kind, text_at};
use crate::estate::shell::{self, List, Offsets, Options, Run};
use crate::estate::{Estate, Kind};

/// What a script says that has to do with backups. Others are not read.
const WORDS: [&str; 12] = [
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
const RUNNING: [&str; 7] = ["CronJob", "Job", "Deployment", "StatefulSet", "DaemonSet", "ReplicaSet", "Pod"];

/// What reads a script, as far as files tell.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Shell {
    /// bash.
    Bash,
    /// That of busybox, which Alpine has.
    Busybox,
    /// dash without `pipefail`: the `sh` of Debian before 13.
    Dash,
    /// Some `sh`.
    Unknown,
}

/// Who runs a script in a cluster.
#[derive(Clone, Copy)]
pub struct Home<'a> {
    /// The workload.
    pub object: Object<'a>,
    /// Its pod template.
    pub template: &'a Node,
    /// The container.
    pub container: &'a Node,
}

/// A script that has to do with backups.
pub struct Script<'a> {
    /// What the shell reads.
    pub text: Cow<'a, str>,
    /// What reads it.
    pub shell: Shell,
    /// Who runs it, in a cluster.
    pub home: Option<Home<'a>>,
    /// Whether it is a line of cron.
    pub is_line: bool,
    list: Arc<List>,
    options: Options,
    offsets: Offsets,
    file: u32,
    variables: BTreeMap<String, String>,
    /// The variables that get more than one value.
    changing: BTreeSet<String>,
}

/// All scripts of these files that have to do with backups.
pub fn scripts(estate: &Estate) -> Vec<Script<'_>> {
    let mut found = Vec::new();
    let homes = homes(estate);
    for home in &homes {
        found.extend(of_container(estate, *home));
    }
    for file in estate.files.iter().filter(|file| matches!(file.kind, Kind::Shell | Kind::Crontab)) {
        let Some(span) = file.documents.first().map(|document| document.span) else { continue };
        let source = estate.sources.get(span.file as usize).map_or("", |source| source.text.as_str());
        let Some(text) = source.get(span.start as usize..span.end as usize) else {
            continue;
        };
        if file.kind == Kind::Crontab {
            let jobs = shell::jobs(text).into_iter().filter(|job| speaks(job.command));
            found.extend(jobs.filter_map(|job| {
                let offsets = Offsets::Plain(span.start + job.start as u32);
                let script = Script::read(Cow::Borrowed(job.command), offsets, span.file)?;
                Some(Script { is_line: true, ..script })
            }));
            continue;
        }
        let parse = || speaks(text).then(|| shell::read(text)).flatten().map(Arc::new);
        let Some(list) = estate.shared.scripts.get((span.file, span.start), parse) else { continue };
        let mut script = Script::of(Cow::Borrowed(text), list, Offsets::Plain(span.start), span.file);
        let first = text.lines().next().unwrap_or_default();
        if let Some(line) = first.strip_prefix("#!") {
            script.shell = if line.contains("bash") { Shell::Bash } else { Shell::Unknown };
            script.options.take(line.split_whitespace().skip(1).filter(|word| word.starts_with('-')));
        }
        if let Some((home, options, shell)) = started(estate, &homes, span) {
            script.options = options;
            script.shell = shell.unwrap_or(script.shell);
            script.told(home);
        }
        found.push(script);
    }
    found
}

fn speaks(text: &str) -> bool {
    WORDS.iter().any(|word| text.contains(word))
}

/// Every container that files show, those that run before others included.
fn homes(estate: &Estate) -> Vec<Home<'_>> {
    let objects = RUNNING.into_iter().flat_map(|kind| of_kind(estate, kind));
    let templates = objects.filter_map(|object| Some((object, object.template()?)));
    templates
        .flat_map(|(object, template)| {
            let of = |key| list_at(template, &["spec", key]);
            let all = of("initContainers").chain(of("containers"));
            all.map(move |container| Home { object, template, container })
        })
        .collect()
}

/// What a container runs: its command, and what it is given.
fn words<'a>(container: &'a Node) -> impl Iterator<Item = &'a Node> + use<'a> {
    ["command", "args"].into_iter().flat_map(|key| list_at(container, &[key]))
}

fn text(node: &Node) -> &str {
    node.scalar().map_or("", |scalar| &scalar.text)
}

/// The last part of a path.
pub fn base(path: &str) -> &str {
    path.rsplit('/').next().unwrap_or(path)
}

/// The script behind the `-c` of a shell.
fn of_container<'a>(estate: &'a Estate, home: Home<'a>) -> Option<Script<'a>> {
    let words: Vec<&Node> = words(home.container).collect();
    let program = words.iter().position(|word| is_shell(text(word)))?;
    let script = words[program + 1..].iter().position(|word| {
        let flag = text(word);
        flag.starts_with('-') && !flag.starts_with("--") && flag.contains('c')
    })?;
    // `-c` may have switches behind it.
    let script =
        words[program + script + 2..].iter().find(|word| !text(word).starts_with('-') && text(word) != "pipefail")?;
    let said = Some(text(script)).filter(|text| speaks(text))?;
    let source = estate.sources.get(script.span.file as usize)?;
    let mut read = Script::read(Cow::Borrowed(said), Offsets::of(source, script), script.span.file)?;
    let flags = words[program + 1..].iter().map(|word| text(word)).take_while(|word| *word != said);
    read.options.take(flags);
    read.shell = shell_of(text(words[program]), home.container);
    read.told(home);
    Some(read)
}

fn is_shell(program: &str) -> bool {
    matches!(base(program), "sh" | "bash" | "ash" | "dash")
}

/// Which shell a name means in an image.
fn shell_of(program: &str, container: &Node) -> Shell {
    let image = text_at(container, &["image"]).unwrap_or_default();
    let image = image.strip_prefix("docker.io/").unwrap_or(image);
    let image = image.strip_prefix("library/").unwrap_or(image);
    let (name, tag) = image.split('@').next().unwrap_or_default().split_once(':').unwrap_or((image, ""));
    match base(program) {
        "bash" => Shell::Bash,
        _ if image.contains("alpine") || name == "busybox" => Shell::Busybox,
        _ if has_old_dash(name, tag) => Shell::Dash,
        _ => Shell::Unknown,
    }
}

/// Whether an image of Docker's own library is built on Debian 12 or Ubuntu 24.04 at most. Later releases of dash know `pipefail`,
/// and the tag of a maintained version moves to them.
fn has_old_dash(name: &str, tag: &str) -> bool {
    const OLD: [&str; 7] = ["bookworm", "bullseye", "buster", "focal", "jammy", "noble", "stretch"];
    let mut numbers = tag.split(['.', '-']).map_while(|part| part.parse::<u32>().ok());
    let (major, minor) = (numbers.next(), numbers.next());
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

/// Which container starts a script that lies in a ConfigMap, with which switches, and in which shell where that is said.
fn started<'a>(estate: &'a Estate, homes: &[Home<'a>], script: Span) -> Option<(Home<'a>, Options, Option<Shell>)> {
    let entries = of_kind(estate, "ConfigMap").filter(|map| map.node.span.file == script.file).flat_map(|map| {
        let data = map.node.get("data").and_then(Node::map).unwrap_or_default();
        data.iter().map(move |entry| (map, entry))
    });
    let above = entries.filter(|(_, entry)| entry.key_span.start <= script.start);
    let (map, entry) = above.max_by_key(|(_, entry)| entry.key_span.start)?;
    let mounts = |home: &&Home<'a>| {
        let volumes = list_at(home.template, &["spec", "volumes"]);
        let mut named = volumes.filter(|volume| text_at(volume, &["configMap", "name"]) == Some(map.name()));
        named.any(|volume| mounted(home.container, text_at(volume, &["name"]).unwrap_or_default()).next().is_some())
    };
    let home = homes.iter().find(mounts)?;
    let words: Vec<&str> = words(home.container).map(text).collect();
    let named = words.iter().position(|word| base(word) == &*entry.key);
    let program = named.and_then(|named| words[..named].iter().rposition(|word| is_shell(word)));
    let mut options = Options::default();
    if let (Some(program), Some(named)) = (program, named) {
        options.take(words[program + 1..named].iter().copied());
    }
    Some((*home, options, program.map(|program| shell_of(words[program], home.container))))
}

/// Where a container sees a volume.
pub fn mounted<'a>(container: &'a Node, volume: &'a str) -> impl Iterator<Item = &'a str> {
    let mounts = list_at(container, &["volumeMounts"]);
    mounts.filter(move |mount| text_at(mount, &["name"]) == Some(volume)).filter_map(|m| text_at(m, &["mountPath"]))
}

impl<'a> Script<'a> {
    fn read(text: Cow<'a, str>, offsets: Offsets, file: u32) -> Option<Self> {
        let list = Arc::new(shell::read(&text)?);
        Some(Self::of(text, list, offsets, file))
    }

    /// A script whose commands are parsed already.
    fn of(text: Cow<'a, str>, list: Arc<List>, offsets: Offsets, file: u32) -> Self {
        let (mut variables, mut changing) = (BTreeMap::new(), BTreeSet::new());
        for run in shell::runs(&text, &list, Options::default()) {
            // `export NAME=value` sets one as well.
            for word in run.assigned.iter().chain(run.words) {
                if let Some((name, value)) = word.text.split_once('=')
                    && *variables.entry(name.to_owned()).or_insert_with(|| value.to_owned()) != *value
                {
                    changing.insert(name.to_owned());
                }
            }
        }
        let options = Options::default();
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

    /// Takes what the container says of it.
    fn told(&mut self, home: Home<'a>) {
        for variable in list_at(home.container, &["env"]) {
            if let (Some(name), Some(value)) = (text_at(variable, &["name"]), text_at(variable, &["value"])) {
                self.variables.entry(name.to_owned()).or_insert_with(|| value.to_owned());
            }
        }
        self.home = Some(home);
    }

    /// Its commands.
    pub(crate) fn runs(&self) -> Vec<Run<'_>> {
        shell::runs(&self.text, &self.list, self.options)
    }

    /// Whether it is there to make backups, and not to take one by hand: a machine runs it, or it says so.
    pub fn is_for_backups(&self, estate: &Estate) -> bool {
        let says = |text: &str| text.to_ascii_lowercase().contains("backup");
        self.home.is_some() || self.is_line || says(self.name(estate)) || says(&self.text)
    }

    /// The name of the file that it stands in.
    pub fn name<'e>(&self, estate: &'e Estate) -> &'e str {
        estate.sources.get(self.file as usize).map_or("", |source| base(&source.name))
    }

    /// A part of it as a place in its file.
    pub fn place(&self, start: usize, end: usize) -> Place {
        // What goes on over several lines is pointed at where it begins.
        let text = self.text.get(start..end).unwrap_or_default();
        let first = text.split('\n').next().unwrap_or_default().trim_end_matches(['\\', ' ', '\t', '\r']);
        Place::Span(self.offsets.span(self.file, start, start + first.len()))
    }

    /// A text with the variables of the script put in; those that nobody knows stay.
    pub fn filled(&self, text: &str) -> String {
        Self::fill(text, |name, default| self.variables.get(name).map(String::as_str).or(default).map(str::to_owned))
    }

    /// The same, but a variable also stays if it changes, or if the container may get it from a ConfigMap or Secret.
    pub(crate) fn surely_filled(&self, text: &str) -> String {
        let is_given = |name: &str| {
            self.home.is_some_and(|home| {
                home.container.get("envFrom").is_some()
                    || list_at(home.container, &["env"]).any(|variable| text_at(variable, &["name"]) == Some(name))
            })
        };
        Self::fill(text, |name, default| match self.variables.get(name) {
            Some(value) => (!self.changing.contains(name)).then(|| value.clone()),
            None => default.filter(|_| !is_given(name)).map(str::to_owned),
        })
    }

    /// A text with the value that a function gives for the name and the default of each variable.
    fn fill(text: &str, value: impl Fn(&str, Option<&str>) -> Option<String>) -> String {
        let mut filled = text.to_owned();
        // A value may hold other variables.
        for _ in 0..3 {
            let mut next = String::with_capacity(filled.len());
            let mut rest = filled.as_str();
            while let Some(at) = rest.find('$') {
                next.push_str(&rest[..at]);
                let behind = &rest[at + 1..];
                let braced = behind.strip_prefix('{');
                let inside = braced.unwrap_or(behind);
                let length = inside.find(|c: char| !c.is_ascii_alphanumeric() && c != '_').unwrap_or(inside.len());
                let (name, mut left) = inside.split_at(length);
                // `${name:-default}`
                let mut default = None;
                if braced.is_some()
                    && let Some((said, end)) = left.split_once('}')
                {
                    default = said.strip_prefix(":-");
                    left = end;
                }
                match value(name, default) {
                    Some(value) if !name.is_empty() && next.len() + value.len() < 4096 => next.push_str(&value),
                    _ => next.push_str(&rest[at..rest.len() - left.len()]),
                }
                rest = left;
            }
            next.push_str(rest);
            if next == filled {
                break;
            }
            filled = next;
        }
        filled
    }
}
