//! Buckets, sources, residency, and AWS in Terraform. The consumer `aws` runs these files against moto.

use std::collections::BTreeSet;

use serde::Deserialize;
use serde_json::Value;

use crate::support::Shell;

const SHOP: &str = include_str!("../conformance/blueprints/own/aws.yaml");

/// The blueprint without its section `platform`.
fn without_terraform() -> String {
    let (before, rest) = SHOP.split_once("platform:\n").unwrap();
    format!("{before}{}", &rest[rest.find("services:\n").unwrap()..]).replace("  managedBy: terraform\n", "")
}

#[test]
fn a_service_gets_its_bucket_and_its_role_in_every_region() {
    let shell = Shell::with_blueprint(SHOP).render();
    for region in ["eu-central-1", "eu-west-1"] {
        let text = shell
            .read(&format!("out/{region}/kubernetes/api.yaml"))
            .replace('"', "");
        for line in [
            "IMAGES_BUCKET: shop-images\n",
            "IMAGES_REGION: eu-central-1",
            "role-arn: arn:aws:iam::123456789012:role/shop/api",
            "port: 443",
        ] {
            assert!(text.contains(line), "{line} in {text}");
        }
    }
}

#[test]
fn without_an_account_the_bucket_is_a_prerequisite() {
    let shell = Shell::with_blueprint(&without_terraform()).render();
    assert!(shell.files("out").iter().all(|file| !file.contains("terraform/")));
    let readme = shell.read("out/README.md");
    assert!(
        readme.contains("objects for 30 days. It is replicated to eu-west-1 within 15 min."),
        "{readme}"
    );
    assert!(readme.contains("Access to the bucket shop-images for api"), "{readme}");
}

#[test]
fn the_roles_trust_exactly_the_annotated_service_accounts() {
    let shell = Shell::with_blueprint(include_str!("../../blueprints/multi-agent.yaml")).render();
    let iam = shell.read("out/global/terraform/iam.tf");
    let mut annotated = BTreeSet::new();
    for file in std::fs::read_dir(shell.path().join("out/us-east-1/kubernetes")).unwrap() {
        let Ok(text) = std::fs::read_to_string(file.unwrap().path()) else {
            continue;
        };
        for object in serde_yaml::Deserializer::from_str(&text).map(|it| Value::deserialize(it).unwrap()) {
            let metadata = &object["metadata"];
            if let Some(arn) = metadata["annotations"]["eks.amazonaws.com/role-arn"].as_str() {
                annotated.insert((
                    arn.rsplit('/').next().unwrap().to_owned(),
                    metadata["name"].as_str().unwrap().to_owned(),
                ));
            }
        }
    }
    let mut trusted = BTreeSet::new();
    let word = |text: &str| text.split('"').next().unwrap().to_owned();
    for role in iam.split("resource \"aws_iam_role\" \"").skip(1) {
        trusted.extend(
            role.split("system:serviceaccount:multi-agent:")
                .skip(1)
                .map(|account| (word(role), word(account))),
        );
    }
    assert_eq!(trusted, annotated);
    assert_eq!(trusted.len(), 4);
    assert!(!iam.contains("DeleteObjectVersion"));
}

#[test]
fn a_failover_leads_to_the_replica_and_leaves_dns_to_terraform() {
    let shell = Shell::with_blueprint(SHOP);
    shell
        .run("recover plan b.yaml --lost eu-central-1 --as eu-north-1 -o dr")
        .exits(0);
    let service = shell.read("dr/alone/eu-west-1/kubernetes/api.yaml").replace('"', "");
    assert!(service.contains("IMAGES_BUCKET: shop-images-eu-west-1") && service.contains("IMAGES_REGION: eu-west-1"));
    assert!(
        shell
            .read("dr/serving/eu-north-1/terraform/s3.tf")
            .contains("\"shop-images-eu-north-1\"")
    );
    assert!(
        shell
            .read("dr/serving/global/terraform/route53.tf")
            .contains("precondition")
    );
    assert!(!shell.exists("dr/alone/global/dns/batches"));
    let page = shell.read("dr/README.md");
    assert!(
        page.contains("Terraform owns the records") && page.contains("bucket.images"),
        "{page}"
    );
    let calls: Vec<&str> = page.lines().filter(|line| line.contains("dns/apply.sh")).collect();
    let reads = |line: &&str| {
        ["--check", "--healthy", "--dry-run"]
            .iter()
            .any(|flag| line.contains(flag))
    };
    assert!(!calls.is_empty() && calls.iter().all(reads), "{calls:#?}");
}

