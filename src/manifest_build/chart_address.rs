//! Turns the untrusted address of a remote chart into its place in `--charts` and into a `helm pull`.

use std::path::{Path, PathBuf};

use super::release::RemoteChart;
use crate::document::url::UrlParts;
use crate::knowledge::placeholders::has_placeholder;
use crate::knowledge::shell::shell_word;

/// Why hagen neither prints nor runs a `helm pull`.
#[derive(Clone, Copy)]
pub(crate) enum PullRefusal {
    Variable,
    Scheme,
    Characters,
}

impl PullRefusal {
    pub(crate) const fn next_step(self) -> &'static str {
        match self {
            Self::Variable => "define the variable in the chart's address or version in a ConfigMap of the repository",
            Self::Scheme => "copy NAME-VERSION.tgz into `--charts`, because hagen pulls only from https:// and oci://",
            Self::Characters => {
                "correct the chart's address or version, which has unexpected characters, or copy NAME-VERSION.tgz \
                 into `--charts`"
            }
        }
    }
}

#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct PullCommand {
    /// `HOST/PATH`, relative to `--charts`.
    pub(super) place: PathBuf,
    /// The arguments of `helm pull`, without the destination.
    pub(super) arguments: Vec<String>,
}

impl PullCommand {
    /// The command for a POSIX shell. Helm 3 does not create the destination.
    pub(crate) fn for_shell(&self, directory: &Path) -> String {
        let destination = directory.join(&self.place).display().to_string();
        let destination = shell_word(&destination);
        let words: Vec<_> = self.arguments.iter().map(|word| shell_word(word)).collect();
        format!(
            "mkdir -p {destination} && helm pull {} --destination {destination}",
            words.join(" ")
        )
    }
}

/// Whether a text is one part of a path, and can be neither `..` nor an option.
fn is_plain_name(text: &str) -> bool {
    let is_plain = |c: char| c.is_ascii_alphanumeric() || "-_.+~%:[]".contains(c);
    !text.is_empty() && !text.starts_with(['.', '-']) && text.chars().all(is_plain)
}

impl RemoteChart {
    /// The name and version for messages. The repository is left out, because it may contain a password.
    pub(crate) fn label(&self) -> String {
        let version = self.digest.as_ref().filter(|_| self.version.is_empty());
        let label = format!("{} {}", self.short_name(), version.unwrap_or(&self.version));
        format!("`{}`", label.trim_end().escape_debug())
    }

    pub(super) fn is_oci(&self) -> bool {
        UrlParts::split(&self.repository).scheme == Some("oci")
    }

    /// The name in a registry may begin with a path: `bitnamicharts/redis`.
    pub(super) fn short_name(&self) -> &str {
        self.name.rsplit(['/', '@']).next().unwrap_or_default()
    }

    /// `HOST/PATH`, without the credentials, the query and the chart's short name.
    fn address(&self) -> Option<String> {
        let url = UrlParts::split(&self.repository);
        let rest = url.rest.strip_prefix(url.authority())?;
        // A later `@` may end a password with a slash, whose start would be mistaken for the host.
        if url.scheme.is_none() || rest.contains('@') {
            return None;
        }
        let host = url.authority().rsplit('@').next()?;
        let path = rest
            .split(['?', '#'])
            .next()?
            .split('/')
            .filter(|part| !part.is_empty());
        let mut parts: Vec<&str> = [host].into_iter().chain(path).chain(self.name.split('/')).collect();
        // GitLab's addresses contain `/-/`.
        let is_plain = is_plain_name(host) && parts.iter().all(|part| *part == "-" || is_plain_name(part));
        parts.pop();
        is_plain.then(|| parts.join("/"))
    }

    /// The directory of the chart's archives, relative to `--charts`. Windows allows no colon in it.
    pub(super) fn place(&self) -> Option<PathBuf> {
        Some(self.address()?.replace(':', "_").into())
    }

    pub(crate) fn pull_command(&self) -> Result<PullCommand, PullRefusal> {
        let address = self.address();
        let digest = self.digest.as_deref();
        let repository = address.as_deref().unwrap_or(&self.repository);
        let texts = [repository, &self.name, &self.version, digest.unwrap_or_default()];
        if texts.into_iter().any(has_placeholder) {
            return Err(PullRefusal::Variable);
        }
        if !matches!(UrlParts::split(&self.repository).scheme, Some("https" | "oci")) {
            return Err(PullRefusal::Scheme);
        }
        let is_range = |c: char| c.is_ascii_alphanumeric() || "-_.+*^~<>=!|, ".contains(c);
        let is_plain = self.version.chars().all(is_range) && digest.is_none_or(is_plain_name);
        let (address, place) = address
            .zip(self.place())
            .filter(|_| is_plain)
            .ok_or(PullRefusal::Characters)?;

        let name = self.short_name();
        let mut arguments = match digest {
            _ if !self.is_oci() => vec![name.to_owned(), "--repo".to_owned(), format!("https://{address}")],
            Some(digest) => vec![format!("oci://{address}/{name}@{digest}")],
            None => vec![format!("oci://{address}/{name}")],
        };
        if digest.is_none() && !self.version.is_empty() {
            // Helm expects the version that a tag stands for, and turns `+` back into `_`.
            arguments.extend(["--version".to_owned(), self.version.replace('_', "+")]);
        }
        Ok(PullCommand { place, arguments })
    }
}
