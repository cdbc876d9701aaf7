//! The three edits that stages consist of: a region is promoted, given up or replaced.

use std::collections::BTreeSet;

use serde_json::Value;

use super::edit::{Notes, StageEditor};
use super::names::RegionMove;
use super::stores;
use crate::blueprint::Region;
use crate::blueprint::dns::zones;
use crate::blueprint::images::strip_registry;
use crate::blueprint::raw::{DomainName, LoadBalancer, LoadBalancerKind, Provider, Routing};
use crate::blueprint::region_names::{mentions_region, replace_word};
use crate::document::{Path, Step};
use crate::procedure::intent::{NewRegion, RecoveryStage};

const ALERTMANAGERS: &str = "monitoring.exporters.alertmanagers";

/// Exchanges the roles of the primary region and another. `warm` stays: a primary ignores it, and it counts again on
/// the way home.
pub(crate) fn promote_region(edit: &mut StageEditor<'_>, to: &Region) {
    let blueprint = edit.blueprint;
    let from = blueprint.primary();
    edit.set(&format!("regions.{}.role", from.name), "secondary");
    let at = format!("regions.{}", to.name);
    edit.set_derived(
        &format!("{at}.role"),
        "primary",
        "this region takes the writes, and its services scale to the primary region's replica counts",
    );
    edit.remove(&format!("{at}.traffic"));
    super::buckets::pin_buckets(edit);
    stores::promote_stores(edit, RegionMove { from, to });
    super::managed::promote_stores(edit, RegionMove { from, to });
    for (label, record) in blueprint.spec.route53().into_iter().flat_map(|dns| &dns.records) {
        if to.spec.load_balancer.is_none() {
            copy_balancer(edit, RegionMove { from, to }, None);
        }
        if record.routing != Routing::Simple
            && record
                .gate
                .as_ref()
                .is_some_and(|gate| mentions_region(gate.host.as_str(), to))
        {
            edit.notes.add_guessed(format!(
                "`dns.records.{label}.gate` stays in {}, which becomes primary: host it elsewhere before the next \
                 failover.",
                to.name
            ));
        }
    }
}

/// Marks a region as lost.
pub(crate) fn give_up(edit: &mut StageEditor<'_>, lost: &Region) {
    let at = format!("regions.{}", lost.name);
    edit.set_derived(
        &format!("{at}.lost"),
        true,
        "this region is rendered as stopped, and its clients go to the primary region",
    );
    edit.remove(&format!("{at}.clusterId"));
    stores::replace_destinations(edit, lost, None);
    let living: Vec<_> = edit
        .string_list(ALERTMANAGERS)
        .into_iter()
        .filter(|address| !mentions_region(address, lost))
        .collect();
    if !living.is_empty() {
        edit.set(ALERTMANAGERS, living);
    }
    let mirrored = mirrored_images(edit, lost);
    for section in ["platform", "services", "external", "operations"] {
        note_stale_references(
            &edit.fields[section],
            &Path::root().key(section),
            lost,
            &mirrored,
            edit.notes,
        );
    }
}

