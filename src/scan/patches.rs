//! Finds the keys of a workload that kustomize patches in the files may change.
//!
//! No file shows the applied result, so a finding that rests on such a key is in doubt. Only the names of a patch's keys
//! count, at any depth. The numbers of pods are the exception: their values are read too.

use std::cell::OnceCell;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::objects::{Object, all_objects, list_at, may_share_namespace, node_at, objects_of_kind, text_at};
use super::patch::{PatchDocuments, PatchWrites, VERSION};
use crate::document::Span;
use crate::scan::FileSet;
use crate::scan::build_membership::Places;
use crate::scan::kustomize::Kustomize;

/// A number of pods that a Kustomization sets.
#[derive(Clone, Copy)]
pub(crate) struct PatchedCount<'p> {
    pub value: i64,
    pub span: Span,
    /// The files that the Kustomization leads to.
    pub files: &'p BTreeSet<u32>,
}

/// A patch and the objects of its Kustomization that it applies to.
struct PatchTarget {
    /// The file of its Kustomization.
    list: u32,
    kind: Option<String>,
    /// The files that its Kustomization includes; `None` means all.
    files: Option<Arc<BTreeSet<u32>>>,
    written: PatchWrites,
}

/// All patches that are among the files.
pub(crate) struct Patches<'a> {
    /// Partial objects, keyed by the kind and name of the object that they patch.
    partial_objects: BTreeMap<(&'a str, &'a str), Vec<(Object<'a>, PatchWrites)>>,
    /// Those that a Kustomization holds or names, by the exact name of their target.
    named: BTreeMap<String, Vec<PatchTarget>>,
    /// Those for several objects.
    multi_target: Vec<PatchTarget>,
    /// The files that a Kustomization names as patches: they change what it leads to, and nothing else.
    patch_files: BTreeSet<u32>,
    /// The builds whose numbers of pods the patches do not settle.
    opaque: BTreeSet<usize>,
    places: Arc<Places>,
}

