//! Where a verdict would rest on a guess, it is UNKNOWN, and the first screen gives the cause.

use super::{CLAIM, DATA, blueprint, imported, server, verdict, workload};
use crate::support::Shell;

fn with_dump(objects: &str) -> Shell {
    let shell = Shell::empty();
    shell.write("dump.yaml", objects);
    shell
}

/// The first screen as one line.
fn first_screen(shell: &Shell, flags: &str) -> String {
    let result = shell.run(&format!("assess --from dump.yaml --rto 30m --rpo 25h {flags}"));
    Vec::from_iter(result.out.split_whitespace()).join(" ")
}

fn client(variable: &str, address: &str) -> String {
    let container = format!("image: web:1, env: [{{name: {variable}, value: '{address}'}}]");
    workload(2, &container, "")
        .replace("name: db", "name: web")
        .replace("app: db", "app: web")
}

#[test]
fn an_unknown_image_that_clients_use_as_a_datastore_is_unknown() {
    let orders = workload(1, "image: shop/orders:3", "");
    let shell = with_dump(&(orders + &client("DATABASE_URL", "mysql://db:5432/shop")));
    assert_eq!(verdict(&shell, "node-loss", "loss"), "unknown");
    assert!(first_screen(&shell, "").contains("Clients use db as a datastore"));

    let answer = "{apiVersion: hagen.dev/v1, kind: Overlay, services: {db: {adopted: {unread: []}}}}";
    shell.write("facts.yaml", answer);
    assert!(!first_screen(&shell, "--overlay facts.yaml").contains("UNKNOWN"));
}

#[test]
fn an_application_that_only_has_to_do_with_a_datastore_is_none() {
    for (variable, address, is_datastore) in [
        ("ORDERS_DB_HOST", "db", true),
        ("ELASTICSEARCH_URL", "http://db:9200", true),
        ("API_URL", "http://db:9200", false),
        ("DB_API_URL", "http://db:8080", false),
        ("POSTGREST_HOST", "db", false),
        ("REDISPATCH_URL", "http://db:3000", false),
    ] {
        let shell = with_dump(&(workload(1, "image: shop/orders:3", "") + &client(variable, address)));
        assert_eq!(first_screen(&shell, "").contains("db-data"), is_datastore, "{variable}");
    }
}

#[test]
fn a_constraint_with_a_misspelt_key_does_not_pass() {
    let constraint = "topologySpreadConstraints: [{topologyKey: topology.kubernetes.io/zones, maxSkew: 1, \
        whenUnsatisfiable: DoNotSchedule, labelSelector: {matchLabels: {app: db}}}]";
    let shell = with_dump(&workload(3, "image: web:1", constraint));
    let screen = first_screen(&shell, "");
    assert!(screen.contains("db workload 3 UNKNOWN UNKNOWN"), "{screen}");
    assert!(screen.contains("misspelt `topologyKey`"), "{screen}");
}

#[test]
fn an_archive_without_a_schedule_of_base_backups_misses_the_rto() {
    let shell = with_dump(
        "apiVersion: postgres-operator.crunchydata.com/v1beta1\nkind: PostgresCluster\n\
         metadata: {name: db, namespace: shop}\nspec:\n  postgresVersion: 17\n  instances: [{replicas: 3}]\n  \
         backups: {pgbackrest: {repos: [{name: repo1, s3: {bucket: copies, region: eu-west-1}}]}}\n",
    );
    assert_eq!(verdict(&shell, "data-corruption", "outage"), "fails");
    assert!(first_screen(&shell, "").contains("schedules.full"));
}

#[test]
fn a_recent_base_backup_shows_a_schedule_that_the_dump_lacks() {
    for (last_backup, is_stale) in [("2026-11-30", false), ("2026-10-01", true)] {
        let shell = with_dump(&format!(
            "apiVersion: postgresql.cnpg.io/v1\nkind: Cluster\n\
             metadata: {{name: db, namespace: shop, creationTimestamp: '2026-12-01T00:00:00Z'}}\n\
             spec: {{instances: 3, backup: {{barmanObjectStore: {{destinationPath: s3://copies/db}}}}}}\n\
             status: {{firstRecoverabilityPoint: '2026-09-01T00:00:00Z', \
             lastSuccessfulBackup: '{last_backup}T00:00:00Z'}}\n"
        ));
        let is_failed = first_screen(&shell, "").contains("no schedule takes a new one");
        assert_eq!(is_failed, is_stale, "{last_backup}");
    }
}

