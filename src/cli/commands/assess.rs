//! `hagen assess`: the outage and the loss of data in each scenario, beside the targets.

use super::{advice, rendering};
use crate::assess::constants::all_overrides;
use crate::assess::postgres_advice::AdviceContext;
use crate::assess::scenarios;
use crate::blueprint::Blueprint;
use crate::blueprint::load::Loaded;
use crate::blueprint::migration::ANY_BLUEPRINT;
use crate::cli::args::assess::{Assess, Format};
use crate::cli::output::Console;
use crate::cli::{ExitStatus, Failure};
use crate::diagnostics::nearest;
use crate::document::Document;
use crate::env::clock;
use crate::import::Imported;
use crate::plan::Plan;
use crate::report::assess::blocks::{self, ReportBlock};
use crate::report::assess::migrations::{AdvisedMigration, insert_commands};
use crate::report::assess::running::{ObjectNames, RunningView};
use crate::report::assess::screen::{FirstScreen, ScreenLayout};
use crate::report::assess::summary::AssessmentSummary;
use crate::report::assess::table::TableDetail;
use crate::report::assess::{
    AssessmentJson, availability, concerns, derivation, html, layout, summary, warnings, what_if,
};
use crate::verdict::FaultDepth;
use crate::verdict::model::Assessment;
use crate::verdict::standing::Standing;
use crate::verdict::{self, remediation};

/// The scenarios that a name means: an id, a title of the table, or a key of `objectives.scenarios`.
fn select_scenarios(name: &str) -> Result<Vec<scenarios::FailureScenario>, Failure> {
    let plain = |text: &str| text.trim().to_lowercase().replace([' ', '_'], "-");
    let wanted = plain(name);
    let is_match = |failure: &scenarios::FailureScenario| {
        let place = failure.id.trim_end_matches("-loss");
        ["all", failure.id, place, &plain(failure.title), failure.targets.name()].contains(&wanted.as_str())
    };
    let found: Vec<_> = scenarios::ALL.iter().copied().filter(is_match).collect();
    if !found.is_empty() {
        return Ok(found);
    }
    let ids: Vec<&str> = scenarios::ALL.iter().map(|failure| failure.id).collect();
    let hint = nearest(&wanted, ids.iter().copied()).map_or_else(
        || format!("use one of: {}", ids.join(", ")),
        |id| format!("did you mean `{id}`?"),
    );
    Err(Failure::new(format!("there is no scenario `{}`", name.escape_debug())).hint(hint))
}

fn print_blocks(blocks: &[ReportBlock], format: Format, output: &mut Console) {
    output.print_result(&if format == Format::Markdown {
        blocks::render_markdown(blocks)
    } else {
        blocks::render_text(blocks)
    });
}

/// Warns of doubtful figures in `assessment`. This stays out of the report, which must not depend on the day.
fn warn_of_figures(
    today: &str,
    loaded: &Loaded,
    assessment: &Assessment,
    has_all_scenarios: bool,
    output: &mut Console,
) {
    let Some(blueprint) = &loaded.blueprint else { return };
    let mut found = warnings::old_measurements(blueprint, today);
    found.extend(warnings::implausible_constants(blueprint, assessment));
    if has_all_scenarios {
        found.extend(warnings::unused_constants(blueprint, assessment));
        found.extend(warnings::idle_risks(blueprint, assessment, today));
    }
    let misnamed = loaded.problems.iter().filter(|problem| problem.id == "BP320");
    let misnamed = misnamed.map(|it| {
        format!(
            "warning[BP320]: {}, so its entry is ignored; {}",
            it.title,
            it.fix.as_deref().unwrap_or("remove it")
        )
    });
    for warning in misnamed.chain(found.iter().map(|text| format!("warning: {text}"))) {
        output.note(&layout::wrap_text(&warning, "", "").join("\n"));
    }
}

/// The way in which the user asked to see an assessment.
struct AnswerForm<'a> {
    args: &'a Assess,
    /// The name by which the user left scenarios out.
    only: Option<&'a str>,
    is_verbose: bool,
    of_availability: bool,
    /// Set if the blueprint was imported from `--from` or `--live`.
    imported: Option<&'a Imported>,
    migrations: &'a [AdvisedMigration],
}

