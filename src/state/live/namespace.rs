//! Lists the objects that describe one namespace. It sends only GET requests, and none for Secrets.

use std::collections::BTreeMap;

use futures_util::{StreamExt as _, stream};
use kube::api::{Api, ApiResource};
use kube::core::GroupVersionKind;
use serde_json::Value;

use super::super::running::ListedNamespace;
use super::super::{QueryOptions, SourceError};
use super::kubernetes::{ClusterReader, DiscoveredKind, MAX_CONCURRENT_REQUESTS, error_message, is_code};
use crate::knowledge::catalog::catalog;

/// Velero's group, and the namespace that it installs itself in.
const VELERO: (&str, &str) = ("velero.io", "velero");
/// The pods of the operators that fail stores over from another namespace.
const OPERATOR_PODS: [&str; 2] = [
    "app.kubernetes.io/name in (cloudnative-pg,plugin-barman-cloud)",
    "app=barman-cloud,!app.kubernetes.io/name",
];

/// Lists those of the kinds that the server has. The default namespace is the context's.
pub(super) async fn list_namespace(
    context: Option<&str>,
    namespace: Option<&str>,
    kinds: &[(&str, &str)],
    options: QueryOptions,
) -> Result<ListedNamespace, SourceError> {
    let reader = ClusterReader::connect(context, options).await?;
    let name = namespace.unwrap_or(reader.client.default_namespace()).to_owned();
    if !is_namespace_name(&name) {
        let why = format!("`{}` cannot be the name of a namespace", name.escape_debug());
        return Err(SourceError::new(
            "kubernetes",
            why,
            "name one namespace; `kubectl get namespaces` lists them",
        ));
    }
    let mut served = discover_served(&reader, kinds)
        .await
        .map_err(|error| reader.connection_error(&error))?;
    // Only Velero reads the labels of a Namespace.
    let has_velero = served.iter().any(|known| known.resource.group == VELERO.0);
    served.retain(|known| has_velero || known.resource.kind != "Namespace");
    let lists = stream::iter(&served).map(|known| list_kind(&reader, known, &name));
    let answers: Vec<_> = lists.buffered(MAX_CONCURRENT_REQUESTS).collect().await;
    let mut objects = Vec::new();
    let mut denied = Vec::new();
    let mut gaps = Vec::new();
    let mut unlisted = Vec::new();
    for (known, answer) in served.iter().zip(answers) {
        let ApiResource {
            group, kind, plural, ..
        } = &known.resource;
        unlisted.extend(answer.is_err().then(|| (group.clone(), kind.clone())));
        let is_custom = group.contains('.') && !group.ends_with(".k8s.io");
        let shown = if is_custom {
            format!("{plural}.{group}")
        } else {
            plural.clone()
        };
        match answer {
            Ok(found) => objects.extend(found),
            Err(error) if is_code(&error, 403) => denied.push(shown),
            // A conversion webhook that is down must not hide the rest.
            Err(error) if is_custom => gaps.push(SourceError::new(&shown, error_message(&error), "check its operator")),
            Err(error) => return Err(reader.connection_error(&error)),
        }
    }
    if ["deployments", "statefulsets"]
        .iter()
        .all(|kind| denied.iter().any(|refused| refused == kind))
    {
        let why = format!("this login may not list the workloads of the namespace `{name}`");
        let hint = "select another `--namespace` or `--context`, or ask for the role `view` in this namespace";
        return Err(SourceError::new("kubernetes", why, hint));
    }
    if !denied.is_empty() {
        let hint = "ask for the `list` permission on these kinds, as in hagen's examples/running-cluster/role.yaml";
        gaps.push(SourceError::new(
            &denied.join(", "),
            "this login may not list them",
            hint,
        ));
    }
    let has_operator = objects.iter().any(|object| object["kind"] == "Cluster");
    if let Some(pods) = served.iter().find(|known| has_operator && known.resource.kind == "Pod") {
        let everywhere = Api::all_with(reader.client.clone(), &pods.resource);
        // Without them, the store says that the place of its operator is unknown.
        for selector in OPERATOR_PODS {
            let found = reader
                .list_paginated(&everywhere, pods, selector)
                .await
                .unwrap_or_default();
            objects.extend(found.into_iter().filter(|pod| pod["metadata"]["namespace"] != *name));
        }
    }
    let maps = served.iter().find(|known| known.resource.kind == "ConfigMap");
    if let Some((maps, other)) = maps.zip(objects.iter().find_map(pod_environment_namespace)) {
        let within = Api::namespaced_with(reader.client.clone(), other, &maps.resource);
        // Without it, the store says that its archive is unknown.
        objects.extend(reader.list_paginated(&within, maps, "").await.unwrap_or_default());
    }
    Ok(ListedNamespace {
        name,
        objects,
        unlisted,
        gaps,
    })
}

