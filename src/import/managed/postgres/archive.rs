//! Converts the Barman archive of a Cluster into `backup`, with the same path and server name.

use serde_json::{Value, json};

use super::destination::take_destination;
use super::in_tree::{describe_renamed_metrics, list_imported_variables};
use super::takeover::ClusterTakeover;
use super::written::WrittenObject;
use crate::blueprint::ItemRef;
use crate::blueprint::cloudnative::{OPERATOR_ARCHIVE_TIMEOUT, PLUGIN};
use crate::blueprint::units::Duration;
use crate::import::draft::ImportedStore;
use crate::import::managed::conversion::Misfit;
use crate::import::objects::NamespaceObjects;
use crate::import::strip_defaults::{JsonFields, insert_nonempty, take_if, take_map};
use crate::knowledge::quantities::postgres_time;
use crate::kubernetes::tree::ObjectTree;

/// An archive as the plugin describes it.
struct BarmanArchive {
    /// The name of the ObjectStore that hagen renders.
    name: String,
    store: WrittenObject,
    server: Option<Value>,
}

/// Whether an entry of `plugins` archives. The operator passes WAL to it even without `isWALArchiver`.
fn is_barman_archiver(plugin: &Value) -> bool {
    plugin["name"] == PLUGIN && plugin["enabled"] != false && plugin.at("parameters.barmanObjectName").is_set()
}

/// The number of Clusters that archive to an ObjectStore.
fn count_archivers(objects: &NamespaceObjects<'_>, store: &str) -> usize {
    objects
        .of_kind("Cluster")
        .flat_map(|(_, cluster)| cluster.at("spec.plugins").items())
        .filter(|plugin| is_barman_archiver(plugin) && plugin.text("parameters.barmanObjectName") == store)
        .count()
}

impl ClusterTakeover {
    pub(super) fn convert_archive(
        &mut self,
        objects: &NamespaceObjects<'_>,
        store: &ImportedStore,
        region: &str,
    ) -> Result<(), Misfit> {
        let mut rest = take_map(&mut self.spec, "backup");
        let in_tree = take_map(&mut rest, "barmanObjectStore");
        let retention = rest.shift_remove("retentionPolicy").filter(|policy| policy != "");
        insert_nonempty(&mut self.spec, "backup", rest);

        let is_in_tree = !in_tree.is_empty();
        if retention.is_some() && !is_in_tree {
            self.note("`spec.backup.retentionPolicy` is left out, because only in-tree Barman reads it.");
        }
        let mut archive = if is_in_tree {
            self.switch_to_plugin(objects, in_tree, retention)?
        } else if let Some(plugin) = self.take_archiver() {
            self.read_object_store(objects, &plugin)?
        } else {
            return Ok(());
        };

        let mut configuration = take_map(&mut archive.store.spec, "configuration");
        let (destination, path) = take_destination(&mut configuration)?;
        insert_nonempty(&mut archive.store.spec, "configuration", configuration);
        self.destination = destination;
        let bucket_region = store.spec.backups.get("archive").and_then(|it| it.region.clone());
        insert_nonempty(&mut self.destination, "region", bucket_region);

        // hagen renders days, so a policy in weeks or months stays in the block.
        let in_days = |policy: &Value| policy.as_str()?.ends_with('d').then(|| policy.clone());
        let retention = take_if(&mut archive.store.spec, "retentionPolicy", in_days);
        let server = archive.server.filter(|name| name != "").unwrap_or(json!(self.name));
        let mut backup = JsonFields::new();
        insert_nonempty(&mut backup, "full", self.convert_schedule(objects, is_in_tree)?);
        insert_nonempty(&mut backup, "retention", retention);
        insert_nonempty(
            &mut backup,
            "archiveTimeout",
            self.archive_timeout().map(|it| it.to_string()),
        );
        insert_nonempty(&mut backup, "to", json!([ItemRef::Backup(&store.name).to_string()]));
        insert_nonempty(&mut backup, "path", path);
        insert_nonempty(&mut backup, "serverNames", json!({(region): server}));
        insert_nonempty(&mut self.fields, "backup", backup);
        self.object_store = archive.store.into_block(&archive.name);
        Ok(())
    }

