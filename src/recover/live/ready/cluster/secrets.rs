//! Whether the Secrets exist that nothing in the cluster will create, with a value for each key that is read.
//!
//! A value is only tested for being empty. No result contains one.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::super::result::{ReadyResult, ReadyTopic};
use super::check::{ClusterCheck, access_advice, name_list};
use super::references::SECRETS_STORE_API;
use super::workloads::{CNPG_GROUP, ExpectedPods};
use crate::blueprint::pod_fields::ReferencedKind;
use crate::knowledge::shell::shell_word;
use crate::kubernetes::kinds::group_and_kind;
use crate::kubernetes::tree::ObjectTree;
use crate::plan::required_secrets::{RequiredSecret, required_secrets};
use crate::plan::secrets::{SecretSources, input_variable};
use crate::plan::{Maker, Plan};

const TOPIC: ReadyTopic = ReadyTopic::Secret;
/// CloudNativePG appends these to the name of a Cluster for the Secrets that it generates.
const CNPG_SUFFIXES: [&str; 5] = ["app", "ca", "replication", "server", "superuser"];

/// The keys that are read, by the name of their Secret.
type WantedKeys<'a> = BTreeMap<&'a str, BTreeSet<&'a str>>;

pub(super) fn check_secrets(check: &ClusterCheck<'_>, workloads: &[ExpectedPods]) -> Vec<ReadyResult> {
    let mut wanted = referenced_keys(check.objects, workloads);
    for name in check.objects.iter().flat_map(created_secrets) {
        wanted.remove(name.as_str());
    }
    // The plan comes second: a login that users provide has the name that CloudNativePG would generate.
    for (name, keys) in check.plan.secrets_made_by(Maker::People) {
        wanted.entry(name).or_default().extend(keys.into_keys());
    }
    for name in check
        .blueprint
        .generated_secrets()
        .chain(synced_secrets(check, workloads))
    {
        wanted.remove(name.as_str());
    }

    let plan = Plan::new(check.blueprint);
    let planned = required_secrets(&plan);
    wanted
        .iter()
        .map(|(name, keys)| check_secret(check, name, keys, planned.get(*name)))
        .collect()
}

/// The plan does not list the Secrets of volumes, adopted workloads and monitors by key.
fn referenced_keys<'a>(objects: &'a [Value], workloads: &'a [ExpectedPods]) -> WantedKeys<'a> {
    let mut wanted = WantedKeys::new();
    for reference in workloads.iter().flat_map(ExpectedPods::references) {
        if reference.kind == ReferencedKind::Secret {
            wanted.entry(reference.name).or_default().extend(reference.keys);
        }
    }
    for object in objects {
        if let (CNPG_GROUP | "barmancloud.cnpg.io" | "monitoring.coreos.com", _) = group_and_kind(object) {
            collect_selectors(&object["spec"], &mut wanted);
        }
    }
    wanted
}

/// These operators select a key with `{name, key}`, which is of a Secret unless its field says ConfigMap.
fn collect_selectors<'a>(value: &'a Value, wanted: &mut WantedKeys<'a>) {
    if let Some((name, key)) = value["name"].as_str().zip(value["key"].as_str())
        && value["optional"] != true
    {
        wanted.entry(name).or_default().insert(key);
    }
    let fields = value
        .entries()
        .filter(|(field, _)| !field.to_lowercase().contains("configmap"));
    for child in fields.map(|(_, child)| child).chain(value.items()) {
        collect_selectors(child, wanted);
    }
}

/// The Secrets that come into being with a rendered object.
fn created_secrets(object: &Value) -> Vec<String> {
    let name = object.text("metadata.name");
    match object.text("kind") {
        "Secret" => vec![name.to_owned()],
        "ExternalSecret" => vec![object.at("spec.target.name").as_str().unwrap_or(name).to_owned()],
        "Certificate" => vec![object.text("spec.secretName").to_owned()],
        "Cluster" => CNPG_SUFFIXES.iter().map(|suffix| format!("{name}-{suffix}")).collect(),
        _ => Vec::new(),
    }
}

