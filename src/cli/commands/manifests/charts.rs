//! Merges the values of the charts that are not rendered, with the line that sets each value.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::rc::Rc;

use serde_json::{Value, json};

use super::entries::DeployedSide;
use super::files::NamedPaths;
use crate::diff::ManifestLine;
use crate::diff::Step;
use crate::diff::handwritten::locate::find_span;
use crate::diff::handwritten::sides::{
    ChartPackage, FieldLocator, ManifestEnvironment, ManifestObject, UncomparedFile, UnrenderedChart,
};
use crate::diff::handwritten::value_paths::value_at;
use crate::document::{Node, Source, Span, plain, yaml};
use crate::env::paths::normalize;
use crate::kubernetes::tree::ObjectTree;
use crate::manifest_build::nodes::{empty_map, text_node};
use crate::manifest_build::release::{ChartLocation, ChartRelease, ValuesLayer};
use crate::manifest_build::repository::{directory_of, start_of};
use crate::manifest_build::written_releases::{WrittenRelease, list_releases, may_install_chart};
use crate::manifest_build::{BuildOutput, DeployedName};

const DESCRIPTION: &str = "Chart.yaml";
const DEFAULT_VALUES: &str = "values.yaml";

type SpanLocator = Rc<dyn Fn(Span) -> ManifestLine>;

/// A document of a file, or a part of an object.
struct LocatedValue {
    value: Value,
    locate: FieldLocator,
}

impl LocatedValue {
    fn new(node: Node, locate: SpanLocator) -> Self {
        Self {
            value: plain::json(&node),
            locate: Rc::new(move |steps| locate(find_span(&node, steps))),
        }
    }

    /// Returns at least one document. A source that is not valid YAML stays a text.
    fn parse(source: Source, locate_line: impl Fn(usize) -> ManifestLine + 'static) -> Vec<Self> {
        let yaml::ParsedYaml {
            mut documents,
            problems,
        } = yaml::parse_foreign(&source, 0);
        documents.retain(Node::is_set);
        if documents.is_empty() && problems.is_empty() {
            documents.push(empty_map(start_of(0)));
        } else if documents.is_empty() {
            documents.push(text_node(&source.text, start_of(0)));
        }
        let locate: SpanLocator = Rc::new(move |span| locate_line(source.position(span.start).line));
        Vec::from_iter(documents.into_iter().map(|node| Self::new(node, Rc::clone(&locate))))
    }

    fn file(&self) -> String {
        (self.locate)(&[]).file
    }

    /// Takes a Chart.yaml. `path` leads to the chart itself or to one of its dependencies.
    fn read_package(&self, mut path: Vec<Step>) -> ChartPackage {
        let chart = value_at(&self.value, &path);
        let is_local = path.is_empty();
        path.push(Step::Key("version".to_owned()));
        let locate = Rc::clone(&self.locate);
        ChartPackage {
            name: chart.text("name").to_owned(),
            version: chart["version"].literal().into_owned(),
            is_local,
            locate: Rc::new(move |_| locate(&path)),
        }
    }

    /// The chart of a Chart.yaml, and its dependencies.
    fn list_packages(&self) -> Vec<ChartPackage> {
        let indexes = 0..self.value["dependencies"].items().len();
        let dependencies = indexes.map(|index| vec![Step::Key("dependencies".to_owned()), Step::Index(index)]);
        let paths = std::iter::once(Vec::new()).chain(dependencies);
        paths.map(|path| self.read_package(path)).collect()
    }
}

/// Helm takes `true` and `false` in a parameter as switches.
fn parse_switches(value: &mut Value) {
    if let Some(fields) = value.as_object_mut() {
        fields.values_mut().for_each(parse_switches);
    } else if let Ok(switch) = value.text("").parse::<bool>() {
        *value = switch.into();
    }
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

/// A later layer overrides an earlier layer. `locate_owner` finds what installs the chart.
fn merge_layers(locate_owner: FieldLocator, layers: Vec<LocatedValue>) -> UnrenderedChart {
    let mut files = BTreeSet::from([locate_owner(&[]).file]);
    let mut invalid_files = Vec::new();
    let mut values = json!({});
    for layer in &layers {
        files.insert(layer.file());
        if layer.value.is_object() {
            merge_values(&mut values, &layer.value);
        } else {
            invalid_files.push(layer.file());
        }
    }

    let locate = move |steps: &[Step]| {
        let mut paths = (1..=steps.len()).rev().map(|length| &steps[..length]);
        let writer = paths.find_map(|path| layers.iter().rfind(|layer| value_at(&layer.value, path).is_set()));
        writer.map_or_else(|| locate_owner(&[]), |layer| (layer.locate)(steps))
    };
    UnrenderedChart {
        name: String::new(),
        packages: Vec::new(),
        release: String::new(),
        values: Rc::new(values),
        locate: Rc::new(locate),
        files: files.into_iter().collect(),
        invalid_files,
    }
}

/// An object with the build that has made it.
#[derive(Clone, Copy)]
pub(super) struct BuiltObject<'a> {
    pub output: &'a BuildOutput,
    pub node: &'a Node,
}

