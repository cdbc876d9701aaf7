//! Generates a blueprint from the deployed state.
//!
//! Each workload becomes an adopted service. Supported settings move into its fields and the rest is kept verbatim, so
//! the blueprint renders the running objects. Anything that the sources do not show becomes a comment, never a value.

pub(crate) mod affected;
mod cluster;
mod container;
mod controllers;
mod credentials;
mod draft;
mod header;
pub(crate) mod kinds;
pub(crate) mod managed;
pub(crate) mod migration;
mod namespaces;
mod naming;
mod needs;
mod objects;
pub(crate) mod origins;
mod placeholders;
mod places;
mod proposals;
mod refusals;
mod regions;
pub(crate) mod releases;
pub(crate) mod repair;
mod scope;
mod services;
mod shared_spreads;
mod stores;
mod strip_defaults;
mod unknown_objects;
mod unknown_stores;
mod value_types;
mod volume_copies;
mod workload;
mod workload_origins;
mod writing;

use std::collections::{BTreeMap, BTreeSet};

use crate::scan::FileSet;
use crate::state::running::RunningSources;
pub(crate) use crate::state::running::built::BuildNotes;
use cluster::ClusterObjects;
use draft::Draft;
pub(crate) use header::StatedFacts;
use kinds::is_workload;
use managed::Takeovers;
use migration::MigrationProposal;
use migration::prospects::MigrationProspects;
use namespaces::SystemDraft;
use naming::is_name;
use objects::{NamespaceObjects, array_or_empty, str_or_empty};
use origins::LocatedOrigins;
use scope::ImportScope;
pub(crate) use scope::NamespaceChoice;
use stores::ImportedStore;
use workload::ImportedWorkload;

/// The reason that there is nothing to import.
pub(crate) struct ImportError {
    pub why: String,
    /// The next step, if the sources suggest one.
    pub hint: Option<String>,
    /// Whether the only fault is that the sources have no workload and no datastore.
    pub is_empty: bool,
}

/// A blueprint that was imported.
pub(crate) struct Imported {
    pub text: String,
    pub origins: LocatedOrigins,
    pub namespaces: Vec<String>,
    /// The number of workloads in the sources.
    pub workloads: usize,
    /// The objects that the sources define in several ways, in sentences.
    pub conflicts: Vec<String>,
    /// The parts of the sources that could not be read.
    pub gaps: Vec<String>,
    pub build: BuildNotes,
    /// Whether some objects come from a build, so that no file has them as they are.
    pub is_built: bool,
    /// Whether a run without `--build` has left out manifests, or changes to them.
    pub lacks_base: bool,
    /// The sources as `diff --against` takes them.
    pub paths: Vec<String>,
    /// Whether it has only proposals.
    pub is_empty: bool,
    /// The services that `--managed` leaves adopted, each with the reason.
    pub misfits: BTreeMap<String, String>,
    /// What `--managed` does with each CloudNativePG Cluster, and what the user must do before the first apply.
    pub cluster_notes: Vec<String>,
    /// What `--managed` proposes for every other PostgreSQL.
    pub migration: MigrationProposal,
    pub prospects: MigrationProspects,
}

impl Imported {
    /// Whether a file, a directory or a part of a build was not read.
    pub(crate) fn has_gaps(&self) -> bool {
        !self.gaps.is_empty() || !self.build.gaps.is_empty()
    }
}

/// What hagen refuses in an imported text.
#[derive(Default)]
pub(crate) struct ImportRefusals {
    /// The managed services with an error, each with the reason.
    pub services: BTreeMap<String, String>,
    /// Every error in the text and in its rendered files, also those that a repair would remove.
    pub errors: Vec<String>,
}

pub(crate) type MisfitFinder = fn(&str, &LocatedOrigins) -> ImportRefusals;

#[derive(Clone, Copy)]
pub(crate) enum ImportMode {
    Adopted,
    Managed(MisfitFinder),
}

