//! A page for each dependency that others run: an external service, or a data store that hagen does not render.

use serde::Serialize;

use super::scenario::runbook_file;
use crate::blueprint::raw::SecretRef;
use crate::blueprint::raw::declared_stores::DeclaredStore;
use crate::blueprint::units::Duration;
use crate::blueprint::{Blueprint, ItemRef};
use crate::path;
use crate::plan::address::shell_word;
use crate::render::Jobs;

/// Something that others run.
#[derive(Serialize)]
pub(super) struct Dependency<'a> {
    /// The blueprint section.
    pub section: &'static str,
    name: &'a str,
    /// The name of its page, without `.md`.
    pub page: String,
    /// The URL as one shell word, without the query, which may hold a key.
    url: Option<String>,
    /// The host and port, if the protocol is not HTTP.
    socket: Option<String>,
    critical: bool,
    status: Option<&'a str>,
    support: Option<&'a str>,
    credential: Option<&'a SecretRef>,
}

/// A service that calls a dependency, and what protects it.
#[derive(Serialize)]
struct Caller<'a> {
    name: &'a str,
    timeout: Option<String>,
    /// The time for which the circuit breaker stays open.
    breaker: Option<String>,
    fallback: Option<&'a str>,
    /// The switch that lets it work without the dependency.
    switch: Option<&'a str>,
}

#[derive(Serialize)]
struct DependencyPage<'a> {
    dependency: &'a Dependency<'a>,
    callers: Vec<Caller<'a>>,
    /// Whether a caller runs on Kubernetes.
    pods: bool,
    /// The page with its provider's commands.
    commands: Option<String>,
    /// The standbys and backups of an entry of `stores`.
    copies: Vec<CopyRow>,
}

#[derive(Serialize)]
struct CopyRow {
    name: String,
    place: String,
    age: String,
    time: String,
}

fn copy_rows(store: &DeclaredStore) -> Vec<CopyRow> {
    let show = |time: Option<Duration>| time.map_or_else(|| "unknown".to_owned(), Duration::human);
    let standbys = store.standbys.iter().map(|(region, standby)| CopyRow {
        name: "standby".to_owned(),
        place: region.clone(),
        age: show(standby.lag),
        time: show(standby.failover),
    });
    let backups = store.backups.iter().map(|(name, backup)| CopyRow {
        name: format!("backup {name}"),
        place: backup.describe_place(),
        age: show(backup.longest_age()),
        time: backup
            .unusable
            .as_ref()
            .map_or_else(|| show(backup.restore_time), |why| format!("unusable: {why}")),
    });
    standbys.chain(backups).collect()
}

/// All dependencies that others run.
pub(super) fn external_dependencies(blueprint: &Blueprint) -> Vec<Dependency<'_>> {
    let external = blueprint.spec.external.iter().map(|(name, external)| Dependency {
        section: "external",
        name: name.as_str(),
        page: format!("external-{name}"),
        url: external
            .url
            .as_str()
            .split('?')
            .next()
            .map(|url| shell_word(url).into_owned()),
        socket: (!external.url.as_str().starts_with("http")).then(|| {
            let (host, port) = crate::blueprint::names::host_and_port(external.url.as_str());
            format!("{host} {port}")
        }),
        critical: external.critical,
        status: external.status.as_ref().map(|url| url.as_str()),
        support: external.support.as_deref(),
        credential: external.credential.as_ref(),
    });
    // The database of a Supabase project has pages of its own.
    let at_supabase = blueprint.supabase_database().map(|cluster| &cluster.name);
    let postgres = blueprint
        .postgres
        .iter()
        .filter(|p| !p.is_self_hosted() && Some(&p.name) != at_supabase)
        .map(|p| ("postgres", p.name.as_str()));
    let redis = blueprint
        .redis
        .iter()
        .filter(|r| !r.is_self_hosted() && !blueprint.spec.creates_memorystore(&r.spec))
        .map(|r| ("redis", r.name.as_str()));
    let declared = blueprint.declared_stores().map(|(name, _)| ("stores", name));
    let managed = postgres.chain(redis).chain(declared).map(|(section, name)| Dependency {
        section,
        name,
        page: format!("managed-{section}-{name}"),
        url: None,
        socket: None,
        critical: false,
        status: None,
        support: None,
        credential: None,
    });
    external.chain(managed).collect()
}

/// Renders their pages.
pub(super) fn render_pages(blueprint: &Blueprint, jobs: &mut Jobs<'_>) {
    for dependency in &external_dependencies(blueprint) {
        let reference = format!("{}.{}", dependency.section, dependency.name);
        let commands = blueprint
            .managed_store(&reference)
            .and_then(|store| store.runbook_name());
        let declared = ItemRef::store_name(&reference).and_then(|name| blueprint.declared_store(name));
        let members = declared.map_or(&[][..], |store| &store.services);
        let is_member = |name: &str| members.iter().any(|member| member.as_str() == name);
        let is_called = |called: &str| called == reference || ItemRef::service_name(called).is_some_and(is_member);
        let copies = declared.map(copy_rows).unwrap_or_default();
        let mut context = DependencyPage {
            dependency,
            callers: Vec::new(),
            pods: false,
            commands,
            copies,
        };
        for service in blueprint
            .services
            .iter()
            .chain(&blueprint.jobs)
            .filter(|it| !is_member(&it.name))
        {
            let Some(need) = service.needs.iter().find(|need| is_called(&need.reference)) else {
                continue;
            };
            context.pods |= service.on_kubernetes();
            context.callers.push(Caller {
                name: &service.name,
                timeout: need.spec.timeout.map(|time| time.to_string()),
                breaker: need.spec.breaker.as_ref().map(|breaker| breaker.open.to_string()),
                fallback: need.spec.fallback.as_ref().map(|other| other.as_str()),
                switch: need.spec.without.as_ref().map(|switch| switch.parts().1),
            });
        }
        let origins = vec![path![dependency.section, dependency.name]];
        jobs.push(
            runbook_file(&dependency.page, "runbooks/dependency.md.tera", origins),
            &context,
        );
    }
}
