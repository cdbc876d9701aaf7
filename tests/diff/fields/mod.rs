//! Edits every field of the language and checks the risk that `diff` reports. `README.md` describes the tables.

mod deployment;
mod schema;
mod table;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Mutex;

use regex_lite::Regex;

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
    let filter = Regex::new(&std::env::var("HAGEN_FIELDS").unwrap_or_default()).unwrap();
    let bases = Bases::read();
    let mut cases = table::read_cases();
    cases.retain(|case| filter.is_match(&case.label()));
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
