//! Workers, jobs, composed variables, files and objectives, on the example of the shop. The consumer `shop` applies it.

use serde::Deserialize;
use serde_json::{Value, json};

use crate::support::Shell;

const SHOP: &str = include_str!("../../examples/shop/blueprint.yaml");

/// The objects of a file of the primary region.
fn objects(overlay: &str, file: &str) -> Vec<Value> {
    let shell = Shell::with_overlay(SHOP, overlay);
    shell.run("render b.yaml o.yaml -o out --only kubernetes").exits(0);
    let text = shell.read(&format!("out/eu-central-1/kubernetes/{file}.yaml"));
    serde_yaml::Deserializer::from_str(&text)
        .map(|document| Value::deserialize(document).unwrap())
        .collect()
}

fn of_kind<'a>(all: &'a [Value], kind: &str) -> &'a Value {
    all.iter().find(|object| object["kind"] == kind).unwrap_or(&Value::Null)
}

fn container(all: &[Value]) -> &Value {
    &of_kind(all, "Deployment")["spec"]["template"]["spec"]["containers"][0]
}

#[test]
fn a_worker_has_no_service_and_only_the_probes_that_are_written() {
    let all = objects("", "worker");
    assert!(of_kind(&all, "Service").is_null());
    assert_eq!(
        of_kind(&all, "PodMonitor")["spec"]["podMetricsEndpoints"][0]["portNumber"],
        9090
    );
    assert_eq!(
        container(&all)["livenessProbe"]["exec"]["command"],
        json!(["bin/worker", "alive"])
    );
    assert!(container(&all)["readinessProbe"].is_null() && container(&all)["lifecycle"].is_null());
    let egress = of_kind(&all, "NetworkPolicy")["spec"]["egress"].to_string();
    assert!(egress.contains("587") && egress.contains("10.0.0.0/8"), "{egress}");
    let bare = objects("services: {worker: {probes: null, metrics: null}}", "worker");
    assert!(container(&bare)["livenessProbe"].is_null() && container(&bare)["ports"].is_null());
    assert!(of_kind(&bare, "NetworkPolicy")["spec"]["ingress"].is_null());
}

#[test]
fn callers_use_the_port_of_the_service_and_policies_that_of_the_pod() {
    let overlay = "services: {api: {servicePort: 80}}";
    let caller = objects(overlay, "storefront");
    assert_eq!(of_kind(&caller, "ConfigMap")["data"]["API_BASE"], "http://api:80/v1");
    let rules = of_kind(&caller, "NetworkPolicy")["spec"]["egress"].as_array().unwrap();
    let ports = json!([{"protocol": "TCP", "port": 8080}, {"protocol": "TCP", "port": 8081}]);
    assert!(rules.iter().any(|rule| rule["ports"] == ports), "{rules:?}");
    assert_eq!(
        of_kind(&objects(overlay, "api"), "Service")["spec"]["ports"][0]["port"],
        80
    );
}

#[test]
fn a_release_job_gets_a_new_name_only_when_it_changes() {
    let name = |overlay| of_kind(&objects(overlay, "migrate"), "Job")["metadata"]["name"].clone();
    assert_eq!(name(""), name("services: {api: {replicas: {min: 4}}}"));
    assert_ne!(name(""), name("services: {migrate: {args: [--all]}}"));
    assert_ne!(
        name(""),
        name("postgres: {main: {endpoint: other.abc.eu-central-1.rds.amazonaws.com}}")
    );
}

