//! Resource limits for policies, which may be faulty or hostile.

use std::time::Duration;

use crate::env::bounded::Bounds;

/// The time limit of one rule on one input.
pub(crate) const ONE: Duration = Duration::from_secs(5);

/// The limits of all policies of a run together.
pub(crate) const ALL: Bounds = Bounds {
    time: Duration::from_secs(60),
    memory: 1 << 30,
};

/// The largest file of a policy, and of data.
pub(crate) const FILE_BYTES: u64 = 1 << 20;

/// The maximum total size of the policies, and separately of the data.
pub(crate) const BYTES: u64 = 16 << 20;

/// The maximum number of lines in a policy.
pub(crate) const LINES: u32 = 20_000;

/// The maximum line length; generous, because data in policies is often generated. The engine cannot locate errors
/// beyond column 65,535.
pub(crate) const COLUMNS: u32 = 60_000;

/// The maximum nesting of brackets and minus signs. The engine tries two parses of each bracket, which doubles the
/// work.
pub(crate) const DEPTH: usize = 20;

/// The maximum number of findings; more indicate a faulty rule.
pub(crate) const RESULTS: usize = 10_000;

/// The maximum number of characters shown of a message.
pub(crate) const MESSAGE: usize = 2_000;

/// The maximum length of a `numbers.range`.
pub(crate) const RANGE: i64 = 1_000_000;
