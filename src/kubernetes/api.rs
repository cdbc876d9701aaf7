//! Read access to an API server, and the paths of its resources.

use serde_json::Value;

/// An API server that can only be read. An error means that the answer is unknown, and never that something is absent.
pub(crate) trait ClusterApi {
    /// Returns `None` if the server says that the path does not exist.
    fn get(&self, collection: &str, name: &str) -> Result<Option<Value>, String>;

    /// Lists a built-in kind in one namespace, or in the whole cluster.
    fn list(&self, api_version: &str, kind: &str, namespace: Option<&str>) -> Result<Vec<Value>, String>;
}

/// The path below which the server has an API version.
pub(crate) fn api_root(api_version: &str) -> &'static str {
    if api_version.contains('/') { "/apis" } else { "/api" }
}

/// The path of the objects of a kind whose plural is regular.
pub(crate) fn collection_path(api_version: &str, kind: &str, namespace: Option<&str>) -> String {
    let root = api_root(api_version);
    let scope = namespace.map(|name| format!("/namespaces/{name}")).unwrap_or_default();
    let ending = if kind.ends_with('s') { "es" } else { "s" };
    format!("{root}/{api_version}{scope}/{}{ending}", kind.to_lowercase())
}
