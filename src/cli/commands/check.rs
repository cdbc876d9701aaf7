//! `hagen check`: the gate before a merge. Everything that `validate` says, then what the rules find.

use std::collections::HashSet;
use std::path::Path;

use super::checked::{Checked, Run};
use super::own::Rules;
use super::past::{self, Before, Part};
use super::since::Since;
use super::{collect, files, fix, mistaken, overwrites, templates};
use crate::blueprint::load::Decoded;
use crate::blueprint::{Blueprint, load};
use crate::cli::args::Check;
use crate::cli::output::Output;
use crate::cli::{ExitStatus, Failure, inputs, paths};
use crate::diagnostics::{Diagnostic, Level, Place};
use crate::document::Document;
use crate::env::clock;
use crate::render::{Engine, Selection, render_assessed};
use crate::report::{self, CheckFormat, Section};
use crate::rules::policy::{self, Flags};
use crate::rules::{about, rendered};
use crate::verdict::Assessed;
use crate::verify::verify;
use crate::{loading, rules};

/// Checks what was named, and reports.
pub fn run(args: &Check, output: &mut Output) -> Result<ExitStatus, Failure> {
    let today = args.now.clone().unwrap_or_else(clock::today);
    let rules = Rules::read(&args.own)?;
    let own = rules.as_ref().map(Rules::ids);
    let flags = Flags { fail_on: args.fail_on, levels: args.levels.clone(), today, own };
    if let Some((message, hint)) = policy::unknown(&flags) {
        return Err(Failure::new(message).hint(hint));
    }
    let mut checked = Vec::new();
    if !args.blueprint.is_empty() {
        checked = of_blueprint(&Check { from: Vec::new(), ..args.clone() }, &flags, rules.as_ref(), output)?;
    }
    if !args.from.is_empty() || args.changed {
        let from = if args.from.is_empty() { collect::around(&args.touched)? } else { args.from.clone() };
        let files = Check { blueprint: Vec::new(), templates: None, from, ..args.clone() };
        checked.push(files::checked(&files, &flags, rules.as_ref(), output)?);
    }
    for finding in checked.iter_mut().flat_map(|part| &mut part.findings) {
        args.configured.iter().for_each(|(name, place)| policy::credit(finding, name, place));
    }
    write(args, &checked.iter().map(Checked::section).collect::<Vec<_>>(), output)?;
    checked.iter().flat_map(|part| &part.notes).for_each(|note| output.note(note));
    Ok(if checked.iter().any(|part| part.fails) { ExitStatus::DoesNotPass } else { ExitStatus::Ok })
}

/// Checks every base with its overlays, alone and in every environment.
fn of_blueprint(
    args: &Check,
    flags: &Flags,
    rules: Option<&Rules>,
    output: &mut Output,
) -> Result<Vec<Checked>, Failure> {
    let judges =
        Judges { engine: templates::engine(args.templates.as_deref())?, foreign: args.templates.is_some(), own: rules };
    let mut inputs = inputs(args)?;
    let mut runs = read(inputs.clone(), args, flags, &judges, output)?;
    if args.fix {
        fix::run(&runs, args.diff, output)?;
        if !args.diff {
            // What is reported is what is left.
            inputs = self::inputs(args)?;
            runs = read(inputs.clone(), args, flags, &judges, output)?;
        }
    }
    let mut note = held(args, &inputs, &mut runs, flags, &judges, output)?;
    let checked = |run: Run| Checked {
        fails: run.fails(flags),
        fail_on: files::fail_on(flags.fail_on, run.loaded.blueprint.map(|blueprint| blueprint.spec.policy.fail_on)),
        environment: run.loaded.environment,
        document: run.loaded.document,
        findings: run.findings,
        notes: note.take().into_iter().collect(),
    };
    Ok(runs.into_iter().map(checked).collect())
}

