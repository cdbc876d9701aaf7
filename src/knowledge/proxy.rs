//! Chooses the proxy for a URL from the environment. Each client library has rules of its own, and none of them agrees
//! with the program that users compare hagen with.

use std::net::IpAddr;

use ipnet::IpNet;

use crate::document::url::UrlParts;

/// Whose reading of the variables applies.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ProxyConvention {
    /// Upper case wins, and loopback addresses are reached directly.
    Kubectl,
    /// Lower case wins, even if it is empty, and `.example.com` also covers `example.com`.
    AwsCli,
    /// Like kubectl, with `ALL_PROXY` as the default.
    Http,
}

/// An environment variable that names a proxy.
pub(crate) struct ProxyVariable {
    pub name: String,
    /// Not validated. May contain a password.
    pub value: String,
}

impl ProxyConvention {
    /// The variable that names the proxy for a URL. `None` for a direct connection.
    pub(crate) fn choose_variable(self, url: &str) -> Option<ProxyVariable> {
        self.choose_from(url, |name| std::env::var(name).ok())
    }

    fn choose_from(self, url: &str, read: impl Fn(&str) -> Option<String>) -> Option<ProxyVariable> {
        let variable = |name: &str| {
            let [upper, lower] = [name.to_owned(), name.to_lowercase()].map(|name| Some((read(&name)?, name)));
            let is_set = |(value, _): &(String, String)| !value.is_empty();
            match self {
                Self::AwsCli => lower.or(upper).filter(is_set),
                Self::Kubectl | Self::Http => upper.filter(is_set).or(lower).filter(is_set),
            }
        };
        let url = url.to_ascii_lowercase();
        let url = UrlParts::split(&url);
        let (name, default_port) = if url.scheme == Some("https") {
            ("HTTPS_PROXY", "443")
        } else {
            ("HTTP_PROXY", "80")
        };
        let (host, port) = url.host_and_port();
        let host = host.trim_matches(['[', ']']);
        let port = port.unwrap_or(default_port);
        let exceptions = variable("NO_PROXY").unwrap_or_default().0.to_ascii_lowercase();
        if self.is_local(host)
            || exceptions
                .split(',')
                .any(|entry| self.covers_host(entry.trim(), host, port))
        {
            return None;
        }
        let proxy = variable(name).or_else(|| variable("ALL_PROXY").filter(|_| self == Self::Http));
        proxy.map(|(value, name)| ProxyVariable { name, value })
    }

    fn is_local(self, host: &str) -> bool {
        let address = host.parse::<IpAddr>();
        match self {
            // A machine or container gets its role there. A proxy would answer with its own.
            Self::AwsCli => matches!(address, Ok(IpAddr::V4(address)) if address.is_link_local()),
            Self::Kubectl | Self::Http => host == "localhost" || address.is_ok_and(|address| address.is_loopback()),
        }
    }

    /// Whether an entry of `NO_PROXY` matches. A malformed one matches nothing.
    fn covers_host(self, entry: &str, host: &str, port: &str) -> bool {
        let address = host.parse::<IpAddr>().ok();
        if let Ok(network) = entry
            .parse::<IpNet>()
            .or_else(|_| entry.parse::<IpAddr>().map(IpNet::from))
        {
            return address.is_some_and(|address| network.contains(&address));
        }
        let (name, only_port) = entry.rsplit_once(':').unwrap_or((entry, port));
        let name = name.trim_matches(['[', ']']);
        let parent = name.strip_prefix("*.").or_else(|| name.strip_prefix('.'));
        let covers_name = match host.strip_suffix(parent.unwrap_or(name)) {
            Some("") => parent.is_none() || self == Self::AwsCli,
            Some(subdomain) => subdomain.ends_with('.') && !name.is_empty() && address.is_none(),
            None => false,
        };
        entry == "*" || covers_name && only_port == port
    }
}

#[cfg(test)]
mod tests {
    use super::ProxyConvention::{self, AwsCli, Http, Kubectl};

    fn chosen_setting(convention: ProxyConvention, url: &str, variables: &[(&str, &str)]) -> Option<String> {
        let read = |name: &str| {
            variables
                .iter()
                .find(|(key, _)| *key == name)
                .map(|(_, value)| (*value).to_owned())
        };
        convention.choose_from(url, read).map(|variable| variable.name)
    }

    #[test]
    fn no_proxy_covers_networks_domains_and_ports() {
        for (exceptions, host, is_direct) in [
            ("a b,, 10.0.0.0/8,", "10.1.2.3:6443", true),
            ("10.0.0.0/16", "10.1.2.3", false),
            ("fd00::/8", "[fd00::1]:6443", true),
            ("[fd00::1]:6443", "[fd00::1]:6443", true),
            ("Example.com", "api.example.com", true),
            ("example.com", "badexample.com", false),
            ("*.example.com", "api.example.com", true),
            (".example.com", "example.com", false),
            ("example.com:443", "example.com", true),
            ("example.com:443", "example.com:6443", false),
            ("proxy", "example.com", false),
            ("a,*", "example.com", true),
            ("", "localhost:6443", true),
        ] {
            let variables = [("HTTPS_PROXY", "proxy:3128"), ("no_proxy", exceptions)];
            let chosen = chosen_setting(Kubectl, &format!("https://{host}"), &variables);
            assert_eq!(chosen.is_none(), is_direct, "{exceptions} {host}");
        }
    }

    #[test]
    fn each_program_prefers_its_own_variable() {
        let variables = [("HTTPS_PROXY", "a"), ("https_proxy", "b"), ("ALL_PROXY", "c")];
        for (convention, url, setting) in [
            (Kubectl, "https://x", Some("HTTPS_PROXY")),
            (AwsCli, "https://x", Some("https_proxy")),
            (Kubectl, "http://x", None),
            (Http, "http://x", Some("ALL_PROXY")),
        ] {
            assert_eq!(chosen_setting(convention, url, &variables).as_deref(), setting);
        }
    }
}
