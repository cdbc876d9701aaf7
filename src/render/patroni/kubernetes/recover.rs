//! Point-in-time recovery: the script, and the job that it uses to inspect the data at a target time.

use serde::Serialize;
use serde_json::{Value, json};

use super::etcd::etcd_flags;
use super::members::member_name_region;
use super::site::{
    self, KEYS_DIR, PatroniPart, PatroniPodSite, SOCKET_DIR, read_only_mount, selector_string, volume_mount,
};
use super::{backup, page};
use crate::blueprint::{BackupType, PostgresRole, names};
use crate::plan::platform::namespaced_kubectl;
use crate::render::kubernetes::common::ObjectLabels;
use crate::render::patroni::dcs;
use crate::render::{ArtifactKind, File, Jobs};

#[derive(Serialize)]
struct RecoverScriptMember {
    pod: String,
    name: String,
}

#[derive(Serialize)]
struct Etcd {
    pods: Vec<String>,
    scheme: &'static str,
    /// The part of the address after the pod name.
    suffix: String,
    flags: Vec<String>,
    prefix: String,
}

#[derive(Serialize)]
struct PodRecoverScript {
    cluster: String,
    region: String,
    namespace: String,
    context: Option<String>,
    object: String,
    selector: String,
    members: Vec<RecoverScriptMember>,
    followers: usize,
    /// The role that `patronictl list` shows for a synchronous standby, if there are any.
    sync_word: Option<&'static str>,
    jobs: Vec<String>,
    full: String,
    look: String,
    /// Patroni's bootstrap method outside of a restore.
    method: &'static str,
    stanza: String,
    bin: String,
    data: String,
    run: &'static str,
    port: u16,
    superuser: &'static str,
    rest: String,
    pool: Option<String>,
    pool_replicas: u32,
    etcd: Option<Etcd>,
    keys: Vec<String>,
    /// Follow-up steps for downstream regions, which still hold the discarded history.
    others: Vec<String>,
    /// Warnings about other regions' pools, which would write before the data is inspected.
    writers: Vec<String>,
    database: String,
    /// The SQL that disables the subscription, in a subscribing region.
    disable: Option<String>,
}

#[derive(Serialize)]
struct InspectionJob {
    name: String,
    image: String,
    account: String,
    pod_labels: ObjectLabels,
    env: Vec<Value>,
    resources: Value,
    mounts: Vec<Value>,
    volumes: Vec<Value>,
}

/// The script and its job, where there are backups. A standby region goes back in time with the primary one, never by
/// itself.
pub(super) fn render_files(site: &PatroniPodSite<'_>, jobs: &mut Jobs<'_>) {
    if site.cluster.spec.backup.is_none() || site.role == PostgresRole::Standby {
        return;
    }
    render_inspection_job(site, jobs);
    let file = File {
        path: format!("{}/patroni/{}/recover.sh", site.region.name, site.cluster.name),
        kind: ArtifactKind::Shell,
        region: Some(site.region),
        template: "patroni/kubernetes/recover.sh.tera",
        origins: site.origins(),
    };
    jobs.push(file, &script_context(site));
}

/// The suspended CronJob from which inspection jobs are created.
fn inspection_job_name(site: &PatroniPodSite<'_>) -> String {
    names::postgres_backup(&site.cluster.name, "look")
}

fn script_context(site: &PatroniPodSite<'_>) -> PodRecoverScript {
    let cluster = site.cluster;
    let spec = &site.cluster.spec;
    let member = |(pod, _): (String, String)| RecoverScriptMember {
        name: names::patroni_member(&pod, member_name_region(site)),
        pod,
    };
    PodRecoverScript {
        cluster: cluster.name.clone(),
        region: site.region.name.clone(),
        namespace: site.blueprint.namespace.clone(),
        context: site.region.spec.kube_context.clone(),
        object: site.object.clone(),
        selector: selector_string(site, PatroniPart::Database),
        members: site.member_pods().into_iter().map(member).collect(),
        followers: site.member_pods().len().saturating_sub(1),
        sync_word: page::sync_role_name(site),
        jobs: cluster.backup_jobs(),
        full: names::postgres_backup(&cluster.name, BackupType::Full.field()),
        look: inspection_job_name(site),
        method: super::patroni::bootstrap_method(site),
        stanza: names::stanza(&cluster.name),
        bin: site.bin_dir(),
        data: site.data_dir(),
        run: SOCKET_DIR,
        port: spec.ports.postgres,
        superuser: dcs::SUPERUSER,
        rest: format!("{}://127.0.0.1:{}", site.scheme(), spec.ports.rest),
        // In a region that subscribes it leads to the publisher, whose clients have nothing to do with this.
        pool: (site.cluster.has_pool() && site.role == PostgresRole::Primary)
            .then(|| names::postgres_pool(&cluster.name)),
        pool_replicas: spec.pool.replicas,
        etcd: site.has_etcd().then(|| Etcd {
            pods: site.etcd_pods().into_iter().map(|(pod, _)| pod).collect(),
            scheme: site.scheme(),
            suffix: format!(
                "{}:{}",
                site.pod_host("", &names::postgres_etcd(&cluster.name)),
                spec.consensus.ports.client
            ),
            flags: etcd_flags(site),
            prefix: format!("{}{}/", dcs::key_namespace(&site.blueprint.name), cluster.scope()),
        }),
        keys: names::patroni_config_maps(&cluster.scope()),
        others: downstream_steps(site),
        writers: remote_pool_warnings(site),
        database: cluster.database.clone(),
        disable: (site.role == PostgresRole::Subscriber)
            .then(|| format!("ALTER SUBSCRIPTION {} DISABLE", dcs::PUBLICATION)),
    }
}

