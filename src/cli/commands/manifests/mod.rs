//! `hagen diff --files`: hand-written manifests against an earlier revision.

mod charts;
mod config_files;
mod entries;
mod environments;
mod failures;
mod files;
mod gaps;
mod objects;
mod reach;
mod regressions;
mod removals;
mod request;
mod scope;
mod sides;
mod unevaluated;
mod unread_files;

use std::path::{Path, PathBuf};

use super::since::InputHistory;
use crate::cli::args::Diff;
use crate::cli::args::manifests::ManifestArgs;
use crate::cli::excluded::ExcludedNames;
use crate::cli::output::Console;
use crate::cli::{ExitStatus, Failure, config, inputs, paths};
use crate::diff::HandwrittenMasks;
use crate::diff::handwritten::compare_sides;
use crate::diff::handwritten::sides::ManifestSides;
use crate::report::diff::ManifestReport;
use crate::report::{DiffFormat, one_line};
use request::{SidesBuild, SidesRequest};
use scope::ComparedScope;

/// The start of a file that is searched for a sign of a manifest.
const SEARCHED_BYTES: u64 = 1 << 20;

/// Reads both sides, compares them, and reports.
pub(crate) fn run(args: &Diff, console: &mut Console) -> Result<ExitStatus, Failure> {
    let revision = parse_revision(&args.against)?;
    let named = args.manifests.paths.as_deref().unwrap_or_default();
    let history = InputHistory::read_against(revision, named)
        .map_err(|failure| config::require_inputs(args).err().unwrap_or(failure))?;
    let scope = ComparedScope::new(args, &history);
    let options = &scope.options;
    let paths = options.paths.as_deref().unwrap_or_default();
    if paths.is_empty() {
        config::require_inputs(args)?;
    }

    let request = SidesRequest {
        paths,
        excluded: &options.excluded,
        excluded_names: &ExcludedNames::new(options.exclude_directories.as_deref(), paths),
        revision,
        history: &history,
    };
    let empty_paths = find_empty_paths(&request)?;
    let mut sides = read_sides(&request, options, console)?;
    sides.uncompared.sort();
    sides.uncompared.dedup();

    let mut comparison = compare_sides(&sides);
    comparison.differences.extend(scope.review(&sides));
    comparison.accept_unrated(&args.accept_unrated);
    let mut masks = HandwrittenMasks::hide_all(&mut comparison.differences, &sides, args.show_variables);
    let objectives = args
        .fail_on_regression
        .then(|| regressions::compare_objectives(&sides, options));

    let mut report = ManifestReport {
        comparison,
        uncompared: sides.uncompared,
        broken: sides.broken,
        empty_paths,
        max: args.max_risk,
        requires_coverage: options.require_coverage,
        objectives,
    };
    hide_in_messages(&mut report, &mut masks);
    print_report(args, &mut report, console);

    if !report.broken.is_empty() {
        for why in &report.broken {
            let hint = "correct it, so that hagen can compare it; `hagen check --files` or `helm lint` shows the line";
            console.print_failure(&Failure::new(one_line(why)).hint(hint));
        }
        return Ok(ExitStatus::CouldNotRun);
    }
    Ok(if report.fails() && !args.exit_zero {
        ExitStatus::DoesNotPass
    } else {
        ExitStatus::Ok
    })
}

fn parse_revision(against: &[String]) -> Result<&str, Failure> {
    const HINT: &str = "name the branch that the change will be merged into, as in `--against git:origin/main`";
    let [source] = against else {
        return Err(Failure::new("`--files` needs exactly one `--against git:REVISION`").hint(HINT));
    };
    let Some(revision) = source.strip_prefix("git:") else {
        let why = format!(
            "--against {}: `--files` compares only with `git:REVISION`",
            one_line(source)
        );
        return Err(Failure::new(why).hint(HINT));
    };
    if revision.contains(':') {
        let why = format!(
            "--against {}: with `--files`, a revision takes no directory",
            one_line(source)
        );
        return Err(Failure::new(why).hint("name the directory after `--files`"));
    }
    Ok(revision)
}

fn read_sides(
    request: &SidesRequest<'_>,
    options: &ManifestArgs,
    console: &mut Console,
) -> Result<ManifestSides, Failure> {
    let build = SidesBuild {
        entries: &options.entries,
        charts: options.chart_directory.as_deref(),
        chart_settings: &options.charts,
        timeout_seconds: options.build_timeout,
    };
    sides::read_sides(request, options.build.then_some(&build), console)
}

