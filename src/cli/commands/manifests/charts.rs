//! Collects the values of the charts that are not rendered, with the line that sets each value.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::rc::Rc;

use serde_json::{Value, json};

use crate::diff::ManifestLine;
use crate::diff::Step;
use crate::diff::handwritten::locate::find_span;
use crate::diff::handwritten::sides::{
    ChartPackage, FieldLocator, ManifestEnvironment, ManifestObject, UncomparedFile, UnrenderedChart,
};
use crate::diff::handwritten::value_paths::{child_path, value_at};
use crate::document::{Node, Source, plain, yaml};
use crate::env::paths::normalize;
use crate::import::releases::UnrenderedRelease;
use crate::kubernetes::deployers::{DeployerType, is_k3s_chart};
use crate::kubernetes::tree::ObjectTree;
use crate::manifest_build::expand_build_variables;

const DEFAULT_VALUES: &str = "values.yaml";
/// Helm refuses a parameter with more keys.
const MAX_PARAMETER_KEYS: usize = 32;

/// A file, an object or a part of either.
#[derive(Clone)]
struct LocatedValue {
    value: Rc<Value>,
    locate: FieldLocator,
}

impl LocatedValue {
    fn from_object(object: &ManifestObject) -> Self {
        Self {
            value: Rc::clone(&object.value),
            locate: Rc::clone(&object.locate),
        }
    }

    /// A source that is not valid YAML stays a text.
    fn parse(source: Source) -> Self {
        let yaml::ParsedYaml { documents, problems } = yaml::parse_foreign(&source, 0);
        let mut value = json!({});
        for document in documents.iter().filter(|document| document.is_set()) {
            merge_values(&mut value, &plain::json(document));
        }
        let first = documents.into_iter().find(Node::is_set);
        if first.is_none() && !problems.is_empty() {
            value = source.text.as_str().into();
        }
        let root = first.unwrap_or_else(|| Node::null().clone());
        Self {
            value: Rc::new(value),
            locate: Rc::new(move |steps| ManifestLine {
                file: source.name.clone(),
                line: source.position(find_span(&root, steps).start).line,
            }),
        }
    }

    fn file(&self) -> String {
        (self.locate)(&[]).file
    }

    fn follow(&self, path: Vec<Step>) -> Self {
        let locate = Rc::clone(&self.locate);
        Self {
            value: Rc::new(value_at(&self.value, &path).clone()),
            locate: Rc::new(move |steps| locate(&[&path, steps].concat())),
        }
    }

    fn field(&self, path: &str) -> Self {
        self.follow(child_path(&[], path))
    }

    fn items(&self) -> impl Iterator<Item = Self> {
        (0..self.value.items().len()).map(|index| self.follow(vec![Step::Index(index)]))
    }

    /// Reads values that are written as a block of text, whose place is that of its first line.
    fn parse_text(self) -> Self {
        let Some(text) = self.value.as_str() else { return self };
        let is_block = text.contains('\n');
        let Self { value, locate } = Self::parse(Source::new("", text.trim_start_matches('\n')));
        let locate_in_file = move |steps: &[Step]| {
            let mut place = (self.locate)(&[]);
            if is_block {
                place.line += locate(steps).line - 1;
            }
            place
        };
        Self {
            value,
            locate: Rc::new(locate_in_file),
        }
    }

    /// The value of a Helm parameter as Argo CD passes it for one source of an Application.
    fn expand_variables(self, application: &Value, source: &Value) -> Self {
        let Some(written) = self.value.as_str() else {
            return self;
        };
        Self {
            value: Rc::new(expand_build_variables(written, application, source).into()),
            locate: self.locate,
        }
    }

    /// The values that `--set PATH=VALUE` gives.
    fn into_parameter(self, path: &str) -> Self {
        let switch = self.value.text("").parse::<bool>().map(Value::from);
        let leaf = switch.unwrap_or_else(|_| Value::clone(&self.value));
        let keys = path.rsplitn(MAX_PARAMETER_KEYS, '.');
        Self {
            value: Rc::new(keys.fold(leaf, |inner, key| json!({ key: inner }))),
            locate: Rc::new(move |_| (self.locate)(&[])),
        }
    }
}

/// `address` may be the name of a chart, its path or its URL.
fn remote_package(address: &str, version: LocatedValue) -> ChartPackage {
    let name = address.trim_end_matches('/').rsplit('/').next();
    ChartPackage {
        name: name.unwrap_or_default().to_owned(),
        version: version.value.literal().into_owned(),
        is_local: false,
        locate: version.locate,
    }
}

