//! Reads the files and directories among the sources, and leaves out those that are not deployed as they are written.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use super::unread::UnreadPart;
use super::{RunningSources, SourceObject, read_bytes};
use crate::document::{Source, text};
use crate::knowledge::shell::shell_path;
use crate::state::{SourceError, dump, kustomize, recognise, split_prefix};

/// The reason why a file or a directory is not read as it is written.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum FileUse {
    /// The output of a build has its objects.
    Built,
    /// It belongs to an entry that was left out, and that has its own gap.
    LeftOut,
    /// It lies in the directory of a Kustomization that does not list it.
    Unlisted,
    /// The Kustomizations and deployers pass it over, but somebody may apply it separately.
    Unreached,
}

/// By absolute paths without links.
pub(crate) type FileUses = BTreeMap<PathBuf, FileUse>;

fn find_use(uses: &FileUses, path: &Path) -> Option<FileUse> {
    if uses.is_empty() {
        return None;
    }
    uses.get(&path.canonicalize().ok()?).copied()
}

fn is_unlisted(part: &UnreadPart, uses: &FileUses) -> bool {
    let file = part.position.as_ref().map(|(file, _)| Path::new(file));
    file.is_some_and(|file| find_use(uses, file) == Some(FileUse::Unlisted))
}

impl RunningSources {
    pub(crate) fn read_all(&mut self, sources: &[String], uses: &FileUses) -> Result<(), SourceError> {
        for source in sources {
            let path = Path::new(split_prefix(source).1);
            if find_use(uses, path) != Some(FileUse::Built) {
                self.read_source(source, uses)?;
            }
        }
        Ok(())
    }

    pub(crate) fn is_in_skipped_directory(&self, path: &Path) -> bool {
        self.skipped_directories.iter().any(|skipped| path.starts_with(skipped))
    }

    /// What was not read may be a backup, unless it is known not to be deployed.
    fn leave_out(&mut self, path: &Path, file_use: FileUse) {
        let name = path.display().to_string();
        let describe = |why: &str| SourceError::new(&name, why, "name it as a source if you apply it separately");
        match file_use {
            FileUse::Built => {}
            FileUse::LeftOut => self.unread_parts.extend(UnreadPart::from_files(path)),
            FileUse::Unlisted => self.gaps.push(describe("its Kustomization does not list it")),
            FileUse::Unreached => {
                self.gaps
                    .push(describe("the Kustomizations and deployers leave it out"));
                self.unread_parts.extend(UnreadPart::from_files(path));
            }
        }
    }

    /// Reads a file, a directory, or standard input for `-`.
    fn read_source(&mut self, source: &str, uses: &FileUses) -> Result<(), SourceError> {
        let path = Path::new(split_prefix(source).1);
        let name = if source == "-" { "standard input" } else { source };
        let bytes = if !path.is_dir() {
            read_bytes(name, path)?
        } else if kustomize::changes_files(path) {
            self.generated.push(self.texts.len());
            kustomize::build_kustomization(name, path)?
        } else {
            return self.read_directory(path, self.prefers_top_level, uses);
        };
        self.paths.push(source.to_owned());
        self.add_bytes(name, bytes)
    }

    fn read_directory(
        &mut self,
        directory: &Path,
        prefers_top_level: bool,
        uses: &FileUses,
    ) -> Result<(), SourceError> {
        let name = directory.display().to_string();
        if directory.join("Chart.yaml").is_file() {
            let chart = shell_path(&name);
            let hint = format!("name it with `--build`, or pipe `helm template RELEASE {chart}` into the source `-`");
            return Err(SourceError::new(&name, "it is a Helm chart", hint));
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
            if file_name.starts_with('.') || file_name.starts_with("kustomization.") || !is_data && !path.is_dir() {
                continue;
            }
            if let Some(file_use) = find_use(uses, &path) {
                self.leave_out(&path, file_use);
                continue;
            }

            let name = path.display().to_string();
            let read = match entry.file_type() {
                Ok(kind) if kind.is_dir() => {
                    let has_workload = || self.objects[first_object..].iter().any(SourceObject::has_pod_template);
                    if *is_complete.get_or_insert_with(|| prefers_top_level && has_workload()) {
                        self.skipped_directories.extend(path.canonicalize());
                        Err(SourceError::new(&name, "it is a subdirectory", "name it as a source"))
                    } else {
                        self.read_directory(&path, false, uses)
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
                self.gaps.push(gap);
                let parts = UnreadPart::from_files(&path).into_iter();
                self.unread_parts.extend(parts.filter(|part| !is_unlisted(part, uses)));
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
        let text = text::decode(&bytes).unwrap_or_else(|broken| broken.text);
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
