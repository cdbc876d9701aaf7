//! Quotes words for a POSIX shell.

use std::borrow::Cow;

/// One word of a shell command, in quotes where it needs them.
pub(crate) fn shell_word(text: &str) -> Cow<'_, str> {
    let plain = |c: char| c.is_ascii_alphanumeric() || "-_./:@%+=,".contains(c);
    if !text.is_empty() && text.chars().all(plain) {
        return text.into();
    }
    format!("'{}'", text.replace('\'', "'\\''")).into()
}

/// A path as one word that no program takes for an option. `-` stays, because it stands for standard input.
pub(crate) fn shell_path(path: &str) -> String {
    if path.starts_with('-') && path != "-" {
        return shell_word(&format!("./{path}")).into_owned();
    }
    shell_word(path).into_owned()
}

/// Paths as the arguments of a command.
pub(crate) fn shell_paths(paths: impl IntoIterator<Item = impl AsRef<str>>) -> String {
    Vec::from_iter(paths.into_iter().map(|path| shell_path(path.as_ref()))).join(" ")
}
