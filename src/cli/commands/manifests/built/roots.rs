//! Without entries: builds each overlay and chart that nothing includes, and reads the manifests that none covers.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use super::SideBuilder;
use super::load::BuildScope;
use super::side::{BuiltSide, RevisionBuild, RevisionName, RevisionObject};
use crate::build::listing::{find_kustomization, has_extension, is_chart, is_hidden};
use crate::build::repository::{directory_of, display_name};
use crate::build::{BuildOutput, BuildRepository, ExpandedEntry, FormerFiles, read_lone_manifest, secrets};
use crate::cli::Failure;
use crate::cli::build::{BuildTargets, build_roots};
use crate::document::Span;
use crate::env::paths::normalize;
use crate::scan::FileSet;
use crate::scan::coverage::KUSTOMIZATION_NAMES;

impl SideBuilder<'_> {
    /// Returns the old side and the new side.
    pub(super) fn build_root_sides(&self, former: &FormerFiles) -> Result<[BuiltSide; 2], Failure> {
        let old = self.build_root_side(former)?;
        let mut new = self.build_root_side(&FormerFiles::new())?;
        drop_abandoned(&old, &mut new);
        Ok([old, new])
    }

    fn build_root_side(&self, former: &FormerFiles) -> Result<BuiltSide, Failure> {
        let checkout = BuildRepository::new(self.request.paths, &[], former.clone());
        let paths = self.list_files(&checkout);
        let sources = paths.iter().filter_map(|path| checkout.peek(path));
        let files = FileSet::read(sources.map(|source| (source.name, source.text)));
        let mut repository = self.open_repository(&files.sources, former)?;
        let targets = BuildTargets {
            files: &files,
            excluded: self.request.excluded,
            charts: self.options.chart_settings,
        };
        let mut read = build_roots(&mut repository, &self.runner, &targets)?;

        let plain = read_plain_manifests(&mut repository, &paths, &mut read);
        let scope = BuildScope::Roots(assign_environments(&plain));
        // The manifests come first, because they may hold the deployers of the charts.
        read.outputs.splice(..0, plain);
        let mut side = self.load_side(repository, vec![(scope, read)]);
        link_deployers(&mut side);
        Ok(side)
    }

    /// The YAML and JSON files of a revision below the named paths, without the templates of charts.
    fn list_files(&self, checkout: &BuildRepository) -> BTreeSet<PathBuf> {
        let mut files = BTreeSet::new();
        let mut entered = BTreeSet::new();
        let mut open: Vec<PathBuf> = self.request.paths.iter().map(|path| normalize(path)).collect();
        while let Some(path) = open.pop() {
            let is_template = path.ends_with("templates") && is_chart(checkout, directory_of(&path));
            if is_template || self.request.excluded.has(&path) {
                continue;
            }
            if checkout.is_file(&path) {
                let is_kustomization = KUSTOMIZATION_NAMES.iter().any(|name| path.ends_with(name));
                if is_kustomization || has_extension(&path, &["yaml", "yml", "json"]) {
                    files.insert(path);
                }
            } else if let Ok(real) = checkout.confine(&path, Span::default())
                && entered.insert(real.clone())
            {
                let children = checkout.list(&real).into_iter().map(|name| real.join(name));
                open.extend(children.filter(|child| !is_hidden(child) && !self.request.excluded_names.has(child)));
            }
        }
        files
    }
}

/// Reads the manifests that belong to no Kustomization or chart. `read` gets their gaps and secrets.
fn read_plain_manifests(
    repository: &mut BuildRepository,
    paths: &BTreeSet<PathBuf>,
    read: &mut ExpandedEntry,
) -> Vec<BuildOutput> {
    // A release reads the file of its deployer, but does not stand for the objects in that file.
    let built = read.outputs.iter().flat_map(|output| {
        if output.owner.is_some() {
            &output.replaced
        } else {
            &output.used
        }
    });
    let built: BTreeSet<u32> = built.copied().collect();
    let failed = read
        .gaps
        .iter()
        .filter(|gap| gap.build.as_ref().is_some_and(|name| name.owner.is_none()));
    let failed: BTreeSet<u32> = failed.flat_map(|gap| &gap.used).copied().collect();

    let mut outputs = Vec::new();
    for path in paths {
        let file = repository.source_index(path);
        // The files of a Component that no overlay includes may be patches.
        let kustomization = find_kustomization(repository, directory_of(path));
        let is_unbuilt_part = kustomization.is_some_and(|list| !built.contains(&repository.source_index(&list)));
        if built.contains(&file) || failed.contains(&file) || is_unbuilt_part {
            continue;
        }
        match read_lone_manifest(repository, path) {
            Ok(output) => {
                read.secrets.extend(secrets::in_output(&output.files));
                outputs.extend((!output.used.is_empty()).then_some(output));
            }
            Err(gap) => read.gaps.push(*gap),
        }
    }
    outputs
}

