//! The waves in which an empty region gets its objects, and the checks between them.

use std::collections::BTreeSet;

use super::builder::ProcedureBuilder;
use super::call::{CommandCall, Expect, StepCheck};
use super::intent::RecoveryStage;
use super::site::{RecoverySite, SiteRole, jsonpath_per_item};
use super::step::{Phase, RecoveryStep, RepeatPolicy};
use super::step_id::{StepId, StepKind};
use crate::assess::constants::REDIS_RESTORE;
use crate::assess::region as times;
use crate::blueprint::raw::Usage;
use crate::blueprint::{ItemRef, Postgres, Redis, names};
use crate::plan::{Maker, RegionPlan, platform};

/// The components that wait for a later wave than the first.
const LATER: &str = "consensus,database,cache,router,pool,job,service";
/// The flag of `hagen recover apply` that leaves out the objects of a database that would start pods.
pub(super) const WITHOUT_PODS: &str = "--skip-kind=Cluster,Deployment,Pooler,ScheduledBackup,StatefulSet";

/// The Secrets of one maker exist with all their keys. The command prints no value.
pub(crate) fn check_secrets(site: &RecoverySite, model: &RegionPlan<'_>, maker: Maker) -> Option<StepCheck> {
    let all = model.secrets_made_by(maker);
    let mut keys: Vec<String> = all
        .iter()
        .flat_map(|(name, keys)| keys.keys().map(move |key| format!("{name}/{key}")))
        .collect();
    let mut template = concat!(
        r#"--output=go-template={{range $s := .items}}{{range $k, $v := .data}}{{$s.metadata.name}}/{{$k}}"#,
        r#"{{"\n"}}{{end}}{{end}}"#
    )
    .to_owned();
    // Only the store knows the keys of an entry that pods read whole.
    let whole: Vec<_> = all
        .iter()
        .filter(|(_, keys)| keys.is_empty())
        .map(|(name, _)| (*name).to_owned())
        .collect();
    if !whole.is_empty() {
        template.push_str(r#"{{range .items}}{{.metadata.name}}{{"\n"}}{{end}}"#);
        keys.extend(whole);
    }
    let description = format!(
        "these Secrets have all their keys: {}",
        all.keys().copied().collect::<Vec<_>>().join(", ")
    );
    (!keys.is_empty()).then(|| {
        site.kubectl(&["get", "secrets", &template])
            .into_check(Expect::Lists(keys), description)
            .check_once()
    })
}

pub(crate) fn storage_classes(builder: &ProcedureBuilder<'_>, site: &RecoverySite) -> Option<StepCheck> {
    let blueprint = builder.inputs.joining.unwrap_or(builder.plan).blueprint;
    let classes: BTreeSet<Option<&str>> = platform::storage_classes(blueprint);
    let line = |class: &Option<&str>| format!("{} WaitForFirstConsumer", class.unwrap_or("default=true"));
    let default = r"default={.metadata.annotations.storageclass\.kubernetes\.io/is-default-class}";
    let output = jsonpath_per_item(&format!(
        "{{.metadata.name}} {{.volumeBindingMode}}{{\"\\n\"}}{default} {{.volumeBindingMode}}"
    ));
    let wanted: Vec<String> = classes.iter().map(line).collect();
    let description = format!("the storage classes include: {}", wanted.join(", "));
    let command = site.kubectl(&["get", "storageclasses", &output]);
    (!wanted.is_empty()).then(|| {
        command
            .into_check(Expect::Lists(wanted), description)
            .check_once()
            .overrulable()
    })
}

/// Adds the step that starts an empty Redis datastore, and then the decision whether to restore a snapshot into it.
/// On hosts, the start is a manual step.
pub(crate) fn add_redis_steps(
    builder: &mut ProcedureBuilder<'_>,
    site: &RecoverySite,
    store: &Redis,
    stage: RecoveryStage,
) {
    let readme = format!("{}/{}/redis/{}/README.md", stage.name(), site.region, store.name);
    let id = redis_step_id(builder, store, StepKind::RedisForm);
    let title = format!("Start Redis {} in {}", store.name, site.region);
    let start = if store.on_kubernetes() {
        let labels = format!("{}={}", names::INSTANCE, store.object());
        let started = if store.spec.is_standalone() {
            check_redis_server(site, store)
        } else {
            check_redis_formed(site, &labels)
        };
        builder
            .with_apply(RecoveryStep::new(id, title), site, stage, Some(&labels))
            .after([started])
            .with_estimate(times::pod_start_time(2))
            .cause(format!("See {readme}."))
    } else {
        builder.manual_step(id, title).note(format!("Follow {readme}."))
    };
    builder.add_step(start);

    if let Some(decision) = redis_restore_decision(builder, site, store, &readme) {
        builder.add_step(decision);
    }
}

/// Names the snapshots that a failover does not restore. The expected data loss counts them, although the Redis of the
/// surviving region stays as it is.
pub(super) fn unrestored_redis_warnings(builder: &ProcedureBuilder<'_>) -> Vec<String> {
    let blueprint = builder.blueprint;
    let Some(lost) = builder.intent.lost.as_deref().and_then(|name| blueprint.region(name)) else {
        return Vec::new();
    };
    if builder.intent.to.is_none() {
        return Vec::new();
    }

    let mut warnings = Vec::new();
    for store in blueprint.redis.iter().filter(|store| store.in_region(lost)) {
        let keeps_data = matches!(store.spec.usage(), Usage::Sessions | Usage::Queue);
        let has_snapshots = store.is_self_hosted() && store.spec.backup.is_some();
        let decision = redis_step_id(builder, store, StepKind::RedisData);
        // A later phase fills only the Redis of the rebuilt region, which the survivor's clients do not use.
        let mut steps = builder.steps.iter();
        let is_restored = steps.any(|step| step.id == decision && step.phase == Phase::Failover);
        if keeps_data && has_snapshots && !is_restored {
            warnings.push(format!(
                "The failover does not restore Redis {}. Its keys from {} return only if you restore a snapshot, as \
                 its runbook data-corruption.md describes. The expected data loss assumes that you do.",
                store.name, lost.name
            ));
        }
    }
    warnings
}

/// The id of a Redis step. It names the datastore only if the blueprint has several.
fn redis_step_id(builder: &ProcedureBuilder<'_>, store: &Redis, kind: StepKind) -> StepId {
    if builder.blueprint.redis.len() > 1 {
        kind.qualified(&store.name)
    } else {
        kind.into()
    }
}

fn check_redis_server(site: &RecoverySite, store: &Redis) -> StepCheck {
    site.kubectl(&[
        "get",
        &store.standalone_workload(),
        "--output=jsonpath=ready={.status.readyReplicas}",
    ])
    .into_check(Expect::Lists(vec!["ready=1".to_owned()]), "the Redis server is ready")
    .check_once()
}

/// Checks that the Job which forms the datastore from its pods has succeeded.
fn check_redis_formed(site: &RecoverySite, labels: &str) -> StepCheck {
    // Each line starts with the name of the Job's owner. A CronJob owns all other Jobs of the datastore, so only this
    // Job can print exactly "succeeded=1".
    let output = jsonpath_per_item("{.metadata.ownerReferences[*].name}succeeded={.status.succeeded}");
    site.kubectl(&["get", "jobs", &site.selector(labels), &output])
        .into_check(
            Expect::Lists(vec!["succeeded=1".to_owned()]),
            "the Job that initializes Redis has succeeded",
        )
        .check_once()
}

/// The manual step that either restores a snapshot of the lost region or accepts an empty datastore. There is nothing
/// to decide if the datastore has no backups or no region is lost.
fn redis_restore_decision(
    builder: &ProcedureBuilder<'_>,
    site: &RecoverySite,
    store: &Redis,
    readme: &str,
) -> Option<RecoveryStep> {
    let blueprint = builder.blueprint;
    let backup = store.spec.backup.as_ref()?;
    let lost = blueprint.region(builder.intent.lost.as_deref()?)?;

    let id = redis_step_id(builder, store, StepKind::RedisData);
    let mut step = builder
        .manual_step(id, format!("Start Redis {} empty?", store.name))
        .note(format!(
            "Approve to start it empty. Otherwise restore a snapshot first: {readme}."
        ));
    for reference in &backup.to {
        let (_, name) = reference.parts();
        if let Some(backup_store) = blueprint.spec.backup.get(name) {
            let path = store.snapshots(&site.system, lost, backup_store);
            step = step.note(format!(
                "The snapshots are in the backup location {name} or its replica, under {path}."
            ));
        }
    }

    // The restore adds to the outage only in the region that takes over, and not in a region built beside a survivor.
    let takes_over = builder.intent.to.is_none() || site.role == SiteRole::Primary;
    if takes_over {
        let restore_time = REDIS_RESTORE.to_term(blueprint, &ItemRef::Redis(&store.name).to_string());
        step = step.with_estimate(restore_time.into());
    }
    Some(RecoveryStep {
        repeat_policy: RepeatPolicy::Once,
        ..step
    })
}

/// The first wave: everything that starts no pod of a store or service.
pub(crate) fn base_wave(
    builder: &ProcedureBuilder<'_>,
    kind: StepKind,
    site: &RecoverySite,
    model: &RegionPlan<'_>,
    stage: RecoveryStage,
) -> RecoveryStep {
    let step = RecoveryStep::new(
        kind,
        format!("Create the namespace, policies and Secrets in {}", site.region),
    );
    let labels = base_selector();
    let step = builder
        .with_apply(step, site, stage, Some(&labels))
        .after(check_secrets(site, model, Maker::ExternalSecrets));
    step.with_estimate(times::pod_start_time(1))
        .cause("The secret store of the region may lack an entry.")
}

pub(super) fn base_selector() -> String {
    format!("{} notin ({LATER})", names::COMPONENT)
}

/// The APIs that the objects of a stage need.
pub(super) fn check_apis(site: &RecoverySite, stage: RecoveryStage) -> StepCheck {
    let objects = CommandCall::new(&["kubectl", "kustomize", &site.objects_directory(stage)]).with_timeout(300);
    site.kubectl(&["api-versions"])
        .into_check(Expect::ServesApis, "the cluster serves the apiVersion of every object")
        .compared_with(objects)
        .check_once()
}

/// The labels of a cluster's wave. It has nothing that clients connect to.
pub(crate) fn database_selector(cluster: &Postgres) -> String {
    format!(
        "{}={},{} in (consensus,database,job)",
        names::INSTANCE,
        cluster.object(),
        names::COMPONENT
    )
}

pub(crate) fn has_no_volumes(site: &RecoverySite, selector: &str) -> StepCheck {
    let description = "the cluster has no PostgreSQL data of this system, and the command prints nothing";
    let command = site.kubectl(&["get", "persistentvolumeclaims", selector, "--output=name"]);
    command
        .into_check(Expect::Prints(String::new()), description)
        .check_once()
}
