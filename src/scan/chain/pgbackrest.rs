//! The stanzas and repositories of pgBackRest, and the command lines that call it.

use std::collections::{BTreeMap, BTreeSet};

use super::address::literal;
use super::settings::PgFileSetting;
use crate::document::node::Entry;
use crate::document::{Node, Span};
use crate::scan::shell::expansion::basename;
use crate::scan::substring::has_text;
use crate::scan::{FileSet, Kind};

/// The options of a repository or a server, keyed by name without the prefix `repoN-` or `pgN-`.
pub(crate) type RepositoryOptions<'a> = BTreeMap<&'a str, &'a Entry>;

/// A stanza as one file defines it, with the global options.
pub(crate) struct BackrestStanza<'a> {
    pub name: &'a str,
    pub span: Span,
    sections: Vec<&'a Entry>,
    /// By number. Empty if the file sets no option of a repository.
    pub repositories: BTreeMap<u32, RepositoryOptions<'a>>,
    /// The remote locations of the repositories, which tell stanzas of one name apart.
    pub archive: BTreeSet<String>,
    pub servers: Vec<RepositoryOptions<'a>>,
}

impl<'a> BackrestStanza<'a> {
    pub(crate) fn option(&self, name: &str) -> Option<PgFileSetting<'a>> {
        self.sections
            .iter()
            .rev()
            .find_map(|section| PgFileSetting::find(&section.value, name))
    }

    pub(crate) fn data_directories(&self) -> impl Iterator<Item = &'a str> {
        self.servers.iter().filter_map(|server| literal_option(server, "path"))
    }

    /// `None` if a template adds servers.
    pub(crate) fn server_count(&self) -> Option<usize> {
        let mut lines = self
            .sections
            .iter()
            .flat_map(|section| section.value.map().unwrap_or_default());
        lines
            .all(|line| literal(&line.key).is_some())
            .then_some(self.servers.len())
    }

    /// Whether the file is for a host that runs the database, and not for a repository host.
    pub(crate) fn is_on_database_host(&self) -> bool {
        self.servers
            .iter()
            .any(|server| server.contains_key("path") && !server.contains_key("host"))
    }
}

pub(super) fn read_stanzas(files: &FileSet) -> Vec<BackrestStanza<'_>> {
    let mut stanzas = Vec::new();
    for tree in files.of(Kind::Pgbackrest) {
        // `[main:backup]` belongs to `[main]`.
        let mut by_name: BTreeMap<&str, Vec<&Entry>> = BTreeMap::new();
        for section in tree
            .map()
            .unwrap_or_default()
            .iter()
            .filter(|section| section.value.map().is_some())
        {
            by_name
                .entry(section.key.split(':').next().unwrap_or_default())
                .or_default()
                .push(section);
        }
        let global = by_name.remove("global").unwrap_or_default();
        for (name, own) in by_name {
            let sections = [global.as_slice(), &own].concat();
            let repositories = numbered_options(sections.iter().copied(), "repo");
            let servers = ["pg", "db"].map(|prefix| numbered_options(sections.iter().copied(), prefix).into_values());
            let servers = servers
                .into_iter()
                .flatten()
                .filter(|server| server.contains_key("path"))
                .collect();
            let archive = repositories
                .values()
                .filter_map(remote_location)
                .map(|(location, _)| location)
                .collect();
            stanzas.push(BackrestStanza {
                name,
                span: own[0].key_span,
                sections,
                repositories,
                archive,
                servers,
            });
        }
    }
    stanzas
}

/// The repositories of a whole file, by their number.
pub(crate) fn parse_repositories(file: &Node) -> BTreeMap<u32, RepositoryOptions<'_>> {
    numbered_options(file.map().unwrap_or_default().iter(), "repo")
}

fn numbered_options<'a>(
    sections: impl Iterator<Item = &'a Entry>,
    prefix: &str,
) -> BTreeMap<u32, RepositoryOptions<'a>> {
    let mut found: BTreeMap<u32, RepositoryOptions<'_>> = BTreeMap::new();
    for entry in sections.flat_map(|section| section.value.map().unwrap_or_default()) {
        // pgBackRest still takes the names from before it had several repositories.
        if prefix == "repo" && (&*entry.key == "backup-host" || entry.key.starts_with("retention-")) {
            found
                .entry(1)
                .or_default()
                .insert(entry.key.trim_start_matches("backup-"), entry);
        }
        let Some((number, option)) = entry.key.strip_prefix(prefix).and_then(|rest| rest.split_once('-')) else {
            continue;
        };
        if let Ok(number) = if number.is_empty() { Ok(1) } else { number.parse() } {
            found.entry(number).or_default().insert(option, entry);
        }
    }
    found
}

