//! Finds the objects that the new side lacks, but that may still be deployed.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use super::entries::{DeployedSide, ManifestRoot};
use super::files::{ChangedFiles, file_name, stem};
use super::objects::PlacedManifest;
use super::unevaluated::UnevaluatedParts;
use crate::kubernetes::id::ObjectId;
use crate::manifest_build::listing::{is_chart_part, is_kustomization, is_yaml_or_json};
use crate::manifest_build::survey::EntryOrigin;
use crate::scan::is_template_name;

pub(super) struct RemovalDoubts<'a> {
    files: &'a ChangedFiles<'a>,
    new: &'a DeployedSide,
    /// The deployers that have gained an unread source.
    newly_opaque: BTreeSet<ObjectId>,
    has_new_generator: bool,
    /// The kinds in the changed templates and the added unreadable files, each with the names in the file and
    /// with its stem.
    templated: BTreeSet<(String, String)>,
    /// The Kustomizations that an added root includes, each with that root.
    overlaid: BTreeMap<&'a Path, &'a Path>,
}

impl<'a> RemovalDoubts<'a> {
    /// `unread` are the changed files that were not compared.
    pub(super) fn new<'u>(
        files: &'a ChangedFiles<'a>,
        [old, new]: [&'a DeployedSide; 2],
        [before, after]: &[UnevaluatedParts; 2],
        unread: impl Iterator<Item = &'u Path>,
    ) -> Self {
        let mut templated = BTreeSet::new();
        for path in unread.filter(|path| !old.repository.is_file(path) || is_unread_template(new, path)) {
            let is_unreadable = is_yaml_or_json(path) && new.repository.peek_manifest(path).fault.is_some();
            if (is_unreadable || is_chart_part(&new.repository, path) || is_template_name(file_name(path)))
                && let Some(text) = new.repository.peek_text(path)
            {
                templated.extend(list_written_objects(&text, stem(path)));
            }
        }

        let mut overlaid = BTreeMap::new();
        for entry in &new.survey.entries {
            if entry.origin == EntryOrigin::Inferred && !old.repository.is_file(&entry.path) {
                let bases = entry.reached.iter().filter(|path| is_kustomization(path));
                overlaid.extend(bases.map(|base| (base.as_path(), entry.path.as_path())));
            }
        }
        Self {
            files,
            new,
            newly_opaque: &after.opaque - &before.opaque,
            has_new_generator: after.unknown_generators > before.unknown_generators,
            templated,
            overlaid,
        }
    }

    /// The changed file that raises a doubt, and the cause. `has_deployer` says that one of its deployers remains.
    pub(super) fn find<'p>(
        &'p self,
        placed: &'p PlacedManifest,
        has_deployer: bool,
    ) -> Option<(&'p Path, &'static str)> {
        if self.may_be_unread(placed) {
            let file = placed.changed_file.as_deref().unwrap_or(&placed.file);
            return Some((
                file,
                "objects have left the readable files, and an unread source may now deploy them",
            ));
        }
        // A first overlay for staging does not end the use of its base for production. But a deployer that no longer
        // finds an object prunes it.
        let ManifestRoot::Inferred(root) = &*placed.root else {
            return None;
        };
        let overlay = self.overlaid.get(&*self.files.top.join(root));
        Some((
            overlay.filter(|_| placed.changed_file.is_none() && !has_deployer)?,
            "it renames or omits objects of a base, which may still be applied by itself",
        ))
    }

    fn may_be_unread(&self, placed: &PlacedManifest) -> bool {
        let repository = &self.new.repository;
        if !repository.is_file(&placed.file) {
            let mut names = [placed.id.name.as_str(), stem(&placed.file)].into_iter();
            return names.any(|name| self.templated.contains(&(placed.id.kind.clone(), name.to_owned())));
        }
        // A template is no valid YAML either, but Helm has shown what it contains.
        let is_read_as_yaml = !self.new.data_files.contains(&placed.file) && !is_chart_part(repository, &placed.file);
        if is_read_as_yaml
            && self.files.is_changed(&placed.file)
            && repository.peek_manifest(&placed.file).fault.is_some()
        {
            return true;
        }

        let deployers = Vec::from_iter(placed.deployers().map(|it| ObjectId::in_cluster(&*it.value)));
        let is_generated = deployers.first().is_some_and(|id| id.kind == "ApplicationSet");
        let is_left_behind = is_generated || self.new.survey.undeployed.contains(&placed.file);
        is_left_behind && (self.has_new_generator || deployers.iter().any(|id| self.newly_opaque.contains(id)))
    }
}

fn is_unread_template(side: &DeployedSide, path: &Path) -> bool {
    is_chart_part(&side.repository, path) && !side.survey.deployed.contains(path)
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
