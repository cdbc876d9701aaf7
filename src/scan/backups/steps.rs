//! Reads the commands of a job, with their variables substituted.

use std::collections::{BTreeMap, BTreeSet};

use super::cleanup::{CleanupLimit, read_cleanup};
use super::databases::{DumpedDatabase, read_databases};
use crate::knowledge::engines::{EngineFamily, lists_word};
use crate::knowledge::image::image_program;
use crate::knowledge::units::Duration;
use crate::kubernetes::tree::ObjectTree;
use crate::scan::containers::{ContainerText, ContainerView, command_line, is_within};
use crate::scan::dumps::{DumpCommand, command_words, is_local, is_upload, output_file};
use crate::scan::shell::expansion::{basename, expand_arithmetic, expand_variables};
use crate::scan::shell::{ScriptCommand, ScriptWord, ShellOptions, flatten_commands, parse_script};

/// A transfer tool sends files only with one of these words. It also lists, deletes and pings.
const SENDING_WORDS: &str = "cp mv copy copyto move sync mirror put pipe rcat upload upload-batch put-object backup \
    create rsync scp -T --upload-file";
/// The beginnings of the flags with which a transfer tool skips files.
const FILE_FILTERS: &str = "--include --exclude --iexclude --rinclude --rexclude --filter --files-from --max-size \
    --min-size --min-age --max-depth --older-than";
/// Leaving these out loses none of the user's data.
const DISPENSABLE: &str = "lost+found template template0 template1 rdsadmin cloudsqladmin azure_maintenance azure_sys";

pub(crate) struct StepDump {
    pub family: EngineFamily,
    pub host: Option<String>,
    /// `None` if it goes into a pipe.
    pub path: Option<String>,
    /// Whether it leaves out the rows of all or most tables.
    pub is_partial: bool,
    pub is_schema_only: bool,
    /// Whether it leaves out some databases, schemas, tables or rows, which may or may not matter.
    pub is_filtered: bool,
    pub databases: Vec<DumpedDatabase>,
    /// Whether the job succeeds although the dump fails.
    pub hides_failure: bool,
    /// The path as the script has it.
    pub written_path: Option<String>,
    /// The path with only those variables substituted whose value is certain.
    pub(super) certain_path: String,
}

/// A command whose known variables are substituted.
pub(crate) struct JobStep<'v, T = serde_json::Value> {
    pub view: &'v ContainerView<'v, T>,
    /// The last one is the file that receives its output, if there is one.
    pub words: Vec<String>,
    pub(super) directory: String,
    pub dump: Option<StepDump>,
    pub is_transfer: bool,
    pub is_local: bool,
    /// Empty unless it selects old files for deletion.
    limits: Vec<CleanupLimit>,
}

/// The values of the flags that begin with one of `prefixes`.
fn flag_values<'w>(words: &'w [String], prefixes: &str) -> Vec<&'w str> {
    let is_flag = |word: &str| prefixes.split_ascii_whitespace().any(|prefix| word.starts_with(prefix));
    let next = |at: usize| words.get(at + 1).map_or("", String::as_str);
    let flags = words.iter().enumerate().filter(|(_, word)| is_flag(word));
    flags
        .map(|(at, word)| word.split_once('=').map_or(next(at), |(_, value)| value))
        .collect()
}

fn has_filter(words: &[String], prefixes: &str) -> bool {
    flag_values(words, prefixes)
        .iter()
        .any(|value| !lists_word(DISPENSABLE, value.trim_matches(['/', '*'])))
}

