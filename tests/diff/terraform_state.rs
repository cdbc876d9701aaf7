//! `hagen diff` against `terraform show -json`. The real Terraform and AWS provider wrote the files in
//! `terraform_state/`; `HAGEN_BLESS=1 tests/run aws:diff` records them again.

use std::collections::BTreeSet;
use std::fs::File;

use hagen::document::text::Encoding;
use serde_json::{Value, json};

use crate::support::{self, Shell, sample};

const DATABASE: &str = "aws_db_instance.postgres_main";
const GATE: &str = "diff b.yaml --against tf.json --max-risk reload";
const DRIFT: &str = "diff b.yaml --against tf.json";

fn read_data(name: &str) -> String {
    std::fs::read_to_string(format!(
        "{}/tests/diff/terraform_state/{name}",
        env!("CARGO_MANIFEST_DIR")
    ))
    .unwrap()
}

fn recorded(name: &str) -> Value {
    serde_json::from_str(&read_data(&format!("{name}.json"))).unwrap()
}

fn with_source(source: &Value) -> Shell {
    let shell = Shell::with_blueprint(&read_data("aws.yaml"));
    shell.write("tf.json", &source.to_string());
    shell
}

/// The recorded state after a change to the resources of its root module. The first one is the database.
fn state_with(change: impl FnOnce(&mut Vec<Value>)) -> Value {
    let mut state = recorded("state");
    change(state["values"]["root_module"]["resources"].as_array_mut().unwrap());
    state
}

fn plan_of(kind: &str, change: &Value) -> Value {
    let resource = json!({"address": format!("{kind}.own"), "mode": "managed", "type": kind, "change": change});
    json!({"format_version": "1.2", "resource_changes": [resource]})
}

fn update_of(kind: &str, before: &Value, after: &Value) -> Value {
    plan_of(kind, &json!({"actions": ["update"], "before": before, "after": after}))
}

/// `SUBJECT:AT RISK` for each change.
fn ratings(shell: &Shell, arguments: &str) -> BTreeSet<String> {
    let printed = shell
        .run(&format!("diff b.yaml --format json --exit-zero --against {arguments}"))
        .exits(0)
        .out;
    let report: Value = serde_json::from_str(&printed).unwrap();
    let mut all = BTreeSet::new();
    for difference in report["differences"].as_array().unwrap() {
        for change in difference["changes"].as_array().unwrap() {
            let risk = if change["rated"] == false {
                "unrated"
            } else {
                change["risk"].as_str().unwrap()
            };
            all.insert(format!(
                "{}:{} {risk}",
                difference["subject"].as_str().unwrap(),
                change["at"].as_str().unwrap()
            ));
        }
    }
    all
}

#[test]
fn a_freshly_applied_tree_shows_no_difference_and_names_its_gaps() {
    let result = with_source(&recorded("state")).run(DRIFT).exits(0);
    result
        .prints("module.team.aws_dynamodb_table.carts")
        .prints("aws_db_instance.db_subnet_group_name");
}

#[test]
fn standard_input_and_the_encodings_of_powershell_are_read() {
    let shell = with_source(&Value::Null);
    let path = shell.path().join("tf.json");
    for encoding in [Encoding::MarkedUtf8, Encoding::Utf16Le, Encoding::Utf16Be] {
        std::fs::write(&path, encoding.encode(&read_data("state.json").replace('\n', "\r\n"))).unwrap();
        let piped = shell
            .command("diff b.yaml --against -")
            .stdin(File::open(&path).unwrap())
            .output()
            .unwrap();
        assert!(piped.status.success(), "{piped:?}");
    }
}

#[test]
fn tree_state_and_plan_rate_a_shorter_retention_alike() {
    let shell = with_source(&recorded("state")).render();
    shell.write("plan.json", &read_data("edit.json"));
    shell.edit("b.yaml", "versions: 30d", "versions: 2d");
    shell.edit("b.yaml", "version: 16", "version: 16, pointInTime: 2d");
    let [tree, state, plan] = ["out --only terraform", "tf.json", "plan.json"].map(|source| ratings(&shell, source));
    assert!(
        state.contains(&format!("{DATABASE}:backup_retention_period data-loss")) && state.len() == 2,
        "{state:?}"
    );
    assert!(
        tree.is_superset(&state) && plan.is_superset(&state),
        "{tree:?} {plan:?}"
    );
    assert!(
        plan.contains("module.team.aws_dynamodb_table.carts: data-loss"),
        "{plan:?}"
    );
    assert!(!plan.iter().any(|line| line.contains("drift")), "{plan:?}");
}

