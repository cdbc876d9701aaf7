//! One workload with its Service and its autoscaler, as a service of the blueprint.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};

use super::container::{self, duration_text, port_number};
use super::controllers::PodController;
use super::origins::is_managed_by_helm;
use super::strip_defaults::{self, JsonFields, insert_nonempty, take_if, take_map};
use super::{NamespaceObjects, array_or_empty, credentials, str_or_empty};
use crate::blueprint::credential::is_placeholder;
use crate::blueprint::cron;
use crate::blueprint::raw::{placement_rules, spread_mode};
use crate::kubernetes::rendered_pods::RenderedPod;
use crate::kubernetes::scheduling::PodDomain;
use crate::scan::containers::WorkloadPod;

/// An upgrade reads the annotation from the live object, but an uninstall only from the stored manifest.
const HELM_HANDOVER: &str = "Helm manages it, and its next upgrade undoes what you apply. Helm deletes whatever leaves \
    a release, including Secrets and PVCs. Annotate the objects with `helm.sh/resource-policy=keep` before such an \
    upgrade, and never run `helm uninstall`: it deletes them even with this annotation, unless the chart itself sets \
    it. Follow \"Taking over from Helm\" in hagen's docs/guides/take-over-cloudnative-pg.md.";

pub(super) const KEPT_SCHEDULE: &str =
    "`adopted.spec.schedule` keeps the original schedule and takes precedence. Remove it when you change the time.";

/// A service of the blueprint.
#[derive(Default)]
pub(super) struct ImportedWorkload {
    /// The kind and name of the object.
    pub kind: String,
    pub name: String,
    /// The labels of its pods.
    pub labels: Value,
    pub fields: JsonFields,
    /// The contents of `adopted`.
    pub rest: JsonFields,
    pub notes: Vec<String>,
    /// The Service and autoscaler imported with it, by kind and name.
    pub objects: Vec<(&'static str, String)>,
    /// Every Service that leads to its pods.
    pub addresses: Vec<String>,
    /// The pod as it runs, for finding what it calls.
    pub pod: Value,
}

/// The objects that belong to some workload, indexed so that each workload finds its own quickly.
pub(super) struct RelatedObjects<'a> {
    /// The Services, by the rarest label of their selector.
    services: BTreeMap<(&'a str, &'a str), Vec<(&'a str, &'a Value)>>,
    /// The autoscalers, by the kind and name of their target.
    scalers: BTreeMap<(&'a str, &'a str), &'a Value>,
    /// The Ingresses and routes, by the Services that they lead to.
    routes: BTreeMap<&'a str, BTreeSet<String>>,
    used: BTreeSet<&'a str>,
}

impl<'a> RelatedObjects<'a> {
    pub(super) fn new(objects: &NamespaceObjects<'a>) -> Self {
        let mut services: BTreeMap<_, Vec<_>> = BTreeMap::new();
        let selector = |service: &'a Value| {
            let labels = service["spec"]["selector"].as_object().into_iter().flatten();
            labels.map(|(key, value)| (key.as_str(), str_or_empty(value)))
        };
        let mut uses: BTreeMap<_, usize> = BTreeMap::new();
        objects
            .of_kind("Service")
            .flat_map(|(_, service)| selector(service))
            .for_each(|label| *uses.entry(label).or_default() += 1);
        for (name, service) in objects.of_kind("Service") {
            if let Some(label) = selector(service).min_by_key(|label| uses[label]) {
                services.entry(label).or_default().push((name, service));
            }
        }
        let scalers = objects
            .of_kind("ScaledObject")
            .chain(objects.of_kind("HorizontalPodAutoscaler"));
        let target = |item: &'a Value| {
            (
                item["kind"].as_str().unwrap_or("Deployment"),
                str_or_empty(&item["name"]),
            )
        };
        let scalers = scalers
            .map(|(_, item)| (target(&item["spec"]["scaleTargetRef"]), item))
            .collect();
        let mut routes: BTreeMap<_, BTreeSet<_>> = BTreeMap::new();
        for kind in ["Ingress", "HTTPRoute"] {
            for (name, route) in objects.of_kind(kind) {
                for backend in backend_services(&route["spec"]) {
                    routes.entry(backend).or_default().insert(format!("{kind} {name}"));
                }
            }
        }
        Self {
            services,
            scalers,
            routes,
            used: BTreeSet::new(),
        }
    }

    /// The Services that select these pods.
    fn services_selecting(&self, labels: &Value) -> Vec<(&'a str, &'a Value)> {
        let near = labels
            .as_object()
            .into_iter()
            .flatten()
            .filter_map(|(key, value)| self.services.get(&(key.as_str(), str_or_empty(value))));
        let selects = |item: &(&str, &Value)| {
            item.1["spec"]["selector"]
                .as_object()
                .into_iter()
                .flatten()
                .all(|(key, value)| labels[key] == *value)
        };
        near.flatten().copied().filter(selects).collect()
    }
}

