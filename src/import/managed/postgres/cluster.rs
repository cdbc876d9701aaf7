//! Moves the values of a Cluster that have a field out of its `spec`. The rest becomes the `kubernetes` block.

use serde_json::{Value, json};

use super::takeover::ClusterTakeover;
use super::written::WrittenObject;
use crate::blueprint::cloudnative::{FENCED, PASSWORD};
use crate::blueprint::names::{ARGO_WAVE, MANAGED_BY};
use crate::blueprint::raw::cluster_spec::KeptGroup;
use crate::blueprint::units::Bytes;
use crate::import::draft::ImportedStore;
use crate::import::managed::conversion::Misfit;
use crate::import::managed::observed::observed_fields;
use crate::import::naming::is_name;
use crate::import::objects::{NamespaceObjects, str_or_empty};
use crate::import::strip_defaults::{JsonFields, insert_nonempty, take_if, take_map};
use crate::knowledge::image::ImageName;
use crate::kubernetes::requests::quantity;
use crate::kubernetes::tree::ObjectTree;

const LIBRARIES: &str = "shared_preload_libraries";
const OLDEST_VERSION: u64 = 13;

pub(super) fn convert_cluster(
    objects: &NamespaceObjects<'_>,
    store: &ImportedStore,
    region: &str,
) -> Result<ClusterTakeover, Misfit> {
    let name = store.object.as_deref().unwrap_or_default();
    let cluster = objects.find("Cluster", name);
    check_state(cluster)?;
    if let Some(reason) = &store.spec.refused {
        return Err(Misfit(reason.clone()));
    }
    if store.shares_archive {
        let reason = "another Cluster writes to the same archive; give each its own `serverName`, and import again";
        return Err(Misfit(reason.to_owned()));
    }
    let written = WrittenObject::read(objects, "Cluster", name)?;
    let mut takeover = ClusterTakeover {
        name: name.to_owned(),
        objects: vec![("Cluster", name.to_owned())],
        notes: store.notes.clone(),
        spec: written.spec,
        ..ClusterTakeover::default()
    };

    if objects.cluster.scope.is_assumed {
        takeover.warn(
            "The sources name no namespace, so hagen assumes `default`. If the Cluster runs elsewhere, import again \
             with `--namespace`. Otherwise the apply creates a second, empty Cluster with the same archive.",
        );
    }
    takeover.convert_instances();
    takeover.convert_image(cluster)?;
    takeover.convert_storage(cluster)?;
    takeover.convert_login()?;
    takeover.convert_parameters()?;
    takeover.convert_archive(objects, store, region)?;
    if cluster["metadata"]["annotations"][ARGO_WAVE].is_string() {
        takeover.note("Its sync wave is left out, because hagen orders a release by `job.before`.");
    }

    let keep = [KeptGroup::Pods, KeptGroup::Settings, KeptGroup::Network];
    let mut block = JsonFields::new();
    takeover.spec.sort_keys();
    insert_nonempty(&mut block, "keep", json!(keep));
    insert_nonempty(&mut block, "metadata", written.metadata);
    insert_nonempty(&mut block, "spec", takeover.spec.clone());
    insert_nonempty(&mut block, "objectStore", takeover.object_store.clone());
    insert_nonempty(&mut block, "scheduledBackup", takeover.scheduled_backup.clone());
    block.extend(observed_fields(
        objects,
        store,
        cluster,
        !takeover.destination.is_empty(),
    ));
    insert_nonempty(&mut takeover.fields, "kubernetes", block);
    Ok(takeover)
}

fn check_state(cluster: &Value) -> Result<(), Misfit> {
    let annotation = |key: &str| str_or_empty(&cluster["metadata"]["annotations"][key]);
    let reason = if cluster["metadata"]["labels"][MANAGED_BY] == "hagen" {
        "hagen already renders it; copy its entry from that blueprint"
    } else if cluster.at("spec.replica.enabled") == false {
        "it was promoted from a replica cluster; remove `spec.replica`, and import again"
    } else if cluster.at("spec.replica").is_set() {
        "it is a replica cluster or part of a distributed topology, whose other Clusters hagen does not render"
    } else if annotation("cnpg.io/hibernation") == "on" {
        "it is hibernated; start it, and import again"
    } else if annotation(FENCED).contains('"') {
        "it has fenced instances, which every apply would stop again; lift the fence, and import again"
    } else if annotation("cnpg.io/reconciliationLoop") == "disabled" {
        "its operator ignores it; remove the annotation `cnpg.io/reconciliationLoop`, and import again"
    } else if !is_name(cluster.text("metadata.name")) {
        "its name is not a DNS label of at most 40 characters"
    } else {
        return Ok(());
    };
    Err(Misfit(reason.to_owned()))
}

/// Whether the language can spell a name of PostgreSQL. Any other name stays in the block.
fn is_lower_case_name(name: &str, separator: char) -> bool {
    let is_letter = |c: char| c.is_ascii_lowercase() || c == '_';
    name.starts_with(is_letter)
        && name
            .chars()
            .all(|c| is_letter(c) || c.is_ascii_digit() || c == separator)
}

impl ClusterTakeover {
    fn convert_instances(&mut self) {
        let members = self.spec.shift_remove("instances").unwrap_or(json!(1));
        insert_nonempty(&mut self.fields, "manager", "cloudnative-pg");
        insert_nonempty(&mut self.fields, "instance", json!({"id": self.name}));
        insert_nonempty(&mut self.fields, "members", members);
        insert_nonempty(&mut self.fields, "pool", json!({"kind": "none"}));
    }

