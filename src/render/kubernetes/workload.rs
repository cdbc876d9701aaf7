//! The Deployment of a service: how many, how it starts, stops, is probed, spread and confined.

use std::collections::BTreeSet;

use serde::Serialize;
use serde_json::{Map, Value, json};

use super::block_pod::PodMerge;
use super::common::{self, ObjectIdentity, ObjectLabels, pre_stop};
use super::connections::{ConnectionSettings, build_settings, secret_entry};
use super::{gates, mesh, mounts};
use crate::blueprint::raw::block::{KeptPart, PROBES};
use crate::blueprint::service::{LIVENESS, PROBE_TIMEOUT, ProbeDefault, READINESS, STARTUP};
use crate::blueprint::units::Duration;
use crate::blueprint::{Blueprint, Region, Service, names, raw};
use crate::plan::connections::ServiceClient;

#[derive(Serialize)]
pub(super) struct DeploymentContext {
    /// `None` under an autoscaler (R-K8-10).
    replicas: Option<u32>,
    cold: bool,
    max_unavailable: u32,
    max_surge: u32,
    pod_labels: ObjectLabels,
    pod_annotations: ObjectLabels,
    grace: u64,
    priority_class: Option<String>,
    pull_secrets: Vec<Value>,
    spread: Vec<Value>,
    tolerations: Value,
    pod_security: Value,
    container_security: Value,
    init_containers: Vec<Value>,
    image: String,
    command: Vec<raw::Verbatim>,
    args: Vec<raw::Verbatim>,
    /// 0 for a worker or a job.
    port: u16,
    more_ports: Vec<NamedPort>,
    metrics_port: Option<u16>,
    has_config: bool,
    env: Vec<Value>,
    /// A worker has only the probes that are written.
    startup: Option<WorkloadProbeSpec>,
    liveness: Option<WorkloadProbeSpec>,
    readiness: Option<WorkloadProbeSpec>,
    pre_stop: Option<Value>,
    requests: Value,
    limits: Value,
    mounts: Vec<Value>,
    volumes: Vec<Value>,
}

#[derive(Serialize)]
struct NamedPort {
    name: String,
    port: u16,
}

#[derive(Serialize)]
struct WorkloadProbeSpec {
    action: Value,
    initial_delay: Option<u64>,
    period: u64,
    timeout: u64,
    failures: u32,
}

/// The Deployment of a service in a region.
pub(super) fn deployment_context(
    blueprint: &Blueprint,
    region: &Region,
    client: &ServiceClient<'_>,
    settings: &ConnectionSettings,
) -> DeploymentContext {
    let service = client.service;
    let spec = &service.spec;
    let identity = ObjectIdentity::service(&service.name);
    let replicas = service.replicas(region).0;
    let (mounts, mut volumes) = mounts::mounts_and_volumes(service, settings);
    let mut init_containers = Vec::new();
    for gate in gates::client_gates(blueprint, region, service) {
        init_containers.push(gate.container);
        volumes.extend(gate.volumes);
    }
    let resources = &spec.resources;
    let mut limits = Map::new();
    let keeps_limits = service.block.is_some() && service.keeps(KeptPart::Resources);
    let memory_limit = if keeps_limits {
        resources.limits.memory
    } else {
        resources.memory_limit()
    };
    limits.extend(memory_limit.map(|memory| ("memory".to_owned(), json!(memory.kubernetes()))));
    limits.extend(
        resources
            .limits
            .cpu
            .map(|cpu| ("cpu".to_owned(), json!(cpu.to_string()))),
    );
    let (pod_security, container_security) = security_contexts(service);
    let ignored = ObjectLabels::new();
    DeploymentContext {
        replicas: (!service.autoscaled(region)).then_some(replicas),
        cold: replicas == 0,
        max_unavailable: spec.rollout.max_unavailable,
        max_surge: spec.rollout.max_surge,
        pod_labels: pod_labels(blueprint, region, service),
        pod_annotations: pod_annotations(blueprint, service, settings),
        grace: service.grace.secs(),
        priority_class: spec
            .tier
            .as_ref()
            .map(|tier| names::priority_class(&blueprint.namespace, tier.as_str())),
        pull_secrets: common::pull_secrets(blueprint),
        spread: common::spread_constraints(
            blueprint.zone_spread(region, spec.spread.zone),
            spec.spread.node,
            &common::pod_selector(blueprint, identity),
            true,
        ),
        tolerations: common::node_loss_tolerations(service.toleration),
        pod_security,
        container_security,
        init_containers,
        image: blueprint.required_image_in(region, spec.image.as_ref()),
        command: spec.command.clone(),
        args: spec.args.clone(),
        port: spec.port,
        more_ports: spec
            .ports
            .iter()
            .map(|(name, port)| NamedPort {
                name: name.to_string(),
                port: *port,
            })
            .collect(),
        metrics_port: spec.metrics().port.filter(|port| *port != spec.port),
        has_config: settings.data != ignored,
        env: env_vars(settings),
        startup: startup_probe(spec),
        liveness: build_probe(spec, spec.probes.liveness.as_ref(), LIVENESS),
        readiness: build_probe(spec, spec.probes.readiness.as_ref(), READINESS),
        pre_stop: pre_stop(blueprint.spec.platform.kubernetes.minor(), spec.shutdown.drain).filter(|_| spec.port != 0),
        requests: json!({"cpu": resources.cpu().to_string(), "memory": resources.memory().kubernetes()}),
        limits: Value::Object(limits),
        mounts,
        volumes,
    }
}

