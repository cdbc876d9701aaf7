//! The plans for PostgreSQL under CloudNativePG. The consumer `cloudnative-pg` runs them on the real operator.

use super::plans::{assert_sound, ids};
use crate::support::Shell;

fn plan_recovery(flags: &str, overlay: &str) -> (Shell, String) {
    let shell = Shell::with_blueprint(include_str!("../conformance/blueprints/own/cloudnative-pg.yaml"));
    shell.write(
        "own.yaml",
        &format!("apiVersion: hagen.dev/v1\nkind: Overlay\n{overlay}\n"),
    );
    shell
        .run(&format!("recover plan b.yaml own.yaml {flags} -o dr"))
        .exits(0);
    assert_sound(&shell, "dr");
    assert!(!shell.read("dr/README.md").to_lowercase().contains("patroni"));
    let ids = ids(&shell, "dr");
    (shell, ids)
}

#[test]
fn a_lost_primary_is_fenced_and_the_replica_is_promoted_without_a_token() {
    let (shell, ids) = plan_recovery("--lost east --as south", "");
    let failover = "fence.try fence.work pg.replay pg.far pg.promote pg.clients svc.size pg.settled pg.backup";
    assert!(ids.contains(&format!("{failover} pg.release")), "{ids}");
    assert!(
        ids.contains("new.ready old.open new.base pg.seed pg.members svc.start"),
        "{ids}"
    );
    let page = shell.read("dr/README.md");
    assert!(page.contains("cnpg.io/fencedInstances") && page.contains(r#"{"replica":{"primary":"west"}}"#));
    assert!(!page.contains("demotionToken"));
    assert!(
        shell
            .read("dr/alone/west/kubernetes/shop.yaml")
            .contains("MAIN_HOST: postgres-main-pool")
    );
    let south = shell.read("dr/joining/south/kubernetes/postgres-main.yaml");
    assert!(
        south.contains("pg_basebackup") && south.contains("pool.south.recover.example.com"),
        "{south}"
    );
    // The survivor's archive is its own, so it goes on.
    assert!(!shell.read("dr/overlays/serving.yaml").contains("generation"));
}

#[test]
fn a_region_that_returns_starts_a_new_archive_and_the_primary_backs_up_into_it() {
    for lost in ["east", "west"] {
        let (shell, ids) = plan_recovery(&format!("--lost {lost} --as {lost}"), "");
        assert!(ids.contains("old.open pg.rebase pg.rebased"), "{ids}");
        assert!(
            shell
                .read(&format!("dr/joining/{lost}/kubernetes/postgres-main.yaml"))
                .contains(&format!("{lost}-g1"))
        );
        assert!(!shell.read("dr/overlays/alone.yaml").contains("generation"));
    }
}

#[test]
fn a_planned_move_hands_the_token_over_and_removes_it_afterwards() {
    let (shell, ids) = plan_recovery("--planned --to west", "");
    assert!(
        ids.contains("pg.demote pg.far pg.promote pg.clients pg.follow.east"),
        "{ids}"
    );
    assert!(ids.contains("pg.release pg.release.east"), "{ids}");
    let page = shell.read("dr/README.md");
    assert!(
        page.contains(r#""promotionToken":"{{.status.demotionToken}}"}}}' | kubectl --context lab-west"#),
        "{page}"
    );
}

#[test]
fn a_cluster_without_a_copy_starts_from_the_archive_of_the_lost_region() {
    let (shell, ids) = plan_recovery(
        "--lost east",
        "strategy: backup-and-restore\npostgres: {main: {crossRegion: null}}",
    );
    assert!(
        ids.contains("restore.ready restore.base restore.source pg.restore pg.clients"),
        "{ids}"
    );
    let script = shell.read("dr/steps/later-archives-main.sh");
    assert!(
        script.contains("context=lab-west") && script.contains("place %s east"),
        "{script}"
    );
    assert!(
        script.contains("copy_file=alone/west/cloudnative-pg/main/restore.yaml"),
        "{script}"
    );
    assert!(shell.exists("dr/alone/west/cloudnative-pg/main/restore.yaml"));
    let west = shell.read("dr/alone/west/kubernetes/postgres-main.yaml");
    assert!(
        west.contains("recovery:") && west.contains("serverName: east") && west.contains("west-g1"),
        "{west}"
    );
}
