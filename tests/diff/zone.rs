//! `apply.sh` and `hagen diff` decide alike who owns a record or a health check. The cases are in `zone.yaml`.
//!
//! A stand-in for the AWS CLI prints the zone of a case. The consumer `route53` lets the script change a zone.

use std::collections::{BTreeMap, BTreeSet};
use std::os::unix::fs::PermissionsExt;
use std::process::Command;

use serde::Deserialize;
use serde_json::{Value, json};

use crate::support::{RunResult, Shell, sample};

const AWS: &str = r#"#!/bin/sh
case $2 in
    get-hosted-zone) printf 'example.com.\tFalse\n' ;;
    list-resource-record-sets) cat records.json ;;
    list-health-checks) cat checks.json ;;
    get-health-check-status) echo Success ;;
    *) echo "$2" >>changes; exit 254 ;;
esac
"#;

#[derive(Deserialize)]
struct CaseFile {
    blueprint: Value,
    overlays: BTreeMap<String, Value>,
    cases: Vec<Case>,
}

#[derive(Deserialize, Default)]
#[serde(default, deny_unknown_fields, rename_all = "camelCase")]
struct Case {
    name: String,
    /// The overlays of the output that the zone has, and of the output that is compared with it.
    applied: Vec<String>,
    rendered: Vec<String>,
    has_no_registry: bool,
    /// Replace the records of the same name, type and set identifier.
    records: Vec<Value>,
    /// Further entries of the marker of www.
    entries: Vec<Value>,
    /// Names whose records the zone lacks.
    without: Vec<String>,
    /// Settings by the id of a check, which is its file name. An unknown id adds a check with this blueprint's prefix.
    checks: BTreeMap<String, Value>,
    /// The exit status of a dry run.
    status: i32,
    is_equal: bool,
    /// The names that lose a record, without the zone, and the ids of the checks that go.
    deleted: BTreeSet<String>,
    script_says: String,
    diff_says: String,
}

fn case_file() -> CaseFile {
    serde_yaml::from_str(include_str!("zone.yaml")).unwrap()
}

fn render(file: &CaseFile, overlays: &[String]) -> Shell {
    let shell = Shell::empty();
    shell.write("b.yaml", &file.blueprint.to_string());
    for name in overlays {
        let mut overlay = file.overlays[name].clone();
        overlay["apiVersion"] = "hagen.dev/v1".into();
        overlay["kind"] = "Overlay".into();
        shell.write(name, &overlay.to_string());
    }
    shell
        .run(&format!("render b.yaml {} --only dns -o out", overlays.join(" ")))
        .exits(0);
    for (program, text) in [("bin/aws", AWS), ("bin/sleep", "#!/bin/sh\n")] {
        shell.write(program, text);
        std::fs::set_permissions(shell.path().join(program), std::fs::Permissions::from_mode(0o755)).unwrap();
    }
    shell
}

fn text_record(name: &str, entries: &[Value]) -> Value {
    let values: Vec<Value> = entries
        .iter()
        .map(|entry| json!({"Value": entry.to_string()}))
        .collect();
    json!({"Name": format!("{name}."), "Type": "TXT", "TTL": 300, "ResourceRecords": values})
}

/// The records and health checks that the output in `applied` leaves in an empty zone.
fn applied_zone(applied: &Shell, case: &Case) -> (Vec<Value>, Vec<Value>) {
    let plan = applied.read("out/global/dns/plan.tsv");
    let rows: Vec<Vec<&str>> = plan.lines().map(|line| line.split('\t').collect()).collect();
    let read = |file: String| -> Value {
        let mut text = applied.read(&format!("out/global/dns/{file}.json"));
        for row in rows.iter().filter(|row| row[0] == "check") {
            text = text.replace(&format!("@{}@", row[1]), &row[2].replace('.', "-"));
        }
        serde_json::from_str(&text).unwrap()
    };

    let mut records = Vec::new();
    let mut checks = Vec::new();
    for row in &rows {
        if row[0] == "check" {
            let mut check = read(format!("health-checks/{}", row[2]));
            check["Id"] = row[2].replace('.', "-").into();
            checks.push(check);
        } else if row[0] == "batch" {
            let batch = read(format!("batches/{}", row[1]));
            let changes = batch["ChangeBatch"]["Changes"].as_array().unwrap();
            records.extend(changes.iter().map(|change| change["ResourceRecordSet"].clone()));
        }
    }

    if !case.has_no_registry {
        let file = read("zone".to_owned());
        let owner = Value::from(format!("owner={}", file["Zone"]["Owner"].as_str().unwrap()));
        let lock = [owner.clone(), "serial=7".into()];
        records.push(text_record(file["Zone"]["LockName"].as_str().unwrap(), &lock));
        for host in file["Hosts"].as_array().unwrap() {
            let mut entries = host["Entries"].as_array().unwrap().clone();
            entries.push(owner.clone());
            if host["Name"] == "www.example.com" {
                entries.extend(case.entries.iter().cloned());
            }
            records.push(text_record(
                &format!("_hagen.{}", host["Name"].as_str().unwrap()),
                &entries,
            ));
        }
    }
    (records, checks)
}

