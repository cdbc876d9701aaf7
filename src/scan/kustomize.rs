//! Resolves the files that each Kustomization includes.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use super::FileSet;
use super::objects::{Object, all_objects, list_at, node_at, objects_of_kind, text_at};
use super::placeholders::has_template_marker;
use crate::document::Node;

/// The files by their names, and the Kustomizations among them.
pub(crate) struct Kustomize<'a> {
    file_set: &'a FileSet,
    names: &'a BTreeMap<String, u32>,
    kustomizations: BTreeMap<u32, Vec<Object<'a>>>,
}

impl<'a> Kustomize<'a> {
    pub(crate) fn from_files(files: &'a FileSet) -> Self {
        let mut own: BTreeMap<u32, Vec<Object<'_>>> = BTreeMap::new();
        for object in objects_of_kind(files, "Kustomization")
            .chain(objects_of_kind(files, "Component"))
            .filter(|object| is_kustomization(*object))
        {
            own.entry(object.node.span.file).or_default().push(object);
        }
        let named = files.sources.iter().zip(0u32..);
        let names = files.shared.paths.get_or_init(|| {
            named
                .map(|(source, index)| (normalize_path(&source.name), index))
                .collect()
        });
        Self {
            file_set: files,
            names,
            kustomizations: own,
        }
    }

    /// The Kustomizations whose effect cannot be matched by name: they have transformers, or they rename objects that
    /// another Kustomization then takes.
    pub(crate) fn indirect_kustomizations(&self) -> BTreeSet<u32> {
        let having = |keys: &[&str]| -> BTreeSet<u32> {
            let has_one = |object: &Object<'_>| keys.iter().any(|key| object.node.get(key).is_some());
            self.kustomizations
                .iter()
                .filter(|(_, objects)| objects.iter().any(has_one))
                .map(|(file, _)| *file)
                .collect()
        };
        let renaming = having(&["namePrefix", "nameSuffix"]);
        let mut indirect = having(&["transformers"]);
        for object in self.kustomizations.values().flatten().filter(|_| !renaming.is_empty()) {
            indirect.extend(self.included_files(*object).intersection(&renaming));
        }
        indirect
    }

    /// Resolves a path relative to a Kustomization to a file index.
    pub(crate) fn resolve_file(&self, object: Object<'_>, path: &str) -> Option<u32> {
        self.names.get(&self.resolve_path(object, path)).copied()
    }

    fn resolve_path(&self, object: Object<'_>, path: &str) -> String {
        let name = self
            .file_set
            .sources
            .get(object.node.span.file as usize)
            .map_or("", |source| &source.name);
        let directory = name.rsplit_once('/').map_or("", |(directory, _)| directory);
        normalize_path(&if directory.is_empty() && !name.starts_with('/') {
            path.to_owned()
        } else {
            format!("{directory}/{path}")
        })
    }

    /// The files that a Kustomization includes, transitively. A directory contributes its Kustomization, or all its
    /// files if it has none.
    pub(crate) fn included_files(&self, object: Object<'a>) -> BTreeSet<u32> {
        let mut reached = BTreeSet::new();
        let mut waiting = vec![object];
        while let Some(object) = waiting.pop() {
            let keys = ["resources", "bases", "components"];
            for path in keys
                .into_iter()
                .flat_map(|key| list_at(object.node, &[key]))
                .filter_map(|node| node.scalar())
            {
                let name = self.resolve_path(object, &path.text);
                let inside = format!("{name}/");
                let own = ["kustomization.yaml", "kustomization.yml", "Kustomization"];
                let own = own
                    .into_iter()
                    .find_map(|file| self.names.get(&format!("{inside}{file}")));
                let found: Vec<u32> = match self.names.get(&name).or(own) {
                    Some(file) => vec![*file],
                    None => {
                        let below = self
                            .names
                            .range(inside.clone()..)
                            .take_while(|(file, _)| file.starts_with(&inside));
                        below.map(|(_, index)| *index).collect()
                    }
                };
                for index in found
                    .into_iter()
                    .filter(|index| reached.insert(*index))
                    .collect::<Vec<_>>()
                {
                    waiting.extend(self.kustomizations.get(&index).into_iter().flatten());
                }
            }
        }
        reached
    }

    /// The files that Flux or Argo CD applies from a path. The root of the repository is unknown, so the path matches
    /// the end of a directory's name. A part with a wildcard or a placeholder matches any name.
    pub(crate) fn applied_files(&self, path: &str, is_recursive: bool) -> BTreeSet<u32> {
        let parts = path.rsplit('/').filter(|part| !matches!(*part, "" | "."));
        let wanted: Vec<Option<&str>> = parts.map(|part| (!is_path_pattern(part)).then_some(part)).collect();
        let mut applied = BTreeSet::new();
        for (name, file) in self.names {
            for (height, directory) in Path::new(name).ancestors().skip(1).enumerate() {
                if ends_with_parts(directory, &wanted) && (height == 0 || is_recursive && !self.builds(directory)) {
                    applied.insert(*file);
                    let lists = self.kustomizations.get(file).into_iter().flatten();
                    applied.extend(lists.flat_map(|list| self.included_files(*list)));
                }
            }
        }
        applied
    }

