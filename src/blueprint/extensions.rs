//! Adds fields to the language without changing a released struct.
//!
//! A struct of [`raw`] with only public fields cannot grow, because callers may list them all. [`Extensions`] mirrors
//! the nesting of the YAML down to each newer field. A key that `raw` also has is a step on the way, and any other key
//! is a new field. The schema, `explain`, overlays and `--resolved` follow from the type.

use std::sync::LazyLock;

use schemars::JsonSchema;
use schemars::generate::SchemaSettings;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::account::DestinationExtensions;
use super::cluster_spec::KeptGroup;
use super::probes::IndependentLiveness;
use super::redis_layout::{RedisExtensions, ShardEntries};
use super::redis_topology::WrittenTopologies;
use super::unknown_settings::UnknownSettings;
use super::unwritten_health_paths::UnwrittenHealthPaths;
use super::{raw, schema_form};
use crate::document::de::TypeError;
use crate::document::node::{Node, NodeKind};

/// The paths of the new fields; `*` is every entry of a map or a list. A test compares them with the types, because
/// deriving the schema would slow every command.
const ADDED_FIELDS: &[&[&str]] = &[
    &["regions", "*", "registries"],
    &["regions", "*", "zoneLabels"],
    &["regions", "*", "singleSite"],
    &["regions", "*", "failoverTo"],
    &["regions", "*", "databaseLoadBalancer"],
    &["assessment", "unread"],
    &["backup", "*", "otherAccount"],
    &["backup", "*", "lock"],
    &["claims"],
    &["cluster"],
    &["edge", "ingressClass"],
    &["edge", "gateway", "namespace"],
    &["edge", "gateway", "listener"],
    &["external", "*", "region"],
    &["monitoring", "alertmanager", "existing"],
    &["monitoring", "exporters", "defaults"],
    &["platform", "podSecurity"],
    &["platform", "workloads"],
    &["platform", "secrets", "entries"],
    &["policy", "accept"],
    &["services", "*", "kubernetes"],
    &["services", "*", "security", "profile"],
    &["services", "*", "metrics", "enabled"],
    &["services", "*", "route", "aliases"],
    &["services", "*", "sameZoneRouting"],
    &["services", "*", "unknown"],
    &["postgres", "*", "fence"],
    &["postgres", "*", "kubernetes"],
    &["postgres", "*", "migrateFrom"],
    &["postgres", "*", "backup", "path"],
    &["postgres", "*", "backup", "serverNames"],
    &["redis", "*", "layout"],
    &["redis", "*", "router"],
    &["redis", "*", "auth", "allowCommands"],
    &["stores"],
];

