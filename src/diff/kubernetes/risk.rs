//! Rates a changed field by the rules for its kind. A field that no rule knows is not rated.

use serde_json::Value;

use super::containers::rate_template_field;
use super::subject::{ChangedField, StorePart, pod_template};
use super::workloads::{self, immutable};
use super::{addresses, backups, balancers, cloudnative, config_maps, exposure, protection};
use crate::diff::{Risk, RiskRating};
use crate::kubernetes::tree::array_or_empty;

pub(super) fn rate_field(field: &ChangedField<'_>) -> RiskRating {
    if let Some(rating) = balancers::rate_setting(field).or_else(|| exposure::rate_restriction(field)) {
        return rating;
    }

    let rating = match (field.subject.kind, field.keys) {
        (_, ["metadata", keys @ ..]) => rate_metadata(field, keys),
        _ if field.subject.is_cnpg() => cloudnative::rate_operator_field(field),
        ("Deployment", _) if field.subject.part == Some(StorePart::Settings) => rate_settings_pod(field),
        ("Deployment" | "StatefulSet" | "DaemonSet", _) => workloads::rate_workload_field(field),
        ("Job" | "CronJob", _) => workloads::rate_job_field(field),
        ("ConfigMap", _) => config_maps::rate_config_field(field),
        ("Service", _) => addresses::rate_service_field(field),
        ("NetworkPolicy", _) => addresses::rate_policy_field(field),
        ("HTTPRoute" | "GRPCRoute" | "Gateway" | "Ingress", _)
        | ("VirtualService" | "DestinationRule" | "ServiceEntry", _) => addresses::rate_route_field(field),
        _ => rate_supporting_field(field),
    };
    rating.unwrap_or_else(|| field.unrated())
}

/// No client uses this pod. The settings that it merges are rated in the members' ConfigMap.
fn rate_settings_pod(field: &ChangedField<'_>) -> Option<RiskRating> {
    let harmless = RiskRating::new(Risk::Reload, "this affects only the pod that merges Patroni's settings");
    match field.keys {
        ["spec", "replicas"] => Some(harmless),
        ["spec", "template", keys @ ..] => rate_template_field(field, keys, harmless),
        _ => workloads::rate_workload_field(field),
    }
}

fn rate_metadata(field: &ChangedField<'_>, keys: &[&str]) -> Option<RiskRating> {
    let subject = field.subject;
    let descriptive = RiskRating::new(Risk::Metadata, "labels and annotations restart nothing");
    Some(match keys {
        ["labels", name] if subject.kind == "Namespace" && is_policy_label(name) => RiskRating::new(
            Risk::Reload,
            "this label decides what pods may do in the namespace, and which mesh they are in",
        ),
        ["labels", name] if may_select_for_prometheus(field, name) => RiskRating::unrated(format!(
            "if Prometheus selects this {} by the label `{name}`, it stops loading it, and its alerts no longer fire",
            subject.kind
        )),
        ["annotations", name] if grants_cloud_role(name) => match subject.part {
            Some(_) if !field.is_added() => backups::other_login_rating(),
            None if field.is_replaced() => RiskRating::unrated(
                "hagen cannot tell whether the new cloud identity has the rights that the pods need",
            ),
            _ => RiskRating::new(
                Risk::Reload,
                "this annotation sets the cloud permissions of the pods that use the account",
            ),
        },
        ["annotations", name] if addresses::repeats_dns_annotation(field, name) => RiskRating::new(
            Risk::Reload,
            "this repeats an existing annotation for other versions of external-dns",
        ),
        ["annotations", name] if addresses::configures_balancer(name) => addresses::rate_balancer_annotation(name)?,
        ["annotations", name]
            if (subject.holds_data() || matches!(subject.kind, "Namespace" | "ObjectStore"))
                && protection::prevents_pruning(name, field.before)
                && !protection::prevents_pruning(name, field.after) =>
        {
            protection::prunable_rating()
        }
        ["annotations", name] => protection::rate_switch_annotation(name, field.after)
            .or_else(|| cloudnative::rate_annotation(field, name))
            .unwrap_or(descriptive),
        _ => descriptive,
    })
}

