//! Finds the base or patch that wrote a field of Kustomize's output. It only compares values, and applies no patch.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::OnceLock;

use regex_lite::Regex;

use super::field::{BuiltField, FieldStep, follow_steps, nesting_depth, whole_file};
use super::repository::start_of;
use crate::document::{Node, Source, Span, yaml};
use crate::env::paths;
use crate::scan::decode_base64;
use crate::scan::objects::{list_at, list_items, text_at};

/// The objects of a file, by kind and name.
type ObjectsByName = BTreeMap<String, BTreeMap<String, Vec<Node>>>;

/// A value that an overlay writes.
struct OverlayEdit {
    kind: Option<String>,
    name: Option<Regex>,
    /// The steps of a JSON pointer; empty for a strategic merge.
    pointer: Vec<String>,
    value: Node,
}

#[derive(Default)]
pub(super) struct OverlayTrace {
    directory: PathBuf,
    resources: BTreeMap<PathBuf, (u32, OnceLock<ObjectsByName>)>,
    /// The names of each Kustomization's generators.
    generators: BTreeMap<PathBuf, Vec<Node>>,
    data: Vec<u32>,
    edits: Vec<OverlayEdit>,
    images: Vec<Node>,
}

impl OverlayTrace {
    pub(super) fn new(directory: PathBuf) -> Self {
        Self {
            directory,
            ..Self::default()
        }
    }

    pub(super) fn add_resource(&mut self, path: &Path, file: u32) {
        self.resources.insert(path.to_path_buf(), (file, OnceLock::new()));
    }

    pub(super) fn resource_files(&self) -> impl Iterator<Item = u32> {
        self.resources.values().map(|(file, _)| *file)
    }

    pub(super) fn add_data(&mut self, file: u32) {
        self.data.push(file);
    }

    pub(super) fn has_kustomization(&self, path: &Path) -> bool {
        self.generators.contains_key(path)
    }

    pub(super) fn add_kustomization(&mut self, path: &Path, root: &Node) {
        let generators = list_at(root, &["configMapGenerator"]).chain(list_at(root, &["secretGenerator"]));
        self.generators.insert(
            path.to_path_buf(),
            generators.filter_map(|entry| entry.get("name").cloned()).collect(),
        );
        self.images.extend(list_at(root, &["images"]).cloned());
        for entry in list_at(root, &["replicas"]) {
            self.add_edit(None, text_at(entry, &["name"]), "/spec/replicas", entry.get("count"));
        }
    }

    pub(super) fn add_patches(&mut self, patches: Vec<Node>, target: Option<&Node>) {
        for patch in &patches {
            let kind = text_at(target.unwrap_or(patch), &["kind"]);
            let name = target
                .or_else(|| patch.get("metadata"))
                .and_then(|owner| text_at(owner, &["name"]));
            self.add_edit(kind, name, "", patch.map().map(|_| patch));
            for operation in list_items(patch) {
                self.add_edit(
                    kind,
                    name,
                    text_at(operation, &["path"]).unwrap_or_default(),
                    operation.get("value"),
                );
            }
        }
    }

    fn add_edit(&mut self, kind: Option<&str>, name: Option<&str>, pointer: &str, value: Option<&Node>) {
        self.edits.extend(value.map(|value| {
            OverlayEdit {
                kind: kind.map(str::to_owned),
                name: name.and_then(|name| Regex::new(&format!("^(?:{name})$")).ok()),
                pointer: pointer
                    .split('/')
                    .skip(1)
                    .map(|step| step.replace("~1", "/").replace("~0", "~"))
                    .collect(),
                value: value.clone(),
            }
        }));
    }

    pub(super) fn path_of(&self, origin: &str) -> PathBuf {
        paths::normalize(&self.directory.join(origin))
    }

    /// `origin` is the file that Kustomize names for the object.
    pub(super) fn locate(&self, sources: &[Source], origin: &str, field: &BuiltField<'_>) -> Option<Span> {
        let path = self.path_of(origin);
        let Some((file, objects)) = self.resources.get(&path) else {
            return self.locate_generated(sources, &path, field);
        };
        let Some(base) = find_base(objects.get_or_init(|| index_objects(sources, *file)), field.object) else {
            return Some(start_of(*file));
        };
        let edited = self.locate_edit(sources, base, field);
        Some(edited.unwrap_or_else(|| field.span_in(sources, &follow_steps(base, &field.steps))))
    }

    /// The patch or image that wrote a field; `None` if the field comes from its `base` object.
    pub(super) fn locate_edit(&self, sources: &[Source], base: &Node, field: &BuiltField<'_>) -> Option<Span> {
        let found = follow_steps(base, &field.steps);
        // A patch somewhere in a large block is seldom the cause of a finding about that block.
        let is_of_base = found.is_whole && (found.value.same(field.value) || nesting_depth(field.value) > 2);
        if is_of_base {
            return None;
        }
        let mut edits = self.edits.iter().rev();
        edits
            .find_map(|edit| edit.locate(sources, base, field))
            .or_else(|| self.locate_image(field))
    }

