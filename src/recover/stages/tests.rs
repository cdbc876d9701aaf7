//! Makes every stage of every blueprint in the repository, and checks what must hold between the stages.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::LazyLock;

use serde_json::json;

use super::*;
use crate::diff::{self, Risk};
use crate::document::{Source, yaml};
use crate::loading;
use crate::render::{ArtifactKind, ArtifactSet, Engine, Selection, render};
use crate::state::{Deployed, Dump, State};
use crate::sweep::sample;

static ENGINE: LazyLock<Engine> = LazyLock::new(|| Engine::embedded().unwrap());

const PLATFORM: &str = "blueprints/agentic-platform.yaml";
const BALANCER: &str = "new-1.elb.us-west-2.amazonaws.com";

fn read(path: impl AsRef<Path>) -> Vec<String> {
    vec![std::fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join(path)).unwrap()]
}

fn find_blueprints(directory: &Path) -> Vec<PathBuf> {
    let mut found = Vec::new();
    for path in std::fs::read_dir(directory).unwrap().map(|entry| entry.unwrap().path()) {
        if path.is_dir() {
            found.extend(find_blueprints(&path));
        } else if path.extension().is_some_and(|extension| extension == "yaml")
            && read(&path)[0].contains("\nkind: Blueprint")
        {
            found.push(path);
        }
    }
    // The order of a directory differs between file systems, and the sample must not.
    found.sort();
    found
}

fn parse_inputs(texts: &[String]) -> load::Files {
    let input = |(at, text): (usize, &String)| Input {
        name: format!("{at}.yaml"),
        text: text.clone(),
        directory: None,
    };
    load::parse(texts.iter().enumerate().map(input).collect())
}

/// The base and all environments, which must be valid.
fn load_valid(texts: &[String]) -> Vec<Loaded> {
    let all = loading::load_all(&parse_inputs(texts), 0, None);
    for view in &all {
        let problems: Vec<_> = view
            .problems
            .iter()
            .map(|problem| (&problem.id, &problem.title))
            .collect();
        assert!(
            !view.is_invalid(),
            "{:?}: {problems:?}\n{:.300}\n{}",
            view.environment,
            texts[0],
            texts[1..].concat()
        );
    }
    all
}

fn base_blueprint(texts: &[String]) -> Blueprint {
    load_valid(texts).remove(0).blueprint.unwrap()
}

fn with_overlay(texts: &[String], overlay: &str) -> Vec<String> {
    [texts, &[overlay.to_owned()]].concat()
}

fn read_patched(path: &str, fields: &str) -> Vec<String> {
    with_overlay(
        &read(path),
        &format!("apiVersion: hagen.dev/v1\nkind: Overlay\n{fields}\n"),
    )
}

fn loss_intent(blueprint: &Blueprint, lost: &str, new: &str) -> Intent {
    let to = blueprint
        .regions
        .iter()
        .map(|region| region.name.clone())
        .find(|name| name != lost);
    Intent {
        lost: Some(lost.into()),
        to,
        new: Some(NewRegion {
            name: new.into(),
            zones: Vec::new(),
            balancer: None,
        }),
        restore: None,
        migrate: None,
        rollback: None,
    }
}

fn planned_intent(to: &str) -> Intent {
    Intent {
        lost: None,
        to: Some(to.into()),
        new: None,
        restore: None,
        migrate: None,
        rollback: None,
    }
}

/// The inputs of each stage of the base.
fn stage_inputs(texts: &[String], intent: &Intent) -> BTreeMap<RecoveryStage, Vec<String>> {
    let stages = build_overlays(&load_valid(texts)[0], intent).unwrap().stages;
    stages
        .into_iter()
        .map(|(stage, overlay)| (stage, with_overlay(texts, &overlay)))
        .collect()
}

fn resolved_fields(view: &Loaded) -> Value {
    let mut fields = plain::json(&view.document.root);
    fields["environments"] = Value::Null;
    fields
}

/// The backup locations of a region's clusters, ignoring the generation.
fn backup_locations(blueprint: &Blueprint, region: &str) -> Vec<String> {
    let region = blueprint.region(region).unwrap();
    let mut all = Vec::new();
    for store in blueprint.spec.backup.values() {
        let near = region.near(store);
        let paths: Vec<_> = blueprint
            .postgres
            .iter()
            .map(|cluster| cluster.repository(&blueprint.name, region, store))
            .collect();
        all.push(
            format!("{:?} {:?} {paths:?}", near.bucket, near.region)
                .replace("-g1", "")
                .replace("-g2", ""),
        );
    }
    all
}

