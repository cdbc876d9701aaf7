//! A finding in a manifest counts only if the object still has the fault after Kustomize or a template engine.

use std::fs;

use hagen::diagnostics::Level::{Error, Info, Warning};
use hagen::scan::FileSet;

use super::brownfield::{levels, web};

const BUDGET: &str = "{apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: web}, \
                      spec: {minAvailable: 2, selector: {matchLabels: {app: web}}}}";

fn ingress(class: &str, service: &str, port: u32) -> String {
    format!(
        "{{apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {{name: a}}, \
         spec: {{{class} defaultBackend: {{service: {{name: {service}, port: {{number: {port}}}}}}}}}}}"
    )
}

#[test]
fn a_patch_of_a_budget_counts_if_it_writes_what_the_rule_reads() {
    let patch = |path: &str| {
        format!("patches: [{{target: {{kind: PodDisruptionBudget}}, patch: '[{{op: add, path: {path}, value: 1}}]'}}]")
    };
    let replacement = "replacements: [targets: [{select: {name: web}, fieldPaths: [spec.minAvailable]}]]";
    for (more, level) in [
        (patch("/spec/minAvailable"), Warning),
        (replacement.to_owned(), Warning),
        (patch("/metadata/annotations/a"), Error),
    ] {
        let list = format!("resources: [a.yaml, b.yaml]\n{more}");
        let files = [
            ("a.yaml", &*web(2, "", "")),
            ("b.yaml", BUDGET),
            ("kustomization.yaml", &list),
        ];
        assert_eq!(levels("K8008", &files), [level], "{more}");
    }
}

#[test]
fn two_budgets_meet_unless_kustomize_puts_them_apart() {
    let budget = BUDGET.replace('2', "1");
    for (more, level) in [("", Error), ("namespace: other", Warning)] {
        let own = [
            ("a.yaml", &*web(2, "", "")),
            ("b.yaml", &budget),
            ("kustomization.yaml", "resources: [a.yaml, b.yaml, c]"),
        ];
        let other = [
            ("c/b.yaml", &*budget.replace("name: web", "name: all")),
            ("c/kustomization.yaml", &format!("resources: [b.yaml]\n{more}")),
        ];
        assert_eq!(levels("K8008", &[&own[..], &other].concat()), [level]);
    }
}

#[test]
fn something_else_may_run_the_pods_of_a_budget() {
    let budget = BUDGET.replace('2', "1");
    let rollout = "{apiVersion: argoproj.io/v1alpha1, kind: Rollout, spec: {workloadRef: {name: web}}}";
    let of = |workload: &str, other| levels("K8008", &[("a.yaml", workload), ("b.yaml", &budget), ("c.yaml", other)]);
    let one = web(1, "", "");
    assert_eq!(
        [
            of(&one, ""),
            of(&one.replace("  replicas: 1\n", ""), ""),
            of(&one, rollout)
        ],
        [vec![Error], vec![Warning], vec![]]
    );
}

#[test]
fn a_listed_patch_need_not_repeat_the_volume() {
    let text = web(1, "", "").replace("shop/web", "postgres");
    for (list, level) in [("patches: [path: db.yaml]", Info), ("resources: [db.yaml]", Error)] {
        assert_eq!(
            levels("K8101", &[("prod/db.yaml", &text), ("prod/kustomization.yaml", list)]),
            [level]
        );
    }
}

#[test]
fn only_a_slip_in_a_name_proves_that_a_service_is_missing() {
    let service = web(2, "", "").replace("name: web", "name: order-service");
    for (name, list, expected) in [
        ("ordre-service", "", &[Error][..]),
        ("user-service", "", &[Warning]),
        ("order-service2", "", &[Warning]),
        ("eu-order-service", "namePrefix: eu-\nresources: [a.yaml, b.yaml]", &[]),
        (
            "user-service",
            "resources: [a.yaml, b.yaml, 'https://example.com/install.yaml']",
            &[Warning],
        ),
        (
            "ordre-service",
            "resources: [a.yaml, b.yaml, 'https://example.com/install.yaml']",
            &[Warning],
        ),
    ] {
        let list = if list.is_empty() {
            ("notes", list)
        } else {
            ("kustomization.yaml", list)
        };
        assert_eq!(
            levels(
                "K8040",
                &[("a.yaml", &service), ("b.yaml", &ingress("", name, 80)), list]
            ),
            expected,
            "{name}"
        );
    }
}

#[test]
fn a_service_without_a_namespace_may_get_that_of_the_route() {
    let other = "{apiVersion: v1, kind: Service, metadata: {name: other, namespace: shop}}";
    for (name, expected) in [("web", &[][..]), ("mail", &[Warning])] {
        let route = ingress("", name, 80).replace("name: a", "name: a, namespace: shop");
        assert_eq!(
            levels(
                "K8040",
                &[("a.yaml", &web(2, "", "")), ("b.yaml", &route), ("c.yaml", other)]
            ),
            expected
        );
    }
}

