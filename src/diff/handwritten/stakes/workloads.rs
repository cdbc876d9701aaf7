//! The stakes in a workload that keeps running and has a lasting volume.

use serde_json::Value;

use crate::diff::handwritten::harmless::{DataStake, ValueEdit};
use crate::diff::handwritten::pods::{PersistentServer, read_lasting_pod};
use crate::diff::handwritten::stake_signs::{application_stake, is_backup_container};
use crate::knowledge::engines::KnownEngine;
use crate::knowledge::image::image_program;
use crate::knowledge::keys::{has_word, mentions_store, split_words};
use crate::kubernetes::data_hints::is_engine_name;
use crate::kubernetes::tree::ObjectTree;
use crate::scan::containers::{WorkloadPod, is_within};

/// The directories of a node that belong to its system, and not to an application.
const SYSTEM_DIRECTORIES: [&str; 8] = ["/dev", "/etc", "/lib", "/proc", "/run", "/sys", "/var/log", "/var/run"];

pub(crate) struct WorkloadStakes<'a> {
    old: WorkloadPod<'a, Value>,
    new: WorkloadPod<'a, Value>,
    is_datastore: bool,
}

impl<'a> WorkloadStakes<'a> {
    pub(crate) fn read(old: &'a Value, new: &'a Value) -> Option<Self> {
        let old = read_lasting_pod(old)?;
        let stakes = Vec::from_iter(containers(&old).filter_map(|it| container_stake(&old, it)));
        if stakes.is_empty() && !writes_data(&old) {
            return None;
        }
        Some(Self {
            old,
            new: read_lasting_pod(new)?,
            is_datastore: stakes.contains(&DataStake::Datastore),
        })
    }

    pub(crate) const fn overall(&self) -> DataStake {
        if self.is_datastore {
            DataStake::Datastore
        } else {
            DataStake::Volume
        }
    }

    pub(crate) fn stake_of(&self, edit: &ValueEdit<'_>) -> Option<DataStake> {
        let own = match edit.names[..] {
            [
                "spec",
                "template",
                "spec",
                list @ ("containers" | "initContainers"),
                name,
                ..,
            ] if !name.is_empty() => self.stake_in_container(edit, list, name),
            ["spec", "template", "spec", "volumes", name, ..] => self.stake_in_volume(name),
            _ if self.is_datastore => Some(DataStake::Datastore),
            _ => None,
        };
        own.or_else(|| application_stake(edit))
    }

    fn stake_in_container(&self, edit: &ValueEdit<'_>, list: &str, name: &str) -> Option<DataStake> {
        let [old, new] = [&self.old, &self.new].map(|pod| {
            let mut all = pod.spec[list].items().iter();
            all.find(|container| container["name"] == name).unwrap_or(&Value::Null)
        });
        if let Some(stake) = container_stake(&self.old, old) {
            return Some(stake);
        }
        let data_mount = data_mounts(&self.old, old).chain(data_mounts(&self.new, new)).next();
        if self.is_datastore && list == "initContainers" && data_mount.is_some() {
            return Some(DataStake::Datastore);
        }

        // The program keeps its files in another directory from now on.
        let leaves_directory = |setting: &ValueEdit<'_>| {
            let path = setting.before.text("");
            let mut mounts = data_mounts(&self.old, old);
            let is_on_volume = mounts.any(|mount| !path.is_empty() && is_within(path, mount.text("mountPath")));
            is_on_volume && setting.after.is_set() && !self.moves_with_mount(setting, old, new)
        };
        let loses_access = match edit.names[..] {
            [.., "volumeMounts", mount, "readOnly"] => {
                data_mounts(&self.old, old).any(|it| mount.split(':').next() == it["mountPath"].as_str())
            }
            [.., "env", _, "value"] | [.., "args" | "command"] => edit.changes_setting(&leaves_directory),
            _ => false,
        };
        loses_access.then_some(DataStake::Volume)
    }

    /// Whether a setting names the same directory of the volume as before, at the new path of its mount.
    fn moves_with_mount(&self, edit: &ValueEdit<'_>, old: &'a Value, new: &'a Value) -> bool {
        let below = |pod: &WorkloadPod<'a, Value>, container: &'a Value, path: &Value| {
            let mut mounts = data_mounts(pod, container);
            let rest = mounts.find_map(|mount| path.text("").strip_prefix(mount.text("mountPath")));
            rest.map(|rest| rest.trim_matches('/').to_owned())
        };
        below(&self.old, old, edit.before) == below(&self.new, new, edit.after)
    }

    fn stake_in_volume(&self, name: &str) -> Option<DataStake> {
        // A renamed volume has the same source.
        let source = |volume: &'a Value| Vec::from_iter(volume.entries().filter(|(key, _)| *key != "name"));
        let old_source = source(self.old.volume(name));
        let mut volumes = self.new.spec["volumes"].items().iter();
        if volumes.any(|volume| source(volume) == old_source) {
            return None;
        }
        containers(&self.old).find_map(|container| {
            let mut mounts = container["volumeMounts"].items().iter();
            mounts.find(|mount| mount["name"] == name)?;
            let is_written = data_mounts(&self.old, container).any(|mount| mount["name"] == name);
            container_stake(&self.old, container).or(is_written.then_some(DataStake::Volume))
        })
    }
}

