//! Finds remote charts in the directory of `--charts`.
//!
//! The directory is listed once, without following links. Names from a repository are only compared with that list,
//! so they cannot lead to another file.

use std::collections::BTreeSet;
use std::fs::File;
use std::path::{Path, PathBuf};

use walkdir::WalkDir;

use super::BuildError;
use super::chart_files::{ChartFiles, ChartIdentity, is_hidden_directory};
use super::chart_version::{is_in_range, is_same_version, parse_version};
use super::release::RemoteChart;

/// The default stands for a run without `--charts`.
#[derive(Clone, Default)]
pub(crate) struct ChartDirectory {
    root: Option<PathBuf>,
    archives: Vec<PathBuf>,
    unpacked: Vec<(PathBuf, ChartIdentity)>,
}

pub(super) struct FoundChart {
    pub chart: ChartFiles,
    /// Set if the cluster may have got another chart.
    pub assumption: Option<String>,
}

pub(super) struct UnavailableChart {
    pub cause: String,
    pub next_step: String,
}

impl UnavailableChart {
    /// The next step names no chart, so that a report can group dozens of them.
    fn new(wanted: &RemoteChart, fault: &str) -> Self {
        let next_step = match wanted.pull_command() {
            Ok(_) => "run `hagen charts ENTRY --charts DIR --pull`, then pass the same `--charts DIR`",
            Err(refusal) => refusal.next_step(),
        };
        Self {
            cause: format!("the chart {} {fault}", wanted.label()),
            next_step: next_step.to_owned(),
        }
    }
}

/// An archive or directory with the wanted name.
#[derive(Clone, Copy)]
struct ChartCandidate<'a> {
    path: &'a Path,
    version: &'a str,
}

impl ChartDirectory {
    pub(crate) fn open(root: &Path) -> Result<Self, BuildError> {
        std::fs::read_dir(root).map_err(|error| BuildError {
            why: format!(
                "cannot read the directory of charts {}: {}",
                root.display(),
                error.kind()
            ),
            hint: "check `--charts`; `hagen charts ENTRY --charts DIR --pull` creates and fills the directory".into(),
        })?;

        let mut directory = Self {
            root: Some(root.to_path_buf()),
            ..Self::default()
        };
        let entries = WalkDir::new(root).sort_by_file_name().into_iter();
        let entries = entries.filter_entry(|entry| !is_hidden_directory(entry)).flatten();
        for entry in entries.filter(|entry| entry.file_type().is_file()) {
            let path = entry.into_path();
            if path.extension().is_some_and(|extension| extension == "tgz") {
                directory.archives.push(path);
            } else if path.ends_with("Chart.yaml") {
                let identity = File::open(&path).ok().and_then(ChartIdentity::read);
                directory
                    .unpacked
                    .extend(path.parent().map(Path::to_path_buf).zip(identity));
            }
        }
        Ok(directory)
    }

    pub(crate) const fn is_given(&self) -> bool {
        self.root.is_some()
    }

