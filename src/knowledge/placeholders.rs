//! The text that stands for a value which a repository does not reveal: an unread variable, or an encrypted value.

pub(crate) const PREFIX: &str = "hagen-unknown-";

/// The result is valid as a name, a label and a part of a host name, so that the object can still be built and read.
pub(crate) fn placeholder(name: &str) -> String {
    let word = name
        .to_ascii_lowercase()
        .replace(|c: char| !c.is_ascii_alphanumeric(), "-");
    match word.trim_matches('-') {
        "" => format!("{PREFIX}value"),
        word => format!("{PREFIX}{word}"),
    }
}

pub(crate) fn has_placeholder(text: &str) -> bool {
    text.contains(PREFIX)
}
