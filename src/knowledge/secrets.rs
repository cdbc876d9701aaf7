//! Hides credentials in excerpts, because any finding may be printed to a shared log.
//!
//! It works line by line, since a file may have any format or fail to parse. It covers `name: value`, `name = value`,
//! Redis' `name value`, a password in a URL, the value of a variable named on the line above, and all values of a
//! Secret.

use std::ops::Range;
use std::sync::LazyLock;

use aho_corasick::{AhoCorasick, AhoCorasickKind, MatchKind};
use regex_lite::{Match, Regex};

use crate::knowledge::code;
use crate::knowledge::credential::{
    SettingOwner, find_tokens, has_credential_stem, is_credential_name, is_escaped_password, is_reference,
    may_hold_credential, may_hold_credential_variable, starts_with_slot,
};

/// Prepares the search for secret values, of which the longest wins. `None` if they are too large.
pub(crate) fn search_for_values(values: impl IntoIterator<Item = impl AsRef<[u8]>>) -> Option<AhoCorasick> {
    // The default for a few values is a DFA, whose construction is quadratic for a value that repeats itself.
    AhoCorasick::builder()
        .kind(Some(AhoCorasickKind::NoncontiguousNFA))
        .match_kind(MatchKind::LeftmostLongest)
        .build(values)
        .ok()
}

/// Whether a value is unlikely to stand in another text by chance, as a short value or a plain word may.
pub(crate) fn is_distinctive(value: &str) -> bool {
    value.len() >= 16 || value.len() >= 6 && !value.chars().all(char::is_lowercase)
}

