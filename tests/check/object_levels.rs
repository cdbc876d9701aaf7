//! The objects involved, such as the number of pods, set the level of a finding.

use hagen::diagnostics::Level;

use super::brownfield::{levels, web};

#[test]
fn a_moving_tag_is_a_warning_unless_a_tool_replaces_it() {
    let of = |pods| web(pods, "resources: {requests: {cpu: 1}}", "").replace("web:1", "web:latest");
    assert_eq!(levels("K8002", &[("a.yaml", &of(1))]), [Level::Warning]);
    assert_eq!(levels("K8002", &[("a.yaml", &of(2))]), [Level::Warning]);
    assert_eq!(
        levels("K8002", &[("a.yaml", &of(1).replace("shop/", "images.shop.org/"))]),
        [Level::Warning]
    );
    let updater = "apiVersion: argoproj.io/v1alpha1\nkind: Application\n\
                   metadata: {annotations: {argocd-image-updater.argoproj.io/image-list: 'a=shop/a, \
                   b=shop/web:1.x'}}\n";
    assert_eq!(levels("K8002", &[("a.yaml", &of(2)), ("b.yaml", updater)]), []);
}

#[test]
fn advice_on_idle_and_small_workloads_is_an_info() {
    use Level::{Info, Warning};
    let live = |delay: u32| format!("livenessProbe: {{exec: {{command: [ok]}}, initialDelaySeconds: {delay}}}");
    let moving = |pods| {
        web(pods, &format!("resources: {{requests: {{cpu: 1}}}}, {}", live(0)), "").replace("web:1", "web:latest")
    };
    let database = |delay, image| web(1, &(live(delay) + ", volumeMounts: [{name: a}]"), "").replace("shop/web", image);
    let probed = |pods| {
        web(
            pods,
            &(live(0) + ", readinessProbe: {exec: {command: [ok]}, periodSeconds: 60}"),
            "",
        )
    };
    let job = "apiVersion: batch/v1\nkind: CronJob\nspec:\n  suspend: true\n  \
               jobTemplate: {spec: {template: {spec: {containers: [{image: images.shop.org/job}]}}}}\n";
    for (id, name, text, level) in [
        ("K8002", "a.yaml", moving(1), Warning),
        ("K8002", "a.yaml", moving(0), Info),
        ("K8002", "a.yaml", job.to_owned(), Info),
        ("K8002", "a.yaml", job.replace("true", "false"), Warning),
        ("K8016", "a.yaml", probed(1), Info),
        ("K8016", "a.yaml", probed(2), Warning),
        ("K8017", "a.yaml", database(29, "postgres"), Warning),
        ("K8017", "a.yaml", database(60, "postgres"), Warning),
        ("K8017", "a.yaml", database(60, "elasticsearch"), Warning),
    ] {
        assert_eq!(levels(id, &[(name, &text)]), [level], "{id} {name} {text}");
    }
}

#[test]
fn deletion_protection_matters_with_fixed_records() {
    for (metadata, level) in [
        ("namespace: shop-prod", Level::Warning),
        (
            "namespace: prod, annotations: {external-dns.alpha.kubernetes.io/hostname: a.example.com}",
            Level::Info,
        ),
        (
            "namespace: prod, annotations: {external-dns.kubernetes.io/hostname: a.example.com}",
            Level::Info,
        ),
    ] {
        let text = format!(
            "apiVersion: networking.k8s.io/v1\nkind: Ingress\nmetadata: {{{metadata}}}\n\
             spec: {{ingressClassName: alb}}\n"
        );
        assert_eq!(levels("LB004", &[("a.yaml", &text)]), [level], "{metadata}");
    }
}

#[test]
fn an_error_needs_more_than_a_small_risk() {
    use Level::{Error, Info, Warning};
    let scaled = |most: u32| {
        let target = "{apiVersion: apps/v1, kind: Deployment, name: web}";
        let spec = format!("{{scaleTargetRef: {target}, maxReplicas: {most}}}");
        web(2, "", "")
            + &format!(
                "---\napiVersion: autoscaling/v2\nkind: HorizontalPodAutoscaler\nmetadata: {{name: web}}\n\
                 spec: {spec}\n"
            )
    };
    let old = "apiVersion: batch/v1beta1\nkind: CronJob\nmetadata: {name: a}\nspec: {schedule: '@daily'}\n";
    for (id, name, text, level) in [
        ("K8010", "a.yaml", scaled(3).as_str(), Warning),
        ("K8010", "a.yaml", scaled(4).as_str(), Error),
        ("PG105", "prod/pg_hba.conf", "host all all fd00::/32 trust\n", Error),
        ("PG105", "prod/pg_hba.conf", "host all all 10.0.0.7/32 trust\n", Warning),
        ("PG022", "redis.conf", "port 6379\nuser app on >admin321 +get\n", Info),
        (
            "PG022",
            "redis.conf",
            "port 6379\nuser app on >admin321 >Zq81xKw0v +get\n",
            Error,
        ),
        ("K8109", "archive/a.yaml", old, Error),
    ] {
        assert_eq!(
            levels(id, &[(name, text), ("notes.yaml", "a: 1\n")]),
            [level],
            "{id} {name} {text}"
        );
    }
}

