//! Reads how a local chart is installed: from `.hagen.yaml`, a Flux HelmRelease or an Argo CD Application.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use super::repository::{BuildRepository, display_name};
use crate::cli::chart_settings::ChartSettings;
use crate::cli::paths;
use crate::diagnostics::gap::{CoverageGap, GapReason};
use crate::document::{Node, Span};
use crate::kubernetes::tree::ObjectTree;
use crate::scan::FileSet;
use crate::scan::objects::{list_at, node_at, text_at};

/// A chart with one set of values.
#[derive(Default)]
pub(super) struct ChartRelease {
    pub directory: PathBuf,
    /// The name of the build in reports.
    pub label: String,
    pub name: Option<String>,
    /// Options of `helm template`, each as `--option=value`.
    pub options: Vec<String>,
    /// The values files: the directory that each is relative to, and its path as written.
    pub files: Vec<(PathBuf, String)>,
    /// A map, or a text that holds one.
    pub values: Option<Node>,
    /// The name of the object that installs the chart.
    pub declared_at: Option<Span>,
    /// The sources that this object is made from.
    pub declared_by: BTreeSet<u32>,
    /// If a chart made the object: the releases that charts made on the way to this one, and itself.
    pub lineage: Vec<String>,
    /// The chart at the top, if it is built with its defaults only because nothing seemed to install it.
    pub defaults_of: Option<PathBuf>,
}

impl ChartRelease {
    pub(super) fn with_defaults(directory: &Path) -> Self {
        Self {
            directory: directory.to_path_buf(),
            label: display_name(directory),
            ..Self::default()
        }
    }

    pub(super) fn from_settings(settings: &ChartSettings) -> Self {
        let mut release = Self::with_defaults(&paths::normalize(&settings.directory.join(&settings.path)));
        if !settings.values.is_empty() {
            release.label += &format!(" with {}", settings.values.join(" + "));
        }
        release.name.clone_from(&settings.release);
        release.files = settings
            .values
            .iter()
            .map(|file| (settings.directory.clone(), file.clone()))
            .collect();
        release.add_options("namespace", settings.namespace.as_deref());
        release.add_options("kube-version", settings.kube_version.as_deref());
        release.add_options("api-versions", settings.api_versions.iter().map(String::as_str));
        release
    }

    /// `None` unless the object installs a chart of this repository, and the files determine the result.
    pub(super) fn from_object(repository: &BuildRepository, object: &Node) -> Option<Self> {
        let kind = text_at(object, &["kind"])?;
        let name = node_at(object, &["metadata", "name"])?;
        let mut release = match (text_at(object, &["apiVersion"])?.split_once('/')?.0, kind) {
            ("helm.toolkit.fluxcd.io", "HelmRelease") => Self::from_flux(repository, object)?,
            ("argoproj.io", "Application") => Self::from_argo(repository, object.get("spec")?)?,
            _ => return None,
        };
        release.declared_at = Some(name.span);
        let name = text_at(name, &[])?;
        release.label += &format!(" for {kind} {name}");
        release.name.get_or_insert_with(|| name.to_owned());
        Some(release)
    }

    fn at_path(repository: &BuildRepository, path: &str) -> Option<Self> {
        let directory = repository.resolve(&repository.top, path, Span::default()).ok()?;
        repository
            .is_file(&directory.join("Chart.yaml"))
            .then(|| Self::with_defaults(&directory))
    }

    fn from_flux(repository: &BuildRepository, object: &Node) -> Option<Self> {
        let spec = object.get("spec")?;
        let chart = node_at(object, &["spec", "chart", "spec"])?;
        let needs_more = list_at(spec, &["valuesFrom"])
            .chain(list_at(spec, &["postRenderers"]))
            .next()
            .is_some();
        if needs_more || text_at(chart, &["sourceRef", "kind"])? != "GitRepository" {
            return None;
        }
        let mut release = Self::at_path(repository, text_at(chart, &["chart"])?)?;
        let target = text_at(spec, &["targetNamespace"]);
        let name = text_at(object, &["metadata", "name"])?;
        let default_name = target.map(|target| format!("{target}-{name}"));
        release.name = text_at(spec, &["releaseName"]).map(str::to_owned).or(default_name);
        release.add_options(
            "namespace",
            target.or_else(|| text_at(object, &["metadata", "namespace"])),
        );
        release.files = texts_at(chart, "valuesFiles")
            .map(|file| (repository.top.clone(), file.to_owned()))
            .collect();
        release.drop_missing_files(repository, chart.get("ignoreMissingValuesFiles"));
        release.values = spec.get("values").cloned();
        Some(release)
    }

    fn from_argo(repository: &BuildRepository, spec: &Node) -> Option<Self> {
        let sources = list_at(spec, &["sources"]).chain(spec.get("source"));
        let mut deployed = sources.filter(|source| source.get("path").or_else(|| source.get("chart")).is_some());
        let source = deployed.next()?;
        if deployed.next().is_some() {
            return None;
        }
        if source
            .get("plugin")
            .or_else(|| node_at(source, &["helm", "fileParameters"]))
            .is_some()
        {
            return None;
        }
        let mut release = Self::at_path(repository, text_at(source, &["path"])?)?;
        release.add_options("namespace", text_at(spec, &["destination", "namespace"]));
        let Some(helm) = source.get("helm") else {
            return Some(release);
        };
        release.name = text_at(helm, &["releaseName"]).map(str::to_owned);
        release.add_options("kube-version", text_at(helm, &["kubeVersion"]));
        release.add_options("api-versions", texts_at(helm, "apiVersions"));
        for file in texts_at(helm, "valueFiles") {
            release.files.push(match file.split_once('/') {
                Some(("", rest)) => (repository.top.clone(), rest.to_owned()),
                Some((reference, rest)) if reference.starts_with('$') => {
                    let other =
                        list_at(spec, &["sources"]).find(|other| text_at(other, &["ref"]) == reference.get(1..));
                    other.filter(|other| text_at(other, &["repoURL"]) == text_at(source, &["repoURL"]))?;
                    (repository.top.clone(), rest.to_owned())
                }
                _ => (release.directory.clone(), file.to_owned()),
            });
        }
        release.drop_missing_files(repository, helm.get("ignoreMissingValueFiles"));
        release.values = helm.get("valuesObject").or_else(|| helm.get("values")).cloned();
        for parameter in list_at(helm, &["parameters"]) {
            let option = if text_at(parameter, &["forceString"]) == Some("true") {
                "set-string"
            } else {
                "set"
            };
            let value = text_at(parameter, &["value"]).unwrap_or_default();
            let value = if value.starts_with('{') {
                value.to_owned()
            } else {
                value.replace(',', "\\,")
            };
            release
                .options
                .push(format!("--{option}={}={value}", text_at(parameter, &["name"])?));
        }
        Some(release)
    }

    fn add_options<'a>(&mut self, option: &str, values: impl IntoIterator<Item = &'a str>) {
        self.options
            .extend(values.into_iter().map(|value| format!("--{option}={value}")));
    }

    fn drop_missing_files(&mut self, repository: &BuildRepository, switch: Option<&Node>) {
        if switch.and_then(|switch| text_at(switch, &[])) == Some("true") {
            self.files
                .retain(|(from, file)| file.contains("://") || repository.is_file(&from.join(file)));
        }
    }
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

fn texts_at<'a>(node: &'a Node, key: &str) -> impl Iterator<Item = &'a str> + use<'a> {
    list_at(node, &[key]).filter_map(|item| text_at(item, &[]))
}
