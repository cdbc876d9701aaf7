//! The stakes in the values of a chart that is not rendered.

use serde_json::Value;

use super::chart_data::{ChartData, chart_engine, find_off_switch};
use super::harmless::{DataStake, ValueEdit};
use super::settings::TOOL_WORDS;
use super::sides::UnrenderedChart;
use super::stake_signs::{application_stake, is_backup_container, names_backup, runs_copy};
use super::value_paths::{child_values, last_name, parent_path, path_prefixes, step_name, value_at};
use crate::diff::Step;
use crate::knowledge::engines::{KnownEngine, lists_word};
use crate::knowledge::keys::has_word;
use crate::kubernetes::data_hints::{is_class_key, runs_engine_image};
use crate::kubernetes::tree::ObjectTree;

/// These charts keep the volumes of other applications.
const STORAGE_CHARTS: &str = "longhorn rook-ceph-cluster";
/// In such a chart, the settings with these words say where the data is, how many copies it has, and when it is deleted.
const STORAGE_WORDS: &str = "cleanup count deleting deletion devices dir mon path persistence pools reclaim replica \
    replicas replicated storage stores systems uninstall version";

pub(super) struct ChartStakes<'a> {
    values: &'a Value,
    /// The paths of the sections that are about data. The innermost one decides.
    sections: Vec<(Vec<Step>, DataStake)>,
    has_volume: bool,
    is_storage_system: bool,
}

impl<'a> ChartStakes<'a> {
    pub(super) fn read(chart: &'a UnrenderedChart) -> Self {
        let data = ChartData::read(chart);
        let mut stakes = Self {
            values: &chart.values,
            sections: Vec::new(),
            has_volume: !data.volumes.is_empty(),
            is_storage_system: lists_word(STORAGE_CHARTS, &chart.name),
        };
        if chart.name == "velero" || names_backup(&chart.name) || names_backup(&chart.release) {
            stakes.sections.push((Vec::new(), DataStake::Backup));
        }
        // The templates of a local chart tell more than a name that only ends like that of an engine.
        let is_local = chart.packages.first().is_some_and(|package| package.is_local);
        let is_certain = |path: &[Step]| !path.is_empty() || !is_local || chart_engine(&chart.name).is_some();
        for database in data
            .databases
            .iter()
            .filter(|path| data.has_storage(path) && is_certain(path))
        {
            stakes.sections.push((database.clone(), DataStake::Datastore));
        }
        for volume in &data.volumes {
            stakes.sections.push((volume.path.clone(), DataStake::Volume));
            // A chart of one's own keeps the settings of its database under the name of the engine.
            let engine = path_prefixes(parent_path(&volume.path)).find(|it| chart_engine(last_name(it)).is_some());
            let engine = engine.map(|path| (path.to_vec(), DataStake::Datastore));
            stakes.sections.extend(engine);
        }
        stakes.visit(&[], &chart.values);
        stakes
    }

    /// Finds the containers and the backups.
    fn visit(&mut self, path: &[Step], value: &Value) {
        let key = last_name(path);
        if value["enabled"] == false || !value.is_object() && !value.is_list() {
            return;
        }
        let is_tool = path.iter().any(|step| has_word(step_name(step), TOOL_WORDS));
        let is_nfs_or_node = matches!(value.text("type"), "nfs" | "hostPath") && value["readOnly"] != true;
        if names_backup(key) || key == "velero" {
            self.sections.push((path.to_vec(), DataStake::Backup));
        } else if is_backup_container(value) || self.is_in_cron_job(path) && runs_copy(value) {
            self.sections.push((self.find_workload(path), DataStake::Backup));
        } else if (self.has_volume || runs_database(value)) && !is_tool && runs_engine_image(value) {
            self.sections.push((self.find_workload(path), DataStake::Datastore));
        } else if is_nfs_or_node || is_class_key(key) {
            self.sections.push((path.to_vec(), DataStake::Volume));
        }
        for (step, child) in child_values(value) {
            self.visit(&[path, &[step]].concat(), child);
        }
    }

    fn is_in_cron_job(&self, path: &[Step]) -> bool {
        path_prefixes(path).any(|prefix| value_at(self.values, prefix)["type"] == "cronjob")
    }

    /// The section of the workload that has only this container, or else that of the container.
    fn find_workload(&self, container: &[Step]) -> Vec<Step> {
        let list = parent_path(container);
        let is_alone = last_name(list) == "containers" && child_values(value_at(self.values, list)).len() == 1;
        if is_alone { parent_path(list) } else { container }.to_vec()
    }

    /// The stake of an edit that is not known to be harmless.
    pub(super) fn find_endangered(&self, edit: &ValueEdit<'_>) -> Option<DataStake> {
        let stake = self.stake_of(edit)?;
        // The keys above a datastore or a volume only say what its data is for, as in `metrics.postgresql`. A backup
        // is often known by its name alone, so `prometheusRule.backup` stays an alert.
        let holders = self.sections_around(edit).filter(|(_, it)| *it != DataStake::Backup);
        let depth = holders.map(|(path, _)| parent_path(path).len()).max();
        let is_harmless = edit.skip_names(depth.unwrap_or_default()).is_harmless(stake);
        (!is_harmless).then_some(stake)
    }

    fn sections_around(&self, edit: &ValueEdit<'_>) -> impl Iterator<Item = &(Vec<Step>, DataStake)> {
        self.sections.iter().filter(|(path, _)| {
            path.len() <= edit.names.len() && path.iter().map(step_name).zip(&edit.names).all(|(a, b)| a == *b)
        })
    }

    fn stake_of(&self, edit: &ValueEdit<'_>) -> Option<DataStake> {
        match self.sections_around(edit).max_by_key(|(path, _)| path.len()) {
            Some((path, _)) if find_off_switch(self.values, path).is_some() => None,
            Some((_, stake)) => Some(*stake),
            None if edit.before == "Retain" => Some(DataStake::Volume),
            None if edit.before == true && has_word(edit.setting(), "persistence") => Some(DataStake::Volume),
            None if self.is_storage_system && edit.names.iter().any(|name| has_word(name, STORAGE_WORDS)) => {
                Some(DataStake::Volume)
            }
            None if !self.has_volume => None,
            None if edit.changes_setting(&moves_directory) => Some(DataStake::Volume),
            None => application_stake(edit),
        }
    }

    /// The values of each section that is about data.
    pub(super) fn into_sections(self) -> impl Iterator<Item = (&'a Value, DataStake)> {
        let values = self.values;
        let sections = self.sections.into_iter();
        sections.map(move |(path, stake)| (value_at(values, &path), stake))
    }
}

/// Whether a setting that names the directory of an application's files gets another one, or none.
fn moves_directory(edit: &ValueEdit<'_>) -> bool {
    const WORDS: &str = "data database db dir directory folder home storage upload uploads";
    edit.before.text("").starts_with('/') && has_word(edit.setting(), WORDS)
}

/// A database has a volume, even if the values name it in a way of their own.
fn runs_database(container: &Value) -> bool {
    KnownEngine::from_image(container.text("image.repository")).is_some_and(|engine| engine.is_database)
}
