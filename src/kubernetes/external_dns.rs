//! The annotations of external-dns.

/// By default, 0.22 reads only the first prefix, and earlier versions only the second (F-DN-19).
const PREFIXES: [&str; 2] = ["external-dns.kubernetes.io/", "external-dns.alpha.kubernetes.io/"];

/// Both annotations for a setting such as `hostname`.
pub(crate) fn annotations(setting: &str) -> [String; 2] {
    PREFIXES.map(|prefix| format!("{prefix}{setting}"))
}

/// The setting that an annotation holds, if it is one of external-dns.
pub(crate) fn setting(annotation: &str) -> Option<&str> {
    PREFIXES.iter().find_map(|prefix| annotation.strip_prefix(prefix))
}
