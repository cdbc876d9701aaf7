//! The steps by which a living region takes over. A failover and a planned move share them.

use super::builder::ProcedureBuilder;
use super::call::{CommandCall, Expect, StepCheck};
use super::database::SiteDatabase;
use super::site::{RecoverySite, SiteRole};
use super::step::{Mark, RecoveryStep, RepeatPolicy, StepAction};
use super::step_id::StepKind;
use super::{cnpg, edge, restore};
use crate::assess::{Estimate, region as times};
use crate::blueprint::raw::DnsFailover;
use crate::blueprint::{Postgres, PostgresRole, PostgresRuntime, names};
use crate::plan::Kind;

/// The promotion of a standby. `guards` must show that nobody else writes.
pub(crate) fn promotion_step(
    here: SiteDatabase<'_>,
    promotion: CommandCall,
    guards: impl IntoIterator<Item = StepCheck>,
) -> RecoveryStep {
    let mut step = RecoveryStep::new(here.step_id(StepKind::PgPromote), format!("Promote {}", here.title()))
        .at_site(here.site)
        .note(
            "Do this only after the decision. Two regions that both accept writes cannot be merged again. After this \
             step, never start the old primary as it is.",
        )
        .note(
            "If PostgresReplayPaused fires here, follow its runbook first. A standby with a lower limit than its \
             primary, such as max_connections, shuts down when it is promoted.",
        )
        .before([here.check_standby(1)])
        .before(guards)
        .with_command(promotion)
        .after([here.check_writer()])
        .with_estimate(times::promotion_time(here.cluster));
    if here.blueprint.has_fence(here.cluster) {
        step = step.note(
            "Never promote a standby by hand as a test. The fence then closes production until you stop the promoted \
             region and run fence.sh lift.",
        );
    }
    let step = match here.as_cnpg() {
        Some(cnpg) => step
            .cause_with_command(
                "The operator must be running, because its webhook admits the change.",
                cnpg.phase_command(),
            )
            .cause_with_command(
                "WAL may still be replayed, or the archive does not answer.",
                here.logs_command(),
            ),
        None => step
            .cause("Patroni promotes nothing while it is paused. Run patronictl resume in a member.")
            .cause_with_command(
                "The consensus store may have no quorum, or WAL is still being replayed.",
                here.logs_command(),
            ),
    };
    RecoveryStep {
        again: RepeatPolicy::Once,
        irreversible: true,
        ..step
    }
}

/// The promotion of a cluster that hagen has no commands for.
pub(crate) fn promote_by_hand(builder: &ProcedureBuilder<'_>, here: SiteDatabase<'_>) -> RecoveryStep {
    if let Some(step) = super::managed::restore_backup_replica(builder, here) {
        return step;
    }
    let page = match here.cluster.runtime() {
        PostgresRuntime::Cnpg => here.cluster.operator_page(&here.site.region),
        PostgresRuntime::Patroni | PostgresRuntime::External => {
            format!("{}/patroni/{}/README.md", here.site.region, here.cluster.name)
        }
    };
    // A region that is built again under its name has lost its copy.
    let role = builder
        .initial_role(here.cluster, here.site)
        .filter(|_| here.site.part != SiteRole::New);
    let how = match (here.cluster.is_self_hosted(), role) {
        (false, _)
            if builder
                .blueprint
                .supabase_database()
                .is_some_and(|database| database.name == here.cluster.name) =>
        {
            "If the Supabase project still answers, approve. If it is lost too, follow runbooks/supabase-lost.md of \
             the tree that is deployed: sections 1 to 3, then steps 1, 2 and 4 of section 4. Step 2 deploys the edge \
             functions, if there are any. Then plan again into a new directory."
                .to_owned()
        }
        (false, None) if here.cluster.spec.logical_dumps().is_some() => {
            "Restore it with the tools of its provider, or from your own dump: runbooks/own-backups.md of the tree \
             that is deployed."
                .to_owned()
        }
        (false, None) => {
            "It has no copy here. Restore a backup that is stored outside the lost region, with the tools \
                          of its operator or provider. Without one, ALL ITS DATA IS LOST unless that region returns."
                .to_owned()
        }
        (false, Some(_)) => {
            "hagen does not run this database. Fail it over with the tools of its operator or provider.".to_owned()
        }
        (true, Some(PostgresRole::Standby)) => format!(
            "Stop or cut off the hosts of the old primary. Then follow \"Take over this region\" in {page} of the \
             tree that is deployed: promote.sh --plan, then promote.sh --fenced."
        ),
        (true, Some(_)) => format!(
            "This region is a logical subscriber, so its sequences are behind. Follow {page} of the tree that is \
             deployed."
        ),
        (true, None) if here.cluster.spec.backup.is_none() => {
            format!(
                "It has no copy here and no backup, so ALL ITS DATA IS LOST. Start it empty: {}/{page}.",
                builder.first_stage().name()
            )
        }
        (true, None) => format!(
            "This region has no copy. Restore the newest backup here before any service starts: {}/{page}.",
            builder.first_stage().name()
        ),
    };
    // A project has no copy to promote, so there is no old primary to fence either.
    let is_project = builder
        .blueprint
        .supabase_database()
        .is_some_and(|database| database.name == here.cluster.name);
    let kind = if is_project && builder.intent.to.is_none() {
        StepKind::PgReplace
    } else {
        StepKind::PgPromote
    };
    let title = match role {
        Some(_) => format!("Make {} the primary", here.title()),
        None => format!("Bring back {}, which has no copy there", here.title()),
    };
    let step = builder.manual_step(here.step_id(kind), title).note(how);
    let step = if role.is_none() {
        builder.with_restore_time(step, here.cluster)
    } else {
        step
    };
    RecoveryStep {
        again: RepeatPolicy::Once,
        irreversible: true,
        ..step.with_mark(Mark::Writes)
    }
}

