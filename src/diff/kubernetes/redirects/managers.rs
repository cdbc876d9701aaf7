//! Rates a PostgreSQL that keeps its name under another manager. The addresses of its clients may stay the same, so
//! only the kind of the object that runs its instances shows the move.

use serde_json::Value;

use super::directory::{starts_with_data, store_of_instances};
use crate::blueprint::names::MIGRATE_FROM;
use crate::diff::{RatingBasis, Risk, RiskRating};
use crate::kubernetes::tree::ObjectTree;

/// Rates an object that does not exist among `old`.
pub(in crate::diff::kubernetes) fn rate_other_manager(object: &Value, old: &[&Value]) -> Option<RiskRating> {
    let store = store_of_instances(object)?;
    let is_predecessor = |other: &&Value| {
        other["kind"] != object["kind"]
            && other.at("metadata.namespace") == object.at("metadata.namespace")
            && store_of_instances(other) == Some(store)
    };
    let awaits_migration = object["metadata"]["annotations"][MIGRATE_FROM].is_set();
    if starts_with_data(object) || awaits_migration || !old.iter().any(is_predecessor) {
        return None;
    }

    let rating = if object["kind"] == "Cluster" {
        RiskRating::new(
            Risk::DataLoss,
            "the clients move to a new, empty database, because CloudNativePG does not take over Patroni's data",
        )
        .by("keep `manager`; to migrate, add a cluster of another name that `follows` this one, and run its move.sh")
    } else {
        RiskRating::new(
            Risk::DataLoss,
            "the clients move to a new, empty database, because Patroni does not take over CloudNativePG's data",
        )
        .by("keep `manager`; to migrate, add a cluster of another name, stop the writers, and copy the data into it")
    };
    Some(RiskRating {
        basis: RatingBasis::RootCause,
        ..rating
    })
}
