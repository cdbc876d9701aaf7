//! The values of charts that are not rendered.

use super::{committed, gate, remove, report};
use crate::support::sample;

const FILE: &str = "k8s/release.yaml";
const KEPT: &str = "replicas: 1\npersistence:\n  enabled: true\n";
const TEMPLATE: &str = "statefulset: {volumeClaimTemplates: [{name: data, size: 1Gi, globalMounts: [{path: /a}]}]}";
const POSTGRES: &str = "persistence: {size: 1Gi}, db: {image: {repository: postgres, tag: '16.1'}}";
const APPLICATION: &str = "apiVersion: argoproj.io/v1alpha1\nkind: Application\nmetadata: {name: shop}\nspec:\n";

fn release(chart: &str, fields: &str) -> String {
    format!(
        "apiVersion: helm.toolkit.fluxcd.io/v2\nkind: HelmRelease\nmetadata: {{name: shop, namespace: shop}}\n\
         spec:\n  chart: {{spec: {{chart: {chart}}}}}\n  {fields}\n"
    )
}

/// Replaces a text in the values of a release, and checks the exit code and a part of the output.
#[track_caller]
fn check_edit(chart: &str, values: &str, [from, to]: [&str; 2], code: i32, expected: &str) {
    let with_values = |values: &str| release(chart, &format!("values: {{{values}}}"));
    let shell = committed(&[(FILE, &with_values(values))]);
    shell.write(FILE, &with_values(&values.replace(from, to)));
    gate(&shell, "").exits(code).prints(expected);
}

#[test]
fn a_change_that_endangers_data_stops() {
    let volume = "persistence: {size: 2Gi}";
    let cases = [
        (TEMPLATE, "1Gi", "2Gi", "claim templates"),
        (TEMPLATE, TEMPLATE, "", "claim templates"),
        (volume, "2Gi", "1Gi", "shrink"),
        (volume, "2Gi", "2Gi, storageClass: fast", "storage class"),
        (volume, "2Gi", "2Gi, accessMode: ReadWriteMany", "access modes"),
        (volume, "2Gi", "2Gi, existingClaim: other", "its own PVC"),
        (volume, "2Gi", "2Gi, type: emptyDir", "no longer ask"),
        (volume, "}", "}, fullnameOverride: store", "other names"),
        ("data: {existingClaim: one}", "one", "two", "no longer mount"),
        ("existingClaim: {dataClaim: one}", "one", "two", "no longer mount"),
        (
            "redis: {config: \"save 60 1\\nappendonly no\"}",
            "ly no",
            "ly yes",
            "starts empty",
        ),
        ("postgresql: {enabled: true}", "true", "false", "database"),
        ("backup: {enabled: true}", "true", "false", "backup is turned off"),
        (
            "snapshotAgent: {enabled: true, schedule: '@daily'}",
            "true",
            "false",
            "backup is turned off",
        ),
        ("env: [{name: DB_HOST, value: one}]", "one", "two", "another datastore"),
        ("externalDatabase: {host: one}", "one", "two", "another datastore"),
        (
            "version: {postgresql: 16}, storage: {size: 1Gi}",
            "16",
            "17",
            "PostgreSQL",
        ),
        ("cluster: {instances: 3}", "3", "1", "last standby"),
        (
            "mysql: {architecture: replication}",
            "replication",
            "standalone",
            "last standby",
        ),
        ("backups: {retentionPolicy: 30d}", "30", "2", "shorter time"),
        ("backup: {schedule: '@daily'}", "daily", "monthly", "half as often"),
        (POSTGRES, "16.1", "17.0", "PostgreSQL"),
        (
            POSTGRES,
            "'16.1'}",
            "'16.1'}, args: [-c, fsync=off]",
            "endangers the datastore",
        ),
        (TEMPLATE, "/a", "/b", "endangers the data on a volume"),
        (
            "persistence: {size: 1Gi}, env: {DATA_DIR: /a}",
            "/a",
            "/b",
            "values.env.DATA_DIR",
        ),
        (
            "sqliteDump: {cronjob: {schedule: '@daily'}}",
            "daily",
            "monthly",
            "endangers the backups",
        ),
        (
            "pg: {image: {repository: postgres}, memory: 1Gi}",
            "1Gi",
            "64Mi",
            "endangers the datastore",
        ),
        ("persistence: true", "true", "false", "endangers the data on a volume"),
        (
            "persistence: {size: 1Gi}, args: [--data-dir=/a]",
            "/a",
            "/b",
            "values.args",
        ),
        ("backup: {paths: [/a, /b]}", ", /b", "", "endangers the backups"),
    ];
    for (values, from, to, expected) in sample(cases, 5) {
        check_edit("app", values, [from, to], 1, expected);
    }
}

