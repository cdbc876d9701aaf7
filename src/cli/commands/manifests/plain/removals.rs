//! Finds the objects that the new side lacks, but that may still be deployed.

use std::collections::{BTreeMap, BTreeSet};

use super::files::{is_kustomization, is_yaml_or_json, stem};
use super::model::{ManifestId, RootContents};
use super::objects::PlacedManifest;
use super::roots::DeployedSide;
use crate::scan::is_template_name;

pub(super) struct RemovalDoubts<'a> {
    new: &'a DeployedSide<'a>,
    /// The deployers that have gained an unread source.
    newly_opaque: BTreeSet<&'a ManifestId>,
    has_new_generator: bool,
    /// The kinds in the added templates and unreadable files, each with the names in the file and with its stem.
    templated: BTreeSet<(String, String)>,
    /// The Kustomizations that an added root includes, each with that root.
    overlaid: BTreeMap<&'a str, &'a str>,
}

impl<'a> RemovalDoubts<'a> {
    /// `unread` are the changed files that were not compared.
    pub(super) fn new<'u>(sides: [&'a DeployedSide<'a>; 2], unread: impl Iterator<Item = &'u String>) -> Self {
        let [old, new] = sides;
        let opaque = sides.map(|side| BTreeSet::from_iter(side.roots.iter().flat_map(|root| &root.opaque)));
        let generators: [usize; 2] =
            sides.map(|side| side.roots.iter().map(RootContents::count_unknown_generators).sum());

        let mut templated = BTreeSet::new();
        for path in unread.filter(|path| !old.files.is_file(path)) {
            let is_unreadable = is_yaml_or_json(path) && new.files.parse(path).fault.is_some();
            if (is_unreadable || new.files.is_chart_part(path) || is_template_name(path))
                && let Some(source) = new.files.read_source(path)
            {
                templated.extend(list_written_objects(&source.text, stem(path)));
            }
        }

        let mut overlaid = BTreeMap::new();
        for root in new.roots.iter().filter(|root| !old.files.is_file(&root.file)) {
            let bases = root.reached.iter().filter(|path| is_kustomization(path));
            overlaid.extend(bases.map(|base| (base.as_str(), root.file.as_str())));
        }
        Self {
            new,
            newly_opaque: &opaque[1] - &opaque[0],
            has_new_generator: generators[1] > generators[0],
            templated,
            overlaid,
        }
    }

    /// The changed file that raises a doubt, and the cause.
    pub(super) fn find<'p>(&'p self, placed: &'p PlacedManifest) -> Option<(&'p str, &'static str)> {
        if self.may_be_unread(placed) {
            let file = placed.changed_file.as_deref().unwrap_or(&placed.file);
            return Some((
                file,
                "objects have left the readable files, and an unread source may now deploy them",
            ));
        }
        // A first overlay for staging does not end the use of its base for production.
        let overlay = self
            .overlaid
            .get(&*placed.root)
            .filter(|_| placed.changed_file.is_none())?;
        Some((
            *overlay,
            "it renames or omits objects of a base, which may still be applied by itself",
        ))
    }

    fn may_be_unread(&self, placed: &PlacedManifest) -> bool {
        let files = self.new.files;
        if !files.is_file(&placed.file) {
            let mut names = [placed.id.name.as_str(), stem(&placed.file)].into_iter();
            return names.any(|name| self.templated.contains(&(placed.id.kind.clone(), name.to_owned())));
        }
        if files.repository.is_changed(&placed.file) && files.parse(&placed.file).fault.is_some() {
            return true;
        }

        let deployers = Vec::from_iter(placed.deployers().map(|deployer| ManifestId::of(&*deployer.value)));
        let is_generated = deployers.first().is_some_and(|id| id.kind == "ApplicationSet");
        let is_left_behind = is_generated || self.new.undeployed.contains(&placed.file);
        is_left_behind && (self.has_new_generator || deployers.iter().any(|id| self.newly_opaque.contains(id)))
    }
}

/// Pairs each kind in a text that is no YAML with the names that follow it, and with the `stem` of the file.
fn list_written_objects(text: &str, stem: &str) -> Vec<(String, String)> {
    let mut objects = Vec::new();
    let mut kind = "";
    for line in text.lines() {
        if let Some(written) = line.strip_prefix("kind:") {
            kind = written.trim();
            objects.push((kind.to_owned(), stem.to_owned()));
        } else if let Some(name) = line.trim_start().strip_prefix("name:") {
            objects.push((kind.to_owned(), name.trim().to_owned()));
        }
    }
    objects
}
