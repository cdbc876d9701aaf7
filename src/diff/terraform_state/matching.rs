//! Finds the rendered resource for a deployed one.
//!
//! Terraform's output does not name its root module, and the regions use the same addresses. So the resources of each
//! module vote for one. Resources of hand-written Terraform are found by their type, region and name in the cloud.

use std::collections::BTreeMap;

use crate::diff::terraform::{DeclaredResource, RootModule, TerraformResource};
use crate::diff::{Change, ChangeKind, Difference, SubjectKind, origin_field};
use crate::render::{ArtifactSet, Selection};
use crate::state::terraform::ResourceAddress;

/// The arguments that name a resource in its cloud. The first one that a rendered resource has is its key.
const NAMES: &str = "id identifier cluster_identifier global_cluster_identifier replication_group_id bucket role name \
    global_replication_group_id_suffix reference_name account_id role_id secret_id domain key slug display_name";
/// The attributes that tell resources with one key apart.
const QUALIFIERS: [&str; 7] = [
    "project",
    "zone_id",
    "name",
    "type",
    "set_identifier",
    "secret_id",
    "member",
];

/// A rendered resource, and the region or `global` whose root module has it.
#[derive(Clone, Copy)]
pub(super) struct PlacedResource<'a> {
    pub place: &'a str,
    pub declared: &'a DeclaredResource,
}

impl<'a> PlacedResource<'a> {
    pub(super) fn key(self) -> (&'a str, &'a str) {
        (self.place, &self.declared.resource.address)
    }
}

/// A resource with the argument that is its key.
type KeyedResource<'a> = (&'static str, PlacedResource<'a>);

/// The rendered resources by address and by name.
pub(super) struct RenderedIndex<'a> {
    set: &'a ArtifactSet,
    has_all_regions: bool,
    /// By region or `global`.
    pub roots: BTreeMap<&'a str, &'a RootModule>,
    by_address: BTreeMap<&'a str, Vec<PlacedResource<'a>>>,
    /// By type, and then by the value of the key.
    by_name: BTreeMap<&'a str, BTreeMap<&'a str, Vec<KeyedResource<'a>>>>,
}

/// The evidence that a module consists of the files of one root module. Earlier fields weigh more.
#[derive(Default, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct RootVotes {
    /// The resources in their rendered region, less those in another one.
    regions: isize,
    names: usize,
    addresses: usize,
}

impl<'a> RenderedIndex<'a> {
    pub(super) fn new(set: &'a ArtifactSet, selection: &Selection, roots: &'a BTreeMap<String, RootModule>) -> Self {
        let mut index = Self {
            set,
            has_all_regions: selection.regions.is_empty(),
            roots: roots
                .iter()
                .map(|(directory, root)| (directory.trim_end_matches("/terraform"), root))
                .collect(),
            by_address: BTreeMap::new(),
            by_name: BTreeMap::new(),
        };
        for (&place, &root) in &index.roots {
            for declared in &root.resources {
                let placed = PlacedResource { place, declared };
                let resource = &declared.resource;
                index
                    .by_address
                    .entry(without_first_index(&resource.address))
                    .or_default()
                    .push(placed);
                if let Some((argument, name)) = cloud_names(resource).next() {
                    index
                        .by_name
                        .entry(&resource.kind)
                        .or_default()
                        .entry(name)
                        .or_default()
                        .push((argument, placed));
                }
            }
        }
        index
    }

