//! Makes the change between two rendered values in a live one, and keeps the rest of it.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Map, Value};

use crate::diff::scalars_equal;
use crate::kubernetes::tree::array_or_empty;

/// Maps whose entries stand alone. Any other map is removed whole, with the defaults that a server has put into it.
const OPEN_MAPS: [&str; 6] = [
    "metadata",
    "labels",
    "annotations",
    "data",
    "nodeSelector",
    "parameters",
];
/// The fields that identify an item of a list. The first one that an item has counts.
const ITEM_KEYS: [&str; 5] = ["mountPath", "name", "alert", "record", "topologyKey"];

/// A three-way merge. `Null` stands for an absent value.
pub(super) struct StageMerge<'a> {
    /// Whether the object has had this change before. What now stands in the place of a removed value is then a
    /// default or a later edit, and stays.
    is_repeat: bool,
    path: Vec<&'a str>,
    /// The paths of replaced values that neither tree has.
    pub overwritten: BTreeSet<String>,
}

impl<'a> StageMerge<'a> {
    pub(super) const fn new(is_repeat: bool) -> Self {
        Self {
            is_repeat,
            path: Vec::new(),
            overwritten: BTreeSet::new(),
        }
    }

    pub(super) fn merge(&mut self, old: &'a Value, new: &'a Value, live: &Value) -> Value {
        let is_open = self.path.last().is_some_and(|key| OPEN_MAPS.contains(key));
        match (new, live) {
            _ if old == new || live == new => live.clone(),
            _ if live == old => new.clone(),
            (_, Value::Null) if self.is_repeat && is_omitted(new) => Value::Null,
            (Value::Object(_), Value::Object(map)) => self.merge_maps(old, new, map).into(),
            (Value::Null, Value::Object(map)) if is_open => self.merge_maps(old, new, map).into(),
            (Value::Array(_) | Value::Null, Value::Array(list)) => {
                let list = self.merge_lists(array_or_empty(old), array_or_empty(new), list);
                if list.is_empty() { new.clone() } else { list.into() }
            }
            (Value::Null, _) if self.is_repeat && !covers(live, old, true) => live.clone(),
            _ if scalars_equal(&self.path, new, live) => live.clone(),
            _ => {
                let is_known = covers(live, old, false) || scalars_equal(&self.path, old, live);
                if !old.is_null() && !live.is_null() && !is_known {
                    self.overwritten.insert(self.path.join("."));
                }
                new.clone()
            }
        }
    }

    fn merge_maps(&mut self, old: &'a Value, new: &'a Value, live: &Map<String, Value>) -> Map<String, Value> {
        let keys: BTreeSet<&'a String> = [old, new]
            .into_iter()
            .filter_map(Value::as_object)
            .flat_map(Map::keys)
            .collect();
        let mut merged = live.clone();
        for key in keys.into_iter().filter(|key| old[*key] != new[*key]) {
            self.path.push(key);
            match self.merge(&old[key], &new[key], live.get(key).unwrap_or(&Value::Null)) {
                Value::Null => merged.remove(key),
                value => merged.insert(key.clone(), value),
            };
            self.path.pop();
        }
        merged
    }

    fn merge_lists(&mut self, old: &'a [Value], new: &'a [Value], live: &[Value]) -> Vec<Value> {
        // Each item of the stage with its former self, and then the removed ones.
        let mut former = ItemMatches::new(old, new.len());
        former.match_texts(new.iter().map(item_text), item_text);
        former.match_texts(new.iter().map(item_key), item_key);
        former.match_rest(|at, item| is_related(item, &new[at]));
        let kept = former
            .places
            .iter()
            .map(|place| place.map_or(&Value::Null, |at| &old[at]))
            .zip(new);
        let pairs: Vec<(&'a Value, &'a Value)> = kept
            .chain(former.free.iter().map(|at| (&old[*at], &Value::Null)))
            .collect();

        // The surest matches come first, so that a loose one cannot take their item.
        let mut found = ItemMatches::new(live, pairs.len());
        found.match_texts(pairs.iter().map(|pair| item_text(pair.1)), item_text);
        found.match_texts(pairs.iter().map(|pair| item_text(pair.0)), item_text);
        found.match_rest(|at, item| covers(item, pairs[at].1, false) || covers(item, pairs[at].0, false));
        found.match_texts(
            pairs.iter().map(|pair| item_key(pair.1).or_else(|| item_key(pair.0))),
            item_key,
        );
        found.match_rest(|at, item| {
            covers(item, pairs[at].1, true) || !self.is_repeat && covers(item, pairs[at].0, true)
        });

        // A new item follows its predecessor in the stage. The first slot is for those without one.
        let mut slots: Vec<Vec<Value>> = vec![Vec::new()];
        slots.extend(live.iter().map(|item| vec![item.clone()]));
        let mut last = 0;
        for ((old, new), place) in pairs.into_iter().zip(found.places) {
            match place {
                Some(at) => {
                    last = at + 1;
                    slots[last][0] = self.merge(old, new, &live[at]);
                }
                None if old != new => slots[last].push(new.clone()),
                None => {}
            }
        }
        slots.into_iter().flatten().filter(|item| !item.is_null()).collect()
    }
}

