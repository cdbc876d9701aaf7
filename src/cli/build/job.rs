//! One build: runs its program, reads the output, and leads places in the output back to the sources.

use std::collections::BTreeSet;
use std::time::Duration;

use super::chart_trace::ChartTrace;
use super::field::BuiltField;
use super::overlay_trace::{OverlayTrace, take_origin};
use super::program::{BuildInput, BuildProgram, BuildRunError, MAX_OUTPUT_MIB};
use super::repository::{BuildResult, failed};
use super::secrets::{self, SecretMask};
use super::stable::mask_random;
use crate::diagnostics::Diagnostic;
use crate::document::{Node, Source, Span, yaml};
use crate::scan::{FileSet, Kind};

pub(super) enum BuildTrace {
    Overlay(OverlayTrace),
    Chart(ChartTrace),
}

pub(super) struct BuildJob {
    /// The name of the build in reports.
    pub label: String,
    /// The directory of the Kustomization or chart.
    pub directory: String,
    /// The place of findings that lead to no better one.
    pub anchor: Span,
    pub input: BuildInput,
    pub trace: BuildTrace,
}

pub(super) struct BuildOutput {
    pub label: String,
    pub anchor: Span,
    pub files: FileSet,
    pub used: BTreeSet<u32>,
    pub replaced: BTreeSet<u32>,
    /// The objects of the output whose chart was built.
    pub installed: BTreeSet<Span>,
    /// The offsets from which the output comes from another file, as the program names it.
    origins: Vec<(u32, String)>,
    /// The start of each object, with the indices of its file and document.
    objects: Vec<(u32, usize, usize)>,
    trace: BuildTrace,
}

impl BuildJob {
    pub(super) fn run(self, program: &BuildProgram, seconds: u64) -> BuildResult<BuildOutput> {
        let run = || {
            program
                .run(&self.input, Duration::from_secs(seconds))
                .or_else(|error| self.report(program, seconds, error))
        };
        let printed = match self.trace {
            BuildTrace::Overlay(_) => run()?,
            BuildTrace::Chart(_) => mask_random(&run()?, &run()?),
        };
        let mut text = String::new();
        let mut origins = Vec::new();
        for document in printed.split_inclusive("\n---\n") {
            let (document, origin) = match self.trace {
                BuildTrace::Overlay(_) => take_origin(document),
                BuildTrace::Chart(_) => {
                    let template = document.lines().find_map(|line| line.strip_prefix("# Source: "));
                    (document.to_owned(), template.map(str::to_owned))
                }
            };
            origins.push((text.len() as u32, origin.unwrap_or_default()));
            text.push_str(&document);
        }
        let files = FileSet::read([(format!("{}/built.yaml", self.directory), text)]);
        // The set keeps no syntax error of a text in which it recognises nothing.
        let is_broken = |problems: &[Diagnostic]| problems.iter().any(|problem| problem.id == "BP001");
        if is_broken(&files.problems)
            || files.files.is_empty() && is_broken(&yaml::parse_foreign(&files.sources[0], 0).1)
        {
            let title = format!("hagen cannot read the output of `{}`", program.name);
            return Err(failed(
                self.anchor,
                title,
                "pipe it into `hagen check --files -` to see the line",
            ));
        }
        let mut objects = Vec::new();
        for (at, file) in files
            .files
            .iter()
            .enumerate()
            .filter(|(_, file)| file.kind == Kind::Kubernetes)
        {
            objects.extend(
                file.documents
                    .iter()
                    .enumerate()
                    .map(|(index, object)| (object.span.start, at, index)),
            );
        }
        let Self {
            label,
            anchor,
            input: BuildInput { used, replaced, .. },
            trace,
            ..
        } = self;
        Ok(BuildOutput {
            label,
            anchor,
            files,
            used,
            replaced,
            installed: BTreeSet::new(),
            origins,
            objects,
            trace,
        })
    }

    fn report(&self, program: &BuildProgram, seconds: u64, error: BuildRunError) -> BuildResult<String> {
        let (cause, fix) = match error {
            BuildRunError::Io(error) => (
                error.kind().to_string(),
                "check the program and the temporary directory",
            ),
            BuildRunError::TimedOut => (
                format!("it runs longer than {seconds} s"),
                "look for an endless loop, or raise `--build-timeout`",
            ),
            BuildRunError::TooLarge => (format!("it prints more than {MAX_OUTPUT_MIB} MiB"), "split the build"),
            BuildRunError::Rejected(errors) => {
                let (values, fix) = match &self.trace {
                    BuildTrace::Overlay(_) => (
                        &[][..],
                        "correct the files; run the command yourself for its full message",
                    ),
                    BuildTrace::Chart(chart) => (
                        &chart.values[..],
                        "correct the chart, or name its values files under `charts` in .hagen.yaml; Helm must be 3.16 \
                         or later",
                    ),
                };
                // Without output, any value of a chart may be one of a Secret.
                let values = values.iter().flat_map(|(_, root)| secrets::all_texts(root));
                let parameters = self
                    .input
                    .arguments
                    .iter()
                    .filter_map(|option| option.splitn(3, '=').nth(2));
                let mask = SecretMask::new(
                    values
                        .chain(parameters)
                        .chain(self.input.secrets.iter().map(String::as_str)),
                );
                (secrets::summarize_error(&errors, &mask), fix)
            }
        };
        Err(failed(self.anchor, format!("`{}` fails: {cause}", program.name), fix))
    }
}

impl BuildOutput {
    fn object_at(&self, span: Span) -> Option<&Node> {
        let (_, file, index) =
            self.objects[..self.objects.partition_point(|(start, ..)| *start <= span.start)].last()?;
        self.files.files.get(*file)?.documents.get(*index)
    }

    /// The place in the sources that wrote a part of the output.
    pub(super) fn source_span(&self, sources: &[Source], span: Span) -> Span {
        let locate = || {
            let (_, origin) = self.origins[..self.origins.partition_point(|(start, _)| *start <= span.start)].last()?;
            let field = BuiltField::at(self.files.sources.first()?, self.object_at(span)?, span);
            match &self.trace {
                BuildTrace::Overlay(trace) => trace.locate(sources, origin, &field),
                BuildTrace::Chart(trace) => trace.locate(sources, origin, &field),
            }
        };
        locate().unwrap_or(self.anchor)
    }
}