#[test]
fn the_controller_decides_whether_a_target_port_works() {
    let service = web(2, "", "").replace("port: 80", "port: 80, targetPort: 8080");
    for (class, port, level) in [
        ("ingressClassName: nginx,", 8080, Info),
        ("", 8080, Warning),
        ("ingressClassName: alb,", 8080, Error),
        ("", 81, Error),
    ] {
        assert_eq!(
            levels(
                "K8040",
                &[("a.yaml", &service), ("b.yaml", &ingress(class, "web", port))]
            ),
            [level],
            "{class}"
        );
    }
}

#[test]
fn another_image_may_keep_its_data_on_the_claim_that_it_mounts() {
    let text = web(
        1,
        "volumeMounts: [{name: a, mountPath: /config}]",
        "volumes: [{name: a, persistentVolumeClaim: {}}]",
    );
    assert_eq!(
        levels("K8101", &[("a.yaml", &text.replace("shop/web", "linuxserver/mariadb"))]),
        []
    );
    for official in ["mariadb", "docker.io/mariadb"] {
        assert_eq!(
            levels("K8101", &[("a.yaml", &text.replace("shop/web", official))]),
            [Error]
        );
    }
}

#[test]
fn pods_on_several_nodes_may_share_a_file_share() {
    let text = web(2, "", "volumes: [{name: a, persistentVolumeClaim: {claimName: a}}]");
    for (class, level) in [
        ("efs-sc", Info),
        ("azurefile-csi", Info),
        ("gp3", Error),
        ("profiles", Error),
    ] {
        let claim = format!(
            "{{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {{name: a}}, \
             spec: {{accessModes: [ReadWriteOnce], storageClassName: {class}}}}}"
        );
        assert_eq!(
            levels("K8102", &[("a.yaml", &text), ("b.yaml", &claim)]),
            [level],
            "{class}"
        );
    }
}

#[test]
fn a_template_is_skipped_whole_and_a_typing_mistake_is_not() {
    let directory = tempfile::tempdir().unwrap();
    let above = format!(
        "{}\n---\napiVersion: v1\nkind: ConfigMap\ndata:\n  a: b\n",
        BUDGET.replace('2', "100%")
    );
    fs::write(directory.path().join("b.yaml"), web(2, "", "")).unwrap();
    for (lines, status) in [
        ("${MORE}\n  c: d", 0),
        ("__MORE__\n  c: d", 0),
        ("  c: [d, ${E}]", 0),
        ("%{ if c }\n  c: d\n%{ endif }", 0),
        ("   c: ${D}", 1),
        ("  c: [\"psql \"${D}\"\"]", 1),
    ] {
        fs::write(directory.path().join("a.yaml"), format!("{above}{lines}\n")).unwrap();
        let result = crate::support::hagen_command(["check", "--files"])
            .arg(directory.path())
            .output()
            .unwrap();
        let printed = String::from_utf8([result.stdout, result.stderr].concat()).unwrap();
        assert_eq!(
            (result.status.code(), printed.contains("K8008")),
            (Some(status), status == 1),
            "{lines}: {printed}"
        );
    }
}

#[test]
fn a_syntax_error_blocks_only_in_a_kind_that_hagen_checks() {
    let level = |text: &str| FileSet::read([("a.yml".to_owned(), text.to_owned())]).problems[0].level;
    assert_eq!(level("title: '{{ a }}'\n- b\n"), Warning);
    assert_eq!(level("route: '{{ a }}'\nreceivers: []\n- b\n"), Error);
}

#[test]
fn an_empty_dir_loses_nothing_under_a_claim_template_or_a_router() {
    let text = web(
        1,
        "volumeMounts: [{name: a, mountPath: /data/db}], MORE",
        "volumes: [{name: a, emptyDir: {}}]",
    )
    .replace("shop/web", "mongo")
    .replace("Deployment", "StatefulSet");
    let claimed = text.replace(
        "  replicas:",
        "  volumeClaimTemplates: [metadata: {name: a}]\n  replicas:",
    );
    for (text, more, expected) in [
        (&text, "", &[Error][..]),
        (&text, "command: [mongos]", &[]),
        (&claimed, "", &[]),
    ] {
        assert_eq!(
            levels("K8101", &[("a.yaml", &text.replace("MORE", more))]),
            expected,
            "{more}"
        );
    }
}

