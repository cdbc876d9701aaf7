//! Reads each region's objects from its API server, and dry-runs the rendered ones.
//!
//! The dry run uses hagen's field manager. Nothing is stored, and the response includes all defaults and webhook
//! mutations.

use std::cell::Cell;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use futures_util::{StreamExt as _, stream};
use kube::Client;
use kube::api::{Api, ApiResource, DynamicObject, ListParams, Patch, PatchParams};
use kube::core::GroupVersionKind;
use kube::discovery::{self, Scope};
use serde_json::Value;

use super::super::{Cluster, DryRunResults, Dump, ObjectId, QueryOptions, SourceError};
use super::error_chain;
use super::kubeconfig::build_client;
use super::proxy::ProxyChoice;
use crate::kubernetes::tree::ObjectTree;

pub(super) const MAX_CONCURRENT_REQUESTS: usize = 16;
/// The most pages of one kind.
const MAX_PAGES: u32 = 400;
/// The most objects of one page.
const PAGE_SIZE: u32 = 500;
/// The pauses before the second and the third attempt of a request whose connection fails.
const RETRY_PAUSES: [Duration; 2] = [Duration::from_millis(100), Duration::from_millis(400)];
const PODS_FORBIDDEN_NOTE: &str = "hagen may not list pods and NetworkPolicies, so it cannot tell whether other pods \
    would be cut off, or what the pods that wait for a restart are running";

#[derive(Clone)]
pub(super) struct DiscoveredKind {
    pub resource: ApiResource,
    pub namespaced: bool,
}

/// The server's message, or else the error chain.
pub(super) fn error_message(error: &kube::Error) -> String {
    match error {
        kube::Error::Api(status) if !status.message.is_empty() => status.message.clone(),
        other => error_chain(other),
    }
}

pub(super) fn is_code(error: &kube::Error, code: u16) -> bool {
    matches!(error, kube::Error::Api(status) if status.code == code)
}

pub(super) struct ClusterReader {
    pub client: Client,
    proxy: Option<ProxyChoice>,
    options: QueryOptions,
    /// The field manager of the dry runs.
    manager: String,
    source: String,
    /// Whether some kind could be listed in single namespaces only.
    narrowed: Cell<bool>,
}

impl ClusterReader {
    /// A reader that sends no dry runs.
    pub(super) async fn connect(context: Option<&str>, options: QueryOptions) -> Result<Self, SourceError> {
        let source = "kubernetes".to_owned();
        let hint = "select the file with KUBECONFIG, and the context with `--context`";
        let (client, proxy) = build_client(&source, context, hint, options.timeout).await?;
        Ok(Self {
            client,
            proxy,
            options,
            manager: String::new(),
            source,
            narrowed: Cell::new(false),
        })
    }

    pub(super) async fn connect_to_region(
        region: &str,
        context: Option<&str>,
        options: QueryOptions,
        manager: &str,
    ) -> Result<Self, SourceError> {
        let source = format!("kubernetes/{region}");
        let hint = "select the file with KUBECONFIG, and the context with `regions.NAME.kubeContext` or \
                    `--endpoint kubernetes/NAME=CONTEXT`";
        let (client, proxy) = build_client(&source, context, hint, options.timeout).await?;
        Ok(Self {
            client,
            proxy,
            options,
            manager: manager.to_owned(),
            source,
            narrowed: Cell::new(false),
        })
    }

    pub(super) fn connection_error(&self, error: &kube::Error) -> SourceError {
        let route = self
            .proxy
            .as_ref()
            .map_or_else(|| "from here".to_owned(), ProxyChoice::description);
        let hint = format!("is the API server reachable {route}, and are the credentials valid?");
        SourceError::new(&self.source, error_message(error), hint)
    }

