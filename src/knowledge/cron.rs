//! Cron times as sets of minutes, hours and days: checked, and subtracted from one another.
//!
//! A cron time is a union of boxes. Where both the day of the month and the day of the week are limited, cron takes
//! either (a well-known trap), which makes two boxes; everything else is one.

use std::collections::{BTreeMap, BTreeSet};

use chrono::{Datelike, NaiveDate};

use super::quantities::go_duration;
use super::units::Duration;

/// The fields of a cron time, with the values that each may take.
const FIELDS: [(&str, u8, u8); 5] = [
    ("minute", 0, 59),
    ("hour", 0, 23),
    ("day of the month", 1, 31),
    ("month", 1, 12),
    ("day of the week", 0, 7),
];

/// The field of the days of the month.
const DAY: usize = 2;
/// The field of the months.
const MONTH: usize = 3;
/// The field of the days of the week.
const WEEKDAY: usize = 4;
/// The length of the names of days and months that cron itself knows.
const SHORT_NAME: usize = 3;

/// A set of times: every combination of its minutes, hours, days of the month, months and days of the week (0 is
/// Sunday).
pub(crate) type TimeBox = [BTreeSet<u8>; 5];

/// A cron time of five fields.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Schedule {
    /// The times; no time is in two boxes of a difference, and any one box is enough.
    pub boxes: Vec<TimeBox>,
}

impl Schedule {
    /// Reads a cron time, which may have names or be a word such as `@daily`. The error says which field is wrong and
    /// how.
    pub(crate) fn parse(text: &str) -> Result<Self, String> {
        let numeric = to_numeric(text)?;
        let words: Vec<&str> = numeric.split_whitespace().collect();
        if words.len() != FIELDS.len() {
            return Err(format!(
                "a cron schedule needs five fields, but this one has {}",
                words.len()
            ));
        }
        let mut sets: TimeBox = Default::default();
        for (at, (word, (name, low, high))) in words.iter().zip(FIELDS).enumerate() {
            let written = text.split_whitespace().nth(at).unwrap_or(word);
            sets[at] = parse_field(word, low, high).map_err(|problem| format!("{name} `{written}`: {problem}"))?;
        }
        if sets[WEEKDAY].remove(&7) {
            sets[WEEKDAY].insert(0);
        }
        let limited = |at: usize| !words[at].starts_with('*');
        if !(limited(DAY) && limited(WEEKDAY)) {
            return Ok(Self { boxes: vec![sets] });
        }
        let mut by_day = sets.clone();
        let mut by_weekday = sets;
        by_day[WEEKDAY] = full(WEEKDAY);
        by_weekday[DAY] = full(DAY);
        Ok(Self {
            boxes: vec![by_day, by_weekday],
        })
    }

    /// The longest time between two runs, over four years; `None` for a time that comes at most once in them.
    pub(crate) fn longest_gap(&self) -> Option<Duration> {
        // The minutes of a day on which a set of boxes applies: many days share one.
        let mut by_boxes: BTreeMap<Vec<usize>, Vec<u64>> = BTreeMap::new();
        let mut last = None::<u64>;
        let mut longest = None::<u64>;
        // A schedule that ignores the date repeats every week, so two weeks hold all of its gaps.
        let weekly = self
            .boxes
            .iter()
            .all(|times| times[DAY] == full(DAY) && times[MONTH] == full(MONTH));
        let daily = weekly && self.boxes.iter().all(|times| times[WEEKDAY] == full(WEEKDAY));
        let day_count = match (weekly, daily) {
            (_, true) => 2,
            (true, _) => 14,
            _ => usize::MAX,
        };
        for (number, [day, month, weekday]) in calendar_days().take(day_count).enumerate() {
            let holds = |times: &TimeBox| {
                times[DAY].contains(&day) && times[MONTH].contains(&month) && times[WEEKDAY].contains(&weekday)
            };
            if !self.boxes.iter().any(holds) {
                continue;
            }
            let boxes: Vec<usize> = (0..self.boxes.len()).filter(|at| holds(&self.boxes[*at])).collect();
            let minutes = by_boxes.entry(boxes.clone()).or_insert_with(|| {
                let minutes_of_box = |at: &usize| {
                    let [minutes, hours, ..] = &self.boxes[*at];
                    hours
                        .iter()
                        .flat_map(move |hour| minutes.iter().map(move |m| u64::from(*hour) * 60 + u64::from(*m)))
                };
                boxes
                    .iter()
                    .flat_map(minutes_of_box)
                    .collect::<BTreeSet<u64>>()
                    .into_iter()
                    .collect()
            });
            for minute in minutes {
                let now = number as u64 * 1440 + *minute;
                longest = longest.max(last.map(|last| now - last));
                last = Some(now);
            }
        }
        longest.map(|minutes| Duration::from_secs(minutes * 60))
    }

