//! Refuses the fields of a block that hagen derives, or that would undo a guarantee.

use super::review::{BlockReview, dotted_path};
use crate::blueprint::raw::block::{KeptPart, PROBES};
use crate::kubernetes::tree::str_or_empty;
use crate::path;

/// Fields of a block, each with the field of a service that sets it.
const DERIVED: [(&str, &str); 22] = [
    ("spec.replicas", "replicas"),
    ("spec.selector", "selector"),
    ("spec.strategy.rollingUpdate", "rollout"),
    ("spec.schedule", "schedule"),
    ("spec.concurrencyPolicy", "job.concurrency"),
    ("spec.activeDeadlineSeconds", "job.deadline"),
    ("spec.backoffLimit", "job.retries"),
    ("spec.template", "kubernetes.pod"),
    ("spec.jobTemplate.spec.activeDeadlineSeconds", "job.deadline"),
    ("spec.jobTemplate.spec.backoffLimit", "job.retries"),
    ("spec.jobTemplate.spec.template", "kubernetes.pod"),
    ("pod.activeDeadlineSeconds", "job.deadline"),
    ("pod.topologySpreadConstraints", "spread"),
    ("pod.terminationGracePeriodSeconds", "shutdown.grace"),
    ("pod.priority", "tier"),
    ("pod.preemptionPolicy", "tier"),
    ("pod.resources", "resources"),
    ("pod.serviceAccount", "kubernetes.pod.serviceAccountName"),
    ("container.image", "image"),
    ("container.command", "command"),
    ("container.args", "args"),
    ("service.externalIPs", "route"),
];

/// The same within a probe.
const DERIVED_IN_PROBES: [(&str, &str); 10] = [
    ("httpGet.path", "http"),
    ("httpGet.host", "http"),
    ("httpGet.port", "port"),
    ("tcpSocket", "port"),
    ("grpc.port", "port"),
    ("exec", "command"),
    ("initialDelaySeconds", "initialDelay"),
    ("periodSeconds", "period"),
    ("timeoutSeconds", "timeout"),
    ("failureThreshold", "failures"),
];

/// Fields that are refused unless they are `false`, each with its effect and the fix.
const HARMFUL: [(&str, &str, &str); 7] = [
    (
        "spec.paused",
        "a paused Deployment does not roll out the changes of a release or a failover",
        "remove `paused`",
    ),
    (
        "spec.manualSelector",
        "hagen's Jobs have no selector of their own",
        "remove `manualSelector`",
    ),
    (
        "spec.jobTemplate.spec.suspend",
        "the Jobs of this schedule would never start",
        "set `spec: {suspend: true}` instead",
    ),
    (
        "pod.nodeName",
        "no other node can take these pods",
        "select a node pool with `pod.nodeSelector`",
    ),
    (
        "pod.hostNetwork",
        "`hostNetwork` bypasses the NetworkPolicies",
        "remove it, and use `port`, `ports` and `needs`",
    ),
    (
        "pod.schedulingGates",
        "a replacement pod would wait until its scheduling gate is removed",
        "remove `schedulingGates`",
    ),
    (
        "pod.ephemeralContainers",
        "a workload cannot have ephemeral containers",
        "add sidecars to `pod.containers`",
    ),
];