    /// The resource that an apply of a root module would manage under this address.
    pub(super) fn find_by_address(&self, place: &str, address: &str) -> Option<PlacedResource<'a>> {
        let moved = &self.roots.get(place)?.moved;
        let block = block_address(address);
        let with_block = || Some(format!("{}{}", moved.get(block)?, &address[block.len()..]));
        let target = moved.get(address).cloned().or_else(with_block);
        let candidates = self
            .by_address
            .get(without_first_index(target.as_deref().unwrap_or(address)))?;
        candidates.iter().copied().find(|candidate| candidate.place == place)
    }

    /// The only rendered resource with the same type, region and name.
    pub(super) fn find_by_name(&self, deployed: &TerraformResource) -> Option<PlacedResource<'a>> {
        let of_type = self.by_name.get(deployed.kind.as_str())?;
        let named = cloud_names(deployed).flat_map(|(argument, name)| {
            of_type
                .get(name)
                .into_iter()
                .flatten()
                .filter(move |(key, _)| *key == argument)
                .map(|(_, placed)| *placed)
        });
        let mut same = named.filter(|placed| has_same_name(&placed.declared.resource, deployed));
        same.next().filter(|_| same.next().is_none())
    }

    /// The root module whose files each module of a source consists of. `named` is the user's answer.
    pub(super) fn place_modules<'d, 'r>(
        &self,
        named: Option<&str>,
        deployed: impl Iterator<Item = (&'d ResourceAddress, &'r TerraformResource)>,
    ) -> BTreeMap<&'d str, &'a str> {
        let mut modules: BTreeMap<&str, BTreeMap<&str, RootVotes>> = BTreeMap::new();
        for (address, resource) in deployed {
            let candidates = self
                .by_address
                .get(without_first_index(&address.local))
                .into_iter()
                .flatten();
            for candidate in candidates.filter(|candidate| named.is_none_or(|name| name == candidate.place)) {
                let votes = modules
                    .entry(&address.module)
                    .or_default()
                    .entry(candidate.place)
                    .or_default();
                let rendered = &candidate.declared.resource;
                votes.regions += has_same_region(rendered, resource).map_or(0, |is_same| if is_same { 1 } else { -1 });
                votes.names += usize::from(has_same_name(rendered, resource));
                votes.addresses += 1;
            }
        }
        let winners = modules.into_iter().filter_map(|(module, votes)| {
            let (&place, best) = votes.iter().max_by_key(|(_, votes)| **votes)?;
            let is_clear = votes.values().filter(|votes| *votes == best).count() == 1;
            let may_be_unselected = best.regions < 0 && !self.has_all_regions;
            // A team's module may use a rendered address by chance.
            (is_clear && !may_be_unselected && (module.is_empty() || best.names > 0)).then_some((module, place))
        });
        winners.collect()
    }

    /// The difference of a resource. One that is not rendered is reported under its source and that source's place.
    pub(super) fn to_difference(
        &self,
        (subject, kind): (String, SubjectKind),
        rendered: Option<PlacedResource<'_>>,
        (source, place): (&str, Option<&str>),
        changes: Vec<Change>,
    ) -> Difference {
        let file = rendered.map(|placed| placed.declared.file.as_str());
        let whole = changes.first().filter(|change| change.at.is_empty());
        let place = rendered.map(|placed| placed.place).or(place);
        let what = whole.map_or(ChangeKind::Changed, |change| change.what.clone());
        Difference {
            region: place.filter(|place| *place != "global").map(str::to_owned),
            origin: file.and_then(|file| self.set.get(file)).and_then(origin_field),
            ..Difference::new(file.unwrap_or(source), subject, kind, what, changes)
        }
    }
}

/// The subject of a resource's difference.
pub(super) fn resource_subject(address: String) -> (String, SubjectKind) {
    (address.clone(), SubjectKind::Resource(address))
}

/// An address without the key of the instance.
pub(super) fn block_address(address: &str) -> &str {
    address.split_once('[').map_or(address, |(block, _)| block)
}

/// Whether a rendered resource can be found under another address.
pub(super) fn has_cloud_name(rendered: &TerraformResource) -> bool {
    has_same_name(rendered, rendered)
}

/// Terraform itself moves a resource that gains or loses its `count`.
fn without_first_index(address: &str) -> &str {
    address.strip_suffix("[0]").unwrap_or(address)
}

fn cloud_names(resource: &TerraformResource) -> impl Iterator<Item = (&'static str, &str)> {
    NAMES
        .split(' ')
        .filter_map(|argument| Some((argument, resource.text(argument)?)))
}

fn has_same_name(rendered: &TerraformResource, deployed: &TerraformResource) -> bool {
    let agrees = |argument: &str| {
        rendered
            .text(argument)
            .is_some_and(|own| deployed.text(argument) == Some(own))
    };
    let mut qualifiers = QUALIFIERS
        .into_iter()
        .filter(|argument| rendered.attributes.contains_key(*argument));
    cloud_names(rendered)
        .next()
        .is_some_and(|(key, _)| agrees(key) && (key == "id" || qualifiers.all(agrees)))
        && has_same_region(rendered, deployed) != Some(false)
}

/// Nothing if one of them does not say.
fn has_same_region(rendered: &TerraformResource, deployed: &TerraformResource) -> Option<bool> {
    Some(cloud_region(rendered)?.eq_ignore_ascii_case(cloud_region(deployed)?))
}

/// Before version 6, the AWS provider has the region only in the ARN.
pub(super) fn cloud_region(resource: &TerraformResource) -> Option<&str> {
    let in_arn = || {
        resource
            .text("arn")?
            .split(':')
            .nth(3)
            .filter(|region| !region.is_empty())
    };
    resource
        .text("region")
        .or_else(|| resource.text("location"))
        .or_else(in_arn)
}
