//! Writes the name, the objectives, the region and the platform of the blueprint.

use std::collections::BTreeSet;

use serde_json::{Value, json};

use super::kinds::is_workload;
use super::strip_defaults::{JsonFields, insert_nonempty};
use super::{NamespaceObjects, is_name, places, str_or_empty, writing};
use crate::blueprint::names;
use crate::blueprint::units::Duration;
use crate::kubernetes::tree::ObjectTree;

/// What the user states with flags, because no source shows it.
#[derive(Clone, Copy, Default)]
pub(crate) struct StatedFacts {
    pub rto: Option<Duration>,
    pub rpo: Option<Duration>,
    pub is_single_site: bool,
}

pub(super) const ADOPTED_HEADER: [&str; 2] = [
    "Each service is adopted: hagen renders it with the settings that it already has.",
    "Change one field at a time, and review each change with `hagen diff`.",
];

/// The one system that the workloads say they are part of. hagen finds its objects by that label, so the name should
/// agree.
fn system_name<'a>(objects: &NamespaceObjects<'a>) -> Option<&'a str> {
    let workloads = objects
        .all
        .values()
        .filter(|item| is_workload(item) && item["kind"] != "Pod");
    let all: BTreeSet<&str> = workloads
        .map(|item| str_or_empty(&item["metadata"]["labels"][names::PART_OF]))
        .collect();
    all.first().copied().filter(|name| all.len() == 1 && is_name(name))
}

fn push_objectives(out: &mut writing::CommentedYaml, stated: StatedFacts) {
    let mut objectives = JsonFields::new();
    insert_nonempty(&mut objectives, "rto", stated.rto.map(|time| time.to_string()));
    insert_nonempty(&mut objectives, "rpo", stated.rpo.map(|time| time.to_string()));

    if objectives.is_empty() {
        out.push_comment(
            0,
            "The sources contain no objectives. Set yours, because `hagen check` and `hagen assess` need them:",
        );
        out.push_comment(0, "objectives: {availability: 99.9%, rto: 1h, rpo: 5m}");
    } else {
        out.push_entry(0, "objectives", &objectives.into());
    }
}

fn push_zone_comments(
    out: &mut writing::CommentedYaml,
    objects: &NamespaceObjects<'_>,
    regions: &Value,
    stated: StatedFacts,
) {
    if stated.is_single_site {
        out.push_comment(
            0,
            "With `singleSite`, the RTO and the RPO do not cover the loss of the zone.",
        );
        return;
    }
    let Some((_, primary)) = regions.entries().find(|(_, region)| region["role"] == "primary") else {
        return;
    };

    if places::lacks_zone_labels(objects) {
        out.push_comment(
            0,
            "ASSUMED: the nodes are in one zone, because the sources show no zone label on them.",
        );
        if primary["zoneLabels"].is_null() {
            out.push_comment(
                0,
                "Set `zoneLabels: false` before you add a service or a datastore, or its pods stay Pending.",
            );
        }
    } else if places::assumes_zones(objects) {
        out.push_comment(
            0,
            "ASSUMED: the zones, because the sources have no nodes with zones. Set yours, or import `kubectl get \
             nodes -o yaml` too.",
        );
    }
    if primary["zones"].items().len() == 1 {
        out.push_comment(
            0,
            "If the system runs at one site and you accept its loss, add `singleSite: true` to the region.",
        );
    }
}

pub(super) fn render_header(
    objects: &NamespaceObjects<'_>,
    regions: &Value,
    is_assumed: bool,
    conflicts: &[String],
    introduction: &[&str],
    stated: StatedFacts,
) -> String {
    let namespace = &*super::naming::unique_name(objects.namespace, |_| false);
    let version = objects.of_kind("Node").find_map(|(_, node)| {
        let minor: u32 = str_or_empty(&node["status"]["nodeInfo"]["kubeletVersion"])
            .strip_prefix("v1.")?
            .split('.')
            .next()?
            .parse()
            .ok()?;
        (28..100).contains(&minor).then(|| format!("1.{minor}"))
    });
    let mut out = writing::CommentedYaml::default();
    out.push_comment(
        0,
        "Written by `hagen import`. Check each ASSUMED comment: it marks something that the imported sources do not \
         show.",
    );
    introduction.iter().for_each(|line| out.push_comment(0, line));
    conflicts
        .iter()
        .for_each(|conflict| out.push_comment(0, &format!("ASSUMED: {conflict}")));
    out.push_line("apiVersion: hagen.dev/v1\nkind: Blueprint");
    let (name, why) = match system_name(objects) {
        _ if objects.cluster.scope.namespaces.len() > 1 => ("cluster", "ASSUMED: the name of the system."),
        Some(name) => (
            name,
            "ASSUMED: the system is named after the `part-of` label of its workloads.",
        ),
        None if namespace == "default" => ("imported", "ASSUMED: the name of the system."),
        None => (namespace, "ASSUMED: the system is named after its namespace."),
    };
    out.push_comment(0, why);
    out.push_entry(0, "metadata", &json!({"name": name}));
    out.push_line("");
    push_objectives(&mut out, stated);
    out.push_line("");
    push_zone_comments(&mut out, objects, regions, stated);
    out.push_entry(0, "regions", regions);
    out.push_line("");
    if is_assumed {
        out.push_comment(
            0,
            "ASSUMED: the namespace, because the objects name none. Import with --namespace to use another namespace.",
        );
    }
    let mut platform = json!({"namespace": namespace, "sharedNamespace": true});
    version
        .into_iter()
        .for_each(|version| platform["kubernetes"] = json!({"version": version}));
    out.push_entry(0, "platform", &platform);
    out.into_text()
}
