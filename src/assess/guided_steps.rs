//! The steps of `hagen recover plan --restore` and their times, for a database of any origin (X-PG-4).

use super::Estimate;
use super::archive::WalArchive;
use super::constants::{self, RESTORE_FINISH, WAL_UPLOAD};
use super::derivation::{Derivation, Term};
use super::requirement::Requirement;
use super::step_times::{command_time, pod_start_time};
use crate::blueprint::Blueprint;
use crate::blueprint::raw::Basis;
use crate::blueprint::raw::declared_stores::DeclaredStore;

/// A step that does more than ask a question.
#[derive(Clone, Copy)]
pub(crate) enum RestoreWork {
    Look,
    Flush,
    Copy,
    Stop,
    Seal,
    Keep,
    Replace,
    Pool,
    Open,
    Settle,
}

impl RestoreWork {
    /// The id of the step, without the name of the database.
    pub(crate) const fn id(self) -> &'static str {
        match self {
            Self::Look => "restore.look",
            Self::Flush => "restore.flush",
            Self::Copy => "restore.copy",
            Self::Stop => "restore.stop",
            Self::Seal => "restore.seal",
            Self::Keep => "restore.keep",
            Self::Replace => "restore.replace",
            Self::Pool => "restore.pool",
            Self::Open => "restore.open",
            Self::Settle => "restore.settle",
        }
    }
}

/// A database on Kubernetes that a restore first proves on a copy, and then replaces.
pub(crate) struct GuidedRestore<'a> {
    pub(super) blueprint: &'a Blueprint,
    /// The reference whose constants apply.
    pub(super) item: String,
    /// `None` for a database without backups.
    pub(super) archive: Option<WalArchive<'a>>,
    /// The settings that leave the time of the restore open.
    pub(super) doubts: Vec<Requirement>,
    /// What the id of a step adds to tell this database from the others.
    pub(super) step_suffix: String,
    pub(super) members: u32,
    /// The time to copy all data once.
    pub(super) copy_time: Estimate,
    pub(super) needs_standby: bool,
}

impl<'a> GuidedRestore<'a> {
    /// A cluster of CloudNativePG or Patroni under `stores`. It gets the steps that it would get under `postgres`.
    pub(crate) fn for_store(name: &str, store: &DeclaredStore, archive: WalArchive<'a>) -> Self {
        Self {
            blueprint: archive.blueprint,
            item: archive.item.clone(),
            doubts: Vec::new(),
            step_suffix: format!(".{name}"),
            members: store.members.unwrap_or(1),
            copy_time: archive.copy_step("").into(),
            needs_standby: store.strict,
            archive: Some(archive),
        }
    }

    /// The description of a step, and its time without the restore of the data.
    fn fixed_part(&self, work: RestoreWork) -> (&'static str, Estimate) {
        let upload = Estimate::from(WAL_UPLOAD.to_term(self.blueprint, &self.item));
        match work {
            RestoreWork::Look => ("the archive is read", pod_start_time(1)),
            RestoreWork::Flush => ("the newest writes are archived", upload),
            RestoreWork::Copy => ("a restored copy starts alongside production", pod_start_time(2)),
            RestoreWork::Stop => (
                "the services stop, and the database stops accepting clients",
                pod_start_time(1).then(command_time(3)),
            ),
            RestoreWork::Seal => ("the last writes are archived", upload.then(pod_start_time(1))),
            RestoreWork::Keep => ("the volumes are set to be retained", command_time(3)),
            RestoreWork::Replace => ("the instances stop, and a new instance starts", pod_start_time(3)),
            RestoreWork::Pool => (
                "the database accepts clients again, and the pool commits a write",
                pod_start_time(1).then(command_time(3)),
            ),
            RestoreWork::Open => ("the dependent services start", pod_start_time(1)),
            RestoreWork::Settle => (
                "a full backup is made, and the other instances start",
                self.settle_time(),
            ),
        }
    }

    /// The backup, and then one member after the other.
    fn settle_time(&self) -> Estimate {
        let count = u64::from(self.members);
        (0..count).fold(pod_start_time(2 * count), |sum, _| sum.then(self.copy_time.clone()))
    }

    /// The time of one step, as measured or derived. If the newest backup is unusable, the restore starts from the one
    /// before it, and no measurement applies.
    pub(super) fn work_time(&self, work: RestoreWork, is_newest_backup_unusable: bool) -> Derivation {
        let key = format!("{}{}{}", constants::STEP, work.id(), self.step_suffix);
        let (what, fixed) = self.fixed_part(work);
        let mut term = fixed.to_term(work.id(), what);
        term.inputs.push(constants::built_in(&key, term.time, Basis::Guess, ""));

        let mut derived = Derivation::from(term);
        if matches!(work, RestoreWork::Copy | RestoreWork::Replace)
            && let Some(archive) = &self.archive
        {
            derived = derived.then(
                archive
                    .data_time(is_newest_backup_unusable)
                    .requiring(self.doubts.clone()),
            );
        }

        match constants::find_override(self.blueprint, &key).filter(|_| !is_newest_backup_unusable) {
            Some((time, input)) => Term {
                inputs: vec![input],
                ..Term::new(work.id(), what, time, "X-PG-4")
            }
            .replacing(derived.time)
            .into(),
            None => derived,
        }
    }

    pub(super) fn proof_time(&self, is_newest_backup_unusable: bool) -> Derivation {
        let time = |work| self.work_time(work, is_newest_backup_unusable);
        time(RestoreWork::Look)
            .then(time(RestoreWork::Flush))
            .then(time(RestoreWork::Copy))
    }

    /// The proof and the replacement. The on-call engineer removes the cause while the database is replaced.
    pub(crate) fn total_time(&self, is_newest_backup_unusable: bool) -> Derivation {
        let time = |work| self.work_time(work, is_newest_backup_unusable);
        let mut automated_work = time(RestoreWork::Stop)
            .then(time(RestoreWork::Seal))
            .then(time(RestoreWork::Keep))
            .then(time(RestoreWork::Replace));
        if self.needs_standby {
            automated_work = automated_work.then(time(RestoreWork::Settle));
        }
        let manual_work = RESTORE_FINISH
            .to_term(self.blueprint, &self.item)
            .with_description("the on-call engineer removes the cause, such as a bad release, and confirms that");

        // The database opens only when the automated and the manual work are both done.
        let replaced = automated_work.in_parallel(manual_work).then(time(RestoreWork::Pool));
        self.proof_time(is_newest_backup_unusable)
            .then(replaced)
            .then(time(RestoreWork::Open))
    }
}
