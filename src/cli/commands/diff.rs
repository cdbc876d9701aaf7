//! `hagen diff`: what is rendered against what is deployed.

use super::base_revision::{self, CurrentBlueprint};
use super::causes::CauseSearch;
use super::former_blueprint::BlueprintPast;
use super::live;
use super::rendering::{self, VerifiedRender};
use super::source_error::to_failure;
use crate::blueprint::{Blueprint, load};
use crate::cli::args::Diff;
use crate::cli::output::Console;
use crate::cli::{ExitStatus, Failure, config, inputs, paths};
use crate::diff::datastores::InspectedDatastores;
use crate::diff::regression::{Regression, find_regressions};
use crate::diff::{Comparison, DiffSources, Difference, Masks, Options, compare_all, ready};
use crate::document::Document;
use crate::env::clock;
use crate::report::diff::{EditedField, GateResults};
use crate::report::{self, DiffFormat};
use crate::state;

/// Loads, renders, verifies, reads what is deployed, compares.
pub(crate) fn run(args: &Diff, output: &mut Console) -> Result<ExitStatus, Failure> {
    let mut has_metrics = false;
    let ended = if args.blueprint.files.is_empty() {
        report_dropped_blueprint(args, output)
    } else if args.list_environments {
        list_environments(args, output)
    } else {
        compare_and_report(args, output, &mut has_metrics)
    };
    if !has_metrics {
        live::drop_metrics(args);
    }
    ended
}

fn compare_and_report(args: &Diff, output: &mut Console, has_metrics: &mut bool) -> Result<ExitStatus, Failure> {
    if args.against.is_empty() && args.live.is_none() {
        return Err(Failure::new("there is no source to compare the blueprint with").hint(
            "use `--against FILE…` for the output of other programs, a rendered output directory or `git:REVISION`; \
             use `--live` to query the running systems",
        ));
    }
    let files = load::parse_decoded(inputs::read(&args.blueprint.files)?);
    let loaded = rendering::load_one(&files, args.blueprint.environment.as_deref())?;
    let Some(blueprint) = &loaded.blueprint else {
        rendering::show_problems(&loaded, output);
        // Status 1 means differences alone.
        return Err(
            Failure::new("the blueprint cannot be rendered, so there is nothing to compare")
                .hint("fix the errors above; `hagen validate` reports them too"),
        );
    };
    let rendered = rendering::render_verified(&args.rendering, blueprint)?;
    let owner = state::TreeOwner {
        blueprint: &blueprint.name,
        environment: blueprint.environment.as_deref(),
    };
    let (mut state, mut source_errors) = state::read(&args.against, owner);
    let current = CurrentBlueprint {
        args,
        files: &files,
        blueprint,
        rendered: &rendered,
    };
    let base = base_revision::complete_revisions(&mut state, &current);
    let VerifiedRender { set, selection, .. } = &rendered;
    state.set_default_namespace(&blueprint.namespace);
    let mut unreached = Vec::new();
    let mut datastores = InspectedDatastores::default();
    if let Some(kinds) = &args.live {
        let live = live::query_sources(args, kinds, blueprint, set)?;
        state.deployed.extend(live.state.deployed);
        source_errors.extend(live.errors);
        unreached = live.unreached;
        datastores = live.datastores;
    }
    let previous = args
        .previous
        .as_deref()
        .map(|source| state::read_tree(source, owner))
        .transpose();
    let previous = previous.map_err(|problem| to_failure(&problem))?;
    let options = Options {
        unmanaged: args.show_unmanaged,
        budget: args.change_budget.into(),
    };
    let mut comparison = compare_all(
        blueprint,
        set,
        selection,
        DiffSources {
            state: &state,
            datastores,
            previous: previous.as_ref(),
        },
        (options, args.manager()),
        Masks::showing_variables(args.show_variables),
    );
    comparison.differences.splice(..0, base.differences);
    comparison.notes.extend(base.notes);
    if args.max_risk.is_some() {
        comparison.require_review_of_unread_data();
    }
    // A team that takes its workloads over wants to see first what it can apply at once.
    let mut services = blueprint.spec.services.values();
    if services.any(|service| service.adopted.is_some()) {
        comparison.differences.sort_by_key(Difference::risk);
    }
    comparison.accept_unrated(&args.accept_unrated);
    let mut regressions = None;
    // Unlike an unreadable source, this is no failure of the run, so a reviewer can accept it.
    let mut uncompared = Vec::new();
    if args.fail_on_regression && !base.unrendered.is_empty() {
        let describe = |source| format!("the objectives were not compared, because {source} cannot be rendered");
        uncompared.extend(base.unrendered.iter().map(describe));
        regressions = Some(Vec::new());
    } else if args.fail_on_regression {
        match compare_targets(blueprint, &state, previous.as_ref(), &mut comparison.notes) {
            Ok(found) => regressions = Some(found),
            Err(problem) => source_errors.push(problem),
        }
    }
    let stores = args
        .ready
        .then(|| ready::check_stores(blueprint, (set, selection), &state, clock::seconds()));
    let obstacles = stores.as_deref().map(list_obstacles);
    let gates = GateResults {
        regressions: regressions.as_deref(),
        obstacles: obstacles.as_deref(),
        causes: &[],
    };
    let message: Vec<String> = source_errors
        .iter()
        .map(|problem| format!("{}: {}", problem.source, problem.why))
        .chain(comparison.refused.iter().cloned())
        .chain(uncompared)
        .map(|message| Masks::default().text(&message))
        .collect();
    let shown = report::diff::DiffReport {
        comparison: &comparison,
        document: &loaded.document,
        max: args.max_risk,
        unread: &message,
    };
    let former = base.document.as_ref().zip(state.trees().next());
    let causes = find_causes(&current, former, &shown, gates);
    print_diff(
        args,
        &shown,
        GateResults {
            causes: &causes,
            ..gates
        },
        output,
    );
    print_notes(&comparison, &unreached, output);
    // An empty comparison does not count as clean.
    let troubles = (source_errors.len() + comparison.refused.len()).max(usize::from(comparison.is_nothing()));
    *has_metrics = true;
    let kept = live::publish_metrics(
        args,
        &report::diff::metrics(&shown, &blueprint.name, troubles, clock::seconds()),
    );
    // The others were compared and shown.
    let refused = comparison.refused.iter().map(|why| {
        Failure::new(report::one_line(&Masks::default().text(why)))
            .hint("use `NAME=PATH` to name the region or cluster of a file; see `hagen help diff`")
    });
    let mut failures = source_errors.iter().map(to_failure).chain(refused).chain(kept.err());
    if let Some(first) = failures.next() {
        failures.for_each(|other| output.print_failure(&other));
        return Err(first);
    }
    if comparison.is_nothing() {
        return Err(
            Failure::new("these sources contain nothing that is rendered, so nothing was compared").hint(
                "`hagen help diff` lists the sources; check whether `--only` or `--region` excludes their content",
            ),
        );
    }
    if let Some(stores) = &stores {
        report_readiness(stores, output);
    }
    Ok(exit_status(args, &shown, gates))
}

