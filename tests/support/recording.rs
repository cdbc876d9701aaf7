//! Directories that several tests start from. Each is prepared once, and kept in memory.

use std::collections::BTreeMap;
use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::process::{Output, Stdio};
use std::sync::{Arc, Mutex};

use super::{RunResult, Shell};

/// The content and the mode of each file in a directory.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Recording(BTreeMap<String, (Vec<u8>, u32)>);

impl Recording {
    pub(crate) fn of(shell: &Shell) -> Self {
        let mut files = BTreeMap::new();
        for name in shell.files("") {
            let path = shell.path().join(&name);
            let mode = path.metadata().unwrap().permissions().mode();
            files.insert(name, (fs::read(path).unwrap(), mode));
        }
        Self(files)
    }

    /// Writes the files into a new directory.
    pub(crate) fn restore(&self) -> Shell {
        let shell = Shell::empty();
        self.write_into(&shell);
        shell
    }

    fn write_into(&self, shell: &Shell) {
        for (name, (bytes, mode)) in &self.0 {
            let path = shell.path().join(name);
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(&path, bytes).unwrap();
            fs::set_permissions(&path, PermissionsExt::from_mode(*mode)).unwrap();
        }
    }
}

/// What a command has printed, and the files that it has added.
struct RecordedRun {
    output: Output,
    added: Recording,
}

/// Runs a command that only adds files, such as a first render or plan. If a test has run it on the same files already,
/// this copies the result.
pub(crate) fn run_once(shell: &Shell, line: &str) -> RunResult {
    static RUNS: Mutex<BTreeMap<(String, Recording), Arc<RecordedRun>>> = Mutex::new(BTreeMap::new());

    let before = Recording::of(shell);
    let key = (line.to_owned(), before.clone());
    let known = RUNS.lock().unwrap().get(&key).cloned();
    if let Some(run) = known {
        run.added.write_into(shell);
        return RunResult::new(line, run.output.clone());
    }

    let output = shell.command(line).stdin(Stdio::null()).output().unwrap();
    let mut added = Recording::of(shell);
    for (name, file) in before.0 {
        assert!(added.0.remove(&name) == Some(file), "`{line}` has changed {name}");
    }
    let result = RunResult::new(line, output.clone());
    RUNS.lock()
        .unwrap()
        .insert(key, Arc::new(RecordedRun { output, added }));
    result
}

/// A directory with the blueprint `b.yaml`, and its rendered output in `out`.
pub(crate) fn with_tree(blueprint: &str) -> Shell {
    let shell = Shell::with_blueprint(blueprint);
    run_once(&shell, "render b.yaml -o out").exits(0);
    shell
}
