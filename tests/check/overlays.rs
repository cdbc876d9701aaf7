//! Rules judge the replica count that a Kustomize overlay sets.

use hagen::diagnostics::{Level, Place};
use hagen::rules;
use hagen::scan::FileSet;

use super::brownfield::{levels, web};

const BUDGET: &str = "{apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: web}, \
                      spec: {minAvailable: 2, selector: {matchLabels: {app: web}}}}";
const SCALER: &str = "{apiVersion: autoscaling/v2, kind: HorizontalPodAutoscaler, metadata: {name: web}, spec: \
    {scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: web}, minReplicas: 3, maxReplicas: 9}}";
const PATCH: &str = "apiVersion: apps/v1\nkind: Deployment\nmetadata: {name: web}\nspec:\n  replicas: 2\n";
const TWO: &str = "replicas:\n- name: web\n  count: 2\n";

/// The places of a rule's errors, for a base with three pods and these objects, and an overlay with these lines.
fn errors(id: &str, objects: &[&str], overlay: &str) -> Vec<String> {
    let files = [
        ("base/web.yaml", web(3, "", "")),
        ("base/more.yaml", objects.join("\n---\n")),
        ("base/kustomization.yaml", "resources: [web.yaml, more.yaml]".to_owned()),
        (
            "prod/patch.yaml",
            if overlay.contains("patch.yaml") {
                PATCH.to_owned()
            } else {
                String::new()
            },
        ),
        (
            "prod/steps.yaml",
            "- {op: replace, path: /spec/replicas, value: 2}".to_owned(),
        ),
        ("prod/kustomization.yaml", format!("resources: [../base]\n{overlay}")),
    ];
    let file_set = FileSet::read(files.clone().map(|(name, text)| (name.to_owned(), text)));
    let found = rules::check_files(&file_set)
        .into_iter()
        .filter(|found| found.id == id && found.level == Level::Error);
    let place = |place| {
        let Place::Span(span) = place else {
            panic!("no place in a file")
        };
        let (name, text) = &files[span.file as usize];
        format!("{name}:{}", text[..span.start as usize].matches('\n').count() + 1)
    };
    found.map(|found| place(found.primary.place)).collect()
}

fn inline_patch(target: &str, operation: &str) -> String {
    format!("- target: {{{target}}}\n  patch: |\n    - op: {operation}\n")
}

fn field_patch(kind: &str, key: &str, value: u32) -> String {
    inline_patch(
        &format!("kind: {kind}"),
        &format!("replace\n      path: /spec/{key}\n      value: {value}"),
    )
}

#[test]
fn every_way_to_set_the_count_is_reported_at_its_line() {
    for (overlay, place) in [
        (TWO.to_owned(), "prod/kustomization.yaml:4"),
        ("patches: [{path: patch.yaml}]".to_owned(), "prod/patch.yaml:5"),
        (
            "patches: [{path: steps.yaml, target: {name: web, group: apps}}]".to_owned(),
            "prod/kustomization.yaml:2",
        ),
        ("patchesStrategicMerge: [patch.yaml]".to_owned(), "prod/patch.yaml:5"),
        (
            format!("patches:\n{}", field_patch("Deployment", "replicas", 2)),
            "prod/kustomization.yaml:6",
        ),
    ] {
        assert_eq!(errors("K8008", &[BUDGET], &overlay), [place], "{overlay}");
        assert_eq!(errors("K8010", &[SCALER], &overlay), [place], "{overlay}");
    }
}

#[test]
fn a_count_that_the_files_do_not_settle_gives_no_error() {
    let two = "replace\n      path: /spec/replicas\n      value: 2";
    for overlay in [
        format!(
            "patches:\n{}",
            inline_patch("kind: Deployment", "remove\n      path: /spec/replicas")
        ),
        format!("patches:\n{}", inline_patch("labelSelector: tier=batch", two)),
        format!("patches:\n{}", inline_patch("name: 'api-.*'", two)),
        format!("{TWO}patches:\n{}", field_patch("Deployment", "replicas", 5)),
        format!("patches:\n{}", inline_patch("kind: Deployment, group: extensions", two)),
        format!("{TWO}transformers: [count.yaml]\n"),
        TWO.replace('2', "0"),
        format!("{TWO}replicas: []\n"),
    ] {
        assert!(errors("K8008", &[BUDGET], &overlay).is_empty(), "{overlay}");
        assert!(errors("K8010", &[SCALER], &overlay).is_empty(), "{overlay}");
    }
}

