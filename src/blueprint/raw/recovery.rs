//! Settings of `hagen recover`: smoke tests, waiting times and the GitOps tool.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::own_steps::OwnStep;
use super::{Name, Url};
use crate::blueprint::units::Duration;

/// Settings of `hagen recover`.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("examples" = [{"witness": "2m"}]))]
#[non_exhaustive]
pub struct Recovery {
    /// How long a region must be unreachable before it counts as lost.
    #[serde(default = "two_minutes")]
    pub witness: Duration,
    /// How long the error budget is watched after each traffic shift.
    #[serde(default = "ten_minutes")]
    pub watch: Duration,
    /// The global Prometheus. It tells when the lost region last answered and how much it had written.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = ["https://prometheus.example.com"]))]
    pub prometheus: Option<Url>,
    /// Whether `hagen recover run --drill` may stop a region here. Set it in the environment that you use for drills.
    #[serde(default)]
    pub allow_drills: bool,
    /// Your own steps, for what hagen does not manage. Steps of the same phase run in the listed order.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("examples" = [[{"name": "names", "phase": "dns", "check": ["./dns", "is", "{to}"]}]]))]
    pub(crate) steps: Vec<OwnStep>,
}

fn two_minutes() -> Duration {
    Duration::from_secs(120)
}

fn ten_minutes() -> Duration {
    Duration::from_secs(600)
}

impl Default for Recovery {
    fn default() -> Self {
        Self {
            witness: two_minutes(),
            watch: ten_minutes(),
            prometheus: None,
            allow_drills: false,
            steps: Vec::new(),
        }
    }
}

/// A smoke test that must pass before traffic moves to a region.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("examples" = [{"run": ["./smoke-test", "{region}"]}]))]
#[non_exhaustive]
pub struct SmokeTest {
    /// The program and its arguments, without a shell. Exit status 0 means that the test passed.
    /// It runs in the directory of the blueprint. `{region}`, `{context}` and `{namespace}` stand for those of the tested region.
    #[schemars(length(min = 1), inner(regex(pattern = super::text::LINE)))]
    #[schemars(extend("examples" = [["./smoke-test", "{region}"]]))]
    pub run: Vec<String>,
    /// The time limit of the test.
    #[serde(default = "two_minutes")]
    pub timeout: Duration,
}

impl SmokeTest {
    /// The program and its arguments for one region.
    pub(crate) fn command_line(&self, region: &str, context: &str, namespace: &str) -> Vec<String> {
        let fill = |word: &String| {
            word.replace("{region}", region)
                .replace("{context}", context)
                .replace("{namespace}", namespace)
        };
        self.run.iter().map(fill).collect()
    }
}

/// The tool that applies the rendered output from a repository. A recovery suspends it first and resumes it last.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("examples" = [{"tool": "flux", "name": "shop", "path": "out"}]))]
#[non_exhaustive]
pub struct GitOps {
    /// Argo CD or Flux.
    pub tool: GitOpsTool,
    /// The name of a region's Application or Kustomization. `{region}` stands for the region.
    #[schemars(regex(pattern = r"^([a-z0-9]|[{]region[}])([-a-z0-9.]|[{]region[}])*$"))]
    #[schemars(extend("examples" = ["shop-{region}"]))]
    pub name: String,
    /// The namespace of that object. Default: `argocd` or `flux-system`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = ["argocd"]))]
    pub namespace: Option<Name>,
    /// The kubeconfig context of the cluster that contains that object. Default: the region's own.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(regex(pattern = super::text::FOREIGN_NAME))]
    #[schemars(extend("examples" = ["management"]))]
    pub kube_context: Option<String>,
    /// The directory of the rendered output, from the root of the repository.
    #[schemars(regex(pattern = GIT_PATH))]
    #[schemars(extend("examples" = ["out"]))]
    pub path: String,
    /// The branch of the remote `origin` that the tool applies.
    #[serde(default = "main_branch")]
    #[schemars(regex(pattern = GIT_PATH))]
    #[schemars(extend("examples" = ["main"]))]
    pub branch: String,
}

const GIT_PATH: &str = "^[A-Za-z0-9_][-A-Za-z0-9_.]*(/[A-Za-z0-9_][-A-Za-z0-9_.]*)*$";

fn main_branch() -> String {
    "main".to_owned()
}

/// A tool that applies from a repository.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
#[non_exhaustive]
pub enum GitOpsTool {
    /// Argo CD.
    ArgoCd,
    /// Flux.
    Flux,
}
