//! Compares hand-written manifests with an earlier revision, and rates the risk of each difference.
//!
//! The fields of an object are compared and rated as those of rendered output are. `lowering` then lets all but a few
//! of those ratings pass, and `hazards` explains the losses that hagen knows. That is all for a stateless object. Where
//! `object_stakes` finds data, `review` also stops every change that `harmless` does not list.
//!
//! `removal` rates the objects that leave the files.
//! An object that does not change can still be lost through the objects around it: `ownership` and `replacement`
//! compare its deployers, and `providers` what it needs.

mod alerts;
mod backups;
mod chart_data;
mod chart_stakes;
mod chart_values;
mod chart_versions;
mod config_files;
mod configs;
mod environment;
mod fields;
mod harmless;
mod hazards;
mod index;
mod job_configs;
mod kinds;
pub(crate) mod locate;
mod lowering;
mod needs;
mod object_stakes;
mod objects;
mod ownership;
mod pods;
mod providers;
mod pruning;
mod releases;
mod removal;
mod replacement;
mod review;
mod roles;
mod settings;
pub(crate) mod sides;
mod stake_signs;
mod stakes;
mod uncompared;
pub(crate) mod unwatched;
pub(crate) mod value_paths;

use std::collections::BTreeSet;

use serde_json::Value;

use super::kubernetes::{rate_creation, whole_change};
use super::renames::merge_renames;
use super::{ChangeKind, Comparison, Difference, RiskRating, SubjectKind};
use crate::kubernetes::id::ObjectId;
use environment::IndexedEnvironment;
use fields::LocatedChange;
use index::object_name;
use sides::{ConfigFile, ManifestEnvironment, ManifestObject, ManifestSides};

/// The differences of one environment.
#[derive(Default)]
struct EnvironmentChanges {
    differences: Vec<Difference>,
    same: usize,
}

impl EnvironmentChanges {
    fn add(&mut self, object: &ManifestObject, what: ChangeKind, changes: Vec<LocatedChange>) {
        // Of several equally dangerous changes, the first gives the line.
        let Some(worst) = changes.iter().rev().max_by_key(|located| located.change.severity()) else {
            self.same += 1;
            return;
        };
        let line = worst.line.clone();
        let subject = object_name(&object.value);
        let kind = ObjectId::of(&object.value).map_or(SubjectKind::Other, SubjectKind::Object);
        let difference = Difference::new(
            &line.file,
            subject,
            kind,
            what,
            changes.into_iter().map(|located| located.change).collect(),
        );
        self.differences.push(Difference { line, ..difference });
    }

    /// Adds an object that exists on one side only.
    fn add_whole(&mut self, object: &ManifestObject, what: ChangeKind, rating: RiskRating) {
        let mut change = whole_change(what.clone(), rating);
        let side = if what == ChangeKind::Left {
            &mut change.before
        } else {
            &mut change.after
        };
        *side = Some(Value::clone(&object.value));
        let line = (object.locate)(&[]);
        self.add(object, what, vec![LocatedChange { change, line }]);
    }
}

fn compare_environment(sides: &ManifestEnvironment) -> EnvironmentChanges {
    let environment = IndexedEnvironment::new(sides);
    let mut found = EnvironmentChanges::default();
    for (id, new) in &environment.new.objects {
        match environment.old.objects.get(id) {
            Some(old) => found.add(
                new,
                ChangeKind::Changed,
                objects::compare_versions(&environment, old, new),
            ),
            None => found.add_whole(new, ChangeKind::Missing, rate_creation(&new.value, &[], false)),
        }
    }
    for (id, old) in &environment.old.objects {
        if !environment.new.objects.contains_key(id) {
            found.add_whole(old, ChangeKind::Left, removal::rate_removal(&environment, old));
        }
    }
    for [old, new] in &sides.patches {
        found.add(
            new,
            ChangeKind::Changed,
            objects::compare_versions(&environment, old, new),
        );
    }
    found
}

pub(crate) fn compare_sides(sides: &ManifestSides) -> Comparison {
    let mut all = Comparison::default();
    let mut in_entries = BTreeSet::new();
    for environment in &sides.environments {
        let found = compare_environment(environment);
        let mut differences = merge_renames(found.differences);
        differences.sort_by(|first, second| first.sort_key().cmp(&second.sort_key()));

        all.same += found.same;
        for mut difference in differences {
            let identity = (difference.subject.clone(), difference.line.clone(), difference.risk());
            if !environment.may_repeat_entries {
                in_entries.insert(identity);
            } else if in_entries.contains(&identity) {
                continue;
            }

            if difference.moved_from.is_some() {
                // The first change is the creation. By itself it would read as harmless.
                difference.changes[0].graded.why =
                    "a new object is created, and takes nothing over from the old one".into();
            }
            difference.region.clone_from(&environment.name);
            all.differences.push(difference);
        }
    }
    all.differences
        .extend(sides.config_files.iter().filter_map(ConfigFile::to_difference));
    uncompared::request_reviews(sides, &mut all.differences);
    all
}
