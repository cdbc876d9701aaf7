//! Describes what a run without `--build` has not read, and what that may hide.

use std::cell::LazyCell;
use std::collections::BTreeSet;
use std::path::Path;

use super::choice::ChosenEntries;
use super::gaps::{describe_dropped, locate};
use super::suggestions::{advise_build, name_entry};
use crate::diagnostics::gap::GapReason;
use crate::document::Span;
use crate::document::url::UrlParts;
use crate::kubernetes::deployers::DeployerType;
use crate::manifest_build::listing::is_kustomization;
use crate::manifest_build::repository::display_name;
use crate::manifest_build::survey::SurveyedEntry;
use crate::manifest_build::unapplied::{UnappliedPart, UnappliedReason};
use crate::manifest_build::{BuildGap, BuildRepository};
use crate::state::SourceError;
use crate::state::running::RunningSources;
use crate::state::running::unread::UnreadPart;

pub(super) fn add_omissions(sources: &mut RunningSources, entries: &ChosenEntries) {
    let repository = &entries.repository;
    let read = Vec::from_iter(entries.built.iter().chain(&entries.as_written));
    let gaps = read.iter().flat_map(|entry| &entry.expanded.gaps);
    let (of_charts, others): (Vec<&BuildGap>, Vec<&BuildGap>) = gaps.partition(|gap| is_of_chart(gap));
    // The advice tries entries, so a run that needs no build must not pay for it.
    let advice = LazyCell::new(|| advise_build(entries));
    add_broken_kustomizations(sources, entries);

    // Each release is listed by itself too, because it stays among the objects.
    if let Some(first) = of_charts.first() {
        let why = "Flux or Argo CD installs charts, which were not rendered";
        sources.gaps.push(describe_at(repository, first.span, why, &advice));
    }
    let has_unapplied_fields = read.iter().any(|entry| has_unapplied_field(entry));
    for gap in others {
        let may_need_build = gap.reason == GapReason::Source && has_unapplied_fields;
        let hint = if may_need_build { &*advice } else { &gap.next_step };
        sources.gaps.push(describe_at(repository, gap.span, &gap.cause, hint));
    }

    for (entry, rival) in &entries.rivals {
        let chosen = entries.built.iter().find(|entry| entry.path == *rival);
        let chosen = chosen.map_or_else(|| display_name(rival), |entry| name_entry(entries, entry));
        let why = format!("it defines objects that `{chosen}` defines too, so it belongs to another cluster");
        let hint = "name only one cluster's entry as the source";
        sources
            .gaps
            .push(SourceError::new(&name_entry(entries, entry), why, hint));
    }
    for entry in &entries.lone_components {
        let why = "it is a Component that no Kustomization in the sources uses";
        let hint = "name the directory that uses it as a source";
        sources
            .gaps
            .push(SourceError::new(&name_entry(entries, entry), why, hint));
    }
    sources.lacks_base |= !entries.rivals.is_empty() || !entries.lone_components.is_empty();

    // As with `--build`, a placeholder decides the exit status through the verdicts that rest on it.
    let mut gaps = entries.built.iter().flat_map(|entry| &entry.expanded.gaps);
    sources.lacks_base |= gaps.any(|gap| !gap.is_placeholder);

    let mut seen = BTreeSet::new();
    let outputs = entries.built.iter().flat_map(|entry| &entry.expanded.outputs);
    for part in outputs.flat_map(|output| &output.notes.unapplied) {
        if seen.insert((part.span.file, part.reason)) {
            add_unapplied(sources, repository, part, &|| advice.clone());
        }
        sources.unread_parts.extend(describe_contents(repository, part));
    }
}

/// Such a Kustomization yields no objects, so it counts as deployed as written, and no output reports it.
fn add_broken_kustomizations(sources: &mut RunningSources, entries: &ChosenEntries) {
    let reached = entries.as_written.iter().flat_map(|entry| &entry.reached);
    let kustomizations = BTreeSet::from_iter(reached.filter(|path| is_kustomization(path)));
    for path in kustomizations {
        if let Some(fault) = entries.repository.peek_manifest(path).fault {
            let hint = "correct it; `hagen check --files` shows the line";
            let gap = SourceError::new(&display_name(path), format!("the file {fault}"), hint);
            sources.gaps.push(gap);
            sources.lacks_base = true;
        }
    }
}