    /// Whether a directory has a Kustomization, which then decides what is applied from its subdirectories.
    fn builds(&self, directory: &Path) -> bool {
        let mut files = ["kustomization.yaml", "kustomization.yml", "Kustomization"].into_iter();
        files.any(|file| self.names.contains_key(&format!("{}/{file}", directory.display())))
    }

    /// The files of each root Kustomization, including itself and its patches.
    pub(crate) fn root_builds(&self) -> Vec<BTreeSet<u32>> {
        let all: Vec<(u32, BTreeSet<u32>)> = self
            .kustomizations
            .iter()
            .map(|(index, objects)| {
                let of_patches = objects.iter().flat_map(|object| self.patch_files(*object));
                let reached = objects.iter().flat_map(|object| self.included_files(*object));
                (*index, reached.chain(of_patches).chain([*index]).collect())
            })
            .collect();
        let led: BTreeSet<u32> = all
            .iter()
            .flat_map(|(own, files)| files.iter().copied().filter(move |file| file != own))
            .collect();
        all.into_iter()
            .filter(|(own, _)| !led.contains(own))
            .map(|(_, files)| files)
            .collect()
    }

    pub(crate) fn all_patch_files(&self) -> BTreeSet<u32> {
        self.kustomizations
            .values()
            .flatten()
            .flat_map(|object| self.patch_files(*object))
            .collect()
    }

    /// The files of workloads that get labels and the selectors for them from a Kustomization.
    pub(crate) fn relabelled_files(&self) -> BTreeSet<u32> {
        let selects = |object: &&Object<'_>| {
            let with = |labels| text_at(labels, &["includeSelectors"]) == Some("true");
            object.node.get("commonLabels").is_some() || list_at(object.node, &["labels"]).any(with)
        };
        self.kustomizations
            .values()
            .flatten()
            .filter(selects)
            .flat_map(|object| self.included_files(*object))
            .collect()
    }

    /// The files of the builds whose objects do not show what belongs together: the build has labels from a
    /// transformer, or moves objects of several namespaces into one.
    pub(crate) fn rewritten_files(&self) -> BTreeSet<u32> {
        let mut namespaces: BTreeMap<u32, BTreeSet<&str>> = BTreeMap::new();
        let is_matched = |object: &Object<'_>| {
            object.template().is_some()
                || matches!(
                    object.kind(),
                    "Ingress" | "NetworkPolicy" | "PodDisruptionBudget" | "Service"
                )
        };
        for object in all_objects(self.file_set).filter(is_matched) {
            namespaces
                .entry(object.node.span.file)
                .or_default()
                .insert(object.namespace());
        }
        let has_several = namespaces.values().flatten().collect::<BTreeSet<_>>().len() > 1;
        let is_mixed = |object: Object<'a>| {
            has_several
                && self
                    .included_files(object)
                    .iter()
                    .filter_map(|file| namespaces.get(file))
                    .flatten()
                    .collect::<BTreeSet<_>>()
                    .len()
                    > 1
        };
        let rewrites = |object: &Object<'a>| {
            let has = |key| object.node.get(key).is_some();
            let relabels = |entry: &str| {
                let file = self
                    .resolve_file(*object, entry)
                    .and_then(|file| self.file_set.sources.get(file as usize));
                let text = file.map_or(entry, |source| &source.text);
                ["LabelTransformer", "NamespaceTransformer"]
                    .iter()
                    .any(|kind| text.contains(kind))
            };
            list_at(object.node, &["transformers"]).any(|entry| text_at(entry, &[]).is_some_and(relabels))
                || has("commonLabels") && object.kind() == "Component"
                || list_at(object.node, &["labels"]).any(|own| own.get("fields").is_some())
                || has("namespace") && is_mixed(*object)
        };
        let mut files = BTreeSet::new();
        let mut components = BTreeSet::new();
        for object in self.kustomizations.values().flatten().filter(|object| rewrites(object)) {
            files.extend(self.included_files(*object));
            files.extend(self.patch_files(*object));
            components.extend((object.kind() == "Component").then_some(object.node.span.file));
        }
        // A Component changes the objects of the builds that include it.
        files.extend(
            self.root_builds()
                .into_iter()
                .filter(|build| !build.is_disjoint(&components))
                .flatten(),
        );
        files
    }

    /// The files of the Kustomizations that also take objects from another repository.
    pub(crate) fn with_remotes(&self) -> BTreeSet<u32> {
        let is_remote = |path: &str| path.contains("://") || path.starts_with("github.com/");
        let has_one = |object: &&Object<'a>| {
            let mut paths = ["resources", "bases"]
                .into_iter()
                .flat_map(|key| list_at(object.node, &[key]));
            paths.any(|path| text_at(path, &[]).is_some_and(is_remote))
        };
        self.kustomizations
            .values()
            .flatten()
            .filter(has_one)
            .flat_map(|object| self.included_files(*object))
            .collect()
    }

    /// The files of each Kustomization that sets a namespace or labels.
    pub(crate) fn scoped_files(&self) -> Vec<BTreeSet<u32>> {
        let sets = |object: &&Object<'a>| {
            ["commonLabels", "labels", "namespace"]
                .iter()
                .any(|key| object.node.get(key).is_some())
        };
        self.kustomizations
            .values()
            .flatten()
            .filter(sets)
            .map(|object| self.included_files(*object))
            .collect()
    }

    /// The files of each Kustomization that puts its objects into one namespace.
    pub(crate) fn namespaced_files(&self) -> Vec<BTreeSet<u32>> {
        let lists = self
            .kustomizations
            .values()
            .flatten()
            .filter(|object| object.node.get("namespace").is_some());
        lists.map(|object| self.included_files(*object)).collect()
    }

    fn patch_files(&self, object: Object<'a>) -> Vec<u32> {
        let named = list_at(object.node, &["patches"])
            // Kustomize 1 took the names alone.
            .filter_map(|patch| text_at(patch, &["path"]).or_else(|| Some(&*patch.scalar()?.text)));
        let merged = list_at(object.node, &["patchesStrategicMerge"]).filter_map(|patch| Some(&*patch.scalar()?.text));
        named
            .chain(merged)
            .filter_map(|path| self.resolve_file(object, path))
            .collect()
    }
}

