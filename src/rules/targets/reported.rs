//! The causes of a missed target that other rules report at the field to change.

use std::collections::BTreeMap;

use crate::assess::derivation::Term;
use crate::assess::requirement::{RecoveryResource, Requirement};
use crate::assess::scenarios::{
    ALL_REGIONS_LOSS, BAD_DEPLOYMENT, DATA_CORRUPTION, DEPENDENCY_LOSS, FailureScenario, NETWORK_PARTITION, NODE_LOSS,
    POSTGRES_HOST, REDIS_PRIMARY, REGION_LOSS, ZONE_LOSS,
};
use crate::blueprint::ItemRef;
use crate::diagnostics::{Diagnostic, Place};
use crate::document::{Path, Step};
use crate::verdict::model::{Figure, Row, Scenario, Target};

/// The steps of the assessment that some rules' findings explain. An empty list matches everything.
struct Coverage {
    rules: &'static [&'static str],
    /// The last key of the finding's place.
    keys: &'static [&'static str],
    scenarios: &'static [FailureScenario],
    /// A step's id, or one of its inputs below its service or store.
    steps: &'static [&'static str],
}

const CAUSES: &[Coverage] = &[
    Coverage {
        rules: &["RB008", "PG028"],
        keys: &[],
        scenarios: &[REGION_LOSS],
        steps: &[],
    },
    Coverage {
        rules: &["K8024"],
        keys: &["zones"],
        scenarios: &[ZONE_LOSS],
        steps: &[],
    },
    Coverage {
        rules: &["K8024"],
        keys: &["min"],
        scenarios: &[],
        steps: &["replicas.min"],
    },
    Coverage {
        rules: &["K8024"],
        keys: &["zone"],
        scenarios: &[ZONE_LOSS],
        steps: &["replicas.min"],
    },
    Coverage {
        rules: &["K8024"],
        keys: &["members", "hosts"],
        scenarios: &[],
        steps: &["members", "hosts", "router.hosts", "crash-recovery"],
    },
    Coverage {
        rules: &["K8024"],
        keys: &["members", "hosts"],
        scenarios: &[NODE_LOSS, ZONE_LOSS, POSTGRES_HOST, NETWORK_PARTITION],
        steps: &["archive", "no-backup"],
    },
    Coverage {
        rules: &["K8024"],
        keys: &["replicas"],
        scenarios: &[],
        steps: &["pool"],
    },
    Coverage {
        rules: &["K8024"],
        keys: &["replicasPerShard"],
        scenarios: &[NODE_LOSS, ZONE_LOSS, REDIS_PRIMARY, NETWORK_PARTITION],
        steps: &[],
    },
    Coverage {
        rules: &["K8013"],
        keys: &[],
        scenarios: &[ZONE_LOSS],
        steps: &["replicas.min"],
    },
    Coverage {
        rules: &["K8025"],
        keys: &[],
        scenarios: &[NODE_LOSS],
        steps: &["replicas.min"],
    },
    Coverage {
        rules: &["K8022"],
        keys: &[],
        scenarios: &[],
        steps: &["toleration"],
    },
    Coverage {
        rules: &["PG005"],
        keys: &[],
        scenarios: &[],
        steps: &["consensus.members", "consensus.hosts"],
    },
    Coverage {
        rules: &["PG008"],
        keys: &[],
        scenarios: &[],
        steps: &["members", "hosts"],
    },
    Coverage {
        rules: &["PG102", "RD005", "RD007"],
        keys: &[],
        scenarios: &[ZONE_LOSS],
        steps: &["repair", "archive", "snapshot", "no-backup"],
    },
    Coverage {
        rules: &["PG006", "PG009", "PG013"],
        keys: &[],
        scenarios: &[],
        steps: &["unpublished", "unflushed", "failover.maximumLag"],
    },
    Coverage {
        rules: &["PG015"],
        keys: &[],
        scenarios: &[],
        steps: &["archive"],
    },
    Coverage {
        rules: &["PG033", "PG038"],
        keys: &[],
        scenarios: &[REGION_LOSS],
        steps: &["region-lag"],
    },
    Coverage {
        rules: &["PG035"],
        keys: &[],
        scenarios: &[],
        steps: &["lease"],
    },
    Coverage {
        rules: &["PG039"],
        keys: &[],
        scenarios: &[],
        steps: &["router"],
    },
    Coverage {
        rules: &["BK003", "RD020"],
        keys: &[],
        scenarios: &[],
        steps: &["snapshot"],
    },
    Coverage {
        rules: &["BK004"],
        keys: &[],
        scenarios: &[REGION_LOSS, ZONE_LOSS],
        steps: &["no-backup"],
    },
    Coverage {
        rules: &["BK016"],
        keys: &[],
        scenarios: &[],
        steps: &[
            "data.size",
            "data.restoreThroughput",
            "data.walPerHour",
            "data.replayThroughput",
        ],
    },
    Coverage {
        rules: &["BK170"],
        keys: &[],
        scenarios: &[DATA_CORRUPTION],
        steps: &["no-backup"],
    },
    Coverage {
        rules: &["BK171"],
        keys: &[],
        scenarios: &[REGION_LOSS, ALL_REGIONS_LOSS],
        steps: &["no-backup"],
    },
    Coverage {
        rules: &["BK172"],
        keys: &[],
        scenarios: &[],
        steps: &["copy", "replication", "bucket-replication"],
    },
    Coverage {
        rules: &["BK025"],
        keys: &[],
        scenarios: &[],
        steps: &["no-backup"],
    },
    Coverage {
        rules: &["RD009"],
        keys: &[],
        scenarios: &[],
        steps: &["minReplicasToWrite"],
    },
    Coverage {
        rules: &["RD010"],
        keys: &[],
        scenarios: &[],
        steps: &[
            "redis-lag",
            "snapshot",
            "dropped-writes",
            "no-backup",
            "provider-loss",
            "provider-backup-age",
            "daily-snapshot",
        ],
    },
    Coverage {
        rules: &["RD023"],
        keys: &[],
        scenarios: &[REDIS_PRIMARY],
        steps: &["snapshot"],
    },
    Coverage {
        rules: &["RD011"],
        keys: &[],
        scenarios: &[],
        steps: &["node-timeout"],
    },
    Coverage {
        rules: &["DN009"],
        keys: &[],
        scenarios: &[],
        steps: &["dns-check", "dns-ttl"],
    },
    Coverage {
        rules: &["RT017"],
        keys: &[],
        scenarios: &[DEPENDENCY_LOSS],
        steps: &["timeout"],
    },
    Coverage {
        rules: &["TG011"],
        keys: &[],
        scenarios: &[DEPENDENCY_LOSS],
        steps: &["provider-repair"],
    },
    Coverage {
        rules: &["AL008"],
        keys: &[],
        scenarios: &[BAD_DEPLOYMENT],
        steps: &["notice"],
    },
    Coverage {
        rules: &["AL013"],
        keys: &[],
        scenarios: &[REGION_LOSS],
        steps: &["notice"],
    },
    Coverage {
        rules: &["AL014"],
        keys: &["regionFailover"],
        scenarios: &[REGION_LOSS],
        steps: &["respond", "decide.lost"],
    },
    Coverage {
        rules: &["AL014"],
        keys: &["restore"],
        scenarios: &[DATA_CORRUPTION],
        steps: &["respond", "decide"],
    },
    Coverage {
        rules: &["AL018"],
        keys: &[],
        scenarios: &[],
        steps: &["notice"],
    },
];

