//! Rendered objects against the objects of a cluster.

mod cloudnative;
mod compare;
mod defaults;
mod equal;
mod keys;
mod owners;
mod pods;
mod recovered;
mod region;
mod risk;
mod security;
mod standing;

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::{Change, Comparison, Difference, Options, What};
use crate::blueprint::Blueprint;
use crate::document::{Path, Source, plain, yaml};
use crate::render::{ArtifactKind, ArtifactSet, Selection};
use crate::state::{Asked, Dump, ObjectId as Id, Tree};

pub(super) use compare::{Against, object};
pub(crate) use owners::{CLIENT_SIDE, GITOPS};
use pods::Pods;
pub(super) use region::{ByRegion, by_region};
pub(super) use risk::{Subject, pruned_by};
use standing::Adoption;

/// A rendered object.
pub(super) struct Rendered {
    pub(super) value: Value,
    pub(super) artifact: String,
    pub(super) origin: Option<Path>,
}

/// The objects in a text.
pub(super) fn parse(path: &str, text: &str) -> Result<Vec<Value>, String> {
    let source = Source::new(path.to_owned(), text.to_owned());
    let (documents, problems) = yaml::parse_foreign(&source, 0);
    if let Some(problem) = problems.first() {
        return Err(format!("{path}: {}", problem.title));
    }
    Ok(documents.iter().map(plain::json).filter(|value| !value.is_null()).collect())
}

/// The rendered objects of a region.
fn rendered(set: &ArtifactSet, region: &str) -> Result<BTreeMap<Id, Rendered>, String> {
    let mut all = BTreeMap::new();
    let own = |artifact: &&crate::render::Artifact| {
        artifact.kind == ArtifactKind::Kubernetes && artifact.region.as_deref() == Some(region)
    };
    for artifact in set.values().filter(own) {
        for value in parse(&artifact.path, &artifact.text)? {
            if let Some(id) = Id::of(&value) {
                let origin = super::field_of(artifact);
                all.insert(id, Rendered { value, artifact: artifact.path.clone(), origin });
            }
        }
    }
    Ok(all)
}

/// Whether objects are rendered for a region.
pub(super) fn has_objects(set: &ArtifactSet, region: &str) -> bool {
    let own = |artifact: &crate::render::Artifact| artifact.region.as_deref() == Some(region);
    set.values().any(|artifact| artifact.kind == ArtifactKind::Kubernetes && own(artifact))
}

/// The rendered objects of a region, as they are applied.
pub(super) fn values(set: &ArtifactSet, region: &str) -> Result<Vec<Value>, String> {
    Ok(rendered(set, region)?.into_values().map(|rendered| rendered.value).collect())
}

/// The kinds of which something may be left over. What controllers make is not, and Secrets are read by nobody who need not.
pub(super) fn kinds() -> Vec<(String, String)> {
    // The policy of the epoch stays for good, and a system without one needs no right to list it.
    const NOT: [&str; 6] = [
        "Endpoints",
        "PersistentVolumeClaim",
        "Pod",
        "Secret",
        "ValidatingAdmissionPolicy",
        "ValidatingAdmissionPolicyBinding",
    ];
    let split = |kind: &str| kind.rsplit_once('/').map(|(version, kind)| (version.to_owned(), kind.to_owned()));
    crate::verify::kinds().filter_map(split).filter(|(_, kind)| !NOT.contains(&kind.as_str())).collect()
}

/// What picks all objects that hagen rendered for a blueprint.
pub(super) fn selector(blueprint: &Blueprint) -> String {
    format!("app.kubernetes.io/managed-by=hagen,app.kubernetes.io/part-of={}", blueprint.name)
}

/// The objects of the tree that was rendered before, for a region.
fn former(previous: Option<&Tree>, region: &str) -> Result<BTreeMap<Id, Value>, String> {
    let mut all = BTreeMap::new();
    for (file, text) in previous.into_iter().flat_map(|tree| tree.files.values()) {
        if file.kind == ArtifactKind::Kubernetes.name() && file.region.as_deref() == Some(region) {
            for value in parse(&file.path, text)? {
                all.extend(Id::of(&value).map(|id| (id, value)));
            }
        }
    }
    Ok(all)
}