/// The directories that Flux and Argo CD apply, from the root of their repository. One with a wildcard ends before it.
pub(super) fn applied_paths(files: &FileSet) -> Vec<&str> {
    let specs = ["Kustomization", "Application", "ApplicationSet"]
        .into_iter()
        .flat_map(|kind| files.objects(kind));
    let specs = specs
        .flat_map(|node| [node_at(node, &["spec"]), node_at(node, &["spec", "template", "spec"])])
        .flatten();
    let holders = specs.flat_map(|spec| {
        let generated = list_at(spec, &["generators"]).flat_map(|own| list_at(own, &["git", "directories"]));
        [Some(spec), spec.get("source")]
            .into_iter()
            .flatten()
            .chain(list_at(spec, &["sources"]))
            .chain(generated)
    });
    let paths = holders.filter_map(|holder| text_at(holder, &["path"])?.split(['*', '{']).next());
    paths
        .map(|path| path.trim_matches(['.', '/']))
        .filter(|path| !path.is_empty())
        .collect()
}

/// Whether a path has a wildcard or a placeholder.
pub(crate) fn is_path_pattern(path: &str) -> bool {
    path.contains('*') || has_template_marker(path)
}

/// `parts` begins with the last name, and `None` matches any name.
fn ends_with_parts(directory: &Path, parts: &[Option<&str>]) -> bool {
    // The root of a repository must not match every directory.
    if parts.is_empty() {
        return directory.as_os_str().is_empty();
    }
    let mut names = directory.iter().rev();
    parts
        .iter()
        .all(|part| names.next().is_some_and(|name| part.is_none_or(|part| name == part)))
}

/// Whether an object is read by kustomize. Flux has a Kustomization, too, which names directories of a repository.
fn is_kustomization(object: Object<'_>) -> bool {
    matches!(object.kind(), "Kustomization" | "Component")
        && text_at(object.node, &["apiVersion"]).is_none_or(|version| version.starts_with("kustomize.config.k8s.io/"))
}

/// A path without `.` and `..`.
pub(crate) fn normalize_path(path: &str) -> String {
    let mut parts: Vec<&str> = Vec::new();
    for part in path.split('/') {
        match part {
            "." => {}
            "" if !parts.is_empty() => {}
            ".." if parts.last().is_some_and(|last| !matches!(*last, ".." | "")) => {
                parts.pop();
            }
            _ => parts.push(part),
        }
    }
    parts.join("/")
}

/// The labels that a Kustomization adds with an option such as `includeSelectors`. `commonLabels` implies all options.
pub(crate) fn label_maps<'a>(list: Object<'a>, option: &'static str) -> impl Iterator<Item = &'a Node> {
    let entries = list_at(list.node, &["labels"]).filter(move |entry| text_at(entry, &[option]) == Some("true"));
    entries
        .filter_map(|entry| entry.get("pairs"))
        .chain(list.node.get("commonLabels"))
}
