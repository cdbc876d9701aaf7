//! The sections of haproxy.cfg, with the defaults that they inherit.

use crate::document::Node;
use crate::document::node::Entry;
use crate::scan::{FileSet, Kind};

/// A section of HAProxy with servers in it.
#[derive(Clone, Copy)]
pub(crate) struct HaproxySection<'a> {
    /// The header and body.
    pub entry: &'a Entry,
    /// The defaults that it inherits.
    defaults: Option<&'a Node>,
}

/// Patroni endpoints that succeed only on the primary.
const PRIMARY_ENDPOINTS: [&str; 4] = ["/primary", "/master", "/leader", "/read-write"];

/// Extracts `/master` from `OPTIONS/master`. HAProxy sends the whole word as the path, and Patroni matches the role
/// anywhere in it.
pub(crate) fn unspaced_path(word: &str) -> Option<&str> {
    let path = ["OPTIONS", "GET", "HEAD"]
        .iter()
        .find_map(|method| word.strip_prefix(method))?;
    PRIMARY_ENDPOINTS.contains(&path).then_some(path)
}

/// The sections of HAProxy that lead to servers.
pub(crate) fn haproxy_sections(files: &FileSet) -> Vec<HaproxySection<'_>> {
    files.of(Kind::Haproxy).flat_map(sections_of).collect()
}

pub(crate) fn sections_of(tree: &Node) -> Vec<HaproxySection<'_>> {
    let mut sections = Vec::new();
    let mut all_defaults = Vec::<&Entry>::new();
    for entry in tree.map().unwrap_or_default() {
        match entry.key.split_whitespace().next() {
            Some("defaults") => all_defaults.push(entry),
            Some("listen" | "backend") => {
                let from = word_after(&entry.key, "from");
                let used = all_defaults
                    .iter()
                    .rfind(|it| from.is_none() || word_after(&it.key, "defaults") == from);
                sections.push(HaproxySection {
                    entry,
                    defaults: used.map(|it| &it.value),
                });
            }
            _ => {}
        }
    }
    sections
}

/// The rest of an HAProxy line after its keyword.
pub(crate) fn line_arguments(entry: &Entry) -> &str {
    entry.value.scalar().map_or("", |scalar| &*scalar.text)
}

/// Returns `2s` for `inter` in `check inter 2s`.
pub(crate) fn word_after<'a>(line: &'a str, word: &str) -> Option<&'a str> {
    line.split_whitespace().skip_while(|found| *found != word).nth(1)
}

impl<'a> HaproxySection<'a> {
    pub(crate) fn name(self) -> &'a str {
        self.entry.key.split_whitespace().nth(1).unwrap_or("?")
    }

    /// The lines with this keyword, without inherited defaults.
    pub(crate) fn own_lines(self, word: &str) -> impl Iterator<Item = &'a Entry> {
        self.entry
            .value
            .map()
            .unwrap_or_default()
            .iter()
            .filter(move |entry| &*entry.key == word)
    }

    /// The lines with this keyword, followed by inherited defaults.
    pub(crate) fn all_lines(self, word: &str) -> impl Iterator<Item = &'a Entry> {
        let inherited = self.defaults.and_then(Node::map).unwrap_or_default().iter();
        self.own_lines(word)
            .chain(inherited.filter(move |entry| &*entry.key == word))
    }

    /// The `option httpchk` line.
    pub(crate) fn http_check(self) -> Option<&'a Entry> {
        let is_check = |entry: &&Entry| matches!(first_argument(entry), "httpchk" | "pgsql-check" | "tcp-check");
        // A later kind of check replaces an earlier one.
        let own = self.own_lines("option").filter(is_check).last();
        own.or_else(|| self.option("httpchk"))
            .filter(|entry| first_argument(entry) == "httpchk")
    }

    pub(crate) fn option(self, name: &str) -> Option<&'a Entry> {
        self.all_lines("option").find(|entry| first_argument(entry) == name)
    }

    pub(crate) fn check_lines(self) -> impl Iterator<Item = &'a Entry> {
        self.all_lines("http-check")
    }

    /// Whether a template adds or removes whole lines.
    pub(crate) fn has_template_lines(self) -> bool {
        self.entry
            .value
            .map()
            .unwrap_or_default()
            .iter()
            .any(|line| line.key.starts_with(['<', '$', '{', '%']))
    }

    /// Whether a server has a flag, or has options that a template fills in.
    pub(crate) fn may_have_server_flag(self, server: &Entry, word: &str) -> bool {
        let is_open = |line: &Entry| line_arguments(line).contains("{%") || line_arguments(line).ends_with(['}', '>']);
        self.has_server_flag(server, word) || is_open(server) || self.all_lines("default-server").any(is_open)
    }

    /// The line that probes Patroni for the primary.
    pub(crate) fn primary_check(self) -> Option<&'a Entry> {
        let httpchk = self.http_check()?;
        let mut lines = self.all_lines("http-check").chain([httpchk]);
        let path = |word: &'a str| word.split('?').next().unwrap_or_default();
        let role = |word: &'a str| PRIMARY_ENDPOINTS.contains(&path(word)) || unspaced_path(word).is_some();
        lines
            .find(|entry| line_arguments(entry).split_whitespace().any(role))
            .or_else(|| {
                // Patroni treats the default path `/` as `/primary`. Assume Patroni if a non-HTTP backend is probed on
                // a separate port.
                let mut words = line_arguments(httpchk).split_whitespace().skip(1).peekable();
                let root = words.peek().is_none() || words.any(|word| path(word) == "/");
                let elsewhere = self
                    .all_lines("http-check")
                    .any(|line| word_after(line_arguments(line), "uri").is_some_and(|uri| path(uri) != "/"));
                let http = self
                    .all_lines("mode")
                    .next()
                    .is_some_and(|mode| line_arguments(mode).trim() == "http");
                let own_port = self
                    .own_lines("server")
                    .chain(self.own_lines("server-template"))
                    .any(|server| self.server_option(server, "port").is_some());
                (root && !elsewhere && !http && own_port).then_some(httpchk)
            })
    }

    /// Whether the server line or `default-server` contains a word.
    pub(crate) fn has_server_flag(self, server: &Entry, word: &str) -> bool {
        // A template may go on right behind a word: `shutdown-sessions{% if … %}`.
        let has = |entry: &Entry| {
            line_arguments(entry)
                .split_whitespace()
                .any(|found| found.split('{').next() == Some(word))
        };
        has(server) || self.all_lines("default-server").any(has)
    }

    /// An option's value from the server line or `default-server`.
    pub(crate) fn server_option(self, server: &'a Entry, word: &str) -> Option<&'a str> {
        word_after(line_arguments(server), word).or_else(|| {
            self.all_lines("default-server")
                .find_map(|entry| word_after(line_arguments(entry), word))
        })
    }
}

fn first_argument(entry: &Entry) -> &str {
    line_arguments(entry).split_whitespace().next().unwrap_or_default()
}
