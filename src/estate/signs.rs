//! The signs that a system is in service. A course project or a lab seldom says what it is, but it lacks all of them.

use std::collections::BTreeSet;

use super::objects::{Object, at, list_at, objects, text_at, texts};
use super::places::Places;
use super::prometheus::has_pager;
use super::purpose::{Purpose, Purposes, is_production, names_production, title};
use super::{Estate, Kind};
use crate::document::Source;

/// Programs that back PostgreSQL up.
const BACKUPS: [&str; 6] = ["barman", "pg_dump", "pg_probackup", "pgbackrest", "wal-e ", "wal-g"];

/// The signs in the files of an estate.
pub struct Signs<'a> {
    estate: &'a Estate,
    /// Whether a sign speaks for all files.
    for_all: bool,
    /// Whether a sign speaks for the files that Kubernetes does not read.
    for_hosts: bool,
    /// The files with objects of Kubernetes.
    manifests: BTreeSet<u32>,
}

impl<'a> Signs<'a> {
    /// Those in these files. A sign in an example does not count, even if the example is called `production`.
    pub fn of(estate: &'a Estate, places: &Places, purposes: &Purposes<'_>) -> Self {
        let counts =
            |file: u32| !places.is_sample(file) && matches!(purposes.get(file), None | Some(Purpose::Vendored));
        let any = |is_sign: &dyn Fn(&Source, u32) -> bool| {
            estate.sources.iter().zip(0u32..).any(|(source, file)| is_sign(source, file) && counts(file))
        };
        let for_all = objects(estate).any(|object| is_sign(estate, object) && counts(object.node.span.file))
            || estate.of(Kind::Alertmanager).any(|tree| has_pager(tree) && counts(tree.span.file))
            || any(&|source, file| places.own(file).is_empty() && title(source).is_some_and(names_production));
        let for_hosts = for_all || any(&|source, _| names_production(&source.name) || backs_up(source));
        let manifests = objects(estate).map(|object| object.node.span.file).collect();
        Self { estate, for_all, for_hosts, manifests }
    }

    /// Whether anything suggests that a file is in service. A file that somebody names comes without the files that would show it.
    pub fn speak_for(&self, file: u32) -> bool {
        self.for_all || self.for_hosts && !self.manifests.contains(&file) || !self.estate.was_walked(file)
    }
}

/// Whether an object tells Flux or Argo CD to apply files to a cluster.
fn is_gitops(object: Object<'_>) -> bool {
    text_at(object.node, &["apiVersion"]).is_some_and(|version| {
        version.contains(".toolkit.fluxcd.io/")
            || version.starts_with("argoproj.io/") && matches!(object.kind(), "Application" | "ApplicationSet")
    })
}

/// Whether an object says production, runs in a cluster, or needs something that a laptop does not have.
fn is_sign(estate: &Estate, object: Object<'_>) -> bool {
    const CLOUD: [&str; 3] = ["alb.ingress.kubernetes.io/", "eks.amazonaws.com/", "service.beta.kubernetes.io/"];
    let node = object.node;
    let mut containers = object.template().into_iter().flat_map(|pod| list_at(pod, &["spec", "containers"]));
    let mut annotations = texts(at(node, &["metadata", "annotations"])).into_keys();
    // People also save other objects from a cluster, as samples to write their own from.
    let is_exported = at(node, &["status", "observedGeneration"]).or_else(|| at(node, &["metadata", "uid"])).is_some();
    is_production(estate, object)
        || is_gitops(object)
        || is_exported && object.template().is_some()
        || object.kind() == "ExternalSecret"
        || at(node, &["spec", "acme"]).is_some()
        || has_public_name(object)
        || containers.any(|container| text_at(container, &["image"]).is_some_and(is_in_a_cloud))
        || annotations.any(|key| CLOUD.iter().any(|start| key.starts_with(start)))
}

/// Whether an Ingress serves TLS for a name that is not local, or a route of the Gateway API has such a name.
pub(crate) fn has_public_name(object: Object<'_>) -> bool {
    const LOCAL: [&str; 7] = [".invalid", ".local", ".localhost", ".localtest.me", ".nip.io", ".svc", ".test"];
    let secured = list_at(object.node, &["spec", "tls"]).flat_map(|tls| list_at(tls, &["hosts"]));
    let mut names = secured.chain(list_at(object.node, &["spec", "hostnames"])).filter_map(|name| text_at(name, &[]));
    names.any(|name| name.contains(['.', '$']) && !LOCAL.iter().any(|end| name.ends_with(end)))
}

/// Whether an image comes from a customer's registry at AWS, Azure, Google or DigitalOcean.
fn is_in_a_cloud(image: &str) -> bool {
    const CLOUDS: [&str; 4] = [".amazonaws.com", ".azurecr.io", ".digitalocean.com", ".pkg.dev"];
    image.split_once('/').is_some_and(|(host, _)| CLOUDS.iter().any(|end| host.ends_with(end)))
}

/// Whether a file belongs to a backup program or names one outside comments. Nobody backs a lab up.
fn backs_up(source: &Source) -> bool {
    let names = |text: &str| BACKUPS.iter().any(|program| text.contains(program));
    let is_used = |line: &str| !line.trim_start().starts_with('#') && names(line);
    !source.name.ends_with(".md") && (names(&source.name) || names(&source.text) && source.text.lines().any(is_used))
}
