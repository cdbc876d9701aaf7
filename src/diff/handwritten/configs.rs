//! Rates hand-written configuration of Redis, Patroni and Route 53 with the rules for rendered files.
//!
//! The text may be a file, an entry of a ConfigMap, a variable or a chart's value. No change carries its values,
//! because these files contain passwords.

use serde_json::{Map, Value, json};

use crate::diff::content::settings::{SettingEdit, SettingRule, compare_settings};
use crate::diff::content::{dns, parameter_drift, patroni, redis};
use crate::diff::{Change, Risk, RiskRating};
use crate::knowledge::engines::lists_word;
use crate::scan::containers::is_on;
use crate::scan::{FileSet, Kind};

const ADVICE: &str = "keep the old value, unless you have prepared for this effect";
/// The settings that decide whether a Redis keeps its keys, with the defaults of the official image.
pub(super) const REDIS_DEFAULTS: [(&str, &str); 10] = [
    ("appenddirname", "appendonlydir"),
    ("appendfilename", "appendonly.aof"),
    ("appendfsync", "everysec"),
    ("appendonly", "no"),
    ("cluster-enabled", "no"),
    ("dbfilename", "dump.rdb"),
    ("dir", "/data"),
    ("maxmemory", "0"),
    ("maxmemory-policy", "noeviction"),
    ("save", "3600 1 300 100 60 10000"),
];
/// Turning these on only adds protection. Their rules also rate that direction, to report the drift of a cluster.
const PATRONI_PROTECTIONS: &str = "check_timeline failsafe_mode use_pg_rewind use_slots";

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum ConfigFormat {
    Redis,
    Sentinel,
    Patroni,
    /// The part of Patroni's configuration that an operator takes.
    PatroniDynamic,
    DnsBatch,
    HealthCheck,
}

impl ConfigFormat {
    fn detect(name: &str, text: &str) -> Option<Self> {
        let read = FileSet::read([(name.to_owned(), text.to_owned())]);
        let formats = [
            (Kind::Redis, Self::Redis),
            (Kind::Sentinel, Self::Sentinel),
            (Kind::Patroni, Self::Patroni),
            (Kind::Route53Changes, Self::DnsBatch),
            (Kind::Route53HealthCheck, Self::HealthCheck),
        ];
        let kind = read.files.first()?.kind;
        formats
            .into_iter()
            .find_map(|(known, it)| (known == kind).then_some(it))
    }

    fn parse(self, text: &str) -> Option<Value> {
        match self {
            Self::Redis | Self::Sentinel => redis::parse_config(text),
            Self::Patroni | Self::PatroniDynamic => patroni::parse_config(text),
            Self::DnsBatch => dns::parse_batch(&parse_request(text, "ChangeBatch")?.to_string()),
            Self::HealthCheck => parse_request(text, "HealthCheckConfig"),
        }
    }

    fn rule(self) -> SettingRule<'static> {
        match self {
            Self::Redis => &rate_redis_setting,
            Self::Sentinel => &redis::rate_sentinel_setting,
            Self::Patroni => &rate_patroni_file_setting,
            Self::PatroniDynamic => &rate_patroni_dynamic_setting,
            Self::DnsBatch => &rate_dns_change,
            Self::HealthCheck => &dns::rate_check,
        }
    }
}

/// The AWS CLI takes a whole request, or only its main part.
fn parse_request(text: &str, part: &str) -> Option<Value> {
    let written: Value = serde_json::from_str(text).ok()?;
    let is_whole = written.get(part).is_some();
    Some(if is_whole { written } else { json!({ part: written }) })
}

/// The settings of one program before and after a change.
pub(crate) struct ConfigVersions {
    pub(super) format: ConfigFormat,
    old: Value,
    new: Value,
}

impl ConfigVersions {
    /// `None` unless both texts are readable, and of a known format.
    pub(crate) fn read(name: &str, before: &str, after: &str) -> Option<Self> {
        let format = ConfigFormat::detect(name, before).or_else(|| ConfigFormat::detect(name, after))?;
        Some(Self::new(format, format.parse(before)?, format.parse(after)?))
    }

    /// Reads a field of an object or of a chart's values. A single line is no file.
    pub(super) fn from_field(name: &str, before: &Value, after: &Value) -> Option<Self> {
        let before = before.as_str()?;
        let after = after.as_str().filter(|text| text.contains('\n'))?;
        Self::read(name, before, after)
    }

    pub(super) fn new(format: ConfigFormat, old: Value, new: Value) -> Self {
        let [old, new] = [old, new].map(|settings| match settings {
            Value::Object(settings) if format == ConfigFormat::Redis => with_redis_defaults(settings),
            Value::Null => json!({}),
            settings => settings,
        });
        Self { format, old, new }
    }

