//! Finds directory conflicts on one machine: a directory that is used twice, or one inside another. Hosts with the same
//! address are the same machine.

use std::collections::BTreeMap;

use super::Resolver;
use crate::blueprint::{Postgres, Redis, Region, raw};
use crate::diagnostics::{Diagnostic, Place};
use crate::document::Path;
use crate::path;

/// The purpose of a directory, which decides what may overlap with it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum DirectoryRole {
    /// PostgreSQL or etcd data, which is emptied, moved or recreated as a whole.
    ExclusiveData,
    /// Redis or Sentinel data; these programs change only their own files.
    Data,
    /// Configuration and files with secrets.
    Config,
    /// Sockets and process ids.
    Run,
    Log,
    Backups,
}

#[derive(Debug)]
pub(super) struct HostDirectory {
    machine: String,
    path: String,
    role: DirectoryRole,
    /// The description in messages.
    label: &'static str,
    store: Path,
    /// The host or part of the store that it belongs to: files of one may lie together.
    host: Path,
    at: Path,
}

/// A conflicting pair, reported once with all affected machines.
struct Clash<'a> {
    outer: &'a HostDirectory,
    inner: &'a HostDirectory,
    machines: Vec<&'a str>,
}

impl DirectoryRole {
    fn is_data(self) -> bool {
        matches!(self, Self::ExclusiveData | Self::Data)
    }
}

/// A directory's role and label.
type LabelledRole = (DirectoryRole, &'static str);

impl HostDirectory {
    /// The last argument is the host and the field that sets the directory.
    fn new(store: &Path, machine: &str, path: &str, (role, label): LabelledRole, (host, at): (&Path, Path)) -> Self {
        Self {
            machine: machine.to_owned(),
            path: trim_slashes(path),
            role,
            label,
            store: store.clone(),
            host: host.clone(),
            at,
        }
    }

    /// Groups conflicts for reporting. One field moves all of a store's configuration.
    fn report_group(&self) -> &'static str {
        if self.role == DirectoryRole::Config {
            "configuration"
        } else {
            self.label
        }
    }

    fn path_components(&self) -> impl Iterator<Item = &str> {
        self.path.split('/').filter(|part| !part.is_empty())
    }

    /// Whether another one lies here, or below here: `/data/ab` is not below `/data/a`.
    fn contains(&self, other: &Self) -> bool {
        let mut others = other.path_components();
        self.machine == other.machine && self.path_components().all(|part| others.next() == Some(part))
    }

    /// Whether operations on this directory can damage `inner`, which it contains.
    fn conflicts_with(&self, inner: &Self) -> bool {
        let same_store = self.store == inner.store;
        // Two hosts of one store on one machine.
        let rivals = same_store && self.label == inner.label && self.host != inner.host;
        let equal = self.path == inner.path;
        match (self.role, inner.role) {
            // Even within one store: recreating the directory empties it.
            (DirectoryRole::ExclusiveData, _) | (DirectoryRole::Data, DirectoryRole::Backups) => true,
            (_, DirectoryRole::ExclusiveData) if same_store => {
                equal || matches!(self.role, DirectoryRole::Run | DirectoryRole::Backups)
            }
            (DirectoryRole::Data, _) => !same_store || rivals,
            (_, role) if role.is_data() => !same_store || self.role == DirectoryRole::Backups,
            // Files of one name; below each other they do no harm.
            (DirectoryRole::Config, DirectoryRole::Config) => equal && (!same_store || rivals),
            _ => false,
        }
    }
}

impl Resolver<'_> {
    /// Reports directories that coincide with, or are nested in, conflicting ones.
    pub(super) fn check_directory_conflicts(&mut self, all: &[HostDirectory]) {
        let mut sorted: Vec<(usize, &HostDirectory)> = all.iter().enumerate().collect();
        sorted
            .sort_by_cached_key(|(_, directory)| (&directory.machine, directory.path_components().collect::<Vec<_>>()));
        let mut clashes: BTreeMap<_, (usize, Clash<'_>)> = BTreeMap::new();
        // Possible ancestors of the next directory. One of each label per path is enough to report its conflicts.
        let mut above: Vec<&HostDirectory> = Vec::new();
        for (order, inner) in sorted {
            above.retain(|outer| outer.contains(inner));
            for outer in above.iter().filter(|outer| outer.conflicts_with(inner)) {
                let mut key = [outer, inner].map(|dir| (dir.store.to_string(), dir.report_group()));
                key.sort_unstable();
                let (first, clash) = clashes.entry(key).or_insert((
                    order,
                    Clash {
                        outer,
                        inner,
                        machines: Vec::new(),
                    },
                ));
                *first = (*first).min(order);
                if !clash.machines.contains(&inner.machine.as_str()) {
                    clash.machines.push(&inner.machine);
                }
            }
            if !above
                .iter()
                .any(|outer| outer.path == inner.path && outer.label == inner.label)
            {
                above.push(inner);
            }
        }
        let mut ordered: Vec<_> = clashes.into_values().collect();
        ordered.sort_by_key(|(order, _)| *order);
        self.problems
            .extend(ordered.into_iter().map(|(_, clash)| clash.to_diagnostic()));
    }
}

