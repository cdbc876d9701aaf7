//! The kinds of files that hagen reads.

/// The program that consumes a file.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Kind {
    /// The API server.
    Kubernetes,
    /// Patroni.
    Patroni,
    /// etcd.
    Etcd,
    /// PostgreSQL: postgresql.conf and what it includes.
    Postgres,
    /// PostgreSQL: who may log in.
    PgHba,
    /// PgBouncer.
    Pgbouncer,
    /// pgBackRest.
    Pgbackrest,
    /// Redis.
    Redis,
    /// Redis Sentinel.
    Sentinel,
    /// HAProxy.
    Haproxy,
    /// Route 53: a batch of changes.
    Route53Changes,
    /// Route 53: a health check.
    Route53HealthCheck,
    /// Prometheus: rules.
    PrometheusRules,
    /// Alertmanager.
    Alertmanager,
    /// A shell.
    Shell,
    /// cron: lines with a time and a command.
    Crontab,
}

impl Kind {
    /// Whether it is written in YAML or JSON; others are read line by line.
    pub(crate) const fn is_tree(self) -> bool {
        !matches!(
            self,
            Self::Postgres
                | Self::PgHba
                | Self::Pgbouncer
                | Self::Pgbackrest
                | Self::Redis
                | Self::Sentinel
                | Self::Haproxy
                | Self::Shell
                | Self::Crontab
        )
    }
}
