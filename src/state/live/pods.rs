//! Lists the pods and PVCs of datastores, and runs commands in those pods through the API server.
//!
//! A command reaches its server on loopback with the pod's own credentials. So no NetworkPolicy is in the way, and
//! hagen reads no Secret.

use futures_util::{StreamExt as _, future, stream};
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::{PersistentVolumeClaim, Pod};
use kube::api::{Api, ApiResource, AttachParams, DynamicObject};
use serde_json::Value;
use tokio::io::{AsyncRead, AsyncReadExt as _};

use super::super::datastores::{
    ListedObjects, POD_OF_DEPLOYMENT, PodCommand, PodQuery, PodSurvey, ReadFailure, find_pod,
};
use super::kubernetes::{ClusterReader, DiscoveredKind, error_message, is_code};
use crate::kubernetes::tree::{array_or_empty, str_or_empty};

/// Each command holds a connection through the API server to a kubelet.
const MAX_CONCURRENT_COMMANDS: usize = 8;
const MAX_OUTPUT_BYTES: u64 = 4 << 20;

pub(super) async fn survey_pods(reader: &ClusterReader, query: &PodQuery) -> PodSurvey {
    let (stateful_sets, pods, claims) = future::join3(
        list_by_name(reader, query, ApiResource::erase::<StatefulSet>(&())),
        list_by_name(reader, query, ApiResource::erase::<Pod>(&())),
        list_by_name(reader, query, ApiResource::erase::<PersistentVolumeClaim>(&())),
    )
    .await;

    let runner = PodCommandRunner {
        reader,
        namespace: &query.namespace,
        pods: &pods,
    };
    let outputs = stream::iter(&query.commands)
        .map(async |command| ((command.pod.clone(), command.container), runner.run(command).await))
        .buffer_unordered(MAX_CONCURRENT_COMMANDS)
        .collect()
        .await;
    PodSurvey {
        stateful_sets,
        pods,
        claims,
        outputs,
    }
}

async fn list_by_name(reader: &ClusterReader, query: &PodQuery, resource: ApiResource) -> ListedObjects {
    let api = Api::<DynamicObject>::namespaced_with(reader.client.clone(), &query.namespace, &resource);
    let kind = DiscoveredKind {
        resource,
        namespaced: true,
    };
    let with_name = |object: Value| (str_or_empty(&object["metadata"]["name"]).to_owned(), object);
    match reader.list_paginated(&api, &kind, &query.selector).await {
        Ok(objects) => Ok(objects.into_iter().map(with_name).collect()),
        Err(error) if is_code(&error, 403) => Err(ReadFailure::Forbidden(format!(
            "`list` on `{}` in the namespace {}",
            kind.resource.plural, query.namespace
        ))),
        Err(error) => Err(ReadFailure::Failed(error_message(&error))),
    }
}

struct PodCommandRunner<'a> {
    reader: &'a ClusterReader,
    namespace: &'a str,
    pods: &'a ListedObjects,
}

impl PodCommandRunner<'_> {
    async fn run(&self, command: &PodCommand) -> Result<String, ReadFailure> {
        let name = match self.pods {
            Ok(pods) => {
                let pod = find_pod(pods, &command.pod).ok_or(ReadFailure::NotRunning)?;
                check_container(pod, command.container)?;
                str_or_empty(&pod["metadata"]["name"])
            }
            Err(failure) if command.pod.starts_with(POD_OF_DEPLOYMENT) => return Err(failure.clone()),
            // Without the list of pods, only the attempt shows whether the container runs.
            Err(_) => &command.pod,
        };

        let api = Api::<Pod>::namespaced(self.reader.client.clone(), self.namespace);
        match self.reader.request(|| execute(&api, name, command)).await {
            Ok(outcome) => outcome,
            // A WebSocket starts with GET. Newer API servers also ask for `create`, as they do of kubectl.
            Err(error) if is_code(&error, 403) => Err(ReadFailure::Forbidden(format!(
                "`get` and `create` on `pods/exec` in the namespace {}",
                self.namespace
            ))),
            Err(error) => Err(ReadFailure::Failed(error_message(&error))),
        }
    }
}

fn check_container(pod: &Value, name: &str) -> Result<(), ReadFailure> {
    let running = array_or_empty(&pod["status"]["containerStatuses"])
        .iter()
        .find(|status| status["name"] == name && status["state"]["running"].is_object());
    match running {
        Some(status) if status["containerID"].is_string() => Ok(()),
        Some(_) => Err(ReadFailure::Simulated),
        None => Err(ReadFailure::NotRunning),
    }
}

/// The outer error is that of the request, and the inner error is that of the command.
async fn execute(api: &Api<Pod>, pod: &str, command: &PodCommand) -> Result<Result<String, ReadFailure>, kube::Error> {
    let params = AttachParams::default().container(command.container);
    let mut process = api.exec(pod, command.words.clone(), &params).await?;

    // Both streams share one connection, so a full buffer of either would block the other.
    let (stdout, stderr) = future::try_join(read_stream(process.stdout()), read_stream(process.stderr())).await?;
    let status = future::OptionFuture::from(process.take_status()).await.flatten();
    let Some(status) = status else {
        return Err(kube::Error::Service(
            "the connection closed before the command ended".into(),
        ));
    };
    if status.status.as_deref() == Some("Success") {
        return Ok(Ok(stdout));
    }

    let reason = stderr.lines().next().map(str::to_owned).or(status.message);
    Ok(Err(ReadFailure::Failed(
        reason.unwrap_or_else(|| "the command failed".to_owned()),
    )))
}

async fn read_stream(stream: Option<impl AsyncRead + Unpin>) -> Result<String, kube::Error> {
    let mut bytes = Vec::new();
    if let Some(stream) = stream {
        let mut limited = stream.take(MAX_OUTPUT_BYTES);
        limited.read_to_end(&mut bytes).await.map_err(kube::Error::ReadEvents)?;
        if limited.limit() == 0 {
            return Err(kube::Error::Service("the command prints more than 4 MiB".into()));
        }
    }
    Ok(String::from_utf8_lossy(&bytes).into_owned())
}
