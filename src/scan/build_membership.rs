//! The Kustomize builds that each file is part of.

use std::collections::{BTreeMap, BTreeSet};

use super::FileSet;
use super::kustomize::Kustomize;

/// The Kustomize builds of a file set.
#[derive(Debug, Default)]
pub(crate) struct Places {
    /// The indices of the builds that include each file.
    built: BTreeMap<u32, BTreeSet<usize>>,
}

impl Places {
    pub(crate) fn from_files(file_set: &FileSet) -> Self {
        let mut built: BTreeMap<u32, BTreeSet<usize>> = BTreeMap::new();
        let builds = Kustomize::from_files(file_set).root_builds();
        for (number, files) in builds.into_iter().enumerate() {
            files.into_iter().for_each(|file| {
                built.entry(file).or_default().insert(number);
            });
        }
        Self { built }
    }

    /// Whether a Kustomization leads to a file.
    pub(crate) fn is_built(&self, file: u32) -> bool {
        self.built.contains_key(&file)
    }

    /// The numbers of the builds that a file is part of.
    pub(crate) fn builds(&self, file: u32) -> impl Iterator<Item = usize> {
        self.built.get(&file).into_iter().flatten().copied()
    }

    /// Whether a file is built, and only ever together with one of these.
    pub(crate) fn is_built_only_with(&self, file: u32, others: &[u32]) -> bool {
        let has_one = |build: &usize| {
            others
                .iter()
                .filter_map(|other| self.built.get(other))
                .any(|builds| builds.contains(build))
        };
        self.built.get(&file).is_some_and(|builds| builds.iter().all(has_one))
    }

    /// Whether Kustomizations list both files, but no build has the two together.
    pub(crate) fn are_apart(&self, left: u32, other: u32) -> bool {
        self.built
            .get(&left)
            .zip(self.built.get(&other))
            .is_some_and(|(left, other)| left.is_disjoint(other))
    }
}

/// The directory of a file with its final `/`, and its name.
pub(crate) fn split_path(path: &str) -> (&str, &str) {
    path.split_at(path.rfind('/').map_or(0, |slash| slash + 1))
}

/// The name under which the rules see the output of a build, in the directory that was built.
pub(crate) const BUILD_OUTPUT: &str = "built.yaml";

/// The directory of the build that printed a file. `None` for a file of the repository.
pub(crate) fn build_directory(files: &FileSet, file: u32) -> Option<&str> {
    let (directory, name) = split_path(&files.sources.get(file as usize)?.name);
    (name == BUILD_OUTPUT).then_some(directory)
}
