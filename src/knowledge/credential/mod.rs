//! The credential detector of all commands. `secrets` applies it to lines of text.
//!
//! It has two levels. A *certain* credential ([`is_credential_name`], [`in_text`]) is an error in a blueprint and in a
//! rendered file. That level must not grow, or valid blueprints would stop rendering. A *probable* one (`may_hold_…`)
//! gets a warning, stays out of an import and is masked in every output.

mod forms;
mod names;
mod randomness;
mod references;

pub(crate) use forms::find_tokens;
#[cfg(test)]
pub(crate) use forms::key_material;
pub(crate) use forms::{in_text, lines_with_key_material};
pub(crate) use names::is_credential_name;
use names::{NameEvidence, weigh_name};
pub(crate) use names::{SettingOwner, has_credential_stem, is_secret_name_field, is_stand_in_name};
use randomness::{has_mixed_classes, has_mixed_run, has_random_run};
pub(crate) use references::{is_literal, is_placeholder};
pub(crate) use references::{is_plain_word, is_reference, starts_with_slot};

/// Whether a value that starts like a format slot is a password: one in ODBC's braces, or a URL-encoded one.
pub(crate) fn is_escaped_password(value: &str) -> bool {
    let is_encoded = matches!(value.as_bytes(), [b'%', b'2'..=b'7', low, ..] if low.is_ascii_hexdigit());
    is_encoded || !value.starts_with("{{") && !has_credential_stem(value) && has_mixed_run(value, 6)
}

/// Whether the value of a field, setting or option is probably a credential, going by its name.
pub(crate) fn may_hold_credential(name: &str, value: &str) -> bool {
    if !has_credential_stem(name) {
        return false;
    }
    let evidence = if is_secret_name_field(name) {
        NameEvidence::Faint
    } else {
        weigh_name(name)
    };
    let is_call = value.contains(['(', '[']) && !has_random_run(value) && !is_credential_name(name);
    !is_call && fits_evidence(evidence, value)
}

/// Whether an environment variable is probably a credential. Its name is free, so the value alone may decide.
pub(crate) fn may_hold_credential_variable(name: &str, value: &str) -> bool {
    let evidence = weigh_name(name);
    let is_opaque = || {
        value
            .chars()
            .all(|c| c.is_ascii_alphanumeric() || "+/=_-.:~".contains(c))
    };
    let is_generated = evidence != NameEvidence::Harmless && is_opaque() && has_random_run(value);
    fits_evidence(evidence, value)
        || (is_generated || !find_tokens(value).is_empty()) && !value.contains("$(") && !is_reference(value)
}

/// Whether a name alone makes a credential probable.
pub(crate) fn is_probable_name(name: &str) -> bool {
    matches!(weigh_name(name), NameEvidence::Certain | NameEvidence::Strong)
}

/// Whether to mask a value. That costs little, so under a credential's name only what is clearly no secret shows.
pub(crate) fn needs_mask(name: &str, value: &str) -> bool {
    let is_value = || !value.is_empty() && !references::is_certain_reference(value) && !references::is_switch(value);
    // The key of a ConfigMap may be a file: `credentials.ini`.
    let stem = name.rsplit_once('.').map_or(name, |(stem, _)| stem);
    let is_named = || is_probable_name(name) || is_credential_name(stem);
    has_credential_stem(name) && (is_named() && is_value() || may_hold_credential(name, value))
}

