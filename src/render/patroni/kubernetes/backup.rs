//! Backups: pgBackRest's configuration for members and jobs, the CronJobs, and the restore that proves them.

use std::collections::BTreeMap;

use serde::Serialize;
use serde_json::{Value, json};

use super::site::{
    self, BACKUP_TLS_DIR, KEYS_DIR, PatroniPart, PatroniPodSite, SOCKET_DIR, env_value, read_only_mount, volume_mount,
};
use crate::blueprint::cron::{self, Schedule};
use crate::blueprint::{BackupType, PostgresRole, names, raw};
use crate::plan::platform;
use crate::render::Jobs;
use crate::render::kubernetes::common::ObjectLabels;
use crate::render::kubernetes::stores;
use crate::render::patroni::drill::Drill;
use crate::render::patroni::repository::{PgbackrestOption, needed_versions};
use crate::render::patroni::{dcs, versions};

/// The mount point of a restored copy.
pub(super) const RESTORE_DIR: &str = "/restore";

#[derive(Serialize)]
struct PgbackrestObjects {
    name: String,
    certificate: Option<BackupCertificate>,
    annotations: BTreeMap<String, String>,
    job_conf: String,
    verify_conf: String,
    image: String,
    pod_labels: ObjectLabels,
    schedules: Vec<Cron>,
    verify: Option<Cron>,
    suspended: bool,
    mounts: Vec<Value>,
    verify_mounts: Vec<Value>,
    volumes: Vec<Value>,
    verify_volumes: Vec<Value>,
    policy: Value,
}

/// Template context of the verification script.
#[derive(Serialize)]
struct Verify {
    stanza: String,
    needed: Option<versions::MinVersion>,
    #[serde(flatten)]
    drill: Drill,
}

/// The certificate that members and jobs show each other, where cert-manager makes it.
#[derive(Serialize)]
struct BackupCertificate {
    secret: String,
    common_name: String,
    hosts: Vec<String>,
}

#[derive(Serialize)]
struct Cron {
    name: String,
    schedule: String,
    deadline: u64,
    env: Vec<Value>,
}

/// The file of the backups, where there are any.
pub(super) fn render_file(site: &PatroniPodSite<'_>, jobs: &mut Jobs<'_>) {
    let spec = &site.cluster.spec;
    let Some(backup) = &spec.backup else { return };
    let Some(image) = &spec.image else { return };
    let Some(storage) = &spec.storage else { return };
    let name = names::postgres_backups(&site.cluster.name);
    let mut pod_labels = site.labels(PatroniPart::Backup);
    pod_labels.extend(identity_labels(site));
    let verify = backup.verify.as_ref().map(|schedule| Cron {
        name: names::postgres_backup(&site.cluster.name, "verify"),
        schedule: cron::to_portable(schedule.as_str()),
        deadline: 24 * 3600,
        env: verify_env(site),
    });
    let common_mounts = |config: &str| {
        let mut mounts = vec![read_only_mount("config", config), volume_mount("tmp", "/tmp")];
        mounts.extend(has_keys(site).then(|| read_only_mount("keys", KEYS_DIR)));
        mounts
    };
    let mut mounts = common_mounts("/etc/pgbackrest/job");
    mounts.push(read_only_mount("tls", BACKUP_TLS_DIR));
    let mut verify_mounts = common_mounts("/etc/pgbackrest/job");
    verify_mounts.push(volume_mount("restore", RESTORE_DIR));
    let mut shared = vec![
        json!({"name": "config", "configMap": {"name": name, "defaultMode": 0o555}}),
        json!({"name": "tmp", "emptyDir": {}}),
    ];
    shared.extend(keys_volume(site));
    let mut volumes = shared.clone();
    volumes.push(site::secret_volume(
        "tls",
        &names::postgres_backup_tls(&site.cluster.name),
    ));
    // A volume of its own, as large as a member's, that goes with the pod.
    shared.push(json!({"name": "restore", "ephemeral": {"volumeClaimTemplate": {"spec": site::claim_spec(storage)}}}));
    let pgbackrest = pgbackrest_context(site);
    let context = PgbackrestObjects {
        annotations: identity_annotations(site),
        certificate: platform::has_cert_manager(site.blueprint).then(|| BackupCertificate {
            secret: names::postgres_backup_tls(&site.cluster.name),
            common_name: site.object.clone(),
            hosts: site.member_pods().into_iter().map(|(_, host)| host).collect(),
        }),
        job_conf: jobs.render_fragment("patroni/kubernetes/pgbackrest-job.conf.tera", &pgbackrest),
        verify_conf: jobs.render_fragment("patroni/kubernetes/pgbackrest-verify.conf.tera", &pgbackrest),
        image: site.blueprint.image_in(site.region, image.as_str()),
        pod_labels,
        schedules: backup_cron_jobs(site, backup),
        suspended: site.role == PostgresRole::Standby,
        verify,
        mounts,
        verify_mounts,
        volumes,
        verify_volumes: shared,
        policy: site.network_policy(&name, PatroniPart::Backup),
        name,
    };
    site.push(
        jobs,
        PatroniPart::Backup,
        "patroni/kubernetes/backup.yaml.tera",
        context,
    );
    let needed = versions::min_pgbackrest(site.cluster, true, needed_versions(site.repositories()));
    let verify = Verify {
        needed,
        stanza: names::stanza(&site.cluster.name),
        drill: Drill::new(site.cluster),
    };
    jobs.part("verify.sh", "patroni/kubernetes/verify.sh.tera", &verify);
    jobs.part("versions.sh", "patroni/kubernetes/job-versions.sh.tera", &verify);
}

