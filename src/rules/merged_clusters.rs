//! Checks a CloudNativePG Cluster with a `kubernetes` block as a hand-written manifest.
//!
//! The block can hold any field of a Cluster, and `keep` omits the defaults that the blueprint's rules rely on. So the
//! file rules read the rendered objects, and this module moves their findings to the blueprint's fields.

use super::rule::{Check, Group};
use super::view::View;
use crate::blueprint::merged_cluster::MergedCluster;
use crate::blueprint::{Blueprint, Region};
use crate::diagnostics::{Diagnostic, Label, Place};
use crate::document::{Document, Node, Path, Step};
use crate::kubernetes::tree::ObjectTree;
use crate::path;
use crate::render::ArtifactSet;
use crate::scan::FileSet;

/// A kind of rendered object, and the fields below `postgres.NAME` that it comes from.
struct ObjectOrigin {
    kind: &'static str,
    /// The field that holds the object's `metadata` and `spec`.
    block: &'static str,
    /// The object's fields that hagen derives, each with its source.
    derived: &'static [(&'static str, &'static str)],
}

static ORIGINS: [ObjectOrigin; 3] = [
    ObjectOrigin {
        kind: "Cluster",
        block: "kubernetes",
        derived: &[
            ("spec.instances", "members"),
            ("spec.plugins", "backup"),
            ("spec.postgresql.parameters", "parameters"),
            ("spec.postgresql.synchronous.number", "replication"),
            ("spec.resources.limits.memory", "resources.memory"),
            ("spec.storage.size", "storage.size"),
        ],
    },
    ObjectOrigin {
        kind: "ObjectStore",
        block: "kubernetes.objectStore",
        derived: &[
            ("metadata.name", "backup"),
            ("spec.configuration.destinationPath", "backup.to"),
            ("spec.retentionPolicy", "backup.retention"),
        ],
    },
    ObjectOrigin {
        kind: "ScheduledBackup",
        block: "kubernetes.scheduledBackup",
        derived: &[("metadata.name", "backup.full"), ("spec.schedule", "backup.full")],
    },
];

/// The fixes that take other steps in a blueprint.
const FIXES: [(&str, &str); 2] = [
    (
        "BK025",
        "add `backup: {full: \"0 2 * * *\", to: [backup.NAME]}`, with a destination under `backup`",
    ),
    (
        "BK133",
        "raise `backup.generation` when you create this Cluster again, so that it archives to an empty directory",
    ),
];

/// These rules must see all backups, but those in `observed.backups` are not rendered.
const NEED_ALL_BACKUPS: [&str; 2] = ["BK025", "BK131"];

/// A file rule, and the rule that reports the same fault in a blueprint.
const SAME_FAULT: (&str, &str) = ("PG130", "K8024");

/// Returns the findings that `known`, the findings on the blueprint itself, does not have yet.
pub(super) fn check_merged_clusters(
    blueprint: &Blueprint,
    document: &Document,
    set: &ArtifactSet,
    known: &[Diagnostic],
) -> Vec<Diagnostic> {
    // Other regions get the same block.
    let region = blueprint.primary();
    let has_zones = has_several_zones(blueprint, region);

    let mut findings = Vec::new();
    for cluster in blueprint.cnpg_clusters_in(region) {
        let has_block = cluster.spec.kubernetes.is_some();
        let file = format!("{}/kubernetes/{}.yaml", region.name, cluster.file_stem());
        let Some(artifact) = set.get(&file).filter(|_| has_block) else {
            continue;
        };
        let manifest = ClusterManifest {
            merged: blueprint.merged_cluster(cluster),
            document,
            files: FileSet::read([(file, artifact.text.clone())]),
        };

        let in_file = run_database_rules(&View::hand_written(&manifest.files).with_zones(has_zones));
        let relocated = in_file.into_iter().filter_map(|found| manifest.relocate(found));
        findings.extend(relocated.filter(|found| manifest.should_report(found, known)));
    }
    findings
}

/// The zones that an import has only assumed do not count, because the nodes may have none.
fn has_several_zones(blueprint: &Blueprint, region: &Region) -> bool {
    !blueprint.assumes_zones() && blueprint.has_zone_labels(region) && region.spec.zones.len() > 1
}

fn run_database_rules(view: &View<'_>) -> Vec<Diagnostic> {
    let mut findings = Vec::new();
    for rule in super::all().filter(|rule| matches!(rule.group, Group::Postgres | Group::Backup)) {
        if let Check::Files(check) | Check::Both(_, check) = rule.check {
            check(view, &mut findings);
        }
    }
    findings
}

