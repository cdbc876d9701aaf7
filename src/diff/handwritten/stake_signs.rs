//! The signs of backups and volumes that the fields of a workload and the values of a chart have in common.

use std::borrow::Cow;

use serde_json::Value;

use super::harmless::{DataStake, ValueEdit};
use crate::knowledge::image::image_program;
use crate::knowledge::keys::{has_word, split_words};
use crate::kubernetes::backup_clues::BackupClues;
use crate::kubernetes::tree::ObjectTree;
use crate::scan::containers::command_line;

pub(super) fn runs_copy(container: &Value) -> bool {
    copies_data(&command_line(container).join("\n"))
}

/// Whether a script runs a program that keeps a copy, or has a path such as `/backups`.
pub(super) fn copies_data(script: &str) -> bool {
    // Anywhere else, these two words may be prose, or part of the name of a metric.
    let is_evidence = |word: &&str| {
        let is_general = ["backup", "snapshot"]
            .iter()
            .any(|it| word.to_ascii_lowercase().contains(it));
        !is_general || word.trim_start_matches(['"', '\'']).starts_with(['/', '$', '.']) || word.contains("://")
    };
    let mut clues = BackupClues::default();
    for line in script.lines().filter(|line| !line.trim_start().starts_with('#')) {
        line.split_whitespace()
            .filter(is_evidence)
            .for_each(|word| clues.add_text(word));
    }
    clues.mentions_backup() || clues.has_any("rclone rsync") || script.contains("snapshot save")
}

pub(super) fn names_backup(name: &str) -> bool {
    let mut clues = BackupClues::default();
    clues.add_text(&split_words(name).join(" "));
    clues.names_backup()
}

/// Takes a container of a pod, or one in the values of a chart.
pub(super) fn is_backup_container(container: &Value) -> bool {
    let image = container["image"].as_str();
    let image = image.unwrap_or(container.text("image.repository"));
    names_backup(image_program(image)) || image.contains('/') && names_backup(container.text("name"))
}

/// The settings by which an application reaches its volume. Its other settings pass as those of a stateless one.
pub(super) fn application_stake(edit: &ValueEdit<'_>) -> Option<DataStake> {
    if edit.mark().is_some() {
        return Some(DataStake::Backup);
    }
    if edit.is_below("command args") && deletes_files(edit.after) {
        return Some(DataStake::Volume);
    }
    if edit.before.is_null() {
        return None;
    }
    if edit.names.iter().any(|name| names_backup(name)) {
        return Some(DataStake::Backup);
    }
    // The files keep their owner, and only `Recreate` stops the old writer before the new one starts.
    let is_owner = matches!(edit.setting(), "runAsUser" | "fsGroup") && !edit.is_below("initContainers");
    let is_retention = edit.changes_setting(&endangers_retention);
    let is_key = has_word(edit.setting(), "encryption") && has_word(edit.setting(), "key");
    (is_owner || is_retention || is_key || edit.before == "Recreate").then_some(DataStake::Volume)
}

fn endangers_retention(edit: &ValueEdit<'_>) -> bool {
    edit.before.is_set() && has_word(edit.setting(), "retention") && !edit.is_harmless(DataStake::Volume)
}

fn deletes_files(command: &Value) -> bool {
    let words = Vec::from_iter(command.items().iter().map(ObjectTree::literal));
    let text = if command.is_list() {
        Cow::from(words.join(" "))
    } else {
        command.literal()
    };
    ["rm -r", "rm -fr", " -delete"].iter().any(|part| text.contains(part))
}
