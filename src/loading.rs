//! Turns texts into blueprints that can be rendered. Every command begins here.
//!
//! It joins the blueprint's own checks with those that need the plan, the list of rules or another environment.

use std::collections::HashMap;

use crate::admission;
use crate::assess;
use crate::blueprint::load::environment_regions::explain_regions;
use crate::blueprint::load::shared::{Footprint, find_conflicts};
use crate::blueprint::load::{self, Files, Loaded};
use crate::diagnostics::{Diagnostic, Place, limit};
use crate::path;
use crate::plan;
use crate::rules;

/// One base with its overlays in an environment, with the problems that only the plan shows, and with what it would
/// take from the base or another environment. With an error among them there is no blueprint.
pub fn load(files: &Files, base: usize, environment: Option<&str>) -> Loaded {
    let mut loaded = load_isolated(files, base, environment);
    explain_environment(files, base, &mut loaded);
    let Some(name) = environment.filter(|_| loaded.blueprint.is_some()) else {
        return loaded;
    };
    if let Some(problem) = check_environment_limit(files, base) {
        return invalidate_with(loaded, problem);
    }
    let first = files.load(base, None);
    let of_base = resource_footprint(&first);
    let ours = resource_footprint(&loaded);
    let mut problems = find_conflicts((&loaded, &ours), (&first, &of_base), Some(&of_base));
    for other in files.environments(base).iter().filter(|other| *other != name) {
        let other = files.load(base, Some(other));
        let own = (&loaded, &ours);
        let rival = (&other, &resource_footprint(&other));
        // Report at the later of the two environments, whichever was selected.
        let (former, later) = if other.environment < loaded.environment {
            (rival, own)
        } else {
            (own, rival)
        };
        problems.extend(find_conflicts(later, former, Some(&of_base)));
    }
    loaded.problems.extend(problems);
    load::sort(&loaded.document, &mut loaded.problems);
    loaded
}

/// Refuses a blueprint whose output can expose or overwrite data, unless its policy allows that on `today`. Only
/// `validate` and `render` ask for this.
pub(crate) fn refuse_harmful_output(mut loaded: Loaded, today: &str) -> Loaded {
    if let Some(blueprint) = &loaded.blueprint {
        rules::policy::raise_render_errors(&blueprint.spec.policy, &loaded.document, today, &mut loaded.problems);
        load::sort(&loaded.document, &mut loaded.problems);
    }
    if loaded.is_invalid() {
        loaded.blueprint = None;
    }
    loaded
}

/// Loads one environment without comparing it with the others.
fn load_isolated(files: &Files, base: usize, environment: Option<&str>) -> Loaded {
    add_plan_problems(files, files.load(base, environment))
}

fn explain_environment(files: &Files, base: usize, loaded: &mut Loaded) {
    explain_regions(files, base, loaded, |files, environment| {
        let loaded = environment.map_or_else(|| files.load(base, None), |name| files.load_beside(base, name));
        add_plan_problems(files, loaded)
    });
}

fn resource_footprint(loaded: &Loaded) -> Footprint {
    Footprint::new(loaded, plan::claims::collect_claims)
}

/// Adds the problems that the plan, the assessment and the policy show.
pub(crate) fn add_plan_problems(files: &Files, mut loaded: Loaded) -> Loaded {
    if let Some(blueprint) = &loaded.blueprint {
        loaded.problems.extend(plan::problems(blueprint));
        loaded.problems.extend(admission::check_blocks(blueprint));
        loaded.problems.extend(admission::check_clusters(blueprint));
        // What runs can be assessed, even if its fields are newer than hagen's schemas.
        if !files.is_generated {
            loaded.problems.extend(admission::check_adopted(blueprint));
        }
        loaded
            .problems
            .extend(plan::google::problems::check_monitoring(blueprint));
        loaded.problems.extend(assess::check_assessment(blueprint));
        loaded.problems.extend(rules::policy::problems(blueprint));
        limit::truncate(&mut loaded.problems);
        load::sort(&loaded.document, &mut loaded.problems);
    }
    if loaded.is_invalid() {
        loaded.blueprint = None;
    }
    loaded
}

const MAX_ENVIRONMENTS: usize = 100;
/// Limits the blueprint's size times its environments, because each is loaded in full.
const MAX_TOTAL_BYTES: usize = 64 << 20;

fn check_environment_limit(files: &Files, base: usize) -> Option<Diagnostic> {
    let count = files.environments(base).len();
    (count > MAX_ENVIRONMENTS || files.bytes().saturating_mul(count) > MAX_TOTAL_BYTES).then(|| {
        let title = format!(
            "{count} environments of a blueprint of {} KiB are too many",
            files.bytes().div_ceil(1024)
        );
        Diagnostic::error("BP301", Place::Key(path!["environments"]), title)
            .because(format!(
                "each environment is loaded as a full blueprint and compared with all others, so the limits are \
                 {MAX_ENVIRONMENTS} environments and {} MiB in total",
                MAX_TOTAL_BYTES >> 20
            ))
            .fix("move some environments into separate overlay files")
    })
}

fn invalidate_with(mut loaded: Loaded, problem: Diagnostic) -> Loaded {
    loaded.problems.push(problem);
    load::sort(&loaded.document, &mut loaded.problems);
    Loaded {
        blueprint: None,
        ..loaded
    }
}

/// Loads a base and all its environments, or only the given one. Problems of the base are not repeated for its
/// environments.
pub fn load_all(files: &Files, base: usize, environment: Option<&str>) -> Vec<Loaded> {
    if environment.is_some() {
        return vec![load(files, base, environment)];
    }
    let first = load_isolated(files, base, None);
    if let Some(problem) = check_environment_limit(files, base) {
        return vec![invalidate_with(first, problem)];
    }
    let mut runs: Vec<Loaded> = Vec::new();
    let names = files.environments(base);
    let mut errors = limit::count_errors(&first.problems);
    if files.is_readable() && !names.is_empty() && errors <= limit::MAX_ERRORS {
        let mut footprints = vec![resource_footprint(&first)];
        let mut known: HashMap<_, Vec<&Diagnostic>> = HashMap::new();
        first
            .problems
            .iter()
            .for_each(|problem| known.entry(problem.key()).or_default().push(problem));
        for name in names {
            let mut run = add_plan_problems(files, files.load_beside(base, &name));
            let ours = resource_footprint(&run);
            let former = std::iter::once(&first).chain(&runs).zip(&footprints);
            let taken: Vec<_> = former
                .flat_map(|former| find_conflicts((&run, &ours), former, footprints.first()))
                .collect();
            footprints.push(ours);
            run.problems
                .retain(|problem| !known.get(&problem.key()).is_some_and(|same| same.contains(&problem)));
            explain_environment(files, base, &mut run);
            run.problems.extend(taken);
            let is_stopped = limit::truncate_after(errors, &mut run.problems);
            errors += limit::count_errors(&run.problems);
            load::sort(&run.document, &mut run.problems);
            runs.push(run);
            if is_stopped {
                break;
            }
        }
    }
    runs.insert(0, first);
    runs
}
