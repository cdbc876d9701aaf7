//! The ACL users with their rules, and the files that hold their passwords. The passwords themselves are never known.

use serde::Serialize;

use super::logins::application_rules;
use super::sentinel::SENTINEL_SECRETS;
use super::settings::{
    APPLICATION_USER, EXPORTER_FILE, MONITOR_USER, OPERATOR_USER, REPLICATION_USER, SECRETS_FILE, SENTINEL_USER,
};
use super::site::RedisSite;
use crate::blueprint::raw::SecretRef;

/// The roles of the ACL and the files that hold their passwords.
#[derive(Debug, Serialize)]
pub(super) struct RedisAclContext {
    cluster: String,
    users: String,
    users_new: String,
    secrets: &'static str,
    secrets_new: String,
    /// `app` comes first. `default` is not listed, because the template writes its line.
    logins: Vec<AclUser>,
    app_rules: String,
    /// One server has no replica, and so no password for replication.
    standalone: bool,
    replication: &'static str,
    replication_file: String,
    /// The environment file of redis_exporter's unit, where it has one.
    exporter: Option<ExporterFile>,
    sentinel: Option<SentinelSecrets>,
}

/// The secret files of the sentinels.
#[derive(Debug, Serialize)]
struct SentinelSecrets {
    users: String,
    users_new: String,
    file: &'static str,
    new: String,
    password: String,
    user: &'static str,
    /// The sentinels' ACL users. `app` comes first.
    logins: Vec<AclUser>,
}

/// The environment file of redis_exporter: systemd reads no other form.
#[derive(Debug, Serialize)]
struct ExporterFile {
    file: &'static str,
    new: String,
    password: String,
}

/// A role of the ACL.
#[derive(Debug, Serialize)]
struct AclUser {
    user: &'static str,
    file: String,
    rules: String,
    purpose: &'static str,
}

/// The roles of a cluster.
pub(super) fn acl_context(site: &RedisSite<'_>) -> RedisAclContext {
    let redis = site.redis;
    let app_rules = application_rules(site);
    let login = |user, reference: &SecretRef, rules: &str, purpose| AclUser {
        user,
        file: reference.key.clone(),
        rules: rules.to_owned(),
        purpose,
    };
    let mut secrets = RedisAclContext {
        cluster: redis.name.clone(),
        users: redis.users.key.clone(),
        users_new: format!("{}.new", redis.users.key),
        secrets: SECRETS_FILE,
        secrets_new: format!("{SECRETS_FILE}.new"),
        logins: vec![
            login(APPLICATION_USER, &redis.password, &app_rules, "the services"),
            login(
                REPLICATION_USER,
                &redis.replication,
                "+psync +replconf +ping",
                "replicas that connect to their primary",
            ),
            login(
                OPERATOR_USER,
                &redis.operator,
                "~* &* +@all -flushall -flushdb -debug",
                "bootstrap.sh, failback.sh, backups, administrators",
            ),
            login(
                MONITOR_USER,
                &redis.monitoring,
                "+ping +info +config|get +slowlog|get +slowlog|len +latency|latest +latency|histogram +cluster|info \
                 +cluster|nodes +cluster|slots +client|setname +dbsize",
                "redis_exporter",
            ),
        ],
        app_rules,
        standalone: redis.spec.is_standalone(),
        replication: REPLICATION_USER,
        replication_file: redis.replication.key.clone(),
        exporter: (!redis.on_kubernetes()).then(|| ExporterFile {
            file: EXPORTER_FILE,
            new: format!("{EXPORTER_FILE}.new"),
            password: redis.monitoring.key.clone(),
        }),
        sentinel: None,
    };
    if secrets.standalone {
        secrets.logins.retain(|login| login.user != REPLICATION_USER);
    }
    if redis.spec.is_sentinel() {
        secrets.logins.push(login(
            SENTINEL_USER,
            &redis.sentinel,
            "&* +ping +info +role +publish +subscribe +multi +exec +slaveof +replicaof +config|rewrite \
             +client|setname +client|kill +script|kill",
            "sentinels that connect to the nodes and each other",
        ));
        secrets.sentinel = Some(SentinelSecrets {
            users: redis.sentinel_users.key.clone(),
            users_new: format!("{}.new", redis.sentinel_users.key),
            file: SENTINEL_SECRETS,
            new: format!("{SENTINEL_SECRETS}.new"),
            password: redis.sentinel.key.clone(),
            user: SENTINEL_USER,
            logins: vec![
                login(
                    APPLICATION_USER,
                    &redis.password,
                    "&* +ping +info +role +subscribe +psubscribe +client|setname +sentinel|get-master-addr-by-name \
                     +sentinel|master +sentinel|masters +sentinel|replicas +sentinel|slaves +sentinel|sentinels",
                    "the services",
                ),
                login(
                    REPLICATION_USER,
                    &redis.replication,
                    "+ping +sentinel|master",
                    "start.sh of the nodes",
                ),
                login(
                    OPERATOR_USER,
                    &redis.operator,
                    "&* +@all",
                    "bootstrap.sh, failback.sh, people",
                ),
                login(
                    MONITOR_USER,
                    &redis.monitoring,
                    "+ping +info +client|setname +sentinel|masters +sentinel|sentinels +sentinel|slaves \
                     +sentinel|replicas +sentinel|ckquorum",
                    "redis_exporter",
                ),
                login(
                    SENTINEL_USER,
                    &redis.sentinel,
                    "&* +ping +publish +client|setname +sentinel|is-master-down-by-addr +sentinel|master \
                     +sentinel|replicas",
                    "sentinels that connect to each other",
                ),
            ],
        });
    }
    secrets
}