    /// The times of this one that the other does not have.
    #[must_use]
    pub(crate) fn without(&self, other: &Self) -> Self {
        let mut left = self.boxes.clone();
        for taken in &other.boxes {
            left = left.iter().flat_map(|times| subtract_box(times, taken)).collect();
        }
        Self { boxes: left }
    }
}

/// Removes a prefix such as `CRON_TZ=Europe/Berlin`.
fn without_time_zone(text: &str) -> &str {
    text.split_once(' ')
        .filter(|(zone, _)| zone.contains("TZ="))
        .map_or(text, |(_, time)| time)
}

/// The cron time that stands for a CronJob's schedule in a blueprint, which has neither `CRON_TZ=` nor `@every`.
/// `None` unless the schedule is valid and recurs.
///
/// `@every 6h` gives a daily time. The time never runs more often than the schedule, so no alert expects a run too soon.
pub(crate) fn plain_schedule(text: &str) -> Option<String> {
    const PERIODIC: [&str; 6] = [
        "* * * * *",
        "0 * * * *",
        "0 0 * * *",
        "0 0 * * 0",
        "0 0 1 * *",
        "0 0 1 1 *",
    ];
    let words = text.split_whitespace().collect::<Vec<_>>().join(" ");
    let gap = schedule_gap(&words).ok()??;
    let time = without_time_zone(&words);
    if Schedule::parse(time).is_ok() {
        return Some(time.to_owned());
    }
    let is_no_faster = |time: &&str| schedule_gap(time).is_ok_and(|own| own >= Some(gap));
    PERIODIC.into_iter().find(is_no_faster).map(str::to_owned)
}

/// The longest time between two runs of a schedule without seconds, or the reason why it is invalid.
/// `None` stands for a schedule that runs at most once in four years.
pub(crate) fn schedule_gap(text: &str) -> Result<Option<Duration>, String> {
    let text = without_time_zone(text.trim());
    if let Some(period) = text.strip_prefix("@every ") {
        let period = go_duration(period.trim()).ok_or("`@every` takes hours, minutes and seconds, such as `24h`")?;
        return Ok(Some(Duration::from_secs(period.as_secs())));
    }
    Ok(Schedule::parse(text)?.longest_gap())
}

/// Why the cron library of Kubernetes, CloudNativePG and Velero refuses a schedule that hagen can read.
pub(crate) fn refusal_by_kubernetes(text: &str) -> Option<&'static str> {
    let fields: Vec<&str> = text.split_whitespace().filter(|field| !field.contains("TZ=")).collect();
    let first = fields.first()?;
    if first.starts_with('@') {
        return first
            .contains(char::is_uppercase)
            .then_some("words such as `@daily` must be in lower case");
    }
    let mut names = fields
        .iter()
        .flat_map(|field| field.split(|c: char| !c.is_ascii_alphabetic()));
    if names.any(|name| name.len() > SHORT_NAME) {
        return Some("days and months must have three letters, such as `MON`");
    }
    let ends_on_seven = |part: &str| {
        numeric_part(part, WEEKDAY)
            .split('/')
            .next()
            .is_some_and(|it| it.ends_with('7'))
    };
    fields
        .last()?
        .split(',')
        .any(ends_on_seven)
        .then_some("Sunday is day 0, so it cannot be 7 or end a range")
}

/// A cron time in which Sunday is only 0. Kubernetes, CloudNativePG and GitHub refuse 7.
pub(crate) fn to_portable(time: &str) -> String {
    let mut fields: Vec<String> = time.split_whitespace().map(str::to_owned).collect();
    if let Some(days) = fields
        .last_mut()
        .filter(|days| !days.starts_with('*') && days.contains(['7', '/']))
    {
        let parsed = Schedule::parse(&format!("0 0 * * {days}")).unwrap_or_default();
        let numbers: Vec<String> = parsed
            .boxes
            .iter()
            .flat_map(|[.., days]| days)
            .map(u8::to_string)
            .collect();
        *days = numbers.join(",");
    }
    fields.join(" ")
}

