//! Parses the durations and sizes of other programs, with one function for each dialect.
//!
//! The blueprint's own dialect is in `units`, with its types and error messages.

use super::units::Duration;

fn split_number(text: &str) -> Option<(f64, &str)> {
    let end = text
        .find(|c: char| !(c.is_ascii_digit() || matches!(c, '.' | '-' | '+')))
        .unwrap_or(text.len());
    Some((text[..end].parse().ok()?, text[end..].trim_start()))
}

/// A time that PostgreSQL understands; a number alone counts `unit` milliseconds. Below zero it is `Err`: no limit.
#[allow(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "a time of a parameter fits, and is not negative"
)]
pub(crate) fn postgres_time(text: &str, unit: u64) -> Option<Result<Duration, Unlimited>> {
    let (number, written) = split_number(text)?;
    if number < 0.0 {
        return Some(Err(Unlimited));
    }
    Some(Ok(Duration::from_millis(
        (number * postgres_time_unit(written, unit)?) as u64,
    )))
}

/// The milliseconds in a time unit of PostgreSQL.
pub(crate) fn postgres_time_unit(unit: &str, default: u64) -> Option<f64> {
    Some(match unit {
        "" => default as f64,
        "us" => 0.001,
        "ms" => 1.0,
        "s" => 1000.0,
        "min" => 60_000.0,
        "h" => 3_600_000.0,
        "d" => 86_400_000.0,
        _ => return None,
    })
}

/// A size in bytes that PostgreSQL understands; a number alone counts `unit` bytes. Below zero it is `Err`: no limit.
#[allow(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "a size of a parameter fits, and is not negative"
)]
pub(crate) fn postgres_size(text: &str, unit: u64) -> Option<Result<u64, Unlimited>> {
    let (number, written) = split_number(text)?;
    if number < 0.0 {
        return Some(Err(Unlimited));
    }
    Some(Ok((number * postgres_size_unit(written, unit)? as f64) as u64))
}

/// The bytes in a size unit of PostgreSQL.
pub(crate) fn postgres_size_unit(unit: &str, default: u64) -> Option<u64> {
    Some(match unit {
        "" => default,
        "B" => 1,
        "kB" => 1 << 10,
        "MB" => 1 << 20,
        "GB" => 1 << 30,
        "TB" => 1 << 40,
        _ => return None,
    })
}

/// A parameter that is below zero, which means no limit where PostgreSQL takes it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Unlimited;

fn split_integer(text: &str) -> Option<(u64, &str)> {
    let (digits, rest) = text.split_at(text.bytes().take_while(u8::is_ascii_digit).count());
    Some((digits.parse().ok()?, rest))
}

fn split_unit(text: &str) -> (&str, &str) {
    text.split_at(text.bytes().take_while(u8::is_ascii_alphabetic).count())
}

/// A truth value in any of the forms that PostgreSQL takes; `None` for anything else.
pub(crate) fn postgres_bool(text: &str) -> Option<bool> {
    match text.to_ascii_lowercase().as_str() {
        "on" | "true" | "yes" | "1" | "t" | "y" => Some(true),
        "off" | "of" | "false" | "no" | "0" | "f" | "n" => Some(false),
        _ => None,
    }
}

/// Parses a Redis size into bytes: `1gb` is 1024³, and `1g` is 1000³.
pub(crate) fn redis_size(text: &str) -> Option<u64> {
    let (count, unit) = split_integer(text)?;
    count.checked_mul(match unit.to_ascii_lowercase().as_str() {
        "" | "b" => 1,
        "k" => 1000,
        "kb" => 1 << 10,
        "m" => 1_000_000,
        "mb" => 1 << 20,
        "g" => 1_000_000_000,
        "gb" => 1 << 30,
        _ => return None,
    })
}

/// Parses an HAProxy time into milliseconds, which are also the default unit.
pub(crate) fn haproxy_millis(text: &str) -> Option<u64> {
    let (count, unit) = split_integer(text)?;
    count.checked_mul(match unit {
        "us" => return Some(count.div_ceil(1000)),
        "" | "ms" => 1,
        "s" => 1000,
        "m" => 60_000,
        "h" => 3_600_000,
        "d" => 86_400_000,
        _ => return None,
    })
}

/// Parses a duration of Kubernetes or Istio: `1m30s`, `1.5s`, `250ms`. Smaller units are not supported.
pub(crate) fn go_duration(text: &str) -> Option<std::time::Duration> {
    let mut rest = text;
    let mut millis = 0.0;
    loop {
        let (digits, tail) = rest.split_at(rest.find(|c: char| !c.is_ascii_digit() && c != '.')?);
        let (unit, tail) = split_unit(tail);
        let scale = match unit {
            "h" => 3_600_000.0,
            "m" => 60_000.0,
            "s" => 1000.0,
            "ms" => 1.0,
            _ => return None,
        };
        millis += digits.parse::<f64>().ok()? * scale;
        if tail.is_empty() {
            return std::time::Duration::try_from_secs_f64(millis / 1000.0).ok();
        }
        rest = tail;
    }
}