/// Gives each of several seekers its own item of a list.
struct ItemMatches<'a> {
    list: &'a [Value],
    /// For each seeker, the index of its item.
    places: Vec<Option<usize>>,
    free: BTreeSet<usize>,
}

impl<'a> ItemMatches<'a> {
    fn new(list: &'a [Value], seekers: usize) -> Self {
        Self {
            list,
            places: vec![None; seekers],
            free: (0..list.len()).collect(),
        }
    }

    fn match_texts(&mut self, wanted: impl Iterator<Item = Option<String>>, text_of: fn(&Value) -> Option<String>) {
        let mut by_text: BTreeMap<String, Vec<usize>> = BTreeMap::new();
        for (text, at) in self
            .free
            .iter()
            .rev()
            .filter_map(|at| Some((text_of(&self.list[*at])?, *at)))
        {
            by_text.entry(text).or_default().push(at);
        }
        for (place, text) in self.places.iter_mut().zip(wanted).filter(|(place, _)| place.is_none()) {
            *place = text.and_then(|text| self.free.take(&by_text.get_mut(&text)?.pop()?));
        }
    }

    fn match_rest(&mut self, fits: impl Fn(usize, &Value) -> bool) {
        for (seeker, place) in self.places.iter_mut().enumerate().filter(|(_, place)| place.is_none()) {
            let found = self.free.iter().copied().find(|at| fits(seeker, &self.list[*at]));
            *place = found.and_then(|at| self.free.take(&at));
        }
    }
}

fn item_text(item: &Value) -> Option<String> {
    let mut sorted = item.clone();
    sorted.sort_all_objects();
    (!item.is_null()).then(|| sorted.to_string())
}

fn item_key(item: &Value) -> Option<String> {
    ITEM_KEYS
        .iter()
        .find_map(|key| Some(format!("{key}={}", item.get(key)?)))
}

/// Whether two items without a key have a field in common, such as the ports of a NetworkPolicy's rule.
fn is_related(old: &Value, new: &Value) -> bool {
    item_key(old).is_none()
        && old
            .as_object()
            .is_some_and(|map| map.iter().any(|(key, value)| new[key] == *value))
}

/// Whether an API server may leave this value out.
fn is_omitted(value: &Value) -> bool {
    match value {
        Value::Null => true,
        Value::Bool(is_set) => !is_set,
        Value::Number(number) => number.as_u64() == Some(0),
        Value::String(text) => text.is_empty(),
        Value::Array(list) => list.is_empty(),
        Value::Object(map) => map.is_empty(),
    }
}

/// Whether a live value has all that a rendered one has. Its maps may have more fields.
pub(super) fn covers(live: &Value, rendered: &Value, allows_more_items: bool) -> bool {
    match (live, rendered) {
        (Value::Object(_), Value::Object(map)) => map.iter().all(|(key, value)| match live.get(key) {
            Some(there) => covers(there, value, allows_more_items),
            // An empty selector differs from none.
            None => is_omitted(value) && !value.is_object(),
        }),
        (Value::Array(there), Value::Array(list)) => {
            let mut rest = there.iter();
            (allows_more_items || there.len() == list.len())
                && list
                    .iter()
                    .all(|item| rest.any(|other| covers(other, item, allows_more_items)))
        }
        _ => live == rendered,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_change_is_made_and_only_once() {
        // The former tree, the stage, the cluster, and the cluster afterwards.
        for case in [
            "[{a: 1, b: 1, c: 1}, {a: 2, c: 1}, {a: 7, b: 7, c: 7, d: 7}, {a: 2, c: 7, d: 7}]",
            "[{copy: {a: 1}}, {init: {a: 1}}, {copy: {a: 1, default: 1}}, {init: {a: 1}}]",
            "[{labels: {a: 1}}, {}, {labels: {a: 1, own: 1}}, {labels: {own: 1}}]",
            "[{env: [{name: a}]}, {}, {env: [{name: a, value: x}, {name: own}]}, {env: [{name: own}]}]",
            "[[{name: a, x: 1, y: 1}], [{name: a, x: 2, y: 1}, {name: b}], [{name: own}, {name: a, x: 1, y: 7}], \
             [{name: own}, {name: a, x: 2, y: 7}, {name: b}]]",
            "[[-a, 1, -b, 1], [-a, 1, -b, 2], [-a, 1, -b, 1, -own], [-a, 1, -b, 2, -own]]",
            "[[{port: 1, to: [a]}], [{port: 1, to: [b]}], [{port: 9}, {port: 1, to: [a, own], tcp: true}], \
             [{port: 9}, {port: 1, to: [b, own], tcp: true}]]",
            "[[a, b], [a, b, c], [b], [b, c]]",
            "[{limits: {cpu: 500m}}, {limits: {cpu: 1000m}}, {limits: {cpu: '1'}}, {limits: {cpu: '1'}}]",
        ] {
            let [old, new, live, wanted]: [Value; 4] = serde_yaml::from_str(case).unwrap();
            assert_eq!(StageMerge::new(false).merge(&old, &new, &live), wanted, "{case}");
            assert_eq!(
                StageMerge::new(true).merge(&old, &new, &wanted),
                wanted,
                "again: {case}"
            );
        }
    }
}
