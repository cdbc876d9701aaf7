//! When a new pod becomes ready, and whether a probe kills it first.

use crate::assess::derivation::Term;
use crate::assess::requirement::{RecoveryResource, Requirement};
use crate::assess::time::Time;
use crate::blueprint::Service;
use crate::blueprint::raw::block::KeptPart;
use crate::blueprint::service::{LIVENESS, START, STARTUP};
use crate::blueprint::units::Duration;
use crate::path;

/// The settings of the probe that ends a start, with times in seconds.
#[derive(Clone, Copy)]
pub(crate) struct StartupLimit {
    pub delay: u64,
    pub period: u64,
    pub failures: u64,
}

impl StartupLimit {
    /// The limit of a service, if its written `start` exceeds it.
    pub(crate) fn exceeded_by(service: &Service) -> Option<Self> {
        let spec = &service.spec;
        let start = service.spec.start.filter(|_| service.on_kubernetes())?;
        let (probe, default) = match (&spec.probes.startup, &spec.probes.liveness) {
            (Some(startup), _) => (Some(startup), STARTUP),
            (None, liveness) if service.keeps(KeptPart::Probes) => (Some(liveness.as_ref()?), LIVENESS),
            (None, None) if spec.has_no_port() => return None,
            (None, _) => (None, STARTUP),
        };
        let limit = Self {
            delay: probe
                .and_then(|probe| probe.initial_delay)
                .map_or(0, |delay| delay.secs()),
            period: probe.map_or(default.period.into(), |probe| probe.period.secs().max(1)),
            failures: probe
                .and_then(|probe| probe.failures)
                .unwrap_or(default.failures)
                .into(),
        };
        limit.ends_before(start.secs()).then_some(limit)
    }

    /// Whether a container that takes this many seconds to start is killed.
    pub(crate) const fn ends_before(self, start: u64) -> bool {
        self.seconds() < start
    }

    pub(crate) const fn seconds(self) -> u64 {
        self.delay + self.failures * self.period
    }
}

/// The need of a workload that has no ready pod before any fault.
pub(crate) fn down_requirement(service: &Service) -> Option<Requirement> {
    let places = service.spec.adopted.as_ref()?.places.as_ref()?;
    (places.is_empty() && !service.spec.is_job()).then(|| {
        RecoveryResource::Readiness.lost(
            &path!["services", &service.name, "adopted", "places"],
            format!("{} is down now: none of its pods is ready", service.name),
            "get its pods ready, and list their `places`",
        )
    })
}

pub(crate) fn startup_requirement(service: &Service) -> Option<Requirement> {
    down_requirement(service).or_else(|| probe_requirement(service))
}

fn probe_requirement(service: &Service) -> Option<Requirement> {
    let limit = StartupLimit::exceeded_by(service)?.seconds();
    let start = service.spec.start?;
    Some(RecoveryResource::Readiness.lost(
        &path!["services", &service.name, "probes", "startup"],
        format!("a probe kills a new pod after {limit} s, and its start takes up to {start:#}"),
        format!("let `probes.startup` wait for {start:#} or more"),
    ))
}

/// The time of `rounds` sequential starts. However fast the process is, a pod is ready only when its probes have asked.
pub(crate) fn start_step(service: &Service, rounds: u32) -> Term {
    let spec = &service.spec;
    let at = path!["services", &service.name];
    let start = spec.start.unwrap_or(START);
    let step = |each: u64, formula: &str| {
        let time = Time::between(0, each.saturating_mul(rounds.into()));
        Term::new(
            "",
            "",
            time,
            format!("{rounds} × {formula}, on nodes that exist (X-RC-3)"),
        )
    };
    let probes = [("startup", &spec.probes.startup), ("readiness", &spec.probes.readiness)];
    let waits = probes.into_iter().filter_map(|(name, probe)| {
        let probe = probe.as_ref()?;
        let delay = probe.initial_delay.unwrap_or(Duration::from_secs(0));
        Some((
            delay.millis().saturating_add(probe.period.millis()),
            name,
            delay,
            probe.period,
        ))
    });
    if let Some((wait, name, delay, period)) = waits.max().filter(|(wait, ..)| *wait > start.millis()) {
        let probe = at.key("probes").key(name);
        return step(wait, "(initialDelay + period)")
            .with_input(&probe.key("initialDelay"), delay)
            .with_input(&probe.key("period"), period);
    }
    let term = step(start.millis(), "start").with_input(&at.key("start"), start);
    if spec.start.is_none() {
        term.mark_assumed("the default")
    } else {
        term
    }
}
