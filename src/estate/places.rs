//! Which files may be for one cluster. A collection holds systems, or samples, that have nothing to do with each other.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::Estate;
use super::kustomize::{Kustomize, applied_paths};
use super::objects::{list_at, objects, text_at};

/// Where files lie, and what kustomize puts together.
#[derive(Debug, Default)]
pub struct Places {
    /// The names of the directories that each file lies in.
    directories: Arc<Vec<Vec<String>>>,
    /// What is built, by the numbers of the Kustomizations that lead to a file.
    built: BTreeMap<u32, BTreeSet<usize>>,
    /// What stands in a directory and below it.
    below: BTreeMap<Vec<String>, Below>,
    /// How many directories at the front of each file's name say nothing of it: those that were named, or else those of all files.
    front: Vec<usize>,
    /// The directories of which most workloads are made to show something, by their names or images.
    shows: BTreeSet<Vec<String>>,
    /// The files in which a test says what it expects to find in a cluster, or gives a policy its input.
    assertions: BTreeSet<u32>,
    /// The files of the bases that no overlay uses.
    spare: BTreeSet<u32>,
}

/// Names of directories that hold what is shown, tried out or put aside, and run by nobody. `training` is none: models are trained there.
const SAMPLES: [&str; 26] = [
    "demo",
    "demos",
    "deprecated",
    "e2e",
    "episode",
    "example",
    "examples",
    "exercises",
    "fixtures",
    "hands-on",
    "labs",
    "lesson",
    "old",
    "playground",
    "practice",
    "scratch",
    "quickstart",
    "quickstarts",
    "sample",
    "samples",
    "test",
    "testdata",
    "tests",
    "tutorial",
    "tutorials",
    "workshop",
];

/// What stands in a directory and below it.
#[derive(Debug, Default)]
struct Below {
    /// Whether anything there runs pods.
    runs: bool,
    /// The namespaces that are written there.
    namespaces: BTreeSet<String>,
}

/// Names of directories whose files programs are tested with: nobody applies them.
const INPUTS: [&str; 6] = ["__fixtures__", "fixtures", "golden", "test-data", "test_data", "testdata"];

/// Whether kuttl or Chainsaw compares a cluster with the partial objects in a file: `00-assert.yaml`, `02-errors.yaml`.
fn is_assertion(path: &str) -> bool {
    let name = path.rsplit('/').next().unwrap_or(path);
    let step = name.trim_start_matches(|c: char| c.is_ascii_digit());
    let word = step.trim_start_matches('-').split(['-', '.']).next();
    word == Some("assert") || step != name && word == Some("errors")
}

impl Places {
    /// Those of these files.
    pub fn of(estate: &Estate) -> Self {
        let directory = |name: &str| {
            let mut parts: Vec<String> = name.split('/').map(str::to_owned).collect();
            parts.pop();
            parts
        };
        let all = || Arc::new(estate.sources.iter().map(|source| directory(&source.name)).collect());
        let directories = Arc::clone(estate.shared.directories.get_or_init(all));
        let mut below: BTreeMap<Vec<String>, Below> = BTreeMap::new();
        for object in objects(estate) {
            let runs = object.template().is_some_and(|template| {
                list_at(template, &["spec", "containers"]).any(|container| container.get("image").is_some())
            });
            let namespace = text_at(object.node, &["metadata", "namespace"]);
            let Some(parts) = directories.get(object.node.span.file as usize) else { continue };
            for depth in 1..=parts.len() {
                let found = below.entry(parts[..depth].to_vec()).or_default();
                found.runs |= runs;
                if let Some(namespace) = namespace.filter(|namespace| !found.namespaces.contains(*namespace)) {
                    found.namespaces.insert(namespace.to_owned());
                }
            }
        }
        let mut built: BTreeMap<u32, BTreeSet<usize>> = BTreeMap::new();
        let builds = Kustomize::of(estate).built();
        let spare = spare_bases(estate, &builds, &directories);
        for (number, files) in builds.into_iter().enumerate() {
            files.into_iter().for_each(|file| {
                built.entry(file).or_default().insert(number);
            });
        }
        let shared = shared(&directories);
        let front = (0..directories.len()).map(|file| estate.named(file as u32).unwrap_or(shared)).collect();
        let shows = shows(estate, &directories);
        let mut assertions: BTreeSet<u32> =
            estate.matching("assertions", |source| is_assertion(&source.name)).iter().copied().collect();
        // The files beside a test of Kyverno or Gatekeeper break their policies on purpose.
        let is_suite = |text: &str| {
            ["apiVersion: cli.kyverno.io/", "apiVersion: test.gatekeeper.sh/"].iter().any(|own| text.contains(own))
        };
        let suites = estate.search("policy tests", |source| {
            !source.name.ends_with(".md") && is_suite(&source.text) && !source.name.contains("prod")
        });
        let suites: BTreeSet<&str> = suites.iter().map(|(source, _)| split(&source.name).0).collect();
        let beside = estate.sources.iter().zip(0u32..).filter(|(source, _)| suites.contains(split(&source.name).0));
        assertions.extend(beside.map(|(_, file)| file));
        Self { directories, built, below, front, shows, assertions, spare }
    }

