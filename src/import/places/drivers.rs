//! Reads the copies that a storage driver keeps of a volume. The name of a class proves none.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::zones::node_zone;
use crate::import::objects::NamespaceObjects;
use crate::import::volume_copies::{ReportedCopies, VolumeCopies};
use crate::knowledge::catalog::catalog;
use crate::knowledge::catalog::rows::{CopyDomain, DriverRow};
use crate::kubernetes::fields::RowFields;
use crate::kubernetes::tree::ObjectTree;

impl ReportedCopies {
    fn new(objects: &NamespaceObjects<'_>) -> Self {
        let mut all = Self::default();
        for row in catalog().drivers.values() {
            all.add_replicas(objects, row);
            all.add_volumes(objects, row);
        }
        all
    }

    fn add_replicas(&mut self, objects: &NamespaceObjects<'_>, row: &'static DriverRow) {
        let Some(paths) = &row.replicas else { return };
        let mut nodes: BTreeMap<&str, BTreeSet<&str>> = BTreeMap::new();
        for replica in objects.cluster.of_type(paths.kind.parts()).map(RowFields::new) {
            let Some(volume) = replica.text(&paths.volume) else {
                continue;
            };
            let is_whole = replica.is_on(&paths.healthy) && !replica.is_on(&paths.failed);
            nodes
                .entry(volume)
                .or_default()
                .extend(replica.text(&paths.node).filter(|_| is_whole));
        }
        for (volume, nodes) in nodes {
            let zones = BTreeSet::from_iter(nodes.iter().filter_map(|node| node_zone(objects, node)));
            let domain = if zones.len() > 1 {
                CopyDomain::Zone
            } else {
                CopyDomain::Node
            };
            self.by_volume.insert(
                volume.to_owned(),
                VolumeCopies::new(Some(nodes.len() as u32), Some(domain)),
            );
        }
    }

    fn add_volumes(&mut self, objects: &NamespaceObjects<'_>, row: &'static DriverRow) {
        let Some(paths) = &row.observed else { return };
        for volume in objects.cluster.of_type(paths.kind.parts()).map(RowFields::new) {
            let is_healthy = paths.health.0.is_empty()
                || volume
                    .text(&paths.health)
                    .is_some_and(|health| health.eq_ignore_ascii_case("healthy"));
            let stated = VolumeCopies::new(volume.count(&paths.copies), row.apart.filter(|_| is_healthy));
            let copies = *self
                .by_volume
                .entry(volume.root.text("metadata.name").to_owned())
                .or_insert(stated);
            if let Some(claim) = volume.text(&paths.claim) {
                self.by_claim
                    .entry(claim.to_owned())
                    .and_modify(|known| *known = copies.min(*known))
                    .or_insert(copies);
            }
        }
    }
}

fn class_copies(objects: &NamespaceObjects<'_>, class: &Value, row: &'static DriverRow) -> VolumeCopies {
    let mut parts = vec![RowFields::new(class)];
    if let Some(pool) = &row.pool {
        let name = RowFields::new(class).text(&pool.name);
        let named = objects
            .cluster
            .of_type(pool.kind.parts())
            .filter(|object| Some(object.text("metadata.name")) == name);
        parts = named
            .flat_map(|object| RowFields::new(object).each(&pool.each))
            .collect();
    }
    let copies = parts.iter().map(|part| {
        let domain = match part.text(&row.domain) {
            None => row.apart,
            Some("zone" | "region") => Some(CopyDomain::Zone),
            Some("host" | "node" | "chassis" | "rack" | "row" | "room" | "datacenter") => Some(CopyDomain::Node),
            Some(_) => None,
        };
        VolumeCopies::new(part.count(&row.copies), domain)
    });
    copies.min().unwrap_or(VolumeCopies::Unknown)
}

/// The report of the driver wins over the class. `None` for a driver that the catalog lacks.
pub(super) fn find_copies(objects: &NamespaceObjects<'_>, claim: &Value, class: &Value) -> Option<VolumeCopies> {
    let reported = objects
        .cluster
        .volume_copies
        .get_or_init(|| ReportedCopies::new(objects));
    if let Some(copies) = reported.by_volume.get(claim.text("spec.volumeName")) {
        return Some(*copies);
    }
    let row = catalog().driver(class.text("provisioner"))?;
    let of_claim = reported
        .by_claim
        .get(claim.text("metadata.name"))
        .filter(|_| row.observed.is_some());
    Some(of_claim.copied().unwrap_or_else(|| class_copies(objects, class, row)))
}