/// Reads the values of charts on one side of a change.
pub(super) struct ChartReader<'a> {
    side: &'a DeployedSide,
    names: &'a NamedPaths,
    /// Takes a span of the side's sources.
    locate: SpanLocator,
    /// The objects from which a HelmRelease may take its values or its chart, by kind and name.
    referenced: BTreeMap<(&'a str, &'a str), Vec<BuiltObject<'a>>>,
}

impl<'a> ChartReader<'a> {
    pub(super) fn new(side: &'a Rc<DeployedSide>, names: &'a Rc<NamedPaths>) -> Self {
        let shared_side = Rc::clone(side);
        let shared_names = Rc::clone(names);
        Self {
            side,
            names,
            locate: Rc::new(move |span| shared_names.find_line(&shared_side.repository, span)),
            referenced: BTreeMap::new(),
        }
    }

    /// Ignores the kinds to which no release refers, and Secrets, whose values a report must not show.
    pub(super) fn add_referenced(&mut self, object: BuiltObject<'a>) {
        let kind = object.node.text("kind");
        if matches!(kind, "ConfigMap" | "HelmChart" | "OCIRepository") {
            let key = (kind, object.node.text("metadata.name"));
            self.referenced.entry(key).or_default().push(object);
        }
    }

    /// It is empty for an object that installs no chart.
    pub(super) fn read_charts(&self, object: BuiltObject<'_>) -> Vec<UnrenderedChart> {
        if !may_install_chart(object.node) {
            return Vec::new();
        }
        let traced = object.output.trace_object(&self.side.repository.sources, object.node);
        let releases = list_releases(&self.side.repository, &traced, &|name| {
            self.find_referenced(object, name)
        });
        releases.iter().map(|written| self.read_written(written)).collect()
    }

