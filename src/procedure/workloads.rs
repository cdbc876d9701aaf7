//! The commands that stop the services, workers and jobs of a region, and those that start them again.
//!
//! They name each object, because an adopted one may have any labels.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use super::call::{CommandCall, Expect, StepCheck};
use super::site::RecoverySite;
use crate::assess::region::SILENCE;
use crate::blueprint::raw::WorkloadKind;
use crate::blueprint::{Blueprint, Region, Service, names};

/// What runs in a region. Each object is written as `Kind/name`.
pub(super) struct SiteWorkloads<'a> {
    site: &'a RecoverySite,
    /// Deployments and StatefulSets, by their minimum of pods. An autoscaler leaves a workload of 0 pods alone.
    scaled: BTreeMap<u32, Vec<String>>,
    daemons: Vec<String>,
    schedules: Vec<String>,
    runs_jobs: bool,
}

impl<'a> SiteWorkloads<'a> {
    /// The workloads of the services and jobs that `is_picked` accepts.
    pub(super) fn new(
        blueprint: &Blueprint,
        region: &Region,
        site: &'a RecoverySite,
        is_picked: impl Fn(&Service) -> bool,
    ) -> Self {
        let mut all = Self {
            site,
            scaled: BTreeMap::new(),
            daemons: Vec::new(),
            schedules: Vec::new(),
            runs_jobs: false,
        };
        let is_here = |service: &&Service| {
            site.on_kubernetes && service.on_kubernetes() && service.unmanaged_object().is_none() && is_picked(service)
        };
        for service in blueprint.services.iter().filter(is_here) {
            let name = &service.name;
            let pods = service.replicas(region).0;
            match service.spec.adopted.as_ref().map(|rest| rest.kind).unwrap_or_default() {
                WorkloadKind::Deployment => all.scaled.entry(pods).or_default().push(format!("Deployment/{name}")),
                WorkloadKind::StatefulSet => all.scaled.entry(pods).or_default().push(format!("StatefulSet/{name}")),
                WorkloadKind::DaemonSet => all.daemons.push(format!("DaemonSet/{name}")),
            }
        }
        // The other regions have theirs suspended.
        for job in blueprint.jobs.iter().filter(is_here).filter(|_| region.is_primary()) {
            let is_off = job.is_suspended(region);
            all.schedules
                .extend((job.spec.schedule.is_some() && !is_off).then(|| format!("CronJob/{}", job.name)));
            all.runs_jobs = true;
        }
        all
    }

    fn scaled_objects(&self) -> Vec<String> {
        self.scaled.values().flatten().cloned().collect()
    }

    /// kubectl changes one object after the other, so the limit grows with their number.
    fn command(&self, verb: &str, objects: &[String], flags: &[&str]) -> Option<CommandCall> {
        let objects: Vec<String> = objects.iter().map(|object| object.to_lowercase()).collect();
        let call = self.site.kubectl(&[verb]).with_args(&objects).with_args(flags);
        let call = call.with_args(&[format!("--request-timeout={SILENCE}s")]);
        (!objects.is_empty()).then(|| call.with_timeout(2 * SILENCE + objects.len() as u64))
    }

    fn patch_commands(&self, is_stopped: bool) -> impl Iterator<Item = CommandCall> {
        let patch = |objects: &[String], spec: Value| {
            self.command(
                "patch",
                objects,
                &["--type=merge", &format!("--patch={}", json!({"spec": spec}))],
            )
        };
        let nodes = json!({"template": {"spec": {"nodeSelector": {names::STOPPED: is_stopped.then_some("true")}}}});
        [
            patch(&self.schedules, json!({"suspend": is_stopped})),
            patch(&self.daemons, nodes),
        ]
        .into_iter()
        .flatten()
    }

