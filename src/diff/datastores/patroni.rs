//! Reads Patroni in its pods, and compares the answers.

use std::collections::BTreeMap;

use serde::Deserialize;
use serde_json::Value;

use super::evidence::PodEvidence;
use super::rendered::{DatastoreManifest, pod_names};
use crate::diff::content::parameters::is_read_at_start;
use crate::diff::kubernetes::parse_objects;
use crate::diff::patroni::{compare_config, pending_restart, values_equal};
use crate::diff::{Change, Comparison, RatingAdvice, Risk, RiskRating};
use crate::kubernetes::tree::{ObjectTree, str_or_empty};
use crate::render::ArtifactSet;
use crate::state::datastores::PodCommand;
use crate::state::{Deployed, Dynamic, State};

const CONTAINER: &str = "patroni";
/// hagen brings its own program, so that it can read the pods of every release.
const READER: &str = include_str!("read_patroni.py");

/// The output of [`READER`].
#[derive(Deserialize)]
struct PatroniPodState {
    /// The dynamic configuration that this member last read.
    config: Value,
    status: Value,
    /// The mounted patroni.yml.
    file: String,
    /// The values that Patroni has written to postgresql.conf for the declared parameters.
    parameters: Option<Value>,
    /// The declared parameters that someone has set with `ALTER SYSTEM`.
    overrides: BTreeMap<String, Value>,
    pg_hba: Option<Value>,
}

fn rendered_file(manifest: &DatastoreManifest<'_>, stateful_set: &Value) -> Option<Value> {
    let text = manifest.mounted_file(stateful_set, "patroni.yml")?;
    parse_objects(&manifest.artifact.path, text).ok()?.pop()
}

/// The local section comes last, because it overrides the dynamic configuration.
fn declared_parameters(file: &Value) -> BTreeMap<&str, &Value> {
    let dynamic = file["bootstrap"]["dcs"]["postgresql"]["parameters"].entries();
    dynamic.chain(file["postgresql"]["parameters"].entries()).collect()
}

pub(super) fn read_commands(manifest: &DatastoreManifest<'_>) -> Vec<PodCommand> {
    let mut commands = Vec::new();
    for stateful_set in manifest.stateful_sets() {
        let Some(file) = rendered_file(manifest, stateful_set) else {
            continue;
        };
        let port = str_or_empty(&file["restapi"]["listen"])
            .rsplit(':')
            .next()
            .unwrap_or_default();
        let data_directory = str_or_empty(&file["postgresql"]["data_dir"]);
        let mut words = vec!["python3", "-IBc", READER, port, data_directory];
        words.extend(declared_parameters(&file).into_keys());
        for pod in pod_names(stateful_set) {
            commands.push(PodCommand {
                pod,
                container: CONTAINER,
                words: words.iter().copied().map(str::to_owned).collect(),
            });
        }
    }
    commands
}

pub(super) fn compare_members(
    set: &ArtifactSet,
    state: &State,
    manifest: &DatastoreManifest<'_>,
    evidence: &mut PodEvidence<'_>,
) -> Comparison {
    let mut all = Comparison::default();
    for stateful_set in manifest.stateful_sets() {
        let mut members: Vec<(String, PatroniPodState)> = Vec::new();
        for pod in evidence.expected_pods(stateful_set) {
            if let Some(member) = evidence.read(&pod, CONTAINER, |text| serde_json::from_str(text).ok()) {
                members.push((pod, member));
            }
        }

        // A member that is cut off from the consensus store answers with what it last read.
        let newest = members
            .iter()
            .max_by_key(|(_, member)| member.status["dcs_last_seen"].as_u64());
        let Some(((_, newest), file)) = newest.zip(rendered_file(manifest, stateful_set)) else {
            continue;
        };
        let how = RatingAdvice::run(&manifest.roll_script());
        for (pod, member) in &members {
            let mut changes = Vec::from_iter(pending_restart(&member.status, how.clone()));
            if let Some(why) = reload_reason(member, &newest.config, &file) {
                let rating = RiskRating::new(Risk::Reload, why).by(how.clone().after("after the apply,"));
                changes.push(Change::between("pending_reload", true, false, rating));
            }
            changes.extend(overridden_parameters(member, &file));
            all.add(Comparison::of_server(
                manifest.artifact,
                format!("Patroni member {pod}"),
                changes,
            ));
        }

        let live = Dynamic {
            source: format!("kubernetes/{}", manifest.region),
            name: Some(format!("{}/{}", manifest.region, str_or_empty(&file["scope"]))),
            config: newest.config.clone(),
        };
        // `--endpoint` may have provided the same configuration.
        let is_same_cluster = |source: &Deployed| matches!(source, Deployed::Patroni(it) if it.name == live.name);
        if !state.deployed.iter().any(is_same_cluster) {
            all.add_result(compare_config(set, &live));
        }
    }
    all
}

/// No edit of the blueprint reaches these parameters.
fn overridden_parameters(member: &PatroniPodState, rendered: &Value) -> Vec<Change> {
    let mut changes = Vec::new();
    for (name, declared) in declared_parameters(rendered) {
        let Some(running) = member.overrides.get(name).filter(|it| !values_equal(it, declared)) else {
            continue;
        };
        let risk = if is_read_at_start(name) {
            Risk::BriefOutage
        } else {
            Risk::Reload
        };
        let rating = RiskRating::new(risk, "a value from ALTER SYSTEM overrides the blueprint").by(format!(
            "set that value in the blueprint, or run `ALTER SYSTEM RESET {name}` and then `SELECT pg_reload_conf()` \
             on this member"
        ));
        let at = format!("postgresql.parameters.{name}");
        changes.push(Change::between(at, running.clone(), declared.clone(), rating));
    }
    changes
}

/// Patroni does not report its local configuration, so the evidence is what it has written for PostgreSQL.
fn reload_reason(member: &PatroniPodState, dynamic: &Value, rendered: &Value) -> Option<String> {
    if member.config != *dynamic {
        return Some("the member has not read the current dynamic configuration".to_owned());
    }

    let mounted = parse_objects("patroni.yml", &member.file)
        .ok()
        .and_then(|mut documents| documents.pop());
    if mounted.map(without_bootstrap) != Some(without_bootstrap(rendered.clone())) {
        return Some("the pod does not have the rendered patroni.yml".to_owned());
    }

    let local = &rendered["postgresql"];
    if local["pg_hba"].is_array() && *member.pg_hba.as_ref()? != local["pg_hba"] {
        return Some("Patroni has not loaded the `pg_hba` of its patroni.yml".to_owned());
    }
    let written = member.parameters.as_ref()?;
    let (name, _) = local["parameters"]
        .entries()
        .find(|(name, value)| !values_equal(&written[*name], value))?;
    Some(format!("Patroni has not loaded the `{name}` of its patroni.yml"))
}

/// A running member does not read this section.
fn without_bootstrap(mut file: Value) -> Value {
    if let Some(sections) = file.as_object_mut() {
        sections.remove("bootstrap");
    }
    file
}
