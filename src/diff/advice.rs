//! The instructions of a rating, with the step that they name.

use std::borrow::Cow;

/// A step in the instructions that a later stage completes, or repeats in a closing note.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Remedy {
    /// Run a rendered script. `options` is empty, or begins with a space.
    Script { command: String, options: String },
    /// Create the missing keys of Secrets.
    CreateSecretKeys,
    /// Update the users file of Redis, and load it.
    LoadRedisUsers,
    /// Delete an object that is no longer rendered.
    DeleteLeftover,
}

/// Instructions to follow instead of a plain apply.
#[derive(Debug, Clone)]
pub(crate) struct RatingAdvice {
    pub text: Cow<'static, str>,
    pub remedy: Option<Remedy>,
}

impl RatingAdvice {
    pub(super) fn new(remedy: Remedy, text: impl Into<Cow<'static, str>>) -> Self {
        Self {
            text: text.into(),
            remedy: Some(remedy),
        }
    }

    /// Instructions that name the script `command`.
    pub(super) fn script(command: &str, text: String) -> Self {
        Self::script_with(command, String::new(), text)
    }

    /// Instructions that name the script `command`, followed by `options`.
    pub(super) fn script_with(command: &str, options: String, text: String) -> Self {
        let command = command.to_owned();
        Self::new(Remedy::Script { command, options }, text)
    }

    /// The instruction to run a script.
    pub(super) fn run(command: &str) -> Self {
        Self::script(command, format!("run {command}"))
    }

    /// Puts words before the instructions.
    pub(super) fn after(self, words: &str) -> Self {
        Self {
            text: format!("{words} {}", self.text).into(),
            ..self
        }
    }
}

impl<T: Into<Cow<'static, str>>> From<T> for RatingAdvice {
    fn from(text: T) -> Self {
        Self {
            text: text.into(),
            remedy: None,
        }
    }
}
