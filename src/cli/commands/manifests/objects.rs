//! Turns the outputs of a side into the objects that are compared, each with its deployer, lines and chart values.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::rc::Rc;

use serde_json::Value;

use super::charts::{BuiltObject, ChartReader, list_package_names};
use super::entries::{DeployedSide, ManifestRoot};
use super::files::{ChangedFiles, file_name};
use crate::diagnostics::gap::GapReason;
use crate::diff::Step;
use crate::diff::handwritten::locate::find_span;
use crate::diff::handwritten::sides::{FieldLocator, ManifestObject};
use crate::document::expansion::spend_on_json;
use crate::document::{Node, Span, plain};
use crate::env::paths;
use crate::kubernetes::id::ObjectId;
use crate::kubernetes::tree::ObjectTree;
use crate::manifest_build::deployer::find_target_namespace;
use crate::manifest_build::listing::{has_extension, is_chart_part};
use crate::manifest_build::repository::directory_of;
use crate::manifest_build::survey::{EntryOrigin, SurveyedEntry};
use crate::manifest_build::unapplied::UnappliedReason;
use crate::manifest_build::{BuildOutput, BuildOwner, DeployedName, is_deployer};

/// An object with the place that decides its environment.
#[derive(Clone)]
pub(super) struct PlacedManifest {
    pub id: ObjectId,
    pub object: ManifestObject,
    pub root: Rc<ManifestRoot>,
    pub cluster: Option<String>,
    /// The file that defines it.
    pub file: PathBuf,
    /// The nearest changed file that defines or includes it.
    pub changed_file: Option<PathBuf>,
}

impl PlacedManifest {
    fn new(object: ManifestObject, root: &Rc<ManifestRoot>, file: &Path) -> Self {
        Self {
            id: ObjectId::in_cluster(&*object.value),
            object,
            root: Rc::clone(root),
            cluster: None,
            file: file.to_path_buf(),
            changed_file: None,
        }
    }

    pub(super) fn deployers(&self) -> impl Iterator<Item = &ManifestObject> {
        self.object.deployers()
    }

    pub(super) fn set_metadata(&mut self, key: &str, text: &str) {
        Rc::make_mut(&mut self.object.value)["metadata"][key] = text.into();
        self.id = ObjectId::in_cluster(&*self.object.value);
    }
}

/// The objects of one entry.
#[derive(Default)]
pub(super) struct EntryObjects {
    pub placed: Vec<PlacedManifest>,
    /// The deployer of each object.
    owners: Vec<Option<BuildOwner>>,
    /// The index of each deployer.
    deployers: BTreeMap<BuildOwner, usize>,
    /// The index and the address of each object that is no stand-in.
    addresses: Vec<(usize, ObjectAddress)>,
}

impl EntryObjects {
    fn push(&mut self, placed: PlacedManifest, output: &BuildOutput) {
        self.placed.push(PlacedManifest {
            cluster: output.cluster.clone(),
            ..placed
        });
        self.owners.push(output.owner.clone());
    }

    pub(super) fn find_deployer(&self, owner: Option<&BuildOwner>) -> Option<&PlacedManifest> {
        Some(&self.placed[*self.deployers.get(owner?)?])
    }

    /// The changed file that is nearest to a file of a build: itself, a Kustomization, or the file of a deployer.
    pub(super) fn find_change(
        &self,
        files: &ChangedFiles<'_>,
        side: &DeployedSide,
        output: &BuildOutput,
        file: &Path,
    ) -> Option<PathBuf> {
        let lists = output.notes.kustomizations.iter();
        let lists = lists.map(|applied| side.repository.path_of(applied.file));
        // A Kustomization precedes those that it includes, and the last of equal candidates wins.
        let nearest = lists
            .filter(|list| files.is_changed(list))
            .max_by_key(|list| file.starts_with(directory_of(list)));
        files
            .if_changed(file)
            .or_else(|| nearest.map(Path::to_path_buf))
            .or_else(|| self.find_deployer(output.owner.as_ref())?.changed_file.clone())
    }