    /// The names of the directories of a file below what was named.
    pub fn own(&self, file: u32) -> &[String] {
        let front = self.front.get(file as usize).copied().unwrap_or_default();
        self.directories.get(file as usize).and_then(|parts| parts.get(front..)).unwrap_or_default()
    }

    /// Whether a Kustomization leads to a file.
    pub fn is_built(&self, file: u32) -> bool {
        self.built.contains_key(&file)
    }

    /// The numbers of the builds that a file is part of.
    pub fn builds(&self, file: u32) -> impl Iterator<Item = usize> {
        self.built.get(&file).into_iter().flatten().copied()
    }

    /// Whether a file is in a base that no overlay uses, although overlays use other bases.
    pub fn is_spare(&self, file: u32) -> bool {
        self.spare.contains(&file)
    }

    /// Whether a file is built, and only ever together with one of these.
    pub fn is_built_only_with(&self, file: u32, others: &[u32]) -> bool {
        let has_one = |build: &usize| {
            others.iter().filter_map(|other| self.built.get(other)).any(|builds| builds.contains(build))
        };
        self.built.get(&file).is_some_and(|builds| builds.iter().all(has_one))
    }

    /// How many directories two files both lie in.
    pub fn nearness(&self, one: u32, other: u32) -> usize {
        let parts = |file: u32| self.directories.get(file as usize).into_iter().flatten();
        parts(one).zip(parts(other)).take_while(|(one, other)| one == other).count()
    }

    /// Whether a file is what a program is tested with.
    pub fn is_input(&self, file: u32) -> bool {
        self.assertions.contains(&file) || self.own(file).iter().any(|part| INPUTS.contains(&part.as_str()))
    }

    /// Whether a file lies among examples or tests, by the whole names of directories below what was named, or beside workloads
    /// that are called so: nobody's requests depend on it. A number does not count: `lesson-3`.
    pub fn is_sample(&self, file: u32) -> bool {
        self.directories.get(file as usize).is_some_and(|directory| self.shows.contains(directory))
            || self.is_marked_sample(file)
    }

    /// Whether the name of one of its directories makes a file an example or a test.
    pub(super) fn is_marked_sample(&self, file: u32) -> bool {
        let number = |c: char| c.is_ascii_digit() || matches!(c, '-' | '_' | '.');
        let mut names = self.own(file).iter().map(|name| name.trim_matches(number));
        names.any(|name| SAMPLES.iter().any(|sample| name.eq_ignore_ascii_case(sample)))
    }

    /// Whether two files are for different clusters, as far as their places say. Where Kustomizations lead to both, one of them must
    /// lead to both; otherwise two directories side by side that each run pods are two systems, unless they name a common namespace.
    pub fn are_apart(&self, one: u32, other: u32) -> bool {
        if one == other {
            return false;
        }
        if let (Some(one), Some(other)) = (self.built.get(&one), self.built.get(&other)) {
            return one.is_disjoint(other);
        }
        let (Some(one), Some(other)) = (self.directories.get(one as usize), self.directories.get(other as usize))
        else {
            return false;
        };
        let common = one.iter().zip(other).take_while(|(one, other)| one == other).count();
        let child = |parts: &[String]| self.below.get(parts.get(..=common)?);
        match (child(one), child(other)) {
            (Some(one), Some(other)) => one.runs && other.runs && one.namespaces.is_disjoint(&other.namespaces),
            // One lies in the other's directory.
            _ => false,
        }
    }
}

