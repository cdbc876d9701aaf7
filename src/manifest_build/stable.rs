//! Makes a chart's output the same on every run, although its templates may use the clock and random functions.

use std::collections::HashSet;
use std::sync::LazyLock;

use regex_lite::{Captures, Regex};

use super::program::BuildInput;

/// Stands for a random word. It must not look like a placeholder that somebody forgot to fill in.
pub(super) const RANDOM_WORD: &str = "r4nd0m42";

/// The functions of Helm's templates that use chance or the clock.
const UNSTABLE_FUNCTIONS: [&str; 20] = [
    "ago",
    "bcrypt",
    "encryptAES",
    "genCA",
    "genCAWithKey",
    "genPrivateKey",
    "genSelfSignedCert",
    "genSelfSignedCertWithKey",
    "genSignedCert",
    "genSignedCertWithKey",
    "htpasswd",
    "now",
    "randAlpha",
    "randAlphaNum",
    "randAscii",
    "randBytes",
    "randInt",
    "randNumeric",
    "shuffle",
    "uuidv4",
];

/// Whether a second run of Helm may print something else. With `tpl`, any file or value can be a template.
pub(super) fn may_be_random(input: &BuildInput) -> bool {
    // The templates of a packed subchart are not visible.
    let has_archive = input
        .files()
        .any(|(path, _)| path.extension().is_some_and(|extension| extension == "tgz"));
    let mut texts = input.files().map(|(_, bytes)| String::from_utf8_lossy(bytes));
    has_archive
        || input.arguments.iter().any(|text| calls_unstable_function(text))
        || texts.any(|text| calls_unstable_function(&text))
}

fn calls_unstable_function(text: &str) -> bool {
    // An action counts up to its last `}}`, because an earlier one may be inside a string.
    let actions = text
        .split("{{")
        .skip(1)
        .map(|rest| rest.rsplit_once("}}").map_or(rest, |(action, _)| action));
    actions
        .flat_map(|action| action.split(|c: char| !c.is_alphanumeric() && !matches!(c, '.' | '$' | '_')))
        .any(|word| UNSTABLE_FUNCTIONS.contains(&word))
}

/// Replaces calls of `now`, which two runs in the same second would not reveal.
pub(super) fn freeze_clock(template: &str) -> String {
    static TOKEN: LazyLock<Option<Regex>> = LazyLock::new(|| Regex::new(r#""(?:\\.|[^"\\])*"|`[^`]*`?|[\w.$]+"#).ok());
    let Some(token) = TOKEN.as_ref().filter(|_| template.contains("now")) else {
        return template.to_owned();
    };
    let freeze = |found: &Captures<'_>| match &found[0] {
        "now" => r#"(toDate "2006-01-02" "2020-01-01")"#.to_owned(),
        other => other.to_owned(),
    };
    let parts = template.split_inclusive("}}").map(|part| {
        let (text, action) = part.split_at(part.find("{{").unwrap_or(part.len()));
        // The regex is slow, and large charts have thousands of actions.
        if !action.contains("now") {
            return part.to_owned();
        }
        format!("{text}{}", token.replace_all(action, freeze))
    });
    parts.collect()
}

/// Replaces the words in which two runs differ by a constant.
pub(super) fn mask_random(first: &str, second: &str) -> String {
    let mut others = second.split_inclusive("\n---\n");
    let documents = first.split_inclusive("\n---\n").map(|document| {
        let other = others.next().unwrap_or_default();
        if document == other || document.lines().count() != other.lines().count() {
            return document.to_owned();
        }
        // A line that has only moved comes from a loop over unsorted keys.
        let known: HashSet<&str> = other.split_inclusive('\n').collect();
        let pairs = document.split_inclusive('\n').zip(other.split_inclusive('\n'));
        pairs
            .map(|(line, other)| {
                if known.contains(line) {
                    line.to_owned()
                } else {
                    mask_line(line, other)
                }
            })
            .collect()
    });
    documents.collect()
}

fn mask_line(line: &str, other: &str) -> String {
    let is_separator = |c: char| !c.is_alphanumeric() && !matches!(c, '+' | '/' | '=');
    if !line.matches(is_separator).eq(other.matches(is_separator)) {
        // Random punctuation hides where the words end, so the whole value goes.
        let key = line
            .split_once(": ")
            .filter(|(key, _)| other.starts_with(key) && !key.contains(['{', '[', '"', '\'']));
        return key.map_or_else(|| line.to_owned(), |(key, _)| format!("{key}: {RANDOM_WORD}\n"));
    }
    let is_number = |word: &str| {
        word.trim_end_matches(is_separator)
            .bytes()
            .all(|byte| byte.is_ascii_digit())
    };
    let words = line
        .split_inclusive(is_separator)
        .zip(other.split_inclusive(is_separator))
        .map(|(word, other)| {
            let (own, separator) = word.split_at(word.trim_end_matches(is_separator).len());
            let constant = if is_number(word) && is_number(other) {
                "1"
            } else {
                RANDOM_WORD
            };
            format!("{}{separator}", if word == other { own } else { constant })
        });
    words.collect()
}
