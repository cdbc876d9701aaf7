//! An ingress controller or a Gateway that exists already, and further host names of a route.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::{Blueprint, raw};
use crate::document::Node;

#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
pub(crate) struct EdgeExtensions {
    /// The IngressClass, if it is not called `nginx` or `alb`. Without `ingress`, hagen renders plain Ingresses of this
    /// class, and needs the controller's `namespace`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = ["traefik"]))]
    pub(crate) ingress_class: Option<raw::ObjectName>,
    pub(crate) gateway: GatewayExtensions,
    /// Whether the controller is unknown. [`raw::Ingress`] cannot grow, so it then says `Nginx`, the other controller
    /// that runs in the cluster and reads its certificate from a Secret.
    #[serde(skip)]
    pub(crate) is_plain: bool,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
pub(crate) struct GatewayExtensions {
    /// The namespace of an existing Gateway. hagen then renders only the routes, and no certificate. It is also the
    /// default of `edge.namespace`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = ["gateways"]))]
    pub(crate) namespace: Option<raw::Name>,
    /// The listener of that Gateway to which the routes attach. Default: every listener that admits them.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = ["https"]))]
    pub(crate) listener: Option<raw::ObjectName>,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
pub(crate) struct RouteExtensions {
    /// More host names for the route and its certificate. You make each a CNAME of `host`, so it follows a failover.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("examples" = [["www.example.com"]]))]
    pub(crate) aliases: Vec<raw::DomainName>,
}

impl EdgeExtensions {
    /// Sets the released fields that follow from the new ones.
    pub(super) fn fill_released_fields(&mut self, root: &Node, edge: &mut raw::Edge) {
        self.is_plain = self.ingress_class.is_some() && root.get("edge").and_then(|edge| edge.get("ingress")).is_none();
        if self.is_plain {
            edge.ingress = raw::Ingress::Nginx;
        }
        if edge.namespace.is_none() {
            edge.namespace.clone_from(&self.gateway.namespace);
        }
    }

    /// Keeps the stand-in for a plain Ingress out of a serialized blueprint.
    pub(super) fn merge_into(&self, blueprint: &mut Value) {
        if self.is_plain
            && let Some(Value::Object(edge)) = blueprint.get_mut("edge")
        {
            edge.shift_remove("ingress");
        }
    }

    pub(crate) const fn shares_gateway(&self) -> bool {
        self.gateway.namespace.is_some()
    }
}

impl Blueprint {
    /// Whether others own the Gateway, its proxies and its certificate.
    pub(crate) const fn shares_gateway(&self) -> bool {
        self.extensions.edge.shares_gateway()
    }

    /// Whether hagen configures the proxies and the load balancer of the Gateway, if there is one.
    pub(crate) fn owns_istio_gateway(&self) -> bool {
        self.spec.edge.gateway.is_istio() && !self.shares_gateway()
    }
}
