//! Identifiers of recovery steps. Plans, journals and `assessment.constants` store their text, so it never changes.

use std::collections::BTreeMap;
use std::fmt;
use std::ops::Deref;
use std::sync::LazyLock;

use serde::{Deserialize, Serialize};

use crate::assess::guided_steps::RestoreWork;

macro_rules! step_kinds {
    ($($variant:ident = $name:expr,)*) => {
        /// A built-in step, regardless of the store or region that it acts on.
        #[derive(Debug, Clone, Copy, PartialEq, Eq)]
        pub(crate) enum StepKind {
            $($variant,)*
        }

        impl StepKind {
            const ALL: &[Self] = &[$(Self::$variant,)*];

            const fn name(self) -> &'static str {
                match self {
                    $(Self::$variant => $name,)*
                }
            }
        }
    };
}

step_kinds! {
    BalancerAdd = "balancer.add",
    BalancerKeep = "balancer.keep",
    BalancerRemove = "balancer.remove",
    BrokerMove = "broker.move",
    Bucket = "bucket",
    Check = "check",
    Clean = "clean",
    Complete = "complete",
    Copy = "copy",
    DecideGate = "decide.gate",
    DecideHome = "decide.home",
    DecideLost = "decide.lost",
    DecideMigrate = "decide.migrate",
    DecideMove = "decide.move",
    DecideOpen = "decide.open",
    DecideReplace = "decide.replace",
    DecideRollback = "decide.rollback",
    DecideTraffic = "decide.traffic",
    DnsShare = "dns",
    DnsApply = "dns.apply",
    DnsMove = "dns.move",
    DnsName = "dns.name",
    DnsOut = "dns.out",
    DrillAnnounce = "drill.announce",
    DrillCopy = "drill.copy",
    DrillEnd = "drill.end",
    DrillRecord = "drill.record",
    EdgeAnswers = "edge.answers",
    EdgeName = "edge.name",
    EdgeReady = "edge.ready",
    FenceEnd = "fence.end",
    FenceHosts = "fence.hosts",
    FenceLift = "fence.lift",
    FenceOwn = "fence.own",
    FenceProvided = "fence.provided",
    FenceTry = "fence.try",
    FenceWork = "fence.work",
    FunctionsMove = "functions.move",
    GateClose = "gate.close",
    GitFence = "git.fence",
    GitMerge = "git.merge",
    GitopsHold = "gitops.hold",
    GitopsRelease = "gitops.release",
    HostsFiles = "hosts.files",
    MigrateApply = "migrate.apply",
    MigrateCheck = "migrate.check",
    MigrateCopy = "migrate.copy",
    MigrateEnd = "migrate.end",
    MigrateFreeze = "migrate.freeze",
    MigrateInspect = "migrate.inspect",
    MigrateOpen = "migrate.open",
    MigratePause = "migrate.pause",
    MigrateRehearse = "migrate.rehearse",
    MigrateRepoint = "migrate.repoint",
    MigrateSettle = "migrate.settle",
    MigrateStop = "migrate.stop",
    MigrateStrays = "migrate.strays",
    MigrateSwitch = "migrate.switch",
    MigrateTarget = "migrate.target",
    MigrateVerify = "migrate.verify",
    MonGlobal = "mon.global",
    NewBase = "new.base",
    NewInfra = "new.infra",
    NewName = "new.name",
    NewOperators = "new.operators",
    NewReady = "new.ready",
    NewSecrets = "new.secrets",
    OldOpen = "old.open",
    Own = "own",
    PgArchive = "pg.archive",
    PgBackup = "pg.backup",
    PgClients = "pg.clients",
    PgDemote = "pg.demote",
    PgDrain = "pg.drain",
    PgFar = "pg.far",
    PgFetch = "pg.fetch",
    PgFollow = "pg.follow",
    PgForget = "pg.forget",
    PgHealthy = "pg.healthy",
    PgKeep = "pg.keep",
    PgMembers = "pg.members",
    PgPromote = "pg.promote",
    PgRebase = "pg.rebase",
    PgRebased = "pg.rebased",
    PgRelease = "pg.release",
    PgReplace = "pg.replace",
    PgReplay = "pg.replay",
    PgRestore = "pg.restore",
    PgRoute = "pg.route",
    PgSaved = "pg.saved",
    PgSeed = "pg.seed",
    PgSettled = "pg.settled",
    PgSlot = "pg.slot",
    ProjectCreate = "project.create",
    ProjectDelete = "project.delete",
    ProjectLoad = "project.load",
    ProjectProtect = "project.protect",
    ProjectRepoint = "project.repoint",
    RedisData = "redis.data",
    RedisDrain = "redis.drain",
    RedisForm = "redis.form",
    RedisPromote = "redis.promote",
    RestoreBase = "restore.base",
    RestoreCheck = "restore.check",
    RestoreCopy = RestoreWork::Copy.id(),
    RestoreEnd = "restore.end",
    RestoreEpoch = "restore.epoch",
    RestoreFlush = RestoreWork::Flush.id(),
    RestoreGuard = "restore.guard",
    RestoreKeep = RestoreWork::Keep.id(),
    RestoreLook = RestoreWork::Look.id(),
    RestoreObjects = "restore.objects",
    RestoreOpen = RestoreWork::Open.id(),
    RestorePool = RestoreWork::Pool.id(),
    RestoreRead = "restore.read",
    RestoreReady = "restore.ready",
    RestoreReplace = RestoreWork::Replace.id(),
    RestoreSeal = RestoreWork::Seal.id(),
    RestoreSettle = RestoreWork::Settle.id(),
    RestoreSource = "restore.source",
    RestoreStop = RestoreWork::Stop.id(),
    RestoreVerify = "restore.verify",
    RollbackApply = "rollback.apply",
    RollbackClose = "rollback.close",
    RollbackKeep = "rollback.keep",
    RollbackLook = "rollback.look",
    RollbackOpen = "rollback.open",
    RollbackPause = "rollback.pause",
    RollbackRepoint = "rollback.repoint",
    RollbackSource = "rollback.source",
    RollbackStop = "rollback.stop",
    RunAnswers = "run.answers",
    RunClients = "run.clients",
    RunCreate = "run.create",
    RunJoin = "run.join",
    RunReady = "run.ready",
    RunReturn = "run.return",
    RunSize = "run.size",
    SeeLost = "see.lost",
    StoreDrain = "store.drain",
    StoreEmpty = "store.empty",
    StoreLost = "store.lost",
    StorePromote = "store.promote",
    StoreProtect = "store.protect",
    StoreRestore = "store.restore",
    StoreStay = "store.stay",
    StoresStop = "stores.stop",
    SvcSize = "svc.size",
    SvcStart = "svc.start",
    SwitchOff = "switch.off",
    SwitchOn = "switch.on",
    Tell = "tell",
    VolumeRestore = "volume.restore",
    Watch = "watch",
}

