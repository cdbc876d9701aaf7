//! `--templates` reaches the configuration and scripts inside Patroni's Kubernetes manifests.

use hagen::render::engine::embedded_templates;

use crate::support::Shell;

const BLUEPRINT: &str = include_str!("../../examples/data-on-kubernetes/blueprint.yaml");
const RENDER: &str = "render b.yaml -o custom --templates mine";

/// Writes an override that adds a line to the built-in template.
fn extend_template(shell: &Shell, name: &str, line: &str) {
    let path = format!("patroni/kubernetes/{name}.tera");
    let (_, text) = embedded_templates().find(|(known, _)| *known == path).unwrap();
    shell.write(&format!("mine/{path}"), &format!("{text}{line}\n"));
}

fn read_manifest(shell: &Shell, tree: &str, suffix: &str) -> String {
    shell.read(&format!("{tree}/east/kubernetes/postgres-main{suffix}.yaml"))
}

#[test]
fn overrides_reach_the_manifests_and_their_checksums() {
    let templates = [
        ("haproxy.cfg", "-router"),
        ("haproxy-reload.sh", "-router"),
        ("haproxy-stop.sh", "-router"),
        ("pgbouncer.ini", "-pool"),
        ("pgbouncer-stop.sh", "-pool"),
        ("reload.sh", ""),
        ("pgbackrest-server.sh", ""),
        ("pgbackrest-member.conf", ""),
        ("pgbackrest-job.conf", "-backup"),
        ("pgbackrest-verify.conf", "-backup"),
        ("pgbackrest-repositories.conf", "-backup"),
    ];
    let shell = Shell::with_blueprint(BLUEPRINT).render();
    for (name, _) in templates {
        extend_template(&shell, name, &format!("# custom {name}"));
    }
    shell.run(RENDER).exits(0);
    for (name, suffix) in templates {
        assert!(
            read_manifest(&shell, "custom", suffix).contains(&format!("# custom {name}")),
            "{name}"
        );
    }
    for suffix in ["-router", "-pool"] {
        let [before, after] = ["out", "custom"].map(|tree| {
            let manifest = read_manifest(&shell, tree, suffix);
            manifest
                .lines()
                .find(|line| line.contains("hagen.dev/config-digest:"))
                .unwrap()
                .to_owned()
        });
        assert_ne!(before, after, "{suffix}");
    }
}

#[test]
fn a_broken_override_stops_the_render() {
    for (name, line, message) in [
        ("reload.sh", "{{ missing }}", "patroni/kubernetes/reload.sh.tera"),
        ("haproxy.cfg", "    timeout client 5x", "invalid duration: 5x"),
    ] {
        let shell = Shell::with_blueprint(BLUEPRINT);
        extend_template(&shell, name, line);
        shell.run(RENDER).prints(message);
        assert!(!shell.exists("custom"), "{name}");
    }
}