/// Reads the files of the blueprint; a baseline beside them is none.
fn inputs(args: &Check) -> Result<Vec<Decoded>, Failure> {
    let mut inputs = inputs::read(&args.blueprint)?;
    inputs.retain(|decoded| !past::is_baseline(args, Path::new(&decoded.input.name)));
    Ok(inputs)
}

/// Holds what was found against what was there before.
fn held(
    args: &Check,
    inputs: &[Decoded],
    runs: &mut [Run],
    flags: &Flags,
    judges: &Judges<'_>,
    output: &mut Output,
) -> Result<Option<String>, Failure> {
    if args.write_baseline && runs.iter().any(|run| run.loaded.blueprint.is_none()) {
        return Ok(Some("no baseline is written: the rules run only on a valid blueprint".to_owned()));
    }
    let mut revision = None;
    if let Some(since) = &args.since {
        let former = Since::read(since, &args.blueprint)?.blueprint(&args.blueprint, inputs);
        let judged = former.map(|former| read(former, args, flags, judges, &mut Output::silent()).unwrap_or_default());
        if judged.as_ref().is_some_and(|runs| runs.iter().all(|run| run.loaded.blueprint.is_none())) {
            output
                .note(&format!("the merge base of `HEAD` and `{since}` has no valid blueprint: every finding is new"));
        }
        let parts = judged.as_deref().unwrap_or(runs).iter().map(|run| (&run.loaded.document, run.findings.as_slice()));
        revision = Some(past::found(parts));
    }
    // Of a blueprint that cannot be used nobody knows what rules would find.
    let whole = runs.iter().all(|run| run.loaded.blueprint.is_some());
    let read = inputs.iter().filter(|_| whole).map(|decoded| decoded.input.name.clone()).collect();
    let before = Before { revision, read };
    let mut parts: Vec<Part<'_>> =
        runs.iter_mut().map(|run| Part { document: &run.loaded.document, findings: &mut run.findings }).collect();
    past::hold(args, &mut parts, before, output)
}

/// Checks a blueprint.
fn read(
    inputs: Vec<Decoded>,
    args: &Check,
    flags: &Flags,
    judges: &Judges<'_>,
    output: &mut Output,
) -> Result<Vec<Run>, Failure> {
    if let Some(mut loaded) = mistaken::no_blueprint(args, &inputs) {
        let findings = std::mem::take(&mut loaded.problems);
        return Ok(vec![Run { loaded, findings }]);
    }
    let files = load::parse_decoded(inputs);
    let environment = args.environment.as_deref();
    super::known_environment(&files, environment)?;
    let mut runs = Vec::new();
    for base in 0..files.bases().max(1) {
        runs.extend(of_base(loading::load_all(&files, base, environment), flags, judges, output)?);
    }
    runs.iter_mut().for_each(|run| about::in_blueprint(&run.loaded.document, &mut run.findings));
    Ok(runs)
}

/// The base and its environments. What the base has is not said again of an environment; a waiver is unused when nothing
/// falls under it in any of them.
fn of_base(
    loaded: Vec<load::Loaded>,
    flags: &Flags,
    judges: &Judges<'_>,
    output: &mut Output,
) -> Result<Vec<Run>, Failure> {
    let mut runs: Vec<Run> = Vec::new();
    let mut unused: Option<Vec<Diagnostic>> = None;
    for mut loaded in loaded {
        let problems = std::mem::take(&mut loaded.problems);
        let Some(blueprint) = &loaded.blueprint else {
            // What could not be read may be what a waiver is for.
            unused = Some(Vec::new());
            runs.push(Run { loaded, findings: problems });
            continue;
        };
        let found = problems.into_iter().chain(judges.found(blueprint, &loaded.document, output)?).collect();
        let verdict = policy::apply(&blueprint.spec.policy, &loaded.document, flags, found);
        let mut findings = verdict.findings;
        match &mut unused {
            None => unused = Some(verdict.unused),
            Some(unused) => unused.retain(|waiver| verdict.unused.contains(waiver)),
        }
        if let Some(base) = runs.first() {
            let of_base: HashSet<_> = base.findings.iter().map(said).collect();
            findings.retain(|finding| !of_base.contains(&said(finding)));
        }
        load::sort(&loaded.document, &mut findings);
        runs.push(Run { loaded, findings });
    }
    // Of one environment alone nobody knows what the others need.
    if let (Some(run), Some(unused)) = (runs.first_mut(), unused)
        && run.loaded.environment.is_none()
        && let Some(blueprint) = &run.loaded.blueprint
    {
        run.findings.extend(policy::leveled(&blueprint.spec.policy, &run.loaded.document, flags, unused));
        load::sort(&run.loaded.document, &mut run.findings);
    }
    Ok(runs)
}

