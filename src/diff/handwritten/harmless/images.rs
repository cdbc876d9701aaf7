//! Tells a later release of the same program from another image.

use super::{DataStake, ValueEdit};
use crate::diff::handwritten::settings::TOOL_WORDS;
use crate::knowledge::engines::{EngineFamily, KnownEngine};
use crate::knowledge::image::ImageName;
use crate::knowledge::image_versions::{inner_tag_numbers, is_commit, release_numbers, tag_numbers};
use crate::knowledge::keys::has_word;
use crate::kubernetes::tree::ObjectTree;

pub(super) fn is_later_release(edit: &ValueEdit<'_>, stake: DataStake) -> bool {
    let [before, after] = [edit.before, edit.after].map(ObjectTree::literal);
    let is_server = stake == DataStake::Datastore && !edit.names.iter().any(|name| has_word(name, TOOL_WORDS));
    let is_in_image = matches!(edit.names[..], [.., parent, _] if has_word(parent, "image"));
    let is_version = matches!(edit.names[..], [.., "version", _]) || has_word(edit.setting(), "tag version");
    match edit.setting() {
        "digest" | "registry" if is_in_image => true,
        _ if before.is_empty() || after.is_empty() => false,
        "apiVersion" => true,
        "repository" if is_in_image => identify(&before) == identify(&after),
        _ if is_version => follows(&format!(":{before}"), &format!(":{after}"), is_server),
        setting if has_word(setting, "image") => {
            identify(&before) == identify(&after) && follows(&before, &after, is_server)
        }
        _ => false,
    }
}

/// The publisher and the program. A mirror of an image differs only in what comes before them.
fn identify(image: &str) -> [&str; 2] {
    let mut parts = ImageName::parse(image).repository.rsplit('/');
    let program = parts.next().unwrap_or_default();
    let publisher = parts.next().filter(|it| *it != "library" && !it.contains(['.', ':']));
    [publisher.unwrap_or_default().trim_end_matches("legacy"), program]
}

/// Whether a server can read the files of the old release. A tool only must not get older.
fn follows(before: &str, after: &str, is_server: bool) -> bool {
    let [old_tag, new_tag] = [before, after].map(|image| ImageName::parse(image).tag);
    let engine = KnownEngine::from_image(before);
    let numbers = |image| {
        let known = match engine {
            _ if is_commit(ImageName::parse(image).tag) => Vec::new(),
            Some(engine) => release_numbers(engine, image),
            None => tag_numbers(image),
        };
        if known.is_empty() {
            inner_tag_numbers(image)
        } else {
            known
        }
    };
    let family = engine.map(|engine| engine.family);
    // Every Redis reads the files of all earlier versions.
    let may_change_major = !is_server || family == Some(EngineFamily::Redis);

    match [&numbers(before)[..], &numbers(after)[..]] {
        _ if old_tag == new_tag => true,
        // Such tags are dates or hashes.
        [[], []] => !is_floating(new_tag) && (may_change_major || !is_floating(old_tag)),
        [[], _] => may_change_major,
        [_, []] => false,
        [[old_major, ..], [new_major, ..]] if old_major != new_major => may_change_major && new_major > old_major,
        // The second number of PostgreSQL is its patch release, which may be taken back.
        [[_, old_minor, ..], [_, new_minor, ..]] => new_minor >= old_minor || family == Some(EngineFamily::Postgres),
        [_, _] => true,
    }
}

fn is_floating(tag: &str) -> bool {
    matches!(tag, "" | "latest")
}
