//! Commits the rendered output of a stage to a branch. It uses a separate git index, so the user's checkout stays as
//! it is.

use std::path::Path;

use anyhow::anyhow;

use super::executor::CommandExecutor;
use super::judge::failure_reason;
use crate::blueprint::raw::GitOps;
use crate::env::{Env, Os, process};
use crate::procedure::apply::{FORMER, is_manifest};
use crate::procedure::intent::RecoveryStage;
use crate::write::{LOCK, Lock, LockedFile, digest};

/// The name of the temporary git index, in the plan's directory.
const INDEX: &str = ".index";

/// A file that the commit of a stage adds or replaces.
struct PublishedFile {
    /// The path in the plan's directory.
    source: String,
    /// The path in the repository.
    destination: String,
    executable: bool,
}

/// Pushes a stage to a new branch on top of the fetched GitOps branch, and returns what the on-call engineer must do.
///
/// The commit replaces the rendered output and puts `overlays` beside it. `epoch` is the epoch in which the recovery
/// began. If the branch exists already, nothing is pushed, so a step can call this again while it waits for the merge.
/// The advice is built first, so that a repeated call also warns if the merge may undo a release.
pub(crate) fn publish_stage(
    executor: &CommandExecutor,
    gitops: &GitOps,
    stage: RecoveryStage,
    overlays: &[String],
    epoch: u32,
) -> anyhow::Result<String> {
    let directory = &executor.directory;
    let git = |arguments: &[&str]| run_git(directory, arguments, "");
    let name = stage.name();
    let path = &gitops.path;
    let base = format!("origin/{}", gitops.branch);

    // The lock file has the digest of every rendered file, so different output leads to a different branch.
    let stage_lock = Os
        .read(&directory.join(&name).join(LOCK))
        .map_err(|error| anyhow!("{name}/{LOCK}: {error}"))?;
    let branch = format!("hagen/recover-{name}-{}", &digest(&stage_lock)[..8]);
    let stage_overlay = overlay_destination(gitops, epoch, 0);
    let mut advice = format!(
        "open a pull request from {branch} into {}, and merge it; the branch contains the output that your blueprint \
         renders with the overlay {stage_overlay}",
        gitops.branch
    );

    let base_lock = git(&["show", &format!("{base}:{path}/{LOCK}")])?;
    let base_lock = Lock::parse(base_lock.as_bytes()).map_err(anyhow::Error::msg)?;
    // Once a stage has been merged, the base branch is expected to differ from the output that the plan was made from.
    let has_merged_stage = git(&["cat-file", "-e", &format!("{base}:{stage_overlay}")]).is_ok();
    if !has_merged_stage && let Some(file) = base_lock.files.iter().find(|file| differs_from_plan(directory, file)) {
        advice += &format!(
            "\nWARNING: {path}/{} on {base} differs from the rendered output that this plan was made from, so the \
             merge may undo a release. To keep that release, pull and plan again; finished steps stay finished.",
            file.path
        );
    }

    let is_pushed = !git(&["ls-remote", "--heads", "origin", &branch])?.is_empty();
    if is_pushed {
        return Ok(advice);
    }

    let stage_lock = Lock::parse(&stage_lock).map_err(anyhow::Error::msg)?;
    let files = list_published_files(gitops, &name, &stage_lock, overlays, epoch);
    let blobs = write_blobs(directory, &files)?;
    let changes = index_changes(gitops, &base_lock, &files, &blobs);
    let tree = write_git_tree(directory, &base, &changes)?;

    let message = format!("Move to the recovery stage {name}");
    let commit = git(&["commit-tree", &tree, "-p", &base, "-m", &message])?;
    git(&["push", "--quiet", "origin", &format!("{commit}:refs/heads/{branch}")])?;
    Ok(advice)
}

/// Runs git in the plan's directory with the temporary index, and returns the trimmed stdout.
fn run_git(directory: &Path, arguments: &[&str], input: &str) -> anyhow::Result<String> {
    let index = directory.join(INDEX);
    let words: Vec<String> = ["git"].iter().chain(arguments).map(|word| (*word).to_owned()).collect();
    let output = process::run(&words, directory, &[("GIT_INDEX_FILE", &index)], input, 120);
    if output.is_ok() {
        Ok(output.stdout.trim().to_owned())
    } else {
        Err(anyhow!("git {}: {}", words[1], failure_reason(&output)))
    }
}

