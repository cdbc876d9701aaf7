//! `.hagen.yaml`, and the files that a hook passes.

use hagen::blueprint::version::VERSION;

use crate::support::Shell;

/// An error (K8109) on its first line.
pub const OLD: &str =
    "apiVersion: extensions/v1beta1\nkind: Ingress\nmetadata:\n  name: a\nspec:\n  ingressClassName: web\n";

fn repository(config: &str) -> Shell {
    let shell = Shell::new();
    shell.git("init -q").exits(0);
    shell.write(".hagen.yaml", config);
    shell.write("k8s/a.yaml", OLD);
    shell.write("k8s/vendor/b.yaml", &OLD.replace("name: a", "name: b"));
    shell.write("deep/down/notes.txt", "");
    shell
}

#[test]
fn every_folder_finds_the_file_and_its_paths() {
    let shell =
        repository("blueprint: good.yaml\noutput: out\nfiles: [k8s]\nexclude: [vendor/]\nformats: [junit=r.xml]\n");
    shell.run_in("deep/down", "render").exits(0);
    let mut reports = Vec::new();
    for folder in [".", "deep/down", "k8s/vendor"] {
        for command in ["validate", "render --check"] {
            shell.run_in(folder, command).exits(0);
        }
        shell
            .run_in(folder, "check")
            .exits(1)
            .prints("1 error")
            .prints("1 waived")
            .lacks("b.yaml");
        reports.push(shell.read("r.xml"));
    }
    assert!(
        reports
            .iter()
            .all(|report| *report == reports[0] && report.contains("file=\"k8s/a.yaml\"")),
        "{reports:#?}"
    );
    shell.run("diff --against out").exits(0);
    shell.run("check --files").exits(1).lacks("waived");
    shell.run("check good.yaml").exits(0);
    shell.run("render ./good.yaml").exits(0);
    shell.run("render warns.yaml").exits(2).prints("--output");
    shell
        .run("check --changed --files bad.yaml")
        .exits(0)
        .prints("bad.yaml: not checked");
    for own in [".hagen.yaml", "k8s/vendor/b.yaml"] {
        shell
            .run(&format!("check --format json={own}"))
            .exits(2)
            .prints("would overwrite an input");
    }
    // Another repository has nothing to do with it.
    shell.git("init -q deep").exits(0);
    shell
        .run_in("deep/down", "validate")
        .exits(2)
        .prints("no blueprint was named");
    shell
        .run_in("deep/down", "validate --config ../../.hagen.yaml")
        .exits(0);
    shell.write(".hagen.yml", "");
    shell.run("validate").exits(2).prints("call it .hagen.yaml");
}

#[test]
fn render_covers_the_tree_of_every_environment() {
    let shell = repository("blueprint: good.yaml\noutput: out\noutputs: {staging: staged}\n");
    shell.edit(
        "good.yaml",
        "\nservices:",
        "\nenvironments: {staging: {platform: {namespace: staged}}}\nservices:",
    );
    shell.run("render -e staging").exits(0).lacks("out:");
    shell.run("render").exits(0);
    shell.edit("staged/README.md", "(staging)", "(mine)");
    shell
        .run("render --check")
        .exits(1)
        .prints("out is up to date")
        .prints("staged was changed by hand");
    shell.run("render --check -o out").exits(0);
}

#[test]
fn flags_win_and_a_level_says_where_it_comes_from() {
    let shell =
        repository("files: [k8s]\nlevels: {K8109: warning, kubernetes: off}\nfailOn: warning\nexclude: [b.yaml]\n");
    shell
        .run("check")
        .exits(1)
        .prints("1 warning")
        .prints("(.hagen.yaml:2)")
        .lacks("--level");
    shell.run("check --fail-on error").exits(0);
    shell.run("check --level kubernetes=info").exits(0).prints("1 info");
    shell
        .run("check --exclude a.yaml --exclude-directories=")
        .exits(1)
        .prints("b.yaml")
        .lacks("k8s/a.yaml");
    shell
        .run("check --no-config --files k8s k8s/vendor")
        .exits(1)
        .prints("2 errors");
}

#[test]
fn one_baseline_serves_blueprint_and_files_from_every_folder() {
    let shell = repository("blueprint: good.yaml\nfiles: [k8s]\nbaseline: known.txt\nfailOn: info\n");
    shell.run("check").exits(2).prints("`hagen check --write-baseline`");
    shell.run_in("deep", "check --write-baseline").exits(0);
    shell
        .run_in("k8s", "check")
        .exits(0)
        .prints("in the baseline")
        .lacks("no longer");
    shell.write("k8s/c.yaml", &OLD.replace("name: a", "name: c"));
    shell.run("check").exits(1).prints("1 error");
}