/// Every field needs a default. Structs on the way must not deny unknown fields, since they also see those of `raw`.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
pub(crate) struct Extensions {
    pub(crate) regions: std::collections::BTreeMap<String, super::images::RegionExtensions>,
    #[serde(skip)]
    pub independent_liveness: IndependentLiveness,
    #[serde(skip)]
    pub unwritten_health_paths: UnwrittenHealthPaths,
    #[serde(skip)]
    pub redis_topologies: WrittenTopologies,
    pub(crate) assessment: AssessmentExtensions,
    backup: std::collections::BTreeMap<raw::Name, DestinationExtensions>,
    /// Details of the volumes that pods mount, for `hagen assess`, by PVC name. A volume claim template or an inline
    /// volume is called `VOLUME-SERVICE`. hagen creates neither the PVCs nor their backups.
    #[serde(skip_serializing_if = "std::collections::BTreeMap::is_empty")]
    #[schemars(extend("examples" = [{"uploads": {"scope": "region"}}]))]
    pub(crate) claims: std::collections::BTreeMap<raw::ObjectName, super::volume_claims::VolumeClaim>,
    /// The primary region's cluster, as `hagen import` found it. Only `hagen assess` uses it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) cluster: Option<super::cluster_nodes::ObservedCluster>,
    pub(crate) edge: super::edge::EdgeExtensions,
    external: std::collections::BTreeMap<raw::Name, super::external::ExternalExtensions>,
    pub(crate) monitoring: super::monitoring::MonitoringExtensions,
    pub(crate) platform: PlatformExtensions,
    pub(crate) policy: super::accepted_risks::PolicyExtensions,
    pub(crate) services: std::collections::BTreeMap<raw::Name, ServiceExtensions>,
    pub(crate) postgres: std::collections::BTreeMap<raw::Name, super::fence::PostgresExtensions>,
    pub(crate) redis: std::collections::BTreeMap<raw::Name, RedisExtensions>,
    /// The datastores that hagen assesses but does not render, by name. A service lists them in `needs` as
    /// `stores.NAME`.
    #[serde(skip_serializing_if = "std::collections::BTreeMap::is_empty")]
    #[schemars(extend("examples" = [{"orders": {"engine": "mysql", "members": 1, "volume": "zone"}}]))]
    pub(crate) stores: std::collections::BTreeMap<raw::Name, super::declared_stores::DeclaredStore>,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
pub(crate) struct AssessmentExtensions {
    /// The parts of the system that this blueprint leaves out, one sentence each. `hagen import` writes what it could
    /// not read. `hagen assess` lists them as not checked, and its headline is then never green.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("examples" = [["Kafka events: hagen does not know this kind"]]))]
    #[serde(deserialize_with = "raw::prose::joined")]
    pub(crate) unread: Vec<String>,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
pub(crate) struct ServiceExtensions {
    /// Native Kubernetes fields, which are merged into the objects that hagen renders. `hagen validate` rejects fields
    /// that hagen derives from another setting, or that would break a guarantee.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) kubernetes: Option<super::block::ServiceBlock>,
    pub(crate) security: super::block::SecurityExtensions,
    pub(crate) metrics: super::monitoring::MetricsExtensions,
    pub(crate) route: super::edge::RouteExtensions,
    /// Whether clients prefer this service's pods in their own zone, which saves traffic between zones. Default: only
    /// if the service has no public route, and its clients cannot send a pod more than 120% of the average load.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) same_zone_routing: Option<bool>,
    /// The settings that `hagen import --build` could not read, because they come from an unknown variable. While any
    /// is listed, `hagen assess` reports UNKNOWN for every scenario that replicas could decide.
    #[serde(skip_serializing_if = "UnknownSettings::is_empty")]
    #[schemars(extend("examples" = [["replicas"]]))]
    pub(crate) unknown: UnknownSettings,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
pub(crate) struct PlatformExtensions {
    /// The Pod Security level that the namespace enforces. Default: `restricted`. A shared namespace gets no label,
    /// and hagen checks its own pods there against a level only if you set this field.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) pod_security: Option<super::pod_security::PodSecurityLevel>,
    /// The defaults of every service's `kubernetes` block. Adopted workloads and datastores do not get them.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) workloads: Option<super::block::RegionalBlock>,
    pub(crate) secrets: super::secret_entries::SecretsExtensions,
}

impl super::Blueprint {
    pub(crate) const fn extensions(&self) -> &Extensions {
        &self.extensions
    }
}

impl Extensions {
    pub(crate) fn external_region(&self, name: &str) -> Option<&str> {
        self.external.get(name)?.region.as_deref()
    }

    pub(crate) fn route_aliases(&self, service: &str) -> &[raw::DomainName] {
        self.services.get(service).map_or(&[], |own| &own.route.aliases)
    }

    pub(crate) fn destination(&self, name: &str) -> DestinationExtensions {
        self.backup.get(name).copied().unwrap_or_default()
    }

    pub(crate) fn migration_source(&self, cluster: &str) -> Option<&super::migration::MigrationSource> {
        self.postgres.get(cluster)?.migrate_from.as_ref()
    }

    pub(crate) fn cnpg_block(&self, cluster: &str) -> Option<&super::cluster_spec::CnpgBlock> {
        self.postgres.get(cluster)?.kubernetes.as_ref()
    }

    /// The shards that `layout` lists for a Redis in a region.
    pub(crate) fn redis_layout(&self, name: &str, region: &str) -> &[ShardEntries] {
        let layout = self.redis.get(name).and_then(|own| own.layout.get(region));
        layout.map_or(&[], Vec::as_slice)
    }

    /// The field `fence` as written.
    pub(crate) fn written_fence(&self, cluster: &str) -> Option<bool> {
        self.postgres.get(cluster)?.fence
    }