/// Why a finding in a file of [`Places::is_spare`] is lowered.
pub const SPARE_BASE: &str = "overlays use the bases beside this one, but not this one";

/// The files that are built only by Kustomizations in a directory below `base`. None if Flux, Argo CD or a script applies a base.
fn spare_bases(estate: &Estate, builds: &[BTreeSet<u32>], directories: &[Vec<String>]) -> BTreeSet<u32> {
    let is_base = |name: &str| matches!(name, "base" | "bases");
    let is_below = |file: &u32| {
        directories.get(*file as usize).is_some_and(|own| own.iter().rev().skip(1).any(|name| is_base(name)))
    };
    let (alone, overlays): (Vec<_>, Vec<_>) = builds.iter().partition(|build| build.iter().all(is_below));
    let used: BTreeSet<u32> = overlays.into_iter().flatten().copied().filter(is_below).collect();
    let names_a_base = |path: &str| path.split([' ', '/']).any(is_base);
    let commands = || {
        estate
            .deploying_texts()
            .into_iter()
            .flat_map(str::lines)
            .filter(|line| line.contains("kubectl") || line.contains("kustomize"))
    };
    if used.is_empty() || applied_paths(estate).into_iter().chain(commands()).any(names_a_base) {
        return BTreeSet::new();
    }
    alone.into_iter().flatten().copied().filter(|file| !used.contains(file)).collect()
}

/// The directory of a file with its final `/`, and its name.
pub(crate) fn split(path: &str) -> (&str, &str) {
    path.split_at(path.rfind('/').map_or(0, |slash| slash + 1))
}

/// Whether the name of a workload, or of an image without its registry, says that it is made to show something.
fn is_shown(name: &str) -> bool {
    const PARTS: [&str; 6] = ["demos", "example", "guestbook", "helloworld", "sample", "tutorial"];
    const WORDS: [&str; 6] = ["demo", "echo", "hello", "podinfo", "quickstart", "whoami"];
    PARTS.iter().any(|part| name.contains(part))
        || name.split(['-', '_', '.', '/', ':']).any(|word| WORDS.contains(&word) || word.ends_with("demo"))
}

/// The directories of which most workloads are made to show something. Official images, such as a database beside it, say
/// nothing of either.
fn shows(estate: &Estate, directories: &[Vec<String>]) -> BTreeSet<Vec<String>> {
    let mut counts: BTreeMap<&[String], (usize, usize)> = BTreeMap::new();
    for object in objects(estate) {
        let Some(template) = object.template() else { continue };
        let Some(directory) = directories.get(object.node.span.file as usize) else { continue };
        for image in list_at(template, &["spec", "containers"]).filter_map(|container| text_at(container, &["image"])) {
            let registry = |host: &str| host.contains(['.', ':']);
            let path = image.split_once('/').filter(|(host, _)| registry(host)).map_or(image, |(_, path)| path);
            // `example/api` is how people hide the name of their firm, as with `example.com`.
            let shown = is_shown(path.strip_prefix("example/").unwrap_or(path)) || is_shown(object.name());
            let (samples, all) = counts.entry(directory.as_slice()).or_default();
            *samples += usize::from(shown);
            *all += usize::from(shown || image.contains('/'));
        }
    }
    let most = counts.into_iter().filter(|(_, (samples, all))| *samples > 0 && samples * 2 > *all);
    most.map(|(directory, _)| directory.to_vec()).collect()
}

