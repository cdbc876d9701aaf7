//! The members: accounts, Services, configuration, StatefulSet, budget, network, metrics.

use std::collections::BTreeMap;

use serde::Serialize;
use serde_json::{Value, json};

use super::applied::{self, RolledSet};
use super::site::{
    self, BACKUP_TLS_DIR, KEYS_DIR, NoVariables, PatroniPart, PatroniPodSite, Reload, SOCKET_DIR, TLS_DIR,
    env_from_field, env_value, read_only_mount, volume_mount,
};
use super::{backup, patroni};
use crate::blueprint::raw::CrossRegionMode;
use crate::blueprint::{PostgresRole, names, raw};
use crate::render::Jobs;
use crate::render::kubernetes::common::{self, ObjectLabels};
use crate::render::kubernetes::stores;
use crate::render::patroni::dcs;
use crate::render::patroni::fetch_wal::FetchWalScript;
use crate::render::patroni::login::LoginScript;
use crate::render::patroni::subscriber::{Subscriber, SubscriberInputs};
use crate::render::patroni::versions::{self, MinVersion};

/// The password file for the connection to the publishing region.
const PASSFILE: &str = "/run/postgresql/subscription.pgpass";

#[derive(Serialize)]
struct PatroniMemberObjects {
    name: String,
    config_map: String,
    members_service: String,
    postgres_port: u16,
    rest_port: u16,
    api_consensus: Option<ApiConsensus>,
    backup: Option<MemberBackupConfig>,
    services: Vec<PatroniClientService>,
    patroni_yml: String,
    callback: bool,
    publication: bool,
    subscription: Option<Subscription>,
    replicas: usize,
    pod_labels: ObjectLabels,
    token: bool,
    spread: Value,
    image: String,
    command: Vec<String>,
    patroni_env: Vec<Value>,
    probes: PatroniProbes,
    resources: Value,
    mounts: Mounts,
    sidecars: Vec<Sidecar>,
    volumes: Vec<Value>,
    claim: Value,
    policy: Value,
    monitor: Option<Value>,
}

impl PatroniMemberObjects {
    /// The values that go into the pod template.
    fn pod_values(&self) -> Value {
        json!([
            self.subscription,
            self.pod_labels,
            self.token,
            self.spread,
            self.image,
            self.command,
            self.patroni_env,
            self.probes,
            self.resources,
            self.mounts,
            self.sidecars,
            self.volumes,
        ])
    }
}

#[derive(Serialize)]
struct ApiConsensus {
    config_maps: Vec<String>,
    pods: Vec<String>,
}

#[derive(Serialize)]
struct MemberBackupConfig {
    annotations: BTreeMap<String, String>,
    tls_port: u16,
    member_conf: String,
}

/// Extra container settings for members in a subscribing region.
#[derive(Serialize)]
struct Subscription {
    env: Vec<Value>,
    mounts: Vec<Value>,
    resources: Value,
}

#[derive(Serialize)]
struct PatroniClientService {
    why: String,
    name: String,
    #[serde(rename = "type")]
    kind: &'static str,
    annotations: BTreeMap<String, String>,
    selector: ObjectLabels,
    target: &'static str,
    traffic_distribution: Option<&'static str>,
}

#[derive(Serialize)]
struct MemberStartScript {
    versions: Vec<MinVersion>,
    /// The program that creates an empty database, if an archive must be asked first.
    initdb: Option<String>,
    /// The major version of PostgreSQL.
    major: u32,
    bin: String,
    data: String,
}

#[derive(Serialize)]
struct PatroniProbes {
    liveness: Value,
    readiness: Value,
}

#[derive(Serialize)]
struct Mounts {
    patroni: Vec<Value>,
}

#[derive(Serialize)]
struct Sidecar {
    why: &'static str,
    name: &'static str,
    image: String,
    command: Vec<String>,
    args: Vec<String>,
    env: Vec<Value>,
    port_name: &'static str,
    port: u16,
    resources: Value,
    mounts: Vec<Value>,
}

