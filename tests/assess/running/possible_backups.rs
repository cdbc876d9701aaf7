//! "No backup" needs evidence, and so does "unknown".

use serde_json::{Value, json};

use super::charts::{POSTGRES, stateful_set};
use super::{TARGETS, assess_dump, caller, with_dump};
use crate::support::Shell;

const NONE: &str = "none found";
const RELEASE: &str = "helm.toolkit.fluxcd.io/v2/HelmRelease";

/// `kind` follows its API version, and `name` follows its namespace.
fn object(kind: &str, name: &str, spec: &str) -> String {
    let (version, kind) = kind.rsplit_once('/').unwrap();
    let (namespace, name) = name.split_once('/').unwrap();
    format!(
        "---\napiVersion: {version}\nkind: {kind}\nmetadata: {{name: {name}, namespace: {namespace}}}\n\
         spec: {{{spec}}}\n"
    )
}

fn cron_job(name: &str, script: &str) -> String {
    let container = json!({"name": "job", "image": "tools:1", "command": ["sh", "-c", script]});
    let job = json!({"spec": {"template": {"spec": {"restartPolicy": "Never", "containers": [container]}}}});
    object(
        "batch/v1/CronJob",
        name,
        &format!("schedule: '@daily', jobTemplate: {job}"),
    )
}

fn databases() -> String {
    ["orders", "users"]
        .map(|name| stateful_set(name, 1, &[POSTGRES]))
        .concat()
}

fn backups_of(report: &Value, item: &str) -> String {
    let mut stores = report["running"]["stores"].as_array().unwrap().iter();
    let store = stores.find(|store| store["item"] == item).unwrap();
    store["backups"].as_str().unwrap().to_owned()
}

fn database_backups(shell: &Shell, flags: &str) -> [String; 2] {
    let report = assess_dump(shell, flags);
    ["stores.orders", "stores.users"].map(|item| backups_of(&report, item))
}

/// The backups of `orders` and `users` in the namespace `shop`.
fn backups_with(objects: &str) -> [String; 2] {
    database_backups(&with_dump(&(databases() + objects)), "")
}

#[test]
fn a_possible_backup_concerns_only_the_database_that_it_names() {
    let workflow = object(
        "argoproj.io/v1alpha1/CronWorkflow",
        "shop/nightly",
        "workflowSpec: {workflowTemplateRef: {name: steps}}",
    ) + &object(
        "argoproj.io/v1alpha1/WorkflowTemplate",
        "shop/steps",
        "templates: [{script: {source: pg_dump -h orders}}]",
    );
    for objects in [
        cron_job("shop/nightly", "tool snapshot --host orders"),
        cron_job("ops/nightly", "pg_dumpall -h orders.shop.svc | aws s3 cp - s3://b/a"),
        cron_job("ops/nightly", "kubectl -n shop exec orders-0 -- /backup.sh"),
        workflow,
        object(RELEASE, "shop/nightly", "values: {backup: {host: orders}}"),
        object(RELEASE, "shop/nightly", "values: {existingClaim: data-orders-0}"),
        object("example.com/v1/BackupPlan", "shop/nightly", "target: orders"),
    ] {
        assert_eq!(backups_with(&objects), ["nightly (age unknown)", NONE], "{objects}");
    }
}

#[test]
fn a_backup_that_names_nothing_may_save_everything_near_it() {
    for objects in [
        cron_job("shop/backup", "/run"),
        object(RELEASE, "shop/backup", "chart: {spec: {chart: app}}"),
        object(RELEASE, "ops/backup", "chart: {spec: {chart: velero}}"),
        object(
            "argoproj.io/v1alpha1/Application",
            "argocd/backup",
            "source: {path: jobs}, destination: {namespace: shop}",
        ),
        object(
            "velero.io/v1/Schedule",
            "ops/backup",
            "schedule: '@daily', template: {resourcePolicy: {name: rules}}",
        ),
    ] {
        assert_eq!(backups_with(&objects), ["backup (age unknown)"; 2], "{objects}");
    }
}

#[test]
fn clients_deployers_and_the_backups_of_other_data_leave_no_doubt() {
    for objects in [
        cron_job("shop/vacuum", "vacuumdb -h orders"),
        cron_job("shop/etcd-backup", "/run"),
        cron_job("ops/backup", "/run orders"),
        cron_job("shop/backup", "/run").replace("schedule:", "suspend: true, schedule:"),
        object(
            RELEASE,
            "shop/web",
            "values: {host: orders, schedule: daily, backup: {enabled: false}}",
        ),
        object(RELEASE, "shop/snapshot-controller", ""),
        object(
            "cilium.io/v2/CiliumNetworkPolicy",
            "shop/allow-backup",
            "description: orders",
        ),
        object(
            "kustomize.toolkit.fluxcd.io/v1/Kustomization",
            "shop/apps",
            "path: ./apps, dependsOn: [{name: velero}], healthChecks: [{name: orders}]",
        ),
        object(RELEASE, "ops/volsync", "")
            + &object(
                "volsync.backube/v1alpha1/ReplicationSource",
                "shop/wiki",
                "sourcePVC: wiki",
            ),
    ] {
        assert_eq!(backups_with(&objects), [NONE; 2], "{objects}");
    }
}

#[test]
fn a_broken_file_may_hold_the_backup() {
    let shell = with_dump(&databases());
    shell.write(
        "jobs/nightly.yaml",
        &(cron_job("shop/nightly", "pg_dump -h orders") + "a: [\n"),
    );
    assert_eq!(database_backups(&shell, "jobs"), ["nightly-yaml (age unknown)", NONE]);
}

