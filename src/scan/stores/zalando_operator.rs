//! The configuration of Zalando's operator, and the objects that it generates from it.

use super::fields::{field, items, stated_text};
use super::model::Stated;
use super::resources::{ResourceIndex, resources};
use crate::document::Node;
use crate::kubernetes::tree::ObjectTree;
use crate::scan::FileSet;
use crate::scan::objects::{Object, objects_of_kind};

/// Spilo's variables that name a bucket, in which each cluster gets its own path, with the operator's setting for each.
pub(super) const BUCKETS: [(&str, &str); 3] = [
    ("WAL_S3_BUCKET", "wal_s3_bucket"),
    ("WAL_GS_BUCKET", "wal_gs_bucket"),
    ("AZURE_STORAGE_ACCOUNT", "wal_az_storage_account"),
];

/// Whether a ConfigMap may configure the operator or its pods from another namespace.
pub(crate) fn may_configure_spilo(map: &impl ObjectTree) -> bool {
    const STARTS: [&str; 6] = [
        "WAL",
        "wal_",
        "BACKUP_",
        "pod_environment_",
        "logical_backup_",
        "enable_p",
    ];
    map.at("data")
        .entries()
        .any(|(key, _)| STARTS.iter().any(|start| key.starts_with(start)))
}

pub(super) struct OperatorSources<'a> {
    /// Whether the sources have an OperatorConfiguration, so that an absent setting has its default.
    pub is_complete: bool,
    /// The maps that may hold settings.
    sections: Vec<&'a Node>,
    maps: ResourceIndex<'a>,
    generated: ResourceIndex<'a>,
}

/// The variables of a cluster's pods.
#[derive(Default)]
pub(super) struct SpiloEnvironment<'a> {
    /// The first of a name counts, even if it is empty. A `valueFrom` stands in for its value.
    variables: Vec<(&'a str, &'a Node)>,
    /// Whether a Secret, or a ConfigMap that the sources lack, may add others.
    pub is_partial: bool,
}

impl<'a> SpiloEnvironment<'a> {
    pub(super) fn find(&self, name: &str) -> Option<&'a Node> {
        let (_, value) = self.variables.iter().find(|(key, _)| key.eq_ignore_ascii_case(name))?;
        (value.is_set() && value.string() != Some("")).then_some(*value)
    }

    pub(super) fn stated(&self, name: &'static str) -> Option<Stated<&'a str>> {
        let value = self.find(name)?;
        Some(Stated::new(value.string()?, value.span, name))
    }

    fn add_map(&mut self, map: Option<Object<'a>>) {
        self.is_partial |= map.is_none();
        self.variables
            .extend(map.into_iter().flat_map(|map| map.node.at("data").entries()));
    }
}

impl<'a> OperatorSources<'a> {
    pub(super) fn read(files: &'a FileSet) -> Self {
        let configurations = resources(files, ("acid.zalan.do", "OperatorConfiguration"));
        let sections = configurations.flat_map(|object| object.node.at("configuration").entries());
        let mut sections = Vec::from_iter(sections.map(|(_, section)| section));
        let is_complete = !sections.is_empty();
        sections.extend(
            files
                .objects("ConfigMap")
                .filter(|map| may_configure_spilo(*map))
                .map(|map| map.at("data")),
        );
        let workloads = objects_of_kind(files, "StatefulSet").chain(objects_of_kind(files, "CronJob"));
        Self {
            is_complete,
            sections,
            maps: ResourceIndex::new(files, objects_of_kind(files, "ConfigMap"), "metadata.name"),
            generated: ResourceIndex::new(files, workloads, "metadata.labels.cluster-name"),
        }
    }

    pub(super) fn setting(&self, name: &'static str) -> Option<Stated<&'a str>> {
        self.sections.iter().find_map(|section| stated_text(section, name))
    }

    /// The StatefulSet or the CronJob of a cluster, which shows what all settings came to.
    pub(super) fn generated(&self, cluster: Object<'a>, kind: &str) -> Option<&'a Node> {
        let mut objects = self
            .generated
            .all(cluster, cluster.name())
            .into_iter()
            .map(|object| object.node);
        objects.find(|node| node.text("kind") == kind && node.text("metadata.labels.application").starts_with("spilo"))
    }

    pub(super) fn environment(&self, cluster: Object<'a>) -> SpiloEnvironment<'a> {
        let set = self.generated(cluster, "StatefulSet");
        let container = set.and_then(|set| items(set, "spec.template.spec.containers").next());
        let holder = container.unwrap_or(cluster.node.at("spec"));
        let mut environment = SpiloEnvironment::default();
        for variable in items(holder, "env") {
            environment.variables.push((
                variable.text("name"),
                field(variable, "valueFrom").unwrap_or(variable.at("value")),
            ));
        }
        if container.is_none() {
            self.add_shared_variables(cluster, &mut environment);
        }
        for source in items(holder, "envFrom") {
            environment.add_map(self.maps.resolve(cluster, source.text("configMapRef.name")));
        }
        environment
    }

    fn add_shared_variables(&self, cluster: Object<'a>, environment: &mut SpiloEnvironment<'a>) {
        environment.is_partial |= self.setting("pod_environment_secret").is_some();
        let named = self.setting("pod_environment_configmap");
        if let Some(named) = named {
            environment.add_map(match named.value.split_once('/') {
                Some((namespace, name)) => self.maps.in_namespace(Some(namespace), name).pop(),
                None => self.maps.resolve(cluster, named.value),
            });
        }
        for (variable, setting) in BUCKETS {
            // The setting that names the ConfigMap is often among the values of a chart.
            let is_presumed = named.is_none() && !self.is_complete && variable.starts_with("WAL");
            let value =
                |section: &&'a Node| field(section, setting).or(field(section, variable).filter(|_| is_presumed));
            environment
                .variables
                .extend(self.sections.iter().find_map(value).map(|value| (variable, value)));
        }
    }
}
