//! The labels of the pods of a test restore under CloudNativePG.

use super::common::{self, ObjectIdentity, ObjectLabels};
use crate::blueprint::cloudnative::CLUSTER_LABEL;
use crate::blueprint::{Blueprint, Postgres};
use crate::plan::Kind;

/// The component and name in the labels of the job.
pub(crate) const JOB: (&str, &str) = (common::BACKUP.0, "test-restore");

/// The labels of a peer's pods, if the peer is the job or the copy of a test restore.
pub(super) fn peer_selector(blueprint: &Blueprint, kind: Kind, object: &str) -> Option<ObjectLabels> {
    blueprint.cnpg_clusters().find_map(|cluster| match kind {
        Kind::Job if object == cluster.object() => Some(job_selector(blueprint, cluster)),
        Kind::Member if object == cluster.verified_object() => Some(copy_selector(cluster)),
        _ => None,
    })
}

pub(crate) fn job_selector(blueprint: &Blueprint, cluster: &Postgres) -> ObjectLabels {
    common::pod_selector(blueprint, ObjectIdentity::store(JOB.0, JOB.1, &cluster.object()))
}

pub(crate) fn copy_selector(cluster: &Postgres) -> ObjectLabels {
    ObjectLabels::from([(CLUSTER_LABEL.to_owned(), cluster.verified_object())])
}