#[test]
fn advice_on_staying_up_is_a_warning_where_somebody_tries_to() {
    let cared = "resources: {requests: {cpu: 1}}";
    for id in ["K8007", "K8020"] {
        assert_eq!(levels(id, &[("a.yaml", &web(2, cared, ""))]), [Level::Warning], "{id}");
        assert_eq!(
            levels(id, &[("a.yaml", &web(2, "resources: {}", ""))]),
            [Level::Info],
            "{id}"
        );
    }
    assert_eq!(levels("K8103", &[("a.yaml", &web(2, "", ""))]), [Level::Warning]);
    assert_eq!(levels("K8103", &[("a.yaml", &web(1, "", ""))]), [Level::Info]);
}

#[test]
fn pods_that_an_affinity_keeps_together_may_share_a_volume() {
    let claim =
        "{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: a}, spec: {accessModes: [ReadWriteOnce]}}";
    for (app, expected) in [("web", &[][..]), ("other", &[Level::Info])] {
        let pod = format!(
            "volumes: [{{name: a, persistentVolumeClaim: {{claimName: a}}}}], affinity: {{podAffinity: \
             {{requiredDuringSchedulingIgnoredDuringExecution: \
             [{{topologyKey: kubernetes.io/hostname, labelSelector: {{matchLabels: {{app: {app}}}}}}}]}}}}"
        );
        assert_eq!(
            levels("K8102", &[("a.yaml", &web(2, "", &pod)), ("b.yaml", claim)]),
            expected,
            "{app}"
        );
    }
}

#[test]
fn a_recovery_target_that_patroni_drops_is_no_error() {
    let text = "scope: a\npostgresql: {recovery_conf: {recovery_target: immediate}}\n";
    assert_eq!(levels("PG108", &[("patroni.yml", text)]), [Level::Warning]);
}

#[test]
fn tuning_is_a_warning() {
    use Level::Warning;
    let probed = |pods, image, command| {
        web(pods, &format!("livenessProbe: {{exec: {{command: [{command}]}}}}"), "").replace("shop/web", image)
    };
    let ingress = "{apiVersion: networking.k8s.io/v1, kind: Ingress, \
                   metadata: {name: a, annotations: {nginx.ingress.kubernetes.io/proxy-connect-timeout: '60'}}}";
    let balancer = |more: &str| {
        format!(
            "{{apiVersion: v1, kind: Service, spec: {{type: LoadBalancer}}, \
             metadata: {{name: a, annotations: {{service.beta.kubernetes.io/aws-load-balancer-type: nlb, {more}}}}}}}"
        )
    };
    for (id, name, text, level) in [
        ("K8015", "a.yaml", probed(1, "postgres", "pg_isready"), Warning),
        ("K8015", "a.yaml", probed(3, "postgres", "pg_isready"), Warning),
        ("K8015", "a.yaml", probed(1, "mongo", "mongosh"), Warning),
        ("K8105", "a.yaml", web(1, "", "nodeName: a"), Warning),
        ("K8105", "a.yaml", web(2, "", "nodeName: a"), Warning),
        ("K8032", "a.yaml", ingress.to_owned(), Warning),
        ("LB008", "a.yaml", balancer(""), Warning),
        (
            "LB008",
            "a.yaml",
            balancer("service.beta.kubernetes.io/aws-load-balancer-cross-zone: 'true'"),
            Warning,
        ),
    ] {
        assert_eq!(levels(id, &[(name, &text)]), [level], "{id} {name} {text}");
    }
}

#[test]
fn alerts_are_held_to_what_their_author_meant() {
    use Level::{Info, Warning};
    let rule = |name, above| {
        format!("groups: [{{name: a, rules: [{{alert: {name}, expr: 'rate(request_failures_total[5m]) > {above}'}}]}}]")
    };
    for (name, above, level) in [
        ("WritesFail", "5", Info),
        ("WritesFail", "0.05", Warning),
        ("ErrorRate", "5", Warning),
    ] {
        assert_eq!(
            levels("AL003", &[("a.yml", &rule(name, above))]),
            [level],
            "{name} {above}"
        );
    }
}