/// Puts a new region in the place of a lost one.
pub(crate) fn replace_region(edit: &mut StageEditor<'_>, lost: &Region, new: &NewRegion, stage: RecoveryStage) {
    let region = model_region(lost, new);
    let change = RegionMove {
        from: lost,
        to: &region,
    };
    let at = |field: &str| format!("regions.{}.{field}", new.name);
    let reserve = edit
        .get(&format!("regions.{}", new.name))
        .as_object()
        .filter(|entry| entry["role"] == "reserve")
        .cloned();
    let is_written = |field: &str| reserve.as_ref().is_some_and(|fields| fields.contains_key(field));
    let fields = edit.remove(&format!("regions.{}", lost.name));
    if lost.name != new.name {
        keep_stopped(edit, lost, fields.clone());
    }
    edit.set(&format!("regions.{}", new.name), fields);
    inherit_locations(edit, lost, &new.name);
    edit.remove(&at("clusterId"));
    if lost.is_primary() {
        edit.remove(&at("warm"));
    }
    if region.spec.zones.is_empty() {
        edit.remove(&at("zones"));
    } else if new.zones.is_empty() {
        edit.set_guessed(
            &at("zones"),
            region.spec.zones.clone(),
            &format!("{}; `--zones` sets it", change.guess_reason()),
        );
    } else {
        edit.set(&at("zones"), new.zones.clone());
    }
    if region.spec.zones.len() > 1 {
        edit.remove(&at("zoneLabels"));
    } else if let Some(written) = reserve.as_ref().and_then(|fields| fields.get("zoneLabels")) {
        edit.set(&at("zoneLabels"), written.clone());
    }
    if let Some(context) = lost.spec.kube_context.as_ref().filter(|_| !is_written("kubeContext")) {
        edit.set_guessed(
            &at("kubeContext"),
            change.map_name(context).unwrap_or_else(|| new.name.clone()),
            &change.guess_reason(),
        );
    }
    copy_balancer(edit, change, new.balancer.as_deref());
    for field in ["provider", "kubeContext", "clusterId", "nodes"] {
        if let Some(value) = reserve.as_ref().and_then(|fields| fields.get(field)) {
            edit.set(&at(field), value.clone());
        }
    }
    match reserve.as_ref().and_then(|fields| fields.get("registries")) {
        Some(registries) => edit.set(&at("registries"), registries.clone()),
        None if lost.name != new.name => share_registries(edit, lost, &at("registries")),
        None => {}
    }
    match stage {
        RecoveryStage::Joining => edit.set(&at("traffic"), "0%"),
        RecoveryStage::Share(percent) => edit.set(&at("traffic"), format!("{percent}%")),
        _ => drop(edit.remove(&at("traffic"))),
    }
    super::blocks::copy_regional_blocks(edit, change);
    stores::replace_stores(edit, change);
    super::managed::replace_stores(edit, change);
    stores::replace_destinations(edit, lost, Some(&region));
    stores::move_endpoint(edit, "monitoring.prometheus.endpoints", change);
    let before = edit.string_list(ALERTMANAGERS);
    let after: Vec<_> = before
        .iter()
        .map(|address| change.map_name(address).unwrap_or_else(|| address.clone()))
        .collect();
    if after != before {
        edit.set_guessed(ALERTMANAGERS, after, &change.guess_reason());
    }
    for waiver in edit
        .fields
        .pointer_mut("/policy/waive")
        .and_then(Value::as_array_mut)
        .into_iter()
        .flatten()
    {
        let keys = waiver["at"].as_str().unwrap_or_default().split('.').collect::<Vec<_>>();
        if keys.starts_with(&["regions", &lost.name]) {
            waiver["at"] = [&["regions", &new.name], &keys[2..]].concat().join(".").into();
        }
    }
    if lost.name != new.name {
        let mirrored = mirrored_images(edit, lost);
        for section in [
            "platform",
            "services",
            "postgres",
            "redis",
            "external",
            "dns",
            "monitoring",
            "operations",
        ] {
            note_stale_references(
                &edit.fields[section],
                &Path::root().key(section),
                lost,
                &mirrored,
                edit.notes,
            );
        }
    }
}

/// The registries of the lost region may be lost with it, so a new region pulls from those of a survivor.
fn share_registries(edit: &mut StageEditor<'_>, lost: &Region, at: &str) {
    edit.remove(at);
    let blueprint = edit.blueprint;
    let Some(survivor) = blueprint.regions.iter().find(|region| region.name != lost.name) else {
        return;
    };
    let registries = edit.get(&format!("regions.{}.registries", survivor.name)).clone();
    if !registries.is_null() {
        let why = format!(
            "{} pulls from there; give the new region its own replica later",
            survivor.name
        );
        edit.set_guessed(at, registries, &why);
    }
}

/// A replaced region may still return, so it stays in the blueprint. The new one has its role and its clients.
fn keep_stopped(edit: &mut StageEditor<'_>, lost: &Region, fields: Option<Value>) {
    let at = format!("regions.{}", lost.name);
    edit.set(&at, fields);
    edit.set(&format!("{at}.role"), "secondary");
    edit.set(&format!("{at}.lost"), true);
    edit.remove(&format!("{at}.geo"));
    edit.remove(&format!("{at}.clusterId"));
}

/// If the new region has the name of one that was lost earlier, it overwrites that entry. The clients of both need an
/// answer.
fn inherit_locations(edit: &mut StageEditor<'_>, lost: &Region, name: &str) {
    let Some(mut geo) = edit
        .blueprint
        .spec
        .lost_regions
        .get(name)
        .and_then(|former| former.geo.clone())
    else {
        return;
    };
    let at = format!("regions.{name}.geo");
    if let Ok(own) = serde_json::from_value(edit.get(&at).clone()) {
        geo.add_locations(&own);
    }
    let why = format!("this region gets its previous clients and those of {}", lost.name);
    edit.set_derived(&at, serde_json::to_value(geo).unwrap_or_default(), &why);
}

