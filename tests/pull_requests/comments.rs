//! The comment on a pull request fits, and loses the least important first.

use super::service;
use crate::support::Shell;

/// The large shipped blueprint with its tree.
fn large_change() -> Shell {
    let shell = Shell::with_blueprint(include_str!("../../blueprints/agentic-platform.yaml"));
    shell.run("render b.yaml -o out").exits(0);
    shell
}

#[track_caller]
fn is_whole(page: &str, limit: usize) {
    assert!(
        page.len() <= limit && page.contains("|---|"),
        "{} of {limit}:\n{page}",
        page.len()
    );
    assert_eq!(page.matches("<details>").count(), page.matches("</details>").count());
    assert!(page.matches("```").count().is_multiple_of(2));
}

#[test]
fn what_regions_share_occurs_once() {
    let shell = large_change();
    shell.edit("b.yaml", "l01-data-layer:1.4.2", "l01-data-layer:1.4.3");
    shell.edit(
        "b.yaml",
        "\nservices:\n",
        &format!("\nservices:\n{}", service("search")),
    );
    let page = shell
        .run("diff b.yaml --against out --format markdown")
        .exits(1)
        .lacks("has no room")
        .out;
    is_whole(&page, 65_536);
    assert_eq!(page.matches("l01-data-layer:1.4.3").count(), 1, "{page}");
    assert_eq!(
        page.matches("`Deployment agentic-platform/search`").count(),
        1,
        "{page}"
    );
    assert!(
        page.contains("/search`, and 3 more | none | eu-west-1, us-east-1 | `services.search`"),
        "{page}"
    );
}

#[test]
fn the_table_accounts_for_every_difference_at_every_limit() {
    // In one region, each name in a row is one difference.
    let shell = Shell::with_overlay(
        include_str!("../../examples/shop/blueprint.yaml"),
        "platform: {namespace: other}",
    );
    shell.run("render b.yaml -o out").exits(0);
    let report: serde_json::Value =
        serde_json::from_str(&shell.run("diff b.yaml o.yaml --against out --format json").out).unwrap();
    for (flag, limit) in [("", 65_536), ("--limit 3000", 3000), ("--limit 1000", 1000)] {
        let page = shell
            .run(&format!("diff b.yaml o.yaml --against out --format markdown {flag}"))
            .exits(1)
            .out;
        is_whole(&page, limit);
        let table = page
            .lines()
            .skip_while(|line| !line.starts_with("|---"))
            .skip(1)
            .take_while(|line| !line.is_empty());
        let rows: Vec<Vec<&str>> = table.map(|row| row.split(" | ").collect()).collect();
        assert_eq!(rows[0][2], "data-loss");
        let count = |row: &Vec<&str>| {
            let more = row[1].strip_suffix(" more").and_then(|text| text.rsplit(' ').next());
            row[1].matches('`').count() / 2 + more.map_or(0, |number| number.parse::<usize>().unwrap())
        };
        assert_eq!(
            rows.iter().map(count).sum::<usize>(),
            report["differences"].as_array().unwrap().len()
        );
    }
    shell
        .run("diff b.yaml --against out --limit 10")
        .exits(2)
        .prints("at least 1000");
}

#[test]
fn the_comment_of_a_check_has_a_limit_too() {
    let files = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/brownfield");
    let result = Shell::new()
        .run_in(files, "check --files . --format markdown --limit 1000")
        .exits(1)
        .prints("more rules");
    is_whole(&result.out, 1000);
}
