//! The fence under Patroni and CloudNativePG: its ConfigMap, containers and volumes, and without a pool its own pods.

use serde::Serialize;
use serde_json::{Value, json};

use super::common::{self, ObjectIdentity, ObjectLabels};
use super::{flows, stores};
use crate::blueprint::fence::{GATE, METRICS_PORT, REQUEST, SIDECAR};
use crate::blueprint::units::Duration;
use crate::blueprint::{Blueprint, Postgres, Region, names};
use crate::path;
use crate::plan::{Kind, RegionPlan};
use crate::render::{ArtifactKind, File, Jobs};

const STATE_DIR: &str = "/run/fence";
/// The seconds for which a client's gate waits while no server answers, not even that of its own region.
const REGION_STARTUP: u32 = 300;

/// What the fence must know about a database in a region.
pub(crate) struct GuardedDatabase<'a> {
    pub blueprint: &'a Blueprint,
    pub cluster: &'a Postgres,
    pub region: &'a Region,
    pub pool: Option<GuardedPool<'a>>,
}

/// The pool in whose pods the fence runs.
pub(crate) struct GuardedPool<'a> {
    /// The region to which the pool leads writes.
    pub writer: &'a str,
    /// The volume that holds PgBouncer's socket, and the directory below it.
    pub socket: (&'static str, &'static str),
    pub port: u16,
}

/// The init container that keeps a client's pod from starting beside an old primary.
pub(super) struct ClientGate {
    pub container: Value,
    pub volumes: Vec<Value>,
}

/// A volume of the fence, which its containers mount.
struct FenceVolume {
    name: String,
    directory: &'static str,
    source: (&'static str, Value),
}

impl FenceVolume {
    fn to_volume(&self) -> Value {
        json!({"name": self.name, self.source.0: self.source.1})
    }

    fn to_mount(&self) -> Value {
        let mut mount = json!({"name": self.name, "mountPath": self.directory});
        if self.directory != STATE_DIR {
            mount["readOnly"] = true.into();
        }
        mount
    }
}

/// Whose pod the fence runs in.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Pod {
    /// The pool's, or the fence's own.
    Database,
    Client,
}

#[derive(Serialize)]
pub(crate) struct FenceObjects {
    name: String,
    labels: ObjectLabels,
    witnesses: String,
    script: String,
    init_containers: [Value; 1],
    containers: [Value; 1],
    volumes: Vec<Value>,
}

#[derive(Serialize)]
struct FencePods {
    namespace: String,
    deployment: String,
    replicas: u32,
    selector: ObjectLabels,
    pull_secrets: Vec<Value>,
    priority: Option<String>,
    pod_security: Value,
    tolerations: Value,
    spread: Vec<Value>,
    policy: Value,
    monitor: Option<Value>,
    fence: FenceObjects,
}

