//! The findings depend neither on the names of directories, nor on unrelated files, nor on how the files are passed.
//!
//! Each round plants random faults in the healthy system. `HAGEN_SEED` chooses other faults and names.

use std::collections::BTreeMap;
use std::fs::File;
use std::process::Stdio;

use serde_json::Value;

use super::recall::{Files, faults, healthy_system};
use crate::support::{RunResult, Shell, sample};

const ROUNDS: usize = 4;
const FAULTS_PER_ROUND: usize = 25;

/// Names that suggest a purpose.
const NAMES: &str = "base blue broken canary demo deprecated dev docs e2e lab1 legacy legacy-billing local minikube \
                     old patches prod production sandbox staging templates test tool-1.2 tutorial v1.2.0";

const UNRELATED: [(&str, &str); 7] = [
    (
        "README.md",
        "# Acme Labs Kubernetes course\n\nDeprecated, and not for production.\n",
    ),
    ("LICENSE", "All rights reserved.\n"),
    ("compose.yaml", "services:\n  wiki: {image: 'wiki:1'}\n"),
    ("wiki/Chart.yaml", "apiVersion: v2\nname: wiki\nversion: 1.0.0\n"),
    (
        "kafka.yaml",
        "apiVersion: kafka.strimzi.io/v1beta2\nkind: Kafka\nmetadata: {name: wiki, namespace: parcel}\n",
    ),
    (
        "release.yaml",
        "apiVersion: helm.toolkit.fluxcd.io/v2\nkind: HelmRelease\nmetadata: {name: wiki, namespace: wiki}\n\
         spec: {interval: 1h, chartRef: {kind: OCIRepository, name: wiki}}\n",
    ),
    (
        "application.yaml",
        "apiVersion: argoproj.io/v1alpha1\nkind: Application\nmetadata: {name: wiki, namespace: argocd}\n\
         spec: {project: default, destination: {namespace: wiki}, source: {repoURL: a.example.com, path: wiki}}\n",
    ),
];

/// A linear congruential generator: a seed gives the same rounds everywhere.
struct Random(u64);

impl Random {
    fn from_environment() -> Self {
        Self(std::env::var("HAGEN_SEED").map_or(1, |seed| seed.parse().unwrap()))
    }

    fn below(&mut self, count: usize) -> usize {
        self.0 = self.0.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
        (self.0 >> 33) as usize % count
    }

    /// Skips a fault whose lines another one has changed.
    fn faulty_system(&mut self) -> Files {
        let faults = faults();
        let mut chosen: Vec<usize> = (0..FAULTS_PER_ROUND).map(|_| self.below(faults.len())).collect();
        chosen.sort_unstable();
        chosen.dedup();
        chosen
            .into_iter()
            .fold(healthy_system(), |files, at| faults[at].plant(&files).unwrap_or(files))
    }

    /// Renames every directory but those that a Kustomization mentions.
    fn rename_directories(&mut self, files: &Files) -> Files {
        let is_listed = |part: &str| {
            files
                .iter()
                .any(|(name, text)| is_kustomization(name) && text.contains(part))
        };
        let mut free: Vec<&str> = NAMES.split(' ').filter(|name| !is_listed(name)).collect();
        let mut names = BTreeMap::new();
        let mut renamed = Files::new();
        for (path, text) in files {
            let mut parts: Vec<&str> = path.split('/').collect();
            for part in parts.iter_mut().rev().skip(1).filter(|part| !is_listed(part)) {
                let old = *part;
                let choose = || {
                    if free.is_empty() {
                        old
                    } else {
                        free.swap_remove(self.below(free.len()))
                    }
                };
                *part = *names.entry(old).or_insert_with(choose);
            }
            renamed.insert(parts.join("/"), text.clone());
        }
        renamed
    }

    fn add_unrelated(&mut self, files: &Files) -> Files {
        let mut more = files.clone();
        for (name, text) in UNRELATED {
            let neighbour = files.keys().nth(self.below(files.len())).unwrap();
            let directory = neighbour.trim_end_matches(|c| c != '/');
            more.entry(format!("{directory}{name}"))
                .or_insert_with(|| text.to_owned());
        }
        more
    }
}

fn is_kustomization(name: &str) -> bool {
    name.ends_with("kustomization.yaml")
}

/// A repository below directories whose names must not count.
struct Checkout(Shell);

impl Checkout {
    const TOP: &str = "prod/examples/repo";

    fn new(files: &Files) -> Self {
        let shell = Shell::new();
        files
            .iter()
            .for_each(|(name, text)| shell.write(&format!("{}/{name}", Self::TOP), text));
        shell.git(&format!("init -q {}", Self::TOP)).exits(0);
        Self(shell)
    }

