//! The volume has no room for the WAL that is retained while a standby is down.
//!
//! # What it finds
//! On Kubernetes: `data.size` and the WAL that slots may retain (`max_slot_wal_keep_size`; a fifth of the volume, at least 1 GiB,
//! by default) together exceed `storage.size`. Without `data.size` nothing is reported.
//! In an operator's cluster: `max_wal_size` or `wal_keep_size` reaches the size of the volume that contains the WAL.
//!
//! # Why it matters
//! When a standby or a region is down, its slot retains WAL up to that limit. The limit should protect the disk. If the data
//! already uses that space, the disk still fills up and the primary stops. Data growth, index builds and temporary files need
//! additional space.
//!
//! # Example
//! ```yaml
//! postgres:
//!   main:
//!     storage: {size: 100Gi}
//!     data: {size: 90Gi}   # + 20 GiB of WAL
//! ```
//!
//! # Fix
//! Use a larger volume (most storage classes grow without a restart), or a smaller `max_slot_wal_keep_size`.
//!
//! # Source
//! X-PG-5, F-PG-03 (arithmetic).

use crate::blueprint::postgres_settings::{parameter_path, parameter_value, size};
use crate::blueprint::raw::cluster_spec::KeptGroup;
use crate::blueprint::units::Bytes;
use crate::rules::prelude::*;
use crate::rules::stores::{check_stores, wal_volume};

pub(crate) static RULE: Rule = Rule {
    id: "PG104",
    name: "no-room-for-wal",
    group: Group::Postgres,
    level: Level::Warning,
    security: false,
    fields: &[
        "postgres.*.storage.size",
        "postgres.*.data.size",
        "postgres.*.parameters",
    ],
    check: Check::Both(find_volumes_too_small_for_wal, find_small_volumes_of_stores),
};

fn find_volumes_too_small_for_wal(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    for cluster in blueprint.postgres_on_kubernetes() {
        let spec = &cluster.spec;
        let Some(storage) = &spec.storage else {
            continue;
        };
        let Some(data) = spec.data.as_ref().and_then(|data| data.size) else {
            continue;
        };
        let written = parameter_value(cluster, "max_slot_wal_keep_size");
        let merged = blueprint.merged_cluster(cluster);
        // Kept settings have no default limit, which PG026 reports.
        if merged.has_wal_volume() || written.is_none() && merged.keeps(KeptGroup::Settings) {
            continue;
        }
        let kept = match written.map(|text| size(text, 1 << 20)) {
            None => (storage.size.get() / 5).max(1 << 30),
            Some(Some(Ok(kept))) if kept < storage.size.get() => kept,
            // Without a limit it is another rule's (PG026).
            Some(_) => continue,
        };
        let needed = data.get().saturating_add(kept);
        if needed <= storage.size.get() {
            continue;
        }
        let at = path!["postgres", cluster.name];
        let gibibytes = |bytes: u64| Bytes::new(bytes.div_ceil(1 << 30) << 30);
        // With a fifth for the slots, the data may take four.
        let enough = if written.is_some() {
            gibibytes(needed)
        } else {
            gibibytes(data.get().saturating_mul(5) / 4)
        };
        let mut finding = RULE
            .finding(
                Place::Value(at.key("storage").key("size")),
                format!("the volume of `{}` fills up when a standby is down", cluster.name),
            )
            .worse_if_lower(storage.size)
            .also(Place::Value(at.key("data").key("size")), format!("{data} of data"))
            .because(format!(
                "{data} of data + {} of WAL that slots may keep = {} > {} (X-PG-5)",
                gibibytes(kept),
                gibibytes(needed),
                storage.size
            ))
            .fix(format!("set `storage: {{size: {enough}}}` or more"));
        if written.is_some() {
            finding = finding.also(
                Place::Value(parameter_path(cluster, "max_slot_wal_keep_size")),
                "the WAL that slots may keep",
            );
        }
        findings.push(finding);
    }
}

fn find_small_volumes_of_stores(view: &View<'_>, findings: &mut Vec<Diagnostic>) {
    check_stores(view, &["storage", "walStorage", "volume"], findings, |store| {
        let volume = wal_volume(store)?;
        let limit = ["max_wal_size", "wal_keep_size"]
            .into_iter()
            .filter_map(|name| store.parameter(name))
            .filter_map(|written| Some(written.with(size(written.value, 1 << 20)?.ok()?)))
            .find(|limit| limit.value >= volume.value.get())?;
        Some(
            RULE.finding(
                limit.place(),
                format!("WAL may fill the volume of `{}`", store.name.escape_debug()),
            )
            .worse_if_higher(limit.value)
            .worse_if_lower(volume.value)
            .also(volume.place(), format!("a volume of {}", volume.value))
            .because("PostgreSQL keeps this much WAL, and stops when the disk is full (X-PG-5)")
            .fix(format!("lower `{}`, or enlarge the volume", limit.field)),
        )
    });
}
