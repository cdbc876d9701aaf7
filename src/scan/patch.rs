//! Reads what one kustomize patch writes: the names of its keys at any depth, and the numbers of pods.

use std::collections::{BTreeMap, BTreeSet};

use super::FileSet;
use super::objects::{list_items, node_at, text_at, whole_number};
use crate::document::{Node, NodeKind, Source, Span, yaml};

/// The path of the API version in a JSON patch. It is kept whole, because every strategic merge patch has the plain
/// key.
pub(super) const VERSION: &str = "/apiVersion";

/// The keys below `spec` whose values are read.
const COUNTS: [&str; 5] = [
    "maxReplicaCount",
    "maxReplicas",
    "minReplicaCount",
    "minReplicas",
    "replicas",
];

/// The keys that a patch writes.
#[derive(Debug, Clone, Default)]
pub(super) struct PatchWrites {
    pub keys: BTreeSet<String>,
    /// Whether it may write anything: it cannot be read, or it takes the place of a whole part.
    pub all: bool,
    /// The last value that it gives to each of [`COUNTS`], if that is a number.
    pub counts: BTreeMap<&'static str, (i64, Span)>,
    /// The group and the version that its target must have, as far as it names them.
    pub api: Vec<String>,
}

/// The documents of a patch.
pub(super) struct PatchDocuments<'a> {
    pub documents: Vec<Node>,
    /// The place in the Kustomization that stands for the patch, if findings cannot point into a file of its own, and
    /// the text there.
    inline: Option<(Span, &'a str)>,
}

impl<'a> PatchDocuments<'a> {
    /// Reads the patch in a value of a Kustomization, or else the one in a file, which a path names at some place.
    pub(crate) fn parse(files: &'a FileSet, value: Option<&Node>, file: Option<(u32, Span)>) -> Self {
        let source = |file: u32| files.sources.get(file as usize);
        let Some((span, scalar)) = value.and_then(|value| Some((value.span, value.scalar()?))) else {
            let documents = file.and_then(|(file, _)| Some(yaml::parse_foreign(source(file)?, file).documents));
            let documents = documents.unwrap_or_default();
            // Reports show no lines of a file without objects, such as a JSON patch.
            let has_objects = documents.iter().all(|document| text_at(document, &["kind"]).is_some());
            return Self {
                documents,
                inline: file.filter(|_| !has_objects).map(|(_, path)| (path, "")),
            };
        };
        let text = source(span.file).and_then(|source| source.text.get(span.start as usize..span.end as usize));
        let documents = yaml::parse_foreign(&Source::new("patch", &*scalar.text), 0).documents;
        Self {
            documents,
            inline: Some((span, text.unwrap_or_default())),
        }
    }

    /// The keys that some of its documents write. In an inline patch, a count gets the span of its key.
    pub(crate) fn collect_writes(&self, documents: &[Node]) -> PatchWrites {
        let mut written = PatchWrites::from_documents(documents);
        if let Some((whole, text)) = self.inline {
            for (key, (_, span)) in &mut written.counts {
                let start = text
                    .rfind(key)
                    .filter(|_| self.documents.len() == 1)
                    .map(|at| whole.start + at as u32);
                *span = start.map_or(whole, |start| Span {
                    start,
                    end: start + key.len() as u32,
                    ..whole
                });
            }
        }
        written
    }
}

impl PatchWrites {
    /// An unreadable patch has no documents and may write anything.
    fn from_documents(documents: &[Node]) -> Self {
        let mut written = Self {
            all: documents.is_empty(),
            ..Self::default()
        };
        for document in documents {
            match &document.kind {
                NodeKind::List(_) => list_items(document).for_each(|operation| written.add_operation(operation)),
                NodeKind::Map(_) => {
                    written.add_keys(document);
                    COUNTS
                        .into_iter()
                        .for_each(|key| written.set_count(key, node_at(document, &["spec", key])));
                }
                _ => written.all = true,
            }
        }
        written
    }

    pub(crate) fn set_count(&mut self, key: &'static str, value: Option<&Node>) {
        match value.and_then(|value| Some((whole_number(value)?, value.span))) {
            Some(count) => self.counts.insert(key, count),
            None => self.counts.remove(key),
        };
    }

    pub(crate) fn writes_any(&self, keys: &[&str]) -> bool {
        !keys.is_empty() && (self.all || keys.iter().any(|key| self.keys.contains(*key)))
    }

    /// The keys of a tree. Trees are no deeper than what the reader of YAML takes.
    pub(crate) fn add_keys(&mut self, node: &Node) {
        match &node.kind {
            NodeKind::Map(entries) => {
                for entry in entries {
                    self.all |= &*entry.key == "$patch";
                    self.keys.insert(entry.key.to_string());
                    // Changes below these keys affect nothing else.
                    if !matches!(&*entry.key, "env" | "envFrom" | "ports" | "imagePullSecrets") {
                        self.add_keys(&entry.value);
                    }
                }
            }
            NodeKind::List(items) => items.iter().for_each(|item| self.add_keys(item)),
            _ => {}
        }
    }

    /// An operation of JSON Patch.
    fn add_operation(&mut self, operation: &Node) {
        let Some(path) = text_at(operation, &["path"]) else {
            self.all = true;
            return;
        };
        let parts: Vec<String> = path
            .split('/')
            .map(|part| part.replace("~1", "/").replace("~0", "~"))
            .collect();
        let (last, list) = match parts.as_slice() {
            [.., list, last] => (last.as_str(), list.as_str()),
            _ => ("", ""),
        };
        let is_item = last == "-" || last.parse::<u32>().is_ok();
        let added = text_at(operation, &["op"]) == Some("add");
        // Replacing or removing a whole section may change anything in it. Adding a list item changes nothing else, and
        // the items of other lists, such as variables, have no keys that rules check separately.
        let part = match last {
            "" | "spec" | "template" | "containers" | "initContainers" | "metadata" => true,
            _ => is_item && !added && matches!(list, "containers" | "initContainers"),
        };
        self.all |= part || text_at(operation, &["op"]) == Some("move");
        if let Some(key) = COUNTS.into_iter().find(|key| path.strip_prefix("/spec/") == Some(key)) {
            let sets = added || text_at(operation, &["op"]) == Some("replace");
            self.set_count(key, operation.get("value").filter(|_| sets));
        }
        self.keys.extend(parts);
        self.keys.extend((path == VERSION).then(|| VERSION.to_owned()));
        operation
            .get("value")
            .into_iter()
            .for_each(|value| self.add_keys(value));
    }
}
