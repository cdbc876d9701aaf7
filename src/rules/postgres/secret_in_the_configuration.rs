//! A configuration file contains a secret in clear text.
//!
//! # What it finds
//! A literal value at a key for a credential: `password` in patroni.yml; `password=` in a connection string of patroni.yml,
//! postgresql.conf or pgbouncer.ini; a key, token or passphrase of a repository in pgbackrest.conf; `requirepass`, `masterauth`,
//! `sentinel auth-pass` or a password of `user` in redis.conf or sentinel.conf, unless the file contains only secrets; a
//! receiver's key, token, password or secret address in alertmanager.yml. References such as `${PASSWORD}` and `{{ password }}`
//! are not reported. Neither are password hashes, placeholders (`replace-me`) and the values of a Secret.
//! A trivial password (`postgres`, `123abc`) usually belongs to a test setup, so it is reported as info, once per file.
//! The same applies to a password that only names its purpose (`cache_password_1`). With mixed case, a symbol or a year
//! (`MyPassword2024`), or beside another word (`shop@admin1`), it may be in use, so the finding is a warning.
//! A short word in lower case, with or without `123`, is a warning too: no generator makes it. So is a trivial password in Base64,
//! and any password of fewer than eight characters, or one that equals the `user` of its connection string.
//! A webhook URL without any `/` is a placeholder, in whatever language it is written.
//! An S3 access key ID is an info, and so is a guide's sample key.
//! A provider's token, key or webhook URL without a run of random characters is also an info.
//! The rule skips encrypted values (`ENC[…]`), references to a secret store (`vault:…`, `op://…`), names such as `SMTP_LOGIN`,
//! URLs without a token (`https://slack.com/api/…`), and the `routing_key` of VictorOps, which names a team.
//!
//! # Why it matters
//! Anyone who can read the file, its repository or a backup of either has the password. You cannot rotate it in one place, so it
//! tends to stay unchanged.
//!
//! # Example
//! ```yaml
//! postgresql:
//!   authentication:
//!     superuser: {username: postgres, password: s3cret}
//! ```
//!
//! # Fix
//! Remove the secret and pass it in an environment variable (`PATRONI_SUPERUSER_PASSWORD`, `PGBACKREST_REPO1_CIPHER_PASS`), a
//! passfile or an `auth_file`. For Redis, use an `aclfile` or a file that redis.conf includes. For Alertmanager, use files
//! (`routing_key_file`, `api_url_file`, `password_file`). Then rotate the secret, because it has been exposed.
//!
//! # Source
//! R-PG-22 (good practice); Patroni, docs/ENVIRONMENT.rst; pgBackRest, configuration; Redis, ACL; Alertmanager,
//! configuration (`<secret>`).

use crate::blueprint::credential::{self, SettingOwner};
use crate::document::node::Entry;
use crate::document::url::UrlParts;
use crate::document::{Node, NodeKind};
use crate::rules::prelude::*;
use crate::scan::decode_base64;
use crate::scan::mounts::find_holder;
use crate::scan::placeholders::is_variable_name;

pub(crate) static RULE: Rule = Rule {
    id: "PG022",
    name: "secret-in-the-configuration",
    group: Group::Postgres,
    level: Level::Error,
    security: true,
    fields: &[],
    check: Check::Files(|view, findings| check_with(PREMISES, find_literal_secrets, view, findings)),
};

const PREMISES: &[Premise] = &[Premise::Text];

fn find_literal_secrets(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    for kind in [
        Kind::Patroni,
        Kind::Postgres,
        Kind::Pgbouncer,
        Kind::Pgbackrest,
        Kind::Redis,
        Kind::Sentinel,
        Kind::Alertmanager,
    ] {
        for tree in files
            .of(kind)
            .filter(|tree| !is_only_secrets(tree, kind) && !is_inside_secret(tree, files))
        {
            let mut found = Vec::new();
            find_secrets_in(tree, "", kind, &mut found);
            // Report only one trivial secret per file.
            let mut reported = false;
            found.retain(|finding| finding.level != Level::Info || !std::mem::replace(&mut reported, true));
            findings.append(&mut found);
        }
    }
}

