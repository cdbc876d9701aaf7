//! The facts by which `check --since` compares the findings of two revisions.

/// A quantity in a unit of the rule's choice. `Unbounded` is greater than every number.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Amount {
    Finite(u64),
    /// No limit applies, however the program spells that: `-1`, `0` or a missing setting.
    Unbounded,
}

/// An amount with the direction in which it gets worse.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Measure {
    WorseIfHigher(Amount),
    WorseIfLower(Amount),
}

impl Measure {
    pub(crate) fn is_worse_than(self, former: Self) -> bool {
        match (self, former) {
            (Self::WorseIfHigher(now), Self::WorseIfHigher(before)) => now > before,
            (Self::WorseIfLower(now), Self::WorseIfLower(before)) => now < before,
            // These measure different things, so nothing shows that the finding is no worse.
            (Self::WorseIfHigher(_), Self::WorseIfLower(_)) | (Self::WorseIfLower(_), Self::WorseIfHigher(_)) => true,
        }
    }
}

/// A fault whose meaning depends on what else a change does.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum NotableFault {
    /// Requests depend on the only pod of this workload.
    OnlyPod(String),
    /// The replication slots of this datastore may fill its disk.
    UnboundedSlots(String),
    /// One finding stands for all images without a digest.
    ImagesWithoutDigest,
}
