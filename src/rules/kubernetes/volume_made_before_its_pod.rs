//! A zonal volume is created before its pod is scheduled.
//!
//! # What it finds
//! A StorageClass for zonal disks (EBS, Persistent Disk, Azure Disk, Cinder) has `volumeBindingMode: Immediate`, the default. The
//! rule skips classes that `allowedTopologies` restricts to specific zones.
//!
//! # Why it matters
//! The disk is created in an arbitrary zone as soon as its PVC exists. The pod may be unable to run there: another
//! replica is already there, the node is full, or the pod is pinned elsewhere. It then stays Pending forever.
//!
//! # Example
//! ```yaml
//! kind: StorageClass
//! metadata: {name: fast}
//! provisioner: ebs.csi.aws.com   # and no volumeBindingMode
//! ```
//!
//! # Fix
//! Set `volumeBindingMode: WaitForFirstConsumer`. The field is immutable, so create a new class if this one already exists.
//!
//! # Source
//! Kubernetes, Storage Classes, volume binding mode; kubernetes/kubernetes issue 49906.

use super::objects::{list_at, node_at, objects_of_kind};
use super::workloads::object_label;
use crate::kubernetes::provisioners::is_zonal_class;
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "K8108",
    name: "volume-made-before-its-pod",
    group: Group::Kubernetes,
    level: Level::Warning,
    security: false,
    fields: &[],
    check: Check::Files(find_immediate_volume_binding),
};

fn find_immediate_volume_binding(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    for class in objects_of_kind(files, "StorageClass") {
        let tied = list_at(class.node, &["allowedTopologies"]).next().is_some();
        let mode = node_at(class.node, &["volumeBindingMode"]).filter(|node| !node.is_null());
        let immediate = mode.is_none_or(|node| node.scalar().is_some_and(|mode| &*mode.text == "Immediate"));
        if !is_zonal_class(class.node) || tied || !immediate {
            continue;
        }
        findings.push(
            RULE.finding(
                mode.map_or_else(|| class.place(), |node| Place::Span(node.span)),
                format!(
                    "volumes of `{}` may be created in a zone where their pods cannot run",
                    object_label(class)
                ),
            )
            .label(if mode.is_some() {
                "creates the disk at once, in any zone"
            } else {
                "`volumeBindingMode` defaults to `Immediate`"
            })
            .because("a disk exists in one zone, and a pod that cannot run there stays Pending")
            .fix(
                "set `volumeBindingMode: WaitForFirstConsumer`; if the class already exists, create one with a new \
                 name",
            ),
        );
    }
}
