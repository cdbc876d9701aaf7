//! The words by which something that hagen cannot evaluate shows that it may be a backup, and of what.

use std::collections::BTreeSet;

use serde_json::Value;

use crate::knowledge::catalog::catalog;
use crate::knowledge::engines::{KnownEngine, lists_word};
use crate::kubernetes::tree::ObjectTree;

/// The programs and commands that make backups without being called so.
const BACKUP_PROGRAMS: &str = "bgsave borg borgmatic duplicity k8up kopia litestream mongoexport pgbackrest restic \
    volsync walg";
const PROSE_KEYS: &str = "description message reason summary";
const DIAGNOSTIC_DUMPS: &str = "coredump heapdump hexdump tcpdump threaddump";
/// A name with one of these words serves backups but makes none, as `snapshot-controller` does.
const HELPER_WORDS: &str = "class classes controller crd crds operator restore snapshotter volumesnapshotclass";

/// The words of some texts, in lower case.
#[derive(Default)]
pub(crate) struct BackupClues {
    /// The runs of letters and digits: `db-0.shop` has `db`, `0` and `shop`.
    words: BTreeSet<String>,
    /// The names and hosts, each also without a pod's number and without the cluster's domain.
    names: BTreeSet<String>,
}

fn is_backup_word(word: &str) -> bool {
    let is_dump = ["dump", "dumpall", "dumper"].iter().any(|end| word.ends_with(end));
    word.contains("backup")
        || word.contains("snapshot")
        || is_dump && !lists_word(DIAGNOSTIC_DUMPS, word)
        || lists_word(BACKUP_PROGRAMS, word)
}

/// The workload of a numbered pod.
fn strip_ordinal(name: &str) -> Option<&str> {
    let (owner, ordinal) = name.rsplit_once('-')?;
    ordinal.bytes().all(|byte| byte.is_ascii_digit()).then_some(owner)
}

impl BackupClues {
    pub(crate) fn add_text(&mut self, text: &str) {
        let text = text.to_ascii_lowercase();
        let code = text.lines().filter(|line| !line.trim_start().starts_with('#'));
        for name in code.flat_map(|line| line.split(|c: char| !c.is_ascii_alphanumeric() && !"-.".contains(c))) {
            self.words.extend(name.split(['-', '.']).map(str::to_owned));

            // `db.staging.svc` must not give `db`, which is another datastore.
            let labels = Vec::from_iter(name.trim_matches('.').split('.'));
            self.names.insert(labels.join("."));
            self.names.extend(labels.windows(2).map(|pair| pair.join(".")));
            if labels.len() <= 2 {
                self.names.extend(strip_ordinal(labels[0]).map(str::to_owned));
            }
        }
    }

    pub(crate) fn add_name(&mut self, name: &str) {
        self.names.insert(name.to_owned());
    }

    /// A key or the name of a variable tells a purpose, but names no object.
    pub(crate) fn add_key(&mut self, key: &str) {
        let words = key.split(|c: char| !c.is_ascii_alphanumeric());
        self.words.extend(words.map(str::to_ascii_lowercase));
    }

    /// Adds keys and texts, without prose and the sections that are switched off.
    pub(crate) fn add_value(&mut self, value: &Value) {
        self.add_text(value.text(""));
        value.items().iter().for_each(|item| self.add_value(item));
        for (key, inner) in value.entries() {
            if *inner != false && inner["enabled"] != false && !lists_word(PROSE_KEYS, key) {
                self.add_key(key);
                self.add_value(inner);
            }
        }
    }

    /// `list` has words between spaces.
    pub(crate) fn has_any(&self, list: &str) -> bool {
        list.split(' ').any(|word| self.words.contains(word))
    }

    pub(crate) fn has_name(&self, name: &str) -> bool {
        !name.is_empty() && self.names.contains(name)
    }

    pub(crate) fn mentions_backup(&self) -> bool {
        self.words.iter().any(|word| is_backup_word(word))
    }

    pub(crate) fn mentions_schedule(&self) -> bool {
        self.has_any("cron cronjob cronjobs frequency schedule schedules")
    }

    /// Whether these words, as the name of something, say that it makes backups.
    pub(crate) fn names_backup(&self) -> bool {
        self.mentions_backup() && !self.has_any(HELPER_WORDS)
    }

    /// The engines that these words name, as `postgres-backup` and `mysqldump` do.
    pub(crate) fn engines(&self) -> impl Iterator<Item = &'static KnownEngine> {
        catalog().engines.iter().filter(|engine| {
            let mut names = engine.images.iter().chain([&engine.name]);
            names.any(|name| self.words.iter().any(|word| word.trim_end_matches("dump") == name))
        })
    }
}
