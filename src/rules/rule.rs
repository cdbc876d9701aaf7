//! Defines a rule: static metadata and a check function.

use super::view::View;
use crate::blueprint::Blueprint;
use crate::diagnostics::{Diagnostic, Level, Place};
use crate::plan::Plan;

/// A rule's family, which determines its id prefix and directory.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Group {
    /// Kubernetes objects.
    Kubernetes,
    /// PostgreSQL and Patroni.
    Postgres,
    /// Backup and restore.
    Backup,
    /// Redis.
    Redis,
    /// DNS.
    Dns,
    /// Load balancers.
    Edge,
    /// Retries, timeouts, breakers.
    Resilience,
    /// Alerts.
    Alerts,
    /// Targets, claims, capacity.
    Targets,
    /// Runbooks and managed platforms.
    Runbooks,
}

impl Group {
    /// All groups, in the order of facts.txt.
    pub const ALL: [Self; 10] = [
        Self::Kubernetes,
        Self::Postgres,
        Self::Backup,
        Self::Redis,
        Self::Dns,
        Self::Edge,
        Self::Resilience,
        Self::Alerts,
        Self::Targets,
        Self::Runbooks,
    ];

    /// The directory name, also used in `policy.levels` and `--level`.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Kubernetes => "kubernetes",
            Self::Postgres => "postgres",
            Self::Backup => "backup",
            Self::Redis => "redis",
            Self::Dns => "dns",
            Self::Edge => "edge",
            Self::Resilience => "resilience",
            Self::Alerts => "alerts",
            Self::Targets => "targets",
            Self::Runbooks => "runbooks",
        }
    }

    /// The prefix of the group's rule ids.
    pub const fn prefix(self) -> &'static str {
        match self {
            Self::Kubernetes => "K8",
            Self::Postgres => "PG",
            Self::Backup => "BK",
            Self::Redis => "RD",
            Self::Dns => "DN",
            Self::Edge => "LB",
            Self::Resilience => "RT",
            Self::Alerts => "AL",
            Self::Targets => "TG",
            Self::Runbooks => "RB",
        }
    }
}

pub(super) type FileCheckFn = fn(&View<'_>, &mut Vec<Diagnostic>);

pub(super) type PlanCheckFn = fn(&Plan<'_>, &mut Vec<Diagnostic>);

/// A rule's check functions, by input. Each appends its findings and uses no clock or I/O.
#[derive(Clone, Copy)]
pub enum Check {
    /// Checks the resolved blueprint.
    Blueprint(fn(&Blueprint, &mut Vec<Diagnostic>)),
    /// Checks hand-written and rendered files.
    Files(FileCheckFn),
    /// Checks a blueprint with the first function and hand-written files with the second. The tests also run the second
    /// on rendered output.
    Both(fn(&Blueprint, &mut Vec<Diagnostic>), FileCheckFn),
}

/// A rule.
pub struct Rule {
    /// The permanent id, numbered as in facts.txt (R-PG-32 is `PG032`). Numbers from 101 have no entry there.
    pub id: &'static str,
    /// The name, which matches the rule's file.
    pub name: &'static str,
    /// The family.
    pub group: Group,
    /// The level of its findings, unless the policy says otherwise.
    pub level: Level,
    /// Whether it is about secrets, access or encryption too (`--group security`).
    pub security: bool,
    /// The fields of the blueprint that it reads, as `hagen explain` takes them: `postgres.*.pool.size`.
    pub fields: &'static [&'static str],
    /// The check functions.
    pub check: Check,
}

impl Rule {
    /// A finding of this rule at a place.
    pub fn finding(&self, place: Place, title: impl Into<String>) -> Diagnostic {
        Diagnostic::new(self.id, self.level, place, title)
    }

    /// A finding with a level other than the rule's default.
    pub(super) fn finding_as(&self, level: Level, place: Place, title: impl Into<String>) -> Diagnostic {
        Diagnostic::new(self.id, level, place, title)
    }

    /// The corresponding id in facts.txt, if any: `R-PG-32`.
    pub fn fact(&self) -> Option<String> {
        let (prefix, number) = self.id.split_at(2);
        let number: u32 = number.parse().ok()?;
        (number < 101).then(|| format!("R-{prefix}-{number:02}"))
    }

    /// The documentation, taken from the head comment of the rule's file.
    pub(crate) fn doc(&self) -> &'static str {
        let file = format!("{}/{}", self.group.name(), self.name);
        let found = DOCS.binary_search_by(|(name, _)| (*name).cmp(file.as_str()));
        found.map_or("", |at| DOCS[at].1)
    }

    /// The first paragraph of the documentation.
    pub fn summary(&self) -> &'static str {
        self.doc().split("\n\n").next().unwrap_or_default()
    }

    /// The text below a heading of its documentation; empty when there is none.
    pub fn section(&self, heading: &str) -> &'static str {
        let Some((_, rest)) = self.doc().split_once(&format!("\n# {heading}\n")) else {
            return "";
        };
        // A comment in an example also starts with `# `.
        let is_heading = |at: &usize| rest[..*at].matches("```").count() % 2 == 0;
        let end = rest.match_indices("\n# ").map(|(at, _)| at).find(is_heading);
        rest[..end.unwrap_or(rest.len())].trim()
    }
}

/// The documentation of every rule, by family and name.
static DOCS: &[(&str, &str)] = include!(concat!(env!("OUT_DIR"), "/rule_docs.rs"));

/// The headings that the documentation of a rule has, in this order.
pub const HEADINGS: [&str; 5] = ["What it finds", "Why it matters", "Example", "Fix", "Source"];
