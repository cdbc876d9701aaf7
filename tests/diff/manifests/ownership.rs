//! An object that stays in the files is lost if a link in the chain of its deployers breaks.

use super::modes::assert_in_every_mode;
use super::{committed, gate, remove};
use crate::support::Shell;

const CLAIM: &str = "apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: uploads, namespace: shop, annotations: {guard: none}}
";
const NAMESPACE: &str = "{apiVersion: v1, kind: Namespace, metadata: {name: shop}}\n";
const RELEASE: &str = "apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata: {name: wiki, namespace: shop}
spec:
  chart: {spec: {chart: wiki}}
  values: {persistence: {enabled: true}}
";
const FLUX_GUARD: &str = "kustomize.toolkit.fluxcd.io/prune: disabled";
const PARENT: &str = "k8s/cluster/apps.yaml";
const CHILD: &str = "k8s/apps/data.yaml";
const DATA: &str = "k8s/data/claim.yaml";

fn kustomization(name: &str) -> String {
    format!(
        "apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: {{name: {name}, namespace: flux-system, annotations: {{guard: none}}}}
spec:
  path: ./k8s/{name}
  prune: true
  sourceRef: {{kind: GitRepository, name: flux-system}}
"
    )
}

fn application(name: &str) -> String {
    format!(
        "apiVersion: argoproj.io/v1alpha1
kind: Application
metadata: {{name: {name}, namespace: argocd, finalizers: [resources-finalizer.argocd.argoproj.io]}}
spec:
  source: {{repoURL: 'https://git.example.invalid/shop', path: k8s/{name}}}
  destination: {{name: in-cluster, namespace: shop}}
  syncPolicy: {{syncOptions: []}}
"
    )
}

fn config_map(name: &str) -> String {
    format!("{{apiVersion: v1, kind: ConfigMap, metadata: {{name: {name}, namespace: shop}}}}\n")
}

/// `apps` deploys `data`, which deploys a PVC. `other` stands beside `apps`.
fn nested(deployer: fn(&str) -> String) -> Shell {
    committed(&[
        (PARENT, &deployer("apps")),
        ("k8s/cluster/other.yaml", &deployer("other")),
        (CHILD, &deployer("data")),
        ("k8s/apps/settings.yaml", &config_map("apps")),
        (DATA, CLAIM),
        ("k8s/data/settings.yaml", &config_map("data")),
        ("k8s/other/settings.yaml", &config_map("other")),
    ])
}

/// Makes an earlier change.
fn merge(shell: &Shell, file: &str, old: &str, new: &str) {
    shell.edit(file, old, new);
    commit_all(shell);
}

fn commit_all(shell: &Shell) {
    shell.git("add .").exits(0);
    shell.git("commit -qm earlier").exits(0);
}

fn move_to_other(shell: &Shell, file: &str) {
    shell.git(&format!("mv {file} k8s/other/moved.yaml")).exits(0);
}

#[test]
fn data_may_move_to_another_deployer_only_after_its_guard() {
    let shell = nested(kustomization);
    move_to_other(&shell, DATA);
    assert_in_every_mode(&shell, 1, "first, then the move");
    shell.edit("k8s/other/moved.yaml", "guard: none", FLUX_GUARD);
    gate(&shell, "").exits(1);

    let shell = nested(kustomization);
    merge(&shell, DATA, "guard: none", FLUX_GUARD);
    move_to_other(&shell, DATA);
    move_to_apps(&shell, "k8s/data/settings.yaml");
    assert_in_every_mode(&shell, 0, "may merge");
}

fn move_to_apps(shell: &Shell, file: &str) {
    shell.git(&format!("mv {file} k8s/apps/moved.yaml")).exits(0);
}

#[test]
fn a_moved_namespace_takes_guarded_data_with_it() {
    let shell = nested(kustomization);
    shell.write("k8s/apps/namespace.yaml", NAMESPACE);
    merge(&shell, DATA, "guard: none", FLUX_GUARD);
    move_to_other(&shell, "k8s/apps/namespace.yaml");
    assert_in_every_mode(&shell, 1, "such as PersistentVolumeClaim shop/uploads");
}