    pub(super) fn stop_commands(&self) -> Vec<CommandCall> {
        // A suspended run would count as active for ever, and block the next ones of its CronJob.
        let own = self.site.selector(&format!("{}=service", names::COMPONENT));
        let flags = [own.as_str(), "--field-selector=status.successful=0", "--wait=false"];
        let unfinished = self
            .command("delete", &["jobs".to_owned()], &flags)
            .filter(|_| self.runs_jobs);
        let (stateful, stateless): (Vec<_>, Vec<_>) = self
            .scaled_objects()
            .into_iter()
            .partition(|object| object.starts_with("StatefulSet/"));
        // One write, because scaling alone may delete the volumes.
        let spec = json!({"spec": {"replicas": 0, "persistentVolumeClaimRetentionPolicy": {"whenScaled": "Retain"}}});
        let retain = self.command("patch", &stateful, &["--type=merge", &format!("--patch={spec}")]);
        let scale = self.command("scale", &stateless, &["--replicas=0"]);
        self.patch_commands(true)
            .chain(unfinished)
            .chain(retain)
            .chain(scale)
            .collect()
    }

    pub(super) fn start_commands(&self) -> Vec<CommandCall> {
        let scale = |(pods, objects): (_, &Vec<_>)| self.command("scale", objects, &[&format!("--replicas={pods}")]);
        self.scaled
            .range(1..)
            .filter_map(scale)
            .chain(self.patch_commands(false))
            .collect()
    }

    /// Prints `line` for each workload that is not stopped, with `$id` as its `Kind/name`. It lists whole kinds,
    /// because a request for each object could take so long that the cluster would count as silent.
    fn list_running(&self, line: &str) -> CommandCall {
        let mut kinds = Vec::new();
        let mut conditions = Vec::new();
        for (objects, runs) in [
            (&self.scaled_objects(), ".spec.replicas"),
            (&self.daemons, ".status.desiredNumberScheduled"),
            (&self.schedules, "(not .spec.suspend)"),
        ] {
            kinds.extend(
                objects
                    .iter()
                    .filter_map(|object| Some(object.split_once('/')?.0.to_lowercase() + "s")),
            );
            conditions
                .extend((!objects.is_empty()).then(|| format!("(and (eq $id \"{}\") {runs})", objects.join("\" \""))));
        }
        if self.runs_jobs {
            let has = |key: &str, value: &str| format!("(eq (index .metadata.labels {key:?} | print) {value:?})");
            let system = has(names::PART_OF, &self.site.system);
            let component = has(names::COMPONENT, "service");
            kinds.push("jobs".to_owned());
            conditions.push(format!(
                "(and (eq .kind \"Job\") .status.active .metadata.labels {system} {component})"
            ));
        }
        kinds.sort();
        kinds.dedup();
        let template = [
            r#"--output=go-template={{range .items}}{{$id := print .kind "/" .metadata.name}}{{if or "#,
            &conditions.join(" "),
            "}}",
            line,
            "{{end}}{{end}}",
        ];
        self.site.kubectl(&[
            "get",
            &kinds.join(","),
            &format!("--request-timeout={SILENCE}s"),
            &template.concat(),
        ])
    }

    pub(super) fn check_stopped(&self, epoch: u32) -> StepCheck {
        let words = concat!(
            "{{$id}} wanted={{or .spec.replicas 1}} ",
            r#"{{with .metadata.annotations}}{{with index . "hagen.dev/epoch"}}epoch={{.}} {{end}}{{end}}"#
        );
        let description = format!(
            "the services and jobs of {} are stopped and the command prints nothing, or the cluster does not answer",
            self.site.region
        );
        self.list_running(words)
            .with_timeout(SILENCE + 1)
            .into_check(Expect::Fenced(epoch), description)
            .overrulable()
    }

    pub(super) fn check_started(&self) -> StepCheck {
        let scaled = self.scaled.range(1..).flat_map(|(_, objects)| objects);
        let wanted = scaled.chain(&self.daemons).chain(&self.schedules).cloned().collect();
        self.list_running("{{println $id}}")
            .into_check(Expect::Lists(wanted), "the command lists each of these workloads")
            .check_once()
            .overrulable()
    }
}