    /// A written parameter stays in `parameters` too, which keeps its spelling.
    fn archive_timeout(&self) -> Option<Duration> {
        match self
            .fields
            .get("parameters")
            .and_then(|all| all["archive_timeout"].as_str())
        {
            Some(written) => postgres_time(written, 1000)?.ok().filter(|time| time.secs() > 0),
            None => Some(OPERATOR_ARCHIVE_TIMEOUT),
        }
    }

    fn take_archiver(&mut self) -> Option<Value> {
        let plugins = self.spec.get_mut("plugins")?.as_array_mut()?;
        let at = plugins.iter().position(is_barman_archiver)?;
        // `backup` would set this field, after which the operator fails to archive while the plugin is missing.
        if plugins[at]["isWALArchiver"] != true {
            self.warn(
                "Its archive stays yours, and gets no guided restore, because the Barman Cloud plugin lacks \
                 `isWALArchiver: true`. Set that field, and import again.",
            );
            return None;
        }
        let archiver = plugins.remove(at);
        if plugins.is_empty() {
            self.spec.shift_remove("plugins");
        }
        Some(archiver)
    }

    fn switch_to_plugin(
        &mut self,
        objects: &NamespaceObjects<'_>,
        mut configuration: JsonFields,
        retention: Option<Value>,
    ) -> Result<BarmanArchive, Misfit> {
        let plugins = self.spec.get("plugins").unwrap_or(&Value::Null).items();
        if plugins.iter().any(|plugin| plugin["name"] == PLUGIN) {
            let reason = "it has both `backup.barmanObjectStore` and the Barman Cloud plugin; remove one of them";
            return Err(Misfit(reason.to_owned()));
        }
        self.warn(
            "Install the Barman Cloud plugin before you apply this, or reconciliation and archiving stop. The plugin \
             replaces in-tree Barman and continues the same archive. The first apply restarts the instances, and the \
             primary restarts without a switchover.",
        );
        self.warn(
            "Before that apply, run the `kubectl patch` in docs/guides/take-over-cloudnative-pg.md, which lets hagen \
             remove `backup.barmanObjectStore`. Do not remove the field yourself: the operator would discard WAL.",
        );

        self.warn(&describe_renamed_metrics(objects));

        let server = configuration.shift_remove("serverName");
        let mut store = WrittenObject {
            metadata: JsonFields::new(),
            spec: JsonFields::new(),
        };
        insert_nonempty(&mut store.spec, "configuration", configuration);
        insert_nonempty(&mut store.spec, "retentionPolicy", retention);
        let variables = list_imported_variables(objects, self.spec.get("envFrom").unwrap_or(&Value::Null))?;
        if !variables.is_empty() {
            self.note(
                "The plugin does not read `spec.envFrom`, so `instanceSidecarConfiguration.env` lists the keys of \
                 those objects. Add any later key to that list.",
            );
            insert_nonempty(
                &mut store.spec,
                "instanceSidecarConfiguration",
                json!({"env": variables}),
            );
        }
        let name = self.free_name(objects, "ObjectStore");
        Ok(BarmanArchive { name, store, server })
    }

    fn read_object_store(&mut self, objects: &NamespaceObjects<'_>, plugin: &Value) -> Result<BarmanArchive, Misfit> {
        let parameters = &plugin["parameters"];
        let mut keys = parameters.entries().map(|(key, _)| key);
        if let Some(key) = keys.find(|key| !["barmanObjectName", "serverName"].contains(key)) {
            return Err(Misfit(format!(
                "hagen cannot render the parameter `{key}` of the Barman Cloud plugin; remove it from `spec.plugins`"
            )));
        }
        let original = parameters.text("barmanObjectName");
        let object = objects.find("ObjectStore", original);
        if object.is_null() {
            return Err(Misfit(format!(
                "the sources lack its ObjectStore {original}; add it, and import again"
            )));
        }
        let store = WrittenObject::read(objects, "ObjectStore", original)?;

        let mut name = original.to_owned();
        if count_archivers(objects, original) > 1 {
            name = self.free_name(objects, "ObjectStore");
            self.warn(&format!(
                "Several Clusters share the ObjectStore {original}, so this Cluster gets a copy named {name}, with the \
                 same archive."
            ));
            if object.at("spec.configuration.endpointCA").is_set() {
                self.warn("The first apply restarts the instances, because they mount `endpointCA` under that name.");
            }
        } else {
            self.objects.push(("ObjectStore", name.clone()));
        }
        let server = parameters.get("serverName").cloned();
        Ok(BarmanArchive { name, store, server })
    }
}
