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
mod proxy;
mod redis;
mod route53;
mod tls;

use std::collections::{BTreeMap, BTreeSet};

use super::{Deployed, Dynamic, HAGEN, Layout, Loaded, Member, Node, QueryOptions, SourceError, State, Wanted};

pub use http::push;

/// Queries all requested sources: the API servers concurrently, the others in sequence.
pub fn query(wanted: &Wanted, options: QueryOptions) -> (State, Vec<SourceError>) {
    query_as(HAGEN, wanted, options)
}

/// Like `query`, with another field manager for the dry runs.
pub fn query_as(manager: &str, wanted: &Wanted, options: QueryOptions) -> (State, Vec<SourceError>) {
    let mut state = State::default();
    let mut errors = Vec::new();
    let started = run_to_end(async {
        let (dumps, problems) = kubernetes::query_clusters(&wanted.clusters, options, manager).await;
        state.deployed.extend(dumps.into_iter().map(Deployed::Kubernetes));
        errors.extend(problems);
        if let Some(zone) = &wanted.zone {
            let (deployed, problems) = route53::query_zone(zone, options).await;
            state.deployed.extend(deployed);
            errors.extend(problems);
        }
    });
    errors.extend(started.err());
    if !wanted.prometheus.is_empty() || !wanted.patroni.is_empty() {
        match http::JsonHttpClient::new(options) {
            Ok(client) => query_http_sources(&client, wanted, &mut state, &mut errors),
            Err(problem) => errors.push(problem),
        }
    }
    query_redis_nodes(wanted, options, &mut state, &mut errors);
    (state, errors)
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

fn run_to_end<T>(queries: impl Future<Output = T>) -> Result<T, SourceError> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    let runtime = runtime.map_err(|error| {
        SourceError::new(
            "live",
            error.to_string(),
            "check whether this machine has run out of threads or file descriptors",
        )
    })?;
    let result = runtime.block_on(queries);
    // Dropping the runtime would wait for a name lookup that has already timed out.
    runtime.shutdown_background();
    Ok(result)
}

/// Queries each Prometheus and each Patroni cluster.
fn query_http_sources(
    client: &http::JsonHttpClient,
    wanted: &Wanted,
    state: &mut State,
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
            Ok(config) => {
                let name = Some(server.name.clone());
                state.deployed.push(Deployed::Patroni(Dynamic { source, name, config }));
            }
            Err(problem) => errors.push(problem),
        }
    }
}

fn query_redis_nodes(wanted: &Wanted, options: QueryOptions, state: &mut State, errors: &mut Vec<SourceError>) {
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
                // All nodes of a cluster report the same layout, so keep only the first.
                let ids = |nodes: &[Member]| nodes.iter().map(|node| node.id.clone()).collect::<BTreeSet<_>>();
                let nodes = info.nodes.unwrap_or_default();
                if !nodes.is_empty() && !seen.iter().any(|known| !ids(&known.nodes).is_disjoint(&ids(&nodes))) {
                    seen.push(Layout {
                        source: source.clone(),
                        name: name.clone(),
                        nodes,
                    });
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

// The released name.
pub use self::query as ask;

// The released name.
pub use self::query_as as ask_as;
