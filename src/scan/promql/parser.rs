//! Wraps the PromQL parser with size limits, because a huge expression would crash the process.

#[cfg(feature = "promql")]
use std::borrow::Cow;
use std::cell::RefCell;
use std::collections::HashSet;
#[cfg(feature = "promql")]
use std::time::Duration;

#[cfg(feature = "promql")]
use promql_parser::label::{MatchOp, Matchers};
#[cfg(feature = "promql")]
use promql_parser::parser::{self, Expr, LabelModifier, Offset, VectorSelector, token::TokenType};

use super::Expression;
#[cfg(feature = "promql")]
use super::{Kept, Matcher, Series, VectorMatching};

/// The longest expression that is given to the parser.
const MAX_LENGTH: usize = 64 << 10;
/// The parser itself overflows a 2 MiB stack at about 3000 nested brackets.
const MAX_DEPTH: usize = 200;
/// Parsing time is quadratic in the number of operators, because each takes all earlier ones as its left side.
const MAX_OPERATORS: usize = 2000;

/// Parses an expression.
#[cfg(feature = "promql")]
pub(crate) fn read(text: &str) -> Result<Expression, String> {
    check_limits(text)?;
    // The parser compiles every regular expression, which is slow for a list of fifty services. Such lists share a few
    // shapes.
    let (short, patterns) = without_long_patterns(text);
    if !patterns.is_empty()
        && validate(text).is_ok()
        && let Ok(read) = parser::parse(&short)
    {
        return Ok(convert_expression(&read, &patterns, Duration::ZERO));
    }
    parser::parse(text).map(|read| convert_expression(&read, &[], Duration::ZERO))
}

/// The prefix of the numbered placeholders for long patterns.
#[cfg(feature = "promql")]
const STAND_IN: &str = "hagenLongPattern";

/// The expression with stand-ins for the long patterns behind `=~`, and those patterns.
#[cfg(feature = "promql")]
fn without_long_patterns(text: &str) -> (String, Vec<&str>) {
    const LONG: usize = 100;
    if !has_plain_literals(text) || text.contains(STAND_IN) {
        return (String::new(), Vec::new());
    }
    let mut parts = Vec::<Cow<'_, str>>::new();
    let mut patterns = Vec::new();
    for (at, part) in text.split('"').enumerate() {
        if at % 2 == 1 && part.len() > LONG && parts.last().is_some_and(|before| before.ends_with("=~")) {
            parts.push(format!("{STAND_IN}{}", patterns.len()).into());
            patterns.push(part);
        } else {
            parts.push(part.into());
        }
    }
    (parts.join("\""), patterns)
}

/// Reads an expression; without the parser none is read.
#[cfg(not(feature = "promql"))]
pub(crate) fn read(_: &str) -> Result<Expression, String> {
    Err("this build of hagen has no PromQL parser".to_owned())
}

/// Checks that a text is valid PromQL. Without the parser, checks only emptiness and size.
pub(crate) fn validate(text: &str) -> Result<(), String> {
    if text.trim().is_empty() {
        return Err("nothing stands there".to_owned());
    }
    let shape = expression_shape(text);
    if KNOWN.with_borrow(|known| known.contains(&shape)) {
        return Ok(());
    }
    check_limits(text)?;
    #[cfg(feature = "promql")]
    if parser::parse(&with_short_lists(text)).is_err() {
        // The message must quote the user's own pattern.
        parser::parse(text)?;
    }
    KNOWN.with_borrow_mut(|known| {
        // Rules of a thousand services have a few dozen shapes; whatever has more is read each time.
        if known.len() < MAX_CACHED_SHAPES {
            known.insert(shape);
        }
    });
    Ok(())
}

/// The expression without the inner names of its lists: `pod=~"(a|b|c|d)-.+"` becomes `pod=~"(a|d)-.+"`.
///
/// The parser compiles every regular expression, which is slow for a list of fifty services. A plain name between two
/// bars is always valid and never matches the empty string, so leaving it out does not change the parser's verdict.
#[cfg(feature = "promql")]
fn with_short_lists(text: &str) -> Cow<'_, str> {
    if !has_plain_literals(text) {
        return text.into();
    }

    let mut parts = Vec::<Cow<'_, str>>::new();
    for (at, part) in text.split('"').enumerate() {
        let is_literal = at % 2 == 1;
        parts.push(if is_literal { shorten_list(part) } else { part.into() });
    }
    parts.join("\"").into()
}

