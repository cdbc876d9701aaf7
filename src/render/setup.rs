//! The installation requirements of a data store on hosts: packages, accounts, directories, secrets and unit start
//! order. Each store's renderer declares them, and `machines` turns them into a playbook and scripts.

use serde::Serialize;

use super::Family;
use crate::blueprint::Region;
use crate::blueprint::raw::SecretRef;
use crate::document::Path;
use crate::plan::Unit;

/// A store on the hosts of a region.
pub(crate) struct StoreSetup<'a> {
    /// The blueprint section: `postgres` or `redis`.
    pub section: &'static str,
    pub name: &'a str,
    pub region: &'a Region,
    pub family: Family,
    /// The store's output directory, with one subdirectory per host.
    pub directory: String,
    /// The operating-system account of its programs.
    pub account: &'a str,
    pub hosts: Vec<HostSetup>,
    /// The passwords that its own `secrets.sh` turns into files.
    pub scripted: Vec<SecretRef>,
    /// Whether it starts empty, and people then subscribe it to the primary region.
    pub subscribes: bool,
    /// The directories that people must mount on all its members.
    pub shares: Vec<String>,
}

impl StoreSetup<'_> {
    pub(crate) fn origin(&self) -> Path {
        crate::path![self.section, self.name]
    }
}

/// A host of a store. Hosts with one address are one machine.
#[derive(Default)]
pub(crate) struct HostSetup {
    pub name: String,
    pub address: String,
    /// The destination of all files except units.
    pub config: String,
    /// Whether the host also gets the scripts at the top of the store's directory.
    pub takes_scripts: bool,
    pub packages: Vec<HostPackage>,
    pub directories: Vec<SetupDirectory>,
    pub secrets: Vec<SecretFile>,
    pub certificate: Option<HostCertificate>,
    /// Settings of the kernel: a file of the tree, and its name in `/etc/sysctl.d`.
    pub sysctl: Option<(String, String)>,
    /// Checks that must pass before any file changes. Their stage is ignored.
    pub guards: Vec<UnitAction>,
    pub actions: Vec<UnitAction>,
}

/// A program and its packages on Debian.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub(crate) struct HostPackage {
    /// The display name.
    pub program: &'static str,
    /// The packages. None exist for an optional exporter.
    pub names: Vec<String>,
    pub source: PackageSource,
    /// The versions that work.
    pub versions: String,
    /// The unit that the package brings and starts.
    pub own_unit: Option<&'static str>,
}

impl HostPackage {
    pub(crate) fn new(
        program: &'static str,
        names: &[&str],
        source: PackageSource,
        versions: impl Into<String>,
    ) -> Self {
        let names = names.iter().map(|name| (*name).to_owned()).collect();
        Self {
            program,
            names,
            source,
            versions: versions.into(),
            own_unit: None,
        }
    }

