//! Searches a long text for a word.

/// `str::contains` for long texts, which that searches slowly in an unoptimised build.
pub(crate) fn has_text(text: &str, part: &str) -> bool {
    memchr::memmem::find(text.as_bytes(), part.as_bytes()).is_some()
}
