//! The backups and standbys of a declared store that survive a fault.

use super::backup::retention_requirement;
use super::lost_regions::LostRegions;
use super::volumes::{LOCATE_CLUSTER, VolumeFault, unlocated_backup, volume_backup_requirement};
use crate::assess::archive::{WalArchive, archive_age};
use crate::assess::constants::{self as constant, Constant};
use crate::assess::derivation::{Derivation, Term};
use crate::assess::guided_steps::GuidedRestore;
use crate::assess::requirement::RecoveryResource::{Backup, Standby};
use crate::assess::requirement::{Requirement, RequirementStatus};
use crate::assess::time::{Bound, Time};
use crate::blueprint::Blueprint;
use crate::blueprint::offer::BackupLocation;
use crate::blueprint::raw::declared_stores::{DeclaredBackup, DeclaredStore, RunBy, StoreStandby, UNREAD_BACKUP};
use crate::blueprint::raw::doubts::Doubt;
use crate::blueprint::raw::volume_claims::VolumeScope;
use crate::blueprint::units::Duration;
use crate::document::Path;
use crate::path;
use crate::plan::pod_volumes::pod_volumes;

/// The formula of everything that follows from the fields of a declared store.
pub(crate) const DECLARED: &str = "X-MS-210";

/// A backup or a standby.
#[derive(Clone)]
pub(crate) struct StoreCopy {
    /// The backup's name, or the standby's region.
    pub name: String,
    /// The restore or the promotion.
    pub work: Derivation,
    pub loss: Derivation,
    pub need: Requirement,
}

/// The way in which a store returns after the loss of regions.
pub(crate) enum DeclaredRecovery {
    Unaffected,
    StartEmpty,
    Promote(StoreCopy),
    Restore(StoreCopy),
    Gone(Requirement),
}

/// A step whose time is a field. Without the field, the `usual` time applies, and if that is open the field is
/// asked for.
pub(crate) fn stated_or(usual: Term, at: &Path, value: Option<Duration>) -> Term {
    if value.is_none() && usual.time.bound == Bound::Known {
        return usual;
    }
    let stated = Term::new(
        usual.id,
        usual.what,
        value.map(Time::up_to).unwrap_or_default(),
        DECLARED,
    );
    Term { by: usual.by, ..stated }.require_input(at, value)
}

pub(crate) fn declared_recovery(lost: LostRegions<'_>, name: &str, store: &DeclaredStore) -> DeclaredRecovery {
    if !lost.contains(store.region.as_ref().unwrap_or(&lost.blueprint.primary().name)) {
        return DeclaredRecovery::Unaffected;
    }
    let fault = VolumeFault::Regions(lost);
    let search = CopySearch {
        blueprint: lost.blueprint,
        name,
        at: path!["stores", name],
        item: store.item(name),
        store,
        fault,
        lost_zones: &[],
    };
    match (search.best_standby(), search.best_copy()) {
        (Some(standby), _) => DeclaredRecovery::Promote(standby),
        _ if store.restarts_empty() => DeclaredRecovery::StartEmpty,
        (None, Ok(backup)) => DeclaredRecovery::Restore(backup),
        (None, Err(need)) => search
            .claim_copy()
            .map_or(DeclaredRecovery::Gone(need), DeclaredRecovery::Restore),
    }
}

/// The doubt about every recovery of a store whose settings are refused. It may run with earlier settings, or not at
/// all. `at` is the field that describes the store.
pub(crate) fn refused_settings(name: &str, at: &Path, store: &DeclaredStore) -> Option<Requirement> {
    Some(refusal_requirement(name, at, store.refused.as_ref()?))
}

/// `at` is the field that contains `refused`.
pub(crate) fn refusal_requirement(name: &str, at: &Path, reason: &str) -> Requirement {
    let at = at.key("refused");
    Standby.unknown(
        &at,
        format!("{name} cannot run as it is written, because {reason}"),
        format!("correct that setting, and remove `{at}`"),
    )
}

