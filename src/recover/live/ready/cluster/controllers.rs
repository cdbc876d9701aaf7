//! Whether a controller runs for each custom resource that is rendered. Its CRDs alone do not show that.

use serde_json::{Value, json};

use super::super::operators::{CERT_MANAGER, CNPG, KNOWN_OPERATORS, KnownOperator, PLUGIN};
use super::super::result::{ReadyResult, ReadyTopic};
use super::apis::UnservedKinds;
use super::check::{ClusterCheck, access_advice};
use crate::blueprint::raw::cluster_spec::KeptGroup;
use crate::knowledge::image::{ImageName, image_program};
use crate::knowledge::shell::shell_word;
use crate::kubernetes::node_selection::NODE_LOSS_TAINTS;
use crate::kubernetes::tree::ObjectTree;
use crate::plan::pod_profile::eviction_time;
use crate::plan::versions::{OutsideProgram, VersionSupport};

const TOPIC: ReadyTopic = ReadyTopic::Operator;
const NAME_LABEL: &str = "app.kubernetes.io/name";
const CONTAINERS: &str = "spec.template.spec.containers";

/// The controllers that IngressClasses and GatewayClasses name, each with the name of its workload.
const CLASS_CONTROLLERS: [(&str, &str); 7] = [
    ("cilium.io/", "cilium-operator"),
    ("gateway.envoyproxy.io/", "envoy-gateway"),
    ("ingress.k8s.aws/", "aws-load-balancer-controller"),
    ("io.cilium/", "cilium-operator"),
    ("istio.io/", "istiod"),
    ("k8s.io/ingress-nginx", "ingress-nginx"),
    ("traefik.io/", "traefik"),
];

/// The Deployments that the login can list.
struct VisibleDeployments {
    items: Vec<Value>,
    /// Why there may be more.
    gap: Option<String>,
}

impl VisibleDeployments {
    fn list(check: &ClusterCheck<'_>) -> Self {
        let list = |namespace| check.api.list("apps/v1", "Deployment", namespace);
        match list(None) {
            Ok(items) => Self { items, gap: None },
            Err(why) => Self {
                items: list(Some(check.blueprint.operator_namespace())).unwrap_or_default(),
                gap: Some(why),
            },
        }
    }

    /// Images decide first, because some charts give all their Deployments one label. A mirror may rename an image.
    fn find(&self, operator: &KnownOperator) -> Vec<&Value> {
        let controllers = || self.items.iter().filter(|it| !is_helper(it));
        let by_image: Vec<&Value> = controllers()
            .filter(|it| image_of(it, operator.image).is_some())
            .collect();
        if !by_image.is_empty() {
            return by_image;
        }
        controllers()
            .filter(|it| operator.names.iter().any(|name| is_named(it, name)))
            .collect()
    }
}

fn image_of<'a>(deployment: &'a Value, name: &str) -> Option<&'a str> {
    let mut images = deployment.at(CONTAINERS).items().iter().map(|it| it.text("image"));
    images.find(|image| image_program(image) == name)
}

/// External Secrets runs its webhook and the controller of its certificates from the operator's image.
fn is_helper(deployment: &Value) -> bool {
    matches!(
        deployment.at(CONTAINERS)[0]["args"][0].as_str(),
        Some("webhook" | "certcontroller")
    )
}

fn is_named(workload: &Value, name: &str) -> bool {
    let labels = workload.at("spec.template.metadata.labels");
    workload.text("metadata.name") == name || labels[NAME_LABEL] == name || labels["app"] == name
}

fn namespace_of(workload: &Value) -> &str {
    workload.text("metadata.namespace")
}

fn has_ready_pod(workload: &Value) -> bool {
    let status = &workload["status"];
    let ready = status["readyReplicas"].as_u64().or(status["numberReady"].as_u64());
    ready.is_some_and(|count| count > 0)
}

