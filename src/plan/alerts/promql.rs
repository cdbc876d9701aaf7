//! PromQL quoting and selectors.
//!
//! A `MetricScope` holds matchers and one label set per declared instance, so that an expression and its test series
//! cannot drift apart. Expressions never see `external_labels`; the scrape configuration adds the needed labels to
//! every target.

use std::collections::BTreeMap;

/// Labels with their values.
pub(crate) type MetricLabels = BTreeMap<String, String>;

/// Labels from pairs.
pub(crate) fn labels(pairs: &[(&str, &str)]) -> MetricLabels {
    pairs
        .iter()
        .map(|(key, value)| ((*key).to_owned(), (*value).to_owned()))
        .collect()
}

/// A string literal of PromQL, in double quotes; no value can leave it.
pub(crate) fn quote_string(text: &str) -> String {
    let mut quoted = String::with_capacity(text.len() + 2);
    quoted.push('"');
    if text
        .as_bytes()
        .iter()
        .all(|byte| matches!(byte, b' '..=b'~') && !matches!(byte, b'"' | b'\\'))
    {
        return quoted + text + "\"";
    }
    for c in text.chars() {
        match c {
            '"' => quoted.push_str("\\\""),
            '\\' => quoted.push_str("\\\\"),
            '\n' => quoted.push_str("\\n"),
            c if c.is_control() || matches!(c, '\u{2028}' | '\u{2029}' | '\u{feff}') => {
                quoted.push_str(&format!("\\u{:04x}", c as u32));
            }
            c => quoted.push(c),
        }
    }
    quoted.push('"');
    quoted
}

/// A text as a regular expression (RE2) that matches exactly it.
pub(crate) fn escape_regex(text: &str) -> String {
    let mut escaped = String::with_capacity(text.len());
    for c in text.chars() {
        if "\\.+*?()|[]{}^$".contains(c) {
            escaped.push('\\');
        }
        escaped.push(c);
    }
    escaped
}

/// An expression whose results carry the label `from` under the name `to` as well.
pub(crate) fn copy_label(expr: &str, from: &str, to: &str) -> String {
    format!(
        "label_replace(\n  {},\n  \"{to}\", \"$1\", \"{from}\", \"(.+)\"\n)",
        expr.replace('\n', "\n  ")
    )
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum MatchOperator {
    /// `=`
    Equal,
    /// `=~`
    Regex,
}

/// The series of one component, and the label sets that its declared instances have.
#[derive(Debug, Clone, Default)]
pub(crate) struct MetricScope {
    matchers: Vec<(String, MatchOperator, String)>,
    instances: Vec<MetricLabels>,
}

impl MetricScope {
    /// Series with this label.
    #[must_use]
    pub(crate) fn label_eq(mut self, label: &str, value: &str) -> Self {
        self.matchers
            .push((label.to_owned(), MatchOperator::Equal, value.to_owned()));
        self
    }

    /// Series whose label matches a regular expression.
    #[must_use]
    pub(crate) fn label_matches(mut self, label: &str, pattern: String) -> Self {
        self.matchers.push((label.to_owned(), MatchOperator::Regex, pattern));
        self
    }

    /// Adds an instance with these labels and those of the `=` matchers.
    #[must_use]
    pub(crate) fn instance(mut self, own: &[(&str, &str)]) -> Self {
        let mut all = self.equality_labels();
        all.extend(labels(own));
        self.instances.push(all);
        self
    }

    pub(crate) fn instance_count(&self) -> usize {
        self.instances.len()
    }

    /// The labels that are compared with `=`: what `absent()` of it carries.
    pub(crate) fn equality_labels(&self) -> MetricLabels {
        let equal = self
            .matchers
            .iter()
            .filter(|(_, operator, _)| *operator == MatchOperator::Equal);
        equal.map(|(label, _, value)| (label.clone(), value.clone())).collect()
    }

    /// The labels of a declared instance.
    pub(crate) fn labels_of(&self, index: usize) -> MetricLabels {
        self.instances.get(index).cloned().unwrap_or_default()
    }

    /// A selector of a metric: `pg_up{namespace="a"}`.
    pub(crate) fn metric(&self, name: &str) -> String {
        self.select(name, &[])
    }

    /// A selector of a metric with further matchers, written as PromQL: `role="master"`.
    pub(crate) fn select(&self, name: &str, more: &[&str]) -> String {
        let own = self.matchers.iter().map(|(label, operator, value)| {
            let symbol = if *operator == MatchOperator::Equal { "=" } else { "=~" };
            format!("{label}{symbol}{}", quote_string(value))
        });
        let all: Vec<String> = own.chain(more.iter().map(|m| (*m).to_owned())).collect();
        if all.is_empty() {
            name.to_owned()
        } else {
            format!("{name}{{{}}}", all.join(","))
        }
    }

    /// The series that a declared instance has of a metric, for a test.
    pub(crate) fn series(&self, name: &str, index: usize, more: &[(&str, &str)]) -> String {
        let mut all = self.labels_of(index);
        all.extend(labels(more));
        format_series(name, &all)
    }
}

/// A series as promtool writes it.
pub(crate) fn format_series(name: &str, labels: &MetricLabels) -> String {
    let mut series = format!("{name}{{");
    let mut separator = "";
    for (label, value) in labels {
        series = series + separator + label + "=" + &quote_string(value);
        separator = ",";
    }
    series + "}"
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_value_cannot_leave_its_quotes() {
        assert_eq!(quote_string("a\"} or vector(1) #"), "\"a\\\"} or vector(1) #\"");
        assert_eq!(quote_string("a\\\n"), "\"a\\\\\\n\"");
        assert_eq!(escape_regex("a.b+c"), "a\\.b\\+c");
    }

    #[test]
    fn a_scope_carries_its_equalities() {
        let scope = MetricScope::default()
            .label_eq("namespace", "a")
            .label_matches("pod", "x-[0-9]+".to_owned())
            .instance(&[("pod", "x-0")]);
        assert_eq!(scope.metric("up"), "up{namespace=\"a\",pod=~\"x-[0-9]+\"}");
        assert_eq!(scope.series("up", 0, &[]), "up{namespace=\"a\",pod=\"x-0\"}");
        assert_eq!(scope.equality_labels().len(), 1);
    }
}
