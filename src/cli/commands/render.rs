//! `hagen render`: writes, checks or streams the rendered files.

use std::path::{Path, PathBuf};

use super::loss_guard::LossGuard;
use super::rendering::{self, VerifiedRender};
use super::stale::{self, CHANGES};
use crate::blueprint::Blueprint;
use crate::blueprint::load::Loaded;
use crate::blueprint::version::VERSION;
use crate::cli::args::skip::SkipValue;
use crate::cli::args::{FindingsFormat, Render};
use crate::cli::output::Console;
use crate::cli::{ExitStatus, Failure};
use crate::diff::Masks;
use crate::document::NodeKind;
use crate::env::{Os, clock};
use crate::knowledge::shell::shell_path;
use crate::loading;
use crate::render::omission::OmittedParts;
use crate::render::omission::OptionalPart;
use crate::render::{ArtifactKind, ArtifactSet, FileScope, Selection};
use crate::report::{self, Format, Section};
use crate::state::merge;
use crate::write::{self, Before, FormerOutput, Request};

const README: &str = "README.md";

/// Renders each tree that was asked for.
pub(crate) fn run(args: &Render, output: &mut Console) -> Result<ExitStatus, Failure> {
    let own = (args.output.is_some() || args.stdout).then(|| args.clone());
    let others = args.others.iter().map(|(environment, directory)| {
        let mut other = args.clone();
        other.blueprint.environment = Some(environment.clone());
        other.output = Some(directory.clone());
        other
    });
    let mut status = ExitStatus::Ok;
    let mut changed_trees = Vec::new();
    for args in own.into_iter().chain(others) {
        let mut loaded = loading::refuse_harmful_output(rendering::load_from_args(&args.blueprint)?, &clock::today());
        // The tree only serves to locate problems, and it is large.
        if loaded.problems.is_empty() {
            loaded.document.root.kind = NodeKind::Map(Vec::new());
        }
        status = status.max(render_tree(&args, &loaded, &mut changed_trees, output)?);
        // The other environments would repeat its faults.
        if loaded.is_invalid() {
            break;
        }
    }
    if status == ExitStatus::Ok && !changed_trees.is_empty() {
        output.note(&next_steps(&changed_trees));
    }
    Ok(status)
}

/// A tree in which this run created, changed or removed files.
struct ChangedTree {
    root: PathBuf,
    /// A run with `--only`, `--skip` or `--region` may not write the README.
    has_readme: bool,
    has_objects: bool,
    is_new: bool,
}

/// Says what to read and do after a render. `render` neither runs the rules nor applies anything.
fn next_steps(trees: &[ChangedTree]) -> String {
    let readmes: Vec<String> = trees
        .iter()
        .filter(|tree| tree.has_readme)
        .map(|tree| tree.root.join(README).display().to_string())
        .collect();
    let review = if trees.iter().all(|tree| tree.is_new) {
        "Run `hagen check` and `hagen assess` on the blueprint: `render` does not look for risks."
    } else {
        "Run `hagen diff` on the blueprint with `--live` or `--against`: it rates the risk of each change."
    };
    let read = if readmes.is_empty() {
        format!(
            "Render the complete output to get its {README}, which has the prerequisites and the commands to deploy."
        )
    } else {
        format!(
            "Read {} for the prerequisites and the commands to deploy.",
            readmes.join(", ")
        )
    };
    let mut steps = format!("Nothing is applied yet. Next:\n  1. {review}\n  2. {read}");
    if trees.iter().any(|tree| tree.is_new && tree.has_objects) {
        steps.push_str("\n  3. Run `hagen preflight` on the blueprint: it says what the cluster still lacks.");
    }
    steps
}

