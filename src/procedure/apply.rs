//! The commands that bring a stage into a region. A region that runs gets only what the stage changes.

use super::call::{CommandCall, Expect, StepCheck};
use super::intent::RecoveryStage;
use super::site::{RecoverySite, SiteRole};
use crate::blueprint::raw::{GitOps, GitOpsTool};

/// The directory of a plan that holds the manifests from before the recovery.
pub(crate) const FORMER: &str = "former";
const COMMAND: [&str; 3] = ["hagen", "recover", "apply"];

/// Whether a path of a rendered tree lies in a region's Kustomization.
pub(crate) fn is_manifest(path: &str) -> bool {
    path.split('/').nth(1) == Some("kubernetes")
}

/// Whether a command applies a difference. Such a command prints one warning a line.
#[cfg(feature = "live")]
pub(crate) fn is_difference(call: &CommandCall) -> bool {
    !call.beside_blueprint && call.words.iter().take(COMMAND.len()).eq(COMMAND)
}

/// The dry run of such a command.
#[cfg(feature = "live")]
pub(crate) fn dry_run_of(call: &CommandCall) -> Option<CommandCall> {
    is_difference(call).then(|| call.clone().with_args(&["--dry-run"]))
}

/// Whoever applies the tree on other days owns the fields, so that it can remove them later.
pub(crate) fn field_manager(gitops: Option<&GitOps>) -> &'static str {
    match gitops.map(|gitops| gitops.tool) {
        Some(GitOpsTool::Flux) => "kustomize-controller",
        Some(GitOpsTool::ArgoCd) => "argocd-controller",
        None => "hagen",
    }
}

/// The objects of a stage in one region, or those with some labels.
#[derive(Clone, Copy)]
pub(super) struct StageObjects<'a> {
    pub site: &'a RecoverySite,
    pub stage: RecoveryStage,
    pub labels: Option<&'a str>,
    /// A Job whose variables change gets a new name, so applying it would run it again.
    pub skips_jobs: bool,
    pub gitops: Option<&'a GitOps>,
}

impl StageObjects<'_> {
    fn common_flags(self) -> Vec<String> {
        let manager = field_manager(self.gitops);
        let selector = self.labels.map(|labels| format!("--selector={labels}"));
        [format!("--field-manager={manager}")]
            .into_iter()
            .chain(selector)
            .collect()
    }

    /// The objects that the region runs before the stage.
    fn former_directory(self) -> Option<String> {
        (self.site.role != SiteRole::New).then(|| match self.stage {
            RecoveryStage::Alone | RecoveryStage::Moved | RecoveryStage::Settled => {
                format!("{FORMER}/{}/kubernetes", self.site.region)
            }
            RecoveryStage::Joining | RecoveryStage::Share(_) | RecoveryStage::Serving => {
                self.site.objects_directory(RecoveryStage::Alone)
            }
        })
    }

    fn difference_command(self, from: Option<String>, to: &str) -> CommandCall {
        CommandCall::new(&COMMAND)
            .with_args(&[
                format!("--context={}", self.site.context),
                format!("--namespace={}", self.site.namespace),
            ])
            .with_args(&self.common_flags())
            .with_args(from.map(|from| format!("--from={from}")).as_slice())
            .with_args(&[format!("--to={to}")])
            .with_args(self.skips_jobs.then_some("--skip-kind=Job").as_slice())
            .with_timeout(600)
    }

    pub(super) fn change_command(self, flags: &[&str]) -> CommandCall {
        self.difference_command(self.former_directory(), &self.site.objects_directory(self.stage))
            .with_args(flags)
    }

    /// Creates the objects that the cluster lacks, as the tree `top` of the plan has them.
    pub(super) fn creation_command(self, top: &str) -> CommandCall {
        self.difference_command(None, &format!("{top}/{}/kubernetes", self.site.region))
            .with_args(&["--missing"])
    }

    /// The change from another stage.
    pub(super) fn change_since(self, before: RecoveryStage) -> CommandCall {
        self.difference_command(
            Some(self.site.objects_directory(before)),
            &self.site.objects_directory(self.stage),
        )
    }

    /// Takes back a change that was made with `--keep-epoch`.
    pub(super) fn undo_command(self) -> Option<CommandCall> {
        let back = self.difference_command(Some(self.site.objects_directory(self.stage)), &self.former_directory()?);
        Some(back.with_args(&["--keep-epoch"]))
    }

    /// `kubectl apply` or `kubectl diff`. Conflicts are forced, because steps and people take fields over during an
    /// incident.
    fn server_side(self, verb: &str) -> CommandCall {
        let directory = format!("--kustomize={}", self.site.objects_directory(self.stage));
        let call = self
            .site
            .kubectl(&[verb, "--server-side", "--force-conflicts", &directory]);
        call.with_args(&self.common_flags()).with_timeout(600)
    }

    pub(super) fn apply_command(self) -> CommandCall {
        if self.site.role == SiteRole::New {
            self.server_side("apply")
        } else {
            self.change_command(&[])
        }
    }

    pub(super) fn check_applied(self) -> StepCheck {
        let name = self.stage.name();
        // A GitOps tool adds its labels and the team's patches, so its objects never equal the stage.
        if self.site.role == SiteRole::New && self.gitops.is_none() {
            return self
                .server_side("diff")
                .into_check(Expect::Applied, format!("the objects equal the stage {name}"));
        }
        let description =
            format!("the cluster has all changes of the stage \"{name}\", and the command prints nothing");
        self.change_command(&["--check"])
            .into_check(Expect::Applied, description)
    }
}
