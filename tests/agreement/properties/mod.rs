//! One system has one verdict, whatever form it has. `HAGEN_SEEDS=0..20` tries more systems.

mod clusters;
mod datastores;

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};

use super::{Passes, answer, documents, item_results, list_figures};
use crate::assess::properties::generator::{Dice, merge_into, sample_generated, seeds};
use crate::support::Shell;
use clusters::{Cluster, Fault, pick};
use datastores::Datastore;

const SCENARIOS: [&str; 3] = ["node-loss", "zone-loss", "data-corruption"];

type Results = BTreeMap<(String, String), Passes>;

fn generate(count: usize, dice: &mut Dice) -> Vec<Cluster> {
    (0..count).map(|number| Cluster::new(number, dice)).collect()
}

fn with_clusters(clusters: &[Cluster]) -> Shell {
    let shell = Shell::empty();
    shell.write("dump.yaml", &documents(clusters.iter().flat_map(Cluster::objects)));
    shell
}

fn assess_file(shell: &Shell, file: &str, objectives: &str) -> Results {
    item_results(&answer(shell, &format!("assess --from {file} {objectives}")))
}

fn take_over(shell: &Shell, objectives: &str) {
    shell
        .run(&format!("import dump.yaml --managed {objectives} -o b.yaml"))
        .exits(0)
        .lacks("stays in `stores`");
}

fn result(results: &Results, scenario: &str, cluster: &Cluster) -> Passes {
    results[&(scenario.to_owned(), cluster.name.clone())]
}

#[test]
fn importing_or_rendering_never_turns_a_verdict() {
    let mut seen = BTreeSet::new();
    for seed in seeds() {
        let mut dice = Dice(seed);
        let clusters = sample_generated(generate(6, &mut dice), 3);
        let objectives = pick(
            &mut dice,
            &["--rto 30m --rpo 5m", "--rto 1h --rpo 5m", "--rto 1h --rpo 10m"],
        );
        let shell = with_clusters(&clusters);
        let manifests = assess_file(&shell, "dump.yaml", objectives);

        take_over(&shell, objectives);
        let imported = item_results(&answer(&shell, "assess b.yaml"));
        shell.write("rendered.yaml", &shell.run("render b.yaml --stdout").exits(0).out);
        let rendered = assess_file(&shell, "rendered.yaml", objectives);

        for cluster in &clusters {
            for scenario in SCENARIOS {
                let all = [&manifests, &imported, &rendered].map(|results| result(results, scenario, cluster));
                let is_turned = all.iter().any(|it| it.is_pass()) && all.contains(&Passes::No);
                assert!(
                    !is_turned,
                    "seed {seed}, {objectives}, {scenario}: {all:?} for {cluster:?}"
                );
                seen.insert(all[0].is_pass());
            }
        }
    }
    assert_eq!(seen.len(), 2, "the systems must both pass and fail");
}

/// The result of the outage and of the data loss of one item.
fn figure_results(report: &Value, scenario: &str, name: &str) -> [Option<Passes>; 2] {
    let all = report["scenarios"].as_array().unwrap();
    let rows = &all.iter().find(|known| known["id"] == scenario).unwrap()["rows"];
    let has_item = |row: &&Value| {
        let mut items = row["items"].as_array().unwrap().iter();
        items.any(|item| item.as_str().unwrap().split_once('.').unwrap().1 == name)
    };
    let rows = Vec::from_iter(rows.as_array().unwrap().iter().filter(has_item));
    assert!(!rows.is_empty(), "{scenario} has no row for {name}");
    ["outage", "loss"].map(|figure| rows.iter().filter_map(|row| Passes::of(&row[figure])).max())
}

