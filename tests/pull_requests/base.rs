//! The base revision decides: a change is judged by its blueprint, its configuration and its policy.

use super::{blueprint, commit};
use crate::support::Shell;

const GATE: &str = "diff --against git:HEAD --max-risk rolling-restart --fail-on-regression";
const FILES_GATE: &str = "diff --files --against git:HEAD --max-risk rolling-restart";
const SINCE: &str = "check --since HEAD";
const CONFIG: &str = ".hagen.yaml";
const OVERLAY: &str = "apiVersion: hagen.dev/v1\nkind: Overlay\n";
const STAGING: &str = "environments:\n  staging:\n    platform: {namespace: shop-staging}\n";
const SETTINGS: &str = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: web, namespace: shop}\n";
const CLAIM: &str = "apiVersion: v1\nkind: PersistentVolumeClaim\nmetadata: {name: data, namespace: shop}\n\
                     spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}\n";
const WAIVER: &str = "  # hagen: waive K8109 reason=later owner=shop until=2099-01-01";

fn repository(files: &[(&str, &str)]) -> Shell {
    let shell = Shell::empty();
    shell.git("init -q").exits(0);
    for (name, text) in files {
        shell.write(name, text);
    }
    commit(&shell);
    shell
}

/// An object with the error K8109.
fn ingress(name: &str, comment: &str) -> String {
    format!(
        "---\napiVersion: extensions/v1beta1{comment}\nkind: Ingress\nmetadata: {{name: {name}}}\n\
         spec: {{ingressClassName: web}}\n"
    )
}

#[test]
fn the_base_is_rendered_with_its_own_overlays_and_templates() {
    let template = "# own\napiVersion: kustomize.config.k8s.io/v1beta1\nkind: Kustomization\n";
    let shell = repository(&[
        (CONFIG, "blueprint: b.yaml\noverlays: [o.yaml]\ntemplates: own\n"),
        ("b.yaml", &blueprint()),
        (
            "o.yaml",
            &format!("{OVERLAY}services: {{api: {{env: {{A: laid-over}}}}}}\n"),
        ),
        ("own/kubernetes/kustomization.yaml.tera", template),
    ]);
    shell.git("rm -rq o.yaml own").exits(0);
    shell.git("mv b.yaml c.yaml").exits(0);
    shell.write(CONFIG, "blueprint: c.yaml\n");
    shell
        .run("diff --against git:HEAD --unified")
        .exits(1)
        .prints("laid-over")
        .prints("-# own");
}

#[test]
fn a_base_that_this_hagen_cannot_render_needs_a_review() {
    let shell = repository(&[(CONFIG, "blueprint: b.yaml\n"), ("b.yaml", "kind: Blueprint\n")]);
    shell.write("b.yaml", &blueprint());
    shell.run(GATE).exits(1).prints("its blueprint is invalid");
    shell.run("diff --against git:HEAD --fail-on-regression").exits(1);

    shell.write(CONFIG, "version: 0.6.0\nblueprint: b.yaml\n");
    commit(&shell);
    shell.write(CONFIG, "blueprint: b.yaml\n");
    shell.run(GATE).exits(1).prints("requires hagen 0.6.0");
}

#[test]
fn a_removed_environment_or_blueprint_stops_and_a_renamed_environment_is_compared() {
    let shell = repository(&[(CONFIG, "blueprint: b.yaml\n"), ("b.yaml", &blueprint())]);
    shell.edit("b.yaml", "  staging:", "  preview:");
    assert_eq!(shell.run("diff --list-environments").exits(0).out, "preview\n");
    shell.run(GATE).exits(0).prints("is now called `preview`");
    shell
        .run(&format!("{GATE} -e preview"))
        .exits(0)
        .lacks("everything is new");

    shell.write("b.yaml", &blueprint().replace(STAGING, ""));
    shell.run(GATE).exits(1).prints("`shop-staging` is no longer rendered");
    shell.write(CONFIG, "");
    shell.run(GATE).exits(1).prints("no longer names it");
}