/// The chart of a Chart.yaml, and its dependencies.
fn local_packages(description: &LocatedValue) -> Vec<ChartPackage> {
    let read = |chart: &LocatedValue| remote_package(chart.value.text("name"), chart.field("version"));
    let own = ChartPackage {
        is_local: true,
        ..read(description)
    };
    let dependencies = description.field("dependencies");
    std::iter::once(own)
        .chain(dependencies.items().map(|it| read(&it)))
        .collect()
}

pub(super) fn list_package_names(charts: &[UnrenderedChart]) -> Vec<String> {
    let packages = charts.iter().flat_map(|chart| &chart.packages);
    packages.map(|package| package.name.clone()).collect()
}

/// Helm merges maps, and replaces everything else.
fn merge_values(base: &mut Value, layer: &Value) {
    match (base, layer) {
        (Value::Object(base), Value::Object(layer)) => {
            for (key, value) in layer {
                merge_values(base.entry(key).or_insert(Value::Null), value);
            }
        }
        (base, _) => base.clone_from(layer),
    }
}

/// A later layer overrides an earlier layer. `owner` is what installs the chart.
fn merge_layers(name: &str, release: &str, owner: &LocatedValue, layers: Vec<LocatedValue>) -> UnrenderedChart {
    let mut files = BTreeSet::from([owner.file()]);
    let mut invalid_files = Vec::new();
    let mut values = json!({});
    for layer in layers.iter().filter(|layer| layer.value.is_set()) {
        files.insert(layer.file());
        if layer.value.is_object() {
            merge_values(&mut values, &layer.value);
        } else {
            invalid_files.push(layer.file());
        }
    }

    let locate_owner = Rc::clone(&owner.locate);
    let locate = move |steps: &[Step]| {
        let mut paths = (1..=steps.len()).rev().map(|length| &steps[..length]);
        let writer = paths.find_map(|path| layers.iter().rfind(|layer| value_at(&layer.value, path).is_set()));
        writer.map_or_else(|| locate_owner(&[]), |layer| (layer.locate)(steps))
    };
    UnrenderedChart {
        name: name.to_owned(),
        packages: Vec::new(),
        release: release.to_owned(),
        values: Rc::new(values),
        locate: Rc::new(locate),
        files: files.into_iter().collect(),
        invalid_files,
    }
}

/// An object from which a HelmRelease may take its values or its chart.
struct ReferencedObject {
    written: LocatedValue,
    /// Empty if it is not known.
    namespace: String,
}

/// Reads the values of charts on one side of a change.
pub(super) struct ChartReader<'a> {
    top: PathBuf,
    read_file: &'a dyn Fn(&Path) -> Option<Source>,
    /// By kind and name.
    referenced: BTreeMap<(String, String), Vec<ReferencedObject>>,
}

impl<'a> ChartReader<'a> {
    /// `read_file` gets absolute paths below `top`, the top of the repository.
    pub(super) fn new(top: &Path, read_file: &'a dyn Fn(&Path) -> Option<Source>) -> Self {
        Self {
            top: top.to_owned(),
            read_file,
            referenced: BTreeMap::new(),
        }
    }

    fn read(&self, path: &Path) -> Option<LocatedValue> {
        let path = Some(normalize(path)).filter(|path| path.starts_with(&self.top))?;
        let file = LocatedValue::parse((self.read_file)(&path)?);
        // SOPS has encrypted the values of such a file.
        file.value.at("sops.mac").is_null().then_some(file)
    }

    /// Ignores the kinds to which no release refers.
    pub(super) fn add_referenced(&mut self, object: &ManifestObject) {
        let kind = object.value.text("kind");
        if matches!(kind, "ConfigMap" | "HelmChart" | "OCIRepository") {
            let key = (kind.to_owned(), object.value.text("metadata.name").to_owned());
            self.referenced.entry(key).or_default().push(ReferencedObject {
                written: LocatedValue::from_object(object),
                namespace: object.value.text("metadata.namespace").to_owned(),
            });
        }
    }

