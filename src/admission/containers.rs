//! Checks the containers, variables and volumes of a block against hagen's own and against each other.

use std::collections::BTreeSet;

use serde_json::Value;

use super::review::BlockReview;
use crate::blueprint::names::is_dns_label;
use crate::blueprint::pod_fields::FieldMap;
use crate::blueprint::raw::block::PROBES;
use crate::diagnostics::{Diagnostic, nearest};
use crate::document::Path;
use crate::kubernetes::requests::quantity;
use crate::kubernetes::tree::{array_or_empty, str_or_empty};
use crate::path;
use crate::render::blocks::{DerivedPod, is_tcp};

const HANDLERS: [&str; 5] = ["exec", "grpc", "httpGet", "sleep", "tcpSocket"];
/// The first minor version that runs an init container with `restartPolicy: Always` as a sidecar.
const NATIVE_SIDECARS: u32 = 29;

const POD_FIELDS: [&str; 9] = [
    "metadata.name",
    "metadata.namespace",
    "metadata.uid",
    "spec.nodeName",
    "spec.serviceAccountName",
    "status.hostIP",
    "status.hostIPs",
    "status.podIP",
    "status.podIPs",
];

fn is_pod_field(field: &str) -> bool {
    POD_FIELDS.contains(&field) || field.starts_with("metadata.labels['") || field.starts_with("metadata.annotations['")
}

fn item_names(list: &Value) -> BTreeSet<&str> {
    array_or_empty(list)
        .iter()
        .map(|item| str_or_empty(&item["name"]))
        .collect()
}

fn mount_path(mount: &Value) -> &str {
    str_or_empty(&mount["mountPath"]).trim_end_matches('/')
}

