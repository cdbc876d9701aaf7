//! The list of the platforms' own pages.

use super::guide::Guide;
use crate::blueprint::Blueprint;

/// The guides of all platforms.
pub(super) fn all(blueprint: &Blueprint) -> Vec<Guide> {
    let mut guides = Vec::new();
    guides.extend(super::google::guides(blueprint));
    guides.extend(super::hosted::guides(blueprint));
    guides.extend(super::switches::guides(blueprint));
    guides.extend(super::reserves::guides(blueprint));
    guides.extend(super::providers::guides(blueprint));
    guides.extend(super::storage::guides(blueprint));
    guides.extend(super::copies::guide(blueprint));
    guides
}
