//! A backup is declared, but WAL archiving is disabled.
//!
//! # What it finds
//! A cluster has `backup` together with `archive_mode: off`, or with an `archive_command` that does nothing (empty, `true`, `:`, `cd .`).
//! Parameters override the values that hagen sets.
//!
//! In files: a server with a stanza of pgBackRest has `archive_mode: off`, no `archive_mode` in `bootstrap.dcs`, or a
//! command that does nothing. A stanza belongs to the server if it has the server's data directory, or if the server's command
//! or scope names it. With or without a stanza: archiving is on, and there is no command or library, the command hides its
//! failure (`|| true`, `; exit 0`, `&`), it lacks `archive-push %p`, or `wal_level` is `minimal`.
//! The finding is a warning if something outside the file may supply the setting, or if the stanza may be another
//! server's. The rule skips a setting that postgresql.auto.conf or an included file replaces. A standby cluster need
//! not archive.
//! For an operator or a provider: a setting such as `cnpg.io/skipWalArchiving` switches archiving off. Volume snapshots
//! without an archive are a warning.
//!
//! # Why it matters
//! pgBackRest needs every segment of WAL from the start of a backup on. Without an archive its backups fail. With a command that
//! only reports success, they seem to work until you restore a backup. Point-in-time recovery is impossible in both cases. With
//! no command at all PostgreSQL keeps every segment until the disk is full, and stops.
//!
//! # Example
//! ```yaml
//! postgres:
//!   main:
//!     parameters: {archive_mode: "off"}
//!     backup: {full: "0 2 * * *", to: [backup.store]}
//! ```
//!
//! # Fix
//! Leave `archive_mode` and `archive_command` out: hagen sets both from `backup`.
//!
//! # Source
//! F-PG-01: PostgreSQL, runtime-config-wal; pgBackRest user guide.

use super::config_files::{PgFileSetting, PgServerConfig, SHARED, key_place, node_at, patroni_option};
use crate::assess::survival::backup::disabled_archiving;
use crate::blueprint::postgres_settings::{Archiver, parameter_path, parse_archiver, parse_bool};
use crate::document::Node;
use crate::rules::prelude::*;
use crate::rules::stores::check_stores;
use crate::scan::chain::members::DatabaseMember;
use crate::scan::chain::pgbackrest::BackrestCall;
use crate::scan::shell::hides_failure;
use crate::scan::stores::model::{BackupForm, StoreDuty};

pub(crate) static RULE: Rule = Rule {
    id: "PG014",
    name: "archiving-turned-off",
    group: Group::Postgres,
    level: Level::Error,
    security: false,
    fields: &["postgres.*.parameters", "postgres.*.backup"],
    check: Check::Both(find_disabled_archiving, find_disabled_archiving_in_files),
};

fn find_disabled_archiving(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    for cluster in &blueprint.postgres {
        let Some((name, why)) = disabled_archiving(cluster) else {
            continue;
        };
        findings.push(
            RULE.finding(
                Place::Value(parameter_path(cluster, name)),
                format!("WAL of `{}` is not archived", cluster.name),
            )
            .also(
                Place::Key(path!["postgres", cluster.name, "backup"]),
                "these backups need it",
            )
            .because(format!("{why} (F-PG-01)"))
            .fix(format!("leave `{name}` out: hagen sets it from `backup`")),
        );
    }
}

fn find_disabled_archiving_in_files(view: &View<'_>, findings: &mut Vec<Diagnostic>) {
    find_stores_without_an_archive(view, findings);
    for member in view.chain().members() {
        let server = member.config;
        findings.extend(
            check_missing_archiver(view, server)
                .or_else(|| check_gap(view, member))
                .or_else(|| check_command(server)),
        );
        findings.extend(check_wal_level(server));
    }
}

fn check_missing_archiver(view: &View<'_>, server: PgServerConfig<'_>) -> Option<Diagnostic> {
    let setting = missing_archiver(server).filter(|_| !is_set_elsewhere(server, view))?;
    let mut finding = RULE
        .finding(setting.place(), "archiving is on, but nothing archives the WAL")
        .label("no `archive_command` and no `archive_library`")
        .because("PostgreSQL keeps every segment until it is archived, and stops when the disk is full (F-PG-01)")
        .fix("set `archive_command: pgbackrest --stanza=… archive-push %p`, or `archive_mode: off`");
    // An image such as Spilo merges a fragment without a scope into its own configuration.
    let is_fragment = server.patroni && server.tree.get("scope").is_none();
    if server.is_partial() || is_fragment || patroni_option(server.tree, "custom_conf").is_some() {
        view.mark_doubted(&mut finding, "another part of the configuration may set the command");
    } else if !server.patroni && !is_empty(setting) {
        view.mark_doubted(&mut finding, "`ALTER SYSTEM` or an option may set the command");
    }
    Some(finding)
}

