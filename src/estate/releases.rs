//! Manifests that a project keeps for each of its releases, such as `deploy/driver-v1.2.0.yaml`. Only the latest is maintained.

use std::collections::BTreeMap;

use super::Estate;

/// The latest version of each series of paths, by the text before the version.
pub(crate) struct Releases<'a>(BTreeMap<&'a str, Vec<u32>>);

impl<'a> Releases<'a> {
    pub fn of(estate: &'a Estate) -> Self {
        let mut latest: BTreeMap<&str, Vec<u32>> = BTreeMap::new();
        for (series, version) in estate.sources.iter().flat_map(|source| versions(&source.name)) {
            let known = latest.entry(series).or_default();
            *known = version.max(std::mem::take(known));
        }
        Self(latest)
    }

    /// Whether a path has a version, and another path that begins alike has a later one.
    pub fn is_superseded(&self, path: &str) -> bool {
        versions(path).any(|(series, version)| self.0.get(series).is_some_and(|latest| *latest > version))
    }
}

/// Each version in a path, with the text before it. A version has two or three numbers; four are an address.
fn versions(path: &str) -> impl Iterator<Item = (&str, Vec<u32>)> {
    let is_part = |c: char| c.is_ascii_digit() || c == '.';
    let starts =
        path.match_indices(|c: char| c.is_ascii_digit()).filter(move |(at, _)| !path[..*at].ends_with(is_part));
    starts.filter_map(move |(at, _)| {
        let (series, rest) = path.split_at(at);
        let (text, after) = rest.split_at(rest.find(|c| !is_part(c)).unwrap_or(rest.len()));
        let numbers: Vec<u32> = text.split('.').map_while(|number| number.parse().ok()).collect();
        // `1.2-web.yaml` is the second step of the first part.
        let is_step = series.ends_with('/') && !after.starts_with('/');
        ((2..=3).contains(&numbers.len()) && !is_step).then_some((series, numbers))
    })
}