/// Creates the replication slots of other regions.
pub(crate) fn create_slots(kind: StepKind, here: SiteDatabase<'_>, regions: &[&str]) -> RecoveryStep {
    let slots: Vec<String> = regions.iter().map(|region| names::standby_slot(region)).collect();
    let settings: Vec<String> = slots.iter().map(|slot| format!("slots.{slot}.type=physical")).collect();
    let description = format!("the slots include {}", slots.join(", "));
    let undo = Some(
        here.edit_config(
            &slots
                .iter()
                .map(|slot| format!("slots.{slot}=null"))
                .collect::<Vec<_>>(),
        ),
    );
    let step = RecoveryStep::new(
        here.step_id(kind),
        format!("Make {} keep WAL for {}", here.title(), regions.join(", ")),
    )
    .at_site(here.site)
    .note("Without its slot, a standby becomes Ready and receives nothing.")
    .with_command(here.edit_config(&settings))
    .after([here.list_slots().into_check(Expect::Lists(slots), description)])
    .with_estimate(times::patroni_reload_time(here.cluster));
    RecoveryStep { undo, ..step }
}

/// Drops slots that nobody reads any more. They would fill the disk.
pub(crate) fn drop_slots(here: SiteDatabase<'_>, slots: &[String]) -> RecoveryStep {
    let settings: Vec<String> = slots.iter().map(|slot| format!("slots.{slot}=null")).collect();
    let gone = |slot: &String| {
        here.list_slots()
            .into_check(
                Expect::PrintsNot(slot.clone()),
                format!("the slots do not include {slot}"),
            )
            .check_once()
    };
    RecoveryStep::new(
        here.step_id(StepKind::PgRelease),
        format!("Drop the unused replication slots of {}", here.title()),
    )
    .at_site(here.site)
    .with_command(here.edit_config(&settings))
    .after(slots.iter().map(gone))
    .with_estimate(times::patroni_reload_time(here.cluster))
    .non_blocking()
}

/// Creates the slots of the living regions that will follow this one. Under the operator they stream without one.
pub(crate) fn keep_wal(builder: &mut ProcedureBuilder<'_>, here: SiteDatabase<'_>) {
    let others = builder.sites_with_roles(&[SiteRole::Living]);
    let others = others
        .iter()
        .filter(|site| builder.initial_role(here.cluster, site).is_some());
    let regions: Vec<&str> = others.map(|site| site.region.as_str()).collect();
    if !regions.is_empty() && !here.cluster.uses_cnpg() {
        builder.add_step(create_slots(StepKind::PgKeep, here, &regions));
    }
}

/// The checks that the clients of a region can write.
pub(crate) fn clients_write(here: SiteDatabase<'_>, primary: &RecoverySite) -> Vec<StepCheck> {
    here.pool_is_available()
        .into_iter()
        .chain([here.accepts_clients(&primary.region)])
        .collect()
}

