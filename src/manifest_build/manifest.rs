//! Parses a file that may be a manifest, and keeps as many of its objects as can be read.

use std::fmt;
use std::path::Path;
use std::sync::Arc;

use crate::diagnostics::SyntaxKind;
use crate::document::yaml;
use crate::document::{Node, Source};
use crate::kubernetes::deployers::DeployerType;
use crate::kubernetes::lists::{has_object_shape, unpack_list, unpack_template};
use crate::kubernetes::tree::ObjectTree;
use crate::scan::coverage::KUSTOMIZATION_NAMES;

/// The reason why some objects of a file may be missing. Its text ends a sentence about the file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ManifestFault {
    NoText,
    InvalidTemplate,
    Invalid,
    MissingSeparator,
    Template,
    Encrypted,
    Untyped,
}

impl fmt::Display for ManifestFault {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(match self {
            Self::NoText => "is not a readable text file of at most 16 MiB",
            Self::InvalidTemplate => "is a template, or is not valid YAML",
            Self::Invalid => "is not valid YAML",
            Self::MissingSeparator => "lacks `---` between two objects",
            Self::Template => "is a template",
            Self::Encrypted => "is encrypted as a whole",
            Self::Untyped => "has an object without `apiVersion` or `kind`",
        })
    }
}

pub(crate) struct ManifestFile {
    /// The index of its source.
    pub file: u32,
    pub documents: Vec<Arc<Node>>,
    pub fault: Option<ManifestFault>,
}

impl ManifestFile {
    pub(super) const fn unreadable(file: u32) -> Self {
        Self {
            file,
            documents: Vec::new(),
            fault: Some(ManifestFault::NoText),
        }
    }

    pub(super) fn parse(source: &Source, file: u32) -> Self {
        let parsed = yaml::parse_foreign(source, file);
        let mut kinds = parsed.problems.iter().map(|problem| problem.syntax.as_ref());
        let is_valid = kinds.all(|kind| matches!(kind, Some(SyntaxKind::DuplicateKey { .. })));
        let unpacked = parsed
            .documents
            .into_iter()
            .flat_map(unpack_list)
            .flat_map(unpack_template);
        let documents: Vec<Arc<Node>> = unpacked.filter(Node::is_set).map(Arc::new).collect();

        let has = |is_faulty: fn(&Node) -> bool| documents.iter().any(|document| is_faulty(document));
        let fault = if !is_valid && (source.text.contains("{{") || source.text.contains("{%")) {
            Some(ManifestFault::InvalidTemplate)
        } else if !is_valid {
            Some(ManifestFault::Invalid)
        } else if !parsed.problems.is_empty() && source.text.matches("\nmetadata:").count() > documents.len() {
            Some(ManifestFault::MissingSeparator)
        } else if has(|document| document.text("metadata.name").contains("{{")) {
            Some(ManifestFault::Template)
        } else if has(|document| document.text("kind").starts_with("ENC[")) {
            Some(ManifestFault::Encrypted)
        } else if !is_kustomization(Path::new(&source.name)) && has(lacks_type) {
            Some(ManifestFault::Untyped)
        } else {
            None
        };
        Self { file, documents, fault }
    }

    pub(crate) fn objects(&self) -> impl Iterator<Item = &Arc<Node>> {
        self.documents.iter().filter(|document| is_object(document))
    }

    pub(crate) fn first(&self) -> &Node {
        self.documents.first().map_or(Node::null(), |document| document)
    }

    /// Whether it has a deployer that names a path. A HelmRelease names a chart instead.
    pub(super) fn syncs_paths(&self) -> bool {
        let mut deployers = self.objects().filter_map(|object| DeployerType::of(&**object));
        deployers.any(|kind| kind != DeployerType::HelmRelease)
    }
}

pub(crate) fn is_kustomization(path: &Path) -> bool {
    let name = path.file_name().unwrap_or_default();
    KUSTOMIZATION_NAMES.iter().any(|known| name == *known)
}

fn lacks_type(document: &Node) -> bool {
    has_object_shape(document) && (document.text("apiVersion").is_empty() || document.text("kind").is_empty())
}

/// Whether a document is meant for the API server. The configuration of some programs has the same shape.
fn is_object(document: &Node) -> bool {
    const PROGRAMS: [&str; 5] = ["builtin", "hagen.dev/", "kustomize.config.k8s.io/", "skaffold/", "ENC["];
    let version = document.text("apiVersion");
    !document.text("metadata.name").is_empty()
        && !lacks_type(document)
        && !version.is_empty()
        && !PROGRAMS.iter().any(|start| version.starts_with(start))
}
