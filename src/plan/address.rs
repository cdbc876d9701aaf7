//! Addresses and names as people type them in commands.

pub(crate) use crate::knowledge::shell::shell_word;

/// `host:port`, with brackets around an IPv6 address.
pub(crate) fn host_port(host: &str, port: u16) -> String {
    // The host of a URL has its brackets already.
    if host.contains(':') && !host.starts_with('[') {
        format!("[{host}]:{port}")
    } else {
        format!("{host}:{port}")
    }
}

/// Quotes a shell word for Markdown, where a backtick could end the code block.
pub(crate) fn markdown_word(text: &str) -> String {
    shell_word(text).replace('`', r"'$'\x60''")
}

pub(crate) fn markdown_command(words: &[String]) -> String {
    words
        .iter()
        .map(|word| markdown_word(word))
        .collect::<Vec<_>>()
        .join(" ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ipv6_address_is_bracketed() {
        assert_eq!(host_port("10.0.0.1", 5432), "10.0.0.1:5432");
        assert_eq!(host_port("fd00::1", 5432), "[fd00::1]:5432");
        assert_eq!(host_port("[fd00::1]", 5432), "[fd00::1]:5432");
    }
}
