//! The rendered runbooks: every alert finds its page, links and commands are sound, and the pages follow the
//! components.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::process::Command;
use std::sync::LazyLock;

use hagen::blueprint::load::Input;
use hagen::render::{ArtifactSet, Family};
use regex_lite::Regex;

use crate::support::{Shell, sample};

const MINIMAL: &str = include_str!("../conformance/blueprints/patroni-minimal.yaml");
const PLATFORM: &str = "blueprints/agentic-platform.yaml";

fn render_text(text: String) -> ArtifactSet {
    let loaded = crate::support::parse_upgraded(vec![Input {
        name: "b.yaml".to_owned(),
        text,
        directory: None,
    }])
    .load(0, None);
    let blueprint = loaded.blueprint.unwrap_or_else(|| panic!("{:#?}", loaded.problems));
    crate::support::render_once(&blueprint)
}

/// The trees of blueprints with every platform, topology and role.
static TREES: LazyLock<BTreeMap<String, ArtifactSet>> = LazyLock::new(|| {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let directories = [
        "blueprints",
        "tests/alerts",
        "tests/conformance/blueprints",
        "tests/blueprints/pages",
        "tests/blueprints/combined",
    ];
    let entries = directories
        .iter()
        .flat_map(|directory| walkdir::WalkDir::new(root.join(directory)));
    let paths = entries
        .map(|entry| entry.unwrap().into_path())
        .filter(|path| path.extension().is_some_and(|e| e == "yaml"));
    let name = |path: &Path| path.strip_prefix(root).unwrap().display().to_string();
    paths
        .map(|path| (name(&path), render_text(std::fs::read_to_string(&path).unwrap())))
        .collect()
});

/// Blueprints with a single feature, with and without monitoring. In a larger blueprint, another feature may bring the
/// runbook that a link needs.
fn one_feature_trees() -> BTreeMap<String, ArtifactSet> {
    let mut trees = BTreeMap::new();
    for feature in include_str!("one-feature.yaml").split("---\n") {
        let name = feature.lines().next().unwrap();
        let mut text = format!("apiVersion: hagen.dev/v1\nkind: Blueprint\nmetadata: {{name: one}}\n{feature}");
        if !feature.contains("\nregions:") {
            text.push_str("regions: {us-east-1: {role: primary, zones: [us-east-1a, us-east-1b, us-east-1c]}}\n");
        }
        trees.insert(name.to_owned(), render_text(text.clone()));

        text.push_str("monitoring:\n  runbooks: https://runbooks.example.com\n");
        if feature.contains("provider: gcp") {
            text.push_str("  provider: google\n");
        }
        trees.insert(format!("{name}, monitored"), render_text(text));
    }
    trees
}

/// The paths `runbooks/….md` in any text. A path below another directory is a link, or belongs to a recovery plan.
fn named_runbooks(text: &str) -> Vec<&str> {
    let ends_path = |c: char| !c.is_ascii_alphanumeric() && !"/-.".contains(c);
    text.match_indices("runbooks/")
        .filter(|(start, _)| !text[..*start].ends_with('/'))
        .map(|(start, _)| text[start..].split(ends_path).next().unwrap().trim_end_matches('.'))
        .filter(|path| path.ends_with(".md"))
        .collect()
}

fn pages(tree: &ArtifactSet) -> impl Iterator<Item = (&str, &str)> {
    tree.values()
        .filter(|file| file.path.ends_with(".md"))
        .map(|file| (file.path.as_str(), file.text.as_str()))
}

fn runbooks(tree: &ArtifactSet) -> impl Iterator<Item = (&str, &str)> {
    pages(tree).filter(|(path, _)| path.starts_with("runbooks/"))
}

/// The runbooks without the pages of `hagen recover`, which name objects of other stages.
fn scenarios(tree: &ArtifactSet) -> impl Iterator<Item = (&str, &str)> {
    runbooks(tree).filter(|(path, _)| !path.contains("/region-") && !path.contains("/move-to-"))
}

/// The files that a page links to, from the root of the tree, each with its anchor.
fn links<'a>(page: &str, text: &'a str) -> Vec<(String, &'a str)> {
    let targets = text.split("](").skip(1).map(|rest| rest.split(')').next().unwrap());
    let resolve = |target: &'a str| {
        let (file, anchor) = target.split_once('#').unwrap_or((target, ""));
        let mut parts: Vec<&str> = page.split('/').collect();
        for part in std::iter::once("..")
            .chain(file.split('/'))
            .filter(|_| !file.is_empty())
        {
            if part == ".." {
                assert!(parts.pop().is_some(), "{page}: {target} leaves the tree");
            } else {
                parts.push(part);
            }
        }
        (parts.join("/"), anchor)
    };
    targets.filter(|target| !target.contains("://")).map(resolve).collect()
}

