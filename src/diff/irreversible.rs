//! Raises the rating of changes that are applied as easily as a release, but whose effect outlasts a rollback.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::{Change, ChangeKind, Comparison, Difference, Risk, RiskRating, SubjectKind};
use crate::blueprint::names::env_prefix;
use crate::blueprint::{Blueprint, NeedTarget, fence};
use crate::document::url::UrlParts;
use crate::knowledge::database_names::database_names;
use crate::knowledge::engines::KnownEngine;
use crate::knowledge::hosts::find_hosts;
use crate::knowledge::image_bases::{describe_other_base, describe_other_postgres_base};
use crate::knowledge::image_versions::{major_change, tag_numbers};
use crate::knowledge::keys::{names_location, selects_store};
use crate::render::{Artifact, ArtifactKind, ArtifactSet};

/// A larger first number of a tag is a year or counts builds.
const MAX_MAJOR_VERSION: u32 = 99;

pub(super) const NO_ALERT: &str = "no alert is left, so nobody is told of a failure";
pub(super) const OTHER_STORE: &str =
    "the pods are pointed at another datastore, and hagen cannot tell whether it contains the same data";

/// `are_rendered` says that the differences show only what hagen renders or has rendered, unlike those of a plan.
pub(super) fn rate_lasting_effects(
    blueprint: &Blueprint,
    set: &ArtifactSet,
    are_rendered: bool,
    differences: &mut [Difference],
) {
    let variables = StoreVariables::new(blueprint);
    let alerts = RenderedAlerts::new(set);
    for difference in differences {
        if let Some(rating) = alerts.rate_removal(difference).filter(|_| are_rendered) {
            difference
                .changes
                .iter_mut()
                .for_each(|change| change.graded = rating.clone());
        }
        variables.rate_other_stores(difference);
        variables.rate_lost_hosts(difference);
        rate_new_images(difference);
    }
}

/// The forms in which the output has alerts.
struct RenderedAlerts {
    has_objects: bool,
    has_other_form: bool,
}

impl RenderedAlerts {
    fn new(set: &ArtifactSet) -> Self {
        let is_other_form = |artifact: &Artifact| {
            let is_policy = || artifact.text.contains("\"google_monitoring_alert_policy\"");
            artifact.kind == ArtifactKind::PrometheusRules || artifact.kind == ArtifactKind::Terraform && is_policy()
        };
        Self {
            has_objects: set
                .values()
                .any(|artifact| artifact.text.contains("\nkind: PrometheusRule\n")),
            has_other_form: set.values().any(is_other_form),
        }
    }

    /// Rates alert rules that are no longer rendered, unless others reach Prometheus in the same way.
    fn rate_removal(&self, difference: &Difference) -> Option<RiskRating> {
        if self.has_objects || difference.what != ChangeKind::Left || !difference.is_alert_rules() {
            return None;
        }
        if !self.has_other_form {
            let how = "keep `monitoring`, or put other alerts in place first";
            return Some(RiskRating::new(Risk::Outage, NO_ALERT).by(how));
        }
        let why = "the alerts are now only in files, and hagen cannot tell whether a Prometheus loads them";
        (difference.kind.object_kind() == "PrometheusRule").then(|| RiskRating::unrated(why))
    }
}

/// Another major version or distribution is unrated. Accepting it must not hide the outage that any new image of a
/// datastore costs.
fn rate_new_images(difference: &mut Difference) {
    let mut restart = None;
    let changes = difference.changes.iter_mut();
    for change in changes.filter(|change| is_routine(change) && !is_database_tool(change)) {
        let subject = &difference.kind;
        if let Some(rating) = rate_major_version(subject, change).or_else(|| rate_other_base(subject, change)) {
            let known = std::mem::replace(&mut change.graded, rating);
            if known.risk == Risk::BriefOutage {
                restart = Some(Change::of_pod_template(known));
            }
        }
    }
    difference.changes.extend(restart);
}