impl ImportedWorkload {
    /// Its part in a datastore that hagen has rendered.
    pub(super) fn rendered(&self) -> Option<RenderedPod<'_>> {
        RenderedPod::from_labels(&self.labels)
    }

    /// Imports a workload. The error says why it cannot be.
    pub(super) fn import<'a>(
        related: &mut RelatedObjects<'a>,
        controller: &PodController<'_>,
        namespace: &str,
    ) -> Result<Self, String> {
        let object = &*controller.object;
        let name = controller.service.as_str();
        let kind = str_or_empty(&object["kind"]);
        let hook = str_or_empty(&object["metadata"]["annotations"]["helm.sh/hook"]);
        let mut spec = object["spec"].clone();
        strip_defaults::remove_nulls(&mut spec);
        let mut spec = spec.as_object().cloned().unwrap_or_default();
        let mut job_template = take_map(&mut spec, "jobTemplate");
        let mut job = take_map(&mut job_template, "spec");
        let mut template = take_map(if kind == "CronJob" { &mut job } else { &mut spec }, "template");
        let mut metadata = take_map(&mut template, "metadata");
        let mut pod = take_map(&mut template, "spec");
        let mut own = Self {
            kind: controller.kind.to_owned(),
            name: controller.name.to_owned(),
            labels: metadata.get("labels").cloned().unwrap_or_default(),
            pod: Value::Object(pod.clone()),
            ..Self::default()
        };
        if let Some(why) = &controller.unmanaged {
            insert_nonempty(&mut own.rest, "unmanaged", format!("{}/{}", own.kind, own.name));
            own.notes.push(format!(
                "hagen assesses {} {}, but does not render it: {why}.",
                own.kind, own.name
            ));
        }
        strip_defaults::strip_pod_defaults(&mut pod);
        own.extract_credentials(&mut pod, name);
        let first = pod
            .get_mut("containers")
            .and_then(Value::as_array_mut)
            .filter(|all| !all.is_empty())
            .map(|all| all.remove(0));
        let Some(Value::Object(mut first)) = first.filter(|first| first["image"].is_string()) else {
            return Err("it has no container with an image, so it is a patch or is cut off".to_owned());
        };
        strip_defaults::remove_defaults(&mut pod, &json!({"containers": []}));
        strip_defaults::remove_defaults(&mut first, &json!({"name": name}));
        insert_nonempty(
            &mut own.rest,
            "kind",
            matches!(kind, "StatefulSet" | "DaemonSet").then_some(kind),
        );
        container::import_image(&mut first, &mut own.fields, &mut own.rest);
        container::import_command(&mut first, &mut own.fields);
        [&mut spec, &mut job]
            .into_iter()
            .for_each(strip_defaults::strip_spec_defaults);
        match kind {
            "CronJob" => own.import_cron_job(&mut spec, &mut job)?,
            "Job" => own.import_job(&mut spec, &mut metadata),
            _ => {
                let labels = metadata.get("labels").cloned().unwrap_or_default();
                let selector = own.import_selector(&mut spec, &mut metadata)?;
                own.import_service(related, name, (&labels, &selector), &first);
                own.import_replicas(
                    related.scalers.get(&(controller.kind, controller.name)).copied(),
                    (kind, name),
                    &mut spec,
                );
                container::import_probes(&mut first, &mut own.fields);
                own.import_placement(&pod, &labels, namespace, &first);
                insert_nonempty(&mut own.fields, "selector", selector);
            }
        }
        own.import_grace_period(&mut pod);
        container::import_resources(&mut first, &mut own.fields);
        container::import_env(&mut first, &mut own.fields, &mut own.rest);
        insert_nonempty(&mut own.rest, "metadata", strip_defaults::user_metadata(object));
        insert_nonempty(&mut job_template, "spec", job);
        strip_defaults::remove_defaults(&mut job_template, &json!({"metadata": {}}));
        insert_nonempty(&mut spec, "jobTemplate", job_template);
        for (key, part) in [
            ("container", first),
            ("pod", pod),
            ("podMetadata", metadata),
            ("spec", spec),
        ] {
            insert_nonempty(&mut own.rest, key, part);
        }
        for field in [&mut own.fields, &mut own.rest]
            .into_iter()
            .flat_map(credentials::remove_remaining)
            .collect::<BTreeSet<_>>()
        {
            own.notes.push(format!(
                "`{field}` is left out, because it contains a credential. Add it again before you apply."
            ));
        }
        let unfilled = own.rest.values().flat_map(find_placeholders).collect::<BTreeSet<_>>();
        let notes = unfilled
            .into_iter()
            .map(|word| format!("`{word}` looks like a placeholder. It is kept as it is."));
        own.notes.extend(notes);
        own.note_public_routes(related);
        if !hook.is_empty() {
            own.notes.push(format!(
                "Helm runs it as a hook ({hook}). If you apply it with the rendered files, it runs at once and in no \
                 defined order. Leave it to Helm, or use `job.before`."
            ));
        } else if is_managed_by_helm(object) && controller.unmanaged.is_none() {
            own.notes.push(HELM_HANDOVER.to_owned());
        }
        Ok(own)
    }

    pub(super) fn pod_in<'a>(&'a self, objects: &NamespaceObjects<'a>) -> WorkloadPod<'a, Value> {
        let object = objects.find(&self.kind, &self.name);
        WorkloadPod {
            kind: &self.kind,
            name: &self.name,
            namespace: objects.namespace,
            object,
            spec: &self.pod,
        }
    }

    fn extract_credentials(&mut self, pod: &mut JsonFields, name: &str) {
        let secret = credentials::imported_secret(name);
        let keys = credentials::extract_from_pod(pod, &secret);
        if !keys.is_empty() {
            let keys = keys.join(", ");
            self.notes.push(format!(
                "A blueprint must not contain credentials. Before you apply, create the Secret {secret} with: {keys}."
            ));
        }
    }

    fn note_public_routes(&mut self, related: &RelatedObjects<'_>) {
        let routes = self
            .addresses
            .iter()
            .filter_map(|address| related.routes.get(address.as_str()))
            .flatten();
        let found: Vec<&str> = routes
            .map(String::as_str)
            .collect::<BTreeSet<_>>()
            .into_iter()
            .collect();
        if !found.is_empty() {
            insert_nonempty(&mut self.rest, "exposed", true);
            self.notes.push(format!(
                "It is exposed through {}, which hagen does not manage.",
                found.join(", ")
            ));
        }
    }

    fn import_cron_job(&mut self, spec: &mut JsonFields, job: &mut JsonFields) -> Result<(), String> {
        let written = spec.get("schedule").map_or("", str_or_empty).to_owned();
        let Some(plain) = cron::plain_schedule(&written) else {
            return Err(format!("hagen does not understand its schedule `{written}`"));
        };
        if cron::job_schedule(&plain) == written {
            spec.shift_remove("schedule");
        } else {
            self.notes.push(KEPT_SCHEDULE.to_owned());
        }
        insert_nonempty(&mut self.fields, "schedule", plain);
        let mut settings = take_job_settings(job);
        let concurrency = take_if(spec, "concurrencyPolicy", |item| item.as_str().map(str::to_lowercase));
        insert_nonempty(
            &mut settings,
            "concurrency",
            concurrency.unwrap_or_else(|| "allow".to_owned()),
        );
        strip_defaults::remove_defaults(
            spec,
            &json!({"successfulJobsHistoryLimit": 3, "failedJobsHistoryLimit": 1}),
        );
        insert_nonempty(&mut self.fields, "job", settings);
        Ok(())
    }

    fn import_job(&mut self, spec: &mut JsonFields, metadata: &mut JsonFields) {
        // The server makes the selector of a Job, and its labels.
        if !spec.contains_key("manualSelector") {
            spec.shift_remove("selector");
            let mut labels = take_map(metadata, "labels");
            labels.retain(|key, _| !key.ends_with("controller-uid") && !key.ends_with("job-name"));
            insert_nonempty(metadata, "labels", labels);
        }
        self.fields.insert("job".to_owned(), take_job_settings(spec).into());
    }

    fn import_selector(&mut self, spec: &mut JsonFields, metadata: &mut JsonFields) -> Result<Value, String> {
        let whole = take_map(spec, "selector");
        let mut labels = take_map(metadata, "labels");
        let selector = whole
            .get("matchLabels")
            .and_then(Value::as_object)
            .unwrap_or(&labels)
            .clone();
        if selector.is_empty() || whole.is_empty() {
            return Err("it has no selector".to_owned());
        }
        insert_nonempty(
            spec,
            "selector",
            whole.contains_key("matchExpressions").then_some(whole),
        );
        labels.retain(|key, _| !selector.contains_key(key));
        insert_nonempty(metadata, "labels", labels);
        Ok(selector.into())
    }

    /// Takes the Service of the workload's name, or else the first one with an address that no other workload has
    /// taken.
    fn import_service<'a>(
        &mut self,
        related: &mut RelatedObjects<'a>,
        name: &str,
        (labels, selector): (&Value, &Value),
        container: &JsonFields,
    ) {
        let all = related.services_selecting(labels);
        self.addresses = all.iter().map(|(name, _)| (*name).to_owned()).collect();
        let has_balancer = all.len() > 1 && all.iter().any(|(_, service)| service["spec"]["type"] == "LoadBalancer");
        insert_nonempty(&mut self.rest, "exposed", has_balancer.then_some(true));
        let is_rendered = !self.rest.contains_key("unmanaged");
        let free = all.into_iter().filter(|(service_name, item)| {
            !is_rendered || !related.used.contains(service_name) && item["metadata"]["ownerReferences"][0].is_null()
        });
        let Some((own, service)) = free.min_by_key(|(service_name, item)| {
            (
                *service_name != name,
                item["spec"]["clusterIP"] == "None",
                *service_name,
            )
        }) else {
            return;
        };
        related.used.extend(is_rendered.then_some(own));
        let mut spec = service["spec"].clone();
        strip_defaults::remove_nulls(&mut spec);
        let mut spec = spec.as_object().cloned().unwrap_or_default();
        strip_defaults::strip_service_defaults(&mut spec, service["metadata"]["uid"].is_string());
        strip_defaults::remove_defaults(&mut spec, &json!({"selector": selector}));
        if let Some(first) = strip_defaults::maps_mut(&mut spec, "ports").next()
            && let Some(port) = first
                .get("port")
                .and_then(Value::as_u64)
                .filter(|_| !first.contains_key("protocol"))
            && let Some(target) = port_number(container, first.get("targetPort").unwrap_or(&port.into()))
        {
            first.retain(|key, value| key != "port" && (key != "targetPort" || value.is_string()));
            let called = first
                .get("appProtocol")
                .or_else(|| first.get("name"))
                .map_or("", str_or_empty);
            let protocol = ["grpc", "tcp"].into_iter().find(|item| called.starts_with(item));
            insert_nonempty(&mut self.fields, "port", target);
            insert_nonempty(&mut self.fields, "servicePort", (port != target).then_some(port));
            insert_nonempty(&mut self.fields, "protocol", protocol);
        }
        strip_defaults::remove_defaults(&mut spec, &json!({"ports": [{}]}));
        self.rest.insert("service".to_owned(), spec.into());
        insert_nonempty(
            &mut self.rest,
            "serviceMetadata",
            strip_defaults::user_metadata(service),
        );
        insert_nonempty(&mut self.rest, "serviceName", (own != name).then_some(own));
        self.objects.extend(is_rendered.then(|| ("Service", own.to_owned())));
    }

    fn import_replicas(&mut self, scaler: Option<&Value>, (kind, name): (&str, &str), spec: &mut JsonFields) {
        // KEDA scales to zero and back by itself. Under another autoscaler, zero means that somebody stopped the
        // workload.
        let may_idle = scaler.is_some_and(|item| {
            item["kind"] == "ScaledObject"
                || item["spec"]["minReplicas"] == 0
                || !array_or_empty(&item["metadata"]["ownerReferences"]).is_empty()
        });
        let written = take_if(spec, "replicas", |item| {
            item.as_u64().filter(|count| {
                if *count == 0 {
                    may_idle
                } else {
                    *count <= 10_000 || scaler.is_some()
                }
            })
        });
        if spec.get("replicas").is_some_and(|count| *count == 0) {
            self.notes.push(
                "It is stopped. `adopted.spec.replicas` keeps it at 0 and takes precedence. Remove that field to \
                 start it."
                    .to_owned(),
            );
        }
        let mut least = written.unwrap_or(1).clamp(1, 10_000);
        let mut replicas = json!({"min": least});
        if let Some(scaler) = scaler {
            let scaler_name = str_or_empty(&scaler["metadata"]["name"]);
            least = scaler["spec"]["minReplicas"]
                .as_u64()
                .or_else(|| scaler["spec"]["minReplicaCount"].as_u64())
                .unwrap_or(1)
                .clamp(1, 10_000);
            let targets = utilization_targets(scaler);
            replicas = json!({"min": least});
            if let Some((targets, most)) = targets.zip(scaler["spec"]["maxReplicas"].as_u64()) {
                replicas["max"] = most.into();
                insert_nonempty(&mut self.fields, "autoscale", targets);
                insert_nonempty(
                    &mut self.rest,
                    "autoscalerMetadata",
                    strip_defaults::user_metadata(scaler),
                );
                self.objects.push(("HorizontalPodAutoscaler", scaler_name.to_owned()));
            } else {
                self.notes.push(format!(
                    "The autoscaler {scaler_name} sets its replicas. hagen does not manage it, because a blueprint \
                     cannot express all of its settings."
                ));
            }
            insert_nonempty(
                &mut self.rest,
                "autoscaler",
                (scaler_name != name || !self.fields.contains_key("autoscale")).then_some(scaler_name),
            );
        }
        if kind == "DaemonSet" {
            self.notes
                .push("A DaemonSet has one pod on each node, regardless of `replicas`.".to_owned());
        }
        insert_nonempty(&mut self.fields, "replicas", replicas);
        let strategy = spec.get("strategy").cloned().unwrap_or_default();
        let count = |key: &str, round: u64| match &strategy["rollingUpdate"][key] {
            Value::Number(number) => number.as_u64().unwrap_or(1),
            share => {
                (least
                    * str_or_empty(share)
                        .trim_end_matches('%')
                        .parse::<u64>()
                        .unwrap_or(25)
                        .min(1000)
                    + round)
                    / 100
            }
        };
        let (unavailable, surge) = if strategy["type"] == "Recreate" {
            (least, 0)
        } else {
            (count("maxUnavailable", 0), count("maxSurge", 99))
        };
        let rollout = json!({"maxUnavailable": unavailable.max(u64::from(surge == 0)), "maxSurge": surge});
        insert_nonempty(&mut self.fields, "rollout", (kind == "Deployment").then_some(rollout));
    }

    /// Writes Kubernetes' own behaviour where hagen's defaults differ from it.
    fn import_placement(&mut self, pod: &JsonFields, labels: &Value, namespace: &str, container: &JsonFields) {
        let rules = placement_rules(pod, labels, namespace);
        let mode = |domain| spread_mode(&rules.0, domain);
        insert_nonempty(
            &mut self.fields,
            "spread",
            json!({"zone": mode(PodDomain::Zone), "node": mode(PodDomain::Node)}),
        );
        let tolerations = pod.get("tolerations").map_or(&[][..], array_or_empty);
        let lost = tolerations
            .iter()
            .find(|item| item["key"] == "node.kubernetes.io/unreachable");
        insert_nonempty(
            &mut self.fields,
            "toleration",
            lost.and_then(|item| duration_text(&item["tolerationSeconds"]))
                .unwrap_or_else(|| "5m".to_owned()),
        );
        let hook = container.get("lifecycle").map(|item| &item["preStop"]);
        let exec_sleep = |hook: &Value| {
            let line: Vec<&str> = array_or_empty(&hook["exec"]["command"])
                .iter()
                .map(str_or_empty)
                .collect();
            line.join(" ").rsplit_once("sleep ")?.1.trim().parse::<u64>().ok()
        };
        let wait = hook
            .and_then(|hook| hook["sleep"]["seconds"].as_u64().or_else(|| exec_sleep(hook)))
            .unwrap_or(0);
        insert_nonempty(
            &mut self.fields,
            "shutdown",
            json!({"drain": duration_text(&wait.into())}),
        );
    }

    fn import_grace_period(&mut self, pod: &mut JsonFields) {
        if let Some(grace) = take_if(pod, "terminationGracePeriodSeconds", |item| {
            duration_text(item).filter(|_| *item != 0)
        }) {
            self.fields.entry("shutdown").or_insert_with(|| json!({"drain": "0s"}))["grace"] = grace.into();
        }
    }
}

