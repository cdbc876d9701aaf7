//! Resolves a host as the cluster's DNS and its Services would.

use std::collections::BTreeMap;
use std::net::Ipv4Addr;

use serde_json::{Value, json};

use super::parties::{Parties, PartyId, string_entries};
use crate::import::objects::{NamespaceObjects, array_or_empty, str_or_empty};
use crate::import::workload::ImportedWorkload;
use crate::knowledge::engines::lists_word;
use crate::knowledge::hosts::HostMention;
use crate::knowledge::keys::{has_word, mentions_store};

/// First labels of the pod itself, of the platform, and of values that stand for no host.
const NO_PEERS: &str = "localhost kubernetes metadata svc true false yes no on off none null nil auto any all default \
    host hostname unix tcp";
/// Controllers add labels with these words to running pods, so a pod template lacks them.
const RUNTIME_LABEL_WORDS: &str = "role master primary leader active hash pod";
/// A program works on when such a receiver is absent.
const TELEMETRY_WORDS: &str = "statsd otel otlp opentelemetry jaeger zipkin datadog sentry";
/// The members of a ring learn each other's addresses at run time.
const RING_WORDS: &str = "gossip memberlist";
const PRIVATE_ENDINGS: &str = "internal local lan corp consul";
/// Any other ending of more than three letters is taken for a namespace.
const LONG_PUBLIC_ENDINGS: &str = "info cloud tech site online store link page wiki blog chat social tools example \
    test invalid domain localhost";
const PROVIDER_ENDINGS: [&str; 5] = [
    ".cache.amazonaws.com",
    ".supabase.co",
    ".neon.tech",
    ".aivencloud.com",
    ".upstash.io",
];

/// The reason why a host leads to nothing that hagen can judge.
#[derive(Clone, Copy)]
pub(super) enum DeadEnd {
    NoService,
    NoWorkload,
    Ring,
    OtherNamespace,
    OutsideStore,
    OutsideHost,
}

impl DeadEnd {
    pub(super) fn describe(self) -> &'static str {
        match self {
            Self::NoService => "a host without a Service in the sources",
            Self::NoWorkload => "a Service that routes to no known workload or datastore",
            Self::Ring => "a gossip ring, which does not show dependencies",
            Self::OtherNamespace => "a host in another namespace",
            Self::OutsideStore => "a datastore outside the sources",
            Self::OutsideHost => "a private host outside the sources",
        }
    }
}

pub(super) struct HostDirectory<'a> {
    pub objects: &'a NamespaceObjects<'a>,
    pub parties: &'a Parties<'a>,
    /// The stores of unknown kinds, by the name of their object or release.
    stems: BTreeMap<&'a str, Vec<PartyId>>,
    /// By the name or IP address of a Service, and by the endpoint of a store.
    callees: BTreeMap<String, Vec<PartyId>>,
    /// By the name of the object.
    workloads: BTreeMap<&'a str, Vec<PartyId>>,
}

fn declares_target_port(workload: &ImportedWorkload, service: &Value) -> bool {
    let mut ports = array_or_empty(&workload.pod["containers"])
        .iter()
        .flat_map(|it| array_or_empty(&it["ports"]));
    ports.any(|port| {
        let mut targets = array_or_empty(&service["ports"])
            .iter()
            .map(|it| it.get("targetPort").unwrap_or(&it["port"]));
        targets.any(|target| *target == port["name"] || *target == port["containerPort"])
    })
}

impl<'a> HostDirectory<'a> {
    pub(super) fn new(objects: &'a NamespaceObjects<'a>, parties: &'a Parties<'a>) -> Self {
        let mut own = Self {
            objects,
            parties,
            stems: BTreeMap::new(),
            callees: BTreeMap::new(),
            workloads: BTreeMap::new(),
        };
        for (id, party) in parties.all.iter().enumerate().filter(|(_, party)| !party.is_job()) {
            for stem in party.store.iter().flat_map(|store| &store.host_stems) {
                own.stems.insert(stem, vec![id]);
            }
            if let Some(workload) = party.workload {
                own.workloads.entry(&workload.name).or_default().push(id);
            }
            for host in party
                .store
                .iter()
                .filter(|_| !party.is_replica())
                .flat_map(|store| &store.hosts)
            {
                own.callees.entry(host.to_ascii_lowercase()).or_default().push(id);
            }
        }
        for (name, service) in objects.of_kind("Service") {
            let mut behind = own.find_backends(parties, name, &service["spec"]);
            if behind.is_empty() {
                behind = own.callees.remove(name).unwrap_or_default();
            }
            let address = service["spec"]["clusterIP"]
                .as_str()
                .filter(|it| it.parse::<Ipv4Addr>().is_ok());
            own.callees.extend(
                address
                    .into_iter()
                    .chain([name])
                    .map(|host| (host.to_owned(), behind.clone())),
            );
        }
        for (name, service) in objects.of_kind("Service") {
            let subsets = array_or_empty(&objects.find("Endpoints", name)["subsets"]).iter();
            let addresses = subsets
                .flat_map(|subset| array_or_empty(&subset["addresses"]))
                .map(|it| &it["ip"]);
            let mut targets = addresses
                .chain([&service["spec"]["externalName"]])
                .filter_map(Value::as_str);
            if let Some(behind) = targets.find_map(|it| own.look_up(&it.trim_end_matches('.').to_ascii_lowercase())) {
                own.callees.insert(name.to_owned(), behind.clone());
            }
        }
        own
    }