#[test]
fn an_overlay_may_fix_the_range_of_an_autoscaler() {
    let scaler = "{apiVersion: autoscaling/v2, kind: HorizontalPodAutoscaler, metadata: {name: web}, \
                  spec: {scaleTargetRef: {kind: Deployment, name: web}, minReplicas: 5, maxReplicas: 3}}";
    for (key, level) in [("maxReplicas", &[][..]), ("behavior", &[Error])] {
        let list = format!(
            "resources: [a.yaml]\npatches: [{{target: {{name: web}}, patch: '[{{op: add, path: /spec/{key}, value: \
             9}}]'}}]"
        );
        assert_eq!(
            levels("K8112", &[("a.yaml", scaler), ("kustomization.yaml", &list)]),
            level,
            "{key}"
        );
    }
}

#[test]
fn a_patch_that_sets_an_image_keeps_the_labels_of_its_base() {
    let patch = "{apiVersion: apps/v1, kind: Deployment, metadata: {name: web}, \
                 spec: {template: {spec: {containers: [{name: web, image: 'shop/web:2'}]}}}}";
    let of = |app: &str| {
        let service = format!(
            "{{apiVersion: v1, kind: Service, metadata: {{name: web}}, spec: {{selector: {{app: {app}}}, ports: \
             [{{port: 81}}]}}}}"
        );
        let files = [
            ("base/a.yaml", &*web(2, "", "")),
            ("base/kustomization.yaml", "resources: [a.yaml]"),
            ("live/a.yaml", patch),
            ("live/b.yaml", &service),
            (
                "live/kustomization.yaml",
                "resources: [../base]\npatches: [{path: a.yaml}, {path: b.yaml}]",
            ),
        ];
        levels("K8037", &files).len()
    };
    assert_eq!([of("web"), of("wep")], [0, 1]);
}

#[test]
fn a_budget_may_guard_a_single_pod() {
    let budget = BUDGET.replace("minAvailable: 2", "maxUnavailable: 0");
    let of = |pods| levels("K8008", &[("a.yaml", &web(pods, "", "")), ("b.yaml", &budget)]);
    assert_eq!([of(1), of(2)], [[Warning], [Error]]);
}

#[test]
fn a_script_may_set_the_image_from_a_variable() {
    let pods = web(2, "resources: {}", "").replace("shop/web:1", "images.shop.org/web:latest");
    let of = |script| levels("K8002", &[("prod/a.yaml", &pods), ("deploy.sh", script)]);
    assert_eq!(of("kubectl set image deploy/web web=\"$IMAGE\""), [Info]);
    assert_eq!(of("kubectl set image deploy/api api=\"$IMAGE\""), [Warning]);
    assert_eq!(of("kubectl set image deploy/web web=$IMAGE:latest"), [Warning]);
}

#[test]
fn a_second_object_without_its_kind_is_not_to_be_deleted() {
    let text = "apiVersion: v1\nkind: Service\nmetadata: {name: a}\nspec: {}\nmetadata: {name: b}\nspec: {}\n";
    let problems = FileSet::read([("a.yaml".to_owned(), text.to_owned())]).problems;
    assert_eq!(
        problems.iter().map(|problem| &*problem.title).collect::<Vec<_>>(),
        ["two documents are glued together"]
    );
}

#[test]
fn an_environment_keeps_the_shared_files_that_flux_gives_it() {
    let pods = web(2, "", "");
    let own = "{apiVersion: v1, kind: Service, metadata: {name: a}, spec: {ports: []}}";
    let flux = "{apiVersion: kustomize.toolkit.fluxcd.io/v1, kind: Kustomization, spec: {path: ./shared}}";
    let files = [
        ("shared/a.yaml", &*pods),
        ("shared/kustomization.yaml", "resources: [a.yaml]"),
        ("test-eu/a.yaml", own),
        ("test-eu/kustomization.yaml", "resources: [a.yaml, ../shared]"),
        ("prod/a.yaml", own),
        ("prod/b.yaml", &ingress("", "web", 80)),
        ("prod/kustomization.yaml", "resources: [a.yaml, b.yaml]"),
        ("flux.yaml", flux),
    ];
    assert_eq!(
        [levels("K8040", &files[..7]).len(), levels("K8040", &files).len()],
        [1, 0]
    );
}

#[test]
fn the_command_may_supply_the_namespace_of_a_service() {
    let other = web(1, "", "").replace("web", "wep");
    let text = web(2, "", "").replacen("{name: web}", "{name: web, namespace: shop}", 1) + "---\n" + &other;
    assert_eq!(levels("K8037", &[("a.yaml", &text)]), [Warning]);
    let text = text.replace("{name: web}", "{name: web, namespace: default}");
    assert_eq!(levels("K8037", &[("a.yaml", &text)]), [Error]);
}
