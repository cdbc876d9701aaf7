//! The parts of the input that a check did not judge, each with the step that gets it judged.

use super::{Diagnostic, Place};
use crate::location::Span;

/// The reason why something was not judged. Reports use this order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum GapReason {
    /// No rule knows what this kind of Kubernetes object does.
    Kind,
    /// Some rules read this kind, such as an operator of the catalog, but too few of its fields to cover it.
    PartlyKnownKind,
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
    /// The `path` of a Flux or Argo CD object that this repository lacks.
    Source,
    /// A build of an entry that was refused or failed.
    Failure,
    /// A build that did not start, because the run had reached a limit.
    Limit,
    /// A further cluster to which an entry deploys.
    Cluster,
    /// A deployer whose source is another repository, or unknown.
    Repository,
    /// A remote chart that is not in the directory of `--charts`.
    MissingChart,
    /// Objects that a plugin or an unsupported generator makes.
    Generator,
    /// A remote resource that was left out of a build.
    Remote,
    /// A second definition of an object, which differs from the first.
    Duplicate,
    /// A variable or a set of values without which the objects were built.
    Value,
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
            Self::Kind | Self::PartlyKnownKind => "kind",
            Self::Chart => "chart",
            Self::Release => "release",
            Self::Patch => "patch",
            Self::SyncPatch => "sync-patch",
            Self::Base => "base",
            Self::Build => "build",
            Self::Source => "source",
            Self::Failure => "failure",
            Self::Limit => "limit",
            Self::Cluster => "cluster",
            Self::Repository => "repository",
            Self::MissingChart => "missing-chart",
            Self::Generator => "generator",
            Self::Remote => "remote",
            Self::Duplicate => "duplicate",
            Self::Value => "value",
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
            Self::Kind | Self::PartlyKnownKind => ("object", "objects"),
            Self::Chart => ("Helm chart", "Helm charts"),
            Self::Release => ("Helm release", "Helm releases"),
            Self::Patch => ("Kustomize patch", "Kustomize patches"),
            Self::SyncPatch => ("Flux or Argo CD patch", "Flux or Argo CD patches"),
            Self::Base => ("Kustomize resource", "Kustomize resources"),
            Self::Build => ("build that failed before", "builds that failed before"),
            Self::Source => ("missing path", "missing paths"),
            Self::Failure => ("failed build", "failed builds"),
            Self::Limit => ("build past a limit", "builds past a limit"),
            Self::Cluster => ("other cluster", "other clusters"),
            Self::Repository => ("source outside the repository", "sources outside the repository"),
            Self::MissingChart => ("remote chart", "remote charts"),
            Self::Generator => ("plugin or generator", "plugins or generators"),
            Self::Remote => ("remote resource", "remote resources"),
            Self::Duplicate => ("second definition", "second definitions"),
            Self::Value => ("unknown value", "unknown values"),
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
            Self::PartlyKnownKind => {
                "the rules check only some fields of this kind: review the rest, or write a rule (`--policy`)"
            }
            Self::Chart => "add `--build`, or run `helm template CHART | hagen check --files -`",
            Self::Release => {
                "if Flux or Argo CD deploys it, add `--build --entry CLUSTER_DIR --charts DIR`; otherwise run \
                 `helm template CHART -f VALUES | hagen check --files -`"
            }
            Self::Patch => "add `--build`, or run `kustomize build DIRECTORY | hagen check --files -`",
            Self::SyncPatch => {
                "name the directory from which its cluster syncs with `--build --entry DIR`, or pipe \
                 `flux build kustomization` or `argocd app manifests` into `hagen check --files -`"
            }
            Self::Base => "check a path that contains it, or run `kustomize build DIRECTORY | hagen check --files -`",
            Self::Build => "build it yourself, and pipe the result into `hagen check --files -`",
            Self::Source => "correct the `path`, or run hagen in the repository that has it",
            Self::Failure => "correct the files, or build them yourself and name the output",
            Self::Limit => "name a part of the cluster as the entry",
            Self::Cluster => "select it with `--cluster`",
            Self::Repository => "run hagen in that repository too",
            Self::MissingChart => "run `hagen charts ENTRY --charts DIR --pull`, and add `--charts DIR`",
            Self::Generator => "render these objects yourself, and run hagen on the output",
            Self::Remote => "commit a copy and name its path",
            Self::Duplicate => "remove one definition, because the two overwrite each other in the cluster",
            Self::Value => "unless the value is secret, set it in the repository",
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
            Self::Kind | Self::PartlyKnownKind | Self::Selector => Some("BP590"),
            Self::Chart | Self::Release | Self::MissingChart => Some("BP591"),
            Self::Patch
            | Self::SyncPatch
            | Self::Base
            | Self::Build
            | Self::Source
            | Self::Failure
            | Self::Limit
            | Self::Cluster
            | Self::Repository
            | Self::Generator
            | Self::Remote
            | Self::Duplicate
            | Self::Value => Some("BP592"),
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
    /// A next step that is more precise than that of the reason.
    pub own_step: Option<String>,
}

impl CoverageGap {
    pub(crate) fn new(reason: GapReason, span: Span, subject: impl Into<String>) -> Self {
        Self {
            reason,
            span,
            subject: subject.into(),
            patch_file: None,
            own_step: None,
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
        let next_step = self.own_step.as_deref().unwrap_or(self.reason.next_step());
        Some(error.because(why).fix(next_step))
    }
}
