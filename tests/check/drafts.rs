//! A first draft needs one round of corrections: one run reports all errors, and their advice makes it pass.

use proptest::prelude::*;
use proptest::test_runner::{Config, RngSeed, TestRunner};
use serde_json::{Value, json};

use crate::support::{Shell, is_full_sweep};

/// What a user writes for the placeholders in the advice. ENTRY is the name of the map that gets the fields.
const PLACEHOLDERS: [(&str, &str); 8] = [
    ("@sha256:DIGEST", ""),
    ("REGISTRY/NAME:TAG", "registry.example.com/own:1.0"),
    ("backup.NAME", "backup.store"),
    ("home: HOST", "home: main.home.example.com"),
    ("west: HOST", "west: main.west.example.com"),
    ("dnsName: NAME", "dnsName: ENTRY.elb.eu-west-1.amazonaws.com"),
    ("/PATH", "/ready"),
    ("{secret: NAME, key: KEY}", "{secret: backups, key: passphrase}"),
];

/// Text between two code spans that starts an alternative, or a remark.
const ENDS_OF_ADVICE: [&str; 6] = [" or ", " if ", " for ", ";", ". ", " with "];

/// A draft that states the facts about an application, and a random part of what hagen needs besides.
fn drafts() -> impl Strategy<Value = Value> {
    let postgres = (
        prop::sample::select(vec!["patroni", "cloudnative-pg"]),
        some_fields(json!({
            "storage": {"size": "50Gi"},
            "pool": {"mode": "session"},
            "backup": {"full": "0 3 * * *", "to": ["backup.store"]},
        })),
    );
    let redis = prop::sample::select(vec!["queue", "sessions"])
        .prop_flat_map(|usage| some_fields(json!({"use": usage, "topology": "sentinel"})));
    let rpo = prop::sample::select(vec!["15m", "1h", "1d"]);
    (postgres, redis, rpo).prop_map(|((manager, mut postgres), mut redis, rpo)| {
        postgres["manager"] = json!(manager);
        postgres["version"] = json!(17);
        redis["memory"] = json!("512Mi");
        json!({
            "apiVersion": "hagen.dev/v1",
            "kind": "Blueprint",
            "metadata": {"name": "desk"},
            "objectives": {"rto": "4h", "rpo": rpo},
            "regions": {"home": {"role": "primary", "zones": ["a", "b", "c"]}},
            "services": {"web": {
                "image": "registry.example.com/web:1.0",
                "port": 8080,
                "probes": {"readiness": {"http": "/ready"}},
                "replicas": {"min": 3},
                "needs": {"postgres.main": {}, "redis.jobs": {}},
            }},
            "postgres": {"main": postgres},
            "redis": {"jobs": redis},
            "backup": {"store": {"kind": "s3", "bucket": "desk-backups", "region": "eu-central-1"}},
        })
    })
}

/// Gives a draft a second region, a public name, and a random part of what those need besides.
fn drafts_with_two_regions() -> impl Strategy<Value = Value> {
    let zones = prop::sample::select(vec![["a", "b", "c"], ["d", "e", "f"]]);
    let top = some_fields(json!({
        "strategy": "active-passive",
        "monitoring": {},
        "operations": {"decision": {"regionFailover": "15m"}},
        "dns": {"zone": "example.com", "records": {"desk": {"routing": "failover"}}},
    }));
    let needs = json!({"postgres.main": {"poolSize": 40}});
    let web = some_fields(json!({"exposure": "public", "image": null, "needs": needs}));
    (drafts(), zones, top, web).prop_map(|(mut draft, zones, top, web)| {
        merge(&mut draft, top);
        merge(&mut draft["services"]["web"], web);
        let web = draft["services"]["web"].as_object_mut().unwrap();
        web.retain(|_, value| !value.is_null());
        draft["regions"]["west"] = json!({"role": "secondary", "zones": zones});
        draft["backup"]["store"]["region"] = json!("eu-north-1");
        draft
    })
}

fn some_fields(map: Value) -> impl Strategy<Value = Value> {
    let fields: Vec<(String, Value)> = map.as_object().unwrap().clone().into_iter().collect();
    let count = fields.len();
    prop::sample::subsequence(fields, 0..=count).prop_map(|chosen| Value::Object(chosen.into_iter().collect()))
}

