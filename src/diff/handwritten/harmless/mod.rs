//! The changes that are harmless although they touch data. Whatever is not listed here needs a review.
//!
//! Workloads, operators and charts have no common schema, but they name their settings alike. So the list goes by the
//! names on the path of a value, and by the direction in which the value moves.

mod deployers;
mod images;
mod stake;
mod texts;

use serde_json::Value;

use super::settings::{COUNT_KEYS, PAUSE_KEYS, is_no_weaker_backup};
use super::value_paths::step_name;
use crate::diff::content::rate_parameter;
use crate::diff::{Risk, RiskRating, Step};
use crate::knowledge::engines::lists_word;
use crate::knowledge::keys::{has_word, split_words};
use crate::knowledge::quantities::{go_duration, kubernetes_quantity, redis_size};
use crate::kubernetes::tree::ObjectTree;
pub(super) use stake::DataStake;

/// Everything below these keys only watches or describes a program.
const OBSERVING_KEYS: &str = "console customLivenessProbe customReadinessProbe customStartupProbe dashboard dashboards \
    description grafanaDashboard httproute ingress livenessProbe logging metrics monitoring podMonitor probes \
    prometheusRule prometheusRules readinessProbe route serviceMonitor startupProbe toolbox ui";
/// Everything below these keys only decides how a pod is started and cleaned up, or what may be asked for later.
const HOUSEKEEPING_KEYS: &str = "allowPrivilegeEscalation allowVolumeExpansion automountServiceAccountToken \
    backoffLimit cpu enableServiceLinks failedJobsHistory failedJobsHistoryLimit fsGroupChangePolicy imagePullPolicy \
    imagePullSecrets immediate minReadySeconds priorityClassName progressDeadlineSeconds pullPolicy pullSecrets \
    restartPolicy revisionHistoryLimit runAsGroup seccompProfile successfulJobsHistory successfulJobsHistoryLimit \
    ttlSecondsAfterFinished";
/// These settings only decide how fast a backup is, and how large.
const TRANSFER_KEYS: &str = "compression immediateCheckpoint maxParallel";
/// Everything below these keys takes effect only while a datastore has no data yet.
const FIRST_START_KEYS: &str = "initdb initdbScripts";
/// The endings of the settings that only decide what a log says, without their punctuation.
const LOG_SETTINGS: &str = "debug logformat loglevel longquerytime slowquerylog timezone verbose";
/// These lists and maps may get further items.
const OPEN_KEYS: &str = "advancedMounts buckets databases egress from fromEndpoints globalMounts includedNamespaces \
    ingress pg_hba podAntiAffinity ports repos roles schedule schedules storages to toEndpoints toFQDNs tolerations \
    topologySpreadConstraints users";
/// Sections that add protection when they appear.
const PROTECTING_WORDS: &str = "backup backups disruption pdb volsync";
/// A larger value of a setting with one of these words leaves more room.
const ROOM_WORDS: &str = "capacity connections deadline grace memory size storage timeout";
/// A setting with one of these words takes its amount out of the memory limit of its pod.
const MEMORY_USE_WORDS: &str = "buffer buffers heap maxmemory";
/// Backup tools select their data by labels and annotations with these words.
const BACKUP_MARK_WORDS: &str = "backup backups k8up recurring snapshot velero volsync";
const EXCLUSION_WORDS: &str = "disable disabled exclude excluded excludes exempt ignore skip";

/// One changed value, which has no map in it.
#[derive(Clone)]
pub(super) struct ValueEdit<'a> {
    /// The keys and the names of list items that lead to the value. An item without a name has an empty one.
    pub names: Vec<&'a str>,
    pub before: &'a Value,
    pub after: &'a Value,
    /// The position in `names` of the outermost part that did not exist before.
    added_from: Option<usize>,
    /// Whether the value is the name of a list item, whose other values tell what the item does.
    is_item_name: bool,
}

