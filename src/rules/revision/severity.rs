//! What a finding says, split into the words that identify the fault and the numbers that say how bad it is.
//!
//! [`Diagnostic`] is released and has no field for a quantity, so the numbers are read from what the finding shows. If
//! a rule is not listed here, its whole title identifies the fault.

use crate::diagnostics::Diagnostic;
use crate::knowledge::image::ImageName;
use crate::knowledge::quantities::{kubernetes_quantity, postgres_size, prometheus_duration};

/// The direction in which a number gets worse.
#[derive(Clone, Copy)]
enum WorseIf {
    Higher,
    Lower,
}

use WorseIf::{Higher, Lower};

/// The numbers in the titles of a rule, in their order. An objective is missed by more if it is lower.
fn title_scale(rule: &str) -> &'static [WorseIf] {
    match rule {
        "AL118" | "BK131" | "DN016" | "K8003" | "K8012" | "K8032" | "K8102" | "LB160" | "PG011" | "PG013" | "PG032"
        | "PG189" | "RB011" | "RD101" | "RT005" | "RT160" | "TG102" => &[Higher],
        "AL014" | "BK003" | "BK105" | "BK172" | "K8022" | "PG015" | "PG035" | "PG190" | "RD009" | "TG011" => &[Lower],
        "DN009" | "RD007" | "RD011" | "RD020" | "TG001" | "TG003" | "TG012" => &[Higher, Lower],
        "TG002" => &[Higher, Higher],
        _ => &[],
    }
}

/// The numbers in the text under the marked place.
fn label_scale(rule: &str) -> &'static [WorseIf] {
    match rule {
        "AL014" | "BK003" | "K8022" | "LB003" | "PG015" | "PG039" | "PG112" => &[Higher],
        "BK015" | "BK140" | "K8013" | "K8017" | "K8020" | "K8021" | "K8131" | "PG133" => &[Lower],
        "K8014" => &[Lower, Lower],
        "LB007" => &[Higher, Lower],
        _ => &[],
    }
}

/// The marked value itself.
fn value_scale(rule: &str) -> &'static [WorseIf] {
    match rule {
        "AL005" | "BK172" | "K8026" | "K8131" | "PG026" | "PG033" | "PG103" => &[Higher],
        "BK105" | "BK170" | "K8033" | "PG001" | "PG012" | "PG104" => &[Lower],
        _ => &[],
    }
}

/// The rules whose title varies with a value, although the fault at that place stays the same.
const IDENTIFIED_BY_PLACE: [&str; 6] = ["K8002", "K8010", "K8109", "PG002", "RB011", "TG004"];

/// The words of a title that tell one fault from another.
pub(super) fn identifying_words(finding: &Diagnostic) -> String {
    if IDENTIFIED_BY_PLACE.contains(&&*finding.id) {
        return String::new();
    }
    let has_scale = !title_scale(&finding.id).is_empty();
    let is_measure = |word: &str| has_scale && (parse_number(word).is_some() || unit_seconds(word).is_some());
    let words = split_words(&finding.title).filter(|word| !is_measure(word));
    words.map(strip_image_version).collect::<Vec<_>>().join(" ")
}

/// A Rego policy often quotes a whole image, whose version changes in every release.
fn strip_image_version(word: &str) -> &str {
    let image = ImageName::parse(word);
    let has_version = image.has_digest || image.tag.contains(|c: char| c.is_ascii_digit());
    if has_version && image.repository.contains('/') {
        image.repository
    } else {
        word
    }
}

/// The numbers of a finding, with signs that make a higher number worse. A number that it does not show is `None`.
pub(super) struct FindingSeverity(Vec<Option<f64>>);

impl FindingSeverity {
    /// Measures a finding that marks `value`.
    pub(super) fn measure(finding: &Diagnostic, value: &str) -> Self {
        let mut scores = Vec::new();
        for (text, scale) in [
            (finding.title.as_str(), title_scale(&finding.id)),
            (finding.primary.text.as_str(), label_scale(&finding.id)),
            (value, value_scale(&finding.id)),
        ] {
            let mut numbers = read_numbers(text).into_iter();
            scores.extend(scale.iter().map(|direction| match direction {
                Higher => numbers.next(),
                Lower => numbers.next().map(|number| -number),
            }));
        }

        // A channel such as `stable` is not pinned either, but `latest` follows every push.
        if finding.id == "K8002" {
            let is_latest = matches!(ImageName::parse(value).tag, "" | "latest");
            scores.push(Some(f64::from(is_latest)));
        }
        Self(scores)
    }

    pub(super) fn exceeds(&self, former: &Self) -> bool {
        self.0.iter().zip(&former.0).any(|(now, before)| now > before)
    }
}

fn split_words(text: &str) -> impl Iterator<Item = &str> {
    text.split_whitespace().map(|word| word.trim_end_matches([',', ':']))
}

/// The numbers of a text, with times in seconds: "2 pods for 1 h 5 min" gives 2 and 3900.
fn read_numbers(text: &str) -> Vec<f64> {
    let mut numbers: Vec<f64> = Vec::new();
    let mut words = split_words(text).peekable();
    let mut follows_time = false;
    while let Some(word) = words.next() {
        let Some(number) = parse_number(word) else {
            follows_time = false;
            continue;
        };
        let unit = words
            .next_if(|unit| unit_seconds(unit).is_some())
            .and_then(unit_seconds);
        match (numbers.last_mut(), unit) {
            (Some(time), Some(seconds)) if follows_time => *time += number * seconds,
            _ => numbers.push(number * unit.unwrap_or(1.0)),
        }
        follows_time = unit.is_some();
    }
    numbers
}

/// Parses a number, a percentage, a time in seconds or a size in bytes.
fn parse_number(word: &str) -> Option<f64> {
    if !word.starts_with(|c: char| c.is_ascii_digit()) {
        return None;
    }
    let plain = word.trim_end_matches('%').parse().ok();
    plain
        .or_else(|| Some(prometheus_duration(word)?.as_secs_f64()))
        .or_else(|| Some(postgres_size(word, 1)?.ok()? as f64))
        .or_else(|| Some(kubernetes_quantity(word.trim_end_matches('B'))? as f64 / kubernetes_quantity("1")? as f64))
}

/// The units of a time in text for people.
fn unit_seconds(word: &str) -> Option<f64> {
    match word {
        "s" => Some(1.0),
        "min" => Some(60.0),
        "h" => Some(3_600.0),
        "days" => Some(86_400.0),
        _ => None,
    }
}
