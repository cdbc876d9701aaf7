//! Bridges the differences between hagen's PromQL parser and that of Prometheus, and recognises other languages.

use std::sync::LazyLock;

use regex_lite::Regex;

use super::Expression;
use super::parser::{exceeds_limits, validate};
use crate::scan::placeholders::{has_template_marker, is_variable_name};

/// Functions and aggregations that only some releases of Prometheus have, or that need a feature flag.
const OPTIONAL_FUNCTIONS: &str = "double_exponential_smoothing end first_over_time histogram_quantiles holt_winters \
    info integral limit_ratio limitk mad_over_time max_of min_of range sort_by_label sort_by_label_desc start \
    start_timestamp step ts_of_first_over_time ts_of_last_over_time ts_of_max_over_time ts_of_min_over_time";

/// The reason why Prometheus 3.5 rejects an expression.
pub(crate) enum Rejection {
    /// No release accepts it.
    Invalid(String),
    /// Another release or a feature flag may allow this word or syntax.
    Optional(String),
}

/// Judges an expression, given its parsed form if it has one. Templates, LogQL and oversized texts are not judged.
pub(crate) fn find_rejection(text: &str, parsed: Option<&Expression>) -> Option<Rejection> {
    let Some(parsed) = parsed else {
        if is_templated(text) || is_logql(text) || exceeds_limits(text) {
            return None;
        }
        let reason = validate(&normalize_syntax(text)).err()?;
        return find_extension(text).or(Some(Rejection::Invalid(reason)));
    };
    let mut patterns = parsed
        .series()
        .flat_map(|series| &series.matchers)
        .filter(|own| own.operator.ends_with('~'));
    if let Some(matcher) = patterns.find(|matcher| !is_go_pattern(&matcher.value)) {
        return Some(Rejection::Invalid(format!(
            "the regular expression for `{}` is not valid in Go",
            matcher.label
        )));
    }
    let takes_number = |part: &Expression| match part {
        Expression::Call("exp" | "ln" | "log2" | "log10", inside) => matches!(inside[..], [Expression::Number(_)]),
        _ => false,
    };
    if parsed.walk().any(takes_number) {
        return Some(Rejection::Invalid(
            "logarithms and `exp` take a vector, not a number".to_owned(),
        ));
    }
    let optional = parsed.walk().find_map(|part| match part {
        Expression::Call(name, _) | Expression::Aggregation(name, ..) => {
            OPTIONAL_FUNCTIONS.split(' ').find(|known| known == name)
        }
        _ => None,
    });
    // The search for extensions is slow, and the parser accepts only these two.
    let may_extend = text.contains("fill") || text.contains("\" or ") || text.contains("' or ");
    optional
        .map(|name| Rejection::Optional(format!("`{name}`")))
        .or_else(|| may_extend.then(|| find_extension(text))?)
}

/// Finds syntax of other releases or of MetricsQL.
fn find_extension(text: &str) -> Option<Rejection> {
    static OPTIONAL: LazyLock<Option<Regex>> = LazyLock::new(|| {
        let words = r"\b(?:holt_winters|fill(?:_left|_right)?|offset) ?\(|\s(?:smoothed|anchored)\b";
        let metricsql = r"\b(?:histogram_share|label_(?:set|del|keep|copy)|(?:range|rollup|running|share)_\w+) ?\(";
        Regex::new(&format!(r"{words}|{metricsql}|\[[\w( ]*\w\)? ?[-+*/(][^\]]*\]")).ok()
    });
    let code = strip_literals(text);
    if code.contains("\" or ") {
        return Some(Rejection::Invalid("`or` cannot join label matchers".to_owned()));
    }
    let found = OPTIONAL.as_ref()?.find(&code).filter(|_| is_balanced(text))?;
    Some(Rejection::Optional(format!(
        "`{}`",
        found.as_str().trim_end_matches('(').trim()
    )))
}

