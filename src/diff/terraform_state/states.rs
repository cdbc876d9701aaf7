//! Compares states with the rendered resources. They are joined, because a team may split one region over several.

use std::collections::{BTreeMap, BTreeSet};

use super::drift::{mark_repairs, rate_lost_store};
use super::leftovers::{has_lost_its_call, is_renderable, rendered_call, was_rendered};
use super::matching::resource_subject;
use super::matching::{PlacedResource, RenderedIndex, block_address, cloud_region, has_cloud_name};
use super::wording::{bare_change, is_within, short_list};
use crate::diff::terraform::{
    BucketHistory, RootModule, TerraformBasis, TerraformResource, TerraformValue, compare_attributes, rate_creation,
    rate_deletion, rate_forgetting, rate_replacement,
};
use crate::diff::{Change, ChangeKind, Comparison, RiskRating};
use crate::state::terraform::{ResourceAddress, StateResource, TerraformSource, is_withheld};

/// A deployed resource and the rendered one that it stands for.
struct ResourcePair<'a> {
    stored: &'a StateResource,
    deployed: TerraformResource,
    rendered: PlacedResource<'a>,
    /// Whether it lies among the rendered files' resources, under an address that they do not have.
    is_displaced: bool,
}

/// Collects the states, and then compares them.
pub(super) struct StateComparison<'a> {
    index: &'a RenderedIndex<'a>,
    former: Option<&'a RenderedIndex<'a>>,
    /// The only root module, if there is also only one source.
    obvious_place: Option<&'a str>,
    pairs: Vec<ResourcePair<'a>>,
    /// The root modules whose files a state was made from. The others are hand-written or not shown.
    applied: BTreeSet<&'a str>,
    /// The place and address of each module call that has resources.
    calls: BTreeSet<(&'a str, &'a str)>,
    result: Comparison,
}

impl<'a> StateComparison<'a> {
    pub(super) fn new(index: &'a RenderedIndex<'a>, former: Option<&'a RenderedIndex<'a>>, is_alone: bool) -> Self {
        Self {
            index,
            former,
            obvious_place: index
                .roots
                .keys()
                .next()
                .copied()
                .filter(|_| is_alone && index.roots.len() == 1),
            pairs: Vec::new(),
            applied: BTreeSet::new(),
            calls: BTreeSet::new(),
            result: Comparison::default(),
        }
    }

    /// Pairs the resources of a state with rendered ones, and reports the others.
    pub(super) fn add_state(&mut self, source: &'a TerraformSource, stored: &'a [StateResource]) -> Result<(), String> {
        let deployed: Vec<TerraformResource> = stored.iter().map(read_resource).collect();
        let index = self.index;
        let places = self.place_state(source, stored, &deployed)?;
        let place_of = |address: &ResourceAddress| places.get(address.module.as_str()).copied();
        let by_address = |address: &ResourceAddress| index.find_by_address(place_of(address)?, &address.local);
        let taken: BTreeSet<_> = stored
            .iter()
            .filter_map(|it| Some(by_address(&it.address)?.key()))
            .collect();
        let top = places.get("").copied();
        let mut others = BTreeSet::new();
        for (stored, deployed) in stored.iter().zip(deployed) {
            let address = &stored.address;
            let place = place_of(&stored.address);
            self.calls.extend(top.zip(rendered_call(address)));
            let root = place.and_then(|place| index.roots.get(place));
            let is_forgotten = root.is_some_and(|root| root.forgotten.contains(block_address(&address.local)));
            let by_name = || {
                index
                    .find_by_name(&deployed)
                    .filter(|found| !taken.contains(&found.key()))
            };
            let rating = if address.deposed.is_some() {
                rate_deletion(&deployed)
            } else if is_forgotten {
                rate_forgetting()
            } else if let Some(rendered) = by_address(address).or_else(by_name) {
                let is_displaced = place == Some(rendered.place) && by_address(address).is_none();
                self.pairs.push(ResourcePair {
                    stored,
                    deployed,
                    rendered,
                    is_displaced,
                });
                continue;
            } else if place.is_some_and(|place| was_rendered(self.former, place, address))
                || top.is_some_and(|top| has_lost_its_call((index, self.former), top, address))
            {
                let mut rating = rate_deletion(&deployed);
                if self.former.is_none() {
                    rating.why += "; if one of your own Terraform files declares it, pass `--previous TREE` so that \
                                   hagen can tell";
                }
                rating
            } else {
                others.insert(address.to_string());
                continue;
            };
            let changes = vec![bare_change("", ChangeKind::Left, rating)];
            let seen_in = (source.source.as_str(), place.or(top));
            self.result.differences.push(index.to_difference(
                resource_subject(address.to_string()),
                None,
                seen_in,
                changes,
            ));
        }
        self.applied.extend(places.values().copied());
        if !others.is_empty() {
            let source = &source.source;
            let others = short_list(&others);
            self.result.unknown.push(format!(
                "{source}: not compared, because hagen does not render them: {others}"
            ));
        }
        Ok(())
    }

