//! Compares the root modules of two trees. Terraform reads a directory as a whole, so a block's file means nothing.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::expiry::BucketHistory;
use super::rating::{TerraformBasis, compare_attributes, rate_creation, rate_deletion, rate_forgetting};
use super::resource::TerraformResource;
use super::roots::{DeclaredResource, RootModule, read_roots};
use crate::diff::{Change, ChangeKind, Comparison, Difference, Risk, RiskRating, SubjectKind, origin_field};
use crate::render::artifact::PROVIDER_SETTINGS;
use crate::render::{ArtifactSet, Selection};
use crate::state::Tree;

/// Whether [`compare_roots`] covers a file.
pub(crate) fn is_compared_by_resource(path: &str) -> bool {
    path.ends_with(".tf") || path == PROVIDER_SETTINGS
}

/// One difference for each block that is added, changed or gone.
pub(crate) fn compare_roots(set: &ArtifactSet, selection: &Selection, tree: &Tree) -> Result<Comparison, String> {
    let selected = tree.files.iter().filter(|(path, (file, _))| {
        set.contains_key(*path)
            || file
                .family()
                .is_none_or(|family| selection.picks(family, file.region.as_deref()))
    });
    let old = read_modules(selected.map(|(path, (_, text))| (path.as_str(), text.as_str())))
        .map_err(|why| format!("{}: {why}", tree.source))?;
    let new = read_modules(set.values().map(|file| (file.path.as_str(), file.text.as_str())))?;
    let mut all = Comparison::default();
    let empty = RootModule::default();
    for directory in old.keys().chain(new.keys()).collect::<BTreeSet<_>>() {
        let [before, after] = [&old, &new].map(|roots| roots.get(directory).unwrap_or(&empty));
        for (block, what, changes) in compare_root(before, after) {
            if changes.is_empty() {
                all.same += 1;
                continue;
            }
            let artifact = set.get(&block.file);
            let former_region = || tree.files.get(&block.file)?.0.region.clone();
            all.differences.push(Difference {
                region: artifact.map_or_else(former_region, |file| file.region.clone()),
                origin: artifact.filter(|_| what != ChangeKind::Left).and_then(origin_field),
                ..Difference::new(
                    &block.file,
                    block.resource.address.clone(),
                    SubjectKind::Resource(block.resource.address.clone()),
                    what,
                    changes,
                )
            });
        }
    }
    Ok(all)
}

/// The root modules, and as one more the stores that people set up at a provider themselves.
fn read_modules<'a>(files: impl Iterator<Item = (&'a str, &'a str)>) -> Result<BTreeMap<String, RootModule>, String> {
    let mut files: BTreeMap<&str, &str> = files.filter(|(path, _)| is_compared_by_resource(path)).collect();
    let stores: BTreeMap<String, Value> = serde_json::from_str(files.remove(PROVIDER_SETTINGS).unwrap_or("{}"))
        .map_err(|error| format!("{PROVIDER_SETTINGS}:{} is not a JSON object", error.line()))?;
    let resources = stores.iter().map(|(name, settings)| DeclaredResource {
        file: PROVIDER_SETTINGS.to_owned(),
        resource: TerraformResource::from_json("store", name, settings),
        is_dormant: false,
    });
    let mut roots = read_roots(files.into_iter())?;
    roots.insert(
        PROVIDER_SETTINGS.to_owned(),
        RootModule {
            resources: resources.collect(),
            ..RootModule::default()
        },
    );
    Ok(roots)
}

/// The blocks by their address after the moves. Blocks without a name, such as `locals`, are numbered.
fn index_blocks<'a>(
    root: &'a RootModule,
    moved: &BTreeMap<String, String>,
) -> BTreeMap<(String, usize), &'a DeclaredResource> {
    let mut counts: BTreeMap<String, usize> = BTreeMap::new();
    let entry = |block: &'a DeclaredResource| {
        let own = &block.resource.address;
        let (name, key) = split_address(own);
        let address = moved
            .get(own)
            .cloned()
            .or_else(|| Some(format!("{}{key}", moved.get(name)?)));
        // Terraform itself moves a resource that gains or loses its `count`, but not a module.
        let implied = if block.resource.kind == "module" { "" } else { "[0]" };
        let address = address.as_ref().unwrap_or(own);
        let address = address.strip_suffix(implied).unwrap_or(address).to_owned();
        let number = counts
            .entry(address.clone())
            .and_modify(|count| *count += 1)
            .or_default();
        ((address, *number), block)
    };
    root.resources.iter().chain(&root.other_blocks).map(entry).collect()
}

/// The block's address, and the key of the instance.
fn split_address(address: &str) -> (&str, &str) {
    address.split_at(address.find('[').unwrap_or(address.len()))
}

fn compare_root<'a>(old: &'a RootModule, new: &'a RootModule) -> Vec<(&'a DeclaredResource, ChangeKind, Vec<Change>)> {
    let resources = |root: &'a RootModule| root.resources.iter().map(|block| &block.resource);
    let history = BucketHistory::new(resources(old), resources(new));
    let whole = |what, graded| Change {
        at: String::new(),
        what,
        before: None,
        after: None,
        owner: None,
        graded,
    };
    let mut former = index_blocks(old, &new.moved);
    let mut all = Vec::new();
    let is_new_root = former.is_empty();
    for (address, after) in index_blocks(new, &BTreeMap::new()) {
        let created = || match rate_creation(&after.resource, &history) {
            rating if is_new_root && !rating.is_rated() && after.resource.kind == "module" => whole(
                ChangeKind::Missing,
                RiskRating::new(Risk::None, "this module belongs to a new root module"),
            ),
            rating => whole(ChangeKind::Missing, rating),
        };
        let Some(before) = former.remove(&address) else {
            all.push((after, ChangeKind::Missing, vec![created()]));
            continue;
        };
        // What is dormant on both sides may have been built during an incident, so it is compared, too.
        let mut changes = compare_attributes(&before.resource, &after.resource, TerraformBasis::Tree, &history);
        match (before.is_dormant, after.is_dormant) {
            (false, true) => changes = vec![whole(ChangeKind::Left, rate_deletion(&before.resource))],
            (true, false) => changes.insert(0, created()),
            (true, true) | (false, false) => {}
        }
        all.push((after, ChangeKind::Changed, changes));
    }
    for before in former.into_values() {
        let is_kept = new.forgotten.contains(split_address(&before.resource.address).0);
        let rating = if is_kept {
            rate_forgetting()
        } else {
            rate_deletion(&before.resource)
        };
        all.push((before, ChangeKind::Left, vec![whole(ChangeKind::Left, rating)]));
    }
    all
}
