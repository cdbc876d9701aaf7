//! Caches the positions of keys in large maps.
//!
//! Thousands of findings may be located through one map, so a linear search would be quadratic. A cached position is
//! only a hint, and is checked against the entry.

use std::cell::RefCell;
use std::collections::HashMap;
use std::hash::{BuildHasher as _, RandomState};

/// Smaller maps are searched linearly.
const MIN_ENTRIES: usize = 64;
const MAX_CACHED_MAPS: usize = 32;

/// The position of each key by its hash, for each map by its address and length.
#[derive(Default)]
struct Index {
    hasher: RandomState,
    maps: HashMap<(usize, usize), HashMap<u64, usize>>,
}

thread_local! {
    static INDEX: RefCell<Index> = RefCell::default();
}

pub(crate) fn find_entry<'a, E>(entries: &'a [E], key: &str, key_of: impl Fn(&E) -> &str) -> Option<&'a E> {
    let has_key = |entry: &&E| key_of(entry) == key;
    if entries.len() >= MIN_ENTRIES {
        let guess = INDEX.with_borrow_mut(|index| index.cached_position(entries, key, &key_of));
        if let Some(entry) = guess.and_then(|at| entries.get(at)).filter(has_key) {
            return Some(entry);
        }
    }
    entries.iter().find(has_key)
}

impl Index {
    fn cached_position<E>(&mut self, entries: &[E], key: &str, key_of: impl Fn(&E) -> &str) -> Option<usize> {
        let Self { hasher, maps } = self;
        let map = (entries.as_ptr() as usize, entries.len());
        if maps.len() >= MAX_CACHED_MAPS && !maps.contains_key(&map) {
            maps.clear();
        }
        let places = maps.entry(map).or_insert_with(|| {
            entries
                .iter()
                .enumerate()
                .rev()
                .map(|(at, entry)| (hasher.hash_one(key_of(entry)), at))
                .collect()
        });
        places.get(&hasher.hash_one(key)).copied()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::document::{Source, yaml};

    #[test]
    fn stale_cache_entries_are_harmless() {
        let text = |from: usize| {
            (from..from + 2 * MIN_ENTRIES)
                .map(|n| format!("k{n}: {n}\n"))
                .collect::<String>()
        };
        for from in [0, 1, MIN_ENTRIES, 0] {
            let source = Source::new("a", text(from));
            let root = yaml::parse(&source, 0).0.unwrap();
            for n in [0, from, from + 5, from + 2 * MIN_ENTRIES - 1, from + 2 * MIN_ENTRIES] {
                let found = root.get(&format!("k{n}")).and_then(|node| node.scalar());
                let there = (from..from + 2 * MIN_ENTRIES).contains(&n);
                assert_eq!(
                    found.map(|scalar| scalar.text.to_string()),
                    there.then(|| n.to_string())
                );
            }
        }
    }
}
