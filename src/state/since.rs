//! The changes in a git repository since its merge base with a revision, as in a pull request. Nothing is checked out
//! or written.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use super::SourceError;
use super::git::{GitError, git_output, is_revision, read_blobs, run_git, split_names, trim_output};

/// The changed files, with their previous contents.
#[derive(Debug, Clone)]
pub(crate) struct Since {
    /// The directory of the repository.
    pub top: PathBuf,
    /// The commit that the files are compared with.
    pub base: String,
    /// The former and the current name of each file that git takes for renamed.
    pub renames: BTreeMap<PathBuf, PathBuf>,
    /// The files that differ, as paths below it, each with its bytes from before, whatever its name was then; none for
    /// a new one.
    pub files: BTreeMap<PathBuf, Option<Vec<u8>>>,
}

/// The commit that a revision stands for.
#[derive(Clone, Copy, PartialEq, Eq)]
enum BaseChoice {
    /// Its last common ancestor with `HEAD`.
    MergeBase,
    Itself,
}

/// Compares the files below the repository of a directory, whether committed or not, with those of the last common
/// ancestor of `HEAD` and a revision.
pub(crate) fn read(revision: &str, directory: &Path) -> Result<Since, SourceError> {
    read_changes("--since ", revision, BaseChoice::MergeBase, directory, "--find-renames")
}

/// Like [`read`], but its errors name the flag of `diff`.
pub(crate) fn read_against(revision: &str, directory: &Path) -> Result<Since, SourceError> {
    read_changes(
        "--against git:",
        revision,
        BaseChoice::MergeBase,
        directory,
        "--find-renames",
    )
}

/// Like [`read_against`], but compares with the revision itself, as the comparison of rendered output does.
pub(crate) fn read_exactly(revision: &str, directory: &Path) -> Result<Since, SourceError> {
    read_changes(
        "--against git:",
        revision,
        BaseChoice::Itself,
        directory,
        "--find-renames",
    )
}

/// Like [`read`], but a renamed file keeps its old name, by which other files referred to it.
pub(crate) fn read_without_renames(revision: &str, directory: &Path) -> Result<Since, SourceError> {
    read_changes("--since ", revision, BaseChoice::MergeBase, directory, "--no-renames")
}

/// `flag` is what the user typed before the revision.
fn read_changes(
    flag: &str,
    revision: &str,
    choice: BaseChoice,
    directory: &Path,
    renames: &str,
) -> Result<Since, SourceError> {
    let source = format!("{flag}{revision}");
    let source_error = |why: String, hint: &str| SourceError::new(&source, why, hint);
    if !is_revision(revision) {
        return Err(source_error(
            "it names no revision".to_owned(),
            &format!("name a branch, a tag or a commit: `{flag}origin/main`"),
        ));
    }
    let directory = directory.to_string_lossy();
    let top = run_git(&["-C", &directory, "rev-parse", "--show-toplevel"], &[]).map_err(|error| {
        let hint = match error {
            GitError::CannotRun(_) => "install git",
            GitError::Failed(_) => "name files in a git checkout",
        };
        source_error(error.to_string(), hint)
    })?;
    let top = trim_output(&top);
    let within = ["-C", top.as_str(), "--no-optional-locks"];
    let run = |arguments: &[&str]| git_output(&source, &[&within, arguments].concat(), &[]);
    let shallow = || run(&["rev-parse", "--is-shallow-repository"]).is_ok_and(|output| trim_output(&output) == "true");
    let Ok(commit) = run(&["rev-parse", "--verify", "--quiet", &format!("{revision}^{{commit}}")]) else {
        return Err(if shallow() {
            source_error(format!("`{revision}` is not in this shallow clone"), SHALLOW_CLONE_HINT)
        } else if run(&[
            "rev-parse",
            "--verify",
            "--quiet",
            &format!("origin/{revision}^{{commit}}"),
        ])
        .is_ok()
        {
            let hint = format!("the branch exists only as a remote branch: use `{flag}origin/{revision}`");
            source_error(format!("there is no revision `{revision}`"), &hint)
        } else {
            source_error(
                format!("there is no revision `{revision}`"),
                "run `git fetch` to get remote branches such as `origin/main`",
            )
        });
    };
    let base = match choice {
        BaseChoice::MergeBase => run(&["merge-base", &trim_output(&commit), "HEAD"]),
        BaseChoice::Itself => Ok(commit),
    };
    let Ok(base) = base else {
        return Err(if shallow() {
            source_error(
                format!("the merge base of `HEAD` and `{revision}` is not in this shallow clone"),
                SHALLOW_CLONE_HINT,
            )
        } else {
            source_error(
                format!("`HEAD` and `{revision}` have no common history"),
                "name a revision that this branch started from",
            )
        });
    };
    let base = trim_output(&base);
    let changed = run(&[
        "diff",
        "--name-status",
        renames,
        "--ignore-submodules",
        "-z",
        &base,
        "--",
    ])?;
    let untracked = run(&["ls-files", "--others", "--exclude-standard", "-z"])?;
    let changed = parse_name_status(&split_names(&changed));
    let former: Vec<&str> = changed.iter().filter_map(|(_, former)| former.as_deref()).collect();
    let texts = read_blobs(&source, &within, &base, &former)?;
    let text = |former: Option<String>| former.and_then(|former| texts.get(&former).cloned());
    let mut files: BTreeMap<PathBuf, Option<Vec<u8>>> = changed
        .iter()
        .map(|(name, former)| (PathBuf::from(name), text(former.clone())))
        .collect();
    for name in split_names(&untracked) {
        // A file that is no longer tracked keeps its previous contents.
        files.entry(PathBuf::from(name)).or_insert(None);
    }
    let top = PathBuf::from(top);
    // Canonical, because other paths are compared with it.
    Ok(Since {
        top: top.canonicalize().unwrap_or(top),
        base,
        renames: list_renames(&changed),
        files,
    })
}

