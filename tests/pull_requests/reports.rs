//! Reports for pull requests, from any working directory in the repository.

use super::{API, BLUEPRINT, RENDER, blueprint, commit, repository};
use crate::cli::config::OLD;
use crate::support::Shell;

#[test]
fn reports_are_the_same_from_every_folder_and_worktree() {
    let shell = repository();
    shell.write("ha/k8s/a.yaml", OLD);
    commit(&shell);
    shell.git("worktree add -q beside").exits(0);
    let whole = shell.path().join("ha/k8s").display().to_string();
    for format in ["github", "gitlab", "sarif", "junit", "markdown"] {
        let report = |folder: &str, path: &str| {
            shell
                .run_in(folder, &format!("check --files {path} --format {format}"))
                .exits(1)
        };
        let from_top = report(".", "ha/k8s").prints("ha/k8s/a.yaml").out;
        for (folder, path) in [
            ("ha", "./k8s"),
            ("ha/out", "../k8s"),
            ("..", &whole),
            ("beside/ha/k8s", "."),
        ] {
            assert_eq!(report(folder, path).out, from_top, "{format} in {folder}");
        }
    }
    shell
        .run_in("beside/ha", "diff blueprint.yaml --against git:main")
        .exits(0);
    let junit = || shell.run("check --files ha/k8s --format junit").exits(1).out;
    let before = junit();
    shell.write("ha/k8s/a.yaml", &format!("# moved\n{OLD}"));
    assert_eq!(junit(), before.replace("line=\"1\"", "line=\"2\""));
}

#[test]
fn a_stale_tree_and_an_invalid_blueprint_are_annotated_at_their_lines() {
    const CHECK: &str = "render blueprint.yaml -o out --check --format github";
    let shell = repository();
    shell.run_in("ha", CHECK).exits(0).lacks("::error");
    let line = shell.read(API).lines().position(|line| line.contains("api-a")).unwrap() + 1;
    shell.edit(BLUEPRINT, "api-a", "other");
    shell
        .run_in("ha", CHECK)
        .exits(1)
        .prints(&format!("::error file={API},line={line},"));
    shell.edit(BLUEPRINT, "port:", "prot:");
    for command in [CHECK, "validate blueprint.yaml --format github"] {
        shell
            .run_in("ha", command)
            .exits(1)
            .prints("::error file=ha/blueprint.yaml,line=15,");
    }
}

#[test]
fn the_first_pull_request_adds_everything() {
    const GATE: &str = "diff blueprint.yaml --max-risk reload --against git:main";
    let shell = Shell::new();
    shell.git("init -q").exits(0);
    commit(&shell);
    shell.write(BLUEPRINT, &blueprint());
    shell.run(RENDER).exits(0);
    for source in ["git:main", "git:main:ha/out", "git:main:./out"] {
        shell
            .run_in("ha", &format!("diff blueprint.yaml --against {source}"))
            .exits(1)
            .prints("+ Deployment shop/api");
    }
    shell.run_in("ha", GATE).exits(0).prints("everything is new");
    let comment = shell
        .run_in("ha", &format!("{GATE} --fail-on-regression --format markdown"))
        .exits(0)
        .out;
    assert!(
        comment.starts_with("### hagen diff: may merge: everything is new, so no change"),
        "{comment}"
    );
    shell.run_in("ha", &format!("{GATE}:uot")).exits(2);
    shell.write(".gitignore", "out/\n");
    shell.run_in("ha", GATE).exits(0).prints("everything is new");
    // A blueprint that is never committed would pass every change as new.
    shell.write(".gitignore", "ha/\n");
    shell.run_in("ha", GATE).exits(1).prints("commit the blueprint");
    shell
        .run_in("ha", "diff blueprint.yaml --against out --previous git:main")
        .exits(2);
}

#[test]
fn each_environment_is_compared_with_its_own_tree() {
    const STAGING: &str = "diff ha/blueprint.yaml -e staging --against git:HEAD";
    let shell = repository();
    shell.run("render ha/blueprint.yaml -e staging -o ha/staging").exits(0);
    shell.run(STAGING).exits(0).prints("has rendered its blueprint");
    commit(&shell);
    shell.run(STAGING).exits(0).lacks("has rendered its blueprint");
    shell.run("diff ha/blueprint.yaml --against git:HEAD").exits(0);
    shell
        .run(&format!("{STAGING}:ha/out"))
        .exits(1)
        .prints("is it the right directory?");
}

