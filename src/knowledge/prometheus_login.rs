//! The login that `diff` and `recover` send to Prometheus.

/// Environment variables, each with the header that it sets.
pub(crate) const PROMETHEUS_HEADERS: &[(&str, &str)] = &[
    ("HAGEN_PROMETHEUS_AUTHORIZATION", "Authorization"),
    ("HAGEN_PROMETHEUS_TENANT", "X-Scope-OrgID"),
];
