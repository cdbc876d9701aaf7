//! A Redis pod mounts a configuration file that the server never loads.
//!
//! # What it finds
//! A container that mounts a `.conf` file from a ConfigMap or Secret, and starts Redis or Valkey without naming a file. The rule
//! checks the official images, and any image whose `command` runs only the server. It cannot check a start script, or the entry
//! point of another image, such as Bitnami's.
//!
//! # Why it matters
//! The server reads a configuration only if its first argument names it. Otherwise it runs with its defaults: no password, no memory
//! limit, no append-only file, and snapshots up to an hour apart. A crash loses the writes since the last snapshot.
//!
//! # Example
//! ```yaml
//! containers:
//!   - name: redis
//!     image: redis:7.4
//!     volumeMounts: [{name: config, mountPath: /usr/local/etc/redis}]
//! ```
//!
//! # Fix
//! Name the file, as in `args: [redis-server, /usr/local/etc/redis/redis.conf]`. If the file has `appendonly yes`, first run
//! `CONFIG SET appendonly yes` and wait until Redis has written its append-only file. Otherwise Redis restarts empty. If the defaults
//! are what you want, remove the mount.
//!
//! # Source
//! Redis documentation, configuration; the entry point of the official image (F-RD-32).

use crate::rules::kubernetes::objects::list_at;
use crate::rules::prelude::*;
use crate::scan::containers::ContainerText;

pub(crate) static RULE: Rule = Rule {
    id: "RD103",
    name: "configuration-is-not-loaded",
    group: Group::Redis,
    level: Level::Warning,
    security: false,
    fields: &[],
    check: Check::Files(find_unloaded_files),
};

const KEEP_DATA: &str = "first run `CONFIG SET appendonly yes` and wait until Redis has written that file, or it \
    restarts empty; then ";

fn find_unloaded_files(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    for &(object, template) in &files.workloads().long_running {
        if files.workloads().patches.may_write(object, &["args", "command"]) {
            continue;
        }
        for container in list_at(template, &["spec", "containers"]) {
            let unloaded = files.server_in(container).and_then(|it| it.unloaded_files.as_ref());
            let Some(file) = unloaded.into_iter().flatten().find(|file| configures_server(file)) else {
                continue;
            };
            let start = ["command", "args", "image"]
                .into_iter()
                .find_map(|key| container.get(key));
            let name = file.name.escape_debug();
            let title = format!(
                "`{}` mounts `{name}`, but does not load it",
                object.name().escape_debug()
            );
            let first_step = if file.mentions("appendonly yes") { KEEP_DATA } else { "" };
            findings.push(
                RULE.finding(Place::Span(start.unwrap_or(container).span), title)
                    .identified_by(&[object.name()])
                    .label("no argument names the file")
                    .because("the server runs with its defaults, so none of the file's settings applies")
                    .fix(format!(
                        "{first_step}pass the path of `{name}` as the server's first argument"
                    )),
            );
        }
    }
}

/// One ConfigMap often has the file of a Sentinel too.
fn configures_server(file: &ContainerText<'_>) -> bool {
    !file.name.contains("sentinel") && file.code_lines().any(|line| !line.is_empty())
}