#[test]
fn rendering_a_datastore_never_turns_its_verdict_or_that_of_its_client() {
    let mut seen = BTreeSet::new();
    for seed in seeds() {
        let dice = &mut Dice(seed);
        let mut all = Vec::new();
        for topology in ["standalone", "sentinel", "cluster"] {
            all.push(Datastore::redis(topology.to_owned(), topology, dice));
        }
        for manager in ["patroni", "cloudnative-pg"] {
            all.push(Datastore::postgres(format!("one-{manager}"), manager, 1, dice));
            let members = pick(dice, &[2, 3]);
            all.push(Datastore::postgres(format!("all-{manager}"), manager, members, dice));
        }
        let all = sample_generated(all, 6);
        let rto = pick(dice, &["5m", "30m", "2h"]);
        let rpo = pick(dice, &["0s", "1m", "10m", "2h"]);

        let shell = Shell::empty();
        shell.write("b.yaml", &documents([datastores::blueprint(&all, rto, rpo)]));
        shell.write("dump.yaml", &shell.run("render b.yaml --stdout").exits(0).out);
        let written = answer(&shell, "assess b.yaml");
        let rendered = answer(&shell, &format!("assess --from dump.yaml --rto {rto} --rpo {rpo}"));

        for datastore in &all {
            let names = [
                (datastore.name.clone(), datastore.rendered_name()),
                (datastore.client(), datastore.client()),
            ];
            for ((name, rendered_name), scenario) in names.iter().flat_map(|it| SCENARIOS.map(|id| (it, id))) {
                let before = figure_results(&written, scenario, name);
                let after = figure_results(&rendered, scenario, rendered_name);
                for pair in before.into_iter().zip(after).map(<[_; 2]>::from) {
                    let passes = pair.iter().flatten().any(|it| it.is_pass());
                    assert!(
                        !(passes && pair.contains(&Some(Passes::No))),
                        "seed {seed}, RTO {rto}, RPO {rpo}, {scenario} of {name}: {before:?} to {after:?} for \
                         {datastore:?}"
                    );
                    seen.extend(pair[0].map(Passes::is_pass));
                }
            }
        }
    }
    assert_eq!(seen.len(), 2, "the systems must both pass and fail");
}

#[test]
fn no_pass_relies_on_what_check_reports_as_an_error() {
    // An archive is shared only if two Clusters have that fault.
    const FAULTS: [(Fault, &str, &str); 8] = [
        (Fault::SharedArchive, "BK133", "data-corruption"),
        (Fault::SharedArchive, "BK133", "data-corruption"),
        (Fault::ImpossibleHour, "BK132", "data-corruption"),
        (Fault::ImpossibleDate, "BK132", "data-corruption"),
        (Fault::MissingSeconds, "BK132", "data-corruption"),
        (Fault::FiveFields, "BK132", "data-corruption"),
        (Fault::OtherMethod, "BK130", "data-corruption"),
        (Fault::NoFsync, "PG101", "node-loss"),
    ];
    // These objectives are so loose that every sound Cluster meets them.
    const OBJECTIVES: &str = "--rto 12h --rpo 12h";
    for seed in seeds() {
        let mut clusters = generate(FAULTS.len() + 1, &mut Dice(seed));
        for (cluster, (fault, ..)) in clusters.iter_mut().zip(FAULTS) {
            cluster.fault = Some(fault);
        }
        let shell = with_clusters(&clusters);
        let findings = answer(&shell, "check --files dump.yaml");
        let errors = findings["findings"].as_array().unwrap().iter();
        let errors = Vec::from_iter(errors.filter(|it| it["level"] == "error").map(|it| &it["id"]));
        let results = assess_file(&shell, "dump.yaml", OBJECTIVES);

        for (cluster, (_, rule, scenario)) in clusters.iter().zip(FAULTS) {
            assert!(errors.contains(&&json!(rule)), "seed {seed}: no {rule} for {cluster:?}");
            assert!(
                !result(&results, scenario, cluster).is_pass(),
                "seed {seed}: {cluster:?}"
            );
        }
        let sound = &clusters[FAULTS.len()];
        assert!(
            SCENARIOS.iter().all(|it| result(&results, it, sound).is_pass()),
            "seed {seed}: {sound:?}"
        );
    }
}

#[test]
fn fewer_protections_or_nodes_never_improve_a_verdict() {
    let mut worse = 0;
    for seed in seeds() {
        let mut dice = Dice(seed);
        let clusters = generate(4, &mut dice);
        let objectives = pick(&mut dice, &["--rto 10m --rpo 1h", "--rto 2h --rpo 1h"]);
        let all = Vec::from_iter(clusters.iter().flat_map(Cluster::weakened).chain(clusters.clone()));
        let results = assess_file(&with_clusters(&all), "dump.yaml", objectives);

        for cluster in &clusters {
            for weaker in cluster.weakened() {
                for scenario in SCENARIOS {
                    let before = result(&results, scenario, cluster);
                    let after = result(&results, scenario, &weaker);
                    assert!(
                        after >= before,
                        "seed {seed}, {scenario}: {before:?} to {after:?} for {weaker:?}"
                    );
                    worse += usize::from(after > before);
                }
            }
        }
    }
    assert!(worse > 0);
}

