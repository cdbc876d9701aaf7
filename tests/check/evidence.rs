//! A finding in hand-written files has the level that its evidence supports.

use hagen::diagnostics::Level::{Error, Info, Warning};
use hagen::scan::FileSet;

use super::brownfield::{levels, web};

#[test]
fn objects_conflict_only_if_they_are_applied_together() {
    let scaler = "apiVersion: autoscaling/v2\nkind: HorizontalPodAutoscaler\nmetadata: {name: web}\n\
                  spec: {scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: web}, maxReplicas: 9}\n";
    for (list, expected) in [
        ("resources: [a.yaml]", [[Warning]; 2]),
        ("resources: [a.yaml, b.yaml]", [[Error]; 2]),
    ] {
        let files = [
            ("a.yaml", &*web(3, "", "")),
            ("b.yaml", scaler),
            ("kustomization.yaml", list),
        ];
        assert_eq!(["K8010", "K8011"].map(|id| levels(id, &files)), expected);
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
    let patch = "resources: [a.yaml, b.yaml]\n\
         patches: [{target: {name: web}, patch: 'spec: {template: {metadata: {labels: {lane: b}}}}'}]\n";
    let of = |id, text: &str, other| levels(id, &[("a.yaml", &pods), ("b.yaml", text), other]);
    assert_eq!(of("K8037", &service("web-svc"), ("c.tpl", template)), [Error]);
    assert_eq!(of("K8037", &service("next"), ("c.tpl", "")), [Warning]);
    assert_eq!(of("K8037", &service("next"), ("c.tpl", template)), []);
    assert_eq!(
        of("K8037", &service("web-svc"), ("kustomization.yaml", patch)),
        [Warning]
    );
    assert_eq!(
        of("K8037", &service("web-svc"), ("c.sh", "kubectl label pod $POD lane=b")),
        [Warning]
    );
    assert_eq!(
        of(
            "K8037",
            &service("web-svc"),
            ("c.sh", "kubectl label pod $POD app=parked")
        ),
        [Error]
    );
    let policy =
        "apiVersion: networking.k8s.io/v1\nkind: NetworkPolicy\nspec: {podSelector: {matchLabels: {app: ledger}}}\n";
    assert_eq!(of("K8039", policy, ("c.tpl", "")), [Warning]);
    assert_eq!(of("K8039", policy, ("Chart.yaml", "name: ledger")), [Warning]);
}

#[test]
fn a_provider_issues_no_words() {
    for (field, level) in [
        ("opsgenie_api_key: TOKEN", Info),
        ("slack_api_url: 'https://chat.invalid/services/ask-the-team'", Info),
        ("slack_api_url: 'https://chat.invalid/services/q7Zk2m9Xw4'", Error),
        (
            "slack_api_url: 'https://chat.invalid/services/T0/B0/ourChatToken77'",
            Info,
        ),
        ("smtp_auth_password: q7Zk2EXAMPLE", Info),
        ("smtp_auth_password: ask-the-team", Error),
    ] {
        let text = format!("global: {{{field}}}\nroute: {{receiver: a}}\nreceivers: [{{name: a}}]\n");
        assert_eq!(levels("PG022", &[("a.yml", &text)]), [level], "{field}");
    }
    for (text, level) in [
        ("port 1\nrequirepass otter123\n", Warning),
        ("port 1\nrequirepass q7Zk2m9Xw4\n", Error),
    ] {
        assert_eq!(levels("PG022", &[("redis.conf", text)]), [level]);
    }
}

#[test]
fn a_command_that_discards_wal_is_reported_instead_of_the_timeout() {
    let files = [("postgresql.conf", "archive_mode = on\narchive_command = 'exit 0'\n")];
    assert_eq!(
        (levels("PG014", &files), levels("PG015", &files)),
        (vec![Warning], vec![])
    );
}

#[test]
fn a_script_may_pin_the_image() {
    let text = web(2, "resources: {requests: {cpu: 1}}", "").replace("web:1", "web:latest");
    for (name, level) in [("web", Info), ("other", Warning)] {
        for tag in ["$TAG", "main-$COMMIT"] {
            let script = format!("kubectl set image deploy/{name} a=$IMAGE:{tag}\n");
            assert_eq!(levels("K8002", &[("a.yaml", &text), ("ship.sh", &script)]), [level]);
        }
    }
}

#[test]
fn a_long_timeout_matters_with_several_pods() {
    for (other, pods, level) in [("web", 2, Warning), ("uploads", 2, Warning), ("web", 1, Info)] {
        let ingress = "apiVersion: networking.k8s.io/v1\nkind: Ingress\n\
                       metadata: {name: a, annotations: {nginx.ingress.kubernetes.io/proxy-read-timeout: '120'}}\n\
                       spec: {defaultBackend: {service: {name: OTHER}}, rules: [{http: {paths: [{backend: {service: \
                       {name: web}}}]}}]}\n";
        assert_eq!(
            levels(
                "K8021",
                &[
                    ("a.yaml", &web(pods, "", "")),
                    ("b.yaml", &ingress.replace("OTHER", other))
                ]
            ),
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
    for (more, level) in [
        ("", Warning),
        ("repo1-type=sftp", Warning),
        ("repo1-cipher-type=none", Warning),
    ] {
        assert_eq!(
            levels(
                "BK017",
                &[("pgbackrest.conf", &format!("[global]\nrepo1-path=/a\n{more}\n"))]
            ),
            [level]
        );
    }
}

#[test]
fn a_check_on_the_port_of_patroni_finds_the_leader() {
    for (port, count) in [(8008, 0), (9000, 1)] {
        let text = format!("listen a\n  mode http\n  option httpchk\n  server a <a>:5433 check port {port}\n");
        let files = [("patroni.yml", "scope: a\npostgresql: {}\n"), ("haproxy.cfg", &text)];
        assert_eq!(levels("PG024", &files).len(), count);
    }
}

#[test]
fn a_spread_that_selects_nothing_blocks_for_several_pods() {
    let spread = "topologySpreadConstraints: [{topologyKey: zone, labelSelector: {matchLabels: {name: web}}}]";
    for (pods, more, level) in [
        (3, "", &[Error][..]),
        (1, "", &[Info]),
        (3, "commonLabels: {name: web}", &[]),
    ] {
        let files = [
            ("a.yaml", &*web(pods, "", spread)),
            ("kustomization.yaml", &format!("resources: [a.yaml]\n{more}")),
        ];
        assert_eq!(levels("K8006", &files), level, "{pods} {more}");
    }
}

#[test]
fn branches_of_a_template_and_alerts_without_jobs_are_no_faults() {
    let branches = web(2, "", "").replace(
        "  replicas: 2\n",
        "  #@ if big:\n  replicas: 9\n  #@ else:\n  replicas: 2\n  #@ end\n",
    );
    let file_set = FileSet::read([("./a.yaml".to_owned(), branches)]);
    assert_eq!(
        file_set
            .problems
            .iter()
            .map(|problem| problem.level)
            .collect::<Vec<_>>(),
        [Warning]
    );
    for (operator, found) in [("!=", 0), ("=", 1)] {
        let query = format!(
            "kube_pod_status_ready{{condition=\"false\"}} * on (pod) \
             kube_pod_info{{created_by_kind{operator}\"Job\"}} > 0"
        );
        let rules = format!("groups:\n- name: a\n  rules:\n  - alert: A\n    expr: '{query}'\n");
        assert_eq!(levels("AL007", &[("a.yaml", &rules)]).len(), found, "{query}");
    }
}

#[test]
fn the_title_names_the_parameter_that_is_lost() {
    for (kept, name, level) in [("1GB", "`wal_keep_size`", Warning), ("64", "`wal_level`", Info)] {
        let text = format!("scope: a\npostgresql: {{parameters: {{wal_level: replica, wal_keep_size: {kept}}}}}\n");
        let all = hagen::rules::check_files(&FileSet::read([("patroni.yml".to_owned(), text)]));
        let found = all.iter().find(|found| found.id == "PG003").unwrap();
        assert_eq!((found.title.split(' ').next(), found.level), (Some(name), level));
    }
}

#[test]
fn alerts_in_the_values_of_a_chart_count() {
    let rules = ("a.yaml", "groups: [{name: a, rules: [{alert: A, expr: up == 0}]}]\n");
    let certificate = (
        "b.yaml",
        "apiVersion: cert-manager.io/v1\nkind: Certificate\nmetadata: {name: a}\n",
    );
    for (rest, count) in [
        ("expr: |\n        cert_expiry < 9", 0),
        ("expr: up\n      note: cert_expiry", 1),
        ("# expr: cert_expiry", 1),
    ] {
        let release = format!(
            "apiVersion: helm.toolkit.fluxcd.io/v2\nkind: HelmRelease\nspec:\n  values:\n    rules:\n    \
             - alert: B\n      {rest}\n"
        );
        assert_eq!(
            levels("AL011", &[rules, certificate, ("c.yaml", &release)]).len(),
            count,
            "{rest}"
        );
    }
}

#[test]
fn an_exported_workload_always_has_a_count() {
    let scaler = "apiVersion: autoscaling/v2\nkind: HorizontalPodAutoscaler\n\
                  spec: {scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: web}, maxReplicas: 9}\n";
    for (status, level) in [("{}", Error), ("{observedGeneration: 4}", Info)] {
        let text = format!("status: {status}\n{}", web(3, "", ""));
        assert_eq!(levels("K8010", &[("a.yaml", &text), ("b.yaml", scaler)]), [level]);
    }
}

#[test]
fn an_unrelated_script_excuses_no_open_redis() {
    let pods = web(2, "", "");
    let redis = "port 6379\nprotected-mode no\n";
    let start = ("start.sh", "redis-server --requirepass \"$1\"\n");
    let files = [
        ("a/w.yaml", &*pods),
        ("b/w.yaml", &*pods),
        ("a/redis.conf", redis),
        ("b/redis.conf", redis),
        start,
    ];
    assert_eq!(
        (levels("RD018", &files[..4]).len(), levels("RD018", &files).len()),
        (2, 2)
    );
}

#[test]
fn a_variable_in_a_label_may_match_the_selector() {
    let service = "apiVersion: v1\nkind: Service\nmetadata: {name: web}\nspec: {selector: {app: web, lane: b}}\n";
    for (lane, count) in [("$LANE", 0), ("a", 1)] {
        let pods = web(2, "", "").replace("{labels: {", &format!("{{labels: {{lane: {lane}, "));
        assert_eq!(
            levels("K8037", &[("a.yaml", &pods), ("b.yaml", service)]).len(),
            count,
            "{lane}"
        );
    }
}

#[test]
fn critical_may_not_page_beside_a_severity_that_does() {
    for (other, level) in [("page", Info), ("ticket", Warning)] {
        let rules = "groups:\n- name: a\n  rules:\n  - {alert: RedisNodeDown, expr: redis_up == 0, labels: {severity: \
                     critical}}\n  - {alert: Slow, expr: delay > 9, labels: {severity: OTHER}}\n";
        assert_eq!(levels("AL002", &[("a.yaml", &rules.replace("OTHER", other))]), [level]);
    }
}

#[test]
fn a_vertical_autoscaler_keeps_its_kind() {
    let text = "apiVersion: autoscaling/v1\nkind: VerticalPodAutoscaler\n";
    let found = hagen::rules::check_files(&FileSet::read([("a.yaml".to_owned(), text.to_owned())]));
    assert!(
        format!("{found:?}").contains("set `apiVersion: autoscaling.k8s.io/v1`"),
        "{found:?}"
    );
}

#[test]
fn every_patch_in_a_file_of_several_counts() {
    let budget = "---\napiVersion: policy/v1\nkind: PodDisruptionBudget\nmetadata: {name: web}\n\
                  spec: {minAvailable: 1, selector: {matchLabels: {app: web}}}\n";
    let patch = |name| {
        format!("---\napiVersion: apps/v1\nkind: Deployment\nmetadata: {{name: {name}}}\nspec: {{replicas: 2}}\n")
    };
    let text = web(1, "", "") + budget;
    for key in ["patches: [{path: more.yaml}]", "patchesStrategicMerge: [more.yaml]"] {
        let list = format!("resources: [a.yaml]\n{key}\n");
        let found = |name| {
            let patches = patch("api") + &patch(name);
            levels(
                "K8008",
                &[
                    ("a.yaml", &text),
                    ("kustomization.yaml", &list),
                    ("more.yaml", &patches),
                ],
            )
            .len()
        };
        assert_eq!(["web", "other"].map(found), [0, 1], "{key}");
    }
}

#[test]
fn a_container_reads_only_the_entries_that_it_mounts() {
    let found = |items: &str, part: &str| {
        let text = format!(
            "apiVersion: v1\nkind: ConfigMap\nmetadata: {{name: a}}\ndata:\n  redis.conf: |\n    port 6379\n    \
             maxmemory 1gb\n  other.conf: ''\n---\napiVersion: apps/v1\nkind: Deployment\nmetadata: {{name: a}}\n\
             spec:\n  template:\n    spec:\n      volumes: [{{name: v, configMap: {{name: a, items: \
             [{items}]}}}}]\n      containers:\n        - {{image: 'redis:7', resources: {{limits: {{memory: 1Gi}}}}, \
             volumeMounts: [{{name: v, subPath: '{part}'}}]}}\n"
        );
        levels("RD015", &[("a.yaml", &text)]).len()
    };
    assert_eq!(
        [
            found("", ""),
            found("", "redis.conf"),
            found("{key: redis.conf, path: b}", "b")
        ],
        [1; 3]
    );
    assert_eq!(
        [
            found("", "other.conf"),
            found("{key: other.conf, path: redis.conf}", "")
        ],
        [0; 2]
    );
}

#[test]
fn a_password_that_no_generator_makes_is_a_warning() {
    let of = |password| {
        levels(
            "PG022",
            &[("redis.conf", &format!("port 6379\nrequirepass {password}\n"))],
        )
    };
    assert_eq!(
        ["cmVwLXBhc3M=", "1111", "S3cureRedis!2025", "mySupeSecretPassword"].map(of),
        [[Warning]; 4]
    );
    assert_eq!(["azdRMnhWOXBMbQ==", "Xk9fQ2mZ7vLp4Rt8-secret"].map(of), [[Error]; 2]);
}

#[test]
fn a_placeholder_is_no_wrong_value() {
    let of = |value: &str| {
        let rules = format!("groups:\n- name: a\n  rules:\n  - alert: A\n    expr: up == 0\n    for: {value}\n");
        levels("AL101", &[("a.yml", &rules)])
    };
    assert_eq!(["<%= p('wait') %>", "'%WAIT%'"].map(of), [[]; 2]);
    assert_eq!(of("..."), []);
    assert_eq!(["5 minutes", "5 {unit}s"].map(of), [[Error]; 2]);
}

#[test]
fn the_parameters_of_postgresql_9_are_not_known() {
    let of = |release: &str| {
        let text =
            format!("data_directory = '/var/lib/postgresql/{release}/main'\nwal_sender_delay = 1s\nport = 5432\n");
        levels("PG106", &[("postgresql.conf", &text)]).len()
    };
    assert_eq!(["9.1", "16"].map(of), [0, 1]);
}

#[test]
fn an_overlay_may_pin_the_image_with_a_patch() {
    let text = web(2, "resources: {requests: {cpu: 1}}", "").replace("web:1", "web:latest");
    let of = |key: &str| {
        let operation = format!("[{{op: replace, path: /spec/template/spec/containers/0/{key}, value: a}}]");
        let list = format!("resources: [a.yaml]\npatches: [{{target: {{kind: Deployment}}, patch: '{operation}'}}]\n");
        levels("K8002", &[("a.yaml", &text), ("kustomization.yaml", &list)])
    };
    assert_eq!(["image", "workingDir"].map(of), [[Warning], [Warning]]);
}

#[test]
fn an_apply_resets_nothing_if_the_autoscaler_allows_one_count() {
    let found = |most: u8| {
        let scaler = format!(
            "---\napiVersion: autoscaling/v2\nkind: HorizontalPodAutoscaler\nmetadata: {{name: web}}\n\
             spec: {{minReplicas: 2, maxReplicas: {most}, scaleTargetRef: {{kind: Deployment, name: web}}}}\n"
        );
        levels("K8010", &[("a.yaml", &(web(2, "", "") + &scaler))]).len()
    };
    assert_eq!([2, 9].map(found), [0, 1]);
}

#[test]
fn the_id_of_an_access_key_is_not_its_secret() {
    let of = |key| {
        levels(
            "PG022",
            &[("pgbackrest.conf", &format!("[global]\n{key}=Xk9fQ2mZ7vLp4Rt8Wn3c\n"))],
        )
    };
    assert_eq!(["repo1-s3-key", "repo1-s3-key-secret"].map(of), [[Info], [Error]]);
}

#[test]
fn a_chart_does_not_hide_unselected_rules() {
    let text = "apiVersion: monitoring.coreos.com/v1\nkind: Prometheus\nmetadata: {name: a}\n\
                spec: {ruleSelector: {matchLabels: {role: alerts}}}\n---\n\
                apiVersion: monitoring.coreos.com/v1\nkind: PrometheusRule\nmetadata: {name: a}\nspec: {groups: []}\n";
    let of = |other| levels("AL105", &[("a.yaml", text), ("b.yaml", other)]);
    assert_eq!(
        ["chart: kube-prometheus-stack\n", "# not kube-prometheus-stack\n"].map(of),
        [[Warning], [Warning]]
    );
}

#[test]
fn a_probe_is_missed_less_where_no_request_can_fail() {
    let internal = web(2, "", "").replace("LoadBalancer", "ClusterIP");
    assert_eq!(levels("K8103", &[("a.yaml", &internal)]), [Warning]);
    assert_eq!(
        levels(
            "K8103",
            &[("a.yaml", &internal.replace("name: web", "name: mail-worker"))]
        ),
        [Warning]
    );
    let mounted = web(2, "volumeMounts: []", "");
    assert_eq!(
        levels("K8103", &[("a.yaml", &mounted.replace("shop/web", "nginx"))]),
        [Info]
    );
    assert_eq!(
        levels("K8103", &[("a.yaml", &mounted.replace("shop/web:1", "auto"))]),
        []
    );
}

#[test]
fn a_base_has_the_probe_of_an_overlay_that_repeats_one_of_its_objects() {
    let base = web(2, "", "");
    let service = base.split("---\n").nth(1).unwrap();
    let patch = "{apiVersion: apps/v1, kind: Deployment, metadata: {name: web}, \
                 spec: {template: {spec: {containers: [{name: web, readinessProbe: {}}]}}}}";
    let files = |overlay| {
        let list = ("base/kustomization.yaml", "resources: [a.yaml]");
        let own = [
            ("live/kustomization.yaml", overlay),
            ("live/p.yaml", patch),
            ("live/s.yaml", service),
        ];
        levels("K8103", &[&[("base/a.yaml", &*base), list][..], &own].concat())
    };
    assert_eq!(files("resources: [../base]\npatches: [path: p.yaml]"), []);
    assert_eq!(files("resources: [../base]"), [Warning]);
}

#[test]
fn a_release_makes_the_services_that_begin_with_its_name() {
    let route = "{apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: a}, \
                 spec: {defaultBackend: {service: {name: metrics-grafana}}}}";
    let release = "{apiVersion: helm.toolkit.fluxcd.io/v2, kind: HelmRelease, metadata: {name: NAME, namespace: flux}}";
    let found = |name| {
        levels(
            "K8040",
            &[
                ("a.yaml", &web(2, "", "")),
                ("b.yaml", route),
                ("c.yaml", &release.replace("NAME", name)),
            ],
        )
    };
    assert_eq!([found("metrics"), found("logs")], [vec![], vec![Warning]]);
}

#[test]
fn an_alert_that_names_its_pods_may_meet_no_job() {
    let rules = "groups:\n- name: a\n  rules:\n  - alert: Down\n    \
                 expr: kube_pod_status_ready{condition=\"false\", pod=~\"PODS\"} == 1\n";
    for (pods, level) in [("db-.*", Info), (".+", Warning)] {
        assert_eq!(levels("AL007", &[("a.yml", &rules.replace("PODS", pods))]), [level]);
    }
}

#[test]
fn advice_that_rests_on_a_release_or_a_default_is_an_info() {
    let rules = |expr: &str| format!("groups:\n- name: a\n  rules:\n  - alert: A\n    expr: {expr}\n");
    for (metric, level) in [("pg_replication_lag", Warning), ("pg_replication_lag_seconds", Info)] {
        let alert = rules(&format!("{metric} > 30"));
        let query = "query: now() - pg_last_xact_replay_timestamp()";
        assert_eq!(levels("AL006", &[("a.yml", &alert), ("queries.yml", query)]), [level]);
        assert_eq!(levels("AL006", &[("a.yml", &alert)]), [Info]);
    }
    let listed = "kind: ScrapeConfig\nspec:\n  staticConfigs: [labels: {job: JOB}]\n";
    for (job, count) in [("cache", 0), ("mail", 1)] {
        let files = [
            ("a.yml", &*rules("up{job=\"cache\"} == 0")),
            ("b.yaml", &listed.replace("JOB", job)),
        ];
        assert_eq!(levels("AL001", &files).len(), count);
    }
}

#[test]
fn a_preference_that_selects_nothing_does_not_block() {
    assert_eq!(
        levels("K8006", &[("a.yaml", include_str!("../rules/K8006/fail.yaml"))]),
        [Error, Warning, Error, Info]
    );
}

#[test]
fn an_unknown_annotation_is_an_info_if_nothing_is_lost() {
    let text = include_str!("../rules/K8030/fail.yaml").replace("health-check-path", "websocket-services");
    assert_eq!(levels("K8030", &[("a.yaml", &text)]), [Warning, Info]);
}

#[test]
fn two_sentinels_are_too_few_at_any_address() {
    let of = |address| {
        let text = format!("sentinel monitor shop {address} 6379 2\n");
        levels("RD025", &[("sentinel-1.conf", &text), ("sentinel-2.conf", &text)])
    };
    assert_eq!([of("10.0.0.1"), of("127.0.0.1")], [[Warning; 2]; 2]);
}

#[test]
fn a_repeated_key_may_have_slipped_out_of_its_parent() {
    let text =
        "apiVersion: v1\nkind: Pod\nspec:\n  livenessProbe:\n  exec: {}\n  readinessProbe:\n  exec: {command: [a]}\n";
    let problems = FileSet::read([("a.yaml".to_owned(), text.to_owned())]).problems;
    assert!(
        problems[0]
            .fix
            .as_deref()
            .unwrap()
            .starts_with("if it belongs to `readinessProbe`, indent it")
    );
}

#[test]
fn a_budget_without_pods_blocks_no_drain() {
    let budget = "{apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: a}, \
                  spec: {maxUnavailable: 0, selector: {matchLabels: {app: web}}}}";
    let of = |pods| levels("K8008", &[("a.yaml", &web(pods, "", "")), ("b.yaml", budget)]);
    assert_eq!([of(2), of(0)], [[Error], [Info]]);
}

#[test]
fn an_object_that_a_syntax_error_may_hide_is_not_missed() {
    let pods = web(2, "", "").replace(
        "type: LoadBalancer, selector: {app: web}",
        "selector: {app: web, tier: a}",
    );
    let of = |other: &str| {
        let file_set = FileSet::read(
            [("a.yaml", &*pods), ("b.yaml", other)].map(|(name, text)| (format!("./{name}"), text.to_owned())),
        );
        hagen::rules::check_files(&file_set)
            .iter()
            .find(|found| found.id == "K8037")
            .map(|found| found.level)
    };
    assert_eq!(
        [
            of(""),
            of("apiVersion: apps/v1\nkind: Deployment\nspec: {selector: {app: web, tier: a\n")
        ],
        [Some(Error), Some(Warning)]
    );
}
