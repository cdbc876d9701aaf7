//! Rates scripts by their job and by the values in them. Commands that are not hagen's own stay unrated.

use std::collections::BTreeSet;

use serde_json::Value;

use super::script_values::{ScriptValues, read_assignments, read_script};
use super::settings::{
    SettingEdit, changed_login, changed_passphrase, comments_only, compare_settings, is_listed, items_beyond,
    list_items, longer_retention, moved_backups, new_destination, other_database, plain_text, shorter_retention,
    text_change,
};
use super::units::ended_schedule;
use super::{redis_users, secret_keys};
use crate::diff::{Change, Risk, RiskRating};
use crate::scan::shell::strip_comments;

#[derive(Clone, Copy, PartialEq, Eq)]
enum ScriptRole {
    /// Only a person starts it.
    ByHand,
    /// It applies, starts or tests what other files configure, and repeats their values.
    Helper,
    /// It creates the database and its accounts, once.
    Setup,
    /// It alone says which password each program on a host gets.
    Secrets,
    /// It alone says where backups go and how long they stay.
    Backup,
}

/// The templates of each role.
const ROLES: [(ScriptRole, &str); 5] = [
    (ScriptRole::Secrets, "machines/secrets"),
    (
        ScriptRole::Backup,
        "redis/backup redis/standalone/backup redis/upload-container exports/*",
    ),
    (ScriptRole::Setup, "patroni/hosts/post-init"),
    (
        ScriptRole::ByHand,
        "secrets/secrets cloudnative-pg/move machines/pack patroni/hosts/hold patroni/hosts/hold-clients \
         patroni/hosts/restart patroni/kubernetes/look patroni/kubernetes/roll \
         patroni/hosts/rejoin-etcd patroni/kubernetes/rejoin-etcd \
         patroni/hosts/promote patroni/hosts/recover patroni/hosts/start-over patroni/hosts/upgrade-major \
         patroni/kubernetes/recover patroni/kubernetes/switchover patroni/login patroni/subscriber redis/restore \
         redis/load-users redis/users redis/roll redis/secrets redis/sentinel/restore \
         redis/standalone/restore redis/standalone/restore-all redis/standalone/roll \
         redis/extract redis/reshard redis/restore-all redis/sentinel/reshard runbooks/bucket",
    ),
    (
        ScriptRole::Helper,
        "cloudnative-pg/verify/verify dns/apply fence/fence kubernetes/release machines/install patroni/hosts/backup \
         patroni/hosts/backup-server patroni/hosts/first-boot patroni/hosts/keepalived patroni/hosts/router-check \
         patroni/hosts/verify-backup patroni/kubernetes/job-versions patroni/kubernetes/start \
         patroni/kubernetes/verify patroni/fetch-wal patroni/settings patroni/subscribe \
         redis/bootstrap redis/certificates redis/failback redis/handover redis/prepare \
         redis/standalone/cli redis/standalone/probe redis/standalone/start \
         redis/probe redis/restart redis/start redis/sentinel/bootstrap redis/sentinel/failback \
         redis/sentinel/handover redis/sentinel/pod-start redis/sentinel/sentinel-start redis/sentinel/start",
    ),
];

/// The values of a backup script that locate a destination.
const DESTINATIONS: [&str; 2] = ["to.base", "place.path"];
/// Those that only tell it whom to ask, how long to wait, what to test and where to report.
const INCIDENTAL: &str =
    "node.row server.* sentinel.row wait dump_limit check* push* gateway group metric* to.name to.failed";

/// A script that one of hagen's templates gives.
struct KnownScript {
    template: &'static str,
    role: ScriptRole,
    values: Value,
}

fn recognise_script(text: &str) -> Option<KnownScript> {
    let (template, values) = read_script(text)?;
    let (mut role, _) = ROLES
        .into_iter()
        .find(|(_, templates)| is_listed(templates, template))?;
    // A script that only takes the snapshots does not say where they go.
    if role == ScriptRole::Backup && !DESTINATIONS.iter().any(|name| values.contains_key(name)) {
        role = ScriptRole::Helper;
    }
    (template != "machines/install" || calls_own_functions(text)).then(|| KnownScript {
        template,
        role,
        values: to_settings(values),
    })
}

