//! The second phase: people provide a cluster, and the machine builds the region in it, wave by wave.

use super::builder::ProcedureBuilder;
use super::call::{Expect, StepCheck};
use super::cnpg;
use super::database::SiteDatabase;
use super::database::cnpg::CnpgDatabase;
use super::intent::RecoveryStage;
use super::site::{RecoverySite, SiteRole, jsonpath_per_item};
use super::step::{Mark, Phase, RecoveryStep};
use super::step_id::StepKind;
use super::waves::{self, check_secrets, storage_classes};
use super::{declared, fencing, own, restore, takeover, volumes};
use crate::assess::constants::{BLUEPRINT_REVIEW, OPERATOR_INSTALL, SECRET_CREATION};
use crate::assess::region as times;
use crate::blueprint::raw::{CrossRegionMode, OwnPhase};
use crate::blueprint::{Postgres, names};
use crate::path;
use crate::plan::{Kind, Layer, Maker, RegionPlan};

pub(crate) fn add_steps(builder: &mut ProcedureBuilder<'_>) {
    builder.phase = Phase::Rebuild;
    let Some(site) = builder.find_site(SiteRole::New) else {
        return;
    };
    let Some(model) = builder.new_region() else { return };
    let blueprint = builder.blueprint;
    let primary = builder.find_site(SiteRole::Primary);
    let clusters: Vec<&Postgres> = blueprint
        .postgres
        .iter()
        .filter(|p| runs_store(model, "postgres", &p.name))
        .collect();
    let streams = |cluster: &&Postgres| {
        let mode = cluster.spec.cross_region.as_ref().map(|cross| cross.mode);
        primary.is_some() && cluster.on_kubernetes() && mode == Some(CrossRegionMode::StreamingStandby)
    };
    let (streamed, others): (Vec<&Postgres>, Vec<&Postgres>) = clusters.into_iter().partition(streams);
    let pair = |cluster| {
        Some((
            builder.database(cluster, &site),
            builder.database(cluster, primary.as_ref()?),
        ))
    };
    let pairs: Vec<_> = streamed.into_iter().filter_map(pair).collect();
    add_prerequisite_steps(builder, &site, model);
    for &(_, source) in pairs.iter().filter(|(here, _)| !here.cluster.uses_cnpg()) {
        builder.add_step(
            takeover::create_slots(StepKind::PgSlot, source, &[&site.region]).before([source.check_writer()]),
        );
    }
    admit_new_region(builder, &site);
    for source in pairs.iter().filter_map(|(_, source)| source.as_cnpg()) {
        new_archive(builder, source);
    }
    if site.on_kubernetes {
        builder.add_step(waves::base_wave(
            builder,
            StepKind::NewBase,
            &site,
            model,
            RecoveryStage::Joining,
        ));
    }
    for &(here, source) in &pairs {
        add_seed_steps(builder, here, source);
    }
    // Without a running member, the last wave would start an empty primary.
    let filled = others
        .iter()
        .filter(|p| p.on_kubernetes() && (primary.is_some() || p.spec.backup.is_some()));
    let filled: Vec<StepCheck> = filled
        .map(|cluster| builder.database(cluster, &site).check_writer())
        .collect();
    for cluster in others {
        let here = builder.database(cluster, &site);
        if primary.is_none() && restore::restores_itself(cluster) {
            restore::add_source_step(builder, here);
            builder.add_step(restore::restore_step(builder, here).with_mark(Mark::Redundant));
            continue;
        }
        let region = &site.region;
        let name = &cluster.name;
        let what = match (&primary, &cluster.spec.backup) {
            (Some(_), _) => {
                format!("Start it and wait until it has the data; see joining/{region}/patroni/{name}/README.md.")
            }
            (None, Some(_)) => {
                format!("Restore the newest backup; see joining/runbooks/postgres-{name}/{region}/data-corruption.md.")
            }
            (None, None) => {
                "It has no backup and no other region, so ALL ITS DATA IS LOST. Approve to start it empty.".to_owned()
            }
        };
        let step = builder
            .manual_step(
                here.step_id(StepKind::PgSeed),
                format!("Load the data into {}", here.title()),
            )
            .with_mark(Mark::Redundant);
        let step = builder.with_restore_time(step, here.cluster);
        builder.add_step(
            step.note(what)
                .note("Send no clients there before that, or they write into an empty database."),
        );
    }
    for cluster in blueprint
        .postgres
        .iter()
        .filter(|p| primary.is_none() && !runs_store(model, "postgres", &p.name))
    {
        builder.add_step(takeover::promote_by_hand(builder, builder.database(cluster, &site)));
    }
    super::managed::in_new_region(builder, &site);
    own::add_steps(builder, OwnPhase::Rebuild);
    if primary.is_none() {
        declared::add_takeovers(builder);
        volumes::add_steps(builder, &site);
        own::add_promotions(builder);
    }
    for store in blueprint
        .redis
        .iter()
        .filter(|store| runs_store(model, "redis", &store.name))
    {
        waves::add_redis_steps(builder, &site, store, RecoveryStage::Joining);
    }
    if site.on_kubernetes {
        let step = RecoveryStep::new(
            StepKind::SvcStart,
            format!("Start the remaining workloads in {}", site.region),
        );
        let step = step
            .before(pairs.iter().map(|(here, source)| here.check_follows(*source)))
            .before(filled);
        let cnpg: Vec<_> = blueprint
            .cnpg_clusters()
            .filter(|p| runs_store(model, "postgres", &p.name))
            .collect();
        let pools: Vec<StepCheck> = cnpg
            .iter()
            .filter_map(|p| builder.database(p, &site).pool_is_available())
            .collect();
        let deployed = model
            .components
            .iter()
            .filter(|part| matches!(part.id.kind, Kind::Service | Kind::Pool | Kind::Router));
        let runs = deployed.count() > pools.len();
        let step = builder.with_apply(step, &site, RecoveryStage::Joining, None);
        let step = fencing::lift_fence(builder, step, &site, model.region);
        let step =
            step.after(runs.then(|| site.check_available("router,pool,service", "every router, pool and service has")));
        let pooled = pairs
            .iter()
            .filter(|(here, _)| here.cluster.has_pool() || here.cluster.uses_cnpg());
        builder.add_step(
            step.after(pools)
                .after(pooled.map(|(here, source)| here.accepts_clients(&source.site.region)))
                .with_estimate(times::pod_start_time(1).then(times::scale_up_time(blueprint, &site.region)))
                .with_mark(if primary.is_some() {
                    Mark::Redundant
                } else {
                    Mark::Serves
                }),
        );
    }
    takeover::start_backups(builder, &site);
}

