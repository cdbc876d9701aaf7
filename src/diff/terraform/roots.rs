//! Reads the `.tf` files of a tree into root modules.

use std::collections::{BTreeMap, BTreeSet};

use hcl_edit::structure::{Block, Body};
use serde_json::Value;

use super::evaluate::{HclScope, ModuleValues, block_name, code_text, string_set};
use super::resource::TerraformResource;
use crate::render::{ArtifactKind, ArtifactSet};

/// A larger `count` stays an attribute, and is compared as one.
const MAX_INSTANCES: u64 = 1000;

/// An instance that a file declares.
pub(crate) struct DeclaredResource {
    /// The path of the file in its tree.
    pub file: String,
    /// The id of an `import` block is its attribute `id`.
    pub resource: TerraformResource,
    /// Whether its `count` is 0 until somebody sets a variable, as in a reserve region.
    pub is_dormant: bool,
}

/// The content of one directory.
#[derive(Default)]
pub(crate) struct RootModule {
    /// One for each instance of `count` and `for_each`.
    pub resources: Vec<DeclaredResource>,
    /// Module calls, variables, providers and so on. Their `kind` is the word that opens them, or `data.TYPE`.
    pub other_blocks: Vec<DeclaredResource>,
    /// The addresses in `removed` blocks that destroy nothing.
    pub forgotten: BTreeSet<String>,
    /// The new address for each old one in a `moved` block.
    pub moved: BTreeMap<String, String>,
}

/// The rendered root modules, by directory, such as `global/terraform`.
pub(crate) fn rendered_roots(set: &ArtifactSet) -> Result<BTreeMap<String, RootModule>, String> {
    let files = set.values().filter(|file| file.kind == ArtifactKind::Terraform);
    read_roots(files.map(|file| (file.path.as_str(), file.text.as_str())))
}

/// Reads paths with their texts.
pub(crate) fn read_roots<'a>(
    files: impl Iterator<Item = (&'a str, &'a str)>,
) -> Result<BTreeMap<String, RootModule>, String> {
    let mut bodies: BTreeMap<&str, Vec<(&str, Body)>> = BTreeMap::new();
    for (path, text) in files {
        let body = hcl_edit::parser::parse_body(text).map_err(|error| {
            format!(
                "{path}:{} is not valid Terraform: {}",
                error.location().line(),
                error.message()
            )
        })?;
        bodies
            .entry(path.rsplit_once('/').map_or("", |(directory, _)| directory))
            .or_default()
            .push((path, body));
    }
    Ok(bodies
        .into_iter()
        .map(|(directory, files)| (directory.to_owned(), read_root(&files)))
        .collect())
}

fn read_root(files: &[(&str, Body)]) -> RootModule {
    let blocks = || {
        files
            .iter()
            .flat_map(|(path, body)| body.blocks().map(move |block| (*path, block)))
    };
    let values = module_values(blocks().map(|(_, block)| block));
    let scope = HclScope::new(&values);
    let mut root = RootModule::default();
    let imports: BTreeMap<String, Value> = (blocks().filter(|(_, block)| block.has_ident("import")))
        .filter_map(|(_, it)| {
            Some((
                argument_code(it, "to")?,
                scope.evaluate(&it.body.get_attribute("id")?.value),
            ))
        })
        .collect();
    for (file, block) in blocks() {
        let keeps = || {
            lifecycle(block)
                .and_then(|it| argument_code(it, "destroy"))
                .is_some_and(|it| it == "false")
        };
        match (
            block.ident.as_str(),
            argument_code(block, "from"),
            argument_code(block, "to"),
        ) {
            ("resource", ..) => root.resources.extend(read_instances(file, block, &scope, &imports)),
            ("moved", Some(from), Some(to)) => drop(root.moved.insert(from, to)),
            ("removed", Some(from), _) if keeps() => drop(root.forgotten.insert(from)),
            ("import", _, Some(to)) if block.body.len() == 2 && !to.starts_with("module.") => {}
            _ => {
                // The place of the state is a block of its own, because even an empty `backend` moves it.
                let states = block
                    .body
                    .blocks()
                    .filter(|it| it.has_ident("backend") || it.has_ident("cloud"));
                for block in [block].into_iter().chain(states) {
                    root.other_blocks.extend(read_instances(file, block, &scope, &imports));
                }
            }
        }
    }
    root
}

