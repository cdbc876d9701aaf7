//! Asks the parser of PromQL, within bounds: an expression that is far larger than any real one would end the process in it.

#[cfg(feature = "promql")]
use std::borrow::Cow;
use std::cell::RefCell;
use std::collections::HashSet;

#[cfg(feature = "promql")]
use promql_parser::label::{MatchOp, Matchers};
#[cfg(feature = "promql")]
use promql_parser::parser::{self, Expr, LabelModifier, VectorSelector, token::TokenType};

use super::Expression;
#[cfg(feature = "promql")]
use super::{Kept, Matcher, Series};

/// The longest expression that is given to the parser.
const LENGTH: usize = 64 << 10;
/// How deep brackets may stand in each other. The parser's own limit is at some 3000, where a thread has 2 MiB of stack.
const DEPTH: usize = 200;
/// How many operators there may be: each takes all before it as its left side, and the time grows with the square.
const OPERATORS: usize = 2000;

/// Reads an expression; otherwise says why it is none.
#[cfg(feature = "promql")]
pub fn read(text: &str) -> Result<Expression, String> {
    bounded(text)?;
    // The parser compiles every regular expression, which is slow for a list of fifty services. Such lists share a few shapes.
    let (short, patterns) = without_long_patterns(text);
    if !patterns.is_empty()
        && accept(text).is_ok()
        && let Ok(read) = parser::parse(&short)
    {
        return Ok(expression(&read, &patterns));
    }
    parser::parse(text).map(|read| expression(&read, &[]))
}

/// What stands for a long pattern, before its number.
#[cfg(feature = "promql")]
const STAND_IN: &str = "hagenLongPattern";

