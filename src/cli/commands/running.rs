//! Loads a running system as a blueprint, for `assess`, `graph` and `import`.

use std::collections::BTreeSet;
use std::path::Path;

use super::source_error::to_failure;
use super::{built, live, rendering, wrong_input};
use crate::blueprint::load::{self, Decoded, Input, Loaded};
use crate::blueprint::units::Duration;
use crate::cli::args::Blueprint;
use crate::cli::args::build::BuildArgs;
use crate::cli::args::running::RunningArgs;
use crate::cli::output::Console;
use crate::cli::{Failure, inputs};
use crate::diff::Masks;
use crate::import::origins::LocatedOrigins;
use crate::import::{self, ImportMode, ImportOptions, ImportRefusals, Imported, NamespaceChoice, StatedFacts, repair};
use crate::kubernetes::tree::ObjectTree;
use crate::loading;
use crate::state::QueryOptions;
use crate::state::running::RunningSources;

/// Limits the repairs of an imported text. A round also ends at the limit on errors.
const MAX_ROUNDS: usize = 32;

/// The sources that the flags name.
pub(super) struct SourceSelection<'a> {
    pub paths: &'a [String],
    pub build: &'a BuildArgs,
    /// `import` must read a directory of manifests as `diff` and 0.2.0 do.
    pub prefers_top_level: bool,
    /// The context and the timeout of `--live`.
    pub live: Option<(Option<&'a str>, QueryOptions)>,
    pub namespace: Option<&'a str>,
    /// The file that the command will replace.
    pub output: Option<&'a Path>,
    pub is_managed: bool,
    /// The choice without `namespace` and `live`.
    pub default_namespaces: NamespaceChoice<'a>,
    pub overlays: &'a [Decoded],
    pub stated: StatedFacts,
}

pub(super) fn import_sources(selection: &SourceSelection<'_>, output: &mut Console) -> Result<Imported, Failure> {
    let mut sources = RunningSources {
        prefers_top_level: selection.prefers_top_level,
        ..RunningSources::default()
    };
    let mut namespace = selection.namespace.map(str::to_owned);
    if selection.build.is_enabled {
        let files = built::read_sources(&mut sources, selection.paths, selection.build, output)?;
        refuse_overwrite(selection.output, files.iter().map(|it| (&*it.name, &*it.text)))?;
    } else {
        let files = built::inferred::read_sources(&mut sources, selection.paths, output)?;
        refuse_overwrite(selection.output, files.iter().map(|it| (&*it.name, &*it.text)))?;
    }
    refuse_overwrite(selection.output, sources.texts.iter().map(|it| (&*it.name, &*it.text)))?;
    if let Some((context, options)) = selection.live {
        let more = import::managed::MANAGED_KINDS
            .into_iter()
            .filter(|_| selection.is_managed);
        let kinds: Vec<_> = import::kinds::listed_kinds().chain(more).collect();
        let listed = live::list_namespace(context, selection.namespace, &kinds, options)?;
        sources
            .add_listed(listed.objects)
            .map_err(|problem| to_failure(&problem))?;
        sources.gaps.extend(listed.gaps);
        sources.unlisted = listed.unlisted;
        namespace = Some(listed.name);
    }
    sources
        .skipped
        .iter()
        .for_each(|problem| output.detail(&format!("skipped {}", to_failure(problem))));
    sources
        .gaps
        .iter_mut()
        .for_each(|gap| gap.why = Masks::default().text(&gap.why).to_string());
    let mode = if selection.is_managed {
        ImportMode::Managed(find_misfits)
    } else {
        ImportMode::Adopted
    };
    let options = ImportOptions {
        namespaces: namespace
            .as_deref()
            .map_or(selection.default_namespaces, NamespaceChoice::Named),
        mode,
        now: selection.live.map(|_| crate::env::clock::seconds()),
        answered: &answered_services(selection.overlays),
        stated: selection.stated,
        find_refusals: Some(crate::rules::refusals::find_refused_objects),
    };
    let notes = sources.build.clone();
    import::import_blueprint(sources, &options).map_err(|error| {
        built::print_notes(&notes, output);
        let usual = match selection.live {
            Some(_) => "select another `--namespace` or `--context`; `kubectl get namespaces` lists the namespaces",
            None if !notes.gaps.is_empty() => "follow the next step of each part that was not read",
            None if selection.build.is_enabled => "name the directory from which the cluster syncs",
            None => "name the output of `helm template`, or of `kubectl get all,cm,pvc,pv,nodes -n NAME -o yaml`",
        };
        Failure::new(crate::report::one_line(&error.why)).hint(error.hint.unwrap_or_else(|| usual.to_owned()))
    })
}

/// The services for which an overlay empties `adopted.unread`, and so says that their `needs` are complete.
fn answered_services(overlays: &[Decoded]) -> BTreeSet<String> {
    let mut answered = BTreeSet::new();
    for overlay in overlays {
        // A broken overlay is reported when it is applied.
        let Ok(tree) = serde_yaml::from_str::<serde_json::Value>(&overlay.input.text) else {
            continue;
        };
        for (name, service) in tree["services"].entries() {
            let unread = service["adopted"].get("unread");
            answered.extend(
                unread
                    .is_some_and(|list| list.items().is_empty())
                    .then(|| name.to_owned()),
            );
        }
    }
    answered
}

/// Compares contents, because links and standard input give one file many names.
fn refuse_overwrite<'a>(
    file: Option<&Path>,
    mut read: impl Iterator<Item = (&'a str, &'a str)>,
) -> Result<(), Failure> {
    let content = |path: &Path| path.is_file().then(|| std::fs::read(path).ok()).flatten();
    let Some((file, old)) = file.zip(file.and_then(content)) else {
        return Ok(());
    };
    if read.any(|(name, text)| old == text.as_bytes() || content(Path::new(name)).as_ref() == Some(&old)) {
        let why = format!("{}: the output would overwrite an input", file.display());
        return Err(Failure::new(why).hint("name another file"));
    }
    Ok(())
}

