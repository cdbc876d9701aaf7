//! `hagen import`: a blueprint from what runs.

use std::path::{Path, PathBuf};

use super::running::{self, SourceSelection};
use super::{built, import_forecast, init, rendering};
use crate::blueprint::load::Decoded;
use crate::cli::args::import::Import;
use crate::cli::output::Console;
use crate::cli::{ExitStatus, Failure};
use crate::diff::Masks;
use crate::import::StatedFacts;
use crate::import::migration::MigrationProposal;
use crate::knowledge::placeholders::has_placeholder;
use crate::knowledge::shell::{shell_path, shell_paths};
use crate::report;
use crate::state::QueryOptions;

/// Reads the sources, writes the blueprint, and says whether it is valid.
pub(crate) fn run(args: &Import, output: &mut Console) -> Result<ExitStatus, Failure> {
    let live = args
        .live
        .then_some((args.context.as_deref(), QueryOptions { timeout: args.timeout }));
    let selection = SourceSelection {
        paths: &args.dumps,
        build: &args.build,
        prefers_top_level: true,
        live,
        namespace: args.namespace.as_deref(),
        output: None,
        is_managed: args.managed,
        default_namespaces: crate::import::NamespaceChoice::Busiest,
        overlays: &[],
        stated: StatedFacts {
            rto: args.rto,
            rpo: args.rpo,
            is_single_site: args.single_site,
        },
    };
    let mut imported = running::import_sources(&selection, output)?;
    running::remove_refused_values(&mut imported)?;
    let name = args
        .output
        .as_ref()
        .map_or_else(|| "blueprint.yaml".to_owned(), |file| file.display().to_string());
    let overlay = write_results(args.output.as_deref(), &imported.text, &imported.migration, output)?;
    if output.has_failed() {
        return Ok(ExitStatus::CouldNotRun);
    }
    built::print_notes(&imported.build, output);
    if has_placeholder(&imported.text) || has_placeholder(&imported.migration.overlay) {
        output.print_stderr(
            "warning: each `hagen-unknown-…` in the output stands for a value from a Secret or from an unknown \
             variable; replace it before you apply anything that contains it\n",
        );
    }
    imported
        .conflicts
        .iter()
        .for_each(|conflict| output.note(&report::one_line(&format!("note: {conflict}"))));
    if !imported.conflicts.is_empty() {
        output.note("note: `hagen diff` exits with 2 on these sources; name only the files that are deployed");
    }
    let loaded = rendering::load_from_texts(vec![Decoded::new(name.clone(), imported.text.into_bytes(), None)], None)?;
    if loaded.blueprint.is_none() && !imported.is_empty {
        rendering::show_problems(&loaded, output);
        output.note(&format!(
            "{name} is written, but is not valid yet: correct these errors"
        ));
        return Ok(ExitStatus::DoesNotPass);
    }
    let faults = loaded
        .blueprint
        .as_ref()
        .map(rendering::verification_errors)
        .transpose()?
        .unwrap_or_default();
    if !faults.is_empty() {
        faults
            .iter()
            .for_each(|fault| output.print_stderr(&format!("{}\n", report::one_line(&Masks::default().text(fault)))));
        output.note(&format!(
            "{name} is written, but does not render yet: correct these values from the sources"
        ));
        return Ok(ExitStatus::DoesNotPass);
    }
    let services = loaded
        .blueprint
        .iter()
        .flat_map(|it| it.services.iter().chain(&it.jobs));
    let covered = services.clone().count();
    let all = imported.workloads;
    for (name, reason) in &imported.misfits {
        output.note(&report::one_line(&format!("note: {name} stays adopted: {reason}")));
    }
    if services.clone().any(|service| service.spec.adopted.is_none()) {
        output.note("note: the pods of the managed services will restart when you apply this");
    }
    for object in services.filter_map(|service| service.unmanaged_object()) {
        output.note(&report::one_line(&format!(
            "note: {object} is assessed, but not rendered; its comment in the blueprint gives the reason"
        )));
    }
    for note in imported.cluster_notes.iter().chain(&imported.migration.notes) {
        output.note(&report::one_line(&format!("note: {note}")));
    }
    imported
        .gaps
        .iter()
        .for_each(|gap| output.note(&report::one_line(&format!("not read: {gap}"))));
    let stores = match loaded
        .blueprint
        .as_ref()
        .map_or(0, |it| it.declared_stores().count() + it.postgres.len())
    {
        0 => String::new(),
        1 => " and 1 datastore".to_owned(),
        count => format!(" and {count} datastores"),
    };
    // `diff --against` does not build, so only the cluster has the objects of a repository to compare with.
    let against = if args.live || imported.is_built {
        "--live".to_owned()
    } else {
        format!("--against {}", shell_paths(&imported.paths))
    };
    let workloads = match (covered, all) {
        (1, 1) => "1 workload".to_owned(),
        (0, 1) => "no workload (the sources have 1)".to_owned(),
        _ => format!("{covered} of {all} workloads"),
    };
    output.note(&report::one_line(&format!(
        "Imported {workloads}{stores}. Read the comments in {name}. Next: hagen diff {} {against}",
        shell_path(&name)
    )));
    import_forecast::print_forecast(&name, loaded, selection.stated, output)?;
    print_migration_steps(&name, overlay.as_deref(), &imported.migration, output);
    Ok(ExitStatus::Ok)
}

/// Writes the blueprint and the proposed overlay. Returns the overlay's file, if it got one.
fn write_results(
    file: Option<&Path>,
    blueprint: &str,
    migration: &MigrationProposal,
    output: &mut Console,
) -> Result<Option<PathBuf>, Failure> {
    let has_overlay = !migration.overlay.is_empty();
    let mut overlay = file
        .filter(|_| has_overlay)
        .map(|file| file.with_extension("migration.yaml"));
    let existing = overlay.take_if(|path| path.symlink_metadata().is_ok());
    let mut text = blueprint.to_owned();
    if has_overlay && overlay.is_none() {
        text += &migration.to_comments();
    }

    let create =
        |path: &Path, text: &str| init::create_new(path, text).map_err(|it| Failure::from_io("write", path, &it));
    match file {
        Some(file) => create(file, &text)?,
        None => output.print_result(&text),
    }
    if let Some(path) = &overlay {
        create(path, &migration.overlay)?;
    }
    if let Some(path) = existing {
        output.note(&report::one_line(&format!(
            "note: {} exists already, and is left as it is",
            path.display()
        )));
    }
    Ok(overlay)
}

fn print_migration_steps(blueprint: &str, overlay: Option<&Path>, migration: &MigrationProposal, output: &mut Console) {
    let Some(cluster) = migration.clusters.first() else {
        return;
    };
    let file = overlay.map_or_else(|| "OVERLAY".to_owned(), |path| path.display().to_string());
    let saving = match overlay {
        Some(_) => String::new(),
        None => format!("save the last comment of {blueprint} as a file {file}, "),
    };
    let placeholders = migration.placeholders.join(", ");
    output.note(&report::one_line(&format!(
        "To migrate PostgreSQL, {saving}replace {placeholders} in {file} and follow its comments."
    )));
    output.note(&report::one_line(&format!(
        "Then: hagen recover plan {} --migrate postgres.{cluster} -o migration",
        shell_paths([blueprint, &file])
    )));
}
