//! An Ingress has no class.
//!
//! # What it finds
//! An Ingress has neither `spec.ingressClassName` nor the annotation `kubernetes.io/ingress.class`. The rule does not apply if an
//! IngressClass in the files is marked as the default. It skips Ingresses with GKE annotations, because GKE's controller serves
//! Ingresses without a class.
//!
//! # Why it matters
//! The cluster decides: the Ingress goes to the default class, or to any controller that accepts Ingresses without a class. After
//! you add a controller, build a new cluster or restore into another region, the Ingress may be served differently or not at all.
//!
//! # Example
//! ```yaml
//! kind: Ingress
//! spec:
//!   rules: []   # and no ingressClassName
//! ```
//!
//! # Fix
//! Set `spec.ingressClassName` to an IngressClass of the cluster.
//!
//! # Source
//! R-K8-29: Kubernetes, Ingress, "Default IngressClass".

use super::objects::{objects_of_kind, text_at};
use super::services::{annotation, annotations, ingress_class};
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "K8029",
    name: "ingress-of-no-class",
    group: Group::Kubernetes,
    level: Level::Info,
    security: false,
    fields: &[],
    check: Check::Files(find_ingresses_without_class),
};

const DEFAULT_CLASS_ANNOTATION: &str = "ingressclass.kubernetes.io/is-default-class";

fn find_ingresses_without_class(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let is_default = |node: &crate::document::Node| node.scalar().is_some_and(|scalar| &*scalar.text == "true");
    if objects_of_kind(files, "IngressClass")
        .any(|class| annotation(class, DEFAULT_CLASS_ANNOTATION).is_some_and(is_default))
    {
        return;
    }
    for ingress in objects_of_kind(files, "Ingress").filter(|ingress| ingress_class(*ingress).is_none()) {
        // Other APIs have an Ingress, too.
        if !text_at(ingress.node, &["apiVersion"]).is_some_and(|version| version.starts_with("networking.k8s.io/")) {
            continue;
        }
        let of_gke = |entry: &crate::document::node::Entry| {
            entry.key.starts_with("networking.gke.io/")
                || entry.key.starts_with("kubernetes.io/ingress.global-static-ip-name")
        };
        if annotations(ingress).iter().any(of_gke) {
            continue;
        }
        findings.push(
            RULE.finding(
                ingress.place(),
                format!("`{}` has no ingress class", ingress.name().escape_debug()),
            )
            .label("uses the cluster's default class")
            .because("another cluster may have a different default class, or none (R-K8-29)")
            .fix("set `spec.ingressClassName`"),
        );
    }
}
