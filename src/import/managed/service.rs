//! Converts the Service of a workload. Its ports stay as they are, so the old pods serve during the first rollout.

use serde_json::{Value, json};

use super::conversion::{Conversion, Misfit};
use crate::blueprint::pod_fields::CONTAINER_LISTS;
use crate::blueprint::raw::block::KeptPart;
use crate::import::draft::Draft;
use crate::import::objects::{NamespaceObjects, array_or_empty, str_or_empty};
use crate::import::strip_defaults::{insert_nonempty, remove_nulls, take_map};
use crate::kubernetes::selector::selects_labels;

impl Conversion<'_> {
    pub(super) fn convert_service(&mut self, objects: &NamespaceObjects<'_>, draft: &Draft<'_>) -> Result<(), Misfit> {
        if !self.rest.contains_key("service") {
            return Ok(());
        }
        let name = self
            .rest
            .get("serviceName")
            .map_or(self.workload.name.as_str(), str_or_empty)
            .to_owned();
        let mut spec = take_map(&mut self.rest, "service");
        if let Some(selector) = spec.get("selector") {
            self.keep.insert(KeptPart::Names);
            let of_service = json!({"matchLabels": selector});
            let of_workload = json!({"matchLabels": self.fields.get("selector")});
            let mut all_labels = draft.services.values().map(|workload| &workload.labels);
            if all_labels.any(|labels| selects_labels(&of_service, labels) != selects_labels(&of_workload, labels)) {
                return Err(Misfit(format!(
                    "the Service {name} selects other pods than its own selector does"
                )));
            }
        }
        let mut ports = array_or_empty(&objects.find("Service", &name)["spec"]["ports"]).to_vec();
        let mut first = None;
        for port in ports.iter_mut().filter(|port| port.is_object()) {
            remove_nulls(port);
            let target = self.declare_target(port);
            let target =
                target.ok_or_else(|| Misfit(format!("no container has a port that the Service {name} names")))?;
            if port.get("protocol").is_none_or(|protocol| protocol == "TCP") {
                first.get_or_insert((port["port"].clone(), target));
            }
        }
        let (outer, target) = first.ok_or_else(|| Misfit(format!("the Service {name} has no TCP port")))?;
        insert_nonempty(&mut self.fields, "servicePort", (outer != target).then_some(outer));
        insert_nonempty(&mut self.fields, "port", target);
        insert_nonempty(&mut self.fields, "metrics", json!({"enabled": false}));
        insert_nonempty(&mut spec, "ports", ports);
        insert_nonempty(&mut self.rest, "service", spec);
        Ok(())
    }

    /// Returns the number that a port of the Service leads to, and lists it in the container if no container does.
    fn declare_target(&mut self, port: &Value) -> Option<u64> {
        let target = port.get("targetPort").unwrap_or(&port["port"]);
        let containers = CONTAINER_LISTS
            .into_iter()
            .filter_map(|list| self.pod.get(list))
            .flat_map(array_or_empty);
        let lists = self
            .container
            .get("ports")
            .into_iter()
            .chain(containers.map(|container| &container["ports"]));
        let declared = lists
            .flat_map(array_or_empty)
            .find(|it| it["name"] == *target || it["containerPort"] == *target);
        if let Some(declared) = declared {
            return declared["containerPort"].as_u64();
        }
        let mut added = json!({"containerPort": target.as_u64()?, "protocol": port["protocol"]});
        remove_nulls(&mut added);
        self.container
            .entry("ports")
            .or_insert_with(|| json!([]))
            .as_array_mut()?
            .push(added);
        target.as_u64()
    }
}
