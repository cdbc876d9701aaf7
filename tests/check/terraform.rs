//! `check --files` on the output of `terraform show -json`. `faults/terraform.txt` has the faults of each store.

use serde_json::{Value, json};

use crate::support::{RunResult, Shell};

const CHECK: &str = "check --files tf.json --format concise";

fn resource(address: &str) -> Value {
    json!({"address": address, "mode": "managed", "type": address.split('.').find(|part| part.starts_with("aws_"))})
}

fn state(address: &str, values: Value) -> Value {
    let mut own = resource(address);
    own["values"] = values;
    let root = json!({"child_modules": [{"child_modules": [{"resources": [own]}]}]});
    json!({"format_version": "1.0", "terraform_version": "1.15.5", "values": {"root_module": root}})
}

/// Each change has an address, the values after it, and the names of the unknown values.
fn plan(changes: &[(&str, Value, &str)]) -> Value {
    let changes = changes.iter().map(|(address, after, unknown)| {
        let unknown: Value = unknown.split(' ').map(|name| (name, true)).collect();
        let mut own = resource(address);
        own["change"] = json!({"after": after, "after_unknown": unknown});
        own
    });
    json!({"format_version": "1.2", "terraform_version": "1.15.5", "resource_changes": changes.collect::<Value>()})
}

fn shell_with(output: impl ToString) -> Shell {
    let shell = Shell::new();
    shell.write("tf.json", &output.to_string());
    shell
}

fn unprotected() -> Value {
    json!({"engine": "postgres", "note": "canary-é€😀", "deletion_protection": false, "tags": {"a": "canary"}})
}

#[test]
fn no_format_shows_an_attribute_that_is_not_read() {
    let output = state("module.a.module.b.aws_db_instance.main[0]", unprotected());
    for text in [output.to_string(), format!("{output:#}")] {
        let shell = shell_with(&text);
        for format in [
            "human", "concise", "json", "sarif", "junit", "github", "gitlab", "markdown",
        ] {
            shell
                .run(&format!("check --files tf.json --verbose --format {format}"))
                .prints("BK160")
                .lacks("canary");
        }
        let before = text.split("false").next().unwrap();
        let line = before.lines().count();
        let column = before.lines().last().unwrap().chars().count() + 1;
        shell
            .run(CHECK)
            .prints(&format!("tf.json:{line}:{column}:"))
            .prints("module.b.aws_db_instance.main[0]");
    }
}

#[test]
fn a_sensitive_value_is_unknown() {
    let mut output = plan(&[(
        "aws_route53_record.a",
        json!({"name": "a.io", "type": "A", "records": ["canary.io"]}),
        "",
    )]);
    shell_with(&output)
        .run(CHECK)
        .exits(1)
        .prints("is not an IPv4 address (`aws_route53_record.a`)");
    output["resource_changes"][0]["change"]["after_sensitive"] = json!({"records": [true]});
    shell_with(&output)
        .run("check --files tf.json")
        .exits(0)
        .lacks("canary")
        .prints("unknown `records`");
}

#[test]
fn real_output_is_read_from_a_file_and_from_a_pipe() {
    for text in [
        include_str!("../diff/terraform_state/state.json"),
        include_str!("../diff/terraform_state/create.json"),
    ] {
        let shell = shell_with(text);
        shell
            .run("check --files tf.json --fail-on warning")
            .exits(0)
            .lacks("canary");
        shell.edit(
            "tf.json",
            "\"skip_final_snapshot\":false",
            "\"skip_final_snapshot\":true",
        );
        let line = CHECK.replace("tf.json", "-");
        let input = std::fs::File::open(shell.path().join("tf.json")).unwrap();
        let piped = RunResult::new(&line, shell.command(&line).stdin(input).output().unwrap()).prints("BK161");
        assert_eq!(piped.out, shell.run(CHECK).out.replace("tf.json", "-"));
    }
}

#[test]
fn the_baseline_of_a_state_fits_its_plan_but_no_other_instance() {
    let eu = "aws_db_instance.main[\"eu\"]";
    let us = "aws_db_instance.main[\"us\"]";
    let line = "check --files tf.json --fail-on warning --baseline old.txt";
    let shell = shell_with(state(eu, unprotected()));
    shell
        .run("check --files tf.json --write-baseline --baseline old.txt")
        .exits(0);
    assert!(shell.read("old.txt").contains("]:deletion_protection"));
    shell.write(
        "tf.json",
        &format!("{:#}", plan(&[(us, Value::Null, ""), (eu, unprotected(), "")])),
    );
    shell.run(line).exits(0);
    shell.write("tf.json", &plan(&[(us, unprotected(), "")]).to_string());
    shell.run(line).exits(1);
}

