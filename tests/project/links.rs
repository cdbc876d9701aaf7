//! Every relative link in the manual leads to a file and a heading that exist.

use std::path::{Path, PathBuf};

use regex_lite::Regex;

use super::pages::{files_below, manual_pages, root};

/// Links that released versions print, render or document. They can never be changed there.
const RELEASED_LINKS: [&str; 16] = [
    "docs/adopting.md",
    "docs/catalog.md",
    "docs/check.md",
    "docs/config.schema.json",
    "docs/configuration.md",
    "docs/diff.md#monitoring-drift",
    "docs/facts.md",
    "docs/fencing.md",
    "docs/hagen.schema.json",
    "docs/import.md",
    "docs/policies.md",
    "docs/recover.md#gitops",
    "docs/recovery-times.md",
    "docs/restore.md",
    "docs/rules.md",
    "docs/rules.md#k8002-image-is-not-pinned",
];

/// The anchor that GitHub and GitLab give a heading.
pub(super) fn anchor(heading: &str) -> String {
    let kept = heading
        .trim()
        .chars()
        .filter(|c| c.is_alphanumeric() || matches!(c, ' ' | '-' | '_'));
    kept.collect::<String>().to_lowercase().replace(' ', "-")
}

/// The lines of a page outside of its fenced blocks.
fn prose(page: &Path) -> Vec<String> {
    let text = std::fs::read_to_string(page).unwrap();
    let lines: Vec<&str> = text.lines().collect();
    let parts = lines.split(|line| line.trim_start().starts_with("```"));
    parts.step_by(2).flatten().map(|line| (*line).to_owned()).collect()
}

fn leads_somewhere(page: &Path, link: &str) -> bool {
    let (file, fragment) = link.split_once('#').unwrap_or((link, ""));
    let target = if file.is_empty() {
        page.to_owned()
    } else {
        page.with_file_name(file)
    };
    let is_heading = |line: &String| line.starts_with('#') && anchor(line.trim_start_matches('#')) == fragment;
    let has_anchor = |line: &String| is_heading(line) || line.contains(&format!("<a id=\"{fragment}\">"));
    target.exists() && (fragment.is_empty() || prose(&target).iter().any(has_anchor))
}

#[test]
fn the_links_of_the_manual_lead_somewhere() {
    let mut pages: Vec<PathBuf> = manual_pages().iter().map(|page| root().join(page)).collect();
    pages.extend(
        [
            "README.md",
            "CONTRIBUTING.md",
            "CHANGELOG.md",
            "SECURITY.md",
            "tests/README.md",
        ]
        .map(|name| root().join(name)),
    );
    let mut count = 0;
    let mut dead = Vec::new();
    for page in &pages {
        for line in prose(page) {
            let outside_code: String = line.split('`').step_by(2).collect();
            let links = outside_code
                .split("](")
                .skip(1)
                .filter_map(|rest| rest.split([')', ' ']).next());
            for link in links.filter(|link| !link.contains("://")) {
                count += 1;
                if !leads_somewhere(page, link) {
                    dead.push(format!("{}: {link}", page.display()));
                }
            }
        }
    }
    assert!(count > pages.len() && dead.is_empty(), "{count} links; dead: {dead:#?}");
}

#[test]
fn the_links_in_released_output_lead_somewhere() {
    for link in RELEASED_LINKS {
        assert!(leads_somewhere(&root().join("README.md"), link), "{link}");
    }
}

#[test]
fn the_pages_that_messages_name_exist() {
    let page = Regex::new(r#"[ (`"](docs/[a-z/-]+\.md(#[a-z0-9-]+)?)"#).unwrap();
    let mut files = files_below(&root().join("src"));
    // The sources of facts name the manuals of other projects, as do comments.
    files.retain(|path| !path.ends_with("facts.txt"));
    files.extend(files_below(&root().join("templates")));

    let mut links = Vec::new();
    for path in files {
        let text = std::fs::read_to_string(path).unwrap_or_default();
        for line in text
            .lines()
            .filter(|line| line.contains("docs/") && !line.trim_start().starts_with("//"))
        {
            links.extend(page.captures_iter(line).map(|found| found[1].to_owned()));
        }
    }
    assert!(links.iter().any(|link| link == "docs/policies.md"));
    links.retain(|link| !root().join(format!("templates/{link}.tera")).exists());
    links.retain(|link| !leads_somewhere(&root().join("README.md"), link));
    assert!(links.is_empty(), "{links:#?}");
}