/// Whether an operator watches a namespace. OLM passes its list through an annotation.
fn watches(deployment: &Value, namespace: &str) -> bool {
    let variables = deployment.at(CONTAINERS)[0]["env"].items();
    let variable = variables.iter().find(|it| it["name"] == "WATCH_NAMESPACE");
    let of_olm = deployment.at("spec.template.metadata.annotations")["olm.targetNamespaces"].as_str();
    let watched = variable
        .and_then(|it| it["value"].as_str().or(of_olm))
        .unwrap_or_default();
    watched.is_empty() || watched.split(',').any(|name| name.trim() == namespace)
}

/// Removes the API versions of an operator that is not installed from `kinds`, so that one cause is one result.
pub(super) fn check_operators(check: &ClusterCheck<'_>, kinds: &mut UnservedKinds<'_>) -> Vec<ReadyResult> {
    let needed = Vec::from_iter(KNOWN_OPERATORS.iter().filter(|operator| is_needed(check, operator)));
    if needed.is_empty() {
        return Vec::new();
    }
    let deployments = VisibleDeployments::list(check);

    let mut results = Vec::new();
    for operator in needed {
        let name = operator.program.versions().name;
        let lacks_kinds = kinds
            .iter()
            .any(|(version, lacking)| operator.serves(version) && lacking.as_ref().is_ok_and(|it| !it.is_empty()));

        if let Some(deployment) = choose_deployment(check, &deployments, operator) {
            let fault = find_fault(check, &deployments, operator, deployment);
            results.push(fault.unwrap_or_else(|| running(name, deployment)));
            results.extend(check_version(operator, deployment));
            results.extend(check_toleration(check, operator, deployment));
        } else if let Some(why) = &deployments.gap {
            results.push(TOPIC.unknown(name, why, access_advice("list Deployments in all namespaces")));
        } else if lacks_kinds {
            kinds.retain(|version, _| !operator.serves(version));
            results.push(TOPIC.problem(name, "not installed", install_advice(check, &deployments, operator)));
        } else if operator.program == OutsideProgram::Istio {
            results.push(not_visible(name));
        } else {
            let seen = "no Deployment runs its controller; CRDs alone are not enough";
            results.push(TOPIC.problem(name, seen, install_advice(check, &deployments, operator)));
        }
    }
    results
}

fn is_needed(check: &ClusterCheck<'_>, operator: &KnownOperator) -> bool {
    // A Cluster that was taken over may archive to an ObjectStore that hagen does not render.
    let mut plugins = check
        .objects
        .iter()
        .flat_map(|object| object.at("spec.plugins").items());
    let archives = plugins.any(|plugin| plugin.at("parameters.barmanObjectName").is_set());
    (archives && operator.program == PLUGIN.program)
        || check
            .objects
            .iter()
            .any(|object| operator.serves(object.text("apiVersion")))
}

/// Of several installations, the one that is most likely to serve the blueprint's namespace.
fn choose_deployment<'a>(
    check: &ClusterCheck<'_>,
    deployments: &'a VisibleDeployments,
    operator: &KnownOperator,
) -> Option<&'a Value> {
    let blueprint = check.blueprint;
    deployments.find(operator).into_iter().max_by_key(|deployment| {
        let is_expected = namespace_of(deployment) == blueprint.operator_namespace();
        (
            watches(deployment, &blueprint.namespace),
            has_ready_pod(deployment),
            is_expected,
        )
    })
}

