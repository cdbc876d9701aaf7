//! Reads one chart of `--charts` into memory, from an archive or a directory.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, Read};
use std::path::{Component, Path};

use flate2::read::MultiGzDecoder;
use walkdir::WalkDir;

use crate::document::{Node, Source, yaml};
use crate::env::paths;
use crate::scan::objects::text_at;

/// Helm's own limit for an unpacked chart.
const MAX_CHART_MIB: u64 = 100;
const MAX_CHART_FILES: usize = 20_000;
const MAX_MANIFEST_BYTES: u64 = 1 << 20;

#[derive(Debug, thiserror::Error)]
pub(crate) enum ChartReadError {
    #[error("it is damaged or unreadable ({})", .0.kind())]
    Io(#[from] io::Error),
    #[error("it has more than {MAX_CHART_FILES} files or {MAX_CHART_MIB} MiB")]
    TooLarge,
    #[error("it contains a link, a special file or a path that leaves the chart")]
    Irregular,
    #[error("it has no Chart.yaml with a name and a version")]
    NoManifest,
}

#[derive(Clone)]
pub(super) struct ChartIdentity {
    pub name: String,
    pub version: String,
}

impl ChartIdentity {
    pub(super) fn read(manifest: impl Read) -> Option<Self> {
        let mut bytes = Vec::new();
        manifest.take(MAX_MANIFEST_BYTES).read_to_end(&mut bytes).ok()?;
        let root = parse_detached(&bytes).into_iter().next()?;
        Some(Self {
            name: text_at(&root, &["name"])?.to_owned(),
            version: text_at(&root, &["version"])?.to_owned(),
        })
    }
}

/// Parses a file that is no source of the repository. The spans of the result must never be shown.
pub(super) fn parse_detached(bytes: &[u8]) -> Vec<Node> {
    yaml::parse_foreign(&Source::new("", String::from_utf8_lossy(bytes)), 0).documents
}

pub(super) struct ChartFiles {
    pub identity: ChartIdentity,
    /// The contents by their relative paths, which have slashes and no `..`.
    pub files: BTreeMap<String, Vec<u8>>,
}

impl ChartFiles {
    pub(super) fn read(path: &Path) -> Result<Self, ChartReadError> {
        let files = if path.is_dir() {
            read_directory(path)?
        } else {
            read_archive(path)?
        };
        let identity = files
            .get("Chart.yaml")
            .and_then(|bytes| ChartIdentity::read(bytes.as_slice()))
            .ok_or(ChartReadError::NoManifest)?;
        Ok(Self { identity, files })
    }

    pub(super) fn documents(&self, names: [&str; 2]) -> Vec<Node> {
        let files = names.iter().filter_map(|name| self.files.get(*name));
        files.flat_map(|bytes| parse_detached(bytes)).collect()
    }

    /// Whether a dependency is in the chart's own `charts/`.
    pub(super) fn has_subchart(&self, name: &str) -> bool {
        self.files
            .iter()
            .any(|(path, bytes)| match path.split('/').collect::<Vec<_>>()[..] {
                ["charts", archive] => archive.starts_with(name),
                ["charts", _, "Chart.yaml"] => {
                    ChartIdentity::read(bytes.as_slice()).is_some_and(|own| own.name == name)
                }
                _ => false,
            })
    }
}

fn read_archive(path: &Path) -> Result<BTreeMap<String, Vec<u8>>, ChartReadError> {
    // The limit is on the stream, because long names and other headers can also be huge.
    let mut unpacked = Vec::new();
    let mut stream = MultiGzDecoder::new(File::open(path)?).take(MAX_CHART_MIB << 20);
    stream.read_to_end(&mut unpacked)?;
    if stream.limit() == 0 {
        return Err(ChartReadError::TooLarge);
    }

    let mut files = BTreeMap::new();
    for entry in tar::Archive::new(unpacked.as_slice()).entries()? {
        let mut entry = entry?;
        let kind = entry.header().entry_type();
        if kind.is_dir() || kind.is_pax_global_extensions() {
            continue;
        }
        // Helm ignores the name of the top directory, and accepts the separator of Windows.
        let written = String::from_utf8_lossy(&entry.path_bytes()).replace('\\', "/");
        let Some((_, name)) = written.split_once('/') else {
            continue;
        };
        let stays_inside = Path::new(name)
            .components()
            .all(|part| matches!(part, Component::Normal(_)));
        if !kind.is_file() || !stays_inside {
            return Err(ChartReadError::Irregular);
        }
        if files.len() == MAX_CHART_FILES {
            return Err(ChartReadError::TooLarge);
        }
        let mut bytes = Vec::new();
        entry.read_to_end(&mut bytes)?;
        files.insert(name.to_owned(), bytes);
    }
    // Helm applies this file to a directory, but not to an archive.
    files.remove(".helmignore");
    Ok(files)
}

pub(super) fn is_hidden_directory(entry: &walkdir::DirEntry) -> bool {
    entry.depth() > 0 && entry.file_type().is_dir() && entry.file_name().as_encoded_bytes().starts_with(b".")
}

fn read_directory(directory: &Path) -> Result<BTreeMap<String, Vec<u8>>, ChartReadError> {
    let mut files = BTreeMap::new();
    let mut size = 0;
    let entries = WalkDir::new(directory).sort_by_file_name().into_iter();
    for entry in entries.filter_entry(|entry| !is_hidden_directory(entry)) {
        let entry = entry.map_err(io::Error::from)?;
        if entry.file_type().is_dir() {
            continue;
        }
        // Skipping a linked template would silently drop its objects.
        if !entry.file_type().is_file() {
            return Err(ChartReadError::Irregular);
        }
        size += entry.path().metadata()?.len();
        if size > MAX_CHART_MIB << 20 || files.len() == MAX_CHART_FILES {
            return Err(ChartReadError::TooLarge);
        }
        let name = entry.path().strip_prefix(directory).map_err(io::Error::other)?;
        files.insert(paths::with_slashes(name), std::fs::read(entry.path())?);
    }
    Ok(files)
}
