//! Finds the keys of a workload that kustomize patches in the files may change.
//!
//! A rule skips a workload if a patch sets a key that the rule checks, because no file shows the applied result. Only the names
//! of a patch's keys count, at any depth. The numbers of pods are the exception: their values are read too.

use std::cell::OnceCell;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::objects::{Object, at, list_at, may_share, objects, of_kind, text_at};
use super::patch::{Text, VERSION, Written};
use crate::document::Span;
use crate::estate::Estate;
use crate::estate::kustomize::Kustomize;
use crate::estate::places::Places;

/// A number of pods that a Kustomization sets.
#[derive(Clone, Copy)]
pub(crate) struct Count<'p> {
    /// The number.
    pub value: i64,
    /// Where it is written.
    pub span: Span,
    /// The files that the Kustomization leads to.
    pub files: &'p BTreeSet<u32>,
}

/// Which of the objects of a Kustomization a patch is for.
struct Target {
    /// The file of its Kustomization.
    list: u32,
    kind: Option<String>,
    /// The files that its Kustomization leads to; all, where it does not say.
    files: Option<Arc<BTreeSet<u32>>>,
    written: Written,
}

/// All patches that are among the files.
pub(crate) struct Patches<'a> {
    /// Those that are written like what they change: kind and name.
    alike: BTreeMap<(&'a str, &'a str), Vec<(Object<'a>, Written)>>,
    /// Those that a Kustomization holds or names, by the exact name of their target.
    named: BTreeMap<String, Vec<Target>>,
    /// Those for several objects.
    several: Vec<Target>,
    /// The files that a Kustomization names as patches: they change what it leads to, and nothing else.
    called: BTreeSet<u32>,
    /// The builds whose numbers of pods the patches do not settle.
    opaque: BTreeSet<usize>,
    places: Arc<Places>,
}