    fn find_backends(&self, parties: &Parties<'_>, name: &str, service: &Value) -> Vec<PartyId> {
        let selector = &service["selector"];
        if service["externalName"].is_string() {
            return Vec::new();
        }
        if let Some(owner) = self.find_pod_owner(str_or_empty(&selector["statefulset.kubernetes.io/pod-name"])) {
            return owner.clone();
        }
        if string_entries(selector).next().is_none() {
            // Patroni writes the endpoints of its Service itself.
            return self.workloads.get(name).cloned().unwrap_or_default();
        }
        let mut found = parties.select(&json!({"matchLabels": selector}));
        if found.is_empty() {
            let is_runtime = |key: &str| has_word(key, RUNTIME_LABEL_WORDS);
            let (late, fixed): (BTreeMap<_, _>, _) = string_entries(selector).partition(|(key, _)| is_runtime(key));
            let absent = Vec::from_iter(late.keys().map(|key| json!({"key": key, "operator": "DoesNotExist"})));
            found = parties.select(&json!({"matchLabels": fixed, "matchExpressions": absent}));
        }
        let mut found = parties.keep_callees(&found);
        // A wide selector also matches workers and stopped versions, which answer no request.
        let rank = |id: &PartyId| {
            parties.all[*id].workload.map_or((true, true), |workload| {
                let is_running = workload.rest.get("spec").is_none_or(|spec| spec["replicas"] != 0);
                (
                    declares_target_port(workload, service) || workload.name == name,
                    is_running,
                )
            })
        };
        let best = found.iter().map(rank).max();
        found.retain(|id| Some(rank(id)) == best);
        found
    }

    /// The StatefulSet of a pod called `NAME-ORDINAL`.
    fn find_pod_owner(&self, pod: &str) -> Option<&Vec<PartyId>> {
        let (name, _) = pod
            .rsplit_once('-')
            .filter(|(_, ordinal)| ordinal.parse::<u32>().is_ok())?;
        self.workloads.get(name)
    }

    fn find_service(&self, host: &str) -> Option<&Vec<PartyId>> {
        let mut labels = host.split('.');
        let name = labels.next()?;
        let own = self.objects.namespace;
        // Manifests that name no namespace may be meant for any.
        let is_unplaced = || {
            let metadata = &self.objects.find("Service", name)["metadata"];
            (metadata.is_object() || self.objects.cluster.scope.is_assumed) && metadata["namespace"].is_null()
        };
        let is_local = match (labels.next(), labels.next()) {
            (None, _) => true,
            (Some(namespace), None) => namespace == own,
            (Some(namespace), Some("svc")) => {
                namespace == own
                    || [namespace, own].contains(&"default")
                        && is_unplaced()
                        && self.objects.cluster.scope.find(namespace).is_none()
            }
            (Some(_), Some(_)) => false,
        };
        self.callees.get(name).filter(|_| is_local)
    }

    fn look_up(&self, host: &str) -> Option<&Vec<PartyId>> {
        self.callees.get(host).or_else(|| self.find_service(host)).or_else(|| {
            let Some((pod, service)) = host.split_once('.') else {
                return self.find_pod_owner(host);
            };
            let behind = self.find_service(service)?;
            // `db.shop` is a Service of the namespace shop, even if there is a Service called shop.
            let is_pod = pod.ends_with(|c: char| c.is_ascii_digit()) || service.contains('.');
            self.find_pod_owner(pod).or(is_pod.then_some(behind))
        })
    }

