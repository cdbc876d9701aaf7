//! The objects of an adopted workload: fields derived from the blueprint, overlaid with the remaining imported fields.
//!
//! Fields with Kubernetes' default value are omitted, because any addition to a pod would restart it.

use serde::Serialize;
use serde_json::{Map, Value, json};

use super::common::{self, ObjectIdentity, ObjectLabels, drop_empty};
use super::connections::ConnectionSettings;
use super::variables::referenced_names;
use super::{connections, workload};
use crate::blueprint::cron;
use crate::blueprint::pod_fields::CONTAINER_LISTS;
use crate::blueprint::raw::cluster_spec::KeptGroup;
use crate::blueprint::raw::{self, Adopted, SpreadMode, WorkloadKind};
use crate::blueprint::service::{LIVENESS, READINESS, STARTUP};
use crate::blueprint::{Blueprint, NeedTarget, Region, Service, names};
use crate::kubernetes::scheduling::PodDomain;
use crate::plan::calls;

/// One object of the file.
#[derive(Serialize)]
pub(super) struct AdoptedObject {
    version: &'static str,
    kind: &'static str,
    metadata: Value,
    spec: Value,
}

/// A workload in a region.
pub(super) struct AdoptedWorkload<'a> {
    pub(super) blueprint: &'a Blueprint,
    pub(super) region: &'a Region,
    pub(super) service: &'a Service,
    pub(super) rest: &'a Adopted,
    pub(super) settings: &'a ConnectionSettings,
}

/// Lays the rest over derived fields. Maps are merged, except those whose parts only make sense together.
fn merge_fields(mut derived: Value, rest: &Map<String, Value>) -> Value {
    drop_empty(&mut derived);
    for (key, value) in rest {
        let is_whole = matches!(key.as_str(), "selector" | "strategy");
        derived[key] = match (derived.get(key), value.as_object()) {
            (Some(own @ Value::Object(_)), Some(rest)) if !is_whole => merge_fields(own.clone(), rest),
            _ => value.clone(),
        };
    }
    derived
}

fn list_items<'a>(rest: &'a Map<String, Value>, key: &str) -> impl Iterator<Item = Value> + use<'a> {
    rest.get(key).and_then(Value::as_array).into_iter().flatten().cloned()
}

/// Puts derived items in front of a list of the rest.
fn prepend_items(map: &mut Value, key: &str, items: Vec<Value>) {
    let all: Vec<Value> = items
        .into_iter()
        .chain(map.get(key).and_then(Value::as_array).into_iter().flatten().cloned())
        .collect();
    if !all.is_empty() {
        map[key] = Value::Array(all);
    }
}

