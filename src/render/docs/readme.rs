//! `README.md` of the output: what is here, in which order to apply it, what to wait for, how to go back.
//!
//! It is made from the files that are really there, so that it never speaks of one that is not.

use serde::Serialize;

use super::secrets::{self, SecretKeyRow, SecretRules};
use super::steps::{self, KubernetesSteps, PromotionSteps};
use crate::blueprint::{Blueprint, Service, raw};
use crate::path;
use crate::plan::migration::MigrationNotice;
use crate::plan::outside_programs::used_programs;
use crate::plan::versions::{OutsideProgram, SupportedVersions};
use crate::plan::{Plan, RegionPlan, calls};
use crate::render::omission::OmittedParts;
use crate::render::{ArtifactKind, Family, File, Job, Jobs, Renderer};

#[derive(Serialize)]
struct RootReadme<'a> {
    name: &'a str,
    description: Option<&'a str>,
    environment: Option<&'a str>,
    regions: Vec<RegionSteps<'a>>,
    /// The regions that are given up and may return.
    stopped: Vec<&'a str>,
    on_kubernetes: bool,
    /// Whether Terraform creates everything, on Cloud Run and Memorystore.
    serverless: bool,
    prerequisites: Vec<String>,
    versions: Vec<&'static SupportedVersions>,
    secrets: Vec<SecretKeyRow>,
    secret_rules: SecretRules,
    /// Whether the user must run `secrets.sh --renew` regularly.
    needs_renewal: bool,
    /// Whether the Secrets differ from region to region.
    differ: bool,
    /// Whether a data store on Kubernetes waits for people after a change.
    by_hand: bool,
    /// Whether CloudNativePG runs every PostgreSQL cluster that hagen renders.
    without_patroni: bool,
    /// The Clusters that may run before the first apply.
    existing_clusters: Vec<String>,
    migrations: Vec<MigrationNotice>,
    /// Whether another region replays the WAL of a rendered cluster.
    standby_regions: bool,
    promotions: Vec<PromotionSteps>,
    /// Whether a playbook installs data stores on hosts.
    machines: bool,
    /// Whether the user must build an image.
    images: bool,
    /// The address that the alerts link to.
    runbook_site: Option<&'a str>,
    dns: bool,
    /// Whether there are dumps or copies of your own.
    backups: bool,
    /// Whether a page lists the copies with their alerts.
    copies: bool,
    /// Whether the runbook "A deployment went wrong" is rendered.
    rollback_runbook: bool,
    /// Whether Supabase or Vercel runs a part, and no store is Patroni's.
    hosted: bool,
    dns_in_terraform: bool,
    alerts: bool,
    dashboards: bool,
    alerts_in_kubernetes: bool,
    existing_alertmanager: bool,
    directories: Vec<DirectoryRow>,
    /// The directories of Terraform's root modules, the global one last.
    terraform: Vec<&'a str>,
}

#[derive(Serialize)]
struct DirectoryRow {
    path: String,
    files: usize,
    what: &'static str,
}

#[derive(Serialize)]
struct RegionSteps<'a> {
    name: &'a str,
    primary: bool,
    zones: String,
    kubernetes: Option<KubernetesSteps>,
    patroni: Vec<String>,
    redis: Vec<String>,
    /// Those of `redis` that Sentinel watches.
    sentinel: Vec<String>,
}

/// Many published images do not start under the default restrictions, and their errors do not name hagen's fields.
fn image_requirement(blueprint: &Blueprint) -> Option<String> {
    let is_restricted =
        |service: &&Service| service.spec.adopted.is_none() && service.spec.security.has_default_values();
    let service = calls::kubernetes_workloads(blueprint).find(is_restricted)?;
    let user = service.spec.security.run_as_user()?;
    Some(format!(
        "Images of services that run as user {user} and write only to /tmp. For an image that needs another user or \
         directory, set security.runAsUser or security.writable in its service."
    ))
}