#[test]
fn a_further_deployer_may_apply_the_same_namespace() {
    for (first, second) in [("apps", "other"), ("other", "apps")] {
        let shell = nested(kustomization);
        shell.write(&format!("k8s/{first}/namespace.yaml"), NAMESPACE);
        commit_all(&shell);
        shell.write(&format!("k8s/{second}/namespace.yaml"), NAMESPACE);
        gate(&shell, "").exits(0);
    }
}

#[test]
fn a_renamed_or_moved_parent_deletes_the_data_below_it() {
    for deployer in [kustomization, application] {
        let shell = nested(deployer);
        shell.edit(PARENT, "name: apps", "name: applications");
        assert_in_every_mode(&shell, 1, "PersistentVolumeClaim shop/uploads");

        let shell = nested(deployer);
        move_to_other(&shell, CHILD);
        gate(&shell, "").exits(1).prints("/data first, then the move");
    }
}

#[test]
fn a_guard_on_any_link_below_a_renamed_parent_keeps_the_data() {
    for (file, old, new) in [
        (PARENT, "prune: true", "prune: false"),
        (PARENT, "prune: true", "prune: true\n  suspend: true"),
        (CHILD, "guard: none", FLUX_GUARD),
        (CHILD, "prune: true", "prune: true\n  deletionPolicy: Orphan"),
        (DATA, "guard: none", FLUX_GUARD),
    ] {
        let shell = nested(kustomization);
        merge(&shell, file, old, new);
        shell.edit(PARENT, "name: apps", "name: applications");
        gate(&shell, "").exits(0);
    }
}

#[test]
fn a_renamed_application_set_deletes_the_data_of_its_applications() {
    let set = "apiVersion: argoproj.io/v1alpha1
kind: ApplicationSet
metadata: {name: apps, namespace: argocd}
spec:
  generators: [{list: {elements: [{name: data}]}}]
  syncPolicy: {preserveResourcesOnDeletion: false}
  template:
    metadata: {name: '{{name}}'}
    spec:
      source: {repoURL: 'https://git.example.invalid/shop', path: 'k8s/{{name}}'}
      destination: {name: in-cluster, namespace: shop}
";
    for (preserves, status) in [("false", 1), ("true", 0)] {
        let shell = committed(&[(PARENT, &set.replace("false", preserves)), (DATA, CLAIM)]);
        shell.edit(PARENT, "name: apps", "name: applications");
        assert_in_every_mode(&shell, status, "ApplicationSet argocd/applications");
    }
}

#[test]
fn an_application_may_guard_all_of_its_objects() {
    let shell = nested(application);
    merge(&shell, CHILD, "[]", "[Prune=false]");
    move_to_other(&shell, DATA);
    gate(&shell, "").exits(0);
    shell.edit(CHILD, "[Prune=false]", "[]");
    gate(&shell, "").exits(1).prints("without `Prune=false`");
}

#[test]
fn the_objects_of_another_repository_may_have_data() {
    let source = "apiVersion: source.toolkit.fluxcd.io/v1
kind: GitRepository
metadata: {name: modules, namespace: flux-system}
spec: {url: 'https://git.example.invalid/modules'}
";
    let remote = kustomization("postgres").replace("name: flux-system}", "name: modules}");
    for (prunes, status) in [("true", 1), ("false", 0)] {
        let shell = nested(kustomization);
        shell.write("k8s/cluster/modules.yaml", source);
        shell.write("k8s/cluster/postgres.yaml", &remote.replace("true", prunes));
        commit_all(&shell);
        shell.edit("k8s/cluster/postgres.yaml", "k8s/postgres", "k8s/mysql");
        gate(&shell, "").exits(status);
        remove(&shell, "k8s/cluster/postgres.yaml");
        assert_in_every_mode(&shell, status, "Kustomization flux-system/postgres");
    }
}

#[test]
fn flux_uninstalls_a_release_whose_identity_changes() {
    let in_place = "docs}}\n  upgrade: {chartNameChangeStrategy: InPlaceUpdate}";
    for (old, new, status, text) in [
        ("wiki}}", "docs}}", 1, "the name of its chart changes"),
        ("wiki}}", in_place, 1, "another chart may not take over"),
        (
            "  values",
            "  storageNamespace: flux-system\n  values",
            1,
            "its storage namespace",
        ),
        ("  values", "  storageNamespace: shop\n  values", 0, "may merge"),
    ] {
        let shell = committed(&[(PARENT, RELEASE)]);
        shell.edit(PARENT, old, new);
        assert_in_every_mode(&shell, status, text);
    }
}

