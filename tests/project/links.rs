//! Every relative link in the manual leads to a file and a heading that exist.

use std::path::{Path, PathBuf};

use crate::support::fixture;

/// Links that released versions print or render. They can never be changed there.
const RELEASED_LINKS: [&str; 9] = [
    "docs/adopting.md",
    "docs/config.schema.json",
    "docs/configuration.md",
    "docs/diff.md#monitoring-drift",
    "docs/facts.md",
    "docs/hagen.schema.json",
    "docs/policies.md",
    "docs/recover.md#gitops",
    "docs/rules.md",
];

fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR"))
}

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
    target.exists() && (fragment.is_empty() || prose(&target).iter().any(is_heading))
}

#[test]
fn the_links_of_the_manual_lead_somewhere() {
    let mut pages: Vec<PathBuf> = fixture(&root().join("docs"));
    pages.retain(|path| path.extension().is_some_and(|extension| extension == "md"));
    pages.extend(["README.md", "CONTRIBUTING.md", "CHANGELOG.md"].map(|name| root().join(name)));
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