/// The engine's version comes first. The tag may be that of an extension or of a distribution, as in `spilo-17:4.0`,
/// whose major versions need a review as well.
fn rate_major_version(subject: &SubjectKind, change: &Change) -> Option<RiskRating> {
    let (before, after) = changed_images(change)?;
    let versions = match major_change(before, after) {
        Some(of_engine) => format!("{} to {}", of_engine.before, of_engine.after),
        None => {
            let of_tags = TagMajors::from_change(subject, change)?;
            format!("{} to {}", of_tags.deployed, of_tags.rendered)
        }
    };
    let doubt = "hagen cannot tell whether its data and clients are compatible";
    Some(RiskRating::unrated(format!(
        "the image goes from major version {versions}; {doubt}"
    )))
}

/// Patroni's image is self-built, so only the name of its container shows that it runs PostgreSQL.
fn rate_other_base(subject: &SubjectKind, change: &Change) -> Option<RiskRating> {
    let (before, after) = changed_images(change).filter(|_| subject.object_kind() == "StatefulSet")?;
    let why = if change.at.ends_with(".containers[patroni].image") {
        describe_other_base(before, after)
    } else {
        describe_other_postgres_base(before, after)
    };
    why.map(RiskRating::unrated)
}

/// The deployed and the rendered image, if a change is one of an image.
fn changed_images(change: &Change) -> Option<(&str, &str)> {
    let before = change.before.as_ref()?.as_str()?;
    let after = change.after.as_ref()?.as_str()?;
    change.at.ends_with(".image").then_some((before, after))
}

/// A new image of a store's members already costs a brief outage.
pub(super) fn is_routine(change: &Change) -> bool {
    change.graded.risk <= Risk::BriefOutage && !matches!(change.what, ChangeKind::Foreign(_))
}

/// Whether the change is to a container that has PostgreSQL's image only for its programs. Such a container keeps no
/// data, and the upgrade of the database has its own rating.
fn is_database_tool(change: &Change) -> bool {
    let Some((_, container)) = change.at.strip_suffix("].image").and_then(|at| at.rsplit_once('[')) else {
        return false;
    };
    [fence::SIDECAR, "test-restore"].contains(&container) || container.starts_with(fence::GATE)
}

/// A tag with one number, such as `api:41`, is a version only for a store.
fn tag_major(image: &str, is_store: bool) -> Option<u32> {
    let numbers = tag_numbers(image);
    let major = numbers.first().filter(|_| is_store || numbers.len() > 1)?;
    Some(*major).filter(|major| *major <= MAX_MAJOR_VERSION)
}

/// The major versions in the tags of an image, where they differ.
struct TagMajors {
    deployed: u32,
    rendered: u32,
    is_store: bool,
}

impl TagMajors {
    fn from_change(subject: &SubjectKind, change: &Change) -> Option<Self> {
        let (before, after) = changed_images(change)?;
        let is_store = subject.object_kind() == "StatefulSet" || KnownEngine::from_image(before).is_some();
        let deployed = tag_major(before, is_store)?;
        let rendered = tag_major(after, is_store)?;
        (deployed != rendered).then_some(Self {
            deployed,
            rendered,
            is_store,
        })
    }
}

impl Comparison {
    /// Rates the newer image of a service as any release, for a caller that leaves it running. An older one stays
    /// unrated, because it may not read today's data.
    #[cfg_attr(not(feature = "live"), allow(dead_code, reason = "only `recover ready` asks"))]
    pub(crate) fn keep_newer_images(&mut self) {
        for Difference { kind, changes, .. } in &mut self.differences {
            for change in changes.iter_mut().filter(|change| !change.graded.is_rated()) {
                let Some(versions) = TagMajors::from_change(kind, change) else {
                    continue;
                };
                if !versions.is_store && versions.deployed > versions.rendered {
                    change.graded = RiskRating::new(Risk::RollingRestart, "a newer release runs");
                }
            }
        }
    }
}

