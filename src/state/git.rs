//! A tree that was rendered before, in a revision of a git repository: nothing is checked out.

use std::collections::{BTreeMap, BTreeSet};
use std::io::Write as _;
use std::path::PathBuf;
use std::process::{Command, Stdio};

use anyhow::anyhow;

use super::{SourceError, Tree, TreeOwner, Written, read_regular_file};
use crate::write::{LOCK, Lock};

/// The pathspec of all lock files in a repository.
const LOCKS: &str = ":(top,glob)**/hagen.lock.json";

/// Reads `REVISION` or `REVISION:DIRECTORY`. Without a directory it is the one whose lock is this blueprint's. A tree
/// that the revision does not have yet is an empty one.
pub(crate) fn read_tree(source: &str, revision: &str, owner: TreeOwner<'_>) -> Result<Tree, SourceError> {
    let (revision, directory) = revision
        .split_once(':')
        .map_or((revision, None), |(rev, dir)| (rev, Some(dir)));
    if !is_revision(revision) {
        return Err(SourceError::new(
            source,
            "it names no revision",
            "use `git:main`, or `git:main:DIRECTORY`",
        ));
    }
    // From the top of the repository, wherever in it the command runs.
    let names = split_names(&git_output(
        source,
        &["ls-tree", "-r", "-z", "--full-tree", "--name-only", revision],
        &[],
    )?);
    let checkout = Checkout::read(source)?;
    let was_there = |prefix: &String| names.contains(&format!("{prefix}{LOCK}"));
    let prefix = match directory {
        Some(directory) => {
            let candidates = checkout.candidate_prefixes(directory);
            let known = candidates
                .iter()
                .find(|prefix| was_there(prefix) || checkout.read_lock(prefix).is_some());
            known.cloned().ok_or_else(|| {
                SourceError::new(
                    source,
                    format!("{LOCK}: not in {revision}"),
                    "name a directory that `hagen render` wrote",
                )
            })?
        }
        None => match find_tree_prefix(source, revision, &names, &checkout, owner)? {
            Some(prefix) => prefix,
            None => return Ok(Tree::empty(source, owner, Written::Nowhere)),
        },
    };
    if !was_there(&prefix) {
        let removed = [
            "diff",
            "-z",
            "--name-only",
            "--no-renames",
            "--no-relative",
            "--diff-filter=D",
            revision,
            "--",
            LOCKS,
        ];
        let written = match self::split_names(&git_output(source, &removed, &[])?).pop() {
            _ if !checkout.owned_trees(source, owner).contains(&prefix) => Written::Nowhere,
            Some(lock) => Written::InsteadOf(lock),
            None => Written::Later,
        };
        return Ok(Tree::empty(source, owner, written));
    }
    let wanted: Vec<&str> = names
        .iter()
        .map(String::as_str)
        .filter(|name| name.starts_with(&prefix))
        .collect();
    let texts = read_blobs(source, &[], revision, &wanted)?;
    Tree::from_reader(source, |path| {
        texts
            .get(&format!("{prefix}{path}"))
            .cloned()
            .ok_or_else(|| anyhow!("not in {revision}"))
    })
}

/// The files that are checked out. Directories are prefixes of paths from the top: `infra/out/`, or nothing.
struct Checkout {
    /// The way from where the command runs to the top.
    top: PathBuf,
    /// The directory that the command runs in.
    current_prefix: String,
}

impl Checkout {
    fn read(source: &str) -> Result<Self, SourceError> {
        let current_prefix = trim_output(&git_output(source, &["rev-parse", "--show-prefix"], &[])?);
        Ok(Self {
            top: PathBuf::from("../".repeat(current_prefix.matches('/').count())),
            current_prefix,
        })
    }

    /// Resolves a directory against both the repository root and the current directory, the likelier first.
    fn candidate_prefixes(&self, directory: &str) -> [String; 2] {
        let is_relative = directory.starts_with("./") || directory.starts_with("..");
        let starts = if is_relative {
            [self.current_prefix.as_str(), ""]
        } else {
            ["", self.current_prefix.as_str()]
        };
        starts.map(|start| {
            let mut parts = Vec::new();
            for part in start.split('/').chain(directory.split(['/', '\\'])) {
                match part {
                    "" | "." => {}
                    ".." => drop(parts.pop()),
                    part => parts.push(format!("{part}/")),
                }
            }
            parts.concat()
        })
    }

    fn read_lock(&self, prefix: &str) -> Option<Lock> {
        Lock::parse(&read_regular_file(&self.top.join(prefix).join(LOCK)).ok()?).ok()
    }

    /// The trees of a blueprint that a commit would take: those that git does not ignore.
    fn owned_trees(&self, source: &str, owner: TreeOwner<'_>) -> BTreeSet<String> {
        let args = [
            "ls-files",
            "-z",
            "--cached",
            "--others",
            "--exclude-standard",
            "--full-name",
            LOCKS,
        ];
        // A bare repository has none.
        let locks = split_names(&git_output(source, &args, &[]).unwrap_or_default());
        let prefixes = locks.iter().filter_map(|name| prefix_of(name));
        prefixes
            .filter(|prefix| self.read_lock(prefix).is_some_and(|lock| owner.matches_lock(&lock)))
            .collect()
    }
}