/// The section `stores`.
fn render_stores(stores: &[ImportedStore], takeovers: &Takeovers) -> String {
    let mut out = writing::CommentedYaml::default();
    let left = stores.iter().filter(|store| !takeovers.taken.contains_key(&store.name));
    for (at, store) in left.enumerate() {
        out.push_line(if at == 0 { "\nstores:" } else { "" });
        if let Some(reason) = takeovers.left.get(&store.name) {
            out.push_paragraph(2, &format!("It stays in `stores`: {reason}."));
        }
        store.notes.iter().for_each(|note| out.push_comment(2, note));
        let mut spec = serde_json::json!(store.spec);
        strip_defaults::remove_nulls(&mut spec);
        out.push_entry(2, &store.name, &spec);
    }
    out.into_text()
}

/// The section `assessment`.
fn render_unread(unread: &BTreeSet<String>) -> String {
    let mut out = writing::CommentedYaml::default();
    if !unread.is_empty() {
        out.push_line("");
        out.push_comment(0, "`hagen assess` lists these parts of the sources as not checked.");
        out.push_entry(0, "assessment", &serde_json::json!({"unread": unread}));
    }
    out.into_text()
}

pub(crate) struct ImportOptions<'a> {
    pub namespaces: NamespaceChoice<'a>,
    pub mode: ImportMode,
    /// The time at which a cluster was read, in seconds since 1970.
    pub now: Option<u64>,
    /// The services whose dependencies an overlay states in full.
    pub answered: &'a BTreeSet<String>,
    pub stated: StatedFacts,
    /// Without it, no object is marked as unable to run.
    pub find_refusals: Option<refusals::FindRefusals>,
}

fn explain_empty(
    sources: &RunningSources,
    scope: &ImportScope,
    choice: NamespaceChoice<'_>,
    unread: Option<&String>,
) -> ImportError {
    let place = if scope.is_assumed {
        String::new()
    } else {
        format!(" in the namespace `{}`", scope.namespaces[0])
    };
    let others = scope.describe_others();
    let (reason, hint) = match sources.gaps.first() {
        _ if !others.is_empty() => (None, Some(format!("select one of these with `--namespace`: {others}"))),
        Some(gap) if !matches!(choice, NamespaceChoice::Named(_)) => {
            (Some(format!("{}: {}", gap.source, gap.why)), Some(gap.hint.clone()))
        }
        // The command lists all gaps of a build.
        _ if !sources.build.gaps.is_empty() => (None, None),
        _ => (unread.cloned(), None),
    };
    let reason = reason
        .map(|reason| format!(". It did not read {reason}"))
        .unwrap_or_default();
    ImportError {
        why: format!("hagen found no workload and no datastore{place}{reason}"),
        hint,
        is_empty: true,
    }
}

fn index_namespaces<'a>(
    sources: &'a RunningSources,
    files: &'a [FileSet],
    cluster: &'a ClusterObjects<'a>,
) -> Vec<NamespaceObjects<'a>> {
    let mut members = vec![Vec::new(); files.len()];
    for object in &sources.objects {
        if let Some(at) = cluster.scope.position(&object.value) {
            members[at].push(object);
        }
    }
    let names = cluster.scope.namespaces.iter().enumerate();
    names
        .map(|(at, name)| NamespaceObjects::new(name, &members[at], &files[at], cluster))
        .collect()
}

