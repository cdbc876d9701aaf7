//! `hagen diff` as CI and people meet it: sources, exit codes, risks, what is printed.

use crate::support::{Shell, run_once};

const MINIMAL: &str = include_str!("../conformance/blueprints/patroni-minimal.yaml");
const TWO_REGIONS: &str = include_str!("two-regions.yaml");

/// A blueprint, and the tree that it renders to.
fn rendered_minimal() -> Shell {
    let shell = Shell::new();
    shell.write("blueprint.yaml", MINIMAL);
    run_once(&shell, "render blueprint.yaml -o out").exits(0);
    shell
}

/// The rendered objects, as `kubectl get -o yaml` would print them in a list.
fn write_dump(shell: &Shell, name: &str, edit: impl Fn(String) -> String) {
    let mut items = String::from("apiVersion: v1\nkind: List\nitems:\n");
    for file in shell.files("out") {
        if !file.contains("/kubernetes/") || file.ends_with("kustomization.yaml") {
            continue;
        }
        for document in edit(shell.read(&file))
            .split("---\n")
            .filter(|document| document.contains("\nkind: "))
        {
            for (at, line) in document.lines().enumerate() {
                items.push_str(if at == 0 { "- " } else { "  " });
                items.push_str(line);
                items.push('\n');
            }
        }
    }
    shell.write(name, &items);
}

#[test]
fn what_is_as_rendered_is_no_difference() {
    let shell = rendered_minimal();
    write_dump(&shell, "dump.yaml", |text| text);
    for source in ["out", "dump.yaml"] {
        let result = shell.run(&format!("diff blueprint.yaml --against {source}")).exits(0);
        assert!(result.out.starts_with("no difference; "), "{}", result.out);
    }
}

#[test]
fn a_leftover_is_found_unless_the_selection_leaves_out_some_objects() {
    const NOTE: &str = "does not look for leftover objects";
    let shell = rendered_minimal();
    write_dump(&shell, "dump.yaml", |text| text);
    shell.edit("blueprint.yaml", "  api:", "  web:");

    for flags in [
        "--skip docs",
        "--skip dns,terraform",
        "--only kubernetes,patroni,redis,alerts",
    ] {
        let result = shell.run(&format!("diff blueprint.yaml --against dump.yaml --verbose {flags}"));
        result.exits(1).prints("Deployment minimal/api").lacks(NOTE);
    }
    for flags in ["--skip redis", "--only kubernetes"] {
        let result = shell.run(&format!("diff blueprint.yaml --against dump.yaml --verbose {flags}"));
        result.exits(1).prints(NOTE).lacks("Deployment minimal/api");
    }
}

#[test]
fn a_change_is_named_with_its_risk_its_reason_and_the_line_that_it_comes_from() {
    let shell = rendered_minimal();
    let of_service = |text: &str| text.contains("\nkind: Deployment\n") && text.contains("component: service\n");
    write_dump(&shell, "dump.yaml", |text| {
        if of_service(&text) {
            text.replace("periodSeconds: 5", "periodSeconds: 55")
        } else {
            text
        }
    });
    let printed = shell.run("diff blueprint.yaml --against dump.yaml").exits(1).out;
    assert!(
        printed.contains("containers[api].startupProbe.periodSeconds: 55 -> 5"),
        "{printed}"
    );
    assert!(
        printed.contains("[rolling-restart]") && printed.contains("Kubernetes replaces every pod"),
        "{printed}"
    );
    let line = MINIMAL.lines().position(|line| line == "services:").unwrap() + 2;
    assert!(
        printed.contains(&format!("(blueprint.yaml:{line})")),
        "{line}: {printed}"
    );
    assert!(printed.contains("highest risk rolling-restart"), "{printed}");
    for (flags, status) in [
        ("--max-risk metadata", 1),
        ("--max-risk rolling-restart", 0),
        ("--exit-zero", 0),
        ("--format json", 1),
        ("--format markdown", 1),
        ("--unified", 1),
        // A gate that compared nothing must not let pass.
        ("--only dns", 2),
    ] {
        shell
            .run(&format!("diff blueprint.yaml --against dump.yaml {flags}"))
            .exits(status);
    }
    let json = shell
        .run("diff blueprint.yaml --against dump.yaml --format json")
        .exits(1)
        .out;
    let json: serde_json::Value = serde_json::from_str(&json).unwrap();
    assert_eq!(json["risk"], "rolling-restart");
    assert_eq!(json["differences"][0]["changes"][0]["before"], 55);
}

