//! Finds a deployer of data that turns to another repository, another branch or an earlier version.
//!
//! hagen reads the working tree whichever revision a source names, so both sides seem to deploy the same objects.

use serde_json::Value;

use crate::diff::RiskRating;
use crate::diff::handwritten::environment::IndexedEnvironment;
use crate::diff::handwritten::fields::ObjectHazard;
use crate::diff::handwritten::index::IndexedSide;
use crate::document::url::repository_address;
use crate::knowledge::image_versions::is_commit;
use crate::kubernetes::deployers::{DeployerType, flux_revision};
use crate::kubernetes::tree::ObjectTree;

/// The kinds of Flux's sources that have files. A HelmRepository has only charts, whose versions other rules compare.
const SOURCE_KINDS: [&str; 2] = ["GitRepository", "OCIRepository"];
const SOURCE_FIELDS: [&str; 6] = ["ref", "repoURL", "revision", "sourceRef", "targetRevision", "url"];

/// The line of history that a source follows.
#[derive(PartialEq)]
enum FollowedHistory<'a> {
    DefaultBranch,
    Branch(&'a str),
    /// The text before the numbers of a version, and its major and minor number.
    Version(&'a str, Vec<u32>),
    /// A commit or a digest.
    Hash,
}

impl<'a> FollowedHistory<'a> {
    fn of(revision: &'a str) -> Self {
        match revision.trim_start_matches("refs/heads/") {
            "" | "HEAD" | "latest" | "main" | "master" => Self::DefaultBranch,
            name if is_commit(name.trim_start_matches("sha256:")) => Self::Hash,
            name if is_version(name) => {
                let numbers = name.split(|c: char| !c.is_ascii_digit());
                let series = name.split(|c: char| c.is_ascii_digit()).next().unwrap_or_default();
                Self::Version(
                    series.trim_end_matches('v'),
                    numbers.filter_map(|it| it.parse().ok()).take(2).collect(),
                )
            }
            name => Self::Branch(name),
        }
    }

    /// The changes up to a later version or another commit are taken to have passed the gate when they were merged.
    fn leads_to(&self, next: &Self) -> bool {
        match (self, next) {
            (Self::Version(series, before), Self::Version(next_series, after)) => {
                series == next_series && after >= before
            }
            (Self::Version(..) | Self::Hash, Self::Version(..) | Self::Hash) => true,
            _ => self == next,
        }
    }
}

/// Knows `v2`, `1.x` and `shop-1.4.0`.
fn is_version(revision: &str) -> bool {
    let mut pairs = revision.as_bytes().array_windows();
    revision.trim_start_matches('v').parse::<u32>().is_ok() || pairs.any(|[a, b]| a.is_ascii_digit() && *b == b'.')
}

struct FileSource<'a> {
    address: String,
    history: FollowedHistory<'a>,
}

impl<'a> FileSource<'a> {
    fn new(url: &str, revision: &'a str) -> Self {
        Self {
            address: repository_address(url),
            history: FollowedHistory::of(revision),
        }
    }

    fn leads_to(&self, next: &Self) -> bool {
        self.address == next.address && self.history.leads_to(&next.history)
    }

    fn of_flux(source: &'a Value) -> Self {
        Self::new(
            source.text("spec.url"),
            flux_revision(&source["spec"]).unwrap_or_default(),
        )
    }

    fn list_of_application(application: &'a Value) -> Vec<Self> {
        let spec = &application["spec"];
        let sources = spec["sources"].items().iter().chain([&spec["source"]]);
        let with_files = sources.filter(|source| source.is_set() && !source["chart"].is_set());
        Vec::from_iter(with_files.map(|source| Self::new(source.text("repoURL"), source.text("targetRevision"))))
    }

    /// The sources in which an ApplicationSet looks for its Applications. `matrix` and `merge` have further generators.
    fn list_of_generators(owner: &'a Value) -> Vec<Self> {
        let mut sources = Vec::new();
        for generator in owner["generators"].items() {
            let git = Some(&generator["git"]).filter(|git| git.is_set());
            sources.extend(git.map(|git| Self::new(git.text("repoURL"), git.text("revision"))));
            sources.extend(Self::list_of_generators(&generator["matrix"]));
            sources.extend(Self::list_of_generators(&generator["merge"]));
        }
        sources
    }
}

/// Argo CD names a source in its deployer. Flux has an object for it, so that object or the reference can switch.
pub(super) fn find_switched_source(
    environment: &IndexedEnvironment<'_>,
    old: &Value,
    new: &Value,
) -> Option<ObjectHazard> {
    let held = if SOURCE_KINDS.contains(&old.text("kind")) {
        let is_switched = !FileSource::of_flux(old).leads_to(&FileSource::of_flux(new));
        is_switched.then(|| find_data_from(environment, old)).flatten()
    } else {
        let is_switched = match DeployerType::of(old)? {
            DeployerType::Application => has_switched_source([old, new].map(FileSource::list_of_application)),
            DeployerType::ApplicationSet => {
                has_switched_source([&old["spec"], &new["spec"]].map(FileSource::list_of_generators))
            }
            _ => is_reference_switched(environment, old, new),
        };
        is_switched.then(|| environment.held_data(old)).flatten()
    }?;
    let why =
        format!("hagen has not read the other repository or revision, which may change or remove the data of {held}");
    Some(ObjectHazard::new(&SOURCE_FIELDS, RiskRating::unrated(why)))
}

/// A source that is only added or only removed is no switch. The rules about removal see its objects.
fn has_switched_source([before, after]: [Vec<FileSource<'_>>; 2]) -> bool {
    let has_lost = before.iter().any(|old| !after.iter().any(|new| old.leads_to(new)));
    let has_gained = after.iter().any(|new| !before.iter().any(|old| old.leads_to(new)));
    has_lost && has_gained
}

/// Two names may stand for the same source, but only if the files define both.
fn is_reference_switched(environment: &IndexedEnvironment<'_>, old: &Value, new: &Value) -> bool {
    let [Some(before), Some(after)] = [old, new].map(read_reference) else {
        return false;
    };
    if before == after {
        return false;
    }
    let sources = find_source(&environment.old, before).zip(find_source(&environment.new, after));
    sources.is_none_or(|(before, after)| !before.leads_to(&after))
}

/// The kind and the name of the source from which a Kustomization or a HelmRelease takes files.
fn read_reference(deployer: &Value) -> Option<[&str; 2]> {
    let references = ["spec.sourceRef", "spec.chart.spec.sourceRef"].map(|path| deployer.at(path));
    let reference = references
        .into_iter()
        .find(|it| SOURCE_KINDS.contains(&it.text("kind")))?;
    Some([reference.text("kind"), reference.text("name")])
}

fn identify(source: &Value) -> [&str; 2] {
    [source.text("kind"), source.text("metadata.name")]
}

fn find_source<'a>(side: &IndexedSide<'a>, reference: [&str; 2]) -> Option<FileSource<'a>> {
    let mut objects = side.objects.values().map(|&object| &*object.value);
    objects.find(|it| identify(it) == reference).map(FileSource::of_flux)
}

/// Names an object with data that is deployed from one of Flux's sources.
fn find_data_from<'e>(environment: &'e IndexedEnvironment<'_>, source: &Value) -> Option<&'e str> {
    let objects = environment.old.objects.values().map(|object| &*object.value);
    let mut deployers = objects.filter(|it| read_reference(it) == Some(identify(source)));
    deployers.find_map(|deployer| environment.held_data(deployer))
}
