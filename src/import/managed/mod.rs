//! Turns an adopted workload into a whole service with a `kubernetes` block, which applies over what runs.
//!
//! It gains hagen's protections against lost nodes and zones. Its names, users, files and connections stay.

mod container;
mod conversion;
mod observed;
mod placement;
mod postgres;
mod service;

use std::collections::BTreeMap;

use serde_json::{Value, json};

use super::draft::Draft;
use super::objects::NamespaceObjects;
use super::strip_defaults::{JsonFields, insert_nonempty, remove_defaults, take_map};
use super::workload::ImportedWorkload;
use crate::blueprint::names::{ARGO_WAVE, IDENTITY_LABELS};
use crate::blueprint::raw::block::KeptPart;
use crate::kubernetes::selector::selects_labels;
use conversion::Conversion;
pub(super) use conversion::{ManagedService, Misfit};
pub(super) use postgres::Takeovers;

/// The kinds that only this import reads.
pub(crate) const MANAGED_KINDS: [(&str, &str); 1] = [("policy", "PodDisruptionBudget")];

/// The comments at the top of the blueprint.
pub(super) const HEADER: [&str; 10] = [
    "The pods of services will restart when you apply this. Review the changes with `hagen diff` first.",
    "Services without `adopted` get topology spread constraints, a PodDisruptionBudget and a short",
    "`tolerationSeconds` for lost nodes. If they have a port, they also get a preStop delay.",
    "`kubernetes.keep` lists the settings that hagen leaves unchanged.",
    "To enable a service's NetworkPolicy, complete the `needs` of the service and of its clients, add its `route`,",
    "and remove `network` from `kubernetes.keep`.",
    "Then remove `sharedNamespace` to get the default-deny policy for the namespace.",
    "ASSUMED: the sources contain every PodDisruptionBudget. A pod that two budgets select cannot be evicted.",
    "ASSUMED: the cluster runs Kubernetes 1.30 or later, unless `platform.kubernetes.version` says otherwise.",
    "ASSUMED: no service has metrics. Remove `metrics: {enabled: false}` from those that serve them.",
];

/// Each workload as a managed service, or the reason why it stays adopted.
pub(super) type Conversions<'a> = BTreeMap<&'a str, Result<ManagedService, Misfit>>;

pub(super) fn convert_workloads<'a>(objects: &NamespaceObjects<'_>, draft: &Draft<'a>) -> Conversions<'a> {
    draft
        .services
        .iter()
        .map(|(name, workload)| (*name, convert_workload(objects, draft, name, workload)))
        .collect()
}

/// Leaves these services adopted, and returns whether any of them was managed.
pub(super) fn reject_services(conversions: &mut Conversions<'_>, reasons: &BTreeMap<String, String>) -> bool {
    let mut has_changed = false;
    for (name, conversion) in conversions.iter_mut().filter(|(_, conversion)| conversion.is_ok()) {
        if let Some(reason) = reasons.get(*name) {
            *conversion = Err(Misfit(reason.clone()));
            has_changed = true;
        }
    }
    has_changed
}

fn check_kind(draft: &Draft<'_>, name: &str, workload: &ImportedWorkload) -> Result<(), Misfit> {
    let spec = workload.rest.get("spec").unwrap_or(&Value::Null);
    let reason = match workload.kind.as_str() {
        _ if workload.rest.contains_key("unmanaged") => "hagen does not render it".to_owned(),
        "Job" => "as the Job of a release it would get a new name, and run again".to_owned(),
        kind if !matches!(kind, "Deployment" | "CronJob") => {
            format!("hagen manages only Deployments and CronJobs, not a {kind}")
        }
        _ if runs_database(draft, name) => "it runs a datastore, which a restart would interrupt".to_owned(),
        _ if spec["selector"].is_object() => "its selector has `matchExpressions`".to_owned(),
        _ if spec["replicas"] == 0 => "it is scaled to 0".to_owned(),
        _ if workload.rest.contains_key("autoscaler") => "its autoscaler has another name or other settings".to_owned(),
        _ => return Ok(()),
    };
    Err(Misfit(reason))
}

fn runs_database(draft: &Draft<'_>, name: &str) -> bool {
    let engines = draft.stores.iter().filter(|store| store.spec.engine.is_some());
    engines
        .flat_map(|store| &store.spec.services)
        .any(|service| service.as_str() == name)
}

