//! Where the keys of large maps stand, kept between two questions.
//!
//! Each finding is placed by its path, and thousands of them lead through one map: to look through all of its entries each time
//! would take the square of their number. What is kept is a guess alone, and held against the entry that it leads to.

use std::cell::RefCell;
use std::collections::HashMap;
use std::hash::{BuildHasher as _, RandomState};

/// Maps with fewer entries are looked through.
const MANY: usize = 64;
/// So many maps are known at a time.
const KNOWN: usize = 32;

/// The place of each key by its hash, for each map by where it lies and how long it is.
#[derive(Default)]
struct Index {
    hasher: RandomState,
    maps: HashMap<(usize, usize), HashMap<u64, usize>>,
}

thread_local! {
    static INDEX: RefCell<Index> = RefCell::default();
}

/// The entry of a key.
pub fn find<'a, E>(entries: &'a [E], key: &str, key_of: impl Fn(&E) -> &str) -> Option<&'a E> {
    let is_it = |entry: &&E| key_of(entry) == key;
    if entries.len() >= MANY {
        let guess = INDEX.with_borrow_mut(|index| index.guess(entries, key, &key_of));
        if let Some(entry) = guess.and_then(|at| entries.get(at)).filter(is_it) {
            return Some(entry);
        }
    }
    entries.iter().find(is_it)
}

impl Index {
    fn guess<E>(&mut self, entries: &[E], key: &str, key_of: impl Fn(&E) -> &str) -> Option<usize> {
        let Self { hasher, maps } = self;
        let map = (entries.as_ptr() as usize, entries.len());
        if maps.len() >= KNOWN && !maps.contains_key(&map) {
            maps.clear();
        }
        let places = maps.entry(map).or_insert_with(|| {
            entries.iter().enumerate().rev().map(|(at, entry)| (hasher.hash_one(key_of(entry)), at)).collect()
        });
        places.get(&hasher.hash_one(key)).copied()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::document::{Source, yaml};

    #[test]
    fn a_key_is_found_wherever_its_map_has_gone() {
        let text = |from: usize| (from..from + 2 * MANY).map(|n| format!("k{n}: {n}\n")).collect::<String>();
        for from in [0, 1, MANY, 0] {
            let source = Source::new("a", text(from));
            let root = yaml::parse(&source, 0).0.unwrap();
            for n in [0, from, from + 5, from + 2 * MANY - 1, from + 2 * MANY] {
                let found = root.get(&format!("k{n}")).and_then(|node| node.scalar());
                let there = (from..from + 2 * MANY).contains(&n);
                assert_eq!(found.map(|scalar| scalar.text.to_string()), there.then(|| n.to_string()));
            }
        }
    }
}
