//! The distribution that an image of PostgreSQL is built on. Its C library decides how text sorts and what `lower()`
//! returns, and so what belongs where in an index.

use super::engines::{EngineFamily, KnownEngine};

const CODE_NAMES: [(&str, &str); 11] = [
    ("jessie", "Debian 8"),
    ("stretch", "Debian 9"),
    ("buster", "Debian 10"),
    ("bullseye", "Debian 11"),
    ("bookworm", "Debian 12"),
    ("trixie", "Debian 13"),
    ("forky", "Debian 14"),
    ("focal", "Ubuntu 20.04"),
    ("jammy", "Ubuntu 22.04"),
    ("noble", "Ubuntu 24.04"),
    ("resolute", "Ubuntu 26.04"),
];

/// The prefixes of words such as `debian12` and `ubi9`.
const NUMBERED: [(&str, &str); 4] = [("debian", "Debian"), ("ubi", "RHEL"), ("rhel", "RHEL"), ("el", "RHEL")];

/// The distribution that the name or the tag of an image shows.
fn read_base(image: &str) -> Option<String> {
    let name = image.split('@').next()?.rsplit('/').next()?;
    // Bitnami writes `debian-12`.
    let name = name.replace("debian-", "debian");
    name.split(['-', '_', ':']).find_map(name_distribution)
}

fn name_distribution(word: &str) -> Option<String> {
    // musl sorts by bytes in all its versions.
    if word.starts_with("alpine") {
        return Some("Alpine".to_owned());
    }
    if let Some((_, title)) = CODE_NAMES.iter().find(|(code_name, _)| *code_name == word) {
        return Some((*title).to_owned());
    }
    NUMBERED.iter().find_map(|(prefix, title)| {
        let release: u8 = word.strip_prefix(prefix)?.parse().ok()?;
        Some(format!("{title} {release}"))
    })
}

/// Says what another distribution does to the data, for two images that are known to run PostgreSQL.
pub(crate) fn describe_other_base(before: &str, after: &str) -> Option<String> {
    let bases = [before, after].map(read_base);
    if bases[0] == bases[1] {
        return None;
    }
    let [old, new] = bases.map(|base| base.unwrap_or_else(|| "an unnamed distribution".to_owned()));
    Some(format!(
        "the image goes from {old} to {new}; under another C library, indexes on text can miss rows and accept \
         duplicates until you run REINDEX"
    ))
}

/// Like [`describe_other_base`], for the images of any program.
pub(crate) fn describe_other_postgres_base(before: &str, after: &str) -> Option<String> {
    let is_postgres = KnownEngine::from_image(before)?.family == EngineFamily::Postgres;
    describe_other_base(before, after).filter(|_| is_postgres)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_another_distribution_needs_a_reindex() {
        for (before, after, differs) in [
            ("postgres:16.9-bookworm", "postgres:16.10-bookworm", false),
            ("postgres:16.9-alpine3.21", "postgres:16.10-alpine3.22", false),
            ("postgres:16.9", "postgres:16.10", false),
            ("postgres:16.9-bookworm", "postgres:16.9-trixie", true),
            ("postgres:16.9", "postgres:16.9-alpine", true),
            (
                "bitnami/postgresql:16.1.0-debian-11-r5",
                "bitnami/postgresql:16.1.0-debian-11-r9",
                false,
            ),
            (
                "bitnami/postgresql:16.1.0-debian-11-r5",
                "bitnami/postgresql:16.2.0-debian-12-r1",
                true,
            ),
            ("redis:7.4-bookworm", "redis:7.4-alpine", false),
        ] {
            assert_eq!(
                describe_other_postgres_base(before, after).is_some(),
                differs,
                "{before} to {after}"
            );
        }
    }
}
