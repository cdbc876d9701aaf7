//! The read-only commands that show whether a recovery would work. They come from the plan's copy of the blueprint, so
//! plans of earlier versions have them too.

use super::Procedure;
use super::call::{CommandCall, StepCheck};
use super::database::SiteDatabase;
use super::database::archive::SiteArchives;
use super::site::SiteRole;
use crate::blueprint::offer::{Gauge, MetricSource};
use crate::blueprint::raw::Scenario;
use crate::blueprint::units::Duration;
use crate::blueprint::vendor::{self, ManagedStore};
use crate::blueprint::{Blueprint, ItemRef, PostgresRole, Region};
use crate::plan::targets::{self, Item};

/// A copy of a store in a region that survives.
pub(crate) struct CopyProbe {
    /// Such as `postgres.main in eu-west-1`.
    pub name: String,
    pub rpo: Option<Duration>,
    pub source: LagSource,
}

/// What shows how far a copy is behind.
pub(crate) enum LagSource {
    Members(Box<StandbyProbe>),
    CloudWatch(Box<LagMetric>),
    /// hagen cannot ask the store itself, so only its rendered alerts tell.
    Alerts,
}

/// A streaming standby in pods.
pub(crate) struct StandbyProbe {
    pub primary_region: String,
    /// The address from which it must stream.
    pub upstream: String,
    pub primary: CommandCall,
    pub standby: CommandCall,
    pub archives: Option<StepCheck>,
}

/// The lag that AWS publishes.
pub(crate) struct LagMetric {
    /// Prints the newest value. It lacks the start and the end of the period.
    pub query: CommandCall,
    pub units_per_second: u64,
    /// The lag that an idle primary alone may cause.
    pub idle: Option<Duration>,
}

/// Every copy outside the lost region.
pub(crate) fn copy_probes(blueprint: &Blueprint, procedure: &Procedure) -> Vec<CopyProbe> {
    let site = |name: &str| {
        procedure
            .sites
            .iter()
            .find(|site| site.region == name && site.role != SiteRole::New)
    };
    let survives = |region: &&Region| !region.is_primary() && procedure.intent.lost.as_ref() != Some(&region.name);
    let mut probes = Vec::new();
    for region in blueprint
        .regions
        .iter()
        .filter(survives)
        .filter(|_| !procedure.intent.is_guided())
    {
        let mut add = |item: String, source| {
            let target = Item::from_reference(blueprint, &item)
                .and_then(|found| targets::rpo(blueprint, &found, Some(Scenario::RegionLoss)));
            probes.push(CopyProbe {
                name: format!("{item} in {}", region.name),
                rpo: target.map(|it| it.value),
                source,
            });
        };
        let own = blueprint
            .postgres
            .iter()
            .filter(|it| ManagedStore::find_postgres(&blueprint.spec, &it.name).is_none());
        for cluster in own.filter(|cluster| cluster.role(region).is_some()) {
            let in_pods = cluster.is_self_hosted() && cluster.on_kubernetes();
            let source = match (cluster.role(region), site(&region.name), site(&cluster.primary_region)) {
                (Some(PostgresRole::Standby), Some(here), Some(there)) if in_pods => {
                    let [here, there] = [here, there].map(|site| SiteDatabase {
                        blueprint,
                        cluster,
                        site,
                    });
                    LagSource::Members(Box::new(standby_probe(here, there)))
                }
                _ => LagSource::Alerts,
            };
            add(ItemRef::Postgres(&cluster.name).to_string(), source);
        }
        for store in vendor::managed_stores(&blueprint.spec).filter(|it| it.is_replicated() && it.in_region(region)) {
            add(
                store.item_ref(),
                lag_metric(&store, region).map_or(LagSource::Alerts, LagSource::CloudWatch),
            );
        }
    }
    probes
}

fn standby_probe(here: SiteDatabase<'_>, primary: SiteDatabase<'_>) -> StandbyProbe {
    StandbyProbe {
        primary_region: primary.site.region.clone(),
        upstream: primary.endpoint(),
        primary: primary.member_status(),
        standby: here.member_status(),
        archives: SiteArchives::new(here).map(|archives| archives.check_readable()),
    }
}

/// `None` unless CloudWatch has one series for the whole copy, under an identifier that the blueprint gives.
fn lag_metric(store: &ManagedStore<'_>, region: &Region) -> Option<Box<LagMetric>> {
    let offer = store.vendor.offer();
    let MetricSource::CloudWatch {
        namespace,
        dimension,
        per_node: false,
    } = offer.metric_source?
    else {
        return None;
    };
    let is_known = store.instance().is_some() && store.has_native_replication() && region.has_aws_name();
    let metric = offer
        .metrics
        .iter()
        .find(|metric| metric.gauge == Gauge::Lag)
        .filter(|_| is_known)?;
    let query = CommandCall::new(&[
        "aws",
        "cloudwatch",
        "get-metric-statistics",
        "--region",
        region.aws_region(),
    ])
    .with_args(&[
        "--namespace",
        namespace,
        "--metric-name",
        metric.name,
        "--period=60",
        "--statistics=Maximum",
    ])
    .with_args(&[format!("--dimensions=Name={dimension},Value={}", store.id_in(region))])
    .with_args(&["--output=text", "--query=sort_by(Datapoints, &Timestamp)[-1].Maximum"]);
    let idle = offer.min_lag_threshold.map(|(lag, _)| lag);
    Some(Box::new(LagMetric {
        query,
        units_per_second: metric.unit,
        idle,
    }))
}
