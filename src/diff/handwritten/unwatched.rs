//! Finds the data that a change takes out of the gate's sight, by an edit of `.hagen.yaml`.

use std::collections::BTreeSet;
use std::path::Path;

use super::kinds::backup_row;
use super::roles::DataRole;
use super::sides::ManifestSides;
use crate::diff::Difference;
use crate::kubernetes::id::ObjectId;

const WHY: &str = "it holds or protects data, and this change takes its file out of the configuration, so no later \
                   change to it is rated";

/// A difference for each object that stays in a file which the gate no longer reads.
pub(crate) fn find_unwatched_data(sides: &ManifestSides, is_dropped: impl Fn(&Path) -> bool) -> Vec<Difference> {
    let objects = sides.environments.iter().flat_map(|environment| &environment.new);
    let mut found = BTreeSet::new();
    for object in objects.filter(|it| DataRole::of(it).is_some() || backup_row(&it.value).is_some()) {
        let line = (object.locate)(&[]);
        if is_dropped(Path::new(&line.file))
            && let Some(id) = ObjectId::of(&object.value)
        {
            found.insert((line, id.shown()));
        }
    }

    let mut differences = Vec::new();
    for (line, subject) in found {
        let difference = Difference::needing_review(&line.file, subject, WHY);
        differences.push(Difference { line, ..difference });
    }
    differences
}
