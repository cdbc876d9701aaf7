//! The rules: each with blueprints that it finds something in, at the very line, and others that it passes.
//!
//! `tests/rules/ID/fail*.yaml` says `# expect: ID` on the lines that must be pointed at; `pass*.yaml` says nothing. A
//! fixture is a whole blueprint, or an overlay on `tests/rules/base.yaml`, in which no rule finds anything.
//! `tests/rules/messages.txt` records the level and the message of every finding.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use hagen::blueprint::explain::explain;
use hagen::blueprint::load::{Input, Loaded};
use hagen::diagnostics::{Diagnostic, Level, Place};
use hagen::document::{Document, Node, NodeKind, Span};
use hagen::loading::load;
use hagen::render::{ArtifactKind, Engine, Selection, render};
use hagen::rules::{self, Check, Group, HEADINGS, Rule};
use hagen::scan::FileSet;

use crate::support::parse_upgraded;
use crate::support::{assert_snapshot, fixture, is_full_sweep, marks, sample, shipped};

fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/rules")
}

fn load_fixture(path: &Path) -> Loaded {
    let input = |path: &Path| Input {
        name: path.display().to_string(),
        text: std::fs::read_to_string(path).unwrap(),
        directory: None,
    };
    let fixture = input(path);
    let overlay = fixture.text.contains("\nkind: Overlay") || fixture.text.starts_with("kind: Overlay");
    let inputs = if overlay {
        vec![input(&root().join("base.yaml")), fixture]
    } else {
        vec![fixture]
    };
    load(&parse_upgraded(inputs), 0, None)
}

/// Whether a fixture is a blueprint; others are files that somebody wrote by hand.
fn is_blueprint(path: &Path) -> bool {
    path.is_file()
        && std::fs::read_to_string(path)
            .unwrap()
            .contains("apiVersion: hagen.dev/")
}

/// Returns the file name, the line, and the level and message of each finding of a rule.
fn run_rule(path: &Path, id: &str) -> Vec<(String, usize, String)> {
    let (findings, document) = if is_blueprint(path) {
        let loaded = load_fixture(path);
        let blueprint = loaded
            .blueprint
            .as_ref()
            .unwrap_or_else(|| panic!("{}: {:#?}", path.display(), loaded.problems));
        let findings = rules::check(blueprint);
        assert_edits_remove_findings(path, &loaded.document, &findings, id);
        (findings, loaded.document)
    } else {
        let text = |file: PathBuf| (file.display().to_string(), std::fs::read_to_string(&file).unwrap());
        let file_set = FileSet::read(fixture(path).into_iter().map(text));
        assert!(
            file_set.problems.is_empty() && file_set.unknown.len() < file_set.sources.len(),
            "{}: {:?}",
            path.display(),
            file_set.problems
        );
        let findings = rules::check_files(&file_set);
        let root = Node {
            span: Span::default(),
            kind: NodeKind::Map(Vec::new()),
        };
        (
            findings,
            Document {
                sources: std::sync::Arc::unwrap_or_clone(file_set.sources),
                root,
            },
        )
    };
    let place = |finding: Diagnostic| {
        let span = document.span(&finding.primary.place);
        let source = &document.sources[span.file as usize];
        let file = Path::new(&source.name)
            .file_name()
            .unwrap()
            .to_string_lossy()
            .into_owned();
        let message = format!("{:?}: {}", finding.level, finding.title);
        (
            file,
            source.position(span.start).line,
            message.replace(&format!("{}/", root().display()), ""),
        )
    };
    findings
        .into_iter()
        .filter(|finding| finding.id == id)
        .map(place)
        .collect()
}

/// Returns the file names and lines that a fixture marks for a rule.
fn expected_locations(path: &Path, id: &str) -> BTreeSet<(String, usize)> {
    marks(path)
        .into_iter()
        .filter(|(_, _, marked)| marked == id)
        .map(|(file, line, _)| (file, line))
        .collect()
}

