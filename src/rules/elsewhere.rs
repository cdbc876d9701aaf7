//! The known mistakes (`R-…` ids) that no rule finds, each with what prevents it instead or why its rule has to wait.
//! These and the rules cover all such ids; a test counts them.

use super::Group;

/// The reason that a known mistake has no rule.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Why {
    /// `validate` rejects the mistake, or a blueprint cannot express it.
    Language,
    /// Only hagen itself could make the mistake; a test of what it renders keeps it from that.
    Renderer,
    /// Needs input that hagen does not read yet: source code, prose, CloudFormation, a bill.
    Document,
    /// The assessment covers it by comparing a derived recovery time with a target.
    Assessment,
    /// Not built yet.
    Open,
}

impl Why {
    /// The name used in `elsewhere.txt`.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Language => "language",
            Self::Renderer => "renderer",
            Self::Document => "document",
            Self::Assessment => "assessment",
            Self::Open => "open",
        }
    }

    /// A one-line explanation.
    pub const fn meaning(self) -> &'static str {
        match self {
            Self::Language => "hagen rejects a blueprint with this mistake",
            Self::Renderer => "only hagen could make this mistake, and its tests prevent that",
            Self::Document => "it needs input that hagen does not read yet",
            Self::Assessment => "it compares a derived time with an objective",
            Self::Open => "not built yet",
        }
    }
}

/// An id of facts.txt without a rule.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Elsewhere {
    /// The id: `K8001`.
    pub id: &'static str,
    /// The reason that it has no rule.
    pub why: Why,
    /// Describes the mistake, and what prevents it or blocks a rule.
    pub note: &'static str,
}

const fn group_table(group: Group) -> &'static str {
    match group {
        Group::Kubernetes => include_str!("kubernetes/elsewhere.txt"),
        Group::Postgres => include_str!("postgres/elsewhere.txt"),
        Group::Backup => include_str!("backup/elsewhere.txt"),
        Group::Redis => include_str!("redis/elsewhere.txt"),
        Group::Dns => include_str!("dns/elsewhere.txt"),
        Group::Edge => include_str!("edge/elsewhere.txt"),
        Group::Resilience => include_str!("resilience/elsewhere.txt"),
        Group::Alerts => include_str!("alerts/elsewhere.txt"),
        Group::Targets => include_str!("targets/elsewhere.txt"),
        Group::Runbooks => include_str!("runbooks/elsewhere.txt"),
    }
}

/// The ids of a family that have no rule, in order.
pub fn of(group: Group) -> impl Iterator<Item = Elsewhere> {
    group_table(group).lines().filter_map(|line| {
        let mut parts = line.splitn(3, " | ");
        let id = parts.next()?;
        let why = parts.next()?;
        let note = parts.next()?;
        let all = [Why::Language, Why::Renderer, Why::Document, Why::Assessment, Why::Open];
        Some(Elsewhere {
            id,
            why: all.into_iter().find(|known| known.name() == why)?,
            note,
        })
    })
}

/// Looks up an id without a rule, ignoring case; `R-RT-07` and `RT007` are the same.
pub fn find(id: &str) -> Option<(Group, Elsewhere)> {
    Group::ALL
        .into_iter()
        .flat_map(|group| of(group).map(move |entry| (group, entry)))
        .find(|(_, entry)| {
            entry.id.eq_ignore_ascii_case(id) || entry.fact().is_some_and(|fact| fact.eq_ignore_ascii_case(id))
        })
}

impl Elsewhere {
    /// The corresponding id in facts.txt: `R-RT-07`.
    pub(crate) fn fact(&self) -> Option<String> {
        let (prefix, number) = self.id.split_at_checked(2)?;
        Some(format!("R-{prefix}-{:02}", number.parse::<u32>().ok()?))
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::{find, group_table, of};
    use crate::diagnostics::facts;
    use crate::rules::{Group, all};

    /// The number of rules per family in facts.txt.
    const NUMBERS: [usize; 10] = [40, 42, 27, 25, 19, 11, 18, 23, 15, 21];

    #[test]
    fn every_fact_id_is_covered_once() {
        for (group, count) in Group::ALL.into_iter().zip(NUMBERS) {
            let expected: BTreeSet<String> = (1..=count).map(|n| format!("{}{n:03}", group.prefix())).collect();
            let rules = all()
                .filter(|rule| rule.group == group && rule.fact().is_some())
                .map(|rule| rule.id);
            let listed: Vec<&str> = rules.chain(of(group).map(|entry| entry.id)).collect();
            let known: BTreeSet<String> = listed.iter().map(|id| (*id).to_owned()).collect();
            assert_eq!(listed.len(), known.len(), "{}: an id stands twice", group.name());
            assert_eq!(known, expected, "{}", group.name());
            for entry in of(group) {
                let fact = entry.fact().unwrap();
                assert_eq!(find(&entry.id.to_lowercase()), Some((group, entry)));
                assert_eq!(find(&fact), Some((group, entry)));
                assert!(facts::find(&fact).is_some(), "{fact}");
            }
            assert_eq!(
                of(group).count(),
                group_table(group).lines().count(),
                "{}: a line has another form",
                group.name()
            );
        }
    }
}
