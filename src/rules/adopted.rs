//! Judges an adopted workload as its manifest, because hagen did not design its pods.

use std::collections::BTreeMap;

use serde_json::json;

use super::rule::{Check, Rule};
use super::view::View;
use crate::blueprint::{Blueprint, Service};
use crate::diagnostics::{Diagnostic, Place};
use crate::document::{Path, Span, Step};
use crate::kubernetes::tree::ObjectTree;
use crate::path;
use crate::plan::Plan;
use crate::render::adopted_objects;
use crate::scan::FileSet;

/// The rules with two halves, each with the field of a service at which it reports a manifest. K8007, K8014 and K8024
/// need objects that an import omits, so they judge only the blueprint.
const FIELDS: [(&str, &str); 11] = [
    ("K8012", "autoscale.cpu"),
    ("K8015", "probes.liveness.timeout"),
    ("K8016", "probes.liveness.failures"),
    ("K8017", "probes"),
    ("K8018", "probes.liveness.http"),
    ("K8019", "probes.readiness"),
    ("K8020", "shutdown.drain"),
    ("K8021", "shutdown.grace"),
    ("K8022", "toleration"),
    ("K8025", "spread.node"),
    ("K8035", "adopted.pod"),
];

/// The fixes whose fields have other names in a blueprint.
const FIXES: [(&str, &str); 4] = [
    ("K8015", "give liveness `timeout: 5s` and `failures: 3` or more"),
    (
        "K8017",
        "set `startup: {period: 10s, failures: 30}`: it costs nothing if startup is fast",
    ),
    ("K8020", "set `drain: 10s`, and add that time to `grace`"),
    ("K8021", "make `grace` at least 30 s longer than `drain`"),
];

/// One source for each adopted workload, under the name of its service.
pub(super) fn build_manifests(plan: &Plan<'_>) -> FileSet {
    let primary = &plan.regions[0];
    FileSet::read(primary.clients.iter().filter_map(|client| {
        let service = client.service;
        let adopted = service.spec.adopted.as_ref()?;
        let mut objects = adopted_objects(plan.blueprint, primary.region, client).items().to_vec();
        let spec = objects.first_mut()?["spec"].as_object_mut()?;
        // Its autoscaler may be missing.
        spec.entry("replicas").or_insert(service.spec.replicas.min.into());
        if adopted.exposed {
            let metadata = json!({"name": service.name, "namespace": plan.blueprint.namespace});
            let ports = json!([{"port": service.spec.port}]);
            let spec = json!({"type": "LoadBalancer", "selector": service.spec.selector, "ports": ports});
            objects.push(json!({"version": "v1", "kind": "Service", "metadata": metadata, "spec": spec}));
        }
        for object in &mut objects {
            object["apiVersion"] = object["version"].take();
        }
        Some((format!("{}.json", service.name), json!(objects).to_string()))
    }))
}

fn adopted_service<'a>(blueprint: &'a Blueprint, finding: &Diagnostic) -> Option<&'a Service> {
    let Place::Value(path) = &finding.primary.place else {
        return None;
    };
    let [Step::Key(section), Step::Key(name), ..] = path.steps() else {
        return None;
    };
    blueprint
        .service(name)
        .filter(|service| *section == "services" && service.spec.adopted.is_some())
}

/// Whether a rule only advises a stricter design. Its other findings rest on facts that no manifest states.
fn is_design_advice(rule: &Rule, service: &Service) -> bool {
    match rule.id {
        "K8018" => service
            .spec
            .probes
            .liveness
            .iter()
            .chain(&service.spec.probes.readiness)
            .all(|probe| probe.asks().is_empty()),
        "K8020" => !service.is_public(),
        id => matches!(id, "K8012" | "K8015" | "K8016" | "K8025"),
    }
}

