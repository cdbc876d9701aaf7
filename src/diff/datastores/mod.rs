//! Decides what `--live` asks of running datastores, and compares the answers with the rendered output.
//!
//! An applied manifest does not show that a datastore follows it: pods wait for a restart, PVCs keep their size, and
//! the servers keep settings and a layout of their own.

mod evidence;
mod patroni;
mod pods;
mod redis;
mod rendered;

use std::collections::BTreeMap;

use self::evidence::PodEvidence;
use self::rendered::{DatastoreManifest, PodProgram, find_manifests};
use super::live_endpoints::{LiveEndpoints, kube_context};
use super::{Comparison, sentinel};
use crate::blueprint::Blueprint;
use crate::knowledge::shell::shell_word;
use crate::render::ArtifactSet;
use crate::state::datastores::{
    DatastoreAnswers, DatastoreQueries, OpenSlots, PodCommand, PodQuery, PodSurvey, ReadFailure,
};
use crate::state::{LiveKind, SourceError, State};

/// The datastores that one run reads.
pub(crate) struct DatastoreInspection<'a> {
    set: &'a ArtifactSet,
    manifests: Vec<DatastoreManifest<'a>>,
    pub queries: DatastoreQueries,
    /// Messages about regions whose Kubernetes cluster is unknown.
    pub unreached: Vec<String>,
}

/// The result of an inspection.
#[derive(Default)]
pub(crate) struct InspectedDatastores {
    pub comparison: Comparison,
    pub errors: Vec<SourceError>,
    /// The manifests whose datastores are compared, or are reported as not compared.
    pub covered: Vec<String>,
    /// The open slots on hosts, which are compared together with their layouts.
    pub open_slots: OpenSlots,
}

impl<'a> DatastoreInspection<'a> {
    pub(crate) fn new(
        blueprint: &'a Blueprint,
        set: &'a ArtifactSet,
        kinds: &[LiveKind],
        endpoints: &LiveEndpoints,
    ) -> Self {
        let mut manifests = find_manifests(blueprint, set);
        if !kinds.contains(&LiveKind::Kubernetes) {
            // Whoever gives the address of Patroni may have no kubeconfig.
            manifests.retain(|it| kinds.contains(&it.live_kind()) && !has_endpoint(set, it, endpoints));
        }

        let mut queries = DatastoreQueries::default();
        let mut unreached = Vec::new();
        for region in &blueprint.regions {
            let local: Vec<_> = manifests.iter().filter(|it| it.region == region.name).collect();
            if local.is_empty() {
                continue;
            }
            match kube_context(blueprint, set, region, endpoints) {
                Ok(context) => queries.regions.push(PodQuery {
                    region: region.name.clone(),
                    context,
                    namespace: blueprint.namespace.clone(),
                    // PVCs have only the labels of their StatefulSet's selector.
                    selector: format!("app.kubernetes.io/part-of={}", blueprint.name),
                    commands: local.into_iter().flat_map(read_commands).collect(),
                }),
                Err(why) => unreached.push(why),
            }
        }
        if kinds.contains(&LiveKind::Redis) {
            queries.sentinels = sentinel::host_queries(set);
        }
        Self {
            set,
            manifests,
            queries,
            unreached,
        }
    }

    /// Compares the answers. It is an error if a datastore of one of the `required` kinds was not read completely.
    pub(crate) fn compare(
        &self,
        state: &State,
        answers: DatastoreAnswers,
        required: &[LiveKind],
    ) -> InspectedDatastores {
        let mut all = InspectedDatastores::default();
        for query in &self.queries.regions {
            // The reader has reported a cluster that it could not reach.
            let Some(survey) = answers.regions.get(&query.region) else {
                continue;
            };
            for manifest in self.manifests.iter().filter(|it| it.region == query.region) {
                let mut evidence = PodEvidence {
                    survey,
                    kubectl: kubectl_command(query),
                    unread: BTreeMap::new(),
                };
                all.comparison
                    .add(self.compare_manifest(state, manifest, &mut evidence));
                all.report_unread(manifest, &evidence, required);
                all.covered.push(manifest.artifact.path.clone());
            }
        }
        all.comparison.add(sentinel::compare_hosts(self.set, &answers));
        all.comparison
            .add(super::patroni::compare_rest_members(self.set, &answers, &all.covered));
        all.open_slots = answers.open_slots;
        all
    }

