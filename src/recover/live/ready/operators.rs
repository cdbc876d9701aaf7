//! Whether the regions run versions of CloudNativePG and its plugin that hagen was tested with.

use std::collections::BTreeSet;

use super::result::{ReadyResult, ReadyTopic};
use crate::blueprint::Blueprint;
use crate::blueprint::cloudnative::CLUSTER_LABEL;
use crate::knowledge::image::{ImageName, image_program};
use crate::plan::versions::{OutsideProgram, VersionSupport};
use crate::procedure::Procedure;
use crate::procedure::site::{RecoverySite, SiteRole};
use crate::recover::live::executor::{CheckResult, CommandExecutor};

/// A program, and the last part of the names of its images.
struct OperatorImages {
    program: OutsideProgram,
    /// The image of its own Deployment.
    own: &'static str,
    /// The image of the container that it adds to each database pod.
    injected: &'static str,
}

const OPERATOR: OperatorImages = OperatorImages {
    program: OutsideProgram::CloudnativePg,
    own: "cloudnative-pg",
    injected: "cloudnative-pg",
};
const PLUGIN: OperatorImages = OperatorImages {
    program: OutsideProgram::BarmanPlugin,
    own: "plugin-barman-cloud",
    injected: "plugin-barman-cloud-sidecar",
};

pub(crate) fn check_operator_versions(
    executor: &CommandExecutor,
    blueprint: &Blueprint,
    procedure: &Procedure,
) -> Vec<ReadyResult> {
    if blueprint.cnpg_clusters().next().is_none() {
        return Vec::new();
    }
    let mut operators = vec![OPERATOR];
    if blueprint.cnpg_clusters().any(|cluster| cluster.spec.backup.is_some()) {
        operators.push(PLUGIN);
    }

    let mut results = Vec::new();
    for site in procedure.sites.iter().filter(|site| needs_operator(blueprint, site)) {
        let deployed = deployment_images(executor, site, blueprint.operator_namespace());
        let injected = injected_images(executor, site);
        for operator in &operators {
            // Pods keep the former image until they are replaced, so the Deployment comes first. But many users may
            // not read the operator's namespace.
            let mut tags = tags_of(&deployed, operator.own);
            if tags.is_empty() {
                tags = tags_of(&injected, operator.injected);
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
