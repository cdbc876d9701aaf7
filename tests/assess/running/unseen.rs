//! Showing less never earns a pass.

use serde_json::json;

use super::{TARGETS, assess_dump, caller, with_dump};
use crate::assess::properties::generator::{Dice, seeds};
use crate::assess::{list, standing};

const CLUSTER: &str = "---
apiVersion: postgresql.cnpg.io/v1
kind: Cluster
metadata: {name: orders, namespace: data}
spec: {instances: 3, storage: {size: 1Gi}, affinity: {topologyKey: topology.kubernetes.io/zone}}
";
const LEDGER: &str = "---
apiVersion: example.com/v1
kind: Ledger
metadata: {name: orders, namespace: data}
spec: {storage: {size: 1Gi}}
";

fn zone_loss(objects: &str, flags: &str) -> String {
    standing(
        &assess_dump(&with_dump(objects), &format!("{TARGETS} {flags}")),
        "zone-loss",
    )
    .to_owned()
}

fn with_claim(namespace: &str, class: &str) -> String {
    let volumes = r#""volumes":[{"name":"data","persistentVolumeClaim":{"claimName":"data"}}],"containers""#;
    let spec = json!({"accessModes": ["ReadWriteOnce"], "storageClassName": class});
    let metadata = json!({"name": "data", "namespace": namespace});
    let claim = json!({"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": metadata, "spec": spec});
    caller(namespace, "wiki", "MODE", "full").replace(r#""containers""#, volumes) + &format!("---\n{claim}\n")
}

#[test]
fn hiding_a_store_that_is_still_called_never_holds() {
    let settings = [
        ("DB_HOST", "HOST"),
        ("PGHOST", "HOST"),
        ("BACKEND", "HOST:5432"),
        ("DSN", "postgres://app@HOST/shop"),
        ("SPRING_DATASOURCE_URL", "jdbc:postgresql://HOST:5432/shop"),
    ];
    let callers = [
        ("data", "orders-rw"),
        ("data", "orders-rw.data"),
        ("shop", "orders-rw.data"),
        ("shop", "orders-rw.data.svc.cluster.local"),
    ];
    let service = "---\n{apiVersion: v1, kind: Service, metadata: {name: orders-rw, namespace: data}, \
                   spec: {selector: {a: b}}}\n";
    for seed in seeds() {
        let mut dice = Dice(seed);
        for _ in 0..8 {
            let (variable, value) = settings[dice.below(settings.len())];
            let (namespace, host) = callers[dice.below(callers.len())];
            let web = caller(namespace, "web", variable, &value.replace("HOST", host));
            assert_eq!(zone_loss(&format!("{web}{CLUSTER}"), ""), "holds-if", "{web}");
            let hidden = web + ["", service, LEDGER][dice.below(3)];
            assert_eq!(
                zone_loss(&hidden, "--accept-conditions"),
                "unknown",
                "seed {seed}: {hidden}"
            );
        }
    }
}

#[test]
fn a_selected_namespace_does_not_vouch_for_another() {
    let objects = caller("shop", "web", "DB_HOST", "orders-rw.data.svc") + CLUSTER;
    assert_eq!(zone_loss(&objects, "--namespace shop"), "unknown");
    let all = assess_dump(&with_dump(&(objects + &caller("kube-system", "dns", "A", "b"))), "");
    assert_eq!(all["running"]["namespaces"], json!(["data", "shop"]));
    assert_eq!(all["running"]["dependencies"][0]["needs"], "stores.orders");
}

#[test]
fn namesakes_in_two_namespaces_stay_apart() {
    let all = assess_dump(
        &with_dump(&(with_claim("live", "regional") + &with_claim("test", "gp3"))),
        TARGETS,
    );
    assert_eq!(all["items"], json!(["services.test-wiki", "services.wiki"]));
    assert_eq!(all["unreadReferences"], json!([]));
    let failed = list(&all["running"]["findings"])
        .iter()
        .filter(|finding| finding["scenario"] == "zone-loss");
    assert_eq!(
        Vec::from_iter(failed.map(|finding| &finding["items"])),
        [&json!(["services.test-wiki"])]
    );
}

#[test]
fn the_storage_of_a_vault_is_a_store() {
    let vault = caller("shop", "vault", "VAULT_LOCAL_CONFIG", r#"storage "consul" {}"#);
    assert_eq!(
        zone_loss(
            &vault.replace("web:1", "hashicorp/vault:1.20").replace(":80", ":8200"),
            ""
        ),
        "unknown"
    );
}

#[test]
fn a_lone_object_with_storage_is_unknown() {
    assert_eq!(zone_loss(LEDGER, ""), "unknown");
    assert_eq!(
        zone_loss(
            &(caller("data", "web", "A", "b") + &LEDGER.replace("size: 1Gi", "kind: s3")),
            ""
        ),
        "holds"
    );
}

#[test]
fn an_overlay_can_state_the_needs_in_full() {
    let shell = with_dump(&caller("shop", "web", "DB_HOST", "db.example.com"));
    shell.write(
        "own.yaml",
        "apiVersion: hagen.dev/v1\nkind: Overlay\nservices: {web: {adopted: {unread: []}}}\n",
    );
    assert_eq!(
        assess_dump(&shell, "--overlay own.yaml")["items"],
        json!(["services.web"])
    );
}

#[test]
fn an_unread_object_that_names_a_claim_may_back_it_up() {
    let wiki = with_claim("data", "gp3");
    let naming = |field: &str| wiki.clone() + &LEDGER.replace("storage: {size: 1Gi}", field);
    assert_eq!(zone_loss(&naming("source: data"), "--accept-conditions"), "unknown");
    assert_eq!(zone_loss(&naming("service: wiki"), ""), "fails");
}

#[test]
fn sqlite_needs_a_volume_and_traces_need_nothing() {
    assert_eq!(
        zone_loss(&caller("shop", "web", "DATABASE_URL", "sqlite:////data/app.db"), ""),
        "fails"
    );
    assert_eq!(
        zone_loss(&caller("shop", "web", "DATABASE_URL", "sqlite::memory:"), ""),
        "holds"
    );
    assert_eq!(
        zone_loss(&caller("shop", "web", "SQLITE_DATABASE", "files"), ""),
        "fails"
    );
    let traced = caller("shop", "web", "OTEL_EXPORTER_OTLP_ENDPOINT", "http://wiki") + &with_claim("shop", "gp3");
    assert_eq!(
        assess_dump(&with_dump(&traced), "")["running"]["dependencies"],
        json!([])
    );
}

#[test]
fn an_unknown_image_that_is_called_like_a_store_is_a_datastore() {
    for (url, image, upstream, is_listed) in [
        ("mongodb://orders:80", "ledger:1", "none", true),
        ("http://orders:80", "ledger:1", "none", false),
        ("orders:11211", "memcached:1", "none", false),
        ("postgres://orders:80", "pooler:1", "orders-rw.data:5432", false),
    ] {
        let callee = caller("shop", "orders", "MODE", upstream).replace("web:1", image);
        let dump = caller("shop", "web", "ORDERS", url) + &callee + CLUSTER;
        let stores = assess_dump(&with_dump(&dump), "")["running"]["stores"].to_string();
        assert_eq!(stores.contains("orders-data"), is_listed, "{url}: {stores}");
    }
}

#[test]
fn a_database_without_a_volume_gets_no_invented_directory() {
    let shell = with_dump(&caller("shop", "db", "MODE", "full").replace("web:1", "postgres:17"));
    let findings = assess_dump(&shell, TARGETS)["running"]["findings"].to_string();
    assert!(
        findings.contains("ephemeral storage is lost") && !findings.contains("`data-db`"),
        "{findings}"
    );
}

#[test]
fn pinned_members_and_a_lost_control_plane_fail() {
    let pinned = CLUSTER.replace("affinity: {", "affinity: {nodeSelector: {kubernetes.io/hostname: n1}, ");
    assert_eq!(
        standing(&assess_dump(&with_dump(&pinned), TARGETS), "node-loss"),
        "fails"
    );
    for (node, expected) in [("n1", "fails"), ("n2", "holds")] {
        let dump = caller("shop", "web", "A", "b") + &include_str!("unseen/nodes.yaml").replace("NODE", node);
        assert_eq!(
            standing(&assess_dump(&with_dump(&dump), TARGETS), "node-loss"),
            expected,
            "{node}"
        );
    }
}

#[test]
fn an_anti_affinity_ends_at_its_namespace() {
    let term = json!({"topologyKey": "kubernetes.io/hostname", "labelSelector": {"matchLabels": {"app": "web"}}});
    let affinity = json!({"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [term]}});
    let web =
        caller("shop", "web", "A", "b").replace(r#""containers""#, &format!(r#""affinity":{affinity},"containers""#));
    let placed = web + &include_str!("unseen/nodes.yaml").replace("control-plane", "worker");
    let dump = placed.replace("NODE", "n1") + &placed.replace("NODE", "n2").replace("shop", "test");
    assert_eq!(standing(&assess_dump(&with_dump(&dump), TARGETS), "node-loss"), "holds");
}

#[test]
fn a_bucket_is_listed_as_not_checked_and_is_no_datastore() {
    for (api, kind, spec) in [
        (
            "objectbucket.io/v1alpha1",
            "ObjectBucketClaim",
            "{storageClassName: ceph-bucket}",
        ),
        (
            "storage.cnrm.cloud.google.com/v1beta1",
            "StorageBucket",
            "{storageClass: STANDARD}",
        ),
    ] {
        let bucket =
            format!("---\napiVersion: {api}\nkind: {kind}\nmetadata: {{name: logs, namespace: logs}}\nspec: {spec}\n");
        let shell = with_dump(&format!("{CLUSTER}{bucket}"));
        let report = assess_dump(&shell, TARGETS);
        assert_eq!(
            list(&report["running"]["stores"]).len(),
            1,
            "{}",
            report["running"]["stores"]
        );
        shell
            .run("assess --from dump.yaml")
            .prints(&format!("{kind} logs: hagen does not read this kind"));
    }
}