/// The file of the members.
pub(super) fn render_file(site: &PatroniPodSite<'_>, jobs: &mut Jobs<'_>) -> Option<RolledSet> {
    let spec = &site.cluster.spec;
    let image = spec.image.as_ref()?;
    let storage = spec.storage.as_ref()?;
    let sidecars = sidecar_containers(site, jobs, image);
    let mut metrics = vec![("patroni", spec.tls().is_some())];
    metrics.extend(
        sidecars
            .iter()
            .filter(|s| s.port_name != "pgbackrest-tls")
            .map(|s| (s.port_name, false)),
    );
    let requests = spec.instance_resources();
    let scripts = subscriber_scripts(site);
    let probe = |path: &str| json!({"path": path, "port": "patroni", "scheme": site.scheme().to_uppercase()});
    let context = PatroniMemberObjects {
        name: site.object.clone(),
        config_map: names::postgres_config(&site.cluster.name),
        members_service: names::postgres_members(&site.cluster.name),
        postgres_port: spec.ports.postgres,
        rest_port: spec.ports.rest,
        api_consensus: (!site.has_etcd()).then(|| api_consensus(site)),
        backup: spec.backup.as_ref().map(|_| MemberBackupConfig {
            annotations: backup::identity_annotations(site),
            tls_port: spec.ports.backup,
            member_conf: jobs.render_fragment(
                "patroni/kubernetes/pgbackrest-member.conf.tera",
                &backup::pgbackrest_context(site),
            ),
        }),
        services: client_services(site),
        patroni_yml: patroni::patroni_yml(site),
        callback: !site.cluster.has_router(),
        publication: is_publisher(site),
        subscription: scripts.as_ref().map(|_| passfile_container(site)),
        replicas: site.cluster.member_count(site.region),
        pod_labels: pod_labels(site),
        token: !site.has_etcd(),
        spread: site.volume_bound_spread(PatroniPart::Database),
        image: site.blueprint.image_in(site.region, image.as_str()),
        command: site::with_certificate_reload(site, jobs, Reload::Hangup, &["/etc/patroni/start.sh"]),
        patroni_env: patroni_env(site),
        probes: PatroniProbes {
            liveness: probe("/liveness"),
            readiness: probe("/readiness"),
        },
        resources: stores::resource_requirements(&requests),
        mounts: Mounts {
            patroni: volume_mounts(site),
        },
        sidecars,
        volumes: pod_volumes(site, requests.memory),
        claim: site::claim_spec(storage),
        policy: site.network_policy(&site.object, PatroniPart::Database),
        monitor: site.pod_monitor(&site.object, PatroniPart::Database, &metrics),
    };
    let pod = context.pod_values();
    let set = RolledSet::new(
        site,
        PatroniPart::Database,
        &site.object,
        context.replicas,
        storage,
        &pod,
    );
    site.push(
        jobs,
        PatroniPart::Database,
        "patroni/kubernetes/members.yaml.tera",
        context,
    );
    let endpoint = names::postgres_endpoint(&site.cluster.name);
    stores::restrict_balancer(site.blueprint, site.region, &endpoint, jobs);

    let mut needed = vec![versions::min_patroni(site.cluster)];
    // Members are read through their TLS server, the primary as well.
    // The jobs check the needs of the repositories, which must not keep a database from starting.
    needed.extend(versions::min_pgbackrest(site.cluster, true, Vec::new()));
    let initdb = spec.backup.as_ref().map(|_| format!("{}/initdb", site.bin_dir()));
    jobs.part(
        "start.sh",
        "patroni/kubernetes/start.sh.tera",
        &MemberStartScript {
            versions: needed,
            initdb,
            major: spec.version(),
            bin: site.bin_dir(),
            data: site.data_dir(),
        },
    );
    let login = LoginScript::new(site.cluster, &site.bin_dir(), SOCKET_DIR, spec.ports.postgres);
    jobs.part("login.sh", LoginScript::TEMPLATE, &login);
    if spec.backup.is_some() {
        jobs.part(FetchWalScript::NAME, FetchWalScript::TEMPLATE, &FetchWalScript::new());
    }
    if let Some(scripts) = scripts {
        jobs.part("subscribe.sh", Subscriber::SUBSCRIBE, &scripts);
        jobs.part("subscriber.sh", Subscriber::STEPS, &scripts);
    }

    // An annotation renders the file, so it must follow the file's parts.
    set.annotate(jobs);
    applied::annotate_config(site, jobs);
    Some(set)
}

/// Whether other regions subscribe to this one.
fn is_publisher(site: &PatroniPodSite<'_>) -> bool {
    let cross = site.cluster.spec.cross_region.as_ref();
    site.role == PostgresRole::Primary && cross.is_some_and(|c| c.mode == CrossRegionMode::Logical)
}