fn read_dump<T: ObjectTree>(
    dump: &DumpCommand<'_>,
    runs: &[ScriptCommand<'_>],
    variables: &JobVariables<'_, T>,
) -> StepDump {
    let expand = |text: &str| variables.expand(text);
    let (family, variable) = match dump.tool {
        "redis-cli" => (EngineFamily::Redis, ""),
        "mongodump" => (EngineFamily::Mongo, ""),
        "mysqldump" | "mariadb-dump" => (EngineFamily::Mysql, "$MYSQL_HOST"),
        _ => (EngineFamily::Postgres, "$PGHOST"),
    };
    let words = Vec::from_iter(dump.arguments.iter().map(|word| expand(&word.text)));
    let has = |flags: &str| {
        words
            .iter()
            .any(|word| lists_word(flags, word.split('=').next().unwrap_or_default()))
    };
    let in_address = words.iter().find_map(|word| {
        let rest = word.split_once("://").and_then(|(_, rest)| rest.rsplit('@').next());
        Some(
            rest.or(word.split_once("host=").map(|(_, rest)| rest))?
                .split(['/', '?', ' '])
                .next()?
                .to_owned(),
        )
    });
    let host = dump.option_value("-h", "--host").map(expand).or(in_address);
    let host = host.or_else(|| Some(expand(variable)).filter(|value| value != variable));
    let narrowing = match dump.tool {
        "pg_dump" => "-t --table",
        "pg_dumpall" => "-g --globals-only -r --roles-only -t --tablespaces-only",
        "mongodump" => "-c --collection",
        "mysqldump" | "mariadb-dump" => "--tables",
        _ => "",
    };
    let filters = match family {
        EngineFamily::Postgres if dump.tool != "pg_basebackup" => "-n -N -t -T --schema --table --exclude- --filter",
        EngineFamily::Mysql => "-w --where --ignore-table --ignore-database",
        EngineFamily::Mongo => "--excludeCollection",
        _ => "",
    };
    let sections = flag_values(&words, "--section");
    let lacks_rows = !sections.is_empty() && sections.iter().all(|section| lists_word("pre-data post-data", section));
    StepDump {
        family,
        host: host.and_then(|host| Some(basename(&host).split([':', ',']).next()?.to_owned())),
        path: dump.output_path().map(expand),
        is_partial: dump.is_schema_only() || has(narrowing) || lacks_rows,
        is_schema_only: dump.is_schema_only(),
        is_filtered: has_filter(&words, filters),
        databases: read_databases(dump, |text| variables.expand_certain(text)),
        hides_failure: dump.hides_failure(runs),
        written_path: dump.output_path().map(str::to_owned),
        certain_path: variables.expand_certain(dump.output_path().unwrap_or_default()),
    }
}

fn read_limits<T: ObjectTree>(run: &ScriptCommand<'_>, variables: &JobVariables<'_, T>) -> Vec<CleanupLimit> {
    let expand_all = |words: &[ScriptWord]| Vec::from_iter(words.iter().map(|word| variables.expand(&word.text)));
    let downstream = Vec::from_iter(run.downstream.iter().map(command_words).map(expand_all));
    read_cleanup(&expand_all(run.words), &downstream)
}

pub(super) fn absolute_path(directory: &str, path: &str) -> String {
    if path.starts_with(['/', '$']) {
        path.to_owned()
    } else {
        format!("{directory}/{path}")
    }
}

struct JobVariables<'v, T> {
    view: &'v ContainerView<'v, T>,
    assigned: BTreeMap<String, String>,
    /// The variables whose value rests on a branch, or on a default that an unread object may replace.
    uncertain: BTreeSet<String>,
}

impl<T: ObjectTree> JobVariables<'_, T> {
    fn assign(&mut self, name: &str, written: &str) {
        let value = self.expand(written);
        if self.expand_certain(written) != value || self.assigned.get(name).is_some_and(|old| *old != value) {
            self.uncertain.insert(name.to_owned());
        }
        self.assigned.insert(name.to_owned(), value);
    }

    fn expand(&self, text: &str) -> String {
        let substitute = |text: &str| self.view.expand(text, &self.assigned);
        expand_arithmetic(&substitute(text), |name| substitute(&format!("${name}")))
    }

    fn expand_certain(&self, text: &str) -> String {
        expand_variables(text, |name, default| match self.assigned.get(name) {
            Some(value) => (!self.uncertain.contains(name)).then(|| value.clone()),
            None if self.view.variables.contains_key(name) => self.view.variable(name).map(str::to_owned),
            None => default.filter(|_| !self.view.has_hidden_variables()).map(str::to_owned),
        })
    }
}

/// The flags of the container's shell, and those of a script's first line.
fn shell_options<T: ObjectTree>(view: &ContainerView<'_, T>, script: &ContainerText<'_>) -> ShellOptions {
    let mut options = ShellOptions::default();
    options.apply_flags(
        command_line(view.container)
            .into_iter()
            .skip_while(|word| !word.starts_with('-')),
    );
    let shebang = script.text.lines().next().and_then(|line| line.strip_prefix("#!"));
    options.apply_flags(shebang.unwrap_or_default().split_whitespace().skip(1));
    options
}

