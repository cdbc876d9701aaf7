//! Finds the unmanaged pods that a NetworkPolicy or a pod security level would affect.
//!
//! A pod is unrestricted until a policy selects it, so a namespace-wide policy also isolates pods that hagen does not
//! render.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::RenderedDiffObject;
use super::subject::{has_owner, pod_template, string_at};
use crate::blueprint::pod_security::allows_pod;
use crate::diff::{Change, ChangeKind, Risk, RiskRating};
use crate::kubernetes::selector::selects_labels;
use crate::state::ObjectId as Id;

/// A pod, or a workload's pod template.
struct Pod<'a> {
    namespace: &'a str,
    /// `Pod old-1`, `Deployment old`.
    shown: String,
    labels: Option<&'a Value>,
    spec: Option<&'a Value>,
}

/// A cluster's unmanaged pods, network policies and namespaces.
pub(crate) struct ClusterPods<'a> {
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

fn object_namespace(object: &Value) -> &str {
    string_at(object, "/metadata/namespace")
}

impl<'a> ClusterPods<'a> {
    pub(crate) fn new(live: &[&'a Value], rendered: &'a BTreeMap<Id, RenderedDiffObject>) -> Self {
        let of_kind = |kind: &'static str| {
            live.iter()
                .copied()
                .filter(move |object| string_at(object, "/kind") == kind)
        };
        let own: Vec<(&str, &Value)> = rendered
            .values()
            .filter_map(|made| {
                Some((
                    object_namespace(&made.value),
                    pod_template(&made.value)?.pointer("/metadata/labels")?,
                ))
            })
            .collect();
        let is_managed = |pod: &Pod<'_>| {
            own.iter()
                .any(|(at, labels)| *at == pod.namespace && has_labels(pod.labels, labels))
        };
        let running = of_kind("Pod").filter(|pod| !matches!(string_at(pod, "/status/phase"), "Succeeded" | "Failed"));
        let mut others: Vec<Pod<'_>> = running
            .map(|pod| Pod {
                namespace: object_namespace(pod),
                shown: format!("Pod {}", string_at(pod, "/metadata/name")),
                labels: pod.pointer("/metadata/labels"),
                spec: pod.get("spec"),
            })
            .collect();
        // Use a workload's template if the source lacks its pods.
        let makes = |object: &&&'a Value| {
            let is_rendered = || Id::of(object).is_some_and(|id| rendered.contains_key(&id));
            let stopped = object.pointer("/spec/replicas").and_then(Value::as_i64) == Some(0);
            let done = object.pointer("/status/completionTime").is_some();
            WORKLOADS.contains(&string_at(object, "/kind")) && !has_owner(object) && !stopped && !done && !is_rendered()
        };
        let made: Vec<Pod<'_>> = live
            .iter()
            .filter(makes)
            .filter_map(|object| {
                let template = pod_template(object)?;
                let labels = template.pointer("/metadata/labels");
                let spec = template.get("spec");
                let shown = format!("{} {}", string_at(object, "/kind"), string_at(object, "/metadata/name"));
                Some(Pod {
                    namespace: object_namespace(object),
                    shown,
                    labels,
                    spec,
                })
            })
            .filter(|made| {
                !others.iter().any(|pod| {
                    pod.namespace == made.namespace && made.labels.is_some_and(|l| has_labels(pod.labels, l))
                })
            })
            .collect();
        others.extend(made);
        others.retain(|pod| !is_managed(pod));
        let ids: BTreeSet<Id> = rendered
            .keys()
            .filter(|id| id.kind == "NetworkPolicy")
            .cloned()
            .collect();
        let now: Vec<&Value> = of_kind("NetworkPolicy").collect();
        let kept = now
            .iter()
            .copied()
            .filter(|policy| Id::of(policy).is_none_or(|id| !ids.contains(&id)));
        let of_rendered = |kind: &'static str| {
            rendered
                .iter()
                .filter(move |(id, _)| id.kind == kind)
                .map(|(id, made)| (id, &made.value))
        };
        let then = kept
            .chain(of_rendered("NetworkPolicy").map(|(_, policy)| policy))
            .collect();
        let namespaces: BTreeMap<&str, &Value> = of_kind("Namespace")
            .filter_map(|one| Some((string_at(one, "/metadata/name"), one.pointer("/metadata/labels")?)))
            .collect();
        // A namespace is known to be new only if the source lists namespaces.
        let missing = of_rendered("Namespace")
            .map(|(id, _)| &*id.name)
            .filter(|name| !namespaces.contains_key(name));
        let new = if namespaces.is_empty() {
            BTreeSet::new()
        } else {
            missing.collect()
        };
        Self {
            others,
            now,
            then,
            namespaces,
            new,
        }
    }

    /// Raises the risk of changes that affect unmanaged pods. May return a note if none is affected.
    pub(crate) fn rate_changes(
        &self,
        rendered: &Value,
        live: Option<&Value>,
        changes: &mut [Change],
    ) -> Option<String> {
        const ENFORCED: &str = "pod-security.kubernetes.io/enforce";
        let applied = |change: &&mut Change| !matches!(change.what, ChangeKind::Foreign(_));
        match string_at(rendered, "/kind") {
            "NetworkPolicy" => {
                let is_spec = |change: &&mut Change| change.at.is_empty() || change.at.starts_with("spec");
                // A rule without a known owner may be hagen's own, which the apply removes.
                let may_apply = |change: &&mut Change| !matches!(change.what, ChangeKind::Foreign(Some(_)));
                let mut reaching = changes.iter_mut().filter(may_apply).filter(is_spec).peekable();
                reaching.peek()?;
                let Some(rating) = self.isolation_risk(rendered, live) else {
                    return if live.is_none() {
                        self.isolation_warning(rendered)
                    } else {
                        None
                    };
                };
                reaching.for_each(|change| change.graded = rating.clone());
            }
            "Namespace" => {
                let level = rendered.pointer("/metadata/labels")?.get(ENFORCED)?.as_str()?;
                let is_level =
                    |change: &&mut Change| change.at.is_empty() || change.at.ends_with(&format!("[{ENFORCED:?}]"));
                let mut reaching = changes.iter_mut().filter(applied).filter(is_level).peekable();
                reaching.peek()?;
                let rating = self.pod_security_risk(string_at(rendered, "/metadata/name"), level)?;
                reaching.for_each(|change| change.graded = rating.clone());
            }
            _ => {}
        }
        None
    }

    /// Rates a policy that cuts off unmanaged pods; `None` if the sources show none.
    fn isolation_risk(&self, policy: &Value, live: Option<&Value>) -> Option<RiskRating> {
        let mut cut: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
        for (direction, how) in [("Ingress", "no traffic reaches"), ("Egress", "these reach only DNS:")] {
            let closed = |pod: &&Pod<'_>| {
                selects_pod(policy, pod, direction)
                    && !self.now.iter().any(|now| selects_pod(now, pod, direction))
                    && !self
                        .then
                        .iter()
                        .any(|then| selects_pod(then, pod, direction) && allows_beyond_dns(then, direction))
            };
            let pods: Vec<&str> = self.others.iter().filter(closed).map(|pod| &*pod.shown).collect();
            if !pods.is_empty() {
                cut.insert(how, pods);
            }
        }
        // Pods that the live policy admits explicitly, and that no policy admits afterwards.
        let refused = |pod: &&Pod<'_>| {
            live.is_some_and(|live| self.admits_pod(live, pod, true))
                && !self
                    .then
                    .iter()
                    .any(|then| object_namespace(then) == object_namespace(policy) && self.admits_pod(then, pod, false))
        };
        let refused: Vec<&str> = self.others.iter().filter(refused).map(|pod| &*pod.shown).collect();
        if !refused.is_empty() {
            cut.insert("these are no longer admitted:", refused);
        }
        let effects: Vec<String> = cut
            .iter()
            .map(|(how, pods)| format!("{how} {}", abbreviate_names(pods)))
            .collect();
        (!effects.is_empty()).then(|| {
            RiskRating::new(
                Risk::Outage,
                format!(
                    "this policy immediately cuts off pods that hagen does not render ({})",
                    effects.join("; ")
                ),
            )
            .by("before you apply, add a NetworkPolicy that allows their traffic, or move them to another namespace")
        })
    }

    /// The note for a namespace-wide policy that cuts off no known pod.
    fn isolation_warning(&self, policy: &Value) -> Option<String> {
        let whole = policy.pointer("/spec/podSelector").is_none_or(matches_all);
        let closes = ["Ingress", "Egress"]
            .iter()
            .any(|direction| covers_direction(policy, direction) && !allows_beyond_dns(policy, direction));
        let namespace = object_namespace(policy);
        let name = string_at(policy, "/metadata/name");
        (whole && closes && !self.new.contains(namespace)).then(|| {
            format!(
                "NetworkPolicy {namespace}/{name} isolates every pod in the namespace, including pods that hagen \
                 does not render; no source shows a pod that it would cut off (`kubectl get pods -n {namespace}` \
                 shows all)"
            )
        })
    }

    /// Rates a pod security level that would reject unmanaged pods when they are recreated.
    fn pod_security_risk(&self, namespace: &str, level: &str) -> Option<RiskRating> {
        let fits = |pod: &Pod<'_>| pod.spec.is_none_or(|spec| allows_pod(level, spec));
        let refused: Vec<&str> = self
            .others
            .iter()
            .filter(|pod| pod.namespace == namespace && !fits(pod))
            .map(|pod| &*pod.shown)
            .collect();
        (!refused.is_empty()).then(|| {
            let why = format!(
                "pods that hagen does not render keep running, but are rejected when they are recreated: {}",
                abbreviate_names(&refused)
            );
            RiskRating::new(Risk::Outage, why).by(format!(
                "before you apply, make them meet the pod security level `{level}`, or move them to another namespace"
            ))
        })
    }

    /// With `named`, only rules that list their peers count.
    fn admits_pod(&self, policy: &Value, pod: &Pod<'_>, named: bool) -> bool {
        let peer = |peer: &Value| {
            let place = match peer.get("namespaceSelector") {
                Some(selector) => self.matches_namespace(selector, pod.namespace),
                None => peer.get("podSelector").is_some() && object_namespace(policy) == pod.namespace,
            };
            place
                && peer
                    .get("podSelector")
                    .is_none_or(|selector| matches_selector(selector, pod.labels))
        };
        policy_rules(policy, "Ingress").any(|rule| {
            match rule
                .get("from")
                .and_then(Value::as_array)
                .filter(|from| !from.is_empty())
            {
                Some(peers) => peers.iter().any(peer),
                None => !named,
            }
        })
    }

    fn matches_namespace(&self, selector: &Value, name: &str) -> bool {
        let mut labels = self
            .namespaces
            .get(name)
            .copied()
            .cloned()
            .unwrap_or_else(|| Value::Object(serde_json::Map::new()));
        if let Some(labels) = labels.as_object_mut() {
            labels.insert("kubernetes.io/metadata.name".to_owned(), name.into());
        }
        matches_selector(selector, Some(&labels))
    }
}