/// Leaves out the plain names between the first and the last bar of a pattern.
#[cfg(feature = "promql")]
fn shorten_list(pattern: &str) -> Cow<'_, str> {
    let Some((list, last)) = pattern.rsplit_once('|') else {
        return pattern.into();
    };
    // In a character class, a bar is an ordinary character, and `z-a` is an invalid range.
    if list.contains('[') {
        return pattern.into();
    }

    let is_name = |text: &str| !text.is_empty() && text.chars().all(is_name_character);
    let mut alternatives = list.split('|');
    let first = alternatives.next();
    let others = alternatives.filter(|alternative| !is_name(alternative));
    Vec::from_iter(first.into_iter().chain(others).chain([last]))
        .join("|")
        .into()
}

/// Whether every second part between double quotes is a string literal. Escapes, other quotes and comments break that.
#[cfg(feature = "promql")]
fn has_plain_literals(text: &str) -> bool {
    !text.contains(['\\', '\'', '`', '#'])
}

const fn is_name_character(character: char) -> bool {
    character.is_ascii_alphanumeric() || character == '-' || character == '_'
}

/// Whether an expression is larger than what the parser is given: whether it is PromQL is then unknown.
pub(crate) fn exceeds_limits(text: &str) -> bool {
    check_limits(text).is_err()
}

fn check_limits(text: &str) -> Result<(), String> {
    if text.len() > MAX_LENGTH {
        return Err(format!("it is longer than {MAX_LENGTH} bytes"));
    }
    let words = text.split(|c: char| !c.is_ascii_alphanumeric() && c != '_');
    let mut operators = words
        .filter(|word| ["and", "or", "unless", "atan2"].contains(word))
        .count();
    let mut depth = 0usize;
    let mut deepest = 0usize;
    let mut bytes = text.bytes();
    while let Some(byte) = bytes.next() {
        match byte {
            b'#' => while bytes.next().is_some_and(|byte| byte != b'\n') {},
            b'"' | b'\'' | b'`' => {
                while let Some(next) = bytes.next().filter(|next| *next != byte) {
                    if next == b'\\' && byte != b'`' {
                        bytes.next();
                    }
                }
            }
            b'(' | b'[' | b'{' => depth += 1,
            b')' | b']' | b'}' => depth = depth.saturating_sub(1),
            b'+' | b'-' | b'*' | b'/' | b'%' | b'^' | b'<' | b'>' | b'=' => operators += 1,
            _ => {}
        }
        deepest = deepest.max(depth);
    }
    if deepest > MAX_DEPTH {
        return Err(format!("brackets are nested more than {MAX_DEPTH} levels deep"));
    }
    if operators > MAX_OPERATORS {
        return Err(format!("it has more than {MAX_OPERATORS} operators"));
    }
    Ok(())
}

#[cfg(feature = "promql")]
fn add_offset(shift: Duration, offset: Option<&Offset>) -> Duration {
    match offset {
        Some(Offset::Pos(offset)) => shift.saturating_add(*offset),
        Some(Offset::Neg(_)) | None => shift,
    }
}

