//! The steps that give the PostgreSQL clusters of a new region their data.

use super::runs_store;
use crate::assess::{Estimate, region as times};
use crate::blueprint::raw::CrossRegionMode;
use crate::blueprint::raw::cluster_spec::KeptGroup;
use crate::plan::RegionPlan;
use crate::procedure::builder::ProcedureBuilder;
use crate::procedure::call::{Expect, StepCheck};
use crate::procedure::database::SiteDatabase;
use crate::procedure::database::cnpg::CnpgDatabase;
use crate::procedure::intent::RecoveryStage;
use crate::procedure::site::{RecoverySite, jsonpath_per_item};
use crate::procedure::step::{Mark, RecoveryStep};
use crate::procedure::step_id::StepKind;
use crate::procedure::{cnpg, restore, takeover, waves};

/// The PostgreSQL clusters of the new region, grouped by how they get their data.
pub(super) struct NewDatabases<'a> {
    /// The clusters on Kubernetes that become streaming standbys of the surviving primary region.
    streaming: Vec<StandbyPair<'a>>,
    /// The other clusters that hagen renders for the region. A restore or a manual step loads their data.
    to_load: Vec<SiteDatabase<'a>>,
    /// The clusters of which hagen renders no instance for the region, such as those that a provider runs.
    not_rendered: Vec<SiteDatabase<'a>>,
    /// Whether an existing region is primary during the rebuild.
    has_survivor: bool,
}

/// The two ends of streaming replication into the new region.
struct StandbyPair<'a> {
    /// The cluster in the new region.
    standby: SiteDatabase<'a>,
    /// The cluster in the surviving primary region.
    source: SiteDatabase<'a>,
}

impl<'a> NewDatabases<'a> {
    /// Puts each cluster of the blueprint into exactly one group.
    pub(super) fn classify(
        builder: &ProcedureBuilder<'a>,
        site: &'a RecoverySite,
        model: &RegionPlan<'_>,
        survivor: Option<&'a RecoverySite>,
    ) -> Self {
        let mut databases = Self {
            streaming: Vec::new(),
            to_load: Vec::new(),
            not_rendered: Vec::new(),
            has_survivor: survivor.is_some(),
        };
        for cluster in &builder.blueprint.postgres {
            let database = builder.database(cluster, site);
            let mode = cluster.spec.cross_region.as_ref().map(|cross_region| cross_region.mode);
            let streams_on_kubernetes = cluster.on_kubernetes() && mode == Some(CrossRegionMode::StreamingStandby);

            if !runs_store(model, "postgres", &cluster.name) {
                databases.not_rendered.push(database);
            } else if streams_on_kubernetes && let Some(survivor) = survivor {
                databases.streaming.push(StandbyPair {
                    standby: database,
                    source: builder.database(cluster, survivor),
                });
            } else {
                databases.to_load.push(database);
            }
        }
        databases
    }

    /// Creates the replication slot of each Patroni standby, which would otherwise become Ready but receive no WAL.
    pub(super) fn add_slot_steps(&self, builder: &mut ProcedureBuilder<'_>) {
        for &StandbyPair { standby, source } in &self.streaming {
            if !standby.cluster.uses_cnpg() {
                let step = takeover::create_slots(StepKind::PgSlot, source, &[&standby.site.region]);
                builder.add_step(step.before([source.check_writer()]));
            }
        }
    }

    /// Backs up each CloudNativePG source if the new region reuses the name of a lost region.
    ///
    /// Such a region cannot archive WAL into its old directory, so all regions begin the next generation of the
    /// archive. Nothing can be restored from that generation until it has a base backup.
    pub(super) fn add_new_archive_steps(&self, builder: &mut ProcedureBuilder<'_>) {
        if !builder.intent.reuses_name(builder.blueprint) {
            return;
        }
        for source in self.streaming.iter().filter_map(|pair| pair.source.as_cnpg()) {
            add_base_backup_steps(builder, source);
        }
    }