    pub(super) fn find(&self, wanted: &RemoteChart) -> Result<FoundChart, UnavailableChart> {
        let Some(root) = &self.root else {
            return Err(UnavailableChart::new(wanted, "is remote, and `--charts` is not set"));
        };
        let name = wanted.short_name();
        let place = wanted.place().map(|place| root.join(place));

        if let Some(digest) = &wanted.digest {
            let file = format!("{name}@{}.tgz", digest.replace(':', "-"));
            if let Some(path) = self.archives.iter().find(|path| path.ends_with(&file)) {
                return Ok(FoundChart {
                    chart: self.read(wanted, path)?,
                    assumption: None,
                });
            }
        }

        // The repository's own archives come first, because another repository may have a chart of the same name.
        let own = place.map(|place| self.list_archives(&place, name)).unwrap_or_default();
        let mut others = self.list_archives(root, name);
        let unpacked = self.unpacked.iter().filter(|(_, identity)| identity.name == name);
        others.extend(unpacked.map(|(path, identity)| ChartCandidate {
            path,
            version: &identity.version,
        }));
        let own_choice = choose_version(wanted, &own);
        let Some(chosen) = own_choice.or_else(|| choose_version(wanted, &others)) else {
            let fault = format!("is not in {}", root.display());
            return Err(match list_versions(&[own, others].concat()) {
                Some(versions) => self.report_unusable(wanted, &format!("{fault}, which has only {versions}")),
                None => UnavailableChart::new(wanted, &fault),
            });
        };

        let chart = self.read(wanted, chosen.path)?;
        let actual = &chart.identity;
        // A registry may publish a chart under any name and tag.
        let is_from_registry = wanted.is_oci() && own_choice.is_some();
        let is_as_named = actual.name == name && is_same_version(chosen.version, &actual.version);
        if !is_as_named && !is_from_registry {
            let content = format!("`{} {}`", actual.name.escape_debug(), actual.version.escape_debug());
            let fault = format!("is not in {}, which contains {content}", chosen.path.display());
            return Err(self.report_unusable(wanted, &fault));
        }
        Ok(FoundChart {
            chart,
            assumption: describe_assumption(wanted, chosen),
        })
    }

    fn list_archives(&self, directory: &Path, name: &str) -> Vec<ChartCandidate<'_>> {
        let archives = self.archives.iter().filter(|path| path.parent() == Some(directory));
        let candidates = archives.filter_map(|path| {
            let version = path.file_stem()?.to_str()?.strip_prefix(name)?.strip_prefix('-')?;
            Some(ChartCandidate { path, version })
        });
        candidates.collect()
    }

    fn read(&self, wanted: &RemoteChart, path: &Path) -> Result<ChartFiles, UnavailableChart> {
        ChartFiles::read(path)
            .map_err(|error| self.report_unusable(wanted, &format!("cannot be read from {}: {error}", path.display())))
    }

    /// For a chart that the directory contains in another version, or in a damaged file.
    fn report_unusable(&self, wanted: &RemoteChart, fault: &str) -> UnavailableChart {
        let mut report = UnavailableChart::new(wanted, fault);
        if let Ok(command) = wanted.pull_command()
            && let Some(root) = &self.root
        {
            report.next_step = format!("run `hagen charts` with `--pull`, or `{}`", command.for_shell(root));
        }
        report
    }
}

/// The exact version, or else the highest in the range. Among equal versions, the first wins.
fn choose_version<'a>(wanted: &RemoteChart, candidates: &[ChartCandidate<'a>]) -> Option<ChartCandidate<'a>> {
    let exact = candidates
        .iter()
        .find(|found| is_same_version(&wanted.version, found.version));
    // A digest names one chart, which need not be the highest.
    if exact.is_some() || wanted.digest.is_some() {
        return exact.copied();
    }
    let matching = candidates
        .iter()
        .filter(|found| is_in_range(&wanted.version, found.version));
    matching.rev().max_by_key(|found| parse_version(found.version)).copied()
}

fn list_versions(candidates: &[ChartCandidate<'_>]) -> Option<String> {
    let versions: BTreeSet<_> = candidates
        .iter()
        .filter_map(|found| parse_version(found.version))
        .collect();
    let versions: Vec<String> = versions.iter().map(ToString::to_string).collect();
    (!versions.is_empty()).then(|| versions.join(", "))
}

fn describe_assumption(wanted: &RemoteChart, chosen: ChartCandidate<'_>) -> Option<String> {
    let label = wanted.label();
    if wanted.digest.is_some() {
        Some(format!(
            "the chart {label} in `--charts` has the digest that the source names"
        ))
    } else if parse_version(chosen.version).is_none() {
        Some(format!(
            "the tag of the chart {label} has not moved since the chart was pulled"
        ))
    } else if is_same_version(&wanted.version, chosen.version) {
        None
    } else {
        Some(format!(
            "the chart {label} resolves to {}, the highest match in `--charts`",
            chosen.version
        ))
    }
}
