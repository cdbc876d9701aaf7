//! Reads the CronJobs that dump a store or upload a claim.

use std::collections::BTreeSet;

use serde_json::Value;

use super::dump_targets::DumpTargets;
use super::found::{BackupFindings, BackupSubject, FoundBackup};
use super::possible::{BackupReach, PossibleBackup};
use super::unread::STATE_AGE;
use crate::blueprint::raw::doubts::Doubt;
use crate::blueprint::units::Duration;
use crate::import::draft::{Draft, ImportedStore};
use crate::import::objects::{NamespaceObjects, array_or_empty, str_or_empty};
use crate::import::origins::Origin;
use crate::import::stores::charts::server::StoreServer;
use crate::import::stores::lasting_volumes::{LastingVolume, lasting_volumes};
use crate::import::stores::object_store::locate_endpoint;
use crate::import::workload::ImportedWorkload;
use crate::knowledge::date::timestamp_seconds;
use crate::knowledge::engines::{EngineFamily, lists_word};
use crate::knowledge::image::image_program;
use crate::knowledge::image_versions::postgres_major;
use crate::knowledge::keys::has_word;
use crate::kubernetes::backup_clues::BackupClues;
use crate::kubernetes::service_hosts::service_behind;
use crate::kubernetes::tree::ObjectTree;
use crate::scan::backups::databases::DumpedDatabase;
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

/// Returns the workloads that may be backups, but cannot be evaluated.
pub(super) fn read_cron_jobs(
    objects: &NamespaceObjects<'_>,
    draft: &Draft<'_>,
    found: &mut BackupFindings,
) -> Vec<PossibleBackup> {
    let targets = std::cell::LazyCell::new(|| DumpTargets::new(objects, draft));
    let databases = std::cell::LazyCell::new(|| database_claims(objects, draft));
    let mut candidates = Vec::new();
    for (service, workload) in draft.services.iter().filter(|(_, workload)| workload.kind != "Job") {
        // The labels of hagen's own pods tell more than their scripts.
        if workload.rendered().is_some() {
            continue;
        }
        let is_cron_job = workload.kind == "CronJob";
        if !is_cron_job && !workload.pod["containers"].items().iter().any(is_backup_container) {
            continue;
        }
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

        let known = found.backups.len();
        let doubt = if is_cron_job {
            reader.add_backups(&targets, &databases, found)
        } else {
            None
        };
        let is_counted = found.backups.len() > known;
        let has_dump = reader.job.steps.iter().any(|step| step.dump.is_some());
        if has_dump && is_counted && doubt.is_none() {
            continue;
        }

        let mut candidate = reader.describe_possible(&targets, &databases);
        if is_cron_job && !is_counted && candidate.title.names_backup() {
            let claims = volumes.iter().filter_map(|volume| volume.key.clone());
            found.destinations.extend(claims.filter(|claim| is_backup_claim(claim)));
        }
        // The PVC that it uploads may hold what an unknown tool has taken from a datastore that the job names.
        if is_counted && doubt.is_none() {
            candidate.reach = BackupReach::Named;
            candidate.claims.clear();
        }
        let reason = doubt.unwrap_or("the sources do not show what it saves");
        if !is_counted && (doubt.is_some() || candidate.reach > BackupReach::Claims) {
            found.unread.insert(format!(
                "{} {} is not counted as a backup: {reason}",
                workload.kind, workload.name
            ));
        }
        // A job that does not run saves nothing, whatever its tool is.
        if !is_cron_job || reader.new_backup().spec.unusable.is_none() {
            candidate.advice = format!("check this {}, because {reason}; {STATE_AGE}", workload.kind);
            candidates.push(candidate);
        }
    }
    candidates
}

/// Only its name tells the destination of an unknown tool from a source whose workload was not read.
fn is_backup_claim(name: &str) -> bool {
    has_word(name, "backup backups dump dumps")
}

/// The tag of any other image may be the version of something other than PostgreSQL.
fn postgres_image_major(image: &str) -> Option<u32> {
    let is_postgres = lists_word("postgres postgresql postgis pgvector timescaledb", image_program(image));
    postgres_major(image).filter(|_| is_postgres)
}

