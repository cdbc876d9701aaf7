//! The operators that hagen recognises, and whether the regions of a recovery run tested versions of CloudNativePG.

use std::collections::BTreeSet;

use super::result::{ReadyResult, ReadyTopic};
use crate::blueprint::Blueprint;
use crate::blueprint::cloudnative::CLUSTER_LABEL;
use crate::knowledge::image::{ImageName, image_program};
use crate::plan::versions::{OutsideProgram, VersionSupport};
use crate::procedure::Procedure;
use crate::procedure::site::{RecoverySite, SiteRole};
use crate::recover::live::executor::{CheckResult, CommandExecutor};

/// How to recognise and install the controller of an API group.
pub(super) struct KnownOperator {
    pub program: OutsideProgram,
    /// The end of the names of its API groups.
    group: &'static str,
    /// The last part of the name of its Deployment's image.
    pub image: &'static str,
    /// The names and name labels that its manifests and charts give to that Deployment.
    pub names: &'static [&'static str],
    source: OperatorSource,
}

enum OperatorSource {
    /// A repository on GitHub, and the file of its releases that installs the operator.
    Manifest(&'static str, &'static str),
    /// The website, for an operator whose installation takes decisions.
    Manual(&'static str),
}

pub(super) const CNPG: KnownOperator = KnownOperator {
    program: OutsideProgram::CloudnativePg,
    group: "postgresql.cnpg.io",
    image: "cloudnative-pg",
    names: &["cloudnative-pg", "cnpg-controller-manager"],
    source: OperatorSource::Manifest("cloudnative-pg/cloudnative-pg", "cnpg-VERSION.yaml"),
};
pub(super) const PLUGIN: KnownOperator = KnownOperator {
    program: OutsideProgram::BarmanPlugin,
    group: "barmancloud.cnpg.io",
    image: "plugin-barman-cloud",
    names: &["plugin-barman-cloud", "barman-cloud"],
    source: OperatorSource::Manifest("cloudnative-pg/plugin-barman-cloud", "manifest.yaml"),
};
pub(super) const CERT_MANAGER: KnownOperator = KnownOperator {
    program: OutsideProgram::CertManager,
    group: "cert-manager.io",
    image: "cert-manager-controller",
    names: &["cert-manager"],
    source: OperatorSource::Manifest("cert-manager/cert-manager", "cert-manager.yaml"),
};

/// In the order of their installation.
pub(super) static KNOWN_OPERATORS: [KnownOperator; 7] = [
    CERT_MANAGER,
    CNPG,
    PLUGIN,
    KnownOperator {
        program: OutsideProgram::ExternalSecrets,
        group: "external-secrets.io",
        image: "external-secrets",
        names: &["external-secrets"],
        source: OperatorSource::Manual("https://external-secrets.io"),
    },
    KnownOperator {
        program: OutsideProgram::PrometheusOperator,
        group: "monitoring.coreos.com",
        image: "prometheus-operator",
        names: &["prometheus-operator"],
        source: OperatorSource::Manual("https://prometheus-operator.dev"),
    },
    KnownOperator {
        program: OutsideProgram::Istio,
        group: ".istio.io",
        image: "pilot",
        names: &["istiod"],
        source: OperatorSource::Manual("https://istio.io"),
    },
    KnownOperator {
        program: OutsideProgram::Keda,
        group: "keda.sh",
        image: "keda",
        names: &["keda-operator"],
        source: OperatorSource::Manual("https://keda.sh"),
    },
];

impl KnownOperator {
    pub(super) fn serves(&self, api_version: &str) -> bool {
        api_version
            .split_once('/')
            .is_some_and(|(group, _)| group.ends_with(self.group))
    }

