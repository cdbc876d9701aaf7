//! The releases that `check --build` renders without an entry: from `.hagen.yaml`, a HelmRelease or an Application.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use crate::cli::chart_settings::ChartSettings;
use crate::cli::paths;
use crate::diagnostics::gap::{CoverageGap, GapReason};
use crate::document::{Node, Span, plain};
use crate::kubernetes::tree::ObjectTree;
use crate::manifest_build::release::{ChartLocation, ChartRelease, ValuesLayer};
use crate::manifest_build::repository::{BuildRepository, directory_of, display_name};
use crate::manifest_build::secrets::all_texts;
use crate::manifest_build::{BuildOwner, DeployedName, ReferencedObjects, find_lone_release};
use crate::scan::FileSet;
use crate::scan::objects::{list_at, node_at};

pub(crate) struct CheckedRelease {
    pub release: ChartRelease,
    /// The directory of a local chart, or else of the object that installs the chart.
    pub directory: PathBuf,
    /// The name of the build in reports.
    pub label: String,
    /// The name of the object that installs the chart.
    pub declared_at: Option<Span>,
    pub owner: Option<BuildOwner>,
    /// The sources that this object is made from.
    pub declared_by: BTreeSet<u32>,
    /// If a chart made the object: the releases that charts made on the way to this one, and itself.
    pub lineage: Vec<String>,
    /// The chart at the top, if it is built with its defaults only because nothing seemed to install it.
    pub defaults_of: Option<PathBuf>,
}

impl CheckedRelease {
    pub(super) fn with_defaults(directory: &Path) -> Self {
        Self {
            release: ChartRelease::new(ChartLocation::Local(directory.to_path_buf())),
            directory: directory.to_path_buf(),
            label: display_name(directory),
            declared_at: None,
            owner: None,
            declared_by: BTreeSet::new(),
            lineage: Vec::new(),
            defaults_of: None,
        }
    }

    pub(crate) fn from_settings(settings: &ChartSettings) -> Self {
        let mut checked = Self::with_defaults(&paths::normalize(&settings.directory.join(&settings.path)));
        if !settings.values.is_empty() {
            checked.label += &format!(" with {}", settings.values.join(" + "));
        }
        let release = &mut checked.release;
        release.name.clone_from(&settings.release);
        release.values = settings
            .values
            .iter()
            .map(|file| ValuesLayer::file(&settings.directory, file))
            .collect();
        release.add_options("namespace", settings.namespace.as_deref());
        release.add_options("kube-version", settings.kube_version.as_deref());
        release.add_options("api-versions", settings.api_versions.iter().map(String::as_str));
        checked
    }

    /// `None` unless the files determine the result. A remote chart also needs `sources`, which `--charts` provides.
    pub(super) fn from_object(
        repository: &mut BuildRepository,
        sources: Option<&ReferencedObjects>,
        files: &FileSet,
        object: &Node,
    ) -> Option<Self> {
        let name = node_at(object, &["metadata", "name"])?;
        let release = find_lone_release(repository, sources.unwrap_or(&ReferencedObjects::default()), object)?;
        let mut checked = match &release.chart {
            ChartLocation::Local(directory) => Self::with_defaults(directory),
            ChartLocation::Remote(_) if sources.is_none() || has_variable(object) => return None,
            ChartLocation::Remote(chart) => {
                let file = paths::normalize(Path::new(&files.sources[object.span.file as usize].name));
                Self {
                    label: chart.name.clone(),
                    ..Self::with_defaults(directory_of(&file))
                }
            }
        };
        checked.release = release;
        checked.declared_at = Some(name.span);
        let file = files.sources[object.span.file as usize].name.clone();
        checked.owner = Some(BuildOwner::InBuild(file, DeployedName::of(object)));
        checked.label += &format!(" for {} {}", object.text("kind"), name.string()?);
        Some(checked)
    }

    /// Whether the chart or one of its values files is among the checked files.
    pub(super) fn is_checked(&self, repository: &BuildRepository) -> bool {
        let is_read = |layer: &ValuesLayer| match layer {
            ValuesLayer::File { directory, written } => {
                repository.has_read(&paths::normalize(&directory.join(written)))
            }
            ValuesLayer::InChart { .. } | ValuesLayer::Inline(_) => false,
        };
        repository.has_read(&self.directory.join("Chart.yaml")) || self.release.values.iter().any(is_read)
    }
}

/// Whether a value of a HelmRelease is a variable of Flux. A chart would read `replicas: ${COUNT}` as 0.
fn has_variable(release: &Node) -> bool {
    all_texts(release.at("spec.values"))
        .iter()
        .any(|text| text.starts_with("${") && text.ends_with('}'))
}

/// The objects in which Flux finds the address of a remote chart.
pub(super) fn chart_sources(files: &FileSet) -> impl Iterator<Item = &Node> {
    ["HelmRepository", "OCIRepository", "HelmChart"]
        .into_iter()
        .flat_map(|kind| files.objects(kind))
}

/// Leaves out a source with different definitions, because only an entry shows which definition a release gets.
pub(super) fn index_sources<'a>(objects: impl Iterator<Item = &'a Node>) -> ReferencedObjects {
    let mut by_name: BTreeMap<[&str; 3], Vec<&Node>> = BTreeMap::new();
    for object in objects {
        let name = ["kind", "metadata.namespace", "metadata.name"].map(|path| object.text(path));
        by_name.entry(name).or_default().push(object);
    }
    let chart_of =
        |object: &Node| ["url", "ref", "chart", "version"].map(|key| plain::json(object.child("spec").child(key)));
    let mut index = ReferencedObjects::default();
    for definitions in by_name.values() {
        if definitions
            .iter()
            .all(|other| chart_of(other) == chart_of(definitions[0]))
        {
            index.add(definitions[0].clone());
        }
    }
    index
}

/// A gap for each path of an Application that is mistyped or in another repository. One with `helm` already has a gap.
pub(super) fn find_missing_paths(repository: &BuildRepository, files: &FileSet) -> Vec<CoverageGap> {
    let mut gaps = Vec::new();
    for object in files
        .objects("Application")
        .filter(|object| object.text("apiVersion").starts_with("argoproj.io/"))
    {
        let sources = list_at(object, &["spec", "sources"]).chain(node_at(object, &["spec", "source"]));
        for source in sources.filter(|source| source.get("helm").is_none()) {
            let Some(path) = source.get("path") else { continue };
            if repository.resolve(&repository.top, path.text(""), path.span).is_err() {
                gaps.push(CoverageGap::new(
                    GapReason::Source,
                    path.span,
                    object.text("metadata.name"),
                ));
            }
        }
    }
    gaps
}