#[test]
fn a_key_above_a_datastore_makes_no_edit_of_it_harmless() {
    let values = "metrics: {port: 9187, postgresql: {enabled: true, persistence: {size: 8Gi}, args: [-c, fsync=on], \
                  metrics: {interval: 30s}}}";
    check_edit("app", values, ["fsync=on", "fsync=off"], 1, "endangers the datastore");
    check_edit("app", values, ["8Gi", "8Gi, subPath: b"], 1, "persistence.subPath");
    for edit in [["30s", "10s"], ["9187", "9188"]] {
        check_edit("app", values, edit, 0, "only its values");
    }
}

#[test]
fn a_retention_is_compared_in_the_dialect_that_reads_both_values() {
    const SHORTER: (i32, &str) = (1, "are kept for a shorter time");
    const INCOMPARABLE: (i32, &str) = (1, "cannot compare the two retentions");
    const PASSES: (i32, &str) = (0, "only its values");
    let cases = [
        ("30d", "1w", SHORTER),
        ("720h0m0s", "48h0m0s", SHORTER),
        ("1y", "6m", SHORTER),
        ("1w", "48h", SHORTER),
        ("14", "7", SHORTER),
        ("0", "7", SHORTER),
        ("-1", "30d", SHORTER),
        ("720h", "30m", INCOMPARABLE),
        ("720h", "0s", INCOMPARABLE),
        ("30", "30d", INCOMPARABLE),
        ("30d", "a week", INCOMPARABLE),
        ("30d", "8w", PASSES),
        ("30d", "3m", PASSES),
        ("720h0m0s", "30d", PASSES),
        ("7", "-1", PASSES),
        ("false", "true", PASSES),
    ];
    for (before, after, (code, expected)) in sample(cases, 4) {
        let values = format!("backups: {{retention: {before}}}");
        check_edit("app", &values, [before, after], code, expected);
    }
}

#[test]
fn a_retention_is_also_found_under_an_ambiguous_name() {
    const SHORTER: (i32, &str) = (1, "may be kept for a shorter time");
    const PASSES: (i32, &str) = (0, "only its values");
    for (key, before, after, (code, expected)) in [
        ("maxAge", "30d", "7d", SHORTER),
        ("expireAfter", "720h", "48h", SHORTER),
        ("history", "14", "3", SHORTER),
        ("maxAge", "30d", "90d", PASSES),
        ("ageRecipient", "age1old", "age1new", (1, "endangers the backups")),
        ("successfulJobsHistoryLimit", "14", "3", PASSES),
    ] {
        let values = format!("backups: {{{key}: {before}}}");
        check_edit("app", &values, [before, after], code, expected);
    }
}

#[test]
fn a_schedule_must_keep_running() {
    for (key, before, after, code, expected) in [
        ("schedule", "0 0 2 * * *", "0 0 2 31 2 *", 1, "never runs"),
        ("schedule", "0 2 * * *", "0 2 30 2 *", 1, "never runs"),
        ("schedule", "0 2 * * *", "0 25 * * *", 1, "cannot read the new schedule"),
        ("schedule", "@daily-random", "@weekly-random", 1, "half as often"),
        ("schedule", "0 2 30 2 *", "0 2 1 * *", 0, "only its values"),
        ("schedule", "0 0 2 * * 0", "0 0 2 * * 7", 0, "only its values"),
        ("scheduleTimeZone", "UTC", "Europe/Berlin", 0, "only its values"),
        ("retentionSchedule", "@daily", "@weekly", 1, "endangers the backups"),
    ] {
        let values = format!("backups: {{{key}: '{before}'}}");
        check_edit("app", &values, [before, after], code, expected);
    }
}

#[test]
fn a_storage_system_must_keep_its_copies() {
    let values = "defaultSettings: {defaultReplicaCount: 3, workers: 2}";
    check_edit("longhorn", values, ["3", "1"], 1, "endangers the data on a volume");
    check_edit("longhorn", values, ["2", "1"], 0, "only its values");
}