#[test]
fn a_class_is_local_if_its_provisioner_is() {
    let claim = "---\n{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: a}, \
                 spec: {accessModes: [ReadWriteOnce], storageClassName: fast}}\n";
    let text = web(2, "", "volumes: [{name: a, persistentVolumeClaim: {claimName: a}}]") + claim;
    let class = "{apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {name: fast}, provisioner: \
                 rancher.io/local-path}";
    let chart = "{apiVersion: helm.toolkit.fluxcd.io/v2, kind: HelmRelease, \
                 spec: {chart: {spec: {chart: local-path-provisioner}}, values: {storageClass: {name: fast}}}}";
    let disk = class.replace("rancher.io/local-path", "ebs.csi.aws.com");
    for (other, level) in [(class, Level::Info), (chart, Level::Info), (&*disk, Level::Error)] {
        assert_eq!(
            levels("K8102", &[("a.yaml", &text), ("b.yaml", other)]),
            [level],
            "{other}"
        );
    }
}

#[test]
fn an_alert_on_targets_needs_evidence_of_what_they_are() {
    let rule = |name, jobs| {
        format!(
            "groups: [{{name: a, rules: [{{alert: {name}, expr: 'up{{job=~\"{jobs}\"}} == 0', labels: {{severity: \
             page}}}}]}}]"
        )
    };
    let jobs =
        "scrape_configs:\n- job_name: shop-api\n  static_configs: []\n- job_name: pods\n  kubernetes_sd_configs: []\n";
    for (pattern, count) in [("shop-.*", 0), ("shop-api|pods", 1), ("other-.*", 1)] {
        assert_eq!(
            levels("AL001", &[("a.yml", &rule("Down", pattern)), ("prometheus.yml", jobs)]).len(),
            count,
            "{pattern}"
        );
    }
    for (name, level) in [
        ("InstanceDown", Level::Info),
        ("ShopInstanceDown", Level::Info),
        ("KafkaBrokerDown", Level::Warning),
    ] {
        assert_eq!(levels("AL002", &[("a.yml", &rule(name, "a"))]), [level], "{name}");
    }
}

#[test]
fn comments_and_log_jobs_do_not_make_a_static_job_dynamic() {
    let rule = "groups: [{name: a, rules: [{alert: Down, expr: 'up{job=\"api\"} == 0'}]}]";
    let jobs = "scrape_configs:\n- job_name: api\n  static_configs: []\n  # dns_sd_configs: []\n- job_name: b\n  \
                dns_sd_configs: []\n";
    let logs = "clients: []\nscrape_configs:\n- job_name: api\n  docker_sd_configs: []\n";
    assert_eq!(
        levels(
            "AL001",
            &[("a.yml", rule), ("prometheus.yml", jobs), ("promtail.yml", logs)]
        ),
        []
    );
}

#[test]
fn the_text_of_a_stock_alert_is_fixed_upstream() {
    let of = |host: &str| {
        let notes = format!("{{summary: '{{{{ $labels.job }}}}', runbook_url: 'https://{host}/a'}}");
        levels(
            "AL017",
            &[(
                "a.yml",
                &format!("groups: [{{name: a, rules: [{{alert: A, expr: sum(a) > 1, annotations: {notes}}}]}}]"),
            )],
        )
    };
    assert_eq!(
        [of("runbooks.prometheus-operator.dev"), of("wiki.example.org")],
        [[Level::Info], [Level::Warning]]
    );
}

#[test]
fn a_database_is_judged_by_where_its_image_keeps_the_data() {
    let probe = "livenessProbe: {exec: {command: [a]}}";
    let mount = format!("{probe}, volumeMounts: [{{name: a, mountPath: /config}}]");
    let of = |id, image, container: &str| {
        let text = web(1, container, "volumes: [{name: a, hostPath: {path: /a}}]").replace("shop/web", image);
        levels(id, &[("prod/a.yaml", &text)])
    };
    assert_eq!(
        ["linuxserver/mariadb", "mariadb"].map(|image| of("K8101", image, &mount).len()),
        [0, 1]
    );
    assert_eq!(
        [probe, &mount].map(|own| of("K8017", "linuxserver/mariadb", own)),
        [[Level::Info], [Level::Warning]]
    );
}

#[test]
fn a_note_in_capitals_behind_a_value_is_no_placeholder() {
    assert_eq!(
        levels("RD002", &[("redis.conf", "port 1\nmaxmemory 2gb #TODO_RAISE later\n")]),
        [Level::Error]
    );
}
