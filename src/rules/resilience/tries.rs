//! Finds calls whose tries do not fit within their overall timeout.

use crate::blueprint::units::Duration;
use crate::blueprint::{Blueprint, Need, Service};
use crate::document::Path;
use crate::rules::prelude::*;

/// A call whose tries take longer than its overall timeout.
pub(super) struct TruncatedCall<'a> {
    service: &'a Service,
    need: &'a Need,
    timeout: Duration,
    each: Duration,
    tries: u64,
}

/// All such calls. A single try that is too long by itself is an error of the language (BP159).
pub(super) fn truncated_calls(blueprint: &Blueprint) -> impl Iterator<Item = TruncatedCall<'_>> {
    let calls = blueprint
        .services
        .iter()
        .flat_map(|service| service.needs.iter().map(move |need| (service, need)));
    calls.filter_map(|(service, need)| {
        let (timeout, each) = need.spec.timeout.zip(need.spec.per_try)?;
        let tries = 1 + u64::from(need.spec.retries.unwrap_or(0));
        let cut = TruncatedCall {
            service,
            need,
            timeout,
            each,
            tries,
        };
        (each <= timeout && cut.total_time() > timeout).then_some(cut)
    })
}

impl TruncatedCall<'_> {
    pub(crate) fn need(&self) -> &Need {
        self.need
    }

    fn total_time(&self) -> Duration {
        Duration::from_millis(self.each.millis().saturating_mul(self.tries))
    }

    fn path(&self) -> Path {
        path!["services", self.service.name, "needs", self.need.reference]
    }

    /// The finding of a rule, with what follows from it.
    pub(crate) fn finding(&self, rule: &Rule, title: String, consequence: &str) -> Diagnostic {
        let Self {
            timeout, each, tries, ..
        } = self;
        let fits = timeout.millis() / tries;
        // Whole seconds read better, where there are any.
        let fits = Duration::from_millis(if fits > 1000 { fits / 1000 * 1000 } else { fits.max(1) });
        rule.finding(Place::Value(self.path().key("perTry")), title)
            .label(format!("{tries} tries of {each:#} take {:#}", self.total_time()))
            .also(
                Place::Value(self.path().key("timeout")),
                format!("the call ends after {timeout:#}"),
            )
            .because(format!(
                "(1 + {}) × {each:#} = {:#} > {timeout:#}: {consequence}",
                tries - 1,
                self.total_time()
            ))
            .fix(format!(
                "set `perTry: {fits}` or less, or use fewer retries or a longer timeout"
            ))
    }

    pub(crate) fn description(&self) -> String {
        format!("`{}` calling `{}`", self.service.name, self.need.reference)
    }
}