/// The variables through which services find their stores. They rate one changed field at a time, in Terraform too.
/// `kubernetes::redirects` has already rated what only a whole pod shows.
#[derive(Default)]
struct StoreVariables {
    /// The prefixes of the variables of each need, and the names in its `env`.
    stores: BTreeSet<String>,
    /// The same for services, and for the stores that hagen runs, whose several addresses all lead to the same data.
    rendered: BTreeSet<String>,
    /// The variables that a service sets itself.
    written: BTreeSet<String>,
    namespace: String,
    /// For each pool that hagen runs, the Service that leads directly to the same data.
    pools: BTreeMap<String, String>,
}

fn has_prefix(prefixes: &BTreeSet<String>, name: &str) -> bool {
    prefixes.contains(name) || name.match_indices('_').any(|(end, _)| prefixes.contains(&name[..end]))
}

/// The variable that a change sets, in a ConfigMap or a container.
pub(super) fn variable_name(change: &Change) -> Option<&str> {
    let in_container = change
        .at
        .split_once(".env[")
        .and_then(|(_, rest)| rest.split(']').next());
    in_container.or_else(|| change.at.strip_prefix("data."))
}

fn text_of(value: Option<&Value>) -> &str {
    value
        .and_then(|value| value.as_str().or(value["value"].as_str()))
        .unwrap_or_default()
}

/// The host and the database of an address. Logins, ports and options do not say whose data it is.
fn location(value: Option<&Value>) -> (&str, &str) {
    let url = UrlParts::split(text_of(value));
    let path = url.rest[url.authority().len()..].split('?').next().unwrap_or_default();
    (url.host_and_port().0, path.trim_end_matches('/'))
}

/// Whether the new text of a setting names another datastore, for a pod in `namespace`.
pub(super) fn points_at_other_store(name: &str, before: &str, after: &str, namespace: &str) -> bool {
    let variables = StoreVariables {
        namespace: namespace.to_owned(),
        ..StoreVariables::default()
    };
    selects_store(name, before)
        && location(Some(&before.into())) != location(Some(&after.into()))
        && !variables.is_same_address(name, before, after)
}

impl StoreVariables {
    fn new(blueprint: &Blueprint) -> Self {
        let postgres = blueprint
            .postgres
            .iter()
            .filter(|store| store.is_self_hosted())
            .map(|store| &store.name);
        let redis = blueprint
            .redis
            .iter()
            .filter(|store| store.is_self_hosted())
            .map(|store| &store.name);
        let self_hosted = BTreeSet::from_iter(postgres.chain(redis));
        let mut variables = Self {
            namespace: blueprint.namespace.clone(),
            ..Self::default()
        };
        for cluster in blueprint.postgres.iter().filter(|cluster| cluster.is_self_hosted()) {
            let direct = if cluster.uses_cnpg() {
                cluster.writer_service()
            } else {
                cluster.object()
            };
            variables.pools.insert(cluster.pool_object(), direct);
        }
        for service in blueprint.services.iter().chain(&blueprint.jobs) {
            variables
                .written
                .extend(service.spec.env.keys().map(ToString::to_string));
            variables
                .written
                .extend(service.spec.secrets.keys().map(ToString::to_string));
            for need in service.needs.iter().filter(|need| !need.is_external()) {
                let names = need
                    .spec
                    .env
                    .iter()
                    .map(ToString::to_string)
                    .chain([env_prefix(&need.name)]);
                if need.target == NeedTarget::Service || self_hosted.contains(&need.name) {
                    variables.rendered.extend(names.clone());
                }
                if need.target != NeedTarget::Service {
                    variables.stores.extend(names);
                }
            }
        }
        variables
    }

    fn selects_store(&self, change: &Change) -> bool {
        let Some(name) = variable_name(change) else {
            return false;
        };
        if has_prefix(&self.rendered, name) && !self.written.contains(name) {
            return false;
        }
        selects_store(name, text_of(change.before.as_ref().or(change.after.as_ref())))
            || has_prefix(&self.stores, name) && names_location(name)
    }

