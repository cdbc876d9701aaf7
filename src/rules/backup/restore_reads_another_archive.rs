//! A restore reads from a different archive than the server writes to.
//!
//! # What it finds
//!
//! The `restore_command` of a server, or a command that creates its replicas, uses another stanza or program than its
//! `archive_command`, or a repository that the stanza lacks. Or the members of one cluster archive to different
//! stanzas, or to repositories that differ in place or cipher.
//! A standby cluster may read the stanza of the cluster that it follows. The commands under `bootstrap` may clone any
//! cluster.
//!
//! The rule also reports members with different passphrases for one repository, and `%p` before `%f` in a
//! `restore_command`.
//!
//! # Why it matters
//!
//! Backups and archiving succeed. The mistake shows only when a standby or a restore asks for WAL that is not there.
//!
//! # Example
//!
//! ```text
//! archive_command = 'pgbackrest --stanza=main archive-push %p'
//! restore_command = 'pgbackrest --stanza=old archive-get %f %p'
//! ```
//!
//! # Fix
//!
//! Use one stanza and the same repositories in all commands and on all members.
//!
//! # Source
//!
//! R-BK-01, R-BK-02; pgBackRest user guide, `archive-get`.

use std::collections::{BTreeMap, BTreeSet};

use crate::blueprint::postgres_settings::{Archiver, parse_archiver};
use crate::rules::prelude::*;
use crate::scan::chain::members::{DatabaseMember, follows_another_cluster};
use crate::scan::chain::pgbackrest::{
    BackrestCall, BackrestStanza, RepositoryOptions, literal_option, remote_location,
};
use crate::scan::chain::settings::PgFileSetting;

pub(crate) static RULE: Rule = Rule {
    id: "BK181",
    name: "restore-reads-another-archive",
    group: Group::Backup,
    level: Level::Error,
    security: false,
    fields: &[],
    check: Check::Files(find_foreign_restores),
};

fn find_foreign_restores(view: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let chain = view.chain();
    let defined: BTreeSet<&str> = chain.stanzas.iter().map(|stanza| stanza.name).collect();
    for member in chain.members() {
        findings.extend(member.config.restore_command().and_then(check_argument_order));
        for command in member
            .config
            .restore_command()
            .into_iter()
            .chain(member.config.replica_commands())
        {
            findings.extend(check_command(view, member, command, &defined));
        }
    }
    let mut users: BTreeMap<usize, usize> = BTreeMap::new();
    chain
        .members()
        .flat_map(|member| &member.stanzas)
        .for_each(|link| *users.entry(link.to).or_default() += 1);
    for cluster in chain.patroni_clusters().filter(|cluster| cluster.members.len() > 1) {
        // A file that more servers may read than this cluster has could be another cluster's.
        let is_own = |to: usize| users.get(&to).is_some_and(|count| *count <= cluster.members.len());
        let linked = cluster
            .members
            .iter()
            .flat_map(|member| &member.stanzas)
            .filter(|link| link.is_proven && is_own(link.to));
        let mut stanzas = linked
            .map(|link| &chain.stanzas[link.to])
            .filter(|stanza| stanza.is_on_database_host());
        let Some(first) = stanzas.next() else { continue };
        if let Some(mut finding) =
            stanzas.find_map(|other| compare_stanzas(first, other).or_else(|| compare_passphrases(first, other)))
        {
            if cluster.members.iter().any(|member| member.stanzas.len() > 1) {
                view.mark_doubted(&mut finding, "the two files may not both be for this cluster");
            }
            findings.push(finding);
        }
    }
}

