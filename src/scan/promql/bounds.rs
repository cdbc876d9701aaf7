//! Derives the least and the greatest value that an expression can have.

use std::collections::BTreeMap;

use super::Expression;

/// The least and the greatest value.
pub(crate) type ValueBounds = (f64, f64);

pub(crate) const UNBOUNDED: ValueBounds = (f64::NEG_INFINITY, f64::INFINITY);

/// Series that are 0 or 1.
pub(crate) const HEALTH_SERIES: [&str; 9] = [
    "etcd_server_has_leader",
    "haproxy_up",
    "patroni_master",
    "patroni_primary",
    "pg_up",
    "pgbouncer_up",
    "probe_success",
    "redis_up",
    "up",
];

/// `recorded` has the bounds of the series of recording rules.
pub(crate) fn value_bounds(expression: &Expression, recorded: &BTreeMap<&str, ValueBounds>) -> ValueBounds {
    let last = || {
        expression
            .children()
            .next_back()
            .map_or(UNBOUNDED, |inside| value_bounds(inside, recorded))
    };
    match expression {
        Expression::Number(number) => (*number, *number),
        Expression::Series(series) => {
            let known = HEALTH_SERIES.contains(&&*series.name).then_some((0.0, 1.0));
            recorded.get(&*series.name).copied().or(known).unwrap_or(UNBOUNDED)
        }
        Expression::Call("absent" | "absent_over_time", _) => (1.0, 1.0),
        Expression::Call("changes" | "increase" | "irate" | "rate", _) => (0.0, f64::INFINITY),
        Expression::Aggregation("count", ..) | Expression::Call("count_over_time", _) => (1.0, f64::INFINITY),
        Expression::Aggregation("sum", ..) if last().0 >= 0.0 => (0.0, f64::INFINITY),
        Expression::Aggregation("avg" | "max" | "min", ..)
        | Expression::Call("avg_over_time" | "last_over_time" | "max_over_time" | "min_over_time", _) => last(),
        Expression::Binary("/", part, whole, _) if is_part_of(part, whole) => (0.0, 1.0),
        Expression::Binary(operator @ ("+" | "-" | "*" | "/"), left, right, _) => {
            let (a, b) = value_bounds(left, recorded);
            let (c, d) = value_bounds(right, recorded);
            match *operator {
                _ if ![a, b, c, d].into_iter().all(f64::is_finite) => UNBOUNDED,
                "+" => (a + c, b + d),
                "-" => (a - d, b - c),
                "*" if a >= 0.0 && c >= 0.0 => (a * c, b * d),
                "/" if a >= 0.0 && c > 0.0 => (a / d, b / c),
                _ => UNBOUNDED,
            }
        }
        _ => UNBOUNDED,
    }
}

/// Whether one expression counts some of what the other counts.
fn is_part_of(part: &Expression, whole: &Expression) -> bool {
    let is_inside = || {
        part.children()
            .zip(whole.children())
            .all(|(part, whole)| is_part_of(part, whole))
    };
    match (part, whole) {
        (Expression::Series(part), Expression::Series(whole)) => {
            (&part.name, part.range, part.offset) == (&whole.name, whole.range, whole.offset)
                && part.matchers.len() > whole.matchers.len()
                && whole.matchers.iter().all(|matcher| part.matchers.contains(matcher))
        }
        (Expression::Call(name @ ("increase" | "irate" | "rate"), _), Expression::Call(other, _))
        | (Expression::Aggregation(name @ ("count" | "sum"), ..), Expression::Aggregation(other, ..)) => {
            name == other && is_inside()
        }
        _ => false,
    }
}
