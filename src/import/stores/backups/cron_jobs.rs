//! Reads the CronJobs that dump a store or upload a claim.

use std::collections::BTreeSet;

use serde_json::Value;

use super::dump_targets::DumpTargets;
use super::found::{BackupFindings, BackupSubject, FoundBackup};
use crate::blueprint::units::Duration;
use crate::import::draft::Draft;
use crate::import::objects::{NamespaceObjects, array_or_empty, str_or_empty};
use crate::import::origins::Origin;
use crate::import::stores::charts::server::StoreServer;
use crate::import::stores::lasting_volumes::{LastingVolume, lasting_volumes};
use crate::import::stores::object_store::locate_endpoint;
use crate::import::workload::ImportedWorkload;
use crate::knowledge::date::timestamp_seconds;
use crate::knowledge::engines::EngineFamily;
use crate::knowledge::image::image_program;
use crate::scan::backups::steps::{JobStep, StepDump};
use crate::scan::backups::{BackupJob, DumpDestination};
use crate::scan::chain::jobs::DUMP_WORDS;
use crate::scan::containers::{ContainerView, is_within};

const UPLOAD: &str = "upload the backups to object storage in another region";

struct BackupCronJob<'a> {
    objects: &'a NamespaceObjects<'a>,
    draft: &'a Draft<'a>,
    workload: &'a ImportedWorkload,
    job: BackupJob<'a, Value>,
    volumes: &'a [LastingVolume<'a>],
}

pub(super) fn read_cron_jobs(objects: &NamespaceObjects<'_>, draft: &Draft<'_>, found: &mut BackupFindings) {
    let targets = std::cell::LazyCell::new(|| DumpTargets::new(objects, draft));
    let databases = std::cell::LazyCell::new(|| database_claims(objects, draft));
    for (service, workload) in draft.services.iter().filter(|(_, workload)| workload.kind != "Job") {
        let known = found.backups.len();
        let mut doubt = None;
        let mut images = array_or_empty(&workload.pod["containers"])
            .iter()
            .map(|container| str_or_empty(&container["image"]));
        let mut is_suspect = images.any(|image| image_program(image).contains("backup"));
        if workload.kind == "CronJob" {
            let pod = workload.pod_in(objects);
            let views = ContainerView::read_pod(&pod, &objects.finder());
            let volumes = lasting_volumes(objects, service, workload);
            let reader = BackupCronJob {
                objects,
                draft,
                workload,
                job: BackupJob::read(pod, &views),
                volumes: &volumes,
            };
            for (at, dump) in reader
                .job
                .steps
                .iter()
                .enumerate()
                .filter_map(|(at, step)| Some((at, step.dump.as_ref()?)))
            {
                match reader.read_dump(&targets, at, dump) {
                    Ok(backup) => found.backups.push(backup),
                    Err(reason) => doubt = Some(reason),
                }
            }
            for (step, claim, backup) in reader.uploaded_claims() {
                if step.skips_files() {
                    doubt = doubt.or(Some("its upload has a filter, which may leave data out"));
                } else if databases.contains(&claim) {
                    doubt = doubt.or(Some("a copy of the files of a running database may not be restorable"));
                } else {
                    found.backups.push((BackupSubject::Claim(claim), backup));
                }
            }
            is_suspect |= workload.name.contains("backup")
                || views
                    .iter()
                    .any(|view| DUMP_WORDS.iter().any(|word| view.mentions(word)));
        }
        let doubt = doubt.or(is_suspect.then_some("the sources do not show what it saves"));
        if let Some(reason) = doubt.filter(|_| found.backups.len() == known) {
            found.unread.insert(format!(
                "{} {} is not counted as a backup: {reason}",
                workload.kind, workload.name
            ));
        }
    }
}

/// The claims whose files a database changes in place. Redis replaces its snapshot atomically, so a copy is whole.
fn database_claims(objects: &NamespaceObjects<'_>, draft: &Draft<'_>) -> BTreeSet<String> {
    let servers = draft
        .services
        .iter()
        .filter_map(|(name, workload)| StoreServer::find(objects, name, workload));
    let mut claims = BTreeSet::new();
    for server in servers.filter(|server| server.engine.is_database && server.engine.family != EngineFamily::Redis) {
        for volume in server.data_volumes() {
            claims.extend(volume.key.clone());
            claims.extend((0..server.pods()).map(|at| format!("{}-{}-{at}", volume.name, server.workload.name)));
        }
    }
    claims
}

