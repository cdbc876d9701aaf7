//! A finding in hand-written files has the level that its evidence supports.

use hagen::diagnostics::Level::{Error, Info, Warning};
use hagen::estate::Estate;

use crate::brownfield::{levels, web};

#[test]
fn objects_conflict_only_if_they_are_applied_together() {
    let scaler = "apiVersion: autoscaling/v2\nkind: HorizontalPodAutoscaler\nmetadata: {name: web}\n\
                  spec: {scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: web}, maxReplicas: 9}\n";
    for (list, level) in [("resources: [a.yaml]", Warning), ("resources: [a.yaml, b.yaml]", Error)] {
        let files = [("a.yaml", &*web(3, "", "")), ("b.yaml", scaler), ("kustomization.yaml", list)];
        assert_eq!(["K8010", "K8011"].map(|id| levels(id, &files)), [[level]; 2]);
    }
}

#[test]
fn a_selector_may_match_pods_elsewhere() {
    let pods = web(2, "", "");
    let service = |name| {
        format!(
            "apiVersion: v1\nkind: Service\nmetadata: {{name: {name}}}\nspec: {{selector: {{app: web, lane: b}}}}\n"
        )
    };
    let template = "labels:\n  app: web\n  lane: b\ncontainers: []\n";
    let patch =
        "resources: [a.yaml, b.yaml]\npatchesStrategicMerge: ['spec: {template: {metadata: {labels: {lane: b}}}}']\n";
    let of = |id, text: &str, other| levels(id, &[("a.yaml", &pods), ("b.yaml", text), other]);
    assert_eq!(of("K8037", &service("web-svc"), ("c.tpl", template)), [Error]);
    assert_eq!(of("K8037", &service("next"), ("c.tpl", "")), [Warning]);
    assert_eq!(of("K8037", &service("next"), ("c.tpl", template)), []);
    assert_eq!(of("K8037", &service("web-svc"), ("kustomization.yaml", patch)), []);
    let policy =
        "apiVersion: networking.k8s.io/v1\nkind: NetworkPolicy\nspec: {podSelector: {matchLabels: {app: ledger}}}\n";
    assert_eq!(of("K8039", policy, ("c.tpl", "")), [Warning]);
    assert_eq!(of("K8039", policy, ("Chart.yaml", "name: ledger")), [Info]);
}

#[test]
fn a_provider_issues_no_words() {
    for (field, level) in [
        ("opsgenie_api_key: TOKEN", Info),
        ("slack_api_url: 'https://chat.invalid/services/ask-the-team'", Info),
        ("slack_api_url: 'https://chat.invalid/services/q7Zk2m9Xw4'", Error),
        ("smtp_auth_password: q7Zk2EXAMPLE", Info),
        ("smtp_auth_password: ask-the-team", Error),
    ] {
        let text = format!("global: {{{field}}}\nroute: {{receiver: a}}\nreceivers: [{{name: a}}]\n");
        assert_eq!(levels("PG022", &[("a.yml", &text)]), [level], "{field}");
    }
    for (text, level) in [("port 1\nrequirepass otter123\n", Info), ("port 1\nrequirepass q7Zk2m9Xw4\n", Error)] {
        assert_eq!(levels("PG022", &[("dev/redis.conf", text)]), [level]);
    }
}

#[test]
fn redacted_values_and_test_data_block_nothing() {
    for (name, value, level) in [("a", "*****", Info), ("a", "*.example.com", Error), ("testdata/a", "*b", Info)] {
        let text = format!("apiVersion: v1\nkind: Secret\nstringData:\n  a: {value}\n");
        let estate = Estate::read([(format!("./{name}.yaml"), text)]).below(&[".".to_owned()]);
        assert_eq!(estate.problems[0].level, level, "{value}");
    }
}

#[test]
fn notes_and_copies_are_not_configuration() {
    let text = "wal_level = replica\nmax_connections = 9\nfsync = off\n";
    assert_eq!(levels("PG101", &[("steps", text)]), [Error]);
    assert_eq!(levels("PG101", &[("steps", &format!("sudo -i\nvi a\n{text}"))]), [Info]);
    assert_eq!(levels("PG101", &[("postgresql.conf.bkp", text)]), [Info]);
}

#[test]
fn a_command_that_discards_wal_is_reported_instead_of_the_timeout() {
    let files = [("postgresql.conf", "archive_mode = on\narchive_command = 'exit 0'\n")];
    assert_eq!((levels("PG014", &files), levels("PG015", &files)), (vec![Warning], vec![]));
}

#[test]
fn a_script_may_pin_the_image() {
    let text = web(2, "resources: {requests: {cpu: 1}}", "").replace("web:1", "web:latest");
    for (name, level) in [("web", Info), ("other", Warning)] {
        let script = format!("kubectl set image deploy/{name} a=$IMAGE:$TAG\n");
        assert_eq!(levels("K8002", &[("a.yaml", &text), ("ship.sh", &script)]), [level]);
    }
}

