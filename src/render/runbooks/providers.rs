//! A page for each store at RDS, Aurora, Cloud SQL, ElastiCache or MemoryDB, and one for each broker.

use serde::Serialize;

use super::guide::Guide;
use super::scenario::{self, runbook_file};
use crate::assess::backup_replica::BackupReplica;
use crate::blueprint::raw::BrokerKind;
use crate::blueprint::vendor::{self, ManagedStore, StoreSpec};
use crate::blueprint::{Blueprint, Region};
use crate::path;
use crate::procedure::managed::commands::{self, display_command};
use crate::render::Jobs;

#[derive(Serialize)]
struct ManagedStorePage<'a> {
    item: String,
    vendor: &'static str,
    /// The page that lists its callers.
    callers: String,
    places: Vec<ManagedRegionRow<'a>>,
    copies: Vec<ReplicaPromotionView<'a>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    backup_replica: Option<BackupReplicaView>,
    /// The flag that selects the Google project, with a space in front.
    project: String,
    /// For how long its backups are kept, and the field that says so.
    retention: Option<String>,
    retention_field: String,
    has_standby: bool,
    /// Whether it has copies, or had some before their regions were lost.
    replicated: bool,
    /// The name of its Terraform resources, if Terraform creates it.
    terraform: Option<String>,
    global_id: String,
    /// The role and the database of the services.
    login: Option<(&'a str, &'a str)>,
    port: u16,
}

/// The backups that RDS replicates to another region.
#[derive(Serialize)]
struct BackupReplicaView {
    region: String,
    days: Option<u64>,
    /// Each command of the restore, after its explanation.
    commands: [(&'static str, String); 4],
}

/// The store in one region.
#[derive(Serialize)]
struct ManagedRegionRow<'a> {
    name: &'a str,
    /// The provider's name for the region.
    region: &'a str,
    id: String,
    role: &'static str,
    /// The field that holds its address.
    field: String,
}

/// The commands that promote a cross-region replica.
#[derive(Serialize)]
struct ReplicaPromotionView<'a> {
    region: &'a str,
    promote: String,
    /// The command of a planned move, if the provider has one that loses nothing.
    planned: Option<String>,
    /// Each command that shows the result, with what it must show.
    checks: Vec<(String, String)>,
    detach: Option<String>,
}

#[derive(Serialize)]
struct BrokerPage<'a> {
    name: &'a str,
    kind: BrokerKind,
    primary: &'a str,
    endpoints: Vec<(&'a String, &'a String)>,
    mirror: Option<&'a str>,
    lag: Option<String>,
}

pub(super) fn guide_links(blueprint: &Blueprint) -> Vec<Guide> {
    let mut guides = Vec::new();
    for store in vendor::managed_stores(&blueprint.spec) {
        let Some(page) = store.runbook_name() else { continue };
        let item = store.item_ref();
        let guide = |anchor: &str, title: &str, scenarios: &[scenario::RunbookScenario]| Guide {
            link: format!("{page}.md#{anchor}"),
            title: format!("{item}: {title}"),
            symptom: None,
            scenarios: scenarios.to_vec(),
        };
        guides.extend([
            guide(
                "look",
                "find its state, or fail it over",
                &[scenario::PRIMARY, scenario::ZONE],
            ),
            guide("restore", "restore its data", &[scenario::CORRUPTION]),
            guide("overload", "give it more capacity", &[scenario::OVERLOAD]),
        ]);
        if matches!(store.engine, StoreSpec::Postgres(_)) {
            guides.push(guide("full-storage", "add disk space", &[scenario::DISK]));
        }
        if !store.replica_regions().is_empty() {
            guides.push(guide(
                "a-replica-is-behind",
                "a replica is behind",
                &[scenario::REPLICA, scenario::PARTITION],
            ));
        }
    }
    guides.extend(blueprint.spec.brokers.keys().map(|name| Guide {
        link: format!("broker-{name}.md"),
        title: format!("The broker {name} is lost"),
        symptom: Some(format!(
            "Services cannot send to brokers.{name}, or get no messages from it."
        )),
        scenarios: Vec::new(),
    }));
    guides
}

