//! Checks that every metric and label in a rule exists in a real exporter (R-AL-19). The rules of the shipped
//! blueprints and of `tests/alerts` are compared with the exporter output recorded in `tests/metrics`.

#![cfg(feature = "promql")]

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use promql_parser::parser::{self, Expr, LabelModifier, VectorSelector};

use super::{AlertContext, Flavour, Topic};
use crate::blueprint::{Blueprint, load, names, raw};
use crate::plan::alerts::{alert_names, global_topic, region_topics};
use crate::plan::problems;
use crate::render::{Engine, Family, Renderer, Selection};

/// Labels that scraping puts on everything: Prometheus itself, the operator, and hagen's own scrape configuration.
const TARGET_LABELS: [&str; 11] = [
    "job",
    "instance",
    "namespace",
    "pod",
    "service",
    "container",
    "endpoint",
    names::REGION_LABEL,
    names::ZONE_LABEL,
    names::CLUSTER_LABEL,
    "__name__",
];

struct Catalogue(BTreeMap<String, BTreeSet<String>>);

impl Catalogue {
    fn read() -> Self {
        let mut all: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
        let mut files: Vec<PathBuf> = std::fs::read_dir(repo_root().join("tests/metrics"))
            .unwrap()
            .map(|e| e.unwrap().path())
            .collect();
        files.sort();
        for line in files.iter().flat_map(|f| {
            std::fs::read_to_string(f)
                .unwrap()
                .lines()
                .skip(1)
                .map(str::to_owned)
                .collect::<Vec<_>>()
        }) {
            let fields: Vec<&str> = line.split('\t').collect();
            let [name, kind, labels, seen, ..] = fields[..] else {
                panic!("{line}")
            };
            // Alerts must not rely on a metric that was neither observed nor documented.
            if seen == "unchecked" {
                continue;
            }
            let labels = || labels.split(',').filter(|l| !l.is_empty()).map(str::to_owned);
            let mut add = |name: String, more: Option<&str>| {
                let known = all.entry(name).or_default();
                known.extend(labels());
                known.extend(more.map(str::to_owned));
            };
            match kind {
                "histogram" => {
                    add(format!("{name}_bucket"), Some("le"));
                    add(format!("{name}_sum"), None);
                    add(format!("{name}_count"), None);
                }
                "summary" => {
                    add(name.to_owned(), Some("quantile"));
                    add(format!("{name}_sum"), None);
                    add(format!("{name}_count"), None);
                }
                _ => add(name.to_owned(), None),
            }
        }
        // The metrics that hagen's jobs push and its fence serves, and the labels of its probes.
        let own = [
            (names::METRIC_BACKUP, &["namespace", "cluster", "repo", "type"][..]),
            (names::METRIC_RESTORE, &["namespace", "cluster"]),
            (names::METRIC_REDIS_SNAPSHOT, &["namespace", "cluster", "shard"]),
            (names::METRIC_DRILL, &["namespace", "drill"]),
            (names::METRIC_DRILL_DURATION, &["namespace", "drill"]),
            (names::METRIC_DRILL_UNTIL, &["namespace", "drill"]),
            ("hagen_fence_closed", &[]),
            ("hagen_fence_witnesses", &[]),
            ("probe_success", &["host", "probe"]),
            ("probe_ssl_earliest_cert_expiry", &["host", "probe"]),
        ];
        for (name, labels) in own {
            all.entry(name.to_owned())
                .or_default()
                .extend(labels.iter().map(|l| (*l).to_owned()));
        }
        Self(all)
    }

    fn add_records(&mut self, topic: &Topic) {
        for record in &topic.records {
            self.0
                .entry(record.name.clone())
                .or_default()
                .extend(record.labels.keys().cloned());
        }
    }

    fn has_label(&self, metric: &str, label: &str) -> bool {
        let Some(labels) = self.0.get(metric) else { return false };
        let pattern = |known: &String| known.strip_suffix('*').is_some_and(|prefix| label.starts_with(prefix));
        TARGET_LABELS.contains(&label) || labels.contains(label) || labels.iter().any(pattern)
    }