/// The fields of the first alternative that a fix offers.
fn advised_fields(fix: &str, entry: &str) -> Vec<Value> {
    let mut fields = Vec::new();
    for (index, part) in fix.split('`').enumerate() {
        let is_code = index % 2 == 1;
        if !is_code && ENDS_OF_ADVICE.iter().any(|end| part.contains(end)) {
            break;
        }
        if is_code && part.contains(": ") {
            let fill = |code: String, (name, value): &(&str, &str)| code.replace(name, value);
            let code = PLACEHOLDERS.iter().fold(part.to_owned(), fill).replace("ENTRY", entry);
            fields.push(serde_yaml::from_str(&format!("{{{code}}}")).unwrap());
        }
    }
    fields
}

fn merge(target: &mut Value, patch: Value) {
    match patch {
        Value::Object(fields) if target.is_object() => fields
            .into_iter()
            .for_each(|(key, value)| merge(&mut target[key], value)),
        other => *target = other,
    }
}

fn errors_of(shell: &Shell, draft: &Value) -> Vec<Value> {
    shell.write("draft.yaml", &serde_yaml::to_string(draft).unwrap());
    let report: Value = serde_json::from_str(&shell.run("check draft.yaml --format json").out).unwrap();
    let findings = report["findings"].as_array().unwrap().iter();
    findings.filter(|it| it["level"] == "error").cloned().collect()
}

/// Writes the advice of an error into the map that it names, or else into the entry that the error is about.
fn follow_advice(draft: &mut Value, error: &Value) {
    let fix = error["fix"].as_str().unwrap();
    let about: Vec<&str> = error["about"].as_str().unwrap().split('.').collect();
    let named = ["under `", "n `regions."].iter().find_map(|before| {
        let (start, _) = fix.match_indices(before).next()?;
        let path = fix[start..].split('`').nth(1)?;
        path.contains('.').then(|| path.split('.').collect())
    });
    let steps: Vec<&str> = match (named, about.as_slice()) {
        _ if fix.contains("at the top level") => Vec::new(),
        (Some(named), _) => named,
        (None, ["dns", "records", ..]) => about[..3].to_vec(),
        (None, ["dns" | "monitoring", ..]) => about[..1].to_vec(),
        (None, _) => about[..2].to_vec(),
    };
    let entry = steps.iter().fold(draft, |map, step| &mut map[step]);
    let fields = advised_fields(fix, steps.last().unwrap_or(&""));
    assert!(!fields.is_empty(), "the advice shows no field: {error:#}");
    fields.into_iter().for_each(|fields| merge(entry, fields));
}

fn assert_one_round_of_advice_is_enough(drafts: &impl Strategy<Value = Value>) {
    let mut runner = TestRunner::new(Config {
        cases: if is_full_sweep() { 48 } else { 8 },
        rng_seed: RngSeed::Fixed(1),
        failure_persistence: None,
        max_shrink_iters: 16,
        ..Config::default()
    });
    let outcome = runner.run(drafts, |mut draft| {
        let shell = Shell::empty();
        let errors = errors_of(&shell, &draft);
        prop_assert!(!errors.is_empty(), "every draft lacks an image");
        errors.iter().for_each(|error| follow_advice(&mut draft, error));

        let left = errors_of(&shell, &draft);
        prop_assert!(left.is_empty(), "{left:#?}\n{draft}");
        shell.run("render draft.yaml -o out").exits(0);
        Ok(())
    });
    outcome.unwrap();
}

#[test]
fn one_round_of_advice_makes_a_draft_pass() {
    assert_one_round_of_advice_is_enough(&drafts());
}

#[test]
fn one_round_of_advice_makes_a_draft_with_two_regions_pass() {
    assert_one_round_of_advice_is_enough(&drafts_with_two_regions());
}

#[test]
fn a_missing_field_hides_no_error_and_gets_no_value_from_fix() {
    let shell = Shell::empty();
    let draft = "apiVersion: hagen.dev/v1\nkind: Blueprint\nmetadata: {name: desk}\nobjectives: {rpo: 1h}\n\
                 regions: {home: {role: primary, zones: [a, b, c]}}\n\
                 postgres: {main: {manager: cloudnative-pg, version: 17, storage: {size: 50Gi}}}\n";
    shell.write("draft.yaml", draft);
    shell
        .run("check draft.yaml --fix")
        .prints("error[BP760]")
        .prints("error[BK025]")
        .prints("the rules ran as if you had followed the first advice");
    assert_eq!(shell.read("draft.yaml"), draft);
}