#[test]
fn jobs_run_only_in_the_primary_region_and_move_with_a_failover() {
    let second = "strategy: active-passive\nregions: {eu-west-1: {role: secondary, provider: aws, zones: [eu-west-1a, \
                  eu-west-1b]}}\nredis: {sessions: {regions: [eu-central-1]}}\n\
                  postgres: {main: {endpoint: null, crossRegion: {to: [eu-west-1], endpoints: {eu-central-1: \
                  a.x.eu-central-1.rds.amazonaws.com, eu-west-1: b.x.eu-west-1.rds.amazonaws.com}}}}";
    let shell = Shell::with_overlay(SHOP, second);
    shell.run("render b.yaml o.yaml -o out").exits(0);
    assert!(
        shell
            .read("out/eu-west-1/kubernetes/nightly.yaml")
            .contains("suspend: true")
    );
    assert!(
        !shell.exists("out/eu-west-1/release.sh")
            && !shell
                .read("out/eu-west-1/alerts/kubernetes.rules.yaml")
                .contains("JobOverdue")
    );
    assert!(
        shell
            .read("out/eu-central-1/alerts/kubernetes.rules.yaml")
            .contains("JobOverdue")
    );
    shell
        .run("recover plan b.yaml o.yaml --lost eu-central-1 -o dr")
        .exits(0);
    assert!(
        shell
            .read("dr/alone/eu-west-1/kubernetes/nightly.yaml")
            .contains("suspend: false")
    );
}

