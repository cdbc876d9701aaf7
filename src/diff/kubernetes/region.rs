//! Assigns Kubernetes dumps to regions.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use crate::blueprint::Blueprint;
use crate::state::Dump;

/// Dumps by their region.
#[derive(Default)]
pub(crate) struct ByRegion<'a> {
    /// The dumps of each region.
    pub dumps: BTreeMap<String, Vec<&'a Dump>>,
    /// The errors for dumps whose region is unknown.
    pub refused: Vec<String>,
    /// Notes on assumed regions.
    pub notes: Vec<String>,
}

/// Groups dumps by region. An unlabelled dump gets the region that all others in its directory share.
pub(crate) fn by_region<'a>(blueprint: &Blueprint, dumps: impl Iterator<Item = &'a Dump>) -> ByRegion<'a> {
    let mut all = ByRegion::default();
    let mut silent = Vec::new();
    let mut beside: BTreeMap<&str, BTreeSet<String>> = BTreeMap::new();
    for dump in dumps {
        match infer_region(blueprint, dump) {
            Ok(Some(region)) => {
                beside.entry(source_directory(dump)).or_default().insert(region.clone());
                all.dumps.entry(region).or_default().push(dump);
            }
            Ok(None) => silent.push(dump),
            Err(why) => all.refused.push(format!("{}: {why}", dump.source)),
        }
    }
    for dump in silent {
        let regions: Vec<&String> = beside.get(source_directory(dump)).into_iter().flatten().collect();
        if let [region] = &regions[..]
            && !source_directory(dump).is_empty()
        {
            all.notes.push(format!(
                "{} does not name its region: hagen assumes {region}, the region of the files beside it",
                dump.source
            ));
            all.dumps.entry((*region).clone()).or_default().push(dump);
            continue;
        }
        let names: Vec<String> = blueprint
            .regions
            .iter()
            .map(|region| format!("{}={}", region.name, dump.source))
            .collect();
        all.refused.push(format!(
            "{}: the file does not name its region; pass one of: {}",
            dump.source,
            names.join(", ")
        ));
    }
    all
}

/// The directory of a source; empty for a file that was named without one.
fn source_directory(dump: &Dump) -> &str {
    dump.source.rsplit_once('/').map_or("", |(directory, _)| directory)
}

/// The region named by the user, by the dump's labels, or the only one in the blueprint.
fn infer_region(blueprint: &Blueprint, dump: &Dump) -> Result<Option<String>, String> {
    let label = |object| Value::pointer(object, "/metadata/labels/hagen.dev~1region").and_then(Value::as_str);
    let labelled: BTreeSet<&str> = dump.objects.iter().filter_map(label).collect();
    let labelled: Vec<&str> = labelled.into_iter().collect();
    let region = match (&dump.region, &labelled[..], &blueprint.regions[..]) {
        (Some(region), ..) => region.as_str(),
        (None, [region], _) => region,
        (None, [], [region]) => region.name.as_str(),
        (None, [], _) => return Ok(None),
        (None, several, _) => {
            let several = several.join(", ");
            return Err(format!(
                "it contains objects of several regions ({several}); a source must contain the objects of one cluster"
            ));
        }
    };
    if blueprint.region(region).is_none() {
        return Err(format!("its region `{region}` is not in the blueprint"));
    }
    // The objects' labels reveal a dump that was given the wrong region.
    let own = |object: &&Value| {
        let part = object
            .pointer("/metadata/labels/app.kubernetes.io~1part-of")
            .and_then(Value::as_str);
        part == Some(blueprint.name.as_str())
    };
    let elsewhere: BTreeSet<&str> = dump.objects.iter().filter(own).filter_map(label).collect();
    if !elsewhere.is_empty() && !elsewhere.contains(region) {
        let elsewhere: Vec<&str> = elsewhere.into_iter().collect();
        return Err(format!(
            "its objects belong to region {}, not to {region}: is it the right cluster?",
            elsewhere.join(", ")
        ));
    }
    Ok(Some(region.to_owned()))
}
