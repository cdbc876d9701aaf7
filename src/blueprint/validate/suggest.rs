//! Suggests a replacement for an unknown word, which may be another system's term, a prefix or a typo.

use serde_json::{Map, Value};

use super::example::quote_if_needed;
use crate::blueprint::schema::follow;
use crate::diagnostics::nearest;
use crate::document::node::{Entry, Node};
use crate::document::{Path, Step, alike};

/// Terms of other systems with hagen's equivalents. A pair applies only where the equivalent is valid.
const SYNONYMS: [(&str, &str); 48] = [
    ("amazon", "aws"),
    ("auto", "automatic"),
    ("bucketname", "bucket"),
    ("caching", "cache"),
    ("cnpg", "cloudnative-pg"),
    ("concurrency", "bulkhead"),
    ("cron", "full"),
    ("cron", "snapshot"),
    ("database", "postgres"),
    ("databases", "postgres"),
    ("dependencies", "needs"),
    ("dependson", "needs"),
    ("dr", "secondary"),
    ("environment", "env"),
    ("external", "public"),
    ("failurethreshold", "failures"),
    ("google", "gcp"),
    ("host", "address"),
    ("host", "dnsName"),
    ("hostname", "address"),
    ("hostname", "dnsName"),
    ("hostname", "host"),
    ("hpa", "autoscale"),
    ("initialdelayseconds", "initialDelay"),
    ("instances", "members"),
    ("instances", "replicas"),
    ("ip", "address"),
    ("manual", "gated"),
    ("maxreplicas", "max"),
    ("minreplicas", "min"),
    ("nodes", "members"),
    ("passive", "secondary"),
    ("public", "exposure"),
    ("path", "http"),
    ("periodseconds", "period"),
    ("private", "internal"),
    ("replica", "secondary"),
    ("replicas", "members"),
    ("replicas", "shards"),
    ("schedule", "full"),
    ("schedule", "snapshot"),
    ("self-hosted", "other"),
    ("single", "standalone"),
    ("size", "memory"),
    ("standby", "secondary"),
    ("timeoutseconds", "timeout"),
    ("usage", "use"),
    ("variables", "env"),
];

/// The candidate that a word stands for, if one is likely.
pub(crate) fn best_candidate<'a>(word: &str, candidates: impl Iterator<Item = &'a str> + Clone) -> Option<&'a str> {
    let word = alike::meant(word);
    let folded = word.to_lowercase();
    let synonym = || {
        let named = SYNONYMS.iter().filter(|(other, _)| *other == folded);
        named
            .flat_map(|(_, here)| candidates.clone().find(|candidate| candidate == here))
            .next()
    };
    // The shortest that begins so: `sync` is `synchronous` before it is `synchronous-strict`.
    let begins = || {
        let long = candidates
            .clone()
            .filter(|candidate| folded.len() >= 3 && candidate.to_lowercase().starts_with(&folded));
        long.min_by_key(|candidate| candidate.len())
    };
    synonym().or_else(|| nearest(word, candidates.clone())).or_else(begins)
}

/// The places in a `kubernetes` block of the fields that people look for in a service.
const BLOCK_FIELDS: [&str; 25] = [
    "container.envFrom",
    "container.imagePullPolicy",
    "container.lifecycle",
    "container.securityContext",
    "container.volumeMounts",
    "container.workingDir",
    "pod.affinity",
    "pod.automountServiceAccountToken",
    "pod.containers",
    "pod.dnsConfig",
    "pod.dnsPolicy",
    "pod.hostAliases",
    "pod.imagePullSecrets",
    "pod.initContainers",
    "pod.nodeSelector",
    "pod.restartPolicy",
    "pod.runtimeClassName",
    "pod.serviceAccountName",
    "pod.tolerations",
    "pod.volumes",
    "podMetadata.annotations",
    "podMetadata.labels",
    "spec.minReadySeconds",
    "spec.suspend",
    "spec.timeZone",
];

/// The place of a Kubernetes field that is written among these fields of a service, the platform or a block.
pub(crate) fn place_in_block(key: &str, fields: &Map<String, Value>) -> Option<String> {
    let key = match key {
        "sidecars" => "containers",
        "podAnnotations" => "annotations",
        "podLabels" => "labels",
        key => key,
    };
    let place = BLOCK_FIELDS.iter().find(|field| field.split('.').nth(1) == Some(key))?;
    if fields.contains_key("podMetadata") {
        return Some((*place).to_owned());
    }
    let (block, _) = fields
        .iter()
        .rev()
        .find(|(_, schema)| follow(schema)["properties"]["routeMetadata"].is_object())?;
    Some(format!("{block}.{place}"))
}

