//! An old primary needs a full copy to rejoin, because pg_rewind is off.
//!
//! # What it finds
//! A patroni.yml with `bootstrap.dcs` in which `use_pg_rewind` is absent or false.
//!
//! The rule also reports `wal_log_hints: off` without `data-checksums`.
//!
//! # Why it matters
//! A failed primary may have WAL that the new primary never received, so it cannot simply rejoin. With pg_rewind it is back in
//! minutes. Without it, all data is copied, and the cluster has one failover candidate fewer during that time.
//!
//! # Example
//! ```yaml
//! bootstrap:
//!   dcs:
//!     postgresql: {use_pg_rewind: false}
//! ```
//!
//! # Fix
//! Set `use_pg_rewind: true`, with data checksums (`initdb: [data-checksums]`) or `wal_log_hints: on`.
//!
//! # Source
//! F-PT-15: Patroni, docs/dynamic_configuration.rst; PostgreSQL, pg_rewind.

use super::config_files::{bootstrap_dcs, key_place, node_as_bool, patroni_option, text_at};
use crate::document::Node;
use crate::rules::prelude::*;
use crate::scan::chain::settings::PgServerConfig;
use crate::scan::objects::list_at;

pub(crate) static RULE: Rule = Rule {
    id: "PG018",
    name: "old-primary-is-copied-anew",
    group: Group::Postgres,
    level: Level::Warning,
    security: false,
    fields: &[],
    check: Check::Files(find_disabled_rewind),
};

fn find_disabled_rewind(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    for tree in files.of(Kind::Patroni).filter(|tree| bootstrap_dcs(tree).is_some()) {
        let written = patroni_option(tree, "use_pg_rewind");
        if written.is_some() && node_as_bool(written) != Some(false) {
            findings.extend(check_hints(files, tree));
            continue;
        }
        let place = written.map_or_else(
            || key_place(tree, &["bootstrap", "dcs", "postgresql"]),
            |node| Place::Span(node.span),
        );
        let scope = text_at(tree, &["scope"]).unwrap_or("this cluster").escape_debug();
        findings.push(
            RULE.finding(
                place,
                format!("an old primary of `{scope}` needs a full copy to rejoin"),
            )
            .label(if written.is_some() {
                "never rewound"
            } else {
                "no `use_pg_rewind` here, so it is off"
            })
            .because(
                "a member with diverged WAL cannot follow the new primary, and is unavailable until all data is \
                 copied (F-PT-15)",
            )
            .fix(
                "set `use_pg_rewind: true` below `bootstrap.dcs.postgresql`; it needs data checksums or \
                 `wal_log_hints`",
            ),
        );
    }
}

fn check_hints(view: &View<'_>, tree: &Node) -> Option<Diagnostic> {
    let hints = PgServerConfig { tree, patroni: true }.setting("wal_log_hints")?;
    let is_checksums = |option: &Node| text_at(option, &[]) == Some("data-checksums");
    if node_as_bool(Some(&hints.entry.value)) != Some(false)
        || list_at(tree, &["bootstrap", "initdb"]).any(is_checksums)
    {
        return None;
    }
    let mut finding = RULE
        .finding(
            hints.place(),
            "pg_rewind cannot work, so an old primary needs a full copy to rejoin",
        )
        .because("it needs `wal_log_hints` or data checksums, and `initdb` has no `data-checksums` (F-PT-15)")
        .fix("set `wal_log_hints: on`");
    view.mark_doubted(
        &mut finding,
        "the data may have checksums anyway, as it does by default from PostgreSQL 18 on",
    );
    Some(finding)
}
