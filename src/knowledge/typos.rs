//! Tells a typo from another name.

/// Whether a name is a typo of another. A different word or number names a different object: `user-api`, `api-v2`.
pub(crate) fn is_mistyped(name: &str, other: &str) -> bool {
    let front = name
        .bytes()
        .zip(other.bytes())
        .take_while(|(left, other)| left == other)
        .count();
    let name = &name.as_bytes()[front..];
    let other = &other.as_bytes()[front..];
    let back = name
        .iter()
        .rev()
        .zip(other.iter().rev())
        .take_while(|(left, other)| left == other)
        .count();
    [name, other]
        .iter()
        .all(|rest| rest.len() - back <= 2 && !rest[..rest.len() - back].iter().any(u8::is_ascii_digit))
}