/// The scripts of a region that subscribes to another one.
fn subscriber_scripts(site: &PatroniPodSite<'_>) -> Option<Subscriber> {
    let postgres = site.cluster.spec.ports.postgres;
    let place = SubscriberInputs {
        bin: site.bin_dir(),
        run: SOCKET_DIR.to_owned(),
        port: postgres,
        endpoint_port: postgres,
        passfile: PASSFILE.to_owned(),
        password: "APPLICATION_PASSWORD",
        certificates: site.tls_secret().map(|_| TLS_DIR.to_owned()),
        // As for streaming replication: the server behind the name changes.
        sslmode: "verify-ca",
    };
    Subscriber::new(site.cluster, site.region, place)
}

/// Every member needs the publisher's password, because whichever one leads subscribes.
fn passfile_container(site: &PatroniPodSite<'_>) -> Subscription {
    let host = site.cluster.endpoint(&site.cluster.primary_region).unwrap_or_default();
    Subscription {
        env: vec![
            env_value("PASSFILE", PASSFILE),
            // libpq takes every other colon for the end of a field.
            env_value(
                "PUBLISHER",
                format!("{}:{}", host.replace(':', "\\:"), site.cluster.spec.ports.postgres),
            ),
            env_value("REPLICATION_USER", dcs::REPLICATION),
            site::env_from_secret("REPLICATION_PASSWORD", &site.cluster.credentials.replication),
        ],
        mounts: vec![
            read_only_mount("config", "/etc/patroni"),
            volume_mount("run", SOCKET_DIR),
        ],
        resources: site::sidecar_resources("10m", "16Mi", "64Mi"),
    }
}

/// The objects that make up Patroni's Kubernetes DCS.
fn api_consensus(site: &PatroniPodSite<'_>) -> ApiConsensus {
    ApiConsensus {
        config_maps: names::patroni_config_maps(&site.cluster.scope()),
        pods: site.member_pods().into_iter().map(|(pod, _)| pod).collect(),
    }
}

/// The labels of the pods: Patroni finds its members by the scope.
fn pod_labels(site: &PatroniPodSite<'_>) -> ObjectLabels {
    let mut labels = site.labels(PatroniPart::Database);
    labels.insert(names::PATRONI_SCOPE.to_owned(), site.cluster.scope());
    labels.extend(backup::identity_labels(site));
    labels
}

/// The Services of clients. None has the name of the scope, and none has Endpoints that are rendered.
fn client_services(site: &PatroniPodSite<'_>) -> Vec<PatroniClientService> {
    let front = site.selector(site.client_facing_part());
    let select = |role: &str| {
        let mut selector = front.clone();
        if !site.cluster.has_router() {
            selector.insert(names::PATRONI_ROLE.to_owned(), role.to_owned());
        }
        selector
    };
    let by = if site.cluster.has_router() {
        "the router finds it"
    } else {
        "Patroni's role label selects it, with the value `primary` since Patroni 4 (R-PG-36)"
    };
    let (primary, replicas) = if site.cluster.has_router() {
        ("primary", "replicas")
    } else {
        ("postgres", "postgres")
    };
    // Unlike a pool, one router alone can carry all connections that the server accepts.
    let traffic_distribution = common::traffic_distribution(site.blueprint.spec.platform.kubernetes.minor())
        .filter(|_| site.cluster.has_router() && site.blueprint.has_zone_labels(site.region));
    let mut services = vec![
        PatroniClientService {
            why: match site.role {
                PostgresRole::Standby => {
                    format!("The leader of the standby cluster, read-only until it is promoted; {by}.")
                }
                _ => format!("The primary; {by}."),
            },
            name: site.object.clone(),
            kind: "ClusterIP",
            annotations: BTreeMap::new(),
            selector: select("primary"),
            target: primary,
            traffic_distribution,
        },
        PatroniClientService {
            why: "The replicas, for reads that may lag.".to_owned(),
            name: names::postgres_replicas(&site.cluster.name),
            kind: "ClusterIP",
            annotations: BTreeMap::new(),
            selector: select("replica"),
            target: replicas,
            traffic_distribution,
        },
    ];
    if let Some(endpoint) = site.cluster.endpoint(&site.region.name) {
        services.push(PatroniClientService {
            why: format!(
                "The target of {endpoint}: other regions stream from it and write to it. external-dns creates the DNS \
                 record; without external-dns, create it manually."
            ),
            name: names::postgres_endpoint(&site.cluster.name),
            kind: "LoadBalancer",
            annotations: stores::balancer_annotations(site.region, &endpoint),
            selector: select("primary"),
            target: primary,
            traffic_distribution: None,
        });
    }
    services
}