#[test]
fn objects_that_are_missing_and_those_left_over_are_named() {
    let shell = rendered_minimal();
    write_dump(&shell, "dump.yaml", |text| {
        let kept = text
            .split("---\n")
            .filter(|document| !document.contains("\nkind: NetworkPolicy\n"));
        kept.collect::<Vec<_>>().join("---\n")
    });
    let printed = shell.run("diff blueprint.yaml --against dump.yaml").exits(1);
    assert!(printed.out.contains("+ NetworkPolicy"), "{}", printed.out);
    assert!(
        printed
            .err
            .contains("the input has no NetworkPolicy, so each counts as new"),
        "{}",
        printed.err
    );
    write_dump(&shell, "dump.yaml", |text| {
        text.clone() + "---\n" + &text.replace("name: ", "name: old-")
    });
    let printed = shell.run("diff blueprint.yaml --against dump.yaml").exits(1).out;
    assert!(!printed.contains("~ "), "{printed}");
    assert!(
        printed.contains("- Deployment minimal/old-api  [brief-outage]"),
        "{printed}"
    );
    assert!(
        printed.contains("- StatefulSet minimal/old-postgres-main  [data-loss]"),
        "{printed}"
    );
}

/// Writes a workload in the namespace that does not belong to the blueprint.
fn write_foreign_workload(shell: &Shell, name: &str, kind: &str, spec: &str) {
    let object = format!(
        "apiVersion: v1\nkind: {kind}\nmetadata: {{name: legacy-7, namespace: minimal, labels: {{app: legacy}}}}\n\
         {spec}\n"
    );
    shell.write(name, &object);
}

#[test]
fn a_policy_that_cuts_off_what_others_run_is_an_outage_and_names_it() {
    let shell = rendered_minimal();
    write_dump(&shell, "dump.yaml", |text| {
        let kept = text
            .split("---\n")
            .filter(|document| !document.contains("name: namespace."));
        kept.collect::<Vec<_>>().join("---\n")
    });
    // Without such pods it is as dangerous as it was, and a note says what it does.
    let result = shell
        .run("diff blueprint.yaml --against dump.yaml --max-risk reload")
        .exits(0);
    assert!(
        result
            .out
            .contains("+ NetworkPolicy minimal/namespace.default-deny  [reload]"),
        "{}",
        result.out
    );
    assert!(
        result.err.contains("isolates every pod in the namespace"),
        "{}",
        result.err
    );
    write_foreign_workload(
        &shell,
        "pod.yaml",
        "Pod",
        "spec: {containers: [{name: a, image: a}]}\nstatus: {phase: Running}",
    );
    let against = "diff blueprint.yaml --against dump.yaml home=pod.yaml";
    let result = shell
        .run(&format!("{against} --max-risk failover --metrics m.prom"))
        .exits(1);
    assert!(
        result
            .out
            .contains("+ NetworkPolicy minimal/namespace.default-deny  [outage]"),
        "{}",
        result.out
    );
    assert!(result.out.contains("no traffic reaches Pod legacy-7"), "{}", result.out);
    assert!(
        shell.read("m.prom").contains("risk=\"outage\"} 2\n"),
        "{}",
        shell.read("m.prom")
    );
    shell.run(&format!("{against} --max-risk outage")).exits(0);
    let json = shell.run(&format!("{against} --format json")).exits(1).out;
    assert!(
        json.contains("\"risk\": \"outage\"") && json.contains("legacy-7"),
        "{json}"
    );
    assert!(
        shell
            .run(&format!("{against} --format markdown"))
            .exits(1)
            .out
            .contains("| outage |")
    );
    // Finished pods and pods on the host network are not affected.
    for spec in ["status: {phase: Succeeded}", "spec: {hostNetwork: true}"] {
        write_foreign_workload(&shell, "pod.yaml", "Pod", spec);
        shell.run(&format!("{against} --max-risk reload")).exits(0);
    }
}

