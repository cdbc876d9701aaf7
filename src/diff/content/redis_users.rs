//! Rates a change of the services' rights in Redis. The users file is secret, so the scripts that state its rules stand
//! in for it.

use std::collections::BTreeSet;

use super::settings::text_change;
use crate::diff::{Change, RatingAdvice, Remedy, Risk, RiskRating};

/// The variable of these scripts that has the ACL rules of the users `app` and `default`.
const RULES_VARIABLE: &str = "app_rules";

fn stated_rules(script: &str) -> Option<&str> {
    let mut lines = script.lines();
    lines.find_map(|line| {
        line.strip_prefix(RULES_VARIABLE)?
            .strip_prefix("='")?
            .strip_suffix('\'')
    })
}

/// The scripts of 0.5.0 and earlier lack the variable. Their rules allowed less, and disabled the user `default`.
pub(super) fn compare_rules(before: &str, after: &str) -> Option<Change> {
    let new = stated_rules(after)?;
    let old = stated_rules(before).unwrap_or_default();
    if old == new {
        return None;
    }

    let kept: BTreeSet<&str> = new.split_whitespace().collect();
    let rating = if old.is_empty() {
        RiskRating::new(
            Risk::Reload,
            "a running Redis accepts a password without a user name only after it has loaded a new users file",
        )
    } else if old.split_whitespace().all(|rule| is_kept(rule, &kept)) {
        RiskRating::new(
            Risk::Reload,
            "the services get more commands once Redis has loaded a new users file",
        )
    } else {
        RiskRating::new(
            Risk::Outage,
            "a service that still uses a removed command gets the error NOPERM",
        )
    };
    let advice = RatingAdvice::new(Remedy::LoadRedisUsers, "update the users file of Redis, and load it");
    Some(text_change(RULES_VARIABLE, old, new, rating.by(advice)))
}

/// `+config` includes `+config|get`.
fn is_kept(rule: &str, kept: &BTreeSet<&str>) -> bool {
    kept.contains(rule) || rule.split_once('|').is_some_and(|(command, _)| kept.contains(command))
}