impl Clash<'_> {
    fn to_diagnostic(&self) -> Diagnostic {
        let Self { outer, inner, machines } = self;
        let place = Place::Value(inner.at.clone());
        let on = match machines.as_slice() {
            [item] => (*item).to_owned(),
            [item, two] => format!("{item} and {two}"),
            [item, rest @ ..] => format!("{item} and {} more", rest.len()),
            [] => String::new(),
        };
        let problem = if inner.path == outer.path {
            Diagnostic::error(
                "BP251",
                place,
                format!("two components would use the directory {} on one machine", inner.path),
            )
            .because("one would overwrite or delete the files of the other")
            .fix("give one of them its own `directories`")
        } else {
            Diagnostic::error(
                "BP251",
                place,
                format!("{} would be inside {} on one machine", inner.path, outer.path),
            )
            .because("emptying, replacing or moving the outer directory also affects the inner one")
            .fix(format!("move one of them to its own directory, outside {}", outer.path))
        };
        // Suppress the finding if an address or directory was invalid.
        let problem = [inner, outer].into_iter().fold(problem, |problem, item| {
            problem
                .rests_on(item.host.key("address"))
                .rests_on(item.store.key("directories"))
        });
        problem
            .label(format!("{}, on {on}", inner.label))
            .also(Place::Value(outer.at.clone()), outer.label)
    }
}

/// The directories of a PostgreSQL cluster on the hosts of a region.
pub(super) fn collect_postgres(
    cluster: &Postgres,
    spec: &raw::Blueprint,
    region: &Region,
    all: &mut Vec<HostDirectory>,
) {
    let store = path!["postgres", &cluster.name];
    let shared = &cluster.spec.directories;
    let mut add = |machine: &str, path: &str, kind: LabelledRole, host: &Path, at: Path| {
        all.push(HostDirectory::new(&store, machine, path, kind, (host, at)));
    };
    for member in cluster.members(region) {
        let host = store.key("hosts").key(&member.name);
        let own = cluster
            .spec
            .hosts
            .iter()
            .any(|(name, h)| name.as_str() == member.name && h.directories.is_some());
        let at = |field: &str, written: bool| match (own, written) {
            (true, _) => host.key("directories").key(field),
            (false, true) => store.key("directories").key(field),
            (false, false) => host.clone(),
        };
        let default = raw::PostgresDirectories::default();
        let machine = &member.address;
        let data = at("data", shared.data.is_some());
        add(
            machine,
            &member.data,
            (DirectoryRole::ExclusiveData, "data of PostgreSQL"),
            &host,
            data.clone(),
        );
        // Temporary directories that scripts create next to the data.
        for beside in ["look", "verify", "spool"]
            .iter()
            .filter(|_| cluster.spec.backup.is_some())
        {
            let path = format!("{}-{beside}", trim_slashes(&member.data));
            add(
                machine,
                &path,
                (DirectoryRole::ExclusiveData, "data of PostgreSQL"),
                &host,
                data.clone(),
            );
        }
        let config = at("config", shared.config != default.config);
        add(
            machine,
            &member.config,
            (DirectoryRole::Config, "configuration of PostgreSQL"),
            &host,
            config,
        );
        add(
            machine,
            &member.run,
            (DirectoryRole::Run, "sockets of PostgreSQL"),
            &host,
            at("run", shared.run != default.run),
        );
        add(
            machine,
            &member.log,
            (DirectoryRole::Log, "logs of PostgreSQL"),
            &host,
            at("log", shared.log != default.log),
        );
        for (name, destination) in
            directory_destinations(spec, cluster.spec.backup.iter().flat_map(|backup| &backup.to))
        {
            let path = cluster.repository(spec.metadata.name.as_str(), region, destination);
            let at = path!["backup", name, "path"];
            add(
                machine,
                &path,
                (DirectoryRole::Backups, "backups of PostgreSQL"),
                &host,
                at,
            );
        }
    }
    let consensus = store.key("consensus");
    // Without hosts of their own etcd and router are on those of the members, and their configuration in the same
    // directory.
    let own = !cluster.spec.consensus.hosts.is_empty();
    for member in cluster.etcd(region) {
        let hosts = if own {
            consensus.key("hosts")
        } else {
            store.key("hosts")
        };
        let host = hosts.key(&member.name);
        let machine = &member.address;
        let of_host = |field| if own { host.key(field) } else { consensus.key(field) };
        add(
            machine,
            &member.data,
            (DirectoryRole::ExclusiveData, "data of etcd"),
            &host,
            of_host("data"),
        );
        if own {
            add(
                machine,
                &member.config,
                (DirectoryRole::Config, "configuration of etcd"),
                &host,
                of_host("config"),
            );
        }
    }
    let hosts = store.key("router").key("hosts");
    for router in cluster
        .routers(region)
        .iter()
        .filter(|_| !cluster.spec.router.hosts.is_empty())
    {
        let host = hosts.key(&router.name);
        add(
            &router.address,
            &router.config,
            (DirectoryRole::Config, "configuration of the router"),
            &host,
            host.clone(),
        );
    }
}

