//! Compares rendered files with the deployed state, and rates the risk of each difference.
//!
//! Does no I/O: [`crate::state`] reads the sources, and [`crate::report`] prints the result.

mod advice;
mod change;
mod closing_notes;
pub(crate) mod consequences;
mod content;
pub(crate) mod datastores;
mod external_labels;
mod files;
mod finishing;
mod gaps;
pub(crate) mod handwritten;
mod irreversible;
mod kubernetes;
mod layout;
mod live_endpoints;
pub(crate) mod losses;
mod mask;
mod mask_handwritten;
mod mask_scope;
mod mask_secrecy;
pub(crate) mod moves;
mod path;
mod patroni;
mod prometheus;
pub(crate) mod ready;
mod redis;
mod redis_departures;
pub(crate) mod regression;
mod renames;
mod reviews;
mod route53;
mod sentinel;
mod standby_limits;
mod terraform;
mod terraform_state;
mod times;
mod unrated;

use std::collections::BTreeSet;

use self::datastores::InspectedDatastores;
use crate::blueprint::Blueprint;
use crate::document::Path;
use crate::render::{Artifact, ArtifactKind, ArtifactSet, Family, Selection};
use crate::state::terraform::TerraformSource;
use crate::state::{Deployed, HAGEN, Loaded, State, Written};

use advice::{RatingAdvice, Remedy};
use change::RatingBasis;
pub use change::{Change, ChangeKind, Difference, Risk, RiskRating, SubjectKind};
pub(crate) use change::{Hunk, ManifestLine};
#[cfg(feature = "live")]
pub(crate) use kubernetes::rendered_values;
pub(crate) use kubernetes::{CLIENT_SIDE, GITOPS};
#[cfg(feature = "live")]
pub(crate) use kubernetes::{parse_objects, scalars_equal};
pub(crate) use live_endpoints::{Reach, is_rendered, reach};
pub use mask::Masks;
pub(crate) use mask_handwritten::HandwrittenMasks;
pub use path::Step;
pub(crate) use times::TimeChange;

/// The options of a comparison.
#[derive(Debug, Clone, Copy)]
pub struct Options {
    /// Whether labels, annotations and other harmless things are shown that others wrote.
    pub unmanaged: bool,
    /// The share of the records of a zone that may change at once, in percent.
    pub budget: usize,
}

/// The result of a comparison.
#[derive(Debug, Default)]
pub struct Comparison {
    /// The differences, by region and artifact.
    pub differences: Vec<Difference>,
    /// Messages about what the sources could not show.
    pub unknown: Vec<String>,
    /// The number of those messages that are about a part which the user expects to be compared.
    pub gaps: usize,
    /// The parts of running datastores that could not be read, each with the reason.
    pub(crate) unread_data: Vec<(String, String)>,
    /// The number of unchanged objects and files.
    pub same: usize,
    /// The sources that were read and could not be compared, in sentences.
    pub refused: Vec<String>,
    /// Messages about exceeded change budgets, which suggest the wrong zone or blueprint.
    pub over_budget: Vec<String>,
    /// Messages about objects that the first apply takes over.
    pub adopted: Vec<String>,
    /// Informational messages.
    pub notes: Vec<String>,
    /// Whether the sources show that the tree is new: revisions from before it was added, or plans that create it.
    pub is_first: bool,
    /// Changes to recovery times, if a source is a tree.
    pub times: Vec<TimeChange>,
}

impl Comparison {
    /// The highest risk of all differences.
    pub fn risk(&self) -> Option<Risk> {
        self.differences.iter().map(Difference::risk).max()
    }

    /// Whether there was nothing to compare.
    pub(crate) const fn is_nothing(&self) -> bool {
        self.same == 0 && self.differences.is_empty()
    }

    /// Whether nothing that is rendered is deployed, and nothing shows why: a new system, or another one.
    pub fn is_elsewhere(&self) -> bool {
        !self.is_first && self.is_all_new()
    }

    pub(crate) fn is_all_new(&self) -> bool {
        self.same == 0 && !self.differences.is_empty() && self.differences.iter().all(|d| d.what == ChangeKind::Missing)
    }

    /// The comparison of a running server, or of its settings.
    fn of_server(artifact: &Artifact, subject: String, changes: Vec<Change>) -> Self {
        Self::of_subject(artifact, subject, SubjectKind::Other, changes)
    }

    /// The comparison of one running thing that a rendered file configures.
    fn of_subject(artifact: &Artifact, subject: String, kind: SubjectKind, changes: Vec<Change>) -> Self {
        if changes.is_empty() {
            return Self {
                same: 1,
                ..Self::default()
            };
        }
        let difference = Difference {
            region: artifact.region.clone(),
            origin: origin_field(artifact),
            ..Difference::new(&artifact.path, subject, kind, ChangeKind::Changed, changes)
        };
        Self {
            differences: vec![difference],
            ..Self::default()
        }
    }

