//! The pods that a source shows, whoever made them, and which of them a change of the network's rules would cut off.
//!
//! A pod that no policy selects may do everything; the first one that does closes what no policy opens. So a policy for a whole
//! namespace reaches pods that hagen never heard of.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::Rendered;
use crate::diff::{Change, Graded, Risk, What};
use crate::state::ObjectId as Id;

/// A pod, or the pods that something makes of a template.
struct Pod<'a> {
    namespace: &'a str,
    /// `Pod old-1`, `Deployment old`.
    shown: String,
    labels: Option<&'a Value>,
    spec: Option<&'a Value>,
}

/// What there is in a cluster that rules of its network are about.
pub struct Pods<'a> {
    /// The pods that no rendered object makes.
    others: Vec<Pod<'a>>,
    /// The policies as they are, and as they are after applying.
    now: Vec<&'a Value>,
    then: Vec<&'a Value>,
    /// The labels of each namespace.
    namespaces: BTreeMap<&'a str, &'a Value>,
    /// The namespaces that are not there yet: nothing can be in them.
    new: BTreeSet<&'a str>,
}

const WORKLOADS: [&str; 6] = ["CronJob", "DaemonSet", "Deployment", "Job", "ReplicaSet", "StatefulSet"];

fn text<'a>(value: &'a Value, pointer: &str) -> &'a str {
    value.pointer(pointer).and_then(Value::as_str).unwrap_or_default()
}

fn namespace(object: &Value) -> &str {
    text(object, "/metadata/namespace")
}

/// The template of the pods that an object makes.
fn template(object: &Value) -> Option<&Value> {
    object.pointer("/spec/template").or_else(|| object.pointer("/spec/jobTemplate/spec/template"))
}

