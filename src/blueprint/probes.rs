//! The dependencies that the probes of a service ask.

use super::raw::{Probe, Probes};
use crate::document::Path;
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
            probe.asks().iter().enumerate().map(move |(index, item)| ProbedItem {
                purpose,
                probe,
                item: item.as_str(),
                index,
            })
        })
}
