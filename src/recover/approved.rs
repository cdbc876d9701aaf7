//! What an approval covers.

/// A failed check that an approval overrules, or a consequence that it accepts.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct ApprovalItem {
    /// There is none in a journal of 0.5.0 or earlier, and none for a sentence that is itself the evidence.
    pub id: Option<String>,
    pub text: String,
}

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