    /// The target of a Service of the type ExternalName.
    fn external_name(&self, host: &str) -> Option<&'a str> {
        self.find_service(host)?;
        Some(
            self.objects.find("Service", host.split('.').next()?)["spec"]["externalName"]
                .as_str()?
                .trim_end_matches('.'),
        )
    }

    /// The callees behind a host of another namespace, or of a provider. The first namespace has the providers' stores.
    pub(super) fn find_remote(&self, cluster: &[Self], host: &str) -> Option<Vec<String>> {
        if cluster.len() == 1 || self.look_up(host).is_some_and(|behind| !behind.is_empty()) {
            return None;
        }
        let host = Some(self.external_name(host).unwrap_or(host)).filter(|host| host.contains(['.', ':']))?;
        let named = host
            .split('.')
            .skip(1)
            .take(2)
            .filter_map(|label| self.objects.cluster.scope.find(label));
        named.chain([0]).find_map(|at| {
            let behind = cluster[at]
                .look_up(host)
                .filter(|behind| !behind.is_empty())
                .or_else(|| cluster[at].find_by_qualified_stem(host))?;
            Some(
                behind
                    .iter()
                    .map(|id| cluster[at].parties.all[*id].reference())
                    .collect(),
            )
        })
    }

    /// The unknown store whose name begins or ends that of a Service.
    fn find_by_stem(&self, host: &str) -> Option<&Vec<PartyId>> {
        let service = host.split('.').next()?;
        let parts = service
            .rmatch_indices('-')
            .flat_map(|(at, _)| [&service[..at], &service[at + 1..]]);
        [service].into_iter().chain(parts).find_map(|stem| self.stems.get(stem))
    }

    /// The unknown store behind a host that names this namespace.
    fn find_by_qualified_stem(&self, host: &str) -> Option<&Vec<PartyId>> {
        let qualified = host.split_once(".svc").map_or(host, |(qualified, _)| qualified);
        let (service, namespace) = qualified.rsplit_once('.')?;
        self.find_by_stem(service)
            .filter(|_| namespace == self.objects.namespace)
    }

    pub(super) fn leads_to_store(&self, mention: &HostMention, end: DeadEnd) -> bool {
        match end {
            DeadEnd::OutsideStore => true,
            DeadEnd::NoService | DeadEnd::OtherNamespace => mention.is_store,
            DeadEnd::NoWorkload => mention.is_store || self.external_name(&mention.host).is_some_and(mentions_store),
            DeadEnd::Ring | DeadEnd::OutsideHost => false,
        }
    }

    /// The parties behind a host. A word that is no host has none, and so has a public host that is no store.
    pub(super) fn resolve(&self, mention: &HostMention) -> Result<&[PartyId], DeadEnd> {
        let found: Result<&[PartyId], DeadEnd> = match self.look_up(&mention.host) {
            Some(behind) if behind.is_empty() => Err(DeadEnd::NoWorkload),
            Some(behind) if behind.len() > 1 && has_word(&mention.host, RING_WORDS) => Err(DeadEnd::Ring),
            Some(behind) => Ok(behind),
            None if mention.is_certain => self.classify_unknown_host(mention).map_or(Ok(&[]), Err),
            None => Ok(&[]),
        };
        match (found, self.find_by_stem(&mention.host)) {
            (Err(DeadEnd::NoService | DeadEnd::NoWorkload), Some(store)) => Ok(store),
            _ => found,
        }
    }

    fn classify_unknown_host(&self, mention: &HostMention) -> Option<DeadEnd> {
        let is_store = mention.is_store || PROVIDER_ENDINGS.iter().any(|ending| mention.host.ends_with(ending));
        let outside = |is_private: bool| {
            if is_store {
                Some(DeadEnd::OutsideStore)
            } else {
                is_private.then_some(DeadEnd::OutsideHost)
            }
        };
        if let Ok(address) = mention.host.parse::<Ipv4Addr>() {
            return outside(address.is_private()).filter(|_| !address.is_loopback() && !address.is_unspecified());
        }
        let labels: Vec<&str> = mention.host.split('.').take_while(|label| *label != "svc").collect();
        match labels.as_slice() {
            [] => None,
            [first, ..] if lists_word(NO_PEERS, first) || !is_store && has_word(first, TELEMETRY_WORDS) => None,
            [only] if only.contains(':') => outside(false),
            [only] => only
                .starts_with(|c: char| c.is_ascii_alphabetic())
                .then_some(DeadEnd::NoService),
            [.., last] if *last == self.objects.namespace => Some(DeadEnd::NoService),
            _ if labels.len() < mention.host.split('.').count() => Some(DeadEnd::OtherNamespace),
            [.., last] if lists_word(PRIVATE_ENDINGS, last) => outside(true),
            [_, last] if last.len() > 3 && !lists_word(LONG_PUBLIC_ENDINGS, last) => Some(DeadEnd::OtherNamespace),
            _ => outside(false),
        }
    }
}
