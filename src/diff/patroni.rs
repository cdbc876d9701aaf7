//! The rendered dynamic configuration of Patroni against that of a living cluster.
//!
//! `bootstrap.dcs` makes a cluster and is never read again (R-PG-34): what differs is changed with `patronictl
//! edit-config`.

use serde_json::Value;

use super::content::patroni::{rate_dynamic_setting, without_nulls};
use super::content::settings::compare_settings;
use super::{Change, ChangeKind, Comparison, Difference};
use crate::document::{Path, Source, plain, yaml};
use crate::render::{Artifact, ArtifactKind, ArtifactSet};
use crate::state::{Dynamic, Server};

/// The rendered configuration of a cluster in a region.
struct RenderedPatroniConfig {
    region: Option<String>,
    scope: String,
    artifact: String,
    origin: Option<Path>,
    dcs: Value,
}

/// Compares the configuration of a living cluster with the rendered one.
pub(crate) fn compare_config(set: &ArtifactSet, live: &Dynamic) -> Result<Comparison, String> {
    let all = rendered_configs(set);
    let fits = |rendered: &&RenderedPatroniConfig| {
        live.name.as_ref().is_none_or(|name| {
            let (region, scope) = name
                .split_once('/')
                .map_or((name.as_str(), None), |(region, scope)| (region, Some(scope)));
            let by_region =
                rendered.region.as_deref() == Some(region) && scope.is_none_or(|scope| scope == rendered.scope);
            by_region || scope.is_none() && rendered.scope == *name
        })
    };
    let found: Vec<&RenderedPatroniConfig> = all.iter().filter(fits).collect();
    let [rendered] = found[..] else {
        let names: Vec<String> = all
            .iter()
            .map(|rendered| {
                format!(
                    "{}/{}={}",
                    rendered.region.as_deref().unwrap_or_default(),
                    rendered.scope,
                    live.source
                )
            })
            .collect();
        return Err(match names.len() {
            0 => format!("{}: this is a Patroni configuration, but none is rendered", live.source),
            _ => format!(
                "{}: hagen cannot tell which cluster this is; pass one of: {}",
                live.source,
                names.join(", ")
            ),
        });
    };
    let [deployed, wanted] = [&live.config, &rendered.dcs].map(|config| without_nulls(config.clone()));
    let mut changes = compare_settings(&deployed, &wanted, &rate_dynamic_setting);
    changes.retain(|change| {
        !change
            .before
            .as_ref()
            .zip(change.after.as_ref())
            .is_some_and(|(a, b)| values_equal(a, b))
    });
    changes.iter_mut().for_each(add_command);
    if changes.is_empty() {
        return Ok(Comparison {
            same: 1,
            ..Comparison::default()
        });
    }
    let difference = Difference {
        region: rendered.region.clone(),
        artifact: rendered.artifact.clone(),
        subject: format!("Dynamic configuration of {}", rendered.scope),
        what: ChangeKind::Changed,
        changes,
        origin: rendered.origin.clone(),
        moved_from: None,
        hunks: Vec::new(),
    };
    Ok(Comparison {
        differences: vec![difference],
        ..Comparison::default()
    })
}

/// A rendered cluster as a live source.
pub(crate) struct Rest {
    /// The cluster's name and REST addresses. No addresses are known on Kubernetes.
    pub server: Server,
    /// The display name.
    pub shown: String,
}

/// All rendered clusters, with the addresses of their members' REST API.
pub(crate) fn rest_endpoints(set: &ArtifactSet) -> Vec<Rest> {
    let members: Vec<(Option<&str>, Value)> = set
        .values()
        .filter(|artifact| artifact.kind == ArtifactKind::Patroni)
        .flat_map(|artifact| {
            parse_documents(&artifact.path, &artifact.text)
                .into_iter()
                .map(|config| (artifact.region.as_deref(), config))
        })
        .collect();
    let text = |config: &Value, pointer: &str| config.pointer(pointer).and_then(Value::as_str).map(str::to_owned);
    let rest = |rendered: RenderedPatroniConfig| {
        let own = members.iter().filter(|(region, config)| {
            *region == rendered.region.as_deref() && text(config, "/scope").as_ref() == Some(&rendered.scope)
        });
        let address = |config: &Value| {
            let scheme = if config.pointer("/restapi/certfile").is_some() {
                "https"
            } else {
                "http"
            };
            Some(format!("{scheme}://{}", text(config, "/restapi/connect_address")?))
        };
        let addresses = own.filter_map(|(_, config)| address(config)).collect();
        let name = format!("{}/{}", rendered.region.as_deref().unwrap_or_default(), rendered.scope);
        Rest {
            shown: format!("Patroni of {name}"),
            server: Server {
                name,
                addresses,
                tls: false,
            },
        }
    };
    rendered_configs(set).into_iter().map(rest).collect()
}

