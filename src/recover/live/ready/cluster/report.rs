//! The answer of `preflight` as text and JSON, and the part of it that `recover ready` shows.

use std::fmt::Write as _;

use serde_json::{Value, json};

use super::super::result::{ReadyResult, ReadyState, ReadyTopic};

const NOT_CHECKED: [&str; 9] = [
    "images",
    "buckets",
    "the values of Secrets",
    "free capacity",
    "storage drivers",
    "load balancers",
    "DNS",
    "hosts",
    "whether NetworkPolicies are enforced",
];

pub(crate) struct RegionResults {
    pub region: String,
    /// `None` if no kubeconfig selects a context.
    pub context: Option<String>,
    pub results: Vec<ReadyResult>,
}

pub(crate) struct PreflightReport<'a> {
    pub blueprint: &'a str,
    pub environment: Option<&'a str>,
    pub regions: Vec<RegionResults>,
    /// The values of `--accept-unknown`.
    pub accepted: &'a [String],
}

impl PreflightReport<'_> {
    fn results(&self) -> impl Iterator<Item = &ReadyResult> {
        self.regions.iter().flat_map(|region| &region.results)
    }

    /// Accepting an unreachable cluster would pass it without a single check.
    fn is_accepted(&self, result: &ReadyResult) -> bool {
        result.topic != ReadyTopic::Access && self.accepted.iter().any(|name| result.is_unknown_named(name))
    }

    pub(crate) fn unused_names(&self) -> impl Iterator<Item = &String> {
        let names = self.accepted.iter();
        names.filter(|name| !self.results().any(|result| result.is_unknown_named(name)))
    }

    fn worst_state(&self) -> ReadyState {
        let counted = self.results().filter(|result| !self.is_accepted(result));
        counted.map(|result| result.state).max().unwrap_or(ReadyState::Unknown)
    }

    pub(crate) fn is_ready(&self) -> bool {
        self.worst_state() == ReadyState::Ok
    }

    pub(crate) fn to_text(&self) -> String {
        let mut text = String::new();
        for region in &self.regions {
            let _ = match &region.context {
                Some(context) => writeln!(text, "Region {}, context {context}", region.region),
                None => writeln!(text, "Region {}, without a kubeconfig context", region.region),
            };
            for result in &region.results {
                self.write_result(&mut text, result);
            }
            text.push('\n');
        }

        let count = |state| self.results().filter(|result| result.state == state).count();
        let environment = self.environment.map(|name| format!(" ({name})")).unwrap_or_default();
        format!(
            "{text}Not checked: {}.\nThe rendered README.md lists all prerequisites.\n\
             {}{environment}: {}. Problems: {}, unknown: {}, ok: {}. Nothing was changed.",
            NOT_CHECKED.join(", "),
            self.blueprint,
            self.worst_state().verdict().replace('-', " ").to_uppercase(),
            count(ReadyState::Problem),
            count(ReadyState::Unknown),
            count(ReadyState::Ok),
        )
    }

    fn write_result(&self, text: &mut String, result: &ReadyResult) {
        let is_accepted = self.is_accepted(result);
        let label = result.state.label(is_accepted);
        let detail = result.detail.as_deref().unwrap_or_default();
        let _ = writeln!(text, "{label:8} {:8} {}: {detail}", result.topic.name(), result.subject);

        let fix = result.fix.as_deref().filter(|_| !is_accepted).unwrap_or_default();
        for (index, line) in fix.lines().enumerate() {
            let heading = if index == 0 { "fix:" } else { "" };
            let _ = writeln!(text, "{heading:>22} {line}");
        }
    }

    pub(crate) fn to_json(&self) -> Value {
        let mut regions = Vec::new();
        for region in &self.regions {
            let results = Vec::from_iter(region.results.iter().map(|it| it.to_json(self.is_accepted(it))));
            regions.push(json!({"region": region.region, "context": region.context, "results": results}));
        }
        json!({
            "schema": "hagen.dev/preflight/v1",
            "blueprint": self.blueprint,
            "environment": self.environment,
            "verdict": self.worst_state().verdict(),
            "regions": regions,
            "notChecked": NOT_CHECKED,
        })
    }
}

/// Rewords a result for `recover ready`, whose verdict it must not change: a failover does not need every prerequisite,
/// and the logins of scheduled checks may not read them all.
pub(crate) fn as_recovery_advice(region: &str, result: ReadyResult) -> Option<ReadyResult> {
    // `recover ready` has its own results for these two.
    if matches!(result.topic, ReadyTopic::Access | ReadyTopic::Version) {
        return None;
    }
    let subject = format!("{} in {region}", result.subject);
    match result.state {
        ReadyState::Problem => {
            let advice = format!("{}; `hagen preflight --region {region}` shows the fix", result.detail?);
            Some(result.topic.warn(subject, advice))
        }
        ReadyState::Unknown => Some(result.topic.note(format!("not checked: {subject}"), result.detail)),
        ReadyState::Ok | ReadyState::Note | ReadyState::Warning => None,
    }
}
