//! No report shows the value of a Secret, and ordinary settings stay readable.

use super::{committed, gate};

/// `@N` becomes a number that differs between the sides. The canaries have no telling name or form.
const OBJECTS: &str = include_str!("secrets.yaml");
const NAMESPACE: &str = "apiVersion: v1\nkind: Namespace\nmetadata: {name: shop}\n";

fn side(number: &str) -> String {
    format!("{NAMESPACE}---\n{}", OBJECTS.replace("@N", number))
}

/// Searches every format for canaries, and returns the JSON report.
#[track_caller]
fn assert_no_canary(before: &str, after: &str) -> String {
    let shell = committed(&[("k8s/all.yaml", before)]);
    shell.write("k8s/all.yaml", after);
    for format in ["", "--unified", "--format markdown", "--format json"] {
        for variables in ["", "--show-variables"] {
            gate(&shell, &format!("{format} {variables}"))
                .prints(" shop/")
                .lacks("canary")
                .lacks("Y2FuYXJ5")
                .lacks("73517351");
        }
    }
    gate(&shell, "--format json").out
}

#[test]
fn added_and_removed_objects_show_no_secret() {
    assert_no_canary(NAMESPACE, &side("1"));
    assert_no_canary(&side("1"), NAMESPACE);
}

#[test]
fn renamed_objects_show_no_secret() {
    assert_no_canary(&side("1"), &side("1").replace("name: first", "name: second"));
}

#[test]
fn changed_objects_show_their_settings_but_no_secret() {
    let report = assert_no_canary(&side("1"), &side("2"));
    for setting in [
        "valkey:8.1.2@sha256",
        "chart-tag-2",
        "chart-claim-2",
        "pod-claim-2",
        "patched-image:2",
        "level-2",
        "remote-entry-2",
        "12Gi",
    ] {
        assert!(report.contains(setting), "{setting} is not in {report}");
    }
}

#[test]
fn the_schema_of_a_new_crd_is_left_out() {
    const CRD: &str = "\
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: wikis.example.com}
spec: {versions: [{name: v1, schema: {openAPIV3Schema: {description: much prose}}}]}
";
    let shell = committed(&[("k8s/all.yaml", NAMESPACE)]);
    shell.write("k8s/all.yaml", &format!("{NAMESPACE}---\n{CRD}"));
    gate(&shell, "--format json").prints("(not shown)").lacks("much prose");
}

#[test]
fn a_new_variable_shows_only_on_request() {
    let shell = committed(&[("k8s/all.yaml", &side("1"))]);
    shell.edit("k8s/all.yaml", "LOG_LEVEL, value: level-1", "COLOUR, value: turquoise");
    gate(&shell, "").prints("COLOUR").lacks("turquoise");
    gate(&shell, "--show-variables").prints("turquoise");
}

#[test]
fn a_long_secret_that_repeats_itself_is_masked() {
    let shell = committed(&[("k8s/README.md", "Settings\n")]);
    let value = "${x:=".repeat(20_000);
    let secret = format!("apiVersion: v1\nkind: Secret\nmetadata: {{name: a}}\nstringData: {{a: '{value}'}}\n");
    shell.write("k8s/secret.yaml", &secret);
    gate(&shell, "--format json").exits(0).prints("Secret a").lacks("${x:=");
}

#[test]
fn a_generator_cannot_quote_a_file_that_git_ignores() {
    let shell = committed(&[
        (".gitignore", "local.txt\n"),
        ("k8s/kustomization.yaml", "resources: []\n"),
    ]);
    shell.write("local.txt", "carpe noctem\n");
    let generator = "configMapGenerator: [{name: notes, files: [../local.txt]}]\n";
    shell.write("k8s/kustomization.yaml", generator);
    gate(&shell, "--format json")
        .prints("ConfigMap notes")
        .prints("not in this repository")
        .lacks("noctem");
}

#[test]
fn a_value_that_one_row_hides_shows_in_no_other() {
    const VALUES: &str = "mail: {password: canary-a@N}\nsecrets: {pay: canary-b@N, word: plain@Wword}\n";
    const TEMPLATE: &str = r#"apiVersion: apps/v1
kind: Deployment
metadata: {name: api, namespace: shop}
spec:
  template:
    spec:
      containers:
        - name: api
          env:
            - name: MAIL
              value: "shop:{{ .Values.mail.password }}"
          args:
            - "{{ .Values.secrets.pay }}"
            - "{{ .Values.secrets.word }}"
"#;
    let values = |number: &str, word: &str| VALUES.replace("@N", number).replace("@W", word);
    let shell = committed(&[
        ("k8s/shop/Chart.yaml", "apiVersion: v2\nname: shop\nversion: 1.0.0\n"),
        ("k8s/shop/values.yaml", &values("1", "old")),
        ("k8s/shop/templates/api.yaml", TEMPLATE),
    ]);
    shell.write("k8s/shop/values.yaml", &values("2", "new"));
    for format in ["human", "markdown", "json"] {
        let result = gate(&shell, &format!("--format {format}"));
        result
            .prints("shop:(secret ")
            .lacks("canary")
            .lacks("plainold")
            .lacks("plainnew");
    }
}