fn check_stages(texts: &[String], views: &[Loaded], at: usize, intent: &Intent) {
    let before = views[at].blueprint.as_ref().unwrap();
    for (stage, overlay) in build_overlays(&views[at], intent).unwrap().stages {
        let staged = load_valid(&with_overlay(texts, &overlay));
        let after = staged[at].blueprint.as_ref().unwrap();
        assert_eq!(after.spec.metadata.epoch, stage.epoch(before.spec.metadata.epoch));
        assert_eq!(
            after.regions.len() + usize::from(stage == RecoveryStage::Alone),
            before.regions.len()
        );
        if let Some(to) = &intent.to {
            assert_eq!(&after.primary().name, to);
            assert_eq!(backup_locations(before, to), backup_locations(after, to), "{overlay}");
        }
        for other in (0..views.len()).filter(|other| at > 0 && *other != at) {
            assert_eq!(
                resolved_fields(&views[other]),
                resolved_fields(&staged[other]),
                "{overlay}"
            );
        }
    }
}

#[test]
fn every_stage_of_every_blueprint_is_valid() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let directories = [
        "blueprints",
        "examples",
        "tests/conformance/blueprints",
        "tests/blueprints",
    ];
    let paths: Vec<_> = directories
        .iter()
        .flat_map(|directory| find_blueprints(&root.join(directory)))
        .collect();
    assert!(paths.len() > 20);
    let check = |path: &PathBuf| {
        let texts = read(path);
        let views = load_valid(&texts);
        for (at, blueprint) in views.iter().flat_map(|view| &view.blueprint).enumerate() {
            // These have pages in place of a plan.
            let platform = &blueprint.spec.platform;
            if platform.vercel.is_some() || (platform.google.is_some() && blueprint.postgres.is_empty()) {
                continue;
            }
            for region in &blueprint.regions {
                for new in ["eu-north-1", &region.name] {
                    check_stages(&texts, &views, at, &loss_intent(blueprint, &region.name, new));
                }
                if !region.is_primary() {
                    check_stages(&texts, &views, at, &planned_intent(&region.name));
                }
            }
        }
    };
    let fails = |path: &&PathBuf| std::panic::catch_unwind(|| check(path)).is_err();
    let sampled = sample(paths, 8);
    assert_eq!(sampled.iter().filter(fails).collect::<Vec<_>>(), Vec::<&PathBuf>::new());
}

#[test]
fn a_second_loss_follows_the_first() {
    for path in [
        PLATFORM,
        "tests/blueprints/route53/three-regions.yaml",
        "tests/conformance/blueprints/loopback-regions.yaml",
    ] {
        let first = base_blueprint(&read(path));
        let lost = &first.primary().name;
        let stages = stage_inputs(&read(path), &loss_intent(&first, lost, "us-west-2"));
        for texts in [&stages[&RecoveryStage::Alone], &stages[&RecoveryStage::Serving]] {
            let views = load_valid(texts);
            for (at, second) in views.iter().flat_map(|view| &view.blueprint).enumerate() {
                for new in ["eu-west-1", "ca-central-1", lost]
                    .into_iter()
                    .filter(|new| second.region(new).is_none())
                {
                    check_stages(texts, &views, at, &loss_intent(second, &second.primary().name, new));
                }
            }
        }
    }
}

#[test]
fn a_move_there_and_back_changes_only_the_epoch() {
    let there = &stage_inputs(&read(PLATFORM), &planned_intent("eu-west-1"))[&RecoveryStage::Moved];
    let home = load_valid(&stage_inputs(there, &planned_intent("us-east-1"))[&RecoveryStage::Moved]);
    let before = load_valid(&read(PLATFORM));
    assert_eq!(
        patch::merge_patch(&resolved_fields(&before[0]), &resolved_fields(&home[0])),
        json!({"metadata": {"epoch": 2}})
    );
    assert_eq!(resolved_fields(&before[1]), resolved_fields(&home[1]));
}

fn render_tree(blueprint: &Blueprint) -> ArtifactSet {
    let set = render(blueprint, &ENGINE, &Selection::default()).unwrap();
    let problems = crate::verify::verify(blueprint, &set, &Selection::default()).problems;
    assert!(problems.is_empty(), "{}: {problems:?}", blueprint.name);
    set
}

fn region_objects(set: &ArtifactSet, region: &str) -> Vec<Value> {
    let files = set
        .values()
        .filter(|file| file.kind == ArtifactKind::Kubernetes && file.region.as_deref() == Some(region));
    let nodes =
        files.flat_map(|file| yaml::parse_foreign(&Source::new(file.path.clone(), file.text.clone()), 0).documents);
    nodes.map(|node| plain::json(&node)).collect()
}