    /// The labels that a selector may be grouped by; complaints about what it selects.
    fn check_selector(&self, selector: &VectorSelector, errors: &mut Vec<String>) -> BTreeSet<String> {
        let name = selector.name.clone().unwrap_or_default();
        if !self.0.contains_key(&name) {
            errors.push(format!("no exporter has `{name}`"));
            return BTreeSet::new();
        }
        for matcher in &selector.matchers.matchers {
            if !self.has_label(&name, &matcher.name) {
                errors.push(format!("`{name}` has no label `{}`", matcher.name));
            }
        }
        self.0[&name]
            .iter()
            .cloned()
            .chain(TARGET_LABELS.iter().map(|l| (*l).to_owned()))
            .collect()
    }

    /// The labels of an expression's result, as far as they can be known; complaints about it.
    fn check_expr(&self, expr: &Expr, errors: &mut Vec<String>) -> BTreeSet<String> {
        let grouped = |modifier: Option<&LabelModifier>, known: &BTreeSet<String>, errors: &mut Vec<String>| {
            let Some(LabelModifier::Include(labels)) = modifier else {
                return;
            };
            let pattern = |label: &str| {
                known
                    .iter()
                    .any(|k| k.strip_suffix('*').is_some_and(|p| label.starts_with(p)))
            };
            for label in labels.labels.iter().filter(|l| !known.contains(*l) && !pattern(l)) {
                errors.push(format!("nothing below `by` or `on` has the label `{label}`"));
            }
        };
        match expr {
            Expr::VectorSelector(selector) => self.check_selector(selector, errors),
            Expr::MatrixSelector(matrix) => self.check_selector(&matrix.vs, errors),
            Expr::Aggregate(aggregate) => {
                let mut known = self.check_expr(&aggregate.expr, errors);
                grouped(aggregate.modifier.as_ref(), &known, errors);
                if let Some(param) = &aggregate.param
                    && let Expr::StringLiteral(label) = param.as_ref()
                {
                    known.insert(label.val.clone());
                }
                match &aggregate.modifier {
                    Some(LabelModifier::Include(labels)) => {
                        let mut kept: BTreeSet<String> = labels.labels.iter().cloned().collect();
                        kept.extend(known.iter().filter(|k| *k == "timeline").cloned());
                        kept
                    }
                    Some(LabelModifier::Exclude(_)) => known,
                    None => BTreeSet::new(),
                }
            }
            Expr::Binary(binary) => {
                let mut left = self.check_expr(&binary.lhs, errors);
                let right = self.check_expr(&binary.rhs, errors);
                let matching = binary.modifier.as_ref().and_then(|m| m.matching.as_ref());
                grouped(matching, &left, errors);
                grouped(matching, &right, errors);
                left.extend(right);
                left
            }
            Expr::Call(call) => {
                let mut known: BTreeSet<String> = call
                    .args
                    .args
                    .iter()
                    .flat_map(|arg| self.check_expr(arg, errors))
                    .collect();
                if call.func.name == "label_replace"
                    && let Some(Expr::StringLiteral(label)) = call.args.args.get(1).map(AsRef::as_ref)
                {
                    known.insert(label.val.clone());
                }
                known
            }
            Expr::Paren(paren) => self.check_expr(&paren.expr, errors),
            Expr::Unary(unary) => self.check_expr(&unary.expr, errors),
            Expr::Subquery(subquery) => self.check_expr(&subquery.expr, errors),
            Expr::NumberLiteral(_) | Expr::StringLiteral(_) | Expr::Extension(_) => BTreeSet::new(),
        }
    }

    fn find_errors(&self, expr: &str) -> Vec<String> {
        let mut errors = Vec::new();
        match parser::parse(expr) {
            Ok(parsed) => {
                self.check_expr(&parsed, &mut errors);
            }
            Err(error) => errors.push(error),
        }
        errors
    }
}

fn repo_root() -> PathBuf {
    PathBuf::from(env!("CARGO_MANIFEST_DIR"))
}

/// The shipped blueprints and those of `tests/alerts` that have monitoring.
fn load_blueprints() -> Vec<(String, Blueprint)> {
    let files = ["blueprints", "tests/alerts"]
        .iter()
        .flat_map(|d| std::fs::read_dir(repo_root().join(d)).unwrap());
    let mut files: Vec<PathBuf> = files
        .map(|e| e.unwrap().path())
        .filter(|p| p.extension().is_some_and(|e| e == "yaml"))
        .collect();
    files.sort();
    let read = |path: &PathBuf| {
        let name = path.file_name().unwrap().to_string_lossy().into_owned();
        let input = load::Input {
            name: name.clone(),
            text: std::fs::read_to_string(path).unwrap(),
            directory: None,
        };
        let load::Loaded {
            blueprint, problems, ..
        } = load::parse(vec![input]).load(0, None);
        (
            name.clone(),
            blueprint.unwrap_or_else(|| panic!("{name}: {problems:#?}")),
        )
    };
    files.iter().map(read).collect()
}

