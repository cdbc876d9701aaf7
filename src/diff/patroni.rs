//! Compares the rendered dynamic configuration of Patroni with that of a running cluster, and finds pending restarts.

use serde_json::Value;

use super::content::parameters::is_read_at_start;
use super::content::patroni::{rate_dynamic_setting, without_nulls};
use super::content::settings::compare_settings;
use super::finishing::OVERWRITE_SETTINGS;
use super::{Change, ChangeKind, Comparison, RatingAdvice, Risk, RiskRating};
use crate::document::{Source, plain, yaml};
use crate::kubernetes::tree::{ObjectTree, str_or_empty};
use crate::render::patroni::settings::RECORD_KEY;
use crate::render::{Artifact, ArtifactKind, ArtifactSet};
use crate::state::datastores::DatastoreAnswers;
use crate::state::{Dynamic, Server};

/// The rendered configuration of a cluster in a region.
struct RenderedPatroniConfig {
    region: Option<String>,
    scope: String,
    artifact: String,
    /// The directory of its scripts in the rendered output, such as `home/patroni/main`.
    directory: String,
    /// The directory of its scripts on a host; `None` on Kubernetes.
    host_directory: Option<String>,
    dcs: Value,
}

impl RenderedPatroniConfig {
    fn name(&self) -> String {
        format!("{}/{}", self.region.as_deref().unwrap_or_default(), self.scope)
    }

    fn apply_advice(&self, change: &Change) -> RatingAdvice {
        let deploy = match self.host_directory {
            Some(_) => "run the playbook",
            None => "apply the rendered output",
        };
        let parameter = change.at.strip_prefix("postgresql.parameters.");
        if parameter.is_some_and(is_read_at_start) {
            self.restart_advice().after(&format!("{deploy}, then"))
        } else {
            deploy.into()
        }
    }

    fn overwrite_advice(&self) -> RatingAdvice {
        if let Some(directory) = &self.host_directory {
            return format!("run `sudo {directory}/settings.sh --overwrite` on a member").into();
        }
        let script = format!("{}/roll.sh", self.directory);
        let text = format!("run `{script} {OVERWRITE_SETTINGS}`");
        RatingAdvice::script_with(&script, format!(" {OVERWRITE_SETTINGS}"), text)
    }

    fn restart_advice(&self) -> RatingAdvice {
        match &self.host_directory {
            Some(directory) => {
                let command = format!("sudo {directory}/restart.sh");
                RatingAdvice::script(&command, format!("run `{command}` on a member"))
            }
            None => RatingAdvice::run(&format!("{}/roll.sh", self.directory)),
        }
    }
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
    let mut deployed = live.config.clone();
    let record = deployed.as_object_mut().and_then(|config| config.remove(RECORD_KEY));
    let unapplied = record
        .as_ref()
        .and_then(decode_record)
        .map(|applied| setting_changes(applied, &rendered.dcs));

    let mut changes = setting_changes(deployed, &rendered.dcs);
    for change in &mut changes {
        add_advice(change, rendered, unapplied.as_deref());
    }
    let subject = format!("Dynamic configuration of {}", rendered.scope);
    Ok(Comparison::of_server(&set[&rendered.artifact], subject, changes))
}

fn decode_record(record: &Value) -> Option<Value> {
    let json = data_encoding::BASE64.decode(record.as_str()?.as_bytes()).ok()?;
    serde_json::from_slice(&json).ok()
}

fn setting_changes(deployed: Value, rendered: &Value) -> Vec<Change> {
    let mut changes = compare_settings(
        &without_nulls(deployed),
        &without_nulls(rendered.clone()),
        &rate_dynamic_setting,
    );
    changes.retain(|change| match (&change.before, &change.after) {
        (Some(before), Some(after)) => !values_equal(before, after),
        // Patroni keeps a group, such as `slots`, after its last key is removed.
        (Some(Value::Object(group)), None) => !group.is_empty(),
        _ => true,
    });
    changes
}

/// Reads a member's `/patroni`, or its entry in `/cluster`.
pub(super) fn pending_restart(status: &Value, how: RatingAdvice) -> Option<Change> {
    if status["pending_restart"] != true {
        return None;
    }

    let names: Vec<&str> = status["pending_restart_reason"]
        .entries()
        .map(|(name, _)| name)
        .collect();
    let parameters = if names.is_empty() {
        "a parameter".to_owned()
    } else {
        names.join(", ")
    };
    let why = format!("PostgreSQL uses the old value of {parameters} until it restarts");
    let is_replica = matches!(
        str_or_empty(&status["role"]),
        "replica" | "sync_standby" | "quorum_standby"
    );
    let risk = if is_replica {
        Risk::RollingRestart
    } else {
        Risk::BriefOutage
    };
    Some(Change::between(
        "pending_restart",
        true,
        false,
        RiskRating::new(risk, why).by(how),
    ))
}