pub(crate) fn import_blueprint(
    mut sources: RunningSources,
    options: &ImportOptions<'_>,
) -> Result<Imported, ImportError> {
    let mode = options.mode;
    sources.objects.extend(places::implied_node(&sources.objects));
    sources
        .unread_parts
        .extend(placeholders::list_untargeted_backups(&sources));
    let scope = ImportScope::new(&sources.objects, options.namespaces);
    let local = sources
        .objects
        .iter_mut()
        .filter(|object| scope.position(&object.value).is_some());
    let mistyped = Vec::from_iter(local.flat_map(|object| value_types::settle_types(&mut object.value)));
    let files = scope.take_files(&mut sources);
    if let Some(problem) = files[0].problems.first() {
        return Err(ImportError {
            why: problem.title.clone(),
            hint: problem.fix.clone(),
            is_empty: false,
        });
    }
    let cluster = ClusterObjects::new(&sources, &scope, options.now);
    let indexed = index_namespaces(&sources, &files, &cluster);
    let controllers = namespaces::find_controllers(&indexed);
    let SystemDraft {
        mut draft,
        origins,
        places,
        prospects,
    } = namespaces::draft_system(&indexed, &controllers, options);
    let objects = &indexed[0];
    let left_out = Vec::from_iter(controllers.iter().flat_map(|found| found.left_out.clone()));
    let conflicts = Vec::from_iter(indexed.iter().flat_map(|objects| objects.conflicts.clone()));
    let missed = draft.refused + scope.others.values().sum::<usize>();
    let gaps: Vec<_> = sources
        .gaps
        .iter()
        .map(|gap| format!("{}: {}; {}", gap.source, gap.why, gap.hint))
        .collect();
    draft
        .unread
        .extend(gaps.iter().cloned().chain(scope::describe_unknown(&sources, &scope)));
    draft.unread.extend(
        conflicts
            .iter()
            .map(|conflict| conflict.trim_end_matches('.').to_owned()),
    );
    draft.unread.extend(mistyped);
    draft.unread.extend(sources.build.gaps.iter().map(ToString::to_string));
    if !scope.others.is_empty() {
        let others = scope.describe_others();
        draft.unread.insert(format!(
            "other namespaces have workloads: {others}; select one with `--namespace`"
        ));
    }
    let regions = regions::import_regions(objects, &mut draft, options)?;
    let (mut conversions, introduction) = match mode {
        ImportMode::Adopted => (managed::Conversions::new(), header::ADOPTED_HEADER.as_slice()),
        ImportMode::Managed(_) => (managed::convert_workloads(objects, &draft), managed::HEADER.as_slice()),
    };
    let Draft {
        services,
        stores,
        unread,
        region,
        ..
    } = &draft;
    let proposals = proposals::render_proposals(&sources.others);
    let is_empty = services.is_empty() && stores.is_empty();
    if is_empty && proposals.is_empty() {
        return Err(explain_empty(&sources, &scope, options.namespaces, unread.first()));
    }
    let head = header::render_header(
        objects,
        &regions,
        scope.is_assumed,
        &conflicts,
        introduction,
        options.stated,
    );
    let render = |conversions: &managed::Conversions<'_>, takeovers: &Takeovers| {
        [
            head.as_str(),
            &services::render_services(services, conversions, takeovers),
            &takeovers.render_sections(),
            &render_stores(stores, takeovers),
            &places,
            &render_unread(unread),
            &render_footer(objects, services, takeovers, &left_out),
            &proposals,
        ]
        .concat()
    };

    let mut takeovers = Takeovers::default();
    let mut migration = MigrationProposal::default();
    if let ImportMode::Managed(find_misfits) = mode {
        // The services settle first, so that every further error is due to a Cluster. Each round leaves at least one
        // more service adopted.
        let known = loop {
            let refusals = find_misfits(&render(&conversions, &takeovers), &origins);
            if !managed::reject_services(&mut conversions, &refusals.services) {
                break refusals.errors;
            }
        };
        takeovers = Takeovers::new(objects, stores, region);
        takeovers.leave_unknown(objects);
        takeovers.leave_refused(|tried| {
            let errors = find_misfits(&render(&conversions, tried), &origins).errors;
            errors.into_iter().find(|error| !known.contains(error))
        });
        migration = migration::propose_migrations(objects, &draft, &conversions, options.stated);
    }
    Ok(Imported {
        text: render(&conversions, &takeovers),
        cluster_notes: takeovers.list_notes(),
        migration,
        prospects,
        origins,
        misfits: conversions
            .into_iter()
            .filter_map(|(name, it)| Some((name.to_owned(), it.err()?.0)))
            .collect(),
        workloads: services.len() + missed + left_out.len(),
        conflicts,
        gaps,
        build: sources.build.clone(),
        is_built: !sources.built.is_empty(),
        lacks_base: sources.lacks_base,
        paths: sources.paths.clone(),
        namespaces: scope.namespaces.clone(),
        is_empty,
    })
}

/// A comment that lists everything that was not imported.
fn render_footer(
    objects: &NamespaceObjects<'_>,
    services: &BTreeMap<&str, ImportedWorkload>,
    takeovers: &Takeovers,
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
    let related: BTreeSet<(&str, &str)> = services
        .values()
        .flat_map(|item| &item.objects)
        .chain(takeovers.taken.values().flat_map(|takeover| &takeover.objects))
        .map(|(kind, name)| (*kind, name.as_str()))
        .collect();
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