    fn add_result(&mut self, compared: Result<Self, String>) {
        match compared {
            Ok(compared) => self.add(compared),
            Err(why) => self.refused.push(why),
        }
    }

    fn add(&mut self, other: Self) {
        self.differences.extend(other.differences);
        self.unknown.extend(other.unknown);
        self.gaps += other.gaps;
        self.unread_data.extend(other.unread_data);
        self.same += other.same;
        self.refused.extend(other.refused);
        self.over_budget.extend(other.over_budget);
        self.adopted.extend(other.adopted);
        self.notes.extend(other.notes);
    }
}

/// The blueprint field to report for a file. Alert files have many origins, and the first would point at an unchanged
/// line.
fn origin_field(artifact: &Artifact) -> Option<Path> {
    let gathers = artifact.family == Family::Alerts && artifact.origins.len() > 1;
    if gathers {
        Some(Path::root().key("monitoring"))
    } else {
        artifact.origins.first().cloned()
    }
}

/// Collects the Route 53 records and health checks of all sources.
fn route53_state(state: &State) -> route53::Route53State<'_> {
    let mut live = route53::Route53State::default();
    for deployed in &state.deployed {
        match deployed {
            Deployed::Records(source, records) => {
                live.records
                    .get_or_insert_default()
                    .extend(records.iter().map(|record| (source.as_str(), record)));
            }
            Deployed::HealthChecks(source, checks) => {
                live.checks
                    .get_or_insert_default()
                    .extend(checks.iter().map(|check| (source.as_str(), check)));
            }
            Deployed::Tree(_)
            | Deployed::Kubernetes(_)
            | Deployed::Patroni(_)
            | Deployed::Redis(_)
            | Deployed::Layout(_)
            | Deployed::Rules(_)
            | Deployed::Terraform(_) => {}
        }
    }
    live
}

/// Compares the rendered files with the deployed state alone.
pub fn compare(
    blueprint: &Blueprint,
    set: &ArtifactSet,
    selection: &Selection,
    state: &State,
    options: Options,
) -> Comparison {
    let sources = DiffSources {
        state,
        datastores: InspectedDatastores::default(),
        previous: None,
    };
    compare_all(blueprint, set, selection, sources, (options, HAGEN), Masks::default())
}

/// Everything that the rendered files are compared with.
pub(crate) struct DiffSources<'a> {
    pub state: &'a State,
    pub datastores: InspectedDatastores,
    /// The last rendered tree. It identifies hagen's leftover fields.
    pub previous: Option<&'a crate::state::Tree>,
}

