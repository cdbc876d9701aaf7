//! A time is never a copy.

use std::collections::BTreeSet;

use serde_json::{Value, json};

use super::Tally;
use super::generator::{Sample, samples};
use crate::assess::list;
use crate::support::Shell;

/// With an item, these keys declare a copy that another tool makes.
const DECLARATIONS: [&str; 2] = ["outside-copy-age", "provider-backup-age"];

/// The scenario, the case and the item of each loss whose copy is lost or unknown.
fn missing_copies(sample: &Sample) -> BTreeSet<[&str; 3]> {
    let is_missing = |need: &Value| {
        let is_unmet = need["status"] == "lost" || need["status"] == "unknown";
        // Faster people do reach a backup before it expires.
        is_unmet && !need["reason"].to_string().contains("expires")
    };
    let mut cells = sample.cells();
    cells.retain(|cell| {
        list(&cell.row["loss"]["steps"])
            .iter()
            .flat_map(|step| list(&step["needs"]))
            .any(is_missing)
    });
    cells
        .into_iter()
        .map(|cell| [cell.scenario, cell.of, cell.item])
        .collect()
}

#[test]
fn no_constant_creates_a_copy() {
    let table = Shell::new().run("assess --constants --format markdown").out;
    let rows = table.lines().filter_map(|line| line.strip_prefix("| ")).skip(1);
    let names = Vec::from_iter(rows.map(|row| row.split(' ').next().unwrap().trim_matches('`')));
    assert!(names.contains(&"region-lag"), "{table}");
    let mut tally = Tally::default();
    let mut seen = BTreeSet::new();
    for sample in samples().all() {
        let missing = missing_copies(sample);
        if missing.is_empty() || !seen.insert(missing.clone()) {
            continue;
        }
        let mut draft = sample.draft.clone();
        for name in &names {
            let of_items = missing
                .iter()
                .filter(|_| !DECLARATIONS.contains(name))
                .map(|[.., item]| format!("{name}/{item}"));
            for key in of_items.chain([(*name).to_owned()]) {
                draft.fields["assessment"]["constants"][key] =
                    json!({"worst": "1s", "basis": "guess", "date": "2026-12-01"});
            }
        }
        let timed = draft.assess();
        let still_missing = missing_copies(&timed);
        for cell in missing {
            tally.record(cell[0], sample, still_missing.contains(&cell), || cell.join(" "));
        }
    }
    tally.assert_holds("copies", &["region-loss", "data-corruption", "account-loss"]);
}