    pub(super) async fn read_cluster(&self, cluster: &Cluster) -> Result<(Dump, Vec<SourceError>), SourceError> {
        let (kinds, mut problems) = self.discover_kinds(cluster).await?;
        let mut objects: BTreeMap<ObjectId, Value> = BTreeMap::new();
        let mut unlisted = FailureSummary::default();
        let mut untried = FailureSummary::default();
        let mut failed = FailureSummary::default();
        let mut hidden = FailureSummary::default();
        let mut dry_runs = DryRunResults::default();
        for known in kinds.values().flatten() {
            // Anybody's autoscaler may work against a rendered workload.
            let is_autoscaler = matches!(&*known.resource.kind, "HorizontalPodAutoscaler" | "ScaledObject");
            // A Cluster that hagen takes over has its archive and its pools in objects without hagen's labels.
            let is_of_database = matches!(&*known.resource.kind, "Cluster" | "ObjectStore" | "Pooler");
            let selector = if is_autoscaler || is_of_database {
                ""
            } else {
                cluster.selector.as_str()
            };
            match self.list_labelled(known, selector, &cluster.objects).await {
                Ok(found) => objects.extend(
                    found
                        .into_iter()
                        .filter_map(|value| Some((ObjectId::of(&value)?, value))),
                ),
                Err(error) if is_code(&error, 403) => {
                    dry_runs.unlisted.insert(known.resource.kind.clone());
                    unlisted.add(known.resource.kind.clone(), error_message(&error));
                }
                Err(error) => failed.add(format!("all {}", known.resource.plural), error_message(&error)),
            }
        }
        let answers: Vec<ObjectLookup> = stream::iter(&cluster.objects)
            .filter_map(async |object| Some((ObjectId::of(object)?, object)))
            .map(|(id, object)| self.inspect_object(id, object, &kinds, &objects))
            .buffered(MAX_CONCURRENT_REQUESTS)
            .collect()
            .await;
        for ObjectLookup { id, state: found } in answers {
            match found {
                LiveObjectState::Absent(None) => {}
                LiveObjectState::Absent(Some(why)) => drop(dry_runs.outcomes.insert(id, Err(why))),
                LiveObjectState::Unreadable(why) => {
                    hidden.add(id.shown(), why);
                    dry_runs.hidden.insert(id);
                }
                LiveObjectState::Present(object, outcome) => {
                    objects.insert(id.clone(), object);
                    match outcome {
                        Ok(applied) => drop(dry_runs.outcomes.insert(id, Ok(applied))),
                        Err(DryRunError::Rejected(why)) => drop(dry_runs.outcomes.insert(id, Err(why))),
                        // Compared with what is known of defaults, as a dump is.
                        Err(DryRunError::Forbidden(why)) => untried.add(id.shown(), why),
                        Err(DryRunError::RequestFailed(why)) => failed.add(id.shown(), why),
                    }
                }
            }
        }
        objects.extend(self.read_config_maps(&cluster.objects, &objects).await);
        if needs_pod_list(&cluster.objects, &objects) {
            match self.list_neighbours(&cluster.objects).await {
                Ok(found) => {
                    for (id, object) in found {
                        objects.entry(id).or_insert(object);
                    }
                }
                Err(error) if is_code(&error, 403) => dry_runs.unsure.push(PODS_FORBIDDEN_NOTE.to_owned()),
                Err(error) => failed.add("all pods".to_owned(), error_message(&error)),
            }
        }
        if self.narrowed.get() {
            dry_runs.unsure.push(
                "hagen may not list across all namespaces, so it cannot find leftover objects in namespaces that it \
                 renders nothing for"
                    .to_owned(),
            );
        }
        dry_runs.unsure.extend(
            unlisted.summarize("hagen cannot find leftover objects, because this login may not list these kinds"),
        );
        dry_runs.unsure.extend(untried.summarize(
            "this login may not apply these objects as a dry run, so hagen infers their defaults and owners itself",
        ));
        problems.extend(
            hidden
                .summarize("these could not be read")
                .map(|why| self.permission_error(why)),
        );
        let again =
            "check whether an admission webhook is down; the reason is in brackets; raise `--timeout` to wait longer";
        let no_answer = failed.summarize("the API server did not answer for these");
        problems.extend(no_answer.map(|why| SourceError::new(&self.source, why, again)));
        let dump = Dump {
            source: self.source.clone(),
            region: Some(cluster.region.clone()),
            objects: objects.into_values().collect(),
            asked: Some(dry_runs),
        };
        Ok((dump, problems))
    }

