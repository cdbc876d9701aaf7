//! Rates a change that points a running workload at another datastore, above all at a new, empty one.
//!
//! No single field shows such a change: a new ConfigMap can override a variable of an unchanged one. So this module
//! compares the settings that the containers see before and after the apply.

mod destinations;
mod directory;
mod evidence;
mod managers;
mod migrations;
mod settings;

use std::collections::BTreeMap;

use serde_json::Value;

use super::subject::{RiskSubject, is_from_hagen};
use crate::blueprint::Blueprint;
use crate::blueprint::migration::migrate_command;
use crate::blueprint::names::{ADOPTED, NAME};
use crate::diff::irreversible::{is_routine, variable_name};
use crate::diff::{Change, ChangeKind, Comparison, Difference, Risk, RiskRating};
use crate::knowledge::setting::SettingName;
use crate::kubernetes::kinds::pod_field;
use crate::kubernetes::tree::str_or_empty;
use crate::state::ObjectId as Id;
use destinations::{AddressResolver, DataPlace};
use directory::StoreDirectory;
use evidence::{RedirectEvidence, StoreRedirect, WorkloadSides};
pub(super) use managers::rate_other_manager;
pub(super) use migrations::ClusterSides;
use settings::{ConfigObjects, SettingKey, WorkloadSettings};

/// The objects of one side, in the blueprint's namespace.
pub(super) type SideObjects<'a> = BTreeMap<&'a Id, &'a Value>;

pub(super) fn rate_redirects(
    blueprint: &Blueprint,
    old: &SideObjects<'_>,
    rendered: &SideObjects<'_>,
    comparison: &mut Comparison,
) {
    let old_objects = Vec::from_iter(old.values().copied());
    let new_objects = Vec::from_iter(rendered.values().copied());
    let directory = StoreDirectory::new(blueprint, &old_objects, &new_objects);
    let old_config = ConfigObjects::default().with(&old_objects);
    // The user's own ConfigMaps and Secrets stay as they are.
    let new_config = ConfigObjects::default().with(&old_objects).with(&new_objects);

    let old_jobs = latest_jobs(&old_objects);
    let services = blueprint.services.iter().chain(&blueprint.jobs);
    let services = BTreeMap::from_iter(services.map(|service| (service.name.as_str(), service)));
    let subjects = comparison
        .differences
        .iter()
        .map(|difference| difference.subject.clone());
    let positions: BTreeMap<String, usize> = subjects.zip(0..).collect();
    for (id, workload) in rendered {
        let name = service_name(workload);
        // hagen names the ConfigMap after the service.
        let holders = [id.shown(), format!("ConfigMap {}/{name}", id.namespace)];
        let holders = Vec::from_iter(holders.iter().filter_map(|subject| positions.get(subject).copied()));
        if holders.is_empty() || RiskSubject::of(workload).part.is_some() {
            continue;
        }
        let former_job = || old_jobs.get(name).filter(|_| id.kind == "Job");
        let Some(before) = old
            .get(id)
            .or_else(former_job)
            .and_then(|old| WorkloadSettings::read(old, &old_config))
        else {
            continue;
        };
        let Some(after) = WorkloadSettings::read(workload, &new_config).filter(|after| *after != before) else {
            continue;
        };

        let service = services.get(name);
        let is_overridden = |name: &str| service.is_some_and(|service| service.sets_variable(name));
        let resolver = AddressResolver::new(&directory, &id.namespace, [&before, &after], is_overridden);
        let sides = WorkloadSides::new(&directory, &resolver, [&before, &after]);
        rate_workload(id, &sides, &holders, comparison);
    }
}

/// The latest Job of each service. A cluster also keeps earlier ones.
fn latest_jobs<'a>(objects: &[&'a Value]) -> BTreeMap<&'a str, &'a Value> {
    let mut jobs = Vec::from_iter(objects.iter().copied().filter(|object| object["kind"] == "Job"));
    jobs.sort_by_key(|job| str_or_empty(&job["metadata"]["creationTimestamp"]));
    jobs.into_iter().map(|job| (service_name(job), job)).collect()
}

/// A Job gets a new name with each change, so only its label shows its service.
fn service_name(workload: &Value) -> &str {
    let metadata = &workload["metadata"];
    let is_renamed = workload["kind"] == "Job" && is_from_hagen(workload) && metadata["annotations"][ADOPTED].is_null();
    str_or_empty(if is_renamed {
        &metadata["labels"][NAME]
    } else {
        &metadata["name"]
    })
}

/// `holders` are the positions of the differences of the workload and of its ConfigMap. There is at least one.
fn rate_workload(id: &Id, sides: &WorkloadSides<'_>, holders: &[usize], comparison: &mut Comparison) {
    let differences = &mut comparison.differences;
    for redirect in sides.find_redirects() {
        let rating = rate_redirect(&redirect, sides.directory);
        if sides.is_removed(redirect.setting) && is_foreign(differences, holders, redirect.setting) {
            continue;
        }
        // The variable that goes comes first, because users name it in `--accept-unrated`.
        let former = if let RedirectEvidence::Replaces(former) = redirect.evidence {
            Some(former)
        } else {
            None
        };
        let mut settings = former.into_iter().chain([redirect.setting]);
        match settings.find_map(|setting| find_change(differences, holders, setting)) {
            Some((holder, change)) => differences[holder].changes[change].graded = rating,
            None => add_change(&mut differences[holders[0]], setting_field(redirect.setting), rating),
        }
    }

    if let Some(object) = sides.dropped_object() {
        let why = format!(
            "the pods stop reading {object}, which no source shows; it may hold the address of their datastore"
        );
        add_change(
            &mut differences[holders[0]],
            pod_field(&id.kind, "containers"),
            RiskRating::unrated(why),
        );
    }
    for object in sides.newly_unread() {
        let doubt = format!("{object}, which no source shows; it may point the pods at another datastore");
        if sides.may_bring_address(object) {
            let rating = RiskRating::unrated(format!("the pods begin to read {doubt}"));
            add_change(&mut differences[holders[0]], pod_field(&id.kind, "containers"), rating);
        } else {
            let note = format!("{} begins to read {doubt}", id.shown());
            comparison.unknown.push(note);
        }
    }
}

