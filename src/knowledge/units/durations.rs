//! Reads durations as people write them: `1h30m`, `1h 30m`, `15 min`, `1.5 hours`, `2 weeks`.

use super::{Duration, UnitError, parse_decimal, reject_comma, split_unit, unit_error};

const DAY: u64 = 86_400_000;
const CENTURY: u64 = 36_525 * DAY;
const FIX: &str = "use a duration such as `500ms`, `30s`, `15m`, `1h30m` or `30d`, the largest unit first";

/// The names of each unit, in any case, and its milliseconds. `m` is apart, because `M` may mean months.
const UNIT_NAMES: [(&str, u64); 6] = [
    ("w wk wks week weeks", 7 * DAY),
    ("d day days", DAY),
    ("h hr hrs hour hours", 3_600_000),
    ("min mins minute minutes", 60_000),
    ("s sec secs second seconds", 1000),
    ("ms msec millis millisecond milliseconds", 1),
];

fn unit_millis(unit: &str) -> Option<u64> {
    let unit = if unit == "m" { "min" } else { unit };
    let is_named = |names: &str| names.split(' ').any(|name| name.eq_ignore_ascii_case(unit));
    UNIT_NAMES
        .iter()
        .find(|(names, _)| is_named(names))
        .map(|(_, millis)| *millis)
}

/// The pattern for editors. JSON Schema has no flag that ignores case.
pub(crate) fn duration_pattern() -> String {
    let any_case = |name: &str| {
        name.chars()
            .map(|c| format!("[{}{c}]", c.to_ascii_uppercase()))
            .collect::<String>()
    };
    let names: Vec<String> = UNIT_NAMES
        .iter()
        .flat_map(|(names, _)| names.split(' '))
        .map(any_case)
        .collect();
    format!(r"^\s*([0-9]+(\.[0-9]+)?\s*(m|{})\s*)+$", names.join("|"))
}

impl std::str::FromStr for Duration {
    type Err = UnitError;
    fn from_str(text: &str) -> Result<Self, UnitError> {
        let text = text.trim_ascii();
        if text.is_empty() {
            return unit_error("the duration is empty", FIX);
        }
        if parse_decimal(text, 1000).is_some() {
            let fix = format!("use `{text}s` for seconds or `{text}m` for minutes");
            return unit_error(format!("`{text}` has no unit"), fix);
        }
        if let Some(days) = calendar_days(text) {
            return match text.strip_suffix('M') {
                Some(count) => unit_error(
                    format!("`{text}` may mean minutes or months"),
                    format!("use `{}m` for minutes, or `{days}d` for months", count.trim()),
                ),
                None => unit_error(format!("`{text}` has no fixed length"), format!("use `{days}d`")),
            };
        }
        reject_comma::<Self>(text)?;
        sum_parts(text)
            .map(Self)
            .or_else(|problem| unit_error(format!("`{text}` {problem}"), FIX))
    }
}

/// The milliseconds of all parts, or the predicate of a sentence that says what is wrong.
fn sum_parts(text: &str) -> Result<u64, &'static str> {
    const INVALID: &str = "is not a valid duration";
    let mut rest = text;
    let mut total = 0u128;
    let mut previous = u64::MAX;
    while !rest.is_empty() {
        let (digits, tail) = split_unit(rest);
        let (unit, after) = tail.split_at(tail.find(|c: char| !c.is_ascii_alphabetic()).unwrap_or(tail.len()));
        let thousandths = parse_decimal(digits, 1000).ok_or(INVALID)?;
        let millis = match unit_millis(unit) {
            Some(millis) if millis < previous => millis,
            Some(_) => return Err("repeats a unit, or has a smaller one before a larger one"),
            None if unit == "M" => return Err("has an `M`, which may mean minutes or months"),
            None if unit.is_empty() && after.is_empty() => return Err("ends in a number without a unit"),
            None => return Err(INVALID),
        };
        total += u128::from(thousandths) * u128::from(millis);
        rest = after.trim_ascii_start();
        previous = millis;
    }
    if !total.is_multiple_of(1000) {
        return Err("is not a whole number of milliseconds");
    }
    u64::try_from(total / 1000)
        .ok()
        .filter(|total| *total <= CENTURY)
        .ok_or("is longer than a century")
}

pub(super) const fn days_of_months(months: u64) -> u64 {
    months / 12 * 365 + months % 12 * 30
}

/// Converts months or years to days: `6M`, `6 months`, `1y`.
pub(crate) fn calendar_days(text: &str) -> Option<u64> {
    let (digits, unit) = split_unit(text);
    let months = match unit.to_ascii_lowercase().as_str() {
        "m" if unit == "M" => 1,
        "mo" | "mos" | "mon" | "month" | "months" => 1,
        "y" | "yr" | "yrs" | "year" | "years" => 12,
        _ => return None,
    };
    digits
        .parse::<u64>()
        .ok()?
        .checked_mul(months)
        .filter(|months| *months <= 1200)
        .map(days_of_months)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ordinary_spellings_are_read_and_match_the_schema() {
        let pattern = regex_lite::Regex::new(&duration_pattern()).unwrap();
        for (text, seconds) in [
            ("15 min", 900),
            ("15min", 900),
            ("15 m", 900),
            ("30 s", 30),
            ("2 Hours", 7200),
            ("2H", 7200),
            ("1h 30m", 5400),
            ("1 hour 30 minutes\n", 5400),
            ("1.5h", 5400),
            ("30 days", 2_592_000),
            ("1w 1d", 691_200),
            ("1s 1000 ms", 2),
        ] {
            assert_eq!(text.parse(), Ok(Duration::from_secs(seconds)), "{text}");
            assert!(pattern.is_match(text), "{text}");
        }
    }

    #[test]
    fn an_unclear_duration_names_its_cause() {
        for (text, cause) in [
            ("1.5", "has no unit"),
            ("5 M", "minutes or months"),
            ("1H30M", "minutes or months"),
            ("6 months", "no fixed length"),
            ("1,5h", "comma"),
            ("1h 30", "without a unit"),
            ("30m 1h", "smaller one before a larger"),
            ("1s1s", "repeats a unit"),
            ("0.5ms", "whole number of milliseconds"),
            ("40000d", "century"),
            ("1 000 s", "not a valid"),
            ("-5m", "not a valid"),
            ("s", "not a valid"),
            ("99999999999999999999s", "not a valid"),
            (" ", "empty"),
        ] {
            let error = text.parse::<Duration>().unwrap_err();
            assert!(error.problem.contains(cause), "{text}: {error}");
        }
    }
}
