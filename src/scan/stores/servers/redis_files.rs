//! Finds the mounted configuration that a Redis never reads. The server loads a file only if an argument names it
//! (F-RD-32).

use super::{ServerPod, started_programs};
use crate::knowledge::engines::EngineFamily;
use crate::kubernetes::tree::ObjectTree;
use crate::scan::containers::ContainerText;
use crate::scan::shell::expansion::basename;

/// The entry point of the official images.
const ENTRY_POINT: &str = "docker-entrypoint.sh";

impl<T: ObjectTree> ServerPod<'_, T> {
    /// Takes the configuration files out of `main` if the server loads none, so that no reader believes them.
    pub(super) fn set_unloaded_files_aside(&mut self) {
        let is_redis = self.engine.family == EngineFamily::Redis && !self.is_sentinel;
        if is_redis && self.has_known_start() && !self.may_name_file() {
            // An option such as `--aclfile` may name a file of another kind.
            let is_unloaded = |file: &mut ContainerText<'_>| {
                let is_config = file.name.ends_with(".conf") || file.name.ends_with("-config");
                is_config && !self.main.scripts.iter().any(|script| script.mentions(file.name))
            };
            self.unloaded_files = Some(self.main.files.extract_if(.., is_unloaded).collect());
        }
    }

    /// Whether nothing runs but the server, and at most an entry point that passes its arguments on.
    fn has_known_start(&self) -> bool {
        let is_official = self.listed_layout().is_some_and(|layout| layout.passes_arguments);
        let has_command = !self.main.container.at("command").items().is_empty();
        let is_known = |program: &str| {
            // An option begins the arguments of the entry point, or a continued line of a script.
            self.engine.is_started_by(program) || program.starts_with("--") || (is_official && program == ENTRY_POINT)
        };
        (is_official || has_command) && started_programs(&self.main).all(is_known)
    }

    /// Whether the server may get a file as its first argument, through `include`, or on its standard input.
    fn may_name_file(&self) -> bool {
        let main = &self.main;
        let lines = main.scripts.iter().flat_map(ContainerText::code_lines);
        let words = lines.flat_map(str::split_whitespace).filter(|word| *word != "\\");
        let words = Vec::from_iter(words.map(|word| word.trim_matches(['"', '\''])));
        let has_argument = words
            .windows(2)
            .any(|pair| self.engine.is_started_by(basename(pair[0])) && !pair[1].starts_with("--"));

        // Valkey's entry point appends the options in a variable.
        let values = main.variables.values().filter_map(Option::as_deref);
        let mut texts = words.iter().copied().chain(values);
        has_argument || words.contains(&"-") || texts.any(|text| text.contains("--include"))
    }
}