/// Renders the README unless the output is empty. `jobs` must be sorted by path.
pub(crate) fn render_readme(plan: &Plan<'_>, renderer: Renderer<'_>, jobs: &mut Vec<Job>) {
    if jobs.is_empty() {
        return;
    }
    let blueprint = plan.blueprint;
    let any = |prefix: &str| jobs.iter().any(|job| job.path.starts_with(prefix));
    let serverless = blueprint.spec.is_serverless() || blueprint.is_all_hosted();
    let regions: Vec<RegionSteps<'_>> = plan
        .regions
        .iter()
        .filter(|_| !serverless)
        .map(|region_plan| region_steps(plan, region_plan, jobs))
        .collect();
    let secrets = secrets::manual_keys(plan);
    let context = RootReadme {
        name: &blueprint.name,
        description: blueprint.spec.metadata.description.as_deref(),
        environment: blueprint.environment.as_deref(),
        on_kubernetes: regions.iter().any(|region| region.kubernetes.is_some()),
        serverless,
        stopped: blueprint.stopped.iter().map(|region| region.name.as_str()).collect(),
        prerequisites: plan
            .prerequisites
            .iter()
            .map(|prerequisite| prerequisite.text.clone())
            .chain(image_requirement(blueprint))
            .collect(),
        versions: version_rows(plan, jobs),
        differ: secrets.iter().any(|key| !key.is_needed_everywhere()),
        needs_renewal: secrets.iter().any(SecretKeyRow::needs_renewal),
        secrets,
        secret_rules: SecretRules::new(plan),
        by_hand: regions
            .iter()
            .filter_map(|region| region.kubernetes.as_ref())
            .any(KubernetesSteps::needs_manual_rollout),
        standby_regions: blueprint
            .postgres
            .iter()
            .any(|it| it.is_self_hosted() && !it.standby_regions().is_empty()),
        promotions: steps::promotion_steps(blueprint),
        without_patroni: blueprint.cnpg_clusters().next().is_some()
            && !blueprint.postgres.iter().any(|it| it.uses_patroni()),
        existing_clusters: blueprint
            .cnpg_clusters()
            .filter(|cluster| blueprint.merged_cluster(cluster).is_existing())
            .map(|cluster| cluster.object())
            .collect(),
        migrations: blueprint
            .cnpg_clusters()
            .filter_map(|cluster| MigrationNotice::new(blueprint, cluster))
            .collect(),
        machines: any("global/machines/"),
        dns: any("global/dns/") && blueprint.spec.route53().is_some_and(|dns| !dns.records.is_empty()),
        images: any("global/images/"),
        runbook_site: blueprint
            .spec
            .monitoring
            .as_ref()
            .map(|monitoring| monitoring.runbooks.as_str()),
        copies: any("runbooks/copies.md"),
        rollback_runbook: any("runbooks/bad-deployment.md"),
        backups: any("global/backups/"),
        hosted: (blueprint.spec.platform.supabase.is_some() || blueprint.spec.platform.vercel.is_some())
            && !blueprint.postgres.iter().any(|cluster| cluster.uses_patroni()),
        dns_in_terraform: any("global/terraform/route53.tf"),
        alerts: any("global/alerts/"),
        dashboards: blueprint.spec.prometheus().is_some_and(|m| m.dashboards),
        alerts_in_kubernetes: blueprint
            .spec
            .prometheus()
            .is_some_and(|m| m.prometheus.flavour == raw::Flavour::Operator),
        existing_alertmanager: blueprint.spec.has_existing_alertmanager(),
        directories: directory_rows(jobs, renderer.selection.omitted),
        terraform: root_modules(plan, jobs),
        regions,
    };
    let mut docs = Jobs::new(Family::Docs, renderer);
    docs.push(
        File {
            path: "README.md".to_owned(),
            kind: ArtifactKind::Markdown,
            region: None,
            template: "docs/readme.md.tera",
            origins: vec![path!["metadata"]],
        },
        &context,
    );
    jobs.extend(docs.done());
}

