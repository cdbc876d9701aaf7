//! What the on-call engineer must provide before hagen applies anything to a new region.

use crate::assess::constants::{BLUEPRINT_REVIEW, OPERATOR_INSTALL, SECRET_CREATION};
use crate::blueprint::names;
use crate::plan::{Layer, Maker, RegionPlan};
use crate::procedure::builder::ProcedureBuilder;
use crate::procedure::call::Expect;
use crate::procedure::database::cnpg::CnpgDatabase;
use crate::procedure::intent::RecoveryStage;
use crate::procedure::site::RecoverySite;
use crate::procedure::step::RecoveryStep;
use crate::procedure::step_id::StepKind;
use crate::procedure::waves;

/// Adds the manual steps that review the new region's blueprint and provide its infrastructure, operators and Secrets,
/// and then the check for old data. A region without Kubernetes gets only the review and the infrastructure.
pub(super) fn add_prerequisite_steps(builder: &mut ProcedureBuilder<'_>, site: &RecoverySite, model: &RegionPlan<'_>) {
    builder.add_step(review_step(builder, site));

    let title = format!("Provision the machines and the network of {}", site.region);
    let infrastructure = builder.manual_step(StepKind::NewInfra, title).at_site(site);
    if !site.on_kubernetes {
        builder.add_step(infrastructure.note("joining/README.md lists the hosts and what they need."));
        return;
    }

    let mut provisioning = vec![
        with_kubernetes_cluster(builder, infrastructure, site),
        operators_step(builder, site, model),
    ];
    provisioning.extend(secrets_step(builder, site, model));

    // The provisioning steps do not block each other, so one run reports everything that is missing. The check for old
    // data waits for all of them and blocks the rest of the rebuild.
    let mut no_old_data = no_old_data_step(builder, site);
    for step in provisioning {
        no_old_data.needs.push(step.id.clone());
        builder.add_step(step.non_blocking());
    }
    builder.add_step(no_old_data);
}

/// The review of the new region's overlay, with a note for each value that hagen had to guess.
fn review_step(builder: &ProcedureBuilder<'_>, site: &RecoverySite) -> RecoveryStep {
    let title = format!("Review the blueprint of {}", site.region);
    let mut step = builder
        .estimated_manual_step(StepKind::NewName, title, BLUEPRINT_REVIEW)
        .note("Read overlays/joining.yaml. To correct a value, set it in an overlay and plan again with --with FILE.");
    for guess in builder.inputs.guessed {
        step = step.note(format!("Guessed: {guess}"));
    }
    step
}

/// Makes the infrastructure step ask for a Kubernetes cluster and wait for its nodes.
fn with_kubernetes_cluster(builder: &ProcedureBuilder<'_>, step: RecoveryStep, site: &RecoverySite) -> RecoveryStep {
    let mut step = step.note(format!(
        "Provision a Kubernetes cluster with the context {}.",
        site.context
    ));

    let backup_stores = &builder.blueprint.spec.backup;
    let replicates_backups = backup_stores.values().any(|store| store.replicate_to.is_some());
    if replicates_backups {
        step = step.note("Copy the existing backups into a new replica bucket. Replication copies only new objects.");
    }

    step.notes
        .extend(prerequisite_notes(builder, site, Layer::Infrastructure));
    step.after([site.has_nodes()])
}