impl AdoptedWorkload<'_> {
    /// The workload, its Service and its autoscaler.
    pub(super) fn build_objects(&self, labels: &ObjectLabels) -> Vec<AdoptedObject> {
        let service = self.service;
        let rest = self.rest;
        let metadata = |name: &str| {
            let annotations = json!({(names::ADOPTED): "true"});
            json!({"name": name, "namespace": self.blueprint.namespace, "labels": labels, "annotations": annotations})
        };
        let (version, kind, spec) = self.workload_spec();
        let mut spec = merge_fields(spec, &rest.spec.0);
        if service.spec.is_job() && !self.region.is_primary() {
            spec["suspend"] = json!(true);
        }
        let mut all = vec![AdoptedObject {
            version,
            kind,
            metadata: merge_fields(metadata(&service.name), &rest.metadata.0),
            spec,
        }];
        all.extend(rest.service.as_ref().map(|own| AdoptedObject {
            version: "v1",
            kind: "Service",
            metadata: merge_fields(metadata(service.service_address().0), &rest.service_metadata.0),
            spec: self.service_spec(&own.0),
        }));
        all.extend(self.autoscaler_spec(kind).map(|spec| AdoptedObject {
            version: "autoscaling/v2",
            kind: "HorizontalPodAutoscaler",
            metadata: merge_fields(
                metadata(rest.autoscaler.as_ref().map_or(&service.name, |name| name.as_str())),
                &rest.autoscaler_metadata.0,
            ),
            spec,
        }));
        all
    }

    /// Whether a NetworkPolicy must admit it by its labels. Other jobs keep their pod template as it was adopted.
    fn calls_confined_pods(&self) -> bool {
        let blueprint = self.blueprint;
        calls::needs_with_fallbacks(self.service)
            .iter()
            .any(|need| match need.target {
                NeedTarget::Service => blueprint.service(&need.name).is_some_and(Service::is_confined),
                NeedTarget::Postgres => blueprint
                    .postgres(&need.name)
                    .filter(|target| target.has_pool() || !blueprint.merged_cluster(target).keeps(KeptGroup::Network))
                    .is_some_and(|target| target.is_self_hosted() && target.on_kubernetes()),
                NeedTarget::Redis => blueprint.redis(&need.name).is_some_and(|target| target.on_kubernetes()),
                NeedTarget::External | NeedTarget::Storage | NeedTarget::Broker => false,
            })
    }

    fn selector(&self) -> ObjectLabels {
        if self.service.spec.is_job() && !self.calls_confined_pods() {
            ObjectLabels::new()
        } else {
            common::pod_selector(self.blueprint, ObjectIdentity::service(&self.service.name))
        }
    }

    fn workload_spec(&self) -> (&'static str, &'static str, Value) {
        let service = self.service;
        let spec = &self.service.spec;
        let template = self.pod_template();
        if spec.is_job() {
            let job = spec.job.clone().unwrap_or_default();
            let suspend = (!self.region.is_primary()).then_some(true);
            let mut run = json!({
                "activeDeadlineSeconds": job.deadline.map(|deadline| deadline.secs()),
                "backoffLimit": job.retries,
                "template": template
            });
            drop_empty(&mut run);
            let Some(schedule) = &spec.schedule else {
                run["suspend"] = json!(suspend);
                return ("batch/v1", "Job", run);
            };
            let cron_spec = json!({
                "schedule": cron::job_schedule(schedule.as_str()),
                "suspend": suspend,
                "concurrencyPolicy": job.concurrency.map(raw::Concurrency::concurrency_policy),
                "successfulJobsHistoryLimit": job.history,
                "failedJobsHistoryLimit": job.history,
                "jobTemplate": {"spec": run},
            });
            return ("batch/v1", "CronJob", cron_spec);
        }
        let is_scaled = service.autoscaled(self.region)
            || (self.rest.autoscaler.is_some() && !service.is_scaled_to_zero(self.region));
        let replicas =
            (!is_scaled && self.rest.kind != WorkloadKind::DaemonSet).then(|| service.replicas(self.region).0);
        let rollout = &spec.rollout;
        let least = spec.replicas.min;
        let is_default = (rollout.max_unavailable, rollout.max_surge) == (least / 4, least.div_ceil(4));
        let strategy = (!is_default && service.is_deployment()).then(|| {
            json!({
                "type": "RollingUpdate",
                "rollingUpdate": {"maxUnavailable": rollout.max_unavailable, "maxSurge": rollout.max_surge}
            })
        });
        let kind = match self.rest.kind {
            WorkloadKind::Deployment => "Deployment",
            WorkloadKind::StatefulSet => "StatefulSet",
            WorkloadKind::DaemonSet => "DaemonSet",
        };
        let selector = json!({"matchLabels": self.selector()});
        (
            "apps/v1",
            kind,
            json!({"replicas": replicas, "selector": selector, "strategy": strategy, "template": template}),
        )
    }

    fn pod_template(&self) -> Value {
        let service = self.service;
        let spec = &self.service.spec;
        let is_movable = !spec.is_job() && self.rest.kind != WorkloadKind::DaemonSet;
        let metadata = merge_fields(json!({"labels": self.selector()}), &self.rest.pod_metadata.0);
        // Add no constraint that the pod's anti-affinity already enforces.
        let rules = raw::placement_rules(&self.rest.pod.0, &metadata["labels"], &self.blueprint.namespace);
        let modes = [(PodDomain::Zone, spec.spread.zone), (PodDomain::Node, spec.spread.node)];
        let [zone, node] = modes.map(|(domain, mode)| {
            if mode == raw::spread_mode(rules.0.iter().filter(|rule| !rule.is_spread()), domain) {
                SpreadMode::None
            } else {
                mode
            }
        });
        let zone = self.blueprint.zone_spread(self.region, zone);
        let is_spread = is_movable && (zone, node) != (SpreadMode::None, SpreadMode::None);
        let derived = json!({
            "priorityClassName": spec.tier.as_ref().map(
                |tier| names::priority_class(&self.blueprint.namespace, tier.as_str())
            ),
            "terminationGracePeriodSeconds": Some(service.grace.secs()).filter(|grace| *grace != 30),
            "topologySpreadConstraints": is_spread.then(
                || common::spread_constraints(zone, node, &self.selector(), service.is_deployment())
            ),
            "tolerations": (is_movable && service.toleration.secs() != 300).then(
                || common::node_loss_tolerations(service.toleration)
            ),
        });
        let mut pod = merge_fields(derived, &self.rest.pod.0);
        let mut container = self.container_spec();
        let authorities = self.settings.authorities.iter();
        let (volumes, mounts) = authorities
            .map(|(name, secret, at)| connections::authority_volume(name, secret, at))
            .unzip();
        prepend_items(&mut container, "volumeMounts", mounts);
        prepend_items(&mut pod, "volumes", volumes);
        prepend_items(&mut pod, "containers", vec![container]);
        for list in CONTAINER_LISTS {
            for container in pod.get_mut(list).and_then(Value::as_array_mut).into_iter().flatten() {
                self.settings.fill_container(service, container);
                if let Some(Value::String(image)) = container.get_mut("image") {
                    *image = self.blueprint.image_in(self.region, image);
                }
            }
        }
        let mut template = json!({"metadata": metadata, "spec": pod});
        drop_empty(&mut template);
        template
    }

    fn container_spec(&self) -> Value {
        let service = self.service;
        let spec = &self.service.spec;
        let amounts = |cpu: Option<String>, memory: Option<String>| {
            merge_fields(json!({"cpu": cpu, "memory": memory}), &Map::new())
        };
        let requests = &spec.resources.requests;
        let limits = &spec.resources.limits;
        let mut resources = json!({
            "requests": amounts(
                requests.cpu.map(|value| value.to_string()),
                requests.memory.map(|value| value.kubernetes())
            ),
            "limits": amounts(limits.cpu.map(|value| value.to_string()), limits.memory.map(|value| value.kubernetes())),
        });
        drop_empty(&mut resources);
        let probe = |probe: &Option<raw::Probe>, failures: u32| {
            let probe = probe.as_ref()?;
            let times = json!({
                "initialDelaySeconds": probe.initial_delay.map(|value| value.secs()).filter(|delay| *delay > 0),
                "periodSeconds": Some(probe.period.secs()).filter(|period| *period != 10),
                "timeoutSeconds": Some(probe.timeout.secs()).filter(|timeout| *timeout != 1),
                "failureThreshold": Some(probe.failures.unwrap_or(failures)).filter(|failures| *failures != 3),
            });
            Some(merge_fields(
                times,
                workload::probe_action(spec, Some(probe), json!(spec.port)).as_object()?,
            ))
        };
        let waits = common::pre_stop(self.blueprint.spec.platform.kubernetes.minor(), spec.shutdown.drain);
        let has_own_hook = self
            .rest
            .container
            .0
            .get("lifecycle")
            .is_some_and(|hooks| hooks.get("preStop").is_some());
        let derived = json!({
            "name": service.name,
            "image": spec.image.as_ref().map(ToString::to_string).or_else(|| self.rest.image.clone()),
            "command": spec.command,
            "args": spec.args,
            "resources": resources,
            "startupProbe": probe(&spec.probes.startup, STARTUP.failures),
            "livenessProbe": probe(&spec.probes.liveness, LIVENESS.failures),
            "readinessProbe": probe(&spec.probes.readiness, READINESS.failures),
            "lifecycle": waits.filter(|_| spec.port != 0 && !has_own_hook).map(|hook| json!({"preStop": hook})),
        });
        let mut container = merge_fields(derived, &self.rest.container.0);
        let env = self.env_vars();
        if !env.is_empty() {
            container["env"] = Value::Array(env);
        }
        container
    }

    /// The variables, all in the container: those of `order` first, then the others by name, then those that name
    /// others.
    fn env_vars(&self) -> Vec<Value> {
        let settings = self.settings;
        let own = &self.service.spec.env;
        // The written text counts, because a ConfigMap's differs where it has `$$(`.
        let plain = |(name, value): (&String, &String)| {
            json!({
                "name": name,
                "value": own.get(name.as_str()).map_or(value, |text| &text.0)
            })
        };
        let is_computed = |name: &str| settings.computed.iter().any(|(own, _)| own == name);
        let data = settings
            .data
            .iter()
            .filter(|(name, _)| !is_computed(name) && !settings.secrets.contains_key(*name));
        let mut all: Vec<Value> = list_items(&self.rest.container.0, "env")
            .filter(|entry| !self.service.fills_variable(entry))
            .chain(data.map(plain))
            .chain(workload::env_vars(settings))
            .collect();
        // Kubernetes expands only earlier variables, so a dependency's password precedes the text that contains it.
        let is_ordered = |name: &str| self.rest.order.iter().any(|known| known == name);
        let mut order: Vec<&str> = (settings.computed.iter())
            .filter(|(name, _)| is_ordered(name) && !own.contains_key(name.as_str()))
            .flat_map(|(_, value)| referenced_names(value))
            .filter(|name| !is_ordered(name))
            .collect();
        order.extend(self.rest.order.iter().map(String::as_str));
        // A name may occur twice; each occurrence takes the name's next position.
        let mut places: Vec<Option<&str>> = order.into_iter().map(Some).collect();
        all.sort_by_cached_key(|variable| {
            let name = variable["name"].as_str().unwrap_or_default();
            let place = places.iter().position(|known| *known == Some(name));
            place.into_iter().for_each(|at| places[at] = None);
            (
                place.unwrap_or(usize::MAX),
                is_computed(name),
                if is_computed(name) {
                    String::new()
                } else {
                    name.to_owned()
                },
            )
        });
        all
    }

    fn service_spec(&self, rest: &Map<String, Value>) -> Value {
        let port = self.service.service_address().1;
        let target = self.service.spec.port;
        let mut spec = merge_fields(json!({"selector": self.selector()}), rest);
        let mut ports: Vec<Value> = list_items(rest, "ports").collect();
        // The first port of the rest is the service's own.
        if target != 0 {
            let more = ports.first().and_then(Value::as_object).cloned().unwrap_or_default();
            ports.splice(
                ..ports.len().min(1),
                [merge_fields(json!({"port": port, "targetPort": target}), &more)],
            );
        }
        if !ports.is_empty() {
            spec["ports"] = Value::Array(ports);
        }
        spec
    }

    fn autoscaler_spec(&self, kind: &str) -> Option<Value> {
        let service = self.service;
        let wanted = service
            .spec
            .autoscale
            .as_ref()
            .filter(|_| service.autoscaled(self.region))?;
        let (min, max) = service.replicas(self.region);
        let metrics = [("cpu", wanted.cpu), ("memory", wanted.memory)]
            .into_iter()
            .filter_map(|(name, share)| {
                let target = json!({"type": "Utilization", "averageUtilization": share?.floor().max(1)});
                Some(json!({"type": "Resource", "resource": {"name": name, "target": target}}))
            });
        let window =
            |seconds: u64, usual: u64| (seconds != usual).then(|| json!({"stabilizationWindowSeconds": seconds}));
        let mut behavior = json!({
            "scaleUp": window(wanted.scale_up_stabilization.secs(), 0),
            "scaleDown": window(wanted.scale_down_stabilization.secs(), 300)
        });
        drop_empty(&mut behavior);
        let mut spec = json!({
            "scaleTargetRef": {"apiVersion": "apps/v1", "kind": kind, "name": service.name},
            "minReplicas": min,
            "maxReplicas": max,
            "metrics": metrics.collect::<Vec<_>>(),
            "behavior": behavior,
        });
        drop_empty(&mut spec);
        Some(spec)
    }
}