#[test]
fn a_misspelled_manager_hides_no_missing_field() {
    for manager in ["cnpg", "cloudnativepg", "CloudNativePG"] {
        let shell = Shell::with_blueprint(&format!(
            "apiVersion: hagen.dev/v1\nkind: Blueprint\nmetadata: {{name: desk}}\n\
             regions: {{home: {{role: primary, zones: [a, b, c]}}}}\n\
             postgres: {{main: {{manager: {manager}, storage: {{size: 50Gi}}}}}}\n"
        ));
        shell
            .run("check b.yaml")
            .exits(1)
            .prints("did you mean `cloudnative-pg`?")
            .prints("`postgres.main.image` is missing")
            .prints("`postgres.main.pool.mode` is missing");
    }
}

#[test]
fn errors_that_need_different_edits_each_show_their_advice() {
    let shell = Shell::with_blueprint(
        "apiVersion: hagen.dev/v1\nkind: Blueprint\nmetadata: {name: desk}\nobjectives: {rpo: 1h}\n\
         regions: {home: {role: primary, zones: [a, b, c]}}\n\
         postgres: {main: {manager: cloudnative-pg, storage: {size: 50Gi}}}\n\
         redis: {jobs: {use: queue, topology: sentinel, memory: 1Gi}}\n",
    );
    shell
        .run("check b.yaml")
        .prints("add `backup: {full: ")
        .prints("add `backup: {snapshot: ");
}

const HEAD: &str = "apiVersion: hagen.dev/v1\nkind: Blueprint\nmetadata: {name: desk}\n\
                    regions: {home: {role: primary, zones: [a, b, c]}}\n";

#[test]
fn the_advice_for_a_shorthand_keeps_the_users_choice() {
    let shell = Shell::with_blueprint(&format!(
        "{HEAD}services: {{beat: {{image: 'example.com/beat:1', replicas: 1}}}}\npostgres: {{main: {{pool: false}}}}\n"
    ));
    shell
        .run("check b.yaml")
        .prints("set `replicas: {min: 1}`")
        .prints("set `pool: {kind: none}`")
        .lacks("mode: transaction")
        .prints("the next run may find more");
}

#[test]
fn a_cluster_with_hosts_is_asked_for_what_hosts_need() {
    let shell = Shell::with_blueprint(&format!(
        "{HEAD}postgres:\n  main:\n    hosts:\n      a: {{address: 10.0.0.1, zone: a}}\n      \
         b: {{address: 10.0.0.2, zone: b}}\n      c: {{address: 10.0.0.3, zone: c}}\n"
    ));
    shell
        .run("check b.yaml")
        .prints("`hosts` requires `platform: hosts`")
        .prints("`postgres.main.tls` is missing")
        .lacks("BP041")
        .lacks("BP042");
}

#[test]
fn a_database_that_needs_a_standby_is_asked_for_the_fields_of_that_standby() {
    let regions = "regions: {home: {role: primary, zones: [a, b, c]}, west: {role: secondary, zones: [d, e, f]}}";
    let shell = Shell::with_blueprint(&format!(
        "apiVersion: hagen.dev/v1\nkind: Blueprint\nmetadata: {{name: desk}}\n{regions}\n\
         objectives: {{rto: 4h, rpo: 1h}}\n\
         services: {{web: {{image: 'example.com/web:1', needs: {{postgres.main: {{}}}}}}}}\n\
         postgres: {{main: {{manager: cloudnative-pg, storage: {{size: 50Gi}}}}}}\n"
    ));
    shell
        .run("check b.yaml")
        .prints("error[BP135]")
        .prints("`postgres.main.tls` is missing")
        .prints("`postgres.main.fence` is missing")
        .prints("error[BP710]")
        .prints("no contact is responsible for a region failover")
        .lacks("west.example.com");
}

#[test]
fn many_services_without_a_pool_size_give_one_short_finding() {
    let service = |number| format!("  s{number}: {{image: 'example.com/s:1', needs: {{postgres.main: {{}}}}}}\n");
    let services: String = (0..9).map(service).collect();
    let shell = Shell::with_blueprint(&format!(
        "{HEAD}services:\n{services}postgres:\n  main:\n    manager: cloudnative-pg\n    pool: {{mode: session}}\n    \
         image: ghcr.io/cloudnative-pg/postgresql:17.12\n    storage: {{size: 20Gi}}\n"
    ));
    shell
        .run("check b.yaml")
        .prints("up to 27 pods")
        .prints("`s3` lacks it too")
        .lacks("`s4` lacks it too");
}

/// A database without a backup, which only a rule can find, beside this service.
fn draft_with_service(fields: &str) -> Shell {
    Shell::with_blueprint(&format!(
        "{HEAD}objectives: {{rpo: 1h}}\nservices: {{web: {{image: 'example.com/web:1', {fields}}}}}\n\
         postgres: {{main: {{manager: cloudnative-pg, storage: {{size: 50Gi}}}}}}\n"
    ))
}