    /// Adds the fields to a serialized blueprint, at the places where users write them.
    pub(crate) fn merge_into(&self, blueprint: &mut Value) {
        let values = serde_json::to_value(self).unwrap_or_default();
        for field in ADDED_FIELDS {
            copy_field(&values, blueprint, field);
        }
        self.edge.merge_into(blueprint);
        for (name, own) in self.services.iter().filter(|(_, own)| own.security.follows_image()) {
            if let Some(Value::Object(security)) = blueprint.pointer_mut(&format!("/services/{name}/security")) {
                security.retain(|key, _| key != "runAsUser" || own.security.run_as_user.is_some());
            }
        }
        self.remove_omitted_defaults(blueprint);
        self.independent_liveness.merge_into(blueprint);
        self.redis_topologies.merge_into(blueprint);
    }

    /// Under `keep: [settings]` these fields have no default. If they were printed, they would load as written.
    fn remove_omitted_defaults(&self, blueprint: &mut Value) {
        for (name, own) in &self.postgres {
            if !own
                .kubernetes
                .as_ref()
                .is_some_and(|block| block.keeps(KeptGroup::Settings))
            {
                continue;
            }
            let fields = [
                ("", "replication", own.replication.is_some()),
                ("/backup", "retention", own.backup.retention.is_some()),
                ("/backup", "archiveTimeout", own.backup.archive_timeout.is_some()),
            ];
            for (parent, key, is_written) in fields {
                if !is_written
                    && let Some(Value::Object(parent)) = blueprint.pointer_mut(&format!("/postgres/{name}{parent}"))
                {
                    parent.shift_remove(key);
                }
            }
        }
    }
}

/// Reads a tree that has passed the schema.
pub(super) fn deserialize(root: &Node) -> Result<(raw::Blueprint, Extensions), TypeError> {
    let mut released = root.clone();
    let mut extensions = Extensions::deserialize(&released)?;
    for field in ADDED_FIELDS {
        remove_field(&mut released, field);
    }
    let independent_liveness = IndependentLiveness::from_tree(root);
    let mut spec = raw::Blueprint::deserialize(&released)?;
    extensions.edge.fill_released_fields(root, &mut spec.edge);
    extensions.fill_site_zones(&mut spec);
    let redis_topologies = WrittenTopologies::complete(root, &mut spec);
    Ok((
        spec,
        Extensions {
            independent_liveness,
            unwritten_health_paths: UnwrittenHealthPaths::from_tree(root),
            redis_topologies,
            ..extensions
        },
    ))
}

/// The schema of the released structs with the added fields.
pub(super) fn language_schema() -> Value {
    LANGUAGE.schema.clone()
}

struct Language {
    schema: Value,
    added_fields: Vec<Vec<String>>,
}

static LANGUAGE: LazyLock<Language> = LazyLock::new(|| {
    let mut generator = SchemaSettings::draft2020_12().into_generator();
    let mut schema = generator.root_schema_for::<raw::Blueprint>().to_value();
    schema_form::normalize_schema(&mut schema);
    let inlining = SchemaSettings::draft2020_12().with(|settings| settings.inline_subschemas = true);
    let mut additions = inlining
        .into_generator()
        .into_root_schema_for::<Extensions>()
        .to_value();
    schema_form::normalize_schema(&mut additions);
    let mut language = Language {
        schema,
        added_fields: Vec::new(),
    };
    language.add_fields("", &additions, &[]);
    language
});

impl Language {
    fn add_fields(&mut self, pointer: &str, additions: &Value, path: &[String]) {
        self.inline_reference(pointer);
        for (key, addition) in additions["properties"].as_object().into_iter().flatten() {
            let path = [path, std::slice::from_ref(key)].concat();
            let property = format!("{pointer}/properties/{key}");
            if self.schema.pointer(&property).is_some() {
                self.add_fields(&property, addition, &path);
            } else if let Some(parent) = self.schema.pointer_mut(pointer) {
                parent["properties"][key] = addition.clone();
                self.added_fields.push(path);
            }
        }
        if let Some(addition) = entry_pointer(additions).and_then(|entry| additions.pointer(&entry))
            && let Some(entry) = self.schema.pointer(pointer).and_then(entry_pointer)
        {
            self.add_fields(
                &format!("{pointer}{entry}"),
                addition,
                &[path, &["*".to_owned()]].concat(),
            );
        }
    }

