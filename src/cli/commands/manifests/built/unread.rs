//! What follows from the builds that one side lacks: withheld objects, broken builds and files that are not compared.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use super::SideBuilder;
use super::side::{BuiltSide, RevisionBuild, RevisionGap, RevisionObject, RevisionOrigin};
use crate::build::FormerFiles;
use crate::build::listing::has_extension;
use crate::build::repository::display_name;
use crate::diagnostics::gap::GapReason;
use crate::diff::handwritten::sides::{ManifestLine, UncomparedFile};
use crate::env::paths::normalize;
use crate::kubernetes::tree::ObjectTree;
use crate::scan::is_template_name;

pub(super) const REVIEW_REPAIR: &str = "review this change yourself; hagen can compare the changes after it";

/// The builds of the other side that take the place of a build. A deployer has a build for each of its sources.
fn find_peers<'a>(build: &RevisionBuild, side: &BuiltSide, other: &'a BuiltSide) -> Vec<&'a RevisionBuild> {
    match build.owner.and_then(|owner| side.objects[owner].counterpart) {
        Some(owner) => other.builds_of(owner).collect(),
        None => other.builds.iter().filter(|peer| peer.label == build.label).collect(),
    }
}

/// A build that fails under a new name has no objects to be recognised by, but still has the same files.
fn find_renamed_failure<'a>(
    build: &RevisionBuild,
    side: &BuiltSide,
    other: &'a BuiltSide,
) -> Option<&'a RevisionBuild> {
    let texts: BTreeSet<String> = build.contents.iter().filter_map(|file| side.read_text(file)).collect();
    let is_known = |file: &String| other.read_text(file).is_some_and(|text| texts.contains(&text));
    (other.builds.iter())
        .filter(|peer| peer.gap.as_ref().is_some_and(|gap| gap.reason == GapReason::Failure))
        .find(|peer| find_peers(peer, other, side).is_empty() && peer.files.iter().any(is_known))
}

/// The builds without output that may hold the objects of a build on the other side.
fn find_unread_peers<'a>(index: usize, side: &BuiltSide, other: &'a BuiltSide) -> Vec<&'a RevisionBuild> {
    let build = &side.builds[index];
    let peers = find_peers(build, side, other);
    if peers.is_empty() {
        return Vec::from_iter(find_renamed_failure(build, side, other));
    }
    if peers.iter().all(|peer| peer.gap.is_some()) {
        return peers;
    }

    // One source of an Application that is never read must not hide what is removed from its other sources.
    let is_chart = || {
        side.objects
            .iter()
            .any(|object| object.build == index && object.origin == RevisionOrigin::Chart)
    };
    let own_gaps = || {
        side.builds
            .iter()
            .filter(|own| own.label == build.label)
            .flat_map(|own| &own.gap)
    };
    let may_hide = |gap: &RevisionGap| {
        !own_gaps().any(|own| own.cause == gap.cause) && (gap.reason != GapReason::MissingChart || is_chart())
    };
    peers
        .into_iter()
        .filter(|peer| peer.gap.as_ref().is_some_and(may_hide))
        .collect()
}

/// Drops the objects of which the other side cannot tell whether it has them, and the values of rendered charts.
pub(super) fn withhold_objects(side: &mut BuiltSide, other: &BuiltSide) {
    let has_gap = |side: &BuiltSide, owner: usize| side.builds_of(owner).any(|build| build.gap.is_some());
    let unread: BTreeSet<usize> = (0..side.builds.len())
        .filter(|build| !find_unread_peers(*build, side, other).is_empty())
        .collect();
    for index in 0..side.objects.len() {
        let object = &side.objects[index];
        let lineage = side.list_lineage(index).into_iter().map(|at| &side.objects[at]);
        let is_unknown = lineage
            .take_while(|own| own.counterpart.is_none())
            .any(|own| unread.contains(&own.build));
        let is_rendered = !object.manifest.charts.is_empty()
            && !has_gap(side, index)
            && !object.counterpart.is_some_and(|peer| has_gap(other, peer));

        let object = &mut side.objects[index];
        object.is_dropped |= is_unknown || is_rendered && object.origin == RevisionOrigin::StandIn;
        if is_rendered {
            object.manifest.charts.clear();
        }
    }
}