/// Loads the named blueprint, or else the running system. The command will write `written`.
pub(super) fn load_system(
    named: &Blueprint,
    args: &RunningArgs,
    written: Option<&Path>,
    output: &mut Console,
) -> Result<(Loaded, Option<Imported>), Failure> {
    let mut overlays = inputs::read(&args.overlay)?;
    refuse_overwrite(written, overlays.iter().map(|it| (&*it.input.name, &*it.input.text)))?;
    overlays.extend(objective_overlays(args.rto, args.rpo));
    let environment = named.environment.as_deref();
    if !args.has_sources() {
        if args.build.is_enabled {
            return Err(built::lacks_entry());
        }
        if args.single_site {
            return Err(Failure::new("`--single-site` needs `--from` or `--live`")
                .hint("in a blueprint, set `singleSite: true` in the region"));
        }
        let texts = inputs::read(&named.files)?;
        if let Some(rejected) = wrong_input::reject_sources(&named.files, &texts) {
            return Ok((rejected, None));
        }
        return Ok((
            rendering::load_from_texts([texts, overlays].concat(), environment)?,
            None,
        ));
    }
    let live = args
        .live
        .then_some((args.context.as_deref(), QueryOptions { timeout: args.timeout }));
    let selection = SourceSelection {
        paths: &args.from,
        build: &args.build,
        prefers_top_level: false,
        live,
        namespace: args.namespace.as_deref(),
        output: written,
        is_managed: false,
        default_namespaces: NamespaceChoice::All,
        overlays: &overlays,
        stated: StatedFacts {
            is_single_site: args.single_site,
            ..StatedFacts::default()
        },
    };
    let mut imported = import_sources(&selection, output)?;
    if imported.is_empty {
        return Err(Failure::new("the sources have no workload and no datastore")
            .hint("`hagen import` proposes a blueprint from the output of Patroni and Route 53"));
    }
    let loaded = load_repaired(&mut imported, &overlays, environment)?;
    Ok((loaded, Some(imported)))
}

/// The overlays that `--rto` and `--rpo` stand for.
pub(super) fn objective_overlays(rto: Option<Duration>, rpo: Option<Duration>) -> Vec<Decoded> {
    let mut overlays = Vec::new();
    for (field, target) in [("rto", rto), ("rpo", rpo)] {
        let text = target.map(|it| format!("apiVersion: hagen.dev/v1\nkind: Overlay\nobjectives: {{{field}: {it}}}\n"));
        overlays.extend(text.map(|text| Decoded::new(format!("--{field}"), text.into_bytes(), None)));
    }
    overlays
}

/// Loads an imported text, without the values that a blueprint refuses.
pub(super) fn load_repaired(
    imported: &mut Imported,
    overlays: &[Decoded],
    environment: Option<&str>,
) -> Result<Loaded, Failure> {
    let mut loaded = load_imported(&imported.text, overlays, environment)?;
    if loaded.blueprint.is_none() {
        remove_refused_values(imported)?;
        loaded = load_imported(&imported.text, overlays, environment)?;
        // The user can act only on the errors, and on what the overlays say.
        let Loaded { document, problems, .. } = &mut loaded;
        problems.retain(|it| it.level == crate::diagnostics::Level::Error || document.span(&it.primary.place).file > 0);
    }
    Ok(loaded)
}

fn load_imported(text: &str, overlays: &[Decoded], environment: Option<&str>) -> Result<Loaded, Failure> {
    let base = Input {
        name: "(the output of `hagen import`)".to_owned(),
        text: text.to_owned(),
        directory: None,
    };
    let files = load::parse_generated(base, overlays);
    if files.bases() > 1 {
        return Err(Failure::new("`--overlay` names a blueprint").hint("set `kind: Overlay` in that file"));
    }
    super::check_environment(&files, environment)?;
    Ok(loading::load(&files, 0, environment))
}

/// Repeats the repair, because a removed value may leave others without their basis.
pub(super) fn remove_refused_values(imported: &mut Imported) -> Result<(), Failure> {
    for _ in 0..MAX_ROUNDS {
        let loaded = load_imported(&imported.text, &[], None)?;
        let Some(text) = repair::remove_refused(&loaded.document, &loaded.problems, &imported.origins) else {
            break;
        };
        imported.text = text;
    }
    Ok(())
}

/// Repairs the rest of a copy on the way, because its errors would hide those of the managed services and Clusters.
fn find_misfits(text: &str, origins: &LocatedOrigins) -> ImportRefusals {
    let mut refusals = ImportRefusals::default();
    let mut text = text.to_owned();
    for _ in 0..MAX_ROUNDS {
        let Ok(loaded) = load_imported(&text, &[], None) else {
            break;
        };
        let errors = match &loaded.blueprint {
            Some(blueprint) => rendering::verification_errors(blueprint).unwrap_or_else(|it| vec![it.to_string()]),
            None => repair::describe_errors(&loaded.document, &loaded.problems),
        };
        let masked = errors.iter().map(|error| Masks::default().text(error).to_string());
        refusals.errors.extend(masked);
        refusals.services = repair::find_refused_services(&loaded.document, &loaded.problems);
        if !refusals.services.is_empty() {
            break;
        }
        let Some(repaired) = repair::remove_refused(&loaded.document, &loaded.problems, origins) else {
            break;
        };
        text = repaired;
    }
    refusals
}
