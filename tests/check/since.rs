//! `hagen check --since` lets routine work pass, and stops a change that makes a finding worse.

use crate::support::Shell;

const BASE: &str = include_str!("since.yaml");
const FILES: &str = "check --files k8s --since HEAD --fail-on warning --format concise";
const BLUEPRINT: &str = "check b --since HEAD --fail-on warning --format concise";

fn commit(files: &[(&str, &str)]) -> Shell {
    let shell = Shell::new();
    for (name, text) in files {
        shell.write(name, text);
    }
    for command in ["init --quiet", "add .", "commit --quiet -m first"] {
        shell.git(command).exits(0);
    }
    shell
}

/// A public application.
fn application(name: &str, replicas: u32, tag: &str) -> String {
    format!(
        "---
apiVersion: apps/v1
kind: Deployment
metadata: {{name: {name}, namespace: shop}}
spec:
  replicas: {replicas}
  selector: {{matchLabels: {{app: {name}}}}}
  template:
    metadata: {{labels: {{app: {name}}}}}
    spec:
      containers:
        - name: main
          image: example.com/shop:{tag}
          ports: [{{containerPort: 80}}]
          resources: {{requests: {{cpu: 50m, memory: 64Mi}}}}
          readinessProbe: {{tcpSocket: {{port: 80}}}}
---
apiVersion: v1
kind: Service
metadata: {{name: {name}, namespace: shop}}
spec: {{type: LoadBalancer, selector: {{app: {name}}}, ports: [{{port: 80}}]}}
"
    )
}

#[test]
fn an_edited_finding_is_new_only_if_it_is_worse_or_in_another_container() {
    let old = application("web", 1, "stable");
    let shell = commit(&[("k8s/a.yaml", &old)]);
    for (from, to, status) in [
        (":stable", ":prod", 0),
        ("example.com", "mirror.example.com", 0),
        ("  replicas: 1\n", "", 0),
        (", namespace: shop", "", 0),
        (":stable", ":latest", 1),
        ("name: main", "name: other", 1),
        ("namespace: shop", "namespace: other", 1),
    ] {
        shell.write("k8s/a.yaml", &old.replace(from, to));
        shell.run(FILES).exits(status);
    }
}

#[test]
fn a_file_can_be_split_even_if_the_warning_passes_to_another_use_of_an_image() {
    let web = application("web", 1, "latest");
    let api = application("api", 1, "latest");
    let shell = commit(&[("k8s/all.yaml", &format!("{web}{api}"))]);
    shell.write("k8s/all.yaml", &api);
    shell.write("k8s/web.yaml", &web);
    shell.run(FILES).exits(0).prints("nothing new");
}

#[test]
fn a_fix_in_one_cluster_does_not_excuse_the_fault_in_another() {
    let loose = application("web", 1, "latest");
    let pinned = application("web", 1, "1.0");
    let shell = commit(&[("k8s/staging/web.yaml", &loose), ("k8s/prod/web.yaml", &pinned)]);
    shell.write("k8s/staging/web.yaml", &pinned);
    shell.write("k8s/prod/web.yaml", &loose);
    shell.run(FILES).exits(1).prints("warning[K8002]");
}

#[test]
fn a_number_may_get_better_but_not_worse() {
    for (rule, old, better, worse) in [
        ("AL118", "for: 30m", "for: 25m", "for: 1h5m"),
        ("BK015", "retention: 30d", "retention: 720h", "retention: 20d"),
        ("K8032", "\"30\"", "\"20\"", "\"90\""),
        ("PG012", "3MiB", "3100KiB", "2MiB"),
    ] {
        let path = format!("{}/tests/rules/{rule}/fail.yaml", env!("CARGO_MANIFEST_DIR"));
        let text = std::fs::read_to_string(path).unwrap();
        let (file, command) = if text.contains("kind: Overlay") {
            ("b/over.yaml", BLUEPRINT)
        } else {
            ("k8s/a.yaml", FILES)
        };
        let shell = commit(&[("b/base.yaml", BASE), (file, &text)]);
        shell.write(file, &text.replace(old, better));
        shell.run(command).exits(0);
        shell.write(file, &text.replace(old, worse));
        shell.run(command).exits(1).prints(rule);
    }
}

/// Checks that each value in place of `VALUE` is worse than the one before it, and better than the one after it.
#[track_caller]
fn check_order(rule: &str, template: &str, values: &[&str]) {
    let (file, command) = if template.contains("kind: Overlay") {
        ("b/over.yaml", BLUEPRINT)
    } else {
        ("k8s/a.yaml", FILES)
    };
    let is_new = |before: &str, after: &str| {
        let base = ("b/base.yaml", BASE);
        let shell = commit(&[base, (file, &template.replace("VALUE", before))]);
        shell.write(file, &template.replace("VALUE", after));
        shell.run(command).out.contains(&format!("[{rule}]"))
    };
    for pair in values.windows(2) {
        assert!(is_new(pair[0], pair[1]), "{rule} misses {pair:?}");
        assert!(!is_new(pair[1], pair[0]), "{rule} reports the reverse of {pair:?}");
    }
}

