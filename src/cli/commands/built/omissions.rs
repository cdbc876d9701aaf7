//! Describes what a run without `--build` has not read, and what that may hide.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::path::Path;

use super::choice::ChosenEntries;
use super::gaps::{describe_dropped, locate};
use crate::build::listing::is_kustomization;
use crate::build::repository::{directory_of, display_name};
use crate::build::survey::SurveyedEntry;
use crate::build::unapplied::{UnappliedPart, UnappliedReason};
use crate::build::{BuildGap, BuildRepository};
use crate::diagnostics::gap::GapReason;
use crate::document::Span;
use crate::document::url::UrlParts;
use crate::env::paths::normalize;
use crate::kubernetes::deployers::DeployerType;
use crate::state::SourceError;
use crate::state::running::RunningSources;
use crate::state::running::unread::UnreadPart;

const MAX_NAMED_ENTRIES: usize = 3;

pub(super) fn add_omissions(sources: &mut RunningSources, entries: &ChosenEntries) {
    let repository = &entries.repository;
    let read = Vec::from_iter(entries.built.iter().chain(&entries.as_written));
    let gaps = read.iter().flat_map(|entry| &entry.expanded.gaps);
    let (of_charts, others): (Vec<&BuildGap>, Vec<&BuildGap>) = gaps.partition(|gap| is_of_chart(gap));
    let advice = advise_build(entries);
    add_broken_kustomizations(sources, entries);

    // Each release is listed by itself too, because it stays among the objects.
    if let Some(first) = of_charts.first() {
        let why = "Flux or Argo CD installs charts, which were not rendered";
        sources.gaps.push(describe_at(repository, first.span, why, &advice));
    }
    let has_unapplied_fields = read.iter().any(|entry| has_unapplied_field(entry));
    for gap in others {
        let may_need_build = gap.reason == GapReason::Source && has_unapplied_fields;
        let hint = if may_need_build { &advice } else { &gap.next_step };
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
            add_unapplied(sources, repository, part, &advice);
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

fn add_unapplied(sources: &mut RunningSources, repository: &BuildRepository, part: &UnappliedPart, advice: &str) {
    let hint = match part.reason {
        UnappliedReason::HashSuffix => return,
        // The gap of the field, or of the unread objects, says the same.
        UnappliedReason::FieldInput | UnappliedReason::FieldOfUnread(_) => return,
        UnappliedReason::Field(_) | UnappliedReason::Generator | UnappliedReason::Chart | UnappliedReason::Patch => {
            advice
        }
        UnappliedReason::Rejected(_)
        | UnappliedReason::Remote
        | UnappliedReason::Missing
        | UnappliedReason::Unreadable
        | UnappliedReason::Cycle => part.reason.next_step(false),
    };
    sources.lacks_base = true;
    sources
        .gaps
        .push(describe_at(repository, part.span, &part.reason.cause(), hint));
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

/// Names the entries that lead to the most files.
fn advise_build(entries: &ChosenEntries) -> String {
    let mut leading = Vec::from_iter(
        entries
            .built
            .iter()
            .chain(entries.rivals.iter().map(|(entry, _)| entry)),
    );
    let syncs_paths = |entry: &&SurveyedEntry| {
        let mut gaps = entry.expanded.gaps.iter();
        entry.follows_deployers() || gaps.any(|gap| gap.reason == GapReason::Source)
    };
    // Not every path can be followed without a build, so parts of a cluster may look like entries. Flux's manual keeps
    // entries in `clusters`.
    let is_conventional = |entry: &&SurveyedEntry| {
        let mut steps = directory_of(&entry.path).iter().rev().take(3);
        steps.any(|step| step == "clusters" || step == "cluster")
    };
    if leading.iter().any(syncs_paths) {
        leading.retain(syncs_paths);
    }
    if leading.iter().any(is_conventional) {
        leading.retain(is_conventional);
    }
    leading.sort_by_key(|entry| Reverse(entry.reached.len()));

    let mut names = Vec::new();
    for entry in leading {
        let name = format!("`{}`", name_entry(entries, entry));
        if names.len() < MAX_NAMED_ENTRIES && !names.contains(&name) {
            names.push(name);
        }
    }
    if names.is_empty() {
        return "add `--build --charts DIR`".to_owned();
    }
    format!(
        "add `--build`, and name only your cluster's entry, such as {}",
        names.join(" or ")
    )
}

/// The path that stands for an inferred entry on the command line.
fn name_entry(entries: &ChosenEntries, entry: &SurveyedEntry) -> String {
    // `flux bootstrap` writes a deployer whose path is the entry around it.
    let own = entries.repository.peek_manifest(&entry.path).file;
    let mut outputs = entry.expanded.outputs.iter();
    if let Some(manager) = outputs.find(|output| output.owner.is_some() && output.inputs.contains(&own)) {
        return display_name(&normalize(Path::new(&manager.directory)));
    }

    // The deployers in one directory belong together, unless the directory also contains what they deploy.
    let directory = directory_of(&entry.path);
    let all = entries
        .built
        .iter()
        .chain(entries.rivals.iter().map(|(entry, _)| entry));
    let mut neighbours = all.filter(|other| other.path.starts_with(directory));
    let is_only_of_deployers = neighbours.all(|other| {
        let mut deployed = other.reached.iter().filter(|path| **path != other.path);
        directory_of(&other.path) == directory && deployed.all(|path| !path.starts_with(directory))
    });
    let has_rival =
        |(rival, _): &(SurveyedEntry, _)| rival.path != entry.path && directory_of(&rival.path) == directory;
    let is_one_cluster = !entries.rivals.iter().any(has_rival);
    if is_kustomization(&entry.path) || is_only_of_deployers && is_one_cluster {
        display_name(directory)
    } else {
        display_name(&entry.path)
    }
}
