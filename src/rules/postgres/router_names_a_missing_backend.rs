//! The router sends clients to a backend that does not exist.
//!
//! # What it finds
//!
//! In a configuration of HAProxy for PostgreSQL, `default_backend` or `use_backend` names a backend that neither this
//! file nor a file without listeners defines. It is an error if the file also has a database backend that nothing uses.
//! Otherwise it is a warning, because HAProxy may load further files.
//!
//! # Why it matters
//!
//! HAProxy refuses the configuration. A reload leaves the old process running, so the outage comes with a restart.
//!
//! # Example
//!
//! ```text
//! frontend postgres
//!     default_backend primry
//! backend primary
//! ```
//!
//! # Fix
//!
//! Correct the name, and run `haproxy -c` before each reload.
//!
//! # Source
//!
//! HAProxy configuration manual, `default_backend`.

use std::collections::BTreeSet;

use crate::document::Node;
use crate::document::node::Entry;
use crate::rules::prelude::*;
use crate::scan::chain::address::literal;
use crate::scan::chain::haproxy::{HaproxySection, line_arguments, sections_of};

pub(crate) static RULE: Rule = Rule {
    id: "PG191",
    name: "router-names-a-missing-backend",
    group: Group::Postgres,
    level: Level::Error,
    security: false,
    fields: &[],
    check: Check::Files(find_missing_backends),
};

fn find_missing_backends(view: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let position = |section: &HaproxySection<'_>| (section.entry.key_span.file, section.entry.key_span.start);
    let for_databases: BTreeSet<_> = view
        .chain()
        .backends
        .iter()
        .map(|backend| position(&backend.section))
        .collect();
    let fragments = view
        .of(Kind::Haproxy)
        .filter(|tree| lines_of(tree).all(|line| &*line.key != "bind"));
    let shared: BTreeSet<&str> = fragments.flat_map(sections_of).map(HaproxySection::name).collect();
    for tree in view.of(Kind::Haproxy) {
        let mut sections = sections_of(tree);
        // A name that a template fills in may be any name.
        let Some(defined) = sections
            .iter()
            .map(|it| literal(it.name()))
            .collect::<Option<BTreeSet<_>>>()
        else {
            continue;
        };
        sections.retain(|section| for_databases.contains(&position(section)));
        if sections.is_empty() {
            continue;
        }
        let used: BTreeSet<&str> = lines_of(tree).filter_map(named_backend).collect();
        let unused = sections
            .iter()
            .find(|it| it.entry.key.starts_with("backend") && !used.contains(it.name()));
        for line in lines_of(tree) {
            let Some(name) = named_backend(line).filter(|name| !defined.contains(name) && !shared.contains(name))
            else {
                continue;
            };
            let mut finding = RULE
                .finding(
                    Place::Span(line.value.span),
                    format!("there is no backend `{}`", name.escape_debug()),
                )
                .because("HAProxy refuses this configuration, and does not start")
                .fix("use the name of a `backend` section, or add that section");
            match unused {
                Some(section) => {
                    finding = finding.also(Place::Span(section.entry.key_span), "nothing uses this backend")
                }
                None => view.mark_doubted(&mut finding, "HAProxy may load the backend from another file"),
            }
            findings.push(finding);
        }
    }
}

fn lines_of(tree: &Node) -> impl Iterator<Item = &Entry> {
    tree.map()
        .unwrap_or_default()
        .iter()
        .flat_map(|section| section.value.map().unwrap_or_default())
}

fn named_backend(line: &Entry) -> Option<&str> {
    let name = line_arguments(line).split_whitespace().next()?;
    literal(name.trim_matches(['"', '\''])).filter(|_| matches!(&*line.key, "default_backend" | "use_backend"))
}