#[test]
fn pod_security_that_refuses_what_others_run_is_an_outage() {
    let shell = rendered_minimal();
    write_dump(&shell, "dump.yaml", |text| {
        text.replace("    pod-security.kubernetes.io/enforce: restricted\n", "")
    });
    let against = "diff blueprint.yaml --against dump.yaml home=pod.yaml --max-risk reload";
    write_foreign_workload(&shell, "pod.yaml", "Pod", "spec: {containers: [{name: a, image: a}]}");
    let printed = shell.run(against).exits(1).out;
    assert!(
        printed.contains("~ Namespace minimal  [outage]") && printed.contains("Pod legacy-7"),
        "{printed}"
    );
    let hard = "securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}";
    let pod = "securityContext: {runAsNonRoot: true, seccompProfile: {type: RuntimeDefault}}";
    write_foreign_workload(
        &shell,
        "pod.yaml",
        "Pod",
        &format!("spec: {{{pod}, containers: [{{name: a, image: a, {hard}}}]}}"),
    );
    shell.run(against).exits(0);
}

#[test]
fn a_label_on_the_namespace_counts_where_something_obeys_it() {
    let shell = rendered_minimal();
    let with = |label: &str| {
        write_dump(&shell, "dump.yaml", |text| {
            text.replace(
                "\n  labels:\n    app.kubernetes.io/managed-by: hagen\n    app.kubernetes.io/part-of: minimal\n    \
                 hagen.dev/region: home\n    pod-security",
                &format!(
                    "\n  labels:\n    {label}: x\n    app.kubernetes.io/managed-by: hagen\n    \
                     app.kubernetes.io/part-of: minimal\n    hagen.dev/region: home\n    pod-security"
                ),
            )
        });
        shell.run("diff blueprint.yaml --against dump.yaml")
    };
    with("team").exits(0);
    with("kustomize.toolkit.fluxcd.io/name").exits(0);
    let printed = with("istio-injection").exits(1).out;
    assert!(
        printed.contains("metadata.labels.istio-injection") && printed.contains("[reload]"),
        "{printed}"
    );
}

#[test]
fn pods_that_wait_for_a_restart_are_a_difference_where_they_run_something_else() {
    let shell = rendered_minimal();
    let status = "status: {replicas: 1, updatedReplicas: 0, updateRevision: new}\n";
    write_dump(&shell, "dump.yaml", |text| {
        let add = |document: &str| {
            if document.contains("\nkind: StatefulSet\n") {
                format!("{}\n{status}", document.trim_end())
            } else {
                document.to_owned()
            }
        };
        text.split("---\n").map(add).collect::<Vec<_>>().join("---\n")
    });
    let result = shell.run("diff blueprint.yaml --against dump.yaml").exits(0);
    assert!(
        result
            .err
            .contains("1 pod of StatefulSet minimal/postgres-main waits for a restart"),
        "{}",
        result.err
    );
    // The pod tells what it runs.
    let text = shell.read("dump.yaml");
    let items: serde_json::Value = serde_yaml::from_str(&text).unwrap();
    let items = items["items"].as_array().unwrap();
    let set = items.iter().find(|item| item["kind"] == "StatefulSet").unwrap();
    let mut pod = set["spec"]["template"].clone();
    pod["apiVersion"] = "v1".into();
    pod["kind"] = "Pod".into();
    pod["metadata"]["name"] = "postgres-main-0".into();
    pod["metadata"]["namespace"] = "minimal".into();
    pod["metadata"]["ownerReferences"] = serde_json::json!([{"kind": "StatefulSet", "name": "postgres-main"}]);
    pod["metadata"]["labels"]["controller-revision-hash"] = "old".into();
    pod["spec"]["containers"][0]["ports"].as_array_mut().unwrap().reverse();
    shell.write("pod.json", &pod.to_string());
    let result = shell
        .run("diff blueprint.yaml --against dump.yaml home=pod.json")
        .exits(0);
    assert!(
        result.err.contains("a restart would not change what runs there"),
        "{}",
        result.err
    );
    pod["spec"]["containers"][0]["image"] = "registry.example.com/old:1".into();
    shell.write("pod.json", &pod.to_string());
    let printed = shell
        .run("diff blueprint.yaml --against dump.yaml home=pod.json")
        .exits(1)
        .out;
    assert!(printed.contains("status.updatedReplicas: 0 -> 1"), "{printed}");
}

