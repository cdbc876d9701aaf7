//! Reads probes and shutdown hooks from manifests.

use super::objects::{int_at, list_at, node_at, text_at};
use super::times::ProbeTimings;
use super::workloads::{containers, number_at_or};
use crate::assess::survival::readiness::StartupLimit;
use crate::blueprint::units::Duration;
use crate::diagnostics::Place;
use crate::document::Node;
use crate::document::node::Entry;
use crate::knowledge::keys::{mentions_store, selects_store};
use crate::rules::View;
use crate::scan::containers::{ContainerView, WorkloadPod};
use crate::scan::objects::Object;

// The defaults of Kubernetes.
const PERIOD_SECS: u64 = 10;
const TIMEOUT_SECS: u64 = 1;
const FAILURES: u64 = 3;

#[derive(Clone, Copy)]
pub(super) struct ProbeEntry<'a> {
    pub entry: &'a Entry,
}

impl<'a> ProbeEntry<'a> {
    /// The probe of a container below a key such as `livenessProbe`.
    pub(crate) fn from_container(container: &'a Node, key: &str) -> Option<Self> {
        let entry = container.entry(key)?;
        entry.value.map().filter(|entries| !entries.is_empty())?;
        Some(Self { entry })
    }

    pub(crate) fn place(self) -> Place {
        Place::Span(self.entry.key_span)
    }

    /// The place of a field, or of the probe if the field has its default.
    pub(crate) fn place_of(self, key: &str) -> Place {
        self.explicit_field(key)
            .map_or_else(|| self.place(), |node| Place::Span(node.span))
    }

    /// A field that is set explicitly. Zero also means the default.
    pub(crate) fn explicit_field(self, key: &str) -> Option<&'a Node> {
        let node = self.entry.value.get(key)?;
        (!node.is_null() && number_at_or(node, &[], 0) != Some(0)).then_some(node)
    }

    fn number_or(self, key: &str, default: u64) -> Option<u64> {
        match number_at_or(&self.entry.value, &[key], 0)? {
            0 => Some(default),
            number => Some(number.unsigned_abs()),
        }
    }

    pub(crate) fn timings(self) -> Option<ProbeTimings> {
        Some(ProbeTimings {
            period: self.number_or("periodSeconds", PERIOD_SECS)?,
            timeout: self.number_or("timeoutSeconds", TIMEOUT_SECS)?,
            failures: self.number_or("failureThreshold", FAILURES)?,
        })
    }

    pub(crate) fn startup_limit(self) -> Option<StartupLimit> {
        Some(StartupLimit {
            delay: self.number_or("initialDelaySeconds", 0)?,
            period: self.number_or("periodSeconds", PERIOD_SECS)?,
            failures: self.number_or("failureThreshold", FAILURES)?,
        })
    }

    pub(crate) fn http_path(self) -> Option<(&'a str, Place)> {
        let http = self.entry.value.get("httpGet")?;
        let node = http.get("path").filter(|node| !node.is_null())?;
        Some((&*node.scalar()?.text, Place::Span(node.span)))
    }
}

/// A container's `preStop` hook.
#[derive(Clone, Copy)]
pub(super) struct PreStop<'a> {
    pub node: &'a Node,
    /// The seconds that it sleeps at least; none where it does something else first.
    pub sleeps: Option<i64>,
    /// Whether sleeping is all that it does.
    pub only_sleeps: bool,
}

impl PreStop<'_> {
    /// How long it runs, if that is known.
    pub(super) fn duration(&self) -> Option<Duration> {
        self.sleeps
            .filter(|_| self.only_sleeps)
            .map(|seconds| Duration::from_secs(seconds.unsigned_abs()))
    }
}

pub(super) fn pre_stops(template: &Node) -> Vec<PreStop<'_>> {
    let hooks = containers(template).filter_map(|container| node_at(container, &["lifecycle", "preStop"]));
    hooks.filter(|node| !node.is_null()).map(parse_pre_stop).collect()
}

