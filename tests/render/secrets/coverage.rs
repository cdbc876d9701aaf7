//! Every key that a rendered object reads is created, listed as the user's, or written by a controller.

use std::collections::BTreeSet;
use std::path::Path;

use hagen::blueprint::Blueprint;
use hagen::render::ArtifactKind;
use serde::Deserialize;
use serde_json::Value;

use super::{bash, manifest};
use crate::support::{Shell, fixture, is_full_sweep, load_blueprint, render_once, sample, shipped};

/// A Secret, and a key unless the whole Secret is read.
type SecretUse<'a> = (&'a str, Option<&'a str>);

/// Finds references by their shape, so that it shares no list of fields with the plan.
fn collect_uses<'a>(field: &str, node: &'a Value, uses: &mut BTreeSet<SecretUse<'a>>) {
    let names_secret = field.to_lowercase().contains("secret") && field != "secretStoreRef";
    match node {
        Value::Array(items) => items.iter().for_each(|item| collect_uses(field, item, uses)),
        Value::String(name) if field.ends_with("Secret") => uses.extend([(name.as_str(), None)]),
        Value::Object(fields) if !field.to_lowercase().contains("configmap") && node["optional"] != true => {
            let is_reference = names_secret || node["key"].is_string() || field == "certificateRefs";
            let name = node["name"].as_str().filter(|_| is_reference);
            if let Some(name) = node["secretName"].as_str().or(name) {
                let items = node["items"].as_array().into_iter().flatten();
                uses.extend(items.chain([node]).map(|item| (name, item["key"].as_str())));
            }
            for (field, child) in fields {
                collect_uses(field, child, uses);
            }
        }
        _ => {}
    }
}

fn writes_secret(object: &Value, secret: &str) -> bool {
    let name = object["metadata"]["name"].as_str().unwrap_or_default();
    match object["kind"].as_str() {
        Some("Secret" | "ExternalSecret") => name == secret,
        Some("Certificate") => object["spec"]["secretName"] == secret,
        Some("Cluster") => secret == format!("{name}-ca"),
        _ => false,
    }
}

/// Reads a line such as `  backups/id in east west: the access key`.
fn lists_use(line: &str, (secret, key): SecretUse<'_>, region: &str) -> bool {
    let Some((id, regions)) = line.trim_start().split_once(" in ") else {
        return false;
    };
    let mut parts = id.split('/');
    parts.next() == Some(secret)
        && (key.is_none() || parts.all(|listed| Some(listed) == key))
        && regions.contains(region)
}

/// Runs the script, and returns the number of uses and those that nothing provides for.
fn uncovered_uses(blueprint: &Blueprint) -> (usize, Vec<String>) {
    let files = render_once(blueprint);
    let shell = Shell::empty();
    for file in files.values().filter(|file| file.path.ends_with("secrets.sh")) {
        shell.write(&format!("out/{}", file.path), &file.text);
    }
    let run = bash(&shell, "[ ! -e out/secrets.sh ] || bash out/secrets.sh --offline kept");
    assert!(
        run.status == 0 || run.err.contains("provide these values"),
        "{}",
        run.err
    );

    let mut count = 0;
    let mut uncovered = Vec::new();
    for region in blueprint.regions.iter().map(|region| &region.name) {
        let objects: Vec<Value> = files
            .values()
            .filter(|file| file.kind == ArtifactKind::Kubernetes && file.region.as_ref() == Some(region))
            .flat_map(|file| serde_yaml::Deserializer::from_str(&file.text))
            .map(|document| Value::deserialize(document).unwrap())
            .collect();
        let mut uses = BTreeSet::new();
        for object in &objects {
            collect_uses("", object, &mut uses);
        }
        count += uses.len();

        for (secret, key) in uses {
            let path = format!("kept/{region}/{secret}");
            let is_created = shell.exists(&format!("{path}.yaml"))
                && key.is_none_or(|key| manifest(&shell, &path)["data"][key].is_string());
            let is_listed = run.err.lines().any(|line| lists_use(line, (secret, key), region));
            let is_owned = objects.iter().any(|object| writes_secret(object, secret));
            if is_owned == (is_created || is_listed) {
                uncovered.push(format!(
                    "{} {region}: {secret} {key:?}, owned: {is_owned}",
                    blueprint.name
                ));
            }
        }
    }
    (count, uncovered)
}

#[test]
fn every_key_that_an_object_reads_comes_either_from_the_script_or_from_a_controller() {
    let mut blueprints: Vec<Blueprint> = shipped().into_iter().map(|(_, blueprint)| blueprint).collect();
    let root = env!("CARGO_MANIFEST_DIR");
    for directory in ["examples", "tests/conformance/blueprints"] {
        for path in fixture(&Path::new(root).join(directory)) {
            let file = if path.is_dir() {
                path.join("blueprint.yaml")
            } else {
                path
            };
            if file.exists() {
                blueprints.push(load_blueprint(file.to_str().unwrap(), None));
            }
        }
    }
    blueprints.push(load_blueprint(&format!("{root}/tests/render/migration.yaml"), None));
    // After a recovery the script refuses to generate, which another test shows.
    blueprints.retain(|blueprint| blueprint.spec.lost_regions.is_empty() && blueprint.spec.metadata.epoch == 0);
    let blueprints = sample(blueprints, 6);

    let (counts, uncovered): (Vec<usize>, Vec<Vec<String>>) = blueprints.iter().map(uncovered_uses).unzip();
    assert!(uncovered.iter().all(Vec::is_empty), "{:#?}", uncovered.concat());
    let floor = if is_full_sweep() { 200 } else { 30 };
    assert!(counts.iter().sum::<usize>() > floor, "{counts:?}");
}

#[test]
fn passwords_that_exist_outside_hagen_are_not_generated() {
    for blueprint in [
        include_str!("../../conformance/blueprints/providers.yaml"),
        // The new cluster reuses the login of the source.
        &include_str!("../migration.yaml").replace("secret: old-db", "secret: postgres-main-app"),
    ] {
        let shell = Shell::with_blueprint(blueprint).render();
        bash(&shell, "out/secrets.sh --offline kept")
            .exits(1)
            .prints("provide these values");
        assert!(!shell.exists("kept"));
    }
}
