//! Edits the fields of a blueprint and notes the reasons. A path has dots between its keys; no edited key holds a dot.

use serde_json::Value;

use crate::blueprint::Blueprint;
use crate::document::print::flow_yaml;

/// Sentences about the values of all stages, each once.
#[derive(Default)]
pub(crate) struct Notes {
    /// Values that follow from the blueprint.
    pub derived: Vec<String>,
    /// Values that a person must check.
    pub guessed: Vec<String>,
    /// Those of `guessed` for which the stage has no remedy.
    pub missing: Vec<String>,
}

impl Notes {
    /// Notes what follows from the blueprint.
    pub(crate) fn add_derived(&mut self, sentence: String) {
        if !self.derived.contains(&sentence) {
            self.derived.push(sentence);
        }
    }

    /// Notes what the stage leaves open, for a person to check.
    pub(crate) fn add_guessed(&mut self, sentence: String) {
        if !self.missing.contains(&sentence) {
            self.missing.push(sentence.clone());
        }
        self.add_guessed_value(sentence);
    }

    pub(super) fn add_guessed_value(&mut self, sentence: String) {
        if !self.guessed.contains(&sentence) {
            self.guessed.push(sentence);
        }
    }
}

/// A blueprint on its way to a stage.
pub(crate) struct StageEditor<'a> {
    /// The blueprint before the recovery.
    pub blueprint: &'a Blueprint,
    /// The blueprint as written, with the edits so far.
    pub fields: Value,
    /// The reasons.
    pub notes: &'a mut Notes,
}

impl StageEditor<'_> {
    /// The value at a path, or null.
    pub(crate) fn get(&self, path: &str) -> &Value {
        path.split('.').fold(&self.fields, |value, key| &value[key])
    }

    /// The strings of the list at a path.
    pub(crate) fn string_list(&self, path: &str) -> Vec<String> {
        self.get(path)
            .as_array()
            .into_iter()
            .flatten()
            .filter_map(Value::as_str)
            .map(str::to_owned)
            .collect()
    }

    /// Sets a value that needs no explanation.
    pub(crate) fn set(&mut self, path: &str, value: impl Into<Value>) {
        *path.split('.').fold(&mut self.fields, |value, key| &mut value[key]) = value.into();
    }

    /// Takes a value out.
    pub(crate) fn remove(&mut self, path: &str) -> Option<Value> {
        let (parent, key) = path.rsplit_once('.')?;
        let parent = parent
            .split('.')
            .try_fold(&mut self.fields, |value, key| value.get_mut(key))?;
        parent.as_object_mut()?.shift_remove(key)
    }

    /// Sets a value that follows from the blueprint.
    pub(crate) fn set_derived(&mut self, path: &str, value: impl Into<Value>, why: &str) {
        let sentence = self.set_with_reason(path, value.into(), why);
        self.notes.add_derived(sentence);
    }

    /// Sets a value that a person must check.
    pub(crate) fn set_guessed(&mut self, path: &str, value: impl Into<Value>, why: &str) {
        let sentence = self.set_with_reason(path, value.into(), why);
        self.notes.add_guessed_value(sentence);
    }

    fn set_with_reason(&mut self, path: &str, value: Value, why: &str) -> String {
        let sentence = format!("`{path}` is `{}`: {why}.", flow_yaml(&value));
        self.set(path, value);
        sentence
    }

    /// Puts one region in the place of another in a list, if the list has that.
    pub(crate) fn replace_in_list(&mut self, path: &str, old: &str, new: &str) {
        let list = self.string_list(path);
        if old != new && list.iter().any(|region| region == old) {
            let others = list.iter().filter(|region| *region != new);
            self.set(
                path,
                others
                    .map(|region| if region == old { new } else { region })
                    .collect::<Vec<_>>(),
            );
        }
    }
}
