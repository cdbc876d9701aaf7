//! `hagen upgrade`, and the commands that need no upgrade.

use serde_json::{Value, json};

use crate::support::Shell;
use crate::validate::required::{STATED, unstated};

/// One region, so that an environment needs few fields.
const SMALL: &str = "\
# The shop.
apiVersion: hagen.dev/v1
kind: Blueprint
metadata: {name: shop}
regions:
  home: {role: primary, zones: [a, b, c]}
postgres:
  main:  # the orders
    manager: cloudnative-pg
    storage: {size: 20Gi}
redis:
  one: &cache {memory: 1Gi}
  two: *cache
";

fn fields(shell: &Shell, file: &str) -> Value {
    serde_yaml::from_str(&shell.read(file)).unwrap()
}

#[test]
fn it_writes_the_former_defaults_and_names_the_unsafe_ones() {
    let shell = Shell::with_blueprint(&unstated());
    shell
        .run("upgrade b.yaml")
        .exits(0)
        .prints("warning: postgres.main.pool.mode: transaction")
        .prints("warning: redis.jobs.use: cache")
        .prints("warning: postgres.main.tls.enabled: false")
        .lacks("warning: redis.jobs.topology");

    let upgraded = fields(&shell, "b.yaml");
    for (pointer, value) in [
        ("/strategy", json!("active-active")),
        ("/regions/east/failoverTo", json!(["north", "west"])),
        ("/dns/records/shop/health/path", json!("/health/ready")),
        ("/postgres/main/pool/mode", json!("transaction")),
        ("/postgres/main/tls", json!({"enabled": false})),
        ("/postgres/main/fence", json!(false)),
        ("/redis/jobs/topology", json!("cluster")),
        ("/backup/store/encryption", json!("kms")),
    ] {
        assert_eq!(upgraded.pointer(pointer), Some(&value), "{pointer}");
    }
    shell.assert_contains(
        "b.yaml",
        &["postgresql:16.15-202608170814-standard-trixie@sha256:3df9103d"],
    );
    shell.run("validate b.yaml").exits(0);
}

#[test]
fn it_keeps_comments_anchors_and_line_ends_and_is_harmless_the_second_time() {
    let shell = Shell::with_blueprint(&SMALL.replace('\n', "\r\n"));
    shell.run("upgrade b.yaml").exits(0);
    let once = shell.read("b.yaml");
    assert_eq!(once.matches('\n').count(), once.matches("\r\n").count());
    let kept = ["# The shop.", "main: # the orders", "use: cache", "two: *cache"];
    shell.assert_contains("b.yaml", &kept);

    shell.run("upgrade b.yaml").exits(0).prints("nothing was changed");
    assert_eq!(shell.read("b.yaml"), once);
}

#[test]
fn an_environment_and_an_overlay_keep_their_own_former_defaults() {
    let environments = "environments:\n  next:\n    platform: {namespace: next}\n    postgres: {main: {version: 17}}\n";
    let overlay = "postgres: {main: {version: 15}}\nredis: {three: {memory: 1Gi}}";
    let shell = Shell::with_overlay(&format!("{SMALL}{environments}"), overlay);
    shell.run("upgrade b.yaml o.yaml").exits(0);

    for (files, tag) in [
        ("b.yaml", "16.15"),
        ("b.yaml -e next", "17.11"),
        ("b.yaml o.yaml", "15.19"),
        ("b.yaml o.yaml -e next", "17.11"),
    ] {
        let objects = shell.run(&format!("render {files} --stdout")).exits(0);
        objects.prints(&format!("postgresql:{tag}-"));
    }
    assert_eq!(fields(&shell, "o.yaml")["redis"]["three"]["use"], "cache");
    assert!(fields(&shell, "b.yaml")["redis"]["three"].is_null());
}

#[test]
fn an_overlay_with_certificates_does_not_inherit_disabled_tls() {
    let shell = Shell::with_overlay(&unstated(), "postgres: {main: {tls: {secret: main-tls}}}");
    shell.run("upgrade b.yaml o.yaml").exits(0);
    let with_tls = shell.run("render b.yaml o.yaml --stdout --region east").exits(0);
    with_tls.prints("hostnossl all all all reject");
    shell
        .run("render b.yaml --stdout --region east")
        .exits(0)
        .lacks("hostnossl");
}

