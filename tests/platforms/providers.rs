//! Stores and brokers that providers run.

use serde_json::Value;

use crate::support::Shell;

const BLUEPRINT: &str = include_str!("../conformance/blueprints/providers.yaml");

/// The outage and the loss of an item in the first case of a scenario: seconds, or why there are none.
fn figures(overlay: &str, scenario: &str, which: &str, item: &str) -> [String; 2] {
    let result = Shell::with_overlay(BLUEPRINT, overlay).run("assess b.yaml o.yaml --format json");
    let all: Value = serde_json::from_str(&result.out).unwrap_or_else(|_| panic!("{}", result.err));
    let found = all["scenarios"]
        .as_array()
        .unwrap()
        .iter()
        .find(|it| it["id"] == scenario)
        .unwrap();
    let row = found[which]
        .as_array()
        .unwrap()
        .iter()
        .find(|row| row["items"][0] == item)
        .unwrap();
    ["outage", "loss"].map(|name| match row[name]["bound"].as_str().unwrap() {
        "known" => row[name]["worst"].to_string(),
        open => open.to_owned(),
    })
}

#[test]
fn services_write_to_the_primary_region_and_read_their_own() {
    let shell = Shell::with_overlay(BLUEPRINT, "").render();
    let url = "postgresql://shop:$(ORDERS_PASSWORD)@shop-orders.abc123.us-east-1.rds.amazonaws.com:5432/\
               shop?sslmode=verify-full&sslrootcert=$(ORDERS_CA_FILE)";
    let api = [
        url,
        "CATALOG_HOST: shop-catalog-eu-west-1.cluster-ro-def456.",
        "SESSIONS_MODE: standalone",
        "SESSIONS_READER_HOST: master.shop-sessions-eu-west-1.",
        "KAFKA_SERVERS: kafka.us-east-1.example.com:9094",
        "secretName: rds-authority",
        "port: 9094",
    ];
    shell.assert_contains("out/eu-west-1/kubernetes/api.yaml", &api);
    shell.assert_contains("out/README.md", &["of api; it is part of a URL"]);
    let worker = [
        "TASKS_HOST: clustercfg.shop-tasks-eu-west-1.",
        "MAILS_URL: https://sqs.eu-west-1.",
        "SHOP_API: http://api:8080",
        "10.20.0.4/32",
    ];
    shell.assert_contains("out/eu-west-1/kubernetes/worker.yaml", &worker);
}

#[test]
fn without_an_address_the_whole_url_is_the_only_secret() {
    let shell = Shell::with_overlay(BLUEPRINT, "").render();
    let wanted = [
        "name: LEGACY_DSN valueFrom: secretKeyRef: name: postgres-legacy key: url",
        "!LEGACY_PASSWORD",
        "!LEGACY_HOST",
    ];
    shell.assert_contains("out/us-east-1/kubernetes/worker.yaml", &wanted);
}

#[test]
fn the_assessment_uses_what_each_provider_states() {
    assert_eq!(figures("", "zone-loss", "rows", "postgres.orders"), ["120", "0"]);
    assert_eq!(
        figures("", "zone-loss", "second", "postgres.orders"),
        ["unknown", "300"]
    );
    assert_eq!(
        figures(
            "postgres: {catalog: {members: 1}}",
            "postgres-host",
            "rows",
            "postgres.catalog"
        ),
        ["600", "0"]
    );
    assert_eq!(
        figures("", "postgres-host", "rows", "postgres.legacy"),
        ["unknown", "unknown"]
    );
    let own = "assessment: {constants: {provider-failover: {worst: 45s, basis: measured, date: 2026-11-30}}}";
    assert_eq!(figures(own, "postgres-host", "rows", "postgres.legacy")[0], "45");
}

#[test]
fn backups_count_only_where_the_blueprint_has_them() {
    assert_eq!(figures("", "data-corruption", "rows", "postgres.reports")[1], "300");
    let without = "postgres: {reports: {pointInTime: null}}";
    assert_eq!(
        figures(without, "data-corruption", "rows", "postgres.reports")[1],
        "unknown"
    );
}

#[test]
fn a_broker_loses_what_its_mirror_lacks() {
    assert_eq!(figures("", "region-loss", "rows", "brokers.events")[1], "30");
    assert_eq!(figures("", "region-loss", "rows", "brokers.mails"), ["0", "unbounded"]);
}