/// Full, differential, incremental; the shorter ones leave out the times of the longer ones where cron can say so.
/// Where it cannot, the script lets the longer one go first.
fn backup_cron_jobs(site: &PatroniPodSite<'_>, backup: &raw::PostgresBackup) -> Vec<Cron> {
    let hours = |kind| match kind {
        BackupType::Full => 12,
        BackupType::Differential => 6,
        BackupType::Incremental => 3,
    };
    let new = |(kind, own): (BackupType, &raw::Cron)| {
        let mut env = pgbackrest_env(site, "/etc/pgbackrest/job/pgbackrest.conf");
        env.extend(job_env(site));
        env.push(env_value("TYPE", kind.word()));
        Cron {
            name: names::postgres_backup(&site.cluster.name, kind.field()),
            schedule: cron::to_portable(&subtract_schedules(own, &kind.larger(backup))),
            deadline: hours(kind) * 3600,
            env,
        }
    };
    BackupType::made(backup).map(new).collect()
}

/// A cron time without the times of others, where one cron time can say that.
fn subtract_schedules(own: &raw::Cron, others: &[&raw::Cron]) -> String {
    if others.is_empty() {
        return own.to_string();
    }
    let parse = |cron: &raw::Cron| Schedule::parse(cron.as_str()).ok();
    let shorter = || {
        let mut left = parse(own)?;
        for other in others {
            left = left.without(&parse(other)?);
        }
        match left.boxes.as_slice() {
            [only] => cron_time(only),
            _ => None,
        }
    };
    shorter().unwrap_or_else(|| own.to_string())
}

/// A set of times as one cron time; cron takes either where both kinds of day are limited, so that has none.
fn cron_time(times: &cron::TimeBox) -> Option<String> {
    let is_full = |at: usize| times[at] == cron::full(at);
    if !is_full(2) && !is_full(4) {
        return None;
    }
    let field = |at: usize| {
        if is_full(at) {
            return "*".to_owned();
        }
        let mut ranges: Vec<(u8, u8)> = Vec::new();
        for value in &times[at] {
            match ranges.last_mut() {
                Some((_, last)) if *last + 1 == *value => *last = *value,
                _ => ranges.push((*value, *value)),
            }
        }
        let text = |(first, last): &(u8, u8)| {
            if first == last {
                first.to_string()
            } else {
                format!("{first}-{last}")
            }
        };
        ranges.iter().map(text).collect::<Vec<_>>().join(",")
    };
    Some((0..times.len()).map(field).collect::<Vec<_>>().join(" "))
}

/// pgBackRest's environment: the configuration path, keys and passphrases.
pub(super) fn pgbackrest_env(site: &PatroniPodSite<'_>, config: &str) -> Vec<Value> {
    let mut env = vec![env_value("PGBACKREST_CONFIG", config)];
    let repositories = site.repositories();
    env.extend(
        repositories
            .iter()
            .flat_map(|r| &r.secrets)
            .map(|s| site::env_from_secret(&s.variable, &s.reference)),
    );
    env
}

