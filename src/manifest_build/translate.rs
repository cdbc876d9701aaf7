//! Hands each kind of deployer to its translation.

use super::deployer::{DeployerType, FoundDeployer};
use super::listing::is_chart;
use super::nodes::{is_true, scalars, span_at};
use super::record::{BuildGap, BuildRecord, GapResult};
use super::references::ReferencedObjects;
use super::release::ChartRelease;
use super::repository::BuildRepository;
use super::request::{BuildRequest, DeployerContext};
use super::roots::{SourceRoots, SyncPath};
use super::{application_set, argo, flux};
use crate::diagnostics::gap::GapReason;
use crate::document::Node;
use crate::kubernetes::tree::ObjectTree;

pub(super) fn list_sync_paths(deployer: &FoundDeployer, referenced: &ReferencedObjects) -> Vec<SyncPath> {
    match deployer.kind {
        DeployerType::Kustomization | DeployerType::HelmRelease => {
            Vec::from_iter(flux::find_sync_path(deployer, referenced))
        }
        DeployerType::Application => argo::list_sync_paths(deployer.spec()),
        DeployerType::ApplicationSet => application_set::list_sync_paths(deployer.spec()),
        DeployerType::ResourceSet => Vec::new(),
    }
}

/// The builds of a deployer, and what their translation read, assumed and left out.
pub(super) struct TranslatedDeployer {
    pub requests: Vec<GapResult<BuildRequest>>,
    pub record: BuildRecord,
}

pub(super) fn translate(
    repository: &mut BuildRepository,
    roots: &SourceRoots,
    referenced: &ReferencedObjects,
    deployer: &FoundDeployer,
    is_lenient: bool,
) -> TranslatedDeployer {
    let mut context = DeployerContext {
        repository,
        roots,
        referenced,
        record: BuildRecord::default(),
        is_lenient,
    };
    let mut requests = match deployer.kind {
        DeployerType::Kustomization => vec![flux::translate_kustomization(&mut context, deployer)],
        DeployerType::HelmRelease => vec![flux::translate_release(&mut context, deployer)],
        DeployerType::Application => argo::translate_application(&mut context, deployer),
        DeployerType::ApplicationSet => application_set::translate_set(&mut context, deployer),
        DeployerType::ResourceSet => vec![Err(argo::unsupported(
            deployer.anchor(),
            "the templates of a ResourceSet",
        ))],
    };
    if matches!(deployer.kind, DeployerType::ApplicationSet | DeployerType::ResourceSet) {
        for gap in requests.iter_mut().filter_map(|request| request.as_mut().err()) {
            gap.hides_any_path = true;
        }
    }

    let mut record = context.record;
    record
        .used
        .extend(scalars(&deployer.object).iter().map(|value| value.span.file));
    if is_true(deployer.spec(), "suspend") {
        let cause = "it is suspended, so the cluster may run other objects than the files define";
        let next_step = "remove `suspend`, or assess the cluster itself with `--live`";
        record.gaps.push(BuildGap::new(
            GapReason::Value,
            span_at(deployer.spec(), "suspend"),
            cause,
            next_step,
        ));
    }
    TranslatedDeployer { requests, record }
}

/// The release of a HelmRelease or an Application that no entry leads to, if the object alone determines the result.
///
/// Without an entry, the repository of the chart counts as this repository if the chart's path exists.
pub(crate) fn find_lone_release(
    repository: &mut BuildRepository,
    referenced: &ReferencedObjects,
    object: &Node,
) -> Option<ChartRelease> {
    let deployer = FoundDeployer::new(object.clone(), None, 1)?;
    if ["valuesFrom", "postRenderers"]
        .iter()
        .any(|key| !deployer.spec().child(key).items().is_empty())
    {
        return None;
    }
    let mut roots = SourceRoots::new(repository);
    if let Some(first) = list_sync_paths(&deployer, referenced)
        .first()
        .filter(|first| first.source.is_git)
    {
        roots.add(&first.source, &repository.top);
    }
    let requests = translate(repository, &roots, referenced, &deployer, false).requests;
    let Ok([Ok(BuildRequest::Chart { release, .. })]) = <[_; 1]>::try_from(requests) else {
        return None;
    };
    let has_chart = release
        .local_directory()
        .is_none_or(|directory| is_chart(repository, directory));
    has_chart.then_some(release)
}