    /// It is empty for an object that installs no chart.
    pub(super) fn read_charts(&self, object: &ManifestObject) -> Vec<UnrenderedChart> {
        let owner = LocatedValue::from_object(object);
        let layers = match DeployerType::of(&*object.value) {
            Some(DeployerType::Application) => return self.read_application(&owner),
            Some(DeployerType::ApplicationSet) => return self.read_application(&owner.field("spec.template")),
            Some(DeployerType::HelmRelease) => self.read_flux_layers(&owner),
            None if is_k3s_chart(&*object.value) => read_k3s_layers(&owner),
            Some(DeployerType::Kustomization | DeployerType::ResourceSet) | None => return Vec::new(),
        };
        let release = UnrenderedRelease::read_all(&object.value).pop();
        Vec::from_iter(release.map(|release| UnrenderedChart {
            packages: self.read_packages(&owner).unwrap_or_default(),
            ..merge_layers(release.chart, &release.name, &owner, layers)
        }))
    }

    /// Takes a HelmRelease or a HelmChart of k3s. `None` if it refers to a source that the files lack.
    fn read_packages(&self, release: &LocatedValue) -> Option<Vec<ChartPackage>> {
        let reference = release.value.at("spec.chartRef");
        let chart = if reference.is_set() {
            self.find_referenced(release, reference)?.field("spec")
        } else if is_k3s_chart(&*release.value) {
            release.field("spec")
        } else {
            release.field("spec.chart.spec")
        };

        if let Some(url) = chart.value["url"].as_str() {
            let reference = chart.field("ref");
            let key = if reference.value["semver"].is_set() {
                "semver"
            } else {
                "tag"
            };
            return Some(vec![remote_package(url, reference.field(key))]);
        }
        let name = chart.value["chart"].as_str()?;
        if chart.value.text("sourceRef.kind") == "GitRepository"
            && let Some(description) = self.read(&self.top.join(name).join("Chart.yaml"))
        {
            return Some(local_packages(&description));
        }
        Some(vec![remote_package(name, chart.field("version"))])
    }

    fn read_flux_layers(&self, release: &LocatedValue) -> Vec<LocatedValue> {
        let mut layers = Vec::new();
        let chart = release.value.at("spec.chart.spec");
        if chart.text("sourceRef.kind") == "GitRepository" {
            let files = chart["valuesFiles"].items();
            layers.extend(files.iter().filter_map(|file| self.read(&self.top.join(file.text("")))));
            if files.is_empty() {
                layers.extend(self.read(&self.top.join(chart.text("chart")).join(DEFAULT_VALUES)));
            }
        }
        let references = release.value.at("spec.valuesFrom").items().iter();
        let references = references.filter(|it| it.text("kind") == "ConfigMap" && it["targetPath"].is_null());
        layers.extend(references.filter_map(|reference| self.read_config_map(release, reference)));
        layers.push(release.field("spec.values"));
        layers
    }

    /// Of several objects with the same name, it takes the one whose file is nearest to that of the release.
    fn find_referenced(&self, release: &LocatedValue, reference: &Value) -> Option<&LocatedValue> {
        let own_namespace = release.value.text("metadata.namespace");
        let namespace = reference["namespace"].as_str().unwrap_or(own_namespace);
        let key = (reference.text("kind").to_owned(), reference.text("name").to_owned());
        let named = self.referenced.get(&key)?.iter();
        let candidates =
            named.filter(|it| namespace.is_empty() || it.namespace.is_empty() || it.namespace == namespace);
        let nearest = match Vec::from_iter(candidates)[..] {
            [only] => only,
            ref several => {
                let file = release.file();
                let others = several.iter();
                *others.max_by_key(|it| count_shared_parts(&file, &it.written.file()))?
            }
        };
        Some(&nearest.written)
    }

    fn read_config_map(&self, release: &LocatedValue, reference: &Value) -> Option<LocatedValue> {
        let config_map = self.find_referenced(release, reference)?;
        let key = reference["valuesKey"].as_str().unwrap_or(DEFAULT_VALUES);
        let path = vec![Step::Key("data".to_owned()), Step::Key(key.to_owned())];
        Some(config_map.follow(path).parse_text())
    }

    fn read_application(&self, application: &LocatedValue) -> Vec<UnrenderedChart> {
        let mut sources: Vec<_> = application.field("spec.sources").items().collect();
        if sources.is_empty() {
            sources.push(application.field("spec.source"));
        }
        sources
            .iter()
            .filter_map(|source| self.read_argo_source(&application.value, source))
            .collect()
    }