/// The environment of the job scripts.
fn job_env(site: &PatroniPodSite<'_>) -> Vec<Value> {
    let numbers: Vec<String> = site.repositories().iter().map(|r| r.number.to_string()).collect();
    let mut env = vec![
        env_value("STANZA", names::stanza(&site.cluster.name)),
        env_value("CLUSTER", &site.cluster.name),
        env_value("REPOSITORIES", numbers.join(" ")),
        env_value(
            "SOURCES",
            if site.cluster.backs_up_from_standby(site.region) {
                "standby primary"
            } else {
                "primary"
            },
        ),
        env_value("METRIC_BACKUP", names::METRIC_BACKUP),
        env_value("METRIC_STANDBY", names::METRIC_BACKUP_STANDBY),
        env_value("METRIC_RESTORE", names::METRIC_RESTORE),
    ];
    if let Some(address) = site.exporters().and_then(|e| e.pushgateway.as_ref()) {
        env.push(env_value(
            "PUSH",
            names::push_url(
                address,
                "postgres-backup",
                &site.blueprint.namespace,
                &site.cluster.name,
            ),
        ));
    }
    env
}

/// The environment of a job that restores.
pub(super) fn verify_env(site: &PatroniPodSite<'_>) -> Vec<Value> {
    let mut env = pgbackrest_env(site, "/etc/pgbackrest/job/verify.conf");
    env.extend(job_env(site));
    env.push(env_value("BIN", site.bin_dir()));
    env.push(site::env_from_secret("PGPASSWORD", &site.cluster.credentials.superuser));
    env
}

/// ServiceAccount annotations for access to the object stores.
pub(super) fn identity_annotations(site: &PatroniPodSite<'_>) -> BTreeMap<String, String> {
    stores::identity_annotations(site.destinations())
}

/// Labels of pods that get a token for Azure.
pub(super) fn identity_labels(site: &PatroniPodSite<'_>) -> ObjectLabels {
    stores::identity_labels(site.destinations())
}

/// Whether an object store wants a service key as a file.
pub(super) fn has_keys(site: &PatroniPodSite<'_>) -> bool {
    site.repositories().iter().any(|r| r.key_file.is_some())
}

/// The volume with service keys; named here and written by nobody.
pub(super) fn keys_volume(site: &PatroniPodSite<'_>) -> Option<Value> {
    let source = |r: &crate::render::patroni::repository::PgbackrestRepository| {
        let key = r.key_file.as_ref()?;
        let item = json!([{"key": key.key, "path": format!("repo{}-gcs-key.json", r.number)}]);
        Some(json!({"secret": {"name": key.secret.as_str(), "items": item}}))
    };
    let sources: Vec<Value> = site.repositories().iter().filter_map(source).collect();
    (!sources.is_empty()).then(|| json!({"name": "keys", "projected": {"defaultMode": 0o440, "sources": sources}}))
}

/// The context of `pgbackrest.conf` for members, backup jobs and the verification.
#[derive(Serialize)]
pub(super) struct PgbackrestConf {
    stanza: String,
    repositories: Vec<RepositorySettings>,
    hosts: Vec<String>,
    tls_port: u16,
    certificates: &'static str,
    common_name: String,
    data: String,
    port: u16,
    run: &'static str,
    superuser: &'static str,
    restore_directory: &'static str,
}

#[derive(Serialize)]
struct RepositorySettings {
    name: String,
    settings: Vec<PgbackrestOption>,
}

pub(super) fn pgbackrest_context(site: &PatroniPodSite<'_>) -> PgbackrestConf {
    let repositories = site.repositories().into_iter();
    PgbackrestConf {
        stanza: names::stanza(&site.cluster.name),
        repositories: repositories
            .map(|r| RepositorySettings {
                name: r.name,
                settings: r.settings,
            })
            .collect(),
        hosts: site.member_pods().into_iter().map(|(_, host)| host).collect(),
        tls_port: site.cluster.spec.ports.backup,
        certificates: BACKUP_TLS_DIR,
        common_name: site.object.clone(),
        data: site.data_dir(),
        port: site.cluster.spec.ports.postgres,
        run: SOCKET_DIR,
        superuser: dcs::SUPERUSER,
        restore_directory: RESTORE_DIR,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn remaining_schedule(own: &str, others: &[&str]) -> String {
        let others: Vec<raw::Cron> = others.iter().map(|o| raw::Cron::new(*o)).collect();
        subtract_schedules(&raw::Cron::new(own), &others.iter().collect::<Vec<_>>())
    }

    #[test]
    fn the_full_backup_takes_the_place_of_the_incremental_one() {
        assert_eq!(remaining_schedule("0 * * * *", &["0 2 * * *"]), "0 0-1,3-23 * * *");
        assert_eq!(remaining_schedule("30 * * * *", &["0 2 * * *"]), "30 * * * *");
        // Not one cron time: the script has to see to it.
        assert_eq!(remaining_schedule("0 * * * *", &["0 2 * * 0"]), "0 * * * *");
    }
}