/// Why an installed operator would not serve the rendered objects.
fn find_fault(
    check: &ClusterCheck<'_>,
    deployments: &VisibleDeployments,
    operator: &KnownOperator,
    deployment: &Value,
) -> Option<ReadyResult> {
    let blueprint = check.blueprint;
    let name = operator.program.versions().name;
    let namespace = namespace_of(deployment);

    // While the operator's webhook is down, the API server rejects its custom resources.
    let webhook_name = format!("{}-webhook", deployment.text("metadata.name"));
    let webhooks = deployments
        .items
        .iter()
        .filter(|it| namespace_of(it) == namespace && is_named(it, &webhook_name));
    if let Some(down) = std::iter::once(deployment)
        .chain(webhooks)
        .find(|it| !has_ready_pod(it))
    {
        return Some(not_ready(check, name, down));
    }

    if !watches(deployment, &blueprint.namespace) {
        let seen = format!(
            "runs in {namespace}, but does not watch the namespace {}",
            blueprint.namespace
        );
        let fix = "add the namespace to its WATCH_NAMESPACE, or under OLM to its OperatorGroup";
        return Some(TOPIC.problem(name, seen, fix));
    }

    let admitted = blueprint.operator_namespace();
    let has_policies = blueprint
        .cnpg_clusters_in(check.plan.region)
        .any(|cluster| !blueprint.merged_cluster(cluster).keeps(KeptGroup::Network));
    if operator.program == CNPG.program && has_policies && namespace != admitted {
        let seen = format!("runs in {namespace}, but the NetworkPolicies admit it only from {admitted}");
        let fix = format!("set platform.cloudnativePg.namespace: {namespace}, and render again");
        return Some(TOPIC.problem(name, seen, fix));
    }

    if operator.program == PLUGIN.program
        && let Some(wanted) = choose_deployment(check, deployments, &CNPG).map(namespace_of)
        && wanted != namespace
    {
        let seen = format!("runs in {namespace}, but CloudNativePG finds plugins only in its own namespace");
        return Some(TOPIC.problem(name, seen, format!("install the plugin in {wanted}")));
    }
    None
}

/// No failover starts while CloudNativePG or its plugin is bound to a lost node, and the estimates count on a limit.
fn check_toleration(check: &ClusterCheck<'_>, operator: &KnownOperator, deployment: &Value) -> Option<ReadyResult> {
    if ![CNPG.program, PLUGIN.program].contains(&operator.program) {
        return None;
    }
    let assumed = check.blueprint.operator_toleration();
    let tolerations = deployment.at("spec.template.spec.tolerations").items();
    let stay = match eviction_time(tolerations) {
        Some(time) if time <= assumed => return None,
        Some(time) => format!("for {time:#}"),
        None => "forever".to_owned(),
    };

    // A patch replaces the whole list. The first toleration that matches counts, so the new ones come first.
    let limited = NODE_LOSS_TAINTS.map(
        |key| json!({"key": key, "operator": "Exists", "effect": "NoExecute", "tolerationSeconds": assumed.secs()}),
    );
    let others = tolerations
        .iter()
        .filter(|it| !NODE_LOSS_TAINTS.contains(&it.text("key")));
    let all = Vec::from_iter(limited.iter().chain(others));
    let patch = json!({"spec": {"template": {"spec": {"tolerations": all}}}});

    let seen = format!("stays on a lost node {stay}, but platform.cloudnativePg.toleration is {assumed}");
    let fix = format!(
        "{} --namespace {} patch deployment {} --patch {}",
        check.kubectl(),
        shell_word(namespace_of(deployment)),
        shell_word(deployment.text("metadata.name")),
        shell_word(&patch.to_string())
    );
    Some(TOPIC.problem(operator.program.versions().name, seen, fix))
}

/// Returns nothing for a supported version, or if the table of versions has no lower limit.
fn check_version(operator: &KnownOperator, deployment: &Value) -> Option<ReadyResult> {
    let topic = ReadyTopic::Version;
    let versions = operator.program.versions();
    if versions.oldest.is_empty() {
        return None;
    }

    // For an image that has only a digest, Helm and OLM record the version in labels.
    let labels = deployment.at("metadata.labels");
    let of_olm = labels["olm.owner"].as_str().and_then(|owner| owner.split_once('.'));
    let candidates = [
        image_of(deployment, operator.image).map(|image| ImageName::parse(image).tag),
        labels["app.kubernetes.io/version"].as_str(),
        of_olm.map(|(_, version)| version),
    ];
    let found = candidates
        .into_iter()
        .flatten()
        .find_map(|tag| Some((tag, versions.support_of(tag)?)));

    let name = versions.name;
    let requirement = versions.requirement();
    Some(match found {
        Some((_, VersionSupport::Supported)) => return None,
        Some((tag, VersionSupport::TooOld)) => {
            topic.problem(name, format!("{tag} is too old"), format!("upgrade it ({requirement})"))
        }
        Some((tag, VersionSupport::Untested)) => topic.warn(
            name.to_owned(),
            format!("{tag} is untested ({requirement}); rehearse a failover and a restore with it"),
        ),
        None => topic.unknown(
            name,
            "neither its image nor its labels show a version",
            format!("check it yourself ({requirement}), and pass --accept-unknown version"),
        ),
    })
}

