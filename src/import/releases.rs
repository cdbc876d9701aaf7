//! Reads an object that installs a Helm chart, when the sources lack the output of that chart.

use std::borrow::Cow;

use serde_json::Value;

use crate::kubernetes::deployers::{DeployerType, flux_release_name, is_k3s_chart};
use crate::kubernetes::tree::ObjectTree;

/// One chart of a Flux HelmRelease, an Argo CD Application or a HelmChart of k3s.
pub(crate) struct UnrenderedRelease<'a> {
    /// The name of the chart, without its directory or registry.
    pub chart: &'a str,
    /// The namespace of its pods, if the object names one.
    pub target: Option<&'a str>,
    pub values: Cow<'a, Value>,
    /// The name that Helm gives the release.
    pub name: String,
}

/// Argo CD and k3s also take the values as text.
fn parse_values(values: &Value) -> Cow<'_, Value> {
    match values.as_str() {
        Some(text) => Cow::Owned(serde_yaml::from_str(text).unwrap_or_default()),
        None => Cow::Borrowed(values),
    }
}

fn last_segment(path: Option<&str>) -> &str {
    path.and_then(|path| path.rsplit('/').next()).unwrap_or_default()
}

impl<'a> UnrenderedRelease<'a> {
    /// It is empty for an object of any other kind.
    pub(crate) fn read_all(object: &'a Value) -> Vec<Self> {
        let name = object.text("metadata.name");
        let spec = &object["spec"];
        match DeployerType::of(object) {
            Some(DeployerType::HelmRelease) => vec![Self::from_flux(object)],
            Some(DeployerType::Application) => {
                let sources = spec["sources"].items().iter().chain(spec.get("source"));
                sources.map(|source| Self::from_argo(name, spec, source)).collect()
            }
            None if is_k3s_chart(object) => vec![Self {
                chart: last_segment(spec["chart"].as_str()),
                target: spec["targetNamespace"].as_str(),
                values: parse_values(&spec["valuesContent"]),
                name: name.to_owned(),
            }],
            Some(DeployerType::Kustomization | DeployerType::ApplicationSet | DeployerType::ResourceSet) | None => {
                Vec::new()
            }
        }
    }

    fn from_flux(release: &'a Value) -> Self {
        let spec = &release["spec"];
        // An OCIRepository is usually named after its chart.
        let chart = spec
            .at("chart.spec.chart")
            .as_str()
            .or(spec.at("chartRef.name").as_str());
        Self {
            chart: last_segment(chart),
            target: spec["targetNamespace"].as_str(),
            values: parse_values(&spec["values"]),
            name: flux_release_name(release),
        }
    }

    fn from_argo(name: &str, spec: &'a Value, source: &'a Value) -> Self {
        let helm = &source["helm"];
        Self {
            chart: last_segment(source["chart"].as_str()),
            target: spec.at("destination.namespace").as_str(),
            values: parse_values(helm.get("valuesObject").unwrap_or(&helm["values"])),
            name: helm["releaseName"].as_str().unwrap_or(name).to_owned(),
        }
    }

    /// The name with which its Services usually begin.
    pub(super) fn host_stem(&self) -> &str {
        let overridden = self.values["fullnameOverride"].as_str();
        overridden.filter(|name| !name.is_empty()).unwrap_or(&self.name)
    }
}
