//! Runs `helm pull`. It is the only program here that gets the network and the user's environment.

use std::fs::File;
use std::io;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::Duration;

use super::BuildError;
use super::chart_address::PullCommand;
use super::chart_files::{ChartFiles, ChartReadError};
use super::chart_version::parse_version;
use super::program::{BuildProgram, BuildRunError, wait_within};
use super::release::RemoteChart;
use super::repository::BuildRepository;
use super::secrets::{SecretMask, summarize_error};
use crate::document::url::UrlParts;

/// Helm allows two minutes each for the index and for the archive.
const PULL_LIMIT: Duration = Duration::from_mins(5);

#[derive(Debug, thiserror::Error)]
pub(crate) enum PullError {
    #[error("{0}")]
    Io(#[from] io::Error),
    #[error("`helm pull` does not finish")]
    Endless,
    #[error("`helm pull` fails: {0}")]
    Rejected(String),
    #[error("`helm pull` wrote no archive with a valid version")]
    NoArchive,
    #[error("{0}")]
    Unreadable(#[from] ChartReadError),
    #[error("{} is a symbolic link", .0.display())]
    Link(PathBuf),
}

pub(crate) struct ChartPuller {
    helm: BuildProgram,
    directory: PathBuf,
}

impl ChartPuller {
    pub(crate) fn new(repository: &BuildRepository, directory: &Path) -> Result<Self, BuildError> {
        let helm = BuildProgram::find(&[("helm", "pull")], repository).map_err(|error| BuildError {
            why: "`--pull` needs helm, which is not installed".to_owned(),
            ..error
        })?;
        Ok(Self {
            helm,
            directory: directory.to_path_buf(),
        })
    }

    /// Returns the path of the archive. A failed download leaves no file behind.
    pub(crate) fn pull(&self, wanted: &RemoteChart, command: &PullCommand) -> Result<PathBuf, PullError> {
        // The directory may be a part of the checkout, where a link could redirect the archive.
        let mut destination = self.directory.clone();
        for part in &command.place {
            destination.push(part);
            if destination.is_symlink() {
                return Err(PullError::Link(destination));
            }
        }

        let scratch = tempfile::Builder::new().prefix(".pull-").tempdir_in(&self.directory)?;
        self.run_helm(command, scratch.path())?;
        let archive = std::fs::read_dir(scratch.path())?
            .next()
            .ok_or(PullError::NoArchive)??;
        let version = ChartFiles::read(&archive.path())?.identity.version;

        // Helm names the archive after its tag or digest in a registry, but after an arbitrary URL in an index.
        let path = if wanted.is_oci() {
            destination.join(archive.file_name())
        } else {
            parse_version(&version).ok_or(PullError::NoArchive)?;
            destination.join(format!("{}-{version}.tgz", wanted.short_name()))
        };
        std::fs::create_dir_all(&destination)?;
        std::fs::rename(archive.path(), &path)?;
        Ok(path)
    }

    fn run_helm(&self, command: &PullCommand, destination: &Path) -> Result<(), PullError> {
        let errors = tempfile::NamedTempFile::new()?;
        let mut child = Command::new(&self.helm.path)
            .arg("pull")
            .args(&command.arguments)
            .arg("--destination")
            .arg(destination)
            .stdin(Stdio::null())
            .stdout(Stdio::null())
            .stderr(File::create(errors.path())?)
            .spawn()?;
        let outcome = wait_within(&mut child, PULL_LIMIT, &[errors.path()]).inspect_err(|_| {
            let _ = child.kill().and_then(|()| child.wait());
        });
        match outcome {
            Ok(true) => Ok(()),
            Ok(false) => {
                let text = String::from_utf8_lossy(&std::fs::read(errors.path())?).into_owned();
                let text: String = text
                    .split_inclusive([' ', '"', '\n'])
                    .map(without_credentials)
                    .collect();
                Err(PullError::Rejected(summarize_error(
                    &text,
                    &SecretMask::new(std::iter::empty()),
                )))
            }
            Err(BuildRunError::Io(error)) => Err(error.into()),
            Err(BuildRunError::TimedOut | BuildRunError::TooLarge | BuildRunError::Rejected(_)) => {
                Err(PullError::Endless)
            }
        }
    }
}

/// Drops the login and the query of a URL. An index or a redirect can add either to the address that Helm got.
fn without_credentials(word: &str) -> String {
    let (url, separator) = word.split_at(word.trim_end_matches([' ', '"', '\n']).len());
    let url = UrlParts::split(url);
    let Some(scheme) = url.scheme else {
        return word.to_owned();
    };
    let start = url.authority().rfind('@').map_or(0, |at| at + 1);
    let address = url.rest[start..].split('?').next().unwrap_or_default();
    format!("{scheme}://{address}{separator}")
}