/// The installation of the operators. It is done when the cluster has the required APIs and storage classes.
fn operators_step(builder: &ProcedureBuilder<'_>, site: &RecoverySite, model: &RegionPlan<'_>) -> RecoveryStep {
    let title = format!("Install the operators in {}", site.region);
    let mut step = builder
        .estimated_manual_step(StepKind::NewOperators, title, OPERATOR_INSTALL)
        .at_site(site)
        .after([waves::check_apis(site, RecoveryStage::Joining)])
        .after(waves::storage_classes(builder, site));
    step.notes.extend(prerequisite_notes(builder, site, Layer::Cluster));

    let has_autoscaler = builder
        .blueprint
        .services
        .iter()
        .any(|service| service.on_kubernetes() && service.autoscaled(model.region));
    if has_autoscaler {
        let metrics = site
            .kubectl(&["get", "--raw=/apis/metrics.k8s.io/v1beta1"])
            .into_check(Expect::Succeeds, "metrics-server answers");
        step = step.after([metrics.check_once().overrulable()]);
    }

    // A running GitOps tool would apply all waves at once, without the checks between them.
    let uses_gitops = builder.blueprint.spec.operations.gitops.is_some();
    if uses_gitops {
        step = step.note(
            "Suspend the GitOps object of this region, or create it suspended. hagen resumes it once the data is \
             there.",
        );
    }
    step
}

/// The creation of the Secrets that must be made by hand, if the region has any.
fn secrets_step(builder: &ProcedureBuilder<'_>, site: &RecoverySite, model: &RegionPlan<'_>) -> Option<RecoveryStep> {
    let secrets_exist = waves::check_secrets(site, model, Maker::People)?;
    let values = match builder.blueprint.supabase_database() {
        Some(_) => "Use the password and the keys of the Supabase project that the blueprint names now.",
        None => "Passwords must equal those of the other regions.",
    };

    let title = format!("Create the Secrets in {}", site.region);
    let mut step = builder
        .estimated_manual_step(StepKind::NewSecrets, title, SECRET_CREATION)
        .at_site(site)
        .note(format!("Create the namespace first. {values}"))
        .after([secrets_exist]);
    step.notes.extend(prerequisite_notes(builder, site, Layer::Authority));
    Some(step)
}

/// The new region's prerequisites in one layer. A runbook has no plan of that region, so it refers to the README.
fn prerequisite_notes(builder: &ProcedureBuilder<'_>, site: &RecoverySite, layer: Layer) -> Vec<String> {
    let Some(plan) = builder.inputs.joining else {
        return vec!["See \"Prerequisites\" in joining/README.md.".to_owned()];
    };
    plan.prerequisites
        .iter()
        .filter(|prerequisite| prerequisite.layer == layer && prerequisite.regions.contains(&site.region))
        .map(|prerequisite| prerequisite.text.clone())
        .collect()
}

/// Fails at once if the cluster has a PostgreSQL PVC of this system, from which a second primary could start.
fn no_old_data_step(builder: &ProcedureBuilder<'_>, site: &RecoverySite) -> RecoveryStep {
    let blueprint = builder.blueprint;
    let has_patroni_pods = blueprint.postgres_in_pods().next().is_some();
    let has_cnpg = blueprint.cnpg_clusters().next().is_some();
    let cause = if has_cnpg && !has_patroni_pods {
        "Old data, or rendered output with a renamed region, would start a second primary. Do not route traffic to \
         this region."
    } else {
        "Old data, or rendered output with a renamed region, would start a second primary. Do not route traffic to \
         this region. Follow \"Start over, with the old volumes kept\" in the database's README in joining/."
    };

    let pvc_selector = site.selector(&format!("{}=database", names::COMPONENT));
    let title = format!("Check that {} has no old data", site.region);
    let mut step = RecoveryStep::new(StepKind::NewReady, title)
        .at_site(site)
        .after([waves::has_no_volumes(site, &pvc_selector)])
        // A resumed run must not mistake the PVCs that the rebuild has created for old data.
        .superseded_by([StepKind::NewBase])
        .cause(cause);
    for cluster in blueprint.cnpg_clusters() {
        let database = CnpgDatabase(builder.database(cluster, site));
        // The PVCs of a Cluster that was taken over may lack the system's label.
        if blueprint.merged_cluster(cluster).is_existing() {
            step = step.after([waves::has_no_volumes(site, &database.volume_selector())]);
        }
        let (advice, delete) = database.start_over();
        step = step.cause_with_command(advice, delete);
    }
    RecoveryStep { strict: true, ..step }
}
