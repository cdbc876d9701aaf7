//! The connections of a scheduled test restore under CloudNativePG: those of its job and of the restored copy.

use super::cloudnative::{API, alone};
use super::component::{Kind, Peer, Traffic};
use super::traffic::{flow, to_pushgateway, traffic};
use crate::blueprint::cloudnative::{PORT, verified};
use crate::blueprint::{Blueprint, Postgres};

/// The job commits once on the primary, creates the copy through the API, reads it and reports.
pub(crate) fn job_traffic(blueprint: &Blueprint, cluster: &Postgres) -> Traffic {
    let servers = [cluster.object(), verified(&cluster.name)].map(|object| Peer::Store(Kind::Member, object));
    let mut outbound = vec![flow(servers, &[PORT]), flow([Peer::Anywhere], &API)];
    outbound.extend(to_pushgateway(blueprint));
    traffic(Vec::new(), outbound)
}

/// The job is the only client of the copy.
pub(crate) fn copy_traffic(blueprint: &Blueprint, cluster: &Postgres) -> Traffic {
    let mut traffic = alone(blueprint, cluster);
    traffic.inbound.push(flow([Peer::Store(Kind::Job, cluster.object())], &[PORT]));
    traffic
}