fn has_anchor(text: &str, anchor: &str) -> bool {
    let titles = text
        .lines()
        .filter(|line| line.starts_with('#'))
        .map(|line| line.trim_start_matches(['#', ' ']));
    let slug = |title: &str| {
        title
            .to_lowercase()
            .replace(' ', "-")
            .replace(|c: char| !c.is_alphanumeric() && c != '-', "")
    };
    anchor.is_empty() || titles.map(slug).any(|slug| slug == anchor)
}

/// The shell blocks of a page, and the commands in its sentences.
fn commands(text: &str) -> Vec<&str> {
    const PROGRAMS: &str =
        "k e ctl sql run ask backrest for sh curl openssl systemctl journalctl kubectl promtool amtool echo hagen";
    let is_command = |span: &&str| {
        span.split_once(' ')
            .is_some_and(|(first, _)| first.ends_with(".sh") || PROGRAMS.split(' ').any(|known| known == first))
    };
    let blocks = text
        .split("```")
        .skip(1)
        .step_by(2)
        .filter_map(|block| block.strip_prefix("sh\n"));
    let spans = text
        .split("```")
        .step_by(2)
        .flat_map(|prose| prose.split('`').skip(1).step_by(2));
    // An escaped backtick is text.
    blocks
        .chain(spans.filter(is_command).filter(|span| !span.ends_with('\\')))
        .collect()
}

#[test]
fn every_runbook_url_finds_a_page_that_leads_to_steps() {
    let mut seen = BTreeSet::new();
    for (name, tree) in &*TREES {
        let rules = tree
            .values()
            .filter(|file| file.path.ends_with(".rules.yaml") || file.path.ends_with("/monitoring.tf"));
        let lines = rules.flat_map(|file| file.text.lines());
        let urls = lines.filter(|line| line.contains("runbook_url: ") || line.trim_start().starts_with("url "));
        let alerts: BTreeSet<&str> = urls
            .map(|url| url.rsplit('/').next().unwrap().trim_end_matches(['\'', '"']))
            .collect();
        let paged = tree
            .keys()
            .filter_map(|path| path.strip_prefix("runbooks/")?.strip_suffix("/README.md"));
        assert_eq!(alerts, paged.collect(), "{name}");
        seen.extend(alerts);
        let folded: BTreeSet<String> = tree.keys().map(|path| path.to_lowercase()).collect();
        assert_eq!(folded.len(), tree.len(), "{name}: two paths differ only in case");
    }
    assert!(seen.len() > 90, "{seen:?}");
    for (path, text) in runbooks(&TREES[PLATFORM]) {
        assert!(
            !text.contains("ollow [Runbooks]") && !text.contains("$labels"),
            "{path}:\n{text}"
        );
    }
}

#[test]
fn an_alert_leads_to_the_page_of_its_cause() {
    for (alert, wanted, unwanted) in [
        ("RegionMonitoringDown", "region-us-east-1.md", "replica-lost"),
        ("StandbyRegionCutOff", "region-us-east-1.md", "region-eu-west-1"),
        (
            "StandbyRegionCutOff",
            "postgres-main/eu-west-1/network-partition.md",
            "replica-lost",
        ),
        ("EtcdQuorumLost", "postgres-main/us-east-1/primary-lost.md", "redis"),
        ("RedisMemoryHigh", "redis-sessions/eu-west-1/overload.md", "postgres"),
        ("RedisMemoryRunsOut", "redis-sessions/eu-west-1/overload.md", "postgres"),
        ("PgbouncerClientsRunOut", "postgres-main/us-east-1/overload.md", "redis"),
        (
            "PostgresTransactionIdsRunOut",
            "postgres-main/us-east-1/overload.md",
            "redis",
        ),
        ("StoreDiskFilling", "redis-sessions/us-east-1/full-disk.md", "region-"),
        ("ZoneLost", "zone.md", "region-"),
    ] {
        let text = &TREES[PLATFORM][&format!("runbooks/{alert}/README.md")].text;
        let steps = text.split_once("## What to do").unwrap().1;
        assert!(
            steps.contains(&format!("](../{wanted})")) && !steps.contains(unwanted),
            "{text}"
        );
    }
}