    /// The command that installs the tested version, or where to read how.
    pub(super) fn installation(&self, kubectl: &str) -> String {
        let versions = self.program.versions();
        match self.source {
            OperatorSource::Manifest(repository, file) => {
                let release = format!("https://github.com/{repository}/releases/download/v{}", versions.tested);
                let file = file.replace("VERSION", versions.tested);
                format!("{kubectl} apply --server-side -f {release}/{file}")
            }
            OperatorSource::Manual(website) => format!("install it ({}): {website}", versions.requirement()),
        }
    }
}

pub(crate) fn check_operator_versions(
    executor: &CommandExecutor,
    blueprint: &Blueprint,
    procedure: &Procedure,
) -> Vec<ReadyResult> {
    if blueprint.cnpg_clusters().next().is_none() {
        return Vec::new();
    }
    // Each operator, with the image of the container that it adds to the database pods.
    let mut operators = vec![(CNPG, CNPG.image)];
    if blueprint.cnpg_clusters().any(|cluster| cluster.spec.backup.is_some()) {
        operators.push((PLUGIN, "plugin-barman-cloud-sidecar"));
    }

    let mut results = Vec::new();
    for site in procedure.sites.iter().filter(|site| needs_operator(blueprint, site)) {
        let deployed = deployment_images(executor, site, blueprint.operator_namespace());
        let injected = injected_images(executor, site);
        for (operator, injected_image) in &operators {
            // Pods keep the former image until they are replaced, so the Deployment comes first. But many users may
            // not read the operator's namespace.
            let mut tags = tags_of(&deployed, operator.image);
            if tags.is_empty() {
                tags = tags_of(&injected, injected_image);
            }
            if tags.is_empty() {
                tags.insert("");
            }
            results.extend(
                tags.into_iter()
                    .map(|tag| check_tag(operator.program, &site.region, tag)),
            );
        }
    }
    results
}

/// Whether the region exists, and has a Cluster now or after the failover.
fn needs_operator(blueprint: &Blueprint, site: &RecoverySite) -> bool {
    match site.role {
        SiteRole::New => false,
        SiteRole::Primary => true,
        SiteRole::Lost | SiteRole::Secondary => blueprint
            .region(&site.region)
            .is_some_and(|region| blueprint.cnpg_clusters_in(region).next().is_some()),
    }
}

/// The images of the Deployments in a namespace, separated by spaces. Empty if they cannot be read.
fn deployment_images(executor: &CommandExecutor, site: &RecoverySite, namespace: &str) -> String {
    let site = RecoverySite {
        namespace: namespace.to_owned(),
        ..site.clone()
    };
    let output = "--output=jsonpath={.items[*].spec.template.spec.containers[*].image}";
    executor
        .output(&site.kubectl(&["get", "deployments", output]))
        .unwrap_or_default()
}

/// The images of the init containers of the database pods, separated by spaces. Empty if they cannot be read.
fn injected_images(executor: &CommandExecutor, site: &RecoverySite) -> String {
    let selector = format!("--selector={CLUSTER_LABEL},cnpg.io/podRole=instance");
    let output = "--output=jsonpath={.items[*].spec.initContainers[*].image}";
    executor
        .output(&site.kubectl(&["get", "pods", &selector, output]))
        .unwrap_or_default()
}

fn tags_of<'a>(images: &'a str, name: &str) -> BTreeSet<&'a str> {
    let named = images.split_whitespace().filter(|image| image_program(image) == name);
    named.map(|image| ImageName::parse(image).tag).collect()
}

/// `tag` is empty if no image was found, or if it is named by its digest alone.
fn check_tag(program: OutsideProgram, region: &str, tag: &str) -> ReadyResult {
    let versions = program.versions();
    let name = versions.name;
    let requirement = versions.requirement();
    let subject = format!("{name} {tag} in {region} is a supported version");
    match versions.support_of(tag) {
        Some(VersionSupport::Supported) => ReadyTopic::Tools.judge(subject, CheckResult::Yes),
        Some(VersionSupport::TooOld) => ReadyTopic::Tools.judge(
            subject,
            CheckResult::No(format!("it is too old; upgrade it ({requirement})")),
        ),
        Some(VersionSupport::Untested) => ReadyTopic::Tools.warn(
            format!(
                "{name} {tag} in {region} is newer than the newest tested version, {}",
                versions.tested
            ),
            "upgrade hagen, or rehearse a failover and a restore with this version".to_owned(),
        ),
        None => ReadyTopic::Tools.warn(
            format!("the version of {name} in {region} was not checked"),
            format!("hagen found no image tag that shows the version; check it yourself ({requirement})"),
        ),
    }
}