impl StepKind {
    /// Finds the kind of a stored id. The longest name wins, because `dns.out` also begins with `dns`.
    pub(crate) fn from_id(id: &str) -> Option<Self> {
        // Every search among the steps calls this function, so it must not compare the id with each name.
        static KINDS_BY_NAME: LazyLock<BTreeMap<&str, StepKind>> =
            LazyLock::new(|| StepKind::ALL.iter().map(|kind| (kind.name(), *kind)).collect());

        let mut name = id;
        loop {
            if let Some(kind) = KINDS_BY_NAME.get(name) {
                return Some(*kind);
            }
            (name, _) = name.rsplit_once('.')?;
        }
    }

    /// The id of this step for one store, region or share of the traffic.
    pub(crate) fn qualified(self, qualifier: impl fmt::Display) -> StepId {
        StepId::from(self).qualified(qualifier)
    }

    /// Whether the step's command is the DNS script of a stage.
    #[cfg(feature = "live")]
    pub(crate) const fn applies_dns(self) -> bool {
        matches!(self, Self::DnsOut | Self::DnsName | Self::DnsShare | Self::DnsApply)
    }

    /// Whether the step asks people for a decision instead of giving them a task.
    pub(crate) const fn is_question(self) -> bool {
        matches!(
            self,
            Self::DecideHome
                | Self::DecideLost
                | Self::DecideMigrate
                | Self::DecideMove
                | Self::DecideOpen
                | Self::DecideReplace
                | Self::DecideRollback
                | Self::DecideTraffic
                | Self::RedisData
                | Self::StoreLost
        )
    }
}

/// A kind with its qualifiers, such as `pg.promote.main`.
///
/// Code builds one only from a [`StepKind`]. A stored plan may hold any text, so that steps of unknown kinds still run.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(transparent)]
pub(crate) struct StepId(String);

impl StepId {
    /// The id that a journal has for a step, which may belong to another plan.
    #[cfg(feature = "live")]
    pub(crate) fn from_stored(text: &str) -> Self {
        Self(text.to_owned())
    }

    pub(crate) fn qualified(self, qualifier: impl fmt::Display) -> Self {
        Self(format!("{self}.{qualifier}"))
    }

    /// `None` for a step that is not built in.
    pub(crate) fn kind(&self) -> Option<StepKind> {
        StepKind::from_id(&self.0)
    }

    /// What follows the kind, such as the name of a database.
    pub(crate) fn qualifier(&self) -> Option<&str> {
        self.0.strip_prefix(self.kind()?.name())?.strip_prefix('.')
    }

    /// The step of another kind for the same store or region.
    pub(crate) fn with_kind(&self, kind: StepKind) -> Self {
        self.qualifier()
            .map_or_else(|| kind.into(), |qualifier| kind.qualified(qualifier))
    }

    pub(crate) fn as_str(&self) -> &str {
        &self.0
    }
}

impl From<StepKind> for StepId {
    fn from(kind: StepKind) -> Self {
        Self(kind.name().to_owned())
    }
}

impl From<&Self> for StepId {
    fn from(id: &Self) -> Self {
        id.clone()
    }
}

// The journal and the command line look steps up by their text.
impl Deref for StepId {
    type Target = str;

    fn deref(&self) -> &str {
        &self.0
    }
}

impl fmt::Display for StepId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&self.0)
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::{StepId, StepKind};

    #[test]
    fn every_id_keeps_its_kind() {
        for &kind in StepKind::ALL {
            assert_eq!(StepId::from(kind).kind(), Some(kind));
            assert_eq!(kind.qualified("main").qualified("east").kind(), Some(kind));
        }
    }

    #[test]
    fn stored_ids_round_trip() {
        for (text, kind) in [
            ("pg.promote.main", Some(StepKind::PgPromote)),
            ("dns.10", Some(StepKind::DnsShare)),
            ("pg.promoted", None),
        ] {
            let id: StepId = serde_json::from_value(json!(text)).expect("any text is an id");
            assert_eq!((id.kind(), json!(id)), (kind, json!(text)));
        }
    }
}
