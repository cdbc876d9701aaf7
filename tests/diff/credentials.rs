//! All commands agree on what a credential is. `credentials.tsv` has the class, name and value of each variable.

use hagen::diff::{Change, ChangeKind, Difference, Masks, Risk, RiskRating, SubjectKind};
use hagen::state::ObjectId;
use serde_json::{Value, json};

use crate::support::{RunResult, Shell};

const RANDOM: &str = "Mq7xK9vTz4Lw8Rb2Nc5Hd";
const HEX: &str = "9f2c41d07be85a36c1d4e07f5b2a9c83";

fn variables_of(class: &str) -> Vec<(&'static str, String)> {
    let rows = include_str!("credentials.tsv")
        .lines()
        .filter_map(|row| row.strip_prefix(class)?[1..].split_once('\t'));
    rows.map(|(name, value)| (name, value.replace("RANDOM", RANDOM).replace("HEX", HEX)))
        .collect()
}

fn build_deployment(classes: &[&str]) -> Value {
    let variables = classes
        .iter()
        .flat_map(|class| variables_of(class))
        .chain([("MODE", "fast".to_owned())]);
    let env: Vec<Value> = variables
        .map(|(name, value)| json!({"name": name, "value": value}))
        .collect();
    let pod = json!({"containers": [{"name": "web", "image": "registry.example.com/web:1.0.0", "env": env}]});
    json!({
        "apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "web", "namespace": "shop"},
        "spec": {
            "selector": {"matchLabels": {"app": "web"}},
            "template": {"metadata": {"labels": {"app": "web"}}, "spec": pod}
        }
    })
}

#[track_caller]
fn assert_shows_only(result: RunResult, classes: &[&str]) -> RunResult {
    for class in ["reference", "plain"] {
        for (name, value) in variables_of(class) {
            assert_eq!(
                result.out.contains(&value),
                classes.contains(&class),
                "{name} in {}",
                result.out
            );
        }
    }
    result.lacks(RANDOM).lacks(HEX).lacks("letmein")
}

#[test]
fn import_and_diff_print_no_credential() {
    let shell = Shell::new();
    shell.write(
        "all.json",
        &build_deployment(&["secret", "reference", "plain"]).to_string(),
    );
    let imported = assert_shows_only(shell.run("import all.json").exits(0), &["reference", "plain"]);
    shell.write("imported.yaml", &imported.out);
    shell.run("validate imported.yaml").exits(0).lacks("BP027");
    shell.write("bare.json", &build_deployment(&[]).to_string());
    shell.run("import bare.json -o b.yaml").exits(0);
    // A comment shortens a routine change. With another selector, it shows every variable.
    shell.write(
        "all.json",
        &shell.read("all.json").replace(r#""app":"web""#, r#""app":"old""#),
    );
    for flags in ["--unified", "--format json", "--format markdown"] {
        let line = format!("diff b.yaml --against all.json {flags}");
        assert_shows_only(shell.run(&line).exits(1), &["reference"]);
        assert_shows_only(
            shell.run(&format!("{line} --show-variables")).exits(1),
            &["reference", "plain"],
        );
    }
}

#[test]
fn a_probable_credential_in_a_blueprint_is_a_warning_and_stays_masked() {
    let variables = variables_of("secret");
    let env: String = variables
        .iter()
        .map(|(name, value)| format!("      {name}: {}\n", json!(value)))
        .collect();
    let image = format!("r.example.com/web:1.0@sha256:{}", "3785".repeat(16));
    let head = format!(
        "apiVersion: hagen.dev/v1\nkind: Blueprint\nmetadata: {{name: shop}}\n\
         regions: {{home: {{role: primary, zones: [za, zb, zc]}}}}\n\
         services:\n  web: {{image: '{image}', port: 8080}}\n"
    );
    let shell = Shell::with_blueprint(&head).render();
    shell.write(
        "b.yaml",
        &format!("{head}  api:\n    image: {image}\n    port: 8080\n    env:\n{env}"),
    );
    let warned = assert_shows_only(shell.run("validate b.yaml").exits(0), &[]);
    variables.iter().fold(warned, |result, (name, _)| {
        result.prints(&format!("{name}` may contain a credential"))
    });
    assert_shows_only(shell.run("diff b.yaml --against out --format json").exits(1), &[]);
}

#[test]
fn leftovers_and_settings_are_masked_wherever_a_change_repeats_them() {
    let pod = json!({"containers": [{"env": [{"name": "MODE", "value": "c4nary"}]}]});
    for (subject, at, before) in [
        (
            "Pod a/b",
            "",
            json!({"spec": pod, "metadata": {"annotations": {"last-applied": pod.to_string()}}}),
        ),
        (
            "ConfigMap a/b",
            "",
            json!({"data": {"MODE": "c4nary", "app.env": "A=1\nB=c4nary\n"}}),
        ),
        ("ConfigMap a/b", "data[\"app.mode\"]", json!("c4nary")),
        ("ConfigMap a/b", "data[\"redis.conf\"].masterauth", json!("c4nary")),
        ("redis.conf", "requirepass", json!(["c4nary"])),
        ("redis.conf", "user", json!("app on >old >c4nary ~*")),
        ("sentinel.conf", "sentinel.auth-pass", json!("main c4nary")),
        ("pgbackrest.conf", "global.repo1-s3-key", json!("c4nary")),
        ("pgbouncer.ini", "databases.app", json!("host=db password=c4nary")),
        ("patroni.service", "Service.Environment", json!("MODE=c4nary")),
    ] {
        let graded = RiskRating::new(Risk::Reload, format!("it was {}", before.as_str().unwrap_or("set")));
        let change = Change {
            at: at.into(),
            what: ChangeKind::Left,
            before: Some(before),
            after: None,
            owner: None,
            graded,
        };
        let kind = match subject.split_once(' ') {
            Some((kind, _)) => {
                SubjectKind::Object(ObjectId::of(&json!({"kind": kind, "metadata": {"name": "b"}})).unwrap())
            }
            None => SubjectKind::File(subject.to_owned()),
        };
        let mut difference = Difference::new("", subject.to_owned(), kind, ChangeKind::Left, vec![change]);
        Masks::default().hide(std::slice::from_mut(&mut difference));
        assert!(!format!("{difference:?}").contains("c4nary"), "{difference:?}");
    }
}