#[test]
fn a_tree_and_a_revision_of_git_are_compared_object_by_object() {
    let shell = rendered_minimal();
    let git = |arguments: &str| {
        let mut command = std::process::Command::new("git");
        command
            .args(["-c", "user.name=t", "-c", "user.email=t@example.org"])
            .args(arguments.split(' '));
        assert!(
            command.current_dir(shell.path()).output().unwrap().status.success(),
            "{arguments}"
        );
    };
    git("init --quiet");
    git("add .");
    git("commit --quiet -m first");
    shell.run("diff blueprint.yaml --against git:HEAD").exits(0);
    shell.run("diff blueprint.yaml --against git:HEAD:out").exits(0);
    shell.write(
        "blueprint.yaml",
        &MINIMAL.replace("    # replicas: {min: 3, max: 9}", "    replicas: {min: 4, max: 9}"),
    );
    for source in ["git:HEAD", "out"] {
        let printed = shell
            .run(&format!("diff blueprint.yaml --against {source}"))
            .exits(1)
            .out;
        assert!(printed.contains("spec.replicas: 3 -> 4"), "{source}: {printed}");
    }
    for (source, cause) in [
        ("git:nowhere", "git:nowhere"),
        ("git:HEAD:elsewhere", "hagen.lock.json"),
        ("git:", "no revision"),
    ] {
        let printed = shell
            .run(&format!("diff blueprint.yaml --against {source}"))
            .exits(2)
            .err;
        assert!(
            printed.contains(cause) && printed.contains("help: "),
            "{source}: {printed}"
        );
    }
}

#[test]
fn a_source_that_cannot_be_read_is_named_and_the_others_are_shown() {
    let shell = rendered_minimal();
    write_dump(&shell, "dump.yaml", |text| {
        text.replace("periodSeconds: 5", "periodSeconds: 55")
    });
    shell.write("empty.yaml", "");
    shell.write("cut.json", "{\"kind\": \"List\", \"items\": [");
    shell.write("prose.yaml", "a: page\n");
    for (source, cause) in [
        ("empty.yaml", "it is empty"),
        ("cut.json", "invalid JSON"),
        ("prose.yaml", "does not recognise its content"),
        ("none.yaml", "No such file"),
    ] {
        let result = shell
            .run(&format!("diff blueprint.yaml --against dump.yaml {source}"))
            .exits(2);
        assert!(result.out.contains("periodSeconds: 55 -> 5"), "{}", result.out);
        assert!(
            result.err.contains(source) && result.err.contains(cause) && result.err.contains("help: "),
            "{}",
            result.err
        );
    }
    // Status 1 means differences alone.
    shell.write("broken.yaml", "apiVersion: hagen.dev/v1\nkind: Blueprint\n");
    shell.run("diff broken.yaml --against dump.yaml").exits(2);
}

#[test]
fn no_credential_is_in_any_output_and_equal_ones_can_be_distinguished_from_others() {
    let shell = rendered_minimal();
    let canary = "c4n4ry-5ecret";
    write_dump(&shell, "dump.yaml", |text| {
        text.replace(
            "      containers:\n",
            &format!(
                "      initContainers:\n        - name: first\n          image: x:1\n          env:\n            \
                 - {{name: DB_PASSWORD, value: {canary}}}\n            \
                 - {{name: URL, value: \"postgres://app:{canary}@db/x\"}}\n            \
                 - {{name: API_TOKEN, value: another-{canary}}}\n          args: [\"--password={canary}\"]\n      \
                 containers:\n"
            ),
        )
    });
    for flags in [
        "",
        "--unified",
        "--format json",
        "--format markdown",
        "--show-unmanaged",
    ] {
        let result = shell
            .run(&format!("diff blueprint.yaml --against dump.yaml {flags}"))
            .exits(1);
        assert!(
            !result.out.contains(canary) && !result.err.contains(canary),
            "{flags}: {}",
            result.out
        );
        assert!(
            result.out.contains("(secret 1)") && result.out.contains("(secret 3)"),
            "{flags}: {}",
            result.out
        );
        assert!(!result.out.contains("(secret 4)"), "{flags}: {}", result.out);
    }
}

