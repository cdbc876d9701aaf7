//! The dependencies that the probes of a service ask.

use std::collections::BTreeSet;

use serde_json::{Value, json};

use super::raw::{Probe, Probes};
use crate::document::{Node, NodeKind, Path};
use crate::path;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ProbePurpose {
    Readiness,
    Liveness,
    Startup,
}

impl ProbePurpose {
    /// The key in `probes`.
    pub(crate) const fn key(self) -> &'static str {
        match self {
            Self::Readiness => "readiness",
            Self::Liveness => "liveness",
            Self::Startup => "startup",
        }
    }
}

/// An entry of `asks`. The probe fails with it in all pods, whatever `critical`, `fallback` and `without` say.
pub(crate) struct ProbedItem<'a> {
    pub purpose: ProbePurpose,
    pub probe: &'a Probe,
    pub item: &'a str,
    index: usize,
}

impl ProbedItem<'_> {
    pub(crate) fn field(&self, service: &str) -> Path {
        path!["services", service, "probes", self.purpose.key(), "asks"].index(self.index)
    }
}

pub(crate) fn probed_items(probes: &Probes) -> impl Iterator<Item = ProbedItem<'_>> {
    let all = [
        (ProbePurpose::Readiness, &probes.readiness),
        (ProbePurpose::Liveness, &probes.liveness),
        (ProbePurpose::Startup, &probes.startup),
    ];
    all.into_iter()
        .filter_map(|(purpose, probe)| Some((purpose, probe.as_ref()?)))
        .flat_map(|(purpose, probe)| {
            probe.asks.iter().enumerate().map(move |(index, item)| ProbedItem {
                purpose,
                probe,
                item: item.as_str(),
                index,
            })
        })
}

/// The services whose liveness probe says `asks: []`. The released [`Probe`] cannot tell that from no `asks` at all.
#[derive(Debug, Clone, Default)]
pub(crate) struct IndependentLiveness(BTreeSet<String>);

impl IndependentLiveness {
    pub(super) fn from_tree(root: &Node) -> Self {
        let services = root
            .get("services")
            .and_then(Node::map)
            .unwrap_or_default()
            .iter()
            .filter(|service| {
                let asks = ["probes", "liveness", "asks"]
                    .into_iter()
                    .try_fold(&service.value, Node::get);
                asks.is_some_and(|asks| matches!(&asks.kind, NodeKind::List(items) if items.is_empty()))
            });
        Self(services.map(|service| service.key.to_string()).collect())
    }

    pub(crate) fn contains(&self, service: &str) -> bool {
        self.0.contains(service)
    }

    pub(super) fn merge_into(&self, blueprint: &mut Value) {
        for service in &self.0 {
            blueprint["services"][service]["probes"]["liveness"]["asks"] = json!([]);
        }
    }
}