/// The rendered file of one cluster.
struct ClusterManifest<'a> {
    merged: MergedCluster<'a>,
    document: &'a Document,
    files: FileSet,
}

impl ClusterManifest<'_> {
    fn entry(&self) -> Path {
        path!["postgres", self.merged.cluster.name]
    }

    /// The path of a field such as `backup.to`.
    fn field(&self, name: &str) -> Path {
        self.entry().join(dotted_path(name).steps())
    }

    fn should_report(&self, found: &Diagnostic, known: &[Diagnostic]) -> bool {
        // With hagen's defaults and its single volume, the blueprint's rules cover everything outside the block.
        let has_defaults = self.merged.block.keep.is_empty() && !self.merged.has_wal_volume();
        if has_defaults && !is_below(found, &self.field("kubernetes")) {
            return false;
        }
        if self.merged.has_observed_backups() && NEED_ALL_BACKUPS.contains(&&*found.id) {
            return false;
        }

        let mut of_cluster = known.iter().filter(|other| is_below(other, &self.entry()));
        !of_cluster.any(|other| other.id == found.id || (&*found.id, &*other.id) == SAME_FAULT)
    }

    /// Returns `None` for a finding in another object of the file, such as hagen's own Pooler.
    fn relocate(&self, mut found: Diagnostic) -> Option<Diagnostic> {
        let (origin, at) = self.find_source(&found.primary.place)?;
        found.primary.place = Place::Value(at);
        found.edit = None;
        for Label { place, text } in std::mem::take(&mut found.related) {
            if let Some((_, at)) = self.find_source(&place) {
                found = found.also(Place::Value(at), text);
            }
        }

        found.fix = match FIXES.iter().find(|(id, _)| *id == found.id) {
            Some((_, fix)) => Some((*fix).to_owned()),
            None => found.fix.map(|fix| self.rename_fields(fix, origin)),
        };
        Some(found)
    }

    /// The field of the blueprint behind a place in the file. A value without one belongs to the cluster's entry.
    fn find_source(&self, place: &Place) -> Option<(&'static ObjectOrigin, Path)> {
        let Place::Span(span) = *place else { return None };
        let objects = &self.files.files.first()?.documents;
        let object = objects.iter().rfind(|object| object.span.start <= span.start)?;
        let origin = ORIGINS.iter().find(|origin| origin.kind == object.text("kind"))?;

        let inner = object.path_of_span(span, Path::root());
        let source = self
            .find_in_block(origin, object, &inner)
            .or_else(|| self.find_derived(origin, &inner));
        Some((origin, source.unwrap_or_else(|| self.entry())))
    }

    fn find_in_block(&self, origin: &ObjectOrigin, object: &Node, inner: &Path) -> Option<Path> {
        let root = &self.document.root;
        let mut at = self.field(origin.block);
        let mut rendered = object;
        for step in inner.steps() {
            match step {
                Step::Key(key) => {
                    at = at.key(key);
                    rendered = rendered.child(key);
                }
                Step::Index(index) => {
                    // The block's items follow hagen's, so both lists end with the same item.
                    let from_end = rendered.items().len() - index;
                    at = at.index(root.locate(&at).node.items().len().checked_sub(from_end)?);
                    rendered = &rendered.items()[*index];
                }
            }
        }
        root.locate(&at).whole.then_some(at)
    }

    fn find_derived(&self, origin: &ObjectOrigin, inner: &Path) -> Option<Path> {
        for (field, source) in origin.derived {
            if let Some(rest) = inner.steps().strip_prefix(dotted_path(field).steps()) {
                return Some(self.field(source).join(rest));
            }
        }
        None
    }

    /// Gives the fields in a fix their names in the blueprint: `members` instead of `spec.instances`.
    fn rename_fields(&self, mut fix: String, origin: &ObjectOrigin) -> String {
        let block = origin.block;
        for (field, source) in origin.derived {
            let in_block = self.field(&format!("{block}.{field}"));
            if !self.document.root.locate(&in_block).whole {
                fix = fix.replace(&format!("`{field}`"), &format!("`{source}`"));
            }
        }
        fix.replace("`spec.", &format!("`{block}.spec."))
    }
}

fn dotted_path(text: &str) -> Path {
    text.split('.').fold(Path::root(), |path, key| path.key(key))
}

pub(super) fn is_below(finding: &Diagnostic, field: &Path) -> bool {
    match &finding.primary.place {
        Place::Value(path) | Place::Key(path) => path.starts_with(field),
        Place::Span(_) => false,
    }
}
