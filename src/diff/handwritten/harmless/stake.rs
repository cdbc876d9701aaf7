//! The kinds of data that a change can endanger.

/// The part that a field has in keeping data.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum DataStake {
    Datastore,
    Volume,
    Backup,
    Deployer,
    /// The source of a login, or an object that selects the pods of a datastore, such as a Service.
    Access,
}

impl DataStake {
    pub(crate) const fn noun(self) -> &'static str {
        match self {
            Self::Datastore => "the datastore",
            Self::Volume => "the data on a volume",
            Self::Backup => "the backups",
            Self::Deployer => "the data that it deploys",
            Self::Access => "the access to data",
        }
    }
}