/// The expression with stand-ins for the long patterns behind `=~`, and those patterns.
#[cfg(feature = "promql")]
fn without_long_patterns(text: &str) -> (String, Vec<&str>) {
    const LONG: usize = 100;
    // Without these signs, every second part between double quotes is a text as the parser reads it.
    if text.contains(['\\', '\'', '`', '#']) || text.contains(STAND_IN) {
        return (String::new(), Vec::new());
    }
    let (mut parts, mut patterns) = (Vec::<Cow<'_, str>>::new(), Vec::new());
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
pub fn read(_: &str) -> Result<Expression, String> {
    Err("this build of hagen has no PromQL parser".to_owned())
}

/// Whether an expression is PromQL; otherwise why not. Without the parser all are taken for it.
pub fn accept(text: &str) -> Result<(), String> {
    if text.trim().is_empty() {
        return Err("nothing stands there".to_owned());
    }
    let shape = shape(text);
    if KNOWN.with_borrow(|known| known.contains(&shape)) {
        return Ok(());
    }
    bounded(text)?;
    #[cfg(feature = "promql")]
    parser::parse(text)?;
    KNOWN.with_borrow_mut(|known| {
        // Rules of a thousand services have a few dozen shapes; whatever has more is read each time.
        if known.len() < SHAPES {
            known.insert(shape);
        }
    });
    Ok(())
}

/// Whether an expression is larger than what the parser is given: whether it is PromQL is then unknown.
pub fn is_too_much(text: &str) -> bool {
    bounded(text).is_err()
}

/// Refuses what is too much for the parser.
fn bounded(text: &str) -> Result<(), String> {
    if text.len() > LENGTH {
        return Err(format!("it is longer than {LENGTH} bytes"));
    }
    let words = text.split(|c: char| !c.is_ascii_alphanumeric() && c != '_');
    let mut operators = words.filter(|word| ["and", "or", "unless", "atan2"].contains(word)).count();
    let (mut depth, mut deepest) = (0usize, 0usize);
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
    if deepest > DEPTH {
        return Err(format!("brackets are nested more than {DEPTH} levels deep"));
    }
    if operators > OPERATORS {
        return Err(format!("it has more than {OPERATORS} operators"));
    }
    Ok(())
}

/// What rules look at in the parser's tree: when a series is looked at (`offset`, `@`, a range) is left out.
#[cfg(feature = "promql")]
fn expression(read: &Expr, patterns: &[&str]) -> Expression {
    let expression = |part: &Expr| expression(part, patterns);
    let series = |selector| series(selector, patterns);
    match read {
        Expr::NumberLiteral(number) => Expression::Number(number.val),
        Expr::StringLiteral(_) | Expr::Extension(_) => Expression::Text,
        Expr::VectorSelector(selector) => Expression::Series(series(selector)),
        Expr::MatrixSelector(selector) => Expression::Series(series(&selector.vs)),
        Expr::Paren(inside) => expression(&inside.expr),
        Expr::Unary(inside) => expression(&inside.expr),
        Expr::Subquery(inside) => expression(&inside.expr),
        Expr::Call(call) => {
            Expression::Call(call.func.name, call.args.args.iter().map(|argument| expression(argument)).collect())
        }
        Expr::Aggregate(aggregate) => {
            let kept = match &aggregate.modifier {
                None => Kept::None,
                Some(LabelModifier::Include(labels)) => Kept::By(labels.labels.clone()),
                Some(LabelModifier::Exclude(labels)) => Kept::Without(labels.labels.clone()),
            };
            let inside = aggregate.param.iter().chain([&aggregate.expr]).map(|part| expression(part)).collect();
            Expression::Aggregation(word(aggregate.op), kept, inside)
        }
        Expr::Binary(binary) => {
            Expression::Binary(word(binary.op), Box::new(expression(&binary.lhs)), Box::new(expression(&binary.rhs)))
        }
    }
}

/// The word or sign of an operator or an aggregation, in small letters.
#[cfg(feature = "promql")]
fn word(token: TokenType) -> &'static str {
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
fn series(selector: &VectorSelector, patterns: &[&str]) -> Series {
    let pattern = |value: &str| patterns.get(value.strip_prefix(STAND_IN)?.parse::<usize>().ok()?).copied();
    let Matchers { matchers, or_matchers } = &selector.matchers;
    let all = matchers.iter().chain(or_matchers.iter().flatten()).map(|matcher| Matcher {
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
    let named = matchers.iter().find(|matcher| matcher.label == "__name__" && matcher.operator == "=");
    let name = selector.name.clone().or_else(|| named.map(|matcher| matcher.value.clone())).unwrap_or_default();
    Series { name, matchers }
}

/// How many shapes are remembered.
const SHAPES: usize = 4096;

thread_local! {
    /// The shapes of expressions that were read and are right.
    static KNOWN: RefCell<HashSet<String>> = RefCell::new(HashSet::new());
}

/// An expression without the names in the texts that labels are compared with: two that differ in nothing else are both right
/// or both wrong. An empty text is told from one that is not: a selector of those alone is refused.
fn shape(text: &str) -> String {
    let mut shape = String::with_capacity(text.len());
    let mut rest = text;
    while let Some(at) = rest.find(['"', '\'', '`', '#']) {
        let inner = &rest[at + 1..];
        let end = inner.find('"').filter(|end| rest.as_bytes()[at] == b'"' && !inner[..*end].contains(['\\', '\n']));
        // Other quotes, comments and texts with an escape: from here on nothing is taken out.
        let Some(end) = end else { break };
        shape.push_str(&rest[..=at]);
        names_out(&inner[..end], &mut shape);
        shape.push('"');
        rest = &inner[end + 1..];
    }
    shape.push_str(rest);
    shape
}

/// A text with `x` for each run of letters and digits; a regular expression keeps its signs, and one with a class, a
/// repetition or a flag is kept whole but for what stands outside of its brackets.
fn names_out(text: &str, shape: &mut String) {
    if text.contains(['{', '?']) {
        shape.push_str(text);
        return;
    }
    let (mut class, mut run) = (false, false);
    for c in text.chars() {
        let plain = !class && (c.is_ascii_alphanumeric() || c == '-' || c == '_');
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
    use super::{Expression, accept, read};

    #[test]
    fn a_long_pattern_is_read_and_judged_like_a_short_one() {
        let list = (0..50).map(|number| format!("service-{number}")).collect::<Vec<_>>().join("|");
        let Ok(Expression::Series(series)) = read(&format!("up{{a=\"=~\",pod=~\"({list})-.+\",job=~\"{list}\"}}"))
        else {
            panic!("it is no series");
        };
        let values: Vec<&str> = series.matchers.iter().map(|matcher| matcher.value.as_str()).collect();
        assert_eq!(values, ["=~", &format!("({list})-.+"), &list]);
        assert!(read(&format!("up{{pod=~\"({list}\"}}")).is_err());
        assert!(read(&format!("{{pod=~\"{list}|\"}}")).is_err(), "it also matches series without the label");
    }

    #[test]
    fn what_prometheus_refuses_is_refused() {
        assert!(accept("sum(rate(http_requests_total{code=~\"5..\"}[5m])) / 2 > 0.01").is_ok());
        assert!(accept("sum({a=\"x\"})").is_ok() && accept("sum({a=\"\"})").is_err(), "the shape keeps what is empty");
        for (right, wrong) in [("x", "("), ("a[0-9]", "a[9-0]"), ("a{2,3}", "a{3,2}"), ("a+", "+a"), ("(?i)a", "(?z)a")]
        {
            let of = |text: &str| accept(&format!("up{{a=~\"{text}\"}}"));
            assert!(of(right).is_ok() && of(wrong).is_err(), "the shape keeps regular expressions: {right} {wrong}");
        }
        for broken in ["sum(", "rate(up)", "", "up ==", "nosuch(up)"] {
            assert!(accept(broken).is_err(), "{broken}");
        }
    }

    #[test]
    fn what_would_end_the_process_in_the_parser_is_not_given_to_it() {
        for (text, times) in [("(", 30_000), ("a+", 30_000), ("-", 60_000), ("a or ", 12_000), ("'\\'' or ", 6_000)] {
            assert!(accept(&format!("{}a", text.repeat(times))).is_err(), "{text}");
        }
    }
}
