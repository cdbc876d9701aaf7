//! The steps for the stores and brokers that providers run.

pub(crate) mod commands;

use super::builder::ProcedureBuilder;
use super::call::CommandCall;
use super::database::SiteDatabase;
use super::site::{RecoverySite, SiteRole};
use super::step::{Mark, RecoveryStep, RepeatPolicy};
use super::step_id::{StepId, StepKind};
use crate::assess::backup_replica::BackupReplica;
use crate::assess::{Estimate, constants};
use crate::blueprint::vendor::{self, ManagedStore, StoreSpec, Vendor};
use crate::blueprint::{ItemRef, Need, NeedTarget, Postgres, PostgresRole};
use commands::ManagedPromotion;

fn store_title(store: &ManagedStore<'_>, site: &RecoverySite) -> String {
    let engine = if matches!(store.engine, StoreSpec::Postgres(_)) {
        "PostgreSQL"
    } else {
        "Redis"
    };
    format!("{engine} {} in {}", store.name, site.region)
}

fn runbook_hint(store: &ManagedStore<'_>) -> String {
    match store.runbook_name() {
        Some(page) => format!("runbooks/{page}.md has the commands of {}.", store.vendor.offer().name),
        None => "Use the tools of its provider.".to_owned(),
    }
}

/// Adds the promotion of a PostgreSQL cluster, if the region has a copy and hagen a page for its provider.
pub(super) fn promote_postgres(builder: &mut ProcedureBuilder<'_>, here: SiteDatabase<'_>) -> bool {
    if builder.initial_role(here.cluster, here.site).is_none() {
        return false;
    }
    let store =
        ManagedStore::find_postgres(&builder.blueprint.spec, &here.cluster.name).filter(|it| it.vendor.has_commands());
    store
        .inspect(|store| {
            add_promotion(
                builder,
                store,
                here.site,
                here.step_id(StepKind::PgDrain),
                here.step_id(StepKind::PgPromote),
            )
        })
        .is_some()
}

/// The restore of a database from its replicated backups, for a region without an instance. People run it, because
/// only they know the network there.
pub(super) fn restore_backup_replica(builder: &ProcedureBuilder<'_>, here: SiteDatabase<'_>) -> Option<RecoveryStep> {
    let blueprint = builder.blueprint;
    let item = ItemRef::Postgres(&here.cluster.name).to_string();
    let replica = BackupReplica::find(blueprint, &item)?;
    let store = &replica.store;
    let region = &replica.region.name;
    if builder.intent.to.is_some() && builder.initial_role(here.cluster, here.site).is_some() {
        return None;
    }
    let title = format!("Restore {} from its replicated backups", store_title(store, here.site));
    let lines = commands::replica_restore(blueprint, &replica).into_iter();
    let lines = lines.flat_map(|(what, command)| [format!("# {what}"), command]);
    let mut step = builder
        .manual_step(here.step_id(StepKind::PgPromote), title)
        .by_hand(lines.collect());
    if *region == here.site.region {
        step = step.with_estimate(replica.restore_time(blueprint).into());
    } else {
        step = step.note(format!(
            "That instance runs in {region}. Copy a snapshot of it to this region, and restore the snapshot."
        ));
    }
    let step = step
        .note(match store.address_in(blueprint.primary()) {
            Some(_) => format!(
                "Set {} to the new address in an overlay, and plan again with --with FILE before you go on.",
                store.address_field(&replica.region)
            ),
            None => "Put the new address into the Secret from which the services read it.".to_owned(),
        })
        .note(runbook_hint(store));
    Some(RecoveryStep {
        repeat_policy: RepeatPolicy::Once,
        irreversible: true,
        ..step.with_mark(Mark::Writes)
    })
}

/// Whether a failover promotes a database at a provider that hagen has commands for.
pub(super) fn promotes_database(builder: &ProcedureBuilder<'_>) -> bool {
    let Some(site) = builder.find_site(SiteRole::Primary) else {
        return false;
    };
    let is_replica = |cluster: &Postgres| {
        Vendor::for_postgres(&cluster.spec).is_some_and(Vendor::has_commands)
            && builder.initial_role(cluster, &site) == Some(PostgresRole::Standby)
    };
    builder.blueprint.postgres.iter().any(is_replica)
}