#[test]
fn a_failover_promotes_each_copy_and_keeps_its_name() {
    let shell = Shell::with_overlay(BLUEPRINT, "");
    shell
        .run("recover plan b.yaml --lost us-east-1 --as us-west-2 -o dr")
        .exits(0);
    let steps = [
        "aws rds promote-read-replica --region eu-west-1 --db-instance-identifier shop-orders-eu-west-1",
        "aws rds failover-global-cluster --allow-data-loss --region eu-west-1",
        "gcloud sql instances promote-replica reports-replica",
        "--primary-region eu-west-1 --primary-replication-group-id shop-sessions-eu-west-1",
        "gcloud sql instances patch reports-replica --backup-start-time",
        "broker.move.events",
        "copy.postgres-orders",
        "!redis.promote.tasks",
    ];
    shell.assert_contains("dr/README.md", &steps);
    shell.assert_contains(
        "dr/alone/eu-west-1/kubernetes/api.yaml",
        &["@shop-orders-eu-west-1.def456.", "!us-east-1"],
    );
    let kept = [
        "identifier = \"shop-orders-eu-west-1\"",
        "prevent_destroy = true",
        "!replicate_source_db =",
    ];
    shell.assert_contains("dr/alone/eu-west-1/terraform/postgres-orders.tf", &kept);
    shell.assert_contains(
        "dr/joining/us-west-2/terraform/postgres-orders.tf",
        &["shop-orders-us-west-2", "replicate_source_db ="],
    );
}

#[test]
fn a_planned_move_forces_nothing_and_drops_no_resource() {
    let shell = Shell::with_overlay(BLUEPRINT, "").render();
    shell.run("recover plan b.yaml --planned --to eu-west-1 -o dr").exits(0);
    shell.assert_contains(
        "dr/README.md",
        &[
            "switchover-global-cluster",
            "pg.drain.orders",
            "!--allow-data-loss",
            "pg.drain.catalog",
            "switchover-global-cluster --region us-east-1",
        ],
    );
    for file in shell.files("out").iter().filter(|file| file.ends_with(".tf")) {
        let file = file.trim_start_matches("out/");
        let after = shell.read(&format!("dr/moved/{file}"));
        for line in shell
            .read(&format!("out/{file}"))
            .lines()
            .filter(|line| line.starts_with("resource "))
        {
            let address: Vec<&str> = line.split('"').skip(1).step_by(2).collect();
            assert!(
                after.contains(line) || after.contains(&format!("from = {}", address.join("."))),
                "{file}: {line}"
            );
        }
    }
}

#[test]
fn alerts_name_what_the_exporter_is_told_to_fetch() {
    let shell = Shell::with_overlay(BLUEPRINT, "").render();
    let rules = ["aws_rds_aurora_global_dbreplication_lag_maximum{dbcluster_identifier=~\"shop-catalog-eu-west-1\"}"];
    shell.assert_contains("out/eu-west-1/alerts/providers.rules.yaml", &rules);
    shell.assert_contains(
        "out/eu-west-1/alerts/cloudwatch.yml",
        &["AuroraGlobalDBReplicationLag", "region: eu-west-1"],
    );
    shell.assert_contains(
        "out/us-east-1/alerts/providers.rules.yaml",
        &["ProviderStoreDown", "!ProviderCopyLag"],
    );
    let shell = Shell::with_overlay(BLUEPRINT, "monitoring: {exporters: null}").render();
    shell.assert_contains("out/global/alerts/README.md", &["postgres.orders: no alerts"]);
}

#[test]
fn an_address_in_another_region_is_reported() {
    Shell::with_overlay(BLUEPRINT, "")
        .run("validate b.yaml o.yaml")
        .lacks("BP434");
    let copied = "postgres: {orders: {crossRegion: {endpoints: {eu-west-1: copy.abc.us-east-1.rds.amazonaws.com}}}}";
    Shell::with_overlay(BLUEPRINT, copied)
        .run("validate b.yaml o.yaml")
        .exits(0)
        .prints("this address is in us-east-1, but is used for eu-west-1");
    let copied = "brokers: {mails: {endpoints: {eu-west-1: 'https://sqs.us-east-1.amazonaws.com/123456789012/other'}}}";
    Shell::with_overlay(BLUEPRINT, copied)
        .run("validate b.yaml o.yaml")
        .prints("BP434");
}

