//! The paths of flattened attributes.

/// `env.value` for `env[PORT].value`.
pub(super) fn without_keys(path: &str) -> String {
    path.split('[')
        .map(|part| part.split_once(']').map_or(part, |(_, rest)| rest))
        .collect()
}

/// `a`, `a.b[x.y]` and `a.b[x.y].c` for the last of them.
pub(super) fn path_prefixes(path: &str) -> impl Iterator<Item = &str> {
    let mut is_in_key = false;
    let parents = path.char_indices().filter_map(move |(at, c)| {
        is_in_key = c == '[' || is_in_key && c != ']';
        (c == '.' && !is_in_key).then(|| &path[..at])
    });
    parents.chain([path])
}