/// The reasons name no address, because it may come from a Secret.
fn rate_redirect(redirect: &StoreRedirect<'_>, directory: &StoreDirectory) -> RiskRating {
    let setting = &redirect.setting.name;
    let store = match redirect.to {
        Some(DataPlace::Store(store)) => Some(store.as_str()),
        Some(DataPlace::Host(_) | DataPlace::Unread(..) | DataPlace::Sqlite) | None => None,
    };
    if let Some(store) = store.filter(|store| directory.is_cut_over(store)) {
        let why = format!("{setting} points the pods at {store}, which has their data only if its migration has run");
        return RiskRating::new(Risk::DataLoss, why).by(format!("follow the advice for the Cluster {store}"));
    }

    let empty_store = store.filter(|store| directory.is_empty(store));
    let destination = match empty_store {
        Some(store) => format!("{store}, which is new and empty"),
        None => "a datastore that they may not have used before".to_owned(),
    };
    let effect = format!("{setting} points the pods at {destination}");
    match (redirect.evidence, empty_store) {
        (RedirectEvidence::Changed | RedirectEvidence::Replaces(_), Some(store)) => {
            let why = format!("{effect}; their data stays in the former datastore");
            RiskRating::new(Risk::DataLoss, why).by(describe_safe_move(store, directory))
        }
        (RedirectEvidence::Changed | RedirectEvidence::Replaces(_), None) => RiskRating::unrated(format!(
            "{setting} may point the pods at another datastore, and hagen cannot tell whether it contains the same \
             data"
        )),
        (RedirectEvidence::Rivals(rival), _) => RiskRating::unrated(format!(
            "{effect}; {} names another datastore, and hagen cannot tell which setting wins",
            rival.name
        )),
        (RedirectEvidence::MayReplaceDefault, _) => RiskRating::unrated(format!(
            "{effect}; until now they may have used a default, such as SQLite on their volume or a host in their image"
        )),
        (RedirectEvidence::Dropped, _) => RiskRating::unrated(format!(
            "{setting} no longer gives the pods the address of their database, so they may fall back to another one"
        )),
        (RedirectEvidence::MayOverride(object), _) => RiskRating::unrated(format!(
            "{effect}; it may override a setting in an object that no source shows, such as {object}"
        )),
    }
}

fn describe_safe_move(store: &str, directory: &StoreDirectory) -> String {
    let manual = format!(
        "add {store} in a change of its own; then stop the writers, copy the data into it, and change the address"
    );
    let Some(cluster) = directory.migration_target(store) else {
        return manual;
    };
    format!(
        "set `{cluster}.migrateFrom`, take the address from that dependency, apply, and run `{}`; if the former \
         datastore is not PostgreSQL, {manual}",
        migrate_command(cluster)
    )
}

/// The positions of the difference and of the change that write a setting. A changed value comes before a new one.
fn find_change(differences: &[Difference], holders: &[usize], setting: &SettingKey) -> Option<(usize, usize)> {
    let mut candidates = Vec::new();
    for holder in holders {
        for (position, change) in differences[*holder].changes.iter().enumerate() {
            // An apply leaves the fields of others alone, and a higher rating must stay visible.
            if is_routine(change) && writes_setting(change, setting) {
                candidates.push((change.before.is_none(), (*holder, position)));
            }
        }
    }
    candidates.into_iter().min().map(|(_, positions)| positions)
}

/// Whether somebody else has added a setting, or the list that holds it, so that the apply leaves it in place.
fn is_foreign(differences: &[Difference], holders: &[usize], setting: &SettingKey) -> bool {
    let lists = ["env", "envFrom"].map(|list| format!("{}.{list}", setting.container));
    let changes = holders.iter().flat_map(|holder| &differences[*holder].changes);
    changes
        .filter(|change| matches!(change.what, ChangeKind::Foreign(_)))
        .any(|change| writes_setting(change, setting) || lists.contains(&change.at))
}

fn writes_setting(change: &Change, setting: &SettingKey) -> bool {
    let field = change.at.strip_prefix(&setting.container);
    match &setting.name {
        SettingName::Variable(name) => {
            variable_name(change) == Some(name) && (field.is_some() || change.at.starts_with("data."))
        }
        SettingName::CommandLine => {
            field.is_some_and(|field| field.starts_with(".args") || field.starts_with(".command"))
        }
        SettingName::File(_) => false,
    }
}

fn setting_field(setting: &SettingKey) -> String {
    let container = &setting.container;
    match &setting.name {
        SettingName::Variable(name) => format!("{container}.env[{name}]"),
        SettingName::CommandLine => format!("{container}.args"),
        SettingName::File(_) => format!("{container}.volumeMounts"),
    }
}

fn add_change(difference: &mut Difference, at: String, rating: RiskRating) {
    difference.changes.push(Change {
        at,
        what: ChangeKind::Changed,
        before: None,
        after: None,
        owner: None,
        graded: rating,
    });
}