/// The edits behind the worst consequence. `former` is the blueprint of a revision, with its output.
fn find_causes<'a>(
    current: &CurrentBlueprint<'_>,
    former: Option<(&Document, &state::Tree)>,
    shown: &report::diff::DiffReport<'a>,
    gates: GateResults<'a>,
) -> Vec<EditedField> {
    let worst = gates.consequences(shown).first().copied();
    // JSON has no first line.
    let worst = worst.filter(|_| !matches!(current.args.format, DiffFormat::Json));
    let Some((consequence, (old, tree))) = worst.zip(former) else {
        return Vec::new();
    };
    let search = CauseSearch {
        consequence,
        current,
        old,
        new: shown.document,
        tree,
    };
    search.find_causes()
}

fn exit_status(args: &Diff, shown: &report::diff::DiffReport<'_>, gates: GateResults<'_>) -> ExitStatus {
    let has_differences = !shown.comparison.differences.is_empty();
    let fails = !gates.objections(shown).is_empty() || !gates.is_gated(shown) && has_differences;
    if fails && !args.exit_zero {
        ExitStatus::DoesNotPass
    } else {
        ExitStatus::Ok
    }
}

fn list_environments(args: &Diff, output: &mut Console) -> Result<ExitStatus, Failure> {
    let files = load::parse_decoded(inputs::read(&args.blueprint.files)?);
    for name in files.environments(0) {
        output.print_result(&format!("{}\n", report::one_line(&name)));
    }
    Ok(ExitStatus::Ok)
}

