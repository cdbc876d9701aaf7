//! The secondary region and its takeover under each strategy.

use crate::support::Shell;

/// Two regions with a public service and PostgreSQL, changed by an overlay.
fn with_strategy(overlay: &str) -> Shell {
    let shell = Shell::with_blueprint(include_str!("../conformance/blueprints/own/recover.yaml"));
    shell.edit(
        "b.yaml",
        "      routing: geolocation\n",
        "      routing: geolocation\n      failover: none\n",
    );
    shell.write(
        "o.yaml",
        &format!("apiVersion: hagen.dev/v1\nkind: Overlay\n{overlay}\n"),
    );
    shell
}

fn is_scaled_to_zero(shell: &Shell, file: &str) -> bool {
    let text = shell.read(file);
    text.contains("\n  replicas: 0\n") && !text.contains("kind: HorizontalPodAutoscaler")
}

const NO_STANDBY: &str = "strategy: backup-and-restore\npostgres: {main: {crossRegion: null}}";

#[test]
fn a_pilot_light_runs_its_stores_and_wakes_its_services_in_a_failover() {
    let shell = with_strategy("strategy: pilot-light").render();
    assert!(
        is_scaled_to_zero(&shell, "out/west/kubernetes/shop.yaml")
            && !is_scaled_to_zero(&shell, "out/east/kubernetes/shop.yaml")
    );
    assert!(
        shell
            .read("out/west/kubernetes/postgres-main.yaml")
            .contains("standby_cluster:")
    );
    shell.run("recover plan b.yaml o.yaml --lost east -o dr").exits(0);
    assert!(
        shell
            .read("dr/alone/west/kubernetes/shop.yaml")
            .contains("minReplicas: 3")
    );
}

#[test]
fn a_tier_has_its_own_strategy() {
    let shell =
        with_strategy("objectives: {tiers: {late: {strategy: pilot-light}}}\nservices: {shop: {tier: late}}").render();
    assert!(is_scaled_to_zero(&shell, "out/west/kubernetes/shop.yaml"));
    assert!(!is_scaled_to_zero(
        &with_strategy("objectives: {tiers: {late: {strategy: pilot-light}}}").render(),
        "out/west/kubernetes/shop.yaml"
    ));
}

#[test]
fn pods_that_were_asked_for_stay() {
    let shell = with_strategy("strategy: pilot-light\nregions: {west: {warm: 50%}}");
    shell.run("render b.yaml o.yaml -o out").exits(0).prints("BP460");
    assert!(!is_scaled_to_zero(&shell, "out/west/kubernetes/shop.yaml"));
}

#[test]
fn backup_and_restore_runs_nothing_and_restores_in_a_failover() {
    let shell = with_strategy(NO_STANDBY).render();
    assert!(
        is_scaled_to_zero(&shell, "out/west/kubernetes/shop.yaml")
            && !shell.exists("out/west/kubernetes/postgres-main.yaml")
    );
    shell.run("recover plan b.yaml o.yaml --lost east -o dr").exits(0);
    assert!(shell.read("dr/README.md").contains("### pg.restore"));
    let database = shell.read("dr/alone/west/kubernetes/postgres-main.yaml");
    assert!(database.contains("method: former_backups") && !database.contains("method: initdb"));
}

#[test]
fn a_reserve_has_a_page_and_no_files_until_it_is_built() {
    let shell = with_strategy(&format!(
        "{NO_STANDBY}\nregions: {{west: {{role: reserve, geo: null}}}}"
    ))
    .render();
    assert!(!shell.exists("out/west"));
    assert!(
        shell
            .read("out/runbooks/reserve-west.md")
            .contains("--lost east --as west -o")
    );
    shell
        .run("recover plan b.yaml o.yaml --lost west -o dr")
        .exits(2)
        .prints("west is a reserve");
    shell.run("recover plan b.yaml o.yaml --lost east -o dr").exits(0);
    assert!(shell.read("dr/README.md").contains("--context lab-west"));
    assert!(
        shell
            .read("dr/joining/west/kubernetes/postgres-main.yaml")
            .contains("method: former_backups")
    );
}

#[test]
fn a_colder_strategy_has_a_longer_outage() {
    let worst = |overlay: &str| {
        let notice = "assessment: {constants: {notice: {worst: 1m, basis: guess, date: 2026-11-30}}}";
        let result = with_strategy(&format!("{overlay}\n{notice}")).run("assess b.yaml o.yaml --format json");
        let all: serde_json::Value = serde_json::from_str(&result.out).unwrap_or_else(|_| panic!("{}", result.err));
        let lost = all["scenarios"]
            .as_array()
            .unwrap()
            .iter()
            .find(|it| it["id"] == "region-loss")
            .unwrap();
        let rows = lost["rows"]
            .as_array()
            .unwrap()
            .iter()
            .filter(|row| row["of"] == "east");
        rows.map(|row| row["outage"]["worst"].as_f64().unwrap())
            .fold(0.0, f64::max)
    };
    let times = ["strategy: active-passive", "strategy: pilot-light", NO_STANDBY].map(worst);
    assert!(times[0] < times[1] && times[1] < times[2], "{times:?}");
}
