//! Reads calls from NetworkPolicies. A rule counts only if it names its callers and one callee: a wider rule allows
//! far more than is used.

use std::collections::BTreeMap;

use serde_json::Value;

use super::evidence::CallEvidence;
use super::parties::{Parties, PartyId, string_entries};
use crate::import::objects::{NamespaceObjects, array_or_empty};

fn includes_namespace(peer: &Value, namespace: &str) -> bool {
    let selector = &peer["namespaceSelector"];
    let lists_it =
        |term: &Value| term["operator"] != "In" || array_or_empty(&term["values"]).contains(&namespace.into());
    string_entries(&selector["matchLabels"]).all(|(_, value)| value == namespace)
        && array_or_empty(&selector["matchExpressions"]).iter().all(lists_it)
}

/// The one workload or store that a selector picks.
fn single_callee(parties: &Parties<'_>, selector: &Value) -> Option<PartyId> {
    let callees = parties.keep_callees(&parties.select(selector));
    let (first, others) = callees.split_first()?;
    others
        .iter()
        .all(|other| parties.all[*other].shares_store(&parties.all[*first]))
        .then_some(*first)
}

/// Each caller with its callee.
pub(super) fn find_allowed_calls(
    objects: &NamespaceObjects<'_>,
    parties: &Parties<'_>,
) -> Vec<(PartyId, PartyId, CallEvidence)> {
    let mut calls = Vec::new();
    // Many policies repeat one wide selector.
    let mut callees = BTreeMap::new();
    for (name, policy) in objects.of_kind("NetworkPolicy") {
        for (direction, side, is_inbound) in [("ingress", "from", true), ("egress", "to", false)] {
            let peers = array_or_empty(&policy["spec"][direction])
                .iter()
                .flat_map(|rule| array_or_empty(&rule[side]));
            for peer in peers.filter(|peer| includes_namespace(peer, objects.namespace)) {
                let own = &policy["spec"]["podSelector"];
                let other = &peer["podSelector"];
                let (from, to) = if is_inbound { (other, own) } else { (own, other) };
                let callee = *callees
                    .entry(to.to_string())
                    .or_insert_with(|| single_callee(parties, to));
                // A selector that matches the callee too stands for a whole release.
                let Some(callee) = callee.filter(|id| !parties.all[*id].is_selected(from)) else {
                    continue;
                };
                let evidence = CallEvidence::in_object("NetworkPolicy", name, format!("spec.{direction}"));
                calls.extend(
                    parties
                        .select(from)
                        .into_iter()
                        .map(|caller| (caller, callee, evidence.clone())),
                );
            }
        }
    }
    calls
}