    fn locate_image(&self, field: &BuiltField<'_>) -> Option<Span> {
        let image = field.text().filter(|_| field.has_key("image"))?;
        self.images.iter().rev().find_map(|entry| {
            let rest = image.strip_prefix(text_at(entry, &["newName"]).or_else(|| text_at(entry, &["name"]))?)?;
            let version = entry.get("digest").or_else(|| entry.get("newTag"))?;
            (rest.starts_with([':', '@']) && rest.ends_with(text_at(version, &[])?)).then_some(version.span)
        })
    }

    fn locate_generated(&self, sources: &[Source], kustomization: &Path, field: &BuiltField<'_>) -> Option<Span> {
        let decoded = field.text().and_then(decode_base64);
        let is_value =
            |file: &&u32| [field.text(), decoded.as_deref()].contains(&Some(&*sources[**file as usize].text));
        if let Some(file) = self.data.iter().rfind(is_value) {
            return Some(
                field
                    .find_line(sources, whole_file(sources, *file))
                    .unwrap_or(start_of(*file)),
            );
        }
        let names = self
            .generators
            .get(kustomization)?
            .iter()
            .filter_map(|node| Some((text_at(node, &[])?, node.span)));
        longest_part(name_of(field.object), names)
    }
}

impl OverlayEdit {
    fn locate(&self, sources: &[Source], base: &Node, field: &BuiltField<'_>) -> Option<Span> {
        let (head, rest) = field.steps.split_at_checked(self.pointer.len())?;
        let is_step = |(step, written): (&FieldStep<'_>, &String)| match *step {
            FieldStep::Key(key) => key == written,
            FieldStep::Item(at, _) => written == "-" || written.parse() == Ok(at),
        };
        let found = follow_steps(&self.value, rest);
        let is_named = |name: &Regex| name.is_match(name_of(base)) || name.is_match(name_of(field.object));
        let applies = self
            .kind
            .as_deref()
            .is_none_or(|kind| text_at(base, &["kind"]) == Some(kind))
            && head.iter().zip(&self.pointer).all(is_step)
            && found.is_whole
            && text_at(found.value, &[]) == field.text()
            && self.name.as_ref().is_none_or(is_named);
        applies.then(|| field.span_in(sources, &found))
    }
}

fn name_of(object: &Node) -> &str {
    text_at(object, &["metadata", "name"]).unwrap_or_default()
}

fn index_objects(sources: &[Source], file: u32) -> ObjectsByName {
    let mut objects = ObjectsByName::new();
    for document in &yaml::parse_foreign(&sources[file as usize], file).documents {
        for object in list_at(document, &["items"]).chain([document]) {
            let of_kind = objects
                .entry(text_at(object, &["kind"]).unwrap_or_default().to_owned())
                .or_default();
            of_kind
                .entry(name_of(object).to_owned())
                .or_default()
                .push(object.clone());
        }
    }
    objects
}

fn find_base<'a>(objects: &'a ObjectsByName, built: &Node) -> Option<&'a Node> {
    const NAMESPACE: &[&str] = &["metadata", "namespace"];
    let of_kind = objects.get(text_at(built, &["kind"])?)?;
    let name = name_of(built);
    let named = of_kind
        .get(name)
        .or_else(|| longest_part(name, of_kind.iter().map(|(own, all)| (own.as_str(), all))))?;
    named
        .iter()
        .find(|object| text_at(object, NAMESPACE) == text_at(built, NAMESPACE))
        .or(named.first())
}

/// The object of a chart's output from which Kustomize made `built`.
pub(super) fn find_original<'a>(objects: &'a [Node], built: &Node) -> Option<&'a Node> {
    let of_kind = objects
        .iter()
        .filter(|object| text_at(object, &["kind"]) == text_at(built, &["kind"]));
    longest_part(name_of(built), of_kind.map(|object| (name_of(object), object)))
}

/// Picks the candidate whose name is left once a built name loses its prefixes and suffixes.
fn longest_part<'a, T>(built: &str, candidates: impl Iterator<Item = (&'a str, T)>) -> Option<T> {
    candidates
        .filter(|(name, _)| built.contains(name))
        .max_by_key(|(name, _)| name.len())
        .map(|(_, found)| found)
}

/// Removes the annotation that hagen asked for from a built document. Returns the rest, and the file that it names.
pub(super) fn take_origin(document: &str) -> (String, Option<String>) {
    let Some((before, rest)) = document.split_once("\n    config.kubernetes.io/origin: |\n") else {
        return (document.to_owned(), None);
    };
    let length = rest
        .split_inclusive('\n')
        .take_while(|line| line.starts_with("      "))
        .map(str::len)
        .sum();
    let (annotation, after) = rest.split_at(length);
    let before = before
        .strip_suffix("\n  annotations:")
        .filter(|_| !after.starts_with("    "))
        .unwrap_or(before);
    let yaml::ParsedYaml { documents: roots, .. } = yaml::parse_foreign(&Source::new("origin", annotation), 0);
    let file = roots
        .first()
        .and_then(|root| text_at(root, &["path"]).or_else(|| text_at(root, &["configuredIn"])));
    (format!("{before}\n{after}"), file.map(str::to_owned))
}