#[test]
fn a_database_chart_has_a_volume_by_default() {
    let values = "image: {tag: 16.1.0}";
    check_edit("postgresql", values, ["16", "17"], 1, "PostgreSQL");
    check_edit(
        "postgresql",
        "primary: {persistence: {size: 8Gi}}",
        ["8", "20"],
        1,
        "claim templates",
    );
    let turned_off = "primary: {persistence: {enabled: false}}";
    check_edit("postgresql", values, [values, turned_off], 1, "turned off");
    check_edit("postgresql", &format!("{values}, {turned_off}"), ["16", "17"], 0, "tag");
}

#[test]
fn other_changes_pass() {
    let cases = [
        (TEMPLATE, "{path: /a}", "{path: /a}, {path: /b}"),
        (
            POSTGRES,
            "'16.1'}",
            "'16.1'}, env: {TZ: UTC}, probes: {liveness: {enabled: true}}",
        ),
        (POSTGRES, "db:", "backup: {enabled: true, bucket: copies}, db:"),
        (POSTGRES, "db:", "web: {workers: 4}, db:"),
        (POSTGRES, "16.1", "16.2"),
        (POSTGRES, "1Gi", "2Gi"),
        (&POSTGRES.replace("db", "initContainer"), "16", "17"),
        (&POSTGRES.replace("postgres", "shop"), "16", "17"),
        ("a: 1", "a: 1", "persistence: {size: 1Gi, storageClass: fast}"),
        ("a: 1", "a: 1", "fullnameOverride: store"),
        ("one: {persistence: {size: 1Gi}}", "one", "primary"),
        ("persistence: {one: {existingClaim: data}}", "one", "two"),
        ("persistence: {one: {type: emptyDir, size: 1Gi}}", "one", "two"),
        ("persistence: {enabled: false, storageClass: one}", "one", "two"),
        ("snapshotController: {enabled: true}", "true", "false"),
        ("env: {DB_HOST: one}", "one", "one.shop.svc"),
    ];
    for (values, from, to) in sample(cases, 4) {
        check_edit("app", values, [from, to], 0, "only its values");
    }
}

#[test]
fn only_a_release_with_data_must_keep_its_name_and_stay() {
    for (chart, code) in [("postgresql", 1), ("app", 0)] {
        let shell = committed(&[(FILE, &release(chart, ""))]);
        shell.write(FILE, &release(chart, "releaseName: store"));
        gate(&shell, "").exits(code);
        remove(&shell, FILE);
        gate(&shell, "").exits(code);
    }
}

#[test]
fn a_values_file_is_read_whatever_installs_the_chart() {
    let flux = release("app", "valuesFrom: [{kind: ConfigMap, name: shop}]");
    let generator = "resources: [release.yaml]\nconfigMapGenerator: [{name: shop, files: [values.yaml]}]\n";
    let sources = "[{ref: git}, {chart: app, helm: {valueFiles: [$git/k8s/values.yaml]}}]";
    let argo = format!("{APPLICATION}  sources: {sources}\n");
    let inflated = "helmCharts: [{name: app, valuesFile: values.yaml}]\n";
    for mut files in [
        vec![(FILE, flux.as_str()), ("k8s/kustomization.yaml", generator)],
        vec![(FILE, argo.as_str())],
        vec![("k8s/kustomization.yaml", inflated)],
        vec![("k8s/Chart.yaml", "apiVersion: v2\nname: app\nversion: 1.0.0\n")],
    ] {
        files.push(("k8s/values.yaml", KEPT));
        let shell = committed(&files);
        shell.write("k8s/values.yaml", &KEPT.replace("true", "false"));
        gate(&shell, "").exits(1).prints("k8s/values.yaml:3");
        assert_eq!(report(&shell, "")["notCompared"][0]["file"], "k8s/values.yaml");

        shell.write("k8s/values.yaml", "persistence: [");
        gate(&shell, "").exits(2);
    }
}

#[test]
fn a_single_value_may_come_from_a_config_map() {
    let from = "valuesFrom: [{kind: ConfigMap, name: shop, valuesKey: keeps, targetPath: persistence.enabled}]";
    let settings = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: shop, namespace: shop}\ndata: {keeps: 'true'}\n";
    let shell = committed(&[(FILE, &release("app", from)), ("k8s/settings.yaml", settings)]);
    shell.write("k8s/settings.yaml", &settings.replace("true", "false"));
    gate(&shell, "")
        .exits(1)
        .prints("k8s/settings.yaml:4")
        .prints("values.persistence.enabled");
}

