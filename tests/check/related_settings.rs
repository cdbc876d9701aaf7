//! Related settings can change the meaning of a setting.

use hagen::diagnostics::Level::{Error, Info, Warning};

use super::brownfield::{OLD, levels, web};
use crate::support::Shell;

#[test]
fn pgbackrest_still_takes_its_old_option_names() {
    let of = |line| {
        levels(
            "BK018",
            &[("pgbackrest.conf", &format!("[global]\nrepo-path=/backup\n{line}\n"))],
        )
    };
    assert_eq!([of("retention-full=2"), of("backup-host=vault")], [[]; 2]);
    assert_eq!(
        [of("retention-diff=2"), of("retention-full=4\nretention-archive=1")],
        [[Warning]; 2]
    );
}

#[test]
fn kustomize_may_pin_the_image_in_a_script() {
    let pods = web(2, "resources: {limits: {cpu: 1}}", "").replace("web:1", "web:latest");
    let of = |name| {
        let script = format!("kustomize edit set image \\\n  shop/{name}=registry.invalid/shop-main:$COMMIT\n");
        levels("K8002", &[("a.yaml", &pods), ("deploy.sh", &script)])
    };
    assert_eq!([of("web"), of("db")], [[Info], [Warning]]);
}

#[test]
fn a_route_below_the_critical_one_may_page() {
    let of = |label, below| {
        let text = format!(
            "route:\n  receiver: chat\n  routes:\n    - match: {{severity: critical}}\n      \
             routes: [{{match: {{{label}: a}}, receiver: {below}}}]\nreceivers:\n  \
             - {{name: chat, slack_configs: [{{}}]}}\n  - {{name: pager, pagerduty_configs: [{{}}]}}\n"
        );
        levels("AL018", &[("alertmanager.yml", &text)]).len()
    };
    assert_eq!(
        [
            of("team", "pager"),
            of("team", "chat"),
            of("alertname", "pager"),
            of("severity", "pager")
        ],
        [0, 2, 1, 1]
    );
}

#[test]
fn an_alert_on_an_unknown_job_is_not_told_to_add_absent() {
    let shell = Shell::new();
    shell.write(
        "prometheus.yml",
        "scrape_configs:\n  - job_name: api\n    dns_sd_configs: []\n",
    );
    let of = |job| {
        let rule = format!("{{alert: Down, expr: 'up{{job=\"{job}\"}} == 0'}}");
        shell.write("rules.yml", &format!("groups: [{{name: a, rules: [{rule}]}}]\n"));
        shell.run("check --files .")
    };
    of("api").prints("warning[AL001]").prints("or absent(");
    let unknown = of("web").prints("warning[AL001]: `Down` may never fire");
    assert!(!unknown.out.contains("absent(") && !unknown.err.contains("absent("));
}

#[test]
fn a_duplicate_key_says_which_reader_refuses_it() {
    let shell = Shell::new();
    shell.write("app/kustomization.yaml", "resources: [a.yaml]\n");
    shell.write(
        "app/a.yaml",
        "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}\ndata:\n  a: b\n  a: b\n",
    );
    shell.run("check --files app").exits(1).prints("Kustomize refuses");
}

#[test]
fn a_blocked_call_needs_a_caller_and_a_policy_in_one_cluster() {
    let policy = "apiVersion: networking.k8s.io/v1\nkind: NetworkPolicy\nmetadata: {name: a}\n\
                  spec: {podSelector: {}, policyTypes: [Ingress]}\n";
    let of = |variable, list| {
        let caller = web(1, &format!("env: [{{name: {variable}, value: 'http://api'}}]"), "");
        let pods = format!("{caller}---\n{}", web(1, "", "").replace("web", "api"));
        levels(
            "K8039",
            &[("a.yaml", &pods), ("b.yaml", policy), ("kustomization.yaml", list)],
        )
    };
    assert_eq!(of("API_URL", "resources: [a.yaml, b.yaml]"), [Warning]);
    assert_eq!(of("API_URL", "resources: [b.yaml]"), [Warning]);
    assert_eq!(of("VITE_API_URL", "resources: [a.yaml, b.yaml]"), []);
}

#[test]
fn a_service_without_a_port_does_not_block() {
    let of = |ports| {
        let spec = format!("spec: {{clusterIP: None, selector: {{app: web, lane: b}}, ports: {ports}}}");
        let service = format!("{{apiVersion: v1, kind: Service, metadata: {{name: web-svc}}, {spec}}}");
        levels("K8037", &[("a.yaml", &web(2, "", "")), ("b.yaml", &service)])
    };
    assert_eq!([of("[{port: 80}]"), of("[]")], [[Error], [Warning]]);
}

#[test]
fn a_patch_may_show_an_autoscaler_that_the_files_lack() {
    let budget = "apiVersion: policy/v1\nkind: PodDisruptionBudget\nmetadata: {name: web}\n\
                  spec: {minAvailable: 2, selector: {matchLabels: {app: web}}}\n";
    let of = |name, least| {
        let patch = format!(
            "apiVersion: autoscaling/v2\nkind: HorizontalPodAutoscaler\nmetadata: {{name: {name}}}\n\
             spec: {{minReplicas: {least}}}\n"
        );
        levels(
            "K8008",
            &[("a.yaml", &web(2, "", "")), ("b.yaml", budget), ("c.yaml", &patch)],
        )
    };
    assert_eq!([of("web", 3), of("web", 2), of("db", 3)], [[Warning], [Error], [Error]]);
}