/// The `securityContext` of the pod, and that of its container.
fn security_contexts(service: &Service) -> (Value, Value) {
    let security = &service.spec.security;
    match security.run_as_user() {
        None => (json!({}), json!({})),
        Some(user) if security.follows_image() => (json!({"runAsUser": user}), json!({})),
        Some(user) => (common::pod_security(user), common::container_security()),
    }
}

/// The pod of a service before its block is merged.
pub(crate) struct DerivedPod {
    /// The pod template, without its placement and the timing of its probes.
    pub template: Value,
    pub selector: ObjectLabels,
    /// The names of the main container's variables.
    pub variables: BTreeSet<String>,
    /// The keys of the service's ConfigMap, if it has one.
    pub config_keys: Option<BTreeSet<String>>,
}

impl DerivedPod {
    pub(crate) fn new(merge: PodMerge<'_>) -> Self {
        let PodMerge {
            blueprint,
            region,
            service,
            ..
        } = merge;
        let client = merge.client();
        let settings = build_settings(blueprint, region, &client);
        let context = deployment_context(blueprint, region, &client, &settings);
        let mut template = context.job_pod(&service.name);
        let container = &mut template["spec"]["containers"][0];
        let ports = service.named_ports().into_iter();
        container["ports"] = ports
            .map(|(name, number)| json!({"name": name, "containerPort": number}))
            .collect();
        for (key, probe) in PROBES
            .into_iter()
            .zip([context.readiness, context.liveness, context.startup])
        {
            container[key] = probe.map(|probe| probe.action).into();
        }
        common::drop_empty(container);
        let computed = settings.computed.iter().map(|(name, _)| name);
        Self {
            template,
            selector: common::pod_selector(blueprint, ObjectIdentity::service(&service.name)),
            variables: settings
                .data
                .keys()
                .chain(settings.secrets.keys())
                .chain(computed)
                .cloned()
                .collect(),
            config_keys: (context.has_config || !settings.notes.is_empty())
                .then(|| settings.data.into_keys().collect()),
        }
    }
}

