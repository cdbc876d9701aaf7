//! A chart with one set of values, whichever object or setting installs it.

use std::path::{Path, PathBuf};

use super::nodes::{empty_map, field_mut, text_node};
use crate::document::{Node, Span};

/// A chart in a Helm repository or an OCI registry.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct RemoteChart {
    /// The URL without the name of the chart. It may hold credentials.
    pub repository: String,
    pub name: String,
    /// An exact version, a range, or empty for the newest version.
    pub version: String,
    pub digest: Option<String>,
}

impl RemoteChart {
    /// The chart of an OCI artifact, whose URL ends with the name. A tag may be followed by `@` and a digest.
    pub(super) fn from_artifact(url: &str, version: &str, digest: Option<&str>) -> Self {
        let (repository, name) = url.trim_end_matches('/').rsplit_once('/').unwrap_or(("", url));
        let mut parts = version.split('@');
        Self {
            repository: repository.to_owned(),
            name: name.to_owned(),
            version: parts.next().unwrap_or_default().to_owned(),
            digest: digest.or(parts.next()).map(str::to_owned),
        }
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum ChartLocation {
    /// A directory of the repository.
    Local(PathBuf),
    Remote(RemoteChart),
}

#[derive(Clone)]
pub(crate) enum ValuesLayer {
    /// A file of the repository, relative to `directory`.
    File { directory: PathBuf, written: String },
    /// A file inside a remote chart.
    InChart { written: String, is_optional: bool },
    /// A map, or a text that holds a map.
    Inline(Node),
}

impl ValuesLayer {
    pub(crate) fn file(directory: impl Into<PathBuf>, written: &str) -> Self {
        Self::File {
            directory: directory.into(),
            written: written.to_owned(),
        }
    }
}

#[derive(Clone)]
pub(crate) struct ChartRelease {
    pub chart: ChartLocation,
    /// Defaults to the name of the chart.
    pub name: Option<String>,
    /// Options of `helm template`, each as `--option=value`.
    pub options: Vec<String>,
    /// A later layer overrides an earlier layer.
    pub values: Vec<ValuesLayer>,
    /// The values that `options` set. Helm does not get these trees, whose leaves are all texts.
    pub parameters: Vec<Node>,
    /// Whether the chart's own values.yaml counts only if it is among the `values`.
    pub replaces_defaults: bool,
}

impl ChartRelease {
    pub(crate) const fn new(chart: ChartLocation) -> Self {
        Self {
            chart,
            name: None,
            options: Vec::new(),
            values: Vec::new(),
            parameters: Vec::new(),
            replaces_defaults: false,
        }
    }

    pub(crate) fn local_directory(&self) -> Option<&Path> {
        match &self.chart {
            ChartLocation::Local(directory) => Some(directory),
            ChartLocation::Remote(_) => None,
        }
    }

    pub(crate) fn add_options<'a>(&mut self, option: &str, values: impl IntoIterator<Item = &'a str>) {
        self.options
            .extend(values.into_iter().map(|value| format!("--{option}={value}")));
    }

    /// Sets the value at a dotted path with an option such as `--set`.
    pub(super) fn set_value(&mut self, option: &str, path: &str, value: &str, at: Span) {
        /// Helm refuses a path with more keys.
        const MAX_KEYS: usize = 32;
        self.options.push(format!("--{option}={path}={value}"));
        let mut tree = empty_map(at);
        *path.splitn(MAX_KEYS, '.').fold(&mut tree, field_mut) = text_node(&value.replace("\\,", ","), at);
        self.parameters.push(tree);
    }

    pub(super) fn add_inline_values(&mut self, values: &Node) {
        if !values.is_null() {
            self.values.push(ValuesLayer::Inline(values.clone()));
        }
    }
}
