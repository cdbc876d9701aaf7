//! Values that stand where a credential could, and are none: references, switches and placeholders.

use super::names::has_credential_stem;
use super::randomness::{has_mixed_run, has_random_run};

/// How the address in a secret store begins, or an encrypted value.
const STORE_PREFIXES: &str = "ENC[ ENC( {cipher} arn: aws:secretsmanager: awskms:// awssm:// azurekeyvault:// \
    bao: berglas:// gcp:secretmanager: gcpkms:// keyvault: keyvaultref: op:// ref+ secretmanager: secretsmanager: \
    sm:// ssm: vault:";
const FILE_EXTENSIONS: [&str; 10] = ["conf", "crt", "env", "jks", "json", "p12", "pem", "txt", "yaml", "yml"];
/// Directories and mounts of Vault with which a relative path to a secret begins.
const SECRET_DIRECTORIES: [&str; 9] = [
    ".secrets", "certs", "config", "keys", "kv", "secret", "secrets", "ssl", "tls",
];

/// Whether a whole value only says where a secret is, or where it goes: in a variable, a secret store or a file.
pub(crate) fn is_reference(text: &str) -> bool {
    is_expansion(text) || is_store_address(text) || is_file_path(text) || strip_slot(text) == Some("")
}

/// Whether a reference cannot be a password too, as `Summer2024.txt` or `<secret>` can.
pub(super) fn is_certain_reference(text: &str) -> bool {
    is_expansion(text) || is_store_address(text) || text.contains(['/', '\\']) && is_file_path(text)
}

/// Whether a text begins with a slot that a program fills in, and the value ends there: `{password}&ssl=true`.
pub(crate) fn starts_with_slot(text: &str) -> bool {
    let ends_value = |c: char| c.is_whitespace() || "&,;@)]}\"'\\".contains(c);
    strip_slot(text).is_some_and(|rest| rest.chars().next().is_none_or(ends_value))
}

/// The text behind a leading slot: `{password}`, `{0}`, `%s`, `%(password)s`, `<password>`, `[YOUR-PASSWORD]`.
fn strip_slot(text: &str) -> Option<&str> {
    const MAX_SLOT_BYTES: usize = 80;
    const MARKS: [(&str, &str); 9] = [
        ("{", "}"),
        ("#{", "}"),
        ("%{", "}"),
        ("%(", ")s"),
        ("%", "%"),
        ("<", ">"),
        ("[", "]"),
        ("@", "@"),
        ("__", "__"),
    ];
    // ODBC puts real passwords into braces, so the inside must read as the name of one.
    let is_name = |name: &str| {
        // People choose passwords such as `TopSecret`. Of names in that case, only `Password` and `DbPassword` pass.
        let is_capitalized = name.starts_with(char::is_uppercase) && name.contains(char::is_lowercase);
        let plain = name.to_ascii_lowercase();
        name.chars().all(|c| c.is_ascii_alphanumeric() || "_.- ".contains(c))
            && (!is_capitalized || ["password", "pwd"].contains(&plain.trim_start_matches("db")))
            && has_credential_stem(name)
            && !has_mixed_run(name, 4)
    };
    let named = MARKS.iter().find_map(|(open, close)| {
        let inside = text.strip_prefix(open)?;
        let (name, _) = inside[..inside.floor_char_boundary(MAX_SLOT_BYTES)].split_once(close)?;
        let rest = &inside[name.len() + close.len()..];
        let is_position = *open == "{" && name.len() <= 2 && name.bytes().all(|b| b.is_ascii_alphanumeric());
        (is_position || is_name(name)).then_some(rest)
    });
    named.or_else(|| {
        ["%s", "%v", "?", ":password"]
            .iter()
            .find_map(|slot| text.strip_prefix(slot))
    })
}

/// `${NAME:-default}` is none, because the default may be the password.
fn is_expansion(text: &str) -> bool {
    let inside = |start: &str, end: &str| text.strip_prefix(start)?.strip_suffix(end);
    let is_name = |name: &str| name.chars().all(|c| c.is_ascii_alphanumeric() || "_.-".contains(c));
    let is_capitals = |name: &str| is_name(name) && !name.contains(char::is_lowercase) && !has_mixed_run(name, 8);
    inside("$(", ")").or_else(|| inside("${", "}")).is_some_and(is_name)
        || inside("$", "").or_else(|| inside("env:", "")).is_some_and(is_capitals)
        || inside("{{", "}}")
            .or_else(|| inside("${{", "}}"))
            .is_some_and(|inner| !inner.contains("}}"))
}