#[test]
fn an_environment_in_an_overlay_unsets_what_it_must_not_inherit() {
    let overlay =
        "environments:\n  safe:\n    platform: {namespace: safe}\n    postgres: {main: {tls: {secret: main-tls}}}";
    let shell = Shell::with_overlay(&unstated(), overlay);
    shell.run("upgrade b.yaml o.yaml").exits(0);
    let unset = &fields(&shell, "o.yaml")["environments"]["safe"]["unset"];
    assert_eq!(*unset, json!(["postgres.main.tls.enabled"]));
}

#[test]
fn output_that_render_now_refuses_still_renders_and_still_fails_the_check() {
    let without_provider = "w2], provider: other, loadBalancer: {hostedZoneId: Z32O12XQLNTSW2, ";
    let shell = Shell::with_blueprint(&STATED.replace("w2], provider: aws, loadBalancer: {", without_provider));
    shell.run("render b.yaml -o out").exits(1).prints("error[BP710]");
    let upgrade = shell.run("upgrade b.yaml").exits(0);
    upgrade.prints("warning: policy.renderDespite: [BP710]");
    shell.run("render b.yaml -o out").exits(0).prints("warning[BP710]");
    shell.run("check b.yaml").exits(1).prints("error[BP710]");
}

#[test]
fn it_changes_no_file_if_one_is_invalid() {
    let shell = Shell::with_overlay(SMALL, "redis: {three: {memory: 1Gi, shards: many}}");
    let refusal = shell.run("upgrade b.yaml o.yaml").exits(1);
    refusal.prints("shards").prints("Nothing was changed").lacks("BP760");
    assert_eq!(shell.read("b.yaml"), SMALL);
}

#[test]
fn a_dry_run_shows_the_changes_and_writes_nothing() {
    let shell = Shell::with_blueprint(SMALL);
    let shown = shell.run("upgrade b.yaml --dry-run").exits(0);
    shown.prints("+    pool: {mode: transaction}");
    assert_eq!(shell.read("b.yaml"), SMALL);
}

#[test]
fn it_completes_more_fields_than_one_run_reports() {
    let entries = (0..600).map(|number| format!("  cache-{number}: {{memory: 1Gi}}\n"));
    let shell = Shell::with_blueprint(&format!("{SMALL}{}", entries.collect::<String>()));
    shell.run("upgrade b.yaml").exits(0);
    assert_eq!(shell.read("b.yaml").matches("use: cache").count(), 601);
}

#[test]
fn a_recovery_does_not_wait_for_the_upgrade() {
    let shell = Shell::with_blueprint(&unstated());
    shell.run("recover plan b.yaml --lost east -o before").exits(0);
    assert_eq!(shell.read("b.yaml"), unstated());

    shell.run("upgrade b.yaml").exits(0);
    shell.run("recover plan b.yaml --lost east -o after").exits(0);
    let manifest = "alone/north/kubernetes/postgres-main.yaml";
    let find = |plan: &str| shell.files(plan).into_iter().find(|file| file.ends_with(manifest));
    assert_eq!(
        shell.read(&find("before").unwrap()),
        shell.read(&find("after").unwrap())
    );
}

#[test]
fn the_earlier_side_of_a_comparison_needs_no_upgrade() {
    let shell = Shell::with_blueprint(SMALL);
    shell.git("init");
    shell.git("add b.yaml");
    shell.git("commit -m before");
    shell.run("upgrade b.yaml").exits(0);
    shell.run("check b.yaml").exits(1);
    shell
        .run("check b.yaml --since HEAD")
        .exits(0)
        .lacks("no valid blueprint");
}

#[test]
fn an_overlay_that_is_upgraded_later_gets_the_image_of_its_own_version() {
    let shell = Shell::with_overlay(SMALL, "postgres: {main: {version: 17}}");
    shell.run("upgrade b.yaml").exits(0);
    let base = shell.read("b.yaml");
    shell
        .run("validate b.yaml o.yaml")
        .exits(1)
        .prints("run `hagen upgrade`");

    shell.run("upgrade b.yaml o.yaml").exits(0);
    assert_eq!(shell.read("b.yaml"), base);
    shell.assert_contains(
        "o.yaml",
        &["postgresql:17.11-202608170816-standard-trixie@sha256:91e0de66"],
    );
}
