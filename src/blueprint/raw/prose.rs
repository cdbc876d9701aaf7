//! Free text. Users may write it over several lines, with `>` or `|`; hagen joins the lines, so that the text is safe
//! in a label, a comment or a table.

use serde::{Deserialize, Deserializer};

/// The form of free text: not blank, and without control characters other than line breaks and tabs.
pub(crate) const PROSE: &str = concat!(
    r"^[^\x00-\x08\x0B\x0C\x0E-\x1F\x7F-\x9F\u2028\u2029\uFEFF]*",
    r"[^\s\u00A0\u1680\u2000-\u200F\u202F\u205F\u2060\u3000\x00-\x1F\x7F-\x9F\u2028\u2029\uFEFF]",
    r"[^\x00-\x08\x0B\x0C\x0E-\x1F\x7F-\x9F\u2028\u2029\uFEFF]*$"
);

/// The form of a shell command: one line, and the line break that a block scalar adds. Joining several lines would
/// change what they do.
pub(crate) const COMMAND: &str = concat!(
    r"^[^\x00-\x1F\x7F-\x9F\u2028\u2029\uFEFF]*",
    r"[^\s\u00A0\u1680\u2000-\u200F\u202F\u205F\u2060\u3000\x00-\x1F\x7F-\x9F\u2028\u2029\uFEFF]",
    r"[^\x00-\x1F\x7F-\x9F\u2028\u2029\uFEFF]*\n*$"
);

const SEPARATORS: [char; 3] = ['\n', '\r', '\t'];

/// A value whose texts can be put on one line each.
pub(crate) trait JoinLines {
    fn join_lines(self) -> Self;
}

impl JoinLines for String {
    fn join_lines(self) -> Self {
        if !self.contains(SEPARATORS) {
            return self;
        }
        self.split(SEPARATORS)
            .map(str::trim_ascii)
            .filter(|line| !line.is_empty())
            .collect::<Vec<_>>()
            .join(" ")
    }
}

impl JoinLines for Option<String> {
    fn join_lines(self) -> Self {
        self.map(String::join_lines)
    }
}

impl JoinLines for Vec<String> {
    fn join_lines(self) -> Self {
        self.into_iter().map(String::join_lines).collect()
    }
}

/// Reads a field that has the pattern [`PROSE`] or [`COMMAND`].
pub(crate) fn joined<'de, D: Deserializer<'de>, T: Deserialize<'de> + JoinLines>(from: D) -> Result<T, D::Error> {
    T::deserialize(from).map(T::join_lines)
}
