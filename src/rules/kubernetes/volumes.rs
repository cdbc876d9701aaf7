//! Tells which workloads keep data, and which claims only one node can mount.

use super::objects::{Object, list_at, node_at, objects_of_kind, text_at};
use super::services::is_templated;
use super::workloads::{ManifestWorkload, containers, may_share_namespace};
use crate::document::Node;
use crate::knowledge::engines::KnownEngine;
use crate::knowledge::image::image_program;
use crate::rules::view::View;

/// Programs that take minutes to start: those of a large Java runtime, and those that read all of their data first.
const SLOW: [&str; 9] = [
    "cassandra",
    "cp-kafka",
    "elasticsearch",
    "jenkins",
    "keycloak",
    "neo4j",
    "opensearch",
    "solr",
    "sonarqube",
];

/// Programs that are up at once: they have next to nothing to read.
const QUICK: [&str; 9] = [
    "caddy",
    "envoy",
    "haproxy",
    "httpd",
    "memcached",
    "nginx",
    "redis",
    "traefik",
    "valkey",
];

/// Administration interfaces that end users do not use.
const CONSOLES: [&str; 19] = [
    "adminer",
    "akhq",
    "flower",
    "grafana",
    "headlamp",
    "hubble-ui",
    "jaeger-query",
    "kafdrop",
    "kafka-ui",
    "kibana",
    "mailhog",
    "mongo-express",
    "opensearch-dashboards",
    "pgadmin4",
    "phpmyadmin",
    "prometheus",
    "redis-commander",
    "redisinsight",
    "swagger-ui",
];

/// Whether the first container of a workload serves a page for administration.
pub(super) fn is_console(workload: &ManifestWorkload<'_>) -> bool {
    containers(workload.template).next().is_some_and(|container| {
        CONSOLES.contains(&image_name(container))
            || text_at(container, &["image"]).is_some_and(|image| image.contains("jaegertracing/all-in-one"))
    })
}

/// The last part of the name of a container's image, without tag and digest.
pub(super) fn image_name(container: &Node) -> &str {
    image_program(text_at(container, &["image"]).unwrap_or_default())
}

/// The database that a container runs from a plain image. Another image may bring its own probes and copies.
pub(super) fn plain_database(view: &View<'_>, container: &Node) -> Option<&'static KnownEngine> {
    let engine = view.server_in(container)?.engine;
    (engine.is_database && needs_exclusive_data(container)).then_some(engine)
}

pub(super) fn needs_exclusive_data(container: &Node) -> bool {
    KnownEngine::from_name(image_name(container)).is_some_and(|engine| engine.locks_data)
}

/// Whether a container runs something that is known to be up at once.
pub(super) fn starts_at_once(container: &Node) -> bool {
    QUICK.contains(&image_name(container))
}

/// Whether a workload is a data store or mounts a claim.
pub(super) fn keeps_data(workload: &ManifestWorkload<'_>) -> bool {
    is_store(workload)
        || list_at(workload.template, &["spec", "volumes"]).any(|volume| volume.get("persistentVolumeClaim").is_some())
}

/// Whether a container runs something that is known to take minutes to start.
pub(super) fn starts_slowly(container: &Node) -> bool {
    SLOW.contains(&image_name(container))
}

/// Whether the startup time grows with the data.
pub(super) fn keeps_own_data(container: &Node) -> bool {
    !matches!(image_name(container), "jenkins" | "keycloak")
}

/// Whether any container needs exclusive access to its data.
pub(super) fn is_store(workload: &ManifestWorkload<'_>) -> bool {
    containers(workload.template).any(needs_exclusive_data)
}

/// The volumes of a workload's pods. A claim template replaces the volume of its name.
fn pod_volumes<'a>(workload: &ManifestWorkload<'a>) -> impl Iterator<Item = &'a Node> + use<'a> {
    let templates = list_at(workload.object.node, &["spec", "volumeClaimTemplates"]);
    let replaced: Vec<_> = templates.map(|claim| text_at(claim, &["metadata", "name"])).collect();
    list_at(workload.template, &["spec", "volumes"])
        .filter(move |volume| !replaced.contains(&text_at(volume, &["name"])))
}

/// A claim that all pods of a workload share and that only one node may hold at a time.
pub(super) struct SingleNodeClaim<'a> {
    /// The name of the claim in the template.
    pub named: &'a Node,
    /// The access mode.
    pub mode: &'a Node,
    /// Whether its class may let a second pod in all the same.
    pub may_be_shared: bool,
}

/// Classes whose volumes are directories of one node: the scheduler puts all pods there, and they share them.
const LOCAL: [&str; 8] = [
    "hostpath",
    "local",
    "local-path",
    "local-storage",
    "manual",
    "microk8s-hostpath",
    "openebs-hostpath",
    "standard-hostpath",
];

