//! Queries the live sources of `diff`, and writes or pushes the drift metrics.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use clap::ValueEnum as _;

use crate::blueprint::Blueprint;
use crate::cli::Failure;
use crate::cli::args::Diff;
use crate::diff::datastores::{DatastoreInspection, InspectedDatastores};
use crate::diff::{Reach, is_rendered, reach};
use crate::env::{Env as _, Os};
use crate::render::{ArtifactKind, ArtifactSet};
use crate::state::datastores::{DatastoreAnswers, DatastoreQueries};
use crate::state::running::ListedNamespace;
use crate::state::{Deployed, LiveKind, QueryOptions, SourceError, State, Wanted};

/// The result of querying the live sources.
pub(super) struct LiveQueryResult {
    pub state: State,
    pub datastores: InspectedDatastores,
    /// The sources that failed.
    pub errors: Vec<SourceError>,
    /// Notes on sources that could not be queried and were not explicitly requested.
    pub unreached: Vec<String>,
}

/// Queries the sources of these kinds, or of all kinds if none is given.
pub(super) fn query_sources(
    args: &Diff,
    requested: &[LiveKind],
    blueprint: &Blueprint,
    set: &ArtifactSet,
) -> Result<LiveQueryResult, Failure> {
    let named = !requested.is_empty();
    // By default, query only the kinds that are rendered.
    let all = LiveKind::value_variants()
        .iter()
        .copied()
        .filter(|kind| is_rendered(set, *kind));
    let kinds: Vec<LiveKind> = if named { requested.to_vec() } else { all.collect() };
    let mut endpoints: BTreeMap<_, Vec<String>> = BTreeMap::new();
    for endpoint in &args.endpoints {
        endpoints
            .entry((endpoint.kind, endpoint.name.clone()))
            .or_default()
            .push(endpoint.address.clone());
    }
    let Reach { wanted, mut unreached } = reach(blueprint, set, &kinds, &endpoints).map_err(Failure::new)?;
    let inspection = DatastoreInspection::new(blueprint, set, &kinds, &endpoints);
    if !kinds.contains(&LiveKind::Kubernetes) {
        unreached.extend_from_slice(&inspection.unreached);
    }

    let options = QueryOptions { timeout: args.timeout };
    let (state, answers, mut errors) = run_queries(args.manager(), &wanted, &inspection.queries, options)?;
    let mut datastores = inspection.compare(&state, answers, requested);
    errors.append(&mut datastores.errors);
    let unread_data = &mut datastores.comparison.unread_data;
    unread_data.extend(list_unlisted_data(&state));
    // A kind that the user has named fails below.
    if !named {
        unread_data.extend(list_unreached_data(blueprint, set, &wanted));
    }
    if !named {
        return Ok(LiveQueryResult {
            state,
            datastores,
            errors,
            unreached,
        });
    }
    // An explicitly requested kind must be reachable.
    let hint = "use `--live` without kinds to query every available source";
    errors.extend(unreached.into_iter().map(|why| SourceError {
        source: "--live".to_owned(),
        why,
        hint: hint.to_owned(),
    }));
    Ok(LiveQueryResult {
        state,
        datastores,
        errors,
        unreached: Vec::new(),
    })
}

/// A datastore or a backup that the blueprint has dropped shows only in a list of its kind.
fn list_unlisted_data(state: &State) -> Vec<(String, String)> {
    const DATA_KINDS: [&str; 5] = ["Cluster", "CronJob", "ObjectStore", "ScheduledBackup", "StatefulSet"];
    let mut unread = Vec::new();
    for dump in state.deployed.iter().filter_map(Deployed::dump) {
        let unlisted = dump.asked.iter().flat_map(|asked| &asked.unlisted);
        for kind in unlisted.filter(|kind| DATA_KINDS.contains(&kind.as_str())) {
            let subject = format!("the objects of the kind {kind} in {}", dump.source);
            unread.push((subject, "this login may not list them".to_owned()));
        }
    }
    unread
}

/// The regions whose Kubernetes cluster is unknown, if the blueprint has a datastore.
fn list_unreached_data(blueprint: &Blueprint, set: &ArtifactSet, wanted: &Wanted) -> Vec<(String, String)> {
    if blueprint.postgres.is_empty() && blueprint.redis.is_empty() {
        return Vec::new();
    }
    let manifests = set
        .values()
        .filter(|artifact| artifact.kind == ArtifactKind::Kubernetes && !artifact.is_stopped());
    let mut regions = BTreeSet::from_iter(manifests.filter_map(|artifact| artifact.region.as_ref()));
    regions.retain(|region| wanted.clusters.iter().all(|cluster| cluster.region != **region));

    let describe = |region| (format!("the objects of {region}"), "its cluster is unknown".to_owned());
    regions.into_iter().map(describe).collect()
}