/// The name becomes a part of each URL.
fn is_namespace_name(name: &str) -> bool {
    !name.is_empty()
        && name
            .bytes()
            .all(|b| b.is_ascii_lowercase() || b.is_ascii_digit() || b == b'-')
}

/// The namespace from which Zalando's operator takes the variables of all its pods.
fn pod_environment_namespace(object: &Value) -> Option<&str> {
    let (namespace, _) = object["configuration"]["kubernetes"]["pod_environment_configmap"]
        .as_str()?
        .split_once('/')?;
    is_namespace_name(namespace).then_some(namespace)
}

/// A request for a kind that does not exist is denied too, so only discovery tells a gap from a missing operator.
async fn discover_served(reader: &ClusterReader, kinds: &[(&str, &str)]) -> Result<Vec<DiscoveredKind>, kube::Error> {
    let client = &reader.client;
    let mut lists = vec![reader.request(|| client.list_core_api_resources("v1")).await];
    let groups = reader.request(|| client.list_api_groups());
    let groups = if lists[0].is_ok() {
        groups.await?.groups
    } else {
        Vec::new()
    };
    let wanted = groups
        .iter()
        .filter(|group| kinds.iter().any(|(name, _)| *name == group.name));
    // The server sorts the versions of a group by preference.
    let requests = stream::iter(wanted.flat_map(|group| &group.versions))
        .map(|version| reader.request(|| client.list_api_group_resources(&version.group_version)));
    lists.extend(requests.buffered(MAX_CONCURRENT_REQUESTS).collect::<Vec<_>>().await);
    let mut served = BTreeMap::new();
    for list in lists {
        let list = list?;
        let (group, version) = list.group_version.split_once('/').unwrap_or(("", &list.group_version));
        for resource in list.resources.iter().filter(|resource| !resource.name.contains('/')) {
            let Some(at) = kinds.iter().position(|kind| *kind == (group, &*resource.kind)) else {
                continue;
            };
            let kind = GroupVersionKind::gvk(group, version, &resource.kind);
            served.entry(at).or_insert_with(|| DiscoveredKind {
                resource: ApiResource::from_gvk_with_plural(&kind, &resource.name),
                namespaced: resource.namespaced,
            });
        }
    }
    Ok(served.into_values().collect())
}

async fn list_kind(reader: &ClusterReader, known: &DiscoveredKind, namespace: &str) -> Result<Vec<Value>, kube::Error> {
    let within = |name: &str| Api::namespaced_with(reader.client.clone(), name, &known.resource);
    let is_velero = known.resource.group == VELERO.0;
    let is_of_driver = catalog().driver_kinds().any(|(group, _)| group == known.resource.group);
    if known.namespaced && !is_velero && !is_of_driver && known.resource.kind != "OperatorConfiguration" {
        return reader.list_paginated(&within(namespace), known, "").await;
    }
    match reader
        .list_paginated(&Api::all_with(reader.client.clone(), &known.resource), known, "")
        .await
    {
        Err(error) if is_velero && is_code(&error, 403) => reader.list_paginated(&within(VELERO.1), known, "").await,
        answer => answer,
    }
}