/// An overlay that makes a change.
fn overlay_for(change: &Value) -> Value {
    let value: Value = serde_yaml::from_str(change["value"].as_str().unwrap()).unwrap();
    let keys = change["field"].as_str().unwrap().rsplit('.');
    keys.fold(value, |inner, key| json!({key: inner}))
}

#[test]
fn the_advice_meets_its_objective_and_breaks_no_other_of_that_scenario() {
    let mut followed = 0;
    for seed in seeds() {
        let clusters = sample_generated(generate(4, &mut Dice(seed)), 2);
        let shell = with_clusters(&clusters);
        take_over(&shell, "--rto 40m --rpo 3m");
        let before = answer(&shell, "assess b.yaml");

        // One change for each Cluster, because two changes of one might not fit together.
        let mut changes = BTreeMap::new();
        for (scenario, name, figure) in list_figures(&before) {
            if let Some(change) = Some(&figure["mends"]["smallest"]).filter(|it| it.is_object()) {
                changes.entry(name).or_insert((scenario, figure, change));
            }
        }
        let mut overlay = json!({"apiVersion": "hagen.dev/v1", "kind": "Overlay"});
        for (.., change) in changes.values() {
            merge_into(&mut overlay, &overlay_for(change));
        }
        shell.write("advice.yaml", &overlay.to_string());
        let after = answer(&shell, "assess b.yaml advice.yaml");

        for (old, new) in list_figures(&before).into_iter().zip(list_figures(&after)) {
            let (scenario, name, figure) = old;
            let Some((_, advised, change)) = changes.get(name).filter(|(own, ..)| *own == scenario) else {
                continue;
            };
            let must_pass = std::ptr::eq(figure, *advised) || Passes::of(figure).unwrap().is_pass();
            let passes = Passes::of(new.2).unwrap().is_pass();
            assert!(passes || !must_pass, "seed {seed}, {scenario} of {name}: {change}");
            followed += 1;
        }
    }
    assert!(followed > 0);
}

fn daily_cluster() -> Cluster {
    Cluster {
        name: "db".to_owned(),
        instances: 1,
        is_synchronous: false,
        skew: Some(1),
        zones: &[],
        archive_timeout: None,
        schedule: Some("0 0 2 * * *"),
        fault: None,
    }
}

#[test]
fn five_fields_that_still_take_backups_pass_with_a_warning() {
    let shell = with_clusters(&[Cluster {
        schedule: Some("0 2 * * *"),
        ..daily_cluster()
    }]);
    let findings = answer(&shell, "check --files dump.yaml");
    let mut findings = findings["findings"].as_array().unwrap().iter();
    assert_eq!(findings.find(|it| it["id"] == "BK132").unwrap()["level"], "warning");
    let results = assess_file(&shell, "dump.yaml", "--rto 2h --rpo 10m");
    assert!(result(&results, "data-corruption", &daily_cluster()).is_pass());
}

#[test]
fn every_command_advises_the_longest_archive_timeout_that_meets_the_rpo() {
    const OBJECTIVES: &str = "--rto 30m --rpo 4m30s";
    let shell = with_clusters(&[daily_cluster()]);
    shell
        .run(&format!("assess --from dump.yaml {OBJECTIVES}"))
        .prints("`260s`");
    take_over(&shell, OBJECTIVES);
    shell
        .run("assess b.yaml")
        .prints("archiveTimeout: 4m20s`")
        .lacks("archiveTimeout: 10s");
    shell.run("check b.yaml").prints("`archiveTimeout: 260s`");
}

#[test]
fn one_instance_is_advised_three_before_and_after_the_import() {
    const OBJECTIVES: &str = "--rto 10m --rpo 10m";
    let shell = with_clusters(&[daily_cluster()]);
    shell
        .run(&format!("assess --from dump.yaml {OBJECTIVES}"))
        .prints("3 instances");
    take_over(&shell, OBJECTIVES);
    shell.run("assess b.yaml").prints("`postgres.db.members: 3`");
}