/// The labels of namespaces that policies and gateways pick them by.
pub(crate) fn namespace_selector_labels<'a>(
    live: &[&'a Value],
    rendered: &'a BTreeMap<Id, RenderedDiffObject>,
) -> BTreeSet<&'a str> {
    fn collect_labels<'a>(value: &'a Value, inside: bool, found: &mut BTreeSet<&'a str>) {
        match value {
            Value::Object(map) => {
                for (key, value) in map {
                    match value {
                        Value::Object(labels) if inside && key == "matchLabels" => {
                            found.extend(labels.keys().map(String::as_str))
                        }
                        Value::String(label) if inside && key == "key" => drop(found.insert(label)),
                        _ => collect_labels(
                            value,
                            inside || matches!(&**key, "namespaceSelector" | "namespaces"),
                            found,
                        ),
                    }
                }
            }
            Value::Array(items) => items.iter().for_each(|item| collect_labels(item, inside, found)),
            _ => {}
        }
    }
    let mut found = BTreeSet::new();
    for object in live.iter().copied().chain(rendered.values().map(|made| &made.value)) {
        if matches!(string_at(object, "/kind"), "Gateway" | "NetworkPolicy") {
            object
                .get("spec")
                .into_iter()
                .for_each(|spec| collect_labels(spec, false, &mut found));
        }
    }
    found
}

