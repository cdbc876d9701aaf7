//! The JSON Schema of the language, derived from the types in [`super::raw`]: for editors, for `explain`, for the
//! check.

use std::sync::LazyLock;

use schemars::generate::SchemaSettings;
use serde_json::{Value, json};

use super::raw;
use super::schema_form::normalize_schema;

/// The schema of a base blueprint, JSON Schema 2020-12.
pub static SCHEMA: LazyLock<Value> = LazyLock::new(|| {
    // Deriving it would take half of the time of a short command.
    include_str!("../../docs/hagen.schema.json")
        .parse()
        .expect("a test compares it with the types")
});

/// The same from the types themselves. `just bless` stores it.
pub(crate) fn derived() -> Value {
    build_schema(false)
}

/// The only field that an overlay has and a blueprint lacks.
pub(crate) const FOLLOWS: &str = "follows";

/// The schema of an overlay: nothing is required, and everything may be `null` to delete it.
pub fn overlay() -> Value {
    build_schema(true)
}

fn build_schema(overlay: bool) -> Value {
    let generator = SchemaSettings::draft2020_12().into_generator();
    let mut schema = generator.into_root_schema_for::<raw::Blueprint>().to_value();
    normalize_schema(&mut schema);
    if overlay {
        make_optional(&mut schema);
        schema["properties"][FOLLOWS] = follows_schema();
    }
    if let Value::Object(root) = &mut schema {
        let title = if overlay { "hagen overlay" } else { "hagen blueprint" };
        root.insert("title".to_owned(), json!(title));
        if overlay {
            root.insert("required".to_owned(), json!(["apiVersion", "kind"]));
        }
    }
    schema
}

/// The JSON Schema of [`FOLLOWS`].
fn follows_schema() -> Value {
    json!({
        "description": "The epoch that the files before this overlay must have reached. `hagen recover plan` sets it.",
        "type": "object",
        "properties": {
            "epoch": {"description": "The lowest `metadata.epoch`.", "type": "integer", "minimum": 0},
            "environment": {"description": "The environment that has this epoch. Default: the base.", "type": "string"}
        },
        "required": ["epoch"],
        "additionalProperties": false
    })
}

/// For overlays: nothing is required, and `null` is allowed wherever something is.
fn make_optional(node: &mut Value) {
    match node {
        Value::Array(items) => items.iter_mut().for_each(make_optional),
        Value::Object(map) => {
            map.remove("required");
            for keyword in ["properties", "patternProperties", "$defs"] {
                if let Some(Value::Object(children)) = map.get_mut(keyword) {
                    for child in children.values_mut() {
                        make_optional(child);
                        if keyword != "$defs" {
                            let inner = child.take();
                            *child = json!({"anyOf": [inner, {"type": "null"}]});
                        }
                    }
                }
            }
            if let Some(extra) = map.get_mut("additionalProperties").filter(|extra| extra.is_object()) {
                make_optional(extra);
                let inner = extra.take();
                *extra = json!({"anyOf": [inner, {"type": "null"}]});
            }
            if let Some(items) = map.get_mut("items") {
                make_optional(items);
            }
        }
        _ => {}
    }
}

/// Resolves `$ref`. Keywords next to it, such as a description or default, stay in the outer schema.
pub fn follow(schema: &Value) -> &Value {
    let mut at = schema;
    // Reference chains are short and acyclic, because the types are not recursive.
    for _ in 0..8 {
        let Some(name) = at
            .get("$ref")
            .and_then(Value::as_str)
            .and_then(|r| r.strip_prefix("#/$defs/"))
        else {
            break;
        };
        match SCHEMA.get("$defs").and_then(|defs| defs.get(name)) {
            Some(next) => at = next,
            None => break,
        }
    }
    at
}

/// The files that a blueprint path renders into, for `explain`.
pub(crate) fn renders_into(path: &[String]) -> Option<&'static str> {
    let step = |at: usize| path.get(at).map_or("", String::as_str);
    Some(match (step(0), step(2)) {
        ("services", "autoscale") => "REGION/kubernetes/SERVICE.yaml: HorizontalPodAutoscaler",
        ("services", "replicas") => {
            "REGION/kubernetes/SERVICE.yaml: Deployment, or HorizontalPodAutoscaler if it is autoscaled"
        }
        ("services", "schedule" | "job") => {
            "REGION/kubernetes/SERVICE.yaml: CronJob or Job; REGION/release.sh; REGION/alerts/"
        }
        ("services", "latency") => "REGION/alerts/: SLO rules",
        ("services", "disruption") => "REGION/kubernetes/SERVICE.yaml: PodDisruptionBudget",
        ("services", "needs") => {
            "REGION/kubernetes/SERVICE.yaml: NetworkPolicy, ConfigMap, secret references; mesh.yaml"
        }
        ("services", "route" | "exposure") => "REGION/kubernetes/: routes and the NetworkPolicy of the service",
        ("services", "load") => "nothing: only `hagen check` uses it",
        ("services", "metrics") => "REGION/kubernetes/SERVICE.yaml: ServiceMonitor; REGION/alerts/: SLO rules",
        ("services", "secrets") => "REGION/kubernetes/SERVICE.yaml: references; secrets.yaml: ExternalSecret",
        ("services", _) => "REGION/kubernetes/SERVICE.yaml: Deployment",
        ("postgres", "backup") => "pgBackRest configuration, CronJobs or timers; REGION/alerts/: backup rules",
        ("postgres", "hosts" | "router" | "directories") => "REGION/patroni/CLUSTER/",
        ("postgres", _) => {
            "REGION/kubernetes/postgres-CLUSTER*.yaml, or REGION/patroni/CLUSTER/ on hosts; REGION/alerts/"
        }
        ("redis", _) => "REGION/kubernetes/redis-CLUSTER.yaml, or REGION/redis/CLUSTER/ on hosts; REGION/alerts/",
        ("storage", _) => "runbooks/; REGION/terraform/; the variables of the services that need it",
        ("sources", _) => "runbooks/sources.md",
        ("platform", _) if matches!(step(1), "aws" | "modules" | "google" | "supabase" | "vercel") => {
            "REGION/terraform/, global/terraform/"
        }
        ("dns", _) => "global/dns/",
        ("edge", _) => "REGION/kubernetes/: gateway, routes, mesh",
        ("monitoring", _) if step(1) == "dashboards" => "REGION/dashboards/, REGION/kubernetes/41-dashboards.yaml",
        ("monitoring", _) => "REGION/alerts/, global/alerts/, REGION/kubernetes/40-alerts.yaml",
        ("operations", _) => "global/alerts/alertmanager.yaml: receivers and routes",
        ("regions", "nodes") => "REGION/terraform/modules.tf, if a module takes it; `hagen check` uses it",
        ("regions", _) => "REGION/ and every DNS record",
        ("backup", _) => "repositories of pgBackRest and destinations of Redis snapshots",
        ("objectives", _) => "alert thresholds, `tolerationSeconds`, priorities",
        ("platform", _) => "everything below REGION/kubernetes/",
        _ => return None,
    })
}
