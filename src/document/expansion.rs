//! One budget for all values that a run creates beyond those that its files spell out.
//!
//! Aliases, bases, patches, generators and variables each multiply a small input, and together they pass any limit for
//! a single file or build. So every reader that copies a value pays for it here.
//!
//! A run that has spent the budget unwinds to [`within_budget`]. No reader sees an error that it could take for a gap,
//! so no result that rests on a part of the input is printed or written.

use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::sync::atomic::{AtomicUsize, Ordering};

use serde_json::Value;

use super::node::{Entry, Node, NodeKind};

pub(crate) const DEFAULT_BUDGET_MIB: usize = 512;

/// Outside of [`within_budget`] there is no limit.
static BUDGET_BYTES: AtomicUsize = AtomicUsize::new(usize::MAX);
static SPENT_BYTES: AtomicUsize = AtomicUsize::new(0);

/// The input expands to more than the budget.
pub(crate) struct BudgetSpent;

/// Runs the work of one command. A process runs only one command at a time.
pub(crate) fn within_budget<T>(mebibytes: usize, work: impl FnOnce() -> T) -> Result<T, BudgetSpent> {
    let budget = mebibytes.saturating_mul(1 << 20);
    SPENT_BYTES.store(0, Ordering::Relaxed);
    BUDGET_BYTES.store(budget, Ordering::Relaxed);
    let outcome = catch_unwind(AssertUnwindSafe(work));
    BUDGET_BYTES.store(usize::MAX, Ordering::Relaxed);

    // The counter decides, because a thread on the way may have caught or replaced the payload.
    if SPENT_BYTES.load(Ordering::Relaxed) > budget {
        return Err(BudgetSpent);
    }
    Ok(outcome.unwrap_or_else(|panic| resume_unwind(panic)))
}

/// Must precede the allocation that it pays for.
pub(crate) fn spend(bytes: usize) {
    let spent = SPENT_BYTES.fetch_add(bytes, Ordering::Relaxed).saturating_add(bytes);
    if spent > BUDGET_BYTES.load(Ordering::Relaxed) {
        // Unlike a panic, this prints nothing.
        resume_unwind(Box::new(BudgetSpent));
    }
}

/// Pays for a new value or key with this text.
pub(crate) fn spend_on_text(text: &str) {
    spend(size_of::<Node>() + text.len());
}

pub(crate) fn spend_on_tree(tree: &Node) {
    spend(measure_tree(tree));
}

pub(crate) fn spend_on_json(value: &Value) {
    spend(measure_json(value));
}

/// Pays for a copy, and makes it.
pub(crate) fn copy_tree(tree: &Node) -> Node {
    spend_on_tree(tree);
    tree.clone()
}

/// What a key takes beside its text and its value.
const KEY_BYTES: usize = size_of::<Entry>() - size_of::<Node>();

fn measure_tree(tree: &Node) -> usize {
    let measure_entry = |entry: &Entry| KEY_BYTES + entry.key.len() + measure_tree(&entry.value);
    let contents = match &tree.kind {
        NodeKind::Scalar(scalar) => scalar.text.len(),
        NodeKind::List(items) => items.iter().map(measure_tree).sum(),
        NodeKind::Map(entries) => entries.iter().map(measure_entry).sum(),
    };
    size_of::<Node>() + contents
}

fn measure_json(value: &Value) -> usize {
    let measure_entry = |(key, inner): (&String, &Value)| KEY_BYTES + key.len() + measure_json(inner);
    let contents = match value {
        Value::Null | Value::Bool(_) | Value::Number(_) => 0,
        Value::String(text) => text.len(),
        Value::Array(items) => items.iter().map(measure_json).sum(),
        Value::Object(entries) => entries.iter().map(measure_entry).sum(),
    };
    size_of::<Node>() + contents
}