    fn convert_image(&mut self, cluster: &Value) -> Result<(), Misfit> {
        let image = self.spec.shift_remove("imageName").filter(|image| image != "");
        let tag = ImageName::parse(cluster.text("spec.imageName")).tag;
        let digits = tag.split(|c: char| !c.is_ascii_digit()).next().unwrap_or_default();
        let of_catalog = cluster.at("spec.imageCatalogRef.major").as_u64();
        match of_catalog.or(digits.parse().ok()) {
            Some(version @ ..OLDEST_VERSION) => {
                return Err(Misfit(format!(
                    "it runs PostgreSQL {version}; upgrade it to {OLDEST_VERSION} or later"
                )));
            }
            Some(version) => insert_nonempty(&mut self.fields, "version", version),
            None if image.is_some() => {
                let reason = "its image has no tag that starts with the version of PostgreSQL; add one to `imageName`";
                return Err(Misfit(reason.to_owned()));
            }
            None => self.warn(
                "The version of PostgreSQL is unknown, because the manifest names no image or catalog. Set `version` \
                 and `image` from `spec.imageName` of the live Cluster; a restore needs both.",
            ),
        }
        insert_nonempty(&mut self.fields, "image", image);
        Ok(())
    }

    fn convert_storage(&mut self, cluster: &Value) -> Result<(), Misfit> {
        let size = quantity(cluster.at("spec.storage.size"));
        let request = quantity(cluster.at("spec.storage.pvcTemplate.resources.requests.storage"));
        let Some(billionths) = size.or(request) else {
            let reason = "the sources do not show the size of its volumes; import the live Cluster";
            return Err(Misfit(reason.to_owned()));
        };
        let bytes = u64::try_from(billionths / 1_000_000_000).unwrap_or_default();
        if i128::from(bytes) * 1_000_000_000 != billionths {
            let reason = "the size of its volumes is no whole number of bytes; round it up to whole `Mi`";
            return Err(Misfit(reason.to_owned()));
        }

        let mut rest = take_map(&mut self.spec, "storage");
        // hagen renders no size that equals the template's request, so only the block can keep it.
        if size != request {
            rest.shift_remove("size");
        }
        let class = take_if(&mut rest, "storageClass", |class| (class != "").then(|| class.clone()));
        let mut storage = JsonFields::new();
        insert_nonempty(&mut storage, "size", Bytes::new(bytes).to_string());
        insert_nonempty(&mut storage, "class", class);
        insert_nonempty(&mut self.fields, "storage", storage);
        insert_nonempty(&mut self.spec, "storage", rest);
        Ok(())
    }

    fn convert_login(&mut self) -> Result<(), Misfit> {
        let mut bootstrap = take_map(&mut self.spec, "bootstrap");
        let method = bootstrap.keys().next().map_or("initdb", String::as_str).to_owned();
        let mut start = take_map(&mut bootstrap, &method);
        start.retain(|_, value| value != "");
        if !start.contains_key("database") && start.get("import").is_some_and(|it| it["type"] == "monolith") {
            let reason = "its monolithic import names no application database, and hagen needs one; set `database`, \
                          `owner` and `secret` in `bootstrap.initdb` to an existing login";
            return Err(Misfit(reason.to_owned()));
        }

        let database = start.entry("database").or_insert(json!("app")).clone();
        start.entry("owner").or_insert(database);
        for (key, field) in [("database", "database"), ("owner", "user")] {
            if is_lower_case_name(str_or_empty(&start[key]), '-') {
                insert_nonempty(&mut self.fields, field, start.shift_remove(key));
            }
        }
        if let Some(secret) = start.shift_remove("secret").filter(|it| !it.text("name").is_empty()) {
            let login = json!({"application": {"secret": secret["name"], "key": PASSWORD}});
            insert_nonempty(&mut self.fields, "credentials", login);
        }

        if method != "initdb" || !start.is_empty() {
            bootstrap.insert(method, start.into());
        }
        insert_nonempty(&mut self.spec, "bootstrap", bootstrap);
        Ok(())
    }

    fn convert_parameters(&mut self) -> Result<(), Misfit> {
        let mut server = take_map(&mut self.spec, "postgresql");
        let mut parameters = JsonFields::new();
        let mut verbatim = JsonFields::new();
        for (name, value) in take_map(&mut server, "parameters") {
            if !value.is_string() && !value.is_number() {
                return Err(Misfit(format!(
                    "the operator takes only text as the value of the parameter `{name}`; put it in quotes"
                )));
            }
            let text = value.literal().into_owned();
            // `parameters` trims its values, and moves the libraries to another field.
            if is_lower_case_name(&name, '.') && text.trim() == text && name != LIBRARIES {
                parameters.insert(name, text.into());
            } else {
                verbatim.insert(name, text.into());
            }
        }
        if let Some(libraries) = take_if(&mut server, LIBRARIES, |list| list.as_array().cloned()) {
            let names = Vec::from_iter(libraries.iter().map(str_or_empty));
            parameters.insert(LIBRARIES.to_owned(), names.join(",").into());
        }
        insert_nonempty(&mut self.fields, "parameters", parameters);
        insert_nonempty(&mut server, "parameters", verbatim);
        insert_nonempty(&mut self.spec, "postgresql", server);
        Ok(())
    }
}
