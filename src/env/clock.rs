//! The only place that reads a clock: waivers end on a day, and metrics say when they were made. Nothing that is
//! rendered depends on it.

use std::time::{SystemTime, UNIX_EPOCH};

use chrono::{DateTime, NaiveDateTime};

/// The day in UTC, as `2027-06-30`.
pub(crate) fn today() -> String {
    format_date(seconds() / 86_400)
}

/// The seconds since 1970: when a comparison was made, which its metrics say.
pub(crate) fn seconds() -> u64 {
    now_millis() / 1000
}

/// The milliseconds since 1970.
pub(crate) fn now_millis() -> u64 {
    SystemTime::now()
        .duration_since(UNIX_EPOCH)
        .map_or(0, |since| since.as_millis() as u64)
}

/// A moment in UTC, as `2027-06-30T03:15:00`.
pub(crate) fn format_timestamp(millis: u64) -> String {
    let time = utc_time(millis / 1000);
    format!("{}T{}", time.date(), time.time())
}

/// The day that is so many days after 1970-01-01, in the proleptic Gregorian calendar.
pub(crate) fn format_date(days: u64) -> String {
    utc_time(days.saturating_mul(86_400)).date().to_string()
}

/// Saturates, because a damaged journal may hold any number.
fn utc_time(seconds: u64) -> NaiveDateTime {
    let time = i64::try_from(seconds)
        .ok()
        .and_then(|seconds| DateTime::from_timestamp(seconds, 0));
    time.map_or(NaiveDateTime::MAX, |time| time.naive_utc())
}

#[cfg(test)]
mod tests {
    use super::format_date;

    #[test]
    fn days_are_those_of_the_calendar() {
        for (days, date) in [
            (0, "1970-01-01"),
            (59, "1970-03-01"),
            (11_016, "2000-02-29"),
            (11_017, "2000-03-01"),
            (20_782, "2026-11-25"),
            (47_540, "2100-02-28"),
            (47_541, "2100-03-01"),
        ] {
            assert_eq!(format_date(days), date);
        }
    }
}
