//! The stores of operators.

use serde_json::{Value, json};

use super::{assess_dump, import_dump, with_dump};

const BUCKET: &str = ", backup: {retentionPolicy: 30d, barmanObjectStore: {destinationPath: 's3://wal'}}";
pub(super) const CNPG: &str = "postgresql.cnpg.io/v1";

pub(super) fn object(version: &str, kind: &str, name: &str, rest: &str) -> String {
    format!("---\napiVersion: {version}\nkind: {kind}\nmetadata: {{name: {name}, namespace: shop}}\n{rest}\n")
}

pub(super) fn cluster(spec: &str) -> String {
    object(
        CNPG,
        "Cluster",
        "db",
        &format!("spec: {{instances: 3, storage: {{size: 1Gi}}{spec}}}"),
    )
}

pub(super) fn schedule(spec: &str) -> String {
    object(
        CNPG,
        "ScheduledBackup",
        "daily",
        &format!("spec: {{cluster: {{name: db}}, schedule: 0 0 2 * * *{spec}}}"),
    )
}

fn workload(kind: &str, name: &str, labels: &str, container: &str) -> String {
    let pod =
        format!("{{metadata: {{labels: {labels}}}, spec: {{containers: [{{name: a, image: 'a:1'{container}}}]}}}}");
    object(
        "apps/v1",
        kind,
        name,
        &format!("spec: {{selector: {{matchLabels: {labels}}}, template: {pod}}}"),
    )
}

/// The Deployment `web`, which has this address in a variable.
pub(super) fn caller(host: &str) -> String {
    workload(
        "Deployment",
        "web",
        "{app: web}",
        &format!(", env: [{{name: DB_HOST, value: '{host}'}}]"),
    )
}

/// A pod on the only node of a zone.
pub(super) fn pod(name: &str, labels: &str, zone: &str, ready: &str) -> String {
    format!(
        "---\napiVersion: v1\nkind: Node\n\
         metadata: {{name: n-{zone}, labels: {{topology.kubernetes.io/zone: {zone}}}}}\n\
         ---\napiVersion: v1\nkind: Pod\nmetadata: {{name: {name}, labels: {{{labels}}}}}\n\
         spec: {{nodeName: n-{zone}, containers: [{{name: a, image: 'a:1'}}]}}\n\
         status: {{phase: Running, conditions: [{{type: Ready, status: '{ready}'}}]}}\n"
    )
}

pub(super) fn member(number: u32, zone: &str, ready: &str) -> String {
    let role = if number == 2 { "primary" } else { "replica" };
    pod(
        &format!("db-{number}"),
        &format!("cnpg.io/cluster: db, cnpg.io/instanceRole: {role}"),
        zone,
        ready,
    )
}

fn import(objects: &[String]) -> Value {
    import_dump(&with_dump(&objects.concat()), "--namespace shop")
}

fn import_store(objects: &[String]) -> Value {
    import(objects)["stores"]["db"].clone()
}

/// The outcome for the store `db` when a zone is lost.
pub(super) fn store_outcome(dump: &str, zone: &str) -> Value {
    let answer = assess_dump(&with_dump(dump), &format!("--lose zone={zone}"));
    let items = answer["state"]["regions"][0]["items"].as_array().unwrap();
    items.iter().find(|it| it["name"] == "stores.db").unwrap()["outcome"].clone()
}

#[test]
fn a_pinned_store_lies_in_its_zone() {
    let pinned = cluster(", affinity: {nodeSelector: {topology.kubernetes.io/zone: us-east-1a}}");
    let shell = with_dump(&[pinned, caller("db-rw")].concat());
    assert_eq!(
        import_dump(&shell, "")["regions"]["main"]["zones"],
        json!(["us-east-1a", "zone-b", "zone-c"])
    );
    assert!(
        assess_dump(&shell, "--lose zone=us-east-1a")["state"]
            .to_string()
            .contains("us-east-1a contains all 3")
    );
}

#[test]
fn members_that_may_share_a_zone_get_the_operators_own_setting() {
    let judge = |dump: &str| with_dump(dump).run("assess --from dump.yaml --rto 30m --rpo 5m");
    judge(&cluster(""))
        .prints("Set topologyKey: topology.kubernetes.io/zone")
        .lacks("Run three instances");
    judge(&cluster("").replace("instances: 3", "instances: 4")).lacks("Set topologyKey");
    let apart = ", affinity: {topologyKey: topology.kubernetes.io/zone, podAntiAffinityType: required}";
    judge(&cluster(apart)).lacks("[FAIL] Zone loss");
}

