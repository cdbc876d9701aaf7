//! Reads the releases of an object for a comparison of their values, which needs no chart.
//!
//! A build stops at a source that it cannot find. Here every Git source counts as this repository, and a chart that is
//! not in it counts as remote.

use std::path::Path;

use super::deployer::DeployerType;
use super::nodes::{given_text, span_at};
use super::record::BuildRecord;
use super::references::{DeployedName, ReferencedObjects};
use super::release::{ChartLocation, ChartRelease, RemoteChart, ValuesLayer};
use super::repository::BuildRepository;
use super::{argo, flux, kustomization};
use crate::document::{Node, Span};
use crate::env::paths::normalize;
use crate::kubernetes::deployers::{flux_release_name, is_k3s_chart};
use crate::kubernetes::tree::ObjectTree;

/// Returns a ConfigMap or a source of Flux whose spans point into the sources.
pub(crate) type FindReferenced<'a> = &'a dyn Fn(&DeployedName) -> Option<Node>;

pub(crate) struct WrittenRelease {
    pub release: ChartRelease,
    /// The name by which the object calls the chart, if that may differ from the chart's own name.
    pub alias: Option<String>,
    /// The place of a remote chart's version. `None` if the files lack the source that names the chart.
    pub version: Option<Span>,
    /// The object, or the part of it, that installs the chart.
    pub owner: Span,
}

impl WrittenRelease {
    /// `address` may be the name of a chart, its path or its URL. The `owner` has the version at the path `version`.
    fn remote(address: &str, owner: &Node, version: &str) -> Self {
        let chart = RemoteChart {
            version: owner.at(version).literal().into_owned(),
            ..RemoteChart::from_artifact(address, "", None)
        };
        Self {
            release: ChartRelease::new(ChartLocation::Remote(chart)),
            alias: None,
            version: Some(span_at(owner, version)),
            owner: owner.span,
        }
    }

    /// Takes the chart at a path of the repository instead, if there is one.
    fn prefer_local(&mut self, repository: &BuildRepository, path: &str) -> bool {
        let directory = normalize(&repository.top.join(path.trim_start_matches('/')));
        let is_local = repository.follow_links(&directory.join("Chart.yaml")).is_some();
        if is_local {
            self.release.chart = ChartLocation::Local(directory);
        }
        is_local
    }

    /// Takes an item of `helmCharts`, whose Kustomization is in `directory`.
    pub(crate) fn from_helm_chart(directory: &Path, item: &Node) -> Self {
        let name = item.text("name");
        let mut written = Self::remote(name, item, "version");
        written.release.name = Some(given_text(item, "releaseName").unwrap_or(name).to_owned());
        kustomization::add_item_values(&mut written.release, directory, item);
        written
    }
}

pub(crate) fn may_install_chart(object: &Node) -> bool {
    match DeployerType::of(object) {
        Some(DeployerType::Application | DeployerType::ApplicationSet | DeployerType::HelmRelease) => true,
        Some(DeployerType::Kustomization | DeployerType::ResourceSet) => false,
        None => is_k3s_chart(object),
    }
}

/// The spans of the `object` must point into the sources.
pub(crate) fn list_releases(
    repository: &BuildRepository,
    object: &Node,
    find: FindReferenced<'_>,
) -> Vec<WrittenRelease> {
    let application = match DeployerType::of(object) {
        Some(DeployerType::Application) => object,
        Some(DeployerType::ApplicationSet) => object.at("spec.template"),
        Some(DeployerType::HelmRelease) => return vec![read_flux_release(repository, object, find)],
        None if is_k3s_chart(object) => return vec![read_k3s_release(object)],
        Some(DeployerType::Kustomization | DeployerType::ResourceSet) | None => return Vec::new(),
    };
    let sources = argo::list_sources(application.child("spec")).iter();
    let releases = sources.filter_map(|source| read_argo_release(repository, application, source));
    releases.collect()
}

fn read_flux_release(repository: &BuildRepository, object: &Node, find: FindReferenced<'_>) -> WrittenRelease {
    let reference = object.at("spec.chartRef");
    let source = Some(reference).filter(|it| it.is_set());
    let source = source.and_then(|it| find(&DeployedName::from_reference(it, object)));
    let chart = source
        .as_ref()
        .map_or(object.at("spec.chart.spec"), |it| it.child("spec"));
    let mut written = match given_text(chart, "url") {
        Some(url) if chart.at("ref.semver").is_set() => WrittenRelease::remote(url, chart, "ref.semver"),
        Some(url) => WrittenRelease::remote(url, chart, "ref.tag"),
        None => WrittenRelease::remote(chart.text("chart"), chart, "version"),
    };
    if chart.text("sourceRef.kind") == "GitRepository" {
        written.prefer_local(repository, chart.text("chart"));
        let files = flux::list_values_files(chart).map(|file| ValuesLayer::file(&repository.top, file));
        written.release.values.extend(files);
    }

    let mut referenced = ReferencedObjects::default();
    for item in object.at("spec.valuesFrom").items() {
        let name = DeployedName::from_reference(item, object);
        if let Some(found) = find(&name) {
            referenced.add_as(name, found);
        }
    }
    let mut ignored = BuildRecord::default();
    flux::add_release_values(
        &mut written.release,
        object,
        &referenced,
        &repository.sources,
        &mut ignored,
    );
    written.release.name = Some(flux_release_name(object));
    let called = given_text(object, "spec.chart.spec.chart").unwrap_or(reference.text("name"));
    WrittenRelease {
        alias: called.rsplit('/').next().map(str::to_owned),
        version: written.version.filter(|_| chart.is_set()),
        owner: object.span,
        ..written
    }
}

fn read_argo_release(repository: &BuildRepository, application: &Node, source: &Node) -> Option<WrittenRelease> {
    let path = given_text(source, "path");
    let named = given_text(source, "chart");
    let address = named
        .or(path.filter(|path| *path != "."))
        .unwrap_or(source.text("repoURL"));
    let mut written = WrittenRelease::remote(address, source, "targetRevision");
    let is_chart = named.is_some() || path.is_some_and(|path| written.prefer_local(repository, path));
    if !is_chart && !source.child("helm").is_set() {
        return None;
    }

    let name = given_text(source, "helm.releaseName").unwrap_or(application.text("metadata.name"));
    written.release.name = Some(name.to_owned());
    let mut find_root = |_: &Node| Ok(repository.top.clone());
    argo::add_helm_values(&mut written.release, application, source, &mut find_root).ok()?;
    Some(written)
}

fn read_k3s_release(object: &Node) -> WrittenRelease {
    let spec = object.child("spec");
    let mut written = WrittenRelease::remote(spec.text("chart"), spec, "version");
    let release = &mut written.release;
    release.name = Some(object.text("metadata.name").to_owned());
    release.add_inline_values(spec.child("valuesContent"));
    release.add_inline_values(spec.child("values"));
    for (path, value) in spec.child("set").entries() {
        release.set_value("set", path, &value.literal(), value.span);
    }
    written
}