#[test]
fn tree_and_state_rate_other_edits_alike() {
    for (old, new) in [
        ("versions: 30d", "versions: 60d"),
        ("version: 16", "version: 17"),
        ("100Gi", "50Gi"),
        ("m7g.large", "m7g.xlarge"),
        ("desk-files", "desk-documents"),
        ("  main:", "  other:"),
    ] {
        let shell = with_source(&recorded("state")).render();
        shell.edit("b.yaml", old, new);
        let [mut tree, mut state] = ["out --only terraform", "tf.json"].map(|source| ratings(&shell, source));
        for lines in [&mut tree, &mut state] {
            lines.retain(|line| line.starts_with("aws_") && !line.contains("allow_major"));
        }
        assert!(!state.is_empty() && tree == state, "{new}: {tree:#?} {state:#?}");
    }
}

#[test]
fn a_plan_that_only_creates_passes_and_one_without_changes_is_clean() {
    let mut plan = recorded("create");
    plan["resource_changes"]
        .as_array_mut()
        .unwrap()
        .retain(|change| change["module_address"].is_null());
    with_source(&plan)
        .run(GATE)
        .exits(0)
        .prints(DATABASE)
        .lacks("none of the rendered objects");
    let mut plan = recorded("edit");
    plan["resource_changes"]
        .as_array_mut()
        .unwrap()
        .retain(|change| change["change"]["actions"][0] == "no-op");
    with_source(&plan).run(DRIFT).exits(0);
    plan["resource_changes"] = json!([]);
    plan["complete"] = false.into();
    with_source(&plan).run(DRIFT).exits(0).prints("this plan is incomplete");
    plan["deferred_changes"] = json!([{}, {}]);
    with_source(&plan)
        .run(DRIFT)
        .exits(0)
        .prints("deferred 2 of its changes");
}

#[test]
fn every_action_is_rated_whoever_wrote_the_resource() {
    for (kind, actions, risk) in [
        ("google_sql_database_instance", json!(["delete"]), "data-loss"),
        ("supabase_project", json!(["create", "delete"]), "data-loss"),
        ("aws_db_instance", json!(["create", "forget"]), "data-loss"),
        ("aws_db_instance", json!(["forget"]), "reload"),
        ("aws_db_instance", json!(["shred"]), "unrated"),
        ("aws_eip", json!(["delete"]), "outage"),
        ("acme_thing", json!(["delete"]), "unrated"),
    ] {
        let shell = with_source(&plan_of(kind, &json!({"actions": actions, "before": {}})));
        assert_eq!(
            ratings(&shell, "tf.json --only alerts"),
            BTreeSet::from([format!("{kind}.own: {risk}")])
        );
    }
}

#[test]
fn an_update_without_visible_values_does_not_pass() {
    let action = |allow: Value, block: Value| json!({"default_action": [{"allow": allow, "block": block}]});
    let open = action(json!([{}]), json!([]));
    let closed = action(json!([]), json!([{}]));
    with_source(&update_of("aws_wafv2_web_acl", &open, &closed))
        .run(GATE)
        .exits(1)
        .prints("default_action");
    with_source(&update_of("acme_thing", &json!({"keep": null}), &json!({"keep": 0})))
        .run(GATE)
        .exits(1);
    let days = |value: Value| json!({"backup_retention_period": value});
    for marks in ["after_unknown", "after_sensitive", "before_sensitive"] {
        let mut plan = update_of("aws_db_instance", &days(7654.into()), &days(4567.into()));
        plan["resource_changes"][0]["change"][marks] = days(true.into());
        with_source(&plan)
            .run(GATE)
            .exits(1)
            .prints("backup_retention_period")
            .lacks("4567");
    }
}