fn install_advice(check: &ClusterCheck<'_>, deployments: &VisibleDeployments, operator: &KnownOperator) -> String {
    let kubectl = check.kubectl();
    let mut steps = Vec::new();
    // A plugin that runs has its certificates from somewhere, but its manifest asks cert-manager for them.
    if operator.program == PLUGIN.program && deployments.find(&CERT_MANAGER).is_empty() {
        steps.push(CERT_MANAGER.installation(&kubectl));
        steps.push(format!("{kubectl} --namespace cert-manager rollout status deployment"));
    }
    steps.push(operator.installation(&kubectl));

    let namespace = check.blueprint.operator_namespace();
    if [CNPG.program, PLUGIN.program].contains(&operator.program) && namespace != "cnpg-system" {
        steps.push(format!(
            "(first change the namespace in that manifest from cnpg-system to {namespace})"
        ));
    }
    steps.join("\n")
}

/// Looks for the controller of an IngressClass or a GatewayClass. Returns `None` if hagen cannot recognise it.
pub(super) fn check_class_controller(check: &ClusterCheck<'_>, subject: &str, class: &Value) -> Option<ReadyResult> {
    let spec = &class["spec"];
    let controller = spec["controller"].as_str().or(spec["controllerName"].as_str())?;
    let known = CLASS_CONTROLLERS
        .iter()
        .find(|(prefix, _)| controller.starts_with(prefix));
    // A chart gives the class and its controller the same label.
    let names = [
        known.map(|(_, name)| *name),
        class.at("metadata.labels")[NAME_LABEL].as_str(),
    ];
    if names.iter().all(Option::is_none) {
        return None;
    }

    for kind in ["Deployment", "DaemonSet"] {
        let mut workloads = match check.api.list("apps/v1", kind, None) {
            Ok(workloads) => workloads,
            Err(why) => {
                let fix = access_advice(&format!("list {kind}s in all namespaces"));
                return Some(TOPIC.unknown(subject, why, fix));
            }
        };
        workloads.retain(|it| names.iter().flatten().any(|name| is_named(it, name)) && may_serve_class(it, class));
        if let Some(ready) = workloads.iter().find(|it| has_ready_pod(it)) {
            return Some(running(subject, ready));
        }
        if let Some(down) = workloads.first() {
            return Some(not_ready(check, subject, down));
        }
    }
    known.map(|_| not_visible(subject))
}

/// Rules out the default backend of a chart, and the controller of another release of that chart.
fn may_serve_class(workload: &Value, class: &Value) -> bool {
    let own = workload.at("metadata.labels");
    let wanted = class.at("metadata.labels");
    let agrees = |key: &str| own[key].is_null() || wanted[key].is_null() || own[key] == wanted[key];
    let is_same_chart = own[NAME_LABEL] == wanted[NAME_LABEL];
    !is_same_chart || (agrees("app.kubernetes.io/instance") && agrees("app.kubernetes.io/component"))
}

fn running(subject: &str, workload: &Value) -> ReadyResult {
    let name = workload.text("metadata.name");
    TOPIC.pass(subject, format!("{}/{name} is ready", namespace_of(workload)))
}

fn not_ready(check: &ClusterCheck<'_>, subject: &str, workload: &Value) -> ReadyResult {
    let name = workload.text("metadata.name");
    let namespace = namespace_of(workload);
    let kind = workload.text("kind").to_lowercase();
    let kubectl = check.kubectl();
    let fix = format!("wait for it, or find the cause: {kubectl} --namespace {namespace} describe {kind} {name}");
    TOPIC.problem(subject, format!("{namespace}/{name} has no ready pod"), fix)
}

/// The result for a controller that a provider may run outside the cluster.
pub(super) fn not_visible(subject: &str) -> ReadyResult {
    let word = subject.rsplit(' ').next().unwrap_or(subject);
    let fix = format!("install the controller; if you know that it runs, pass --accept-unknown operator:{word}");
    TOPIC.unknown(subject, "hagen found no workload of its controller", fix)
}