fn rendered_configs(set: &ArtifactSet) -> Vec<RenderedPatroniConfig> {
    let mut all: Vec<RenderedPatroniConfig> = Vec::new();
    for artifact in set.values().filter(|artifact| !artifact.is_stopped()) {
        match artifact.kind {
            // All members of a cluster have the same.
            ArtifactKind::Patroni => add_config(artifact, &artifact.text, &mut all),
            ArtifactKind::Kubernetes if artifact.text.contains("patroni.yml: |") => {
                for object in parse_documents(&artifact.path, &artifact.text) {
                    if let Some(text) = object.pointer("/data/patroni.yml").and_then(Value::as_str) {
                        add_config(artifact, text, &mut all);
                    }
                }
            }
            _ => {}
        }
    }
    all
}

fn add_config(artifact: &Artifact, text: &str, all: &mut Vec<RenderedPatroniConfig>) {
    for config in parse_documents(&artifact.path, text) {
        let Some(scope) = config.get("scope").and_then(Value::as_str) else {
            continue;
        };
        let Some(dcs) = config.pointer("/bootstrap/dcs") else {
            continue;
        };
        if all
            .iter()
            .any(|known| known.region == artifact.region && known.scope == scope)
        {
            continue;
        }
        all.push(RenderedPatroniConfig {
            region: artifact.region.clone(),
            scope: scope.to_owned(),
            artifact: artifact.path.clone(),
            origin: artifact.origins.first().cloned(),
            dcs: dcs.clone(),
        });
    }
}

fn parse_documents(path: &str, text: &str) -> Vec<Value> {
    let source = Source::new(path.to_owned(), text.to_owned());
    yaml::parse_foreign(&source, 0).0.iter().map(plain::json).collect()
}

/// Whether Patroni and PostgreSQL read two values alike: `on` is true, `"10"` is 10.
fn values_equal(a: &Value, b: &Value) -> bool {
    let text = |value: &Value| match value {
        Value::String(text) => text.to_ascii_lowercase(),
        other => other.to_string(),
    };
    let truth = |text: String| match text.as_str() {
        "on" | "yes" => "true".to_owned(),
        "off" | "no" => "false".to_owned(),
        _ => text,
    };
    a == b || !(a.is_object() || b.is_object()) && truth(text(a)) == truth(text(b))
}

/// Says how to make a change in the running cluster, unless its rule has other advice.
fn add_command(change: &mut Change) {
    // Nothing records who wrote a setting, and no apply removes it.
    if change.what == ChangeKind::Left {
        change.what = ChangeKind::Foreign(None);
    }
    let at = &change.at;
    // Keep shell and terminal metacharacters out of suggested commands.
    let plain = at
        .chars()
        .all(|c| c.is_ascii_alphanumeric() || matches!(c, '.' | '_' | '-'));
    let command = match &change.after {
        Some(value) if plain && !value.is_object() => {
            format!("`patronictl edit-config --set {at}={}`", command_value(value))
        }
        None if plain => format!("`patronictl edit-config --set {at}=null`, unless you need the setting"),
        _ => "`patronictl edit-config`".to_owned(),
    };
    change.graded.default_how(command);
}

fn command_value(value: &Value) -> String {
    let text = value.as_str().map_or_else(|| value.to_string(), str::to_owned);
    if text.contains(|c: char| c.is_whitespace() || matches!(c, '"' | '\'' | '%' | '$' | '`')) {
        "…".to_owned()
    } else {
        text
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn truths_and_numbers_are_compared_as_patroni_reads_them() {
        for (a, b) in [
            (json!("on"), json!(true)),
            (json!(10), json!("10")),
            (json!("off"), json!(false)),
        ] {
            assert!(values_equal(&a, &b), "{a} {b}");
        }
        for (a, b) in [
            (json!("1GB"), json!("2GB")),
            (json!({}), json!("{}")),
            (json!(1), json!(true)),
        ] {
            assert!(!values_equal(&a, &b), "{a} {b}");
        }
    }
}