pub(crate) fn option_value(entry: &Entry) -> &str {
    entry.value.scalar().map_or("", |scalar| scalar.text.trim())
}

/// An option without a trailing slash, unless it is unset or a placeholder.
pub(crate) fn literal_option<'a>(options: &RepositoryOptions<'a>, name: &str) -> Option<&'a str> {
    literal(option_value(options.get(name)?)).map(|text| text.trim_end_matches('/'))
}

/// The bucket or host of a repository with its directory, and the line that names it. `None` for a local directory.
pub(crate) fn remote_location(repository: &RepositoryOptions<'_>) -> Option<(String, Span)> {
    let keys = ["host", "s3-bucket", "gcs-bucket", "azure-container", "sftp-host"];
    let key = keys.into_iter().find(|key| repository.contains_key(key))?;
    let has_path = key != "host" && repository.contains_key("path");
    let path = if has_path {
        literal_option(repository, "path")?
    } else {
        ""
    };
    // Only AWS keeps the names of buckets unique among its endpoints.
    let endpoint = literal_option(repository, "s3-endpoint").filter(|host| !host.ends_with(".amazonaws.com"));
    let owner = endpoint.or_else(|| literal_option(repository, "azure-account"));
    let owner = owner.map(|owner| format!("{owner}/")).unwrap_or_default();
    Some((
        format!("{owner}{}{path}", literal_option(repository, key)?),
        repository.get(key)?.value.span,
    ))
}

/// The value of an option on a command line.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum CallOption<'a> {
    Unset,
    /// A variable gives it, or may give it.
    Unknown,
    Is(&'a str),
}

impl<'a> CallOption<'a> {
    pub(crate) const fn known(self) -> Option<&'a str> {
        match self {
            Self::Is(value) => Some(value),
            Self::Unset | Self::Unknown => None,
        }
    }
}

/// The arguments of one call of `pgbackrest`.
#[derive(Clone)]
pub(crate) struct BackrestCall<'a>(Vec<&'a str>);

impl<'a> BackrestCall<'a> {
    /// The calls in a command line or a script.
    pub(crate) fn find_all(text: &'a str) -> Vec<Self> {
        let mut previous = ' ';
        let lines = text.split(|c| std::mem::replace(&mut previous, c) != '\\' && c == '\n');
        let code = lines
            .filter(|line| !line.trim_start().starts_with('#'))
            .filter_map(|line| line.split(" #").next());
        let calls = code.filter(|line| has_text(&line.to_ascii_lowercase(), "pgbackrest"));
        let commands = calls.flat_map(|line| line.split([';', '&', '|']));
        commands
            .filter_map(|command| Self::from_words(command.split_whitespace()))
            .collect()
    }

    pub(crate) fn find(text: &'a str) -> Option<Self> {
        Self::find_all(text).into_iter().next()
    }

    pub(super) fn from_words(words: impl Iterator<Item = &'a str>) -> Option<Self> {
        let words = words.map(|word| word.trim_matches(['"', '\'']));
        let mut words = words.take_while(|word| !matches!(*word, "echo" | "printf" | "logger" | ">" | ">>"));
        words.find(|word| {
            basename(word)
                .trim_matches(['$', '{', '}'])
                .eq_ignore_ascii_case("pgbackrest")
        })?;
        Some(Self(words.collect()))
    }

    pub(crate) fn has_word(&self, word: &str) -> bool {
        self.0.contains(&word)
    }

    /// Takes the name with its dashes: `--stanza`.
    pub(crate) fn option(&self, name: &str) -> CallOption<'a> {
        let joined = self
            .0
            .iter()
            .find_map(|word| word.strip_prefix(name)?.strip_prefix('='));
        match joined.or_else(|| self.0.iter().copied().skip_while(|word| *word != name).nth(1)) {
            Some(value) => literal(value.trim_matches(['"', '\''])).map_or(CallOption::Unknown, CallOption::Is),
            None if self.0.iter().any(|word| word.starts_with(['$', '{'])) => CallOption::Unknown,
            None => CallOption::Unset,
        }
    }

    pub(crate) fn stanza(&self) -> Option<&'a str> {
        self.option("--stanza").known()
    }
}
