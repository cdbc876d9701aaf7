//! Resolves a host as the cluster's DNS and its Services would.

use std::collections::BTreeMap;
use std::net::Ipv4Addr;

use serde_json::{Value, json};

use super::hosts::HostMention;
use super::keys::has_word;
use super::parties::{Parties, PartyId, string_entries};
use crate::import::objects::{NamespaceObjects, array_or_empty, str_or_empty};
use crate::import::workload::ImportedWorkload;
use crate::knowledge::engines::lists_word;

/// First labels of the pod itself, of the platform, and of values that stand for no host.
const NO_PEERS: &str = "localhost kubernetes metadata svc true false yes no on off none null nil auto any all default \
    host hostname unix";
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
const PROVIDER_ENDINGS: [&str; 5] =
    [".cache.amazonaws.com", ".supabase.co", ".neon.tech", ".aivencloud.com", ".upstash.io"];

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
            Self::NoWorkload => "a Service that routes to no known workload or store",
            Self::Ring => "a gossip ring, which does not show who calls whom",
            Self::OtherNamespace => "a host in another namespace",
            Self::OutsideStore => "a store outside the sources",
            Self::OutsideHost => "a private host outside the sources",
        }
    }
}

pub(super) struct HostDirectory<'a> {
    objects: &'a NamespaceObjects<'a>,
    /// By the name or IP address of a Service, and by the endpoint of a store.
    callees: BTreeMap<String, Vec<PartyId>>,
    /// By the name of the object.
    workloads: BTreeMap<&'a str, Vec<PartyId>>,
}

fn declares_target_port(workload: &ImportedWorkload, service: &Value) -> bool {
    let mut ports = array_or_empty(&workload.pod["containers"]).iter().flat_map(|it| array_or_empty(&it["ports"]));
    ports.any(|port| {
        let mut targets =
            array_or_empty(&service["ports"]).iter().map(|it| it.get("targetPort").unwrap_or(&it["port"]));
        targets.any(|target| *target == port["name"] || *target == port["containerPort"])
    })
}

impl<'a> HostDirectory<'a> {
    pub(super) fn new(objects: &'a NamespaceObjects<'a>, parties: &Parties<'a>) -> Self {
        let mut own = Self { objects, callees: BTreeMap::new(), workloads: BTreeMap::new() };
        for (id, party) in parties.all.iter().enumerate().filter(|(_, party)| !party.is_job()) {
            if let Some(workload) = party.workload {
                own.workloads.entry(&workload.name).or_default().push(id);
            }
            for host in party.store.iter().filter(|_| !party.is_replica()).flat_map(|store| &store.hosts) {
                own.callees.entry(host.to_ascii_lowercase()).or_default().push(id);
            }
        }
        for (name, service) in objects.of_kind("Service") {
            let mut behind = own.find_backends(parties, name, &service["spec"]);
            if behind.is_empty() {
                behind = own.callees.remove(name).unwrap_or_default();
            }
            let address = service["spec"]["clusterIP"].as_str().filter(|it| it.parse::<Ipv4Addr>().is_ok());
            own.callees.extend(address.into_iter().chain([name]).map(|host| (host.to_owned(), behind.clone())));
        }
        for (name, service) in objects.of_kind("Service") {
            let subsets = array_or_empty(&objects.find("Endpoints", name)["subsets"]).iter();
            let addresses = subsets.flat_map(|subset| array_or_empty(&subset["addresses"])).map(|it| &it["ip"]);
            let mut targets = addresses.chain([&service["spec"]["externalName"]]).filter_map(Value::as_str);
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
                (declares_target_port(workload, service) || workload.name == name, is_running)
            })
        };
        let best = found.iter().map(rank).max();
        found.retain(|id| Some(rank(id)) == best);
        found
    }

    /// The StatefulSet of a pod called `NAME-ORDINAL`.
    fn find_pod_owner(&self, pod: &str) -> Option<&Vec<PartyId>> {
        let (name, _) = pod.rsplit_once('-').filter(|(_, ordinal)| ordinal.parse::<u32>().is_ok())?;
        self.workloads.get(name)
    }

    fn find_service(&self, host: &str) -> Option<&Vec<PartyId>> {
        let mut labels = host.split('.');
        let (name, own) = (labels.next()?, self.objects.namespace);
        // Manifests that name no namespace may be meant for any.
        let is_unplaced = || {
            let metadata = &self.objects.find("Service", name)["metadata"];
            metadata.is_object() && metadata["namespace"].is_null()
        };
        let is_local = match (labels.next(), labels.next()) {
            (None, _) => true,
            (Some(namespace), None) => namespace == own,
            (Some(namespace), Some("svc")) => {
                namespace == own || [namespace, own].contains(&"default") && is_unplaced()
            }
            (Some(_), Some(_)) => false,
        };
        self.callees.get(name).filter(|_| is_local)
    }

    fn look_up(&self, host: &str) -> Option<&Vec<PartyId>> {
        self.callees.get(host).or_else(|| self.find_service(host)).or_else(|| {
            let Some((pod, service)) = host.split_once('.') else { return self.find_pod_owner(host) };
            let behind = self.find_service(service)?;
            // `db.shop` is a Service of the namespace shop, even if there is a Service called shop.
            let is_pod = pod.ends_with(|c: char| c.is_ascii_digit()) || service.contains('.');
            self.find_pod_owner(pod).or(is_pod.then_some(behind))
        })
    }

    /// The parties behind a host. A word that is no host has none, and so has a public host that is no store.
    pub(super) fn resolve(&self, mention: &HostMention) -> Result<&[PartyId], DeadEnd> {
        match self.look_up(&mention.host) {
            Some(behind) if behind.is_empty() => Err(DeadEnd::NoWorkload),
            Some(behind) if behind.len() > 1 && has_word(&mention.host, RING_WORDS) => Err(DeadEnd::Ring),
            Some(behind) => Ok(behind),
            None if mention.is_certain => self.classify_unknown_host(mention).map_or(Ok(&[]), Err),
            None => Ok(&[]),
        }
    }

    fn classify_unknown_host(&self, mention: &HostMention) -> Option<DeadEnd> {
        let is_store = mention.is_store || PROVIDER_ENDINGS.iter().any(|ending| mention.host.ends_with(ending));
        let outside = |is_private: bool| match is_store {
            true => Some(DeadEnd::OutsideStore),
            false => is_private.then_some(DeadEnd::OutsideHost),
        };
        if let Ok(address) = mention.host.parse::<Ipv4Addr>() {
            return outside(address.is_private()).filter(|_| !address.is_loopback() && !address.is_unspecified());
        }
        let labels: Vec<&str> = mention.host.split('.').take_while(|label| *label != "svc").collect();
        match labels.as_slice() {
            [] => None,
            [first, ..] if lists_word(NO_PEERS, first) || !is_store && has_word(first, TELEMETRY_WORDS) => None,
            [only] if only.contains(':') => outside(false),
            [only] => only.starts_with(|c: char| c.is_ascii_alphabetic()).then_some(DeadEnd::NoService),
            [.., last] if *last == self.objects.namespace => Some(DeadEnd::NoService),
            _ if labels.len() < mention.host.split('.').count() => Some(DeadEnd::OtherNamespace),
            [.., last] if lists_word(PRIVATE_ENDINGS, last) => outside(true),
            [_, last] if last.len() > 3 && !lists_word(LONG_PUBLIC_ENDINGS, last) => Some(DeadEnd::OtherNamespace),
            _ => outside(false),
        }
    }
}