/// The highest risk of applying a tree to deployed objects, and the objects that have it.
fn highest_risk(blueprint: &Blueprint, set: &ArtifactSet, deployed: &[Value]) -> (Risk, Vec<String>) {
    let found = compare_with_dump(blueprint, set, deployed);
    let risk = found.risk().unwrap();
    (
        risk,
        found
            .differences
            .into_iter()
            .filter(|difference| difference.risk() == risk)
            .map(|difference| difference.subject)
            .collect(),
    )
}

fn compare_with_dump(blueprint: &Blueprint, set: &ArtifactSet, deployed: &[Value]) -> diff::Comparison {
    let dump = Dump {
        source: "dump".into(),
        region: None,
        objects: deployed.to_vec(),
        asked: None,
    };
    let state = State {
        deployed: vec![Deployed::Kubernetes(dump)],
    };
    let options = diff::Options {
        unmanaged: false,
        budget: 100,
    };
    diff::compare(blueprint, set, &Selection::default(), &state, options)
}

#[test]
fn a_tree_that_undoes_a_promotion_loses_data() {
    let texts = read("tests/conformance/blueprints/own/recover.yaml");
    let alone = &stage_inputs(&texts, &loss_intent(&base_blueprint(&texts), "east", "south"))[&RecoveryStage::Alone];
    let renamed = vec![texts[0].replace("east", "south").replace("us-south-1", "us-west-2")];
    let later = with_overlay(
        &renamed,
        "apiVersion: hagen.dev/v1\nkind: Overlay\nmetadata: {epoch: 2}\n",
    );
    let rated = |applied: &[String], deployed: &[String]| {
        highest_risk(
            &base_blueprint(applied),
            &render_tree(&base_blueprint(applied)),
            &region_objects(&render_tree(&base_blueprint(deployed)), "west"),
        )
    };
    for (risk, subjects) in [rated(&renamed, &texts), rated(&later, alone)] {
        assert_eq!(risk, Risk::DataLoss);
        for name in ["config", "pool"] {
            assert!(
                subjects.contains(&format!("ConfigMap recover/postgres-main-{name}")),
                "{subjects:?}"
            );
        }
    }
    let (risk, subjects) = rated(&texts, alone);
    assert!(risk == Risk::DataLoss && subjects.contains(&"Namespace recover".to_owned()));
    assert_eq!(
        rated(&[texts[0].replace("main.east.", "pg.east.")], &texts).0,
        Risk::Failover
    );
}

#[test]
fn the_policy_needs_an_epoch_and_a_kubernetes_that_has_policies() {
    for (epoch, version, annotated, policy) in [(0, 36, false, false), (1, 29, true, false), (1, 30, true, true)] {
        let fields = format!("metadata: {{epoch: {epoch}}}\nplatform: {{kubernetes: {{version: '1.{version}'}}}}");
        let blueprint = base_blueprint(&read_patched("examples/one-service/blueprint.yaml", &fields));
        let all = region_objects(&render_tree(&blueprint), &blueprint.primary().name);
        assert_eq!(
            all.iter().any(|object| object["kind"] == "ValidatingAdmissionPolicy"),
            policy
        );
        for object in all
            .iter()
            .filter(|it| it["kind"] == "Namespace" || it["metadata"]["namespace"].is_string())
        {
            assert_eq!(
                object["metadata"]["annotations"]["hagen.dev/epoch"].is_string(),
                annotated
            );
        }
    }
}

#[test]
fn stages_of_every_shape_render() {
    let paths = [
        "examples/active-passive/blueprint.yaml",
        "examples/data-in-two-regions/blueprint.yaml",
        "tests/blueprints/route53/simple.yaml",
        "tests/blueprints/route53/three-regions.yaml",
        "tests/conformance/blueprints/loopback-logical.yaml",
        "tests/conformance/blueprints/loopback-regions.yaml",
        "tests/conformance/blueprints/subscriber-kubernetes.yaml",
    ];
    for path in sample(paths, 4) {
        let before = base_blueprint(&read(path));
        for texts in stage_inputs(
            &read(path),
            &loss_intent(&before, &before.primary().name, "ca-central-1"),
        )
        .values()
        {
            let gone = format!("{}/", before.primary().name);
            let tree = render_tree(&base_blueprint(texts));
            assert!(
                tree.values()
                    .all(|file| file.is_stopped() == file.path.starts_with(&gone))
            );
        }
    }
}

