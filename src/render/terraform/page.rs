//! The files of a root module, and its README.

use serde::Serialize;

use super::roots::{GLOBAL, Root};
use crate::blueprint::Blueprint;
use crate::path;
use crate::render::hcl::{Expr, HclBlock};
use crate::render::{ArtifactKind, File, Jobs};

#[derive(Serialize)]
struct Configuration<'a> {
    title: &'a str,
    blocks: &'a [HclBlock],
}

#[derive(Serialize)]
struct RootModuleReadme<'a> {
    place: &'a str,
    global: bool,
    providers: Vec<&'static str>,
    files: Vec<TerraformFileRow<'a>>,
    variables: Vec<TerraformVariableRow<'a>>,
    notes: &'a [String],
    stored_secrets: Vec<&'static str>,
}

#[derive(Serialize)]
struct TerraformFileRow<'a> {
    name: &'a str,
    title: &'a str,
}

#[derive(Serialize)]
struct TerraformVariableRow<'a> {
    name: &'a str,
    description: &'a str,
    secret: bool,
    required: bool,
}

/// Pushes the files of a root module.
pub(super) fn render_files(blueprint: &Blueprint, root: &Root, jobs: &mut Jobs<'_>) {
    let file = |name: &str, kind, template, origins| File {
        path: format!("{}/terraform/{name}", root.place),
        kind,
        region: blueprint.region(&root.place),
        template,
        origins,
    };
    for (name, part) in &root.files {
        let target = file(
            &format!("{name}.tf"),
            ArtifactKind::Terraform,
            "terraform/file.tf.tera",
            part.origins.clone(),
        );
        jobs.push(
            target,
            &Configuration {
                title: &part.title,
                blocks: &part.blocks,
            },
        );
    }
    let readme = RootModuleReadme {
        place: &root.place,
        global: root.place == GLOBAL,
        providers: root.providers().map(|(name, ..)| name).collect(),
        files: root
            .files
            .iter()
            .map(|(name, part)| TerraformFileRow {
                name,
                title: &part.title,
            })
            .collect(),
        variables: root
            .blocks()
            .filter(|block| block.kind == "variable")
            .filter_map(variable_row)
            .collect(),
        notes: &root.notes,
        stored_secrets: root.stored_secrets.iter().copied().collect(),
    };
    jobs.push(
        file(
            "README.md",
            ArtifactKind::Markdown,
            "terraform/README.md.tera",
            vec![path!["metadata"]],
        ),
        &readme,
    );
}

fn variable_row(block: &HclBlock) -> Option<TerraformVariableRow<'_>> {
    let Expr::Text(description) = block.argument("description")? else {
        return None;
    };
    Some(TerraformVariableRow {
        name: block.labels.first()?,
        description,
        secret: block.argument("sensitive").is_some(),
        required: block.argument("default").is_none(),
    })
}
