//! Converts the main container, so that hagen's defaults change nothing that it relies on.

use serde_json::{Value, json};

use super::conversion::Conversion;
use crate::blueprint::images::follows_latest;
use crate::blueprint::pod_fields::CONTAINER_LISTS;
use crate::blueprint::raw::block::{KeptPart, PROBES};
use crate::blueprint::units::{Bytes, Cpu};
use crate::import::container::import_probes;
use crate::import::objects::{array_or_empty, str_or_empty};
use crate::import::strip_defaults::{JsonFields, insert_nonempty, remove_defaults, take_map};
use crate::kubernetes::requests::quantity;

/// An amount of `cpu` or `memory` as the language writes it, rounded up. Zero means none.
fn amount_text(resource: &str, written: &Value) -> Option<String> {
    let billionths = u128::try_from(quantity(written)?).ok().filter(|amount| *amount > 0)?;
    if resource == "cpu" {
        return Some(Cpu::from_millis(billionths.div_ceil(1_000_000).try_into().ok()?).to_string());
    }
    let bytes = u64::try_from(billionths.div_ceil(1_000_000_000)).ok()?;
    let has_unit = bytes.is_multiple_of(1000) || bytes.is_multiple_of(1024);
    Some(
        Bytes::new(if has_unit {
            bytes
        } else {
            bytes.checked_next_multiple_of(1 << 20)?
        })
        .to_string(),
    )
}

impl Conversion<'_> {
    pub(super) fn convert_image(&mut self) {
        if let Some(image) = self.rest.shift_remove("image") {
            self.fields.shift_insert(0, "image".to_owned(), image);
        }
        let image = self.fields.get("image").map_or("", str_or_empty);
        if follows_latest(image) || image.contains(":latest@") {
            self.container.entry("imagePullPolicy").or_insert(json!("Always"));
        }
        remove_defaults(&mut self.container, &json!({"imagePullPolicy": "IfNotPresent"}));
    }

    /// `env` would move the variables to a ConfigMap, whose name may be taken. So they stay in the container.
    pub(super) fn convert_variables(&mut self) {
        let plain = take_map(&mut self.fields, "env");
        let mut all = self.container.get("env").map_or(&[][..], array_or_empty).to_vec();
        all.extend(
            plain
                .into_iter()
                .map(|(name, value)| json!({"name": name, "value": value})),
        );
        let order = self.rest.get("order").map_or(&[][..], array_or_empty);
        // Without `order`, they were sorted by name.
        all.sort_by_cached_key(|it| {
            (
                order.iter().position(|name| *name == it["name"]),
                it["name"].to_string(),
            )
        });
        all.dedup();
        insert_nonempty(&mut self.container, "env", all);
        self.keep.insert(KeptPart::Variables);
    }

    pub(super) fn convert_resources(&mut self) {
        let written = &self.workload.pod["containers"][0]["resources"];
        let mut converted = json!({});
        for resource in ["cpu", "memory"] {
            let limit = &written["limits"][resource];
            // Kubernetes takes a limit as the request.
            let request = written["requests"].get(resource).unwrap_or(limit);
            for (part, quantity) in [("requests", request), ("limits", limit)] {
                if let Some(amount) = amount_text(resource, quantity) {
                    converted[part][resource] = amount.into();
                }
            }
        }
        // A default request could exceed a LimitRange or a quota of the namespace.
        let is_complete = converted["requests"]["cpu"].is_string() && converted["limits"]["memory"].is_string();
        let has_others = CONTAINER_LISTS.iter().any(|list| self.pod.contains_key(*list));
        self.keep_if(has_others || !is_complete, KeptPart::Resources);
        self.fields.shift_remove("resources");
        insert_nonempty(&mut self.fields, "resources", converted);
        let mut others = take_map(&mut self.container, "resources");
        for part in ["requests", "limits"] {
            let mut amounts = take_map(&mut others, part);
            amounts.retain(|key, amount| !matches!(key.as_str(), "cpu" | "memory") || quantity(amount).is_none());
            insert_nonempty(&mut others, part, amounts);
        }
        insert_nonempty(&mut self.container, "resources", others);
    }

    pub(super) fn convert_probes(&mut self) {
        let mut probes = take_map(&mut self.fields, "probes");
        for key in PROBES {
            let kind = key.trim_end_matches("Probe");
            if !probes.contains_key(kind) {
                insert_nonempty(&mut probes, kind, self.convert_loose_path(key, kind));
            }
            if !probes.contains_key(kind) {
                continue;
            }
            // The field has the number of a named port.
            let mut left = take_map(&mut self.container, key);
            for handler in ["httpGet", "tcpSocket"] {
                let mut action = take_map(&mut left, handler);
                action.shift_remove("port");
                insert_nonempty(&mut left, handler, action);
            }
            insert_nonempty(&mut self.container, key, left);
        }
        // Nothing shows that a port listens, or how long a start takes. An added probe could kill a healthy pod.
        // A full set of probes is kept too, so that `check` does not take it for a new design.
        let gets_defaults = self.fields.contains_key("port") || probes.contains_key("liveness");
        self.keep_if(gets_defaults, KeptPart::Probes);
        insert_nonempty(&mut self.fields, "probes", probes);
    }

    /// Converts a probe whose path has a query, or lacks the `/` that the kubelet adds.
    fn convert_loose_path(&mut self, key: &str, kind: &str) -> Option<Value> {
        let action = self.container.get_mut(key)?.get_mut("httpGet")?.as_object_mut()?;
        let path = action.insert("path".to_owned(), json!("/")).unwrap_or_default();
        let mut found = JsonFields::new();
        insert_nonempty(&mut found, "port", self.fields.get("port").cloned());
        let mut single = JsonFields::new();
        insert_nonempty(&mut single, "ports", self.container.get("ports").cloned());
        insert_nonempty(&mut single, key, self.container.shift_remove(key));
        import_probes(&mut single, &mut found);
        insert_nonempty(&mut self.container, key, single.shift_remove(key));
        let mut probe = found.get("probes")?[kind].clone();
        probe["http"] = format!("/{}", str_or_empty(&path).trim_start_matches('/')).into();
        Some(probe)
    }
}
