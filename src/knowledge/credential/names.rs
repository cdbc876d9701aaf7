//! Names that credentials go by.

use std::sync::LazyLock;

use aho_corasick::AhoCorasick;

/// Suffixes of the last word of a credential's name. Not whole words, because of libpq's `PGPASSWORD`.
const CREDENTIAL_SUFFIXES: [&str; 10] = [
    "password",
    "passwd",
    "passphrase",
    "secret",
    "token",
    "credential",
    "credentials",
    "apikey",
    "secretkey",
    "accesskey",
];
/// The last two words of a name that holds a credential. `PWD` alone is the working directory, and `KEY` alone is
/// anything.
const CREDENTIAL_PAIRS: [[&str; 2]; 7] = [
    ["api", "key"],
    ["access", "key"],
    ["secret", "key"],
    ["private", "key"],
    ["account", "key"],
    ["service", "key"],
    ["encryption", "key"],
];
/// The last two words of a name that says `token` or `credentials` and means neither: etcd's name for a cluster, the
/// path of a file of Google's libraries, the name or the checksum of a Secret, and the switch of MySQL's images.
const HARMLESS_PAIRS: [[&str; 2]; 9] = [
    ["empty", "password"],
    ["cluster", "token"],
    ["application", "credentials"],
    ["tls", "secret"],
    ["ca", "secret"],
    ["pull", "secret"],
    ["existing", "secret"],
    ["from", "secret"],
    ["checksum", "secret"],
];

/// The words of a name, in lower case: `DB_PASSWORD`, `dbPassword` and `db-password` have the same two.
fn split_words(name: &str) -> Vec<String> {
    let mut words: Vec<String> = Vec::new();
    let mut before = '_';
    for c in name.chars() {
        if c.is_ascii_alphanumeric() {
            let begins = !before.is_ascii_alphanumeric() || (c.is_ascii_uppercase() && before.is_ascii_lowercase());
            match words.last_mut().filter(|_| !begins) {
                Some(word) => word.push(c.to_ascii_lowercase()),
                None => words.push(c.to_ascii_lowercase().to_string()),
            }
        }
        before = c;
    }
    words
}

/// Whether a name denotes a credential. Only its last words count: `TOKEN_URL`, `PASSWORD_MIN` and `MAX_TOKENS` do not.
pub(crate) fn is_credential_name(name: &str) -> bool {
    // Fast path: most names need no splitting.
    let end = name
        .trim_end_matches(|c: char| !c.is_ascii_alphanumeric())
        .to_ascii_lowercase();
    if !CREDENTIAL_SUFFIXES
        .iter()
        .chain(&["key", "pass", "pwd"])
        .any(|word| end.ends_with(word))
    {
        return false;
    }
    let words = split_words(name);
    if words.first().is_some_and(|first| first == "max" || first == "min") {
        return false;
    }
    let ends_with = |pair: &[&str; 2]| words.len() >= 2 && words[words.len() - 2..] == *pair;
    let Some(last) = words.last() else { return false };
    let short = words.len() >= 2 && matches!(last.as_str(), "pass" | "pwd");
    (CREDENTIAL_SUFFIXES.iter().any(|word| last.ends_with(word)) || short || CREDENTIAL_PAIRS.iter().any(ends_with))
        && !HARMLESS_PAIRS.iter().any(ends_with)
}

/// A word of a name counts only if it contains one of these.
const STEMS: &str = "auth bearer cookie cred dsn hmac hook jwt key licen netrc pass pat pepper pin psk pw salt secret \
    seed sig token userlist";
static STEM_SEARCH: LazyLock<Option<AhoCorasick>> = LazyLock::new(|| {
    AhoCorasick::builder()
        .ascii_case_insensitive(true)
        .build(STEMS.split(' '))
        .ok()
});

/// Words that say which credential it is, or how it is stored: `API_TOKEN_PROD`, `password.txt`.
const QUALIFIERS: &str = "b base current dev hex json live new next old plain previous primary prod production raw ro \
    rw secondary stage staging string test txt v value wo";
/// Last words that make a name about a credential, or about something else that looks generated.
const METADATA_WORDS: &str = "age alg algorithm arn audience backend bucket ca cert certificate chars class claim cmd \
    command commit cost count days digest dir domain enabled encoder encoding encryption endpoint env expiration \
    expiry field file fingerprint format hasher header host hours id ids interval issuer iterations len length \
    lifetime limit location max method min minutes mode ms name namespace path pattern policy port prefix provider \
    ref regex region rounds scheme scope seconds sha size strength subject template timeout ttl type uid uri url user \
    username version";
/// Words that mark a key or a digest as public.
const PUBLIC_WORDS: &str = "checksum pub pubkey public publishable site";
/// Words before `key` that make it a credential.
const KEY_KINDS: &str = "app auth cipher hmac jwt license master role session signing";
/// Words that often name a credential, and often something else.
const WEAK_WORDS: &str = "authorization bearer cookie cred creds dsn hmac jwt keys licence license pat pepper salt \
    secrets seed sig signature tokens webhook";

fn is_listed(list: &str, word: &str) -> bool {
    list.split(' ').any(|entry| entry == word)
}

