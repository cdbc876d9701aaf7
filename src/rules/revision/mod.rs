//! `check --since`: decides which findings a change has caused or made worse.

mod identity;
mod inventory;
mod sighting;

use std::collections::{BTreeMap, BTreeSet};

use super::level::lower;
use super::waiver;
use crate::blueprint::raw::Policy;
use crate::diagnostics::{BaselineState, Diagnostic, Level, NotableFault, Place};
use crate::document::Document;
pub(crate) use inventory::RevisionInventory;
use sighting::{FaultKey, FindingSighting};

/// The findings of an earlier revision, and what existed then and exists now.
pub(crate) struct RevisionComparison {
    old_findings: BTreeMap<FaultKey, Vec<FindingSighting>>,
    /// The keys of its waivers.
    old_waivers: BTreeSet<String>,
    before: RevisionInventory,
    now: RevisionInventory,
}

/// A finding of the current files.
pub(crate) struct CurrentFinding<'a> {
    pub document: &'a Document,
    pub environment: Option<&'a str>,
    pub finding: &'a mut Diagnostic,
}

impl RevisionComparison {
    pub(crate) const fn new(before: RevisionInventory, now: RevisionInventory) -> Self {
        Self {
            old_findings: BTreeMap::new(),
            old_waivers: BTreeSet::new(),
            before,
            now,
        }
    }

    /// Adds findings of the earlier revision, which must use the current file names.
    pub(crate) fn add_old<'a>(
        &mut self,
        document: &Document,
        environment: Option<&str>,
        findings: impl Iterator<Item = &'a Diagnostic>,
    ) {
        let mut sightings: Vec<_> = findings
            .map(|finding| FindingSighting::new(document, environment, finding))
            .collect();
        share_first_use_levels(&mut sightings);
        for sighting in sightings {
            self.old_findings
                .entry(sighting.key.clone())
                .or_default()
                .push(sighting);
        }
    }

    pub(crate) fn add_old_waivers(&mut self, policy: &Policy, document: &Document) {
        let (waivers, _) = waiver::all(policy, document);
        self.old_waivers
            .extend(waivers.iter().map(|waiver| waiver.key().to_owned()));
    }

    /// Whether a waiver that the earlier revision lacks covers the finding.
    pub(crate) fn has_new_waiver(&self, finding: &Diagnostic) -> bool {
        let waived = finding.waived.as_ref();
        waived.is_some_and(|waived| !self.old_waivers.contains(&waived.key))
    }

    /// Lowers the warnings that come with an improvement, because nothing that runs gets worse by them: the only pod
    /// of a new application, and the slots of a database's first standbys.
    pub(crate) fn excuse_improvements(
        &self,
        findings: &mut [Diagnostic],
        has_configured_level: impl Fn(&Diagnostic) -> bool,
    ) {
        let mut excuses = BTreeMap::new();
        for name in self.now.new_applications(&self.before) {
            excuses.insert(
                NotableFault::OnlyPod(name.to_owned()),
                "this change adds the application",
            );
        }
        for name in self.now.newly_replicated_stores(&self.before) {
            excuses.insert(
                NotableFault::UnboundedSlots(name.to_owned()),
                "this change adds the first standby",
            );
        }

        for finding in findings {
            if let Some(excuse) = finding.notable.as_ref().and_then(|fault| excuses.get(fault))
                && !has_configured_level(finding)
            {
                lower(finding, Level::Info, excuse);
            }
        }
    }

    /// Marks the findings that the earlier revision had too. Each old finding accounts for one current finding.
    pub(crate) fn mark_unchanged(mut self, current: Vec<CurrentFinding<'_>>) {
        let lost_digest = self.now.find_lost_digest(&self.before);
        let mut unpaired = Vec::new();
        for CurrentFinding {
            document,
            environment,
            finding,
        } in current
        {
            // One finding stands for all images without a digest, so the old finding would hide this loss.
            if let Some(field) = lost_digest.filter(|_| finding.notable == Some(NotableFault::ImagesWithoutDigest)) {
                finding.primary.place = Place::Value(field.clone());
                "had a digest before this change".clone_into(&mut finding.primary.text);
            } else {
                unpaired.push((FindingSighting::new(document, environment, finding), finding));
            }
        }

        // The closest pairs come first. Otherwise a new finding could take the partner of an untouched finding.
        for closeness in [PairCloseness::Untouched, PairCloseness::Edited, PairCloseness::Moved] {
            let is_pair = |new: &FindingSighting, old: &FindingSighting| match closeness {
                PairCloseness::Untouched => new.has_place_of(old) && !old.is_worse_than(new),
                PairCloseness::Edited => new.has_place_of(old),
                PairCloseness::Moved => new.has_moved_from(old, &self.before, &self.now),
            };
            for (new, finding) in std::mem::take(&mut unpaired) {
                let Some(olds) = self.old_findings.get_mut(&new.key) else {
                    continue;
                };
                let Some(at) = olds
                    .iter()
                    .position(|old| is_pair(&new, old) && !new.is_worse_than(old))
                else {
                    unpaired.push((new, finding));
                    continue;
                };
                olds.swap_remove(at);
                // A finding of the baseline keeps that state.
                if !finding.is_known() {
                    finding.past = Some(BaselineState::Unchanged);
                }
            }
        }
    }
}

#[derive(Clone, Copy)]
enum PairCloseness {
    Untouched,
    Edited,
    Moved,
}

/// Two rules warn at the first use of an image or a controller, and report further uses as infos. When the first use
/// is removed or its file is renamed, the warning passes to another use, which has not become worse.
fn share_first_use_levels(sightings: &mut [FindingSighting]) {
    let mut groups: BTreeMap<(&str, &str), Vec<&mut Level>> = BTreeMap::new();
    for FindingSighting { key, value, level, .. } in sightings {
        let used = match key.rule.as_str() {
            "K8002" => value.as_str(),
            "K8031" => "ingress-nginx",
            _ => continue,
        };
        groups.entry((key.rule.as_str(), used)).or_default().push(level);
    }
    for levels in groups.into_values() {
        let worst = levels.iter().fold(Level::Info, |worst, level| worst.min(**level));
        for level in levels {
            *level = worst;
        }
    }
}