/// The rules that report a lost or unknown resource, and the scenarios in which they do. An empty list matches all.
const NEEDS: &[(RecoveryResource, &[&str], &[FailureScenario])] = &[
    (RecoveryResource::Capacity, &["K8013", "K8014"], &[NODE_LOSS, ZONE_LOSS]),
    (RecoveryResource::Capacity, &["PG032"], &[]),
    (RecoveryResource::Readiness, &["K8017", "K8018", "K8019"], &[]),
    (RecoveryResource::Images, &["BK173", "BK174", "RB011"], &[]),
    (RecoveryResource::Secrets, &["BK173", "BK174"], &[]),
    (
        RecoveryResource::ControlPlane,
        &["DN005", "DN014", "BK173", "BK174"],
        &[],
    ),
    (RecoveryResource::Backup, &["BK025", "PG014", "PG042", "RD021"], &[]),
    (
        RecoveryResource::Backup,
        &["BK015", "BK105", "BK140", "BK170"],
        &[DATA_CORRUPTION],
    ),
    (
        RecoveryResource::Backup,
        &["BK004", "BK171"],
        &[ZONE_LOSS, REGION_LOSS, ALL_REGIONS_LOSS],
    ),
    (RecoveryResource::Backup, &["RD023"], &[REDIS_PRIMARY]),
    (RecoveryResource::Volume, &["PG104"], &[]),
    (RecoveryResource::Standby, &["PG027", "PG028", "PG030"], &[REGION_LOSS]),
];

