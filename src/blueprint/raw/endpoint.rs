//! The address of an object store: a host, with a port unless that is 443.

use std::borrow::Cow;
use std::net::Ipv6Addr;

use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};

use super::{Destination, DestinationKind};

const LABEL: &str = "[A-Za-z0-9]([-A-Za-z0-9]{0,61}[A-Za-z0-9])?";
const PORT: &str = "([1-9][0-9]{0,3}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5])";

/// The schema of `Destination::endpoint`. Unlike that of a `Host`, it allows a port.
pub(super) struct StoreEndpoint;

impl JsonSchema for StoreEndpoint {
    fn schema_name() -> Cow<'static, str> {
        "StoreEndpoint".into()
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        json_schema!({
            "description": "A host name or an IP address, with an optional port.",
            "type": "string",
            "pattern": format!(r"^([0-9A-Fa-f:]+|({LABEL}(\.{LABEL})*|\[[0-9A-Fa-f:]+\])(:{PORT})?)$"),
            "maxLength": 259,
            "examples": ["s3.internal.example.com:9000"],
            "x-hagen-host": "port",
        })
    }
}

/// The host of an endpoint, without brackets and port.
pub(crate) fn endpoint_host(endpoint: &str) -> &str {
    let is_port = |text: &str| !text.starts_with('0') && text.parse::<u16>().is_ok();
    match endpoint.rsplit_once(':') {
        Some((host, port)) if is_port(port) && (host.ends_with(']') || !host.is_empty() && !host.contains(':')) => host,
        _ => endpoint,
    }
    .trim_matches(['[', ']'])
}

impl Destination {
    /// The endpoint as part of a URL, where an IPv6 address needs brackets.
    pub(crate) fn url_authority(&self) -> Option<String> {
        let endpoint = self.endpoint.as_ref()?.as_str();
        Some(if endpoint.parse::<Ipv6Addr>().is_ok() {
            format!("[{endpoint}]")
        } else {
            endpoint.to_owned()
        })
    }

    /// The URL of the object store, if it has an endpoint. At Azure, the endpoint is what follows the account's name.
    pub(crate) fn endpoint_url(&self) -> Option<String> {
        let authority = self.url_authority()?;
        Some(match &self.account {
            Some(account) if self.kind == DestinationKind::AzureBlob => format!("https://{account}.{authority}"),
            _ => format!("https://{authority}"),
        })
    }
}
