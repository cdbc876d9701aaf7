//! Checks the fields that keep backups out of reach: `instance.backupsTo` and `lock`.

use super::Resolver;
use crate::blueprint::raw::DestinationKind;
use crate::blueprint::raw::LockMode;
use crate::blueprint::vendor::{ManagedStore, Vendor};
use crate::blueprint::{Region, storage};
use crate::diagnostics::{Diagnostic, Place, nearest};
use crate::path;

impl Resolver<'_> {
    pub(super) fn check_backup_replication(&mut self, store: &ManagedStore<'_>) {
        let Some(name) = store.backups_to() else { return };
        let at = store.backups_to_field();
        if let Some((what, fix)) = replication_obstacle(store) {
            let problem = Diagnostic::error(
                "BP575",
                Place::Key(at),
                format!("`backupsTo` does not work with {what}"),
            )
            .because("only an RDS instance replicates its automated backups to another region (F-MS-180)");
            self.problems.push(problem.rests_on(store.blueprint_path()).fix(fix));
        } else if let Some((title, fix)) = self.backup_region_fault(name) {
            let problem = Diagnostic::error("BP575", Place::Value(at), title)
                .because("the backups must be in another AWS region that can take over (F-MS-180)");
            self.problems.push(problem.rests_on(path!["regions"]).fix(fix));
        } else if store.retention().is_none() {
            let why = "RDS replicates only the backups that it keeps";
            self.report_missing(&store.blueprint_path(), "pointInTime", "7d", why, at);
        }
    }

    /// The title and the fix, if the backups cannot go to this region.
    fn backup_region_fault(&self, name: &str) -> Option<(String, String)> {
        let primary = self
            .regions
            .first()
            .filter(|_| !self.spec.lost_regions.contains_key(name))?;
        let reserves = storage::reserve_regions(self.spec);
        let regions = || self.regions.iter().chain(&reserves);
        let Some(region) = regions().find(|region| region.name == name) else {
            let meant = nearest(name, regions().skip(1).map(|region| region.name.as_str()));
            let fix = meant.map_or_else(
                || "add it to `regions`; with `role: reserve`, nothing runs there".to_owned(),
                |meant| format!("did you mean `{meant}`?"),
            );
            return Some((format!("there is no region `{}`", name.escape_debug()), fix));
        };
        let partition = |region: &Region| ["cn-", "us-gov-"].map(|start| region.aws_region().starts_with(start));
        let (fault, fix) = if region.aws_region() == primary.aws_region() {
            ("is the database's own region", "name a secondary or a reserve region")
        } else if !region.has_aws_name() {
            ("is not an AWS region", "use the AWS names for that region or its zones")
        } else if partition(region) != partition(primary) {
            (
                "is in another AWS partition",
                "name a region of the database's own partition",
            )
        } else {
            return None;
        };
        Some((format!("`{name}` {fault}"), fix.to_owned()))
    }

    pub(super) fn check_lock_modes(&mut self) {
        let spec = self.spec;
        for (name, destination) in &spec.backup {
            let at = path!["backup", name];
            let Some(mode) = destination.lock else { continue };
            let is_at_aws = destination.kind == DestinationKind::S3 && destination.endpoint.is_none();
            let is_created = is_at_aws && spec.platform.aws.is_some() && !destination.is_in_other_account();
            if destination.immutable.is_none() {
                self.report_missing(
                    &at,
                    "immutable",
                    "30d",
                    "a lock needs a retention period",
                    at.key("lock"),
                );
            } else if is_created && mode == LockMode::Governance {
                let title = "Terraform locks this bucket in compliance mode";
                let problem = Diagnostic::error("BP576", Place::Value(at.key("lock")), title).because(
                    "`lock` only describes the lock and does not change its mode, so not even an administrator could \
                     remove it",
                );
                self.problems.push(problem.fix("leave `lock` out"));
            }
        }
    }
}

/// The kind of store and the alternative, if it cannot replicate its backups.
fn replication_obstacle(store: &ManagedStore<'_>) -> Option<(&'static str, &'static str)> {
    const DUMPS: &str = "leave it out, and send dumps to another region with `backup`";
    let name = store.vendor.offer().name;
    match store.vendor {
        Vendor::Rds => (store.standby_count() > 1).then_some(("a Multi-AZ cluster of three instances", DUMPS)),
        Vendor::Aurora => Some((
            name,
            "use `crossRegion` for a global database, or send dumps there with `backup`",
        )),
        Vendor::CloudSql | Vendor::Supabase => Some((name, DUMPS)),
        Vendor::Elasticache | Vendor::Memorydb => Some((name, "leave it out, and add a replica with `crossRegion.to`")),
        Vendor::Memorystore | Vendor::Other => Some((name, "leave it out")),
    }
}
