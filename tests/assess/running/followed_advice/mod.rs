//! Following the advice of `assess --from` never makes a verdict worse. `HAGEN_SEEDS=0..20` tries more systems.

mod systems;

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};

use super::first_screen::stateful_set;
use super::{TARGETS, assess_dump, with_dump};
use crate::assess::properties::generator::{Dice, runs_all_generated, seeds};
use crate::assess::{list, standing};
use systems::{Feature, HOSTNAME, Program, Spread, Storage, System, Workload, ZONE, pick};

const SYSTEMS_PER_SEED: usize = 8;
/// From the best to the worst.
const VERDICTS: [&str; 4] = ["holds", "holds-if", "unknown", "fails"];

/// The workload after the edit that `fix` describes. `None` for a fix that the generator cannot follow, such as a
/// migration or a measurement.
fn follow(fix: &str, before: &Workload, dice: &mut Dice) -> Option<Workload> {
    let says = |beginnings: &[&str]| beginnings.iter().any(|start| fix.starts_with(start));
    // A reader may choose any constraint that the text allows.
    let spread = if fix.contains("`nodeTaintsPolicy: Honor`") {
        pick(dice, &[Spread::Soft, Spread::HardOverLiveNodes])
    } else {
        pick(dice, &[Spread::Soft, Spread::Hard])
    };
    let or_spread = |present| if present == Spread::None { spread } else { present };

    let mut after = before.clone();
    if says(&["spread the pods by `kubernetes.io/hostname`"]) {
        after.over_nodes = or_spread(before.over_nodes);
    } else if says(&[
        "spread the pods by `topology.kubernetes.io/zone`",
        "spread its pods and volumes",
    ]) {
        after.over_zones = or_spread(before.over_zones);
    } else if says(&["run two or more pods", "run a second pod"]) && before.storage != Storage::ReadWriteOnce {
        after.replicas = before.replicas.max(2);
        after.over_zones = or_spread(before.over_zones);
    } else if says(&[
        "run 3 instances",
        "run 3 pods, one in each zone",
        "run replicated instances in 3 zones",
    ]) {
        after.replicas = 3;
        after.over_zones = or_spread(before.over_zones);
        after
            .features
            .extend(fix.contains("sync").then_some(Feature::Synchronous));
    } else if says(&["set topologyKey: topology.kubernetes.io/zone"]) {
        after.over_zones = if fix.contains("required") {
            Spread::AntiAffinity
        } else {
            Spread::Soft
        };
    } else if says(&["set method: any and number: 1, with 3 instances"]) {
        after.replicas = 3;
        after.features.insert(Feature::Synchronous);
    } else if says(&["set `nodeTaintsPolicy: Honor`"]) {
        for constraint in [&mut after.over_zones, &mut after.over_nodes] {
            if *constraint == Spread::Hard {
                *constraint = Spread::HardOverLiveNodes;
            }
        }
    } else if says(&["mount a PVC"]) && before.program != Program::CloudNativePg {
        after.storage = Storage::ForEachPod;
    } else if says(&["use a ReadWriteMany volume"]) {
        after.storage = Storage::ReadWriteMany;
        after
            .features
            .extend(fix.contains("`scope: region`").then_some(Feature::StatedScope));
    } else if says(&["add a liveness probe"]) {
        after.features.insert(Feature::LivenessProbe);
    } else if says(&["let the rollout stop an old pod first"]) {
        after.features.insert(Feature::Recreate);
    } else if says(&[
        "back it up",
        "add a dump CronJob or a Velero Schedule",
        "archive to an ObjectStore",
    ]) {
        after.features.insert(Feature::Backup);
    } else {
        return None;
    }
    Some(after)
}

fn assess_system(system: &System, objectives: &str) -> Value {
    let shell = with_dump(&system.to_yaml());
    shell.write("overlay.yaml", &system.overlay());
    assess_dump(&shell, &format!("{objectives} --overlay overlay.yaml"))
}

fn bare_name(item: &Value) -> &str {
    item.as_str().unwrap().split_once('.').unwrap().1
}

/// The position in `VERDICTS` of each item's verdict in each scenario, which is the worse of its outage and its loss.
fn rank_verdicts(report: &Value) -> BTreeMap<(&str, &str), usize> {
    let mut ranks = BTreeMap::new();
    for scenario in list(&report["scenarios"]) {
        for row in list(&scenario["rows"]) {
            let rank = rank_figure(&row["outage"]).max(rank_figure(&row["loss"]));
            for item in list(&row["items"]) {
                let worst = ranks
                    .entry((scenario["id"].as_str().unwrap(), bare_name(item)))
                    .or_default();
                *worst = rank.max(*worst);
            }
        }
    }
    ranks
}

fn rank_figure(figure: &Value) -> usize {
    let verdict = match figure["verdict"].as_str() {
        None | Some("no-target") => "holds",
        Some("unknown") if !list(&figure["conditions"]).is_empty() => "holds-if",
        Some(verdict) => verdict,
    };
    VERDICTS.iter().position(|known| *known == verdict).unwrap()
}

/// Each fix of a report, with the name of the workload that it is for.
fn list_fixes(report: &Value) -> BTreeSet<(&str, &str)> {
    let mut fixes = BTreeSet::new();
    for finding in list(&report["running"]["findings"]) {
        if let Some(fix) = finding["fix"].as_str() {
            fixes.extend(list(&finding["items"]).iter().map(|item| (bare_name(item), fix)));
        }
    }
    fixes
}

