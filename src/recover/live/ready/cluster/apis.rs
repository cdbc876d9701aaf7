//! Whether the API server is new enough, and serves every kind that is rendered.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::super::result::{ReadyResult, ReadyTopic};
use super::check::{ClusterCheck, access_advice, name_list};
use crate::kubernetes::api::api_root;
use crate::kubernetes::kinds::pod_field;
use crate::kubernetes::tree::ObjectTree;
use crate::plan::versions::{OutsideProgram, VersionSupport, minor_release};

const TOPIC: ReadyTopic = ReadyTopic::Api;

/// For each rendered API version, the kinds that the server lacks, or why that is unknown.
pub(super) type UnservedKinds<'a> = BTreeMap<&'a str, Result<BTreeSet<&'a str>, String>>;

pub(super) fn discover_kinds<'a>(check: &ClusterCheck<'a>) -> UnservedKinds<'a> {
    let mut rendered: BTreeMap<&str, BTreeSet<&str>> = BTreeMap::new();
    for object in check.objects {
        let kinds = rendered.entry(object.text("apiVersion")).or_default();
        kinds.insert(object.text("kind"));
    }
    rendered
        .into_iter()
        .map(|(version, kinds)| (version, remove_served(check, version, kinds)))
        .collect()
}

fn remove_served<'a>(
    check: &ClusterCheck<'_>,
    version: &str,
    mut kinds: BTreeSet<&'a str>,
) -> Result<BTreeSet<&'a str>, String> {
    let served = check.api.get(api_root(version), version)?.unwrap_or_default();
    for resource in served["resources"].items() {
        kinds.remove(resource.text("kind"));
    }
    Ok(kinds)
}

pub(super) fn check_kinds(unserved: &UnservedKinds<'_>) -> Vec<ReadyResult> {
    let mut results = Vec::new();
    for (&version, kinds) in unserved {
        match kinds {
            Ok(kinds) if kinds.is_empty() => {}
            Ok(kinds) => {
                let seen = format!("the cluster does not serve {}", name_list(kinds.iter().copied()));
                results.push(TOPIC.problem(version, seen, kind_advice(version)));
            }
            Err(why) => results.push(TOPIC.unknown(version, why, access_advice("run `kubectl api-resources`"))),
        }
    }
    results
}

fn kind_advice(api_version: &str) -> String {
    let (group, _) = api_version.split_once('/').unwrap_or_default();
    if group == "gateway.networking.k8s.io" {
        let requirement = OutsideProgram::GatewayApi.versions().requirement();
        format!("install the standard CRDs of the Gateway API ({requirement}): https://gateway-api.sigs.k8s.io")
    } else if group.ends_with(".k8s.io") || !group.contains('.') {
        "set platform.kubernetes.version to the cluster's version and render again, or upgrade the cluster".to_owned()
    } else {
        format!("install or upgrade the operator of {group}, together with its CRDs")
    }
}

pub(super) fn check_server_version(check: &ClusterCheck<'_>) -> ReadyResult {
    let versions = OutsideProgram::Kubernetes.versions();
    let subject = versions.name;
    let answer = match check.api.get("", "version") {
        Ok(answer) => answer.unwrap_or_default(),
        Err(why) => return TOPIC.unknown(subject, why, access_advice("run `kubectl version`")),
    };
    let version = answer.text("gitVersion");
    let Some((major, minor)) = minor_release(version) else {
        return TOPIC.unknown(subject, "the server reports no version", "run `kubectl version`");
    };

    if versions.support_of(version) == Some(VersionSupport::TooOld) {
        let fix = format!("upgrade the cluster ({})", versions.requirement());
        return TOPIC.problem(subject, format!("{version} is too old"), fix);
    }
    if let Some(field) = check.objects.iter().find_map(|object| unsupported_field(object, minor)) {
        let fix = format!("set platform.kubernetes.version: \"{major}.{minor}\", and render again");
        return TOPIC.problem(subject, format!("{version} does not support the rendered {field}"), fix);
    }
    TOPIC.pass(subject, version)
}

/// A field that hagen renders according to `platform.kubernetes.version`, and that is off by default in `minor`.
fn unsupported_field(object: &Value, minor: u32) -> Option<&'static str> {
    let containers = object.at(&pod_field(object.text("kind"), "containers")).items();
    let sleeps = containers.iter().any(|it| it.at("lifecycle.preStop.sleep").is_set());
    let service = if object["kind"] == "Pooler" {
        object.at("spec.serviceTemplate")
    } else {
        object
    };
    match service.text("spec.trafficDistribution") {
        "PreferSameZone" if minor < 34 => Some("trafficDistribution: PreferSameZone"),
        "PreferClose" if minor < 31 => Some("trafficDistribution"),
        _ => (sleeps && minor < 30).then_some("preStop.sleep"),
    }
}

/// The API server passes this request on, so an answer shows that metrics-server runs.
pub(super) fn check_metrics(check: &ClusterCheck<'_>) -> Option<ReadyResult> {
    const SUBJECT: &str = "metrics-server";
    let topic = ReadyTopic::Operator;
    if !check
        .objects
        .iter()
        .any(|object| object["kind"] == "HorizontalPodAutoscaler")
    {
        return None;
    }
    Some(match check.api.get("/apis", "metrics.k8s.io/v1beta1") {
        Ok(Some(_)) => topic.pass(SUBJECT, "answers"),
        Ok(None) => topic.problem(
            SUBJECT,
            "not installed, so the autoscalers would not work",
            "install it: https://github.com/kubernetes-sigs/metrics-server",
        ),
        Err(why) => {
            let fix = format!("{} describe apiservice v1beta1.metrics.k8s.io", check.kubectl());
            topic.unknown(SUBJECT, why.trim(), fix)
        }
    })
}
