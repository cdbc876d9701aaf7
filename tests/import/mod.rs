//! `hagen import`. The consumer `shop` runs it against a real API server.

mod client_files;
mod clusters;
mod managed;
mod migration;
mod objectives;
mod source_servers;

use crate::support::{RunResult, Shell, sample};

const LEDGER: &str = include_str!("ledger.yaml");

fn import_manifests(manifests: &str) -> Shell {
    let shell = Shell::new();
    shell.write("k8s/all.yaml", manifests);
    shell.run("import k8s --namespace ledger -o b.yaml").exits(0);
    shell
}

#[test]
fn the_first_diff_has_only_labels() {
    let shell = import_manifests(LEDGER);
    shell
        .run("diff b.yaml --against k8s --max-risk metadata")
        .exits(0)
        .prints("only hagen's labels: 9")
        .lacks("spec.");
    let text = shell.read("b.yaml");
    for part in [
        "servicePort: 80",
        "autoscale: {cpu: '70%'}",
        "VERSION: '1.10'",
        "services.queue: {}",
        "services.web: {}",
        "ConfigMap: settings",
        "load-balancer-scheme",
    ] {
        assert!(text.contains(part), "{part} in {text}");
    }
}

#[test]
fn a_field_changes_what_it_names_and_nothing_else() {
    let shell = import_manifests(LEDGER);
    shell.edit("b.yaml", "VERSION: '1.10'", "VERSION: '1.11'");
    shell
        .run("diff b.yaml --against k8s --max-risk reload")
        .exits(1)
        .prints("env[VERSION].value")
        .prints("only hagen's labels: 8");
}

#[test]
fn no_credential_reaches_the_blueprint() {
    let secrets = LEDGER
        .replace(
            "{name: java.opts, value: -Xmx1g}",
            "{name: DB_PASSWORD, value: hunter22}",
        )
        .replace(
            "args: [close]",
            "args: [--password, hunter22, --token=hunter22, 'postgres://a:hunter22@db/x']",
        )
        .replace(
            "tcpSocket: {port: 8080}",
            "exec: {command: [psql, 'postgres://a:hunter22@db/x']}",
        );
    let shell = import_manifests(&secrets);
    let text = shell.read("b.yaml");
    assert!(
        !text.contains("hunter22") && text.contains("create the Secret web-imported with: DB_PASSWORD"),
        "{text}"
    );
    assert!(
        text.contains("postgres://a:$(IMPORTED_3)@db/x") && text.contains("`liveness` is left out"),
        "{text}"
    );
    shell.run("diff b.yaml --against k8s").lacks("hunter22");
}

#[test]
fn credentials_are_found_in_the_forms_that_applications_use() {
    let variables = [
        "SECRET_KEY_BASE, value: Hunter22",
        "REDISCLI_AUTH, value: Hunter22",
        "DB_PASSWORD_RO, value: Hunter22",
        "ADMIN_PASSWORD, value: '$Hunter22'",
        "JAVA_OPTS, value: -Xmx1g -Ddb.password=Hunter22",
        "DB, value: 'Server=db;Password=Hunter22;Database=x'",
        "DB, value: 'jdbc:mysql://db/x?user=a&password=Hunter22'",
        "DB, value: 'root:Hunter22@tcp(db:3306)/x'",
        "HEADERS, value: Authorization=Bearer Hunter22",
        r#"CONFIG, value: '{"db":{"password":"Hunter22"}}'"#,
    ];
    for variable in sample(variables, 4) {
        let shell = import_manifests(&LEDGER.replace("java.opts, value: -Xmx1g", variable));
        assert!(!shell.read("b.yaml").contains("Hunter22"), "{variable}");
        shell
            .run("diff b.yaml --against k8s")
            .prints("web-imported")
            .lacks("Hunter22");
    }
    let server = import_manifests(&LEDGER.replace("args: [close]", "args: [--requirepass, Hunter22]"));
    server
        .run("diff b.yaml --against k8s")
        .prints("--requirepass")
        .lacks("Hunter22");
    let names_one = import_manifests(&LEDGER.replace("args: [close]", "args: [--tls-secret=web-tls]"));
    assert!(names_one.read("b.yaml").contains("--tls-secret=web-tls"));
}

#[test]
fn what_is_left_out_is_named() {
    let odd = LEDGER
        .replace("metadata: {name: logs}", "metadata: {name: logs, namespace: other}")
        .replace("{name: seed}", "{name: seed.v2}");
    let text = import_manifests(&odd).read("b.yaml");
    assert!(
        text.contains("have workloads: other (1)") && text.contains("Job seed.v2, but does not render it"),
        "{text}"
    );
}

#[test]
fn a_blueprint_is_not_overwritten_and_nothing_is_no_success() {
    let shell = import_manifests(LEDGER);
    shell.run("import k8s -o b.yaml").exits(2).prints("already exists");
    shell.write("none.yaml", "apiVersion: v1\nkind: List\nitems: []\n");
    shell.run("import none.yaml").exits(2).prints("no workload");
    shell.run("import missing.yaml").exits(2);
}

