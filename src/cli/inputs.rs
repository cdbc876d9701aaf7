//! The files that a command names, read: files, directories, standard input.

use std::io::Read;
use std::path::{Path, PathBuf};

use super::{Failure, config_name};
use crate::blueprint::load::Decoded;
use crate::document::yaml;

/// The read limit, just above the largest blueprint in UTF-16. A device file may never end.
const MAX_BYTES: u64 = 2 * yaml::BLUEPRINT as u64 + 4;

/// Reads what was named. A directory means its `*.yaml` and `*.yml`, in byte order.
pub(crate) fn read(files: &[PathBuf]) -> Result<Vec<Decoded>, Failure> {
    let mut inputs = Vec::new();
    for file in files {
        if file.as_os_str() == "-" {
            if inputs.iter().any(|decoded: &Decoded| decoded.input.name == "-") {
                return Err(Failure::new("`-` is given twice").hint("standard input can be read only once"));
            }
            let mut bytes = Vec::new();
            let read = std::io::stdin().lock().take(MAX_BYTES).read_to_end(&mut bytes);
            read.map_err(|error| Failure::new(format!("standard input: {error}")))?;
            inputs.push(Decoded::new("-".to_owned(), bytes, None));
        } else if file.is_dir() {
            inputs.extend(read_directory(file)?);
        } else {
            inputs.push(read_file(file, None)?);
        }
    }
    Ok(inputs)
}

/// The files that [`read`] would read. It reports the errors, so a directory that cannot be read counts as empty.
pub(crate) fn list_files(named: &[PathBuf]) -> Vec<PathBuf> {
    let mut files = Vec::new();
    for path in named {
        if path.is_dir() {
            files.extend(list_directory(path).unwrap_or_default());
        } else {
            files.push(path.clone());
        }
    }
    files
}

/// Whether a file in a named directory counts as a part of the blueprint.
pub(crate) fn is_blueprint_name(file: &Path) -> bool {
    file.extension().is_some_and(|e| e == "yaml" || e == "yml") && !config_name::matches(file)
}

fn list_directory(directory: &Path) -> Result<Vec<PathBuf>, Failure> {
    let failed = |error: std::io::Error| Failure::from_io("read", directory, &error);
    let mut files = Vec::new();
    for entry in std::fs::read_dir(directory).map_err(failed)? {
        let path = entry.map_err(failed)?.path();
        if is_blueprint_name(&path) && path.is_file() {
            files.push(path);
        }
    }
    files.sort();
    Ok(files)
}

fn read_directory(directory: &Path) -> Result<Vec<Decoded>, Failure> {
    let shown = directory.display().to_string();
    let files = list_directory(directory)?;
    if files.is_empty() {
        return Err(Failure::new(format!("{shown}: no *.yaml in this directory"))
            .hint("name a file, or run `hagen init` to create one"));
    }
    files.iter().map(|file| read_file(file, Some(shown.clone()))).collect()
}

pub(crate) fn read_file(file: &Path, directory: Option<String>) -> Result<Decoded, Failure> {
    let name = file.display().to_string();
    let bytes = read_limited(file, MAX_BYTES).map_err(|error| {
        let failure = Failure::from_io("read", file, &error);
        match error.kind() {
            std::io::ErrorKind::NotFound => {
                failure.hint("check the name; `hagen init` writes a blueprint to start from")
            }
            _ => failure,
        }
    })?;
    Ok(Decoded::new(name, bytes, directory))
}

/// The first bytes of a file. A device has no end, so nothing that a user names is read without a limit.
pub(crate) fn read_limited(file: &Path, most: u64) -> std::io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    std::fs::File::open(file)?.take(most).read_to_end(&mut bytes)?;
    Ok(bytes)
}