    /// The root module whose files each module of a state consists of; none for hand-written ones.
    fn place_state(
        &mut self,
        source: &'a TerraformSource,
        stored: &'a [StateResource],
        deployed: &[TerraformResource],
    ) -> Result<BTreeMap<&'a str, &'a str>, String> {
        let file = &source.source;
        let named = source.name.as_deref();
        let knows = |name: &str| {
            self.former
                .into_iter()
                .chain([self.index])
                .any(|it| it.roots.contains_key(name))
        };
        if let Some(name) = named.filter(|name| !knows(name)) {
            return Err(format!(
                "{file}: {name}/terraform is not rendered; if it was, pass that output directory as `--previous`"
            ));
        }
        let resources = || stored.iter().map(|it| &it.address).zip(deployed);
        let mut places = self.index.place_modules(named, resources());
        places.extend(
            self.former
                .into_iter()
                .flat_map(|former| former.place_modules(named, resources())),
        );
        if !places.is_empty() || deployed.iter().any(|it| self.index.find_by_name(it).is_some()) {
            return Ok(places);
        }
        if let Some(place) = named.or(self.obvious_place) {
            places.insert("", place);
        } else if stored.iter().any(|it| is_renderable(&it.address)) {
            return Err(format!(
                "{file}: this state fits no rendered root module, or several equally well"
            ));
        } else {
            let message = format!("{file}: this state has no rendered resource; name its region with `NAME={file}`");
            self.result.unknown.push(message);
        }
        Ok(places)
    }

    /// Compares the pairs and finds what is missing. Adds the root modules that the states show to `shown`.
    pub(super) fn finish(self, shown: &mut BTreeSet<&'a str>) -> Comparison {
        let Self {
            index,
            former,
            pairs,
            applied,
            calls: mut found,
            mut result,
            ..
        } = self;
        let rendered = index
            .roots
            .values()
            .flat_map(|root| &root.resources)
            .map(|declared| &declared.resource);
        let history = BucketHistory::new(pairs.iter().map(|pair| &pair.deployed), rendered);
        let mut unevaluated = BTreeSet::new();
        let mut unnamed = BTreeSet::new();
        let mut moved = BTreeSet::new();
        let mut places = applied.clone();
        for pair in &pairs {
            let subject = pair.stored.address.to_string();
            let place = pair.rendered.place;
            places.insert(place);
            found.insert(pair.rendered.key());
            if !applied.contains(place) {
                moved.insert(subject.clone());
            }
            let mut changes = compare_pair(pair, &history, &mut unevaluated);
            let last_applied = former.and_then(|former| former.find_by_address(place, &pair.stored.address.local));
            let last_applied = last_applied.map(|placed| &placed.declared.resource);
            mark_repairs(
                &mut changes,
                &pair.deployed,
                &pair.rendered.declared.resource,
                last_applied,
            );
            changes.extend(
                index
                    .roots
                    .get(place)
                    .into_iter()
                    .flat_map(|root| failed_checks(root, pair)),
            );
            if changes.is_empty() {
                result.same += 1;
            } else {
                result.differences.push(index.to_difference(
                    resource_subject(subject),
                    Some(pair.rendered),
                    ("", None),
                    changes,
                ));
            }
        }
        for (&place, root) in index.roots.iter().filter(|(place, _)| places.contains(*place)) {
            let modules = root.other_blocks.iter().filter(|block| block.resource.kind == "module");
            let expected = root
                .resources
                .iter()
                .chain(modules)
                .filter(|declared| !declared.is_dormant);
            for declared in expected.filter(|it| !found.contains(&(place, it.resource.address.as_str()))) {
                let subject = declared.resource.address.clone();
                if applied.contains(place) || has_cloud_name(&declared.resource) {
                    let guard = format!("terraform_data.hagen_guard[\"{subject}\"]");
                    let has_existed = found.contains(&(place, guard.as_str()))
                        || former.is_some_and(|former| former.find_by_address(place, &guard).is_some());
                    let rating = if has_existed {
                        rate_lost_store()
                    } else {
                        rate_creation(&declared.resource, &history)
                    };
                    let change = bare_change("", ChangeKind::Missing, rating);
                    let rendered = Some(PlacedResource { place, declared });
                    result.differences.push(index.to_difference(
                        resource_subject(subject),
                        rendered,
                        ("", None),
                        vec![change],
                    ));
                } else {
                    unnamed.insert(subject);
                }
            }
        }
        let notes = [
            (
                "not compared, because they are sensitive or only Terraform can evaluate them",
                unevaluated,
            ),
            (
                "not compared, because they have no name by which to find them in your own Terraform",
                unnamed,
            ),
            (
                "hagen found these resources by name; move them to the rendered addresses before you apply the \
                 rendered files",
                moved,
            ),
        ];
        let notes = notes.iter().filter(|(_, names)| !names.is_empty());
        result
            .unknown
            .extend(notes.map(|(why, names)| format!("{why}: {}", short_list(names))));
        shown.extend(places);
        result
    }
}