    /// Of several objects with the same name, it takes the one whose file is nearest to that of the release.
    fn find_referenced(&self, release: BuiltObject<'_>, name: &DeployedName) -> Option<Node> {
        let repository = &self.side.repository;
        let path_of = |it: BuiltObject<'_>| {
            let written = it.output.trace_field(&repository.sources, it.node.span);
            repository.path_of(written.file)
        };
        let own_file = path_of(release);
        let count_shared_steps = |it: &BuiltObject<'_>| {
            let pairs = own_file.iter().zip(path_of(*it));
            pairs.take_while(|(own, other)| own == other).count()
        };
        let may_be_meant = |it: &BuiltObject<'_>| {
            let namespace = it.node.text("metadata.namespace");
            name.namespace.is_empty() || namespace.is_empty() || namespace == name.namespace
        };
        let namesakes = self.referenced.get(&(name.kind.as_str(), name.name.as_str()))?;
        let nearest = namesakes
            .iter()
            .copied()
            .filter(may_be_meant)
            .max_by_key(count_shared_steps)?;
        Some(nearest.output.trace_object(&repository.sources, nearest.node))
    }

    /// It is empty for a file that is missing, or whose values SOPS has encrypted.
    fn read_file(&self, path: &Path) -> Vec<LocatedValue> {
        let repository = &self.side.repository;
        let target = repository.follow_links(&normalize(path));
        let Some((text, target)) = target.and_then(|target| Some((repository.peek_text(&target)?, target))) else {
            return Vec::new();
        };
        let file = self.names.show(&target);
        let locate_line = move |line| ManifestLine {
            file: file.clone(),
            line,
        };
        let mut documents = LocatedValue::parse(Source::new("", text), locate_line);
        documents.retain(|document| document.value.at("sops.mac").is_null());
        documents
    }

    /// The place of a block of text is that of its first line.
    fn read_inline(&self, values: &Node) -> Vec<LocatedValue> {
        let Some(text) = values.string() else {
            return vec![LocatedValue::new(values.clone(), Rc::clone(&self.locate))];
        };
        let first = (self.locate)(values.span);
        let is_block = text.contains('\n');
        let locate_line = move |line: usize| ManifestLine {
            file: first.file.clone(),
            line: if is_block { first.line + line - 1 } else { first.line },
        };
        LocatedValue::parse(Source::new("", text.trim_start_matches('\n')), locate_line)
    }

    fn locate_at(&self, span: Span) -> FieldLocator {
        let locate = Rc::clone(&self.locate);
        Rc::new(move |_| locate(span))
    }

    /// The chart has no packages yet if it is remote.
    fn read_release(&self, release: &ChartRelease, locate_owner: FieldLocator) -> UnrenderedChart {
        let directory = release.local_directory();
        let mut layers = Vec::new();
        if let Some(directory) = directory.filter(|_| !release.replaces_defaults) {
            layers = self.read_file(&directory.join(DEFAULT_VALUES));
        }
        for layer in &release.values {
            match layer {
                ValuesLayer::File { directory, written } => layers.extend(self.read_file(&directory.join(written))),
                ValuesLayer::Inline(values) => layers.extend(self.read_inline(values)),
                ValuesLayer::InChart { .. } => {}
            }
        }
        for parameter in &release.parameters {
            let mut layer = LocatedValue::new(parameter.clone(), Rc::clone(&self.locate));
            parse_switches(&mut layer.value);
            layers.push(layer);
        }

        let description = directory.and_then(|directory| self.read_file(&directory.join(DESCRIPTION)).pop());
        let packages = description
            .as_ref()
            .map(LocatedValue::list_packages)
            .unwrap_or_default();
        UnrenderedChart {
            name: packages.first().map(|own| own.name.clone()).unwrap_or_default(),
            packages,
            release: release.name.clone().unwrap_or_default(),
            ..merge_layers(locate_owner, layers)
        }
    }

    fn read_written(&self, written: &WrittenRelease) -> UnrenderedChart {
        let mut chart = self.read_release(&written.release, self.locate_at(written.owner));
        if let ChartLocation::Remote(remote) = &written.release.chart {
            chart.name.clone_from(&remote.name);
            chart.packages.extend(written.version.map(|span| ChartPackage {
                name: remote.name.clone(),
                version: remote.version.clone(),
                is_local: false,
                locate: self.locate_at(span),
            }));
        }
        chart.name = written.alias.clone().unwrap_or(chart.name);
        chart
    }

    /// Returns a stand-in for each item of a Kustomization's `helmCharts`.
    pub(super) fn read_helm_charts(&self, kustomization_file: u32) -> Vec<ManifestObject> {
        let repository = &self.side.repository;
        let directory = directory_of(repository.path_of(kustomization_file));
        let documents = repository.documents(kustomization_file);
        let root = documents.iter().find(|root| root.is_set()).unwrap_or(Node::null());
        let mut objects = Vec::new();
        for item in root.child("helmCharts").items() {
            let chart = self.read_written(&WrittenRelease::from_helm_chart(directory, item));
            let mut metadata = json!({ "name": chart.release });
            if let Some(namespace) = item.get("namespace").or(root.get("namespace")) {
                metadata["namespace"] = plain::json(namespace);
            }
            let spec = LocatedValue::new(item.clone(), Rc::clone(&self.locate));
            objects.push(make_stand_in(&metadata, spec, chart));
        }
        objects
    }

    /// Returns a stand-in for a chart of the repository with one of its values files.
    pub(super) fn read_local_chart(&self, chart_file: &Path, values_file: &Path) -> Option<ManifestObject> {
        let description = self.read_file(chart_file).pop()?;
        let directory = chart_file.parent()?;
        let mut name = directory.file_name()?.to_string_lossy().into_owned();
        let mut release = ChartRelease::new(ChartLocation::Local(directory.to_path_buf()));
        release.name = Some(name.clone());
        if values_file != directory.join(DEFAULT_VALUES) {
            self.read_file(values_file).pop()?;
            let written = values_file.file_name()?.to_string_lossy();
            release
                .values
                .push(ValuesLayer::file(directory_of(values_file), &written));
            name = format!("{name}/{written}");
        }
        let chart = self.read_release(&release, Rc::clone(&description.locate));
        Some(make_stand_in(&json!({ "name": name }), description, chart))
    }
}

/// Makes an object for a chart that no object installs, so that it is paired and compared like a release.
fn make_stand_in(metadata: &Value, spec: LocatedValue, chart: UnrenderedChart) -> ManifestObject {
    let value = json!({ "apiVersion": "helm.sh/v3", "kind": "HelmChart", "metadata": metadata, "spec": spec.value });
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
