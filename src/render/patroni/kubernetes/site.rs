//! A PostgreSQL cluster in a region's Kubernetes: its names, labels, addresses, and what all of its pods have in
//! common.

use serde::Serialize;
use serde_json::{Value, json};

use crate::blueprint::{Blueprint, Postgres, PostgresRole, Region, names, raw};
use crate::document::Path;
use crate::path;
use crate::plan::{Kind, RegionPlan};
use crate::render::kubernetes::common::{self, ObjectIdentity, ObjectLabels};
use crate::render::kubernetes::flows;
use crate::render::kubernetes::stores;
use crate::render::patroni::repository::{self, PgbackrestRepository};
use crate::render::{ArtifactKind, File, Jobs};

/// The account that everything runs as; the images make it theirs (`postgres` in the members').
pub(super) const ACCOUNT: u32 = 999;
pub(super) const SOCKET_DIR: &str = "/run/postgresql";
/// The certificates of PostgreSQL, the REST API and etcd.
pub(super) const TLS_DIR: &str = "/etc/hagen/tls";
/// The certificates between backup jobs and members.
pub(super) const BACKUP_TLS_DIR: &str = "/etc/pgbackrest/tls";
/// The service keys of object stores.
pub(super) const KEYS_DIR: &str = "/etc/pgbackrest/keys";

/// A cluster in a region.
pub(super) struct PatroniPodSite<'a> {
    pub(super) blueprint: &'a Blueprint,
    pub(super) cluster: &'a Postgres,
    pub(super) region: &'a Region,
    plan: &'a RegionPlan<'a>,
    pub(super) role: PostgresRole,
    /// The name of the StatefulSet and of the Service of the primary.
    pub(super) object: String,
}

/// Template context shared by all files of a cluster.
#[derive(Serialize)]
pub(super) struct PodBaseContext {
    pub(super) namespace: String,
    pub(super) pull_secrets: Vec<Value>,
    pub(super) priority: Option<String>,
    pub(super) pod_security: Value,
    pub(super) container_security: Value,
    pub(super) labels: ObjectLabels,
    pub(super) selector: ObjectLabels,
}

/// A part of a cluster: what its pods are.
#[derive(Debug, Clone, Copy)]
pub(super) enum PatroniPart {
    /// PostgreSQL under Patroni.
    Database,
    /// etcd.
    Consensus,
    /// HAProxy.
    Router,
    /// PgBouncer.
    Pool,
    /// Backup jobs.
    Backup,
    /// The merge of changed settings.
    Settings,
}

impl PatroniPart {
    const fn component_and_name(self) -> (&'static str, &'static str) {
        match self {
            Self::Database => common::DATABASE,
            Self::Consensus => common::CONSENSUS,
            Self::Router => common::ROUTER,
            Self::Pool => common::POOL,
            Self::Backup => common::BACKUP,
            Self::Settings => names::SETTINGS_LABELS,
        }
    }
}

impl<'a> PatroniPodSite<'a> {
    pub(super) fn new(blueprint: &'a Blueprint, cluster: &'a Postgres, plan: &'a RegionPlan<'a>) -> Option<Self> {
        let region = plan.region;
        let role = cluster.role(region)?;
        Some(Self {
            blueprint,
            cluster,
            region,
            plan,
            role,
            object: cluster.object(),
        })
    }