/// Lists the paths without a manifest on either side. They are no error, because `check` shares the list of paths and
/// reads other kinds of file. A path that exists on neither side is an error.
fn find_empty_paths(request: &SidesRequest<'_>) -> Result<Vec<String>, Failure> {
    let mut empty = Vec::new();
    let tracked = request.history.tracked_files()?;
    for path in request.paths {
        let place = super::since::real_path(path);
        let changed = request.history.changed_names(path);
        if has_manifest(request, &place, tracked.iter().chain(&changed)) {
            continue;
        }

        let former = request.history.former_files(request.revision)?;
        let below = former.iter().filter(|(file, _)| file.starts_with(&place));
        let old_files = Vec::from_iter(below.filter_map(|(file, bytes)| Some((file, bytes.as_ref()?))));
        if old_files.is_empty() && !path.exists() {
            let why = format!("{} does not exist, before or after the change", path.display());
            return Err(Failure::new(why).hint("check the name"));
        }

        let was_manifest = |file: &PathBuf, bytes: &[u8]| !is_skipped(request, file) && is_manifest(file, bytes);
        if !old_files.iter().any(|(file, bytes)| was_manifest(file, bytes)) {
            empty.push(path.display().to_string());
        }
    }
    Ok(empty)
}

/// Searches only the files that git knows, because an ignored file or a submodule has no old side.
fn has_manifest<'a>(request: &SidesRequest<'_>, place: &Path, names: impl Iterator<Item = &'a String>) -> bool {
    let mut files = names
        .map(|name| request.history.top().join(name))
        .filter(|file| file.starts_with(place) && !is_skipped(request, file) && file.is_file());
    files.any(|file| inputs::read_limited(&file, SEARCHED_BYTES).is_ok_and(|bytes| is_manifest(&file, &bytes)))
}

fn is_skipped(request: &SidesRequest<'_>, path: &Path) -> bool {
    request.excluded.has(path) || request.excluded_names.has(path)
}

/// A chart counts too. A Kustomization may omit its `apiVersion`, and a blueprint has one.
fn is_manifest(file: &Path, bytes: &[u8]) -> bool {
    let text = String::from_utf8_lossy(bytes);
    let is_data = file
        .extension()
        .is_some_and(|it| it == "yaml" || it == "yml" || it == "json");
    let is_kustomization = file
        .file_stem()
        .is_some_and(|it| it.eq_ignore_ascii_case("kustomization"));
    is_kustomization || is_data && text.contains("apiVersion") && !text.contains("hagen.dev/v1")
}

/// A message may quote a file, or a name that a build took from a Secret.
fn hide_in_messages(report: &mut ManifestReport, masks: &mut HandwrittenMasks) {
    let comparison = &mut report.comparison;
    let mut messages = Vec::from_iter(&mut report.broken);
    messages.extend(comparison.notes.iter_mut().chain(&mut comparison.unknown));
    for gap in &mut report.uncompared {
        messages.extend([&mut gap.cause, &mut gap.next_step]);
    }
    if let Some(objectives) = &mut report.objectives {
        messages.extend(&mut objectives.gaps);
        for regression in &mut objectives.regressions {
            regression.items = regression.items.iter().map(|item| masks.mask_text(item)).collect();
        }
    }

    for message in messages {
        *message = masks.mask_text(message);
    }
}

fn print_report(args: &Diff, report: &mut ManifestReport, console: &mut Console) {
    match args.format {
        DiffFormat::Human => {
            let text = report.human(args.unified, console.colors_results());
            if args.no_pager {
                console.print_result(&text);
            } else {
                console.print_paged(&text);
            }
        }
        DiffFormat::Json => console.print_result(&report.json()),
        DiffFormat::Markdown => {
            let compared = report.comparison.differences.iter_mut().map(|it| &mut it.line.file);
            for file in compared.chain(report.uncompared.iter_mut().map(|gap| &mut gap.file)) {
                *file = paths::in_repository(file);
            }
            console.print_result(&report.markdown(args.limit));
        }
    }
    for note in report.notes() {
        console.note(&format!("note: {}", one_line(&note)));
    }
}
