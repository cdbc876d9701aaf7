//! The images and secrets that a recovery needs, and a registry for each region.

use std::collections::BTreeSet;

use super::{LARGE, assess_json, list, row};
use crate::support::Shell;

const BASE: &str = include_str!("region.yaml");
const RELAY: &str = include_str!("../../blueprints/websocket-relay.yaml");
const EAST: &str = "111122223333.dkr.ecr.us-east-1.amazonaws.com";
const WEST: &str = "111122223333.dkr.ecr.eu-west-1.amazonaws.com";
const COLD: &str = "strategy: pilot-light";

fn on_ecr(overlay: &str) -> Shell {
    Shell::with_overlay(&BASE.replace("image: example.com", &format!("image: {EAST}")), overlay)
}

fn mirror(region: &str, from: &str, to: &str) -> String {
    format!("regions: {{{region}: {{registries: {{{from}: {to}}}}}}}")
}

/// The worst status of a resource in an item's first row.
fn status_in(shell: &Shell, scenario: &str, item: &str, resource: &str) -> &'static str {
    let all = assess_json(shell, "");
    let steps = list(&row(&all, scenario, "rows", item)["outage"]["steps"]);
    let needs = || {
        steps
            .iter()
            .flat_map(|step| list(&step["needs"]))
            .filter(|need| need["resource"] == resource)
    };
    let mut worst_first = ["lost", "unknown", "assumed", "met"].into_iter();
    worst_first
        .find(|status| needs().any(|need| need["status"] == *status))
        .unwrap_or("none")
}

fn status(shell: &Shell, item: &str, resource: &str) -> &'static str {
    status_in(shell, "region-loss", item, resource)
}

/// The files below a directory that contain a text.
fn files_with(shell: &Shell, directory: &str, text: &str) -> BTreeSet<String> {
    let paths = walkdir::WalkDir::new(shell.path().join(directory))
        .into_iter()
        .map(|entry| entry.unwrap().into_path());
    let found = paths.filter(|path| std::fs::read_to_string(path).is_ok_and(|content| content.contains(text)));
    found.map(|path| path.display().to_string()).collect()
}

fn assert_pulls(shell: &Shell, directory: &str, registry: &str, not: &str) {
    assert!(
        !files_with(shell, directory, &format!("{registry}/")).is_empty(),
        "{directory} lacks {registry}"
    );
    assert_eq!(files_with(shell, directory, &format!("{not}/")), BTreeSet::new());
}

#[test]
fn a_lost_registry_stops_the_pods_that_must_start() {
    let half = "regions: {eu-west-1: {warm: 50%}}\nservices: {web: {replicas: {min: 6}}}";
    let replicated = format!("{COLD}\nsources: {{ecr: {{holds: images, at: {EAST}, replicateTo: [eu-west-1]}}}}");
    let full = "regions: {eu-west-1: {warm: 100%}}";
    for (overlay, expected) in [(COLD, "lost"), (half, "lost"), (&replicated, "lost"), (full, "assumed")] {
        assert_eq!(
            status(&on_ecr(overlay), "services.web", "images"),
            expected,
            "{overlay}"
        );
    }
    assert_eq!(status(&on_ecr(full), "services.close", "images"), "lost");
}

#[test]
fn the_suggested_registry_meets_the_need_and_the_rules() {
    let cold = format!("{COLD}\nsources: {{ecr: {{holds: images, at: {EAST}}}}}");
    on_ecr(&cold)
        .run("check b.yaml o.yaml")
        .prints("BK173")
        .prints(&format!("registries: {{{EAST}: {WEST}}}"));
    let shell = on_ecr(&format!("{cold}\n{}", mirror("eu-west-1", EAST, WEST)));
    assert_eq!(status(&shell, "services.web", "images"), "met");
    shell.run("check b.yaml o.yaml").lacks("BK173").lacks("RB011");
}

#[test]
fn a_source_decides_for_the_images_below_its_address() {
    for (source, expected) in [
        ("at: example.com, region: us-east-1", "lost"),
        ("at: 'https://example.com/', region: us-east-1", "lost"),
        ("at: example.com", "unknown"),
        ("at: Harbor, region: us-east-1", "unknown"),
        ("at: example.com/ledger, region: us-east-1", "assumed"),
        ("at: example.com, region: us-east-1, replicateTo: [eu-west-1]", "met"),
    ] {
        let shell = Shell::with_overlay(BASE, &format!("{COLD}\nsources: {{own: {{holds: images, {source}}}}}"));
        assert_eq!(status(&shell, "services.web", "images"), expected, "{source}");
    }
}

#[test]
fn the_failover_restarts_the_pool_with_its_exporter() {
    let blueprint = LARGE.replace("pgbouncer: registry.example.com", &format!("pgbouncer: {EAST}"));
    assert_eq!(
        status(&Shell::with_overlay(&blueprint, ""), "postgres.main", "images"),
        "unknown"
    );
}