/// The requirement that an open question is answered. `subject` names the store or the backup that `at` describes.
pub(crate) fn doubt_requirement(subject: &str, at: &Path, doubt: Doubt) -> Requirement {
    let at = at.key("doubts");
    let (resource, reason, check) = match doubt {
        Doubt::Cache => (Backup, "may not be a cache", "decide whether it may start empty"),
        Doubt::ScriptBranch => (
            Standby,
            "gets its persistence or replication from a branch of a start script",
            "check that this branch runs",
        ),
        Doubt::HiddenFailure => (
            Backup,
            "may be empty, because its job also succeeds if the dump fails",
            "let the job fail with its dump",
        ),
        Doubt::OneDatabase => (
            Backup,
            "contains only some databases",
            "check that the server has no others",
        ),
        Doubt::NoRun => (
            Backup,
            "has no run that is known to have succeeded",
            "check that a backup exists",
        ),
    };
    resource.unknown(
        &at,
        format!("{subject} {reason}"),
        format!("{check}, and set `{at}: []`"),
    )
}

/// A store whose members have lost their data.
pub(crate) struct CopySearch<'a> {
    pub blueprint: &'a Blueprint,
    pub name: &'a str,
    /// The field that contains `backups` and `standbys`.
    pub at: Path,
    /// The reference whose constants apply.
    pub item: String,
    pub store: &'a DeclaredStore,
    pub fault: VolumeFault<'a>,
    /// The zones in which the fault strikes. Empty if they are unknown.
    pub lost_zones: &'a [&'a str],
}

