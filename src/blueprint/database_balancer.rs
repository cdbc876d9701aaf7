//! The field `regions.NAME.databaseLoadBalancer`, and what keeps a LoadBalancer Service off the internet.

use serde_json::{Value, json};

use super::Blueprint;
use super::raw::{DatabaseBalancer, Provider};
use crate::knowledge::address_range::{covers_much_of_the_internet, parse_range};
use crate::kubernetes::tree::array_or_empty;

/// Records `private: true` on the Service, so that `diff` sees the decision in rendered output and in a cluster.
pub(crate) const PRIVATE_MARK: &str = "hagen.dev/private-load-balancer";

/// The check that reports a load balancer without a restriction.
pub(crate) const MAY_BE_PUBLIC: &str = "BP710";

impl DatabaseBalancer {
    /// The fields that these settings add to a Service.
    pub(crate) fn service_fields(&self) -> Value {
        let mut fields = json!({});
        for (key, value) in &self.annotations {
            fields["metadata"]["annotations"][key.as_str()] = json!(value);
        }
        if self.private {
            fields["metadata"]["annotations"][PRIVATE_MARK] = json!("true");
        }
        if !self.source_ranges.is_empty() {
            fields["spec"]["loadBalancerSourceRanges"] = json!(self.source_ranges);
        }
        fields
    }
}

impl Blueprint {
    pub(crate) fn database_balancer(&self, region: &str) -> Option<&DatabaseBalancer> {
        self.spec.written_region(region)?.database_load_balancer.as_ref()
    }
}

/// An annotation that selects an internal load balancer.
struct InternalAnnotation {
    /// The only provider that reads the annotation.
    provider: Provider,
    key: &'static str,
    value: &'static str,
}

const fn internal(provider: Provider, key: &'static str, value: &'static str) -> InternalAnnotation {
    InternalAnnotation { provider, key, value }
}

/// From "Internal load balancer" in Kubernetes' page on Services. hagen renders the first annotation of a provider.
#[rustfmt::skip]
const INTERNAL_ANNOTATIONS: [InternalAnnotation; 10] = [
    internal(Provider::Aws, "service.beta.kubernetes.io/aws-load-balancer-scheme", "internal"),
    internal(Provider::Aws, "service.beta.kubernetes.io/aws-load-balancer-internal", "true"),
    internal(Provider::Gcp, "networking.gke.io/load-balancer-type", "Internal"),
    internal(Provider::Gcp, "cloud.google.com/load-balancer-type", "Internal"),
    internal(Provider::Azure, "service.beta.kubernetes.io/azure-load-balancer-internal", "true"),
    internal(Provider::Other, "service.beta.kubernetes.io/alibaba-cloud-loadbalancer-address-type", "intranet"),
    internal(Provider::Other, "service.beta.kubernetes.io/cce-load-balancer-internal-vpc", "true"),
    internal(Provider::Other, "service.beta.kubernetes.io/oci-load-balancer-internal", "true"),
    internal(Provider::Other, "service.beta.kubernetes.io/openstack-internal-load-balancer", "true"),
    internal(Provider::Other, "service.kubernetes.io/ibm-load-balancer-cloud-provider-ip-type", "private"),
];

/// The annotation with which hagen requests an internal load balancer from a provider.
pub(crate) fn internal_annotation(provider: Provider) -> Option<(&'static str, &'static str)> {
    INTERNAL_ANNOTATIONS
        .iter()
        .find(|known| known.provider == provider && provider != Provider::Other)
        .map(|known| (known.key, known.value))
}

/// Whether an annotation takes part in [`BalancerExposure`].
pub(crate) fn decides_exposure(annotation: &str) -> bool {
    annotation == PRIVATE_MARK || INTERNAL_ANNOTATIONS.iter().any(|known| known.key == annotation)
}

/// Who can reach the load balancer of a Service.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum BalancerExposure {
    Restricted,
    /// This annotation has another value than the one for an internal load balancer.
    NotInternal(&'static str),
    /// The source range at this index admits much of the internet.
    WideRange(usize),
    /// Nothing decides, so the provider's default applies.
    Undecided,
}

impl BalancerExposure {
    /// Reads a Service. With `Provider::Other`, the annotation of any provider counts.
    pub(crate) fn of(service: &Value, provider: Provider) -> Self {
        let annotations = &service["metadata"]["annotations"];
        let ranges = array_or_empty(&service["spec"]["loadBalancerSourceRanges"]);
        let wide = ranges.iter().position(|range| !is_restriction(range));
        if !ranges.is_empty() && wide.is_none() {
            return Self::Restricted;
        }

        let written: Vec<&InternalAnnotation> = INTERNAL_ANNOTATIONS
            .iter()
            .filter(|known| provider == Provider::Other || known.provider == provider)
            .filter(|known| !annotations[known.key].is_null())
            .collect();
        // A request for a public address outweighs the statement that the load balancer is private.
        if let Some(other) = written.iter().find(|known| annotations[known.key] != known.value) {
            return Self::NotInternal(other.key);
        }
        if !written.is_empty() || annotations[PRIVATE_MARK] == "true" {
            return Self::Restricted;
        }
        wide.map_or(Self::Undecided, Self::WideRange)
    }
}

fn is_restriction(range: &Value) -> bool {
    let range = range.as_str().and_then(parse_range);
    range.is_some_and(|range| !covers_much_of_the_internet(range))
}
