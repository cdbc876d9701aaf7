//! Rewrites YAML that libyaml accepts into the form that the strict parser takes.

use granit_parser::{Options, Parser, StrInput};

pub(super) const MAX_DEPTH: usize = 64;
/// The most bytes that are read again to join the lines of quoted values.
const MAX_REREAD_BYTES: usize = 16 << 20;

/// The suffix of the parser's error for an under-indented line of a quoted value.
const UNDER_INDENTED: &str = "multiline quoted scalar";

/// Moves a `|` or `>` that stands level with its key behind that key, because libyaml accepts it. No offset changes.
pub(super) fn join_block_indicators(text: &str) -> String {
    let mut joined = String::with_capacity(text.len());
    for line in text.split_inclusive('\n') {
        let is_indicator = matches!(line.trim(), "|" | "|-" | "|+" | ">" | ">-" | ">+");
        if is_indicator && joined.trim_end().ends_with(':') {
            let key_end = joined.trim_end().len();
            joined.replace_range(key_end.., &" ".repeat(joined.len() - key_end));
        }
        joined.push_str(line);
    }
    joined
}

/// Joins each under-indented line of a quoted value to the line above, because libyaml accepts such lines. No offset
/// changes.
pub(super) fn join_quoted_lines(text: &str) -> String {
    let mut text = text.to_owned();
    let mut from = 0;
    let mut spent = 0;
    while spent < MAX_REREAD_BYTES {
        let error = new_parser(&text[from..])
            .find_map(Result::err)
            .filter(|error| error.info().ends_with(UNDER_INDENTED));
        let Some(at) = error.and_then(|error| error.marker().byte_offset()) else {
            break;
        };
        let Some(end) = text
            .get(from..from + at)
            .and_then(|read| read.rfind('\n'))
            .map(|end| from + end)
        else {
            break;
        };
        let start = end - usize::from(text[..end].ends_with('\r'));
        // Only the current document is read again.
        from += ["\n---\n", "\n---\r\n"]
            .iter()
            .find_map(|line| text[from..end].rfind(line))
            .unwrap_or(0);
        text.replace_range(start..=end, &" ".repeat(end + 1 - start));
        spent += at;
    }
    text
}

pub(super) fn new_parser(text: &str) -> Parser<'_, StrInput<'_>> {
    let mut options = Options::default();
    options.flow_nesting_limit = MAX_DEPTH;
    options.block_nesting_limit = MAX_DEPTH;
    Parser::new_from_str_with_options(text, options)
}
