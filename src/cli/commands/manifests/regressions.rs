//! Finds the datastores and volumes whose recovery a change breaks. Each side is assessed as `assess --from` does.

use std::collections::{BTreeMap, BTreeSet};

use rayon::prelude::*;
use serde_json::Value;

use crate::blueprint::load::Decoded;
use crate::blueprint::units::Duration;
use crate::cli::Failure;
use crate::cli::args::manifests::ManifestArgs;
use crate::cli::commands::running;
use crate::diagnostics::Level;
use crate::diff::handwritten::sides::{ManifestObject, ManifestSides};
use crate::diff::regression::{ObjectiveComparison, compare_kept_items};
use crate::import::affected::{AffectedNamespace, find_affected_namespaces};
use crate::import::origins::Origin;
use crate::import::{self, ImportMode, ImportOptions, Imported, NamespaceChoice, StatedFacts};
use crate::kubernetes::kinds::pod_field;
use crate::kubernetes::tree::ObjectTree;
use crate::state::running::RunningSources;
use crate::verdict::Assessed;
use crate::verdict::record::{RecordedObjective, RecordedTarget, TargetRecord};

/// Only a permanent loss misses an objective of one year.
const DEFAULT_OBJECTIVE: Duration = Duration::from_secs(365 * 24 * 3600);

/// The results of the objects that keep data, by kind and name. Their names in a blueprint may differ between sides.
type ObjectResults = BTreeMap<(String, String), Vec<RecordedTarget>>;

pub(super) fn compare_objectives(sides: &ManifestSides, options: &ManifestArgs) -> ObjectiveComparison {
    let objectives = running::objective_overlays(
        options.rto.or(Some(DEFAULT_OBJECTIVE)),
        options.rpo.or(Some(DEFAULT_OBJECTIVE)),
    );
    let mut records = <[TargetRecord; 2]>::default();
    let mut gaps = Vec::new();
    for environment in &sides.environments {
        let place = environment
            .name
            .as_ref()
            .map(|name| format!(" in {name}"))
            .unwrap_or_default();
        let affected = find_affected_namespaces(list_values(&environment.old), list_values(&environment.new));
        let assessed: Vec<_> = affected.par_iter().map(|it| assess_sides(it, &objectives)).collect();
        for (namespace, results) in affected.iter().zip(assessed) {
            match results {
                Ok(results) => add_results(&mut records, results, namespace, &place),
                Err(why) => gaps.push(format!(
                    "the objectives of the namespace `{}`{place} were not compared: {why}",
                    name_or_default(namespace.name)
                )),
            }
        }
    }

    let [before, after] = records;
    let mut compared = compare_kept_items(before, after);
    compared.gaps.extend(gaps);
    for regression in &mut compared.regressions {
        let is_rto = regression.objective == RecordedObjective::Rto;
        let stated = if is_rto { options.rto } else { options.rpo };
        // The default is not the user's objective, so no report shows it.
        if stated.is_none() {
            regression.before = None;
            regression.after = None;
        }
    }
    compared
}

fn list_values(objects: &[ManifestObject]) -> Vec<&Value> {
    objects.iter().map(|object| &*object.value).collect()
}

const fn name_or_default(namespace: &str) -> &str {
    if namespace.is_empty() { "default" } else { namespace }
}

fn assess_sides(namespace: &AffectedNamespace<'_>, objectives: &[Decoded]) -> Result<[ObjectResults; 2], Failure> {
    let old = import_side(namespace.name, &namespace.old)?;
    let new = import_side(namespace.name, &namespace.new)?;
    if old.as_ref().map(|it| &it.text) == new.as_ref().map(|it| &it.text) {
        return Ok(Default::default());
    }

    let before = assess_side(old, objectives)?;
    if before.is_empty() {
        return Ok(Default::default());
    }
    Ok([before, assess_side(new, objectives)?])
}

/// `None` if the objects have no workload and no datastore.
fn import_side(namespace: &str, objects: &[&Value]) -> Result<Option<Imported>, Failure> {
    let mut sources = RunningSources::default();
    let objects = objects.iter().copied().cloned().collect();
    sources
        .add_listed(objects)
        .map_err(|problem| Failure::new(problem.why))?;
    let options = ImportOptions {
        namespaces: NamespaceChoice::Named(name_or_default(namespace)),
        mode: ImportMode::Adopted,
        now: None,
        answered: &BTreeSet::new(),
        stated: StatedFacts::default(),
        // `check --since` reports such objects.
        find_refusals: None,
    };
    match import::import_blueprint(sources, &options) {
        Ok(imported) => Ok(Some(imported)),
        Err(error) if error.is_empty => Ok(None),
        Err(error) => Err(Failure::new(error.why)),
    }
}

fn assess_side(imported: Option<Imported>, objectives: &[Decoded]) -> Result<ObjectResults, Failure> {
    let mut results = ObjectResults::new();
    let Some(mut imported) = imported else {
        return Ok(results);
    };
    let loaded = running::load_repaired(&mut imported, objectives, None)?;
    let Some(blueprint) = &loaded.blueprint else {
        let error = loaded.problems.iter().find(|it| it.level == Level::Error);
        return Err(Failure::new(error.map_or("hagen cannot import it", |it| &it.title)));
    };

    for (item, mut targets) in TargetRecord::new(blueprint, Assessed::new(blueprint).assessment()).items {
        // Only the scenarios that hit an item's own data count. In the others, it is at most the client of a datastore.
        let losses = targets.iter().filter(|it| it.objective == RecordedObjective::Rpo);
        let scenarios = BTreeSet::from_iter(losses.map(|it| it.scenario.clone()));
        targets.retain(|it| it.target.is_some() && scenarios.contains(&it.scenario));

        let found = item.parse().ok().and_then(|path| imported.origins.find(&path));
        if let Some(found) = found.filter(|_| !targets.is_empty()) {
            let Origin { kind, name, .. } = found.origin.clone();
            results.entry((kind, name)).or_insert(targets);
        }
    }
    Ok(results)
}

/// Records the objects that keep the same PVCs. A new PVC without a backup is no regression, and a removed PVC has a
/// risk instead.
fn add_results(
    [before, after]: &mut [TargetRecord; 2],
    [old, mut new]: [ObjectResults; 2],
    namespace: &AffectedNamespace<'_>,
    place: &str,
) {
    for (key, targets) in old {
        let (kind, name) = &key;
        if list_claims(&namespace.old, kind, name) != list_claims(&namespace.new, kind, name) {
            continue;
        }
        let separator = if namespace.name.is_empty() { "" } else { "/" };
        let item = format!("{kind} {}{separator}{name}{place}", namespace.name);
        after.items.insert(item.clone(), new.remove(&key).unwrap_or_default());
        before.items.insert(item, targets);
    }
}

/// The PVCs and claim templates of an object. `None` if there is no such object.
fn list_claims<'a>(objects: &[&'a Value], kind: &str, name: &str) -> Option<BTreeSet<&'a str>> {
    let object = objects
        .iter()
        .find(|it| it["kind"] == kind && it.text("metadata.name") == name)?;
    let volumes = object.at(&pod_field(kind, "volumes")).items().iter();
    let templates = object.at("spec.volumeClaimTemplates").items().iter();
    let mounted = volumes.filter_map(|volume| volume.at("persistentVolumeClaim.claimName").as_str());
    Some(mounted.chain(templates.map(|it| it.text("metadata.name"))).collect())
}