    fn read_argo_source(&self, application: &Value, source: &LocatedValue) -> Option<UnrenderedChart> {
        let helm = source.field("helm");
        let directory = source.value["path"].as_str().map(|path| self.top.join(path));
        let read_local = |file: &str| self.read(&directory.as_ref()?.join(file));
        let local_chart = read_local("Chart.yaml");
        let chart = match (source.value["chart"].as_str(), &local_chart) {
            (Some(remote), _) => remote,
            (None, Some(local)) => local.value.text("name"),
            (None, None) if helm.value.is_null() => return None,
            (None, None) if source.value.text("path") == "." => source.value.text("repoURL"),
            (None, None) => source.value.text("path"),
        };

        let mut layers = Vec::from_iter(local_chart.as_ref().and_then(|_| read_local(DEFAULT_VALUES)));
        for file in helm.value["valueFiles"].items().iter().filter_map(Value::as_str) {
            layers.extend(match file.split_once('/') {
                Some((_, below)) if file.starts_with(['$', '/']) => self.read(&self.top.join(below)),
                _ => read_local(file),
            });
        }
        // Argo CD ignores `values` if `valuesObject` is set.
        let object = Some(helm.field("valuesObject")).filter(|object| object.value.is_set());
        layers.push(object.unwrap_or_else(|| helm.field("values").parse_text()));
        for parameter in helm.field("parameters").items() {
            let value = parameter.field("value").expand_variables(application, &source.value);
            layers.push(value.into_parameter(parameter.value.text("name")));
        }
        let release = helm.value["releaseName"]
            .as_str()
            .unwrap_or(application.text("metadata.name"));
        let packages = match local_chart.as_ref().filter(|_| source.value["chart"].is_null()) {
            Some(description) => local_packages(description),
            None => vec![remote_package(chart, source.field("targetRevision"))],
        };
        Some(UnrenderedChart {
            packages,
            ..merge_layers(chart.rsplit('/').next()?, release, source, layers)
        })
    }

    /// Returns a stand-in for each item of a Kustomization's `helmCharts`.
    pub(super) fn read_helm_charts(&self, kustomization_file: &Path) -> Vec<ManifestObject> {
        let Some(kustomization) = self.read(kustomization_file) else {
            return Vec::new();
        };
        let read_beside = |file: &Value| self.read(&kustomization_file.parent()?.join(file.as_str()?));
        let mut objects = Vec::new();
        for item in kustomization.field("helmCharts").items() {
            let mut layers = Vec::from_iter(read_beside(&item.value["valuesFile"]));
            let inline = item.field("valuesInline");
            match item.value.text("valuesMerge") {
                "merge" => layers.insert(0, inline),
                "replace" if inline.value.is_set() => layers = vec![inline],
                _ => layers.push(inline),
            }
            layers.extend(
                item.value["additionalValuesFiles"]
                    .items()
                    .iter()
                    .filter_map(read_beside),
            );

            let name = item.value.text("name");
            let release = item.value["releaseName"].as_str().unwrap_or(name);
            let mut metadata = json!({ "name": release });
            if let Some(namespace) = item.value.get("namespace").or(kustomization.value.get("namespace")) {
                metadata["namespace"] = namespace.clone();
            }
            let chart = UnrenderedChart {
                packages: vec![remote_package(name, item.field("version"))],
                ..merge_layers(name, release, &item, layers)
            };
            objects.push(make_stand_in(&metadata, item, chart));
        }
        objects
    }

    /// Returns a stand-in for a chart of the repository with one of its values files.
    pub(super) fn read_local_chart(&self, chart_file: &Path, values_file: &Path) -> Option<ManifestObject> {
        let description = self.read(chart_file)?;
        let directory = chart_file.parent()?;
        let release = directory.file_name()?.to_string_lossy();
        let defaults = directory.join(DEFAULT_VALUES);
        let mut layers = Vec::from_iter(self.read(&defaults));
        let mut name = release.to_string();
        if values_file != defaults {
            layers.push(self.read(values_file)?);
            name = format!("{release}/{}", values_file.file_name()?.to_string_lossy());
        }
        let chart = UnrenderedChart {
            packages: local_packages(&description),
            ..merge_layers(description.value.text("name"), &release, &description, layers)
        };
        Some(make_stand_in(&json!({ "name": name }), description, chart))
    }
}

fn count_shared_parts(file: &str, other: &str) -> usize {
    let pairs = file.split('/').zip(other.split('/'));
    pairs.take_while(|(left, right)| left == right).count()
}