    fn identity(&self, part: PatroniPart) -> ObjectIdentity<'_> {
        let (component, name) = part.component_and_name();
        ObjectIdentity::store(component, name, &self.object)
    }

    /// The labels of an object of a part.
    pub(super) fn labels(&self, part: PatroniPart) -> ObjectLabels {
        common::object_labels(self.blueprint, self.region, self.identity(part))
    }

    pub(super) fn selector(&self, part: PatroniPart) -> ObjectLabels {
        common::pod_selector(self.blueprint, self.identity(part))
    }

    pub(super) fn priority_class(&self) -> Option<String> {
        let tier = self.cluster.spec.tier.as_ref();
        let tier = tier.filter(|tier| self.blueprint.spec.objectives.tiers.contains_key(*tier))?;
        Some(names::priority_class(&self.blueprint.namespace, tier.as_str()))
    }

    pub(super) fn base_context(&self, part: PatroniPart) -> PodBaseContext {
        PodBaseContext {
            namespace: self.blueprint.namespace.clone(),
            pull_secrets: common::pull_secrets(self.blueprint),
            priority: self.priority_class(),
            pod_security: common::pod_security(ACCOUNT),
            container_security: common::container_security(),
            labels: self.labels(part),
            selector: self.selector(part),
        }
    }

    /// The part whose pods clients of PostgreSQL reach.
    pub(super) fn client_facing_part(&self) -> PatroniPart {
        if self.cluster.has_router() {
            PatroniPart::Router
        } else {
            PatroniPart::Database
        }
    }

    /// Whether there is an etcd.
    pub(super) fn has_etcd(&self) -> bool {
        self.cluster.spec.consensus.kind == raw::ConsensusKind::Etcd
    }

    /// The Secret with certificates, where there is encryption.
    pub(super) fn tls_secret(&self) -> Option<String> {
        self.cluster.tls_secret()
    }

    /// The mount point of the certificates, if the cluster uses TLS.
    pub(super) fn certificate_directory(&self) -> Option<&'static str> {
        self.cluster.spec.tls().map(|_| TLS_DIR)
    }

    /// `http` or `https`, for REST and etcd.
    pub(super) fn scheme(&self) -> &'static str {
        if self.cluster.spec.tls().is_some() {
            "https"
        } else {
            "http"
        }
    }

    /// The host name of a pod behind a headless Service: it outlives the pod's address.
    pub(super) fn pod_host(&self, pod: &str, service: &str) -> String {
        format!(
            "{pod}.{service}.{}.svc.{}",
            self.blueprint.namespace, self.blueprint.spec.platform.kubernetes.domain
        )
    }

    /// The pods of the members, with their host names.
    pub(super) fn member_pods(&self) -> Vec<(String, String)> {
        let service = names::postgres_members(&self.cluster.name);
        self.cluster
            .pods(self.region)
            .map(|pod| (pod.clone(), self.pod_host(&pod, &service)))
            .collect()
    }

    /// The pods of etcd, with their host names.
    pub(super) fn etcd_pods(&self) -> Vec<(String, String)> {
        let service = names::postgres_etcd(&self.cluster.name);
        self.cluster
            .etcd_pods(self.region)
            .map(|pod| (pod.clone(), self.pod_host(&pod, &service)))
            .collect()
    }

    /// The repositories of pgBackRest. A token is mounted where a workload identity is named; else the node's own role
    /// counts.
    pub(super) fn repositories(&self) -> Vec<PgbackrestRepository> {
        let identity = if self.destinations().any(|d| d.workload_identity.is_some()) {
            repository::KeylessAuth::WebToken
        } else {
            repository::KeylessAuth::Instance
        };
        repository::build_repositories(self.blueprint, self.cluster, self.region, identity, KEYS_DIR)
    }

    /// The destinations of the backup.
    pub(super) fn destinations(&self) -> impl Iterator<Item = &'a raw::Destination> {
        let to = self.cluster.spec.backup.iter().flat_map(|backup| &backup.to);
        to.filter_map(|reference| self.blueprint.spec.backup.get(reference.parts().1))
    }

    pub(super) fn data_dir(&self) -> String {
        format!(
            "/var/lib/postgresql/{}/{}",
            self.cluster.spec.version(),
            self.cluster.name
        )
    }

    pub(super) fn bin_dir(&self) -> String {
        format!("/usr/lib/postgresql/{}/bin", self.cluster.spec.version())
    }

    /// Images of exporters.
    pub(super) fn exporters(&self) -> Option<&'a raw::Exporters> {
        self.blueprint.spec.prometheus().map(|m| &m.exporters)
    }

    /// The NetworkPolicy of a part: it admits what the plan lists.
    pub(super) fn network_policy(&self, name: &str, part: PatroniPart) -> Value {
        let kind = match part {
            PatroniPart::Database => Kind::Member,
            PatroniPart::Consensus => Kind::Etcd,
            PatroniPart::Router => Kind::Router,
            PatroniPart::Pool => Kind::Pool,
            PatroniPart::Backup => Kind::Job,
            PatroniPart::Settings => Kind::Settings,
        };
        let traffic = self.plan.traffic_of(&path!["postgres", &self.cluster.name], kind);
        let ingress = flows::ingress_rules(self.blueprint, &traffic.inbound);
        let egress = flows::egress_rules(self.blueprint, &traffic.outbound);
        common::network_policy(
            stores::object_metadata(self.blueprint, name, &self.labels(part)),
            &self.selector(part),
            &ingress,
            &egress,
        )
    }

    /// A PodMonitor of a part, where the Prometheus operator is used.
    pub(super) fn pod_monitor(&self, name: &str, part: PatroniPart, endpoints: &[(&str, bool)]) -> Option<Value> {
        let pods = stores::MonitoredPods {
            name,
            labels: &self.labels(part),
            selector: &self.selector(part),
            endpoints,
        };
        pods.monitor(self.blueprint, self.region)
    }

    /// One pod a node, and a zone's share of them in each zone, for pods that are bound to volumes: where such a pod
    /// first starts it stays (R-K8-27), so that a zone whose nodes come late is waited for (F-K8-18). `Ignore` keeps a
    /// lost zone's share free, since its pods come back there and nowhere else (R-K8-36 is about pods that move).
    pub(super) fn volume_bound_spread(&self, part: PatroniPart) -> Value {
        let pods = match part {
            PatroniPart::Consensus => self.cluster.etcd_count(self.region),
            _ => self.cluster.member_count(self.region),
        };
        let selector = self.selector(part);
        let zones = stores::zone_share(pods, self.region.spec.zones.len(), &selector);
        let nodes = stores::volume_bound_constraint(names::HOSTNAME, 1, &selector);
        if self.blueprint.has_zone_labels(self.region) {
            json!([zones, nodes])
        } else {
            json!([nodes])
        }
    }

    /// Over zones and nodes, for pods that move.
    pub(super) fn stateless_spread(&self, part: PatroniPart) -> Value {
        json!(common::proxy_spread(self.blueprint, self.region, &self.selector(part)))
    }

    /// The file of a part below `REGION/kubernetes/`.
    pub(super) fn push<T: Serialize>(
        &self,
        jobs: &mut Jobs<'_>,
        part: PatroniPart,
        template: &'static str,
        context: T,
    ) {
        let suffix = match part {
            PatroniPart::Database => "",
            PatroniPart::Consensus => "-etcd",
            PatroniPart::Router => "-router",
            PatroniPart::Pool => "-pool",
            PatroniPart::Backup => "-backup",
            PatroniPart::Settings => ".settings",
        };
        self.push_as(jobs, part, suffix, template, context);
    }

    /// A file below `REGION/kubernetes/` whose pods are of a part.
    pub(super) fn push_as<T: Serialize>(
        &self,
        jobs: &mut Jobs<'_>,
        part: PatroniPart,
        suffix: &str,
        template: &'static str,
        context: T,
    ) {
        #[derive(Serialize)]
        struct Merged<T> {
            #[serde(flatten)]
            base: PodBaseContext,
            #[serde(flatten)]
            own: T,
        }
        let path = format!("{}/kubernetes/{}{suffix}.yaml", self.region.name, self.object);
        let context = Merged {
            base: self.base_context(part),
            own: context,
        };
        jobs.push(
            File {
                path,
                kind: ArtifactKind::Kubernetes,
                region: Some(self.region),
                template,
                origins: self.origins(),
            },
            &context,
        );
    }

    pub(super) fn origins(&self) -> Vec<Path> {
        vec![path!["postgres", &self.cluster.name]]
    }
}

