//! Which objects `diff --files` finds on each side without `--build`.

use super::{committed, gate, remove, report};
use crate::support::Shell;

const PVC: &str = "\
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: data
spec:
  accessModes: [ReadWriteOnce]
  storageClassName: fast
  resources: {requests: {storage: 10Gi}}
";

const DATABASE: &str = "\
apiVersion: apps/v1
kind: Deployment
metadata:
  name: db
spec:
  selector: {matchLabels: {app: db}}
  template:
    metadata: {labels: {app: db}}
    spec:
      containers:
        - name: db
          image: postgres:16.3
          volumeMounts: [{name: data, mountPath: /var/lib/postgresql/data}]
      volumes: [{name: data, persistentVolumeClaim: {claimName: data}}]
";

const FLUX: &str = "\
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: {name: shop, namespace: flux-system}
spec:
  sourceRef: {kind: GitRepository, name: flux-system}
  path: ./k8s/shop/app
  prune: true
  targetNamespace: shop
";

const APPLICATION_SET: &str = "\
apiVersion: argoproj.io/v1alpha1
kind: ApplicationSet
metadata: {name: apps, namespace: argocd}
spec:
  generators:
    - git: {repoURL: 'https://example.com/shop', directories: [{path: k8s/apps/*}]}
  template:
    metadata: {name: '{{path.basename}}'}
    spec:
      source: {repoURL: 'https://example.com/shop', path: '{{path}}'}
      destination: {name: in-cluster, namespace: '{{path.basename}}'}
";

const OVERLAY: &str = "namespace: shop\nresources: [../base]\n";
const PROD: &str = "k8s/prod/kustomization.yaml";

fn overlays() -> Shell {
    committed(&[
        ("k8s/base/kustomization.yaml", "resources:\n- db.yaml\n- pvc.yaml\n"),
        ("k8s/base/db.yaml", DATABASE),
        ("k8s/base/pvc.yaml", PVC),
        ("k8s/base/unused.yaml", &PVC.replace("name: data", "name: unused")),
        (PROD, OVERLAY),
        ("k8s/staging/kustomization.yaml", OVERLAY),
    ])
}

fn list(shell: &Shell, key: &str, field: &str) -> Vec<String> {
    let report = report(shell, "");
    let items = report[key].as_array().unwrap().iter();
    items.map(|item| item[field].as_str().unwrap().to_owned()).collect()
}

#[track_caller]
fn assert_no_effect(shell: &Shell) {
    assert_eq!(list(shell, "differences", "subject"), [""; 0]);
    gate(shell, "--require-coverage").exits(0);
}

#[test]
fn moved_files_and_renamed_overlays_change_nothing() {
    let shell = overlays();
    shell.git("mv k8s/prod k8s/production").exits(0);
    shell.git("mv k8s/staging k8s/test").exits(0);
    remove(&shell, "k8s/base/pvc.yaml k8s/base/unused.yaml");
    shell.edit("k8s/base/kustomization.yaml", "- pvc.yaml", "# One file is enough.");
    let explicit = PVC.replace("name: data", "name: data\n  namespace: shop");
    shell.write("k8s/base/db.yaml", &format!("{DATABASE}---\n{explicit}"));
    shell.write("k8s/README.md", "# Shop\n");
    assert_no_effect(&shell);
}

#[test]
fn a_list_in_json_equals_its_items() {
    let shell = committed(&[("k8s/pvc.yaml", PVC)]);
    remove(&shell, "k8s/pvc.yaml");
    let item: serde_json::Value = serde_yaml::from_str(PVC).unwrap();
    let all = serde_json::json!({"apiVersion": "v1", "kind": "List", "items": [item]});
    shell.write("k8s/all/list.json", &all.to_string());
    assert_no_effect(&shell);
}

#[test]
fn a_file_that_leaves_the_resources_is_removed() {
    let shell = overlays();
    shell.edit("k8s/base/kustomization.yaml", "- pvc.yaml", "# - pvc.yaml");
    gate(&shell, "").exits(1).prints("PersistentVolumeClaim shop/data");
    assert_eq!(list(&shell, "differences", "region"), ["k8s/prod", "k8s/staging"]);
}

#[test]
fn plain_directories_with_equal_names_are_separate_environments() {
    let shell = committed(&[("k8s/prod/db/pvc.yaml", PVC), ("k8s/staging/db/pvc.yaml", PVC)]);
    remove(&shell, "k8s/prod");
    assert_eq!(list(&shell, "differences", "region"), ["k8s/prod"]);
    remove(&shell, "k8s");
    gate(&shell, "").exits(1).prints("k8s/staging");
}

#[test]
fn the_fields_of_an_overlay_are_applied() {
    let shell = overlays();
    let patch = |text: &str| format!("patches: [{{target: {{name: data}}, patch: '{text}'}}]");
    for (field, risk) in [
        ("images: [{name: postgres, newTag: '17.1'}]", "outage"),
        ("images: [{name: postgres, newTag: '16.4'}]", "rolling-restart"),
        ("replicas: [{name: db, count: 0}]", "outage"),
        ("commonLabels: {team: shop}", "recreate"),
        ("namePrefix: new-", "data-loss"),
        (
            &patch("[{op: replace, path: /spec/storageClassName, value: slow}]"),
            "recreate",
        ),
        (&patch("{spec: {storageClassName: slow}}"), "recreate"),
        (&patch("{$patch: delete}"), "data-loss"),
    ] {
        shell.write(PROD, &format!("{OVERLAY}{field}\n"));
        assert!(
            list(&shell, "differences", "risk").contains(&risk.to_owned()),
            "{field}"
        );
        gate(&shell, "").lacks("staging").lacks("not compared");
    }
    shell.write(PROD, &OVERLAY.replace("shop", "store"));
    gate(&shell, "").exits(1).prints("data-loss");
}

#[test]
fn a_patch_of_a_remote_base_is_compared_with_its_old_form() {
    let remote = "resources: ['https://example.com/base']\n";
    let shell = committed(&[
        (PROD, &format!("{remote}patches: [{{path: pvc.yaml}}]\n")),
        ("k8s/prod/pvc.yaml", PVC),
    ]);
    shell.edit("k8s/prod/pvc.yaml", "fast", "slow");
    gate(&shell, "").exits(1).prints("k8s/prod/pvc.yaml:7");

    remove(&shell, "k8s/prod/pvc.yaml");
    shell.write(PROD, remote);
    gate(&shell, "").exits(0).prints("the target is not in the files");
}

#[test]
fn a_first_overlay_does_not_remove_its_base() {
    let shell = committed(&[
        (
            "k8s/base/kustomization.yaml",
            "namespace: live\nresources: [pvc.yaml]\n",
        ),
        ("k8s/base/pvc.yaml", PVC),
    ]);
    shell.write(PROD, OVERLAY);
    gate(&shell, "")
        .exits(1)
        .prints("may still be applied by itself")
        .lacks("data-loss");
}

#[test]
fn a_removed_deployer_removes_the_files_in_its_path() {
    let shell = committed(&[
        ("k8s/kustomization.yaml", "resources:\n- shop/sync.yaml\n"),
        ("k8s/shop/sync.yaml", FLUX),
        ("k8s/shop/app/pvc.yaml", PVC),
    ]);
    shell.edit("k8s/kustomization.yaml", "- shop", "# - shop");
    gate(&shell, "").exits(1).prints("PersistentVolumeClaim shop/data");

    shell.git("commit -qam disable").exits(0);
    remove(&shell, "k8s/shop");
    assert_no_effect(&shell);
}

#[test]
fn a_dropped_flux_component_removes_its_substituted_pvc() {
    let component = "  components: [../../volume]\n";
    let shell = committed(&[
        (
            "k8s/sync.yaml",
            &format!("{FLUX}{component}  postBuild: {{substitute: {{APP: cart}}}}\n"),
        ),
        ("k8s/shop/app/db.yaml", DATABASE),
        (
            "k8s/volume/kustomization.yaml",
            "kind: Component\nresources: [pvc.yaml]\n",
        ),
        ("k8s/volume/pvc.yaml", &PVC.replace("name: data", "name: ${APP}")),
    ]);
    shell.edit("k8s/sync.yaml", component, "");
    gate(&shell, "").exits(1).prints("PersistentVolumeClaim shop/cart");
}

#[test]
fn a_directory_that_a_generator_no_longer_matches_is_removed() {
    let shell = committed(&[("k8s/set.yaml", APPLICATION_SET), ("k8s/apps/shop/pvc.yaml", PVC)]);
    shell.edit("k8s/set.yaml", "*}]", "*}, {path: k8s/apps/shop, exclude: true}]");
    gate(&shell, "")
        .exits(1)
        .prints("PersistentVolumeClaim shop/data")
        .prints("Application argocd/shop");

    shell.edit("k8s/set.yaml", "- git:", "- plugin:");
    gate(&shell, "")
        .exits(1)
        .prints("does not evaluate `plugin`")
        .lacks("data-loss");
}

#[test]
fn a_file_that_becomes_unreadable_removes_nothing() {
    let shell = overlays();
    for text in [
        PVC.replace("fast", "[fast"),
        PVC.replace("name: data", "name: {{ .Values.name }}"),
        PVC.replace("kind: PersistentVolumeClaim\n", ""),
        format!("{PVC}{DATABASE}"),
    ] {
        shell.write("k8s/base/pvc.yaml", &text);
        gate(&shell, "")
            .exits(2)
            .prints("k8s/base/pvc.yaml was readable")
            .lacks("data-loss");
    }
}

#[test]
fn only_the_gaps_of_changed_files_are_listed() {
    let files = [
        "k8s/app/settings.env",
        "k8s/chart/templates/pvc.yaml",
        "k8s/main.tf",
        "k8s/redis.conf",
    ];
    let mut all = Vec::from(files.map(|file| (file, "a=1\n")));
    all.push((
        "k8s/app/kustomization.yaml",
        "configMapGenerator: [{name: a, envs: [settings.env]}]\n",
    ));
    all.push(("k8s/chart/Chart.yaml", "apiVersion: v2\nname: shop\nversion: 1.0.0\n"));
    let shell = committed(&all);
    shell.git("mv k8s/app k8s/moved").exits(0);
    assert_no_effect(&shell);

    shell.git("mv k8s/moved k8s/app").exits(0);
    for file in files {
        shell.write(file, "a=2\n");
    }
    assert_eq!(list(&shell, "notCompared", "file"), files);
}

#[test]
fn cycles_and_doubling_bases_end_with_an_error() {
    let shell = overlays();
    shell.edit("k8s/base/kustomization.yaml", "- db.yaml", "- ../prod");
    gate(&shell, "").exits(2).prints("now includes itself");

    for level in 0..40 {
        let next = level + 1;
        shell.write(
            &format!("k8s/{level}/kustomization.yaml"),
            &format!("resources: [../{next}, ../{next}]\n"),
        );
    }
    gate(&shell, "").exits(2).prints("is included more than");
}

#[test]
fn an_overlay_on_which_kustomize_fails_is_not_compared() {
    let shell = overlays();
    let patch = |operation: &str| format!("patches: [{{target: {{name: db}}, patch: '[{operation}]'}}]");
    for (field, cause) in [
        (
            patch("{op: add, path: /spec/template/spec/tolerations/-, value: {}}"),
            "does not fit",
        ),
        (
            patch("{op: add, path: /spec/template/spec/nodeSelector/pool, value: a}"),
            "does not fit",
        ),
        (patch("{op: test, path: /metadata/name, value: other}"), "does not fit"),
        (patch("{op: remove, path: /spec/paused}"), "does not fit"),
        ("replicas: [{name: bd, count: 1}]".to_owned(), "names no workload"),
        (
            "image: [{name: postgres, newTag: '17'}]".to_owned(),
            "does not know a field",
        ),
        ("bases: [../base]".to_owned(), "includes an object twice"),
    ] {
        shell.write(PROD, &format!("{OVERLAY}{field}\n"));
        gate(&shell, "--require-coverage")
            .exits(1)
            .prints(cause)
            .lacks("tolerations");
    }

    for operation in [
        "{op: add, path: /metadata/annotations/team, value: a}",
        "{op: replace, path: /spec/minReadySeconds, value: 5}",
        "{op: test, path: /metadata/name, value: db}",
    ] {
        shell.write(PROD, &format!("{OVERLAY}{}\n", patch(operation)));
        gate(&shell, "--require-coverage").exits(0);
    }
}

#[test]
fn a_generated_config_map_supplies_variables() {
    let sources = "  postBuild: {substituteFrom: [{kind: ConfigMap, name: settings}]}\n";
    let generator = "namespace: flux-system\nresources: [sync.yaml]\n\
        configMapGenerator: [{name: settings, envs: [settings.env], options: {disableNameSuffixHash: true}}]\n";
    let shell = committed(&[
        ("k8s/cluster/kustomization.yaml", generator),
        ("k8s/cluster/sync.yaml", &format!("{FLUX}{sources}")),
        ("k8s/cluster/settings.env", "# The class of all volumes.\nCLASS=fast\n"),
        ("k8s/shop/app/pvc.yaml", &PVC.replace("fast", "${CLASS}")),
    ]);
    shell.edit("k8s/cluster/settings.env", "fast", "slow");
    gate(&shell, "")
        .exits(1)
        .prints("PersistentVolumeClaim shop/data")
        .prints("k8s/cluster/settings.env:2")
        .lacks("not compared");
}
