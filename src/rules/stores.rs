//! Helpers for the rules that judge the stores of operators and providers.

use std::collections::BTreeSet;

use super::rule::Rule;
use super::view::View;
use crate::blueprint::units::Bytes;
use crate::diagnostics::{Diagnostic, Level};
use crate::scan::objects::all_objects;
use crate::scan::stores::model::{DataStore, MemberSpread, Stated, StoreVolume};
use crate::scan::stores::placement::spreads_over_zones;
use crate::scan::stores::references::UnresolvedName;

/// Checks each hand-written store; a rendered one was judged in its blueprint. A patch of one of `keys` is a doubt.
pub(super) fn check_stores<'v, 'a, I: IntoIterator<Item = Diagnostic>>(
    view: &'v View<'a>,
    keys: &[&str],
    findings: &mut Vec<Diagnostic>,
    check: impl Fn(&'v DataStore<'a>) -> I,
) {
    if !view.is_hand_written() {
        return;
    }
    for store in view.stores().iter().chain(view.listed_stores()) {
        for mut finding in check(store) {
            if !store.is_partial
                && store
                    .object
                    .is_some_and(|it| view.workloads().patches.may_write(it, keys))
            {
                view.mark_doubted(&mut finding, "a patch may change this object");
            }
            findings.push(finding);
        }
    }
}

/// A finding with the reason why the files do not prove it.
pub(super) fn doubted(mut finding: Diagnostic, reason: &str) -> Diagnostic {
    super::level::mark_doubted(&mut finding, reason);
    finding
}

pub(super) fn unresolved_finding(rule: &Rule, reference: &UnresolvedName<'_>, effect: &str) -> Diagnostic {
    let UnresolvedName { from, name, kind } = reference;
    let owner = from.name().escape_debug();
    let target = name.value.escape_debug();
    let finding = rule
        .finding(
            name.place(),
            format!(
                "{} `{owner}` names the {kind} `{target}`, which was not found",
                from.kind()
            ),
        )
        .because(effect)
        .fix(format!(
            "set `{}` to the name of an existing {kind} in the same namespace",
            name.field
        ));
    doubted(finding, "it may be defined outside these files")
}

/// The namespaces whose workloads show that the cluster has several zones.
pub(super) fn zoned_namespaces<'v>(view: &'v View<'_>) -> BTreeSet<&'v str> {
    let spread = all_objects(view).filter(|it| {
        it.template()
            .and_then(|pod| pod.get("spec"))
            .is_some_and(spreads_over_zones)
    });
    spread.map(|object| object.namespace()).collect()
}

/// Reports members that share, or may share, a node or a zone.
pub(super) fn check_spread(rule: &Rule, store: &DataStore<'_>, has_zones: impl Fn(&str) -> bool) -> Option<Diagnostic> {
    if store.members.is_some_and(|members| members.value < 2) {
        return None;
    }
    let name = store.name.escape_debug();
    // A rule that spreads the members over zones keeps them off one node too.
    let has_zone_rule = store
        .over_zones
        .is_some_and(|zones| zones.value >= MemberSpread::Unknown);
    let over_nodes = store
        .over_nodes
        .filter(|nodes| nodes.value == MemberSpread::Together || !has_zone_rule);
    let spreads = [(over_nodes, "node"), (store.over_zones, "zone")];
    let known = spreads.into_iter().filter_map(|(spread, unit)| Some((spread?, unit)));
    let (spread, unit) = known.min_by_key(|(spread, _)| spread.value)?;
    // A constraint over zones shows that the cluster has zones, even if it spreads nothing.
    let knows_zones = || store.zone_rule_defect.is_some() || store.object.is_none_or(|it| has_zones(it.namespace()));
    let matters = || over_nodes == Some(spread) || knows_zones();
    let zones = if store.object.is_some() {
        "`topology.kubernetes.io/zone`"
    } else {
        "the zones"
    };
    let finding = match spread.value {
        MemberSpread::Together => rule
            .finding(
                spread.place(),
                format!("all instances of `{name}` are bound to one {unit}"),
            )
            .fix(format!(
                "change `{}` so that the instances run in several zones",
                spread.field
            )),
        MemberSpread::Unconstrained if matters() => {
            let title = format!("all instances of `{name}` may share one {unit}");
            match store.zone_rule_defect {
                Some(defect) => rule
                    .finding_as(Level::Warning, defect.place(), title)
                    .label("this constraint does not spread them")
                    .fix(defect.value.advice()),
                None => rule
                    .finding_as(Level::Warning, spread.place(), title)
                    .fix(format!("spread them over {zones} with `{}`", spread.field)),
            }
        }
        MemberSpread::Unconstrained | MemberSpread::Unknown | MemberSpread::Preferred | MemberSpread::Required => {
            return None;
        }
    };
    Some(finding.because(format!(
        "the loss of that {unit} leaves no instance that could take over"
    )))
}

/// The size of the volume that holds the write-ahead log.
pub(super) fn wal_volume(store: &DataStore<'_>) -> Option<Stated<Bytes>> {
    let volume = store.volume?;
    let StoreVolume::Persistent { size, wal_size } = volume.value else {
        return None;
    };
    Some(volume.with(wal_size.or(size)?.parse().ok()?))
}
