//! Enforces the style rules for Rust that Clippy has no lint for.
//!
//! The checks read tokens instead of a syntax tree, so that they also reach the code inside macro calls.

use std::path::{Path, PathBuf};

use proc_macro2::{Delimiter, TokenStream, TokenTree};
use rayon::prelude::*;

use crate::support::sample;

const SPLIT_THE_TUPLE: &str = "bind or assign each value of this tuple in its own statement";
const USE_IF: &str = "use `if` instead of a match on `true` and `false`";

fn is_punctuation(token: &TokenTree, wanted: char) -> bool {
    matches!(token, TokenTree::Punct(punctuation) if punctuation.as_char() == wanted)
}

fn is_word(token: &TokenTree, wanted: &str) -> bool {
    matches!(token, TokenTree::Ident(word) if word == wanted)
}

fn is_block(token: &TokenTree) -> bool {
    matches!(token, TokenTree::Group(group) if group.delimiter() == Delimiter::Brace)
}

/// Whether the token is a list in parentheses, such as `(a, b)`.
fn is_tuple(token: &TokenTree) -> bool {
    let TokenTree::Group(group) = token else { return false };
    group.delimiter() == Delimiter::Parenthesis && group.stream().into_iter().any(|inner| is_punctuation(&inner, ','))
}

/// Whether `tokens` begin with `(a, b) = (x, y)`, with or without a type. `previous` is the token before them.
fn starts_tuple_binding(previous: Option<&TokenTree>, tokens: &[TokenTree]) -> bool {
    // In `const RANGE: (u8, u8) = (1, 2)`, the first list is a type, and the tuple stays one value.
    if previous.is_some_and(|token| is_punctuation(token, ':')) {
        return false;
    }

    let (pattern, after_pattern) = match tokens {
        [pattern, colon, _type, rest @ ..] if is_punctuation(colon, ':') => (pattern, rest),
        [pattern, rest @ ..] => (pattern, rest),
        [] => return false,
    };
    let [equals, value, after_value @ ..] = after_pattern else {
        return false;
    };

    // `(x, y).max(other)` computes its result from the whole tuple.
    let calls_method = after_value.first().is_some_and(|token| is_punctuation(token, '.'));
    is_punctuation(equals, '=') && is_tuple(pattern) && is_tuple(value) && !calls_method
}

/// Whether `tokens` begin a match arm for `true` or `false`. Clippy's `match_bool` only finds matches with two arms.
fn starts_boolean_arm(previous: Option<&TokenTree>, tokens: &[TokenTree]) -> bool {
    let [pattern, second, third, ..] = tokens else {
        return false;
    };
    if !is_word(pattern, "true") && !is_word(pattern, "false") {
        return false;
    }

    let begins_arm = previous.is_none_or(|token| is_punctuation(token, ',') || is_block(token));
    let has_arrow = is_punctuation(second, '=') && is_punctuation(third, '>');
    begins_arm && (has_arrow || is_word(second, "if"))
}

/// The line and the advice for each violation.
fn find_violations(code: TokenStream) -> Vec<(usize, &'static str)> {
    let tokens: Vec<TokenTree> = code.into_iter().collect();
    let mut violations = Vec::new();
    for (index, token) in tokens.iter().enumerate() {
        let (before, rest) = tokens.split_at(index);
        if starts_tuple_binding(before.last(), rest) {
            violations.push((token.span().start().line, SPLIT_THE_TUPLE));
        }
        if starts_boolean_arm(before.last(), rest) {
            violations.push((token.span().start().line, USE_IF));
        }
        if let TokenTree::Group(group) = token {
            violations.extend(find_violations(group.stream()));
        }
    }
    violations
}

fn rust_files() -> Vec<PathBuf> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    ["build.rs", "src", "tests"]
        .iter()
        .flat_map(|top| walkdir::WalkDir::new(root.join(top)).sort_by_file_name())
        .map(|entry| entry.unwrap().into_path())
        .filter(|path| path.extension().is_some_and(|extension| extension == "rs"))
        .collect()
}

fn describe_violations(path: &Path) -> Vec<String> {
    let code = std::fs::read_to_string(path).unwrap();
    find_violations(code.parse().unwrap())
        .into_iter()
        .map(|(line, advice)| format!("{}:{line}: {advice}", path.display()))
        .collect()
}

#[test]
fn no_code_binds_a_tuple_of_values_or_matches_on_a_boolean() {
    let files = rust_files();
    assert!(files.iter().any(|path| path.ends_with("src/lib.rs")), "{files:?}");

    let files = sample(files, 8);
    let violations: Vec<String> = files.par_iter().flat_map(|path| describe_violations(path)).collect();
    assert!(violations.is_empty(), "{}", violations.join("\n"));
}

#[test]
fn each_form_of_a_violation_is_found_on_its_line() {
    for (code, advice) in [
        ("let (a, b) = (x, y);", SPLIT_THE_TUPLE),
        ("let (mut a, b): (u8, _) =\n(x(1, 2), y,);", SPLIT_THE_TUPLE),
        ("let (Some(a), None) = (x, y) else { return };", SPLIT_THE_TUPLE),
        ("if let (Some(a), true) = (x, y) {}", SPLIT_THE_TUPLE),
        ("(self.a, self.b) = (x, y);", SPLIT_THE_TUPLE),
        ("proptest! { fn test() { let (a, b) = (x, y); } }", SPLIT_THE_TUPLE),
        ("match a { true => 1, _ => 2 }", USE_IF),
        ("match a { _ if b => {} false if c => {} _ => {} }", USE_IF),
    ] {
        let function = format!("fn example() {{\n{code}\n}}");
        assert_eq!(find_violations(function.parse().unwrap()), [(2, advice)], "{code}");
    }
}

#[test]
fn a_tuple_that_is_one_value_is_allowed() {
    for code in [
        "let (a, b) = split(x, y);",
        "let (a, b) = if c { (x, y) } else { (y, x) };",
        "let (a, b) = (x, y).max(other);",
        "let pair = (x, y);",
        "const RANGE: (u8, u8) = (1, 2);",
        "assert!((a, b) == (x, y));",
        "match (a, b) { (true, None) => (1, 2), _ if c == true => (3, 4), _ => (5, 6) }",
        "let text = \"let (a, b) = (x, y);\"; // let (a, b) = (x, y);",
    ] {
        assert_eq!(find_violations(code.parse().unwrap()), [], "{code}");
    }
}
