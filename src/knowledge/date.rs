//! Days of the calendar, as waivers and measured figures write them.

/// Whether a text is a day of the calendar.
pub(crate) fn is_date(text: &str) -> bool {
    // chrono also accepts signs, blanks and missing zeros, but dates are compared as strings.
    text.len() == 10
        && text
            .parse::<chrono::NaiveDate>()
            .is_ok_and(|date| date.to_string() == text)
}

/// The days from one date to another, if both are dates.
pub(crate) fn days_between(from: &str, to: &str) -> Option<i64> {
    let [from, to] = [from, to].map(|text| text.parse::<chrono::NaiveDate>().ok());
    Some((to? - from?).num_days())
}

/// The seconds since 1970 of a time as Kubernetes writes it.
pub(crate) fn timestamp_seconds(text: &str) -> Option<u64> {
    chrono::DateTime::parse_from_rfc3339(text)
        .ok()?
        .timestamp()
        .try_into()
        .ok()
}