/// Renders, verifies and writes one tree, and adds it to `changed_trees` if any of its files changed.
fn render_tree(
    args: &Render,
    loaded: &Loaded,
    changed_trees: &mut Vec<ChangedTree>,
    output: &mut Console,
) -> Result<ExitStatus, Failure> {
    let section = Section {
        environment: loaded.environment.as_deref(),
        document: &loaded.document,
        findings: &loaded.problems,
        fail_on: None,
    };
    let Some(blueprint) = &loaded.blueprint else {
        output.print_findings(&[section], args.format);
        return Ok(ExitStatus::DoesNotPass);
    };
    // Human output prints the findings first; JSON has them in the result document.
    match args.format {
        FindingsFormat::Json => {}
        // Standard output belongs to the objects, and a runner reads commands on both streams.
        FindingsFormat::Github if args.stdout => {
            output.print_stderr(&output.github_annotations(std::slice::from_ref(&section)))
        }
        format => output.print_findings(std::slice::from_ref(&section), format),
    }
    let scope = if args.stdout {
        FileScope::Objects
    } else {
        FileScope::All
    };
    let VerifiedRender {
        mut set,
        objects,
        selection,
    } = rendering::render_scope(&args.rendering, blueprint, scope)?;
    if args.stdout {
        if args.format == FindingsFormat::Json {
            output.print_stderr(&report::render(&[section], Format::Json, output.report_style()));
        }
        return stream_objects(blueprint, &set, &selection, output);
    }
    remove_omitted(args, blueprint, selection.omitted, &mut set, output);
    let root = args.output.clone().unwrap_or_default();
    let request = Request {
        files: &set,
        selection: &selection,
        blueprint: &blueprint.name,
        environment: blueprint.environment.as_deref(),
        epoch: blueprint.spec.metadata.epoch,
        objects: &objects,
        force: args.force,
    };
    let history = |paths: &[&str], is_marked: bool| merge::merges(&root, paths, is_marked);
    if args.check {
        // An annotation stands at the first line that differs.
        let with_diffs = args.diff || args.format == FindingsFormat::Github;
        let mut comparison = write::check(&Os, &root, &request, &history, with_diffs).map_err(write_failure)?;
        let mut masks = Masks::default();
        for (_, diff) in &mut comparison.differences {
            *diff = masks.patch(diff);
        }
        stale::report_differences(args, section, &root, &comparison, output);
        return Ok(
            if comparison.differences.is_empty() && comparison.lower_epoch.is_none() {
                ExitStatus::Ok
            } else {
                ExitStatus::DoesNotPass
            },
        );
    }
    let guard = LossGuard {
        blueprint,
        set: &set,
        selection: &selection,
        root: &root,
        is_accepted: args.accept_data_loss,
    };
    let review = |former: FormerOutput<'_>| guard.review(&former, output);
    let (outcome, before) = write::write(&Os, &root, &request, &history, review).map_err(write_failure)?;
    if args.format == FindingsFormat::Json {
        let files = serde_json::json!({
            "created": outcome.created,
            "changed": outcome.changed,
            "removed": outcome.removed,
            "unchanged": outcome.unchanged,
        });
        output.print_result(&report::with(&[section], "files", files));
    }
    report_written(&root, &outcome, &before, output);
    let is_first = outcome.changed.is_empty() && outcome.removed.is_empty() && outcome.unchanged == 0;
    let changes = outcome.created.len() + outcome.changed.len() + outcome.removed.len();
    // After a merge, the next step is to finish it, which `report_written` has said.
    if changes > 0 && before.conflicted.is_empty() {
        changed_trees.push(ChangedTree {
            root,
            has_readme: set.contains_key(README),
            has_objects: set.values().any(|artifact| artifact.kind == ArtifactKind::Kubernetes),
            is_new: is_first,
        });
    }
    Ok(ExitStatus::Ok)
}

fn remove_omitted(
    args: &Render,
    blueprint: &Blueprint,
    omitted: OmittedParts,
    set: &mut ArtifactSet,
    output: &mut Console,
) {
    set.retain(|path, artifact| !omitted.covers(artifact.kind, path));

    let skips_rules = args.rendering.skip.contains(&SkipValue::Part(OptionalPart::RuleFiles));
    if skips_rules && !omitted.rule_files && blueprint.spec.prometheus().is_some() {
        output.note("note: the rule files are not skipped, because Prometheus loads them (`flavour: files`)");
    }
    if let Some(monitoring) = blueprint.spec.monitoring.as_ref().filter(|_| omitted.runbooks) {
        output.note(&format!(
            "note: the alerts link to {}; publish the runbooks there, from a render with `--skip none`",
            report::one_line(monitoring.runbooks.as_str())
        ));
    }
}

