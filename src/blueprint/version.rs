//! Whether this is the version of hagen that a blueprint or a configuration file asks for.

use semver::{Version, VersionReq};

use crate::diagnostics::{Diagnostic, Place};

/// The version of this program.
pub const VERSION: &str = env!("CARGO_PKG_VERSION");

/// Checks this version against a requirement: `0.2.0` is exact, `0.2` a prefix, `>=0.2, <0.4` a range.
pub fn problem(wanted: &str, place: Place) -> Option<Diagnostic> {
    let shown = wanted.escape_debug();
    match meets_requirement(wanted, VERSION) {
        Some(true) => None,
        Some(false) => Some(
            Diagnostic::error(
                "BP302",
                place,
                format!("this file requires hagen {shown}, but this is hagen {VERSION}"),
            )
            .because("another version may render different files and report different findings")
            .fix(format!(
                "install hagen {shown}; or, to upgrade, use `{VERSION}` and render again"
            )),
        ),
        None => Some(
            Diagnostic::error("BP302", place, format!("`{shown}` is not a valid version of hagen"))
                .because("a version is three numbers, a prefix of them, or a range such as \">=0.2, <0.4\"")
                .fix(format!("use `{VERSION}`")),
        ),
    }
}

fn meets_requirement(wanted: &str, version: &str) -> Option<bool> {
    let wanted = wanted.trim().trim_start_matches(['v', 'V']);
    // Cargo lets a bare version match later ones. Here it pins the rendered bytes.
    let exactly = if wanted.starts_with(|c: char| c.is_ascii_digit()) {
        "="
    } else {
        ""
    };
    Some(
        VersionReq::parse(&format!("{exactly}{wanted}"))
            .ok()?
            .matches(&Version::parse(version).ok()?),
    )
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_bare_version_means_itself_and_no_later_one() {
        for (verdict, all) in [
            (
                Some(true),
                &["1.4.2", "v1.4.2", "1.4", "1", "1.4.x", ">=1.2, <2", "^1.1"][..],
            ),
            (Some(false), &["1.4.1", "1.3", "2", "<1.4"]),
            (None, &["", "latest", "1.4.2.1"]),
        ] {
            all.iter()
                .for_each(|wanted| assert_eq!(super::meets_requirement(wanted, "1.4.2"), verdict, "{wanted}"));
        }
    }
}
