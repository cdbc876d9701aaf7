//! `--html`: the file and its data. `tests/conformance/page` tests the page in a browser.

use serde_json::json;

use super::*;
use crate::support::RunResult;

/// The JSON that the scripts of `p.html` read.
fn page_data(shell: &Shell) -> Value {
    let page = shell.read("p.html");
    let rest = page.split_once(r#"id="data">"#).unwrap().1;
    serde_json::from_str(rest.split_once("</script>").unwrap().0).unwrap()
}

#[test]
fn the_page_replaces_an_earlier_one_and_leaves_the_report_alone() {
    let shell = Shell::new();
    let report = shell.run("assess good.yaml").exits(1).out;
    assert_eq!(shell.run("assess good.yaml --html p.html").exits(1).out, report);
    let page = shell.read("p.html");
    assert!(page.contains(r#"<h1 class="fails">1 of "#));
    assert!(page.contains("<td>data corruption</td>") && page.contains("<code>postgres.main.backup</code>"));

    shell.run("assess good.yaml --explain zone-loss --html p.html").exits(0);
    let part = shell.read("p.html");
    assert!(part.contains("1 failure scenario passes") && part.contains("covers only <code>zone-loss</code>"));

    shell.write("other/name.yaml", &shell.read("good.yaml"));
    shell.run("assess other --html p.html").exits(1);
    assert!(shell.read("p.html") == page, "the same blueprint gives other bytes");
}

#[test]
fn the_page_never_overwrites_an_input() {
    let shell = Shell::with_overlay(include_str!("../conformance/blueprints/patroni-minimal.yaml"), "");
    shell.write(".hagen.yaml", "blueprint: b.yaml\n");
    shell.write("own.yaml", "blueprint: good.yaml\n");
    shell.write("all/b.yaml", &shell.read("b.yaml"));
    std::fs::hard_link(shell.path().join("b.yaml"), shell.path().join("link.html")).unwrap();
    for (inputs, file) in [
        ("b.yaml", "all/../b.yaml"),
        ("b.yaml o.yaml", "o.yaml"),
        ("all", "all/b.yaml"),
        ("b.yaml", "link.html"),
        ("-", "b.yaml"),
        ("", "b.yaml"),
        ("", ".hagen.yaml"),
        ("--config own.yaml", "own.yaml"),
    ] {
        let line = format!("assess {inputs} --html {file}");
        let before = shell.read(file);
        let stdin = std::fs::File::open(shell.path().join("b.yaml")).unwrap();
        RunResult::new(&line, shell.command(&line).stdin(stdin).output().unwrap())
            .exits(2)
            .prints("would overwrite an input");
        assert_eq!(shell.read(file), before);
    }
}

#[test]
fn a_run_that_cannot_work_leaves_no_page() {
    let shell = Shell::new();
    shell
        .run("assess good.yaml --html missing/p.html")
        .exits(2)
        .prints("missing/p.html");
    shell
        .run("assess good.yaml --html -")
        .exits(2)
        .prints("standard output");
    shell.run("assess --constants --html p.html").exits(2);
    shell.run("assess bad.yaml --html p.html").prints("rto");
    assert!(!shell.exists("p.html") && !shell.exists("-"));
}

#[test]
fn the_page_has_every_figure_of_the_json() {
    let shell = Shell::with_overlay(LARGE, "");
    let all = assess_json(&shell, "--html p.html");
    let page = page_data(&shell)["assessment"].take();
    let shared = |index: &Value| &page["shared"][index.as_u64().unwrap() as usize];
    let rows = |of: &Value| -> Vec<Value> {
        list(&of["scenarios"])
            .iter()
            .flat_map(|one| [list(&one["rows"]), list(&one["second"])].concat())
            .collect()
    };
    assert_eq!(rows(&all).len(), rows(&page).len());
    for (row, drawn) in rows(&all).iter().zip(rows(&page)) {
        assert_eq!(&row["items"], shared(&drawn["items"]));
        for (figure, drawn) in ["outage", "loss"].map(|name| (&row[name], &drawn[name])) {
            assert_eq!(
                (&figure["worst"], &figure["verdict"]),
                (&drawn["time"]["worst"], &drawn["verdict"])
            );
            let sources = list(&drawn["steps"]).iter().map(|index| &shared(index)["source"]);
            assert!(sources.eq(list(&figure["steps"]).iter().map(|step| &step["source"])));
        }
    }
}

#[test]
fn the_picture_claims_a_zone_only_where_the_blueprint_fixes_it() {
    let shell = Shell::with_overlay(LARGE, "");
    shell.run("assess b.yaml --explain zone-loss --html p.html").exits(0);
    let system = &page_data(&shell)["system"];
    let copies = &system["regions"][0]["copies"];
    assert_eq!(copies["redis.sessions"]["nodes"]["fixed"], json!([2, 2, 2]));
    assert_eq!(copies["postgres.main"]["members"]["fixed"], json!([0, 0, 0]));
    assert_eq!(copies["postgres.main"]["members"]["scheduled"], 3);
    assert_eq!(system["items"][0]["needs"], json!(["postgres.main", "redis.sessions"]));
}

#[test]
fn a_spent_error_budget_is_the_verdict() {
    let shell = Shell::with_overlay(LARGE, "assessment: {frequency: {zone-loss: {every: 1h}}}");
    shell.run("assess b.yaml o.yaml --html p.html").exits(1);
    let page = shell.read("p.html");
    assert!(page.contains(r#"<h1 class="fails">The expected downtime exceeds the error budget"#));
    assert_eq!(page.matches("<h2>Availability</h2>").count(), 1);
}

#[test]
fn a_text_cannot_end_its_element() {
    let text = "</script><!--<img src=x>&amp;";
    let own = format!("{{worst: 4m, basis: guess, date: '2026-11-30', source: '{text}'}}");
    let shell = Shell::with_overlay(LARGE, &format!("assessment: {{constants: {{rollback: {own}}}}}"));
    shell
        .run("assess b.yaml o.yaml --explain bad-deployment --html p.html")
        .prints(text);
    let page = shell.read("p.html");
    assert!(!page.contains("<img") && !page.contains("<!--"));
    assert!(page_data(&shell).to_string().contains(text));
}
