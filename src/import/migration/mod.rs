//! Proposes an overlay that migrates each PostgreSQL outside CloudNativePG to a new cluster.
//!
//! It is no part of the blueprint, because it creates a database and needs a bucket that only the user knows.

mod address;
mod backups;
mod clients;
mod cluster;
mod connections;
mod patches;
pub(super) mod prospects;
mod server;
mod variables;

use std::collections::BTreeMap;

use serde_json::{Value, json};

use super::StatedFacts;
use super::draft::{Draft, ImportedStore};
use super::managed::Conversions;
use super::naming::unique_name;
use super::objects::NamespaceObjects;
use super::writing::CommentedYaml;
use crate::blueprint::ItemRef;
use crate::blueprint::credential::is_placeholder;
use crate::blueprint::raw::declared_stores::RunBy;
use crate::blueprint::region_names::UNNAMED_REGION;
use crate::kubernetes::tree::ObjectTree;
use clients::{SourceClient, find_clients};
use cluster::ProposedCluster;
use patches::ClientPatch;
use server::SourceServer;

const BUCKET: &str = "<bucket>";
const THROUGH_PROXY: &str = "its clients reach it through the Cloud SQL Auth Proxy or a connector";
const LEAVE_PROXY: &str = "give them the instance's private IP address and a password, which the migration needs";
const HEADER: [&str; 5] = [
    "Written by `hagen import`: an overlay that prepares the migration of PostgreSQL to CloudNativePG.",
    "1. Replace each value in angle brackets, check each ASSUMED comment, and do what the other comments say.",
    "2. Name this file after the blueprint in every command. Run `hagen check` and `hagen diff`, render, and apply.",
    "   The clients restart, and still use the source for as long as `migrateFrom` is set.",
    "3. Run `hagen recover plan` with `--migrate postgres.NAME`, as in docs/guides/migrate-from-bitnami.md.",
];

#[derive(Default)]
pub(crate) struct MigrationProposal {
    /// Empty if nothing is proposed.
    pub overlay: String,
    /// The keys of the new clusters.
    pub clusters: Vec<String>,
    /// The values that the user must fill in.
    pub placeholders: Vec<String>,
    /// What the command prints about each source.
    pub notes: Vec<String>,
}

impl MigrationProposal {
    /// The overlay as comments for the end of a blueprint, if it cannot have a file of its own.
    pub(crate) fn to_comments(&self) -> String {
        let mut out = CommentedYaml::default();
        out.push_line("");
        out.push_comment(
            0,
            "Save the following lines as a file of their own, without the first `# ` of each line.",
        );
        self.overlay.lines().for_each(|line| out.push_comment(0, line));
        out.into_text()
    }
}

struct MigratableStore<'a> {
    name: &'a str,
    server: SourceServer,
    clients: Vec<SourceClient>,
}

/// Returns `None` for another kind of datastore, and an error with the reason if this one cannot be migrated.
fn read_source<'a>(
    objects: &NamespaceObjects<'_>,
    draft: &Draft<'_>,
    store: &'a ImportedStore,
) -> Result<Option<MigratableStore<'a>>, String> {
    let is_postgres = store.spec.engine.as_deref() == Some("postgres");
    // `NAME-rw` is the Service of a CloudNativePG Cluster that the sources lack.
    let is_outside = store.called_host.as_ref().is_some_and(|host| !host.contains("-rw."));
    if store.spec.run_by == Some(RunBy::CloudnativePg) || !(is_postgres || is_outside) {
        return Ok(None);
    }

    let mut server = SourceServer::read(objects, draft, store)?;
    let clients = find_clients(objects, draft, store, &mut server);
    if !is_postgres && !clients.iter().any(SourceClient::shows_postgres) {
        // The clients of a proxy name 127.0.0.1, so nothing ties their settings to this instance or shows its engine.
        if server.is_cloud_sql() {
            return Err(format!(
                "{THROUGH_PROXY}. If it runs PostgreSQL, {LEAVE_PROXY}, and import again"
            ));
        }
        return Ok(None);
    }
    if server.is_cloud_sql() && !clients.iter().all(SourceClient::names_host) {
        server.notes.push(format!(
            "If {THROUGH_PROXY}, {LEAVE_PROXY}, and import again. `migrateFrom.host` must be that address too."
        ));
    }
    if clients.iter().all(|client| client.only_shares_secret) {
        if server.host.is_none() {
            return Err("no workload in the sources connects to it".to_owned());
        }
        server.notes.push(
            "hagen found no client of the source. Give each client a need on this cluster, and variables with \
             `from` and `text`."
                .to_owned(),
        );
    }
    if server.host.is_none() || objects.of_kind("NetworkPolicy").next().is_some() {
        server.notes.push(
            "ASSUMED: your own NetworkPolicies and firewalls let the new cluster reach the source, and the clients \
             reach the new cluster."
                .to_owned(),
        );
    }
    Ok(Some(MigratableStore {
        name: &store.name,
        server,
        clients,
    }))
}