/// Masks the diffs in the error: a manual edit may contain a credential, and this goes into logs.
pub(super) fn write_failure(mut error: write::WriteError) -> Failure {
    if let write::WriteError::Conflicts { conflicts, .. } = &mut error {
        let mut masks = Masks::default();
        conflicts
            .iter_mut()
            .for_each(|conflict| conflict.diff = masks.patch(&conflict.diff));
    }
    let failure = Failure::new(error.to_string());
    match error {
        write::WriteError::Refused { refusal, .. } => failure.hint(refusal.fix),
        write::WriteError::LowerEpoch { .. } => failure.hint(write::LowerEpoch::FIX),
        _ => failure,
    }
}

/// Says what was written: a line, and with `--verbose` every file.
fn report_written(root: &Path, outcome: &write::Outcome, before: &Before, output: &mut Console) {
    match outcome.recovered {
        Some(write::Recovery::Finished) => output.note("an interrupted run was finished first"),
        Some(write::Recovery::Undone) => {
            output.note("an interrupted run had changed nothing; its temporary files were removed")
        }
        None => {}
    }
    for (marker, paths) in [
        ("+", &outcome.created),
        ("~", &outcome.changed),
        ("-", &outcome.removed),
    ] {
        for path in paths {
            output.detail(&format!("{marker} {path}"));
        }
    }
    let counts = [
        (outcome.created.len(), "created"),
        (outcome.changed.len(), "changed"),
        (outcome.removed.len(), "removed"),
        (outcome.unchanged, "unchanged"),
    ];
    let counts: Vec<String> = counts
        .iter()
        .filter(|(n, _)| *n > 0)
        .map(|(n, what)| format!("{n} {what}"))
        .collect();
    let counts = if counts.is_empty() {
        "no files".to_owned()
    } else {
        counts.join(", ")
    };
    let root = root.display();
    output.note(&format!("{root}: {counts}"));
    if let Some(version) = &before.other_version {
        output.note(&format!(
            "hagen {version} wrote {root} before, and this is hagen {VERSION}; {CHANGES}"
        ));
    }
    let is_resolved =
        |path: &String| path == write::LOCK || outcome.changed.contains(path) || outcome.removed.contains(path);
    if let Some(left) = before.conflicted.iter().find(|path| !is_resolved(path)) {
        output.note(&format!(
            "{left} still has merge conflicts; render without --only, --skip and --region"
        ));
    } else if !before.conflicted.is_empty() {
        output.note(&format!(
            "the merge conflicts in {root} are resolved; next: `git add {}`",
            shell_path(&root.to_string())
        ));
    }
}

/// Prints the Kubernetes objects of one region, for a pipe into `kubectl apply -f -`.
fn stream_objects(
    blueprint: &Blueprint,
    set: &ArtifactSet,
    selection: &Selection,
    output: &mut Console,
) -> Result<ExitStatus, Failure> {
    if blueprint.regions.len() > 1 && selection.regions.len() != 1 {
        let names: Vec<&str> = blueprint.regions.iter().map(|r| r.name.as_str()).collect();
        return Err(Failure::new("one stream cannot contain the objects of several regions")
            .hint(format!("pick one with --region: {}", names.join(", "))));
    }
    // The objects of a stopped region have the names of the living ones, and would stop them.
    let picked = set
        .values()
        .filter(|artifact| selection.regions.len() == 1 || !artifact.is_stopped());
    for artifact in picked.filter(|artifact| artifact.kind == ArtifactKind::Kubernetes) {
        let separator = if artifact.text.starts_with("---") { "" } else { "---\n" };
        output.print_result(&format!("{separator}{}", artifact.text));
    }
    Ok(ExitStatus::Ok)
}
