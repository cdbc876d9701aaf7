//! Turns the names of objects into names that the language takes.

const MAX_LENGTH: usize = 40;

/// Whether the language takes a text as a name.
pub(super) fn is_name(name: &str) -> bool {
    name.len() <= MAX_LENGTH
        && name.starts_with(|c: char| c.is_ascii_lowercase())
        && !name.ends_with('-')
        && name
            .bytes()
            .all(|b| b.is_ascii_lowercase() || b.is_ascii_digit() || b == b'-')
}

/// The valid name nearest to `wanted`, numbered if it is taken.
pub(super) fn unique_name(wanted: &str, is_taken: impl Fn(&str) -> bool) -> String {
    let mut name = valid_name(wanted);
    let mut number = 1;
    while is_taken(&name) {
        number += 1;
        name = valid_name(&format!("{wanted}-{number}"));
    }
    name
}

/// A long name loses its middle: charts put the release first and the component last.
fn valid_name(wanted: &str) -> String {
    if is_name(wanted) {
        return wanted.to_owned();
    }
    let lower = wanted.to_ascii_lowercase();
    let mut words: Vec<&str> = lower
        .split(|c: char| !c.is_ascii_alphanumeric())
        .filter(|it| !it.is_empty())
        .collect();
    if !words
        .first()
        .is_some_and(|word| word.starts_with(|c: char| c.is_ascii_lowercase()))
    {
        words.insert(0, "x");
    }
    let mut length = words.join("-").len();
    while length > MAX_LENGTH && words.len() > 3 {
        length -= words.remove(1).len() + 1;
    }
    let mut name = words.join("-");
    if length > MAX_LENGTH {
        name.replace_range(MAX_LENGTH / 2..length - MAX_LENGTH / 2, "");
    }
    name
}