#[test]
fn patroni_and_route_53_become_proposals() {
    let shell = Shell::new();
    shell.write(
        "patroni.yaml",
        "ttl: 40\nloop_wait: 10\nsynchronous_mode: true\npostgresql: {parameters: {max_connections: 250}}\n",
    );
    let target = r#""AliasTarget": {"DNSName": "a-1.elb.eu-west-1.amazonaws.com."}"#;
    let sets = format!(
        r#"{{"Name": "example.com.", "Type": "SOA"}},
        {{"Name": "api.example.com.", "Type": "A", "Failover": "PRIMARY", {target}}}"#
    );
    shell.write("zone.json", &format!(r#"{{"ResourceRecordSets": [{sets}]}}"#));
    shell
        .run("import patroni.yaml zone.json")
        .exits(0)
        .prints("replication: synchronous")
        .prints("ttl: '40s'")
        .prints("api: {routing: failover}")
        .prints("kind: network");
}

/// The ledger with this script as a probe and as the argument of a job.
fn with_script(script: &str) -> Shell {
    let command = serde_json::json!(["python", "-c", script]);
    let probed = LEDGER.replace("tcpSocket: {port: 8080}", &format!("exec: {{command: {command}}}"));
    import_manifests(&probed.replace("args: [close]", &format!("args: {command}")))
}

fn has_only_labels(shell: &Shell) {
    shell
        .run("diff b.yaml --against k8s --max-risk metadata")
        .exits(0)
        .lacks("spec.");
}

#[test]
fn code_that_fetches_a_credential_is_kept() {
    let scripts = [
        "connect(user='app', password=os.environ['DB_PASSWORD'])",
        "settings = {'password': os.environ.get(\"DB_PASSWORD\", '')}\nparams = {'apiKey': self.api_key}",
        "connect({user: 'app', password: process.env.DB_PASSWORD})",
        "pw = open('/run/secrets/db').read().strip()\nconnect(user='app', password=pw)",
        "api_key = vault.fetch_key()",
        "curl --user probe:$(< $LOGIN_FILE) localhost; curl -u probe:${LOGIN} localhost",
        "curl -u probe:$password localhost",
    ];
    for script in sample(scripts, 4) {
        has_only_labels(&with_script(script));
    }
    has_only_labels(&import_manifests(
        &LEDGER.replace("java.opts, value: -Xmx1g", "MYSQL_ALLOW_EMPTY_PASSWORD, value: '1'"),
    ));
}

#[test]
fn the_digest_of_an_image_is_no_credential() {
    let image = format!(
        "example.com/kube-webhook-certgen:v1.6.9@sha256:{}",
        "01038e7de14b78d7".repeat(4)
    );
    assert!(render_service(&import_manifests(&LEDGER.replace("rabbitmq:4", &image)), "queue").contains(&image));
}

#[test]
fn a_credential_in_code_is_not_kept() {
    let scripts = [
        "connect(user='app', password='Hunter22')",
        "connect(user='app', password=os.environ.get('DB_PASSWORD', 'Hunter22'))",
        "password = os.getenv('DB_PASSWORD') or 'Hunter22'",
        "connect({password: process.env.DB_PASSWORD || 'Hunter22'})",
        "password = decode('Hunter22')",
        "connect(password=os.environ['A'], token='Hunter22')",
        "psql host=db password=Hunter22()",
        "curl --user probe:${LOGIN:-Hunter22} localhost",
        "psql host=db password=self.Hunter22",
    ];
    for script in sample(scripts, 4) {
        assert!(!with_script(script).read("b.yaml").contains("Hunter22"), "{script}");
    }
    let later = import_manifests(&LEDGER.replace("[close]", r#"[-c, "password = decode('x')", --token=Hunter22]"#));
    assert!(!later.read("b.yaml").contains("Hunter22"));
}

#[test]
fn of_two_definitions_import_and_diff_take_the_last() {
    let shell = Shell::new();
    shell.write("k8s/a.yaml", LEDGER);
    shell.write("k8s/b.yaml", &LEDGER.replace("rabbitmq:4", "rabbitmq:5"));
    shell
        .run("import k8s -o b.yaml")
        .exits(0)
        .prints("StatefulSet queue differs between k8s/a.yaml and k8s/b.yaml")
        .prints("6 of 6");
    assert!(shell.read("b.yaml").contains("rabbitmq:5"));
    shell
        .run("diff b.yaml --against k8s")
        .exits(2)
        .prints("compares the last one")
        .lacks("rolling-restart");
}

#[test]
fn what_kubernetes_would_refuse_is_reported_by_import() {
    let shell = import_manifests(&LEDGER.replace("containerPort: 8080", "containerPort: PORT"));
    assert!(
        shell
            .read("b.yaml")
            .contains("Deployment web, but does not render it: its port is the text `PORT`")
    );
    shell.run("render b.yaml -o out").exits(0);
    shell.write(
        "odd.yaml",
        &LEDGER.replace("serviceName: queue", "serviceName: queue\n  minReadySeconds: soon"),
    );
    shell
        .run("import odd.yaml -o odd-b.yaml")
        .exits(1)
        .prints("minReadySeconds")
        .prints("is not valid yet");
}

#[test]
fn a_full_disk_is_named() {
    let shell = import_manifests(LEDGER);
    for line in ["import k8s", "graph b.yaml"] {
        let Ok(full) = std::fs::File::options().write(true).open("/dev/full") else {
            return;
        };
        let output = shell.command(line).stdout(full).output().unwrap();
        RunResult::new(line, output)
            .exits(2)
            .prints("cannot write standard output")
            .lacks("Imported ");
    }
}

#[test]
fn the_label_part_of_is_kept() {
    let labelled =
        |name: &str, system: &str| format!("{{name: {name}, labels: {{app.kubernetes.io/part-of: {system}}}}}");
    let one = LEDGER.replace(
        "metadata: {name: mailer}",
        &format!("metadata: {}", labelled("mailer", "books")),
    );
    assert!(
        import_manifests(&one)
            .read("b.yaml")
            .contains("metadata: {name: ledger}")
    );
    let mailer = one
        .split("---\n")
        .find(|object| object.contains("part-of: books"))
        .unwrap();
    assert!(
        import_manifests(mailer)
            .read("b.yaml")
            .contains("metadata: {name: books}")
    );
    let several = one
        .replace(
            "metadata: {name: logs}",
            &format!("metadata: {}", labelled("logs", "platform")),
        )
        .replace(
            "metadata: {name: web-hpa}",
            &format!("metadata: {}", labelled("web-hpa", "books")),
        );
    import_manifests(&several)
        .run("diff b.yaml --against k8s")
        .prints("only hagen's labels: 9")
        .lacks("part-of\"]");
}

fn render_service(shell: &Shell, service: &str) -> String {
    shell.run("render b.yaml -o out --only kubernetes").exits(0);
    shell.read(&format!("out/main/kubernetes/{service}.yaml"))
}

#[test]
fn hooks_of_helm_are_named_and_none_runs_at_the_wrong_time() {
    let with = |hook: &str| {
        let metadata = format!("metadata: {{name: seed, annotations: {{helm.sh/hook: {hook}}}}}");
        import_manifests(&LEDGER.replace("metadata: {name: seed}", &metadata)).read("b.yaml")
    };
    assert!(with("pre-upgrade").contains("Helm runs it as a hook (pre-upgrade)"));
    assert!(with("pre-delete").contains("Job seed is not imported: Helm runs it only as a hook (pre-delete)"));
}

#[test]
fn a_stopped_workload_stays_stopped_under_its_autoscaler() {
    let shell = import_manifests(&LEDGER.replacen("spec:\n  selector:", "spec:\n  replicas: 0\n  selector:", 1));
    assert!(
        shell.read("b.yaml").contains("It is stopped") && render_service(&shell, "web").contains("  replicas: 0\n")
    );
}

#[test]
fn a_variable_that_occurs_twice_keeps_both_places() {
    let shell = import_manifests(&LEDGER.replace("java.opts, value: -Xmx1g", "VERSION, value: second"));
    let text = render_service(&shell, "web");
    assert!(text.find("API_TOKEN").unwrap() < text.find("second").unwrap(), "{text}");
    has_only_labels(&shell);
}

#[test]
fn an_anti_affinity_counts_as_a_spread_if_it_selects_the_own_pods() {
    for (app, spread) in [("mailer", "hard"), ("web", "none")] {
        let selector = format!("{{matchExpressions: [{{key: app, operator: In, values: [{app}]}}]}}");
        let term = format!("{{topologyKey: kubernetes.io/hostname, labelSelector: {selector}}}");
        let rule =
            format!("affinity: {{podAntiAffinity: {{requiredDuringSchedulingIgnoredDuringExecution: [{term}]}}}}");
        let shell = import_manifests(&LEDGER.replace("terminationGracePeriodSeconds: 90", &rule));
        has_only_labels(&shell);
        let blueprint: serde_json::Value = serde_yaml::from_str(&shell.read("b.yaml")).unwrap();
        assert_eq!(blueprint["services"]["mailer"]["spread"]["node"], spread);
    }
}

#[test]
fn a_word_that_looks_like_a_placeholder_is_kept_and_named() {
    let odd = LEDGER
        .replace("java.opts, value: -Xmx1g", "MODE, value: TODO")
        .replace("[close]", "[close, <month>]");
    let shell = import_manifests(&odd);
    has_only_labels(&shell);
    assert!(shell.read("b.yaml").contains("`TODO` looks like a placeholder"));
}