/// Plain manifests share an environment without a name, unless two directories or files define the same object.
fn assign_environments(manifests: &[BuildOutput]) -> BTreeMap<String, String> {
    let mut definitions: BTreeMap<RevisionName, Vec<&BuildOutput>> = BTreeMap::new();
    for manifest in manifests {
        let names: BTreeSet<_> = manifest.objects().iter().map(RevisionName::of).collect();
        for name in names
            .into_iter()
            .filter(|name| name.kind != "Namespace" && !name.name.is_empty())
        {
            definitions.entry(name).or_default().push(manifest);
        }
    }
    let mut separate = BTreeSet::new();
    for rivals in definitions.values().filter(|rivals| rivals.len() > 1) {
        for manifest in rivals {
            let has_neighbour = rivals
                .iter()
                .filter(|other| other.directory == manifest.directory)
                .count()
                > 1;
            separate.insert(if has_neighbour {
                &manifest.label
            } else {
                &manifest.directory
            });
        }
    }

    let mut environments = BTreeMap::new();
    for BuildOutput { label, directory, .. } in manifests {
        let own = [label, directory].into_iter().find(|name| separate.contains(name));
        environments.insert(label.clone(), own.cloned().unwrap_or_default());
    }
    environments
}

/// Gives each root the deployers with the nearest path above it. A Kustomization on the way deploys only what it lists.
fn link_deployers(side: &mut BuiltSide) {
    let top = &side.repository.top;
    let mut by_path: BTreeMap<PathBuf, Vec<usize>> = BTreeMap::new();
    for (index, object) in side.objects.iter().enumerate() {
        for path in object.target.iter().flat_map(|target| &target.paths) {
            by_path.entry(normalize(&top.join(path))).or_default().push(index);
        }
    }
    for build in side.builds.iter_mut().filter(|build| build.owner.is_none()) {
        let anchor = normalize(Path::new(&build.anchor));
        // Every repository has a top, so that path does not show that a deployer means this repository.
        let deployers = (anchor.ancestors().skip(1))
            .take_while(|directory| directory != top)
            .take_while(|directory| find_kustomization(&side.repository, directory).is_none_or(|list| list == anchor))
            .find_map(|directory| by_path.get(directory));
        build.synced_by = deployers.cloned().unwrap_or_default();
    }
}

/// Drops the objects whose files are still there, but which have lost their deployer or their place in `resources`.
fn drop_abandoned(old: &BuiltSide, new: &mut BuiltSide) {
    let mut dropped = BTreeSet::new();
    // The deployers of an abandoned build abandon further builds.
    loop {
        let count = dropped.len();
        dropped.extend((0..new.builds.len()).filter(|index| is_abandoned(&new.builds[*index], old, new)));
        if dropped.len() == count {
            return;
        }
        for object in &mut new.objects {
            object.is_dropped = dropped.contains(&object.build);
        }
    }
}

fn is_abandoned(build: &RevisionBuild, old: &BuiltSide, new: &BuiltSide) -> bool {
    if let Some(owner) = build.owner {
        return new.objects[owner].is_dropped;
    }
    let is_synced = build.synced_by.iter().any(|index| !new.objects[*index].is_dropped);
    if let Some(before) = old.find_build(&build.label) {
        return !is_synced && !before.synced_by.is_empty();
    }

    let mut includers = old.builds.iter().filter(|other| other.contents.contains(&build.anchor));
    let anchor = normalize(Path::new(&build.anchor));
    if build.label == build.anchor {
        // A plain manifest whose Kustomization was deleted can still be applied as it is.
        !is_synced && includers.any(|other| new.find_build(&other.label).is_some())
    } else if anchor.ends_with("Chart.yaml") {
        // A chart that has lost its release is built with its defaults, which nobody deploys.
        build.label == display_name(directory_of(&anchor)) && includers.next().is_some()
    } else {
        !is_synced && includers.next().is_some()
    }
}

/// A Namespace that no root defines any more is also removed from each other root that has objects in it.
pub(super) fn spread_removed_namespaces(old: &mut BuiltSide, new: &BuiltSide) {
    let mut copies = BTreeMap::new();
    for (_, namespace) in old.kept_objects().filter(|(_, object)| object.name.kind == "Namespace") {
        if new.kept_objects().any(|(_, object)| object.name == namespace.name) {
            continue;
        }
        let members = old
            .objects
            .iter()
            .filter(|object| object.name.namespace == namespace.name.name);
        for member in members.filter(|member| old.find(&member.environment, &namespace.name).is_none()) {
            let copy = RevisionObject {
                environment: member.environment.clone(),
                ..namespace.clone()
            };
            copies.insert((copy.environment.clone(), copy.name.clone()), copy);
        }
    }
    old.objects.extend(copies.into_values());
}
