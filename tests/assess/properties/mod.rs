//! Properties of the assessment, over generated blueprints of all platforms. `HAGEN_SEEDS=0..20` tries more of them.

use std::collections::BTreeMap;

use serde_json::Value;

use generator::Sample;

mod commands;
mod copies;
pub(crate) mod generator;
mod verdicts;

/// A figure's bound (known, unknown, unbounded) and, if it is known, its worst case in whole seconds.
fn severity(figure: &Value) -> (usize, u64) {
    match ["known", "unknown", "unbounded"]
        .iter()
        .position(|bound| figure["bound"] == *bound)
        .unwrap()
    {
        0 => (0, figure["worst"].as_f64().unwrap().ceil() as u64),
        bound => (bound, 0),
    }
}

/// The fields of a map. Anything else has none.
fn entries(value: &Value) -> impl Iterator<Item = (&String, &Value)> {
    value.as_object().into_iter().flatten()
}

/// Counts the comparisons of a property by kind, and keeps the first blueprint of each violation.
#[derive(Default)]
struct Tally {
    compared: BTreeMap<String, usize>,
    violations: BTreeMap<String, &'static Sample>,
}

impl Tally {
    fn record(&mut self, kind: &str, sample: &'static Sample, is_true: bool, describe: impl FnOnce() -> String) {
        *self.compared.entry(kind.to_owned()).or_default() += 1;
        if !is_true {
            self.violations
                .entry(format!("{kind}: {}", describe()))
                .or_insert(sample);
        }
    }

    /// Fails on a violation, whose blueprint it saves, and if one of these kinds was never compared.
    #[track_caller]
    fn assert_holds(self, property: &str, kinds: &[&str]) {
        let mut report = String::new();
        for (number, (violation, sample)) in self.violations.iter().enumerate() {
            let path = format!("{}/{property}-{number}.yaml", env!("CARGO_TARGET_TMPDIR"));
            std::fs::write(&path, sample.draft.to_yaml()).unwrap();
            report += &format!("{violation}\n    {path} ({})\n", sample.draft.name);
        }
        for kind in kinds.iter().filter(|kind| !self.compared.contains_key(**kind)) {
            report += &format!("no blueprint tested `{kind}`\n");
        }
        assert!(report.is_empty(), "{report}");
    }
}
