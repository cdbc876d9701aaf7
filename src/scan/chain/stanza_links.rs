//! Finds the stanza of each server: by the name in its `archive_command`, by its scope, or by its data directory.

use std::collections::{BTreeMap, BTreeSet};

use super::index::{CandidateIndex, ChainLink};
use super::members::{DatabaseCluster, DatabaseMember};
use super::pgbackrest::{BackrestCall, BackrestStanza};
use crate::scan::FileSet;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum StanzaClue<'a> {
    Name(&'a str),
    Directory(&'a str),
}

pub(super) fn link_stanzas<'a>(files: &'a FileSet, clusters: &mut [DatabaseCluster<'a>], all: &[BackrestStanza<'a>]) {
    let mut index = CandidateIndex::new(files);
    for (at, stanza) in all.iter().enumerate() {
        index.insert(StanzaClue::Name(stanza.name), stanza.span, at);
        stanza
            .data_directories()
            .for_each(|path| index.insert(StanzaClue::Directory(path), stanza.span, at));
    }
    let mut claims: BTreeMap<&str, BTreeSet<usize>> = BTreeMap::new();
    for (cluster, member) in unlinked_members(clusters) {
        let archive = member
            .config
            .setting("archive_command")
            .and_then(|command| BackrestCall::find(command.text));
        let names = archive
            .and_then(|call| call.stanza())
            .into_iter()
            .chain([member.config.name()]);
        let mut found = names.map(|name| index.nearest(StanzaClue::Name(name), member.config.tree.span));
        for to in found.find(|found| !found.is_empty()).unwrap_or_default() {
            claims.entry(all[to].name).or_default().insert(cluster);
            member.stanzas.push(ChainLink { to, is_proven: true });
        }
    }
    let mut taken: BTreeSet<&str> = claims.keys().copied().collect();
    for (cluster, member) in unlinked_members(clusters) {
        let Some(path) = member.data_directory.map(|path| path.text.trim_end_matches('/')) else {
            continue;
        };
        // Unrelated servers share the default directory of their distribution.
        let is_free = |to: &usize| claims.get(all[*to].name).is_none_or(|owners| owners.contains(&cluster));
        for to in index
            .nearest(StanzaClue::Directory(path), member.config.tree.span)
            .into_iter()
            .filter(is_free)
        {
            taken.insert(all[to].name);
            member.stanzas.push(ChainLink { to, is_proven: true });
        }
    }
    let mut rest: Vec<_> = unlinked_members(clusters).map(|(_, member)| member).collect();
    let mut servers = CandidateIndex::new(files);
    rest.iter()
        .enumerate()
        .for_each(|(at, member)| servers.insert((), member.config.tree.span, at));
    // A stanza that nothing claims may be for any server whose data directory does not contradict it.
    for (to, stanza) in all
        .iter()
        .enumerate()
        .filter(|(_, stanza)| !taken.contains(stanza.name))
    {
        for at in servers.nearest((), stanza.span) {
            if rest[at].data_directory.is_none() || stanza.data_directories().next().is_none() {
                rest[at].stanzas.push(ChainLink { to, is_proven: false });
            }
        }
    }
}

fn unlinked_members<'c, 'a>(
    clusters: &'c mut [DatabaseCluster<'a>],
) -> impl Iterator<Item = (usize, &'c mut DatabaseMember<'a>)> {
    let clusters = clusters.iter_mut().enumerate();
    let members = clusters.flat_map(|(at, cluster)| cluster.members.iter_mut().map(move |member| (at, member)));
    members.filter(|(_, member)| member.stanzas.is_empty())
}
