//! The report of a system with more datastores and gaps than a screen has lines.

use super::deployed::{database, dump_job};
use super::first_screen::stateful_set;
use super::{assess_dump, with_dump};
use crate::support::Shell;

/// 60 datastores in 40 namespaces. The last three databases have no backup, and 30 charts are not rendered.
fn large_system() -> Shell {
    let mut objects = String::new();
    for number in 10..50 {
        let namespace = format!("team{number}");
        objects += &database(&namespace);
        if number < 47 {
            objects += &dump_job(&namespace);
        }
        if number < 30 {
            let mut redis = stateful_set("redis", "redis:7", "/data");
            redis["metadata"]["namespace"] = namespace.into();
            objects += &format!("---\n{redis}\n");
        }
    }

    let shell = with_dump(&objects);
    for number in 10..40 {
        shell.write(&format!("charts/app{number}/Chart.yaml"), "name: app");
    }
    shell
}

#[test]
fn durable_data_without_a_backup_comes_first() {
    let run = large_system().run("assess --from dump.yaml charts");
    let screen = Vec::from_iter(run.out.lines().take(30)).join("\n");
    let mut rest = screen.as_str();
    for text in [
        "60 datastores",
        "40 namespaces",
        "without a usable backup (3): team47-db, team48-db, team49-db.",
        "\nteam47-db ",
        "\n37 datastores ",
        "\n20 datastores ",
        "Fix first",
    ] {
        rest = rest.split_once(text).unwrap_or_else(|| panic!("{text}\n{screen}")).1;
    }
    assert_eq!(run.out.matches("hagen import").count(), 1, "{}", run.out);
    run.prints("-n team47")
        .prints("more commands")
        .prints("30 parts, such as charts/app10");
}

#[test]
fn the_verbose_report_states_each_cause_once_and_drops_no_name() {
    let report = large_system()
        .run("assess --from dump.yaml charts --verbose --format markdown")
        .out;
    for cause in ["it is a Helm chart", "does not depend on one zone"] {
        assert_eq!(report.matches(cause).count(), 1, "{cause}\n{report}");
    }
    for number in 11..40 {
        assert!(report.contains(&format!("charts/app{number}")), "{number}");
        assert!(
            report.contains(&format!("| team{number}-db | PostgreSQL |")),
            "{number}"
        );
    }
}

#[test]
fn json_has_the_namespace_of_each_datastore() {
    let report = assess_dump(&with_dump(&(database("blog") + &database("shop"))), "");
    let stores = report["running"]["stores"].as_array().unwrap();
    let namespaces = Vec::from_iter(stores.iter().map(|store| &store["object"]["namespace"]));
    assert_eq!(namespaces, ["blog", "shop"]);
}