    /// The rule and level of each finding. A conflict is reported at the later of two files, so places may differ.
    fn findings(&self, flags: &str, input: Stdio) -> Vec<String> {
        let mut command = self.0.command(&format!("check --format json {flags}"));
        let output = command
            .current_dir(self.0.path().join(Self::TOP))
            .stdin(input)
            .output()
            .unwrap();
        let result = RunResult::new(flags, output);
        if result.err.contains("no file of a supported kind") {
            return vec!["unsupported".to_owned()];
        }
        let report: Value = serde_json::from_str(&result.out).expect(&result.err);
        let describe = |finding: &Value| ["id", "level"].map(|key| finding[key].as_str().unwrap()).join(" ");
        report["findings"].as_array().unwrap().iter().map(describe).collect()
    }

    fn check(&self, flags: &str) -> Vec<String> {
        self.findings(flags, Stdio::null())
    }

    fn check_piped(&self, text: &str) -> Vec<String> {
        self.0.write("piped", text);
        self.findings("--files -", File::open(self.0.path().join("piped")).unwrap().into())
    }
}

/// Describes the findings that were gained and lost, if any.
fn difference(way: &str, expected: &[String], found: &[String]) -> Option<String> {
    let mut counts: BTreeMap<&String, i32> = BTreeMap::new();
    expected
        .iter()
        .for_each(|finding| *counts.entry(finding).or_default() -= 1);
    found
        .iter()
        .for_each(|finding| *counts.entry(finding).or_default() += 1);
    counts.retain(|_, count| *count != 0);
    (!counts.is_empty()).then(|| format!("{counts:?} {way}"))
}

#[test]
fn a_system_gets_the_same_findings_in_every_way() {
    let mut random = Random::from_environment();
    let mut differences = Vec::new();
    for round in sample(0..ROUNDS, ROUNDS) {
        let files = random.faulty_system();
        let checkout = Checkout::new(&files);
        let expected = checkout.check("--files .");
        assert!(expected.len() > 1, "{expected:?}");
        let names = files.keys().rev().cloned().collect::<Vec<_>>().join(" ");
        let absolute = checkout.0.path().join(Checkout::TOP);
        for (way, found) in [
            ("by name", checkout.check(&format!("--files {names}"))),
            ("by hook", checkout.check(&format!("--changed --files {names}"))),
            (
                "by absolute path",
                checkout.check(&format!("--files {}", absolute.display())),
            ),
            (
                "renamed",
                Checkout::new(&random.rename_directories(&files)).check("--files ."),
            ),
            (
                "with unrelated files",
                Checkout::new(&random.add_unrelated(&files)).check("--files ."),
            ),
        ] {
            differences.extend(difference(&format!("{way}, round {round}"), &expected, &found));
        }
    }
    assert!(differences.is_empty(), "{}", differences.join("\n"));
}

#[test]
fn a_pipe_gets_the_findings_of_its_files() {
    let mut files = Random::from_environment().faulty_system();
    files.retain(|name, _| !is_kustomization(name));
    let (manifests, mut others): (Files, Files) = files
        .into_iter()
        .partition(|(_, text)| text.lines().any(|line| line.starts_with("apiVersion:")));
    let short = [
        ("postgresql.conf", "fsync = off\n"),
        (
            "haproxy.cfg",
            "backend primary\n  option httpchk OPTIONS/master\n  server a 10.0.1.1:5432 check port 8008\n",
        ),
        (
            "sentinel.conf",
            "port 26379\ndir /tmp\nsentinel monitor a 10.0.1.1 6379 1\nsentinel auth-pass a hunter2\n",
        ),
    ];
    others.extend(short.map(|(name, text)| (name.to_owned(), text.to_owned())));
    let checkout = Checkout::new(&others);
    let compare = |(name, text): (&String, &String)| {
        difference(
            name,
            &checkout.check(&format!("--files {name}")),
            &checkout.check_piped(text),
        )
    };
    let mut differences: Vec<String> = sample(&others, 3).into_iter().filter_map(compare).collect();
    let checkout = Checkout::new(&manifests);
    let stream = manifests.into_values().collect::<Vec<_>>().join("---\n");
    differences.extend(difference(
        "manifests",
        &checkout.check("--files ."),
        &checkout.check_piped(&stream),
    ));
    assert!(differences.is_empty(), "{}", differences.join("\n"));
}

#[test]
fn a_hook_sees_the_objects_in_other_directories() {
    let mut files = healthy_system();
    files.retain(|name, _| name.starts_with("kubernetes/"));
    let budget = "apiVersion: policy/v1\nkind: PodDisruptionBudget\nmetadata: {name: all, namespace: parcel}\n\
                  spec: {minAvailable: 500, selector: {matchLabels: {app: web}}}\n";
    files.insert("budgets/all.yaml".to_owned(), budget.to_owned());
    let checkout = Checkout::new(&files);
    let expected = checkout.check("--files .");
    assert_ne!(expected, checkout.check("--files budgets"));
    assert_eq!(expected, checkout.check("--changed --files budgets/all.yaml"));
}
