//! `hagen explain`: what a field of the blueprint, a check or a rule means.

use crate::blueprint::budget::Budget;
use crate::blueprint::{explain, load};
use crate::cli::args::Explain;
use crate::cli::output::Console;
use crate::cli::{ExitStatus, Failure, inputs};
use crate::report::{self, rules as of_rules};
use crate::rules::{self, policy};

/// Prints meaning, type, default and what a field renders into.
pub(crate) fn run(args: &Explain, output: &mut Console) -> Result<ExitStatus, Failure> {
    if !args.files.is_empty() {
        return explain_pool(args, output);
    }
    if let Some((group, entry)) = rules::elsewhere::find(&args.path) {
        output.print_result(&of_rules::explain_elsewhere(group, &entry));
        return Ok(ExitStatus::Ok);
    }
    // `R-PG-32` is the rule `PG032`, where there is one.
    let by_fact = || rules::all().find(|rule| rule.fact().is_some_and(|id| id.eq_ignore_ascii_case(&args.path)));
    if let Some(rule) = rules::find(&args.path).or_else(by_fact) {
        output.print_result(&of_rules::explain(rule));
        return Ok(ExitStatus::Ok);
    }
    if policy::is_rego(&args.path) {
        return Err(Failure::new(format!(
            "`{}` is a rule of your own: hagen has no documentation for it",
            args.path.escape_debug()
        ))
        .hint("read the policy file that the finding names; docs/policies.md describes such rules"));
    }
    match explain::explain(&args.path) {
        Ok(text) => {
            output.print_result(&text);
            output.print_result(&match args.path.as_str() {
                "." => "\n`hagen explain SECTION` lists the fields of a section, and `hagen explain ID` explains a \
                        finding.\n"
                    .to_owned(),
                path => rules_reading(path),
            });
            Ok(ExitStatus::Ok)
        }
        Err(explain::Unknown { message, fix }) => Err(Failure::new(message).hint(fix)),
    }
}

/// Explains the connection budget of a cluster in a blueprint.
fn explain_pool(args: &Explain, output: &mut Console) -> Result<ExitStatus, Failure> {
    let wanted = args
        .path
        .strip_prefix("postgres.")
        .and_then(|rest| rest.strip_suffix(".pool"));
    let Some(name) = wanted.filter(|name| !name.contains('.')) else {
        return Err(
            Failure::new(format!("there is no calculation for `{}`", args.path.escape_debug()))
                .hint("only `postgres.NAME.pool` takes a blueprint; omit the blueprint for other fields"),
        );
    };
    let files = load::parse_decoded(inputs::read(&args.files)?);
    super::check_environment(&files, args.environment.as_deref())?;
    let loaded = files.load(0, args.environment.as_deref());
    let Some(blueprint) = &loaded.blueprint else {
        // The problems include an exceeded connection budget (BP190).
        super::rendering::show_problems(&loaded, output);
        return Ok(ExitStatus::DoesNotPass);
    };
    let Some(cluster) = blueprint.postgres.iter().find(|cluster| cluster.name == name) else {
        return Err(
            Failure::new(format!("the blueprint has no PostgreSQL `{}`", name.escape_debug()))
                .hint("use `postgres.NAME.pool` with the name of a cluster"),
        );
    };
    if !cluster.is_self_hosted() {
        return Err(Failure::new(format!(
            "no pool of `{name}` is rendered: hagen does not render the cluster"
        ))
        .hint("look up the connection limits in the configuration of its manager"));
    }
    match Budget::with_jobs(&blueprint.regions, cluster, (&blueprint.services, &blueprint.jobs)) {
        Some(budget) => output.print_result(&report::budget::text(&budget, &loaded.document)),
        None => return Err(Failure::new(format!("max_connections of `{name}` is not a number"))),
    }
    Ok(ExitStatus::Ok)
}

/// The rules that read a field, or something below it.
fn rules_reading(path: &str) -> String {
    let steps: Vec<&str> = path.trim_matches('.').split('.').collect();
    let reads = |field: &&str| {
        let parts: Vec<&str> = field.split('.').collect();
        parts.len() >= steps.len()
            && parts
                .iter()
                .zip(&steps)
                .all(|(part, step)| part == step || *part == "*")
    };
    let lines: Vec<String> = rules::all()
        .filter(|rule| rule.fields.iter().any(&reads))
        .map(|rule| format!("{} {}\n", rule.id, rule.name))
        .collect();
    if lines.is_empty() {
        String::new()
    } else {
        format!("rules:    {}", lines.join("          "))
    }
}
