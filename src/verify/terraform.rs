//! Reads Terraform files: their syntax, their secrets, and the references within a root module.

use std::collections::{BTreeMap, BTreeSet};

use hcl_edit::Span;
use hcl_edit::expr::{Expression, Traversal, TraversalOperator};
use hcl_edit::structure::{Attribute, Block, Body};
use hcl_edit::visit::{self, Visit};

use super::Fault;
use crate::blueprint::credential::SettingOwner;
use crate::render::{Artifact, ArtifactKind};

fn parse_hcl(text: &str) -> Result<Body, Fault> {
    hcl_edit::parser::parse_body(text).map_err(|error| Fault::at(error.location().line() as u32, error.message()))
}

/// A fault at an offset. Lines are counted only for faults.
fn fault_at_offset(text: &str, offset: usize, message: String) -> Fault {
    Fault::at(
        text.as_bytes()[..offset].iter().filter(|byte| **byte == b'\n').count() as u32 + 1,
        message,
    )
}

fn start_offset(node: &impl Span) -> usize {
    node.span().map_or(0, |span| span.start)
}

/// A file's declarations and references, each with its offset.
#[derive(Default)]
struct Contents {
    declared: Vec<(String, usize)>,
    used: Vec<(String, usize)>,
    literal_secrets: Vec<(String, usize)>,
    /// The names of its blocks and arguments.
    names: Vec<String>,
}

impl Contents {
    fn parse(text: &str) -> Result<Self, Fault> {
        let body = parse_hcl(text)?;
        let mut contents = Self::default();
        for block in body.blocks() {
            let labels = block
                .labels
                .iter()
                .map(|label| label.as_str())
                .collect::<Vec<_>>()
                .join(".");
            let address = match block.ident.as_str() {
                "resource" => labels,
                "variable" => format!("var.{labels}"),
                kind @ ("data" | "ephemeral" | "module" | "output") => format!("{kind}.{labels}"),
                _ => continue,
            };
            let default = block
                .body
                .get_attribute("default")
                .filter(|default| !default.value.is_null());
            if default.is_some() && block.body.has_attribute("sensitive") {
                contents.literal_secrets.push((address.clone(), start_offset(block)));
            }
            contents.declared.push((address, start_offset(block)));
        }
        contents.visit_body(&body);
        Ok(contents)
    }
}

impl Visit for Contents {
    fn visit_block(&mut self, block: &Block) {
        self.names
            .push(format!("{} {}", block.ident.as_str(), block.labels.len()));
        // A `removed` block names a resource that is no longer declared.
        if block.ident.as_str() != "removed" {
            visit::visit_block(self, block);
        }
    }

    fn visit_attr(&mut self, attribute: &Attribute) {
        let name = attribute.key.as_str();
        if SettingOwner::Terraform.is_secret_setting(name) && attribute.value.is_str() {
            self.literal_secrets.push((name.to_owned(), start_offset(attribute)));
        }
        self.names.push(name.to_owned());
        visit::visit_attr(self, attribute);
    }

    fn visit_traversal(&mut self, traversal: &Traversal) {
        if let Expression::Variable(root) = &traversal.expr {
            let parts = match root.as_str() {
                "data" | "ephemeral" => 2,
                "var" | "module" => 1,
                // Loops, `each` and dynamic blocks bring names of their own. Only a provider's prefix marks a resource.
                name => usize::from(
                    ["aws_", "google_", "supabase_", "vercel_"]
                        .iter()
                        .any(|p| name.starts_with(p)),
                ),
            };
            let names = traversal.operators.iter().map_while(|operator| match operator.value() {
                TraversalOperator::GetAttr(name) => Some(name.as_str()),
                _ => None,
            });
            let address: Vec<&str> = std::iter::once(root.as_str()).chain(names.take(parts)).collect();
            if address.len() > 1 {
                self.used.push((address.join("."), start_offset(root)));
            }
        }
        visit::visit_traversal(self, traversal);
    }
}

/// Reads one file.
pub(crate) fn verify_file(text: &str) -> Vec<Fault> {
    let secret = |(name, at)| {
        fault_at_offset(
            text,
            at,
            format!("`{name}` contains a credential; pass secrets as variables"),
        )
    };
    Contents::parse(text).map_or_else(
        |fault| vec![fault],
        |read| read.literal_secrets.into_iter().map(secret).collect(),
    )
}

/// The names of a file's blocks, arguments and references, without its texts.
pub(crate) fn hcl_skeleton(text: &str) -> Result<Vec<String>, Fault> {
    let Contents { names, used, .. } = Contents::parse(text)?;
    Ok(names
        .into_iter()
        .chain(used.into_iter().map(|(address, _)| address))
        .collect())
}

/// Finds addresses that a root module declares twice, or uses without declaring them. Each fault has the index of its
/// file.
pub(crate) fn verify_roots(artifacts: &[&Artifact]) -> Vec<(u32, Fault)> {
    let mut roots: BTreeMap<&str, Vec<(u32, &str, Contents)>> = BTreeMap::new();
    for (artifact, index) in artifacts
        .iter()
        .zip(0..)
        .filter(|(file, _)| file.kind == ArtifactKind::Terraform)
    {
        // A file that cannot be read has its own fault, and its declarations are unknown.
        let Ok(contents) = Contents::parse(&artifact.text) else {
            return Vec::new();
        };
        let directory = artifact.path.rsplit_once('/').map_or("", |(directory, _)| directory);
        roots
            .entry(directory)
            .or_default()
            .push((index, &artifact.text, contents));
    }
    let mut faults = Vec::new();
    for files in roots.values() {
        let mut declared = BTreeSet::new();
        for (index, text, contents) in files {
            let twice = contents
                .declared
                .iter()
                .filter(|(address, _)| !declared.insert(address));
            faults.extend(twice.map(|(name, at)| {
                (
                    *index,
                    fault_at_offset(text, *at, format!("`{name}` is declared twice")),
                )
            }));
        }
        for (index, text, contents) in files {
            for (name, at) in contents.used.iter().filter(|(address, _)| !declared.contains(address)) {
                faults.push((
                    *index,
                    fault_at_offset(text, *at, format!("`{name}` is not declared in this root module")),
                ));
            }
        }
    }
    faults
}