fn convert_workload(
    objects: &NamespaceObjects<'_>,
    draft: &Draft<'_>,
    name: &str,
    workload: &ImportedWorkload,
) -> Result<ManagedService, Misfit> {
    check_kind(draft, name, workload)?;
    let mut conversion = Conversion::new(workload);
    conversion.convert_image();
    conversion.convert_variables();
    conversion.convert_resources();
    conversion.keep_identity();
    if workload.fields.contains_key("schedule") {
        conversion.convert_cron_job();
    } else {
        conversion.convert_service(objects, draft)?;
        conversion.convert_probes();
        conversion.convert_placement(objects)?;
        conversion.convert_rollout();
        conversion.convert_shutdown();
        conversion.keep_disruption_budget(objects);
    }
    conversion.convert_metadata();
    Ok(conversion.finish())
}

impl Conversion<'_> {
    /// Writes Kubernetes' defaults where hagen's would take something from the pods.
    fn keep_identity(&mut self) {
        self.pod.retain(|_, value| value != "");
        let former = self.pod.shift_remove("serviceAccount");
        self.pod
            .entry("serviceAccountName")
            .or_insert(former.unwrap_or(json!("default")));
        self.keep_if(!self.pod.contains_key("automountServiceAccountToken"), KeptPart::Token);
        self.pod.entry("enableServiceLinks").or_insert(true.into());
        remove_defaults(
            &mut self.pod,
            &json!({"automountServiceAccountToken": false, "enableServiceLinks": false}),
        );
        self.fields.insert("security".to_owned(), json!({"profile": "image"}));
        self.keep.insert(KeptPart::Network);
        self.keep_if(self.pod.contains_key("priorityClassName"), KeptPart::Priority);
    }

    fn convert_cron_job(&mut self) {
        self.spec.shift_remove("schedule");
        self.spec.entry("failedJobsHistoryLimit").or_insert(json!(1));
        remove_defaults(&mut self.pod, &json!({"restartPolicy": "Never"}));
        let mut job = take_map(&mut self.fields, "job");
        job.entry("retries").or_insert(json!(6));
        if !job.contains_key("deadline") {
            job.insert("deadline".to_owned(), json!("1d"));
            self.note("ASSUMED: no run takes longer than `job.deadline`, after which it is stopped.");
        }
        if !self.spec.contains_key("timeZone") {
            self.note("ASSUMED: the schedule is in UTC. Otherwise set `kubernetes.spec.timeZone`.");
        }
        insert_nonempty(&mut self.fields, "job", job);
    }

    fn keep_disruption_budget(&mut self, objects: &NamespaceObjects<'_>) {
        let workload = self.workload;
        let mut budgets = objects.of_kind("PodDisruptionBudget");
        let exists = budgets
            .any(|(name, it)| name == workload.name || selects_labels(&it["spec"]["selector"], &workload.labels));
        // CloudNativePG overwrites or deletes a budget that has the name of a Cluster.
        let is_reserved = objects.find("Cluster", &workload.name).is_object();
        self.keep_if(exists || is_reserved, KeptPart::DisruptionBudget);
    }

    fn convert_metadata(&mut self) {
        let mut template = take_map(&mut self.spec, "jobTemplate");
        remove_reserved_metadata(&mut template, "metadata", &IDENTITY_LABELS);
        insert_nonempty(&mut self.spec, "jobTemplate", template);
        if self
            .rest
            .get("metadata")
            .is_some_and(|it| it["annotations"][ARGO_WAVE].is_string())
        {
            self.note("Its sync wave is left out, because hagen orders a release by `job.before`.");
        }
        remove_reserved_metadata(&mut self.rest, "metadata", &IDENTITY_LABELS);
        // Services, policies and monitors outside the blueprint may select by any of these labels.
        for part in ["podMetadata", "serviceMetadata"] {
            remove_reserved_metadata(&mut self.rest, part, &[]);
            let labels = self.rest.get(part).map_or(&Value::Null, |metadata| &metadata["labels"]);
            self.keep_if(
                IDENTITY_LABELS.iter().any(|key| labels[key].is_string()),
                KeptPart::Names,
            );
        }
        if let Some(name) = self.rest.shift_remove("serviceName") {
            self.rest.entry("serviceMetadata").or_insert_with(|| json!({}))["name"] = name;
            self.keep.insert(KeptPart::Names);
        }
        self.keep_if(self.container.contains_key("name"), KeptPart::Names);
    }
}

fn remove_reserved_metadata(parent: &mut JsonFields, key: &str, reserved: &[&str]) {
    let mut written = take_map(parent, key);
    let mut kept = JsonFields::new();
    for part in ["labels", "annotations"] {
        let mut entries = take_map(&mut written, part);
        entries
            .retain(|key, _| !key.starts_with("hagen.dev/") && key != ARGO_WAVE && !reserved.contains(&key.as_str()));
        insert_nonempty(&mut kept, part, entries);
    }
    insert_nonempty(parent, key, kept);
}
