//! Finds an object that holds or protects data among the things that an edit can reach.

use std::collections::BTreeMap;
use std::rc::Rc;

use serde_json::Value;

use super::sketch::{SketchedObject, sketch_objects};
use crate::diff::handwritten::chart_data::{ChartData, chart_engine};
use crate::diff::handwritten::environment::IndexedEnvironment;
use crate::diff::handwritten::harmless::DataStake;
use crate::diff::handwritten::index::object_name;
use crate::diff::handwritten::locate::find_span;
use crate::diff::handwritten::object_stakes::ObjectStakes;
use crate::diff::handwritten::pods::{read_lasting_pod, read_pod};
use crate::diff::handwritten::releases::takes_backups;
use crate::diff::handwritten::sides::{ChartTexts, ManifestEnvironment, ManifestObject, UnrenderedChart};
use crate::diff::{ManifestLine, Step};
use crate::document::{Node, Source, plain, yaml};
use crate::knowledge::keys::has_word;
use crate::kubernetes::backup_clues::BackupClues;
use crate::kubernetes::deployers::DeployerType;
use crate::kubernetes::id::ObjectId;
use crate::kubernetes::tree::ObjectTree;

/// An action with one of these words may print a volume.
const VOLUME_WORDS: &str = "claim mounts persistence persistent pvc storage volume volumes";
/// The address of a program with one of these words stands for the volumes of other applications.
const STORAGE_WORDS: &str = "ceph cnpg longhorn minio openebs pg rook velero";

#[derive(Clone)]
pub(super) struct DataHolder {
    /// A phrase for the report.
    pub name: String,
    pub stake: DataStake,
    /// Whether it only uses a volume, so that most of its settings have nothing to do with data.
    pub is_application: bool,
}

impl DataHolder {
    fn of(object: &ManifestObject, name: String, stake: DataStake) -> Self {
        Self {
            name,
            stake,
            is_application: stake == DataStake::Volume && read_lasting_pod(&object.value).is_some(),
        }
    }

    /// Nothing is known about it, so the strictest rules apply.
    pub(super) fn unknown(phrase: &str) -> Self {
        Self {
            name: phrase.to_owned(),
            stake: DataStake::Datastore,
            is_application: false,
        }
    }
}

fn find_stake(environment: &IndexedEnvironment<'_>, object: &ManifestObject) -> Option<DataStake> {
    let own = ObjectStakes::find(environment, object, object).and_then(|stakes| stakes.overall());
    own.or_else(|| object.charts.iter().find_map(find_chart_stake))
}

fn find_chart_stake(chart: &UnrenderedChart) -> Option<DataStake> {
    let data = ChartData::read(chart);
    let has_data = !data.volumes.is_empty() || data.default_databases().next().is_some();
    let of_backups = || takes_backups(chart).then_some(DataStake::Backup);
    has_data.then_some(DataStake::Volume).or_else(of_backups)
}

/// The stake of each object, if no other objects exist.
fn find_stakes(objects: Vec<ManifestObject>) -> Vec<Option<DataStake>> {
    let sides = ManifestEnvironment {
        new: objects.clone(),
        old: objects,
        ..ManifestEnvironment::default()
    };
    let environment = IndexedEnvironment::new(&sides);
    Vec::from_iter(sides.old.iter().map(|object| find_stake(&environment, object)))
}

pub(super) fn find_in_object(object: &ManifestObject) -> Option<DataHolder> {
    let stake = find_stakes(vec![object.clone()]).pop()??;
    let name = format!("`{}`", object_name(&object.value));
    Some(DataHolder::of(object, name, stake))
}

/// The objects of some templates that hold or protect data.
pub(super) fn list_sketched_holders<'a>(
    templates: impl Iterator<Item = &'a str>,
) -> Vec<(SketchedObject<'a>, DataStake)> {
    let sketches = Vec::from_iter(templates.flat_map(sketch_objects));
    let stakes = find_stakes(sketches.iter().map(|it| it.object.clone()).collect());
    let pairs = sketches.into_iter().zip(stakes);
    Vec::from_iter(pairs.filter_map(|(sketch, stake)| Some((sketch, stake?))))
}

/// Of several holders, a datastore has the strictest rules, and an application the mildest.
fn choose_holder(holders: impl Iterator<Item = DataHolder>) -> Option<DataHolder> {
    holders.min_by_key(|holder| (holder.stake != DataStake::Datastore, holder.is_application))
}

