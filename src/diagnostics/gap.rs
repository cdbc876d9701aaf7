//! The parts of the input that a check did not judge, each with the step that gets it judged.

use super::{Diagnostic, Place};
use crate::location::Span;

/// The reason why something was not judged. Reports use this order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum GapReason {
    /// No rule knows what this kind of Kubernetes object does.
    Kind,
    /// A local Helm chart.
    Chart,
    /// An order to install a chart.
    Release,
    /// A change that a Kustomization makes to its objects.
    Patch,
    /// A change that Flux or Argo CD makes after the build.
    SyncPatch,
    /// A resource of a Kustomization that is remote, missing or outside the checked paths.
    Base,
    /// A build that fails as it did before the change.
    Build,
    /// The `path` of an Argo CD Application that this repository lacks.
    Source,
    /// Terraform source.
    Terraform,
    /// A store or record in a plan that no reader models.
    Resource,
    Template,
    Unreadable,
    /// A document among manifests that lacks `apiVersion` or `kind`.
    Untyped,
    /// A Service in a namespace whose workloads are not among the files.
    Selector,
    /// The configuration of a program that hagen does not know.
    Unsupported,
    Blueprint,
    /// A directory that is left out because of its name.
    Excluded,
}

impl GapReason {
    /// The permanent name in reports for programs.
    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Kind => "kind",
            Self::Chart => "chart",
            Self::Release => "release",
            Self::Patch => "patch",
            Self::SyncPatch => "sync-patch",
            Self::Base => "base",
            Self::Build => "build",
            Self::Source => "source",
            Self::Terraform => "terraform",
            Self::Resource => "resource",
            Self::Template => "template",
            Self::Unreadable => "unreadable",
            Self::Untyped => "untyped",
            Self::Selector => "selector",
            Self::Unsupported => "unsupported",
            Self::Blueprint => "blueprint",
            Self::Excluded => "excluded",
        }
    }

    pub(crate) const fn noun(self, count: usize) -> &'static str {
        let (one, several) = match self {
            Self::Kind => ("object", "objects"),
            Self::Chart => ("Helm chart", "Helm charts"),
            Self::Release => ("Helm release", "Helm releases"),
            Self::Patch => ("Kustomize patch", "Kustomize patches"),
            Self::SyncPatch => ("Flux or Argo CD patch", "Flux or Argo CD patches"),
            Self::Base => ("Kustomize resource", "Kustomize resources"),
            Self::Build => ("build that failed before", "builds that failed before"),
            Self::Source => ("Application with a missing path", "Applications with a missing path"),
            Self::Terraform => ("Terraform file", "Terraform files"),
            Self::Resource => ("Terraform resource", "Terraform resources"),
            Self::Template => ("template", "templates"),
            Self::Unreadable => ("unreadable file", "unreadable files"),
            Self::Untyped => ("document without a type", "documents without a type"),
            Self::Selector => ("Service selector", "Service selectors"),
            Self::Unsupported => ("unknown configuration file", "unknown configuration files"),
            Self::Blueprint => ("blueprint", "blueprints"),
            Self::Excluded => ("excluded directory", "excluded directories"),
        };
        if count == 1 { one } else { several }
    }

    pub(crate) const fn next_step(self) -> &'static str {
        match self {
            Self::Kind => "no rule knows this kind: review it yourself, or write a rule for it (`--policy`)",
            Self::Chart => "add `--build`, or run `helm template CHART | hagen check --files -`",
            Self::Release => "render it with its values: `helm template CHART -f VALUES | hagen check --files -`",
            Self::Patch => "add `--build`, or run `kustomize build DIRECTORY | hagen check --files -`",
            Self::SyncPatch => "pipe `flux build kustomization` or `argocd app manifests` into `hagen check --files -`",
            Self::Base => "check a path that contains it, or run `kustomize build DIRECTORY | hagen check --files -`",
            Self::Build => "build it yourself, and pipe the result into `hagen check --files -`",
            Self::Source => "correct the `path`, or run hagen in the repository that has it",
            Self::Terraform => "check a plan or the state: `terraform show -json PLAN | hagen check --files -`",
            Self::Resource => "no rule can read it from the plan: review it yourself",
            Self::Template => "fill it in first, and check the result",
            Self::Unreadable => "repair the file, or exclude it",
            Self::Untyped => "kubectl rejects it: add its `apiVersion` and `kind`, or remove a stray `---`",
            Self::Selector => "also check the files with the workloads of this namespace",
            Self::Unsupported => "`hagen check --help` lists the supported kinds; `exclude` hides the others",
            Self::Blueprint => "run `hagen check BLUEPRINT [OVERLAY]…`, without `--files`",
            Self::Excluded => "name the directory, or replace the list `excludeDirectories` in .hagen.yaml",
        }
    }

    /// The id of the error under `--require-coverage`; `None` if nothing shows that such a file is deployed.
    pub(crate) const fn error_id(self) -> Option<&'static str> {
        match self {
            Self::Kind | Self::Selector => Some("BP590"),
            Self::Chart | Self::Release => Some("BP591"),
            Self::Patch | Self::SyncPatch | Self::Base | Self::Build | Self::Source => Some("BP592"),
            Self::Terraform | Self::Resource => Some("BP593"),
            Self::Template | Self::Unreadable | Self::Untyped => Some("BP594"),
            Self::Unsupported | Self::Blueprint | Self::Excluded => None,
        }
    }

    /// One gap as a sentence: `object not checked: Kafka.kafka.strimzi.io`.
    pub(crate) fn title(self, subject: &str) -> String {
        format!(
            "{} not checked{}{subject}",
            self.noun(1),
            if subject.is_empty() { "" } else { ": " }
        )
    }
}

/// Something that was not judged.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct CoverageGap {
    pub reason: GapReason,
    pub span: Span,
    /// A kind, a name or a cause; empty if the file's name says it all.
    pub subject: String,
    /// The file that holds the patch, if it is not inline.
    pub patch_file: Option<u32>,
}

impl CoverageGap {
    pub(crate) fn new(reason: GapReason, span: Span, subject: impl Into<String>) -> Self {
        Self {
            reason,
            span,
            subject: subject.into(),
            patch_file: None,
        }
    }

    pub(crate) fn whole_file(reason: GapReason, file: u32, subject: impl Into<String>) -> Self {
        Self::new(reason, Span { file, start: 0, end: 0 }, subject)
    }

    /// The finding under `--require-coverage`.
    pub(crate) fn to_error(&self) -> Option<Diagnostic> {
        let error = Diagnostic::error(
            self.reason.error_id()?,
            Place::Span(self.span),
            self.reason.title(&self.subject),
        );
        let why =
            "coverage is required, and a problem here would go unnoticed; `exclude` or a baseline accepts the gap";
        Some(error.because(why).fix(self.reason.next_step()))
    }
}