fn check_gap(view: &View<'_>, member: &DatabaseMember<'_>) -> Option<Diagnostic> {
    let server = member.config;
    let (place, why) = find_archiving_gap(server).filter(|_| !is_overridden(server, view))?;
    let Some(link) = member.stanzas.first() else {
        return check_discarded_wal(view, server);
    };
    let mut finding = RULE
        .finding(
            place,
            format!("WAL of `{}` is not archived", server.name().escape_debug()),
        )
        .also(Place::Span(view.chain().stanzas[link.to].span), "these backups need it")
        .because(format!("{why} (F-PG-01)"))
        .fix("set `archive_mode: on` and `archive_command: pgbackrest --stanza=… archive-push %p`");
    if !link.is_proven {
        view.mark_doubted(
            &mut finding,
            "the stanza may be for another server, or the setting may be changed later",
        );
    } else if server.setting("archive_mode").is_none() {
        view.mark_doubted(&mut finding, "`patronictl edit-config` may have turned it on");
    } else if is_off(server)
        && server
            .setting("primary_conninfo")
            .is_some_and(|primary| !is_empty(primary))
    {
        view.mark_doubted(&mut finding, "a standby needs to archive only once it is promoted");
    }
    Some(finding)
}

/// A command that discards the WAL of a server whose backups are not in the files.
fn check_discarded_wal(view: &View<'_>, server: PgServerConfig<'_>) -> Option<Diagnostic> {
    let command = active_command(server)?;
    let mut finding = RULE
        .finding(command.place(), "archiving is on, but the command discards the WAL")
        .label("reports success and stores nothing")
        .because("the archive looks healthy, but point-in-time recovery is impossible (F-PG-01)")
        .fix("set `archive_command: pgbackrest --stanza=… archive-push %p`, or `archive_mode: off`");
    view.mark_doubted(
        &mut finding,
        "no backup in these files needs it, and the command may be replaced later",
    );
    Some(finding)
}

fn active_command(server: PgServerConfig<'_>) -> Option<PgFileSetting<'_>> {
    server
        .setting("archive_mode")
        .filter(|mode| parse_bool(mode.text) != Some(false))?;
    server.setting("archive_command").filter(|command| !is_empty(*command))
}

fn check_command(server: PgServerConfig<'_>) -> Option<Diagnostic> {
    let command = active_command(server)?;
    if hides_failure(command.text) {
        return Some(
            RULE.finding(command.place(), "a segment counts as archived even if archiving fails")
                .label("ends with success whatever happens")
                .because("PostgreSQL then removes the segment, and no restore can replay past the gap (F-PG-01)")
                .fix("end the command with the archiver, so that PostgreSQL sees its status and tries again"),
        );
    }
    let call = BackrestCall::find(command.text).filter(|call| call.stanza().is_some())?;
    let is_complete = call.has_word("archive-push") && (command.text.contains("%p") || command.text.contains("/%f"));
    (!is_complete && !command.text.contains(['$', '{'])).then(|| {
        RULE.finding(command.place(), "the command does not hand the segment to pgBackRest")
            .because("only `archive-push` with the segment's path, `%p`, stores it (F-PG-01)")
            .fix("end the command with `archive-push %p`")
    })
}

/// Patroni does not accept this level (PG003).
fn check_wal_level(server: PgServerConfig<'_>) -> Option<Diagnostic> {
    let level = server
        .setting("wal_level")
        .filter(|level| level.text == "minimal" && !server.patroni)?;
    Some(
        RULE.finding(level.place(), "WAL cannot be archived at this `wal_level`")
            .also(active_command(server)?.place(), "archiving is on")
            .because("PostgreSQL does not start with `archive_mode` and `wal_level = minimal`")
            .fix("set `wal_level = replica`"),
    )
}

fn file_name<'a>(files: &'a FileSet, tree: &Node) -> &'a str {
    files
        .sources
        .get(tree.span.file as usize)
        .map_or("", |source| &source.name)
}

/// Whether a postgresql.conf turns archiving off.
fn is_off(server: PgServerConfig<'_>) -> bool {
    !server.patroni
        && server
            .setting("archive_mode")
            .is_some_and(|mode| parse_bool(mode.text) == Some(false))
}

