//! Whether this is the version of hagen that a blueprint or a configuration file asks for.

use semver::{Version, VersionReq};

use crate::diagnostics::{Diagnostic, Place};

/// The version of this program.
pub const VERSION: &str = env!("CARGO_PKG_VERSION");

/// What is wrong where a version is wanted: `0.2.0` is that one, `0.2` any that begins so, `>=0.2, <0.4` a range.
pub fn problem(wanted: &str, place: Place) -> Option<Diagnostic> {
    let shown = wanted.escape_debug();
    match matches(wanted, VERSION) {
        Some(true) => None,
        Some(false) => Some(
            Diagnostic::error("BP302", place, format!("this file requires hagen {shown}, but this is hagen {VERSION}"))
                .because("another version may render different files and report different findings")
                .fix(format!("install hagen {shown}; or, to upgrade, write `{VERSION}` and render again")),
        ),
        None => Some(
            Diagnostic::error("BP302", place, format!("`{shown}` is not a valid version of hagen"))
                .because("a version is three numbers, a prefix of them, or a range such as \">=0.2, <0.4\"")
                .fix(format!("write `{VERSION}`")),
        ),
    }
}

fn matches(wanted: &str, version: &str) -> Option<bool> {
    let wanted = wanted.trim().trim_start_matches(['v', 'V']);
    // To Cargo a bare version also means later ones. Who names one here wants the same bytes.
    let exactly = if wanted.starts_with(|c: char| c.is_ascii_digit()) { "=" } else { "" };
    Some(VersionReq::parse(&format!("{exactly}{wanted}")).ok()?.matches(&Version::parse(version).ok()?))
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_bare_version_means_itself_and_no_later_one() {
        for (verdict, all) in [
            (Some(true), &["1.4.2", "v1.4.2", "1.4", "1", "1.4.x", ">=1.2, <2", "^1.1"][..]),
            (Some(false), &["1.4.1", "1.3", "2", "<1.4"]),
            (None, &["", "latest", "1.4.2.1"]),
        ] {
            all.iter().for_each(|wanted| assert_eq!(super::matches(wanted, "1.4.2"), verdict, "{wanted}"));
        }
    }
}
