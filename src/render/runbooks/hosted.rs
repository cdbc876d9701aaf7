//! The pages for Supabase, Vercel and your own backups.

use serde::Serialize;

use super::guide::Guide;
use super::scenario::{self, RunbookScenario, runbook_file};
use crate::blueprint::raw::Supabase;
use crate::blueprint::{Blueprint, ItemRef, NeedTarget, Postgres, Service};
use crate::path;
use crate::plan::address::{markdown_command, shell_word};
use crate::plan::exports::{self, ExportSubject, ScheduledExport};
use crate::plan::hosted::{self, HostedEnvValue};
use crate::plan::{Plan, platform};
use crate::procedure::hosted::{creation_line, health_url, restore_lines};
use crate::render::Jobs;
use crate::render::recovery::{RecoveryPage, outline_loss};

/// A page, and the blueprints that have it.
struct HostedPage {
    name: &'static str,
    template: &'static str,
    title: &'static str,
    symptom: Option<&'static str>,
    scenarios: &'static [RunbookScenario],
    applies: fn(&Blueprint) -> bool,
}

const PAGES: [HostedPage; 6] = [
    HostedPage {
        name: "vercel",
        template: "runbooks/hosted/vercel.md.tera",
        title: "Vercel: roll back, change a variable, or wait out an outage",
        symptom: Some("The site on Vercel fails."),
        scenarios: &[
            scenario::DEPLOYMENT,
            scenario::SERVICE,
            scenario::CERTIFICATE,
            scenario::CORRUPTION,
        ],
        applies: |blueprint| blueprint.on_vercel().is_some(),
    },
    HostedPage {
        name: "supabase",
        template: "runbooks/hosted/supabase.md.tera",
        title: "Supabase is down, full or out of connections",
        symptom: Some("Calls to the Supabase database fail or time out."),
        scenarios: &[scenario::SERVICE, scenario::OVERLOAD, scenario::DISK],
        applies: |blueprint| blueprint.spec.platform.supabase.is_some(),
    },
    HostedPage {
        name: "supabase-functions",
        template: "runbooks/hosted/functions.md.tera",
        title: "An edge function fails",
        symptom: Some("Calls to /functions/v1/ fail."),
        scenarios: &[scenario::DEPLOYMENT, scenario::SERVICE],
        applies: |blueprint| blueprint.edge_functions().next().is_some(),
    },
    HostedPage {
        name: "supabase-restore",
        template: "runbooks/hosted/restore.md.tera",
        title: "Restore the Supabase database, or some of its rows",
        symptom: None,
        scenarios: &[scenario::CORRUPTION, scenario::DRILL],
        // Every project has a database, even if the blueprint does not list it under `postgres`.
        applies: |blueprint| blueprint.spec.platform.supabase.is_some(),
    },
    HostedPage {
        name: "supabase-lost",
        template: "runbooks/hosted/lost.md.tera",
        title: "Replace the Supabase project",
        symptom: Some("The Supabase project is deleted, or its region will not be back in time."),
        scenarios: &[scenario::DRILL],
        applies: |blueprint| blueprint.spec.platform.supabase.is_some(),
    },
    HostedPage {
        name: "own-backups",
        template: "runbooks/hosted/own-backups.md.tera",
        title: "Your own dumps and backups",
        symptom: None,
        scenarios: &[scenario::BACKUPS, scenario::CORRUPTION, scenario::DRILL],
        applies: |blueprint| !exports::all_exports(blueprint).is_empty(),
    },
];

#[derive(Serialize)]
struct HostedPageContext<'a> {
    title: &'static str,
    system: &'a str,
    environment: Option<&'a str>,
    region: &'a str,
    reserve: Option<&'a str>,
    /// Whether `hagen recover` has clusters or hosts to rebuild.
    has_recovery: bool,
    /// The plan, on the page of a lost region.
    recovery: Option<RecoveryPage>,
    kubectl: Option<String>,
    monitoring: bool,
    project: Option<Project<'a>>,
    database: Option<SupabaseDatabaseView<'a>>,
    functions: Vec<EdgeFunctionView<'a>>,
    vercel: Option<VercelSiteView<'a>>,
    exports: Vec<ExportView>,
    /// The blueprint's smoke tests, as commands.
    checks: Vec<String>,
}