#[test]
fn what_no_source_shows_is_reported() {
    let shell = Shell::new();
    shell.write("two.yaml", TWO_REGIONS);
    shell.run("render two.yaml -o out").exits(0);
    let objects = shell.read("out/eu-west-1/kubernetes/api.yaml");
    shell.write("eu.yaml", &objects);
    let printed = shell
        .run("diff two.yaml --against eu.yaml --max-risk data-loss")
        .exits(0)
        .err;
    assert!(
        printed.contains("no source shows them: objects of us-east-1, Route 53"),
        "{printed}"
    );
    // Several dumps of one cluster are one, and a file that is unknown keeps none of the others back.
    let half = |text: &str, kind: &str| {
        let kept = text
            .split("---\n")
            .filter(|document| document.contains("\nkind: Deployment\n") == (kind == "Deployment"));
        kept.collect::<Vec<_>>().join("---\n")
    };
    shell.write("dumps/a.yaml", &half(&objects, "Deployment"));
    shell.write("dumps/b.yaml", &half(&objects, "others"));
    let [one, two] =
        ["eu.yaml", "dumps"].map(|source| shell.run(&format!("diff two.yaml --against {source}")).exits(1).out);
    assert_eq!(one, two);
    shell.write("dumps/c.yaml", "a: page\n");
    let result = shell.run("diff two.yaml --against dumps").exits(2);
    assert!(
        result.out == one
            && result
                .err
                .contains("dumps/c.yaml: hagen does not recognise its content"),
        "{}",
        result.err
    );
    // A file of no region, and one of another system.
    shell.write("none.yaml", "apiVersion: v1\nkind: List\nitems: []\n");
    let result = shell.run("diff two.yaml --against eu.yaml none.yaml").exits(2);
    assert!(
        result.out.contains("eu-west-1") && result.err.contains("us-east-1=none.yaml"),
        "{}{}",
        result.out,
        result.err
    );
    shell
        .run("diff two.yaml --against eu.yaml us-east-1=none.yaml")
        .exits(1);
    // Next to other sources it counts as part of them, and the output says so.
    shell.write("beside/a.yaml", &objects);
    shell.write("beside/none.yaml", "apiVersion: v1\nkind: List\nitems: []\n");
    let result = shell.run("diff two.yaml --against beside").exits(1);
    assert!(
        result.out == one && result.err.contains("beside/none.yaml does not name its region"),
        "{}{}",
        result.out,
        result.err
    );
    shell.run("diff two.yaml --against mars=none.yaml").exits(2);
}

#[test]
fn what_goes_by_another_name_is_moved() {
    let shell = rendered_minimal();
    shell.write("blueprint.yaml", &MINIMAL.replace("\n  api:\n", "\n  web:\n"));
    let printed = shell.run("diff blueprint.yaml --against out").exits(1).out;
    assert!(
        printed.contains("> Deployment minimal/web (was Deployment minimal/api)  [brief-outage]"),
        "{printed}"
    );
    assert!(
        printed.contains("6 moved; ") && !printed.contains("left over"),
        "{printed}"
    );
    let json = shell
        .run("diff blueprint.yaml --against out --format json")
        .exits(1)
        .out;
    assert!(
        json.contains("\"moved_from\": \"ServiceAccount minimal/api\""),
        "{json}"
    );
}

#[test]
fn what_others_applied_is_reported_as_an_adoption() {
    let shell = rendered_minimal();
    let fields =
        "  managedFields: [{manager: kubectl-client-side-apply, operation: Update, fieldsV1: {'f:spec': {}}}]\n";
    write_dump(&shell, "dump.yaml", |text| {
        text.replace("\nmetadata:\n", &format!("\nmetadata:\n{fields}"))
    });
    let printed = shell.run("diff blueprint.yaml --against dump.yaml").exits(0).err;
    assert!(printed.contains("hagen does not yet manage"), "{printed}");
    assert!(
        printed.contains("kubectl-client-side-apply: ") && printed.contains("--force-conflicts"),
        "{printed}"
    );
}

#[test]
fn more_records_than_the_budget_allows_stop_whatever_risk_is_allowed() {
    let shell = Shell::new();
    shell.write("two.yaml", TWO_REGIONS);
    shell.run("render two.yaml -o out").exits(0);
    let mut records = Vec::new();
    for file in shell
        .files("out")
        .iter()
        .filter(|file| file.contains("/dns/") && file.ends_with(".json"))
    {
        let batch: serde_json::Value = serde_json::from_str(&shell.read(file)).unwrap();
        let changes = batch
            .pointer("/ChangeBatch/Changes")
            .and_then(|changes| changes.as_array().cloned());
        records.extend(
            changes
                .unwrap_or_default()
                .into_iter()
                .map(|change| change["ResourceRecordSet"].clone()),
        );
    }
    assert!(records.len() >= 10, "{}", records.len());
    let run = |changed: usize, flags: &str| {
        let mut records = records.clone();
        for record in records.iter_mut().take(changed) {
            record["TTL"] = 77.into();
        }
        shell.write(
            "records.json",
            &serde_json::json!({ "ResourceRecordSets": records }).to_string(),
        );
        shell.run(&format!(
            "diff two.yaml --only dns --max-risk data-loss --against records.json {flags}"
        ))
    };
    run(1, "").exits(0);
    let printed = run(records.len(), "").exits(1).err;
    assert!(
        printed.contains("exceeds the change budget of 30 %") && printed.contains("`--change-budget 100`"),
        "{printed}"
    );
    run(records.len(), "--change-budget 100").exits(0);
}

