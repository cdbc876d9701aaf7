//! Who waits for whom. The scenarios and `--lose` both pass a failure on through this graph.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use super::migrations::pending_migrations;
use crate::blueprint::probes::probed_items;
use crate::blueprint::switch_needs::AddressVariables;
use crate::blueprint::{Blueprint, ItemRef, Need, Region, Service};

/// The position of a service, job, store, external service or switch in a [`CallGraph`].
pub(crate) type CallNode = usize;

/// A critical dependency with everything that can stand in for it. The caller works while one of them does.
struct CallChoice {
    caller: CallNode,
    /// The dependency, then its fallbacks, then their switches.
    options: Vec<CallNode>,
    /// The position of the first switch.
    switches_from: usize,
}

#[derive(Default)]
pub(crate) struct CallGraph {
    nodes: BTreeMap<String, CallNode>,
    names: Vec<String>,
    choices: Vec<CallChoice>,
    /// For each node, the choices in which it is an option.
    uses: Vec<Vec<usize>>,
}

/// The worst failure that reaches a node.
#[derive(Clone, Copy)]
pub(crate) struct ReachedFailure<T> {
    pub severity: T,
    /// The index among the failures that were spread.
    pub source: usize,
    /// The dependency that the node lacks, unless the failure is its own.
    pub dependency: Option<CallNode>,
}

/// A dependency and the fallbacks that follow from it, each once, and the switches of all of them.
fn fallback_chain<'a>(service: &'a Service, need: &'a Need) -> (Vec<&'a str>, Vec<&'a str>) {
    let mut items = vec![need.reference.as_str()];
    let mut switches = Vec::new();
    let mut next = Some(&need.spec);
    while let Some(spec) = next {
        switches.extend(spec.without.as_ref().map(|switch| switch.as_str()));
        let fallback = spec
            .fallback
            .as_ref()
            .map(|item| item.as_str())
            .filter(|item| !items.contains(item));
        items.extend(fallback);
        next = fallback.and_then(|item| service.spec.needs.get(item));
    }
    (items, switches)
}

impl CallGraph {
    pub(crate) fn new(blueprint: &Blueprint) -> Self {
        let mut graph = Self::default();
        for service in blueprint.services.iter().chain(&blueprint.jobs) {
            let caller = graph.add_node(&ItemRef::Service(&service.name).to_string());
            if service.is_helm_hook() {
                continue;
            }
            for need in service.needs.iter().filter(|need| !blueprint.is_optional(need)) {
                let (items, switches) = fallback_chain(service, need);
                graph.add_choice(caller, &items, &switches);
            }
            probed_items(&service.spec.probes).for_each(|probed| graph.add_choice(caller, &[probed.item], &[]));
        }
        // Until the cutover, whoever calls the new cluster waits for its source.
        for migration in pending_migrations(blueprint) {
            if let Some(source) = &migration.source {
                let cluster = graph.add_node(&migration.cluster);
                graph.add_choice(cluster, &[source.as_str()], &[]);
            }
        }
        let addresses = AddressVariables::new(blueprint);
        for (name, switch) in &blueprint.spec.switches {
            let caller = graph.add_node(&format!("switches.{name}"));
            addresses
                .needed_items(blueprint, switch)
                .for_each(|item| graph.add_choice(caller, &[item], &[]));
        }
        graph
    }

    fn add_node(&mut self, name: &str) -> CallNode {
        self.node(name).unwrap_or_else(|| {
            self.nodes.insert(name.to_owned(), self.names.len());
            self.names.push(name.to_owned());
            self.uses.push(Vec::new());
            self.names.len() - 1
        })
    }

    fn add_choice(&mut self, caller: CallNode, items: &[&str], switches: &[&str]) {
        let options: Vec<CallNode> = items.iter().chain(switches).map(|name| self.add_node(name)).collect();
        options
            .iter()
            .for_each(|option| self.uses[*option].push(self.choices.len()));
        self.choices.push(CallChoice {
            caller,
            options,
            switches_from: items.len(),
        });
    }

    /// `None` for a store that nothing calls.
    pub(crate) fn node(&self, name: &str) -> Option<CallNode> {
        self.nodes.get(name).copied()
    }

    /// By node.
    pub(crate) fn names(&self) -> &[String] {
        &self.names
    }

    /// Whether an option exists in a region. A fallback without pods there stands in for nothing.
    fn exists(&self, option: CallNode, place: Option<(&Blueprint, &Region)>) -> bool {
        place.is_none_or(|(blueprint, region)| {
            let service = ItemRef::service_name(&self.names[option]).and_then(|name| blueprint.service(name));
            service.is_none_or(|service| !service.is_scaled_to_zero(region))
        })
    }

    /// The worst failure of each node: its own, or that of the best option of one of its dependencies.
    ///
    /// The worst failures go first, so each node is settled once, even if services call each other.
    pub(crate) fn propagate<T: Ord + Copy>(
        &self,
        failures: &[(CallNode, T)],
        place: Option<(&Blueprint, &Region)>,
    ) -> Vec<Option<ReachedFailure<T>>> {
        let mut order = Vec::from_iter(0..failures.len());
        order.sort_by_key(|source| Reverse(failures[*source].1));
        let mut reached = vec![None; self.names.len()];
        let mut open = Vec::new();
        for source in order {
            let (start, severity) = failures[source];
            open.push((start, None));
            while let Some((node, dependency)) = open.pop() {
                if reached[node].is_some() {
                    continue;
                }
                reached[node] = Some(ReachedFailure {
                    severity,
                    source,
                    dependency,
                });
                for CallChoice { caller, options, .. } in self.uses[node].iter().map(|at| &self.choices[*at]) {
                    let stands_in = |option: &CallNode| reached[*option].is_none() && self.exists(*option, place);
                    if reached[options[0]].is_some() && !options[1..].iter().any(stands_in) {
                        open.push((*caller, Some(options[0])));
                    }
                }
            }
        }
        reached
    }

    /// The callers that wait for a node, because none of their other options is back sooner.
    pub(crate) fn waiting_callers<T: Ord>(
        &self,
        node: CallNode,
        place: Option<(&Blueprint, &Region)>,
        severity: impl Fn(CallNode) -> Option<T>,
    ) -> impl Iterator<Item = CallNode> {
        let waits = move |choice: &&CallChoice| {
            let (items, switches) = choice.options.split_at(choice.switches_from);
            let own = severity(node);
            let is_switch = switches.contains(&node);
            let mut items = items[..1]
                .iter()
                .chain(items[1..].iter().filter(|item| self.exists(**item, place)));
            // Nobody turns on a switch that gains nothing.
            items.all(|item| {
                if is_switch {
                    severity(*item) > own
                } else {
                    severity(*item) >= own
                }
            }) && switches.iter().all(|switch| severity(*switch) >= own)
        };
        self.uses[node]
            .iter()
            .map(|at| &self.choices[*at])
            .filter(waits)
            .map(|choice| choice.caller)
    }
}