#[derive(Serialize)]
struct Project<'a> {
    #[serde(flatten)]
    spec: &'a Supabase,
    daily_backups: u64,
    /// The directory of its root module.
    root: &'a str,
    /// The command that creates its replacement.
    create: String,
}

#[derive(Serialize)]
struct SupabaseDatabaseView<'a> {
    point_in_time: Option<String>,
    /// The script of its dumps.
    script: Option<String>,
    restore: Vec<String>,
    switches: Vec<&'a str>,
    /// The secrets that hold its address or password.
    secrets: Vec<DatabaseSecret>,
}

/// A secret that a service reads.
#[derive(Serialize, PartialEq, Eq, PartialOrd, Ord)]
struct DatabaseSecret {
    secret: String,
    key: String,
    in_pods: bool,
    /// The variable at Vercel that has a copy.
    at_vercel: Option<String>,
}

#[derive(Serialize)]
struct EdgeFunctionView<'a> {
    name: &'a str,
    /// The variables that hold another service's address, with that address.
    origins: Vec<(&'a str, String)>,
}

#[derive(Serialize)]
struct VercelSiteView<'a> {
    project: &'a str,
    team: &'a str,
    /// The URL to probe, as one shell word.
    health: Option<String>,
    host: Option<&'a str>,
    switches: Vec<&'a str>,
}

#[derive(Serialize)]
struct ExportView {
    kind: &'static str,
    title: String,
    script: String,
    restore: Vec<String>,
    jobs: Vec<String>,
}

pub(super) fn guide_links(blueprint: &Blueprint) -> impl Iterator<Item = Guide> {
    PAGES.iter().filter(|page| (page.applies)(blueprint)).map(|page| Guide {
        link: format!("{}.md", page.name),
        title: page.title.to_owned(),
        symptom: page.symptom.map(str::to_owned),
        scenarios: page.scenarios.to_vec(),
    })
}

pub(super) fn render_pages(plan: &Plan<'_>, jobs: &mut Jobs<'_>) {
    let blueprint = plan.blueprint;
    let mut wanted = PAGES.iter().filter(|page| (page.applies)(blueprint)).peekable();
    if wanted.peek().is_none() {
        return;
    }
    let mut context = page_context(blueprint);
    for entry in wanted {
        context.title = entry.title;
        jobs.push(
            runbook_file(entry.name, entry.template, vec![path!["platform"]]),
            &context,
        );
    }
    for region in blueprint.regions.iter().filter(|_| blueprint.is_all_hosted()) {
        context.region = &region.name;
        context.recovery = Some(outline_loss(plan, &region.name));
        let origins = vec![path!["regions", &region.name]];
        jobs.push(
            runbook_file(
                &format!("region-{}", region.name),
                "runbooks/hosted/region.md.tera",
                origins,
            ),
            &context,
        );
    }
}

