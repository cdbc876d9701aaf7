//! An admission webhook must approve its own pods.
//!
//! # What it finds
//! A webhook with `failurePolicy: Fail`, which is the default, covers the creation of pods. Neither its
//! `namespaceSelector` nor its `objectSelector` exempts the pods behind its Service. The rule skips a webhook with
//! `matchConditions`, and one whose selector needs labels that the files do not show.
//!
//! # Why it matters
//! Once all its pods are lost, the API server refuses their replacements, and every other pod that the webhook covers.
//! The cluster stays that way until you delete the webhook.
//!
//! # Example
//! ```yaml
//! webhooks:
//!   - name: pods.guard.example.com
//!     clientConfig: {service: {name: guard, namespace: guard}}
//!     rules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}]
//! ```
//!
//! # Fix
//! Exempt its own namespace and `kube-system` with a `namespaceSelector` on `kubernetes.io/metadata.name`.
//!
//! # Source
//! Kubernetes, Dynamic Admission Control: avoiding deadlocks in self-hosted webhooks.

use super::objects::{list_at, text_at};
use super::selector::Selector;
use crate::document::Node;
use crate::kubernetes::tree::ObjectTree;
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "K8132",
    name: "webhook-blocks-its-own-pods",
    group: Group::Kubernetes,
    level: Level::Warning,
    security: false,
    fields: &[],
    check: Check::Files(|view, findings| check_with(PREMISES, find_webhook_deadlocks, view, findings)),
};

const PREMISES: &[Premise] = &[Premise::Fields(&["webhooks"])];
const NAME_LABEL: &str = "kubernetes.io/metadata.name";

fn find_webhook_deadlocks(view: &View<'_>, findings: &mut Vec<Diagnostic>) {
    for object in view
        .objects("MutatingWebhookConfiguration")
        .chain(view.objects("ValidatingWebhookConfiguration"))
    {
        let default = if object.text("apiVersion").ends_with("/v1") {
            "Fail"
        } else {
            "Ignore"
        };
        for webhook in list_at(object, &["webhooks"]) {
            let must_approve = text_at(webhook, &["failurePolicy"]).unwrap_or(default) == "Fail"
                && webhook.at("matchConditions").items().is_empty()
                && list_at(webhook, &["rules"]).any(covers_new_pods);
            if must_approve {
                findings.extend(check_webhook(view, webhook));
            }
        }
    }
}

fn covers_new_pods(rule: &Node) -> bool {
    let lists =
        |key: &str, wanted: &str| list_at(rule, &[key]).any(|item| [wanted, "*", "*/*"].contains(&item.text("")));
    lists("apiGroups", "")
        && lists("operations", "CREATE")
        && lists("resources", "pods")
        && rule.text("scope") != "Cluster"
}

fn selects_namespace(view: &View<'_>, selector: Selector<'_>, namespace: &str) -> bool {
    let written = view.cluster().labels(namespace);
    let is_known = written.is_some()
        || selector
            .requirements()
            .iter()
            .all(|condition| condition.key == NAME_LABEL);
    let mut labels = written.cloned().unwrap_or_default();
    labels.insert(NAME_LABEL, namespace);
    is_known && selector.matches(&labels)
}

fn check_webhook(view: &View<'_>, webhook: &Node) -> Option<Diagnostic> {
    let name = webhook.get("name")?;
    let namespace = text_at(webhook, &["clientConfig", "service", "namespace"])?;
    let services = view
        .cluster()
        .names()
        .find("Service", namespace, webhook.text("clientConfig.service.name"));
    let mut pods = services
        .into_iter()
        .flat_map(|service| view.cluster().pods_behind(service, view.places()));
    let selector = Selector::Labels(webhook.at("objectSelector"));
    let covers_itself = (selector.is_empty() || pods.any(|pods| selector.matches(&pods.labels)))
        && selects_namespace(view, Selector::Labels(webhook.at("namespaceSelector")), namespace);
    let title = format!(
        "the webhook `{}` must approve its own pods",
        name.text("").escape_debug()
    );
    covers_itself.then(|| {
        RULE.finding(Place::Span(name.span), title)
            .because("once its pods are lost, neither they nor any other pod that it covers can be created")
            .fix(format!(
                "exempt `{}` with a `namespaceSelector` on `{NAME_LABEL}`",
                namespace.escape_debug()
            ))
    })
}