/// The pods of a DaemonSet only mount the directories of their nodes.
pub(crate) fn writes_data(pod: &WorkloadPod<'_, Value>) -> bool {
    pod.kind != "DaemonSet" && containers(pod).any(|container| data_mounts(pod, container).next().is_some())
}

fn containers<'a>(pod: &WorkloadPod<'a, Value>) -> impl Iterator<Item = &'a Value> + use<'a> {
    let spec = pod.spec;
    spec["containers"].items().iter().chain(spec["initContainers"].items())
}

/// The mounts through which a container writes to a lasting volume.
fn data_mounts<'p, 'a>(
    pod: &'p WorkloadPod<'a, Value>,
    container: &'a Value,
) -> impl Iterator<Item = &'a Value> + use<'p, 'a> {
    container["volumeMounts"].items().iter().filter(move |mount| {
        let node_path = pod.volume(mount.text("name")).text("hostPath.path");
        let is_of_system = node_path == "/" || SYSTEM_DIRECTORIES.iter().any(|it| is_within(node_path, it));
        mount["readOnly"] != true && pod.outlives_pod(mount.text("name")) && !is_of_system
    })
}

/// The stake of a container that serves data from a lasting volume, or that takes backups.
pub(super) fn container_stake<'a>(pod: &WorkloadPod<'a, Value>, container: &'a Value) -> Option<DataStake> {
    read_lasting_pod(pod.object)?;
    let is_server = if KnownEngine::from_image(container.text("image")).is_some() {
        let mut servers = PersistentServer::find_all(pod).into_iter();
        servers.any(|server| std::ptr::eq(server.container, container))
    } else {
        is_named_after_engine(pod, container) && data_mounts(pod, container).next().is_some()
    };
    if is_server {
        Some(DataStake::Datastore)
    } else {
        is_backup_container(container).then_some(DataStake::Backup)
    }
}

/// Knows the engines outside the catalog, and the images that people build for themselves, such as `shop-postgres`.
fn is_named_after_engine(pod: &WorkloadPod<'_, Value>, container: &Value) -> bool {
    const CLIENT_WORDS: &str = "admin client commander console exporter express insight operator proxy ui";
    let program = image_program(container.text("image"));
    // The names of applications end in `db` too, but those rarely run as a StatefulSet.
    let is_engine = |word: &String| {
        let is_certain = pod.kind == "StatefulSet" || !word.ends_with("db") || mentions_store(word);
        is_engine_name(word) && is_certain
    };
    !has_word(program, CLIENT_WORDS) && split_words(program).iter().any(is_engine)
}

/// The stake of a container whose settings may be those of a datastore: an init container often completes them.
pub(super) fn reader_stake<'a>(pod: &WorkloadPod<'a, Value>, container: &'a Value) -> Option<DataStake> {
    let is_initial = pod.spec["initContainers"]
        .items()
        .iter()
        .any(|it| std::ptr::eq(it, container));
    let has_server = || containers(pod).any(|it| container_stake(pod, it) == Some(DataStake::Datastore));
    container_stake(pod, container).or_else(|| (is_initial && has_server()).then_some(DataStake::Datastore))
}
