//! Times and sizes as PostgreSQL reads them in its parameters.

use super::units::Duration;

fn number(text: &str) -> Option<(f64, &str)> {
    let end = text.find(|c: char| !(c.is_ascii_digit() || matches!(c, '.' | '-' | '+'))).unwrap_or(text.len());
    Some((text[..end].parse().ok()?, text[end..].trim_start()))
}

/// A time that PostgreSQL understands; a number alone counts `unit` milliseconds. Below zero it is `Err`: no limit.
#[allow(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "a time of a parameter fits, and is not negative"
)]
pub fn time(text: &str, unit: u64) -> Option<Result<Duration, Unlimited>> {
    let (number, written) = number(text)?;
    if number < 0.0 {
        return Some(Err(Unlimited));
    }
    let millis = match written {
        "" => number * unit as f64,
        "us" => number / 1000.0,
        "ms" => number,
        "s" => number * 1000.0,
        "min" => number * 60_000.0,
        "h" => number * 3_600_000.0,
        "d" => number * 86_400_000.0,
        _ => return None,
    };
    Some(Ok(Duration::from_millis(millis as u64)))
}

/// A size in bytes that PostgreSQL understands; a number alone counts `unit` bytes. Below zero it is `Err`: no limit.
#[allow(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "a size of a parameter fits, and is not negative"
)]
pub fn size(text: &str, unit: u64) -> Option<Result<u64, Unlimited>> {
    let (number, written) = number(text)?;
    if number < 0.0 {
        return Some(Err(Unlimited));
    }
    let bytes = match written {
        "" => unit,
        "B" => 1,
        "kB" => 1 << 10,
        "MB" => 1 << 20,
        "GB" => 1 << 30,
        "TB" => 1 << 40,
        _ => return None,
    };
    Some(Ok((number * bytes as f64) as u64))
}

/// A parameter that is below zero, which means no limit where PostgreSQL takes it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Unlimited;