fn read_resource(stored: &StateResource) -> TerraformResource {
    TerraformResource::from_json(&stored.address.kind, &stored.address.local, &stored.values)
}

/// The changes that an apply would make. Adds the attributes that cannot be compared to `unevaluated`.
fn compare_pair(pair: &ResourcePair<'_>, history: &BucketHistory, unevaluated: &mut BTreeSet<String>) -> Vec<Change> {
    let mut before = pair.deployed.clone();
    let mut after = pair.rendered.declared.resource.clone();
    if pair.rendered.declared.is_dormant {
        let mut rating = rate_deletion(&before);
        rating.why += "; it stays only while you set the variable in its `count`";
        return vec![bare_change("", ChangeKind::Left, rating)];
    }
    let withheld = pair
        .deployed
        .attributes
        .iter()
        .filter(|(_, value)| value.literal().is_some_and(is_withheld));
    let mut hidden: Vec<&str> = withheld.map(|(path, _)| path.as_str()).collect();
    if after.text("region").is_some() && before.text("region").is_none() {
        match cloud_region(&pair.deployed) {
            Some(region) => drop(
                before
                    .attributes
                    .insert("region".to_owned(), TerraformValue::Literal(region.into())),
            ),
            None => hidden.push("region"),
        }
    }
    let is_hidden = |path: &str| hidden.iter().any(|outer| is_within(path, outer));
    let is_meta = |path: &str| {
        ["lifecycle", "depends_on", "provider"]
            .iter()
            .any(|outer| is_within(path, outer))
    };
    let unknown = after
        .attributes
        .iter()
        .filter(|(path, value)| is_hidden(path) || value.literal().is_none());
    unevaluated.extend(
        unknown
            .filter(|(path, _)| !is_meta(path))
            .map(|(path, _)| format!("{}.{path}", after.kind)),
    );
    for resource in [&mut before, &mut after] {
        resource.attributes.retain(|path, _| !is_hidden(path));
    }
    let mut changes = compare_attributes(&before, &after, TerraformBasis::State, history);
    let replacement = |cause: &str| {
        let rating = rate_replacement(&before);
        bare_change(
            "",
            ChangeKind::Changed,
            RiskRating {
                why: format!("{cause}: {}", rating.why).into(),
                ..rating
            },
        )
    };
    if pair.stored.is_tainted {
        changes.push(replacement("the resource is tainted"));
    }
    if pair.is_displaced {
        changes.push(replacement(&format!(
            "no `moved` block leads to its rendered address {}",
            after.address
        )));
    }
    changes
}

/// Evaluates the rendered `check` blocks that want an item in a list. They cover settings which Terraform leaves alone,
/// such as the region of Vercel's functions.
fn failed_checks(root: &RootModule, pair: &ResourcePair<'_>) -> Vec<Change> {
    let checks = root
        .other_blocks
        .iter()
        .map(|block| &block.resource)
        .filter(|block| block.kind == "check");
    let failed = checks.filter_map(|check| {
        let TerraformValue::Expression(code) = check.attributes.get("assert.condition")? else {
            return None;
        };
        let (list, rest) = code.as_str()?.strip_prefix("try(contains(")?.split_once(", \"")?;
        let path = list
            .strip_prefix(&pair.rendered.declared.resource.address)?
            .strip_prefix('.')?;
        let (wanted, _) = rest.split_once('"')?;
        let actual = pair.deployed.attributes.get(path)?.literal()?;
        if actual.as_array()?.iter().any(|item| item == wanted) {
            return None;
        }
        let mut after = pair.deployed.clone();
        after
            .attributes
            .insert(path.to_owned(), TerraformValue::Literal(vec![wanted].into()));
        let change =
            compare_attributes(&pair.deployed, &after, TerraformBasis::Plan, &BucketHistory::default()).pop()?;
        let why = format!(
            "an apply does not change this setting. {}",
            check.text("assert.error_message")?
        );
        Some(Change {
            graded: RiskRating {
                why: why.into(),
                ..change.graded
            },
            ..change
        })
    });
    failed.collect()
}
