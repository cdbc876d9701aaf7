//! Shared test helpers.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::{LazyLock, Mutex};

use hagen::blueprint::{Blueprint, load};
use hagen::render::{ArtifactSet, Engine, Selection, render};

mod objects;
mod recording;
mod shell;
mod sweep;

pub(crate) use recording::{Recording, run_once, with_tree};
pub use shell::{RunResult, Shell, hagen_command};
pub(crate) use sweep::{is_full_sweep, list_as_sweep, sample};

/// Whether to rewrite the expected files. In CI that would make every comparison pass.
pub fn is_blessing() -> bool {
    let bless = std::env::var("HAGEN_BLESS").is_ok_and(|value| value == "1");
    assert!(
        !(bless && std::env::var("CI").is_ok_and(|value| value == "true")),
        "HAGEN_BLESS is set in CI"
    );
    bless
}

#[track_caller]
pub fn assert_snapshot(path: &Path, actual: &str) {
    if is_blessing() {
        std::fs::write(path, actual).unwrap();
    }
    let expected = std::fs::read_to_string(path).unwrap_or_default();
    let diff = similar::TextDiff::from_lines(expected.as_str(), actual);
    assert!(
        expected == actual,
        "{} differs; `just bless` rewrites it:\n{}",
        path.display(),
        diff.unified_diff()
    );
}

pub fn render_blueprint(blueprint: &Blueprint) -> ArtifactSet {
    static ENGINE: LazyLock<Engine> = LazyLock::new(|| Engine::embedded().unwrap());
    render(blueprint, &ENGINE, &Selection::default()).unwrap_or_else(|errors| panic!("{errors:#?}"))
}

/// Like `render_blueprint`, for the blueprints that several tests read. Their files stay in memory.
pub fn render_once(blueprint: &Blueprint) -> ArtifactSet {
    static TREES: Mutex<BTreeMap<String, ArtifactSet>> = Mutex::new(BTreeMap::new());
    let key = format!("{blueprint:?}");
    if let Some(tree) = TREES.lock().unwrap().get(&key) {
        return tree.clone();
    }

    let tree = render_blueprint(blueprint);
    TREES.lock().unwrap().insert(key, tree.clone());
    tree
}

pub fn render_file(path: &Path, environment: Option<&str>) -> ArtifactSet {
    render_blueprint(&load_blueprint(path.to_str().unwrap(), environment))
}

/// The shipped blueprint of that name.
pub fn blueprint(name: &str) -> Blueprint {
    let path = format!("{}/blueprints/{name}.yaml", env!("CARGO_MANIFEST_DIR"));
    load_blueprint(&path, None)
}

/// Every shipped blueprint, and each of its environments.
pub fn shipped() -> Vec<(String, Blueprint)> {
    static SHIPPED: LazyLock<Vec<(String, Blueprint)>> = LazyLock::new(load_shipped);
    SHIPPED.clone()
}

fn load_shipped() -> Vec<(String, Blueprint)> {
    let directory = format!("{}/blueprints", env!("CARGO_MANIFEST_DIR"));
    let mut paths: Vec<_> = std::fs::read_dir(directory)
        .unwrap()
        .map(|entry| entry.unwrap().path())
        .collect();
    paths.retain(|path| path.extension().is_some_and(|e| e == "yaml"));
    paths.sort();
    let mut all = Vec::new();
    for path in paths {
        let name = path.file_stem().unwrap().to_string_lossy().into_owned();
        let path = path.to_str().unwrap();
        for environment in files(path).environments(0) {
            all.push((
                format!("{name} ({environment})"),
                load_blueprint(path, Some(&environment)),
            ));
        }
        all.push((name, load_blueprint(path, None)));
    }
    all
}

/// Parses a fixture that states only the fields that its test is about. The other required fields get the values that
/// `hagen upgrade` would write.
pub fn parse_upgraded(inputs: Vec<load::Input>) -> load::Files {
    load::parse(inputs).with_former_defaults()
}

fn files(path: &str) -> load::Files {
    let text = std::fs::read_to_string(path).unwrap();
    load::parse(vec![load::Input {
        name: path.to_owned(),
        text,
        directory: None,
    }])
}

/// The blueprint in a file.
pub fn load_blueprint(path: &str, environment: Option<&str>) -> Blueprint {
    let loaded = files(path).load(0, environment);
    loaded
        .blueprint
        .unwrap_or_else(|| panic!("{path}: {:#?}", loaded.problems))
}

/// The files of a fixture: one, or all of a directory.
pub fn fixture(path: &Path) -> Vec<PathBuf> {
    if path.is_file() {
        return vec![path.to_owned()];
    }
    let mut files: Vec<PathBuf> = std::fs::read_dir(path)
        .unwrap()
        .map(|entry| entry.unwrap().path())
        .collect();
    files.sort();
    files
}

/// Returns the file name, line and id of each expected finding. `# expect: ID` is on the line, or `# expect-below: ID`
/// on the line above it where the format knows no comment behind a value; in JSON, which knows none at all, `"expect":
/// "ID"` (or `"expect-below"`, where an object needs two) on the line above.
pub fn marks(path: &Path) -> BTreeSet<(String, usize, String)> {
    let mut all = BTreeSet::new();
    for path in fixture(path) {
        let text = std::fs::read_to_string(&path).unwrap();
        let file = path.file_name().unwrap().to_string_lossy().into_owned();
        for (at, line) in text.lines().enumerate() {
            let marks = [
                ("# expect: ", 1),
                ("# expect-below: ", 2),
                ("\"expect\": ", 2),
                ("\"expect-below\": ", 2),
            ];
            for (mark, further) in marks {
                let ids = line.split_once(mark).map_or("", |(_, ids)| ids);
                let ids = ids
                    .split(|c: char| !c.is_ascii_alphanumeric())
                    .filter(|id| !id.is_empty());
                all.extend(ids.map(|id| (file.clone(), at + further, id.to_owned())));
            }
        }
    }
    all
}
