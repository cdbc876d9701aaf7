//! `.hagen.yaml`: the arguments that a repository would otherwise repeat in every command. It is found and read here.

mod blueprint_files;
mod defaults;
mod former;
mod settings;

use std::path::{Path, PathBuf};

pub(crate) use blueprint_files::{ConfiguredBlueprint, find_configured_blueprint};
pub(crate) use defaults::{apply_defaults, require_inputs};
pub(crate) use former::{FormerConfig, FormerFileSource};
use settings::CliSettings;
pub(crate) use settings::schema;

use super::args::{Configured, FindingsFormat};
use super::config_name::{MISSPELT, NAMES};
use super::output::Console;
use super::{Failure, inputs, paths};
use crate::blueprint::load::Input;
use crate::diagnostics::Diagnostic;
use crate::document::{Document, Node, NodeKind, Source, Span, yaml};
use crate::report::Section;

/// A configuration that was read.
struct CliConfig {
    settings: CliSettings,
    document: Document,
    /// The base of relative paths.
    directory: PathBuf,
}

impl CliConfig {
    fn new(file: &Path, settings: CliSettings, document: Document) -> Self {
        Self {
            settings,
            document,
            directory: paths::normalize(&file.join("..")),
        }
    }

    /// The file that was named, or the nearest one from a directory up to the top of the repository.
    fn find_file(flags: &Configured, directory: &Path) -> Option<PathBuf> {
        Self::find_file_by(flags, directory, Path::is_file)
    }

    fn find_file_by(flags: &Configured, directory: &Path, is_file: impl Fn(&Path) -> bool) -> Option<PathBuf> {
        if flags.no_config || flags.config.is_some() {
            return flags.config.clone();
        }
        let here = paths::normalize(directory);
        let steps = here
            .ancestors()
            .position(paths::is_repository_root)
            .map_or(usize::MAX, |top| top + 1);
        let mut files = here
            .ancestors()
            .take(steps)
            .flat_map(|directory| NAMES.map(|name| directory.join(name)));
        files
            .find(|file| is_file(file))
            .map(|file| paths::relative_to_cwd(&file))
    }

    /// Reads a file and reports its problems with their locations.
    fn read(file: &Path, format: FindingsFormat, output: &mut Console) -> Result<Self, Failure> {
        const HINT: &str = "fix it, or ignore it with `--no-config`";
        if file.ends_with(MISSPELT) {
            return Err(Failure::new(format!("{} is not read", file.display())).hint("call it .hagen.yaml"));
        }
        let decoded = inputs::read_file(file, None)
            .map_err(|failure| failure.hint("check the name of the configuration file"))?;
        if decoded.fault.is_some() {
            return Err(Failure::new(format!("{} is not UTF-8 text of at most 4 MiB", file.display())).hint(HINT));
        }
        let (document, problems) = parse_document(decoded.input);
        match if problems.is_empty() {
            CliSettings::from_node(&document.root)
        } else {
            Err(problems)
        } {
            Ok(settings) => {
                output.detail(&format!("configuration: {}", file.display()));
                Ok(Self::new(file, settings, document))
            }
            Err(findings) => {
                output.print_findings(
                    &[Section {
                        environment: None,
                        document: &document,
                        findings: &findings,
                        fail_on: None,
                    }],
                    format,
                );
                Err(Failure::new(format!("{} cannot be used", file.display())).hint(HINT))
            }
        }
    }

    fn fill_blueprint(&self, files: &mut Vec<PathBuf>) {
        self.fill_paths(files, self.settings.blueprint.iter().chain(&self.settings.overlays));
    }

    fn fill_paths<'a>(&self, flag: &mut Vec<PathBuf>, written: impl IntoIterator<Item = &'a String>) {
        if flag.is_empty() {
            flag.extend(written.into_iter().map(|path| self.resolve_path(path)));
        }
    }

    /// A path of the file, as somebody would type it where the command runs.
    fn resolve_path(&self, written: impl AsRef<Path>) -> PathBuf {
        paths::relative_to_cwd(
            &self
                .directory
                .join(written.as_ref().to_string_lossy().replace('\\', "/")),
        )
    }
}

/// Returns the tree and the syntax errors. A file with only comments is an empty configuration.
fn parse_document(input: Input) -> (Document, Vec<Diagnostic>) {
    let source = Source::new(input.name, input.text);
    let is_empty = source
        .text
        .lines()
        .map(str::trim)
        .all(|line| matches!(line, "" | "---") || line.starts_with('#'));
    let (root, problems) = if is_empty {
        (None, Vec::new())
    } else {
        yaml::parse(&source, 0)
    };
    let root = root.unwrap_or(Node {
        span: Span::default(),
        kind: NodeKind::Map(Vec::new()),
    });
    let document = Document {
        sources: vec![source],
        root,
    };
    (document, problems)
}