/// Applies the stage in the new primary region and the other living ones, and waits for the services.
pub(crate) fn redirect_clients(builder: &mut ProcedureBuilder<'_>, site: &RecoverySite) {
    let blueprint = builder.blueprint;
    let stage = builder.first_stage();
    if blueprint
        .postgres
        .iter()
        .any(|cluster| cluster.uses_patroni() && !cluster.on_kubernetes())
    {
        let step = builder.manual_step(
            StepKind::HostsFiles,
            format!("Install the files of {}/ on the hosts", stage.name()),
        );
        builder.add_step(
            step.note(format!(
                "{}/README.md lists the files. The pools then connect to the new primary.",
                stage.name()
            ))
            .with_mark(Mark::Writes),
        );
    }
    if !site.on_kubernetes {
        return;
    }
    let databases: Vec<_> = blueprint
        .postgres_on_kubernetes()
        .map(|cluster| builder.database(cluster, site))
        .collect();
    let pools = databases
        .iter()
        .filter(|db| db.cluster.has_pool())
        .map(|db| u64::from(db.cluster.spec.pool.replicas));
    let note = if !databases.is_empty() && databases.iter().all(|db| db.cluster.uses_cnpg()) {
        "This points the region's services to the database in the same region, which restarts them. It needs no \
         DNS change."
    } else {
        "This points the region's clients to the database in the same region, and turns on its backups. It needs \
         no DNS change."
    };
    let step = RecoveryStep::new(
        StepKind::PgClients,
        format!("Configure {} as the primary region", site.region),
    )
    .note(note)
    .before(databases.iter().map(|db| db.check_writer()));
    let step = builder
        .with_apply(step, site, stage, None)
        .after(databases.iter().flat_map(|db| clients_write(*db, site)));
    builder.add_step(
        step.with_estimate(times::pod_start_time(pools.max().unwrap_or(1)))
            .superseded_by([StepKind::OldOpen])
            .with_mark(Mark::Writes),
    );
    if !stops_services_last(builder) {
        repoint_other_regions(builder, site);
    }
    if builder.has_component(Kind::Service) {
        let step = RecoveryStep::new(
            StepKind::SvcSize,
            format!("Wait for the services of {} to scale up", site.region),
        )
        .at_site(site)
        .after([site.check_available("service", "every service has")])
        .with_estimate(times::scale_up_time(blueprint, &site.region))
        .cause("Pending pods need more nodes or quota. Images may be in a registry of the lost region.");
        builder.add_step(RecoveryStep {
            progress: site.diagnostic_commands(),
            ..step.with_mark(Mark::Serves)
        });
    }
}

/// Whether the old primary region loses its services, which must wait until DNS has moved their clients.
pub(crate) fn stops_services_last(builder: &ProcedureBuilder<'_>) -> bool {
    builder.intent.lost.is_none() && builder.has_cold_standby()
}

/// Leads the other living regions to the primary region.
pub(crate) fn repoint_other_regions(builder: &mut ProcedureBuilder<'_>, primary: &RecoverySite) {
    let blueprint = builder.blueprint;
    let stage = builder.first_stage();
    for site in builder
        .sites_with_roles(&[SiteRole::Living])
        .iter()
        .filter(|site| site.on_kubernetes)
    {
        let title = format!("Make {} follow {}", site.region, primary.region);
        let mut step = RecoveryStep::new(StepKind::PgFollow.qualified(&site.region), title);
        step.needs.push(site.step_id(StepKind::GitopsHold));
        let mut streams = Vec::new();
        let mut clusters = builder.standby_clusters(primary);
        clusters.retain(|cluster| builder.initial_role(cluster, site).is_some());
        for cluster in clusters {
            let here = builder.database(cluster, site);
            let there = builder.database(cluster, primary);
            super::archive::add_replay_step(builder, here);
            step = step.before([there.check_writer(), here.check_no_divergence(there)]);
            // Under the operator, the stage itself names the source.
            step.actions
                .extend((!cluster.uses_cnpg()).then(|| StepAction::Run(here.demote_command(there))));
            step = step.cause_with_command(
                "A standby that was ahead of the new primary must be copied again.",
                here.logs_command(),
            );
            streams.extend(
                [here.check_follows(there)]
                    .into_iter()
                    .chain(clients_write(here, primary)),
            );
        }
        let step = builder
            .with_apply(step, site, stage, None)
            .after(streams)
            .with_estimate(times::pod_start_time(3));
        let step = step.superseded_by([StepKind::OldOpen.qualified(&site.region)]);
        // A planned move is not over until the old primary follows. A failover does not wait for a third region.
        builder.add_step(if site.region != blueprint.primary().name {
            step.non_blocking()
        } else if stops_services_last(builder) {
            step.note("The strategy scales this region's services to zero.")
        } else {
            step.with_mark(Mark::Serves)
        });
    }
}

