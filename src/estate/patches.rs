//! Finds the keys of a workload that kustomize patches in the files may change.
//!
//! A rule skips a workload if a patch sets a key that the rule checks, because no file shows the applied result. Only the names
//! of a patch's keys count, at any depth.

use std::cell::OnceCell;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::objects::{Object, at, list, list_at, may_share, objects, of_kind, text_at};
use crate::document::{Node, NodeKind, Source, yaml};
use crate::estate::Estate;
use crate::estate::kustomize::Kustomize;
use crate::estate::places::Places;

/// The path of the API version in a JSON patch. It is kept whole, because every strategic merge patch has the plain key.
const VERSION: &str = "/apiVersion";

/// The keys that a patch writes.
#[derive(Debug, Clone, Default)]
struct Written {
    keys: BTreeSet<String>,
    /// Whether it may write anything: it cannot be read, or it takes the place of a whole part.
    all: bool,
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
        let mut patches = Self { alike, named, several, called, places };
        let mut kustomizations = of_kind(estate, "Kustomization").chain(of_kind(estate, "Component")).peekable();
        if kustomizations.peek().is_some() {
            let files = Kustomize::of(estate);
            kustomizations.for_each(|object| patches.read(estate, object, &files));
        }
        patches
    }

    /// What a Kustomization writes.
    fn read(&mut self, estate: &Estate, object: Object<'a>, files: &Kustomize<'a>) {
        let (list, reached) = (object.node.span.file, OnceCell::new());
        let reached = || {
            let files = reached.get_or_init(|| Arc::new(files.reached(object)));
            (object.kind() == "Kustomization" && !files.is_empty()).then(|| Arc::clone(files))
        };
        for name in list_at(object.node, &["replicas"]).filter_map(|replicas| text_at(replicas, &["name"])) {
            let written = Written { keys: BTreeSet::from(["replicas".to_owned()]), all: false };
            self.add(Some(name.to_owned()), Target { list, kind: None, files: reached(), written });
        }
        for target in list_at(object.node, &["replacements"]).flat_map(|own| list_at(own, &["targets"])) {
            let paths = list_at(target, &["fieldPaths"]).filter_map(|path| text_at(path, &[]));
            let keys = paths.flat_map(|path| path.split('.')).map(str::to_owned).collect();
            let [kind, name] = ["kind", "name"].map(|key| text_at(target, &["select", key]).map(str::to_owned));
            self.add(name, Target { list, kind, files: reached(), written: Written { keys, all: false } });
        }
        // Flux writes them below `spec`.
        let paths = [["patches"].as_slice(), &["spec", "patches"], &["patchesJson6902"]];
        for patch in paths.into_iter().flat_map(|path| list_at(object.node, path)) {
            let called = text_at(patch, &["path"]).and_then(|path| files.file(object, path));
            self.called.extend(called);
            let text = text_at(patch, &["patch"]).or_else(|| Some(&estate.sources.get(called? as usize)?.text));
            let documents = text.map(read).unwrap_or_default();
            let Some(target) = patch.get("target") else {
                self.add_own(list, &documents, reached);
                continue;
            };
            let name = text_at(target, &["name"]).filter(|name| is_plain(name)).map(str::to_owned);
            let kind = text_at(target, &["kind"]).map(str::to_owned);
            self.add(name, Target { list, kind, files: reached(), written: Written::of(&documents) });
        }
        for text in list_at(object.node, &["patchesStrategicMerge"]).filter_map(|patch| Some(&*patch.scalar()?.text)) {
            let called = files.file(object, text);
            self.called.extend(called);
            let text = called.and_then(|file| estate.sources.get(file as usize)).map_or(text, |source| &source.text);
            self.add_own(list, &read(text), reached);
        }
    }

    /// Adds patches without a `target`. Each document names the object that it changes.
    fn add_own(&mut self, list: u32, documents: &[Node], reached: impl Fn() -> Option<Arc<BTreeSet<u32>>>) {
        for document in documents {
            let Some(name) = text_at(document, &["metadata", "name"]) else { continue };
            let (kind, written) = (text_at(document, &["kind"]), Written::of(std::slice::from_ref(document)));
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
        let fits = move |target: &&Target| {
            target.kind.as_ref().is_none_or(|kind| !is_plain(kind) || kind == object.kind())
                && target.files.as_ref().is_none_or(|files| files.contains(&object.node.span.file))
                && target.written.has(keys)
        };
        self.named.get(object.name()).into_iter().flatten().chain(&self.several).filter(fits).map(|target| target.list)
    }
}

impl Written {
    /// What these documents write. A patch that cannot be read has none, and may write anything.
    fn of(documents: &[Node]) -> Self {
        let mut written = Self { keys: BTreeSet::new(), all: documents.is_empty() };
        for document in documents {
            match &document.kind {
                NodeKind::List(_) => list(document).for_each(|operation| written.operation(operation)),
                NodeKind::Map(_) => written.add(document),
                _ => written.all = true,
            }
        }
        written
    }

    fn has(&self, keys: &[&str]) -> bool {
        !keys.is_empty() && (self.all || keys.iter().any(|key| self.keys.contains(*key)))
    }

    /// The keys of a tree. Trees are no deeper than what the reader of YAML takes.
    fn add(&mut self, node: &Node) {
        match &node.kind {
            NodeKind::Map(entries) => {
                for entry in entries {
                    self.all |= &*entry.key == "$patch";
                    self.keys.insert(entry.key.to_string());
                    // What is deleted or replaced among these changes nothing beside them.
                    if !matches!(&*entry.key, "env" | "envFrom" | "ports" | "imagePullSecrets") {
                        self.add(&entry.value);
                    }
                }
            }
            NodeKind::List(items) => items.iter().for_each(|item| self.add(item)),
            _ => {}
        }
    }

    /// An operation of JSON Patch.
    fn operation(&mut self, operation: &Node) {
        let Some(path) = text_at(operation, &["path"]) else {
            self.all = true;
            return;
        };
        let parts: Vec<String> = path.split('/').map(|part| part.replace("~1", "/").replace("~0", "~")).collect();
        let (last, list) = match parts.as_slice() {
            [.., list, last] => (last.as_str(), list.as_str()),
            _ => ("", ""),
        };
        let is_item = last == "-" || last.parse::<u32>().is_ok();
        let added = text_at(operation, &["op"]) == Some("add");
        // What takes the place of a whole part, or takes it away, changes whatever stood there. One more item in a list changes
        // nothing else, and an item of any other list, such as a variable, has no keys that a rule asks for by themselves.
        let part = match last {
            "" | "spec" | "template" | "containers" | "initContainers" | "metadata" => true,
            _ => is_item && !added && matches!(list, "containers" | "initContainers"),
        };
        self.all |= part || text_at(operation, &["op"]) == Some("move");
        self.keys.extend(parts);
        self.keys.extend((path == VERSION).then(|| VERSION.to_owned()));
        operation.get("value").into_iter().for_each(|value| self.add(value));
    }
}

/// The documents in the text of a patch.
fn read(text: &str) -> Vec<Node> {
    yaml::parse_foreign(&Source::new("patch", text), 0).0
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