    /// Adds the steps that bring the data into the clusters, one group after the other.
    pub(super) fn add_data_steps(&self, builder: &mut ProcedureBuilder<'_>) {
        for &StandbyPair { standby, source } in &self.streaming {
            add_seed_steps(builder, standby, source);
        }

        for &database in &self.to_load {
            if !self.has_survivor && restore::restores_itself(database.cluster) {
                restore::add_source_step(builder, database);
                builder.add_step(restore::restore_step(builder, database).with_mark(Mark::Redundant));
            } else {
                builder.add_step(self.manual_load_step(builder, database));
            }
        }

        // If a region survives, the failover phase has already dealt with these clusters.
        if !self.has_survivor {
            for &database in &self.not_rendered {
                builder.add_step(takeover::promote_by_hand(builder, database));
            }
        }
    }

    /// The manual step that loads a cluster from the surviving region or from a backup, or accepts that it is empty.
    fn manual_load_step(&self, builder: &ProcedureBuilder<'_>, database: SiteDatabase<'_>) -> RecoveryStep {
        let region = &database.site.region;
        let name = &database.cluster.name;
        let instruction = if self.has_survivor {
            format!("Start it and wait until it has the data; see joining/{region}/patroni/{name}/README.md.")
        } else if database.cluster.spec.backup.is_some() {
            format!("Restore the newest backup; see joining/runbooks/postgres-{name}/{region}/data-corruption.md.")
        } else {
            "It has no backup and no other region, so ALL ITS DATA IS LOST. Approve to start it empty.".to_owned()
        };

        let title = format!("Load the data into {}", database.title());
        let step = builder
            .manual_step(database.step_id(StepKind::PgSeed), title)
            .with_mark(Mark::Redundant);
        builder
            .with_restore_time(step, database.cluster)
            .note(instruction)
            .note(
                "Do not route traffic to the region until the data is loaded, or clients will write into an empty \
                 database.",
            )
    }

    /// The preconditions of the last wave: each standby streams, and each loaded cluster on Kubernetes has a primary.
    pub(super) fn data_checks(&self) -> Vec<StepCheck> {
        let mut checks = Vec::new();
        for &StandbyPair { standby, source } in &self.streaming {
            checks.push(standby.check_follows(source));
        }

        // If no instance is running yet, the last wave starts an empty primary. That is intended only for a cluster
        // that has no data left to load.
        for database in &self.to_load {
            let has_data_to_load = self.has_survivor || database.cluster.spec.backup.is_some();
            if database.cluster.on_kubernetes() && has_data_to_load {
                checks.push(database.check_writer());
            }
        }
        checks
    }

    /// The checks that a client in the new region can commit a write in the primary region.
    ///
    /// Patroni without a pool is left out, because the check would connect to the local standby, which is read-only.
    pub(super) fn client_write_checks(&self) -> Vec<StepCheck> {
        self.streaming
            .iter()
            .filter(|pair| pair.standby.cluster.has_pool() || pair.standby.cluster.uses_cnpg())
            .map(|pair| pair.standby.accepts_clients(&pair.source.site.region))
            .collect()
    }
}

/// Starts the first base backup of the new archive generation, and waits for it.
fn add_base_backup_steps(builder: &mut ProcedureBuilder<'_>, source: CnpgDatabase<'_>) {
    let ids = (StepKind::PgRebase, StepKind::PgRebased);
    if let Some(step) = cnpg::start_backup_step(builder, source, ids.0, RecoveryStage::Joining) {
        let why = "From the stage \"joining\" on, WAL is archived to a new path. Until this backup ends, you can \
                   restore only from the previous path.";
        builder.add_step(step.note(why).superseded_by([source.0.step_id(ids.1)]));
    }
    if let Some(step) = cnpg::await_backup_step(builder, source, ids, RecoveryStage::Joining) {
        builder.add_step(step);
    }
}

/// Creates a standby cluster in two steps: the first ends when one instance streams from `source`, and the second when
/// all instances have caught up.
fn add_seed_steps(builder: &mut ProcedureBuilder<'_>, standby: SiteDatabase<'_>, source: SiteDatabase<'_>) {
    builder.add_step(seed_step(builder, standby, source));
    builder.add_step(catch_up_step(standby, source));
}

