//! A panel: one query, and which of its values are good.

use crate::blueprint::units::Duration;
use crate::plan::alerts::promql::quote_string;

/// The value of a panel that does not apply in the present role of the region.
pub(crate) const OTHER_ROLE: i32 = -1;

/// Panels under one heading.
#[derive(Clone)]
pub(crate) struct PanelRow {
    pub title: String,
    /// Whether Grafana repeats it for each chosen service.
    pub for_each_service: bool,
    pub panels: Vec<Panel>,
}

impl PanelRow {
    /// A row that appears once.
    pub(crate) fn new(title: impl Into<String>, panels: Vec<Panel>) -> Self {
        Self {
            title: title.into(),
            for_each_service: false,
            panels,
        }
    }
}

#[derive(Clone, Copy)]
pub(crate) enum PanelUnit {
    /// A count or a factor.
    Number,
    /// A duration.
    Seconds,
    /// A size.
    Bytes,
    /// A share of 1.
    Ratio,
    /// 1 for yes, 0 for no.
    YesNo,
}

/// The range of healthy values.
#[derive(Clone, Copy)]
pub(crate) enum Goal {
    /// The blueprint sets no limit.
    None,
    /// Nothing measures it.
    Unmeasured,
    /// Only this count is good.
    Exactly(usize),
    /// Good from the first value up, and bad below the second.
    AtLeast(f64, f64),
    /// Good up to the first value, and bad above the second.
    AtMost(f64, f64),
}

/// A tile with the present value, or a graph.
#[derive(Clone)]
pub(crate) struct Panel {
    pub title: String,
    pub description: String,
    /// The query.
    pub expr: String,
    /// The unit of its values.
    pub unit: PanelUnit,
    pub goal: Goal,
    /// The label that names each value, if there are several.
    pub by: Option<&'static str>,
    /// The alert whose runbook it links to.
    pub alert: Option<&'static str>,
    /// Whether it shows the past too.
    pub graph: bool,
    /// The role in which the query answers [`OTHER_ROLE`].
    pub other_role: Option<&'static str>,
}

impl Panel {
    /// A tile.
    pub(crate) fn new(title: impl Into<String>, expr: String, unit: PanelUnit, goal: Goal) -> Self {
        let title = title.into();
        let description = String::new();
        Self {
            title,
            description,
            expr,
            unit,
            goal,
            by: None,
            alert: None,
            graph: false,
            other_role: None,
        }
    }

    /// A count that should reach `declared` and must reach `needed`.
    pub(crate) fn count(title: &str, expr: String, declared: usize, needed: usize) -> Self {
        Self::new(
            format!("{title} (of {declared})"),
            expr,
            PanelUnit::Number,
            Goal::AtLeast(declared as f64, needed as f64),
        )
    }

    /// A duration with its limit.
    pub(crate) fn time(title: &str, expr: String, limit: Duration) -> Self {
        let seconds = limit.millis() as f64 / 1000.0;
        Self::new(
            format!("{title} (max {limit})"),
            expr,
            PanelUnit::Seconds,
            Goal::AtMost(seconds, seconds),
        )
    }

    /// A condition that must hold.
    pub(crate) fn yes_no(title: &str, expr: String) -> Self {
        Self::new(title, expr, PanelUnit::YesNo, Goal::Exactly(1))
    }

    /// A gap in the monitoring. Without a tile, the rest of the row would look complete.
    pub(crate) fn unmeasured(title: &str, why: &str) -> Self {
        Self::new(title, "vector(NaN)".to_owned(), PanelUnit::Number, Goal::Unmeasured).description(why)
    }

    pub(crate) fn description(self, description: &str) -> Self {
        Self {
            description: description.to_owned(),
            ..self
        }
    }

    /// Links to the runbook of an alert.
    pub(crate) fn runbook(self, alert: &'static str) -> Self {
        Self {
            alert: Some(alert),
            ..self
        }
    }

    /// Shows one value for each value of a label.
    pub(crate) fn by_label(self, label: &'static str) -> Self {
        Self {
            by: Some(label),
            ..self
        }
    }

    /// The same query as a graph.
    pub(crate) fn history_graph(&self) -> Self {
        Self {
            title: format!("{}: history", self.title),
            graph: true,
            ..self.clone()
        }
    }
}

/// Adds a label to the results of a query.
pub(crate) fn add_label(expr: &str, label: &str, value: &str) -> String {
    format!(
        "label_replace({expr}, \"{label}\", {}, \"\", \"\")",
        quote_string(value)
    )
}

/// Gives every declared name a value. Grafana would otherwise drop the missing one and show only the healthy ones.
pub(crate) fn fill_missing(
    expr: &str,
    label: &str,
    names: impl Iterator<Item = impl AsRef<str>>,
    missing: &str,
) -> String {
    let missing = format!("vector({missing})");
    names.fold(expr.to_owned(), |all, name| {
        format!("{all} or {}", add_label(&missing, label, name.as_ref()))
    })
}