impl AnswerForm<'_> {
    fn print(
        &self,
        blueprint: &Blueprint,
        document: &Document,
        assessment: &mut Assessment,
        output: &mut Console,
    ) -> Result<(), Failure> {
        let Self { args, is_verbose, .. } = *self;
        let origins = self.imported.map(|imported| &imported.origins);
        let names = origins.map(|origins| ObjectNames::new(origins, document, blueprint));
        let view = names
            .zip(self.imported)
            .map(|(names, imported)| RunningView::new(assessment, blueprint, names, imported, self.migrations));
        let json = (args.format == Format::Json).then(|| {
            // No command follows the scenarios in JSON, and they keep the blueprint's words for a running system too.
            verdict::apply_advice(assessment, blueprint, AdviceContext::Standalone);
            serde_json::to_string_pretty(&AssessmentJson {
                assessment,
                running: view.as_ref(),
            })
            .unwrap_or_default()
        });
        let is_summary = args.explain.is_none() && args.solve.is_none() && assessment.state.is_none();
        let candidates = |document| match &view {
            Some(view) => view.fix_candidates(),
            None => concerns::fix_candidates(assessment, document),
        };
        let first_screen = |layout| FirstScreen::new(assessment, blueprint, self.imported, layout);
        // The screens look fields up by their names in the blueprint, so they precede the translation.
        let screen = if is_summary && !is_verbose && json.is_none() {
            first_screen(ScreenLayout::Short(candidates(Some(document))))
        } else {
            first_screen(ScreenLayout::AboveReport)
        };
        let page_screen = args
            .html
            .is_some()
            .then(|| first_screen(ScreenLayout::Html(candidates(None))));
        if let Some(names) = names.filter(|_| !is_summary || args.html.is_some()) {
            names.translate(assessment);
        }
        let assessment = &*assessment;
        let running = view.as_ref().zip(names);
        if let Some(mut screen) = page_screen {
            insert_commands(&mut screen.blocks, assessment, self.migrations, ANY_BLUEPRINT);
            if let Some(names) = names {
                names.reword_blocks(&mut screen.blocks);
            }
            super::page::write_html(args, document, |digest| {
                let summary = match running {
                    Some((view, names)) => view.summarize(assessment, names, false),
                    // The page names no file, so that the same blueprint gives the same bytes wherever it lies.
                    None => AssessmentSummary::new(assessment, None, false),
                };
                html::render_page(assessment, &screen, &summary, &Plan::new(blueprint), self.only, digest)
            })?;
        }
        if let Some(json) = json {
            output.print_result(&(json + "\n"));
            return Ok(());
        }
        let summarize = |is_verbose| match running {
            Some((view, names)) => view.summarize(assessment, names, is_verbose),
            None => AssessmentSummary::new(assessment, Some(document), is_verbose),
        };
        let has_gaps = !assessment.unjudged.is_empty() || !assessment.unread.is_empty();
        let mut blocks = if let Some(after) = &assessment.state {
            what_if::what_if_blocks(after, assessment, is_verbose)
        } else if assessment.scenarios.is_empty() && !(has_gaps && self.only.is_none()) {
            output.note(&format!("{} has nothing that can fail in this way", blueprint.name));
            return Ok(());
        } else if self.of_availability {
            availability::detail_blocks(assessment)
        } else if args.explain.is_some() {
            let steps = derivation::explain_blocks(assessment, names.is_none().then_some(document));
            steps
                .into_iter()
                .chain(availability::detail_blocks(assessment))
                .collect()
        } else if args.solve.is_some() {
            screen.followed_by(derivation::solve_blocks(assessment, summarize(false)))
        } else if is_verbose {
            screen.followed_by(summary::summary_blocks(assessment, summarize(true), TableDetail::Rows))
        } else {
            screen.followed_by(Vec::new())
        };
        insert_commands(
            &mut blocks,
            assessment,
            self.migrations,
            &advice::blueprint_arguments(args),
        );
        if let Some(names) = names {
            names.reword_blocks(&mut blocks);
        }
        print_blocks(&blocks, args.format, output);
        if is_summary && is_verbose {
            output.note("\n`--explain SCENARIO` shows each step, what it depends on, and the estimated times.");
        }
        Ok(())
    }
}