#[derive(Default)]
struct AdviceTally {
    followed: Vec<String>,
    /// The number of edits that improved a verdict.
    helpful: usize,
    violations: Vec<String>,
}

impl AdviceTally {
    fn add_violation(&mut self, description: &str, before: &System, after: &System) {
        let stem = format!("{}/advice-{}", env!("CARGO_TARGET_TMPDIR"), self.violations.len());
        std::fs::write(format!("{stem}-before.yaml"), before.to_yaml()).unwrap();
        std::fs::write(format!("{stem}-after.yaml"), after.to_yaml()).unwrap();
        std::fs::write(format!("{stem}-overlay.yaml"), after.overlay()).unwrap();
        self.violations.push(format!("{description}\n    {stem}-*.yaml"));
    }

    fn follow_each_fix(&mut self, system: &System, dice: &mut Dice) {
        let objectives = pick(dice, &[TARGETS, "--rto 5m --rpo 5m", "--rto 4h --rpo 24h"]);
        let report = assess_system(system, objectives);
        let old_ranks = rank_verdicts(&report);

        for (name, fix) in list_fixes(&report) {
            let at = system.workloads.iter().position(|it| it.name == name).expect(name);
            let Some(edited) = follow(fix, &system.workloads[at], dice) else {
                continue;
            };
            let mut changed = system.clone();
            changed.workloads[at] = edited;
            let advice = format!("{name}: \"{fix}\" ({objectives})");
            if changed == *system {
                self.add_violation(&format!("{advice} is followed already"), system, &changed);
                continue;
            }

            let new_report = assess_system(&changed, objectives);
            let mut is_helpful = false;
            let mut worse = Vec::new();
            for (key @ (scenario, item), new) in rank_verdicts(&new_report) {
                let old = old_ranks.get(&key).copied().unwrap_or_default();
                is_helpful |= new < old;
                if new > old {
                    worse.push(format!(
                        "{scenario} of {item} from {} to {}",
                        VERDICTS[old], VERDICTS[new]
                    ));
                }
            }
            if !worse.is_empty() {
                self.add_violation(&format!("{advice} turns {}", worse.join(", ")), system, &changed);
            }
            self.helpful += usize::from(is_helpful);
            self.followed.push(fix.to_owned());
        }
    }
}

#[test]
fn following_the_advice_never_makes_a_verdict_worse() {
    let mut tally = AdviceTally::default();
    // The sample is the first systems, because following a fix rolls the dice too.
    let systems = if runs_all_generated() { SYSTEMS_PER_SEED } else { 2 };
    for seed in seeds() {
        let mut dice = Dice(seed);
        for _ in 0..systems {
            tally.follow_each_fix(&System::generate(&mut dice), &mut dice);
        }
    }

    let kinds = BTreeSet::from_iter(&tally.followed);
    println!(
        "{} edits, of which {} helped: {kinds:#?}",
        tally.followed.len(),
        tally.helpful
    );
    assert!(tally.violations.is_empty(), "{}", tally.violations.join("\n"));
    // A reworded fix that `follow` no longer recognises must not leave the property without cases.
    if runs_all_generated() {
        assert!(tally.followed.len() >= 20 && tally.helpful >= 10 && kinds.len() >= 6);
    } else {
        assert!(tally.helpful > 0);
    }
}

/// Three pods with a hard topology spread constraint for each key.
fn spread_set(image: &str, directory: &str, keys: &[&str]) -> Value {
    let mut set = stateful_set("db", image, directory);
    let selector = set["spec"]["selector"].clone();
    let constraint = |key| {
        json!({
            "maxSkew": 1,
            "topologyKey": key,
            "whenUnsatisfiable": "DoNotSchedule",
            "labelSelector": selector,
        })
    };
    set["spec"]["replicas"] = 3.into();
    set["spec"]["template"]["spec"]["topologySpreadConstraints"] = keys.iter().map(constraint).collect();
    set
}

#[test]
fn a_spread_that_the_zones_imply_is_not_advised_and_changes_nothing() {
    for keys in [&[ZONE][..], &[ZONE, HOSTNAME]] {
        let set = spread_set("apache/kafka:4.0.0", "/var/lib/kafka/data", keys);
        let report = assess_dump(&with_dump(&set.to_string()), TARGETS);
        assert_eq!(standing(&report, "node-loss"), "holds-if", "{keys:?}");
        let fixes = list_fixes(&report);
        assert!(fixes.iter().all(|(_, fix)| !fix.contains("spread")), "{fixes:?}");
    }
}

#[test]
fn a_file_server_does_not_gather_the_pods_but_may_be_lost_with_a_zone() {
    let mut set = spread_set("etcd:v3.6.4", "/var/lib/etcd", &[ZONE]);
    let pod = &mut set["spec"]["template"]["spec"];
    pod["containers"][0]["env"] = json!([{"name": "ETCD_DISCOVERY_SRV", "value": "db"}]);
    pod["volumes"] = json!([{"name": "snapshots", "nfs": {"server": "files", "path": "/"}}]);
    let report = assess_dump(&with_dump(&set.to_string()), TARGETS);
    assert_eq!(standing(&report, "node-loss"), "holds");
    assert_eq!(standing(&report, "zone-loss"), "unknown");
}