/// The region, if member names must include it. Synchronous standbys are identified by name, so a standby region's
/// leader could be mistaken for a local member: its acknowledgement would count, and the local member could be promoted
/// without the commit.
pub(super) fn member_name_region<'a>(site: &PatroniPodSite<'a>) -> Option<&'a str> {
    site.cluster
        .spec
        .cross_region
        .as_ref()
        .filter(|_| site.has_etcd())
        .map(|_| site.region.name.as_str())
}

/// The variables that tell the other members where this member's REST API is.
///
/// Without its consensus store, the primary keeps running only while it reaches this API of every member (F-PT-08).
/// The cluster's DNS depends on the Kubernetes API, so a name is used only where a certificate requires one.
fn rest_address_env(site: &PatroniPodSite<'_>, name: &str) -> Vec<Value> {
    let port = site.cluster.spec.ports.rest;
    let address = |host: &str| env_value("PATRONI_RESTAPI_CONNECT_ADDRESS", format!("{host}:{port}"));
    if site.cluster.spec.tls().is_some() {
        vec![address(name)]
    } else {
        vec![env_from_field("POD_IP", "status.podIP"), address("$(POD_IP)")]
    }
}

/// Patroni's environment: the member's name and address, and all passwords.
fn patroni_env(site: &PatroniPodSite<'_>) -> Vec<Value> {
    let c = &site.cluster.credentials;
    let spec = &site.cluster.spec;
    let own = site.pod_host("$(POD_NAME)", &names::postgres_members(&site.cluster.name));
    let mut env = vec![
        env_from_field("POD_NAME", "metadata.name"),
        env_value(
            "PATRONI_NAME",
            names::patroni_member("$(POD_NAME)", member_name_region(site)),
        ),
        env_from_field("POD_NAMESPACE", "metadata.namespace"),
        env_value("PATRONI_SCOPE", site.cluster.scope()),
        env_value(
            "PATRONI_POSTGRESQL_CONNECT_ADDRESS",
            format!("{own}:{}", spec.ports.postgres),
        ),
    ];
    env.extend(rest_address_env(site, &own));
    env.extend([
        env_value("PATRONI_SUPERUSER_USERNAME", dcs::SUPERUSER),
        site::env_from_secret("PATRONI_SUPERUSER_PASSWORD", &c.superuser),
        env_value("PATRONI_REPLICATION_USERNAME", dcs::REPLICATION),
        site::env_from_secret("PATRONI_REPLICATION_PASSWORD", &c.replication),
        env_value("PATRONI_REWIND_USERNAME", dcs::REWIND),
        site::env_from_secret("PATRONI_REWIND_PASSWORD", &c.rewind),
        env_value("PATRONI_RESTAPI_USERNAME", dcs::REST_USER),
        site::env_from_secret("PATRONI_RESTAPI_PASSWORD", &c.rest),
        env_value("PATRONICTL_CONFIG_FILE", "/etc/patroni/patroni.yml"),
        env_value("APPLICATION_USER", &site.cluster.user),
        env_value("APPLICATION_DATABASE", &site.cluster.database),
        site::env_from_secret("APPLICATION_PASSWORD", &c.application),
        site::env_from_secret("MONITORING_PASSWORD", &c.monitoring),
    ]);
    if spec.backup.is_some() {
        env.push(env_value("STANZA", names::stanza(&site.cluster.name)));
        env.extend(backup::pgbackrest_env(site, "/etc/patroni/pgbackrest.conf"));
    }
    env
}

fn volume_mounts(site: &PatroniPodSite<'_>) -> Vec<Value> {
    let mut mounts = vec![
        volume_mount("data", "/var/lib/postgresql"),
        read_only_mount("config", "/etc/patroni"),
        volume_mount("run", SOCKET_DIR),
        volume_mount("tmp", "/tmp"),
        volume_mount("shm", "/dev/shm"),
    ];
    if site.cluster.spec.tls().is_some() {
        mounts.push(read_only_mount("tls", TLS_DIR));
    }
    if site.cluster.spec.backup.is_some() && backup::has_keys(site) {
        mounts.push(read_only_mount("keys", KEYS_DIR));
    }
    mounts
}

