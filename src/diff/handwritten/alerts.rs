//! Finds the change that removes the last alert. Any other change to alert rules is a reload.

use serde_json::Value;

use super::environment::IndexedEnvironment;
use super::sides::ManifestObject;
use crate::diff::irreversible::NO_ALERT;
use crate::diff::{Risk, RiskRating};
use crate::knowledge::keys::has_word;
use crate::kubernetes::tree::ObjectTree;
use crate::scan::{FileSet, Kind};

/// A chart with one of these words in its name may bring alerts of its own.
const MONITORING_WORDS: &str = "grafana mimir monitoring prometheus victoria";

pub(super) fn lost_alerts_rating() -> RiskRating {
    RiskRating::new(Risk::Outage, NO_ALERT).by("keep the rules, or merge other alerts first")
}

pub(super) fn is_rule_file(name: &str, text: &str) -> bool {
    let read = FileSet::read([(name.to_owned(), text.to_owned())]);
    read.of(Kind::PrometheusRules).next().is_some()
}

fn has_alert(object: &Value) -> bool {
    let groups = object.at("spec.groups").items().iter();
    groups
        .flat_map(|group| group["rules"].items())
        .any(|rule| rule["alert"].is_set())
}

fn may_have_alert(object: &ManifestObject) -> bool {
    has_alert(&object.value) || object.chart_names.iter().any(|name| has_word(name, MONITORING_WORDS))
}

impl IndexedEnvironment<'_> {
    /// `new` is null if the object is removed.
    pub(super) fn rate_lost_alerts(&self, old: &Value, new: &Value) -> Option<RiskRating> {
        let is_last = has_alert(old) && !has_alert(new) && !self.keeps_alerts();
        is_last.then(lost_alerts_rating)
    }

    fn keeps_alerts(&self) -> bool {
        let mut objects = self.new.objects.values();
        *self
            .keeps_alerts
            .get_or_init(|| objects.any(|object| may_have_alert(object)))
    }
}
