//! Runs Kustomize or Helm on a private copy of a build's files, with no inherited environment and within limits.

use std::collections::BTreeMap;
use std::fs::File;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use sha2::{Digest as _, Sha256};

use super::record::{BuildError, BuildRecord};
use super::repository::{BuildRepository, BuildResult, directory_of, failed};
use crate::document::Span;
use crate::env::paths;

pub(super) const MAX_OUTPUT_MIB: u64 = 32;
const MAX_INPUT_BYTES: usize = 128 << 20;
pub(super) const MAX_INPUT_ENTRIES: usize = 20_000;

/// The proxy and the cluster of every build. The port is invalid, so a request fails before it opens a socket.
const NOWHERE: &str = "http://127.0.0.1:99999";

/// Everything that one run of a program gets.
#[derive(Default)]
pub(super) struct BuildInput {
    pub arguments: Vec<String>,
    pub record: BuildRecord,
    files: BTreeMap<PathBuf, Vec<u8>>,
    entries: usize,
    bytes: usize,
}

pub(super) type InputDigest = [u8; 32];

impl BuildInput {
    /// Equal for inputs that give the same output.
    pub(super) fn digest(&self) -> InputDigest {
        let mut hash = Sha256::new();
        hash.update(self.arguments.len().to_le_bytes());
        let files = self
            .files
            .iter()
            .flat_map(|(path, bytes)| [path.as_os_str().as_encoded_bytes(), bytes]);
        for part in self.arguments.iter().map(String::as_bytes).chain(files) {
            hash.update(part.len().to_le_bytes());
            hash.update(part);
        }
        hash.finalize().into()
    }

    /// A copy of Helm's input in which `edit` has changed the options, and the files that `--values` names.
    pub(super) fn with_values_edited(&self, edit: &dyn Fn(&str) -> String) -> Self {
        let mut files = self.files.clone();
        for name in self
            .arguments
            .iter()
            .filter_map(|option| option.strip_prefix("--values="))
        {
            if let Some(bytes) = files.get_mut(Path::new(name))
                && let Ok(text) = str::from_utf8(bytes)
            {
                *bytes = edit(text).into_bytes();
            }
        }
        Self {
            arguments: self.arguments.iter().map(|option| edit(option)).collect(),
            files,
            ..Self::default()
        }
    }

    pub(super) fn files(&self) -> impl Iterator<Item = (&PathBuf, &Vec<u8>)> {
        self.files.iter()
    }

    pub(super) fn file(&self, path: &Path) -> &[u8] {
        self.files.get(path).map_or(&[], Vec::as_slice)
    }

    /// Adds a file under a relative path without `..`.
    pub(super) fn add_file(&mut self, path: PathBuf, bytes: Vec<u8>, at: Span) -> BuildResult<()> {
        self.bytes += bytes.len();
        self.files.insert(path, bytes);
        self.count_entry(at)
    }

    /// Counts the files of a job whose output this build takes.
    pub(super) fn count_inner(&mut self, inner: &Self, at: Span) -> BuildResult<()> {
        self.entries += inner.entries;
        self.bytes += inner.bytes;
        self.count_entry(at)
    }

    /// Counts a file or directory. Links and repeated bases can multiply a small repository without bound.
    pub(super) fn count_entry(&mut self, at: Span) -> BuildResult<()> {
        self.entries += 1;
        if self.entries > MAX_INPUT_ENTRIES || self.bytes > MAX_INPUT_BYTES {
            let title = format!(
                "the build reads more than {MAX_INPUT_ENTRIES} files or {} MiB",
                MAX_INPUT_BYTES >> 20
            );
            return Err(failed(at, title, "split it, or remove the files that it does not need"));
        }
        Ok(())
    }
}

pub(super) enum BuildRunError {
    Io(std::io::Error),
    TimedOut,
    TooLarge,
    /// Holds the program's error output, which may quote secrets.
    Rejected(String),
}

impl From<std::io::Error> for BuildRunError {
    fn from(error: std::io::Error) -> Self {
        Self::Io(error)
    }
}

pub(super) struct BuildProgram {
    /// The command as a person types it.
    pub name: String,
    pub path: PathBuf,
    subcommand: &'static str,
}