/// The first of some names, and how many more there are.
fn abbreviate_names(names: &[&str]) -> String {
    const SOME: usize = 8;
    let more = names.len().saturating_sub(SOME);
    let more = if more > 0 {
        format!(" and {more} more")
    } else {
        String::new()
    };
    format!(
        "{}{more}",
        names.iter().take(SOME).copied().collect::<Vec<_>>().join(", ")
    )
}

/// Whether labels hold all of some others.
fn has_labels(labels: Option<&Value>, others: &Value) -> bool {
    let others = others.as_object();
    others.is_some_and(|others| {
        !others.is_empty()
            && others
                .iter()
                .all(|(key, value)| labels.and_then(|l| l.get(key)) == Some(value))
    })
}

fn matches_all(selector: &Value) -> bool {
    super::equal::is_empty(selector)
}

/// In a NetworkPolicy, a null selector is an empty one.
fn matches_selector(selector: &Value, labels: Option<&Value>) -> bool {
    selector.is_null() || selects_labels(selector, labels.unwrap_or(&Value::Null))
}

/// Whether a policy is about a direction: without `policyTypes`, always about ingress, and about egress if it has such
/// rules.
pub(super) fn covers_direction(policy: &Value, direction: &str) -> bool {
    match policy
        .pointer("/spec/policyTypes")
        .and_then(Value::as_array)
        .filter(|types| !types.is_empty())
    {
        Some(types) => types.iter().any(|policy_type| policy_type == direction),
        None => direction == "Ingress" || policy_rules(policy, direction).next().is_some(),
    }
}