/// The rule that reports missing response and decision times.
const UNTIMED: &str = "RB001";

/// One figure of the assessment that has a target.
#[derive(Clone, Copy)]
pub(crate) struct TargetedFigure<'a> {
    pub scenario: &'a Scenario,
    pub row: &'a Row,
    /// `outage` or `loss`.
    pub name: &'static str,
    pub figure: &'a Figure,
    pub target: &'a Target,
}

impl TargetedFigure<'_> {
    /// For example, "the RTO of 15 min".
    pub(crate) fn describe_target(&self) -> String {
        format!(
            "the {} of {}",
            if self.name == "loss" { "RPO" } else { "RTO" },
            self.target.seconds
        )
    }

    /// Whether its scenario is in a list. An empty list matches all.
    fn is_in(&self, scenarios: &[FailureScenario]) -> bool {
        scenarios.is_empty() || scenarios.iter().any(|failure| failure.id == self.scenario.id)
    }
}

/// The scenarios and steps that one finding explains.
struct ReportedCause<'a> {
    coverage: &'static Coverage,
    /// The targets that the finding shows.
    targets: Vec<&'a Path>,
}

/// The causes in the findings of the other rules, before levels and waivers apply.
#[derive(Default)]
pub(crate) struct ReportedCauses<'a> {
    /// By item, such as `postgres.main`. Those of the whole system have an empty key.
    causes: BTreeMap<String, Vec<ReportedCause<'a>>>,
    /// The scenarios in which a finding reports a resource, by resource and by each entry that it shows.
    needs: BTreeMap<(RecoveryResource, String), Vec<&'static [FailureScenario]>>,
    /// The fields that a finding asks for.
    fields: Vec<String>,
}

fn column_matches(column: &[&str], word: &str) -> bool {
    column.is_empty() || column.contains(&word)
}

fn path_keys(path: &Path) -> impl Iterator<Item = &str> {
    path.steps().iter().filter_map(|step| {
        if let Step::Key(key) = step {
            Some(key.as_str())
        } else {
            None
        }
    })
}

/// The service, store or external service that a field belongs to. A target belongs to none.
fn owning_item(path: &Path) -> Option<String> {
    let mut keys = path_keys(path);
    let item = ItemRef::in_section(keys.next()?, keys.next()?)?;
    match item {
        ItemRef::Service(_) | ItemRef::Postgres(_) | ItemRef::Redis(_) | ItemRef::Storage(_) | ItemRef::External(_) => {
            (keys.next() != Some("objectives")).then(|| item.to_string())
        }
        ItemRef::Store(_) | ItemRef::Broker(_) | ItemRef::Backup(_) | ItemRef::Platform(_) => None,
    }
}

/// The entry that a field lies in, such as `postgres.main` or `sources.keys`.
fn section_entry(path: &Path) -> String {
    path_keys(path).take(2).collect::<Vec<_>>().join(".")
}

fn finding_paths(finding: &Diagnostic) -> impl Iterator<Item = &Path> {
    [&finding.primary]
        .into_iter()
        .chain(&finding.related)
        .filter_map(|label| match &label.place {
            Place::Value(path) | Place::Key(path) => Some(path),
            Place::Span(_) => None,
        })
}

