//! Pods of Redis on Kubernetes: what they mount, and those of its jobs as a whole.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use super::site::RedisSite;
use crate::blueprint::placement::Node;
use crate::blueprint::{Redis, names, raw};
use crate::render::kubernetes::common;

/// The user that the image's `redis` account is.
pub(super) const USER: u32 = 999;
pub(super) const SCRIPTS_DIR: &str = "/scripts";
/// Holds the passwords and the ACL file.
pub(super) const SECRETS_DIR: &str = "/run/secrets/redis";
pub(super) const CERTIFICATES_DIR: &str = "/run/secrets/tls";
/// A directory in memory, for what the start writes.
pub(super) const RUN_DIR: &str = "/run/redis";

/// The memory of a script and its clients.
const JOB_MEBIBYTES: u64 = 256;

pub(super) struct RedisJobSpec<'a> {
    pub(super) script: &'a str,
    /// `restartPolicy`.
    pub(super) restart: &'static str,
    pub(super) image: String,
    /// The ServiceAccount, where it needs one.
    pub(super) account: Option<String>,
    /// Additional environment variables.
    pub(super) env: Vec<Value>,
    /// The size limit of `/tmp`.
    pub(super) scratch: String,
}

impl RedisJobSpec<'_> {
    /// A script that talks to the nodes only.
    pub(super) fn for_nodes<'a>(redis: &Redis, script: &'a str, restart: &'static str) -> RedisJobSpec<'a> {
        let image = redis.spec.image.as_ref().map(ToString::to_string).unwrap_or_default();
        RedisJobSpec {
            script,
            restart,
            image,
            account: None,
            env: Vec::new(),
            scratch: "16Mi".to_owned(),
        }
    }
}

/// The pod of a job.
pub(super) fn job_pod(site: &RedisSite<'_>, run: &RedisJobSpec<'_>) -> Value {
    let mut pod = empty_job_pod(site, run);
    let container = job_container(site, run.script, &run.image, &run.env, &login_mounts(site.redis));
    pod["containers"] = json!([container]);
    pod
}

/// The pod of a backup job. With `upload_image`, the upload has a container of its own.
pub(super) fn backup_pod(site: &RedisSite<'_>, run: &RedisJobSpec<'_>, upload_image: Option<&str>) -> Value {
    let (mut pod, takes_snapshots) = match upload_image {
        Some(image) => (job_pod_with_upload(site, run, image), "initContainers"),
        None => (job_pod(site, run), "containers"),
    };
    // The check of a snapshot loads one key at a time, and a queue can be all of `memory`. The request stays low,
    // because the script gives the check only a part of what the limit and the node have free.
    let limit = JOB_MEBIBYTES + 2 * site.redis.spec.memory.mebibytes();
    pod[takes_snapshots][0]["resources"]["limits"]["memory"] = json!(format!("{limit}Mi"));
    pod
}

/// The pod of a backup job that runs `snapshot.sh` first, and then its script in `upload_image`.
///
/// Only the first container has the login for Redis, and only the second has the variables with the stores' keys.
fn job_pod_with_upload(site: &RedisSite<'_>, run: &RedisJobSpec<'_>, upload_image: &str) -> Value {
    let mut pod = empty_job_pod(site, run);
    let first = job_container(site, "snapshot.sh", &run.image, &[], &login_mounts(site.redis));
    pod["initContainers"] = json!([first]);
    pod["containers"] = json!([job_container(site, run.script, upload_image, &run.env, &[])]);
    pod
}

/// The mounts with which a script can log in to the nodes.
fn login_mounts(redis: &Redis) -> Vec<Value> {
    let mut mounts = Vec::new();
    if redis.spec.auth.enabled {
        mounts.push(json!({"name": "secrets", "mountPath": SECRETS_DIR, "readOnly": true}));
    }
    if certificate_volume(redis).is_some() {
        mounts.push(json!({"name": "certificates", "mountPath": CERTIFICATES_DIR, "readOnly": true}));
    }
    mounts
}

