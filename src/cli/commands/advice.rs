//! Adds the advice to migrate to an assessment, with commands that repeat the user's own arguments.

use std::path::Path;

use crate::assess::postgres_advice::{AdviceContext, MigrationOutlook};
use crate::blueprint::migration::ANY_BLUEPRINT;
use crate::blueprint::{Blueprint, ItemRef};
use crate::cli::args::assess::Assess;
use crate::cli::args::build::{BuildArgs, DEFAULT_BUILD_SECONDS};
use crate::cli::args::running::RunningArgs;
use crate::import::Imported;
use crate::plan::address::shell_word;
use crate::report::assess::migrations::AdvisedMigration;
use crate::report::one_line;
use crate::verdict::apply_advice;
use crate::verdict::model::Assessment;

fn quote_word(word: &str) -> String {
    shell_word(&one_line(word)).into_owned()
}

/// The arguments with which another command reads the same blueprint.
pub(super) fn blueprint_arguments(args: &Assess) -> String {
    if args.running.has_sources() {
        return ANY_BLUEPRINT.to_owned();
    }
    let files = args.blueprint.files.iter().chain(&args.running.overlay);
    let mut words = Vec::from_iter(files.map(|file| quote_word(&file.to_string_lossy())));
    words.extend(
        args.blueprint
            .environment
            .iter()
            .map(|name| format!("-e {}", quote_word(name))),
    );
    words.join(" ")
}

fn build_flags(args: &BuildArgs) -> Vec<String> {
    let mut flags = Vec::from_iter(args.is_enabled.then(|| "--build".to_owned()));
    if let Some(directory) = &args.charts {
        flags.push(format!("--charts {}", quote_word(&directory.to_string_lossy())));
    }
    if let Some(name) = &args.cluster {
        flags.push(format!("--cluster {}", quote_word(name)));
    }
    for file in &args.values {
        flags.push(format!("--values {}", quote_word(&file.to_string_lossy())));
    }
    if args.build_timeout != DEFAULT_BUILD_SECONDS {
        flags.push(format!("--build-timeout {}", args.build_timeout));
    }
    flags
}

/// The command that imports one namespace of the assessed sources, with the assessed objectives.
fn import_command(args: &RunningArgs, blueprint: &Blueprint, imported: &Imported, namespace: &str) -> String {
    let mut words = vec!["hagen import".to_owned()];
    for source in &args.from {
        words.push(quote_word(source));
        // Unlike `assess`, `import` skips the subdirectories of a directory that has workloads of its own.
        if imported.paths.contains(source) {
            let below = imported.paths.iter().filter(|path| Path::new(path).starts_with(source));
            words.extend(
                below
                    .filter(|path| !args.from.contains(path))
                    .map(|path| quote_word(path)),
            );
        }
    }
    words.extend(build_flags(&args.build));
    words.extend(args.live.then(|| "--live".to_owned()));
    words.extend(
        args.context
            .iter()
            .map(|name| format!("--context {}", quote_word(name))),
    );
    for file in &args.catalog {
        words.push(format!("--catalog {}", quote_word(&file.to_string_lossy())));
    }

    // A blueprint has one namespace, so each namespace gets a file of its own.
    let has_several = imported.namespaces.len() > 1;
    if has_several || args.live || args.namespace.is_some() {
        words.push(format!("-n {}", quote_word(namespace)));
    }
    let file = if has_several {
        format!("blueprint-{namespace}.yaml")
    } else {
        "blueprint.yaml".to_owned()
    };

    let objectives = &blueprint.spec.objectives;
    words.push("--managed".to_owned());
    words.extend(objectives.rto.map(|rto| format!("--rto {rto}")));
    words.extend(objectives.rpo.map(|rpo| format!("--rpo {rpo}")));
    words.extend(
        blueprint
            .is_single_site(blueprint.primary())
            .then(|| "--single-site".to_owned()),
    );
    words.push(format!("-o {}", quote_word(&file)));
    words.join(" ")
}

/// Replaces the general fixes for each declared PostgreSQL, and returns the migrations that they advise.
pub(super) fn advise_migrations(
    args: &RunningArgs,
    blueprint: &Blueprint,
    mut imported: Option<&mut Imported>,
    assessment: &mut Assessment,
) -> Vec<AdvisedMigration> {
    let context = match &imported {
        Some(imported) => AdviceContext::Running(&imported.prospects.obstacles),
        None => AdviceContext::Blueprint,
    };
    let applied = apply_advice(assessment, blueprint, context);

    let mut advised = Vec::new();
    for advice in &applied.all {
        let mut import = None;
        if let Some(imported) = &mut imported {
            for (field, fix) in &advice.fixes {
                imported.origins.replace_advice(field, fix);
            }
            let namespace = imported.prospects.namespaces.get(&advice.store);
            import = namespace.map(|namespace| import_command(args, blueprint, imported, namespace));
        }
        if matches!(advice.outlook, MigrationOutlook::Possible) && applied.needed.contains(&advice.store) {
            let source = ItemRef::Store(&advice.store).to_string();
            advised.push(AdvisedMigration { source, import });
        }
    }
    advised
}
