//! Hands the gaps and assumptions of the builds to the import, and prints them where no report does.

use std::collections::BTreeSet;
use std::path::Path;

use crate::cli::output::Console;
use crate::diagnostics::gap::GapReason;
use crate::diff::Masks;
use crate::document::{Source, Span, plain};
use crate::kubernetes::tree::ObjectTree;
use crate::manifest_build::unapplied::UnappliedReason;
use crate::manifest_build::{BuildGap, ExpandedEntry};
use crate::report::{Places, one_line};
use crate::state::running::RunningSources;
use crate::state::running::built::{AssumedInput, BuildNotes, UnbuiltPart};
use crate::state::running::unread::UnreadPart;

/// Without `--verbose`, further gaps and assumptions are only counted.
const MAX_PRINTED: usize = 10;

pub(super) fn locate(files: &[Source], span: Span) -> (String, usize) {
    let file = files.get(span.file as usize);
    file.map(|file| (file.name.clone(), file.position(span.start).line))
        .unwrap_or_default()
}

/// The text may quote a URL with a password.
fn mask_text(text: &str) -> String {
    one_line(&Masks::default().text(text))
}

/// The raw files of a failed build. They never stand in for it, but they tell whether it may make backups.
fn describe_files(gap: &BuildGap, files: &[Source]) -> Vec<UnreadPart> {
    // The file of a deployer often holds other deployers, which say nothing about this build.
    let own = gap
        .deployer
        .as_ref()
        .map(|deployer| deployer.object.at("metadata.name").span.file);
    let used = gap.used.iter().filter(|file| Some(**file) != own);
    let mut paths = BTreeSet::from_iter(used.map(|file| Path::new(&files[*file as usize].name)));
    // A build stops reading at its first fault.
    if let Some(directory) = &gap.directory {
        paths.retain(|path| !path.starts_with(directory));
        paths.insert(Path::new(directory));
    }
    paths.into_iter().flat_map(UnreadPart::from_files).collect()
}

/// A remote base, a generator or a chart that was left out of a build. Only its own text describes it.
pub(super) fn describe_dropped(span: Span, files: &[Source]) -> Option<UnreadPart> {
    let file = files.get(span.file as usize)?;
    let written = file.text.get(span.start as usize..span.end as usize)?;
    Some(UnreadPart {
        kind: "file".to_owned(),
        name: Path::new(&file.name).file_name()?.display().to_string(),
        sources: Vec::from_iter(written.lines().next().map(str::to_owned)),
        contents: vec![written.into()],
        ..UnreadPart::default()
    })
}

/// What a gap may hide, for the search for backups.
fn describe_contents(gap: &BuildGap, files: &[Source]) -> Vec<UnreadPart> {
    let deployer = gap.deployer.as_ref();
    let whole = deployer.and_then(|deployer| UnreadPart::from_deployer(&plain::json(&deployer.object)));
    let mut parts = Vec::new();
    if gap.build.is_some() {
        parts.extend(whole);
        if gap.reason == GapReason::Failure || gap.directory.is_some() {
            parts.extend(describe_files(gap, files));
        }
    } else if gap.reason == GapReason::Value {
        // Unread values may switch on a chart's backups, whereas a variable adds no object.
        parts.extend(whole.filter(|part| part.kind == "HelmRelease"));
    } else if gap.reason != GapReason::Cluster {
        parts.extend(describe_dropped(gap.span, files));
    }

    for part in &mut parts {
        // All parts take the deployer's name, so that one gap counts as one possible backup.
        if let Some(deployer) = deployer {
            part.sources.push(std::mem::replace(
                &mut part.name,
                deployer.object.text("metadata.name").to_owned(),
            ));
            deployer.object.text("kind").clone_into(&mut part.kind);
            part.namespace.clone_from(&deployer.namespace);
        }
        part.position.get_or_insert_with(|| locate(files, gap.span));
    }
    parts
}

/// A directory often contains the files of other programs too, so only a file that looks like a manifest is a gap.
fn list_unreadable_manifests(expanded: &ExpandedEntry, files: &[Source]) -> Vec<BuildGap> {
    let mut gaps = Vec::new();
    for output in &expanded.outputs {
        for part in &output.notes.unapplied {
            let text = &files[part.span.file as usize].text;
            let may_be_manifest = text.is_empty() || text.contains("apiVersion") && text.contains("kind");
            if part.reason == UnappliedReason::Missing || part.reason == UnappliedReason::Unreadable && may_be_manifest
            {
                let reason = part.reason;
                gaps.push(BuildGap {
                    build: Some(output.name()),
                    used: [part.span.file].into(),
                    ..BuildGap::new(GapReason::Failure, part.span, reason.cause(), reason.next_step(true))
                });
            }
        }
    }
    gaps
}

pub(super) fn add_gaps(sources: &mut RunningSources, expanded: &ExpandedEntry, files: &[Source]) {
    for gap in expanded.gaps.iter().chain(&list_unreadable_manifests(expanded, files)) {
        let (file, line) = locate(files, gap.span);
        sources.build.gaps.push(UnbuiltPart {
            reason: gap.reason,
            deployer: gap.deployer.as_ref().map(|deployer| one_line(&deployer.label)),
            file,
            line,
            cause: mask_text(&gap.cause),
            next_step: mask_text(&gap.next_step),
            is_placeholder: gap.is_placeholder,
        });
        sources.unread_parts.extend(describe_contents(gap, files));
    }
    sources
        .build
        .gaps
        .sort_by_key(|gap| (gap.reason != GapReason::Failure, gap.reason));

    for assumption in &expanded.assumptions {
        let (file, line) = locate(files, assumption.span);
        let text = mask_text(&assumption.text);
        sources.build.assumptions.push(AssumedInput { file, line, text });
    }
}

fn list_entries(label: &str, entries: &[impl std::fmt::Display], places: Places) -> Vec<String> {
    let limit = if places == Places::Few {
        MAX_PRINTED
    } else {
        entries.len()
    };
    let mut lines = Vec::from_iter(
        entries
            .iter()
            .take(limit)
            .map(|entry| one_line(&format!("{label}: {entry}"))),
    );
    if entries.len() > limit {
        lines.push(format!(
            "{label}: {} more, which `--verbose` lists",
            entries.len() - limit
        ));
    }
    lines
}

/// Prints the gaps even with `--quiet`, because silence would read as a complete result.
pub(in crate::cli::commands) fn print_notes(notes: &BuildNotes, console: &mut Console) {
    for line in list_entries("assumed", &notes.assumptions, console.location_limit()) {
        console.note(&line);
    }
    for line in list_entries("not read", &notes.gaps, console.location_limit()) {
        console.print_stderr(&format!("{line}\n"));
    }
}
