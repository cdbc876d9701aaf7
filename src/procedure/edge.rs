//! Requests to the public names, from where the recovery runs.

use super::call::{CommandCall, Expect, StepCheck};
use crate::assess::region::SILENCE;
use crate::blueprint::dns::Record;
use crate::blueprint::raw::HealthProtocol;

/// Asks for the health path of a record: by DNS, or at one load balancer.
pub(crate) fn health_request(record: &Record<'_>, balancer: Option<&str>) -> CommandCall {
    let check = &record.spec.health;
    let scheme = if check.protocol == HealthProtocol::Http {
        "http"
    } else {
        "https"
    };
    let port = check.port.map(|port| format!(":{port}")).unwrap_or_default();
    let url = format!("{scheme}://{}{port}{}", record.host, check.path());
    let call = CommandCall::curl(SILENCE, &["--output", "/dev/null", &url]);
    match balancer {
        Some(name) => call.with_args(&["--connect-to", &format!("::{name}:")]),
        None => call,
    }
}

/// A record's health path answers.
pub(crate) fn check_health(record: &Record<'_>, balancer: Option<&str>) -> StepCheck {
    let way = balancer.map_or_else(|| "by its public name".to_owned(), |name| format!("at {name}"));
    health_request(record, balancer)
        .into_check(Expect::Succeeds, format!("{} answers {way}", record.host))
        .check_once()
        .overrulable()
}
