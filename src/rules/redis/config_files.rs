//! Redis and its sentinels as files configure them.

use crate::document::Node;
use crate::document::node::Entry;

/// Finds a directive and its value. The last occurrence wins.
pub(crate) fn find_directive<'a>(file: &'a Node, name: &str) -> Option<(&'a Entry, &'a str)> {
    let entry = file
        .map()?
        .iter()
        .rev()
        .find(|entry| entry.key.eq_ignore_ascii_case(name))?;
    Some((entry, directive_value(entry)))
}

/// The value without surrounding quotes.
pub(crate) fn directive_value(entry: &Entry) -> &str {
    let text = entry.value.scalar().map_or("", |scalar| scalar.text.trim());
    let quoted = ['"', '\'']
        .into_iter()
        .find_map(|quote| text.strip_prefix(quote)?.strip_suffix(quote));
    quoted.unwrap_or(text)
}

/// A directive's first argument. An invalid inline comment may follow it (RD002).
pub(crate) fn first_argument<'a>(file: &'a Node, name: &str) -> Option<(&'a Entry, &'a str)> {
    let (entry, words) = find_directive(file, name)?;
    Some((entry, words.split_whitespace().next().unwrap_or_default()))
}

/// Whether a directive is set to `yes`.
pub(crate) fn is_on(file: &Node, name: &str) -> bool {
    first_argument(file, name).is_some_and(|(_, word)| word.eq_ignore_ascii_case("yes"))
}
