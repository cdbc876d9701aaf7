//! Credentials that their form gives away, whatever their name.

use std::ops::Range;
use std::sync::LazyLock;

use aho_corasick::{AhoCorasick, MatchKind};

use super::randomness::{has_mixed_run, has_random_run};
use super::references::{is_literal, starts_with_slot};
use crate::document::url::UrlParts;
use crate::knowledge::code;

/// How further vendors begin their tokens. An ordinary name may begin so too.
const TOKEN_PREFIXES: &str = "AGE-SECRET-KEY- GOCSPX- NRAK- SG. dapi dckr_pat_ dop_v1_ dp.st. glc_ glrt- glsa_ gsk_ \
    hf_ hvb. hvs. lin_api_ npm_ pypi- sb_secret_ sbp_ shpat_ sk- sk_ sntrys_ xai- ya29.";

/// The byte ranges of probable tokens: those of known vendors, JWTs, and the secret part of a URL.
pub(crate) fn find_tokens(text: &str) -> Vec<Range<usize>> {
    let words = long_words(text, |byte| byte.is_ascii_alphanumeric() || b"_-.".contains(&byte));
    let mut found: Vec<_> = words.filter(|range| is_token(&text[range.clone()])).collect();
    if text.contains("://") {
        for word in long_words(text, |byte| byte.is_ascii_graphic() && !b"\"'`,<>()".contains(&byte)) {
            let url = UrlParts::split(&text[word.clone()]);
            let start = word.end - url.rest.len();
            found.extend(find_url_token(url).map(|range| start + range.start..start + range.end));
        }
    }
    found
}

/// The runs of such bytes that are long enough for a token. `belongs` must accept only ASCII.
fn long_words(text: &str, belongs: fn(u8) -> bool) -> impl Iterator<Item = Range<usize>> {
    let mut next = 0;
    text.as_bytes()
        .split(move |byte| !belongs(*byte))
        .filter_map(move |word| {
            let start = next;
            next += word.len() + 1;
            (word.len() >= 13).then_some(start..start + word.len())
        })
}

fn is_token(word: &str) -> bool {
    let is_jwt = word.starts_with("eyJ") && word.matches('.').count() >= 2;
    is_jwt
        || key_material(word).is_some()
        || has_mixed_run(word, 16) && TOKEN_PREFIXES.split(' ').any(|prefix| word.starts_with(prefix))
}

/// A token in place of the user, or the path of a webhook. The range is within `url.rest`.
fn find_url_token(url: UrlParts<'_>) -> Option<Range<usize>> {
    url.scheme?;
    let authority = url.authority();
    if let Some((user, _)) = authority.split_once('@') {
        let user = user.split(':').next()?;
        return has_mixed_run(user, 16).then_some(0..user.len());
    }
    let path = url.rest[authority.len()..].strip_prefix('/')?;
    // Whoever has the address of a heartbeat can keep its alarm quiet.
    let is_heartbeat = ["hc-ping.com", "nosnch.in", "cronitor.link"].contains(&authority) && has_mixed_run(path, 8);
    let is_secret = is_heartbeat
        || url.rest.contains("hook") && has_mixed_run(path, 12)
        || path.starts_with("bot") && has_random_run(path);
    is_secret.then_some(authority.len() + 1..url.rest.len())
}

/// Prefilter for [`key_material`]: every credential that it detects contains one of these.
const MARKERS: [&str; 23] = [
    "PRIVATE KEY-----",
    "AKIA",
    "ASIA",
    "ghp_",
    "gho_",
    "ghu_",
    "ghs_",
    "ghr_",
    "github_pat_",
    "sk_live_",
    "sk_test_",
    "rk_live_",
    "whsec_",
    "sk-",
    "glpat-",
    "xoxb-",
    "xoxp-",
    "xoxa-",
    "xapp-",
    "AIza",
    "hooks.slack.com/services/T",
    "://",
    "-----BEGIN ",
];

/// One pass over a text for all marks, instead of one for each. Leftmost matching lets the search use SIMD.
static MARKER_SEARCH: LazyLock<Option<AhoCorasick>> = LazyLock::new(|| {
    AhoCorasick::builder()
        .match_kind(MatchKind::LeftmostFirst)
        .build(MARKERS)
        .ok()
});

