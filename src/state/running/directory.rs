//! Reads the sources of a run without `--build`, and leaves out the files that are not deployed as they are written.

use std::path::{Path, PathBuf};

use super::survey::{FileUse, SourceSurvey};
use super::unread::UnreadPart;
use super::{RunningSources, SourceObject, read_bytes};
use crate::document::{Source, text};
use crate::state::{SourceError, dump, kustomize, recognise, split_prefix};

const MAX_NAMED_ENTRIES: usize = 3;

/// What the reading of each source needs to know about all of them.
struct SourceContext {
    survey: SourceSurvey,
    /// Empty if the sources have no deployer.
    entries: Vec<PathBuf>,
}

impl SourceContext {
    /// Such as "`a` or `b`". `None` if no path lies in the sources.
    fn name_some<'a>(&self, paths: impl IntoIterator<Item = &'a PathBuf>) -> Option<String> {
        let names = paths.into_iter().filter_map(|path| self.survey.name(path));
        let names = Vec::from_iter(names.take(MAX_NAMED_ENTRIES).map(|name| format!("`{name}`")));
        (!names.is_empty()).then(|| names.join(" or "))
    }

    /// Names the entries, or the overlays if there is no deployer.
    fn advise_build(&self, overlays: Option<String>) -> String {
        let examples = self.name_some(&self.entries).or(overlays);
        let examples = examples.map(|names| format!(", such as {names}")).unwrap_or_default();
        format!("add `--build`, and name only your cluster's entry{examples}")
    }

    /// Whether a path is a named Kustomization, whose output is read.
    fn is_built(&self, path: &Path) -> bool {
        let is_changed = matches!(self.survey.classify(path), FileUse::Changed(_));
        self.survey.is_source(path) && !is_changed && kustomize::changes_files(path)
    }

    /// Whether the output of a named Kustomization has the objects of a path that was found in a directory.
    fn is_in_output(&self, path: &Path) -> bool {
        match self.survey.classify(path) {
            FileUse::Changed(changers) => changers.iter().any(|changer| self.is_built(changer)),
            FileUse::AsWritten | FileUse::Unlisted | FileUse::Unreached => false,
        }
    }

    fn check_deployed(&self, path: &Path) -> Result<(), SourceError> {
        let separately = "name it as a source if you apply it separately";
        let (why, hint) = match self.survey.classify(path) {
            FileUse::AsWritten => return Ok(()),
            FileUse::Unlisted => ("its Kustomization does not list it".to_owned(), separately.to_owned()),
            FileUse::Unreached => (
                "the Kustomizations and deployers leave it out".to_owned(),
                separately.to_owned(),
            ),
            FileUse::Changed(changers) => {
                let first = self.name_some(changers.first());
                let why = format!("{} may change its objects", first.as_deref().unwrap_or("an overlay"));
                (why, self.advise_build(self.name_some(changers)))
            }
        };
        Err(SourceError::new(&path.display().to_string(), why, hint))
    }
}

impl RunningSources {
    /// Takes all sources at once, because an overlay in one of them may change a base in another.
    pub(crate) fn read_all(&mut self, sources: &[String]) -> Result<(), SourceError> {
        let paths = sources.iter().map(|source| Path::new(split_prefix(source).1));
        let survey = SourceSurvey::new(paths.clone());
        let entries = survey.find_entries();
        let context = SourceContext { survey, entries };

        // This gap comes first, because the refusal of sources without a workload shows only the first.
        if let Some(entry) = context.entries.first().and_then(|entry| context.survey.name(entry)) {
            let why = "it deploys further objects through Flux or Argo CD";
            self.gaps
                .push(SourceError::new(&entry, why, context.advise_build(None)));
        }

        for (source, path) in sources.iter().zip(paths) {
            match context.check_deployed(path) {
                Ok(()) => self.read_source(source, &context)?,
                Err(gap) => self.leave_out(path, gap, &context),
            }
        }
        Ok(())
    }

    /// What was not read may be a backup, unless it is known not to be deployed.
    fn leave_out(&mut self, path: &Path, gap: SourceError, context: &SourceContext) {
        self.gaps.push(gap);
        let is_changed = matches!(context.survey.classify(path), FileUse::Changed(_));
        self.lacks_base |= is_changed && !context.survey.needs_build(path);

        for part in UnreadPart::from_files(path) {
            let file = part.position.as_ref().map_or(path, |(file, _)| Path::new(file));
            if !matches!(context.survey.classify(file), FileUse::Unlisted) {
                self.unread_parts.push(part);
            }
        }
    }

