//! What the hosts of a Redis store need besides their files, and how their units start and take changes.

use super::backup;
use super::place::Place;
use super::sentinel::SENTINEL_SECRETS;
use super::settings::{EXPORTER_FILE, SECRETS_FILE};
use crate::blueprint::placement::{Node, Sentinel};
use crate::blueprint::raw::{DestinationKind, RedisBackup};
use crate::plan::{Program, Unit};
use crate::render::Family;
use crate::render::setup::{
    Action, Certificate, Content, Directory, Form, HostSetup, Line, Package, SecretFile, Source, Stage, StoreSetup,
    certificate_files, within,
};

/// The settings of the kernel for every node.
pub(super) const SYSCTL: &str = "sysctl.conf";
const EXPORTER: &str = "prometheus-redis-exporter";

/// The setup of a store in a region. The declared primaries come first.
pub(super) fn of<'a>(place: &Place<'a>) -> StoreSetup<'a> {
    let redis = place.redis;
    let nodes = redis.nodes(place.region);
    let mut hosts: Vec<HostSetup> = nodes.iter().map(|node| of_node(place, node)).collect();
    for sentinel in redis.sentinels(place.region) {
        let at = hosts.iter().position(|host| host.name == sentinel.name && host.config == sentinel.config);
        let at = at.unwrap_or_else(|| {
            hosts.push(bare(place, &sentinel.name, sentinel.address.as_deref(), &sentinel.config, &sentinel.data));
            hosts.len() - 1
        });
        add_sentinel(place, &sentinel, &mut hosts[at]);
    }
    // One host does what concerns the whole store. The plan and the backup's unit name the first.
    if let Some(first) = hosts.first_mut() {
        let layout = Action::new(Stage::Layout, "redis_layout", &unit(place, Program::Redis));
        first.actions.push(layout.reloads(certificates(place)).with(tools(place, &first.config)));
        redis.spec.backup.iter().for_each(|spec| add_backup(place, spec, first));
    }
    let mut scripted = vec![&redis.password, &redis.replication, &redis.operator, &redis.monitoring];
    scripted.extend(redis.spec.is_sentinel().then_some(&redis.sentinel));
    StoreSetup {
        section: "redis",
        name: &redis.name,
        region: place.region,
        family: Family::Redis,
        directory: place.path("").trim_end_matches('/').to_owned(),
        account: &redis.spec.account,
        hosts,
        subscribes: false,
        shares: Vec::new(),
        scripted: scripted.into_iter().filter(|_| redis.spec.auth.enabled).cloned().collect(),
    }
}

fn unit(place: &Place<'_>, program: Program) -> Unit {
    Unit { name: program.unit(&place.redis.name), program }
}

fn certificate_directory(place: &Place<'_>) -> Option<String> {
    place.redis.spec.tls.as_ref()?.certificates.as_ref().map(ToString::to_string)
}

fn certificates(place: &Place<'_>) -> Vec<String> {
    certificate_directory(place).iter().flat_map(|directory| certificate_files(directory)).collect()
}

/// What `install.sh` needs to call the store's scripts on a host: their directory, the operator's password, the account.
fn tools(place: &Place<'_>, config: &str) -> [String; 3] {
    let redis = place.redis;
    [config.trim_end_matches('/').to_owned(), within(config, &redis.operator.key), redis.spec.account.clone()]
}

/// Adds a file of the store's `secrets.sh`, and returns where it goes.
fn add_secret(place: &Place<'_>, host: &mut HostSetup, file: &str) -> Option<String> {
    let redis = place.redis;
    let destination = redis.spec.auth.enabled.then(|| within(&host.config, file))?;
    let is_acl = file == redis.users.key || file == redis.sentinel_users.key;
    let owner = if file == EXPORTER_FILE { "root".to_owned() } else { redis.spec.account.clone() };
    let content = Content::Scripted { file: file.to_owned(), is_acl };
    host.secrets.push(SecretFile { destination: destination.clone(), owner, content });
    Some(destination)
}