/// The other regions whose pools lead to this one's primary.
fn remote_pool_warnings(site: &PatroniPodSite<'_>) -> Vec<String> {
    if site.role != PostgresRole::Primary || !site.cluster.has_pool() {
        return Vec::new();
    }
    let pool = names::postgres_pool(&site.cluster.name);
    let others = site
        .blueprint
        .regions
        .iter()
        .filter(|r| r.name != site.region.name && site.cluster.role(r).is_some());
    let warning = |region: &crate::blueprint::Region| {
        format!(
            "{}: its pool connects here and would write before you have checked the data. Run {} scale \
             deployment/{pool} --replicas=0 now, and scale it up again after --go-on",
            region.name,
            namespaced_kubectl(site.blueprint, region)
        )
    };
    others.map(warning).collect()
}

/// The step that each downstream region needs after a point-in-time recovery.
fn downstream_steps(site: &PatroniPodSite<'_>) -> Vec<String> {
    let others = site.blueprint.regions.iter().filter(|r| r.name != site.region.name);
    let step = |region: &crate::blueprint::Region| match site.cluster.role(region)? {
        PostgresRole::Standby => Some(format!(
            "{}: it still holds the discarded data. Follow \"Start over\" on its page, then apply with \
             --force-conflicts",
            region.name
        )),
        PostgresRole::Subscriber => Some(format!(
            "{}: it still holds discarded rows and would miss new ones. Copy the data again: see \"{} subscribes\" on \
             this region's page",
            region.name, region.name
        )),
        PostgresRole::Primary => None,
    };
    if site.role == PostgresRole::Primary {
        others.filter_map(step).collect()
    } else {
        Vec::new()
    }
}

fn render_inspection_job(site: &PatroniPodSite<'_>, jobs: &mut Jobs<'_>) {
    let Some(image) = &site.cluster.spec.image else { return };
    let Some(storage) = &site.cluster.spec.storage else {
        return;
    };
    let account = names::postgres_backups(&site.cluster.name);
    let mut pod_labels = site.labels(PatroniPart::Backup);
    pod_labels.extend(backup::identity_labels(site));
    let mut mounts = vec![
        read_only_mount("config", "/etc/pgbackrest/job"),
        read_only_mount("look", "/etc/pgbackrest/look"),
        volume_mount("tmp", "/tmp"),
        volume_mount("restore", backup::RESTORE_DIR),
    ];
    let mut volumes = vec![
        json!({"name": "config", "configMap": {"name": account, "defaultMode": 0o555}}),
        json!({"name": "look", "configMap": {"name": inspection_job_name(site), "defaultMode": 0o555}}),
        json!({"name": "tmp", "emptyDir": {}}),
        // A volume of its own, as large as a member's, that goes with the pod.
        json!({"name": "restore", "ephemeral": {"volumeClaimTemplate": {"spec": site::claim_spec(storage)}}}),
    ];
    if backup::has_keys(site) {
        mounts.push(read_only_mount("keys", KEYS_DIR));
        volumes.extend(backup::keys_volume(site));
    }
    let context = InspectionJob {
        name: inspection_job_name(site),
        image: site.blueprint.image_in(site.region, image.as_str()),
        account,
        pod_labels,
        env: backup::verify_env(site),
        resources: json!({"requests": {"cpu": "1", "memory": "2Gi"}, "limits": {"memory": "4Gi"}}),
        mounts,
        volumes,
    };
    site.push_as(
        jobs,
        PatroniPart::Backup,
        "-look",
        "patroni/kubernetes/look.yaml.tera",
        context,
    );
    jobs.part("look.sh", "patroni/kubernetes/look.sh.tera", &json!({}));
}