/// Expands the symbolic parts of a schedule, in any case: `@daily`, `?`, and the names of days and months.
pub(crate) fn to_numeric(time: &str) -> Result<String, String> {
    let whole = match time.trim().to_ascii_lowercase().as_str() {
        "@hourly" => "0 * * * *",
        "@daily" | "@midnight" => "0 0 * * *",
        "@weekly" => "0 0 * * 0",
        "@monthly" => "0 0 1 * *",
        "@yearly" | "@annually" => "0 0 1 1 *",
        word if word.starts_with('@') => {
            return Err("the words are @hourly, @daily, @weekly, @monthly and @yearly".to_owned());
        }
        _ => time,
    };
    let field = |(at, field): (usize, &str)| {
        field
            .split(',')
            .map(|part| numeric_part(part, at))
            .collect::<Vec<_>>()
            .join(",")
    };
    Ok(whole
        .split_whitespace()
        .enumerate()
        .map(field)
        .collect::<Vec<_>>()
        .join(" "))
}

/// One item of a field's list with numbers for its names. A step is never a name.
fn numeric_part(part: &str, at: usize) -> String {
    let names = match at {
        MONTH => "january february march april may june july august september october november december",
        WEEKDAY => "sunday monday tuesday wednesday thursday friday saturday",
        _ => "",
    };
    let value = |text: &str| {
        let start = text.to_ascii_lowercase();
        match names
            .split_whitespace()
            .position(|name| start.len() >= SHORT_NAME && name.starts_with(&start))
        {
            Some(place) => (place + usize::from(at == MONTH)).to_string(),
            None if text == "?" => "*".to_owned(),
            None => text.to_owned(),
        }
    };
    let (range, step) = part.split_at(part.find('/').unwrap_or(part.len()));
    let mut bounds: Vec<String> = range.split('-').map(value).collect();
    // In `SAT-SUN`, Sunday ends the week.
    if let [from, to] = &mut bounds[..]
        && (at, to.as_str()) == (WEEKDAY, "0")
        && range.ends_with(char::is_alphabetic)
        && from != "0"
    {
        "7".clone_into(to);
    }
    bounds.join("-") + step
}

/// A job's schedule as it is rendered: in its own words, unless Kubernetes would refuse or misread them.
pub(crate) fn job_schedule(time: &str) -> String {
    let words = time.split_whitespace().collect::<Vec<_>>().join(" ");
    if words.starts_with('@') {
        return words.to_ascii_lowercase();
    }
    let numbers = to_numeric(time).unwrap_or_default();
    let portable = to_portable(&numbers);
    let has_long_name = words
        .split(|c: char| !c.is_ascii_alphabetic())
        .any(|name| name.len() > SHORT_NAME);
    if has_long_name || portable != numbers {
        portable
    } else {
        words
    }
}

/// Day, month and day of the week of four years, which hold every length of a month.
fn calendar_days() -> impl Iterator<Item = [u8; 3]> {
    let dates = NaiveDate::from_ymd_opt(2024, 1, 1)
        .into_iter()
        .flat_map(|first| first.iter_days().take(4 * 365 + 1));
    dates.map(|date| {
        [
            date.day() as u8,
            date.month() as u8,
            date.weekday().num_days_from_sunday() as u8,
        ]
    })
}

/// All values of a field; Sunday is 0 only.
pub(crate) fn full(at: usize) -> BTreeSet<u8> {
    let (_, low, high) = FIELDS[at];
    (low..=if at == WEEKDAY { 6 } else { high }).collect()
}

/// Subtracts one box from another, one field at a time.
fn subtract_box(times: &TimeBox, taken: &TimeBox) -> Vec<TimeBox> {
    let mut pieces = Vec::new();
    let mut rest = times.clone();
    for at in 0..FIELDS.len() {
        let outside: BTreeSet<u8> = rest[at].difference(&taken[at]).copied().collect();
        if !outside.is_empty() {
            let mut piece = rest.clone();
            piece[at] = outside;
            pieces.push(piece);
        }
        rest[at] = rest[at].intersection(&taken[at]).copied().collect();
        if rest[at].is_empty() {
            break;
        }
    }
    pieces
}