#[test]
fn the_survivor_keeps_its_objects_and_only_dns_follows_the_shares() {
    let texts = read_patched(
        PLATFORM,
        "regions: {us-east-1: {clusterId: 3f2b8c1e-7a4d-4e9b-b5c6-0d1e2f3a4b5c}}",
    );
    let before = base_blueprint(&texts);
    let mut intent = loss_intent(&before, "us-east-1", "us-west-2");
    intent.new.as_mut().unwrap().balancer = Some(BALANCER.into());
    let stages = stage_inputs(&texts, &intent);
    assert_eq!(stages.len(), 5);

    let former = region_objects(&render_tree(&before), "eu-west-1");
    let mut trees = BTreeMap::new();
    for stage in [
        RecoveryStage::Alone,
        RecoveryStage::Joining,
        RecoveryStage::Share(5),
        RecoveryStage::Serving,
    ] {
        let after = base_blueprint(&stages[&stage]);
        assert!(after.regions.iter().all(|region| region.spec.cluster_id.is_none()));
        assert_eq!(
            after.services[0].replicas(after.primary()),
            before.services[0].replicas(before.primary())
        );
        let set = render_tree(&after);
        assert!(
            set["eu-west-1/kubernetes/postgres-main-pool.yaml"]
                .text
                .contains("= host=postgres-main port")
        );

        // The selector of a workload is immutable, so a stage that changed it could not be applied.
        let now = region_objects(&set, "eu-west-1");
        for old in &former {
            let name = &old["metadata"]["name"];
            let new = now
                .iter()
                .find(|new| new["kind"] == old["kind"] && new["metadata"]["name"] == *name);
            assert_eq!(
                new.map(|new| &new["spec"]["selector"]),
                Some(&old["spec"]["selector"]),
                "{name}"
            );
        }

        // The promotion and the new generation of backups rate high. No workload may get more than a restart.
        for difference in compare_with_dump(&after, &set, &former).differences {
            let configures_database = ["ConfigMap", "CronJob", "NetworkPolicy"].iter().any(|kind| {
                difference
                    .subject
                    .starts_with(&format!("{kind} agentic-platform/postgres-main"))
            });
            for change in difference
                .changes
                .iter()
                .filter(|change| change.graded.risk > Risk::RollingRestart)
            {
                let is_planned = configures_database && matches!(change.graded.risk, Risk::Failover | Risk::DataLoss);
                assert!(is_planned, "{}: {change:?}", difference.subject);
            }
        }
        trees.insert(stage, set);
    }

    // Moving the clients changes only DNS, and no object in either cluster.
    for region in ["eu-west-1", "us-west-2"] {
        assert!(
            region_objects(&trees[&RecoveryStage::Joining], region)
                == region_objects(&trees[&RecoveryStage::Serving], region)
        );
    }
    let plan = |stage| &trees[&stage]["global/dns/plan.tsv"].text;
    assert_eq!(
        plan(RecoveryStage::Joining)
            .lines()
            .filter(|line| line.contains("us-west-2"))
            .count(),
        2,
        "a name and a check"
    );
    assert!(plan(RecoveryStage::Share(5)).contains("us-west-2.failover.api.agentic-platform.com\tTrue\t5\n"));
    assert!(!plan(RecoveryStage::Serving).contains(".share."));
}

#[test]
fn only_the_word_makes_a_failover_automatic() {
    for (written, automatic) in [("automatic", true), ("0s", false)] {
        let fields = format!("operations: {{decision: {{regionFailover: {written}}}}}");
        let decision = base_blueprint(&read_patched("blueprints/minimal.yaml", &fields))
            .spec
            .operations
            .decision;
        assert_eq!(
            (decision.is_automatic(), decision.region_failover.unwrap().secs()),
            (automatic, 0)
        );
        assert_eq!(json!(decision)["regionFailover"], written);
    }
}

#[test]
fn a_stage_written_by_hand_is_checked() {
    for (regions, error) in [
        ("eu-west-1: {loadBalancer: null, traffic: 0%}", None),
        ("eu-west-1: {loadBalancer: null, traffic: 5%}", Some("BP051")),
        ("eu-west-1: {traffic: 0.5%}", Some("BP310")),
        ("us-east-1: {traffic: 0%}", Some("BP310")),
        ("us-east-1: {lost: true}", Some("BP020")),
        ("us-east-1: {lost: true}, eu-west-1: {role: primary}", None),
    ] {
        let loaded = loading::load(
            &parse_inputs(&read_patched(PLATFORM, &format!("regions: {{{regions}}}"))),
            0,
            None,
        );
        let found = loaded
            .problems
            .iter()
            .find(|problem| problem.level == crate::diagnostics::Level::Error);
        assert_eq!(found.map(|problem| &*problem.id), error, "{regions}");
    }
}