fn read_k3s_layers(chart: &LocatedValue) -> Vec<LocatedValue> {
    let mut layers = vec![
        chart.field("spec.valuesContent").parse_text(),
        chart.field("spec.values"),
    ];
    let parameters = chart.field("spec.set");
    for (path, _) in parameters.value.entries() {
        layers.push(parameters.follow(vec![Step::Key(path.to_owned())]).into_parameter(path));
    }
    layers
}

/// Makes an object for a chart that no object installs, so that it is paired and compared like a release.
fn make_stand_in(metadata: &Value, spec: LocatedValue, chart: UnrenderedChart) -> ManifestObject {
    let value = json!({ "apiVersion": "helm.sh/v3", "kind": "HelmChart", "metadata": metadata, "spec": *spec.value });
    let locate = move |steps: &[Step]| (spec.locate)(steps.get(1..).unwrap_or_default());
    let charts = vec![chart];
    ManifestObject {
        chart_names: list_package_names(&charts),
        charts,
        ..ManifestObject::new(Rc::new(value), Rc::new(locate))
    }
}

fn is_same_release(one: &ManifestObject, other: &ManifestObject) -> bool {
    let values = one.charts.iter().map(|chart| (&chart.values, &chart.invalid_files));
    one.value == other.value && values.eq(other.charts.iter().map(|chart| (&chart.values, &chart.invalid_files)))
}

/// The charts of the releases that the other side lacks, or has in another form.
fn changed_charts<'a>(side: &'a [ManifestObject], other: &[ManifestObject]) -> Vec<&'a UnrenderedChart> {
    let mut by_name: BTreeMap<&str, Vec<&ManifestObject>> = BTreeMap::new();
    for release in other.iter().filter(|object| !object.charts.is_empty()) {
        by_name
            .entry(release.value.text("metadata.name"))
            .or_default()
            .push(release);
    }
    let mut charts = Vec::new();
    for release in side {
        let mut namesakes = by_name.get(release.value.text("metadata.name")).into_iter().flatten();
        let is_same = namesakes.any(|namesake| is_same_release(release, namesake));
        charts.extend(
            release
                .charts
                .iter()
                .filter(|chart| !is_same || !chart.invalid_files.is_empty()),
        );
    }
    charts
}

/// The files of the changed objects that name the chart of a HelmRelease, such as an OCIRepository.
fn changed_chart_sources(environment: &ManifestEnvironment) -> Vec<String> {
    let releases = environment.new.iter().filter(|object| !object.charts.is_empty());
    let references: BTreeSet<_> = releases
        .map(|release| release.value.at("spec.chartRef"))
        .map(|reference| (reference.text("kind"), reference.text("name")))
        .collect();
    let is_source = |object: &&ManifestObject| {
        references.contains(&(object.value.text("kind"), object.value.text("metadata.name")))
    };
    let old = environment.old.iter().filter(is_source);
    let old: BTreeSet<String> = old.map(|source| source.value.to_string()).collect();
    environment
        .new
        .iter()
        .filter(is_source)
        .filter(|source| !old.contains(&source.value.to_string()))
        .map(|source| (source.locate)(&[]).file)
        .collect()
}

/// Lists the changed files of the changed releases, because nobody has compared the objects of their charts.
pub(super) fn list_uncompared(
    environments: &[ManifestEnvironment],
    is_changed: &dyn Fn(&str) -> bool,
) -> Vec<UncomparedFile> {
    let mut charts = Vec::new();
    for ManifestEnvironment { old, new, patches, .. } in environments {
        charts.extend(changed_charts(old, new));
        charts.extend(changed_charts(new, old));
        charts.extend(patches.iter().flatten().flat_map(|patch| &patch.charts));
    }
    let sources: Vec<_> = environments.iter().flat_map(changed_chart_sources).collect();
    let files: BTreeSet<_> = charts.iter().flat_map(|chart| &chart.files).chain(&sources).collect();
    let invalid: BTreeSet<_> = charts.iter().flat_map(|chart| &chart.invalid_files).collect();
    let changed = files.into_iter().filter(|file| is_changed(file));
    changed.map(|file| describe_gap(file, invalid.contains(file))).collect()
}

fn describe_gap(file: &str, is_invalid: bool) -> UncomparedFile {
    let cause = if is_invalid {
        "the chart's values are not a valid YAML map, before or after the change"
    } else {
        "the chart was not rendered, so only its values were compared"
    };
    UncomparedFile {
        file: file.to_owned(),
        cause: cause.to_owned(),
        next_step: "run with `--build --charts DIR`".to_owned(),
    }
}