fn cluster_with(parameter: &str) -> String {
    format!(
        "apiVersion: postgresql.cnpg.io/v1
kind: Cluster
metadata: {{name: db, namespace: shop}}
spec:
  instances: 3
  storage: {{size: 10Gi}}
  backup: {{barmanObjectStore: {{destinationPath: 's3://backups'}}}}
  postgresql: {{parameters: {{{parameter}: 'VALUE'}}}}
"
    )
}

fn overlay_with(fields: &str) -> String {
    format!("apiVersion: hagen.dev/v1\nkind: Overlay\n{fields}\n")
}

fn application_with(pod_fields: &str) -> String {
    application("web", 3, "1.0").replace("      containers:", &format!("      {pod_fields}\n      containers:"))
}

#[test]
fn no_limit_is_worse_than_every_limit() {
    let slots = ["120GB", "1TB", "-1"];
    check_order("PG026", &cluster_with("max_slot_wal_keep_size"), &slots);
    let overlay = overlay_with("postgres: {main: {parameters: {max_slot_wal_keep_size: VALUE}}}");
    check_order("PG026", &overlay, &slots);

    check_order("PG015", &cluster_with("archive_timeout"), &["1h", "2h", "0"]);

    let parameters = "synchronous_commit: remote_apply, max_standby_streaming_delay: VALUE";
    let overlay = overlay_with(&format!("postgres: {{main: {{parameters: {{{parameters}}}}}}}"));
    check_order("PG011", &overlay, &["30s", "5min", "-1"]);

    let pods = application_with("tolerations: [{key: node.kubernetes.io/unreachable, operator: Exists VALUE}]");
    let limits = [", tolerationSeconds: 600", ", tolerationSeconds: 900", ""];
    check_order("K8022", &pods, &limits);
}

#[test]
fn a_measure_follows_the_harm_and_not_the_first_number_that_is_shown() {
    check_order("PG104", &cluster_with("max_wal_size"), &["12GB", "20GB"]);

    let patroni = "scope: orders\nname: orders-1\nbootstrap:\n  dcs:\n    loop_wait: VALUE\n";
    check_order("PG001", patroni, &["15", "20"]);

    let hook = "lifecycle: {preStop: {sleep: {seconds: VALUE}}}\n          ports:";
    let pods = application("web", 3, "1.0").replacen("ports:", hook, 1);
    check_order("K8021", &pods, &["40", "60"]);
    check_order("K8020", &pods, &["4", "1"]);

    let quota = "---\napiVersion: v1\nkind: ResourceQuota\nmetadata: {name: all, namespace: shop}\n\
                 spec: {hard: {requests.cpu: 100m}}\n";
    let pods = application("web", 3, "1.0").replace("50m", "VALUE") + quota;
    check_order("K8014", &pods, &["100m", "200m"]);
}

#[test]
fn a_finding_keeps_its_measure_when_it_moves_from_a_rendered_file_to_the_blueprint() {
    let cluster = "manager: cloudnative-pg, kubernetes: {spec: {failoverDelay: VALUE}}";
    let overlay = overlay_with(&format!("postgres: {{main: {{{cluster}}}}}"));
    check_order("PG189", &overlay, &["200", "1000"]);
}

#[test]
fn a_missed_objective_may_get_closer() {
    let overlay = include_str!("../rules/TG001/fail-slow-provider.yaml");
    check_order("TG001", &overlay.replace("4h", "VALUE"), &["50m", "4h", "3d"]);
    check_order("TG001", &overlay.replace("30m", "VALUE"), &["3h", "150m"]);
}

#[test]
fn an_old_duplicate_key_passes_until_its_level_rises() {
    let old = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}\ndata:\n  a: x\n  b: blue\n  a: x\n";
    let shell = commit(&[("k8s/a.yaml", old)]);
    shell.write("k8s/a.yaml", &old.replace("blue", "red"));
    shell.run(FILES).exits(0);
    shell.write("k8s/a.yaml", &old.replacen("a: x", "a: z", 1));
    shell.run(FILES).exits(1).prints("error[BP002]");
}

#[test]
fn one_pod_of_a_new_application_is_an_info_unless_a_level_is_configured() {
    let shell = commit(&[("k8s/web.yaml", &application("web", 3, "1.0"))]);
    shell.write("k8s/wiki.yaml", &application("wiki", 1, "1.0"));
    shell.run(FILES).exits(0).prints("info[K8024]");
    shell.run(&format!("{FILES} --level K8024=warning")).exits(1);
    for configuration in [
        "levels: {K8024: warning}\n",
        "overrides: [{paths: [k8s], levels: {K8024: warning}}]\n",
    ] {
        shell.write(".hagen.yaml", configuration);
        shell.run(FILES).exits(1).prints("warning[K8024]");
    }
}