/// Whether the tree makes anything of a data store in a region.
fn runs_store(model: &RegionPlan<'_>, section: &str, name: &str) -> bool {
    model
        .components_of(&path![section, name])
        .any(|part| part.instances() > 0)
}

/// Adds the manual provisioning steps. They do not block each other, so one run reports everything that is missing.
fn add_prerequisite_steps(builder: &mut ProcedureBuilder<'_>, site: &RecoverySite, model: &RegionPlan<'_>) {
    let mut name = builder.clerical_step(
        StepKind::NewName,
        format!("Review the blueprint of {}", site.region),
        BLUEPRINT_REVIEW,
    );
    name = name.note(
        "Read overlays/joining.yaml. To correct a value, write it into an overlay and plan again with --with FILE.",
    );
    name.notes
        .extend(builder.inputs.guessed.iter().map(|guess| format!("Guessed: {guess}")));
    builder.add_step(name);
    let infra = builder
        .manual_step(
            StepKind::NewInfra,
            format!("Provide the machines and the network of {}", site.region),
        )
        .at_site(site);
    if !site.on_kubernetes {
        return builder.add_step(infra.note("joining/README.md lists the hosts and what they need."));
    }
    let listed = |mut step: RecoveryStep, layer: Layer| {
        match builder.inputs.joining {
            Some(plan) => step.notes.extend(
                plan.prerequisites
                    .iter()
                    .filter(|p| p.layer == layer && p.regions.contains(&site.region))
                    .map(|p| p.text.clone()),
            ),
            None => step
                .notes
                .push("See \"Prerequisites\" in joining/README.md.".to_owned()),
        }
        step.at_site(site)
    };
    let infra = infra.note(format!(
        "Provide a Kubernetes cluster with the context {}.",
        site.context
    ));
    let is_replicated = builder
        .blueprint
        .spec
        .backup
        .values()
        .any(|store| store.replicate_to.is_some());
    let infra = if is_replicated {
        infra.note("Copy the existing backups into a new replica bucket. Replication copies only new objects.")
    } else {
        infra
    };
    let infra = listed(infra, Layer::Infrastructure).after([site.has_nodes()]);
    let is_autoscaled = builder
        .blueprint
        .services
        .iter()
        .any(|s| s.on_kubernetes() && s.autoscaled(model.region));
    let metrics = site
        .kubectl(&["get", "--raw=/apis/metrics.k8s.io/v1beta1"])
        .into_check(Expect::Succeeds, "metrics-server answers");
    let operators = listed(
        builder.clerical_step(
            StepKind::NewOperators,
            format!("Install the operators in {}", site.region),
            OPERATOR_INSTALL,
        ),
        Layer::Cluster,
    )
    .after([waves::check_apis(site, RecoveryStage::Joining)])
    .after(storage_classes(builder, site))
    .after(is_autoscaled.then(|| metrics.check_once().overrulable()));
    let operators = match builder.suspend_command(site, true) {
        Some(_) => operators.note(
            "Suspend the GitOps object of this region, or create it suspended. hagen resumes it once the data is \
             there.",
        ),
        None => operators,
    };
    let made = check_secrets(site, model, Maker::People).map(|check| {
        let step = builder.clerical_step(
            StepKind::NewSecrets,
            format!("Create the Secrets in {}", site.region),
            SECRET_CREATION,
        );
        let values = match builder.blueprint.supabase_database() {
            Some(_) => "Use the password and the keys of the Supabase project that the blueprint names now.",
            None => "Passwords must equal those of the other regions.",
        };
        listed(
            step.note(format!("Create the namespace first. {values}")),
            Layer::Authority,
        )
        .after([check])
    });
    let claims = site.selector(&format!("{}=database", names::COMPONENT));
    let mut ready = RecoveryStep::new(
        StepKind::NewReady,
        format!("Check that {} holds no old data", site.region),
    )
    .at_site(site)
    .after([waves::has_no_volumes(site, &claims)])
    .superseded_by([StepKind::NewBase])
    .cause(
        if builder.blueprint.postgres_in_pods().next().is_none() && builder.blueprint.cnpg_clusters().next().is_some() {
            "Old data, or a tree with a renamed region, starts a second primary. Send no clients there."
        } else {
            "Old data, or a tree with a renamed region, starts a second primary. Send no clients there. Follow \
             \"Start over, with the old volumes kept\" on the cluster's page in joining/."
        },
    );
    let blueprint = builder.blueprint;
    for (advice, delete) in blueprint
        .cnpg_clusters()
        .map(|p| CnpgDatabase(builder.database(p, site)).start_over())
    {
        ready = ready.cause_with_command(advice, delete);
    }
    for step in [infra, operators].into_iter().chain(made) {
        ready.needs.push(step.id.clone());
        builder.add_step(step.non_blocking());
    }
    builder.add_step(RecoveryStep { strict: true, ..ready });
}

