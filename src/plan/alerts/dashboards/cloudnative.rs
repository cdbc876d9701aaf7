//! Panels about a PostgreSQL cluster under CloudNativePG. They have the titles of their counterparts under Patroni.

use super::panel::{Goal, OTHER_ROLE, Panel, PanelUnit};
use super::{recovery, region};
use crate::plan::alerts::cloudnative::{
    BACKUP_OVERDUE, IN_RECOVERY, LAG, LAST_BACKUP, MonitoredCnpg, OPERATOR_PODS, RECEIVES, REPLICA_MODE, UP,
    allowed_lag, backup_age_limit,
};
use crate::plan::alerts::{compliance, replay};

/// Whether the cluster is ready for a failover or a restore.
pub(super) fn readiness_panels(cluster: &MonitoredCnpg<'_>) -> Vec<Panel> {
    let context = &cluster.context;
    let mut panels = member_panels(cluster);
    panels.extend(region::placement_panels(
        context,
        &cluster.metric(UP),
        true,
        &region::zone_names(context),
        cluster.scope.instance_count(),
    ));
    panels.extend(standby_panels(cluster));
    panels.extend(region_panels(cluster));
    panels.extend(cluster.spec.has_standbys(context.region).then(|| {
        Panel::yes_no(
            "Replay runs",
            format!("max({}) == bool 0", cluster.metric(replay::CNPG_METRIC)),
        )
        .description("No: a standby has paused its replay. Do not promote it.")
        .runbook(replay::PAUSED)
    }));
    let objectives = compliance::cnpg_objectives(cluster);
    panels.extend(
        objectives
            .iter()
            .map(|objective| in_writer_region(cluster, recovery::loss_panel(objective))),
    );
    panels.extend(backup_panels(cluster));
    panels
}

/// The recovery objectives beside their measurements.
pub(super) fn objective_panels(cluster: &MonitoredCnpg<'_>) -> Vec<Panel> {
    let objectives = compliance::cnpg_objectives(cluster);
    recovery::objective_panels(&cluster.context, cluster.spec, &objectives, |panel| {
        in_writer_region(cluster, panel)
    })
}

/// Only the region that writes has this value. The tile follows a promotion without a new render.
fn in_writer_region(cluster: &MonitoredCnpg<'_>, mut panel: Panel) -> Panel {
    if cluster.spec.spec.cross_region.is_some() && !matches!(panel.goal, Goal::Unmeasured) {
        panel.expr = format!(
            "{OTHER_ROLE} * (max({}) == 1) or on () ({})",
            cluster.metric(REPLICA_MODE),
            panel.expr
        );
        panel.other_role = Some("standby");
    }
    panel
}

fn member_panels(cluster: &MonitoredCnpg<'_>) -> Vec<Panel> {
    let declared = cluster.scope.instance_count();
    let primaries = format!("sum({} == bool 0)", cluster.per_instance(IN_RECOVERY));
    let leaders = Panel::new("Leaders (of 1)", primaries, PanelUnit::Number, Goal::Exactly(1))
        .description("The members that take writes.")
        .runbook("PostgresLeaderMissing");
    vec![
        in_writer_region(cluster, leaders),
        Panel::yes_no(
            "Failover enabled",
            format!("min({}) > bool 0", cluster.operator_scope().metric(OPERATOR_PODS)),
        )
        .description("No: the operator or its plugin has no pod.")
        .runbook("PostgresOperatorDown"),
        Panel::count(
            "Servers up",
            format!("sum({})", cluster.per_instance(UP)),
            declared,
            declared.min(2),
        )
        .description("A failover needs a second server.")
        .runbook("PostgresServerDown"),
    ]
}

fn standby_panels(cluster: &MonitoredCnpg<'_>) -> Vec<Panel> {
    let spec = &cluster.spec.spec;
    let local = cluster.scope.instance_count().saturating_sub(1);
    if local == 0 {
        return Vec::new();
    }
    let needed = if spec.replication().is_synchronous() {
        spec.synchronous_nodes as usize
    } else {
        1
    };
    let streaming = Panel::count(
        "Standbys streaming",
        format!("sum({})", cluster.per_instance(RECEIVES)),
        local,
        needed,
    )
    .description("The standbys in this region. Red: too few for a failover, or to confirm commits.")
    .runbook("PostgresStandbysMissing");
    // The primary and a standby that is cut off both report 0.
    let worst = format!(
        "max({} and on (pod) {} == 1)",
        cluster.metric(LAG),
        cluster.metric(RECEIVES)
    );
    let lag = Panel::time("Replay lag", worst, allowed_lag(cluster).1)
        .description("The slowest standby that streams.")
        .runbook("ReplicationLag");
    let kept = cluster.metric("cnpg_pg_replication_slots_pg_wal_lsn_diff");
    let kept = format!("max by (slot_name) ({kept})");
    let behind = Panel::new("WAL behind", kept, PanelUnit::Bytes, Goal::None)
        .description("The WAL that is retained for each standby.")
        .runbook("PostgresSlotInactive");
    vec![
        in_writer_region(cluster, streaming),
        lag.history_graph(),
        lag,
        behind.by_label("slot_name").history_graph(),
    ]
}

fn region_panels(cluster: &MonitoredCnpg<'_>) -> Vec<Panel> {
    let others = cluster
        .spec
        .spec
        .cross_region
        .as_ref()
        .map_or(0, |cross| cross.to.len());
    if others == 0 {
        return Vec::new();
    }
    let count = format!(
        "count({}) or 0 * count({})",
        cluster.region_streams(),
        cluster.metric(UP)
    );
    let streaming = Panel::count("Regions streaming", count, others, others)
        .description("The standby regions that receive WAL from this one.")
        .runbook("CrossRegionReplicationLag");
    let [mode, receives] = [REPLICA_MODE, RECEIVES].map(|metric| cluster.metric(metric));
    let follows = format!("{OTHER_ROLE} * (max({mode}) == bool 0) < 0 or min({receives})");
    let follows = Panel::yes_no("Follows the primary region", follows)
        .description("No: this region is cut off, or one of its members receives no WAL.")
        .runbook("StandbyRegionCutOff");
    vec![
        in_writer_region(cluster, streaming),
        Panel {
            other_role: Some("primary"),
            ..follows
        },
    ]
}

fn backup_panels(cluster: &MonitoredCnpg<'_>) -> Vec<Panel> {
    const TITLE: &str = "Last good backup";
    let Some(spec) = &cluster.spec.spec.backup else {
        return vec![Panel::unmeasured(
            TITLE,
            "The blueprint declares no backup of this cluster.",
        )];
    };
    let age = format!("time() - max({} > 0)", cluster.metric(LAST_BACKUP));
    let (limit, _) = backup_age_limit(cluster, spec);
    let last = Panel::time(TITLE, age, limit)
        .description("The age of the newest backup in this region's archive. NO DATA: it may have none.")
        .runbook(BACKUP_OVERDUE);
    vec![
        last,
        in_writer_region(cluster, recovery::last_restore(&cluster.context, cluster.spec)),
    ]
}
