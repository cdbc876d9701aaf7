//! Reads the sources that describe a running system: dumps, manifests and Terraform's output, with their positions.

use std::io::IsTerminal as _;
use std::path::Path;

use serde_json::{Value, json};

use super::dump::SUPPORTED_SOURCES;
pub(crate) use super::dump::SourceObject;
use super::{Deployed, MAX_FILE_BYTES, SourceError, State, dump, kustomize, recognise, split_prefix};
use crate::document::terraform::{recognise_output, show_raw_state};
use crate::document::{Source, text};

/// The objects of a namespace, and of the cluster around it.
#[cfg_attr(not(feature = "live"), allow(dead_code, reason = "only the client makes one"))]
pub(crate) struct ListedNamespace {
    pub name: String,
    pub objects: Vec<Value>,
    /// The groups and kinds that could not be listed.
    pub unlisted: Vec<(String, String)>,
    /// The reasons for those.
    pub gaps: Vec<SourceError>,
}

/// Everything that was read.
#[derive(Default)]
pub(crate) struct RunningSources {
    /// Whether a named directory that holds a workload is read without its subdirectories.
    pub prefers_top_level: bool,
    /// By the index in spans.
    pub texts: Vec<Source>,
    /// The indices of Terraform's texts.
    pub terraform: Vec<usize>,
    /// The indices of the texts that hagen made, whose lines mean nothing to the user.
    pub generated: Vec<usize>,
    pub objects: Vec<SourceObject>,
    /// The output of Patroni and Route 53.
    pub others: State,
    /// The parts that could not be read, and may belong to the system.
    pub gaps: Vec<SourceError>,
    /// The groups and kinds that a cluster did not list.
    pub unlisted: Vec<(String, String)>,
    /// The files in directories that belong to other programs.
    pub skipped: Vec<SourceError>,
    /// The named files, and each directory that held objects. `diff` does not read subdirectories.
    pub paths: Vec<String>,
    pub total_bytes: u64,
}

impl RunningSources {
    /// Reads a file, a directory, or standard input for `-`.
    pub(crate) fn read(&mut self, source: &str) -> Result<(), SourceError> {
        let path = Path::new(split_prefix(source).1);
        let name = if source == "-" { "standard input" } else { source };
        if source == "-" && std::io::stdin().is_terminal() {
            let hint = "pipe objects into it, as in `helm template NAME CHART | hagen assess --from -`";
            return Err(SourceError::new(name, "it is a terminal", hint));
        }
        let bytes = if !path.is_dir() {
            read_bytes(name, path)?
        } else if kustomize::changes_files(path) {
            self.generated.push(self.texts.len());
            kustomize::build_kustomization(name, path)?
        } else {
            return self.read_directory(path, self.prefers_top_level);
        };
        self.paths.push(source.to_owned());
        self.add_bytes(name, bytes)
    }

    /// Adds the objects of a live cluster.
    pub(crate) fn add_listed(&mut self, objects: Vec<Value>) -> Result<(), SourceError> {
        // The readers of stores tell written values from defaults by their positions, so they need a text.
        let mut list = json!({"apiVersion": "v1", "kind": "List"});
        list["items"] = Value::Array(objects);
        let text = std::mem::take(&mut list).to_string();
        self.generated.push(self.texts.len());
        self.add_bytes("the cluster", text.into_bytes())
    }

    fn read_directory(&mut self, directory: &Path, prefers_top_level: bool) -> Result<(), SourceError> {
        let name = directory.display().to_string();
        if directory.join("Chart.yaml").is_file() {
            let hint = format!("render it with `helm template RELEASE {name}`, and pipe that into the source `-`");
            return Err(SourceError::new(&name, "it is a Helm chart", hint));
        }
        if kustomize::changes_files(directory) {
            return Err(SourceError::new(
                &name,
                "it is a Kustomization",
                "name it as a source if it is deployed",
            ));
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
            let name = path.display().to_string();
            let read = match entry.file_type() {
                Ok(kind) if kind.is_dir() => {
                    let has_workload = || self.objects[first_object..].iter().any(SourceObject::has_pod_template);
                    if *is_complete.get_or_insert_with(|| prefers_top_level && has_workload()) {
                        Err(SourceError::new(&name, "it is a subdirectory", "name it as a source"))
                    } else {
                        self.read_directory(&path, false)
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
            self.gaps.extend(read.err());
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
    fn read_found_file(&mut self, name: &str, path: &Path) -> Result<(), SourceError> {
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

    fn add_bytes(&mut self, name: &str, bytes: Vec<u8>) -> Result<(), SourceError> {
        self.total_bytes += bytes.len() as u64;
        if self.total_bytes > MAX_FILE_BYTES {
            return Err(SourceError::new(
                name,
                "the sources are larger than 1 GiB together",
                "dump one namespace",
            ));
        }
        let mut text = recognise::decode_source(name, bytes)?;
        let index = self.texts.len();
        // This spares a large dump another pass.
        let is_dump = text
            .trim_start()
            .trim_start_matches('{')
            .trim_start()
            .starts_with("\"apiVersion\"");
        if !is_dump {
            if let Some(shown) = show_raw_state(&text) {
                self.generated.push(index);
                text = shown;
            }
            if recognise_output(&text)
                .map_err(|why| SourceError::new(name, why.cause(), why.hint()))?
                .is_some()
            {
                self.terraform.push(index);
                self.texts.push(Source::new(name, text));
                return Ok(());
            }
        }
        if !text.contains("apiVersion") {
            let other = recognise::parse_deployed(name, text.clone(), None);
            if let Some(other) = other.ok().filter(|other| !matches!(other, Deployed::Kubernetes(_))) {
                self.others.deployed.push(other);
                return Ok(());
            }
        }
        let source = Source::new(name, text);
        let (objects, gaps) = dump::read_objects(&source, index as u32, SourceObject::for_import)?;
        self.objects.extend(objects);
        self.gaps.extend(gaps);
        self.texts.push(source);
        Ok(())
    }
}

fn read_bytes(name: &str, path: &Path) -> Result<Vec<u8>, SourceError> {
    if path != Path::new("-") && path.try_exists().is_ok_and(|exists| !exists) {
        return Err(SourceError::new(name, "it does not exist", SUPPORTED_SOURCES));
    }
    recognise::read_source_bytes(name, path)
}