/// The path of an overlay in the repository. With the GitOps path `deploy` and epoch 3, the first overlay is
/// `deploy.recovery-3.yaml` and the second is `deploy.recovery-3-1.yaml`.
///
/// All stages use the epoch in which the recovery began. So each stage replaces the overlay of the previous stage, and
/// the overlays of earlier recoveries are not overwritten.
fn overlay_destination(gitops: &GitOps, epoch: u32, position: usize) -> String {
    let path = &gitops.path;
    if position == 0 {
        format!("{path}.recovery-{epoch}.yaml")
    } else {
        format!("{path}.recovery-{epoch}-{position}.yaml")
    }
}

/// Whether a file of the base branch differs from the version that the plan was made from.
///
/// The plan keeps only the manifests. One that it lacks was added by a later release, and the merge would delete it.
fn differs_from_plan(directory: &Path, file: &LockedFile) -> bool {
    match Os.read(&directory.join(FORMER).join(&file.path)) {
        Ok(text) => digest(&text) != file.sha256,
        Err(_) => is_manifest(&file.path),
    }
}

/// The rendered files of a stage, its lock file and its overlays.
fn list_published_files(
    gitops: &GitOps,
    stage_name: &str,
    stage_lock: &Lock,
    overlays: &[String],
    epoch: u32,
) -> Vec<PublishedFile> {
    let mut files = Vec::new();
    let rendered = stage_lock
        .files
        .iter()
        .map(|file| (file.path.as_str(), file.executable));
    for (file, executable) in rendered.chain([(LOCK, false)]) {
        files.push(PublishedFile {
            source: format!("{stage_name}/{file}"),
            destination: format!("{}/{file}", gitops.path),
            executable,
        });
    }

    for (position, overlay) in overlays.iter().enumerate() {
        files.push(PublishedFile {
            source: overlay.clone(),
            destination: overlay_destination(gitops, epoch, position),
            executable: false,
        });
    }
    files
}

/// Stores the files in git's object database, and returns their object ids in the same order, one on each line.
fn write_blobs(directory: &Path, files: &[PublishedFile]) -> anyhow::Result<String> {
    let sources: Vec<String> = files
        .iter()
        .map(|file| directory.join(&file.source).display().to_string())
        .collect();
    run_git(directory, &["hash-object", "-w", "--stdin-paths"], &sources.join("\n"))
}

/// The input for `git update-index -z --index-info` that replaces the rendered output of the base branch with `files`.
fn index_changes(gitops: &GitOps, base_lock: &Lock, files: &[PublishedFile], blobs: &str) -> String {
    // An object id has 40 digits in a SHA-1 repository and 64 in a SHA-256 repository.
    let id_length = blobs.lines().next().map(str::len).unwrap_or(40);
    let null_id = "0".repeat(id_length);
    let mut changes = String::new();

    // Mode 0 removes a file. The lock file lists only files that hagen wrote, so the user's own files stay. Removals
    // come first, because the last entry for a path wins.
    for file in &base_lock.files {
        changes += &format!("0 {null_id}\t{}/{}\0", gitops.path, file.path);
    }
    for (file, blob) in files.iter().zip(blobs.lines()) {
        let mode = if file.executable { "100755" } else { "100644" };
        changes += &format!("{mode} {blob}\t{}\0", file.destination);
    }
    changes
}

/// Applies `changes` to the files of `base` in the temporary index, and returns the id of the resulting git tree.
fn write_git_tree(directory: &Path, base: &str, changes: &str) -> anyhow::Result<String> {
    run_git(directory, &["read-tree", base], "")?;
    run_git(directory, &["update-index", "-z", "--index-info"], changes)?;
    let tree = run_git(directory, &["write-tree"], "");
    let _ = Os.remove_file(&directory.join(INDEX));
    tree
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_manifest_that_the_plan_lacks_belongs_to_a_later_release() {
        let directory = tempfile::tempdir().unwrap();
        let manifests = directory.path().join(FORMER).join("east/kubernetes");
        std::fs::create_dir_all(&manifests).unwrap();
        std::fs::write(manifests.join("web.yaml"), "one").unwrap();
        let differs = |path: &str, text: &str| {
            let sha256 = digest(text.as_bytes());
            let file = serde_json::json!({"path": path, "kind": "", "family": "", "sha256": sha256, "from": []});
            differs_from_plan(directory.path(), &serde_json::from_value(file).unwrap())
        };

        assert!(!differs("east/kubernetes/web.yaml", "one"));
        assert!(differs("east/kubernetes/web.yaml", "two"));
        assert!(differs("east/kubernetes/postgres-new.yaml", "one"));
        assert!(!differs("README.md", "one"));
    }
}