fn check_command(
    view: &View<'_>,
    member: &DatabaseMember<'_>,
    command: PgFileSetting<'_>,
    defined: &BTreeSet<&str>,
) -> Option<Diagnostic> {
    let archive = member.config.setting("archive_command")?;
    let follows = follows_another_cluster(member.config.tree);
    let source = match (BackrestCall::find(archive.text), BackrestCall::find(command.text)) {
        (Some(push), Some(get)) => match push.stanza().zip(get.stanza()) {
            Some((written, read)) if written != read && !(follows && defined.contains(read)) => {
                format!("the stanza `{}`", read.escape_debug())
            }
            _ => {
                let number: u32 = get.option("--repo").known()?.parse().ok()?;
                let has = |stanza: &BackrestStanza<'_>| stanza.repositories.contains_key(&number);
                let is_missing = number > 1 && !member.stanzas.is_empty() && !view.chain().stanzas_of(member).any(has);
                is_missing.then(|| format!("repo{number}"))?
            }
        },
        _ => match (parse_archiver(archive.text), parse_archiver(command.text)) {
            (Archiver::Pgbackrest(_), Archiver::Other(program) | Archiver::Copy(program))
            | (Archiver::Other(_), Archiver::Copy(program)) => format!("the files of `{program}`"),
            (Archiver::Other(_) | Archiver::Copy(_), Archiver::Pgbackrest(_)) => {
                "a repository of pgBackRest".to_owned()
            }
            _ => return None,
        },
    };
    let mut finding = RULE
        .finding(
            command.place(),
            format!("this command reads {source}, but WAL is archived elsewhere"),
        )
        .also(archive.place(), "writes the archive")
        .because("a standby or a restore does not find the WAL that it needs (R-BK-02)")
        .fix("use the program, stanza and repository of `archive_command`");
    if follows || !member.config.patroni {
        view.mark_doubted(
            &mut finding,
            "the server may follow another server, which archives there",
        );
    }
    Some(finding)
}

fn compare_stanzas(first: &BackrestStanza<'_>, other: &BackrestStanza<'_>) -> Option<Diagnostic> {
    let describe = |repository: &RepositoryOptions<'_>| {
        let cipher = literal_option(repository, "cipher-type").unwrap_or("none").to_owned();
        remote_location(repository).map(|(location, _)| (location, cipher))
    };
    let places = |stanza: &BackrestStanza<'_>| {
        stanza
            .repositories
            .values()
            .filter_map(describe)
            .collect::<BTreeSet<_>>()
    };
    (first.name != other.name || places(first) != places(other)).then(|| {
        RULE.finding(
            Place::Span(other.span),
            "the members of one cluster use different archives",
        )
        .label("another stanza, bucket, path or cipher")
        .also(Place::Span(first.span), "another member's setting")
        .because("after a failover the WAL goes elsewhere, so earlier backups cannot be rolled forward (R-BK-02)")
        .fix("give all members the same stanza and the same `repoN-` options")
    })
}

fn compare_passphrases(first: &BackrestStanza<'_>, other: &BackrestStanza<'_>) -> Option<Diagnostic> {
    const KEY: &str = "cipher-pass";
    first.repositories.iter().find_map(|(number, ours)| {
        let theirs = other.repositories.get(number)?;
        let is_shared = remote_location(ours)?.0 == remote_location(theirs)?.0;
        let at = theirs.get(KEY)?.key_span;
        let beside = ours.get(KEY)?.key_span;
        (is_shared && literal_option(ours, KEY)? != literal_option(theirs, KEY)?).then(|| {
            RULE.finding(
                Place::Span(at),
                format!("two members have different passphrases for repo{number}"),
            )
            .also(Place::Span(beside), "another member's setting")
            .because(
                "only one passphrase opens the repository, so the other member can neither archive nor restore \
                 (R-BK-02)",
            )
            .fix("give all members the passphrase with which the stanza was created")
        })
    })
}

fn check_argument_order(command: PgFileSetting<'_>) -> Option<Diagnostic> {
    const FETCHERS: [&str; 5] = [
        "archive-get",
        "wal-fetch",
        "barman-wal-restore",
        "barman-cloud-wal-restore",
        "cp",
    ];
    let words = command.text.split([';', '&', '|']).next()?.split_whitespace();
    let arguments = words.skip_while(|word| !word.rsplit('/').next().is_some_and(|name| FETCHERS.contains(&name)));
    let is_swapped = arguments
        .skip_while(|word| !word.contains("%p"))
        .skip(1)
        .any(|word| word.contains("%f"));
    is_swapped.then(|| {
        RULE.finding(
            command.place(),
            "`restore_command` has its source and its destination swapped",
        )
        .because("`%f` is the file in the archive and `%p` the path to copy it to, so no WAL is restored (R-BK-02)")
        .fix("put the argument with `%f` first, then `%p`")
    })
}
