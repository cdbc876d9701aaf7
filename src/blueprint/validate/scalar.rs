//! Validates scalars: units, enumerations, patterns, numbers, ambiguous YAML and literal credentials.

use serde_json::Value;

use super::example;
use super::forms::describe_pattern;
use super::suggest::best_candidate;
use super::{Walker, first_sentence};
use crate::blueprint::credential;
use crate::blueprint::cron::Schedule;
use crate::blueprint::raw::endpoint_host;
use crate::blueprint::raw::prose::{COMMAND, JoinLines, PROSE};
use crate::blueprint::schema::follow;
use crate::blueprint::units::{Bytes, Cpu, Duration, Percent, Rate, Throughput, UnitError, calendar_days};
use crate::diagnostics::{Diagnostic, Place};
use crate::document::node::{Entry, Node, Scalar, ScalarType};
use crate::document::{Path, Step};
use crate::path;

impl Walker {
    pub(super) fn check_scalar(&mut self, node: &Node, outer: &Value, schema: &Value, path: &Path) {
        let get = |key: &str| outer.get(key).or_else(|| schema.get(key));
        let wanted = get("type");
        let Some(scalar) = node.scalar() else {
            let wanted = match wanted.and_then(Value::as_str) {
                Some("integer") => "a whole number",
                Some("boolean") => "true or false",
                _ => "a string",
            };
            self.report_wrong_type(node, wanted, outer, path);
            return;
        };
        if self.reject_connection_string(node, &scalar.text, path) {
            return;
        }
        // A placeholder in a block scalar is one without its final line break, too.
        let is_joined = get("pattern").is_some_and(|pattern| pattern == PROSE || pattern == COMMAND);
        let joined = is_joined.then(|| Scalar {
            text: scalar.text.to_string().join_lines().into(),
            ..*scalar
        });
        if self.reject_forbidden_value(node, joined.as_ref().unwrap_or(scalar), path)
            || get("x-hagen-word").is_some_and(|word| word == &*scalar.text)
        {
            return;
        }
        if let Some(unit) = get("x-hagen-unit").and_then(Value::as_str) {
            self.check_unit(node, scalar, unit, path);
            return;
        }
        match wanted.and_then(Value::as_str) {
            Some("boolean") => self.check_boolean(node, scalar, path),
            Some("integer" | "number") => self.check_integer(node, scalar, outer, schema, path),
            Some("string") => {
                if scalar.kind() != ScalarType::Text {
                    let why = yaml_ambiguity(&scalar.text).map_or_else(
                        || format!("YAML reads `{}` as {}", scalar.text, node.describe()),
                        |(why, _)| why,
                    );
                    self.problems.push(
                        Diagnostic::error("BP006", Place::Span(node.span), format!("`{path}` must be a string"))
                            .because(why)
                            .fix(format!("put it in quotes: \"{}\"", scalar.text)),
                    );
                    return;
                }
                self.check_string(node, scalar, outer, schema, path);
            }
            // Several types: a verbatim value. Only what readers disagree on is refused.
            _ => {
                self.check_ambiguous_value(node, scalar, path);
            }
        }
    }

    /// People paste the address that their application uses into `migrateFrom.host`. Returns whether they did.
    fn reject_connection_string(&mut self, node: &Node, text: &str, path: &Path) -> bool {
        let is_source_host = path.steps().ends_with(path!["migrateFrom", "host"].steps());
        // An IPv6 address has at least two colons.
        let has_port = text.matches(':').count() == 1;
        if !is_source_host || !(has_port || text.contains(['/', '@', '='])) {
            return false;
        }
        // Reports mask the source line of BP014.
        let id = if text.contains(['@', '=']) { "BP014" } else { "BP019" };
        let title = format!("`{path}` must be only a host name or an IP address");
        let fix = "move the other parts to `port`, `database`, `user` and `password: {secret: NAME, key: KEY}`";
        self.problems
            .push(Diagnostic::error(id, Place::Span(node.span), title).fix(fix));
        true
    }