/// Completes the short form of a record in a case: `Name` lacks the zone, `To` is an alias, and `Values` are plain.
fn complete_record(mut record: Value) -> Value {
    record["Name"] = format!("{}.example.com.", record["Name"].as_str().unwrap()).into();
    let fields = record.as_object_mut().unwrap();
    fields.entry("Type").or_insert("A".into());
    if let Some(target) = fields.remove("To") {
        let alias = json!({"HostedZoneId": "ZEXAMPLE", "DNSName": target, "EvaluateTargetHealth": true});
        fields.insert("AliasTarget".to_owned(), alias);
    }
    if let Some(Value::Array(values)) = fields.remove("Values") {
        fields.insert("TTL".to_owned(), 300.into());
        let values = values.into_iter().map(|value| json!({ "Value": value }));
        fields.insert("ResourceRecords".to_owned(), values.collect());
    }
    record
}

fn write_zone(shell: &Shell, applied: &Shell, case: &Case) {
    let (mut records, mut checks) = applied_zone(applied, case);
    records.retain(|record| {
        !case
            .without
            .iter()
            .any(|name| record["Name"] == format!("{name}.example.com."))
    });
    for record in case.records.iter().cloned().map(complete_record) {
        records.retain(|other| {
            ["Name", "Type", "SetIdentifier"]
                .iter()
                .any(|key| other[key] != record[key])
        });
        records.push(record);
    }

    let file: Value = serde_json::from_str(&applied.read("out/global/dns/zone.json")).unwrap();
    for (id, settings) in &case.checks {
        if checks.iter().all(|check| check["Id"] != *id) {
            let prefix = file["Zone"]["ReferencePrefix"].as_str().unwrap();
            let prefix = if id.starts_with("foreign") { "" } else { prefix };
            checks.push(json!({"Id": id, "CallerReference": format!("{prefix}{id}"), "HealthCheckConfig": {}}));
        }
        let check = checks.iter_mut().find(|check| check["Id"] == *id).unwrap();
        for (key, value) in settings.as_object().unwrap() {
            check["HealthCheckConfig"][key] = value.clone();
        }
    }
    shell.write(
        "records.json",
        &format!("{:#}", json!({ "ResourceRecordSets": records })),
    );
    shell.write("checks.json", &json!({ "HealthChecks": checks }).to_string());
}

fn run_script(shell: &Shell, flags: &str) -> RunResult {
    let path = format!("{}/bin:{}", shell.path().display(), std::env::var("PATH").unwrap());
    let mut command = Command::new("bash");
    command.arg("out/global/dns/apply.sh").args(flags.split_whitespace());
    command.current_dir(shell.path()).env("PATH", path);
    RunResult::new(flags, command.env("HOME", shell.path()).output().unwrap())
}

fn short_name(line: &str) -> String {
    line.split(' ').next().unwrap().replace(".example.com", "")
}

fn deleted_by_script(printed: &str) -> BTreeSet<String> {
    let records = printed.lines().filter_map(|line| line.strip_prefix("  - "));
    let checks = printed
        .lines()
        .filter_map(|line| line.strip_suffix("): would be deleted")?.rsplit('(').next());
    let names = records.filter(|line| !line.ends_with(" TXT")).map(short_name);
    names.chain(checks.map(str::to_owned)).collect()
}

fn left_in_diff(printed: &str) -> BTreeSet<String> {
    let report: Value = serde_json::from_str(printed).unwrap();
    let mut names = BTreeSet::new();
    for difference in report["differences"].as_array().unwrap() {
        // A leftover that resembles a new item is a part of that item's difference.
        let changes = difference["changes"].as_array().unwrap().iter();
        for item in changes
            .filter(|change| change["what"] == "left")
            .map(|change| &change["before"])
        {
            let name = item["Id"].as_str().or(item["Name"].as_str()).unwrap();
            names.insert(short_name(name.trim_end_matches('.')));
        }
    }
    names
}

