//! A dump is stored where it is lost with the pod or the database.
//!
//! # What it finds
//! The script of a container handles only local files, and writes a dump:
//! - into its own file system, or into an `emptyDir` that no other container of the pod mounts: an error, because the dump is
//!   deleted with the pod;
//! - onto the volume that the database itself uses: a warning;
//! - by a CronJob onto another volume that nothing else mounts, so that all backups are in one place: info.
//!
//! The rule reports nothing if this script or a neighbouring one may copy the dump elsewhere, or if a path depends on values
//! outside these files or on a variable that changes.
//!
//! # Why it matters
//! The job succeeds every night, but it leaves no backup, or leaves it on the disk that the backup should protect.
//!
//! # Example
//! ```yaml
//! apiVersion: batch/v1
//! kind: CronJob
//! metadata: {name: backup}
//! spec:
//!   schedule: "0 3 * * *"
//!   jobTemplate:
//!     spec:
//!       template:
//!         spec:
//!           restartPolicy: Never
//!           containers:
//!             - name: backup
//!               image: postgres:17
//!               command: [sh, -c, "set -e; pg_dump -Fc -f /backup/shop.dump shop"]   # and no volume at /backup
//! ```
//!
//! # Fix
//! Mount a dedicated volume at that path. Copy the dump to an object store in another account or region.
//!
//! # Source
//! R-BK-04, F-MS-13; Kubernetes documentation, volumes.

use super::other_backups::{has_physical, has_velero};
use crate::document::Node;
use crate::kubernetes::tree::ObjectTree;
use crate::rules::prelude::*;
use crate::scan::backups::{BackupJob, DumpDestination};
use crate::scan::chain::jobs::DUMP_WORDS;
use crate::scan::containers::{ContainerView, WorkloadPod, command_line};
use crate::scan::dumps::find_dumps;
use crate::scan::objects::{Object, all_objects, list_at, objects_of_kind, text_at};
use crate::scan::scripts::Script;
use crate::scan::workloads::containers;

pub(crate) static RULE: Rule = Rule {
    id: "BK101",
    name: "backup-dies-with-its-pod",
    group: Group::Backup,
    level: Level::Error,
    security: false,
    fields: &[],
    check: Check::Files(find_dumps_on_local_storage),
};

fn find_dumps_on_local_storage(view: &View<'_>, findings: &mut Vec<Diagnostic>) {
    for object in all_objects(view) {
        let Some(template) = object.template() else { continue };
        let is_here = |script: &&Script<'_>| script.home.is_some_and(|home| std::ptr::eq(home.template, template));
        let scripts = Vec::from_iter(view.scripts().iter().filter(is_here));
        let mut words = containers(template).flat_map(command_line);
        if scripts.is_empty() && !words.any(|word| DUMP_WORDS.iter().any(|tool| word.contains(tool))) {
            continue;
        }
        let pod = WorkloadPod::new(object, template);
        let mut all = ContainerView::read_pod(&pod, &|kind, name| view.referenced_by(object, kind, name));
        // An image's own command, or cron, may start a mounted script.
        for container in all.iter_mut().filter(|container| container.scripts.len() == 1) {
            container
                .scripts
                .extend(container.files.extract_if(.., |file| file.is_script()));
        }
        let job = BackupJob::read(pod, &all);
        // A container without an image is a patch of one defined elsewhere.
        for container in all.iter().filter(|container| !container.image().is_empty()) {
            let steps = (0..job.steps.len()).filter(|at| std::ptr::eq(job.steps[*at].view, container));
            let found = steps.filter_map(|at| check_dump(view, &job, at, &scripts));
            let Some(mut finding) = found.min_by_key(|finding| finding.level) else {
                continue;
            };
            if may_be_patched(view, object) {
                view.mark_doubted(&mut finding, "a patch may give the workload other volumes");
            } else if !job.stays_local(container) {
                view.mark_doubted(&mut finding, "an earlier command may mount something there");
            }
            findings.push(finding);
        }
    }
}