/// Compares the rendered files with all sources. `manager` is the field manager that applies the objects: what it owns
/// and is not rendered goes with its next apply.
pub(crate) fn compare_all(
    blueprint: &Blueprint,
    set: &ArtifactSet,
    selection: &Selection,
    DiffSources {
        state,
        datastores,
        previous,
    }: DiffSources<'_>,
    (options, manager): (Options, &str),
    mut masks: Masks,
) -> Comparison {
    let mut all = datastores.comparison;
    let mut take = |compared: Result<Comparison, String>| all.add_result(compared);
    let mut layouts = Vec::new();
    for deployed in &state.deployed {
        take(match deployed {
            Deployed::Tree(tree) => files::compare_tree(blueprint, set, selection, tree),
            Deployed::Patroni(live) => patroni::compare_config(set, live),
            Deployed::Redis(live) => redis::compare_node(set, live),
            Deployed::Layout(live) => {
                layouts.push(live);
                continue;
            }
            // These are looked at together: a cluster may have several dumps, a Prometheus several files, and records
            // name checks.
            Deployed::Kubernetes(_)
            | Deployed::Records(..)
            | Deployed::HealthChecks(..)
            | Deployed::Rules(_)
            | Deployed::Terraform(_) => {
                continue;
            }
        });
    }
    take(Ok(layout::compare_layouts(set, &layouts, &datastores.open_slots)));
    let kubernetes::ByRegion { dumps, refused, notes } =
        kubernetes::by_region(blueprint, state.deployed.iter().filter_map(Deployed::dump));
    refused.into_iter().for_each(|why| take(Err(why)));
    take(Ok(Comparison {
        notes,
        ..Comparison::default()
    }));
    for (region, dumps) in &dumps {
        take(kubernetes::compare_region(
            blueprint,
            set,
            selection,
            (region, dumps),
            previous,
            (options, manager),
        ));
    }
    let regions: BTreeSet<&str> = dumps.keys().map(String::as_str).collect();
    let dns = route53_state(state);
    let has_dns = dns.records.is_some() || dns.checks.is_some();
    if has_dns {
        take(route53::compare_zone(set, &dns, options.budget));
    }
    let rules: Vec<&Loaded> = state.deployed.iter().filter_map(Deployed::rules).collect();
    if !rules.is_empty() {
        take(Ok(prometheus::compare_rules(blueprint, set, &rules)));
    }
    let terraform: Vec<&TerraformSource> = state.terraform().collect();
    if !terraform.is_empty() {
        take(terraform_state::compare_sources(set, selection, &terraform, previous));
    }
    state
        .trees()
        .for_each(|tree| all.add(files::provenance_notes(blueprint, tree)));
    match state
        .trees()
        .next()
        .or(previous)
        .map_or(Ok(Vec::new()), |tree| times::compare_times(blueprint, set, tree))
    {
        Ok(times) => all.times = times,
        Err(why) => all.notes.push(why),
    }
    all.unknown.extend(
        previous
            .into_iter()
            .flat_map(|tree| files::provenance_notes(blueprint, tree).unknown),
    );
    all.is_first = state.deployed.iter().all(|deployed| match deployed {
        Deployed::Tree(tree) => tree.written == Written::Later,
        Deployed::Terraform(output) => output.is_plan(),
        _ => false,
    });
    let unseen = uncompared_note(
        set,
        state,
        &regions,
        has_dns,
        !terraform.is_empty(),
        &datastores.covered,
    );
    all.unknown.extend(unseen);
    all.add_omitted_datastores(blueprint, selection);
    if manager != HAGEN {
        let changes = all
            .differences
            .iter_mut()
            .flat_map(|difference| &mut difference.changes);
        changes.for_each(|change| kubernetes::pruned_by(manager, change));
    }
    for difference in &mut all.differences {
        finishing::name_scripts(blueprint, set, difference);
        standby_limits::add_order(blueprint, difference);
    }
    redis_departures::rate_departures(blueprint, &mut all.differences);
    irreversible::rate_lasting_effects(blueprint, set, terraform.is_empty(), &mut all.differences);
    all.differences = renames::merge_renames(all.differences);
    let moved_nodes = moves::compare_nodes(blueprint, set, state, &dumps);
    // An output that moves nodes must not be applied, so no note may tell how to finish it.
    let needs_finishing = !all.is_first && moved_nodes.is_empty();
    all.differences.extend(moved_nodes);
    all.differences.sort_by(|a, b| a.sort_key().cmp(&b.sort_key()));
    masks.hide(&mut all.differences);
    if needs_finishing {
        all.notes
            .extend(closing_notes::script_notes(blueprint, &all.differences));
    }
    all
}

/// Lists the rendered parts that no source covers.
fn uncompared_note(
    set: &ArtifactSet,
    state: &State,
    regions: &BTreeSet<&str>,
    dns: bool,
    terraform: bool,
    inspected: &[String],
) -> Option<String> {
    if state
        .deployed
        .iter()
        .any(|deployed| matches!(deployed, Deployed::Tree(_)))
    {
        return None;
    }
    let of_objects = set
        .values()
        .filter(|artifact| artifact.kind == ArtifactKind::Kubernetes && !artifact.is_stopped());
    let rendered: BTreeSet<&String> = of_objects.filter_map(|artifact| artifact.region.as_ref()).collect();
    let mut parts: Vec<String> = rendered
        .into_iter()
        .filter(|region| !regions.contains(region.as_str()))
        .map(|region| format!("objects of {region}"))
        .collect();
    if !terraform && set.values().any(|artifact| artifact.kind == ArtifactKind::Terraform) {
        parts.push("what Terraform manages (pass `terraform show -json`)".to_owned());
    }
    if !dns
        && set
            .values()
            .any(|artifact| artifact.kind == ArtifactKind::Route53Changes)
    {
        parts.push("Route 53".to_owned());
    }
    let shows = |matches: fn(&Deployed) -> bool| state.deployed.iter().any(matches);
    let rendered = |kind: ArtifactKind| set.values().any(|artifact| artifact.kind == kind);
    if rendered(ArtifactKind::PrometheusRules) && !shows(|deployed| matches!(deployed, Deployed::Rules(_))) {
        parts.push("the rules that Prometheus has loaded".to_owned());
    }
    let has_other_patroni = patroni::rest_endpoints(set)
        .iter()
        .any(|rest| !inspected.contains(&rest.artifact));
    if has_other_patroni && !shows(|deployed| matches!(deployed, Deployed::Patroni(_))) {
        parts.push("the dynamic configuration of Patroni".to_owned());
    }
    if redis::is_rendered_outside(set, inspected)
        && !shows(|deployed| matches!(deployed, Deployed::Redis(_) | Deployed::Layout(_)))
    {
        parts.push("the settings and the layout of Redis".to_owned());
    }
    (!parts.is_empty()).then(|| format!("not compared, because no source shows them: {}", parts.join(", ")))
}