#[test]
fn the_overlay_may_adjust_the_autoscaler_or_the_budget() {
    let with = |patches: &[String]| format!("{TWO}patches:\n{}", patches.concat());
    let [least, most] = ["minReplicas", "maxReplicas"].map(|key| field_patch("HorizontalPodAutoscaler", key, 2));
    let removed = "- patch: '{kind: HorizontalPodAutoscaler, metadata: {name: web}, $patch: delete}'\n".to_owned();
    assert!(errors("K8010", &[SCALER], &with(&[least.clone(), most])).is_empty());
    assert!(errors("K8010", &[SCALER], &with(&[removed])).is_empty());
    assert_eq!(errors("K8010", &[SCALER], &with(&[least])).len(), 1);
    assert!(errors("K8008", &[BUDGET, SCALER], TWO).is_empty());
    assert!(
        errors(
            "K8008",
            &[BUDGET],
            &with(&[field_patch("PodDisruptionBudget", "minAvailable", 1)])
        )
        .is_empty()
    );
}

#[test]
fn an_overlay_may_invert_the_range_of_an_autoscaler() {
    for (key, value) in [("minReplicas", 10), ("maxReplicas", 2)] {
        let overlay = format!("patches:\n{}", field_patch("HorizontalPodAutoscaler", key, value));
        assert_eq!(
            errors("K8112", &[SCALER], &overlay),
            ["prod/kustomization.yaml:6"],
            "{key}"
        );
    }
}

#[test]
fn a_higher_layer_may_use_the_name_that_a_lower_one_made() {
    let of = |rename: &str| {
        let files = [
            ("base/a.yaml", &*format!("{}---\n{BUDGET}", web(3, "", ""))),
            ("base/kustomization.yaml", "resources: [a.yaml]"),
            ("eu/kustomization.yaml", &format!("resources: [../base]\n{rename}{TWO}")),
            (
                "prod/kustomization.yaml",
                "resources: [../eu]\nreplicas: [{name: eu-web, count: 4}]",
            ),
        ];
        levels("K8008", &files).len()
    };
    assert_eq!([of("namePrefix: eu-\n"), of("")], [0, 1]);
}

#[test]
fn an_overlay_may_put_several_pods_on_a_volume_for_one_node() {
    let pods = web(1, "", "volumes: [{name: a, persistentVolumeClaim: {claimName: a}}]");
    let claim = "{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: a}, \
                 spec: {accessModes: [ReadWriteOnce], storageClassName: gp3}}";
    let of = |count| {
        let overlay = format!("resources: [../base]\nreplicas: [{{name: web, count: {count}}}]");
        let base = ("base/kustomization.yaml", "resources: [a.yaml, b.yaml]");
        levels(
            "K8102",
            &[
                ("base/a.yaml", &pods),
                ("base/b.yaml", claim),
                base,
                ("prod/kustomization.yaml", &overlay),
            ],
        )
    };
    assert_eq!([of(3), of(1)], [vec![Level::Warning], vec![]]);
}

#[test]
fn a_patched_count_hides_no_fault_of_the_base() {
    let base = web(3, "", "") + "\n---\n" + &BUDGET.replace("minAvailable: 2", "maxUnavailable: 100%");
    let larger = format!(
        "patches:\n{}",
        field_patch("HorizontalPodAutoscaler", "maxReplicas", 18)
    );
    for (scaler, overlay) in [("", ""), ("", TWO), (SCALER, &larger)] {
        let files = [
            ("base/web.yaml", &*format!("{base}\n---\n{scaler}")),
            ("base/kustomization.yaml", "resources: [web.yaml]"),
            ("eu/kustomization.yaml", &format!("resources: [../base]\n{overlay}")),
        ];
        assert_eq!(levels("K8007", &files), [Level::Warning], "{overlay}");
    }
}