#[test]
fn a_sidecar_may_save_the_volume_of_its_pod() {
    let main = "image: 'wiki:1', volumeMounts: [{name: data, mountPath: /wiki}]";
    let shell = with_dump(&(databases() + &stateful_set("wiki", 1, &[main, "image: 'restic/restic:1'"])));
    assert!(backups_of(&assess_dump(&shell, ""), "services.wiki").ends_with("(age unknown)"));
    assert_eq!(database_backups(&shell, ""), [NONE; 2]);
}

#[test]
fn the_report_names_the_object_and_no_placeholder() {
    let objects = databases() + &object(RELEASE, "ops/velero", "") + &caller("shop", "web", "DB_HOST", "ledger");
    let text = with_dump(&objects)
        .run(&format!("assess --from dump.yaml {TARGETS} --verbose"))
        .out;
    assert!(text.contains("HelmRelease velero (dump.yaml:"), "{text}");
    for placeholder in ["`unread`", "from unread", "unread (age"] {
        assert!(!text.contains(placeholder), "{text}");
    }
}

#[test]
fn longhorn_saves_the_volumes_of_a_jobs_groups() {
    let class = "---\n{apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {name: fast}, \
        provisioner: driver.longhorn.io, parameters: {recurringJobSelector: '[]'}}\n";
    let job = object(
        "longhorn.io/v1beta2/RecurringJob",
        "longhorn-system/nightly",
        "task: backup, cron: '0 3 * * *', retain: 7, groups: [default]",
    );
    let objects = databases().replace("accessModes", "storageClassName: fast, accessModes") + class + &job;
    for (old, new, expected) in [
        ("", "", "nightly (≤ 24 h old)"),
        ("[]", r#"[{"name": "nightly"}]"#, "nightly (≤ 24 h old)"),
        ("[]", r#"[{"name": "other", "isGroup": true}]"#, NONE),
        ("task: backup", "task: snapshot", NONE),
        ("driver.longhorn.io", "ebs.csi.aws.com", NONE),
        (class, "", "nightly (age unknown)"),
    ] {
        assert_eq!(
            database_backups(&with_dump(&objects.replace(old, new)), "")[0],
            expected,
            "{old}: {new}"
        );
    }
}

#[test]
fn the_backup_of_a_shared_pvc_counts_for_all_that_mount_it() {
    let volume = "{name: data, persistentVolumeClaim: {claimName: shop--data}}";
    let wiki = "image: 'wiki:1', volumeMounts: [{name: data, mountPath: /wiki}]";
    let mut objects = object(
        "volsync.backube/v1alpha1/ReplicationSource",
        "shop/hourly",
        "sourcePVC: shop--data, trigger: {schedule: '@hourly'}, restic: {copyMethod: Snapshot}",
    );
    for (name, container) in [("orders", POSTGRES), ("wiki", wiki)] {
        let set = stateful_set(name, 1, &[container]).replace("{name: conf, configMap: {name: conf}}", volume);
        objects += set.split_once("  volumeClaimTemplates").unwrap().0;
    }
    let report = assess_dump(&with_dump(&objects), "");
    assert!(backups_of(&report, "stores.orders").starts_with("hourly (≤ 1 h old)"));
    assert_eq!(backups_of(&report, "services.wiki"), "volume shop--data (≤ 1 h old)");
}

#[test]
fn longhorn_cannot_save_the_volumes_of_another_driver() {
    let release = object(RELEASE, "ops/longhorn", "values: {backupTarget: 's3://b@r/'}");
    let job = object(
        "longhorn.io/v1beta2/RecurringJob",
        "ops/longhorn",
        "task: backup, cron: '0 3 * * *', groups: [default]",
    );
    for (class, expected) in [("local-path", NONE), ("fast", "longhorn (age unknown)")] {
        let spec = format!("instances: 2, storage: {{size: 1Gi, storageClass: {class}}}");
        let operated = object("postgresql.cnpg.io/v1/Cluster", "shop/orders", &spec);
        let plain = stateful_set("users", 1, &[POSTGRES])
            .replace("accessModes", &format!("storageClassName: {class}, accessModes"));
        for tool in [&release, &job] {
            let shell = with_dump(&format!("{operated}{plain}{tool}"));
            assert_eq!(database_backups(&shell, ""), [expected; 2], "{class}: {tool}");
        }
    }
}

#[test]
fn the_destination_of_a_backup_job_needs_no_backup() {
    for (job, claim, is_scratch) in [
        ("shop/backup", "backups", true),
        ("shop/backup", "media", false),
        ("shop/report", "backups", false),
    ] {
        let container =
            json!({"name": "job", "image": "wiki:1", "volumeMounts": [{"name": "out", "mountPath": "/out"}]});
        let volume = json!({"name": "out", "persistentVolumeClaim": {"claimName": claim}});
        let pod = json!({"restartPolicy": "Never", "containers": [container], "volumes": [volume]});
        let template = json!({"spec": {"template": {"spec": pod}}});
        let objects = object(
            "batch/v1/CronJob",
            job,
            &format!("schedule: '@daily', jobTemplate: {template}"),
        );
        let blueprint = super::import_dump(&with_dump(&objects), "");
        assert_eq!(
            blueprint["claims"][claim]["scratch"] == true,
            is_scratch,
            "{job}: {claim}"
        );
    }
}