#[test]
fn a_fault_in_the_file_is_reported_at_its_line() {
    for (text, message) in [
        ("exlude: [a]", "did you mean `exclude`"),
        ("levels: {K8O20: info}", "K8020"),
        ("failOn: warn", "warning"),
        ("files: k8s", "[k8s]"),
        ("formats: [xml]", "junit"),
        ("exclude: ['a{']", ".gitignore"),
        ("excludeDirectories: [k8s/old]", "belong in `exclude`"),
        ("overrides: [{paths: [a]}]", "changes nothing"),
        ("overrides: [{paths: ['a{'], maxLevel: info}]", ".gitignore"),
        ("overrides: [{paths: [a], levels: {K8O20: info}}]", "K8020"),
        ("formats: [json, sarif]", "FORMAT=FILE"),
        ("version: latest", "not a valid version"),
        ("version: 9.1\nofTomorrow: 1", "requires hagen 9.1"),
    ] {
        let shell = repository(&format!("# ours\n{text}\n"));
        shell
            .run("check --files k8s --format github")
            .exits(2)
            .prints("::error file=.hagen.yaml,line=2,")
            .prints(message)
            .prints("1 error");
        shell.run("explain BP302").exits(0);
    }
    for text in ["", "# nothing yet\n", &format!("\u{feff}version: v{VERSION}\r\n")] {
        repository(text).run("validate good.yaml").exits(0);
    }
}

#[test]
fn a_blueprint_names_its_version_and_the_file_beside_it_is_no_overlay() {
    let shell = Shell::new();
    shell.write("ha/.hagen.yaml", "blueprint: .\n");
    shell.write(
        "ha/b.yaml",
        &shell
            .read("good.yaml")
            .replace("name: minimal", "name: minimal, hagenVersion: 9.0.0"),
    );
    shell
        .run_in("ha", "render -o out")
        .exits(1)
        .prints("BP302")
        .prints("requires hagen 9.0.0");
    shell.edit("ha/b.yaml", "9.0.0", VERSION);
    shell.run_in("ha", "render -o out").exits(0);
}

#[test]
fn a_hook_hears_of_the_files_that_it_passes_and_of_no_others() {
    for config in ["exclude: [vendor/]\n", "files: [k8s]\nexclude: [vendor/]\n"] {
        let shell = repository(config);
        shell.write("k8s/c.yaml", "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: c}\n");
        shell
            .run("check --changed --files k8s/c.yaml k8s/a.yaml")
            .exits(1)
            .prints("1 error");
        for passes in ["k8s/c.yaml", "k8s/vendor/b.yaml", "deep/down/notes.txt", ".hagen.yaml"] {
            shell.run(&format!("check --changed --files {passes}")).exits(0);
        }
        shell.run("check --files k8s/vendor/b.yaml").exits(0).prints("excluded");
        shell
            .run("check --files k8s ./k8s/a.yaml k8s/c.yaml")
            .exits(1)
            .prints("2 files read");
    }
}

#[test]
fn the_schema_takes_the_example_of_the_manual() {
    let printed = Shell::new().run("schema --config").exits(0).out;
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/docs/config.schema.json");
    if crate::support::is_blessing() {
        std::fs::write(path, &printed).unwrap();
    }
    assert!(
        std::fs::read_to_string(path).unwrap() == printed,
        "docs/config.schema.json is stale: `just bless` writes it"
    );
    let schema = jsonschema::validator_for(&serde_json::from_str(&printed).unwrap()).unwrap();
    let example = include_str!("../../docs/configuration.md")
        .split("```")
        .nth(1)
        .unwrap()
        .trim_start_matches("yaml");
    assert!(schema.is_valid(&serde_yaml::from_str(example).unwrap()));
    assert!(
        !schema.is_valid(&serde_json::json!({"failOn": "fatal"})) && !schema.is_valid(&serde_json::json!({"file": []}))
    );
    repository(example).run("validate good.yaml").exits(0);
}

#[test]
fn a_command_that_leaves_out_an_overlay_says_so() {
    const WARNING: &str = "leaves out these overlays of .hagen.yaml: more/a.yaml.";
    let shell = repository("blueprint: good.yaml\noverlays: [more]\n");
    shell.write("more/a.yaml", "apiVersion: hagen.dev/v1\nkind: Overlay\n");
    for command in [
        "validate",
        "check",
        "assess",
        "graph",
        "render -o out",
        "diff --against out --exit-zero",
        "recover plan --restore postgres.main --at latest -o dr",
    ] {
        shell.run(&format!("{command} ./good.yaml")).prints(WARNING);
    }
    for files in [
        "",
        "good.yaml more",
        "good.yaml more/a.yaml",
        "warns.yaml",
        "good.yaml --no-config",
    ] {
        shell.run(&format!("validate {files}")).lacks("leaves out");
    }
}
