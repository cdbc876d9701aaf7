//! Turns the objects of a side into those that are compared, and adds the values of their charts.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::rc::Rc;

use serde_json::Value;

use super::files::{ChangedRepository, SideFiles, file_name, has_extension, join, parent};
use super::model::{ManifestId, RootContents};
use super::roots::DeployedSide;
use crate::cli::commands::manifests::charts::ChartReader;
use crate::diff::handwritten::locate::find_span;
use crate::diff::handwritten::sides::{ManifestLine, ManifestObject};
use crate::document::{Node, Source, plain};
use crate::env::paths;

/// An object with the place that decides its environment.
#[derive(Clone)]
pub(super) struct PlacedManifest {
    pub id: ManifestId,
    pub object: ManifestObject,
    pub root: Rc<str>,
    pub cluster: Option<String>,
    /// The file that defines it.
    pub file: String,
    /// The nearest changed file that defines or includes it.
    pub changed_file: Option<String>,
}

impl PlacedManifest {
    fn new(object: ManifestObject, root: &Rc<str>, file: String) -> Self {
        Self {
            id: ManifestId::of(&*object.value),
            object,
            root: Rc::clone(root),
            cluster: None,
            file,
            changed_file: None,
        }
    }

    pub(super) fn deployers(&self) -> impl Iterator<Item = &ManifestObject> {
        std::iter::successors(self.object.deployer.as_deref(), |deployer| deployer.deployer.as_deref())
    }
}

type ConvertedTree = (Rc<Node>, Rc<Value>);

/// Gives an unchanged object the same value on both sides, so that the comparison can skip it.
pub(super) struct ManifestConverter<'a> {
    repository: &'a ChangedRepository<'a>,
    known: BTreeMap<(ManifestId, Rc<str>), ConvertedTree>,
}

impl<'a> ManifestConverter<'a> {
    pub(super) const fn new(repository: &'a ChangedRepository<'a>) -> Self {
        Self {
            repository,
            known: BTreeMap::new(),
        }
    }

    fn convert(&mut self, node: &Rc<Node>, root: &Rc<str>) -> PlacedManifest {
        let to_value = || Rc::new(plain::json(node));
        let entry = self.known.entry((ManifestId::of(&**node), Rc::clone(root)));
        let (first, value) = entry.or_insert_with(|| (Rc::clone(node), to_value()));
        let value = if first == node { Rc::clone(value) } else { to_value() };

        let sources = Rc::clone(&self.repository.sources);
        let tree = Rc::clone(node);
        let object = ManifestObject {
            value,
            locate: Rc::new(move |steps| {
                let span = find_span(&tree, steps);
                let source = &sources.borrow()[span.file as usize];
                ManifestLine {
                    file: source.name.clone(),
                    line: source.position(span.start).line,
                }
            }),
            deployer: None,
            charts: Vec::new(),
        };
        PlacedManifest::new(object, root, self.repository.path_of(node.span))
    }

    pub(super) fn list_objects(&mut self, side: &DeployedSide<'_>) -> Vec<PlacedManifest> {
        let top = self.repository.top;
        let read_file = |path: &Path| read_absolute(side.files, path);
        let mut shared_charts = ChartReader::new(top, &read_file);
        let mut objects = Vec::new();
        for root in &side.roots {
            let mut charts = ChartReader::new(top, &read_file);
            let mut placed = self.list_root(root, side.files, &charts);
            // A plain file finds its ConfigMaps in other plain files. A build must not take those of another build.
            let is_plain = root.reached.len() == 1;
            let reader = if is_plain { &mut shared_charts } else { &mut charts };
            for manifest in &placed {
                reader.add_config_map(&manifest.object);
            }
            let files: BTreeSet<&String> = root.kustomizations.iter().map(|applied| &applied.file).collect();
            for file in files
                .into_iter()
                .filter(|file| has_field(side.files, file, "configMapGenerator"))
            {
                reader.add_generators(&top.join(file));
            }
            if !is_plain {
                add_charts(&mut placed, &charts);
            }
            objects.extend(placed);
        }
        add_charts(&mut objects, &shared_charts);
        objects
    }