impl BlockReview<'_> {
    pub(super) fn check_reserved_fields(&mut self) {
        let service = self.merge.service;
        for (field, own) in DERIVED {
            self.refuse_derived(field, own);
        }
        for amount in ["requests.cpu", "requests.memory", "limits.cpu", "limits.memory"] {
            self.refuse_derived(&format!("container.resources.{amount}"), &format!("resources.{amount}"));
        }
        // hagen derives no probe for a job.
        for probe in PROBES.into_iter().filter(|_| !service.spec.is_job()) {
            for (field, own) in DERIVED_IN_PROBES {
                let own = format!("probes.{}.{own}", probe.trim_end_matches("Probe"));
                self.refuse_derived(&format!("container.{probe}.{field}"), &own);
            }
            self.refuse_derived(
                &format!("container.{probe}.terminationGracePeriodSeconds"),
                "shutdown.grace",
            );
        }
        if service.spec.job.as_ref().is_some_and(|job| job.history.is_some()) {
            self.refuse_derived("spec.successfulJobsHistoryLimit", "job.history");
            self.refuse_derived("spec.failedJobsHistoryLimit", "job.history");
        }
        if !service.keeps(KeptPart::Names) {
            self.refuse_derived("service.selector", "selector");
        }
        if !service.keeps(KeptPart::Priority) {
            self.refuse_derived("pod.priorityClassName", "tier");
        }
        for (field, title, fix) in HARMFUL {
            let field = dotted_path(field);
            if self.is_written(&field) && self.merge.block.value_at(&field) != false {
                self.refuse(&field, title, fix);
            }
        }
        self.check_conflicts();
        self.check_run_settings();
    }

    fn refuse_derived(&mut self, field: &str, own: &str) {
        if !field
            .split('.')
            .fold(&self.merge.block.value, |value, key| &value[key])
            .is_null()
        {
            let title = format!("hagen derives `{field}`, and its checks rely on that");
            self.refuse(
                &dotted_path(field),
                &title,
                &format!("remove it, and set `{own}` in the service"),
            );
        }
    }

    fn check_conflicts(&mut self) {
        let service = self.merge.service;
        let name = path!["container", "name"];
        if self.is_written(&name) && !service.keeps(KeptPart::Names) {
            let fix = "remove `name`; for a workload that already runs, add `names` to `kubernetes.keep`";
            self.refuse(&name, "the main container has the name of its service", fix);
        }
        let hook = path!["container", "lifecycle", "preStop"];
        if self.is_written(&hook) && service.spec.port != 0 && service.spec.shutdown.drain.secs() > 0 {
            let fix = "set `shutdown.drain: 0s`, wait in your own hook, and allow for it in `shutdown.grace`";
            self.refuse(
                &hook,
                "this hook would replace the preStop delay, which gives load balancers time to remove the pod",
                fix,
            );
        }
        let account = path!["pod", "serviceAccountName"];
        if self.is_written(&account) && service.spec.workload_identity.is_some() {
            let fix = "remove `serviceAccountName`, or annotate your own account and remove `workloadIdentity`";
            self.refuse(
                &account,
                "`workloadIdentity` applies to hagen's ServiceAccount, not to this one",
                fix,
            );
        }
    }

    fn check_run_settings(&mut self) {
        let spec = &self.merge.service.spec;
        let fields = self.merge.fields;
        let suspend = path!["spec", "suspend"];
        if fields.spec.field("suspend") == false {
            let fix = "remove `suspend`; hagen runs the job in the primary region";
            self.refuse(&suspend, "this would run the job in every region", fix);
        } else if fields.spec.field("suspend") == true && spec.is_job() && spec.schedule.is_none() {
            self.refuse(
                &suspend,
                "a release would wait for this job forever",
                "remove `suspend`, or add a `schedule`",
            );
        }
        let run = fields.spec.field("jobTemplate")["spec"]
            .as_object()
            .unwrap_or(fields.spec.0);
        let allowed: &[&str] = match (spec.is_job(), run.contains_key("podFailurePolicy")) {
            (false, _) => &["Always"],
            (true, true) => &["Never"],
            (true, false) => &["Never", "OnFailure"],
        };
        if fields
            .pod
            .0
            .get("restartPolicy")
            .is_some_and(|policy| !allowed.contains(&str_or_empty(policy)))
        {
            let title = format!("this workload allows only the restart policy {}", allowed.join(" or "));
            self.reject(&path!["pod", "restartPolicy"], &title, "remove `restartPolicy`");
        }
        let deadline = fields.spec.field("progressDeadlineSeconds").as_u64().unwrap_or(600);
        if fields
            .spec
            .field("minReadySeconds")
            .as_u64()
            .is_some_and(|wait| wait >= deadline)
        {
            let title = format!("a rollout counts as failed after {deadline} s, before a pod is available");
            self.reject(
                &path!["spec", "minReadySeconds"],
                &title,
                "lower it, or raise `spec.progressDeadlineSeconds`",
            );
        }
    }
}
