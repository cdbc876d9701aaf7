//! INI files: sections, options that the program knows, none twice. PgBouncer refuses an unknown option, pgBackRest
//! only warns and goes on without it.

use std::collections::BTreeMap;

use super::Fault;
use super::known::{self, PGBACKREST, PGBOUNCER, PGBOUNCER_DATABASE};

/// An option: line, section, name, value.
pub(crate) struct IniEntry<'a> {
    pub line: u32,
    pub section: &'a str,
    pub key: &'a str,
    pub value: &'a str,
}

/// The options of a file, in order, with what is wrong about its form.
pub(crate) fn read_entries(text: &str) -> (Vec<IniEntry<'_>>, Vec<Fault>) {
    let (entries, mut faults, duplicate_sections) = parse_entries(text);
    faults.extend(duplicate_sections);
    faults.sort_by_key(|fault| fault.line);
    (entries, faults)
}

pub(crate) fn duplicate_sections(text: &str) -> Vec<Fault> {
    parse_entries(text).2
}

/// Returns the options, the faults of single lines and options, and those of repeated sections.
fn parse_entries(text: &str) -> (Vec<IniEntry<'_>>, Vec<Fault>, Vec<Fault>) {
    let mut entries = Vec::new();
    let mut faults = Vec::new();
    let mut duplicates = Vec::new();
    let mut section = "";
    let mut seen: BTreeMap<(&str, &str), u32> = BTreeMap::new();
    let mut sections: BTreeMap<&str, u32> = BTreeMap::new();
    for (number, line) in text.lines().enumerate() {
        let number = number as u32 + 1;
        let content = line.trim();
        if content.is_empty() || content.starts_with(['#', ';']) {
            continue;
        }
        if let Some(name) = content.strip_prefix('[') {
            match name.strip_suffix(']') {
                Some(name) if !name.is_empty() && !name.contains(['[', ']']) => section = name,
                _ => faults.push(Fault::at(number, format!("invalid section header: {content}"))),
            }
            if let Some(first) = sections.insert(section, number) {
                let message = format!("the section [{section}] appears twice, first on line {first}");
                duplicates.push(Fault::at(number, message));
            }
            continue;
        }
        let Some((key, value)) = content.split_once('=') else {
            faults.push(Fault::at(
                number,
                format!("this line is neither a section nor an option: {content}"),
            ));
            continue;
        };
        let key = key.trim();
        let value = value.trim();
        if section.is_empty() {
            faults.push(Fault::at(number, format!("`{key}` appears before the first section")));
        }
        if let Some(first) = seen.insert((section, key), number)
            && !is_repeatable(key)
        {
            faults.push(Fault::at(
                number,
                format!("`{key}` appears twice in [{section}], first on line {first}"),
            ));
        }
        entries.push(IniEntry {
            line: number,
            section,
            key,
            value,
        });
    }
    (entries, faults, duplicates)
}

/// Options of pgBackRest that may be given several times.
fn is_repeatable(key: &str) -> bool {
    let lists = [
        "annotation",
        "db-exclude",
        "db-include",
        "exclude",
        "link-map",
        "recovery-option",
        "tablespace-map",
        "tls-server-auth",
    ];
    lists.contains(&key) || key.ends_with("-storage-tag")
}

/// Checks pgbouncer.ini.
pub(crate) fn verify_pgbouncer(text: &str) -> Vec<Fault> {
    let (entries, mut faults) = read_entries(text);
    let value = |key: &str| {
        entries
            .iter()
            .find(|e| e.section == "pgbouncer" && e.key == key)
            .map(|e| e.value)
    };
    for entry in &entries {
        let mut report = |message: String| faults.push(Fault::at(entry.line, message));
        match entry.section {
            "pgbouncer" if !known::contains_word(PGBOUNCER, entry.key) => {
                report(format!(
                    "PgBouncer has no option `{}`{}",
                    entry.key,
                    known::spelling_hint(&[PGBOUNCER], entry.key)
                ));
            }
            "pgbouncer"
                if entry.value.is_empty()
                    && !matches!(
                        entry.key,
                        "server_reset_query" | "server_check_query" | "unix_socket_dir"
                    ) =>
            {
                report(format!("`{}` has no value", entry.key));
            }
            "databases" => {
                for word in split_words(entry.value) {
                    let key = word.split('=').next().unwrap_or_default();
                    if !word.contains('=') || !known::contains_word(PGBOUNCER_DATABASE, key) {
                        report(format!(
                            "`{key}` is not an allowed connection parameter{}",
                            known::spelling_hint(&[PGBOUNCER_DATABASE], key)
                        ));
                    }
                }
            }
            "pgbouncer" | "users" | "peers" => {}
            other => report(format!("PgBouncer has no section [{other}]")),
        }
    }
    if !entries.iter().any(|entry| entry.section == "databases") {
        faults.push(Fault::at(
            1,
            "[databases] is empty, so clients cannot connect to any database",
        ));
    }
    if value("auth_type").is_some_and(|kind| kind == "any" || kind == "trust") {
        faults.push(Fault::at(1, "auth_type lets anyone log in without a password"));
    }
    faults
}

