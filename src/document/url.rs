//! Splits URLs without validating them: configuration holds placeholders such as `${HOST}`.

/// A URL, or an address without a scheme.
#[derive(Debug, Clone, Copy)]
pub(crate) struct UrlParts<'a> {
    pub scheme: Option<&'a str>,
    /// Everything after `://`.
    pub rest: &'a str,
}

impl<'a> UrlParts<'a> {
    pub(crate) fn split(text: &'a str) -> Self {
        match text.split_once("://") {
            Some((scheme, rest)) => Self {
                scheme: Some(scheme),
                rest,
            },
            None => Self {
                scheme: None,
                rest: text,
            },
        }
    }

    /// The credentials, host and port.
    pub(crate) fn authority(self) -> &'a str {
        self.rest.split(['/', '?', '#']).next().unwrap_or_default()
    }

    /// The host and the unparsed port. An IPv6 address keeps its brackets.
    pub(crate) fn host_and_port(self) -> (&'a str, Option<&'a str>) {
        let address = self.authority().rsplit('@').next().unwrap_or_default();
        let mut depth = 0usize;
        // Colons in `[::1]` and `${HOST:-db}` do not start the port.
        let separator = |c: char| {
            match c {
                '[' | '{' => depth += 1,
                ']' | '}' => depth = depth.saturating_sub(1),
                _ => {}
            }
            c == ':' && depth == 0
        };
        address
            .split_once(separator)
            .map_or((address, None), |(host, port)| (host, Some(port)))
    }
}

/// The host and path of a repository, which are the same for its HTTPS and SSH addresses. Credentials are left out.
pub(crate) fn repository_address(url: &str) -> String {
    let parts = UrlParts::split(url.trim());
    let rest = parts.rest.split(['?', '#']).next().unwrap_or_default();
    let rest = rest.rsplit('@').next().unwrap_or_default();
    let separators: &[char] = if parts.scheme.is_some() { &['/'] } else { &['/', ':'] };
    let (authority, path) = rest.split_once(separators).unwrap_or((rest, ""));
    let host = authority
        .split(':')
        .next()
        .unwrap_or_default()
        .trim_start_matches("ssh.");
    format!("{host}/{}", path.trim_matches('/').trim_end_matches(".git")).to_lowercase()
}

#[cfg(test)]
mod tests {
    use super::UrlParts;

    #[test]
    fn splits_addresses_with_credentials_and_placeholders() {
        for (text, scheme, host, port) in [
            (
                "jdbc:postgresql://app:$(PASSWORD)@db:5432/a?b=c@d",
                Some("jdbc:postgresql"),
                "db",
                Some("5432"),
            ),
            (
                "http://${HOST:-db}:${PORT:-80}/",
                Some("http"),
                "${HOST:-db}",
                Some("${PORT:-80}"),
            ),
            ("https://[::1]#a:b", Some("https"), "[::1]", None),
            ("db:5432", None, "db", Some("5432")),
            ("", None, "", None),
        ] {
            let url = UrlParts::split(text);
            assert_eq!((url.scheme, url.host_and_port()), (scheme, (host, port)), "{text}");
        }
    }
}
