//! Panels about services. Grafana fills in `$service`, so their number does not grow with the blueprint.

use super::panel::{Goal, Panel, Row, Unit};
use super::region::{alerts, alerts_by};
use crate::blueprint::names;
use crate::plan::alerts::context::Context;
use crate::plan::alerts::kubernetes::AVAILABLE;
use crate::plan::alerts::promql::Scope;
use crate::plan::alerts::slo::{self, LEFT, OBJECTIVE, RATIO};

const CHOSEN: &str = "$service";

/// The services whose error ratio this region records.
pub fn measured<'a>(context: &Context<'a>) -> Vec<&'a str> {
    let services = context.blueprint.services.iter().filter(|service| slo::is_recorded(context, service));
    services.map(|service| service.name.as_str()).collect()
}

fn recorded(context: &Context<'_>, name: &str) -> String {
    let scope = Scope::default().is(names::REGION_LABEL, &context.region.name).like("service", CHOSEN.to_owned());
    format!("max by (service) ({})", scope.metric(name))
}

fn errors(context: &Context<'_>) -> String {
    recorded(context, &format!("{RATIO}5m"))
}

fn burn_rate(context: &Context<'_>) -> Panel {
    let expr = format!("{} / (1 - {})", errors(context), recorded(context, OBJECTIVE));
    Panel::new("Burn rate", expr, Unit::Number, Goal::AtMost(1.0, slo::paging_burn_rate()))
        .says("The errors of the last 5 minutes, as a multiple of what the objective allows. NO DATA: no objective, counter or request.")
}

fn budget(context: &Context<'_>) -> Panel {
    // The recorded mean outlives the counter by the whole window.
    let expr = format!("{} and {}", recorded(context, LEFT), errors(context));
    let title = format!("Budget left of {}", context.monitoring.slo.window);
    Panel::new(title, expr, Unit::Ratio, Goal::AtLeast(0.0, 0.0))
        .says("The unspent share of the error budget. It is shown only while requests are counted.")
}

/// The worst error budgets among so many services.
pub fn budgets(context: &Context<'_>, count: usize) -> Row {
    let worst = |pick: &str, panel: Panel| {
        Panel { title: format!("{}, worst services", panel.title), expr: format!("{pick}(6, {})", panel.expr), ..panel }
            .by("service")
    };
    let (left, burn) = (worst("bottomk", budget(context)), worst("topk", burn_rate(context)));
    let counted = Panel::count("Services with requests", format!("count({})", errors(context)), count, 1)
        .says("The tiles beside this one name up to six services without counted requests, as NO DATA.")
        .runbook("ServiceMetricsAbsent");
    // A dead service counts no errors, so it would never rank among the worst.
    let silent = format!("NaN * topk(6, {} unless {} >= 0)", recorded(context, OBJECTIVE), errors(context));
    let tile = |panel: Panel| Panel { expr: format!("{silent} or {}", panel.expr), ..panel };
    Row::new("Error budgets", vec![counted, left.history(), burn.history(), tile(left), tile(burn)])
}

/// The services that need attention, and the row that Grafana repeats.
pub fn rows(context: &Context<'_>, with_objectives: bool) -> Vec<Row> {
    let alerts = alerts(context).is("component", "service");
    let troubled = alerts_by("Services with alerts", &alerts, "service", 0.0)
        .says("The eight services with the most pending or firing alerts. Choose them above.");
    let deployment = context.namespace().like("deployment", CHOSEN.to_owned());
    let [available, wanted] =
        [AVAILABLE, "kube_deployment_spec_replicas"].map(|m| format!("max({})", deployment.metric(m)));
    let own = format!("count({}) or 0 * {available}", alerts.like("service", CHOSEN.to_owned()).metric("ALERTS"));
    let missing = format!("clamp_min({wanted} - {available}, 0)");
    let mut panels = vec![
        Panel::new("Alerts", own, Unit::Number, Goal::AtMost(0.0, 0.0))
            .says("Pending and firing alerts, such as fewer pods than the blueprint declares."),
        Panel::new("Pods available", available, Unit::Number, Goal::AtLeast(1.0, 1.0))
            .says("A cold region has none until a recovery starts them."),
        Panel::new("Pods missing", missing, Unit::Number, Goal::AtMost(0.0, f64::INFINITY))
            .says("The pods that the Deployment wants and does not have."),
    ];
    if with_objectives {
        let objective = Panel::new("Objective", recorded(context, OBJECTIVE), Unit::Ratio, Goal::None)
            .says("The declared availability. NO DATA: the service has no objective or no request counter.");
        panels.extend([objective, burn_rate(context), budget(context)]);
    }
    vec![Row::new("All services", vec![troubled]), Row { for_each_service: true, ..Row::new(CHOSEN, panels) }]
}