/// Whether a map is meant as a reference to a Secret.
pub(crate) fn is_secret(entries: &[Entry]) -> bool {
    entries
        .iter()
        .any(|entry| matches!(&*entry.key, "secret" | "secretKeyRef" | "valueFrom"))
}

/// A specific fix for a value of the wrong type, if the intent is evident.
pub(crate) fn type_fix(node: &Node, outer: &Value, path: &Path) -> Option<String> {
    let Some(Step::Key(name)) = path.steps().last() else {
        return None;
    };
    let schema = follow(outer);
    let get = |key: &str| outer.get(key).or_else(|| schema.get(key));
    // A single list item without brackets.
    if let Some(text) = node
        .scalar()
        .map(|scalar| &*scalar.text)
        .filter(|text| !text.is_empty() && text.len() <= 60)
        && get("type").and_then(Value::as_str) == Some("array")
        && get("items").is_some_and(|items| follow(items).get("type").and_then(Value::as_str) == Some("string"))
    {
        return Some(format!("set `{name}: [{}]`", quote_if_needed(text)));
    }
    if let Some(fix) = node
        .scalar()
        .and_then(|scalar| shorthand_fix(name, &scalar.text, schema))
    {
        return Some(fix);
    }
    // A secret reference under `env`.
    let in_env = path.steps().iter().rev().nth(1) == Some(&Step::Key("env".to_owned()));
    if in_env && let Some(entries) = node.map() {
        let lookup = |key: &str, other: &str| {
            let found = entries
                .iter()
                .find(|entry| &*entry.key == key)
                .and_then(|entry| entry.value.scalar());
            found.map_or_else(|| other.to_owned(), |scalar| quote_if_needed(&scalar.text))
        };
        let secret = lookup("secret", "NAME");
        let key = lookup("key", "KEY");
        return Some(format!(
            "`env` cannot contain secrets; next to it, add `secrets: {{{name}: {{secret: {secret}, key: {key}}}}}`"
        ));
    }
    None
}

/// The map that a single value stands for. The field's example would replace the user's choice with another.
fn shorthand_fix(name: &str, text: &str, schema: &Value) -> Option<String> {
    let fields = &schema["properties"];
    let can_be_none = || {
        follow(&fields["kind"])["enum"]
            .as_array()
            .is_some_and(|kinds| kinds.contains(&"none".into()))
    };
    let map = match text {
        "false" | "none" if can_be_none() => "kind: none".to_owned(),
        _ if fields["min"].is_object() => format!("min: {}", text.parse::<u32>().ok()?),
        _ => return None,
    };
    Some(format!("set `{name}: {{{map}}}`"))
}

/// The reference that a key of `needs` without its second half stands for: `postgres: main` is `postgres.main: {}`.
pub(crate) fn complete_reference(section: &str, value: &Node) -> Option<String> {
    if !matches!(
        section,
        "services" | "postgres" | "redis" | "storage" | "brokers" | "stores" | "external"
    ) {
        return None;
    }
    let name = match (value.scalar(), value.map()) {
        (Some(scalar), _) if !scalar.text.is_empty() && scalar.text.len() <= 60 => scalar.text.to_string(),
        (_, Some([entry])) => return Some(format!("{section}.{}: {{…}}", entry.key)),
        _ => "NAME".to_owned(),
    };
    Some(format!("{section}.{name}: {{}}"))
}

#[cfg(test)]
mod tests {
    use super::best_candidate;

    #[test]
    fn synonyms_and_prefixes_are_suggested() {
        let lookup = |word: &str, list: &[&'static str]| best_candidate(word, list.iter().copied());
        assert_eq!(lookup("external", &["internal", "public"]), Some("public"));
        assert_eq!(lookup("google", &["aws", "gcp"]), Some("gcp"));
        assert_eq!(lookup("geo", &["geolocation", "failover"]), Some("geolocation"));
        assert_eq!(
            lookup("sync", &["synchronous-strict", "synchronous"]),
            Some("synchronous")
        );
        assert_eq!(lookup("replicas", &["members", "image"]), Some("members"));
        assert_eq!(lookup("zebra", &["members", "image"]), None);
    }
}