#[test]
fn an_unseen_operator_is_assumed_once() {
    let report = with_dump(&[cluster(""), caller("db-rw")].concat()).run("assess --from dump.yaml --verbose");
    report
        .prints("CloudNativePG operator survives")
        .lacks("CloudNativePG's operator");
}

#[test]
fn only_ready_members_count_and_the_primary_is_first() {
    let dump = |third| {
        [
            cluster(""),
            member(1, "a", "True"),
            member(2, "a", "True"),
            member(3, "b", third),
        ]
        .concat()
    };
    assert_eq!(store_outcome(&dump("True"), "a"), "holds");
    assert_eq!(store_outcome(&dump("False"), "a"), "fails");
    let store = import_store(&[
        cluster(""),
        member(1, "a", "True"),
        member(2, "b", "True"),
        member(3, "c", "False"),
    ]);
    assert_eq!(
        store["places"],
        json!([{"zone": "b", "node": "n-b"}, {"zone": "a", "node": "n-a"}])
    );
}

#[test]
fn a_store_that_confirms_no_write_is_stopped() {
    let hibernated = cluster("").replace("name: db", "name: db, annotations: {cnpg.io/hibernation: 'on'}");
    assert_eq!(import_store(&[hibernated])["stopped"], true);
    let strict = cluster(", postgresql: {synchronous: {method: any, number: 1}}");
    assert_eq!(import_store(&[strict.clone(), member(2, "a", "True")])["stopped"], true);
    assert_eq!(import_store(&[strict])["replication"], "sync");
}

#[test]
fn an_archive_needs_a_base_backup_and_a_healthy_status() {
    let archive = |more: String| import_store(&[cluster(BUCKET), more])["backups"]["archive"].clone();
    assert_eq!(
        archive(schedule("")),
        json!({"archiveTimeout": "5m", "baseInterval": "1d", "pointInTime": true, "retention": "30d"})
    );
    assert_eq!(
        archive(String::new())["unusable"],
        "no schedule of base backups was found"
    );
    assert!(archive("status: {firstRecoverabilityPoint: '2026-01-01T00:00:00Z'}".into())["unusable"].is_null());
    let failing = "status: {conditions: [{type: ContinuousArchiving, status: 'False'}]}\n".to_owned();
    assert_eq!(
        archive(failing + &schedule(""))["unusable"],
        "its status shows that archiving fails"
    );
}

#[test]
fn a_suspended_schedule_is_named_with_its_field() {
    let shell = with_dump(&[cluster(BUCKET), schedule(", suspend: true")].concat());
    shell
        .run("assess --from dump.yaml --rto 1h --rpo 10m")
        .prints("ScheduledBackup daily")
        .prints("spec.suspend");
}

#[test]
fn a_bucket_in_the_cluster_is_no_outside_copy() {
    let bucket = BUCKET.replace(
        "destinationPath",
        "endpointURL: 'http://minio.storage.svc:9000', destinationPath",
    );
    assert_eq!(
        import_store(&[cluster(&bucket), schedule("")])["backups"]["archive"]["inCluster"],
        true
    );
}

#[test]
fn a_pooler_counts_unless_callers_bypass_it() {
    let pooler = |spec| {
        object(
            CNPG,
            "Pooler",
            "pool",
            &format!("spec: {{cluster: {{name: db}}, pgbouncer: {spec}}}"),
        )
    };
    let pooled = import(&[cluster(""), pooler("{}"), caller("pool.shop.svc")]);
    assert_eq!(
        pooled["stores"]["db"]["helpers"]["pool"],
        json!({"role": "proxy", "members": 1})
    );
    assert!(pooled["services"]["web"]["needs"]["stores.db"].is_object());
    assert!(import_store(&[cluster(""), pooler("{}"), caller("db-rw")])["helpers"].is_null());
    assert_eq!(
        import_store(&[cluster(""), pooler("{paused: true}"), caller("pool")])["stopped"],
        true
    );
}

