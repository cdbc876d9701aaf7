//! Parts of a system that the user expects a comparison to cover, and that it does not cover.

use super::Comparison;
use crate::blueprint::Blueprint;
use crate::render::{Family, Selection};

impl Comparison {
    pub(super) fn add_gap(&mut self, subject: &str, reason: &str) {
        self.unknown.push(format!("not compared: {subject}: {reason}"));
        self.gaps += 1;
    }

    /// A gap that may hide a danger to data.
    pub(super) fn add_data_gap(&mut self, subject: &str, reason: &str) {
        self.add_gap(subject, reason);
        self.unread_data.push((subject.to_owned(), reason.to_owned()));
    }

    /// `--only kubernetes` reads like "all manifests", but those of a datastore belong to the family of its engine.
    pub(super) fn add_omitted_datastores(&mut self, blueprint: &Blueprint, selection: &Selection) {
        if !selection.only.contains(&Family::Kubernetes) {
            return;
        }

        let is_omitted = |family| !selection.only.contains(&family) && !selection.skip.contains(&family);
        for cluster in &blueprint.postgres {
            if cluster.is_self_hosted() && cluster.on_kubernetes() && is_omitted(Family::Patroni) {
                let subject = format!("the Kubernetes objects of postgres.{}", cluster.name);
                self.add_gap(&subject, "add `postgres` to `--only`");
            }
        }
        for redis in &blueprint.redis {
            if redis.on_kubernetes() && is_omitted(Family::Redis) {
                let subject = format!("the Kubernetes objects of redis.{}", redis.name);
                self.add_gap(&subject, "add `redis` to `--only`");
            }
        }
    }
}
