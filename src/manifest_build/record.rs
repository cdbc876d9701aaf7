//! What a build read, assumed and left out.

use std::collections::BTreeSet;
use std::path::PathBuf;

use super::references::DeployedName;
use super::release::RemoteChart;
use super::unapplied::OverlayNotes;
use crate::diagnostics::gap::GapReason;
use crate::diagnostics::{Diagnostic, Place};
use crate::document::{Node, Span};

/// The next step for objects that only the deploying program can make.
pub(super) const RENDER_YOURSELF: &str = GapReason::Generator.next_step();

/// Names a build in reports.
#[derive(Debug, Clone)]
pub(crate) struct BuildName {
    pub label: String,
    /// The directory of the Kustomization or chart.
    pub directory: String,
    /// The place of findings that lead to no better one.
    pub anchor: Span,
    pub owner: Option<BuildOwner>,
}

/// The deployer that asks for a build.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum BuildOwner {
    /// A deployer of an entry, with the cluster that holds it.
    InCluster(Option<String>, DeployedName),
    /// A release without an entry, with the label of the build or the name of the file that holds it.
    InBuild(String, DeployedName),
}

/// An error that ends the run.
#[derive(Debug, Clone)]
pub(crate) struct BuildError {
    pub why: String,
    pub hint: String,
}

impl BuildError {
    pub(crate) fn new(why: impl Into<String>, hint: impl Into<String>) -> Self {
        Self {
            why: why.into(),
            hint: hint.into(),
        }
    }
}

/// Something that may be deployed and was not read.
#[derive(Debug, Clone)]
pub(crate) struct BuildGap {
    pub reason: GapReason,
    pub span: Span,
    pub cause: String,
    pub next_step: String,
    /// Whether it is a single value, for which a placeholder stands wherever it is used.
    pub is_placeholder: bool,
    /// The deployer that lacks objects or values because of the gap.
    pub deployer: Option<GapDeployer>,
    /// The finding, if a whole build was refused, or failed although all its values were known.
    pub failure: Option<Diagnostic>,
    /// The build that no program completed because of the gap.
    pub build: Option<BuildName>,
    /// The directory that it builds, if that lies in this repository.
    pub directory: Option<String>,
    /// The sources of the build that failed.
    pub used: BTreeSet<u32>,
    /// Those of them that the build itself read.
    pub inputs: BTreeSet<u32>,
    /// Whether the missing objects may be deployers of any directory.
    pub hides_any_path: bool,
}

#[derive(Debug, Clone)]
pub(crate) struct GapDeployer {
    pub label: String,
    pub owner: BuildOwner,
    /// The namespace into which it deploys, if it names one.
    pub namespace: Option<String>,
    pub object: Node,
}

pub(super) type GapResult<T> = Result<T, Box<BuildGap>>;

impl BuildGap {
    pub(crate) fn new(reason: GapReason, span: Span, cause: impl Into<String>, next_step: impl Into<String>) -> Self {
        Self {
            reason,
            span,
            cause: cause.into(),
            next_step: next_step.into(),
            is_placeholder: false,
            deployer: None,
            directory: None,
            failure: None,
            build: None,
            used: BTreeSet::new(),
            inputs: BTreeSet::new(),
            hides_any_path: false,
        }
    }

    pub(crate) fn from_problem(reason: GapReason, problem: &Diagnostic) -> Self {
        let span = span_of(&problem.primary.place);
        Self::new(reason, span, &problem.title, problem.fix.clone().unwrap_or_default())
    }
}

pub(crate) fn span_of(place: &Place) -> Span {
    match place {
        Place::Span(span) => *span,
        Place::Key(_) | Place::Value(_) => Span::default(),
    }
}

impl From<Box<Diagnostic>> for Box<BuildGap> {
    fn from(problem: Box<Diagnostic>) -> Self {
        let mut gap = BuildGap::from_problem(GapReason::Failure, &problem);
        gap.failure = Some(*problem);
        Self::new(gap)
    }
}

/// Something that the objects depend on, and that the files cannot show.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct BuildAssumption {
    pub span: Span,
    pub text: String,
}

/// A variable without a default that no source of its Flux Kustomization defines.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct UndefinedVariable {
    /// The value that uses the variable.
    pub value: Span,
    pub name: String,
    /// The name of the object that has the value.
    pub object: Span,
    /// The name of the Flux Kustomization.
    pub deployer: Span,
}

/// The facts about a build that hold whether or not it gives an output.
#[derive(Clone, Default)]
pub(crate) struct BuildRecord {
    /// The sources that were read for it.
    pub used: BTreeSet<u32>,
    /// Those of them that the build itself read, unlike the files of its deployer and of its variables.
    pub inputs: BTreeSet<u32>,
    /// The sources whose objects the result replaces.
    pub replaced: BTreeSet<u32>,
    /// Values that the sources show to be secret.
    pub secrets: BTreeSet<String>,
    pub gaps: Vec<BuildGap>,
    pub assumptions: Vec<BuildAssumption>,
    pub undefined_variables: Vec<UndefinedVariable>,
    pub missing_charts: BTreeSet<RemoteChart>,
    /// The names of the `helmCharts` that were left out, each with its gap.
    pub omitted_charts: Vec<(String, BuildGap)>,
    /// The names of the dependencies without which a local chart is rendered, each with its gap.
    pub omitted_dependencies: Vec<(String, BuildGap)>,
    /// Whether a chart got an unknown value that it has used in a condition, or may have.
    pub has_unknown_condition: bool,
    /// The directories that an ApplicationSet excludes.
    pub excluded_directories: BTreeSet<PathBuf>,
    /// It is empty unless the built-in engine has read the build.
    pub notes: OverlayNotes,
}

impl BuildRecord {
    pub(super) fn assume(&mut self, span: Span, text: String) {
        self.assumptions.push(BuildAssumption { span, text });
    }

    pub(super) fn append(&mut self, other: Self) {
        self.used.extend(other.used);
        self.inputs.extend(other.inputs);
        self.replaced.extend(other.replaced);
        self.secrets.extend(other.secrets);
        self.gaps.extend(other.gaps);
        self.assumptions.extend(other.assumptions);
        self.undefined_variables.extend(other.undefined_variables);
        self.missing_charts.extend(other.missing_charts);
        self.omitted_charts.extend(other.omitted_charts);
        self.omitted_dependencies.extend(other.omitted_dependencies);
        self.excluded_directories.extend(other.excluded_directories);
    }
}