#[test]
fn an_output_may_leave_the_configuration_only_while_it_matches() {
    let shell = super::repository();
    shell.write(CONFIG, "blueprint: ha/blueprint.yaml\noutput: ha/out\n");
    commit(&shell);
    shell.write(CONFIG, "blueprint: ha/blueprint.yaml\n");
    shell.run(GATE).exits(0);
    shell.edit(super::API, "api-m", "by-hand");
    shell.run(GATE).exits(1).prints("does not match the blueprint");
    shell.git("rm -rqf ha/out").exits(0);
    shell.run(GATE).exits(1).prints("deleted without a replacement");
}

#[test]
fn a_change_cannot_take_data_out_of_the_compared_files() {
    let shell = repository(&[
        (CONFIG, "files: [web, db]\n"),
        ("web/settings.yaml", SETTINGS),
        ("db/claim.yaml", CLAIM),
    ]);
    shell.write(CONFIG, "files: [db]\n");
    shell.run(FILES_GATE).exits(0);
    shell.write(CONFIG, "files: [web]\n");
    shell.run(FILES_GATE).exits(1).prints("out of the configuration");

    shell.git("rm -rq db").exits(0);
    for config in [
        "files: [web]",
        "files: [.]\nexclude: [db/]",
        "files: [.]\noutput: db",
        "",
    ] {
        shell.write(CONFIG, config);
        shell.run(FILES_GATE).exits(1).prints("data-loss");
    }
}

#[test]
fn a_configuration_may_hide_an_old_finding_but_not_a_new_one() {
    let shell = repository(&[
        (CONFIG, "files: [web, k8s]\n"),
        ("web/settings.yaml", SETTINGS),
        ("k8s/a.yaml", &ingress("old", "")),
    ]);
    shell.write(CONFIG, "files: [web, k8s]\nlevels: {K8109: \"off\"}\n");
    shell.run(SINCE).exits(0);

    shell.write("k8s/b.yaml", &ingress("new", ""));
    for config in [
        "files: [web]",
        "files: [web, k8s]\nexclude: [b.yaml]",
        "files: [web, k8s]\nlevels: {K8109: info}",
        "files: [web, k8s]\nfailOn: \"off\"",
        "files: [web, k8s]\noverrides: [{paths: [k8s/], maxLevel: info}]",
    ] {
        shell.write(CONFIG, config);
        shell
            .run(SINCE)
            .exits(1)
            .prints("this change hides that")
            .prints("1 error");
    }
    shell.run(&format!("{SINCE} --accept-waivers")).exits(0);

    shell.write(CONFIG, "files: k8s: [\n");
    commit(&shell);
    shell.write(CONFIG, "files: [k8s]\n");
    shell.run(SINCE).exits(1).prints("BP308");
    shell.run(FILES_GATE).exits(1).prints("not a valid configuration");
}

#[test]
fn a_waiver_needs_a_review_only_together_with_its_finding() {
    let shell = repository(&[(CONFIG, "files: [k8s]\n"), ("k8s/a.yaml", &ingress("old", ""))]);
    shell.write("k8s/a.yaml", &ingress("old", WAIVER));
    shell.run(SINCE).exits(0);
    commit(&shell);
    shell.write("k8s/a.yaml", &(ingress("copy", WAIVER) + &ingress("old", WAIVER)));
    shell
        .run(SINCE)
        .exits(1)
        .prints("Ingress `copy`")
        .prints("hides that with a new waiver")
        .lacks("Ingress `old`");
}

#[test]
fn a_blueprint_cannot_hide_its_new_finding() {
    const CHECK: &str = "check b.yaml --since HEAD --fail-on warning";
    let pinned = |name: &str| format!("{name}:1.0.0@sha256:{}", "ab".repeat(32));
    let shell = repository(&[("b.yaml", &blueprint())]);
    let loose = blueprint().replace(&pinned("api"), "api:latest");
    for policy in [
        "{levels: {kubernetes: \"off\"}}",
        "{waive: [{rule: K8002, at: services, reason: later, owner: shop, until: \"2099-01-01\"}]}",
    ] {
        shell.write("b.yaml", &format!("{loose}policy: {policy}\n"));
        shell.run(CHECK).exits(1).prints("not pinned (this change hides that");
    }

    // Once it is merged, the waiver also covers the findings of later changes.
    commit(&shell);
    shell.edit("b.yaml", &pinned("cart"), "cart:latest");
    shell.run(CHECK).lacks("this change hides that").prints("2 waived");
}