/// Ends what steps have set by themselves in the Clusters of the operator.
pub(crate) fn release_roles(builder: &mut ProcedureBuilder<'_>, site: &RecoverySite) {
    let Some(primary) = builder.find_site(SiteRole::Primary) else {
        return;
    };
    for cluster in builder.standby_clusters(&primary) {
        if let Some(here) = builder.database(cluster, site).as_cnpg() {
            builder.add_step(cnpg::release_role_step(builder, here, builder.first_stage()));
        }
    }
}

/// Waits until the public names answer from the living regions, and makes the records say so.
pub(crate) fn public_names(builder: &mut ProcedureBuilder<'_>, site: &RecoverySite) {
    let records = builder.dns_records();
    let is_lost = builder.intent.lost.is_some();
    if records.is_empty() {
        return;
    }
    let was_secondary = site.region != builder.blueprint.primary().name;
    let gated = records
        .iter()
        .filter(|record| is_lost && was_secondary && record.failover == DnsFailover::Gated);
    let former = &builder.blueprint.primary().name;
    let (gates, shut_outs): (Vec<String>, Vec<String>) = gated
        .filter_map(|record| record.spec.gate.as_ref())
        .map(|gate| (format!("https://{}{}", gate.host, gate.path), gate.shut_out_url(former)))
        .unzip();
    if !gates.is_empty() {
        let step = builder.manual_step(StepKind::DecideGate, format!("Let DNS send clients to {}", site.region));
        builder.add_step(step.note(format!("Delete {}.", gates.join(" and "))).note(format!(
            "Create {}, readable by anybody. This keeps clients away from {former} if it comes back.",
            shut_outs.join(" and ")
        )));
    }
    let change = builder
        .dns_step(
            StepKind::DnsOut,
            "Update the DNS records for the new roles",
            builder.first_stage(),
        )
        .superseded_by([StepKind::DnsName]);
    let balancer = builder
        .blueprint
        .region(&site.region)
        .and_then(|region| region.spec.load_balancer.as_ref());
    let ways = || {
        balancer
            .map(|balancer| Some(balancer.dns_name.as_str()))
            .into_iter()
            .chain([None])
    };
    // Health checks work from the moment of the loss, beside the steps before this one.
    let mut wait = times::dns_failover(builder.blueprint);
    let needs_edit = records
        .iter()
        .any(|record| record.needs_edit(|it| builder.intent.lost.as_ref() == Some(&it.name)));
    let is_automatic = is_lost && !needs_edit && records.iter().all(|record| record.failover == DnsFailover::Automatic);
    if is_automatic
        && !builder.has_cold_standby()
        && wait.seconds <= Some(builder.blueprint.spec.operations.recovery.witness.secs())
    {
        wait = Estimate::up_to(0, "DNS has moved while hagen confirmed the loss (X-DN-2)");
    }
    let answers = RecoveryStep::new(StepKind::EdgeAnswers, "Check that the public names answer")
        .after(
            records
                .iter()
                .flat_map(|record| ways().map(|way| edge::check_health(record, way))),
        )
        .with_estimate(wait)
        .cause_with_command(
            "If the load balancer answers and the public name does not, DNS has not moved. Move it.",
            builder
                .dns_change(builder.first_stage())
                .unwrap_or_else(|| ProcedureBuilder::dns_script(builder.first_stage(), &["--check"])),
        );
    // A drill has no witnesses, so the limit leaves time for DNS in any case.
    let answers = RecoveryStep {
        limit: 2 * times::dns_failover(builder.blueprint).seconds.unwrap_or_default(),
        ..answers
    };
    if !is_lost {
        builder.add_step(change);
        builder.add_step(if builder.has_cold_standby() {
            answers.with_mark(Mark::Serves)
        } else {
            answers
        });
    } else if needs_edit {
        builder.add_step(change.note("A record without failover moves only by this change."));
        builder.add_step(answers.with_mark(Mark::Serves));
    } else {
        builder.add_step(answers.with_mark(Mark::Serves));
        builder.add_step(
            change
                .note("This keeps clients away from the lost region if it comes back by itself.")
                .non_blocking(),
        );
    }
    if !gates.is_empty() {
        let step = builder
            .manual_step(StepKind::GateClose, "Close the DNS gate again")
            .note(format!("Create {}.", gates.join(" and ")))
            .note(format!("Delete {}.", shut_outs.join(" and ")));
        builder.add_step(RecoveryStep {
            needs: vec![StepKind::DnsOut.into()],
            ..step.non_blocking()
        });
    }
}

