//! Prometheus and Alertmanager: rules with unit tests, scrape configuration, routing and the dead-man's switch.
//!
//! Each topic becomes a rule file, a test file and a PrometheusRule per region. A regional Prometheus sees only its own
//! region, so another region's outage fires nothing there. Regional rules do not select on `region`, which the series
//! of kube-state-metrics and Prometheus lack, but every alert carries it. Cross-region rules are in `global/alerts` and
//! do select on it.

mod alertmanager;
mod dashboards;
mod discovery;
mod panels;
mod prometheus;
mod providers;
mod readme;
mod rules;
mod scrape;
#[cfg(test)]
mod tests;

use serde::Serialize;
use tera::Value;

use super::{ArtifactKind, File, Jobs};
use crate::blueprint::Blueprint;
use crate::blueprint::raw::{Flavour, Monitoring};
use crate::path;
use crate::plan::Plan;
use crate::plan::alerts::Topic;
use crate::plan::alerts::context::AlertContext;
use rules::{PrometheusRuleGroup, PromtoolTest, RuleScope};

/// All files of this part of the output; none without `monitoring`.
pub(crate) fn render_files(plan: &Plan<'_>, jobs: &mut Jobs<'_>) {
    let blueprint = plan.blueprint;
    let Some(monitoring) = blueprint.spec.prometheus() else {
        return;
    };
    let Some(global) = plan.global_topic() else {
        return;
    };
    let of_regions = jobs.each_region(blueprint, |region, jobs| {
        render_region(
            plan,
            &AlertContext {
                blueprint,
                monitoring,
                region,
            },
            jobs,
        )
    });
    let mut summaries: Vec<readme::TopicSummary> = of_regions.into_iter().flatten().collect();
    render_global(blueprint, monitoring, &global, jobs);
    summaries.push(readme::summarize_topic(monitoring, None, global));
    super::runbooks::alert_pages(blueprint, summaries.iter().map(|summaries| &summaries.notes), jobs);
    let page = readme::build_page(blueprint, monitoring, summaries);
    let origins = vec![path!["monitoring"], path!["operations"]];
    jobs.push(
        File {
            path: "global/alerts/README.md".to_owned(),
            kind: ArtifactKind::Markdown,
            region: None,
            template: "alerts/README.md.tera",
            origins,
        },
        &page,
    );
}

/// A rule file, for the template.
#[derive(Serialize)]
struct RuleFile {
    title: String,
    /// Names the Prometheus that should load the file.
    whose: &'static str,
    remarks: Vec<String>,
    groups: Vec<PrometheusRuleGroup>,
}

/// A test file, for the template.
#[derive(Serialize)]
struct TestFile {
    title: String,
    rules: String,
    tests: Vec<PromtoolTest>,
}

/// The modules of blackbox_exporter, for the template.
#[derive(Serialize)]
struct BlackboxModules {
    http: &'static str,
    tls: &'static str,
    guarded: Option<&'static str>,
}

/// Objects, for the template.
#[derive(Serialize)]
struct AlertObjects {
    title: String,
    objects: Vec<Value>,
}

/// The file with the rules of a region as objects, where Prometheus is run by its operator.
pub(crate) fn objects_path(region: &str) -> String {
    format!("{region}/kubernetes/40-alerts.yaml")
}

/// Renders a region's files. Each topic is dropped after rendering; only its README summary is kept.
fn render_region(plan: &Plan<'_>, context: &AlertContext<'_>, jobs: &mut Jobs<'_>) -> Vec<readme::TopicSummary> {
    let blueprint = context.blueprint;
    let monitoring = context.monitoring;
    let region = context.region;
    // Only the region's own files and the global ones depend on its alerts, which are costly to derive.
    if jobs.excludes_region(region) {
        return Vec::new();
    }

    let common = RuleScope {
        blueprint,
        monitoring,
        region: Some(region),
    };
    let operator = monitoring.prometheus.flavour == Flavour::Operator;
    let mut objects = Vec::new();
    let mut origins = vec![path!["monitoring"], path!["regions", &region.name]];
    let mut summaries = Vec::new();
    for topic in plan.topics(region) {
        if !(topic.alerts.is_empty() && topic.records.is_empty()) {
            let groups = topic.rule_groups(&common);
            if operator {
                objects.extend(rules::rule_objects(&common, topic.name, &groups));
            }
            origins.extend(topic.origins());
            render_topic(&common, &topic, groups, jobs);
        }
        summaries.push(readme::summarize_topic(monitoring, Some(region), topic));
    }
    providers::render_config(context, jobs);
    if operator {
        let scraped = scrape::static_jobs(context);
        objects.extend(
            scraped
                .iter()
                .map(|job| Value::from_serializable(&scrape::operator_object(context, job))),
        );
        let rules = if jobs.omits_rule_files() {
            "its rules".to_owned()
        } else {
            format!("the rules of {}/alerts", region.name)
        };
        let title = format!(
            "Prometheus objects for {}: {rules}, and the scrape targets that no ServiceMonitor or PodMonitor covers.",
            region.name
        );
        let path = objects_path(&region.name);
        origins.sort();
        origins.dedup();
        jobs.push(
            File {
                path,
                kind: ArtifactKind::Kubernetes,
                region: Some(region),
                template: "alerts/objects.yaml.tera",
                origins,
            },
            &AlertObjects { title, objects },
        );
    } else {
        let path = format!("{}/alerts/prometheus.yaml", region.name);
        let origins = vec![path!["monitoring"], path!["regions", &region.name]];
        jobs.push(
            File {
                path,
                kind: ArtifactKind::PrometheusConfig,
                region: Some(region),
                template: "alerts/prometheus.yaml.tera",
                origins,
            },
            &prometheus::region_config(context),
        );
    }
    dashboards::render_files(context, jobs);
    summaries
}