#[cfg(feature = "live")]
#[expect(clippy::unnecessary_wraps, reason = "without the clients it fails")]
fn run_queries(
    manager: &str,
    wanted: &Wanted,
    datastores: &DatastoreQueries,
    manner: QueryOptions,
) -> Result<(State, DatastoreAnswers, Vec<SourceError>), Failure> {
    Ok(crate::state::live::query(manager, wanted, datastores, manner))
}

#[cfg(not(feature = "live"))]
fn run_queries(
    _: &str,
    _: &Wanted,
    _: &DatastoreQueries,
    _: QueryOptions,
) -> Result<(State, DatastoreAnswers, Vec<SourceError>), Failure> {
    Err(missing_feature("--live"))
}

#[cfg(not(feature = "live"))]
pub(super) fn missing_feature(option: &str) -> Failure {
    Failure::new(format!(
        "this hagen was built without the clients that `{option}` needs"
    ))
    .hint("build it with `cargo install --path . --features live`, or pass the output of other programs to `--against`")
}

/// Removes the metrics of an earlier run, for one that ends before it compares: a collector would go on serving their counts.
pub(super) fn drop_metrics(args: &Diff) {
    let is_ours =
        |file: &&PathBuf| file.is_file() && Os.read(file).is_ok_and(|text| text.starts_with(b"# HELP hagen_diff_"));
    if let Some(file) = args.metrics.as_ref().filter(is_ours) {
        // The run fails anyway, with a reason that matters more.
        let _ = Os.remove_file(file);
    }
}

/// Writes `--metrics` and sends `--push`.
pub(super) fn publish_metrics(args: &Diff, text: &str) -> Result<(), Failure> {
    send_metrics(
        args.metrics.as_ref(),
        args.push.as_deref(),
        text,
        QueryOptions { timeout: args.timeout },
    )
}

/// Writes metrics to a file and sends them to a Pushgateway, as far as those are given.
pub(super) fn send_metrics(
    file: Option<&PathBuf>,
    url: Option<&str>,
    text: &str,
    manner: QueryOptions,
) -> Result<(), Failure> {
    if let Some(file) = file {
        // Write atomically, so that a collector never reads a partial file.
        let mut temporary = file.clone().into_os_string();
        temporary.push(".tmp");
        let temporary = PathBuf::from(temporary);
        Os.write(&temporary, text.as_bytes(), false)
            .and_then(|()| Os.rename(&temporary, file))
            .map_err(|error| {
                let _ = Os.remove_file(&temporary);
                Failure::new(format!("{}: {error}", file.display())).hint("name a writable file")
            })?;
    }
    url.map_or(Ok(()), |url| push_metrics(url, text, manner))
}

#[cfg(feature = "live")]
fn push_metrics(url: &str, text: &str, manner: QueryOptions) -> Result<(), Failure> {
    crate::state::live::push(url, text, manner).map_err(|problem| super::source_error::to_failure(&problem))
}

#[cfg(not(feature = "live"))]
fn push_metrics(_: &str, _: &str, _: QueryOptions) -> Result<(), Failure> {
    Err(missing_feature("--push"))
}

/// Lists a namespace of a running cluster.
#[cfg(feature = "live")]
pub(super) fn list_namespace(
    context: Option<&str>,
    name: Option<&str>,
    kinds: &[(&str, &str)],
    options: QueryOptions,
) -> Result<ListedNamespace, Failure> {
    crate::state::live::list_namespace(context, name, kinds, options)
        .map_err(|problem| super::source_error::to_failure(&problem))
}

#[cfg(not(feature = "live"))]
pub(super) fn list_namespace(
    _: Option<&str>,
    _: Option<&str>,
    _: &[(&str, &str)],
    _: QueryOptions,
) -> Result<ListedNamespace, Failure> {
    Err(missing_feature("--live").hint(
        "build it with `--features live`, or pipe `kubectl get all,cm,netpol,pvc,pv,sc,nodes -n NAME -o json` into \
         `hagen assess --from -` or `hagen import -`",
    ))
}
