//! Panels about the data loss and the restores of a PostgreSQL cluster, under either manager.

use super::panel::{Goal, Panel, PanelUnit};
use super::region::NO_GATEWAY;
use crate::blueprint::{Postgres, names};
use crate::plan::alerts::context::AlertContext;
use crate::plan::alerts::{backup, compliance, restore};

/// The recovery objectives beside their measurements. `where_written` limits a tile to the region that writes.
pub(crate) fn objective_panels(
    context: &AlertContext<'_>,
    cluster: &Postgres,
    objectives: &[compliance::RpoObjective],
    where_written: impl Fn(Panel) -> Panel,
) -> Vec<Panel> {
    let mut panels = Vec::new();
    let window = context.monitoring.slo.window;
    for objective in objectives {
        let met = format!("min({})", objective.scope().metric(compliance::RATIO));
        let met = Panel::new(
            format!("{} within RPO", objective_title(objective)),
            met,
            PanelUnit::Ratio,
            Goal::None,
        )
        .description(&format!(
            "The share of the last {window}. Time without data does not count."
        ));
        let now = loss_panel(objective);
        panels.extend([now.history_graph(), where_written(now), where_written(met)]);
    }
    if let Some(rto) = restore::restore_rto(context, cluster) {
        let drill = backup::pushgateway_scope(context, &cluster.name).label_eq("drill", "restore");
        let took = format!("max({})", drill.metric(names::METRIC_DRILL_DURATION));
        let tile = Panel::time("Restore time", took, context.time_threshold(restore::TOO_SLOW, rto))
            .description("The duration of the last good restore test, against the RTO for corrupted data.");
        panels.push(where_written(tile.runbook(restore::TOO_SLOW)));
    }
    panels
}

fn objective_title(objective: &compliance::RpoObjective) -> String {
    match (&objective.to, objective.scenario) {
        (Some(region), _) => format!("Lag of {region}"),
        (None, "region-loss") => "Loss with the region".to_owned(),
        (None, _) => "Loss on restore".to_owned(),
    }
}

/// The data that would be lost now.
pub(crate) fn loss_panel(objective: &compliance::RpoObjective) -> Panel {
    let now = format!("max({})", objective.scope().metric(compliance::ACHIEVED));
    let tile = Panel::time(&objective_title(objective), now, objective.rpo);
    if objective.to.is_some() {
        tile.description("The writes that a failover would lose now, against the RPO.")
            .runbook("CrossRegionReplicationLag")
    } else {
        tile.description("The age of the WAL archive, against the RPO. It overstates the loss of an idle primary.")
            .runbook("PostgresArchiveStopped")
    }
}

/// The time since a test restore succeeded.
pub(crate) fn last_restore(context: &AlertContext<'_>, cluster: &Postgres) -> Panel {
    const TITLE: &str = "Last good restore";
    match (cluster.verify_schedule(), restore::last_success(context, cluster)) {
        (None, _) => Panel::unmeasured(TITLE, "Set backup.verify, so that a job tries a restore."),
        (_, None) => Panel::unmeasured(TITLE, NO_GATEWAY),
        (Some(cron), Some((scope, metric))) => {
            let age = format!("time() - max({})", scope.metric(metric));
            Panel::time(TITLE, age, backup::overdue_after(context, restore::OVERDUE, cron))
                .description("The time since a restore test succeeded.")
                .runbook(restore::OVERDUE)
        }
    }
}
