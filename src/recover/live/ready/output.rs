//! The answer of `recover ready`, as text, JSON and metrics.

use std::collections::BTreeSet;
use std::fmt::Write as _;

use serde_json::{Value, json};

use super::result::{ReadyResult, ReadyState, ReadyTopic};
use crate::procedure::Procedure;

pub(crate) struct Readiness<'a> {
    pub procedure: &'a Procedure,
    pub results: Vec<ReadyResult>,
    /// When the questions began, in seconds since 1970.
    pub asked_at: u64,
    /// The values of `--accept-unknown`.
    pub accepted: &'a [String],
}

impl Readiness<'_> {
    fn is_accepted(&self, result: &ReadyResult) -> bool {
        self.accepted.iter().any(|name| result.is_unknown_named(name))
    }

    pub(crate) fn unused_names(&self) -> impl Iterator<Item = &String> {
        self.accepted
            .iter()
            .filter(|name| !self.results.iter().any(|result| result.is_unknown_named(name)))
    }

    fn worst_state(&self) -> ReadyState {
        let counted = self.results.iter().filter(|result| !self.is_accepted(result));
        counted.map(|result| result.state).max().unwrap_or(ReadyState::Unknown)
    }

    pub(crate) fn is_ready(&self) -> bool {
        self.worst_state() == ReadyState::Ok
    }

    /// The worst comes last, beside the verdict.
    pub(crate) fn to_text(&self) -> String {
        let mut results: Vec<&ReadyResult> = self.results.iter().collect();
        let needs_attention = |state| !matches!(state, ReadyState::Note | ReadyState::Ok);
        results.sort_by_key(|result| (needs_attention(result.state), result.state, result.topic));
        let mut text = String::new();
        for result in &results {
            let word = result.state.label(self.is_accepted(result));
            let step = result.step.as_ref().map(|id| format!("{id}: ")).unwrap_or_default();
            let _ = writeln!(text, "{word:8} {:8} {step}{}", result.topic.name(), result.text());
        }
        let [problems, unknown, ok] = [ReadyState::Problem, ReadyState::Unknown, ReadyState::Ok]
            .map(|state| results.iter().filter(|result| result.state == state).count());
        if self.worst_state() == ReadyState::Unknown {
            text.push_str(
                "If you have checked an UNKNOWN result in another way, pass its topic to --accept-unknown.\n",
            );
        }
        let unknown = match results.iter().filter(|result| self.is_accepted(result)).count() {
            0 => unknown.to_string(),
            accepted => format!("{unknown} ({accepted} accepted)"),
        };
        format!(
            "{text}{}, plan \"{}\": {}. Problems: {problems}, unknown: {unknown}, ok: {ok}. Nothing was changed.\n",
            self.procedure.system,
            self.procedure.title(),
            self.worst_state().verdict().replace('-', " ").to_uppercase()
        )
    }

    pub(crate) fn to_json(&self) -> Value {
        let results = self
            .results
            .iter()
            .map(|result| result.to_json(self.is_accepted(result)));
        json!({
            "schema": "hagen.dev/ready/v1",
            "blueprint": self.procedure.system,
            "environment": self.procedure.environment,
            "lost": self.procedure.intent.lost,
            "to": self.procedure.intent.to,
            "askedAt": self.asked_at,
            "verdict": self.worst_state().verdict(),
            "results": results.collect::<Vec<_>>(),
        })
    }

    pub(crate) fn to_metrics(&self) -> String {
        let Procedure {
            system,
            environment,
            intent,
            ..
        } = self.procedure;
        let [environment, lost, to] = [environment, &intent.lost, &intent.to].map(|it| it.as_deref().unwrap_or(""));
        let plan = format!("blueprint={system:?},environment={environment:?},lost={lost:?},to={to:?}");
        let mut text = String::new();
        let mut add_gauge = |name: &str, help: &str, series: Vec<(String, u64)>| {
            let _ = writeln!(text, "# HELP {name} {help}\n# TYPE {name} gauge");
            for (labels, value) in series {
                let _ = writeln!(text, "{name}{{{plan}{labels}}} {value}");
            }
        };
        let single = |value: u64| vec![(String::new(), value)];
        add_gauge(
            "hagen_recover_ready",
            "1 if every check passed or is an accepted unknown.",
            single(self.is_ready().into()),
        );
        let topics: BTreeSet<ReadyTopic> = self.results.iter().map(|result| result.topic).collect();
        let counts = topics.into_iter().flat_map(|topic| {
            [ReadyState::Ok, ReadyState::Unknown, ReadyState::Problem].map(|state| {
                let count = self
                    .results
                    .iter()
                    .filter(|it| it.topic == topic && it.state == state)
                    .count();
                (
                    format!(",topic={:?},state={:?}", topic.name(), state.name()),
                    count as u64,
                )
            })
        });
        add_gauge(
            "hagen_recover_ready_results",
            "The results by topic and state.",
            counts.collect(),
        );
        add_gauge(
            "hagen_recover_ready_last_run_timestamp_seconds",
            "When hagen ran the checks.",
            single(self.asked_at),
        );
        text
    }
}