/// The directory of a file that is a lock.
fn prefix_of(name: &str) -> Option<String> {
    name.strip_suffix(LOCK)
        .filter(|prefix| prefix.is_empty() || prefix.ends_with('/'))
        .map(str::to_owned)
}

/// Whether a text may be a revision, and is nothing that git would take for an option.
pub(super) fn is_revision(text: &str) -> bool {
    !text.is_empty() && !text.starts_with('-') && !text.contains(char::is_control)
}

/// The directory of the one lock that is this blueprint's: in the revision, or else in the checkout, for the blueprint
/// may be new or have had another name.
fn find_tree_prefix(
    source: &str,
    revision: &str,
    names: &[String],
    checkout: &Checkout,
    owner: TreeOwner<'_>,
) -> Result<Option<String>, SourceError> {
    let locks: Vec<&str> = names
        .iter()
        .map(String::as_str)
        .filter(|name| prefix_of(name).is_some())
        .collect();
    let texts = read_blobs(source, &[], revision, &locks)?;
    let own = texts
        .iter()
        .filter(|(_, bytes)| Lock::parse(bytes).is_ok_and(|lock| owner.matches_lock(&lock)));
    let mut owned: BTreeSet<String> = own.filter_map(|(name, _)| prefix_of(name)).collect();
    owned.extend(checkout.owned_trees(source, owner));
    let mut prefer = |is_likelier: &dyn Fn(&String) -> bool| {
        if owned.iter().any(is_likelier) {
            owned.retain(is_likelier);
        }
    };
    // Folders of one repository may have blueprints of one name.
    prefer(&|prefix| prefix.starts_with(&checkout.current_prefix));
    prefer(&|prefix| texts.contains_key(&format!("{prefix}{LOCK}")));
    if owned.len() > 1 {
        let all: Vec<String> = owned.iter().map(|prefix| format!("{prefix}{LOCK}")).collect();
        let why = format!(
            "it contains several output directories of `{}`: {}",
            owner.blueprint,
            all.join(", ")
        );
        return Err(SourceError::new(source, why, format!("use `git:{revision}:DIRECTORY`")));
    }
    Ok(owned.pop_first())
}

/// The names that git printed with `-z`.
pub(super) fn split_names(out: &[u8]) -> Vec<String> {
    let names = out.split(|byte| *byte == 0).filter(|name| !name.is_empty());
    names.map(|name| String::from_utf8_lossy(name).into_owned()).collect()
}

pub(super) fn trim_output(out: &[u8]) -> String {
    String::from_utf8_lossy(out).trim_end_matches(['\n', '\r']).to_owned()
}

/// Reads files from a revision. `options` precede the subcommand, such as `-C DIRECTORY`.
pub(super) fn read_blobs(
    source: &str,
    options: &[&str],
    revision: &str,
    names: &[&str],
) -> Result<BTreeMap<String, Vec<u8>>, SourceError> {
    let named: Vec<&&str> = names.iter().filter(|name| !name.contains('\n')).collect();
    let request: String = named.iter().map(|name| format!("{revision}:{name}\n")).collect();
    let out = git_output(
        source,
        &[options, &["cat-file", "--batch"]].concat(),
        request.as_bytes(),
    )?;
    let mut found = BTreeMap::new();
    let mut rest = out.as_slice();
    for name in named {
        let Some(end) = rest.iter().position(|byte| *byte == b'\n') else {
            break;
        };
        let header = String::from_utf8_lossy(&rest[..end]).into_owned();
        rest = &rest[end + 1..];
        let Some(size) = header.rsplit(' ').next().and_then(|size| size.parse::<usize>().ok()) else {
            continue;
        };
        let Some(bytes) = rest.get(..size) else { break };
        found.insert((*name).to_owned(), bytes.to_vec());
        rest = rest.get(size + 1..).unwrap_or_default();
    }
    Ok(found)
}

/// Runs git with `input` on stdin, and returns its stdout.
pub(super) fn git_output(source: &str, arguments: &[&str], input: &[u8]) -> Result<Vec<u8>, SourceError> {
    let hint = "run hagen inside the repository, and check that the revision is fetched";
    run_git(arguments, input).map_err(|error| SourceError::new(source, error, hint))
}

#[derive(Debug, thiserror::Error)]
pub(super) enum GitError {
    #[error("git: {0}")]
    CannotRun(#[from] std::io::Error),
    /// Holds the first line of git's error output.
    #[error("{0}")]
    Failed(String),
}

pub(super) fn run_git(arguments: &[&str], input: &[u8]) -> Result<Vec<u8>, GitError> {
    let mut command = Command::new("git");
    command
        .args(arguments)
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped());
    let mut child = command.spawn()?;
    let stdin = child.stdin.take();
    let output = std::thread::scope(|scope| {
        // Write from a thread: git may fill its output pipe before it has read all input.
        scope.spawn(move || stdin.map(|mut stdin| stdin.write_all(input)));
        child.wait_with_output()
    });
    let output = output?;
    if !output.status.success() {
        let stderr = String::from_utf8_lossy(&output.stderr);
        return Err(GitError::Failed(
            stderr.lines().next().unwrap_or("git failed").to_owned(),
        ));
    }
    Ok(output.stdout)
}
