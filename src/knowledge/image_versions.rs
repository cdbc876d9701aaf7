//! The version that the name of an image shows, and whether a new image may use another format for its data.

use std::ops::{Range, RangeInclusive};

use super::engines::{EngineFamily, KnownEngine};
use super::image::{ImageName, image_program};

/// Smaller and larger numbers in the name of a PostgreSQL image are the version of an extension, or a date.
const POSTGRES_VERSIONS: Range<u32> = 9..30;
/// The versions that hagen runs. In a tag that may mean anything, another number is the version of something else.
const SUPPORTED_POSTGRES: RangeInclusive<u32> = 13..=19;
const LATEST: &str = "latest";

/// The two major versions of a database.
pub(crate) struct MajorChange {
    /// Such as `PostgreSQL`.
    pub engine: String,
    pub before: String,
    /// With the name of the engine, if that changes too.
    pub after: String,
}

/// `None` for other programs, and if the major version stays or the old image does not show it.
pub(crate) fn major_change(before_image: &str, after_image: &str) -> Option<MajorChange> {
    let engine = KnownEngine::from_image(before_image).filter(|engine| engine.is_database)?;
    let next_engine = KnownEngine::from_image(after_image).unwrap_or(engine);
    let before = major_version(engine, before_image)?;

    let name = ImageName::parse(after_image);
    let is_floating = name.tag == LATEST || name.tag.is_empty() && !name.has_digest;
    let mut after = major_version(next_engine, after_image).or(is_floating.then(|| LATEST.to_owned()))?;
    if next_engine.name != engine.name {
        after = format!("{} {after}", next_engine.title);
    }

    // `mysql:8` may stand for `mysql:8.4`.
    let is_same = before.split('.').zip(after.split('.')).all(|(old, new)| old == new);
    (!is_same).then(|| MajorChange {
        engine: engine.title.clone(),
        before,
        after,
    })
}

/// The numbers with which a text begins: 16 and 4 in `v16.4-alpine`.
fn leading_numbers(text: &str) -> Vec<u32> {
    let version = text.trim_start_matches('v');
    let end = version.find(|c: char| !c.is_ascii_digit() && c != '.');
    let numbers = version[..end.unwrap_or(version.len())].split('.');
    numbers.map_while(|number| number.parse().ok()).collect()
}

/// A hash may begin with digits, which are no version.
pub(crate) fn is_commit(tag: &str) -> bool {
    tag.len() >= 7 && tag.chars().all(|c| c.is_ascii_hexdigit()) && tag.contains(char::is_alphabetic)
}

/// The numbers with which the tag begins.
pub(crate) fn tag_numbers(image: &str) -> Vec<u32> {
    leading_numbers(ImageName::parse(image).tag)
}

/// The first numbers with a dot in any part of the tag: 16 and 4 in `ubi8-16.4-0`.
pub(crate) fn inner_tag_numbers(image: &str) -> Vec<u32> {
    let mut parts = ImageName::parse(image).tag.split('-').map(leading_numbers);
    parts.find(|numbers| numbers.len() > 1).unwrap_or_default()
}

/// The major version of an image that is known to be PostgreSQL's.
pub(crate) fn postgres_major(image: &str) -> Option<u32> {
    postgres_release(image)?.first().copied()
}

/// The major version that an image suggests although its tag may mean anything, as that of a self-built image does.
pub(crate) fn suggested_postgres_major(image: &str) -> Option<u32> {
    let is_postgres = KnownEngine::from_image(image).is_some_and(|engine| engine.family == EngineFamily::Postgres);
    let named = words_of_name(image).filter(|_| is_postgres);
    let words: Vec<&str> = ImageName::parse(image).tag.split(['-', '_']).collect();
    let is_date = words.len() >= 3 && words[..3].iter().all(|word| word.parse::<u32>().is_ok());
    let first = words.first().copied().filter(|_| !is_date);
    labelled_versions(image).chain(named).chain(first).find_map(plain_major)
}

/// The version may follow that of an extension, as in `2.17-pg16`, or be in the name, as in `spilo-17:4.0`.
fn postgres_release(image: &str) -> Option<Vec<u32>> {
    let tag = ImageName::parse(image).tag;
    let texts = labelled_versions(image).chain(words_of_name(image)).chain([tag]);
    let mut candidates = texts.map(leading_numbers);
    candidates.find(|numbers| numbers.first().is_some_and(|first| POSTGRES_VERSIONS.contains(first)))
}

