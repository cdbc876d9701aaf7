//! Rates Terraform's plans, and compares its states with the rendered root modules.

mod drift;
mod leftovers;
mod matching;
mod plans;
mod states;
mod wording;

use std::collections::{BTreeMap, BTreeSet};

use super::Comparison;
use super::terraform::{RootModule, read_roots, rendered_roots};
use crate::render::{ArtifactSet, Family, Selection};
use crate::state::Tree;
use crate::state::terraform::{TerraformContent, TerraformSource};
use matching::RenderedIndex;
use states::StateComparison;

/// Compares all states and plans. `previous` tells hagen's former resources from the team's own.
pub(super) fn compare_sources(
    set: &ArtifactSet,
    selection: &Selection,
    sources: &[&TerraformSource],
    previous: Option<&Tree>,
) -> Result<Comparison, String> {
    let roots = rendered_roots(set)?;
    let former_roots = previous.map(tree_roots).transpose()?;
    let former = former_roots
        .as_ref()
        .map(|roots| RenderedIndex::new(set, selection, roots));
    let index = RenderedIndex::new(set, selection, &roots);
    let mut states = StateComparison::new(&index, former.as_ref(), sources.len() == 1 && !selection.is_partial());
    let mut all = Comparison::default();
    // The root modules that a plan or a state shows. `rate_plan` and `finish` add to it.
    let mut shown_roots = BTreeSet::new();
    for source in sources {
        let region = source.name.as_ref().or(selection.regions.first()).map(String::as_str);
        match &source.content {
            // An apply runs the whole plan, so no selection hides a part of it.
            TerraformContent::Plan(plan) => all.add(plans::rate_plan(&index, source, plan, &mut shown_roots)),
            TerraformContent::State(resources) if selection.picks(Family::Terraform, region) => {
                all.refused.extend(states.add_state(source, resources).err());
            }
            TerraformContent::State(_) => all.unknown.push(format!(
                "{} is not compared: `--only`, `--skip` or `--region` excludes it",
                source.source
            )),
        }
    }
    all.add(states.finish(&mut shown_roots));
    let unseen = index.roots.keys().filter(|place| !shown_roots.contains(*place));
    let unseen: Vec<String> = unseen.map(|place| format!("{place}/terraform")).collect();
    if !unseen.is_empty() {
        all.unknown.push(format!(
            "not compared, because no state or plan shows them: {}",
            unseen.join(", ")
        ));
    }
    Ok(all)
}

fn tree_roots(tree: &Tree) -> Result<BTreeMap<String, RootModule>, String> {
    let files = tree.files.iter().filter(|(path, _)| path.ends_with(".tf"));
    read_roots(files.map(|(path, (_, text))| (path.as_str(), text.as_str())))
}