#[test]
fn a_password_that_equals_its_user_is_guessable() {
    let of = |user| {
        let text = format!("[databases]\nshop = user={user} password=ledger_owner\n[pgbouncer]\npool_mode = session\n");
        levels("PG022", &[("pgbouncer.ini", &text)])
    };
    assert_eq!([of("ledger_owner"), of("shop")], [[Warning], [Error]]);
}

#[test]
fn a_condition_of_ytt_decides_whether_an_object_is_there() {
    let of = |head: &str, tail: &str| levels("K8109", &[("a.yaml", &format!("{head}{OLD}{tail}"))]);
    assert_eq!(of("#@ if count > 1:\n---\n", "#@ end\n"), [Warning]);
    assert_eq!(of("#@ if count > 1:\n#@ end\n#@ for/end a in b:\n---\n", ""), [Error]);
}

#[test]
fn a_loop_writes_any_number_of_etcd_members() {
    let of = |members| {
        levels(
            "PG005",
            &[("etcd.yml.j2", &format!("name: a\ninitial-cluster: '{members}'\n"))],
        )
        .len()
    };
    assert_eq!(
        [
            of("{% for h in all %}{{ h }},{% endfor %}"),
            of("a=http://a:2380,b=http://b:2380")
        ],
        [0, 1]
    );
}

#[test]
fn sed_may_pin_the_images_of_one_file() {
    let pods = web(2, "resources: {limits: {cpu: 1}}", "").replace("web:1", "web:latest");
    let of = |file| {
        levels(
            "K8002",
            &[
                ("a.yaml", &pods),
                ("deploy.sh", &format!("sed -i \"s/latest/$TAG/\" {file}\n")),
            ],
        )
    };
    assert_eq!([of("./a.yaml"), of("data.yaml")], [[Info], [Warning]]);
}

#[test]
fn a_directory_with_a_new_backup_is_not_old() {
    let of = |lines| {
        let script = format!(
            "#!/bin/sh\nset -e\nDAY=$(date +%F)\n{lines}\nfind /backup -type d -mtime +7 -exec rm -rf {{}} +\n"
        );
        levels("BK005", &[("backup.sh", &script)])
    };
    assert_eq!(of("pg_dump -Fd -f /backup/$DAY shop"), [Info]);
    assert_eq!(of("pg_dump -Fd -f /tmp/$DAY shop\ncp -r /tmp/$DAY /backup/"), [Info]);
    assert_eq!(of("pg_dump -Fd -f /backup/shop/$DAY shop"), [Warning]);
}

#[test]
fn a_backup_job_gets_advice_about_jobs_unless_a_chart_watches_it() {
    let shell = Shell::new();
    shell.write(
        "job.yaml",
        "apiVersion: batch/v1\nkind: CronJob\nmetadata: {name: backup, namespace: prod}\n",
    );
    shell.write(
        "rules.yml",
        "groups: [{name: a, rules: [{alert: Slow, expr: 'latency_seconds > 1'}]}]\n",
    );
    shell.write("prometheus.yml", "rule_files: [rules.yml]\n");
    shell
        .run("check --files .")
        .prints("warning[AL009]")
        .prints("kube_cronjob_status_last_successful_time");
    shell.write("chart.yaml", "chart: kube-prometheus-stack\n");
    shell.run("check --files .").prints("warning[AL009]");
}

#[test]
fn a_policy_for_the_pods_of_an_operator_isolates_no_others() {
    let caller = web(1, "env: [{name: API_URL, value: 'http://api'}]", "");
    let pods = format!("{caller}---\n{}", web(1, "", "").replace("web", "api"));
    let of = |label| {
        let spec = format!("spec: {{podSelector: {{matchLabels: {{{label}}}}}, policyTypes: [Ingress]}}");
        let policy = format!("apiVersion: networking.k8s.io/v1\nkind: NetworkPolicy\nmetadata: {{name: a}}\n{spec}\n");
        levels("K8039", &[("a.yaml", &pods), ("b.yaml", &policy)]).len()
    };
    assert_eq!([of("strimzi.io/kind: Kafka"), of("app: api")], [0, 1]);
}

#[test]
fn a_route_is_told_that_its_service_is_in_another_namespace() {
    let shell = Shell::new();
    shell.write("k8s/a.yaml", &web(1, "", ""));
    shell.write(
        "k8s/b.yaml",
        "apiVersion: v1\nkind: Service\nmetadata: {name: front, namespace: shop}\n---\n\
         apiVersion: networking.k8s.io/v1\nkind: Ingress\nmetadata: {name: a}\n\
         spec: {defaultBackend: {service: {name: front}}}\n",
    );
    shell
        .run("check --files k8s")
        .prints("[K8040]")
        .prints("the same `metadata.namespace`");
}

#[test]
fn a_mirror_keeps_no_backup_that_the_script_removes() {
    let of = |option| {
        let script = format!(
            "#!/bin/sh\nset -e\nfind /backup -name '*.sql' -mtime +7 -delete\npg_dump -f /backup/$(date +%F).sql shop\n\
             aws s3 sync {option} /backup s3://vault\n"
        );
        levels("BK005", &[("backup.sh", &script)])
    };
    assert_eq!([of("--delete"), of("--quiet")], [vec![Warning], vec![]]);
}

#[test]
fn a_sleep_before_the_stop_must_fit_into_the_grace_period() {
    let of = |grace| {
        let hook = "lifecycle: {preStop: {exec: {command: [sleep, '60']}}}";
        levels("K8021", &[("a.yaml", &web(2, hook, grace))])
    };
    assert_eq!(
        [of(""), of("terminationGracePeriodSeconds: 90")],
        [vec![Warning], vec![]]
    );
}
