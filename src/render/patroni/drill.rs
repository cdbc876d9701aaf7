//! The inputs of the restore drill, under either manager.

use serde::Serialize;

use crate::blueprint::{Postgres, names, raw};

/// The data checks of a cluster, and the metrics that record the drill.
#[derive(Serialize)]
pub(crate) struct Drill {
    checks: Vec<DrillDataCheck>,
    metric_drill: &'static str,
    metric_duration: &'static str,
}

#[derive(Serialize)]
struct DrillDataCheck {
    name: String,
    database: String,
    sql: String,
}

impl Drill {
    pub(crate) fn new(cluster: &Postgres) -> Self {
        let check = |(name, check): (&raw::Name, &raw::DataCheck)| DrillDataCheck {
            name: name.to_string(),
            database: check
                .database
                .as_ref()
                .map_or_else(|| cluster.database.clone(), ToString::to_string),
            sql: check.sql.clone(),
        };
        let checks = cluster
            .spec
            .backup
            .iter()
            .flat_map(|backup| &backup.checks)
            .map(check)
            .collect();
        Self {
            checks,
            metric_drill: names::METRIC_DRILL,
            metric_duration: names::METRIC_DRILL_DURATION,
        }
    }

    pub(crate) fn remove_checks(&mut self) {
        self.checks.clear();
    }
}