pub(super) fn list_broken(old: &BuiltSide, new: &BuiltSide) -> Vec<String> {
    let mut broken = BTreeSet::new();
    let working = (0..old.builds.len()).filter(|index| old.builds[*index].gap.is_none());
    for build in working.flat_map(|index| find_unread_peers(index, old, new)) {
        if let Some(gap) = &build.gap
            && matches!(gap.reason, GapReason::Failure | GapReason::Source)
        {
            let ManifestLine { file, line } = &gap.place;
            broken.insert(format!(
                "{file}:{line}: {} no longer builds: {}; {}",
                build.label, gap.cause, gap.next_step
            ));
        }
    }
    for object in &new.objects {
        let Some(before) = object.counterpart.map(|index| &old.objects[index]) else {
            continue;
        };
        if before
            .manifest
            .charts
            .iter()
            .all(|chart| chart.invalid_files.is_empty())
        {
            let invalid = object.manifest.charts.iter().flat_map(|chart| &chart.invalid_files);
            broken.extend(invalid.map(|file| format!("{file}: the chart's values are no longer a valid YAML map")));
        }
    }
    broken.into_iter().collect()
}

/// The OCIRepository or HelmChart that holds the version of a HelmRelease's chart.
fn find_chart_source<'a>(release: &RevisionObject, side: &'a BuiltSide) -> Option<&'a RevisionObject> {
    let reference = release.manifest.value.pointer("/spec/chartRef")?;
    let namespace = reference["namespace"].as_str().unwrap_or(&release.name.namespace);
    (side.objects.iter())
        .filter(|source| source.name.kind == reference.text("kind") && source.name.name == reference.text("name"))
        .max_by_key(|source| {
            (
                source.environment == release.environment,
                source.name.namespace == namespace,
            )
        })
}

fn is_unchanged(object: &RevisionObject, side: &BuiltSide, other: &BuiltSide) -> bool {
    let Some(peer) = object.counterpart.map(|index| &other.objects[index]) else {
        return false;
    };
    let values = object.manifest.charts.iter().map(|chart| &chart.values);
    let source = |release, side| find_chart_source(release, side).map(|source| &source.manifest.value);
    object.manifest.value == peer.manifest.value
        && values.eq(peer.manifest.charts.iter().map(|chart| &chart.values))
        && source(object, side) == source(peer, other)
}

/// The files and directories whose changes are hidden by a build without output.
fn list_hidden_paths(
    build: &RevisionBuild,
    gap: &RevisionGap,
    side: &BuiltSide,
    other: &BuiltSide,
) -> BTreeSet<String> {
    let mut paths = gap.paths.clone();
    // A failed build stops before it has read all of its files.
    let working = find_peers(build, side, other)
        .into_iter()
        .filter(|_| gap.reason == GapReason::Failure);
    paths.extend(working.flat_map(|peer| &peer.files).cloned());
    let Some(owner) = build.owner.map(|index| &side.objects[index]) else {
        return paths;
    };

    // An unchanged deployer often shares its files with objects that are compared.
    if owner.target.is_some() && gap.reason != GapReason::Failure && is_unchanged(owner, side, other) {
        return &paths - &side.builds[owner.build].files;
    }
    paths.extend(owner.manifest.charts.iter().flat_map(|chart| &chart.files).cloned());
    paths.extend(find_chart_source(owner, side).map(RevisionObject::file));
    paths
}

/// Adds the changed files behind the gaps of one side, each with its first cause and next step.
fn add_gaps<'a>(
    found: &mut BTreeMap<&'a String, &'a RevisionGap>,
    changed: &'a BTreeSet<String>,
    side: &'a BuiltSide,
    other: &BuiltSide,
) {
    let mut add = |gap: &'a RevisionGap, paths: &BTreeSet<String>| {
        for file in changed {
            if Path::new(file)
                .ancestors()
                .any(|path| paths.contains(&*path.to_string_lossy()))
            {
                found.entry(file).or_insert(gap);
            }
        }
    };
    for build in &side.builds {
        if let Some(gap) = &build.gap {
            add(gap, &list_hidden_paths(build, gap, side, other));
        }
    }
    // A variable that both sides lack has the same placeholder in both, and hides no change.
    let known: BTreeSet<&String> = other
        .builds
        .iter()
        .flat_map(|build| &build.omissions)
        .map(|gap| &gap.cause)
        .collect();
    for gap in side.builds.iter().flat_map(|build| &build.omissions) {
        if !(gap.is_placeholder && known.contains(&gap.cause)) {
            add(gap, &gap.paths);
        }
    }
}

