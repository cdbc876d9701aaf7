//! Finds the workloads that use a source.

use std::collections::BTreeSet;

use super::address::ConnectionPart;
use super::connections::{SourceConnection, find_connections, names_database_address};
use super::server::{POOLER_WORDS, SourceServer};
use super::variables::{ContainerInputs, ReadValue, read_containers};
use crate::blueprint::ItemRef;
use crate::import::draft::{Draft, ImportedStore};
use crate::import::objects::NamespaceObjects;
use crate::import::workload::ImportedWorkload;
use crate::knowledge::hosts::find_hosts;
use crate::knowledge::image::image_program;
use crate::knowledge::keys::has_word;
use crate::knowledge::setting::SettingName;
use crate::kubernetes::tree::ObjectTree;

pub(super) struct SourceClient {
    pub service: String,
    /// Its entries in `needs` that lead to the source.
    pub former_needs: Vec<String>,
    /// Whether those entries are mistaken, because it connects to another server.
    pub only_shares_secret: bool,
    pub containers: Vec<(ContainerInputs, Vec<SourceConnection>)>,
}

impl SourceClient {
    pub(super) fn connections(&self) -> impl Iterator<Item = &SourceConnection> {
        self.containers.iter().flat_map(|(_, connections)| connections)
    }

    pub(super) fn names_host(&self) -> bool {
        self.connections().any(|it| it.value(ConnectionPart::Host).is_some())
    }

    /// A Secret that two servers share gives a workload a need on both. Its visible settings show which one it uses.
    fn uses_another_server(&self, server: &SourceServer, other_hosts: &BTreeSet<&str>) -> bool {
        let mut has_address = false;
        for (container, connections) in &self.containers {
            let is_named = container
                .texts
                .iter()
                .any(|(setting, text)| server.is_named_in(setting, text));
            if is_named || container.has_hidden_variables || !connections.is_empty() {
                return false;
            }
            for (name, value) in &container.variables {
                let may_name_source = match &value.text {
                    Some(text) => server.is_named_in(&SettingName::Variable(name.clone()), text),
                    None => names_database_address(name),
                };
                if may_name_source {
                    return false;
                }
                let hosts = find_hosts(name, value.text.as_deref().unwrap_or_default());
                has_address |= hosts
                    .iter()
                    .any(|it| other_hosts.contains(it.host.split('.').next().unwrap_or_default()));
            }
        }
        has_address
    }

    pub(super) fn shows_postgres(&self) -> bool {
        let mut containers = self.containers.iter();
        containers.any(|(container, connections)| connections.iter().any(|it| it.shows_postgres(container)))
    }
}

fn needs_among(workload: &ImportedWorkload, references: &[String]) -> Vec<String> {
    let needs = workload.fields.get("needs");
    let is_needed = |reference: &&String| needs.is_some_and(|needs| needs.get(reference.as_str()).is_some());
    references.iter().filter(is_needed).cloned().collect()
}

/// A pooler counts as a part of the source, so `server` gains its hosts, and its clients are the source's.
pub(super) fn find_clients(
    objects: &NamespaceObjects<'_>,
    draft: &Draft<'_>,
    store: &ImportedStore,
    server: &mut SourceServer,
) -> Vec<SourceClient> {
    let mut references = vec![ItemRef::Store(&store.name).to_string()];
    references.extend(
        store
            .spec
            .services
            .iter()
            .map(|name| ItemRef::Service(name.as_str()).to_string()),
    );
    for (name, workload) in &draft.services {
        let program = image_program(workload.pod["containers"][0].text("image"));
        if has_word(program, POOLER_WORDS) && !needs_among(workload, &references).is_empty() {
            references.push(ItemRef::Service(name).to_string());
            server.hosts.extend(workload.addresses.clone());
        }
    }

    let others = draft
        .stores
        .iter()
        .filter(|it| it.name != store.name && it.spec.engine == store.spec.engine);
    let members = others
        .flat_map(|it| &it.spec.services)
        .filter_map(|name| draft.services.get(name.as_str()));
    let other_hosts = BTreeSet::from_iter(members.flat_map(|it| &it.addresses).map(String::as_str));

    let mut clients = Vec::new();
    for (name, workload) in &draft.services {
        let former_needs = needs_among(workload, &references);
        if former_needs.is_empty() || references.contains(&ItemRef::Service(name).to_string()) {
            continue;
        }
        let mut containers = Vec::new();
        for mut container in read_containers(objects, workload) {
            for value in container.variables.values_mut() {
                if let Some(text) = value.secret.as_ref().and_then(|key| server.operator_value(key)) {
                    *value = ReadValue::plain(&text);
                }
            }
            let connections = find_connections(&container, server);
            containers.push((container, connections));
        }
        // The main container goes first, because its variables cannot give way to those of another container.
        containers.sort_by_key(|(container, _)| !container.is_main);
        let mut client = SourceClient {
            service: (*name).to_owned(),
            former_needs,
            containers,
            only_shares_secret: false,
        };
        client.only_shares_secret = client.uses_another_server(server, &other_hosts);
        clients.push(client);
    }
    clients
}
