//! Finds the form that each object has on the other side, also under a new hash suffix or in another overlay.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use super::side::{BuiltSide, RevisionName, RevisionObject};

/// The characters of the suffix that Kustomize gives a generated ConfigMap or Secret.
const HASH_ALPHABET: &str = "2456789bcdfghkmt";
const HASH_LENGTH: usize = 10;

/// Pairs the objects that stay in their environment.
pub(super) fn pair_objects(old: &mut BuiltSide, new: &mut BuiltSide) {
    for before in 0..old.objects.len() {
        if let Some(after) = new.find(&old.objects[before].environment, &old.objects[before].name) {
            pair(old, before, new, after);
        }
    }
    for (before, after) in list_namesakes(old, new) {
        let was = &old.objects[before];
        let is = &new.objects[after];
        if was.environment == is.environment && was.name.namespace == is.name.namespace {
            pair(old, before, new, after);
        }
    }
}

/// Pairs the objects that leave one root and appear in another root, as those of a renamed or split overlay do.
pub(super) fn pair_moved_objects(old: &mut BuiltSide, new: &mut BuiltSide) {
    let mut routes: BTreeMap<[String; 2], Vec<(usize, usize)>> = BTreeMap::new();
    for (before, after) in list_namesakes(old, new) {
        let namespaces = find_namespace(old, before).zip(find_namespace(new, after));
        // An application that moves into an archive keeps its files, but is no longer deployed.
        let is_deployed = is_synced(new, after) || !is_synced(old, before);
        let route = [&old.objects[before], &new.objects[after]].map(|object| object.environment.clone());
        if is_deployed && route[0] != route[1] && namespaces.is_none_or(|(was, is)| was == is) {
            routes.entry(route).or_default().push((before, after));
        }
    }
    routes.retain(|route, _| !are_alternatives(old, route) && !are_alternatives(new, route));

    // If `prod` and `test` are both moved, each must find its own successor.
    let mut routes = Vec::from_iter(routes);
    routes.sort_by_cached_key(|([from, to], moves)| {
        let likeness = moves
            .iter()
            .map(|(before, after)| rate_likeness(&old.objects[*before], &new.objects[*after]));
        Reverse((
            from.rsplit('/').next() == to.rsplit('/').next(),
            likeness.sum::<usize>(),
        ))
    });
    for (before, after) in routes.into_iter().flat_map(|(_, moves)| moves) {
        pair(old, before, new, after);
    }
    drop_included_roots(old, new);
}

/// Gives the old object the place and name of the new object, unless either has a counterpart already.
fn pair(old: &mut BuiltSide, before: usize, new: &mut BuiltSide, after: usize) {
    let was = &mut old.objects[before];
    let is = &mut new.objects[after];
    if was.counterpart.is_some() || is.counterpart.is_some() {
        return;
    }
    was.counterpart = Some(after);
    is.counterpart = Some(before);
    was.environment.clone_from(&is.environment);
    if was.name.name != is.name.name {
        was.set_metadata("name", &is.name.name);
    }
    if was.name.namespace != is.name.namespace {
        let namespace = is.name.namespace.clone();
        was.set_metadata("namespace", &namespace);
        is.set_metadata("namespace", &namespace);
    }
}

fn list_unpaired(side: &BuiltSide) -> impl Iterator<Item = (usize, &RevisionObject)> {
    side.kept_objects().filter(|(_, object)| object.counterpart.is_none())
}

/// The old and new objects without a counterpart that have the same kind, and the same name up to its hash suffix.
fn list_namesakes(old: &BuiltSide, new: &BuiltSide) -> Vec<(usize, usize)> {
    let mut added: BTreeMap<[&str; 3], Vec<usize>> = BTreeMap::new();
    for (after, object) in list_unpaired(new) {
        added.entry(stem_of(&object.name)).or_default().push(after);
    }
    let mut namesakes = Vec::new();
    for (before, object) in list_unpaired(old) {
        let candidates = added.get(&stem_of(&object.name)).into_iter().flatten();
        namesakes.extend(candidates.map(|after| (before, *after)));
    }
    namesakes
}

fn stem_of(name: &RevisionName) -> [&str; 3] {
    let (stem, suffix) = name.name.rsplit_once('-').unwrap_or_default();
    let has_hash = matches!(&*name.kind, "ConfigMap" | "Secret")
        && suffix.len() == HASH_LENGTH
        && suffix.chars().all(|c| HASH_ALPHABET.contains(c));
    [&name.group, &name.kind, if has_hash { stem } else { &name.name }]
}

/// `None` if whoever applies the object chooses its namespace.
fn find_namespace(side: &BuiltSide, index: usize) -> Option<&str> {
    let own = &side.objects[index].name.namespace;
    if !own.is_empty() {
        return Some(own);
    }
    let deployer = *side.list_deployers(index).first()?;
    side.objects[deployer].target.as_ref()?.namespace.as_deref()
}

fn is_synced(side: &BuiltSide, index: usize) -> bool {
    !side.builds[side.objects[index].build].synced_by.is_empty() || !side.list_deployers(index).is_empty()
}

/// Two environments that define the same object are meant for different clusters.
fn are_alternatives(side: &BuiltSide, [one, other]: &[String; 2]) -> bool {
    // The parts of one cluster often repeat their Namespace and their settings.
    let is_shared = |object: &RevisionObject| matches!(&*object.name.kind, "Namespace" | "ConfigMap" | "Secret");
    let mut own = side
        .kept_objects()
        .filter(|(_, object)| object.environment == *one && !is_shared(object));
    own.any(|(_, object)| side.find(other, &object.name).is_some())
}

fn rate_likeness(was: &RevisionObject, is: &RevisionObject) -> usize {
    1 + usize::from(was.manifest.value == is.manifest.value) + 2 * usize::from(was.file() == is.file())
}

/// A root that becomes the base of a new overlay is no longer built by itself, but its unchanged files are not removed.
fn drop_included_roots(old: &mut BuiltSide, new: &BuiltSide) {
    let included: BTreeSet<&String> = new.builds.iter().flat_map(|build| &build.contents).collect();
    let is_kept = |file: &String| included.contains(file) && old.read_text(file) == new.read_text(file);
    let mut dropped = Vec::new();
    for (index, object) in list_unpaired(old) {
        let mut builds = old
            .list_lineage(index)
            .into_iter()
            .map(|at| &old.builds[old.objects[at].build]);
        if let Some(root) = builds.find(|build| build.owner.is_none())
            && new.find_build(&root.label).is_none()
            && root.contents.iter().all(is_kept)
            && root.contents.contains(&object.file())
        {
            dropped.push(index);
        }
    }
    for index in dropped {
        old.objects[index].is_dropped = true;
    }
}