#[test]
fn drift_that_lowered_protection_closes_the_gate() {
    let mut plan = recorded("edit");
    plan["resource_changes"] = json!([]);
    plan["resource_drift"][0]["change"]["after"]["deletion_protection"] = false.into();
    with_source(&plan).run(GATE).exits(1).prints("has been lowered");
    plan["resource_drift"][0]["change"]["actions"] = json!(["delete"]);
    with_source(&plan)
        .run(GATE)
        .exits(1)
        .prints("deleted outside Terraform");
    let drifted = |name: &str, value: Value| with_source(&state_with(|all| all[0]["values"][name] = value)).render();
    drifted("deletion_protection", false.into())
        .run(GATE)
        .exits(1)
        .prints("has been lowered");
    // Only the former tree tells this drift from a blueprint that now keeps backups longer.
    let shell = drifted("backup_retention_period", 1.into());
    shell.run(GATE).exits(0).prints("1 -> 7");
    shell
        .run(&format!("{GATE} --previous out"))
        .exits(1)
        .prints("has been lowered");
}

#[test]
fn no_format_shows_a_sensitive_or_unlisted_value() {
    let state = state_with(|resources| {
        resources[0]["values"]["instance_class"] = "canary".into();
        resources[0]["sensitive_values"]["instance_class"] = true.into();
    });
    for flag in ["--unified", "--format json", "--format markdown"] {
        with_source(&recorded("edit"))
            .run(&format!("{DRIFT} {flag}"))
            .exits(1)
            .prints("input")
            .lacks("canary");
        with_source(&recorded("create"))
            .run(&format!("{DRIFT} {flag}"))
            .exits(1)
            .lacks("canary");
        with_source(&state)
            .run(&format!("{DRIFT} {flag}"))
            .exits(0)
            .prints("instance_class")
            .lacks("canary");
    }
}