#[test]
fn the_source_of_a_release_names_its_chart() {
    let source = "apiVersion: source.toolkit.fluxcd.io/v1
kind: OCIRepository
metadata: {name: shared, namespace: shop}
spec: {url: 'oci://registry.example.invalid/charts/wiki'}
---
";
    let release = RELEASE.replace(
        "chart: {spec: {chart: wiki}}",
        "chartRef: {kind: OCIRepository, name: shared}",
    );
    let text = format!("{source}{release}");
    for (old, new, status) in [("shared", "own", 0), ("charts/wiki", "charts/docs", 1)] {
        let shell = committed(&[(PARENT, &text)]);
        shell.write(PARENT, &text.replace(old, new));
        gate(&shell, "").exits(status);
    }
}

#[test]
fn a_first_kustomization_that_omits_a_deployer_prunes_it() {
    let shell = nested(kustomization);
    shell.write("k8s/cluster/flux-system/sync.yaml", &kustomization("cluster"));
    shell.write("k8s/cluster/flux-system/kustomization.yaml", "resources: [sync.yaml]\n");
    commit_all(&shell);
    shell.write(
        "k8s/cluster/kustomization.yaml",
        "resources: [flux-system, other.yaml]\n",
    );
    assert_in_every_mode(&shell, 1, "PersistentVolumeClaim shop/uploads");
}

const TEMPLATE: &str = "k8s/cluster/templates/data.yaml";
const VALUES: &str = "k8s/cluster/values.yaml";

/// The entry is a chart, whose only template is the Application of the PVC.
fn app_of_apps() -> Shell {
    let application = application("data")
        .replace("namespace: shop", "namespace: {{ .Values.data.namespace | quote }}")
        .replace("syncOptions: []", "syncOptions: ['{{ `{{ literal }}` }}']");
    let template = format!("{{{{- /* }}}} */ -}}}}\n{{{{- if .Values.data.enabled }}}}\n{application}{{{{- end }}}}\n");
    committed(&[
        (
            "k8s/cluster/Chart.yaml",
            "apiVersion: v2\nname: cluster\nversion: 1.0.0\n",
        ),
        (VALUES, "data: {enabled: true, namespace: shop}\n"),
        (TEMPLATE, &template),
        (DATA, &CLAIM.replace(" namespace: shop,", "")),
    ])
}

#[test]
fn the_deployers_in_plain_templates_are_read_without_helm() {
    for (file, old, new, status, text) in [
        (TEMPLATE, "name: data", "name: store", 1, "first, then the move"),
        (VALUES, "true", "false", 1, "PersistentVolumeClaim shop/uploads"),
        (VALUES, "shop", "store", 1, "PersistentVolumeClaim shop/uploads"),
        (TEMPLATE, "literal", "other", 1, "k8s/cluster/templates/data.yaml:9"),
    ] {
        let shell = app_of_apps();
        shell.edit(file, old, new);
        assert_in_every_mode(&shell, status, text);
    }
}

#[test]
fn a_template_that_needs_helm_in_one_revision_is_not_compared() {
    let shell = app_of_apps();
    shell.edit(TEMPLATE, "| quote", "| upper");
    assert_in_every_mode(&shell, 1, "not compared: k8s/cluster/templates/data.yaml");
}

#[test]
fn the_data_in_a_plain_template_is_compared_without_helm() {
    let template = "k8s/cluster/templates/claim.yaml";
    let shell = committed(&[
        ("k8s/cluster/Chart.yaml", "apiVersion: v2\nname: shop\nversion: 1.0.0\n"),
        (template, CLAIM),
    ]);
    shell.write(
        template,
        &format!("{{{{- if .Values.keep }}}}\n{CLAIM}{{{{- end }}}}\n"),
    );
    assert_in_every_mode(&shell, 1, "PersistentVolumeClaim shop/uploads");
    // A release may still turn the condition off.
    shell.write(VALUES, "keep: true\n");
    gate(&shell, "").exits(1).lacks("shop/uploads");
    gate(&shell, "--accept-unrated claim.yaml").exits(0);
}

