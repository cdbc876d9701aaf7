//! The user says what does not matter: excluded directories, and levels by path.

use crate::support::Shell;

/// An object with one error, K8109.
const REMOVED: &str =
    "apiVersion: rbac.authorization.k8s.io/v1beta1\nkind: Role\nmetadata: {name: reader}\nrules: []\n";
const SOUND: &str = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: settings}\n";

#[test]
fn only_whole_names_below_the_named_path_are_excluded() {
    let shell = Shell::new();
    let write = |name: &str, text: &str| shell.write(&format!("vendor/repo/{name}"), text);
    let check = |flags: &str| shell.run_in("vendor/repo", &format!("check {flags}"));
    write("k8s/a.yaml", SOUND);
    write("examples/a.yaml", REMOVED);
    write("k8s/testdata/a.yaml", REMOVED);
    let ways = ["--files .", "--changed --files examples/a.yaml k8s/testdata/a.yaml"];
    for way in ways {
        check(way)
            .exits(0)
            .prints("2 excluded directories")
            .prints("k8s/testdata");
    }
    for named in [
        "examples",
        "examples/a.yaml",
        ". k8s/testdata",
        ". --exclude-directories testdata",
    ] {
        check(&format!("--files {named}")).exits(1).prints("1 error");
    }
    for (config, errors) in [
        ("excludeDirectories: []", "2 errors"),
        ("files: [examples, k8s]", "1 error"),
    ] {
        write(".hagen.yaml", config);
        check(ways[1]).exits(1).prints(errors);
    }
    write("k8s/vendor-portal/a.yaml", REMOVED);
    shell
        .run(&format!("check --files {}/vendor/repo", shell.path().display()))
        .exits(1)
        .prints("1 error");
}

#[test]
fn an_excluded_base_is_read_if_a_kustomization_lists_it() {
    let shell = Shell::new();
    shell.write("k8s/live/kustomization.yaml", "resources: [../vendor/tool]\n");
    shell.write("k8s/vendor/tool/kustomization.yaml", "resources: [role.yaml]\n");
    shell.write("k8s/vendor/tool/role.yaml", REMOVED);
    shell.write("k8s/vendor/tool/unlisted.yaml", REMOVED);
    for way in [
        "--files k8s",
        "--files ./k8s/",
        "--changed --files k8s/vendor/tool/role.yaml",
    ] {
        shell
            .run(&format!("check {way}"))
            .exits(1)
            .prints("1 error")
            .prints("except the files")
            .lacks("unlisted");
    }
    shell
        .run("check --files k8s --exclude vendor --require-coverage")
        .exits(0)
        .prints("nothing found\n3 files read");
    shell
        .run("check --files k8s/live")
        .exits(0)
        .prints("`../vendor/tool` is not among the files");
}

#[test]
fn the_last_override_that_applies_sets_the_level() {
    let shell = Shell::new();
    shell.write("k8s/dev/a.yaml", REMOVED);
    shell.write("k8s/live/a.yaml", REMOVED);
    let cap = "{paths: [k8s/dev/], maxLevel: warning}";
    for (levels, overrides, flags, summary) in [
        ("", cap, "", "1 error, 1 warning"),
        ("K8109: info", cap, "", "2 infos"),
        ("", cap, "--level kubernetes=error", "2 errors"),
        (
            "K8109: off",
            "{paths: [live], levels: {kubernetes: warning}}",
            "",
            "1 warning",
        ),
        (
            "",
            "{paths: [dev], maxLevel: off, levels: {K8109: info, kubernetes: off}}",
            "",
            "1 error, 1 info",
        ),
        ("", &format!("{{paths: [k8s], maxLevel: off}}, {cap}"), "", "1 warning"),
        (
            "",
            &format!("{cap}, {{paths: [k8s], levels: {{redis: off}}}}"),
            "",
            "1 error, 1 warning",
        ),
    ] {
        shell.write(
            ".hagen.yaml",
            &format!("files: [k8s]\nlevels: {{{levels}}}\noverrides: [{overrides}]\n"),
        );
        shell
            .run_in("k8s/dev", &format!("check {flags}"))
            .prints(&format!("\n{summary}\n"));
    }
    shell
        .run("check --changed --files k8s/dev/a.yaml")
        .exits(0)
        .prints("maxLevel` (.hagen.yaml:3); error by default");
}