    fn permission_error(&self, why: String) -> SourceError {
        SourceError::new(
            &self.source,
            why,
            "docs/diff.md lists the permissions that `--live` needs: get, list and patch",
        )
    }

    /// Discovers the requested kinds. A missing kind is an error, and maps to `None`, only if it is rendered.
    async fn discover_kinds(
        &self,
        cluster: &Cluster,
    ) -> Result<(BTreeMap<(String, String), Option<DiscoveredKind>>, Vec<SourceError>), SourceError> {
        let text = |object: &Value, key: &str| object.get(key).and_then(Value::as_str).unwrap_or_default().to_owned();
        let wanted: BTreeSet<(String, String)> = cluster
            .objects
            .iter()
            .map(|object| (text(object, "apiVersion"), text(object, "kind")))
            .collect();
        let others = cluster.kinds.iter().filter(|kind| !wanted.contains(*kind)).cloned();
        let all: BTreeSet<(String, String)> = wanted.iter().cloned().chain(others).collect();
        let mut kinds = BTreeMap::new();
        let mut problems = Vec::new();
        for (version, kind) in all {
            let (group, number) = version.split_once('/').unwrap_or(("", &version));
            let gvk = GroupVersionKind::gvk(group, number, &kind);
            let known = match self.request(|| discovery::pinned_kind(&self.client, &gvk)).await {
                Ok((resource, capabilities)) => Some(DiscoveredKind {
                    resource,
                    namespaced: capabilities.scope == Scope::Namespaced,
                }),
                Err(error) if matches!(error, kube::Error::Discovery(_)) || is_code(&error, 404) => {
                    if !wanted.contains(&(version.clone(), kind.clone())) {
                        continue;
                    }
                    problems.push(SourceError::new(
                        &self.source,
                        format!("the API server does not serve {kind} in {version}"),
                        "before you apply, install its custom resource definition or upgrade the cluster",
                    ));
                    None
                }
                Err(error) => return Err(self.connection_error(&error)),
            };
            kinds.insert((version, kind), known);
        }
        Ok((kinds, problems))
    }

    /// All objects of a kind that carry the labels: of all namespaces, or of those that are rendered where that is not
    /// allowed.
    async fn list_labelled(
        &self,
        known: &DiscoveredKind,
        selector: &str,
        objects: &[Value],
    ) -> Result<Vec<Value>, kube::Error> {
        let everywhere = Api::<DynamicObject>::all_with(self.client.clone(), &known.resource);
        match self.list_paginated(&everywhere, known, selector).await {
            Err(error) if is_code(&error, 403) && known.namespaced => {
                let namespace_of = |object: &Value| {
                    object
                        .pointer("/metadata/namespace")
                        .and_then(Value::as_str)
                        .map(str::to_owned)
                };
                let namespaces: BTreeSet<String> = objects.iter().filter_map(namespace_of).collect();
                let mut all = Vec::new();
                self.narrowed.set(true);
                for namespace in namespaces {
                    let api = Api::<DynamicObject>::namespaced_with(self.client.clone(), &namespace, &known.resource);
                    all.extend(self.list_paginated(&api, known, selector).await?);
                }
                Ok(all)
            }
            other => other,
        }
    }