impl<'a> Patches<'a> {
    /// `whole` identifies the objects that are not patches.
    pub(crate) fn from_files(file_set: &'a FileSet, places: Arc<Places>, whole: impl Fn(Object<'a>) -> bool) -> Self {
        let mut alike: BTreeMap<(&str, &str), Vec<(Object<'_>, PatchWrites)>> = BTreeMap::new();
        for object in all_objects(file_set).filter(|object| is_workload_kind(*object) && !whole(*object)) {
            let mut written = PatchWrites::default();
            written.add_keys(object.node);
            alike
                .entry((object.kind(), object.name()))
                .or_default()
                .push((object, written));
        }
        let named = BTreeMap::new();
        let several = Vec::new();
        let called = BTreeSet::new();
        let mut patches = Self {
            partial_objects: alike,
            named,
            multi_target: several,
            patch_files: called,
            opaque: BTreeSet::new(),
            places,
        };
        let mut kustomizations = objects_of_kind(file_set, "Kustomization")
            .chain(objects_of_kind(file_set, "Component"))
            .peekable();
        if kustomizations.peek().is_some() {
            let files = Kustomize::from_files(file_set);
            kustomizations.for_each(|object| patches.add_kustomization(file_set, object, &files));
            patches.opaque = patches.opaque_builds(file_set, &files);
        }
        patches
    }

    /// The builds in which something else may change a count: a transformer, a patch that uses a changed name, or a
    /// file that was not read for this cluster.
    fn opaque_builds(&self, file_set: &FileSet, files: &Kustomize<'_>) -> BTreeSet<usize> {
        let here: BTreeSet<u32> = file_set.files.iter().map(|file| file.index).collect();
        let counting = self
            .named
            .values()
            .flatten()
            .chain(&self.multi_target)
            .filter(|own| !own.written.counts.is_empty());
        let reached: BTreeMap<u32, _> = counting
            .filter_map(|own| Some((own.list, own.files.as_ref()?)))
            .collect();
        let partial = reached
            .into_iter()
            .filter(|(_, files)| !files.is_subset(&here))
            .map(|(list, _)| list);
        partial
            .chain(files.indirect_kustomizations())
            .flat_map(|list| self.places.builds(list))
            .collect()
    }

    fn add_kustomization(&mut self, file_set: &FileSet, object: Object<'a>, files: &Kustomize<'a>) {
        let list = object.node.span.file;
        let reached = OnceCell::new();
        let reached = || {
            let files = reached.get_or_init(|| Arc::new(files.included_files(object)));
            (object.kind() == "Kustomization" && !files.is_empty()).then(|| Arc::clone(files))
        };
        for replicas in list_at(object.node, &["replicas"]) {
            let Some(name) = text_at(replicas, &["name"]) else {
                continue;
            };
            let mut written = PatchWrites {
                keys: BTreeSet::from(["replicas".to_owned()]),
                ..PatchWrites::default()
            };
            written.set_count("replicas", replicas.get("count"));
            self.add_target(
                Some(name.to_owned()),
                PatchTarget {
                    list,
                    kind: None,
                    files: reached(),
                    written,
                },
            );
        }
        for target in list_at(object.node, &["replacements"]).flat_map(|own| list_at(own, &["targets"])) {
            let paths = list_at(target, &["fieldPaths"]).filter_map(|path| text_at(path, &[]));
            let keys = paths.flat_map(|path| path.split('.')).map(str::to_owned).collect();
            let [kind, name] = ["kind", "name"].map(|key| text_at(target, &["select", key]).map(str::to_owned));
            self.add_target(
                name,
                PatchTarget {
                    list,
                    kind,
                    files: reached(),
                    written: PatchWrites {
                        keys,
                        ..PatchWrites::default()
                    },
                },
            );
        }
        // Flux writes them below `spec`.
        let paths = [["patches"].as_slice(), &["spec", "patches"], &["patchesJson6902"]];
        for patch in paths.into_iter().flat_map(|path| list_at(object.node, path)) {
            let called = text_at(patch, &["path"]).and_then(|path| files.resolve_file(object, path));
            self.patch_files.extend(called);
            let patch_text = PatchDocuments::parse(
                file_set,
                patch.get("patch"),
                called.zip(patch.get("path").map(|path| path.span)),
            );
            let Some(target) = patch.get("target") else {
                self.add_untargeted(list, &patch_text, reached);
                continue;
            };
            let name = text_at(target, &["name"])
                .filter(|name| is_literal_name(name))
                .map(str::to_owned);
            let kind = text_at(target, &["kind"]).map(str::to_owned);
            let mut written = patch_text.collect_writes(&patch_text.documents);
            let is_vague = name.is_none() && target.get("name").is_some()
                || kind.as_deref().is_some_and(|kind| !is_literal_name(kind))
                || ["annotationSelector", "labelSelector", "namespace"]
                    .iter()
                    .any(|key| target.get(key).is_some());
            if is_vague {
                written.counts.clear();
            }
            written.api = ["group", "version"]
                .iter()
                .filter_map(|key| text_at(target, &[key]))
                .map(str::to_owned)
                .collect();
            self.add_target(
                name,
                PatchTarget {
                    list,
                    kind,
                    files: reached(),
                    written,
                },
            );
        }
        for patch in list_at(object.node, &["patchesStrategicMerge"]) {
            let called = text_at(patch, &[]).and_then(|path| files.resolve_file(object, path));
            self.patch_files.extend(called);
            self.add_untargeted(
                list,
                &PatchDocuments::parse(
                    file_set,
                    called.is_none().then_some(patch),
                    called.map(|file| (file, patch.span)),
                ),
                reached,
            );
        }
    }

    /// Adds patches without a `target`. Each document names the object that it changes.
    fn add_untargeted(
        &mut self,
        list: u32,
        text: &PatchDocuments<'_>,
        reached: impl Fn() -> Option<Arc<BTreeSet<u32>>>,
    ) {
        for document in &text.documents {
            let Some(name) = text_at(document, &["metadata", "name"]) else {
                continue;
            };
            let kind = text_at(document, &["kind"]);
            let written = text.collect_writes(std::slice::from_ref(document));
            self.add_target(
                Some(name.to_owned()),
                PatchTarget {
                    list,
                    kind: kind.map(str::to_owned),
                    files: reached(),
                    written,
                },
            );
        }
    }

    /// Whether a JSON patch replaces the API version of an object.
    pub(crate) fn replaces_version(&self, object: Object<'_>) -> bool {
        self.named
            .get(object.name())
            .into_iter()
            .flatten()
            .chain(&self.multi_target)
            .any(|target| {
                target.written.keys.contains(VERSION)
                    && target.kind.as_ref().is_none_or(|kind| kind == object.kind())
                    && target
                        .files
                        .as_ref()
                        .is_none_or(|files| files.contains(&object.node.span.file))
            })
    }

    fn add_target(&mut self, name: Option<String>, target: PatchTarget) {
        match name {
            Some(name) => self.named.entry(name).or_default().push(target),
            None => self.multi_target.push(target),
        }
    }

    /// Whether a patch of an object may write one of these keys.
    pub(crate) fn may_write(&self, object: Object<'_>, keys: &[&str]) -> bool {
        let alike = self
            .partial_objects
            .get(&(object.kind(), object.name()))
            .map(Vec::as_slice)
            .unwrap_or_default();
        let file = object.node.span.file;
        let free = |patch: &Object<'_>| {
            let own = patch.node.span.file;
            !self.patch_files.contains(&own) && !self.places.are_apart(own, file) && may_share_namespace(*patch, object)
        };
        alike
            .iter()
            .any(|(patch, written)| free(patch) && written.writes_any(keys))
            || self.patching_files(object, keys).next().is_some()
    }

    /// The files of the Kustomizations whose patches of an object may write one of these keys.
    pub(crate) fn patching_files(&self, object: Object<'_>, keys: &[&str]) -> impl Iterator<Item = u32> {
        self.matching_targets(object, keys).map(|target| target.list)
    }

    /// The key's value in each build that patches it; `None` unless exactly one patch sets it to a number.
    pub(crate) fn counts_by_build(&self, object: Object<'_>, key: &str) -> BTreeMap<usize, Option<PatchedCount<'_>>> {
        let api = text_at(object.node, &["apiVersion"]).unwrap_or_default();
        let mut counts = BTreeMap::new();
        for PatchTarget {
            list, files, written, ..
        } in self.matching_targets(object, &[key])
        {
            let is_sure = !written.all && written.api.iter().all(|part| api.split('/').any(|own| own == part));
            let count = written.counts.get(key).filter(|_| is_sure).zip(files.as_deref());
            let count = count.map(|(&(value, span), files)| PatchedCount { value, span, files });
            for build in self.places.builds(*list) {
                counts.entry(build).and_modify(|known| *known = None).or_insert(count);
            }
        }
        counts
    }

    /// Whether patches alone decide the numbers of pods in a build.
    pub(crate) fn determines_counts(&self, build: usize) -> bool {
        !self.opaque.contains(&build)
    }

    /// Whether Flux patches one of these keys of an object. It does so after every build.
    pub(crate) fn is_patched_by_flux(&self, object: Object<'_>, keys: &[&str]) -> bool {
        self.patching_files(object, keys)
            .any(|list| !self.places.is_built(list))
    }

    /// Whether a Kustomization names a file as a patch.
    pub(crate) fn has_file(&self, file: u32) -> bool {
        self.patch_files.contains(&file)
    }

    fn matching_targets<'s>(&'s self, object: Object<'_>, keys: &[&str]) -> impl Iterator<Item = &'s PatchTarget> {
        let fits = move |target: &&PatchTarget| {
            target
                .kind
                .as_ref()
                .is_none_or(|kind| !is_literal_name(kind) || kind == object.kind())
                && target
                    .files
                    .as_ref()
                    .is_none_or(|files| files.contains(&object.node.span.file))
                && target.written.writes_any(keys)
        };
        self.named
            .get(object.name())
            .into_iter()
            .flatten()
            .chain(&self.multi_target)
            .filter(fits)
    }
}

fn is_workload_kind(object: Object<'_>) -> bool {
    matches!(
        object.kind(),
        "Deployment" | "StatefulSet" | "DaemonSet" | "ReplicaSet" | "Pod" | "Rollout"
    )
}

/// Target names are regular expressions.
fn is_literal_name(name: &str) -> bool {
    name.chars().all(|c| c.is_ascii_alphanumeric() || c == '-')
}

/// The kinds and names of autoscalers that have a patch among the files.
pub(crate) fn patched_scalers(files: &FileSet) -> BTreeSet<(&str, &str)> {
    let scaling = all_objects(files).filter(|o| matches!(o.kind(), "HorizontalPodAutoscaler" | "ScaledObject"));
    let parts = scaling.filter(|object| node_at(object.node, &["spec", "scaleTargetRef"]).is_none());
    parts.map(|object| (object.kind(), object.name())).collect()
}
