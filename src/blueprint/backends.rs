//! The back ends of DNS and monitoring.
//!
//! Read both sections through these methods. After `resolve`, the public fields `dns` and `monitoring` are also `None`
//! when Google is the back end.

use super::raw;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum DnsBackend {
    Route53,
    CloudDns,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum MonitoringBackend {
    Prometheus,
    CloudMonitoring,
}

impl raw::Blueprint {
    /// The `dns` section, for any back end.
    pub(crate) fn any_dns(&self) -> Option<&raw::Dns> {
        self.dns.as_ref().or(self.cloud_dns.as_ref())
    }

    /// `None` only if the blueprint has no `dns` section.
    pub(crate) fn dns_backend(&self) -> Option<DnsBackend> {
        Some(match self.any_dns()?.provider {
            raw::DnsProvider::Route53 => DnsBackend::Route53,
            raw::DnsProvider::Google => DnsBackend::CloudDns,
        })
    }

    /// The `dns` section, if its back end is Route 53.
    pub(crate) fn route53(&self) -> Option<&raw::Dns> {
        match self.dns_backend()? {
            DnsBackend::Route53 => self.any_dns(),
            DnsBackend::CloudDns => None,
        }
    }

    /// The `dns` section, if its back end is Cloud DNS.
    pub(crate) fn cloud_dns(&self) -> Option<&raw::Dns> {
        match self.dns_backend()? {
            DnsBackend::CloudDns => self.any_dns(),
            DnsBackend::Route53 => None,
        }
    }

    /// The `monitoring` section, for any back end.
    pub(crate) fn any_monitoring(&self) -> Option<&raw::Monitoring> {
        self.monitoring.as_ref().or(self.cloud_monitoring.as_ref())
    }

    /// `None` only if the blueprint has no `monitoring` section.
    pub(crate) fn monitoring_backend(&self) -> Option<MonitoringBackend> {
        Some(match self.any_monitoring()?.provider {
            raw::MonitoringProvider::Prometheus => MonitoringBackend::Prometheus,
            raw::MonitoringProvider::Google => MonitoringBackend::CloudMonitoring,
        })
    }

    /// The `monitoring` section, if its back end is Prometheus.
    pub(crate) fn prometheus(&self) -> Option<&raw::Monitoring> {
        match self.monitoring_backend()? {
            MonitoringBackend::Prometheus => self.any_monitoring(),
            MonitoringBackend::CloudMonitoring => None,
        }
    }

    /// The `monitoring` section, if its back end is Cloud Monitoring.
    pub(crate) fn cloud_monitoring(&self) -> Option<&raw::Monitoring> {
        match self.monitoring_backend()? {
            MonitoringBackend::CloudMonitoring => self.any_monitoring(),
            MonitoringBackend::Prometheus => None,
        }
    }
}

/// Moves Google's sections to `cloud_dns` and `cloud_monitoring`, where callers of the library expect them.
pub(super) fn fill_released_fields(spec: &mut raw::Blueprint) {
    if let Some(dns) = spec.dns.take_if(|dns| dns.provider == raw::DnsProvider::Google) {
        spec.cloud_dns = Some(dns);
    }
    if let Some(monitoring) = spec
        .monitoring
        .take_if(|it| it.provider == raw::MonitoringProvider::Google)
    {
        spec.cloud_monitoring = Some(monitoring);
    }
}