fn check_dump(view: &View<'_>, job: &BackupJob<'_, Node>, at: usize, scripts: &[&Script<'_>]) -> Option<Diagnostic> {
    let step = &job.steps[at];
    let written = step
        .dump
        .as_ref()
        .filter(|dump| !dump.is_schema_only)?
        .written_path
        .as_deref();
    let in_script = scripts.iter().find_map(|script| {
        let dump = find_dumps(&script.commands())
            .into_iter()
            .find(|dump| dump.output_path() == written)?;
        Some(script.place(dump.run.start, dump.run.end))
    });
    let command = ["args", "command"]
        .into_iter()
        .find_map(|key| step.view.container.at(key).items().last());
    let place = in_script.or(command.map(|word| Place::Span(word.span)))?;
    match job.destination(at) {
        DumpDestination::Pod(file) => {
            let known = file.split(['$', '`']).next()?.rsplit_once('/');
            let path = known.map_or(file.as_str(), |(directory, _)| directory).escape_debug();
            let is_mounted = step.view.volume_at(&file).is_some();
            let why = if is_mounted {
                "an `emptyDir` is removed with its pod"
            } else {
                "no volume is mounted there"
            };
            let finding = RULE.finding(place, "the backup is gone when its pod ends");
            let fix = format!("mount a volume at `{path}`, and copy the dump to an object store");
            Some(
                finding
                    .because(format!("it is written to `{path}`: {why} (R-BK-04)"))
                    .fix(fix),
            )
        }
        DumpDestination::Volume(volume) if job.stays_local(step.view) => {
            let mut dumps = (0..job.steps.len()).filter(|other| job.steps[*other].dump.is_some());
            let is_only_copy = dumps.all(|other| job.destination(other) == DumpDestination::Volume(volume))
                && scripts
                    .iter()
                    .any(|script| !has_velero(view, script) && !has_physical(view, script));
            check_shared_volume(view, &job.pod, volume, place.clone())
                .or_else(|| check_single_copy(view, job, job.pod.volume(volume), place).filter(|_| is_only_copy))
        }
        DumpDestination::Volume(_) | DumpDestination::Remote | DumpDestination::Unknown => None,
    }
}

/// Whether a patch among the files may give the workload other volumes.
fn may_be_patched(view: &View<'_>, workload: Object<'_>) -> bool {
    view.objects(workload.kind())
        .filter(|node| node.text("metadata.name") == workload.name())
        .count()
        > 1
        || objects_of_kind(view, "Kustomization").any(|list| view.span_text(list.node.span).contains("/volume"))
}

/// Whether the volumes of two pods are the same one.
fn is_same_volume(job: &WorkloadPod<'_, Node>, dumps: &str, server: &WorkloadPod<'_, Node>, data: &str) -> bool {
    const CLAIM: &str = "persistentVolumeClaim.claimName";
    let claim = job.volume(dumps).text(CLAIM);
    // The claims of a StatefulSet: `data-postgres-0`.
    let ordinal = claim.strip_prefix(&format!("{data}-{}-", server.name));
    std::ptr::eq(job.volume(dumps), server.volume(data))
        || !claim.is_empty() && server.volume(data).text(CLAIM) == claim
        || server.claim_template(data).is_some() && ordinal.is_some_and(|ordinal| ordinal.parse::<u32>().is_ok())
}

/// The finding where the database keeps its data on the same volume.
fn check_shared_volume(view: &View<'_>, pod: &WorkloadPod<'_, Node>, volume: &str, place: Place) -> Option<Diagnostic> {
    let workloads = view
        .workloads()
        .all
        .iter()
        .filter(|workload| workload.object.namespace() == pod.namespace);
    let server = workloads
        .flat_map(|workload| containers(workload.template))
        .filter_map(|container| view.server_in(container))
        .find(|server| {
            server
                .data_place()
                .lasting
                .iter()
                .any(|data| is_same_volume(pod, volume, &server.pod, data))
        })?;
    let database = Object {
        node: server.pod.object,
    };
    let mut finding = RULE
        .finding(place, "the backup is stored on the volume of the database")
        .also(database.place(), "the database keeps its data there")
        .because("the loss of the volume destroys both, and a full volume stops the database (R-BK-04)")
        .fix("write it to a volume of its own, and copy it to an object store");
    finding.level = Level::Warning;
    Some(finding)
}

/// The finding where all dumps of a CronJob lie on one volume of the cluster, from which nothing fetches them.
fn check_single_copy(view: &View<'_>, job: &BackupJob<'_, Node>, volume: &Node, place: Place) -> Option<Diagnostic> {
    let paths = [["persistentVolumeClaim", "claimName"], ["hostPath", "path"]];
    let (path, own) = paths.iter().find_map(|path| Some((path, text_at(volume, path)?)))?;
    let volumes = all_objects(view)
        .filter_map(Object::template)
        .flat_map(|pod| list_at(pod, &["spec", "volumes"]));
    let users = volumes.filter(|other| text_at(other, path) == Some(own)).count();
    if job.pod.kind != "CronJob" || users > 1 || job.containers.len() > 1 {
        return None;
    }
    let mut finding = RULE
        .finding(place, "all backups are stored in one place")
        .because(format!(
            "nothing in these files copies them from `{}`: they may be lost with the cluster (R-BK-04)",
            own.escape_debug()
        ))
        .fix("copy the dump to an object store, in another account or region");
    finding.level = Level::Info;
    Some(finding)
}