/// The Services that a part of an Ingress or a route leads to.
fn backend_services(value: &Value) -> Vec<&str> {
    let names = [&value["service"]]
        .into_iter()
        .chain(array_or_empty(&value["backendRefs"]))
        .filter_map(|item| item["name"].as_str());
    let inner = array_or_empty(value)
        .iter()
        .chain(value.as_object().into_iter().flat_map(JsonFields::values));
    names.chain(inner.flat_map(backend_services)).collect()
}

/// The texts in a value that may never have been filled in.
fn find_placeholders(value: &Value) -> Vec<&str> {
    let placeholder = value.as_str().filter(|text| is_placeholder(text));
    let inner = array_or_empty(value)
        .iter()
        .chain(value.as_object().into_iter().flat_map(JsonFields::values));
    placeholder
        .into_iter()
        .chain(inner.flat_map(find_placeholders))
        .collect()
}

/// The settings of one run of a job.
fn take_job_settings(job: &mut JsonFields) -> JsonFields {
    let mut settings = JsonFields::new();
    insert_nonempty(
        &mut settings,
        "deadline",
        take_if(job, "activeDeadlineSeconds", |item| {
            duration_text(item).filter(|_| *item != 0)
        }),
    );
    insert_nonempty(
        &mut settings,
        "retries",
        take_if(job, "backoffLimit", |item| item.as_u64().filter(|count| *count <= 100)),
    );
    settings
}

/// The targets of an autoscaler, if it has nothing that the language lacks.
fn utilization_targets(scaler: &Value) -> Option<JsonFields> {
    let spec = &scaler["spec"];
    if scaler["apiVersion"] != "autoscaling/v2"
        || !spec["behavior"].is_null()
        || !array_or_empty(&scaler["metadata"]["ownerReferences"]).is_empty()
    {
        return None;
    }
    let target = |metric: &Value| {
        let name = Some(str_or_empty(&metric["resource"]["name"])).filter(|name| ["cpu", "memory"].contains(name))?;
        let share = metric["resource"]["target"]["averageUtilization"]
            .as_u64()
            .filter(|share| (1..=100).contains(share))?;
        Some((name.to_owned(), format!("{share}%").into()))
    };
    array_or_empty(&spec["metrics"])
        .iter()
        .map(target)
        .collect::<Option<JsonFields>>()
        .filter(|all| !all.is_empty())
}
