//! Stores, backup jobs and pods, as files and as an imported blueprint.

use super::{CLAIM, DATA, blueprint, imported, levels, server, verdict, workload};
use crate::support::sample;

#[test]
fn a_store_loses_its_data_for_every_command_or_for_none() {
    const EMPTY: &str = "emptyDir: {}";
    let cases = [
        ("postgres:17", DATA, CLAIM, ""),
        ("postgres:18", "/var/lib/postgresql", CLAIM, ""),
        ("postgres:17", "/var/lib/postgresql", CLAIM, "warning"),
        ("postgres:latest", DATA, CLAIM, "warning"),
        ("pgvector/pgvector:0.8.0-pg17", "/var/lib/postgresql", CLAIM, "warning"),
        ("bitnami/postgresql-repmgr:17", "/bitnami/postgresql", EMPTY, "error"),
        ("percona/percona-server:8", "/var/lib/mysql", EMPTY, "error"),
        (
            "elasticsearch:8.15.0",
            "/usr/share/elasticsearch/data",
            EMPTY,
            "warning",
        ),
        (
            "shop/accounts:1, ports: [{containerPort: 5432}]",
            DATA,
            EMPTY,
            "warning",
        ),
        ("mongo:7", "/data", CLAIM, "warning"),
        ("mongo:7, args: [--dbpath, /data]", "/data", CLAIM, ""),
        ("bitnami/redis:7.4", "/data", CLAIM, "warning"),
        ("redis:7.4", "/data", CLAIM, ""),
        ("mysql:8", "/srv", CLAIM, "error"),
        ("mysql:8, args: [--datadir=/srv/mysql]", "/srv", CLAIM, ""),
    ];
    for (image, path, volume, level) in sample(cases, 5) {
        let shell = imported(&server(image, path, volume));
        assert_eq!(levels(&shell, "K8101"), [level; 2], "{image} {path}");
        assert_eq!(
            verdict(&shell, "node-loss", "loss"),
            if level.is_empty() { "holds" } else { "fails" },
            "{image}"
        );
    }
}

#[test]
fn a_dump_has_one_destination() {
    for (script, rule, level, loss) in [
        ("cd /tmp; pg_dumpall -h db >all.sql", "BK101", "error", "fails"),
        (
            "cd /tmp; pg_dumpall -h db >all.sql; aws s3 cp all.sql s3://dumps",
            "BK101",
            "",
            "holds",
        ),
        (
            "pg_dumpall -h db | aws s3 cp - s3://dumps/all",
            "BK020",
            "warning",
            "unknown",
        ),
        (
            "set -o pipefail; pg_dumpall -h db | aws s3 cp - s3://dumps/all",
            "BK020",
            "",
            "holds",
        ),
    ] {
        let job = format!(
            "---\napiVersion: batch/v1\nkind: CronJob\nmetadata: {{name: dump, namespace: shop}}\nspec:\n  \
             schedule: 0 2 * * *\n  jobTemplate:\n    spec:\n      template:\n        spec:\n          \
             restartPolicy: Never\n          \
             containers: [{{name: dump, image: postgres:17, command: [bash, -ec, '{script}']}}]\n"
        );
        let shell = imported(&(server("postgres:17", DATA, CLAIM) + &job));
        assert_eq!(levels(&shell, rule), [level; 2], "{script}");
        assert_eq!(verdict(&shell, "data-corruption", "loss"), loss, "{script}");
    }
}

#[test]
fn every_real_zone_label_spreads_pods() {
    for (key, spread) in [("topology.gke.io/zone", "hard"), ("kubernetes.io/zone", "none")] {
        let affinity = format!(
            "affinity: {{podAntiAffinity: {{requiredDuringSchedulingIgnoredDuringExecution: \
             [{{topologyKey: {key}, labelSelector: {{matchLabels: {{app: db}}}}}}]}}}}"
        );
        let shell = imported(&workload(3, "image: web:1", &affinity));
        assert_eq!(blueprint(&shell)["services"]["db"]["spread"]["zone"], spread);
        assert_eq!(
            verdict(&shell, "zone-loss", "outage") == "holds",
            spread == "hard",
            "{key}"
        );
        shell
            .run("diff b.yaml --against dump.yaml --max-risk metadata")
            .exits(0);
    }
}