/// Compares the objects of a region's cluster, from all dumps of it, with those that are rendered for it.
pub fn compare(
    blueprint: &Blueprint,
    set: &ArtifactSet,
    selection: &Selection,
    (region, dumps): (&str, &[&Dump]),
    previous: Option<&Tree>,
    (options, manager): (Options, &str),
) -> Result<Comparison, String> {
    let mut all = Comparison::default();
    if !selection.regions.is_empty() && !selection.regions.iter().any(|picked| picked == region) {
        return Ok(all);
    }
    let rendered = rendered(set, region)?;
    let former = former(previous, region)?;
    let live = deployed(region, dumps, &mut all.refused);
    let asked: Vec<&Asked> = dumps.iter().filter_map(|dump| dump.asked.as_ref()).collect();
    let kinds: BTreeSet<(&str, &str)> = live.keys().map(|id| (&*id.group, &*id.kind)).collect();
    let scaled = scaled(rendered.values().map(|rendered| &rendered.value));
    let shown: Vec<&Value> = live.values().map(|live| live.object).collect();
    let pods = Pods::of(&shown, &rendered);
    let selected = pods::selecting(&shown, &rendered);
    let mut unseen: BTreeSet<&str> = BTreeSet::new();
    let mut adoption = Adoption::default();
    for (id, rendered) in &rendered {
        // Nothing is known of it, which was said where it was read.
        if asked.iter().any(|asked| asked.hidden.contains(id)) {
            continue;
        }
        let subject = subject(&rendered.value);
        let difference = |what: What, changes: Vec<Change>| Difference {
            region: Some(region.to_owned()),
            artifact: rendered.artifact.clone(),
            subject: id.shown(),
            what,
            changes,
            origin: rendered.origin.clone(),
            moved_from: None,
            hunks: Vec::new(),
        };
        let Some(live) = live.get(id) else {
            let graded = risk::of(subject, &[], &What::Missing);
            let after = Some(rendered.value.clone());
            let mut change =
                Change { at: String::new(), what: What::Missing, before: None, after, owner: None, graded };
            all.notes.extend(pods.judge(&rendered.value, None, std::slice::from_mut(&mut change)));
            let refused = outcome(&asked, id).and_then(|outcome| outcome.as_ref().err());
            let changes = [change].into_iter().chain(refused.map(|why| standing::refused(why))).collect();
            all.differences.push(difference(What::Missing, changes));
            if asked.is_empty() && !kinds.contains(&(&*id.group, &*id.kind)) {
                unseen.insert(&id.kind);
            }
            continue;
        };
        adoption.add(live.object, manager);
        let against = Against {
            former: former.get(id),
            scaled: scaled.contains(&(&*id.kind, &*id.namespace, &*id.name)),
            unmanaged: options.unmanaged,
            deployed: true,
            selected: &selected,
            manager,
        };
        let mut changes = object(subject, &rendered.value, live.object, &against);
        match outcome(&asked, id) {
            Some(Ok(applied)) => changes = standing::told(changes, subject, applied, live.object, &against),
            // It is not what is rendered, and does not become it by applying: a difference, whatever else is one.
            Some(Err(why)) => changes.push(standing::refused(why)),
            None => {}
        }
        all.notes.extend(pods.judge(&rendered.value, Some(live.object), &mut changes));
        recovered::judge(blueprint, &rendered.value, live.object, &mut changes);
        changes.extend(standing::deleted(live.object));
        if changes.is_empty() {
            match standing::behind(subject, &rendered.value, live.object, &shown) {
                Some(Ok(change)) => changes.push(change),
                Some(Err(note)) => all.notes.push(format!("in {region}, {note}")),
                None => {}
            }
        }
        if changes.is_empty() {
            all.same += 1;
        } else {
            all.differences.push(difference(What::Changed, changes));
        }
    }
    all.unknown.extend(asked.iter().flat_map(|asked| &asked.unsure).map(|why| format!("in {region}, {why}")));
    all.adopted.extend(adoption.said(region, manager));
    if !unseen.is_empty() {
        let kinds: Vec<&str> = unseen.into_iter().collect();
        all.unknown.push(format!("in {region}, no source has any {}: did the query include them?", kinds.join(", ")));
    }
    // With a part of the output only, what is not rendered may be of the other parts.
    if selection.only.is_empty() && selection.skip.is_empty() {
        all.differences.extend(left(blueprint, region, &live, &rendered));
    }
    Ok(all)
}

