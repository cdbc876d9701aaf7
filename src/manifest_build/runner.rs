//! Runs jobs, and remembers their outputs so that entries and revisions share the builds that they have in common.

use std::collections::BTreeMap;
use std::sync::{Mutex, OnceLock, PoisonError};
use std::time::{Duration, Instant};

use super::job::BuildJob;
use super::printed::{BuildTrace, ProgramOutput};
use super::program::{BuildInput, BuildProgram, BuildRunError, InputDigest, MAX_OUTPUT_MIB};
use super::record::{BuildError, BuildGap};
use super::repository::{BuildRepository, failed};
use super::secrets::{self, SecretMask};
use super::stable::{mask_random, may_be_random};
use crate::diagnostics::Diagnostic;

pub(crate) enum JobError {
    MissingProgram(BuildError),
    Failed(Box<Diagnostic>),
    /// The time of the whole run was over before the job started.
    TooLate,
}

/// What makes the objects of a build.
pub(crate) enum BuildEngine {
    /// Kustomize and Helm. A build that fails has no objects.
    Programs,
    /// No program runs, and no chart is rendered.
    BuiltIn,
    /// The built-in engine takes over each build that fails, and the builds with these labels. Each label comes with the
    /// gap that gives the reason.
    ProgramsOrBuiltIn(BTreeMap<String, BuildGap>),
}

impl BuildEngine {
    pub(crate) const fn runs_programs(&self) -> bool {
        !matches!(self, Self::BuiltIn)
    }

    /// Whether objects that may differ from those in the cluster are better than no objects.
    pub(super) const fn is_lenient(&self) -> bool {
        !matches!(self, Self::Programs)
    }
}

pub(crate) struct BuildRunner {
    pub engine: BuildEngine,
    /// Whether a variable without a known value stays as it is written. Otherwise it becomes a placeholder.
    pub keeps_unknown_variables: bool,
    /// The limit of one build.
    pub(super) timeout: Duration,
    kustomize: OnceLock<Result<BuildProgram, BuildError>>,
    helm: OnceLock<Result<BuildProgram, BuildError>>,
    outputs: Mutex<BTreeMap<InputDigest, String>>,
}

impl BuildRunner {
    pub(crate) fn new(seconds: u64) -> Self {
        Self {
            engine: BuildEngine::Programs,
            keeps_unknown_variables: false,
            timeout: Duration::from_secs(seconds),
            kustomize: OnceLock::new(),
            helm: OnceLock::new(),
            outputs: Mutex::default(),
        }
    }

    /// It has no time limit, because no program runs.
    pub(crate) fn built_in() -> Self {
        Self {
            engine: BuildEngine::BuiltIn,
            ..Self::new(u64::MAX)
        }
    }

    /// Runs a job after its inner jobs. No program starts after the `deadline`.
    pub(crate) fn run(
        &self,
        repository: &BuildRepository,
        mut job: BuildJob,
        deadline: Option<Instant>,
    ) -> Result<ProgramOutput, JobError> {
        let mut resources = BTreeMap::new();
        for inner in std::mem::take(&mut job.inner) {
            let output = self.run(repository, inner.job, deadline)?;
            // An error of Kustomize may quote the chart's Secrets.
            job.input.record.secrets.extend(secrets::in_objects(&output.objects));
            let bytes = output.source.text.clone().into_bytes();
            job.input
                .add_file(inner.copy, bytes, job.anchor)
                .map_err(JobError::Failed)?;
            resources.insert(inner.path, output);
        }
        if deadline.is_some_and(|deadline| Instant::now() > deadline) {
            return Err(JobError::TooLate);
        }
        let program = self.find_program(repository, &job.trace)?;
        let printed = self
            .print(program, &job.input, &job.trace)
            .map_err(|error| JobError::Failed(self.describe_error(program, &job, error)))?;
        ProgramOutput::parse(&printed, job.trace, resources, job.anchor).ok_or_else(|| {
            let title = format!("hagen cannot read the output of `{}`", program.name);
            let fix = "pipe it into `hagen check --files -` to see the line";
            JobError::Failed(failed(job.anchor, title, fix))
        })
    }

    /// Runs the program of a `trace` on another input. `None` if it fails.
    pub(super) fn print_input(
        &self,
        repository: &BuildRepository,
        input: &BuildInput,
        trace: &BuildTrace,
    ) -> Option<String> {
        self.print(self.find_program(repository, trace).ok()?, input, trace)
            .ok()
    }

    fn find_program(&self, repository: &BuildRepository, trace: &BuildTrace) -> Result<&BuildProgram, JobError> {
        let found = match trace {
            BuildTrace::Overlay(_) => self
                .kustomize
                .get_or_init(|| BuildProgram::find(&[("kustomize", "build"), ("kubectl", "kustomize")], repository)),
            BuildTrace::Chart(_) => self
                .helm
                .get_or_init(|| BuildProgram::find(&[("helm", "template")], repository)),
        };
        found.as_ref().map_err(|error| JobError::MissingProgram(error.clone()))
    }

    fn print(&self, program: &BuildProgram, input: &BuildInput, trace: &BuildTrace) -> Result<String, BuildRunError> {
        let outputs = || self.outputs.lock().unwrap_or_else(PoisonError::into_inner);
        let digest = input.digest();
        if let Some(printed) = outputs().get(&digest) {
            return Ok(printed.clone());
        }
        let run = || program.run(input, self.timeout);
        let printed = match trace {
            BuildTrace::Chart(_) if may_be_random(input) => mask_random(&run()?, &run()?),
            BuildTrace::Chart(_) | BuildTrace::Overlay(_) => run()?,
        };
        outputs().insert(digest, printed.clone());
        Ok(printed)
    }

    fn describe_error(&self, program: &BuildProgram, job: &BuildJob, error: BuildRunError) -> Box<Diagnostic> {
        let cause = match &error {
            BuildRunError::Io(error) => error.kind().to_string(),
            BuildRunError::TimedOut => format!("it runs longer than {} s", self.timeout.as_secs()),
            BuildRunError::TooLarge => format!("it prints more than {MAX_OUTPUT_MIB} MiB"),
            BuildRunError::Rejected(errors) => secrets::summarize_error(errors, &mask_for_errors(job)),
        };
        let fix = match (error, &job.trace) {
            (BuildRunError::Io(_), _) => "check the program and the temporary directory",
            (BuildRunError::TimedOut, _) => "look for an endless loop, or raise `--build-timeout`",
            (BuildRunError::TooLarge, _) => "split the build",
            (BuildRunError::Rejected(_), BuildTrace::Overlay(_)) => {
                "correct the files; run the command yourself for its full message"
            }
            (BuildRunError::Rejected(_), BuildTrace::Chart(_)) => {
                "correct the chart or its values; Helm must be 3.16 or later"
            }
        };
        failed(job.anchor, format!("`{}` fails: {cause}", program.name), fix)
    }
}

/// Without output, any value of a chart may be the value of a Secret.
fn mask_for_errors(job: &BuildJob) -> SecretMask {
    let layers = match &job.trace {
        BuildTrace::Overlay(_) => &[][..],
        BuildTrace::Chart(chart) => &chart.values[..],
    };
    let values = layers.iter().flat_map(|(_, root)| secrets::all_texts(root));
    let parameters = job
        .input
        .arguments
        .iter()
        .filter_map(|option| option.splitn(3, '=').nth(2));
    let known = job.input.record.secrets.iter().map(String::as_str);
    SecretMask::new(values.chain(parameters).chain(known))
}