fn job_container(site: &RedisSite<'_>, script: &str, image: &str, more_env: &[Value], more_mounts: &[Value]) -> Value {
    let mut mounts = vec![
        json!({"name": "scripts", "mountPath": SCRIPTS_DIR, "readOnly": true}),
        json!({"name": "tmp", "mountPath": "/tmp"}),
    ];
    mounts.extend_from_slice(more_mounts);
    // The clients of the object stores write to their home.
    let mut env = vec![json!({"name": "HOME", "value": "/tmp"})];
    env.extend_from_slice(more_env);
    let memory = format!("{JOB_MEBIBYTES}Mi");
    json!({
        "name": script.trim_end_matches(".sh"),
        "image": site.blueprint.image_in(site.region, image),
        "imagePullPolicy": "IfNotPresent",
        "command": ["sh", format!("{SCRIPTS_DIR}/{script}")],
        "env": env,
        "resources": {"requests": {"cpu": "50m", "memory": memory}, "limits": {"memory": memory}},
        "securityContext": common::container_security(),
        "volumeMounts": mounts,
    })
}

fn empty_job_pod(site: &RedisSite<'_>, run: &RedisJobSpec<'_>) -> Value {
    let redis = site.redis;
    let mut volumes = vec![
        json!({"name": "scripts", "configMap": {"name": scripts_name(redis)}}),
        json!({"name": "tmp", "emptyDir": {"sizeLimit": run.scratch}}),
    ];
    if redis.spec.auth.enabled {
        volumes.push(secret_volume(&[&redis.operator]));
    }
    volumes.extend(certificate_volume(redis));
    let mut pod = json!({
        "restartPolicy": run.restart,
        "automountServiceAccountToken": false,
        "enableServiceLinks": false,
        "securityContext": common::pod_security(USER),
        "containers": [],
        "volumes": volumes,
    });
    if let Some(account) = &run.account {
        pod["serviceAccountName"] = json!(account);
    }
    if let Some(tier) = &redis.spec.tier {
        pod["priorityClassName"] = json!(names::priority_class(&site.blueprint.namespace, tier.as_str()));
    }
    let pull = common::pull_secrets(site.blueprint);
    if !pull.is_empty() {
        pod["imagePullSecrets"] = json!(pull);
    }
    pod
}

/// The ConfigMap of the scripts.
pub(super) fn scripts_name(redis: &Redis) -> String {
    format!("{}-scripts", instance_name(redis))
}

fn certificate_volume(redis: &Redis) -> Option<Value> {
    let secret = redis.spec.tls()?.secret.as_ref()?;
    Some(json!({"name": "certificates", "secret": {"secretName": secret.as_str(), "defaultMode": 0o440}}))
}

/// The volumes of a node, but for its data.
pub(super) fn node_volumes(redis: &Redis, node: &Node) -> Vec<Value> {
    let mut volumes = vec![
        json!({"name": "configuration", "configMap": {"name": node.name}}),
        json!({"name": "scripts", "configMap": {"name": scripts_name(redis)}}),
        json!({"name": "run", "emptyDir": {"medium": "Memory", "sizeLimit": "1Mi"}}),
        json!({"name": "tmp", "emptyDir": {"sizeLimit": "16Mi"}}),
    ];
    if redis.spec.auth.enabled {
        let mut files = if redis.spec.is_standalone() {
            vec![&redis.users, &redis.operator]
        } else {
            vec![&redis.users, &redis.replication, &redis.operator]
        };
        if redis.spec.is_sentinel() {
            files.extend([&redis.sentinel_users, &redis.sentinel]);
        }
        volumes.push(secret_volume(&files));
    }
    volumes.extend(certificate_volume(redis));
    volumes
}

/// A volume with the keys of several Secrets as files of their keys' names.
fn secret_volume(references: &[&raw::SecretRef]) -> Value {
    let mut by_name: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    for reference in references {
        by_name
            .entry(reference.secret.as_str())
            .or_default()
            .push(&reference.key);
    }
    let source = |(name, keys): (&str, Vec<&str>)| {
        let items: Vec<Value> = keys.iter().map(|key| json!({"key": key, "path": key})).collect();
        json!({"secret": {"name": name, "items": items}})
    };
    let sources: Vec<Value> = by_name.into_iter().map(source).collect();
    json!({"name": "secrets", "projected": {"defaultMode": 0o440, "sources": sources}})
}

/// The name of the client Service, and of what its pods are an instance of.
pub(super) fn instance_name(redis: &Redis) -> String {
    names::redis(&redis.name)
}

/// Seconds that a stopping primary waits for a fully synced replica, under Sentinel.
pub(super) const HANDOVER_WAIT: u64 = 60;