/// The first claim of a workload that only one node may hold. A claim that is not among the files is not judged.
pub(super) fn single_node_claim<'v>(
    view: &'v View<'_>,
    workload: &ManifestWorkload<'v>,
) -> Option<SingleNodeClaim<'v>> {
    pod_volumes(workload)
        .filter_map(|volume| node_at(volume, &["persistentVolumeClaim", "claimName"]))
        .find_map(|named| {
            let name = &*named.scalar()?.text;
            let apart = |claim: &Object<'_>| {
                view.places()
                    .are_apart(claim.node.span.file, workload.object.node.span.file)
            };
            let mut claims = objects_of_kind(view, "PersistentVolumeClaim")
                .filter(|claim| claim.name() == name && may_share_namespace(*claim, workload.object) && !apart(claim))
                .peekable();
            claims.peek()?;
            let mut found = None;
            for claim in claims {
                // Claims with the same name belong to different clusters; all must be single-node.
                found = Some(SingleNodeClaim {
                    named,
                    mode: single_node_mode(claim)?,
                    may_be_shared: may_be_shared(view, claim),
                });
            }
            found
        })
}

/// Returns the access mode if it restricts the claim to one node.
fn single_node_mode(claim: Object<'_>) -> Option<&Node> {
    let class = text_at(claim.node, &["spec", "storageClassName"]).unwrap_or_default();
    let mut modes = list_at(claim.node, &["spec", "accessModes"]);
    let first = modes.next()?;
    let is_single_node = first
        .scalar()
        .is_some_and(|mode| matches!(&*mode.text, "ReadWriteOnce" | "ReadWriteOncePod"));
    (is_single_node && modes.next().is_none() && !LOCAL.contains(&class) && !class.contains("local-path"))
        .then_some(first)
}

/// Whether a claim is a file share, which is attached to no node, or a directory of one node.
fn may_be_shared(view: &View<'_>, claim: Object<'_>) -> bool {
    let path = ["spec", "storageClassName"];
    let class = text_at(claim.node, &path).unwrap_or_default();
    let fits = |volume: &Object<'_>| match text_at(claim.node, &["spec", "volumeName"]) {
        Some(name) => volume.name() == name,
        None => {
            text_at(volume.node, &path).unwrap_or_default() == class
                && !view.places().are_apart(volume.node.span.file, claim.node.span.file)
        }
    };
    let unattached = |volume: Object<'_>| {
        ["nfs", "hostPath", "local"]
            .iter()
            .any(|key| node_at(volume.node, &["spec", key]).is_some())
    };
    if objects_of_kind(view, "PersistentVolume").filter(fits).any(unattached) || is_unattached_class(view, class) {
        return true;
    }
    is_unattached(class) || is_templated(class)
}

/// Whether the name of a class or a provisioner says that its volumes are file shares, or lie on the disks of one node.
fn is_unattached(name: &str) -> bool {
    let is_word = |word: &str| matches!(word, "efs" | "file" | "local");
    [
        "azurefile",
        "cephfs",
        "hostpath",
        "lvm",
        "localpv",
        "nfs",
        "no-provisioner",
        "zfs",
    ]
    .iter()
    .any(|part| name.contains(part))
        || name.split(['-', '.', '/']).any(is_word)
}

/// Whether the files define a class whose volumes no node holds alone, directly or with the chart of such a
/// provisioner.
fn is_unattached_class(view: &View<'_>, class: &str) -> bool {
    objects_of_kind(view, "StorageClass")
        .any(|own| own.name() == class && text_at(own.node, &["provisioner"]).is_some_and(is_unattached))
        || objects_of_kind(view, "HelmRelease").any(|release| {
            text_at(release.node, &["spec", "values", "storageClass", "name"]) == Some(class)
                && text_at(release.node, &["spec", "chart", "spec", "chart"]).is_some_and(is_unattached)
        })
}

/// Whether a workload is a data store or looks like one: pods with volumes of their own, or a StatefulSet of the size
/// of a quorum.
pub(super) fn may_be_a_store(workload: &ManifestWorkload<'_>) -> bool {
    let quorum = workload.object.kind() == "StatefulSet" && workload.max_replicas().is_some_and(|most| most.count <= 7);
    quorum || workload.has_own_volumes() || is_store(workload)
}

/// Whether a workload mounts a claim that pods on several nodes can write to.
pub(super) fn has_shared_claim(view: &View<'_>, workload: &ManifestWorkload<'_>) -> bool {
    let names = pod_volumes(workload).filter_map(|volume| text_at(volume, &["persistentVolumeClaim", "claimName"]));
    let claims = names.flat_map(|name| {
        view.cluster()
            .names()
            .find("PersistentVolumeClaim", workload.object.namespace(), name)
    });
    claims
        .flat_map(|claim| list_at(claim.node, &["spec", "accessModes"]))
        .any(|mode| text_at(mode, &[]) == Some("ReadWriteMany"))
}
