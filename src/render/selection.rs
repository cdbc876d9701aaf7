//! Selects the files to render.

use super::artifact::{ArtifactKind, Family};
use super::omission::OmittedParts;

/// The families that have Kubernetes objects to apply.
const OBJECT_FAMILIES: [Family; 4] = [Family::Kubernetes, Family::Patroni, Family::Redis, Family::Alerts];

/// A filter on the kinds of file.
#[derive(Debug, Clone, Copy, Default)]
pub enum FileScope {
    #[default]
    All,
    /// The Kubernetes objects, and the kustomizations that must list them.
    Objects,
}

impl FileScope {
    pub(super) const fn covers(self, kind: ArtifactKind) -> bool {
        matches!(self, Self::All) || matches!(kind, ArtifactKind::Kubernetes | ArtifactKind::Kustomization)
    }
}

/// The files that a command renders.
#[derive(Debug, Clone, Default)]
pub struct Selection {
    /// Only these families; all when empty.
    pub only: Vec<Family>,
    /// Not these families.
    pub skip: Vec<Family>,
    /// Only these regions; all, and what is global, when empty.
    pub regions: Vec<String>,
    /// The kinds of file to render.
    pub scope: FileScope,
    /// The parts that are rendered and verified, but not written or compared. No README or runbook refers to them.
    pub omitted: OmittedParts,
}

impl Selection {
    /// Whether a file is picked.
    pub(crate) fn picks(&self, family: Family, region: Option<&str>) -> bool {
        (self.only.is_empty() || self.only.contains(&family))
            && !self.skip.contains(&family)
            && (self.regions.is_empty() || region.is_some_and(|r| self.regions.iter().any(|picked| picked == r)))
    }

    /// Whether a file is picked by what it is: a kustomization goes with any part that has objects of Kubernetes.
    pub(crate) fn picks_file(&self, kind: ArtifactKind, family: Family, region: Option<&str>) -> bool {
        match kind {
            ArtifactKind::Kustomization => OBJECT_FAMILIES.into_iter().any(|family| self.picks(family, region)),
            _ => self.picks(family, region),
        }
    }

    /// Whether all Kubernetes objects of a region are picked, even if other files are not.
    pub(crate) fn picks_all_objects(&self, region: &str) -> bool {
        OBJECT_FAMILIES
            .into_iter()
            .all(|family| self.picks(family, Some(region)))
    }

    /// Whether something may be left out.
    pub(crate) fn is_partial(&self) -> bool {
        !(self.only.is_empty() && self.skip.is_empty() && self.regions.is_empty())
    }
}
