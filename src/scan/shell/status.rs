//! Tells whether a command line reports success although its main command failed.

use super::{AndOrOperator, PipelinePart, PipelinePartKind, parse_script};

/// Whether a line ends in `&`, or in a step that runs after a failure and succeeds: `|| true`, `; exit 0`, `| tee`.
pub(crate) fn hides_failure(line: &str) -> bool {
    let Some(list) = parse_script(line) else { return false };
    let Some((last, (joint, pipeline))) = list.last().and_then(|last| Some((last, last.pipelines.last()?))) else {
        return false;
    };
    let Some(end) = pipeline.parts.last() else { return false };
    let earlier = line.get(..end.start).unwrap_or_default();
    let follows_failure = match joint {
        _ if pipeline.parts.len() > 1 => !earlier.contains("pipefail"),
        Some(AndOrOperator::Or) => !earlier.contains("exit"),
        Some(AndOrOperator::And) => false,
        None => list.len() > 1 && !earlier.contains("set -e") && !earlier.contains("exit"),
    };
    last.background || follows_failure && always_succeeds(end)
}

fn always_succeeds(part: &PipelinePart) -> bool {
    let PipelinePartKind::Command { words, .. } = &part.kind else {
        return false;
    };
    let words: Vec<&str> = words.iter().filter_map(|word| word.text.rsplit('/').next()).collect();
    matches!(
        words[..],
        ["true" | ":" | "echo" | "logger" | "tee", ..] | ["exit", "0"]
    )
}
