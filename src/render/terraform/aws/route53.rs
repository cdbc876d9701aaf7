//! Route 53 in the global root module, where `dns.managedBy` says so.

use crate::path;
use crate::plan::Plan;
use crate::render::terraform::Roots;
use crate::render::terraform::roots::GLOBAL;

pub(super) fn add_records(plan: &Plan<'_>, roots: &mut Roots) {
    let blocks = crate::render::dns::terraform::route53_blocks(plan);
    if blocks.is_empty() {
        return;
    }
    let root = roots.root_mut(GLOBAL);
    root.add_blocks(
        "route53",
        "The records and health checks in Route 53.",
        &path!["dns"],
        blocks,
    );
    root.add_note(
        "The records overwrite existing ones of the same name, so apply them only when the regions serve traffic. \
         `../dns/README.md` says which client gets which answer.",
    );
    root.add_note(
        "After a failover, apply only the rendered output of the current stage. A pipeline that applies the previous \
         output sends clients back to the lost region.",
    );
    if plan.records.iter().any(|record| record.spec.gate.is_some()) {
        root.add_note(
            "Keep the object of the gate out of Terraform. You delete it to fail over, and the next apply would \
             put it back. Its health check is always inverted, so a failover changes nothing in this state.",
        );
    }
}