#[test]
fn an_object_store_in_another_namespace_is_no_backup() {
    for (namespace, is_known) in [("shop", true), ("other", false)] {
        let shell = with_dump(&format!(
            "apiVersion: postgresql.cnpg.io/v1\nkind: Cluster\nmetadata: {{name: db, namespace: shop}}\n\
             spec:\n  instances: 3\n  plugins: [{{name: barman-cloud.cloudnative-pg.io, isWALArchiver: true, \
             parameters: {{barmanObjectName: copies}}}}]\n---\n\
             apiVersion: postgresql.cnpg.io/v1\nkind: ScheduledBackup\nmetadata: {{name: db, namespace: shop}}\n\
             spec: {{cluster: {{name: db}}, schedule: 0 0 2 * * *, method: plugin, \
             pluginConfiguration: {{name: barman-cloud.cloudnative-pg.io}}}}\n---\n\
             apiVersion: barmancloud.cnpg.io/v1\nkind: ObjectStore\n\
             metadata: {{name: copies, namespace: {namespace}}}\n\
             spec: {{configuration: {{destinationPath: s3://copies/db}}}}\n"
        ));
        assert_eq!(first_screen(&shell, "").contains("6 min old"), is_known, "{namespace}");
    }
}

#[test]
fn a_redis_is_a_cache_only_on_evidence() {
    const EVICTING: &str = "image: redis:7.4, args: [--maxmemory, 64mb, --maxmemory-policy, allkeys-lru]";
    let system = |server: &str, variable: &str| with_dump(&(workload(1, server, "") + &client(variable, "redis://db")));

    let shell = system("image: redis:7.4", "REDIS_URL");
    assert_eq!(verdict(&shell, "node-loss", "loss"), "unknown");
    assert!(first_screen(&shell, "").contains("No persistence, and perhaps no cache: db."));
    for (answer, expected) in [(true, "db Redis cache"), (false, "no PVC FAIL")] {
        let overlay = format!("{{apiVersion: hagen.dev/v1, kind: Overlay, stores: {{db: {{cache: {answer}}}}}}}");
        shell.write("facts.yaml", &overlay);
        let screen = first_screen(&shell, "--overlay facts.yaml");
        assert!(screen.contains(expected) && !screen.contains("perhaps no"), "{screen}");
    }

    assert!(first_screen(&system(EVICTING, "REDIS_URL"), "").contains("db Redis cache"));
    for server in ["image: redis:7.4", EVICTING] {
        let broker = system(server, "CELERY_BROKER_URL");
        assert_eq!(verdict(&broker, "node-loss", "loss"), "fails", "{server}");
    }
}

#[test]
fn a_setting_in_a_branch_is_named() {
    for (script, is_named) in [
        (
            "if [ -n \"$AOF\" ]; then A=\"--appendonly yes\"; fi; exec redis-server $A",
            true,
        ),
        (
            "if [ -n \"$A\" ]; then echo; fi; exec redis-server --appendonly yes",
            false,
        ),
    ] {
        let shell = with_dump(&server(
            &format!("redis:7.4, command: [sh, -c, '{script}']"),
            "/data",
            CLAIM,
        ));
        assert_eq!(
            first_screen(&shell, "").contains("inside a condition"),
            is_named,
            "{script}"
        );
        assert_eq!(verdict(&shell, "node-loss", "loss") == "unknown", is_named);
    }
}

fn dump_job(script: &str) -> String {
    format!(
        "---\napiVersion: batch/v1\nkind: CronJob\nmetadata: {{name: dump, namespace: shop}}\nspec:\n  \
         schedule: 0 2 * * *\n  jobTemplate:\n    spec:\n      template:\n        spec:\n          \
         restartPolicy: Never\n          \
         containers: [{{name: dump, image: postgres:17, command: [bash, -ec, '{script}']}}]\n"
    )
}

#[test]
fn a_dump_that_hides_its_failure_is_named() {
    for (options, is_named) in [("", true), ("set -o pipefail; ", false)] {
        let job = dump_job(&format!("{options}pg_dumpall -h db | aws s3 cp - s3://dumps/all"));
        let shell = with_dump(&(server("postgres:17", DATA, CLAIM) + &job));
        assert_eq!(
            first_screen(&shell, "").contains("succeeds if its dump fails"),
            is_named
        );
    }
}

#[test]
fn a_dump_of_one_database_of_an_operator_is_named() {
    const CLUSTER: &str = "apiVersion: postgresql.cnpg.io/v1\nkind: Cluster\nmetadata: {name: db, namespace: shop}\n\
        spec: {instances: 3, storage: {size: 1Gi}}\n";
    for (dump, is_named) in [("pg_dump -h db-rw app", true), ("pg_dumpall -h db-rw", false)] {
        let job = dump_job(&format!("set -o pipefail; {dump} | aws s3 cp - s3://dumps/all"));
        let shell = with_dump(&format!("{CLUSTER}{job}"));
        assert_eq!(first_screen(&shell, "").contains("dumps only some databases"), is_named);
        assert_eq!(verdict(&shell, "data-corruption", "loss") == "unknown", is_named);
    }
}