/// The words of the tag that PostgreSQL's name precedes: `16` in `2.17-pg16`.
fn labelled_versions(image: &str) -> impl Iterator<Item = &str> {
    let words = ImageName::parse(image).tag.split(['-', '_']);
    words.filter_map(|word| {
        ["postgresql", "postgres", "pg"]
            .iter()
            .find_map(|label| word.strip_prefix(label))
    })
}

fn words_of_name(image: &str) -> impl Iterator<Item = &str> {
    image_program(image).split('-')
}

/// The major version in `17`, `17.5` or `17.5.0`. `17.03` and `17.3.2026` are dates.
fn plain_major(text: &str) -> Option<u32> {
    let is_minor = |minor: &str| minor.parse::<u8>().is_ok_and(|number| number.to_string() == minor);
    let major = match text.split('.').collect::<Vec<_>>()[..] {
        [major] => major,
        [major, minor] | [major, minor, "0"] if is_minor(minor) => major,
        _ => return None,
    };
    major.parse().ok().filter(|major| SUPPORTED_POSTGRES.contains(major))
}

/// The numbers of an engine's release that an image shows; empty if it shows none.
pub(crate) fn release_numbers(engine: &KnownEngine, image: &str) -> Vec<u32> {
    match engine.family {
        EngineFamily::Postgres => postgres_release(image).unwrap_or_default(),
        _ => tag_numbers(image),
    }
}

fn major_version(engine: &KnownEngine, image: &str) -> Option<String> {
    let numbers = release_numbers(engine, image);
    match (engine.family, &numbers[..]) {
        // In these series, the second number belongs to the major version.
        (EngineFamily::Postgres, [first @ ..=9, second, ..])
        | (EngineFamily::Mysql, [first @ ..=8, second, ..])
        | (EngineFamily::Mongo, [first @ ..=4, second, ..]) => Some(format!("{first}.{second}")),
        _ => numbers.first().map(u32::to_string),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_way_to_write_the_version_of_postgresql_is_read() {
        for (image, known, suggested) in [
            ("postgres:17.5-bookworm", Some(17), Some(17)),
            ("postgres:12.4", Some(12), None),
            ("postgres:18beta1", Some(18), None),
            ("pgvector/pgvector:0.8.0-pg16", Some(16), Some(16)),
            ("example.com/patroni:4.1.5_postgresql17", Some(17), Some(17)),
            ("ghcr.io/zalando/spilo-16:4.0-p2", Some(16), Some(16)),
            ("quay.io/sclorg/postgresql-15-c9s:20260101", Some(15), None),
            ("example.com:5000/db-14:1.2", Some(14), None),
            ("example.com/db:17.03", Some(17), None),
            ("example.com/db:17-03-2026", Some(17), None),
            ("postgres", None, None),
        ] {
            assert_eq!(postgres_major(image), known, "{image}");
            assert_eq!(suggested_postgres_major(image), suggested, "{image}");
        }
    }

    #[test]
    fn only_another_data_format_is_a_major_change() {
        for (before, after, expected) in [
            ("postgres:16.8-alpine", "docker.io/library/postgres:17", Some("17")),
            ("postgres:18", "postgres:17.6", Some("17")),
            ("postgres:16", "postgres", Some("latest")),
            ("postgres:16.8", "pgvector/pgvector:0.8.0-pg16", None),
            (
                "timescale/timescaledb:2.17-pg16",
                "timescale/timescaledb:2.17-pg17",
                Some("17"),
            ),
            (
                "ghcr.io/zalando/spilo-16:3.3-p1",
                "ghcr.io/zalando/spilo-16:4.0-p1",
                None,
            ),
            ("mysql:8.0.40", "mysql:8.4.3", Some("8.4")),
            ("mysql:8", "mysql:8.4.3", None),
            ("mysql:8.0", "mariadb:11.4", Some("MariaDB 11")),
            ("mariadb:11.7", "mariadb:11.8", None),
            ("mongo:4.2", "mongo:4.4", Some("4.4")),
            ("grafana/grafana:11.0.0", "grafana/grafana:12.0.0", None),
        ] {
            let found = major_change(before, after).map(|change| change.after);
            assert_eq!(found.as_deref(), expected, "{before} to {after}");
        }
    }
}
