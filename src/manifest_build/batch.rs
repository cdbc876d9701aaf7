//! Runs the builds of one entry side by side, within the limits of a run.

use std::sync::OnceLock;
use std::time::Instant;

use rayon::prelude::*;

use super::conditions::find_deciding_value;
use super::output::TracedObjects;
use super::part::{BuildPart, BuiltPart, PreparedBuild, invalid_manifest};
use super::printed::parse_objects;
use super::record::{BuildError, BuildGap, GapResult};
use super::repository::BuildRepository;
use super::runner::{BuildRunner, JobError};
use crate::diagnostics::Diagnostic;
use crate::diagnostics::gap::GapReason;
use crate::document::Span;

const MAX_BUILDS: usize = 2000;
const MAX_TOTAL_MIB: usize = 256;
/// The time of a run, as a multiple of the time of one build.
const TIMEOUT_FACTOR: u32 = 10;

/// The number of builds that are held in memory before their size is counted. It is the same on every machine,
/// so that a limit cuts off the same builds.
pub(super) const BATCH_SIZE: usize = 16;

pub(super) struct BatchRunner<'a> {
    runner: &'a BuildRunner,
    deadline: Option<Instant>,
    builds: usize,
    bytes: usize,
    pub missing_program: OnceLock<BuildError>,
}

pub(super) fn limit_gap(at: Span, limit: &str, next_step: &str) -> Box<BuildGap> {
    BuildGap::new(
        GapReason::Limit,
        at,
        format!("the run reached its limit of {limit}"),
        next_step,
    )
    .into()
}

fn size_gap(at: Span) -> Box<BuildGap> {
    limit_gap(
        at,
        &format!("{MAX_TOTAL_MIB} MiB of output"),
        GapReason::Limit.next_step(),
    )
}

impl<'a> BatchRunner<'a> {
    pub(super) fn new(runner: &'a BuildRunner) -> Self {
        Self {
            runner,
            deadline: Instant::now().checked_add(runner.timeout.saturating_mul(TIMEOUT_FACTOR)),
            builds: 0,
            bytes: 0,
            missing_program: OnceLock::new(),
        }
    }

    /// Fails once no further build may start.
    pub(super) fn check_limits(&self, at: Span) -> GapResult<()> {
        // The built-in engine starts no process, so the size of its output is limit enough.
        if self.builds >= MAX_BUILDS && self.runner.engine.runs_programs() {
            Err(limit_gap(
                at,
                &format!("{MAX_BUILDS} builds"),
                GapReason::Limit.next_step(),
            ))
        } else if self.bytes >= MAX_TOTAL_MIB << 20 {
            Err(size_gap(at))
        } else if self.is_past_deadline() {
            Err(self.time_gap(at))
        } else {
            Ok(())
        }
    }

    fn time_gap(&self, at: Span) -> Box<BuildGap> {
        let seconds = self.runner.timeout.saturating_mul(TIMEOUT_FACTOR).as_secs();
        limit_gap(at, &format!("{seconds} s"), "raise `--build-timeout`")
    }

    /// Counts the calls of programs that a part needs. A part of a deployer counts even if it needs none.
    pub(super) fn count_builds(&mut self, part: &BuildPart<PreparedBuild>, is_of_deployer: bool) {
        self.builds += match &part.content {
            Ok(PreparedBuild::Job(job)) => job.count_builds(),
            Ok(PreparedBuild::Objects(_)) => usize::from(is_of_deployer),
            Err(_) => 0,
        };
    }

    /// Builds the parts, and returns them in their order. `finish` gets each built part with its index.
    pub(super) fn run(
        &mut self,
        repository: &BuildRepository,
        parts: Vec<BuildPart<PreparedBuild>>,
        finish: impl Fn(usize, &mut BuiltPart) + Sync,
    ) -> Vec<BuiltPart> {
        let build_part = |(index, part): (usize, BuildPart<PreparedBuild>)| {
            let deciding = self.find_condition(repository, &part);
            let mut built = BuildPart {
                content: part
                    .content
                    .and_then(|prepared| self.build(repository, prepared, part.name.anchor)),
                name: part.name,
                record: part.record,
                unknown_values: part.unknown_values,
                reads_directory: part.reads_directory,
                fallback: part.fallback,
            };
            // The changes of a deployer may fail too, so the fallback comes after them and needs them again.
            finish(index, &mut built);
            built.blame_missing_dependency();
            if built.fall_back() {
                finish(index, &mut built);
            }
            built.doubt_conditions(deciding);
            built
        };
        // Threads repay their cost only while programs run.
        let has_job = parts
            .iter()
            .any(|part| matches!(part.content, Ok(PreparedBuild::Job(_))));
        let mut built: Vec<BuiltPart> = if has_job {
            let parts = parts.into_par_iter().with_max_len(1);
            parts.enumerate().map(build_part).collect()
        } else {
            parts.into_iter().enumerate().map(build_part).collect()
        };
        for part in built.iter_mut().filter(|part| part.content.is_ok()) {
            self.bytes += part.size_in_bytes();
            if self.bytes > MAX_TOTAL_MIB << 20 {
                part.content = Err(size_gap(part.name.anchor));
            }
        }
        built
    }

    /// The place of an unknown value on which the chart of a part branches.
    fn find_condition(&self, repository: &BuildRepository, part: &BuildPart<PreparedBuild>) -> Option<Span> {
        let Ok(PreparedBuild::Job(job)) = &part.content else {
            return None;
        };
        if self.is_past_deadline() {
            return None;
        }
        find_deciding_value(self.runner, repository, job, &part.unknown_values).map(|value| value.span)
    }

    fn is_past_deadline(&self) -> bool {
        self.deadline.is_some_and(|deadline| Instant::now() > deadline)
    }

    fn build(&self, repository: &BuildRepository, prepared: PreparedBuild, at: Span) -> GapResult<TracedObjects> {
        let job = match prepared {
            PreparedBuild::Objects(objects) => return Ok(TracedObjects { objects, printed: None }),
            PreparedBuild::Job(job) => *job,
        };
        let resources = job.resource_files();
        match self.runner.run(repository, job, self.deadline) {
            Ok(printed) => Ok(TracedObjects {
                objects: printed.objects.clone(),
                printed: Some(printed),
            }),
            Err(JobError::Failed(problem)) => Err(find_syntax_error(repository, &resources).unwrap_or(problem).into()),
            Err(JobError::TooLate) => Err(self.time_gap(at)),
            Err(JobError::MissingProgram(error)) => {
                self.missing_program.get_or_init(|| error.clone());
                Err(BuildGap::new(GapReason::Failure, at, error.why, error.hint).into())
            }
        }
    }
}

/// The line of a syntax error says more than the error that Kustomize reports for it.
fn find_syntax_error(repository: &BuildRepository, files: &[u32]) -> Option<Box<Diagnostic>> {
    let at = files
        .iter()
        .find_map(|file| parse_objects(&repository.sources[*file as usize], *file).err())?;
    Some(invalid_manifest(at))
}
