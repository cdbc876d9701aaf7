//! One note for each script that the advice names, because a long report would bury the command.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use super::finishing::{CREATE_SECRET_KEYS, OVERWRITE_SETTINGS, host_script};
use super::{Change, ChangeKind, Difference, Remedy, Risk, standby_limits};
use crate::blueprint::{Blueprint, Postgres, Redis, Region};
use crate::document::Path;
use crate::path;

enum ScriptPlace {
    /// It is in the output directory, and uses kubectl.
    Kubernetes,
    /// It is in the output directory, and connects to the hosts.
    Hosts,
    /// It is installed on each member.
    Member,
}

/// The script that finishes the changes to a datastore in one region.
struct FinishingScript<'a> {
    command: String,
    place: ScriptPlace,
    datastore: Path,
    region: &'a str,
}

/// The notes come in the order in which to run the scripts.
pub(super) fn script_notes(blueprint: &Blueprint, differences: &[Difference]) -> Vec<String> {
    let mut scripts = Vec::new();
    for cluster in &blueprint.postgres {
        let regions = ordered_regions(blueprint, cluster, differences).into_iter();
        scripts.extend(regions.map(|region| FinishingScript::of_patroni(blueprint, cluster, region)));
    }
    for redis in &blueprint.redis {
        let regions = blueprint.regions.iter();
        scripts.extend(regions.map(|region| FinishingScript::of_redis(redis, region)));
    }
    let finishing = scripts.iter().filter_map(|script| script.note(differences));
    secrets_note(differences).into_iter().chain(finishing).collect()
}

fn secrets_note(differences: &[Difference]) -> Option<String> {
    let mut changes = differences.iter().flat_map(|difference| &difference.changes);
    let needs_keys = changes.any(|change| change.graded.remedy == Some(Remedy::CreateSecretKeys));
    needs_keys.then(|| CREATE_SECRET_KEYS.to_owned())
}

/// Standby regions go first, unless the primary must lower a limit before them.
fn ordered_regions<'a>(blueprint: &'a Blueprint, cluster: &Postgres, differences: &[Difference]) -> Vec<&'a Region> {
    let datastore = path!["postgres", &cluster.name];
    let lowers_limit = differences
        .iter()
        .filter(|difference| comes_from(difference, &datastore))
        .flat_map(|difference| &difference.changes)
        .any(|change| standby_limits::lowers_limit(cluster, change));

    let mut regions: Vec<&Region> = blueprint.regions.iter().collect();
    regions.sort_by_key(|region| (region.name == cluster.primary_region) != lowers_limit);
    regions
}

fn comes_from(difference: &Difference, datastore: &Path) -> bool {
    let origin = difference.origin.as_ref();
    origin.is_some_and(|origin| origin.starts_with(datastore))
}

impl<'a> FinishingScript<'a> {
    fn of_patroni(blueprint: &Blueprint, cluster: &Postgres, region: &'a Region) -> Self {
        let (command, place) = match host_script(blueprint, cluster, &region.name) {
            Some(script) if !cluster.on_kubernetes() => (format!("sudo {script}"), ScriptPlace::Member),
            _ => (
                format!("{}/patroni/{}/roll.sh", region.name, cluster.name),
                ScriptPlace::Kubernetes,
            ),
        };
        Self {
            command,
            place,
            datastore: path!["postgres", &cluster.name],
            region: &region.name,
        }
    }

    fn of_redis(redis: &Redis, region: &'a Region) -> Self {
        let (script, place) = if redis.on_kubernetes() {
            ("roll.sh", ScriptPlace::Kubernetes)
        } else {
            ("reshard.sh", ScriptPlace::Hosts)
        };
        Self {
            command: format!("{}/redis/{}/{script}", region.name, redis.name),
            place,
            datastore: path!["redis", &redis.name],
            region: &region.name,
        }
    }

    fn note(&self, differences: &[Difference]) -> Option<String> {
        // A leftover has no origin, but its advice may name the script.
        let nearby = differences.iter().filter(|difference| {
            difference.region.as_deref() == Some(self.region)
                && (difference.origin.is_none() || comes_from(difference, &self.datastore))
        });
        let options: BTreeSet<&str> = nearby
            .clone()
            .flat_map(|difference| &difference.changes)
            .filter_map(|change| self.advised_options(change))
            // Whether to discard a value that was set by hand is the user's choice, which the change itself explains.
            .filter(|options| options.trim_start() != OVERWRITE_SETTINGS)
            .collect();
        if options.is_empty() {
            return None;
        }

        let command = format!("`{}{}`", self.command, String::from_iter(options));
        let step = match self.place {
            ScriptPlace::Kubernetes => format!("after the apply, run {command}"),
            ScriptPlace::Hosts => format!("after the playbook, run {command}"),
            ScriptPlace::Member => format!(
                "after the playbook, run {command} on one member of {} in {}",
                self.datastore, self.region
            ),
        };
        let own = nearby.filter(|difference| difference.origin.is_some());
        Some(match self.precaution(own) {
            Some(precaution) => format!("{precaution}; then, {step}"),
            None => step,
        })
    }

    /// What to do first, if the datastore has a change that this script does not make safe.
    fn precaution<'d>(&self, differences: impl Iterator<Item = &'d Difference>) -> Option<String> {
        let mut dangers = Vec::new();
        for Difference { subject, changes, .. } in differences {
            let unsolved = changes.iter().filter(|change| self.leaves_danger(change));
            dangers.extend(unsolved.map(|change| (subject, &change.graded)));
        }

        let (subject, worst) = dangers
            .into_iter()
            .min_by_key(|(_, rating)| Reverse((rating.is_rated(), rating.risk)))?;
        Some(if !worst.is_rated() {
            format!("first review the unrated changes of {}", self.datastore)
        } else if worst.how.is_some() {
            format!("do not deploy before you have followed the advice for {subject}, which no script does for you")
        } else {
            format!("do not deploy unless you accept the risk of {subject}")
        })
    }

    /// Whether a change is dangerous or unrated, and this script is not its remedy.
    fn leaves_danger(&self, change: &Change) -> bool {
        let is_applied = !matches!(change.what, ChangeKind::Foreign(_));
        is_applied && change.graded.risk >= Risk::Outage && self.advised_options(change).is_none()
    }

    /// The options that follow the script in the advice, with their leading space. `None` if it is not named.
    fn advised_options<'c>(&self, change: &'c Change) -> Option<&'c str> {
        match &change.graded.remedy {
            Some(Remedy::Script { command, options }) if *command == self.command => Some(options),
            _ => None,
        }
    }
}