/// Whether a file of Redis is the one of its secrets, which redis.conf includes: Redis expands no variables in it.
fn is_only_secrets(tree: &Node, kind: Kind) -> bool {
    kind == Kind::Redis
        && tree
            .map()
            .unwrap_or_default()
            .iter()
            .all(|entry| secret_kind(entry, "", kind).is_some())
}

fn is_inside_secret(tree: &Node, files: &FileSet) -> bool {
    find_holder(files, tree).is_some_and(|object| object.kind() == "Secret")
}

fn find_secrets_in(node: &Node, section: &str, kind: Kind, findings: &mut Vec<Diagnostic>) {
    match &node.kind {
        NodeKind::Map(entries) => {
            for entry in entries {
                if let Some(what) = secret_kind(entry, section, kind) {
                    findings.push(secret_finding(entry, what));
                }
                find_secrets_in(&entry.value, &entry.key, kind, findings);
            }
        }
        NodeKind::List(items) => items
            .iter()
            .for_each(|item| find_secrets_in(item, section, kind, findings)),
        NodeKind::Scalar(_) => {}
    }
}

/// The finding points at the value, so that a report can tell what it must not print.
fn secret_finding(entry: &Entry, what: &'static str) -> Diagnostic {
    let mut finding = RULE
        .finding(
            Place::Span(entry.value.span),
            format!("the file contains {what} at `{}`", entry.key.escape_debug()),
        )
        .label("in clear text")
        .because(
            "anyone who can read the file or its repository has the secret, and you cannot rotate it in one place \
             (R-PG-22)",
        )
        .fix("move it to an environment variable or a separate file, and rotate it because it has been exposed");
    finding.level = entry.value.scalar().map_or(RULE.level, |text| secret_level(&text.text));
    if entry
        .value
        .scalar()
        .is_some_and(|value| is_imitation(entry.key.trim(), &value.text))
    {
        lower(
            &mut finding,
            Level::Info,
            "the value looks like a placeholder or a sample from a guide",
        );
    } else if entry.key.trim().ends_with("-s3-key") {
        lower(
            &mut finding,
            Level::Info,
            "the value only names the key, and is useless without its secret",
        );
    }
    finding
}

/// Whether a value is a published sample, or consists of words where a provider issues random characters.
fn is_imitation(key: &str, text: &str) -> bool {
    // The mark in the sample keys of AWS, and the start of the passphrase in the user guide of pgBackRest.
    const SAMPLES: [&str; 2] = ["EXAMPLE", "zWaf6XtpjIVZ"];
    let is_issued = ["_key", "token", "_url", "api_secret"]
        .iter()
        .any(|end| key.ends_with(end));
    let is_random = |run: &str| {
        let is_mixed = |b: u8| b.is_ascii_digit() || b.is_ascii_uppercase() && run.contains(char::is_lowercase);
        run.len() >= 20 || run.len() >= 8 && run.bytes().skip(1).any(is_mixed)
    };
    // A webhook of Slack ends in random characters, which do not spell this word.
    let last = text
        .rsplit(|c: char| !c.is_ascii_alphanumeric())
        .next()
        .unwrap_or_default()
        .to_ascii_lowercase();
    if key.ends_with("_url") && last.contains("token") && text.contains("/services/") {
        return true;
    }
    SAMPLES.iter().any(|sample| text.contains(sample))
        // People choose a bearer token themselves.
        || is_issued && key != "bearer_token" && !text.split(|c: char| !c.is_ascii_alphanumeric()).any(is_random)
}

/// Describes the secret that an entry contains, if any.
fn secret_kind(entry: &Entry, section: &str, kind: Kind) -> Option<&'static str> {
    let text = entry.value.scalar()?.text.trim();
    let key = entry.key.trim();
    match kind {
        Kind::Pgbackrest => {
            (SettingOwner::Pgbackrest.is_secret_setting(key) && is_literal(text)).then_some("a backup key")
        }
        Kind::Patroni if key == "password" || credential::is_credential_name(key) && credential::is_literal(text) => {
            is_literal(text).then_some("a password")
        }
        Kind::Redis | Kind::Sentinel => is_password(key, text).then_some("a password"),
        Kind::Alertmanager => {
            let address = key == "api_url" && section == "slack_configs";
            let names_team = key == "routing_key" && section == "victorops_configs";
            let fits = !names_team && (!key.ends_with("_url") || may_hold_token(text));
            ((SettingOwner::Alertmanager.is_secret_setting(key) || address) && fits && is_literal(text))
                .then_some("a receiver's secret")
        }
        _ => {
            // A connection string: `host=… password='…'`.
            let (_, behind) = text.split_once("password=")?;
            let word = behind
                .trim_start_matches(['\'', '"'])
                .split([' ', '\'', '"', '&'])
                .next()?;
            is_literal(word).then_some("a password")
        }
    }
}

