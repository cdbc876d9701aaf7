//! Finds the keys of a workload that kustomize patches in the files may change.
//!
//! A rule skips a workload if a patch sets a key that the rule checks, because no file shows the applied result. Only the names
//! of a patch's keys count, at any depth. The numbers of pods are the exception: their values are read too.

use std::cell::OnceCell;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::objects::{Object, at, list, list_at, may_share, objects, of_kind, text_at, whole_number};
use crate::document::{Node, NodeKind, Source, Span, yaml};
use crate::estate::Estate;
use crate::estate::kustomize::Kustomize;
use crate::estate::places::Places;

/// The path of the API version in a JSON patch. It is kept whole, because every strategic merge patch has the plain key.
const VERSION: &str = "/apiVersion";

/// The keys below `spec` whose values are read.
const COUNTS: [&str; 3] = ["maxReplicas", "minReplicas", "replicas"];

/// The keys that a patch writes.
#[derive(Debug, Clone, Default)]
struct Written {
    keys: BTreeSet<String>,
    /// Whether it may write anything: it cannot be read, or it takes the place of a whole part.
    all: bool,
    /// The last value that it gives to each of [`COUNTS`], if that is a number.
    counts: BTreeMap<&'static str, (i64, Span)>,
}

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
    /// The Kustomizations that lead to a file which was not read for this cluster. It may hold an autoscaler.
    partial: BTreeSet<u32>,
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
        let mut patches = Self { alike, named, several, called, partial: BTreeSet::new(), places };
        let mut kustomizations = of_kind(estate, "Kustomization").chain(of_kind(estate, "Component")).peekable();
        if kustomizations.peek().is_some() {
            let files = Kustomize::of(estate);
            kustomizations.for_each(|object| patches.read(estate, object, &files));
            let here: BTreeSet<u32> = estate.files.iter().map(|file| file.index).collect();
            let counting = patches.named.values().flatten().chain(&patches.several);
            let counting = counting.filter(|target| !target.written.counts.is_empty());
            let reached: BTreeMap<u32, _> = counting.filter_map(|own| Some((own.list, own.files.as_ref()?))).collect();
            patches.partial =
                reached.into_iter().filter(|(_, files)| !files.is_subset(&here)).map(|(list, _)| list).collect();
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
            let patch_text = Text::of(estate, patch.get("patch"), called);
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
            self.add(name, Target { list, kind, files: reached(), written });
        }
        for patch in list_at(object.node, &["patchesStrategicMerge"]) {
            let called = text_at(patch, &[]).and_then(|path| files.file(object, path));
            self.called.extend(called);
            self.add_own(list, &Text::of(estate, called.is_none().then_some(patch), called), reached);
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
        let mut counts = BTreeMap::new();
        for target in self.targets(object, &[key]) {
            let written =
                target.written.counts.get(key).filter(|_| !target.written.all && !self.partial.contains(&target.list));
            let count =
                written.zip(target.files.as_deref()).map(|(&(value, span), files)| Count { value, span, files });
            for build in self.places.builds(target.list) {
                counts.entry(build).and_modify(|known| *known = None).or_insert(count);
            }
        }
        counts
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

/// The documents of a patch.
struct Text<'a> {
    documents: Vec<Node>,
    /// If the patch stands in its Kustomization: where, and how it is written there.
    inline: Option<(Span, &'a str)>,
}

impl<'a> Text<'a> {
    /// Reads the patch in a value of a Kustomization, or else the one in a file.
    fn of(estate: &'a Estate, value: Option<&Node>, file: Option<u32>) -> Self {
        let source = |file: u32| estate.sources.get(file as usize);
        let Some((span, scalar)) = value.and_then(|value| Some((value.span, value.scalar()?))) else {
            let documents = file.and_then(|file| Some(yaml::parse_foreign(source(file)?, file).0));
            return Self { documents: documents.unwrap_or_default(), inline: None };
        };
        let text = source(span.file).and_then(|source| source.text.get(span.start as usize..span.end as usize));
        let documents = yaml::parse_foreign(&Source::new("patch", &*scalar.text), 0).0;
        Self { documents, inline: Some((span, text.unwrap_or_default())) }
    }

    /// What some of its documents write. Inside a value, a number gets the place of its key.
    fn written(&self, documents: &[Node]) -> Written {
        let mut written = Written::of(documents);
        if let Some((whole, text)) = self.inline {
            for (key, (_, span)) in &mut written.counts {
                let start = text.rfind(key).filter(|_| self.documents.len() == 1).map(|at| whole.start + at as u32);
                *span = start.map_or(whole, |start| Span { start, end: start + key.len() as u32, ..whole });
            }
        }
        written
    }
}

impl Written {
    /// What these documents write. A patch that cannot be read has none, and may write anything.
    fn of(documents: &[Node]) -> Self {
        let mut written = Self { all: documents.is_empty(), ..Self::default() };
        for document in documents {
            match &document.kind {
                NodeKind::List(_) => list(document).for_each(|operation| written.operation(operation)),
                NodeKind::Map(_) => {
                    written.add(document);
                    COUNTS.into_iter().for_each(|key| written.count(key, at(document, &["spec", key])));
                }
                _ => written.all = true,
            }
        }
        written
    }

    fn count(&mut self, key: &'static str, value: Option<&Node>) {
        match value.and_then(|value| Some((whole_number(value)?, value.span))) {
            Some(count) => self.counts.insert(key, count),
            None => self.counts.remove(key),
        };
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
        if let Some(key) = COUNTS.into_iter().find(|key| path.strip_prefix("/spec/") == Some(key)) {
            let sets = added || text_at(operation, &["op"]) == Some("replace");
            self.count(key, operation.get("value").filter(|_| sets));
        }
        self.keys.extend(parts);
        self.keys.extend((path == VERSION).then(|| VERSION.to_owned()));
        operation.get("value").into_iter().for_each(|value| self.add(value));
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
