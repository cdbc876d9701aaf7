//! Reads Istio objects: VirtualService routes, the `trafficPolicy` blocks of DestinationRules, and durations.

use crate::blueprint::units::Duration;
use crate::document::node::Entry;
use crate::document::{Node, NodeKind};
use crate::knowledge::quantities::go_duration;
use crate::rules::kubernetes::objects::{Object, list_at, node_at, objects_of_kind, text_at};
use crate::scan::FileSet;

/// The objects of a kind that Istio reads.
pub(crate) fn istio_objects<'a>(files: &'a FileSet, kind: &'static str) -> impl Iterator<Item = Object<'a>> {
    objects_of_kind(files, kind).filter(|object| {
        text_at(object.node, &["apiVersion"]).is_some_and(|version| version.starts_with("networking.istio.io/"))
    })
}

/// The HTTP routes of all VirtualServices, each with its object.
pub(crate) fn http_routes(files: &FileSet) -> impl Iterator<Item = (Object<'_>, &Node)> {
    istio_objects(files, "VirtualService")
        .flat_map(|object| list_at(object.node, &["spec", "http"]).map(move |route| (object, route)))
}

/// A traffic policy of a DestinationRule, and the one that it inherits from.
#[derive(Clone, Copy)]
pub(crate) struct IstioTrafficPolicy<'a> {
    pub node: &'a Node,
    /// The policy of the whole host, when this is that of a port or a subset.
    pub parent: Option<&'a Node>,
}

/// The traffic policies of a DestinationRule: of the host, of its ports, of its subsets.
pub(crate) fn traffic_policies(object: Object<'_>) -> Vec<IstioTrafficPolicy<'_>> {
    let whole = node_at(object.node, &["spec", "trafficPolicy"]);
    let mut all: Vec<IstioTrafficPolicy<'_>> = whole
        .into_iter()
        .map(|node| IstioTrafficPolicy { node, parent: None })
        .collect();
    let ports = whole
        .into_iter()
        .flat_map(|policy| list_at(policy, &["portLevelSettings"]));
    // A port inherits nothing from its host.
    all.extend(ports.map(|node| IstioTrafficPolicy { node, parent: None }));
    let subsets = list_at(object.node, &["spec", "subsets"]).filter_map(|subset| subset.get("trafficPolicy"));
    all.extend(subsets.map(|node| IstioTrafficPolicy { node, parent: whole }));
    all
}

/// Every entry of a key below a node.
pub(crate) fn find_entries<'a>(node: &'a Node, key: &str) -> Vec<&'a Entry> {
    let mut found = Vec::new();
    let mut open = vec![node];
    while let Some(node) = open.pop() {
        match &node.kind {
            NodeKind::Map(entries) => {
                found.extend(entries.iter().filter(|entry| &*entry.key == key));
                open.extend(entries.iter().map(|entry| &entry.value));
            }
            NodeKind::List(items) => open.extend(items),
            NodeKind::Scalar(_) => {}
        }
    }
    found
}

/// A duration as Istio reads it: `1m30s`, `1.5s`, `250ms`; not longer than a year.
pub(crate) fn parse_duration(text: &str) -> Option<Duration> {
    let time = go_duration(text).filter(|time| !time.is_zero() && time.as_millis() <= 366 * 86_400_000)?;
    Some(Duration::from_millis(time.as_millis() as u64))
}
