//! Compares the rendered files with a previously rendered tree.

use serde_json::Value;
use similar::{ChangeTag, TextDiff};

use super::content::{FileFormat, TreePair, compare_file};
use super::{Change, ChangeKind, Comparison, Difference, Hunk, SubjectKind};
use crate::blueprint::Blueprint;
use crate::blueprint::version::VERSION;
use crate::render::artifact::is_chaos;
use crate::render::{Artifact, ArtifactKind, ArtifactSet, Selection};
use crate::state::{LockedFile, Tree, Written};

/// Chaos experiments are never deployed, and objects, recovery times and Terraform have comparisons of their own.
fn is_compared(path: &str, kind: &str) -> bool {
    kind != ArtifactKind::Kubernetes.name()
        && !is_chaos(path)
        && path != crate::verdict::times::PATH
        && path != crate::verdict::record::PATH
        && !super::terraform::is_compared_by_resource(path)
}

/// Compares each file with that of the tree.
pub(crate) fn compare_tree(
    blueprint: &Blueprint,
    set: &ArtifactSet,
    selection: &Selection,
    tree: &Tree,
) -> Result<Comparison, String> {
    let mut all = super::kubernetes::compare_manifests(blueprint, set, selection, tree)?;
    all.add(super::terraform::compare_roots(set, selection, tree)?);
    let trees = TreePair::new(tree, set);
    for artifact in set
        .values()
        .filter(|artifact| is_compared(&artifact.path, artifact.kind.name()))
        .filter(|artifact| !selection.omitted.covers(artifact.kind, &artifact.path))
    {
        match tree.files.get(&artifact.path) {
            Some((_, text)) if *text == artifact.text => all.same += 1,
            Some((_, text)) => all.differences.push(text_difference(&trees, artifact, text)),
            None => {
                let rating = trees.rate_new_file(file_format(artifact), &artifact.text);
                let change = Change {
                    at: String::new(),
                    what: ChangeKind::Missing,
                    before: None,
                    after: Some(Value::from(artifact.text.clone())),
                    owner: None,
                    graded: rating,
                };
                all.differences
                    .push(file_difference(artifact, ChangeKind::Missing, vec![change]));
            }
        }
    }
    // Files outside the selection were not rendered, so they are not leftovers.
    let is_selected = |file: &LockedFile| {
        file.family()
            .is_none_or(|family| selection.picks(family, file.region.as_deref()))
    };
    let is_left = |file: &LockedFile| !set.contains_key(&file.path) && is_compared(&file.path, &file.kind);
    for (path, (file, text)) in tree
        .files
        .iter()
        .filter(|(_, (file, _))| is_left(file) && is_selected(file))
    {
        let kind = ArtifactKind::from_name(&file.kind);
        if kind.is_some_and(|kind| selection.omitted.covers(kind, path)) {
            continue;
        }
        let format = kind.map_or(FileFormat::Unknown, |kind| FileFormat::of_file(kind, path, text));
        let rating = trees.rate_removed_file(format, path, text);
        let before = Some(Value::from(text.clone()));
        let change = Change {
            at: String::new(),
            what: ChangeKind::Left,
            before,
            after: None,
            owner: None,
            graded: rating,
        };
        all.differences.push(Difference {
            region: file.region.clone(),
            ..Difference::new(
                path,
                path.clone(),
                SubjectKind::File(path.clone()),
                ChangeKind::Left,
                vec![change],
            )
        });
    }
    Ok(all)
}

/// Notes if the tree is absent, or comes from another blueprint or hagen version.
pub(crate) fn provenance_notes(blueprint: &Blueprint, tree: &Tree) -> Comparison {
    let named = |name: &str, environment: &Option<String>| match environment {
        Some(environment) => format!("`{name}` in the environment `{environment}`"),
        None => format!("`{name}`"),
    };
    let source = &tree.source;
    let ours = named(&blueprint.name, &blueprint.environment);
    let mut comparison = Comparison::default();
    match &tree.written {
        Written::Later => comparison.notes.push(format!(
            "{source} has no rendered output of {ours} yet: everything is new"
        )),
        Written::InsteadOf(lock) => comparison.unknown.push(format!(
            "{source} has no rendered output of {ours}, but it has {lock}, which no longer exists here. If the new \
             output directory replaces the old directory, compare them: `--against git:REVISION:DIRECTORY`"
        )),
        Written::Nowhere => comparison.unknown.push(format!(
            "{source} has no rendered output of {ours}, so everything counts as new: commit the blueprint or its output"
        )),
        Written::By { hagen, environment } => {
            let theirs = named(&tree.blueprint, environment);
            if theirs != ours {
                comparison.unknown.push(format!(
                    "{source} was rendered from the blueprint {theirs}, not from {ours}: is it the right directory?"
                ));
            }
            if hagen != VERSION {
                comparison.notes.push(format!(
                    "hagen {hagen} rendered {source}, and this is hagen {VERSION}; the change of version may cause \
                     differences"
                ));
            }
        }
    }
    comparison
}

fn file_difference(artifact: &Artifact, kind: ChangeKind, changes: Vec<Change>) -> Difference {
    Difference {
        region: artifact.region.clone(),
        origin: super::origin_field(artifact),
        ..Difference::new(
            &artifact.path,
            artifact.path.clone(),
            SubjectKind::File(artifact.path.clone()),
            kind,
            changes,
        )
    }
}

/// The changed settings of a file, with its changed lines.
fn text_difference(trees: &TreePair<'_>, artifact: &Artifact, before: &str) -> Difference {
    let diff = TextDiff::from_lines(before, &artifact.text);
    let mut hunks = Vec::new();
    for hunk in diff.unified_diff().context_radius(2).iter_hunks() {
        let without = |tag: ChangeTag| {
            hunk.iter_changes()
                .filter(|line| line.tag() != tag)
                .map(|line| line.value())
                .collect()
        };
        hunks.push(Hunk {
            header: hunk.header().to_string(),
            before: without(ChangeTag::Insert),
            after: without(ChangeTag::Delete),
        });
    }
    let changes = compare_file(file_format(artifact), before, &artifact.text, trees);
    Difference {
        hunks,
        ..file_difference(artifact, ChangeKind::Changed, changes)
    }
}

fn file_format(artifact: &Artifact) -> FileFormat {
    FileFormat::of_file(artifact.kind, &artifact.path, &artifact.text)
}