#[test]
fn the_parts_of_a_template_that_need_helm_are_left_out() {
    let template = "k8s/cluster/templates/claim.yaml";
    let claim = r#"apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: {{ include "shop.fullname" . }}-data
  labels:
    {{- include "shop.labels" . | nindent 4 }}
  {{- with .Values.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  storageClassName: {{ .Values.class | default "fast" }}
"#;
    for (old, new, status, text) in [
        ("fast", "slow", 1, "k8s/cluster/templates/claim.yaml:11"),
        (
            "-data",
            "-files",
            1,
            r#"the PVC `{{ include "shop.fullname" . }}-data`"#,
        ),
        (r#"default "fast""#, "upper", 1, "needs review"),
        (r#"" . | nindent 4"#, r#"" . | nindent 6"#, 0, "not compared"),
    ] {
        let shell = committed(&[
            ("k8s/cluster/Chart.yaml", "apiVersion: v2\nname: shop\nversion: 1.0.0\n"),
            (template, claim),
        ]);
        shell.write(template, &claim.replace(old, new));
        assert_in_every_mode(&shell, status, text);
    }
}

const SWITCHED: &str = "has not read the other repository or revision";

#[test]
fn an_application_with_data_may_not_turn_to_another_branch() {
    let revision = |name: &str| format!("targetRevision: {name}, path");
    for (before, after, is_switched) in [
        ("main", "experiment", true),
        ("main", "v1.4.0", true),
        ("v3.2.0", "v1.0.0", true),
        ("v1.4.0", "trial-1.5", true),
        ("'20270110'", "'20260110'", true),
        ("HEAD", "main", false),
        ("v1.4.0", "v1.5.0", false),
        ("4f2a9c1", "9be07d3", false),
    ] {
        let shell = nested(application);
        merge(&shell, CHILD, "path", &revision(before));
        shell.edit(CHILD, &revision(before), &revision(after));
        let expected = if is_switched { SWITCHED } else { "may merge" };
        assert_in_every_mode(&shell, i32::from(is_switched), expected);
    }

    let shell = nested(application);
    shell.edit("k8s/cluster/other.yaml", "path", &revision("experiment"));
    shell.edit(
        CHILD,
        "https://git.example.invalid/shop",
        "git@git.example.invalid:shop.git",
    );
    assert_in_every_mode(&shell, 0, "may merge");
}

#[test]
fn a_source_of_flux_with_data_may_not_turn_to_another_branch() {
    const SOURCES: &str = "k8s/cluster/sources.yaml";
    let source = |name: &str, branch: &str| {
        format!(
            "---\napiVersion: source.toolkit.fluxcd.io/v1\nkind: GitRepository\n\
             metadata: {{name: {name}, namespace: flux-system}}\n\
             spec: {{url: 'https://git.example.invalid/shop', ref: {{branch: {branch}}}}}\n"
        )
    };
    let shell = nested(kustomization);
    shell.write(SOURCES, &(source("flux-system", "main") + &source("second", "master")));
    commit_all(&shell);

    shell.edit(CHILD, "name: flux-system", "name: second");
    assert_in_every_mode(&shell, 0, "may merge");
    shell.edit(SOURCES, "master", "experiment");
    assert_in_every_mode(&shell, 1, SWITCHED);

    // Nothing deploys from `second` any more.
    shell.edit(CHILD, "name: second", "name: flux-system");
    assert_in_every_mode(&shell, 0, "may merge");
    shell.edit(SOURCES, "branch: main", "branch: experiment");
    assert_in_every_mode(&shell, 1, SWITCHED);
}

#[test]
fn an_application_set_with_data_may_not_search_another_branch() {
    let set = "apiVersion: argoproj.io/v1alpha1
kind: ApplicationSet
metadata: {name: apps, namespace: argocd}
spec:
  generators:
    - git: {repoURL: 'https://git.example.invalid/shop', revision: main, directories: [{path: k8s/data}]}
  template:
    metadata: {name: '{{path.basename}}'}
    spec:
      source: {repoURL: 'https://git.example.invalid/shop', path: '{{path}}'}
      destination: {name: in-cluster, namespace: shop}
";
    let shell = committed(&[(PARENT, set), (DATA, CLAIM)]);
    shell.edit(PARENT, "revision: main", "revision: experiment");
    assert_in_every_mode(&shell, 1, SWITCHED);
}
