//! Who reads secrets, and whether their store survives the loss of a region.

use serde_json::{Map, Value};

use super::LostRegions;
use super::control_plane::served_source_requirement;
use crate::assess::requirement::RecoveryResource::Secrets;
use crate::assess::requirement::{Requirement, RequirementStatus};
use crate::blueprint::raw::SourceContent;
use crate::blueprint::{Blueprint, Region, Service};
use crate::path;
use crate::plan::connections::ServiceClient;

/// The needs for creating a region's secrets. The blueprint does not say which source holds which secret.
pub(crate) fn store_requirement(lost: LostRegions<'_>) -> Requirement {
    let sources = lost
        .blueprint
        .spec
        .sources
        .iter()
        .filter(|(_, source)| source.holds == SourceContent::Secrets);
    let needs: Vec<Requirement> = sources
        .map(|(name, source)| served_source_requirement(Secrets, lost, name.as_str(), source))
        .collect();
    let Some(worst) = needs.iter().max_by_key(|need| need.status) else {
        return Secrets.assumed(&path!["sources"], "the secrets have a copy outside the lost region");
    };
    if worst.status == RequirementStatus::Lost && needs.iter().any(|need| need.status != RequirementStatus::Lost) {
        let reason = format!("{}, and the other sources may contain other secrets", worst.reason);
        let fix = format!(
            "name its replicas in `{0}.replicateTo`, or its copies in `{0}.to`",
            worst.at
        );
        return Secrets.unknown(&worst.at, reason, fix);
    }
    worst.clone()
}

/// Whether a service or a job cannot run without a secret.
pub(crate) fn reads_secrets(blueprint: &Blueprint, service: &Service, region: Option<&Region>) -> bool {
    let spec = &service.spec;
    (service.on_kubernetes() && !blueprint.spec.platform.image_pull_secrets.is_empty())
        || spec.volumes.values().any(|volume| volume.secret.is_some())
        || service
            .pod_fields(region)
            .is_some_and(|rest| names_secret(rest.container.0) || names_secret(rest.pod.0))
        || !ServiceClient::new(blueprint, blueprint.primary(), service)
            .secret_variables()
            .is_empty()
}

/// Whether fields of a pod refer to a Secret that is not optional.
fn names_secret(fields: &Map<String, Value>) -> bool {
    fields.iter().any(|(key, value)| match (key.as_str(), value) {
        ("secret" | "secretRef" | "secretKeyRef" | "imagePullSecrets" | "secretProviderClass", _) => {
            value["optional"] != true
        }
        (_, Value::Object(inner)) => names_secret(inner),
        (_, Value::Array(items)) => items.iter().filter_map(Value::as_object).any(names_secret),
        _ => false,
    })
}