    /// Reads a file, a directory, or standard input for `-`.
    fn read_source(&mut self, source: &str, context: &SourceContext) -> Result<(), SourceError> {
        let path = Path::new(split_prefix(source).1);
        let name = if source == "-" { "standard input" } else { source };
        let bytes = if !path.is_dir() {
            read_bytes(name, path)?
        } else if kustomize::changes_files(path) {
            self.generated.push(self.texts.len());
            kustomize::build_kustomization(name, path)?
        } else {
            return self.read_directory(path, self.prefers_top_level, context);
        };
        self.paths.push(source.to_owned());
        self.add_bytes(name, bytes)
    }

    fn read_directory(
        &mut self,
        directory: &Path,
        prefers_top_level: bool,
        context: &SourceContext,
    ) -> Result<(), SourceError> {
        let name = directory.display().to_string();
        if directory.join("Chart.yaml").is_file() {
            let hint = format!("name it with `--build`, or pipe `helm template RELEASE {name}` into the source `-`");
            return Err(SourceError::new(&name, "it is a Helm chart", hint));
        }
        if context.survey.needs_build(directory) {
            let hint = context.advise_build(Some(format!("`{name}`")));
            return Err(SourceError::new(&name, "it is a Kustomization", hint));
        }

        let entries = std::fs::read_dir(directory).and_then(Iterator::collect::<Result<Vec<_>, _>>);
        let mut entries = entries.map_err(|why| SourceError::new(&name, why, "name a readable directory"))?;
        entries.sort_by_cached_key(|entry| (entry.path().is_dir(), entry.file_name()));
        let known = self.texts.len();
        let first_object = self.objects.len();
        let mut is_complete = None;
        for entry in entries {
            let path = entry.path();
            let file_name = entry.file_name().to_string_lossy().into_owned();
            let is_data = recognise::is_data(&file_name) || file_name.ends_with(".tfstate");
            let is_ignored =
                file_name.starts_with('.') || file_name.starts_with("kustomization.") || !is_data && !path.is_dir();
            // A Kustomization may list a file of any name.
            if is_ignored && !context.survey.is_reached(&path) || context.is_built(&path) || context.is_in_output(&path)
            {
                continue;
            }
            if let Err(gap) = context.check_deployed(&path) {
                self.leave_out(&path, gap, context);
                continue;
            }

            let name = path.display().to_string();
            let read = match entry.file_type() {
                Ok(kind) if kind.is_dir() => {
                    let has_workload = || self.objects[first_object..].iter().any(SourceObject::has_pod_template);
                    if *is_complete.get_or_insert_with(|| prefers_top_level && has_workload()) {
                        Err(SourceError::new(&name, "it is a subdirectory", "name it as a source"))
                    } else {
                        self.read_directory(&path, false, context)
                    }
                }
                Ok(kind) if kind.is_file() => self.read_found_file(&name, &path),
                // A link may lead anywhere, and a pipe never ends.
                _ => Err(SourceError::new(
                    &name,
                    "it is not a regular file",
                    "name it as a source",
                )),
            };
            if let Err(gap) = read {
                self.leave_out(&path, gap, context);
            }
        }
        if self.texts[known..]
            .iter()
            .any(|text| Path::new(&text.name).parent() == Some(directory))
        {
            self.paths.push(name);
        }
        Ok(())
    }

    /// A directory often holds the files of other programs too. Their errors leave no gap.
    pub(crate) fn read_found_file(&mut self, name: &str, path: &Path) -> Result<(), SourceError> {
        let bytes = read_bytes(name, path)?;
        let text = text::decode(bytes.clone()).unwrap_or_else(|broken| broken.text);
        let is_marked = text.contains("apiVersion") && text.contains("kind") || text.contains("terraform_version");
        let may_belong = text::is_gzip(&bytes)
            || !text.contains(dump::OWN_VERSION) && (is_marked || dump::has_manifest(&Source::new(name, text)));
        match self.add_bytes(name, bytes) {
            Err(problem) if !may_belong => self.skipped.push(problem),
            result => result?,
        }
        Ok(())
    }
}