/// How many directories at the front all files lie in.
fn shared(directories: &[Vec<String>]) -> usize {
    let Some((first, rest)) = directories.split_first() else { return 0 };
    // Here: whatever its directories are called, all of them lie below.
    if first.first().is_some_and(|name| name == ".") {
        return 1;
    }
    rest.iter().fold(first.len(), |shared, other| {
        first.iter().zip(other).take(shared).take_while(|(one, other)| one == other).count()
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_called_an_example_makes_its_directory_one() {
        let pod = |name: &str, image: &str| {
            format!(
                "{{apiVersion: v1, kind: Pod, metadata: {{name: {name}}}, spec: {{containers: [{{image: \"{image}\"}}]}}}}"
            )
        };
        let files = [
            ("vote/web.yaml", pod("web", "dockersamples/vote:1")),
            ("vote/db.yaml", pod("db", "postgres:17")),
            ("shop/web.yaml", pod("web", "registry.example.com/shop/web:1")),
            ("shop/api.yaml", pod("api", "registry.example.com/shop/api:1")),
            ("shop/hello.yaml", pod("hello", "registry.example.com/shop/hello:1")),
        ];
        let places = Places::of(&Estate::read(files.map(|(name, text)| (name.to_owned(), text))));
        assert_eq!([0, 1, 2, 3, 4].map(|file| places.is_sample(file)), [true, true, false, false, false]);
    }

    #[test]
    fn an_example_is_one_below_what_was_named() {
        let text = "{apiVersion: v1, kind: Service, metadata: {name: a}}";
        let files = ["tests/shop/a.yaml", "tests/shop/examples/b.yaml", "tests/shop/live/02-demo/c.yaml"];
        let read = |files: &[&str]| Estate::read(files.iter().map(|name| ((*name).to_owned(), text.to_owned())));
        let places = Places::of(&read(&files));
        assert_eq!([0, 1, 2].map(|file| places.is_sample(file)), [false, true, true]);
        // What else is read changes nothing, and a word in a name is no name.
        let files = ["tests/shop/a.yaml", "tests/shop/examples/b.yaml", "tests/shop/load-test/c.yaml", "other/d.yaml"];
        let places = Places::of(&read(&files).below(&["tests/shop/".to_owned(), "other/d.yaml".to_owned()]));
        assert_eq!([0, 1, 2, 3].map(|file| places.is_sample(file)), [false, true, false, false]);
    }

    #[test]
    fn samples_side_by_side_are_apart_and_parts_of_a_system_are_not() {
        let pod = |namespace: &str| {
            format!(
                "{{apiVersion: v1, kind: Pod, metadata: {{name: a{namespace}}}, spec: {{containers: [{{image: a:1}}]}}}}"
            )
        };
        let rest = "{apiVersion: v1, kind: Service, metadata: {name: a}}".to_owned();
        let kustomization = |path: &str| format!("resources: [{path}]\n");
        let files = [
            ("one/pod.yaml", pod("")),
            ("one/deep/service.yaml", rest.clone()),
            ("two/pod.yaml", pod("")),
            ("services/service.yaml", rest.clone()),
            ("three/pod.yaml", pod(", namespace: shop")),
            ("four/pod.yaml", pod(", namespace: shop")),
            ("base/pod.yaml", pod("")),
            ("base/kustomization.yaml", kustomization("pod.yaml")),
            ("live/service.yaml", rest),
            ("live/kustomization.yaml", kustomization("../base, service.yaml")),
            ("other/pod.yaml", pod("")),
            ("other/kustomization.yaml", kustomization("pod.yaml")),
        ];
        let names: Vec<&str> = files.iter().map(|(name, _)| *name).collect();
        let places = Places::of(&Estate::read(files.iter().map(|(name, text)| ((*name).to_owned(), text.clone()))));
        let apart = |one: &str, other: &str| {
            let index = |name: &str| names.iter().position(|known| *known == name).unwrap() as u32;
            places.are_apart(index(one), index(other))
        };
        assert!(apart("one/pod.yaml", "two/pod.yaml") && apart("one/deep/service.yaml", "two/pod.yaml"));
        assert!(!apart("one/pod.yaml", "one/deep/service.yaml") && !apart("one/pod.yaml", "services/service.yaml"));
        assert!(!apart("three/pod.yaml", "four/pod.yaml"), "they name one namespace");
        assert!(!apart("base/pod.yaml", "live/service.yaml"), "one Kustomization leads to both");
        assert!(apart("base/pod.yaml", "other/pod.yaml"));
    }
}