impl<'a> Pods<'a> {
    /// What live and rendered objects say.
    pub fn of(live: &[&'a Value], rendered: &'a BTreeMap<Id, Rendered>) -> Self {
        let of_kind = |kind: &'static str| live.iter().copied().filter(move |object| text(object, "/kind") == kind);
        let own: Vec<(&str, &Value)> = rendered
            .values()
            .filter_map(|made| Some((namespace(&made.value), template(&made.value)?.pointer("/metadata/labels")?)))
            .collect();
        let is_own = |pod: &Pod<'_>| own.iter().any(|(at, labels)| *at == pod.namespace && has(pod.labels, labels));
        let running = of_kind("Pod").filter(|pod| !matches!(text(pod, "/status/phase"), "Succeeded" | "Failed"));
        let mut others: Vec<Pod<'_>> = running
            .map(|pod| Pod {
                namespace: namespace(pod),
                shown: format!("Pod {}", text(pod, "/metadata/name")),
                labels: pod.pointer("/metadata/labels"),
                spec: pod.get("spec"),
            })
            .collect();
        // What makes pods stands for them where they are not shown themselves.
        let makes = |object: &&&'a Value| {
            let owned =
                object.pointer("/metadata/ownerReferences").and_then(Value::as_array).is_some_and(|o| !o.is_empty());
            let stopped = object.pointer("/spec/replicas").and_then(Value::as_i64) == Some(0);
            let done = object.pointer("/status/completionTime").is_some();
            WORKLOADS.contains(&text(object, "/kind")) && !owned && !stopped && !done
        };
        let made: Vec<Pod<'_>> = live
            .iter()
            .filter(makes)
            .filter_map(|object| {
                let template = template(object)?;
                let (labels, spec) = (template.pointer("/metadata/labels"), template.get("spec"));
                let shown = format!("{} {}", text(object, "/kind"), text(object, "/metadata/name"));
                Some(Pod { namespace: namespace(object), shown, labels, spec })
            })
            .filter(|made| {
                !others
                    .iter()
                    .any(|pod| pod.namespace == made.namespace && made.labels.is_some_and(|l| has(pod.labels, l)))
            })
            .collect();
        others.extend(made);
        others.retain(|pod| !is_own(pod));
        let ids: BTreeSet<Id> = rendered.keys().filter(|id| id.kind == "NetworkPolicy").cloned().collect();
        let now: Vec<&Value> = of_kind("NetworkPolicy").collect();
        let kept = now.iter().copied().filter(|policy| Id::of(policy).is_none_or(|id| !ids.contains(&id)));
        let of_rendered = |kind: &'static str| {
            rendered.iter().filter(move |(id, _)| id.kind == kind).map(|(id, made)| (id, &made.value))
        };
        let then = kept.chain(of_rendered("NetworkPolicy").map(|(_, policy)| policy)).collect();
        let namespaces: BTreeMap<&str, &Value> = of_kind("Namespace")
            .filter_map(|one| Some((text(one, "/metadata/name"), one.pointer("/metadata/labels")?)))
            .collect();
        // Only where namespaces were asked for, one that is not among them is not there.
        let missing = of_rendered("Namespace").map(|(id, _)| &*id.name).filter(|name| !namespaces.contains_key(name));
        let new = if namespaces.is_empty() { BTreeSet::new() } else { missing.collect() };
        Self { others, now, then, namespaces, new }
    }

    /// Raises the risk of changes that reach pods of others; what is worth saying where they reach none is returned.
    pub fn judge(&self, rendered: &Value, live: Option<&Value>, changes: &mut [Change]) -> Option<String> {
        const ENFORCED: &str = "pod-security.kubernetes.io/enforce";
        let applied = |change: &&mut Change| !matches!(change.what, What::Foreign(_));
        match text(rendered, "/kind") {
            "NetworkPolicy" => {
                let is_spec = |change: &&mut Change| change.at.is_empty() || change.at.starts_with("spec");
                let mut reaching = changes.iter_mut().filter(applied).filter(is_spec).peekable();
                reaching.peek()?;
                let Some(graded) = self.cut_off(rendered, live) else {
                    return if live.is_none() { self.warning(rendered) } else { None };
                };
                reaching.for_each(|change| change.graded = graded.clone());
            }
            "Namespace" => {
                let level = rendered.pointer("/metadata/labels")?.get(ENFORCED)?.as_str()?;
                let is_level =
                    |change: &&mut Change| change.at.is_empty() || change.at.ends_with(&format!("[{ENFORCED:?}]"));
                let mut reaching = changes.iter_mut().filter(applied).filter(is_level).peekable();
                reaching.peek()?;
                let graded = self.refused(text(rendered, "/metadata/name"), level)?;
                reaching.for_each(|change| change.graded = graded.clone());
            }
            _ => {}
        }
        None
    }

    /// Those of others that a policy cuts off when it is applied, as a risk; none where the sources show none.
    fn cut_off(&self, policy: &Value, live: Option<&Value>) -> Option<Graded> {
        let mut cut: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
        for (direction, how) in [("Ingress", "no traffic reaches"), ("Egress", "these reach only DNS:")] {
            let closed = |pod: &&Pod<'_>| {
                selects(policy, pod, direction)
                    && !self.now.iter().any(|now| selects(now, pod, direction))
                    && !self.then.iter().any(|then| selects(then, pod, direction) && opens(then, direction))
            };
            let pods: Vec<&str> = self.others.iter().filter(closed).map(|pod| &*pod.shown).collect();
            if !pods.is_empty() {
                cut.insert(how, pods);
            }
        }
        // Who was let in by name, and is not any more.
        let refused = |pod: &&Pod<'_>| {
            live.is_some_and(|live| self.admits(live, pod, true))
                && !self.then.iter().any(|then| namespace(then) == namespace(policy) && self.admits(then, pod, false))
        };
        let refused: Vec<&str> = self.others.iter().filter(refused).map(|pod| &*pod.shown).collect();
        if !refused.is_empty() {
            cut.insert("it no longer admits:", refused);
        }
        let said: Vec<String> = cut.iter().map(|(how, pods)| format!("{how} {}", some(pods))).collect();
        (!said.is_empty()).then(|| {
            Graded::new(
                Risk::Outage,
                format!("it immediately cuts off pods that hagen does not render: {}", said.join("; ")),
            )
            .by("before you apply, write a NetworkPolicy that allows their traffic, or move them to another namespace")
        })
    }

    /// What is to be said of a policy for a whole namespace that cuts off nothing which a source shows.
    fn warning(&self, policy: &Value) -> Option<String> {
        let whole = policy.pointer("/spec/podSelector").is_none_or(is_all);
        let closes =
            ["Ingress", "Egress"].iter().any(|direction| is_about(policy, direction) && !opens(policy, direction));
        let (namespace, name) = (namespace(policy), text(policy, "/metadata/name"));
        (whole && closes && !self.new.contains(namespace)).then(|| {
            format!(
                "NetworkPolicy {namespace}/{name} isolates every pod in the namespace, including pods that hagen \
                 does not render; no source shows a pod that it would cut off (`kubectl get pods -n {namespace}` \
                 shows all)"
            )
        })
    }

    /// The pods of others in a namespace that its pod security would refuse, once they are started anew, as a risk.
    fn refused(&self, namespace: &str, level: &str) -> Option<Graded> {
        let fits = |pod: &Pod<'_>| pod.spec.is_none_or(|spec| super::security::allows(level, spec));
        let refused: Vec<&str> =
            self.others.iter().filter(|pod| pod.namespace == namespace && !fits(pod)).map(|pod| &*pod.shown).collect();
        (!refused.is_empty()).then(|| {
            let why = format!(
                "pods that hagen does not render keep running, but are rejected when they are recreated: {}",
                some(&refused)
            );
            Graded::new(Risk::Outage, why).by(format!(
                "before you apply, make them meet the pod security level `{level}`, or move them to another namespace"
            ))
        })
    }

    /// Whether a policy lets a pod in; `named` asks for a rule that says whom.
    fn admits(&self, policy: &Value, pod: &Pod<'_>, named: bool) -> bool {
        let peer = |peer: &Value| {
            let place = match peer.get("namespaceSelector") {
                Some(selector) => self.is_namespace(selector, pod.namespace),
                None => peer.get("podSelector").is_some() && namespace(policy) == pod.namespace,
            };
            place && peer.get("podSelector").is_none_or(|selector| fits(selector, pod.labels))
        };
        rules(policy, "Ingress").any(|rule| {
            match rule.get("from").and_then(Value::as_array).filter(|from| !from.is_empty()) {
                Some(peers) => peers.iter().any(peer),
                None => !named,
            }
        })
    }

    fn is_namespace(&self, selector: &Value, name: &str) -> bool {
        let mut labels =
            self.namespaces.get(name).copied().cloned().unwrap_or_else(|| Value::Object(serde_json::Map::new()));
        if let Some(labels) = labels.as_object_mut() {
            labels.insert("kubernetes.io/metadata.name".to_owned(), name.into());
        }
        fits(selector, Some(&labels))
    }
}