    fn check_unit(&mut self, node: &Node, scalar: &Scalar, unit: &str, path: &Path) {
        let text = &*scalar.text;
        let outcome: Result<(), UnitError> = match unit {
            "duration" => text.parse::<Duration>().map(drop),
            "bytes" => text.parse::<Bytes>().map(drop),
            "cpu" => text.parse::<Cpu>().map(drop),
            "percent" => text.parse::<Percent>().map(drop),
            "rate" => text.parse::<Rate>().map(drop),
            _ => text.parse::<Throughput>().map(drop),
        };
        if let Err(error) = outcome {
            let problem = Diagnostic::error("BP015", Place::Span(node.span), format!("`{path}`: {}", error.problem))
                .fix(suggest_unit(unit, text, path).unwrap_or(error.fix));
            self.problems.push(match yaml_ambiguity(text).filter(|_| scalar.plain) {
                Some((why, _)) => problem.because(why),
                None => problem,
            });
        }
    }

    fn check_boolean(&mut self, node: &Node, scalar: &Scalar, path: &Path) {
        if matches!(scalar.kind(), ScalarType::Bool(_)) {
            return;
        }
        let problem = Diagnostic::error(
            "BP006",
            Place::Span(node.span),
            format!("`{path}` must be true or false"),
        );
        let folded = scalar.text.to_ascii_lowercase();
        self.problems.push(match folded.as_str() {
            "no" | "off" | "n" | "yes" | "on" | "y" => {
                let value = matches!(folded.as_str(), "yes" | "on" | "y");
                problem
                    .because(format!(
                        "`{}` is a boolean in YAML 1.1 and a string in YAML 1.2",
                        scalar.text
                    ))
                    .fix(format!("use `{value}`"))
            }
            _ => problem.fix("use `true` or `false`"),
        });
    }

    fn check_integer(&mut self, node: &Node, scalar: &Scalar, outer: &Value, schema: &Value, path: &Path) {
        let get = |key: &str| outer.get(key).or_else(|| schema.get(key)).and_then(Value::as_i64);
        let plain_digits = scalar.plain
            && !scalar.text.is_empty()
            && scalar
                .text
                .strip_prefix('-')
                .unwrap_or(&scalar.text)
                .bytes()
                .all(|b| b.is_ascii_digit());
        let decimal = plain_digits && (scalar.text.len() == 1 || !scalar.text.trim_start_matches('-').starts_with('0'));
        let value = if decimal { scalar.text.parse::<i64>().ok() } else { None };
        let Some(value) = value else {
            let problem = Diagnostic::error(
                "BP006",
                Place::Span(node.span),
                format!(
                    "`{path}` must be a whole number, not {}`{}`",
                    if scalar.plain { "" } else { "the string " },
                    scalar.text.escape_debug()
                ),
            );
            self.problems
                .push(match yaml_ambiguity(&scalar.text).filter(|_| scalar.plain) {
                    Some((why, fix)) => problem.because(why).fix(fix),
                    None if scalar.text.bytes().all(|b| b.is_ascii_digit()) && !scalar.plain => {
                        problem.fix(format!("remove the quotes: {}", scalar.text))
                    }
                    None => problem.fix("use digits only"),
                });
            return;
        };
        let least = get("minimum").unwrap_or(0);
        let most = get("maximum").unwrap_or(i64::from(u32::MAX));
        if value < least || value > most {
            self.problems.push(
                Diagnostic::error(
                    "BP016",
                    Place::Span(node.span),
                    format!("`{path}` is {value}, but must be from {least} to {most}"),
                )
                .fix(format!("use a number from {least} to {most}")),
            );
        }
    }