impl DeploymentContext {
    /// The pod of a job: that of a service, without what keeps one available.
    pub(super) fn job_pod(&self, name: &str) -> Value {
        let mut container = json!({
            "name": name,
            "image": self.image,
            "imagePullPolicy": "IfNotPresent",
            "command": self.command,
            "args": self.args,
            "envFrom": self.has_config.then(|| json!([{"configMapRef": {"name": name}}])),
            "env": self.env,
            "resources": {"requests": self.requests, "limits": self.limits},
            "securityContext": self.container_security,
            "volumeMounts": self.mounts,
        });
        common::drop_empty(&mut container["resources"]);
        common::drop_empty(&mut container);
        let mut spec = json!({
            "restartPolicy": "Never",
            "serviceAccountName": name,
            "automountServiceAccountToken": false,
            "enableServiceLinks": false,
            "priorityClassName": self.priority_class,
            "imagePullSecrets": self.pull_secrets,
            "terminationGracePeriodSeconds": self.grace,
            "securityContext": self.pod_security,
            "initContainers": self.init_containers,
            "containers": [container],
            "volumes": self.volumes,
        });
        common::drop_empty(&mut spec);
        json!({"metadata": {"labels": self.pod_labels, "annotations": self.pod_annotations}, "spec": spec})
    }
}

/// The labels of the pods: those of the object, and how they join the mesh. Pods join one by one, not by their
/// namespace: the data stores stay outside, so that their failover is the one that was measured.
pub(super) fn pod_labels(blueprint: &Blueprint, region: &Region, service: &Service) -> ObjectLabels {
    let mut labels = common::object_labels(blueprint, region, ObjectIdentity::service(&service.name));
    if service.azure_client_id().is_some() {
        labels.insert("azure.workload.identity/use".to_owned(), "true".to_owned());
    }
    if service.block.is_some() && !service.is_confined() {
        // `namespace.allow-dns` selects by this label, and would close all other egress.
        labels.remove(names::MANAGED_BY);
    }
    labels.extend(common::pod_selector(blueprint, ObjectIdentity::service(&service.name)));
    match blueprint.spec.edge.mesh.as_ref().map(|mesh| mesh.data_plane) {
        Some(raw::DataPlane::Ambient) => {
            labels.insert("istio.io/dataplane-mode".to_owned(), "ambient".to_owned());
        }
        Some(raw::DataPlane::Cni) => {
            labels.insert("sidecar.istio.io/inject".to_owned(), "true".to_owned());
        }
        None => {}
    }
    labels
}

fn pod_annotations(blueprint: &Blueprint, service: &Service, settings: &ConnectionSettings) -> ObjectLabels {
    let mut annotations = ObjectLabels::new();
    annotations.insert(
        "hagen.dev/config-checksum".to_owned(),
        config_checksum(settings.data.iter().chain(&mounts::files_data(service))),
    );
    if service.spec.is_job() {
        // A node autoscaler would otherwise end a run halfway to save a node. The deadline bounds its wait.
        annotations.insert("karpenter.sh/do-not-disrupt".to_owned(), "true".to_owned());
        annotations.insert(
            "cluster-autoscaler.kubernetes.io/safe-to-evict".to_owned(),
            "false".to_owned(),
        );
    }
    let scratch: Vec<String> = mounts::scratch_volume_names(service).collect();
    if !service.spec.is_job() && !scratch.is_empty() {
        // Cluster Autoscaler removes no node whose pods have an `emptyDir` that this list lacks.
        annotations.insert(
            "cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes".to_owned(),
            scratch.join(","),
        );
    }
    if mesh::has_sidecars(blueprint) {
        // The sidecar is there before the container and serves as long as it does.
        let config = json!({
            "holdApplicationUntilProxyStarts": true,
            "terminationDrainDuration": format!("{}s", service.grace.secs().saturating_sub(2).max(1)),
        });
        annotations.insert(mesh::PROXY_CONFIG.to_owned(), config.to_string());
        // Any other sidecar would keep a job's pod running for ever.
        annotations.extend(
            service
                .spec
                .is_job()
                .then(|| ("sidecar.istio.io/nativeSidecar".to_owned(), "true".to_owned())),
        );
    }
    annotations
}

