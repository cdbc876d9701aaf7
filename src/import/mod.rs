//! Generates a blueprint from the deployed state.
//!
//! Each workload becomes an adopted service. Supported settings move into its fields and the rest is kept verbatim, so
//! the blueprint renders the running objects. Anything that the sources do not show becomes a comment, never a value.

mod container;
mod controllers;
mod credentials;
mod draft;
mod header;
pub(crate) mod kinds;
pub(crate) mod managed;
mod naming;
mod needs;
mod objects;
pub(crate) mod origins;
mod places;
mod proposals;
mod regions;
pub(crate) mod repair;
mod rest;
mod scope;
mod services;
mod stores;
mod value_types;
mod workload;
mod workload_origins;
mod writing;

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use crate::state::running::RunningSources;
use controllers::PodControllers;
use draft::Draft;
use naming::is_name;
use objects::{NamespaceObjects, array_or_empty, is_workload, str_or_empty};
use origins::LocatedOrigins;
use stores::ImportedStore;
use workload::ImportedWorkload;

/// The reason that there is nothing to import.
pub(crate) struct ImportError {
    pub why: String,
    /// The next step, if the sources suggest one.
    pub hint: Option<String>,
}

/// A blueprint that was imported.
pub(crate) struct Imported {
    pub text: String,
    pub origins: LocatedOrigins,
    /// The number of workloads in the sources.
    pub workloads: usize,
    /// The objects that the sources define in several ways, in sentences.
    pub conflicts: Vec<String>,
    /// The parts of the sources that could not be read.
    pub gaps: Vec<String>,
    /// The sources as `diff --against` takes them.
    pub paths: Vec<String>,
    /// Whether it has only proposals.
    pub is_empty: bool,
    /// The services that `--managed` leaves adopted, each with the reason.
    pub misfits: BTreeMap<String, String>,
}

/// Returns the managed services of an imported text that validation refuses, each with the reason.
pub(crate) type MisfitFinder = fn(&str, &LocatedOrigins) -> BTreeMap<String, String>;

#[derive(Clone, Copy)]
pub(crate) enum ImportMode {
    Adopted,
    Managed(MisfitFinder),
}

/// Adds everything else to the workloads, and returns the section `claims`.
fn complete_draft(objects: &NamespaceObjects<'_>, draft: &mut Draft<'_>) -> String {
    workload_origins::record_origins(objects, draft);

    // The stores of operators and providers come first, because their workloads are no services.
    stores::import_data_stores(objects, draft);

    stores::charts::import_workload_stores(objects, draft);

    // Callers can only be matched once every store is known.
    needs::infer_needs(objects, draft);

    // A job's needs tell which store lies behind a Secret or a pooler.
    stores::backups::import_backups(objects, draft);
    stores::extend_short_retentions(draft);

    // Places.
    places::import_places(objects, draft)
}

/// The section `stores`.
fn render_stores(stores: &[ImportedStore]) -> String {
    let mut out = writing::CommentedYaml::default();
    for (at, store) in stores.iter().enumerate() {
        out.push_line(if at == 0 { "\nstores:" } else { "" });
        store.notes.iter().for_each(|note| out.push_comment(2, note));
        let mut spec = serde_json::json!(store.spec);
        rest::remove_nulls(&mut spec);
        out.push_entry(2, &store.name, &spec);
    }
    out.into_text()
}

/// The section `assessment`.
fn render_unread(unread: &BTreeSet<String>) -> String {
    let mut out = writing::CommentedYaml::default();
    if !unread.is_empty() {
        out.push_line("");
        out.push_comment(0, "`hagen assess` lists these parts of the sources as not judged.");
        out.push_entry(0, "assessment", &serde_json::json!({"unread": unread}));
    }
    out.into_text()
}

