//! The parts that run at Supabase and Vercel. Each needs its `platform` field.

use super::raw::{self, BackupTool, Manager, PostgresBackup, ServicePlatform, Supabase, SupabasePlan, Vercel};
use super::{Blueprint, Postgres, Service};

/// The port of the poolers' transaction mode (F-MS-160).
pub(crate) const TRANSACTION_PORT: u16 = 6543;

impl Supabase {
    /// The host of its APIs and its metrics.
    pub(crate) fn host(&self) -> String {
        format!("{}.supabase.co", self.project)
    }

    /// The host that clients of the database connect to (F-MS-160).
    pub(crate) fn database_host(&self) -> String {
        self.pooler
            .as_ref()
            .map_or_else(|| format!("db.{}", self.host()), ToString::to_string)
    }

    /// The name under which a role logs in there. The shared pooler finds the project by it.
    pub(crate) fn login_name(&self, role: &str) -> String {
        if self.pooler.is_some() {
            format!("{role}.{}", self.project)
        } else {
            role.to_owned()
        }
    }

    /// The address of an edge function.
    pub(crate) fn function_url(&self, name: &str) -> String {
        format!("https://{}/functions/v1/{name}", self.host())
    }
}

impl SupabasePlan {
    /// For how many days it keeps daily backups (F-MS-01).
    pub(crate) const fn backup_retention_days(self) -> u64 {
        match self {
            Self::Free => 0,
            Self::Pro => 7,
            Self::Team => 14,
            Self::Enterprise => 30,
        }
    }
}

impl raw::Service {
    /// Whether it runs in a project that `platform` names.
    pub(crate) const fn is_hosted(&self, platform: &raw::Platform) -> bool {
        match self.platform {
            ServicePlatform::Vercel => platform.vercel.is_some(),
            ServicePlatform::EdgeFunction => platform.supabase.is_some(),
            _ => false,
        }
    }
}

impl raw::Postgres {
    pub(crate) fn logical_dumps(&self) -> Option<&PostgresBackup> {
        self.backup.as_ref().filter(|backup| backup.tool == BackupTool::PgDump)
    }
}

impl Blueprint {
    /// The database of the Supabase project.
    pub(crate) fn supabase_database(&self) -> Option<&Postgres> {
        self.spec.platform.supabase.as_ref()?;
        self.postgres
            .iter()
            .find(|cluster| cluster.spec.manager == Manager::Supabase)
    }

    /// The edge functions of the Supabase project.
    pub(crate) fn edge_functions(&self) -> impl Iterator<Item = &Service> {
        self.hosted_services()
            .filter(|service| service.spec.platform == ServicePlatform::EdgeFunction)
    }

    /// The Vercel project with its service.
    pub(crate) fn on_vercel(&self) -> Option<(&Vercel, &Service)> {
        let project = self.spec.platform.vercel.as_ref()?;
        Some((
            project,
            self.services
                .iter()
                .find(|service| service.spec.platform == ServicePlatform::Vercel)?,
        ))
    }

    /// The services in either project.
    pub(crate) fn hosted_services(&self) -> impl Iterator<Item = &Service> {
        self.services
            .iter()
            .filter(|service| service.spec.is_hosted(&self.spec.platform))
    }

    /// Whether these two providers run everything, so that no recovery has a cluster or a host to work on.
    pub(crate) fn is_all_hosted(&self) -> bool {
        let platform = &self.spec.platform;
        (platform.supabase.is_some() || platform.vercel.is_some())
            && self.hosted_services().count() == self.services.len()
            && self.postgres.len() == usize::from(self.supabase_database().is_some())
            && self.redis.is_empty()
            && self.spec.brokers.is_empty()
            && self.regions.len() == 1
            // The Prometheus operator needs a cluster.
            && self.spec.prometheus().is_none_or(|monitoring| monitoring.prometheus.flavour == raw::Flavour::Files)
    }

    /// Whether providers run everything, so that a recovery has no cluster or host to apply a stage to.
    pub(crate) fn is_run_by_providers(&self) -> bool {
        self.is_all_hosted() || self.spec.is_serverless()
    }
}