fn is_of_chart(gap: &BuildGap) -> bool {
    let deployer = gap.deployer.as_ref().and_then(|it| DeployerType::of(&it.object));
    gap.reason == GapReason::Release || deployer == Some(DeployerType::HelmRelease)
}

/// Such a field, above all `replacements`, may set the path of a deployer.
fn has_unapplied_field(entry: &SurveyedEntry) -> bool {
    let mut parts = entry.expanded.outputs.iter().flat_map(|output| &output.notes.unapplied);
    parts.any(|part| matches!(part.reason, UnappliedReason::Field(_)))
}

fn describe_at(repository: &BuildRepository, span: Span, why: &str, hint: &str) -> SourceError {
    let (file, line) = locate(&repository.sources, span);
    SourceError::new(&format!("{file}:{line}"), why, hint)
}

fn add_unapplied(
    sources: &mut RunningSources,
    repository: &BuildRepository,
    part: &UnappliedPart,
    advise: &dyn Fn() -> String,
) {
    let hint = match part.reason {
        UnappliedReason::HashSuffix => return,
        // The gap of the field, or of the unread objects, says the same.
        UnappliedReason::FieldInput | UnappliedReason::FieldOfUnread(_) => return,
        UnappliedReason::Field(_) | UnappliedReason::Generator | UnappliedReason::Chart | UnappliedReason::Patch => {
            advise()
        }
        UnappliedReason::Rejected(_)
        | UnappliedReason::Remote
        | UnappliedReason::Missing
        | UnappliedReason::Unreadable
        | UnappliedReason::Cycle => part.reason.next_step(false).to_owned(),
    };
    sources.lacks_base = true;
    sources
        .gaps
        .push(describe_at(repository, part.span, &part.reason.cause(), &hint));
}

/// What a part may hide, for the search for backups.
fn describe_contents(repository: &BuildRepository, part: &UnappliedPart) -> Vec<UnreadPart> {
    match part.reason {
        UnappliedReason::Unreadable => {
            UnreadPart::from_files(Path::new(&repository.sources[part.span.file as usize].name))
        }
        UnappliedReason::Remote | UnappliedReason::Missing | UnappliedReason::Generator | UnappliedReason::Chart => {
            let position = Some(locate(&repository.sources, part.span));
            let dropped = describe_dropped(part.span, &repository.sources);
            Vec::from_iter(dropped.map(|dropped| UnreadPart { position, ..dropped }))
        }
        UnappliedReason::Field(_)
        | UnappliedReason::FieldInput
        | UnappliedReason::HashSuffix
        | UnappliedReason::FieldOfUnread(_)
        | UnappliedReason::Patch
        | UnappliedReason::Rejected(_)
        | UnappliedReason::Cycle => Vec::new(),
    }
}

/// The addresses that Kustomize will contact, without their credentials.
pub(super) fn list_remote_resources(repository: &BuildRepository, entry: &SurveyedEntry) -> BTreeSet<String> {
    let parts = entry.expanded.outputs.iter().flat_map(|output| &output.notes.unapplied);
    let spans = parts
        .filter(|part| part.reason == UnappliedReason::Remote)
        .map(|part| part.span);
    let written = |span: Span| {
        let text = &repository.sources[span.file as usize].text;
        Some(
            text.get(span.start as usize..span.end as usize)?
                .trim_matches(['"', '\'']),
        )
    };
    spans.filter_map(written).map(without_credentials).collect()
}

fn without_credentials(url: &str) -> String {
    let address = UrlParts::split(url).rest.split(['?', '#']).next().unwrap_or_default();
    address.rsplit('@').next().unwrap_or_default().to_owned()
}