fn probed(liveness: &str) -> String {
    let container = format!(
        "image: web:1, ports: [{{containerPort: 5432}}], readinessProbe: {{httpGet: {{path: /ready, port: 5432}}}}, \
         livenessProbe: {{httpGet: {{port: 5432, {liveness}}}"
    );
    workload(3, &container, "")
}

#[test]
fn an_adopted_workload_is_judged_as_its_manifest() {
    const INGRESS: &str = "---\napiVersion: networking.k8s.io/v1\nkind: Ingress\n\
        metadata: {name: db, namespace: shop}\nspec: {defaultBackend: {service: {name: db, port: {number: 5432}}}}\n";
    let cases = [
        ("path: /live}", "", "K8016", ""),
        ("path: /live}, periodSeconds: 2", "", "K8016", "warning"),
        ("path: /live}, periodSeconds: 2", "", "K8017", "warning"),
        ("path: /live}, timeoutSeconds: 10", "", "K8015", ""),
        ("path: /live}, periodSeconds: 2", "", "K8015", "warning"),
        (
            "path: /live}, periodSeconds: 2, timeoutSeconds: 1",
            "",
            "K8015",
            "warning",
        ),
        ("path: /ready}", "", "K8018", ""),
        (
            "path: /ready}}, env: [{name: DB_NAME, value: shop}], securityContext: {",
            "",
            "K8018",
            "warning",
        ),
        ("path: /live}", "", "K8020", ""),
        ("path: /live}", INGRESS, "K8020", "warning"),
        ("path: /live}", "", "K8025", ""),
    ];
    for (liveness, more, rule, level) in sample(cases, 4) {
        assert_eq!(
            levels(&imported(&(probed(liveness) + more)), rule),
            [level; 2],
            "{rule} {liveness}"
        );
    }
}

#[test]
fn a_waiver_of_withheld_advice_is_still_used() {
    let shell = imported(&probed("path: /live}"));
    let text = shell.read("b.yaml");
    for (rule, level) in [("K8016", ""), ("K8012", "warning")] {
        let waiver = format!("{{rule: {rule}, at: services.db, reason: known, owner: shop, until: '2999-01-01'}}");
        shell.write("b.yaml", &format!("{text}\npolicy: {{waive: [{waiver}]}}\n"));
        assert_eq!(levels(&shell, "BP174")[1], level, "{}", shell.run("check b.yaml").err);
    }
}

#[test]
fn an_import_keeps_the_name_of_a_password_and_never_its_value() {
    for (script, is_kept) in [
        (
            r#"pw="${MYSQL_ROOT_PASSWORD:-}"; mysqladmin status -uroot -p"${pw}""#,
            true,
        ),
        ("pg_isready -U app -p 5432 && mkdir -p cache", true),
        ("wait-for -h mysql -p 3306; find /backup/mysql -print", true),
        ("mysql -e 'SELECT 1;' -phunter2x", false),
        ("mongosh -u root -p hunter2x", false),
        ("mysql -u root \\\n  -phunter2x", false),
        ("mysql -p${MYSQL_PASSWORD:-hunter2x}", false),
    ] {
        let command = format!("command: [sh, -c, {script:?}]");
        let shell = imported(&workload(
            1,
            &format!("image: web:1, {command}, livenessProbe: {{exec: {{{command}}}}}"),
            "",
        ));
        assert_eq!(
            blueprint(&shell)["services"].to_string().contains("liveness"),
            is_kept,
            "{script}"
        );
        assert!(!shell.read("b.yaml").contains("hunter2x"), "{script}");
    }
}
