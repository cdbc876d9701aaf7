//! The variables that Flux substitutes. Without `--build`, no program runs.

use crate::support::{RunResult, Shell};

const INLINE: &str = "substitute: {REGION: eu}";
const FROM_CONFIG_MAP: &str = "substituteFrom: [{kind: ConfigMap, name: settings}]";
const FROM_SECRET: &str = "substituteFrom: [{kind: Secret, name: settings}]";
const ERROR: &str = "Flux has no value for the variable `DOMAIN`";

fn kustomization(name: &str, path: &str, fields: &str) -> String {
    format!(
        "apiVersion: kustomize.toolkit.fluxcd.io/v1\nkind: Kustomization\nmetadata: {{name: {name}}}\nspec:\n  \
         sourceRef: {{kind: GitRepository, name: flux-system}}\n  path: {path}\n  {fields}\n"
    )
}

/// The text is in line 7.
fn config_map(text: &str) -> String {
    format!("apiVersion: v1\nkind: ConfigMap\nmetadata: {{name: web}}\ndata:\n  text: |\n    first\n    {text}\n")
}

/// The cluster in `prod` manages itself, and deploys `app` with this `postBuild`.
fn repository(post_build: &str, text: &str) -> Shell {
    let shell = Shell::empty();
    shell.git("init -q").exits(0);
    shell.write("prod/sync.yaml", &kustomization("flux-system", "prod", "prune: true"));
    shell.write(
        "prod/app.yaml",
        &kustomization("app", "app", &format!("postBuild: {{{post_build}}}")),
    );
    shell.write("app/web.yaml", &config_map(text));
    shell
}

fn add_source(shell: &Shell, kind: &str, fields: &str) {
    let source = format!("apiVersion: v1\nkind: {kind}\nmetadata: {{name: settings}}\n{fields}\n");
    shell.write("prod/settings.yaml", &source);
}

fn check(shell: &Shell) -> RunResult {
    shell.run("check --files .")
}

#[test]
fn an_undefined_variable_is_an_error_at_its_line() {
    for text in ["${DOMAIN}", "${DOMAIN%%.*}", "${REGION:=${DOMAIN}}", "$$${DOMAIN}"] {
        check(&repository(INLINE, text))
            .exits(1)
            .prints("K8134")
            .prints(ERROR)
            .prints("app/web.yaml:7")
            .prints("$${DOMAIN}");
    }
}

#[test]
fn each_advised_change_removes_the_error() {
    for text in ["${REGION}", "${DOMAIN:=a}", "${DOMAIN:-}", "$${DOMAIN}", "$DOMAIN"] {
        check(&repository(INLINE, text)).exits(0).lacks("K8134");
    }

    let shell = repository(INLINE, "${DOMAIN}");
    let exempt = "name: web, annotations: {kustomize.toolkit.fluxcd.io/substitute: disabled}";
    shell.edit("app/web.yaml", "name: web", exempt);
    check(&shell).exits(0).lacks("K8134");
}

#[test]
fn flux_substitutes_nothing_without_any_variable() {
    check(&repository("substitute: {}", "${DOMAIN}")).exits(0);
    check(&repository("substituteStrategy: Always", "${DOMAIN}")).prints(ERROR);
}

#[test]
fn a_source_that_the_files_do_not_show_may_define_any_variable() {
    let shell = repository(FROM_CONFIG_MAP, "${DOMAIN}");
    check(&shell).exits(0).lacks("K8134");

    add_source(&shell, "ConfigMap", "data: {REGION: eu}");
    check(&shell).exits(1).prints(ERROR);

    let merged = "name: settings, annotations: {kustomize.toolkit.fluxcd.io/ssa: Merge}";
    shell.edit("prod/settings.yaml", "name: settings", merged);
    check(&shell).exits(0).lacks("K8134");
}

#[test]
fn the_keys_of_an_encrypted_secret_count() {
    let shell = repository(FROM_SECRET, "${DOMAIN}");
    add_source(
        &shell,
        "Secret",
        "stringData: {DOMAIN: 'ENC[AES256_GCM,data:AA==,type:str]'}",
    );
    check(&shell).exits(0).lacks("K8134");

    shell.edit("prod/settings.yaml", "DOMAIN", "REGION");
    check(&shell).exits(1).prints(ERROR);
}

#[test]
fn a_patch_outside_the_checked_files_may_add_a_source() {
    let shell = repository(INLINE, "${DOMAIN}");
    let command = "check --files prod/app.yaml app";
    shell.run(command).exits(1).prints(ERROR);

    let patch = format!("[{{op: add, path: /spec/postBuild, value: {{{FROM_SECRET}}}}}]");
    let patches = format!("patches: [{{target: {{name: app}}, patch: '{patch}'}}]");
    shell.write("prod/sync.yaml", &kustomization("flux-system", "prod", &patches));
    shell.run(command).exits(0).lacks("K8134");
}

#[test]
fn the_dashboard_of_a_generator_is_reported_at_the_generator() {
    let shell = repository(INLINE, "plain");
    shell.write("app/board.json", "{\n\"title\": \"${DOMAIN}\"}\n");
    let list = "apiVersion: kustomize.config.k8s.io/v1beta1\nkind: Kustomization\nconfigMapGenerator:\n  \
        - {name: boards, files: [board.json]}\n";
    shell.write("app/kustomization.yaml", list);
    check(&shell)
        .exits(1)
        .prints("app/kustomization.yaml:4")
        .prints("app/board.json:2 uses it");

    // Kustomize encodes the file, so Flux does not see the variable.
    shell.edit("app/kustomization.yaml", "configMapGenerator", "secretGenerator");
    check(&shell).lacks("K8134");
}

#[test]
fn since_stops_only_the_change_that_leaves_a_variable_undefined() {
    let shell = repository(FROM_CONFIG_MAP, "${OLD} ${DOMAIN}");
    add_source(&shell, "ConfigMap", "data: {REGION: eu, DOMAIN: example.org}");
    shell.git("add .").exits(0);
    shell.git("commit -qm state").exits(0);
    let command = "check --files . --since HEAD";

    shell.edit("app/web.yaml", "first", "first\n    second");
    shell.run(command).exits(0);
    shell.git("mv app/web.yaml app/site.yaml").exits(0);
    shell.run(command).exits(0);

    shell.edit("prod/settings.yaml", ", DOMAIN: example.org", "");
    shell.run(command).exits(1).prints(ERROR);
}

#[test]
#[cfg(unix)]
fn the_build_of_an_entry_settles_what_the_built_in_engine_cannot_apply() {
    use std::os::unix::fs::PermissionsExt;

    let shell = repository(INLINE, "${DOMAIN}");
    shell.write(
        "app/kustomization.yaml",
        "resources: [web.yaml]\nreplacements: [{source: {name: web}}]\n",
    );
    check(&shell).exits(0).lacks("K8134");

    // The script stands in for Kustomize. It prints the objects of whichever build it gets.
    let programs = Shell::empty();
    let script = "#!/bin/sh\nPATH=/usr/bin:/bin\nfor file in $(grep -rlE '^metadata: .name: (web|app|flux)' .); do\n  \
        echo ---; cat $file\ndone\n";
    programs.write("kustomize", script);
    std::fs::set_permissions(programs.path().join("kustomize"), PermissionsExt::from_mode(0o755)).unwrap();
    let line = "check --files . --build --entry prod";
    let output = shell.command(line).env("PATH", programs.path()).output().unwrap();
    RunResult::new(line, output).exits(1).prints(ERROR);
}
