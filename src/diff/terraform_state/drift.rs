//! Finds protection that somebody has lowered outside the files.

use crate::diff::terraform::{BucketHistory, TerraformBasis, TerraformResource, compare_attributes};
use crate::diff::{Change, Risk, RiskRating};

/// The last parts of the attributes that switch a protection off. Other weaker values may come from a former blueprint.
const SWITCHES: &str = "deletion_protection deletion_policy force_destroy skip_final_snapshot delete_automated_backups \
    paused status is_enabled";

pub(super) fn is_loss(rating: &RiskRating) -> bool {
    rating.is_rated() && rating.risk == Risk::DataLoss
}

/// Unrated, so that the change which repairs it can be accepted.
pub(super) fn rate_lowered_protection() -> RiskRating {
    RiskRating::unrated("this protection has been lowered, and hagen cannot tell what was lost since")
}

pub(super) fn rate_lost_store() -> RiskRating {
    RiskRating::new(
        Risk::DataLoss,
        "this datastore seems to have existed before, and an apply would create an empty one",
    )
    .by("import it if it still exists, or else restore it")
}

/// Raises the changes to a state that only undo such drift. `former` is the resource in the last applied tree.
pub(super) fn mark_repairs(
    changes: &mut [Change],
    deployed: &TerraformResource,
    rendered: &TerraformResource,
    former: Option<&TerraformResource>,
) {
    let is_switch = |change: &Change| {
        SWITCHES
            .split(' ')
            .any(|name| change.at.rsplit('.').next() == Some(name))
            || change.at == "backup_retention_period" && change.before.as_ref().is_some_and(|days| days == 0)
    };
    let mut losses = compare_attributes(
        former.unwrap_or(rendered),
        deployed,
        TerraformBasis::Plan,
        &BucketHistory::default(),
    );
    losses.retain(|loss| loss.after.is_some() && is_loss(&loss.graded));
    for change in changes.iter_mut().filter(|change| change.graded.risk <= Risk::Reload) {
        if (former.is_some() || is_switch(change)) && losses.iter().any(|loss| loss.at == change.at) {
            change.graded = rate_lowered_protection();
        }
    }
}