/// Whether Go accepts a regular expression that Rust accepts inside a group.
fn is_go_pattern(pattern: &str) -> bool {
    const MAX_REPEAT: u32 = 1000;
    let mut chars = pattern.chars();
    let mut depth = 0;
    let mut is_in_class = false;
    let mut was_repeat = false;
    while let Some(c) = chars.next() {
        let rest = chars.as_str();
        let follows_repeat = std::mem::take(&mut was_repeat);
        match c {
            '\\' => match chars.next() {
                Some('u' | 'U') => return false,
                Some('x') => _ = chars.next(),
                _ => {}
            },
            '[' if is_in_class && rest.starts_with(':') => _ = chars.find(|c| *c == ']'),
            '[' | ']' => is_in_class = c == '[',
            _ if is_in_class => {}
            '(' if rest.starts_with("?x") || rest.starts_with("?u") => return false,
            '(' => depth += 1,
            ')' if depth == 0 => return false,
            ')' => depth -= 1,
            '*' | '+' if follows_repeat => return false,
            '*' | '+' | '?' => was_repeat = true,
            '{' => {
                let counts = rest.split_once('}').map_or("", |(counts, _)| counts);
                if counts
                    .split(',')
                    .any(|count| count.parse().is_ok_and(|count: u32| count > MAX_REPEAT))
                {
                    return false;
                }
            }
            _ => {}
        }
    }
    true
}

/// Whether the text is expanded before Prometheus reads it. Only Grafana expands variables such as `$__interval`.
pub(crate) fn is_templated(text: &str) -> bool {
    text.contains("{{")
        || text.contains("${")
        || text == "..."
        || is_variable_name(text.trim())
        || has_template_marker(&strip_literals(text).replace("$__", ""))
}

/// Whether an expression closes all that it opens, as every dialect demands.
pub(crate) fn is_balanced(text: &str) -> bool {
    let code = strip_literals(text);
    let pairs = [('(', ')'), ('[', ']'), ('{', '}')];
    !code.trim().is_empty()
        && pairs
            .iter()
            .all(|(open, close)| code.matches(*open).count() == code.matches(*close).count())
}

/// An expression without its comments, and with each string replaced. `#{name}` is a placeholder and stays.
fn replace_strings(text: &str, replace: impl Fn(&str) -> String) -> String {
    static PART: LazyLock<Option<Regex>> =
        LazyLock::new(|| Regex::new(r#""(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|`[^`]*`|#\{|#.*"#).ok());
    let Some(part) = &*PART else { return text.to_owned() };
    let replaced = part.replace_all(text, |found: &regex_lite::Captures<'_>| match &found[0] {
        "#{" => "#{".to_owned(),
        comment if comment.starts_with('#') => String::new(),
        string => replace(string),
    });
    replaced.into_owned()
}

/// An expression with empty strings and no comments.
fn strip_literals(text: &str) -> String {
    replace_strings(text, |_| "\"\"".to_owned())
}

/// Rewrites syntax that Prometheus accepts but the parser rejects: raw strings, Go regular expressions, `1_000`, an
/// offset of zero, and a colon in a label name.
fn normalize_syntax(text: &str) -> String {
    // Quoted text, a bracket in a class, a dash behind a class, and a long run of `\w`, which is all of Unicode in
    // Rust.
    static OF_GO: LazyLock<Option<Regex>> =
        LazyLock::new(|| Regex::new(r"\\Q|\[[^\]]*(?:\[|\\[wds]-)[^\]]*\]|\\w\{(?:\d+,)?\d\d+,?\}").ok());
    static DROPPED: LazyLock<Option<Regex>> =
        LazyLock::new(|| Regex::new(r"\b(\d+)(?:_\d+)+\b|\soffset 0[smhdwy]?\b|([(,] ?[A-Za-z_]\w*):[\w:]+").ok());
    let text = replace_strings(text, |string| match string.strip_prefix('`') {
        _ if OF_GO.as_ref().is_some_and(|of_go| of_go.is_match(string)) => "\"x\"".to_owned(),
        Some(raw) => format!(
            "\"{}\"",
            raw.trim_end_matches('`')
                .replace('\\', "\\\\")
                .replace(['"', '\n'], "x")
        ),
        None => string.to_owned(),
    });
    DROPPED.as_ref().map_or_else(
        || text.clone(),
        |dropped| dropped.replace_all(&text, "$1$2").into_owned(),
    )
}

/// Whether a text is LogQL, which Loki reads from files of the same form: a selector with a filter or a parser of lines
/// behind it.
pub(crate) fn is_logql(text: &str) -> bool {
    strip_literals(text)
        .split('}')
        .skip(1)
        .map(str::trim_start)
        .any(|behind| {
            let filter = ["!=", "!~", "!>"]
                .iter()
                .find_map(|operator| behind.strip_prefix(operator))
                .map(str::trim_start);
            // A filter may also follow the range. `a || b` is a slip in PromQL.
            let rest = behind
                .strip_prefix('[')
                .and_then(|range| range.split_once(']'))
                .map_or(behind, |(_, rest)| rest.trim_start());
            rest.starts_with('|') && !rest.starts_with("||") || filter.is_some_and(|behind| behind.starts_with('"'))
        })
}
