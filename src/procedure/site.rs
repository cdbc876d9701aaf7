//! A region's Kubernetes cluster, and the commands and checks that need nothing else.

use serde::{Deserialize, Serialize};

use super::call::{CommandCall, Expect, StepCheck};
use super::intent::RecoveryStage;
use super::step_id::StepId;
use crate::blueprint::names;

/// A region's role in a recovery.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum SiteRole {
    Lost,
    /// The existing region that is primary after the recovery. It holds the journal.
    Primary,
    /// Any other existing region that is not lost. In a planned move, that includes the old primary region.
    #[serde(rename = "living")]
    Secondary,
    /// The region that the recovery builds.
    New,
}

/// A region's cluster.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct RecoverySite {
    pub region: String,
    #[serde(rename = "part")]
    pub role: SiteRole,
    pub on_kubernetes: bool,
    pub context: String,
    pub namespace: String,
    pub system: String,
    /// Empty if the nodes have no zone labels.
    pub zones: Vec<String>,
    pub cluster_id: Option<String>,
}

const READY: &str = r#"Ready={.status.conditions[?(@.type=="Ready")].status}"#;
/// The zone of a node, in a JSONPath template.
const ZONE: &str = r"{.metadata.labels.topology\.kubernetes\.io/zone}";

/// The flag that prints one line for each item.
pub(crate) fn jsonpath_per_item(template: &str) -> String {
    format!("--output=jsonpath={{range .items[*]}}{template}{{\"\\n\"}}{{end}}")
}

impl RecoverySite {
    /// The site's name in steps. Distinguishes a new region from a lost one of the same name.
    pub(crate) fn key(&self) -> String {
        if self.role == SiteRole::New {
            format!("the new {}", self.region)
        } else {
            self.region.clone()
        }
    }

    /// The id of a step that each living region has.
    pub(super) fn step_id(&self, id: impl Into<StepId>) -> StepId {
        if self.role == SiteRole::Primary {
            id.into()
        } else {
            id.into().qualified(&self.region)
        }
    }

    pub(crate) fn kubectl(&self, words: &[&str]) -> CommandCall {
        CommandCall::new(&["kubectl", "--context", &self.context, "--namespace", &self.namespace]).with_args(words)
    }

    /// The flag that selects objects of this system.
    pub(super) fn selector(&self, more: &str) -> String {
        format!("--selector={}={},{more}", names::PART_OF, self.system)
    }

    /// Lists each node with its zone.
    pub(crate) fn list_nodes(&self) -> CommandCall {
        self.kubectl(&[
            "get",
            "nodes",
            &jsonpath_per_item(&format!("{{.metadata.name}} {ZONE}")),
        ])
    }

    pub(super) fn has_nodes(&self) -> StepCheck {
        if self.zones.is_empty() {
            let ready = jsonpath_per_item(READY);
            let wanted = Expect::Lists(vec!["Ready=True".to_owned()]);
            return self
                .kubectl(&["get", "nodes", &ready])
                .into_check(wanted, "a node is Ready")
                .check_once();
        }
        let ready = jsonpath_per_item(&format!("{ZONE} {READY}"));
        let wanted = self.zones.iter().map(|zone| format!("{zone} Ready=True")).collect();
        self.kubectl(&["get", "nodes", &ready])
            .into_check(Expect::Lists(wanted), "every zone has a Ready node")
            .check_once()
    }

    /// Prints the epoch of the namespace.
    pub(crate) fn epoch_query(&self) -> CommandCall {
        let output = r"--output=jsonpath={.metadata.annotations.hagen\.dev/epoch}";
        self.kubectl(&["get", "namespace", &self.namespace, "--ignore-not-found", output])
    }

    /// The directory of its objects in a stage.
    pub(super) fn objects_directory(&self, stage: RecoveryStage) -> String {
        format!("{}/{}/kubernetes", stage.name(), self.region)
    }

    /// The Deployments of these components have rolled out.
    pub(super) fn check_available(&self, components: &str, what: &str) -> StepCheck {
        self.rolled_out(&self.selector(&format!("{} in ({components})", names::COMPONENT)), what)
    }

    /// The Deployments that a flag selects have rolled out.
    pub(super) fn rolled_out(&self, selector: &str, what: &str) -> StepCheck {
        self.kubectl(&["get", "deployments,horizontalpodautoscalers", selector, "--output=json"])
            .into_check(
                Expect::Available,
                format!("{what} rolled out, with at least the minimum of pods available"),
            )
            .check_once()
            .overrulable()
    }

    /// Lists the pending pods and the latest warnings.
    pub(super) fn diagnostic_commands(&self) -> Vec<CommandCall> {
        let pending =
            jsonpath_per_item("{.metadata.name} is pending. {.status.conditions[?(@.type==\"PodScheduled\")].message}");
        let events = jsonpath_per_item("{.involvedObject.name}: {.message}");
        vec![
            self.kubectl(&["get", "pods", "--field-selector=status.phase=Pending", &pending]),
            self.kubectl(&[
                "get",
                "events",
                "--field-selector=type=Warning",
                "--sort-by=.metadata.creationTimestamp",
                &events,
            ]),
        ]
    }
}
