//! Finds the name of a region in addresses and other texts.

use super::Region;

/// The region of an imported cluster whose sources name none.
pub(crate) const UNNAMED_REGION: &str = "main";
const ELASTICACHE: &str = ".cache.amazonaws.com";

/// The text with every whole `word` replaced, if it has one. A zone's letter may follow a word that ends in a digit.
pub(crate) fn replace_word(text: &str, word: &str, with: &str) -> Option<String> {
    let numbered = word.ends_with(|c: char| c.is_ascii_digit());
    let continues = |c: char| c.is_ascii_digit() || (!numbered && c.is_ascii_alphabetic());
    let mut out = String::new();
    let mut done = 0;
    for (at, _) in text.match_indices(word) {
        let end = at + word.len();
        if !text[..at].ends_with(|c: char| c.is_ascii_alphanumeric()) && !text[end..].starts_with(continues) {
            out.extend([&text[done..at], with]);
            done = end;
        }
    }
    (done > 0).then(|| out + &text[done..])
}

/// Whether a text has the name of a region in it.
pub(crate) fn mentions_region(text: &str, region: &Region) -> bool {
    contains_word(text, &region.name) || mentions_cloud_name(text, region.aws_region())
}

/// Whether a text has a provider's name of a region. ElastiCache shortens it: `apse2` is `ap-southeast-2`.
pub(crate) fn mentions_cloud_name(text: &str, name: &str) -> bool {
    let short_name = || {
        let directions = ["north", "south", "east", "west", "central"];
        directions
            .iter()
            .fold(name.to_owned(), |name, word| name.replace(word, &word[..1]))
            .replace('-', "")
    };
    contains_word(text, name)
        || (text.contains(ELASTICACHE) && text.contains(&format!(".{}{ELASTICACHE}", short_name())))
}

/// Whether a region only signs the requests to an object store. MinIO and its like take any word there.
pub(crate) fn is_signing_region(region: &str, endpoint: &str) -> bool {
    !contains_word(endpoint, region)
        && ![".amazonaws.com", ".googleapis.com", ".windows.net"]
            .iter()
            .any(|end| endpoint.contains(end))
}

pub(crate) fn contains_word(text: &str, word: &str) -> bool {
    replace_word(text, word, "").is_some()
}

/// Whether a store's host stays in its region. A name of the team's own, or Aurora's global endpoint, may follow a
/// failover.
pub(crate) fn is_fixed_host(host: &str) -> bool {
    host.parse::<std::net::IpAddr>().is_ok() || host.ends_with(ELASTICACHE)
}
