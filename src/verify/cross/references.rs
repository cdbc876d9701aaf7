//! Checks that everything a pod references exists: ConfigMaps, Secrets, accounts, ports and priority classes.

use std::collections::{BTreeMap, BTreeSet};

use super::world::{FileFault, RegionObjects, WHOLE_CLUSTER, object_fault};
use crate::document::Node;
use crate::scan::objects::{Object, list_at, node_at, objects_of_kind, text_at};
use crate::scan::services::Pods;

/// Reports dangling references, except to the named objects, which are created outside hagen.
pub(crate) fn find_missing_references(world: &RegionObjects<'_, '_>, external: &BTreeSet<&str>) -> Vec<FileFault> {
    let mut found = Vec::new();
    let secrets = index_secrets(world);
    for pods in world.cluster.all_pods() {
        check_pod_spec(world, pods, external, &mut found);
        for container in all_containers(pods) {
            check_container(pods.object, container, &mut found);
            check_mounts(pods, container, &mut found);
        }
        check_config_references(world, pods, (&secrets, external), &mut found);
    }
    for set in objects_of_kind(world.files, "StatefulSet") {
        let Some(service) = node_at(set.node, &["spec", "serviceName"]) else {
            continue;
        };
        let name = scalar_text(service);
        if world.get("Service", set.namespace(), name).is_none() {
            found.push(object_fault(
                set,
                service,
                format!("there is no Service `{name}`: its pods would have no DNS names"),
            ));
        }
    }
    for kind in ["RoleBinding", "ClusterRoleBinding"] {
        objects_of_kind(world.files, kind).for_each(|binding| check_binding(world, binding, &mut found));
    }
    found
}

fn scalar_text(node: &Node) -> &str {
    node.scalar().map_or("", |scalar| &scalar.text)
}

/// The containers of pods, init containers first.
fn all_containers<'a>(pods: &Pods<'a>) -> impl Iterator<Item = &'a Node> {
    list_at(pods.template, &["spec", "initContainers"]).chain(pods.containers())
}

/// The secrets that External Secrets and cert-manager make, with their keys; `None` as keys where any may be there.
type SecretKeyIndex<'a> = BTreeMap<(&'a str, &'a str), Option<Vec<&'a str>>>;

fn index_secrets<'a>(world: &RegionObjects<'_, 'a>) -> SecretKeyIndex<'a> {
    let mut secrets = SecretKeyIndex::new();
    for object in objects_of_kind(world.files, "ExternalSecret") {
        let name = text_at(object.node, &["spec", "target", "name"]).unwrap_or(object.name());
        let any = [["spec", "dataFrom"].as_slice(), &["spec", "target", "template"]];
        let any = any.into_iter().any(|path| node_at(object.node, path).is_some());
        let keys = list_at(object.node, &["spec", "data"])
            .filter_map(|data| text_at(data, &["secretKey"]))
            .collect();
        secrets.insert((object.namespace(), name), if any { None } else { Some(keys) });
    }
    for object in objects_of_kind(world.files, "Certificate") {
        if let Some(name) = text_at(object.node, &["spec", "secretName"]) {
            secrets.insert((object.namespace(), name), Some(vec!["tls.crt", "tls.key", "ca.crt"]));
        }
    }
    secrets
}

fn check_pod_spec(
    world: &RegionObjects<'_, '_>,
    pods: &Pods<'_>,
    external: &BTreeSet<&str>,
    found: &mut Vec<FileFault>,
) {
    let owner = pods.object;
    if let Some(account) = node_at(pods.template, &["spec", "serviceAccountName"]) {
        let name = scalar_text(account);
        if name != "default"
            && !external.contains(name)
            && world.get("ServiceAccount", owner.namespace(), name).is_none()
        {
            found.push(object_fault(
                owner,
                account,
                format!("there is no ServiceAccount `{name}`: no pod would start"),
            ));
        }
    }
    if let Some(class) = node_at(pods.template, &["spec", "priorityClassName"]) {
        let name = scalar_text(class);
        if !name.starts_with("system-")
            && !external.contains(name)
            && world.get("PriorityClass", WHOLE_CLUSTER, name).is_none()
        {
            found.push(object_fault(
                owner,
                class,
                format!("there is no PriorityClass `{name}`: no pod would start"),
            ));
        }
    }
}

fn check_container(owner: Object<'_>, container: &Node, found: &mut Vec<FileFault>) {
    if container.get("image").is_none() {
        found.push(object_fault(owner, container, "a container has no image"));
    }
    let handlers = ["startupProbe", "livenessProbe", "readinessProbe"]
        .into_iter()
        .filter_map(|probe| container.get(probe));
    let hooks = ["postStart", "preStop"]
        .into_iter()
        .filter_map(|hook| node_at(container, &["lifecycle", hook]));
    for handler in handlers.chain(hooks) {
        for port in ["httpGet", "tcpSocket"]
            .into_iter()
            .filter_map(|kind| node_at(handler, &[kind, "port"]))
        {
            let name = scalar_text(port);
            let named = |port: &Node| text_at(port, &["name"]) == Some(name);
            if name.parse::<i64>().is_err() && !list_at(container, &["ports"]).any(named) {
                found.push(object_fault(
                    owner,
                    port,
                    format!("a probe uses the port `{name}`, which its container does not have"),
                ));
            }
        }
    }
}

