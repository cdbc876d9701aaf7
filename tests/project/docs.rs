//! The README and the pages under `docs/` match the program. `HAGEN_BLESS=1` rewrites the output that they quote.

use hagen::blueprint::load::{Input, parse};
use hagen::render::{Engine, Selection, render};
use hagen::report::{Format, Look, Section};

use super::pages::{manual_pages, read, root};
use crate::support::{Shell, blueprint};

/// The contents of the fenced blocks, each with its language.
fn blocks(text: &str) -> Vec<(&str, &str)> {
    text.split("```")
        .skip(1)
        .step_by(2)
        .filter_map(|block| block.split_once('\n'))
        .collect()
}

/// Compares the block that contains `marker` with the program's output.
fn assert_quotes(page: &str, marker: &str, output: &str) {
    let text = read(page);
    let found = blocks(&text).into_iter().find(|(_, block)| block.contains(marker));
    let quoted = found
        .unwrap_or_else(|| panic!("{page} has no block with {marker:?}"))
        .1
        .trim_end();
    let output = output.trim_end();
    assert!(output.contains(marker), "{output}");
    if quoted != output && crate::support::is_blessing() {
        std::fs::write(root().join(page), text.replacen(quoted, output, 1)).unwrap();
    } else {
        assert_eq!(quoted, output, "{page} is stale: `just bless` rewrites it");
    }
}

#[test]
fn the_excerpt_of_a_file_is_what_is_rendered() {
    let set = render(
        &blueprint("agentic-platform"),
        &Engine::embedded().unwrap(),
        &Selection::default(),
    )
    .unwrap();
    let lines: Vec<&str> = set["us-east-1/kubernetes/l01-data-layer.yaml"].text.lines().collect();
    let at = lines
        .iter()
        .position(|line| line.trim() == "topologySpreadConstraints:")
        .unwrap();
    let comments = lines[..at]
        .iter()
        .rev()
        .take_while(|line| line.trim_start().starts_with('#'))
        .count();
    assert!(comments > 0, "the setting has no comment");
    assert_quotes(
        "docs/render.md",
        "nodeTaintsPolicy: Honor",
        &lines[at - comments..at + 5].join("\n"),
    );
}

#[test]
fn the_excerpt_of_an_error_is_the_real_output() {
    let marked = include_str!("../broken/25-patroni-times.yaml");
    let text: String = marked
        .lines()
        .map(|line| format!("{}\n", line.split("  # expect").next().unwrap()))
        .collect();
    let loaded = parse(vec![Input {
        name: "blueprint.yaml".to_owned(),
        text,
        directory: None,
    }])
    .load(0, None);
    let section = Section {
        environment: None,
        document: &loaded.document,
        findings: &loaded.problems,
        fail_on: None,
    };
    let printed = hagen::report::render(
        &[section],
        Format::Human,
        Look {
            color: false,
            width: 140,
        },
    );
    assert_quotes("docs/blueprint.md", "error[BP048]", &printed);
}

#[test]
fn the_commands_of_the_pages_succeed_on_the_starter_blueprint() {
    for page in ["docs/blueprint.md", "docs/render.md", "docs/commands.md"] {
        let text = read(page);
        let commands: Vec<&str> = blocks(&text)
            .into_iter()
            .filter(|(language, _)| *language == "sh")
            .flat_map(|(_, block)| block.lines())
            .filter_map(|line| line.split(" #").next()?.trim_end().strip_prefix("hagen "))
            .collect();
        let shell = Shell::new();
        if commands[0] != "init" {
            shell.run("init").exits(0);
        }
        for command in commands {
            shell.run(&command.replace('\'', "")).exits(0);
        }
    }
}

#[test]
fn the_documented_settings_are_in_the_rendered_files() {
    for page in ["docs/patroni.md", "docs/redis.md"] {
        let text = read(page);
        let section = text.split_once("\n## Settings in ").unwrap().1;
        let file = section.split_once("](../").unwrap().1.split(')').next().unwrap();
        let rendered = read(file);
        for cell in section.lines().filter_map(|line| line.split('|').nth(1)) {
            for setting in cell.split('`').skip(1).step_by(2) {
                let sets = |line: &str| line.trim_start().split([':', ' ']).next() == Some(setting);
                assert!(rendered.lines().any(sets), "{file} does not set {setting}");
            }
        }
    }
}

/// mdBook leaves out a page that the navigation does not list.
#[test]
fn the_navigation_lists_every_page() {
    let navigation = read("docs/SUMMARY.md");
    let mut missing = manual_pages();
    missing.retain(|page| !navigation.contains(&format!("]({})", page.trim_start_matches("docs/"))));
    assert_eq!(missing, ["docs/SUMMARY.md"]);
}