    fn add_referenced_to<'a>(&self, reader: &mut ChartReader<'a>, side: &'a DeployedSide) {
        for (_, address) in &self.addresses {
            reader.add_referenced(address.object(side));
        }
    }

    fn find_deployer_mut(&mut self, owner: Option<&BuildOwner>) -> Option<&mut ManifestObject> {
        Some(&mut self.placed[*self.deployers.get(owner?)?].object)
    }

    /// Tells each deployer which of its sources were not read.
    fn add_unread_sources(&mut self, side: &DeployedSide, entry: &SurveyedEntry) {
        let gaps = entry.expanded.gaps.iter();
        for gap in gaps.filter(|gap| gap.reason == GapReason::Repository) {
            if let Some(deployer) = self.find_deployer_mut(gap.deployer.as_ref().map(|it| &it.owner)) {
                deployer.has_other_repository = true;
            }
        }
        for output in &entry.expanded.outputs {
            let parts = output.notes.unapplied.iter();
            let remote = parts.filter(|part| part.reason == UnappliedReason::Remote);
            if let Some(deployer) = self.find_deployer_mut(output.owner.as_ref()) {
                let addresses = remote.filter_map(|part| read_scalar(side, part.span));
                deployer.remote_resources.extend(addresses);
            }
        }
    }

    /// Must follow the charts, because each object gets a copy of its deployer.
    fn link_deployers(&mut self) {
        let chains: BTreeMap<usize, Rc<ManifestObject>> = self
            .deployers
            .values()
            .filter_map(|index| Some((*index, self.build_chain(*index)?)))
            .collect();
        for index in 0..self.placed.len() {
            let deployer = self.deployer_of(index).and_then(|deployer| chains.get(&deployer));
            self.placed[index].object.deployer = deployer.cloned();
        }
    }

    fn deployer_of(&self, index: usize) -> Option<usize> {
        self.deployers.get(self.owners[index].as_ref()?).copied()
    }

    fn build_chain(&self, deployer: usize) -> Option<Rc<ManifestObject>> {
        let mut lineage = Vec::new();
        let mut next = Some(deployer);
        // A deployer such as `flux-system` applies itself.
        while let Some(index) = next.filter(|index| !lineage.contains(index)) {
            lineage.push(index);
            next = self.deployer_of(index);
        }
        lineage.into_iter().rev().fold(None, |above, index| {
            Some(Rc::new(ManifestObject {
                deployer: above,
                ..self.placed[index].object.clone()
            }))
        })
    }
}

/// The objects of one side.
pub(super) struct SideObjects {
    /// In the order of the survey.
    pub entries: Vec<EntryObjects>,
    /// The files from which its charts take their values, whether or not they were rendered. These are shown names.
    pub release_files: BTreeSet<String>,
    /// The patches of unread objects in the changed files, by file and target.
    pub lone_patches: BTreeMap<(PathBuf, ObjectId), Vec<PlacedManifest>>,
}

/// The place of an object in the survey of a side.
#[derive(Clone, Copy)]
struct ObjectAddress {
    entry: usize,
    output: usize,
    position: usize,
}

impl ObjectAddress {
    fn output(self, side: &DeployedSide) -> &BuildOutput {
        &side.survey.entries[self.entry].expanded.outputs[self.output]
    }

    fn object(self, side: &DeployedSide) -> BuiltObject<'_> {
        let output = self.output(side);
        let node = &output.objects()[self.position];
        BuiltObject { output, node }
    }
}

/// Gives an unchanged object the same value on both sides, so that the comparison can skip it.
pub(super) struct ManifestConverter<'a> {
    files: &'a ChangedFiles<'a>,
    runs_programs: bool,
    known: BTreeMap<(ObjectId, Rc<ManifestRoot>), ConvertedObject<'a>>,
}

struct ConvertedObject<'a> {
    node: &'a Node,
    value: Rc<Value>,
}

impl<'a> ManifestConverter<'a> {
    pub(super) const fn new(files: &'a ChangedFiles<'a>, runs_programs: bool) -> Self {
        Self {
            files,
            runs_programs,
            known: BTreeMap::new(),
        }
    }

    pub(super) fn convert_side(&mut self, side: &'a Rc<DeployedSide>) -> SideObjects {
        let names = &self.files.names;
        let mut objects = SideObjects {
            entries: Vec::new(),
            release_files: BTreeSet::new(),
            lone_patches: self.list_lone_patches(side),
        };

        // A plain file finds its ConfigMaps and sources in other plain files. A build must not take those of another
        // build.
        let is_plain = |entry: &SurveyedEntry| entry.reached.len() == 1;
        let mut shared_charts = ChartReader::new(side, names);
        for (index, entry) in side.survey.entries.iter().enumerate() {
            let mut own = self.convert_entry(side, index, &shared_charts, &mut objects.release_files);
            if is_plain(entry) {
                own.add_referenced_to(&mut shared_charts, side);
            } else {
                let mut charts = ChartReader::new(side, names);
                own.add_referenced_to(&mut charts, side);
                self.add_charts(&mut own, side, entry, &charts, &mut objects.release_files);
            }
            objects.entries.push(own);
        }
        for (entry, own) in side.survey.entries.iter().zip(&mut objects.entries) {
            if is_plain(entry) {
                self.add_charts(own, side, entry, &shared_charts, &mut objects.release_files);
            }
            own.add_unread_sources(side, entry);
            own.link_deployers();
        }
        objects
    }