fn check_mounts(pods: &Pods<'_>, container: &Node, found: &mut Vec<FileFault>) {
    for mount in list_at(container, &["volumeMounts"]) {
        let name = text_at(mount, &["name"]);
        let mut claims = list_at(pods.object.node, &["spec", "volumeClaimTemplates"]);
        let exists = list_at(pods.template, &["spec", "volumes"]).any(|volume| text_at(volume, &["name"]) == name)
            || claims.any(|claim| text_at(claim, &["metadata", "name"]) == name);
        if !exists {
            let shown = name.unwrap_or_default();
            found.push(object_fault(
                pods.object,
                mount,
                format!("there is no volume `{shown}` to mount"),
            ));
        }
    }
}

/// All of a pod's references to ConfigMaps and Secrets, each with its kind.
fn config_references<'a>(pods: &Pods<'a>) -> Vec<(&'static str, &'a Node)> {
    let mut wanted = Vec::new();
    let mut collect = |node: &'a Node, keys: [&str; 2]| {
        wanted.extend(
            ["ConfigMap", "Secret"]
                .into_iter()
                .zip(keys)
                .filter_map(|(kind, key)| Some((kind, node.get(key)?))),
        );
    };
    for container in all_containers(pods) {
        list_at(container, &["envFrom"]).for_each(|source| collect(source, ["configMapRef", "secretRef"]));
        let from = list_at(container, &["env"]).filter_map(|variable| variable.get("valueFrom"));
        from.for_each(|from| collect(from, ["configMapKeyRef", "secretKeyRef"]));
    }
    for volume in list_at(pods.template, &["spec", "volumes"]) {
        let sources = list_at(volume, &["projected", "sources"]).chain([volume]);
        sources.for_each(|source| collect(source, ["configMap", "secret"]));
    }
    wanted
}

fn check_config_references(
    world: &RegionObjects<'_, '_>,
    pods: &Pods<'_>,
    (secrets, external): (&SecretKeyIndex<'_>, &BTreeSet<&str>),
    found: &mut Vec<FileFault>,
) {
    let owner = pods.object;
    for (kind, reference) in config_references(pods) {
        if text_at(reference, &["optional"]) == Some("true") {
            continue;
        }
        let name = text_at(reference, &["name"])
            .or_else(|| text_at(reference, &["secretName"]))
            .unwrap_or_default();
        let items = list_at(reference, &["items"]).filter_map(|item| item.get("key"));
        let keys: Vec<&Node> = items.chain(reference.get("key")).collect();
        if kind == "ConfigMap" {
            let Some(map) = world.get("ConfigMap", owner.namespace(), name) else {
                let missing = || {
                    object_fault(
                        owner,
                        reference,
                        format!("there is no ConfigMap `{name}`: no pod would start"),
                    )
                };
                found.extend((!external.contains(name)).then(missing));
                continue;
            };
            let has = |key: &str| {
                ["data", "binaryData"]
                    .into_iter()
                    .any(|part| node_at(map.node, &[part, key]).is_some())
            };
            for key in keys.into_iter().filter(|key| !has(scalar_text(key))) {
                found.push(object_fault(
                    owner,
                    key,
                    format!("ConfigMap `{name}` has no key `{}`", scalar_text(key)),
                ));
            }
            continue;
        }
        match secrets.get(&(owner.namespace(), name)) {
            // Without External Secrets people put them there: then only the reference is known.
            None if objects_of_kind(world.files, "ExternalSecret").next().is_none() => {}
            // Certificates come from people or from cert-manager, never from a store of passwords.
            None if external.contains(name) || are_certificate_keys(&keys) => {}
            None => found.push(object_fault(
                owner,
                reference,
                format!("no object creates the Secret `{name}`: no pod would start"),
            )),
            Some(None) => {}
            Some(Some(known)) => {
                for key in keys.into_iter().filter(|key| !known.contains(&scalar_text(key))) {
                    found.push(object_fault(
                        owner,
                        key,
                        format!("the Secret `{name}` has no key `{}`", scalar_text(key)),
                    ));
                }
            }
        }
    }
}

fn are_certificate_keys(keys: &[&Node]) -> bool {
    !keys.is_empty()
        && keys
            .iter()
            .all(|key| matches!(scalar_text(key), "tls.crt" | "tls.key" | "ca.crt"))
}

fn check_binding(world: &RegionObjects<'_, '_>, binding: Object<'_>, found: &mut Vec<FileFault>) {
    if let Some(role) = binding.node.get("roleRef") {
        let part = |key: &str| text_at(role, &[key]).unwrap_or_default();
        let kind = part("kind");
        let name = part("name");
        let namespace = if kind == "Role" {
            binding.namespace()
        } else {
            WHOLE_CLUSTER
        };
        let builtin = kind == "ClusterRole"
            && (name.starts_with("system:") || ["view", "edit", "admin", "cluster-admin"].contains(&name));
        if !builtin && world.get(kind, namespace, name).is_none() {
            found.push(object_fault(binding, role, format!("there is no {kind} `{name}`")));
        }
    }
    for subject in list_at(binding.node, &["subjects"]) {
        let name = text_at(subject, &["name"]).unwrap_or_default();
        let namespace = text_at(subject, &["namespace"]).unwrap_or(binding.namespace());
        let ours = world.get("Namespace", WHOLE_CLUSTER, namespace).is_some();
        if text_at(subject, &["kind"]) == Some("ServiceAccount")
            && ours
            && world.get("ServiceAccount", namespace, name).is_none()
        {
            found.push(object_fault(
                binding,
                subject,
                format!("there is no ServiceAccount `{name}`"),
            ));
        }
    }
}
