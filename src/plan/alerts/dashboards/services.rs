//! Panels about services. Grafana fills in `$service`, so their number does not grow with the blueprint.

use super::panel::{Goal, Panel, PanelRow, PanelUnit};
use super::region::{alert_scope, alerts_by};
use crate::blueprint::names;
use crate::plan::alerts::context::AlertContext;
use crate::plan::alerts::kubernetes::AVAILABLE;
use crate::plan::alerts::promql::MetricScope;
use crate::plan::alerts::slo::{self, LEFT, OBJECTIVE, RATIO};

const CHOSEN: &str = "$service";

/// The services whose error ratio this region records.
pub(crate) fn measured_services<'a>(context: &AlertContext<'a>) -> Vec<&'a str> {
    let services = context
        .blueprint
        .services
        .iter()
        .filter(|service| slo::is_recorded(context, service));
    services.map(|service| service.name.as_str()).collect()
}

fn recorded_query(context: &AlertContext<'_>, name: &str) -> String {
    let scope = MetricScope::default()
        .label_eq(names::REGION_LABEL, &context.region.name)
        .label_matches("service", CHOSEN.to_owned());
    format!("max by (service) ({})", scope.metric(name))
}

fn error_ratio(context: &AlertContext<'_>) -> String {
    recorded_query(context, &format!("{RATIO}5m"))
}

fn burn_rate(context: &AlertContext<'_>) -> Panel {
    let expr = format!(
        "{} / (1 - {})",
        error_ratio(context),
        recorded_query(context, OBJECTIVE)
    );
    Panel::new(
        "Burn rate",
        expr,
        PanelUnit::Number,
        Goal::AtMost(1.0, slo::paging_burn_rate()),
    )
    .description(
        "The errors of the last 5 minutes, as a multiple of what the objective allows. NO DATA: no objective, counter \
         or request.",
    )
}

fn budget_panel(context: &AlertContext<'_>) -> Panel {
    // The recorded mean outlives the counter by the whole window.
    let expr = format!("{} and {}", recorded_query(context, LEFT), error_ratio(context));
    let title = format!("Budget left of {}", context.monitoring.slo.window);
    Panel::new(title, expr, PanelUnit::Ratio, Goal::AtLeast(0.0, 0.0))
        .description("The unspent share of the error budget. It is shown only while requests are counted.")
}

/// The worst error budgets among `count` services.
pub(crate) fn budget_row(context: &AlertContext<'_>, count: usize) -> PanelRow {
    let worst = |pick: &str, panel: Panel| {
        Panel {
            title: format!("{}, worst services", panel.title),
            expr: format!("{pick}(6, {})", panel.expr),
            ..panel
        }
        .by_label("service")
    };
    let left = worst("bottomk", budget_panel(context));
    let burn = worst("topk", burn_rate(context));
    let counted = Panel::count(
        "Services with requests",
        format!("count({})", error_ratio(context)),
        count,
        1,
    )
    .description("The tiles beside this one name up to six services without counted requests, as NO DATA.")
    .runbook("ServiceMetricsAbsent");
    // A dead service counts no errors, so it would never rank among the worst.
    let silent = format!(
        "NaN * topk(6, {} unless {} >= 0)",
        recorded_query(context, OBJECTIVE),
        error_ratio(context)
    );
    let tile = |panel: Panel| Panel {
        expr: format!("{silent} or {}", panel.expr),
        ..panel
    };
    PanelRow::new(
        "Error budgets",
        vec![
            counted,
            left.history_graph(),
            burn.history_graph(),
            tile(left),
            tile(burn),
        ],
    )
}

/// The services that need attention, and the row that Grafana repeats.
pub(crate) fn service_rows(context: &AlertContext<'_>, with_objectives: bool) -> Vec<PanelRow> {
    let alerts = alert_scope(context).label_eq("component", "service");
    let troubled = alerts_by("Services with alerts", &alerts, "service", 0.0)
        .description("The eight services with the most pending or firing alerts. Choose them above.");
    let deployment = context.namespace_scope().label_matches("deployment", CHOSEN.to_owned());
    let [available, wanted] =
        [AVAILABLE, "kube_deployment_spec_replicas"].map(|m| format!("max({})", deployment.metric(m)));
    let own = format!(
        "count({}) or 0 * {available}",
        alerts.label_matches("service", CHOSEN.to_owned()).metric("ALERTS")
    );
    let missing = format!("clamp_min({wanted} - {available}, 0)");
    let mut panels = vec![
        Panel::new("Alerts", own, PanelUnit::Number, Goal::AtMost(0.0, 0.0))
            .description("Pending and firing alerts, such as fewer pods than the blueprint declares."),
        Panel::new("Pods available", available, PanelUnit::Number, Goal::AtLeast(1.0, 1.0))
            .description("A cold region has none until a recovery starts them."),
        Panel::new(
            "Pods missing",
            missing,
            PanelUnit::Number,
            Goal::AtMost(0.0, f64::INFINITY),
        )
        .description("The pods that the Deployment wants and does not have."),
    ];
    if with_objectives {
        let objective = Panel::new(
            "Objective",
            recorded_query(context, OBJECTIVE),
            PanelUnit::Ratio,
            Goal::None,
        )
        .description("The declared availability. NO DATA: the service has no objective or no request counter.");
        panels.extend([objective, burn_rate(context), budget_panel(context)]);
    }
    vec![
        PanelRow::new("All services", vec![troubled]),
        PanelRow {
            for_each_service: true,
            ..PanelRow::new(CHOSEN, panels)
        },
    ]
}