fn all_topics(blueprint: &Blueprint) -> Vec<Topic> {
    let Some(monitoring) = blueprint.spec.prometheus() else {
        return Vec::new();
    };
    let of_region = |region| {
        region_topics(AlertContext {
            blueprint,
            monitoring,
            region,
        })
    };
    blueprint
        .regions
        .iter()
        .flat_map(of_region)
        .chain([global_topic(blueprint, monitoring)])
        .collect()
}

#[test]
fn every_metric_and_label_exists() {
    let mut rules = 0;
    for (name, blueprint) in load_blueprints() {
        let mut catalogue = Catalogue::read();
        let topics = all_topics(&blueprint);
        topics.iter().for_each(|topic| catalogue.add_records(topic));
        for topic in &topics {
            let alerts = topic.alerts.iter().map(|alert| (alert.name.to_owned(), &alert.expr));
            for (rule, expr) in alerts.chain(topic.records.iter().map(|r| (r.name.clone(), &r.expr))) {
                assert_eq!(
                    catalogue.find_errors(expr),
                    Vec::<String>::new(),
                    "{name}: {rule}: {expr}"
                );
                rules += 1;
            }
        }
    }
    assert!(rules > 300, "{rules}");
}

/// postgres_exporter 0.20 renamed some metrics: an alert reads them by both names, or by none of the two.
#[test]
fn postgres_metrics_exist_in_old_and_new_exporters() {
    let table = std::fs::read_to_string(repo_root().join("tests/metrics/postgres.tsv")).unwrap();
    let fields = table.lines().map(|line| line.split('\t').collect::<Vec<_>>());
    let known: BTreeMap<&str, &str> = fields.map(|fields| (fields[0], fields[4])).collect();
    let metric = regex_lite::Regex::new(r"\bpg_[a-z_]+").unwrap();
    let mut seen = 0;
    for (name, blueprint) in load_blueprints() {
        for alert in all_topics(&blueprint).iter().flat_map(|topic| &topic.alerts) {
            let mut versions: BTreeMap<String, String> = BTreeMap::new();
            for read in metric
                .find_iter(&alert.expr)
                .map(|found| found.as_str())
                .filter(|read| known.contains_key(read))
            {
                *versions.entry(read.replace("_slots_", "_slot_")).or_default() += known[read];
            }
            for (read, exporters) in versions {
                assert!(
                    exporters.contains("0.17.1") && exporters.contains("0.20.1"),
                    "{name}: {} reads {read}: {exporters}",
                    alert.name
                );
                seen += 1;
            }
        }
    }
    assert!(seen > 30, "{seen}");
}

#[test]
fn unknown_metrics_and_labels_are_detected() {
    let catalogue = Catalogue::read();
    for expr in [
        "patroni_master_is_gone == 0",
        "pg_replication_lag > 30",
        "patroni_primary{cluster_name=\"a\"} == 0",
        "redis_up{role=\"master\"} == 0",
        "sum by (sync_state) (pg_stat_replication_pg_wal_lsn_diff)",
        "aws_route53_health_check_status_minimum == 0",
        "rate(etcd_disk_wal_fsync_duration_seconds[5m]) > 0",
        "a ==",
    ] {
        assert!(!catalogue.find_errors(expr).is_empty(), "{expr}");
    }
}

#[test]
fn every_alert_is_tested_firing_and_silent_and_can_be_explained() {
    for (name, blueprint) in load_blueprints() {
        for alert in all_topics(&blueprint).iter().flat_map(|topic| &topic.alerts) {
            let at = format!("{name}: {}", alert.name);
            assert!(
                alert.tests.iter().any(|case| !case.fires.is_empty()),
                "{at} never fires"
            );
            let silent = alert.tests.iter().any(|case| case.fires.is_empty());
            assert_eq!(silent, alert.name != crate::plan::alerts::global::WATCHDOG, "{at}");
            for text in [&alert.summary, &alert.description, &alert.threshold] {
                assert!(!text.is_empty(), "{at}");
            }
            assert!(alert.labels.contains_key("component"), "{at}");
        }
    }
}

