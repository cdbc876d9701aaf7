//! The table of all alerts, for people: what each means, its threshold with its source, how soon it pages.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;

use super::rules::severity_label;
use crate::blueprint::raw::Monitoring;
use crate::blueprint::units::Duration;
use crate::blueprint::{Blueprint, Region};
use crate::plan::alerts::Topic;
use crate::plan::alerts::model::AlertRule;
use crate::plan::alerts::time::page_latency;
use crate::render::runbooks::Notes;

/// The page, for the template.
#[derive(Serialize)]
pub(crate) struct AlertsPage {
    name: String,
    interval: String,
    operator: bool,
    federated: bool,
    existing_alertmanager: bool,
    topics: Vec<TopicView>,
    remarks: Vec<String>,
    blackbox: Option<String>,
}

#[derive(Serialize)]
struct TopicView {
    title: &'static str,
    rows: Vec<AlertRow>,
}

#[derive(Serialize)]
struct AlertRow {
    name: &'static str,
    severity: &'static str,
    about: BTreeSet<String>,
    hold: String,
    page: String,
    threshold: String,
    description: String,
}

/// The README's data for one topic.
pub(crate) struct TopicSummary {
    /// Input for the topic's runbooks.
    pub(super) notes: Notes,
    region: Option<String>,
    title: &'static str,
    rows: Vec<AlertRow>,
    remarks: Vec<String>,
}

/// Summarizes a regional topic, or the global one if `region` is `None`.
pub(crate) fn summarize_topic(monitoring: &Monitoring, region: Option<&Region>, topic: Topic) -> TopicSummary {
    TopicSummary {
        notes: Notes::from_topic(&topic, region, replace_label_refs),
        region: region.map(|region| region.name.clone()),
        title: topic.title,
        rows: topic.alerts.iter().map(|alert| alert_row(monitoring, alert)).collect(),
        remarks: topic.remarks,
    }
}

/// The page about these topics.
pub(crate) fn build_page(blueprint: &Blueprint, monitoring: &Monitoring, topics: Vec<TopicSummary>) -> AlertsPage {
    let mut views: Vec<TopicView> = Vec::new();
    // Alerts of a topic that differ only in their subject share a row.
    let mut rows: BTreeMap<(usize, String), usize> = BTreeMap::new();
    let mut remarks: BTreeMap<String, Vec<String>> = BTreeMap::new();
    for topic in topics {
        for remark in topic.remarks {
            let regions = remarks.entry(remark).or_default();
            regions.extend(topic.region.clone());
        }
        let at = views
            .iter()
            .position(|view| view.title == topic.title)
            .unwrap_or_else(|| {
                views.push(TopicView {
                    title: topic.title,
                    rows: Vec::new(),
                });
                views.len() - 1
            });
        for row in topic.rows {
            let key = [row.name, row.severity, &row.hold, &row.threshold, &row.description].join("\n");
            match rows.entry((at, key)) {
                Entry::Occupied(known) => views[at].rows[*known.get()].about.extend(row.about),
                Entry::Vacant(place) => {
                    place.insert(views[at].rows.len());
                    views[at].rows.push(row);
                }
            }
        }
    }
    views.retain(|view| !view.rows.is_empty());
    let remark = |(text, regions): (String, Vec<String>)| {
        if regions.is_empty() {
            text
        } else {
            format!("{} ({})", text, regions.join(", "))
        }
    };
    AlertsPage {
        name: blueprint.name.clone(),
        interval: monitoring.interval.to_string(),
        operator: monitoring.prometheus.flavour == crate::blueprint::raw::Flavour::Operator,
        federated: !monitoring.prometheus.endpoints.is_empty(),
        existing_alertmanager: blueprint.spec.has_existing_alertmanager(),
        topics: views,
        remarks: remarks.into_iter().map(remark).collect(),
        blackbox: monitoring.exporters.blackbox.clone(),
    }
}

/// X-PR-1, plus one scrape interval for federated alerts.
fn notification_latency(monitoring: &Monitoring, alert: &AlertRule) -> Duration {
    let latency = page_latency(monitoring.interval, alert.hold, alert.severity);
    let more = if alert.federated {
        monitoring.interval.millis()
    } else {
        0
    };
    Duration::from_millis(latency.millis() + more)
}

fn alert_row(monitoring: &Monitoring, alert: &AlertRule) -> AlertRow {
    let own = alert.labels.iter().filter(|(label, _)| *label != "component");
    let about: Vec<&str> = own.map(|(_, value)| value.as_str()).collect();
    AlertRow {
        name: alert.name,
        severity: severity_label(alert.severity),
        about: match &alert.batch {
            Some(batch) => batch.services.iter().cloned().collect(),
            None if about.is_empty() => BTreeSet::from(["everything".to_owned()]),
            None => BTreeSet::from([about.join(" ")]),
        },
        hold: alert.hold.to_string(),
        page: notification_latency(monitoring, alert).to_string(),
        threshold: replace_label_refs(&alert.threshold),
        description: replace_label_refs(&alert.description),
    }
}

/// Replaces each `{{ $labels.name }}` with an upper-case placeholder.
fn replace_label_refs(text: &str) -> String {
    let mut out = String::new();
    let mut rest = text;
    while let Some((before, (label, after))) = rest
        .split_once("{{ $labels.")
        .and_then(|(before, tail)| Some((before, tail.split_once(" }}")?)))
    {
        out.push_str(before);
        out.push_str(&label.replace('_', "-").to_uppercase());
        rest = after;
    }
    out + rest
}

#[cfg(test)]
mod tests {
    use super::replace_label_refs;

    #[test]
    fn a_label_reads_as_a_placeholder() {
        assert_eq!(
            replace_label_refs("Slot {{ $labels.slot_name }} of the primary."),
            "Slot SLOT-NAME of the primary."
        );
        assert_eq!(
            replace_label_refs("{{ $labels.job }} {{ $labels.instance }} does not answer"),
            "JOB INSTANCE does not answer"
        );
        assert_eq!(
            replace_label_refs("no label, {{ only braces"),
            "no label, {{ only braces"
        );
    }
}