/// Only an object from a cluster has a status to go by.
fn apply_status(backup: &mut FoundBackup, object: &Value, objects: &NamespaceObjects<'_>) {
    let status = &object["status"];
    let [started, succeeded] =
        ["lastScheduleTime", "lastSuccessfulTime"].map(|key| timestamp_seconds(status[key].as_str()?));
    let advice = "find out from the logs of its Jobs why they fail";
    match (started, succeeded, backup.spec.max_age) {
        (Some(_), None, _) => backup.reject("it has never succeeded", "status", advice),
        (None, None, _) if status.is_object() && object["metadata"]["uid"].is_string() => {
            backup.reject(
                "it has not run yet",
                "status",
                "run it once with `kubectl create job --from`",
            );
        }
        (Some(started), Some(succeeded), Some(gap)) => {
            let behind = started.saturating_sub(succeeded);
            if behind
                > if array_or_empty(&status["active"]).is_empty() {
                    0
                } else {
                    gap.secs()
                }
            {
                backup.spec.max_age = Some(Duration::from_secs(gap.secs() + behind));
                backup.advise("maxAge", "status.lastSuccessfulTime", advice);
            }
            backup.record_success(succeeded, objects, advice);
        }
        _ => {}
    }
}

impl BackupCronJob<'_> {
    fn new_backup(&self) -> FoundBackup {
        let kind = &self.workload.kind;
        let name = &self.workload.name;
        let object = self.objects.find(kind, name);
        let mut backup = FoundBackup::scheduled(Origin::new(kind, name, ""), str_or_empty(&object["spec"]["schedule"]));
        if object["spec"]["suspend"] == true {
            backup.reject("its CronJob is suspended", "spec.suspend", "set it to false");
        }
        apply_status(&mut backup, object, self.objects);
        backup
    }

    /// The error is the evidence that is missing.
    fn read_dump(
        &self,
        targets: &DumpTargets<'_>,
        at: usize,
        dump: &StepDump,
    ) -> Result<(BackupSubject, FoundBackup), &'static str> {
        let step = &self.job.steps[at];
        let mut backup = self.new_backup();
        let store = targets
            .find_store(self.workload, step, dump)
            .ok_or("hagen cannot find the datastore that it dumps")?;
        let target = &self.draft.stores[store];
        let field = step.view.origin("command").field;
        if dump.is_partial {
            backup.reject(
                "it dumps only the schema, the roles or single tables",
                &field,
                "dump the whole database",
            );
        } else if dump.is_filtered {
            return Err("its dump has a filter, which may leave data out");
        } else if target.spec.shard_count() > 1 {
            return Err("a dump contains only one of several shards");
        } else if !dump.has_all_databases {
            if target
                .spec
                .services
                .first()
                .is_some_and(|writer| self.misses_database(writer.as_str(), step))
            {
                return Err("it does not name the database that its server creates");
            }
            let job = &self.workload.name;
            let name = &target.name;
            backup
                .assumptions
                .push(format!("{name}: it has no database besides those that {job} dumps"));
        }
        if dump.hides_failure {
            let job = &self.workload.name;
            backup.assumptions.push(format!(
                "{}: its dumps succeed, although {job} hides a failure (BK020)",
                target.name
            ));
        }
        match self.job.destination(at) {
            DumpDestination::Remote => self.locate_upload(&mut backup),
            DumpDestination::Volume(volume) => {
                let lasting = self.volumes.iter().find(|lasting| lasting.name == volume);
                backup.spec.claim = lasting.and_then(|lasting| lasting.key.clone());
                backup.spec.in_cluster = backup.spec.claim.is_none();
                backup.spec.retention = self.job.steps.iter().filter_map(|step| step.retention(volume)).min();
            }
            DumpDestination::Pod(_) => {
                backup.reject("the dump is deleted with the job's pod", &field, UPLOAD);
            }
            DumpDestination::Unknown => {
                return Err("the sources do not show where its dump goes");
            }
        }
        if backup.spec.claim.is_some() || backup.spec.in_cluster {
            ["claim", "inCluster", "region"]
                .into_iter()
                .for_each(|key| backup.advise(key, &field, UPLOAD));
            backup.advise(
                "isolated",
                &field,
                "upload the backups to a locked bucket, or to another account",
            );
        }
        Ok((BackupSubject::Store(store), backup))
    }

    fn misses_database(&self, service: &str, step: &JobStep<'_>) -> bool {
        let server = self
            .draft
            .services
            .get(service)
            .and_then(|workload| StoreServer::find(self.objects, service, workload));
        let created = server.as_ref().and_then(|server| server.variable(&["DB", "DATABASE"]));
        let Some(created) = created.filter(|name| !["postgres", "repmgr"].contains(name)) else {
            return false;
        };
        let output = step.dump.as_ref().and_then(|dump| dump.path.as_deref());
        let is_output = |word: &str| output.is_some_and(|path| word.ends_with(path));
        let defaults = ["PGDATABASE", "PGUSER"]
            .into_iter()
            .filter_map(|name| step.view.variables.get(name));
        let words = step
            .words
            .iter()
            .map(|word| Some(word.as_str()))
            .chain(defaults.map(Option::as_deref));
        let may_name = |word: &str| word.contains('$') || word.split(['=', '/', '?', ' ']).any(|part| part == created);
        !step.view.has_hidden_variables()
            && !words
                .filter(|word| !word.is_some_and(is_output))
                .any(|word| word.is_none_or(may_name))
    }

    /// Only an endpoint tells the place. The region of a client need not be that of its bucket.
    fn locate_upload(&self, backup: &mut FoundBackup) {
        let tools = self
            .job
            .steps
            .iter()
            .filter(|step| step.is_sending() || step.is_transfer && step.program() == "mc");
        let is_endpoint = |name: &str| {
            ["ENDPOINT", "MC_HOST_", "REPOSITORY"]
                .iter()
                .any(|word| name.contains(word))
        };
        let mut texts = tools.flat_map(|step| {
            let variables = step.view.variables.iter().filter(|(name, _)| is_endpoint(name));
            step.words
                .iter()
                .chain(variables.filter_map(|(_, value)| value.as_ref()))
        });
        if let Some(url) = texts.find_map(|text| Some(&text[text.find("http://").or(text.find("https://"))?..])) {
            locate_endpoint(self.objects, self.draft, url, &mut backup.spec);
        }
    }

    /// The claims whose root directory it sends away, each with the step that does so.
    fn uploaded_claims(&self) -> Vec<(&JobStep<'_>, String, FoundBackup)> {
        let mut all = Vec::new();
        for step in self.job.steps.iter().filter(|step| step.is_sending()) {
            let mounts = array_or_empty(&step.view.container["volumeMounts"]).iter();
            let is_named = |mount: &&Value| {
                step.words
                    .iter()
                    .any(|word| is_within(str_or_empty(&mount["mountPath"]), word))
            };
            for mount in mounts
                .filter(|mount| str_or_empty(&mount["subPath"]).is_empty())
                .filter(is_named)
            {
                let volume = self.volumes.iter().find(|volume| mount["name"] == volume.name);
                let mut backup = self.new_backup();
                // restic and its like may keep their repository on a mounted volume.
                let repositories = step.view.variables.iter().filter(|(name, _)| name.contains("_REPO"));
                let flagged = step
                    .words
                    .windows(2)
                    .filter(|pair| pair[0] == "-r" || pair[0] == "--repo");
                let flagged = flagged.filter(|_| step.program() == "restic").map(|pair| &pair[1]);
                backup.spec.in_cluster = repositories
                    .filter_map(|(_, repository)| repository.as_ref())
                    .chain(flagged)
                    .any(|repository| repository.starts_with('/'));
                self.locate_upload(&mut backup);
                all.extend(
                    volume
                        .and_then(|volume| volume.key.clone())
                        .map(|key| (step, key, backup)),
                );
            }
        }
        all
    }
}