fn page_context(blueprint: &Blueprint) -> HostedPageContext<'_> {
    let spec = &blueprint.spec;
    let home = blueprint.primary();
    let all = exports::all_exports(blueprint);
    let context = home.spec.kube_context.as_deref().unwrap_or(&home.name);
    let copy = |export: &ScheduledExport<'_>| ExportView {
        kind: export.kind(),
        title: export.title(),
        script: export.script_path(),
        restore: restore_lines(export, "REGION"),
        jobs: export
            .scheduled_jobs(blueprint)
            .into_iter()
            .map(|run| run.name)
            .collect(),
    };
    HostedPageContext {
        title: "",
        system: &blueprint.name,
        environment: blueprint.environment.as_deref(),
        region: &home.name,
        reserve: blueprint.first_reserve(&home.name),
        has_recovery: !blueprint.is_all_hosted(),
        recovery: None,
        kubectl: exports::in_pods(blueprint).then(|| platform::namespaced_kubectl(blueprint, home)),
        monitoring: spec.prometheus().is_some(),
        project: spec.platform.supabase.as_ref().map(|spec| Project {
            spec,
            daily_backups: spec.plan.backup_retention_days(),
            create: creation_line(blueprint, "REGION"),
            root: hosted::home_region(blueprint, spec),
        }),
        database: blueprint
            .supabase_database()
            .map(|cluster| database_view(blueprint, cluster, &all)),
        functions: blueprint
            .edge_functions()
            .map(|service| function_view(blueprint, service))
            .collect(),
        vercel: vercel_view(blueprint),
        exports: all.iter().map(copy).collect(),
        checks: spec
            .operations
            .checks
            .values()
            .map(|test| markdown_command(&test.command_line(&home.name, context, &blueprint.namespace)))
            .collect(),
    }
}

fn database_view<'a>(
    blueprint: &'a Blueprint,
    cluster: &Postgres,
    all: &[ScheduledExport<'_>],
) -> SupabaseDatabaseView<'a> {
    let reference = ItemRef::Postgres(&cluster.name).to_string();
    let dump = all
        .iter()
        .find(|export| matches!(export.subject, ExportSubject::Database(item, _) if item.name == cluster.name));
    let during = blueprint
        .spec
        .switches
        .iter()
        .filter(|(_, item)| item.during.iter().any(|item| item.as_str() == reference));
    let mut secrets = std::collections::BTreeSet::new();
    for service in &blueprint.services {
        let Some(need) = service.needs.iter().find(|need| need.reference == reference) else {
            continue;
        };
        let secret = match hosted::need_value(blueprint, need).filter(|_| need.spec.env.is_some()) {
            _ if service.on_kubernetes() => cluster.credentials.application.clone(),
            Some(HostedEnvValue::Secret(url)) => url,
            _ => continue,
        };
        let at_vercel = blueprint
            .on_vercel()
            .filter(|(_, item)| item.name == service.name)
            .and(need.spec.env.as_ref());
        let in_pods = service.on_kubernetes();
        let at_vercel = at_vercel.map(ToString::to_string);
        secrets.insert(DatabaseSecret {
            secret: secret.secret.to_string(),
            key: secret.key,
            in_pods,
            at_vercel,
        });
    }
    SupabaseDatabaseView {
        point_in_time: cluster.spec.point_in_time.map(|time| time.to_string()),
        script: dump.map(ScheduledExport::script_path),
        restore: dump.map(|export| restore_lines(export, "REGION")).unwrap_or_default(),
        switches: during.map(|(name, _)| name.as_str()).collect(),
        secrets: secrets.into_iter().collect(),
    }
}

fn function_view<'a>(blueprint: &Blueprint, service: &'a Service) -> EdgeFunctionView<'a> {
    let origins = service
        .needs
        .iter()
        .filter(|need| need.target == NeedTarget::Service)
        .filter_map(|need| {
            Some((
                need.spec.env.as_ref()?.as_str(),
                hosted::service_url(blueprint, blueprint.service(&need.name)?)?,
            ))
        });
    EdgeFunctionView {
        name: &service.name,
        origins: origins.collect(),
    }
}

fn vercel_view(blueprint: &Blueprint) -> Option<VercelSiteView<'_>> {
    let (project, service) = blueprint.on_vercel()?;
    Some(VercelSiteView {
        project: project.project.as_str(),
        team: &project.team,
        health: health_url(blueprint).map(|url| shell_word(&url).into_owned()),
        host: service.host.as_deref(),
        switches: blueprint.spec.switches.keys().map(|name| name.as_str()).collect(),
    })
}