/// The programs that the system runs on, and the tools that read some of the rendered directories.
fn version_rows(plan: &Plan<'_>, jobs: &[Job]) -> Vec<&'static SupportedVersions> {
    let tools = jobs.iter().filter_map(|job| match job.path.split('/').nth(1)? {
        "terraform" => Some(OutsideProgram::Terraform),
        "machines" => Some(OutsideProgram::Ansible),
        "backups" => Some(OutsideProgram::Rclone),
        "chaos" => Some(OutsideProgram::ChaosMesh),
        _ => None,
    });
    let mut programs = used_programs(plan);
    programs.extend(tools);
    programs.into_iter().map(OutsideProgram::versions).collect()
}

fn root_modules<'a>(plan: &Plan<'_>, jobs: &'a [Job]) -> Vec<&'a str> {
    let mut places: Vec<&str> = jobs
        .iter()
        .filter_map(|job| job.path.strip_suffix("/terraform/versions.tf"))
        .collect();
    places.sort_by_key(|place| {
        (
            *place == "global",
            plan.blueprint.region(place).is_none_or(|region| !region.is_primary()),
        )
    });
    places
}

/// The directories of the output with the number of their files.
fn directory_rows(jobs: &[Job], omitted: OmittedParts) -> Vec<DirectoryRow> {
    let mut counts: std::collections::BTreeMap<String, (usize, &'static str)> = std::collections::BTreeMap::new();
    for job in jobs {
        let mut parts = job.path.split('/');
        let Some(first) = parts.next() else { continue };
        let Some(second) = parts.next() else { continue };
        let whole = match (first, job.family) {
            ("runbooks", _) if omitted.runbooks => Some("the settings that you apply at a provider yourself"),
            ("runbooks", _) => Some("what to do in an incident, and a runbook for each alert"),
            ("ansible", Family::Machines) => Some("the playbook that installs and starts the datastores on machines"),
            _ => None,
        };
        if let Some(description) = whole {
            counts.entry(format!("{first}/")).or_insert((0, description)).0 += 1;
            continue;
        }
        let description = match second {
            "kubernetes" => "everything that kubectl applies to the cluster of this region",
            "patroni" => {
                "PostgreSQL: the manual of each cluster; on hosts also a directory for each member, etcd member and \
                 router"
            }
            "cloudnative-pg" => "PostgreSQL: the manual of each cluster, and objects for a backup or a restore by hand",
            "redis" => "Redis: the role and zone of each node; on hosts also the scripts and a directory for each node",
            "chaos" => "chaos experiments, which you start one at a time; never apply this directory",
            "dashboards" => "Grafana dashboards for an incident in this region",
            "backups" => "your own backup jobs: their scripts, and how to schedule them",
            "terraform" => "a Terraform root module for what lies outside Kubernetes",
            "machines" => "scripts that make passwords and certificates, and install a machine without Ansible",
            "images" => "the Containerfile and the build command of each image that you must build",
            "dns" => "Route 53: health checks, change batches in order, the script that applies them",
            "alerts" if first == "global" => "Alertmanager, the dead-man's switch, cross-region rules",
            "alerts" if omitted.rule_files => "the configuration of this region's exporters",
            "alerts" if omitted.alert_tests => "this region's Prometheus rules, and its scrape configuration",
            "alerts" => "this region's Prometheus rules with their unit tests, and its scrape configuration",
            "release.sh" => "applies a release: first what its jobs need, then the jobs, then everything else",
            _ => "",
        };
        let end = if parts.next().is_some() { "/" } else { "" };
        counts
            .entry(format!("{first}/{second}{end}"))
            .or_insert((0, description))
            .0 += 1;
    }
    counts
        .into_iter()
        .map(|(path, (files, description))| DirectoryRow {
            path,
            files,
            what: description,
        })
        .collect()
}

fn region_steps<'a>(plan: &Plan<'a>, region_plan: &RegionPlan<'a>, jobs: &[Job]) -> RegionSteps<'a> {
    let blueprint = plan.blueprint;
    let region = region_plan.region;
    let patroni = blueprint
        .postgres
        .iter()
        .filter(|p| p.uses_patroni() && !p.on_kubernetes() && p.role(region).is_some());
    let redis = blueprint
        .redis
        .iter()
        .filter(|r| r.is_self_hosted() && !r.on_kubernetes() && r.in_region(region));
    RegionSteps {
        name: &region.name,
        primary: region.is_primary(),
        zones: region.spec.zones.join(", "),
        kubernetes: region_plan
            .on_kubernetes
            .then(|| steps::kubernetes_steps(plan, region_plan, jobs)),
        patroni: patroni.map(|p| p.name.clone()).collect(),
        sentinel: redis
            .clone()
            .filter(|r| r.spec.is_sentinel())
            .map(|r| r.name.clone())
            .collect(),
        redis: redis.map(|r| r.name.clone()).collect(),
    }
}

#[cfg(test)]
mod tests {
    use crate::blueprint::load;
    use crate::render::{Engine, Selection, render};

    fn readme_text(blueprint: &str) -> String {
        let input = load::Input {
            name: "b.yaml".into(),
            text: blueprint.to_owned(),
            directory: None,
        };
        let blueprint = load::parse(vec![input]).load(0, None).blueprint.unwrap();
        let mut set = render(&blueprint, &Engine::embedded().unwrap(), &Selection::default()).unwrap();
        set.remove("README.md").unwrap().text
    }

    #[test]
    fn hosts_alone_get_no_step_of_kubernetes() {
        let page = readme_text(include_str!("../../../blueprints/loopback-hosts.yaml"));
        assert!(!page.contains("kubectl") && !page.contains("Prerequisites"));
    }

    #[test]
    fn the_order_of_start_and_the_promotion_are_those_of_the_pages_of_the_stores() {
        let sentinel = readme_text(include_str!("../../../examples/redis-sentinel/blueprint.yaml"));
        assert!(sentinel.contains("start the sentinels, then the nodes") && !sentinel.contains("start every node"));
        let cluster = readme_text(include_str!("../../../tests/conformance/blueprints/redis-tls.yaml"));
        assert!(cluster.contains("start every node") && !cluster.contains("sentinels"));
        let regions = readme_text(include_str!(
            "../../../tests/conformance/blueprints/loopback-regions.yaml"
        ));
        assert!(regions.contains("`first-boot.sh`") && regions.contains("Patroni on one member"));
        assert!(regions.contains("(west/patroni/ledger/README.md#take-over-this-region)"));
        assert!(!regions.contains("standby_cluster"));
    }

    #[test]
    fn every_command_says_which_cluster_it_is_for() {
        let text = include_str!("../../../blueprints/agentic-platform.yaml");
        let page_of = readme_text;
        let page = page_of(text);
        // Skip tables and prose that merely mention a command.
        let prose = ["| ", "2. Apply it in the same order"];
        let commands = page
            .lines()
            .filter(|line| !prose.iter().any(|start| line.starts_with(start)));
        let bare: Vec<&str> = commands
            .filter(|line| line.contains("kubectl ") && !line.contains("kubectl --context "))
            .collect();
        assert!(bare.is_empty(), "{bare:?}");
        for step in [
            "job/redis-sessions-bootstrap-",
            "patronictl list",
            "eu-west-1/patroni/main/README.md",
        ] {
            assert!(page.contains(step), "{step}");
        }
        let unnamed: String = text
            .lines()
            .filter(|l| !l.contains("kubeContext"))
            .map(|l| format!("{l}\n"))
            .collect();
        assert_eq!(page_of(&unnamed).matches("point kubectl at the cluster of").count(), 2);
    }

    #[test]
    fn secrets_that_nobody_makes_are_listed() {
        let page = readme_text(include_str!(
            "../../../tests/conformance/blueprints/patroni-minimal.yaml"
        ));
        assert!(
            page.contains(
                "| `postgres-main` | `superuser-password` | PostgreSQL main: the password of the superuser |"
            )
        );
    }
}
