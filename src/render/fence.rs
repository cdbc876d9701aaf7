//! The fence in the pods of a pool, under Patroni and CloudNativePG: its ConfigMap, containers and volumes.

use serde::Serialize;
use serde_json::{Value, json};

use super::Jobs;
use super::kubernetes::common::{self, ObjectIdentity, ObjectLabels};
use crate::blueprint::fence::{GATE, METRICS_PORT, REQUEST, SIDECAR};
use crate::blueprint::{Blueprint, Postgres, Region};

/// What the fence must know about the pool in whose pods it runs.
pub(super) struct GuardedPool<'a> {
    pub blueprint: &'a Blueprint,
    pub cluster: &'a Postgres,
    pub region: &'a Region,
    /// The region to which the pool leads writes.
    pub writer: &'a str,
    /// The Service of this region's leader.
    pub leader: String,
    /// The volume that holds PgBouncer's socket, and the directory below it.
    pub socket: (&'static str, &'static str),
    pub port: u16,
    /// The Secret with the authority of all regions' certificates.
    pub authority: Option<String>,
}

#[derive(Serialize)]
pub(super) struct FenceObjects {
    name: String,
    labels: ObjectLabels,
    witnesses: String,
    script: String,
    init_containers: [Value; 1],
    containers: [Value; 1],
    volumes: Vec<Value>,
}

impl GuardedPool<'_> {
    pub(super) fn build_fence(&self, jobs: &mut Jobs<'_>) -> Option<FenceObjects> {
        let blueprint = self.blueprint;
        let cluster = self.cluster;
        if !blueprint.has_fence(cluster) {
            return None;
        }
        let object = cluster.object();
        let login = &cluster.credentials.application;
        let name = format!("{object}.fence");
        let mut volumes = vec![
            json!({"name": "fence", "configMap": {"name": name, "defaultMode": 0o555}}),
            json!({"name": "fence-state", "emptyDir": {}}),
            secret_volume("fence-login", login.secret.as_str(), &login.key, "password"),
        ];
        volumes.extend(
            self.authority
                .iter()
                .map(|secret| secret_volume("fence-ca", secret, "ca.crt", "ca.crt")),
        );
        let mut sidecar = self.container(SIDECAR, "watch");
        // The gate serves the same port, so a pod that never starts is scraped too.
        sidecar["ports"] = json!([{"name": SIDECAR, "containerPort": METRICS_PORT, "protocol": "TCP"}]);
        let witnesses = blueprint.fence_witnesses(cluster, self.region);
        let lines: Vec<String> = witnesses
            .iter()
            .map(|(region, host)| format!("{region} {host}\n"))
            .collect();
        let identity = ObjectIdentity::store(common::POOL.0, common::POOL.1, &object);
        Some(FenceObjects {
            name,
            labels: common::object_labels(blueprint, self.region, identity),
            witnesses: format!(
                "# The other regions. The fence reads this in each round.\n{}",
                lines.concat()
            ),
            script: jobs.render_fragment("fence/fence.sh.tera", &json!({})),
            init_containers: [self.container(GATE, "gate")],
            containers: [sidecar],
            volumes,
        })
    }

    fn container(&self, name: &str, action: &str) -> Value {
        let read_only = ["fence", "fence-login"]
            .into_iter()
            .chain(self.authority.as_ref().map(|_| "fence-ca"));
        let mut mounts: Vec<Value> = read_only
            .map(|name| json!({"name": name, "mountPath": format!("/etc/{name}"), "readOnly": true}))
            .collect();
        mounts.push(json!({"name": "fence-state", "mountPath": "/run/fence"}));
        mounts.push(json!({"name": self.socket.0, "mountPath": "/run/pool"}));
        json!({
            "name": name,
            // The pool's image need not have psql.
            "image": self.blueprint.required_image_in(self.region, self.cluster.client_image().as_ref()),
            "command": ["/etc/fence/fence.sh", action],
            "env": self.environment(),
            "resources": {
                "requests": {"cpu": format!("{}m", REQUEST.0), "memory": format!("{}Mi", REQUEST.1)},
                "limits": {"memory": "128Mi"},
            },
            "securityContext": common::container_security(),
            "volumeMounts": mounts,
        })
    }

    fn environment(&self) -> Vec<Value> {
        let cluster = self.cluster;
        let console = format!(
            "host=/run/pool{} port={} user=pgbouncer dbname=pgbouncer",
            self.socket.1, self.port
        );
        let mut variables = vec![
            ("FENCE_CLUSTER", self.blueprint.fence_identity(cluster)),
            ("FENCE_REGION", self.region.name.clone()),
            ("FENCE_WRITER", self.writer.to_owned()),
            ("FENCE_HOST", self.leader.clone()),
            ("FENCE_DATABASE", cluster.database.clone()),
            ("FENCE_PASSWORD_FILE", "/etc/fence-login/password".to_owned()),
            ("FENCE_CONSOLE", console),
            ("FENCE_METRICS_PORT", METRICS_PORT.to_string()),
            (
                "FENCE_PROGRAMS",
                format!("/usr/lib/postgresql/{}/bin", cluster.spec.version()),
            ),
            ("TMPDIR", "/run/fence".to_owned()),
            ("PGUSER", cluster.user.clone()),
            ("PGPORT", cluster.spec.ports.postgres.to_string()),
        ];
        // Without an authority, only SCRAM shows that a witness knows the password.
        let trust: &[(&str, &str)] = match self.authority {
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

fn secret_volume(name: &str, secret: &str, key: &str, path: &str) -> Value {
    json!({"name": name, "secret": {"secretName": secret, "defaultMode": 0o440, "items": [{"key": key, "path": path}]}})
}