/// The first screen shows no second failure, but the warnings about own constants look at them.
fn needed_depth(args: &Assess, is_verbose: bool, blueprint: &Blueprint) -> FaultDepth {
    let shows_all = is_verbose || args.format == Format::Json || args.html.is_some() || args.explain.is_some();
    if shows_all || all_overrides(blueprint).next().is_some() {
        FaultDepth::Second
    } else {
        FaultDepth::First
    }
}

pub(crate) fn run(args: &Assess, is_verbose: bool, output: &mut Console) -> Result<ExitStatus, Failure> {
    if args.constants {
        if args.format == Format::Json {
            return Err(Failure::new("`--constants` has no JSON output")
                .hint("the JSON of an assessment lists the constants of each step"));
        }
        print_blocks(&derivation::constants_table(), args.format, output);
        return Ok(ExitStatus::Ok);
    }
    let of_availability = args
        .explain
        .as_ref()
        .is_some_and(|name| name.eq_ignore_ascii_case("availability"));
    let requested = args
        .explain
        .as_deref()
        .filter(|_| !of_availability)
        .or(args.solve.as_deref());
    let is_what_if = !args.lose.is_empty() || args.load.is_some();
    let failures = if is_what_if {
        Vec::new()
    } else {
        select_scenarios(requested.unwrap_or("all"))?
    };
    let (loaded, mut imported) =
        super::running::load_system(&args.blueprint, &args.running, args.html.as_deref(), output)?;
    let Some(blueprint) = &loaded.blueprint else {
        return Ok(rendering::report_invalid(&loaded, output));
    };
    let today = args.now.clone().unwrap_or_else(clock::today);
    let mut assessment = verdict::assess(
        blueprint,
        &failures,
        needed_depth(args, is_verbose, blueprint),
        Some(&today),
    );
    if is_what_if {
        assessment.state = Some(verdict::answer_what_if(blueprint, &args.lose, args.load).map_err(Failure::new)?);
    }
    let solves = args.solve.is_some();
    if args.running.build.is_enabled {
        remediation::search_within(
            blueprint,
            &mut assessment.scenarios,
            solves,
            remediation::REPOSITORY_BUDGET,
        );
    } else {
        remediation::add_remediations(blueprint, &mut assessment, solves);
    }
    if args.accept_conditions {
        assessment.accept_conditions();
    }
    let migrations = advice::advise_migrations(&args.running, blueprint, imported.as_mut(), &mut assessment);
    let only = requested.filter(|_| failures.len() < scenarios::ALL.len());

    let answer = AnswerForm {
        args,
        only,
        is_verbose,
        of_availability,
        imported: imported.as_ref(),
        migrations: &migrations,
    };
    answer.print(blueprint, &loaded.document, &mut assessment, output)?;
    warn_of_figures(
        &today,
        &loaded,
        &assessment,
        failures.len() == scenarios::ALL.len(),
        output,
    );
    let stops = assessment.state.as_ref().is_some_and(|answer| !answer.passes());
    let passes = assessment.passes(args.accept_conditions);
    if !passes && assessment.passes(true) {
        output.note(
            "\nThe exit status is 1 because hagen cannot confirm the conditions. Set the durations that\n`--verbose` \
             lists, or pass `--accept-conditions`.",
        );
    }

    let lacks_base = imported.as_ref().is_some_and(|it| it.lacks_base) && !assessment.unread.is_empty();
    let build = imported.map(|imported| imported.build).unwrap_or_default();
    // An overlay that empties `assessment.unread` also takes the gaps out of the report.
    let accepts_gaps = assessment.unread.is_empty() && !build.gaps.is_empty();
    if accepts_gaps {
        super::built::print_notes(&build, output);
        output.note(
            "\nThe overlay's `assessment: {unread: []}` accepts these gaps. It also accepts every later gap,\n\
             such as a database whose build breaks.",
        );
    }

    // Without this, a change that breaks the build of a failing database would turn the run into a pass.
    let has_verdict = is_what_if || assessment.standing() != Standing::NoTarget;
    let is_incomplete = has_verdict && !accepts_gaps && (build.lacks_objects() || lacks_base);
    if is_incomplete && passes && !stops {
        output.note(
            "\nThe exit status is 1 because hagen could not read everything that is deployed. To accept\nthese \
             gaps and all later ones, set `assessment: {unread: []}` in an overlay.",
        );
    }
    Ok(if stops || !passes || is_incomplete {
        ExitStatus::DoesNotPass
    } else {
        ExitStatus::Ok
    })
}