impl<'a> Patches<'a> {
    /// Those of these files; `whole` tells what is no patch.
    pub fn of(estate: &'a Estate, places: Arc<Places>, whole: impl Fn(Object<'a>) -> bool) -> Self {
        let mut alike: BTreeMap<(&str, &str), Vec<(Object<'_>, Written)>> = BTreeMap::new();
        for object in objects(estate).filter(|object| is_patch(*object) && !whole(*object)) {
            let mut written = Written::default();
            written.add(object.node);
            alike.entry((object.kind(), object.name())).or_default().push((object, written));
        }
        let (named, several, called) = (BTreeMap::new(), Vec::new(), BTreeSet::new());
        let mut patches = Self { alike, named, several, called, opaque: BTreeSet::new(), places };
        let mut kustomizations = of_kind(estate, "Kustomization").chain(of_kind(estate, "Component")).peekable();
        if kustomizations.peek().is_some() {
            let files = Kustomize::of(estate);
            kustomizations.for_each(|object| patches.read(estate, object, &files));
            patches.opaque = patches.opaque_builds(estate, &files);
        }
        patches
    }

    /// The builds in which something else may change a count: a transformer, a patch that uses a changed name, or a file that was not
    /// read for this cluster.
    fn opaque_builds(&self, estate: &Estate, files: &Kustomize<'_>) -> BTreeSet<usize> {
        let here: BTreeSet<u32> = estate.files.iter().map(|file| file.index).collect();
        let counting = self.named.values().flatten().chain(&self.several).filter(|own| !own.written.counts.is_empty());
        let reached: BTreeMap<u32, _> = counting.filter_map(|own| Some((own.list, own.files.as_ref()?))).collect();
        let partial = reached.into_iter().filter(|(_, files)| !files.is_subset(&here)).map(|(list, _)| list);
        partial.chain(files.indirect()).flat_map(|list| self.places.builds(list)).collect()
    }

    /// What a Kustomization writes.
    fn read(&mut self, estate: &Estate, object: Object<'a>, files: &Kustomize<'a>) {
        let (list, reached) = (object.node.span.file, OnceCell::new());
        let reached = || {
            let files = reached.get_or_init(|| Arc::new(files.reached(object)));
            (object.kind() == "Kustomization" && !files.is_empty()).then(|| Arc::clone(files))
        };
        for replicas in list_at(object.node, &["replicas"]) {
            let Some(name) = text_at(replicas, &["name"]) else { continue };
            let mut written = Written { keys: BTreeSet::from(["replicas".to_owned()]), ..Written::default() };
            written.count("replicas", replicas.get("count"));
            self.add(Some(name.to_owned()), Target { list, kind: None, files: reached(), written });
        }
        for target in list_at(object.node, &["replacements"]).flat_map(|own| list_at(own, &["targets"])) {
            let paths = list_at(target, &["fieldPaths"]).filter_map(|path| text_at(path, &[]));
            let keys = paths.flat_map(|path| path.split('.')).map(str::to_owned).collect();
            let [kind, name] = ["kind", "name"].map(|key| text_at(target, &["select", key]).map(str::to_owned));
            self.add(name, Target { list, kind, files: reached(), written: Written { keys, ..Written::default() } });
        }
        // Flux writes them below `spec`.
        let paths = [["patches"].as_slice(), &["spec", "patches"], &["patchesJson6902"]];
        for patch in paths.into_iter().flat_map(|path| list_at(object.node, path)) {
            let called = text_at(patch, &["path"]).and_then(|path| files.file(object, path));
            self.called.extend(called);
            let patch_text = Text::of(estate, patch.get("patch"), called.zip(patch.get("path").map(|path| path.span)));
            let Some(target) = patch.get("target") else {
                self.add_own(list, &patch_text, reached);
                continue;
            };
            let name = text_at(target, &["name"]).filter(|name| is_plain(name)).map(str::to_owned);
            let kind = text_at(target, &["kind"]).map(str::to_owned);
            let mut written = patch_text.written(&patch_text.documents);
            let is_vague = name.is_none() && target.get("name").is_some()
                || kind.as_deref().is_some_and(|kind| !is_plain(kind))
                || ["annotationSelector", "labelSelector", "namespace"].iter().any(|key| target.get(key).is_some());
            if is_vague {
                written.counts.clear();
            }
            written.api =
                ["group", "version"].iter().filter_map(|key| text_at(target, &[key])).map(str::to_owned).collect();
            self.add(name, Target { list, kind, files: reached(), written });
        }
        for patch in list_at(object.node, &["patchesStrategicMerge"]) {
            let called = text_at(patch, &[]).and_then(|path| files.file(object, path));
            self.called.extend(called);
            self.add_own(
                list,
                &Text::of(estate, called.is_none().then_some(patch), called.map(|file| (file, patch.span))),
                reached,
            );
        }
    }

    /// Adds patches without a `target`. Each document names the object that it changes.
    fn add_own(&mut self, list: u32, text: &Text<'_>, reached: impl Fn() -> Option<Arc<BTreeSet<u32>>>) {
        for document in &text.documents {
            let Some(name) = text_at(document, &["metadata", "name"]) else { continue };
            let (kind, written) = (text_at(document, &["kind"]), text.written(std::slice::from_ref(document)));
            self.add(Some(name.to_owned()), Target { list, kind: kind.map(str::to_owned), files: reached(), written });
        }
    }

    /// Whether a JSON patch replaces the API version of an object.
    pub fn replaces_version(&self, object: Object<'_>) -> bool {
        self.named.get(object.name()).into_iter().flatten().chain(&self.several).any(|target| {
            target.written.keys.contains(VERSION)
                && target.kind.as_ref().is_none_or(|kind| kind == object.kind())
                && target.files.as_ref().is_none_or(|files| files.contains(&object.node.span.file))
        })
    }

    fn add(&mut self, name: Option<String>, target: Target) {
        match name {
            Some(name) => self.named.entry(name).or_default().push(target),
            None => self.several.push(target),
        }
    }

    /// Whether a patch of an object may write one of these keys.
    pub fn may_write(&self, object: Object<'_>, keys: &[&str]) -> bool {
        let alike = self.alike.get(&(object.kind(), object.name())).map(Vec::as_slice).unwrap_or_default();
        let file = object.node.span.file;
        let free = |patch: &Object<'_>| {
            let own = patch.node.span.file;
            !self.called.contains(&own) && !self.places.are_apart(own, file) && may_share(*patch, object)
        };
        alike.iter().any(|(patch, written)| free(patch) && written.has(keys))
            || self.writers(object, keys).next().is_some()
    }

    /// The files of the Kustomizations whose patches of an object may write one of these keys.
    pub fn writers(&self, object: Object<'_>, keys: &[&str]) -> impl Iterator<Item = u32> {
        self.targets(object, keys).map(|target| target.list)
    }

    /// What each build that patches a key of an object makes of it. The value is none unless one patch alone sets it to a number.
    pub fn counts(&self, object: Object<'_>, key: &str) -> BTreeMap<usize, Option<Count<'_>>> {
        let api = text_at(object.node, &["apiVersion"]).unwrap_or_default();
        let mut counts = BTreeMap::new();
        for Target { list, files, written, .. } in self.targets(object, &[key]) {
            let is_sure = !written.all && written.api.iter().all(|part| api.split('/').any(|own| own == part));
            let count = written.counts.get(key).filter(|_| is_sure).zip(files.as_deref());
            let count = count.map(|(&(value, span), files)| Count { value, span, files });
            for build in self.places.builds(*list) {
                counts.entry(build).and_modify(|known| *known = None).or_insert(count);
            }
        }
        counts
    }

    /// Whether patches alone decide the numbers of pods in a build.
    pub fn settle(&self, build: usize) -> bool {
        !self.opaque.contains(&build)
    }

    /// Whether Flux patches one of these keys of an object. It does so after every build.
    pub fn are_written_later(&self, object: Object<'_>, keys: &[&str]) -> bool {
        self.writers(object, keys).any(|list| !self.places.is_built(list))
    }

    /// Whether a Kustomization names a file as a patch.
    pub fn has_file(&self, file: u32) -> bool {
        self.called.contains(&file)
    }

    fn targets<'s>(&'s self, object: Object<'_>, keys: &[&str]) -> impl Iterator<Item = &'s Target> {
        let fits = move |target: &&Target| {
            target.kind.as_ref().is_none_or(|kind| !is_plain(kind) || kind == object.kind())
                && target.files.as_ref().is_none_or(|files| files.contains(&object.node.span.file))
                && target.written.has(keys)
        };
        self.named.get(object.name()).into_iter().flatten().chain(&self.several).filter(fits)
    }
}

/// Whether an object is of a kind that is looked at here.
fn is_patch(object: Object<'_>) -> bool {
    matches!(object.kind(), "Deployment" | "StatefulSet" | "DaemonSet" | "ReplicaSet" | "Pod")
}

/// Whether a name stands for itself: those of targets are regular expressions.
fn is_plain(name: &str) -> bool {
    name.chars().all(|c| c.is_ascii_alphanumeric() || c == '-')
}

/// The kinds and names of the autoscalers of which a patch, which says only what it changes, is among the files.
pub(crate) fn patched_scalers(estate: &Estate) -> BTreeSet<(&str, &str)> {
    let scaling = objects(estate).filter(|o| matches!(o.kind(), "HorizontalPodAutoscaler" | "ScaledObject"));
    let parts = scaling.filter(|object| at(object.node, &["spec", "scaleTargetRef"]).is_none());
    parts.map(|object| (object.kind(), object.name())).collect()
}
