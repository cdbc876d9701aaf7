//! The input of a comparison of hand-written manifests: the objects before and after a change, and what was not read.

use std::rc::Rc;

use schemars::JsonSchema;
use serde::Serialize;
use serde_json::Value;

use crate::diff::Step;

/// A line of a file, which is named as `hagen check` names it.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
pub(crate) struct ManifestLine {
    pub file: String,
    pub line: usize,
}

/// Finds the line that wrote a field, or else the line of its nearest parent. An empty path is the whole object.
pub(crate) type FieldLocator = Rc<dyn Fn(&[Step]) -> ManifestLine>;

/// An object on one side of a change.
#[derive(Clone)]
pub(crate) struct ManifestObject {
    /// The object as the cluster gets it, with the namespace that a Kustomization or a deployer gives it.
    pub value: Rc<Value>,
    pub locate: FieldLocator,
    /// The Flux Kustomization, HelmRelease or Application that applies it, or the ApplicationSet that generates it.
    /// The deployer is an object of the same side and environment. `None` if the files show no deployer.
    pub deployer: Option<Rc<Self>>,
    /// The charts that this object installs, and whose objects are not compared.
    pub charts: Vec<UnrenderedChart>,
}

/// A Helm chart of which only the values are known.
#[derive(Clone)]
pub(crate) struct UnrenderedChart {
    /// The name of the chart, such as `postgresql`.
    pub name: String,
    /// The name that Helm gives the release.
    pub release: String,
    /// Its inline values, values files and ConfigMaps, merged as Helm merges them. No Secret is read.
    pub values: Rc<Value>,
    /// Takes a path within `values`.
    pub locate: FieldLocator,
    /// The file that installs the chart, and the files of its values.
    pub files: Vec<String>,
    /// The files whose values are missing from `values`, because they are not a YAML map.
    pub invalid_files: Vec<String>,
}

/// The objects of one cluster or overlay. On each side, no two have the same group, kind, namespace and name.
#[derive(Default)]
pub(crate) struct ManifestEnvironment {
    /// `None` if the files describe only one environment.
    pub name: Option<String>,
    /// Whether it may deploy the objects of an earlier environment a second time, as the root above an entry does.
    pub may_repeat_entries: bool,
    pub old: Vec<ManifestObject>,
    pub new: Vec<ManifestObject>,
    /// The old and the new form of each changed patch, laid over its target if that is known.
    pub patches: Vec<[ManifestObject; 2]>,
}

/// A changed file whose effect on the cluster is not, or not fully, compared.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub(crate) struct UncomparedFile {
    pub file: String,
    /// Why the file was not compared.
    pub cause: String,
    /// How to get it compared.
    pub next_step: String,
}

/// Both sides of a change.
#[derive(Default)]
pub(crate) struct ManifestSides {
    pub environments: Vec<ManifestEnvironment>,
    pub uncompared: Vec<UncomparedFile>,
    /// A sentence for each file or build that was readable before the change, and no longer is.
    pub broken: Vec<String>,
    /// The values that builds have substituted from Secrets. No output may show them.
    pub secrets: Vec<String>,
}