#[test]
fn a_password_is_put_in_by_the_operator_or_else_by_the_kubelet() {
    let own = "services: {api: {env: {DSN: {from: postgres.main, text: 'a$b {{x}} {password}'}, VERSION: 1.10}}}";
    let all = objects(own, "api");
    assert_eq!(of_kind(&all, "ConfigMap")["data"]["VERSION"], "1.10");
    let templates = of_kind(&all, "ExternalSecret")["spec"]["target"]["template"]["data"]
        .as_object()
        .unwrap();
    let texts: Vec<&str> = templates.values().filter_map(Value::as_str).collect();
    assert!(
        texts[0].starts_with("postgres://shop:{{ .MAIN_PASSWORD | urlquery"),
        "{texts:?}"
    );
    assert_eq!(texts[1], r#"a$b {{ "{" }}x} {{ .MAIN_PASSWORD }}"#);
    let plain = objects(&format!("{own}\nplatform: {{secrets: null}}"), "api");
    let variables = container(&plain)["env"].as_array().unwrap();
    assert_eq!(
        variables.last().unwrap(),
        &json!({"name": "DSN", "value": "a$$b {x} $(MAIN_PASSWORD)"})
    );
}

#[test]
fn a_changed_file_restarts_the_pods() {
    let pod = |overlay| of_kind(&objects(overlay, "storefront"), "Deployment")["spec"]["template"].clone();
    let before = pod("");
    let after = pod("services: {storefront: {files: {/etc/storefront/features.toml: other}}}");
    assert_ne!(before["metadata"]["annotations"], after["metadata"]["annotations"]);
    assert_eq!(before["spec"], after["spec"]);
}

#[test]
fn volumes_that_exist_are_mounted_and_named_as_prerequisites() {
    let shell = Shell::with_overlay(
        SHOP,
        "services: {api: {volumes: {/srv/a: {claim: uploads}, /srv/b: {configMap: texts}, /srv/c: {secret: keys}}}}",
    );
    shell.run("render b.yaml o.yaml -o out").exits(0);
    assert!(
        shell
            .read("out/eu-central-1/kubernetes/api.yaml")
            .contains("claimName: uploads")
    );
    assert!(shell.read("out/README.md").contains("The ConfigMap texts"));
}

#[test]
fn a_selector_that_exists_is_used_everywhere() {
    let overlay = "services: {api: {selector: {app: backend}}}";
    assert_eq!(
        of_kind(&objects(overlay, "api"), "Deployment")["spec"]["selector"]["matchLabels"],
        json!({"app": "backend"})
    );
    assert!(
        of_kind(&objects(overlay, "storefront"), "NetworkPolicy")
            .to_string()
            .contains(r#"{"app":"backend"}"#)
    );
}

#[test]
fn a_rate_limit_keeps_the_address_of_the_client() {
    let all = objects("", "20-edge");
    assert!(
        of_kind(&all, "Gateway")
            .to_string()
            .contains("preserve_client_ip.enabled=true")
    );
    assert!(
        of_kind(&all, "EnvoyFilter")
            .to_string()
            .contains(r#""name":"shop.storefront.0""#)
    );
    assert!(
        of_kind(
            &objects("services: {storefront: {route: {rateLimit: null}}}", "20-edge"),
            "EnvoyFilter"
        )
        .is_null()
    );
}

#[test]
fn fields_that_do_not_fit_are_named() {
    for (overlay, message) in [
        ("api: {needs: {services.worker: {}}}", "`worker` has no port"),
        ("api: {needs: {services.nightly: {}}}", "`nightly` is a job"),
        ("worker: {probes: {readiness: {http: /ready}}}", "`port` is missing"),
        ("nightly: {replicas: {min: 3}}", "`replicas` has no effect on a job"),
        ("nightly: {port: 80}", "`port` has no effect on a job"),
        ("nightly: {schedule: '0 0 31 2 *'}", "at most once in four years"),
        ("nightly: {schedule: '0 2 * MON *'}", "month `MON`"),
        ("nightly: {schedule: '@reboot'}", "the words are @hourly"),
        ("nightly: {command: ['']}", "the command is empty"),
        ("worker: {metrics: {port: null, requests: jobs_total}}", "`port: 9090`"),
        ("api: {protocol: grpc}", "`port: 9090`"),
        (
            "api: {metrics: {durations: http_request_duration_seconds_bucket}}",
            "without `_bucket`",
        ),
        (
            "storefront: {volumes: {/etc/storefront: {secret: a}}}",
            "is inside a volume",
        ),
        (
            "api: {env: {A: {secret: api, key: token}}}",
            "secrets: {A: {secret: api, key: token}}",
        ),
        ("nightly: {job: {before: [services.api]}}", "a release cannot wait"),
        (
            "migrate: {job: {before: [services.apy]}}",
            "did you mean `services.api`?",
        ),
        ("api: {ports: {admin: 8080}}", "port 8080 is not free"),
        (
            "api: {env: {A: {from: postgres.main, text: '{pasword}'}}}",
            "did you mean `{password}`?",
        ),
        (
            "api: {env: {A: {from: redis.sessions, text: '{host}'}}}",
            "`redis.sessions` is not a dependency",
        ),
        (
            "api: {env: {A: {form: postgres.main, text: x}}}",
            "did you mean `from`?",
        ),
        (
            "api: {env: {A: {from: postgres.main, text: 'postgres://a:hunter22@{host}'}}}",
            "BP014",
        ),
        (
            "api: {volumes: {/tmp: {claim: a}}}",
            "`security.writable` has this path",
        ),
        ("api: {metrics: {durations: null}}", "`durations` is missing"),
    ] {
        Shell::with_overlay(SHOP, &format!("services: {{{overlay}}}"))
            .run("validate b.yaml o.yaml")
            .exits(1)
            .prints(message);
    }
    Shell::with_overlay(SHOP, "external: {mail: {url: 'tcp://relay.example.com'}}")
        .run("validate b.yaml o.yaml")
        .exits(1)
        .prints("this URL has no port");
}

#[test]
fn an_argument_may_be_the_word_todo() {
    let all = objects("services: {api: {command: [grep], args: [TODO]}}", "api");
    assert_eq!(container(&all)["args"], json!(["TODO"]));
    for unfilled in ["args: [CHANGE_ME]", "args: [<host>]", "env: {MODE: TODO}"] {
        Shell::with_overlay(SHOP, &format!("services: {{api: {{{unfilled}}}}}"))
            .run("validate b.yaml o.yaml")
            .exits(1)
            .prints("BP150");
    }
}

#[test]
fn a_schedule_may_have_the_words_that_kubernetes_takes() {
    for (written, rendered, gap) in [
        ("0 2 * * MON-FRI", "0 2 * * MON-FRI", 3),
        ("@daily", "@daily", 1),
        ("0 2 ? * sat-7", "0 2 * * 0,6", 6),
    ] {
        let overlay = format!("services: {{nightly: {{schedule: '{written}', job: {{deadline: 1h}}}}}}");
        assert_eq!(
            of_kind(&objects(&overlay, "nightly"), "CronJob")["spec"]["schedule"],
            rendered
        );
        let shell = Shell::with_overlay(SHOP, &overlay);
        shell.run("render b.yaml o.yaml -o out").exits(0);
        let limit = format!(") > {}", gap * 86_400 + 3600);
        assert!(
            shell
                .read("out/eu-central-1/alerts/kubernetes.rules.yaml")
                .contains(&limit),
            "{written}"
        );
    }
}

#[test]
fn the_connection_budget_counts_a_job_as_one_pod() {
    let shell = Shell::with_blueprint(include_str!("../conformance/blueprints/own/cloudnative-pg.yaml"));
    let image = format!("registry.example.com/report:1@sha256:{}", "ab".repeat(32));
    let with = |connections: u32| {
        let need = format!("postgres.main: {{via: direct, poolSize: {connections}}}");
        let job = format!("report: {{image: '{image}', schedule: '@daily', needs: {{{need}}}}}");
        shell.write(
            "o.yaml",
            &format!("apiVersion: hagen.dev/v1\nkind: Overlay\nservices: {{{job}}}\n"),
        );
    };
    with(90);
    shell
        .run("validate b.yaml o.yaml")
        .exits(1)
        .prints("BP190")
        .prints("report 90");
    with(80);
    shell
        .run("explain postgres.main.pool b.yaml o.yaml")
        .exits(0)
        .prints("report: 1 pods × 80");
}

#[test]
fn staging_must_not_inherit_the_reader_of_production() {
    let shell = Shell::with_overlay(SHOP, "");
    shell.edit(
        "b.yaml",
        "    pointInTime: 14d",
        "    readerEndpoint: reader.example.com\n    pointInTime: 14d",
    );
    shell
        .run("check b.yaml")
        .exits(1)
        .prints("use the same database: reader.example.com");
}

#[test]
fn the_readme_waits_for_each_rendered_workload_by_its_kind() {
    let shell = Shell::new();
    shell.write("dump.yaml", include_str!("../../examples/running-cluster/cluster.yaml"));
    shell.run("import dump.yaml -o b.yaml").exits(0);
    let imported = shell.read("b.yaml");

    let readme = shell.render().read("out/README.md");
    assert!(
        readme.contains("deployment/web") && readme.contains("statefulset/db"),
        "{readme}"
    );

    let unmanaged = "services: {db: {adopted: {unmanaged: StatefulSet db}}}";
    let readme = Shell::with_overlay(&imported, unmanaged).render().read("out/README.md");
    assert!(
        !readme.contains("deployment/db") && !readme.contains("statefulset/db"),
        "{readme}"
    );
}

#[test]
fn a_composed_url_of_postgresql_has_the_port_of_every_router() {
    let shell = Shell::with_blueprint(
        "apiVersion: hagen.dev/v1
kind: Blueprint
metadata: {name: sso}
regions: {home: {role: primary, zones: [a, b, c]}}
services:
  web:
    image: example.com/web:1
    needs: {postgres.main: {}}
    env:
      JDBC: {from: postgres.main, text: 'jdbc:postgresql://{host}:{port}/{database}'}
      URL: {from: postgres.main, text: '{url}'}
postgres:
  main:
    platform: hosts
    pool: {kind: none}
    tls: {certificates: /etc/hagen/tls}
    hosts: {a: {address: 10.0.0.1, zone: a}, b: {address: 10.0.0.2, zone: b}, c: {address: 10.0.0.3, zone: c}}
",
    )
    .render();
    let routers = "10.0.0.1:5000,10.0.0.2:5000,10.0.0.3:5000";
    shell.assert_contains(
        "out/home/kubernetes/web.yaml",
        &[
            &format!("jdbc:postgresql://{routers}/sso"),
            &format!("postgresql://sso:$(MAIN_PASSWORD)@{routers}/sso?sslmode=require"),
        ],
    );
}
