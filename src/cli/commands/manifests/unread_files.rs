//! Decides whether a changed file that gave no objects may still affect the cluster.

use std::path::Path;

use super::entries::DeployedSide;
use super::files::{ChangedFiles, file_name, stem};
use super::unevaluated::GapWording;
use crate::kubernetes::tree::ObjectTree;
use crate::manifest_build::listing::{has_extension, is_chart, is_chart_part, is_kustomization, is_yaml_or_json};
use crate::manifest_build::unapplied::{digest_of, digest_of_tree};

const PROSE: [&str; 12] = [
    "adoc",
    "drawio",
    "excalidraw",
    "gif",
    "ico",
    "jpeg",
    "jpg",
    "md",
    "pdf",
    "png",
    "rst",
    "svg",
];
const NOTICES: [&str; 6] = ["CODEOWNERS", "LICENSE", "NOTES", "NOTICE", "OWNERS", "README"];

const REVIEW: &str = "review the change by hand";

/// The digest of valid YAML ignores comments and layout. In a template, a comment may contain code.
///
/// `side_index` makes two files differ that are too large to read.
pub(super) fn digest_content(side: &DeployedSide, path: &Path, side_index: usize) -> u64 {
    let repository = &side.repository;
    let is_plain_yaml = is_yaml_or_json(path) && !is_chart_part(repository, path);
    let manifest = is_plain_yaml.then(|| repository.peek_manifest(path));
    match manifest.filter(|manifest| manifest.fault.is_none()) {
        Some(manifest) => digest_of(Vec::from_iter(manifest.documents.iter().map(|it| digest_of_tree(it)))),
        None => digest_of(repository.peek_bytes(path).ok_or(side_index)),
    }
}

/// `None` if the file is compared, or has no effect on any object.
pub(super) fn describe_file(
    files: &ChangedFiles<'_>,
    side: &DeployedSide,
    path: &Path,
    runs_programs: bool,
) -> Option<GapWording> {
    let repository = &side.repository;
    let survey = &side.survey;
    let is_deployed = survey.deployed.contains(path);
    if files.is_skipped(path) && !is_deployed {
        return describe_skipped(files, side, path);
    }
    let target = repository.follow_links(path);
    let is_link = target.is_some_and(|target| target != path && survey.deployed.contains(&target));
    if !files.selected.contains(path)
        || side.data_files.contains(path)
        || survey.undeployed.contains(path)
        || is_link
        || has_extension(path, &PROSE)
        || NOTICES.contains(&stem(path))
    {
        return None;
    }

    // A deployer may give a chart other values than the defaults with which a plain template was read.
    if is_chart_part(repository, path) && !is_deployed || survey.plain_templates.contains(path) {
        return Some(describe_chart_file(runs_programs));
    }
    if has_extension(path, &["tf", "tfvars", "tofu", "hcl"]) || file_name(path).ends_with(".tf.json") {
        let next_step = "review the output of `terraform plan`";
        return Some(GapWording::new("Terraform's configuration is not compared", next_step));
    }
    if is_yaml_or_json(path) {
        let manifest = repository.peek_manifest(path);
        if let Some(fault) = manifest.fault {
            let cause = format!("the file {fault}, before or after the change");
            return Some(GapWording::new(cause, REVIEW));
        }
        if manifest.objects().count() == manifest.documents.len() || is_kustomization(path) {
            return None;
        }
        let mut documents = manifest.documents.iter();
        if documents.any(|document| document.at("metadata.generateName").is_set()) {
            return Some(GapWording::new("an object has no fixed name", REVIEW));
        }
    }

    let mut directories = path.ancestors().take_while(|above| above.starts_with(files.top));
    if is_deployed {
        None
    } else if directories.any(|above| is_chart(repository, above)) {
        Some(describe_chart_file(runs_programs))
    } else {
        let next_step = "review the change by hand, or leave the file out with `--exclude`";
        Some(GapWording::new("the file is not a Kubernetes manifest", next_step))
    }
}

fn describe_chart_file(runs_programs: bool) -> GapWording {
    let next_step = if runs_programs {
        "name the chart under `charts` in .hagen.yaml"
    } else {
        "run with `--build`"
    };
    GapWording::new("the chart's templates were not rendered", next_step)
}

/// Takes a file that is hidden, or in a directory such as `vendor`.
fn describe_skipped(files: &ChangedFiles<'_>, side: &DeployedSide, path: &Path) -> Option<GapWording> {
    let name = file_name(path);
    if matches!(name, ".sourceignore" | ".helmignore") {
        return Some(GapWording::new("hagen applies this file only to some builds", REVIEW));
    }
    if name.starts_with(".argocd-source") {
        // Such a file may also set the parameters of a chart, which only Helm applies.
        let mut outputs = side.survey.entries.iter().flat_map(|entry| &entry.expanded.outputs);
        let is_applied = outputs.any(|output| output.used.iter().any(|file| side.repository.path_of(*file) == path));
        return (!is_applied).then(|| GapWording::new("no build has applied this file", REVIEW));
    }

    if !is_yaml_or_json(path) || side.repository.peek_manifest(path).objects().next().is_none() {
        return None;
    }
    let cause = if files.is_hidden(path) {
        "hidden files are not read"
    } else {
        "its directory is skipped by default"
    };
    Some(GapWording::new(
        cause,
        "name it with `--files`, or leave it out with `--exclude`",
    ))
}