#[test]
fn a_misspelling_hides_no_error() {
    draft_with_service("prot: 8080")
        .run("check b.yaml")
        .prints("`services.web.prot` is not a field")
        .prints("add `backup: {full: ")
        .lacks("the next run may find more");
}

#[test]
fn an_invalid_value_hides_only_the_errors_of_its_own_item() {
    draft_with_service("command: bundle exec puma")
        .run("check b.yaml")
        .prints("must be a list")
        .prints("add `backup: {full: ")
        .prints("the next run may find more");

    let shell = draft_with_service("port: 8080");
    shell.write(
        "own.yaml",
        "apiVersion: hagen.dev/v1\nkind: Overlay\npostgres: {main: {backup: daily}}\n",
    );
    shell
        .run("check b.yaml own.yaml")
        .prints("must be a map")
        .lacks("add `backup: {full: ");
}

#[test]
fn a_contradiction_hides_only_the_errors_of_its_own_item() {
    for fields in [
        "needs: {redis.absent: {}}",
        "replicas: {min: 3, max: 2}",
        "volumes: {media: {size: 1Gi}}",
    ] {
        draft_with_service(fields)
            .run("check b.yaml")
            .prints("add `backup: {full: ")
            .prints("the next run may find more");
    }
}

#[test]
fn an_invalid_image_is_not_also_missing() {
    Shell::with_blueprint(&format!(
        "{HEAD}postgres: {{main: {{image: example.com/patroni, pool: {{image: example.com/pool}}}}}}\n"
    ))
    .run("check b.yaml")
    .prints("error[BP019]")
    .lacks("BP041");
}

#[test]
fn an_unknown_key_hides_no_error() {
    draft_with_service("flavour: mild")
        .run("check b.yaml")
        .prints("`services.web.flavour` is not a field")
        .prints("add `backup: {full: ")
        .lacks("the next run may find more");
}

#[test]
fn a_destination_without_a_region_hides_no_error() {
    let shell = draft_with_service("port: 8080");
    shell.write(
        "own.yaml",
        "apiVersion: hagen.dev/v1\nkind: Overlay\nbackup: {store: {kind: s3, bucket: desk-backups}}\n",
    );
    shell
        .run("check b.yaml own.yaml")
        .prints("error[BP070]")
        .prints("add `backup: {full: ");
}

const TWO_REGIONS: &str = "apiVersion: hagen.dev/v1\nkind: Blueprint\nmetadata: {name: desk}\n\
    objectives: {rto: 4h, rpo: 1h}\n\
    regions: {home: {role: primary, zones: [a, b, c]}, west: {role: standby, zones: [d, e, f]}}\n\
    services: {web: {image: 'example.com/web:1', needs: {postgres.main: {}}}}\n\
    postgres: {main: {manager: cloudnative-pg, storage: {size: 50Gi}}}\n";

#[test]
fn a_standby_region_is_asked_for_what_a_secondary_region_needs() {
    Shell::with_blueprint(TWO_REGIONS)
        .run("check b.yaml")
        .prints("did you mean `secondary`?")
        .prints("`strategy` is missing")
        .prints("error[BP710]")
        .lacks("1 | apiVersion");
}

#[test]
fn a_misspelt_contact_is_shown_where_it_is_used() {
    let operations = "operations: {escalation: [on-call], contacts: {oncall: {respondWithin: 5m}}}";
    Shell::with_blueprint(&format!("{TWO_REGIONS}{operations}\n"))
        .run("check b.yaml")
        .prints("`on-call` is not a contact")
        .prints("did you mean `oncall`?")
        .lacks("the response time of");
}

#[test]
fn a_finding_about_a_missing_section_points_at_its_objective() {
    let service = "{image: 'example.com/web:1', replicas: {min: 1}, volumes: {/data: {claim: media}}}";
    let shell = Shell::with_blueprint(&format!(
        "{HEAD}objectives: {{rto: 4h, rpo: 1h}}\nservices: {{web: {service}}}\n"
    ));
    let report: Value = serde_json::from_str(&shell.run("check b.yaml --format json").out).unwrap();
    let mut findings = report["findings"].as_array().unwrap().iter();
    let finding = findings.find(|it| it["about"] == "claims.media.backup");
    assert_eq!(finding.map(|it| &it["line"]), Some(&json!(5)), "{report:#}");
}