/// The new region, as far as its names depend on it.
fn model_region(lost: &Region, new: &NewRegion) -> Region {
    let mut spec = lost.spec.clone();
    if !new.zones.is_empty() {
        spec.zones.clone_from(&new.zones);
    } else if new.name != lost.name {
        for (at, zone) in spec.zones.iter_mut().enumerate() {
            let renamed =
                replace_word(zone, lost.aws_region(), &new.name).or_else(|| replace_word(zone, &lost.name, &new.name));
            *zone = renamed.unwrap_or_else(|| format!("{}-{}", new.name, at + 1));
        }
    }
    let known = spec.load_balancer.take().zip(new.balancer.as_deref());
    spec.load_balancer = known.map(|(former, name)| LoadBalancer {
        dns_name: DomainName::new(name),
        ..former
    });
    Region {
        name: new.name.clone(),
        spec,
    }
}

/// Gives a region a load balancer like that of another. Placeholders stand for what only the provider can tell.
fn copy_balancer(edit: &mut StageEditor<'_>, change: RegionMove<'_>, name: Option<&str>) {
    let Some(former) = &change.from.spec.load_balancer else {
        return;
    };
    let at = |field: &str| format!("regions.{}.loadBalancer.{field}", change.to.name);
    let region = change.to.aws_region();
    let unknown = LoadBalancer::UNKNOWN_NAME;
    let on_aws = change.to.spec.provider == Provider::Aws;
    if former.kind == LoadBalancerKind::Network {
        edit.set(&at("kind"), "network");
    }
    let placeholder = match former.kind {
        _ if !on_aws => format!("{unknown}.{region}.invalid"),
        LoadBalancerKind::Network => format!("{unknown}.elb.{region}.amazonaws.com"),
        LoadBalancerKind::Application => format!("{unknown}.{region}.elb.amazonaws.com"),
    };
    match name {
        Some(name) => edit.set(&at("dnsName"), name),
        None => edit.set_guessed(
            &at("dnsName"),
            placeholder,
            "this is a placeholder until the load balancer exists",
        ),
    }
    if region == change.from.aws_region() {
        return;
    }
    edit.remove(&at("hostedZoneId"));
    match zones::load_balancer(region, former.kind) {
        Some(id) if !on_aws => edit.set(&at("hostedZoneId"), id),
        None if edit.blueprint.spec.route53().is_some() => edit.set_guessed(
            &at("hostedZoneId"),
            LoadBalancer::UNKNOWN_ZONE,
            "hagen knows no id for this region; set the load balancer's CanonicalHostedZoneId with `--with`",
        ),
        _ => {}
    }
}

fn is_block_part(step: &Step) -> bool {
    matches!(step, Step::Key(key) if key == "pod" || key == "container")
}

/// Notes the values that still name the lost region. Only their owner knows whether they exist elsewhere.
fn note_stale_references(value: &Value, at: &Path, lost: &Region, mirrored: &BTreeSet<Path>, notes: &mut Notes) {
    match value {
        // The values of a `kubernetes` block for the lost region go nowhere else.
        _ if at.steps().ends_with(crate::path!["regions", lost.name].steps()) => {}
        Value::Array(items) if at.steps().iter().any(is_block_part) => {
            for (index, item) in items.iter().enumerate() {
                note_stale_references(item, &at.index(index), lost, mirrored, notes);
            }
        }
        Value::Object(map) => {
            for (key, value) in map
                .iter()
                .filter(|(key, _)| !matches!(key.as_str(), "origin" | "restoreRegion" | "supabase"))
            {
                note_stale_references(value, &at.key(key), lost, mirrored, notes);
            }
        }
        Value::String(text) if mentions_region(text, lost) && !mirrored.contains(at) => {
            notes.add_guessed(format!(
                "`{at}` stays as it is, but names {}: check that it works without that region.",
                lost.name
            ));
        }
        _ => {}
    }
}

/// The fields of the images that every running region of the stage pulls from elsewhere than the lost region.
fn mirrored_images(edit: &StageEditor<'_>, lost: &Region) -> BTreeSet<Path> {
    let regions = edit
        .get("regions")
        .as_object()
        .into_iter()
        .flat_map(|regions| regions.values());
    let running: Vec<&Value> = regions
        .filter(|region| region["lost"] != true && region["role"] != "reserve")
        .collect();
    let mirrors = |region: &Value, image: &str| {
        region["registries"]
            .as_object()
            .into_iter()
            .flatten()
            .any(|(from, to)| {
                strip_registry(image, from).is_some() && to.as_str().is_some_and(|to| !mentions_region(to, lost))
            })
    };
    let images = edit.blueprint.all_images();
    images
        .filter(|(image, _)| running.iter().all(|region| mirrors(region, image)))
        .map(|(_, at)| at)
        .collect()
}