    pub(crate) fn with_unit(self, unit: &'static str) -> Self {
        Self {
            own_unit: Some(unit),
            ..self
        }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase", tag = "kind", content = "project")]
pub(crate) enum PackageSource {
    Distribution,
    /// The repository of the PostgreSQL project.
    Postgresql,
    /// The releases of this project on GitHub. People install it, or do without it.
    Optional(&'static str),
    /// The site of its maker. People must install it.
    Vendor(&'static str),
}

/// A directory that must exist before the files arrive.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub(crate) struct SetupDirectory {
    pub path: String,
    pub owner: String,
    pub mode: &'static str,
    /// Whether an existing directory also gets this owner and mode. One that others may share does not.
    pub enforced: bool,
}

/// A file that holds secrets. hagen knows only what it is made of.
#[derive(Clone)]
pub(crate) struct SecretFile {
    pub destination: String,
    pub owner: String,
    pub content: Content,
}

#[derive(Clone, PartialEq, Eq)]
pub(crate) enum Content {
    Lines(Vec<SecretLine>),
    /// A file that the store's own `secrets.sh` writes.
    Scripted {
        file: String,
        /// Whether it lists users. Their rules may change while their passwords stay.
        is_acl: bool,
    },
}

/// A line of a secret file.
#[derive(Clone, PartialEq, Eq)]
pub(crate) struct SecretLine {
    pub form: SecretLineFormat,
    /// The variable, the user, or the fields before the password.
    pub name: String,
    pub reference: SecretRef,
    /// Whether somebody else issues the value, as with an access key. A password is made.
    pub given: bool,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum SecretLineFormat {
    /// `NAME=VALUE`, for systemd.
    Variable,
    /// `"USER" "PASSWORD"`, for PgBouncer.
    Login,
    /// A line of a password file of libpq.
    Passfile,
    /// The value is the whole file.
    Whole,
}

/// The certificate of a host.
#[derive(Clone)]
pub(crate) struct HostCertificate {
    pub directory: String,
    /// The common name, where a program demands one.
    pub common_name: Option<String>,
    /// The addresses and names that it must be valid for.
    pub names: Vec<String>,
    /// The accounts that read its key.
    pub readers: Vec<String>,
}

/// The three files in a directory of certificates: authority, certificate, key.
pub(crate) fn certificate_files(directory: &str) -> [String; 3] {
    ["ca.crt", "tls.crt", "tls.key"].map(|file| join_path(directory, file))
}

/// The path of a file in a directory that people may have written with a closing slash.
pub(crate) fn join_path(directory: &str, file: &str) -> String {
    format!("{}/{file}", directory.trim_end_matches('/'))
}

/// The steps of a store, in order. Every host finishes one before any host needs the next.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum InstallStage {
    Etcd,
    Quorum,
    Settings,
    Patroni,
    Routers,
    Sentinels,
    Nodes,
    Layout,
    Upkeep,
    Confirmation,
}

impl InstallStage {
    pub(crate) const fn name_and_title(self) -> (&'static str, &'static str) {
        match self {
            Self::Etcd => ("etcd", "start etcd"),
            Self::Quorum => ("quorum", "wait for a majority of etcd, and restart it where needed"),
            Self::Settings => ("settings", "merge changed settings into a running cluster"),
            Self::Patroni => ("patroni", "start Patroni"),
            Self::Routers => ("routers", "start the routers"),
            Self::Sentinels => ("sentinels", "start the sentinels"),
            Self::Nodes => ("nodes", "start the nodes"),
            Self::Layout => ("layout", "join the nodes"),
            Self::Upkeep => ("upkeep", "start exporters and backups"),
            Self::Confirmation => ("confirm", "confirm that each member has the settings"),
        }
    }
}

/// An operation of `install.sh` on a unit.
#[derive(Clone)]
pub(crate) struct UnitAction {
    pub stage: InstallStage,
    /// The function of `install.sh` that does it.
    pub function: &'static str,
    pub unit: Unit,
    /// The files that a reload reads again.
    pub reloads: Vec<String>,
    /// The files that only a restart reads again, besides the unit itself.
    pub restarts: Vec<String>,
    pub arguments: Vec<String>,
}

impl UnitAction {
    pub(crate) fn new(stage: InstallStage, function: &'static str, unit: &Unit) -> Self {
        Self {
            stage,
            function,
            unit: unit.clone(),
            reloads: Vec::new(),
            restarts: Vec::new(),
            arguments: Vec::new(),
        }
    }

    pub(crate) fn reload_on(mut self, files: impl IntoIterator<Item = String>) -> Self {
        self.reloads.extend(files);
        self
    }

    pub(crate) fn restart_on(mut self, files: impl IntoIterator<Item = String>) -> Self {
        self.restarts.extend(files);
        self
    }

    pub(crate) fn with_args(mut self, arguments: impl IntoIterator<Item = impl Into<String>>) -> Self {
        self.arguments.extend(arguments.into_iter().map(Into::into));
        self
    }
}
