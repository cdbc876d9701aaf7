//! The input of a comparison of hand-written manifests: the objects before and after a change, and what was not read.

use std::collections::BTreeMap;
use std::rc::Rc;

use schemars::JsonSchema;
use serde::Serialize;
use serde_json::Value;

use crate::diff::{Change, ManifestLine, Step};
use crate::kubernetes::deployers::DeployerType;
use crate::kubernetes::id::ObjectId;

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
    /// The further deployers that apply the same object, as several applications do with their Namespace.
    pub other_deployers: Vec<ObjectId>,
    /// The charts that this object installs, and whose objects are not compared.
    pub charts: Vec<UnrenderedChart>,
    /// The names of the packages of all its charts, whether or not they were rendered.
    pub chart_names: Vec<String>,
    /// Whether this deployer takes its objects from another repository.
    pub has_other_repository: bool,
    /// The addresses of the remote manifests that this deployer applies, and that were not read.
    pub remote_resources: Vec<String>,
}

impl ManifestObject {
    /// An object without a deployer, which deploys nothing.
    pub(crate) fn new(value: Rc<Value>, locate: FieldLocator) -> Self {
        Self {
            value,
            locate,
            deployer: None,
            other_deployers: Vec::new(),
            charts: Vec::new(),
            chart_names: Vec::new(),
            has_other_repository: false,
            remote_resources: Vec::new(),
        }
    }

    /// Its deployer, the deployer of that, and so on.
    pub(crate) fn deployers(&self) -> impl Iterator<Item = &Self> {
        std::iter::successors(self.deployer.as_deref(), |deployer| deployer.deployer.as_deref())
    }

    pub(super) fn has_id_of(&self, other: &Self) -> bool {
        Rc::ptr_eq(&self.value, &other.value) || ObjectId::of(&self.value) == ObjectId::of(&other.value)
    }

    /// Whether the deployers of both have the same ids, whatever their settings are.
    pub(crate) fn has_owners_of(&self, other: &Self) -> bool {
        let mut pairs = self.deployers().zip(other.deployers());
        self.deployers().count() == other.deployers().count() && pairs.all(|(own, other)| own.has_id_of(other))
    }

    pub(super) fn is_shared_with(&self, deployer: &Self) -> bool {
        !self.other_deployers.is_empty() && self.other_deployers.contains(&ObjectId::in_cluster(&*deployer.value))
    }

    /// Whether it installs a chart.
    pub(super) fn is_release(&self) -> bool {
        !self.chart_names.is_empty() || DeployerType::of(&*self.value) == Some(DeployerType::HelmRelease)
    }
}

/// A chart or a dependency of a chart, as its repository lists it.
#[derive(Clone)]
pub(crate) struct ChartPackage {
    pub name: String,
    /// A version or a range of versions. It is empty if none is written.
    pub version: String,
    /// Whether its files are in this repository, so that its version selects nothing.
    pub is_local: bool,
    /// Takes the empty path, and finds the line of the version.
    pub locate: FieldLocator,
}

/// A Helm chart of which only the values are known.
#[derive(Clone)]
pub(crate) struct UnrenderedChart {
    /// The name of the chart, such as `postgresql`.
    pub name: String,
    /// The chart, followed by its dependencies if it is local. Empty if the files lack the source that names it.
    pub packages: Vec<ChartPackage>,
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

/// A changed file that is no manifest, but configures a program that hagen knows.
pub(crate) struct ConfigFile {
    /// As `hagen check` names it.
    pub(super) name: String,
    pub(super) before: String,
    /// `None` if the file is deleted.
    pub(super) after: Option<String>,
    pub(super) changes: Vec<Change>,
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

/// The texts of a local chart before the change.
pub(crate) struct ChartTexts {
    pub name: String,
    pub templates: Vec<String>,
    pub default_values: String,
}

/// Something on which an edit that was not compared can have an effect.
#[derive(Clone)]
pub(crate) enum EditTarget {
    /// Objects of the environments. Only those count that exist before and after the change.
    Objects(Vec<ObjectId>),
    /// An object that may have left the files.
    Departed(Box<ManifestObject>),
    /// The objects that the file itself spells out, although it is no readable manifest.
    OwnObjects,
    /// The objects in these texts, which are the files of a submodule.
    Manifests(Vec<String>),
    /// The chart to which the file belongs. `is_read` says that the plain lines of the file were compared.
    Chart { texts: Rc<ChartTexts>, is_read: bool },
    /// The release that takes the file as its values. It has the likely name of the chart.
    Release(String),
    /// Manifests that were not read, by their address.
    Remote(String),
    /// The resources that the file gives to Terraform.
    Resources,
    /// Whatever this phrase names. It may hold any data.
    Unknown(&'static str),
}

/// The edited lines of a file that matter to a target.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum EditScope {
    AllLines,
    /// The lines below one of these keys, which are separated by spaces.
    Below(&'static str),
    /// The lines with an action of a template.
    Actions,
    /// The items of a Kustomization's `images` that name a datastore.
    StoreImages,
    /// The lines that are about volumes, backups or the image of a datastore.
    DataSettings,
    /// The lines that decide which Applications an ApplicationSet generates, and from which source.
    Generators,
    /// The effect does not follow from the edited lines. The report points at this line.
    Effect(usize),
}

/// An edit that was not compared, with what it can reach.
pub(crate) struct UncomparedEdit {
    /// As in [`UncomparedFile`].
    pub file: String,
    /// The file before and after the change. A side that lacks the file, or has no text, is `None`.
    pub texts: Rc<[Option<String>; 2]>,
    pub scope: EditScope,
    pub target: EditTarget,
}

/// Both sides of a change.
#[derive(Default)]
pub(crate) struct ManifestSides {
    pub environments: Vec<ManifestEnvironment>,
    pub config_files: Vec<ConfigFile>,
    pub uncompared: Vec<UncomparedFile>,
    pub uncompared_edits: Vec<UncomparedEdit>,
    /// The local charts of the releases whose values may have changed, by the name of their Chart.yaml.
    pub local_charts: BTreeMap<String, Rc<ChartTexts>>,
    /// A sentence for each file or build that was readable before the change, and no longer is.
    pub broken: Vec<String>,
    /// The values that builds have substituted from Secrets. No output may show them.
    pub secrets: Vec<String>,
}