/// Applies the standby's wave, and waits until an instance streams from `source`.
///
/// The step refuses to start if an instance in the new region is writable or has another system identifier, because
/// that instance is a second database and not a replica.
///
/// The estimate is one copy and two pod starts. For 6000 MiB at 100 MiB/s, that is 60 s + 2 × 30 s = 120 s. `add_step`
/// adds the time of the step's commands.
fn seed_step(builder: &ProcedureBuilder<'_>, standby: SiteDatabase<'_>, source: SiteDatabase<'_>) -> RecoveryStep {
    let site = standby.site;
    let cluster = standby.cluster;
    let labels = waves::database_selector(cluster);
    let step = RecoveryStep::new(
        standby.step_id(StepKind::PgSeed),
        format!(
            "Create {} as a standby cluster of {}",
            standby.title(),
            source.site.region
        ),
    )
    .before([source.check_writer(), standby.check_no_divergence(source)])
    .with_estimate(times::copy_time(cluster).then(times::pod_start_time(2)))
    .cause(
        "An instance that is writable or has a different system identifier is a separate database, not a standby. Do \
         not route traffic to it, and rebuild it.",
    )
    .cause_with_command(
        format!(
            "The new region must reach {}, with the same passwords and certificate authority.",
            source.endpoint()
        ),
        standby.logs_command(),
    );

    let mut step = builder
        .with_apply(step, site, RecoveryStage::Joining, Some(&labels))
        .after([standby.check_follows(source)]);
    step.progress.insert(0, source.copy_progress());
    step
}

/// Waits until all instances have caught up with `source` and are spread over the zones. Under CloudNativePG, a cluster
/// with backups must also archive its WAL.
fn catch_up_step(standby: SiteDatabase<'_>, source: SiteDatabase<'_>) -> RecoveryStep {
    let title = format!("Wait until all instances of {} have caught up", standby.title());
    let mut step = RecoveryStep::new(standby.step_id(StepKind::PgMembers), title)
        .at_site(standby.site)
        .after([standby.has_caught_up(source).overrulable()])
        .after(check_zone_spread(standby))
        .with_estimate(catch_up_time(standby));
    step.progress = [vec![standby.copy_progress()], standby.site.diagnostic_commands()].concat();

    if let Some(cnpg) = standby.as_cnpg() {
        step = step.after(cnpg.check_archiving()).cause(
            "The Barman Cloud plugin refuses an archive that is not empty. If a region had this name before, raise \
             backup.generation with --with FILE.",
        );
    }
    step
}

/// Checks that the instances use as many zones as they can. In a region with 3 zones, 2 instances must use 2 zones and
/// 5 instances must use all 3. There is no check if the nodes have no zone labels.
fn check_zone_spread(database: SiteDatabase<'_>) -> Option<StepCheck> {
    let site = database.site;
    let zones = database.member_count().min(site.zones.len());
    // hagen does not spread the instances of a Cluster that keeps its own placement.
    if zones == 0 || database.merged().keeps(KeptGroup::Pods) {
        return None;
    }

    let description = format!("the instances run in {zones} zone{}", if zones == 1 { "" } else { "s" });
    let check = site
        .kubectl(&[
            "get",
            "pods",
            &database.selector(),
            &jsonpath_per_item("{.spec.nodeName}"),
        ])
        .into_check(Expect::Spread(zones), description)
        .compared_with(site.list_nodes());
    Some(check.check_once().overrulable())
}

/// The time until the instances after the first have the data: one copy and one pod start. CloudNativePG clones one
/// instance after the other, so there each instance after the second adds one copy and two pod starts.
///
/// With 3 instances and a copy that takes 60 s, this time is 60 s + 30 s = 90 s under Patroni, and 90 s + 60 s + 2 ×
/// 30 s = 210 s under CloudNativePG.
fn catch_up_time(standby: SiteDatabase<'_>) -> Estimate {
    let cluster = standby.cluster;
    let mut time = times::copy_time(cluster).then(times::pod_start_time(1));
    if standby.as_cnpg().is_some() {
        for _ in 2..standby.member_count() {
            time = time.then(times::copy_time(cluster)).then(times::pod_start_time(2));
        }
    }
    time
}
