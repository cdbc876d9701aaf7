//! The property that all commands print the same figure for the same thing.

use hagen::blueprint::units::Duration;
use regex_lite::Regex;
use serde_json::Value;

use super::generator::{Cell, Sample, samples};
use super::{Tally, entries, severity};
use crate::assess::list;
use crate::support::Shell;

/// The greatest `outage` or `loss` in some cells of the table.
fn worst_figure(sample: &Sample, name: &str, selects: impl Fn(&Cell<'_>) -> bool) -> (usize, u64) {
    let figures = sample.cells().into_iter().filter(selects).map(|cell| &cell.row[name]);
    figures
        .filter(|figure| !figure.is_null())
        .map(severity)
        .max()
        .unwrap_or_default()
}

/// The outage that a runbook or a plan announces, in the form of `severity`.
fn announced_outage(text: &str) -> Option<(usize, u64)> {
    let found = Regex::new(r"(?im)^(?:- )?expected outage: ((?: ?\d+ (?:days|h|min|s)\b)+|\w+)")
        .unwrap()
        .captures(text)?;
    Some(match &found[1] {
        "none" => (0, 0),
        "unknown" => (1, 0),
        "unbounded" => (2, 0),
        time => (0, time.parse::<Duration>().unwrap_or_else(|_| panic!("{text}")).secs()),
    })
}

/// The times that `diff` compares.
fn compare_recorded_times(tally: &mut Tally, sample: &'static Sample, shell: &Shell) {
    let recorded: Value = serde_json::from_str(&shell.read("out/recovery-times.json")).unwrap();
    let group = |item: &str| match item
        .strip_prefix("services.")
        .map(|name| &sample.draft.fields["services"][name])
    {
        Some(service) => service["tier"]
            .as_str()
            .map_or_else(|| "services".to_owned(), |tier| format!("tiers.{tier}")),
        None => item.to_owned(),
    };
    for entry in list(&recorded["times"]) {
        for name in ["outage", "loss"] {
            let expected = worst_figure(sample, name, |cell| {
                entry["scenario"] == cell.scenario && entry["of"] == cell.row["of"] && entry["hits"] == group(cell.item)
            });
            let figure = serde_json::json!({"bound": entry[name]["bound"], "worst": entry[name]["seconds"]});
            let found = if entry[name].is_null() {
                (0, 0)
            } else {
                severity(&figure)
            };
            tally.record("diff", sample, found == expected, || {
                format!("{entry} against {expected:?}")
            });
        }
    }
}

fn compare_region_recoveries(tally: &mut Tally, sample: &'static Sample, shell: &Shell) {
    let regions = &sample.draft.fields["regions"];
    for (name, region) in entries(regions).filter(|(_, region)| region["role"] != "reserve") {
        let expected = worst_figure(sample, "outage", |cell| {
            cell.scenario == "region-loss" && (cell.of == name || cell.of.is_empty() && region["role"] == "primary")
        });
        let runbook = format!("out/runbooks/region-{name}.md");
        let runbook = shell.exists(&runbook).then(|| shell.read(&runbook));
        let plan = (entries(regions).count() > 1).then(|| {
            shell
                .run(&format!("recover plan b.yaml --lost {name} -o plan-{name}"))
                .err
        });
        for (kind, text) in [("runbook", runbook), ("plan", plan)] {
            if let Some(found) = text.as_deref().and_then(announced_outage) {
                tally.record(kind, sample, found == expected, || {
                    format!("{name}: {found:?} against {expected:?}")
                });
            }
        }
    }
}

/// The table shows the worst of what `--lose` shows for each zone or region.
fn compare_what_ifs(tally: &mut Tally, sample: &'static Sample, shell: &Shell) {
    let regions = || entries(&sample.draft.fields["regions"]).filter(|(_, region)| region["role"] != "reserve");
    let zones: Vec<&str> = regions()
        .flat_map(|(_, region)| list(&region["zones"]))
        .filter_map(Value::as_str)
        .collect();
    let places = [
        ("zone", zones),
        ("region", regions().map(|(name, _)| name.as_str()).collect()),
    ];
    for (kind, names) in places.iter().filter(|(_, names)| !names.is_empty()) {
        let mut rows = Vec::new();
        for name in names {
            let result = shell.run(&format!("assess b.yaml --lose {kind}={name} --format json"));
            let answer: Value = serde_json::from_str(&result.out).unwrap_or_else(|_| panic!("{}", result.err));
            let own = list(&answer["state"]["rows"]);
            if own.iter().any(|row| row["outage"]["bound"] == "unbounded") {
                tally.record("status", sample, result.status == 1, || {
                    format!("--lose {kind}={name} passes")
                });
            }
            rows.extend_from_slice(own);
        }
        let scenario = format!("{kind}-loss");
        for item in list(&sample.assessment["items"]) {
            for name in ["outage", "loss"] {
                let expected = worst_figure(sample, name, |cell| cell.scenario == scenario && item == cell.item);
                let figures = rows
                    .iter()
                    .filter(|row| list(&row["items"]).contains(item))
                    .map(|row| &row[name]);
                let found = figures
                    .filter(|figure| !figure.is_null())
                    .map(severity)
                    .max()
                    .unwrap_or_default();
                let describe = || format!("the {name} of {item} in {scenario}: {found:?} against {expected:?}");
                tally.record("lose", sample, found == expected, describe);
            }
        }
    }
}

/// A finding that quotes a figure quotes that of the table.
fn compare_findings(tally: &mut Tally, sample: &'static Sample) {
    let quote = Regex::new(r"the (?:data )?(outage|loss) of `(\S+)` in `(\S+)` may reach ([^,]+),").unwrap();
    for found in sample
        .findings
        .iter()
        .filter_map(|finding| quote.captures(&finding.title))
    {
        let quoted = (0, found[4].parse::<Duration>().unwrap().secs());
        let cells = sample
            .cells()
            .into_iter()
            .filter(|cell| cell.item == &found[2] && cell.scenario == &found[3]);
        let mut figures = cells
            .map(|cell| &cell.row[&found[1]])
            .filter(|figure| !figure.is_null());
        tally.record(
            "check",
            sample,
            figures.any(|figure| severity(figure) == quoted),
            || found[0].to_owned(),
        );
    }
}

#[test]
fn all_commands_print_the_same_figure() {
    let mut tally = Tally::default();
    for sample in samples().all() {
        compare_findings(&mut tally, sample);
    }
    for sample in &samples().mixed {
        let shell = sample.draft.shell().render();
        compare_recorded_times(&mut tally, sample, &shell);
        compare_what_ifs(&mut tally, sample, &shell);
        compare_region_recoveries(&mut tally, sample, &shell);
    }
    tally.assert_holds("commands", &["check", "lose", "status", "diff", "runbook", "plan"]);
}