    fn convert_entry(
        &mut self,
        side: &'a Rc<DeployedSide>,
        index: usize,
        charts: &ChartReader<'_>,
        release_files: &mut BTreeSet<String>,
    ) -> EntryObjects {
        let entry = &side.survey.entries[index];
        let root = &side.roots[index];
        let mut objects = EntryObjects::default();
        if entry.origin == EntryOrigin::LoneComponent {
            return objects;
        }

        for (at, output) in entry.expanded.outputs.iter().enumerate() {
            if self.files.is_excluded_directory(&output.directory) {
                continue;
            }
            for position in 0..output.objects().len() {
                let address = ObjectAddress {
                    entry: index,
                    output: at,
                    position,
                };
                self.add_object(&mut objects, side, address);
            }
            add_helm_charts(&mut objects, side, root, output, charts, release_files);
            if output.is_printed() {
                let applied = output.replaced.iter().map(|file| side.repository.path_of(*file));
                let values = applied.filter(|path| is_values_file(path));
                release_files.extend(values.map(|path| self.files.names.show(path)));
            }
        }

        let is_rendered = entry
            .expanded
            .outputs
            .first()
            .is_some_and(|it| it.omitted_dependencies.is_empty());
        if let Some(values) = side.configured_values.get(&**root).filter(|_| !is_rendered)
            && let Some(stand_in) = charts.read_local_chart(&entry.path.join("Chart.yaml"), values)
        {
            release_files.insert(self.files.names.show(values));
            objects.placed.push(PlacedManifest::new(stand_in, root, values));
            objects.owners.push(None);
        }
        objects
    }

    fn add_object(&mut self, objects: &mut EntryObjects, side: &'a Rc<DeployedSide>, address: ObjectAddress) {
        let BuiltObject { output, node } = address.object(side);
        // Helm makes a hook or a test anew each time, and does not remove it with the release.
        let is_hook = node.at("metadata.annotations").child("helm.sh/hook").is_set();
        if node.text("metadata.name").is_empty() || is_hook && output.find_release(node).is_some() {
            return;
        }
        let written = output.trace_field(&side.repository.sources, node.span);
        let file = side.repository.path_of(written.file);
        // Excluding a vendored base must not hide what an overlay does to it.
        if output.notes.kustomizations.is_empty() && self.files.is_excluded(file) {
            return;
        }

        let root = &side.roots[address.entry];
        let object = ManifestObject::new(self.share_value(node, root), self.trace_object(side, address));
        let placed = PlacedManifest {
            changed_file: objects.find_change(self.files, side, output, file),
            ..PlacedManifest::new(object, root, file)
        };
        if is_deployer(node) {
            let owner = BuildOwner::InCluster(output.cluster.clone(), DeployedName::of(node));
            objects.deployers.insert(owner, objects.placed.len());
        }
        objects.addresses.push((objects.placed.len(), address));
        objects.push(placed, output);
    }

    fn share_value(&mut self, node: &'a Node, root: &Rc<ManifestRoot>) -> Rc<Value> {
        let entry = self.known.entry((ObjectId::in_cluster(node), Rc::clone(root)));
        let first = entry.or_insert_with(|| ConvertedObject {
            node,
            value: to_value(node),
        });
        if std::ptr::eq(first.node, node) || first.node == node {
            Rc::clone(&first.value)
        } else {
            to_value(node)
        }
    }

    /// A field is traced only on demand, because few fields change.
    fn trace_object(&self, side: &Rc<DeployedSide>, address: ObjectAddress) -> FieldLocator {
        let side = Rc::clone(side);
        let names = Rc::clone(&self.files.names);
        Rc::new(move |steps: &[Step]| {
            let output = address.output(&side);
            let span = find_span(&output.objects()[address.position], steps);
            names.find_line(&side.repository, output.trace_field(&side.repository.sources, span))
        })
    }

    /// Adds the values of each chart whose objects are not all known.
    fn add_charts(
        &self,
        objects: &mut EntryObjects,
        side: &DeployedSide,
        entry: &SurveyedEntry,
        reader: &ChartReader<'_>,
        release_files: &mut BTreeSet<String>,
    ) {
        for (index, address) in &objects.addresses {
            let placed = &mut objects.placed[*index];
            let charts = reader.read_charts(address.object(side));
            if charts.is_empty() {
                continue;
            }
            release_files.extend(charts.iter().flat_map(|chart| chart.files.clone()));
            // Many releases may take their values from one large file.
            charts.iter().for_each(|chart| spend_on_json(&chart.values));
            placed.object.chart_names = list_package_names(&charts);
            let owner = BuildOwner::InCluster(placed.cluster.clone(), DeployedName::of(&*placed.object.value));
            if !self.runs_programs || !entry.expanded.installed.contains(&owner) {
                placed.object.charts = charts;
            }
        }
    }