#[test]
fn the_slots_of_a_first_standby_are_an_info() {
    let cluster = |name: &str, instances: u32| {
        format!(
            "apiVersion: postgresql.cnpg.io/v1\nkind: Cluster\nmetadata: {{name: {name}, namespace: shop}}\n\
             spec: {{instances: {instances}, storage: {{size: 1Gi}}}}\n"
        )
    };
    let shell = commit(&[("k8s/db.yaml", &cluster("orders", 1))]);
    shell.write("k8s/db.yaml", &cluster("orders", 3));
    shell.run(FILES).prints("info[PG026]");
    shell.write("k8s/new.yaml", &cluster("sales", 3));
    shell.run(FILES).exits(1).prints("warning[PG026]");
}

#[test]
fn cutting_a_service_to_one_pod_stops_even_under_a_new_name() {
    let shell = commit(&[("k8s/web.yaml", &application("web", 3, "1.0"))]);
    for name in ["web", "web-v2"] {
        shell.write("k8s/web.yaml", &application(name, 1, "1.0"));
        shell.run(FILES).exits(1).prints("warning[K8024]");
    }
}

/// A blueprint with public services, each with its name, its number of pods and its tag.
fn blueprint(services: &[(&str, u32, &str)]) -> String {
    let mut text = "apiVersion: hagen.dev/v1
kind: Blueprint
metadata: {name: shop}
regions: {home: {role: primary, zones: [a, b, c]}}
edge: {ingressClass: traefik, namespace: kube-system, tls: {issuer: letsencrypt}}
services:
"
    .to_owned();
    for (name, pods, tag) in services {
        text += &format!(
            "  {name}:
    image: example.com/{name}:{tag}
    port: 8080
    replicas: {{min: {pods}, max: {pods}}}
    resources: {{requests: {{cpu: 50m, memory: 64Mi}}}}
    probes: {{readiness: {{http: /ready}}}}
    exposure: public
    route: {{host: {name}.example.com}}
"
        );
    }
    text
}

#[test]
fn a_blueprint_may_gain_a_service_with_one_pod_but_not_cut_a_service() {
    let shell = commit(&[("b/b.yaml", &blueprint(&[("web", 3, "1.0")]))]);
    let added = blueprint(&[("blog", 1, "1.0"), ("web", 3, "1.0")]);
    shell.write("b/b.yaml", &added);
    shell.run(BLUEPRINT).exits(0).prints("info[K8024]");

    for stopped in [
        added + "policy: {levels: {K8024: warning}}\n",
        blueprint(&[("web", 1, "1.0")]),
    ] {
        shell.write("b/b.yaml", &stopped);
        shell.run(BLUEPRINT).exits(1).prints("warning[K8024]");
    }
}

#[test]
fn a_release_passes_unless_an_image_loses_its_digest() {
    let pinned = format!("1.0@sha256:{}", "0123456789abcdef".repeat(4));
    let shell = commit(&[("b/b.yaml", &blueprint(&[("api", 3, "1.0"), ("web", 3, &pinned)]))]);
    shell.write("b/b.yaml", &blueprint(&[("api", 3, "1.1"), ("web", 3, &pinned)]));
    shell.run(BLUEPRINT).exits(0);
    shell.write("b/b.yaml", &blueprint(&[("api", 3, "1.0"), ("web", 3, "1.1")]));
    shell.run(BLUEPRINT).exits(1).prints("b.yaml:16:12: warning[K8130]");
}

#[test]
fn a_patch_that_deletes_network_policies_blocks_no_new_application() {
    let patch = "apiVersion: networking.k8s.io/v1\nkind: NetworkPolicy\nmetadata: {name: any, namespace: shop}\n";
    let route = "apiVersion: networking.k8s.io/v1\nkind: Ingress\nmetadata: {name: wiki, namespace: shop}\n\
                 spec: {ingressClassName: web, defaultBackend: {service: {name: wiki, port: {number: 80}}}}\n";
    for (rest, status) in [("$patch: delete\n", 0), ("spec: {podSelector: {}}\n", 1)] {
        let shell = commit(&[("k8s/policy.yaml", &format!("{patch}{rest}"))]);
        shell.write("k8s/wiki.yaml", &format!("{route}{}", application("wiki", 1, "1.0")));
        shell.run(FILES).exits(status);
    }
}

#[test]
fn a_change_to_a_repository_of_charts_is_listed_as_not_checked() {
    let shell = commit(&[
        ("k8s/Chart.yaml", "apiVersion: v2\nname: shop\nversion: 1.0.0\n"),
        ("k8s/values.yaml", "replicas: 2\n"),
        ("k8s/templates/web.yaml", "replicas: {{ .Values.replicas }}\n"),
    ]);
    shell.edit("k8s/values.yaml", "2", "3");
    let printed = shell.run("check --files k8s --since HEAD").exits(0).err;
    assert!(printed.contains("not checked: 1 Helm chart"), "{printed}");
    shell.run("check --files k8s").exits(2);
    shell.run("check --files k8s --since HEAD --require-coverage").exits(2);
}