/// The less a name says, the more its value must look generated.
fn fits_evidence(evidence: NameEvidence, value: &str) -> bool {
    // A generated password may start with any character.
    let is_value = || {
        is_literal(value) || has_mixed_classes(value) && !value.contains(['(', '{', ':', '.']) && !is_reference(value)
    };
    let is_word = || is_value() && !value.trim_end().contains(char::is_whitespace);
    match evidence {
        NameEvidence::Certain => is_value(),
        NameEvidence::Strong => value.len() >= 4 && is_value(),
        NameEvidence::Login => is_word() && (value.contains([':', '/']) || has_mixed_run(value, 8)),
        NameEvidence::Weak => is_word() && (has_mixed_run(value, 8) || value.len() >= 8 && has_mixed_classes(value)),
        NameEvidence::Faint => is_word() && has_mixed_run(value, 20),
        NameEvidence::Absent | NameEvidence::Harmless => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_are_judged_by_whole_words_at_their_end() {
        for name in [
            "PGPASSWORD",
            "DB_PASSWORD",
            "dbPassword",
            "API_KEY",
            "SMTP_PASS",
            "SESSION_TOKEN",
            "CLIENT_SECRET",
        ] {
            assert!(is_credential_name(name), "{name}");
        }
        for name in [
            "TOKEN_URL",
            "MAX_TOKENS",
            "MAX_TOKEN",
            "PASSWORD_MIN",
            "PASSWORD_FILE",
            "SECRET_NAME",
            "TOKEN_TTL",
            "ROUTING_KEY",
            "PWD",
            "GOOGLE_APPLICATION_CREDENTIALS",
            "initial-cluster-token",
            "password_encryption",
            "BYPASS",
        ] {
            assert!(!is_credential_name(name), "{name}");
        }
    }

    #[test]
    fn key_material_is_known_by_its_form() {
        for text in [
            "sk_live_abcdefghijklmnop1234",
            "sk-ant-api03-abcdefgh-ijklmnop",
            "AKIAIOSFODNN7EXAMPLE",
            "postgres://app:hunter2@db/app",
            "host=db password=hunter2",
        ] {
            assert!(in_text(text).is_some(), "{text}");
        }
        for text in [
            "postgres://app:$(PASSWORD)@db/app",
            "disk-usage",
            "password=$PASSWORD",
            "https://a.example/b:c@d",
        ] {
            assert!(in_text(text).is_none(), "{text}");
        }
    }

    #[test]
    fn references_slots_and_switches_are_no_credentials() {
        for value in [
            "arn:aws:secretsmanager:us-east-2:204817395516:secret:shop/db-Qx7TzA",
            "vault:kv/data/shop#db",
            "op://Shop/Database/password",
            "projects/204817395516/secrets/db/versions/3",
            "https://shop.vault.azure.net/secrets/db",
            "@Microsoft.KeyVault(VaultName=shop;SecretName=db)",
            "/run/secrets/db",
            "secrets/db.key",
            "prod/shop/db",
            "/Prod/Db1/password",
            r"C:\Secrets\db",
            "env:SHOP_DB",
            "{password}",
            "{Password}",
            "{DB_PASSWORD_2}",
            "ENC(c2hvcA==)",
            "1",
            "same-origin",
        ] {
            assert!(
                !is_literal(value) && !may_hold_credential_variable("DB_PASSWORD", value),
                "{value}"
            );
        }
        for value in ["@MySecretPass@", "[SuperSecret]", "__TopSecret__", "{secret123}"] {
            assert!(is_literal(value), "{value}");
        }
        for value in [
            "admin/hunter",
            "{Tr0ub4dor}",
            "{horse}",
            "[hunter2]",
            "12",
            "red/horse/lamp",
            "env:hunter2",
        ] {
            assert!(is_literal(value), "{value}");
        }
    }

    #[test]
    fn a_connection_text_with_a_slot_has_no_password() {
        let is_found =
            |text: &str| in_text(text).is_some() || !crate::knowledge::secrets::find_in_text(text).is_empty();
        for form in [
            "host=db password=# user=a",
            "pwd='#';uid=a",
            "password=#,ssl=true",
            "postgres://a:#@db/shop",
        ] {
            for slot in [
                "{password}",
                "{0}",
                "${X}",
                "$(X)",
                "%s",
                "%(pw)s",
                "<password>",
                "[YOUR-PASSWORD]",
            ] {
                assert!(!is_found(&form.replace('#', slot)), "{form} with {slot}");
            }
            assert!(in_text(&form.replace('#', "hunter2")).is_some(), "{form}");
        }
        for text in [
            "postgres://a:%23horse@db/shop",
            "Uid=a;Pwd={Xk9;mQ2vLp};",
            "Uid=a;Password=%Xk9mQ2vLp;",
        ] {
            let found = crate::knowledge::secrets::find_in_text(text);
            let rest = found.last().map(|range| &text[range.end..]);
            assert!(matches!(rest, Some("@db/shop" | ";")), "{text}: {found:?}");
        }
        for text in ["pwd={Tr0ub4dor};uid=a", "password={password}hunter2"] {
            assert!(in_text(text).is_some(), "{text}");
        }
    }

    #[test]
    fn a_placeholder_is_a_whole_value() {
        for text in ["TODO", "TBD", "tbd", "xxx", "CHANGEME", "<primary-ip>", "Z1234567890"] {
            assert!(is_placeholder(text), "{text}");
        }
        for text in ["todo", "hello <name>", "orders.created", "xx", "TODO list"] {
            assert!(!is_placeholder(text), "{text}");
        }
    }
}