/// The lines of a text that hold key material: their number, from 1, and what it is.
pub(crate) fn lines_with_key_material(text: &str) -> Vec<(u32, &'static str)> {
    let Some(marked) = MARKER_SEARCH.as_ref() else {
        return Vec::new();
    };
    let mut found = Vec::new();
    let mut seen = 0;
    let mut counted = 0;
    let mut number = 1u32;
    for mark in marked.find_iter(text) {
        if mark.start() < seen {
            continue;
        }
        let start = text[..mark.start()].rfind('\n').map_or(0, |at| at + 1);
        let end = text[mark.start()..]
            .find('\n')
            .map_or(text.len(), |at| mark.start() + at);
        number += text[counted..start].matches('\n').count() as u32;
        seen = end;
        counted = start;
        found.extend(key_material(&text[start..end]).map(|what| (number, what)));
    }
    found
}

/// The kind of key, token or password in a line, if it unmistakably has one.
pub(crate) fn key_material(line: &str) -> Option<&'static str> {
    if MARKER_SEARCH.as_ref().is_some_and(|marked| !marked.is_match(line)) {
        return None;
    }
    let run = |prefix: &str, least: usize, dashes: bool| {
        line.match_indices(prefix).any(|(at, _)| {
            let before = line[..at]
                .chars()
                .next_back()
                .is_none_or(|c| !c.is_ascii_alphanumeric());
            let rest = line[at + prefix.len()..].bytes();
            let fits = |b: &u8| b.is_ascii_alphanumeric() || *b == b'_' || (dashes && *b == b'-');
            before && rest.take_while(fits).count() >= least
        })
    };
    if line.contains("-----BEGIN ") && line.contains("PRIVATE KEY-----") {
        Some("a private key")
    } else if run("AKIA", 16, false) || run("ASIA", 16, false) {
        Some("an AWS access key")
    } else if ["ghp_", "gho_", "ghu_", "ghs_", "ghr_", "github_pat_"]
        .iter()
        .any(|prefix| run(prefix, 22, false))
    {
        Some("a GitHub token")
    } else if ["sk_live_", "sk_test_", "rk_live_", "whsec_"]
        .iter()
        .any(|prefix| run(prefix, 16, false))
        || ["sk-ant-", "sk-proj-", "sk-svcacct-", "glpat-"]
            .iter()
            .any(|prefix| run(prefix, 16, true))
        || ["xoxb-", "xoxp-", "xoxa-", "xapp-"]
            .iter()
            .any(|prefix| run(prefix, 8, true))
        || run("sk-", 32, false)
        || run("AIza", 35, true)
        || line.contains("hooks.slack.com/services/T")
    {
        Some("a token")
    } else if password_in_url(line) {
        Some("a password in an address")
    } else {
        None
    }
}

/// The kind of credential in a value: key material, or a connection string with a password.
pub(crate) fn in_text(text: &str) -> Option<&'static str> {
    let mut end = 0;
    let connection = |word: &str| {
        end += word.len() + 1;
        let value = word.strip_prefix("password=").or_else(|| word.strip_prefix("pwd="));
        value.is_some_and(|value| {
            let start = end - 1 - value.len();
            is_literal(value.trim_matches(['"', '\'']))
                && !starts_with_slot(text[start..].trim_start_matches(['"', '\'']))
                && !code::is_reference(text, start)
        })
    };
    key_material(text).or_else(|| {
        text.split([' ', ';', '\n', '\t'])
            .any(connection)
            .then_some("a password in a connection string")
    })
}

/// Whether an address on a line has a user with a literal password.
fn password_in_url(line: &str) -> bool {
    line.match_indices("://").any(|(at, _)| {
        let rest = &line[at + 3..];
        let end = rest
            .find(|c: char| c.is_whitespace() || matches!(c, '/' | '"' | '\'' | '?' | ','))
            .unwrap_or(rest.len());
        rest[..end]
            .rsplit_once('@')
            .and_then(|(user, _)| user.split_once(':'))
            .map(|(_, password)| password)
            .filter(|password| !starts_with_slot(password))
            .is_some_and(|password| !password.is_empty() && !password.contains(['$', '{', '<', '*', '%', '(']))
    })
}
