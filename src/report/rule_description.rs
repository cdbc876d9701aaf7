//! Describes a rule id, for report formats that list their rules.

use crate::diagnostics::registry;
use crate::rules::{self, policy};

pub(crate) struct RuleDescription {
    pub id: String,
    /// The id, if there is no name.
    pub name: String,
    /// One sentence.
    pub summary: String,
    pub fix: &'static str,
    /// The full documentation, in Markdown.
    pub help: String,
    pub tags: Vec<&'static str>,
}

/// Describes a rule or a validation check.
pub(crate) fn describe_rule(id: &str) -> RuleDescription {
    if let Some(rule) = rules::find(id) {
        let summary = rule.summary().split_whitespace().collect::<Vec<_>>().join(" ");
        let tags = std::iter::once(rule.group.name())
            .chain(rule.security.then_some("security"))
            .collect();
        let name = rule.name.to_owned();
        let fix = rule.section("Fix");
        let help = rule.doc().replace("\n# ", "\n## ");
        return RuleDescription {
            id: rule.id.to_owned(),
            name,
            summary,
            fix,
            help,
            tags,
        };
    }
    if policy::is_rego(id) {
        return describe_rego_rule(id);
    }
    let (meaning, fix) = registry::find(id).map_or(("", ""), |check| (check.meaning, check.fix));
    RuleDescription {
        id: id.to_owned(),
        name: id.to_owned(),
        summary: meaning.to_owned(),
        fix,
        help: format!("{meaning}\n\n{fix}"),
        tags: vec!["blueprint"],
    }
}

/// A generic description; the details are in the policy's own message.
fn describe_rego_rule(id: &str) -> RuleDescription {
    let (package, rule) = id.rsplit_once('.').unwrap_or(("", id));
    let package = package.trim_start_matches(policy::OWN).trim_start_matches('.');
    let summary = format!("the rule `{rule}` of the package `{package}`, in a Rego policy");
    let fix = "follow its message, or waive the finding for a limited time with `policy.waive`";
    RuleDescription {
        id: id.to_owned(),
        name: rule.to_owned(),
        help: format!("{summary}\n\n{fix}"),
        summary,
        fix,
        tags: vec![policy::OWN],
    }
}