/// An environment variable with its value.
pub(super) fn env_value(name: &str, value: impl ToString) -> Value {
    json!({"name": name, "value": value.to_string()})
}

/// An environment variable from a Secret.
pub(super) fn env_from_secret(name: &str, reference: &raw::SecretRef) -> Value {
    json!({"name": name, "valueFrom": {"secretKeyRef": {"name": reference.secret.as_str(), "key": reference.key}}})
}

/// An environment variable from the pod itself.
pub(super) fn env_from_field(name: &str, path: &str) -> Value {
    json!({"name": name, "valueFrom": {"fieldRef": {"fieldPath": path}}})
}

pub(super) fn volume_mount(name: &str, path: &str) -> Value {
    json!({"name": name, "mountPath": path})
}

pub(super) fn read_only_mount(name: &str, path: &str) -> Value {
    json!({"name": name, "mountPath": path, "readOnly": true})
}

/// A volume with a Secret, for the group to read: keys must not be readable by all.
pub(super) fn secret_volume(name: &str, secret: &str) -> Value {
    let items: Vec<Value> = ["tls.crt", "tls.key", "ca.crt"]
        .iter()
        .map(|key| json!({"key": key, "path": key}))
        .collect();
    json!({"name": name, "secret": {"secretName": secret, "defaultMode": 0o440, "items": items}})
}