/// The words of a connection string; quotes hold blanks together.
pub(crate) fn split_words(text: &str) -> Vec<&str> {
    let mut words = Vec::new();
    let mut start = None;
    let mut quoted = false;
    for (at, c) in text.char_indices() {
        match c {
            '\'' => {
                quoted = !quoted;
                start = start.or(Some(at));
            }
            c if c.is_whitespace() && !quoted => words.extend(start.take().map(|from: usize| &text[from..at])),
            _ => start = start.or(Some(at)),
        }
    }
    words.extend(start.map(|from| &text[from..]));
    words
}

/// Checks pgbackrest.conf.
pub(crate) fn verify_pgbackrest(text: &str) -> Vec<Fault> {
    let (entries, mut faults) = read_entries(text);
    let mut stanzas = 0;
    for entry in &entries {
        let generic = mask_index(entry.key);
        if !known::contains_word(PGBACKREST, &generic) {
            let hint = known::spelling_hint(&[PGBACKREST], &generic);
            faults.push(Fault::at(
                entry.line,
                format!("pgBackRest has no option `{}` and would ignore it{hint}", entry.key),
            ));
        }
        if entry.value.is_empty() {
            faults.push(Fault::at(entry.line, format!("`{}` has no value", entry.key)));
        }
        stanzas += usize::from(entry.section.split(':').next() != Some("global") && generic == "pg#-path");
    }
    let repository = entries
        .iter()
        .any(|e| e.section == "global" && mask_index(e.key).starts_with("repo#-"));
    if !repository {
        faults.push(Fault::at(1, "no repository is configured, so backups cannot be stored"));
    }
    if stanzas == 0 {
        faults.push(Fault::at(1, "no stanza names the data directory of a server"));
    }
    faults
}

/// An option with `#` for its number: `repo2-path` is `repo#-path`.
fn mask_index(key: &str) -> String {
    for prefix in ["repo", "pg"] {
        if let Some(rest) = key.strip_prefix(prefix) {
            let digits = rest.bytes().take_while(u8::is_ascii_digit).count();
            if digits > 0 && rest[digits..].starts_with('-') {
                return format!("{prefix}#{}", &rest[digits..]);
            }
        }
    }
    key.to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn first_fault(faults: Vec<Fault>) -> String {
        faults
            .into_iter()
            .next()
            .map(|f| format!("{}: {}", f.line, f.message))
            .unwrap_or_default()
    }

    #[test]
    fn invalid_pgbouncer_options_are_rejected() {
        let good =
            "[databases]\na = host=h port=5432 connect_query='select 1'\n[pgbouncer]\nauth_type = scram-sha-256\n";
        assert_eq!(first_fault(verify_pgbouncer(good)), "");
        assert_eq!(
            first_fault(verify_pgbouncer(&good.replace("auth_type", "auth_typ"))),
            "4: PgBouncer has no option `auth_typ`; did you mean `auth_type`?"
        );
        assert_eq!(
            first_fault(verify_pgbouncer(&format!("{good}auth_type = md5\n"))),
            "5: `auth_type` appears twice in [pgbouncer], first on line 4"
        );
        assert!(
            first_fault(verify_pgbouncer(&good.replace("port=", "password=")))
                .starts_with("2: `password` is not an allowed")
        );
    }

    #[test]
    fn unknown_pgbackrest_options_are_rejected() {
        let good = "[global]\nrepo1-path=/b\nrepo2-s3-bucket=x\n[main]\npg1-path=/d\n";
        assert_eq!(first_fault(verify_pgbackrest(good)), "");
        assert!(
            first_fault(verify_pgbackrest(&good.replace("repo1-path", "repo1-pth")))
                .contains("did you mean `repo#-path`?")
        );
        assert!(
            first_fault(verify_pgbackrest(&good.replace("repo2-s3-bucket", "repo1-s3-key")))
                .contains("no option `repo1-s3-key`")
        );
    }
}
