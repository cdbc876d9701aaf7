//! Makes the ConfigMaps and Secrets of a Kustomization's generators. Their names get no hash suffix.

use std::path::Path;
use std::sync::Arc;

use super::included::IncludedObject;
use crate::document::expansion::copy_tree;
use crate::document::{Node, Span};
use crate::kubernetes::tree::ObjectTree;
use crate::manifest_build::nodes::{empty_map, field_mut, given_text, set_text, text_node};

#[derive(Clone, Copy)]
pub(super) struct GeneratorKind {
    /// The field of a Kustomization.
    pub field: &'static str,
    kind: &'static str,
    data_field: &'static str,
}

pub(super) const GENERATOR_KINDS: [GeneratorKind; 2] = [
    GeneratorKind {
        field: "configMapGenerator",
        kind: "ConfigMap",
        data_field: "data",
    },
    GeneratorKind {
        field: "secretGenerator",
        kind: "Secret",
        data_field: "stringData",
    },
];

/// Returns the text of the file at a written path, with the span of the whole file. It gets the entry that names it.
pub(super) type ReadInput<'a> = dyn FnMut(&str, &Node) -> Option<Node> + 'a;

impl GeneratorKind {
    /// Adds the object of one generator, or changes the object of a base. Returns `false` if that object is missing.
    pub(super) fn apply(
        self,
        generator: &Node,
        shared_options: &Node,
        objects: &mut Vec<IncludedObject>,
        read_input: &mut ReadInput<'_>,
    ) -> bool {
        let behavior = generator.text("behavior");
        let changes_base = matches!(behavior, "merge" | "replace");
        let base = objects
            .iter()
            .position(|object| changes_base && self.is_base(generator, object));
        if base.is_none() {
            objects.push(IncludedObject::new(&Arc::new(self.make_empty_object(generator))));
        }
        let index = base.unwrap_or(objects.len() - 1);
        let object = objects[index].edit();

        if behavior == "replace" {
            *field_mut(object, self.data_field) = empty_map(generator.span);
        }
        for (key, value) in read_values(generator, read_input) {
            *field_mut(field_mut(object, self.data_field), &key) = value;
        }
        for options in [shared_options, generator.child("options")] {
            for map in ["labels", "annotations"] {
                for (key, value) in options.child(map).entries() {
                    *field_mut(field_mut(field_mut(object, "metadata"), map), key) = copy_tree(value);
                }
            }
        }
        base.is_some() || !changes_base
    }

    fn is_base(self, generator: &Node, object: &IncludedObject) -> bool {
        let name = generator.text("name");
        let has_name = object.node.text("metadata.name") == name || object.former_ids.iter().any(|id| id.name == name);
        object.node.text("kind") == self.kind && has_name
    }

    fn make_empty_object(self, generator: &Node) -> Node {
        let mut object = empty_map(generator.span);
        set_text(&mut object, "apiVersion", "v1");
        set_text(&mut object, "kind", self.kind);
        for key in ["name", "namespace"] {
            if given_text(generator, key).is_some() {
                *field_mut(field_mut(&mut object, "metadata"), key) = generator.child(key).clone();
            }
        }
        if self.kind == "Secret" {
            set_text(&mut object, "type", given_text(generator, "type").unwrap_or("Opaque"));
        }
        object
    }
}

fn read_values(generator: &Node, read_input: &mut ReadInput<'_>) -> Vec<(String, Node)> {
    let mut values = Vec::new();
    for entry in generator.child("envs").items().iter().chain(generator.get("env")) {
        if let Some(file) = read_input(entry.text(""), entry) {
            values.extend(read_assignments(&file));
        }
    }
    for literal in generator.child("literals").items() {
        if let Some((key, value)) = literal.text("").split_once('=') {
            values.push((key.to_owned(), text_node(unquote(value), literal.span)));
        }
    }
    for entry in generator.child("files").items() {
        let written = entry.text("");
        let name = Path::new(written).file_name().and_then(|name| name.to_str());
        let (key, path) = written.split_once('=').unwrap_or((name.unwrap_or_default(), written));
        values.extend(read_input(path, entry).map(|file| (key.to_owned(), file)));
    }
    values
}

/// The lines `KEY=VALUE` of a file. Unlike a literal, such a value keeps its quotes.
fn read_assignments(file: &Node) -> Vec<(String, Node)> {
    let mut values = Vec::new();
    let mut start = file.span.start;
    for line in file.text("").split_inclusive('\n') {
        let content = line.trim_end_matches(['\r', '\n']);
        let span = Span {
            start,
            end: start + content.len() as u32,
            ..file.span
        };
        start += line.len() as u32;
        if let Some((key, value)) = content
            .trim_start()
            .split_once('=')
            .filter(|(key, _)| !key.starts_with('#'))
        {
            values.push((key.to_owned(), text_node(value, span)));
        }
    }
    values
}

fn unquote(value: &str) -> &str {
    let mut unquoted = ['"', '\'']
        .into_iter()
        .filter_map(|quote| value.strip_prefix(quote)?.strip_suffix(quote));
    unquoted.next().unwrap_or(value)
}
