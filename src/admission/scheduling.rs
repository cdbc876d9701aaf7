//! Checks the tolerations and the node selection of a block.

use super::review::BlockReview;
use crate::blueprint::storage::is_cloud_region;
use crate::diagnostics::Diagnostic;
use crate::kubernetes::node_selection::{NodeCondition, NodeLabel, NodeSelection, tolerates_node_loss};
use crate::kubernetes::tree::str_or_empty;
use crate::path;

impl BlockReview<'_> {
    pub(super) fn check_scheduling(&mut self) {
        for (index, toleration) in self.merge.fields.pod.list("tolerations").iter().enumerate() {
            let at = path!["pod", "tolerations"].index(index);
            if tolerates_node_loss(toleration) {
                let fix = "name the `key` of your own taint; the service's `toleration` sets how long pods stay \
                           bound to a lost node";
                self.refuse(&at, "this toleration also matches a lost node", fix);
            } else if toleration["operator"] == "Exists" && !str_or_empty(&toleration["value"]).is_empty() {
                self.reject(
                    &at.key("value"),
                    "`operator: Exists` takes no value",
                    "remove one of them",
                );
            } else if toleration["tolerationSeconds"].is_number() && toleration["effect"] != "NoExecute" {
                self.reject(
                    &at.key("tolerationSeconds"),
                    "`tolerationSeconds` requires the effect `NoExecute`",
                    "remove it",
                );
            }
        }
        self.check_selected_zones();
        self.check_counted_zones();
    }

    fn check_selected_zones(&mut self) {
        let region = self.merge.region;
        let selection = NodeSelection::from_pod(self.merge.fields.pod.0);
        let cloud_name = Some(region.aws_region()).filter(|name| is_cloud_region(name));
        let has_labels = self.merge.blueprint.has_zone_labels(region);
        let admits = |condition: &NodeCondition<'_>, zone: &str| match condition.label() {
            NodeLabel::Zone => condition.accepts(has_labels.then_some(zone)),
            NodeLabel::Region => cloud_name.is_none() || condition.accepts(cloud_name),
            NodeLabel::Host | NodeLabel::Machine | NodeLabel::Other => true,
        };
        let zones = &region.spec.zones;
        if zones
            .iter()
            .any(|zone| selection.allows(|condition| admits(condition, zone)))
        {
            return;
        }
        if let Some(condition) = selection
            .conditions()
            .find(|it| zones.iter().any(|zone| !admits(it, zone)))
        {
            let title = format!(
                "this selects no node in {}, whose zones are {}",
                region.name,
                zones.join(", ")
            );
            let fix = "select a node pool by a label of its own, or move this to `regions.NAME.pod` in the \
                       `kubernetes` block";
            self.refuse(&path!["pod", condition.field], &title, fix);
        }
    }

    fn check_counted_zones(&mut self) {
        let spec = &self.merge.blueprint.spec;
        let regions = spec
            .regions
            .values()
            .chain(spec.lost_regions.values())
            .chain(spec.reserve_regions.values());
        let known: Vec<&str> = regions.flat_map(|region| &region.zones).map(String::as_str).collect();
        let counts = self.merge.fields.eligible_nodes;
        for zone in counts.keys().filter(|zone| !known.contains(&zone.as_str())) {
            let title = format!(
                "no region has the zone `{}`, so these nodes do not count",
                zone.escape_debug()
            );
            let problem = Diagnostic::warning("BP644", self.place(&path!["eligibleNodes", zone]), title);
            self.problems
                .push(problem.fix(format!("use one of: {}", known.join(", "))));
        }
        let region = self.merge.region;
        if region.is_primary() && region.spec.zones.iter().filter_map(|zone| counts.get(zone)).max() == Some(&0) {
            let title = format!("no node of {} is eligible for these pods", region.name);
            self.reject(
                &path!["eligibleNodes"],
                &title,
                "set the node count for each zone that has eligible nodes",
            );
        }
    }
}