    fn list_root(
        &mut self,
        root: &RootContents,
        files: &SideFiles<'_>,
        charts: &ChartReader<'_>,
    ) -> Vec<PlacedManifest> {
        let name: Rc<str> = root.file.as_str().into();
        let mut placed: Vec<PlacedManifest> = Vec::new();
        for included in &root.objects {
            let mut manifest = self.convert(&included.node, &name);
            manifest.object.deployer = included.deployer.map(|index| Rc::new(placed[index].object.clone()));
            manifest.cluster.clone_from(&included.cluster);
            manifest.changed_file.clone_from(&included.changed_file);
            placed.push(manifest);
        }

        for applied in root
            .kustomizations
            .iter()
            .filter(|applied| has_field(files, &applied.file, "helmCharts"))
        {
            for mut object in charts.read_helm_charts(&self.repository.top.join(&applied.file)) {
                object.deployer = applied.deployer.map(|index| Rc::new(placed[index].object.clone()));
                if let Some(namespace) = applied
                    .namespace
                    .as_deref()
                    .filter(|_| object.value["metadata"]["namespace"].is_null())
                {
                    Rc::make_mut(&mut object.value)["metadata"]["namespace"] = namespace.into();
                }
                placed.push(PlacedManifest {
                    cluster: applied.cluster.clone(),
                    ..PlacedManifest::new(object, &name, applied.file.clone())
                });
            }
        }
        placed
    }

    /// The patches of unread objects in the changed files, by file and target.
    pub(super) fn list_lone_patches(
        &mut self,
        side: &DeployedSide<'_>,
    ) -> BTreeMap<(String, ManifestId), Vec<PlacedManifest>> {
        let mut patches: BTreeMap<_, Vec<_>> = BTreeMap::new();
        let mut seen = BTreeSet::new();
        for root in &side.roots {
            for patch in root.lone_patches.iter().filter(|patch| seen.insert(patch.span)) {
                let placed = self.convert(&Rc::new(patch.clone()), &root.file.as_str().into());
                if self.repository.is_changed(&placed.file) {
                    patches
                        .entry((placed.file.clone(), placed.id.clone()))
                        .or_default()
                        .push(placed);
                }
            }
        }
        patches
    }
}

fn has_field(files: &SideFiles<'_>, kustomization: &str, key: &str) -> bool {
    files.parse(kustomization).first().get(key).is_some()
}

fn add_charts(objects: &mut [PlacedManifest], reader: &ChartReader<'_>) {
    for placed in objects.iter_mut().filter(|placed| placed.object.charts.is_empty()) {
        placed.object.charts = reader.read_charts(&placed.object);
    }
}

fn read_absolute(files: &SideFiles<'_>, path: &Path) -> Option<Source> {
    files.read_source(&files.resolve("", &paths::relative_to(files.repository.top, path))?)
}

/// The files from which charts take their values, by their shown names.
pub(super) fn list_values_files(sides: &[Vec<PlacedManifest>; 2]) -> BTreeSet<String> {
    let charts = sides.iter().flatten().flat_map(|placed| &placed.object.charts);
    charts.flat_map(|chart| chart.files.iter().cloned()).collect()
}

/// Returns a stand-in for each values file of a local chart that no release has `used`.
pub(super) fn list_local_charts(files: &SideFiles<'_>, used: &BTreeSet<String>) -> Vec<PlacedManifest> {
    let repository = files.repository;
    let read_file = |path: &Path| read_absolute(files, path);
    let reader = ChartReader::new(repository.top, &read_file);
    let mut objects = Vec::new();
    for path in files
        .selected()
        .filter(|path| file_name(path).starts_with("values") && has_extension(path, &["yaml", "yml"]))
    {
        let chart = join(parent(path), "Chart.yaml");
        let inputs = [path, &chart, &join(parent(path), "values.yaml")];
        let is_changed = inputs.iter().any(|input| repository.is_changed(input));
        if is_changed && !files.is_chart_part(path) && !used.contains(&repository.shown_name(path)) {
            let object = reader.read_local_chart(&repository.top.join(&chart), &repository.top.join(path));
            objects.extend(object.map(|object| PlacedManifest::new(object, &path.into(), path.to_owned())));
        }
    }
    objects
}