#[test]
fn a_broker_without_an_address_is_offered_one_of_its_kind() {
    Shell::with_overlay(BLUEPRINT, "brokers: {late: {kind: sqs}}")
        .run("validate b.yaml o.yaml")
        .exits(1)
        .prints("https://sqs.us-east-1.");
}

#[test]
fn a_store_without_a_standby_takes_the_time_of_its_replacement() {
    let lone = "postgres: {orders: {members: 1}}";
    assert_eq!(figures(lone, "postgres-host", "rows", "postgres.orders")[0], "unknown");
    let own = "assessment: {constants: {provider-replacement: {worst: 9m, basis: measured, date: 2026-11-30}}}";
    assert_eq!(
        figures(&format!("{lone}\n{own}"), "postgres-host", "rows", "postgres.orders")[0],
        "540"
    );
}

#[test]
fn two_regions_cannot_share_a_fixed_address_nor_two_stores_an_identifier() {
    let same = "postgres: {reports: {crossRegion: {endpoints: {eu-west-1: 10.20.0.3}}}}";
    Shell::with_overlay(BLUEPRINT, same)
        .run("validate b.yaml o.yaml")
        .prints("has the address of");
    let same = "redis: {cache: {instance: {id: shop-sessions}}}";
    Shell::with_overlay(BLUEPRINT, same)
        .run("validate b.yaml o.yaml")
        .exits(1)
        .prints("has the identifier `shop-sessions`, too");
}

#[test]
fn a_database_that_leaves_terraform_is_a_loss_of_data() {
    let shell = Shell::with_overlay(BLUEPRINT, "").render();
    shell.write(
        "o.yaml",
        "apiVersion: hagen.dev/v1\nkind: Overlay\npostgres: {catalog: {instance: {class: db.r7g.xlarge}}}\n",
    );
    shell
        .run("diff b.yaml o.yaml --against out --max-risk brief-outage")
        .exits(0);
    shell.write(
        "o.yaml",
        "apiVersion: hagen.dev/v1\nkind: Overlay\npostgres: {catalog: {instance: null}}\n",
    );
    shell
        .run("diff b.yaml o.yaml --against out --max-risk recreate")
        .exits(1)
        .prints("data-loss");
}

#[test]
fn services_on_cloud_run_are_led_to_the_promoted_database() {
    let shell = Shell::new();
    let database = "postgres:\n  main: {manager: cloud-sql, instance: {id: main}, crossRegion: {to: [europe-west1], \
                    endpoints: {us-central1: 10.0.0.3, europe-west1: 10.1.0.3}}}";
    let service = format!(
        "{{platform: cloud-run, image: 'us-docker.pkg.dev/shop/x/api:1@sha256:{}', port: 8080, needs: \
         {{postgres.main: {{timeout: 5s}}}}}}",
        "4f".repeat(32)
    );
    shell.write(
        "b.yaml",
        &format!(
            "apiVersion: hagen.dev/v1\nkind: Blueprint\nmetadata: {{name: shop}}\nstrategy: active-passive\n\
             regions: {{us-central1: {{role: primary, provider: gcp}}, europe-west1: {{role: secondary, provider: \
             gcp}}}}\nplatform: {{google: {{project: shop-production, network: shop}}}}\n\
             services: {{api: {service}}}\n{database}\n"
        ),
    );
    shell.run("recover plan b.yaml --lost us-central1 -o dr").exits(0);
    shell.assert_contains("dr/README.md", &["run.clients", "alone/europe-west1/terraform"]);
    shell.assert_contains(
        "dr/alone/europe-west1/terraform/service-api.tf",
        &["10.1.0.3", "!10.0.0.3"],
    );
}

#[test]
fn a_standalone_server_at_memorydb_gets_the_advice_that_works() {
    let store = "redis: {kv: {platform: memorydb, memory: 1Gi, endpoint: r.example.com, topology: standalone}}";
    Shell::with_overlay(include_str!("../../blueprints/minimal.yaml"), store)
        .run("validate b.yaml o.yaml")
        .exits(1)
        .prints("set `shards: 1` instead")
        .lacks("`persistence`");
}