impl<'a> ValueEdit<'a> {
    pub(super) fn new(path: &'a [Step], [before, after]: [&'a Value; 2], added_from: Option<usize>) -> Self {
        Self {
            names: path.iter().map(step_name).collect(),
            before,
            after,
            added_from,
            is_item_name: matches!(path, [.., Step::Item(_), Step::Key(key)] if key == "name"),
        }
    }

    /// The name of the setting: the last key, or the variable that has this `value`.
    pub(super) fn setting(&self) -> &'a str {
        match self.names[..] {
            [.., name, "value"] | [.., name] => name,
            [] => "",
        }
    }

    /// Whether one of these keys leads to the value.
    pub(super) fn is_below(&self, keys: &str) -> bool {
        self.names.iter().any(|name| lists_word(keys, name))
    }

    /// The same edit without the first `count` names of its path.
    pub(super) fn skip_names(&self, count: usize) -> Self {
        Self {
            names: self.names[count..].to_vec(),
            added_from: self.added_from.map(|position| position.saturating_sub(count)),
            ..*self
        }
    }

    /// Whether this value is such a setting, or is a text or a list of arguments in which one changes.
    pub(super) fn changes_setting(&self, is_wanted: &dyn Fn(&ValueEdit<'_>) -> bool) -> bool {
        is_wanted(self) || texts::has_setting(self, is_wanted)
    }

    pub(super) fn is_harmless(&self, stake: DataStake) -> bool {
        if self.is_item_name {
            return true;
        }
        if let Some(mark) = self.mark() {
            return self.is_harmless_mark(mark);
        }
        let has_listed_form = self.is_without_effect_on_data(stake)
            || self.adds_to_open_list()
            || self.adds_protection(stake)
            || self.leaves_more_room()
            || self.tunes_postgres()
            || is_no_weaker_backup(&self.names, &self.before.literal(), &self.after.literal())
            || images::is_later_release(self, stake)
            || stake == DataStake::Deployer && deployers::is_harmless_setting(self);
        has_listed_form || texts::has_only_harmless_settings(self, stake)
    }

    /// The name of the label or annotation that changes.
    pub(super) fn mark(&self) -> Option<&'a str> {
        match self.names[..] {
            [.., map, name] if has_word(map, "labels annotations") && !has_word(map, "match selector") => Some(name),
            _ => None,
        }
    }

    /// A mark for a backup tool may only be added, and only to take more into the backup.
    fn is_harmless_mark(&self, name: &str) -> bool {
        let excludes = has_word(name, EXCLUSION_WORDS)
            || has_word(&self.after.literal(), EXCLUSION_WORDS)
            || self.after.literal() == "false";
        let is_for_backups = has_word(name, BACKUP_MARK_WORDS) || name.starts_with("k8up.io/");
        !is_for_backups || self.before.is_null() && !excludes
    }

    fn is_without_effect_on_data(&self, stake: DataStake) -> bool {
        let setting = split_words(self.setting()).concat();
        let is_about_logs = LOG_SETTINGS.split(' ').any(|end| setting.ends_with(end));
        // A request only places the pod. That of a PVC is its size.
        let is_request = matches!(self.names[..], [.., "requests", name] if name != "storage");
        // The `ingress` of a NetworkPolicy is no route.
        self.is_below(OBSERVING_KEYS) && stake != DataStake::Access
            || self.is_below(HOUSEKEEPING_KEYS)
            || self.is_below(FIRST_START_KEYS)
            || lists_word(TRANSFER_KEYS, self.setting())
            || self.names.iter().any(|name| has_word(name, "exporter"))
            || is_about_logs
            || is_request
            || setting == "tz"
    }

    fn adds_to_open_list(&self) -> bool {
        let is_open = |name: &&str| lists_word(OPEN_KEYS, name);
        if self.before.is_list() {
            let keeps_items = self.before.items().iter().all(|item| self.after.items().contains(item));
            return keeps_items && self.names.last().is_some_and(is_open);
        }
        // The first of these namespaces narrows a backup that had covered all.
        let Some(added) = self.added_from.filter(|_| self.setting() != "includedNamespaces") else {
            return false;
        };
        self.names[added.saturating_sub(1)..].iter().any(is_open)
    }

    fn adds_protection(&self, stake: DataStake) -> bool {
        let is_on = self.after.literal() == "true";
        let is_off = self.after.is_null() || self.after.literal() == "false";
        let is_safer = match self.setting() {
            "enablePDB" | "isWALArchiver" | "keep" | "retain" | "retention" => is_on,
            "enabled" => is_on && stake == DataStake::Backup,
            "suspend" | "disabled" | "readOnly" => is_off,
            "concurrencyPolicy" => self.after == "Forbid",
            "strategy" | "type" => self.after == "Recreate",
            name if lists_word(PAUSE_KEYS, name) => is_off,
            _ => self.after == "Retain",
        };
        is_safer || self.is_in_new_protection()
    }

    /// A variable is no section, even if it is named after backups.
    fn is_in_new_protection(&self) -> bool {
        let Some(added) = self.added_from.filter(|_| !self.is_below("env")) else {
            return false;
        };
        let sections = self.names.get(added..self.names.len().saturating_sub(1));
        let mut sections = sections.into_iter().flatten();
        sections.any(|name| has_word(name, PROTECTING_WORDS))
    }

    fn leaves_more_room(&self) -> bool {
        if self.is_below("limits") && self.after.is_null() {
            return true;
        }
        let setting = self.setting();
        let is_count = lists_word(COUNT_KEYS, setting) || has_word(setting, "instances replicas");
        if has_word(setting, MEMORY_USE_WORDS) {
            // The limit is often written elsewhere, or not at all. A small step is likely to fit.
            return self
                .amounts()
                .is_some_and(|[before, after]| (before..=2 * before).contains(&after));
        }
        (is_count || has_word(setting, ROOM_WORDS)) && self.grows()
    }

    fn grows(&self) -> bool {
        // Zero often means that there is no limit.
        let is_unlimited = self.before.literal() == "0" && !lists_word(COUNT_KEYS, self.setting());
        !is_unlimited && self.amounts().is_some_and(|[before, after]| after >= before)
    }

    /// The old and the new value, if both are amounts in the same notation.
    fn amounts(&self) -> Option<[i128; 2]> {
        let notations: [fn(&str) -> Option<i128>; 3] = [
            kubernetes_quantity,
            |text| redis_size(text).map(i128::from),
            |text| go_duration(text).map(|time| i128::from(time.as_secs())),
        ];
        let [before, after] = [self.before, self.after].map(ObjectTree::literal);
        notations
            .iter()
            .find_map(|parse| Some([parse(&before)?, parse(&after)?]))
    }

    /// Uses the list of parameters for rendered output. A smaller limit can stop a standby or refuse clients.
    fn tunes_postgres(&self) -> bool {
        let [.., "parameters" | "postgresql" | texts::IN_TEXT, name] = self.names[..] else {
            return false;
        };
        let [before, after] = [self.before, self.after].map(|value| value.is_set().then_some(value));
        let rating = rate_parameter(name, before, after, RiskRating::new(Risk::RollingRestart, ""));
        let is_no_smaller = !has_word(name, MEMORY_USE_WORDS) && (self.before.is_null() || self.grows());
        rating.risk <= Risk::Reload || rating.risk == Risk::RollingRestart && is_no_smaller
    }
}