#[test]
fn a_changed_record_in_terraform_is_visible_in_dns() {
    let shell = Shell::with_blueprint(SHOP).render();
    shell.edit("b.yaml", "shop-3b7d92e4c05f1a68", "shop-0000000000000000");
    shell
        .run("diff b.yaml --against out")
        .prints("route53.tf")
        .prints("dns-visible");
}

#[test]
fn the_assessment_counts_versions_and_the_replication_time() {
    let loss = |blueprint: &str, scenario: &str| {
        let report: Value =
            serde_json::from_str(&Shell::with_blueprint(blueprint).run("assess b.yaml --format json").out).unwrap();
        let found = report["scenarios"]
            .as_array()
            .unwrap()
            .iter()
            .find(|it| it["id"] == scenario)
            .unwrap();
        found["rows"]
            .as_array()
            .unwrap()
            .iter()
            .find(|row| row["items"][0] == "storage.images")
            .unwrap()["loss"]
            .to_string()
    };
    assert!(loss(SHOP, "region-loss").contains("storage.images.replicateWithin"));
    assert!(loss(&SHOP.replace("    replicateWithin: 15m\n", ""), "region-loss").contains("unknown"));
    assert!(loss(SHOP, "data-corruption").contains("storage.images.versions"));
    let (before, rest) = SHOP.split_once("    versions: 30d\n").unwrap();
    let bare = format!("{before}{}", &rest[rest.find("backup:\n").unwrap()..]);
    assert!(loss(&bare, "data-corruption").contains("unbounded") && loss(&bare, "region-loss").contains("unbounded"));
}

#[test]
fn the_pages_of_regions_lead_to_the_sources() {
    let shell = Shell::with_blueprint(SHOP).render();
    for page in ["region-eu-central-1", "reserve-eu-north-1", "README"] {
        assert!(
            shell.read(&format!("out/runbooks/{page}.md")).contains("(sources.md)"),
            "{page}"
        );
    }
    let page = shell.read("out/runbooks/sources.md");
    assert!(
        page.contains("global, eu-central-1, eu-west-1") && page.contains("kept: configuration, secrets, images."),
        "{page}"
    );
}

#[test]
fn a_reserve_region_gets_the_nodes_of_the_primary_and_builds_nothing() {
    let text = Shell::with_blueprint(SHOP)
        .render()
        .read("out/eu-north-1/terraform/modules.tf");
    let text = text.split_whitespace().collect::<Vec<_>>().join(" ");
    for part in [
        "count = var.build_region ? 1 : 0",
        "size = 6",
        "name = \"shop-eu-north-1\"",
        "[\"eu-north-1a\", \"eu-north-1b\"]",
    ] {
        assert!(text.contains(part), "{part} in {text}");
    }
}

#[test]
fn a_plan_says_when_the_new_region_breaks_the_residency() {
    let shell = Shell::with_blueprint(SHOP);
    shell
        .run("recover plan b.yaml --lost eu-central-1 --as us-west-2 -o dr")
        .exits(0);
    assert!(shell.read("dr/README.md").contains("does not list us-west-2"));
}

#[test]
fn an_environment_that_inherits_a_bucket_is_reported() {
    let blueprint = "apiVersion: hagen.dev/v1\nkind: Blueprint\nmetadata: {name: shop}\n\
                     regions: {us-east-1: {role: primary}}\nstorage: {images: {kind: s3, bucket: shop-images, region: \
                     us-east-1}}\nenvironments: {staging: {platform: {namespace: staging}}}\n";
    Shell::with_blueprint(blueprint)
        .run("validate b.yaml")
        .prints("BP285")
        .prints("shop-images");
}

#[test]
fn a_role_may_use_the_queues_of_its_service_in_every_region() {
    let url = |region: &str| format!("{region}: \"https://sqs.{region}.amazonaws.com/123456789012/mails\"");
    let broker = format!(
        "brokers: {{mails: {{kind: sqs, endpoints: {{{}, {}}}}}}}\n",
        url("eu-central-1"),
        url("eu-west-1")
    );
    let shell = Shell::with_blueprint(
        &(SHOP.replace("{storage.images: {timeout: 5s}}", "{brokers.mails: {timeout: 5s}}") + &broker),
    )
    .render();
    let roles = shell.read("out/global/terraform/iam.tf");
    for text in [
        "sqs:ReceiveMessage",
        "arn:aws:sqs:eu-central-1:123456789012:mails",
        "arn:aws:sqs:eu-west-1:123456789012:mails",
    ] {
        assert!(roles.contains(text), "{text} in {roles}");
    }
}
