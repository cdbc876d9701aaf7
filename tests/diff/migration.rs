//! Each change of `migrateFrom`, against rendered output and against a dump.

use crate::support::{RunResult, Shell};

const BLUEPRINT: &str = include_str!("../check/migration.yaml");
const REMOVED: &str = "postgres: {main: {migrateFrom: null}}";
const SETTLED: &str = "postgres: {main: {migrateFrom: null}}\nmetadata: {epoch: 1}";
const NO_CLIENT: &str = "services: {web: null}";
const UNWIRED: &str = "services: {web: {needs: null, env: {DB_HOST: db, DB_PASSWORD: null}}}";

/// Compares two overlays of the blueprint: against the rendered output of the first, and against a dump of it.
fn diff(before: &str, after: &str) -> [RunResult; 2] {
    let shell = Shell::with_blueprint(BLUEPRINT);
    for (file, overlay) in [("before.yaml", before), ("after.yaml", after)] {
        shell.write(file, &format!("apiVersion: hagen.dev/v1\nkind: Overlay\n{overlay}\n"));
    }
    shell.run("render b.yaml before.yaml -o out --skip docs").exits(0);
    shell.write("dump.yaml", &shell.run("render b.yaml before.yaml --stdout").out);
    let line = "diff b.yaml after.yaml --skip docs --format json --against";
    ["out", "dump.yaml"].map(|source| shell.run(&format!("{line} {source}")))
}

#[test]
fn wiring_the_clients_loses_no_data() {
    for cluster in ["postgres: null", REMOVED] {
        for result in diff(&format!("{UNWIRED}\n{cluster}"), "") {
            result.exits(1).lacks("points the").lacks("at another datastore");
        }
    }
}

#[test]
fn a_move_without_the_field_gets_the_advice_to_migrate() {
    for result in diff(&format!("{UNWIRED}\npostgres: null"), REMOVED) {
        result.prints("set `postgres.main.migrateFrom`");
    }
}

#[test]
fn removing_or_restoring_the_field_loses_data_even_without_a_client() {
    for clients in ["", NO_CLIENT] {
        let removed = format!("{clients}\n{REMOVED}");
        for result in diff(clients, &removed) {
            result.prints("which is empty until a migration");
        }
        for result in diff(&removed, clients) {
            result.prints("lacks whatever they have written");
        }
    }
}

#[test]
fn only_the_cluster_shows_whether_the_overlay_was_applied() {
    let [output, dump] = diff("", SETTLED);
    output.prints("merge despite this rating");
    dump.prints("which is empty until a migration");
}