#[test]
fn every_rule_finds_what_its_fixtures_say_and_nothing_else() {
    let mut messages = String::new();
    let mut failures = Vec::new();
    let sampled = sample(rules::all(), 11);
    for rule in &sampled {
        let directory = root().join(rule.id);
        let Ok(entries) = std::fs::read_dir(&directory) else {
            failures.push(format!("{}: no fixtures", rule.id));
            continue;
        };
        let mut paths: Vec<PathBuf> = entries.map(|entry| entry.unwrap().path()).collect();
        paths.sort();
        let mut pass = 0;
        let mut fail = 0;
        for path in paths {
            let name = path.file_name().unwrap().to_string_lossy().into_owned();
            let mut found = run_rule(&path, rule.id);
            let expected = expected_locations(&path, rule.id);
            found.sort();
            for (file, line, message) in &found {
                let place = if *file == name {
                    name.clone()
                } else {
                    format!("{name}/{file}")
                };
                messages += &format!("{}/{place}:{line}: {message}\n", rule.id);
            }
            let found: BTreeSet<_> = found.into_iter().map(|(file, line, _)| (file, line)).collect();
            if name.starts_with("fail") {
                fail += 1;
                assert!(!expected.is_empty(), "{}/{name} expects nothing", rule.id);
            } else {
                pass += 1;
                assert!(name.starts_with("pass") && expected.is_empty(), "{}/{name}", rule.id);
            }
            if found != expected {
                failures.push(format!("{}/{name}: expected {expected:?}, found {found:?}", rule.id));
            }
        }
        if pass == 0 || fail == 0 {
            failures.push(format!("{}: {fail} failing and {pass} passing fixtures", rule.id));
        }
    }
    assert!(failures.is_empty(), "{}", failures.join("\n"));
    let snapshot = root().join("messages.txt");
    if is_full_sweep() {
        assert_snapshot(&snapshot, &messages);
    } else {
        let recorded = std::fs::read_to_string(snapshot).unwrap();
        let is_sampled = |line: &&str| sampled.iter().any(|rule| line.starts_with(rule.id));
        let expected = Vec::from_iter(recorded.lines().filter(is_sampled));
        assert_eq!(Vec::from_iter(messages.lines()), expected, "`just bless` rewrites them");
    }
}

/// Applies the edits that a rule's findings offer, and asserts that the rule then offers no more.
fn assert_edits_remove_findings(path: &Path, document: &Document, findings: &[Diagnostic], id: &str) {
    let offers = |finding: &Diagnostic| finding.edit.clone().filter(|_| finding.id == id);
    if !findings.iter().any(|finding| offers(finding).is_some()) {
        return;
    }
    let shell = crate::support::Shell::empty();
    let names = Vec::from_iter((0..document.sources.len()).map(|file| format!("{file}.yaml")));
    for (name, source) in names.iter().zip(&document.sources) {
        shell.write(name, &source.text);
    }
    shell.run(&format!("upgrade {}", names.join(" "))).exits(0);
    shell.run(&format!("check --fix {}", names.join(" "))).prints(": fixed");

    let texts = names.iter().map(|name| Input {
        name: name.clone(),
        text: shell.read(name),
        directory: None,
    });
    let after = load(&parse_upgraded(texts.collect()), 0, None);
    let blueprint = after
        .blueprint
        .as_ref()
        .unwrap_or_else(|| panic!("{}: {:#?}", path.display(), after.problems));
    assert_eq!(
        rules::check(blueprint).iter().filter_map(offers).count(),
        0,
        "{}: still there",
        path.display()
    );
}

#[test]
fn no_rule_finds_anything_in_the_base_of_the_fixtures() {
    let loaded = load_fixture(&root().join("base.yaml"));
    let blueprint = loaded
        .blueprint
        .as_ref()
        .unwrap_or_else(|| panic!("{:#?}", loaded.problems));
    let found: Vec<String> = rules::check(blueprint)
        .into_iter()
        .map(|f| format!("{}: {}", f.id, f.title))
        .collect();
    assert!(found.is_empty(), "{found:#?}");
}

