//! The sections `dns` and `monitoring`, for code that serves one provider.

use super::raw::{self, DnsProvider, MonitoringProvider};

impl raw::Blueprint {
    /// `None` only if the blueprint has no `dns` section.
    pub(crate) fn dns_provider(&self) -> Option<DnsProvider> {
        Some(self.dns.as_ref()?.provider)
    }

    /// The `dns` section, if its provider is Route 53.
    pub(crate) fn route53(&self) -> Option<&raw::Dns> {
        self.dns.as_ref().filter(|dns| dns.provider == DnsProvider::Route53)
    }

    /// The `dns` section, if its provider is Cloud DNS.
    pub(crate) fn cloud_dns(&self) -> Option<&raw::Dns> {
        self.dns.as_ref().filter(|dns| dns.provider == DnsProvider::Google)
    }

    /// `None` only if the blueprint has no `monitoring` section.
    pub(crate) fn monitoring_provider(&self) -> Option<MonitoringProvider> {
        Some(self.monitoring.as_ref()?.provider)
    }

    /// The `monitoring` section, if its provider is Prometheus.
    pub(crate) fn prometheus(&self) -> Option<&raw::Monitoring> {
        let monitoring = self.monitoring.as_ref();
        monitoring.filter(|monitoring| monitoring.provider == MonitoringProvider::Prometheus)
    }

    /// The `monitoring` section, if its provider is Cloud Monitoring.
    pub(crate) fn cloud_monitoring(&self) -> Option<&raw::Monitoring> {
        let monitoring = self.monitoring.as_ref();
        monitoring.filter(|monitoring| monitoring.provider == MonitoringProvider::Google)
    }
}
