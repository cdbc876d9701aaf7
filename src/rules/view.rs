//! A cluster's files with cached data that several rules share.

use std::collections::BTreeMap;
use std::ops::Deref;
use std::sync::{Arc, OnceLock};

use super::level;
use crate::diagnostics::Diagnostic;
use crate::document::Node;
use crate::kubernetes::tree::ObjectTree;
use crate::scan::alertmanager::AlertRouting;
use crate::scan::build_membership::Places;
use crate::scan::chain::DatabaseChain;
use crate::scan::containers::WorkloadPod;
use crate::scan::objects::Object;
use crate::scan::prometheus::{Alert, PrometheusRules};
use crate::scan::route53::HostedZones;
use crate::scan::scripts::{Script, backup_scripts};
use crate::scan::services::Cluster;
use crate::scan::stores::listed::{ListedStore, read_listed_stores};
use crate::scan::stores::model::DataStore;
use crate::scan::stores::read_stores;
use crate::scan::stores::servers::ServerPod;
use crate::scan::workloads::{Workloads, containers};
use crate::scan::{FileSet, Kind};

/// A cluster's files with lazily computed indexes. Initializers must not use the thread pool, because waiting rules may
/// occupy its threads.
pub struct View<'a> {
    file_set: &'a FileSet,
    prometheus_rules: OnceLock<PrometheusRules<'a>>,
    routings: OnceLock<Vec<AlertRouting<'a>>>,
    zones: OnceLock<HostedZones<'a>>,
    chain: OnceLock<DatabaseChain<'a>>,
    cluster: OnceLock<Cluster<'a>>,
    stores: OnceLock<Vec<DataStore<'a>>>,
    listed_stores: OnceLock<Vec<ListedStore<'a>>>,
    /// By the address of the container, because aliases share a span.
    servers: OnceLock<BTreeMap<usize, ServerPod<'a, Node>>>,
    workloads: OnceLock<Workloads<'a>>,
    places: OnceLock<Arc<Places>>,
    scripts: OnceLock<Vec<Script<'a>>>,
    is_hand_written: bool,
    /// Whether a blueprint says that the nodes are in several zones.
    pub(super) has_zones: bool,
}

impl<'a> View<'a> {
    pub(crate) fn new(files: &'a FileSet) -> Self {
        Self {
            file_set: files,
            prometheus_rules: OnceLock::new(),
            routings: OnceLock::new(),
            zones: OnceLock::new(),
            chain: OnceLock::new(),
            cluster: OnceLock::new(),
            stores: OnceLock::new(),
            listed_stores: OnceLock::new(),
            servers: OnceLock::new(),
            workloads: OnceLock::new(),
            places: OnceLock::new(),
            scripts: OnceLock::new(),
            is_hand_written: false,
            has_zones: false,
        }
    }

    /// A view of files that may show only a part of their system.
    pub(super) fn hand_written(files: &'a FileSet) -> Self {
        Self {
            is_hand_written: true,
            ..Self::new(files)
        }
    }

    pub(super) fn with_zones(self, has_zones: bool) -> Self {
        Self { has_zones, ..self }
    }

    pub(super) const fn is_hand_written(&self) -> bool {
        self.is_hand_written
    }

    /// States why the files do not prove a finding, and lowers an error to a warning.
    #[allow(clippy::unused_self, reason = "only a finding in files can be in doubt")]
    pub(super) fn mark_doubted(&self, finding: &mut Diagnostic, reason: &str) {
        level::mark_doubted(finding, reason);
    }

    /// All alerting rules whose expression can be read.
    pub(crate) fn alerts(&self) -> &[Alert<'a>] {
        &self.prometheus_rules().alerts
    }

    pub(crate) fn prometheus_rules(&self) -> &PrometheusRules<'a> {
        self.prometheus_rules
            .get_or_init(|| PrometheusRules::from_files(self.file_set))
    }

    /// The configurations of Alertmanager.
    pub(crate) fn routings(&self) -> &[AlertRouting<'a>] {
        self.routings
            .get_or_init(|| AlertRouting::read_all(self.file_set, self.alerts()))
    }

    /// The records and health checks of Route 53.
    pub(crate) fn zones(&self) -> &HostedZones<'a> {
        self.zones.get_or_init(|| HostedZones::read(self.file_set))
    }

    /// PostgreSQL's servers with their pools, routers and backups.
    pub(super) fn chain(&self) -> &DatabaseChain<'a> {
        self.chain.get_or_init(|| DatabaseChain::read(self.file_set))
    }

    /// The pods of all namespaces.
    pub(crate) fn cluster(&self) -> &Cluster<'a> {
        self.cluster.get_or_init(|| Cluster::read(self.file_set))
    }

    /// The stores that the catalog describes.
    pub(crate) fn listed_stores(&self) -> impl Iterator<Item = &DataStore<'a>> {
        self.listed_stores
            .get_or_init(|| read_listed_stores(self.file_set))
            .iter()
            .map(|listed| &listed.store)
    }

    /// The stores that operators and providers run.
    pub(crate) fn stores(&self) -> &[DataStore<'a>] {
        self.stores.get_or_init(|| read_stores(self.file_set))
    }

    /// The object that a workload means by a kind and a name, or null.
    pub(super) fn referenced_by(&self, workload: Object<'_>, kind: &str, name: &str) -> &'a Node {
        let file = workload.node.span.file;
        let named = self
            .cluster()
            .names()
            .find(kind, workload.namespace(), name)
            .into_iter()
            .map(|object| object.node);
        let together = named.filter(|node| !self.places().are_apart(file, node.span.file));
        together
            .min_by_key(|node| node.span.file.abs_diff(file))
            .unwrap_or(Node::null())
    }

    /// The server of a store that a container runs.
    pub(super) fn server_in(&self, container: &Node) -> Option<&ServerPod<'a, Node>> {
        self.servers
            .get_or_init(|| self.read_servers())
            .get(&std::ptr::from_ref(container).addr())
    }

    fn read_servers(&self) -> BTreeMap<usize, ServerPod<'a, Node>> {
        let mut servers = BTreeMap::new();
        for &(object, template) in &self.workloads().long_running {
            let find = |kind: &str, name: &str| self.referenced_by(object, kind, name);
            let read = |container| ServerPod::read(WorkloadPod::new(object, template), &find, container);
            for server in containers(template)
                .filter_map(read)
                .filter(|server| !server.is_sentinel)
            {
                servers.insert(std::ptr::from_ref(server.main.container).addr(), server);
            }
        }
        servers
    }

    /// The files of a kind, and the settings of stores in that form. The latter lack what their runner adds, so a rule
    /// may judge only the values that are written.
    pub(crate) fn written_settings(&self, kind: Kind) -> impl Iterator<Item = &Node> {
        self.file_set
            .of(kind)
            .chain(self.stores().iter().flat_map(move |store| store.configs_of(kind)))
    }

    /// The complete workloads and their patches.
    pub(crate) fn workloads(&self) -> &Workloads<'a> {
        self.workloads
            .get_or_init(|| Workloads::read(self.file_set, Arc::clone(self.places())))
    }

    /// The builds of each file, and the nearness of files.
    pub(crate) fn places(&self) -> &Arc<Places> {
        self.places.get_or_init(|| Arc::new(Places::from_files(self.file_set)))
    }

    /// The scripts that make or remove backups.
    pub(crate) fn scripts(&self) -> &[Script<'a>] {
        self.scripts.get_or_init(|| backup_scripts(self.file_set))
    }
}

impl Deref for View<'_> {
    type Target = FileSet;

    fn deref(&self) -> &FileSet {
        self.file_set
    }
}
