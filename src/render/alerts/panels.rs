//! Panels in Grafana's JSON model: their places, colours and queries.

use serde_json::{Value, json};

use crate::plan::alerts::dashboards::panel::{Goal, OTHER_ROLE, Panel, PanelRow, PanelUnit};

/// The columns of Grafana's grid.
const COLUMNS: usize = 24;
/// The colour of a missing value.
const UNKNOWN: &str = "purple";
/// The colour of a value that is neither good nor bad.
const NEUTRAL: &str = "#6e7079";

/// Lays out rows: first the tiles of each, then its graphs. `runbooks` is the base of their links.
pub(crate) fn lay_out_rows(rows: &[PanelRow], runbooks: &str) -> Vec<Value> {
    let mut all = Vec::new();
    let mut y = 0;
    for row in rows {
        let position = json!({"x": 0, "y": y, "w": COLUMNS, "h": 1});
        let mut heading = json!({
            "title": row.title,
            "type": "row",
            "id": all.len() + 1,
            "gridPos": position,
            "collapsed": false,
            "panels": []
        });
        if row.for_each_service {
            heading["repeat"] = json!("service");
        }
        all.push(heading);
        y += 1;
        let (graphs, tiles): (Vec<&Panel>, Vec<&Panel>) = row.panels.iter().partition(|panel| panel.graph);
        // A lone tile shares the line of the wide ones. As a green banner it would read as a verdict on the whole page.
        let lone = tiles.iter().filter(|tile| tile.by.is_none()).count() == 1;
        let (wide, narrow) = tiles.into_iter().partition(|tile| lone || tile.by.is_some());
        for (group, per_line, height) in [(narrow, 6, 3), (wide, 4, 4), (graphs, 3, 6)] {
            let lines = group.len().div_ceil(per_line).max(1);
            for line in group.chunks(group.len().div_ceil(lines).max(1)) {
                let width = |at: usize| {
                    line[..at]
                        .iter()
                        .map(|p| if p.graph || p.by.is_some() { 2 } else { 1 })
                        .sum::<usize>()
                };
                let edge = |at: usize| width(at) * COLUMNS / width(line.len());
                for (at, entry) in line.iter().enumerate() {
                    let position = json!({"x": edge(at), "y": y, "w": edge(at + 1) - edge(at), "h": height});
                    all.push(panel_json(entry, all.len() + 1, &position, runbooks));
                }
                y += height;
            }
        }
    }
    all
}

fn panel_json(panel: &Panel, id: usize, position: &Value, runbooks: &str) -> Value {
    let legend = match panel.by {
        None => "value".to_owned(),
        // A bare number would read as a part of the value.
        Some("repo") => "repo {{repo}}:".to_owned(),
        Some(label) => format!("{{{{{label}}}}}"),
    };
    let links = Vec::from_iter(
        panel
            .alert
            .map(|alert| link_json("Runbook", &format!("{runbooks}/{alert}"))),
    );
    json!({
        "title": panel.title,
        "type": if panel.graph { "timeseries" } else { "stat" },
        "id": id,
        "gridPos": position,
        "description": panel.description,
        // Flux would substitute the form with braces.
        "datasource": {"type": "prometheus", "uid": "$datasource"},
        // Over a range, a tile would keep the last value of a series that has ended.
        "targets": [{
            "refId": "A",
            "expr": panel.expr,
            "instant": !panel.graph,
            "range": panel.graph,
            "legendFormat": legend
        }],
        "fieldConfig": {"defaults": field_config(panel), "overrides": []},
        "options": panel_options(panel),
        "links": links,
    })
}

fn link_json(title: &str, url: &str) -> Value {
    json!({
        "title": title, "type": "link", "url": url, "targetBlank": true, "icon": "doc", "tooltip": "", "tags": [],
        "asDropdown": false, "includeVars": false, "keepTime": false,
    })
}

fn panel_options(panel: &Panel) -> Value {
    if panel.graph {
        return json!({
            "legend": {"showLegend": panel.by.is_some(), "displayMode": "list", "placement": "bottom", "calcs": []},
            "tooltip": {"mode": "multi", "sort": "desc"},
        });
    }
    json!({
        "colorMode": "background", "graphMode": "none", "justifyMode": "center", "orientation": "auto",
        "textMode": if panel.by.is_some() { "value_and_name" } else { "value" },
        "reduceOptions": {"calcs": ["last"]},
        "wideLayout": true, "showPercentChange": false, "percentChangeColorMode": "standard",
    })
}

fn field_config(panel: &Panel) -> Value {
    let missing = if matches!(panel.goal, Goal::Unmeasured) {
        "NOT MEASURED"
    } else {
        "NO DATA"
    };
    let mut mappings = vec![
        json!({"type": "special", "options": {"match": "null+nan", "result": {"text": missing, "color": UNKNOWN}}}),
    ];
    if let Some(role) = panel.other_role {
        mappings.push(json!({"type": "value", "options": {OTHER_ROLE.to_string(): {"text": role, "color": NEUTRAL}}}));
    }
    let unit = match panel.unit {
        PanelUnit::Number => "none",
        PanelUnit::Seconds => "s",
        PanelUnit::Bytes => "bytes",
        PanelUnit::Ratio => "percentunit",
        PanelUnit::YesNo => "bool_yes_no",
    };
    let mut field = json!({
        "unit": unit,
        "noValue": missing,
        "color": {"mode": if panel.graph { "palette-classic" } else { "thresholds" }},
        "thresholds": {"mode": "absolute", "steps": threshold_steps(panel.goal)},
        "mappings": mappings,
    });
    if matches!(panel.unit, PanelUnit::Ratio) {
        // Grafana would round an objective of 99.95 % to 100.0 %.
        field["decimals"] = json!(if matches!(panel.goal, Goal::None) { 3 } else { 1 });
    }
    if panel.graph {
        // Without a limit, the only step is at 0.
        let line = if matches!(panel.goal, Goal::None) {
            "off"
        } else {
            "dashed"
        };
        field["custom"] = json!({"spanNulls": false, "axisSoftMin": 0, "thresholdsStyle": {"mode": line}});
    }
    field
}

/// The colours from the lowest value up. The first is never green, because Grafana falls back on it for a missing
/// value.
fn threshold_steps(goal: Goal) -> Vec<Value> {
    // A step includes its value, and a value at its limit is still good.
    let above = |limit: f64| (limit * 1000.0 + 1.0).round() / 1000.0;
    let (base, mut steps) = match goal {
        Goal::None | Goal::Unmeasured => (UNKNOWN, vec![(0.0, NEUTRAL)]),
        Goal::Exactly(count) => ("red", vec![(count as f64, "green"), (above(count as f64), "red")]),
        Goal::AtLeast(good, bad) => ("red", vec![(good, "green"), (bad, "orange")]),
        Goal::AtMost(good, bad) => (
            UNKNOWN,
            vec![(0.0, "green"), (above(bad), "red"), (above(good), "orange")],
        ),
    };
    // Orange comes last above, so it is the step that goes if both limits are equal.
    steps.sort_by(|a, b| a.0.total_cmp(&b.0));
    steps.dedup_by_key(|(value, _)| value.to_bits());
    let steps = steps
        .into_iter()
        .filter(|(value, _)| value.is_finite())
        .map(|(value, color)| (Some(value), color));
    [(None, base)]
        .into_iter()
        .chain(steps)
        .map(|(value, color)| json!({"value": value, "color": color}))
        .collect()
}
