//! A call's overall timeout is too short for its retries.
//!
//! # What it finds
//! An entry in `needs` for a datastore or external service has `timeout` < (1 + `retries`) × `perTry`. `timeout` is the
//! limit for all tries together. The rule applies only if all three fields are set. RT004 covers calls to other services.
//!
//! # Why it matters
//! The timeout cuts off the last retries. The client gets a timeout error although shorter tries would have left time for a
//! response, and the last try only adds load.
//!
//! # Example
//! ```yaml
//! services:
//!   api:
//!     needs:
//!       external.mail: {timeout: 10s, perTry: 4s, retries: 3}   # 4 × 4 s = 16 s
//! ```
//!
//! # Fix
//! Shorten `perTry` or lower `retries`. Or raise `timeout`, if the client waits that long.
//!
//! # Source
//! R-RT-07, X-IS-2, X-IS-4.

use super::tries::truncated_calls;
use crate::blueprint::NeedTarget;
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "RT007",
    name: "guard-ends-before-the-tries",
    group: Group::Resilience,
    level: Level::Error,
    security: false,
    fields: &[
        "services.*.needs.*.perTry",
        "services.*.needs.*.timeout",
        "services.*.needs.*.retries",
    ],
    check: Check::Blueprint(find_timeouts_too_short_for_retries),
};

fn find_timeouts_too_short_for_retries(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    for cut in truncated_calls(blueprint).filter(|cut| cut.need().target != NeedTarget::Service) {
        let title = format!("the timeout for {} is too short for its retries", cut.description());
        findings.push(cut.finding(&RULE, title, "the timeout must cover all tries (R-RT-07, X-IS-2)"));
    }
}