/// Whether a rule or a monitor loses a label that Prometheus may look for. Such a label comes from
/// `platform.monitoring.labels`, so the workloads lack it.
fn may_select_for_prometheus(field: &ChangedField<'_>, label: &str) -> bool {
    if field.subject.group != "monitoring.coreos.com" || field.is_added() {
        return false;
    }
    // The labels that kube-prometheus-stack and kube-prometheus select by.
    if matches!(label, "release" | "prometheus") {
        return true;
    }
    let is_descriptive = ["app.kubernetes.io/", "hagen.dev/"]
        .iter()
        .any(|prefix| label.starts_with(prefix));
    let is_shared = field.region.old.iter().any(|object| {
        let is_workload = pod_template(object).is_some() || object["kind"] == "Cluster";
        is_workload && object["metadata"]["labels"][label] == *field.before
    });
    !field.subject.is_handwritten && !is_descriptive && !is_shared
}

/// Rates a field of a kind that neither runs pods nor leads to them.
fn rate_supporting_field(field: &ChangedField<'_>) -> Option<RiskRating> {
    let subject = field.subject;
    let reload = |why: &'static str| RiskRating::new(Risk::Reload, why);
    Some(match (subject.kind, field.keys) {
        _ if subject.group == "monitoring.coreos.com" => reload("the change takes effect without a restart"),
        ("StorageClass", ["allowVolumeExpansion" | "allowedTopologies" | "mountOptions", ..]) => {
            reload("the existing volumes stay as they are")
        }
        ("PriorityClass", ["value" | "preemptionPolicy"])
        | ("StorageClass", _)
        | ("RoleBinding" | "ClusterRoleBinding", ["roleRef", ..]) => immutable(),
        ("PriorityClass", ["description"]) => RiskRating::new(Risk::Metadata, "only a description changes"),
        ("PriorityClass" | "ServiceAccount" | "LimitRange" | "ResourceQuota", _) => {
            reload("the change applies to new pods")
        }
        ("PersistentVolumeClaim", ["spec", "resources", ..]) => workloads::rate_volume_size(field)?,
        ("Role" | "RoleBinding" | "ClusterRole" | "ClusterRoleBinding", _)
            if subject.part.is_none() || field.is_added() || field.only_adds_items() =>
        {
            reload("the permissions of its holders change immediately")
        }
        ("Role", _) if subject.part == Some(StorePart::Postgres) && follows_members(field) => {
            reload("Patroni may label the pods of the members that the cluster now has")
        }
        ("PodDisruptionBudget", _) => reload("the change applies to the next eviction"),
        ("HorizontalPodAutoscaler" | "ScaledObject", _) => reload("the autoscaler may start or stop pods"),
        ("ValidatingAdmissionPolicy" | "ValidatingAdmissionPolicyBinding", _) => {
            reload("the API server checks later changes against this policy")
        }
        ("ExternalSecret", ["spec", "refreshInterval"]) => reload("the Secret keeps its values"),
        ("ExternalSecret", _) if subject.is_kept && !field.only_adds_items() => {
            RiskRating::unrated("a datastore reads this Secret, and hagen cannot tell whether its values stay the same")
        }
        ("ExternalSecret", ["spec", "secretStoreRef", ..]) => {
            RiskRating::unrated("hagen cannot tell whether the other secret store contains the same values")
        }
        ("ExternalSecret", ["spec", "data" | "dataFrom", ..]) if fetches_other_values(field) => RiskRating::unrated(
            "hagen cannot tell whether the other entry of the secret store contains the same values",
        ),
        ("ExternalSecret", ["spec", "target", "template", ..]) if secret_type(field.old) != secret_type(field.new) => {
            RiskRating::new(Risk::Recreate, "the type of a Secret cannot change")
                .by("delete the Secret after the apply; the operator creates it again")
        }
        ("ExternalSecret", _) => reload("the operator updates the Secret; variables change when a pod restarts"),
        ("Certificate", ["spec", "dnsNames"]) if !field.only_adds_items() && subject.part.is_none() => RiskRating::new(
            Risk::Outage,
            "clients that still use a removed name refuse the new certificate",
        ),
        ("Certificate", ["spec", "dnsNames"]) if !field.only_adds_items() => return None,
        ("Certificate", ["spec", "dnsNames" | "duration" | "renewBefore" | "privateKey", ..]) => {
            reload("cert-manager renews the certificate, and the old one serves until then")
        }
        ("EnvoyFilter", ["spec", "configPatches", ..]) if subject.name == "rate-limits" => {
            reload("the gateway applies the limits to new requests")
        }
        _ => return None,
    })
}