fn region_row<'a>(store: &ManagedStore<'_>, region: &'a Region) -> ManagedRegionRow<'a> {
    ManagedRegionRow {
        name: &region.name,
        region: if region.has_aws_name() {
            region.aws_region()
        } else {
            "REGION"
        },
        id: store.id_in(region),
        role: if store.writes_in(region) {
            "takes writes"
        } else {
            "copy"
        },
        field: store.address_field(region).to_string(),
    }
}

fn promotion_view<'a>(
    blueprint: &Blueprint,
    store: &ManagedStore<'_>,
    region: &'a Region,
) -> Option<ReplicaPromotionView<'a>> {
    let forced = commands::plan_promotion(blueprint, store, region, false).filter(|_| !region.is_primary())?;
    let planned =
        commands::plan_promotion(blueprint, store, region, true).filter(|promotion| promotion.reverses_replication);
    Some(ReplicaPromotionView {
        region: &region.name,
        promote: display_command(&forced.call),
        planned: planned.map(|planned| display_command(&planned.call)),
        checks: forced
            .after
            .iter()
            .map(|check| (display_command(&check.ask), commands::describe_expectation(check)))
            .collect(),
        detach: forced.otherwise.map(|(_, call)| display_command(&call)),
    })
}

pub(super) fn render_pages(blueprint: &Blueprint, jobs: &mut Jobs<'_>) {
    for store in vendor::managed_stores(&blueprint.spec) {
        let Some((name, template)) = store.runbook_name().zip(store.vendor.offer().runbook) else {
            continue;
        };
        let regions = || blueprint.regions.iter().filter(|region| store.in_region(region));
        let cluster = blueprint
            .postgres(store.name)
            .filter(|_| matches!(store.engine, StoreSpec::Postgres(_)));
        let context = ManagedStorePage {
            item: store.item_ref(),
            vendor: store.vendor.offer().name,
            callers: format!("managed-{}-{}", store.section(), store.name),
            places: regions().map(|region| region_row(&store, region)).collect(),
            copies: regions()
                .filter_map(|region| promotion_view(blueprint, &store, region))
                .collect(),
            backup_replica: BackupReplica::find(blueprint, &store.item_ref()).map(|replica| BackupReplicaView {
                region: replica.region.aws_region().to_owned(),
                days: store.retention_days(),
                commands: commands::replica_restore(blueprint, &replica),
            }),
            project: commands::project_flag(blueprint)
                .map(|flag| format!(" {flag}"))
                .unwrap_or_default(),
            retention: store.retention().map(|time| time.to_string()),
            retention_field: store.retention_field().to_string(),
            has_standby: store.standby_count() > 0,
            replicated: store.is_replicated(),
            terraform: store.instance_class().map(|_| store.resource_name()),
            global_id: store.global_id(),
            login: cluster.map(|cluster| (cluster.user.as_str(), cluster.database.as_str())),
            port: store.port(),
        };
        jobs.push(runbook_file(&name, template, vec![store.blueprint_path()]), &context);
    }
    for (name, broker) in &blueprint.spec.brokers {
        let context = BrokerPage {
            name: name.as_str(),
            kind: broker.kind,
            primary: &blueprint.primary().name,
            endpoints: broker.endpoints.iter().collect(),
            mirror: broker.mirror.as_ref().map(|mirror| mirror.by.as_str()),
            lag: broker
                .mirror
                .as_ref()
                .and_then(|mirror| mirror.lag)
                .map(|lag| lag.to_string()),
        };
        let origins = vec![path!["brokers", name]];
        jobs.push(
            runbook_file(&format!("broker-{name}"), "runbooks/providers/broker.md.tera", origins),
            &context,
        );
    }
}
