//! Finds trees that would undo a recovery: those of an earlier epoch, and those that lead a region to another writer.

use serde_json::Value;

use super::cloudnative::followed_region;
use crate::blueprint::Blueprint;
use crate::blueprint::names::EPOCH;
use crate::diff::{Change, ChangeKind, Risk, RiskRating, Step, path};

/// The settings that name the writer.
const WRITER_SETTINGS: [&str; 3] = [
    "spec.replica",
    "data[\"patroni.yml\"].bootstrap.dcs.standby_cluster",
    "data[\"pgbouncer.ini\"].databases",
];

/// Rates the changes of an object that would lose data.
pub(crate) fn rate_recovery_changes(blueprint: &Blueprint, rendered: &Value, live: &Value, changes: &mut Vec<Change>) {
    let annotation = |object: &Value| object["metadata"]["annotations"].get(EPOCH).cloned();
    let deployed: u32 = annotation(live)
        .and_then(|epoch| epoch.as_str()?.parse().ok())
        .unwrap_or(0);
    let epoch = blueprint.spec.metadata.epoch;
    // A later epoch explains another writer, and nothing else: anybody can raise it.
    if let Some(rating) = redirect_risk(blueprint, rendered, live, epoch > deployed) {
        let configures = |at: &str| {
            let mut rests = WRITER_SETTINGS.iter().filter_map(|setting| at.strip_prefix(setting));
            rests.any(|rest| rest.is_empty() || rest.starts_with(['.', '[']))
        };
        for change in changes.iter_mut().filter(|change| configures(&change.at)) {
            change.graded = rating.clone();
        }
    }
    if epoch < deployed {
        let why = format!(
            "the rendered output is older than the last recovery and would undo it: the cluster has epoch \
             {deployed}, and the output has epoch {epoch}"
        );
        let rating = RiskRating::new(Risk::DataLoss, why).by(
            "do not apply this output: run `hagen recover commit` on the plan of the last recovery, and render \
             again",
        );
        let at = path::format_path(&["metadata", "annotations", EPOCH].map(|key| Step::Key(key.to_owned())));
        // The server's refusal has the same cause, and its usual advice, to delete the object, would do harm.
        changes.retain(|change| change.at != at && !(change.at.is_empty() && change.graded.risk == Risk::Recreate));
        let before = annotation(live);
        let after = annotation(rendered);
        changes.push(Change {
            at,
            what: ChangeKind::Changed,
            before,
            after,
            owner: None,
            graded: rating,
        });
    }
}

/// The writer according to the configuration of CloudNativePG, Patroni or PgBouncer.
#[derive(PartialEq)]
enum WriterLocation {
    Here,
    At(String),
}

fn configured_writer(blueprint: &Blueprint, object: &Value) -> Option<WriterLocation> {
    if object["kind"] == "Cluster" {
        return Some(followed_region(object).map_or(WriterLocation::Here, |name| WriterLocation::At(name.to_owned())));
    }
    if let Some(text) = object["data"]["patroni.yml"].as_str() {
        let config: Value = serde_yaml::from_str(text).ok()?;
        let host = config["bootstrap"]["dcs"]["standby_cluster"]["host"].as_str();
        return Some(host.map_or(WriterLocation::Here, |host| WriterLocation::At(host.to_owned())));
    }
    let host = object["data"]["pgbouncer.ini"]
        .as_str()?
        .split_whitespace()
        .find_map(|word| word.strip_prefix("host="))?;
    let local = blueprint.postgres.iter().any(|cluster| cluster.object() == host);
    Some(if local {
        WriterLocation::Here
    } else {
        WriterLocation::At(host.to_owned())
    })
}

/// The risk of a configuration that leads to another writer than the deployed one does.
fn redirect_risk(blueprint: &Blueprint, rendered: &Value, live: &Value, recovers: bool) -> Option<RiskRating> {
    Some(
        match (
            configured_writer(blueprint, live)?,
            configured_writer(blueprint, rendered)?,
        ) {
            (old, new) if old == new => return None,
            (WriterLocation::Here, _) => RiskRating::demotion(),
            (_, WriterLocation::Here) if recovers => {
                RiskRating::new(Risk::Failover, "this region starts to take writes")
            }
            (_, WriterLocation::Here) => RiskRating::new(
                Risk::DataLoss,
                "this region stops following the primary region, so their data may diverge",
            )
            .by("do not apply this output: change the roles with `hagen recover`"),
            (WriterLocation::At(old), _) if old.split('.').any(|label| label == blueprint.primary().name) => {
                RiskRating::new(
                    Risk::Failover,
                    "this region reconnects to its primary at another address",
                )
                .by("check first that the new address leads to the same primary")
            }
            _ if recovers => RiskRating::new(Risk::Failover, "this region starts to follow another primary"),
            // A promotion with patronictl leaves no trace in any object, so a standby on paper may take writes.
            _ => RiskRating::new(
                Risk::DataLoss,
                "the rendered output points this region to another primary, although no recovery has run; if that \
                 primary is new, it is empty, and this region has the only copy of the data",
            )
            .by(
                "after the loss of a region, use `hagen recover plan --lost`; apply this output only if the same \
                 primary has a new address",
            ),
        },
    )
}