/// Whether a URL has room for a token. That of Slack's API is public, and a bare host has none.
fn may_hold_token(url: &str) -> bool {
    let rest = UrlParts::split(url).rest.trim_end_matches('/');
    let is_zeros = rest
        .rsplit('/')
        .next()
        .is_some_and(|last| last.len() > 8 && last.bytes().all(|b| b == b'0'));
    url.contains('/')
        && (rest.contains(['?', '@']) || rest.contains('/') && !rest.starts_with("slack.com/api/") && !is_zeros)
}

/// Whether a text is encrypted or hashed, or says where a secret store keeps the secret.
fn is_reference(text: &str) -> bool {
    credential::is_reference(text)
        || text.starts_with("SCRAM-SHA-256$")
        || ["#{", "?{"].iter().any(|start| text.starts_with(start)) && text.trim_end_matches('#').ends_with('}')
        || is_variable_name(text) && text.starts_with('(')
}

/// Whether a directive of Redis or a sentinel holds a password.
fn is_password(key: &str, text: &str) -> bool {
    let literal = |word: &str| is_literal(word.trim_matches(['"', '\'']));
    let words: Vec<&str> = text.split_whitespace().collect();
    match (key.to_ascii_lowercase().as_str(), &words[..]) {
        (name, [word, ..]) if SettingOwner::Redis.is_secret_setting(name) => literal(word),
        ("user", [_, rules @ ..]) => rules.iter().any(|rule| rule.strip_prefix('>').is_some_and(literal)),
        ("sentinel", [what, .., word]) => {
            (what.eq_ignore_ascii_case("auth-pass") && words.len() > 2 || what.eq_ignore_ascii_case("sentinel-pass"))
                && literal(word)
                && !["}}", "%>"].iter().any(|end| word.contains(end))
        }
        _ => false,
    }
}

/// Whether a text is the secret itself, not a reference or a placeholder.
fn is_literal(text: &str) -> bool {
    let marks = ["${", "$(", "{{", "{%", "<%", "%(", "@@"];
    let named = text.starts_with(['$', '<', '*', '%', '@']) || marks.iter().any(|mark| text.contains(mark));
    !text.is_empty() && !named && !is_reference(text) && !is_placeholder(text)
}

/// Matches `SLACK_URL_HERE`, `replace-me` and `https://hooks.example.org/<id>`.
fn is_placeholder(text: &str) -> bool {
    const PLACEHOLDER_WORDS: [&str; 16] = [
        "aqui",
        "change",
        "changeit",
        "changeme",
        "dummy",
        "insert",
        "masked",
        "paste",
        "placeholder",
        "redacted",
        "replace",
        "replaceme",
        "todo",
        "votre",
        "xxx",
        "your",
    ];
    // The name of a variable, also at the end of an address: `…/services/HOOK_SECRET`.
    let last = text.rsplit('/').next().unwrap_or(text);
    if credential::is_stand_in_name(last) {
        return true;
    }
    let text = text.to_ascii_lowercase();
    let mut words = text
        .split(|c: char| !c.is_ascii_alphanumeric())
        .filter(|word| !word.is_empty());
    let is_placeholder_word = |word: &str| {
        PLACEHOLDER_WORDS.contains(&word)
            || word.strip_prefix("your").is_some_and(is_common_words)
            || word.len() > 3 && word.bytes().all(|b| b == b'x')
    };
    let bracketed = text.split_once('<').is_some_and(|(_, behind)| behind.contains('>'));
    // Markers around a word indicate a placeholder: `--token--`, `__password__`.
    let is_gap = ["--", "__"]
        .iter()
        .any(|marker| last.len() > 4 && last.starts_with(marker) && last.ends_with(marker));
    bracketed
        || is_gap
        || text.contains("placeholder")
        || words.clone().any(is_placeholder_word)
        || words.next_back() == Some("here")
}

