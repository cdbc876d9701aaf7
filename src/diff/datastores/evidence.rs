//! Gives a comparison what was read from the pods of one datastore, and records what could not be read.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::rendered::{object_name, pod_names};
use crate::state::datastores::{PodSurvey, ReadFailure, find_pod};

pub(super) struct PodEvidence<'a> {
    pub survey: &'a PodSurvey,
    /// kubectl with the flags that select the datastore's namespace.
    pub kubectl: String,
    /// The pods whose servers could not be read, by reason.
    pub unread: BTreeMap<ReadFailure, BTreeSet<String>>,
}

impl<'a> PodEvidence<'a> {
    pub(super) fn pod(&self, name: &str) -> Option<&'a Value> {
        find_pod(self.survey.pods.as_ref().ok()?, name)
    }

    pub(super) fn deployed_set(&self, rendered: &Value) -> Option<&'a Value> {
        self.survey.stateful_sets.as_ref().ok()?.get(object_name(rendered))
    }

    /// The rendered pods that should exist by now. Those that only the next apply creates are a difference of their
    /// StatefulSet.
    pub(super) fn expected_pods(&self, rendered: &Value) -> Vec<String> {
        let mut names = pod_names(rendered);
        if self.survey.stateful_sets.is_ok() && rendered["kind"] == "StatefulSet" {
            let applied = self.deployed_set(rendered).map(pod_names).unwrap_or_default();
            names.retain(|name| applied.contains(name) || self.pod(name).is_some());
        }
        names
    }

    /// Parses the output of a container's command.
    pub(super) fn read<T>(
        &mut self,
        pod: &str,
        container: &'static str,
        parse: impl Fn(&str) -> Option<T>,
    ) -> Option<T> {
        let failure = match self.survey.outputs.get(&(pod.to_owned(), container)) {
            Some(Ok(output)) => match parse(output) {
                Some(parsed) => return Some(parsed),
                None => ReadFailure::Failed(format!("hagen cannot parse the answer of the container {container}")),
            },
            Some(Err(failure)) => failure.clone(),
            None => ReadFailure::Failed("hagen cannot find its configuration in the rendered output".to_owned()),
        };
        self.unread.entry(failure).or_default().insert(pod.to_owned());
        None
    }
}
