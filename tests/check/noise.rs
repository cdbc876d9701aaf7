//! Findings and annotations that nobody would act on.

use crate::support::Shell;

fn deployment(metadata: &str) -> String {
    format!(
        "apiVersion: apps/v1\nkind: Deployment\nmetadata: {{{metadata}}}\nspec:\n  \
         selector: {{matchLabels: {{app: web}}}}\n  template:\n    metadata: {{labels: {{app: web}}}}\n    \
         spec: {{containers: [{{name: a, image: nginx, livenessProbe: {{httpGet: {{path: /readyz, port: 80}}}}}}]}}\n"
    )
}

#[test]
fn names_and_files_alone_give_no_warning() {
    let shell = Shell::new();
    shell.write(
        "other.yaml",
        &deployment("name: other").replace("app: web", "app: other"),
    );
    shell.write("web/pods.yaml", &deployment("name: web, namespace: shop"));
    shell.write(
        "web/svc.yaml",
        "apiVersion: v1\nkind: Service\nmetadata: {name: web}\nspec: {selector: {app: web}}\n",
    );
    shell.write(
        "web/kustomization.yaml",
        "namespace: shop\nresources: [pods.yaml, svc.yaml]\n",
    );
    shell.write("renovate.json", "{\"automerge\": true}");
    let run = shell
        .run("check --files . --format concise")
        .lacks("K8018")
        .lacks("K8037")
        .lacks("renovate.json");
    assert_eq!(
        run.prints("2 unknown configuration files")
            .out
            .matches("warning[K8002]")
            .count(),
        1
    );
    shell.run("check --files . --verbose").prints("- ./renovate.json");
}

#[test]
fn a_store_from_env_from_makes_the_path_count() {
    let shell = Shell::new();
    for (source, data, is_reported) in [
        ("configMapRef: {name: web}", "DATABASE_HOST: db", true),
        ("configMapRef: {name: web}", "LOG_LEVEL: info", false),
        ("secretRef: {name: web-postgres}", "LOG_LEVEL: info", true),
        ("secretRef: {name: tokens}", "DATABASE_HOST: db", false),
    ] {
        let pods = deployment("name: web").replace("nginx", &format!("nginx, envFrom: [{{{source}}}]"));
        let settings = format!("apiVersion: v1\nkind: ConfigMap\nmetadata: {{name: web}}\ndata: {{{data}}}\n");
        shell.write("web.yaml", &format!("{pods}---\n{settings}"));
        assert_eq!(
            shell
                .run("check --files web.yaml --format concise")
                .out
                .contains("K8018"),
            is_reported,
            "{source}, {data}"
        );
    }
}

#[test]
fn an_info_without_an_action_is_no_annotation() {
    let shell = Shell::with_blueprint(include_str!("../../examples/shop/blueprint.yaml"));
    let formats = ["json", "github", "gitlab", "sarif"];
    shell.run(&format!(
        "check b.yaml {}",
        formats.map(|name| format!("--format {name}={name}.txt")).join(" ")
    ));
    assert_eq!(
        formats.map(|name| shell.read(&format!("{name}.txt")).contains("is not rendered")),
        [true, false, false, false]
    );
}

#[test]
fn rendered_trees_pass_as_files() {
    for blueprint in [
        include_str!("../../blueprints/minimal.yaml"),
        include_str!("../../examples/data-on-kubernetes/blueprint.yaml"),
        include_str!("../../examples/redis-sentinel-kubernetes/blueprint.yaml"),
        include_str!("../../examples/redis-standalone/blueprint.yaml"),
    ] {
        let shell = Shell::with_blueprint(blueprint);
        shell.run("render b.yaml -o out").exits(0);
        shell.run("check --files out --fail-on warning").exits(0);
    }
}