#[test]
fn a_watch_leaves_metrics_whatever_it_finds() {
    let shell = rendered_minimal();
    write_dump(&shell, "dump.yaml", |text| {
        text.replace("periodSeconds: 5", "periodSeconds: 55")
    });
    shell
        .run("diff blueprint.yaml --against dump.yaml --exit-zero --metrics drift.prom")
        .exits(0);
    let metrics = shell.read("drift.prom");
    for line in [
        "hagen_diff_differences{blueprint=\"minimal\",risk=\"data-loss\"} 0\n",
        "# TYPE hagen_diff_same gauge\n",
        "hagen_diff_unread_sources{blueprint=\"minimal\"} 0\n",
        "hagen_diff_artifact_differences{blueprint=\"minimal\",region=\"home\",artifact=\"home/kubernetes/api.yaml\",\
         risk=\"rolling-restart\"} 1\n",
    ] {
        assert!(metrics.contains(line), "{line}: {metrics}");
    }
    shell
        .run("diff blueprint.yaml --against dump.yaml none.yaml --exit-zero --metrics drift.prom")
        .exits(2);
    assert!(
        shell
            .read("drift.prom")
            .contains("hagen_diff_unread_sources{blueprint=\"minimal\"} 1\n")
    );
    assert!(
        !shell.read("drift.prom").contains("} 0\n"),
        "what was not read may differ"
    );
    shell
        .run("diff blueprint.yaml --against none.yaml --metrics drift.prom")
        .exits(2);
    assert!(
        !shell.read("drift.prom").contains("differences"),
        "{}",
        shell.read("drift.prom")
    );
    shell
        .run("diff bad.yaml --against dump.yaml --metrics drift.prom")
        .exits(2);
    assert!(!shell.path().join("drift.prom").exists());
    let failed = shell
        .run("diff blueprint.yaml --against dump.yaml --metrics nowhere/drift.prom")
        .exits(2)
        .err;
    assert!(failed.contains("nowhere/drift.prom"), "{failed}");
}

#[test]
fn reports_for_programs_have_the_schema_that_is_printed() {
    let shell = rendered_minimal();
    let schema: serde_json::Value = serde_json::from_str(&shell.run("schema --diff").exits(0).out).unwrap();
    let schema = jsonschema::validator_for(&schema).unwrap();
    write_dump(&shell, "dump.yaml", |text| {
        text.replace("periodSeconds: 5", "periodSeconds: 55")
    });
    shell.write("renamed.yaml", &MINIMAL.replace("\n  api:\n", "\n  web:\n"));
    for (blueprint, source, status) in [
        ("blueprint.yaml", "out", 0),
        ("blueprint.yaml", "dump.yaml", 1),
        ("renamed.yaml", "out", 1),
    ] {
        let report = shell
            .run(&format!("diff {blueprint} --against {source} --format json"))
            .exits(status)
            .out;
        let report: serde_json::Value = serde_json::from_str(&report).unwrap();
        assert!(schema.is_valid(&report), "{report}");
    }
}

