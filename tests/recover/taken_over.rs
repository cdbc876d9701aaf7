//! Recoveries of a CloudNativePG Cluster that hagen has taken over.

use super::json;
use super::restore_script::{plan, run_with_functions};
use crate::support::Shell;

const BLUEPRINT: &str = include_str!("taken-over.yaml");
const RESTORE: &str = "--restore postgres.main --at latest";

#[test]
fn the_replacement_keeps_the_login_and_forgets_the_imported_archive() {
    let shell = plan(Shell::with_blueprint(BLUEPRINT));
    let cluster = shell.object("dr/settled/home", "Cluster", "shop-db");
    let spec = &cluster["spec"];

    let login = r#"{"initdb": {"database": "shop-data", "owner": "shop-user", "secret": {"name": "shop-login"}}}"#;
    assert_eq!(spec["bootstrap"], json(login));
    assert_eq!(spec["externalClusters"][0]["name"], "old");
    assert_eq!(spec["plugins"][0]["parameters"]["serverName"], "shop-v2-g1");
    assert!(spec["walStorage"]["pvcTemplate"]["selector"].is_null());
    assert!(cluster["metadata"]["annotations"]["cnpg.io/skipEmptyWalArchiveCheck"].is_null());

    shell
        .run(&format!(
            "recover plan b.yaml dr/overlays/settled.yaml {RESTORE} -o undo"
        ))
        .exits(0);
    assert!(
        shell
            .read("undo/steps/restore.sh")
            .contains("places=(shop-v2 shop-v2-g1 )")
    );
}

#[test]
fn only_the_objects_of_the_cluster_are_stopped_or_orphaned() {
    let shell = plan(Shell::with_blueprint(BLUEPRINT));
    let commands = r#"k() {
            case "$1 $2" in
                'get poolers.postgresql.cnpg.io') printf '%s\n' 'own shop-db' 'foreign shop-db-2' ;;
                'get secret/shop-db-app') echo ExternalSecret/shop-db-app ;;
                'get secret/shop-db-ca') echo Cluster/shop-db ;;
                patch*) echo "$2" >> patched ;;
            esac
        }
        find_dependents
        orphan_lasting_objects
        echo "${pools[*]}""#;

    let result = run_with_functions(&shell, commands).exits(0);
    assert_eq!(result.out.trim(), "poolers.postgresql.cnpg.io/own");
    assert_eq!(shell.read("dr/patched"), "secret/shop-db-ca\n");
}

#[test]
fn a_new_region_restores_the_imported_archive() {
    let shell = Shell::with_blueprint(BLUEPRINT);
    shell
        .run("recover plan b.yaml --lost home --as away -o dr")
        .exits(0)
        .prints("your own Poolers");
    assert!(shell.read("dr/plan.json").contains("shop-v2 is the newest archive"));

    let cluster = shell.object("dr/joining/away", "Cluster", "shop-db");
    let spec = &cluster["spec"];
    assert_eq!(spec["bootstrap"]["recovery"]["owner"], "shop-user");
    assert_eq!(
        spec["externalClusters"][0]["plugin"]["parameters"]["serverName"],
        "shop-v2"
    );
    assert_eq!(spec["plugins"][0]["parameters"]["serverName"], "shop-db-away-g1");
}

#[test]
fn a_restore_without_an_image_or_under_another_plugin_is_refused() {
    const NO_IMAGE: &str = "{kubernetes: {spec: {imageCatalogRef: null}}}";
    const OTHER_PLUGIN: &str = "{backup: null, kubernetes: {objectStore: null, scheduledBackup: null, \
                                spec: {plugins: [{name: backups.example.com, isWALArchiver: true}]}}}";
    let shell = Shell::with_blueprint(BLUEPRINT);
    for (fields, flags, says) in [
        (NO_IMAGE, RESTORE, "set `postgres.main.image`"),
        (NO_IMAGE, "--lost home", "set `postgres.main.image`"),
        (OTHER_PLUGIN, RESTORE, "the plugin backups.example.com"),
    ] {
        shell.write(
            "own.yaml",
            &format!("apiVersion: hagen.dev/v1\nkind: Overlay\npostgres:\n  main: {fields}\n"),
        );
        shell
            .run(&format!("recover plan b.yaml own.yaml {flags} -o dr"))
            .exits(2)
            .prints(says);
    }
    assert!(!shell.exists("dr"));
}