/// The directories of a Redis on the hosts of a region.
pub(super) fn collect_redis(cluster: &Redis, spec: &raw::Blueprint, region: &Region, all: &mut Vec<HostDirectory>) {
    let store = path!["redis", &cluster.name];
    let here = |host: &&raw::RedisHost| region.spec.zones.contains(&host.zone);
    let mut add = |machine: &str, path: &str, kind: LabelledRole, host: &Path, at: Path| {
        all.push(HostDirectory::new(&store, machine, path, kind, (host, at)));
    };
    for (name, facts) in cluster.spec.hosts.iter().filter(|(_, host)| here(host)) {
        let directories_of = facts.directories.as_ref().unwrap_or(&cluster.spec.directories);
        let host = store.key("hosts").key(name);
        let machine = facts.address.canonical();
        let at = |field| {
            if facts.directories.is_some() {
                host.key("directories").key(field)
            } else {
                host.clone()
            }
        };
        add(
            &machine,
            directories_of.data.as_str(),
            (DirectoryRole::Data, "data of Redis"),
            &host,
            at("data"),
        );
        add(
            &machine,
            directories_of.config.as_str(),
            (DirectoryRole::Config, "configuration of Redis"),
            &host,
            at("config"),
        );
        for (name, destination) in
            directory_destinations(spec, cluster.spec.backup.iter().flat_map(|backup| &backup.to))
        {
            let path = format!(
                "/{}",
                cluster.snapshots(spec.metadata.name.as_str(), region, destination)
            );
            let at = path!["backup", name, "path"];
            add(&machine, &path, (DirectoryRole::Backups, "backups of Redis"), &host, at);
        }
    }
    for sentinel in cluster.sentinels(region) {
        let own = cluster
            .spec
            .sentinel
            .as_ref()
            .is_some_and(|sentinel| !sentinel.hosts.is_empty());
        let hosts = if own {
            store.key("sentinel").key("hosts")
        } else {
            store.key("hosts")
        };
        let host = hosts.key(&sentinel.name);
        let machine = sentinel.address.unwrap_or_default();
        add(
            &machine,
            &sentinel.data,
            (DirectoryRole::Data, "state of Sentinel"),
            &host,
            host.clone(),
        );
        add(
            &machine,
            &sentinel.config,
            (DirectoryRole::Config, "configuration of Sentinel"),
            &host,
            host.clone(),
        );
    }
}

/// The destinations that are directories, with their names.
fn directory_destinations<'s>(
    spec: &'s raw::Blueprint,
    to: impl Iterator<Item = &'s raw::Reference>,
) -> impl Iterator<Item = (&'s str, &'s raw::Destination)> {
    let known = to.filter_map(|reference| {
        let (_, name) = reference.parts();
        Some((name, spec.backup.get(name)?))
    });
    known.filter(|(_, destination)| destination.kind == raw::DestinationKind::Directory)
}

fn trim_slashes(path: &str) -> String {
    path.trim_end_matches('/').to_owned()
}