pub(super) fn read_steps<'v, T: ObjectTree>(view: &'v ContainerView<'v, T>) -> Vec<JobStep<'v, T>> {
    let mut steps = Vec::new();
    let mut variables = JobVariables {
        view,
        assigned: BTreeMap::new(),
        uncertain: BTreeSet::new(),
    };
    let mut directory = view.container.at("workingDir").string().unwrap_or("$PWD").to_owned();
    // The image of a transfer tool runs that tool on the arguments.
    let tool = Some(image_program(view.image())).filter(|name| lists_word("aws-cli mc rclone restic s3cmd", name));
    for script in &view.scripts {
        let tool = tool.filter(|_| script.name.is_empty() && !view.container.at("command").is_set());
        let text = format!("{} {}", tool.unwrap_or_default(), script.text);
        let Some(list) = parse_script(&text) else { continue };
        let runs = flatten_commands(&text, &list, shell_options(view, script));
        for run in &runs {
            let program = run.words.first().map_or("", |word| word.text.as_str());
            let exported = run
                .words
                .iter()
                .filter(|_| lists_word("export local readonly env", program));
            for (name, value) in run
                .assigned
                .iter()
                .chain(exported)
                .filter_map(|word| word.text.split_once('='))
            {
                variables.assign(name, value);
            }
            let words = run
                .words
                .iter()
                .map(|word| word.text.as_str())
                .chain(output_file(run.redirects));
            let words = Vec::from_iter(words.map(|word| variables.expand(word)));
            if let Some(path) = words.get(1).filter(|_| program == "cd") {
                directory = absolute_path(&directory, path);
            }
            let dump = DumpCommand::with_any_content(*run).map(|dump| read_dump(&dump, &runs, &variables));
            let calls_script = words
                .iter()
                .any(|word| view.scripts[1..].iter().any(|file| file.name == basename(word)));
            let is_local = is_local(run) || dump.is_some() || calls_script && script.name.is_empty();
            let is_transfer = is_upload(run.words);
            steps.push(JobStep {
                view,
                words,
                directory: directory.clone(),
                dump,
                is_transfer,
                is_local,
                limits: read_limits(run, &variables),
            });
        }
    }
    steps
}

impl<T: ObjectTree> JobStep<'_, T> {
    pub(crate) fn program(&self) -> &str {
        self.words.first().map_or("", |word| basename(word))
    }

    pub(super) fn paths(&self) -> impl Iterator<Item = String> {
        let words = self
            .words
            .iter()
            .skip(1)
            .filter(|word| !word.starts_with('-') && !word.contains("://"));
        words.map(|word| absolute_path(&self.directory, word))
    }

    /// Whether it sends files to another machine. A download, or a copy between volumes, ends with a local path.
    pub(crate) fn is_sending(&self) -> bool {
        let names_target = lists_word("aws aws-cli gsutil mc rclone rsync s3cmd scp", self.program());
        let last = self
            .words
            .iter()
            .rfind(|word| word.contains(['/', ':', '$']) && !word.starts_with(['-']));
        self.is_transfer
            && self.words.iter().any(|word| lists_word(SENDING_WORDS, word))
            && !self.words.iter().any(|word| lists_word("--dryrun --dry-run", word))
            && !(names_target && last.is_some_and(|word| word.starts_with('/')))
    }

    pub(crate) fn skips_files(&self) -> bool {
        let short = match self.program() {
            "restic" | "borg" => "-e",
            "rclone" | "rsync" => "-f",
            "gsutil" => "-x",
            _ => "",
        };
        has_filter(&self.words, FILE_FILTERS) || has_filter(&self.words, short)
    }

    /// Whether it names a file that an earlier step wrote, or that file's directory.
    pub(super) fn reads(&self, writer: &Self, file: &str) -> bool {
        if !std::ptr::eq(self.view, writer.view) {
            let volume = writer.view.volume_at(file);
            return volume.is_some() && self.paths().any(|path| self.view.volume_at(&path) == volume);
        }
        self.paths().any(|path| {
            let matches_pattern = path.split_once('*').is_some_and(|(start, _)| file.starts_with(start));
            path.starts_with(file) || is_within(file, &path) || matches_pattern
        })
    }

    /// The limits beyond which it deletes files from a volume.
    pub(crate) fn cleanup_limits(&self, volume: &str) -> &[CleanupLimit] {
        // This is asked of every step for every dump, and nearly no step has a limit.
        if self.limits.is_empty() {
            return &[];
        }
        let mut paths = Vec::from_iter(self.paths());
        if paths.is_empty() {
            paths.push(self.directory.clone());
        }
        let lists_volume = paths.iter().any(|path| self.view.volume_at(path) == Some(volume));
        if lists_volume { &self.limits } else { &[] }
    }

    /// The age at which it deletes files from a volume.
    pub(crate) fn retention(&self, volume: &str) -> Option<Duration> {
        self.cleanup_limits(volume).iter().find_map(|limit| match limit {
            CleanupLimit::Age(age) => Some(*age),
            CleanupLimit::Count(_) => None,
        })
    }
}
