//! Recognises the objects by which Flux and Argo CD deploy further objects.

use super::nodes::{given_text, span_at};
use super::record::{BuildOwner, GapDeployer};
use super::references::DeployedName;
use crate::document::expansion::copy_tree;
use crate::document::url::UrlParts;
use crate::document::{Node, Span};
pub(super) use crate::kubernetes::deployers::DeployerType;
use crate::kubernetes::tree::ObjectTree;

pub(crate) fn is_deployer(object: &Node) -> bool {
    DeployerType::of(object).is_some()
}

/// The name of a cluster; `None` for the cluster that syncs the entry.
pub(super) type ClusterName = Option<String>;

#[derive(Clone)]
pub(super) struct FoundDeployer {
    pub kind: DeployerType,
    pub name: DeployedName,
    /// Its spans point into the sources.
    pub object: Node,
    /// The cluster that holds the deployer itself.
    pub cluster: ClusterName,
    /// The number of deployers from the entry to this deployer, including itself.
    pub level: usize,
}

impl FoundDeployer {
    pub(super) fn new(object: Node, cluster: ClusterName, level: usize) -> Option<Self> {
        Some(Self {
            kind: DeployerType::of(&object)?,
            name: DeployedName::of(&object),
            object,
            cluster,
            level,
        })
    }

    pub(super) fn anchor(&self) -> Span {
        span_at(&self.object, "metadata.name")
    }

    pub(super) fn spec(&self) -> &Node {
        self.object.child("spec")
    }

    pub(super) fn target_namespace(&self) -> Option<&str> {
        find_target_namespace(&self.object)
    }

    /// The cluster that gets the objects.
    pub(super) fn target_cluster(&self) -> ClusterName {
        let named = find_target_cluster(&self.object);
        named.map(str::to_owned).or_else(|| self.cluster.clone())
    }

    pub(super) fn as_owner(&self) -> BuildOwner {
        BuildOwner::InCluster(self.cluster.clone(), self.name.clone())
    }

    pub(super) fn for_gap(&self) -> GapDeployer {
        GapDeployer {
            label: self.name.to_string(),
            owner: self.as_owner(),
            namespace: self.target_namespace().map(str::to_owned),
            object: copy_tree(&self.object),
        }
    }
}

/// The namespace of the objects that name none.
pub(crate) fn find_target_namespace(deployer: &impl ObjectTree) -> Option<&str> {
    let flux = given_text(deployer, "spec.targetNamespace");
    match DeployerType::of(deployer)? {
        DeployerType::Kustomization => flux,
        DeployerType::HelmRelease => flux.or(given_text(deployer, "metadata.namespace")),
        DeployerType::Application => given_text(deployer, "spec.destination.namespace"),
        DeployerType::ApplicationSet | DeployerType::ResourceSet => None,
    }
}

/// `None` for the deployer's own cluster. Flux names another cluster only by the object that contains its kubeconfig.
pub(crate) fn find_target_cluster(deployer: &impl ObjectTree) -> Option<&str> {
    let text = |path: &str| given_text(deployer.child("spec"), path);
    let server = text("destination.server").filter(|url| !is_own_server(url));
    text("kubeConfig.secretRef.name")
        .or(text("kubeConfig.configMapRef.name"))
        .or(text("destination.name").filter(|name| *name != "in-cluster"))
        .or(server.map(cluster_name))
}

/// The name of a cluster that is given by its name or by the URL of its API server.
pub(super) fn cluster_name(written: &str) -> &str {
    let url = UrlParts::split(written);
    if url.scheme.is_none() {
        return written;
    }
    url.rest.rsplit('@').next().unwrap_or_default().trim_end_matches('/')
}

fn is_own_server(url: &str) -> bool {
    let (host, _) = UrlParts::split(url).host_and_port();
    matches!(
        host,
        "kubernetes.default" | "kubernetes.default.svc" | "kubernetes.default.svc.cluster.local"
    )
}