    fn list_lone_patches(&self, side: &Rc<DeployedSide>) -> BTreeMap<(PathBuf, ObjectId), Vec<PlacedManifest>> {
        let mut patches: BTreeMap<_, Vec<_>> = BTreeMap::new();
        let mut seen = BTreeSet::new();
        for (root, entry) in side.entries().filter(|(_, it)| it.origin != EntryOrigin::LoneComponent) {
            let outputs = entry.expanded.outputs.iter();
            for patch in outputs.flat_map(|output| &output.notes.lone_patches) {
                let file = side.repository.path_of(patch.span.file);
                if self.files.is_changed(file) && seen.insert(patch.span) {
                    let placed = PlacedManifest::new(self.convert_patch(side, patch.clone()), root, file);
                    let key = (placed.file.clone(), placed.id.clone());
                    patches.entry(key).or_default().push(placed);
                }
            }
        }
        patches
    }

    fn convert_patch(&self, side: &Rc<DeployedSide>, patch: Node) -> ManifestObject {
        let side = Rc::clone(side);
        let names = Rc::clone(&self.files.names);
        let value = to_value(&patch);
        let locate = move |steps: &[Step]| names.find_line(&side.repository, find_span(&patch, steps));
        ManifestObject::new(value, Rc::new(locate))
    }
}

/// Leaves out a namespace that the cluster ignores, so that both engines give the same value.
fn to_value(node: &Node) -> Rc<Value> {
    let mut value = plain::json(node);
    if ObjectId::in_cluster(node).namespace.is_empty()
        && let Some(metadata) = value.get_mut("metadata").and_then(Value::as_object_mut)
    {
        metadata.remove("namespace");
    }
    Rc::new(value)
}

pub(super) fn read_scalar(side: &DeployedSide, span: Span) -> Option<String> {
    let source = side.repository.sources.get(span.file as usize)?;
    let text = source.text.get(span.start as usize..span.end as usize)?;
    Some(text.trim_matches(['"', '\'']).to_owned())
}

fn has_helm_charts(side: &DeployedSide, kustomization: u32) -> bool {
    let manifest = side.repository.peek_manifest(side.repository.path_of(kustomization));
    manifest.first().get("helmCharts").is_some()
}

/// Adds a stand-in for each item of `helmCharts` that was not rendered.
fn add_helm_charts(
    objects: &mut EntryObjects,
    side: &DeployedSide,
    root: &Rc<ManifestRoot>,
    output: &BuildOutput,
    reader: &ChartReader<'_>,
    release_files: &mut BTreeSet<String>,
) {
    let applied = output.notes.kustomizations.iter();
    for applied in applied.filter(|applied| has_helm_charts(side, applied.file)) {
        let file = side.repository.path_of(applied.file);
        for stand_in in reader.read_helm_charts(applied.file) {
            stand_in.charts.iter().for_each(|chart| spend_on_json(&chart.values));
            release_files.extend(stand_in.charts.iter().flat_map(|chart| chart.files.clone()));
            let mut omitted = output.omitted_charts.iter();
            let is_omitted = omitted.any(|(name, _)| name == stand_in.value.text("spec.name"));
            if output.is_printed() && !is_omitted && output.omitted_dependencies.is_empty() {
                continue;
            }

            let mut placed = PlacedManifest::new(stand_in, root, file);
            let deployer = objects.find_deployer(output.owner.as_ref());
            let of_deployer = deployer.and_then(|deployer| find_target_namespace(&*deployer.object.value));
            let namespace = applied.namespace.as_deref().or(of_deployer);
            if let Some(namespace) = namespace.filter(|_| placed.id.namespace.is_empty()) {
                placed.set_metadata("namespace", namespace);
            }
            objects.push(placed, output);
        }
    }
}

fn is_values_file(path: &Path) -> bool {
    file_name(path).starts_with("values") && has_extension(path, &["yaml", "yml"])
}

/// Returns a stand-in for each values file of a local chart that no release has `used`.
pub(super) fn list_local_charts(
    files: &ChangedFiles<'_>,
    side: &Rc<DeployedSide>,
    used: &BTreeSet<&String>,
) -> Vec<PlacedManifest> {
    let reader = ChartReader::new(side, &files.names);
    let mut objects = Vec::new();
    for path in files.selected.iter().filter(|path| is_values_file(path)) {
        let chart = path.with_file_name("Chart.yaml");
        let inputs = [path, &chart, &path.with_file_name("values.yaml")];
        let is_changed = inputs.iter().any(|input| files.is_changed(input));
        let is_own = side.repository.is_file(path) && !is_chart_part(&side.repository, path);
        if is_changed && is_own && !used.contains(&files.names.show(path)) {
            let root = Rc::new(ManifestRoot::Inferred(paths::relative_to(files.top, path)));
            let stand_in = reader.read_local_chart(&chart, path);
            objects.extend(stand_in.map(|object| PlacedManifest::new(object, &root, path)));
        }
    }
    objects
}
