//! Template context of the scripts that make a running Redis follow its blueprint: reshard.sh, and roll.sh around it.

use serde::Serialize;

use super::scripts::RedisScript;
use super::site::RedisSite;
use crate::render::kubernetes::common::ObjectLabels;
use crate::render::{ArtifactKind, Jobs};

#[derive(Serialize)]
struct RedisReshardScript<'a> {
    #[serde(flatten)]
    script: &'a RedisScript,
    /// `maxmemory`, in bytes.
    memory: u64,
    min_replicas: u32,
    /// On hosts, the installed script that shows which layout is current.
    installed: Option<String>,
}

/// What roll.sh and restore-all.sh know about the objects, beside the context of the scripts in a pod.
#[derive(Serialize)]
pub(super) struct RedisRollScript<'a, Script> {
    #[serde(flatten)]
    pub(super) script: &'a Script,
    pub(super) revisions: Vec<RedisNodeRevision<'a>>,
    pub(super) selector: String,
    pub(super) job_selector: String,
    pub(super) scripts_name: &'a str,
    /// The name of the current bootstrap Job.
    pub(super) bootstrap: &'a str,
    pub(super) storage: &'a str,
    /// Empty for the default class.
    pub(super) storage_class: &'a str,
    /// A shell command that prints the number of keys in the container of a node.
    pub(super) count_keys: String,
    /// A shell command that prints `CLUSTER NODES` there.
    pub(super) list_nodes: String,
    /// A shell command that switches the append-only file on and prints its state, if the node is to have that file.
    pub(super) append: Option<String>,
}

/// The digest in the annotations of a node's StatefulSet.
#[derive(Serialize)]
pub(super) struct RedisNodeRevision<'a> {
    pub(super) name: &'a str,
    pub(super) rendered: &'a str,
}

/// Labels as the value of kubectl's `--selector`.
pub(super) fn selector_option(labels: &ObjectLabels) -> String {
    let pairs: Vec<String> = labels.iter().map(|(name, value)| format!("{name}={value}")).collect();
    pairs.join(",")
}

/// Renders reshard.sh, and extract.sh for the backups that predate a resharding. Hosts install scripts in `directory`.
pub(super) fn render_scripts(site: &RedisSite<'_>, script: &RedisScript, directory: Option<&str>, jobs: &mut Jobs<'_>) {
    let spec = &site.redis.spec;
    let context = RedisReshardScript {
        script,
        memory: spec.memory.get(),
        min_replicas: spec.min_replicas_to_write(),
        installed: directory.map(|directory| format!("{directory}/bootstrap.sh")),
    };
    let template = if spec.is_sentinel() {
        "redis/sentinel/reshard.sh.tera"
    } else {
        "redis/reshard.sh.tera"
    };
    site.push(jobs, "reshard.sh", ArtifactKind::Shell, template, &context);

    if spec.backup.is_some() && !spec.is_sentinel() {
        site.push(jobs, "extract.sh", ArtifactKind::Shell, "redis/extract.sh.tera", script);
    }
}