#[test]
fn a_reference_that_was_not_followed_leaves_a_lost_node_unknown() {
    let orders = workload(2, "image: shop/orders:3, envFrom: [{secretRef: {name: settings}}]", "");
    let shell = with_dump(&(orders + &client("ORDERS_URL", "http://db")));
    let screen = first_screen(&shell, "");
    assert!(
        screen.contains("db may have further dependencies: Secret settings"),
        "{screen}"
    );
    assert!(!screen.contains("PASS ("), "{screen}");

    let answer = "{apiVersion: hagen.dev/v1, kind: Overlay, services: {db: {adopted: {unread: []}}}}";
    shell.write("facts.yaml", answer);
    assert!(!first_screen(&shell, "--overlay facts.yaml").contains("UNKNOWN"));
}

#[test]
fn the_names_of_members_before_their_addresses_are_no_hosts() {
    let shell = with_dump(&(workload(2, "image: shop/orders:3", "") + &client("MEMBERS", "a=http://db,b=http://db")));
    let screen = first_screen(&shell, "");
    assert!(
        screen.contains("web") && !screen.contains("further dependencies"),
        "{screen}"
    );
}

#[test]
fn a_schedule_in_a_cluster_counts_only_after_a_run() {
    let velero = server("postgres:17", DATA, CLAIM)
        + "---\napiVersion: velero.io/v1\nkind: Schedule\nmetadata: {name: daily, namespace: velero, uid: a}\n\
           spec: {schedule: 0 2 * * *, template: {defaultVolumesToFsBackup: true}}\n";
    let cloudnative = "apiVersion: postgresql.cnpg.io/v1\nkind: ScheduledBackup\n\
        metadata: {name: db, namespace: shop}\nspec: {cluster: {name: db}, schedule: 0 0 2 * * *}\n---\n\
        apiVersion: postgresql.cnpg.io/v1\nkind: Cluster\nmetadata: {name: db, namespace: shop, uid: a}\n\
        spec: {instances: 3, storage: {size: 1Gi}, backup: {barmanObjectStore: {destinationPath: s3://copies}}}\n";
    for (objects, status, loss) in [
        (velero.as_str(), "null", "holds"),
        (&velero, "{phase: Enabled}", "fails"),
        (&velero, "{phase: Enabled, lastBackup: 2026-12-01T02:00:00Z}", "unknown"),
        (cloudnative, "{instances: 3}", "unknown"),
        (cloudnative, "{lastSuccessfulBackup: 2026-12-01T02:00:00Z}", "holds"),
    ] {
        let shell = with_dump(&format!("{objects}status: {status}\n"));
        assert_eq!(verdict(&shell, "data-corruption", "loss"), loss, "{status}");
    }
}

#[test]
fn a_redis_has_only_the_settings_that_it_is_known_to_load() {
    const CONFIG: &str = "---\napiVersion: v1\nkind: ConfigMap\nmetadata: {name: config, namespace: shop}\n\
        data: {redis.conf: appendonly yes}\n";
    let mounts = "volumeMounts: [{name: data, mountPath: /data}, {name: config, mountPath: /etc/redis}]";
    let volumes = format!("volumes: [{{name: data, {CLAIM}}}, {{name: config, configMap: {{name: config}}}}]");
    for (start, has_log) in [("args: [/etc/redis/redis.conf]", true), ("args: []", false)] {
        let container = format!("image: redis:7.4, {start}, {mounts}");
        let shell = imported(&(workload(1, &container, &volumes) + CONFIG));
        let keeps_no_log = blueprint(&shell)["stores"]["db"]["persistence"]["appendFsync"] == "never";
        assert_eq!(keeps_no_log, !has_log, "{start}");
    }

    let shell = with_dump(&server("redis:7.4, command: [/start.sh]", "/data", CLAIM));
    assert_eq!(verdict(&shell, "node-loss", "loss"), "unknown");
}

#[test]
fn a_server_without_fsync_has_an_unknown_loss() {
    let shell = with_dump(&server("postgres:17, args: [-c, fsync=off]", DATA, CLAIM));
    assert_eq!(verdict(&shell, "node-loss", "loss"), "unknown");
}

#[test]
fn an_application_that_defaults_to_sqlite_needs_a_volume() {
    let shell = with_dump(&workload(1, "image: vaultwarden/server:1.33.2", ""));
    assert_eq!(verdict(&shell, "node-loss", "loss"), "fails");
}

#[cfg(unix)]
#[test]
fn check_follows_no_link_out_of_the_repository() {
    let shell = Shell::empty();
    shell.write("outside.yaml", &workload(1, "image: bitnami/redis:7.2.4", ""));
    shell.write("repository/.git/HEAD", "ref: refs/heads/main\n");
    shell.write("repository/own.yaml", &client("PORT", "80"));
    std::os::unix::fs::symlink("../outside.yaml", shell.path().join("repository/link.yaml")).unwrap();
    shell
        .run("check --files repository")
        .prints("link.yaml")
        .lacks("bitnami");
}
