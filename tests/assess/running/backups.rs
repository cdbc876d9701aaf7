//! Backups by CronJobs and by Velero.

use serde_json::{Value, json};

use super::charts::{POSTGRES, assert_fields, config_map, stateful_set};
use super::{import_dump, with_dump};

const DUMP: &str = "pg_dumpall -h db >/out/all.sql";

/// The job mounts the claim `dumps` at /out and the ConfigMap `conf` at /conf. `rest` continues its `spec`.
fn cron_job(name: &str, script: &str, rest: &str) -> String {
    format!(
        "---
apiVersion: batch/v1
kind: CronJob
metadata: {{name: {name}, namespace: shop}}
spec:
  schedule: 0 */6 * * *
  jobTemplate:
    spec:
      template:
        spec:
          restartPolicy: Never
          containers:
            - name: job
              image: postgres:18
              command: [sh, -c, {script:?}]
              volumeMounts: [{{name: out, mountPath: /out}}, {{name: conf, mountPath: /conf}}]
          volumes:
            - {{name: out, persistentVolumeClaim: {{claimName: dumps}}}}
            - {{name: conf, configMap: {{name: conf}}}}
{rest}
"
    )
}

fn velero_object(kind: &str, name: &str, spec: &str) -> String {
    format!(
        "---\napiVersion: velero.io/v1\nkind: {kind}\nmetadata: {{name: {name}, namespace: ops}}\nspec: {{{spec}}}\n"
    )
}

/// Imports the objects with the stores `db` and `other`, and the application `files`.
fn import_with_stores(objects: &[String]) -> Value {
    let files = stateful_set(
        "files",
        1,
        &["image: 'files:1', volumeMounts: [{name: data, mountPath: /files}]"],
    );
    let stores = ["db", "other"].map(|name| stateful_set(name, 1, &[POSTGRES])).concat();
    import_dump(&with_dump(&[files, stores, objects.concat()].concat()), "")
}

#[test]
fn a_dump_is_followed_to_its_destination() {
    let upload = "aws s3 cp $FILE s3://b/ --endpoint-url https://s3.eu-north-1.amazonaws.com";
    let blueprint = import_with_stores(&[
        config_map(&json!({"run.sh": format!("FILE=/tmp/$(date +%F)\npg_dump postgres://db/shop -f $FILE\n{upload}")})),
        cron_job(
            "kept",
            &format!("{DUMP}; find /out -mtime +6 -delete; curl https://example.com/ping"),
            "",
        ),
        cron_job("moved", "cd /tmp; pg_dumpall -h db | gzip >a.gz; mv a.gz /out/", ""),
        cron_job("sent", "/conf/run.sh", ""),
        cron_job("piped", "kubectl exec db-0 -- pg_dumpall | aws s3 cp - s3://b/a", ""),
        cron_job("lost", "pg_dumpall -h db >/tmp/all.sql", ""),
    ]);
    let backups = &blueprint["stores"]["db"]["backups"];
    assert_fields(
        &backups["kept"],
        "maxAge: 6h, claim: dumps, retention: 7d, unusable: null",
    );
    assert_fields(&backups["moved"], "claim: dumps");
    assert_fields(&backups["sent"], "region: eu-north-1, claim: null, unusable: null");
    assert_fields(&backups["piped"], "region: null, claim: null, unusable: null");
    assert_fields(&backups["lost"], "unusable: the dump is deleted with the job's pod");
    assert_fields(&blueprint["stores"]["other"], "backups: null");
    assert_fields(&blueprint["claims"]["dumps"], "scratch: true");
}

#[test]
fn a_job_counts_only_if_it_runs_and_saves_the_data() {
    let started = "lastScheduleTime: '2026-01-01T12:00:00Z'";
    let blueprint = import_with_stores(&[
        cron_job("suspended", DUMP, "  suspend: true"),
        cron_job("failing", DUMP, &format!("status: {{{started}}}")),
        cron_job(
            "stale",
            DUMP,
            &format!("status: {{{started}, lastSuccessfulTime: '2026-01-01T00:00:00Z'}}"),
        ),
        cron_job("schema", &DUMP.replace("-h", "--schema-only -h"), ""),
        cron_job("foreign", &DUMP.replace("db", "db.staging.svc"), ""),
        cron_job("backup", "/app/run", ""),
    ]);
    let backups = &blueprint["stores"]["db"]["backups"];
    for name in ["suspended", "failing", "schema"] {
        assert!(backups[name]["unusable"].is_string(), "{name}: {backups}");
    }
    assert_fields(&backups["stale"], "maxAge: 18h");
    for name in ["foreign", "backup"] {
        assert!(backups[name].is_null());
        assert!(
            blueprint["assessment"]["unread"]
                .to_string()
                .contains(&format!("CronJob {name} is not counted"))
        );
    }
}

#[test]
fn pg_dump_cannot_save_a_newer_server() {
    let job = |name, image, script| cron_job(name, script, "").replace("postgres:18", image);
    let blueprint = import_with_stores(&[
        job("older", "postgres:15-alpine", DUMP),
        job("newer", "postgres:19", DUMP),
        job("own-version", "backup-tools:15", DUMP),
        job("remote", "postgres:15", "kubectl exec db-0 -- pg_dumpall >/out/all.sql"),
        job(
            "installed",
            "postgres:15",
            &format!("apt-get install -y postgresql-client-18; {DUMP}"),
        ),
    ]);
    let backups = &blueprint["stores"]["db"]["backups"];
    assert_eq!(
        backups["older"]["unusable"],
        "its pg_dumpall is older than the server, and refuses to dump it"
    );
    for name in ["newer", "own-version", "remote", "installed"] {
        assert_fields(&backups[name], "claim: dumps, unusable: null");
    }
}