/// Nothing names a blueprint. That is a usage error, unless the change has removed it from the configuration.
fn report_dropped_blueprint(args: &Diff, output: &mut Console) -> Result<ExitStatus, Failure> {
    const WHY: &str = "the configuration no longer names it, so nothing that it renders is compared";
    let find_former = |source| match base_revision::read_past(source, args) {
        Ok(BlueprintPast::Known(former)) => Some((source, former)),
        _ => None,
    };
    let Some((source, former)) = args.git_sources().map(String::as_str).find_map(find_former) else {
        return config::require_inputs(args).map(|()| ExitStatus::Ok);
    };
    if args.list_environments {
        return Ok(ExitStatus::Ok);
    }

    let mut comparison = Comparison {
        differences: vec![Difference::needing_review(source, "the blueprint".to_owned(), WHY)],
        ..Comparison::default()
    };
    comparison.accept_unrated(&args.accept_unrated);
    let uncompared = args
        .fail_on_regression
        .then(|| "the objectives were not compared, because the blueprint is gone".to_owned());
    let shown = report::diff::DiffReport {
        comparison: &comparison,
        document: &former.document(None),
        max: args.max_risk,
        unread: uncompared.as_slice(),
    };
    let gates = GateResults {
        regressions: args.fail_on_regression.then_some(&[]),
        ..GateResults::default()
    };
    print_diff(args, &shown, gates, output);
    Ok(exit_status(args, &shown, gates))
}

/// Compares the targets with those of the first tree among the sources, or else of `--previous`.
fn compare_targets(
    blueprint: &Blueprint,
    state: &state::State,
    previous: Option<&state::Tree>,
    notes: &mut Vec<String>,
) -> Result<Vec<Regression>, state::SourceError> {
    const HINT: &str =
        "name an output directory that was rendered with the family `docs`, in `--against` or `--previous`";
    let tree = state
        .trees()
        .next()
        .or(previous)
        .ok_or_else(|| "no source is a rendered output directory".to_owned());
    tree.and_then(|tree| find_regressions(blueprint, tree, notes))
        .map_err(|why| state::SourceError::new("--fail-on-regression", why, HINT))
}

fn print_notes(comparison: &Comparison, unreached: &[String], output: &mut Console) {
    if comparison.is_elsewhere() {
        output.note(
            "none of the rendered objects is deployed, so either the system is new or the sources show another system; \
             `--max-risk` accepts neither case",
        );
    }
    for message in &comparison.over_budget {
        output.note(&format!("over the budget: {}", report::one_line(message)));
    }
    for message in comparison
        .adopted
        .iter()
        .chain(&comparison.notes)
        .chain(&comparison.unknown)
        .chain(unreached)
    {
        output.note(&format!("note: {}", report::one_line(message)));
    }
}

fn list_obstacles(stores: &[ready::StoreReadiness]) -> Vec<String> {
    let obstacles = stores.iter().flat_map(|store| {
        store
            .obstacles
            .iter()
            .map(|why| format!("not ready: {}: {why}", store.name))
    });
    obstacles.map(|line| report::one_line(&line)).collect()
}

/// Says which stores are ready for a deployment.
fn report_readiness(stores: &[ready::StoreReadiness], output: &mut Console) {
    let obstacles = list_obstacles(stores);
    obstacles
        .iter()
        .for_each(|line| output.print_stderr(&format!("{line}\n")));
    if obstacles.is_empty() {
        let names: Vec<&str> = stores.iter().map(|store| store.name.as_str()).collect();
        output.note(&format!(
            "ready: {}",
            if names.is_empty() {
                "the blueprint has no datastore".to_owned()
            } else {
                names.join(", ")
            }
        ));
    }
}

fn print_diff(args: &Diff, shown: &report::diff::DiffReport<'_>, gates: GateResults<'_>, output: &mut Console) {
    match args.format {
        DiffFormat::Human => {
            let mut text = if args.unified || output.is_verbose() {
                report::diff::human(shown, args.unified, output.colors_results())
            } else {
                report::diff::brief_text(shown, output.colors_results())
            };
            if let Some(line) = gates.opening_line(shown) {
                text.insert_str(0, &format!("{}\n\n", report::one_line(&line)));
            }
            text.extend(
                gates
                    .describe_regressions()
                    .map(|line| format!("regression: {}\n", report::one_line(&line))),
            );
            if args.no_pager {
                output.print_result(&text)
            } else {
                output.print_paged(&text)
            }
        }
        DiffFormat::Json => output.print_result(&report::diff::json(shown, gates)),
        DiffFormat::Markdown => {
            let shown = report::diff::DiffReport {
                document: &paths::with_repository_paths(shown.document),
                ..*shown
            };
            output.print_result(&report::diff::markdown(&shown, gates, args.limit));
        }
    }
}
