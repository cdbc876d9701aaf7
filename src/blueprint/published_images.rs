//! The default images: those that their projects publish, from the table of versions.

use super::cloudnative;
use crate::knowledge::image::ImageName;
use crate::knowledge::image_versions::{postgres_major, tag_numbers};

const TABLE: &str = include_str!("../plan/versions.tsv");
const IMAGE_COLUMN: usize = 7;

/// A program whose project publishes an image that the rendered pods can run unchanged.
#[derive(Debug, Clone, Copy)]
pub(crate) enum PublishedImage {
    Etcd,
    Haproxy,
    Redis,
    Rclone,
    PostgresExporter,
    PgbouncerExporter,
    RedisExporter,
}

impl PublishedImage {
    pub(crate) fn image(self) -> &'static str {
        let id = match self {
            Self::Etcd => "etcd",
            Self::Haproxy => "haproxy",
            Self::Redis => "redis",
            Self::Rclone => "rclone",
            Self::PostgresExporter => "postgres-exporter",
            Self::PgbouncerExporter => "pgbouncer-exporter",
            Self::RedisExporter => "redis-exporter",
        };
        listed_images()
            .find_map(|(listed, image)| (listed == id).then_some(image))
            .expect("versions.tsv has every default image")
    }
}

/// The id and the image of each row that has an image.
fn listed_images() -> impl Iterator<Item = (&'static str, &'static str)> {
    TABLE
        .lines()
        .filter_map(|row| row.split('\t').next().zip(row.split('\t').nth(IMAGE_COLUMN)))
}

/// Whether hagen itself chooses or advises this image, or another exact release from the same repository. Otherwise a
/// patch update would turn the advised image into a finding.
pub(crate) fn is_recommended(image: &str) -> bool {
    let current = postgres_major(image).and_then(cloudnative::current_image);
    let mut advised = listed_images().map(|(_, listed)| listed).chain(current.as_deref());
    advised.any(|advised| advised == image || is_other_release(image, advised))
}

/// An advised image with a digest has no such successor, because dropping the digest is a step back.
fn is_other_release(image: &str, advised: &str) -> bool {
    let advised_name = ImageName::parse(advised);
    ImageName::parse(image).repository == advised_name.repository
        && !advised_name.has_digest
        && tag_numbers(image).len() >= tag_numbers(advised).len()
}