/// Parses a Prometheus duration: `0`, or whole numbers with units in descending order.
pub(crate) fn prometheus_duration(text: &str) -> Option<std::time::Duration> {
    const DAY: u64 = 86_400_000;
    const UNITS: [(&str, u64); 7] = [
        ("y", 365 * DAY),
        ("w", 7 * DAY),
        ("d", DAY),
        ("h", 3_600_000),
        ("m", 60_000),
        ("s", 1000),
        ("ms", 1),
    ];
    if text == "0" {
        return Some(std::time::Duration::ZERO);
    }
    let mut rest = text;
    let mut millis = 0u64;
    let mut remaining_units = UNITS.into_iter();
    loop {
        let (count, tail) = split_integer(rest)?;
        let (unit, tail) = split_unit(tail);
        let (_, scale) = remaining_units.find(|(name, _)| *name == unit)?;
        millis = millis.checked_add(count.checked_mul(scale)?)?;
        if tail.is_empty() {
            return Some(std::time::Duration::from_millis(millis));
        }
        rest = tail;
    }
}

/// Parses a duration of restic, such as `1y2m3d4h`. A month counts as the shortest one, 28 days.
pub(crate) fn restic_duration(text: &str) -> Option<std::time::Duration> {
    let mut hours = 0;
    for part in text.split_inclusive(char::is_alphabetic) {
        let (count, unit) = split_integer(part)?;
        let unit_hours = match unit {
            "h" => 1,
            "d" => 24,
            "m" => 28 * 24,
            "y" => 365 * 24,
            _ => return None,
        };
        hours += u64::from(u16::try_from(count).ok()?) * unit_hours;
    }
    (hours > 0).then(|| std::time::Duration::from_secs(hours * 3600))
}

/// Parses a `retentionPolicy` of Barman into days: `30d`, `4w` or `3m`.
pub(crate) fn barman_retention_days(policy: &str) -> Option<u32> {
    let in_days = |(unit, days)| policy.strip_suffix(unit)?.parse::<u32>().ok()?.checked_mul(days);
    [('d', 1), ('w', 7), ('m', 31)].into_iter().find_map(in_days)
}

/// Parses a Kubernetes quantity into billionths: `0.1` is `100m`, `1Gi` is `1024Mi`.
pub(crate) fn kubernetes_quantity(text: &str) -> Option<i128> {
    const NANO: i128 = 1_000_000_000;
    let end = text
        .find(|c: char| !(c.is_ascii_digit() || matches!(c, '.' | '+' | '-')))
        .unwrap_or(text.len());
    let (digits, unit) = text.split_at(end);
    let scale: i128 = match unit {
        "n" => 1,
        "u" => 1_000,
        "m" => 1_000_000,
        "" => NANO,
        "k" => NANO * 1_000,
        "M" => NANO * 1_000_000,
        "G" => NANO * 1_000_000_000,
        "T" => NANO * 1_000_000_000_000,
        "P" => NANO * 1_000_000_000_000_000,
        "Ki" => NANO << 10,
        "Mi" => NANO << 20,
        "Gi" => NANO << 30,
        "Ti" => NANO << 40,
        "Pi" => NANO << 50,
        _ => {
            let exponent: u32 = unit
                .strip_prefix(['e', 'E'])?
                .parse()
                .ok()
                .filter(|exponent| *exponent <= 15)?;
            NANO * 10i128.pow(exponent)
        }
    };
    let (whole, fraction) = digits.split_once('.').unwrap_or((digits, ""));
    let negative = whole.starts_with('-');
    let whole: i128 = match whole.trim_start_matches(['+', '-']) {
        "" if !fraction.is_empty() => 0,
        whole => whole.parse().ok()?,
    };
    let mut sum = whole.checked_mul(scale)?;
    if !fraction.is_empty() {
        let places = u32::try_from(fraction.len()).ok().filter(|places| *places <= 12)?;
        sum = sum.checked_add(fraction.parse::<i128>().ok()?.checked_mul(scale)? / 10i128.pow(places))?;
    }
    Some(if negative { -sum } else { sum })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_dialect_accepts_only_its_own_durations() {
        // Milliseconds for Go, Prometheus and HAProxy.
        for (text, expected) in [
            ("250ms", [Some(250); 3]),
            ("1m30s", [Some(90_000), Some(90_000), None]),
            ("30s1m", [Some(90_000), None, None]),
            ("1.001s", [Some(1001), None, None]),
            ("1d", [None, Some(86_400_000), Some(86_400_000)]),
            ("1500us", [None, None, Some(2)]),
            ("5", [None, None, Some(5)]),
            ("5min", [None; 3]),
            ("", [None; 3]),
            ("9999999999999999999h", [None; 3]),
        ] {
            let [go, prometheus] = [go_duration(text), prometheus_duration(text)].map(|time| Some(time?.as_millis()));
            assert_eq!(
                [go, prometheus, haproxy_millis(text).map(u128::from)],
                expected,
                "{text}"
            );
        }
    }

    #[test]
    fn redis_sizes_are_binary_only_with_a_b() {
        assert_eq!(
            ["1k", "1KB", "7", "1Ki"].map(redis_size),
            [Some(1000), Some(1024), Some(7), None]
        );
    }
}
