//! The open questions of an import. A verdict that rests on one of them is unknown.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Something that the sources leave open about a datastore or a backup. Remove it once you have checked it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Doubt {
    /// The datastore keeps nothing on a disk, and may be a cache. Its data loss is unknown until you set `cache`.
    Cache,
    /// A setting that protects the data stands in a branch of a start script, which may not run.
    ScriptBranch,
    /// The job that takes the backup also succeeds if its dump fails.
    HiddenFailure,
    /// The backup is the dump of one database, and the server may have others.
    OneDatabase,
    /// The datastore came from a cluster, but nothing there showed that a backup has ever succeeded.
    NoRun,
}
