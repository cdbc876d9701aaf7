//! Substitutes variables, and reads the names of programs.

/// The last part of a path.
pub(crate) fn basename(path: &str) -> &str {
    path.rsplit('/').next().unwrap_or(path)
}

pub(crate) fn is_shell(program: &str) -> bool {
    matches!(basename(program), "sh" | "bash" | "ash" | "dash")
}

/// A text with the value that a function gives for the name and the default of each variable.
pub(crate) fn expand_variables(text: &str, value: impl Fn(&str, Option<&str>) -> Option<String>) -> String {
    let mut filled = text.to_owned();
    // A value may hold other variables.
    for _ in 0..3 {
        let mut next = String::with_capacity(filled.len());
        let mut rest = filled.as_str();
        while let Some(at) = rest.find('$') {
            next.push_str(&rest[..at]);
            let behind = &rest[at + 1..];
            let braced = behind.strip_prefix('{');
            let inside = braced.unwrap_or(behind);
            let length = inside
                .find(|c: char| !c.is_ascii_alphanumeric() && c != '_')
                .unwrap_or(inside.len());
            let (name, mut left) = inside.split_at(length);
            // `${name:-default}`
            let mut default = None;
            if braced.is_some()
                && let Some((modifier, end)) = left.split_once('}')
            {
                default = modifier.strip_prefix(":-");
                left = end;
            }
            match value(name, default) {
                Some(value) if !name.is_empty() && next.len() + value.len() < 4096 => next.push_str(&value),
                _ => next.push_str(&rest[at..rest.len() - left.len()]),
            }
            rest = left;
        }
        next.push_str(rest);
        if next == filled {
            break;
        }
        filled = next;
    }
    filled
}
