//! `hagen diff`: what is rendered against what is deployed.

use super::live;
use super::rendering::{self, VerifiedRender};
use super::source_error::to_failure;
use crate::blueprint::Blueprint;
use crate::cli::args::Diff;
use crate::cli::output::Console;
use crate::cli::{ExitStatus, Failure, paths};
use crate::diff::datastores::InspectedDatastores;
use crate::diff::regression::{Regression, find_regressions};
use crate::diff::{Comparison, DiffSources, Masks, Options, compare_all, ready};
use crate::env::clock;
use crate::report::diff::GateResults;
use crate::report::{self, DiffFormat};
use crate::state;

/// Loads, renders, verifies, reads what is deployed, compares.
pub(crate) fn run(args: &Diff, output: &mut Console) -> Result<ExitStatus, Failure> {
    let mut has_metrics = false;
    let ended = compare_and_report(args, output, &mut has_metrics);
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
    let loaded = rendering::load_from_args(&args.blueprint)?;
    let Some(blueprint) = &loaded.blueprint else {
        rendering::show_problems(&loaded, output);
        // Status 1 means differences alone.
        return Err(
            Failure::new("the blueprint cannot be rendered, so there is nothing to compare")
                .hint("fix the errors above; `hagen validate` reports them too"),
        );
    };
    let VerifiedRender { set, selection, .. } = rendering::render_verified(&args.rendering, blueprint)?;
    let owner = state::TreeOwner {
        blueprint: &blueprint.name,
        environment: blueprint.environment.as_deref(),
    };
    let (mut state, mut source_errors) = state::read(&args.against, owner);
    state.set_default_namespace(&blueprint.namespace);
    let mut unreached = Vec::new();
    let mut datastores = InspectedDatastores::default();
    if let Some(kinds) = &args.live {
        let live = live::query_sources(args, kinds, blueprint, &set)?;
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
        &set,
        &selection,
        DiffSources {
            state: &state,
            datastores,
            previous: previous.as_ref(),
        },
        (options, args.manager()),
        Masks::showing_variables(args.show_variables),
    );
    // A team that takes its workloads over wants to see first what it can apply at once.
    if blueprint
        .spec
        .services
        .values()
        .any(|service| service.adopted.is_some())
    {
        comparison.differences.sort_by_key(crate::diff::Difference::risk);
    }
    comparison.accept_unrated(&args.accept_unrated);
    let mut regressions = None;
    if args.fail_on_regression {
        match compare_targets(blueprint, &state, previous.as_ref(), &mut comparison.notes) {
            Ok(found) => regressions = Some(found),
            Err(problem) => source_errors.push(problem),
        }
    }
    let stores = args
        .ready
        .then(|| ready::check_stores(blueprint, (&set, &selection), &state, clock::seconds()));
    let obstacles = stores.as_deref().map(list_obstacles);
    let gates = GateResults {
        regressions: regressions.as_deref(),
        obstacles: obstacles.as_deref(),
    };
    let message: Vec<String> = source_errors
        .iter()
        .map(|problem| format!("{}: {}", problem.source, problem.why))
        .chain(comparison.refused.iter().cloned())
        .map(|message| Masks::default().text(&message))
        .collect();
    let shown = report::diff::DiffReport {
        comparison: &comparison,
        document: &loaded.document,
        max: args.max_risk,
        unread: &message,
    };
    print_diff(args, &shown, gates, output);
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
    let fails = !gates.objections(&shown).is_empty() || !gates.is_gated(&shown) && !comparison.differences.is_empty();
    Ok(if fails && !args.exit_zero {
        ExitStatus::DoesNotPass
    } else {
        ExitStatus::Ok
    })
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
