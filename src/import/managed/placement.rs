//! Converts how the pods of a Deployment are spread, replaced and stopped.

use serde_json::{Value, json};

use super::conversion::{Conversion, Misfit};
use crate::blueprint::names;
use crate::blueprint::raw::Shutdown;
use crate::blueprint::raw::block::KeptPart;
use crate::import::container::duration_text;
use crate::import::objects::{NamespaceObjects, array_or_empty, str_or_empty};
use crate::import::places::assumes_zones;
use crate::import::strip_defaults::{insert_nonempty, take_map};
use crate::kubernetes::node_selection::NODE_LOSS_TAINTS;
use crate::kubernetes::selector::selects_labels;

impl Conversion<'_> {
    pub(super) fn convert_placement(&mut self, objects: &NamespaceObjects<'_>) -> Result<(), Misfit> {
        for constraint in array_or_empty(&self.pod.shift_remove("topologySpreadConstraints").unwrap_or_default()) {
            let key = str_or_empty(&constraint["topologyKey"]);
            if ![names::ZONE, names::HOSTNAME].contains(&key) {
                return Err(Misfit(format!(
                    "`spread` supports only zones and nodes, but its topology spread constraint uses {key}"
                )));
            }
            if constraint["maxSkew"] != 1
                || constraint["minDomains"].is_number()
                || !selects_labels(&constraint["labelSelector"], &self.workload.labels)
            {
                self.note(&format!(
                    "`spread` replaces its topology spread constraint for {key}, with a skew of 1 among its own pods."
                ));
            }
        }
        // The scheduler follows no soft spread on a node that lacks the label of one of them.
        let lacks_zones = assumes_zones(objects) && objects.of_kind("Node").next().is_some();
        // A hard spread could leave pods without a node.
        let modes = self
            .fields
            .get_mut("spread")
            .and_then(Value::as_object_mut)
            .into_iter()
            .flatten();
        for (_, mode) in modes.filter(|(domain, mode)| **mode == "none" && !(lacks_zones && *domain == "zone")) {
            *mode = json!("soft");
        }
        self.convert_tolerations();
        Ok(())
    }

    pub(super) fn convert_rollout(&mut self) {
        self.keep_if(self.fields.contains_key("autoscale"), KeptPart::Scaling);
        self.spec.entry("revisionHistoryLimit").or_insert(json!(10));
        let strategy = Value::from(take_map(&mut self.spec, "strategy"));
        let is_share = |key: &&str| !strategy["rollingUpdate"][*key].is_number();
        if strategy["type"] == "Recreate" {
            self.spec.insert("strategy".to_owned(), json!({"type": "Recreate"}));
            self.fields.shift_remove("rollout");
        } else if self.fields.contains_key("autoscale") && ["maxSurge", "maxUnavailable"].iter().any(is_share) {
            self.note(
                "The percentages in `rollout` are calculated from `replicas.min`. Raise `maxSurge` if many more pods \
                 run.",
            );
        }
    }

    /// `toleration` takes the place of the two tolerations that it renders. Validation refuses any other of their kind.
    fn convert_tolerations(&mut self) {
        let written = self.pod.shift_remove("tolerations").unwrap_or_default();
        let mut others = array_or_empty(&written).to_vec();
        let is_timed = |it: &&Value| NODE_LOSS_TAINTS.contains(&str_or_empty(&it["key"])) && it["operator"] == "Exists";
        let seconds = array_or_empty(&written)
            .iter()
            .filter(is_timed)
            .find_map(|it| it.get("tolerationSeconds"));
        others.retain(|it| !is_timed(&it) || Some(&it["tolerationSeconds"]) != seconds);
        self.fields.shift_remove("toleration");
        insert_nonempty(&mut self.fields, "toleration", seconds.and_then(duration_text));
        insert_nonempty(&mut self.pod, "tolerations", others);
    }

    /// The drain comes on top of the time that the container had for its own shutdown.
    pub(super) fn convert_shutdown(&mut self) {
        let grace = self.workload.pod["terminationGracePeriodSeconds"]
            .as_u64()
            .unwrap_or(30);
        let mut shutdown = json!({"grace": duration_text(&grace.into())});
        if self.fields.contains_key("port") {
            let mut hooks = take_map(&mut self.container, "lifecycle");
            // A drain must end before the grace period does. A longer sleep stays the container's own hook.
            let sleep = |hook: &Value| hook["sleep"]["seconds"].as_u64().filter(|wait| *wait < grace);
            match hooks.get("preStop").map(sleep) {
                Some(Some(wait)) => {
                    hooks.shift_remove("preStop");
                    shutdown["drain"] = duration_text(&wait.into()).into();
                }
                Some(None) => shutdown["drain"] = json!("0s"),
                None => {
                    let total = grace.saturating_add(Shutdown::default().drain.secs());
                    shutdown["grace"] = duration_text(&total.into()).into();
                }
            }
            insert_nonempty(&mut self.container, "lifecycle", hooks);
        }
        self.pod.shift_remove("terminationGracePeriodSeconds");
        self.fields.insert("shutdown".to_owned(), shutdown);
    }
}