/// One field: lists, ranges and steps.
fn parse_field(word: &str, low: u8, high: u8) -> Result<BTreeSet<u8>, String> {
    let number = |text: &str| -> Result<u8, String> {
        let value: u8 = text
            .parse()
            .map_err(|_| format!("`{text}` is not a number from {low} to {high}"))?;
        if (low..=high).contains(&value) {
            Ok(value)
        } else {
            Err(format!("{value} is outside the range {low} to {high}"))
        }
    };
    let mut set = BTreeSet::new();
    for part in word.split(',') {
        let (range, step) = match part.split_once('/') {
            Some((range, step)) => {
                let step: u8 = step.parse().map_err(|_| format!("`{step}` is not a valid step"))?;
                (range, step)
            }
            None => (part, 1),
        };
        if step == 0 {
            return Err("the step must not be 0".to_owned());
        }
        let (from, to) = match range.split_once('-') {
            _ if range == "*" => (low, high),
            Some((from, to)) => (number(from)?, number(to)?),
            // `5/10` begins at 5 and goes to the end.
            None if part.contains('/') => (number(range)?, high),
            None => (number(range)?, number(range)?),
        };
        if from > to {
            return Err("the range runs backwards; split it into two ranges, with a comma".to_owned());
        }
        set.extend((from..=to).step_by(step.into()));
    }
    Ok(set)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(text: &str) -> Schedule {
        Schedule::parse(text).unwrap_or_else(|e| panic!("{text}: {e}"))
    }

    #[test]
    fn fields_are_read() {
        let s = parse("*/15 2,4-6 1-31/10 5/3 7");
        assert_eq!(s.boxes.len(), 2);
        assert_eq!(s.boxes[0][0], [0, 15, 30, 45].into());
        assert_eq!(s.boxes[0][1], [2, 4, 5, 6].into());
        assert_eq!(s.boxes[0][2], [1, 11, 21, 31].into());
        assert_eq!(s.boxes[0][3], [5, 8, 11].into());
        assert_eq!(s.boxes[1][4], [0].into());
    }

    #[test]
    fn names_and_words_become_numbers() {
        for (written, numeric, of_job) in [
            ("@Daily", "0 0 * * *", "@daily"),
            ("0  2 ? * sun\n", "0 2 * * 0", "0 2 ? * sun"),
            (
                "0 2 * JAN-Mar,dec MON-FRI/2",
                "0 2 * 1-3,12 1-5/2",
                "0 2 * 1-3,12 1,3,5",
            ),
            ("0 2 * * SAT-SUN", "0 2 * * 6-7", "0 2 * * 0,6"),
            ("0 2 * * SUN-SUN", "0 2 * * 0-0", "0 2 * * SUN-SUN"),
            ("0 2 * Sept Monday,thurs", "0 2 * 9 1,4", "0 2 * 9 1,4"),
        ] {
            assert_eq!(
                (to_numeric(written).as_deref(), job_schedule(written).as_str()),
                (Ok(numeric), of_job)
            );
            assert_eq!(parse(written), parse(numeric));
        }
    }

    #[test]
    fn invalid_schedules_are_rejected() {
        for text in [
            "60 * * * *",
            "* 24 * * *",
            "* * 0 * *",
            "* * * 13 *",
            "* * * * 8",
            "*/0 * * * *",
            "5-2 * * * *",
            "* * *",
            "x * * * *",
            "1,, * * * *",
            "0 2 * MON *",
            "0 2 * * su",
            "0 2 * * FRI-MON",
            "@reboot",
        ] {
            assert!(Schedule::parse(text).is_err(), "{text}");
        }
        assert!(Schedule::parse("0 2 * * FRI-MON").is_err_and(|why| why.contains("`FRI-MON`")));
    }

    #[test]
    fn a_full_backup_replaces_the_incremental_one_that_it_meets() {
        let left = parse("0 * * * *").without(&parse("0 2 * * *"));
        assert_eq!(left.boxes.len(), 1);
        assert_eq!(left.boxes[0][1].len(), 23);
        let left = parse("0 2 * * *").without(&parse("0 2 * * 0"));
        assert_eq!(left.boxes[0][4], (1..=6).collect());
        assert!(parse("0 2 * * *").without(&parse("* * * * *")).boxes.is_empty());
        assert_eq!(parse("30 * * * *").without(&parse("0 2 * * *")), parse("30 * * * *"));
        // Every minute but one in the week: three cuts.
        assert_eq!(parse("* * * * *").without(&parse("0 2 * * 0")).boxes.len(), 3);
    }
}
