//! The hold of a GitOps tool, against a scripted world. The consumer `stages` applies stages to a real API server.

use super::runs::{DECIDE, Outage, RUN};

fn under(tool: &str) -> Outage {
    let gitops = format!("operations:\n  gitops: {{name: 'shop-{{region}}', path: out, tool: {tool}}}\n");
    let night = Outage::with("operations:\n", &gitops);
    night.run(DECIDE).exits(0);
    night
}

#[test]
fn a_hold_that_has_gone_stops_the_promotion() {
    let night = under("flux");
    night.run("run dr --until gitops.hold").exits(0);
    night.remove("world/west.held");
    night
        .run(RUN)
        .exits(1)
        .prints("wanted: the GitOps tool is suspended")
        .prints("suspend it again");
    assert_eq!(night.changes(), "");
}

#[test]
fn one_approval_covers_a_hub_in_the_lost_region() {
    let night = under("argocd, kubeContext: lab-east");
    night.run(RUN).exits(1).prints("approve dr gitops.hold");
    night.run("approve dr gitops.hold --because off").exits(0);
    night.run(RUN).exits(0);
    assert_eq!(night.changes(), "promote west\n");
}

#[test]
fn a_dry_run_finds_an_application_set_that_removes_the_hold() {
    let night = under("argocd");
    let advice = "to spec.preservedFields.annotations of the ApplicationSet all";
    night.0.write("world/owner", "all");
    night
        .0
        .write("world/sets", "all a\nother argocd.argoproj.io/skip-reconcile\n");
    night.run("run dr --dry-run").exits(1).prints(advice);
    night.0.write("world/sets", "all a argocd.argoproj.io/skip-reconcile\n");
    night.run("run dr --dry-run").lacks(advice);
}

#[test]
fn an_abort_resumes_the_tool_in_both_regions_after_all_else() {
    let night = under("flux");
    night.remove("world/east.error");
    night.run(RUN).exits(1);
    night.run("approve dr see.lost --because disks --confirm east").exits(0);
    night.run("run dr --until fence.try").exits(0);
    let undo = night.run("abort dr").out;
    let lines: Vec<&str> = undo.lines().collect();
    assert!(
        lines[0].contains("scale") && lines[1].contains("shop-east") && lines[2].contains("shop-west"),
        "{undo}"
    );
}
