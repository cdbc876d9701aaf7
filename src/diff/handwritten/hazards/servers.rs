//! Changes to the settings of Redis and Patroni, where a workload or an operator's object has them.

use serde_json::{Map, Value, json};

use crate::diff::content::patroni::without_nulls;
use crate::diff::handwritten::configs::{ConfigFormat, ConfigVersions, REDIS_DEFAULTS};
use crate::diff::handwritten::environment::IndexedEnvironment;
use crate::diff::handwritten::fields::ObjectHazard;
use crate::diff::handwritten::index::IndexedSide;
use crate::diff::handwritten::pods::{PersistentServer, read_lasting_pod};
use crate::knowledge::engines::EngineFamily;
use crate::kubernetes::kinds::group_and_kind;
use crate::kubernetes::tree::ObjectTree;
use crate::scan::containers::ServerSettings;
use crate::scan::stores::servers::ServerPod;

const POD_FIELDS: [&str; 6] = ["args", "command", "env", "envFrom", "volumeMounts", "volumes"];

pub(super) fn compare_servers(environment: &IndexedEnvironment<'_>, old: &Value, new: &Value) -> Option<ObjectHazard> {
    if let Some((before, after)) = read_patroni_settings(old).zip(read_patroni_settings(new)) {
        let rating = ConfigVersions::new(ConfigFormat::PatroniDynamic, before, after).find_hazard()?;
        return Some(ObjectHazard::new(&["patroni", "parameters"], rating));
    }
    let before = read_redis_settings(old, &environment.old)?;
    let after = read_redis_settings(new, &environment.new)?;
    let rating = ConfigVersions::new(ConfigFormat::Redis, before, after).find_hazard()?;
    Some(ObjectHazard::new(&POD_FIELDS, rating))
}

pub(crate) fn has_patroni_settings(object: &Value) -> bool {
    read_patroni_settings(object).is_some()
}

/// The dynamic configuration that the operators of Zalando, Crunchy and Percona pass on to Patroni.
fn read_patroni_settings(object: &Value) -> Option<Value> {
    let (patroni, parameters) = match group_and_kind(object) {
        ("acid.zalan.do", "postgresql") => ("spec.patroni", "spec.postgresql.parameters"),
        ("postgres-operator.crunchydata.com", "PostgresCluster") | ("pgv2.percona.com", "PerconaPGCluster") => {
            ("spec.patroni.dynamicConfiguration", "spec.config.parameters")
        }
        _ => return None,
    };
    let patroni = object.at(patroni);
    let mut settings = patroni.as_object().cloned().unwrap_or_default();
    let mut server = patroni["postgresql"].as_object().cloned().unwrap_or_default();
    let written = patroni.at("postgresql.parameters").entries();
    let all = written.chain(object.at(parameters).entries());
    let all = Map::from_iter(all.map(|(name, value)| (name.to_owned(), value.clone())));
    server.insert("parameters".to_owned(), Value::Object(all));
    settings.insert("postgresql".to_owned(), Value::Object(server));
    Some(without_nulls(Value::Object(settings)))
}

/// The settings of a Redis with a lasting volume, from its files, flags, scripts and variables together.
fn read_redis_settings(workload: &Value, side: &IndexedSide<'_>) -> Option<Value> {
    let pod = read_lasting_pod(workload)?;
    let mut servers = PersistentServer::find_all(&pod).into_iter();
    let container = servers.find(|it| it.engine.family == EngineFamily::Redis)?.container;
    let namespace = pod.namespace;
    let server = ServerPod::read(pod, &|kind, name| side.find_core(kind, namespace, name), container)?;

    let written = ServerSettings::new(server.views());
    let mut settings = Map::new();
    for (name, _) in REDIS_DEFAULTS {
        let found = written.find_all(&[name]);
        let mut values = found.iter().map(|setting| join_arguments(&setting.words));
        // The lines of `save` add up, in the order in which Redis reads them. Otherwise the last line decides.
        let value = match name {
            "save" if !found.is_empty() => Some(values.rev().collect()),
            _ => values.next().map(Value::from),
        };
        settings.extend(value.map(|value| (name.to_owned(), value)));
    }
    if let Some(appends) = server.appends_to_log() {
        settings.insert("appendonly".to_owned(), json!(if appends { "yes" } else { "no" }));
    }
    Some(Value::Object(settings))
}

/// On a command line, the next option follows.
fn join_arguments(words: &[String]) -> String {
    let own = words.iter().take_while(|word| !word.starts_with("--"));
    Vec::from_iter(own.map(String::as_str)).join(" ")
}