/// Whether Patroni's Role changes only in the pods that it names, and still names each pod of its StatefulSet.
fn follows_members(field: &ChangedField<'_>) -> bool {
    let name = field.subject.name;
    let mut objects = field.region.new.iter();
    let set = objects.find(|object| object["kind"] == "StatefulSet" && object["metadata"]["name"] == name);
    let Some(members) = set.and_then(|set| set["spec"]["replicas"].as_u64()) else {
        return false;
    };

    let mut expected = array_or_empty(&field.old["rules"]).to_vec();
    for rule in &mut expected {
        if rule["resources"][0] == "pods" && rule["resourceNames"].is_array() {
            rule["resourceNames"] = (0..members).map(|at| format!("{name}-{at}")).collect();
        }
    }
    expected == array_or_empty(&field.new["rules"])
}

fn secret_type(external_secret: &Value) -> &str {
    external_secret["spec"]["target"]["template"]["type"]
        .as_str()
        .unwrap_or("Opaque")
}

/// Whether a key that an ExternalSecret had may now come from another place in the store.
fn fetches_other_values(field: &ChangedField<'_>) -> bool {
    let [old, new] = [field.old, field.new].map(|object| &object["spec"]);
    // The API server adds defaults beside these.
    let place = |reference: &Value| ["key", "property", "version"].map(|key| reference[key].clone());
    let entries =
        |spec: &Value| Vec::from_iter(array_or_empty(&spec["dataFrom"]).iter().map(|it| place(&it["extract"])));
    let is_moved = |before: &Value| {
        let after = array_or_empty(&new["data"])
            .iter()
            .find(|after| after["secretKey"] == before["secretKey"]);
        after.is_some_and(|after| place(&after["remoteRef"]) != place(&before["remoteRef"]))
    };
    entries(old) != entries(new) || array_or_empty(&old["data"]).iter().any(is_moved)
}

/// Whether a namespace label controls admission or injection, judging by its domain and keywords.
pub(crate) fn is_policy_label(label: &str) -> bool {
    const DOMAINS: [&str; 7] = [
        "cilium.io",
        "consul.hashicorp.com",
        "istio.io",
        "k8s.aws",
        "kuma.io",
        "linkerd.io",
        "pod-security.kubernetes.io",
    ];
    const WORDS: [&str; 10] = [
        "admission",
        "ambient",
        "dataplane",
        "enforce",
        "exclude",
        "inject",
        "mesh",
        "policy",
        "security",
        "webhook",
    ];
    let (domain, name) = label.split_once('/').unwrap_or(("", label));
    let of_domain = |known: &str| {
        domain
            .strip_suffix(known)
            .is_some_and(|rest| rest.is_empty() || rest.ends_with('.'))
    };
    DOMAINS.into_iter().any(of_domain) || WORDS.iter().any(|word| name.contains(word))
}

/// Annotations by which clouds give rights to a ServiceAccount.
pub(crate) fn grants_cloud_role(annotation: &str) -> bool {
    const RIGHTS: [&str; 3] = ["azure.workload.identity/", "eks.amazonaws.com/role-arn", "iam.gke.io/"];
    RIGHTS.iter().any(|start| annotation.starts_with(start))
}
