//! Rendered files, with their kinds and origins.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::document::Path;

/// A file's format, which decides how it is verified before it is written.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum ArtifactKind {
    /// Kubernetes objects, one or more YAML documents.
    Kubernetes,
    /// A kustomization.yaml.
    Kustomization,
    /// Prometheus rules, as a plain file.
    PrometheusRules,
    /// promtool unit tests.
    PrometheusTests,
    /// A scrape configuration of Prometheus.
    PrometheusConfig,
    /// The configuration of Alertmanager.
    Alertmanager,
    /// The configuration of blackbox_exporter.
    Blackbox,
    /// patroni.yml.
    Patroni,
    /// The configuration of etcd.
    Etcd,
    /// haproxy.cfg.
    Haproxy,
    /// pgbouncer.ini.
    Pgbouncer,
    /// pgbackrest.conf.
    Pgbackrest,
    /// redis.conf or sentinel.conf.
    Redis,
    /// A Route 53 change batch.
    Route53Changes,
    /// A Route 53 health check.
    Route53HealthCheck,
    /// A systemd unit.
    Systemd,
    /// A shell script; it is executable.
    Shell,
    /// A page for people.
    Markdown,
    /// JSON of another form: a Grafana dashboard, or input for hagen's own scripts.
    Json,
    /// Text of another form.
    Text,
    /// A file of a Terraform root module.
    Terraform,
    /// The configuration of cloudwatch_exporter.
    CloudwatchExporter,
    /// An inventory, a playbook or variables of Ansible.
    Ansible,
}

impl ArtifactKind {
    /// The kind that a lock file names.
    pub(crate) fn from_name(name: &str) -> Option<Self> {
        let all = [
            Self::Kubernetes,
            Self::Kustomization,
            Self::PrometheusRules,
            Self::PrometheusTests,
            Self::PrometheusConfig,
            Self::Alertmanager,
            Self::Blackbox,
            Self::CloudwatchExporter,
            Self::Patroni,
            Self::Etcd,
            Self::Haproxy,
            Self::Pgbouncer,
            Self::Pgbackrest,
            Self::Redis,
            Self::Route53Changes,
            Self::Route53HealthCheck,
            Self::Systemd,
            Self::Shell,
            Self::Markdown,
            Self::Json,
            Self::Text,
            Self::Terraform,
            Self::Ansible,
        ];
        all.into_iter().find(|kind| kind.name() == name)
    }

    /// The name used in the lock file, `--only` and `--skip`.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Kubernetes => "kubernetes",
            Self::Kustomization => "kustomization",
            Self::PrometheusRules => "prometheus-rules",
            Self::PrometheusTests => "prometheus-tests",
            Self::PrometheusConfig => "prometheus-config",
            Self::Alertmanager => "alertmanager",
            Self::Blackbox => "blackbox",
            Self::CloudwatchExporter => "cloudwatch-exporter",
            Self::Patroni => "patroni",
            Self::Etcd => "etcd",
            Self::Haproxy => "haproxy",
            Self::Pgbouncer => "pgbouncer",
            Self::Pgbackrest => "pgbackrest",
            Self::Redis => "redis",
            Self::Route53Changes => "route53-changes",
            Self::Route53HealthCheck => "route53-health-check",
            Self::Systemd => "systemd",
            Self::Shell => "shell",
            Self::Markdown => "markdown",
            Self::Json => "json",
            Self::Text => "text",
            Self::Terraform => "terraform",
            Self::Ansible => "ansible",
        }
    }
}

/// A part of the output that can be picked with `--only` and `--skip`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, clap::ValueEnum)]
pub enum Family {
    /// Kubernetes objects of the services and of the namespace.
    Kubernetes,
    /// PostgreSQL: Patroni, etcd, HAProxy, PgBouncer, pgBackRest, CloudNativePG.
    #[value(alias = "postgres", alias = "postgresql")]
    Patroni,
    /// Redis.
    Redis,
    /// Route 53.
    #[value(alias = "route53")]
    Dns,
    /// Prometheus and Alertmanager.
    #[value(alias = "prometheus", alias = "monitoring")]
    Alerts,
    /// Pages for people.
    Docs,
    /// Terraform: what lies outside Kubernetes.
    #[value(alias = "opentofu", alias = "tf")]
    Terraform,
    /// The Ansible playbook and the scripts that install data stores on machines.
    #[value(alias = "ansible")]
    Machines,
}

/// A rendered file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Artifact {
    /// The `/`-separated path, relative to the output directory.
    pub path: String,
    /// The file format.
    pub kind: ArtifactKind,
    /// The part of the output that it belongs to.
    pub family: Family,
    /// The region that it is for; `None` for what is global.
    pub region: Option<String>,
    /// The file contents.
    pub text: String,
    /// The parts of the blueprint that it comes from.
    pub origins: Vec<Path>,
    /// The template that it was made from.
    pub template: &'static str,
}

impl Artifact {
    /// The kind whose reader checks it. Chaos experiments and restores are Kubernetes objects, although nothing deploys them.
    pub(crate) fn syntax(&self) -> ArtifactKind {
        let by_hand = is_chaos(&self.path) || self.template.starts_with("cloudnative-pg/by-hand/restore");
        if by_hand && self.template.ends_with(".yaml.tera") {
            ArtifactKind::Kubernetes
        } else {
            self.kind
        }
    }

    /// Whether it is a Grafana dashboard. A kind of its own would break programs that match on all kinds.
    pub(crate) fn is_dashboard(&self) -> bool {
        self.kind == ArtifactKind::Json && self.template.starts_with("dashboards/")
    }
}

/// The suffix of a Grafana dashboard's key in a ConfigMap.
pub(crate) const DASHBOARD_KEY: &str = ".dashboard.json";

/// The file with the settings of the stores that people set up at a provider themselves.
pub(crate) const PROVIDER_SETTINGS: &str = "runbooks/providers.json";

/// Whether an output path is in `REGION/chaos/`.
pub(crate) fn is_chaos(path: &str) -> bool {
    path.split('/').nth(1) == Some("chaos")
}

/// A Kubernetes object in a file.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Object {
    /// Group and version.
    pub api_version: String,
    /// The kind.
    pub kind: String,
    /// The namespace; none for what belongs to the whole cluster.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub namespace: Option<String>,
    /// The name.
    pub name: String,
}

/// The installation target of a file on one machine.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Install {
    /// The name of the machine in the inventory.
    pub machine: String,
    /// The path there.
    pub destination: String,
    /// The account that owns it.
    pub owner: String,
    /// The owning group.
    pub group: String,
    /// The file mode, in octal.
    pub mode: String,
    /// The units that read a change when they reload.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub reload: Vec<String>,
    /// The units that read a change only when they restart.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub restart: Vec<String>,
}

/// The template of the file that lists where the files of a store go.
pub(crate) const INSTALLS_TEMPLATE: &str = "machines/installs.json.tera";

/// The installation targets by path. They are parsed from the rendered lists, because a new field in [`Artifact`] would
/// break programs that construct one.
pub(crate) fn install_targets(set: &ArtifactSet) -> BTreeMap<String, Vec<Install>> {
    let lists = set.values().filter(|artifact| artifact.template == INSTALLS_TEMPLATE);
    lists
        .filter_map(|list| serde_json::from_str::<BTreeMap<_, _>>(&list.text).ok())
        .flatten()
        .collect()
}

/// All rendered files, by path.
pub type ArtifactSet = BTreeMap<String, Artifact>;
