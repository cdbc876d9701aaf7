//! The settings that the cutover of a migration would leave behind.

use crate::support::{RunResult, Shell, sample};

const BLUEPRINT: &str = include_str!("migration.yaml");

fn check(overlay: &str) -> RunResult {
    let shell = Shell::with_blueprint(BLUEPRINT);
    shell.write(
        "o.yaml",
        &format!("apiVersion: hagen.dev/v1\nkind: Overlay\n{overlay}\n"),
    );
    shell.run("check b.yaml o.yaml").lacks("error[BP")
}

#[test]
fn a_setting_that_does_not_follow_the_cutover_has_a_warning() {
    let cases = [
        ("services: {web: {env: null}}", "none of its own variables"),
        (
            "services: {web: {env: {READER_HOST: db.shop.svc}}}",
            "names `db.shop.svc` instead of",
        ),
        (
            "services: {web: {env: {READER_HOST: postgres-main-ro}}}",
            "is empty until its migration",
        ),
        ("services: {web: {env: {DB_PASSWORD: null}}}", "but not its password"),
        (
            "services: {web: {secrets: {PGPASSWORD: {secret: db, key: password}}}}",
            "but not its password",
        ),
        (
            "services: {web: {secrets: {DATABASE_URL: {secret: db, key: uri}}}}",
            "from the source's Secret",
        ),
        (
            "postgres: {main: {user: app, migrateFrom: {user: shop}}}",
            "but not its user",
        ),
        (
            "postgres: {main: {database: app, migrateFrom: {database: shop}}}",
            "but not its database",
        ),
        (
            "services: {report: {image: 'report:1', job: {}, args: [psql, -h, db]}}",
            "names `db` instead of",
        ),
        (
            "services: {report: {image: 'report:1', job: {}, env: {DB_HOST: db-hl, DB_NAME: shop}}}",
            "names `db-hl` instead of",
        ),
        (
            "services: {report: {image: 'report:1', job: {}, needs: {services.db: {}}}}",
            "needs the source `services.db`",
        ),
    ];
    for (overlay, expected) in sample(cases, 4) {
        check(overlay).prints(expected).prints("--migrate");
    }
}

#[test]
fn the_source_and_its_other_databases_have_no_warning() {
    for overlay in [
        "",
        "services: {web: {args: [flask, db, upgrade]}}",
        "services: {web: {env: null, needs: {postgres.main: {env: DATABASE_URL}}}}",
        "services: {web: {env: {WIKI_DB_HOST: db, WIKI_DB_NAME: wiki}}}",
        "services: {report: {image: 'report:1', job: {}, env: {DATABASE_URL: 'postgres://db/wiki'}}}",
        "services: {report: {image: 'report:1', job: {}, needs: {services.db: {}}, env: {DB_NAME: wiki}}}",
    ] {
        check(overlay).lacks("RT103").lacks("RT104");
    }
}