fn pod_volumes(site: &PatroniPodSite<'_>, memory: crate::blueprint::units::Bytes) -> Vec<Value> {
    // The container's default of 64 MiB ends parallel queries with "could not resize shared memory segment".
    let shared = crate::blueprint::units::Bytes::new((memory.get() / 4).max(128 << 20) >> 20 << 20);
    let mut volumes = vec![
        // Readable and executable: the scripts are run from here.
        json!({
            "name": "config",
            "configMap": {"name": names::postgres_config(&site.cluster.name), "defaultMode": 0o555}
        }),
        json!({"name": "run", "emptyDir": {}}),
        json!({"name": "tmp", "emptyDir": {}}),
        json!({"name": "shm", "emptyDir": {"medium": "Memory", "sizeLimit": shared.kubernetes()}}),
    ];
    if let Some(secret) = site.tls_secret() {
        volumes.push(site::secret_volume("tls", &secret));
    }
    if site.cluster.spec.backup.is_some() {
        volumes.push(site::secret_volume(
            "backup-tls",
            &names::postgres_backup_tls(&site.cluster.name),
        ));
        volumes.extend(backup::keys_volume(site));
    }
    volumes
}

fn sidecar_containers(site: &PatroniPodSite<'_>, jobs: &mut Jobs<'_>, image: &raw::Image) -> Vec<Sidecar> {
    let spec = &site.cluster.spec;
    let exporters = site.exporters();
    let mut sidecars = Vec::new();
    let backup_env = || backup::pgbackrest_env(site, "/etc/patroni/pgbackrest.conf");
    let keys = || backup::has_keys(site).then(|| read_only_mount("keys", KEYS_DIR));
    if spec.backup.is_some() {
        let server = jobs.render_fragment("patroni/kubernetes/pgbackrest-server.sh.tera", &NoVariables {});
        let mut env = backup_env();
        env.push(site::env_from_secret("PGPASSWORD", &site.cluster.credentials.superuser));
        let mut mounts = vec![
            volume_mount("data", "/var/lib/postgresql"),
            read_only_mount("config", "/etc/patroni"),
            volume_mount("run", SOCKET_DIR),
            volume_mount("tmp", "/tmp"),
            read_only_mount("backup-tls", BACKUP_TLS_DIR),
        ];
        mounts.extend(keys());
        sidecars.push(Sidecar {
            why: "Serves the data to backup jobs over mutual TLS, because a job cannot mount another pod's volume.",
            name: "pgbackrest",
            image: site.blueprint.image_in(site.region, image.as_str()),
            command: ["/bin/sh", "-ec", &server].map(str::to_owned).to_vec(),
            args: Vec::new(),
            env,
            port_name: "pgbackrest-tls",
            port: spec.ports.backup,
            resources: site::sidecar_resources("100m", "128Mi", "512Mi"),
            mounts,
        });
    }
    if let Some(image) = exporters.and_then(|e| e.postgres.as_ref()) {
        let mode = if spec.tls().is_some() { "require" } else { "disable" };
        sidecars.push(Sidecar {
            why: "postgres_exporter, as a member of pg_monitor.",
            name: "exporter",
            image: site.blueprint.image_in(site.region, image.as_str()),
            command: Vec::new(),
            args: vec![
                format!("--web.listen-address=:{}", spec.ports.exporter),
                // For the alerts on transaction ids.
                "--collector.database_wraparound".to_owned(),
            ],
            env: vec![
                env_value(
                    "DATA_SOURCE_URI",
                    format!("127.0.0.1:{}/postgres?sslmode={mode}", spec.ports.postgres),
                ),
                env_value("DATA_SOURCE_USER", dcs::MONITORING),
                site::env_from_secret("DATA_SOURCE_PASS", &site.cluster.credentials.monitoring),
            ],
            port_name: "metrics",
            port: spec.ports.exporter,
            resources: site::sidecar_resources("20m", "64Mi", "128Mi"),
            mounts: Vec::new(),
        });
    }
    if let Some(image) = exporters
        .and_then(|e| e.pgbackrest.as_ref())
        .filter(|_| spec.backup.is_some())
    {
        let mut mounts = vec![
            read_only_mount("config", "/etc/patroni"),
            volume_mount("tmp", "/tmp"),
            read_only_mount("backup-tls", BACKUP_TLS_DIR),
        ];
        mounts.extend(keys());
        sidecars.push(Sidecar {
            why: "pgbackrest_exporter: reads the state of the repositories every ten minutes.",
            name: "pgbackrest-exporter",
            image: site.blueprint.image_in(site.region, image.as_str()),
            command: Vec::new(),
            args: vec![
                "--collect.interval=600".to_owned(),
                format!("--backrest.stanza-include={}", names::stanza(&site.cluster.name)),
            ],
            env: backup_env(),
            port_name: "pgbackrest",
            port: names::PORT_PGBACKREST_EXPORTER,
            resources: site::sidecar_resources("20m", "64Mi", "256Mi"),
            mounts,
        });
    }
    sidecars
}