#[test]
fn every_link_resolves() {
    let small = one_feature_trees();
    let mut broken = BTreeMap::new();
    for (name, tree) in TREES.iter().chain(&small) {
        for file in tree.values() {
            let mut named = named_runbooks(&file.text);
            if file.text.contains("\"A deployment went wrong\"") {
                named.push("runbooks/bad-deployment.md");
            }
            for missing in named.into_iter().filter(|path| !tree.contains_key(*path)) {
                broken.insert(missing.to_owned(), format!("{name}: {}", file.path));
            }
        }

        for (path, text) in pages(tree) {
            for (file, anchor) in links(path, text) {
                if !tree.get(&file).is_some_and(|target| has_anchor(&target.text, anchor)) {
                    broken.insert(format!("{file}#{anchor}"), format!("{name}: {path}"));
                }
            }
        }
    }
    assert!(broken.is_empty(), "{broken:#?}");
}

#[test]
fn the_start_page_reaches_every_scenario_in_two_clicks() {
    for (name, tree) in &*TREES {
        let from = |path: &str| tree.get(path).map(|page| links(path, &page.text)).unwrap_or_default();
        let first = from("runbooks/README.md");
        let reached: BTreeSet<String> = first
            .iter()
            .flat_map(|(path, _)| from(path))
            .chain(first.clone())
            .map(|(path, _)| path)
            .collect();
        for (path, _) in runbooks(tree) {
            assert!(path.ends_with("/README.md") || reached.contains(path), "{name}: {path}");
            assert_eq!(tree[path].family, Family::Docs, "{path}");
        }
    }
}

#[test]
fn every_command_parses() {
    let all: BTreeSet<&str> = TREES
        .values()
        .flat_map(runbooks)
        .flat_map(|(_, text)| commands(text))
        .collect();
    assert!(all.len() > 300, "{}", all.len());
    for command in sample(all, 10) {
        let parsed = Command::new("bash").args(["-n", "-c", command]).output().unwrap();
        assert!(
            parsed.status.success(),
            "{command}\n{}",
            String::from_utf8_lossy(&parsed.stderr)
        );
    }
}

#[test]
fn commands_use_only_functions_units_and_objects_that_exist() {
    let unit = Regex::new(r"(?:--unit=|systemctl \w+ (?:--now )?)([a-z][-a-z0-9]+)").unwrap();
    let object = Regex::new(r"(?:cronjob|deployment|statefulset)/([a-z][-a-z0-9]+)").unwrap();
    for (name, tree) in &*TREES {
        let mut all = BTreeSet::new();
        for (path, text) in scenarios(tree) {
            for command in commands(text) {
                let first = command.split(' ').next().unwrap();
                let own = ["k", "e", "ctl", "sql", "run", "ask", "backrest"].contains(&first);
                assert!(
                    !own || text.contains(&format!("\n{first}() {{")),
                    "{name}: {path} does not define {first}"
                );
                all.insert(command);
            }
        }
        for command in all {
            for file in unit
                .captures_iter(command)
                .map(|found| format!("/{}.service", &found[1]))
            {
                assert!(tree.keys().any(|path| path.ends_with(&file)), "{name}: {command}");
            }
            for line in object
                .captures_iter(command)
                .map(|found| format!("\n  name: {}\n", &found[1]))
            {
                assert!(tree.values().any(|file| file.text.contains(&line)), "{name}: {command}");
            }
        }
    }
}

#[test]
fn pages_follow_the_components() {
    let has = |tree: &ArtifactSet, page: &str| tree.contains_key(&format!("runbooks/{page}.md"));
    let minimal = &TREES["tests/conformance/blueprints/patroni-minimal.yaml"];
    let hosts = &TREES["blueprints/loopback-hosts.yaml"];
    for page in [
        "lost-backups",
        "expired-certificate",
        "monitoring",
        "drill",
        "external-claude",
        "external-openai",
    ] {
        assert!(has(&TREES[PLATFORM], page) && !has(minimal, page), "{page}");
    }
    for page in [
        "zone",
        "primary-lost",
        "data-corruption",
        "bad-deployment",
        "full-disk",
        "overload",
        "network-partition",
    ] {
        assert!(
            has(minimal, page) && has(hosts, page) && !has(&TREES["tests/blueprints/pages/rules-alone.yaml"], page),
            "{page}"
        );
    }
    assert!(scenarios(hosts).all(|(_, text)| !text.contains("kubectl")));
    assert!(scenarios(minimal).all(|(_, text)| !text.contains("systemctl")));
    assert!(
        minimal["runbooks/postgres-main/home/data-corruption.md"]
            .text
            .contains("you cannot restore it")
    );
    let managed =
        render_text(MINIMAL.replace("\npostgres:\n", "\npostgres:\n  billing: {manager: rds, version: 16}\n"));
    assert!(has(&managed, "managed-postgres-billing") && !has(&managed, "postgres-billing/home/primary-lost"));
}

