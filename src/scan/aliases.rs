//! Names under which an object may reach the cluster although no readable file has them.

use std::collections::BTreeSet;

use super::FileSet;
use super::objects::{objects_of_kind, text_at};

/// The names in templates, and what Kustomizations add to names.
pub(crate) struct Aliases<'a> {
    /// The kinds and names in templates that are not YAML.
    templated: BTreeSet<(&'a str, &'a str)>,
    prefixes: BTreeSet<&'a str>,
    suffixes: BTreeSet<&'a str>,
}

impl<'a> Aliases<'a> {
    pub(crate) fn from_files(files: &'a FileSet) -> Self {
        let read: BTreeSet<u32> = files.files.iter().map(|file| file.index).collect();
        let templates = files.sources_containing("{{").into_iter();
        let templates = templates.filter(|(source, file)| !read.contains(file) && !source.name.ends_with(".md"));
        let templated = templates
            .flat_map(|(source, _)| source.text.split("\n---"))
            .filter_map(|document| {
                let value = |key: &str| document.lines().find_map(|line| line.strip_prefix(key)).map(str::trim);
                value("kind: ").zip(value("  name: "))
            });
        let added = |key| {
            objects_of_kind(files, "Kustomization")
                .filter_map(|object| text_at(object.node, &[key]))
                .collect()
        };
        Self {
            templated: templated.collect(),
            prefixes: added("namePrefix"),
            suffixes: added("nameSuffix"),
        }
    }

    /// Whether a template has an object of this kind and name.
    pub(crate) fn is_templated(&self, kind: &str, name: &str) -> bool {
        self.templated.contains(&(kind, name))
    }

    /// A name without a prefix and a suffix of a Kustomization.
    pub(crate) fn strip_affixes<'n>(&self, name: &'n str) -> &'n str {
        let halves = |name: &'n str| (1..name.len()).filter_map(move |at| name.split_at_checked(at));
        let name = halves(name)
            .rfind(|(front, _)| self.prefixes.contains(front))
            .map_or(name, |(_, rest)| rest);
        halves(name)
            .find(|(_, back)| self.suffixes.contains(back))
            .map_or(name, |(rest, _)| rest)
    }
}