/// The rule file and the test file of a topic.
fn render_topic(common: &RuleScope<'_>, topic: &Topic, groups: Vec<PrometheusRuleGroup>, jobs: &mut Jobs<'_>) {
    let directory = common.region.map_or("global", |region| region.name.as_str());
    let place = common
        .region
        .map_or_else(|| "all regions".to_owned(), |region| region.name.clone());
    let mut origins = topic.origins();
    origins.push(path!["monitoring"]);
    let audience = if common.region.is_some() {
        "For this region's own Prometheus"
    } else {
        "For the global Prometheus only, never for a regional one"
    };
    let rules = RuleFile {
        title: format!("{}, in {place}.", topic.title),
        whose: audience,
        remarks: topic.remarks.clone(),
        groups,
    };
    let path = format!("{directory}/alerts/{}.rules.yaml", topic.name);
    jobs.push(
        File {
            path,
            kind: ArtifactKind::PrometheusRules,
            region: common.region,
            template: "alerts/rules.yaml.tera",
            origins: origins.clone(),
        },
        &rules,
    );
    let tests = topic.unit_tests(common);
    if tests.is_empty() {
        return;
    }
    let description = if topic.alerts.is_empty() {
        "tests of the recorded series"
    } else {
        "tests of each alert, firing and silent"
    };
    let tests = TestFile {
        title: format!(
            "{}, in {place}: {description}. Run them with `promtool test rules`.",
            topic.title
        ),
        rules: format!("{}.rules.yaml", topic.name),
        tests,
    };
    let path = format!("{directory}/alerts/{}.test.yaml", topic.name);
    jobs.push(
        File {
            path,
            kind: ArtifactKind::PrometheusTests,
            region: common.region,
            template: "alerts/test.yaml.tera",
            origins,
        },
        &tests,
    );
}

fn render_global(blueprint: &Blueprint, monitoring: &Monitoring, topic: &Topic, jobs: &mut Jobs<'_>) {
    let common = RuleScope {
        blueprint,
        monitoring,
        region: None,
    };
    if !topic.alerts.is_empty() {
        render_topic(&common, topic, topic.rule_groups(&common), jobs);
    }
    let origins = vec![path!["operations"], path!["monitoring"]];
    if !blueprint.spec.has_existing_alertmanager() {
        let config = alertmanager::build_config(blueprint, monitoring);
        jobs.push(
            File {
                path: "global/alerts/alertmanager.yaml".to_owned(),
                kind: ArtifactKind::Alertmanager,
                region: None,
                template: "alerts/alertmanager.yaml.tera",
                origins: origins.clone(),
            },
            &config,
        );
    }
    if monitoring.exporters.blackbox.is_some() {
        jobs.push(
            File {
                path: "global/alerts/blackbox.yaml".to_owned(),
                kind: ArtifactKind::Blackbox,
                region: None,
                template: "alerts/blackbox.yaml.tera",
                origins: vec![path!["monitoring", "exporters", "blackbox"]],
            },
            &BlackboxModules {
                http: scrape::MODULE_HTTP,
                tls: scrape::MODULE_TLS,
                guarded: blueprint.edge_functions().next().map(|_| scrape::MODULE_GUARDED),
            },
        );
    }
    if let Some(config) = prometheus::global_config(blueprint, monitoring) {
        jobs.push(
            File {
                path: "global/alerts/prometheus.yaml".to_owned(),
                kind: ArtifactKind::PrometheusConfig,
                region: None,
                template: "alerts/prometheus.yaml.tera",
                origins,
            },
            &config,
        );
    }
}