/// The place in the blueprint of a span in a sidecar, or else a field of the service.
fn locate(manifests: &FileSet, span: Span, service: &str, field: &str) -> Path {
    let workload = &manifests.files[manifests.files.partition_point(|file| file.index < span.file)].documents[0];
    let mut sidecars = workload.at("spec.template.spec.containers").items().iter().skip(1);
    match sidecars.position(|sidecar| (sidecar.span.start..sidecar.span.end).contains(&span.start)) {
        Some(at) => path!["services", service, "adopted", "pod", "containers"].index(at),
        None => field
            .split('.')
            .fold(path!["services", service], |path, key| path.key(key)),
    }
}

/// A finding of a rule's check of manifests, moved to the blueprint.
struct AdoptedFinding<'a> {
    service: &'a str,
    finding: Diagnostic,
}

/// Moves a finding from a generated manifest, which the user never sees, to the `field` of its service.
fn move_to_blueprint<'a>(
    rule: &Rule,
    manifests: &'a FileSet,
    field: &str,
    mut finding: Diagnostic,
) -> Option<AdoptedFinding<'a>> {
    let Place::Span(span) = finding.primary.place else {
        return None;
    };
    let service = manifests.sources[span.file as usize].name.trim_end_matches(".json");
    let path = locate(manifests, span, service, field);

    // A sidecar keeps the field names of Kubernetes in a blueprint, so the fix for a manifest is right for it.
    let is_sidecar = matches!(path.steps().last(), Some(Step::Index(_)));
    if !is_sidecar && let Some((_, fix)) = FIXES.iter().find(|(id, _)| *id == rule.id) {
        finding.fix = Some((*fix).to_owned());
    }

    finding.primary.place = Place::Value(path);
    // The related places are spans of the generated manifest, and would point at unrelated text of the blueprint.
    finding.related.clear();
    Some(AdoptedFinding { service, finding })
}

/// The last finding about each adopted workload, by the name of its service.
fn findings_by_service<'a>(
    blueprint: &'a Blueprint,
    findings: &[Diagnostic],
) -> BTreeMap<&'a str, (&'a Service, Diagnostic)> {
    let mut by_service = BTreeMap::new();
    for finding in findings {
        if let Some(service) = adopted_service(blueprint, finding) {
            by_service.insert(service.name.as_str(), (service, finding.clone()));
        }
    }
    by_service
}

/// Replaces a rule's advice on adopted workloads by its findings in their manifests. Returns that advice.
pub(super) fn judge_manifests(
    rule: &Rule,
    blueprint: &Blueprint,
    manifests: &View<'_>,
    findings: &mut Vec<Diagnostic>,
) -> Vec<Diagnostic> {
    let Some((_, field)) = FIELDS.iter().find(|(id, _)| *id == rule.id) else {
        return Vec::new();
    };
    let Check::Both(_, check_manifests) = rule.check else {
        return Vec::new();
    };

    // These findings are recorded before the advice is removed, because a manifest may confirm the advice.
    let in_blueprint = findings_by_service(blueprint, findings);
    let is_advice = |finding: &mut Diagnostic| {
        adopted_service(blueprint, finding).is_some_and(|service| is_design_advice(rule, service))
    };
    let advice = findings.extract_if(.., is_advice).collect();

    let mut in_manifests = Vec::new();
    check_manifests(manifests, &mut in_manifests);
    let moved = in_manifests
        .into_iter()
        .filter_map(|finding| move_to_blueprint(rule, manifests, field, finding));

    for AdoptedFinding { service, finding } in moved {
        let Some((service, blueprint_finding)) = in_blueprint.get(service) else {
            findings.push(finding);
            continue;
        };

        // Only advice was removed. Any other finding is still in the list, and a second one would repeat it.
        let is_still_reported = !is_design_advice(rule, service);
        if is_still_reported {
            continue;
        }

        // Confirmed advice has the words of the blueprint and the value for `--fix`, so it returns at the level that
        // the manifest justifies.
        let confirms_advice = blueprint_finding.primary.place == finding.primary.place;
        if confirms_advice {
            findings.push(Diagnostic {
                level: finding.level,
                ..blueprint_finding.clone()
            });
        } else {
            findings.push(finding);
        }
    }

    advice
}