/// Words that default and test passwords consist of.
const COMMON_WORDS: &str = "abc abcd abcde abcdef access admin api app asdf auth backup bouncer cache cluster db \
    default demo dev example foobared key local login master minio my pass passw0rd passwd password patroni pg \
    postgres pwd qwerty redis rep repl replica replication replicator rewind root secret secure sentinel slave \
    snakeoil some standby strong super test token user vagrant very zalando _ -";

/// Whether a text consists of such words alone.
fn is_common_words(text: &str) -> bool {
    text.is_empty()
        || text.len() <= 64
            && COMMON_WORDS
                .split(' ')
                .filter_map(|word| text.strip_prefix(word))
                .any(is_common_words)
}

/// Whether a password names its purpose, even in leetspeak: `Shop@admin1`, `P@ssw0rd#7`. It is not generated and may
/// protect nothing.
fn is_made_up(text: &str) -> bool {
    let has_common_word = |text: &str| {
        text.contains("password")
            || text.contains("secret")
            || text
                .split(|c: char| !c.is_ascii_lowercase())
                .any(|word| word.len() >= 4 && is_common_words(word))
    };
    // A generated part switches between digits and letters again and again.
    let is_random = text
        .as_bytes()
        .windows(2)
        .filter(|two| two[0].is_ascii_digit() && two[1].is_ascii_alphabetic())
        .count()
        > 3;
    let text = text.to_ascii_lowercase();
    !is_random
        && text.len() <= 32
        && !text.contains("://")
        && (has_common_word(&text) || has_common_word(&text.replace('@', "a").replace('0', "o").replace('3', "e")))
}

/// Rates an exposed secret; easily guessed ones rate lower.
fn secret_level(text: &str) -> Level {
    // A Redis `user` line marks each of its passwords with `>`.
    let of_user = text
        .split_whitespace()
        .skip(1)
        .filter_map(|rule| rule.strip_prefix('>'));
    of_user
        .map(password_level)
        .min()
        .unwrap_or_else(|| password_level(text))
}

fn password_level(text: &str) -> Level {
    // Of a connection string or a line of a sentinel only the password counts.
    let own = match text.split_once("password=") {
        Some((_, behind)) => behind.split_whitespace().next(),
        None => text.split_whitespace().take_while(|word| *word != "#").last(),
    };
    let own = own.unwrap_or(text).trim_matches(['"', '\'']);
    // Ascending digits may also be a prefix: `123abc`.
    let counted = own
        .bytes()
        .zip(*b"1234567890")
        .take_while(|(byte, other)| byte == other)
        .count();
    let stem = own.trim_end_matches(|c: char| c.is_ascii_digit() || matches!(c, '!' | '_' | '-' | '@'));
    let end = own[stem.len()..].trim_start_matches(['_', '-']);
    let counts =
        "1234567890".starts_with(end) || "987654321".ends_with(end) || end.len() == 1 && end.parse::<u8>().is_ok();
    let mixed = stem.contains(char::is_uppercase) && stem.contains(char::is_lowercase);
    let plain = is_common_words(&stem.get(counted..).unwrap_or(stem).to_ascii_lowercase());
    let is_user = text
        .split_whitespace()
        .any(|part| part.strip_prefix("user=") == Some(own));
    match () {
        () if own.len() < 4 || plain && counts && !mixed => Level::Info,
        () if plain && !stem.is_empty() || own.len() < 8 || is_user => Level::Warning,
        () if counts
            && (1..=if end.len() < 3 { 12 } else { 24 }).contains(&stem.len())
            && stem.bytes().all(|b| b.is_ascii_lowercase()) =>
        {
            Level::Warning
        }
        () if is_made_up(own) || decode_base64(own).is_some_and(|text| text.len() >= 4 && is_common_words(&text)) => {
            Level::Warning
        }
        () => RULE.level,
    }
}