fn module_values<'a>(blocks: impl Iterator<Item = &'a Block>) -> ModuleValues {
    let nothing = ModuleValues::default();
    let mut values = ModuleValues::default();
    for block in blocks {
        let address = block_address(block);
        if block.has_ident("variable") {
            let default = block
                .body
                .get_attribute("default")
                .map(|it| HclScope::new(&nothing).evaluate(&it.value));
            values.defaults.extend(default.map(|value| (address.clone(), value)));
            values
                .literals
                .extend(required_version(block, &address).map(|major| (address, major.into())));
        } else if block.has_ident("resource") {
            let ignored = ignored_arguments(block);
            for argument in block.body.attributes() {
                let name = argument.key.as_str();
                let text = argument
                    .value
                    .as_str()
                    .filter(|_| !ignored.iter().any(|it| it == name || it == "all"));
                values
                    .literals
                    .extend(text.map(|text| (format!("{address}.{name}"), text.into())));
            }
        }
    }
    values
}

/// `16` for a variable that must start with `16.`. Versions are compared only as far as both sides state them.
fn required_version(variable: &Block, address: &str) -> Option<String> {
    let condition = argument_code(variable.body.get_blocks("validation").next()?, "condition")?;
    Some(
        condition
            .strip_prefix(&format!("startswith({address}, \""))?
            .strip_suffix(".\")")?
            .to_owned(),
    )
}

fn read_instances(
    file: &str,
    block: &Block,
    scope: &HclScope<'_>,
    imports: &BTreeMap<String, Value>,
) -> Vec<DeclaredResource> {
    let usual = |name: &str| {
        block
            .body
            .get_attribute(name)
            .map_or(Value::Null, |it| scope.usual_value(&it.value))
    };
    let count = usual("count").as_u64().filter(|count| *count <= MAX_INSTANCES);
    let keys = usual("for_each");
    let by_index = |index: u64| (format!("[{index}]"), scope.with("count.index", index.into()));
    let by_key = |key: &str| (format!("[{}]", Value::from(key)), scope.with("each.key", key.into()));
    let (expanded, instances): (&str, Vec<_>) = match (count, string_set(&keys)) {
        (Some(count), _) => ("count", (0..count.max(1)).map(by_index).collect()),
        (None, Some(keys)) => ("for_each", keys.into_iter().map(by_key).collect()),
        (None, None) => ("", vec![(String::new(), scope.clone())]),
    };
    let kind = match (block.ident.as_str(), block.labels.first()) {
        ("resource", Some(kind)) => kind.as_str().to_owned(),
        ("data", Some(kind)) => format!("data.{}", kind.as_str()),
        (word, _) => word.to_owned(),
    };
    let mut body = block.body.clone();
    body.remove_attribute(expanded);
    let declare = |(key, scope): (String, HclScope<'_>)| {
        let address = block_address(block) + &key;
        let mut values = scope.evaluate_body(&body);
        values.extend(imports.get(&address).map(|id| ("id".to_owned(), id.clone())));
        let mut resource = TerraformResource::from_json(&kind, &address, &values.into());
        resource.ignored = ignored_arguments(block);
        DeclaredResource {
            file: file.to_owned(),
            resource,
            is_dormant: count == Some(0),
        }
    };
    instances.into_iter().map(declare).collect()
}

fn block_address(block: &Block) -> String {
    let name = block_name(block);
    match name.split_once('.') {
        Some(("resource", rest)) => rest.to_owned(),
        Some(("variable", rest)) => format!("var.{rest}"),
        Some(("provider", _)) => match block.body.get_attribute("alias").and_then(|alias| alias.value.as_str()) {
            Some(alias) => format!("{name}.{alias}"),
            None => name,
        },
        _ => name,
    }
}

fn argument_code(block: &Block, name: &str) -> Option<String> {
    block
        .body
        .get_attribute(name)
        .map(|argument| code_text(&argument.value))
}

fn lifecycle(block: &Block) -> Option<&Block> {
    block.body.get_blocks("lifecycle").next()
}

fn ignored_arguments(block: &Block) -> Vec<String> {
    let Some(ignored) = lifecycle(block).and_then(|it| it.body.get_attribute("ignore_changes")) else {
        return Vec::new();
    };
    ignored.value.as_array().map_or_else(
        || vec![code_text(&ignored.value)],
        |all| all.iter().map(code_text).collect(),
    )
}
