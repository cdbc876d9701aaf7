//! Follows each dump of a job to the place that keeps it.

pub(crate) mod cleanup;
pub(crate) mod databases;
pub(crate) mod steps;

use steps::{JobStep, absolute_path, read_steps};

use super::containers::{ContainerView, WorkloadPod};
use crate::kubernetes::tree::ObjectTree;

const COPYING_PROGRAMS: &[&str] = &[
    "cp", "mv", "rsync", "tar", "cat", "awk", "grep", "sed", "gzip", "zstd", "xz", "bzip2", "gpg", "age", "openssl",
];

#[derive(PartialEq, Eq)]
pub(crate) enum DumpDestination<'v> {
    Remote,
    /// A volume that outlives the pod.
    Volume(&'v str),
    /// This file, which ends with the pod.
    Pod(String),
    Unknown,
}

pub(crate) struct BackupJob<'v, T> {
    pub pod: WorkloadPod<'v, T>,
    /// With the init containers.
    pub containers: &'v [ContainerView<'v, T>],
    pub steps: Vec<JobStep<'v, T>>,
}

impl<'v, T: ObjectTree> BackupJob<'v, T> {
    pub(crate) fn read(pod: WorkloadPod<'v, T>, containers: &'v [ContainerView<'v, T>]) -> Self {
        Self {
            pod,
            containers,
            steps: containers.iter().flat_map(read_steps).collect(),
        }
    }

    /// The safest place that the dump of a step reaches.
    pub(crate) fn destination(&self, at: usize) -> DumpDestination<'v> {
        let step = &self.steps[at];
        let Some(dump) = &step.dump else {
            return DumpDestination::Unknown;
        };
        let Some(path) = &dump.path else {
            return DumpDestination::Remote;
        };
        let file = absolute_path(&step.directory, path);
        let mut copies = vec![(step, file.clone())];
        for next in &self.steps[at + 1..] {
            if !copies.iter().any(|(writer, file)| next.reads(writer, file)) {
                continue;
            }
            if next.is_sending() {
                return DumpDestination::Remote;
            }
            if COPYING_PROGRAMS.contains(&next.program()) {
                copies.extend(next.paths().map(|path| (next, path)));
            }
        }
        let mut volumes = copies.iter().filter_map(|(writer, file)| writer.view.volume_at(file));
        if let Some(volume) = volumes.find(|name| self.pod.outlives_pod(name)) {
            return DumpDestination::Volume(volume);
        }
        copies.push((step, absolute_path(&step.directory, &dump.certain_path)));
        // The path of an option lies on the machine on which the dump runs.
        let is_elsewhere = matches!(step.program(), "docker" | "kubectl" | "oc" | "podman" | "ssh");
        let mut commands = self
            .steps
            .iter()
            .enumerate()
            .filter(|(_, other)| std::ptr::eq(other.view, step.view));
        let may_upload = commands.any(|(index, other)| other.is_sending() || index > at && !other.is_local);
        if is_elsewhere
            || may_upload
            || copies
                .iter()
                .any(|(writer, file)| self.may_outlive_pod(writer.view, file))
        {
            return DumpDestination::Unknown;
        }
        DumpDestination::Pod(file)
    }

    /// Whether a variable may put a file on a lasting volume, or another container may fetch it.
    fn may_outlive_pod(&self, writer: &ContainerView<'v, T>, file: &str) -> bool {
        let may_lie_on = |path: &str| {
            file.find(['$', '`'])
                .is_some_and(|open| path.starts_with(&file[..open]))
        };
        let mut volumes = writer
            .mounts()
            .filter(|(name, path)| may_lie_on(path) || writer.volume_at(file) == Some(name));
        volumes.any(|(volume, _)| {
            let mut others = self.containers.iter().filter(|other| !std::ptr::eq(*other, writer));
            self.pod.outlives_pod(volume)
                || !self.pod.volume(volume).is_set()
                || others.any(|other| other.mounts().any(|(name, _)| name == volume) && !self.stays_local(other))
        })
    }

    /// Whether the sources show the commands of a container, and none of them can send a file away.
    pub(crate) fn stays_local(&self, container: &ContainerView<'v, T>) -> bool {
        let mut steps = self
            .steps
            .iter()
            .filter(|step| std::ptr::eq(step.view, container))
            .peekable();
        steps.peek().is_some() && steps.all(|step| step.is_local)
    }
}