#[test]
fn pg_dump_cannot_save_the_newer_server_of_an_operator() {
    let cluster = |image: &str| format!("postgresql.cnpg.io/v1\nkind: Cluster\nspec: {{instances: 1, {image}}}");
    let zalando = "acid.zalan.do/v1\nkind: postgresql\nspec: {numberOfInstances: 1, postgresql: {version: '16'}}";
    for (object, host, is_refused) in [
        (cluster("imageName: 'postgresql:16.4'"), "main-rw", true),
        (cluster("imageName: 'postgresql:15.8'"), "main-rw", false),
        (cluster("imageCatalogRef: {name: all, major: 17}"), "main-rw", true),
        (cluster("storage: {size: 1Gi}"), "main-rw", false),
        (zalando.to_owned(), "main", true),
    ] {
        let object = format!("---\napiVersion: {object}\nmetadata: {{name: main, namespace: shop}}\n");
        let job = cron_job("dump", &format!("pg_dumpall -h {host} >/out/all.sql"), "");
        let blueprint = import_with_stores(&[object.clone(), job.replace("postgres:18", "postgres:15")]);
        let backup = &blueprint["stores"]["main"]["backups"]["dump"];
        assert!(backup.is_object(), "{object}");
        assert_eq!(backup["unusable"].is_string(), is_refused, "{object}");
    }
}

#[test]
fn an_upload_saves_a_claim_and_a_download_does_not() {
    let claim = |script| import_with_stores(&[cron_job("copy", script, "")])["claims"]["dumps"]["backup"].take();
    assert_fields(&claim("rclone copy /out remote:files"), "maxAge: 6h");
    assert!(claim("rclone copy remote:files /out").is_null());
}

#[test]
fn velero_covers_the_volumes_that_it_selects() {
    let schedule = |name, rest: &str| velero_object("Schedule", name, &format!("schedule: '@daily', {rest}"));
    let blueprint = import_with_stores(&[
        velero_object(
            "BackupStorageLocation",
            "default",
            "provider: aws, config: {region: eu-north-1}",
        ),
        schedule("copies", "template: {defaultVolumesToFsBackup: true, ttl: 72h}"),
        schedule(
            "snapshots",
            "template: {labelSelector: {matchLabels: {app: db}}, snapshotMoveData: false, \
             defaultVolumesToFsBackup: false}",
        ),
        schedule(
            "objects",
            "template: {snapshotVolumes: false, defaultVolumesToFsBackup: false}",
        ),
        schedule("paused", "paused: true, template: {}"),
        schedule("elsewhere", "template: {excludedNamespaces: [shop]}"),
    ]);
    let backups = &blueprint["stores"]["db"]["backups"];
    assert_fields(
        &backups["copies"],
        "maxAge: 1d, retention: 3d, region: eu-north-1, unusable: null",
    );
    assert_fields(&backups["snapshots"], "retention: 30d, region: main, isolated: false");
    assert!(backups["objects"]["unusable"].is_string() && backups["paused"]["unusable"].is_string());
    assert_fields(
        &blueprint["stores"]["other"]["backups"],
        "snapshots: null, elsewhere: null",
    );
    assert_fields(
        &blueprint["claims"]["data-files"]["backup"],
        "maxAge: 1d, region: eu-north-1",
    );
}

#[test]
fn copies_that_may_lack_data_are_not_judged() {
    let blueprint = import_with_stores(&[
        cron_job("most", &DUMP.replace("-h", "--exclude-database=shop -h"), ""),
        cron_job("audit", "pg_dump -h db -n audit shop >/out/a", ""),
        cron_job("some", "rclone sync /out s3:b --include '*.conf'", ""),
        cron_job("live", "rclone sync /out s3:b", "").replace("dumps", "data-db-0"),
        cron_job("empty", "pg_dump -h db --section=pre-data shop >/out/a", ""),
        cron_job("whole", &DUMP.replace("-h", "--exclude-database rdsadmin -h"), ""),
    ]);
    let backups = &blueprint["stores"]["db"]["backups"];
    let unread = blueprint["assessment"]["unread"].to_string();
    for (name, reason) in [
        ("most", "its dump"),
        ("audit", "its dump"),
        ("some", "its upload"),
        ("live", "a copy"),
    ] {
        // Only `some` concerns other data. The others may be backups of `db`, of unknown age.
        assert_eq!(backups[name], if name == "some" { Value::Null } else { json!({}) });
        assert!(
            unread.contains(&format!("{name} is not counted as a backup: {reason}")),
            "{unread}"
        );
    }
    assert!(backups["empty"]["unusable"].is_string());
    assert_fields(&backups["whole"], "unusable: null");
}

#[test]
fn an_uploaded_claim_may_hold_the_snapshot_of_an_unknown_tool() {
    let script = "tool snapshot --host db --to /out; rclone copy /out remote:files";
    let blueprint = import_with_stores(&[cron_job("nightly", script, "")]);
    assert_fields(&blueprint["stores"]["db"]["backups"], "nightly: {}");
    assert_fields(&blueprint["stores"]["other"], "backups: null");
}