impl SideBuilder<'_> {
    pub(super) fn list_uncompared(
        &self,
        old: &BuiltSide,
        new: &BuiltSide,
        former: &FormerFiles,
    ) -> Vec<UncomparedFile> {
        let changed = former
            .keys()
            .filter_map(|path| path.strip_prefix(&new.repository.real_top).ok());
        let changed = changed.map(|below| new.repository.top.join(below));
        let changed: BTreeSet<String> = changed
            .filter(|path| !self.request.excluded.has(path))
            .map(|path| display_name(&path))
            .collect();
        let mut new_gaps = BTreeMap::new();
        let mut old_gaps = BTreeMap::new();
        add_gaps(&mut new_gaps, &changed, new, old);
        add_gaps(&mut old_gaps, &changed, old, new);

        let mut uncompared = Vec::new();
        for file in &changed {
            let (cause, next_step) = if let Some(gap) = new_gaps.get(file) {
                (gap.cause.clone(), gap.next_step.as_str())
            } else if let Some(gap) = old_gaps.get(file) {
                let is_repaired = matches!(gap.reason, GapReason::Failure | GapReason::Source);
                (
                    format!("before the change: {}", gap.cause),
                    if is_repaired { REVIEW_REPAIR } else { &gap.next_step },
                )
            } else if let Some((cause, next_step)) = self.explain_unread_file(file, [old, new]) {
                (cause.to_owned(), next_step)
            } else {
                continue;
            };
            uncompared.push(UncomparedFile {
                file: file.clone(),
                cause,
                next_step: next_step.to_owned(),
            });
        }
        uncompared
    }

    /// The cause and the next step for a changed file that no gap names, unless it is compared or has no effect.
    fn explain_unread_file(&self, file: &String, sides: [&BuiltSide; 2]) -> Option<(&'static str, &'static str)> {
        let builds = || sides.iter().flat_map(|side| &side.builds);
        let mut readers: Vec<_> = builds().filter(|build| build.files.contains(file)).collect();
        readers.retain(|build| !sides.iter().any(|side| side.is_unapplied_values(file, build)));
        let has_text = |word: &str| {
            sides
                .iter()
                .filter_map(|side| side.read_text(file))
                .any(|text| text.contains(word))
        };
        if readers.iter().any(|build| !build.contents.contains(file)) && has_text("ENC[") {
            return Some((
                "builds take encrypted values from this file",
                "review the decrypted change yourself",
            ));
        }

        let path = normalize(Path::new(file));
        let mut charts = sides
            .iter()
            .flat_map(|side| &side.objects)
            .flat_map(|object| &object.manifest.charts);
        let is_named = self.request.paths.iter().any(|root| path.starts_with(normalize(root)));
        if !readers.is_empty() || !is_named || charts.any(|chart| chart.files.contains(file)) {
            return None;
        }
        // Only the hidden YAML files of a repository, such as its pipelines, are known to belong to other programs.
        let is_hidden = file.split('/').any(|part| part.starts_with('.') && part != "..");
        let is_data = has_extension(&path, &["yaml", "yml", "json"]);
        let has_generator = builds()
            .flat_map(|build| &build.gap)
            .any(|gap| gap.reason == GapReason::Generator);
        let is_setting = has_generator
            || ["values", "kustomization", "patch"]
                .iter()
                .any(|word| file.contains(word));
        let may_be_deployed = has_extension(&path, &["jsonnet", "libsonnet", "cue", "gotmpl", "tpl"])
            || is_data && is_setting && !is_hidden
            || (is_data || is_template_name(file)) && has_text("apiVersion") && !has_text("apiVersion: hagen.dev/");
        if !may_be_deployed {
            None
        } else if !self.options.entries.is_empty() {
            Some((
                "no build of an entry reads this file",
                "if another cluster deploys it, add that `--entry`; if none does, add `--exclude`; \
                 otherwise review it yourself",
            ))
        } else if is_hidden || self.request.excluded_names.has(&path) {
            Some((
                "it is in a hidden or excluded directory",
                GapReason::Excluded.next_step(),
            ))
        } else {
            Some((
                "no overlay or chart that hagen built reads this file",
                "name its cluster with `--entry`, or name a values file under `charts` in .hagen.yaml",
            ))
        }
    }
}
