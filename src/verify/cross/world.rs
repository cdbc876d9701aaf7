//! An index of one region's objects, loaded by `scan` like hand-written manifests.

use std::collections::BTreeMap;

use crate::document::Node;
use crate::scan::FileSet;
use crate::scan::objects::{Object, all_objects, text_at};
use crate::scan::services::{Cluster, Picked, Pods, Selector};
use crate::verify::Fault;

/// The namespace under which cluster-scoped objects are indexed.
pub(crate) const WHOLE_CLUSTER: &str = "default";

/// A fault with the index of its file.
pub(crate) type FileFault = (u32, Fault);

/// All objects of a region.
pub(crate) struct RegionObjects<'v, 'a> {
    pub files: &'a FileSet,
    /// The pods, and what picks them.
    pub cluster: &'v Cluster<'a>,
    by_name: BTreeMap<(&'a str, &'a str, &'a str), Object<'a>>,
}

impl<'v, 'a> RegionObjects<'v, 'a> {
    pub(crate) fn new(files: &'a FileSet, cluster: &'v Cluster<'a>) -> Self {
        let mut by_name = BTreeMap::new();
        for object in all_objects(files) {
            by_name
                .entry((object.kind(), object.namespace(), object.name()))
                .or_insert(object);
        }
        Self {
            files,
            cluster,
            by_name,
        }
    }

    /// An object by kind, namespace and name.
    pub(crate) fn get(&self, kind: &str, namespace: &str, name: &str) -> Option<Object<'a>> {
        self.by_name.get(&(kind, namespace, name)).copied()
    }

    /// The pods that a selector matches. Also empty if it selects on labels that a controller adds.
    pub(crate) fn select_pods(&self, namespace: &str, selector: Selector<'_>) -> Vec<&'v Pods<'a>> {
        match self.cluster.select_pods(namespace, selector) {
            Picked::Pods(pods) => pods,
            Picked::Nobody | Picked::Unknown => Vec::new(),
        }
    }

    pub(crate) fn find_duplicates(&self) -> Vec<FileFault> {
        let mut found = Vec::new();
        let mut seen: BTreeMap<(&str, &str, &str, &str), Object<'_>> = BTreeMap::new();
        for object in all_objects(self.files) {
            let version = text_at(object.node, &["apiVersion"]).unwrap_or_default();
            let group = version.rsplit_once('/').map_or("", |(group, _)| group);
            // The name comes first, because it decides nearly every comparison.
            if let Some(first) = seen.insert((object.name(), object.kind(), object.namespace(), group), object) {
                let line = first.node.span.start;
                let place = if first.node.span.file == object.node.span.file {
                    "in this file"
                } else {
                    "in another file"
                };
                found.push(object_fault(
                    object,
                    object.node,
                    format!("appears twice, first on line {line} {place}"),
                ));
            }
        }
        found
    }
}

/// A fault of an object, at a node in it.
pub(crate) fn object_fault(object: Object<'_>, at: &Node, message: impl AsRef<str>) -> FileFault {
    let line = if at.span.start > 0 {
        at.span.start
    } else {
        object.node.span.start
    };
    (
        object.node.span.file,
        Fault::at(
            line,
            format!("{} {}: {}", object.kind(), object.name(), message.as_ref()),
        ),
    )
}

pub(crate) fn format_selector(selector: &Node) -> String {
    let labels = selector
        .get("matchLabels")
        .unwrap_or(selector)
        .map()
        .unwrap_or_default();
    let pairs = labels
        .iter()
        .filter_map(|entry| Some(format!("{}={}", entry.key, entry.value.scalar()?.text)));
    pairs.collect::<Vec<_>>().join(",")
}
