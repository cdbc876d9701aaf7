//! Splits what `hagen rules --format markdown` prints into an index and one page for each family of rules.

use std::fmt::Write as _;

use hagen::rules::Group;

use super::pages::root;
use crate::support::assert_snapshot;

fn title(family: Group) -> &'static str {
    match family {
        Group::Kubernetes => "Kubernetes rules",
        Group::Postgres => "PostgreSQL rules",
        Group::Backup => "Backup rules",
        Group::Redis => "Redis rules",
        Group::Dns => "DNS rules",
        Group::Edge => "Load balancer rules",
        Group::Resilience => "Timeout and retry rules",
        Group::Alerts => "Alerting rules",
        Group::Targets => "Objective and capacity rules",
        Group::Runbooks => "Runbook and platform rules",
    }
}

/// Points a row of the index at the family's page. The row keeps the rule's anchor, so that links to `rules.md#…` work.
fn index_row(row: &str, family: &str) -> String {
    let Some((start, rest)) = row.split_once("](#") else {
        return row.to_owned();
    };
    let (anchor, cells) = rest.split_once(')').unwrap();
    format!("{start}](rules/{family}.md#{anchor})<a id=\"{anchor}\"></a>{cells}")
}

/// The parts of a rule get labels instead of headings, so that the site's navigation and search list each rule once.
fn family_page(family: Group, descriptions: &str) -> String {
    let mut page = format!(
        "# {}\n\nThis page describes the rules of the family `{name}`. [Rules](../rules.md#{name}) lists them in a \
         table, and\n`hagen explain ID` prints one. `just bless` generates this page.\n",
        title(family),
        name = family.name(),
    );
    for line in descriptions.lines() {
        match line.split_once(' ') {
            Some(("###", rule)) => writeln!(page, "## {rule}"),
            Some(("####", part)) => writeln!(page, "**{part}**"),
            _ => writeln!(page, "{line}"),
        }
        .unwrap();
    }
    page
}

#[test]
fn the_pages_of_rules_are_what_the_rules_say() {
    let whole = hagen::report::rules::page();
    let mut sections = whole.split("\n## ");
    let mut index = sections.next().unwrap().to_owned();
    for family in Group::ALL {
        let name = family.name();
        let section = sections.next().unwrap().strip_prefix(name).unwrap();
        let (table, descriptions) = section.split_at(section.find("\n### ").unwrap());

        write!(index, "\n## {name}").unwrap();
        for row in table.lines() {
            writeln!(index, "{}", index_row(row, name)).unwrap();
        }
        let path = root().join(format!("docs/rules/{name}.md"));
        assert_snapshot(&path, &family_page(family, descriptions));
    }
    assert_eq!(sections.next(), None);
    assert_snapshot(&root().join("docs/rules.md"), &index);
}