#[test]
fn the_catalogue_is_whole() {
    let source = Path::new(env!("CARGO_MANIFEST_DIR")).join("src/rules");
    let mut ids = BTreeSet::new();
    let mut listed = BTreeSet::new();
    for rule in rules::all() {
        let id = rule.id;
        let file = format!("{}/{}.rs", rule.group.name(), rule.name.replace('-', "_"));
        assert!(ids.insert(id), "{id} stands twice");
        assert!(
            id.len() == 5 && id.starts_with(rule.group.prefix()),
            "{id} is in {}",
            rule.group.name()
        );
        assert!(source.join(&file).is_file(), "{id}: no {file}");
        assert!(
            rule.name
                .bytes()
                .all(|b| b.is_ascii_lowercase() || b == b'-' || b.is_ascii_digit()),
            "{}",
            rule.name
        );
        assert!(
            rule.summary().ends_with('.'),
            "{id}: the first line of its documentation is a sentence"
        );
        for heading in HEADINGS {
            assert!(
                !rule.section(heading).is_empty(),
                "{id}: `# {heading}` is missing in {file}"
            );
        }
        assert_eq!(
            rule.section("Example").matches("```").count() % 2,
            0,
            "{id}: the example is cut off"
        );
        for field in rule.fields {
            assert!(explain(field).is_ok(), "{id}: there is no field `{field}`");
        }
        listed.insert(file);
    }
    for group in Group::ALL {
        for entry in std::fs::read_dir(source.join(group.name())).unwrap() {
            let path = entry.unwrap().path();
            let name = path.file_name().unwrap().to_string_lossy();
            if std::fs::read_to_string(&path).is_ok_and(|text| text.contains(" RULE: Rule")) {
                let file = format!("{}/{name}", group.name());
                assert!(listed.contains(&file), "{file} is not in the list of its family");
            }
        }
    }
    for entry in std::fs::read_dir(root())
        .unwrap()
        .map(|entry| entry.unwrap())
        .filter(|e| e.path().is_dir())
    {
        let name = entry.file_name().to_string_lossy().into_owned();
        assert!(ids.contains(name.as_str()), "tests/rules/{name} is for no rule");
    }
}

/// Runs every file rule on the rendered trees of the shipped blueprints.
#[test]
fn no_rule_finds_anything_in_what_is_rendered() {
    let engine = Engine::embedded().unwrap();
    let mut found = Vec::new();
    // From the end, because the first blueprint is by far the largest.
    for (name, blueprint) in sample(shipped().into_iter().rev(), 4) {
        let set = render(&blueprint, &engine, &Selection::default()).unwrap();
        // Tests of alerts are full of what must fire.
        let read = set
            .into_values()
            .filter(|artifact| artifact.kind != ArtifactKind::PrometheusTests);
        // A restore by hand makes a temporary copy, which rightly has neither a standby nor a backup.
        let read = read.filter(|artifact| artifact.template != "cloudnative-pg/by-hand/restore.yaml.tera");
        let file_set = FileSet::read(read.map(|artifact| (artifact.path, artifact.text)));
        // The rules read no Terraform, which is all that a system on Cloud Run has.
        assert!(
            file_set.files.len() > 3 || blueprint.spec.platform.google.is_some(),
            "{name}: {}",
            file_set.files.len()
        );
        found.extend(
            file_set
                .problems
                .iter()
                .map(|problem| format!("{name}: {}", problem.title)),
        );
        // The blueprint's waivers also cover its rendered files.
        let waived: BTreeSet<&str> = blueprint
            .spec
            .policy
            .waive
            .iter()
            .map(|waiver| waiver.rule.as_str())
            .collect();
        for finding in rules::check_files(&file_set)
            .into_iter()
            .filter(|finding| !waived.contains(&*finding.id))
        {
            let Place::Span(span) = finding.primary.place else {
                panic!("{}: a place in a file", finding.id)
            };
            let source = &file_set.sources[span.file as usize];
            let line = source.position(span.start).line;
            found.push(format!(
                "{name}: {}:{line}: {}: {}",
                source.name, finding.id, finding.title
            ));
        }
    }
    assert!(found.is_empty(), "{}", found.join("\n"));
}

