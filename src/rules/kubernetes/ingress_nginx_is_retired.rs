//! Requests come in through ingress-nginx, which is retired.
//!
//! # What it finds
//! An Ingress of class `nginx`, an Ingress with ingress-nginx annotations and no class, or a container that runs the
//! controller's image. The rule skips classes that another controller serves, as shown by an IngressClass in the files
//! or an `nginx.org/` annotation. In a blueprint, validation warns (BP026).
//!
//! Replacing the controller is one decision.
//!
//! The warning points at the controller if it is in the files, and otherwise at the first Ingress. The other Ingresses
//! get infos.
//!
//! # Why it matters
//! The project ended in March 2026. It gets no more releases or fixes, and the controller is exposed to the whole Internet.
//!
//! # Example
//! ```yaml
//! kind: Ingress
//! spec: {ingressClassName: nginx}
//! ```
//!
//! # Fix
//! Move to a maintained controller. Prefer a Gateway API controller, because its routes survive the next change of controller.
//!
//! # Source
//! R-K8-31, F-LB-07: ingress-nginx, README.md.

use super::ingress_nginx::{controller_images, find_nginx_marker};
use super::objects::objects_of_kind;
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "K8031",
    name: "ingress-nginx-is-retired",
    group: Group::Kubernetes,
    level: Level::Warning,
    security: true,
    fields: &[],
    check: Check::Files(find_ingress_nginx),
};

const WHY: &str = "ingress-nginx has received no fixes since March 2026, security fixes included (F-LB-07)";
const FIX: &str = "move to a maintained controller, preferably one for the Gateway API: the routes become HTTPRoutes";

fn find_ingress_nginx(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let mut level = if controller_images(files).next().is_some() {
        Level::Info
    } else {
        RULE.level
    };
    for ingress in objects_of_kind(files, "Ingress") {
        let Some(span) = find_nginx_marker(files, ingress) else {
            continue;
        };
        findings.push(
            Diagnostic::new(
                RULE.id,
                std::mem::replace(&mut level, Level::Info),
                Place::Span(span),
                format!(
                    "`{}` is served by ingress-nginx, which is retired",
                    ingress.name().escape_debug()
                ),
            )
            .label("ingress-nginx")
            .because(WHY)
            .fix(FIX),
        );
    }
    for (object, image) in controller_images(files) {
        findings.push(
            RULE.finding(
                Place::Span(image.span),
                format!(
                    "`{}` runs the controller of ingress-nginx, which is retired",
                    object.name().escape_debug()
                ),
            )
            .label("no release will follow")
            .because(WHY)
            .fix(FIX),
        );
    }
}
