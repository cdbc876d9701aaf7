//! Edits every field of the language and checks the risk that `diff` reports. `README.md` describes the tables.

mod deployment;
mod schema;
mod table;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Mutex;

use regex_lite::Regex;

use crate::support::sample;
use deployment::Deployment;
use table::{Bases, Case};

#[test]
fn every_field_has_a_row() {
    let cases = table::read_cases();
    let covered: BTreeSet<&str> = cases.iter().map(|case| case.field.as_str()).collect();
    let missing: Vec<&str> = schema::leaf_fields().filter(|field| !covered.contains(field)).collect();
    assert!(
        missing.is_empty(),
        "add a row to a table in tests/diff/fields for:\n{}",
        missing.join("\n")
    );
}

#[test]
fn every_edit_has_its_risk() {
    let bases = Bases::read();
    let cases = select_cases();
    assert!(!cases.is_empty(), "HAGEN_FIELDS matches no case");
    let mut by_base: BTreeMap<&str, Vec<&Case>> = BTreeMap::new();
    for case in &cases {
        by_base.entry(&case.base).or_default().push(case);
    }
    let queue = Mutex::new(by_base.into_iter());
    let failures = Mutex::new(BTreeSet::new());
    let next = || queue.lock().unwrap().next();
    // Threads of its own: on rayon's pool, these long jobs would hold up the renders of all other tests.
    std::thread::scope(|scope| {
        for _ in 0..rayon::current_num_threads() {
            scope.spawn(|| {
                while let Some((name, cases)) = next() {
                    let found = check_base(&bases, name, &cases);
                    failures.lock().unwrap().extend(found);
                }
            });
        }
    });
    let failures = Vec::from_iter(failures.into_inner().unwrap());
    assert!(
        failures.is_empty(),
        "{}\n{} failures in {} cases",
        failures.join("\n"),
        failures.len(),
        cases.len()
    );
}

/// The cases that `HAGEN_FIELDS` matches, or else a sample that has every expected risk.
fn select_cases() -> Vec<Case> {
    let mut cases = table::read_cases();
    if let Ok(pattern) = std::env::var("HAGEN_FIELDS") {
        let filter = Regex::new(&pattern).unwrap();
        cases.retain(|case| filter.is_match(&case.label()));
        return cases;
    }

    // The tables come in the order of the file system, which must not decide the sample.
    cases.sort_by_cached_key(Case::label);
    let mut by_risk: BTreeMap<String, Vec<Case>> = BTreeMap::new();
    for case in cases {
        by_risk.entry(case.expected.clone()).or_default().push(case);
    }
    by_risk.into_values().flat_map(|cases| sample(cases, 50)).collect()
}

/// The failures among the cases of one base.
fn check_base(bases: &Bases, name: &str, cases: &[&Case]) -> Vec<String> {
    let base = bases.compose(name);
    let deployment = match Deployment::render(&base) {
        Ok(deployment) => deployment,
        Err(why) => return vec![format!("base {name}: {why}")],
    };
    let check = |case: &&Case| {
        let checked = case
            .apply(&base)
            .and_then(|edited| deployment.check_edit(&edited, &case.expected));
        checked.err().map(|why| format!("{}: {why}", case.label()))
    };
    cases.iter().filter_map(check).collect()
}
