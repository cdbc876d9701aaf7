//! The blueprint of a base revision, read with that revision's configuration and rendered in memory.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use super::since::InputHistory;
use super::templates;
use crate::blueprint::Blueprint;
use crate::blueprint::load::{self, Decoded, Files};
use crate::blueprint::version::VERSION;
use crate::cli::args::Diff;
use crate::cli::config::{FormerConfig, FormerFileSource as _};
use crate::cli::{Failure, inputs, paths};
use crate::diagnostics::Level;
use crate::document::{Document, text};
use crate::loading;
use crate::render::omission::OmittedParts;
use crate::render::{Engine, Selection, render};
use crate::state::{LockedFile, Tree, Written};
use crate::write::LOCK;

/// What a revision has in the place of the blueprint.
pub(super) enum BlueprintPast {
    Known(Box<FormerBlueprint>),
    /// The change adds the blueprint.
    Absent,
    /// git does not track the blueprint, so it may have been anything.
    Untracked,
}

pub(super) struct FormerBlueprint {
    history: InputHistory,
    pub config: FormerConfig,
    /// The arguments as the revision's configuration completes them.
    args: Diff,
    files: Files,
}

impl BlueprintPast {
    /// The error says why the revision's blueprint is unknown.
    pub(super) fn read(revision: &str, args: &Diff) -> Result<Self, Failure> {
        let history = InputHistory::read_exactly(revision)?;
        let config = FormerConfig::read(&args.blueprint.config, &history).map_err(Failure::new)?;
        let mut former_args = config.diff_arguments(args);
        // The blueprint may be older than its entry in the configuration.
        if former_args.blueprint.files.is_empty() {
            former_args = args.clone();
        }

        let named = &former_args.blueprint.files;
        for path in named.iter().chain(&former_args.rendering.templates) {
            if history.hides_former_files(path)? {
                let why = format!("the change touches a submodule or a link with {}", path.display());
                return Err(Failure::new(why));
            }
        }
        let texts = history.former_blueprint(named);
        if !is_tracked(&history, named, &texts)? {
            return Ok(Self::Untracked);
        }
        if named.len() > texts.len()
            && let Some(file) = find_vanished_part(&history, &texts)
        {
            let why = format!("it has {}, which is gone and may have had another name", file.display());
            return Err(Failure::new(why));
        }
        if texts.is_empty() {
            return Ok(Self::Absent);
        }

        Ok(Self::Known(Box::new(FormerBlueprint {
            history,
            config,
            args: former_args,
            files: load::parse_decoded(texts).with_former_defaults(),
        })))
    }
}

/// An ignored overlay, such as one with the digests of a build, counts as unchanged. The blueprint itself must not.
fn is_tracked(history: &InputHistory, named: &[PathBuf], texts: &[Decoded]) -> Result<bool, Failure> {
    if named
        .iter()
        .any(|path| path.as_os_str() == "-" || path.exists() && !path.is_file() && !path.is_dir())
    {
        return Ok(false);
    }
    for base in texts
        .iter()
        .filter(|text| load::parse_decoded(vec![(*text).clone()]).bases() > 0)
    {
        let file = Path::new(&base.input.name);
        if file.exists() && !history.is_known_to_git(file)? {
            return Ok(false);
        }
    }
    Ok(true)
}

/// A deleted blueprint or overlay that is not among the texts. git sees no rename in a file that is also rewritten,
/// or that is not staged.
fn find_vanished_part(history: &InputHistory, texts: &[Decoded]) -> Option<PathBuf> {
    let is_part = |text: &str| {
        let mut lines = text.lines();
        lines.any(|line| line.starts_with("apiVersion:") && line.contains("hagen.dev/"))
    };
    let is_read = |file: &Path| {
        let mut names = texts.iter().map(|text| Path::new(&text.input.name));
        names.any(|name| paths::is_same_file(name, file))
    };
    let mut deleted = history.deleted_files(history.top()).into_iter();
    let (file, _) = deleted.find(|(file, bytes)| {
        inputs::is_blueprint_name(file) && is_part(&String::from_utf8_lossy(bytes)) && !is_read(file)
    })?;
    Some(paths::relative_to_cwd(&file))
}

impl FormerBlueprint {
    pub(super) fn environments(&self) -> Vec<String> {
        self.files.environments(0)
    }

    /// Whether [`Self::environments`] is complete.
    pub(super) fn is_readable(&self) -> bool {
        self.files.is_readable() && self.files.bases() == 1
    }

    pub(super) fn document(&self, environment: Option<&str>) -> Document {
        self.files.load(0, environment).document
    }

    /// The directory that the revision's configuration names for an environment.
    pub(super) fn output(&self, environment: Option<&str>) -> Option<PathBuf> {
        self.config.output(&self.args.blueprint.files, environment)
    }

    /// Whether the revision has output in a directory that has none now.
    pub(super) fn has_deleted_output(&self, directory: &Path) -> bool {
        self.history.has_changed_former_file(&directory.join(LOCK))
    }

    /// Loads an environment as if `hagen upgrade` had completed the files.
    pub(super) fn load(&self, environment: Option<&str>) -> Result<Blueprint, Failure> {
        if self.files.bases() > 1 {
            return Err(Failure::new("its files contain more than one blueprint"));
        }
        let loaded = loading::load(&self.files, 0, environment);
        // The title of an error may quote a value, so only its id is shown.
        let error = loaded.problems.iter().find(|problem| problem.level == Level::Error);
        let id = error.map(|error| format!(" ({})", error.id)).unwrap_or_default();
        loaded
            .blueprint
            .ok_or_else(|| Failure::new(format!("its blueprint is invalid{id}")))
    }

    /// The whole output of an environment.
    pub(super) fn render(&self, source: &str, environment: Option<&str>) -> Result<Tree, Failure> {
        let blueprint = self.load(environment)?;
        let engine = Engine::new(&self.read_templates()).map_err(|errors| templates::render_failure(&errors))?;
        let parts = Vec::from_iter(self.args.rendering.skip.iter().filter_map(|value| value.part()));
        let selection = Selection {
            omitted: OmittedParts::new(&blueprint, &parts),
            ..Selection::default()
        };
        let mut set = render(&blueprint, &engine, &selection).map_err(|errors| templates::render_failure(&errors))?;
        set.retain(|path, artifact| !selection.omitted.covers(artifact.kind, path));

        let mut files = BTreeMap::new();
        for (path, artifact) in set {
            files.insert(path, (LockedFile::of(&artifact, Vec::new()), artifact.text));
        }
        Ok(Tree {
            source: source.to_owned(),
            blueprint: blueprint.name,
            files,
            written: Written::By {
                hagen: VERSION.to_owned(),
                environment: blueprint.environment,
            },
        })
    }

    fn read_templates(&self) -> BTreeMap<String, String> {
        let mut former = BTreeMap::new();
        let Some(directory) = &self.args.rendering.templates else {
            return former;
        };
        // The change may have deleted the directory, or all templates in it.
        let current = templates::read_overrides(Some(directory)).unwrap_or_default();
        let mut files = self.history.changed_below(directory);
        files.retain(|file| file.extension().is_some_and(|extension| extension == "tera"));
        files.extend(current.keys().map(|name| directory.join(name)));
        for file in files {
            if let Some(bytes) = self.history.former_file(&file)
                && let Ok(name) = file.strip_prefix(directory)
            {
                let text = text::decode(&bytes).unwrap_or_else(|broken| broken.text);
                former.insert(paths::with_slashes(name), text);
            }
        }
        former
    }
}