    /// One change for each setting that differs.
    pub(super) fn list_changes(&self) -> Vec<Change> {
        let changes = compare_settings(&self.old, &self.new, self.format.rule()).into_iter();
        Vec::from_iter(changes.map(|change| Change {
            graded: self.adapt_rating(&change),
            before: None,
            after: None,
            ..change
        }))
    }

    /// The worst rating, if it is above that of a release.
    pub(super) fn find_hazard(&self) -> Option<RiskRating> {
        let ratings = self.list_changes().into_iter().map(|change| change.graded);
        // A rated loss goes first, because `--accept-unrated` would otherwise pass it too.
        let worst =
            ratings.max_by_key(|rating| (rating.is_rated() && rating.risk > Risk::RollingRestart, rating.risk))?;
        (worst.risk > Risk::RollingRestart).then_some(worst)
    }

    /// Lets restarts pass, as those of objects do. An unknown setting passes only if it is about DNS.
    fn adapt_rating(&self, change: &Change) -> RiskRating {
        let RiskRating { risk, why, how, .. } = change.graded.clone();
        if !change.graded.is_rated() {
            return match self.format {
                ConfigFormat::DnsBatch | ConfigFormat::HealthCheck => RiskRating::routine(why),
                _ => RiskRating::unrated(format!("`{}`: {why}", change.at)),
            };
        }
        if risk <= Risk::RollingRestart || risk == Risk::BriefOutage {
            return RiskRating::new(risk.min(Risk::RollingRestart), why);
        }
        // The advice of the other rules speaks of blueprints, and of hagen's scripts.
        let how = how.filter(|_| self.format == ConfigFormat::Redis);
        RiskRating::new(risk, format!("`{}`: {why}", change.at)).by(how.unwrap_or(ADVICE.into()))
    }
}

/// Writing out a default changes nothing.
fn with_redis_defaults(mut settings: Map<String, Value>) -> Value {
    for (name, default) in REDIS_DEFAULTS {
        settings.entry(name).or_insert_with(|| default.into());
    }
    Value::Object(settings)
}

fn rate_redis_setting(edit: &SettingEdit<'_>) -> Option<RiskRating> {
    // A Redis that already evicts keys is a cache, whose memory is a matter of tuning.
    let is_tuning =
        matches!(edit.path, ["maxmemory" | "maxmemory-policy"]) && edit.old["maxmemory-policy"] != "noeviction";
    if is_tuning {
        return Some(RiskRating::new(Risk::Reload, "only the memory of a cache is tuned"));
    }
    redis::rate_setting(edit)
}

fn rate_patroni_file_setting(edit: &SettingEdit<'_>) -> Option<RiskRating> {
    match edit.path {
        _ if adds_protection(edit) => Some(protection_rating()),
        ["postgresql", "data_dir"] => Some(RiskRating::new(
            Risk::DataLoss,
            "the current data is in another directory, so a restarted member starts without it",
        )),
        _ => patroni::rate_file_setting(edit),
    }
}

fn rate_patroni_dynamic_setting(edit: &SettingEdit<'_>) -> Option<RiskRating> {
    if adds_protection(edit) {
        return Some(protection_rating());
    }
    patroni::rate_dynamic_setting(edit)
}

fn protection_rating() -> RiskRating {
    RiskRating::new(Risk::Reload, "the new value adds protection")
}

fn adds_protection(edit: &SettingEdit<'_>) -> bool {
    let is_turned_on = edit
        .after
        .is_some_and(|it| it == true || it.as_str().is_some_and(is_on));
    match edit.path {
        [.., "parameters", name] => edit.before.is_some_and(|it| parameter_drift(name, it).is_some()),
        [.., "pause"] => !is_turned_on,
        [.., name] => is_turned_on && lists_word(PATRONI_PROTECTIONS, name),
        [] => false,
    }
}

/// Unlike hagen's own script, a batch deletes only the records that it names.
fn rate_dns_change(edit: &SettingEdit<'_>) -> Option<RiskRating> {
    let deletion = RiskRating::new(Risk::Outage, "the record is deleted, so its clients may get no answer");
    match (edit.path, edit.after) {
        (["records", _], None) => Some(RiskRating::new(
            Risk::None,
            "the record leaves the batch, and stays in the zone",
        )),
        (["records", _], Some(change)) if change["Action"] == "DELETE" => Some(deletion),
        (["records", _, "Action"], Some(action)) if action == "DELETE" => Some(deletion),
        _ => dns::rate_batch(edit, &dns::list_questions(edit.old).collect()),
    }
}
