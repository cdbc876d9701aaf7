//! Whether all replicas of a service together carry its declared load.

use crate::assess::derivation::Term;
use crate::assess::requirement::RecoveryResource::Capacity;
use crate::assess::time::Time;
use crate::blueprint::raw::ServicePlatform;
use crate::blueprint::{Region, Service};
use crate::path;
use crate::plan::workloads::{needed_pods, running_pods};

/// The step that never ends if they do not.
pub(crate) fn load_shortfall(service: &Service, region: &Region) -> Option<Term> {
    let most = if service.on_kubernetes() {
        running_pods(service, region)
    } else {
        (service.spec.platform == ServicePlatform::CloudRun)
            .then(|| service.max())?
            .into()
    };
    let needed = needed_pods(service, region);
    (service.spec.load.is_some() && most < needed).then(|| {
        let at = path!["services", service.name, "replicas", "max"];
        let need = Capacity.lost(
            &at,
            "the pods cannot carry `load.base` even when all of them run",
            format!("run {needed} pods or more"),
        );
        Term::new("capacity", "the pods carry the load", Time::default(), "R-K8-13")
            .with_input(&at, service.max())
            .requiring([need])
    })
}
