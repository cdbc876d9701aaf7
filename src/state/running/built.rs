//! The sources of a run with `--build`: the output of builds, what they left out, and the files beside the repository.

use std::fmt;
use std::path::Path;
use std::sync::Arc;

use schemars::JsonSchema;
use serde::{Serialize, Serializer};

use super::{RunningSources, SourceObject, read_bytes};
use crate::diagnostics::gap::GapReason;
use crate::document::{Source, Span};
use crate::state::{SourceError, dump, split_prefix};

/// The origin of a text that a build printed.
pub(crate) struct BuiltText {
    /// Such as `Kustomization flux-system/apps`. The entry itself has none.
    pub deployer: Option<String>,
    /// Finds the file and the line that wrote a part of the text. It is too slow to call for every field.
    pub trace: Box<dyn Fn(Span) -> (String, usize) + Send + Sync>,
}

impl fmt::Debug for BuiltText {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.deployer.fmt(f)
    }
}

/// What `--build` could not read, and what it assumed. Both lists are empty without that flag.
#[derive(Clone, Default, Serialize, JsonSchema)]
pub(crate) struct BuildNotes {
    pub gaps: Vec<UnbuiltPart>,
    pub assumptions: Vec<AssumedInput>,
}

impl BuildNotes {
    /// Whether a gap may hide a failure. A placeholder cannot, because the verdicts that rest on it are unknown.
    pub(crate) fn lacks_objects(&self) -> bool {
        self.gaps.iter().any(|gap| !gap.is_placeholder)
    }
}

/// A part of the repository that was not read. `unread` has the same as a sentence.
#[derive(Clone, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub(crate) struct UnbuiltPart {
    /// The same names as in the JSON of `hagen check`, such as `missing-chart`.
    #[serde(serialize_with = "serialize_reason")]
    #[schemars(with = "String")]
    pub reason: GapReason,
    /// Such as `HelmRelease shop/db`. Null for the entry itself.
    pub deployer: Option<String>,
    pub file: String,
    pub line: usize,
    pub cause: String,
    pub next_step: String,
    #[serde(skip)]
    pub is_placeholder: bool,
}

/// A revision, a version or a value that a build assumed.
#[derive(Clone, Serialize, JsonSchema)]
pub(crate) struct AssumedInput {
    pub file: String,
    pub line: usize,
    pub text: String,
}

#[expect(clippy::trivially_copy_pass_by_ref, reason = "serde passes a reference")]
fn serialize_reason<S: Serializer>(reason: &GapReason, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_str(reason.name())
}

impl fmt::Display for UnbuiltPart {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.deployer {
            Some(deployer) => write!(f, "{deployer} ({}:{})", self.file, self.line)?,
            None => write!(f, "{}:{}", self.file, self.line)?,
        }
        write!(f, ": {}; {}", self.cause, self.next_step)
    }
}

impl fmt::Display for AssumedInput {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} ({}:{})", self.text, self.file, self.line)
    }
}

impl RunningSources {
    /// Adds the output of a build, and returns its objects for the caller to choose from.
    pub(crate) fn add_built(&mut self, text: Source, origin: BuiltText) -> Result<Vec<SourceObject>, SourceError> {
        let index = self.texts.len();
        // The doubts are about repeated keys in a chart's output, of which Helm installs the last too.
        let (objects, _) = dump::read_objects(&text, index as u32, SourceObject::for_import)?;
        self.texts.push(Source::new(text.name, ""));
        self.built.insert(index as u32, Arc::new(origin));
        Ok(objects)
    }

    /// Reads a file, or standard input for `-`. It never starts a program.
    pub(crate) fn read_plain_file(&mut self, source: &str) -> Result<(), SourceError> {
        let name = if source == "-" { "standard input" } else { source };
        self.add_bytes(name, read_bytes(name, Path::new(split_prefix(source).1))?)
    }
}