impl<'a> ReportedCauses<'a> {
    pub(crate) fn new(findings: impl Iterator<Item = &'a Diagnostic>) -> Self {
        let mut all = Self::default();
        for finding in findings {
            if finding.id == UNTIMED {
                all.fields.extend(finding_paths(finding).map(ToString::to_string));
            }
            for (resource, _, scenarios) in NEEDS.iter().filter(|(_, rules, _)| rules.contains(&&*finding.id)) {
                for path in finding_paths(finding) {
                    all.needs
                        .entry((*resource, section_entry(path)))
                        .or_default()
                        .push(scenarios);
                }
            }
            let key = finding_paths(finding)
                .next()
                .and_then(|path| path_keys(path).last())
                .unwrap_or_default();
            for coverage in CAUSES
                .iter()
                .filter(|it| it.rules.contains(&&*finding.id) && column_matches(it.keys, key))
            {
                let targets = finding_paths(finding)
                    .filter(|path| matches!(path_keys(path).last(), Some("rto" | "rpo")))
                    .collect();
                let item = finding_paths(finding).find_map(owning_item).unwrap_or_default();
                all.causes
                    .entry(item)
                    .or_default()
                    .push(ReportedCause { coverage, targets });
            }
        }
        all
    }

    /// Whether a finding explains a step. One about another target counts only if the step is the main cause of this
    /// miss too.
    pub(crate) fn explains(&self, judged: TargetedFigure<'_>, step: &Term, is_main: bool) -> bool {
        let prefix = format!("{}.", step.item);
        let fields = step.inputs.iter().map(|input| &input.field).chain(&step.missing);
        let names: Vec<&str> = fields
            .filter_map(|field| field.strip_prefix(prefix.as_str()))
            .chain([step.id.as_str()])
            .collect();
        let items = ["", step.item.as_str()].into_iter().chain(judged.row.of.as_deref());
        items.filter_map(|item| self.causes.get(item)).flatten().any(|cause| {
            let Coverage { scenarios, steps, .. } = cause.coverage;
            judged.is_in(scenarios)
                && names.iter().any(|name| column_matches(steps, name))
                && (is_main || cause.targets.is_empty() || cause.targets.contains(&&judged.target.at))
        })
    }

    /// Whether a finding reports a need of a step.
    pub(crate) fn explains_need(&self, judged: TargetedFigure<'_>, step: &Term, need: &Requirement) -> bool {
        // The finding on a registry shows the lost region, while the need stands at the region that pulls.
        let lost = judged
            .row
            .of
            .as_ref()
            .filter(|_| need.resource == RecoveryResource::Images);
        let entries = lost
            .map(|region| format!("regions.{region}"))
            .into_iter()
            .chain([section_entry(&need.at)]);
        let mut reported = entries
            .filter_map(|entry| self.needs.get(&(need.resource, entry)))
            .flatten();
        // `CAUSES` already says which findings mean too few copies of a store.
        let is_copy = matches!(need.resource, RecoveryResource::Backup | RecoveryResource::Standby);
        reported.any(|scenarios| judged.is_in(scenarios))
            || self.fields.contains(&need.field)
            || is_copy && self.explains(judged, step, true)
    }

    /// The missing fields of a figure that neither a finding nor an unknown need asks for.
    pub(crate) fn unreported_fields<'j>(&self, judged: TargetedFigure<'j>) -> Vec<&'j str> {
        let steps = judged
            .figure
            .derivation
            .counted_steps()
            .filter(|step| !step.missing.is_empty() && !self.explains(judged, step, true));
        let times = steps.flat_map(|step| {
            step.missing
                .iter()
                .filter(|field| !step.needs.iter().any(|need| need.is_unmet() && need.field == **field))
        });
        times
            .filter(|field| !self.fields.contains(field))
            .map(String::as_str)
            .collect()
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn every_listed_rule_exists() {
        let of_needs = super::NEEDS.iter().flat_map(|(_, rules, _)| *rules);
        for id in super::CAUSES.iter().flat_map(|coverage| coverage.rules).chain(of_needs) {
            assert!(crate::rules::find(id).is_some(), "{id}");
        }
    }
}