#[test]
fn the_layout_of_redis_is_compared_by_who_serves_what() {
    let shell = Shell::new();
    shell.write(
        "hosts.yaml",
        include_str!("../../examples/data-on-hosts/blueprint.yaml"),
    );
    shell.run("render hosts.yaml -o out").exits(0);
    let roles: serde_json::Value = serde_json::from_str(&shell.read("out/home/redis/sessions/roles.json")).unwrap();
    let id = |name: &str| format!("{:0>40}", name.rsplit('-').next().unwrap());
    // As CLUSTER NODES prints it; `swapped` says of which shard the replica is the primary.
    let nodes = |swapped: Option<usize>| {
        let mut text = String::new();
        for node in roles["nodes"].as_array().unwrap() {
            let name = node["name"].as_str().unwrap();
            let shard = node["shard"].as_u64().unwrap() as usize;
            let of = &roles["shards"][shard];
            let mut primary = of["primary"].as_str().unwrap();
            let mut replica = of["replicas"][0].as_str().unwrap();
            if swapped == Some(shard) {
                std::mem::swap(&mut primary, &mut replica);
            }
            let rest = if name == primary {
                format!("master - 0 0 1 connected {}-{}", of["first"], of["last"])
            } else {
                format!("slave {} 0 0 1 connected", id(primary))
            };
            text += &format!(
                "{} {}:{}@16379 {rest}\n",
                id(name),
                node["host"].as_str().unwrap(),
                node["port"]
            );
        }
        text
    };
    shell.write("nodes.txt", &nodes(None));
    shell.run("diff hosts.yaml --against nodes.txt").exits(0);
    shell.write("nodes.txt", &nodes(Some(1)));
    let printed = shell.run("diff hosts.yaml --against nodes.txt").exits(1).out;
    assert!(
        printed.contains("shards[1].primary: \"redis-6\" -> \"redis-2\"") && printed.contains("[failover]"),
        "{printed}"
    );
    assert!(
        printed.contains("failback.sh") && !printed.contains("replicas"),
        "{printed}"
    );
    // One that is gone, one that failed, one that nobody declared.
    let lines: Vec<String> = nodes(None).lines().skip(1).map(str::to_owned).collect();
    let text = lines
        .join("\n")
        .replacen("slave", "slave,fail", 1)
        .replacen("10.0.3.21", "10.9.9.9", 1);
    shell.write("nodes.txt", &text);
    let printed = shell.run("diff hosts.yaml --against nodes.txt").exits(1).out;
    for part in [
        "shards[0].primary",
        "nodes[redis-1]",
        ".state: \"failed\" -> \"ok\"",
        "nodes[10.9.9.9:6379]",
    ] {
        assert!(printed.contains(part), "{part}: {printed}");
    }
    // A primary that failed, and that nobody took over from, serves nothing.
    shell.write("nodes.txt", &nodes(None).replacen("master", "master,fail", 1));
    let printed = shell.run("diff hosts.yaml --against nodes.txt").exits(1).out;
    assert!(
        printed.contains("no node serves these slots") && printed.contains("[brief-outage]"),
        "{printed}"
    );
    shell.write("nodes.txt", &nodes(None).replace("10.0.", "10.9."));
    let printed = shell.run("diff hosts.yaml --against nodes.txt").exits(2).err;
    assert!(
        printed.contains("these nodes belong to no rendered Redis cluster"),
        "{printed}"
    );
}

#[test]
fn only_kubernetes_names_the_datastores_that_it_leaves_out() {
    let shell = rendered_minimal();
    shell
        .run("diff blueprint.yaml --against out --only kubernetes")
        .exits(0)
        .prints("objects of postgres.main: add `postgres`")
        .lacks("no difference");
    shell
        .run("diff blueprint.yaml --against out --only kubernetes,postgres")
        .exits(0)
        .prints("no difference")
        .lacks("not compared");
}

#[test]
fn live_sources_that_do_not_answer_are_named() {
    let shell = Shell::new();
    shell.write("two.yaml", TWO_REGIONS);
    for (flags, cause) in [
        (
            "--live --endpoint prometheus=http://x:c4n4ry@127.0.0.1:1",
            "the address contains credentials",
        ),
        (
            "--against x --push http://x:c4n4ry@127.0.0.1:1/metrics",
            "the address contains credentials",
        ),
        (
            "--live --endpoint redis=127.0.0.1:1",
            "the addresses of Redis nodes come from the blueprint",
        ),
        ("--live --endpoint prometheus", "KIND/NAME=ADDRESS"),
        (
            "--live two.yaml",
            "possible values: kubernetes, route53, prometheus, patroni, redis",
        ),
        ("--live --timeout 5", "use `5s` for seconds"),
        ("--endpoint kubernetes=x", "--live"),
        ("", "`--against FILE…` for the output of other programs"),
    ] {
        let printed = shell.run(&format!("diff two.yaml {flags}")).exits(2).err;
        assert!(printed.contains(cause), "{flags}: {printed}");
    }
    shell.write("minimal.yaml", MINIMAL);
    // Each requested kind needs its own data; another kind does not make up for it.
    super::live::run_with(&shell, "KUBECONFIG=missing", "diff minimal.yaml --live redis,patroni")
        .exits(2)
        .prints("nothing is rendered for redis")
        .prints("kubernetes/home: no file of KUBECONFIG exists");
    let printed = shell
        .run("diff two.yaml --live prometheus --endpoint prometheus=http://127.0.0.1:1 --timeout 2s")
        .exits(2)
        .err;
    assert!(
        printed.contains("prometheus/us-east-1: http://127.0.0.1:1/api/v1/rules: "),
        "{printed}"
    );
    assert!(printed.contains("HAGEN_PROMETHEUS_AUTHORIZATION"), "{printed}");
}

