//! One result of a dry run, of `recover ready` or of `preflight`.

use serde_json::{Value, json};

use crate::recover::live::executor::CheckResult;

/// The question that a result belongs to.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum ReadyTopic {
    Plan,
    Access,
    Standby,
    Witness,
    Archive,
    Tree,
    Room,
    Hold,
    Tools,
    Step,
    Api,
    Operator,
    Version,
    Zone,
    Storage,
    Object,
    Secret,
}

impl ReadyTopic {
    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Plan => "plan",
            Self::Access => "access",
            Self::Standby => "standby",
            Self::Witness => "witness",
            Self::Archive => "archive",
            Self::Tree => "tree",
            Self::Room => "room",
            Self::Hold => "hold",
            Self::Tools => "tools",
            Self::Step => "step",
            Self::Api => "api",
            Self::Operator => "operator",
            Self::Version => "version",
            Self::Zone => "zone",
            Self::Storage => "storage",
            Self::Object => "object",
            Self::Secret => "secret",
        }
    }

    /// The result of a check. `subject` states what must hold.
    pub(crate) fn judge(self, subject: impl Into<String>, seen: CheckResult) -> ReadyResult {
        let (state, detail) = match seen {
            CheckResult::Yes => (ReadyState::Ok, None),
            CheckResult::No(why) => (ReadyState::Problem, Some(why)),
            CheckResult::Unknown(why) => (ReadyState::Unknown, Some(why)),
        };
        ReadyResult {
            topic: self,
            subject: subject.into(),
            state,
            detail,
            fix: None,
            step: None,
        }
    }

    /// A prerequisite that is met. Here and in the next two functions, `subject` names the prerequisite.
    pub(crate) fn pass(self, subject: impl Into<String>, seen: impl Into<String>) -> ReadyResult {
        ReadyResult {
            detail: Some(seen.into()),
            ..self.judge(subject, CheckResult::Yes)
        }
    }

    pub(crate) fn problem(
        self,
        subject: impl Into<String>,
        seen: impl Into<String>,
        fix: impl Into<String>,
    ) -> ReadyResult {
        ReadyResult {
            fix: Some(fix.into()),
            ..self.judge(subject, CheckResult::No(seen.into()))
        }
    }

    pub(crate) fn unknown(
        self,
        subject: impl Into<String>,
        why: impl Into<String>,
        fix: impl Into<String>,
    ) -> ReadyResult {
        ReadyResult {
            fix: Some(fix.into()),
            ..self.judge(subject, CheckResult::Unknown(why.into()))
        }
    }

    pub(crate) fn note(self, subject: impl Into<String>, detail: Option<String>) -> ReadyResult {
        ReadyResult {
            topic: self,
            subject: subject.into(),
            state: ReadyState::Note,
            detail,
            fix: None,
            step: None,
        }
    }

    pub(crate) fn warn(self, subject: String, advice: String) -> ReadyResult {
        ReadyResult {
            state: ReadyState::Warning,
            ..self.note(subject, Some(advice))
        }
    }
}

/// From harmless to worst.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum ReadyState {
    /// Worth knowing, and no part of the verdict.
    Note,
    /// A note that asks for attention. In JSON its state is `note`, because scripts rely on its four documented states.
    Warning,
    Ok,
    Unknown,
    Problem,
}

impl ReadyState {
    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Note | Self::Warning => "note",
            Self::Ok => "ok",
            Self::Unknown => "unknown",
            Self::Problem => "problem",
        }
    }

    pub(crate) const fn label(self, is_accepted: bool) -> &'static str {
        match self {
            Self::Note | Self::Ok => self.name(),
            Self::Warning => "WARNING",
            Self::Unknown if is_accepted => "ACCEPTED",
            Self::Unknown => "UNKNOWN",
            Self::Problem => "PROBLEM",
        }
    }

    /// The verdict on results of which this state is the worst.
    pub(crate) const fn verdict(self) -> &'static str {
        match self {
            Self::Ok => "ready",
            Self::Problem => "not-ready",
            Self::Unknown | Self::Note | Self::Warning => "unknown",
        }
    }
}

#[derive(Debug, Clone)]
pub(crate) struct ReadyResult {
    pub topic: ReadyTopic,
    pub subject: String,
    pub state: ReadyState,
    /// What was seen, and what to do about it.
    pub detail: Option<String>,
    /// What to do, one step on each line, if `detail` does not say it.
    pub fix: Option<String>,
    /// The id of the step that it comes from.
    pub step: Option<String>,
}

impl ReadyResult {
    /// Whether it is unknown, and `TOPIC` or `TOPIC:WORD` names it.
    pub(crate) fn is_unknown_named(&self, name: &str) -> bool {
        let is_named = match name.split_once(':') {
            Some((topic, word)) => topic == self.topic.name() && self.subject.split([' ', ',']).any(|own| own == word),
            None => name == self.topic.name(),
        };
        is_named && self.state == ReadyState::Unknown
    }

    pub(crate) fn to_json(&self, is_accepted: bool) -> Value {
        json!({
            "topic": self.topic.name(),
            "subject": self.subject,
            "state": self.state.name(),
            "detail": self.detail,
            "fix": self.fix,
            "step": self.step,
            "accepted": is_accepted,
            "warning": self.state == ReadyState::Warning,
        })
    }

    /// The subject of a check that does not hold would read as a fact, so it is marked as wanted.
    pub(crate) fn text(&self) -> String {
        let is_check = self.state > ReadyState::Ok || self.topic == ReadyTopic::Step;
        match &self.detail {
            Some(seen) if is_check => format!("wanted: {}; seen: {seen}", self.subject),
            Some(detail) => format!("{}: {detail}", self.subject),
            None => self.subject.clone(),
        }
    }
}