/// The first block of the example of a rule: its language and its text.
fn example(rule: &Rule) -> (&'static str, &'static str) {
    let block = rule.section("Example").split("```").nth(1).unwrap_or_default();
    block.split_once('\n').unwrap_or_default()
}

/// Rules whose example shows that something is not written: laid over the base of the fixtures, it is there.
const LEFT_OUT: [&str; 21] = [
    "AL008", "AL012", "AL015", "AL018", "AL120", "BK007", "BK013", "BK016", "DN013", "DN017", "K8014", "PG007",
    "PG016", "PG201", "RB001", "RB008", "RD010", "TG003", "TG004", "TG006", "TG011",
];

/// Rules whose example is of a hand-written file, although they look at blueprints as well.
const OF_FILES: [&str; 1] = ["RT004"];

#[test]
fn what_an_example_shows_is_of_the_language_and_is_found() {
    let base = std::fs::read_to_string(root().join("base.yaml")).unwrap();
    let mut failures = Vec::new();
    let mut held = 0;
    let mut left_out = BTreeSet::new();
    let sampled = sample(rules::all(), 7);
    for rule in &sampled {
        let (language, text) = example(rule);
        if matches!(rule.check, Check::Files(_)) || OF_FILES.contains(&rule.id) {
            let file_set = FileSet::read([(format!("example.{language}"), text.to_owned())]);
            let problems = file_set
                .problems
                .iter()
                .map(|problem| format!("{}: {}", rule.id, problem.title));
            failures.extend(problems);
            continue;
        }
        let input = |name: &str, text: String| Input {
            name: name.to_owned(),
            text,
            directory: None,
        };
        let example = input(
            "example.yaml",
            format!("apiVersion: hagen.dev/v1\nkind: Overlay\n{text}"),
        );
        let loaded = load(
            &parse_upgraded(vec![input("base.yaml", base.clone()), example]),
            0,
            None,
        );
        match &loaded.blueprint {
            // A part of a blueprint that needs more to be one: its fields are the language's, at least.
            None => {
                let unknown = loaded
                    .problems
                    .iter()
                    .filter(|problem| ["BP001", "BP007"].contains(&&*problem.id));
                failures.extend(unknown.map(|problem| format!("{}: {}", rule.id, problem.title)));
            }
            Some(blueprint) if rules::check(blueprint).iter().any(|finding| finding.id == rule.id) => held += 1,
            Some(_) => {
                left_out.insert(rule.id);
            }
        }
    }
    assert!(failures.is_empty(), "{}", failures.join("\n"));
    let mut expected = BTreeSet::from(LEFT_OUT);
    expected.retain(|id| is_full_sweep() || sampled.iter().any(|rule| rule.id == *id));
    assert_eq!(left_out, expected);
    assert!(held > if is_full_sweep() { 50 } else { 5 }, "{held}");
}

#[test]
fn a_risk_is_a_warning_unless_it_refutes_a_target() {
    for (id, level) in [
        ("K8021", Level::Warning),
        ("K8024", Level::Warning),
        ("PG015", Level::Error),
    ] {
        assert_eq!(rules::find(id).unwrap().level, Level::Warning);
        let found = rules::check(&load_fixture(&root().join(id).join("fail.yaml")).blueprint.unwrap());
        assert_eq!(found.iter().find(|found| found.id == id).unwrap().level, level, "{id}");
    }
}
