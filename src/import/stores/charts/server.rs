//! The server of a store, with its names in the blueprint.

use serde_json::Value;

use crate::import::objects::{NamespaceObjects, array_or_empty};
use crate::import::stores::lasting_volumes::{LastingVolume, lasting_volumes};
use crate::import::workload::ImportedWorkload;
use crate::scan::stores::servers::{ServerPod, is_tool};

const MAX_PODS: u64 = 10_000;

pub(in crate::import) struct StoreServer<'a> {
    pub service: &'a str,
    pub workload: &'a ImportedWorkload,
    pub volumes: Vec<LastingVolume<'a>>,
    server: ServerPod<'a, Value>,
}

impl<'a> std::ops::Deref for StoreServer<'a> {
    type Target = ServerPod<'a, Value>;

    fn deref(&self) -> &Self::Target {
        &self.server
    }
}

impl<'a> StoreServer<'a> {
    pub(crate) fn find(
        objects: &NamespaceObjects<'a>,
        service: &'a str,
        workload: &'a ImportedWorkload,
    ) -> Option<Self> {
        if workload.fields.contains_key("job") || workload.kind == "DaemonSet" {
            return None;
        }
        // A server behind an application's container is a private sidecar, and the workload stays an application.
        let own_server = workload.rendered().and_then(|pod| pod.role.server());
        let is_first = |container: &&Value| match own_server {
            Some((_, name)) => container["name"] == name,
            None => !is_tool(*container),
        };
        let first = array_or_empty(&workload.pod["containers"]).iter().find(is_first)?;
        let server = ServerPod::read(workload.pod_in(objects), &objects.finder(), first)?;
        Some(Self {
            service,
            workload,
            volumes: lasting_volumes(objects, service, workload),
            server,
        })
    }

    pub(crate) fn pods(&self) -> u32 {
        let scaled = self
            .workload
            .fields
            .get("replicas")
            .and_then(|count| count.as_u64().or(count["min"].as_u64()));
        self.pod.object["spec"]["replicas"]
            .as_u64()
            .or(scaled)
            .unwrap_or(1)
            .min(MAX_PODS) as u32
    }

    /// The lasting volumes that may hold its data.
    pub(crate) fn data_volumes(&self) -> Vec<&LastingVolume<'a>> {
        let names = self.data_place().lasting;
        self.volumes
            .iter()
            .filter(|volume| names.contains(&volume.name))
            .collect()
    }
}
