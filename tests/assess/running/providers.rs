//! The stores of providers, from Terraform's state.

use serde_json::{Value, json};

use super::operators::{caller, store_outcome};
use super::{import_dump, with_dump};

fn state(resources: &[(&str, Value)]) -> String {
    let shown = resources.iter().enumerate().map(|(at, (kind, values))| {
        json!({"address": format!("module.data.{kind}.this[{at}]"), "mode": "managed", "type": kind, "values": values})
    });
    let root = json!({"child_modules": [{"resources": Vec::from_iter(shown)}]});
    json!({"format_version": "1.0", "values": {"root_module": root}}).to_string()
}

fn instance(name: &str, region: &str, more: &Value) -> (&'static str, Value) {
    let mut values = json!({
        "identifier": name, "engine": "postgres", "arn": format!("arn:aws:rds:{region}:1:db:{name}"),
        "address": format!("{name}.x.{region}.rds.amazonaws.com"), "availability_zone": format!("{region}a"),
        "backup_retention_period": 7, "password": "canary",
    });
    values
        .as_object_mut()
        .unwrap()
        .extend(more.as_object().unwrap().clone());
    ("aws_db_instance", values)
}

fn import_with_caller(resources: &[(&str, Value)], host: &str) -> Value {
    let shell = with_dump(&caller(host));
    shell.write("state.json", &state(resources));
    import_dump(&shell, "state.json")
}

#[test]
fn a_state_alone_tells_who_survives_a_zone() {
    let dump = |multi_az: bool| state(&[instance("db", "eu-west-1", &json!({"multi_az": multi_az}))]);
    assert_eq!(store_outcome(&dump(true), "eu-west-1a"), "holds");
    assert_eq!(store_outcome(&dump(false), "eu-west-1a"), "fails");
    let result = with_dump(&dump(false)).run("assess --from dump.yaml --rto 5m --rpo 5m");
    result
        .prints("module.data.aws_db_instance.this[0]")
        .prints("Set multi_az = true")
        .lacks("canary");
}

#[test]
fn a_raw_state_is_read_without_its_sensitive_values() {
    let (kind, values) = instance("canary", "eu-west-1", &json!({"multi_az": true}));
    let hidden = ["identifier", "multi_az"].map(|name| json!([{"type": "get_attr", "value": name}]));
    let instances = json!([{"index_key": "eu", "attributes": values, "sensitive_attributes": hidden}]);
    let resource =
        |mode| json!({"module": "module.a", "mode": mode, "type": kind, "name": "db", "instances": instances});
    let raw = json!({"version": 4, "lineage": "x", "resources": [resource("managed"), resource("data")]});
    let blueprint = import_dump(&with_dump(&raw.to_string()), "");
    assert_eq!(
        Vec::from_iter(blueprint["stores"].as_object().unwrap().keys()),
        ["db-eu"]
    );
    assert!(blueprint["stores"]["db-eu"]["members"].is_null());
    assert!(!blueprint.to_string().contains("canary"));
}

#[test]
fn replicas_are_standbys_members_or_stores_with_callers() {
    let all = [
        instance("db", "eu-west-1", &json!({})),
        instance(
            "read",
            "eu-west-1",
            &json!({"replicate_source_db": "db", "availability_zone": "eu-west-1b"}),
        ),
        instance(
            "far",
            "us-east-1",
            &json!({"replicate_source_db": "arn:aws:rds:eu-west-1:1:db:db"}),
        ),
    ];
    let blueprint = import_with_caller(&all, "read.x.eu-west-1.rds.amazonaws.com");
    assert_eq!(blueprint["stores"]["db"]["standbys"], json!({"us-east-1": {}}));
    assert_eq!(blueprint["stores"]["db"]["failover"]["mode"], "manual");
    assert_eq!(blueprint["services"]["web"]["needs"], json!({"stores.read": {}}));
    assert_eq!(blueprint["regions"]["us-east-1"]["role"], "reserve");
}