fn backup_job(builder: &ProcedureBuilder<'_>, here: SiteDatabase<'_>) -> Option<(String, String)> {
    let schedule = names::postgres_backup(&here.cluster.name, "full");
    let job = format!("{schedule}-e{}", builder.epoch(builder.first_stage()));
    here.cluster
        .backup_jobs()
        .contains(&schedule)
        .then_some((schedule, job))
}

/// The clusters that were promoted or restored at a site.
fn new_writers<'a>(builder: &ProcedureBuilder<'a>, site: &RecoverySite) -> Vec<&'a Postgres> {
    let promoted = builder
        .standby_clusters(site)
        .into_iter()
        .filter(|_| site.part == SiteRole::Primary);
    promoted.chain(restore::clusters_to_restore(builder, site)).collect()
}

/// Starts their first backups.
pub(crate) fn start_backups(builder: &mut ProcedureBuilder<'_>, site: &RecoverySite) {
    for cluster in new_writers(builder, site) {
        let here = builder.database(cluster, site);
        let was_standby = builder.initial_role(cluster, site) == Some(PostgresRole::Standby);
        let settles = here.as_cnpg().filter(|_| was_standby).map(cnpg::await_restart_step);
        if let Some(step) = here
            .as_cnpg()
            .and_then(|cnpg| cnpg::start_backup_step(builder, cnpg, StepKind::PgBackup, builder.first_stage()))
        {
            // The restart would end the backup.
            let needs = Vec::from_iter(settles.as_ref().map(|settle| settle.id.clone()));
            settles.into_iter().for_each(|settle| builder.add_step(settle));
            builder.add_step(RecoveryStep {
                needs,
                ..step.superseded_by([here.step_id(StepKind::PgSaved)])
            });
            continue;
        }
        settles.into_iter().for_each(|settle| builder.add_step(settle));
        let Some((schedule, job)) = backup_job(builder, here) else {
            continue;
        };
        if let Some(has_left) = here
            .has_left_archive()
            .filter(|_| builder.intent.lost.is_some() && was_standby)
        {
            let step = RecoveryStep::new(
                here.step_id(StepKind::PgArchive),
                format!("Move the WAL archive of {} to a new path", here.title()),
            )
            .at_site(site);
            let mut step =
                step.note("The lost primary may return and write into the old archive. Its backups stay there.");
            // This waits for a lost bucket, so it comes after the clients. The backup job tries again.
            step.actions.extend(here.prepare_archive().map(StepAction::Try));
            builder.add_step(step.after([has_left]).with_estimate(times::mounted_file()));
        }
        let exists = site
            .kubectl(&["get", "job", &job, "--output=name"])
            .into_check(Expect::Succeeds, "the job exists");
        let step = RecoveryStep::new(
            here.step_id(StepKind::PgBackup),
            format!("Start a full backup of {}", here.title()),
        )
        .at_site(site);
        let create = site.kubectl(&["create", "job", &job, &format!("--from=cronjob/{schedule}")]);
        builder.add_step(
            step.before([here.check_writer()])
                .with_command(create)
                .after([exists])
                .superseded_by([here.step_id(StepKind::PgSaved)])
                .non_blocking(),
        );
    }
}

/// Waits for those backups.
pub(crate) fn await_backups(builder: &mut ProcedureBuilder<'_>, site: &RecoverySite) {
    for cluster in new_writers(builder, site) {
        let here = builder.database(cluster, site);
        let ids = (StepKind::PgBackup, StepKind::PgSaved);
        let stage = builder.first_stage();
        if let Some(step) = here
            .as_cnpg()
            .and_then(|cnpg| cnpg::await_backup_step(builder, cnpg, ids, stage))
        {
            builder.add_step(step);
            continue;
        }
        let Some((_, job)) = backup_job(builder, here) else {
            continue;
        };
        let state = site.kubectl(&["get", "job", &job, "--output=jsonpath={.status.conditions[*].type}"]);
        let done = state.into_check(Expect::Completed, "the job is Complete");
        let step = RecoveryStep::new(
            here.step_id(StepKind::PgSaved),
            format!("Wait for the full backup of {}", here.title()),
        )
        .at_site(site)
        .after([done.check_once().overrulable()])
        .with_estimate(times::copy_time(cluster).then(times::pod_start_time(1)))
        .cause_with_command("Read the log.", site.kubectl(&["logs", &format!("job/{job}")]))
        .cause(format!("To try again, delete the job {job} and run again."));
        builder.add_step(RecoveryStep {
            progress: site.diagnostic_commands(),
            needs: vec![here.step_id(StepKind::PgBackup)],
            strict: true,
            ..step.non_blocking()
        });
    }
}