/// Reports the pending restarts of the clusters that were read through their REST API, except those in `inspected`.
pub(super) fn compare_rest_members(set: &ArtifactSet, answers: &DatastoreAnswers, inspected: &[String]) -> Comparison {
    let mut all = Comparison::default();
    for rendered in rendered_configs(set)
        .iter()
        .filter(|it| !inspected.contains(&it.artifact))
    {
        match answers.members.get(&rendered.name()) {
            Some(Ok(members)) => {
                for member in members {
                    let subject = format!("Patroni member {}", str_or_empty(&member["name"]));
                    let changes = Vec::from_iter(pending_restart(member, rendered.restart_advice()));
                    all.add(Comparison::of_server(&set[&rendered.artifact], subject, changes));
                }
            }
            Some(Err(why)) => all.add_data_gap(&format!("the pending restarts of {}", rendered.name()), why),
            None => {}
        }
    }
    all
}

/// A rendered cluster as a live source.
pub(crate) struct Rest {
    /// The cluster's name and REST addresses. No addresses are known on Kubernetes.
    pub server: Server,
    /// The file that has its configuration.
    pub artifact: String,
    /// The directory of its scripts in the rendered output.
    pub directory: String,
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
        let name = rendered.name();
        Rest {
            artifact: rendered.artifact.clone(),
            directory: rendered.directory.clone(),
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
        let origin = artifact.origins.first().map(ToString::to_string).unwrap_or_default();
        let datastore = origin.split('.').nth(1).unwrap_or(scope);
        let post_init = str_or_empty(&config["bootstrap"]["post_init"]);
        let host_directory = post_init.rsplit_once('/').map_or(".", |(directory, _)| directory);
        all.push(RenderedPatroniConfig {
            region: artifact.region.clone(),
            scope: scope.to_owned(),
            artifact: artifact.path.clone(),
            directory: format!("{}/patroni/{datastore}", artifact.region.as_deref().unwrap_or_default()),
            host_directory: (artifact.kind == ArtifactKind::Patroni).then(|| host_directory.to_owned()),
            dcs: dcs.clone(),
        });
    }
}

fn parse_documents(path: &str, text: &str) -> Vec<Value> {
    let source = Source::new(path.to_owned(), text.to_owned());
    yaml::parse_foreign(&source, 0)
        .documents
        .iter()
        .map(plain::json)
        .collect()
}

/// Whether Patroni and PostgreSQL read two values alike: `on` is true, `"10"` is 10.
pub(super) fn values_equal(a: &Value, b: &Value) -> bool {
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

/// Names the command that removes a difference. `unapplied` lists the edits of the blueprint since settings.sh last
/// merged it, and is `None` if settings.sh has never run.
fn add_advice(change: &mut Change, rendered: &RenderedPatroniConfig, unapplied: Option<&[Change]>) {
    let is_edit = unapplied.is_some_and(|edits| edits.iter().any(|edit| edit.at == change.at));
    // An apply removes only the keys that an earlier apply has set.
    if change.what == ChangeKind::Left && !is_edit {
        change.what = ChangeKind::Foreign(None);
    }
    if is_kept_by_merge(change) {
        advise_edit_config(change);
        return;
    }

    let overwrite = rendered.overwrite_advice();
    let advice = if is_edit {
        rendered.apply_advice(change)
    } else if unapplied.is_some() {
        overwrite.after("an apply keeps the running value; set it in the blueprint, or")
    } else {
        overwrite.after("deploy the rendered output; if the difference remains,")
    };
    // The instructions of an unrated change are fixed, so the command goes into its reason.
    if !change.graded.is_rated() {
        change.graded.why = format!("{}; {}", change.graded.why, advice.text).into();
        return;
    }
    change.graded.add_how(advice);
}

/// settings.sh leaves these keys to maintenance, failovers and restores, even with `--overwrite`.
fn is_kept_by_merge(change: &Change) -> bool {
    match change.at.split('.').next() {
        Some("pause" | "standby_cluster" | "ignore_slots") => true,
        Some("slots") => matches!(change.what, ChangeKind::Foreign(_)),
        _ => change.at == "postgresql.parameters.restore_command",
    }
}

/// Says how to make a change by hand, unless its rule has other advice.
fn advise_edit_config(change: &mut Change) {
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