    /// The user's own ConfigMaps that the workloads read today or after the apply. They may hold the address of a
    /// datastore.
    async fn read_config_maps(&self, rendered: &[Value], live: &BTreeMap<ObjectId, Value>) -> Vec<(ObjectId, Value)> {
        let mut wanted = BTreeSet::new();
        for object in rendered {
            if let Some((id, deployed)) = ObjectId::of(object).and_then(|id| live.get_key_value(&id)) {
                collect_config_maps(&object["spec"], &id.namespace, &mut wanted);
                collect_config_maps(&deployed["spec"], &id.namespace, &mut wanted);
            }
        }
        for id in rendered.iter().filter_map(ObjectId::of) {
            wanted.remove(&id);
        }

        let answers = stream::iter(wanted)
            .map(|id| self.read_config_map(id))
            .buffered(MAX_CONCURRENT_REQUESTS);
        answers.filter_map(std::future::ready).collect().await
    }

    /// A failure is not an error, because the comparison names a ConfigMap that it needs and lacks.
    async fn read_config_map(&self, id: ObjectId) -> Option<(ObjectId, Value)> {
        let known = DiscoveredKind {
            resource: ApiResource::from_gvk_with_plural(&GroupVersionKind::gvk("", "v1", "ConfigMap"), "configmaps"),
            namespaced: true,
        };
        let api = Api::<DynamicObject>::namespaced_with(self.client.clone(), &id.namespace, &known.resource);
        let object = self.request(|| api.get(&id.name)).await.ok()?;
        Some((id, with_type_meta(object, &known)))
    }

    /// The pods and the network policies of the namespaces that are rendered for, whoever made them.
    async fn list_neighbours(&self, objects: &[Value]) -> Result<BTreeMap<ObjectId, Value>, kube::Error> {
        let namespace_of = |object: &Value| {
            object
                .pointer("/metadata/namespace")
                .and_then(Value::as_str)
                .map(str::to_owned)
        };
        let namespaces: BTreeSet<String> = objects.iter().filter_map(namespace_of).collect();
        let mut all = BTreeMap::new();
        for (group, kind, plural) in [
            ("", "Pod", "pods"),
            ("networking.k8s.io", "NetworkPolicy", "networkpolicies"),
        ] {
            let resource = ApiResource::from_gvk_with_plural(&GroupVersionKind::gvk(group, "v1", kind), plural);
            let known = DiscoveredKind {
                resource,
                namespaced: true,
            };
            for namespace in &namespaces {
                let api = Api::<DynamicObject>::namespaced_with(self.client.clone(), namespace, &known.resource);
                let found = self.list_paginated(&api, &known, "").await?;
                all.extend(
                    found
                        .into_iter()
                        .filter_map(|value| Some((ObjectId::of(&value)?, value))),
                );
            }
        }
        Ok(all)
    }

    pub(super) async fn list_paginated(
        &self,
        api: &Api<DynamicObject>,
        known: &DiscoveredKind,
        selector: &str,
    ) -> Result<Vec<Value>, kube::Error> {
        let mut all = Vec::new();
        let mut params = ListParams::default().labels(selector).limit(PAGE_SIZE);
        for _ in 0..MAX_PAGES {
            let page = match self.request(|| api.list(&params)).await {
                // The continue token expired. List again without pagination.
                Err(error) if is_code(&error, 410) => {
                    all.clear();
                    params = ListParams::default().labels(selector);
                    self.request(|| api.list(&params)).await?
                }
                other => other?,
            };
            all.extend(page.items.into_iter().map(|object| with_type_meta(object, known)));
            match page.metadata.continue_.filter(|token| !token.is_empty()) {
                Some(token) => params.continue_token = Some(token),
                None => return Ok(all),
            }
        }
        Err(kube::Error::Service(
            format!("the paginated list does not end: more than {} objects", all.len()).into(),
        ))
    }