/// `name: value` or `name = value`.
static PAIR: LazyLock<Option<Regex>> = LazyLock::new(|| {
    Regex::new(r#"([A-Za-z_][A-Za-z0-9_.-]*)["']?[ \t]*[:=][ \t]*("[^"\n]*"?|'[^'\n]*'?|[^\s,}\]\[{"'][^\s,}\]]*)"#)
        .ok()
});
/// The same inside of other text: of a connection string, a command, a query.
static INNER: LazyLock<Option<Regex>> =
    LazyLock::new(|| Regex::new(r#"([A-Za-z_][A-Za-z0-9_-]*)=([^\s"'&,}\]]+)"#).ok());
/// A later pair of a connection string: `Server=db;Password=…`. ODBC's braces may enclose a `;`.
static LATER: LazyLock<Option<Regex>> =
    LazyLock::new(|| Regex::new(r#"[;?]([A-Za-z_][A-Za-z0-9_-]*)=(\{[^\s{}]*\}|[^\s"'&;]+)"#).ok());
/// The address of MySQL's Go driver.
static MYSQL: LazyLock<Option<Regex>> = LazyLock::new(|| Regex::new(r"\w:([^@\s]+)@(?:tcp|unix)\(").ok());
/// The value of an authorization header, or of a redis-cli or curl option.
static AUTH_ARGUMENT: LazyLock<Option<Regex>> = LazyLock::new(|| {
    Regex::new(concat!(
        r"(?:\b(?:Bearer|Basic)|(?:redis|valkey)-cli\b[^|;&]*?[ \t](?:-a|--pass)",
        r"|curl\b[^|;&]*?[ \t](?:-u|--user))[ \t]+",
        r"([^\s\x22'\x5d}]+)"
    ))
    .ok()
});
/// An option and its argument, in a command or in a list of words.
static SWITCH: LazyLock<Option<Regex>> =
    LazyLock::new(|| Regex::new(r#"--([A-Za-z][\w.-]*)["', \t]+([^-$\s"',\]][^\s"',\]]*)"#).ok());
/// A password in SQL, in a `.netrc`, in an Authorization header of any scheme, or in HAProxy's configuration.
static LOGIN: LazyLock<[Option<Regex>; 4]> = LazyLock::new(|| {
    [
        r"(?i)\s(?:password|identified by)[ \t]+'([^'$%]+)'",
        r"\blogin[ \t]+\S+[ \t]+password[ \t]+(\S+)",
        r#"(?i)\bauthorization["']?[:=][ \t"']*[a-z-]+ ([\w.~+/=-]{8,})"#,
        r#"(?:\bstats[ \t]+auth[ \t]+[^\s:]+:|\binsecure-password[ \t]+)["']?([^\s"']+)"#,
    ]
    .map(|form| Regex::new(form).ok())
});
/// Files whose syntax has no `name = value`: PHP, XML, `.pgpass`, PgBouncer's user list and keepalived. Then Oracle's
/// JDBC address, and commands that take a credential by position.
static POSITIONAL: LazyLock<[Option<Regex>; 7]> = LazyLock::new(|| {
    [
        r#"(?i)\bdefine\([ \t]*["']\w*(?:password|secret|token|_key|_salt)["'],[ \t]*["']([^"']+)"#,
        r"(?i)<[\w-]*(?:password|passphrase|secret|token|apikey)>([^<]+)</",
        r"^[ \t]*[\w.*-]+:(?:[56]43\d|\*):[\w*-]+:[\w*-]+:([^\s:]+)$",
        r#"^[ \t]*"[\w.-]+" "([^"$]+)"$"#,
        r"^[ \t]*auth_pass[ \t]+(\S+)",
        r"\bjdbc:oracle:\w+:\w+/([^@\s]+)@",
        concat!(
            r"\b(?:sshpass -p|(?:docker|podman|helm registry) login\b[^|;&]*? -p|vault login |",
            r#"configure set aws_(?:secret_access_key|session_token)|mc alias set \S+ \S+ \S+ )"#,
            r#"[ "']*([^-$\s"'][^\s"']*)"#
        ),
    ]
    .map(|form| Regex::new(form).ok())
});
/// A password behind `-p`: of a client that takes one there, or beside a user, unless it is a port.
static SHORT_OPTION: LazyLock<[Option<Regex>; 3]> = LazyLock::new(|| {
    const CLIENTS: &str = r"mongo(?:sh|dump|restore|export|import|stat)?|mysql\w*|mariadb[\w-]*|cqlsh|cypher-shell";
    // Behind an option or in a path, the same word names a host or a directory.
    const START: &str = r#"(?:^|[;&|(="'`\[]|bin/|-[a-z]*c\s|-\s|(?:^|\s)[^-\s]\S*\s)\s*"#;
    // SQL may have a semicolon.
    const ARGUMENTS: &str = r#"(?:[^|;&]|\s"[^"]*"|\s'[^']*'|; -\w)*?;?[ \t]"#;
    const VALUE: &str = r#"["']?(\d*[^-$\d\s"':/;|&<>)`\\][^\s"']*)"#;
    [
        format!(r#"{START}(?:{CLIENTS})(?:[ \t]|[ \t]{ARGUMENTS})-p[ \t]*["']?([^-<>|\s"'][^\s"']*)"#),
        format!(r"[ \t](?:-[uU]|--user){ARGUMENTS}-[pP][ \t]+{VALUE}"),
        format!(r"[ \t]-p[ \t]+{VALUE}[^|;&]*?[ \t](?:-u[ \t]|--user)"),
    ]
    .map(|form| Regex::new(&form).ok())
});
/// The passwords of a user of Redis: `>secret`.
static ACL: LazyLock<Option<Regex>> =
    LazyLock::new(|| Regex::new(r"(?i)^[ \t]*user[ \t].*?[ \t][><]((?:.*[ \t][><])?\S+)").ok());
/// The password in an address.
static ADDRESS: LazyLock<Option<Regex>> = LazyLock::new(|| Regex::new(r"://[^/\s:@]*:([^@\s]+(?:@[^@\s/,]+)*)@").ok());

/// Finds credentials in `part`, a range of whole lines. Returns sorted byte ranges of `text`. `data` comes from
/// [`of_secrets`].
pub(crate) fn find(text: &str, part: Range<usize>, data: &[Range<usize>]) -> Vec<Range<usize>> {
    let mut found = Vec::new();
    let Some(lines) = text.get(part.clone()) else {
        return found;
    };
    let mut start = part.start;
    // The line above may name what the first one holds.
    let above = text
        .get(..part.start)
        .and_then(|before| before.trim_end_matches('\n').rsplit('\n').next());
    let mut before = above.unwrap_or_default();
    for line in lines.split_inclusive('\n') {
        let bare = line.trim_end_matches(['\n', '\r']);
        find_in_line(bare, before, start, &mut found);
        if data.iter().any(|range| range.contains(&start)) {
            find_secret_value(bare, start, &mut found);
        }
        before = bare;
        start += line.len();
    }
    found.sort_by_key(|range| (range.start, range.end));
    found
}

/// The literal credentials in a value, sorted and disjoint. Unlike [`find`], it skips code that fetches one.
pub(crate) fn find_in_text(text: &str) -> Vec<Range<usize>> {
    let mut all: Vec<Range<usize>> = Vec::new();
    // A backslash continues a command. The offsets stay the same.
    let mut ranges = find(text, 0..text.len(), &[]);
    if text.contains("\\\n") {
        ranges.extend(find(&text.replace("\\\n", "  "), 0..text.len(), &[]));
        ranges.sort_by_key(|range| (range.start, range.end));
    }
    for found in ranges {
        let start = found.end - text[found.clone()].trim_start_matches(['"', '\'']).len();
        let value = text[start..found.end].trim_end_matches(['"', '\'']);
        // A backslash alone escapes the quote before the value.
        let is_reference = matches!(value, "" | "\\")
            || value.starts_with(['$', '`'])
            || value.starts_with(['{', '%']) && !is_escaped_password(value)
            || starts_with_slot(&text[start..])
            || is_parameter_modifier(&text[..start], value)
            || is_wildcard_pattern(value)
            || is_fetched_login(&text[..start], value)
            || code::is_reference(text, found.start);
        let is_prose = text[..start].ends_with("Basic ") && value.chars().all(char::is_lowercase);
        if !is_reference && !is_prose && all.last().is_none_or(|last| last.end <= start) {
            let line = text[start..].lines().next().unwrap_or_default();
            all.push(
                start
                    ..start
                        + if code::is_expression(&text[found.start..]) {
                            line.len()
                        } else {
                            value.len()
                        },
            );
        }
    }
    all
}

/// Whether a value is the rest of `${NAME:-}`, `${NAME:-$OTHER}` or `${NAME:+…}`. A literal default may be a password.
fn is_parameter_modifier(before: &str, value: &str) -> bool {
    let is_name = |c: char| c.is_ascii_alphanumeric() || c == '_';
    before
        .strip_suffix(':')
        .is_some_and(|before| before.trim_end_matches(is_name).ends_with("${"))
        && (value == "-" || ["-$", "-}", "+", "?"].iter().any(|start| value.starts_with(start)))
}

/// Whether a value is a regular expression that matches any credential, as in `grep -oP '^password=\K.+'`.
fn is_wildcard_pattern(value: &str) -> bool {
    let pattern = value
        .trim_start_matches(r"\K")
        .trim_start_matches('(')
        .trim_end_matches([')', '$']);
    matches!(pattern, ".+" | ".*" | r"\S+" | r"\S*")
}

/// Whether a value is curl's `USER:PASSWORD`, with a password that the shell takes from a file or a variable.
fn is_fetched_login(before: &str, value: &str) -> bool {
    let is_fetched = |password: &str| {
        matches!(password, "$(cat" | "`cat")
            || password.starts_with("$(<")
            || password
                .strip_prefix('$')
                .is_some_and(|name| is_credential_name(name) && !name.contains(char::is_numeric))
            || password.starts_with('$')
                && [password.to_owned(), format!("{password}}}")]
                    .iter()
                    .any(|text| is_reference(text))
    };
    [" -u", " --user"]
        .iter()
        .any(|option| before.trim_end().ends_with(option))
        && value.split_once(':').is_some_and(|(_, password)| is_fetched(password))
}

/// The same for each word of a command, where the word before may tell: `--password VALUE`.
pub(crate) fn find_in_args(words: &[String]) -> Vec<Vec<Range<usize>>> {
    let all = find_in_text(&words.join(" "));
    let mut start = 0;
    let mut option = "";
    let mut found = Vec::new();
    for word in words {
        let end = start + word.len();
        let later = &all[all.partition_point(|range| range.end <= start)..];
        // One that runs on from an earlier word may cover others.
        let inner = later.iter().take_while(|range| range.start < end);
        found.push(if !word.starts_with('-') && may_hold_credential(option, word) {
            std::iter::once(0..word.len()).collect()
        } else {
            inner
                .map(|range| range.start.max(start) - start..range.end.min(end) - start)
                .collect()
        });
        start = end + 1;
        option = if word.starts_with('-') && !word.contains(['=', '$']) {
            word
        } else {
            ""
        };
    }
    found
}

fn find_in_line(line: &str, before: &str, start: usize, found: &mut Vec<Range<usize>>) {
    if is_reference(line) {
        return;
    }
    let mut ranges = find_tokens(line);
    if has_credential_stem(line) || line.contains("value") {
        find_named_values(line, before, &mut ranges);
        ranges.extend(find_redis_password(line));
    }
    // The expressions are slow, and most lines have none of their words.
    let forms: [(&[&str], &Option<Regex>); 18] = [
        (&[" -p", "\t-p"], &SHORT_OPTION[0]),
        (&[" -p ", " -P "], &SHORT_OPTION[1]),
        (&[" -p "], &SHORT_OPTION[2]),
        (&[">", "<"], &ACL),
        (&["@"], &ADDRESS),
        (&["Bearer", "Basic", "-cli", "curl"], &AUTH_ARGUMENT),
        (&["@"], &MYSQL),
        (&["'"], &LOGIN[0]),
        (&["login"], &LOGIN[1]),
        (&["uthorization", "UTHORIZATION"], &LOGIN[2]),
        (&["stats", "insecure-password"], &LOGIN[3]),
        (&["define("], &POSITIONAL[0]),
        (&["</"], &POSITIONAL[1]),
        (&[":543", ":643", ":*:"], &POSITIONAL[2]),
        (&["\" \""], &POSITIONAL[3]),
        (&["auth_pass"], &POSITIONAL[4]),
        (&["jdbc:"], &POSITIONAL[5]),
        (&["sshpass", " login ", " set "], &POSITIONAL[6]),
    ];
    for (_, regex) in forms
        .iter()
        .filter(|(words, _)| words.iter().any(|word| line.contains(word)))
    {
        let values = regex
            .iter()
            .flat_map(|regex| regex.captures_iter(line))
            .filter_map(|captures| captures.get(1));
        ranges.extend(
            values
                .filter(|value| !is_reference(value.as_str()))
                .map(|value| value.range()),
        );
    }
    found.extend(ranges.into_iter().map(|range| start + range.start..start + range.end));
}

/// The names and values that an expression with two groups finds.
fn find_pairs<'a>(regex: Option<&'a Regex>, line: &'a str) -> impl Iterator<Item = (&'a str, Match<'a>)> {
    let all = regex.into_iter().flat_map(move |regex| regex.captures_iter(line));
    all.filter_map(|captures| Some((captures.get(1)?.as_str(), captures.get(2)?)))
}

fn unquote(text: &str) -> &str {
    text.trim_matches(['"', '\''])
}

fn find_named_values<'a>(line: &'a str, before: &'a str, found: &mut Vec<Range<usize>>) {
    // `name: DB_PASSWORD` stands before its `value`, or on the line above.
    let first_name = |line| {
        find_pairs(PAIR.as_ref(), line)
            .find(|(key, _)| *key == "name")
            .map(|(_, name)| name)
    };
    let mut variable = line
        .contains("value")
        .then(|| first_name(line).or_else(|| first_name(before)))
        .flatten();
    for (name, value) in find_pairs(PAIR.as_ref(), line) {
        let bare = unquote(value.as_str());
        let is_credential = match (name, variable) {
            ("value", Some(variable)) => may_hold_credential_variable(unquote(variable.as_str()), bare),
            _ => may_hold_credential(name, bare),
        };
        if is_credential && !bare.starts_with(['{', '[', '|', '>']) {
            found.push(value.range());
        } else if value.as_str().starts_with(['"', '\'']) {
            // JSON or a header inside a string.
            let inner = find_pairs(PAIR.as_ref(), &value.as_str()[1..]);
            let inner =
                inner.filter(|(name, inner)| may_hold_credential(name, unquote(inner.as_str())) && !is_reference(bare));
            for (_, inner) in inner {
                let start = value.start() + 1 + inner.start();
                found.push(start..start + inner.as_str().trim_end_matches(['"', '\'']).len());
            }
        }
        if name == "name" {
            variable = Some(value);
        }
    }
    let pairs = [&*INNER, &*LATER, &*SWITCH]
        .into_iter()
        .flat_map(|regex| find_pairs(regex.as_ref(), line));
    found.extend(
        pairs
            .filter(|(name, value)| may_hold_credential(name, value.as_str()))
            .map(|(_, value)| value.range()),
    );
}

/// The rest of a line behind a secret directive of Redis or Sentinel.
fn find_redis_password(line: &str) -> Option<Range<usize>> {
    let words: Vec<String> = line.split_whitespace().take(2).map(str::to_ascii_lowercase).collect();
    let leading = match (words.first()?.as_str(), words.get(1)?.as_str()) {
        ("sentinel", "auth-pass") => 3,
        ("sentinel", "sentinel-pass") => 2,
        // A sentence may begin with "password", and `name = value` is a pair.
        (name, next) if (name.ends_with("pass") || name.ends_with("auth")) && next != "=" => SettingOwner::Redis
            .is_secret_setting(name)
            .then_some(1)
            .filter(|_| !name.contains('_'))?,
        _ => return None,
    };
    let value = (0..leading).try_fold(line.trim_start(), |rest, _| {
        Some(rest.split_once([' ', '\t'])?.1.trim_start())
    })?;
    (!value.is_empty() && !is_reference(value)).then_some(line.len() - value.len()..line.len())
}

/// The byte ranges of `data` and `stringData` in the Kubernetes Secrets of a text.
pub(crate) fn of_secrets(text: &str) -> Vec<Range<usize>> {
    const KIND: &str = "kind: Secret";
    let mut found = Vec::new();
    if !text.contains(KIND) {
        return found;
    }
    let mut is_secret = false;
    let mut of_document = Vec::new();
    let mut open = None;
    let mut start = 0;
    for line in text.split_inclusive('\n') {
        let ends = line.starts_with("---");
        if ends || line.starts_with(|c: char| c.is_alphabetic()) {
            of_document.extend(open.take().map(|from| from..start));
        }
        if ends {
            found.extend(std::mem::take(&mut of_document).into_iter().filter(|_| is_secret));
            is_secret = false;
        }
        is_secret |= line.trim_end() == KIND;
        if line.starts_with("data:") || line.starts_with("stringData:") {
            open = Some(start);
        }
        start += line.len();
    }
    of_document.extend(open.map(|from| from..start));
    found.extend(of_document.into_iter().filter(|_| is_secret));
    found
}

/// Marks the value of an indented line, whatever its key; a line of a block scalar is all value.
fn find_secret_value(line: &str, start: usize, found: &mut Vec<Range<usize>>) {
    if !line.starts_with([' ', '\t']) {
        return;
    }
    let content = line.len() - line.trim_start().len();
    let from = match line.split_once(": ") {
        Some((name, _)) if !name.trim().contains(' ') => name.len() + 2,
        _ if line.trim_end().ends_with(':') => return,
        _ => content,
    };
    if !matches!(
        line.get(from..).map(str::trim),
        None | Some("" | "|" | "|-" | ">" | ">-")
    ) {
        found.push(start + from..start + line.len());
    }
}

#[cfg(test)]
mod tests {
    use super::{find, of_secrets};

    fn mask_credentials(text: &str) -> String {
        let mut out = text.to_owned();
        for range in find(text, 0..text.len(), &of_secrets(text)) {
            let stars = "*".repeat(range.len());
            out.replace_range(range, &stars);
        }
        out
    }

    #[test]
    fn no_credential_is_left() {
        for text in [
            "superuser: {username: postgres, password: S3CRET}",
            "password: S3CRET",
            "  \"password\": \"S3CRET\",",
            "password = 'S3CRET'",
            "  DB_PASSWORD: S3CRET",
            "requirepass S3CRET",
            "  masterauth S3CRET # why",
            "sentinel auth-pass main S3CRET",
            "user app on >S3CRET >S3CRET ~* +@all",
            "repo1-s3-key=S3CRET",
            "repo1-cipher-pass=S3CRET",
            "url: postgresql://app:S3CRET@db:5432/x",
            "args: [--password=S3CRET]",
            "archive_command = 'PGPASSWORD=S3CRET cp %p /x'",
            "- name: DB_PASSWORD\n  value: S3CRET",
            "- {name: DB_PASSWORD, value: S3CRET}",
            "routing_key: S3CRET",
            "define('DB_PASSWORD', 'S3CRET');",
            "<password>S3CRET</password>",
            "db:5432:shop:app:S3CRET",
            "\"app\" \"S3CRET\"",
            "    auth_pass S3CRET",
            "jdbc:oracle:thin:app/S3CRET@db",
            "sshpass -p S3CRET ssh db",
            "docker login -u app -p S3CRET",
            "aws configure set aws_secret_access_key S3CRET",
            "mc alias set store https://store.example.com app S3CRET",
            "    stats auth admin:S3CRET",
            "    user admin insecure-password S3CRET",
            "db: Server=db;Password=S3CRET;Database=x",
            "dsn: root:S3CRET@tcp(db:3306)/x",
            "mysqladmin ping -pS3CRET",
            "primary_conninfo = 'host=a user=r password=S3CRET'",
            "probe: {path: \"/health?token=S3CRET\", headers: [{name: Authorization, value: Bearer S3CRET}]}",
            "command: [sh, -c, \"redis-cli -a S3CRET ping\"]",
            "kind: Secret\nmetadata: {name: x}\nstringData:\n  anything: S3CRET\n  text: |\n    S3CRET\n",
        ] {
            let output = mask_credentials(text);
            assert!(!output.contains("S3CRET"), "{text}: {output}");
            assert_eq!(output.len(), text.len());
        }
    }

    #[test]
    fn references_and_other_values_stay() {
        for text in [
            "replicas: 3",
            "passwordSecret: {secret: shop-db, key: password}",
            "- name: REPLICAS\n  value: \"3\"",
            "password: ${PGPASSWORD}",
            "tokenRef: shop",
            "kind: Secret\nmetadata:\n  name: shop\ntype: Opaque",
        ] {
            assert_eq!(mask_credentials(text), text);
        }
    }
}