#[test]
fn a_pooler_that_is_bound_to_a_lost_zone_does_not_return() {
    let dump = |selector: &str| {
        let spec = format!("spec: {{cluster: {{name: db}}, template: {{spec: {{nodeSelector: {{{selector}}}}}}}}}");
        let pooler = object(CNPG, "Pooler", "pool", &spec) + &pod("pool-1", "cnpg.io/poolerName: pool", "c", "True");
        [cluster(""), member(1, "a", "True"), member(2, "b", "True"), pooler].concat()
    };
    assert_eq!(store_outcome(&dump(""), "c"), "holds");
    assert_ne!(store_outcome(&dump("topology.kubernetes.io/zone: c"), "c"), "holds");
}

#[test]
fn the_operator_is_placed_or_assumed() {
    let operator = |ready| {
        pod(
            "manager, namespace: cnpg-system",
            "app.kubernetes.io/name: cloudnative-pg",
            "a",
            ready,
        )
    };
    assert_eq!(
        import_store(&[cluster(""), operator("True")])["helpers"]["cloudnative-pg"]["places"][0]["zone"],
        "a"
    );
    assert_eq!(
        import_store(&[cluster(""), operator("False")])["failover"]["mode"],
        "manual"
    );
}

#[test]
fn a_spread_rule_for_other_pods_keeps_no_members_apart() {
    for (name, rule) in [("db", "required"), ("other", "unconstrained")] {
        let spec = format!(
            ", topologySpreadConstraints: [{{maxSkew: 1, topologyKey: topology.kubernetes.io/zone, \
             whenUnsatisfiable: DoNotSchedule, labelSelector: {{matchLabels: {{cnpg.io/cluster: {name}}}}}}}]"
        );
        assert_eq!(import_store(&[cluster(&spec)])["spread"]["zones"], rule);
    }
}

#[test]
fn zalandos_stateful_set_is_not_counted_twice() {
    let spec = "spec: {numberOfInstances: 2, volume: {size: 1Gi}, users: {shop_app: []}, patroni: {ttl: 45}, \
                env: [{name: WAL_S3_BUCKET, value: wal}]}";
    let login = ", envFrom: [{secretRef: {name: shop-app.db.credentials.postgresql.acid.zalan.do}}]";
    let blueprint = import(&[
        object("acid.zalan.do/v1", "postgresql", "db", spec),
        workload("StatefulSet", "db", "{application: spilo, cluster-name: db}", ""),
        workload("Deployment", "web", "{app: web}", login),
    ]);
    assert!(blueprint["services"]["db"].is_null());
    assert!(blueprint["services"]["web"]["needs"]["stores.db"].is_object());
    assert_eq!(blueprint["stores"]["db"]["failover"]["detection"], "45s");
    assert_eq!(blueprint["stores"]["db"]["backups"]["archive"]["archiveTimeout"], "30m");
}

#[test]
fn each_repository_of_crunchy_has_its_own_place_and_base_backup() {
    let spec = "spec: {postgresVersion: 17, instances: [{replicas: 2}], backups: {pgbackrest: {repos: \
                [{name: repo1, volume: {}}, {name: repo2, s3: {bucket: b, region: eu-west-2}}]}}}";
    let claim = object(
        "v1",
        "PersistentVolumeClaim",
        "db-repo1",
        "spec: {accessModes: [ReadWriteOnce]}",
    );
    let blueprint = import(&[
        object(
            "postgres-operator.crunchydata.com/v1beta1",
            "PostgresCluster",
            "db",
            spec,
        ),
        claim,
    ]);
    let backups = &blueprint["stores"]["db"]["backups"];
    assert_eq!(
        backups["repo1"],
        json!({"archiveTimeout": "1m", "unscheduled": true, "pointInTime": true, "claim": "db-repo1"})
    );
    assert!(blueprint["claims"]["db-repo1"].is_object());
    assert_eq!(backups["repo2"]["region"], "eu-west-2");
    assert!(backups["repo2"]["unusable"].is_string());
}

#[test]
fn too_few_ready_sentinels_promote_nobody() {
    let spec = "spec: {redis: {replicas: 2}, sentinel: {customConfig: [down-after-milliseconds 2000]}}";
    let redis = || object("databases.spotahome.com/v1", "RedisFailover", "db", spec);
    let store = import_store(&[redis()]);
    assert_eq!(
        (
            &store["helpers"]["sentinels"]["members"],
            &store["failover"]["detection"]
        ),
        (&json!(3), &json!("2s"))
    );
    let sentinel = pod(
        "rfs-db-1",
        "app.kubernetes.io/name: db, app.kubernetes.io/component: sentinel",
        "a",
        "True",
    );
    assert_eq!(import_store(&[redis(), sentinel])["failover"]["mode"], "manual");
}