/// Whether a file that PostgreSQL reads later turns archiving on: postgresql.auto.conf, or one that is included further
/// down.
fn is_overridden(server: PgServerConfig<'_>, files: &FileSet) -> bool {
    let Some(mode) = server.setting("archive_mode").filter(|_| is_off(server)) else {
        return false;
    };
    let own = file_name(files, server.tree);
    let directory = own.rfind('/').map_or("", |end| &own[..=end]);
    let entries = server.tree.map().unwrap_or_default().iter();
    let later =
        entries.filter(|entry| entry.key.starts_with("include") && entry.key_span.start > mode.entry.key_span.start);
    let included = later.filter_map(|entry| entry.value.scalar()?.text.trim_end_matches('/').rsplit('/').next());
    let read: Vec<&str> = included.chain(["postgresql.auto.conf"]).collect();
    files.of(Kind::Postgres).any(|tree| {
        let other = PgServerConfig { tree, patroni: false };
        let below = file_name(files, tree).strip_prefix(directory);
        below.is_some_and(|below| read.contains(&below.split('/').next().unwrap_or(below)))
            && other.setting("archive_mode").is_some()
            && !is_off(other)
    })
}

/// Returns the place and reason if a server archives nothing.
fn find_archiving_gap(server: PgServerConfig<'_>) -> Option<(Place, &'static str)> {
    let none = "nothing is archived: every backup fails, and none can be rolled forward";
    let Some(mode) = server.setting("archive_mode") else {
        // Another file may set what postgresql.conf omits.
        let follows = node_at(server.tree, &["bootstrap", "dcs", "standby_cluster"]).is_some();
        let whole = server.patroni && !follows && !server.is_partial();
        return whole.then(|| (key_place(server.tree, &SHARED), none));
    };
    if parse_bool(mode.text) == Some(false) {
        return Some((mode.place(), none));
    }
    let command = active_command(server).filter(|command| parse_archiver(command.text) == Archiver::Nothing)?;
    Some((command.place(), "the command stores nothing, so no backup has its WAL"))
}

/// Returns the empty command, or else the mode, if archiving is on without an archiver.
fn missing_archiver(server: PgServerConfig<'_>) -> Option<PgFileSetting<'_>> {
    let mode = server.setting("archive_mode")?;
    let on = parse_bool(mode.text) == Some(true) || mode.text.eq_ignore_ascii_case("always");
    let library = server
        .setting("archive_library")
        .is_some_and(|library| !is_empty(library));
    let command = server.setting("archive_command");
    (on && !library && command.is_none_or(is_empty)).then_some(command.unwrap_or(mode))
}

/// Ignores quotes and spaces.
fn is_empty(setting: PgFileSetting<'_>) -> bool {
    setting.text.trim_matches(['\'', '"', ' ']).is_empty()
}

/// Whether another PostgreSQL file below its directory, which it may include, sets the archiver.
fn is_set_elsewhere(server: PgServerConfig<'_>, files: &FileSet) -> bool {
    let file = |tree: &Node| file_name(files, tree);
    let own = file(server.tree);
    let directory = own.rfind('/').map_or("", |end| &own[..=end]);
    let sets_archiver = |tree: &Node| {
        let other = PgServerConfig { tree, patroni: false };
        ["archive_command", "archive_library"]
            .iter()
            .any(|name| other.setting(name).is_some_and(|setting| !is_empty(setting)))
    };
    let mut others = files
        .of(Kind::Postgres)
        .filter(|tree| file(tree) != own && file(tree).starts_with(directory));
    (!server.patroni || patroni_option(server.tree, "custom_conf").is_some()) && others.any(sets_archiver)
}

fn find_stores_without_an_archive(view: &View<'_>, findings: &mut Vec<Diagnostic>) {
    check_stores(
        view,
        &["cnpg.io/skipWalArchiving", "archive_mode", "backup", "plugins"],
        findings,
        |store| {
            let title = format!("WAL of `{}` is not archived", store.name.escape_debug());
            let why =
                "a restore loses everything since the last backup, and a base backup needs WAL to start (F-PG-01)";
            if let Some(switch) = store.switch(StoreDuty::Archiving) {
                // Nothing depends on an archive that is not configured.
                let level = if store.archives.is_empty() {
                    Level::Warning
                } else {
                    RULE.level
                };
                let fix = format!("change `{}` so that WAL is archived", switch.field);
                return Some(RULE.finding_as(level, switch.place(), title).because(why).fix(fix));
            }
            let has_snapshots = store.backups.iter().any(|backup| backup.method == BackupForm::Snapshot);
            (has_snapshots && store.object.is_some() && store.archives.is_empty() && !store.is_partial).then(|| {
                RULE.finding_as(Level::Warning, store.place(), title)
                    .because(why)
                    .fix("add an archive in an object store")
            })
        },
    );
}