    fn compare_manifest(
        &self,
        state: &State,
        manifest: &DatastoreManifest<'_>,
        evidence: &mut PodEvidence<'_>,
    ) -> Comparison {
        let mut all = match manifest.program {
            PodProgram::Patroni => patroni::compare_members(self.set, state, manifest, evidence),
            PodProgram::Redis(server) if server.spec.is_standalone() => {
                redis::compare_server(manifest, server, evidence)
            }
            PodProgram::Redis(datastore) => redis::compare_nodes(self.set, manifest, datastore, evidence),
            PodProgram::Etcd => Comparison::default(),
        };
        all.add(pods::compare_pods(manifest, evidence));
        all.add(pods::compare_claims(manifest, evidence));
        all
    }
}

impl InspectedDatastores {
    fn report_unread(&mut self, manifest: &DatastoreManifest<'_>, evidence: &PodEvidence<'_>, required: &[LiveKind]) {
        let PodSurvey {
            stateful_sets,
            pods,
            claims,
            ..
        } = evidence.survey;
        let mut unread = Vec::new();
        for (noun, listed) in [("revisions", stateful_sets), ("pods", pods), ("PVCs", claims)] {
            if let Err(failure) = listed {
                unread.push((format!("the {noun} of {}", manifest.artifact.path), failure));
            }
        }
        for (failure, pods) in &evidence.unread {
            let part = match manifest.program {
                PodProgram::Patroni | PodProgram::Etcd => "the dynamic configuration and the pending restarts",
                PodProgram::Redis(_) => "the settings and the layout",
            };
            let names: Vec<&str> = pods.iter().map(String::as_str).collect();
            unread.push((
                format!("{part} of {} in {}", names.join(", "), manifest.region),
                failure,
            ));
        }

        for (subject, failure) in unread {
            // A stopped container is a difference of its pod. An error would block the deployment that repairs it.
            let is_error = match failure {
                ReadFailure::Forbidden(_) | ReadFailure::NotRunning | ReadFailure::Simulated => false,
                ReadFailure::Failed(_) => true,
            };
            if !is_error && !required.contains(&manifest.live_kind()) {
                if matches!(failure, ReadFailure::Forbidden(_)) {
                    self.comparison.add_data_gap(&subject, &failure.to_string());
                } else {
                    self.comparison.add_gap(&subject, &failure.to_string());
                }
                continue;
            }

            let hint = match failure {
                ReadFailure::Forbidden(_) => "docs/diff.md lists the permissions that `--live` needs",
                ReadFailure::NotRunning | ReadFailure::Simulated | ReadFailure::Failed(_) => {
                    "check that the pods and their nodes are ready; raise `--timeout` to wait longer"
                }
            };
            let source = format!("kubernetes/{}", manifest.region);
            self.errors.push(SourceError::new(
                &source,
                format!("cannot read {subject}: {failure}"),
                hint,
            ));
        }
    }
}

fn read_commands(manifest: &DatastoreManifest<'_>) -> Vec<PodCommand> {
    match manifest.program {
        PodProgram::Patroni => patroni::read_commands(manifest),
        PodProgram::Redis(datastore) => redis::read_commands(manifest, datastore),
        PodProgram::Etcd => Vec::new(),
    }
}

/// Whether `--endpoint` names the REST API of the Patroni cluster that a manifest belongs to.
fn has_endpoint(set: &ArtifactSet, manifest: &DatastoreManifest<'_>, endpoints: &LiveEndpoints) -> bool {
    let is_given = |name: Option<String>| endpoints.contains_key(&(LiveKind::Patroni, name));
    super::patroni::rest_endpoints(set)
        .into_iter()
        .filter(|rest| rest.directory == manifest.directory)
        .any(|rest| is_given(None) || is_given(Some(rest.server.name)))
}

fn kubectl_command(query: &PodQuery) -> String {
    match &query.context {
        Some(context) => format!(
            "kubectl --context {} --namespace {}",
            shell_word(context),
            query.namespace
        ),
        None => format!("kubectl --namespace {}", query.namespace),
    }
}