/// The labels of namespaces that policies and gateways pick them by.
pub fn selecting<'a>(live: &[&'a Value], rendered: &'a BTreeMap<Id, Rendered>) -> BTreeSet<&'a str> {
    fn collect<'a>(value: &'a Value, inside: bool, found: &mut BTreeSet<&'a str>) {
        match value {
            Value::Object(map) => {
                for (key, value) in map {
                    match value {
                        Value::Object(labels) if inside && key == "matchLabels" => {
                            found.extend(labels.keys().map(String::as_str))
                        }
                        Value::String(label) if inside && key == "key" => drop(found.insert(label)),
                        _ => collect(value, inside || matches!(&**key, "namespaceSelector" | "namespaces"), found),
                    }
                }
            }
            Value::Array(items) => items.iter().for_each(|item| collect(item, inside, found)),
            _ => {}
        }
    }
    let mut found = BTreeSet::new();
    for object in live.iter().copied().chain(rendered.values().map(|made| &made.value)) {
        if matches!(text(object, "/kind"), "Gateway" | "NetworkPolicy") {
            object.get("spec").into_iter().for_each(|spec| collect(spec, false, &mut found));
        }
    }
    found
}

/// The first of some names, and how many more there are.
fn some(names: &[&str]) -> String {
    const SOME: usize = 8;
    let more = names.len().saturating_sub(SOME);
    let more = if more > 0 { format!(" and {more} more") } else { String::new() };
    format!("{}{more}", names.iter().take(SOME).copied().collect::<Vec<_>>().join(", "))
}

