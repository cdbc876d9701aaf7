//! Writes the section `services`.

use std::collections::BTreeMap;

use serde_json::Value;

use super::managed::{Conversions, Misfit};
use super::workload::ImportedWorkload;
use super::writing::CommentedYaml;
use crate::document::quote::yaml_string;

pub(super) fn render_services(all: &BTreeMap<&str, ImportedWorkload>, conversions: &Conversions<'_>) -> String {
    let mut out = CommentedYaml::default();
    for (at, (name, service)) in all.iter().enumerate() {
        out.push_line(if at == 0 { "\nservices:" } else { "" });
        let conversion = conversions.get(name);
        if let Some(Err(Misfit(reason))) = conversion {
            out.push_comment(2, &format!("It stays adopted: {reason}."));
        }
        let managed = conversion.and_then(|conversion| conversion.as_ref().ok());
        managed
            .map_or(&service.notes, |it| &it.notes)
            .iter()
            .for_each(|note| out.push_comment(2, note));
        out.push_line(&format!("  {}:", yaml_string(name)));
        managed
            .map_or(&service.fields, |it| &it.fields)
            .iter()
            .for_each(|(key, value)| out.push_entry(4, key, value));
        if managed.is_none() {
            out.push_entry(4, "adopted", &Value::Object(service.rest.clone()));
        }
    }
    out.into_text()
}