    /// An object, and what it would be after applying the rendered one.
    async fn inspect_object(
        &self,
        id: ObjectId,
        rendered: &Value,
        kinds: &BTreeMap<(String, String), Option<DiscoveredKind>>,
        listed: &BTreeMap<ObjectId, Value>,
    ) -> ObjectLookup {
        let text = |key: &str| rendered.get(key).and_then(Value::as_str).unwrap_or_default().to_owned();
        let Some(Some(known)) = kinds.get(&(text("apiVersion"), text("kind"))) else {
            return ObjectLookup {
                id,
                state: LiveObjectState::Absent(None),
            };
        };
        let api = match (known.namespaced, &*id.namespace) {
            (false, _) => Api::<DynamicObject>::all_with(self.client.clone(), &known.resource),
            (true, "") => Api::default_namespaced_with(self.client.clone(), &known.resource),
            (true, namespace) => Api::namespaced_with(self.client.clone(), namespace, &known.resource),
        };
        let live = match listed.get(&id) {
            Some(live) => live.clone(),
            None => match self.request(|| api.get_opt(&id.name)).await {
                Ok(Some(live)) => with_type_meta(live, known),
                Ok(None) => {
                    let made = self.dry_run_apply(&api, &id, rendered, known).await;
                    let why = made.err().and_then(|refused| match refused {
                        DryRunError::Rejected(why) => Some(why),
                        // Usually the namespace is missing too, and that is reported separately.
                        DryRunError::Forbidden(_) | DryRunError::RequestFailed(_) => None,
                    });
                    return ObjectLookup {
                        id,
                        state: LiveObjectState::Absent(why),
                    };
                }
                Err(error) => {
                    return ObjectLookup {
                        id,
                        state: LiveObjectState::Unreadable(error_message(&error)),
                    };
                }
            },
        };
        let outcome = self.dry_run_apply(&api, &id, rendered, known).await;
        // Somebody wrote it between the two answers: the newer one is what was judged.
        let version = |object: &Value| object.pointer("/metadata/resourceVersion").cloned();
        let live = match &outcome {
            Ok(applied) if version(applied) != version(&live) => match self.request(|| api.get(&id.name)).await {
                Ok(newer) => with_type_meta(newer, known),
                Err(_) => live,
            },
            _ => live,
        };
        ObjectLookup {
            id,
            state: LiveObjectState::Present(live, outcome),
        }
    }

    /// Returns the result of a server-side dry-run apply.
    async fn dry_run_apply(
        &self,
        api: &Api<DynamicObject>,
        id: &ObjectId,
        rendered: &Value,
        known: &DiscoveredKind,
    ) -> Result<Value, DryRunError> {
        let params = PatchParams {
            dry_run: true,
            force: true,
            field_manager: Some(self.manager.clone()),
            ..PatchParams::default()
        };
        let patch = Patch::Apply(rendered);
        match self.request(|| api.patch(&id.name, &params, &patch)).await {
            Ok(applied) => Ok(with_type_meta(applied, known)),
            Err(kube::Error::Api(status)) if matches!(status.code, 400 | 409 | 413 | 422) => {
                Err(DryRunError::Rejected(status.message.clone()))
            }
            // RBAC denials have these wordings. Any other 403 is a policy, quota or webhook rejecting the object.
            Err(kube::Error::Api(status)) if status.code == 403 => {
                let is_rbac = status.message.contains(" cannot patch resource ")
                    || status.message.contains(" cannot create resource ")
                    || status.message.contains("attempting to grant RBAC permissions");
                let refused = if is_rbac {
                    DryRunError::Forbidden
                } else {
                    DryRunError::Rejected
                };
                Err(refused(status.message.clone()))
            }
            Err(error) => Err(DryRunError::RequestFailed(error_message(&error))),
        }
    }

    /// Sends a request that changes nothing. The timeout covers all of its attempts.
    pub(super) async fn request<T, F>(&self, send: impl Fn() -> F) -> Result<T, kube::Error>
    where
        F: Future<Output = Result<T, kube::Error>>,
    {
        match tokio::time::timeout(self.options.timeout, send_with_retries(send)).await {
            Ok(answer) => answer,
            Err(_) => Err(kube::Error::Service(
                format!("no answer within {:?}", self.options.timeout).into(),
            )),
        }
    }
}

