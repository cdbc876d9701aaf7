//! Levels that depend on what deploys an object, and on the releases that the files install.

use hagen::diagnostics::Level::{Error, Info, Warning};

use super::brownfield::{levels, web};

pub(super) const AUTOSCALER: &str = "---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: web}
spec: {minReplicas: 3, maxReplicas: 9, scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: web}}
";

pub(super) const KEEPS_REPLICAS: &str = "  syncPolicy: {syncOptions: [RespectIgnoreDifferences=true]}
  ignoreDifferences: [{group: apps, kind: Deployment, jsonPointers: [/spec/replicas]}]
";

fn object(version: &str, kind: &str, spec: &str) -> String {
    format!("---\napiVersion: {version}\nkind: {kind}\nmetadata: {{name: web}}\nspec: {spec}\n")
}

#[test]
fn argo_cd_keeps_the_replicas_only_of_what_it_is_told_to_ignore() {
    let workload = web(3, "", "") + AUTOSCALER;
    let level = |deployer: &str| levels("K8010", &[("apps/web/web.yaml", &workload), ("argo.yaml", deployer)]);
    let spec = format!("\n  source: {{path: apps/web}}\n{KEEPS_REPLICAS}");
    let application = object("argoproj.io/v1alpha1", "Application", &spec);
    for (old, new, expected) in [
        ("", "", Info),
        ("jsonPointers: [/spec/", "jqPathExpressions: [.spec.", Info),
        ("group: apps", "group: '*', name: web", Info),
        ("group: apps", "group: apps, name: api", Error),
        ("group: apps, ", "", Error),
        ("=true", "=false", Error),
        ("apps/web", "apps/api", Error),
        ("apps/web", ".", Error),
    ] {
        assert_eq!(level(&application.replace(old, new)), [expected], "{old} to {new}");
    }

    let resetting = application
        .replace("=true", "=false")
        .replace("name: web", "name: test");
    assert_eq!(level(&format!("{application}{resetting}")), [Error]);

    let settings = "---\napiVersion: v1\nkind: ConfigMap\nmetadata: {name: argocd-cm}\n\
        data: {resource.customizations.ignoreDifferences.all: 'managedFieldsManagers: [kube-controller-manager]'}\n";
    assert_eq!(level(&(application.replace("group: apps, ", "") + settings)), [Info]);

    let template = spec.replace("apps/web", "'{{.path.path}}'").replace('\n', "\n    ");
    let spec = format!("\n  generators: [git: {{directories: [path: apps/*]}}]\n  template:\n    spec:{template}");
    let set = object("argoproj.io/v1alpha1", "ApplicationSet", &spec);
    assert_eq!(level(&set), [Info]);
    assert_eq!(level(&set.replace("apps/*", "tools/*")), [Error]);
}

#[test]
fn a_removed_version_of_an_operator_warns_once_the_files_install_that_release() {
    let flux = object(
        "fluxcd.controlplane.io/v1",
        "FluxInstance",
        "{distribution: {version: N}}",
    );
    let chart = "{chart: {spec: {chart: external-secrets, version: N}}}";
    let secrets = object("helm.toolkit.fluxcd.io/v2", "HelmRelease", chart);
    for (version, kind, installer, before, after) in [
        ("helm.toolkit.fluxcd.io/v2beta1", "HelmRelease", &flux, "2.6.4", "2.7.x"),
        ("source.toolkit.fluxcd.io/v1beta2", "Bucket", &flux, "2.7.5", "v2.8.0"),
        (
            "notification.toolkit.fluxcd.io/v1beta2",
            "Alert",
            &flux,
            "2.8.8",
            "2.10.0",
        ),
        (
            "external-secrets.io/v1beta1",
            "SecretStore",
            &secrets,
            "0.16.2",
            "1.0.0",
        ),
    ] {
        for (release, expected) in [("'*'", Info), (before, Info), (after, Warning)] {
            let text = object(version, kind, "{}") + &installer.replace('N', release);
            assert_eq!(
                levels("K8109", &[("a.yaml", &text)]),
                [expected],
                "{version} with {release}"
            );
        }
    }

    let current = object("external-secrets.io/v1alpha1", "PushSecret", "{}");
    assert_eq!(levels("K8109", &[("a.yaml", &current)]), []);
}

#[test]
#[cfg(feature = "promql")]
fn a_whole_bucket_warns_with_prometheus_3() {
    let rules = "groups: [{name: web, rules: [{alert: Slow, expr: 'web_bucket{le=\"1\"} < 1'}]}]";
    for (spec, expected) in [
        ("{version: v2.55.1}", Info),
        ("{version: v3.5.0}", Warning),
        ("{version: v2.55.1, image: 'prom/prometheus:v3.0.0'}", Warning),
    ] {
        let server = object("monitoring.coreos.com/v1", "Prometheus", spec);
        assert_eq!(
            levels("AL119", &[("rules.yaml", rules), ("server.yaml", &server)]),
            [expected]
        );
    }
}

#[test]
fn flux_substitutes_only_in_the_files_that_its_path_leads_to() {
    let workload = web(2, "command: [sh, -c, 'id=1; web ${id}']", "");
    let spec = "{path: ./apps, postBuild: {substitute: {A: b}}}";
    let deployer = object("kustomize.toolkit.fluxcd.io/v1", "Kustomization", spec);
    let level = |list: &str| {
        let list = format!("apiVersion: kustomize.config.k8s.io/v1beta1\nkind: Kustomization\n{list}\n");
        levels(
            "K8134",
            &[
                ("flux.yaml", &deployer),
                ("apps/kustomization.yaml", &list),
                ("apps/web/a.yaml", &workload),
            ],
        )
    };
    assert_eq!(level("resources: [web/a.yaml]"), [Warning]);
    assert_eq!(level("resources: [api]"), []);
    let disabled = "resources: [web/a.yaml]\ncommonAnnotations: {kustomize.toolkit.fluxcd.io/substitute: disabled}";
    assert_eq!(level(disabled), []);
}