    /// The servers in the value of a variable, each in one spelling.
    fn server_names(&self, variable: &str, text: &str) -> BTreeSet<String> {
        let mut servers = BTreeSet::new();
        for mention in find_hosts(variable, text) {
            let name = mention.local_service(&self.namespace).unwrap_or(&mention.host);
            if mention.is_certain || mention.engine.is_some() {
                servers.insert(self.pools.get(name).map_or(name, String::as_str).to_owned());
            }
        }
        servers
    }

    /// Whether a variable names the same servers and databases in other words.
    fn is_respelled(&self, change: &Change) -> bool {
        let variable = variable_name(change).unwrap_or_default();
        let before = text_of(change.before.as_ref());
        let after = text_of(change.after.as_ref());
        self.is_same_address(variable, before, after)
    }

    fn is_same_address(&self, variable: &str, before: &str, after: &str) -> bool {
        let servers = self.server_names(variable, before);
        !servers.is_empty()
            && servers == self.server_names(variable, after)
            && database_names(variable, before) == database_names(variable, after)
    }

    /// Rates a host that is no longer set for a datastore that the service still needs. A need that ends loses its port
    /// too.
    fn rate_lost_hosts(&self, difference: &mut Difference) {
        let is_removed = |change: &Change| change.after.is_none() && is_routine(change);
        let removed = difference
            .changes
            .iter()
            .filter(|change| is_removed(change))
            .filter_map(variable_name);
        let removed: BTreeSet<String> = removed.map(str::to_owned).collect();
        for change in difference.changes.iter_mut().filter(|change| is_removed(change)) {
            let Some(name) = variable_name(change).filter(|name| !self.written.contains(*name)) else {
                continue;
            };
            let Some(prefix) = name.strip_suffix("_HOST") else {
                continue;
            };
            if self.stores.contains(prefix) && !removed.contains(&format!("{prefix}_PORT")) {
                change.graded = RiskRating::new(Risk::Outage, "new pods no longer get the address of their datastore")
                    .by("keep the datastore's address in the blueprint");
            }
        }
    }

    /// Rates an address that changes, or that goes while another one comes.
    fn rate_other_stores(&self, difference: &mut Difference) {
        let addresses = difference
            .changes
            .iter_mut()
            .filter(|change| is_routine(change) && self.selects_store(change));
        let (old, added): (Vec<_>, Vec<_>) = addresses.partition(|change| change.before.is_some());
        for change in old {
            let before = location(change.before.as_ref());
            let moves = match &change.after {
                Some(after) => before != location(Some(after)) && !self.is_respelled(change),
                None => !added.is_empty() && added.iter().all(|new| before != location(new.after.as_ref())),
            };
            if moves {
                change.graded = RiskRating::unrated(OTHER_STORE);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_newer_image_of_a_service_is_kept() {
        for (subject, deployed, rendered, is_kept) in [
            ("Deployment shop/api", "api:2.0.0", "api:1.0.0", true),
            ("Deployment shop/api", "api:1.0.0", "api:2.0.0", false),
            ("Deployment shop/db", "postgres:17", "postgres:16", false),
            ("StatefulSet shop/ledger", "ledger:2.0", "ledger:1.0", false),
        ] {
            let change = Change {
                at: "spec.template.spec.containers[main].image".to_owned(),
                what: ChangeKind::Changed,
                before: Some(deployed.into()),
                after: Some(rendered.into()),
                owner: None,
                graded: RiskRating::unrated("another major version"),
            };
            let difference = Difference::for_test(subject, ChangeKind::Changed, change);
            let mut comparison = Comparison {
                differences: vec![difference],
                ..Comparison::default()
            };
            comparison.keep_newer_images();
            assert_eq!(
                !comparison.differences[0].exceeds(Risk::RollingRestart),
                is_kept,
                "{deployed}"
            );
        }
    }
}