/// kube repeats a request that the server throttles, but not one whose connection a load balancer closes.
async fn send_with_retries<T, F>(send: impl Fn() -> F) -> Result<T, kube::Error>
where
    F: Future<Output = Result<T, kube::Error>>,
{
    for pause in RETRY_PAUSES {
        match send().await {
            Err(kube::Error::HyperError(_) | kube::Error::Service(_)) => tokio::time::sleep(pause).await,
            answer => return answer,
        }
    }
    send().await
}

/// Adds the ConfigMaps that the variables and volumes anywhere below a value refer to.
fn collect_config_maps(value: &Value, namespace: &str, found: &mut BTreeSet<ObjectId>) {
    for field in ["configMap", "configMapRef", "configMapKeyRef"] {
        if let Some(name) = value[field]["name"].as_str() {
            found.insert(ObjectId {
                group: String::new(),
                kind: "ConfigMap".to_owned(),
                namespace: namespace.to_owned(),
                name: name.to_owned(),
            });
        }
    }
    for child in value.entries().map(|(_, child)| child).chain(value.items()) {
        collect_config_maps(child, namespace, found);
    }
}

/// Whether applying changes what pods of others may do, or pods wait for a restart: only the pods themselves tell more.
fn needs_pod_list(rendered: &[Value], live: &BTreeMap<ObjectId, Value>) -> bool {
    let differs = |object: &Value, pointer: &str| {
        let current = ObjectId::of(object).and_then(|id| live.get(&id));
        current.and_then(|current| current.pointer(pointer)) != object.pointer(pointer)
    };
    rendered
        .iter()
        .any(|object| match object.get("kind").and_then(Value::as_str) {
            Some("NetworkPolicy") => differs(object, "/spec"),
            Some("Namespace") => differs(object, "/metadata/labels/pod-security.kubernetes.io~1enforce"),
            Some("StatefulSet") => {
                let status = ObjectId::of(object).and_then(|id| live.get(&id)?.get("status"));
                let pods = |key: &str| status.and_then(|status| status.get(key)?.as_i64()).unwrap_or(0);
                pods("updatedReplicas") < pods("replicas")
            }
            _ => false,
        })
}

struct ObjectLookup {
    id: ObjectId,
    state: LiveObjectState,
}

enum LiveObjectState {
    /// Holds the server's reason if it would reject creating the object.
    Absent(Option<String>),
    Unreadable(String),
    /// The live object and the dry-run result.
    Present(Value, Result<Value, DryRunError>),
}

enum DryRunError {
    /// The server refuses the object.
    Rejected(String),
    /// The credentials lack the permission.
    Forbidden(String),
    RequestFailed(String),
}

/// Lists the failed items but keeps only the first error, because most share one cause.
#[derive(Default)]
struct FailureSummary {
    subjects: Vec<String>,
    first_error: String,
}

impl FailureSummary {
    fn add(&mut self, subject: String, why: String) {
        if self.subjects.is_empty() {
            self.first_error = why;
        }
        self.subjects.push(subject);
    }

    /// `None` if nothing failed.
    fn summarize(&self, about: &str) -> Option<String> {
        const MAX_NAMED: usize = 4;
        let named: Vec<&str> = self.subjects.iter().take(MAX_NAMED).map(String::as_str).collect();
        let more = self.subjects.len().saturating_sub(MAX_NAMED);
        let more = if more > 0 {
            format!(" and {more} more")
        } else {
            String::new()
        };
        (!named.is_empty()).then(|| format!("{about}: {}{more} ({})", named.join(", "), self.first_error))
    }
}

/// An object as a value, with the version and kind that those of a list lack.
fn with_type_meta(object: DynamicObject, known: &DiscoveredKind) -> Value {
    let mut value = serde_json::to_value(object).unwrap_or_default();
    if let Some(map) = value.as_object_mut() {
        map.insert("apiVersion".to_owned(), Value::from(known.resource.api_version.clone()));
        map.insert("kind".to_owned(), Value::from(known.resource.kind.clone()));
    }
    value
}
