//! Checks a pod against a level of the Kubernetes Pod Security Standards.

use serde_json::Value;

use super::raw::PodSecurityLevel::{self, Baseline, Privileged, Restricted};
use crate::document::Path;
use crate::kubernetes::tree::array_or_empty;
use crate::path;

const BASELINE_CAPABILITIES: [&str; 13] = [
    "AUDIT_WRITE",
    "CHOWN",
    "DAC_OVERRIDE",
    "FOWNER",
    "FSETID",
    "KILL",
    "MKNOD",
    "NET_BIND_SERVICE",
    "SETFCAP",
    "SETGID",
    "SETPCAP",
    "SETUID",
    "SYS_CHROOT",
];
const SAFE_SYSCTLS: [&str; 12] = [
    "kernel.shm_rmid_forced",
    "net.ipv4.ip_local_port_range",
    "net.ipv4.ip_local_reserved_ports",
    "net.ipv4.ip_unprivileged_port_start",
    "net.ipv4.ping_group_range",
    "net.ipv4.tcp_fin_timeout",
    "net.ipv4.tcp_keepalive_intvl",
    "net.ipv4.tcp_keepalive_probes",
    "net.ipv4.tcp_keepalive_time",
    "net.ipv4.tcp_rmem",
    "net.ipv4.tcp_syncookies",
    "net.ipv4.tcp_wmem",
];
const SELINUX_TYPES: [&str; 5] = [
    "",
    "container_t",
    "container_init_t",
    "container_kvm_t",
    "container_engine_t",
];
const RESTRICTED_VOLUME_FIELDS: [&str; 10] = [
    "name",
    "configMap",
    "csi",
    "downwardAPI",
    "emptyDir",
    "ephemeral",
    "image",
    "persistentVolumeClaim",
    "projected",
    "secret",
];

impl PodSecurityLevel {
    pub(crate) const fn name(self) -> &'static str {
        match self {
            Restricted => "restricted",
            Baseline => "baseline",
            Privileged => "privileged",
        }
    }
}

/// A field that `restricted` forbids, or that it requires and the pod lacks.
pub(crate) struct SecurityViolation {
    /// The field, relative to the pod's `spec`.
    pub at: Path,
    /// The strictest level that allows it.
    pub needs: PodSecurityLevel,
}

/// Whether the level of that name allows a pod. What is not known is allowed.
pub(crate) fn allows_pod(level: &str, spec: &Value) -> bool {
    let level = [Restricted, Baseline]
        .into_iter()
        .find(|known| known.name() == level)
        .unwrap_or(Privileged);
    find_violations(spec).iter().all(|violation| violation.needs <= level)
}

pub(crate) fn find_violations(spec: &Value) -> Vec<SecurityViolation> {
    let mut found = SecurityCheck(Vec::new());
    for key in ["hostNetwork", "hostPID", "hostIPC"] {
        found.forbid(spec[key] == true, &Path::root(), key, Privileged);
    }
    for (index, volume) in array_or_empty(&spec["volumes"]).iter().enumerate() {
        for (key, _) in volume.as_object().into_iter().flatten() {
            let needs = if key == "hostPath" { Privileged } else { Baseline };
            found.forbid(
                !RESTRICTED_VOLUME_FIELDS.contains(&key.as_str()),
                &path!["volumes"].index(index),
                key,
                needs,
            );
        }
    }
    found.check_context(&spec["securityContext"], &path!["securityContext"]);
    for list in ["containers", "initContainers", "ephemeralContainers"] {
        for (index, container) in array_or_empty(&spec[list]).iter().enumerate() {
            found.check_container(container, &spec["securityContext"], &path![list].index(index));
        }
    }
    found.0
}

fn is_unlisted(value: &Value, allowed: &[&str]) -> bool {
    value.as_str().is_some_and(|text| !allowed.contains(&text))
}

struct SecurityCheck(Vec<SecurityViolation>);

impl SecurityCheck {
    fn forbid(&mut self, applies: bool, parent: &Path, key: &str, needs: PodSecurityLevel) {
        self.0.extend(applies.then(|| SecurityViolation {
            at: parent.key(key),
            needs,
        }));
    }

    /// Checks the `securityContext` of a pod or a container.
    fn check_context(&mut self, context: &Value, at: &Path) {
        self.forbid(context["privileged"] == true, at, "privileged", Privileged);
        self.forbid(context["procMount"] == "Unmasked", at, "procMount", Privileged);
        self.forbid(
            context["windowsOptions"]["hostProcess"] == true,
            at,
            "windowsOptions",
            Privileged,
        );
        for profile in ["seccompProfile", "appArmorProfile"] {
            self.forbid(context[profile]["type"] == "Unconfined", at, profile, Privileged);
        }
        let selinux = &context["seLinuxOptions"];
        let has_identity = is_unlisted(&selinux["user"], &[""]) || is_unlisted(&selinux["role"], &[""]);
        self.forbid(
            has_identity || is_unlisted(&selinux["type"], &SELINUX_TYPES),
            at,
            "seLinuxOptions",
            Privileged,
        );
        let is_unsafe = array_or_empty(&context["sysctls"])
            .iter()
            .any(|it| is_unlisted(&it["name"], &SAFE_SYSCTLS));
        self.forbid(is_unsafe, at, "sysctls", Privileged);
        for added in array_or_empty(&context["capabilities"]["add"]) {
            let needs = if is_unlisted(added, &BASELINE_CAPABILITIES) {
                Privileged
            } else {
                Baseline
            };
            self.forbid(added != "NET_BIND_SERVICE", at, "capabilities", needs);
        }
        self.forbid(context["runAsUser"] == 0, at, "runAsUser", Baseline);
        self.forbid(context["runAsNonRoot"] == false, at, "runAsNonRoot", Baseline);
    }

    fn check_container(&mut self, container: &Value, pod_context: &Value, at: &Path) {
        let has_host_port = array_or_empty(&container["ports"])
            .iter()
            .any(|port| port["hostPort"].as_i64() > Some(0));
        self.forbid(has_host_port, at, "ports", Privileged);
        for probe in super::raw::block::PROBES {
            let names_host = |handler: &str| is_unlisted(&container[probe][handler]["host"], &[""]);
            self.forbid(names_host("httpGet") || names_host("tcpSocket"), at, probe, Privileged);
        }
        let context = &container["securityContext"];
        let at = at.key("securityContext");
        self.check_context(context, &at);
        self.forbid(
            context["allowPrivilegeEscalation"] != false,
            &at,
            "allowPrivilegeEscalation",
            Baseline,
        );
        let drops_all = array_or_empty(&context["capabilities"]["drop"])
            .iter()
            .any(|name| name == "ALL");
        self.forbid(!drops_all, &at, "capabilities", Baseline);
        for key in ["runAsNonRoot", "seccompProfile"] {
            self.forbid(context[key].is_null() && pod_context[key].is_null(), &at, key, Baseline);
        }
    }
}