/// The Secrets that the Secrets Store CSI driver creates when a pod mounts its volume.
fn synced_secrets(check: &ClusterCheck<'_>, workloads: &[ExpectedPods]) -> Vec<String> {
    let mut names = Vec::new();
    for reference in workloads.iter().flat_map(ExpectedPods::references) {
        // A class that cannot be read has a result of its own.
        if reference.kind == ReferencedKind::SecretProviderClass
            && let Ok(Some(class)) = check.get_namespaced(SECRETS_STORE_API, "SecretProviderClass", reference.name)
        {
            let synced = class.at("spec.secretObjects").items().iter();
            names.extend(synced.map(|secret| secret.text("secretName").to_owned()));
        }
    }
    names
}

fn check_secret(
    check: &ClusterCheck<'_>,
    name: &str,
    keys: &BTreeSet<&str>,
    planned: Option<&RequiredSecret<'_>>,
) -> ReadyResult {
    let namespace = &check.blueprint.namespace;
    let kubectl = format!("{} --namespace {namespace}", check.kubectl());
    let subject = format!("Secret {name}");
    let keys = Vec::from_iter(keys.iter().copied());
    let secret = match check.get_namespaced("v1", "Secret", name) {
        Ok(Some(secret)) => secret,
        Ok(None) => {
            let mut seen = format!("not found in the namespace {namespace}");
            if !keys.is_empty() {
                seen = format!("{seen}; it needs {}", keys.join(", "));
            }
            let by_hand = format!("{kubectl} create secret generic {name} --from-file=KEY=FILE");
            return TOPIC.problem(
                subject,
                seen,
                script_advice(check, name, &keys, planned).unwrap_or(by_hand),
            );
        }
        Err(why) => return TOPIC.unknown(subject, why, access_advice(&format!("get Secrets in {namespace}"))),
    };

    let data = &secret["data"];
    let absent = Vec::from_iter(keys.iter().copied().filter(|key| data.get(*key).is_none()));
    let empty = Vec::from_iter(
        keys.iter()
            .copied()
            .filter(|key| data.get(*key).is_some_and(is_empty_value)),
    );
    let mut faults = Vec::new();
    let mut fixes = Vec::new();
    if !empty.is_empty() {
        faults.push(format!("has an empty {}", empty.join(", ")));
        fixes.push(format!("set or remove each empty key: {kubectl} edit secret {name}"));
    }
    if !absent.is_empty() {
        faults.push(format!("lacks {}", absent.join(", ")));
        let by_hand = format!("add each missing key: {kubectl} edit secret {name}");
        fixes.push(script_advice(check, name, &absent, planned).unwrap_or(by_hand));
    }

    if !faults.is_empty() {
        TOPIC.problem(subject, faults.join(", and "), fixes.join("\n"))
    } else if keys.is_empty() {
        TOPIC.pass(subject, "exists")
    } else {
        TOPIC.pass(subject, format!("has {}", name_list(keys)))
    }
}

/// `Cg==` is a single line break, which `echo "$UNSET"` writes.
fn is_empty_value(encoded: &Value) -> bool {
    matches!(encoded.as_str(), None | Some("" | "Cg=="))
}

/// How to get the missing keys from `secrets.sh`, which knows only the keys of `planned`.
fn script_advice(
    check: &ClusterCheck<'_>,
    name: &str,
    missing: &[&str],
    planned: Option<&RequiredSecret<'_>>,
) -> Option<String> {
    let is_planned = |key: &&str| planned.is_some_and(|secret| secret.keys.contains_key(*key));
    if missing.is_empty() || !missing.iter().all(is_planned) {
        return None;
    }

    let mut command = "./secrets.sh --apply".to_owned();
    let region = check.plan.region;
    if let Some(context) = check
        .context
        .filter(|_| check.context != region.spec.kube_context.as_deref())
    {
        command = format!("{command} --context {}={}", region.name, shell_word(context));
    }
    let sources = SecretSources::new(check.blueprint);
    let provided = missing.iter().filter(|key| sources.is_provided(name, key));
    let variables: Vec<String> = provided.map(|key| input_variable(name, key)).collect();
    Some(if variables.is_empty() {
        format!("run `{command}` in the rendered output")
    } else {
        format!(
            "export {}, then run `{command}` in the rendered output",
            variables.join(" and ")
        )
    })
}
