//! The directives that a Redis certainly reads when it starts.

use super::ServerPod;
use crate::knowledge::engines::EngineFamily;
use crate::kubernetes::tree::ObjectTree;
use crate::scan::containers::{ContainerText, ObjectField, command_line};
use crate::scan::shell::expansion::basename;

pub(crate) struct RedisDirective<'s> {
    pub name: &'s str,
    /// Its arguments, separated by spaces.
    pub value: String,
    pub origin: ObjectField,
}

impl<T: ObjectTree> ServerPod<'_, T> {
    /// The directives of the file that the command line names, and then its options. A later one overrides an earlier
    /// one. Empty for other engines, and if a script starts the server, because it may change them.
    pub(crate) fn redis_directives(&self) -> Vec<RedisDirective<'_>> {
        let main = &self.main;
        let words = command_line(main.container);
        let first = words.first().copied().unwrap_or_default();
        // The entry points of the official images pass options and the name of a file on to the server.
        let is_passed_on = first.starts_with("--") || first.ends_with(".conf");
        let is_direct =
            self.engine.is_started_by(basename(first)) || (is_passed_on && self.engine.is_plain_image(main.image()));
        if self.engine.family != EngineFamily::Redis || self.is_sentinel || !is_direct {
            return Vec::new();
        }

        let is_named = |file: &&ContainerText<'_>| {
            let mut paths = words.iter().take_while(|word| !word.starts_with("--"));
            paths.any(|path| basename(path) == file.name)
        };
        let mut directives = Vec::new();
        for file in main.files.iter().filter(is_named) {
            let lines = file
                .code_lines()
                .filter_map(|line| line.split_once(char::is_whitespace));
            directives.extend(lines.map(|(name, value)| RedisDirective {
                name,
                value: value.trim().to_owned(),
                origin: file.origin.clone(),
            }));
        }

        // One argument may contain an option together with its value.
        let options = Vec::from_iter(words.iter().flat_map(|word| word.split_whitespace()));
        for option in options.chunk_by(|_, next| !next.starts_with("--")) {
            directives.extend(option[0].strip_prefix("--").map(|name| RedisDirective {
                name,
                value: option[1..].join(" "),
                origin: main.origin("args"),
            }));
        }
        directives
    }
}