impl BlockReview<'_> {
    /// `pod` is the merged pod's `spec`.
    pub(super) fn check_containers(&mut self, derived: &DerivedPod, pod: &Value) {
        let own = &derived.template["spec"]["containers"][0];
        let volumes = item_names(&pod["volumes"]);
        let mut names = item_names(&derived.template["spec"]["initContainers"]);
        for (index, (container, at)) in self.merge.fields.containers().into_iter().enumerate() {
            let is_main = index == 0;
            let name = container.field("name").as_str().unwrap_or(&self.merge.service.name);
            if !is_dns_label(name) || !names.insert(name) {
                let fix = "use lower-case letters, digits and `-`; the main container's fields go into `container`";
                self.reject(&at.key("name"), "the name of this container is taken or invalid", fix);
            }
            self.check_variables(&at, container, derived, is_main);
            self.check_mounts(
                &at,
                container,
                &volumes,
                if is_main {
                    array_or_empty(&own["volumeMounts"])
                } else {
                    &[]
                },
            );
            self.check_ports(&at, container);
            self.check_resources(&at, container.field("resources"));
            self.check_handlers(
                &at,
                if is_main {
                    FieldMap::new(&pod["containers"][0])
                } else {
                    container
                },
                is_main,
            );
        }
        self.check_sidecars();
        self.check_volumes(&derived.template["spec"]["volumes"]);
        self.check_config_map(derived);
        for reference in self.merge.fields.references() {
            let is_allowed = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || matches!(c, '-' | '.');
            if reference.name.is_empty() || !reference.name.chars().all(is_allowed) {
                let title = format!("no {:?} can have this name", reference.kind);
                self.reject(&reference.at, &title, "use lower-case letters, digits, `-` and `.`");
            }
        }
    }

    fn check_variables(&mut self, at: &Path, container: FieldMap<'_>, derived: &DerivedPod, is_main: bool) {
        let spec = &self.merge.service.spec;
        let mut seen = BTreeSet::new();
        for (index, variable) in container.list("env").iter().enumerate() {
            let at = at.key("env").index(index);
            let name = str_or_empty(&variable["name"]);
            // An added container may differ from the service's own settings, but not from the addresses of its needs.
            let may_differ = container.field("image").is_string() || (!is_main && spec.env.contains_key(name));
            if !seen.insert(name) {
                self.reject(
                    &at,
                    &format!("the variable `{}` is set twice", name.escape_debug()),
                    "keep the last one",
                );
            } else if derived.variables.contains(name) && !may_differ && !self.merge.service.fills_variable(variable) {
                let title = format!("the service already sets `{name}`, from `needs`, `env` or `secrets`");
                self.refuse(
                    &at,
                    &title,
                    "remove it here; to change the value, set it in the service's `env` or `secrets`",
                );
            } else if variable["valueFrom"].is_object() && !str_or_empty(&variable["value"]).is_empty() {
                self.reject(&at, "this variable has two values", "keep `value` or `valueFrom`");
            } else if variable["valueFrom"]["fieldRef"]["fieldPath"]
                .as_str()
                .is_some_and(|it| !is_pod_field(it))
            {
                let fix = format!("use a label, an annotation, or one of: {}", POD_FIELDS.join(", "));
                self.reject(
                    &at.key("valueFrom"),
                    "a variable cannot read this field of the pod",
                    &fix,
                );
            }
        }
        for (index, source) in container.list("envFrom").iter().enumerate() {
            if source["configMapRef"]["name"].is_string() == source["secretRef"]["name"].is_string() {
                let fix = "give each item one `secretRef` or `configMapRef` with a `name`";
                self.reject(
                    &at.key("envFrom").index(index),
                    "this item must have exactly one source",
                    fix,
                );
            }
        }
    }

    fn check_mounts(&mut self, at: &Path, container: FieldMap<'_>, volumes: &BTreeSet<&str>, own: &[Value]) {
        let mut seen = BTreeSet::new();
        for (index, mount) in container.list("volumeMounts").iter().enumerate() {
            let at = at.key("volumeMounts").index(index);
            let name = str_or_empty(&mount["name"]);
            if !volumes.contains(name) {
                let near = nearest(name, volumes.iter().copied()).map(|near| format!("did you mean `{near}`?"));
                let title = format!("the pod has no volume `{}`", name.escape_debug());
                self.reject(
                    &at.key("name"),
                    &title,
                    near.as_deref().unwrap_or("add it to `pod.volumes`"),
                );
            } else if own.iter().any(|own| mount_path(own) == mount_path(mount)) {
                let fix = "take this path out of `volumes`, `files` or `security.writable`, whose default is `[/tmp]`";
                self.refuse(&at.key("mountPath"), "hagen already mounts a volume here", fix);
            } else if !seen.insert(mount_path(mount)) {
                self.reject(
                    &at.key("mountPath"),
                    "two volumes are mounted here",
                    "remove one of them",
                );
            } else if str_or_empty(&mount["subPath"]).starts_with('/') {
                self.reject(
                    &at.key("subPath"),
                    "`subPath` must be relative to the volume",
                    "remove the first `/`",
                );
            }
        }
    }

    fn check_ports(&mut self, at: &Path, container: FieldMap<'_>) {
        let mut seen = BTreeSet::new();
        for (index, port) in container.list("ports").iter().enumerate() {
            let number = port["containerPort"].as_i64().unwrap_or_default();
            let has_bad_name = port["name"]
                .as_str()
                .is_some_and(|name| name.len() > 15 || !is_dns_label(name));
            if has_bad_name || !(1..=65_535).contains(&number) || !seen.insert((number, is_tcp(port))) {
                let fix = "list each number once, with a name of at most 15 lower-case letters, digits and `-`";
                self.reject(
                    &at.key("ports").index(index),
                    "this port is invalid or listed twice",
                    fix,
                );
            }
        }
    }

    fn check_resources(&mut self, at: &Path, resources: &Value) {
        for (key, request) in FieldMap::new(&resources["requests"]).0 {
            let at = at.key("resources").key("requests").key(key);
            let limit = quantity(&resources["limits"][key]);
            if key.contains('/') && quantity(request) != limit {
                self.reject(
                    &at,
                    "a device needs a limit that equals its request",
                    "move it to `limits`",
                );
            } else if limit.is_some() && quantity(request) > limit {
                self.reject(
                    &at,
                    "this request exceeds its limit",
                    "lower the request, or raise the limit",
                );
            }
        }
    }

    /// Checks the probes and hooks of a whole container.
    fn check_handlers(&mut self, at: &Path, container: FieldMap<'_>, is_main: bool) {
        let probes = PROBES.map(|key| (at.key(key), container.field(key)));
        let hooks =
            ["postStart", "preStop"].map(|key| (at.key("lifecycle").key(key), &container.field("lifecycle")[key]));
        let ports = item_names(container.field("ports"));
        for (at, action) in probes.into_iter().chain(hooks) {
            if !self.is_written(&at) || self.has_problem_below(&at) {
                continue;
            }
            let handlers: Vec<&Value> = HANDLERS.iter().filter_map(|key| action.get(key)).collect();
            let lacks_port = ["grpc", "httpGet"]
                .iter()
                .any(|key| action.get(key).is_some_and(|it| it["port"].is_null()));
            if handlers.len() != 1 || lacks_port {
                let fix = if is_main {
                    "define a probe of the same kind in the service's `probes`; the `kubernetes` block only adds to \
                     that probe"
                } else {
                    "set one of `httpGet`, `tcpSocket`, `grpc` and `exec`"
                };
                self.reject(&at, "this probe or hook needs exactly one complete handler", fix);
            } else if let Some(name) = handlers[0]["port"].as_str().filter(|name| !ports.contains(name)) {
                let title = format!("this container has no port called `{}`", name.escape_debug());
                self.reject(&at, &title, "use the port number, without quotes");
            }
        }
    }

    fn check_sidecars(&mut self) {
        let pod = self.merge.fields.pod;
        for (index, container) in pod.list("initContainers").iter().enumerate() {
            let at = path!["pod", "initContainers"].index(index);
            if container["restartPolicy"] != "Always" {
                for key in PROBES
                    .into_iter()
                    .chain(["lifecycle"])
                    .filter(|key| container[key].is_object())
                {
                    let fix = "remove it, or make the container a sidecar with `restartPolicy: Always`";
                    self.reject(
                        &at.key(key),
                        "an init container cannot have probes or lifecycle hooks",
                        fix,
                    );
                }
            } else if self.merge.blueprint.spec.platform.kubernetes.minor() < NATIVE_SIDECARS {
                let title = "a native sidecar needs Kubernetes 1.29";
                self.reject(
                    &at.key("restartPolicy"),
                    title,
                    "move the container to `pod.containers`",
                );
            }
        }
        if self.merge.service.spec.is_job() && !pod.list("containers").is_empty() {
            let place = self.place(&path!["pod", "containers"]);
            let problem = Diagnostic::warning("BP645", place, "a job ends only when these containers end too")
                .fix("move a sidecar to `initContainers`, with `restartPolicy: Always`; if they do end, waive BP645");
            self.problems.push(problem);
        }
    }

    fn check_volumes(&mut self, own: &Value) {
        let mut names = item_names(own);
        for (index, volume) in self.merge.fields.pod.list("volumes").iter().enumerate() {
            let at = path!["pod", "volumes"].index(index);
            let name = str_or_empty(&volume["name"]);
            if !is_dns_label(name) || !names.insert(name) {
                let fix = "choose another name of lower-case letters, digits and `-`";
                self.reject(&at.key("name"), "the name of this volume is taken or invalid", fix);
            } else if FieldMap::new(volume).0.len() > 2 {
                self.reject(
                    &at,
                    "this volume has several sources",
                    "give each source a volume of its own",
                );
            }
            for (source, _) in FieldMap::new(volume)
                .0
                .iter()
                .filter(|(_, it)| it["defaultMode"].as_u64() > Some(0o777))
            {
                let fix = "use an octal mode with a leading zero, as in `0644`";
                self.reject(
                    &at.key(source).key("defaultMode"),
                    "this decimal number is not a valid file mode",
                    fix,
                );
            }
        }
    }

    /// Charts often name a ConfigMap after its workload, as hagen does.
    fn check_config_map(&mut self, derived: &DerivedPod) {
        let Some(keys) = &derived.config_keys else { return };
        let name = &self.merge.service.name;
        for reference in self.merge.fields.rival_config_maps(|key| keys.contains(key)) {
            let title =
                format!("hagen writes the service's variables to the ConfigMap `{name}`, which would overwrite yours");
            self.refuse(
                &reference.at,
                &title,
                "add `config-map` to `kubernetes.keep`, or rename your ConfigMap",
            );
        }
    }
}
