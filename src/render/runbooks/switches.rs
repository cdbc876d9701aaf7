//! A page for each switch.

use std::collections::BTreeMap;

use serde::Serialize;

use super::guide::Guide;
use super::scenario::{self, runbook_file};
use crate::blueprint::Blueprint;
use crate::blueprint::raw::Switch;
use crate::path;
use crate::render::Jobs;

#[derive(Serialize)]
struct SwitchPage<'a> {
    name: &'a str,
    switch: &'a Switch,
    /// Each service that relies on it, with the dependency that it then does without.
    relieves: Vec<(&'a str, &'a str)>,
    has_alert: bool,
    /// Whether Cloud Monitoring has the alert. It scrapes nothing.
    on_google: bool,
}

pub(super) fn guide_links(blueprint: &Blueprint) -> impl Iterator<Item = Guide> {
    blueprint.spec.switches.iter().map(|(name, switch)| Guide {
        link: format!("switch-{name}.md"),
        title: format!("Switch {name}: {}", switch.does),
        symptom: None,
        scenarios: vec![
            scenario::DEGRADED,
            if switch.during.is_empty() {
                scenario::OVERLOAD
            } else {
                scenario::CORRUPTION
            },
        ],
    })
}

pub(super) fn render_pages(blueprint: &Blueprint, jobs: &mut Jobs<'_>) {
    let mut relieved: BTreeMap<&str, Vec<(&str, &str)>> = BTreeMap::new();
    for service in &blueprint.services {
        for (need, switch) in service
            .needs
            .iter()
            .filter_map(|need| Some((need, need.spec.without.as_ref()?)))
        {
            relieved
                .entry(switch.parts().1)
                .or_default()
                .push((&service.name, &need.reference));
        }
    }
    for (name, switch) in &blueprint.spec.switches {
        let name = name.as_str();
        let has_alert = switch.metric.is_some() && blueprint.spec.monitoring.is_some();
        let context = SwitchPage {
            name,
            switch,
            relieves: relieved.remove(name).unwrap_or_default(),
            has_alert,
            on_google: blueprint.spec.prometheus().is_none(),
        };
        jobs.push(
            runbook_file(
                &format!("switch-{name}"),
                "runbooks/switch.md.tera",
                vec![path!["switches", name]],
            ),
            &context,
        );
    }
}