#[test]
fn imported_containers_are_judged_and_mirrored() {
    let pod = format!("{{initContainers: [{{name: prepare, image: '{EAST}/prepare:2'}}]}}");
    let proxy = format!("{{port: 80, selector: {{app: proxy}}, adopted: {{image: 'nginx:1.27', pod: {pod}}}}}");
    let overlay = format!("{COLD}\nplatform: {{sharedNamespace: true}}\nservices: {{proxy: {proxy}}}");
    assert_eq!(
        status(&Shell::with_overlay(BASE, &overlay), "services.proxy", "images"),
        "lost"
    );
    let registries = format!("{{{EAST}: {WEST}, docker.io: hub.example.com, docker.io/library: {WEST}/base}}");
    let shell = Shell::with_overlay(
        BASE,
        &format!("{overlay}\nregions: {{eu-west-1: {{registries: {registries}}}}}"),
    );
    shell.run("render b.yaml o.yaml -o out").exits(0);
    let text = shell.read("out/eu-west-1/kubernetes/proxy.yaml");
    assert!(
        ["prepare:2", "base/nginx:1.27"]
            .iter()
            .all(|image| text.contains(&format!("{WEST}/{image}"))),
        "{text}"
    );
}

#[test]
fn cloud_run_needs_its_registry_only_to_deploy() {
    let home = "us-central1-docker.pkg.dev";
    let global = "us-docker.pkg.dev";
    let regional = RELAY.replace(&format!("image: {global}"), &format!("image: {home}"));
    let shell = Shell::with_overlay(&regional, "");
    assert_eq!(status(&shell, "services.relay", "images"), "assumed");
    assert_eq!(
        status_in(&shell, "all-regions-loss", "services.relay", "images"),
        "lost"
    );
    let shell = Shell::with_overlay(&regional, &mirror("us-west1", home, global));
    assert_eq!(status_in(&shell, "all-regions-loss", "services.relay", "images"), "met");
    shell.run("render b.yaml o.yaml -o out").exits(0);
    assert_pulls(&shell, "out/us-west1", global, home);
    Shell::with_overlay(RELAY, &mirror("us-west1", global, "quay.io"))
        .run("validate b.yaml o.yaml")
        .prints("BP479");
}

#[test]
fn a_lost_secret_store_stops_its_readers_in_a_new_region() {
    let reader = "services: {web: {secrets: {KEY: {secret: web, key: key}}}}";
    let rebuilt = "strategy: backup-and-restore\nregions: {eu-west-1: {role: reserve}}\ndns: null";
    for (design, source, expected) in [
        (rebuilt, "region: us-east-1", "lost"),
        (rebuilt, "region: us-east-1, replicateTo: [eu-west-1]", "met"),
        (
            rebuilt,
            "region: us-east-1}, more: {holds: secrets, at: a safe, region: global",
            "unknown",
        ),
        (COLD, "region: us-east-1", "unknown"),
        ("", "region: us-east-1", "assumed"),
    ] {
        let overlay = format!("{design}\n{reader}\nsources: {{keys: {{holds: secrets, at: Vault, {source}}}}}");
        let shell = Shell::with_overlay(BASE, &overlay);
        assert_eq!(status(&shell, "services.web", "secrets"), expected, "{overlay}");
        assert!(
            matches!(status(&shell, "services.ledger", "secrets"), "met" | "assumed"),
            "{overlay}"
        );
    }
}

#[test]
fn every_image_of_a_region_comes_from_its_registry() {
    for (path, from) in [
        ("blueprints/agentic-platform.yaml", "registry.example.com"),
        ("blueprints/fastapi-supabase.yaml", "registry.example.com"),
        ("blueprints/minimal.yaml", "ghcr.io"),
    ] {
        let region = crate::support::load_blueprint(path, None).primary().name.clone();
        let overlay = mirror(&region, from, "mirror.example.org");
        let shell = Shell::with_overlay(&std::fs::read_to_string(path).unwrap(), &overlay);
        shell.run("render b.yaml o.yaml -o out").exits(0);
        assert_pulls(&shell, &format!("out/{region}"), "mirror.example.org", from);
    }
}

#[test]
fn a_new_region_pulls_from_its_own_registry_or_the_survivors() {
    let reserve = format!(", us-west-2: {{role: reserve, registries: {{{EAST}: own.example.com}}}}");
    for (more, registry) in [("", WEST), (&reserve, "own.example.com")] {
        let shell = on_ecr(&format!(
            "regions: {{eu-west-1: {{registries: {{{EAST}: {WEST}}}}}{more}}}"
        ));
        shell
            .run("recover plan b.yaml o.yaml --lost us-east-1 --as us-west-2 -o plan")
            .exits(0)
            .lacks("web.image");
        assert_pulls(&shell, "plan/joining/us-west-2", registry, EAST);
    }
}
