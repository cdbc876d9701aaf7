//! Without `--build`: finds the faults that the patches, images and replica counts of an overlay add or repair.
//!
//! The rules check all files as they are written, and then each overlay by itself, with and without those edits. Only
//! the difference counts. An overlay lacks the objects of other directories, which would cause alarms in both runs.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use rayon::prelude::*;

use super::judge::trace_findings;
use super::results::{BuildResults, MergedFindings, PatchedOverlay};
use crate::cli::args::Check;
use crate::cli::paths;
use crate::diagnostics::Diagnostic;
use crate::document::{Source, Span};
use crate::kubernetes::tree::ObjectTree;
use crate::manifest_build::listing::find_kustomization;
use crate::manifest_build::record::span_of;
use crate::manifest_build::repository::directory_of;
use crate::manifest_build::{BuildOutput, BuildRepository, FormerFiles, OverlayEdits, apply_overlay, secrets};
use crate::rules;
use crate::scan::FileSet;
use crate::scan::coverage::{KUSTOMIZATION_NAMES, listed_paths};
use crate::scan::objects::all_objects;

/// The fields of a Kustomization that edit objects.
const EDITS: [&str; 5] = [
    "images",
    "patches",
    "patchesJson6902",
    "patchesStrategicMerge",
    "replicas",
];

/// A rule with the place of its finding.
type FindingPlace = (String, Span);

fn place_of(finding: &Diagnostic) -> FindingPlace {
    (finding.id.to_string(), span_of(&finding.primary.place))
}

impl PatchedOverlay {
    /// Returns the findings that only the patched objects have, and the places of those that only the others have.
    fn compare(&self, sources: &[Source]) -> (Vec<Diagnostic>, BTreeSet<FindingPlace>) {
        let check = |output: &BuildOutput| trace_findings(rules::check_files(output.files()), output, sources);
        let mut added = check(&self.patched);
        let before: BTreeSet<FindingPlace> = check(&self.unpatched).iter().map(place_of).collect();
        let after: BTreeSet<FindingPlace> = added.iter().map(place_of).collect();
        added.retain(|finding| !before.contains(&place_of(finding)));
        (added, &before - &after)
    }
}

/// Whether some Kustomization among the files edits objects.
pub(crate) fn has_edits(files: &FileSet) -> bool {
    let mut lists = files.objects("Kustomization").chain(files.objects("Component"));
    lists.any(|list| EDITS.iter().any(|field| list.get(field).is_some()))
}

/// Applies the overlays for which the built-in engine makes the objects that Kustomize would make.
///
/// An overlay is skipped unless one of its files `is_relevant`, which takes the name of a file.
pub(crate) fn apply_overlays(
    args: &Check,
    files: &FileSet,
    former: FormerFiles,
    is_relevant: &dyn Fn(&str) -> bool,
) -> BuildResults {
    let mut results = BuildResults::default();
    let mut repository = BuildRepository::new(&args.from, &files.sources, former);
    for path in find_top_level(&mut repository) {
        let Some(patched) = apply_overlay(&mut repository, &path, OverlayEdits::Applied) else {
            continue;
        };
        for file in &patched.replaced {
            *results.overlay_counts.entry(*file).or_default() += 1;
        }
        if !patched.notes.has_edits || !is_exact(&patched, files) || args.excluded.has(&path) {
            continue;
        }
        if !patched
            .inputs
            .iter()
            .any(|file| is_relevant(&files.sources[*file as usize].name))
        {
            continue;
        }
        let unpatched = apply_overlay(&mut repository, &path, OverlayEdits::Skipped);
        if let Some(unpatched) = unpatched.filter(|unpatched| unpatched.objects() != patched.objects()) {
            results.secrets.extend(secrets::in_objects(patched.objects()));
            results.patched.push(PatchedOverlay { patched, unpatched });
        }
    }
    results.sources = repository.sources;
    results.sources.truncate(files.sources.len());
    results
}

/// The Kustomizations that no other Kustomization lists. A Component deploys nothing by itself.
fn find_top_level(repository: &mut BuildRepository) -> BTreeSet<PathBuf> {
    let mut all = BTreeSet::new();
    let mut listed = BTreeSet::new();
    for (path, _) in repository.files_named(&KUSTOMIZATION_NAMES) {
        let manifest = repository.manifest(&path);
        for written in listed_paths(manifest.first()) {
            let directory = paths::normalize(&directory_of(&path).join(written));
            listed.extend(find_kustomization(repository, &directory));
        }
        if manifest.first().text("kind") != "Component" && manifest.objects().next().is_none() {
            all.insert(path);
        }
    }
    &all - &listed
}

/// Whether Kustomize would make the same objects, from no other files than those that are checked.
fn is_exact(output: &BuildOutput, files: &FileSet) -> bool {
    let mut unapplied = output.notes.unapplied.iter();
    let mut inputs = output.inputs.iter();
    unapplied.all(|part| part.reason.changes_only_names()) && inputs.all(|file| (*file as usize) < files.sources.len())
}

impl BuildResults {
    /// Adds the faults that edits cause, and removes a fault of a base that each of its overlays repairs.
    pub(crate) fn revise_findings(&mut self, found: &mut Vec<Diagnostic>, raw: &FileSet) {
        if self.patched.is_empty() {
            return;
        }
        let reported: BTreeSet<FindingPlace> = found.iter().map(place_of).collect();
        let manifests = all_objects(raw).filter(|object| !object.name().is_empty());
        let manifests: BTreeSet<u32> = manifests.map(|object| object.node.span.file).collect();
        let compared: Vec<_> = self.patched.par_iter().map(|it| it.compare(&self.sources)).collect();

        let mut merged = MergedFindings::default();
        let mut repairs: BTreeMap<FindingPlace, usize> = BTreeMap::new();
        for (at, (overlay, (mut added, repaired))) in self.patched.iter().zip(compared).enumerate() {
            for place in repaired {
                *repairs.entry(place).or_default() += 1;
            }
            added.retain(|finding| !reported.contains(&place_of(finding)));
            for finding in &mut added {
                let span = span_of(&finding.primary.place);
                // The subject in a manifest is the same for all overlays.
                finding.about.take_if(|_| manifests.contains(&span.file));
                self.causes.entry(span).or_default().insert(at);
                let labels = finding.related.iter().chain([&finding.primary]);
                self.shown.extend(labels.map(|label| span_of(&label.place).file));
            }
            let names = secrets::object_names(overlay.patched.files());
            merged.add_build(&overlay.patched.label, added, &names);
        }

        found.retain(|finding| {
            let place = place_of(finding);
            let (_, span) = &place;
            repairs
                .get(&place)
                .is_none_or(|count| Some(count) != self.overlay_counts.get(&span.file))
        });
        found.extend(merged.into_findings());
    }
}