/// Drops `@`, which no rule needs. `shift` is how far the enclosing subqueries look back.
#[cfg(feature = "promql")]
fn convert_expression(read: &Expr, patterns: &[&str], shift: Duration) -> Expression {
    let expression = |part: &Expr| convert_expression(part, patterns, shift);
    let series = |selector| convert_selector(selector, patterns, shift);
    match read {
        Expr::NumberLiteral(number) => Expression::Number(number.val),
        Expr::StringLiteral(_) | Expr::Extension(_) => Expression::Text,
        Expr::VectorSelector(selector) => Expression::Series(series(selector)),
        Expr::MatrixSelector(selector) => Expression::Series(Series {
            range: Some(selector.range),
            ..series(&selector.vs)
        }),
        Expr::Paren(inside) => expression(&inside.expr),
        Expr::Unary(inside) => Expression::Binary(
            "-",
            Box::new(Expression::Number(0.0)),
            Box::new(expression(&inside.expr)),
            VectorMatching::AllLabels,
        ),
        Expr::Subquery(inside) => {
            let shift = add_offset(shift.saturating_add(inside.range), inside.offset.as_ref());
            convert_expression(&inside.expr, patterns, shift)
        }
        Expr::Call(call) => Expression::Call(
            call.func.name,
            call.args.args.iter().map(|argument| expression(argument)).collect(),
        ),
        Expr::Aggregate(aggregate) => {
            let kept = match &aggregate.modifier {
                None => Kept::None,
                Some(LabelModifier::Include(labels)) => Kept::By(labels.labels.clone()),
                Some(LabelModifier::Exclude(labels)) => Kept::Without(labels.labels.clone()),
            };
            let inside = aggregate
                .param
                .iter()
                .chain([&aggregate.expr])
                .map(|part| expression(part))
                .collect();
            Expression::Aggregation(token_text(aggregate.op), kept, inside)
        }
        Expr::Binary(binary) => Expression::Binary(
            token_text(binary.op),
            Box::new(expression(&binary.lhs)),
            Box::new(expression(&binary.rhs)),
            match binary.modifier.as_ref().and_then(|modifier| modifier.matching.as_ref()) {
                Some(_) => VectorMatching::ChosenLabels,
                None => VectorMatching::AllLabels,
            },
        ),
    }
}

/// The lowercase text of an operator or aggregation.
#[cfg(feature = "promql")]
fn token_text(token: TokenType) -> &'static str {
    const WORDS: [&str; 30] = [
        "sum",
        "min",
        "max",
        "avg",
        "count",
        "group",
        "stddev",
        "stdvar",
        "topk",
        "bottomk",
        "quantile",
        "count_values",
        "limitk",
        "limit_ratio",
        "and",
        "or",
        "unless",
        "==",
        "!=",
        ">",
        "<",
        ">=",
        "<=",
        "+",
        "-",
        "*",
        "/",
        "%",
        "^",
        "atan2",
    ];
    let written = token.to_string();
    WORDS.into_iter().find(|word| *word == written).unwrap_or_default()
}

#[cfg(feature = "promql")]
fn convert_selector(selector: &VectorSelector, patterns: &[&str], shift: Duration) -> Series {
    let pattern = |value: &str| {
        patterns
            .get(value.strip_prefix(STAND_IN)?.parse::<usize>().ok()?)
            .copied()
    };
    let Matchers { matchers, or_matchers } = &selector.matchers;
    let all = matchers
        .iter()
        .chain(or_matchers.iter().flatten())
        .map(|matcher| Matcher {
            label: matcher.name.clone(),
            operator: match matcher.op {
                MatchOp::Equal => "=",
                MatchOp::NotEqual => "!=",
                MatchOp::Re(_) => "=~",
                MatchOp::NotRe(_) => "!~",
            },
            value: pattern(&matcher.value).unwrap_or(&matcher.value).to_owned(),
        });
    let matchers: Vec<Matcher> = all.collect();
    let named = matchers
        .iter()
        .find(|matcher| matcher.label == "__name__" && matcher.operator == "=");
    let name = selector
        .name
        .clone()
        .or_else(|| named.map(|matcher| matcher.value.clone()))
        .unwrap_or_default();
    Series {
        name,
        matchers,
        range: None,
        offset: add_offset(shift, selector.offset.as_ref()),
    }
}

const MAX_CACHED_SHAPES: usize = 4096;

thread_local! {
    /// The shapes of expressions that were read and are right.
    static KNOWN: RefCell<HashSet<String>> = RefCell::new(HashSet::new());
}

/// Masks the names in label values, so that expressions of equal shape are equally valid. Empty strings stay distinct,
/// because a selector with only those is invalid.
fn expression_shape(text: &str) -> String {
    let mut shape = String::with_capacity(text.len());
    let mut rest = text;
    while let Some(at) = find_byte(rest, |byte| matches!(byte, b'"' | b'\'' | b'`' | b'#')) {
        let inner = &rest[at + 1..];
        let end = find_byte(inner, |byte| matches!(byte, b'"' | b'\\' | b'\n'))
            .filter(|end| rest.as_bytes()[at] == b'"' && inner.as_bytes()[*end] == b'"');
        // Other quotes, comments and texts with an escape: from here on nothing is taken out.
        let Some(end) = end else { break };
        shape.push_str(&rest[..=at]);
        mask_names(&inner[..end], &mut shape);
        shape.push('"');
        rest = &inner[end + 1..];
    }
    shape.push_str(rest);
    shape
}

