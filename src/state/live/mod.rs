//! Queries live systems for the deployed state: API servers, Route 53, Prometheus, Patroni and Redis. Queries change
//! nothing; the only writes that they send are dry runs.
//!
//! This is the only module with an async runtime, clients or sockets. A failing source does not block the others.

mod aws;
mod http;
mod kubeconfig;
mod kubernetes;
mod login_plugin;
mod namespace;
mod pods;
mod proxy;
mod redis;
mod regions;
mod route53;
mod session;
mod tls;

use std::collections::BTreeMap;

use super::datastores::{DatastoreAnswers, DatastoreQueries, OpenSlots};
use super::{Deployed, Dynamic, Layout, Loaded, Node, QueryOptions, SourceError, State, Wanted};
use crate::kubernetes::api::ClusterApi;

pub(crate) use http::push;
pub(crate) use kubeconfig::context_name;

/// Queries all requested sources: the API servers concurrently, the others in sequence. The dry runs use the field
/// manager `manager`.
pub(crate) fn query(
    manager: &str,
    wanted: &Wanted,
    datastores: &DatastoreQueries,
    options: QueryOptions,
) -> (State, DatastoreAnswers, Vec<SourceError>) {
    let mut state = State::default();
    let mut answers = DatastoreAnswers::default();
    let mut errors = Vec::new();
    let started = run_to_end(async {
        for region in regions::query_regions(&wanted.clusters, &datastores.regions, options, manager).await {
            state.deployed.extend(region.dump.map(Deployed::Kubernetes));
            answers.regions.extend(region.survey);
            errors.extend(region.errors);
        }
        if let Some(zone) = &wanted.zone {
            let (deployed, problems) = route53::query_zone(zone, options).await;
            state.deployed.extend(deployed);
            errors.extend(problems);
        }
    });
    errors.extend(started.err());
    if !wanted.prometheus.is_empty() || !wanted.patroni.is_empty() {
        match http::JsonHttpClient::new(options) {
            Ok(client) => query_http_sources(&client, wanted, &mut state, &mut answers, &mut errors),
            Err(problem) => errors.push(problem),
        }
    }
    answers.open_slots = query_redis_nodes(wanted, options, &mut state, &mut errors);
    for sentinel in &datastores.sentinels {
        let answer = redis::query_sentinel(sentinel, options);
        answers.sentinels.insert(sentinel.artifact.clone(), answer);
    }
    (state, answers, errors)
}

/// Lists these kinds, each with its API group, in one namespace of a cluster.
pub(crate) fn list_namespace(
    context: Option<&str>,
    name: Option<&str>,
    kinds: &[(&str, &str)],
    options: QueryOptions,
) -> Result<super::running::ListedNamespace, SourceError> {
    run_to_end(namespace::list_namespace(context, name, kinds, options))?
}

/// Logs in to a cluster, and lets `read` send its requests.
pub(crate) fn read_cluster<T>(
    context: Option<&str>,
    options: QueryOptions,
    read: impl FnOnce(&dyn ClusterApi) -> T,
) -> Result<T, SourceError> {
    with_runtime(|runtime| session::ClusterSession::open(runtime, context, options).map(|session| read(&session)))?
}

fn run_to_end<T>(queries: impl Future<Output = T>) -> Result<T, SourceError> {
    with_runtime(|runtime| runtime.block_on(queries))
}

fn with_runtime<T>(work: impl FnOnce(&tokio::runtime::Runtime) -> T) -> Result<T, SourceError> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    let runtime = runtime.map_err(|error| {
        SourceError::new(
            "live",
            error.to_string(),
            "check whether this machine has run out of threads or file descriptors",
        )
    })?;
    let result = work(&runtime);
    // Dropping the runtime would wait for a name lookup that has already timed out.
    runtime.shutdown_background();
    Ok(result)
}

/// Queries each Prometheus and each Patroni cluster.
fn query_http_sources(
    client: &http::JsonHttpClient,
    wanted: &Wanted,
    state: &mut State,
    answers: &mut DatastoreAnswers,
    errors: &mut Vec<SourceError>,
) {
    for server in &wanted.prometheus {
        let source = format!("prometheus/{}", server.name);
        match client.fetch_rules(&source, &server.addresses) {
            Ok(groups) => {
                let name = Some(server.name.clone());
                state.deployed.push(Deployed::Rules(Loaded { source, name, groups }));
            }
            Err(problem) => errors.push(problem),
        }
    }
    for server in &wanted.patroni {
        let source = format!("patroni/{}", server.name);
        match client.fetch_patroni_config(&source, &server.addresses) {
            Ok((config, address)) => {
                answers
                    .members
                    .insert(server.name.clone(), client.fetch_patroni_members(&address));
                let name = Some(server.name.clone());
                state.deployed.push(Deployed::Patroni(Dynamic { source, name, config }));
            }
            Err(problem) => errors.push(problem),
        }
    }
}

fn query_redis_nodes(
    wanted: &Wanted,
    options: QueryOptions,
    state: &mut State,
    errors: &mut Vec<SourceError>,
) -> OpenSlots {
    let mut open_slots = OpenSlots::new();
    let mut seen: Vec<Layout> = Vec::new();
    let mut standalone: BTreeMap<(Option<String>, String), Layout> = BTreeMap::new();
    for (server, address) in wanted
        .redis
        .iter()
        .flat_map(|server| server.addresses.iter().map(move |at| (server, at)))
    {
        let source = format!("redis/{address}");
        let name = (!server.name.is_empty()).then(|| server.name.clone());
        match redis::query_node(&source, address, server.tls, options) {
            Ok(info) => {
                open_slots.extend(info.open_slots);
                if let Some(nodes) = info.nodes {
                    let view = Layout {
                        source: source.clone(),
                        name: name.clone(),
                        nodes,
                    };
                    add_cluster_view(&mut seen, view);
                }
                // Under Sentinel a node knows only its primary, so group the nodes by primary.
                if let Some(member) = info.standalone {
                    let primary = member.primary.clone().unwrap_or_else(|| member.id.clone());
                    let empty = || Layout {
                        source: source.clone(),
                        name: name.clone(),
                        nodes: Vec::new(),
                    };
                    standalone
                        .entry((name.clone(), primary))
                        .or_insert_with(empty)
                        .nodes
                        .push(member);
                }
                state.deployed.push(Deployed::Redis(Node {
                    source,
                    name,
                    settings: info.settings,
                }));
            }
            Err(problem) => errors.push(problem),
        }
    }
    state
        .deployed
        .extend(seen.into_iter().chain(standalone.into_values()).map(Deployed::Layout));
    open_slots
}

/// Keeps one layout for each cluster. Its nodes report the same layout, but only some may remember a removed node.
fn add_cluster_view(clusters: &mut Vec<Layout>, mut view: Layout) {
    let knows = |layout: &Layout, id: &str| layout.nodes.iter().any(|node| node.id == id);
    match clusters
        .iter_mut()
        .find(|known| view.nodes.iter().any(|node| knows(known, &node.id)))
    {
        Some(known) => {
            view.nodes.retain(|node| !knows(known, &node.id));
            known.nodes.extend(view.nodes);
        }
        None => clusters.push(view),
    }
}

/// An error with what caused it: the outermost one alone often says nothing.
fn error_chain(error: &dyn std::error::Error) -> String {
    let mut message = error.to_string();
    let mut next = error.source();
    while let Some(cause) = next {
        let text = cause.to_string();
        if !message.contains(&text) {
            message.push_str(": ");
            message.push_str(&text);
        }
        next = cause.source();
    }
    message
}