/// What nodes and sentinels both need.
fn bare(place: &Place<'_>, name: &str, address: Option<&str>, config: &str, data: &str) -> HostSetup {
    let (account, address) = (&place.redis.spec.account, address.unwrap_or_default().to_owned());
    let directory = |path: &str, owner: &str, mode| Directory {
        path: path.trim_end_matches('/').to_owned(),
        owner: owner.to_owned(),
        mode,
        enforced: true,
    };
    let redis = Package::new("Redis", &["redis-server", "redis-tools"], Source::Distribution, "7.0 or newer");
    let mut host = HostSetup {
        name: name.to_owned(),
        config: config.to_owned(),
        takes_scripts: true,
        packages: vec![redis.with_unit("redis-server")],
        // The package lets Redis write to its configuration directory. Root runs scripts from there, so that must end.
        directories: vec![directory(data, account, "0750"), directory(config, "root", "0755")],
        certificate: certificate_directory(place).map(|directory| Certificate {
            directory,
            common_name: None,
            names: vec![address.clone()],
            readers: vec![account.clone()],
        }),
        address,
        ..HostSetup::default()
    };
    add_secret(place, &mut host, &place.redis.operator.key);
    host
}

fn of_node(place: &Place<'_>, node: &Node) -> HostSetup {
    let redis = place.redis;
    let mut host = bare(place, &node.name, node.address.as_deref(), &node.config, &node.data);
    host.sysctl = Some((place.path(SYSCTL), "60-hagen-redis.conf".to_owned()));
    host.packages.push(Package::new("redis_exporter", &[EXPORTER], Source::Distribution, "any").with_unit(EXPORTER));
    let mut read = vec![within(&node.config, "redis.conf")];
    read.extend([&redis.users.key, SECRETS_FILE].into_iter().filter_map(|file| add_secret(place, &mut host, file)));
    if redis.spec.is_sentinel() {
        add_secret(place, &mut host, &redis.replication.key);
    }
    let environment = add_secret(place, &mut host, EXPORTER_FILE);
    // Without a replica, a restart is an outage.
    let function = if redis.spec.replicas_per_shard == 0 { "serving" } else { "redis_member" };
    host.actions = vec![
        Action::new(Stage::Nodes, function, &unit(place, Program::Redis))
            .restarts(read)
            .with(tools(place, &node.config))
            .with([&node.name]),
        Action::new(Stage::Upkeep, "exporter", &unit(place, Program::RedisExporter))
            .restarts(environment)
            .restarts(certificates(place))
            .with([EXPORTER]),
    ];
    host
}

fn add_sentinel(place: &Place<'_>, sentinel: &Sentinel, host: &mut HostSetup) {
    let redis = place.redis;
    let mut read = vec![within(&sentinel.config, "sentinel.conf")];
    let files = [&redis.sentinel_users.key, SENTINEL_SECRETS];
    read.extend(files.into_iter().filter_map(|file| add_secret(place, host, file)));
    add_secret(place, host, &redis.sentinel.key);
    let action = Action::new(Stage::Sentinels, "redis_member", &unit(place, Program::Sentinel)).restarts(read);
    host.actions.push(action.with(tools(place, &sentinel.config)).with(["--sentinel", &sentinel.name]));
}

fn add_backup(place: &Place<'_>, spec: &RedisBackup, host: &mut HostSetup) {
    let redis = place.redis;
    host.packages.push(Package::new("curl", &["curl"], Source::Distribution, "any"));
    host.packages.push(Package::new("OpenSSL", &["openssl"], Source::Distribution, "any"));
    for (_, destination) in backup::destinations(place, spec) {
        match destination.kind {
            DestinationKind::Directory => host.directories.push(Directory {
                path: format!("/{}", redis.snapshots(&place.blueprint.name, place.region, destination)),
                owner: redis.spec.account.clone(),
                mode: "0700",
                enforced: false,
            }),
            DestinationKind::S3 => {
                host.packages.push(Package::new("AWS CLI", &["awscli"], Source::Distribution, "any"))
            }
            DestinationKind::AzureBlob => {
                host.packages.push(Package::new("Azure CLI", &["azure-cli"], Source::Distribution, "any"));
            }
            DestinationKind::Gcs => {
                host.packages.push(Package::new("gcloud", &[], Source::Vendor("cloud.google.com/sdk"), "any"));
            }
        }
    }
    let line = |secret: backup::SecretVariable| Line {
        form: Form::Variable,
        given: !secret.variable.ends_with("_PASSPHRASE"),
        name: secret.variable,
        reference: secret.reference,
    };
    let lines: Vec<Line> = backup::secrets(place, spec).into_iter().map(line).collect();
    if !lines.is_empty() {
        let destination = within(&host.config, "backup.env");
        host.secrets.push(SecretFile { destination, owner: "root".to_owned(), content: Content::Lines(lines) });
    }
    host.actions.push(Action::new(Stage::Upkeep, "backup_timer", &unit(place, Program::RedisBackup)));
}
