//! The words that tell one fault of a rule from another.

use crate::diagnostics::Diagnostic;
use crate::knowledge::image::ImageName;

/// The rules whose title varies with a value, although the fault at that place stays the same.
const IDENTIFIED_BY_PLACE: [&str; 6] = ["K8002", "K8010", "K8109", "PG002", "RB011", "TG004"];

/// The name that the rule gives to the fault, or else the whole title.
pub(super) fn identifying_words(finding: &Diagnostic) -> String {
    if IDENTIFIED_BY_PLACE.contains(&&*finding.id) {
        return String::new();
    }
    if !finding.identity.is_empty() {
        return finding.identity.join("\n");
    }
    let words = finding.title.split_whitespace();
    let words = words.map(|word| strip_image_version(word.trim_end_matches([',', ':'])));
    words.collect::<Vec<_>>().join(" ")
}

/// A Rego policy often quotes a whole image, whose version changes in every release.
fn strip_image_version(word: &str) -> &str {
    let image = ImageName::parse(word);
    let has_version = image.has_digest || image.tag.contains(|c: char| c.is_ascii_digit());
    if has_version && image.repository.contains('/') {
        image.repository
    } else {
        word
    }
}
