//! Rates the inventory, the variables and the plays of Ansible. The files that they install have their own ratings.

use serde_json::{Value, json};

use super::settings::{SettingEdit, list_items, plain_text};
use super::syntax::{group_by_name, parse_yaml};
use crate::diff::{Risk, RiskRating};

/// Plays and tasks by name, and the files of a machine by destination.
pub(super) fn parse_file(text: &str) -> Option<Value> {
    let mut file = parse_yaml(text)?;
    if file.is_array() {
        let name = |play: &Value| {
            play.pointer("/tasks/0/vars/hagen_step")
                .or_else(|| play.get("name"))
                .map(plain_text)
        };
        return Some(json!({"plays": group_by_name(&file, name).unwrap_or(file)}));
    }
    for list in ["hagen_files", "hagen_vault_files"] {
        if let Some(files) = file.get_mut(list) {
            *files = group_by_name(files, |file| file.get("dest").map(plain_text))?;
        }
    }
    Some(file)
}

pub(super) fn rate_setting(edit: &SettingEdit<'_>) -> Option<RiskRating> {
    let scope = RiskRating::new(
        Risk::Reload,
        "the playbook covers other machines or files, which are rated separately",
    );
    let is_step = |play: &Value| match list_items(play.get("tasks")) {
        [task] => task["ansible.builtin.import_tasks"] == "tasks/step.yaml",
        _ => false,
    };
    Some(match edit.path {
        ["all", "hosts", _, "ansible_host" | "ansible_connection"] => RiskRating::new(
            Risk::Outage,
            "the playbook installs this instance at another address, where its data may be missing",
        )
        .by("add the new machine under a new name, and remove the old one when the new one has caught up"),
        ["plays", _, "name"] => RiskRating::new(Risk::Metadata, "only the name of the play changes"),
        ["plays", _] if is_step(edit.before.or(edit.after)?) => scope,
        ["all", "hosts" | "children", _]
        | ["all", "children", _, "hosts", _]
        | ["plays", _, "hosts"]
        | ["hagen_files" | "hagen_vault_files", _]
        | ["hagen_files" | "hagen_vault_files", _, "src" | "reload" | "restart"] => scope,
        _ => return None,
    })
}