/// Lets the living regions know the new one.
fn admit_new_region(builder: &mut ProcedureBuilder<'_>, new: &RecoverySite) {
    for site in builder
        .sites_with_roles(&[SiteRole::Primary, SiteRole::Living])
        .iter()
        .filter(|site| site.on_kubernetes)
    {
        let mut step = RecoveryStep::new(
            site.step_id(StepKind::OldOpen),
            format!("Prepare {} for the new region {}", site.region, new.region),
        );
        if site.part == SiteRole::Primary {
            step = step.before(
                builder
                    .blueprint
                    .postgres_on_kubernetes()
                    .map(|p| builder.database(p, site).check_writer()),
            );
        } else {
            step.needs.push(StepKind::PgFollow.qualified(&site.region));
        }
        let step = builder
            .with_apply(step, site, RecoveryStage::Joining, None)
            .with_estimate(times::pod_start_time(1));
        builder.add_step(RecoveryStep {
            blocks: site.part == SiteRole::Primary,
            ..step
        });
    }
}

/// A region that had its name before cannot archive into its old directory, so all regions begin the next generation.
fn new_archive(builder: &mut ProcedureBuilder<'_>, source: CnpgDatabase<'_>) {
    if !builder.intent.reuses_name(builder.blueprint) {
        return;
    }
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

fn add_seed_steps(builder: &mut ProcedureBuilder<'_>, here: SiteDatabase<'_>, source: SiteDatabase<'_>) {
    let site = here.site;
    let cluster = here.cluster;
    let labels = waves::database_selector(cluster);
    let step = RecoveryStep::new(
        here.step_id(StepKind::PgSeed),
        format!("Create {} as a copy of {}", here.title(), source.site.region),
    )
    .before([source.check_writer(), here.check_no_divergence(source)])
    .with_estimate(times::copy_time(cluster).then(times::pod_start_time(2)))
    .cause(
        "A member that is writable or has another system identifier is a second database. Send no clients there, and \
         start it over.",
    )
    .cause_with_command(
        format!(
            "The new region must reach {}, with the same passwords and certificate authority.",
            source.endpoint()
        ),
        here.logs_command(),
    );
    let mut step = builder
        .with_apply(step, site, RecoveryStage::Joining, Some(&labels))
        .after([here.check_follows(source)]);
    step.progress.insert(0, source.copy_progress());
    builder.add_step(step);
    let zones = here.member_count().min(site.zones.len());
    let spread = site.kubectl(&["get", "pods", &here.selector(), &jsonpath_per_item("{.spec.nodeName}")]);
    let spread = spread
        .into_check(
            Expect::Spread(zones),
            format!("the members run in {zones} zone{}", if zones == 1 { "" } else { "s" }),
        )
        .compared_with(site.list_nodes());
    let step = RecoveryStep::new(
        here.step_id(StepKind::PgMembers),
        format!("Wait until all members of {} are up to date", here.title()),
    )
    .at_site(site)
    .after([here.has_caught_up(source).overrulable()])
    .after((zones > 0).then(|| spread.check_once().overrulable()))
    .with_estimate(times::copy_time(cluster).then(times::pod_start_time(1)));
    let step = match here.as_cnpg() {
        // The operator copies one member after the other.
        Some(cnpg) => (2..here.member_count())
            .fold(step, |step, _| RecoveryStep {
                expected: step
                    .expected
                    .clone()
                    .then(times::copy_time(cluster))
                    .then(times::pod_start_time(2)),
                ..step
            })
            .after(cnpg.check_archiving())
            .cause(
                "The plugin refuses an archive that is not empty. If a region had this name before, raise \
                 backup.generation with --with FILE.",
            ),
        None => step,
    };
    builder.add_step(RecoveryStep {
        progress: [vec![here.copy_progress()], site.diagnostic_commands()].concat(),
        ..step
    });
}
