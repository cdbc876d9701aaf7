//! Describes string formats in words, so that messages need not show a regular expression.

use crate::blueprint::raw::migration::SOURCE_NAME;
use crate::blueprint::raw::prose::{COMMAND, PROSE};
use crate::blueprint::raw::{FOREIGN_NAME, LINE, SCHEDULE};

/// Advice for a text in the wrong format.
#[derive(Clone, Copy)]
pub(super) enum Fix {
    /// States the format. The field's example is appended.
    Rule(&'static str),
    /// Applies only if the field has no example.
    Fallback(&'static str),
}

impl Fix {
    pub(super) fn text(self, example: Option<&str>) -> String {
        match (self, example) {
            (Self::Rule(text) | Self::Fallback(text), None) => text.to_owned(),
            (Self::Rule(text), Some(example)) => format!("{text}: `{example}`"),
            (Self::Fallback(_), Some(example)) => format!("use something like `{example}`"),
        }
    }
}

/// A fragment of a pattern, its description and a fix. The first match wins.
const FORMS: &[(&str, &str, Fix)] = &[
    (
        "^(/[.]{0,2}",
        "it must be an absolute path without `.`, `..`, `%`, `:`, `,` or `+`",
        Fix::Fallback("use something like `/srv/data`"),
    ),
    (
        "+/[0-9]{1,3}$",
        "it must be a network in CIDR notation",
        Fix::Rule("give the first address and the length of the prefix, such as `10.0.0.0/8` or `10.1.2.3/32`"),
    ),
    (
        "(:[0-9]+)?|:[0-9]+)(/",
        "it must be the host of a registry, with an optional path and no scheme, tag or final slash",
        Fix::Fallback("use something like `registry.example.com/team`"),
    ),
    (
        "^([0-9A-Fa-f:]+|",
        "it must be a host name or an IP address, with an optional port and no scheme or path",
        Fix::Fallback("use something like `s3.internal.example.com:9000`"),
    ),
    (
        "^[0-9a-f]{8}(-",
        "it must be the UID of the namespace `kube-system`",
        Fix::Rule("use what `kubectl get namespace kube-system -o jsonpath={.metadata.uid}` prints"),
    ),
    (
        "[0-5][0-9]Z$",
        "it must be a time in UTC",
        Fix::Fallback("use something like `2026-01-31T14:05:00Z`"),
    ),
    (
        "^[a-z][-a-z0-9.]{0,127}$",
        "it must be the id of a recovery step",
        Fix::Fallback("use something like `new.infra`"),
    ),
    (
        "[{]region[}]",
        "it must be a Kubernetes name, in which `{region}` stands for the region",
        Fix::Rule("use lower-case letters, digits, `-`, `.` and `{region}`"),
    ),
    (
        "^[A-Za-z0-9_][-A-Za-z0-9_.]*(/",
        "it must be a relative path or a branch, and no part may begin with `.` or `-`",
        Fix::Rule("use letters, digits, `-`, `_` and `.`, with `/` between the parts"),
    ),
    (
        "|[0-9A-Fa-f:]+)$",
        "it must be a host name or an IP address, without a port",
        Fix::Rule("use only the name or the address"),
    ),
    (
        " ]*[!-~]",
        "it must be a query without control characters",
        Fix::Fallback("use something like `SELECT true`"),
    ),
    (
        "^[a-z][a-z0-9+]*://",
        "it must be a full URL, without a login",
        Fix::Rule("use a prefix such as `https://`, `smtp://` or `tcp://`"),
    ),
    (
        "^https?://",
        "it must be a full URL",
        Fix::Rule("use the prefix `https://` or `http://`"),
    ),
    (
        "\\.)+[a-z]",
        "it must be a lower-case domain name, not an address",
        Fix::Rule("use the domain name"),
    ),
    (
        "^[a-z0-9-]+$",
        "it must be the provider's name for a region",
        Fix::Fallback("use something like `us-east-1`"),
    ),
    (
        "^1\\.(2[89]",
        "it must be a major and minor version of Kubernetes, 1.28 or later",
        Fix::Fallback("put it in quotes: \"1.36\""),
    ),
    (
        "^0\\.(2[5-9]",
        "it must be a major and minor version of Alertmanager, 0.25 or later",
        Fix::Fallback("put it in quotes: \"0.35\""),
    ),
    (
        "^Z[A-Z0-9]",
        "a hosted zone id is `Z` followed by capital letters and digits",
        Fix::Fallback("copy it from Route 53; it looks like `Z0931127EXAMPLE`"),
    ),
    (
        "^[a-z0-9][-a-z0-9]{0,47}$",
        "it must be the slug of the team, not its id",
        Fix::Fallback("copy it from the URL of Vercel's dashboard"),
    ),
    (
        "^[0-9]{12}$",
        "an AWS account id has twelve digits",
        Fix::Fallback("put it in quotes: \"123456789012\""),
    ),
    (
        "[*]?$",
        "it must be a region, or the beginning of one with `*`",
        Fix::Fallback("use something like `eu-west-1` or `us-*`"),
    ),
    (
        "^[A-Z]{2}$",
        "it must be an ISO 3166-1 country code of two capital letters",
        Fix::Fallback("use something like `DE`"),
    ),
    (
        "K8",
        "it must be a rule id",
        Fix::Fallback("use something like `RD006`"),
    ),
    (
        "[0-9]{4}-[0-9]{2}-[0-9]{2}",
        "it must be a date: year, month and day",
        Fix::Fallback("use something like `2027-06-30`"),
    ),
    (
        "|6553[0-5])$",
        "it must be a host and a port",
        Fix::Fallback("use something like `prometheus.monitoring:9090`"),
    ),
    (
        ")*@[A-Za-z0-9]",
        "it must be an email address",
        Fix::Fallback("use something like `on-call@example.com`"),
    ),
    (
        "^#[a-z0-9_-]",
        "a channel name is lower-case and begins with `#`",
        Fix::Fallback("put it in quotes: \"#incidents\""),
    ),
    (
        "^[1-9][0-9]{0,8} ",
        "a snapshot rule is a number of seconds and a number of changes",
        Fix::Fallback("put it in quotes: \"900 1\""),
    ),
    (
        "weekly|monthly",
        "it must be a frequency",
        Fix::Fallback("use `daily`, `weekly`, `monthly`, `quarterly`, `yearly` or `every 2 months`"),
    ),
    (
        "^[a-z_][-a-z0-9_]{0,31}$",
        "it must be the name of an operating-system account",
        Fix::Rule("use lower-case letters, digits, `-` and `_`: `postgres`"),
    ),
    (
        "^[a-zA-Z_:]",
        "it must be the name of a metric",
        Fix::Fallback("use something like `http_requests_total`"),
    ),
    (
        "^[a-zA-Z_][a-zA-Z0-9_]*$",
        "it must be the name of a label",
        Fix::Fallback("use something like `code`"),
    ),
    (
        "[-a-z0-9.]{1,61}",
        "a bucket has 3 to 63 lower-case letters, digits, `-` and `.`",
        Fix::Fallback("use something like `my-backups`"),
    ),
    (
        "[-a-z0-9]{1,61}",
        "a container has 3 to 63 lower-case letters, digits and `-`",
        Fix::Fallback("use something like `my-backups`"),
    ),
    (
        "{3,24}",
        "a storage account has 3 to 24 lower-case letters and digits",
        Fix::Fallback("use something like `mybackups`"),
    ),
    (
        "^(@|",
        "it must be the label before the zone name",
        Fix::Fallback("use something like `api`, or `@` for the zone itself"),
    ),
    (
        "[-._a-zA-Z0-9]{0,251}$",
        "it must be a key of a Secret",
        Fix::Rule("use letters, digits, `-`, `_` and `.`, and do not start with `..`"),
    ),
    (
        "[-A-Za-z0-9_.]",
        "it must be a valid Kubernetes label",
        Fix::Rule(
            "use letters, digits, `-`, `_` and `.`, at most 63 characters, beginning and ending with a letter or digit",
        ),
    ),
    (
        "^[a-z0-9]",
        "it must be a valid Kubernetes or provider name",
        Fix::Rule("use lower-case letters, digits, `-` and `.`, beginning and ending with a letter or digit"),
    ),
];

/// The description of a pattern, and a fix.
pub(super) fn describe_pattern(pattern: &str) -> (String, Fix) {
    let owned = |what: &str, fix: Fix| (what.to_owned(), fix);
    if pattern.starts_with("^[a-z]([-a-z0-9]{0,38}") || pattern.starts_with("^[a-z0-9]([-a-z0-9]{0,38}") {
        return owned(
            "the name is used for Kubernetes objects, so it must be a DNS label",
            Fix::Rule("use lower-case letters, digits and `-`, at most 40 characters, beginning with a letter"),
        );
    }
    if pattern.ends_with("[-A-Za-z0-9_.]{0,199}$") {
        return owned(
            "it must be the name of one directory in the archive",
            Fix::Rule("use letters, digits, `-`, `_` and `.`, beginning with a letter or digit"),
        );
    }
    if pattern.starts_with("^[A-Za-z_][A-Za-z0-9_]{0,127}") {
        return owned(
            "it must be the name of an environment variable",
            Fix::Rule("use letters, digits and `_`; other names go into `kubernetes.container.env`"),
        );
    }
    if pattern.starts_with("^(services|postgres") {
        return owned(
            "a reference must be a path in the blueprint",
            Fix::Fallback("use something like `postgres.main`, `redis.sessions`, `services.api` or `external.openai`"),
        );
    }
    if pattern.starts_with("^((0|[1-9][0-9]{0,5})@") {
        return owned(
            "it must be a node such as `3@zone-b`, or the name of a host",
            Fix::Fallback("use `NUMBER@ZONE` on Kubernetes, and a key of `hosts` on hosts"),
        );
    }
    if pattern == SCHEDULE {
        return owned(
            "a schedule has five fields, without seconds or a time zone, or is a single word such as @daily",
            Fix::Fallback("put it in quotes: \"0 2 * * MON-FRI\""),
        );
    }
    if pattern.starts_with("^[A-Z][A-Za-z0-9]*$") {
        return owned(
            "alert names look like `ServiceDown`",
            Fix::Rule("use letters and digits, beginning with a capital"),
        );
    }
    if pattern.starts_with("^[+(0-9]") {
        return owned(
            "it must be a phone number",
            Fix::Fallback("put it in quotes: \"+1 202 555 0100\""),
        );
    }
    if pattern == LINE {
        return owned(
            "it must be a single line that is not blank; `>` and `|` end it with a line break, but `>-` does not",
            Fix::Fallback("remove line breaks and control characters; leave the key out if it has no value"),
        );
    }
    if pattern == PROSE {
        return owned(
            "it must not be blank or contain control characters",
            Fix::Fallback("remove the control characters; leave the key out if it has no value"),
        );
    }
    if pattern == COMMAND {
        return owned(
            "it must be one line of shell",
            Fix::Rule("join several commands with `&&`, or call a script"),
        );
    }
    if pattern == SOURCE_NAME {
        return owned(
            "it must be the name of one database, role, schema or extension of the source",
            Fix::Rule("use at most 63 letters, digits, `_`, `-`, `.` and `@`, without quotes or wildcards"),
        );
    }
    if pattern == FOREIGN_NAME {
        return owned(
            "it must be an identifier from another system",
            Fix::Rule("use letters, digits and -._:/@+=,~"),
        );
    }
    if pattern.contains("@sha256") || pattern.is_empty() {
        return owned("", Fix::Fallback(if pattern.is_empty() { "shorten it" } else { "" }));
    }
    let known = FORMS.iter().find(|(part, ..)| pattern.contains(part));
    // For any other form the example and the description of its field say the rest.
    known.map_or_else(
        || owned("", Fix::Rule("use the format in the field's description")),
        |(_, what, fix)| owned(what, *fix),
    )
}

#[cfg(test)]
mod tests {
    use serde_json::Value;

    use super::describe_pattern;
    use crate::blueprint::schema::SCHEMA;

    /// Every pattern of the schema has words, or an example that stands beside it.
    #[test]
    fn every_pattern_has_a_description() {
        fn collect_undescribed(node: &Value, silent: &mut Vec<String>) {
            match node {
                Value::Object(map) => {
                    let pattern = map.get("pattern").and_then(Value::as_str);
                    if let Some(pattern) = pattern.filter(|_| !map.contains_key("examples")) {
                        let (what, fix) = describe_pattern(pattern);
                        if what.is_empty() || fix.text(None).contains("description") {
                            silent.push(pattern.to_owned());
                        }
                    }
                    map.values().for_each(|value| collect_undescribed(value, silent));
                }
                Value::Array(items) => items.iter().for_each(|item| collect_undescribed(item, silent)),
                _ => {}
            }
        }
        let mut silent = Vec::new();
        collect_undescribed(&SCHEMA, &mut silent);
        assert!(silent.is_empty(), "{silent:?}");
    }
}
