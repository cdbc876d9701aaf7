//! What an approval covers, and how the approvals of earlier releases are read.

/// Phrases in the plans and journals of 0.5.0 and earlier, each with the wording of today's checks.
const FORMER_PHRASES: [(&str, &str); 11] = [
    ("the cluster holds no", "the cluster has no"),
    ("every data check holds", "every data check passes"),
    ("holds the tree of", "contains the rendered output of"),
    ("the archive reaches the present", "the latest WAL is archived"),
    ("the archive can undo", "the archive has the WAL to roll back"),
    ("no member is writable", "no instance is writable"),
    ("no member that streams", "no instance that streams"),
    ("no ready member", "no ready instance"),
    ("on every member", "on every instance"),
    ("on any member", "on any instance"),
    ("the members run in", "the instances run in"),
];

/// A sentence of a stored plan or journal, as today's plans word it.
pub(super) fn reword_stored(sentence: &str) -> String {
    let mut text = sentence.to_owned();
    for (former, current) in FORMER_PHRASES {
        text = text.replace(former, current);
    }
    text
}

/// A failed check that an approval overrules, or a consequence that it accepts.
#[derive(Debug, Clone, PartialEq, Eq)]
#[cfg(feature = "live")]
pub(crate) struct ApprovalItem {
    /// There is none in a journal of 0.5.0 or earlier, and none for a sentence that is itself the evidence.
    pub id: Option<String>,
    pub text: String,
}

#[cfg(feature = "live")]
impl ApprovalItem {
    pub(crate) const fn new(id: String, text: String) -> Self {
        Self { id: Some(id), text }
    }

    pub(crate) const fn of_evidence(text: String) -> Self {
        Self { id: None, text }
    }

    /// Whether this approved item is the one that a run now asks about.
    pub(crate) fn covers(&self, asked: &Self) -> bool {
        match &self.id {
            Some(id) => asked.id.as_ref() == Some(id),
            None => self.text == asked.text,
        }
    }
}

#[cfg(feature = "live")]
#[cfg(test)]
mod tests {
    use super::ApprovalItem;
    use crate::procedure::call::{CommandCall, Expect};
    use crate::recover::journal::JournalEntry;

    fn item(program: &str, description: &str) -> ApprovalItem {
        let check = CommandCall::new(&[program]).into_check(Expect::Succeeds, description);
        ApprovalItem::new(check.id(), check.description)
    }

    #[test]
    fn an_approval_follows_the_command_and_not_the_wording() {
        let approved = item("one", "the service answers");
        assert!(approved.covers(&item("one", "the service responds")));
        assert!(!approved.covers(&item("other", "the service answers")));
    }

    #[test]
    fn an_approval_of_0_5_0_covers_the_reworded_check() {
        let line = r#"{"at":1,"event":"approved","step":"restore.check","who":"","text":"","run":"",
                       "checks":["every data check holds, and the command prints a value"]}"#;
        let entry: JournalEntry = serde_json::from_str(line).unwrap();
        let asked = item("one", "every data check passes, and the command prints a value");
        assert!(entry.items()[0].covers(&asked));
    }
}