/// A service as the blueprint has it.
fn written_service(draft: &Draft<'_>, conversions: &Conversions<'_>, name: &str) -> Value {
    if let Some(Ok(managed)) = conversions.get(name) {
        return json!(managed.fields);
    }
    let workload = &draft.services[name];
    let mut service = json!(workload.fields);
    service["adopted"] = json!(workload.rest);
    service
}

pub(super) fn propose_migrations(
    objects: &NamespaceObjects<'_>,
    draft: &Draft<'_>,
    conversions: &Conversions<'_>,
    stated: StatedFacts,
) -> MigrationProposal {
    let mut proposal = MigrationProposal::default();
    let mut sources = Vec::new();
    for store in &draft.stores {
        match read_source(objects, draft, store) {
            Ok(source) => sources.extend(source),
            Err(reason) => proposal
                .notes
                .push(format!("no migration is proposed for stores.{}: {reason}", store.name)),
        }
    }
    if sources.is_empty() {
        return proposal;
    }

    let mut out = CommentedYaml::default();
    HEADER.iter().for_each(|line| out.push_comment(0, line));
    out.push_line("apiVersion: hagen.dev/v1\nkind: Overlay");
    // A Cluster that is taken over gives the name of its store to an entry of `backup` and one of `postgres`.
    let destination = draft.store_name("databases");
    write_destination(&mut out, &destination, &draft.region);
    let backups = backups::propose_backups(&ItemRef::Backup(&destination).to_string(), stated);
    proposal.placeholders.push(BUCKET.to_owned());

    out.push_line("");
    out.push_comment(
        0,
        "Each cluster has hagen's defaults. Set `members`, `resources` and `parameters` for your load.",
    );
    backups.notes.iter().for_each(|note| out.push_paragraph(0, note));
    let is_single = sources.len() == 1;
    let mut stores = Value::Null;
    let mut patches = BTreeMap::new();
    for source in sources {
        // The source's own name will not do: the variables of a need `postgres.db` would replace a client's `DB_USER`.
        let wanted = if is_single {
            "main".to_owned()
        } else {
            format!("pg-{}", source.name)
        };
        let name = unique_name(&draft.store_name(&wanted), |name| {
            proposal.clusters.iter().any(|it| it == name)
        });
        let connections = Vec::from_iter(source.clients.iter().flat_map(SourceClient::connections));
        let cluster = ProposedCluster::new(name, source.server, &connections, &backups.fields);
        for client in &source.clients {
            let new_patch = || ClientPatch::new(written_service(draft, conversions, &client.service));
            patches
                .entry(client.service.clone())
                .or_insert_with(new_patch)
                .add_source(&cluster, client);
        }

        out.push_line(if proposal.clusters.is_empty() { "postgres:" } else { "" });
        out.push_comment(2, &format!("The source is stores.{}.", source.name));
        cluster.notes.iter().for_each(|note| out.push_paragraph(2, note));
        out.push_entry(2, &cluster.name, &cluster.fields);
        for text in cluster.fields["migrateFrom"]
            .entries()
            .filter_map(|(_, value)| value.as_str())
        {
            if is_placeholder(text) && !proposal.placeholders.iter().any(|known| known == text) {
                proposal.placeholders.push(text.to_owned());
            }
        }
        proposal.notes.push(format!(
            "a migration of stores.{} to postgres.{} is proposed",
            source.name, cluster.name
        ));
        if let Some(url) = cluster.outside_url() {
            stores[source.name]["url"] = url.into();
        }
        proposal.clusters.push(cluster.name);
    }

    if stores.is_set() {
        out.push_line("");
        out.push_comment(
            0,
            "hagen finds the entry of a source by the address in `migrateFrom`, so keep both equal.",
        );
        out.push_entry(0, "stores", &stores);
    }
    for (at, (name, patch)) in patches.iter().enumerate() {
        out.push_line(if at == 0 { "\nservices:" } else { "" });
        patch.notes.iter().for_each(|note| out.push_paragraph(2, note));
        out.push_entry(2, name, &patch.fields);
    }
    proposal.overlay = out.into_text();
    proposal
}

fn write_destination(out: &mut CommentedYaml, name: &str, region: &str) {
    let region = if region == UNNAMED_REGION { "us-east-1" } else { region };
    out.push_line("");
    out.push_paragraph(
        0,
        &format!(
            "ASSUMED: the bucket for the backups is at Amazon S3 in {region}, and encrypts its objects. Otherwise set \
             `kind`, `region`, `endpoint` or `encryption`. Before you apply, create the Secret with its access key, \
             or replace both keys with `workloadIdentity`."
        ),
    );
    let secret = format!("backup-{name}");
    let destination = json!({
        "kind": "s3",
        "bucket": BUCKET,
        "region": region,
        "accessKey": {"secret": secret, "key": "access-key"},
        "secretKey": {"secret": secret, "key": "secret-key"},
    });
    out.push_entry(0, "backup", &json!({name: destination}));
}