/// A volume with only the certificate authority of a Secret.
pub(super) fn authority_volume(name: &str, secret: &str) -> Value {
    let items = json!([{"key": "ca.crt", "path": "ca.crt"}]);
    json!({"name": name, "secret": {"secretName": secret, "defaultMode": 0o440, "items": items}})
}

/// A script that signals a program when its certificates change. The kubelet replaces the files but notifies nobody.
#[derive(Clone, Copy)]
pub(super) enum Reload {
    /// The program is process 1 and reloads on SIGHUP.
    Hangup,
    /// HAProxy waits for all its children at shutdown, so the shell stays process 1 and forwards signals.
    Haproxy,
}

/// The context of a template without variables.
#[derive(Serialize)]
pub(super) struct NoVariables {}

/// Wraps a container's command in a reload script, if the cluster uses TLS.
pub(super) fn with_certificate_reload(
    site: &PatroniPodSite<'_>,
    jobs: &mut Jobs<'_>,
    reload: Reload,
    program: &[&str],
) -> Vec<String> {
    let (template, signal) = match reload {
        Reload::Hangup => ("patroni/kubernetes/reload.sh.tera", "HUP"),
        Reload::Haproxy => ("patroni/kubernetes/haproxy-reload.sh.tera", "USR2"),
    };
    let script = site
        .certificate_directory()
        .map(|_| jobs.render_fragment(template, &NoVariables {}));
    let wrapper = script
        .iter()
        .flat_map(|script| ["/bin/sh", "-c", script, TLS_DIR, signal]);
    wrapper.chain(program.iter().copied()).map(str::to_owned).collect()
}

/// A lifecycle hook that runs a script.
pub(super) fn shell_hook(script: &str) -> Value {
    json!({"exec": {"command": ["/bin/sh", "-c", script.trim_end()]}})
}

/// A PersistentVolumeClaim's specification.
pub(super) fn claim_spec(storage: &raw::Storage) -> Value {
    let mut claim = json!({
        "accessModes": ["ReadWriteOnce"],
        "resources": {"requests": {"storage": storage.size.kubernetes()}},
    });
    if let Some(class) = &storage.class {
        claim["storageClassName"] = json!(class.as_str());
    }
    claim
}

pub(super) fn sidecar_resources(cpu: &str, memory: &str, limit: &str) -> Value {
    json!({"requests": {"cpu": cpu, "memory": memory}, "limits": {"memory": limit}})
}

/// The digest of a configuration, short: a change of it is a new revision of the pods.
pub(super) fn config_digest(text: &str) -> String {
    use sha2::Digest;
    let hash = sha2::Sha256::digest(text.as_bytes());
    hash.iter().take(8).map(|byte| format!("{byte:02x}")).collect()
}

pub(super) fn selector_string(site: &PatroniPodSite<'_>, part: PatroniPart) -> String {
    let pairs: Vec<String> = site
        .selector(part)
        .into_iter()
        .map(|(key, value)| format!("{key}={value}"))
        .collect();
    pairs.join(",")
}
