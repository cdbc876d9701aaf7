//! Applies the difference between two rendered trees to a region that runs.
//!
//! A plain apply of the stage would undo the team's patches, and could not remove a field that another manager owns.

mod change;
mod kubectl;
mod merge;
mod owners;
mod selector;

use std::path::Path;

use anyhow::{bail, ensure};
use serde_json::Value;

pub(super) use change::read_objects;
use change::{NamedObjects, ObjectChange, WriteOrder, epoch_of, without_epoch};
pub(crate) use kubectl::ApplyTarget;

/// How often a write is tried. It fails whenever a controller has written since the read.
const TRIES: usize = 10;
/// The most warnings that are shown. The journal keeps them.
const WARNINGS: usize = 20;

/// The difference to apply.
pub(crate) struct StageTrees<'a> {
    /// Without a former tree, every object is new.
    pub from: Option<&'a Path>,
    pub to: &'a Path,
    pub selector: &'a str,
    pub keeps_epoch: bool,
    /// Empty for all kinds.
    pub only_kinds: &'a [String],
    pub skipped_kinds: &'a [String],
    pub only_missing: bool,
}

/// A difference with the live objects that it concerns.
pub(crate) struct StageApply<'a> {
    target: ApplyTarget<'a>,
    changes: Vec<ObjectChange>,
    live: NamedObjects,
}

impl<'a> StageApply<'a> {
    pub(crate) fn read(trees: &StageTrees<'_>, target: ApplyTarget<'a>) -> anyhow::Result<Self> {
        let terms = selector::parse_selector(trees.selector)?;
        let former = trees.from.map(read_objects).transpose()?.unwrap_or_default();
        let mut changes = change::pair_objects(former, read_objects(trees.to)?);
        changes.retain(|change| terms.iter().all(|term| term.matches(&change.new)));
        changes.retain(|change| trees.skipped_kinds.iter().all(|kind| change.new["kind"] != *kind));
        if !trees.only_kinds.is_empty() {
            changes.retain(|change| trees.only_kinds.iter().any(|kind| change.new["kind"] == *kind));
        }
        ensure!(
            !changes.is_empty(),
            "no object of {} matches --selector",
            trees.to.display()
        );
        for change in changes.iter_mut().filter(|_| trees.keeps_epoch) {
            change.old = without_epoch(&change.old);
            change.new = without_epoch(&change.new);
        }
        let live = target.read(&Vec::from_iter(changes.iter().map(|change| &change.new)))?;
        if trees.only_missing {
            // People create a bare namespace for their Secrets.
            changes.retain(|change| !live.contains_key(&change.name) || change.order() == WriteOrder::Namespace);
        }
        Ok(Self { target, changes, live })
    }

    fn existing(&self) -> impl Iterator<Item = (&ObjectChange, &Value)> {
        self.changes
            .iter()
            .filter_map(|change| Some((change, self.live.get(&change.name)?)))
    }

    /// The object to write, unless the cluster has the change. An object that a patch leaves out stays out, if the
    /// stage has nothing new for it.
    fn changed_object(&self, change: &ObjectChange) -> Option<Value> {
        match self.live.get(&change.name) {
            Some(live) => Some(change.merge_into(live).0).filter(|merged| merged != live),
            None => change.is_substantial().then(|| change.new.clone()),
        }
    }

    fn handover(&self, change: &ObjectChange) -> Option<owners::Handover> {
        owners::hand_over(
            &change.old,
            &change.new,
            self.live.get(&change.name)?,
            self.target.manager,
        )
    }

    /// The names of the objects that lack the change.
    pub(crate) fn pending(&self) -> Vec<&str> {
        let is_pending = |change: &&ObjectChange| {
            self.changed_object(change).is_some()
                || !change.old.is_null() && self.handover(change).is_some_and(|handover| handover.is_needed)
        };
        self.changes
            .iter()
            .filter(is_pending)
            .map(|change| change.name.as_str())
            .collect()
    }

    /// Where the cluster differs from the former tree in a way that matters. They show no values.
    pub(crate) fn warnings(&self) -> Vec<String> {
        let warning = |change: &ObjectChange| match (self.live.get(&change.name), &change.name) {
            (Some(live), name) => {
                let paths = Vec::from_iter(change.merge_into(live).1).join(", ");
                (!paths.is_empty())
                    .then(|| format!("{name}: the recovery overwrites the value that you set for {paths}"))
            }
            // A finished Job may have been cleaned up.
            (None, _) if change.old.is_null() || change.new["kind"] == "Job" => None,
            (None, name) if change.is_substantial() => Some(format!("{name} is missing, and the recovery creates it")),
            (None, name) => Some(format!(
                "{name} is missing, and the recovery does not create it; if you need it, apply it yourself"
            )),
        };
        let mut all = self.changes.iter().filter_map(warning);
        let mut shown: Vec<String> = all.by_ref().take(WARNINGS).collect();
        shown.extend(
            Some(all.count())
                .filter(|rest| *rest > 0)
                .map(|rest| format!("and {rest} more")),
        );
        shown
    }

    fn refuse_later_epochs(&self) -> anyhow::Result<()> {
        for (change, live) in self.existing() {
            if let Some((has, gets)) = epoch_of(live)
                .zip(epoch_of(&change.new))
                .filter(|(has, gets)| has > gets)
            {
                bail!(
                    "these files are out of date: they have epoch {gets}, but a later recovery step has brought {} to \
                     epoch {has}",
                    change.name
                );
            }
        }
        Ok(())
    }

    /// Asks the API server whether it would accept the change.
    pub(crate) fn dry_run(mut self) -> anyhow::Result<()> {
        self.write(&["--dry-run=server"], Self::changed_object)
    }

    /// Makes the change. Each object gets it in one write, because a webhook may refuse a part of it.
    pub(crate) fn apply(&mut self) -> anyhow::Result<()> {
        for order in [WriteOrder::Namespace, WriteOrder::Settings, WriteOrder::Rest] {
            self.write(&[], |this, change| {
                (change.order() == order).then(|| this.changed_object(change))?
            })?;
        }
        self.hand_over()
    }

    /// Makes whoever applies the tree the only owner of the fields that change. No value changes.
    pub(crate) fn hand_over(&mut self) -> anyhow::Result<()> {
        self.write(&[], |this, change| Some(this.handover(change)?.object))
    }

    fn write(&mut self, flags: &[&str], edit: impl Fn(&Self, &ObjectChange) -> Option<Value>) -> anyhow::Result<()> {
        let mut open: Vec<&ObjectChange> = self.changes.iter().collect();
        let mut tries = 0;
        loop {
            self.refuse_later_epochs()?;
            let wanted: Vec<Value> = open.iter().filter_map(|change| edit(self, change)).collect();
            let calls = self
                .target
                .write_commands(&wanted, &self.live)
                .into_iter()
                .map(|call| call.with_args(flags));
            let (written, failure) = kubectl::run_all(&Vec::from_iter(calls));
            let refused = Vec::from_iter(
                wanted
                    .iter()
                    .filter(|it| !written.contains_key(&change::object_name(it))),
            );
            open.retain(|change| !written.contains_key(&change.name));
            self.live.extend(written);
            let Some(why) = failure else { return Ok(()) };
            let now = self.target.read(&refused)?;
            tries += 1;
            // If nobody has written in between, the refusal has another reason.
            if tries == TRIES || now.iter().all(|(name, object)| self.live.get(name) == Some(object)) {
                return Err(why);
            }
            self.live.extend(now);
        }
    }
}
