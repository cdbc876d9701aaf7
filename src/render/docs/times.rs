//! The recovery times, which `hagen diff` compares with those of an earlier tree.

use crate::path;
use crate::render::{ArtifactKind, Family, File, Job, Jobs, Renderer};
use crate::verdict::Assessed;
use crate::verdict::record::{self, TargetRecord};
use crate::verdict::times::{PATH, RecoveryTimes};

fn record_file(path: &str, template: &'static str) -> File<'static> {
    File {
        path: path.to_owned(),
        kind: ArtifactKind::Json,
        region: None,
        template,
        origins: vec![path!["objectives"]],
    }
}

/// The files, if they are picked and something can fail.
pub(crate) fn render_times(assessed: &Assessed<'_>, renderer: Renderer<'_>) -> Vec<Job> {
    if !renderer.selection.picks(Family::Docs, None) {
        return Vec::new();
    }
    let mut jobs = Jobs::new(Family::Docs, renderer);
    let times = RecoveryTimes::new(assessed.plan.blueprint, assessed.assessment());
    if !times.times.is_empty() {
        jobs.push(record_file(PATH, "docs/recovery-times.json.tera"), &times);
    }
    let targets = TargetRecord::new(assessed.plan.blueprint, assessed.assessment()).into_file();
    if !targets.groups.is_empty() {
        jobs.push(record_file(record::PATH, "docs/recovery-targets.json.tera"), &targets);
    }
    jobs.done()
}