/// Whether a policy restricts a pod in a direction; the network of the host is outside of all policies.
fn selects_pod(policy: &Value, pod: &Pod<'_>, direction: &str) -> bool {
    object_namespace(policy) == pod.namespace
        && pod.spec.and_then(|spec| spec.get("hostNetwork")) != Some(&Value::Bool(true))
        && covers_direction(policy, direction)
        && policy
            .pointer("/spec/podSelector")
            .is_none_or(|selector| matches_selector(selector, pod.labels))
}

fn policy_rules<'a>(policy: &'a Value, direction: &str) -> impl Iterator<Item = &'a Value> {
    let at = if direction == "Ingress" {
        "/spec/ingress"
    } else {
        "/spec/egress"
    };
    policy.pointer(at).and_then(Value::as_array).into_iter().flatten()
}

/// Whether a policy opens more in a direction than the way to DNS.
fn allows_beyond_dns(policy: &Value, direction: &str) -> bool {
    // The pods of OpenShift's DNS listen on 5353.
    let of_dns = |port: &Value| matches!(port.get("port"), Some(port) if port == 53 || port == 5353 || port == "dns");
    policy_rules(policy, direction).any(|rule| {
        let ports = rule
            .get("ports")
            .and_then(Value::as_array)
            .filter(|ports| !ports.is_empty());
        ports.is_none_or(|ports| !ports.iter().all(of_dns))
    })
}
