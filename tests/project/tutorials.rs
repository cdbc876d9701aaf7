//! The README, the tutorials and the other pages show the real output of their commands.

use super::pages::{manual_pages, read};
use super::transcripts::follow_page;
use crate::support::{Shell, sample};

/// `HAGEN_PAGE=docs/check.md` follows only that page.
#[test]
fn every_page_shows_the_real_output_of_its_commands() {
    if let Ok(page) = std::env::var("HAGEN_PAGE") {
        follow_page(&page);
        return;
    }

    // The tutorials have their own tests below.
    let mut pages = manual_pages();
    pages.retain(|page| !page.starts_with("docs/tutorial") && read(page).contains("```console"));
    assert!(pages.contains(&"docs/guides/gate-pull-requests.md".to_owned()));
    for page in sample(pages, 6) {
        follow_page(&page);
    }
}

#[test]
fn no_page_quotes_output_that_the_tests_would_skip() {
    for page in manual_pages() {
        let text = read(&page);
        let is_indented = text.contains(" ```console") || text.contains(" ```shell-session");
        assert!(!is_indented, "{page}: start the fence in the first column");
        let has_trial = page.starts_with("docs/guides/") || page == "docs/tutorial.md";
        assert!(
            has_trial || !text.contains("```shell-session"),
            "{page}: no trial runs its `shell-session` blocks"
        );
    }
}

#[test]
fn the_readme_shows_the_real_output_of_its_three_jobs() {
    let shell = follow_page("README.md");
    assert!(shell.exists("deploy/hagen.lock.json") && shell.exists("dr/plan.json"));
}

#[test]
fn the_tutorial_leads_from_init_to_a_recovery_plan() {
    let shell = follow_page("docs/tutorial.md");
    assert!(shell.exists("dr/plan.json"));
}

#[test]
fn the_cluster_tutorial_leads_from_a_dump_to_met_objectives() {
    let shell = follow_page("docs/tutorial-cluster.md");
    for files in ["", "blueprint.migration.yaml", "blueprint.migration.yaml settled.yaml"] {
        shell
            .run(&format!("check blueprint.yaml {files}"))
            .exits(0)
            .lacks("RT10");
    }
    shell
        .run("assess blueprint.yaml blueprint.migration.yaml settled.yaml")
        .exits(1)
        .prints("`claims.data-db`");
    shell.run("check").exits(0).lacks("BK016");
    shell
        .run("assess")
        .exits(0)
        .prints("with an objective pass (RTO 30 min, RPO 5 min)");
}

#[test]
fn the_starter_has_a_backup_and_passes_without_a_waiver() {
    let shell = Shell::new();
    shell.run("init").exits(0);
    shell
        .run("check blueprint.yaml --now 2036-01-01 --fail-on info")
        .exits(0)
        .lacks("waived");
    shell
        .run("assess blueprint.yaml")
        .exits(0)
        .prints("scenarios with an objective pass (RTO 40 min to 1 h, RPO 5 min)\n")
        .lacks("permanently lost");
    shell.run("render blueprint.yaml -o out").exits(0);
    assert!(
        shell
            .read("out/home/kubernetes/postgres-main.yaml")
            .contains("kind: ScheduledBackup")
    );
}

#[test]
fn render_ends_with_the_next_steps_if_it_changed_a_file() {
    let shell = Shell::new();
    shell
        .run("render good.yaml -o out")
        .exits(0)
        .prints("`hagen check`")
        .prints("Read out/README.md");
    shell.run("render good.yaml -o out").exits(0).lacks("Next:");
    shell.edit("good.yaml", "port: 8080", "port: 8081");
    shell
        .run("render good.yaml -o out")
        .exits(0)
        .prints("`hagen diff`")
        .prints("Read out/README.md");
    shell
        .run("render good.yaml -o part --only kubernetes")
        .exits(0)
        .lacks("part/README.md");
    assert_eq!(shell.run("render good.yaml -o quiet --quiet").exits(0).err, "");
}