#[test]
fn the_script_and_diff_agree_on_every_case() {
    let file = case_file();
    let cases = sample(&file.cases, 8);
    let mut outputs = BTreeMap::new();
    for overlays in cases.iter().flat_map(|case| [&case.applied, &case.rendered]) {
        outputs.entry(overlays).or_insert_with(|| render(&file, overlays));
    }

    for case in cases {
        println!("{}", case.name);
        let shell = &outputs[&case.rendered];
        write_zone(shell, &outputs[&case.applied], case);

        let preview = run_script(shell, "--dry-run")
            .exits(case.status)
            .prints(&case.script_says);
        assert_eq!(deleted_by_script(&preview.out), case.deleted, "{}", preview.out);
        run_script(shell, "--check").exits(i32::from(!case.is_equal));
        if case.status != 0 {
            run_script(shell, "").exits(case.status);
        }
        assert!(!shell.exists("changes"), "{}", shell.read("changes"));

        let overlays = case.rendered.join(" ");
        let line = format!("diff b.yaml {overlays} --only dns --against records.json checks.json --format json");
        let diff = shell
            .run(&line)
            .exits(i32::from(!case.is_equal))
            .prints(&case.diff_says);
        assert_eq!(left_in_diff(&diff.out), case.deleted, "{}", diff.out);
    }
}

#[test]
fn a_name_that_a_wildcard_answers_is_live() {
    let file = case_file();
    let shell = render(&file, &[]);
    let case = Case {
        records: vec![json!({"Name": "\\052", "Type": "CNAME", "Values": ["old.example.net"]})],
        ..Case::default()
    };
    write_zone(&shell, &render(&file, &["no-records".to_owned()]), &case);
    run_script(&shell, "--dry-run")
        .exits(0)
        .prints("+ www.example.com CNAME -> old.example.net")
        .lacks("*.example.com");
    shell
        .run("diff b.yaml --only dns --against records.json checks.json --max-risk metadata")
        .exits(1)
        .prints("dns-visible");
}

#[test]
fn a_missing_or_truncated_file_deletes_nothing() {
    let file = case_file();
    let shell = render(&file, &[]);
    write_zone(&shell, &shell, &Case::default());
    for name in [
        "zone.json",
        "batches/03-answers.json",
        "health-checks/us-east-1.www.example.com.json",
    ] {
        let path = format!("out/global/dns/{name}");
        let text = shell.read(&path);
        shell.write(&path, &text[..text.len() / 2]);
        run_script(&shell, "")
            .exits(2)
            .prints(&format!("{name} is not valid JSON"));
        std::fs::remove_file(shell.path().join(&path)).unwrap();
        run_script(&shell, "").exits(2).prints(&format!("{name} is missing"));
        shell.write(&path, &text);
    }
    shell.write("records.json", "");
    run_script(&shell, "--check").exits(6);
    run_script(&shell, "").exits(1);
    assert!(!shell.exists("changes"));
}

#[test]
fn healthy_and_the_check_of_terraform_do_not_trust_an_edited_health_check() {
    let file = case_file();
    for overlays in [Vec::new(), vec!["terraform".to_owned()]] {
        let shell = render(&file, &overlays);
        let mut listed: Value = serde_json::from_str(&shell.read("out/global/dns/zone.json")).unwrap();
        if overlays.is_empty() {
            write_zone(&shell, &shell, &Case::default());
            listed["Checks"] =
                serde_json::from_str::<Value>(&shell.read("checks.json")).unwrap()["HealthChecks"].take();
        } else {
            let records = json!({ "ResourceRecordSets": listed["Records"] }).to_string();
            shell.write("records.json", &records.replace('@', ""));
            for check in listed["Checks"].as_array_mut().unwrap() {
                check["Id"] = check["CallerReference"].clone();
                check["CallerReference"] = format!("{}-terraform-20270101", check["Id"].as_str().unwrap()).into();
            }
        }

        let edits = [
            ("Port", json!(443), 0),
            ("Inverted", json!(true), 1),
            ("Disabled", json!(true), 1),
        ];
        for (setting, value, status) in edits.into_iter().chain([("ResourcePath", json!("/old"), 1)]) {
            let mut checks = listed["Checks"].clone();
            checks[0]["HealthCheckConfig"][setting] = value;
            shell.write("checks.json", &json!({ "HealthChecks": checks }).to_string());
            let named = if status == 0 { "" } else { setting };
            run_script(&shell, "--check").exits(status).prints(named);
            run_script(&shell, "--healthy us-east-1").exits(status).prints(named);
            run_script(&shell, "--healthy eu-west-1").exits(0);
        }
    }
}

#[test]
fn a_removed_name_is_an_outage_in_the_rendered_output_too() {
    let shell = render(&case_file(), &["nested".to_owned()]);
    shell
        .run("diff b.yaml --only dns --against out --max-risk dns-visible")
        .exits(1)
        .prints("its clients get no answer");
}