#[test]
fn aurora_follows_its_current_writers() {
    let old = "arn:aws:rds:us-east-1:1:cluster:old";
    let new = "arn:aws:rds:eu-west-1:1:cluster:db";
    let member = |zone, writer| json!({"cluster_identifier": "db", "availability_zone": zone, "writer": writer});
    let members = [old, new].map(|arn| json!({"db_cluster_arn": arn, "is_writer": arn == new}));
    let all = [
        (
            "aws_rds_global_cluster",
            json!({"global_cluster_members": members, "endpoint": "g.rds.amazonaws.com"}),
        ),
        ("aws_rds_cluster", json!({"cluster_identifier": "old", "arn": old})),
        (
            "aws_rds_cluster",
            json!({"cluster_identifier": "db", "arn": new, "source_region": "us-east-1"}),
        ),
        ("aws_rds_cluster_instance", member("eu-west-1a", false)),
        ("aws_rds_cluster_instance", member("eu-west-1b", true)),
        (
            "aws_route53_record",
            json!({"name": "db.example.com", "records": ["g.rds.amazonaws.com"]}),
        ),
    ];
    let blueprint = import_with_caller(&all, "db.example.com");
    assert_eq!(
        blueprint["stores"]["db"]["places"],
        json!([{"zone": "eu-west-1b"}, {"zone": "eu-west-1a"}])
    );
    assert_eq!(blueprint["stores"]["db"]["standbys"], json!({"us-east-1": {}}));
    assert_eq!(blueprint["services"]["web"]["needs"], json!({"stores.db": {}}));
}

#[test]
fn googles_stores_are_called_by_address_or_connection_name() {
    let backups = json!([{"enabled": true, "binary_log_enabled": true}]);
    let sql = json!({"name": "db", "region": "europe-west1", "database_version": "MYSQL_8_0",
        "connection_name": "p:europe-west1:db", "settings": [{"backup_configuration": backups}]});
    let redis = json!({"name": "cache", "tier": "STANDARD_HA", "host": "10.0.0.3", "location_id": "europe-west1-b",
        "alternative_location_id": "europe-west1-c", "current_location_id": "europe-west1-c"});
    let all = [("google_sql_database_instance", sql), ("google_redis_instance", redis)];
    let blueprint = import_with_caller(&all, "-instances=p:europe-west1:db=tcp:3306 10.0.0.3:6379");
    assert_eq!(
        blueprint["services"]["web"]["needs"],
        json!({"stores.cache": {}, "stores.db": {}})
    );
    assert_eq!(blueprint["stores"]["cache"]["places"][0]["zone"], "europe-west1-c");
    assert_eq!(blueprint["stores"]["db"]["backups"]["log"]["region"], "europe-west1");
    assert_eq!(blueprint["stores"]["db"]["backups"]["automated"]["region"], "global");
}

#[test]
fn other_data_is_unknown_or_listed() {
    let all = [
        (
            "aws_elasticache_replication_group",
            json!({"replication_group_id": "cache", "num_cache_clusters": 2}),
        ),
        (
            "aws_opensearch_domain",
            json!({"domain_name": "search", "endpoint": "s.es.amazonaws.com"}),
        ),
        ("aws_dynamodb_table", json!({})),
    ];
    let blueprint = import_with_caller(&all, "https://s.es.amazonaws.com");
    assert_eq!(blueprint["stores"]["cache"]["failover"]["mode"], "manual");
    let search = with_dump(&state(&all[1..2]));
    search
        .run("assess --from dump.yaml --rto 1h --rpo 1h")
        .prints("UNKNOWN")
        .lacks("no backup of search");
    assert_eq!(blueprint["services"]["web"]["needs"], json!({"stores.search": {}}));
    assert!(
        blueprint["assessment"]["unread"]
            .to_string()
            .contains("aws_dynamodb_table.this[2]")
    );
}

#[test]
fn a_store_in_another_region_does_not_spread_the_workloads() {
    let all = [
        instance("db", "eu-west-1", &json!({})),
        instance("far", "us-east-1", &json!({})),
    ];
    let blueprint = import_with_caller(&all, "far.x.us-east-1.rds.amazonaws.com");
    assert_eq!(blueprint["regions"]["us-east-1"]["role"], "primary");
    assert_eq!(blueprint["regions"]["eu-west-1"]["role"], "reserve");
}
