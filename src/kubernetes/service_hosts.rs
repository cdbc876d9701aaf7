//! The host names that lead to a Service in the same cluster.

/// The Service and the namespace that a pod in `own_namespace` probably reaches under a host name.
pub(crate) fn service_behind<'a>(host: &'a str, own_namespace: &'a str) -> Option<(&'a str, &'a str)> {
    // Two labels may also be a public name, whose place stays unknown.
    let is_namespace = |label: &str| label == own_namespace || label.contains('-') || label.contains("minio");
    let labels: Vec<&str> = host.split('.').collect();
    match labels[..] {
        [service] if service.starts_with(char::is_alphabetic) => Some((service, own_namespace)),
        [service, namespace] if is_namespace(namespace) => Some((service, namespace)),
        [service, namespace, "svc", ..] => Some((service, namespace)),
        _ => None,
    }
}
