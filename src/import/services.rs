//! Writes the section `services`.

use std::collections::BTreeMap;

use serde_json::Value;

use super::managed::{Conversions, Misfit, Takeovers};
use super::workload::ImportedWorkload;
use super::writing::CommentedYaml;
use crate::blueprint::ItemRef;
use crate::document::quote::yaml_string;

/// `stores.NAME` becomes `postgres.NAME` once that Cluster is taken over.
fn redirect_reference(text: &str, takeovers: &Takeovers) -> String {
    if let Some(ItemRef::Store(name)) = ItemRef::parse(text)
        && takeovers.taken.contains_key(name)
    {
        return ItemRef::Postgres(name).to_string();
    }
    text.to_owned()
}

pub(super) fn render_services(
    all: &BTreeMap<&str, ImportedWorkload>,
    conversions: &Conversions<'_>,
    takeovers: &Takeovers,
) -> String {
    let mut out = CommentedYaml::default();
    for (at, (name, service)) in all.iter().enumerate() {
        out.push_line(if at == 0 { "\nservices:" } else { "" });
        let conversion = conversions.get(name);
        if let Some(Err(Misfit(reason))) = conversion {
            out.push_comment(2, &format!("It stays adopted: {reason}."));
        }
        let managed = conversion.and_then(|conversion| conversion.as_ref().ok());
        for note in managed.map_or(&service.notes, |it| &it.notes) {
            let words = note.split(' ').map(|word| redirect_reference(word, takeovers));
            out.push_comment(2, &Vec::from_iter(words).join(" "));
        }
        out.push_line(&format!("  {}:", yaml_string(name)));
        let mut fields = managed.map_or(&service.fields, |it| &it.fields).clone();
        if let Some(Value::Object(needs)) = fields.get_mut("needs") {
            let written = std::mem::take(needs).into_iter();
            needs.extend(written.map(|(reference, need)| (redirect_reference(&reference, takeovers), need)));
        }
        fields.iter().for_each(|(key, value)| out.push_entry(4, key, value));
        if managed.is_none() {
            out.push_entry(4, "adopted", &Value::Object(service.rest.clone()));
        }
    }
    out.into_text()
}
