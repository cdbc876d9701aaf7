//! Decides from the settings of both sides whether a workload leaves its datastore for another.

use std::collections::{BTreeMap, BTreeSet};

use super::destinations::{AddressResolver, DataPlace, DataPlaces};
use super::directory::StoreDirectory;
use super::settings::{SettingContent, SettingKey, UnreadObject, WorkloadSettings};
use crate::knowledge::database_names::database_names;
use crate::knowledge::keys::{EngineHint, KeyMeaning, mentions_store, qualifying_words, selects_store};
use crate::knowledge::setting::SettingName;

/// The reason to believe that a new address takes the place of another, from the strongest to the weakest.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum RedirectEvidence<'a> {
    /// The same setting had another value.
    Changed,
    /// The address in this other setting is gone.
    Replaces(&'a SettingKey),
    /// This setting stays, but the program may prefer the new one.
    Rivals(&'a SettingKey),
    /// The former address may be in this object.
    MayOverride(&'a UnreadObject),
    /// The program may have used a default: a host in its image, or a file on its volume.
    MayReplaceDefault,
    /// No address is left, so the program uses its default.
    Dropped,
}

pub(super) struct StoreRedirect<'a> {
    pub setting: &'a SettingKey,
    /// `None` if the setting names no other server.
    pub to: Option<&'a DataPlace>,
    pub evidence: RedirectEvidence<'a>,
}

/// Both sides of one workload.
pub(super) struct WorkloadSides<'a> {
    pub directory: &'a StoreDirectory,
    resolver: &'a AddressResolver<'a>,
    old: &'a WorkloadSettings,
    new: &'a WorkloadSettings,
    old_places: BTreeMap<&'a SettingKey, DataPlaces>,
    new_places: BTreeMap<&'a SettingKey, DataPlaces>,
    /// The places that no setting leads to any more, each with a setting that did.
    lost: BTreeMap<DataPlace, (&'a SettingKey, EngineHint)>,
}

fn words_in(text: &str) -> BTreeSet<&str> {
    let words = text.split(|c: char| !c.is_alphanumeric() && !"-._".contains(c));
    words.filter(|word| !word.is_empty()).collect()
}

/// Whether a variable that is gone was like `MAIN_HOST`. The blueprint no longer has the dependency that would tell.
fn is_of_ended_need(variable: &str) -> bool {
    variable.ends_with("_HOST") && !mentions_store(variable)
}

fn names_database(settings: &WorkloadSettings, name: &str) -> bool {
    let mut texts = settings
        .values
        .keys()
        .filter_map(|key| Some((key, settings.text(key)?)));
    texts.any(|(key, text)| database_names(key.variable().unwrap_or_default(), text).contains(name))
}

/// Whether a variable is like `DB_NAME`, and unlike `REPORTS_DB_NAME`, `DB_HOST` or `REDIS_DB`.
fn names_main_database(variable: &str) -> bool {
    selects_store(variable, "")
        && !KeyMeaning::from_name(variable).is_address()
        && EngineHint::from_name(variable).may_match(EngineHint::Database)
        && qualifying_words(variable)
            .iter()
            .all(|word| matches!(word.as_str(), "name" | "dbname" | "pgdatabase"))
}

impl<'a> WorkloadSides<'a> {
    pub(super) fn new(
        directory: &'a StoreDirectory,
        resolver: &'a AddressResolver<'a>,
        [old, new]: [&'a WorkloadSettings; 2],
    ) -> Self {
        let old_places = resolver.resolve_all(old);
        let new_places = resolver.resolve_all(new);

        let kept = BTreeSet::from_iter(new_places.values().flat_map(DataPlaces::keys));
        let mut lost = BTreeMap::new();
        // A setting that has another address now is its own successor.
        for (key, places) in old_places.iter().filter(|(key, _)| !new_places.contains_key(*key)) {
            for (place, engine) in places.iter().filter(|(place, _)| !kept.contains(place)) {
                lost.entry(place.clone()).or_insert((*key, *engine));
            }
        }
        Self {
            directory,
            resolver,
            old,
            new,
            old_places,
            new_places,
            lost,
        }
    }

    /// Returns the strongest evidence for each place that the workload may move to.
    pub(super) fn find_redirects(&self) -> Vec<StoreRedirect<'_>> {
        let mut all = Vec::new();
        for (setting, places) in &self.new_places {
            for (place, engine) in places {
                let evidence = self.find_evidence(setting, place, *engine);
                all.extend(evidence.map(|evidence| StoreRedirect {
                    setting,
                    to: Some(place),
                    evidence,
                }));
            }
        }
        // The user knows the name of a variable of their own better than one that hagen has derived.
        all.sort_by_key(|redirect| (redirect.to, redirect.evidence, self.is_private(redirect.setting)));
        all.dedup_by_key(|redirect| redirect.to);

        // A move to another server explains a new database name, and an address that is gone.
        if all.is_empty() {
            let keys = BTreeSet::from_iter(self.old.values.keys().chain(self.new.values.keys()));
            all.extend(keys.into_iter().filter_map(|key| self.find_other_database(key)));
            all.extend(self.find_dropped_address());
        }
        all
    }

    fn find_evidence(&self, key: &SettingKey, place: &DataPlace, engine: EngineHint) -> Option<RedirectEvidence<'a>> {
        let led_there = self.old_places.get(key).is_some_and(|old| old.contains_key(place));
        let is_unchanged = self.old.values.get(key) == self.new.values.get(key);
        if led_there || is_unchanged || self.resolver.is_cache(place) {
            return None;
        }
        if self.replaces_own_value(key, place) {
            return Some(RedirectEvidence::Changed);
        }
        // A variable that was set before, such as a list of brokers that grows, overrides nothing new.
        if key.variable().is_some() && self.old_places.contains_key(key) || self.was_used(place) {
            return None;
        }

        if let Some((former, _)) = self.lost.values().find(|(_, former)| former.may_match(engine)) {
            return Some(RedirectEvidence::Replaces(former));
        }
        let is_further = key
            .variable()
            .is_some_and(|name| self.directory.names_further_store(name));
        if self.is_private(key) || is_further || engine == EngineHint::Other {
            return None;
        }
        match self.find_rival(key, place, engine) {
            Some(former) if !self.new_places.contains_key(former) => Some(RedirectEvidence::Replaces(former)),
            Some(rival) => Some(RedirectEvidence::Rivals(rival)),
            None => self.overridden_object().or_else(|| self.replaced_default(engine)),
        }
    }

    fn replaces_own_value(&self, key: &SettingKey, place: &DataPlace) -> bool {
        let is_kept = |former: &DataPlace| self.new_places[key].contains_key(former);
        match (self.old_places.get(key), self.old.values.get(key)) {
            // Hosts of one kind in a variable are the servers of one datastore, so any of them leads to its data.
            (Some(former), _) if key.variable().is_some() => {
                let engine = self.new_places[key][place];
                let is_alike = |other: EngineHint| other == engine || other.may_match(engine);
                !former.iter().any(|(place, other)| is_alike(*other) && is_kept(place))
            }
            (Some(former), _) => !former.keys().all(is_kept),
            // hagen did not recognise the former address, so any word that is gone may have been one.
            (None, Some(SettingContent::Text(before))) => {
                let after = self.new.text(key).unwrap_or_default();
                let is_telling = key.variable().is_some() || matches!(place, DataPlace::Store(_));
                is_telling && !words_in(before).is_subset(&words_in(after))
            }
            (None, Some(SettingContent::Unread { .. })) => true,
            (None, None) => false,
        }
    }

    pub(super) fn is_removed(&self, key: &SettingKey) -> bool {
        !self.new.values.contains_key(key)
    }

    fn is_private(&self, key: &SettingKey) -> bool {
        key.variable().is_some_and(|name| self.directory.is_private_name(name))
    }

    /// Whether the workload already used a place. `MAIN_HOST` does not show that, because an image may ignore it.
    fn was_used(&self, place: &DataPlace) -> bool {
        let mut settings = self.old_places.iter();
        settings.any(|(key, places)| places.contains_key(place) && !self.is_private(key))
    }

    /// Finds a setting that may have the same purpose as a new one. `DATABASE_URL` may win over `DB_HOST`, and any
    /// variable over a file, but `REPORTS_DB_HOST` beside `DB_HOST` is a second database.
    fn find_rival(&self, key: &SettingKey, place: &DataPlace, engine: EngineHint) -> Option<&'a SettingKey> {
        let purpose = qualifying_words(key.variable().unwrap_or_default());
        for (other, places) in &self.old_places {
            let leads_elsewhere = !places.contains_key(place) && places.values().any(|it| it.may_match(engine));
            let has_same_purpose = other
                .variable()
                .is_none_or(|name| purpose.is_subset(&qualifying_words(name)));
            if other.container == key.container && *other != key && leads_elsewhere && has_same_purpose {
                return Some(other);
            }
        }
        None
    }

    /// The unread object that is the most likely to hold an address.
    fn overridden_object(&self) -> Option<RedirectEvidence<'a>> {
        let likely = self
            .old
            .unread
            .iter()
            .min_by_key(|object| !mentions_store(&object.name));
        likely.map(RedirectEvidence::MayOverride)
    }

    fn had_database_address(&self) -> bool {
        self.database_settings(&self.old_places).next().is_some()
    }

    /// The first address of a database is harmless only if the workload had nowhere else to keep its data.
    fn replaced_default(&self, engine: EngineHint) -> Option<RedirectEvidence<'a>> {
        let is_first = engine.may_match(EngineHint::Database) && !self.had_database_address();
        let had_other_place = self.old.has_volume || self.directory.has_foreign_database;
        (is_first && had_other_place).then_some(RedirectEvidence::MayReplaceDefault)
    }

    fn find_other_database(&self, setting: &'a SettingKey) -> Option<StoreRedirect<'a>> {
        let mut places = self.new_places.get(setting).into_iter().flat_map(DataPlaces::keys);
        if places.any(|place| self.resolver.is_cache(place)) {
            return None;
        }

        let variable = setting.variable().unwrap_or_default();
        let evidence = if self.old.values.contains_key(setting) && self.new.values.contains_key(setting) {
            let before = database_names(variable, self.old.text(setting)?);
            let after = database_names(variable, self.new.text(setting)?);
            // A file may gain a further database, or lose one.
            let is_replaced = !before.is_subset(&after) && !after.is_subset(&before);
            is_replaced.then_some(RedirectEvidence::Changed)?
        } else if !names_main_database(variable) || !self.keeps_container(setting) || self.keeps_database(setting) {
            return None;
        } else if self.had_database_address() {
            // The program's default applies on the side without the variable.
            RedirectEvidence::Changed
        } else {
            self.overridden_object()?
        };
        Some(StoreRedirect {
            setting,
            to: None,
            evidence,
        })
    }

    /// Whether both sides have the container of a setting. Every container has a command line, even if it is empty.
    fn keeps_container(&self, setting: &SettingKey) -> bool {
        let key = SettingKey {
            container: setting.container.clone(),
            name: SettingName::CommandLine,
        };
        self.old.values.contains_key(&key) && self.new.values.contains_key(&key)
    }

    /// Whether both sides name the database of a variable that only one side has, for example in a URL.
    fn keeps_database(&self, setting: &SettingKey) -> bool {
        let name = self.old.text(setting).or(self.new.text(setting));
        name.is_some_and(|name| names_database(self.old, name) && names_database(self.new, name))
    }

    /// Finds the last address of a database in a container that stays. Many programs then start with SQLite.
    fn find_dropped_address(&self) -> Option<StoreRedirect<'a>> {
        let kept = BTreeSet::from_iter(self.database_settings(&self.new_places).map(|key| &key.container));
        let setting = self
            .database_settings(&self.old_places)
            .filter(|key| !key.variable().is_some_and(is_of_ended_need))
            .find(|key| self.keeps_container(key) && !kept.contains(&key.container))?;
        Some(StoreRedirect {
            setting,
            to: None,
            evidence: RedirectEvidence::Dropped,
        })
    }

    /// The settings that lead to a database, other than those that an image may ignore.
    fn database_settings(&self, all: &BTreeMap<&'a SettingKey, DataPlaces>) -> impl Iterator<Item = &'a SettingKey> {
        let is_database = |places: &DataPlaces| places.values().any(|it| it.may_match(EngineHint::Database));
        all.iter()
            .filter(move |(key, places)| is_database(places) && !self.is_private(key))
            .map(|(key, _)| *key)
    }

    /// The objects that the workload begins to read, and that no source shows.
    pub(super) fn newly_unread(&self) -> impl Iterator<Item = &'a UnreadObject> {
        self.new.unread.difference(&self.old.unread)
    }

    /// An unread object that is named after a datastore, and that the workload stops reading without a replacement.
    pub(super) fn dropped_object(&self) -> Option<&'a UnreadObject> {
        if self.newly_unread().next().is_some() || self.database_settings(&self.new_places).next().is_some() {
            return None;
        }
        self.old
            .unread
            .difference(&self.new.unread)
            .find(|object| mentions_store(&object.name))
    }

    /// Whether anything suggests that a newly read object brings another address. Most hold other settings, so they must
    /// not all stop a change.
    pub(super) fn may_bring_address(&self, object: &UnreadObject) -> bool {
        let had_address = !self.old_places.is_empty() || !self.old.unread.is_empty();
        let is_for_store = mentions_store(&object.name) || self.directory.store_of_secret(&object.name).is_some();
        had_address && (is_for_store || self.directory.has_empty_store() || !self.lost.is_empty())
    }
}