/// How strongly a name says that its value is a credential.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum NameEvidence {
    /// `DB_PASSWORD`
    Certain,
    /// `DB_PW`, `API_TOKEN_PROD`
    Strong,
    /// `NEO4J_AUTH`: a login, or the name of a method.
    Login,
    /// `OPENAI_KEY`, but also `CACHE_KEY`.
    Weak,
    /// `key`, which is usually that of a map.
    Faint,
    Absent,
    /// `TOKEN_TTL`, `CLIENT_ID`
    Harmless,
}

pub(super) fn weigh_name(name: &str) -> NameEvidence {
    if is_credential_name(name) {
        return NameEvidence::Certain;
    }
    if SettingOwner::Redis.is_secret_setting(name) || SettingOwner::Pgbackrest.is_secret_setting(name) {
        return NameEvidence::Strong;
    }
    let words = split_words(name);
    let mut words: Vec<&str> = words
        .iter()
        .map(|word| word.trim_end_matches(char::is_numeric))
        .collect();
    while words
        .pop_if(|word| word.is_empty() || is_listed(QUALIFIERS, word))
        .is_some()
    {}
    let has = |matches: fn(&str) -> bool| words.iter().any(|word| matches(word));
    match words[..] {
        ["max" | "min", ..] => NameEvidence::Harmless,
        [.., last] if is_listed(METADATA_WORDS, last) => NameEvidence::Harmless,
        [.., before, last] if HARMLESS_PAIRS.contains(&[before, last]) => NameEvidence::Harmless,
        _ if has(|word| is_listed(PUBLIC_WORDS, word)) && !has(is_password_word) => NameEvidence::Harmless,
        _ if !has_credential_stem(name) => NameEvidence::Absent,
        _ if is_credential_name(&words.join("_")) || SettingOwner::Alertmanager.is_secret_setting(name) => {
            NameEvidence::Strong
        }
        [.., kind, "key"] if is_listed(KEY_KINDS, kind) => NameEvidence::Strong,
        [.., "redis" | "rediscli", "auth"] | [.., "erlang", "cookie"] | [.., "netrc" | "userlist" | "pin"] => {
            NameEvidence::Strong
        }
        [.., last] if is_password_word(last) => NameEvidence::Strong,
        _ if has(|word| word == "password" || word == "passwd") => NameEvidence::Strong,
        _ if words.contains(&"secret") && words.contains(&"key") => NameEvidence::Strong,
        [.., "auth"] => NameEvidence::Login,
        ["key"] => NameEvidence::Faint,
        _ if has(is_credential_word) => NameEvidence::Weak,
        _ => NameEvidence::Absent,
    }
}

fn is_password_word(word: &str) -> bool {
    ["pass", "passcode", "passwd", "password", "psk", "pw", "pwd"]
        .iter()
        .any(|end| word.ends_with(end))
        && !is_listed("bypass compass multipass overpass", word)
}

fn is_credential_word(word: &str) -> bool {
    is_password_word(word)
        || is_listed(WEAK_WORDS, word)
        || CREDENTIAL_SUFFIXES
            .iter()
            .chain(&["auth", "key"])
            .any(|end| word.ends_with(end))
}

/// A quick test that every text with the name of a credential passes.
pub(crate) fn has_credential_stem(text: &str) -> bool {
    STEM_SEARCH.as_ref().is_none_or(|search| search.is_match(text))
}

/// Whether any word of a text speaks of a credential or a webhook.
fn mentions_credential(text: &str) -> bool {
    split_words(text)
        .iter()
        .any(|word| is_credential_word(word) || word.contains("hook"))
}

/// Whether a value is the name of the variable that should replace it. Other words in capitals may be a passphrase.
pub(crate) fn is_stand_in_name(text: &str) -> bool {
    text.contains('_')
        && text.bytes().all(|byte| byte.is_ascii_uppercase() || byte == b'_')
        && (mentions_credential(text)
            || ["URL", "LOGIN", "SMTP_", "_CODE"]
                .iter()
                .any(|part| text.contains(part)))
}

/// Whether a field of a blueprint or a manifest takes the name of a Secret.
pub(crate) fn is_secret_name_field(name: &str) -> bool {
    matches!(
        name,
        "secret" | "serverTLSSecret" | "serverCASecret" | "clientCASecret" | "replicationTLSSecret"
    )
}

/// A program with secret settings whose names do not say so.
#[derive(Debug, Clone, Copy)]
pub(crate) enum SettingOwner {
    Alertmanager,
    Pgbackrest,
    Redis,
    Terraform,
}

impl SettingOwner {
    pub(crate) fn is_secret_setting(self, name: &str) -> bool {
        let is_special = match self {
            Self::Alertmanager => matches!(name, "routing_key" | "slack_api_url" | "user_key" | "webhook_url"),
            Self::Pgbackrest => ["-azure-key", "-s3-key", "-storage-key"]
                .iter()
                .any(|end| name.ends_with(end)),
            Self::Redis => matches!(name, "masterauth" | "primaryauth" | "requirepass"),
            Self::Terraform => name.strip_suffix("_wo").is_some_and(is_credential_name),
        };
        is_special || is_credential_name(name) && !is_secret_name_field(name)
    }
}
