//! Reads what Prometheus scrapes, and what cloudwatch_exporter offers. Both may be a file, a template, an entry of a
//! ConfigMap or a part of a chart's values, so the model keeps no positions.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use regex_lite::Regex;

use super::FileSet;
use super::objects::{int_at, list_at, list_items, node_at, text_at};
use super::substring::has_text;
use crate::document::{Node, Source, yaml};

const KEYS: [&str; 4] = ["job_name", "rule_files", "staticConfig", "aws_metric_name"];
/// Replaces each expression of a template.
const GAP: &str = "TEMPLATE_GAP";

#[derive(Debug, Default)]
pub(crate) struct Scraping {
    /// Each value of the label `job`, and whether all of its targets are written down.
    pub jobs: BTreeMap<String, bool>,
    /// Whether targets can have another `job` than those.
    pub has_unnamed_jobs: bool,
    /// Each `scrape_interval` in use, as written.
    pub intervals: Vec<String>,
    pub servers: Vec<PrometheusServer>,
    /// Whether some job sets `honor_timestamps: false`.
    pub ignores_timestamps: bool,
    /// The age in seconds of the samples of each CloudWatch metric, by [`metric_key`].
    sample_ages: BTreeMap<String, u64>,
}

/// A whole configuration of Prometheus.
#[derive(Debug)]
pub(crate) struct PrometheusServer {
    pub loads_rules: bool,
    pub has_alertmanager: bool,
}

fn mentions_key(text: &str) -> bool {
    KEYS.iter().any(|key| has_text(text, key))
}

impl Scraping {
    pub(crate) fn of(files: &FileSet) -> &Self {
        files.shared.scraping.get_or_init(|| {
            let mut scraping = Self::default();
            for (source, _) in files.search("scraping", |source| mentions_key(&source.text)) {
                // One scrape job may stand beside hundreds of alerts.
                source
                    .text
                    .split("\n---\n")
                    .for_each(|document| scraping.add_text(document, true));
            }
            scraping
        })
    }

    /// The age of the samples of a series such as `aws_rds_free_storage_space_minimum`.
    pub(crate) fn sample_age(&self, series: &str) -> Option<u64> {
        let metric = series
            .strip_suffix("_sample_count")
            .or_else(|| Some(series.rsplit_once('_')?.0))?;
        self.sample_ages.get(&metric_key(metric)).copied()
    }

    fn add_text(&mut self, text: &str, may_embed: bool) {
        static TAG: LazyLock<Option<Regex>> = LazyLock::new(|| Regex::new(r"(\{\{.*?\}\})|\{[%#].*?[%#]\}").ok());
        let has_key = |key: &&str| {
            text.split(key)
                .skip(1)
                .any(|rest| rest.trim_start_matches('s').starts_with(':'))
        };
        let Some(tag) = TAG.as_ref().filter(|_| mentions_key(text) && KEYS.iter().any(has_key)) else {
            return;
        };
        // No tag spans lines, and the regular expression is slow on a large file of rules.
        let mut plain = String::with_capacity(text.len());
        for line in text.split_inclusive('\n') {
            if ["{{", "{%", "{#"].iter().any(|start| line.contains(start)) {
                plain += &tag.replace_all(line, |found: &regex_lite::Captures<'_>| {
                    found.get(1).map_or("", |_| GAP)
                });
            } else {
                plain += line;
            }
        }
        for root in yaml::parse_foreign(&Source::new("", plain), 0).documents {
            if root.get("scrape_configs").or(root.get("rule_files")).is_some() && root.get("tests").is_none() {
                let is_set = |path: &[&str]| {
                    list_at(&root, path).next().is_some() || text_at(&root, path).is_some_and(|own| own.contains(GAP))
                };
                let loads_rules = is_set(&["rule_files"]);
                let has_alertmanager = is_set(&["alerting", "alertmanagers"]);
                self.servers.push(PrometheusServer {
                    loads_rules,
                    has_alertmanager,
                });
                self.has_unnamed_jobs |= root.get("scrape_config_files").is_some();
            }
            self.add_node(&root, "1m", may_embed);
        }
    }

    fn add_node(&mut self, node: &Node, interval: &str, may_embed: bool) {
        // Promtail has jobs too, but they collect logs.
        if node_at(node, &["clients"]).is_some() {
            return;
        }
        let interval = text_at(node, &["global", "scrape_interval"]).unwrap_or(interval);
        if let Some(name) = text_at(node, &["job_name"]) {
            self.intervals
                .push(text_at(node, &["scrape_interval"]).unwrap_or(interval).to_owned());
            return self.add_job(name, node);
        }
        // These are the forms of ScrapeConfig and Probe.
        let listed = list_at(node, &["staticConfigs"]).filter_map(|own| text_at(own, &["labels", "job"]));
        let has_list = node
            .get("staticConfigs")
            .or(node_at(node, &["targets", "staticConfig"]))
            .is_some();
        for name in listed.chain(text_at(node, &["jobName"]).filter(|_| has_list)) {
            self.jobs.entry(name.to_owned()).or_insert(true);
        }
        list_at(node, &["metrics"]).for_each(|metric| self.add_cloudwatch_metric(node, metric));
        if let Some(text) = text_at(node, &[]).filter(|_| may_embed) {
            self.add_text(text, false);
        }
        let children = node
            .map()
            .unwrap_or_default()
            .iter()
            .map(|entry| &entry.value)
            .chain(list_items(node));
        children.for_each(|child| self.add_node(child, interval, may_embed));
    }

    fn add_job(&mut self, name: &str, job: &Node) {
        let is_static = job
            .map()
            .unwrap_or_default()
            .iter()
            .all(|entry| !entry.key.ends_with("_sd_configs"));
        let labelled = list_at(job, &["static_configs"]).filter_map(|own| text_at(own, &["labels", "job"]));
        for name in labelled.chain([name]) {
            self.has_unnamed_jobs |= name.contains(GAP) || name.contains('$');
            *self.jobs.entry(name.to_owned()).or_insert(true) &= is_static;
        }
        self.ignores_timestamps |= text_at(job, &["honor_timestamps"]) == Some("false");
        self.has_unnamed_jobs |= job.get("file_sd_configs").or(job.get("http_sd_configs")).is_some()
            || text_at(job, &["metrics_path"]) == Some("/federate")
            || list_at(job, &["relabel_configs"]).any(|step| text_at(step, &["target_label"]) == Some("job"));
    }

    fn add_cloudwatch_metric(&mut self, config: &Node, metric: &Node) {
        const DEFAULT_DELAY: u64 = 600;
        let [Some(namespace), Some(name)] = ["aws_namespace", "aws_metric_name"].map(|key| text_at(metric, &[key]))
        else {
            return;
        };
        let setting = |key| metric.get(key).or(config.get(key));
        let is_dated = setting("set_timestamp").is_none_or(|own| text_at(own, &[]) == Some("true"));
        let delay = setting("delay_seconds").map_or(DEFAULT_DELAY, |own| int_at(own, &[]).map_or(0, i64::unsigned_abs));
        let age = self
            .sample_ages
            .entry(metric_key(&format!("{namespace}{name}")))
            .or_insert(u64::MAX);
        *age = if is_dated { delay.min(*age) } else { 0 };
    }
}

/// The letters and digits of a name, which CloudWatch and the exporter share.
fn metric_key(name: &str) -> String {
    name.chars()
        .filter(char::is_ascii_alphanumeric)
        .map(|c| c.to_ascii_lowercase())
        .collect()
}