impl GuardedDatabase<'_> {
    /// The file of the fence's own pods, if it has no pool to run in. `user` is the account of the database's image.
    pub(crate) fn render_own_pods(
        &self,
        plan: &RegionPlan<'_>,
        user: u32,
        priority: Option<String>,
        jobs: &mut Jobs<'_>,
    ) {
        let blueprint = self.blueprint;
        let cluster = self.cluster;
        if self.pool.is_some() {
            return;
        }
        let Some(fence) = self.build_fence(jobs) else { return };

        let origin = path!["postgres", &cluster.name];
        let object = cluster.object();
        let selector = common::pod_selector(blueprint, self.identity(&object));
        let traffic = plan.traffic_of(&origin, Kind::Fence);
        let policy = common::network_policy(
            stores::object_metadata(blueprint, &fence.name, &fence.labels),
            &selector,
            &flows::ingress_rules(blueprint, &traffic.inbound),
            &flows::egress_rules(blueprint, &traffic.outbound),
        );
        let monitored = stores::MonitoredPods {
            name: &fence.name,
            labels: &fence.labels,
            selector: &selector,
            endpoints: &[(SIDECAR, false)],
        };
        let context = FencePods {
            namespace: blueprint.namespace.clone(),
            deployment: cluster.fence_deployment(),
            replicas: cluster.fence_replicas(),
            pull_secrets: common::pull_secrets(blueprint),
            priority,
            pod_security: common::pod_security(user),
            tolerations: common::node_loss_tolerations(Duration::from_secs(30)),
            spread: common::proxy_spread(blueprint, self.region, &selector),
            monitor: monitored.monitor(blueprint, self.region),
            policy,
            selector,
            fence,
        };
        let file = File {
            path: format!("{}/kubernetes/{}.fence.yaml", self.region.name, cluster.file_stem()),
            kind: ArtifactKind::Kubernetes,
            region: Some(self.region),
            template: "fence/pods.yaml.tera",
            origins: vec![origin],
        };
        jobs.push(file, &context);
    }

    const fn identity<'a>(&self, object: &'a str) -> ObjectIdentity<'a> {
        let (component, name) = if self.pool.is_some() {
            common::POOL
        } else {
            names::FENCE_LABELS
        };
        ObjectIdentity::store(component, name, object)
    }

    pub(crate) fn build_fence(&self, jobs: &mut Jobs<'_>) -> Option<FenceObjects> {
        let blueprint = self.blueprint;
        let cluster = self.cluster;
        if !blueprint.has_fence(cluster) {
            return None;
        }
        let object = cluster.object();
        let volumes = self.volumes(Pod::Database);
        let mut sidecar = self.container(SIDECAR, "watch", Pod::Database);
        // The gate serves the same port, so a pod that never starts is scraped too.
        sidecar["ports"] = json!([{"name": SIDECAR, "containerPort": METRICS_PORT, "protocol": "TCP"}]);
        let witnesses = blueprint.fence_witnesses(cluster, self.region);
        let lines: Vec<String> = witnesses
            .iter()
            .map(|(region, host)| format!("{region} {host}\n"))
            .collect();
        Some(FenceObjects {
            name: self.config_map(),
            labels: common::object_labels(blueprint, self.region, self.identity(&object)),
            witnesses: format!(
                "# The other regions. The fence reads this in each round.\n{}",
                lines.concat()
            ),
            script: jobs.render_fragment("fence/fence.sh.tera", &json!({})),
            init_containers: [self.container(GATE, "gate", Pod::Database)],
            containers: [sidecar],
            volumes: volumes.iter().map(FenceVolume::to_volume).collect(),
        })
    }

    /// The gate of a client that does not pass through the pool.
    pub(super) fn client_gate(&self) -> ClientGate {
        let container = self.container(&self.cluster.client_gate(), "gate", Pod::Client);
        let volumes = self.volumes(Pod::Client).iter().map(FenceVolume::to_volume).collect();
        ClientGate { container, volumes }
    }

    fn config_map(&self) -> String {
        format!("{}.fence", self.cluster.object())
    }

    fn volumes(&self, pod: Pod) -> Vec<FenceVolume> {
        // A client may need several databases, and its pod may lack an `fsGroup`. A volume in memory does not keep
        // Cluster Autoscaler from removing the node.
        let (suffix, secret_mode, state) = match pod {
            Pod::Database => (String::new(), 0o440, json!({})),
            Pod::Client => (format!("-of-{}", self.cluster.name), 0o444, json!({"medium": "Memory"})),
        };
        let volume = |name: &str, directory, source| FenceVolume {
            name: format!("{name}{suffix}"),
            directory,
            source,
        };
        let secret = |name: &str, key: &str, path: &str| {
            let items = [json!({"key": key, "path": path})];
            (
                "secret",
                json!({"secretName": name, "defaultMode": secret_mode, "items": items}),
            )
        };

        let login = &self.cluster.credentials.application;
        let script = json!({"name": self.config_map(), "defaultMode": 0o555});
        let password = secret(login.secret.as_str(), &login.key, "password");
        let mut volumes = vec![
            volume("fence", "/etc/fence", ("configMap", script)),
            volume("fence-state", STATE_DIR, ("emptyDir", state)),
            volume("fence-login", "/etc/fence-login", password),
        ];
        if let Some(name) = self.cluster.tls_secret() {
            volumes.push(volume("fence-ca", "/etc/fence-ca", secret(&name, "ca.crt", "ca.crt")));
        }
        volumes
    }

    fn container(&self, name: &str, action: &str, pod: Pod) -> Value {
        let mut volumes = self.volumes(pod);
        // Another order would replace the running pods of the pool.
        volumes.sort_by_key(|volume| volume.directory == STATE_DIR);
        let mut mounts: Vec<Value> = volumes.iter().map(FenceVolume::to_mount).collect();
        mounts.extend(
            self.pool
                .iter()
                .map(|pool| json!({"name": pool.socket.0, "mountPath": "/run/pool"})),
        );
        json!({
            "name": name,
            // The pool's image need not have psql.
            "image": self.blueprint.required_image_in(self.region, self.cluster.client_image().as_ref()),
            "command": ["/etc/fence/fence.sh", action],
            "env": self.environment(pod),
            "resources": {
                "requests": {"cpu": format!("{}m", REQUEST.0), "memory": format!("{}Mi", REQUEST.1)},
                "limits": {"memory": "128Mi"},
            },
            "securityContext": common::container_security(),
            "volumeMounts": mounts,
        })
    }

    fn environment(&self, pod: Pod) -> Vec<Value> {
        let cluster = self.cluster;
        let writer = self.pool.as_ref().map_or(self.region.name.as_str(), |pool| pool.writer);
        let console = self.pool.as_ref().map(|pool| {
            format!(
                "host=/run/pool{} port={} user=pgbouncer dbname=pgbouncer",
                pool.socket.1, pool.port
            )
        });
        let mut variables = vec![
            ("FENCE_CLUSTER", self.blueprint.fence_identity(cluster)),
            ("FENCE_REGION", self.region.name.clone()),
            ("FENCE_WRITER", writer.to_owned()),
            ("FENCE_HOST", cluster.leader_service()),
            ("FENCE_DATABASE", cluster.database.clone()),
            ("FENCE_PASSWORD_FILE", "/etc/fence-login/password".to_owned()),
        ];
        variables.extend(console.map(|console| ("FENCE_CONSOLE", console)));
        variables.push(match pod {
            Pod::Database => ("FENCE_METRICS_PORT", METRICS_PORT.to_string()),
            Pod::Client => ("FENCE_STARTUP", REGION_STARTUP.to_string()),
        });
        variables.extend([
            (
                "FENCE_PROGRAMS",
                format!("/usr/lib/postgresql/{}/bin", cluster.spec.version()),
            ),
            ("TMPDIR", STATE_DIR.to_owned()),
            ("PGUSER", cluster.user.clone()),
            ("PGPORT", cluster.spec.ports.postgres.to_string()),
        ]);
        // Without an authority, only SCRAM shows that a witness knows the password.
        let trust: &[(&str, &str)] = match cluster.tls_secret() {
            Some(_) => &[("PGSSLMODE", "verify-ca"), ("PGSSLROOTCERT", "/etc/fence-ca/ca.crt")],
            None => &[("PGREQUIREAUTH", "scram-sha-256")],
        };
        variables.extend(trust.iter().map(|&(name, value)| (name, value.to_owned())));
        variables
            .into_iter()
            .map(|(name, value)| json!({"name": name, "value": value}))
            .collect()
    }
}