#[test]
fn overrides_that_change_nothing_are_reported() {
    let (_, mut blueprint) = load_blueprints()
        .into_iter()
        .find(|(name, _)| name == "agentic-platform.yaml")
        .unwrap();
    let monitoring = blueprint.spec.monitoring.as_mut().unwrap();
    let above = |seconds| raw::AlertOverride {
        above: Some(crate::blueprint::units::Duration::from_secs(seconds)),
        ..Default::default()
    };
    monitoring.alerts.insert("ReplicationLag".to_owned(), above(45));
    monitoring.alerts.insert("ServiceDown".to_owned(), above(45));
    monitoring
        .alerts
        .insert("ReplicatonLag".to_owned(), raw::AlertOverride::default());
    monitoring.alerts.insert(
        "EtcdQuorumLost".to_owned(),
        raw::AlertOverride {
            enabled: Some(false),
            ..Default::default()
        },
    );
    monitoring
        .prometheus
        .endpoints
        .insert("mars".to_owned(), "a:1".to_owned());
    let found: Vec<String> = problems(&blueprint).into_iter().map(|p| p.title).collect();
    assert_eq!(found.len(), 3, "{found:#?}");
    assert!(alert_names(&blueprint).contains_key("EtcdQuorumLost"));
    let topics = all_topics(&blueprint);
    let lag = topics
        .iter()
        .flat_map(|t| &t.alerts)
        .find(|a| a.name == "ReplicationLag")
        .unwrap();
    assert!(lag.expr.contains("> 45\n"), "{}", lag.expr);
    assert!(
        !topics
            .iter()
            .flat_map(|t| &t.alerts)
            .any(|a| a.name == "EtcdQuorumLost")
    );
}

#[test]
fn without_monitoring_nothing_is_rendered() {
    let (_, mut blueprint) = load_blueprints()
        .into_iter()
        .find(|(name, _)| name == "agentic-platform.yaml")
        .unwrap();
    blueprint.spec.monitoring = None;
    let engine = Engine::embedded().unwrap();
    let selection = Selection::default();
    let mut jobs = super::Jobs::new(
        Family::Alerts,
        Renderer {
            engine: &engine,
            selection: &selection,
        },
    );
    super::render_files(&crate::plan::Plan::new(&blueprint), &mut jobs);
    assert!(jobs.done().is_empty());
    assert_eq!(Flavour::default(), Flavour::Operator);
}

#[test]
fn a_burn_rate_that_can_never_fire_is_left_out() {
    let (_, blueprint) = load_blueprints()
        .into_iter()
        .find(|(name, _)| name == "low-objective.yaml")
        .unwrap();
    let slo = all_topics(&blueprint)
        .into_iter()
        .find(|topic| topic.name == "slo")
        .unwrap();
    let of_api = slo
        .alerts
        .iter()
        .filter(|alert| alert.batch.as_ref().unwrap().services == ["api"]);
    let names: BTreeSet<&str> = of_api.map(|alert| alert.name).collect();
    assert!(
        !names.contains("ErrorBudgetBurn14x") && names.contains("ErrorBudgetBurn6x"),
        "{names:?}"
    );
    assert!(
        slo.remarks.iter().any(|remark| remark.contains("is 1.44")),
        "{:?}",
        slo.remarks
    );
    let burn = slo
        .alerts
        .iter()
        .find(|alert| alert.name == "ErrorBudgetBurn6x")
        .unwrap();
    assert!(burn.expr.contains("> 0.6\n"), "{}", burn.expr);
}

#[test]
fn federation_ignores_source_timestamps() {
    let blueprints = load_blueprints();
    let configs: Vec<serde_json::Value> = blueprints
        .iter()
        .filter_map(|(_, b)| super::prometheus::global_config(b, b.spec.prometheus()?))
        .map(|config| serde_json::to_value(config).unwrap())
        .collect();
    assert!(!configs.is_empty());
    for config in configs {
        let jobs: Vec<&serde_json::Value> = config["jobs"]
            .as_array()
            .unwrap()
            .iter()
            .map(|entry| &entry["job"])
            .collect();
        let federate = jobs.iter().find(|job| job["job_name"] == "federate").unwrap();
        // A series with explicit timestamps gets no staleness marker, so a dead member would stay primary for five more
        // minutes.
        assert_eq!(federate["honor_timestamps"], false);
    }
}