/// Whether the steps of install.sh call only its own functions. Its template would match any command there.
fn calls_own_functions(text: &str) -> bool {
    let Some((functions, steps)) = text.rsplit_once("\ncase $machine in\n") else {
        return false;
    };
    let names: Vec<&str> = functions
        .lines()
        .filter_map(|line| Some(line.split_once("() ")?.0))
        .collect();
    let mut calls = steps
        .lines()
        .filter_map(|line| line.strip_prefix("        ")?.split(' ').next());
    calls.all(|name| name == ":" || names.contains(&name))
}

fn to_settings(values: ScriptValues<'_>) -> Value {
    values
        .into_iter()
        .map(|(name, values)| (name, Value::from(values)))
        .collect()
}

pub(super) fn compare_script(before: &str, after: &str) -> Vec<Change> {
    let [old_code, new_code] = [before, after].map(|text| strip_comments(text).unwrap_or_else(|| text.to_owned()));
    if old_code == new_code {
        return vec![text_change("", before, after, comments_only())];
    }
    let new = recognise_script(after);
    if new.as_ref().is_some_and(|new| new.template == secret_keys::TEMPLATE) {
        return vec![secret_keys::compare_keys(before, after)];
    }
    // The apply does not start such a script, so it does not matter what an earlier hagen wrote in its place.
    let is_manual = new.as_ref().is_some_and(|new| new.role == ScriptRole::ByHand);
    let known = recognise_script(before)
        .zip(new)
        .filter(|(old, new)| old.template == new.template);
    let mut changes = match &known {
        Some((old, new)) => compare_settings(&old.values, &new.values, &|edit| rate_value(new.role, edit)),
        // Whoever accepts the commands must still see a shorter retention among them.
        None => {
            let names = ["retention", DESTINATIONS[0], DESTINATIONS[1]];
            let [old, new] = [&old_code, &new_code].map(|code| to_settings(read_assignments(code, &names)));
            compare_settings(&old, &new, &rate_backup_value)
        }
    };
    changes.iter_mut().for_each(drop_common_values);
    if known.is_none() || changes.is_empty() {
        let why = "the script differs, and one of its two versions does not match this hagen's built-in template";
        let rating = if is_manual { by_hand() } else { RiskRating::unrated(why) };
        changes.push(text_change("commands", &old_code, &new_code, rating));
    }
    changes.extend(redis_users::compare_rules(before, after));
    changes
}

/// A value can occur thousands of times, so a report shows only the occurrences that differ.
fn drop_common_values(change: &mut Change) {
    let before = change.before.as_ref();
    let after = change.after.as_ref();
    let differing = [items_beyond(before, after), items_beyond(after, before)];
    let only_counts = differing.iter().all(Vec::is_empty);
    for (side, mut items) in [&mut change.before, &mut change.after].into_iter().zip(differing) {
        let Some(value) = side else { continue };
        items.dedup();
        let count = list_items(Some(&*value)).len();
        *value = Value::from(if only_counts {
            format!("occurrences: {count}")
        } else {
            items.join(" ")
        });
    }
}

fn rate_value(role: ScriptRole, edit: &SettingEdit<'_>) -> Option<RiskRating> {
    Some(match (role, edit.path) {
        (ScriptRole::Secrets, ["word"]) => rate_secret_sources(edit),
        (ScriptRole::ByHand | ScriptRole::Secrets, _) => by_hand(),
        (ScriptRole::Backup, _) => return rate_backup_value(edit),
        (ScriptRole::Setup, ["database"]) if !edit.keeps_items() => other_database(),
        (ScriptRole::Setup, ["user"]) if !edit.keeps_items() => changed_login(),
        (ScriptRole::Helper, ["context"]) => {
            RiskRating::unrated("the script uses another kubectl context, which may be another cluster")
        }
        (ScriptRole::Helper | ScriptRole::Setup, _) => RiskRating::new(
            Risk::Reload,
            "this value comes from the other rendered files, and the script uses it at its next run",
        ),
    })
}

/// The pairs `NAME SECRET/KEY` among the words of secrets.sh. A host's certificate has such a name too.
fn secret_sources(words: Option<&Value>) -> BTreeSet<(&str, &str)> {
    let words: Vec<&str> = list_items(words).iter().filter_map(Value::as_str).collect();
    words
        .windows(2)
        .filter(|pair| pair[1].matches('/').count() == 1 && pair[0] != "certificate")
        .map(|pair| (pair[0], pair[1]))
        .collect()
}