#[test]
fn other_files_of_terraform_are_refused_with_the_remedy() {
    let shell = with_source(&Value::Null);
    for (text, remedy) in [
        (
            r#"{"version":4,"terraform_version":"1.15.5","lineage":"a","resources":[]}"#,
            "raw state file",
        ),
        (
            "{\"@level\":\"info\",\"@message\":\"Terraform\"}\n{}",
            "terraform plan -out=FILE",
        ),
        (
            format!("PK\x03\x04{}tfplan", "\0".repeat(26)).as_str(),
            "terraform show -json FILE",
        ),
        (r#"{"format_version":"1.2","errored":true}"#, "plan again"),
        (r#"{"format_version":"2.0","values":{}}"#, "upgrade hagen"),
        (
            r#"{"format_version":"1.0"} {"format_version":"1.0"}"#,
            "a file of its own",
        ),
        (r#"{"format_version":"1.2","resource_changes":"canary"}"#, "wrong form"),
        (r#"{"format_version":"1.2","resource_changes":["canary"#, "truncated"),
    ] {
        shell.write("tf.json", text);
        shell.run(GATE).exits(2).prints(remedy).lacks("canary");
    }
    File::options()
        .write(true)
        .open(shell.path().join("tf.json"))
        .unwrap()
        .set_len((256 << 20) + 1)
        .unwrap();
    shell.run(GATE).exits(2).prints("larger than 256 MiB");
}

#[test]
fn an_empty_tainted_or_displaced_state_does_not_pass() {
    with_source(&json!({"format_version": "1.0"}))
        .run(GATE)
        .exits(1)
        .prints("none of the rendered objects is deployed");
    with_source(&state_with(|all| all[0]["tainted"] = true.into()))
        .run(GATE)
        .exits(1)
        .prints("tainted");
    let displaced = state_with(|all| all[0]["address"] = "aws_db_instance.old".into());
    with_source(&displaced).run(GATE).exits(1).prints("no `moved` block");
}

#[test]
fn hand_written_states_are_joined_and_matched_by_name() {
    let part = |prefix: &str| {
        state_with(|all| {
            all.retain(|resource| resource["type"].as_str().unwrap().starts_with(prefix));
            for resource in all {
                resource["address"] = format!("module.own.{}.this", resource["type"].as_str().unwrap()).into();
                resource["values"]["region"] = Value::Null;
            }
        })
    };
    let shell = with_source(&part("aws_db"));
    shell.write("buckets.json", &part("aws_s3").to_string());
    shell
        .run(&format!("{DRIFT} buckets.json"))
        .exits(0)
        .prints("found these resources by name");
    shell.run(DRIFT).exits(1).prints("+ aws_s3_bucket.desk-files");
}

#[test]
fn a_state_finds_its_region_and_the_others_are_named() {
    let shell = with_source(&recorded("state"));
    let second = "  eu-west-1: {role: secondary, provider: aws, zones: [eu-west-1a, eu-west-1b]}";
    shell.edit(
        "b.yaml",
        "platform:",
        &format!("{second}\nstrategy: active-passive\nplatform:"),
    );
    shell.edit("b.yaml", "version: 16", "version: 16, crossRegion: {to: [eu-west-1]}");
    shell
        .run(DRIFT)
        .exits(0)
        .prints("no state or plan shows them: eu-west-1/terraform");
    shell
        .run(&format!("{DRIFT} --region eu-west-1"))
        .exits(2)
        .prints("fits no rendered root module");
    shell
        .run("diff b.yaml --against mars=tf.json")
        .exits(2)
        .prints("mars/terraform is not rendered");
}

#[test]
fn whatever_hagen_can_render_counts_as_left_unless_the_former_tree_lacks_it() {
    let mut addresses = BTreeSet::from([("aws_eks_cluster".to_owned(), "module.cluster[0].")]);
    for (_, blueprint) in sample(support::shipped(), 4) {
        let set = support::render_blueprint(&blueprint);
        let heads = set
            .values()
            .flat_map(|file| file.text.lines())
            .filter_map(|line| line.strip_prefix("resource \""));
        addresses.extend(heads.map(|head| (head.split('"').next().unwrap().to_owned(), "")));
    }
    let left = addresses
        .iter()
        .map(|(kind, module)| json!({"address": format!("{module}{kind}.hagen_x"), "type": kind}));
    let shell = with_source(&state_with(|all| all.extend(left))).render();
    assert_eq!(
        ratings(&shell, "tf.json").len(),
        addresses.len(),
        "extend RENDERED_TYPES: {addresses:?}"
    );
    shell.run(&format!("{DRIFT} --previous out")).exits(0);
}

#[test]
fn a_new_resource_that_weakens_an_existing_one_is_not_harmless() {
    let versioning = |status| json!({"bucket": "b", "versioning_configuration": [{"status": status}]});
    let policy = |effect, principal| {
        let statement = json!({"Effect": effect, "Principal": {"AWS": principal}, "Action": "s3:*"});
        json!({"bucket": "b", "policy": json!({"Statement": [statement]}).to_string()})
    };
    for (kind, after, status) in [
        ("aws_s3_bucket_versioning", versioning("Enabled"), 0),
        ("aws_s3_bucket_versioning", versioning("Suspended"), 1),
        ("aws_s3_bucket_policy", policy("Allow", "111122223333"), 0),
        ("aws_s3_bucket_policy", policy("Allow", "*"), 1),
        ("aws_s3_bucket_policy", policy("Deny", "111122223333"), 1),
    ] {
        with_source(&plan_of(kind, &json!({"actions": ["create"], "after": after})))
            .run(GATE)
            .exits(status);
    }
}

#[test]
fn a_transition_does_not_shorten_an_expiry() {
    let before = json!({"bucket": "b", "rule": [{"id": "x", "status": "Enabled", "expiration": [{"days": 30}]}]});
    let mut after = before.clone();
    after["rule"][0]["transition"] = json!([{"days": 7, "storage_class": "GLACIER"}]);
    let plan = update_of("aws_s3_bucket_lifecycle_configuration", &before, &after);
    with_source(&plan)
        .run(GATE)
        .exits(1)
        .prints("[not rated]")
        .lacks("expiration");
}

#[test]
fn a_store_that_vanished_is_not_new() {
    let shell = with_source(&state_with(|resources| drop(resources.remove(0)))).render();
    assert!(ratings(&shell, "tf.json --previous out").contains(&format!("{DATABASE}: data-loss")));
}
