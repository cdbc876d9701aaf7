//! Differences that no single object shows: a system that is removed, and a part that could not be compared.

use super::{Change, ChangeKind, Comparison, Difference, Masks, Risk, RiskRating, SubjectKind};
use crate::blueprint::Blueprint;

/// The name under which `--accept-unrated` accepts all unread parts of a running system.
const LIVE_SOURCE: &str = "live";

impl Difference {
    /// A part that `source` does not let hagen compare. It stops a gate until somebody accepts it.
    pub(crate) fn needing_review(source: &str, subject: String, why: &str) -> Self {
        let rating = RiskRating::unrated(Masks::default().text(why));
        Self::of_whole(source, subject, ChangeKind::Changed, rating)
    }

    /// The removal of an environment, with all that was rendered for it.
    pub(crate) fn of_removed_system(source: &str, subject: String, former: &Blueprint) -> Self {
        let mut stores = Vec::from_iter(former.postgres.iter().map(|it| format!("`postgres.{}`", it.name)));
        stores.extend(former.redis.iter().map(|it| format!("`redis.{}`", it.name)));
        let removal = format!(
            "everything in the namespace `{}` is no longer rendered",
            former.namespace
        );
        let rating = if stores.is_empty() {
            RiskRating::new(Risk::Outage, removal)
        } else {
            RiskRating::new(Risk::DataLoss, format!("{removal}, including {}", stores.join(", ")))
                .by("keep the environment, or save its data first")
        };
        Self::of_whole(source, subject, ChangeKind::Left, rating)
    }

    fn of_whole(source: &str, subject: String, what: ChangeKind, rating: RiskRating) -> Self {
        let change = Change {
            at: String::new(),
            what: what.clone(),
            before: None,
            after: None,
            owner: None,
            graded: rating,
        };
        Self::new(source, subject, SubjectKind::Other, what, vec![change])
    }
}

impl Comparison {
    /// Turns the unread parts of datastores into differences, because a gate must not pass what it has not seen.
    pub(crate) fn require_review_of_unread_data(&mut self) {
        // Both cases fail anyway, and an accepted difference would make them pass.
        if self.is_nothing() || self.is_elsewhere() {
            return;
        }
        for (subject, reason) in std::mem::take(&mut self.unread_data) {
            let why = format!("hagen could not read this, so the effect of an apply is unknown: {reason}");
            self.differences
                .push(Difference::needing_review(LIVE_SOURCE, subject, &why));
        }
    }
}
