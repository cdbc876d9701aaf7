//! Selects the workloads that a rule may check.

use std::collections::BTreeSet;

use super::objects::Object;
pub(super) use super::objects::{may_share_namespace, number_at_or, whole_number};
use crate::diagnostics::Diagnostic;
use crate::document::Node;
use crate::rules::view::View;
pub(super) use crate::scan::workloads::*;

/// All complete workloads, excluding patches and test fixtures.
pub(super) fn workloads<'v, 'a>(view: &'v View<'a>) -> &'v [ManifestWorkload<'a>] {
    &view.workloads().all
}

/// The workloads that some build takes without a patch of these keys. A key that every build writes is not missing.
pub(super) fn unpatched_workloads<'v, 'a>(
    view: &'v View<'a>,
    keys: &'v [&'v str],
) -> impl Iterator<Item = &'v ManifestWorkload<'a>> {
    let Workloads { all, patches, .. } = view.workloads();
    let places = view.places();
    all.iter().filter(move |workload| {
        let object = workload.object;
        let patched: BTreeSet<usize> = patches
            .patching_files(object, keys)
            .flat_map(|list| places.builds(list))
            .collect();
        !patches.may_write(object, keys)
            || !patches.is_patched_by_flux(object, keys)
                && places
                    .builds(object.node.span.file)
                    .any(|build| !patched.contains(&build))
    })
}

/// Long-running workloads and bare pods with their templates. Excludes jobs and patches.
pub(super) fn long_running_pods<'v, 'a>(
    view: &'v View<'a>,
) -> impl Iterator<Item = (Object<'a>, &'a Node)> + use<'v, 'a> {
    view.workloads().long_running.iter().copied()
}

/// States the doubt if a patch may write one of these keys of an object.
pub(super) fn doubt_if_patched(view: &View<'_>, object: Object<'_>, keys: &[&str], finding: &mut Diagnostic) {
    if view.workloads().patches.may_write(object, keys) {
        view.mark_doubted(
            finding,
            &format!("a patch may change {} `{}`", object.kind(), object_label(object)),
        );
    }
}

/// Whether two objects may be applied to one cluster.
pub(super) fn are_together(view: &View<'_>, first: Object<'_>, other: Object<'_>) -> bool {
    !view.places().are_apart(first.node.span.file, other.node.span.file)
}
