//! Rates the settings of pgbackrest.conf.

use serde_json::{Map, Value};

use super::settings::{
    SettingEdit, is_listed, longer_retention, moved_backups, new_destination, plain_text, shorter_retention,
};
use crate::diff::{Risk, RiskRating};

/// The options of a repository that say where it is.
const PLACE: &str = "type path host s3-bucket s3-endpoint s3-region gcs-bucket gcs-endpoint azure-account \
                     azure-container azure-endpoint";
const TUNING: &str = "process-max compress-* start-fast archive-async archive-timeout spool-path lock-path log-* \
                      buffer-size backup-standby";

/// Options by section. Those of a member (`pg2-…`) form a group, because they come and go together.
pub(super) fn parse_config(text: &str) -> Option<Value> {
    let mut config = super::syntax::parse_ini(text)?;
    for section in config.as_object_mut()?.values_mut() {
        let section = section.as_object_mut()?;
        for (name, value) in std::mem::take(section) {
            match split_numbered(&name, "pg") {
                Some((member, option)) => {
                    let group = section.entry(member).or_insert_with(|| Value::Object(Map::new()));
                    group.as_object_mut()?.insert(option.to_owned(), value)
                }
                // The masks know a storage key as a line of this file, but not by its name alone.
                None if name.ends_with("-key") => {
                    let line = format!("{name}={}", plain_text(&value));
                    section.insert(name, line.into())
                }
                None => section.insert(name, value),
            };
        }
    }
    Some(config)
}

/// `repo1` and `path` of `repo1-path`.
fn split_numbered<'n>(name: &'n str, prefix: &str) -> Option<(&'n str, &'n str)> {
    let (head, option) = name.split_once('-')?;
    head.strip_prefix(prefix)?.parse::<u16>().ok().map(|_| (head, option))
}

pub(super) fn rate_setting(edit: &SettingEdit<'_>) -> Option<RiskRating> {
    let reload = RiskRating::new(Risk::Reload, "the change applies to the next backup");
    Some(match edit.path {
        [section] if section.starts_with("global") || section.contains(':') => return None,
        [_] => RiskRating::new(
            Risk::DataLoss,
            "the stanza has another name: a restore no longer finds the backups",
        )
        .by("keep the name of the datastore, or create the new stanza and take a full backup at once"),
        [_, _, "path"] => RiskRating::new(
            Risk::DataLoss,
            "archiving and backups fail until PostgreSQL runs in the new directory",
        ),
        [_, _, "port" | "socket-path" | "user" | "host" | "host-port"] => RiskRating::new(
            Risk::RollingRestart,
            "backups fail until the member has restarted with the same value",
        ),
        [_, member] if *member != "pg1" && edit.before.or(edit.after)?.is_object() => reload,
        [_, name] if is_listed(TUNING, name) => reload,
        [_, "cmd"] => RiskRating::new(Risk::Reload, "the change applies to the next restore"),
        [_, name] if name.starts_with("tls-server-") && edit.is_added() => reload,
        [_, name] if name.starts_with("tls-server-") => RiskRating::new(
            Risk::RollingRestart,
            "pgBackRest's server must restart, or backups cannot reach it",
        ),
        [_, "archive-push-queue-max"] if edit.is_added() => {
            RiskRating::new(Risk::DataLoss, "pgBackRest drops WAL when the queue exceeds this limit")
        }
        [_, name] => return rate_repository(edit, split_numbered(name, "repo")?),
        _ => return None,
    })
}

fn rate_repository(edit: &SettingEdit<'_>, (repository, option): (&str, &str)) -> Option<RiskRating> {
    let read = |config: &Value, option: &str| config["global"].get(format!("{repository}-{option}")).map(plain_text);
    Some(match option {
        _ if read(edit.new, "path").is_none() => moved_backups(),
        _ if read(edit.old, "path").is_none() => new_destination()
            .by("run `pgbackrest stanza-create` at once, because archiving fails without it; then take a full backup"),
        _ if is_listed(PLACE, option) => moved_backups(),
        // An absent retention keeps everything.
        "retention-full" | "retention-diff" | "retention-archive" if edit.falls(u64::MAX)? => shorter_retention(),
        "retention-full" | "retention-diff" | "retention-archive" => longer_retention(),
        "cipher-type" | "cipher-pass" => RiskRating::new(
            Risk::DataLoss,
            "pgBackRest cannot read the repository with another cipher or passphrase",
        )
        .by(
            "add a new destination with the new cipher or passphrase, and keep the old one until the new one \
             covers the retention",
        ),
        "bundle" | "block" => RiskRating::new(Risk::Reload, "the change applies to the next backup"),
        _ => return None,
    })
}