fn describe_sketches(holders: &[(SketchedObject<'_>, DataStake)]) -> Option<DataHolder> {
    choose_holder(holders.iter().map(|(sketch, stake)| {
        let name = format!("the {} that it defines", sketch.object.value.text("kind"));
        DataHolder::of(&sketch.object, name, *stake)
    }))
}

pub(super) fn find_in_texts<'a>(texts: impl IntoIterator<Item = &'a str>) -> Option<DataHolder> {
    describe_sketches(&list_sketched_holders(texts.into_iter()))
}

pub(super) fn find_at_address(address: &str) -> Option<DataHolder> {
    let mut clues = BackupClues::default();
    clues.add_text(address);
    let names_engine = address.split(['/', '?', '.']).any(|part| chart_engine(part).is_some());
    let names_data = names_engine || clues.engines().next().is_some() || has_word(address, STORAGE_WORDS);
    (names_data || clues.names_backup()).then(|| DataHolder::unknown("the data behind a remote resource"))
}

/// A chart of which one file has all values. Its lines have no file.
pub(super) fn read_values(name: &str, text: &str) -> UnrenderedChart {
    let source = Source::new("", text);
    let documents = yaml::parse_foreign(&source, 0).documents;
    let root = documents.into_iter().find(Node::is_set);
    let root = root.unwrap_or_else(|| Node::null().clone());
    let values = Rc::new(plain::json(&root));
    let locate = move |steps: &[Step]| ManifestLine {
        file: String::new(),
        line: source.position(find_span(&root, steps).start).line,
    };
    UnrenderedChart {
        name: name.to_owned(),
        packages: Vec::new(),
        release: String::new(),
        values,
        locate: Rc::new(locate),
        files: Vec::new(),
        invalid_files: Vec::new(),
    }
}

/// Whether a template may add to the data of its chart, although its own objects show none.
fn may_reach_chart(template: &str) -> bool {
    let sketches = sketch_objects(template);
    let may_hide_data = |sketch: &SketchedObject<'_>| {
        let value = &*sketch.object.value;
        let lacks_containers = read_pod(value).is_some_and(|pod| pod.spec["containers"][0].is_null());
        // Two templates may spell the name of a ConfigMap differently, so its readers are not known.
        value["kind"] == "ConfigMap" || lacks_containers || has_word(&sketch.omitted, VOLUME_WORDS)
    };
    sketches.is_empty() || has_word(template, "define") || sketches.iter().any(may_hide_data)
}

pub(super) struct HolderSearch<'a> {
    environments: &'a [IndexedEnvironment<'a>],
    /// The data of each chart, by the address of its texts. A new version may change all of its files.
    charts: BTreeMap<*const ChartTexts, Option<DataHolder>>,
}

impl<'a> HolderSearch<'a> {
    pub(super) const fn new(environments: &'a [IndexedEnvironment<'a>]) -> Self {
        Self {
            environments,
            charts: BTreeMap::new(),
        }
    }

    /// A new object has no data yet, and a removed one has its own rating.
    pub(super) fn find_among(&self, ids: &[ObjectId]) -> Option<DataHolder> {
        let mut holders = Vec::new();
        for environment in self.environments {
            for id in ids.iter().filter(|id| environment.new.objects.contains_key(id)) {
                if let Some(old) = environment.old.objects.get(id)
                    && let Some(stake) = find_stake(environment, old)
                {
                    holders.push(DataHolder::of(old, format!("`{}`", id.shown()), stake));
                }
            }
        }
        choose_holder(holders.into_iter())
    }

    /// `edited` are the two versions of one of the chart's files.
    pub(super) fn find_in_chart(
        &mut self,
        chart: &Rc<ChartTexts>,
        edited: [&str; 2],
        is_read: bool,
    ) -> Option<DataHolder> {
        let [before, after] = edited;
        if let Some(own) = find_in_texts([before]) {
            return Some(own);
        }
        if !is_read && let Some(deployed) = self.find_behind_deployers(before) {
            return Some(deployed);
        }
        // Nothing that exists uses a helper that is only appended.
        let only_appends = after.starts_with(before) && sketch_objects(after).is_empty();
        if only_appends || !may_reach_chart(before) && (after.is_empty() || !may_reach_chart(after)) {
            return None;
        }
        let of_chart = self.charts.entry(Rc::as_ptr(chart));
        let holder = of_chart.or_insert_with(|| find_in_whole_chart(chart)).clone()?;
        // Most entries of a ConfigMap that shows no data by itself configure an application.
        let is_application = defines_only_config_maps(before);
        Some(DataHolder {
            is_application,
            ..holder
        })
    }

    /// A template that could not be read may make the deployer of any object in the files.
    fn find_behind_deployers(&self, template: &str) -> Option<DataHolder> {
        let mut sketches = sketch_objects(template).into_iter();
        let deployer = sketches.find(|sketch| DeployerType::of(&*sketch.object.value).is_some())?;
        // A deployer that installs a chart by its name deploys none of the files.
        if let Some(chart) = find_remote_chart(&deployer.object.value).filter(|_| !has_word(template, VOLUME_WORDS)) {
            return find_at_address(chart);
        }
        let has_data = |environment: &IndexedEnvironment<'_>| {
            let mut objects = environment.old.objects.values();
            objects.any(|object| find_stake(environment, object).is_some())
        };
        let holder = DataHolder::unknown("the data that the deployers of a template deploy");
        self.environments.iter().any(has_data).then_some(holder)
    }
}

/// The chart of an Application that has no path, if no action decides its name.
fn find_remote_chart(application: &Value) -> Option<&str> {
    let spec = &application["spec"];
    let sources = || spec["sources"].items().iter().chain([&spec["source"]]);
    let chart = sources().find_map(|source| source["chart"].as_str())?;
    (!chart.contains("{{") && sources().all(|source| source["path"].is_null())).then_some(chart)
}

fn defines_only_config_maps(template: &str) -> bool {
    let sketches = sketch_objects(template);
    !sketches.is_empty() && sketches.iter().all(|sketch| sketch.object.value["kind"] == "ConfigMap")
}

fn find_in_whole_chart(chart: &ChartTexts) -> Option<DataHolder> {
    let holders = list_sketched_holders(chart.templates.iter().map(String::as_str));
    let in_values = || find_chart_stake(&read_values(&chart.name, &chart.default_values));
    // A backup goes before a volume, because it may read any ConfigMap of the chart.
    let stakes = holders.iter().map(|(_, stake)| *stake);
    let strictest = stakes.min_by_key(|stake| (*stake != DataStake::Datastore, *stake == DataStake::Volume));
    Some(DataHolder {
        name: format!("the data of the chart `{}`", chart.name),
        stake: strictest.or_else(in_values)?,
        is_application: false,
    })
}