/// Whether a container that runs all the time may make backups on a schedule of its own.
fn is_backup_container(container: &Value) -> bool {
    let mut title = BackupClues::default();
    title.add_text(container.text("name"));
    title.add_text(image_program(container.text("image")));
    // hagen reads the objects of these operators instead.
    title.names_backup() && !title.has_any("k8up velero volsync")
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

/// The backup that a CronJob takes, as far as its schedule and its status tell.
pub(super) fn scheduled_backup(objects: &NamespaceObjects<'_>, workload: &ImportedWorkload) -> FoundBackup {
    let object = objects.find(&workload.kind, &workload.name);
    let origin = Origin::new(&workload.kind, &workload.name, "");
    let mut backup = FoundBackup::scheduled(origin, str_or_empty(&object["spec"]["schedule"]));
    if object["spec"]["suspend"] == true {
        backup.reject("its CronJob is suspended", "spec.suspend", "set it to false");
    }
    apply_status(&mut backup, object, objects);
    backup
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
    /// Adds its dumps and uploads. If one of them does not count, returns the reason.
    fn add_backups(
        &self,
        targets: &DumpTargets<'_>,
        databases: &BTreeSet<String>,
        found: &mut BackupFindings,
    ) -> Option<&'static str> {
        let mut doubt = None;
        for (at, step) in self.job.steps.iter().enumerate() {
            let Some(dump) = &step.dump else { continue };
            match self.read_dump(targets, at, dump) {
                Ok(backup) => found.backups.push(backup),
                Err(reason) => doubt = Some(reason),
            }
        }
        for (step, claim, backup) in self.uploaded_claims() {
            if step.skips_files() {
                doubt = doubt.or(Some("its upload has a filter, which may leave data out"));
            } else if databases.contains(&claim) {
                doubt = doubt.or(Some("a copy of the files of a running database may not be restorable"));
            } else {
                found.backups.push((BackupSubject::Claim(claim), backup));
            }
        }
        doubt
    }

    fn describe_possible(&self, targets: &DumpTargets<'_>, databases: &BTreeSet<String>) -> PossibleBackup {
        let ImportedWorkload { kind, name, .. } = self.workload;
        let mut candidate = PossibleBackup {
            object: Origin::new(kind, name, ""),
            namespace: Some(self.objects.namespace.to_owned()),
            ..PossibleBackup::default()
        };
        // A datastore in another namespace cannot look the position up.
        if let Some(tree) = self
            .objects
            .files
            .objects(kind)
            .find(|tree| tree.text("metadata.name") == name)
        {
            candidate.object = candidate.object.at(tree.at("metadata.name").span);
        }

        candidate.title.add_text(name);
        for view in self.job.containers {
            candidate.title.add_text(view.container.text("name"));
            candidate.title.add_text(image_program(view.container.text("image")));
            for word in DUMP_WORDS.iter().filter(|word| view.mentions(word)) {
                candidate.title.add_text(word);
            }
            view.words().for_each(|word| candidate.contents.add_text(word));
            view.variables
                .keys()
                .for_each(|variable| candidate.contents.add_key(variable));
        }
        candidate.reach = candidate.suggested_reach();
        // A sidecar saves the data of its own pod.
        let is_sidecar = kind != "CronJob" && self.workload.pod["containers"].items().len() > 1;
        if is_sidecar {
            candidate.contents.add_name(name);
        }
        if is_sidecar || self.dumps_other_namespace() {
            candidate.reach = BackupReach::Named;
        } else if self
            .job
            .steps
            .iter()
            .any(|step| step.dump.is_some() || step.is_sending())
        {
            candidate.reach = candidate.reach.max(BackupReach::Named);
        }

        for at in targets.needed_stores(self.workload) {
            candidate.contents.add_name(&self.draft.stores[at].name);
        }
        // An application's own jobs mount its PVC for other reasons, but hardly any job does so with a database's PVC.
        for claim in self.volumes.iter().filter_map(|volume| volume.key.as_ref()) {
            if candidate.reach > BackupReach::Claims || databases.contains(claim) {
                candidate.claims.insert(claim.clone());
            }
        }
        candidate
    }

    fn dumps_other_namespace(&self) -> bool {
        let own = self.objects.namespace;
        let hosts = self
            .job
            .steps
            .iter()
            .filter_map(|step| step.dump.as_ref()?.host.as_deref());
        hosts
            .filter_map(|host| service_behind(host, own))
            .any(|(_, namespace)| namespace != own && !namespace.contains('$'))
    }

    fn new_backup(&self) -> FoundBackup {
        scheduled_backup(self.objects, self.workload)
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
        } else if let Some(needed) = self.find_newer_server(target, step) {
            backup.reject(
                &format!(
                    "its {} is older than the server, and refuses to dump it",
                    step.program()
                ),
                &step.view.origin("image").field,
                &format!("use an image of PostgreSQL {needed} or later"),
            );
        } else if dump.is_filtered {
            return Err("its dump has a filter, which may leave data out");
        } else if target.spec.shard_count() > 1 {
            return Err("a dump contains only one of several shards");
        } else if !dump.databases.contains(&DumpedDatabase::All) {
            if target
                .spec
                .services
                .first()
                .is_some_and(|writer| self.misses_database(writer.as_str(), step))
            {
                return Err("it does not name the database that its server creates");
            }
            // The variables of a plain server name the database that it creates, and the job dumps that one.
            if target.spec.services.is_empty() {
                backup.spec.doubts.push(Doubt::OneDatabase);
            } else {
                let job = &self.workload.name;
                let name = &target.name;
                backup
                    .assumptions
                    .push(format!("{name}: it has no database besides those that {job} dumps"));
            }
        }
        if dump.hides_failure {
            // The advice is about the first doubt.
            backup.spec.doubts.insert(0, Doubt::HiddenFailure);
            let advice = "let the script fail if its dump fails, as `hagen check` describes under BK020";
            backup.advise("doubts", &field, advice);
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

    fn find_server<'s>(&'s self, service: &'s str) -> Option<StoreServer<'s>> {
        StoreServer::find(self.objects, service, self.draft.services.get(service)?)
    }

    /// The major version of the server, if the step dumps it with the programs of an earlier version.
    fn find_newer_server(&self, target: &ImportedStore, step: &JobStep<'_>) -> Option<u32> {
        // With a path, with `kubectl exec` or after an installation, the program may not be that of the job's image.
        let installs = |step: &JobStep<'_>| lists_word("apk apt apt-get", step.program());
        if !lists_word("pg_dump pg_dumpall", step.words.first()?) || self.job.steps.iter().any(installs) {
            return None;
        }
        let needed = match target.spec.services.first() {
            Some(service) => postgres_image_major(self.find_server(service.as_str())?.main.image())?,
            None => target.postgres_major?,
        };
        (postgres_image_major(step.view.image())? < needed).then_some(needed)
    }

    fn misses_database(&self, service: &str, step: &JobStep<'_>) -> bool {
        let server = self.find_server(service);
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
