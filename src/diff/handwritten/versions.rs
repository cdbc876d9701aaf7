//! Tells whether a new image of a database may use another format for its data.

use crate::knowledge::engines::{EngineFamily, KnownEngine};
use crate::knowledge::image::{ImageName, image_program};

/// Smaller and larger numbers in the tag of a PostgreSQL image are the version of an extension, or a date.
const POSTGRES_VERSIONS: std::ops::Range<u32> = 9..100;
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

/// The version may follow that of an extension, as in `2.17-pg16`, or end the name, as in `spilo-17:4.0`.
fn postgres_version(image: &str) -> Option<Vec<u32>> {
    let tag = ImageName::parse(image).tag;
    let marked = tag.split(['-', '_']).filter_map(|word| word.strip_prefix("pg"));
    let in_name = image_program(image).rsplit('-').next();
    let mut candidates = marked.chain(in_name).chain([tag]).map(leading_numbers);
    candidates.find(|numbers| numbers.first().is_some_and(|first| POSTGRES_VERSIONS.contains(first)))
}

fn major_version(engine: &KnownEngine, image: &str) -> Option<String> {
    let numbers = match engine.family {
        EngineFamily::Postgres => postgres_version(image)?,
        _ => leading_numbers(ImageName::parse(image).tag),
    };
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
