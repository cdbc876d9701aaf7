//! Decides which builds run side by side, so that a fault between two of them is found.

use std::collections::{BTreeMap, BTreeSet};

use crate::manifest_build::BuildOutput;
use crate::scan::objects::{all_objects, text_at};

/// Each group judges the common builds again, so builds beyond this many groups stand alone.
const MAX_GROUPS: usize = 16;

/// The indices of outputs.
#[derive(Default)]
pub(super) struct BuildGroups {
    /// Builds that are judged without any other file.
    pub alone: Vec<usize>,
    /// Builds without an alternative, which belong to every environment.
    pub common: Vec<usize>,
    pub environments: Vec<Vec<usize>>,
}

/// Builds with a common source are alternatives. Directories of the same name pair them up, as without `--build`.
///
/// The first `of_entries` outputs have their own environments. They join a group only if they have no alternative.
pub(super) fn group_builds(outputs: &[BuildOutput], of_entries: usize) -> BuildGroups {
    let mut uses: BTreeMap<u32, usize> = BTreeMap::new();
    for file in outputs.iter().flat_map(|output| &output.replaced) {
        *uses.entry(*file).or_default() += 1;
    }
    let mut groups = BuildGroups::default();
    let mut environments: Vec<(&str, BTreeSet<u32>, Vec<usize>)> = Vec::new();
    for (at, output) in outputs.iter().enumerate() {
        let name = output
            .files()
            .sources
            .first()
            .and_then(|source| source.name.rsplit('/').nth(1))
            .unwrap_or_default();
        let is_common = output.replaced.iter().all(|file| uses[file] == 1);
        if at < of_entries {
            groups
                .common
                .extend((is_common && !lacks_namespace(output)).then_some(at));
        } else if lacks_namespace(output) {
            groups.alone.push(at);
        } else if is_common {
            groups.common.push(at);
        } else if let Some((_, sources, members)) = environments
            .iter_mut()
            .find(|(own, sources, _)| *own == name && sources.is_disjoint(&output.replaced))
        {
            sources.extend(&output.replaced);
            members.push(at);
        } else if environments.len() < MAX_GROUPS {
            environments.push((name, output.replaced.clone(), vec![at]));
        } else {
            groups.alone.push(at);
        }
    }
    groups.environments = environments.into_iter().map(|(.., members)| members).collect();
    if groups.environments.is_empty() && groups.common.iter().any(|at| *at >= of_entries) {
        groups.environments.push(Vec::new());
    }
    groups
}

/// Whoever applies such a build chooses its namespace, so its neighbours are unknown.
fn lacks_namespace(output: &BuildOutput) -> bool {
    all_objects(output.files())
        .any(|object| object.template().is_some() && text_at(object.node, &["metadata", "namespace"]).is_none())
}