/// The script generates a new password for a source that it has not seen.
fn rate_secret_sources(edit: &SettingEdit<'_>) -> RiskRating {
    let [old, new] = [edit.before, edit.after].map(secret_sources);
    let reassigned: BTreeSet<&str> = new.difference(&old).map(|(name, _)| *name).collect();
    let replaced = old
        .difference(&new)
        .map(|(name, _)| *name)
        .filter(|name| reassigned.contains(name));
    let ratings = replaced.map(|name| {
        if name.ends_with("_CIPHER_PASS") || name.ends_with("_PASSPHRASE") {
            changed_passphrase()
        } else {
            changed_login()
        }
    });
    ratings.max_by_key(|rating| rating.risk).unwrap_or_else(by_hand)
}

fn rate_backup_value(edit: &SettingEdit<'_>) -> Option<RiskRating> {
    let [name] = *edit.path else { return None };
    let added_items = |name: &str| items_beyond(edit.new.get(name), edit.old.get(name));
    let added = DESTINATIONS
        .into_iter()
        .flat_map(added_items)
        .collect::<BTreeSet<_>>()
        .len();
    if name == "retention" {
        let seconds = |side: Option<&Value>| -> Option<Vec<u64>> {
            list_items(side)
                .iter()
                .map(|value| plain_text(value).parse().ok())
                .collect()
        };
        let old = seconds(edit.before)?;
        let new = seconds(edit.after)?;
        // A destination without a retention keeps everything.
        let starts_deleting = new.len() > old.len() + added;
        let falls = new
            .iter()
            .min()
            .zip(old.iter().max())
            .is_some_and(|(new, old)| new < old);
        return Some(if falls || starts_deleting {
            shorter_retention()
        } else {
            longer_retention()
        });
    }
    if matches!(name, "option" | "setting" | "line.value") {
        let [old, new] = [edit.before, edit.after].map(server_options);
        if !old.is_subset(&new) || (old != new && added == 0) {
            return Some(moved_backups());
        }
    }
    // The commands that delete old backups come and go with `retention`, which has the rating. They repeat the options.
    let switches_pruning = edit.old.get("to.prune") != edit.new.get("to.prune");
    let has_same_items = edit.keeps_items() && added_items(name).is_empty();
    if is_listed(INCIDENTAL, name) || switches_pruning && (name == "to.prune" || has_same_items) {
        Some(RiskRating::new(Risk::Reload, "the change applies to the next backup"))
    } else if DESTINATIONS.contains(&name) && !edit.keeps_items() {
        Some(moved_backups())
    } else if name == "bucket" && !edit.keeps_items() {
        Some(RiskRating::new(
            Risk::DataLoss,
            "the job copies another bucket, so the previous bucket is no longer backed up",
        ))
    } else if name == "place.passphrase" && !edit.keeps_items() {
        Some(changed_passphrase())
    } else {
        (added > 0 && (name == "destinations" || edit.keeps_items())).then(new_destination)
    }
}

/// The endpoints and regions among the options and variables of a backup's client.
fn server_options(options: Option<&Value>) -> BTreeSet<&str> {
    let words: Vec<&str> = list_items(options)
        .iter()
        .filter_map(Value::as_str)
        .map(|it| it.trim_matches('\''))
        .collect();
    let flagged = words
        .windows(2)
        .filter(|pair| pair[0] == "--region")
        .map(|pair| pair[1]);
    flagged
        .chain(
            words
                .iter()
                .copied()
                .filter(|word| is_listed("https://* ENDPOINT=* REGION=*", word)),
        )
        .collect()
}

fn by_hand() -> RiskRating {
    RiskRating::new(Risk::Metadata, "this script runs only when it is started manually")
}

pub(super) fn rate_new_script(text: &str) -> RiskRating {
    match recognise_script(text) {
        Some(script) if script.template == secret_keys::TEMPLATE => secret_keys::rate_new_keys(),
        Some(_) => RiskRating::new(
            Risk::None,
            "this is one of hagen's built-in scripts, and whatever starts it is rated separately",
        ),
        None => RiskRating::unrated("the new script is not from a built-in template, so its effect is unknown"),
    }
}

pub(super) fn rate_removed_script(text: &str) -> RiskRating {
    match recognise_script(text).map(|script| script.role) {
        Some(ScriptRole::ByHand | ScriptRole::Secrets) => by_hand(),
        Some(ScriptRole::Backup) => ended_schedule(),
        Some(ScriptRole::Helper | ScriptRole::Setup) => RiskRating::new(
            Risk::Reload,
            "only other files use this script, and they are rated separately",
        ),
        None => RiskRating::unrated("hagen does not know what needs this script"),
    }
}
