//! Which versions of Redis and Valkey read each other's data files. A replica gets its data in the same format.
//!
//! Sources: "Migration from Redis to Valkey" in Valkey's manual, valkey-io/valkey#665, and F-RD-22.

use super::engines::KnownEngine;
use super::image::ImageName;

/// The major and minor version of Redis from which Valkey was forked.
const FORK_VERSION: [u32; 2] = [7, 2];
/// The first version of Valkey with a file format of its own.
const VALKEY_FORMAT_VERSION: [u32; 2] = [9, 0];

/// Why the image `after` cannot read the data of `before`, if one is Redis and the other Valkey.
pub(crate) fn find_fork_conflict(before: &str, after: &str) -> Option<&'static str> {
    let writer = KnownEngine::from_image(before)?;
    let reader = KnownEngine::from_image(after)?;
    match (writer.name.as_str(), reader.name.as_str()) {
        ("redis", "valkey") if newest_version(before) > FORK_VERSION => {
            Some("Valkey cannot read the data files of Redis 7.4 or later")
        }
        ("valkey", "redis") if newest_version(before) >= VALKEY_FORMAT_VERSION => {
            Some("Redis cannot read the data files of Valkey 9 or later")
        }
        ("valkey", "redis") if newest_version(after) < FORK_VERSION => {
            Some("Redis before 7.2 cannot read the data files of Valkey")
        }
        _ => None,
    }
}

/// The major and minor version of an image. A tag such as `7` or `latest` follows the newest release that it fits.
fn newest_version(image: &str) -> [u32; 2] {
    let tag = ImageName::parse(image).tag.trim_start_matches('v');
    let version = tag.split(['-', '_']).next().unwrap_or_default();
    let mut numbers = version.split('.').map_while(|number| number.parse().ok()).fuse();
    std::array::from_fn(|_| numbers.next().unwrap_or(u32::MAX))
}
