//! Finds the row that says where a datastore or a backup keeps its settings.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use serde_json::Value;

use crate::diff::kubernetes::CLOUDNATIVE_GROUPS;
use crate::knowledge::catalog::paths::{FieldPaths, GroupKind};
use crate::knowledge::catalog::rows::{BackupRow, OperatorRow};
use crate::knowledge::catalog::{Catalog, catalog};
use crate::kubernetes::kinds::group_and_kind;

/// The tests of these kinds fail if the file cannot be read.
static FURTHER_ROWS: LazyLock<Catalog> =
    LazyLock::new(|| Catalog::parse(include_str!("kinds.yaml")).unwrap_or_default());

pub(super) fn is_cloudnative_cluster(object: &Value) -> bool {
    let (group, kind) = group_and_kind(object);
    kind == "Cluster" && CLOUDNATIVE_GROUPS.contains(&group)
}

fn find_row<T>(object: &Value, tables: [&'static BTreeMap<GroupKind, T>; 2]) -> Option<&'static T> {
    let wanted = group_and_kind(object);
    let mut rows = tables.into_iter().flatten();
    rows.find_map(|(kind, row)| (kind.parts() == wanted).then_some(row))
}

pub(super) fn operator_row(object: &Value) -> Option<&'static OperatorRow> {
    find_row(object, [&catalog().operators, &FURTHER_ROWS.operators])
}

pub(super) fn backup_row(object: &Value) -> Option<&'static BackupRow> {
    find_row(object, [&catalog().backups, &FURTHER_ROWS.backups])
}

/// The last key of each path.
pub(super) fn field_names(all: impl IntoIterator<Item = &'static FieldPaths>) -> Vec<&'static str> {
    let paths = all.into_iter().flat_map(|paths| &paths.0);
    paths.filter_map(|path| path.keys.rsplit('.').next()).collect()
}