fn list_renames(changed: &[(String, Option<String>)]) -> BTreeMap<PathBuf, PathBuf> {
    let mut renames = BTreeMap::new();
    for (name, former) in changed {
        if let Some(former) = former.as_ref().filter(|former| *former != name) {
            renames.insert(PathBuf::from(former), PathBuf::from(name));
        }
    }
    renames
}

/// The files in the index of the repository at `top`.
pub(crate) fn list_tracked(top: &Path) -> Result<Vec<String>, SourceError> {
    let top = top.to_string_lossy();
    Ok(split_names(&git_output(&top, &["-C", &top, "ls-files", "-z"], &[])?))
}

/// The submodules that were added, removed or set to another commit since the commit `base`.
pub(crate) fn list_changed_submodules(base: &str, top: &Path) -> Result<Vec<String>, SourceError> {
    let top = top.to_string_lossy();
    let within = ["-C", &top, "--no-optional-locks"];
    let run = |arguments: &[&str]| git_output(&top, &[&within, arguments].concat(), &[]);
    // The flag overrules `ignore = all` in `.gitmodules`, which the change itself could set.
    let flags = ["--raw", "--no-renames", "--ignore-submodules=dirty", "-z"];
    let words = split_names(&run(&[&["diff"], &flags[..], &[base, "--"]].concat())?);
    let changes = words
        .as_chunks::<2>()
        .0
        .iter()
        .filter(|change| has_submodule_mode(&change[0]));
    Ok(changes.map(|change| change[1].clone()).collect())
}

/// Takes a record of `git diff --raw`, which begins with the old and the new mode of a file.
fn has_submodule_mode(record: &str) -> bool {
    let mut modes = record.trim_start_matches(':').split(' ').take(2);
    modes.any(|mode| mode == SUBMODULE_MODE)
}

/// The files of `git diff --name-status`, each with the name that it had; none for a new one.
fn parse_name_status(words: &[String]) -> Vec<(String, Option<String>)> {
    let mut words = words.iter().cloned();
    let mut changes = Vec::new();
    while let Some(status) = words.next()
        && let Some(name) = words.next()
    {
        match status.as_bytes().first() {
            Some(b'A') => changes.push((name, None)),
            Some(b'R') => changes.extend(words.next().map(|new| (new, Some(name)))),
            Some(b'C') => changes.extend(words.next().map(|new| (new, None))),
            _ => changes.push((name.clone(), Some(name))),
        }
    }
    changes
}

const SUBMODULE_MODE: &str = "160000";

const SHALLOW_CLONE_HINT: &str =
    "fetch the full history with `git fetch --unshallow`; in GitHub Actions, set `fetch-depth: 0` on actions/checkout";