#[test]
fn hostile_sources_end_nothing_and_smuggle_nothing() {
    let shell = Shell::new();
    shell.write("two.yaml", TWO_REGIONS);
    // A chain of operators is a tree as deep as it is long.
    let chain = format!("a{}", " or a".repeat(10_000));
    let rules = serde_json::json!({"groups": [{"name": "g", "rules": [{"alert": "A", "expr": chain}]}]});
    shell.write("chain.json", &rules.to_string());
    shell.run("diff two.yaml --against us-east-1=chain.json").exits(1);
    // Nothing of a zone is nothing, and half of it is not all of it.
    shell.write("none.json", r#"{"ResourceRecordSets": []}"#);
    let printed = shell
        .run("diff two.yaml --only dns --against none.json --max-risk data-loss")
        .exits(1);
    assert!(
        printed
            .err
            .contains("the system is new or the sources show another system"),
        "{}",
        printed.err
    );
    shell.write("half.json", r#"{"ResourceRecordSets": [], "IsTruncated": true}"#);
    let printed = shell.run("diff two.yaml --only dns --against half.json").exits(2).err;
    assert!(printed.contains("only the first part of the answer"), "{printed}");
    // Names that others chose write no lines of their own.
    shell.write(
        "hosts.yaml",
        include_str!("../../examples/data-on-hosts/blueprint.yaml"),
    );
    let config =
        serde_json::json!({"ttl": 30, "loop_wait": 10, "retry_timeout": 10, "x\n::error::spoof\u{1b}[2K; rm -rf |": 1});
    shell.write("config.json", &config.to_string());
    for format in ["human", "markdown", "json"] {
        let printed = shell
            .run(&format!("diff hosts.yaml --against config.json --format {format}"))
            .exits(1)
            .out;
        assert!(
            !printed.contains('\u{1b}') && !printed.lines().any(|line| line.starts_with("::error")),
            "{printed}"
        );
        assert!(!printed.contains("--set x"), "{printed}");
    }
    // One object occurs twice, with different content.
    let one = shell_objects("registry.example.com/a:1");
    let two = shell_objects("registry.example.com/b:1");
    shell.write("twice.yaml", &format!("{one}---\n{two}"));
    shell.write("minimal.yaml", MINIMAL);
    let printed = shell.run("diff minimal.yaml --against home=twice.yaml").exits(2).err;
    assert!(printed.contains("which of them is deployed?"), "{printed}");
}

/// A Deployment of the minimal blueprint with an image.
fn shell_objects(image: &str) -> String {
    format!(
        "apiVersion: apps/v1\nkind: Deployment\nmetadata: {{name: api, namespace: minimal}}\nspec:\n  \
         template: {{spec: {{containers: [{{name: api, image: '{image}'}}]}}}}\n"
    )
}

#[test]
fn links_and_pipes_in_directories_are_not_followed() {
    let shell = rendered_minimal();
    shell.write("outside.txt", "TOP-SECRET\n");
    std::fs::remove_file(shell.path().join("out/README.md")).unwrap();
    std::os::unix::fs::symlink(shell.path().join("outside.txt"), shell.path().join("out/README.md")).unwrap();
    let printed = shell.run("diff blueprint.yaml --against out").exits(1).out;
    assert!(
        !printed.contains("TOP-SECRET") && printed.contains("+ README.md"),
        "{printed}"
    );
    shell.write("dumps/a.yaml", "apiVersion: v1\nkind: List\nitems: []\n");
    std::os::unix::fs::symlink(shell.path().join("outside.txt"), shell.path().join("dumps/b.txt")).unwrap();
    let printed = shell.run("diff blueprint.yaml --against home=dumps").exits(2).err;
    assert!(printed.contains("dumps/b.txt: it is not a regular file"), "{printed}");
    // A file of metrics goes to where it was named, not where a link beside it leads.
    shell.write("victim", "precious");
    std::os::unix::fs::symlink(shell.path().join("victim"), shell.path().join("h.prom.tmp")).unwrap();
    shell
        .run("diff blueprint.yaml --against out --exit-zero --metrics h.prom")
        .exits(0);
    assert_eq!(shell.read("victim"), "precious");
    assert!(shell.read("h.prom").contains("hagen_diff_same"));
}
