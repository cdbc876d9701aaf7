//! TLS, ingress and mesh.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{Name, ObjectName};

/// TLS, ingress and mesh.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("examples" = [{"ingress": "gateway-api"}]))]
pub struct Edge {
    /// The certificate settings of public hosts.
    #[serde(default)]
    pub tls: EdgeTls,
    /// The ingress that receives external requests.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("default" = Ingress::default()))]
    pub ingress: Option<Ingress>,
    /// The Gateway that routes attach to, with `ingress: gateway-api`.
    #[serde(default)]
    pub gateway: Gateway,
    /// The namespace of the ingress controller or gateway. NetworkPolicies allow traffic from it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = ["istio-ingress"]))]
    pub namespace: Option<Name>,
    /// The service mesh; without it none is rendered.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub mesh: Option<Mesh>,
    /// The IngressClass, if it is not called `nginx` or `alb`. Without `ingress`, hagen renders plain Ingresses of this
    /// class, and needs the controller's `namespace`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = ["traefik"]))]
    pub(crate) ingress_class: Option<ObjectName>,
}

impl Edge {
    /// The ingress, as written or by default.
    pub fn ingress(&self) -> Ingress {
        match self.ingress {
            Some(written) => written,
            None if self.ingress_class.is_some() => Ingress::Plain,
            None => Ingress::default(),
        }
    }

    /// Whether others own the Gateway, its proxies and its certificate.
    pub(crate) const fn shares_gateway(&self) -> bool {
        self.gateway.namespace.is_some()
    }

    /// Whether hagen configures the proxies and the load balancer of the Gateway, if there is one.
    pub(crate) fn owns_istio_gateway(&self) -> bool {
        self.gateway.is_istio() && !self.shares_gateway()
    }

    /// Whether requests from the outside come through a proxy of the mesh.
    pub(crate) fn in_mesh(&self) -> bool {
        self.mesh.is_some() && self.ingress() == Ingress::GatewayApi && self.gateway.is_istio()
    }

    /// Whether pods join the mesh without sidecars; a waypoint then applies the settings of calls between services.
    pub(crate) fn is_ambient(&self) -> bool {
        self.mesh
            .as_ref()
            .is_some_and(|mesh| mesh.data_plane == DataPlane::Ambient)
    }

    /// Checks that the mesh counts a service's requests.
    /// A sidecar counts all; without sidecars, a waypoint counts calls from other services and the Gateway counts external ones.
    ///
    /// # Errors
    /// The reason, if requests pass no proxy that counts them.
    pub fn counts(&self, exposure: super::Exposure, called: bool) -> Result<(), &'static str> {
        match exposure {
            _ if !self.is_ambient() => Ok(()),
            super::Exposure::Public if self.in_mesh() => Ok(()),
            super::Exposure::Public => Err("the ingress is outside the mesh, so no proxy counts its requests"),
            super::Exposure::Internal if called => Ok(()),
            super::Exposure::Internal => Err("no service calls it, so it has no waypoint to count its requests"),
        }
    }
}

/// The certificate settings of public hosts.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("examples" = [{"issuer": "letsencrypt-prod"}]))]
pub struct EdgeTls {
    /// The cert-manager ClusterIssuer. Without it, you must create the certificate's Secret.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = ["letsencrypt-prod"]))]
    pub issuer: Option<ObjectName>,
    /// The minimum TLS version, if the ingress supports this setting.
    #[serde(default)]
    pub minimum: TlsVersion,
    /// The Secret that contains the certificate. Default: `NAME-tls`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = ["shop-tls"]))]
    pub secret: Option<ObjectName>,
}

/// A TLS version.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum TlsVersion {
    /// TLS 1.2.
    #[default]
    #[serde(rename = "TLS1.2")]
    Tls12,
    /// TLS 1.3.
    #[serde(rename = "TLS1.3")]
    Tls13,
}

/// The ingress that receives external requests.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Ingress {
    /// Gateway API.
    #[default]
    GatewayApi,
    /// The nginx ingress controller; retired upstream (F-LB-07).
    Nginx,
    /// The AWS load balancer controller.
    Alb,
    /// No ingress.
    None,
    /// Google's global load balancer, for services on Cloud Run. It has one address for all regions.
    GoogleGlobal,
    /// Plain Ingresses, for a controller of which hagen knows only `ingressClass`. It cannot be written.
    #[serde(skip)]
    Plain,
}

/// The Gateway of the Gateway API.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Gateway {
    /// The GatewayClass.
    #[serde(default = "default_class")]
    pub class: ObjectName,
    /// The Gateway's name. Without `namespace`, hagen renders it into the namespace of the system.
    #[serde(default = "default_name")]
    pub name: Name,
    /// The namespace of an existing Gateway. hagen then renders only the routes, and no certificate. It is also the
    /// default of `edge.namespace`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = ["gateways"]))]
    pub(crate) namespace: Option<Name>,
    /// The listener of that Gateway to which the routes attach. Default: every listener that admits them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = ["https"]))]
    pub(crate) listener: Option<ObjectName>,
}

impl Gateway {
    /// Whether Istio runs its proxies, in the Gateway's own namespace.
    pub(crate) fn is_istio(&self) -> bool {
        self.class.as_str() == "istio"
    }

    /// Whether a load balancer of Google takes its part, which has no proxies in the cluster (F-LB-10).
    pub(crate) fn is_google(&self) -> bool {
        self.class.as_str().starts_with("gke-l7-")
    }

    /// Whether that balancer sends from a subnet of one's own; else it sends from Google's addresses, as its health checks do.
    pub(crate) fn has_proxy_subnet(&self) -> bool {
        let global = ["gke-l7-global-external-managed", "gke-l7-gxlb"];
        self.is_google() && !global.contains(&self.class.as_str().trim_end_matches("-mc"))
    }
}

fn default_class() -> ObjectName {
    ObjectName::new("istio")
}
fn default_name() -> Name {
    Name::new("public")
}

impl Default for Gateway {
    fn default() -> Self {
        Self {
            class: default_class(),
            name: default_name(),
            namespace: None,
            listener: None,
        }
    }
}

/// The service mesh.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Mesh {
    /// The kind of mesh.
    #[serde(default)]
    pub kind: MeshKind,
    /// The way pods join the mesh.
    #[serde(default)]
    pub(crate) data_plane: DataPlane,
}

/// The kind of mesh.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum MeshKind {
    /// Istio.
    #[default]
    Istio,
}

/// The way pods join a mesh.
/// A sidecar whose init container sets up the network cannot run under pod security `restricted`.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum DataPlane {
    /// Without sidecars.
    #[default]
    Ambient,
    /// With sidecars; the CNI plugin sets up the network.
    Cni,
}
