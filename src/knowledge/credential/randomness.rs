//! Tells generated text from words.

fn alphanumeric_runs(text: &str) -> impl Iterator<Item = &str> {
    text.split(|c: char| !c.is_ascii_alphanumeric())
}

/// Whether a text has upper case, lower case and digits.
pub(super) fn has_mixed_classes(text: &str) -> bool {
    [u8::is_ascii_uppercase, u8::is_ascii_lowercase, u8::is_ascii_digit]
        .iter()
        .all(|class| text.as_bytes().iter().any(class))
}

/// Whether at least `length` characters in a row mix letters with digits, or look random.
pub(super) fn has_mixed_run(text: &str, length: usize) -> bool {
    let is_mixed = |run: &str| run.contains(char::is_numeric) && run.contains(char::is_alphabetic);
    alphanumeric_runs(text).any(|run| run.len() >= length && is_mixed(run)) || has_random_run(text)
}

/// Whether a part looks like random Base64. Hexadecimal does not count, because digests and commits have that form.
pub(super) fn has_random_run(text: &str) -> bool {
    let class = |byte: u8| (byte.is_ascii_digit(), byte.is_ascii_uppercase());
    alphanumeric_runs(text).filter(|run| run.len() >= 16).any(|run| {
        // Random text changes its class at about 60% of its characters, and camel case twice a word.
        let changes = run
            .as_bytes()
            .windows(2)
            .filter(|pair| class(pair[0]) != class(pair[1]))
            .count();
        changes * 2 >= run.len() && run.contains(char::is_uppercase) && run.contains(char::is_lowercase)
    })
}
