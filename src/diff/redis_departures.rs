//! Rates the objects and files of a node that leaves a Redis which itself stays.
//!
//! Such a node is drained before it is removed, so the usual rating and advice for a leftover would both be wrong.

use serde_json::Value;

use super::{ChangeKind, Difference, RatingAdvice, Risk, RiskRating};
use crate::blueprint::{Blueprint, Redis, names};

pub(super) fn rate_departures(blueprint: &Blueprint, differences: &mut [Difference]) {
    for difference in differences.iter_mut().filter(|it| it.what == ChangeKind::Left) {
        let mut self_hosted = blueprint.redis.iter().filter(|redis| redis.is_self_hosted());
        let rating = self_hosted.find_map(|redis| departure_rating(blueprint, redis, difference));
        if let Some(rating) = rating
            && let Some(change) = difference.changes.first_mut()
        {
            change.graded = rating;
        }
    }
}

fn departure_rating(blueprint: &Blueprint, redis: &Redis, difference: &Difference) -> Option<RiskRating> {
    let region = blueprint.region(difference.region.as_deref()?)?;
    // Nothing drains the nodes that a standalone server replaces.
    if !redis.in_region(region) || redis.spec.is_standalone() {
        return None;
    }
    let directory = format!("{}/redis/{}/", region.name, redis.name);

    if redis.on_kubernetes() {
        let object = difference.changes.first()?.before.as_ref()?;
        let advice = RatingAdvice::run(&format!("{directory}roll.sh"))
            .after("do not delete it, and do not use `kubectl apply --prune`; after the apply,");
        return Some(object_rating(blueprint, redis, object)?.by(advice));
    }

    let (host, _) = difference.artifact.strip_prefix(&directory)?.split_once('/')?;
    let is_node = blueprint
        .redis_nodes(redis, region)
        .iter()
        .any(|node| node.name == host);
    let script = format!("{directory}reshard.sh");
    let advice = RatingAdvice::script(&script, format!("keep it running until {script} tells you to stop it"));
    (!is_node).then(|| departing_node().by(advice))
}

fn object_rating(blueprint: &Blueprint, redis: &Redis, object: &Value) -> Option<RiskRating> {
    let metadata = &object["metadata"];
    let labels = &metadata["labels"];
    if metadata["namespace"] != blueprint.namespace || labels["app.kubernetes.io/instance"] != names::redis(&redis.name)
    {
        return None;
    }

    // Only the objects of a node have a shard.
    let shard = labels[names::SHARD]
        .as_str()
        .and_then(|shard| shard.parse::<u32>().ok());
    match (object["kind"].as_str()?, shard) {
        ("StatefulSet", Some(shard)) if shard < redis.spec.shards() && redis.spec.replicas_per_shard() == 0 => {
            Some(RiskRating::new(Risk::DataLoss, "the shard loses its last replica"))
        }
        ("StatefulSet", Some(_)) => Some(departing_node()),
        ("ConfigMap", Some(_)) | ("PodDisruptionBudget", _) => Some(RiskRating::new(
            Risk::Reload,
            "a departing node uses this object until it has left",
        )),
        _ => None,
    }
}

pub(super) fn departing_node() -> RiskRating {
    RiskRating::new(
        Risk::Failover,
        "a node is removed, and it may be a primary or part of a quorum",
    )
}