/// What the base and an environment say when they say the same of the same place, in whatever file it shows.
fn said(finding: &Diagnostic) -> ((&str, &str, &Place), Level, bool) {
    (finding.key(), finding.level, finding.waived.is_some())
}

/// What judges a blueprint beside the rules: the templates that it is rendered with, and the users' own rules.
struct Judges<'a> {
    engine: Engine,
    /// Whether some of the templates are the user's own: nobody has shown that what these write is accepted.
    foreign: bool,
    own: Option<&'a Rules>,
}

impl Judges<'_> {
    /// What is found in a blueprint, and in what it renders to.
    fn found(
        &self,
        blueprint: &Blueprint,
        document: &Document,
        output: &mut Output,
    ) -> Result<Vec<Diagnostic>, Failure> {
        let all = Selection::default();
        let assessed = Assessed::new(blueprint);
        let set = render_assessed(&assessed, &self.engine, &all).map_err(|errors| templates::failure(&errors))?;
        if self.foreign {
            let verified = verify(blueprint, &set, &all);
            if !verified.problems.is_empty() {
                return Err(templates::refused(&verified.problems));
            }
        }
        let mut found = rules::check_assessed(&assessed);
        // Reading the rendered files needs most of the memory.
        drop(assessed);
        let of_policies = self.own.map(|own| own.evaluate(blueprint, document, &set, output)).transpose()?;
        let shown = rendered::check_taken(blueprint, document, set, &found, self.foreign);
        found.extend(shown.into_iter().chain(of_policies.into_iter().flatten()));
        Ok(found)
    }
}

/// The reports: to the terminal, for people to stderr and for programs to stdout, or to files.
fn write(args: &Check, sections: &[Section<'_>], output: &mut Output) -> Result<(), Failure> {
    let default = [(CheckFormat::Human, None)];
    let formats = if args.formats.is_empty() { &default[..] } else { &args.formats };
    if formats.iter().filter(|(_, file)| file.is_none()).count() > 1 {
        return Err(Failure::new("two reports cannot share the terminal").hint("give one of them a file: `json=FILE`"));
    }
    overwrites::nothing(args, sections)?;
    let (look, places) = (report::Look { color: false, ..output.look() }, output.places());
    let text = |format: CheckFormat| match format {
        CheckFormat::Human | CheckFormat::Concise | CheckFormat::Json => {
            report::with_places(sections, format, look, places)
        }
        CheckFormat::Markdown => paths::for_forge(sections, |sections| report::comment(sections, places, args.limit)),
        _ => paths::for_forge(sections, |sections| report::with_places(sections, format, look, places)),
    };
    for (format, file) in formats {
        match file {
            Some(file) => to_file(file, &text(*format))?,
            None if *format == CheckFormat::Human => output.report(sections),
            None => {
                output.result(&text(*format));
                if *format == CheckFormat::Concise {
                    output.note(report::summary(sections).trim_end());
                }
            }
        }
    }
    Ok(())
}

fn to_file(file: &Path, text: &str) -> Result<(), Failure> {
    std::fs::write(file, text).map_err(|error| Failure::system("write", file, &error))
}