/// The objects of all dumps of a region's cluster; one that is another one in each is refused.
fn deployed<'a>(region: &str, dumps: &[&'a Dump], refused: &mut Vec<String>) -> BTreeMap<Id, Deployed<'a>> {
    let mut live: BTreeMap<Id, Deployed<'a>> = BTreeMap::new();
    for dump in dumps {
        for object in &dump.objects {
            let Some(id) = Id::of(object) else { continue };
            let known = live.get(&id).filter(|known| compare::stripped(known.object) != compare::stripped(object));
            if let Some(known) = known {
                refused.push(format!(
                    "{} of {region} differs between {} and {}: which of them is deployed? hagen compares the last one",
                    id.shown(),
                    known.source,
                    dump.source
                ));
            }
            live.insert(id, Deployed { object, source: &dump.source });
        }
    }
    live
}

/// What an API server said of applying an object.
fn outcome<'a>(asked: &[&'a Asked], id: &Id) -> Option<&'a Result<Value, String>> {
    asked.iter().find_map(|asked| asked.outcomes.get(id))
}

/// A deployed object, and the source that shows it.
struct Deployed<'a> {
    object: &'a Value,
    source: &'a str,
}

/// The risk of all of an object.
pub(super) fn risk_of(object: &Value, what: &What) -> super::Graded {
    risk::of(subject(object), &[], what)
}

/// What the risk of an object's changes depends on.
pub(super) fn subject(object: &Value) -> Subject<'_> {
    let text = |pointer: &str| object.pointer(pointer).and_then(Value::as_str).unwrap_or_default();
    Subject {
        kind: text("/kind"),
        name: text("/metadata/labels/app.kubernetes.io~1name"),
        on_delete: text("/spec/updateStrategy/type") == "OnDelete",
    }
}

/// The workloads whose replicas an autoscaler among the objects decides.
fn scaled<'a>(objects: impl Iterator<Item = &'a Value>) -> BTreeSet<(&'a str, &'a str, &'a str)> {
    let target = |object: &'a Value| {
        let text = |pointer: &str| object.pointer(pointer).and_then(Value::as_str);
        let scales = matches!(text("/kind"), Some("HorizontalPodAutoscaler" | "ScaledObject"));
        let kind = text("/spec/scaleTargetRef/kind").unwrap_or("Deployment");
        let name = text("/spec/scaleTargetRef/name").filter(|_| scales)?;
        Some((kind, text("/metadata/namespace").unwrap_or_default(), name))
    };
    objects.filter_map(target).collect()
}

/// Objects that carry hagen's label and are rendered no more.
fn left(
    blueprint: &Blueprint,
    region: &str,
    live: &BTreeMap<Id, Deployed<'_>>,
    rendered: &BTreeMap<Id, Rendered>,
) -> Vec<Difference> {
    // What controllers make for others carries the labels of those.
    const MADE: [&str; 7] =
        ["ControllerRevision", "EndpointSlice", "Endpoints", "Event", "PersistentVolumeClaim", "Pod", "ReplicaSet"];
    let is_left = |id: &Id, object: &Value| {
        let label = |name: &str| {
            object.pointer(&format!("/metadata/labels/{}", name.replace('/', "~1"))).and_then(Value::as_str)
        };
        let owned =
            object.pointer("/metadata/ownerReferences").and_then(Value::as_array).is_some_and(|o| !o.is_empty());
        label("app.kubernetes.io/managed-by") == Some("hagen")
            && label("app.kubernetes.io/part-of") == Some(blueprint.name.as_str())
            && label("hagen.dev/region").is_none_or(|own| own == region)
            && !owned
            && !MADE.contains(&&*id.kind)
            && !rendered.contains_key(id)
    };
    let difference = |(id, deployed): (&Id, &Deployed<'_>)| {
        let graded = risk::of(subject(deployed.object), &[], &What::Left);
        let before = Some(compare::stripped(deployed.object));
        let change = Change { at: String::new(), what: What::Left, before, after: None, owner: None, graded };
        Difference {
            region: Some(region.to_owned()),
            artifact: deployed.source.to_owned(),
            subject: id.shown(),
            what: What::Left,
            changes: vec![change],
            origin: None,
            moved_from: None,
            hunks: Vec::new(),
        }
    };
    live.iter().filter(|(id, deployed)| is_left(id, deployed.object)).map(difference).collect()
}