/// Adds the steps that make a provider's datastore writable at `site`.
///
/// A planned move first stops the writes, so that the promotion loses none. hagen runs the promotion if it knows the
/// provider's command and the instance; otherwise the promotion is a manual step. After its own promotion, hagen adds
/// non-blocking manual steps for what the provider leaves undone.
fn add_promotion(
    builder: &mut ProcedureBuilder<'_>,
    store: &ManagedStore<'_>,
    site: &RecoverySite,
    stop_writes_id: StepId,
    promotion_id: StepId,
) {
    let blueprint = builder.blueprint;
    let is_planned = builder.intent.lost.is_none();
    let Some(region) = blueprint.region(&site.region).filter(|region| store.in_region(region)) else {
        let instruction = "This region has no replica. Restore a backup that is stored outside the old primary region, \
                           and set the new address in the blueprint.";
        add_manual_promotion(builder, store, site, promotion_id, instruction);
        return;
    };

    // Without `instance` in the blueprint, hagen could only guess the identifier of the instance to promote.
    let promotion = if store.instance().is_some() {
        commands::plan_promotion(blueprint, store, region, is_planned)
    } else {
        None
    };

    // The first datastore gets a step that stops the writes and marks the start of the outage, unless an earlier step
    // has done so. That applies even if the provider demotes the old primary, because the services keep the former
    // address until they are moved. A later datastore needs its own stop only if hagen's command leaves the old primary
    // writable.
    let outage_has_begun = builder.steps.iter().any(|step| step.mark == Some(Mark::Stops));
    let leaves_old_primary = promotion
        .as_ref()
        .is_some_and(|promotion| !promotion.reverses_replication);
    if is_planned && (!outage_has_begun || leaves_old_primary) {
        add_stop_writes_step(builder, store, stop_writes_id);
    }

    let Some(mut promotion) = promotion else {
        let instruction = if is_planned {
            "Stop the writes, wait until this replica has fully caught up, and promote it."
        } else {
            "Promote this replica."
        };
        add_manual_promotion(builder, store, site, promotion_id, instruction);
        return;
    };
    let follow_up = promotion.follow_up.take();
    add_automated_promotion(builder, store, site, promotion_id, promotion);

    if let Some(call) = follow_up {
        add_protection_step(builder, store, site, &call);
    }
    if is_planned && leaves_old_primary {
        add_demotion_step(builder, store);
    }
}

/// Adds the manual step that stops the writers and waits until the replica has caught up.
fn add_stop_writes_step(builder: &mut ProcedureBuilder<'_>, store: &ManagedStore<'_>, id: StepId) {
    let step = builder
        .manual_step(id, format!("Stop the writes to {}", store.item_ref()))
        .note("Stop the services that write, in every region. Then wait until the replica has fully caught up.");
    builder.add_step(step.note(runbook_hint(store)).with_mark(Mark::Stops));
}

/// Adds the irreversible step in which the on-call engineer makes the datastore writable, as `instruction` says.
fn add_manual_promotion(
    builder: &mut ProcedureBuilder<'_>,
    store: &ManagedStore<'_>,
    site: &RecoverySite,
    id: StepId,
    instruction: &str,
) {
    let step = builder
        .manual_step(id, format!("Make {} the primary", store_title(store, site)))
        .note(instruction)
        .note(runbook_hint(store));
    builder.add_step(RecoveryStep {
        repeat_policy: RepeatPolicy::Once,
        irreversible: true,
        ..step.with_mark(Mark::Writes)
    });
}

/// Adds the irreversible step that runs the provider's command. Its duration is unknown unless the blueprint sets it.
fn add_automated_promotion(
    builder: &mut ProcedureBuilder<'_>,
    store: &ManagedStore<'_>,
    site: &RecoverySite,
    id: StepId,
    promotion: ManagedPromotion,
) {
    let step = RecoveryStep::new(id, format!("Promote {}", store_title(store, site)));
    let expected = Estimate::from_field(None, &constants::override_path(&step.constant_key()));
    let mut step = step
        .before(promotion.before)
        .with_command(promotion.call)
        .after(promotion.after)
        .with_estimate(expected);

    let is_planned = builder.intent.lost.is_none();
    let is_switchover = is_planned && promotion.reverses_replication;
    if !is_switchover {
        step = step.note(
            "hagen cannot stop the old primary. If its region returns, keep the services there from writing to it.",
        );
    }

    if let Some((advice, call)) = promotion.otherwise {
        step = step.cause_with_command(advice, call);
    }
    let step = step.cause(format!(
        "If the datastore is not found, correct {}.instance in the blueprint. {}",
        store.item_ref(),
        runbook_hint(store)
    ));
    builder.add_step(RecoveryStep {
        repeat_policy: RepeatPolicy::Once,
        irreversible: true,
        ..step.with_mark(Mark::Writes)
    });
}

/// Adds the step that gives a promoted replica backups and a standby. It is manual because `call` causes a restart.
fn add_protection_step(
    builder: &mut ProcedureBuilder<'_>,
    store: &ManagedStore<'_>,
    site: &RecoverySite,
    call: &CommandCall,
) {
    let step = builder.manual_step(
        StepKind::Complete.qualified(store.object_name()),
        format!("Turn on backups and a standby for {}", store_title(store, site)),
    );
    let why =
        "A promoted replica has no backups and no standby. Turning them on restarts it, so choose a suitable time.";
    builder.add_step(
        step.note(why)
            .note(format!("Run: {}", commands::display_command(call)))
            .non_blocking(),
    );
}

