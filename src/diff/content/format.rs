//! Tells which rules apply to a file.

use crate::render::ArtifactKind;
use crate::render::artifact::DASHBOARD_KEY;

/// The program that a file configures. It is finer than [`ArtifactKind`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum FileFormat {
    Patroni,
    Etcd,
    Pgbackrest,
    Redis,
    Sentinel,
    RedisLayout,
    Haproxy,
    Pgbouncer,
    Keepalived,
    Unit(UnitRole),
    Workflow,
    Sysctl,
    Ansible,
    Kustomization,
    DnsBatch,
    /// The hosts that the DNS script owns.
    DnsZone,
    HealthCheck,
    Script,
    Monitoring,
    Dashboard,
    /// A page, a test, an index of other files, or a manifest that only a person applies.
    Description,
    Unknown,
}

/// The job of a systemd unit.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum UnitRole {
    /// A backup or a restore test, or its timer.
    Backup,
    /// A backup without an archive behind it: its interval is what a restore loses.
    Snapshot,
    Exporter,
    Server,
}

impl FileFormat {
    /// The format of a file in a tree.
    pub(crate) fn of_file(kind: ArtifactKind, path: &str, text: &str) -> Self {
        let parts: Vec<&str> = path.split('/').collect();
        match kind {
            ArtifactKind::Patroni => Self::Patroni,
            ArtifactKind::Etcd => Self::Etcd,
            ArtifactKind::Pgbackrest => Self::Pgbackrest,
            ArtifactKind::Redis if path.ends_with("/sentinel.conf") => Self::Sentinel,
            ArtifactKind::Redis => Self::Redis,
            ArtifactKind::Haproxy => Self::Haproxy,
            ArtifactKind::Pgbouncer => Self::Pgbouncer,
            ArtifactKind::Systemd if text.lines().any(|line| matches!(line, "[Timer]" | "Type=oneshot")) => {
                Self::Unit(if parts.get(1) == Some(&"redis") {
                    UnitRole::Snapshot
                } else {
                    UnitRole::Backup
                })
            }
            ArtifactKind::Systemd if text.lines().any(starts_exporter) => Self::Unit(UnitRole::Exporter),
            ArtifactKind::Systemd => Self::Unit(UnitRole::Server),
            ArtifactKind::Ansible => Self::Ansible,
            ArtifactKind::Kustomization => Self::Kustomization,
            ArtifactKind::Route53Changes => Self::DnsBatch,
            ArtifactKind::Route53HealthCheck => Self::HealthCheck,
            ArtifactKind::Shell => Self::Script,
            ArtifactKind::PrometheusRules
            | ArtifactKind::PrometheusConfig
            | ArtifactKind::Alertmanager
            | ArtifactKind::Blackbox
            | ArtifactKind::CloudwatchExporter => Self::Monitoring,
            ArtifactKind::PrometheusTests | ArtifactKind::Markdown => Self::Description,
            ArtifactKind::Json | ArtifactKind::Text => match parts[..] {
                [_, "redis", _, "roles.json"] => Self::RedisLayout,
                [.., "keepalived.conf"] => Self::Keepalived,
                [.., "sysctl.conf"] => Self::Sysctl,
                ["global", "dns", "zone.json"] => Self::DnsZone,
                ["global", "backups", "workflows", _] => Self::Workflow,
                [.., "installs.json"]
                | ["global", "images", _, "Containerfile"]
                | ["global", "dns", "plan.tsv"]
                | ["global", "dns", "health-checks", _]
                | [_, "cloudnative-pg", _, "backup.yaml" | "restore.yaml"] => Self::Description,
                [.., "dashboards", _] => Self::Dashboard,
                _ => Self::Unknown,
            },
            // These are compared by object and by resource, across files.
            ArtifactKind::Kubernetes | ArtifactKind::Terraform => Self::Unknown,
        }
    }

    /// The format of a key in a ConfigMap.
    pub(super) fn of_entry(name: &str) -> Option<Self> {
        Some(match name {
            "patroni.yml" => Self::Patroni,
            "pgbackrest.conf" | "verify.conf" => Self::Pgbackrest,
            "redis.conf" => Self::Redis,
            "sentinel.conf" => Self::Sentinel,
            "haproxy.cfg" => Self::Haproxy,
            "pgbouncer.ini" => Self::Pgbouncer,
            _ if name.ends_with(DASHBOARD_KEY) => Self::Dashboard,
            _ => match name.rsplit_once('.')?.1 {
                "sh" => Self::Script,
                "py" | "sql" => Self::Unknown,
                _ => return None,
            },
        })
    }

    /// Whether the order of different settings can change their effect.
    pub(super) const fn is_ordered(self) -> bool {
        matches!(
            self,
            Self::Haproxy | Self::Keepalived | Self::Ansible | Self::Redis | Self::Sentinel
        )
    }
}

fn starts_exporter(line: &str) -> bool {
    let program = line
        .strip_prefix("ExecStart=")
        .and_then(|command| command.split(' ').next());
    program.is_some_and(|program| program.ends_with("exporter"))
}