/// Imports one namespace.
pub(crate) fn import_blueprint(
    mut sources: RunningSources,
    wanted: Option<&str>,
    mode: ImportMode,
) -> Result<Imported, ImportError> {
    let counts = scope::count_by_namespace(&sources.objects);
    let named = wanted.or_else(|| scope::busiest_namespace(&counts));
    let namespace = named.unwrap_or("default");
    let local =
        sources.objects.iter_mut().filter(|object| [namespace, ""].contains(&scope::namespace_of(&object.value)));
    let mistyped = Vec::from_iter(local.flat_map(|object| value_types::settle_types(&mut object.value)));
    let files = scope::take_files(&mut sources, namespace);
    if let Some(problem) = files.problems.first() {
        return Err(ImportError { why: problem.title.clone(), hint: problem.fix.clone() });
    }
    let all: Vec<(&str, &Value)> = (sources.objects.iter())
        .filter(|it| !str_or_empty(&it.value["metadata"]["name"]).is_empty() && !kinds::is_namesake(&it.value))
        .map(|it| (files.sources[it.span.file as usize].name.as_str(), &it.value))
        .collect();
    let (mut objects, conflicts) = NamespaceObjects::from_sources(namespace, &all, &files);
    objects.unlisted = sources.unlisted.iter().map(|(group, kind)| (group.as_str(), kind.as_str())).collect();
    let controllers = PodControllers::find(&objects);
    let mut draft = draft_workloads(&objects, &controllers);
    let others: BTreeMap<_, _> = counts.iter().filter(|(name, _)| ![namespace, ""].contains(&name.as_str())).collect();
    let missed = controllers.all.len() - draft.services.len() + others.values().copied().sum::<usize>();
    let others = scope::abridge(others.iter().map(|(name, count)| format!("{name} ({count})")));
    let gaps: Vec<_> = sources.gaps.iter().map(|gap| format!("{}: {}; {}", gap.source, gap.why, gap.hint)).collect();
    draft.unread.extend(gaps.iter().cloned().chain(scope::describe_unknown(&sources.objects, namespace)));
    draft.unread.extend(conflicts.iter().map(|conflict| conflict.trim_end_matches('.').to_owned()));
    draft.unread.extend(mistyped);
    if !others.is_empty() {
        draft.unread.insert(format!("other namespaces have workloads: {others}; select one with `--namespace`"));
    }
    let claims = complete_draft(&objects, &mut draft);
    let regions = regions::import_regions(&objects, &mut draft);
    let (mut conversions, introduction) = match mode {
        ImportMode::Adopted => (managed::Conversions::new(), header::ADOPTED_HEADER.as_slice()),
        ImportMode::Managed(_) => (managed::convert_workloads(&objects, &draft), managed::HEADER.as_slice()),
    };
    let Draft { services, stores, origins, unread, .. } = draft;
    let proposals = proposals::render_proposals(&sources.others);
    let is_empty = services.is_empty() && stores.is_empty();
    if is_empty && proposals.is_empty() {
        let place = named.map(|name| format!(" in the namespace `{name}`")).unwrap_or_default();
        let (reason, hint) = match sources.gaps.first() {
            _ if !others.is_empty() => (None, Some(format!("select one of these with `--namespace`: {others}"))),
            Some(gap) if wanted.is_none() => (Some(format!("{}: {}", gap.source, gap.why)), Some(gap.hint.clone())),
            _ => (unread.first().cloned(), None),
        };
        let reason = reason.map(|reason| format!(". It did not read {reason}")).unwrap_or_default();
        return Err(ImportError { why: format!("hagen found no workload and no store{place}{reason}"), hint });
    }
    let head = header::render_header(&objects, &regions, named.is_none(), &conflicts, introduction);
    let tail = [
        render_stores(&stores),
        claims,
        render_unread(&unread),
        render_footer(&objects, &services, &controllers.left_out),
        proposals,
    ]
    .concat();
    let origins = origins.locate(&objects);
    // Each round leaves at least one more service adopted.
    let text = loop {
        let text = format!("{head}{}{tail}", services::render_services(&services, &conversions));
        let ImportMode::Managed(find_misfits) = mode else { break text };
        if !managed::reject_services(&mut conversions, &find_misfits(&text, &origins)) {
            break text;
        }
    };
    Ok(Imported {
        text,
        origins,
        misfits: conversions.into_iter().filter_map(|(name, it)| Some((name.to_owned(), it.err()?.0))).collect(),
        workloads: services.len() + missed + controllers.left_out.len(),
        conflicts,
        gaps,
        paths: sources.paths,
        is_empty,
    })
}

fn draft_workloads<'a>(objects: &NamespaceObjects<'_>, controllers: &'a PodControllers<'_>) -> Draft<'a> {
    let mut draft = Draft { unread: controllers.unread.clone(), ..Draft::default() };
    let mut related = workload::RelatedObjects::new(objects);
    for own in &controllers.all {
        match ImportedWorkload::import(&mut related, own) {
            Ok(service) => {
                draft.origins.add(crate::path!["services", own.service], origins::Origin::new(own.kind, own.name, ""));
                draft.services.insert(&own.service, service);
            }
            Err(why) => draft.unread.extend([format!("{} {}: {why}", own.kind, own.name)]),
        }
    }
    draft
}

/// A comment that lists everything that was not imported.
fn render_footer(
    objects: &NamespaceObjects<'_>,
    services: &BTreeMap<&str, ImportedWorkload>,
    left: &[String],
) -> String {
    const GENERATED_KINDS: [&str; 9] = [
        "Node",
        "Namespace",
        "Pod",
        "ReplicaSet",
        "Endpoints",
        "EndpointSlice",
        "Event",
        "ControllerRevision",
        "Lease",
    ];
    let related: BTreeSet<(&str, &str)> =
        services.values().flat_map(|item| &item.objects).map(|(kind, name)| (*kind, name.as_str())).collect();
    let mut kinds: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    for (key @ (kind, name), object) in &objects.all {
        if !is_workload(object)
            && !GENERATED_KINDS.contains(kind)
            && !related.contains(key)
            && array_or_empty(&object["metadata"]["ownerReferences"]).is_empty()
        {
            kinds.entry(kind).or_default().push(name);
        }
    }
    let mut out = writing::CommentedYaml::default();
    if !kinds.is_empty() || !left.is_empty() {
        out.push_line("");
        out.push_comment(
            0,
            "hagen neither renders nor changes the following. Keep their files: a new cluster needs them too.",
        );
    }
    for (kind, names) in kinds {
        out.push_comment(0, &format!("- {kind}: {}", scope::abridge(names)));
    }
    left.iter().for_each(|line| out.push_comment(0, &format!("- {line}")));
    out.into_text()
}