/// Adds the manual step that turns the old primary, which still accepts writes, into a replica of the new primary.
fn add_demotion_step(builder: &mut ProcedureBuilder<'_>, store: &ManagedStore<'_>) {
    let old_region = &builder.blueprint.primary().name;
    let step = builder.manual_step(
        StepKind::Copy.qualified(store.object_name()),
        format!("Make {} in {old_region} a replica", store.item_ref()),
    );
    builder.add_step(
        step.note("The old primary still accepts writes, and does not replicate from the new primary.")
            .note(runbook_hint(store))
            .non_blocking(),
    );
}

/// Adds what Redis and the brokers need when a secondary region becomes the primary one.
pub(super) fn promote_other_stores(builder: &mut ProcedureBuilder<'_>, site: &RecoverySite) {
    let blueprint = builder.blueprint;
    let home = &blueprint.primary().name;
    if site.region == *home {
        return;
    }
    let is_promoted = |store: &ManagedStore<'_>| {
        matches!(store.engine, StoreSpec::Redis(_))
            && store.is_replicated()
            && !store.vendor.offer().writes_in_every_region
    };
    for store in vendor::managed_stores(&blueprint.spec).filter(is_promoted) {
        let id = |kind: StepKind| kind.qualified(store.name);
        add_promotion(
            builder,
            &store,
            site,
            id(StepKind::RedisDrain),
            id(StepKind::RedisPromote),
        );
    }
    for (name, broker) in &blueprint.spec.brokers {
        let id = StepKind::BrokerMove.qualified(name);
        let region = &site.region;
        let step = match (broker.endpoints.contains_key(region), &broker.mirror) {
            (false, _) if broker.endpoints.contains_key(home) => {
                let step = builder.manual_step(id, format!("Provision the broker {name} in {region}"));
                step.note("It starts without the queued messages. Check its address in the plan's overlays/.")
            }
            (true, Some(_)) => {
                let step = builder.manual_step(id, format!("Switch to the broker {name} in {region}"));
                step.note("Stop the mirror, and set the position from which the consumers resume.")
            }
            _ => continue,
        };
        builder.add_step(
            step.note(format!("Follow runbooks/broker-{name}.md."))
                .with_mark(Mark::Writes),
        );
    }
    cloud_run_clients(builder, site);
}

/// Services on Cloud Run get their addresses from Terraform, so they reach a promoted store only after an apply.
fn cloud_run_clients(builder: &mut ProcedureBuilder<'_>, site: &RecoverySite) {
    let moves = |need: &Need| matches!(need.target, NeedTarget::Postgres | NeedTarget::Broker);
    if !builder
        .blueprint
        .cloud_run()
        .any(|service| service.needs.iter().any(moves))
    {
        return;
    }
    let stage = builder.first_stage().name();
    let step = builder.manual_step(
        StepKind::RunClients,
        format!("Point the services on Cloud Run to the datastores of {}", site.region),
    );
    let step = step.note(format!(
        "Copy {stage}/{0}/terraform/*.tf over the root module of {0}, and run terraform apply there. Do the same in \
         every other region that serves traffic. Until then the services use the old addresses.",
        site.region
    ));
    builder.add_step(step.with_mark(Mark::Writes));
}

/// Adds the steps that give a new region the stores and brokers of the lost one.
pub(super) fn in_new_region(builder: &mut ProcedureBuilder<'_>, site: &RecoverySite) {
    let blueprint = builder.blueprint;
    let lost = builder.intent.lost.as_ref().and_then(|name| blueprint.region(name));
    let Some(lost) = lost.filter(|_| builder.find_site(SiteRole::Primary).is_some()) else {
        return;
    };
    let is_copied = |store: &ManagedStore<'_>| store.is_replicated() && store.in_region(lost);
    for store in vendor::managed_stores(&blueprint.spec).filter(is_copied) {
        let step = builder.manual_step(
            StepKind::Copy.qualified(store.object_name()),
            format!("Create {} as a replica", store_title(&store, site)),
        );
        let step = step
            .note("Never reuse the old primary: its data has diverged. Check the new address in the plan's overlays/.");
        builder.add_step(step.note(runbook_hint(&store)).with_mark(Mark::Redundant));
    }
    for (name, _) in blueprint
        .spec
        .brokers
        .iter()
        .filter(|(_, broker)| broker.endpoints.len() > 1 && broker.endpoints.contains_key(&lost.name))
    {
        let step = builder.manual_step(
            StepKind::Copy.qualified(format_args!("broker-{name}")),
            format!("Provision the broker {name} in {}", site.region),
        );
        builder.add_step(
            step.note(format!("Follow \"Failback and cleanup\" in runbooks/broker-{name}.md."))
                .with_mark(Mark::Redundant),
        );
    }
}
