//! Reads the objects and the datastores of each region with one login to its Kubernetes cluster.

use std::collections::BTreeSet;

use futures_util::{StreamExt as _, stream};

use super::super::datastores::{PodQuery, PodSurvey};
use super::super::{Cluster, Dump, QueryOptions, SourceError};
use super::kubernetes::{ClusterReader, MAX_CONCURRENT_REQUESTS};
use super::pods::survey_pods;

#[derive(Default)]
pub(super) struct RegionAnswer {
    pub dump: Option<Dump>,
    /// The region's name, and its datastores.
    pub survey: Option<(String, PodSurvey)>,
    pub errors: Vec<SourceError>,
}

struct RegionQuery<'a> {
    region: &'a str,
    context: Option<&'a str>,
    objects: Option<&'a Cluster>,
    datastores: Option<&'a PodQuery>,
}

/// Queries the regions concurrently.
pub(super) async fn query_regions(
    clusters: &[Cluster],
    datastores: &[PodQuery],
    options: QueryOptions,
    manager: &str,
) -> Vec<RegionAnswer> {
    let mut queries = Vec::new();
    for cluster in clusters {
        queries.push(RegionQuery {
            region: &cluster.region,
            context: cluster.context.as_deref(),
            objects: Some(cluster),
            datastores: datastores.iter().find(|query| query.region == cluster.region),
        });
    }
    let with_objects: BTreeSet<&String> = clusters.iter().map(|cluster| &cluster.region).collect();
    for query in datastores.iter().filter(|query| !with_objects.contains(&query.region)) {
        queries.push(RegionQuery {
            region: &query.region,
            context: query.context.as_deref(),
            objects: None,
            datastores: Some(query),
        });
    }

    let answers = stream::iter(&queries)
        .map(|query| query_region(query, options, manager))
        .buffered(MAX_CONCURRENT_REQUESTS);
    answers
        .map(|answer| answer.unwrap_or_else(unreachable_region))
        .collect()
        .await
}

async fn query_region(
    query: &RegionQuery<'_>,
    options: QueryOptions,
    manager: &str,
) -> Result<RegionAnswer, SourceError> {
    let reader = ClusterReader::connect_to_region(query.region, query.context, options, manager).await?;
    let mut answer = RegionAnswer::default();
    if let Some(cluster) = query.objects {
        let (dump, errors) = reader.read_cluster(cluster).await?;
        answer.dump = Some(dump);
        answer.errors = errors;
    } else {
        // An unreachable API server is one error, and not a timeout for each pod.
        let versions = reader.request(|| reader.client.list_core_api_versions()).await;
        versions.map_err(|error| reader.connection_error(&error))?;
    }

    if let Some(datastores) = query.datastores {
        answer.survey = Some((query.region.to_owned(), survey_pods(&reader, datastores).await));
    }
    Ok(answer)
}

fn unreachable_region(error: SourceError) -> RegionAnswer {
    RegionAnswer {
        errors: vec![error],
        ..RegionAnswer::default()
    }
}