#[test]
fn changed_lines_are_a_patch_that_git_applies_where_it_says() {
    const PAGE: &str = "ha/out/README.md";
    let shell = repository();
    let page = shell.read(PAGE);
    // The same line goes in one place and comes in another.
    shell.edit(PAGE, "Zones: a, b, c.\n", "");
    shell.write(PAGE, &(shell.read(PAGE) + "Zones: a, b, c.\n"));
    let printed = shell
        .run("diff ha/blueprint.yaml --against ha/out --unified")
        .exits(1)
        .prints("+Zones")
        .prints("-Zones")
        .out;
    let lines = printed.lines().filter_map(|line| line.strip_prefix("        "));
    let hunks: String = lines
        .map(|line| line.trim_start_matches("| ").to_owned() + "\n")
        .collect();
    shell.write("patch", &format!("--- a/{PAGE}\n+++ b/{PAGE}\n{hunks}"));
    shell.git("apply --verbose patch").exits(0).lacks("offset");
    assert_eq!(shell.read(PAGE), page);
}

#[test]
fn what_argo_cd_applied_goes_with_its_next_sync_but_for_its_tracking() {
    const DIFF: &str = "diff ha/blueprint.yaml --against home=dump.yaml";
    let shell = repository();
    shell.write(
        "dump.yaml",
        &shell.run("render ha/blueprint.yaml --stdout").exits(0).out,
    );
    let synced = "kind: ConfigMap\nmetadata:\n  annotations: {argocd.argoproj.io/tracking-id: shop}\n  \
                  managedFields:\n  - {manager: argocd-controller, fieldsV1: {'f:data': {'f:M': {}}, 'f:metadata': \
                  {'f:annotations': {}}}}\n";
    shell.edit("dump.yaml", "kind: ConfigMap\nmetadata:\n", synced);
    let as_argo = format!("{DIFF} --field-manager argocd-controller");
    shell.run(&as_argo).exits(0).lacks("field managers");
    shell.edit(BLUEPRINT, "      M: api-m\n", "");
    shell.edit(BLUEPRINT, &super::service("cart"), "");
    shell
        .run(DIFF)
        .exits(1)
        .lacks("an apply does not remove it")
        .prints("`--field-manager argocd-controller`");
    shell
        .run(&as_argo)
        .exits(1)
        .prints("- data.M")
        .prints("removes it at its next sync")
        .prints("if pruning is on")
        .lacks("does not remove it")
        .lacks("does not delete this object");
}

#[test]
fn a_credential_in_an_edited_file_is_in_no_log_and_no_comment() {
    let shell = repository();
    let key = ["-----BEGIN", "\nc4nary\n-----END", "\n"].join(" PRIVATE KEY-----");
    let added = format!(
        "mine\nargs: ['--password', 'c4nary']\ntoken: c4nary\npassword: >-\n  c4nary\ncurl -u me:c4nary x\n{key}"
    );
    shell.write("ha/out/README.md", &(shell.read("ha/out/README.md") + &added));
    for command in [
        RENDER,
        &format!("{RENDER} --check --diff"),
        "diff ha/blueprint.yaml --against ha/out --verbose",
    ] {
        shell.run(command).prints("-mine").prints("(secret ").lacks("c4nary");
    }

    // The comment only names a changed README.
    let comment = shell.run("diff ha/blueprint.yaml --against ha/out --format markdown");
    comment.prints("`README.md`").lacks("-mine").lacks("c4nary");
}

#[test]
fn a_tree_in_a_new_folder_is_new_unless_another_one_goes() {
    const GATE: &str = "diff b.yaml --max-risk reload --against git:main";
    let shell = repository();
    shell.write("next/b.yaml", &blueprint());
    shell.run_in("next", "render b.yaml -o out").exits(0);
    shell.run_in("next", GATE).exits(0).prints("everything is new");
    shell.git("rm -rq ha").exits(0);
    shell.run_in("next", GATE).exits(1).prints("ha/blueprint.yaml");
}