impl BuildProgram {
    /// Finds the first of these programs, each with its subcommand, that the repository cannot have supplied.
    pub(super) fn find(choices: &[(&str, &'static str)], repository: &BuildRepository) -> Result<Self, BuildError> {
        let search = std::env::var_os("PATH").unwrap_or_default();
        // Without a checkout, the top may be a home directory with the user's own programs.
        let is_checkout = paths::is_repository_root(&repository.top);
        let is_outside = |path: &Path| {
            path.canonicalize()
                .is_ok_and(|real| !(is_checkout && real.starts_with(&repository.real_top)))
        };
        for &(name, subcommand) in choices {
            let directories = std::env::split_paths(&search).filter(|path| path.is_absolute() && is_outside(path));
            let mut files = directories.map(|path| path.join(format!("{name}{}", std::env::consts::EXE_SUFFIX)));
            if let Some(path) = files.find(|path| path.is_file() && is_outside(path)) {
                return Ok(Self {
                    name: format!("{name} {subcommand}"),
                    path,
                    subcommand,
                });
            }
        }
        let names: Vec<&str> = choices.iter().map(|(name, _)| *name).collect();
        Err(BuildError::new(
            format!("`--build` needs {}, which is not installed", names.join(" or ")),
            "install it in a directory of PATH; relative directories and those in the repository do not count",
        ))
    }

    /// Returns the program's standard output.
    pub(super) fn run(&self, input: &BuildInput, limit: Duration) -> Result<String, BuildRunError> {
        let mut builder = tempfile::Builder::new();
        #[cfg(unix)]
        builder.permissions(std::os::unix::fs::PermissionsExt::from_mode(0o700));
        let guard = builder.prefix("hagen-build-").tempdir()?;
        let scratch = if cfg!(unix) {
            guard.path().canonicalize()?
        } else {
            guard.path().to_path_buf()
        };
        let [copy, home, config, out, errors] =
            ["copy", "home", "config", "out", "errors"].map(|end| scratch.join(end));
        for (path, bytes) in &input.files {
            let path = copy.join(path);
            std::fs::create_dir_all(directory_of(&path))?;
            // Where names ignore case, an unchecked file could otherwise replace a checked one.
            std::io::Write::write_all(&mut File::create_new(path)?, bytes)?;
        }
        std::fs::create_dir(&home)?;
        // Without a configuration, clients fall back to localhost:8080.
        let cluster = serde_json::json!({
            "apiVersion": "v1", "kind": "Config", "current-context": "none",
            "clusters": [{"name": "none", "cluster": {"server": NOWHERE}}],
            "contexts": [{"name": "none", "context": {"cluster": "none"}}],
        });
        std::fs::write(&config, cluster.to_string())?;
        let mut command = Command::new(&self.path);
        command
            .arg(self.subcommand)
            .args(&input.arguments)
            .current_dir(&copy)
            .env_clear();
        command
            .envs(["HOME", "PATH", "TMPDIR", "TMP", "APPDATA"].map(|name| (name, &home)))
            .env("KUBECONFIG", config);
        command.envs(["HTTP_PROXY", "HTTPS_PROXY"].map(|name| (name, NOWHERE)));
        let mut child = command
            .stdin(Stdio::null())
            .stdout(File::create(&out)?)
            .stderr(File::create(&errors)?)
            .spawn()?;
        let succeeded = wait_within(&mut child, limit, &[&out, &errors]).inspect_err(|_| {
            let _ = child.kill().and_then(|()| child.wait());
        })?;
        let text = String::from_utf8_lossy(&std::fs::read(if succeeded { out } else { errors })?).into_owned();
        if succeeded {
            return Ok(text);
        }
        let copy = copy.display().to_string();
        Err(BuildRunError::Rejected(
            text.replace(&copy, ".").replace(&scratch.display().to_string(), ".."),
        ))
    }
}

/// Returns whether the program succeeded. After an error it may still be running.
pub(super) fn wait_within(child: &mut Child, limit: Duration, outputs: &[&Path]) -> Result<bool, BuildRunError> {
    let began = Instant::now();
    loop {
        let status = child.try_wait()?;
        if outputs
            .iter()
            .any(|path| path.metadata().is_ok_and(|file| file.len() > MAX_OUTPUT_MIB << 20))
        {
            return Err(BuildRunError::TooLarge);
        }
        match status {
            Some(status) => return Ok(status.success()),
            None if began.elapsed() > limit => return Err(BuildRunError::TimedOut),
            None => std::thread::sleep(Duration::from_millis(2)),
        }
    }
}
