//! Converts errors of the Rego engine into findings located in the policy.

use crate::diagnostics::{Diagnostic, Place};
use crate::document::{Source, Span};

/// A policy that cannot be read.
pub(crate) const INVALID_POLICY: &str = "BP175";
/// A policy that calls a function that is refused.
pub(crate) const FORBIDDEN_CALL: &str = "BP176";
/// A policy that was given up, or whose result cannot be reported.
pub(crate) const FAILED: &str = "BP177";

/// An error of the engine: its message, and where it points if it does.
pub(crate) struct RegoEngineError {
    /// The message alone.
    pub text: String,
    /// File, line and column, from 1.
    at: Option<(String, usize, usize)>,
    pub timed_out: bool,
}

/// Parses the engine's format: `--> FILE:LINE:COLUMN`, an excerpt, `error: MESSAGE`.
pub(crate) fn parse_error(error: &anyhow::Error) -> RegoEngineError {
    let whole = error.to_string();
    let at = whole.lines().find_map(|line| {
        let mut parts = line.trim().strip_prefix("--> ")?.rsplitn(3, ':');
        let column = parts.next()?.parse().ok()?;
        let line = parts.next()?.parse().ok()?;
        Some((parts.next()?.to_owned(), line, column))
    });
    let message_of = |line: &str| line.strip_prefix("error: ").map(str::to_owned);
    let text = whole
        .lines()
        .rev()
        .find_map(message_of)
        .unwrap_or_else(|| whole.trim().to_owned());
    // An error that passes through a function of the policy loses its type and keeps only its text.
    let timed_out = matches!(
        error.downcast_ref(),
        Some(regorus::LimitError::TimeLimitExceeded { .. })
    ) || text.starts_with("execution exceeded time limit (");
    RegoEngineError { text, at, timed_out }
}

impl RegoEngineError {
    /// The error's location, or `otherwise` if it has none.
    pub(crate) fn place_or(&self, sources: &[Source], otherwise: Span) -> Place {
        Place::Span(self.find_span(sources).unwrap_or(otherwise))
    }

    /// The line that it is about; 0 for none.
    pub(crate) fn line(&self) -> usize {
        self.at.as_ref().map_or(0, |(_, line, _)| *line)
    }

    fn find_span(&self, sources: &[Source]) -> Option<Span> {
        let (file, line, column) = self.at.as_ref()?;
        let index = sources.iter().position(|source| source.name == *file)?;
        let text = &sources.get(index)?.text;
        let mut start = 0;
        for (at, here) in text.split('\n').enumerate() {
            if at + 1 == *line {
                let within = here
                    .char_indices()
                    .nth(column.saturating_sub(1))
                    .map_or(here.len(), |(at, _)| at);
                let rest = here.get(within..).unwrap_or_default();
                let word = rest
                    .bytes()
                    .take_while(|byte| byte.is_ascii_alphanumeric() || *byte == b'_')
                    .count()
                    .max(1);
                return Some(new_span(index, start + within, (start + within + word).min(text.len())));
            }
            start += here.len() + 1;
        }
        Some(new_span(index, text.len(), text.len()))
    }
}

/// A span of bytes in a file.
pub(crate) fn new_span(file: usize, start: usize, end: usize) -> Span {
    let small = |number: usize| u32::try_from(number).unwrap_or(u32::MAX);
    Span {
        file: small(file),
        start: small(start),
        end: small(end),
    }
}

/// The file cannot be read as Rego.
pub(crate) fn invalid_policy(error: &RegoEngineError, place: Place, version: &str) -> Diagnostic {
    Diagnostic::error(
        INVALID_POLICY,
        place,
        format!("this is not a valid policy: {}", error.text),
    )
    .because(format!("it was read as {version}"))
    .fix("run `opa check` or `conftest verify` for more detail; docs/policies.md lists how hagen differs")
}

/// A rule could not be evaluated.
pub(crate) fn evaluation_failed(error: &RegoEngineError, place: Place, subject: &str) -> Diagnostic {
    if error.timed_out {
        let limit = super::limits::ONE.as_secs();
        return Diagnostic::error(
            FAILED,
            place,
            format!("{subject} runs longer than {limit} s on one input"),
        )
        .because("a policy that does not terminate would block the check forever")
        .fix(
            "look for a function that calls itself, or assign the common part of nested comprehensions to a \
             variable",
        );
    }
    let unknown = error.text.strip_prefix("could not find function ");
    let title = match unknown {
        Some(name) => format!("the function `{name}` does not exist here"),
        None => format!("{subject} cannot be evaluated: {}", error.text),
    };
    let fix = match unknown {
        Some(_) => "docs/policies.md lists the OPA functions that hagen omits",
        None => "fix the policy; `hagen policy test` runs its tests",
    };
    Diagnostic::error(FAILED, place, title).fix(fix)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_time_limit_is_recognised_without_its_type() {
        let limit = crate::policies::limits::ONE;
        let error = regorus::LimitError::TimeLimitExceeded { elapsed: limit, limit };
        assert!(parse_error(&anyhow::anyhow!("{error}")).timed_out);
        assert!(!parse_error(&anyhow::anyhow!("--> a.rego:1:1\n1 | # {error}\nerror: expecting EOF")).timed_out);
    }

    #[test]
    fn engine_errors_are_parsed() {
        let error = parse_error(&anyhow::anyhow!(
            "\n--> C:/a.rego:2:3\n  |\n2 | x é y\n  |   ^\nerror: expecting :: here"
        ));
        assert_eq!(error.text, "expecting :: here");
        let sources = [Source::new("C:/a.rego", "one\nx é y\n")];
        assert_eq!(
            error.find_span(&sources),
            Some(Span {
                file: 0,
                start: 6,
                end: 7
            })
        );
        let error = parse_error(&anyhow::anyhow!("something else"));
        assert!(error.text == "something else" && error.find_span(&sources).is_none());
        let error = parse_error(&anyhow::anyhow!("--> C:/a.rego:99:99\nerror: x"));
        assert_eq!(
            error.find_span(&sources),
            Some(Span {
                file: 0,
                start: 11,
                end: 11
            })
        );
    }
}
