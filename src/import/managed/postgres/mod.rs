//! Turns each CloudNativePG Cluster into an entry of `postgres`, which applies over what runs.
//!
//! A Cluster is taken over with all of its values, or it stays in `stores`.

mod archive;
mod cluster;
mod destination;
mod in_tree;
mod schedule;
mod takeover;
mod written;

use std::collections::BTreeMap;

use serde_json::Value;

use super::conversion::Misfit;
use crate::blueprint::raw::declared_stores::RunBy;
use crate::import::draft::ImportedStore;
use crate::import::objects::NamespaceObjects;
use crate::import::placeholders::{UNKNOWN_VALUE, holds_placeholder};
use crate::import::writing::CommentedYaml;
use takeover::ClusterTakeover;

/// What the user must know about every takeover.
const ADVICE: [&str; 3] = [
    "Deleting a Cluster deletes its volumes. Before you remove a Cluster, ObjectStore or ScheduledBackup from Helm, \
     Flux or Argo CD, stop that tool from deleting it: follow docs/guides/take-over-cloudnative-pg.md. Never run \
     `helm uninstall`.",
    "A Cluster that was deleted and is applied again runs its original `bootstrap`, and takes writes without your \
     data. Use the guided restore of docs/restore.md instead.",
    "To get the database alerts, add `monitoring: {runbooks: URL}`, with the address at which you publish the rendered \
     runbooks.",
];

/// The Clusters of an import, by their names in the blueprint.
#[derive(Default)]
pub(in crate::import) struct Takeovers {
    pub taken: BTreeMap<String, ClusterTakeover>,
    /// Those that stay in `stores`, each with the reason.
    pub left: BTreeMap<String, String>,
}

impl Takeovers {
    pub(in crate::import) fn new(objects: &NamespaceObjects<'_>, stores: &[ImportedStore], region: &str) -> Self {
        let mut all = Self::default();
        for store in stores.iter().filter(|it| it.spec.run_by == Some(RunBy::CloudnativePg)) {
            match cluster::convert_cluster(objects, store, region) {
                Ok(takeover) => {
                    all.taken.insert(store.name.clone(), takeover);
                }
                Err(Misfit(reason)) => {
                    all.left.insert(store.name.clone(), reason);
                }
            }
        }
        all
    }

    /// Leaves each Cluster in `stores` whose rendered objects would replace a real value with a placeholder.
    pub(in crate::import) fn leave_unknown(&mut self, objects: &NamespaceObjects<'_>) {
        let is_unknown = |(kind, name): &(&str, String)| holds_placeholder(objects.find(kind, name));
        for (name, takeover) in std::mem::take(&mut self.taken) {
            if takeover.objects.iter().any(is_unknown) {
                self.left.insert(name, UNKNOWN_VALUE.to_owned());
            } else {
                self.taken.insert(name, takeover);
            }
        }
    }

    /// Leaves each Cluster in `stores` that adds an error to the blueprint. The error may lie in a client or in another
    /// Cluster, so its place does not tell the cause; adding the Clusters in ever smaller groups does.
    pub(in crate::import) fn leave_refused(&mut self, find_new_error: impl Fn(&Self) -> Option<String>) {
        let candidates = std::mem::take(&mut self.taken).into_iter().collect();
        self.add_group(candidates, &find_new_error);
    }

    /// Each attempt renders the whole blueprint, so a group with an error is halved instead of tried one by one.
    fn add_group(&mut self, group: Vec<(String, ClusterTakeover)>, find_new_error: &impl Fn(&Self) -> Option<String>) {
        if group.is_empty() {
            return;
        }
        let names: Vec<String> = group.iter().map(|(name, _)| name.clone()).collect();
        self.taken.extend(group);
        let Some(reason) = find_new_error(self) else { return };

        let mut suspects: Vec<_> = names.iter().filter_map(|name| self.taken.remove_entry(name)).collect();
        if let [name] = names.as_slice() {
            self.left.insert(name.clone(), reason);
            return;
        }
        let second_half = suspects.split_off(suspects.len() / 2);
        self.add_group(suspects, find_new_error);
        self.add_group(second_half, find_new_error);
    }

    /// The sections `postgres` and `backup`.
    pub(in crate::import) fn render_sections(&self) -> String {
        if self.taken.is_empty() {
            return String::new();
        }
        let mut out = CommentedYaml::default();
        out.push_line("");
        ADVICE.iter().for_each(|advice| out.push_paragraph(0, advice));
        for (at, (name, takeover)) in self.taken.iter().enumerate() {
            out.push_line(if at == 0 { "postgres:" } else { "" });
            for note in takeover.warnings.iter().chain(&takeover.notes) {
                out.push_paragraph(2, note);
            }
            out.push_entry(2, name, &Value::Object(takeover.fields.clone()));
        }

        let archived = self.taken.iter().filter(|(_, it)| !it.destination.is_empty());
        for (at, (name, takeover)) in archived.enumerate() {
            if at == 0 {
                out.push_line("");
                out.push_comment(
                    0,
                    "ASSUMED: each bucket encrypts its objects. Otherwise set `encryption: none`.",
                );
                out.push_comment(0, "Where the sources do not show the `region` of a bucket, add it.");
                out.push_line("backup:");
            }
            out.push_entry(2, name, &Value::Object(takeover.destination.clone()));
        }
        out.into_text()
    }

    /// What the command prints about the Clusters.
    pub(in crate::import) fn list_notes(&self) -> Vec<String> {
        let mut notes = Vec::new();
        for (name, reason) in &self.left {
            notes.push(format!("{name} stays in `stores`: {reason}"));
        }
        for (name, takeover) in &self.taken {
            notes.push(format!(
                "the Cluster {} is taken over as postgres.{name}",
                takeover.name
            ));
            notes.extend(takeover.warnings.iter().map(|text| format!("postgres.{name}: {text}")));
        }
        if !self.taken.is_empty() {
            notes.extend(ADVICE.map(|advice| format!("postgres: {advice}")));
        }
        notes
    }
}