/// Whether labels hold all of some others.
fn has(labels: Option<&Value>, others: &Value) -> bool {
    let others = others.as_object();
    others.is_some_and(|others| {
        !others.is_empty() && others.iter().all(|(key, value)| labels.and_then(|l| l.get(key)) == Some(value))
    })
}

/// Whether a selector is about everything.
fn is_all(selector: &Value) -> bool {
    super::equal::is_empty(selector)
}

/// Whether labels fit a selector, as the API defines it.
fn fits(selector: &Value, labels: Option<&Value>) -> bool {
    let label = |key: &str| labels.and_then(|labels| labels.get(key));
    let equal = selector.get("matchLabels").and_then(Value::as_object);
    let expressions = selector.get("matchExpressions").and_then(Value::as_array);
    equal.into_iter().flatten().all(|(key, value)| label(key) == Some(value))
        && expressions.into_iter().flatten().all(|expression| {
            let has = label(text(expression, "/key"));
            let among = || {
                let values = expression.get("values").and_then(Value::as_array);
                values.is_some_and(|values| has.is_some_and(|has| values.contains(has)))
            };
            match text(expression, "/operator") {
                "In" => among(),
                "NotIn" => !among(),
                "Exists" => has.is_some(),
                "DoesNotExist" => has.is_none(),
                _ => false,
            }
        })
}

/// Whether a policy is about a direction: without `policyTypes`, always about ingress, and about egress if it has such rules.
fn is_about(policy: &Value, direction: &str) -> bool {
    match policy.pointer("/spec/policyTypes").and_then(Value::as_array).filter(|types| !types.is_empty()) {
        Some(types) => types.iter().any(|one| one == direction),
        None => direction == "Ingress" || rules(policy, direction).next().is_some(),
    }
}

/// Whether a policy restricts a pod in a direction; the network of the host is outside of all policies.
fn selects(policy: &Value, pod: &Pod<'_>, direction: &str) -> bool {
    namespace(policy) == pod.namespace
        && pod.spec.and_then(|spec| spec.get("hostNetwork")) != Some(&Value::Bool(true))
        && is_about(policy, direction)
        && policy.pointer("/spec/podSelector").is_none_or(|selector| fits(selector, pod.labels))
}

fn rules<'a>(policy: &'a Value, direction: &str) -> impl Iterator<Item = &'a Value> {
    let at = if direction == "Ingress" { "/spec/ingress" } else { "/spec/egress" };
    policy.pointer(at).and_then(Value::as_array).into_iter().flatten()
}

/// Whether a policy opens more in a direction than the way to DNS.
fn opens(policy: &Value, direction: &str) -> bool {
    // The pods of OpenShift's DNS listen on 5353.
    let of_dns = |port: &Value| matches!(port.get("port"), Some(port) if port == 53 || port == 5353 || port == "dns");
    rules(policy, direction).any(|rule| {
        let ports = rule.get("ports").and_then(Value::as_array).filter(|ports| !ports.is_empty());
        ports.is_none_or(|ports| !ports.iter().all(of_dns))
    })
}
