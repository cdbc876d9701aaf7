//! The field `follows` of an overlay: the epoch that the files before the overlay must have reached.
//!
//! The overlay of a recovery contains only what that recovery has changed. If the overlay of an earlier recovery is
//! forgotten or overwritten, the later one would give the old settings the newest epoch, and no cluster would refuse
//! them.

use serde::Deserialize;

use super::environment;
use crate::blueprint::schema::FOLLOWS;
use crate::diagnostics::{Diagnostic, Place};
use crate::document::merge::Merge;
use crate::document::{Node, plain};

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct FollowedEpoch {
    epoch: u64,
    environment: Option<String>,
}

/// Checks an overlay against `root`, which is the base with the overlays before that one.
pub(super) fn check_followed_epoch(root: &Node, overlay: &Node) -> Option<Diagnostic> {
    let entry = overlay.entry(FOLLOWS)?;
    let Ok(followed) = FollowedEpoch::deserialize(plain::json(&entry.value)) else {
        let problem = Diagnostic::error("BP006", Place::Span(entry.key_span), "`follows` does not name an epoch");
        return Some(problem.fix("set `follows: {epoch: 1}`, or `follows: {epoch: 1, environment: NAME}`"));
    };

    let mut view = root.clone();
    if let Some(name) = &followed.environment {
        environment::apply(&mut view, name, &mut Merge::default());
    }
    let metadata = view.get("metadata").map(plain::json).unwrap_or_default();
    let epoch = metadata["epoch"].as_u64().unwrap_or(0);
    if epoch >= followed.epoch {
        return None;
    }

    let title = format!(
        "this overlay follows epoch {}, but the files before it have epoch {epoch}",
        followed.epoch
    );
    let problem = Diagnostic::error("BP028", Place::Span(entry.key_span), title)
        .because("the overlay of an earlier recovery is missing, so the rendered output would undo that recovery")
        .fix(
            "name the earlier overlay before this one; if it was overwritten, the later plan has a copy in its \
             directory blueprint/",
        );
    Some(problem)
}