#[test]
fn an_unknown_value_is_a_gap_unless_nobody_wrote_it() {
    let values = json!({"engine": "postgres", "backup_retention_period": 14, "deletion_protection": true});
    let mut output = plan(&[("aws_db_instance.main[0]", values, "multi_az")]);
    let configure = |written: Value| {
        let resources = json!([{"address": "aws_db_instance.main", "expressions": written}]);
        json!({"root_module": {"resources": resources}})
    };
    output["configuration"] = configure(json!({"multi_az": {"references": ["var.standby"]}}));
    shell_with(&output)
        .run("check --files tf.json")
        .lacks("PG130")
        .prints("unknown `multi_az`");
    output["configuration"] = configure(json!({}));
    shell_with(&output).run(CHECK).prints("PG130").lacks("unknown");
}

#[test]
fn a_plan_links_a_record_to_a_check_that_has_no_id_yet() {
    let record = json!({"name": "a.shop.io", "type": "A", "records": ["192.0.2.1"],
        "failover_routing_policy": [{"type": "PRIMARY"}]});
    let mut output = plan(&[
        ("module.dns[0].aws_route53_record.a[\"eu\"]", record, "health_check_id"),
        (
            "module.dns[0].aws_route53_health_check.a[\"eu\"]",
            json!({"type": "HTTPS", "fqdn": "a.shop.io"}),
            "id",
        ),
    ]);
    shell_with(&output).run(CHECK).exits(0).lacks("DN007").lacks("DN162");
    let written = json!({"health_check_id": {"references": ["aws_route53_health_check.a", "each.key"]}});
    let module = json!({"resources": [{"address": "aws_route53_record.a", "expressions": written}]});
    output["configuration"] = json!({"root_module": {"module_calls": {"dns": {"module": module}}}});
    shell_with(&output).run(CHECK).exits(1).prints("DN162");
}

#[test]
fn planned_values_are_enough_and_data_sources_are_left_out() {
    let text = state("aws_db_instance.main", unprotected())
        .to_string()
        .replacen("values", "planned_values", 1);
    shell_with(&text).run(CHECK).prints("BK160").lacks("PG130");
    shell_with(text.replace("managed", "data"))
        .run(CHECK)
        .exits(0)
        .lacks("BK160");
}

#[test]
fn other_stores_are_listed_as_not_judged() {
    let shell = shell_with(plan(&[
        ("aws_dynamodb_table.a", json!({}), ""),
        ("aws_iam_role.a", json!({}), ""),
    ]));
    shell
        .run("check --files tf.json")
        .exits(0)
        .prints("aws_dynamodb_table")
        .lacks("aws_iam_role");
    shell
        .run("check --files tf.json --require-coverage")
        .exits(1)
        .prints("`aws_dynamodb_table.a`");
}

#[test]
fn unreadable_output_is_refused_with_its_cause() {
    let whole = state("aws_db_instance.main", unprotected()).to_string();
    for (text, status, cause) in [
        (
            r#"{"version": 4, "terraform_version": "1.15.5", "lineage": "canary", "resources": []}"#,
            2,
            "a raw state",
        ),
        (
            r#"{"@level": "info", "@message": "canary", "@module": "terraform.ui"}"#,
            2,
            "it is the log",
        ),
        (r#"{"format_version": "1.2", "errored": true}"#, 1, "Terraform failed"),
        (&whole[..whole.len() - 3], 1, "cut off"),
        (&whole.replace("address", "name"), 1, "a field is missing"),
        (&whole.replace("\"1.0\"", "\"2.0\""), 1, "format_version"),
        (&whole.repeat(2), 1, "more text follows"),
    ] {
        shell_with(text)
            .run("check --files tf.json")
            .exits(status)
            .prints(cause)
            .lacks("canary");
    }
}

#[test]
fn findings_on_one_long_line_are_told_apart() {
    let output = plan(&["aws_db_instance.a", "aws_db_instance.b"].map(|address| (address, unprotected(), "")));
    let shell = shell_with(format!("{}{output}", " ".repeat(5000)));
    shell
        .run("check --files tf.json")
        .prints("tf.json:1 (aws_db_instance.b:deletion_protection)")
        .lacks("postgres");
}