    /// Other places may share a definition, and they must not gain the field.
    fn inline_reference(&mut self, pointer: &str) {
        let reference = self
            .schema
            .pointer(pointer)
            .and_then(|node| node["$ref"].as_str()?.strip_prefix('#'));
        let definition = reference.and_then(|target| self.schema.pointer(target)).cloned();
        if let Some(Value::Object(definition)) = definition
            && let Some(Value::Object(node)) = self.schema.pointer_mut(pointer)
        {
            node.shift_remove("$ref");
            for (key, value) in definition {
                node.entry(key).or_insert(value);
            }
        }
    }
}

/// The relative JSON pointer to the schema of a map's or a list's entries.
fn entry_pointer(schema: &Value) -> Option<String> {
    if let Some(pattern) = schema["patternProperties"]
        .as_object()
        .and_then(|patterns| patterns.keys().next())
    {
        return Some(format!(
            "/patternProperties/{}",
            pattern.replace('~', "~0").replace('/', "~1")
        ));
    }
    ["items", "additionalProperties"]
        .into_iter()
        .find(|key| schema[key].is_object())
        .map(|key| format!("/{key}"))
}

fn remove_field(node: &mut Node, path: &[&str]) {
    match (&mut node.kind, path) {
        (NodeKind::Map(entries), [key]) => entries.retain(|entry| *entry.key != **key),
        (NodeKind::Map(entries), [segment, rest @ ..]) => {
            for entry in entries.iter_mut().filter(|entry| matches_segment(segment, &entry.key)) {
                remove_field(&mut entry.value, rest);
            }
        }
        (NodeKind::List(items), ["*", rest @ ..]) => items.iter_mut().for_each(|item| remove_field(item, rest)),
        _ => {}
    }
}

fn copy_field(from: &Value, to: &mut Value, path: &[&str]) {
    match (to, path) {
        (Value::Object(fields), [key]) if !from[key].is_null() => {
            fields.insert((*key).to_owned(), from[key].clone());
        }
        (Value::Object(fields), [segment, rest @ ..]) => {
            for (key, value) in fields.iter_mut().filter(|(key, _)| matches_segment(segment, key)) {
                copy_field(&from[key], value, rest);
            }
        }
        (Value::Array(items), ["*", rest @ ..]) => {
            items
                .iter_mut()
                .enumerate()
                .for_each(|(index, item)| copy_field(&from[index], item, rest));
        }
        _ => {}
    }
}

fn matches_segment(segment: &str, key: &str) -> bool {
    segment == "*" || segment == key
}

#[cfg(test)]
mod tests {
    use crate::blueprint::load::{self, Input, Loaded};
    use crate::blueprint::resolved;

    fn load_with(field: &str, environment: Option<&str>) -> Loaded {
        let digest = "4f".repeat(32);
        let text = format!(
            "apiVersion: hagen.dev/v1
kind: Blueprint
metadata: {{name: shop}}
regions: {{home: {{role: primary, zones: [a, b, c]}}}}
services:
  api: {{image: 'example.com/api:1@sha256:{digest}', port: 8080, {field}}}
environments:
  staging: {{platform: {{namespace: staging}}, services: {{api: {{metrics: {{enabled: true}}}}}}}}
"
        );
        load::parse(vec![Input {
            name: "shop.yaml".into(),
            text,
            directory: None,
        }])
        .load(0, environment)
    }

    #[test]
    fn the_list_of_added_fields_follows_the_types() {
        assert_eq!(super::LANGUAGE.added_fields, super::ADDED_FIELDS);
    }

    #[test]
    fn an_added_field_is_loaded_patched_and_printed() {
        for (environment, expected, line) in [(None, false, 6), (Some("staging"), true, 8)] {
            let loaded = load_with("metrics: {enabled: false}", environment);
            let blueprint = loaded.blueprint.unwrap_or_else(|| panic!("{:?}", loaded.problems));
            let printed = resolved::json(&blueprint, &loaded.document);
            assert_eq!(printed["blueprint"]["services"]["api"]["metrics"]["enabled"], expected);
            assert_eq!(printed["origins"]["services.api.metrics.enabled"]["line"], line);
        }
    }

    #[test]
    fn an_added_field_is_validated_like_any_other() {
        let misspelled = load_with("metrics: {enabeld: false}", None).problems;
        assert_eq!(misspelled[0].fix.as_deref(), Some("did you mean `enabled`?"));
        let malformed = load_with("metrics: {enabled: soon}", None);
        assert!(malformed.is_invalid() && malformed.problems.iter().all(|problem| problem.id != "BP099"));
    }
}