    fn check_string(&mut self, node: &Node, scalar: &Scalar, outer: &Value, schema: &Value, path: &Path) {
        let get = |key: &str| outer.get(key).or_else(|| schema.get(key));
        let text = &*scalar.text;
        if let Some(values) = get("enum").and_then(Value::as_array) {
            let values: Vec<&str> = values.iter().filter_map(Value::as_str).collect();
            if !values.contains(&text) {
                let near = best_candidate(text, values.iter().copied());
                let fix = near.map_or_else(
                    || format!("use one of: {}", values.join(", ")),
                    |near| format!("did you mean `{near}`? (allowed: {})", values.join(", ")),
                );
                self.report_unknown_word(
                    Diagnostic::error(
                        "BP017",
                        Place::Span(node.span),
                        format!("`{}` is not a valid value of `{path}`", display_value(text, path)),
                    )
                    .fix(fix),
                    near,
                );
            }
            return;
        }
        if let Some(constant) = get("const")
            .and_then(Value::as_str)
            .filter(|constant| *constant != text)
        {
            self.problems.push(
                Diagnostic::error(
                    "BP017",
                    Place::Span(node.span),
                    format!("`{}` is not a valid value of `{path}`", display_value(text, path)),
                )
                .fix(format!("use `{constant}`")),
            );
            return;
        }
        let too_long = get("maxLength")
            .and_then(Value::as_u64)
            .is_some_and(|most| text.chars().count() as u64 > most);
        let too_short = get("minLength")
            .and_then(Value::as_u64)
            .is_some_and(|least| (text.chars().count() as u64) < least);
        let pattern = get("pattern").and_then(Value::as_str);
        if too_long || too_short || pattern.is_some_and(|pattern| !self.matches_pattern(pattern, text)) {
            self.report_malformed(node, text, outer, pattern.unwrap_or(""), path);
            return;
        }
        if get("x-hagen-cron").is_some()
            && let Err(why) = check_schedule(text)
        {
            self.problems.push(
                Diagnostic::error(
                    "BP018",
                    Place::Span(node.span),
                    format!("`{}` is not a valid cron schedule", display_value(text, path)),
                )
                .because(why)
                .fix(
                    "use minute, hour, day of the month, month and day of the week, in UTC: \"0 2 * * *\" runs daily \
                     at 02:00",
                ),
            );
            return;
        }
        if let Some(form) = get("x-hagen-host")
            && let Some(why) = host_error(if form == "port" { endpoint_host(text) } else { text })
        {
            self.problems.push(
                Diagnostic::error(
                    "BP019",
                    Place::Span(node.span),
                    format!("`{}` has the wrong format for `{path}`", display_value(text, path)),
                )
                .because(why)
                .fix("use a host name or a full IP address: `10.0.1.11`, `fd00::11`"),
            );
            return;
        }
        self.check_ambiguous_value(node, scalar, path);
    }

    fn report_malformed(&mut self, node: &Node, text: &str, outer: &Value, pattern: &str, path: &Path) {
        let (mut what, fix) = describe_pattern(pattern);
        if what.is_empty() {
            what = follow(outer)
                .get("description")
                .and_then(Value::as_str)
                .map(|d| format!("expected: {}", first_sentence(d)))
                .unwrap_or_default();
        }
        let mut fix = fix.text(example::for_schema(outer).as_deref());
        let image = pattern.contains("@sha256:");
        if image {
            what = if text.contains('@') {
                "a digest has 64 hexadecimal digits, and a datastore's image also needs a tag".to_owned()
            } else {
                "an image needs a lower-case name, and a tag of letters, digits, `-`, `_` and `.`".to_owned()
            };
            fix = "use `REGISTRY/NAME:TAG@sha256:DIGEST`; `crane digest IMAGE` or `docker buildx imagetools inspect \
                   IMAGE` prints the digest"
                .to_owned();
        }
        let mut problem = Diagnostic::error(
            "BP019",
            Place::Span(node.span),
            format!("`{}` has the wrong format for `{path}`", display_value(text, path)),
        )
        .fix(fix);
        if !what.is_empty() {
            problem = problem.because(what);
        }
        self.problems.push(problem);
    }

    /// Rejects an unquoted value that YAML 1.1 and 1.2 read differently.
    fn check_ambiguous_value(&mut self, node: &Node, scalar: &Scalar, path: &Path) {
        if !scalar.plain {
            return;
        }
        if let Some((why, fix)) = yaml_ambiguity(&scalar.text) {
            let title = format!("`{}` in `{path}` is ambiguous in YAML", scalar.text);
            self.problems.push(
                Diagnostic::error("BP003", Place::Span(node.span), title)
                    .because(why)
                    .fix(fix),
            );
        }
    }

    pub(super) fn check_ambiguous_key(&mut self, entry: &Entry, path: &Path) {
        if !entry.key_plain {
            return;
        }
        if let Some((why, fix)) = yaml_ambiguity(&entry.key) {
            let title = format!("the key `{}` of `{path}` is ambiguous in YAML", entry.key);
            self.problems.push(
                Diagnostic::error("BP003", Place::Span(entry.key_span), title)
                    .because(why)
                    .fix(fix),
            );
        }
    }