#[test]
fn the_nearest_configuration_says_whether_targets_vanish() {
    let rules = "groups:\n- name: a\n  rules:\n  - alert: Down\n    expr: up{job=\"a\"} == 0\n";
    let (fixed, found) = ("scrape_configs: [static_configs: []]", "scrape_configs: [dns_sd_configs: []]");
    for (name, level) in [("a/rules.yml", Info), ("b/rules.yml", Warning)] {
        assert_eq!(levels("AL001", &[(name, rules), ("a/p.yml", fixed), ("b/p.yml", found)]), [level]);
    }
}

#[test]
fn a_shared_timeout_says_little_about_one_service() {
    for (other, level) in [("web", Warning), ("uploads", Info)] {
        let ingress = "apiVersion: networking.k8s.io/v1\nkind: Ingress\n\
            metadata: {name: a, annotations: {nginx.ingress.kubernetes.io/proxy-read-timeout: '120'}}\n\
            spec: {defaultBackend: {service: {name: OTHER}}, rules: [{http: {paths: [{backend: {service: {name: web}}}]}}]}\n";
        assert_eq!(
            levels("K8021", &[("a.yaml", &web(2, "", "")), ("b.yaml", &ingress.replace("OTHER", other))]),
            [level]
        );
    }
}

#[test]
fn the_owner_of_an_exported_object_is_the_place_to_fix() {
    for (metadata, level) in [("uid: a", Error), ("uid: a, ownerReferences: [{name: b}]", Info)] {
        let text =
            format!("apiVersion: apps/v1\nkind: Job\nmetadata: {{name: a, {metadata}}}\nspec: {{parallelism: 1}}\n");
        assert_eq!(levels("K8110", &[("a.yaml", &text)]), [level]);
    }
}

#[test]
fn a_local_disk_may_be_encrypted() {
    for (more, level) in [("", Info), ("repo1-type=sftp", Warning), ("repo1-cipher-type=none", Warning)] {
        assert_eq!(levels("BK017", &[("pgbackrest.conf", &format!("[global]\nrepo1-path=/a\n{more}\n"))]), [level]);
    }
}

#[test]
fn a_check_on_the_port_of_patroni_finds_the_leader() {
    for (port, count) in [(8008, 0), (9000, 1)] {
        let text = format!("listen a\n  mode http\n  option httpchk\n  server a <a>:5432 check port {port}\n");
        let files = [("patroni.yml", "scope: a\npostgresql: {}\n"), ("haproxy.cfg", &text)];
        assert_eq!(levels("PG024", &files).len(), count);
    }
}

#[test]
fn only_a_slot_that_exists_fills_the_disk() {
    for (script, level) in [("", Info), ("select pg_create_physical_replication_slot('a');", Warning)] {
        assert_eq!(levels("PG026", &[("postgresql.conf", "max_replication_slots = 4\n"), ("a.sql", script)]), [level]);
    }
}

#[test]
fn an_error_needs_a_file_that_is_applied_as_it_is() {
    let gone = web(2, "", "").replace("apps/v1", "extensions/v1beta1");
    for (name, level) in [
        ("app/a.yaml", Error),
        ("app/b.yaml", Warning),
        ("b.yaml", Error),
        ("a.yaml.in", Warning),
        ("docs/a.txt", Info),
    ] {
        assert_eq!(
            levels("K8109", &[(name, &gone), ("app/kustomization.yaml", "resources: [a.yaml]")]),
            [level],
            "{name}"
        );
    }
    let spread = "topologySpreadConstraints: [{topologyKey: zone, labelSelector: {matchLabels: {name: web}}}]";
    for (pods, more, level) in [(3, "", Error), (1, "", Info), (3, "commonLabels: {name: web}", Info)] {
        let files =
            [("a.yaml", &*web(pods, "", spread)), ("kustomization.yaml", &format!("resources: [a.yaml]\n{more}"))];
        assert_eq!(levels("K8006", &files), [level], "{pods} {more}");
    }
}

#[test]
fn branches_of_a_template_and_alerts_without_jobs_are_no_faults() {
    let branches =
        web(2, "", "").replace("  replicas: 2\n", "  #@ if big:\n  replicas: 9\n  #@ else:\n  replicas: 2\n  #@ end\n");
    let estate = Estate::read([("./a.yaml".to_owned(), branches)]).below(&[".".to_owned()]);
    assert_eq!(estate.problems.iter().map(|problem| problem.level).collect::<Vec<_>>(), [Info]);
    for (operator, found) in [("!=", 0), ("=", 1)] {
        let query = format!(
            "kube_pod_status_ready{{condition=\"false\"}} * on (pod) kube_pod_info{{created_by_kind{operator}\"Job\"}} > 0"
        );
        let rules = format!("groups:\n- name: a\n  rules:\n  - alert: A\n    expr: '{query}'\n");
        assert_eq!(levels("AL007", &[("a.yaml", &rules)]).len(), found, "{query}");
    }
}
