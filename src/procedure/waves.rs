//! The waves in which an empty region gets its objects, and the checks between them.

use std::collections::BTreeSet;

use super::builder::ProcedureBuilder;
use super::call::{CommandCall, Expect, StepCheck};
use super::intent::RecoveryStage;
use super::site::{RecoverySite, SiteRole, jsonpath_per_item};
use super::step::{RecoveryStep, RepeatPolicy};
use super::step_id::StepKind;
use crate::assess::constants::REDIS_RESTORE;
use crate::assess::region as times;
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

pub(crate) fn add_redis_steps(
    builder: &mut ProcedureBuilder<'_>,
    site: &RecoverySite,
    store: &Redis,
    stage: RecoveryStage,
) {
    let several = builder.blueprint.redis.len() > 1;
    let id = |kind: StepKind| {
        if several {
            kind.qualified(&store.name)
        } else {
            kind.into()
        }
    };
    let page = format!("{}/{}/redis/{}/README.md", stage.name(), site.region, store.name);
    let title = format!("Start Redis {} in {}", store.name, site.region);
    if store.on_kubernetes() {
        let labels = format!("{}={}", names::INSTANCE, store.object());
        // Of the store's Jobs, only the one that forms it has no CronJob as its owner.
        let output = jsonpath_per_item("{.metadata.ownerReferences[*].name}succeeded={.status.succeeded}");
        let formed = site.kubectl(&["get", "jobs", &site.selector(&labels), &output]);
        let formed = formed.into_check(
            Expect::Lists(vec!["succeeded=1".to_owned()]),
            "the job that forms the store has succeeded",
        );
        let step = builder.with_apply(
            RecoveryStep::new(id(StepKind::RedisForm), title),
            site,
            stage,
            Some(&labels),
        );
        builder.add_step(
            step.after([formed.check_once()])
                .with_estimate(times::pod_start_time(2))
                .cause(format!("See {page}.")),
        );
    } else {
        builder.add_step(
            builder
                .manual_step(id(StepKind::RedisForm), title)
                .note(format!("Follow {page}.")),
        );
    }
    let lost = builder
        .intent
        .lost
        .as_deref()
        .and_then(|name| builder.blueprint.region(name));
    if let Some(backup) = store.spec.backup.as_ref()
        && let Some(lost) = lost
    {
        let mut step = builder.manual_step(id(StepKind::RedisData), format!("Start Redis {} empty?", store.name));
        step = step.note(format!(
            "Approve to start it empty. Otherwise restore a snapshot first: {page}."
        ));
        for name in backup.to.iter().map(|to| to.parts().1) {
            let path = builder
                .blueprint
                .spec
                .backup
                .get(name)
                .map(|to| store.snapshots(&site.system, lost, to));
            step.notes.extend(
                path.map(|path| format!("The snapshots are in the store {name} or its replica, under {path}.")),
            );
        }
        if builder.intent.to.is_none() || site.part == SiteRole::Primary {
            step = step.with_estimate(
                REDIS_RESTORE
                    .to_term(builder.blueprint, &ItemRef::Redis(&store.name).to_string())
                    .into(),
            );
        }
        builder.add_step(RecoveryStep {
            again: RepeatPolicy::Once,
            ..step
        });
    }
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
    let description = "the cluster holds no PostgreSQL data of this system, and the command prints nothing";
    let command = site.kubectl(&["get", "persistentvolumeclaims", selector, "--output=name"]);
    command
        .into_check(Expect::Prints(String::new()), description)
        .check_once()
}