    /// Reports a literal credential or an unfilled placeholder, and returns whether it did. Never prints the
    /// credential.
    pub(super) fn reject_forbidden_value(&mut self, node: &Node, scalar: &Scalar, path: &Path) -> bool {
        let text = &*scalar.text;
        let is = |step: &Step, name: &str| matches!(step, Step::Key(key) if key == name);
        let key = match path.steps().last() {
            Some(Step::Key(key)) => key.as_str(),
            _ => "",
        };
        let verbatim = path
            .steps()
            .iter()
            .any(|step| is(step, "env") || is(step, "parameters"));
        if (verbatim && credential::is_credential_name(key) && credential::is_literal(text))
            || credential::in_text(text).is_some()
        {
            self.problems.push(
                Diagnostic::error(
                    "BP014",
                    Place::Span(node.span),
                    format!("`{path}` appears to contain a credential"),
                )
                .because("a secret in a blueprint would be copied into every clone and every rendered file (R-PG-22)")
                .fix(
                    "put it into a Secret and refer to it: `{secret: NAME, key: KEY}` (for a service under \
                     `secrets`)",
                ),
            );
            return true;
        }
        // Prose may contain a TODO.
        let prose = matches!(key, "description" | "reason");
        let is_intentional = match path.steps() {
            // The rest of an adopted workload is what runs.
            [services, _, adopted, ..] if is(services, "services") && is(adopted, "adopted") => true,
            [services, .., list, Step::Index(_)] if is(services, "services") => {
                (is(list, "args") || is(list, "command")) && credential::is_plain_word(text)
            }
            _ => false,
        };
        if !prose && !is_intentional && credential::is_placeholder(text) {
            self.problems.push(
                Diagnostic::error(
                    "BP150",
                    Place::Span(node.span),
                    format!("`{path}` still contains a placeholder: `{}`", text.escape_debug()),
                )
                .because("the placeholder would be rendered as a real value (R-RD-03)")
                .fix("set the real value, or leave the key out"),
            );
            return true;
        }
        false
    }
}

/// A value that was refused, as a message shows it: its beginning, and nothing of what may be a credential.
pub(super) fn display_value(text: &str, path: &Path) -> String {
    let name = path.steps().iter().rev().find_map(|step| match step {
        Step::Key(name) => Some(&**name),
        Step::Index(_) => None,
    });
    let secret = name.is_some_and(|name| !credential::is_secret_name_field(name) && credential::needs_mask(name, text));
    if secret || !crate::blueprint::secrets::find_in_text(text).is_empty() || credential::in_text(text).is_some() {
        return "***".to_owned();
    }
    text.chars().take(80).collect::<String>().escape_debug().to_string()
}

