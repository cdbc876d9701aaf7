//! A page for each reserve region: what to keep ready, and how to build it.

use serde::Serialize;

use super::guide::Guide;
use super::scenario::runbook_file;
use crate::blueprint::Blueprint;
use crate::path;
use crate::render::Jobs;

#[derive(Serialize)]
struct ReservePage<'a> {
    name: &'a str,
    primary: &'a str,
    secondaries: Vec<&'a str>,
    environment: Option<&'a str>,
    needs_zones: bool,
    /// The region of the Supabase project.
    supabase: Option<&'a str>,
    has_sources: bool,
    has_modules: bool,
}

pub(super) fn guide_links(blueprint: &Blueprint) -> impl Iterator<Item = Guide> {
    blueprint
        .spec
        .reserve_regions
        .keys()
        .filter(|_| !blueprint.is_all_hosted())
        .map(|name| Guide {
            link: format!("reserve-{name}.md"),
            title: format!("Build the reserve region {name}"),
            symptom: Some("No region is left, and none will be back in time.".to_owned()),
            scenarios: Vec::new(),
        })
}

pub(super) fn render_pages(blueprint: &Blueprint, jobs: &mut Jobs<'_>) {
    if blueprint.is_run_by_providers() {
        return;
    }
    for (name, reserve) in &blueprint.spec.reserve_regions {
        let context = ReservePage {
            name,
            primary: &blueprint.primary().name,
            secondaries: blueprint
                .regions
                .iter()
                .skip(1)
                .map(|region| region.name.as_str())
                .collect(),
            environment: blueprint.environment.as_deref(),
            supabase: blueprint
                .spec
                .platform
                .supabase
                .as_ref()
                .map(|project| project.region.as_str()),
            has_sources: !blueprint.spec.sources.is_empty(),
            has_modules: !blueprint.spec.platform.modules.is_empty(),
            needs_zones: reserve.zones.is_empty() && !blueprint.primary().spec.zones.is_empty(),
        };
        jobs.push(
            runbook_file(
                &format!("reserve-{name}"),
                "runbooks/reserve.md.tera",
                vec![path!["regions", name]],
            ),
            &context,
        );
    }
}