impl CopySearch<'_> {
    /// The copy from which the store returns, or the reason why there is none.
    pub(crate) fn best_copy(&self) -> Result<StoreCopy, Requirement> {
        self.best_standby().map_or_else(|| self.ranked_backup(0), Ok)
    }

    /// The best backup after so many better ones are gone.
    pub(crate) fn ranked_backup(&self, rank: usize) -> Result<StoreCopy, Requirement> {
        let mut all = Vec::from_iter(
            self.store
                .backups
                .iter()
                .map(|(name, it)| self.backup_copy(name.as_str(), it)),
        );
        all.sort_by_key(|copy| (copy.need.status.bound(), copy.loss.time, copy.work.time));
        match all.into_iter().nth(rank) {
            Some(copy) if copy.need.status == RequirementStatus::Lost => Err(copy.need),
            Some(copy) => Ok(copy),
            None => Err(self.missing_backup(if rank == 0 { "backup" } else { "other backup" })),
        }
    }

    /// The oldest backup in `claims` of the writer's volumes, if each of them has one that survives.
    fn claim_copy(&self) -> Option<StoreCopy> {
        let writer = self.blueprint.service(self.store.services.first()?.as_str())?;
        let mut copies = Vec::new();
        for volume in pod_volumes(self.blueprint, writer)
            .iter()
            .filter(|volume| !volume.claim.scratch)
        {
            let age = Time::up_to(volume.claim.backup.as_ref()?.max_age?);
            copies.push(StoreCopy {
                name: volume.field_path("backup").to_string(),
                work: self.constant_term(constant::VOLUME_RESTORE).into(),
                loss: Term::new(
                    "volume-backup",
                    "the last backup lacks the latest writes",
                    age,
                    "X-K8-16",
                )
                .into(),
                need: volume_backup_requirement(volume, self.fault).filter(|need| !need.is_unmet())?,
            });
        }
        copies.into_iter().max_by_key(|copy| copy.loss.time)
    }

    fn missing_backup(&self, backup: &str) -> Requirement {
        let name = self.name;
        let at = self.at.key("backups");
        let reason = if self.store.no_other_backups {
            format!("{name} has no {backup}")
        } else {
            format!("no {backup} of {name} was found")
        };
        Backup.lost(
            &at,
            reason,
            format!("list a backup under `{at}`, or set `cache: true` if it may start empty"),
        )
    }

    fn constant_term(&self, constant: Constant) -> Term {
        constant.to_term(self.blueprint, &self.item)
    }

    fn best_standby(&self) -> Option<StoreCopy> {
        let VolumeFault::Regions(lost) = self.fault else {
            return None;
        };
        let left = self.store.standbys.iter().filter(|(region, _)| !lost.contains(region));
        left.map(|(region, it)| self.standby_copy(region, it))
            .min_by_key(|copy| (copy.loss.time, copy.work.time))
    }

    fn standby_copy(&self, region: &str, standby: &StoreStandby) -> StoreCopy {
        let name = self.name;
        let at = self.at.key("standbys").key(region);
        let is_aurora = self.store.run_by == Some(RunBy::Aurora);
        let lag = self.constant_term(if is_aurora {
            constant::AURORA_REGION_LAG
        } else {
            constant::REGION_LAG
        });
        let what = format!("the on-call engineer promotes the standby of {name} in {region}");
        let promotion = Term::from_field("promote", &what, &at.key("failover"), standby.failover, DECLARED);
        StoreCopy {
            name: region.to_owned(),
            work: promotion.by_people().into(),
            loss: stated_or(lag, &at.key("lag"), standby.lag).into(),
            need: Standby.met(&at, format!("{name} has a standby in {region}")),
        }
    }

    fn backup_copy(&self, name: &str, backup: &DeclaredBackup) -> StoreCopy {
        let at = self.at.key("backups").key(name);
        let is_unread = name == UNREAD_BACKUP;
        let source = if is_unread { "its backup" } else { name };
        let subject = if is_unread {
            format!("the backup of {}", self.name)
        } else {
            format!("the backup `{name}` of {}", self.name)
        };

        let mut need = self.backup_requirement(&subject, &at, backup);
        // Whether it is a backup at all comes before any doubt about its place.
        let is_unproven = !backup.point_in_time && backup.longest_age().or(backup.restore_time).is_none();
        if is_unproven && need.status != RequirementStatus::Lost {
            let reason = if is_unread {
                format!("it is unknown whether {} has a backup", self.name)
            } else {
                format!("it is unknown whether `{name}` saves the data of {}", self.name)
            };
            need = Backup.unknown(&at.key("maxAge"), reason, format!("set `{at}.maxAge`"));
        }
        if let Some(doubt) = backup.doubts.first().filter(|_| !need.is_unmet()) {
            need = doubt_requirement(&subject, &at, *doubt);
        }
        if need.status != RequirementStatus::Lost {
            need = refused_settings(self.name, &self.at, self.store).unwrap_or(need);
        }
        StoreCopy {
            name: name.to_owned(),
            work: self.restore_time(source, &at, backup),
            loss: self.backup_age(&subject, &at, backup),
            need,
        }
    }

    /// The writes that a backup lacks. A stated `maxAge` takes precedence over what hagen would derive.
    fn backup_age(&self, subject: &str, at: &Path, backup: &DeclaredBackup) -> Derivation {
        if let Some(timeout) = backup.archive_timeout.filter(|_| backup.max_age.is_none()) {
            return archive_age(self.blueprint, &self.item, &at.key("archiveTimeout"), timeout);
        }

        let is_home = backup
            .region
            .as_ref()
            .is_none_or(|it| self.store.home_region(self.blueprint).is_called(it));
        let is_providers_log = backup.point_in_time && is_home && self.store.vendor().is_some();
        let age = if is_providers_log {
            self.constant_term(constant::LOG_UPLOAD)
        } else {
            Term::new("backup-age", "", Time::open_ended(Bound::Unknown), DECLARED)
        };
        let age = age.with_description(format!("{subject} lacks the latest writes"));
        stated_or(age, &at.key("maxAge"), backup.max_age).into()
    }

    /// The restore from a backup. A stated time takes precedence over the steps that hagen derives for an archive.
    fn restore_time(&self, source: &str, at: &Path, backup: &DeclaredBackup) -> Derivation {
        let usual = self.constant_term(if self.store.services.is_empty() {
            constant::PROVIDER_RESTORE
        } else {
            constant::VOLUME_RESTORE
        });
        let usual = usual.with_description(format!("the on-call engineer restores {} from {source}", self.name));
        let stated = stated_or(usual.by_people(), &at.key("restoreTime"), backup.restore_time);
        if backup.unscheduled && stated.time.bound != Bound::Known {
            let what = "all WAL since the last base backup is replayed, and no schedule takes a new one";
            let replay = Term::new("replay", what, Time::open_ended(Bound::Unbounded), "X-PG-3");
            return replay.with_input(&at.key("unscheduled"), true).into();
        }

        let archive = WalArchive::for_store(self.blueprint, &self.item, self.store, at, backup);
        let Some(archive) = archive.filter(|_| stated.time.bound != Bound::Known) else {
            return stated.into();
        };

        // As for a database under `postgres`, a restore into a new region or account has no production to protect.
        let keeps_cluster = !matches!(self.fault, VolumeFault::Regions(_) | VolumeFault::Account);
        if keeps_cluster && matches!(self.store.run_by, Some(RunBy::CloudnativePg | RunBy::Patroni)) {
            GuidedRestore::for_store(self.name, self.store, archive).total_time(false)
        } else {
            archive.restore_time(false)
        }
    }

    /// Whether a backup can still be restored after the fault. `subject` names the backup in messages, and `path` is
    /// its field in the blueprint.
    ///
    /// Defects that rule out the backup for every fault come first, so that a safe location cannot hide them. After
    /// that, the retention decides for corruption, and the location or isolation decides for the other faults.
    pub(super) fn backup_requirement(&self, subject: &str, path: &Path, backup: &DeclaredBackup) -> Requirement {
        if let Some(why) = &backup.unusable {
            let fix = format!("repair it, and remove `{path}.unusable`");
            return Backup.lost(&path.key("unusable"), format!("{subject} cannot be used: {why}"), fix);
        }

        // If a backup expires before the next is complete, the fault may strike while none exists. For example, a
        // weekly backup that is kept for 3 days leaves 4 days without a backup.
        if let Some(retention) = backup.retention
            && let Some(max_age) = backup.longest_age()
            && retention < max_age
        {
            let reason = format!("{subject} expires after {retention:#}, but there may be {max_age:#} between backups");
            let fix = format!("keep each backup for longer than {max_age:#}");
            return Backup.lost(&path.key("retention"), reason, fix);
        }

        let is_location_unknown = backup.unlocated && backup.region.is_none();
        match self.fault {
            // Corruption destroys no location, so an unknown location does not matter for it.
            VolumeFault::Corruption => {
                let decision = &self.blueprint.spec.operations.decision;
                let decision_time = decision.restore.unwrap_or(Duration::from_secs(0));
                retention_requirement(self.blueprint, &path.key("retention"), backup.retention, decision_time)
            }
            _ if is_location_unknown => unlocated_backup(subject, path),
            VolumeFault::Node => self.volume_requirement(subject, path, backup, VolumeScope::Node),
            VolumeFault::Zone => self.volume_requirement(subject, path, backup, VolumeScope::Zone),
            VolumeFault::Regions(lost) => self.region_requirement(subject, path, backup, lost),
            VolumeFault::Account => self.account_requirement(subject, path, backup),
        }
    }

    /// Whether a backup survives the loss of regions. A declared `region` overrides what its PVC or provider implies.
    fn region_requirement(
        &self,
        subject: &str,
        path: &Path,
        backup: &DeclaredBackup,
        lost: LostRegions<'_>,
    ) -> Requirement {
        let vendor_location = self.store.vendor().map(|vendor| vendor.offer().backup_location);
        let is_in_store_region = is_in_cluster(backup) || vendor_location == Some(BackupLocation::StoreRegion);
        let claims = &self.blueprint.spec.claims;
        let claim = backup.claim.as_deref().and_then(|name| claims.get(name));
        let is_on_global_volume = claim.is_some_and(|claim| claim.scope == Some(VolumeScope::Global));
        let survives = match &backup.region {
            Some(region) => lost.spares(region),
            None if is_on_global_volume => Some(true),
            None if is_in_store_region => Some(false),
            None => None,
        };

        // A backup that names its region is in doubt only if the provider's name for a lost region is unknown. Moving
        // the backup would not supply that name.
        let fix = if survives.is_none() && backup.region.is_some() {
            LOCATE_CLUSTER.to_owned()
        } else {
            format!("keep it in another region, and name that region in `{path}.region`")
        };
        survival_requirement(subject, &path.key("region"), "region", survives, fix)
    }

    /// Whether a backup survives the loss of the account. Unless `isolated` says otherwise, a backup in the cluster or
    /// of a datastore that a cloud provider runs counts as lost, and any other backup as unknown.
    fn account_requirement(&self, subject: &str, path: &Path, backup: &DeclaredBackup) -> Requirement {
        let is_in_account = is_in_cluster(backup) || self.store.vendor().is_some();
        let survives = match backup.isolated {
            None if is_in_account => Some(false),
            declared => declared,
        };

        let fix = format!("make it immutable or keep it in another account, and set `{path}.isolated: true`");
        survival_requirement(subject, &path.key("isolated"), "account", survives, fix)
    }

    /// Whether the volume of a backup outlives the node or zone that held the data.
    fn volume_requirement(&self, subject: &str, at: &Path, backup: &DeclaredBackup, reach: VolumeScope) -> Requirement {
        let place = if reach == VolumeScope::Node { "node" } else { "zone" };
        let fix = "keep the backups in object storage outside the cluster";
        let Some(name) = &backup.claim else {
            if backup.in_cluster {
                let reason = format!("{subject} is in the same cluster, and may be lost with the same {place}");
                return Backup.unknown(&at.key("inCluster"), reason, fix);
            }
            return Backup.assumed(at, format!("{subject} does not depend on one {place}"));
        };
        let claim = self
            .blueprint
            .spec
            .claims
            .get(name.as_str())
            .cloned()
            .unwrap_or_default();
        let at = at.key("claim");
        let subject = format!("{subject} is on the PVC {name}");
        let only = if let [zone] = claim.zones.as_slice() {
            Some(zone.as_str())
        } else {
            None
        };
        match claim.zone.as_deref().or(only).filter(|_| !self.lost_zones.is_empty()) {
            _ if claim.scope > Some(reach) => {
                Backup.met(&at, format!("{subject}, which survives the loss of a {place}"))
            }
            _ if claim.scope.or(claim.assumed_scope) > Some(reach) => {
                Backup.assumed(&at, format!("{subject}, which survives the loss of a {place}"))
            }
            Some(zone) if !self.lost_zones.contains(&zone) => Backup.met(&at, format!("{subject} in {zone}")),
            Some(zone) if reach == VolumeScope::Zone => {
                Backup.lost(&at, format!("{subject}, which is lost with {zone}, too"), fix)
            }
            _ if self.holds_data(name) => Backup.lost(&at, format!("{subject}, which also contains the data"), fix),
            _ => Backup.unknown(&at, format!("{subject}, which may be lost with the same {place}"), fix),
        }
    }

    fn holds_data(&self, claim: &str) -> bool {
        let writer = self
            .store
            .services
            .first()
            .and_then(|name| self.blueprint.service(name.as_str()));
        writer.is_some_and(|it| matches!(pod_volumes(self.blueprint, it).as_slice(), [only] if only.name == claim))
    }
}

/// Whether a backup is kept in the datastore's own Kubernetes cluster, on a named PVC or on an unknown volume.
fn is_in_cluster(backup: &DeclaredBackup) -> bool {
    backup.in_cluster || backup.claim.is_some()
}

/// The requirement that a backup survives the loss of a `place`. `survives` is `None` if the blueprint does not tell.
fn survival_requirement(subject: &str, field: &Path, place: &str, survives: Option<bool>, fix: String) -> Requirement {
    match survives {
        Some(true) => Backup.met(field, format!("{subject} survives the loss of the {place}")),
        Some(false) => Backup.lost(field, format!("{subject} is lost with the {place}"), fix),
        None => Backup.unknown(field, format!("{subject} may be lost with the {place}"), fix),
    }
}