/// The same settings have the same checksum; other ones roll the pods.
fn config_checksum<'a>(settings: impl IntoIterator<Item = (&'a String, &'a String)>) -> String {
    common::short_digest(
        settings
            .into_iter()
            .flat_map(|(key, value)| [key.as_str(), value.as_str()]),
        16,
    )
}

/// The container's `env`: variables from Secrets, then those that may reference them.
pub(super) fn env_vars(settings: &ConnectionSettings) -> Vec<Value> {
    let computed = settings
        .computed
        .iter()
        .map(|(name, value)| json!({"name": name, "value": value}));
    settings
        .secrets
        .iter()
        .map(|(name, secret)| secret_entry(name, secret))
        .chain(computed)
        .collect()
}

/// The handler of a probe. `own` is the name or number of the service's port.
pub(super) fn probe_action(spec: &raw::Service, probe: Option<&raw::Probe>, own: Value) -> Value {
    let other = probe.and_then(|probe| probe.port);
    let port = other.map_or(own, Value::from);
    match probe {
        Some(probe) if !probe.command.is_empty() => json!({"exec": {"command": probe.command}}),
        // Kubernetes takes no name of a port here.
        Some(probe) if probe.grpc => json!({"grpc": {"port": other.unwrap_or(spec.port)}}),
        Some(raw::Probe { http: Some(path), .. }) => json!({"httpGet": {"path": path.as_str(), "port": port}}),
        _ => json!({"tcpSocket": {"port": port}}),
    }
}

/// A probe as it is written, or else a TCP connection if there is a port.
fn build_probe(spec: &raw::Service, written: Option<&raw::Probe>, default: ProbeDefault) -> Option<WorkloadProbeSpec> {
    let action = probe_action(spec, written, json!("http"));
    match written {
        Some(probe) => Some(WorkloadProbeSpec {
            action,
            initial_delay: probe.initial_delay.map(Duration::secs).filter(|delay| *delay > 0),
            period: probe.period.secs().max(1),
            timeout: probe.timeout.secs().max(1),
            failures: probe.failures.unwrap_or(default.failures),
        }),
        None => (spec.port != 0).then(|| WorkloadProbeSpec {
            action,
            initial_delay: None,
            period: default.period.into(),
            timeout: PROBE_TIMEOUT.into(),
            failures: default.failures,
        }),
    }
}

/// Defaults to the liveness check, with five minutes to succeed (R-K8-17).
fn startup_probe(spec: &raw::Service) -> Option<WorkloadProbeSpec> {
    if spec.probes.startup.is_some() {
        return build_probe(spec, spec.probes.startup.as_ref(), STARTUP);
    }
    let liveness = build_probe(spec, spec.probes.liveness.as_ref(), LIVENESS)?;
    Some(WorkloadProbeSpec {
        initial_delay: None,
        period: STARTUP.period.into(),
        failures: STARTUP.failures,
        ..liveness
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn another_setting_has_another_checksum() {
        let checksum_of =
            |key: &str, value: &str| config_checksum(&ObjectLabels::from([(key.to_owned(), value.to_owned())]));
        assert_eq!(checksum_of("A", "1"), checksum_of("A", "1"));
        assert_ne!(checksum_of("A", "1"), checksum_of("A", "2"));
        assert_ne!(checksum_of("A1", "2"), checksum_of("A", "12"));
    }

    #[test]
    fn the_wait_before_the_stop_is_one_that_the_version_knows() {
        let ten = Duration::from_secs(10);
        assert_eq!(pre_stop(33, ten), Some(json!({"sleep": {"seconds": 10}})));
        assert_eq!(pre_stop(29, ten), Some(json!({"exec": {"command": ["sleep", "10"]}})));
        assert_eq!(pre_stop(33, Duration::from_secs(0)), None);
    }

    #[test]
    fn without_a_startup_probe_liveness_is_asked_for_five_minutes() {
        let probe = startup_probe(&serde_yaml::from_str("port: 80").unwrap()).unwrap();
        assert_eq!(probe.period * u64::from(probe.failures), 300);
    }
}
