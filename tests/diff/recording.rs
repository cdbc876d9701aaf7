//! Directories that several tests start from. Each is prepared once, and kept in memory.

use std::collections::BTreeMap;
use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::sync::{Arc, Mutex, OnceLock};

use crate::support::Shell;

/// The content and the mode of each file in a directory.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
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
        for (name, (bytes, mode)) in &self.0 {
            let path = shell.path().join(name);
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(&path, bytes).unwrap();
            fs::set_permissions(&path, PermissionsExt::from_mode(*mode)).unwrap();
        }
        shell
    }
}

/// Returns a copy of the directory after a command that must succeed. It runs only once for the same files.
pub(super) fn run_once(shell: &Shell, line: &str) -> Shell {
    type Results = BTreeMap<(String, Recording), Arc<OnceLock<Recording>>>;
    static RESULTS: Mutex<Results> = Mutex::new(BTreeMap::new());

    let key = (line.to_owned(), Recording::of(shell));
    let result = Arc::clone(RESULTS.lock().unwrap().entry(key).or_default());
    let recording = result.get_or_init(|| {
        shell.run(line).exits(0);
        Recording::of(shell)
    });
    recording.restore()
}

/// A directory with the blueprint `b.yaml`, and its tree in `out`.
pub(super) fn with_tree(blueprint: &str) -> Shell {
    run_once(&Shell::with_blueprint(blueprint), "render b.yaml -o out")
}
