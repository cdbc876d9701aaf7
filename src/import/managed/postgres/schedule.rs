//! Chooses the ScheduledBackup that hagen takes over with an archive. Further schedules stay the user's.

use serde_json::{Value, json};

use super::takeover::ClusterTakeover;
use super::written::WrittenObject;
use crate::blueprint::cloudnative::{PLUGIN, operator_schedule, read_operator_schedule};
use crate::blueprint::cron::schedule_gap;
use crate::blueprint::raw::Cron;
use crate::import::managed::conversion::Misfit;
use crate::import::objects::NamespaceObjects;
use crate::import::strip_defaults::{insert_nonempty, remove_defaults, take_map};
use crate::kubernetes::tree::ObjectTree;

const DAILY: &str = "0 2 * * *";

fn is_in_tree_schedule(schedule: &Value) -> bool {
    matches!(schedule.text("spec.method"), "" | "barmanObjectStore")
}

fn is_plugin_schedule(schedule: &Value) -> bool {
    schedule.text("spec.method") == "plugin" && schedule.text("spec.pluginConfiguration.name") == PLUGIN
}

/// Sorts the most frequent active schedule first, because it decides how old the newest base backup gets.
fn rank_schedule(schedule: &Value) -> (bool, u64) {
    let text = schedule.text("spec.schedule");
    let time = read_operator_schedule(text);
    let gap = schedule_gap(time.as_ref().map_or(text, Cron::as_str)).ok().flatten();
    (
        schedule.at("spec.suspend") == true,
        gap.map_or(u64::MAX, |gap| gap.secs()),
    )
}

impl ClusterTakeover {
    /// Returns `backup.full`.
    pub(super) fn convert_schedule(
        &mut self,
        objects: &NamespaceObjects<'_>,
        is_in_tree: bool,
    ) -> Result<String, Misfit> {
        let Some(name) = self.choose_schedule(objects, is_in_tree)? else {
            let name = self.free_name(objects, "ScheduledBackup");
            self.warn(&format!(
                "The sources have no ScheduledBackup for its archive, so hagen adds the daily schedule {name}, which \
                 takes its first backup at once."
            ));
            insert_nonempty(&mut self.scheduled_backup, "name", name);
            return Ok(DAILY.to_owned());
        };

        let mut written = WrittenObject::read(objects, "ScheduledBackup", name)?;
        let schedule = objects.find("ScheduledBackup", name);
        let text = schedule.text("spec.schedule");
        // `full` is required even where it cannot express the schedule, such as `@every 6h`. The block overrides it.
        let time = read_operator_schedule(text).unwrap_or_else(|| Cron::new(DAILY));
        if text.split_whitespace().count() == 5 {
            self.warn(&format!(
                "The operator reads the first field of the schedule `{text}` as seconds, so it means `{time}` in \
                 ordinary cron. hagen keeps it."
            ));
        }
        if operator_schedule(&time) == text {
            written.spec.shift_remove("schedule");
        } else {
            self.note("`kubernetes.scheduledBackup.spec.schedule` overrides `backup.full` until you remove it.");
        }
        if schedule.at("spec.suspend") == true {
            self.warn(&format!(
                "The ScheduledBackup {name} stays suspended, and takes no base backups."
            ));
        }

        written.spec.shift_remove("cluster");
        written.spec.shift_remove("method");
        remove_defaults(&mut written.spec, &json!({"immediate": true, "suspend": false}));
        let mut plugin = take_map(&mut written.spec, "pluginConfiguration");
        plugin.shift_remove("name");
        insert_nonempty(&mut written.spec, "pluginConfiguration", plugin);
        self.scheduled_backup = written.into_block(name);
        self.objects.push(("ScheduledBackup", name.to_owned()));
        Ok(time.to_string())
    }

    fn choose_schedule<'a>(&self, objects: &NamespaceObjects<'a>, is_in_tree: bool) -> Result<Option<&'a str>, Misfit> {
        let mut own: Vec<_> = objects
            .of_kind("ScheduledBackup")
            .filter(|(_, schedule)| schedule.text("spec.cluster.name") == self.name)
            .filter(|(_, schedule)| is_plugin_schedule(schedule) || (is_in_tree && is_in_tree_schedule(schedule)))
            .collect();
        // An in-tree schedule comes first, because it survives the switch only if hagen changes its method.
        own.sort_by_key(|(_, schedule)| (is_plugin_schedule(schedule), rank_schedule(schedule)));

        let further = own.iter().skip(1).filter(|(_, schedule)| is_in_tree_schedule(schedule));
        let stopped = Vec::from_iter(further.map(|(name, _)| *name));
        if !stopped.is_empty() {
            return Err(Misfit(format!(
                "the switch from in-tree Barman to the plugin would stop the backups of ScheduledBackup {}; set \
                 `method: plugin` and `pluginConfiguration: {{name: {PLUGIN}}}` there, import again, and apply that \
                 change with the takeover",
                stopped.join(", ")
            )));
        }
        Ok(own.first().map(|(name, _)| *name))
    }
}