#[test]
fn kube_state_metrics_is_found_however_its_port_is_called() {
    let (_, blueprint) = load_blueprints()
        .into_iter()
        .find(|(name, _)| name == "kubernetes-files.yaml")
        .unwrap();
    let monitoring = blueprint.spec.monitoring.as_ref().unwrap();
    let context = super::AlertContext {
        blueprint: &blueprint,
        monitoring,
        region: &blueprint.regions[0],
    };
    let found = super::discovery::scrape_jobs(&context);
    let job = &found
        .iter()
        .find(|found| found.job["job_name"] == "kube-state-metrics")
        .unwrap()
        .job;
    let keeps = |label: &str, value: &str| {
        let steps = job["relabel_configs"].as_array().unwrap();
        let step = steps.iter().find(|step| step["source_labels"][0] == label).unwrap();
        regex_lite::Regex::new(&format!("^(?:{})$", step["regex"].as_str().unwrap()))
            .unwrap()
            .is_match(value)
    };
    let port = |name| keeps("__meta_kubernetes_endpoint_port_name", name);
    // The upstream manifests (examples/standard) and the Helm chart name both ports differently.
    assert!(port("http-metrics") && port("http") && !port("telemetry") && !port("metrics"));
}

#[test]
fn the_switch_is_a_webhook_where_its_address_can_be_a_file() {
    let (_, mut blueprint) = load_blueprints()
        .into_iter()
        .find(|(name, _)| name == "agentic-platform.yaml")
        .unwrap();
    let integrations = |blueprint: &Blueprint| {
        let config = super::alertmanager::build_config(blueprint, blueprint.spec.monitoring.as_ref().unwrap());
        let config = serde_json::to_value(config).unwrap();
        let receivers = config["receivers"].as_array().unwrap().clone();
        let switch = receivers
            .iter()
            .find(|r| r["name"].as_str().unwrap().starts_with("dead-man"))
            .unwrap();
        (
            switch.get("webhook_configs").is_some(),
            switch.get("slack_configs").is_some(),
        )
    };
    assert_eq!(integrations(&blueprint), (true, false));
    blueprint.spec.monitoring.as_mut().unwrap().alertmanager.version = "0.25".to_owned();
    assert_eq!(integrations(&blueprint), (false, true));
}

#[test]
fn inhibit_rules_name_known_alerts_and_no_backups() {
    let known: BTreeSet<&str> = load_blueprints()
        .iter()
        .flat_map(|(_, b)| all_topics(b))
        .flat_map(|t| t.alerts)
        .map(|a| a.name)
        .collect();
    for (cause, explains, within) in super::alertmanager::inhibit_sources() {
        for name in explains.iter().chain([&cause]) {
            assert!(known.contains(name), "no alert `{name}`");
        }
        assert!(!explains.contains(&cause), "{cause} explains itself");
        assert!(
            within.starts_with(&["system", "region"]),
            "{cause} reaches beyond its region"
        );
        for word in [
            "Backup",
            "Snapshot",
            "Archive",
            "Restore",
            "Drill",
            "Repository",
            "Overdue",
        ] {
            assert!(!cause.contains(word), "{cause} explains nothing");
            assert!(
                !explains.iter().any(|name| name.contains(word)),
                "{cause} must not hide {word}"
            );
        }
    }
}

#[test]
fn many_services_share_rules_in_objects_that_kubectl_can_apply() {
    let (_, mut blueprint) = load_blueprints()
        .into_iter()
        .find(|(name, _)| name == "low-objective.yaml")
        .unwrap();
    let api = blueprint
        .services
        .iter()
        .find(|service| service.name == "api")
        .unwrap()
        .clone();
    blueprint.services = vec![api; 300];
    for (at, service) in blueprint.services.iter_mut().enumerate() {
        service.name = format!("s{at:062}");
    }
    let monitoring = blueprint.spec.monitoring.as_ref().unwrap();
    let common = super::RuleScope {
        blueprint: &blueprint,
        monitoring,
        region: blueprint.regions.first(),
    };
    for topic in all_topics(&blueprint)
        .iter()
        .filter(|topic| ["slo", "kubernetes"].contains(&topic.name))
    {
        assert!(topic.alerts.len() + topic.records.len() < 150, "{}", topic.name);
        let origins = topic.origins();
        assert!(
            blueprint
                .services
                .iter()
                .all(|service| origins.contains(&crate::path!["services", &service.name]))
        );
        for object in super::rules::rule_objects(&common, topic.name, &topic.rule_groups(&common)) {
            assert!(serde_json::to_vec(&object).unwrap().len() < 256 << 10, "{}", topic.name);
        }
    }
}
