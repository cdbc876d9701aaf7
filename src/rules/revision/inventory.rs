//! What exists at a revision. The findings alone cannot tell a new or moved object from an object that had no fault.

use std::collections::{BTreeMap, BTreeSet};

use crate::blueprint::Blueprint;
use crate::document::Path;
use crate::rules::View;
use crate::rules::about::object_name;
use crate::scan::FileSet;
use crate::scan::objects::all_objects;
use crate::scan::workloads::object_label;

/// The files, objects, workloads and images of one revision.
#[derive(Default, Clone)]
pub(crate) struct RevisionInventory {
    /// The Kubernetes objects of each hand-written file, as subjects name them.
    objects: BTreeMap<String, BTreeSet<String>>,
    workloads: BTreeSet<CountedWorkload>,
    /// The datastores of operators with a known number of instances, by origin and subject.
    stores: BTreeMap<(String, String), CountedStore>,
    images: Vec<BlueprintImage>,
}

#[derive(Clone)]
struct CountedStore {
    name: String,
    has_standby: bool,
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct CountedWorkload {
    name: String,
    namespace: String,
    /// The file, the build or the blueprint's environment.
    origin: String,
    /// Whether it always runs two pods or more, or an unknown number.
    may_be_replicated: bool,
}

#[derive(Clone)]
struct BlueprintImage {
    environment: Option<String>,
    field: Path,
    has_digest: bool,
}

impl RevisionInventory {
    /// Adds hand-written files, or the output of the named build.
    pub(crate) fn add_files(&mut self, files: &FileSet, build: Option<&str>) {
        let file_name = |file: u32| files.sources.get(file as usize).map_or("", |source| &source.name);
        let view = View::hand_written(files);
        for store in view.stores() {
            if let Some((object, members)) = store.object.zip(store.members) {
                let origin = build.unwrap_or_else(|| file_name(object.node.span.file));
                let counted = CountedStore {
                    name: store.name.to_owned(),
                    has_standby: members.value > 1,
                };
                self.stores
                    .insert((origin.to_owned(), object_name(object.node)), counted);
            }
        }
        for workload in &view.workloads().all {
            let object = workload.object;
            self.workloads.insert(CountedWorkload {
                name: object_label(object),
                namespace: object.namespace().to_owned(),
                origin: build.unwrap_or_else(|| file_name(object.node.span.file)).to_owned(),
                may_be_replicated: workload.min_replicas().is_none_or(|least| least.count > 1),
            });
        }
        if build.is_some() {
            return;
        }

        for source in files.sources.iter() {
            self.objects.entry(source.name.clone()).or_default();
        }
        for object in all_objects(files) {
            if let Some(of_file) = self.objects.get_mut(file_name(object.node.span.file)) {
                of_file.insert(object_name(object.node));
            }
        }
    }

    pub(crate) fn add_blueprint(&mut self, blueprint: &Blueprint, environment: Option<&str>) {
        for service in &blueprint.services {
            self.workloads.insert(CountedWorkload {
                name: service.name.clone(),
                namespace: String::new(),
                origin: environment.unwrap_or_default().to_owned(),
                may_be_replicated: service.spec.replicas.min > 1,
            });
        }
        for (image, field) in blueprint.all_images() {
            self.images.push(BlueprintImage {
                environment: environment.map(str::to_owned),
                field,
                has_digest: image.contains('@'),
            });
        }
    }

    pub(super) fn has_file(&self, file: &str) -> bool {
        self.objects.contains_key(file)
    }

    pub(super) fn has_object(&self, file: &str, object: &str) -> bool {
        self.objects.get(file).is_some_and(|objects| objects.contains(object))
    }

    fn count_workloads(&self, name: &str) -> usize {
        self.workloads.iter().filter(|workload| workload.name == name).count()
    }

    /// The names of the workloads that were added since `former`, and that take the place of no replicated workload.
    pub(super) fn new_applications<'a>(&'a self, former: &'a Self) -> Vec<&'a str> {
        let lost = former.workloads.difference(&self.workloads);
        let lost: Vec<_> = lost.filter(|old| old.may_be_replicated).collect();
        let is_removed = |old: &CountedWorkload| self.count_workloads(&old.name) < former.count_workloads(&old.name);
        // Otherwise a change could cut a service to one pod by renaming it.
        let may_replace = |new: &CountedWorkload, old: &CountedWorkload| {
            old.name == new.name || old.namespace == new.namespace && is_removed(old)
        };

        self.workloads
            .difference(&former.workloads)
            .filter(|new| self.count_workloads(&new.name) > former.count_workloads(&new.name))
            .filter(|new| !lost.iter().any(|old| may_replace(new, old)))
            .map(|new| new.name.as_str())
            .collect()
    }

    /// The names of the datastores that had one instance at `former`, and have standbys now.
    pub(super) fn newly_replicated_stores<'a>(&'a self, former: &'a Self) -> impl Iterator<Item = &'a str> {
        let replicated = self.stores.iter().filter(|(_, store)| store.has_standby);
        let grown = replicated.filter(|(key, _)| former.stores.get(key).is_some_and(|old| !old.has_standby));
        grown.map(|(_, store)| store.name.as_str())
    }

    /// The field of an image that had a digest at `former`, and has none now.
    pub(super) fn find_lost_digest(&self, former: &Self) -> Option<&Path> {
        let had_digest = |image: &&BlueprintImage| {
            let mut pinned = former.images.iter().filter(|old| old.has_digest);
            pinned.any(|old| old.environment == image.environment && old.field == image.field)
        };
        let mut loose = self.images.iter().filter(|image| !image.has_digest);
        loose.find(had_digest).map(|image| &image.field)
    }
}