/// The reason and fix if YAML 1.1 and 1.2 disagree on a plain scalar.
fn yaml_ambiguity(text: &str) -> Option<(String, String)> {
    let quoted = || format!("put it in quotes: \"{text}\"");
    let folded = text.to_ascii_lowercase();
    if matches!(folded.as_str(), "yes" | "no" | "on" | "off" | "y" | "n") {
        let value = matches!(folded.as_str(), "yes" | "on" | "y");
        return Some((
            format!("YAML 1.1 reads `{text}` as {value}, YAML 1.2 as a string"),
            format!("{}, or `{value}` if you mean a boolean", quoted()),
        ));
    }
    let digits = text.strip_prefix(['-', '+']).unwrap_or(text);
    if !digits.starts_with(|c: char| c.is_ascii_digit()) {
        return None;
    }
    let all = |rest: &str, radix: u32| !rest.is_empty() && rest.chars().all(|c| c.is_digit(radix) || c == '_');
    if let Some(rest) = digits.strip_prefix("0o").filter(|rest| all(rest, 8)) {
        let value = u64::from_str_radix(rest, 8).unwrap_or_default();
        return Some((
            format!("YAML 1.2 reads `{text}` as the octal number {value}, YAML 1.1 as a string"),
            format!("use `{value}`, or quote it if you mean a string"),
        ));
    }
    if digits.strip_prefix("0x").is_some_and(|rest| all(rest, 16))
        || digits.strip_prefix("0b").is_some_and(|rest| all(rest, 2))
    {
        return Some((
            format!("some YAML parsers read `{text}` as a number, others as a string"),
            "use decimal notation, or quote it if you mean a string".to_owned(),
        ));
    }
    if digits.len() > 1 && digits.starts_with('0') && all(&digits[1..], 10) {
        return Some((
            format!("YAML 1.1 reads `{text}` as an octal number, YAML 1.2 as a decimal one"),
            "remove the leading zero, or quote it if you mean a string".to_owned(),
        ));
    }
    if digits.contains('_') && all(digits, 10) {
        return Some((
            format!("YAML 1.1 reads `{text}` as a number, YAML 1.2 as a string"),
            format!("use `{}`", text.replace('_', "")),
        ));
    }
    let parts: Vec<&str> = digits.split(':').collect();
    if parts.len() > 1
        && parts
            .iter()
            .all(|part| !part.is_empty() && part.bytes().all(|b| b.is_ascii_digit()))
    {
        let value = parts
            .iter()
            .try_fold(0u64, |sum, part| sum.checked_mul(60)?.checked_add(part.parse().ok()?));
        let value = value.map_or_else(|| "a number".to_owned(), |v| format!("the number {v}"));
        return Some((
            format!("YAML 1.1 reads `{text}` as {value} (base 60), YAML 1.2 as a string"),
            quoted(),
        ));
    }
    let exponent = digits.split_once(['e', 'E']);
    if exponent.is_some_and(|(mantissa, power)| {
        mantissa.bytes().all(|b| b.is_ascii_digit() || b == b'.')
            && !power.is_empty()
            && power.trim_start_matches(['-', '+']).bytes().all(|b| b.is_ascii_digit())
    }) {
        return Some((
            format!("YAML 1.2 reads `{text}` as a floating-point number, YAML 1.1 as a string"),
            "write the number in full, or quote it if you mean a string".to_owned(),
        ));
    }
    None
}

/// The error in a text that matches the host pattern. Programs parse a name that ends in a number as an IP address.
fn host_error(text: &str) -> Option<&'static str> {
    if text.contains(':') {
        return text
            .parse::<std::net::Ipv6Addr>()
            .is_err()
            .then_some("a value with `:` must be a valid IPv6 address");
    }
    let number = |label: &str| label.bytes().all(|b| b.is_ascii_digit());
    let numeric = text.rsplit('.').next().is_some_and(number);
    (numeric && text.parse::<std::net::Ipv4Addr>().is_err()).then_some(
        "a host name cannot end in a numeric label, and an IPv4 address has four numbers from 0 to 255 without \
         leading zeros",
    )
}

/// Checks that a cron schedule parses and recurs.
fn check_schedule(text: &str) -> Result<(), String> {
    let gap = Schedule::parse(text)?.longest_gap();
    gap.map(|_| ())
        .ok_or_else(|| "it runs at most once in four years".to_owned())
}

/// A bare number with the unit that fits its field: a timeout of 500 is half a second, and data is kept for days.
fn suggest_unit(unit: &str, text: &str, path: &Path) -> Option<String> {
    const IN_DAYS: [&str; 7] = [
        "retention",
        "window",
        "immutable",
        "versions",
        "pointInTime",
        "snapshots",
        "noticeCorruption",
    ];
    let Some(Step::Key(field)) = path.steps().last().filter(|_| unit == "duration") else {
        return None;
    };
    let in_days = IN_DAYS.contains(&field.as_str());
    if let Some(days) = calendar_days(text).filter(|_| in_days) {
        return Some(format!(
            "use `{days}d`: days are the largest unit, and `m` stands for minutes"
        ));
    }
    let number: u64 = text.parse().ok()?;
    let (first, second) = match field.as_str() {
        _ if in_days => ("d", "h"),
        "timeout" | "perTry" | "nodeTimeout" if number >= 100 => ("ms", "s"),
        "rto" | "rpo" | "respondWithin" | "regionFailover" | "restore" => ("m", "s"),
        _ => ("s", "m"),
    };
    Some(format!("use `{number}{first}`, or `{number}{second}`"))
}