#[test]
fn the_incident_page_names_people_in_the_order_of_the_escalation() {
    let mut rest = TREES[PLATFORM]["runbooks/incident.md"].text.as_str();
    for part in [
        "| 1 | on-call | +1 202 555 0100 | PagerDuty | 5 min |",
        "| 2 | engineering-manager | +1 202 555 0101 |",
        "| 3 | cto | +1 202 555 0102 |",
        "The coordinator is engineering-manager.",
        "| customers | the status page | what does not work | 30 min |",
    ] {
        rest = rest
            .split_once(part)
            .unwrap_or_else(|| panic!("no `{part}` in:\n{rest}"))
            .1;
    }
    let shell = Shell::with_blueprint(&format!(
        "{MINIMAL}operations: {{contacts: {{boss: {{number: ask around}}}}}}\n"
    ));
    shell.run("validate b.yaml").exits(1).prints("must be a phone number");
}

#[test]
fn the_incident_page_suspends_the_declared_gitops_tool() {
    for (tool, command) in [
        ("flux", "`flux suspend kustomization shop-home --namespace flux-system`"),
        ("argocd", "`argocd app set argocd/shop-home --sync-policy none`"),
    ] {
        let tree = render_text(format!(
            "{MINIMAL}operations: {{gitops: {{tool: {tool}, name: 'shop-{{region}}', path: out}}}}\n"
        ));
        assert!(tree["runbooks/incident.md"].text.contains(command), "{command}");
    }
}

#[test]
fn hostile_text_stays_text() {
    let url = "https://example.com/a'b;$(false)&d";
    let updates = "operations: {updates: {all: {via: '[x](y) | <b> `z`', every: 1h}}}";
    let tree = render_text(format!(
        "{MINIMAL}external: {{odd: {{url: \"{url}?tenant=7\"}}}}\n{updates}\n"
    ));
    assert!(
        tree["runbooks/incident.md"]
            .text
            .contains(r"| all | \[x\](y) \| &lt;b&gt; \`z\` |")
    );
    // The function takes the place of curl and prints its arguments.
    let script = format!(
        "curl() {{ printf '%s\\n' \"$@\"; }}\n{}",
        commands(&tree["runbooks/external-odd.md"].text)[0]
    );
    let printed = Command::new("sh").args(["-c", &script]).output().unwrap().stdout;
    assert_eq!(String::from_utf8(printed).unwrap().lines().last(), Some(url));
}

#[test]
fn runbooks_cite_no_fact_ids() {
    for (name, tree) in TREES.iter() {
        for (path, text) in runbooks(tree) {
            let mut words = text.split(|c: char| !c.is_ascii_alphanumeric() && c != '-');
            assert_eq!(
                words.find(|word| hagen::diagnostics::facts::is_id(word)),
                None,
                "{name}: {path}"
            );
        }
    }
}

#[test]
fn runbooks_assume_neither_the_kind_nor_the_labels_of_an_adopted_workload() {
    let shell = Shell::new();
    shell.write(
        "queue.yaml",
        "apiVersion: apps/v1
kind: StatefulSet
metadata: {name: queue, namespace: shop}
spec:
  selector: {matchLabels: {app: queue}}
  template:
    metadata: {labels: {app: queue}}
    spec: {containers: [{name: main, image: 'queue:1'}]}
",
    );
    shell.run("import queue.yaml -o b.yaml").exits(0);
    shell.run("render b.yaml -o out").exits(0);
    for name in ["service-down", "bad-deployment", "overload", "incident"] {
        let text = shell.read(&format!("out/runbooks/{name}.md"));
        assert!(text.contains("Find its WORKLOAD"), "{name}");
        assert!(
            !text.contains("deployment/SERVICE") && !text.contains("name=SERVICE"),
            "{name}"
        );
    }
}