fn is_store_address(text: &str) -> bool {
    let is_google = text.starts_with("projects/") && (text.contains("/secrets/") || text.contains("/cryptoKeys/"));
    let is_azure = text.starts_with("https://")
        && [".vault.azure.net/", ".vault.azure.cn/", ".vault.usgovcloudapi.net/"]
            .iter()
            .any(|it| text.contains(it));
    let is_app_setting = text.starts_with("@Microsoft.KeyVault(") && text.ends_with(')');
    // `vault:password@host` is a login, and a query may carry a token.
    (is_google || is_azure || STORE_PREFIXES.split(' ').any(|prefix| text.starts_with(prefix)))
        && !text.contains([' ', '\n', '@', '?'])
        || is_app_setting
}

/// One word behind a slash may be a password, and Base64 has slashes too.
fn is_file_path(text: &str) -> bool {
    if let [drive, b':', b'\\', ..] = text.as_bytes()
        && drive.is_ascii_alphabetic()
    {
        return is_file_path(&text[2..].replace('\\', "/").replacen('/', "./", 1));
    }
    let path = text
        .strip_prefix("file:")
        .map_or(text, |path| path.strip_prefix("//").unwrap_or(path));
    let top = path.strip_prefix('/').and_then(|rest| rest.split_once('/'));
    // The paths of AWS's Parameter Store often have capitals: `/Prod/Shop/password`.
    let is_parameter = path.rsplit('/').next().is_some_and(has_credential_stem) && !has_mixed_run(path, 6);
    let is_path = top.is_some_and(|(top, _)| !top.is_empty() && (!top.contains(char::is_uppercase) || is_parameter))
        || ["./", "../", "~/"].iter().any(|start| path.starts_with(start))
        || path
            .rsplit_once('.')
            .is_some_and(|(_, extension)| FILE_EXTENSIONS.contains(&extension));
    is_path
        && path.chars().all(|c| c.is_ascii_alphanumeric() || "/._-~".contains(c))
        && !has_mixed_run(path, 20)
        && !has_random_run(&path.replace('/', ""))
        || is_relative_path(path)
}

/// `secrets/db.key`, `prod/shop/db` or `secret/data/db#password`. With one slash, `admin/hunter` is a login.
fn is_relative_path(text: &str) -> bool {
    let Some((top, rest)) = text.split_once('/') else {
        return false;
    };
    let is_word = |part: &str| {
        !part.is_empty()
            && part
                .chars()
                .all(|c| c.is_ascii_lowercase() || c.is_ascii_digit() || "._-".contains(c))
            && !has_mixed_run(part, 6)
    };
    // A passphrase may have slashes between its words.
    let is_named = has_credential_stem(text) || ["dev", "prod", "production", "staging"].contains(&top);
    (SECRET_DIRECTORIES.contains(&top) || rest.contains('/') && is_named) && text.split(['/', '#']).all(is_word)
}

/// Whether a value turns something on or off, or is one of the modes of `credentials` in a browser's `fetch`.
pub(super) fn is_switch(text: &str) -> bool {
    const WORDS: &str = "0 1 always auto disable disabled enable enabled f false include n never no none off omit on \
        optional required same-origin t true y yes";
    WORDS.split(' ').any(|word| text.eq_ignore_ascii_case(word))
}

/// Whether a text is a literal value, rather than empty or a reference, URL, template or switch.
pub(crate) fn is_literal(text: &str) -> bool {
    !text.is_empty()
        && !text.starts_with(['/', '$', '%', '<', '*'])
        && !["$(", "${", "{{", "://"].iter().any(|part| text.contains(part))
        && !is_switch(text)
        && !is_reference(text)
}

/// Whether a whole value is an unfilled placeholder. Lower-case `todo`, and `<name>` inside a sentence, are not.
pub(crate) fn is_placeholder(text: &str) -> bool {
    const WORDS: [&str; 8] = [
        "CHANGE_ME",
        "CHANGEME",
        "CHANGE-ME",
        "REPLACE_ME",
        "REPLACEME",
        "REPLACE-ME",
        "FIXME",
        "TBD",
    ];
    let angle = text
        .strip_prefix('<')
        .and_then(|rest| rest.strip_suffix('>'))
        .is_some_and(|inner| {
            inner.starts_with(|c: char| c.is_ascii_alphabetic())
                && inner
                    .chars()
                    .all(|c| c.is_ascii_alphanumeric() || matches!(c, '-' | '_' | '.' | ' '))
        });
    angle
        || (text.len() >= 3 && text.bytes().all(|b| b.eq_ignore_ascii_case(&b'X')))
        || WORDS.iter().any(|word| text.eq_ignore_ascii_case(word))
        || text == "TODO"
        || text.starts_with("Z123456")
}

/// Whether a placeholder is also a word that programs take as an argument: `grep TODO`.
pub(crate) fn is_plain_word(text: &str) -> bool {
    ["TODO", "FIXME", "TBD", "XXX"]
        .iter()
        .any(|word| text.eq_ignore_ascii_case(word))
}
