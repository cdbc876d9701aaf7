//! An alert: its condition, severity and texts, and the series that test it firing and silent.

use super::batch::ServiceBatch;
use super::promql::MetricLabels;
use crate::blueprint::raw::Severity;
use crate::blueprint::units::Duration;
use crate::document::Path;

/// An alerting rule with its tests.
#[derive(Debug, Clone)]
pub(crate) struct AlertRule {
    /// The key in `monitoring.alerts` and in the runbook URL.
    pub name: &'static str,
    /// The condition, in PromQL.
    pub expr: String,
    /// The rule's `for` duration.
    pub hold: Duration,
    pub severity: Severity,
    /// Labels of its own: component, cluster, service, zone.
    pub labels: MetricLabels,
    pub summary: String,
    pub description: String,
    /// The threshold and where it comes from; for the README and the annotation.
    pub threshold: String,
    /// Whether the threshold is a time, so that `above` of an override replaces it.
    pub timed: bool,
    /// Whether it queries federated series, which adds one scrape interval.
    pub federated: bool,
    /// The part of the blueprint that it comes from; for a batch, that of its first service.
    pub origin: Path,
    /// The services that share it. The label `service` then comes from the expression.
    pub batch: Option<ServiceBatch>,
    /// The unit tests.
    pub tests: Vec<AlertCase>,
}

/// A unit test of an alert.
#[derive(Debug, Clone)]
pub(crate) struct AlertCase {
    pub name: &'static str,
    pub series: Vec<TestSeries>,
    /// The labels, besides those of the rule, of each alert that must fire; none: it must be silent.
    pub fires: Vec<MetricLabels>,
}

/// A series of a test.
#[derive(Debug, Clone)]
pub(crate) struct TestSeries {
    /// Name and labels.
    pub name: String,
    /// One sample per minute.
    pub values: Values,
}

/// The values of a series.
#[derive(Debug, Clone)]
pub(crate) enum Values {
    /// Always the same.
    Constant(String),
    /// A counter from 0 that grows by so much a minute.
    Grows(String),
    /// A counter that is 0 before a minute, and from then on grows by so much a minute.
    GrowsFrom(u64, u64),
    /// A counter that is 0 before a minute, grows by 1 for so many minutes, and then stays.
    Burst(u64, u64),
    /// The first value for so many minutes, then the second.
    Changes(String, u64, String),
    /// Falls from a value by so much a minute.
    Falls(String, String),
    /// The value for so many minutes, then the mark of a series that has ended.
    Ends(String, u64),
}

/// A series that keeps its value.
pub(crate) fn constant_series(name: String, value: impl ToString) -> TestSeries {
    TestSeries {
        name,
        values: Values::Constant(value.to_string()),
    }
}

/// A counter that grows by so much a minute.
pub(crate) fn counter_series(name: String, by: impl ToString) -> TestSeries {
    TestSeries {
        name,
        values: Values::Grows(by.to_string()),
    }
}

/// The warm-up of every test before the hold time begins. Longer than every window.
pub(crate) const LEAD: Duration = Duration::from_secs(20 * 60);

impl AlertRule {
    /// An alert of this name and severity on a condition.
    pub(crate) fn new(name: &'static str, severity: Severity, expr: String) -> Self {
        Self {
            name,
            expr,
            hold: Duration::from_secs(0),
            severity,
            labels: MetricLabels::new(),
            summary: String::new(),
            description: String::new(),
            threshold: String::new(),
            timed: false,
            federated: false,
            origin: Path::root(),
            batch: None,
            tests: Vec::new(),
        }
    }

    #[must_use]
    pub(crate) const fn for_minutes(self, minutes: u64) -> Self {
        self.hold(Duration::from_secs(minutes * 60))
    }

    /// Sets the `for` duration.
    #[must_use]
    pub(crate) const fn hold(mut self, hold: Duration) -> Self {
        self.hold = hold;
        self
    }

    /// Adds labels and sets the origin in the blueprint.
    #[must_use]
    pub(crate) fn about(mut self, labels: MetricLabels, origin: &Path) -> Self {
        self.labels.extend(labels);
        self.origin = origin.clone();
        self
    }

    /// Applies the alert to each service of a batch.
    #[must_use]
    pub(crate) fn about_each(mut self, batch: &ServiceBatch) -> Self {
        self.labels.insert("component".to_owned(), "service".to_owned());
        self.origin = batch.origins().next().unwrap_or_else(Path::root);
        self.batch = Some(batch.clone());
        self
    }

    /// All parts of the blueprint that it comes from.
    pub(crate) fn origins(&self) -> Vec<Path> {
        self.batch
            .as_ref()
            .map_or_else(|| vec![self.origin.clone()], |batch| batch.origins().collect())
    }

    #[must_use]
    pub(crate) fn annotations(mut self, summary: impl Into<String>, description: impl Into<String>) -> Self {
        self.summary = summary.into();
        self.description = description.into();
        self
    }

    /// The threshold, and where it comes from.
    #[must_use]
    pub(crate) fn threshold_reason(mut self, threshold: impl Into<String>) -> Self {
        self.threshold = threshold.into();
        self
    }

    /// The threshold is a time.
    #[must_use]
    pub(crate) const fn time_based(mut self) -> Self {
        self.timed = true;
        self
    }

    /// Marks the alert as querying federated series.
    #[must_use]
    pub(crate) const fn federated(mut self) -> Self {
        self.federated = true;
        self
    }

    /// Series that make it fire, and the labels of what fires.
    #[must_use]
    pub(crate) fn test_fires(self, name: &'static str, series: Vec<TestSeries>, fires: MetricLabels) -> Self {
        self.add_case(name, series, vec![fires])
    }

    /// Series that keep it silent.
    #[must_use]
    pub(crate) fn test_silent(self, name: &'static str, series: Vec<TestSeries>) -> Self {
        self.add_case(name, series, Vec::new())
    }

    /// Adds a test that the alert fires when the exporter is gone.
    #[must_use]
    pub(crate) fn fires_without_series(self, fires: MetricLabels) -> Self {
        self.add_case("the exporter is gone", Vec::new(), vec![fires])
    }

    fn add_case(mut self, name: &'static str, series: Vec<TestSeries>, fires: Vec<MetricLabels>) -> Self {
        self.tests.push(AlertCase { name, series, fires });
        self
    }

    /// The time at which the unit tests evaluate the alert.
    pub(crate) fn eval_time(&self) -> Duration {
        Duration::from_secs(LEAD.secs() + self.hold.secs().div_ceil(60) * 60)
    }
}

impl Values {
    /// As promtool writes them, for so many minutes.
    pub(crate) fn to_promtool(&self, minutes: u64) -> String {
        match self {
            Self::Constant(value) => format!("{value}+0x{minutes}"),
            Self::Grows(by) => format!("0+{by}x{minutes}"),
            Self::GrowsFrom(at, by) => format!("0+0x{} {by}+{by}x{minutes}", at - 1),
            Self::Burst(at, length) => format!("0+0x{} 1+1x{} {length}+0x{minutes}", at - 1, length - 1),
            Self::Changes(before, at, after) => format!("{before}+0x{at} {after}+0x{minutes}"),
            Self::Falls(from, by) => format!("{from}-{by}x{minutes}"),
            Self::Ends(value, at) => format!("{value}+0x{at} stale"),
        }
    }
}