/// Searches bytes, because decoding the characters of every rendered expression costs several times as much.
fn find_byte(text: &str, is_wanted: impl Fn(u8) -> bool) -> Option<usize> {
    text.as_bytes().iter().position(|byte| is_wanted(*byte))
}

/// Replaces each run of name characters outside a character class with `x`. Keeps a pattern with `{` or `?` unchanged.
fn mask_names(text: &str, shape: &mut String) {
    if text.contains('{') || text.contains('?') {
        shape.push_str(text);
        return;
    }
    let mut class = false;
    let mut run = false;
    for c in text.chars() {
        let plain = !class && is_name_character(c);
        if !plain {
            shape.push(c);
        } else if !run {
            shape.push('x');
        }
        run = plain;
        class = if class { c != ']' } else { c == '[' };
    }
}

#[cfg(all(test, feature = "promql"))]
mod tests {
    use super::{Expression, read, validate, with_short_lists};

    #[test]
    fn a_long_pattern_is_read_and_judged_like_a_short_one() {
        let list = (0..50)
            .map(|number| format!("service-{number}"))
            .collect::<Vec<_>>()
            .join("|");
        let Ok(Expression::Series(series)) = read(&format!("up{{a=\"=~\",pod=~\"({list})-.+\",job=~\"{list}\"}}"))
        else {
            panic!("it is no series");
        };
        let values: Vec<&str> = series.matchers.iter().map(|matcher| matcher.value.as_str()).collect();
        assert_eq!(values, ["=~", &format!("({list})-.+"), &list]);
        assert!(read(&format!("up{{pod=~\"({list}\"}}")).is_err());
        assert!(
            read(&format!("{{pod=~\"{list}|\"}}")).is_err(),
            "it also matches series without the label"
        );
    }

    #[test]
    fn a_shortened_list_gets_the_verdict_of_the_whole_list() {
        assert_eq!(with_short_lists("up{pod=~\"(a|b|c|d)-.+\"}"), "up{pod=~\"(a|d)-.+\"}");

        let pieces = ["", "a", "z-a", "(", ")", "[", "]", "*", "b*", "{2", "}", "(?"];
        for first in pieces {
            for middle in pieces {
                for last in pieces {
                    let text = format!("{{pod=~\"{first}|{middle}|name|{last}\"}}");
                    let is_valid = |text: &str| promql_parser::parser::parse(text).is_ok();
                    assert_eq!(is_valid(&with_short_lists(&text)), is_valid(&text), "{text}");
                }
            }
        }
    }

    #[test]
    fn invalid_expressions_are_rejected() {
        assert!(validate("sum(rate(http_requests_total{code=~\"5..\"}[5m])) / 2 > 0.01").is_ok());
        assert!(
            validate("sum({a=\"x\"})").is_ok() && validate("sum({a=\"\"})").is_err(),
            "the shape keeps what is empty"
        );
        for (right, wrong) in [
            ("x", "("),
            ("a[0-9]", "a[9-0]"),
            ("a{2,3}", "a{3,2}"),
            ("a+", "+a"),
            ("(?i)a", "(?z)a"),
        ] {
            let of = |text: &str| validate(&format!("up{{a=~\"{text}\"}}"));
            assert!(
                of(right).is_ok() && of(wrong).is_err(),
                "the shape keeps regular expressions: {right} {wrong}"
            );
        }
        for broken in ["sum(", "rate(up)", "", "up ==", "nosuch(up)"] {
            assert!(validate(broken).is_err(), "{broken}");
        }
    }

    #[test]
    fn oversized_expressions_are_rejected() {
        for (text, times) in [
            ("(", 30_000),
            ("a+", 30_000),
            ("-", 60_000),
            ("a or ", 12_000),
            ("'\\'' or ", 6_000),
        ] {
            assert!(validate(&format!("{}a", text.repeat(times))).is_err(), "{text}");
        }
    }
}
