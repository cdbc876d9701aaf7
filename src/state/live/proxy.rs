//! The validated address of the proxy through which a client connects.

use anyhow::bail;
use ureq::http::Uri;

use crate::document::url::UrlParts;
use crate::knowledge::proxy::ProxyConvention;

/// A proxy, and the setting that names it.
#[derive(Debug, Clone)]
pub(super) struct ProxyChoice {
    pub setting: String,
    /// Has a port, and the scheme `http`, `https` or `socks5`. May contain a password.
    pub url: Uri,
}

impl ProxyChoice {
    /// The proxy that the environment sets for a URL. `None` for a direct connection.
    pub(super) fn from_environment(convention: ProxyConvention, url: &str) -> anyhow::Result<Option<Self>> {
        convention
            .choose_variable(url)
            .map(|variable| Self::parse(&variable.name, &variable.value))
            .transpose()
    }

    pub(super) fn parse(setting: &str, text: &str) -> anyhow::Result<Self> {
        let parts = UrlParts::split(text.trim());
        let (scheme, default_port) = match parts.scheme.map(str::to_ascii_lowercase).as_deref() {
            None | Some("http") => ("http", ":80"),
            Some("https") => ("https", ":443"),
            Some("socks5" | "socks5h") => ("socks5", ":1080"),
            Some(_) => bail!("{setting} has an unknown scheme; use http, https or socks5"),
        };
        let (host, port) = parts.host_and_port();
        let url = format!(
            "{scheme}://{}{}",
            parts.authority(),
            if port.is_none() { default_port } else { "" }
        );
        match url.parse::<Uri>() {
            Ok(url) if !host.is_empty() && url.port_u16().is_some() => Ok(Self {
                setting: setting.to_owned(),
                url,
            }),
            _ => bail!("{setting} is not the URL of a proxy; use http://HOST:PORT, and percent-encode a password"),
        }
    }

    pub(super) fn is_socks(&self) -> bool {
        self.url.scheme_str() == Some("socks5")
    }

    /// Names the proxy for an error message, without its login.
    pub(super) fn description(&self) -> String {
        let host = self.url.host().unwrap_or_default();
        let port = self.url.port_u16().unwrap_or_default();
        format!("through the proxy {host}:{port} from {}", self.setting)
    }
}