#[test]
fn values_in_a_text_keep_their_lines_and_may_move() {
    let application = |helm: &str| format!("{APPLICATION}  source:\n    chart: app\n    helm:\n      {helm}\n");
    let text = application("values: |\n        persistence:\n          enabled: true");
    let shell = committed(&[(FILE, &text)]);
    shell.write(FILE, &text.replace("true", "false"));
    gate(&shell, "").exits(1).prints("k8s/release.yaml:10");

    for moved in [
        "valuesObject: {persistence: {enabled: true}}",
        "parameters: [{name: persistence.enabled, value: 'true'}]",
    ] {
        shell.write(FILE, &application(moved));
        assert_eq!(report(&shell, "")["differences"], serde_json::json!([]));
    }
}

#[test]
fn passwords_in_values_are_hidden() {
    let values = "values: {auth: {password: hunter1}, env: [{name: DB_PASSWORD, value: hunter1}]}";
    let shell = committed(&[(FILE, &release("app", values))]);
    shell.write(FILE, &release("app", &values.replace('1', "2")));
    let shown = report(&shell, "").to_string();
    assert!(
        shown.contains("values.auth.password") && !shown.contains("hunter"),
        "{shown}"
    );
}

#[test]
fn a_new_chart_version_in_an_oci_repository_is_not_compared() {
    let source = "apiVersion: source.toolkit.fluxcd.io/v1\nkind: OCIRepository\n\
                  metadata: {name: app, namespace: shop}\nspec: {ref: {tag: 1.0.0}}\n";
    let reference = "chartRef: {kind: OCIRepository, name: app}";
    let release = release("app", "").replace("chart: {spec: {chart: app}}", reference);
    let shell = committed(&[(FILE, &release), ("k8s/source.yaml", source)]);
    shell.write("k8s/source.yaml", &source.replace("1.0.0", "2.0.0"));
    gate(&shell, "").exits(0).prints("not compared: k8s/source.yaml");
}

#[test]
fn a_release_with_a_backup_schedule_must_stay() {
    let shell = committed(&[(
        FILE,
        &release("velero", "values: {schedules: {all: {schedule: '@daily'}}}"),
    )]);
    remove(&shell, FILE);
    gate(&shell, "").exits(1).prints("no longer taken");
}

#[test]
fn the_chart_of_a_datastore_must_keep_its_instances() {
    let values = "pause: false, replsets: {rs0: {size: 3}}, mongos: {size: 2}";
    check_edit("psmdb-db", values, ["false", "true"], 1, "is paused");
    check_edit("psmdb-db", values, ["3", "1"], 1, "only one instance");
    check_edit("psmdb-db", values, ["2", "3"], 0, "only its values");
    check_edit("app", values, ["false", "true"], 0, "only its values");
}

#[test]
fn a_major_version_of_a_chart_may_bring_one_of_its_database() {
    for (chart, values, version, status) in [
        ("postgresql", "", "16.0.0", 1),
        ("postgresql", "", "15.6.0", 0),
        ("postgresql", "", "'*'", 1),
        ("postgresql", "", "'>=15.5.0'", 1),
        ("postgresql", "", "'>=15.5.0 <16'", 0),
        ("postgresql", "image: {tag: 16.4.0}", "16.0.0", 0),
        ("postgresql", "primary: {persistence: {enabled: false}}", "16.0.0", 0),
        ("app", "", "16.0.0", 0),
        ("app", "postgresql: {enabled: true}", "16.0.0", 1),
    ] {
        let text = release(&format!("{chart}, version: 15.5.0"), &format!("values: {{{values}}}"));
        let shell = committed(&[(FILE, &text)]);
        shell.edit(FILE, "15.5.0", version);
        gate(&shell, "").exits(status).prints("k8s/release.yaml:5");
    }
}

#[test]
fn a_local_chart_may_wrap_that_of_a_database() {
    let chart = "apiVersion: v2\nname: store\nversion: 1.0.0\ndependencies:\n- {name: postgresql, version: 15.5.0}\n";
    let shell = committed(&[("k8s/Chart.yaml", chart), ("k8s/values.yaml", "{}\n")]);
    shell.edit("k8s/Chart.yaml", "1.0.0", "2.0.0");
    gate(&shell, "").exits(0);
    shell.edit("k8s/Chart.yaml", "15.5.0", "16.0.0");
    gate(&shell, "").exits(1).prints("k8s/Chart.yaml:5");
}
