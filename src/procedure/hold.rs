//! The commands that keep Flux or Argo CD from applying to a region.

use serde_json::json;

use super::call::{CommandCall, Expect, StepCheck};
use super::site::{RecoverySite, jsonpath_per_item};
use crate::blueprint::raw::{GitOps, GitOpsTool};

/// Unlike a change of the sync policy, this annotation can be undone without knowing what was there.
const SKIP_RECONCILE: &str = "argocd.argoproj.io/skip-reconcile";

/// The Application or Kustomization of a region.
pub(super) struct GitOpsHold {
    tool: GitOpsTool,
    /// The cluster and the namespace of that object.
    pub hub: RecoverySite,
    object: String,
}

impl GitOpsHold {
    pub(super) fn new(gitops: &GitOps, site: &RecoverySite) -> Self {
        let (kind, namespace) = match gitops.tool {
            GitOpsTool::ArgoCd => ("applications.argoproj.io", "argocd"),
            GitOpsTool::Flux => ("kustomizations.kustomize.toolkit.fluxcd.io", "flux-system"),
        };
        let context = gitops.kube_context.as_ref().unwrap_or(&site.context).clone();
        let namespace = gitops
            .namespace
            .as_ref()
            .map_or(namespace, |name| name.as_str())
            .to_owned();
        let object = format!("{kind}/{}", gitops.name.replace("{region}", &site.region));
        Self {
            tool: gitops.tool,
            hub: RecoverySite {
                context,
                namespace,
                ..site.clone()
            },
            object,
        }
    }

    fn kubectl(&self, verb: &str, flags: &[&str]) -> CommandCall {
        self.hub
            .kubectl(&[verb, &self.object])
            .with_args(flags)
            .with_timeout(10)
    }

    /// Suspends or resumes the tool.
    pub(super) fn command(&self, suspended: bool) -> CommandCall {
        let patch = match self.tool {
            GitOpsTool::ArgoCd => json!({"metadata": {"annotations": {SKIP_RECONCILE: suspended.then_some("true")}}}),
            // The annotation makes a parent Kustomization skip this one, even if git says `suspend: false`.
            GitOpsTool::Flux => json!({
                "metadata": {"annotations": {"kustomize.toolkit.fluxcd.io/reconcile": suspended.then_some("disabled")}},
                "spec": {"suspend": suspended}
            }),
        };
        // Flux removes what kubectl's own field managers have set.
        self.kubectl(
            "patch",
            &[
                "--field-manager=hagen-recover",
                "--type=merge",
                &format!("--patch={patch}"),
            ],
        )
    }

    /// Prints `true` if the tool is suspended.
    fn query(&self) -> CommandCall {
        let field = match self.tool {
            GitOpsTool::ArgoCd => format!("metadata.annotations.{}", SKIP_RECONCILE.replace('.', r"\.")),
            GitOpsTool::Flux => "spec.suspend".to_owned(),
        };
        self.kubectl("get", &[&format!("--output=jsonpath={{.{field}}}")])
    }

    pub(super) fn check_held(&self) -> StepCheck {
        let description = "the GitOps tool is suspended, and the command prints true";
        self.query()
            .into_check(Expect::Prints("true".into()), description)
            .check_once()
            .overrulable()
    }

    pub(super) fn check_resumed(&self) -> StepCheck {
        self.query()
            .into_check(Expect::PrintsNot("true".into()), "the GitOps tool is not suspended")
            .check_once()
    }

    /// An ApplicationSet removes every annotation of its Applications that it is not told to keep.
    pub(super) fn check_preserved(&self) -> Option<StepCheck> {
        let owner = r#"--output=jsonpath={.metadata.ownerReferences[?(@.kind=="ApplicationSet")].name}"#;
        let kept = jsonpath_per_item("{.metadata.name} {.spec.preservedFields.annotations[*]}");
        let sets = self
            .hub
            .kubectl(&["get", "applicationsets.argoproj.io", &kept])
            .with_timeout(10);
        let description = format!(
            "no ApplicationSet would undo the pause of deployments to {}",
            self.hub.region
        );
        let check = sets.into_check(Expect::Preserves(SKIP_RECONCILE.to_owned()), description);
        match self.tool {
            GitOpsTool::ArgoCd => Some(check.compared_with(self.kubectl("get", &[owner]))),
            GitOpsTool::Flux => None,
        }
    }
}
