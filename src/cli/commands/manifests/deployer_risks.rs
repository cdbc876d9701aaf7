//! A build without an entry does not apply the settings of Flux and Argo CD, but the reader without a build does. This
//! adds the dangers that only that reader sees, so that `--build` does not weaken the gate.

use std::collections::BTreeSet;

use super::plain;
use super::request::SidesRequest;
use crate::cli::Failure;
use crate::diff::handwritten::{ManifestComparison, compare_sides};
use crate::diff::{Difference, Risk};

pub(super) fn add_deployer_risks(request: &SidesRequest<'_>, built: &mut ManifestComparison) -> Result<(), Failure> {
    let mut sides = plain::read_sides(request)?;
    sides
        .environments
        .retain(|it| it.old.iter().any(|object| object.deployer.is_some()));
    for environment in &mut sides.environments {
        // The build has compared the charts, by their objects where it could.
        for object in environment.old.iter_mut().chain(&mut environment.new) {
            object.charts.clear();
        }
    }

    let is_dangerous = |difference: &Difference| difference.risk() > Risk::RollingRestart;
    let reported = built.comparison.differences.iter().filter(|it| is_dangerous(it));
    let reported = BTreeSet::from_iter(reported.map(without_namespace));
    let ManifestComparison { comparison, lines } = compare_sides(&sides);
    for (difference, line) in comparison.differences.into_iter().zip(lines) {
        if is_dangerous(&difference) && !reported.contains(&without_namespace(&difference)) {
            built.comparison.differences.push(difference);
            built.lines.push(line);
        }
    }
    Ok(())
}

/// The kind and the name. The build lacks the namespace that a deployer sets.
fn without_namespace(difference: &Difference) -> [Option<String>; 2] {
    let mut parts = difference.subject.split([' ', '/']).map(str::to_owned);
    [parts.next(), parts.next_back()]
}
