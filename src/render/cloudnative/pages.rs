//! The manual of a cluster, its runbooks, and the objects that people create by hand.

use serde::Serialize;
use serde_json::Value;

use super::copies::{self, RestoreTrafficRules};
use super::departures::ClusterDepartures;
use super::{CnpgSite, archive, cluster};
use crate::blueprint::Region;
use crate::blueprint::cloudnative::CLUSTER_LABEL;
use crate::blueprint::raw::Replication;
use crate::plan::address::shell_word;
use crate::plan::migration::MigrationNotice;
use crate::plan::platform;
use crate::render::kubernetes::common::ObjectLabels;
use crate::render::runbooks::RunbookStore;
use crate::render::{ArtifactKind, Jobs};

/// Template context of the manual and the runbooks.
#[derive(Serialize)]
struct CnpgPage<'a> {
    cluster: &'a str,
    object: String,
    /// The name of its manifest, of its runbooks' directory and of its NetworkPolicy.
    stem: String,
    own: ClusterDepartures<'a>,
    region: &'a str,
    primary_region: &'a str,
    standby: bool,
    /// Whether `hagen recover` can replace it.
    guided: bool,
    directory: String,
    /// The options that lead kubectl and its plugin to the namespace.
    options: String,
    no_context: bool,
    operator_namespace: &'a str,
    members: usize,
    database: &'a str,
    pool: Option<String>,
    synchronous: bool,
    strict: bool,
    quorum: bool,
    certificate: Option<String>,
    login: String,
    backup: Option<CnpgBackupSection>,
    others: Vec<CnpgPeerRegion<'a>>,
    migration: Option<MigrationNotice>,
}

#[derive(Serialize)]
struct CnpgBackupSection {
    url: String,
    server: String,
    schedule: String,
    retention: String,
    never_expires: bool,
    scheduled_backup: String,
    service_account: String,
    generation: u32,
    next_generation: u32,
    restored: String,
    identity: Option<String>,
    verify: Option<TestRestore>,
}

#[derive(Serialize)]
struct TestRestore {
    schedule: String,
    job: String,
    copy: String,
}

/// Another region that holds the cluster.
#[derive(Serialize)]
struct CnpgPeerRegion<'a> {
    name: &'a str,
    kubectl: String,
    endpoint: Option<String>,
}

#[derive(Serialize)]
struct ManualBackup {
    name: String,
    namespace: String,
    target: &'static str,
}

#[derive(Serialize)]
struct ManualRestore {
    name: String,
    namespace: String,
    member: cluster::CnpgMemberSpec,
    bootstrap: Value,
    source: Value,
    policy: RestoreNetworkPolicy,
}

#[derive(Serialize)]
struct RestoreNetworkPolicy {
    selector: ObjectLabels,
    #[serde(flatten)]
    rules: RestoreTrafficRules,
}

pub(super) fn render_files(site: &CnpgSite<'_>, jobs: &mut Jobs<'_>) {
    let cluster = site.cluster;
    let page = build_page(site);
    let file = |name: &str, kind, template| site.file(format!("{}/{name}", page.directory), kind, template);
    jobs.push(
        file("README.md", ArtifactKind::Markdown, "cloudnative-pg/README.md.tera"),
        &page,
    );
    if let Some(backup) = &cluster.spec.backup {
        let by_hand = ManualBackup {
            name: cluster.object(),
            namespace: site.blueprint.namespace.clone(),
            target: archive::backup_target(backup),
        };
        jobs.push(
            file(
                "backup.yaml",
                ArtifactKind::Text,
                "cloudnative-pg/by-hand/backup.yaml.tera",
            ),
            &by_hand,
        );
        jobs.push(
            file(
                "restore.yaml",
                ArtifactKind::Text,
                "cloudnative-pg/by-hand/restore.yaml.tera",
            ),
            &restore_context(site),
        );
        copies::patch_manual_copy(site, jobs);
    }
    RunbookStore::for_postgres(cluster, site.region).render_runbooks(&page, jobs);
}

fn build_page<'a>(site: &CnpgSite<'a>) -> CnpgPage<'a> {
    let blueprint = site.blueprint;
    let cluster = site.cluster;
    let region = site.region;
    let spec = &site.cluster.spec;
    let context = region
        .spec
        .kube_context
        .as_deref()
        .map(|name| format!("--context {} ", shell_word(name)));
    let other = |other: &'a Region| CnpgPeerRegion {
        name: &other.name,
        kubectl: platform::namespaced_kubectl(blueprint, other),
        endpoint: cluster.endpoint(&other.name),
    };
    let others = blueprint
        .regions
        .iter()
        .filter(|other| other.name != region.name && cluster.role(other).is_some());
    let written_certificate = site.merged.block.spec.at("certificates.serverTLSSecret").as_str();
    CnpgPage {
        cluster: &cluster.name,
        object: cluster.object(),
        stem: cluster.file_stem(),
        own: ClusterDepartures::new(site),
        region: &region.name,
        primary_region: &cluster.primary_region,
        standby: !region.is_primary(),
        guided: crate::assess::guided::is_replaceable(blueprint, cluster),
        directory: cluster.operator_directory(&region.name),
        no_context: context.is_none(),
        options: format!("{}--namespace {}", context.unwrap_or_default(), blueprint.namespace),
        operator_namespace: blueprint.operator_namespace(),
        members: cluster.member_count(region),
        database: &cluster.database,
        pool: cluster.has_pool().then(|| cluster.pool_object()),
        synchronous: spec.replication().is_synchronous(),
        strict: spec.replication() == Replication::SynchronousStrict,
        quorum: site.merged.has_failover_quorum(),
        certificate: site
            .cluster
            .tls_secret()
            .or_else(|| written_certificate.map(str::to_owned)),
        login: cluster.credentials.application.secret.to_string(),
        backup: spec
            .backup
            .as_ref()
            .zip(blueprint.archive_destination(cluster))
            .map(|(backup, store)| CnpgBackupSection {
                url: archive::base_url(site, store),
                server: site.merged.server_name(&region.name),
                schedule: backup.full.to_string(),
                retention: backup.retention().to_string(),
                never_expires: site.merged.keeps_backups_forever(),
                scheduled_backup: site.merged.scheduled_backup(),
                service_account: site.merged.service_account(),
                generation: backup.generation,
                next_generation: backup.generation + 1,
                restored: cluster.restored_object(),
                identity: store.workload_identity.clone(),
                verify: backup.verify.as_ref().map(|schedule| TestRestore {
                    schedule: schedule.to_string(),
                    job: blueprint.test_restore_name(&cluster.name),
                    copy: cluster.verified_object(),
                }),
            }),
        others: others.map(other).collect(),
        migration: MigrationNotice::new(blueprint, cluster),
    }
}

/// A single member that reads the archive and never writes to it.
fn restore_context(site: &CnpgSite<'_>) -> ManualRestore {
    let blueprint = site.blueprint;
    let name = site.cluster.restored_object();
    let traffic = crate::plan::cloudnative::base_traffic(blueprint, site.cluster);
    ManualRestore {
        namespace: blueprint.namespace.clone(),
        member: cluster::restored_member(site),
        bootstrap: cluster::recovery_bootstrap(site, Some("MOMENT")),
        source: cluster::restore_source(site, &site.merged.server_name(&site.region.name)),
        policy: RestoreNetworkPolicy {
            selector: ObjectLabels::from([(CLUSTER_LABEL.to_owned(), name.clone())]),
            rules: RestoreTrafficRules::for_copy(site, &traffic),
        },
        name,
    }
}
