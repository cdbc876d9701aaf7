//! Commits the tree of a stage to a branch. It uses an index of its own, so the user's checkout stays as it is.

use anyhow::anyhow;

use super::executor::CommandExecutor;
use super::judge::failure_reason;
use crate::blueprint::raw::GitOps;
use crate::env::{Env, Os, process};
use crate::procedure::apply::FORMER;
use crate::procedure::intent::RecoveryStage;
use crate::write::{LOCK, Lock, LockedFile, digest};

/// Pushes the stage on top of the fetched branch, and returns what people must do. `overlays` go beside the tree, named
/// by the epoch that the recovery began in, so that each stage replaces the last and no earlier recovery is
/// overwritten.
pub(crate) fn publish_stage(
    executor: &CommandExecutor,
    gitops: &GitOps,
    stage: RecoveryStage,
    overlays: &[String],
    epoch: u32,
) -> anyhow::Result<String> {
    let name = stage.name();
    let path = &gitops.path;
    let base = format!("origin/{}", gitops.branch);
    let index = executor.directory.join(".index");
    let git = |words: &[&str], input: &str| {
        let words: Vec<String> = ["git"].iter().chain(words).map(|word| (*word).to_owned()).collect();
        let ran = process::run(&words, &executor.directory, &[("GIT_INDEX_FILE", &index)], input, 120);
        if ran.is_ok() {
            Ok(ran.stdout.trim().to_owned())
        } else {
            Err(anyhow!("git {}: {}", words[1], failure_reason(&ran)))
        }
    };
    let lock = Os
        .read(&executor.directory.join(&name).join(LOCK))
        .map_err(|error| anyhow!("{name}/{LOCK}: {error}"))?;
    let branch = format!("hagen/recover-{name}-{}", &digest(&lock)[..8]);
    let beside = |at: usize| {
        format!(
            "{path}.recovery-{epoch}{}.yaml",
            if at == 0 { String::new() } else { format!("-{at}") }
        )
    };
    let mut advice = format!(
        "open a pull request from {branch} into {}, and merge it; the branch holds the tree that your blueprint \
         renders with the overlay {}",
        gitops.branch,
        beside(0)
    );
    let former =
        Lock::parse(git(&["show", &format!("{base}:{path}/{LOCK}")], "")?.as_bytes()).map_err(anyhow::Error::msg)?;
    let has_stage = git(&["cat-file", "-e", &format!("{base}:{}", beside(0))], "").is_ok();
    let is_unplanned = |file: &&LockedFile| {
        Os.read(&executor.directory.join(FORMER).join(&file.path))
            .is_ok_and(|text| digest(&text) != file.sha256)
    };
    if let Some(file) = former.files.iter().filter(|_| !has_stage).find(is_unplanned) {
        advice += &format!(
            "\nWARNING: {path}/{} on {base} differs from the tree that this plan was made from, so the merge may undo \
             a release. To keep that release, pull and plan again; finished steps stay finished.",
            file.path
        );
    }
    if !git(&["ls-remote", "--heads", "origin", &branch], "")?.is_empty() {
        return Ok(advice);
    }
    let rendered = Lock::parse(&lock)
        .map_err(anyhow::Error::msg)?
        .files
        .into_iter()
        .map(|file| (file.path, file.executable))
        .chain([(LOCK.to_owned(), false)]);
    let mut files: Vec<_> = rendered
        .map(|(file, runs)| (format!("{name}/{file}"), format!("{path}/{file}"), runs))
        .collect();
    files.extend(
        overlays
            .iter()
            .enumerate()
            .map(|(at, overlay)| (overlay.clone(), beside(at), false)),
    );
    let sources: Vec<String> = files
        .iter()
        .map(|(source, ..)| executor.directory.join(source).display().to_string())
        .collect();
    let blobs = git(&["hash-object", "-w", "--stdin-paths"], &sources.join("\n"))?;
    // Only files that hagen wrote are removed.
    let nothing = "0".repeat(blobs.lines().next().map_or(40, str::len));
    let removed = former
        .files
        .iter()
        .map(|file| format!("0 {nothing}\t{path}/{}\0", file.path));
    let added = files
        .iter()
        .zip(blobs.lines())
        .map(|((_, to, runs), blob)| format!("100{} {blob}\t{to}\0", if *runs { 755 } else { 644 }));
    git(&["read-tree", &base], "")?;
    git(
        &["update-index", "-z", "--index-info"],
        &removed.chain(added).collect::<String>(),
    )?;
    let tree = git(&["write-tree"], "");
    let _ = Os.remove_file(&index);
    let commit = git(
        &[
            "commit-tree",
            &tree?,
            "-p",
            &base,
            "-m",
            &format!("Move to the recovery stage {name}"),
        ],
        "",
    )?;
    git(
        &["push", "--quiet", "origin", &format!("{commit}:refs/heads/{branch}")],
        "",
    )?;
    Ok(advice)
}