fn parse_pre_stop(node: &Node) -> PreStop<'_> {
    if let Some(seconds) = int_at(node, &["sleep", "seconds"]).filter(|s| (0..=i64::from(i32::MAX)).contains(s)) {
        return PreStop {
            node,
            sleeps: Some(seconds),
            only_sleeps: true,
        };
    }
    let words: Vec<&str> = list_at(node, &["exec", "command"])
        .filter_map(|word| word.scalar().map(|word| &*word.text))
        .collect();
    let sleep = match words.as_slice() {
        [program, seconds] if program.rsplit('/').next() == Some("sleep") => parse_sleep(seconds, true),
        [shell, flag, script]
            if shell.rsplit('/').next().is_some_and(|shell| shell.ends_with("sh"))
                && flag.starts_with('-')
                && flag.ends_with('c') =>
        {
            let line = script.trim_start();
            let rest = line.strip_prefix("/bin/").unwrap_or(line).strip_prefix("sleep");
            rest.filter(|rest| rest.starts_with(char::is_whitespace))
                .and_then(|rest| parse_sleep(rest.trim(), false))
        }
        _ => None,
    };
    PreStop {
        node,
        sleeps: sleep.map(|(seconds, _)| seconds),
        only_sleeps: sleep.is_some_and(|(_, only)| only),
    }
}

/// Parses the leading seconds, and returns whether nothing follows them.
fn parse_sleep(text: &str, whole: bool) -> Option<(i64, bool)> {
    let end = text.find(|c: char| !c.is_ascii_digit()).unwrap_or(text.len());
    let (digits, rest) = text.split_at(end);
    let rest = rest.strip_prefix('s').unwrap_or(rest).trim_start();
    let seconds = digits.parse::<i32>().ok()?;
    let ended = rest.is_empty() || rest.starts_with([';', '&', '|', '\n']);
    ((whole && rest.is_empty()) || (!whole && ended)).then_some((seconds.into(), rest.is_empty()))
}

pub(super) const PROBES: [&str; 3] = ["readinessProbe", "livenessProbe", "startupProbe"];

/// The port that a container's probe connects to.
pub(super) fn probe_port<'a>(container: &'a Node, key: &str) -> Option<&'a Node> {
    ["httpGet", "tcpSocket", "grpc"]
        .into_iter()
        .find_map(|kind| node_at(container, &[key, kind, "port"]))
}

/// Whether a variable gives a container a store. Without one, the name of a probe's path is no sign of a dependency.
pub(super) fn uses_store(files: &View<'_>, workload: Object<'_>, container: &Node) -> bool {
    let Some(template) = workload.template() else {
        return false;
    };
    let find = |kind: &str, name: &str| files.referenced_by(workload, kind, name);
    let views = ContainerView::read_all(&WorkloadPod::new(workload, template), &find, "containers");
    let Some(view) = views.iter().find(|view| std::ptr::eq(view.container, container)) else {
        return false;
    };
    // Secrets are rarely among the files, so the name of one stands for its variables.
    view.missing
        .iter()
        .any(|source| source.mount_path.is_empty() && mentions_store(source.name))
        || view
            .variables
            .iter()
            .any(|(name, value)| selects_store(name, value.as_deref().unwrap_or_default()))
}

/// The part of a probe that names another system: a host, or a health path for a store.
pub(super) fn probed_dependency<'a>(
    files: &View<'_>,
    workload: Object<'_>,
    container: &'a Node,
    key: &str,
) -> Option<&'a Node> {
    const STORES: [&str; 7] = ["database", "db", "dependencies", "deps", "kafka", "postgres", "redis"];
    let probe = container.get(key)?;
    let is_remote = |host: &str| {
        let host = host.trim_matches(['"', '\'']);
        host.starts_with(|c: char| c.is_ascii_lowercase()) && !host.starts_with("localhost") && !host.contains('$')
    };
    let host = ["httpGet", "tcpSocket"]
        .into_iter()
        .find_map(|kind| node_at(probe, &[kind, "host"]));
    let path = node_at(probe, &["httpGet", "path"]).filter(|path| {
        text_at(path, &[]).is_some_and(|path| {
            path.split(['/', '?', '=', ','])
                .skip(2)
                .any(|part| STORES.contains(&part))
        }) && uses_store(files, workload, container)
    });
    let command = node_at(probe, &["exec", "command"]).filter(|command| {
        let words: Vec<&str> = list_at(command, &[])
            .filter_map(|word| text_at(word, &[]))
            .flat_map(str::split_whitespace)
            .collect();
        words
            .iter()
            .any(|word| matches!(*word, "mysqladmin" | "pg_isready" | "psql" | "redis-cli"))
            && words
                .windows(2)
                .any(|pair| matches!(pair, ["-h" | "--host", host] if is_remote(host)))
    });
    host.filter(|host| text_at(host, &[]).is_some_and(is_remote))
        .or(path)
        .or(command)
}
