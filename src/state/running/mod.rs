//! Reads the sources that describe a running system: dumps, manifests and Terraform's output, with their positions.

pub(crate) mod built;
mod directory;
pub(crate) mod unread;

use std::collections::BTreeMap;
use std::io::IsTerminal as _;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use serde_json::{Value, json};

pub(crate) use self::directory::{FileUse, FileUses};
use super::dump::SUPPORTED_SOURCES;
pub(crate) use super::dump::SourceObject;
use super::{Deployed, MAX_FILE_BYTES, SourceError, State, dump, recognise};
use crate::document::Source;
use crate::document::terraform::{recognise_output, show_raw_state};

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
    /// The subdirectories that `prefers_top_level` has left out, without links.
    pub skipped_directories: Vec<PathBuf>,
    /// Whether a run without `--build` has left out manifests, or changes to them.
    pub lacks_base: bool,
    pub total_bytes: u64,
    /// The texts of the outputs of builds, by their indices.
    pub built: BTreeMap<u32, Arc<built::BuiltText>>,
    pub build: built::BuildNotes,
    /// What is known about the contents of the gaps.
    pub unread_parts: Vec<unread::UnreadPart>,
}

impl RunningSources {
    /// Adds the objects of a live cluster.
    pub(crate) fn add_listed(&mut self, objects: Vec<Value>) -> Result<(), SourceError> {
        // The readers of stores tell written values from defaults by their positions, so they need a text.
        let mut list = json!({"apiVersion": "v1", "kind": "List"});
        list["items"] = Value::Array(objects);
        let text = std::mem::take(&mut list).to_string();
        self.generated.push(self.texts.len());
        self.add_bytes("the cluster", text.into_bytes())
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
    if path == Path::new("-") && std::io::stdin().is_terminal() {
        let hint = "pipe objects into it, as in `helm template NAME CHART | hagen assess --from -`";
        return Err(SourceError::new(name, "it is a terminal", hint));
    }
    if path != Path::new("-") && path.try_exists().is_ok_and(|exists| !exists) {
        return Err(SourceError::new(name, "it does not exist", SUPPORTED_SOURCES));
    }
    recognise::read_source_bytes(name, path)
}
